//! Sessions whose agent is lost or cut off, and publishers that reconnect elsewhere.

use std::ops::Range;
use std::sync::Arc;

use super::sessions::GAPS;
use super::world::World;
use crate::protocol::wire::client_key;
use crate::state::Link;
use crate::state::tests::{connect, message, persistent, poll, subscribe, subscriber};
use crate::{Connect, Message};

fn numbers(range: Range<usize>) -> Vec<String> {
    range.map(|it| it.to_string()).collect()
}

impl World {
    /// Three agents, with a persistent subscriber of `t` and of gap notices at the first.
    fn with_device() -> (Self, Arc<Link>) {
        let mut world = Self::new(1, 3);
        let link = world.resume(0, "device");
        for filter in ["t", GAPS] {
            subscribe(&mut world.process(0).state, &link, filter).unwrap();
        }
        world.run(1_000);
        (world, link)
    }

    fn publish_numbers(&mut self, at: usize, range: Range<usize>) {
        for it in &numbers(range) {
            self.publish(at, Message { qos: 2, ..message("t", it) });
        }
    }

    pub(super) fn publish_as_switch(&mut self, at: usize, messages: &[(&str, &str)]) {
        let login = Connect { clean_start: true, ..connect("switch") };
        let attempt = |number| {
            if number > 0 {
                self.run(100);
            }
            self.try_connect(at, login.clone())
        };
        let link = (0..100).find_map(attempt).expect("the switch is admitted");
        for (topic, payload) in messages {
            self.process(at).state.publish(&link, message(topic, payload), None).unwrap();
        }
    }
}

#[test]
fn a_session_of_a_dead_agent_resumes_after_its_last_acknowledged_message() {
    let (mut world, link) = World::with_device();
    world.publish_numbers(1, 0..10);
    world.run(1_000);
    assert_eq!(world.receive_all(0, &link).0, numbers(0..10));
    world.publish_numbers(1, 10..20);
    world.run(1_000);
    world.machines[0].process = None;
    world.publish_numbers(1, 20..30);
    let link = world.resume(2, "device");
    assert!(link.session_present);
    assert_eq!(world.receive_all(2, &link).0, numbers(10..30));
    world.heal();
    assert!(world.receive_all(2, &link).0.is_empty());
    assert_eq!(world.process(0).state.stats().sessions, 1, "only the observer's is left");
}

#[test]
fn a_session_that_moves_while_agents_notice_a_loss_gets_the_gap_notice() {
    let (mut world, _) = World::with_device();
    world.resume(1, "device");
    world.publish_as_switch(0, &[("other", "on")]);
    world.run(3_000);
    // Agent 2 loses sight of agent 0 before agent 1 does.
    world.machines[2].side = 1;
    world.run(3_000);
    (world.machines[0].process, world.machines[2].side) = (None, 0);
    world.publish_as_switch(2, &[("other", "off")]);
    (0..100).find(|_| {
        world.run(100);
        world.process(2).state.stats().gaps > 0
    });
    assert_eq!([1, 2].map(|at| world.process(at).state.stats().gaps), [0, 1]);
    let link = world.resume(2, "device");
    world.run(10_000);
    assert_eq!(world.receive_all(2, &link).1, 1);
}

#[test]
fn a_session_of_a_dead_agent_outlasts_restarts_of_all_others() {
    for keeps_disk in [true, false] {
        let (mut world, _) = World::with_device();
        world.publish_numbers(1, 0..10);
        world.run(1_000);
        world.machines[0].process = None;
        world.run(10_000);
        if keeps_disk {
            world.start(1);
        } else {
            world.machines[2].sessions.clear();
        }
        world.start(2);
        world.run(10_000);
        // Agent 2 has none of the messages, and has to fetch them.
        let link = world.resume(2, "device");
        assert_eq!(world.receive_all(2, &link).0, numbers(0..10), "{keeps_disk}");
    }
}

#[test]
fn what_only_a_dead_agent_had_is_a_gap() {
    let (mut world, _) = World::with_device();
    world.process(0).state.receive_native(message("t", "native"));
    world.run(1_000);
    world.machines[0].process = None;
    let link = world.resume(1, "device");
    world.run(100);
    assert_eq!(world.receive_all(1, &link), (Vec::new(), 1));
    assert_eq!(world.process(1).state.stats().gaps, 1);
}

#[test]
fn messages_that_a_dead_agent_may_not_have_sent_are_a_gap_once_their_publisher_is_back() {
    let (mut world, link) = World::with_device();
    world.publish_as_switch(2, &[("t", "sent")]);
    world.run(3_000);
    world.machines[2].process = None;
    world.run(20_000);
    assert_eq!(world.receive_all(0, &link), (vec!["sent".into()], 0));
    world.publish_as_switch(1, &[]);
    world.run(3_000);
    assert_eq!(world.receive_all(0, &link), (Vec::new(), 1));
}

#[test]
fn deliveries_that_were_completed_behind_a_partition_do_not_repeat() {
    for publisher in [0, 1] {
        let (mut world, link) = World::with_device();
        (world.machines[0].side, world.machines[1].side) = (1, 1);
        world.publish_numbers(publisher, 0..10);
        world.run(10_000);
        assert_eq!(world.receive_all(0, &link).0, numbers(0..10));
        world.publish_numbers(publisher, 10..20);
        world.run(1_000);
        let link = world.resume(2, "device");
        // The two agents return one after the other.
        (world.machines[1].side, world.machines[0].side) = (0, 2);
        world.run(1_000);
        let mut received = world.receive_all(2, &link).0;
        world.machines[0].side = 0;
        for _ in 0..100 {
            world.run(100);
            received.extend(world.receive_all(2, &link).0);
        }
        assert_eq!(received, numbers(10..20), "published at {publisher}");
    }
}

#[test]
fn a_filter_that_was_added_on_one_side_of_a_partition_gets_the_other_side_s_messages() {
    let (mut world, _) = World::with_device();
    world.machines[0].side = 1;
    let link = world.resume(1, "device");
    subscribe(&mut world.process(1).state, &link, "new").unwrap();
    world.run(1_000);
    world.publish(0, message("new", "owed"));
    world.run(10_000);
    world.heal();
    assert_eq!(world.receive_all(1, &link).0, ["owed"]);
}

#[test]
fn open_qos_2_deliveries_continue_with_their_packet_ids_and_new_ones_avoid_unknown_ids() {
    let (mut world, link) = World::with_device();
    world.publish_numbers(1, 0..2);
    world.run(1_000);
    let state = &mut world.process(0).state;
    let ids: Vec<_> = poll(state, &link).iter().map(|it| it.packet_id.unwrap()).collect();
    state.mark_received(&link, ids[0]).unwrap();
    world.run(1_000);
    // The client keeps these ids, and takes other messages with them for repeats.
    world.machines[0].side = 1;
    world.publish_numbers(0, 2..4);
    let unknown: Vec<_> =
        poll(&mut world.process(0).state, &link).iter().map(|it| it.packet_id).collect();
    world.machines[0].process = None;
    world.publish_numbers(1, 4..8);
    let link = world.resume(2, "device");
    let deliveries = poll(&mut world.process(2).state, &link);
    let open: Vec<_> = deliveries.iter().map(|it| (it.packet_id.unwrap(), it.is_release)).collect();
    assert_eq!(open[..2], [(ids[0], true), (ids[1], false)]);
    assert_eq!(
        deliveries.iter().filter(|it| *it.message.topic == *"t" && !it.is_release).count(),
        5
    );
    assert!(deliveries.iter().all(|it| !unknown.contains(&it.packet_id)));
}

#[test]
fn a_release_that_was_missing_behind_a_partition_is_sent_after_it() {
    let (mut world, link) = World::with_device();
    world.machines[0].side = 1;
    world.publish_numbers(0, 0..1);
    let state = &mut world.process(0).state;
    let id = poll(state, &link)[0].packet_id;
    state.mark_received(&link, id.unwrap()).unwrap();
    let link = world.resume(1, "device");
    world.receive_all(1, &link);
    world.heal();
    let deliveries = poll(&mut world.process(1).state, &link);
    assert!(deliveries.iter().map(|it| (it.packet_id, it.is_release)).eq([(id, true)]));
}

#[test]
fn a_publisher_s_message_that_turns_up_after_a_newer_one_on_its_topic_is_a_gap() {
    let mut world = World::new(1, 2);
    let notices = subscriber(&mut world.process(1).state, "", GAPS);
    world.machines[0].side = 1;
    world.run(1_000);
    world.publish_as_switch(0, &[("valve", "open"), ("lamp", "on")]);
    world.run(10_000);
    world.publish_as_switch(1, &[("valve", "close")]);
    world.heal();
    assert_eq!(world.payloads(1), ["close", "on"]);
    assert_eq!(world.receive_all(1, &notices).1, 1);
}

#[test]
fn a_session_that_moves_to_where_an_overtaken_message_waits_does_not_get_it() {
    let (mut world, link) = World::with_device();
    world.machines[2].side = 1;
    world.publish_as_switch(2, &[("t", "open")]);
    world.run(3_000);
    world.publish_as_switch(0, &[("t", "close")]);
    assert_eq!(world.receive_all(0, &link).0, ["close"]);
    world.run(1_000);
    // The publisher's latest connection is one of which the session has had nothing.
    world.publish_as_switch(2, &[("t", "later")]);
    world.machines[2].side = 0;
    let link = (0..3).find_map(|_| world.try_resume(2, "device")).unwrap();
    assert_eq!(world.receive_all(2, &link), (Vec::new(), 0));
    world.heal();
    let (payloads, notices) = world.receive_all(2, &link);
    assert!(payloads == ["later"] && notices > 0, "{payloads:?}, {notices}");
}

#[test]
fn an_overtaken_message_is_a_gap_also_at_an_agent_that_never_saw_the_newer_one() {
    // The session's agent restarts alone with its disk, or the session moves to a new agent.
    for resumes_at in [0, 1] {
        let (mut world, link) = World::with_device();
        world.machines[1].process = None;
        world.machines[2].side = 1;
        world.publish_as_switch(2, &[("t", "open")]);
        world.run(10_000);
        world.publish_as_switch(0, &[("t", "close")]);
        assert_eq!(world.receive_all(0, &link).0, ["close"]);
        world.run(70_000);
        world.start(resumes_at);
        world.run(5_000);
        let link = world.resume(resumes_at, "device");
        world.heal();
        let (payloads, notices) = world.receive_all(resumes_at, &link);
        assert!(payloads.is_empty() && notices > 0, "at {resumes_at}: {payloads:?}, {notices}");
    }
}

#[test]
fn an_agent_that_catches_up_after_a_restart_delivers_all_of_a_publisher_s_connections() {
    let (mut world, _) = World::with_device();
    world.resume(1, "other");
    world.machines[0].process = None;
    for (hop, number) in numbers(0..6).iter().enumerate() {
        world.run(1_000);
        world.publish_as_switch(1 + hop % 2, &[("t", number)]);
    }
    world.heal();
    let link = world.resume(0, "device");
    assert_eq!(world.receive_all(0, &link), (numbers(0..6), 0));
}

#[test]
fn a_client_that_returns_to_its_session_gets_nothing_that_it_has_passed_in_a_newer_one() {
    let mut world = World::new(1, 2);
    world.machines[0].side = 1;
    world.run(10_000);
    for at in [0, 1] {
        world.publish_numbers(1, 3 * at..3 * at + 3);
        world.run(1_000);
        let link = world.resume(at, "device");
        assert!(!link.session_present);
        subscribe(&mut world.process(at).state, &link, "t").unwrap();
    }
    let link = world.resume(1, "device");
    world.publish_numbers(1, 6..9);
    assert_eq!(world.receive_all(1, &link).0, numbers(6..9));
    world.run(1_000);
    let link = world.resume(0, "device");
    world.publish_numbers(1, 9..12);
    world.heal();
    assert_eq!(world.receive_all(0, &link).0, numbers(9..12));
}

#[test]
fn a_queued_message_keeps_its_author_across_a_restart() {
    let (mut world, _) = World::with_device();
    world.publish_as_switch(1, &[("t", "open")]);
    world.run(2_000);
    world.start(0);
    let device = world.process(0).state.sessions.get_mut(client_key(None, "device")).unwrap();
    let authors: Vec<_> = device.queue.held().map(|it| it.author.map(|it| it.client)).collect();
    assert_eq!(authors, [Some(client_key(None, "switch"))]);
}

#[test]
fn a_publisher_that_hops_between_healthy_agents_loses_nothing_and_keeps_its_order() {
    for seed in spinglass_testbed::sweep(0..4, 0..50) {
        let mut world = World::new(seed, 4);
        world.run(1_000);
        for (hop, number) in numbers(0..30).iter().enumerate() {
            let login = Connect { clean_start: seed % 2 == 0, ..persistent("switch") };
            let link = (0..3).find_map(|_| world.try_connect(hop % 3, login.clone())).unwrap();
            world.process(hop % 3).state.publish(&link, message("t", number), None).unwrap();
        }
        world.run(3_000);
        for at in 0..4 {
            assert_eq!(world.payloads(at), numbers(0..30), "seed {seed}");
        }
    }
}

#[test]
fn a_new_session_gets_nothing_that_was_published_before_it_subscribed() {
    // The old messages come by a fetch, or by the multicast.
    for (moves, repair_ms) in [(false, 4_000), (true, 4_000), (false, 60_000), (true, 60_000)] {
        let mut world = World::new(1, 3);
        world.repair_ms = repair_ms;
        world.machines[0].side = 1;
        world.publish_numbers(0, 0..5);
        world.run(10_000);
        let mut link = world.resume(1, "device");
        subscribe(&mut world.process(1).state, &link, "t").unwrap();
        if moves {
            link = world.resume(2, "device");
        }
        world.publish_numbers(0, 5..10);
        world.heal();
        assert_eq!(world.receive_all(1 + usize::from(moves), &link).0, numbers(5..10));
    }
}

#[test]
fn a_takeover_at_another_agent_treats_the_will_as_a_local_one_does() {
    for (will_delay, clean_start, expected) in [
        (0, false, &["offline", "online"][..]),
        (30, true, &["offline", "online"]),
        (30, false, &["online"]),
    ] {
        for at in [0, 1] {
            let mut world = World::new(1, 3);
            let will = Some(message("status", "offline"));
            world
                .process(0)
                .state
                .connect(Connect { will, will_delay, ..persistent("device") })
                .unwrap();
            world.run(5_000);
            let link =
                world.try_connect(at, Connect { clean_start, ..persistent("device") }).unwrap();
            world.process(at).state.publish(&link, message("status", "online"), None).unwrap();
            world.run(60_000);
            for it in 0..3 {
                assert_eq!(world.payloads(it), expected, "at {at}, seen at {it}");
            }
        }
    }
}
