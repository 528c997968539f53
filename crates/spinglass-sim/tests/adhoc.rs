//! Ad hoc networks, simulated. Every run also checks budgets, frame sizes and the order of events.

use std::time::Duration;

use spinglass_core::adhoc::{Config, Event, NotPublished, Spread};
use spinglass_sim::adhoc::{Field, Swarm, Trial, islands};
use spinglass_testbed::sweep;

const SECOND: Duration = Duration::from_secs(1);

/// Creates a simulated ad hoc network whose nodes form a line, each in radio range of its
/// neighbours only. The last node subscribes.
fn convoy(nodes: usize, config: &Config, loss: f64, seed: u64) -> Swarm {
    let ways = (0..nodes).map(|node| vec![(0.0, (node as f64 * 40.0, 0.0))]).collect();
    let mut swarm = Swarm::new(Field { ways, range: 50.0 }, config, loss, seed);
    swarm.subscribe(nodes - 1, "t/#");
    swarm.run(config.beat() * 3);
    swarm
}

fn send(swarm: &mut Swarm, topic: &str, payload: &[u8]) {
    while swarm.publish(0, topic, payload) == Err(NotPublished::Busy) {
        swarm.run(SECOND / 50);
    }
}

/// Returns the events delivered to the last node as strings: each message's payload, or each gap's
/// range of lost packets.
fn received(swarm: &Swarm) -> Vec<String> {
    let text = |(_, event): &(f64, Event)| match event {
        Event::Message(it) => String::from_utf8_lossy(&it.payload).into(),
        Event::Gap(it) => format!("{:?}", it.packets),
    };
    swarm.stations.last().expect("the swarm has nodes").events.iter().map(text).collect()
}

#[test]
fn messages_cross_a_chain_of_lossy_radio_links_intact_and_in_order() {
    for seed in sweep(0..12, 0..48) {
        let spread = [Spread::Flood, Spread::Relays, Spread::Tree][seed as usize % 3];
        let frame_bytes = if seed % 4 < 2 { 1200 } else { 200 };
        let config = Config { spread, frame_bytes, carries: seed % 2 == 0, ..Config::default() };
        let mut swarm = convoy(5, &config, 0.1, seed);
        let sent: Vec<String> = (0..20).map(|it| it.to_string().repeat(it * it * 3)).collect();
        for text in &sent {
            send(&mut swarm, "t", text.as_bytes());
        }
        send(&mut swarm, "other", b"x");
        swarm.run(SECOND * 200);
        assert!(received(&swarm) == sent, "seed {seed}: {} events", received(&swarm).len());
        assert_eq!(swarm.stations[2].node.kept().0 > 0, config.carries);
    }
}

#[test]
fn moving_members_receive_nearly_all_messages_that_could_reach_them() {
    for seed in sweep(0..2, 0..6) {
        let outcome = Trial { times: [5, 65, 95], ..Trial::new(40, 50.0, 10.0, seed) }.run();
        assert!(
            outcome.mean >= 0.99 * outcome.possible && outcome.unasked < outcome.mean,
            "{outcome:?}"
        );
        assert!(outcome.frames_per_packet < 25.0, "{outcome:?}");
    }
}

#[test]
fn tree_dissemination_reaches_nearly_all_stationary_radio_nodes_with_few_frames() {
    for seed in sweep(0..3, 0..10) {
        let mut trial = Trial { times: [30, 50, 55], loss: 0.0, ..Trial::new(40, 65.0, 0.0, seed) };
        (trial.config.spread, trial.config.repairs) = (Spread::Tree, false);
        let outcome = trial.clone().run();
        assert!(
            outcome.mean >= 0.93 * outcome.possible && outcome.frames_per_packet < 20.0,
            "{outcome:?}"
        );
        assert_eq!(trial.run(), outcome, "a seed is a run");
    }
}

#[test]
fn a_moving_node_carries_messages_between_disconnected_networks() {
    for seed in 0..3 {
        assert!(islands(&Config::default(), seed) <= 10.0, "seed {seed}");
    }
}

#[test]
fn messages_that_are_no_longer_buffered_are_reported_as_a_gap_in_order() {
    let mut swarm = convoy(3, &Config { keep: SECOND * 20, ..Config::default() }, 0.0, 1);
    for (text, is_off, seconds) in
        [("a", false, 1), ("b", true, 1), ("c", true, 30), ("d", true, 5), ("e", false, 4)]
    {
        swarm.stations[2].is_off = is_off;
        send(&mut swarm, "t", text.as_bytes());
        swarm.run(SECOND * seconds);
    }
    assert_eq!(received(&swarm), ["a", "1..3", "d", "e"]);
    swarm.run(SECOND * 30);
    assert!(swarm.stations.iter().all(|it| it.node.kept() == (0, 0)));
}

#[test]
fn a_busy_publisher_evicts_only_its_own_messages_from_full_buffers() {
    let config = Config { keep_bytes: 1 << 18, wait: SECOND * 10, ..Config::default() };
    let mut swarm = convoy(3, &config, 0.0, 1);
    swarm.stations[2].is_off = true;
    swarm.publish(1, "t/calm", b"early").unwrap();
    for number in 0..1000 {
        send(&mut swarm, "t/busy", format!("{number:3000}").as_bytes());
    }
    swarm.stations[2].is_off = false;
    swarm.run(SECOND * 30);
    assert!(swarm.stations.iter().all(|it| it.node.kept().1 <= config.keep_bytes));
    let received = received(&swarm);
    assert!(received.contains(&"early".into()) && received.iter().any(|it| it.starts_with("0..")));
    assert_eq!(received.last().unwrap().trim(), "999");
}

#[test]
fn a_restarted_radio_node_recovers_the_messages_that_a_neighbour_still_buffers() {
    let mut swarm = convoy(3, &Config::default(), 0.0, 1);
    for (text, restarted) in [("before", 0), ("after", 2)] {
        send(&mut swarm, "t", text.as_bytes());
        swarm.run(SECOND * 3);
        swarm.start(restarted, Config::default());
    }
    swarm.subscribe(2, "t");
    swarm.run(SECOND * 5);
    let mut received = received(&swarm);
    received.sort();
    assert_eq!(received, ["after", "before"]);
}

#[test]
fn short_messages_are_delivered_over_a_radio_link_of_200_bytes_per_second() {
    let config = Config { frame_bytes: 200, air_bytes_per_second: 200, ..Config::default() };
    let mut swarm = convoy(4, &config, 0.1, 1);
    let most = config.message_bytes_max();
    assert_eq!(swarm.publish(0, "t", &vec![0; most + 1]), Err(NotPublished::TooLarge(most)));
    for _ in 0..20 {
        send(&mut swarm, &format!("t/{}", "x".repeat(94)), &[7; 64]);
    }
    swarm.run(SECOND * 400);
    assert_eq!(swarm.stations[3].messages(), 20);
}

#[test]
fn all_messages_arrive_when_all_nodes_publish_concurrently() {
    let mut swarm = Swarm::new(Trial::new(40, 65.0, 5.0, 1).field(), &Config::default(), 0.02, 1);
    for node in 0..4 {
        swarm.subscribe(node, "t");
    }
    for turn in 0..800 {
        swarm.publish(turn % 40, "t", &[7; 64]).unwrap();
        swarm.run(SECOND / 40);
    }
    swarm.run(SECOND * 20);
    assert_eq!([0, 1, 2, 3].map(|node| swarm.stations[node].messages()), [800; 4]);
}

#[test]
fn an_ad_hoc_node_refuses_to_publish_on_more_than_1024_topics() {
    let mut swarm = convoy(2, &Config::default(), 0.0, 1);
    for topic in 0..1024 {
        send(&mut swarm, &format!("t/{topic}"), b"x");
    }
    swarm.run(SECOND * 150);
    assert_eq!(swarm.publish(0, "t/more", b"x"), Err(NotPublished::Streams));
    assert_eq!(swarm.stations[1].messages(), 1024);
}
