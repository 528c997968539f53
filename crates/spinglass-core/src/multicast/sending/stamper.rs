//! Counts a stream's messages, and decides which of them carry a [`Stamp`].

use alloc::collections::VecDeque;

use crate::message::draft::Draft;
use crate::message::stamp::{HistoryKind, Stamp};

#[derive(Debug)]
pub(in crate::multicast) struct Stamper {
    /// The number of the first message; `None` if the count of earlier ones was forgotten.
    first: Option<u64>,
    /// How many messages were queued, and how many of them have begun to leave.
    queued: u64,
    started: u64,
    /// The stamps that still apply to queued messages, each with the count of messages before it.
    stamps: VecDeque<(u64, Stamp)>,
}

impl Stamper {
    pub(in crate::multicast) const fn new(first: Option<u64>) -> Self {
        Self { first, queued: 0, started: 0, stamps: VecDeque::new() }
    }

    pub(in crate::multicast) fn next_number(&self) -> Option<u64> {
        self.first.map(|first| first + self.queued)
    }

    /// Counts a message that is being queued, and stamps it if a reader could not infer its stamp.
    /// The reader of retained messages may begin at any of them.
    pub(super) fn on_publish(
        &mut self,
        draft: &mut Draft,
        unix_ms: u64,
        history: HistoryKind,
        is_retained: bool,
    ) {
        let is_inferred = !is_retained
            && self.started < self.queued
            && self.stamps.back().is_some_and(|(_, last)| last.unix_ms() == unix_ms)
            && !Stamp::is_imitated_in(draft);
        if !is_inferred {
            let stamp = Stamp::new(unix_ms, self.next_number(), history);
            stamp.add_to(draft);
            self.stamps.push_back((self.queued, stamp));
        }
        self.queued += 1;
    }

    /// Notes that `messages` have begun to leave. Returns the stamp of the first of them.
    pub(super) fn on_start(&mut self, messages: u32) -> Option<Stamp> {
        while self.stamps.get(1).is_some_and(|(before, _)| *before <= self.started) {
            self.stamps.pop_front();
        }
        let (before, stamp) = self.stamps.front()?;
        let stamp = stamp.after(self.started - before);
        self.started += u64::from(messages);
        Some(stamp)
    }
}
