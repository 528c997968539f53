//! Notices about histories. The host keeps what this member has sent, and reads from other members'
//! histories what gossip has missed. The core shows it when there is something to read.
//!
//! ```text
//!  subscriber ── missed: these topics, for 40 s ──▶ all with a history    after an absence
//!             ◀── offer ─────────────────────────── those that have sent any
//! ```
//!
//! A publisher that was absent, or has restarted, makes its offer to all subscribers. Between
//! zones, representatives notice an absence for their zone. Members with a history subscribe to one
//! internal topic, and members with subscriptions to another, so these notices reach only zones
//! that they concern.

mod absence;

use alloc::boxed::Box;
use alloc::collections::{BTreeSet, VecDeque};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;
use core::time::Duration;

use spinglass_summary::Value;

pub(crate) use self::absence::Sibling;
use self::absence::{Absence, Notice, REPEATS, Zones};
use super::format::framing::Run;
use super::receiving::delivery::InternalConsumer;
use super::retention::keep::TAIL_ROUNDS;
use super::streams::set::Class;
use super::{Cx, Multicast};
use crate::budget::take_one;
use crate::config::Start;
use crate::event::Gap;
use crate::id::{Incarnation, MemberId, Sequence, StreamId, TopicId};
use crate::interest::pattern::{INNER, Matching};
use crate::interest::share::Rating;
use crate::interest::{has_patterns, share_in};
use crate::members::Members;
use crate::members::detector::Contact;
use crate::message::stamp::HistoryKind;
use crate::table::ZonePath;
use crate::time::{Instant, Now};
use crate::wire::frame::types::Frame;
use crate::wire::multicast::history::Body;
pub use crate::wire::multicast::history::HistoryMessage;

/// The topic of notices to the members with a history.
const PUBLISHERS: &str = "&histories/publishers";
/// The topic of notices to the members with subscriptions.
pub const SUBSCRIBERS: &str = "&histories/subscribers";
/// Both topics of notices.
pub const NOTICE_TOPICS: [&str; 2] = [PUBLISHERS, SUBSCRIBERS];
/// The number of the probes by which zones are watched.
pub(crate) const ZONE_PROBE: u64 = u64::MAX - 1;
/// Notices from subscribers that are handled per round.
const NOTICES_PER_ROUND: u32 = 512;
/// A history still reports gaps for this long after its last message has expired.
pub const GAPS_KEPT: Duration = Duration::from_secs(24 * 60 * 60);
/// Reading this much twice costs little, and is quicker than gossip while trees have no paths yet.
const LIGHT_BYTES: usize = 16 << 10;
/// The most publishers that are remembered as closed, or as checked after an absence.
const PUBLISHERS_MAX: usize = 4096;

/// Information for the host that the application's events have no field for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum HistoryEvent {
    /// This member has sent packets that belong in its history.
    Sent(Box<SentRuns>),
    /// No other member has received this incarnation's packets, and their messages are sent again.
    Withdrawn(Incarnation),
    /// A subscriber may have missed messages. The host answers by [`crate::Driver::offer_history`]
    /// if it has any of them.
    Asked(Asked),
    /// A publisher's history may have messages that this member has missed.
    Offered {
        /// The member to ask.
        publisher: MemberId,
        /// The age of the oldest of them, if anybody knows a bound.
        age: Option<Duration>,
    },
    /// The following messages were published at least this long ago. Zero ends that.
    Delayed(Duration),
}

/// One burst of this member's packets.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SentRuns {
    /// Their stream.
    pub stream: StreamId,
    /// The name of its topic, if that is known.
    pub text: Option<Arc<str>>,
    /// The packets.
    pub runs: Vec<Run>,
}

/// A subscriber's question for the messages of a period.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Asked {
    /// The member that asks.
    pub subscriber: MemberId,
    /// The age of the oldest message that it may have missed.
    pub age: Duration,
    /// Its encoded subscriptions; empty for all topics.
    interest: Vec<u8>,
}

impl Asked {
    /// Whether the subscriber may want a topic.
    #[must_use]
    pub fn wants(&self, topic: TopicId, text: &str) -> bool {
        let interest = Some(self.interest.as_slice()).filter(|it| !it.is_empty());
        let matching = if has_patterns(interest) { Matching::of(text) } else { Matching::Any };
        share_in(interest, topic, &matching).rating > Rating::NONE
    }
}

/// The state of a member's notices.
#[derive(Debug)]
pub(super) struct Notices {
    kind: HistoryKind,
    age_max: Duration,
    /// When this member began to keep a history.
    started: Instant,
    /// When it last sent a packet for its history. An earlier incarnation's count as `started`.
    last_sent: Option<Instant>,
    /// When it first did. The start of the clock stands for an earlier incarnation.
    first_sent: Option<Instant>,
    bytes_sent: usize,
    notices_left: u32,
    absence: Absence,
    /// The number of an absence of this member, and the publishers that were checked after it.
    checked: (u32, BTreeSet<MemberId>),
    /// The publishers that have left, or have said that they are about to, the latest last.
    closed: VecDeque<MemberId>,
    zones: Zones,
    /// This publisher's offer to all subscribers of a zone.
    offer: ZoneNotice,
    /// The notice that one of this member's zones has missed packets.
    zone_missed: ZoneNotice,
    /// The search for publishers on behalf of subscribers that begin in the past.
    search: Option<Notice>,
    /// When the last search began, and how far it reached back. Those that were out of reach then
    /// must still be found, so later notices reach as far.
    sought: Option<(Instant, Duration)>,
    publishers: TopicId,
    subscribers: TopicId,
}

impl Notices {
    fn note_closed(&mut self, publisher: MemberId) {
        if !self.closed.contains(&publisher) {
            self.closed.push_back(publisher);
        }
        if self.closed.len() > PUBLISHERS_MAX {
            self.closed.pop_front();
        }
    }

    fn poll_zone_missed(&mut self, now: Instant) -> Option<Body> {
        let ended = now.since(self.zone_missed.notice?.until);
        let age = Notice::poll(&mut self.zone_missed.notice, now)?;
        Some(Body::ZoneMissed { age, ended, zone: self.zone_missed.zone.clone() })
    }

    /// Whether to leave a zone to gossip after an absence that ended at this time. Every zone
    /// reports one when it learns of a new publisher. Gossip still finds streams that began within
    /// `recent` of its end, and a read of the history would send their backlog a second time.
    fn is_left_to_gossip(&self, ended: Instant, recent: Duration) -> bool {
        self.bytes_sent > LIGHT_BYTES && self.first_sent > Some(ago(ended, recent))
    }

    /// This publisher's offer to all subscribers, if one is due and it has sent anything.
    fn poll_offer(&mut self, now: Instant) -> Option<Body> {
        let age = Notice::poll(&mut self.offer.notice, now)?;
        let since = ago(now, age);
        self.last_sent.filter(|last| *last >= since)?;
        let age = (since > self.started).then_some(age);
        Some(Body::Offer { age, zone: self.offer.zone.clone() })
    }
}

/// The time `age` before `now`, or the start of the clock.
pub(crate) fn ago(now: Instant, age: Duration) -> Instant {
    Instant::default() + now.since(Instant::default()).saturating_sub(age)
}

/// A notice that concerns one zone.
#[derive(Debug)]
struct ZoneNotice {
    notice: Option<Notice>,
    zone: ZonePath,
}

impl ZoneNotice {
    fn none() -> Self {
        Self { notice: None, zone: ZonePath::root() }
    }

    /// Begins the notice for a zone. An unfinished one is widened to a zone that contains both.
    fn begin(&mut self, zone: &ZonePath, since: Instant, repeats: u32, now: Instant) {
        let depth = if self.notice.is_some() { self.zone.common_depth(zone) } else { zone.depth() };
        self.notice = Some(Notice::begin(self.notice, since, repeats, now));
        self.zone = zone.ancestor(depth);
    }
}

impl Multicast {
    /// Lets this member read others' histories, and keep one of this kind and age from now on.
    pub(crate) fn keep_history(&mut self, kind: HistoryKind, age_max: Duration, cx: &mut Cx<'_>) {
        let [publishers, subscribers] = NOTICE_TOPICS.map(|text| {
            let topic = TopicId::of_text(text, cx.crypto);
            cx.members.name_text(topic, text);
            self.subscriptions.divert(topic, InternalConsumer::History);
            self.skip_stale(topic);
            topic
        });
        self.history = Some(Box::new(Notices {
            kind,
            age_max,
            started: cx.now,
            last_sent: None,
            first_sent: None,
            bytes_sent: 0,
            notices_left: NOTICES_PER_ROUND,
            absence: Absence::default(),
            checked: (0, BTreeSet::new()),
            closed: VecDeque::new(),
            zones: Zones::default(),
            offer: ZoneNotice::none(),
            zone_missed: ZoneNotice::none(),
            search: None,
            sought: None,
            publishers,
            subscribers,
        }));
    }

    /// Notes that the history outlives this process, and offers what earlier ones have left in it.
    pub(crate) fn restore_history(&mut self, has_earlier: bool, now: Instant) {
        let Some(history) = self.history.as_deref_mut() else { return };
        history.kind = HistoryKind::Durable;
        if has_earlier {
            history.kind = HistoryKind::Restored;
            history.last_sent = Some(history.started);
            history.first_sent = Some(Instant::default());
            history.offer.begin(&ZonePath::root(), history.started, REPEATS, now);
        }
    }

    pub(super) fn history_kind(&self) -> HistoryKind {
        self.history.as_ref().map_or(HistoryKind::None, |history| history.kind)
    }

    /// The topics of notices to publishers and to subscribers, if this member takes part.
    pub(crate) fn history_topics(&self) -> Option<[TopicId; 2]> {
        self.history.as_ref().map(|it| [it.publishers, it.subscribers])
    }

    /// Whether this member has subscriptions that a history may serve.
    pub(crate) fn reads_histories(&self) -> bool {
        self.history.as_ref().is_some_and(|it| self.subscriptions.contains(it.subscribers))
    }

    /// Whether this member was absent so lately that a stream's first packets may be lost.
    pub(super) fn was_absent(&self, now: Instant) -> bool {
        self.history.as_ref().is_some_and(|it| it.absence.recent(now).is_some())
    }

    /// Since when this member has been out of touch with its region, if it is.
    pub(crate) fn absent_since(&self, now: Instant) -> Option<Instant> {
        self.history.as_ref()?.absence.current(now)
    }

    /// Whether this member uses histories, and a topic is the application's, with no recovery of
    /// its own.
    pub(super) fn is_historic(&self, topic: TopicId, members: &Members) -> bool {
        self.history.is_some()
            && !self.skips_stale(topic)
            && !self.is_layer(topic.plain())
            && members.text(topic).is_none_or(|it| !it.starts_with(INNER))
    }

    /// Whether this member's packets on a topic go into its history.
    pub(super) fn is_recorded(&self, topic: TopicId) -> bool {
        self.history_kind() != HistoryKind::None
            && self.senders.get(topic).is_some_and(|sender| sender.stamper.is_some())
    }

    /// The gap for packets that gossip will not bring.
    pub(super) fn missing(&self, id: StreamId, from: u64, packets: u64, cx: &Cx<'_>) -> Gap {
        let is_recoverable = self.is_historic(id.topic, cx.members);
        Gap { is_recoverable, ..Gap::new(id, Sequence(from), packets) }
    }

    /// Hands a burst of this member's own packets to the host.
    pub(super) fn record(&mut self, stream: StreamId, runs: Vec<Run>, cx: &mut Cx<'_>) {
        let Some(history) = self.history.as_deref_mut() else { return };
        if history.kind != HistoryKind::None && !runs.is_empty() {
            history.last_sent = Some(cx.now);
            history.first_sent.get_or_insert(cx.now);
            let bytes = runs.iter().map(|run| run.content.len()).sum();
            history.bytes_sent = history.bytes_sent.saturating_add(bytes);
            let text = cx.members.text(stream.topic).cloned();
            let sent = Box::new(SentRuns { stream, text, runs });
            cx.deliveries.emit_history(HistoryEvent::Sent(sent));
        }
    }

    /// Notes records that the host has made by itself, and offers those of the last `offered`.
    pub(crate) fn note_recorded(&mut self, offered: Option<Duration>, now: Instant) {
        let Some(history) = self.history.as_deref_mut() else { return };
        history.last_sent = Some(now);
        // Gossip knows nothing of these records, so no zone may be left to it.
        history.first_sent = Some(Instant::default());
        if let Some(age) = offered {
            history.offer.begin(&ZonePath::root(), ago(now, age), REPEATS, now);
        }
    }

    pub(crate) fn find_publishers(&mut self, age: Duration, now: Instant) {
        if let Some(Notices { search, sought, .. }) = self.history.as_deref_mut() {
            let earlier = sought.map(|(began, reach)| now.since(began).saturating_add(reach));
            *sought =
                Some((now, age.max(earlier.filter(|_| search.is_some()).unwrap_or_default())));
            *search = Some(Notice::begin(*search, now, REPEATS, now));
        }
    }

    /// Has a publisher's history checked at its first packet around an absence of this member,
    /// which may come long before its offer.
    pub(super) fn check_after_absence(&mut self, publisher: MemberId, cx: &mut Cx<'_>) {
        let Some(Notices { absence, checked, .. }) = self.history.as_deref_mut() else { return };
        let Some((number, since)) = absence.recent(cx.now) else { return };
        if checked.0 != number {
            *checked = (number, BTreeSet::new());
        }
        if publisher != self.own && checked.1.len() < PUBLISHERS_MAX && checked.1.insert(publisher)
        {
            let age = Some(cx.now.since(since));
            cx.deliveries.emit_history(HistoryEvent::Offered { publisher, age });
        }
    }

    /// Has the histories checked whose topics no member has named, since a pattern may match them.
    fn check_unnamed(&self, cx: &mut Cx<'_>) {
        let rounds = u32::from(self.config.give_up_rounds_min);
        let mut publishers = BTreeSet::new();
        for stream in self.streams.active() {
            if stream.newest.round() + rounds == self.round
                && stream.assembler.is_none()
                && stream.class == Class::Application
                && self.is_unresolved(stream.id.topic)
            {
                publishers.insert(stream.id.sender);
            }
        }
        let age = Some(self.config.round * (TAIL_ROUNDS + rounds));
        for publisher in publishers {
            cx.deliveries.emit_history(HistoryEvent::Offered { publisher, age });
        }
    }

    pub(super) fn on_member_left(&mut self, member: MemberId) {
        if let Some(history) = &mut self.history {
            history.note_closed(member);
        }
    }

    /// Whether a member has left in an orderly way, or has said that it is about to.
    pub(crate) fn has_closed(&self, member: MemberId) -> bool {
        self.history.as_ref().is_some_and(|history| history.closed.contains(&member))
    }

    /// Asks this publisher's subscribers to read now what they still lack.
    pub(crate) fn announce_closing(&mut self, now: Now, members: &Members) {
        if let Some(history) = self.history.as_deref().filter(|it| it.last_sent.is_some()) {
            self.publish_notice(history.subscribers, Body::Closing, now, members);
        }
    }

    /// Answers a subscriber that has [asked](HistoryEvent::Asked).
    pub(crate) fn offer_history(subscriber: MemberId, age: Duration, cx: &mut Cx<'_>) {
        if let Some(to) = cx.members.address_of(subscriber) {
            let offer = Body::Offer { age: Some(age), zone: ZonePath::root() };
            cx.outbox.send(to, &[Frame::History(HistoryMessage(offer))]);
        }
    }

    fn publish_notice(&mut self, topic: TopicId, body: Body, now: Now, members: &Members) {
        let mut bytes = Vec::new();
        HistoryMessage(body).encode(&mut bytes);
        self.publish(topic, bytes.into(), now, members);
    }

    fn encoded_interest(&self) -> Vec<u8> {
        match self.interest().encode(usize::MAX) {
            Some(Value::Bytes(bytes)) => bytes.to_vec(),
            _ => Vec::new(),
        }
    }

    /// Sends the notices that are due. Returns whether this member's subscriptions have changed.
    pub(crate) fn on_history_round(
        &mut self,
        round: u32,
        contact: Contact,
        date: Now,
        cx: &mut Cx<'_>,
    ) -> bool {
        let Some(history) = self.history.as_deref() else { return false };
        let (publishers, subscribers, now) = (history.publishers, history.subscribers, cx.now);
        let kept = history.age_max.saturating_add(GAPS_KEPT);
        let has_log = history.last_sent.is_some_and(|last| now.since(last) < kept);
        let has_subscribed = self.has_subscribed(cx);
        let has_changed =
            self.follow(publishers, has_log, cx) | self.follow(subscribers, has_subscribed, cx);
        let Some(history) = self.history.as_deref_mut() else { return false };
        history.notices_left = NOTICES_PER_ROUND;
        if let Some(since) =
            history.absence.on_round(contact, cx.members.count(), round < TAIL_ROUNDS, now)
        {
            history.offer.begin(&ZonePath::root(), since, REPEATS, now);
        }
        // In a pair, the other member's death looks the same.
        if contact == Contact::Lost && cx.members.count() > 2 {
            history.zones.reset(now);
        }
        for to in history.zones.probes(self.config.round, now) {
            cx.outbox.ask(to, &[Frame::Probe(ZONE_PROBE)]);
        }
        history
            .sought
            .take_if(|(began, _)| now.since(*began) > history.age_max && history.search.is_none());
        let sought = history.sought.map(|(began, reach)| now.since(began).saturating_add(reach));
        let missed = Notice::poll(&mut history.absence.notice, now);
        let missed = missed.max(Notice::poll(&mut history.search, now)).filter(|_| has_subscribed);
        let missed = missed.map(|age| age.max(sought.unwrap_or_default()));
        let zone_missed = history.poll_zone_missed(now).map(|notice| (publishers, notice));
        let offer = history.poll_offer(now).map(|offer| (subscribers, offer));
        let missed =
            missed.map(|age| (publishers, Body::Missed { age, interest: self.encoded_interest() }));
        for (topic, body) in [missed, zone_missed, offer].into_iter().flatten() {
            self.publish_notice(topic, body, date, cx.members);
        }
        self.check_unnamed(cx);
        has_changed
    }

    /// Subscribes to one of the topics of notices, or ends that. Returns whether this is a change.
    fn follow(&mut self, topic: TopicId, is_wanted: bool, cx: &mut Cx<'_>) -> bool {
        let has_changed = self.subscriptions.contains(topic) != is_wanted;
        if has_changed && is_wanted {
            self.subscribe(topic, Start::Live, cx);
        } else if has_changed {
            self.unsubscribe(topic, cx);
        }
        has_changed
    }

    /// Sets the zones beside this member's path for a period.
    pub(crate) fn watch_zones(&mut self, siblings: Vec<Sibling<'_>>, period: Range<Instant>) {
        if let Some(history) = self.history.as_deref_mut() {
            history.zones.update(siblings, self.round < TAIL_ROUNDS, period);
        }
    }

    /// Notes that a member of `region` has answered a probe of its zone. `own` is this member's.
    pub(crate) fn on_zone_answer(&mut self, region: &ZonePath, own: &ZonePath, now: Instant) {
        if let Some(history) = self.history.as_deref_mut()
            && let Some((depth, since)) = history.zones.on_answer(region, now)
        {
            history.zone_missed.begin(&own.ancestor(depth), since, REPEATS, now);
        }
    }

    /// Handles a notice from a frame or a topic. `region` is this member's.
    pub(crate) fn on_history(
        &mut self,
        from: MemberId,
        HistoryMessage(body): HistoryMessage,
        region: &ZonePath,
        cx: &mut Cx<'_>,
    ) {
        let Some(history) = self.history.as_deref_mut() else { return };
        // A notice may have waited for as long as a topic's last packets are kept.
        let margin = self.config.round * TAIL_ROUNDS;
        match body {
            Body::Missed { age, interest } if take_one(&mut history.notices_left) => {
                let asked = Asked { subscriber: from, age: age + margin, interest };
                cx.deliveries.emit_history(HistoryEvent::Asked(asked));
            }
            Body::ZoneMissed { age, ended, zone }
                if !region.is_within(&zone)
                    && !history.is_left_to_gossip(ago(cx.now, ended), margin / 2) =>
            {
                // The zone repeats its notice. One repetition here merges those of several zones.
                history.offer.begin(&zone, ago(cx.now, age + margin), 1, cx.now);
            }
            Body::Offer { age, zone } if region.is_within(&zone) => {
                history.closed.retain(|closed| *closed != from);
                let age = age.map(|age| age + margin);
                cx.deliveries.emit_history(HistoryEvent::Offered { publisher: from, age });
            }
            Body::Closing => {
                history.note_closed(from);
                let mut streams = self.streams.active().filter(|it| it.id.sender == from);
                if streams.any(|it| it.class == Class::Application && it.window.has_undelivered()) {
                    let age = Some(margin);
                    cx.deliveries.emit_history(HistoryEvent::Offered { publisher: from, age });
                }
            }
            Body::Missed { .. } | Body::ZoneMissed { .. } | Body::Offer { .. } => (),
        }
    }
}
