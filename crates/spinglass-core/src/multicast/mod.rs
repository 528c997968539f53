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
use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;
use core::cell::Cell;
use core::net::SocketAddr;
use core::time::Duration;

pub use self::format::framing::{Assembled, Assembler, Framer, MessageBatch, Run, Whole};
pub use self::format::proof::{VerifiedBursts, sign_burst};
pub use self::format::stamp::{HistoryKind, Stamp};
pub use self::retention::keep::KEPT_PACKETS_MAX;
pub use self::sending::own::OwnReader;
pub use self::sending::sender::SendProgress;
pub use self::streams::tally::TopicTally;
pub use crate::wire::multicast::digest::{Digest, Entry, Sample, Solicit};
pub use crate::wire::multicast::pace::{PaceAsk, PaceReport};
pub(crate) use crate::wire::multicast::packet::{BURST_PACKETS_MAX, proof_bytes};
pub use crate::wire::multicast::packet::{LEAF_HEADER_BYTES, NO_FIRST, PacketHeader, PacketRef};

use self::flow::backpressure::{QUEUED_ROUNDS_MAX, RequestLimit};
use self::flow::pace::Pace;
pub(crate) use self::format::fragment::Fragments;
use self::history::{Notices, ago};
use self::receiving::delivery::{Deliveries, InternalConsumer};
pub(crate) use self::receiving::reassembly::Reassembled;
use self::receiving::reassembly::Reassembly;
pub(crate) use self::receiving::receive::{Candidate, Hop, Via};
use self::receiving::resequence::Resequencer;
use self::repair::catch_up::{BACKLOG_BYTES, CatchUp, SPARE_ONE_IN};
use self::repair::claims::Claims;
use self::repair::gossip::Gossip;
use self::repair::ledger::{Ledger, MULTICAST_REQUESTS_MIN};
use self::repair::loss::LossMeter;
use self::repair::patience::round_trip_to;
use self::repair::peers::Peers;
use self::repair::tails::Tails;
use self::retention::held::HeldRun;
pub(crate) use self::retention::held::{Held, HeldRef, UNSHARED_BYTES};
use self::retention::keep::{Audience, KEPT_GIVE_UP_ROUNDS, TAIL_ROUNDS};
use self::retention::pool::Pool;
use self::sending::send_queue::SendQueue;
pub(crate) use self::sending::sender::ENVELOPE_BYTES;
use self::sending::sender::{Pacer, Sender, Settings};
use self::streams::idle::Idle;
use self::streams::set::{Class, Streams};
use self::streams::slot::{Holding, Released};
use self::streams::stream::Stream;
use self::streams::tally::Past;
use self::subscription::cap::Cap;
pub(crate) use self::subscription::patterns::MatchChange;
use self::subscription::patterns::Patterns;
use self::subscription::start::{RESPONSES_PER_ROUND, Starts};
use crate::config::{Config, Dissemination, MulticastConfig, Start};
use crate::event::DownReason;
use crate::id::{Incarnation, MemberId, StreamId, TopicId};
use crate::interest::load::Load;
use crate::interest::share::{PacketKey, Rating};
use crate::members::{BufferingDuty, Members};
use crate::rng::Prng;
use crate::security::crypto::Crypto;
use crate::security::equivocation::{Equivocators, Proof};
use crate::stats::Stats;
use crate::time::Instant;
use crate::timer::{Timer, Timers};
use crate::trace::Tracer;
use crate::transport::PathTable;
use crate::wire::outbox::Post;

/// Rounds between two recomputations of how many repair rounds the reliability target needs.
const PLAN_ROUNDS: u32 = 10;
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
    /// The maximum packet size in bytes, including the Merkle proof and signature.
    packet_bytes: usize,
    /// Bytes of `packet_bytes` that the sender's member record takes when sent along; 0 if
    /// datagrams are so small that it is sent alone.
    introduction_bytes: usize,
    round: u32,
    streams: Streams,
    /// The resume positions of freed idle streams. Boxed, since many members have none.
    idle: Option<Box<Idle>>,
    /// The notices about histories. `None` in the paper's protocol.
    history: Option<Box<Notices>>,
    /// The sending state of each topic on which this member has a stream or queued messages.
    senders: BTreeMap<TopicId, Box<Sender>>,
    /// The settings of topics that differ from the defaults.
    settings: BTreeMap<TopicId, Settings>,
    /// The last few topics on which this member published packets.
    latest_topics: VecDeque<TopicId>,
    queue: SendQueue,
    subscriptions: BTreeMap<TopicId, Start>,
    /// Topics whose events go to an internal component of the node instead of the application.
    layers: BTreeMap<TopicId, InternalConsumer>,
    cap: Cap,
    /// The sampling fraction of each topic that this member does not receive in full.
    fractions: BTreeMap<TopicId, Rating>,
    /// The wildcard subscriptions. Boxed, since few members use them.
    patterns: Option<Box<Patterns>>,
    /// The state for finding where subscriptions start in each stream. Boxed, since many members
    /// subscribe to nothing.
    starts: Option<Box<Starts>>,
    /// How many more requests for stream start positions this member may answer in this round.
    responses_left: u16,
    audience: Audience,
    bursts: VerifiedBursts,
    /// The buffer pool and reassembly state for packet batches. Boxed, since many members have no
    /// stream.
    runs: Option<Box<RunState>>,
    peers: Peers,
    ledger: Ledger,
    catch_up: CatchUp,
    /// Whether packets are dropped or delayed for long on their way to this member.
    pub(crate) is_link_full: bool,
    request_limit: RequestLimit,
    pacer: Pacer,
    pub(crate) pace: Pace,
    tails: Tails,
    gossip: Gossip,
    claims: Claims,
    loss: LossMeter,
    /// Bytes that a backlogged sender accumulates per burst, so that the packets share one
    /// signature.
    burst_bytes: usize,
    /// The number of gossip rounds that repair needs to reach the reliability target, if a round
    /// trip takes less than a round.
    give_up_rounds: u32,
    /// Rounds for which a packet is buffered long-term: the time that repair needs to reach the
    /// reliability target over the longest path.
    holding_rounds: u32,
    /// The number of requests for one packet in a round at which the repair is sent by multicast
    /// instead of unicast.
    multicast_from: u32,
    /// The group size and loss percentage from which the repair rounds were last computed;
    /// initially zeros.
    planned_for: (u32, u32),
    gap_wait: Duration,
    buffered: Released,
    /// The last round in which buffer eviction found no more packets to free in idle streams.
    exhausted_round: u32,
    /// The last round in which buffer eviction found no more packets to free in the largest stream.
    balanced_round: u32,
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
        let PacketCapacity { packet_bytes, introduction_bytes } = capacity;
        let config = settings.multicast.clone();
        let pacer = Pacer::new(config.unguided_rate(), config.send_burst_bytes, now);
        let mut ledger = Ledger::default();
        ledger.begin_round(config.repair_bytes_per_round, config.solicit_bytes_per_round);
        Self {
            own,
            incarnation,
            packet_bytes,
            introduction_bytes: if packet_bytes > 2 * introduction_bytes {
                introduction_bytes
            } else {
                0
            },
            round: 1,
            streams: Streams::default(),
            idle: None,
            history: None,
            senders: BTreeMap::new(),
            settings: BTreeMap::new(),
            latest_topics: VecDeque::new(),
            queue: SendQueue::default(),
            subscriptions: BTreeMap::new(),
            layers: BTreeMap::new(),
            cap: Cap::new(config.receive_rate_max),
            fractions: BTreeMap::new(),
            patterns: None,
            starts: None,
            responses_left: RESPONSES_PER_ROUND,
            audience: Audience::default(),
            bursts: VerifiedBursts::default(),
            runs: None,
            peers: Peers::default(),
            ledger,
            catch_up: CatchUp::default(),
            is_link_full: false,
            request_limit: RequestLimit::default(),
            pacer,
            pace: Pace::new(settings.fixed_pace),
            tails: Tails::new(),
            gossip: Gossip::NEW,
            claims: Claims::default(),
            loss: LossMeter::default(),
            burst_bytes: BACKLOG_BURST_BYTES.min(config.send_burst_bytes / 4),
            give_up_rounds: config.give_up_rounds_min.into(),
            holding_rounds: config.give_up_rounds_min.into(),
            multicast_from: MULTICAST_REQUESTS_MIN,
            planned_for: (0, 0),
            gap_wait: config.gap_wait,
            buffered: Released::default(),
            exhausted_round: 0,
            balanced_round: 0,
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
        self.tails.begin_round();
        self.claims.begin_round();
        self.streams.wake_due(round);
        // A member that does not keep up repairs half of what it may.
        let halvings = u32::from(self.pace.overload.is_full(cx.now));
        let (asked, budget) = self.ledger.solicited();
        let times = self.catch_up.begin_round(asked, budget);
        if times > 1 && self.streams.active().any(Stream::has_holes) {
            // Requests wait for this round's budget.
            cx.timers.set_earlier(Timer::Solicit, cx.now);
        }
        let flow = self.flow();
        let times = times.max(flow.solicit_times(self.config.solicit_bytes_per_round));
        let solicit_bytes = (self.config.solicit_bytes_per_round >> halvings).saturating_mul(times);
        let repairs = flow.repair_bytes(self.config.repair_bytes_per_round, cx.members.count());
        self.ledger.begin_round(repairs >> halvings, solicit_bytes);
        self.catch_up.on_round(round);
        self.catch_up.has_backlog &= self.buffered.bytes > self.config.buffer_bytes_max;
        self.loss.end_round();
        self.peers.on_round(round);
        self.expire_early(cx);
        self.follow_queues(cx);
        self.find_stalled(cx);
        self.on_pace_round(cx);
        cx.stats.loss_ppm = self.loss.ppm;
        // A wait that reordering has lengthened shrinks again.
        self.gap_wait = self.config.gap_wait.max(self.gap_wait * 31 / 32);
        if self.planned_for == (0, 0) || round.is_multiple_of(PLAN_ROUNDS) {
            self.plan(cx.members.count());
        }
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

    /// Computes how many repair rounds the reliability target needs at the measured loss, in a
    /// group of `count` members.
    fn plan(&mut self, count: usize) {
        // Whole per cents, rounded up, so that the plan is seldom computed anew.
        let loss = self.loss.ppm.div_ceil(10_000).max(1);
        let inputs = (u32::try_from(count).unwrap_or(u32::MAX), loss);
        if self.planned_for == inputs {
            return;
        }
        self.planned_for = inputs;
        let rounds = plan::give_up_rounds(&plan::Question {
            members: count,
            loss_percent: loss,
            nines: self.config.reliability.nines,
            fanout: self.config.digest_fanout,
        });
        let (least, most) = (self.config.give_up_rounds_min, self.config.give_up_rounds_max);
        self.give_up_rounds = rounds.clamp(least.into(), most.into());
        self.multicast_from = plan::crowd(count, loss).max(MULTICAST_REQUESTS_MIN);
    }

    /// Whether a topic's subscribers recover lost messages by themselves.
    pub(crate) fn skips_stale(&self, topic: TopicId) -> bool {
        self.starts.as_ref().is_some_and(|starts| starts.skipping.contains(&topic.plain()))
    }

    /// Whether a component of the node consumes a topic.
    pub(crate) fn is_layer(&self, topic: TopicId) -> bool {
        self.layers.contains_key(&topic)
    }

    pub(crate) fn skip_stale(&mut self, topic: TopicId) {
        self.starts.get_or_insert_default().skipping.insert(topic.plain());
    }

    /// Declares packets lost that have been missing for too long, and frees buffered packets that
    /// have expired.
    fn age(&mut self, cx: &mut Cx<'_>) {
        let (own, round, patience) = (self.own, self.round, self.patience());
        let long = patience.rounds(cx.paths.longest());
        self.holding_rounds = long;
        let (idle, count) = (self.config.idle_rounds, self.config.long_term_bufferers);
        let longest = patience.rounds_max;
        let usual = self.catch_up.buffer_bytes(&self.config);
        let spare_bytes = (self.config.catch_up_bytes_max() / SPARE_ONE_IN).min(usual / 8 * 7);
        let mut changed = Vec::new();
        let holds_own = cx.members.has_other_regions() || self.pace.buffers_own();
        let patterns = self.patterns.as_ref();
        let is_open = |topic| patterns.is_some_and(|patterns| patterns.leave_open(topic));
        for stream in self.streams.active_mut() {
            let mut lost = 0;
            if stream.has_holes() {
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
            if stream.has_holes()
                && let Some(age) = self.starts.as_ref().and_then(|it| it.age_max(stream.id, cx))
            {
                lost += stream.give_up_before(ago(cx.now, age));
            }
            let discovered = stream.discover_until_round.is_some_and(|until| round >= until);
            let is_delayed = core::mem::replace(&mut stream.credit, BACKLOG_BYTES) == 0;
            // It may be waiting for a stream of its sender's last incarnation.
            let is_waiting = stream.held(stream.next()).is_some();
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
                false if stream.is_replayed => stream.kept_from(round),
                false => u64::MAX,
            };
            let excess_bytes = self.buffered.bytes.saturating_sub(spare_bytes);
            let holding = Holding { idle, long, longest, excess_bytes };
            let mut duty = BufferingDuty::new(count);
            let pool = &mut self.runs.get_or_insert_default().pool;
            let released = stream.release(round, holding, pool, |sequence, load| {
                let key = PacketKey { stream: id, sequence, load };
                sequence >= own_from || duty.covers(&key, cx.members)
            });
            self.buffered.packets -= released.packets;
            self.buffered.bytes -= released.bytes;
        }
        for id in changed {
            self.deliver(id, cx);
        }
    }

    /// The newest packets of the streams that were active last, the latest first.
    pub(crate) fn streams_of_late(&self, most: usize) -> Vec<PacketKey> {
        let others = self.streams.all().filter(|stream| stream.id.sender != self.own);
        let mut streams: Vec<&Stream> = others.collect();
        streams.sort_by_key(|stream| core::cmp::Reverse(stream.arrived));
        let newest = |stream: &Stream| stream.key(stream.high().saturating_sub(1));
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
        self.peers.forget(id);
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
                let buffered = stream.and_then(|stream| stream.run_of(sequence));
                last.set(buffered.or_else(|| self.early(&id, sequence)));
                last.get()?.get(sequence)
            })
        }
    }

    pub(crate) fn fill_gauges(&self, stats: &mut Stats) {
        stats.buffered_bytes = self.buffered.bytes as u64;
        stats.buffered_packets = self.buffered.packets as u64;
        stats.give_up_rounds = self.give_up_rounds;
        stats.pace_bytes = self.pacer.rate();
    }

    pub(crate) fn check_invariants(&self) {
        // An old packet goes after those before it, which may have come a hole's lifetime later.
        let longest = u32::from(self.config.give_up_rounds_max);
        let keep = |stream: &Stream| {
            longest + 1 + if stream.awaited_until > 0 { longest } else { self.holding_rounds }
        };
        let streams = self.streams.all();
        for stream in streams {
            stream.check_invariants(self.round, keep(stream));
        }
        let streams = self.streams.all();
        let held: usize =
            streams.map(|stream| stream.all_held().packets - stream.dropped().packets).sum();
        let dropped: usize = self.streams.all().map(|stream| stream.dropped().packets).sum();
        let account = self.buffered.packets;
        assert!(held + dropped == account, "{held} and {dropped} packets held, {account} counted");
        self.streams.check_invariants();
        self.check_limits();
    }
}
