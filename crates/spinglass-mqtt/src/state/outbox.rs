//! This agent's stream: its messages in batches, for the node's history and for each region.
//!
//! A *feed* carries the stream to the brokers of one region. The agent's own region gets all of it,
//! since sessions continue there when the agent is lost. Others get [excerpts](super::excerpts).
//! Publishers wait for the feeds of most agents, and the others fetch what their feeds drop.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use spinglass::gateway::Index;

use super::State;
use super::bookmarks::Bookmarks;
use super::cache::Batch;
use super::excerpts::{Excerpt, Excerpter, Source};
use crate::protocol::batch::BatchWriter;
use crate::protocol::levels::Levels;
use crate::protocol::trailer::Author;
use crate::protocol::wire::{Envelope, MessageId};

/// The size at which an outgoing batch of messages is closed and a new one is started.
const BATCH_BYTES: usize = 16 << 10;
/// A feed drops batches while it is so far behind those of most agents.
const LAG_BYTES_MAX: u64 = 16 << 20;
/// The same for the feed of a region that is out of reach.
const UNREACHED_LAG_BYTES_MAX: u64 = 1 << 20;

/// The brokers of one region.
#[derive(Debug, Default)]
pub(super) struct Audience {
    pub(super) levels: Levels,
    /// How many of them are reachable.
    pub(super) agents: usize,
}

/// A place in this agent's stream.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Offset {
    bytes: u64,
    messages: u64,
}

#[derive(Debug)]
struct Feed {
    excerpter: Excerpter,
    agents: usize,
    /// The excerpts that the node has yet to take, each with the place before it.
    queue: VecDeque<(Offset, Bytes)>,
    queued_bytes: u64,
    /// Whether the host is passing the first of them to the node.
    is_sending: bool,
}

impl Feed {
    fn enqueue(&mut self, Excerpt { first, bytes, .. }: Excerpt, before_bytes: u64) {
        self.queued_bytes += bytes.len() as u64;
        self.queue.push_back((Offset { bytes: before_bytes, messages: first }, bytes));
    }

    fn flush(&mut self, sealed: Offset) {
        if let Some(excerpt) = self.excerpter.flush() {
            self.enqueue(excerpt, sealed.bytes);
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Outbox {
    /// The batch to which messages are still being appended.
    open: Option<BatchWriter>,
    sequence: u64,
    /// The end of the sealed batches, and how far the feeds of most agents have sent them.
    sealed: Offset,
    sent: Offset,
    feeds: BTreeMap<u32, Feed>,
    /// The sealed batches that are not in the history yet.
    unrecorded: Vec<Batch>,
    pub(super) bookmarks: Bookmarks,
}

impl Outbox {
    /// The bytes of the whole stream.
    pub(crate) fn added_bytes(&self) -> u64 {
        self.sealed.bytes + self.open.as_ref().map_or(0, BatchWriter::bytes) as u64
    }

    pub(crate) const fn sent_bytes(&self) -> u64 {
        self.sent.bytes
    }

    pub(crate) fn unsent_bytes(&self) -> u64 {
        self.added_bytes() - self.sent.bytes
    }

    pub(super) const fn message_count(&self) -> u64 {
        self.sequence
    }

    pub(super) const fn sent_messages(&self) -> u64 {
        self.sent.messages
    }

    /// Whether [`State::take_batch`] may return one.
    pub(crate) fn has_batches(&self) -> bool {
        let is_due = |feed: &Feed| !feed.is_sending && !feed.queue.is_empty();
        self.is_idle() && self.open.is_some() || self.feeds.values().any(is_due)
    }

    /// Whether other agents wait for the next batch.
    fn is_idle(&self) -> bool {
        !self.feeds.is_empty() && self.sent == self.sealed
    }

    /// Whether the node has taken all that reachable agents are owed.
    pub(crate) fn is_flushed(&self) -> bool {
        self.open.is_none() && self.feeds.values().all(|it| it.agents == 0 || it.queue.is_empty())
    }

    pub(super) fn set_audiences(&mut self, audiences: BTreeMap<u32, Audience>) {
        self.feeds.retain(|region, _| audiences.contains_key(region));
        for (region, Audience { levels, agents }) in audiences {
            let feed = self.feeds.entry(region).or_insert_with(|| Feed {
                excerpter: Excerpter::new(Levels::default()),
                agents,
                queue: VecDeque::new(),
                queued_bytes: 0,
                is_sending: false,
            });
            feed.agents = agents;
            if *feed.excerpter.levels() != levels {
                // A broker with a new level sees by this that it has to fetch.
                feed.flush(self.sealed);
                feed.excerpter = Excerpter::new(levels);
            }
        }
        self.update_sent();
    }

    /// Tells all regions how far they have been skipped, so that none waits for those messages.
    pub(super) fn flush_feeds(&mut self) {
        for feed in self.feeds.values_mut().filter(|it| it.agents > 0) {
            feed.flush(self.sealed);
        }
    }

    fn add_sealed(&mut self, batch: &Batch) {
        let (source, before) = (Source::new(batch), self.sealed);
        for feed in self.feeds.values_mut() {
            let lag_max = match feed.agents {
                0 => UNREACHED_LAG_BYTES_MAX,
                _ => before.bytes - self.sent.bytes + LAG_BYTES_MAX,
            };
            if feed.queued_bytes <= lag_max {
                let mut excerpts = Vec::new();
                feed.excerpter.push(&source, |excerpt| excerpts.push(excerpt));
                for excerpt in excerpts {
                    feed.enqueue(excerpt, before.bytes);
                }
            }
        }
        self.sealed =
            Offset { bytes: before.bytes + batch.bytes.len() as u64, messages: batch.end };
        self.unrecorded.push(batch.clone());
        self.update_sent();
    }

    /// Notes that the node has taken a region's batch.
    pub(crate) fn on_sent(&mut self, region: u32) {
        if let Some(feed) = self.feeds.get_mut(&region).filter(|it| it.is_sending) {
            feed.is_sending = false;
            feed.queued_bytes -= feed.queue.pop_front().map_or(0, |(_, it)| it.len() as u64);
        }
        self.update_sent();
    }

    /// Moves `sent` to the place that half of the reachable agents have not passed.
    fn update_sent(&mut self) {
        let mut places = Vec::with_capacity(self.feeds.len());
        for feed in self.feeds.values().filter(|it| it.agents > 0) {
            places.push((feed.queue.front().map_or(self.sealed, |(place, _)| *place), feed.agents));
        }
        places.sort_unstable();
        let all: usize = places.iter().map(|(_, agents)| agents).sum();
        let (mut median, mut behind) = (self.sealed, 0);
        for (place, agents) in places {
            behind += agents;
            if 2 * behind >= all {
                median = place;
                break;
            }
        }
        self.sent = self.sent.max(median);
    }
}

impl State {
    /// Adds a message to this agent's stream, and returns its id. It is also `dispatched` to the
    /// queue groups of shared subscriptions, or else other agents take it from the stream for them.
    pub(super) fn broadcast(
        &mut self,
        envelope: &Envelope,
        author: Option<Author>,
        is_dispatched: bool,
    ) -> MessageId {
        // A batch names only a range of messages for each group.
        if !is_dispatched || self.outbox.open.as_ref().is_some_and(|it| it.bytes() >= BATCH_BYTES) {
            self.seal_batch();
        }
        let (sequence, topic) = (self.outbox.sequence, &envelope.message.topic);
        let id = ((self.agent, self.run), sequence);
        let open = self.outbox.open.get_or_insert_with(|| BatchWriter::new(self.run, sequence));
        open.push(envelope, author);
        if is_dispatched {
            open.trailer.served.add(sequence, self.rules.queue_groups(topic).as_deref());
        }
        if let Some(author) = author {
            let last = self.order.publishers.last_message(author.client);
            open.trailer.after.extend(last.map(|it| it.1).filter(|(run, _)| *run != id.0));
            self.order.publishers.admit(author, topic, id, &self.clock);
        }
        self.outbox.sequence += 1;
        id
    }

    /// Seals the outgoing message batch that is being filled. Only then do its messages enter the
    /// history and count towards this agent's stream position.
    pub(crate) fn seal_batch(&mut self) {
        let Some(mut open) = self.outbox.open.take() else { return };
        // The stamp is later than those of all messages that this batch may depend on.
        let (first, stamp, published_ms) =
            (open.first(), self.clock.after(0), self.clock.before(0));
        open.trailer.sealed_ms = Some(published_ms);
        let (bytes, trailer) = open.finish(stamp);
        let batch = Batch {
            run: (self.agent, self.run),
            first,
            end: self.outbox.sequence,
            stamp,
            bytes,
            published_ms,
            levels: Levels::All,
            served: Some(trailer.served),
        };
        self.inbound.streams.entry(batch.run).or_default().advance(batch.end, published_ms);
        self.outbox.add_sealed(&batch);
        self.cache.add(batch);
    }

    /// Passes the sealed batches to `append`, which adds one to the history and returns its index.
    pub(crate) fn record_batches(&mut self, mut append: impl FnMut(Bytes) -> Index) {
        for batch in self.outbox.unrecorded.drain(..) {
            let index = append(batch.bytes.clone());
            self.outbox.bookmarks.on_recorded(&batch, index);
        }
    }

    /// The next batch to multicast to a region. The host must then call [`Outbox::on_sent`].
    pub(crate) fn take_batch(&mut self) -> Option<(u32, Bytes)> {
        if self.outbox.is_idle() {
            self.seal_batch();
        }
        let mut feeds = self.outbox.feeds.iter_mut();
        let (region, feed) = feeds.find(|(_, it)| !it.is_sending && !it.queue.is_empty())?;
        feed.is_sending = true;
        feed.queue.front().map(|(_, bytes)| (*region, bytes.clone()))
    }
}
