//! A seeded model test of delivery and retention. The production core, hub and queues run on a
//! simulated network, while publishers and readers come and go: at agents, or as members of their
//! own. `SEEDS=0..10000` chooses the seeds.

mod model;
mod network;

use spinglass_core::multicast::KEPT_PACKETS_MAX;
use spinglass_core::{Keep, Prng, Rating};

use self::model::{Model, Options, Publication, SETTLE_MS, TOPICS};

#[test]
fn every_message_is_delivered_or_reported_as_lost() {
    verify_seeds(random_history);
}

#[test]
fn messages_that_a_subscriber_misses_during_an_outage_are_reported_as_lost() {
    verify_seeds(outage_history);
}

/// Replays regression seeds of the pub/sub simulation in which a topic's first sender has left, and
/// the first request for the topic's name fails.
#[test]
fn a_wildcard_subscription_matches_a_topic_whose_first_publisher_has_left() {
    for seed in [1405, 8713] {
        random_history(seed).verify().unwrap();
    }
}

/// Checks that messages lost in an outage are reported as gaps. The regression seeds cover a stream
/// first seen through old retained packets, a wildcard subscription after an exact one, mixed live
/// and buffered subscribers, and a sole subscriber awaiting readmission.
#[test]
fn messages_lost_in_rare_outage_scenarios_are_reported_as_gaps() {
    for seed in [162, 717, 1131, 344] {
        outage_history(seed).verify().unwrap();
    }
}

fn verify_seeds(history: fn(u64) -> Model) {
    let seeds = spinglass_testbed::seeds(0..100);
    let (mut owed, mut failures) = (0, Vec::new());
    for seed in seeds {
        match history(seed).verify() {
            Ok(count) => owed += count,
            Err(violation) => failures.push(format!("seed {seed}: {violation}")),
        }
    }
    assert!(failures.is_empty(), "{} seeds fail:\n{}", failures.len(), failures.join("\n"));
    assert!(owed > 0, "no reader was owed a message");
}

fn pick<T: Copy>(rng: &mut Prng, choices: &[T]) -> T {
    choices[rng.index(choices.len())]
}

fn random_history(seed: u64) -> Model {
    let rng = &mut Prng::new(seed).fork("history");
    let agents = 1 + rng.index(4);
    let mut model = Model::new(seed, agents, pick(rng, &[0, 0, 20_000]));
    // Rows of members that have left make the table too large to be sent to a newcomer at once.
    if rng.index(6) == 0 {
        model.churn(18);
    }
    let keeps = [Keep::Last(0), Keep::Last(1), Keep::Last(30), Keep::Latest(b'=')];
    let keeps = TOPICS.map(|_| pick(rng, &keeps));
    for _ in 0..6 + rng.index(14) {
        let agent = (rng.index(4) > 0).then(|| rng.index(agents));
        let topic = pick(rng, &[0, 0, 0, 1]);
        match rng.index(5) {
            0 | 1 => {
                let options = Options {
                    topic: (rng.index(4) > 0).then_some(topic),
                    is_buffered: rng.index(2) == 0,
                    is_latest: rng.index(4) == 0,
                    is_filtered: rng.index(5) == 0,
                    is_slow: rng.index(4) == 0,
                    share: Rating::new(pick(rng, &[1.0, 1.0, 1.0, 0.3])).unwrap(),
                };
                model.subscribe(agent, options);
            }
            2 | 3 => {
                let publication = Publication {
                    topic,
                    keep: keeps[topic],
                    is_for_all: rng.index(8) == 0,
                    count: pick(rng, &[1, 5, 40]),
                    bytes: pick(rng, &[20, 20, 500, 2500]),
                    pause_ms: pick(rng, &[0, 0, 2, 40]),
                    keys: 1 + rng.index(12),
                };
                model.publish(agent, publication);
            }
            _ => model.unsubscribe(rng.index(1000)),
        }
        model.run(pick(rng, &[0, 0, 30, 300, 1000, 1000, 3000, 12_000]));
    }
    model.run(SETTLE_MS);
    model
}

/// Simulates a history in which agent 0 publishes during a network outage, on a stream that agent 1
/// may never have received.
fn outage_history(seed: u64) -> Model {
    let rng = &mut Prng::new(seed).fork("outage");
    let mut model = Model::new(seed, 2 + rng.index(3), pick(rng, &[0, 0, 20_000]));
    let keep = pick(rng, &[Keep::Last(0), Keep::Last(0), Keep::Last(3), Keep::Latest(b'=')]);
    let slowly = |count| Publication { pause_ms: 200, ..retained(keep, count) };
    let reader = |rng: &mut Prng| Options {
        topic: pick(rng, &[Some(0), None]),
        is_buffered: rng.index(3) == 0,
        ..BUFFERED
    };
    if rng.index(2) == 0 {
        if rng.index(2) == 0 {
            model.subscribe(Some(1), reader(rng));
        }
        model.publish(Some(0), slowly(10));
        model.unsubscribe(0);
        model.run(pick(rng, &[3000, 15_000]));
    }
    (0..=rng.index(2)).for_each(|_| model.subscribe(Some(1), reader(rng)));
    model.run(pick(rng, &[2000, 15_000]));
    model.isolate(Some(rng.index(2)));
    if rng.index(2) == 0 {
        model.restart(0);
    }
    model.publish(Some(0), slowly(pick(rng, &[10, 60])));
    model.run(pick(rng, &[0, 3000, 12_000, 40_000]));
    model.isolate(None);
    model.run(pick(rng, &[0, 20_000]));
    model.publish(Some(0), Publication { pause_ms: 3000, ..slowly(15) });
    model.run(SETTLE_MS);
    model
}

#[test]
fn messages_published_before_a_live_subscription_are_not_reported_as_a_gap() {
    let mut model = Model::new(1, 2, 0);
    model.publish(Some(0), Publication { pause_ms: 200, ..retained(Keep::Last(0), 100) });
    model.run(30_000);
    model.subscribe(Some(1), Options { is_buffered: false, ..BUFFERED });
    model.run(30_000);
    model.publish(Some(0), retained(Keep::Last(0), 1));
    model.run(10);
    assert_eq!((model.received(0), model.gaps(0)), (vec![100], 0));
}

const BUFFERED: Options = Options {
    topic: Some(0),
    is_buffered: true,
    is_latest: false,
    is_filtered: false,
    is_slow: false,
    share: Rating::ALL,
};

const fn retained(keep: Keep, count: usize) -> Publication {
    Publication { topic: 0, keep, is_for_all: false, count, bytes: 20, pause_ms: 0, keys: 12 }
}

#[test]
fn concurrent_readers_get_all_retained_messages_even_beyond_the_packet_limit() {
    let mut model = Model::new(1, 2, 0);
    model.publish(Some(0), retained(Keep::Last(10_000), 10_000));
    for topic in [Some(0), Some(0), None] {
        model.subscribe(Some(1), Options { topic, ..BUFFERED });
        model.run(SETTLE_MS);
    }
    assert_eq!(model.verify(), Ok(30_000));
}

#[test]
fn a_late_subscriber_does_not_get_a_retained_value_that_has_been_replaced() {
    let mut model = Model::new(1, 2, 0);
    for reader in 0..3 {
        model.publish(Some(0), retained(Keep::Last(1), 1));
        model.run(30_000);
        model.subscribe(Some(1), BUFFERED);
        model.run(3000);
        assert_eq!(model.received(reader), [reader]);
        model.unsubscribe(0);
        model.run(3000);
    }
}

#[test]
fn a_key_evicted_from_retention_is_reported_as_a_gap() {
    let (mut model, keep) = (Model::new(1, 2, 0), Keep::Latest(b'='));
    model.allow_gaps();
    model.publish(Some(0), retained(keep, 12));
    let updates = retained(keep, KEPT_PACKETS_MAX + 100);
    model.publish(Some(0), Publication { keys: 1, pause_ms: 5, ..updates });
    model.run(30_000);
    (0..2).for_each(|agent| model.subscribe(Some(agent), BUFFERED));
    model.run(SETTLE_MS);
    assert_eq!(model.verify(), Ok(24));
}
