//! One packet stream at one member: its held, missing and delivered packets.
//!
//! ```text
//!   released │ kept by long-term bufferers │ kept by everybody │ arrived, waiting for a hole
//!            base                          idle               next                        high
//! ```
//!
//! Invariants: `base <= idle <= next <= high`; every number in `base..high` has one slot; a number
//! has a hole exactly if its slot is `Missing`; a packet outside the share is held if it comes, and
//! no hole if it does not; but for `discover` and `rewind`, `next` and `base` only grow, and a
//! packet that was given up or delivered stays so.

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, VecDeque};
use core::ops::Range;
use core::time::Duration;

use bytes::Bytes;

use super::positions::Position;
use super::set::Class;
use super::share_change::ShareChange;
use super::slot::{Accepted, Holding, Hole, Next, Released, Slot};
use super::tally::TopicTally;
use crate::id::StreamId;
use crate::interest::load::Load;
use crate::interest::share::{PacketKey, Rating, Share, Sieve};
use crate::multicast::flow::backpressure::Upstream;
use crate::multicast::format::framing::Assembler;
use crate::multicast::repair::catch_up::BACKLOG_BYTES;
use crate::multicast::repair::tails::Tail;
use crate::multicast::retention::held::{Held, HeldRef, HeldRun};
use crate::multicast::retention::held_runs::{HeldRuns, shrink};
use crate::multicast::retention::keep::{KEPT_GIVE_UP_ROUNDS, NOTHING, Newest, TAIL_ROUNDS};
use crate::multicast::retention::pool::Pool;
use crate::multicast::retention::replay::Suspended;
use crate::time::Instant;
use crate::wire::multicast::packet::PacketHeader;

/// Packets that one stream tracks at once, missing or held. If its sender gets farther ahead, the
/// oldest are dropped.
const WINDOW_PACKETS: usize = 1 << 18;
/// Maximum number of packets that one jump in sequence numbers can mark as missing. Earlier ones
/// are given up at once.
pub(in crate::multicast) const HOLES_PER_PACKET_MAX: u64 = 1 << 16;
/// Rounds for which packets lost in an outage are still requested, on topics that skip stale
/// packets.
const STALE_ROUNDS: u32 = 5;
/// Up to this many missing packets can be repaired without waiting for a repair budget.
const FEW_HOLES: usize = 32;
/// The cap on a measured pause between a stream's packets, so that one long pause fades quickly
/// from the estimate.
const PAUSE_MAX: Duration = Duration::from_millis(200);

/// The buffered, missing and delivered packets of one sender on one topic, as this member tracks
/// them.
#[derive(Debug)]
pub(in crate::multicast) struct Stream {
    /// The stream's ID.
    pub(in crate::multicast) id: StreamId,
    base: u64,
    slots: VecDeque<Slot>,
    /// The stream's buffered packets, whose slots are marked [`Slot::Held`].
    runs: HeldRuns,
    next: u64,
    idle: u64,
    trim: u64,
    holes: BTreeMap<u64, Hole>,
    /// Reassembles messages from the stream's packets; `None` if they are not delivered to the
    /// application.
    pub(in crate::multicast) assembler: Option<Assembler>,
    /// Nothing is delivered before this round: partners may still announce older packets.
    pub(in crate::multicast) discover_until_round: Option<u32>,
    /// When the last new packet came.
    pub(in crate::multicast) arrived: Instant,
    /// The usual time between two bursts of packets: the longest of late.
    pub(in crate::multicast) pause: Duration,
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
    /// The packets below this number were old when the stream began, and were sent by that time.
    pub(in crate::multicast) dated: Option<(u64, Instant)>,
    pub(in crate::multicast) class: Class,
    packet_bytes: usize,
    /// The stream's data rate, as stated in its newest packet.
    load: Load,
    /// The age of the stream's newest packet, and how many packets its header says to retain.
    pub(in crate::multicast) newest: Newest,
    /// The sequence number of the first retained packet, as of the last `release`.
    kept_from: u64,
    /// A hash of the topic's subscribers at the last check, to detect changes.
    pub(in crate::multicast) subscribers: Option<u64>,
    /// Selects the packets that this member receives, for the application or to relay to others.
    sieve: Sieve,
    /// The fraction of the stream's packets that this member subscribed to before it last raised
    /// its share. Packets sent before that are still selected by the old fraction.
    share_change: Option<ShareChange>,
    /// The filter that selects the messages to deliver, from the sequence number `deliver_from` on.
    /// That number is [`NOTHING`] while all received packets are too old to deliver.
    pub(in crate::multicast) delivered: Sieve,
    pub(in crate::multicast) deliver_from: u64,
    /// The round in which the stream was created or revived.
    pub(in crate::multicast) first_round: u32,
    /// Whether the stream began here with its first packet, as that was spread.
    pub(in crate::multicast) is_fresh: bool,
    /// Packets below this number were already delivered or reported as lost when the idle stream
    /// was last freed.
    pub(in crate::multicast) floor: u64,
    /// The saved position from which delivery resumes, once the topic has been checked against the
    /// wildcard subscriptions.
    pub(in crate::multicast) resumes: Option<Position>,
    /// Whether delivery starts with retained packets, and none has been delivered yet.
    pub(in crate::multicast) begins: bool,
    /// The sequence number from which every lost packet must be reported as a gap, even if it is no
    /// longer retained.
    pub(in crate::multicast) owed_from: u64,
    /// Whether the application has requested the stream's retained messages.
    pub(in crate::multicast) is_replayed: bool,
    pub(in crate::multicast) suspended: Option<Box<Suspended>>,
    /// The stream's counters.
    pub(in crate::multicast) tally: TopicTally,
    /// A gap before `next` that has not been reported yet: its first packet, and how many.
    skipped: Option<(u64, u64)>,
    /// Packets discarded when the stream skipped far ahead, which the node still counts as
    /// buffered.
    dropped: Released,
}

impl Stream {
    /// Creates a stream of which nothing is known below `start`.
    pub(in crate::multicast) fn new(id: StreamId, start: u64, now: Instant, round: u32) -> Self {
        Self {
            id,
            base: start,
            slots: VecDeque::new(),
            runs: HeldRuns::default(),
            next: start,
            idle: start,
            trim: start,
            holes: BTreeMap::new(),
            assembler: None,
            discover_until_round: None,
            arrived: now,
            pause: Duration::ZERO,
            active_round: round,
            first_round: round,
            is_fresh: false,
            awaited_until: 0,
            fetched_round: 0,
            credit: BACKLOG_BYTES,
            tail: Tail::default(),
            upstream: Upstream::default(),
            dated: None,
            class: Class::Application,
            packet_bytes: 0,
            load: Load::NONE,
            newest: Newest::unknown(start, round),
            kept_from: start,
            subscribers: None,
            sieve: Sieve::new(Share::ALL, &id),
            share_change: None,
            delivered: Sieve::new(Share::ALL, &id),
            deliver_from: 0,
            floor: 0,
            resumes: None,
            begins: false,
            owed_from: u64::MAX,
            is_replayed: false,
            suspended: None,
            tally: TopicTally::default(),
            skipped: None,
            dropped: Released::default(),
        }
    }

    /// Returns one past the stream's highest known sequence number.
    pub(in crate::multicast) fn high(&self) -> u64 {
        self.base.saturating_add(self.slots.len() as u64)
    }

    /// The sequence number from which this member can resend every packet that it does not lack.
    /// For its own stream, that includes all retained packets.
    pub(in crate::multicast) fn low(&self, is_own: bool) -> u64 {
        let kept = self.kept_from.max(self.trim).clamp(self.base, self.idle);
        if is_own { kept } else { self.idle }
    }

    /// Whether none of the stream's packets is held or missing.
    pub(in crate::multicast) fn is_empty(&self) -> bool {
        self.slots.is_empty() && self.dropped.packets == 0
    }

    /// Packets discarded when the stream skipped far ahead, which the node still counts as
    /// buffered.
    pub(in crate::multicast) const fn dropped(&self) -> Released {
        self.dropped
    }

    /// Returns the first sequence number that was neither delivered nor declared lost.
    pub(in crate::multicast) const fn next(&self) -> u64 {
        self.next
    }

    /// Whether this packet is both the first that is tracked and the next to be delivered.
    pub(in crate::multicast) const fn starts_at(&self, sequence: u64) -> bool {
        self.base == sequence && self.next == sequence && self.suspended.is_none()
    }

    /// The missing packets, by number.
    pub(in crate::multicast) const fn holes(&self) -> &BTreeMap<u64, Hole> {
        &self.holes
    }

    pub(in crate::multicast) fn has_holes(&self) -> bool {
        !self.holes.is_empty()
    }

    /// Whether the requests for the stream's oldest missing packet back off.
    pub(in crate::multicast) fn backs_off(&self) -> bool {
        self.holes.values().next().is_some_and(|hole| hole.backoff.is_active())
    }

    /// The packet in which a partly received message for the application starts, if there is one.
    pub(in crate::multicast) fn open_since(&self) -> Option<u64> {
        let first = self.assembler.as_ref()?.open_since()?;
        Some(first.0).filter(|first| *first >= self.deliver_from && self.delivered.takes(*first))
    }

    /// Whether all packets were delivered or given up, and only retained packets are still
    /// buffered.
    pub(in crate::multicast) fn holds_only_kept(&self, round: u32) -> bool {
        self.idle == self.high()
            && self.base >= self.kept_from(round)
            && self.dropped.packets == 0
            && self.skipped.is_none()
    }

    /// Frees the memory that the stream's present packets do not need.
    pub(in crate::multicast) fn compact(&mut self) {
        self.slots.shrink_to_fit();
        self.runs.shrink_to_fit();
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
        let held = self.held(sequence).map(|held| held.load());
        let missing = || self.holes.get(&sequence).map(|hole| hole.load);
        let load = held.or_else(missing).unwrap_or(self.load);
        PacketKey { stream: self.id, sequence, load }
    }

    /// A moving average of the size of the stream's packets, in bytes.
    pub(in crate::multicast) const fn packet_bytes(&self) -> usize {
        self.packet_bytes
    }

    /// The mutable repair state of the packet `sequence`, if it is missing.
    pub(in crate::multicast) fn hole_mut(&mut self, sequence: u64) -> Option<&mut Hole> {
        self.holes.get_mut(&sequence)
    }

    /// Notes a request for a packet. If it is held, it is held for longer.
    pub(in crate::multicast) fn on_request(&mut self, sequence: u64, round: u32) {
        if self.slot(sequence) == Some(&Slot::Held) {
            self.runs.on_request(sequence, round);
        }
    }

    /// Returns the packet with this sequence number, if it is buffered.
    pub(in crate::multicast) fn held(&self, sequence: u64) -> Option<HeldRef<'_>> {
        self.run_of(sequence)?.get(sequence)
    }

    pub(in crate::multicast) fn run_of(&self, sequence: u64) -> Option<&HeldRun> {
        self.slot(sequence).filter(|slot| **slot == Slot::Held)?;
        self.runs.find(sequence)
    }

    /// The size of the stream's held packets.
    pub(in crate::multicast) const fn held_bytes(&self) -> usize {
        self.runs.bytes()
    }

    /// Whether a packet of this number would be new.
    pub(in crate::multicast) fn wants(&self, sequence: u64) -> bool {
        match self.slot(sequence) {
            None => sequence >= self.high(),
            // Others may lack it, as long as it would be held like any other.
            Some(Slot::PassedOver | Slot::Thinned) => sequence >= self.idle,
            Some(slot) => matches!(slot, Slot::Missing),
        }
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
        let high = self.high();
        self.count_received(1, held.bytes());
        let recent = if age > TAIL_ROUNDS { 0 } else { u64::from(header.recent) };
        let recent = sequence.saturating_sub(recent);
        // The load of the packets between this one and the newest before is not known.
        let load = core::cmp::max_by_key(self.load, header.load, |it| it.plain());
        let opened = self.open_holes(sequence, recent, load, now, round);
        if sequence >= self.newest.end {
            self.note_newest(header, age, round);
        }
        self.note_size(held.bytes());
        if let Some(slot) = self.slot_mut(sequence).filter(|slot| **slot != Slot::Held) {
            *slot = Slot::Held;
            self.runs.insert(held);
        }
        let filled = self.holes.remove(&sequence);
        if filled.is_some_and(|hole| hole.is_kept || self.is_replayed) && self.is_retained(sequence)
        {
            self.fetched_round = round;
        }
        self.note_new(now, round);
        Accepted { filled, advance: if sequence < high { 0 } else { opened + 1 } }
    }

    /// Updates the stream's last activity and its estimated pause between packets, on a new
    /// arrival.
    fn note_new(&mut self, now: Instant, round: u32) {
        if now > self.arrived {
            self.pause = now.since(self.arrived).min(PAUSE_MAX).max(self.pause / 8 * 7);
        }
        (self.arrived, self.active_round) = (now, round);
    }

    fn note_newest(&mut self, header: &PacketHeader, age: u32, round: u32) {
        self.load = header.load;
        self.newest = Newest::of(header, age, round);
        if age <= TAIL_ROUNDS && self.deliver_from == NOTHING {
            self.deliver_from = header.sequence.0 - u64::from(header.recent);
        }
    }

    /// Adds new packets that continue the stream without a hole.
    pub(in crate::multicast) fn append(&mut self, run: HeldRun, now: Instant, round: u32) {
        let newest = &run.last().header();
        for (_, held) in run.iter() {
            self.note_size(held.len());
        }
        self.slots.extend(core::iter::repeat_n(Slot::Held, run.packets()));
        self.runs.insert(run);
        let sequence = newest.sequence.0;
        if let Some(share_change) = &mut self.share_change {
            share_change.advance(sequence, sequence - u64::from(newest.recent), round);
        }
        if sequence >= self.newest.end {
            self.note_newest(newest, 0, round);
        }
        self.note_new(now, round);
    }

    /// Counts received packets, and adds their bytes to the amount that may be delivered in this
    /// round.
    pub(in crate::multicast) fn count_received(&mut self, packets: usize, bytes: usize) {
        self.tally.received(packets, bytes);
        self.credit = self.credit.saturating_add(bytes).min(BACKLOG_BYTES);
    }

    fn note_size(&mut self, bytes: usize) {
        let before = if self.packet_bytes == 0 { bytes } else { self.packet_bytes };
        self.packet_bytes = (7 * before + bytes).div_ceil(8);
    }

    /// Extends the window up to `sequence`, marking the packets before it as missing or not
    /// subscribed, and returns how many are missing. Those below `recent` were sent some rounds
    /// ago.
    fn open_holes(
        &mut self,
        sequence: u64,
        recent: u64,
        load: Load,
        now: Instant,
        round: u32,
    ) -> u64 {
        let (high, mut opened) = (self.high(), 0);
        let lost_until = sequence.saturating_sub(HOLES_PER_PACKET_MAX).max(high);
        if lost_until > high {
            self.jump(lost_until);
        }
        for missing in lost_until.max(self.high())..=sequence {
            let is_meant = missing >= recent || self.took(missing);
            let slot = match missing == sequence {
                true => Slot::Missing,
                false if is_meant => self.unseen(missing, load),
                false => Slot::PassedOver,
            };
            if missing < sequence && matches!(slot, Slot::Missing) {
                opened += 1;
                let is_kept = missing < recent;
                self.holes.insert(missing, Hole { is_kept, ..Hole::new(now, round, load) });
            }
            self.slots.push_back(slot);
        }
        if let Some(share_change) = self.share_change.as_mut().filter(|_| sequence >= high) {
            share_change.advance(sequence, recent, round);
        }
        opened
    }

    /// Classifies a packet that has not arrived: missing, outside the subscriber's sample, or
    /// skipped because of the rate ceiling.
    fn unseen(&self, sequence: u64, load: Load) -> Slot {
        match (self.sieve.takes(sequence), self.sieve.bears(sequence, load)) {
            (false, _) => Slot::PassedOver,
            (true, false) => Slot::Thinned,
            (true, true) => Slot::Missing,
        }
    }

    /// Whether the packet was sent after the last increase of the sampling fraction, or was
    /// selected even before it.
    pub(in crate::multicast) fn took(&self, sequence: u64) -> bool {
        self.share_change.is_none_or(|it| it.takes(sequence))
    }

    /// Whether the stream's sampling fraction was raised, and no new packet has arrived since.
    pub(in crate::multicast) fn is_raised(&self) -> bool {
        self.share_change.is_some_and(|it| !it.is_over())
    }

    /// Whether the stream has begun, so that its next packet decides nothing about its start.
    pub(in crate::multicast) fn is_steady(&self) -> bool {
        self.sieve.rating() > Rating::NONE && !self.is_raised() && self.deliver_from != NOTHING
    }

    /// The sampling fraction that applied to the packets so far, ignoring an increase that has not
    /// taken effect.
    pub(in crate::multicast) fn fraction_before_raise(&self) -> Rating {
        let raise = self.share_change.filter(|it| !it.is_over());
        raise.map_or_else(|| self.sieve.rating(), |it| it.fraction())
    }

    /// Whether the sampling fraction was just raised from zero, so that any number of packets may
    /// have gone by unseen.
    pub(in crate::multicast) fn is_outdated(&self) -> bool {
        self.is_raised() && self.share_change.is_some_and(|it| it.fraction() == Rating::NONE)
    }

    /// Applies the raised sampling fraction to all packets from the sequence number `first` on.
    pub(in crate::multicast) fn take_from(&mut self, first: u64) {
        if let Some(share_change) = &mut self.share_change {
            share_change.end_at(first);
        }
    }

    /// Makes a subscription that replaced none take all packets from `first` on.
    pub(in crate::multicast) fn take_owed(&mut self, first: u64, now: Instant, round: u32) {
        if self.share_change.is_some_and(|it| it.fraction() == Rating::NONE) {
            self.take_from(first);
            for sequence in first.max(self.next)..self.high() {
                let is_taken = self.unseen(sequence, self.load) == Slot::Missing;
                if is_taken && self.slot(sequence) == Some(&Slot::PassedOver) {
                    self.want_unseen(sequence, now, round);
                }
            }
        }
    }

    /// Skips the packets below the sequence number `first`, so that they are neither delivered nor
    /// requested.
    pub(in crate::multicast) fn skip_to(&mut self, first: u64) {
        self.deliver_from = self.deliver_from.max(first);
        let later = self.holes.split_off(&first);
        for sequence in core::mem::replace(&mut self.holes, later).into_keys() {
            if let Some(slot) = self.slot_mut(sequence) {
                *slot = Slot::PassedOver;
            }
        }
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

    /// Whether `sequence` is too far ahead to track all packets before it as missing, so that the
    /// stream would skip ahead.
    pub(in crate::multicast) fn would_jump(&self, sequence: u64) -> bool {
        sequence.saturating_sub(HOLES_PER_PACKET_MAX) > self.high()
    }

    /// Begins the stream anew at `until`, after a jump too far to follow. Everything before it that
    /// was not delivered is one gap.
    fn jump(&mut self, until: u64) {
        self.skipped = Some((self.next, until - self.next));
        for run in core::mem::take(&mut self.runs).iter() {
            self.dropped.add(run);
        }
        self.holes.clear();
        self.slots.clear();
        (self.base, self.next, self.idle, self.trim) = (until, until, until, until);
    }

    /// Extends the receive window back to the sequence number `low`, to fetch older packets that a
    /// peer still holds.
    pub(in crate::multicast) fn discover(&mut self, low: u64, now: Instant, round: u32) {
        let start = low.max(self.base.saturating_sub(HOLES_PER_PACKET_MAX));
        if self.discover_until_round.is_none() || start >= self.base || self.next != self.base {
            return;
        }
        for sequence in (start..self.base).rev() {
            let slot = self.unseen(sequence, self.load);
            if matches!(slot, Slot::Missing) {
                self.holes.insert(sequence, Hole::new(now, round, self.load));
            }
            self.slots.push_front(slot);
        }
        (self.base, self.next, self.idle, self.trim) = (start, start, start, start);
    }

    /// The next packet or gap in order, if there is one.
    pub(in crate::multicast) fn pop_next(&mut self) -> Option<Next> {
        if let Some((from, packets)) = self.skipped.take() {
            return Some(Next::Lost { from, packets, thinned: 0 });
        }
        match self.slot(self.next)? {
            Slot::Missing => None,
            Slot::Held => {
                let held = self.held(self.next)?.shared();
                self.next += 1;
                Some(Next::Packet(self.next - 1, held))
            }
            Slot::PassedOver => {
                while matches!(self.slot(self.next), Some(Slot::PassedOver)) {
                    self.next += 1;
                }
                Some(Next::PassedOver)
            }
            Slot::Lost | Slot::Released | Slot::Thinned => {
                let (from, mut thinned) = (self.next, 0);
                while let Some(slot @ (Slot::Lost | Slot::Released | Slot::Thinned)) =
                    self.slot(self.next)
                {
                    thinned += u64::from(matches!(slot, Slot::Thinned));
                    self.next += 1;
                }
                Some(Next::Lost { from, packets: self.next - from, thinned })
            }
        }
    }

    /// The content of the packet just popped, joined with that of the following packets that are
    /// adjacent in memory, equal in size and within the round's delivery budget.
    pub(in crate::multicast) fn joined_content(&self, popped: &Held) -> Bytes {
        let is_steady = !self.begins
            && self.suspended.is_none()
            && self.assembler.as_ref().is_some_and(Assembler::is_synchronized);
        let most = if is_steady { self.credit.div_ceil(popped.len()) } else { 0 };
        let sequence = self.next - 1;
        self.runs.find(sequence).map_or_else(Bytes::new, |run| run.contents_from(sequence, most))
    }

    /// Marks the held packets below `until` as delivered; returns their bytes.
    pub(in crate::multicast) fn pop_until(&mut self, until: u64) -> usize {
        let popped = core::mem::replace(&mut self.next, until)..until;
        self.runs.bytes_in(popped)
    }

    /// The filter that selects which of the stream's packets this member receives.
    pub(in crate::multicast) const fn sieve(&self) -> &Sieve {
        &self.sieve
    }

    /// Sets the fraction of the stream's packets to receive, before any packet has arrived.
    pub(in crate::multicast) fn take(&mut self, share: Share) {
        self.sieve = Sieve::new(share, &self.id);
    }

    /// Changes the sampling fraction for undelivered packets. If it grows, unseen packets sent
    /// earlier count as missing only if the old fraction selected them.
    pub(in crate::multicast) fn rate(&mut self, share: Share, now: Instant, round: u32) {
        let before = self.sieve.rating();
        if share.rating > before
            && self.share_change.is_none_or(|it| it.is_over() || it.fraction() > before)
        {
            self.share_change = Some(ShareChange::new(self.sieve, round));
        }
        self.sieve = Sieve::new(share, &self.id);
        for sequence in self.next..self.high() {
            let load = self.holes.get(&sequence).map_or(self.load, |hole| hole.load);
            let unseen = self.unseen(sequence, load);
            let Some(slot) = self.slot_mut(sequence) else { break };
            match (&slot, unseen) {
                (Slot::Missing, unseen @ (Slot::PassedOver | Slot::Thinned)) => {
                    *slot = unseen;
                    self.holes.remove(&sequence);
                }
                (Slot::PassedOver, Slot::Missing) => self.want_unseen(sequence, now, round),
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
        let is_unseen = match self.slot(self.next) {
            Some(slot) => matches!(slot, Slot::PassedOver | Slot::Thinned),
            // Do not wait for a newer packet: by then all members may have released this one.
            None => !self.sieve.bears(self.next, self.load),
        };
        if is_unseen {
            if self.next == self.high() {
                self.slots.push_back(Slot::Missing);
            }
            self.want_unseen(self.next, now, round);
        }
        is_unseen
    }

    fn want_unseen(&mut self, sequence: u64, now: Instant, round: u32) {
        let load = self.load;
        if let Some(slot) = self.slot_mut(sequence) {
            *slot = Slot::Missing;
            self.holes.insert(sequence, Hole::new(now, round, load));
        }
    }

    /// Extends the deadline of every missing packet by `rounds`, in which this member could not
    /// request repairs.
    pub(in crate::multicast) fn slept(&mut self, rounds: u16) {
        for hole in self.holes.values_mut() {
            hole.slept = hole.slept.saturating_add(rounds);
        }
    }

    /// Resets the repair state of missing packets from `from` on, which are still in transit and
    /// not to be requested before `due`.
    pub(in crate::multicast) fn expect_from(&mut self, from: u64, due: Instant, round: u32) {
        for (_, hole) in self.holes.range_mut(from..) {
            *hole = Hole { noticed_round: hole.noticed_round, ..Hole::new(due, round, hole.load) };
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
        let is_retained = self.holes.keys().next().is_some_and(|first| self.is_retained(*first));
        if is_fetching && is_retained {
            return 0;
        }
        let is_wanted = self.is_replayed && is_retained;
        let old_rounds = if is_retained { KEPT_GIVE_UP_ROUNDS } else { old_rounds };
        let old = |hole: &Hole| {
            let is_kept = hole.is_kept || is_wanted;
            let patience = if is_kept { rounds.max(old_rounds) } else { rounds };
            let patience = (patience + u32::from(hole.slept)).min(rounds_max.max(patience));
            round.saturating_sub(hole.since_round) >= patience
        };
        self.give_up_while(old)
    }

    /// Gives up the packets that have been missing since before `time`. Returns how many.
    pub(in crate::multicast) fn give_up_before(&mut self, time: Instant) -> u64 {
        self.give_up_while(|hole| hole.since < time)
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
        let is_outage = self.holes.values().take_while(|it| is_due(it)).any(|it| it.is_kept);
        if is_outage {
            self.give_up_while(is_due)
        } else if self.holes.len() <= FEW_HOLES && self.upstream.awaited_round != round {
            self.give_up(round, rounds, KEPT_GIVE_UP_ROUNDS, rounds)
        } else {
            0
        }
    }

    /// Gives up all missing packets, and lets all others be delivered at once.
    pub(in crate::multicast) fn give_up_all(&mut self) {
        self.give_up_while(|_| true);
        (self.credit, self.discover_until_round) = (usize::MAX, None);
    }

    /// Whether any known packet is yet to be delivered or reported as lost.
    pub(in crate::multicast) fn has_undelivered(&self) -> bool {
        self.next < self.high() || self.skipped.is_some()
    }

    /// Turns all undelivered packets into one gap. Buffered ones can still be sent to other
    /// members.
    pub(in crate::multicast) fn abandon(&mut self) {
        self.give_up_all();
        let from = self.skipped.map_or(self.next, |(from, _)| from);
        (self.skipped, self.next) = (Some((from, self.high() - from)), self.high());
    }

    fn give_up_while(&mut self, old: impl Fn(&Hole) -> bool) -> u64 {
        let mut given_up = 0;
        while let Some((sequence, _)) = self.holes.first_key_value().filter(|(_, it)| old(it)) {
            let sequence = *sequence;
            self.lose(sequence);
            given_up += 1;
        }
        given_up
    }

    /// Gives up the first consecutive range of missing packets, so that the buffered packets after
    /// it can be delivered.
    pub(in crate::multicast) fn give_up_first(&mut self) {
        let Some(mut sequence) = self.holes.keys().next().copied() else { return };
        while self.holes.contains_key(&sequence) {
            self.lose(sequence);
            sequence += 1;
        }
    }

    fn lose(&mut self, sequence: u64) {
        self.holes.remove(&sequence);
        if let Some(slot) = self.slot_mut(sequence) {
            *slot = Slot::Lost;
        }
    }

    /// Frees delivered packets that are no longer requested, unless this member buffers them
    /// long-term (`is_bufferer`), and all expired packets that are not retained.
    pub(in crate::multicast) fn release(
        &mut self,
        round: u32,
        holding: Holding,
        pool: &mut Pool,
        mut is_bufferer: impl FnMut(u64, Load) -> bool,
    ) -> Released {
        let mut released = core::mem::take(&mut self.dropped);
        self.kept_from = self.kept_from(round);
        let age = |run: &HeldRun| round.saturating_sub(run.head().round);
        let requested_since = round.saturating_add(1).saturating_sub(holding.idle);
        let thin = |run: HeldRun| {
            released.add(&run);
            mark(&mut self.slots, self.base, &run, Slot::Released);
            let kept = run.thin(requested_since, &mut is_bufferer, pool)?;
            released.remove(&kept);
            mark(&mut self.slots, self.base, &kept, Slot::Held);
            Some(kept)
        };
        self.idle = self.idle.max(self.runs.age(self.next, |run| age(run) >= holding.idle, thin));
        while let Some(oldest) = self.runs.first() {
            let is_spared = round < self.awaited_until && released.bytes >= holding.excess_bytes;
            let is_young = age(oldest) < if is_spared { holding.longest } else { holding.long };
            let until = if is_young { 0 } else { self.idle.min(self.kept_from) };
            let Some(run) = self.runs.pop_first(until) else { break };
            released.add(&run);
            run.recycle(pool);
        }
        let base = self.runs.first().map_or(self.idle, |run| self.idle.min(run.range().start));
        self.slots.drain(..(base - self.base) as usize);
        (self.base, self.trim) = (base, self.trim.max(base));
        shrink(&mut self.slots);
        released
    }

    /// The sequence number from which packets are retained, however old they are.
    pub(in crate::multicast) fn kept_from(&self, round: u32) -> u64 {
        self.newest.end.saturating_sub(self.newest.kept(round))
    }

    /// Moves delivery back to the sequence number `from`. Packets already freed become missing, as
    /// do retained ones that a smaller sampling fraction skipped.
    pub(in crate::multicast) fn rewind(&mut self, from: u64, now: Instant, round: u32) {
        let from = from.min(self.next);
        if let Some(assembler) = self.assembler.as_mut().filter(|_| from < self.next) {
            // The packets that come again would otherwise continue a partly read message.
            assembler.cut();
        }
        let hole = Hole { is_kept: true, ..Hole::new(now, round, self.load) };
        for _ in from..self.base {
            self.slots.push_front(Slot::Released);
        }
        self.base = self.base.min(from);
        let kept = self.kept_from(round).min(self.owed_from);
        for sequence in from..self.next {
            let is_taken = self.sieve.takes(sequence);
            match self.slot_mut(sequence) {
                Some(slot @ Slot::Released) if !is_taken => *slot = Slot::PassedOver,
                Some(Slot::PassedOver) if !is_taken || sequence < kept => (),
                Some(slot @ (Slot::Released | Slot::PassedOver)) => {
                    *slot = Slot::Missing;
                    self.holes.insert(sequence, hole);
                }
                _ => (),
            }
        }
        self.next = from;
        self.runs.rewind(from);
        (self.idle, self.trim) = (self.idle.min(from), self.trim.min(from));
    }

    /// Returns the arrival round of the oldest delivered packet still buffered, which
    /// [`release_oldest`](Self::release_oldest) frees next.
    pub(in crate::multicast) fn oldest_round(&self) -> Option<u32> {
        self.runs.first().filter(|run| run.range().start < self.next).map(|run| run.head().round)
    }

    /// Evicts the oldest delivered packets from the buffer to free `bytes` bytes: at least one
    /// packet, and at most one stored batch.
    pub(in crate::multicast) fn release_oldest(
        &mut self,
        bytes: usize,
        pool: &mut Pool,
    ) -> Released {
        let mut released = Released::default();
        let until = self.runs.first().map_or(0, |run| {
            run.range().start.saturating_add(bytes.div_ceil(run.head().len()).max(1) as u64)
        });
        let oldest = self.runs.pop_first(until.min(self.next));
        self.trim = self.trim.max(oldest.as_ref().map_or(self.next, |run| run.range().end));
        if let Some(run) = oldest {
            released.add(&run);
            mark(&mut self.slots, self.base, &run, Slot::Released);
            run.recycle(pool);
        }
        self.idle = self.idle.max(self.trim.min(self.next));
        released
    }

    /// Whether the stream tracks more than `WINDOW_PACKETS` packets, so that the oldest must be
    /// dropped.
    pub(in crate::multicast) fn is_over_window(&self) -> bool {
        self.slots.len() > WINDOW_PACKETS
    }

    /// Returns the count and size of the stream's buffered packets, including discarded ones that
    /// the node has not yet deducted from its total.
    pub(in crate::multicast) fn all_held(&self) -> Released {
        let mut all = self.dropped;
        for run in self.runs.iter() {
            all.add(run);
        }
        all
    }

    /// The missing packets, the highest first.
    pub(in crate::multicast) fn missing_falling(&self) -> impl Iterator<Item = u64> + '_ {
        self.holes.keys().rev().copied()
    }

    /// The held packets in `range`, the highest first.
    pub(in crate::multicast) fn held_falling(
        &self,
        range: Range<u64>,
    ) -> impl Iterator<Item = (u64, HeldRef<'_>)> + '_ {
        let range = range.start.max(self.base)..range.end.min(self.high());
        range.rev().filter_map(|sequence| self.held(sequence).map(|held| (sequence, held)))
    }

    /// Checks the invariants; only kept packets are held for more than `keep_rounds`.
    pub(in crate::multicast) fn check_invariants(&self, round: u32, keep_rounds: u32) {
        let awaited = self.fetched_round.max(self.upstream.awaited_round);
        let is_old =
            |run: &HeldRun| round.saturating_sub(run.head().round.max(awaited)) > keep_rounds;
        let is_late =
            self.runs.iter().take_while(|it| it.range().start < self.kept_from).any(is_old);
        let held = (self.base..self.high()).filter(|it| self.slot(*it) == Some(&Slot::Held));
        assert!(held.eq(self.runs.iter().flat_map(HeldRun::iter).map(|(sequence, _)| sequence)));
        assert_eq!(self.runs.iter().map(HeldRun::bytes).sum::<usize>(), self.runs.bytes());
        assert!(!is_late, "a packet is held for more than {keep_rounds} rounds");
        assert!(self.base <= self.idle && self.idle <= self.next && self.next <= self.high());
        let missing = self.slots.iter().filter(|slot| matches!(slot, Slot::Missing)).count();
        assert_eq!(missing, self.holes.len(), "a hole for every missing slot, and no other");
        assert!(self.holes.keys().all(|sequence| *sequence >= self.next));
    }

    fn slot(&self, sequence: u64) -> Option<&Slot> {
        self.slots.get(usize::try_from(sequence.checked_sub(self.base)?).ok()?)
    }

    fn slot_mut(&mut self, sequence: u64) -> Option<&mut Slot> {
        self.slots.get_mut(usize::try_from(sequence.checked_sub(self.base)?).ok()?)
    }
}

/// Sets the slot of each packet in `run` to `state`. `base` is the sequence number of the first
/// slot.
fn mark(slots: &mut VecDeque<Slot>, base: u64, run: &HeldRun, state: Slot) {
    for (sequence, _) in run.iter() {
        if let Some(slot) = slots.get_mut((sequence - base) as usize) {
            *slot = state;
        }
    }
}
