//! Delivers a stream's retained messages again, and resumes streams after a time without
//! subscribers.
//!
//! A replay rewinds the stream. [`Event::Kept`] names the packet that live delivery had reached, so
//! the host can hide the replay from earlier subscribers.

use alloc::boxed::Box;
use alloc::vec::Vec;

use super::keep::TAIL_ROUNDS;
use crate::event::Event;
use crate::id::{Sequence, StreamId, TopicId};
use crate::multicast::format::framing::Assembler;
use crate::multicast::subscription::start::StartPoint;
use crate::multicast::{Cx, Multicast};
use crate::timer::Timer;
use crate::wire::multicast::packet::PacketHeader;

/// Rounds for which the replay of an outdated stream waits for newer packets, which may have
/// replaced the retained ones that are held here.
const REFRESH_ROUNDS: u32 = 5;

/// The state of a stream's live delivery, saved while its retained messages are replayed.
#[derive(Debug)]
pub(in crate::multicast) struct Suspended {
    /// The sequence number at which live delivery resumes after the replay.
    pub(in crate::multicast) next: u64,
    /// The stream's assembler, which may hold the first part of a message.
    pub(in crate::multicast) assembler: Assembler,
}

impl Multicast {
    /// Delivers the retained messages again on those streams of `topic` that the application
    /// already receives.
    pub(crate) fn replay(&mut self, topic: TopicId, cx: &mut Cx<'_>) {
        let consumer = self.consumer(topic);
        for id in self.streams_of_others(Some(topic)) {
            let Some(stream) = self.streams.get_mut(&id) else { continue };
            let Some(assembler) = stream.assembler.as_mut().map(core::mem::take) else { continue };
            let next = stream.window.next();
            stream.suspended.get_or_insert_with(|| Box::new(Suspended { next, assembler }));
            let until = Sequence(next.max(stream.start.first().min(stream.window.high())));
            cx.deliveries.push(consumer, Event::Kept { stream: id, until });
            stream.start.replay_from(0);
            stream.start.set_owed_from(if stream.sampling.is_raised() {
                u64::MAX
            } else {
                until.0
            });
            stream.rewind(
                stream.kept_from(self.round).min(stream.window.low(false)),
                cx.now,
                self.round,
            );
            if stream.sampling.is_outdated() {
                stream.start.discover_until(self.round + REFRESH_ROUNDS);
                stream.active_round = stream.active_round.max(self.round);
            }
            cx.timers.set_earlier(Timer::Solicit, cx.now);
            self.deliver(id, cx);
        }
    }

    /// Announces each outdated stream that awaits a replay to its sender, which answers with any
    /// newer packets.
    pub(in crate::multicast) fn refresh_replays(&mut self, cx: &mut Cx<'_>) {
        let waiting = self.streams.active().filter(|it| it.start.is_discovering());
        let outdated = waiting.filter(|it| it.sampling.is_outdated()).map(|it| it.id);
        for id in outdated.collect::<Vec<_>>() {
            if let Some(sender) = cx.members.address_of(id.sender) {
                self.announce(sender, id, cx);
            }
        }
    }

    /// Decides where a stream's delivery resumes, when the first new packet arrives after its
    /// sampling fraction was raised.
    pub(in crate::multicast) fn resume(
        &mut self,
        header: &PacketHeader,
        is_repair: bool,
        cx: &mut Cx<'_>,
    ) {
        let PacketHeader { stream: id, sequence: Sequence(sequence), recent, kept, .. } = *header;
        let is_buffered = self.is_buffered(id.topic, cx);
        let wants_kept = self.wants_kept(id.topic, cx);
        let quiet = self.repair.claims.quiet_of(&id).filter(|_| is_repair);
        let is_old = quiet.is_some_and(|quiet| u32::from(quiet) > TAIL_ROUNDS);
        let Some(stream) = self.streams.get_mut(&id) else { return };
        let live = if is_old { sequence + 1 } else { sequence.saturating_sub(recent.into()) };
        let first =
            if wants_kept { live.min((sequence + 1).saturating_sub(kept.into())) } else { live };
        if !stream.sampling.is_outdated() {
            if wants_kept {
                stream.sampling.take_from(first);
            }
            return;
        }
        stream.sampling.take_from(first);
        if !is_buffered && stream.start.has_first() {
            stream.start.skip_to(live);
        }
        if stream.start.awaits_replay() {
            stream.skip_to(first);
        }
        if stream.assembler.is_some() {
            let skipped = stream.window.high()..first.min(sequence);
            self.start_at(id, StartPoint { skipped, live, is_buffered }, cx);
        }
    }

    /// The next packet of a stream to be delivered, if the stream is known.
    pub(crate) fn delivery_position(&self, id: &StreamId) -> Option<Sequence> {
        let idle = || self.position(id).map(|position| position.next);
        self.streams.get(id).map(|it| it.window.next()).or_else(idle).map(Sequence)
    }
}
