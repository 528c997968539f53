//! Describes a queue for its replica, and restores its open exchanges from that.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::{Held, Queue, Queued, WINDOW_MAX, Waiting};
use crate::Message;
use crate::protocol::replica::{Open, Progress};
use crate::protocol::wire::{Envelope, MessageId, Positions, RunId};

/// The topic of an entry that stands for a PUBREL whose message is gone. It is never sent.
const RELEASE_TOPIC: &str = "$SYS/release";

#[derive(Debug)]
struct Span {
    run: RunId,
    entries: usize,
    /// None of their messages precedes this position.
    first: u64,
}

/// A running summary of the waiting messages, since a queue may be too long to scan.
#[derive(Debug, Default)]
pub(super) struct Backlog {
    streams: Vec<Span>,
    local_messages: usize,
}

impl Backlog {
    pub(super) fn of(waiting: &VecDeque<Waiting>) -> Self {
        let mut backlog = Self::default();
        for it in waiting {
            backlog.add(it);
        }
        backlog
    }

    /// The positions that no waiting message precedes.
    pub(super) fn positions(&self) -> Positions {
        self.streams.iter().map(|it| (it.run, it.first)).collect()
    }

    pub(super) const fn bytes(&self) -> usize {
        self.streams.capacity() * size_of::<Span>()
    }

    pub(super) fn add(&mut self, entry: &Waiting) {
        match entry {
            Waiting::Message(queued) => {
                self.local_messages += usize::from(queued.is_local());
                if let Some((run, sequence)) = queued.held.id {
                    self.add_to_span(run, sequence);
                }
            }
            Waiting::Chunk(stored) => {
                self.local_messages += usize::from(stored.chunk.has_local_messages);
                for (run, first) in &stored.chunk.first {
                    self.add_to_span(*run, *first);
                }
            }
            Waiting::Replay(_) => (),
        }
    }

    fn add_to_span(&mut self, run: RunId, sequence: u64) {
        if let Some(span) = self.streams.iter_mut().find(|it| it.run == run) {
            (span.first, span.entries) = (sequence.min(span.first), span.entries + 1);
        } else {
            self.streams.reserve_exact(1);
            self.streams.push(Span { run, entries: 1, first: sequence });
        }
    }

    /// Notes that the first waiting entry has left.
    pub(super) fn remove(&mut self, entry: &Waiting) {
        match entry {
            Waiting::Message(queued) => {
                self.local_messages -= usize::from(queued.is_local());
                if let Some((run, sequence)) = queued.held.id {
                    self.remove_from_span(run, sequence.saturating_add(1));
                }
            }
            Waiting::Chunk(stored) => {
                self.local_messages -= usize::from(stored.chunk.has_local_messages);
                for run in stored.chunk.first.keys() {
                    self.remove_from_span(*run, 0);
                }
            }
            Waiting::Replay(_) => (),
        }
    }

    /// No later entry of the stream precedes `next`.
    fn remove_from_span(&mut self, run: RunId, next: u64) {
        if let Some(span) = self.streams.iter_mut().find(|it| it.run == run) {
            (span.first, span.entries) = (next.max(span.first), span.entries - 1);
        }
        self.streams.retain(|it| it.entries > 0);
    }
}

impl Queue {
    pub(crate) fn has_local_messages(&self) -> bool {
        self.backlog.local_messages > 0 || self.unacked.iter().any(|it| it.1.is_local())
    }

    /// `ahead` has the positions before which the session skips the messages that are yet to come.
    pub(crate) fn progress(&self, ahead: &Positions) -> Progress {
        let mut backlog = self.backlog.positions();
        let unacked =
            self.unacked.iter().filter(|it| !it.1.is_received).filter_map(|it| it.1.held.id);
        for (run, sequence) in unacked {
            backlog.entry(run).and_modify(|it| *it = sequence.min(*it)).or_insert(sequence);
        }
        let mut ahead = ahead.clone();
        ahead.retain(|run, _| !backlog.contains_key(run));
        let open = self.unacked.iter().filter(|_| self.open_qos_2 > 0).map(|(id, it)| Open {
            packet_id: *id,
            message: it.held.id,
            is_received: it.is_received,
        });
        Progress {
            backlog,
            ahead,
            open: open.collect(),
            last_id: self.last_id,
            unreleased: self.unreleased.clone(),
            has_local_messages: self.has_local_messages(),
        }
    }

    /// Restores the packet ids of a replica. Returns its open deliveries, which the caller
    /// [reopens](Self::reopen) once their messages are queued.
    pub(crate) fn resume(&mut self, progress: Progress) -> Vec<Open> {
        (self.last_id, self.unreleased) = (progress.last_id, progress.unreleased);
        progress.open
    }

    /// Drops the messages before these positions, which the client has acknowledged elsewhere.
    pub(crate) fn skip_before(&mut self, positions: &Positions) {
        self.edit_chunks(|chunk| {
            for (run, first) in &mut chunk.first {
                *first = positions.get(run).map_or(*first, |next| (*first).max(*next));
            }
        });
        let is_done = |(run, sequence): MessageId| positions.get(&run) > Some(&sequence);
        self.retain(|it| it.message.qos == 0 || !it.id.is_some_and(is_done));
    }

    /// Gives waiting messages the packet ids under which another agent has sent them.
    pub(crate) fn reopen<'a>(&mut self, open: impl Iterator<Item = &'a Open>) {
        let mut ids: BTreeSet<_> = self.unacked.iter().map(|it| it.0).chain([0]).collect();
        let room = usize::from(WINDOW_MAX).saturating_sub(self.unacked.len());
        let open: Vec<_> = open.filter(|it| ids.insert(it.packet_id)).take(room).collect();
        let mut found: BTreeMap<_, _> =
            open.iter().filter_map(|it| Some((it.message?, None))).collect();
        for _ in 0..if found.is_empty() { 0 } else { self.waiting.len() } {
            match self.pop_front() {
                Some(Waiting::Message(it))
                    if it.qos > 0 && it.held.id.is_some_and(|id| found.contains_key(&id)) =>
                {
                    found.extend(it.held.id.map(|id| (id, Some(it))));
                }
                other => {
                    if let Some(it) = other {
                        self.push_back(it);
                    }
                }
            }
        }
        self.backlog = Backlog::of(&self.waiting);
        for &Open { packet_id, message, is_received } in open {
            let release = || {
                let topic = RELEASE_TOPIC.into();
                let envelope = Envelope::new(Message { topic, qos: 2, ..Message::default() }, 0);
                Queued::with(
                    Held::new(&envelope, message, self.memory.account()),
                    2,
                    false,
                    Box::default(),
                )
            };
            let queued = message.and_then(|id| found.remove(&id)).flatten();
            if let Some(mut queued) = queued.or_else(|| is_received.then(release)) {
                queued.is_received = is_received && queued.qos == 2;
                self.unacked.push_back((packet_id, queued));
                self.changed.mark();
            }
        }
        self.count_unacked();
        self.settle();
    }

    pub(super) fn count_unacked(&mut self) {
        self.open_qos_2 = self.unacked.iter().filter(|it| it.1.qos == 2).count();
        self.unacked_bytes = self.unacked.iter().map(|it| it.1.held.bytes).sum();
    }

    pub(crate) fn check_invariants(&self) {
        assert_eq!(self.waiting_bytes, self.waiting.iter().map(|it| it.sizes().0).sum::<usize>());
        assert_eq!(
            self.unacked_bytes,
            self.unacked.iter().map(|it| it.1.held.bytes).sum::<usize>()
        );
        self.on_disk.check_invariants(&self.waiting);
        assert!(self.sent <= self.unacked.len());
        let counted = Backlog::of(&self.waiting);
        assert_eq!(self.backlog.local_messages, counted.local_messages);
        assert_eq!(self.backlog.streams.len(), counted.streams.len());
        for span in counted.streams {
            let mut kept = self.backlog.streams.iter().filter(|it| it.first <= span.first);
            assert!(kept.any(|it| (it.run, it.entries) == (span.run, span.entries)));
        }
    }
}
