//! Streams of which the multicast has brought only parts.

use spinglass_testbed::sweep;

use super::all_of;
use super::world::{Setup, World};
use crate::state::tests::subscribe;

impl World {
    /// Publishes each number in a batch of its own, as an agent does under a light load.
    fn publish_singly(&mut self, at: usize, topic: &str, count: usize, bytes: usize) {
        for number in 0..count {
            self.publish_padded(at, topic, number..number + 1, bytes);
            self.write(at);
        }
    }
}

#[test]
fn hundreds_of_holes_take_a_few_round_trips_and_no_batch_crosses_the_link_twice() {
    for seed in sweep(0..4, 0..40) {
        let mut received_bytes = Vec::new();
        for loss_percent in [0, 30] {
            // Without a cache, the answers come from the history.
            let cache_bytes = [1 << 20, 0][seed as usize % 2];
            let mut world = World::with(seed, Setup { cache_bytes, ..Setup::unobserved(&[0, 1]) });
            let link = world.open_session(1, "ledger", "sales");
            world.loss_percent = loss_percent;
            world.publish_singly(0, "sales", 1_000, 90);
            assert_eq!(world.receive_numbers(1, &link), all_of(0..1_000), "seed {seed}");
            let receiver = &world.machines[1];
            assert!(receiver.fetches <= 3, "seed {seed}: {} fetches", receiver.fetches);
            received_bytes.push(receiver.received_bytes);
        }
        assert_eq!(received_bytes[0], received_bytes[1], "seed {seed}");
    }
}

#[test]
fn holes_that_exceed_a_page_reach_all_agents_of_a_region_in_order() {
    for seed in sweep(0..2, 0..20) {
        let mut world = World::with(seed, Setup::unobserved(&[0, 1, 1]));
        let first = world.open_session(1, "ledger", "sales");
        let second = world.open_session(2, "display", "sales");
        world.loss_percent = 50;
        world.publish_singly(0, "sales", 600, 4_000);
        assert_eq!(world.receive_numbers(1, &first), all_of(0..600), "seed {seed}");
        assert_eq!(world.receive_numbers(2, &second), all_of(0..600), "seed {seed}");
        for receiver in &world.machines[1..] {
            assert!(receiver.fetches <= 15, "seed {seed}: {} fetches", receiver.fetches);
        }
    }
}

#[test]
fn excerpts_that_lack_a_new_level_are_replaced_in_a_few_round_trips() {
    let mut world = World::with(1, Setup::unobserved(&[0, 1]));
    let link = world.open_session(1, "ledger", "prices");
    subscribe(&mut world.process(1).state, &link, "sales").unwrap();
    for number in 0..300 {
        world.publish_padded(0, "prices", 2 * number..2 * number + 1, 0);
        world.publish_padded(0, "sales", 2 * number + 1..2 * number + 2, 0);
        world.write(0);
    }
    assert_eq!(world.receive_numbers(1, &link), all_of(0..600));
    assert!(world.machines[1].fetches <= 3, "{} fetches", world.machines[1].fetches);
}

#[test]
fn the_batches_between_holes_arrive_although_no_agent_can_fill_the_holes() {
    let mut world = World::with_history(1, 2, 0);
    let link = world.open_session(1, "ledger", "sales");
    world.loss_percent = 30;
    world.publish_singly(0, "sales", 50, 90);
    let (numbers, notices) = world.receive_numbers(1, &link);
    assert!(numbers.is_sorted_by(|one, next| one < next), "{numbers:?}");
    assert!((25..50).contains(&numbers.len()) && notices > 0, "{numbers:?}, {notices} notices");
}
