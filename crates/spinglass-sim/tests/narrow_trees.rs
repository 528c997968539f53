//! Where each member's link is the limit, a backlogged stream takes two narrow trees.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::ops::Range;
use std::time::Duration;

use spinglass_core::{Config, Event, Instant, Rating, Start, TopicId};
use spinglass_sim::{Network, Observer, Pipe, Setup, Thin, World};

/// Bytes a second that each member can send: 25 Mbit/s.
const LINK: u64 = 3_125_000;
const MESSAGE_BYTES: usize = 1_024;
const S: Duration = Duration::from_secs(1);

/// Each member's next message, as long as all have come in order.
struct Received(Vec<u64>);

impl Observer for Received {
    fn event(&mut self, _: Instant, member: usize, _: u64, event: &Event) {
        if let Event::Message(message) = event {
            let number = u64::from_le_bytes(*message.payload.first_chunk().unwrap());
            self.0[member] += u64::from(number == self.0[member]);
        }
    }
}

struct Group {
    world: World,
    topic: TopicId,
    received: Received,
    sent: u64,
}

impl Group {
    /// With `is_wide`, the members keep no history, and so stay on the wide tree.
    fn new(seed: u64, members: usize, is_wide: bool) -> Self {
        let mut setup = Setup::new(members, Config::lan(), seed);
        setup.config.fixed_pace = false;
        let network = Network { delay_max: Network::default().delay_min, ..Network::default() };
        let mut world = World::new(setup, network);
        world.set_socket_bytes(4 << 20);
        if !is_wide {
            for member in 0..members {
                world.keep_history(member, 32 << 20, 900 * S);
            }
        }
        let topic = world.topic("bulk");
        for member in 0..members {
            world.subscribe(member, topic, Start::Live);
        }
        let mut group = Self { world, topic, received: Received(vec![0; members]), sent: 0 };
        group.world.run(3 * S, &mut group.received);
        for member in 0..members {
            group.limit(member, LINK);
        }
        group
    }

    fn limit(&mut self, member: usize, rate: u64) {
        let from = Some(Pipe::new(rate, rate / 20 + 96_000));
        self.world.network.thin.insert(member, Thin { from, to: None });
    }

    /// Publishes up to `most` messages after each `pause`. Returns the share of the link's rate
    /// that the slowest of `members` has received.
    fn publish(
        &mut self,
        seconds: u32,
        (most, pause): (u64, Duration),
        members: Range<usize>,
    ) -> f64 {
        let slowest = |received: &Received| *received.0[members.clone()].iter().min().unwrap();
        let before = slowest(&self.received);
        for _ in 0..(seconds * S).as_micros() / pause.as_micros() {
            for _ in 0..most {
                let mut payload = vec![0; MESSAGE_BYTES];
                payload[..8].copy_from_slice(&self.sent.to_le_bytes());
                if self.world.publish(0, self.topic, payload, &mut self.received).is_err() {
                    break;
                }
                self.sent += 1;
            }
            self.world.run(pause, &mut self.received);
        }
        let bytes = (slowest(&self.received) - before) * MESSAGE_BYTES as u64;
        bytes as f64 / (LINK * u64::from(seconds)) as f64
    }

    fn flood(&mut self, seconds: u32, members: Range<usize>) -> f64 {
        self.publish(seconds, (u64::MAX, S / 1_000), members)
    }

    fn assert_complete(&mut self, members: Range<usize>) {
        self.world.run(10 * S, &mut self.received);
        assert!(
            self.received.0[members].iter().all(|it| *it == self.sent),
            "{:?}",
            self.received.0
        );
    }

    fn total(&self, count: fn(&spinglass_core::Stats) -> u64) -> u64 {
        (0..self.received.0.len()).map(|member| count(&self.world.stats(member))).sum()
    }
}

#[test]
fn a_backlogged_stream_fills_most_of_each_link_and_needs_few_repairs() {
    for seed in spinglass_testbed::seeds(0..1) {
        for members in [4, 8, 32] {
            let mut group = Group::new(seed, members, false);
            group.flood(6, 1..members);
            let copies = |it: &Group| {
                let extra =
                    it.total(|it| it.repairs_received + it.repairs_surplus + it.spread_surplus);
                [it.total(|it| it.packets_received), extra]
            };
            let (before, share, after) =
                (copies(&group), group.flood(3, 1..members), copies(&group));
            let extra = (after[1] - before[1]) as f64 / (after[0] - before[0]) as f64;
            println!("seed {seed}, {members} members: {share:.2} of the link, {extra:.3} repaired");
            assert!(share > 0.55 && extra < 0.05);
            group.assert_complete(1..members);
        }
    }
}

/// Among eight members, the wide tree has no forwarder.
#[test]
fn a_light_stream_returns_to_the_wide_tree_and_members_without_a_history_stay_on_it() {
    for seed in spinglass_testbed::seeds(0..1) {
        let forwarded = |it: &Group| it.total(|it| it.packets_forwarded);
        let mut group = Group::new(seed, 8, false);
        group.flood(3, 1..8);
        group.publish(4, (1, S / 100), 1..8);
        let before = forwarded(&group);
        group.publish(2, (1, S / 100), 1..8);
        assert!(before > 0 && forwarded(&group) == before);
        let mut wide = Group::new(seed, 8, true);
        wide.flood(3, 1..8);
        assert_eq!(forwarded(&wide), 0);
    }
}

/// Disturbs the last `count` members. The others must get everything, and about the wide tree's
/// rate at least: a disturbed member may be the top of a narrow one.
fn assert_outlasts(count: usize, disturb: fn(&mut Group, usize)) {
    const MEMBERS: usize = 16;
    for seed in spinglass_testbed::seeds(0..1) {
        let healthy = 1..MEMBERS - count;
        let [narrow, wide] = [false, true].map(|is_wide| {
            let mut group = Group::new(seed, MEMBERS, is_wide);
            group.flood(2, healthy.clone());
            for member in healthy.end..MEMBERS {
                disturb(&mut group, member);
            }
            let share = group.flood(6, healthy.clone());
            if !is_wide {
                group.assert_complete(healthy.clone());
            }
            share
        });
        println!("seed {seed}: {narrow:.2} of the link, against {wide:.2}");
        assert!(narrow > 0.75 * wide);
    }
}

fn sleep(group: &mut Group, member: usize) {
    group.world.set_sleep(member, 800_000);
}

#[test]
fn the_narrow_trees_outlast_a_sleeper() {
    assert_outlasts(1, sleep);
}

#[test]
fn the_narrow_trees_outlast_a_sleeping_quarter() {
    assert_outlasts(4, sleep);
}

#[test]
fn the_narrow_trees_outlast_a_forwarder_with_a_tenth_of_the_link() {
    assert_outlasts(1, |group, member| group.limit(member, LINK / 10));
}

#[test]
fn the_narrow_trees_outlast_a_crash() {
    assert_outlasts(1, |group, member| group.world.crash(member));
}

#[test]
fn the_narrow_trees_outlast_random_loss() {
    assert_outlasts(1, |group, _| group.world.network.loss_ppm = 20_000);
}

/// The member's last packet from before ends in the middle of a message, which nobody wants now.
#[test]
fn a_member_that_subscribes_again_follows_the_stream_at_once() {
    for seed in spinglass_testbed::seeds(0..1) {
        let mut group = Group::new(seed, 8, false);
        for member in 0..8 {
            group.limit(member, LINK * 2 / 5);
        }
        group.flood(6, 1..8);
        group.world.rate(3, group.topic, Rating::NONE);
        group.flood(2, 1..2);
        group.world.subscribe(3, group.topic, Start::Live);
        group.world.rate(3, group.topic, Rating::ALL);
        let (sent, before) = (group.sent, group.world.stats(3).messages_delivered);
        group.flood(4, 1..2);
        let (sent, stats) = (group.sent - sent, group.world.stats(3));
        let delivered = stats.messages_delivered - before;
        assert!(delivered > sent / 2 && stats.gaps == 0, "seed {seed}: {delivered} of {sent}");
    }
}

#[test]
fn a_streams_first_message_takes_the_narrow_trees_if_it_is_long() {
    const LINK_SECONDS: u32 = 4;
    for seed in spinglass_testbed::seeds(0..1) {
        let Group { mut world, topic, mut received, .. } = Group::new(seed, 8, false);
        let message = vec![0; LINK as usize * LINK_SECONDS as usize];
        world.publish(0, topic, message, &mut received).unwrap();
        world.run(3 * LINK_SECONDS * S, &mut received);
        assert_eq!(received.0[1..], [1; 7], "seed {seed}");
    }
}
