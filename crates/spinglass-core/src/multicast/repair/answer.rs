//! Repair: answers to solicitations, digests and announcements.

use alloc::vec::Vec;
use core::net::SocketAddr;
use core::ops::Range;
use core::time::Duration;

use super::claims::{Ask, Source, Waits};
use super::ledger::Verdict;
use super::peers::{SILENT_AFTER, rounds_later};
use super::request_backoff::is_local;
use super::solicit::SOLICIT_PACKETS_MAX;
use crate::config::Dissemination;
use crate::crypto::Crypto;
use crate::event::Reject;
use crate::id::StreamId;
use crate::interest::load::Load;
use crate::interest::share::{PacketKey, Rating, Share};
use crate::members::Members;
use crate::multicast::retention::keep::TAIL_ROUNDS;
use crate::multicast::streams::slot::Hole;
use crate::multicast::streams::stream::Stream;
use crate::multicast::{Cx, Multicast};
use crate::packet::held::HeldRef;
use crate::time::Instant;
use crate::timer::Timer;
use crate::wire::multicast::digest::{
    Digest, ENTRY_BYTES_MAX, Entry, RANGES_MAX, Solicit, ranges_of,
};
use crate::wire::origin::Peer;
use crate::wire::outbox::Way;

/// Maximum number of packets per stream that are requested or pushed in response to one digest.
const DIGEST_PACKETS_MAX: usize = 64;
/// A digest with fewer entries than this is assumed to list all streams that its sender tracks,
/// since many more would fit.
pub(in crate::multicast) const DIGEST_WHOLE: usize = 12;
/// Maximum number of streams examined to build one digest, most recently active first.
const EXAMINED_MAX: usize = 256;
/// How many sequence numbers below the newest advertised packet are searched for packets in this
/// member's sample.
const CLAIMED_MAX: usize = 4096;
/// The age in rounds at which a packet is announced to a member that lacks it, since it is then no
/// longer in transit.
const HINT_ROUNDS: u32 = 2;

/// The reasons why the peer that sent a digest may be missing more packets than other members.
#[derive(Debug, Clone, Copy, Default)]
struct Lacking {
    /// Whether the digest's sender counts as dead in its region, so that no member sends it
    /// anything unasked.
    is_cut_off: bool,
    /// Whether the digest's sender wants replies at another port, since its usual address may be
    /// flooded.
    waits: bool,
}

impl Multicast {
    // --- answering

    /// Answers a repair request with the wanted packets, newest first, within the round's repair
    /// budget.
    pub(crate) fn on_solicit(&mut self, from: &Peer, solicit: &Solicit, cx: &mut Cx<'_>) {
        cx.stats.solicits_received += 1;
        self.repair.gossip.on_loss();
        if !cx.members.is_near(from.id) {
            // Its round trip decides for how long packets are held.
            cx.refresh_path(from.address);
        }
        let current = self.round;
        // The current or previous round, or the next one, since the asker may have guessed it.
        let timely = solicit.round == 0 || solicit.round.abs_diff(current) <= 1;
        // A member that has just woken misjudges rounds, and may sleep again before it asks again.
        self.note_request(solicit, !timely || !is_local(from.address, cx));
        if !timely {
            cx.stats.solicits_late += 1;
            return;
        }
        // An asker that does not know this member's round gets the smaller half.
        let reserve = if solicit.round == 0 { self.config.repair_bytes_per_round / 2 } else { 0 };
        let wanted = solicit.wanted.iter().cloned().flat_map(Range::rev);
        for sequence in wanted.take(RANGES_MAX * SOLICIT_PACKETS_MAX) {
            let is_buffered = |it: &Stream| it.window.held(sequence).is_some();
            if self.streams.get(&solicit.stream).is_some_and(is_buffered) {
                self.repair(from, solicit.stream, sequence, reserve, cx);
            }
        }
    }

    /// Sends one packet to a member that lacks it, if it is held and the budget allows.
    fn repair(&mut self, to: &Peer, id: StreamId, sequence: u64, reserve: usize, cx: &mut Cx<'_>) {
        let round = self.round;
        let Some(held) = self.packets(&id)(sequence) else { return };
        let (bytes, load) = (held.len(), held.load());
        let Some(stream) = self.streams.peek_mut(&id) else { return };
        // Old packets are not multicast: other receivers would take them for news.
        let is_old = stream.newest.quiet_rounds(round) > TAIL_ROUNDS
            || stream.window.held(sequence).is_none();
        let has_multicast =
            matches!(self.config.dissemination, Dissemination::Multicast | Dissemination::Both);
        let key = PacketKey { stream: id, sequence, load };
        let can_multicast = has_multicast
            && !is_old
            && cx.members.is_near(to.id)
            && cx.members.is_widely_taken(&key);
        let multicast_from = can_multicast.then_some(self.repair.plan.multicast_threshold());
        match self.repair.ledger.book(to.address, id, sequence, bytes, reserve, multicast_from) {
            Verdict::Unicast => {
                stream.window.on_request(sequence, round);
                cx.outbox.packets(id, Way::Repair(to.address), sequence, sequence + 1);
            }
            Verdict::Multicast => {
                stream.window.on_request(sequence, round);
                cx.stats.repairs_multicast += 1;
                cx.outbox.packets(id, Way::RepairMulticast, sequence, sequence + 1);
            }
            Verdict::Repeated => cx.stats.solicits_repeated += 1,
            Verdict::OverBudget => cx.stats.repairs_over_budget += 1,
        }
    }

    // --- digests

    /// Compares a peer's periodic digest with the packets held here, and requests, pushes or
    /// announces the differences.
    ///
    /// `is_cut_off`: the sender's region counts it as dead, and nobody sends it anything unasked.
    pub(crate) fn on_digest(
        &mut self,
        from: &Peer,
        digest: &Digest,
        is_cut_off: bool,
        cx: &mut Cx<'_>,
    ) {
        self.compare(from, digest, self.config.pull_offered, cx);
        // A member that names a reply port may be flooded at its address.
        let waits = self.config.push_old && from.port.is_some();
        self.hint(from.address, digest, Lacking { is_cut_off, waits }, cx);
    }

    /// Requests the packets that this member lacks from a peer's announcement of idle streams, and
    /// offers those that the peer lacks.
    pub(crate) fn on_tail(&mut self, from: &Peer, digest: &Digest, cx: &mut Cx<'_>) {
        self.compare(from, digest, true, cx);
        self.hint(from.address, digest, Lacking::default(), cx);
    }

    /// Compares a peer's digest with the local packets. Requests recent packets missing here, if
    /// `pulls` is set, and sends old ones that the peer lacks.
    fn compare(&mut self, from: &Peer, digest: &Digest, pulls: bool, cx: &mut Cx<'_>) {
        cx.stats.digests_received += 1;
        self.repair.peers.on_digest(from.id, from.address, digest.round, cx.now);
        self.compare_samples(from, digest, cx);
        for entry in &digest.entries {
            if pulls {
                self.pull(from, digest.round, entry, cx);
            }
            if self.config.push_old {
                self.push(from, entry, cx);
            }
        }
    }

    /// Announces to a digest's sender the packets that it should have by now, since its forwarders
    /// and its next gossip partners may be hostile.
    ///
    /// Old packets are pushed instead.
    fn hint(&mut self, to: SocketAddr, digest: &Digest, lacking: Lacking, cx: &mut Cx<'_>) {
        let Lacking { is_cut_off, waits } = lacking;
        // Without tails, no member is sent anything that it did not ask for.
        if self.config.tail_wait.is_zero() && !waits {
            return;
        }
        let (round, idle) = (self.round, u32::from(self.config.idle_rounds));
        let ages = if waits { 0 } else { HINT_ROUNDS }..idle;
        let is_due = |held: HeldRef<'_>| ages.contains(&round.saturating_sub(held.round));
        let lags = |entry: &&Entry| {
            let Some(stream) = self.streams.get(&entry.stream) else { return false };
            let beyond = core::iter::once(entry.high..stream.window.high());
            let lacking = beyond.chain(entry.missing.iter().cloned());
            let (held, sieve) =
                (lacking.flat_map(|range| stream.window.held_falling(range)), entry.sieve());
            let held = held.take(DIGEST_PACKETS_MAX);
            let mut meant = held.filter(|(sequence, held)| sieve.bears(*sequence, held.load()));
            meant.any(|(_, held)| is_due(held))
        };
        let lagging = digest.entries.iter().filter(lags).map(|entry| entry.stream);
        let mut streams: Vec<StreamId> = lagging.collect();
        // Streams that the digest does not name are announced only if its sender lacks them.
        let misses_all = waits && digest.entries.len() < DIGEST_WHOLE;
        let recent = round.saturating_sub(self.repair.plan.give_up_rounds());
        let is_listed = |id| digest.entries.iter().any(|entry| entry.stream == id);
        let is_news = |stream: &&Stream| {
            let is_active = is_cut_off && stream.active_round >= recent;
            let mut all = stream.window.held_falling(0..stream.window.high());
            let is_young = misses_all && all.any(|(_, held)| is_due(held));
            (is_active || is_young) && !is_listed(stream.id)
        };
        if is_cut_off || misses_all {
            let news = self.streams.active().filter(is_news).map(|stream| stream.id);
            streams.extend(news.filter(|id| cx.members.may_take(to, id.topic)));
        }
        for stream in streams {
            self.announce(to, stream, cx);
        }
    }

    /// Asks the digest's sender for packets that it has and this member lacks, the newest first.
    fn pull(&mut self, from: &Peer, round: u32, entry: &Entry, cx: &mut Cx<'_>) {
        let Peer { address, port, .. } = *from;
        let id = entry.stream;
        if id.sender == self.own || cx.equivocators.holds(id.sender) {
            return;
        }
        let (high, load) = self.reach_of(&id);
        let is_complete = entry.high <= high && self.streams.get_active(&id).is_none();
        if is_complete || self.share_in_all(id.topic, cx).rating == Rating::NONE {
            return;
        }
        let key = cx.members.key_in_incarnation(id.sender, id.incarnation);
        // If the sender's key is unknown, it is asked for, and the claim remembered until then.
        let is_over = key.is_err_and(|reject| reject == Reject::StaleIncarnation);
        if is_over && !self.streams.contains(&id) {
            return;
        }
        let is_dropped =
            from.id == id.sender && entry.low == entry.high && u32::from(entry.quiet) > TAIL_ROUNDS;
        if is_dropped && !self.streams.contains(&id) && self.position(&id).is_none() {
            return self.on_retained_dropped(id, entry.high, cx);
        }
        let theirs = entry.sieve();
        let is_missing = |sequence| entry.missing.iter().any(|range| range.contains(&sequence));
        let has = |sequence: u64, load| theirs.bears(sequence, load) && !is_missing(sequence);
        if entry.high > high {
            // A live subscriber fetches an old stream's newest packet, too, without delivering it.
            // Nothing would announce the stream again if it asked for retained messages later.
            let is_known = high > 0;
            // If the stream is new to this region, nobody here keeps its packets, but the digest's
            // sender may.
            let may_keep = !is_known && self.rng.index(2) == 0;
            let holds = (entry.low < entry.high || may_keep) && has(entry.high - 1, load);
            let source = match holds {
                true => Source::Holder { address, port, round, last_seen: cx.now },
                false => Source::Bufferer,
            };
            let Entry { high, quiet, .. } = *entry;
            let due = self.repair.claims.add(
                id,
                high,
                quiet,
                source,
                cx.now,
                self.repair.plan.gap_wait(),
            );
            cx.timers.set_earlier(Timer::Solicit, due);
        }
        // Other members' digests offer the same packets. A congested member needs its budget for
        // the oldest ones.
        let is_delayed = self.streams.get(&id).is_some_and(|it| {
            it.upstream.delays(self.round)
                || it.window.backs_off() && port.is_none() && !is_local(address, cx)
        });
        if self.repair.peers.is_silent(address) || is_delayed || self.pace.is_recovering() {
            return;
        }
        let Some(stream) = self.streams.peek_mut(&id) else { return };
        stream.discover(entry.low, cx.now, self.round);
        let is_late = |hole: &Hole, asked| cx.now.since(asked) >= hole.answer_within;
        let due = |hole: &Hole| hole.asked.is_none_or(|asked| is_late(hole, asked));
        let bytes = stream.arrivals.packet_bytes().max(1);
        let holes = stream.window.holes().range(..entry.high).rev();
        let holes = holes.filter(|(at, hole)| **at >= entry.low || hole.is_kept);
        let wanted: Vec<u64> = holes
            .filter(|(sequence, hole)| due(hole) && has(**sequence, hole.load))
            .map(|(sequence, _)| *sequence)
            .take(DIGEST_PACKETS_MAX.min(self.repair.ledger.solicit_bytes() / bytes))
            .collect();
        self.repair.ledger.spend_solicit(wanted.len() * bytes);
        for sequence in &wanted {
            self.note_asked(id, *sequence, Some(address), cx);
        }
        let round = self.round_there(address, round, cx.now, cx);
        self.solicit(address, port, round, id, &wanted, cx);
    }

    /// One past the highest known sequence number of a stream, and the stream's data rate.
    pub(in crate::multicast) fn reach_of(&self, id: &StreamId) -> (u64, Load) {
        let idle = || (self.position(id).map_or(0, |position| position.next), Load::NONE);
        self.streams.get(id).map_or_else(idle, |stream| (stream.window.high(), stream.load()))
    }

    /// Requests the newest packets that peers' digests advertise but that have not arrived. Returns
    /// when to check again.
    pub(in crate::multicast) fn solicit_claims(&mut self, cx: &mut Cx<'_>) -> Option<Instant> {
        let mut claims = core::mem::take(&mut self.repair.claims);
        claims.postpone(cx.now, |id| self.expected_until(id, cx));
        let known = |id: &StreamId| self.reach_of(id).0;
        let ttl = self.config.round * self.repair.plan.holding_rounds();
        let silent = |address| self.repair.peers.owes(address) / SILENT_AFTER;
        let retry = (cx.paths.usual() / 4 * 5).max(self.config.solicit_retry);
        let (round, may_repeat) = (self.config.round, self.config.solicit_on_arrival);
        let waits = Waits { retry, round, ttl, may_repeat };
        let (asks, next) = claims.due(cx.now, waits, known, silent);
        self.repair.claims = claims;
        for Ask { stream, high, source } in asks {
            let (known, load) = self.reach_of(&stream);
            let sieve = self.sieve(&stream, cx);
            // A member with a low share looks farther back to find as many.
            let newest = (known..high).rev().take(CLAIMED_MAX);
            let newest = newest.filter(|number| sieve.bears(*number, load));
            // Only the newest packet says where an unknown stream begins for this member: how many
            // packets are recent by now, and how many are kept.
            // A congested member leaves the others to its budget of requests.
            let most =
                if known == 0 || self.pace.is_recovering() { 1 } else { SOLICIT_PACKETS_MAX };
            let newest: Vec<u64> = newest.take(most).collect();
            match source {
                Source::Holder { address, port, round, last_seen } => {
                    let round = self.round_there(address, round, last_seen, cx);
                    self.solicit(address, port, round, stream, &newest, cx);
                }
                // Each packet has its own bufferers; the newest proves that the others exist.
                Source::Bufferer => {
                    self.solicit_bufferers(stream, newest.into_iter().take(1), true, cx);
                }
            }
        }
        next
    }

    /// Sends a peer the old packets that its digest lacks. The peer requests recent ones itself.
    fn push(&mut self, to: &Peer, entry: &Entry, cx: &mut Cx<'_>) {
        let Some(stream) = self.streams.get(&entry.stream) else { return };
        // Over a long path, a digest is some rounds old, and as many later ones will lack the same
        // packets before these arrive. About one of them is answered.
        let has_other_ways = self.config.solicit_on_arrival && to.port.is_none();
        let round_trip =
            if has_other_ways { cx.paths.expected(to.address) } else { Duration::ZERO };
        let stale_rounds = rounds_later(0, round_trip, self.config.round);
        if stale_rounds > 0 && self.rng.below(u64::from(stale_rounds) + 1) > 0 {
            return;
        }
        let (round, idle) = (self.round, u32::from(self.config.idle_rounds) + stale_rounds);
        // First those above its highest number, then those below: the newest first.
        // While packets still reach it, the next ones are on their way.
        let is_flowing = self.config.solicit_on_arrival && u32::from(entry.quiet) < HINT_ROUNDS;
        let beyond = core::iter::once(entry.high..stream.window.high()).filter(|_| !is_flowing);
        let sieve = entry.sieve();
        let old: Vec<u64> = beyond
            .chain(entry.missing.iter().cloned())
            .flat_map(|range| stream.window.held_falling(range))
            .filter(|(sequence, held)| {
                let is_old = round.saturating_sub(held.round) >= idle;
                is_old && sieve.bears(*sequence, held.load())
            })
            .map(|(sequence, _)| sequence)
            .take(DIGEST_PACKETS_MAX)
            .collect();
        for sequence in old {
            self.repair(to, entry.stream, sequence, 0, cx);
        }
    }

    /// Entries for a digest of at most `bytes_max` bytes: streams that both this member and the one
    /// at `to` take part in, the latest active first. Also returns the first stream that did not
    /// fit.
    pub(crate) fn digest_entries(
        &self,
        to: SocketAddr,
        only: Option<&[StreamId]>,
        bytes_max: usize,
        members: &mut Members,
        crypto: &mut dyn Crypto,
        is_waiting: impl Fn(StreamId) -> bool,
    ) -> (Vec<Entry>, Option<StreamId>) {
        let recent = self.round.saturating_sub(self.repair.plan.give_up_rounds());
        let mut active: Vec<&Stream> = match only {
            Some(ids) => ids.iter().filter_map(|id| self.streams.get(id)).collect(),
            None => self
                .streams
                .active()
                .filter(|it| {
                    (it.active_round >= recent || it.window.has_holes()) && self.has_part(it)
                })
                .collect(),
        };
        // The digest would overtake these streams' packets.
        active.retain(|stream| !is_waiting(stream.id));
        if only.is_none() {
            let order = |stream: &&Stream| (core::cmp::Reverse(stream.arrivals.last()), stream.id);
            if active.len() > EXAMINED_MAX {
                active.select_nth_unstable_by_key(EXAMINED_MAX, order);
                active.truncate(EXAMINED_MAX);
            }
            active.sort_unstable_by_key(order);
        }
        if let Some(&[stream]) = only
            && let Some(position) = self.position(&stream).filter(|_| active.is_empty())
        {
            let (high, missing, sample, quiet) = (position.next, Vec::new(), None, u8::MAX);
            let share = Share { rating: position.fraction, ceiling: self.cap.ceiling() };
            return (
                alloc::vec![Entry { stream, high, low: high, missing, sample, share, quiet }],
                None,
            );
        }
        let is_single = only.is_some_and(|ids| ids.len() == 1);
        let active = active.into_iter().filter(|it| is_single || members.may_take(to, it.id.topic));
        let mut entries = Vec::new();
        let mut left = bytes_max;
        for stream in active {
            // Two varints of up to three bytes each encode any range of a window.
            let Some(capacity) = left.checked_sub(ENTRY_BYTES_MAX) else {
                return (entries, Some(stream.id));
            };
            // Each receiver of this digest would push the missing packets, beyond any budget of
            // this member. Then only the newest of them matters, however many there are.
            let hides_missing = self.pace.is_recovering()
                || stream.upstream.delays(self.round)
                || stream.window.backs_off();
            let examined = if hides_missing { 1 } else { usize::MAX };
            let mut missing = ranges_of(stream.window.missing_falling().take(examined));
            missing.truncate(capacity / 6);
            // Missing packets below the last range are left out, so nothing is offered there.
            let announced =
                missing.last().filter(|_| missing.len() >= RANGES_MAX.min(capacity / 6));
            let mut low = stream
                .window
                .low(stream.id.sender == self.own)
                .max(announced.map_or(0, |range| range.end));
            if hides_missing {
                low = missing.drain(..).fold(low, |low, range| low.max(range.end));
            }
            let sample = self.sample(stream, crypto);
            let share = stream.sampling.sieve().share();
            let quiet = u8::try_from(stream.newest.quiet_rounds(self.round)).unwrap_or(u8::MAX);
            let (stream, high) = (stream.id, stream.window.high());
            left = capacity.saturating_sub(missing.len() * 6);
            entries.push(Entry { stream, high, low: low.min(high), missing, sample, share, quiet });
        }
        (entries, None)
    }
}
