//! Finds the packet at which a subscription begins in a stream.
//!
//! Sequence numbers do not show whether packets predate the subscription or were lost in an outage.
//! So a subscriber that meets a stream in the middle asks the sender, and delays delivery for that
//! round trip. Packets are still forwarded at once.
//!
//! ```text
//!  subscriber ── request: "which was your next packet 40 s ago?" ──▶ sender
//!             ◀── response: "packet 17" ──────────────────────────── sender
//! ```
//!
//! The missed packets are fetched if others may still hold them, and otherwise reported as a gap.
//! Without a response, as from a dead sender, delivery starts without a gap, and the host is asked
//! to check the sender's history. It is also asked after a late response, since a request that was
//! delayed names too late a time.

mod send_log;

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;
use core::time::Duration;

pub(in crate::multicast) use self::send_log::SendLog;
use crate::event::Event;
use crate::id::{MemberId, Sequence, StreamId, TopicId};
use crate::interest::pattern::Pattern;
use crate::interest::share::{Rating, Sieve};
use crate::multicast::history::{HistoryEvent, ago};
use crate::multicast::receiving::deliver::emit_gap;
use crate::multicast::receiving::delivery::Consumer;
use crate::multicast::repair::patience::round_trip_to;
use crate::multicast::repair::request_backoff::is_local;
use crate::multicast::retention::keep::{KEPT_GIVE_UP_ROUNDS, TAIL_ROUNDS};
use crate::multicast::streams::positions::Position as IdlePosition;
use crate::multicast::streams::stream::Stream;
use crate::multicast::{Cx, Multicast, PacketHeader};
use crate::time::Instant;
use crate::timer::Timer;
use crate::transport::RTT_INITIAL;
pub(crate) use crate::wire::multicast::position::Position;
use crate::wire::origin::Peer;

/// On a topic with a history, a subscription begins this long before it is made, which covers
/// errors in the time that requests take.
pub const START_MARGIN: Duration = Duration::from_millis(300);
/// On other topics, messages published at least this long after a subscription began must be
/// delivered or reported as lost.
const OWED_AFTER: Duration = Duration::from_secs(1);
/// The time for a subscription to become known in its region. Until then it is normal to join a
/// stream in the middle.
const KNOWN_IN_REGION: Duration = Duration::from_secs(3);
/// The time for a subscription to become known in all regions.
pub const KNOWN_EVERYWHERE: Duration = Duration::from_secs(10);
/// If a topic has more subscribers than this, only a random sample of this size asks the sender for
/// its start position.
const REQUESTERS_MAX: usize = 128;
/// A retry of a start position request waits `1 / BACKOFF_PART` of the time since the first
/// request.
const BACKOFF_PART: u32 = 3;
/// Maximum number of packets scanned for one that is in a subscriber's sample. A longer range is
/// assumed to contain one.
const SCAN_PACKETS_MAX: u64 = 4096;
/// More missed packets than this are reported without an attempt to fetch them.
const FETCH_PACKETS_MAX: u64 = 1024;

/// The time and the round in which a subscription began.
type Since = (Instant, u32);

/// The start times of subscriptions, and the streams that wait for their sender to report where
/// delivery should start.
#[derive(Debug, Default)]
pub(in crate::multicast) struct Starts {
    topics: BTreeMap<TopicId, Since>,
    patterns: BTreeMap<Pattern, Since>,
    /// The maximum ages of subscriptions, by their topic or pattern.
    ages: BTreeMap<String, Duration>,
    /// Topics whose subscribers do not wait for the repair of packets lost in an outage.
    pub(in crate::multicast) skipping: BTreeSet<TopicId>,
    /// The streams whose delivery waits for the sender to report their start position.
    pending: BTreeMap<StreamId, Pending>,
}

/// The point at which the delivery of a stream starts or resumes.
#[derive(Debug)]
pub(in crate::multicast) struct StartPoint {
    /// The packets that are skipped unless they were published after the subscription took effect.
    /// Delivery can start at their end.
    pub(in crate::multicast) skipped: Range<u64>,
    /// The first sequence number to deliver to subscribers that want only new messages.
    pub(in crate::multicast) live: u64,
    /// Whether retained messages are delivered before the packet `live`.
    pub(in crate::multicast) is_buffered: bool,
}

#[derive(Debug)]
struct Pending {
    point: StartPoint,
    owed_since: Instant,
    /// Whether packets from before that time may have arrived, which are not delivered.
    may_be_early: bool,
    /// Attempts so far to get the start position from the sender: at most one per round, and two
    /// per round trip.
    attempts: u32,
    /// The attempt count at which the next request is actually sent; on non-local paths, requests
    /// back off.
    next_request: u32,
    /// When this member last attempted to get the stream's start position from its sender.
    requested: Instant,
    /// After this time, a response may be to a request that took longer than its age allows for.
    trusted_until: Instant,
}

impl Multicast {
    /// Records the start or the end of a subscription by name.
    pub(in crate::multicast) fn track_topic(&mut self, topic: TopicId, now: Instant) {
        let is_active = self.subscriptions.fraction(topic) != Rating::NONE;
        track(&mut self.starts.get_or_insert_default().topics, topic, is_active, (now, self.round));
    }

    /// Records the start or the end of a subscription by pattern.
    pub(in crate::multicast) fn track_pattern(
        &mut self,
        pattern: &Pattern,
        fraction: Rating,
        now: Instant,
    ) {
        let patterns = &mut self.starts.get_or_insert_default().patterns;
        track(patterns, pattern.clone(), fraction > Rating::NONE, (now, self.round));
    }

    /// Whether a stream's delivery waits for its sender to report the start position.
    pub(in crate::multicast) fn is_starting(&self, id: &StreamId) -> bool {
        self.starts.as_ref().is_some_and(|starts| starts.pending.contains_key(id))
    }

    /// Starts the delivery of a stream, after asking its sender if packets may have been missed.
    pub(in crate::multicast) fn start_at(
        &mut self,
        id: StreamId,
        mut point: StartPoint,
        cx: &mut Cx<'_>,
    ) {
        let Some(stream) = self.streams.get_mut(&id) else { return };
        point.skipped.start = point.skipped.start.max(stream.start.floor()).min(point.skipped.end);
        if let Some(position) = stream.start.take_resumption() {
            return self.finish_start(id, &point, position.next, cx);
        }
        let (is_fresh, exact) = (stream.start.is_fresh(), self.exact_start(id, cx));
        let exact = exact.filter(|_| !point.is_buffered);
        // A stream's last packets are offered for a tail's time, and name those of another.
        let tails = 2 * TAIL_ROUNDS * self.config.round;
        let may_be_early = !is_fresh && exact.is_some_and(|start| cx.now.since(start) <= tails);
        let owed_since = exact.or_else(|| self.owed_since(id, cx));
        if let Some(stream) = self.streams.get_mut(&id).filter(|_| owed_since.is_some()) {
            stream.start.set_owed_from(point.live);
        }
        let Some(owed_since) =
            owed_since.filter(|_| may_be_early || self.should_ask(id, &point, cx))
        else {
            return self.finish_start(id, &point, u64::MAX, cx);
        };
        // Only the least time that a response takes is surely no delay of the request. An estimate
        // from other paths may be far longer.
        let measured = cx.members.address_of(id.sender).and_then(|address| cx.paths.rtt(address));
        let way_back = measured.map_or(Duration::ZERO, |rtt| rtt.min() / 2);
        let transit = if may_be_early { round_trip_to(id.sender, cx) / 2 } else { Duration::ZERO };
        let pending = Pending {
            point,
            owed_since,
            may_be_early,
            attempts: 0,
            next_request: 0,
            requested: cx.now,
            trusted_until: cx.now + transit + way_back + START_MARGIN,
        };
        let starts = self.starts.get_or_insert_default();
        starts.pending.entry(id).or_insert(pending).request(id, cx);
    }

    /// Decides where delivery starts when a packet, `age` rounds old, arrives on a stream whose
    /// earlier packets were all too old to deliver.
    pub(in crate::multicast) fn start_after_old(
        &mut self,
        header: &PacketHeader,
        age: u32,
        cx: &mut Cx<'_>,
    ) {
        let PacketHeader { stream: id, sequence: Sequence(sequence), recent, .. } = *header;
        let Some(stream) = self.streams.get(&id).filter(|it| it.assembler.is_some()) else {
            return;
        };
        let live = match age > TAIL_ROUNDS {
            true => sequence.saturating_add(1),
            false => sequence.saturating_sub(recent.into()),
        };
        let skipped = stream.window.high()..stream.window.high();
        self.start_at(id, StartPoint { skipped, live, is_buffered: false }, cx);
    }

    /// The time at which the subscription to a stream begins, if its topic has a history. A
    /// gateway's passive patterns replace each other, so their starts are not its clients'.
    fn exact_start(&self, id: StreamId, cx: &Cx<'_>) -> Option<Instant> {
        self.is_historic(id.topic, cx.members).then_some(())?;
        let (since, text) =
            (self.subscribed_since(id.topic.plain(), cx)?, cx.members.text(id.topic));
        let mut passive = self.patterns().filter(|(_, fraction)| *fraction == Rating::PASSIVE);
        let has_gateway = passive.any(|(pattern, _)| text.is_some_and(|it| pattern.matches(it)));
        (!has_gateway).then(|| ago(since, START_MARGIN))
    }

    pub(crate) fn limit_age(&mut self, filter: &str, age: Option<Duration>) {
        let ages = &mut self.starts.get_or_insert_default().ages;
        match age {
            Some(age) => ages.insert(filter.into(), age),
            None => ages.remove(filter),
        };
    }

    /// Without a history, the time from which a stream's packets must be delivered or reported as
    /// lost; `None` until its sender must know of the subscription.
    fn owed_since(&self, id: StreamId, cx: &Cx<'_>) -> Option<Instant> {
        let (starts, topic) = (self.starts.as_ref()?, id.topic.plain());
        let since = self.subscribed_since(topic, cx)?;
        let known = if cx.members.is_near(id.sender) { KNOWN_IN_REGION } else { KNOWN_EVERYWHERE };
        let wants_gaps = matches!(self.consumer(topic), Consumer::Application)
            && !starts.skipping.contains(&topic);
        (wants_gaps && cx.now >= since + known).then_some(since + OWED_AFTER)
    }

    /// The start of the oldest subscription to a topic.
    pub(in crate::multicast) fn subscribed_since(
        &self,
        topic: TopicId,
        cx: &Cx<'_>,
    ) -> Option<Instant> {
        let matches = |it: &Pattern| cx.members.text(topic).is_some_and(|text| it.matches(text));
        self.starts.as_ref()?.since(topic, matches).map(|(since, _)| since)
    }

    /// The starts of the subscriptions that histories serve.
    fn subscription_starts(&self, cx: &Cx<'_>) -> impl Iterator<Item = Instant> {
        self.starts.iter().flat_map(move |starts| {
            let topics =
                starts.topics.iter().filter(move |(it, _)| self.is_historic(**it, cx.members));
            starts.patterns.values().chain(topics.map(|(_, since)| since)).map(|(since, _)| *since)
        })
    }

    pub(in crate::multicast) fn has_subscribed(&self, cx: &Cx<'_>) -> bool {
        self.subscription_starts(cx).next().is_some()
    }

    /// Whether the application has stayed subscribed since the stream went idle at `idle`. If the
    /// topic's name is unknown, any pattern counts.
    pub(in crate::multicast) fn is_still_subscribed(
        &self,
        id: StreamId,
        idle: IdlePosition,
        cx: &Cx<'_>,
    ) -> bool {
        let topic = id.topic.plain();
        let matches = |it: &Pattern| cx.members.text(topic).is_none_or(|text| it.matches(text));
        let since = self.starts.as_ref().and_then(|starts| starts.since(topic, matches));
        let has_lasted = since.is_some_and(|(_, round)| round <= idle.round);
        idle.fraction > Rating::NONE
            && (has_lasted || self.subscriptions.internal_consumer(topic).is_some())
    }

    /// Whether to ask the sender for the stream's start position: packets may have been missed, and
    /// this member is in the random sample that asks.
    fn should_ask(&mut self, id: StreamId, point: &StartPoint, cx: &mut Cx<'_>) -> bool {
        if !takes_any(&self.sieve(&id, cx), point.skipped.start..point.live) {
            return false;
        }
        let subscribers = cx.members.subscriber_count(id.topic);
        subscribers <= REQUESTERS_MAX
            || self.was_absent(cx.now)
            || self.rng.index(subscribers) < REQUESTERS_MAX
    }

    /// Repeats unanswered start position requests, and starts delivery anyway on streams whose
    /// senders stay silent.
    pub(in crate::multicast) fn retry_starts(&mut self, cx: &mut Cx<'_>) {
        let mut expired = Vec::new();
        for (id, pending) in self.starts.iter_mut().flat_map(|starts| &mut starts.pending) {
            if !pending.is_due(id.sender, cx) {
                continue;
            }
            // A response gets as many attempts as a missing packet, so more of them under loss.
            if pending.attempts < self.repair.plan.give_up_rounds() {
                pending.request(*id, cx);
            } else {
                expired.push(*id);
            }
        }
        for id in expired {
            self.resolve_start(id, u64::MAX, cx);
        }
    }

    /// Answers a request for an earlier position of this member's stream, or starts delivery at the
    /// position in a sender's response.
    pub(crate) fn on_position(&mut self, from: &Peer, message: Position, cx: &mut Cx<'_>) {
        match message {
            Position::Request { stream, age } => {
                let is_own = (stream.sender, stream.incarnation) == (self.own, self.incarnation);
                if is_own && self.repair.ledger.book_position() {
                    let next = self.first_sent_within(stream.topic, age, cx.now);
                    cx.outbox.later(from.address, Position::Response { stream, next }.content());
                }
            }
            Position::Response { stream, next } if stream.sender == from.id => {
                self.resolve_start(stream, next, cx);
            }
            Position::Response { .. } => (),
        }
    }

    pub(in crate::multicast) fn resolve_start(&mut self, id: StreamId, owed: u64, cx: &mut Cx<'_>) {
        if let Some(pending) = self.starts.as_mut().and_then(|it| it.pending.remove(&id)) {
            // A replay that has begun meanwhile asks for the earlier packets.
            if let Some(stream) = self.streams.get_mut(&id)
                && pending.may_be_early
                && !stream.start.is_replayed()
            {
                let quiet = self.config.round * stream.newest.quiet_rounds(self.round);
                let is_early = quiet > cx.now.since(pending.owed_since);
                let estimate = if is_early { stream.window.high() } else { 0 };
                let first = if owed == u64::MAX { estimate } else { owed };
                stream.start.skip_to(first);
            }
            let leaves_out = owed != u64::MAX && owed > pending.point.skipped.start;
            if leaves_out && cx.now > pending.trusted_until && self.exact_start(id, cx).is_some() {
                let offer = HistoryEvent::Offered { publisher: id.sender, age: None };
                cx.deliveries.emit_history(offer);
            }
            self.finish_start(id, &pending.point, owed, cx);
            self.deliver(id, cx);
        }
    }

    /// Sets the start of a stream's delivery so that every packet from `owed` on is fetched or
    /// reported as a gap, however old.
    fn finish_start(&mut self, id: StreamId, point: &StartPoint, owed: u64, cx: &mut Cx<'_>) {
        let consumer = self.consumer(id.topic);
        // If positions were evicted, owed packets may have been delivered already.
        let has_forgotten = self.idle.as_ref().is_some_and(|idle| idle.has_forgotten);
        let reads_histories = self.is_historic(id.topic, cx.members);
        let is_unanswered = owed == u64::MAX && !point.skipped.is_empty();
        if reads_histories
            && is_unanswered
            && takes_any(&self.sieve(&id, cx), point.skipped.clone())
        {
            cx.deliveries.emit_history(HistoryEvent::Offered { publisher: id.sender, age: None });
        }
        let Some(stream) = self.streams.get_mut(&id) else { return };
        let may_fetch = !has_forgotten || stream.start.floor() > 0;
        let owed = owed.max(point.skipped.start);
        if point.is_buffered {
            let until = Sequence(point.live.min(owed));
            cx.deliveries.push(consumer, Event::Kept { stream: id, until });
        }
        stream.start.extend_owed(owed);
        if reads_histories && owed < point.skipped.end {
            stream.take_owed(owed, cx.now, self.round);
        }
        if may_fetch && can_fetch(stream, owed..point.skipped.end) {
            // The packets are about to be released. Backdating makes them overdue, so that a far
            // sender is asked at once, and shortens the wait if they are gone.
            let age = KEPT_GIVE_UP_ROUNDS.saturating_sub(self.config.give_up_rounds_min.into());
            stream.rewind(owed, cx.now, self.round.saturating_sub(age));
            stream.start.extend_back(owed);
            cx.timers.set_earlier(Timer::Solicit, cx.now);
            return;
        }
        stream.start.extend_back(owed.max(point.skipped.end));
        if takes_any(&stream.delivered, owed..point.skipped.end) {
            let packets = point.skipped.end - owed;
            stream.start.on_delivery();
            emit_gap(consumer, self.missing(id, owed, packets, cx), cx);
        }
    }
}

impl Starts {
    /// The age at which a stream's missing packets are given up, if all its subscriptions have one.
    pub(in crate::multicast) fn age_max(&self, id: StreamId, cx: &Cx<'_>) -> Option<Duration> {
        let text = cx.members.text(id.topic).filter(|_| !self.ages.is_empty())?;
        let patterns = self.patterns.keys().filter(|it| it.matches(text)).map(Pattern::as_str);
        let named = self.topics.contains_key(&id.topic.plain()).then_some(&**text);
        let ages = patterns.chain(named).map(|filter| self.ages.get(filter).copied());
        ages.reduce(|one, other| one.zip(other).map(|(one, other)| one.max(other)))?
    }

    /// The start of the oldest subscription to a topic.
    fn since(&self, topic: TopicId, matches: impl Fn(&Pattern) -> bool) -> Option<Since> {
        let patterns = self.patterns.iter().filter(|(it, _)| matches(it)).map(|(_, since)| since);
        patterns.chain(self.topics.get(&topic)).min().copied()
    }
}

impl Pending {
    fn is_due(&self, sender: MemberId, cx: &Cx<'_>) -> bool {
        let measured = cx.members.address_of(sender).and_then(|address| cx.paths.rtt(address));
        let round_trip = match measured {
            None if !cx.members.is_near(sender) => RTT_INITIAL,
            _ => round_trip_to(sender, cx),
        };
        cx.now >= self.requested + round_trip / 2
    }

    fn request(&mut self, stream: StreamId, cx: &mut Cx<'_>) {
        let is_repeated = self.attempts > 0;
        (self.attempts, self.requested) = (self.attempts + 1, cx.now);
        if let Some(sender) = cx.members.address_of(stream.sender)
            && (self.attempts >= self.next_request || is_local(sender, cx))
        {
            self.next_request = self.attempts + self.attempts / BACKOFF_PART;
            let transit = round_trip_to(stream.sender, cx) / 2 * self.may_be_early.into();
            let age = cx.now.since(self.owed_since) + transit;
            cx.outbox.later(sender, Position::Request { stream, age }.content());
            if is_repeated {
                cx.refresh_path(sender);
            }
        }
    }
}

fn track<K: Ord>(since: &mut BTreeMap<K, Since>, key: K, is_active: bool, now: Since) {
    if is_active {
        since.entry(key).or_insert(now);
    } else {
        since.remove(&key);
    }
}

/// Whether the `missed` packets can be left to repair: peers may still buffer them, and each
/// unrecovered one would be reported as a gap.
fn can_fetch(stream: &Stream, mut missed: Range<u64>) -> bool {
    // No member holds packets that are older than the ones met here.
    let is_recent = stream.starts_at(missed.end) && stream.start.has_first();
    let sieve = stream.sampling.sieve();
    let is_thinned = |sequence| sieve.takes(sequence) && !sieve.bears(sequence, stream.load());
    (1..=FETCH_PACKETS_MAX).contains(&missed.end.saturating_sub(missed.start))
        && is_recent
        && !(stream.start.awaits_replay() && stream.newest.is_truncated())
        && missed.all(|sequence| stream.sampling.took(sequence) && !is_thinned(sequence))
}

fn takes_any(sieve: &Sieve, mut packets: Range<u64>) -> bool {
    packets.end.saturating_sub(packets.start) > SCAN_PACKETS_MAX
        || packets.any(|sequence| sieve.takes(sequence))
}
