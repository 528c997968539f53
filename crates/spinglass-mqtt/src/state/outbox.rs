//! This agent's stream: its messages in batches, for the history and for the node's send queue.

use std::collections::VecDeque;

use bytes::Bytes;

use super::State;
use super::history::Batch;
use crate::protocol::trailer::{Author, Trailer};
use crate::protocol::wire::{Envelope, Header, MessageId};

/// The size at which an outgoing batch of messages is closed and a new one is started.
const BATCH_BYTES: usize = 16 << 10;
/// The outbox backlog beyond which an isolated agent writes messages only to its history. Multicast
/// is slow without receivers, and publishers should not wait for it.
const ISOLATED_BYTES_MAX: u64 = 1 << 20;

/// The outgoing batch to which messages are still being appended.
#[derive(Debug)]
struct Open {
    bytes: Vec<u8>,
    first: u64,
    is_multicast: bool,
    is_acknowledged: bool,
    trailer: Trailer,
}

#[derive(Debug, Default)]
pub(crate) struct Outbox {
    open: Option<Open>,
    sealed: VecDeque<Batch>,
    sequence: u64,
    /// The total bytes queued for multicast since the start. `taken` counts those dequeued.
    pub(crate) added: u64,
    pub(crate) taken: u64,
}

impl Outbox {
    pub(crate) const fn bytes(&self) -> u64 {
        self.added - self.taken
    }

    /// Returns how many messages have left the outbox, which is the sequence number of the first
    /// one still waiting.
    pub(super) fn sent(&self) -> u64 {
        let waiting = self.sealed.front().map(|it| it.first);
        waiting.or_else(|| self.open.as_ref().map(|it| it.first)).unwrap_or(self.sequence)
    }
}

impl State {
    /// Queues a message for multicast to the other brokers, and returns its id.
    pub(super) fn broadcast(&mut self, envelope: &Envelope, author: Option<Author>) -> MessageId {
        let is_isolated = self.agent_count() == 1 && self.outbox.bytes() > ISOLATED_BYTES_MAX;
        let is_multicast = !is_isolated && !self.peers.is_empty();
        let is_unfit = |it: &Open| it.bytes.len() >= BATCH_BYTES || it.is_multicast != is_multicast;
        if self.outbox.open.as_ref().is_some_and(is_unfit) {
            self.seal_batch();
        }
        let outbox = &mut self.outbox;
        let (sequence, before) = (outbox.sequence, outbox.open.as_ref().map(|it| it.bytes.len()));
        let open = outbox.open.get_or_insert_with(|| Open {
            bytes: Header { run: self.run, stamp: 0, sequence }.to_bytes(),
            first: sequence,
            is_multicast,
            is_acknowledged: false,
            trailer: Trailer::default(),
        });
        let id = ((self.agent, self.run), sequence);
        envelope.encode(&mut open.bytes);
        open.is_acknowledged |= envelope.message.qos > 0;
        let (topic, trailer) = (&envelope.message.topic, &mut open.trailer);
        trailer.served.add(sequence, self.rules.queue_groups(topic).as_deref());
        trailer.add_author(author);
        if let Some(author) = author {
            let last = self.publishers.last_message(author.client);
            trailer.after.extend(last.map(|it| it.1).filter(|(run, _)| *run != id.0));
            self.publishers.admit(author, topic, id, &self.clock);
        }
        outbox.sequence += 1;
        if is_multicast {
            outbox.added += (open.bytes.len() - before.unwrap_or(0)) as u64;
        }
        id
    }

    /// Seals the outgoing message batch that is being filled. Only then do its messages enter the
    /// history and count towards this agent's stream position.
    pub(super) fn seal_batch(&mut self) {
        let Some(mut open) = self.outbox.open.take() else { return };
        let before = open.bytes.len();
        // The stamp is later than those of all messages that this batch may depend on.
        let stamp = self.clock.after(0);
        let header = Header { run: self.run, stamp, sequence: open.first }.to_bytes();
        open.bytes[..header.len()].copy_from_slice(&header);
        open.trailer.sealed_ms = Some(self.clock.before(0));
        open.trailer.encode(&mut open.bytes);
        if open.is_multicast {
            self.outbox.added += (open.bytes.len() - before) as u64;
        }
        let batch = Batch {
            run: (self.agent, self.run),
            first: open.first,
            end: self.outbox.sequence,
            stamp,
            // A copy has no spare capacity.
            bytes: Bytes::copy_from_slice(&open.bytes),
            published_ms: self.clock.before(0),
            is_acknowledged: open.is_acknowledged,
            served: Some(open.trailer.served),
        };
        if batch.first < batch.end {
            self.streams.entry(batch.run).or_default().advance(batch.end, batch.published_ms);
        }
        self.outbox.sealed.extend(open.is_multicast.then(|| batch.clone()));
        self.history.add(batch);
    }

    /// The next batch to multicast.
    pub(crate) fn take_batch(&mut self) -> Option<Bytes> {
        if self.outbox.sealed.is_empty() {
            self.seal_batch();
        }
        let batch = self.outbox.sealed.pop_front()?;
        self.outbox.taken += batch.bytes.len() as u64;
        Some(batch.bytes)
    }
}
