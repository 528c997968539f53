//! How far a subscription has come in one stream.

use spinglass_core::{Gap, Message, Sequence, StreamId};

use super::Moment;
use crate::delivery::event::Event;
use crate::delivery::item::QueueEntry;
use crate::delivery::past::StreamPosition;
use crate::history_log::record::Index;

/// No record after this time has anything that was passed on.
#[derive(Debug, Clone, Copy)]
pub(super) enum Passed {
    Live(Moment),
    Read(Index),
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Position {
    /// All messages that end before this packet were passed on, or reported as lost.
    pub(super) next: u64,
    /// The next message starts in this packet or later. It is at most `next`.
    pub(super) resume: u64,
    /// That message's number, if it is known.
    pub(super) number: Option<u64>,
    /// Live messages that end before this packet came from the history.
    pub(super) read_until: u64,
    /// Whether this is a client's position, which gets again all that starts at `resume`.
    pub(super) is_resumed: bool,
    pub(super) passed: Passed,
    /// Orders the positions by their last use.
    pub(super) tick: u64,
}

impl Position {
    pub(super) const fn at(packet: u64, passed: Passed) -> Self {
        let (next, resume) = (packet, packet);
        Self { next, resume, number: None, read_until: 0, is_resumed: false, passed, tick: 0 }
    }

    pub(super) const fn resumed(client: StreamPosition) -> Self {
        let start = Self::at(client.first, Passed::Read(Index::MAX));
        Self { next: client.last.saturating_add(1), is_resumed: true, ..start }
    }

    /// The position that a publisher is given, so that it lists the start of the next message.
    pub(super) fn listed(&self) -> u64 {
        if self.is_resumed { self.resume } else { self.next.min(self.resume.saturating_add(1)) }
    }

    /// Moves past lost packets. Returns the part of the gap that is new.
    pub(super) fn lose(&mut self, gap: Gap, next_number: Option<u64>) -> Option<Gap> {
        let end = gap.from.0.saturating_add(gap.packets);
        let from = gap.from.0.max(if self.is_resumed { self.next } else { self.resume });
        (from < end).then_some(())?;
        let counted = next_number.zip(self.number).map(|(next, first)| next.saturating_sub(first));
        let mut lost = gap;
        (lost.from, lost.packets) = (Sequence(from), end - from);
        lost.messages = counted.or_else(|| gap.messages.filter(|_| from == gap.from.0));
        (self.next, self.resume) = (self.next.max(end), end);
        (self.number, self.is_resumed) = (next_number, false);
        (lost.messages != Some(0)).then_some(lost)
    }

    /// Passes on the messages of a delivery that end at `floor` or later, and moves past them.
    pub(super) fn pass(
        &mut self,
        delivery: QueueEntry,
        floor: u64,
        out: &mut impl FnMut(QueueEntry),
    ) {
        let Some(packets) = delivery.packets() else { return out(delivery) };
        if packets.start >= floor && !self.is_resumed {
            self.advance(&delivery);
            return out(delivery);
        }
        for event in delivery.into_events() {
            let Event::Message(Message { stream, first, last, .. }) = &event else { continue };
            if if self.is_resumed { first.0 < self.resume } else { last.0 < floor } {
                continue;
            }
            if self.is_resumed && first.0 > self.next {
                out(Event::Gap(gap(*stream, self.next, first.0)).into());
            }
            let delivery = QueueEntry::One(event);
            self.advance(&delivery);
            out(delivery);
        }
    }

    fn advance(&mut self, delivery: &QueueEntry) {
        let Some(packets) = delivery.packets() else { return };
        (self.next, self.resume, self.is_resumed) = (packets.end, packets.end - 1, false);
        self.number = delivery.next_number();
    }
}

/// The gap for packets that no history supplies.
pub(super) fn gap(stream: StreamId, from: u64, end: u64) -> Gap {
    let mut gap = Gap::new(stream, Sequence(from), end.saturating_sub(from).max(1));
    gap.is_recoverable = true;
    gap
}
