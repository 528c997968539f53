//! A description of a gap in the application's terms.

use std::collections::VecDeque;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use spinglass_core::{Gap, MemberId};

/// The number of gaps whose counts of messages are remembered.
const COUNTS_MAX: usize = 4096;

/// The messages that a subscription does not get, from [`Node::loss`](crate::Node::loss).
///
/// It displays as their amount, such as `12 messages`, or else `3 packets`.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Loss {
    /// The topic's name, if it is known.
    pub topic: Option<Arc<str>>,
    /// The member that published the messages.
    pub publisher: MemberId,
    /// That member's name, if it is known.
    pub publisher_name: Option<String>,
    /// The number of messages. For a [`Gap`], it is known if the publisher has said that its
    /// history no longer holds them, and includes those that a filter would have left out.
    pub messages: Option<u64>,
    /// The number of lost packets. One holds many small messages, or a part of a large one.
    pub packets: u64,
}

impl fmt::Display for Loss {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.messages {
            Some(messages) => write!(formatter, "{messages} messages"),
            None => write!(formatter, "{} packets", self.packets),
        }
    }
}

/// The number of messages in the latest gaps, for which the released [`Gap`] has no field.
#[derive(Debug, Clone, Default)]
pub struct GapCounts(Arc<Mutex<VecDeque<(Gap, u64)>>>);

impl GapCounts {
    fn lock(&self) -> MutexGuard<'_, VecDeque<(Gap, u64)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn insert(&self, gap: Gap, messages: u64) {
        let mut counts = self.lock();
        counts.truncate(COUNTS_MAX - 1);
        counts.push_front((gap, messages));
    }

    pub fn get(&self, gap: &Gap) -> Option<u64> {
        self.lock().iter().find(|(counted, _)| counted == gap).map(|(_, messages)| *messages)
    }
}
