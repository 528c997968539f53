//! The second tier of repair: a publisher keeps its last packets, and subscribers fetch from it
//! what gossip has missed, as in PGM's transmit window (RFC 3208).
//!
//! ```text
//!  subscriber ── missed: these topics, for 40 s ──▶ all with a history    after an absence
//!             ◀── offer ─────────────────────────── those that have sent any
//!             ── list: these topics, for 40 s ────▶ publisher
//!             ◀── pages: packets 5 to 9 of a, … ───
//!             ── fetch: packets 7 to 9 of a ──────▶                       also for any late hole
//!             ◀── repairs; gone: all below 8 ──────
//! ```
//!
//! A publisher that was absent makes its offer to all subscribers. Between zones, representatives
//! notice an absence for their zone. Members with a history subscribe to one internal topic, and
//! members with subscriptions to another, so these notices reach only zones that they concern.
//!
//! Invariants: the history stays within its bytes and its age; a publisher serves a bounded number
//! of bytes per round, and waits for nobody; a subscriber has one call per publisher at a time.

mod absence;
mod call;
mod fetch;
mod list;
mod log;
mod progress;
mod serve;

use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::ops::Range;
use core::time::Duration;

use spinglass_summary::Value;

use self::absence::{ABSENCE_MIN, Absence, Notice, REPEATS, Zones};
pub(crate) use self::absence::{Contact, Sibling};
use self::call::Source;
use self::log::Log;
pub(crate) use self::log::SentRun;
pub(super) use self::progress::{Fetching, Progress};
use self::serve::Budget;
pub(crate) use self::serve::MayRead;
use super::receiving::delivery::Layer;
use super::retention::held::HeldRun;
use super::retention::keep::TAIL_ROUNDS;
use super::sending::sender::Burst;
use super::{Cx, Multicast};
use crate::config::Start;
use crate::id::{MemberId, StreamId, TopicId};
use crate::interest::pattern::INNER;
use crate::table::{Table, ZonePath};
use crate::time::Instant;
use crate::wire::frame::types::Frame;
use crate::wire::multicast::history::Body;
pub use crate::wire::multicast::history::HistoryMessage;
use crate::wire::origin::Peer;

/// The topics of notices to the members with a history, and to those with subscriptions.
const PUBLISHERS: &str = "&history/publishers";
const SUBSCRIBERS: &str = "&history/subscribers";
/// The number of the probes by which zones are watched.
pub(crate) const ZONE_PROBE: u64 = u64::MAX - 1;

/// Information for the application's layer that its events have no field for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum HistoryEvent {
    /// The following messages were published at least this long ago. Zero ends that.
    Delayed(Duration),
    /// A publisher that has reported a loss has this name.
    Named(MemberId, Box<str>),
    /// This publisher has messages in its history that the member may want.
    Offered(MemberId),
}

/// A member's own history, and its reading of others'.
#[derive(Debug)]
pub(super) struct History {
    log: Log,
    age_max: Duration,
    budget: Budget,
    sources: BTreeMap<MemberId, Source>,
    contact: Contact,
    /// The last time at which this member was paused, or out of touch with its whole region.
    isolated: Instant,
    /// Whether all members of the fleet answer calls.
    is_universal: bool,
    absence: Absence,
    zones: Zones,
    /// This publisher's offer to all subscribers of a zone.
    offer: (Option<Notice>, ZonePath),
    /// The notice that one of this member's zones has missed packets.
    zone_missed: (Option<Notice>, ZonePath),
    /// The search for publishers on behalf of subscribers that begin in the past.
    search: Option<Notice>,
    /// When the last search began, and how far it reached back. Those that were out of reach then
    /// must still be found, so later notices reach as far.
    sought: Option<(Instant, Duration)>,
    publishers: TopicId,
    subscribers: TopicId,
}

impl History {
    pub(super) fn is_calling(&self, publisher: MemberId) -> bool {
        self.sources.get(&publisher).is_some_and(Source::is_calling)
    }
}

/// The time `age` before `now`, or the start of the clock.
pub(crate) fn ago(now: Instant, age: Duration) -> Instant {
    Instant::default() + now.since(Instant::default()).saturating_sub(age)
}

fn send(to: SocketAddr, body: Body, cx: &mut Cx<'_>) {
    let asks = matches!(body, Body::List { .. } | Body::Fetch { .. });
    let frames = &[Frame::History(HistoryMessage(body))];
    if asks { cx.outbox.ask(to, frames) } else { cx.outbox.send(to, frames) }
}

/// Begins a notice for a zone. An unfinished one is widened to a zone that contains both.
fn notify(
    notice: &mut (Option<Notice>, ZonePath),
    zone: ZonePath,
    since: (Instant, u32),
    now: Instant,
) {
    let depth = if notice.0.is_some() { notice.1.common_depth(&zone) } else { zone.depth() };
    *notice = (Some(Notice::begin(notice.0, since, now)), zone.ancestor(depth));
}

impl Multicast {
    /// Lets this member read others' histories, and keep one within these limits from now on.
    pub(crate) fn keep_history(&mut self, bytes_max: usize, age_max: Duration, cx: &mut Cx<'_>) {
        let [publishers, subscribers] = [PUBLISHERS, SUBSCRIBERS].map(|text| {
            let topic = TopicId::of_text(text, cx.crypto);
            cx.members.name_text(topic, text);
            self.layers.insert(topic, Layer::History);
            self.skip_stale(topic);
            topic
        });
        let history = self.history.get_or_insert_with(|| {
            Box::new(History {
                log: Log::default(),
                age_max,
                budget: Budget::default(),
                sources: BTreeMap::new(),
                contact: Contact::Good,
                isolated: Instant::default(),
                is_universal: false,
                absence: Absence::default(),
                zones: Zones::default(),
                offer: (None, ZonePath::root()),
                zone_missed: (None, ZonePath::root()),
                search: None,
                sought: None,
                publishers,
                subscribers,
            })
        });
        (history.log, history.age_max) = (Log::new(bytes_max), age_max);
    }

    /// Forgets the packets of an earlier incarnation.
    pub(super) fn clear_history(&mut self) {
        self.history.iter_mut().for_each(|it| it.log = Log::new(it.log.bytes_max()));
    }

    /// The topics of notices to publishers and to subscribers, if this member takes part.
    pub(crate) fn history_topics(&self) -> Option<[TopicId; 2]> {
        self.history.as_ref().map(|it| [it.publishers, it.subscribers])
    }

    /// Whether this member has subscriptions that a history may serve.
    pub(crate) fn reads_histories(&self) -> bool {
        self.history.as_ref().is_some_and(|it| self.subscriptions.contains_key(&it.subscribers))
    }

    /// Whether this member was absent so lately that a stream's first packets may be lost.
    pub(super) fn was_absent(&self, now: Instant) -> bool {
        self.history.as_ref().is_some_and(|it| it.absence.recent(now).is_some())
    }

    /// Whether a topic has no recovery of its own, as far as its id shows.
    pub(super) fn has_history_topic(&self, topic: TopicId) -> bool {
        !self.skips_stale(topic) && !self.layers.contains_key(&topic.plain())
    }

    /// Whether a topic is the application's, and so belongs in histories.
    pub(super) fn is_historic(&self, topic: TopicId, cx: &Cx<'_>) -> bool {
        self.has_history_topic(topic)
            && cx.members.text(topic).is_none_or(|it| !it.starts_with(INNER))
    }

    /// Adds a burst of this member's own packets to its history.
    pub(super) fn record(&mut self, topic: TopicId, burst: &Burst, cx: &Cx<'_>) {
        if self.history.as_ref().is_some_and(|it| it.log.bytes_max() > 0)
            && self.is_historic(topic, cx)
            && let Some(history) = self.history.as_deref_mut()
        {
            let (text, pool) =
                (cx.members.text(topic), &mut self.runs.get_or_insert_default().pool);
            let mut starts = burst.starts.iter().copied();
            for run in &burst.runs {
                let starts = starts.by_ref().take(run.packets());
                history.log.push((topic, text), (run.clone(), starts), cx.now, pool);
            }
        }
    }

    pub(crate) fn sent_since(&self, from: Instant) -> impl Iterator<Item = SentRun<'_>> {
        self.history.iter().flat_map(move |history| history.log.since(from))
    }

    /// The number of this member's first packet on a topic that was sent at this time or later, if
    /// its history shows that.
    pub(super) fn first_recorded_since(&self, topic: TopicId, time: Instant) -> Option<u64> {
        self.history.as_ref()?.log.first_since(topic, time)
    }

    pub(crate) fn find_publishers(&mut self, age: Duration, now: Instant) {
        if let Some(History { search, sought, .. }) = self.history.as_deref_mut() {
            let earlier = sought.map(|(began, reach)| now.since(began).saturating_add(reach));
            *sought =
                Some((now, age.max(earlier.filter(|_| search.is_some()).unwrap_or_default())));
            *search = Some(Notice::begin(*search, (now, REPEATS), now));
        }
    }

    /// The run of this member's history that has a packet, or else the next one above it.
    pub(super) fn recorded(&self, id: &StreamId, sequence: u64) -> Option<&HeldRun> {
        let history = self.history.as_ref().filter(|_| *id == self.own_id(id.topic))?;
        history.log.run_of(id.topic, sequence)
    }

    pub(super) fn history_bytes(&self) -> usize {
        self.history.as_ref().map_or(0, |it| it.log.bytes())
    }

    fn encoded_interest(&self) -> Vec<u8> {
        match self.interest().encode(usize::MAX) {
            Some(Value::Bytes(bytes)) => bytes.to_vec(),
            _ => Vec::new(),
        }
    }

    /// Runs before holes are given up. Returns whether this member's subscriptions have changed.
    pub(crate) fn on_history_round(
        &mut self,
        round: u32,
        contact: Contact,
        cx: &mut Cx<'_>,
    ) -> bool {
        let Some(history) = self.history.as_deref() else { return false };
        let ([publishers, subscribers], now) = ([history.publishers, history.subscribers], cx.now);
        let (has_log, has_subscribed) = (!history.log.is_empty(), self.has_subscribed(cx));
        let has_changed =
            self.follow(publishers, has_log, cx) | self.follow(subscribers, has_subscribed, cx);
        let has_spare_capacity =
            self.pace.overload.reasons(now) == 0 && !self.pace.was_held_lately();
        let Some(history) = self.history.as_deref_mut() else { return false };
        history.budget = Budget::new(has_spare_capacity);
        if has_log {
            history.log.expire(history.age_max, now, &mut self.runs.get_or_insert_default().pool);
        }
        if let Some(since) =
            history.absence.on_round(contact, (cx.members.count(), round < TAIL_ROUNDS), now)
        {
            notify(&mut history.offer, ZonePath::root(), (since, REPEATS), now);
        }
        // In a pair, the other member's death looks the same.
        history.contact = if cx.members.count() > 2 { contact } else { Contact::Good };
        let was_paused = self.config.round * round.saturating_sub(self.round) >= ABSENCE_MIN;
        if was_paused || matches!(history.contact, Contact::Lost | Contact::Removed) {
            history.isolated = now;
        }
        if history.contact == Contact::Lost {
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
        let zone_missed = Notice::poll(&mut history.zone_missed.0, now)
            .map(|age| (publishers, Body::ZoneMissed { age, zone: history.zone_missed.1.clone() }));
        let offer = Notice::poll(&mut history.offer.0, now)
            .filter(|age| history.log.has_sent_since(ago(now, *age)))
            .map(|age| (subscribers, Body::Offer { age, zone: history.offer.1.clone() }));
        let missed =
            missed.map(|age| (publishers, Body::Missed { age, interest: self.encoded_interest() }));
        for (topic, body) in [missed, zone_missed, offer].into_iter().flatten() {
            let mut bytes = Vec::new();
            HistoryMessage(body).encode(&mut bytes);
            self.publish(topic, bytes.into(), now);
        }
        self.list_unnamed(cx);
        self.call_on_round(round, cx);
        has_changed
    }

    /// Subscribes to one of the topics of notices, or ends that. Returns whether this is a change.
    fn follow(&mut self, topic: TopicId, is_wanted: bool, cx: &mut Cx<'_>) -> bool {
        let has_changed = self.subscriptions.contains_key(&topic) != is_wanted;
        if has_changed && is_wanted {
            self.subscribe(topic, Start::Live, cx);
        } else if has_changed {
            self.unsubscribe(topic, cx);
        }
        has_changed
    }

    /// Sets the zones beside this member's path for a period, and whether all have histories.
    pub(crate) fn watch_zones(
        &mut self,
        siblings: Vec<Sibling<'_>>,
        is_universal: bool,
        period: Range<Instant>,
    ) {
        if let Some(history) = self.history.as_deref_mut() {
            history.is_universal = is_universal;
            history.zones.update(siblings, self.round < TAIL_ROUNDS, period);
        }
    }

    /// Notes that a member of `region` has answered a probe of its zone. `own` is this member's.
    pub(crate) fn on_zone_answer(&mut self, region: &ZonePath, own: &ZonePath, now: Instant) {
        if let Some(history) = self.history.as_deref_mut()
            && let Some((depth, since)) = history.zones.on_answer(region, now)
        {
            notify(&mut history.zone_missed, own.ancestor(depth), (since, REPEATS), now);
        }
    }

    /// Handles a message from a frame or a topic. `table` is this member's. `may_read` answers for
    /// the sender and for this member. Returns the topics whose streams have got new holes.
    pub(crate) fn on_history(
        &mut self,
        from: &Peer,
        HistoryMessage(body): HistoryMessage,
        table: &Table,
        [they_may_read, may_read]: [MayRead<'_>; 2],
        cx: &mut Cx<'_>,
    ) -> Vec<TopicId> {
        let Some(history) = self.history.as_deref_mut() else { return Vec::new() };
        let region = table.region();
        let is_answer = matches!(body, Body::Offer { .. } | Body::Page { .. } | Body::Gone { .. });
        if !is_answer && !history.budget.admit() {
            return Vec::new();
        }
        // A notice may have waited for as long as a topic's last packets are kept.
        let since = |age| ago(cx.now, age + self.config.round * TAIL_ROUNDS);
        match body {
            Body::Missed { age, interest } => {
                if self.has_sent_for((&interest, since(age)), they_may_read) {
                    send(from.address, Body::Offer { age, zone: ZonePath::root() }, cx);
                }
            }
            Body::ZoneMissed { age, zone } if !region.is_within(&zone) => {
                // The zone repeats its notice. One repetition here merges those of several zones.
                notify(&mut history.offer, zone, (since(age), 1), cx.now);
            }
            Body::Offer { age, zone } if region.is_within(&zone) => {
                cx.deliveries.emit_history(HistoryEvent::Offered(from.id));
                self.list_since(from.id, since(age), cx);
            }
            Body::ZoneMissed { .. } | Body::Offer { .. } => (),
            Body::List { call, age, cursor, interest } => {
                self.on_list(from, (call, age, cursor), (&interest, they_may_read), cx);
            }
            Body::Page { call, incarnation, cursor, next, entries } => {
                return self.on_page(
                    (from.id, incarnation),
                    (call, cursor, next),
                    entries,
                    may_read,
                    cx,
                );
            }
            Body::Fetch { incarnation, ranges } => {
                let name = table.own_row().map_or("", |row| row.name());
                self.on_fetch(from, (incarnation, ranges), (they_may_read, name), cx);
            }
            Body::Gone { incarnation, name, ranges } => {
                self.on_gone((from.id, incarnation), name, ranges, cx);
            }
        }
        Vec::new()
    }

    pub(super) fn check_history(&self) {
        self.history.iter().for_each(|history| history.log.check_invariants());
    }
}
