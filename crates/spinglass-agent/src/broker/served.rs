//! The end of a batch: the shared subscriptions for which its messages have become jobs.
//!
//! A publisher makes jobs only for the groups that it knows, and it knows none whose agents are
//! down or cut off. Those agents take the other messages from the stream instead.

use spinglass::gateway::{Gateway, Reader};

use super::codec::Codec;

/// The byte that starts a message batch's trailer, which lists the queue groups that its messages
/// were dispatched to. No encoded message begins with it, so older agents stop parsing there.
const MARKER: u8 = 0xff;
/// The group id that matches all queue groups, used while the publisher has not yet learned the
/// groups of other regions.
const ANY_GROUP: u32 = 0;

/// For each queue group (shared subscription), the first and last sequence numbers of the batch's
/// messages that were dispatched to it as jobs.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Served(Vec<(u32, (u64, u64))>);

impl Served {
    /// Records the queue groups to which message `sequence` was dispatched. `None` means that they
    /// are not known yet, and matches every group.
    pub(super) fn add(&mut self, sequence: u64, groups: Option<&[u32]>) {
        for &group in groups.unwrap_or(&[ANY_GROUP]) {
            match self.0.iter_mut().find(|(it, _)| *it == group) {
                Some((_, (_, last))) => *last = sequence,
                None => self.0.push((group, (sequence, sequence))),
            }
        }
    }

    /// Whether message `sequence` was dispatched as a queue-group job for the shared subscription
    /// `filter`, which it must match.
    pub(super) fn contains(&self, sequence: u64, filter: &str) -> bool {
        let groups = [ANY_GROUP, Gateway::queue_group_id(filter)];
        let mut ranges = self.0.iter().filter(|(group, _)| groups.contains(group));
        ranges.any(|(_, (first, last))| (*first..=*last).contains(&sequence))
    }

    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        self.0.encode_as(MARKER, out);
    }

    /// Decodes the list of served groups at the end of a batch. Returns `None` if the reader is not
    /// at one; earlier releases send none.
    pub(super) fn read(mut reader: Reader<'_>) -> Option<Self> {
        (reader.u8().ok()? == MARKER).then(|| Codec::read(&mut reader).ok().map(Self))?
    }
}
