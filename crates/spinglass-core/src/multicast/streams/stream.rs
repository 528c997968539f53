//! One packet stream at one member: the decisions that combine its window of packets, the share
//! that the member takes, and the state of its delivery.

use alloc::boxed::Box;

use bytes::Bytes;

use super::arrivals::Arrivals;
use super::delivery_start::DeliveryStart;
use super::sampling::Sampling;
use super::set::Class;
use super::slot::{Accepted, Holding, Hole, Released, Slot};
use super::tally::TopicTally;
use super::window::{HOLES_PER_PACKET_MAX, Spared, Window};
use crate::id::StreamId;
use crate::interest::load::Load;
use crate::interest::share::{PacketKey, Rating, Share, Sieve};
use crate::multicast::flow::backpressure::Upstream;
use crate::multicast::format::framing::Assembler;
use crate::multicast::repair::catch_up::BACKLOG_BYTES;
use crate::multicast::repair::tails::Tail;
use crate::multicast::retention::keep::{KEPT_GIVE_UP_ROUNDS, Newest, TAIL_ROUNDS};
use crate::multicast::retention::replay::Suspended;
use crate::packet::held::{Held, HeldRun};
use crate::packet::pool::Pool;
use crate::time::Instant;
use crate::wire::multicast::packet::PacketHeader;

/// Rounds for which packets lost in an outage are still requested, on topics that skip stale
/// packets.
const STALE_ROUNDS: u32 = 5;
/// Up to this many missing packets can be repaired without waiting for a repair budget.
const FEW_HOLES: usize = 32;

/// The buffered, missing and delivered packets of one sender on one topic, as this member tracks
/// them.
#[derive(Debug)]
pub(in crate::multicast) struct Stream {
    /// The stream's ID.
    pub(in crate::multicast) id: StreamId,
    pub(in crate::multicast) window: Window,
    /// Reassembles messages from the stream's packets; `None` if they are not delivered to the
    /// application.
    pub(in crate::multicast) assembler: Option<Assembler>,
    pub(in crate::multicast) arrivals: Arrivals,
    /// The last round in which a new packet arrived or a packet was missing.
    pub(in crate::multicast) active_round: u32,
    /// The round until which the stream's old packets are buffered longer, because a member is
    /// catching up.
    pub(in crate::multicast) awaited_until: u32,
    /// The last round in which one of the stream's missing retained packets was recovered.
    fetched_round: u32,
    /// Bytes that may still be delivered in this round.
    pub(in crate::multicast) credit: usize,
    pub(in crate::multicast) tail: Tail,
    pub(in crate::multicast) upstream: Upstream,
    pub(in crate::multicast) class: Class,
    /// The stream's data rate, as stated in its newest packet.
    load: Load,
    /// The age of the stream's newest packet, and how many packets its header says to retain.
    pub(in crate::multicast) newest: Newest,
    /// A hash of the topic's subscribers at the last check, to detect changes.
    pub(in crate::multicast) subscribers: Option<u64>,
    pub(in crate::multicast) sampling: Sampling,
    /// The filter that selects the messages to deliver.
    pub(in crate::multicast) delivered: Sieve,
    pub(in crate::multicast) start: DeliveryStart,
    /// The round in which the stream was created or revived.
    pub(in crate::multicast) first_round: u32,
    pub(in crate::multicast) suspended: Option<Box<Suspended>>,
    /// The stream's counters.
    pub(in crate::multicast) tally: TopicTally,
}

impl Stream {
    /// Creates a stream of which nothing is known below `start`.
    pub(in crate::multicast) fn new(id: StreamId, start: u64, now: Instant, round: u32) -> Self {
        Self {
            id,
            window: Window::new(start),
            assembler: None,
            arrivals: Arrivals::new(now),
            active_round: round,
            first_round: round,
            awaited_until: 0,
            fetched_round: 0,
            credit: BACKLOG_BYTES,
            tail: Tail::default(),
            upstream: Upstream::default(),
            class: Class::Application,
            load: Load::NONE,
            newest: Newest::unknown(start, round),
            subscribers: None,
            sampling: Sampling::new(Sieve::new(Share::ALL, &id)),
            delivered: Sieve::new(Share::ALL, &id),
            start: DeliveryStart::new(0),
            suspended: None,
            tally: TopicTally::default(),
        }
    }

    /// Whether this packet is both the first that is tracked and the next to be delivered.
    pub(in crate::multicast) const fn starts_at(&self, sequence: u64) -> bool {
        self.window.base() == sequence && self.window.next() == sequence && self.suspended.is_none()
    }

    /// The packet in which a partly received message for the application starts, if there is one.
    pub(in crate::multicast) fn open_since(&self) -> Option<u64> {
        let first = self.assembler.as_ref()?.open_since()?;
        Some(first.0).filter(|first| *first >= self.start.first() && self.delivered.takes(*first))
    }

    /// Whether all packets were delivered or given up, and only retained packets are still
    /// buffered.
    pub(in crate::multicast) fn holds_only_kept(&self, round: u32) -> bool {
        self.window.holds_only_from(self.kept_from(round))
    }

    /// The stream's data rate, as stated in its newest packet.
    pub(in crate::multicast) const fn load(&self) -> Load {
        self.load.plain()
    }

    /// Whether the stream's newest packet took a narrow tree.
    pub(in crate::multicast) const fn is_narrow(&self) -> bool {
        self.load.is_narrow()
    }

    /// Builds the key that decides which members receive a packet, with the best known data rate
    /// for it.
    pub(in crate::multicast) fn key(&self, sequence: u64) -> PacketKey {
        let held = self.window.held(sequence).map(|held| held.load());
        let missing = || self.window.holes().get(&sequence).map(|hole| hole.load);
        let load = held.or_else(missing).unwrap_or(self.load);
        PacketKey { stream: self.id, sequence, load }
    }

    /// Stores a verified packet that [`wants`](Self::wants) found to be new. `age` is its age in
    /// rounds, assuming that it is the stream's newest.
    pub(in crate::multicast) fn accept(
        &mut self,
        header: &PacketHeader,
        held: HeldRun,
        age: u32,
        now: Instant,
        round: u32,
    ) -> Accepted {
        let sequence = header.sequence.0;
        let high = self.window.high();
        self.count_received(1, held.bytes());
        let recent = if age > TAIL_ROUNDS { 0 } else { u64::from(header.recent) };
        let recent = sequence.saturating_sub(recent);
        // The load of the packets between this one and the newest before is not known.
        let load = core::cmp::max_by_key(self.load, header.load, |it| it.plain());
        let opened = self.open_holes(sequence, recent, load, now, round);
        if sequence >= self.newest.end {
            self.note_newest(header, age, round);
        }
        self.arrivals.add_size(held.bytes());
        let filled = self.window.insert(sequence, held);
        if filled.is_some_and(|hole| hole.is_kept || self.start.is_replayed())
            && self.is_retained(sequence)
        {
            self.fetched_round = round;
        }
        self.arrivals.on_packets(now);
        self.active_round = round;
        Accepted { filled, advance: if sequence < high { 0 } else { opened + 1 } }
    }

    fn note_newest(&mut self, header: &PacketHeader, age: u32, round: u32) {
        self.load = header.load;
        self.newest = Newest::of(header, age, round);
        if age <= TAIL_ROUNDS && !self.start.has_first() {
            self.start.begin_at(header.sequence.0 - u64::from(header.recent));
        }
    }

    /// Adds new packets that continue the stream without a hole.
    pub(in crate::multicast) fn append(&mut self, run: HeldRun, now: Instant, round: u32) {
        let newest = &run.last().header();
        for (_, held) in run.iter() {
            self.arrivals.add_size(held.len());
        }
        self.window.append(run);
        let sequence = newest.sequence.0;
        self.sampling.advance(sequence, sequence - u64::from(newest.recent), round);
        if sequence >= self.newest.end {
            self.note_newest(newest, 0, round);
        }
        self.arrivals.on_packets(now);
        self.active_round = round;
    }

    /// Counts received packets, and adds their bytes to the amount that may be delivered in this
    /// round.
    pub(in crate::multicast) fn count_received(&mut self, packets: usize, bytes: usize) {
        self.tally.received(packets, bytes);
        self.credit = self.credit.saturating_add(bytes).min(BACKLOG_BYTES);
    }

    /// Extends the window by the packets before `sequence`, as missing or not subscribed,
    /// and returns how many are missing. Those below `recent` were sent some rounds
    /// ago.
    fn open_holes(
        &mut self,
        sequence: u64,
        recent: u64,
        load: Load,
        now: Instant,
        round: u32,
    ) -> u64 {
        let (high, mut opened) = (self.window.high(), 0);
        let lost_until = sequence.saturating_sub(HOLES_PER_PACKET_MAX).max(high);
        if lost_until > high {
            self.window.jump(lost_until);
        }
        for missing in lost_until..sequence {
            let is_meant = missing >= recent || self.sampling.took(missing);
            let slot =
                if is_meant { self.sampling.unseen(missing, load) } else { Slot::PassedOver };
            opened += u64::from(slot == Slot::Missing);
            let hole = Hole { is_kept: missing < recent, ..Hole::new(now, round, load) };
            self.window.push_unseen(slot, hole);
        }
        if sequence >= high {
            self.sampling.advance(sequence, recent, round);
        }
        opened
    }

    /// Whether the stream has begun, so that its next packet decides nothing about its start.
    pub(in crate::multicast) fn is_steady(&self) -> bool {
        self.sampling.sieve().rating() > Rating::NONE
            && !self.sampling.is_raised()
            && self.start.has_first()
    }

    /// Makes a subscription that replaced none take all packets from `first` on.
    pub(in crate::multicast) fn take_owed(&mut self, first: u64, now: Instant, round: u32) {
        if self.sampling.was_none() {
            self.sampling.take_from(first);
            for sequence in first.max(self.window.next())..self.window.high() {
                let is_taken = self.sampling.unseen(sequence, self.load) == Slot::Missing;
                if is_taken && self.window.slot(sequence) == Some(&Slot::PassedOver) {
                    self.window.set_missing(sequence, Hole::new(now, round, self.load));
                }
            }
        }
    }

    /// Skips the packets below the sequence number `first`, so that they are neither delivered nor
    /// requested.
    pub(in crate::multicast) fn skip_to(&mut self, first: u64) {
        self.start.skip_to(first);
        self.window.pass_over_until(first);
    }

    /// Resumes live delivery if the replay of retained messages, now at the sequence number
    /// `reached`, has caught up with it.
    pub(in crate::multicast) fn end_replay(&mut self, reached: u64) {
        if let Some(live) = self.suspended.take_if(|live| live.next <= reached)
            // If both hold the start of a message, it is the same one.
            && live.assembler.open_since().is_some()
        {
            self.assembler = Some(live.assembler);
        }
    }

    /// Extends the receive window back to the sequence number `low`, to fetch older packets that a
    /// peer still holds.
    pub(in crate::multicast) fn discover(&mut self, low: u64, now: Instant, round: u32) {
        if self.start.is_discovering() {
            let start = low.max(self.window.base().saturating_sub(HOLES_PER_PACKET_MAX));
            let slot_of = |sequence| self.sampling.unseen(sequence, self.load);
            self.window.extend_back(start, Hole::new(now, round, self.load), slot_of);
        }
    }

    /// The content of the packet just popped, joined with that of the following packets that are
    /// adjacent in memory, equal in size and within the round's delivery budget.
    pub(in crate::multicast) fn joined_content(&self, popped: &Held) -> Bytes {
        let is_steady = !self.start.awaits_replay()
            && self.suspended.is_none()
            && self.assembler.as_ref().is_some_and(Assembler::is_synchronized);
        let most = if is_steady { self.credit.div_ceil(popped.len()) } else { 0 };
        self.window.popped_content(most)
    }

    /// Sets the fraction of the stream's packets to receive, before any packet has arrived.
    pub(in crate::multicast) fn take(&mut self, share: Share) {
        self.sampling = Sampling::new(Sieve::new(share, &self.id));
    }

    /// Changes the sampling fraction for undelivered packets. If it grows, unseen packets sent
    /// earlier count as missing only if the old fraction selected them.
    pub(in crate::multicast) fn rate(&mut self, share: Share, now: Instant, round: u32) {
        self.sampling.change(Sieve::new(share, &self.id), round);
        for sequence in self.window.next()..self.window.high() {
            let load = self.window.holes().get(&sequence).map_or(self.load, |hole| hole.load);
            let unseen = self.sampling.unseen(sequence, load);
            match (self.window.slot(sequence), unseen) {
                (Some(Slot::Missing), Slot::PassedOver | Slot::Thinned) => {
                    self.window.set_absent(sequence, unseen);
                }
                (Some(Slot::PassedOver), Slot::Missing) => {
                    self.window.set_missing(sequence, Hole::new(now, round, self.load));
                }
                _ => (),
            }
        }
    }

    /// Marks the next packet as missing if sampling skips it but it continues a subscribed message.
    /// Returns whether it did.
    pub(in crate::multicast) fn want_next(&mut self, now: Instant, round: u32) -> bool {
        if self.open_since().is_none() {
            return false;
        }
        let is_unseen = match self.window.slot(self.window.next()) {
            Some(slot) => matches!(slot, Slot::PassedOver | Slot::Thinned),
            // Do not wait for a newer packet: by then all members may have released this one.
            None => !self.sampling.sieve().bears(self.window.next(), self.load),
        };
        if is_unseen {
            self.window.set_missing(self.window.next(), Hole::new(now, round, self.load));
        }
        is_unseen
    }

    /// Resets the repair state of missing packets from `from` on, which are still in transit and
    /// not to be requested before `due`.
    pub(in crate::multicast) fn expect_from(&mut self, from: u64, due: Instant, round: u32) {
        if self.window.postpone_from(from, due, round) {
            self.upstream.awaited_round = round;
        }
    }

    /// Gives up packets that have been missing for `rounds` in which this member was awake, or for
    /// `rounds_max`; returns how many. Retained packets are waited for as long as others of them
    /// come: a narrow link may need minutes for them. Other packets that were already old when they
    /// were missed get at least `old_rounds`.
    pub(in crate::multicast) fn give_up(
        &mut self,
        round: u32,
        rounds: u32,
        old_rounds: u32,
        rounds_max: u32,
    ) -> u64 {
        let is_fetching = self.fetched_round > 0
            && round.saturating_sub(self.fetched_round) < rounds.max(KEPT_GIVE_UP_ROUNDS);
        let is_retained =
            self.window.holes().keys().next().is_some_and(|first| self.is_retained(*first));
        if is_fetching && is_retained {
            return 0;
        }
        let is_wanted = self.start.is_replayed() && is_retained;
        let old_rounds = if is_retained { KEPT_GIVE_UP_ROUNDS } else { old_rounds };
        let old = |hole: &Hole| {
            let is_kept = hole.is_kept || is_wanted;
            let patience = if is_kept { rounds.max(old_rounds) } else { rounds };
            let patience = (patience + u32::from(hole.slept)).min(rounds_max.max(patience));
            round.saturating_sub(hole.since_round) >= patience
        };
        self.window.give_up_while(old)
    }

    /// The held bytes of the packets that are retained for later subscribers, assuming that all
    /// held packets are of one size.
    pub(in crate::multicast) fn retained_bytes(&self) -> usize {
        if !self.newest.is_retained() {
            return 0;
        }
        let held = self.window.all_held();
        let retained = held.packets.min(self.newest.retained().into());
        (held.bytes * retained).checked_div(held.packets).unwrap_or(0)
    }

    /// Whether the sender still retains a packet for later subscribers.
    pub(in crate::multicast) fn is_retained(&self, sequence: u64) -> bool {
        sequence >= self.newest.end.saturating_sub(self.newest.retained().into())
    }

    /// Declares missing packets lost early, and returns how many. After an outage, indicated by a
    /// packet that was already old when found missing, they are requested only briefly. Otherwise,
    /// if few are missing and none is in transit, they expire after `rounds`: the usual deadline
    /// depends on the measured loss, which outages inflate.
    pub(in crate::multicast) fn give_up_stale(&mut self, round: u32, rounds: u32) -> u64 {
        let is_due = |hole: &Hole| round.saturating_sub(hole.since_round) >= STALE_ROUNDS;
        let is_outage =
            self.window.holes().values().take_while(|it| is_due(it)).any(|it| it.is_kept);
        if is_outage {
            self.window.give_up_while(is_due)
        } else if self.window.holes().len() <= FEW_HOLES && self.upstream.awaited_round != round {
            self.give_up(round, rounds, KEPT_GIVE_UP_ROUNDS, rounds)
        } else {
            0
        }
    }

    /// Gives up all missing packets, and lets all others be delivered at once.
    pub(in crate::multicast) fn give_up_all(&mut self) {
        self.window.give_up_while(|_| true);
        self.credit = usize::MAX;
        self.start.end_discovery();
    }

    /// Turns all undelivered packets into one gap. Buffered ones can still be sent to other
    /// members.
    pub(in crate::multicast) fn abandon(&mut self) {
        self.give_up_all();
        self.window.skip_undelivered();
    }

    /// Frees delivered packets that are no longer requested, unless this member buffers them
    /// long-term (`is_bufferer`), and all expired packets that are not retained.
    pub(in crate::multicast) fn release(
        &mut self,
        round: u32,
        holding: Holding,
        pool: &mut Pool,
        is_bufferer: impl FnMut(u64, Load) -> bool,
    ) -> Released {
        let spared = Spared { kept_from: self.kept_from(round), awaited_until: self.awaited_until };
        self.window.release(round, holding, spared, pool, is_bufferer)
    }

    /// The sequence number from which packets are retained, however old they are.
    pub(in crate::multicast) fn kept_from(&self, round: u32) -> u64 {
        self.newest.end.saturating_sub(self.newest.kept(round))
    }

    /// Moves delivery back to the sequence number `from`. Packets already freed become missing, as
    /// do retained ones that a smaller sampling fraction skipped.
    pub(in crate::multicast) fn rewind(&mut self, from: u64, now: Instant, round: u32) {
        let from = from.min(self.window.next());
        if let Some(assembler) = self.assembler.as_mut().filter(|_| from < self.window.next()) {
            // The packets that come again would otherwise continue a partly read message.
            assembler.cut();
        }
        let hole = Hole { is_kept: true, ..Hole::new(now, round, self.load) };
        let kept = self.kept_from(round).min(self.start.owed_from());
        self.window.rewind(from, kept, hole, |sequence| self.sampling.sieve().takes(sequence));
    }

    /// Checks the invariants; only kept packets are held for more than `keep_rounds`.
    pub(in crate::multicast) fn check_invariants(&self, round: u32, keep_rounds: u32) {
        let awaited = self.fetched_round.max(self.upstream.awaited_round);
        self.window.check_invariants(round, keep_rounds, awaited);
    }
}
