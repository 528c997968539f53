//! Topics: the application's subscriptions, and how other members learn of them.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use super::Node;
use crate::config::{Keep, Start};
use crate::event::{Event, Gap};
use crate::id::{MemberId, Sequence, StreamId, TopicId};
use crate::interest::demand::Demand;
use crate::interest::pattern::{Pattern, PatternError, TEXT_BYTES_MAX};
use crate::interest::share::Rating;
use crate::multicast::{Cx, MatchChange, OwnReader};
use crate::security::trust::Denied;
use crate::time::{Instant, Now};
use crate::wire::frame::types::Frame;
use crate::wire::frame::{FRAME_HEADER_BYTES, WHAT_TOPIC_MAX};
use crate::wire::origin::Peer;
use crate::wire::table::row::Kind;

/// Rounds between two updates of the subscriptions in this member's row.
const INTEREST_ROUNDS: u32 = 10;
/// Up to this many subscriptions, each change is published in the member's table row at once; with
/// more, once a round.
const FEW_SUBSCRIPTIONS: usize = 256;
/// Maximum bytes of topic names in one reply datagram, so that they fit in 1,200 bytes beside a
/// member record.
const TEXTS_BYTES_MAX: usize = 800;

impl Node {
    /// Lowers the limit on cached unused topic names, so that a small test can reach it.
    pub(super) fn limit_topic_names(&mut self, limit: usize) {
        self.members.limit_texts(limit);
    }

    /// Delivers a topic's messages to the application from now on, or from the first buffered one,
    /// even if it was delivered before: see [`Event::Kept`].
    ///
    /// # Errors
    /// The rules deny it, or can't be checked because this node does not know the topic's text
    /// ([`topic`](Self::topic)); nothing changed.
    pub fn subscribe(&mut self, now: Now, topic: TopicId, start: Start) -> Result<(), Denied> {
        self.input(now, |node| {
            if let Some(trust) = &node.trust {
                trust.check_subscribe(node.members.text(topic))?;
            }
            node.multicast.subscribe(topic, start, &mut cx!(node, now.monotonic));
            node.on_interest_changed();
            Ok(())
        })
    }

    /// Ends the non-wildcard subscription to `topic`, and forgets its [sampling
    /// fraction](Self::rate).
    pub(crate) fn unsubscribe(&mut self, now: Now, topic: TopicId) {
        self.input(now, |node| {
            node.multicast.unsubscribe(topic, &mut cx!(node, now.monotonic));
            node.on_interest_changed();
        });
    }

    /// Lets this node forget a [topic's name](Self::topic) once no subscription or stream uses it.
    pub(crate) fn release_topic(&mut self, topic: TopicId) {
        self.members.release_text(topic);
    }

    /// Sets the fraction of a topic's messages to receive from now on; the default is all. The
    /// sample is spread evenly over time, and the same at all members with that fraction.
    pub fn rate(&mut self, now: Now, topic: TopicId, fraction: Rating) {
        self.input(now, |node| {
            node.multicast.rate(topic, fraction, &mut cx!(node, now.monotonic));
            node.on_interest_changed();
        });
    }

    /// Subscribes to the given `fraction` of all topics that match a pattern, from now on or from
    /// their retained messages; [`Rating::NONE`] unsubscribes. [`poll_matched`](Self::poll_matched)
    /// returns these topics. Topics that the access rules deny are skipped.
    ///
    /// # Errors
    /// There are 64 patterns already; nothing changed.
    pub(crate) fn subscribe_pattern(
        &mut self,
        now: Now,
        pattern: &Pattern,
        start: Start,
        fraction: Rating,
    ) -> Result<(), PatternError> {
        self.input(now, |node| {
            let now = now.monotonic;
            node.multicast.subscribe_pattern(pattern, (start, fraction), &mut cx!(node, now))?;
            for topic in node.multicast.topics_met() {
                node.resolve_topic(topic, now);
            }
            node.on_interest_changed();
            Ok(())
        })
    }

    pub(super) fn poll_match_change(&mut self) -> Option<MatchChange> {
        self.multicast.take_match_change()
    }

    /// Delivers the retained messages of a subscribed topic again, also of one that a pattern
    /// matches: see [`Event::Kept`].
    pub(crate) fn replay(&mut self, now: Now, topic: TopicId) {
        self.input(now, |node| node.multicast.replay(topic, &mut cx!(node, now.monotonic)));
    }

    /// Returns, as gaps, the retained packets that were evicted at the stream limit from topics
    /// that `pattern` may match. A replay cannot deliver them.
    #[must_use]
    pub fn evicted_retained(&self, pattern: &Pattern) -> Vec<Gap> {
        let mut gaps = self.multicast.evicted_retained();
        gaps.retain(|gap| self.members.text(gap.stream.topic).is_none_or(|it| pattern.matches(it)));
        gaps
    }

    /// Whether congested paths blocked the topic's queued messages at the start of this round, and
    /// some are still queued.
    #[must_use]
    pub fn is_stalled(&self, topic: TopicId) -> bool {
        self.multicast.is_stalled(topic)
    }

    /// Whether the send queue has room for a message of this size.
    #[must_use]
    pub fn has_room(&self, topic: TopicId, bytes: usize) -> bool {
        self.multicast.check_room(topic, bytes).is_ok()
    }

    /// Whether `sender`'s packets on `topic` are arriving over a congested path, so that more are
    /// in transit. Messages that bypass sampling have a separate topic id.
    #[must_use]
    pub fn is_arriving(&self, topic: TopicId, sender: MemberId, now: Instant) -> bool {
        self.multicast.is_arriving(topic, sender, now)
    }

    /// The next packet of a stream to be delivered, if the stream is known. A replay sets it back.
    #[must_use]
    pub fn delivery_position(&self, stream: &StreamId) -> Option<Sequence> {
        self.multicast.delivery_position(stream)
    }

    /// Creates a reader of the messages that this node publishes on `topic`: from the next packet
    /// on, or from the first one retained or still buffered for repair.
    #[must_use]
    pub fn own_reader(&self, topic: TopicId, start: Start) -> OwnReader {
        self.multicast.own_reader(topic, start)
    }

    /// Reports what was sent since the reader's last read: messages, and gaps where packets are no
    /// longer held.
    pub fn read_own(&self, reader: &mut OwnReader, emit: impl FnMut(Event)) {
        self.multicast.read_own(reader, emit);
    }

    /// The published topics for which this node still holds packets, or has messages waiting.
    pub fn sent_topics(&self) -> impl Iterator<Item = TopicId> + '_ {
        self.multicast.sent_topics()
    }

    /// Whether messages on a topic wait to be sent.
    #[must_use]
    pub fn is_sending(&self, topic: TopicId) -> bool {
        self.multicast.is_sending(topic.plain()) || self.multicast.is_sending(topic.for_all())
    }

    /// Whether any other member subscribes to a topic, as far as this one knows. If none does, only
    /// this member stores kept messages.
    #[must_use]
    pub fn is_taken_by_others(&self, topic: TopicId) -> bool {
        self.members.is_taken_by_others(topic, &self.table)
    }

    /// The subscriptions of each other agent of this member's region.
    #[must_use]
    pub fn near_demands(&self) -> Vec<(MemberId, Demand)> {
        let mut demands = Vec::new();
        for row in self.table.rows(self.table.region()).unwrap_or_default() {
            if row.kind() == Kind::Agent && row.member() != self.id() {
                let mut demand = Demand::default();
                demand.add(row.attributes());
                demands.push((row.member(), demand));
            }
        }
        demands
    }

    /// Collects the subscriptions of this member and of all agents and zones in its table.
    #[must_use]
    pub fn demand(&self) -> Demand {
        let (mut demand, region) = (Demand::of(self.multicast.interest()), self.table.region());
        let mut path = region.as_str().split('/').filter(|name| !name.is_empty());
        for depth in 0..=region.depth() {
            let own_zone = path.next();
            for row in self.table.rows(&region.ancestor(depth)).unwrap_or_default() {
                if !own_zone.map_or_else(|| row.member() == self.id(), |it| it == row.name()) {
                    demand.add(row.attributes());
                }
            }
        }
        demand
    }

    /// The number of packets that this node has published.
    #[must_use]
    pub const fn packets_published(&self) -> u64 {
        self.stats.packets_published
    }

    /// Requests the still unknown names of active topics again, and evicts unused topic names.
    pub(super) fn maintain_texts(&mut self, now: Instant) {
        self.members.follow_table(&self.table);
        let topics = self.multicast.topics_unnamed(&self.members);
        self.name_topics(topics.into_iter().map(|topic| (topic, None)), now);
        self.members.trim_texts(|topic| self.multicast.uses_topic(topic));
    }

    /// Matches topics against the subscribed patterns, or requests their names if those are needed.
    /// Each comes with the member that just sent a packet of it, if any.
    pub(super) fn name_topics(
        &mut self,
        topics: impl Iterator<Item = (TopicId, Option<MemberId>)>,
        now: Instant,
    ) {
        let mut requests = BTreeMap::<_, Vec<TopicId>>::new();
        for (topic, from) in topics.map(|(topic, from)| (topic.plain(), from)) {
            self.resolve_topic(topic, now);
            let matters = self.members.know_patterns() || self.multicast.is_unresolved(topic);
            if matters
                && self.members.text(topic).is_none()
                && self.multicast.uses_topic(topic)
                && let Some(times) = self.members.asks_text(topic)
                && let Some(to) =
                    self.multicast.text_source(topic, from, times, &mut cx!(self, now))
            {
                requests.entry(to).or_default().push(topic);
            }
        }
        for (to, topics) in requests {
            for topics in topics.chunks(WHAT_TOPIC_MAX) {
                self.outbox.post(None).ask(to, &[Frame::WhatTopic(topics.into())]);
            }
        }
    }

    /// Matches a topic against the subscribed patterns, if its name is known and this was not done
    /// yet.
    fn resolve_topic(&mut self, topic: TopicId, now: Instant) {
        if !self.multicast.is_unresolved(topic) {
            return;
        }
        let Some(text) = self.members.text(topic).cloned() else { return };
        let members = &self.members;
        let allowed = !self.multicast.is_layer(topic)
            && self.trust.as_ref().is_none_or(|it| it.check_subscribe(members.text(topic)).is_ok());
        self.multicast.resolve(topic, &text, allowed, &mut cx!(self, now));
    }

    pub(super) fn on_what_topic(&mut self, from: &Peer, topics: &[TopicId]) {
        let texts = topics.iter().filter_map(|topic| self.members.text_to_send(*topic));
        let texts = texts.filter(|text| (1..=TEXT_BYTES_MAX).contains(&text.len()));
        let texts: Vec<_> = texts.collect();
        let (mut frames, mut bytes) = (Vec::new(), 0);
        for text in &texts {
            if bytes + text.len() > TEXTS_BYTES_MAX && !frames.is_empty() {
                self.outbox.post(Some(from)).send(from.address, &core::mem::take(&mut frames));
                bytes = 0;
            }
            frames.push(Frame::Topic(text));
            bytes += text.len() + FRAME_HEADER_BYTES;
        }
        if !frames.is_empty() {
            self.outbox.post(Some(from)).send(from.address, &frames);
        }
    }

    /// Stores a received topic name, which its hash verifies. An unrequested one is cached if a
    /// pattern may match it, since packets that came just before may still await verification.
    pub(super) fn on_topic_text(&mut self, text: &str, now: Instant) {
        let topic = TopicId::of_text(text, &mut *self.crypto);
        let is_needed = self.members.is_text_asked(topic) || self.multicast.is_unresolved(topic);
        if is_needed && self.members.learn_text(topic, text) {
            if let Some(trust) = &mut self.trust {
                trust.on_text();
            }
            self.resolve_topic(topic, now);
        }
    }

    /// Keeps messages that this node publishes on a topic from now on, for members that subscribe
    /// later with [`Start::Buffered`]; the default is none. This node and some subscribers keep
    /// them, in at most [`KEPT_PACKETS_MAX`](crate::multicast::KEPT_PACKETS_MAX) packets per sender
    /// and half of each member's buffers.
    pub(crate) fn keep(&mut self, now: Now, topic: TopicId, keep: Keep) {
        self.input(now, |node| node.multicast.keep(topic, keep));
    }

    /// Multiplies a topic's batching delay by `times` (1, the default, to 4) while this node
    /// publishes thousands of messages a second. Receivers then wake up and check a signature less
    /// often. That suits messages which wait at their receivers anyway.
    pub(crate) fn stretch(&mut self, now: Now, topic: TopicId, times: usize) {
        self.input(now, |node| node.multicast.stretch(topic, times));
    }

    /// Limits the repair of a topic's packets missed in an outage to five rounds, for protocols
    /// that retransmit by themselves, such as consensus. By default the node requests them for 60
    /// rounds or more, and delays their sender's later messages meanwhile.
    pub(crate) fn skip_stale(&mut self, now: Now, topic: TopicId) {
        self.input(now, |node| node.multicast.skip_stale(topic));
    }

    pub(super) fn on_interest_changed(&mut self) {
        self.published_ceiling = None;
        if self.multicast.subscription_count() <= FEW_SUBSCRIPTIONS {
            self.publish_interest();
        }
    }

    /// Publishes this member's subscriptions in its table row if they may have changed. An empty
    /// set is published too, once the member has had time to subscribe.
    pub(super) fn maintain_interest(&mut self, round: u32) {
        let is_due = match self.multicast.subscription_count() <= FEW_SUBSCRIPTIONS {
            true => round.is_multiple_of(INTEREST_ROUNDS),
            false => self.published_ceiling != Some(self.multicast.ceiling()),
        };
        if is_due {
            self.publish_interest();
        }
    }

    /// Puts this member's subscriptions into its row, so that others send it nothing else. Until
    /// then they send it everything.
    pub(super) fn publish_interest(&mut self) {
        if !self.has_left {
            self.table.set_interest(self.multicast.interest());
            self.published_ceiling = Some(self.multicast.ceiling());
        }
    }
}
