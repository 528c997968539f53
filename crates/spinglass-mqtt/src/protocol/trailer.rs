//! The end of a batch: who has published its messages, and the shared subscriptions for which they
//! have become jobs.
//!
//! A publisher makes jobs only for the groups that it knows, and it knows none whose agents are
//! down or cut off. Those agents take the other messages from the stream instead.

use spinglass::gateway::{Gateway, Malformed, Put as _, Reader};

use super::codec::Codec;
use super::levels::Levels;
use super::wire::{ClientKey, MessageId, Stamp};

/// The byte that starts a message batch's trailer, which lists the queue groups that its messages
/// were dispatched to. No encoded message begins with it.
const MARKER: u8 = 0xff;
/// The group id that matches all queue groups, used while the publisher has not yet learned the
/// groups of other regions.
const ANY_GROUP: u32 = 0;

/// For each queue group (shared subscription), the first and last sequence numbers of the batch's
/// messages that were dispatched to it as jobs.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Served(Vec<(u32, (u64, u64))>);

impl Served {
    /// Records the queue groups to which message `sequence` was dispatched. `None` means that they
    /// are not known yet, and matches every group.
    pub(crate) fn add(&mut self, sequence: u64, groups: Option<&[u32]>) {
        for &group in groups.unwrap_or(&[ANY_GROUP]) {
            match self.0.iter_mut().find(|(it, _)| *it == group) {
                Some((_, (_, last))) => *last = sequence,
                None => self.0.push((group, (sequence, sequence))),
            }
        }
    }

    /// Whether message `sequence` was dispatched as a queue-group job for the shared subscription
    /// `filter`, which it must match.
    pub(crate) fn contains(&self, sequence: u64, filter: &str) -> bool {
        let groups = [ANY_GROUP, Gateway::queue_group_id(filter)];
        let mut ranges = self.0.iter().filter(|(group, _)| groups.contains(group));
        ranges.any(|(_, (first, last))| (*first..=*last).contains(&sequence))
    }
}

/// The connection on which a message was published.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Author {
    pub(crate) client: ClientKey,
    pub(crate) connection: Stamp,
}

impl Codec for Author {
    fn encode(&self, out: &mut Vec<u8>) {
        out.put_u64(self.client);
        out.put_u64(self.connection);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(Self { client: reader.u64()?, connection: reader.u64()? })
    }
}

#[derive(Debug, Default)]
pub(crate) struct Trailer {
    pub(crate) served: Served,
    /// Runs of messages with one author. A client without an id is none.
    authors: Vec<(usize, Option<Author>)>,
    /// Messages of other streams that have to be delivered before this batch.
    pub(crate) after: Vec<MessageId>,
    /// When the batch was sealed, on its agent's monotonic clock.
    pub(crate) sealed_ms: Option<i64>,
    /// The levels of which an excerpt has all messages; `None` for a whole batch.
    pub(crate) levels: Option<Levels>,
}

impl Trailer {
    pub(crate) fn add_author(&mut self, author: Option<Author>) {
        match self.authors.last_mut().filter(|(_, last)| *last == author) {
            Some((count, _)) => *count += 1,
            None => self.authors.push((1, author)),
        }
    }

    /// The author of each message in turn, without an end.
    pub(crate) fn authors(&self) -> impl Iterator<Item = Option<Author>> {
        let known = self.authors.iter().flat_map(|(count, it)| std::iter::repeat_n(*it, *count));
        known.chain(std::iter::repeat(None))
    }

    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        self.served.0.encode_as(MARKER, out);
        self.authors.encode(out);
        self.after.encode(out);
        self.sealed_ms.encode(out);
        self.levels.encode(out);
    }

    /// Returns `None` if the reader is not at a trailer.
    pub(crate) fn read(mut reader: Reader<'_>) -> Option<Self> {
        (reader.u8().ok()? == MARKER).then_some(())?;
        let served = Served(Codec::read(&mut reader).ok()?);
        let ((authors, after), sealed_ms) = Codec::read(&mut reader).unwrap_or_default();
        // The batches in files of releases end before this.
        let levels = Codec::read(&mut reader).unwrap_or_default();
        Some(Self { served, authors, after, sealed_ms, levels })
    }
}
