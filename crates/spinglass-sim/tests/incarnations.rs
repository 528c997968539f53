//! Restarts, simulated: a member that restarts with an earlier incarnation is admitted, and its
//! messages arrive.

use std::collections::BTreeMap;
use std::time::Duration;

use spinglass_core::{Config, Event, Instant, Start};
use spinglass_sim::{Blind, Network, Observer, Setup, World};

const AGENTS: usize = 5;
const BACK: usize = 3;

/// Counts the messages that each member has received from the restarted member.
#[derive(Default)]
struct Received(BTreeMap<usize, usize>);

impl Observer for Received {
    fn event(&mut self, _at: Instant, member: usize, _incarnation: u64, event: &Event) {
        if let Event::Message(message) = event
            && &message.payload[..] == b"I am back"
        {
            *self.0.entry(member).or_default() += 1;
        }
    }
}

fn run(world: &mut World, seconds: u64, observer: &mut impl Observer) {
    world.run(Duration::from_secs(seconds), observer);
}

fn incarnation(world: &World) -> u64 {
    world.node(BACK).expect("the node is up").incarnation().0
}

#[test]
fn a_member_restarted_with_a_stale_incarnation_rejoins_and_its_message_arrives_once() {
    for (seed, down) in (0..).zip([0, 2, 20, 300]) {
        let setup = Setup { region_members: 0, ..Setup::new(AGENTS, Config::lan(), seed) };
        let mut world = World::new(setup, Network { loss_ppm: 20_000, ..Network::default() });
        let topic = world.topic("news");
        for agent in 0..AGENTS {
            world.subscribe(agent, topic, Start::Live);
        }
        run(&mut world, 20, &mut Blind);
        let former = incarnation(&world);
        world.crash(BACK);
        run(&mut world, down, &mut Blind);
        world.restart_earlier(BACK);
        let mut received = Received::default();
        // Published at once, while the others still refuse the member.
        world.publish(BACK, topic, "I am back", &mut received).unwrap();
        run(&mut world, 40, &mut received);
        assert!(incarnation(&world) > former, "seed {seed}, down for {down} s");
        let counts: Vec<usize> =
            (0..AGENTS).map(|it| world.node(it).unwrap().member_count()).collect();
        assert_eq!(counts, [AGENTS; AGENTS], "seed {seed}, down for {down} s");
        let others: BTreeMap<usize, usize> =
            (0..AGENTS).filter(|it| *it != BACK).map(|it| (it, 1)).collect();
        assert_eq!(received.0, others, "seed {seed}, down for {down} s");
    }
}
