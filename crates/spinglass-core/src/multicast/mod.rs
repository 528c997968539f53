//! Bimodal Multicast (Birman, Hayden, Ozkasap, Xiao, Budiu, Minsky, TOCS 1999): best-effort
//! dissemination, then repair by gossip, at a cost per member that does not grow with the group.
//!
//! ```text
//!  sender ──packets──▶ everybody, by IP multicast or down a tree            (best effort)
//!  a ──digest: "5-11 and 13, my round is 7"──▶ b                            (each round, to one)
//!  a ◀──solicit(round 7): 12──────────────── b   b lacks what a has: pull
//!  a ──packet 12────────────────────────────▶ b   if the round is still 7 or 8, within the budget
//!  a ◀──packet 5───────────────────────────── b   a lacks what is old by now: push
//! ```
//!
//! Departures from the paper, each with its reason:
//! - A gap is solicited as soon as it is seen, from a recently seen partner, whose current round
//!   is computed from when it was seen; the digest is the safety net. Rounds are 100 ms: waiting
//!   for one would cost more than all else.
//! - A solicitation is served in the current or the previous round, since a round trip may straddle
//!   two; later ones are refused, which keeps a slow member from costing others anything.
//! - A stream that goes quiet is announced, a few times, to members chosen by its newest packet, so
//!   that a lost last packet need not wait for a round; and a packet that came by repair is
//!   announced to this member's children in its tree.
//!
//! Invariants: delivery is in order per stream, and each packet that the share selects is delivered
//! or lies in exactly one gap; per round a member sends at most `digest_fanout` digests, a few
//! tails for each stream that has gone quiet, its budget of repairs, and each packet to each member
//! once; nothing is relayed, held or delivered before its sender's signature was verified.

pub(crate) mod flow;
pub(crate) mod format;
pub(crate) mod history;
pub mod plan;
pub(crate) mod receiving;
pub(crate) mod repair;
pub(crate) mod retention;
pub(crate) mod sending;
pub(crate) mod streams;
pub(crate) mod subscription;

use alloc::boxed::Box;
use alloc::vec::Vec;
use core::cell::Cell;
use core::net::SocketAddr;

pub use self::format::framing::{Assembled, Assembler, Framer, MessageBatch, Run, Whole};
pub use self::retention::keep::KEPT_PACKETS_MAX;
pub use self::sending::own::OwnReader;
pub use self::sending::sender::SendProgress;
pub use self::streams::tally::TopicTally;
pub use crate::message::stamp::{HistoryKind, Stamp};
pub use crate::packet::proof::{VerifiedBursts, sign_burst};
pub use crate::wire::multicast::digest::{Digest, Entry, Sample, Solicit};
pub use crate::wire::multicast::pace::{PaceAsk, PaceReport};
pub(crate) use crate::wire::multicast::packet::{BURST_PACKETS_MAX, proof_bytes};
pub use crate::wire::multicast::packet::{LEAF_HEADER_BYTES, NO_FIRST, PacketHeader, PacketRef};

use self::flow::backpressure::QUEUED_ROUNDS_MAX;
use self::flow::pace::Pace;
pub(crate) use self::format::fragment::Fragments;
use self::history::{Notices, ago};
use self::receiving::delivery::Deliveries;
pub(crate) use self::receiving::reassembly::Reassembled;
use self::receiving::reassembly::Reassembly;
pub(crate) use self::receiving::receive::{Candidate, Hop, Via};
use self::receiving::resequence::Resequencer;
use self::repair::Repair;
use self::repair::catch_up::{BACKLOG_BYTES, SPARE_ONE_IN};
use self::repair::patience::round_trip_to;
use self::repair::plan::PLAN_ROUNDS;
use self::retention::buffered::Buffered;
use self::retention::keep::{Audience, KEPT_GIVE_UP_ROUNDS, TAIL_ROUNDS};
use self::sending::sender::Pacer;
use self::sending::senders::Senders;
use self::streams::idle::Idle;
use self::streams::set::{Class, Streams};
use self::streams::slot::Holding;
use self::streams::stream::Stream;
use self::streams::tally::Past;
use self::subscription::cap::Cap;
use self::subscription::named::Subscriptions;
pub(crate) use self::subscription::patterns::MatchChange;
use self::subscription::patterns::Patterns;
use self::subscription::start::Starts;
use crate::config::{Config, Dissemination, MulticastConfig};
use crate::crypto::Crypto;
use crate::event::DownReason;
use crate::id::{Incarnation, MemberId, StreamId, TopicId};
use crate::interest::load::Load;
use crate::interest::share::PacketKey;
use crate::members::{BufferingDuty, Members};
use crate::packet::held::HeldRun;
pub(crate) use crate::packet::held::{HeldRef, UNSHARED_BYTES};
use crate::packet::pool::Pool;
use crate::rng::Prng;
use crate::security::equivocation::{Equivocators, Proof};
use crate::stats::Stats;
use crate::time::Instant;
use crate::timer::{Timer, Timers};
use crate::trace::Tracer;
use crate::transport::PathTable;
pub(crate) use crate::wire::frame::ENVELOPE_BYTES;
use crate::wire::outbox::Post;

/// Bytes that a backlogged sender batches under one signature. Verifying a signature costs each
/// receiver as much as all other work on some 40 messages of 1 KB.
const BACKLOG_BURST_BYTES: usize = 256 << 10;
/// Rounds that a new subscriber to buffered messages waits before delivery, so that peers' digests
/// can reveal older packets.
const DISCOVER_ROUNDS: u32 = 3;

/// The state that a sub-protocol may use while it handles one input.
pub(crate) struct Cx<'a> {
    pub(crate) now: Instant,
    pub(crate) members: &'a mut Members,
    pub(crate) crypto: &'a mut dyn Crypto,
    pub(crate) outbox: Post<'a>,
    pub(crate) timers: &'a mut Timers,
    pub(crate) deliveries: &'a mut Deliveries,
    pub(crate) stats: &'a mut Stats,
    pub(crate) equivocators: &'a mut Equivocators,
    pub(crate) tracer: &'a mut Tracer,
    pub(crate) paths: &'a mut PathTable,
}

impl Cx<'_> {
    /// Probes the network path to `to`, unless it was just probed or its congestion window is
    /// already measuring it.
    fn refresh_path(&mut self, to: SocketAddr) {
        if self.paths.windows().is_none_or(|windows| !windows.is_measuring(to, self.now)) {
            self.paths.refresh(to, self.now, &mut self.outbox);
        }
    }
}

/// The limits on packet size that follow from the datagram size.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PacketCapacity {
    /// The maximum packet size in bytes, including the Merkle proof and signature.
    pub(crate) packet_bytes: usize,
    /// Bytes of a packet's capacity that the sender's member record may take when both share a
    /// datagram.
    pub(crate) introduction_bytes: usize,
}

impl PacketCapacity {
    /// The size of a packet that leaves room for its sender's record. If datagrams are too small
    /// for that, the record is sent alone.
    const fn introduced_bytes(self) -> usize {
        if self.packet_bytes > 2 * self.introduction_bytes {
            self.packet_bytes - self.introduction_bytes
        } else {
            self.packet_bytes
        }
    }
}

/// The buffer pool and fragment reassembly state for packet batches (runs), shared by all streams.
#[derive(Debug, Default)]
struct RunState {
    pool: Pool,
    reassembly: Reassembly,
    resequencer: Resequencer,
    /// Whether this member may publish on the narrow trees.
    knows_narrow_trees: bool,
    /// The round until which this member [delegates](receiving::delegation) some of its forwarding.
    delegates_until: u32,
}

/// One member's Bimodal Multicast state machine, covering all topics.
#[derive(Debug)]
pub(crate) struct Multicast {
    config: MulticastConfig,
    /// The configured way to spread new packets, which a fleet-wide command (directive) may
    /// override.
    configured: Dissemination,
    own: MemberId,
    incarnation: Incarnation,
    capacity: PacketCapacity,
    round: u32,
    streams: Streams,
    /// The resume positions of freed idle streams. Boxed, since many members have none.
    idle: Option<Box<Idle>>,
    /// The notices about histories. `None` in the paper's protocol.
    history: Option<Box<Notices>>,
    senders: Senders,
    subscriptions: Subscriptions,
    cap: Cap,
    /// The wildcard subscriptions. Boxed, since few members use them.
    patterns: Option<Box<Patterns>>,
    /// The state for finding where subscriptions start in each stream. Boxed, since many members
    /// subscribe to nothing.
    starts: Option<Box<Starts>>,
    audience: Audience,
    bursts: VerifiedBursts,
    /// The buffer pool and reassembly state for packet batches. Boxed, since many members have no
    /// stream.
    runs: Option<Box<RunState>>,
    repair: Repair,
    /// Whether packets are dropped or delayed for long on their way to this member.
    is_link_full: bool,
    pacer: Pacer,
    pub(crate) pace: Pace,
    buffered: Buffered,
    /// The accumulated traffic counters of streams that have ended, by topic.
    past: Past,
    /// Proofs of senders' equivocation found since the last `take_proofs`.
    proofs: Vec<Proof>,
    rng: Prng,
}

impl Multicast {
    pub(crate) fn new(
        settings: &Config,
        own: MemberId,
        incarnation: Incarnation,
        capacity: PacketCapacity,
        now: Instant,
        rng: Prng,
    ) -> Self {
        let config = settings.multicast.clone();
        let pacer = Pacer::new(config.unguided_rate(), config.send_burst_bytes, now);
        Self {
            own,
            incarnation,
            capacity,
            round: 1,
            streams: Streams::default(),
            idle: None,
            history: None,
            senders: Senders::default(),
            subscriptions: Subscriptions::default(),
            cap: Cap::new(config.receive_rate_max),
            patterns: None,
            starts: None,
            audience: Audience::default(),
            bursts: VerifiedBursts::default(),
            runs: None,
            repair: Repair::new(&config),
            is_link_full: false,
            pacer,
            pace: Pace::new(settings.fixed_pace),
            buffered: Buffered::default(),
            past: Past::default(),
            proofs: Vec::new(),
            rng,
            configured: config.dissemination,
            config,
        }
    }

    pub(crate) const fn round(&self) -> u32 {
        self.round
    }

    pub(crate) const fn is_link_full(&self) -> bool {
        self.is_link_full
    }

    /// Counts the link as full until the next round.
    pub(crate) const fn on_long_queue(&mut self) {
        self.is_link_full = true;
    }

    /// Restricts packet dissemination to unicast trees if `alone` is set, or else restores the
    /// configured method.
    pub(crate) fn use_trees_alone(&mut self, alone: bool) {
        self.config.dissemination = if alone { Dissemination::Trees } else { self.configured };
    }

    /// Runs one gossip round of the multicast protocol. `is_flooded` means that this member's usual
    /// port is flooded, so it receives replies at another one.
    pub(crate) fn on_round(&mut self, round: u32, is_flooded: bool, cx: &mut Cx<'_>) {
        self.note_sleep(round);
        self.round = round;
        self.repair.tails.begin_round();
        self.repair.claims.begin_round();
        self.streams.wake_due(round);
        // A member that does not keep up repairs half of what it may.
        let halvings = u32::from(self.pace.overload.is_full(cx.now));
        let (asked, budget) = self.repair.ledger.solicited();
        let times = self.repair.catch_up.begin_round(asked, budget);
        if times > 1 && self.streams.active().any(|it| it.window.has_holes()) {
            // Requests wait for this round's budget.
            cx.timers.set_earlier(Timer::Solicit, cx.now);
        }
        let flow = self.flow();
        let times = times.max(flow.solicit_times(self.config.solicit_bytes_per_round));
        let solicit_bytes = (self.config.solicit_bytes_per_round >> halvings).saturating_mul(times);
        let repairs = flow.repair_bytes(self.config.repair_bytes_per_round, cx.members.count());
        self.repair.ledger.begin_round(repairs >> halvings, solicit_bytes);
        self.repair.catch_up.on_round(round);
        self.repair.catch_up.has_backlog &= self.buffered.bytes() > self.config.buffer_bytes_max;
        self.repair.loss.end_round();
        self.repair.peers.on_round(round);
        self.expire_early(cx);
        self.follow_queues(cx);
        self.find_stalled(cx);
        self.on_pace_round(cx);
        cx.stats.loss_ppm = self.repair.loss.ppm;
        self.repair.plan.on_round(round, cx.members.count(), self.repair.loss.ppm, &self.config);
        if round.is_multiple_of(PLAN_ROUNDS) {
            self.rate_active_streams(cx);
        }
        self.update_cap(cx);
        self.age(cx);
        if let Some(runs) = &mut self.runs {
            runs.pool.on_round();
            runs.reassembly.on_round();
        }
        self.maintain_kept(cx);
        self.refresh_replays(cx);
        self.retry_starts(cx);
        self.announce_tails(cx);
        self.rest_streams(cx);
        self.send_digests(is_flooded, cx);
    }

    /// Whether a topic's subscribers recover lost messages by themselves.
    pub(crate) fn skips_stale(&self, topic: TopicId) -> bool {
        self.starts.as_ref().is_some_and(|starts| starts.skipping.contains(&topic.plain()))
    }

    /// Whether a component of the node consumes a topic.
    pub(crate) fn is_layer(&self, topic: TopicId) -> bool {
        self.subscriptions.internal_consumer(topic).is_some()
    }

    pub(crate) fn skip_stale(&mut self, topic: TopicId) {
        self.starts.get_or_insert_default().skipping.insert(topic.plain());
    }

    /// Declares packets lost that have been missing for too long, and frees buffered packets that
    /// have expired.
    fn age(&mut self, cx: &mut Cx<'_>) {
        let (own, round, patience) = (self.own, self.round, self.patience());
        let long = patience.rounds(cx.paths.longest());
        self.repair.plan.hold_for(long);
        let (idle, count) = (self.config.idle_rounds, self.config.long_term_bufferers);
        let longest = patience.rounds_max;
        let usual = self.repair.catch_up.buffer_bytes(&self.config);
        let spare_bytes = (self.config.catch_up_bytes_max() / SPARE_ONE_IN).min(usual / 8 * 7);
        let mut changed = Vec::new();
        let holds_own = cx.members.has_other_regions() || self.pace.buffers_own();
        let patterns = self.patterns.as_ref();
        let is_open = |topic| patterns.is_some_and(|patterns| patterns.leave_open(topic));
        for stream in self.streams.active_mut() {
            let mut lost = 0;
            if stream.window.has_holes() {
                let give_up = patience.rounds(round_trip_to(stream.id.sender, cx));
                let queued =
                    if stream.upstream.awaited_round == round { QUEUED_ROUNDS_MAX } else { 0 };
                // Few members hold old packets, and a history has them sooner.
                let is_recorded = self.history.is_some() && stream.class == Class::Application;
                let old_rounds = if is_recorded { 0 } else { KEPT_GIVE_UP_ROUNDS };
                lost = stream.give_up(round, give_up, old_rounds, longest.max(queued));
            }
            if self.starts.as_ref().is_some_and(|it| it.skipping.contains(&stream.id.topic.plain()))
            {
                lost += stream.give_up_stale(round, self.config.give_up_rounds_min.into());
            }
            if stream.window.has_holes()
                && let Some(age) = self.starts.as_ref().and_then(|it| it.age_max(stream.id, cx))
            {
                lost += stream.window.give_up_before(ago(cx.now, age));
            }
            let discovered = stream.start.has_discovered(round);
            let is_delayed = core::mem::replace(&mut stream.credit, BACKLOG_BYTES) == 0;
            // It may be waiting for a stream of its sender's last incarnation.
            let is_waiting = stream.window.held(stream.window.next()).is_some();
            if lost > 0 || discovered || is_delayed || is_waiting {
                changed.push(stream.id);
            }
            let id = stream.id;
            // Packets that a pattern may still match are held for longer.
            let idle = if is_open(id.topic) { TAIL_ROUNDS } else { idle.into() };
            // The sender holds its packets that are to be kept, and all for other regions.
            let own_from = if holds_own { 0 } else { stream.kept_from(round) };
            let own_from = match id.sender == own {
                true => own_from,
                // Another replay then needs no other member.
                false if stream.start.is_replayed() => stream.kept_from(round),
                false => u64::MAX,
            };
            let excess_bytes = self.buffered.bytes().saturating_sub(spare_bytes);
            let holding = Holding { idle, long, longest, excess_bytes };
            let mut duty = BufferingDuty::new(count);
            let pool = &mut self.runs.get_or_insert_default().pool;
            let released = stream.release(round, holding, pool, |sequence, load| {
                let key = PacketKey { stream: id, sequence, load };
                sequence >= own_from || duty.covers(&key, cx.members)
            });
            self.buffered.remove(released);
        }
        for id in changed {
            self.deliver(id, cx);
        }
    }

    /// The newest packets of the streams that were active last, the latest first.
    pub(crate) fn streams_of_late(&self, most: usize) -> Vec<PacketKey> {
        let others = self.streams.all().filter(|stream| stream.id.sender != self.own);
        let mut streams: Vec<&Stream> = others.collect();
        streams.sort_by_key(|stream| core::cmp::Reverse(stream.arrivals.last()));
        let newest = |stream: &Stream| stream.key(stream.window.high().saturating_sub(1));
        streams.into_iter().take(most).map(newest).collect()
    }

    /// Builds the key that decides which members receive a packet, with the stream's data rate if
    /// it is known here.
    pub(crate) fn key(&self, id: &StreamId, sequence: u64) -> PacketKey {
        let unknown = PacketKey { stream: *id, sequence, load: Load::NONE };
        match self.early(id, sequence).and_then(|run| run.get(sequence)) {
            Some(early) => PacketKey { load: early.load(), ..unknown },
            None => self.streams.get(id).map_or(unknown, |stream| stream.key(sequence)),
        }
    }

    /// Removes a member that is down from the recently seen gossip partners.
    pub(crate) fn on_member_down(&mut self, id: MemberId, reason: DownReason) {
        self.repair.peers.forget(id);
        if reason == DownReason::Left {
            self.on_member_left(id);
        }
    }

    /// Looks up the held packets of a stream by number.
    pub(crate) fn packets<'a>(
        &'a self,
        id: &StreamId,
    ) -> impl Fn(u64) -> Option<HeldRef<'a>> + use<'a> {
        let id = *id;
        // Most lookups are in the same run as the one before.
        let (stream, last) = (self.streams.get(&id), Cell::new(None::<&HeldRun>));
        move |sequence| {
            last.get().and_then(|run| run.get(sequence)).or_else(|| {
                let buffered = stream.and_then(|stream| stream.window.run_of(sequence));
                last.set(buffered.or_else(|| self.early(&id, sequence)));
                last.get()?.get(sequence)
            })
        }
    }

    pub(crate) fn fill_gauges(&self, stats: &mut Stats) {
        stats.buffered_bytes = self.buffered.bytes() as u64;
        stats.buffered_packets = self.buffered.packets() as u64;
        stats.give_up_rounds = self.repair.plan.give_up_rounds();
        stats.pace_bytes = self.pacer.rate();
    }

    pub(crate) fn check_invariants(&self) {
        // An old packet goes after those before it, which may have come a hole's lifetime later.
        let longest = u32::from(self.config.give_up_rounds_max);
        let keep = |stream: &Stream| {
            longest
                + 1
                + if stream.awaited_until > 0 { longest } else { self.repair.plan.holding_rounds() }
        };
        let streams = self.streams.all();
        for stream in streams {
            stream.check_invariants(self.round, keep(stream));
        }
        let streams = self.streams.all();
        let held: usize = streams
            .map(|stream| stream.window.all_held().packets - stream.window.dropped().packets)
            .sum();
        let dropped: usize = self.streams.all().map(|stream| stream.window.dropped().packets).sum();
        let account = self.buffered.packets();
        assert!(held + dropped == account, "{held} and {dropped} packets held, {account} counted");
        self.streams.check_invariants();
        self.check_limits();
    }
}
