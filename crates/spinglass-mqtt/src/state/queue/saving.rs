//! Converts a queue to records and back.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use spinglass::gateway::Reader;

use super::{Held, Queue, Queued, Replay, Stored, WINDOW_MAX, Waiting};
use crate::protocol::codec::Codec as _;
use crate::protocol::records::{Chunk, Entry, QueueChange, SessionRecord};
use crate::protocol::wire::{AgentId, ClientKey, Envelope, Version};
use crate::state::account::Account;

/// How messages are numbered when a queue is serialized, so that its entries can refer to them.
pub(crate) enum Numbering<'a> {
    /// Numbering for the sessions file, which stores each message once for all queues. The range
    /// holds the numbers already in the file.
    File(&'a mut Range<u64>),
    /// Numbering for the copy of one session that this agent gives to another one.
    Copy(AgentId),
    /// Numbering for a segment, which stores each message once. The map has the numbers of those
    /// that it has, by their addresses.
    Segment(&'a mut HashMap<usize, u64>),
}

impl Numbering<'_> {
    /// Converts a queued message to an `Entry` that refers to it by number, first appending the
    /// message to `records` if it is not yet written.
    pub(crate) fn entry(&mut self, queued: &Queued, records: &mut Vec<SessionRecord>) -> Entry {
        let Held { message, id, author, wall_ms, saved_as, .. } = &*queued.held;
        let known = match self {
            Self::File(saved) => {
                Some(saved_as.load(Ordering::Relaxed)).filter(|number| saved.contains(number))
            }
            Self::Copy(_) => None,
            Self::Segment(numbers) => numbers.get(&queued.address()).copied(),
        };
        let mut number = known.unwrap_or(records.len() as u64);
        if known.is_none() {
            match self {
                Self::File(saved) => {
                    number = saved.end;
                    saved.end += 1;
                    saved_as.store(number, Ordering::Relaxed);
                }
                Self::Copy(_) => (),
                Self::Segment(numbers) => _ = numbers.insert(queued.address(), number),
            }
            // The version carries the author, since the record's format cannot grow.
            let (client, connection) = author.map_or((0, 0), |it| (it.client, it.connection));
            let version = Version { client, connection, ..Version::default() };
            let (message, wall_ms) = (Arc::clone(message), *wall_ms);
            records.push(SessionRecord::Message(
                number,
                *id,
                Envelope { message, wall_ms, version },
            ));
        }
        let Queued { qos, retain, is_received, .. } = *queued;
        Entry::Message { number, qos, retain, is_received, identifiers: queued.identifiers() }
    }
}

impl Queued {
    /// Returns `None` if the entry is no message, or its message is missing.
    pub(crate) fn of_entry(entry: Entry, messages: &BTreeMap<u64, Arc<Held>>) -> Option<Self> {
        let Entry::Message { number, qos, retain, is_received, identifiers } = entry else {
            return None;
        };
        let held = Arc::clone(messages.get(&number)?);
        let mut queued = Self::with(held, qos, retain, identifiers.into());
        queued.is_received = is_received && qos == 2;
        Some(queued)
    }

    /// Identifies its message among those in memory.
    pub(crate) fn address(&self) -> usize {
        Arc::as_ptr(&self.held).addr()
    }
}

impl Queue {
    /// Makes the next save write the whole queue.
    pub(crate) const fn mark_unsaved(&mut self) {
        (self.unsaved_front, self.saved) = (0, 0);
        self.changed.mark_for_file();
    }

    /// Serializes the queue into `records`: the changes since the last save for `Numbering::File`,
    /// otherwise the whole queue.
    pub(crate) fn write(
        &mut self,
        client: ClientKey,
        mut numbering: Numbering<'_>,
        records: &mut Vec<SessionRecord>,
    ) {
        let (mut front, mut kept) = (0, 0);
        if matches!(numbering, Numbering::File(_)) {
            (front, kept) = (self.unsaved_front, self.saved);
            (self.unsaved_front, self.saved) = (0, self.waiting.len());
        }
        let unacked = self.unacked.iter().map(|(id, it)| (*id, numbering.entry(it, records)));
        let unacked = unacked.collect();
        let [front, back] = [0..front, front + kept..self.waiting.len()].map(|range| {
            let mut out = Vec::new();
            for waiting in self.waiting.range(range) {
                let entry = match waiting {
                    Waiting::Message(queued) => numbering.entry(queued, records),
                    Waiting::Replay(it) => Entry::Replay {
                        filter: Arc::clone(&it.filter),
                        options: it.options,
                        last: it.last.clone(),
                    },
                    Waiting::Chunk(stored) => {
                        let mut chunk = stored.chunk.clone();
                        if let Numbering::Copy(agent) = numbering {
                            chunk.agent.get_or_insert(agent);
                        }
                        Entry::Chunk(chunk)
                    }
                };
                entry.encode(&mut out);
            }
            Bytes::from(out)
        });
        let (last_id, unreleased) = (self.last_id, self.unreleased.clone());
        let change = QueueChange { client, front, kept, back, unacked, last_id, unreleased };
        records.push(SessionRecord::Queue(Box::new(change)));
    }

    /// Applies a saved `QueueChange` to this queue. Entries whose message is missing, as in a
    /// damaged file, are left out. `attach` connects a chunk to its segment.
    pub(crate) fn apply(
        &mut self,
        change: QueueChange,
        messages: &BTreeMap<u64, Arc<Held>>,
        revision: u64,
        mut attach: impl FnMut(Chunk, &Account) -> Stored,
    ) {
        let disk = self.disk_account().clone();
        let mut resolve = |entry| match entry {
            Entry::Message { .. } => Queued::of_entry(entry, messages).map(Waiting::Message),
            Entry::Chunk(chunk) => Some(Waiting::Chunk(Box::new(attach(chunk, &disk)))),
            Entry::Replay { filter, options, last } => {
                Some(Waiting::Replay(Box::new(Replay { filter, options, revision, last })))
            }
        };
        let [front, back] = [change.front, change.back].map(|bytes| {
            let mut reader = Reader::new(&bytes);
            let entries = std::iter::from_fn(|| Entry::read(&mut reader).ok());
            entries.filter_map(&mut resolve).collect::<Vec<_>>()
        });
        while self.waiting.len() > change.kept {
            self.pop_front();
        }
        for entry in front.into_iter().rev() {
            self.push_front(entry);
        }
        for entry in back {
            self.push_back(entry);
        }
        let unacked = change.unacked.into_iter().filter_map(|(id, entry)| match resolve(entry)? {
            Waiting::Message(queued) if id > 0 && queued.qos > 0 => Some((id, queued)),
            _ => None,
        });
        self.unacked = unacked.take(WINDOW_MAX.into()).collect();
        self.count_unacked();
        (self.last_id, self.unreleased) = (change.last_id, change.unreleased);
        self.mark_unsaved();
        self.settle();
    }
}
