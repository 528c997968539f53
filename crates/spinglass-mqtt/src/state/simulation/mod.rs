//! The production state under seeds, with kills, restarts, partitions and wrong clocks.
//! `SEEDS=0..10000` chooses the seeds.

mod failover;
mod history;
mod holes;
mod regions;
mod restarts;
mod roaming;
mod sessions;
mod spool;
mod wills;
mod world;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use spinglass_core::Prng;
use spinglass_testbed::sweep;

use self::world::World;
use super::Link;
use super::tests::{connect, drain, message, retained, subscribe, subscriber};
use crate::{Connect, Message, Refusal};

const DAY_MS: u64 = 24 * 3_600_000;

fn padded(number: usize, bytes: usize) -> String {
    let number = number.to_string();
    let padding = " ".repeat(bytes.saturating_sub(number.len()));
    number + &padding
}

/// The result of [`World::receive_numbers`] if a client gets all of a range, and no gap notice.
fn all_of(numbers: Range<usize>) -> (Vec<usize>, usize) {
    (numbers.collect(), 0)
}

impl World {
    fn publish(&mut self, at: usize, message: Message) {
        let state = &mut self.process(at).state;
        let link = state.connect(connect("")).unwrap();
        state.publish(&link, message, None).unwrap();
        state.disconnect(&link, 0);
    }

    /// Publishes each number on a topic, padded to `bytes`.
    fn publish_padded(&mut self, at: usize, topic: &str, numbers: Range<usize>, bytes: usize) {
        for number in numbers {
            self.publish(at, message(topic, &padded(number, bytes)));
        }
    }

    /// Returns the numbers that a client gets until none has come for 5 s, and its gap notices.
    fn receive_numbers(&mut self, at: usize, link: &Link) -> (Vec<usize>, usize) {
        let (mut numbers, mut notices, mut idle_ms) = (Vec::new(), 0, 0);
        while idle_ms < 5_000 {
            let (payloads, more) = self.receive_all(at, link);
            idle_ms = if payloads.is_empty() { idle_ms + 100 } else { 0 };
            numbers.extend(payloads.iter().map(|it| it.trim_end().parse::<usize>().unwrap()));
            notices += more;
            self.run(100);
        }
        (numbers, notices)
    }

    /// Makes a persistent session with this filter and that of gap notices.
    fn open_session(&mut self, at: usize, id: &str, filter: &str) -> Arc<Link> {
        let link = self.resume(at, id);
        for filter in [filter, sessions::GAPS] {
            subscribe(&mut self.process(at).state, &link, filter).unwrap();
        }
        self.run(2_000);
        link
    }

    /// Connects a device at agent `at` that retains "online" on `topic`, with a retained "offline"
    /// will.
    fn device(&mut self, at: usize, id: &str, topic: &str) -> Arc<Link> {
        let (state, will) = (&mut self.process(at).state, Some(retained(topic, "offline")));
        let link = state.connect(Connect { will, ..connect(id) }).unwrap();
        state.publish(&link, retained(topic, "online"), None).unwrap();
        link
    }

    fn payloads(&mut self, at: usize) -> Vec<&str> {
        self.process(at).received.iter().map(|(_, payload)| payload.as_str()).collect()
    }
}

/// A simulated device's connection, and the time at which the device abandoned it, if it has.
struct Socket {
    device: String,
    at: usize,
    link: Arc<Link>,
    abandoned_ms: Option<u64>,
}

fn random_history(seed: u64) {
    let rng = &mut Prng::new(seed).fork("workload");
    let mut world = World::new(seed, 2 + (seed % 3) as usize);
    world.repair_ms = [4_000, DAY_MS][seed as usize % 2];
    // Across a partition only clocks order writes. With wrong ones, agents still have to agree.
    let has_skew = seed % 5 == 4;
    let (mut model, mut sockets) = (BTreeMap::new(), Vec::<Socket>::new());
    for step in 0..60 {
        let at = rng.index(world.machines.len());
        let (key, device) = (format!("key/{}", rng.below(3)), format!("device/{}", rng.below(3)));
        match rng.below(100) {
            _ if world.machines[at].process.is_none() => world.start(at),
            dice @ 0..30 => {
                let value = if dice < 20 { step.to_string() } else { String::new() };
                world.publish(at, retained(&key, &value));
                model.insert(key, value);
            }
            dice @ 30..65 => {
                for socket in sockets.iter_mut().filter(|it| it.device == device) {
                    socket.abandoned_ms.get_or_insert(world.ms);
                }
                if dice < 55 {
                    let link = world.device(at, &device, &device);
                    model.insert(device.clone(), "offline".into());
                    sockets.push(Socket { device, at, link, abandoned_ms: None });
                }
            }
            65..85 => world.machines[at].side = rng.below(2),
            dice @ 85..95 => {
                if dice < 88 {
                    world.process(at).state.stop();
                    world.run(100);
                }
                world.machines[at].process = None;
                sockets.retain(|it| it.at != at);
            }
            _ if has_skew => world.machines[at].skew_ms = rng.below(120_000),
            _ => (),
        }
        // An agent notices an abandoned connection late, by a timeout or by a reset.
        sockets.retain(|socket| {
            let Some(since) = socket.abandoned_ms.filter(|_| step == 59 || rng.below(4) == 0)
            else {
                return true;
            };
            let silence_ms = (world.ms - since) * rng.below(2);
            world.process(socket.at).state.disconnect(&socket.link, silence_ms);
            false
        });
        let ms = [100, 100, 300, 1_000, 3_000, 14_000][rng.index(6)];
        world.run(ms);
    }
    world.heal();
    let agreed = world.agreed();
    assert!(world.process(0).live_items() <= model.len(), "superseded items stay");
    if !has_skew {
        assert!(
            sockets.iter().all(|it| it.link.ended.get().is_none()),
            "a new connection was ended"
        );
        model.extend(sockets.into_iter().map(|it| (it.device, "online".into())));
        model.retain(|_, value| !value.is_empty());
        assert_eq!(agreed, model);
    }
}

#[test]
fn random_writes_and_faults_leave_all_agents_with_the_expected_retained_messages() {
    let seeds = sweep(0..6, 0..100);
    let fails = |seed: &u64| std::panic::catch_unwind(|| random_history(*seed)).is_err();
    let failed: Vec<_> = seeds.filter(fails).take(3).collect();
    assert!(failed.is_empty(), "seeds {failed:?} failed");
}

#[test]
fn mqtt_wills_of_a_killed_agents_clients_each_arrive_once_within_15_s() {
    for seed in 0..8 {
        let mut world = World::new(seed, 4);
        let topics: Vec<_> = (10..30).map(|it| format!("will/{it}")).collect();
        for (number, topic) in topics.iter().enumerate() {
            let will = Some(Message { retain: number % 2 == 0, ..message(topic, "offline") });
            world.process(0).state.connect(Connect { will, ..connect(topic) }).unwrap();
        }
        world.run(5_000);
        world.machines[0].process = None;
        world.run(seed * 1_500);
        if seed % 2 == 1 {
            world.start(0);
        }
        for ms in [15_000 - seed * 1_500, 30_000] {
            world.run(ms);
            let mut lists = vec![world.forwarded.clone()];
            lists.extend(
                (1..4).map(|at| world.process(at).received.iter().map(|it| it.0.clone()).collect()),
            );
            for mut list in lists {
                list.sort();
                assert_eq!(list, topics, "seed {seed}");
            }
        }
    }
}

#[test]
fn an_old_mqtt_will_does_not_overwrite_the_status_set_under_a_new_client_id() {
    for is_killed in [true, false] {
        let mut world = World::new(1, 2);
        let old = world.device(0, "first", "status");
        world.run(3_000);
        world.machines[0].process.take_if(|_| is_killed);
        world.run(1_000);
        world.device(1, "second", "status");
        world.run(20_000);
        if let Some(it) = &mut world.machines[0].process {
            it.state.disconnect(&old, 21_000);
        }
        world.heal();
        assert_eq!(world.agreed()["status"], "online");
    }
}

#[test]
fn mqtt_session_takeover_at_another_agent_closes_the_old_connection_without_its_will() {
    let mut world = World::new(1, 3);
    world.machines[0].skew_ms = 3_600_000;
    world.run(100);
    let will = Some(message("status", "offline"));
    let old = world.process(0).state.connect(Connect { will, ..connect("device") }).unwrap();
    world.run(3_000);
    world.device(1, "device", "status");
    world.run(3_000);
    assert_eq!(old.ended.get(), Some(&Refusal::TakenOver));
    for at in 0..3 {
        assert_eq!(world.payloads(at), ["online"]);
    }
}

#[test]
fn an_isolated_agent_does_not_mark_devices_offline_for_subscribers_at_other_agents() {
    for seed in sweep(0..3, 0..10) {
        let mut world = World::new(seed, 3);
        world.device(0, "device", "status");
        world.run(3_000);
        world.machines[2].side = 1;
        world.run(30_000);
        world.heal();
        assert_eq!(world.payloads(1), ["online"], "seed {seed}");
        assert_eq!(world.payloads(2), ["online", "offline", "online"]);
    }
}

#[test]
fn a_retained_message_survives_the_loss_of_its_agent_and_the_ttl_of_its_replicas() {
    let mut world = World::new(1, 3);
    world.publish(0, retained("kept", "1"));
    world.run(3_000);
    world.machines[0].process = None;
    for at in [1, 2, 1] {
        world.ms += 8 * DAY_MS;
        world.run(15_000);
        world.machines[at].disk.clear();
        world.start(at);
        world.run(10_000);
        assert_eq!(world.agreed()["kept"], "1");
    }
}

#[test]
fn a_retained_delete_reaches_an_agent_down_for_days_and_its_tombstone_then_expires() {
    let mut world = World::new(1, 2);
    world.publish(0, retained("gone", "1"));
    world.run(3_000);
    world.machines[0].process = None;
    world.publish(1, retained("gone", ""));
    world.run(100);
    world.ms += 6 * DAY_MS;
    world.start(1);
    world.heal();
    assert!(world.agreed().is_empty());
    world.ms += 2 * DAY_MS;
    world.heal();
    for at in [0, 1] {
        let process = world.process(at);
        assert_eq!((process.live_items(), process.state.take_unsaved(true)), (0, Vec::new()));
    }
}

#[test]
fn the_number_of_lost_messages_is_reported_even_if_the_sender_publishes_no_more() {
    for (count, notices) in [(0, 0), (7, 1)] {
        let mut world = World::with_history(1, 2, 0);
        let link = subscriber(&mut world.process(1).state, "", "$SYS/broker/gaps");
        world.machines[0].side = 1;
        for _ in 0..count {
            world.publish(0, message("lost", ""));
        }
        world.run(20_000);
        world.heal();
        let received = drain(&mut world.process(1).state, &link);
        assert_eq!(received.len(), notices);
        assert!(received.iter().all(|(_, json)| json.contains(r#""messages":7"#)));
    }
}

#[test]
fn a_new_agent_waits_to_receive_a_retained_message_whose_origin_agent_just_crashed() {
    let mut world = World::new(1, 3);
    world.machines[2].process = None;
    world.publish(0, retained("kept", "1"));
    world.run(100);
    world.machines[0].process = None;
    world.run(500);
    world.start(2);
    world.run(2_000);
    for _ in 0..150 {
        let state = &world.process(2).state;
        assert!(state.awaits_retained() || state.stats().retained == 1);
        world.run(100);
    }
    assert!(!world.process(2).state.awaits_retained());
}

#[test]
fn a_late_retained_publish_on_an_old_connection_does_not_override_the_new_connection() {
    for seed in sweep(0..4, 0..20) {
        let mut world = World::new(seed, 3);
        let old = world.device(0, "device", "status");
        world.machines[0].side = 1;
        world.run(5_000);
        world.device(1, "device", "status");
        world.machines[0].side = seed % 2;
        world.run(300);
        let _ = world.process(0).state.publish(&old, retained("status", "stale"), None);
        world.heal();
        assert_eq!(world.agreed()["status"], "online", "seed {seed}");
    }
}

#[test]
fn an_mqtt_will_from_an_agent_with_a_fast_clock_does_not_override_later_messages() {
    let mut world = World::new(1, 2);
    world.machines[0].skew_ms = DAY_MS;
    world.run(100);
    let old = world.device(0, "device", "status");
    world.process(0).state.disconnect(&old, 0);
    world.run(30_000);
    world.device(1, "device", "status");
    world.heal();
    assert_eq!(world.agreed()["status"], "online");
}

#[test]
fn an_isolated_agent_bounds_its_backlog_and_reports_the_rest_as_a_gap() {
    let mut world = World::with_history(1, 2, 0);
    let link = subscriber(&mut world.process(1).state, "", "$SYS/broker/gaps");
    world.machines[0].side = 1;
    world.run(8_000);
    for _ in 0..30 {
        world.publish(0, message("large", &"x".repeat(100_000)));
    }
    world.heal();
    assert_eq!(world.payloads(1).len(), 11);
    assert!(drain(&mut world.process(1).state, &link)[0].1.contains(r#""messages":19"#));
}

#[test]
fn a_restarted_agent_publishes_a_remote_mqtt_will_only_if_the_clients_agent_is_dead() {
    for (is_lost, status) in [(true, "offline"), (false, "online")] {
        let mut world = World::new(1, 2);
        world.device(0, "device", "status");
        world.run(5_000);
        world.machines[0].process.take_if(|_| is_lost);
        for ms in [2_000, 20_000] {
            world.start(1);
            world.run(ms);
        }
        assert_eq!(world.agreed()["status"], status);
    }
}

#[test]
fn a_broker_restart_preserves_a_will_delay_and_a_reconnect_cancels_the_will() {
    for (will_delay, back_at) in [(0, Some(1)), (30, Some(1)), (30, Some(0)), (30, None)] {
        let mut world = World::new(1, 2);
        let will = Some(retained("status", "offline"));
        let login = Connect { will, will_delay, session_expiry: 300, ..connect("device") };
        let state = &mut world.process(0).state;
        let link = state.connect(login.clone()).unwrap();
        state.publish(&link, retained("status", "online"), None).unwrap();
        world.run(3_000);
        world.start(0);
        world.run(u64::from(will_delay) * 500);
        back_at.inspect(|at| drop(world.process(*at).state.connect(login)));
        world.heal();
        assert_eq!(world.agreed()["status"], back_at.map_or("offline", |_| "online"));
    }
}
