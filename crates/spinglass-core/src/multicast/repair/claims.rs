//! Packets that others claim to exist, and that no packet has proved yet: the newest of a stream,
//! or a stream that is not known at all.
//!
//! A claim opens no hole, since a digest is not signed by the stream's sender: the packet is asked
//! for, from a member that claims it or a long-term bufferer, and proves the rest. As with a gap,
//! this member first waits a little: most often the packet is on its way. Members that claim the
//! same are remembered, to be asked in turn.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;
use core::cmp::Reverse;
use core::net::SocketAddr;
use core::time::Duration;

use crate::id::{MemberId, StreamId};
use crate::time::Instant;
use crate::wire::frame::ReplyPort;

/// The maximum number of streams tracked as having packets that gossip digests advertise but that
/// have not arrived. At the limit, entries from the peer that advertised the most are evicted;
/// later digests restore the genuine ones.
const CLAIMS_MAX: usize = 16_384;
const DROPPED_AT_ONCE: usize = CLAIMS_MAX / 16;
/// Maximum requests per round for packets known only from digests. A member answers about as many
/// within its repair budget.
const ASKS_PER_ROUND: usize = 512;
/// Maximum number of members remembered as advertising a stream's new packets. When full, the
/// earliest is forgotten.
const SOURCES_MAX: usize = 6;
/// The number of peers asked in parallel for a missing packet once the first request has gone
/// unanswered. Few requests need a retry, so this costs little.
const ASKED_AGAIN: usize = 2;
/// The response time at which each request for a missing packet goes to one extra peer. This
/// reduces tail latency, which the slowest request determines (see `spinglass lab wan`).
const SLOW_ANSWER: Duration = Duration::from_millis(40);
/// Time without a new digest after which the lowest advertised age of a stream's newest packet is
/// discarded.
const STALE_AFTER: Duration = Duration::from_secs(5);
/// Once this many members advertise a packet, it is requested without waiting: this member's copy
/// is lost rather than in transit.
const CLAIMS_CERTAIN: usize = 2;

/// Streams whose newest packets are known only from digests.
#[derive(Debug, Default)]
pub(in crate::multicast) struct Claims {
    claims: BTreeMap<StreamId, Claim>,
    /// The streams with advertised packets, ordered by when the next request is due.
    schedule: BTreeSet<(Instant, StreamId)>,
    /// The number of requests for advertised packets made in this round.
    asked: usize,
    /// The number of streams whose advertised packets were forgotten because `CLAIMS_MAX` was
    /// reached.
    pub(in crate::multicast) dropped: u64,
}

/// The timeouts that control retries of requests for advertised packets.
#[derive(Debug, Clone, Copy)]
pub(in crate::multicast) struct Waits {
    /// How long to wait for a requested packet before asking again.
    pub(in crate::multicast) retry: Duration,
    pub(in crate::multicast) round: Duration,
    /// How long advertised packets are pursued after the last digest that listed them.
    pub(in crate::multicast) ttl: Duration,
    /// Whether a request is retried although no new digest has advertised the packets.
    pub(in crate::multicast) may_repeat: bool,
}

#[derive(Debug)]
struct Claim {
    /// When to send the next request for the advertised packets.
    due: Instant,
    /// When a digest last advertised the packets.
    last_seen: Instant,
    /// The member that first advertised the packets.
    opener: Option<SocketAddr>,
    /// The lowest age, in gossip rounds, that any peer's digest has reported for the stream's
    /// newest packet.
    quiet: u8,
    /// Whether a request for the advertised packets is still unanswered.
    was_asked: bool,
    /// The sequence number up to which the stream was known locally when this entry was last
    /// checked.
    known: u64,
    /// The members to ask, latest first, each with the end of the sequence range that it
    /// advertised. A higher end does not displace others, since it may be false.
    sources: VecDeque<(u64, Source)>,
    /// The member last asked for the packets, with the end of its advertised range. `repeats`
    /// counts the retries to it or to a long-term bufferer.
    last: Option<(u64, Source)>,
    repeats: u32,
}

/// The member from which to request an advertised packet.
#[derive(Debug, Clone, Copy)]
pub(in crate::multicast) enum Source {
    /// The member that advertised the packets and still buffers them.
    Holder {
        address: SocketAddr,
        /// The port at which the member wants repair requests, if it has named one.
        port: Option<ReplyPort>,
        /// The peer's own gossip round number, as last seen by this member.
        round: u32,
        last_seen: Instant,
    },
    /// A member chosen to buffer the newest packet long-term, which is asked because the
    /// advertising peer has already discarded the packet.
    Bufferer,
}

impl Source {
    const fn address(&self) -> Option<SocketAddr> {
        match self {
            Self::Holder { address, .. } => Some(*address),
            Self::Bufferer => None,
        }
    }
}

/// A request to `source` for the stream's newest packets below `high`.
#[derive(Debug, Clone, Copy)]
pub(in crate::multicast) struct Ask {
    pub(in crate::multicast) stream: StreamId,
    pub(in crate::multicast) high: u64,
    pub(in crate::multicast) source: Source,
}

impl Claims {
    /// Forgets all packets that digests have advertised for `sender`'s streams.
    pub(in crate::multicast) fn forget(&mut self, sender: MemberId) {
        self.claims.retain(|stream, _| stream.sender != sender);
        self.schedule.retain(|(_, stream)| stream.sender != sender);
    }

    pub(in crate::multicast) const fn begin_round(&mut self) {
        self.asked = 0;
    }

    /// Returns the lowest age, in gossip rounds, that any peer's digest has reported for a stream's
    /// newest packet.
    pub(in crate::multicast) fn quiet_of(&self, stream: &StreamId) -> Option<u8> {
        self.claims.get(stream).map(|claim| claim.quiet)
    }

    /// Records that a digest advertises packets below `high`, the newest `quiet` rounds old.
    /// Returns when to request them: after `patience`, or at once if others advertise them too.
    pub(in crate::multicast) fn add(
        &mut self,
        stream: StreamId,
        high: u64,
        quiet: u8,
        source: Source,
        now: Instant,
        patience: Duration,
    ) -> Instant {
        if self.claims.len() >= CLAIMS_MAX && !self.claims.contains_key(&stream) {
            self.drop_some();
        }
        let (due, opener) = (now + patience, source.address());
        let fresh = || {
            let (sources, last, repeats, was_asked, known) = Default::default();
            Claim { due, last_seen: now, opener, quiet, was_asked, known, sources, last, repeats }
        };
        let claim = self.claims.entry(stream).or_insert_with(fresh);
        self.schedule.remove(&(claim.due, stream));
        // The lowest age counts, so that nobody can make news look old; but not for ever.
        let is_stale = now.since(claim.last_seen) >= STALE_AFTER;
        claim.quiet = if is_stale { quiet } else { claim.quiet.min(quiet) };
        claim.last_seen = now;
        if claim.sources.is_empty() && !claim.was_asked {
            claim.due = due;
        } else if claim.repeats > 0 {
            (claim.due, claim.repeats) = (claim.due.min(due), 0);
        }
        // Each member counts once.
        claim.sources.retain(|(_, held)| held.address() != source.address());
        claim.sources.push_front((high, source));
        claim.sources.truncate(SOURCES_MAX);
        if claim.sources.len() >= CLAIMS_CERTAIN && !claim.was_asked {
            claim.due = claim.due.min(now);
        }
        self.schedule.insert((claim.due, stream));
        claim.due
    }

    fn drop_some(&mut self) {
        let mut opened = BTreeMap::new();
        for claim in self.claims.values() {
            *opened.entry(claim.opener).or_insert(0_u32) += 1;
        }
        let most = opened.into_iter().max_by_key(|(_, count)| *count).map(|(opener, _)| opener);
        let mut left = DROPPED_AT_ONCE;
        self.claims.retain(|stream, claim| {
            let is_dropped = left > 0 && Some(claim.opener) == most;
            if is_dropped {
                (left, self.dropped) = (left - 1, self.dropped + 1);
                self.schedule.remove(&(claim.due, *stream));
            }
            !is_dropped
        });
    }

    /// Postpones each due request until the time that `expected_until` gives for its stream, if
    /// packets are still in transit.
    pub(in crate::multicast) fn postpone(
        &mut self,
        now: Instant,
        expected_until: impl Fn(&StreamId) -> Option<Instant>,
    ) {
        let due = self.schedule.iter().take_while(|(due, _)| *due <= now).take(ASKS_PER_ROUND);
        let later: Vec<_> = due.filter_map(|(_, id)| Some((*id, expected_until(id)?))).collect();
        for (stream, until) in later {
            let Some(claim) = self.claims.get_mut(&stream) else { continue };
            self.schedule.remove(&(core::mem::replace(&mut claim.due, until), stream));
            self.schedule.insert((until, stream));
        }
    }

    /// Returns the due requests for advertised packets, and when to check again. Packets below a
    /// stream's `known` number are skipped; members with more unanswered requests (`silent`) are
    /// asked last.
    pub(in crate::multicast) fn due(
        &mut self,
        now: Instant,
        waits: Waits,
        known: impl Fn(&StreamId) -> u64,
        silent: impl Fn(SocketAddr) -> u32,
    ) -> (Vec<Ask>, Option<Instant>) {
        let mut asks = Vec::new();
        while let Some((due, stream)) = self.schedule.first().copied() {
            let Some(claim) = self.claims.get_mut(&stream) else { break };
            claim.advance(known(&stream));
            let is_expired = claim.was_asked && now.since(claim.last_seen) >= waits.ttl;
            if is_expired || claim.sources.is_empty() && claim.last.is_none() {
                self.schedule.pop_first();
                self.claims.remove(&stream);
                continue;
            }
            if due > now || self.asked + asks.len() >= ASKS_PER_ROUND {
                self.asked += asks.len();
                return (asks, Some(if due > now { due } else { now + waits.round / 2 }));
            }
            let ask = |(high, source)| Ask { stream, high, source };
            asks.extend(claim.next_sources(now, waits, &silent).into_iter().map(ask));
            self.schedule.pop_first();
            self.schedule.insert((claim.due, stream));
        }
        self.asked += asks.len();
        (asks, None)
    }
}

impl Claim {
    /// Drops the sources that advertised only packets below `known`, and resets the retry state if
    /// the stream has advanced.
    fn advance(&mut self, known: u64) {
        if known > self.known {
            (self.known, self.was_asked, self.last) = (known, false, None);
        }
        self.sources.retain(|(high, _)| *high > known);
    }

    /// Chooses the members to ask for the advertised packets now, and schedules the next request.
    fn next_sources(
        &mut self,
        now: Instant,
        Waits { retry, round, may_repeat, .. }: Waits,
        silent: impl Fn(SocketAddr) -> u32,
    ) -> Vec<(u64, Source)> {
        if self.sources.is_empty() {
            // Few announcements of a quiet stream may come, so each is worth several requests. They
            // back off, and the first waits for late answers.
            let (repeats, wait) = (self.repeats, (retry * 2).max(round));
            (self.due, self.repeats) = (now + wait * (1 << repeats.min(8)), repeats + 1);
            let again =
                |(high, source)| (high, if repeats % 2 == 1 { source } else { Source::Bufferer });
            return self
                .last
                .filter(|_| repeats > 0 && may_repeat)
                .map(again)
                .into_iter()
                .collect();
        }
        let many = if self.was_asked { ASKED_AGAIN } else { 1 };
        let many = (many + usize::from(retry >= SLOW_ANSWER)).min(self.sources.len());
        // Members that answer come first, and of these the ones that claim most.
        let order =
            |(high, source): &(u64, Source)| (source.address().map_or(0, &silent), Reverse(*high));
        self.sources.make_contiguous().sort_by_key(order);
        let asked: Vec<_> = self.sources.drain(..many).collect();
        (self.due, self.was_asked, self.last) = (now + retry, true, asked.first().copied());
        asked
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn source(port: u16, now: Instant) -> Source {
        let address = SocketAddr::from(([127, 0, 0, 1], port));
        Source::Holder { address, port: None, round: 1, last_seen: now }
    }

    #[test]
    fn a_packet_is_requested_at_once_only_if_a_second_member_advertises_it() {
        let (stream, wait) = (StreamId::default(), Duration::from_millis(45));
        let (mut claims, now) = (Claims::default(), Instant::START);
        let mut due = |port| claims.add(stream, 1, 0, source(port, now), now, wait);
        assert_eq!([due(1), due(1), due(2)], [now + wait, now + wait, now]);
    }

    fn waits(retry: Duration) -> Waits {
        let (round, ttl) = (Duration::from_millis(100), Duration::from_secs(2));
        Waits { retry, round, ttl, may_repeat: true }
    }

    #[test]
    fn a_packet_advertised_once_is_requested_with_backoff_until_a_timeout() {
        let (mut claims, start) = (Claims::default(), Instant::START);
        let (stream, retry) = (StreamId::default(), Duration::from_millis(10));
        let (mut next, mut times) =
            (Some(claims.add(stream, 1, 0, source(1, start), start, retry)), Vec::new());
        while let Some(now) = next {
            let asks;
            (asks, next) = claims.due(now, waits(retry), |_| 0, |_| 0);
            times.extend(asks.iter().map(|_| now.since(start).as_millis()));
        }
        assert_eq!(times, [10, 120, 320, 720, 1520]);
        assert_eq!(claims.quiet_of(&stream), None);
    }

    /// Simulates five attempts, `wait` apart, to request a packet that six peers advertise. Returns
    /// how many peers each attempt asks.
    fn asked(wait: Duration) -> [usize; 5] {
        let (mut claims, mut now) = (Claims::default(), Instant::START);
        for port in 1..=6 {
            claims.add(StreamId::default(), 1, 0, source(port, now), now, Duration::ZERO);
        }
        core::array::from_fn(|_| {
            let (asks, _) = claims.due(now, waits(wait), |_| 0, |_| 0);
            now = now + wait;
            asks.len()
        })
    }

    #[test]
    fn a_repair_request_goes_to_one_member_and_its_retry_to_two() {
        assert_eq!(asked(Duration::from_millis(10)), [1, 2, 2, 1, 0]);
    }

    #[test]
    fn retransmission_requests_go_to_one_extra_member_on_high_latency_paths() {
        assert_eq!(asked(Duration::from_millis(60)), [2, 3, 1, 0, 0]);
    }
}
