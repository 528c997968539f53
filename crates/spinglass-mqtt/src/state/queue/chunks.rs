//! Moves the end of a long queue to the [spool](crate::state::spool), and brings it back.

use std::collections::VecDeque;
use std::sync::Arc;

use super::progress::Backlog;
use super::{Queue, Queued, Waiting};
use crate::protocol::records::Chunk;
use crate::protocol::wire::Positions;
use crate::state::account::Account;
use crate::state::spool::{CHUNK_BYTES, DiskShare};

/// A chunk in a queue.
#[derive(Debug)]
pub(crate) struct Stored {
    pub(crate) chunk: Chunk,
    /// Keeps the chunk's segment on this agent's disk.
    _segment: Option<Arc<()>>,
}

impl Stored {
    pub(crate) const fn new(chunk: Chunk, segment: Option<Arc<()>>) -> Self {
        Self { chunk, _segment: segment }
    }

    pub(super) fn memory_bytes(&self) -> usize {
        size_of::<Self>() + 48 * self.chunk.first.len()
    }
}

/// The sums of a queue's chunks, and its user's room for more.
#[derive(Debug)]
pub(super) struct OnDisk {
    pub(super) chunks: usize,
    pub(super) messages: usize,
    pub(super) bytes: usize,
    /// The chunks that are still at another agent.
    remote_chunks: usize,
    user: Account,
    share: DiskShare,
}

impl OnDisk {
    pub(super) fn new(user: &Account, share: &DiskShare) -> Self {
        let (user, share) = (user.clone(), share.clone());
        Self { chunks: 0, messages: 0, bytes: 0, remote_chunks: 0, user, share }
    }

    pub(super) fn add(&mut self, entry: &Waiting) {
        let Waiting::Chunk(stored) = entry else { return };
        self.chunks += 1;
        self.messages += stored.chunk.messages;
        self.bytes += stored.chunk.bytes;
        self.remote_chunks += usize::from(stored.chunk.agent.is_some());
    }

    pub(super) fn remove(&mut self, entry: &Waiting) {
        let Waiting::Chunk(stored) = entry else { return };
        self.chunks -= 1;
        self.messages -= stored.chunk.messages;
        self.bytes -= stored.chunk.bytes;
        self.remote_chunks -= usize::from(stored.chunk.agent.is_some());
    }

    pub(super) fn check_invariants(&self, waiting: &VecDeque<Waiting>) {
        let mut counted = Self::new(&self.user, &self.share);
        for entry in waiting {
            counted.add(entry);
        }
        let sums = |it: &Self| [it.chunks, it.messages, it.bytes, it.remote_chunks];
        assert_eq!(sums(self), sums(&counted));
    }
}

/// Describes consecutive messages of a queue. The spool fills in where they lie.
fn describe(messages: &[Queued]) -> Chunk {
    let mut chunk = Chunk { messages: messages.len(), expires_ms: Some(0), ..Chunk::default() };
    for queued in messages {
        chunk.bytes += queued.held.bytes;
        chunk.has_local_messages |= queued.is_local();
        chunk.expires_ms = chunk.expires_ms.zip(queued.held.expires_ms()).map(|it| it.0.max(it.1));
        if let Some((run, sequence)) = queued.held.id {
            let first = chunk.first.entry(run).or_insert(sequence);
            *first = (*first).min(sequence);
        }
    }
    chunk
}

impl Queue {
    /// Whether its user's share of the disk has room for more.
    pub(crate) fn has_disk_room(&self) -> bool {
        self.on_disk.user.total() < self.on_disk.share.bytes()
    }

    pub(crate) const fn disk_account(&self) -> &Account {
        &self.on_disk.user
    }

    pub(crate) const fn has_chunks(&self) -> bool {
        self.on_disk.chunks > 0
    }

    pub(crate) const fn has_remote_chunks(&self) -> bool {
        self.on_disk.remote_chunks > 0
    }

    /// The size of the waiting messages in memory, beyond the first `kept_bytes`.
    pub(crate) const fn excess_bytes(&self, kept_bytes: usize) -> usize {
        self.waiting_bytes.saturating_sub(kept_bytes)
    }

    /// Replaces the waiting messages beyond the first `kept_bytes` by the chunks that `store` makes
    /// of them.
    pub(crate) fn spill(
        &mut self,
        kept_bytes: usize,
        mut store: impl FnMut(Chunk, &[Queued]) -> Stored,
    ) {
        let mut tail = Vec::new();
        while self.waiting_bytes > kept_bytes
            && let Some(entry) = self.waiting.pop_back()
        {
            self.discount(&entry);
            tail.push(entry);
        }
        let (mut messages, mut bytes) = (Vec::new(), 0);
        while let Some(entry) = tail.pop() {
            let other = match entry {
                // A job goes to another member if this one fails, so it stays at hand.
                Waiting::Message(queued) if !queued.has_job() => {
                    bytes += queued.held.bytes;
                    messages.push(queued);
                    None
                }
                other => Some(other),
            };
            if !messages.is_empty() && (other.is_some() || bytes >= CHUNK_BYTES || tail.is_empty())
            {
                self.push_back(Waiting::Chunk(Box::new(store(describe(&messages), &messages))));
                messages.clear();
                bytes = 0;
            }
            if let Some(other) = other {
                self.push_back(other);
            }
        }
        self.after_rearranging();
    }

    fn after_rearranging(&mut self) {
        self.backlog = Backlog::of(&self.waiting);
        self.mark_unsaved();
        self.settle();
    }

    /// The chunk that the client gets next, if that is what it waits for.
    pub(crate) fn next_chunk(&self) -> Option<&Chunk> {
        match self.waiting.front()? {
            Waiting::Chunk(stored) => Some(&stored.chunk),
            _ => None,
        }
    }

    /// The position and the description of the first chunk that is at another agent.
    fn find_remote_chunk(&self) -> Option<(usize, &Chunk)> {
        self.has_remote_chunks().then_some(())?;
        self.waiting.iter().enumerate().find_map(|(at, entry)| match entry {
            Waiting::Chunk(stored) if stored.chunk.agent.is_some() => Some((at, &stored.chunk)),
            _ => None,
        })
    }

    pub(crate) fn first_remote_chunk(&self) -> Option<&Chunk> {
        self.find_remote_chunk().map(|(_, chunk)| chunk)
    }

    /// Replaces the [next chunk](Self::next_chunk) by its messages.
    pub(crate) fn load_next_chunk(&mut self, messages: Vec<Queued>) {
        self.pop_front();
        for queued in messages.into_iter().rev() {
            self.push_front(Waiting::Message(queued));
        }
        self.settle();
    }

    /// Replaces the [first remote chunk](Self::first_remote_chunk) by the one that `store` makes of
    /// its messages.
    pub(crate) fn adopt_remote_chunk(
        &mut self,
        messages: &[Queued],
        store: impl FnOnce(Chunk, &[Queued]) -> Stored,
    ) {
        let Some((at, _)) = self.find_remote_chunk() else { return };
        let Some(remote) = self.waiting.remove(at) else { return };
        self.discount(&remote);
        if !messages.is_empty() {
            let local = Waiting::Chunk(Box::new(store(describe(messages), messages)));
            self.count(&local);
            self.waiting.insert(at, local);
        }
        self.after_rearranging();
    }

    /// Gives up the remote chunks, of which the first is next. All later messages of streams go
    /// too, since they must follow those. Returns the positions from which to read them again.
    pub(crate) fn abandon_remote_chunks(&mut self) -> Positions {
        let positions = self.backlog.positions();
        for mut entry in std::mem::take(&mut self.waiting) {
            self.discount(&entry);
            let is_kept = match &mut entry {
                Waiting::Message(queued) => queued.held.id.is_none(),
                Waiting::Replay(_) => true,
                Waiting::Chunk(stored) => {
                    stored.chunk.first.clear();
                    stored.chunk.agent.is_none() && stored.chunk.has_local_messages
                }
            };
            if is_kept {
                self.push_back(entry);
            }
        }
        self.after_rearranging();
        positions
    }

    pub(super) fn edit_chunks(&mut self, mut edit: impl FnMut(&mut Chunk)) {
        for entry in &mut self.waiting {
            if let Waiting::Chunk(stored) = entry {
                edit(&mut stored.chunk);
            }
        }
    }
}
