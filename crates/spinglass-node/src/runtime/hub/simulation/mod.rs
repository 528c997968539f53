//! A seeded model test of delivery and retention. The production core, hub and queues run on a
//! simulated network, while publishers and readers come and go: at agents, or as members of their
//! own. `SEEDS=0..10000` chooses the seeds.

mod model;
mod network;
mod outages;

use spinglass_core::multicast::KEPT_PACKETS_MAX;
use spinglass_core::{Keep, Prng, Rating};
use spinglass_testbed::sweep;

use self::model::{Model, Options, Publication, SETTLE_MS, TOPICS};
use self::outages::Outage;

#[test]
fn every_message_is_delivered_or_reported_as_lost() {
    verify_seeds(random_history);
}

#[test]
fn messages_that_a_subscriber_misses_during_an_outage_are_reported_as_lost() {
    verify_seeds(|seed| Outage::draw(seed).run(seed));
}

/// The subscriber learns of the topic from a stream whose sender has left, and the first response
/// with the topic's name is lost. So it must ask again, and ask another member.
#[test]
fn a_wildcard_subscription_matches_a_topic_whose_first_publisher_has_left() {
    for seed in sweep(0..4, 0..40) {
        let mut model = Model::new(seed, 1, 0);
        model.subscribe(Some(0), Options { is_buffered: false, ..BUFFERED });
        model.run(3000);
        model.publish(None, retained(Keep::Last(1), 40));
        model.run(300);
        model.subscribe(None, Options { topic: None, ..BUFFERED });
        model.lose_name(0);
        model.run(1000);
        model.publish(Some(0), retained(Keep::Last(1), 40));
        model.run(SETTLE_MS);
        assert_eq!(model.verify(), Ok(120), "seed {seed}");
    }
}

fn verify_seeds(history: fn(u64) -> Model) {
    let (mut owed, mut failures) = (0, Vec::new());
    for seed in sweep(0..5, 0..100) {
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
    for agent in 0..2 {
        model.subscribe(Some(agent), BUFFERED);
    }
    model.run(SETTLE_MS);
    assert_eq!(model.verify(), Ok(24));
}
