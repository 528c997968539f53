//! Members that keep histories, as the core sees them. `spinglass-simtest` tests the reading.

use std::time::Duration;

use spinglass_core::{Config, Start};
use spinglass_sim::{Blind, Network, Setup, World};

const BYTES: usize = 32 << 20;
const AGE: Duration = Duration::from_secs(900);
const S: Duration = Duration::from_secs(1);

#[test]
fn idle_members_send_few_digests_only_if_they_keep_histories() {
    let digests = |with_history: usize| {
        let mut world = World::new(Setup::new(4, Config::lan(), 1), Network::default());
        let topic = world.topic("orders");
        for member in 0..with_history {
            world.keep_history(member, BYTES, AGE);
        }
        for member in 0..4 {
            world.subscribe(member, topic, Start::Live);
        }
        let [before, after] = [(); 2].map(|()| {
            world.run(60 * S, &mut Blind);
            world.stats(0).digests_sent
        });
        after - before
    };
    let (with, without) = (digests(4), digests(0));
    assert!(with <= 13 && without >= 590, "{with} and {without} a minute");
}

/// A member that announces no history is how one older than 0.1.4 looks.
#[test]
fn an_outdated_member_is_refused_until_it_restarts_upgraded() {
    const OLD: usize = 3;
    let mut world = World::new(Setup::new(4, Config::lan(), 1), Network::default());
    for member in 0..OLD {
        world.keep_history(member, BYTES, AGE);
    }
    world.run(120 * S, &mut Blind);
    for member in 0..OLD {
        let node = world.node(member).unwrap();
        assert_eq!((node.member_count(), node.outdated_members().count()), (3, 1));
    }

    world.crash(OLD);
    world.restart(OLD);
    world.keep_history(OLD, BYTES, AGE);
    world.run(120 * S, &mut Blind);
    for member in 0..=OLD {
        let node = world.node(member).unwrap();
        assert_eq!((node.member_count(), node.outdated_members().count()), (4, 0));
    }
}
