//! A description of a gap in the application's terms.

use std::fmt;
use std::sync::Arc;

use spinglass_core::MemberId;

/// The messages that a subscription does not get, from `Node::loss`.
///
/// It displays as their amount, such as `12 messages`, or `an unknown number of messages`.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Loss {
    /// The topic's name, if it is known.
    pub topic: Option<Arc<str>>,
    /// The member that published the messages.
    pub publisher: MemberId,
    /// That member's name, if it is known.
    pub publisher_name: Option<String>,
    /// The number of messages, if it is known.
    pub messages: Option<u64>,
    /// The number of lost packets. One holds many small messages, or a part of a large one.
    pub packets: u64,
}

impl fmt::Display for Loss {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.messages {
            Some(messages) => write!(formatter, "{messages} messages"),
            None => formatter.write_str("an unknown number of messages"),
        }
    }
}
