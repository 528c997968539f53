//! Retained messages that their sender has published again after a restart.
//!
//! Members hold the packets of a sender's latest incarnation only, so a restarted sender *repeats*
//! what it retains. The hidden header `&r` marks a repeat, and has the time of the original. A
//! subscription gets a repeat only if it wants retained messages, and the original is later than
//! all that it has had from earlier incarnations.

use std::collections::BTreeMap;

use spinglass_core::multicast::Stamp;
use spinglass_core::{Draft, Incarnation, MemberId, Start, TopicId};

use crate::delivery::counter_header::{take_count, with_count};
use crate::delivery::event::Event;
use crate::delivery::item::QueueEntry;
use crate::delivery::options::Wanted;
use crate::history_log::is_direct;

const HEADER: &str = "&r";
/// Beyond this many senders' topics, a subscription forgets some, and can get their repeats.
const STREAMS_MAX: usize = 1 << 17;
/// The time of an original is noted beside the event loop, so it can be a little after its stamp.
const NOTING_MS: u64 = 10;

/// Marks a message as the repeat of one that was published at `unix_ms`, if its headers have room.
#[must_use]
pub fn mark_repeat(draft: Draft, unix_ms: u64) -> Draft {
    let marked = with_count(draft.clone(), HEADER, unix_ms);
    if marked.check().is_ok() { marked } else { draft }
}

/// Decides which repeats one subscription gets.
#[derive(Debug, Default)]
pub(crate) struct Repeats {
    seen: BTreeMap<(MemberId, TopicId), Seen>,
}

/// The times of the last messages that a subscription has had from one sender on one topic.
#[derive(Debug, Default)]
struct Seen {
    incarnation: Incarnation,
    last_ms: u64,
    /// The last before that incarnation.
    earlier_ms: u64,
}

impl Repeats {
    /// Returns whether the subscription gets a delivery. A repeat then looks like its original.
    pub(crate) fn admit(&mut self, delivery: &mut QueueEntry, wanted: &Wanted) -> bool {
        let is_repeat = unmark(delivery);
        // A client that resumes has had the retained messages.
        if wanted.start != Start::Buffered || !wanted.positions.as_ref().is_none_or(Vec::is_empty) {
            return !is_repeat;
        }
        let (Some(stream), Some(stamp)) = (delivery.stream(), delivery.stamp()) else {
            return true;
        };
        if is_direct(stream.incarnation) {
            return true;
        }
        if self.seen.len() >= STREAMS_MAX {
            self.seen.pop_first();
        }
        let seen = self.seen.entry((stream.sender, stream.topic)).or_default();
        if seen.incarnation < stream.incarnation {
            seen.incarnation = stream.incarnation;
            seen.earlier_ms = seen.last_ms;
        }
        seen.last_ms = seen.last_ms.max(stamp.unix_ms());
        !is_repeat || stamp.unix_ms() > seen.earlier_ms.saturating_add(NOTING_MS)
    }
}

/// Removes the mark of a repeat, and gives it its original's time. Returns whether it was one.
fn unmark(delivery: &mut QueueEntry) -> bool {
    let QueueEntry::One(Event::Message(message)) = delivery else { return false };
    let Some(unix_ms) = take_count(message, HEADER) else { return false };
    message.stamp = message.stamp.map(|it| Stamp::new(unix_ms, it.number(), it.history()));
    true
}
