//! Messages travel only to the regions that want their first level.

use super::all_of;
use super::world::{Setup, World};
use crate::Connect;
use crate::state::tests::{connect, message, persistent, subscribe, subscriber};

/// A centre with two agents, and two shops.
fn chain(seed: u64) -> World {
    World::with(seed, Setup::unobserved(&[0, 0, 1, 2]))
}

#[test]
fn a_region_gets_only_the_levels_that_its_filters_want() {
    let mut world = chain(1);
    let ledger = world.open_session(0, "ledger", "sales/#");
    let display = world.open_session(3, "display", "prices/+");
    for number in 0..200 {
        world.publish_padded(2, "sales/1", number..number + 1, 10_000);
        world.publish_padded(2, "prices/1", number..number + 1, 0);
        world.run(100 * (number as u64 % 2));
    }
    assert_eq!(world.receive_numbers(0, &ledger), all_of(0..200));
    assert_eq!(world.receive_numbers(3, &display), all_of(0..200));
    assert!(world.machines[3].received_bytes < 40_000, "{}", world.machines[3].received_bytes);
}

#[test]
fn a_new_filter_gets_what_is_published_before_the_publisher_knows_of_it() {
    for seed in 0..8 {
        let mut world = chain(seed);
        world.machines[3].side = seed % 2;
        let link = subscriber(&mut world.process(3).state, "", "sales/#");
        world.publish_padded(2, "sales/1", 0..5, 0);
        world.run(seed * 500);
        world.publish_padded(2, "sales/1", 5..10, 0);
        world.machines[3].side = 0;
        assert_eq!(world.receive_numbers(3, &link), all_of(0..10), "seed {seed}");
    }
}

#[test]
fn one_agent_s_messages_keep_their_order_across_levels() {
    let mut world = chain(1);
    let link = world.open_session(3, "display", "a");
    subscribe(&mut world.process(3).state, &link, "b/#").unwrap();
    for number in 0..300 {
        world.publish_padded(2, ["a", "b/1"][number % 2], number..number + 1, 1_000);
        world.publish_padded(2, "c", 0..1, 1_000);
    }
    assert_eq!(world.receive_numbers(3, &link), all_of(0..300));
}

#[test]
fn a_publisher_keeps_its_order_when_its_first_message_at_a_new_agent_is_unwanted() {
    for seed in 0..12 {
        let mut world = chain(seed);
        let link = world.open_session(3, "display", "valve");
        for number in 0..12 {
            let at = [0, 2][number % 2];
            let login = Connect { clean_start: true, ..connect("switch") };
            let switch = (0..3).find_map(|_| world.try_connect(at, login.clone())).unwrap();
            for message in [message("hello", ""), message("valve", &number.to_string())] {
                world.process(at).state.publish(&switch, message, None).unwrap();
                world.write(at);
            }
            world.process(at).state.disconnect(&switch, 0);
        }
        assert_eq!(world.receive_numbers(3, &link), all_of(0..12), "seed {seed}");
    }
}

#[test]
fn excerpts_of_two_agents_do_not_wait_for_each_other() {
    let mut world = World::with(1, Setup::unobserved(&[0, 0, 1]));
    let link = world.open_session(2, "display", "valve");
    world.machines[2].side = 1;
    world.run(10_000);
    for at in [0, 1, 0, 1] {
        let login = Connect { clean_start: true, ..connect("switch") };
        let switch = world.try_connect(at, login).unwrap();
        world.process(at).state.publish(&switch, message("hello", ""), None).unwrap();
        world.process(at).state.disconnect(&switch, 0);
        world.run(1_000);
    }
    world.publish_padded(0, "valve", 0..1, 0);
    world.heal();
    assert_eq!(world.receive_numbers(2, &link), all_of(0..1));
}

#[test]
fn a_session_that_reads_on_skips_what_any_later_connection_has_overtaken() {
    let mut world = World::with(1, Setup { cache_bytes: 50_000, ..Setup::unobserved(&[0, 0, 0]) });
    let link = world.open_session(1, "display", "valve");
    world.machines[1].side = 1;
    world.run(10_000);
    for (number, at) in [0, 1, 0].into_iter().enumerate() {
        let login = Connect { clean_start: true, ..connect("switch") };
        let switch = world.try_connect(at, login).unwrap();
        let valve = message("valve", &number.to_string());
        world.process(at).state.publish(&switch, valve, None).unwrap();
        world.process(at).state.disconnect(&switch, 0);
        world.publish_padded(0, "camera", 0..10, 20_000);
        world.run(1_000);
    }
    assert_eq!(world.receive_numbers(1, &link).0, [1]);
    world.machines[2].side = 1;
    world.run(10_000);
    let link = world.resume(2, "display");
    world.heal();
    assert_eq!(world.receive_numbers(2, &link).0, [2]);
}

#[test]
fn a_session_continues_in_a_region_that_never_had_its_messages() {
    let mut world = chain(1);
    let link = world.open_session(3, "till", "prices/#");
    world.process(3).state.disconnect(&link, 0);
    world.publish_padded(0, "prices/1", 0..400, 10_000);
    world.run(3_000);
    world.machines[3].process = None;
    let link = world.resume(2, "till");
    world.publish_padded(0, "prices/1", 400..410, 0);
    assert_eq!(world.receive_numbers(2, &link).0, Vec::from_iter(0..410));
}

#[test]
fn a_session_that_changes_sides_gets_the_old_side_s_backlog_after_the_heal() {
    let mut world = chain(1);
    let link = world.open_session(3, "till", "prices/#");
    world.process(3).state.disconnect(&link, 0);
    world.publish_padded(3, "prices/3", 100..110, 0);
    world.run(3_000);
    world.machines[3].side = 1;
    let link = world.resume(2, "till");
    world.publish_padded(0, "prices/0", 0..10, 0);
    assert_eq!(world.receive_numbers(2, &link).0, Vec::from_iter(0..10));
    // Its lag outlasts a restart and another move.
    world.start(2);
    world.resume(2, "till");
    let link = world.resume(1, "till");
    world.publish_padded(3, "prices/3", 110..120, 0);
    world.heal();
    assert_eq!(world.receive_numbers(1, &link).0, Vec::from_iter(100..120));
}

#[test]
fn in_a_fleet_of_two_regions_a_session_gets_what_was_published_at_its_dead_agent() {
    let mut world = World::with(1, Setup::unobserved(&[0, 1]));
    world.open_session(0, "till", "prices/#");
    world.publish_padded(0, "prices/0", 0..10, 0);
    world.publish_padded(0, "camera", 0..10, 100_000);
    world.run(3_000);
    world.machines[0].process = None;
    let link = world.resume(1, "till");
    assert_eq!(world.receive_numbers(1, &link).0, Vec::from_iter(0..10));
    assert!(world.machines[1].received_bytes < 10_000);
}

#[test]
fn a_cut_off_agent_keeps_its_false_wills_from_other_kinds_of_subscriber() {
    let mut world = chain(1);
    let will = Some(message("status", "offline"));
    world.process(2).state.connect(Connect { will, ..persistent("device") }).unwrap();
    world.run(3_000);
    world.machines[3].side = 1;
    world.run(30_000);
    world.heal();
    assert!(world.forwarded.is_empty(), "{:?}", world.forwarded);
    world.machines[2].process = None;
    world.run(30_000);
    assert_eq!(world.forwarded, ["status"]);
}

#[test]
fn a_new_client_does_not_wait_for_a_dead_agent() {
    let mut world = chain(1);
    world.open_session(0, "old", "t");
    world.machines[0].process = None;
    world.run(100);
    assert!(world.try_resume(1, "new").is_some());
    assert!(world.try_resume(1, "old").is_none(), "its agent may only have stalled");
}
