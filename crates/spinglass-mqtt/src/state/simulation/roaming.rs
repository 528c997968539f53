//! A `QoS` 2 subscriber that moves between agents while they restart, crash and are partitioned.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use spinglass_core::Prng;
use spinglass_testbed::sweep;

use super::world::{Setup, World};
use crate::Message;
use crate::protocol::wire::client_key;
use crate::state::Link;
use crate::state::tests::{message, poll, subscribe};

/// A fleet with one persistent client, which begins at agent 0.
struct Roaming {
    world: World,
    /// Whether agents crash or are partitioned. The client may then get a new session or an old
    /// copy, so messages may be late or repeated.
    has_outages: bool,
    link: Option<(usize, Arc<Link>)>,
    unreleased: BTreeSet<u16>,
    received: Vec<usize>,
    /// The agent at which each message was published.
    origins: Vec<usize>,
}

impl Roaming {
    fn new(seed: u64, agents: usize, has_outages: bool) -> Self {
        let (link, unreleased, received, origins) = Default::default();
        let setup = match seed % 4 {
            // Each region gets only what the client's session wants while it is there.
            2 => Setup::unobserved(&[0, 1, 2, 3][..agents]),
            3 => Setup { cache_bytes: 0, ..Setup::unobserved(&[0, 1, 0, 2][..agents]) },
            _ => Setup::new(agents),
        };
        let mut world = World::with(seed, setup);
        let first = world.resume(0, "device");
        let mut roaming = Self { world, has_outages, link, unreleased, received, origins };
        roaming.attach(0, first);
        roaming.world.run(3_000);
        roaming
    }

    fn attach(&mut self, at: usize, link: Arc<Link>) {
        if !link.session_present {
            assert!(self.has_outages || self.origins.is_empty(), "the session is lost");
            self.unreleased.clear();
            subscribe(&mut self.world.process(at).state, &link, "t").unwrap();
        }
        self.link = Some((at, link));
    }

    fn move_to(&mut self, at: usize) {
        let link = self.world.resume(at, "device");
        self.attach(at, link);
    }

    fn publish(&mut self, at: usize) {
        let payload = self.origins.len().to_string();
        self.world.publish(at, Message { qos: 2, ..message("t", &payload) });
        self.origins.push(at);
    }

    fn publish_everywhere(&mut self) {
        for at in 0..self.world.machines.len() {
            if self.world.machines[at].process.is_some() {
                self.publish(at);
            }
        }
    }

    /// Crashes an agent once it has saved what it accepted.
    fn crash(&mut self, at: usize) {
        self.world.run(100);
        self.world.machines[at].process = None;
        self.link.take_if(|it| it.0 == at);
    }

    /// Receives the queued messages. Each takes a handshake of four steps, and the connection
    /// breaks once `steps` steps are done.
    fn receive(&mut self, mut steps: usize) -> Option<()> {
        let (at, link) = self.link.take()?;
        let state = &mut self.world.machines[at].process.as_mut()?.state;
        let mut survives = || steps.checked_sub(1).map(|left| steps = left);
        for delivery in poll(state, &link) {
            let id = delivery.packet_id.unwrap();
            survives()?;
            if !delivery.is_release && self.unreleased.insert(id) {
                self.received
                    .push(str::from_utf8(&delivery.message.payload).unwrap().parse().unwrap());
            }
            survives()?;
            assert_eq!(state.mark_received(&link, id), Ok(true));
            survives()?;
            self.unreleased.remove(&id);
            survives()?;
            state.acknowledge(&link, id);
        }
        self.link = Some((at, link));
        Some(())
    }

    /// Ends all faults, and checks that the client gets every message and keeps only one session.
    fn verify(mut self) {
        self.world.heal();
        self.move_to(0);
        for _ in 0..100 {
            self.receive(usize::MAX);
        }
        let Self { mut world, has_outages, received, origins, .. } = self;
        let missing: Vec<_> = (0..origins.len()).filter(|it| !received.contains(it)).collect();
        assert!(missing.is_empty(), "{missing:?} are missing");
        let mut last = BTreeMap::new();
        for number in received.into_iter().filter(|_| !has_outages) {
            assert!(
                last.insert(origins[number], number) < Some(number),
                "{number} is out of order"
            );
        }
        world.run(10_000);
        let (agents, client) = (0..world.machines.len(), client_key(None, "device"));
        let has_copy = |at: &usize| world.process(*at).state.sessions.contains(client);
        assert!(agents.filter(has_copy).eq([0]), "old copies stay");
    }
}

fn roam(seed: u64, has_outages: bool) {
    let rng = &mut Prng::new(seed).fork("workload");
    let agents = 2 + (seed % 3) as usize;
    let mut roaming = Roaming::new(seed, agents, has_outages);
    for _ in 0..150 {
        let (at, machines) = (rng.index(agents), &mut roaming.world.machines);
        let are_all_up = machines
            .iter()
            .all(|it| it.process.as_ref().is_some_and(|it| it.state.clock.ticks > 30));
        match rng.below(100) {
            _ if machines[at].process.is_none() => roaming.world.start(at),
            0..40 => roaming.publish(at),
            40..60 => {
                if let Some(link) = roaming.world.try_resume(at, "device") {
                    assert!(link.session_present || has_outages, "the session is lost");
                    roaming.attach(at, link);
                }
            }
            60..85 if has_outages => _ = roaming.receive(usize::MAX),
            60..85 => _ = roaming.receive((0..).take_while(|_| rng.below(20) > 0).count()),
            85..90 if are_all_up => roaming.world.stop(at),
            90..93 if has_outages => roaming.crash(at),
            93..100 if has_outages => machines[at].side = rng.below(2),
            _ => (),
        }
        roaming.world.run([0, 0, 0, 100, 500, 3_000][rng.index(6)]);
    }
    roaming.verify();
}

fn assert_all_roam(has_outages: bool) {
    let fails = |seed: &u64| std::panic::catch_unwind(|| roam(*seed, has_outages)).is_err();
    let failed: Vec<_> = sweep(0..12, 0..48).filter(fails).take(3).collect();
    assert!(failed.is_empty(), "seeds {failed:?} failed");
}

#[test]
fn a_roaming_client_gets_each_message_once_and_in_order_during_restarts() {
    assert_all_roam(false);
}

#[test]
fn a_roaming_client_gets_each_message_after_crashes_and_partitions() {
    assert_all_roam(true);
}

#[test]
fn a_client_that_moves_at_any_step_of_a_qos_2_handshake_gets_each_message_once() {
    for steps in 0..8 {
        let mut roaming = Roaming::new(1, 2, false);
        roaming.publish_everywhere();
        roaming.world.run(2_000);
        assert_eq!(roaming.receive(steps), None, "the connection breaks");
        roaming.move_to(1);
        roaming.receive(usize::MAX);
        roaming.verify();
    }
}

/// No time passes between the moves, so each agent is ahead in its own stream and behind in the
/// others, and has seen no claim of the session.
#[test]
fn a_client_that_moves_faster_than_messages_and_claims_spread_gets_each_message_once() {
    let mut roaming = Roaming::new(1, 3, false);
    for at in [1, 2, 0, 2, 1] {
        roaming.publish_everywhere();
        let link = roaming.world.try_resume(at, "device").expect("the session moves at once");
        roaming.attach(at, link);
        roaming.receive(usize::MAX);
    }
    roaming.verify();
}

/// The client continues the copy at agent 0 and a new session at agent 1, and leaves messages
/// unread in each.
#[test]
fn a_client_that_alternates_between_the_sides_of_a_partition_gets_each_message() {
    for last in [0, 1] {
        let mut roaming = Roaming::new(1, 3, true);
        roaming.world.machines[1].side = 1;
        for at in [1, 0, 1, last] {
            roaming.publish_everywhere();
            roaming.world.run(10_000);
            roaming.move_to(at);
            roaming.receive(usize::MAX);
            roaming.publish_everywhere();
        }
        roaming.verify();
    }
}

#[test]
fn a_client_whose_agents_crash_one_after_another_gets_each_message_when_they_return() {
    let mut roaming = Roaming::new(1, 3, true);
    for (crashed, next) in [(0, 1), (1, 2)] {
        roaming.publish_everywhere();
        roaming.crash(crashed);
        roaming.publish_everywhere();
        roaming.world.run(10_000);
        roaming.move_to(next);
    }
    roaming.publish_everywhere();
    roaming.verify();
}
