//! The end of a batch: the shared subscriptions for which its messages have become jobs.
//!
//! A publisher makes jobs only for the groups that it knows, and it knows none whose agents are
//! down or cut off. Those agents take the other messages from the stream instead.

use spinglass::gateway::{Gateway, Reader};

use super::codec::Codec;

/// No envelope begins with this byte, so released agents stop reading at it.
const MARKER: u8 = 0xff;
/// Stands for all groups, while the publisher has yet to ask other regions for theirs.
const ANY_GROUP: u32 = 0;

/// For each group, the sequence numbers of the first and the last message that it has a job for.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Served(Vec<(u32, (u64, u64))>);

impl Served {
    /// Records a message's groups; `None` if they are not known yet.
    pub(super) fn add(&mut self, sequence: u64, groups: Option<&[u32]>) {
        for &group in groups.unwrap_or(&[ANY_GROUP]) {
            match self.0.iter_mut().find(|(it, _)| *it == group) {
                Some((_, (_, last))) => *last = sequence,
                None => self.0.push((group, (sequence, sequence))),
            }
        }
    }

    /// Whether a message that matches a shared subscription has become a job for it.
    pub(super) fn contains(&self, sequence: u64, filter: &str) -> bool {
        let groups = [ANY_GROUP, Gateway::queue_group_id(filter)];
        let mut ranges = self.0.iter().filter(|(group, _)| groups.contains(group));
        ranges.any(|(_, (first, last))| (*first..=*last).contains(&sequence))
    }

    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        self.0.encode_as(MARKER, out);
    }

    /// `None` if the reader is not at such a list. The batches of released agents have none.
    pub(super) fn read(mut reader: Reader<'_>) -> Option<Self> {
        (reader.u8().ok()? == MARKER).then(|| Codec::read(&mut reader).ok().map(Self))?
    }
}
