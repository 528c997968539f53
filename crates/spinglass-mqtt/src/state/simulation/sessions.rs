//! Persistent clients that move between agents, and the history that agents keep for each other.

use std::sync::Arc;

use super::world::World;
use crate::protocol::wire::client_key;
use crate::state::tests::{drain, message, persistent, subscribe, subscriber};
use crate::state::{Answer, Link};
use crate::{Connect, Message};

pub(super) const GAPS: &str = "$SYS/broker/gaps";

impl World {
    /// Returns the payloads that a client gets now, and the number of its gap notices.
    pub(super) fn receive_all(&mut self, at: usize, link: &Link) -> (Vec<String>, usize) {
        let received = drain(&mut self.process(at).state, link).into_iter();
        let (notices, messages): (Vec<_>, Vec<_>) = received.partition(|(topic, _)| topic == GAPS);
        (messages.into_iter().map(|(_, payload)| payload).collect(), notices.len())
    }

    /// Makes one attempt to resume client `id` at agent `at`, first searching other agents for its
    /// session as the real host does.
    pub(super) fn try_resume(&mut self, at: usize, id: &str) -> Option<Arc<Link>> {
        self.try_connect(at, persistent(id))
    }

    /// Makes one attempt to find a client's session. Returns whether the search is over.
    pub(super) fn search(&mut self, at: usize, login: &Connect) -> bool {
        let Some(mut search) = self.process(at).state.begin_search(login) else { return true };
        let mut answers = Vec::new();
        for (agent, call) in &search.calls {
            match self.ask(at, *agent, call) {
                Some(answer) => answers.push(answer),
                None => search.failed.push(*agent),
            }
        }
        self.process(at).state.finish_search(search, login, answers, false)
    }

    pub(super) fn try_connect(&mut self, at: usize, login: Connect) -> Option<Arc<Link>> {
        let process = self.machines[at].process.as_mut()?;
        if process.state.clock.ticks <= 20 || !self.search(at, &login) {
            return None;
        }
        while self.process(at).state.awaits_message_of(client_key(None, &login.id)) {
            self.run(100);
        }
        self.process(at).state.connect(login).ok()
    }

    /// Connects a persistent client, and lets its session read what reachable agents have for it.
    pub(super) fn resume(&mut self, at: usize, id: &str) -> Arc<Link> {
        let attempt = |_| {
            self.run(100);
            self.try_resume(at, id)
        };
        let link = (0..200).find_map(attempt).expect("the session arrives");
        for _ in 0..1_000 {
            if !self.process(at).state.is_reading(link.client) {
                break;
            }
            self.run(100);
        }
        link
    }

    /// Stops an agent cleanly. Another one takes its sessions.
    pub(super) fn stop(&mut self, at: usize) {
        let state = &mut self.process(at).state;
        state.stop();
        let (run, messages) = ((state.agent, state.run), state.own_last_messages());
        for agent in state.staying_agents() {
            if let Some(other) = self.callee(at, agent) {
                other.receive_last_messages(run, &messages);
            }
        }
        for attempt in 0..50 {
            let agents = self.process(at).state.successors();
            let Some(&to) = agents.get(attempt % agents.len().max(1)) else { break };
            for (client, connection) in self.process(at).state.sessions_to_hand_over() {
                let answer = self.copy(to as usize, at as u64, client, connection + 1);
                if let Some((answer, it)) = answer.zip(self.machines[to as usize].process.as_mut())
                {
                    it.state.import(client, connection + 1, answer);
                }
            }
            self.run(100);
        }
        self.run(100);
        self.machines[at].process = None;
    }
}

#[test]
fn agents_that_start_partitioned_get_all_missed_messages_or_a_gap_notice_after_healing() {
    for (history_bytes, restarts) in
        [(1 << 20, false), (1 << 20, true), (2_000, false), (2_000, true)]
    {
        let mut world = World::with_history(1, 2, history_bytes);
        world.machines[1].side = 1;
        for at in 0..2 {
            world.start(at);
        }
        let notices = subscriber(&mut world.process(1).state, "", "$SYS/broker/gaps");
        for number in 0..20 {
            world.run(1_000);
            if restarts && number == 10 {
                world.start(0);
            }
            world.publish(0, message("t", &format!("{number:02}")));
        }
        world.run(10_000);
        world.heal();
        let has_notice = !drain(&mut world.process(1).state, &notices).is_empty();
        let received = world.payloads(1);
        assert!(received.is_sorted() && received.last() == Some(&"19"), "{received:?}");
        assert_eq!(
            (received.len() < 20, has_notice),
            (history_bytes == 2_000, history_bytes == 2_000)
        );
    }
}

#[test]
fn messages_missed_from_a_dead_agent_are_fetched_from_another_agent() {
    let mut world = World::new(1, 3);
    world.machines[2].side = 1;
    world.publish(0, message("t", "last"));
    world.run(5_000);
    (world.machines[0].process, world.machines[2].side) = (None, 0);
    world.run(15_000);
    assert_eq!(world.payloads(2), ["last"]);
}

#[test]
fn mqtt_clean_start_also_discards_the_session_stored_at_an_agent_that_is_down() {
    let mut world = World::new(1, 2);
    world.resume(0, "device");
    world.run(3_000);
    world.machines[0].process = None;
    let state = &mut world.process(1).state;
    let login = Connect { clean_start: true, session_expiry: 0, ..persistent("device") };
    let link = state.connect(login).unwrap();
    state.disconnect(&link, 0);
    world.run(60_000);
    world.heal();
    assert!(!world.resume(0, "device").session_present);
}

#[test]
fn mqtt_session_import_drops_unverifiable_messages_from_an_unauthorized_agent() {
    let mut world = World::new(1, 2);
    let link = world.resume(0, "device");
    subscribe(&mut world.process(0).state, &link, "t").unwrap();
    world.publish(1, message("t", "genuine"));
    world.process(0).state.receive_native(message("t", "forged"));
    world.run(3_000);
    let epoch = world.process(1).state.next_connection(link.client);
    let copy = world.copy(1, 0, link.client, epoch).unwrap().copy;
    let state = &mut world.process(1).state;
    state.import(link.client, epoch, Answer { copy, may_publish: &|_| false });
    let link = state.connect(persistent("device")).unwrap();
    assert_eq!(drain(state, &link), [("t".into(), "genuine".into())]);
}

#[test]
fn a_resumed_stale_session_copy_gains_the_subscriptions_of_the_newer_copy_with_a_notice() {
    for subscribes_again in [false, true] {
        let mut world = World::new(1, 2);
        let publish = |world: &mut World, at, topic, payload| {
            world.publish(at, Message { qos: 1, ..message(topic, payload) });
        };
        for (at, filter) in [(0, "old"), (1, "new")] {
            let link = world.resume(at, "device");
            subscribe(&mut world.process(at).state, &link, filter).unwrap();
            subscribe(&mut world.process(at).state, &link, GAPS).unwrap();
            publish(&mut world, at, filter, filter);
            world.stop(at);
        }
        world.start(0);
        let link = world.resume(0, "device");
        assert!(link.session_present);
        publish(&mut world, 0, "new", "meanwhile");
        if subscribes_again {
            subscribe(&mut world.process(0).state, &link, "new").unwrap();
        }
        world.heal();
        publish(&mut world, 0, "new", "later");
        let (mut payloads, notices) = world.receive_all(0, &link);
        payloads.sort();
        // When "meanwhile" was published, no running agent knew of the subscription.
        assert_eq!(payloads, ["later", "new", "old"], "{subscribes_again}");
        assert!(notices > 0);
        assert_eq!(world.process(1).state.stats().sessions, 1, "only the observer's is left");
    }
}

#[test]
fn mqtt_session_handover_preserves_queued_messages_from_non_mqtt_publishers() {
    for waits_for_holder in [true, false] {
        let mut world = World::new(1, 2);
        let link = world.resume(0, "device");
        for filter in ["t", GAPS] {
            subscribe(&mut world.process(0).state, &link, filter).unwrap();
        }
        world.stop(0);
        world.process(1).state.receive_native(Message { qos: 1, ..message("t", "native") });
        world.stop(1);
        world.start(0);
        if waits_for_holder {
            world.run(3_000);
            world.start(1);
        }
        let link = world.resume(0, "device");
        world.heal();
        // After newer messages it would be out of order, so it is a gap.
        let (payloads, notices) = world.receive_all(0, &link);
        assert_eq!((payloads == ["native"], notices > 0), (waits_for_holder, !waits_for_holder));
    }
}

#[test]
fn restarting_with_a_skewed_clock_still_delivers_saved_messages_to_other_agents() {
    let mut world = World::new(1, 2);
    let link = world.resume(0, "device");
    subscribe(&mut world.process(0).state, &link, "t").unwrap();
    world.machines[1].side = 1;
    world.start(1);
    world.process(1).state.clock.correction_ms = -300_000;
    world.publish(1, Message { qos: 1, ..message("t", "kept") });
    world.run(10_000);
    world.machines[1].skew_ms = 300_000;
    world.start(1);
    world.heal();
    assert_eq!(drain(&mut world.process(0).state, &link), [("t".into(), "kept".into())]);
}
