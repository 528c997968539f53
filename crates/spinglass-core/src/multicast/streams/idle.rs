//! Shrinks streams that are no longer used, revives them, and keeps their number within its limit.
//!
//! ```text
//!            nothing is missing         nothing is held
//!   active ─────────────────────▶ dormant ─────────────▶ position ──▶ forgotten
//!      ▲                             │                      │
//!      └──────── the next packet ────┴──────────────────────┘
//! ```
//!
//! No stream is ever refused. At the limit the quietest ones shrink early, and their missing
//! packets become gaps.
//!
//! Invariants: no packet below a position is delivered again, except in a replay; a sender never
//! uses a number twice in one incarnation.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;

use super::delivery_start::DeliveryStart;
use super::positions::{Position, Positions};
use super::set::Class;
use super::stream::Stream;
use crate::config::{STREAMS_MAX, Start};
use crate::event::{Event, Gap, Reject};
use crate::id::{Incarnation, MemberId, Sequence, StreamId, TopicId};
use crate::interest::pattern::INNER;
use crate::interest::share::{Rating, Share};
use crate::members::Members;
use crate::multicast::format::framing::Assembler;
use crate::multicast::receiving::deliver::emit_gap;
use crate::multicast::retention::keep::{Newest, TAIL_ROUNDS};
use crate::multicast::{Cx, Multicast, PLAN_ROUNDS};
use crate::stats::LimitStats;

/// The limit on saved resume positions of idle streams, as a multiple of `streams_max`. It is at
/// least `POSITIONS_MIN`.
const POSITIONS_PER_STREAM: usize = 16;
const POSITIONS_MIN: usize = 1 << 20;
/// The number of active streams above which none stays active merely to be listed in gossip
/// digests, since a digest fits only a few.
const LISTED_MAX: usize = 256;
/// At the stream limit, `1 / EVICTED_ONE_IN` of the streams are evicted at once, so that the search
/// for them is rare.
const EVICTED_ONE_IN: usize = 64;
/// How many streams may exceed the stream limit while they wait for their topic's name or their
/// start position.
const WAITING_MAX: usize = 4096;
/// Maximum number of departed senders that are remembered, so that their packets are not delivered
/// again.
const ENDED_MAX: usize = 4096;
/// The number of gossip rounds to wait for the rest of a partly received message, when there is no
/// evidence that the rest was sent.
const UNFINISHED_ROUNDS: u32 = 1200;

/// The state kept about idle streams that were freed: their resume positions, and departed senders.
#[derive(Debug, Default)]
pub(in crate::multicast) struct Idle {
    pub(in crate::multicast) positions: Positions,
    /// The first sequence number of this member's streams that have no saved position. It is above
    /// all packets of streams whose positions were evicted.
    pub(in crate::multicast) own_floor: u64,
    /// The number of the next message in each of this member's idle streams that has stamps.
    pub(in crate::multicast) own_numbers: BTreeMap<TopicId, u64>,
    /// Whether any saved resume position of another member's idle stream has been evicted.
    pub(in crate::multicast) has_forgotten: bool,
    /// Departed senders whose stream positions were dropped. `ended_order` lists them oldest first,
    /// for eviction.
    ended: BTreeSet<(MemberId, Incarnation)>,
    ended_order: VecDeque<(MemberId, Incarnation)>,
    pub(in crate::multicast) stats: LimitStats,
}

/// The state that an active stream enters at the end of a round.
enum Rest {
    Active,
    DormantUntil(u32),
    Position,
}

impl Multicast {
    pub(in crate::multicast) fn position(&self, id: &StreamId) -> Option<Position> {
        self.idle.as_ref()?.positions.get(id)
    }

    pub(in crate::multicast) fn take_position(&mut self, id: &StreamId) -> Option<(Position, u16)> {
        self.idle.as_mut()?.positions.remove(id)
    }

    pub(crate) fn limit_stats_mut(&mut self) -> &mut LimitStats {
        &mut self.idle.get_or_insert_default().stats
    }

    pub(crate) fn limit_stats(&self) -> LimitStats {
        LimitStats {
            streams: self.streams.len() as u64,
            active_streams: self.streams.active_len() as u64,
            positions: self.idle.as_ref().map_or(0, |it| it.positions.len() as u64),
            claims_dropped: self.repair.claims.dropped,
            ..self.idle.as_ref().map(|it| it.stats.clone()).unwrap_or_default()
        }
    }

    /// Suspends or frees the active streams that need no more per-round processing.
    pub(in crate::multicast) fn rest_streams(&mut self, cx: &mut Cx<'_>) {
        let rests = self.streams.active().map(|stream| (stream.id, self.rest_of(stream, cx)));
        let rests: Vec<_> = rests.filter(|(_, rest)| !matches!(rest, Rest::Active)).collect();
        for (id, rest) in rests {
            match rest {
                Rest::Active => (),
                Rest::DormantUntil(round) => self.streams.suspend(&id, round),
                Rest::Position => self.shrink(id, cx),
            }
        }
    }

    fn rest_of(&self, stream: &Stream, cx: &Cx<'_>) -> Rest {
        let (round, newest) = (self.round, &stream.newest);
        let is_listed =
            stream.active_round >= round.saturating_sub(self.repair.plan.give_up_rounds());
        if is_listed && self.streams.active_len() <= LISTED_MAX
            || !stream.holds_only_kept(round)
            || self.is_waiting(stream, cx)
        {
            return Rest::Active;
        }
        let quiet = newest.quiet_rounds(round);
        let longest = if stream.open_since().is_some() { UNFINISHED_ROUNDS } else { TAIL_ROUNDS };
        if let Some(left) = longest.checked_sub(quiet) {
            return Rest::DormantUntil(round + 1 + TAIL_ROUNDS.checked_sub(quiet).unwrap_or(left));
        }
        if newest.is_retained() && !(stream.window.is_empty() && is_over(&stream.id, cx)) {
            return Rest::DormantUntil(u32::MAX);
        }
        match stream.window.is_empty() && stream.tail.is_done() {
            true => Rest::Position,
            false => Rest::DormantUntil(round + PLAN_ROUNDS),
        }
    }

    /// Whether a stream waits for an answer from another member, other than a repair.
    fn is_waiting(&self, stream: &Stream, cx: &Cx<'_>) -> bool {
        let id = &stream.id;
        let needs_text = || {
            self.is_unresolved(id.topic)
                || cx.members.know_patterns() && cx.members.text(id.topic).is_none()
        };
        stream.start.is_discovering()
            || self.is_starting(id)
            || id.sender != self.own && stream.newest.is_young(self.round) && needs_text()
    }

    /// Adds a stream, evicting the quietest ones if that exceeds the stream limit.
    pub(in crate::multicast) fn add_stream(&mut self, mut stream: Stream, cx: &mut Cx<'_>) {
        let is_internal = cx.members.text(stream.id.topic).is_some_and(|it| it.starts_with(INNER));
        stream.class = match (stream.id.sender == self.own, is_internal) {
            (true, _) => Class::Own,
            (false, true) => Class::Internal,
            (false, false) => Class::Application,
        };
        let (id, class) = (stream.id, stream.class);
        self.streams.insert(stream);
        if self.streams.count(class) > self.limit_of(class) {
            self.evict_streams(class, id, cx);
        }
    }

    /// The maximum number of streams of `class`. A `streams_max` below the default applies only to
    /// the application's subscriptions.
    fn limit_of(&self, class: Class) -> usize {
        match class {
            Class::Application => self.config.streams_max,
            Class::Own | Class::Internal => self.config.streams_max.max(STREAMS_MAX),
        }
    }

    /// Frees the quietest streams of `class`, except `new`, until their number is within the limit.
    /// Only their resume positions remain.
    fn evict_streams(&mut self, class: Class, new: StreamId, cx: &mut Cx<'_>) {
        let (count, limit) = (self.streams.count(class), self.limit_of(class));
        let wanted = count - limit + limit / EVICTED_ONE_IN;
        // The limit on bytes bounds what this member retains or has yet to send.
        let is_bound = |it: &Stream| {
            class == Class::Own && it.newest.is_retained() && it.window.all_held().bytes > 0
        };
        let dormant = self.streams.dormant().take_while(|stream| !is_bound(stream));
        let dormant = dormant.filter(|stream| stream.class == class).take(wanted);
        let mut evicted: Vec<StreamId> = dormant.map(|stream| stream.id).collect();
        if evicted.len() < wanted && class != Class::Own {
            let is_spared = |it: &Stream| {
                it.id == new || count <= limit + WAITING_MAX && self.is_waiting(it, cx)
            };
            let active = self.streams.active().filter(|it| it.class == class && !is_spared(it));
            let order = |it: &Stream| {
                (it.open_since().is_some() || it.window.has_holes(), it.arrivals.last(), it.id)
            };
            let mut active: Vec<_> = active.map(order).collect();
            active.sort_unstable();
            evicted.extend(active.into_iter().take(wanted - evicted.len()).map(|it| it.2));
        }
        if class != Class::Own {
            self.limit_stats_mut().streams_evicted += evicted.len() as u64;
        }
        for id in evicted {
            self.shrink(id, cx);
        }
    }

    /// Frees a stream and keeps only its resume position, after delivering its buffered packets and
    /// reporting missing ones as gaps.
    fn shrink(&mut self, id: StreamId, cx: &mut Cx<'_>) {
        self.resolve_start(id, u64::MAX, cx);
        self.flush_stream(id, cx);
        let (is_unresolved, consumer) = (self.is_unresolved(id.topic), self.consumer(id.topic));
        let Some(stream) = self.remove_stream(&id, cx.members) else { return };
        let mut position = Position {
            next: stream.window.high(),
            round: self.round,
            fraction: stream.delivered_fraction(),
        };
        if id.sender == self.own {
            if id.incarnation != self.incarnation || !self.retire_sender(id.topic) {
                return;
            }
            position.round = stream.newest.round();
        } else if is_unresolved && stream.assembler.is_none() {
            // Its packets may match a pattern, so they remain owed.
            position = stream
                .start
                .resumes()
                .unwrap_or_else(|| Position { next: stream.start.floor(), ..position });
            if stream.start.has_first() && self.perhaps(id.topic, cx).is_some() {
                self.limit_stats_mut().topics_unnamed += 1;
                let from = position.next.max(stream.start.first());
                let packets = stream.window.high().saturating_sub(from);
                self.report_missed(self.missing(id, from, packets, cx), Start::Live, cx);
            }
        } else if let Some(first) = stream.open_since() {
            emit_gap(consumer, self.missing(id, first, stream.window.high() - first, cx), cx);
        }
        if position.next > 0 && !is_over(&id, cx) {
            self.remember(id, position, stream.newest.retained(), cx);
        }
    }

    fn remember(&mut self, id: StreamId, position: Position, retained: u16, cx: &Cx<'_>) {
        let limit = self.config.streams_max.saturating_mul(POSITIONS_PER_STREAM).max(POSITIONS_MIN);
        let idle = self.idle.get_or_insert_default();
        idle.positions
            .forget(id.sender, |incarnation| is_over(&StreamId { incarnation, ..id }, cx));
        idle.positions.insert(id, position, retained);
        if idle.positions.len() > limit {
            self.evict_positions();
        }
    }

    fn evict_positions(&mut self) {
        let idle = self.idle.get_or_insert_default();
        for (id, position) in idle.positions.evict() {
            idle.stats.positions_evicted += 1;
            if id.sender == self.own {
                idle.own_floor = idle.own_floor.max(position.next);
                idle.own_numbers.remove(&id.topic);
            } else {
                idle.has_forgotten = true;
            }
        }
    }

    /// Removes a stream and its buffered packets without saving a resume position. Only its
    /// statistics are kept.
    pub(in crate::multicast) fn remove_stream(
        &mut self,
        id: &StreamId,
        members: &mut Members,
    ) -> Option<Stream> {
        let stream = self.streams.remove(id)?;
        let held = stream.window.all_held();
        self.buffered.remove(held);
        self.past.add(id.topic, &stream.tally);
        if self.streams.of_topic(id.topic).next().is_none() {
            self.forget_match(id.topic.plain());
            members.on_topic_unused(id.topic.plain());
        }
        Some(stream)
    }

    /// Restores an idle stream from its saved position, if the application has stayed subscribed
    /// since it was freed.
    pub(in crate::multicast) fn revive(&mut self, id: StreamId, cx: &mut Cx<'_>) {
        if self.position(&id).is_some_and(|position| self.is_still_subscribed(id, position, cx)) {
            self.restore(id, cx);
        }
    }

    /// Restores freed idle streams whose retained messages a new subscriber may request.
    pub(in crate::multicast) fn revive_retained(&mut self, topic: TopicId, cx: &mut Cx<'_>) {
        let retained = self.idle.as_ref().map(|it| it.positions.retained_of(topic));
        for id in retained.into_iter().flatten() {
            self.restore(id, cx);
        }
    }

    /// Returns, as gaps, the retained packets that were discarded when other members' idle streams
    /// were freed.
    pub(crate) fn evicted_retained(&self) -> Vec<Gap> {
        let retained = self.idle.iter().flat_map(|idle| idle.positions.retained());
        let gap = |(stream, packets): (StreamId, u16)| {
            let next = self.position(&stream).filter(|_| stream.sender != self.own)?.next;
            let from = next.saturating_sub(packets.into());
            Some(Gap::new(stream, Sequence(from), next - from))
        };
        retained.filter_map(gap).collect()
    }

    /// Reports a gap to subscribers that asked for retained messages, after the sender of an
    /// unknown stream said that it no longer holds those below `high`.
    pub(in crate::multicast) fn on_retained_dropped(
        &mut self,
        id: StreamId,
        high: u64,
        cx: &mut Cx<'_>,
    ) {
        let Some(last) = high.checked_sub(1).filter(|_| self.is_buffered(id.topic, cx)) else {
            return;
        };
        if self.start(id.topic) == Some(Start::Buffered) {
            let consumer = self.consumer(id.topic);
            cx.deliveries.push(consumer, Event::Kept { stream: id, until: Sequence(high) });
            emit_gap(consumer, Gap::new(id, Sequence(last), 1), cx);
        }
        if self.perhaps(id.topic, cx).is_some_and(|(start, _)| start == Start::Buffered) {
            let gap = Gap::new(id, Sequence(last), 1);
            self.report_missed(gap, Start::Buffered, cx);
        }
        let fraction = self.share_in_all(id.topic, cx).rating;
        self.remember(id, Position { next: high, round: self.round, fraction }, 1, cx);
    }

    fn restore(&mut self, id: StreamId, cx: &mut Cx<'_>) {
        let Some((position, retained)) = self.take_position(&id) else { return };
        let mut stream = Stream::new(id, position.next, cx.now, self.round);
        stream.newest = Newest::old(position.next, retained, self.round);
        stream.start = DeliveryStart::new(position.next);
        stream.start.begin_at(position.next);
        if self.is_still_subscribed(id, position, cx) {
            stream.assembler = self.start(id.topic).map(|_| Assembler::default());
            if stream.assembler.is_none() {
                stream.start.resume_at(position);
            }
            stream.take(Share { rating: position.fraction, ceiling: self.cap.ceiling() });
        }
        self.add_stream(stream, cx);
        self.rate_stream(id, cx);
    }

    /// Whether a subscription, a stream or a queued message still needs the topic's name.
    pub(crate) fn uses_topic(&self, topic: TopicId) -> bool {
        self.subscriptions.contains(topic)
            || self.streams.of_topic(topic).next().is_some()
            || [topic, topic.for_all()].iter().any(|name| self.senders.contains(*name))
    }

    /// Drops the saved stream positions of `departed` senders. Senders that still have a stream are
    /// skipped, and removed from `departed`.
    pub(crate) fn forget_senders(&mut self, departed: &mut BTreeMap<MemberId, Incarnation>) {
        for stream in self.streams.all() {
            departed.remove(&stream.id.sender);
        }
        let Some(idle) = &mut self.idle else { return };
        for (&sender, &incarnation) in &*departed {
            let count = idle.positions.len();
            idle.positions.forget(sender, |_| true);
            if idle.positions.len() < count && idle.ended.insert((sender, incarnation)) {
                idle.ended_order.push_back((sender, incarnation));
            }
        }
        for oldest in idle.ended_order.drain(..idle.ended_order.len().saturating_sub(ENDED_MAX)) {
            idle.ended.remove(&oldest);
        }
    }

    /// Whether a stream's sender has left and its saved delivery positions were dropped, so that
    /// its packets could be duplicates.
    pub(in crate::multicast) fn has_ended(&self, id: &StreamId) -> bool {
        let later = (id.sender, id.incarnation)..=(id.sender, Incarnation(u64::MAX));
        self.idle.as_ref().is_some_and(|idle| idle.ended.range(later).next().is_some())
    }

    pub(in crate::multicast) fn check_limits(&self) {
        for class in [Class::Internal, Class::Application] {
            assert!(self.streams.count(class) <= self.limit_of(class) + WAITING_MAX);
        }
        let is_twice = |stream: &Stream| self.position(&stream.id).is_some();
        assert!(!self.streams.all().any(is_twice), "a stream has a position, too");
    }
}

/// Whether packets of a stream's incarnation are no longer accepted.
pub(in crate::multicast) fn is_over(id: &StreamId, cx: &Cx<'_>) -> bool {
    cx.members.key_in_incarnation(id.sender, id.incarnation) == Err(Reject::StaleIncarnation)
}

impl Stream {
    /// Returns the fraction of a stream's messages to which the application has been subscribed
    /// without interruption.
    fn delivered_fraction(&self) -> Rating {
        match self.assembler.is_some() && self.start.has_first() {
            true => self.delivered.rating().min(self.sampling.fraction_before_raise()),
            false => Rating::NONE,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Config;
    use crate::multicast::PacketCapacity;
    use crate::rng::Prng;
    use crate::time::Instant;

    #[test]
    fn a_sender_reuses_no_sequence_number_after_evicting_an_idle_streams_position() {
        let capacity = PacketCapacity { packet_bytes: 1_000, introduction_bytes: 0 };
        let (own, now) = (MemberId([1; 16]), Instant::START);
        let mut multicast =
            Multicast::new(&Config::lan(), own, Incarnation(1), capacity, now, Prng::new(1));
        let topics = [2, 4].map(|byte| TopicId([byte; 8]));
        for (topic, (next, round)) in topics.into_iter().zip([(70, 1), (5, 2)]) {
            let (id, position) =
                (multicast.own_id(topic), Position { next, round, fraction: Rating::NONE });
            multicast.idle.get_or_insert_default().positions.insert(id, position, 0);
        }
        multicast.evict_positions();
        assert_eq!(multicast.limit_stats().positions, 1);
        assert_eq!(topics.map(|topic| multicast.next_own(topic)), [70, 5]);
    }
}
