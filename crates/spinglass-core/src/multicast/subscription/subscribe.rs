//! The application's subscriptions: topics, their starts, and the share that is taken.

use alloc::vec::Vec;

use super::start::StartPoint;
use crate::config::Start;
use crate::id::{StreamId, TopicId};
use crate::interest::Interest;
use crate::interest::load::Load;
use crate::interest::share::{Rating, Share, Sieve};
use crate::multicast::format::framing::Assembler;
use crate::multicast::history::ago;
use crate::multicast::receiving::delivery::{Consumer, InternalConsumer};
use crate::multicast::retention::keep::TAIL_ROUNDS;
use crate::multicast::sending::sender::RECENT_ROUNDS;
use crate::multicast::streams::delivery_start::DeliveryStart;
use crate::multicast::streams::stream::Stream;
use crate::multicast::{Cx, DISCOVER_ROUNDS, Multicast, Via};
use crate::timer::Timer;
use crate::wire::multicast::packet::{PacketHeader, PacketRef};

/// The cap on the average number of digests that a subscriber receives per round from publishers
/// that do not subscribe themselves.
const DIGESTS_PER_SUBSCRIBER: usize = 16;

impl Multicast {
    /// Subscribes to `topic`, from now on or, depending on `start`, from the first buffered
    /// message, even if that was delivered before.
    pub(crate) fn subscribe(&mut self, topic: TopicId, start: Start, cx: &mut Cx<'_>) {
        let topic = topic.plain();
        self.subscriptions.add(topic, start);
        self.track_topic(topic, cx.now);
        self.meet_anew(Some(topic), cx);
        if start == Start::Buffered {
            self.revive_retained(topic, cx);
        }
        self.rate_streams(Some(topic), cx);
        if start == Start::Buffered {
            self.replay(topic, cx);
        }
        self.begin_topic(topic, start, cx);
    }

    /// Ends the non-wildcard subscription to `topic`, and forgets its sampling fraction.
    pub(crate) fn unsubscribe(&mut self, topic: TopicId, cx: &mut Cx<'_>) {
        let topic = topic.plain();
        self.subscriptions.remove(topic);
        self.track_topic(topic, cx.now);
        self.rate_streams(Some(topic), cx);
        cx.members.on_topic_unused(topic);
    }

    pub(crate) fn subscription_count(&self) -> usize {
        self.subscriptions.topics().len()
    }

    pub(crate) const fn ceiling(&self) -> Load {
        self.cap.ceiling()
    }

    /// Starts the delivery of a topic's streams that the application does not receive yet: from the
    /// first kept packet, or from `deliver_from` on.
    pub(in crate::multicast) fn begin_topic(
        &mut self,
        topic: TopicId,
        start: Start,
        cx: &mut Cx<'_>,
    ) {
        for id in self.streams_of_others(Some(topic)) {
            let Some(stream) = self.streams.get_mut(&id) else { continue };
            if stream.assembler.is_some() {
                continue;
            }
            let is_buffered = start == Start::Buffered && stream.start.resumes().is_none();
            let live = stream.start.first().max(stream.window.low(false)).min(stream.window.high());
            if is_buffered {
                stream.start.replay_from(0);
                let kept = stream.kept_from(self.round).min(stream.window.low(false));
                stream.rewind(kept, cx.now, self.round);
                cx.timers.set_earlier(Timer::Solicit, cx.now);
            } else {
                stream.rewind(live, cx.now, self.round);
            }
            stream.assembler = Some(Assembler::default());
            let skipped = 0..stream.window.next();
            self.start_at(id, StartPoint { skipped, live, is_buffered }, cx);
            self.deliver(id, cx);
        }
    }

    /// Subscribes an internal component of the node to its topic. Call it before any stream of the
    /// topic is known.
    pub(crate) fn expect(&mut self, topic: TopicId, layer: InternalConsumer) {
        self.subscriptions.add(topic, Start::Live);
        self.subscriptions.divert(topic, layer);
    }

    /// The consumer of a topic's messages and gaps.
    pub(in crate::multicast) fn consumer(&self, topic: TopicId) -> Consumer {
        let layer = self.subscriptions.internal_consumer(topic.plain());
        layer.map_or(Consumer::Application, Consumer::Layer)
    }

    /// Prepares streams for a new subscription to the topic `only`, or for a wildcard subscription
    /// if `None`. Streams not received so far are forgotten, so that they start afresh. Streams
    /// that were only relayed are delivered from now on, unless their topics await pattern matching
    /// or all their packets are old.
    pub(in crate::multicast) fn meet_anew(&mut self, only: Option<TopicId>, cx: &mut Cx<'_>) {
        for id in self.streams_of_others(only) {
            let waits = self.is_unresolved(id.topic);
            let Some(stream) = self.streams.peek_mut(&id) else { continue };
            if stream.assembler.is_some() {
                continue;
            }
            if !waits && stream.start.has_first() {
                stream.start.begin_at(stream.window.next());
            }
            if stream.sampling.sieve().rating() == Rating::NONE {
                self.remove_stream(&id, cx.members);
            }
        }
    }

    /// The ids of other members' streams on the topic `only`, or on all topics for `None`.
    pub(in crate::multicast) fn streams_of_others(&self, only: Option<TopicId>) -> Vec<StreamId> {
        let others = |id: &StreamId| id.sender != self.own;
        match only {
            Some(topic) => self.streams.of_topic(topic).filter(others).collect(),
            None => self.streams.select(others),
        }
    }

    /// The fraction of `topic`'s messages that this member subscribes to for itself, by name or by
    /// pattern.
    pub(in crate::multicast) fn fraction(&self, topic: TopicId) -> Rating {
        let named = self.subscriptions.fraction(topic.plain());
        let matched = self.matched(topic).map(|(_, fraction)| fraction);
        matched.map_or(named, |fraction| named.max(fraction)).of_topic(topic)
    }

    /// This member's own sampling fraction for `topic`, with the data rate above which streams are
    /// downsampled further.
    fn share(&self, topic: TopicId) -> Share {
        Share { rating: self.fraction(topic), ceiling: self.cap.ceiling() }
    }

    /// Whether this member's subscription to `topic` starts with live or buffered messages; `None`
    /// if it has none.
    pub(in crate::multicast) fn start(&self, topic: TopicId) -> Option<Start> {
        let matched = self.matched(topic).map(|(start, _)| start);
        let named = self.subscriptions.start(topic.plain());
        if matched == Some(Start::Buffered) { matched } else { named.or(matched) }
    }

    /// The fraction of `topic` that this member receives in total: for itself, and for the zones
    /// that it represents.
    pub(in crate::multicast) fn share_in_all(&self, topic: TopicId, cx: &mut Cx<'_>) -> Share {
        let perhaps = self.perhaps(topic, cx).map_or(Rating::NONE, |(_, fraction)| fraction);
        let perhaps = perhaps.of_topic(topic);
        let share = self.share(topic);
        let own = Share { rating: share.rating.max(perhaps), ..share };
        own.or(cx.members.carried(topic))
    }

    /// Collects this member's subscriptions, to advertise in its table row.
    pub(crate) fn interest(&self) -> Interest {
        let taken = self.subscriptions.topics().map(|topic| match self.matched(topic) {
            Some((_, Rating::PASSIVE)) => (topic, self.subscriptions.fraction(topic)),
            _ => (topic, self.fraction(topic)),
        });
        let topics = Interest::of(taken, self.cap.ceiling());
        self.patterns().fold(topics, |all, (pattern, fraction)| all.and(pattern, fraction))
    }

    /// Recomputes the sampling fraction of the streams of the topic `only`, or of all streams for
    /// `None`.
    pub(in crate::multicast) fn rate_streams(&mut self, only: Option<TopicId>, cx: &mut Cx<'_>) {
        for id in self.streams_of_others(only) {
            self.rate_stream(id, cx);
        }
    }

    /// Recomputes the sampling fraction of all active streams. Dormant ones are updated when their
    /// next packet arrives.
    pub(in crate::multicast) fn rate_active_streams(&mut self, cx: &mut Cx<'_>) {
        let active: Vec<StreamId> = self.streams.active().map(|stream| stream.id).collect();
        for id in active {
            self.rate_stream(id, cx);
        }
    }

    pub(in crate::multicast) fn rate_stream(&mut self, id: StreamId, cx: &mut Cx<'_>) {
        if id.sender == self.own {
            return;
        }
        let (taken, delivered) = (self.share_in_all(id.topic, cx), self.share(id.topic));
        let Some(stream) = self.streams.peek_mut(&id) else { return };
        stream.delivered = Sieve::new(delivered, &id);
        if stream.sampling.sieve().share() != taken
            && let Some(stream) = self.streams.get_mut(&id)
        {
            stream.rate(taken, cx.now, self.round);
            self.deliver(id, cx);
            // Packets that are taken from now on may be missing already.
            cx.timers.set_earlier(Timer::Solicit, cx.now + self.repair.plan.gap_wait());
        }
    }

    /// Whether a packet is unwanted: this member neither subscribes to its topic nor forwards it.
    /// If so, counts it in the statistics.
    pub(in crate::multicast) fn is_nothing_to_us(
        &self,
        fraction: Rating,
        header: &PacketHeader,
        cx: &mut Cx<'_>,
    ) -> bool {
        let shape = self.config.tree_shape();
        let mut hands_on = || cx.members.tree(&header.key(), shape).hands_on();
        let is_nothing = fraction == Rating::NONE && !hands_on();
        cx.stats.packets_untaken += u64::from(is_nothing);
        is_nothing
    }

    /// Picks a random active topic for the next digest, and the minimum sampling fraction of the
    /// gossip partner. Every other round it prefers a topic with missing packets, and a partner
    /// that receives enough to have them.
    pub(in crate::multicast) fn choose_topic(
        &mut self,
        cx: &mut Cx<'_>,
    ) -> Option<(TopicId, Rating)> {
        let recent = self.round.saturating_sub(self.repair.plan.give_up_rounds());
        let is_active = |stream: &&Stream| stream.active_round >= recent && self.has_part(stream);
        let lacks = |stream: &&Stream| !stream.window.holes().is_empty();
        let is_turn = self.round.is_multiple_of(2);
        let lacks_any = is_turn && self.streams.active().any(|it| lacks(&it));
        let active = self.streams.active().filter(is_active);
        let active = active.filter(|stream| !lacks_any || lacks(stream));
        // Streams are in the order of their topics.
        let mut topics: Vec<TopicId> = active.map(|stream| stream.id.topic).collect();
        topics.dedup();
        let drawn = if topics.len() > 1 { self.rng.index(topics.len()) } else { 0 };
        let topic = topics.get(drawn).copied()?;
        let fraction = self.share_in_all(topic, cx).rating;
        // All members may send on a topic that few subscribe to. Late tails replace their digests.
        let share = DIGESTS_PER_SUBSCRIBER * cx.members.subscriber_count(topic).max(1);
        let members = cx.members.count();
        if fraction == Rating::NONE && members > share && self.rng.index(members) >= share {
            self.repair.tails.unlisted_round = self.round;
            return None;
        }
        Some((topic, if is_turn { fraction } else { Rating::NONE }))
    }

    /// Whether this member sends a stream, or subscribes to a share of it.
    pub(in crate::multicast) fn has_part(&self, stream: &Stream) -> bool {
        stream.id.sender == self.own || stream.sampling.sieve().rating() > Rating::NONE
    }

    /// Whether this member subscribes to, relays or publishes any topic; otherwise it has nothing
    /// to gossip about.
    pub(crate) fn has_any_part(&self) -> bool {
        let is_taken = |topic| self.fraction(topic) > Rating::NONE;
        !self.senders.is_empty()
            || self.patterns.is_some()
            || self.subscriptions.topics().any(is_taken)
            || self.streams.active().any(|stream| self.has_part(stream))
    }

    /// Subscribes to a share of a topic's messages from now on.
    pub(crate) fn rate(&mut self, topic: TopicId, fraction: Rating, cx: &mut Cx<'_>) {
        let topic = topic.plain();
        self.subscriptions.set_fraction(topic, fraction);
        self.track_topic(topic, cx.now);
        self.rate_streams(Some(topic), cx);
    }

    /// Builds the filter for the packets that this member receives of a stream, even one that is
    /// not tracked yet.
    pub(in crate::multicast) fn sieve(&self, id: &StreamId, cx: &mut Cx<'_>) -> Sieve {
        Sieve::new(self.share_in_all(id.topic, cx), id)
    }

    /// Creates a stream from the first packet met, which is `age` rounds old, and decides where it
    /// starts for this member.
    pub(in crate::multicast) fn begin_stream(
        &mut self,
        packet: &PacketRef<'_>,
        via: Via,
        age: u32,
        cx: &mut Cx<'_>,
    ) {
        let PacketHeader { stream: id, sequence, recent, kept, .. } = packet.header;
        let start = self.start(id.topic);
        // A member that was there when the recent packets were sent, or that wants buffered ones,
        // has missed them; a newcomer has not. If all packets of a stream are recent, every member
        // gets them: better a few messages from just before than a beginning lost in silence.
        let was_there = self.round > RECENT_ROUNDS + 1 || u64::from(recent) == sequence.0;
        let buffered = start.is_some() && self.is_buffered(id.topic, cx);
        let kept =
            if self.wants_kept(id.topic, cx) { u64::from(kept).saturating_sub(1) } else { 0 };
        let is_old = age > TAIL_ROUNDS;
        let is_meant = (was_there || buffered) && !is_old;
        let recent = if is_meant { u64::from(recent) } else { 0 };
        let floor = self.take_position(&id).map_or(0, |(position, _)| position.next);
        let recent = recent.min(sequence.0.saturating_sub(floor));
        let first = sequence.0 - kept.max(recent);
        let mut stream = Stream::new(id, first, cx.now, self.round);
        stream.start = DeliveryStart::new(floor.min(first));
        if sequence.0 == 0 && via == Via::Spread {
            stream.start.mark_fresh();
        }
        if self.history.is_some() && (2..=TAIL_ROUNDS).contains(&age) {
            stream.start.date(sequence.0 + 1, ago(cx.now, self.config.round * (age - 1)));
        }
        if buffered && !was_there && first > 0 {
            stream.start.discover_until(self.round + DISCOVER_ROUNDS);
        }
        let assembler = if first == 0 { Assembler::at_start() } else { Assembler::default() };
        stream.assembler = start.map(|_| assembler);
        // Packets that are fetched for others are not for the application.
        if buffered {
            stream.start.replay_from(first);
        } else if is_old {
            stream.start.await_recent();
        } else {
            stream.start.begin_at(sequence.0 - recent);
        }
        stream.delivered = Sieve::new(self.share(id.topic), &id);
        stream.take(self.share_in_all(id.topic, cx));
        self.add_stream(stream, cx);
        if start.is_some() {
            let live = if is_old { sequence.0.saturating_add(1) } else { sequence.0 - recent };
            self.start_at(id, StartPoint { skipped: 0..first, live, is_buffered: buffered }, cx);
        }
    }
}
