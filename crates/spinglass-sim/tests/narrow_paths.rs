//! Congestion windows and backpressure on links that are slower than their publishers.
//!
//! `SEEDS` chooses the seeds; `--nocapture` shows the figures.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::ops::Range;
use std::time::Duration;

use spinglass_core::{Config, Destinations, Event, Instant, Node, Start, TopicId, Transmit};
use spinglass_sim::{Network, Observer, Pipe, Setup, Thin, World};

/// A rate of 1 Mbit/s, expressed in bytes per second.
const MBIT: u64 = 125_000;
const MESSAGE_BYTES: usize = 1_000;
const STEP: Duration = Duration::from_millis(2);
/// How long the publishers run before the measurement, which then lasts for `MEASURED`.
const WARM_UP: Duration = Duration::from_secs(10);
const MEASURED: Duration = Duration::from_secs(20);

#[derive(Debug, Clone)]
struct Case {
    members: usize,
    region_members: usize,
    publishers: Range<usize>,
    subscribers: Range<usize>,
    /// The members whose downlink is limited to `kbits`.
    slow: Range<usize>,
    /// Whether the bandwidth limit applies to the first publisher's uplink, instead of to the slow
    /// members' downlinks.
    is_uplink: bool,
    kbits: u64,
    queue_ms: u64,
    rtt_ms: u64,
    loss_percent: u32,
    /// The rate at which each publisher sends, in messages per second; `None` means as fast as it
    /// is allowed to.
    offered: Option<u32>,
}

const ONE_PATH: Case = Case {
    members: 3,
    region_members: 2,
    publishers: 0..1,
    subscribers: 2..3,
    slow: 2..3,
    is_uplink: false,
    kbits: 20_000,
    queue_ms: 1_000,
    rtt_ms: 80,
    loss_percent: 0,
    offered: None,
};

/// The message count, gap count and delivery latencies of one topic at one member.
#[derive(Debug, Clone, Default)]
struct Received {
    messages: u64,
    gaps: u64,
    latencies_ms: Vec<u64>,
}

struct Traffic {
    bulk: TopicId,
    /// For each member, the deliveries on the high-rate (bulk) topic and on the low-rate (light)
    /// topic.
    received: Vec<[Received; 2]>,
    /// Bytes of all datagrams to each member.
    offered: BTreeMap<SocketAddr, u64>,
}

impl Observer for Traffic {
    fn event(&mut self, at: Instant, member: usize, _incarnation: u64, event: &Event) {
        let [bulk, light] = &mut self.received[member];
        match event {
            Event::Message(message) => {
                let received = if message.stream.topic == self.bulk { bulk } else { light };
                let sent = u64::from_le_bytes(*message.payload.first_chunk().unwrap());
                received.latencies_ms.push(at.as_nanos().saturating_sub(sent) / 1_000_000);
                received.messages += 1;
            }
            Event::Gap(gap) if gap.stream.topic == self.bulk => bulk.gaps += 1,
            Event::Gap(_) => light.gaps += 1,
            _ => (),
        }
    }

    fn sent(&mut self, _: Instant, _: usize, _: &Node, transmit: &Transmit, bytes: &[u8]) {
        let Destinations::Members(members) = &transmit.to else { return };
        let headers = 28 * bytes.len().div_ceil(transmit.segment_bytes);
        for to in members {
            *self.offered.entry(*to).or_default() += (bytes.len() + headers) as u64;
        }
    }
}

/// The results of one test case. Link usage and latency are measured at the last member with a
/// limited link.
#[derive(Debug)]
struct Outcome {
    /// The delivered payload bytes as a fraction of the link's capacity. `load` is that fraction
    /// for all bytes sent to the link.
    goodput: f64,
    load: f64,
    /// The total number of messages published on the high-rate topic.
    published: u64,
    /// The number of packets that subscribers requested, divided by the number that were repaired
    /// or resent.
    requests_per_repair: f64,
    /// For each subscriber, the final numbers of messages and gap notices on the high-rate topic.
    bulk: Vec<(u64, u64)>,
    /// The number of messages on the low-rate topic that never arrived. `light_delay_ms` is the
    /// mean extra delay of the others.
    light_missing: u64,
    light_delay_ms: u64,
}

impl Case {
    fn world(&self, seed: u64) -> World {
        let (lan, way) = (Network::default(), Duration::from_millis(self.rtt_ms) / 2);
        let (delay_min, delay_max) = (lan.delay_min + way, lan.delay_max + way);
        let loss_ppm = self.loss_percent * 10_000;
        let mut network = Network { delay_min, delay_max, loss_ppm, ..lan };
        let rate = self.kbits * MBIT / 1_000;
        let to = Some(Pipe::new(rate, rate * self.queue_ms / 1_000));
        if self.is_uplink {
            network.thin.insert(0, Thin { from: to, to: None });
        } else {
            let link = Thin { from: None, to };
            network.thin.extend(self.slow.clone().map(|member| (member, link.clone())));
        }
        let mut setup = Setup::new(self.members, Config::lan(), seed);
        (setup.region_members, setup.config.fixed_pace) = (self.region_members, false);
        World::new(setup, network)
    }

    /// Runs this test case: the publishers send on a high-rate topic, while a member with an
    /// unlimited link sends ten small messages a second on another.
    fn run(&self, seed: u64) -> Outcome {
        let mut world = self.world(seed);
        let (bulk, light) = (world.topic("bulk"), world.topic("light"));
        let (received, offered) = (vec![Default::default(); self.members], BTreeMap::new());
        let (mut traffic, observed) = (Traffic { bulk, received, offered }, self.slow.end - 1);
        for member in self.subscribers.clone() {
            world.subscribe(member, bulk, Start::Live);
        }
        world.subscribe(observed, light, Start::Live);
        world.run(Duration::from_secs(10), &mut traffic);
        let (mut published, mut lights, mut before) = (0, 0, (0, 0));
        let address = world.node(observed).unwrap().address();
        let light_publisher = self.publishers.end.min(self.slow.start - 1);
        for step in 0..(WARM_UP + MEASURED).div_duration_f64(STEP) as u32 {
            if STEP * step == WARM_UP {
                before = (traffic.received[observed][0].messages, traffic.offered[&address]);
                traffic.received[observed][1].latencies_ms.clear();
            }
            let mut publish = |member, topic, bytes| {
                let mut payload = world.now().monotonic.as_nanos().to_le_bytes().to_vec();
                payload.resize(bytes, 0);
                world.publish(member, topic, payload, &mut traffic).is_ok()
            };
            lights += u64::from(step % 50 == 0 && publish(light_publisher, light, 50));
            for member in self.publishers.clone() {
                let due =
                    self.offered.map_or(100, |rate| (step + 1) * rate / 500 - step * rate / 500);
                let sent = (0..due).take_while(|_| publish(member, bulk, MESSAGE_BYTES)).count();
                published += sent as u64;
            }
            world.run(STEP, &mut traffic);
        }
        let capacity = (self.kbits * MBIT / 1_000 * MEASURED.as_secs()) as f64;
        let messages = traffic.received[observed][0].messages - before.0;
        let load = (traffic.offered[&address] - before.1) as f64 / capacity;
        world.run(Duration::from_secs(20), &mut traffic);
        let Received { messages: light_messages, latencies_ms, .. } =
            &traffic.received[observed][1];
        let latency = latencies_ms.iter().sum::<u64>() / latencies_ms.len().max(1) as u64;
        let bulk = self.subscribers.clone().map(|member| &traffic.received[member][0]);
        let stats = || self.subscribers.clone().map(|member| world.stats(member));
        let requests: u64 = stats().map(|it| it.packets_solicited).sum();
        let resent =
            (0..self.members).map(|it| world.node(it).unwrap().limit_stats().packets_resent);
        let repairs: u64 = stats().map(|it| it.repairs_received).chain(resent).sum();
        let outcome = Outcome {
            requests_per_repair: requests as f64 / repairs.max(1) as f64,
            goodput: (messages * MESSAGE_BYTES as u64) as f64 / capacity,
            load,
            published,
            bulk: bulk.map(|it| (it.messages, it.gaps)).collect(),
            light_missing: lights - light_messages,
            light_delay_ms: latency.saturating_sub(self.rtt_ms / 2),
        };
        println!("{self:?}, seed {seed}:\n    {outcome:.2?}");
        outcome
    }
}

impl Outcome {
    fn is_complete(&self) -> bool {
        self.bulk.iter().all(|received| *received == (self.published, 0)) && self.light_missing == 0
    }
}

fn for_each_seed(cases: impl IntoIterator<Item = Case>, holds: impl Fn(&Outcome) -> bool) {
    for case in cases {
        for seed in spinglass_testbed::seeds(0..1) {
            let outcome = case.run(seed);
            assert!(holds(&outcome), "{case:?}, seed {seed}: {outcome:.2?}");
        }
    }
}

#[test]
fn one_publisher_fills_a_long_or_lossy_link_and_keeps_its_queue_short() {
    let paths = [(80, 0, 1_000), (80, 0, 10), (300, 2, 100), (600, 0, 1_000)];
    let case =
        |(rtt_ms, loss_percent, queue_ms)| Case { rtt_ms, loss_percent, queue_ms, ..ONE_PATH };
    for_each_seed(paths.map(case), |it| {
        it.is_complete() && it.goodput > 0.72 && it.load < 1.1 && it.light_delay_ms < 100
    });
}

#[test]
fn all_messages_are_delivered_over_very_narrow_or_very_lossy_links() {
    let narrow = Case { kbits: 256, ..ONE_PATH };
    let lossy = Case { rtt_ms: 100, loss_percent: 15, ..ONE_PATH };
    for_each_seed([narrow, lossy], |it| it.is_complete() && it.goodput > 0.45 && it.load < 1.1);
}

#[test]
fn three_publishers_share_a_bottleneck_link_without_losing_messages() {
    let (publishers, subscribers, slow) = (0..3, 4..5, 4..5);
    let shared = Case { members: 5, region_members: 4, publishers, subscribers, slow, ..ONE_PATH };
    for_each_seed([1_000, 20].map(|queue_ms| Case { queue_ms, ..shared.clone() }), |it| {
        it.is_complete() && it.goodput > 0.7 && it.load < 1.25 && it.light_delay_ms < 150
    });
}

#[test]
fn one_slow_subscriber_gets_gaps_only_in_the_bulk_topic_and_slows_no_other() {
    let (subscribers, slow, offered) = (1..5, 4..5, Some(1_000));
    let fleet = Case { members: 5, region_members: 4, subscribers, slow, offered, ..ONE_PATH };
    let cases = [300, 20].map(|queue_ms| Case { kbits: 2_000, queue_ms, ..fleet.clone() });
    for_each_seed(cases, |it| {
        let (&(_, slow_gaps), others) = it.bulk.split_last().unwrap();
        let are_complete = others.iter().all(|received| *received == (it.published, 0));
        // The pace needs a second to reach the offered rate.
        are_complete
            && it.published > 28_500
            && slow_gaps > 0
            && it.load < 1.25
            && it.light_missing == 0
    });
}

#[test]
fn a_publisher_slows_down_for_a_slow_majority_that_it_reaches_through_forwarders() {
    let fleet = Case { kbits: 5_000, ..ONE_PATH };
    let far_region =
        Case { members: 8, region_members: 4, subscribers: 4..8, slow: 5..8, ..fleet.clone() };
    let one_region = Case {
        members: 24,
        region_members: 0,
        subscribers: 2..24,
        slow: 9..24,
        rtt_ms: 2,
        ..fleet
    };
    for_each_seed([far_region], |it| it.is_complete() && it.goodput > 0.4 && it.load < 1.25);
    // The publisher follows the median. Equal links are not estimated exactly alike.
    for_each_seed([one_region], |it| {
        let complete = it.bulk.iter().filter(|received| **received == (it.published, 0)).count();
        let least = it.bulk.iter().map(|(messages, _)| *messages).min().unwrap();
        complete >= 17 && least * 100 > it.published * 98 && it.goodput > 0.4 && it.load < 1.25
    });
}

#[test]
fn subscribers_that_share_the_publishers_narrow_uplink_lose_no_message() {
    let (subscribers, slow, is_uplink) = (2..6, 5..6, true);
    let fleet = Case { members: 6, region_members: 0, subscribers, slow, is_uplink, ..ONE_PATH };
    let links = [(20_000, 100), (4_000, 20), (1_000, 500)];
    let cases = links.map(|(kbits, queue_ms)| Case { kbits, queue_ms, ..fleet.clone() });
    for_each_seed(cases, |it| it.is_complete() && it.goodput > 0.1);
}

/// Also checks that repair requests back off: without backoff, each lost packet is requested ten
/// times or more.
#[test]
fn all_messages_are_delivered_over_a_link_whose_queue_holds_one_datagram() {
    let cases = [5, 80].map(|rtt_ms| Case { kbits: 256, queue_ms: 45, rtt_ms, ..ONE_PATH });
    for_each_seed(cases, |it| {
        it.is_complete() && it.goodput > 0.45 && it.requests_per_repair < 6.0
    });
}
