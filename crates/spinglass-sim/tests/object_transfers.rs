//! Congestion control of object transfers: they use spare capacity, and leave the rest alone.
//!
//! `SEEDS` chooses the seeds; `--nocapture` shows the figures.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::object::{ObjectName, ObjectState};
use spinglass_core::{Config, Event, Instant, Node, Prng, Start, Stats, TopicId, Transmit};
use spinglass_sim::{Blind, Machine, Network, Observer, Pipe, Setup, Thin, World};
use spinglass_testbed::sweep;

const MB: usize = 1_000_000;
/// A rate of 1 Mbit/s, expressed in bytes per second.
const MBIT: u64 = 125_000;
const HOLDER: usize = 0;
const STEP: Duration = Duration::from_millis(10);

fn seeds() -> Range<u64> {
    sweep(0..1, 0..2)
}

/// A network with this round trip, and a little jitter.
fn path(rtt_ms: u64) -> Network {
    let (lan, way) = (Network::default(), Duration::from_millis(rtt_ms) / 2);
    Network { delay_min: lan.delay_min + way, delay_max: lan.delay_max + way, ..lan }
}

/// Limits the uplink of the member that serves the object to `rate` bytes per second, with a queue
/// of `queue_ms`.
fn uplink(mut network: Network, rate: u64, queue_ms: u64) -> Network {
    let from = Some(Pipe::new(rate, rate * queue_ms / 1000));
    network.thin.insert(HOLDER, Thin { from, to: None });
    network
}

#[derive(Default)]
struct Traffic {
    /// Milliseconds from publication to delivery.
    latencies: Vec<u64>,
    gaps: u64,
    /// For each 100 ms round, the bytes that the object's source sent in datagrams of more than
    /// 1,000 bytes.
    rounds: BTreeMap<u64, usize>,
}

impl Observer for Traffic {
    fn event(&mut self, at: Instant, _: usize, _: u64, event: &Event) {
        match event {
            Event::Message(message) => {
                let sent = u64::from_le_bytes(*message.payload.first_chunk().unwrap());
                self.latencies.push(at.as_nanos().saturating_sub(sent) / 1_000_000);
            }
            Event::Gap(_) => self.gaps += 1,
            _ => (),
        }
    }

    fn sent(&mut self, at: Instant, member: usize, _: &Node, transmit: &Transmit, bytes: &[u8]) {
        if member == HOLDER && transmit.segment_bytes > 1000 {
            *self.rounds.entry(at.as_nanos() / 100_000_000).or_default() += bytes.len();
        }
    }
}

/// The duration and overhead of a completed object transfer, and its effect on a concurrent message
/// stream.
#[derive(Debug)]
struct Outcome {
    seconds: f64,
    /// The number of object pieces sent, divided by the number received. 1 means that none was
    /// wasted.
    overhead: f64,
    /// The 95th percentile of the stream's latency.
    latency_ms: u64,
    /// The number of publish calls that the sender rejected during the object transfer.
    refused: usize,
    /// The most bytes of large datagrams that the object's source sent in one 100 ms round.
    round_bytes: usize,
}

/// A simulated group in which member `HOLDER` serves a file (object) and publishes a message stream
/// to member 1.
struct Group {
    world: World,
    name: ObjectName,
    bytes: Bytes,
    topic: TopicId,
    /// The number and size of the messages published per simulation step alongside the object
    /// transfer.
    stream: (usize, usize),
    traffic: Traffic,
    refused: usize,
}

impl Group {
    fn new(members: usize, bytes: usize, network: Network, seed: u64) -> Self {
        Self::with(Config::lan(), members, bytes, network, seed)
    }

    fn with(config: Config, members: usize, bytes: usize, network: Network, seed: u64) -> Self {
        let fixed_pace = config.fixed_pace;
        let mut setup = Setup::new(members, config, seed);
        setup.config.fixed_pace = fixed_pace;
        let mut world = World::new(setup, Network::default());
        let mut rng = Prng::new(seed);
        let words: Vec<_> = (0..bytes / 8).map(|_| rng.next_u64().to_le_bytes()).collect();
        let bytes = Bytes::from(words.into_flattened());
        let name = world.put_object(HOLDER, "doc", bytes.clone()).unwrap();
        let topic = world.topic("stream");
        world.subscribe(1, topic, Start::Live);
        world.run(Duration::from_millis(8000 + rng.below(100)), &mut Blind);
        world.network = network;
        Self { world, name, bytes, topic, stream: (0, 8), traffic: Traffic::default(), refused: 0 }
    }

    fn run(&mut self, steps: u32) {
        let (messages, bytes) = self.stream;
        if messages == 0 {
            return self.world.run(STEP * steps, &mut self.traffic);
        }
        for _ in 0..messages * steps as usize {
            let mut payload = self.world.now().monotonic.as_nanos().to_le_bytes().to_vec();
            payload.resize(bytes, 0);
            let published = self.world.publish(HOLDER, self.topic, payload, &mut self.traffic);
            self.refused += usize::from(published.is_err());
            self.world.run(STEP / messages as u32, &mut self.traffic);
        }
    }

    fn start(&mut self, fetcher: usize) {
        self.world.fetch_object(fetcher, self.name, &mut self.traffic).unwrap();
    }

    fn state(&self, member: usize) -> ObjectState {
        self.world.node(member).unwrap().objects().state(&self.name)
    }

    fn total(&self, counter: fn(Stats) -> u64) -> u64 {
        (0..self.world.len()).map(|member| counter(self.world.stats(member))).sum()
    }

    /// Runs until all `fetchers` have downloaded the file (object). Asserts that the concurrent
    /// message stream has no gap.
    fn fetch(&mut self, case: &str, fetchers: Range<usize>) -> Outcome {
        let case = format!("{case}, seed {}", self.world.setup().seed);
        (self.traffic, self.refused) = (Traffic::default(), 0);
        for fetcher in fetchers.clone() {
            self.start(fetcher);
        }
        let mut steps = 0;
        while fetchers.clone().any(|it| matches!(self.state(it), ObjectState::Fetching { .. })) {
            self.run(1);
            steps += 1;
            assert!(steps < 20_000, "{case}: no end");
            if steps % 16 == 0 {
                let nodes = [HOLDER, fetchers.start].map(|member| self.world.node(member));
                for node in nodes.into_iter().flatten() {
                    node.check_invariants();
                }
            }
        }
        for fetcher in fetchers {
            assert!(self.state(fetcher) == ObjectState::Held(self.bytes.clone()), "{case}");
        }
        self.traffic.latencies.sort_unstable();
        let Traffic { latencies, gaps, rounds } = &self.traffic;
        assert_eq!((*gaps, latencies.is_empty()), (0, self.stream.0 == 0), "{case}");
        let outcome = Outcome {
            seconds: (STEP * steps).as_secs_f64(),
            overhead: self.total(|it| it.object_pieces_sent) as f64
                / self.total(|it| it.object_pieces_received) as f64,
            latency_ms: latencies.get(latencies.len() * 95 / 100).copied().unwrap_or(0),
            refused: self.refused,
            round_bytes: rounds.values().copied().max().unwrap_or(0),
        };
        println!("{case}: {outcome:.2?}");
        outcome
    }
}

#[test]
fn sixteen_megabytes_cross_an_idle_gigabit_link_in_half_a_second() {
    for seed in seeds() {
        let mut group = Group::new(2, 16 * MB, uplink(path(0), 1000 * MBIT, 10), seed);
        for member in 0..2 {
            group.world.share_machine([member], Machine::new(1));
        }
        let outcome = group.fetch("idle", 1..2);
        assert!(outcome.seconds <= 0.5 && outcome.overhead < 1.01);
    }
}

#[test]
fn object_transfers_finish_in_time_on_high_latency_paths() {
    for seed in seeds() {
        for (rtt_ms, seconds) in [(20, 1.0), (100, 3.0), (600, 25.0)] {
            let mut group = Group::new(2, 4 * MB, uplink(path(rtt_ms), 100 * MBIT, 100), seed);
            let outcome = group.fetch(&format!("round trip of {rtt_ms} ms"), 1..2);
            assert!(outcome.seconds < seconds && outcome.overhead < 1.05);
        }
    }
}

#[test]
fn an_object_transfer_keeps_queueing_delay_low_on_a_link_with_a_deep_buffer() {
    for seed in seeds() {
        for (mbit, bytes, latency_ms) in [(1, MB, 80), (10, 2 * MB, 15), (100, 4 * MB, 15)] {
            let mut group = Group::new(4, bytes, uplink(path(2), mbit * MBIT, 2000), seed);
            group.stream = (1, 8);
            let outcome = group.fetch(&format!("deep queue at {mbit} Mbit/s"), 1..2);
            assert!(outcome.seconds < 1.8 * bytes as f64 / (mbit * MBIT) as f64);
            assert!(outcome.latency_ms <= latency_ms && outcome.overhead < 1.02);
            assert_eq!(group.total(|it| it.accusations_made), 0);
        }
    }
}

#[test]
fn an_object_transfer_seldom_overflows_a_shallow_link_queue() {
    for seed in seeds() {
        let mut group = Group::new(2, 4 * MB, uplink(path(2), 50 * MBIT, 2), seed);
        let outcome = group.fetch("shallow queue", 1..2);
        assert!(outcome.seconds < 1.3 && outcome.overhead < 1.08);
    }
}

/// The fetching member treats loss without added delay as random loss, and so still requests at
/// least 3.6 Mbit/s on this 1 Mbit/s link.
#[test]
fn an_object_transfer_does_not_flood_a_narrow_link_with_a_shallow_queue() {
    for seed in seeds() {
        for rtt_ms in [80, 300] {
            let mut group = Group::new(2, MB, uplink(path(rtt_ms), MBIT, 25), seed);
            let outcome = group.fetch(&format!("narrow link at {rtt_ms} ms"), 1..2);
            assert!(outcome.seconds < 25.0 && outcome.overhead < 1.4);
        }
    }
}

/// For comparison: with fixed budgets of 64 KiB per round, transferring a megabyte took 4 s even
/// without loss.
#[test]
fn random_loss_and_jitter_do_not_stall_a_transfer() {
    for seed in seeds() {
        for (rtt_ms, percent, seconds) in [(0, 5, 1.5), (0, 20, 6.0), (100, 1, 6.0), (100, 5, 7.0)]
        {
            let network =
                Network { loss_ppm: percent * 10_000, duplicate_ppm: 10_000, ..path(rtt_ms) };
            let case = format!("{percent} % loss at {rtt_ms} ms");
            assert!(Group::new(2, MB, network, seed).fetch(&case, 1..2).seconds < seconds);
        }
        let network = Network { delay_max: Duration::from_millis(40), ..path(40) };
        let outcome = Group::new(2, MB, network, seed).fetch("jitter", 1..2);
        assert!(outcome.seconds < 6.0 && outcome.overhead < 1.15);
    }
}

#[test]
fn a_stream_that_uses_half_of_a_link_keeps_its_rate_during_an_object_transfer() {
    for seed in seeds() {
        let mut group = Group::new(3, 4 * MB, uplink(path(1), 40 * MBIT, 500), seed);
        group.stream = (20, 1000);
        group.run(300);
        let outcome = group.fetch("beside a stream", 2..3);
        assert!(outcome.refused == 0 && outcome.latency_ms <= 25 && outcome.seconds < 4.0);
    }
}

#[test]
fn a_stream_at_full_speed_keeps_most_of_its_rate_during_an_object_transfer() {
    for seed in seeds() {
        let [alone, beside] = [0..0, 2..3].map(|fetchers| {
            let mut group = Group::new(3, 8 * MB, uplink(path(1), 20 * MBIT, 50), seed);
            group.stream = (25, 1000);
            group.run(1000);
            group.traffic.latencies.clear();
            for fetcher in fetchers {
                group.start(fetcher);
            }
            group.run(500);
            assert_eq!(group.traffic.gaps, 0);
            group.traffic.latencies.len()
        });
        println!("an eager stream, seed {seed}: {alone} messages alone, {beside} beside a fetch");
        assert!(alone > 5000 && beside * 3 >= alone * 2);
    }
}

/// While a message stream saturates the link, a file (object) transfer must not exceed its base
/// rate of 280 pieces per second for one downloader.
#[test]
fn an_object_transfer_stays_at_its_base_rate_while_a_stream_saturates_the_link() {
    for seed in seeds() {
        // An adaptive sender would leave part of the link free.
        let config = Config { fixed_pace: true, ..Config::lan() };
        let mut group = Group::with(config, 3, 4 * MB, uplink(path(1), 20 * MBIT, 50), seed);
        group.stream = (25, 1000);
        group.run(500);
        group.start(2);
        group.run(500);
        let pieces = group.total(|it| it.object_pieces_received);
        println!("beside an eager stream, seed {seed}: {pieces} pieces");
        assert!((1..=5 * 280).contains(&pieces));
    }
}

#[test]
fn serving_an_object_to_many_members_does_not_get_its_source_suspected_of_failure() {
    for seed in seeds() {
        let mut group = Group::new(49, MB / 4, uplink(path(2), 10 * MBIT, 2000), seed);
        group.stream = (1, 8);
        let outcome = group.fetch("48 fetchers", 1..49);
        assert!(outcome.latency_ms < 180 && outcome.overhead < 1.2 && outcome.seconds < 15.0);
        assert_eq!(group.total(|it| it.accusations_made), 0);
    }
}

#[test]
fn an_object_transfer_does_not_overload_a_member_with_a_slow_cpu() {
    let mut overheads = Vec::new();
    for seed in spinglass_testbed::seeds(0..8) {
        for slow in [HOLDER, 1] {
            let mut group = Group::new(4, 2 * MB, path(0), seed);
            group.world.share_machine([slow], Machine { speed: 0.01, ..Machine::new(1) });
            group.stream = (1, 8);
            let outcome = group.fetch(&format!("member {slow} is slow"), 1..2);
            assert!(outcome.latency_ms < 30 && outcome.overhead < 1.15 && outcome.seconds < 2.0);
            if slow == HOLDER {
                overheads.push(outcome.overhead);
            }
            assert_eq!(group.total(|it| it.accusations_made), 0);
        }
    }
    // Each signature stalls the holder, and now and then a few requests time out.
    assert!(overheads.iter().sum::<f64>() < 1.05 * overheads.len() as f64, "{overheads:?}");
}

/// The case with a serving budget of 64 KiB per round matches the rate at which agents of earlier
/// versions serve files (objects).
#[test]
fn object_transfers_use_their_configured_budgets_without_exceeding_them() {
    let open = Config::lan().objects.serve_bytes_per_round;
    let budgets = [(open, 8 << 10), (open, 64 << 10), (open, 256 << 10), (256 << 10, open)];
    for seed in seeds() {
        for ((fetch, serve), rtt_ms) in budgets.into_iter().flat_map(|it| [(it, 0), (it, 40)]) {
            let mut config = Config::lan();
            config.objects.fetch_bytes_per_round = fetch;
            config.objects.serve_bytes_per_round = serve;
            let mut group = Group::with(config, 2, MB, path(rtt_ms), seed);
            let outcome = group.fetch(&format!("budgets {fetch} and {serve} at {rtt_ms} ms"), 1..2);
            let rounds = group.traffic.rounds.values().sum::<usize>() / (fetch.min(serve) / 2);
            let seconds = rounds as f64 / 10.0;
            assert!(outcome.round_bytes <= serve / 2);
            assert!((seconds - 0.1..1.5 * seconds + 0.5).contains(&outcome.seconds));
        }
    }
}

/// A file transfer mistakes a rise in path latency for queueing: the downloader waits 5 s, and the
/// source does not exceed its base rate.
#[test]
fn an_object_transfer_adapts_when_its_network_path_changes() {
    for seed in seeds() {
        let changes = [
            ("longer path", path(200), 20.0),
            ("slower path", uplink(path(0), 5 * MBIT, 2000), 8.0),
        ];
        for (case, network, seconds) in changes {
            let mut group = Group::new(2, 4 * MB, uplink(path(0), 100 * MBIT, 100), seed);
            group.start(1);
            group.run(10);
            group.world.network = network;
            let outcome = group.fetch(case, 1..2);
            assert!(outcome.seconds < seconds && outcome.overhead < 1.1);
        }
    }
}

#[test]
fn an_object_fetch_continues_from_another_copy_when_its_source_crashes() {
    for seed in seeds() {
        let mut group = Group::new(3, 2 * MB, path(10), seed);
        group.fetch("first copy", 1..2);
        group.start(2);
        group.run(8);
        group.world.crash(HOLDER);
        assert!((0.01..5.0).contains(&group.fetch("crash", 2..3).seconds));
    }
}
