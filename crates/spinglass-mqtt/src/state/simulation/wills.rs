//! Wills whose agents restart, and the persistent sessions that wait for them.

use spinglass_core::Prng;

use super::world::World;
use crate::state::tests::{drain, message, persistent, subscribe};
use crate::{Connect, Message};

/// Stops or crashes an agent with pending wills, restarts further agents one at a time, and checks
/// that each persistent subscriber gets each will once.
fn restart_with_pending_wills(seed: u64) {
    let rng = &mut Prng::new(seed).fork("workload");
    let count = 1 + (seed % 4) as usize;
    let (mut world, mut expected) = (World::new(seed, count), Vec::new());
    for at in 0..count {
        let link = world.resume(at, &format!("monitor{at}"));
        subscribe(&mut world.process(at).state, &link, "will/#").unwrap();
        drain(&mut world.process(at).state, &link);
    }
    let home = rng.index(count);
    for (will_delay, retain) in [0, 15, 40].into_iter().flat_map(|it| [(it, false), (it, true)]) {
        let topic = format!("will/{will_delay}/{retain}");
        let will = Some(Message { retain, qos: 1, ..message(&topic, "offline") });
        let login = Connect { will, will_delay, ..persistent(&topic) };
        world.process(home).state.connect(login).unwrap();
        expected.push(topic);
    }
    world.run(5_000);
    let is_lost = count > 2 && rng.below(4) == 0;
    let mut at = home;
    for _ in 0..=rng.below(5) {
        if world.machines[at].process.is_some() {
            match rng.below(2) {
                0 => world.stop(at),
                _ => world.machines[at].process = None,
            }
            let downtime_ms = [0, 2_000, 8_000, 20_000][rng.index(4)];
            world.run(downtime_ms);
            if !is_lost || at != home {
                world.start(at);
            }
            world.run(6_000);
        }
        at = (at + 1) % count;
    }
    world.run(70_000);
    for monitor in (0..count).filter(|it| !is_lost || *it != home) {
        let at = if is_lost { monitor } else { rng.index(count) };
        let link = world.resume(at, &format!("monitor{monitor}"));
        let received = drain(&mut world.process(at).state, &link).into_iter();
        let mut topics: Vec<_> = received.map(|(topic, _)| topic).collect();
        topics.sort();
        assert_eq!(topics, expected, "seed {seed}, the monitor of agent {monitor}");
    }
}

#[test]
fn each_mqtt_will_reaches_each_persistent_session_once_across_restarts() {
    let seeds = spinglass_testbed::sweep(0..8, 0..200);
    let fails =
        |seed: &u64| std::panic::catch_unwind(|| restart_with_pending_wills(*seed)).is_err();
    let failed: Vec<_> = seeds.filter(fails).collect();
    assert!(failed.is_empty(), "seeds {failed:?} failed");
}

#[test]
fn an_mqtt_will_published_by_an_isolated_agent_stays_local_after_the_partition_heals() {
    let mut world = World::new(1, 3);
    let will = Some(message("status", "offline"));
    world.process(1).state.connect(Connect { will, ..persistent("device") }).unwrap();
    world.run(3_000);
    world.machines[0].side = 1;
    world.run(30_000);
    world.heal();
    assert_eq!([0, 1, 2].map(|at| world.payloads(at).len()), [1, 0, 0]);
    world.machines[1].process = None;
    world.run(30_000);
    assert_eq!([0, 2].map(|at| world.payloads(at).len()), [2, 1]);
}
