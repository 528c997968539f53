//! Publishers that move while an agent restarts, or while its messages wait for a slow link.

use super::world::{Network, Setup, World};
use super::{all_of, padded};
use crate::protocol::codec::Codec as _;
use crate::protocol::wire::client_key;
use crate::state::catch_up::{NOTICE_TICKS, PATIENCE_TICKS};
use crate::state::tests::{connect, message, persistent, subscribe};
use crate::state::{Answer, TICK_MS};
use crate::{Connect, Message};

fn switch() -> Connect {
    Connect { clean_start: true, ..connect("switch") }
}

impl World {
    /// Two agents, of which the first has a message of the switch that the second cannot get yet.
    fn with_unsent_message() -> Self {
        let mut world = Self::new(1, 2);
        world.run(15_000);
        world.machines[0].network = Network::Congested;
        world.publish_as_switch(0, &[("t", "open")]);
        world.run(1_000);
        world
    }

    /// Whether the switch would be admitted now.
    fn admits_switch(&mut self, at: usize) -> bool {
        self.search(at, &switch())
            && !self.process(at).state.awaits_message_of(client_key(None, "switch"))
    }

    /// Checks that the switch is refused at the second agent all the time.
    fn assert_refuses_switch(&mut self, ms: u64) {
        for second in 0..ms / 1_000 {
            assert!(!self.admits_switch(1), "after {second} s");
            self.run(1_000);
        }
    }

    fn assert_switch_keeps_its_order(&mut self) {
        self.machines[0].network = Network::Free;
        self.heal();
        self.publish_as_switch(1, &[("t", "close")]);
        self.run(1_000);
        assert_eq!(self.payloads(1), ["open", "close"]);
    }
}

#[test]
fn a_publisher_waits_for_the_messages_of_its_stopped_agent_and_other_clients_do_not() {
    let mut world = World::with_unsent_message();
    world.stop(0);
    world.assert_refuses_switch(60_000);
    assert!(world.try_connect(1, persistent("other")).is_some());
    world.assert_switch_keeps_its_order();
}

#[test]
fn a_publisher_is_admitted_if_its_stopped_agent_does_not_return() {
    let mut world = World::with_unsent_message();
    world.stop(0);
    world.run(NOTICE_TICKS * TICK_MS + 10_000);
    assert!(world.admits_switch(1));
    assert!(world.process(1).state.stats().gaps > 0);
}

#[test]
fn a_restarted_agent_names_the_last_messages_of_its_earlier_run() {
    // The sessions file has the message's author, or only the history has.
    for is_saved in [true, false] {
        let mut world = World::with_unsent_message();
        if !is_saved {
            world.machines[0].sessions.clear();
        }
        world.start(0);
        world.run(10_000);
        world.assert_refuses_switch(20_000);
        world.assert_switch_keeps_its_order();
    }
}

#[test]
fn a_clean_start_waits_for_an_agent_that_has_only_stalled() {
    let mut world = World::with_unsent_message();
    world.machines[0].side = 1;
    world.assert_refuses_switch(3_000);
    world.assert_switch_keeps_its_order();
}

#[test]
fn the_messages_of_a_congested_agent_are_not_given_up() {
    let mut world = World::with_unsent_message();
    world.assert_refuses_switch(3 * PATIENCE_TICKS * TICK_MS);
    world.assert_switch_keeps_its_order();
}

#[test]
fn a_starting_agent_admits_no_client_before_it_has_heard_all_that_the_others_have() {
    let mut world = World::new(1, 3);
    world.start(1);
    world.run(3_000);
    assert!(world.search(1, &switch()));
    world.process(1).state.fleet.peers.retain(|(_, agent), _| *agent != 0);
    assert!(!world.search(1, &switch()));
}

#[test]
fn a_session_whose_copy_is_slow_gets_the_streams_that_have_begun_meanwhile() {
    let mut world = World::new(1, 3);
    let link = world.open_session(0, "device", "t");
    let epoch = world.process(1).state.next_connection(link.client);
    let copy = world.copy(1, 0, link.client, epoch).unwrap().copy;
    world.start(2);
    world.run(3_000);
    world.publish(2, message("t", "meanwhile"));
    world.run(60_000);
    let state = &mut world.process(1).state;
    assert!(state.import(link.client, epoch, Answer { copy, may_publish: &|_| true }));
    let link = state.connect(persistent("device")).unwrap();
    world.run(1_000);
    assert_eq!(world.receive_all(1, &link).0, ["meanwhile"]);
}

#[test]
fn a_session_that_lacks_messages_of_a_restarting_agent_does_not_read_past_them() {
    // The third agent does not want the topic, so it gets none of its messages.
    let mut world = World::with(1, Setup::unobserved(&[0, 1, 2]));
    let link = world.resume(1, "device");
    subscribe(&mut world.process(1).state, &link, "t").unwrap();
    world.run(15_000);
    world.machines[1].process = None;
    world.publish_as_switch(0, &[("t", "open")]);
    world.run(10_000);
    world.stop(0);
    world.run(10_000);
    world.publish_as_switch(2, &[("t", "close")]);
    let link = world.try_resume(2, "device").unwrap();
    world.run(10_000);
    let (mut payloads, _) = world.receive_all(2, &link);
    world.start(0);
    world.run(20_000);
    payloads.extend(world.receive_all(2, &link).0);
    assert_eq!(payloads, ["open", "close"]);
}

#[test]
fn a_stopping_agent_announces_also_the_messages_that_it_has_not_sent() {
    let mut world = World::new(1, 2);
    world.publish(0, message("t", "unsent"));
    let state = &mut world.process(0).state;
    state.stop();
    assert_eq!(state.outbox.sent_messages(), 0);
    assert_eq!(state.fleet.heartbeat.as_ref().map(|it| it.status.sent), Some(1));
}

#[test]
fn an_agent_that_is_cut_off_delivers_no_message_before_those_that_it_lacks() {
    // With a neighbour, the cut-off agent still has someone to ask.
    for regions in [&[0, 0, 1][..], &[0, 0, 1, 1]] {
        let mut world = World::with(1, Setup { regions: regions.into(), ..Setup::new(0) });
        world.run(15_000);
        world.publish_as_switch(0, &[("t", "open")]);
        world.write(0);
        // Only the first agent's neighbour gets that message.
        for machine in &mut world.machines[2..] {
            machine.side = 1;
        }
        world.repair_ms = 500;
        world.run(1_000);
        world.publish_as_switch(1, &[("t", "close")]);
        let state = &mut world.process(1).state;
        let batches = Vec::from_iter(std::iter::from_fn(|| state.take_batch()));
        for (region, batch) in batches {
            world.process(1).state.outbox.on_sent(region);
            if region == 1 {
                world.process(2).state.receive_batch(1, &batch, &|_| true);
            }
        }
        world.run(400_000);
        assert!(world.payloads(2).is_empty());
        // The agents come back one by one.
        world.machines[1].side = 1;
        world.machines[1].network = Network::Congested;
        world.run(20_000);
        world.machines[1].network = Network::Free;
        world.heal();
        assert_eq!(world.payloads(2), ["open", "close"]);
    }
}

#[test]
fn a_session_with_a_long_queue_is_admitted_before_most_of_that_has_moved() {
    let mut world = World::with(1, Setup::unobserved(&[0, 1]));
    let link = world.open_session(0, "device", "t");
    world.process(0).state.disconnect(&link, 0);
    for number in 0..400 {
        world.publish(0, Message { qos: 1, ..message("t", &padded(number, 10_000)) });
    }
    world.run(1_000);
    let epoch = world.process(1).state.next_connection(link.client);
    let copy = world.copy(1, 0, link.client, epoch).unwrap().copy;
    assert!(copy.to_bytes().len() < 300_000);
    let link = world.resume(1, "device");
    assert_eq!(world.receive_numbers(1, &link), all_of(0..400));
}

#[test]
fn a_session_that_gives_up_its_chunks_gets_their_messages_also_at_an_agent_that_is_behind() {
    let mut world = World::new(1, 2);
    let link = world.open_session(0, "device", "t");
    world.process(0).state.disconnect(&link, 0);
    world.machines[0].network = Network::Congested;
    for number in 0..400 {
        world.publish(0, Message { qos: 1, ..message("t", &padded(number, 10_000)) });
    }
    world.run(1_000);
    let link = world.try_resume(1, "device").unwrap();
    world.machines[0].side = 1;
    world.run(10_000);
    let (mut numbers, _) = world.receive_numbers(1, &link);
    world.run(2 * PATIENCE_TICKS * TICK_MS);
    world.machines[0].network = Network::Free;
    world.heal();
    numbers.extend(world.receive_numbers(1, &link).0);
    assert_eq!(numbers, Vec::from_iter(0..400));
}
