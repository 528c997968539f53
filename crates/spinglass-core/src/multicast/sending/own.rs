//! Reads this member's own messages back for its application, from the packets that it holds for
//! others. They are put together like any other sender's.
//!
//! Reading changes nothing in the protocol, and is not part of a recording.

use crate::config::Start;
use crate::event::{Event, Gap};
use crate::id::Sequence;
use crate::multicast::format::framing::{Assembler, Whole};
use crate::multicast::streams::stream::Stream;
use crate::multicast::{Multicast, TopicId};

/// A cursor with which the application reads back the messages that its own member published under
/// one topic id.
#[derive(Debug)]
pub struct OwnReader {
    topic: TopicId,
    next: u64,
    /// The first packet that was sent after the reader was made.
    live_from: u64,
    assembler: Assembler,
}

impl Multicast {
    /// A reader of this member's own messages, from the next packet on, or from the first one held.
    pub(crate) fn own_reader(&self, topic: TopicId, start: Start) -> OwnReader {
        let from = |stream: &Stream| match start {
            Start::Live => stream.window.high(),
            // Retained packets that are no longer held become a gap.
            Start::Buffered if stream.newest.is_truncated() => 0,
            Start::Buffered => stream.window.low(true).min(stream.kept_from(self.round)),
        };
        let next = self.own_stream(topic).map_or_else(|| self.next_own(topic), from);
        let assembler = if next == 0 { Assembler::at_start() } else { Assembler::default() };
        OwnReader { topic, next, live_from: self.next_own(topic), assembler }
    }

    /// Reports the messages sent since the reader's last read. Packets that are no longer held are
    /// a gap.
    pub(crate) fn read_own(&self, reader: &mut OwnReader, mut emit: impl FnMut(Event)) {
        let Some(stream) = self.own_stream(reader.topic) else { return };
        let id = stream.id;
        while reader.next < stream.window.high() {
            let from = reader.next;
            let Some(held) = stream.window.held(from) else {
                let held = stream.window.held_falling(from..u64::MAX).last();
                reader.next = held.map_or_else(|| stream.window.high(), |(sequence, _)| sequence);
                reader.assembler.cut();
                let gap = Gap::new(id, Sequence(from), reader.next - from);
                // A reader of retained messages begins below packets that were never owed to it.
                let is_recoverable = from >= reader.live_from && self.is_recorded(id.topic);
                emit(Event::Gap(Gap { is_recoverable, ..gap }));
                continue;
            };
            reader.next += 1;
            let message = |whole: Whole| emit(Event::Message(whole.of(id)));
            // This member has framed the packet, so it is well formed.
            let _ = reader.assembler.push(Sequence(from), held.first(), &held.content(), message);
        }
    }

    /// The published topics for which this member still holds packets, or has messages waiting.
    pub(crate) fn sent_topics(&self) -> impl Iterator<Item = TopicId> + '_ {
        self.senders.iter().map(|(topic, _)| topic)
    }

    fn own_stream(&self, topic: TopicId) -> Option<&Stream> {
        self.streams.get(&self.own_id(topic))
    }
}
