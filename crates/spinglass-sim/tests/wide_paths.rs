//! A steady stream to many members on wide paths. Random loss, reordering and slow members
//! must not be taken for congestion there.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::time::Duration;

use spinglass_core::{Config, Event, Instant, Start};
use spinglass_sim::{Blind, Network, Observer, Pipe, Setup, Thin, World};
use spinglass_testbed::sweep;

use crate::seeds;

const MEMBERS: usize = 32;
const SECONDS: u32 = 4;
const MESSAGE_BYTES: usize = 1024;

#[derive(Debug, Clone, Copy)]
struct Case {
    rtt_ms: f64,
    jitter_percent: f64,
    loss_percent: u32,
    per_second: u32,
    /// The number of members that are paused 80 % of the time. They forward to no member, since a
    /// paused parent would delay its children by itself.
    sleepers: usize,
    /// The number of members, at the end of the group, with links of 256 kbit/s.
    narrow: usize,
}

const BUSY: Case = Case {
    rtt_ms: 20.0,
    jitter_percent: 6.0,
    loss_percent: 0,
    per_second: 300,
    sleepers: 0,
    narrow: 0,
};

/// Records delivery latencies at the healthy members, from the publish time at the start of each
/// message.
struct Delays {
    healthy: Vec<usize>,
    millis: Vec<u64>,
}

impl Observer for Delays {
    fn event(&mut self, at: Instant, member: usize, _incarnation: u64, event: &Event) {
        if let Event::Message(message) = event
            && self.healthy.contains(&member)
        {
            let published = u64::from_le_bytes(*message.payload.first_chunk().unwrap());
            self.millis.push((at.as_nanos() - published) / 1_000_000);
        }
    }
}

/// Returns `count` of the leaves of the forwarding tree of member 0.
fn leaves(count: usize, seed: u64) -> Vec<usize> {
    if count == 0 {
        return Vec::new();
    }
    let mut world = World::new(Setup::new(MEMBERS, Config::lan(), seed), Network::default());
    let topic = world.topic("loss");
    for member in 0..MEMBERS {
        world.subscribe(member, topic, Start::Live);
    }
    world.run(Duration::from_secs(2), &mut Blind);
    world.publish(0, topic, vec![0; MESSAGE_BYTES], &mut Blind).unwrap();
    world.run(Duration::from_secs(1), &mut Blind);
    let leaves = (1..MEMBERS).filter(|member| world.stats(*member).packets_forwarded == 0);
    let leaves: Vec<_> = leaves.collect();
    assert!((count..MEMBERS - 1).contains(&leaves.len()), "{leaves:?}");
    leaves[..count].to_vec()
}

/// Asserts that the healthy members get all messages, and returns the p99 of their delay in ms.
fn p99(case: Case, seed: u64) -> u64 {
    let [delay_min, delay_max] = [-case.jitter_percent, case.jitter_percent]
        .map(|jitter| Duration::from_secs_f64(case.rtt_ms / 2e3 * (1.0 + jitter / 100.0)));
    let loss_ppm = case.loss_percent * 10_000;
    let (wide, pipe) = (MEMBERS - case.narrow, || Some(Pipe::new(32_000, 6_400)));
    let sleepers = leaves(case.sleepers, seed);
    let healthy = (0..wide).filter(|member| !sleepers.contains(member)).collect();
    let thin = (wide..MEMBERS).map(|member| (member, Thin { from: pipe(), to: pipe() })).collect();
    let network = Network { delay_min, delay_max, loss_ppm, thin, ..Network::default() };
    let mut world = World::new(Setup::new(MEMBERS, Config::lan(), seed), network);
    let topic = world.topic("loss");
    for member in 0..MEMBERS {
        world.subscribe(member, topic, Start::Live);
    }
    let mut delays = Delays { healthy, millis: Vec::new() };
    world.run(Duration::from_secs(2), &mut delays);
    for member in sleepers {
        world.set_sleep(member, 800_000);
    }
    for _ in 0..case.per_second * SECONDS {
        let mut payload = world.now().monotonic.as_nanos().to_le_bytes().to_vec();
        payload.resize(MESSAGE_BYTES, 0);
        world.publish(0, topic, payload, &mut delays).unwrap();
        world.run(Duration::from_secs(1) / case.per_second, &mut delays);
    }
    world.run(Duration::from_secs(10), &mut delays);
    let expected = (case.per_second * SECONDS) as usize * (delays.healthy.len() - 1);
    assert_eq!(delays.millis.len(), expected, "{case:?}, seed {seed}");
    *delays.millis.select_nth_unstable(expected * 99 / 100).1
}

fn assert_p99_within(limit_ms: u64, case: Case) {
    seeds::each(sweep(1..2, 1..3), |seed| {
        let p99 = p99(case, seed);
        println!("{case:?}, seed {seed}: p99 {p99} ms");
        assert!(p99 <= limit_ms, "{case:?}, seed {seed}: p99 {p99} ms");
    });
}

#[test]
fn two_percent_packet_loss_keeps_the_p99_delivery_latency_low() {
    assert_p99_within(25, BUSY);
    assert_p99_within(50, Case { rtt_ms: 2.0, loss_percent: 2, ..BUSY });
    assert_p99_within(120, Case { loss_percent: 2, ..BUSY });
}

#[test]
fn twenty_percent_packet_loss_does_not_stall_a_stream() {
    assert_p99_within(250, Case { rtt_ms: 2.0, loss_percent: 20, ..BUSY });
    assert_p99_within(700, Case { loss_percent: 20, ..BUSY });
    assert_p99_within(700, Case { loss_percent: 20, per_second: 30, ..BUSY });
    assert_p99_within(2_000, Case { rtt_ms: 80.0, loss_percent: 20, ..BUSY });
}

#[test]
fn jitter_does_not_make_random_loss_look_like_a_full_queue() {
    assert_p99_within(500, Case { jitter_percent: 50.0, loss_percent: 10, ..BUSY });
}

#[test]
fn packet_reordering_is_not_mistaken_for_loss_and_latency_stays_bounded() {
    assert_p99_within(700, Case { rtt_ms: 40.0, jitter_percent: 80.0, loss_percent: 10, ..BUSY });
    let fast = Case { rtt_ms: 100.0, per_second: 1_000, ..BUSY };
    assert_p99_within(1_300, Case { jitter_percent: 30.0, loss_percent: 2, ..fast });
}

#[test]
fn a_lost_acknowledgment_does_not_stop_a_path_for_a_second() {
    assert_p99_within(1_000, Case { rtt_ms: 2.0, loss_percent: 40, ..BUSY });
}

#[test]
fn a_stream_loses_no_message_while_a_high_latency_path_ramps_up() {
    assert_p99_within(2_000, Case { rtt_ms: 300.0, ..BUSY });
}

#[test]
fn members_behind_narrow_links_do_not_stall_the_others() {
    assert_p99_within(300, Case { loss_percent: 10, narrow: 2, ..BUSY });
}

#[test]
fn a_local_network_that_loses_half_of_its_datagrams_delivers_all_messages() {
    // One run in five takes seconds if a path's rate follows its loss down.
    seeds::each(sweep(1..2, 1..5), |seed| {
        let p99 = p99(Case { rtt_ms: 0.3, loss_percent: 50, ..BUSY }, seed);
        println!("seed {seed}: p99 {p99} ms");
        assert!(p99 <= 1_500, "seed {seed}: p99 {p99} ms");
    });
}

#[test]
fn requests_to_paused_members_do_not_delay_repairs() {
    assert_p99_within(50, Case { rtt_ms: 0.3, loss_percent: 2, sleepers: 8, ..BUSY });
}
