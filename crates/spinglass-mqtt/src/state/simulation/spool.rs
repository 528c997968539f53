//! Queues that are longer than their memory.

use std::ops::Range;

use super::world::{Setup, World};
use super::{all_of, padded};
use crate::Connect;
use crate::state::tests::{drain, message, persistent, subscribe};

const BYTES: usize = 500_000;
/// So many messages take about three times a queue's memory.
const COUNT: usize = 100;

impl World {
    /// Two agents, with the absent client `ledger` at the first.
    fn with_absent_ledger(setup: Setup) -> Self {
        let mut world = Self::with(1, setup);
        let link = world.open_session(0, "ledger", "sales");
        world.receive_all(0, &link);
        world.process(0).state.disconnect(&link, 0);
        world
    }

    /// Delivers messages of another kind of client, which are in no stream.
    fn send_native(&mut self, at: usize, numbers: Range<usize>) {
        for number in numbers {
            self.process(at).state.receive_native(message("sales", &padded(number, BYTES)));
            self.run(100);
        }
    }
}

#[test]
fn a_long_queue_lies_on_disk_and_outlasts_a_crash_and_its_publisher() {
    let mut world = World::with_absent_ledger(Setup::unobserved(&[0, 0]));
    for number in 0..COUNT {
        world.publish_padded(1, "sales", number..number + 1, BYTES);
        world.run(100);
    }
    world.run(3_000);
    let stats = world.process(0).state.stats();
    assert_eq!((stats.queued, stats.dropped), (COUNT as u64, 0));
    assert!(stats.queued_bytes < 20 << 20 && stats.queued_disk_bytes > 28 << 20, "{stats:?}");
    assert_eq!(world.process(1).state.stats().fleet_queued, COUNT as u64);
    world.machines[1].process = None;
    world.start(0);
    let link = world.resume(0, "ledger");
    assert_eq!(world.receive_numbers(0, &link), all_of(0..COUNT));
    assert!(world.machines[0].segments.is_empty());
}

#[test]
fn a_long_queue_moves_whole_with_its_session() {
    for is_handed_over in [false, true] {
        let mut world = World::with_absent_ledger(Setup::unobserved(&[0, 0]));
        world.send_native(0, 0..COUNT);
        if is_handed_over {
            world.stop(0);
        }
        let link = world.resume(1, "ledger");
        world.send_native(1, COUNT..COUNT + 2);
        assert_eq!(world.receive_numbers(1, &link), all_of(0..COUNT + 2), "{is_handed_over}");
        world.heal();
        assert!(world.machines.iter().all(|it| it.segments.is_empty()));
    }
}

#[test]
fn a_session_whose_old_agent_dies_during_the_move_reads_the_rest_from_the_history() {
    let mut world = World::with_absent_ledger(Setup::unobserved(&[0, 0]));
    for number in 0..COUNT {
        world.publish_padded(1, "sales", number..number + 1, BYTES);
        world.run(100);
    }
    world.run(3_000);
    let link = world.try_resume(1, "ledger").unwrap();
    world.machines[0].process = None;
    world.publish_padded(1, "sales", COUNT..COUNT + 2, 0);
    let (mut numbers, _) = world.receive_numbers(1, &link);
    world.run(50_000);
    numbers.extend(world.receive_numbers(1, &link).0);
    assert_eq!(numbers, Vec::from_iter(0..COUNT + 2));
}

#[test]
fn a_long_queue_stays_whole_while_its_session_hops_and_returns() {
    let mut world = World::with_absent_ledger(Setup::unobserved(&[0, 0, 0]));
    world.send_native(0, 0..COUNT);
    world.resume(2, "ledger");
    world.run(100);
    // The copy is slow on its way to the next agent, and describes chunks at the first one.
    let login = persistent("ledger");
    let search = world.process(1).state.begin_search(&login).unwrap();
    let answers = search.calls.iter().map(|(agent, call)| world.ask(1, *agent, call).unwrap());
    let answers = answers.collect();
    world.run(3_000);
    assert!(world.process(1).state.finish_search(search, &login, answers, false));
    let link = world.resume(0, "ledger");
    assert_eq!(world.receive_numbers(0, &link), all_of(0..COUNT));
}

#[test]
fn a_long_queue_outlasts_the_agent_of_both_its_session_and_its_publisher() {
    let mut world = World::with_absent_ledger(Setup::unobserved(&[0, 0]));
    for number in 0..COUNT {
        world.publish_padded(0, "sales", number..number + 1, BYTES);
        world.run(100);
    }
    world.run(3_000);
    world.machines[0].process = None;
    let link = world.resume(1, "ledger");
    world.publish_padded(1, "sales", COUNT..COUNT + 2, 0);
    assert_eq!(world.receive_numbers(1, &link).0, Vec::from_iter(0..COUNT + 2));
}

#[test]
fn a_lost_segment_is_a_gap_and_the_rest_arrives() {
    let mut world = World::with_absent_ledger(Setup::unobserved(&[0]));
    world.send_native(0, 0..COUNT);
    world.machines[0].segments.pop_first();
    world.start(0);
    let link = world.resume(0, "ledger");
    let (numbers, notices) = world.receive_numbers(0, &link);
    assert!(numbers.is_sorted() && numbers.last() == Some(&(COUNT - 1)));
    assert_eq!((numbers.len(), notices), (COUNT - 5, 1));
}

#[test]
fn a_user_s_queues_take_only_its_share_of_the_disk() {
    let setup = Setup { free_bytes: 100_000_000, ..Setup::unobserved(&[0]) };
    let mut world = World::with_absent_ledger(setup);
    world.send_native(0, 0..COUNT);
    let stats = world.process(0).state.stats();
    assert!(stats.dropped > 0 && stats.queued_disk_bytes < 14_000_000, "{stats:?}");
    let login = Connect { user: Some("other".into()), ..persistent("ledger") };
    let link = world.process(0).state.connect(login).unwrap();
    subscribe(&mut world.process(0).state, &link, "sales").unwrap();
    world.send_native(0, 0..50);
    assert_eq!(world.receive_numbers(0, &link), all_of(0..50));
}

#[test]
fn queues_with_the_same_messages_share_their_segments() {
    let mut world = World::with(1, Setup::unobserved(&[0]));
    let links = ["a", "b", "c", "d"].map(|id| world.open_session(0, id, "sales"));
    world.send_native(0, 0..COUNT);
    assert!(world.process(0).state.stats().queued_disk_bytes < (COUNT * BYTES) as u64);
    for link in links {
        assert_eq!(world.receive_numbers(0, &link), all_of(0..COUNT));
    }
}

#[test]
fn many_short_queues_go_to_the_disk_before_any_session_is_ended() {
    let mut world = World::with(1, Setup::unobserved(&[0]));
    for id in (0..30).map(|it: u32| it.to_string()) {
        let state = &mut world.process(0).state;
        let link = state.connect(persistent(&id)).unwrap();
        subscribe(state, &link, &id).unwrap();
        drain(state, &link);
        state.disconnect(&link, 0);
        for number in 0..20 {
            state.receive_native(message(&id, &padded(number, BYTES)));
        }
        world.run(100);
    }
    let stats = world.process(0).state.stats();
    assert_eq!((stats.queued, stats.dropped), (600, 0));
    let link = world.resume(0, "0");
    assert_eq!(world.receive_numbers(0, &link), all_of(0..20));
}
