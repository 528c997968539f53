//! The broker's batches in its node's history.

use super::world::{Setup, World};
use super::{all_of, padded};
use crate::protocol::batch::BatchWriter;
use crate::protocol::records::SessionRecord;
use crate::protocol::wire::Envelope;
use crate::state::tests::{EPOCH_MS, message};

#[test]
fn what_a_cut_off_agent_has_written_arrives_although_it_is_killed_before_any_save() {
    let mut world = World::with(1, Setup::unobserved(&[0, 0]));
    let far = world.open_session(0, "far", "sales");
    world.open_session(1, "near", "sales");
    world.machines[1].side = 1;
    for round in 0..3 {
        world.publish_padded(1, "sales", round * 50..round * 50 + 50, 0);
        world.write(1);
        world.start(1);
    }
    world.heal();
    assert_eq!(world.receive_numbers(0, &far), all_of(0..150));
    let near = world.resume(1, "near");
    assert_eq!(world.receive_numbers(1, &near), all_of(0..150));
}

#[test]
fn an_agent_that_has_missed_more_than_any_cache_holds_reads_the_history() {
    for restarts in [false, true] {
        let mut world = World::with(1, Setup { cache_bytes: 10_000, ..Setup::unobserved(&[0, 1]) });
        let link = world.open_session(0, "ledger", "sales");
        world.machines[1].side = 1;
        for round in 0..20 {
            world.publish_padded(1, "sales", round * 30..round * 30 + 30, 10_000);
            world.run(5_000);
            if restarts && round % 7 == 0 {
                world.start(1);
            }
        }
        world.heal();
        assert_eq!(world.receive_numbers(0, &link), all_of(0..600), "{restarts}");
    }
}

#[test]
fn a_new_session_reads_a_history_only_from_its_subscription_on() {
    let mut world = World::with(1, Setup { cache_bytes: 0, ..Setup::unobserved(&[0, 0]) });
    world.machines[0].process = None;
    for round in 0..10 {
        world.publish_padded(1, "sales", round * 100..round * 100 + 100, 10_000);
        world.run(10_000);
    }
    world.machines[0].side = 1;
    world.start(0);
    let link = world.open_session(0, "ledger", "sales");
    world.publish_padded(1, "sales", 1_000..1_010, 10_000);
    world.run(10_000);
    world.heal();
    assert_eq!(world.receive_numbers(0, &link), all_of(1_000..1_010));
    assert!(world.machines[0].received_bytes < 200_000);
}

#[test]
fn the_batches_in_the_sessions_file_of_a_release_move_into_the_history() {
    let mut world = World::with(1, Setup::unobserved(&[0, 0]));
    let link = world.open_session(0, "ledger", "sales");
    world.machines[1].side = 1;
    // A release has saved the batch of a run, and its position after it.
    world.start(1);
    world.publish_padded(1, "sales", 0..1, 0);
    let state = &mut world.process(1).state;
    let mut writer = BatchWriter::new(state.run, 0);
    writer.push(&Envelope::new(message("sales", &padded(0, 0)), 0), None);
    let (bytes, _) = writer.finish(state.run);
    state.stop();
    let mut records = state.take_unsaved_sessions(true);
    records.insert(0, SessionRecord::Batch(1, EPOCH_MS + world.ms, bytes));
    world.machines[1].sessions = records;
    for _ in 0..2 {
        world.start(1);
        world.run(1_000);
    }
    assert!(!world.machines[1].sessions.iter().any(|it| matches!(it, SessionRecord::Batch(..))));
    world.heal();
    assert_eq!(world.receive_numbers(0, &link), all_of(0..1));
}
