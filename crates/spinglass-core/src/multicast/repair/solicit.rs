//! Solicits missing packets: chooses which members to ask, for how many, and when again.

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::peers::rounds_later;
use super::request_backoff::{expected_answer, is_local};
use crate::id::{MemberId, StreamId};
use crate::interest::share::too_small;
use crate::multicast::streams::slot::Hole;
use crate::multicast::streams::stream::Stream;
use crate::multicast::{Cx, Multicast};
use crate::time::Instant;
use crate::timer::Timer;
use crate::wire::frame::ReplyPort;
use crate::wire::multicast::digest::{Solicit, ranges_of};
use crate::wire::outbox::{Content, PacketRequest, Route};

/// Maximum number of packets in one repair request; further ones are requested from another member.
pub(in crate::multicast) const SOLICIT_PACKETS_MAX: usize = 32;
/// Maximum number of a stream's missing packets that one pass checks for due repair requests.
pub(in crate::multicast) const HOLES_SCANNED: usize = 4096;
/// How many members, on average, request a packet from its sender if the whole group lacks it and
/// has asked others in vain.
const SENDER_ASKED_BY: u64 = 4;
/// How many members, on average, request overdue packets from a sender in another region, if all
/// lack some.
const FAR_SENDER_ASKED_BY: u64 = 64;

/// The factor by which the wait for a late packet grows behind a saturated path, since a stream's
/// packets pass through the queues of several tree parents.
const QUEUED_WAITS: u32 = 4;
/// At low loss, this many retries of a repair request go to a single member before two are asked at
/// once.
const TRIES_ALONE: u16 = 2;
/// The pause between two maximum-size repair requests for a busy stream. Without it, the repairs of
/// a whole round would overflow the socket that has just dropped those packets.
const SOLICIT_PAUSE: Duration = Duration::from_millis(1);

impl Multicast {
    /// Whether a packet is known to exist, but has not arrived.
    pub(crate) fn is_missing(&self, stream: &StreamId, sequence: u64) -> bool {
        self.streams.get(stream).is_some_and(|stream| stream.window.holes().contains_key(&sequence))
    }

    /// Whether any packet of a request has not arrived yet.
    pub(crate) fn still_lacks(&self, Solicit { stream, wanted, .. }: &Solicit) -> bool {
        let (high, _) = self.reach_of(stream);
        wanted.iter().cloned().flatten().any(|it| it >= high || self.is_missing(stream, it))
    }

    /// Schedules repair requests if a new packet skipped sequence numbers, after a short wait for
    /// reordering.
    pub(in crate::multicast) fn watch_holes(
        &mut self,
        advance: u64,
        id: StreamId,
        cx: &mut Cx<'_>,
    ) {
        if self.config.solicit_on_arrival && advance > 1 && self.streams.contains(&id) {
            cx.timers.set_earlier(Timer::Solicit, cx.now + self.repair.plan.gap_wait());
        }
    }

    /// The timeout of a repair request to `address`: a quarter above its usual answer time, plus
    /// any expected queueing.
    fn answer_within(&self, address: SocketAddr, cx: &Cx<'_>) -> Duration {
        let queued = self.config.round * self.pace.is_recovering().into();
        (expected_answer(address, cx) / 4 * 5 + queued).max(self.config.solicit_retry)
    }

    /// Returns how long to wait for a repair before asking another member. The wait grows with each
    /// attempt, up to one round or the expected reply time, whichever is longer.
    fn retry_after(&self, hole: &Hole) -> Duration {
        let first = hole.answer_within;
        let more = first / 4 * u32::from(hole.tries.saturating_sub(1));
        (first + more).min(self.config.round.max(first))
    }

    /// Asks for packets missing long enough, the newest first, a different member each time.
    pub(crate) fn on_solicit_due(&mut self, cx: &mut Cx<'_>) {
        let mut next = self.solicit_claims(cx);
        if !self.config.solicit_on_arrival {
            if let Some(next) = next {
                cx.timers.set_earlier(Timer::Solicit, next);
            }
            return;
        }
        let holed = |stream: &&Stream| !stream.window.holes().is_empty();
        let mut streams: Vec<&Stream> = self.streams.active().filter(holed).collect();
        if self.pace.is_polled() {
            // The budget may not last for all streams. The most overdue go first, in random order
            // so that not all members ask the same sender.
            let drawn = self.rng.index(streams.len());
            streams.rotate_left(drawn);
            let period = |hole: &Hole| hole.since_round / u32::from(self.config.give_up_rounds_min);
            streams.sort_by_key(|stream| stream.window.holes().values().next().map(period));
        }
        // A stream that is too fast for its path must not use up the budget of the others.
        streams.sort_by_key(|stream| stream.upstream.drops(self.round));
        let ids: Vec<StreamId> = streams.iter().map(|stream| stream.id).collect();
        for id in ids {
            let due = self.solicit_holes(id, cx);
            next = [next, due].into_iter().flatten().min();
        }
        if let Some(next) = next {
            cx.timers.set_earlier(Timer::Solicit, next);
        }
    }

    /// Sends the due repair requests for one stream's missing packets, and returns when the next is
    /// due.
    fn solicit_holes(&mut self, id: StreamId, cx: &mut Cx<'_>) -> Option<Instant> {
        let stream = self.streams.get(&id)?;
        let (load, packet_bytes) = (stream.load(), stream.arrivals.packet_bytes().max(1));
        let is_delayed = stream.upstream.delays(self.round);
        let limit = (self.repair.request_limit.left as usize).div_ceil(packet_bytes);
        let capacity = self.repair.ledger.solicit_bytes() / packet_bytes;
        // Other streams must not take all of the limit while this one's delivery is held up.
        let is_due =
            |hole: &Hole| hole.asked.is_none_or(|at| at + self.retry_after(hole) <= cx.now);
        let least = stream.window.holes().values().next().is_some_and(is_due).into();
        let (due, mut next) = self.due_holes(stream, capacity, limit.max(least), cx.now);
        let is_recovering = self.is_congested(stream);
        let is_young = |hole: &Hole| {
            let rounds = self.round.saturating_sub(hole.since_round);
            let has_slept = hole.slept > 0 && !is_recovering;
            !hole.is_kept && !has_slept && rounds < self.config.idle_rounds.into()
        };
        let (young, mut old): (Vec<_>, Vec<_>) = due.iter().partition(|(_, hole)| is_young(hole));
        // Few members wait for another answer, so a repeated request goes to two at once. If the
        // loss is low, two more go to one member each first: the member asked before may have
        // lacked the packet, too, and both of two may answer.
        let is_patient = self.repair.loss.ppm > 0 && self.repair.loss.is_little();
        let alone = if is_patient { TRIES_ALONE } else { 0 };
        let is_late = |hole: &Hole| hole.tries > alone && !is_recovering && !is_delayed;
        let again: Vec<_> = young.iter().filter(|(_, hole)| is_late(hole)).copied().collect();
        self.repair.ledger.spend_solicit((due.len() + again.len()) * packet_bytes);
        let limited = due.iter().filter(|(_, hole)| is_delayed || hole.backoff.is_next());
        self.repair.request_limit.spend(limited.count() * packet_bytes);
        // A member sends no more than its budget, which others want some of, too.
        let per_request = self.config.repair_bytes_per_round / 2 / packet_bytes;
        let per_request = per_request.clamp(1, SOLICIT_PACKETS_MAX);
        let mut whom = BTreeMap::new();
        let may_ask_sender = !due.is_empty() && self.may_ask_sender(id, cx);
        for asked in [young, again] {
            let sequences: Vec<u64> = asked.iter().map(|(sequence, _)| *sequence).collect();
            // If only the sender has it, a few of the members that lack it ask the sender.
            let retries = asked.iter().any(|(_, hole)| hole.tries > 0);
            let may_be_alone = is_patient || !cx.members.all_take_all(id.topic, load);
            let of_sender = may_ask_sender && may_be_alone && retries && {
                let members = cx.members.subscriber_count(id.topic) as u64;
                self.rng.below(members.max(1)) < SENDER_ASKED_BY
            };
            for chunk in sequences.chunks(per_request) {
                let sender = of_sender.then(|| self.solicit_sender(id, chunk, cx)).flatten();
                let asked = sender.or_else(|| self.solicit_anybody(id, chunk, cx));
                whom.extend(chunk.iter().map(|sequence| (*sequence, asked)));
            }
        }
        if may_ask_sender {
            whom.extend(self.solicit_paced_sender(id, &mut old, per_request, cx));
            self.solicit_overdue(id, &old, per_request, cx);
        }
        let old = old.into_iter().map(|(sequence, _)| sequence);
        whom.extend(self.solicit_bufferers(id, old, may_ask_sender, cx));
        for (sequence, whom) in whom {
            let retry = self.note_asked(id, sequence, whom, cx);
            next = Some(next.map_or(retry, |next| next.min(retry)));
        }
        next
    }

    /// At random, removes up to `most` of the oldest packets from `old` and requests them from
    /// their sender instead of their bufferers: a sender that overran its receivers may hold the
    /// only copies.
    fn solicit_paced_sender(
        &mut self,
        id: StreamId,
        old: &mut Vec<(u64, Hole)>,
        most: usize,
        cx: &mut Cx<'_>,
    ) -> Vec<(u64, Option<SocketAddr>)> {
        let is_recovering = self.streams.get(&id).is_some_and(|it| self.is_congested(it));
        let is_needed = old.last().is_some_and(|(_, hole)| is_recovering || hole.tries > 0);
        if !is_needed || !self.pace.is_polled() {
            return Vec::new();
        }
        let one_in = if old.last().is_some_and(|(_, hole)| hole.tries == 0) { 1 } else { 2 };
        let members = (cx.members.count() as u64).max(one_in * FAR_SENDER_ASKED_BY);
        if self.rng.below(members) >= FAR_SENDER_ASKED_BY {
            return Vec::new();
        }
        let oldest = old.drain(old.len().saturating_sub(most)..);
        let oldest: Vec<u64> = oldest.map(|(sequence, _)| sequence).collect();
        let sender = self.solicit_sender(id, &oldest, cx);
        oldest.into_iter().map(|sequence| (sequence, sender)).collect()
    }

    /// Requests up to `most` long-missing packets from a non-local sender. A region has few members
    /// that buffer each, and all may be slow or lack it too.
    fn solicit_overdue(&mut self, id: StreamId, old: &[(u64, Hole)], most: usize, cx: &mut Cx<'_>) {
        let backs_off = old.last().is_some_and(|(_, hole)| hole.backoff.is_active());
        if old.is_empty() || cx.members.is_near(id.sender) && !backs_off {
            return;
        }
        let Some(sender) = cx.members.address_of(id.sender) else { return };
        if self.rng.below(cx.members.count().max(1) as u64) >= FAR_SENDER_ASKED_BY {
            return;
        }
        // Its round trip decides for how long the packets are waited for.
        cx.refresh_path(sender);
        let is_overdue = |(_, hole): &&(u64, Hole)| {
            let slept = if cx.paths.is_local(sender) { hole.slept.into() } else { 0 };
            let awake = self.round.saturating_sub(hole.since_round).saturating_sub(slept);
            // Loss makes this member more patient, but the sender holds packets no longer for it.
            awake >= u32::from(self.config.give_up_rounds_min / 2)
        };
        let overdue = old.iter().rev().filter(is_overdue).take(most);
        let mut overdue: Vec<u64> = overdue.map(|(sequence, _)| *sequence).collect();
        overdue.reverse();
        self.solicit_sender(id, &overdue, cx);
    }

    /// Returns up to `capacity` missing packets to request now, and when the next request is due.
    /// Prefers the newest, or the oldest while catching up in order. At most `limit` of them may be
    /// in backoff or belong to a delayed stream.
    fn due_holes(
        &self,
        stream: &Stream,
        capacity: usize,
        mut limit: usize,
        now: Instant,
    ) -> (Vec<(u64, Hole)>, Option<Instant>) {
        let is_delayed = stream.upstream.delays(self.round);
        let capacity = if is_delayed { capacity.min(limit) } else { capacity };
        let mut due = Vec::new();
        let mut next: Option<Instant> = None;
        let is_bulk = stream.window.holes().len() > capacity.max(SOLICIT_PACKETS_MAX);
        // The oldest packets are about to be released then, and this member may soon sleep again.
        let has_slept = self.has_just_slept();
        // Behind a full path, new losses may use up each round's limit. But the oldest packets may
        // be gone, so both ends take turns.
        let is_in_order = self.is_congested(stream)
            || is_delayed && self.round.is_multiple_of(2)
            || stream.window.backs_off()
            || has_slept
            || is_bulk && self.repair.catch_up.is_in_order(self.round);
        let is_spaced = self.pace.is_recovering() || self.pace.is_polled() && !is_in_order;
        let at_once = if is_spaced { SOLICIT_PACKETS_MAX } else { usize::MAX };
        let mut holes = stream.window.holes().iter();
        let holes =
            core::iter::from_fn(|| if is_in_order { holes.next() } else { holes.next_back() });
        let gap_wait =
            self.repair.plan.gap_wait() * if is_delayed && !has_slept { QUEUED_WAITS } else { 1 };
        for (sequence, hole) in holes.take(HOLES_SCANNED) {
            let at = match hole.asked {
                None => hole.since + gap_wait,
                // An answer fails for lack of budget, which takes part of a round to return.
                Some(asked) if is_bulk => asked + self.retry_after(hole).max(self.config.round / 2),
                Some(asked) => asked + self.retry_after(hole),
            };
            let is_over_limit = at <= now && limit == 0 && hole.backoff.is_next();
            let at = if is_over_limit { now + self.config.round } else { at };
            if at > now {
                next = Some(next.map_or(at, |next| next.min(at)));
            } else if due.len() == at_once {
                let soon = now + SOLICIT_PAUSE;
                next = Some(next.map_or(soon, |next| next.min(soon)));
                break;
            } else if due.len() < capacity {
                limit -= usize::from(hole.backoff.is_next());
                due.push((*sequence, *hole));
            } else {
                // The rest waits for the next round's budget.
                let later = now + self.config.round;
                next = Some(next.map_or(later, |next| next.min(later)));
                break;
            }
        }
        if is_in_order {
            due.reverse();
        }
        (due, next)
    }

    /// Notes which member was asked for a packet, if any; returns when to ask another one.
    pub(in crate::multicast) fn note_asked(
        &mut self,
        id: StreamId,
        sequence: u64,
        whom: Option<SocketAddr>,
        cx: &Cx<'_>,
    ) -> Instant {
        let now = cx.now;
        let within = whom.map_or(self.config.round, |whom| self.answer_within(whom, cx));
        let stream = self.streams.get_mut(&id);
        let Some(hole) = stream.and_then(|stream| stream.window.hole_mut(sequence)) else {
            return now + within;
        };
        hole.first = match (hole.first, whom) {
            (None, Some(whom)) => Some((whom, Some(now))),
            (Some((first, _)), Some(whom)) if first == whom => Some((first, None)),
            (first, _) => first,
        };
        let backs_off = whom.is_some_and(|whom| !is_local(whom, cx));
        let within = if backs_off { within.max(hole.backoff.time_left(now)) } else { within };
        (hole.asked, hole.answer_within) = (Some(now), within);
        hole.tries = hole.tries.saturating_add(1);
        let hole = *hole;
        now + self.retry_after(&hole)
    }

    /// Asks a random partner for young packets, which almost all members have; or the sender, if no
    /// partner is known yet.
    fn solicit_anybody(
        &mut self,
        id: StreamId,
        falling: &[u64],
        cx: &mut Cx<'_>,
    ) -> Option<SocketAddr> {
        // A member that takes the packet with the highest rank takes all of these.
        let keys = falling.iter().map(|number| self.key(&id, *number));
        let hardest = keys.max_by_key(too_small);
        let hardest = hardest.filter(|key| !cx.members.all_take_all(id.topic, key.load));
        let members = &mut *cx.members;
        let may_have = |address| match hardest {
            Some(key) => members.may_take_packet(address, &key),
            None => true,
        };
        let peer = self.repair.peers.choose(cx.now, self.config.round, may_have, &mut self.rng);
        let (to, round) = match peer {
            Some(peer) => {
                (peer.address, self.round_there(peer.address, peer.round, peer.last_seen, cx))
            }
            None => (cx.members.address_of(id.sender)?, 0),
        };
        self.solicit(to, None, round, id, falling, cx);
        Some(to)
    }

    /// Asks a stream's sender for packets, if it is known.
    fn solicit_sender(
        &mut self,
        id: StreamId,
        falling: &[u64],
        cx: &mut Cx<'_>,
    ) -> Option<SocketAddr> {
        let address = cx.members.address_of(id.sender)?;
        self.solicit(address, None, self.round_at(address, cx), id, falling, cx);
        Some(address)
    }

    /// Asks a long-term bufferer of each old packet for it, each bufferer for many at once. Returns
    /// the member that was asked for each packet.
    pub(in crate::multicast) fn solicit_bufferers(
        &mut self,
        id: StreamId,
        falling: impl Iterator<Item = u64>,
        may_ask_sender: bool,
        cx: &mut Cx<'_>,
    ) -> Vec<(u64, Option<SocketAddr>)> {
        let (mut whom, mut requests) = (Vec::new(), BTreeMap::<_, Vec<u64>>::new());
        let spared = cx.members.address_of(id.sender).filter(|_| !may_ask_sender);
        for sequence in falling {
            let load = |address: &SocketAddr| requests.get(address).map_or(0, Vec::len);
            let bufferer = self.choose_bufferer(id, sequence, spared, load, cx);
            if let Some(to) = bufferer {
                requests.entry(to).or_default().push(sequence);
            }
            whom.push((sequence, bufferer.or_else(|| self.solicit_anybody(id, &[sequence], cx))));
        }
        for (to, falling) in requests {
            for chunk in falling.chunks(SOLICIT_PACKETS_MAX) {
                self.solicit(to, None, self.round_at(to, cx), id, chunk, cx);
            }
        }
        whom
    }

    /// A random one of a packet's long-term bufferers: if possible one that answers, and of those
    /// one that is asked for the fewest packets, since each has its own budget.
    fn choose_bufferer(
        &mut self,
        id: StreamId,
        sequence: u64,
        spared: Option<SocketAddr>,
        load: impl Fn(&SocketAddr) -> usize,
        cx: &mut Cx<'_>,
    ) -> Option<SocketAddr> {
        let count = self.config.long_term_bufferers;
        let own = cx.members.own_address();
        let mut keepers = cx.members.bufferers(&self.key(&id, sequence), count);
        keepers.retain(|keeper| *keeper != own && Some(*keeper) != spared);
        let drawn = self.rng.index(keepers.len());
        keepers.rotate_left(drawn);
        keepers
            .into_iter()
            .min_by_key(|keeper| (self.repair.peers.is_silent(*keeper), load(keeper)))
    }

    /// Estimates the round that `to` will be in when a request reaches it, from its digest of
    /// `round` that arrived at `received_at`, plus one round trip.
    ///
    /// Zero if the path's delay varies too much to predict, since a request for a wrong round is
    /// refused.
    pub(in crate::multicast) fn round_there(
        &self,
        to: SocketAddr,
        round: u32,
        received_at: Instant,
        cx: &Cx<'_>,
    ) -> u32 {
        if cx.paths.rtt(to).is_some_and(|rtt| rtt.margin() > self.config.round) {
            return 0;
        }
        rounds_later(round, cx.now.since(received_at) + cx.paths.expected(to), self.config.round)
    }

    /// Estimates the gossip round that the partner at `address` will be in when a request reaches
    /// it; 0 if unknown.
    fn round_at(&self, address: SocketAddr, cx: &Cx<'_>) -> u32 {
        let peer = self.repair.peers.find(address);
        peer.map_or(0, |peer| self.round_there(address, peer.round, peer.last_seen, cx))
    }

    /// Asks a member for packets. `port` is the one at which it wants the request, if not that of
    /// its address; `round` is the round that it is in, or 0.
    pub(in crate::multicast) fn solicit(
        &mut self,
        to: SocketAddr,
        port: Option<ReplyPort>,
        round: u32,
        stream: StreamId,
        falling: &[u64],
        cx: &mut Cx<'_>,
    ) {
        // A flooded member names a port, and loses most requests at any rate.
        let falling = match self.config.solicit_on_arrival && port.is_none() {
            true => self.admit_requests(to, stream, falling, cx),
            false => falling.into(),
        };
        let wanted = ranges_of(falling.iter().copied());
        if wanted.is_empty() {
            return;
        }
        if self.repair.peers.is_silent(to) && self.config.solicit_on_arrival {
            // It may be farther away than expected, and refuse the requests as late.
            cx.refresh_path(to);
        }
        self.repair.peers.asked(to);
        // Queues spoil the estimates of others' rounds.
        let round = if self.pace.is_recovering() { 0 } else { round };
        let solicit = Solicit { round, stream, wanted };
        let route = Route { to: Some(to), port, epoch: None };
        let is_for_holes = falling.first().is_some_and(|it| self.is_missing(&stream, *it));
        let request = PacketRequest { solicit, is_for_holes };
        cx.outbox.add(route, Content::Solicit(Box::new(request)));
    }

    /// Records a round trip sample for `address`, from a repair that was requested at `asked` and
    /// has just arrived.
    pub(in crate::multicast) fn note_round_trip(
        &self,
        address: SocketAddr,
        asked: Instant,
        cx: &mut Cx<'_>,
    ) {
        // After some rounds the packet may have been pushed unasked. During a recovery, the answer
        // has waited in this member's own queue.
        let pushed_after = self.config.round * u32::from(self.config.idle_rounds).saturating_sub(1);
        if cx.now.since(asked) < pushed_after && !self.pace.is_recovering() {
            cx.paths.on_repair(address, asked, cx.now, &mut cx.outbox);
        }
    }

    /// Resets the count of unanswered requests of the member `from`, which has sent a repair.
    pub(in crate::multicast) fn note_answer(&mut self, from: MemberId, cx: &Cx<'_>) {
        let address = cx.members.address_of(from);
        if let Some(address) = address {
            self.repair.peers.answered(address);
        }
    }
}
