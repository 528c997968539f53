//! Flow control (the pace): each sender finds the rate that most of its subscribers can sustain.
//!
//! ```text
//!  sender ── pace ask ──▶ random subscribers      the more it sends, the more it asks
//!         ◀── pace report: calm, or overloaded above a level ── each of them
//! ```
//!
//! A member reports whether it keeps up (`overload.rs`) and how much it could take (`intake.rs`).
//! The sender draws whom to ask and counts their votes (`feedback.rs`), and sets its rate by them
//! (`controller.rs`). It loses no more than members can repair (`loss.rs`).
//! Between rounds, a starting or fast sender follows the delay of the answers (`tracker.rs`).
//! Slow links are left to the paths' windows, and to `backpressure.rs`.
//! A member that senders have overrun limits its requests for repairs (`congestion.rs`).
//!
//! Invariants: a sender asks at most 16 members per round, and a member answers at most 64
//! questions; questions follow the bytes published, and never the trouble; no answer to a question
//! from before a fall of the rate counts after it.

mod congestion;
mod controller;
mod feedback;
mod finder;
mod intake;
mod loss;
pub(crate) mod overload;
#[cfg(test)]
mod tests;
mod tracker;

use alloc::boxed::Box;
use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::ops::Range;
use core::time::Duration;

use self::controller::{FAST, FEW_SENDERS, FLOOR};
use self::finder::{Finder, Pulse, Rates};
pub(in crate::multicast) use self::intake::Arrival;
use self::intake::Intake;
use self::overload::{Overload, SHORT, UNREAD, UNSENT};
use crate::config::Dissemination;
use crate::id::MemberId;
use crate::interest::share::PacketKey;
use crate::members::sampling::Feeder;
use crate::multicast::{BACKLOG_BURST_BYTES, BURST_PACKETS_MAX, Cx, HistoryKind, Multicast};
use crate::rng::Prng;
use crate::time::Instant;
use crate::timer::Timer;
use crate::wire::frame::types::Frame;
use crate::wire::multicast::pace::{PaceAsk, PaceReport};
use crate::wire::origin::Peer;

/// Maximum number of flow control requests that a member answers per round: as many as there are
/// busy senders in a group that shares two processors.
const REPORTS_PER_ROUND: u32 = 64;
/// The send queue's capacity, as sending time at the current rate. Queueing adds latency, but a
/// busy host needs some milliseconds to wake the application to refill the queue.
const QUEUE_TIME: Duration = Duration::from_millis(4);
/// A sender blocked by congested paths may queue `1 / BACKLOG_PART` of the bytes that it sends per
/// round.
const BACKLOG_PART: u64 = 3;
/// The minimum capacity of the send queue in bytes, however low the send rate.
const QUEUE_BYTES_MIN: usize = 64 << 10;
/// If two packets can be sent within this time, a sender that is not rate-limited may queue that
/// much. The application can then fill whole packets without blocking, which matters since each
/// datagram wakes all receivers.
const TWO_PACKETS_TIME: Duration = Duration::from_millis(16);
/// Urgent messages may exceed the send queue's limit by `1 / URGENT_PART` of it.
const URGENT_PART: usize = 4;
/// Rounds after its last packet for which another sender counts as busy.
const BUSY_ROUNDS: u32 = 30;
/// How long a sender must be idle before it may send a burst faster than its rate limit.
const QUIET_TIME: Duration = Duration::from_secs(1);
/// Minimum size in bytes of the fast burst allowed after an idle period: few socket buffers drop
/// any of it.
const HURRIED_BYTES_MIN: usize = 256 << 10;
/// The token bucket holds 1/50 s of the send rate, and at least `BURST_BYTES_MIN`, a third of a
/// default socket buffer.
const BURSTS_PER_SECOND: u64 = 50;
const BURST_BYTES_MIN: usize = 32 << 10;
/// A backlogged sender gathers 1/250 s of its send rate under one signature, and at least
/// `SIGNED_BYTES_MIN`.
const SIGNATURES_PER_SECOND: u64 = 250;
const SIGNED_BYTES_MIN: usize = 16 << 10;
/// A backlogged sender waits up to 1/60 s to send a full burst, since each burst costs every
/// receiver a signature check and a wake-up.
const FULL_BURSTS_PER_SECOND: u64 = 60;

/// This member's flow control state, both as a sender and as a receiver.
#[derive(Debug, Default)]
pub(crate) struct Pace {
    /// Detects whether this member is overloaded as a receiver.
    pub(crate) overload: Overload,
    /// The measurement of incoming traffic per sender, present only while senders request flow
    /// control reports.
    intake: Option<Box<Intake>>,
    /// The number of flow control requests answered in this round.
    reports: u32,
    /// Whether flow control is off, so that the configured send rate applies regardless of
    /// receivers.
    is_fixed: bool,
    /// Whether this member keeps a history, and has received nothing for a long time.
    is_isolated: bool,
    /// The sender-side rate control state, present only while this member publishes.
    finder: Option<Box<Finder>>,
}

impl Pace {
    pub(in crate::multicast) fn new(is_fixed: bool) -> Self {
        Self { is_fixed, ..Self::default() }
    }

    pub(in crate::multicast) const fn is_fixed(&self) -> bool {
        self.is_fixed
    }

    /// Records that messages are waiting for congested paths rather than for the rate limit.
    pub(in crate::multicast) fn block(&mut self, now: Instant) {
        if let Some(finder) = &mut self.finder {
            finder.block(now);
        }
    }

    /// Adds `bytes` to the published volume that flow control tracks.
    pub(in crate::multicast) fn published(&mut self, bytes: usize) {
        if let Some(finder) = &mut self.finder {
            finder.publish(bytes);
        }
    }

    /// Records whether messages are waiting for the rate limit at `now`.
    pub(in crate::multicast) fn hold(&mut self, now: Instant, waits: bool) {
        if let Some(finder) = &mut self.finder {
            finder.hold(now, waits);
        }
    }

    /// Whether messages waited for the rate limit for half of the last round, or recently for
    /// congested paths.
    pub(crate) fn is_held_back(&self) -> bool {
        self.finder.as_ref().is_some_and(|finder| finder.is_held() || finder.was_blocked())
    }

    /// Whether any sender has recently sent this member a flow control request.
    pub(in crate::multicast) const fn is_polled(&self) -> bool {
        self.intake.is_some()
    }

    /// Whether this member is recovering from congestion, after senders recently overran its
    /// socket.
    pub(crate) fn is_recovering(&self) -> bool {
        self.intake.as_ref().is_some_and(|intake| intake.congestion.is_recovering())
    }

    /// Bit flags for the reasons why this member is overloaded; 0 if it keeps up.
    fn strains(&self, now: Instant) -> u8 {
        let lags = self.intake.as_ref().is_some_and(|intake| intake.congestion.lags());
        self.overload.reasons(now) | if lags { UNREAD } else { 0 }
    }

    /// Whether this sender serves a few receivers directly, and most of them may lack packets that
    /// only it has.
    pub(in crate::multicast) fn receivers_lag(&self) -> bool {
        self.finder.as_ref().is_some_and(|finder| finder.receivers_lag())
    }

    /// Whether this member is a long-term bufferer of all its own packets. When it overruns its
    /// receivers, all the usual bufferers may miss a packet.
    pub(in crate::multicast) fn buffers_own(&self) -> bool {
        self.was_held_lately()
    }

    /// Whether messages have waited for the rate limit or for congested paths within the last
    /// second.
    pub(in crate::multicast) fn was_held_lately(&self) -> bool {
        self.finder.as_ref().is_some_and(|finder| finder.was_held_lately())
    }

    /// Adds a packet received from `from` to the traffic measurement for flow control, if one is
    /// running.
    pub(in crate::multicast) fn note(
        &mut self,
        from: MemberId,
        bytes: usize,
        arrival: Arrival,
        round: u32,
    ) {
        if let Some(intake) = &mut self.intake {
            intake.note(from, bytes, arrival, round);
        }
    }
}

impl Multicast {
    /// Reports to a sender whether this member keeps up.
    pub(crate) fn on_pace_ask(&mut self, from: &Peer, ask: &PaceAsk, cx: &mut Cx<'_>) {
        if self.pace.reports >= REPORTS_PER_ROUND {
            return;
        }
        self.pace.reports += 1;
        let strains = self.pace.strains(cx.now);
        let (round, interval) = (self.round, self.config.round);
        let intake = self.pace.intake.get_or_insert_with(|| Box::new(Intake::new(round)));
        intake.on_ask(from.id, ask, round);
        let level = intake.reported_rate(from.id, strains, round, interval);
        let (lost, behind) = (intake.lost(from.id), self.behind(from.id));
        let report = PaceReport { mark: ask.mark, strains, level, lost, behind };
        cx.stats.pace_tells_sent += 1;
        cx.outbox.send(from.address, &[Frame::PaceTell(report)]);
    }

    /// Passes a receiver's flow control report to the rate control, and counts its overload
    /// reasons.
    pub(crate) fn on_pace_report(&mut self, from: &Peer, report: &PaceReport, cx: &mut Cx<'_>) {
        let Some(finder) = &mut self.pace.finder else { return };
        let repair_bytes = per_second(self.config.repair_bytes_per_round as u64, self.config.round);
        if finder.on_report(from.address, report, repair_bytes, cx.now) {
            for (count, reason) in cx.stats.pace_strains.iter_mut().zip([UNREAD, UNSENT, SHORT]) {
                *count += u64::from(report.strains & reason != 0);
            }
        }
    }

    /// Bytes of messages that may wait to be sent.
    pub(crate) fn queue_bytes_max(&self) -> usize {
        let most = self.config.send_queue_bytes;
        if self.pace.is_fixed {
            return most;
        }
        let Some(finder) = &self.pace.finder else { return QUEUE_BYTES_MIN.min(most) };
        let mut soon = self.pacer.within(QUEUE_TIME * self.pacer.stretch);
        if finder.is_held() {
            soon = soon.max(self.pacer.batch_bytes());
        } else {
            soon =
                soon.max(self.pacer.within(TWO_PACKETS_TIME).min(2 * self.capacity.packet_bytes));
        }
        if finder.was_blocked() {
            // The burst that the next acknowledgment admits should be full.
            let drained = usize::try_from(finder.bytes_per_round() / BACKLOG_PART);
            soon = soon.max(drained.unwrap_or(usize::MAX).min(self.pacer.batch_bytes()));
        }
        soon.max(QUEUE_BYTES_MIN).min(most)
    }

    /// Extra send queue capacity in bytes for urgent messages, those for all subscribers, which
    /// must not wait behind others.
    pub(crate) fn urgent_bytes_max(&self) -> usize {
        let most = self.queue_bytes_max();
        // One large message may exceed the limit, and take minutes to leave.
        most / URGENT_PART + self.senders.queue().shared_bytes(false).saturating_sub(most)
    }

    /// Starts flow control before publishing if needed, and allows a fast burst after an idle
    /// period. `members` is the group's size.
    pub(crate) fn begin_pace(&mut self, members: usize, now: Instant) {
        if self.pace.is_fixed {
            return;
        }
        let (ceiling, burst) = (self.config.send_rate, self.config.send_burst_bytes);
        if self.pace.finder.is_none() {
            let rates = Rates { ceiling, unguided: self.config.unguided_rate() };
            let finder = Finder::new(rates, members <= 2, self.rng.fork("pace"));
            self.set_rate(finder.rate(), now);
            self.pace.finder = Some(Box::new(finder));
        }
        let is_calm = self.pace.finder.as_ref().is_some_and(|it| it.may_hurry(self.round));
        if is_calm && self.pacer.has_rested(now, QUIET_TIME) {
            let bytes = usize::try_from(self.pacer.rate() / 4).unwrap_or(usize::MAX);
            self.pacer.hurry(bytes.max(HURRIED_BYTES_MIN).min(burst), ceiling);
        }
    }

    /// Lets a member that reaches nobody publish into its history as fast as a lone one.
    pub(crate) fn set_isolated(&mut self, is_isolated: bool) {
        self.pace.is_isolated = is_isolated && self.history_kind() != HistoryKind::None;
    }

    fn set_rate(&mut self, rate: u64, now: Instant) {
        // The finder keeps its low rate, which applies again as soon as any member answers.
        let rate = if self.pace.is_isolated { self.config.unguided_rate() } else { rate };
        let in_part = |parts: u64| usize::try_from(rate / parts).unwrap_or(usize::MAX);
        let burst = in_part(BURSTS_PER_SECOND).max(BURST_BYTES_MIN);
        let burst = burst.min(self.config.send_burst_bytes);
        self.pacer.set(rate, burst, now);
        let stretched = in_part(SIGNATURES_PER_SECOND).saturating_mul(self.pacer.stretch as usize);
        let most = BACKLOG_BURST_BYTES * (self.pacer.stretch as usize).min(2);
        let wanted = stretched.max(in_part(FULL_BURSTS_PER_SECOND));
        let wanted = wanted.min(BURST_PACKETS_MAX * self.capacity.packet_bytes);
        self.pacer.set_batch_bytes(wanted.clamp(SIGNED_BYTES_MIN, most).min(burst));
    }

    /// Adjusts the send rate and polls a receiver if that is due, and returns whether it was.
    /// Called before a burst is built, so that the request queues only behind earlier bursts.
    pub(in crate::multicast) fn poll_receiver(&mut self, cx: &mut Cx<'_>) -> bool {
        let Some(mut finder) = self.pace.finder.take() else { return false };
        let is_due = finder.is_poll_due(cx.now);
        if is_due {
            if finder.is_starting() {
                self.share_rate(&mut finder, cx.now);
            }
            if finder.is_searching() {
                finder.on_delivery_rate(self.delivery_rate(cx), self.busy_senders());
            }
            let asks_feeder = finder.poll(cx.now, self.config.round);
            self.set_rate(finder.rate(), cx.now);
            let feeder = asks_feeder.then(|| finder.feedback.draw_feeder()).flatten();
            if let Some(to) = feeder.or_else(|| self.draw_subscriber(&mut finder, cx))
                && let Some(mark) = Self::ask_about_pace(&mut finder, to, cx)
            {
                finder.track(to, mark, cx.now);
            }
        }
        // The bursts of a fast stream wake this member often enough.
        if let Some(due) = finder.poll_at().filter(|due| *due > cx.now && finder.rate() <= FAST) {
            cx.timers.set_earlier(Timer::Pace, due);
        }
        self.pace.finder = Some(finder);
        is_due
    }

    /// Returns the mark of the request, if one was sent.
    fn ask_about_pace(finder: &mut Finder, to: SocketAddr, cx: &mut Cx<'_>) -> Option<u64> {
        let mark = finder.feedback.ask(to, finder.rate(), cx.now)?;
        let rate = u32::try_from(finder.rate() >> 10).unwrap_or(u32::MAX);
        let ask = Frame::PaceAsk(PaceAsk { mark, rate, wants_more: finder.is_held() });
        cx.stats.pace_asks_sent += 1;
        cx.outbox.ask(to, &[ask]);
        Some(mark)
    }

    /// Runs one round of flow control: updates this member's overload state, adjusts its send rate
    /// and polls its receivers.
    pub(in crate::multicast) fn on_pace_round(&mut self, cx: &mut Cx<'_>) {
        let round = self.round;
        self.pace.reports = 0;
        self.repair.catch_up.has_backlog |= self.flow().outgrows(self.config.buffer_bytes_max);
        let is_calm = self.pace.overload.reasons(cx.now) == 0;
        cx.stats.strained_rounds += u64::from(self.pace.strains(cx.now) != 0);
        let has_just_slept = self.has_just_slept();
        drop(self.pace.intake.take_if(|intake| !intake.is_asked(round)));
        if let Some(intake) = &mut self.pace.intake {
            intake.on_round();
            let senders_compete = intake.mean(round) > 0;
            // After a sleep, the socket is full of the repairs that this member has asked for.
            let is_waking = has_just_slept && !senders_compete;
            let is_overrun =
                intake.congestion.measure(&self.pace.overload, cx.stats, cx.now) && !is_waking;
            let holes = self.streams.active().filter_map(|it| it.window.holes().values().next());
            let behind = holes.map(|hole| round - hole.since_round).max().unwrap_or(0);
            intake.congestion.on_round(is_overrun, behind, senders_compete);
            if let Some(bytes) = intake.solicit_bytes() {
                self.recover(bytes, cx);
            }
        }
        let Some(mut finder) = self.pace.finder.take() else { return };
        if finder.is_busy() {
            finder.on_delivery_rate(self.delivery_rate(cx), self.busy_senders());
            self.share_rate(&mut finder, cx.now);
        }
        let drawn = self.draw_subscribers(&mut finder, cx);
        let interval = self.config.round;
        let repair_bytes = per_second(self.config.repair_bytes_per_round as u64, interval);
        let (now, stretch) = (cx.now, self.pacer.stretch);
        let has_windows = self.config.dissemination == Dissemination::Trees;
        let rtt = cx.paths.usual();
        let outcome = finder.on_round(Pulse {
            now,
            round,
            interval,
            rtt,
            has_windows,
            is_calm,
            repair_bytes,
            stretch,
        });
        let votes = outcome.votes;
        if outcome.fell {
            let own = self.own;
            self.hold_longer(|stream| stream.sender == own);
        }
        cx.stats.pace_brakes += u64::from(outcome.fell);
        cx.stats.pace_strained_ppm = (votes.overloaded * 1_000_000 / votes.received.max(1)) as u32;
        for to in drawn.into_iter().filter(|_| !outcome.is_new) {
            Self::ask_about_pace(&mut finder, to, cx);
        }
        self.set_rate(finder.rate(), cx.now);
        self.pace.finder = finder.stays(round, interval).then_some(finder);
    }

    /// Divides the minimum send rate among busy senders, and the initial rate too if their packets
    /// queue up here: many senders starting at once crowd out the reports that would slow them.
    fn share_rate(&mut self, finder: &mut Finder, now: Instant) {
        let (senders, is_backed_up) =
            (self.busy_senders(), self.pace.overload.is_unread_since(now));
        if finder.share_with(senders, is_backed_up) {
            self.pacer.hurry(0, 0);
        }
        if senders > FEW_SENDERS && (is_backed_up || self.pace.is_recovering()) {
            self.senders.prolong_starts(self.round);
        }
    }

    /// Number of members that have published in bulk lately, this one included.
    fn busy_senders(&self) -> u64 {
        let busy = self.streams.active().filter(|stream| {
            self.round.saturating_sub(stream.active_round) < BUSY_ROUNDS
                && stream.load().bytes_per_second() >= FLOOR / 8
        });
        let senders: BTreeSet<_> = busy.map(|it| it.id.sender).chain([self.own]).collect();
        senders.len() as u64
    }

    /// Picks the receivers to poll in this round, each for a random recent packet, so that one that
    /// receives a fifth of the packets is polled a fifth as often.
    fn draw_subscribers(&self, finder: &mut Finder, cx: &mut Cx<'_>) -> Vec<SocketAddr> {
        let asks = finder.asks();
        let mut drawn = Vec::new();
        let feeders =
            self.draw_packet(&mut finder.feedback.rng).filter(|_| finder.is_busy()).map(|packet| {
                let by_multicast = self.config.dissemination == Dissemination::Multicast;
                let mut feeders =
                    cx.members.feeders(&packet, self.config.tree_shape(), by_multicast);
                for Feeder { address, .. } in &mut feeders {
                    *address = self.substitute(*address, &packet, cx).unwrap_or(*address);
                }
                feeders
            });
        finder.feedback.note_feeders(feeders.unwrap_or_default());
        drawn.extend((0..asks / 2).filter_map(|_| finder.feedback.draw_feeder()));
        let asks = asks - drawn.len() as u64;
        // A slow sender asks nobody, but must know whether there is more than one receiver.
        for _ in 0..asks.max(1) {
            drawn.extend(self.draw_subscriber(finder, cx).filter(|_| asks > 0));
        }
        drawn
    }

    fn draw_subscriber(&self, finder: &mut Finder, cx: &mut Cx<'_>) -> Option<SocketAddr> {
        let packet = self.draw_packet(&mut finder.feedback.rng)?;
        let subscriber = cx.members.choose_subscriber(&packet, &mut finder.feedback.rng);
        finder.feedback.note_subscribers(subscriber.map_or(0, |it| it.of), self.round);
        subscriber.map(|it| it.address)
    }

    /// A random one of the packets that this member has published lately, or else its next one.
    fn draw_packet(&self, rng: &mut Prng) -> Option<PacketKey> {
        let senders = self.senders.latest();
        let recent = || senders.clone().map(|it| (it.stream(), it.lately(self.round)));
        let count = |packets: &Range<u64>| packets.end - packets.start;
        let mut drawn = rng.below(recent().map(|(_, packets)| count(&packets)).sum());
        let packet = recent().find_map(|(stream, packets)| {
            let sequence = packets.start + drawn;
            drawn = drawn.saturating_sub(count(&packets));
            (sequence < packets.end).then(|| self.key(stream, sequence))
        });
        packet.or_else(|| {
            let sender = self.senders.get(self.senders.queue().topics().next()?)?;
            Some(self.key(sender.stream(), sender.packets_made()))
        })
    }

    /// Age in rounds of a sender's oldest packet that is missing and delays delivery.
    fn behind(&self, sender: MemberId) -> u8 {
        let streams = self.streams.active().filter(|stream| stream.id.sender == sender);
        let holes = streams.filter_map(|stream| stream.window.holes().values().next());
        let is_recovering = self.pace.is_recovering();
        let ages = holes
            .filter(|hole| is_recovering || !hole.is_kept)
            .map(|hole| self.round - hole.since_round);
        ages.max().map_or(0, |age| u8::try_from(age).unwrap_or(u8::MAX))
    }
}

/// The rate of so many bytes in a time, in bytes per second.
fn per_second(bytes: u64, time: Duration) -> u64 {
    let rate = u128::from(bytes) * 1_000_000_000 / time.as_nanos().max(1);
    u64::try_from(rate).unwrap_or(u64::MAX)
}
