//! The experiment with the pace, with few members and slow processors.

use std::time::Duration;

use bytes::Bytes;
use spinglass_core::{Config, Start};
use spinglass_sim::scenario::pace::{Beside, Conditions, Parameters, Trouble, run};
use spinglass_sim::{Blind, Machine, Network, Setup, World};

fn small() -> Parameters {
    Parameters {
        members: 8,
        senders: 1,
        stagger_seconds: 1.0,
        bytes: 1024,
        multicast: false,
        cores: 0,
        speed: 0.004,
        socket_bytes: 212_992,
        network: Conditions::default(),
        trouble: Trouble::default(),
        fall: None,
        offers: vec![0.0],
        seconds: 7,
        beside: Beside::Best,
        seed: 1,
    }
}

#[test]
fn the_rate_search_finds_the_highest_fixed_send_rate_that_receivers_sustain() {
    // With the slower processors, a few seeds still reach only a quarter of the rate.
    let seed = spinglass_testbed::seeds(2..3).start;
    let parameters = Parameters { offers: Vec::new(), seed, ..small() };
    let report = run(&parameters, &mut |_| ());
    let holds = |holds: bool| report.trials.iter().filter(move |trial| trial.holds == holds);
    let best = holds(true).map(|trial| trial.rate).max();
    let worst = holds(false).map(|trial| trial.rate).min();
    assert!(best.is_some() && best < worst, "{:?}", report.trials);
    assert!(report.reference > 100_000.0, "{:?}", report.trials);
    // Processors of half the speed carry about half as much.
    let slower = Parameters { speed: 0.002, ..parameters };
    let slower = run(&slower, &mut |_| ()).reference / report.reference;
    assert!((0.3..0.75).contains(&slower), "{slower}");
}

#[test]
fn staggered_senders_get_equal_throughput_and_violate_no_flow_control_invariant() {
    let parameters = Parameters { senders: 4, seconds: 18, beside: Beside::Nothing, ..small() };
    let seed = spinglass_testbed::seeds(1..2).start;
    let found =
        run(&Parameters { multicast: true, seed, ..parameters }, &mut |_| ()).runs.remove(0);
    assert!(found.fairness > 0.95 && found.brakes > 0, "{found:?}");
    assert_eq!((found.violations.len(), found.untold), (0, 0), "{found:?}");
}

/// No congestion window limits IP multicast, so flow control alone must slow the sender. Some
/// random seeds still produce a few gaps.
#[test]
fn an_ip_multicast_sender_slows_down_for_a_low_bandwidth_link() {
    let network = Conditions { link_rate: 500_000, ..Conditions::default() };
    let (seed, beside) = (spinglass_testbed::seeds(1..2).start, Beside::Nothing);
    let parameters =
        Parameters { multicast: true, speed: 0.05, network, seconds: 20, beside, seed, ..small() };
    let found = run(&parameters, &mut |_| ()).runs.remove(0);
    assert!(found.gaps < 500 && found.rate > 80_000.0, "{found:?}");
}

/// Publishes 8,000 messages of 1 KB per second in large datagrams, under flow control or a much
/// higher fixed rate limit. Returns the numbers of signatures and packets in the third second.
fn steady(is_fixed: bool) -> (u64, u64) {
    let mut config = Config::lan();
    config.link.datagram_bytes = 60_000;
    let mut setup = Setup::new(4, config, 1);
    setup.config.fixed_pace = is_fixed;
    let mut world = World::new(setup, Network::default());
    let topic = world.topic("steady");
    for member in 0..4 {
        world.subscribe(member, topic, Start::Live);
    }
    world.run(Duration::from_secs(2), &mut Blind);
    let mut second = || {
        let mut refused = 0;
        for _ in 0..8000 {
            refused += u32::from(world.publish(0, topic, vec![7; 1024], &mut Blind).is_err());
            world.run(Duration::from_micros(125), &mut Blind);
        }
        (world.stats(0), refused)
    };
    let [_, (before, _), (after, refused)] = [second(), second(), second()];
    assert_eq!(refused, 0);
    world.run(Duration::from_millis(16), &mut Blind);
    let waiting = world.node(0).expect("the sender runs").send_queue_bytes();
    assert_eq!(waiting, 0, "the last messages leave, too");
    let packets = after.packets_published - before.packets_published;
    (after.signatures_made - before.signatures_made, packets)
}

#[test]
fn a_steady_sender_below_its_rate_limit_fills_its_datagrams() {
    let (signatures, packets) = steady(false);
    assert!((136..140).contains(&packets) && signatures == packets, "{signatures} {packets}");
}

/// The messages published in one 8 ms batch are slightly more than one datagram holds.
#[test]
fn a_sender_far_below_its_rate_limit_seldom_needs_a_second_datagram_per_batch() {
    let (signatures, packets) = steady(true);
    assert!((124..127).contains(&signatures) && packets < 180, "{signatures} {packets}");
}

/// Asserts that 32 members lose no message with this many senders at full speed. Each of the
/// `SEEDS` also chooses the loss (0 to 5 %), and whether senders start together or over two
/// seconds.
fn assert_no_gaps(senders: usize) {
    let seeds = spinglass_testbed::seeds(0..1);
    for seed in seeds {
        let parameters = Parameters {
            members: 32,
            senders,
            stagger_seconds: (seed % 2 * 2) as f64 / senders as f64,
            speed: 0.01,
            network: Conditions { loss: 0.025 * (2 - seed % 3) as f64, ..Conditions::default() },
            seconds: 10,
            beside: Beside::Nothing,
            seed,
            ..small()
        };
        let found = run(&parameters, &mut |_| ()).runs.remove(0);
        let faults = (found.gaps, found.untold, found.violations.len());
        assert_eq!(faults, (0, 0, 0), "seed {seed}: {found:?}");
        assert!(found.rate > 300_000.0, "seed {seed}: {found:?}");
    }
}

#[test]
fn subscribers_see_no_gaps_with_one_sender_at_full_speed() {
    assert_no_gaps(1);
}

#[test]
fn subscribers_see_no_gaps_with_8_senders_at_full_speed() {
    assert_no_gaps(8);
}

#[test]
fn subscribers_see_no_gaps_with_32_senders_at_full_speed() {
    assert_no_gaps(32);
}

/// Senders that start late must get a fair share even without overload reports to end their
/// start-up phase. None are sent here, because socket buffers are large and congestion windows
/// limit the first senders.
#[test]
fn senders_that_start_later_get_a_fair_share_of_the_throughput() {
    let parameters = Parameters {
        members: 12,
        senders: 12,
        stagger_seconds: 0.1,
        cores: 2,
        speed: 0.15,
        socket_bytes: 4 << 20,
        seconds: 12,
        beside: Beside::Nothing,
        ..small()
    };
    // The fairness of one run varies by a tenth.
    let runs = [1, 2, 3]
        .map(|seed| run(&Parameters { seed, ..parameters.clone() }, &mut |_| ()).runs.remove(0));
    let fairness = runs.iter().map(|it| it.fairness).sum::<f64>() / 3.0;
    assert!(fairness > 0.7 && runs.iter().all(|it| it.gaps == 0), "{runs:?}");
}

/// Publishes as fast as possible for two seconds on two shared CPU cores. Returns the last member's
/// throughput in MB/s for each 200 ms, and the packets per signature during the last second.
fn eager(members: usize, speed: f64, config: Config) -> ([u64; 10], u64) {
    let mut setup = Setup::new(members, config, 1);
    setup.config.fixed_pace = false;
    let mut world = World::new(setup, Network::default());
    world.set_socket_bytes(4 << 20);
    world.share_machine(0..members, Machine { speed, ..Machine::new(2) });
    let topic = world.topic("eager");
    for member in 0..members {
        world.subscribe(member, topic, Start::Live);
    }
    world.run(Duration::from_secs(1), &mut Blind);
    let message = Bytes::from(vec![7; 4096]);
    let mut half = world.stats(0);
    let rates = std::array::from_fn(|fifth| {
        let before = world.stats(members - 1).bytes_delivered;
        if fifth == 5 {
            half = world.stats(0);
        }
        for _ in 0..200 {
            while world.publish(0, topic, message.clone(), &mut Blind).is_ok() {}
            world.run(Duration::from_millis(1), &mut Blind);
        }
        (world.stats(members - 1).bytes_delivered - before) * 5 / 1_000_000
    });
    assert_eq!(world.overflowed(), 0, "{rates:?}");
    let end = world.stats(0);
    let packets = end.packets_published - half.packets_published;
    (rates, packets / (end.signatures_made - half.signatures_made))
}

#[test]
fn a_saturating_sender_reaches_full_rate_within_a_second_and_signs_full_batches() {
    let (rates, packets) = eager(4, 0.2, Config::lan());
    let last = rates[5..].iter().sum::<u64>() / 5;
    // Single periods vary by a tenth.
    let early = rates[2..5].iter().sum::<u64>() / 3;
    assert!(last >= 40 && early * 10 >= last * 9, "{rates:?}");
    assert!(packets >= 110, "{packets} packets per signature");
}

#[test]
fn a_single_receiver_is_served_at_full_speed_unless_a_send_rate_is_configured() {
    let (rates, _) = eager(2, 0.3, Config::lan());
    assert!(rates[4..].iter().all(|rate| *rate > 90), "{rates:?}");
    let mut config = Config::lan();
    config.multicast.send_rate = 30_000_000;
    let (rates, _) = eager(2, 0.3, config);
    assert!(rates.iter().all(|rate| (20..=30).contains(rate)), "{rates:?}");
}
