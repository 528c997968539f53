//! The subscriber's side: asks a publisher what it has sent, and fetches what is missing.
//!
//! A list only opens holes in streams. Holes are fetched, in the list's order, until they are
//! filled, the publisher says that they are gone, or it falls silent. Meanwhile they are not given
//! up. Packets arrive as repairs, so they are verified and delivered like any other.

use alloc::collections::{BTreeSet, VecDeque};
use alloc::string::String;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::ops::Range;
use core::time::Duration;

use super::message::{Body, Evicted, Listed, Next, RANGES_MAX};
use super::{HistoryEvent, MayRead, Progress, ago, send};
use crate::id::{Incarnation, MemberId, StreamId, TopicId};
use crate::interest::share::Rating;
use crate::multicast::idle::is_over;
use crate::multicast::patience::round_trip_to;
use crate::multicast::positions::Position;
use crate::multicast::slot::Hole;
use crate::multicast::start::{START_MARGIN, StartPoint};
use crate::multicast::stream::Stream;
use crate::multicast::streams::Class;
use crate::multicast::{Cx, Multicast};
use crate::time::Instant;
use crate::transport::RTT_INITIAL;

/// Maximum number of publishers that are called or remembered. Further ones are not called.
const SOURCES_MAX: usize = 4096;
/// The number of packets asked for at once: it doubles while most arrive, and else halves. The
/// publisher's congestion window decides how fast they leave.
const WINDOW: Range<usize> = 16..1024;
/// Maximum number of datagrams with one batch of requests.
const REQUESTS_MAX: usize = 8;
/// The next pages are asked for only while fewer packets than this are missing.
const MISSING_MAX: usize = 512;
/// Rounds for which gossip alone looks for a packet that was already old when it was missed.
const OLD_ROUNDS: u32 = 2;
/// Rounds without a repair after which packets that the publisher lacks are given up.
const GONE_ROUNDS: u32 = 5;
/// A subscriber cannot keep up if, in this many periods in a row, its backlog has grown or none of
/// it has arrived.
const GROWTHS_MAX: u8 = 2;
const GROWTH_PERIOD: Duration = Duration::from_secs(10);
/// The longest time for which such a subscriber then does without the publisher's history.
const BACKOFF_MAX: Duration = Duration::from_secs(160);
/// A call ends after this many unanswered requests in a row. A publisher that has never answered
/// may be dead, or have no history, so it gets fewer.
const ATTEMPTS_ANSWERED: u32 = 40;
const ATTEMPTS_UNANSWERED: u32 = 15;
/// In a partition, a request is repeated after this fraction of the publisher's silence, up to
/// `RETRY_MAX`.
const BACKOFF_PART: u32 = 16;
const RETRY_MAX: Duration = Duration::from_millis(500);
/// Lists reach further before a subscription than the start of any of its streams does, so that no
/// earlier message turns up after a list was complete.
const LISTED_MARGIN: Duration = START_MARGIN.saturating_add(Duration::from_millis(50));
/// How long a publisher is remembered after its last call.
const REMEMBERED: Duration = Duration::from_secs(30);

/// A publisher whose history this member reads, or has read lately.
#[derive(Debug, Default)]
pub(super) struct Source {
    /// The time from which a list is still wanted.
    wanted: Option<Instant>,
    /// The period that was listed last.
    listed: Option<Range<Instant>>,
    /// The time before which all published messages are listed or out of reach, and the round in
    /// which that was learned.
    confirmed: Option<(Instant, u32)>,
    /// The last absence of this member for which a list was wanted.
    absence: u32,
    call: Option<Call>,
    /// No call for holes begins before this time.
    resumes: Instant,
    /// How long this member last gave up calling because it could not keep up.
    backoff: Duration,
}

/// A catch-up from one publisher. It has one request outstanding of each kind.
#[derive(Debug)]
struct Call {
    listing: Option<Listing>,
    /// The streams with holes, in the order in which they are fetched, and as a set.
    queue: VecDeque<StreamId>,
    queued: BTreeSet<StreamId>,
    batch: Batch,
    /// Whether packets are fetched only once they are listed, since their ages are needed.
    follows_list: bool,
    window: usize,
    /// Requests in a row that got no answer, and whether any got one.
    unanswered: u32,
    is_answered: bool,
    /// When the publisher last answered, or else when the call began.
    heard: Instant,
    /// The least time between requests while a partition lasts.
    backoff: Duration,
    /// The backlog at the start of the current period, and for how many periods it has grown.
    backlog: (Instant, usize, u8),
    /// Whether any packet or page has arrived in the current period.
    has_progressed: bool,
}

#[derive(Debug)]
struct Listing {
    call: u32,
    period: Range<Instant>,
    cursor: u64,
    /// When the next page is overdue; `None` if it was not asked for.
    due: Option<Instant>,
}

/// The packets that were asked for last.
#[derive(Debug, Default)]
struct Batch {
    ranges: Vec<(StreamId, Range<u64>)>,
    packets: usize,
    /// How many were missing at the last look, and when the batch is overdue if no more arrive.
    missing: usize,
    due: Instant,
}

impl Source {
    fn call(&mut self, now: Instant) -> &mut Call {
        self.call.get_or_insert_with(|| Call {
            listing: None,
            queue: VecDeque::new(),
            queued: BTreeSet::new(),
            batch: Batch::default(),
            follows_list: false,
            window: 2 * WINDOW.start,
            unanswered: 0,
            is_answered: false,
            heard: now,
            backoff: Duration::ZERO,
            backlog: (now, usize::MAX, 0),
            has_progressed: false,
        })
    }

    pub(super) const fn is_calling(&self) -> bool {
        self.call.is_some()
    }
}

impl Call {
    fn add(&mut self, stream: &mut Stream) {
        if self.queued.insert(stream.id) {
            self.queue.push_back(stream.id);
            stream.history.is_asked = true;
        }
    }

    /// A stream's missing packets that may be fetched now.
    fn holes<'a>(&self, stream: &'a Stream) -> impl Iterator<Item = (&'a u64, &'a Hole)> + use<'a> {
        let until = if self.follows_list { stream.history.dated_until() } else { u64::MAX };
        stream.holes().range(stream.history.gone_below.min(until)..until)
    }

    const fn on_answer(&mut self, now: Instant) {
        (self.unanswered, self.is_answered, self.heard) = (0, true, now);
    }
}

impl Multicast {
    /// Runs `act` on a publisher's state, which is created if there is room.
    fn with_source(&mut self, sender: MemberId, act: impl FnOnce(&mut Self, &mut Source)) {
        let Some(sources) = self.history.as_mut().map(|it| &mut it.sources) else { return };
        let has_room = sources.len() < SOURCES_MAX;
        let Some(mut source) = sources.remove(&sender).or_else(|| has_room.then(Source::default))
        else {
            return;
        };
        act(self, &mut source);
        if let Some(history) = self.history.as_deref_mut() {
            history.sources.insert(sender, source);
        }
    }

    fn is_calling(&self, sender: MemberId) -> bool {
        self.history.as_ref().is_some_and(|history| history.is_calling(sender))
    }

    /// Asks a publisher what it has sent since this time.
    pub(super) fn list_since(&mut self, sender: MemberId, since: Instant, cx: &mut Cx<'_>) {
        let Some(first) = self.first_subscribed(cx) else { return };
        let since = since.max(ago(first, LISTED_MARGIN));
        self.with_source(sender, |multicast, source| {
            source.wanted = Some(source.wanted.map_or(since, |wanted| wanted.min(since)));
            source.call(cx.now);
            multicast.advance(sender, source, cx);
        });
    }

    /// Lists what a publisher has sent in a period, unless that was done. Once nothing of it is
    /// awaited any more, returns the time before which that holds.
    pub(crate) fn confirm(
        &mut self,
        sender: MemberId,
        period: Range<Instant>,
        cx: &mut Cx<'_>,
    ) -> Option<Instant> {
        if sender == self.own {
            return Some(ago(cx.now, self.unsent_age(cx.now)));
        }
        let source = self.history.as_ref().and_then(|it| it.sources.get(&sender));
        let confirmed = source.and_then(|it| it.confirmed).filter(|it| it.0 >= period.end);
        let Some((until, round)) = confirmed else {
            if source.and_then(|it| it.call.as_ref()).is_none_or(|call| call.listing.is_none()) {
                self.list_since(sender, period.start, cx);
            }
            return (!self.is_calling(sender)).then_some(cx.now);
        };
        let is_awaited = |it: &Stream| {
            it.holes().values().next().is_some_and(|hole| hole.since_round <= round)
                || it.held(it.next()).is_some_and(|held| held.round <= round || it.credit == 0)
                || it.first_round <= round && self.is_unresolved(it.id.topic)
        };
        let mut streams = self.streams.active().filter(|it| it.id.sender == sender);
        (!streams.any(|it| self.reads_history(it) && is_awaited(it))).then_some(until)
    }

    /// Continues a catch-up after packets of a stream have arrived. Around an absence of this
    /// member, a publisher's first packet begins one.
    pub(crate) fn on_stream_changed(&mut self, id: StreamId, cx: &mut Cx<'_>) {
        let Some(history) = self.history.as_deref() else { return };
        let source = history.sources.get(&id.sender);
        if let Some((number, since)) = history.absence.recent(cx.now)
            && source.is_none_or(|source| source.absence != number)
            && self.streams.get(&id).is_some_and(|stream| self.reads_history(stream))
        {
            self.with_source(id.sender, |_, source| source.absence = number);
            self.list_since(id.sender, since, cx);
        } else if let Some(call) = source.and_then(|source| source.call.as_ref())
            && let Some((last, packets)) = call.batch.ranges.last()
            && *last == id
            && self.streams.get(&id).is_some_and(|it| !it.holes().contains_key(&(packets.end - 1)))
        {
            self.with_source(id.sender, |it, source| it.advance(id.sender, source, cx));
        }
    }

    /// Whether the application receives a stream, or may do so once its topic's name is known.
    fn reads_history(&self, stream: &Stream) -> bool {
        stream.class == Class::Application
            && (stream.assembler.is_some() || self.is_unresolved(stream.id.topic))
            && self.has_history_topic(stream.id.topic)
    }

    /// Begins to fetch the holes that gossip has not filled, and advances all calls.
    pub(super) fn fetch_on_round(&mut self, round: u32, cx: &mut Cx<'_>) {
        let patience = self.patience();
        let is_overdue = |stream: &&Stream| {
            let Some((sequence, hole)) = stream.holes().last_key_value() else { return false };
            let first = stream.holes().range(stream.history.gone_below..).next();
            let waited = round.saturating_sub(first.map_or(hole, |(_, it)| it).since_round);
            let half = || patience.rounds(round_trip_to(stream.id.sender, cx)) / 2;
            !stream.history.is_asked
                && *sequence >= stream.history.gone_below
                && !stream.upstream.delays(round)
                && waited >= if first.is_some_and(|it| it.1.is_kept) { OLD_ROUNDS } else { half() }
        };
        let overdue = self.streams.active().filter(is_overdue).filter(|it| self.reads_history(it));
        for id in overdue.map(|stream| stream.id).collect::<Vec<_>>() {
            let limits_ages = self.limits_ages();
            self.with_source(id.sender, |multicast, source| {
                let first = multicast.first_subscribed(cx).filter(|_| limits_ages);
                if let Some(stream) =
                    multicast.streams.peek_mut(&id).filter(|_| cx.now >= source.resumes)
                {
                    if stream.holes().values().next().is_some_and(|hole| hole.is_kept) {
                        source.wanted = source.wanted.into_iter().chain(first).min();
                    }
                    source.call(cx.now).add(stream);
                }
            });
        }
        let Some(history) = self.history.as_deref_mut() else { return };
        let age_max = history.age_max;
        history.sources.retain(|_, it| {
            let last = it.listed.as_ref().map_or(it.resumes, |listed| listed.end.max(it.resumes));
            let kept = if it.wanted.is_some() { age_max } else { REMEMBERED };
            it.is_calling() || cx.now.since(last) < kept
        });
        let calling = history.sources.iter().filter(|(_, it)| it.is_calling()).map(|(id, _)| *id);
        for sender in calling.collect::<Vec<_>>() {
            self.with_source(sender, |multicast, source| {
                let call = source.call(cx.now);
                let silence = cx.now.since(call.heard);
                call.backoff = Duration::ZERO;
                if (2 * multicast.config.round..age_max).contains(&silence)
                    && multicast.is_beyond_partition(sender, cx)
                {
                    // Silence then says nothing about the publisher, and loss nothing about speed.
                    (call.unanswered, call.backlog) = (0, (cx.now, usize::MAX, 0));
                    call.backoff = (silence / BACKOFF_PART).min(RETRY_MAX);
                }
                multicast.look_at_holes(source, cx);
                multicast.advance(sender, source, cx);
            });
        }
    }

    /// Notes a call's progress, and gives up the packets that it will not bring.
    fn look_at_holes(&mut self, source: &mut Source, cx: &mut Cx<'_>) {
        let Some(call) = &mut source.call else { return };
        let (round, mut backlog, mut changed) = (self.round, 0, Vec::new());
        let mut uncounted = Vec::new();
        for id in &call.queue {
            let Some(stream) = self.streams.peek_mut(id).filter(|it| it.has_holes()) else {
                continue;
            };
            stream.upstream.awaited_round = round;
            let Progress { gone_below, hoped_round, .. } = stream.history;
            if round >= hoped_round + GONE_ROUNDS && stream.give_up_old(gone_below) > 0 {
                changed.push(*id);
            }
            backlog += stream.holes().len();
            let gone = runs(stream.holes().range(..gone_below).map(|(sequence, _)| *sequence));
            let gone = gone.take(RANGES_MAX).filter(|it| stream.history.count(it).is_none());
            uncounted.extend(gone.map(|packets| (*id, packets)));
        }
        if let Some(to) = uncounted.first().and_then(|(id, _)| cx.members.address_of(id.sender)) {
            // The answer says how many messages each gap has.
            uncounted.truncate(REQUESTS_MAX * RANGES_MAX);
            request(to, &uncounted, cx);
        }
        let (since, before, growths) = call.backlog;
        if cx.now.since(since) >= GROWTH_PERIOD {
            // While a list is read, the backlog grows by what the subscriber asks for.
            let has_grown = backlog > before.saturating_add(WINDOW.start) && call.listing.is_none();
            let is_stuck = !core::mem::take(&mut call.has_progressed);
            call.backlog = (cx.now, backlog, if has_grown || is_stuck { growths + 1 } else { 0 });
        } else if before == usize::MAX {
            call.backlog.1 = backlog;
        }
        if call.backlog.2 >= GROWTHS_MAX {
            for id in &call.queue {
                self.streams.peek_mut(id).into_iter().for_each(Stream::give_up_all);
            }
            changed = call.queue.iter().copied().collect();
            source.backoff = (source.backoff * 2).clamp(GROWTH_PERIOD, BACKOFF_MAX);
            source.wanted = None;
            self.limit_stats_mut().history_abandoned += 1;
            self.end_call(source, source.backoff, cx.now);
        }
        changed.into_iter().for_each(|id| self.deliver(id, cx));
    }

    /// Ends a call. The next one for holes may begin after `pause`.
    fn end_call(&mut self, source: &mut Source, pause: Duration, now: Instant) {
        let Some(call) = source.call.take() else { return };
        for id in call.queue {
            self.streams.peek_mut(&id).into_iter().for_each(|it| it.history.is_asked = false);
        }
        if let Some(Listing { period, .. }) = call.listing {
            source.wanted = Some(source.wanted.map_or(period.start, |it| it.min(period.start)));
            source.confirmed = Some((now, self.round));
        }
        source.resumes = now + pause;
    }

    /// Sends the requests that are due, or ends the call.
    fn advance(&mut self, sender: MemberId, source: &mut Source, cx: &mut Cx<'_>) {
        let Some(to) = cx.members.address_of(sender) else {
            return self.end_call(source, Duration::ZERO, cx.now);
        };
        let Some(call) = &mut source.call else { return };
        let round_trip = match cx.paths.rtt(to) {
            None if !cx.members.is_near(sender) => RTT_INITIAL.max(cx.paths.longest()),
            _ => round_trip_to(sender, cx),
        };
        let timeout = (2 * round_trip).max(self.config.round);
        let attempts = if call.is_answered { ATTEMPTS_ANSWERED } else { ATTEMPTS_UNANSWERED };
        let longest = (self.config.round * self.patience().rounds_max).max(4 * timeout);
        let timeout = timeout.max(call.backoff);
        if call.unanswered >= attempts || timeout * call.unanswered > longest {
            return self.end_call(source, self.config.round * self.give_up_rounds, cx.now);
        }
        call.follows_list =
            self.limits_ages() && (call.listing.is_some() || source.wanted.is_some());
        let has_timed_out = self.advance_batch(to, call, timeout, cx);
        if call.listing.is_none()
            && let Some(since) = source.wanted.take()
        {
            let known = source.listed.as_ref().filter(|listed| listed.contains(&since));
            // Packets in transit during the last list may have been lost since.
            let since = known.map_or(since, |listed| since.max(ago(listed.end, round_trip)));
            let number = self.rng.below(u32::MAX.into()) as u32;
            call.listing =
                Some(Listing { call: number, period: since..cx.now, cursor: 0, due: None });
            self.limit_stats_mut().history_calls += 1;
        }
        let streams = || call.queue.iter().filter_map(|id| self.streams.get(id));
        let has_room = || streams().flat_map(|it| call.holes(it)).nth(MISSING_MAX).is_none();
        let is_due = |it: &Listing| it.due.map_or_else(has_room, |due| due <= cx.now);
        let is_listing_due = call.listing.as_ref().is_some_and(is_due);
        let mut is_repeated = has_timed_out;
        if let Some(listing) = call.listing.as_mut().filter(|_| is_listing_due) {
            is_repeated |= listing.due.replace(cx.now + timeout).is_some();
            let (age, cursor) = (cx.now.since(listing.period.start) + round_trip, listing.cursor);
            let interest = self.encoded_interest();
            send(to, Body::List { call: listing.call, age, cursor, interest }, cx);
        }
        if is_repeated {
            call.unanswered += 1;
        }
        if is_repeated || cx.paths.rtt(to).is_none() {
            cx.refresh_path(to);
        }
        if call.listing.is_none() && call.queue.is_empty() {
            self.end_call(source, Duration::ZERO, cx.now);
        }
    }

    /// Asks for the next packets once the last batch has ended. Returns whether that has timed out.
    fn advance_batch(
        &mut self,
        to: SocketAddr,
        call: &mut Call,
        timeout: Duration,
        cx: &mut Cx<'_>,
    ) -> bool {
        let lacks = |(id, packets): &(StreamId, Range<u64>)| {
            self.streams.get(id).map_or(0, |stream| {
                let from = packets.start.max(stream.history.gone_below).min(packets.end);
                stream.holes().range(from..packets.end).count()
            })
        };
        let last = call.batch.ranges.last().map(|(id, it)| (*id, it.end - 1..it.end));
        let missing = call.batch.ranges.iter().map(lacks).sum();
        if missing < core::mem::replace(&mut call.batch.missing, missing) {
            (call.batch.due, call.unanswered, call.has_progressed) = (cx.now + timeout, 0, true);
        }
        // Packets come in the order asked for, so those still missing after the last one are lost.
        let is_open = last.as_ref().is_some_and(|last| lacks(last) > 0);
        if is_open && cx.now < call.batch.due {
            return false;
        }
        if 2 * missing > call.batch.packets {
            call.window = (call.window / 2).max(WINDOW.start);
        } else if call.batch.packets >= call.window {
            call.window = (call.window * 2).min(WINDOW.end);
        }
        call.queue.retain(|id| {
            let stream = self.streams.peek_mut(id);
            let is_left = stream.is_some_and(|stream| {
                let has_gone = stream.holes().keys().next() < Some(&stream.history.gone_below)
                    && stream.has_holes()
                    && self.round < stream.history.hoped_round + 2 * GONE_ROUNDS;
                // New holes are gossip's again.
                stream.history.is_asked = has_gone || oldest_wanted(stream, self.round).is_some();
                stream.history.is_asked
            });
            if !is_left {
                call.queued.remove(id);
            }
            is_left
        });
        call.batch = self.next_batch(call, cx.now + timeout);
        request(to, &call.batch.ranges, cx);
        is_open
    }

    /// Chooses the next packets. Each stream gets its share of the window, so that the packets of
    /// all arrive about in the order of publishing.
    fn next_batch(&self, call: &Call, due: Instant) -> Batch {
        let mut batch = Batch { due, ..Batch::default() };
        let streams = || call.queue.iter().filter_map(|id| self.streams.get(id));
        let total = streams().map(wanted).sum::<usize>().max(1);
        for stream in streams() {
            let share = (call.window * wanted(stream)).div_ceil(total);
            let holes = call.holes(stream).take_while(|(_, hole)| is_wanted(hole, self.round));
            let holes = holes.take(share.min(call.window - batch.packets));
            for packets in runs(holes.map(|(sequence, _)| *sequence)) {
                if batch.ranges.len() >= REQUESTS_MAX * RANGES_MAX {
                    return batch;
                }
                batch.packets += (packets.end - packets.start) as usize;
                batch.missing = batch.packets;
                batch.ranges.push((stream.id, packets));
            }
        }
        batch
    }

    pub(super) fn on_gone(
        &mut self,
        (sender, incarnation): (MemberId, Incarnation),
        name: String,
        ranges: Vec<Evicted>,
        cx: &mut Cx<'_>,
    ) {
        if !self.is_calling(sender) {
            return;
        }
        if !name.is_empty() {
            cx.deliveries.emit_history(HistoryEvent::Named(sender, name.into()));
        }
        let mut has_gone = false;
        for evicted in ranges {
            let id = StreamId { topic: evicted.topic, sender, incarnation };
            if let Some(Stream { history, .. }) = self.streams.peek_mut(&id) {
                let before = history.gone_below;
                history.on_evicted(evicted, self.round);
                has_gone |= history.gone_below > before;
            }
        }
        self.with_source(sender, |multicast, source| {
            source.call(cx.now).on_answer(cx.now);
            if has_gone {
                multicast.advance(sender, source, cx);
            }
        });
    }

    /// Opens a hole for each listed packet that is missing, and returns the topics of those.
    /// `may_read` says whether this member may read a topic.
    pub(super) fn on_page(
        &mut self,
        (sender, incarnation): (MemberId, Incarnation),
        (number, cursor, next): (u32, u64, Next),
        entries: Vec<Listed>,
        may_read: MayRead<'_>,
        cx: &mut Cx<'_>,
    ) -> Vec<TopicId> {
        let mut topics = Vec::new();
        if !self.is_calling(sender) {
            return topics;
        }
        self.with_source(sender, |multicast, source| {
            let Some(call) = &mut source.call else { return };
            let is_next = |it: &&mut Listing| (it.call, it.cursor) == (number, cursor);
            let Some(listing) = call.listing.as_mut().filter(is_next) else { return };
            match next {
                Next::Sent(cursor) => listing.cursor = cursor,
                Next::Unsent(cursor) => (listing.cursor, listing.due) = (cursor, None),
                Next::End(unsent) => {
                    source.confirmed = Some((ago(listing.period.end, unsent), multicast.round));
                    let earlier =
                        source.listed.as_ref().filter(|it| it.end >= listing.period.start);
                    let start = earlier
                        .map_or(listing.period.start, |it| it.start.min(listing.period.start));
                    (source.listed, call.listing) = (Some(start..listing.period.end), None);
                }
            }
            call.on_answer(cx.now);
            call.has_progressed |= next != Next::Unsent(cursor);
            let rtt = cx.members.address_of(sender).and_then(|address| cx.paths.rtt(address));
            for mut entry in entries {
                entry.age += rtt.map_or(Duration::ZERO, |rtt| rtt.expected() / 2);
                let id = StreamId { topic: entry.topic, sender, incarnation };
                if multicast.expect_listed(id, &entry, may_read, cx)
                    && let Some(stream) = multicast.streams.peek_mut(&id)
                {
                    stream.history.on_sent(entry.packets.end, ago(cx.now, entry.age));
                    call.add(stream);
                    topics.push(id.topic);
                }
            }
            // An empty answer from a publisher without budget is asked again in the next round.
            if !matches!(next, Next::Sent(_)) && next != Next::Unsent(cursor) {
                multicast.advance(sender, source, cx);
            }
        });
        topics
    }

    /// Makes a stream wait for listed packets, if they were published during a subscription and
    /// have not arrived. Returns whether it lacks any.
    fn expect_listed(
        &mut self,
        id: StreamId,
        entry: &Listed,
        may_read: MayRead<'_>,
        cx: &mut Cx<'_>,
    ) -> bool {
        let (plain, Range { start, end }) = (id.topic.plain(), entry.packets.clone());
        if !entry.text.is_empty() && TopicId::of_text(&entry.text, cx.crypto) == plain {
            cx.members.learn_text(plain, &entry.text);
        }
        let sent = ago(cx.now, entry.age) + LISTED_MARGIN;
        let is_owed = self.subscribed_since(plain, cx).is_some_and(|since| since <= sent);
        if !is_owed
            || !self.has_history_topic(plain)
            || !may_read(cx.members.text(plain).map(AsRef::as_ref))
            || self.has_ended(&id)
            || is_over(&id, cx)
        {
            return false;
        }
        if !self.streams.contains(&id) {
            let known = self.position(&id);
            let resumed = known.filter(|position| self.is_still_subscribed(id, *position, cx));
            match resumed {
                Some(position) if position.next >= end => return false,
                Some(_) => (),
                // Its packets may have been delivered.
                None if known.is_none()
                    && self.idle.as_ref().is_some_and(|it| it.has_forgotten) =>
                {
                    return false;
                }
                None => {
                    let perhaps = self.perhaps(id.topic, cx).map_or(Rating::NONE, |it| it.1);
                    let fraction = self.fraction(id.topic).max(perhaps.of_topic(id.topic));
                    let position = Position { next: start, round: self.round, fraction };
                    self.idle.get_or_insert_default().positions.insert(id, position, 0);
                }
            }
            self.revive(id, cx);
            if let Some(stream) =
                self.streams.get_mut(&id).filter(|_| resumed.is_none() && start > 0)
            {
                // The list may begin later than the subscription, so the publisher is asked.
                (stream.floor, stream.resumes) = (known.map_or(0, |it| it.next.min(start)), None);
                if stream.assembler.is_some() {
                    let point = StartPoint { skipped: 0..start, live: start, is_buffered: false };
                    self.start_at(id, point, cx);
                }
            }
        }
        let is_starting = self.is_starting(&id);
        if self.streams.get(&id).is_some_and(|it| it.would_jump(end)) && !is_starting {
            self.flush_stream(id, cx);
        }
        let is_complete = |it: &Stream| it.next() >= end && !it.has_skipped(start);
        if self.streams.get(&id).is_none_or(is_complete) {
            return false;
        }
        let Some(stream) = self.streams.get_mut(&id) else { return false };
        if stream.has_skipped(start) && !is_starting {
            stream.deliver_from = start;
            stream.rewind(start, cx.now, self.round);
        }
        stream.expect(start..end, entry.load, cx.now, self.round);
        stream.has_holes()
    }
}

fn request(to: SocketAddr, ranges: &[(StreamId, Range<u64>)], cx: &mut Cx<'_>) {
    let by_incarnation = ranges.chunk_by(|a, b| a.0.incarnation == b.0.incarnation);
    for ranges in by_incarnation.flat_map(|ranges| ranges.chunks(RANGES_MAX)) {
        let incarnation = ranges.first().map_or(Incarnation(0), |(id, _)| id.incarnation);
        let ranges = ranges.iter().map(|(id, packets)| (id.topic, packets.clone())).collect();
        send(to, Body::Fetch { incarnation, ranges }, cx);
    }
}

/// Joins rising numbers into ranges.
fn runs(numbers: impl Iterator<Item = u64>) -> impl Iterator<Item = Range<u64>> {
    let mut numbers = numbers.peekable();
    core::iter::from_fn(move || {
        let start = numbers.next()?;
        let length = (1..).take_while(|it| numbers.next_if_eq(&(start + it)).is_some()).count();
        Some(start..start + 1 + length as u64)
    })
}

/// Whether gossip has had its chance to fill a hole.
const fn is_wanted(hole: &Hole, round: u32) -> bool {
    hole.is_kept || round >= hole.since_round + OLD_ROUNDS
}

fn oldest_wanted(stream: &Stream, round: u32) -> Option<u64> {
    let first = stream.holes().range(stream.history.gone_below..).next();
    first.filter(|(_, hole)| is_wanted(hole, round)).map(|(sequence, _)| *sequence)
}

fn wanted(stream: &Stream) -> usize {
    stream.holes().len()
}
