//! Fetches the holes of a publisher's streams from its history, oldest first.
//!
//! Packets arrive as repairs, so they are verified and delivered like any other. If the publisher
//! is in another region, this whole region probably lacks them. Then each packet is fetched by its
//! first long-term bufferer, and gossip spreads it, so that the link carries it about once.

use alloc::collections::{BTreeSet, VecDeque};
use alloc::string::String;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::ops::Range;
use core::time::Duration;

use super::call::{Call, Liveness};
use super::{Fetching, HistoryEvent, Progress, send};
use crate::id::{Incarnation, MemberId, StreamId};
use crate::interest::share::PacketKey;
use crate::multicast::streams::slot::Hole;
use crate::multicast::streams::stream::Stream;
use crate::multicast::{Cx, Multicast};
use crate::time::Instant;
use crate::wire::multicast::history::{Body, Evicted, RANGES_MAX};

/// The number of packets asked for at once: it doubles while most arrive, and else halves. The
/// publisher's congestion window decides how fast they leave.
const WINDOW: Range<usize> = 16..1024;
/// Maximum number of datagrams with one batch of requests, and of holes examined for it.
const REQUESTS_MAX: usize = 8;
const EXAMINED_MAX: usize = 2 * WINDOW.end;
/// Rounds for which gossip alone looks for a packet that was already old when it was missed.
pub(super) const OLD_ROUNDS: u32 = 2;
/// Rounds without a repair after which gossip is taken to have failed.
const GOSSIP_ROUNDS: u32 = 5;
/// After this many of a packet's bufferers have failed to fetch it, a member fetches alone.
const FETCHERS_MAX: usize = 2;
/// A subscriber cannot keep up if, in this many periods in a row, its backlog has grown or none of
/// it has arrived.
const GROWTHS_MAX: u8 = 2;
pub(super) const GROWTH_PERIOD: Duration = Duration::from_secs(10);

/// The fetching of one publisher's missing packets.
#[derive(Debug)]
pub(super) struct Fetch {
    /// The streams with holes, in the order in which they are fetched, and as a set.
    pub(super) queue: VecDeque<StreamId>,
    queued: BTreeSet<StreamId>,
    batch: Batch,
    window: usize,
    /// Whether packets are fetched only once a list has given their ages.
    pub(super) needs_ages: bool,
    /// How many of a packet's bufferers fetch it for the region; `None` if this member fetches all.
    fetchers: Option<usize>,
    /// The first missing packet, and since when this member has waited for others to fetch it.
    first: (Option<(StreamId, u64)>, Instant),
    /// The backlog at the start of the current period, and for how many periods it has grown.
    backlog: (Instant, usize, u8),
    /// Whether any packet or page has arrived in the current period.
    has_progressed: bool,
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

impl Fetch {
    pub(super) fn new(is_shared: bool, now: Instant) -> Self {
        Self {
            queue: VecDeque::new(),
            queued: BTreeSet::new(),
            batch: Batch::default(),
            window: 2 * WINDOW.start,
            needs_ages: false,
            fetchers: is_shared.then_some(1),
            first: (None, now),
            backlog: (now, usize::MAX, 0),
            has_progressed: false,
        }
    }

    const fn mode(&self) -> Fetching {
        if self.fetchers.is_some() { Fetching::Shared } else { Fetching::Alone }
    }

    pub(super) fn add(&mut self, stream: &mut Stream) {
        if self.queued.insert(stream.id) {
            self.queue.push_back(stream.id);
        }
        stream.history.fetching = self.mode();
    }

    /// A stream's missing packets that may be fetched now.
    pub(super) fn holes<'a>(
        &self,
        stream: &'a Stream,
    ) -> impl Iterator<Item = (&'a u64, &'a Hole)> + use<'a> {
        let until = if self.needs_ages { stream.history.dated_until() } else { u64::MAX };
        stream.holes().range(stream.history.gone_below.min(until)..until)
    }

    /// The packet whose arrival ends the current batch.
    pub(super) fn last_asked(&self) -> Option<(StreamId, u64)> {
        self.batch.ranges.last().map(|(id, packets)| (*id, packets.end - 1))
    }

    /// Forgets how the backlog has grown so far.
    pub(super) const fn restart_period(&mut self, now: Instant) {
        self.backlog = (now, usize::MAX, 0);
    }

    /// Notes a page of a list. The backlog's growth counts from there, since the page adds to it.
    pub(super) const fn on_page(&mut self) {
        (self.backlog.1, self.has_progressed) = (usize::MAX, true);
    }
}

impl Multicast {
    /// Gives up the packets that a call will not bring. Returns whether this member keeps up.
    pub(super) fn review_holes(&mut self, fetch: &mut Fetch, cx: &mut Cx<'_>) -> bool {
        let (round, mut backlog, mut changed) = (self.round, 0, Vec::new());
        let mut uncounted = Vec::new();
        for id in &fetch.queue {
            let Some(stream) = self.streams.peek_mut(id).filter(|it| it.has_holes()) else {
                continue;
            };
            stream.upstream.awaited_round = round;
            let Progress { gone_below, hoped_round, .. } = stream.history;
            if round >= hoped_round + GOSSIP_ROUNDS && stream.give_up_old(gone_below) > 0 {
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
        let (since, before, growths) = fetch.backlog;
        if cx.now.since(since) >= GROWTH_PERIOD {
            let has_grown = backlog > before.saturating_add(WINDOW.start);
            let is_stuck = !core::mem::take(&mut fetch.has_progressed);
            fetch.backlog = (cx.now, backlog, if has_grown || is_stuck { growths + 1 } else { 0 });
        } else if before == usize::MAX {
            fetch.backlog.1 = backlog;
        }
        let keeps_up = fetch.backlog.2 < GROWTHS_MAX;
        if !keeps_up {
            for id in &fetch.queue {
                self.streams.peek_mut(id).into_iter().for_each(Stream::give_up_all);
            }
            changed = fetch.queue.iter().copied().collect();
        }
        changed.into_iter().for_each(|id| self.deliver(id, cx));
        keeps_up
    }

    /// Asks for the next packets once the last batch has ended. Returns whether that has timed out.
    pub(super) fn advance_fetch(
        &mut self,
        to: SocketAddr,
        Call { fetch, unanswered, .. }: &mut Call,
        timeout: Duration,
        cx: &mut Cx<'_>,
    ) -> bool {
        let lacks = |(id, packets): &(StreamId, Range<u64>)| {
            self.streams.get(id).map_or(0, |stream| {
                let from = packets.start.max(stream.history.gone_below).min(packets.end);
                stream.holes().range(from..packets.end).count()
            })
        };
        let missing = fetch.batch.ranges.iter().map(lacks).sum();
        if missing < core::mem::replace(&mut fetch.batch.missing, missing) {
            (fetch.batch.due, *unanswered, fetch.has_progressed) = (cx.now + timeout, 0, true);
            fetch.first.1 = cx.now;
        }
        // Packets come in the order asked for, so those still missing after the last one are lost.
        let is_open = fetch.last_asked().is_some_and(|(id, last)| lacks(&(id, last..last + 1)) > 0);
        if is_open && cx.now < fetch.batch.due {
            return false;
        }
        if 2 * missing > fetch.batch.packets {
            fetch.window = (fetch.window / 2).max(WINDOW.start);
        } else if fetch.batch.packets >= fetch.window {
            fetch.window = (fetch.window * 2).min(WINDOW.end);
        }
        self.follow_fetchers(fetch, (is_open, timeout), cx.now);
        let mode = fetch.mode();
        fetch.queue.retain(|id| {
            let is_left = self.streams.peek_mut(id).is_some_and(|stream| {
                let Progress { gone_below, hoped_round, .. } = stream.history;
                let has_gone = stream.holes().range(..gone_below).next().is_some()
                    && self.round < hoped_round + 2 * GOSSIP_ROUNDS;
                // New holes are gossip's again.
                let first = stream.holes().range(gone_below..).next();
                let is_left = has_gone || first.is_some_and(|(_, it)| is_wanted(it, self.round));
                stream.history.fetching = if is_left { mode } else { Fetching::No };
                is_left
            });
            if !is_left {
                fetch.queued.remove(id);
            }
            is_left
        });
        fetch.batch = self.next_batch(fetch, cx.now + timeout, cx);
        request(to, &fetch.batch.ranges, cx);
        is_open
    }

    /// Takes on more of the region's packets if the first missing one does not come from others.
    /// While this member's own requests time out, the link is the cause.
    fn follow_fetchers(
        &self,
        fetch: &mut Fetch,
        (has_timed_out, timeout): (bool, Duration),
        now: Instant,
    ) {
        let Some(fetchers) = fetch.fetchers else { return };
        let mut streams = fetch.queue.iter().filter_map(|id| self.streams.get(id));
        let first = streams.find_map(|it| Some((it.id, *fetch.holes(it).next()?.0)));
        fetch.has_progressed |= first != fetch.first.0;
        if first != fetch.first.0 || first.is_none() || has_timed_out {
            fetch.first = (first, now);
        } else if now.since(fetch.first.1) >= timeout + self.config.round * GOSSIP_ROUNDS {
            (fetch.fetchers, fetch.first.1) =
                ((fetchers < FETCHERS_MAX).then_some(fetchers + 1), now);
        }
    }

    /// Chooses the next packets. Each stream gets its share of the window, so that the packets of
    /// all arrive about in the order of publishing.
    fn next_batch(&self, fetch: &Fetch, due: Instant, cx: &mut Cx<'_>) -> Batch {
        let mut batch = Batch { due, ..Batch::default() };
        let streams = || fetch.queue.iter().filter_map(|id| self.streams.get(id));
        let total = streams().map(|it| it.holes().len()).sum::<usize>().max(1);
        let (own, count) = (cx.members.own_address(), self.config.long_term_bufferers);
        for stream in streams().take(EXAMINED_MAX) {
            let share = |all: usize| (all * stream.holes().len()).div_ceil(total);
            let is_own = |(sequence, hole): &(&u64, &Hole)| {
                let key = PacketKey { stream: stream.id, sequence: **sequence, load: hole.load };
                fetch.fetchers.is_none_or(|fetchers| {
                    cx.members.bufferers(&key, count).iter().take(fetchers).any(|it| *it == own)
                })
            };
            let holes = fetch.holes(stream).take_while(|(_, hole)| is_wanted(hole, self.round));
            let holes = holes.take(share(EXAMINED_MAX)).filter(is_own);
            let holes = holes.take(share(fetch.window).min(fetch.window - batch.packets));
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
            let Some(call) = &mut source.call else { return };
            (call.unanswered, call.heard, source.liveness) = (0, cx.now, Liveness::Answered);
            if has_gone {
                multicast.advance(sender, source, cx);
            }
        });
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
