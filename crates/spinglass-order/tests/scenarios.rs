//! One behaviour at a time, in the world of `world`.

use std::time::Duration;

use spinglass_order::entry::{ElectionCertificate, Entry, Kind, Slice};
use spinglass_order::message::{Append, Body, Held, Intent, Join, Message, Vote, VoteRequest};
use spinglass_order::{
    Incarnation, Index, Input, Keep, Member, MemberId, MemberIncarnation, MemberIndex, Notice,
    Reach, Reject, Settings, Signature, Term,
};

use crate::world::World;

const MS: Duration = Duration::from_millis(1);

/// Starts a simulated group of `nodes` members, and runs it until it has formed and they publish at
/// random times.
fn group(nodes: usize, founders: u8) -> World {
    let mut world = World::new(1, nodes, founders, Settings::lan());
    world.run(4_000 * MS);
    world.chatter = 30;
    world.run(4_000 * MS);
    world
}

fn sequencer(world: &World) -> usize {
    let is_one = |node: &&crate::world::Node| node.is_up && node.member.protocol().is_sequencer();
    let epoch = |node: &&crate::world::Node| node.member.protocol().latest().opened.0;
    let found = world.nodes.iter().filter(is_one).max_by_key(epoch).expect("a leader exists").id;
    world.nodes.iter().position(|node| node.id == found).expect("the leader is a node")
}

fn settle(world: &mut World) {
    world.chatter = 0;
    world.run(3_000 * MS);
    world.check_whole();
}

/// Publishes a packet from `sender`, and returns the simulated time until all live nodes have
/// delivered it.
fn time_to_order(world: &mut World, sender: usize) -> Duration {
    world.chatter = 0;
    let start = world.now;
    let id = world.nodes[sender].id;
    let next = world.nodes[sender].app.next.get(&id).copied().unwrap_or(0);
    world.publish(sender);
    let has_it = |world: &World| {
        let mut live = world.nodes.iter().filter(|node| node.is_awake(world.now) && !node.is_lent);
        live.all(|node| node.app.next.get(&id).is_some_and(|it| *it > next))
    };
    while !has_it(world) {
        world.run(MS);
        assert!(world.now - start < 60_000 * MS, "it is never delivered");
    }
    world.now - start
}

#[test]
fn founders_and_later_members_agree_on_the_message_order() {
    for (nodes, founders) in [(1, 1), (2, 2), (3, 3), (7, 3)] {
        let mut world = group(nodes, founders);
        settle(&mut world);
        let keepers = world.nodes[0].member.protocol().latest().keepers().count();
        assert_eq!(keepers, [1, 2, 3, 3, 5, 5, 5][nodes - 1]);
    }
}

#[test]
fn a_message_is_ordered_within_15_ms_in_a_healthy_group() {
    let mut world = group(5, 3);
    settle(&mut world);
    let time = time_to_order(&mut world, 4);
    assert!(time < 15 * MS, "{time:?}");
}

/// Packets must be batched, because one log entry per packet would cost the members more than the
/// packets themselves.
#[test]
fn packets_arriving_within_one_pacing_interval_share_a_log_entry() {
    let mut world = group(5, 3);
    settle(&mut world);
    let last = |world: &World| world.nodes[0].member.protocol().latest().at.index.0;
    let before = last(&world);
    for _ in 0..200 {
        world.publish(4);
        world.run(MS / 10);
    }
    settle(&mut world);
    assert!((1..40).contains(&(last(&world) - before)), "{}", last(&world) - before);
}

/// A member must not fetch packets that are only slightly late, because that would use up bandwidth
/// that their sender needs for new messages.
#[test]
fn a_member_does_not_fetch_payloads_that_arrive_shortly_after_their_log_entry() {
    let mut world = group(5, 3);
    settle(&mut world);
    world.nodes[3].packet_delay = 30 * MS;
    let before = world.nodes[3].fetches;
    for _ in 0..1_000 {
        world.publish(4);
        world.run(5 * MS);
    }
    settle(&mut world);
    assert_eq!(world.nodes[3].fetches, before);
}

#[test]
fn ordering_resumes_within_a_second_after_the_leader_crashes() {
    for sender in 0..5 {
        let mut world = group(5, 3);
        let dead = sequencer(&world);
        world.crash(dead);
        let time = time_to_order(&mut world, if sender == dead { (dead + 1) % 5 } else { sender });
        assert!(time < 1_000 * MS, "{time:?}");
    }
}

#[test]
fn a_leader_that_cannot_send_is_replaced_but_stays_a_member() {
    let mut world = group(5, 3);
    let mute = sequencer(&world);
    world.network.mute[mute] = true;
    world.run(2_000 * MS);
    assert_ne!(sequencer(&world), mute);
    world.network.heal();
    world.run(3_000 * MS);
    settle(&mut world);
    assert_eq!(world.nodes[mute].outs, 0, "slowness is no reason to leave a member out");
}

/// An entry of an earlier term is not safe just because a majority holds it: a voter with an entry
/// of an intermediate term could still overwrite it (Raft, figure 8).
#[test]
fn an_entry_of_an_earlier_term_commits_only_with_one_of_the_current_term() {
    let mut world = group(3, 3);
    settle(&mut world);
    let first = sequencer(&world);
    world.network.parts[first] = 1;
    world.publish(first);
    world.run(20 * MS);
    let (now, keeper) = (world.now, world.nodes[(first + 1) % 3].id);
    let attempt = world.nodes[first].member.protocol().latest().member(keeper).unwrap().attempt;
    let member = &mut world.nodes[first].member;
    let (roster, settled) = (member.protocol().latest().clone(), member.protocol().committed());
    let (old, claimer) = (roster.at.index, member.protocol().own());
    assert!(old > settled);
    let mut receive = |body: Body| {
        let message = Message { generation: roster.generation, body };
        let input = Input::Message { from: keeper, message, signature: Signature::default() };
        member.handle(now, input).unwrap();
        member.protocol().committed()
    };
    let held = |epoch, index| Body::Held(Held { epoch, attempt, index, settled });
    let (between, epoch) = (Term(roster.opened.0.0 + 1), Term(roster.opened.0.0 + 2));
    receive(held(between, Index(0)));
    for intent in [Intent::Ask, Intent::Lead] {
        receive(Body::Grant(Vote { epoch, view: roster.view, claimer, intent }));
    }
    assert_eq!(receive(held(epoch, old)), settled);
    assert_eq!(receive(held(epoch, Index(old.0 + 1))), Index(old.0 + 1));
}

#[test]
fn a_partitioned_minority_reports_that_it_is_paused() {
    let mut world = group(5, 5);
    world.network.parts = vec![0, 0, 1, 1, 1];
    world.run(6_000 * MS);
    let paused: Vec<bool> = world.nodes.iter().map(|node| node.is_paused).collect();
    assert_eq!(paused, [true, true, false, false, false]);
    let [minority, majority] = [0, 2].map(|node| world.nodes[node].app.at);
    assert!(minority < majority);
    world.network.heal();
    world.run(5_000 * MS);
    settle(&mut world);
}

#[test]
fn a_member_that_sleeps_long_catches_up_by_state_transfer() {
    let mut world = World::new(3, 5, 3, Settings { log_entries_max: 20, ..Settings::lan() });
    world.run(4_000 * MS);
    world.chatter = 50;
    world.nodes[4].asleep_until = world.now + 5_000 * MS;
    world.run(5_000 * MS);
    let before = world.nodes[4].app.at;
    world.run(5_000 * MS);
    assert!(world.nodes[4].app.at > before);
    assert_eq!(world.nodes[4].outs, 0);
    settle(&mut world);
}

#[test]
fn the_leader_and_another_member_can_leave_gracefully_and_rejoin() {
    let mut world = group(4, 3);
    for left in [sequencer(&world), 3] {
        world.input(left, Input::Leave);
        let was_out = world.nodes[left].outs;
        world.run(1_500 * MS);
        assert!(world.nodes[left].outs > was_out);
    }
    // Both have joined again by now.
    world.run(4_000 * MS);
    settle(&mut world);
}

#[test]
fn ordering_continues_if_one_of_three_voters_leaves_just_after_another_crashed() {
    for (dead, leaves) in [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)] {
        let mut world = group(3, 3);
        world.crash(dead);
        world.input(leaves, Input::Leave);
        let (start, was_out) = (world.now, world.nodes[leaves].outs);
        while world.nodes[leaves].outs == was_out {
            world.run(MS);
            assert!(world.now - start < 3_000 * MS, "{leaves} can't leave after {dead} died");
        }
        world.crash(leaves);
        assert!(time_to_order(&mut world, 3 - dead - leaves) < 1_500 * MS);
    }
}

#[test]
fn ordering_continues_if_one_of_three_voters_turns_ineligible_just_after_another_crashed() {
    for (dead, barred) in [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)] {
        let mut world = group(3, 3);
        world.crash(dead);
        world.bar(barred, true);
        world.run(1_000 * MS);
        assert!(time_to_order(&mut world, 3 - dead - barred) < 1_500 * MS, "{dead}, {barred}");
    }
}

#[test]
fn ordering_continues_if_one_of_two_voters_crashes_before_its_leave_commits() {
    let mut world = group(2, 2);
    let stays = sequencer(&world);
    world.input(1 - stays, Input::Leave);
    while keepers(&world).len() == 2 {
        world.run(MS / 20);
    }
    world.crash(1 - stays);
    assert!(time_to_order(&mut world, stays) < 5_000 * MS);
}

#[test]
fn a_group_of_five_survives_successive_crashes_down_to_two_members() {
    let mut world = group(5, 5);
    for left in (2..5).rev() {
        let dead = (0..5).rfind(|node| world.nodes[*node].is_up).expect("two are left");
        world.crash(dead);
        world.run(6_000 * MS);
        let members = world.nodes[0].app.members.len();
        assert_eq!(members, left);
    }
    settle(&mut world);
}

#[test]
fn survivors_of_a_lost_quorum_recover_the_group_in_a_new_generation() {
    let mut world = group(3, 3);
    world.crash(0);
    world.crash(1);
    world.run(8_000 * MS);
    assert!(world.nodes[2].is_paused);
    let before = world.nodes[2].app.clone();
    world.input(2, Input::Recall);
    world.run(1_000 * MS);
    let own = world.nodes[2].id;
    let expected = Notice::Survivors { lives: vec![own], members: 3, is_complete: false };
    assert_eq!(world.nodes[2].notices.last(), Some(&expected));
    world.input(2, Input::Recover);
    let time = time_to_order(&mut world, 2);
    assert!(time < 100 * MS, "{time:?}");
    let after = &world.nodes[2].app;
    assert_eq!((before.generation.number, after.generation.number), (1, 2));
    assert!(after.at > before.at);
    world.restart(0);
    world.restart(1);
    world.run(8_000 * MS);
    settle(&mut world);
}

/// A group of two has no quorum to change its voters once one member is lost, so an administrator
/// must force a recovery.
#[test]
fn the_survivor_of_a_pair_recovers_the_group_without_loss() {
    let mut world = group(2, 2);
    assert_eq!(world.nodes[1].member.protocol().spare_keepers(), 0);
    world.crash(0);
    world.run(8_000 * MS);
    assert!(world.nodes[1].is_paused);
    world.input(1, Input::Recall);
    world.run(1_000 * MS);
    let own = world.nodes[1].id;
    let expected = Notice::Survivors { lives: vec![own], members: 2, is_complete: true };
    assert_eq!(world.nodes[1].notices.last(), Some(&expected));
    let before = world.nodes[1].app.at;
    world.input(1, Input::Recover);
    assert!(time_to_order(&mut world, 1) < 100 * MS);
    assert!(world.nodes[1].app.at > before);
    world.restart(0);
    world.run(8_000 * MS);
    settle(&mut world);
}

#[test]
fn a_partitioned_pair_merges_again_after_one_side_recovered_the_group() {
    let mut world = group(2, 2);
    world.network.parts = vec![0, 1];
    world.run(8_000 * MS);
    assert!(world.nodes[0].is_paused && world.nodes[1].is_paused);
    world.input(1, Input::Recall);
    world.run(1_000 * MS);
    world.input(1, Input::Recover);
    world.run(2_000 * MS);
    assert!(!world.nodes[1].is_paused);
    world.network.heal();
    world.run(8_000 * MS);
    settle(&mut world);
}

#[test]
fn a_pair_with_a_witness_survives_the_loss_of_one_member() {
    let mut world = World::new(4, 3, 2, Settings::lan());
    world.nodes[2].is_lent = true;
    // It joins again as what it is.
    world.input(2, Input::Leave);
    world.chatter = 30;
    world.run(8_000 * MS);
    for dead in [0, 1] {
        let left = &world.nodes[1 - dead];
        assert_eq!(left.member.protocol().spare_keepers(), 1);
        assert_eq!(left.app.members.len(), 2, "the lent keeper is no member");
        world.crash(dead);
        assert!(time_to_order(&mut world, 1 - dead) < 1_500 * MS);
        world.restart(dead);
        world.chatter = 30;
        world.run(15_000 * MS);
    }
    settle(&mut world);
}

/// The indices of the nodes that are voting replicas (keepers) in the leader's latest view.
fn keepers(world: &World) -> Vec<usize> {
    let roster = world.nodes[sequencer(world)].member.protocol().latest();
    (0..world.nodes.len()).filter(|node| roster.is_keeper(world.nodes[*node].id)).collect()
}

#[test]
fn voters_that_become_ineligible_are_replaced_without_expelling_any_member() {
    let mut world = group(8, 3);
    for allowed in [5..8, 0..1, 2..7] {
        for node in 0..8 {
            world.bar(node, !allowed.contains(&node));
        }
        world.run(15_000 * MS);
        assert_eq!(keepers(&world), allowed.collect::<Vec<_>>());
    }
    for (at, node) in (0..8).flat_map(|at| (0..8).map(move |node| (at, node))) {
        world.input(at, Input::Barred(world.nodes[node].id.member, true));
    }
    world.run(5_000 * MS);
    assert_eq!(keepers(&world), [2, 3, 4, 5, 6], "nobody may take their places");
    settle(&mut world);
    assert!(world.nodes.iter().all(|node| node.outs == 0));
}

#[test]
fn a_voter_removed_by_an_uncommitted_view_can_still_be_a_candidate() {
    let mut world = group(3, 3);
    let old = sequencer(&world);
    let [dies, dropped] = [(old + 1) % 3, (old + 2) % 3];
    // Cut off after its roll call, the sequencer writes a view without one keeper. The others go
    // on without it.
    world.input(old, Input::Barred(world.nodes[dropped].id.member, true));
    world.run(20 * MS);
    world.network.parts[old] = 1;
    world.run(1_500 * MS);
    assert!(!world.nodes[old].member.protocol().latest().is_keeper(world.nodes[dropped].id));
    world.crash(dies);
    world.input(old, Input::Barred(world.nodes[dropped].id.member, false));
    world.run(5_000 * MS);
    world.network.heal();
    assert!(time_to_order(&mut world, dropped) < 5_000 * MS);
}

#[test]
fn a_member_barred_from_voting_cannot_bootstrap_a_group_with_others() {
    let mut world = World::new(1, 2, 0, Settings::lan());
    let (first, now) = (world.nodes[0].id, world.now);
    // Only the second one heeds the rules.
    world.nodes[1].member.handle(now, Input::Barred(first.member, true)).unwrap();
    for node in 0..2 {
        world.input(node, Input::Join(Join { founders: 2, ..Join::default() }));
    }
    world.run(5_000 * MS);
    assert!(world.nodes.iter().all(|node| node.app.view == 0));
}

#[test]
fn a_group_with_persistent_logs_survives_a_simultaneous_crash_of_all_members() {
    let settings = Settings { keep: Keep::Log, ..Settings::lan() };
    let mut world = World::new(6, 5, 3, settings);
    world.chatter = 50;
    for _ in 0..4 {
        world.run(6_000 * MS);
        let before = world.nodes.iter().map(|node| node.app.at).max().unwrap();
        for node in 0..5 {
            world.crash(node);
        }
        for node in 0..5 {
            world.restart(node);
        }
        world.run(8_000 * MS);
        assert!(world.nodes.iter().all(|node| node.app.at > before && node.outs == 0));
    }
    settle(&mut world);
}

/// The founders restart at random times, which could create two groups if they did not persist
/// their votes.
#[test]
fn founders_that_restart_during_bootstrap_create_only_one_group() {
    for seed in spinglass_testbed::sweep(0..5, 0..40) {
        let settings = Settings { keep: Keep::Promises, ..Settings::lan() };
        let mut world = World::new(seed, 3, 3, settings);
        for _ in 0..10 {
            let time = world.plan.below(400) as u32;
            world.run(time * MS);
            let node = world.plan.below(3) as usize;
            if world.may_crash(node) {
                world.crash(node);
                world.restart(node);
            }
        }
        world.run(10_000 * MS);
        settle(&mut world);
    }
}

/// After a restart without a log, a founder cannot know whether the old group is still running, so
/// it must not create a new one.
#[test]
fn initial_members_that_all_lost_their_state_do_not_bootstrap_a_second_group() {
    let settings = Settings { keep: Keep::Promises, ..Settings::lan() };
    let mut world = World::new(3, 3, 3, settings);
    world.run(5_000 * MS);
    assert!(world.nodes.iter().all(|node| node.app.view > 0));
    for node in 0..3 {
        world.crash(node);
    }
    for node in 0..3 {
        world.restart(node);
    }
    world.run(15_000 * MS);
    assert!(world.nodes.iter().all(|node| node.app.view == 0));
    assert!(world.nodes[0].notices.contains(&Notice::Unanswered));
}

#[test]
fn a_delayed_join_request_does_not_readmit_a_former_member() {
    let mut world = group(4, 3);
    settle(&mut world);
    let leaver = (0..4).rfind(|node| *node != sequencer(&world)).unwrap();
    let id = world.nodes[leaver].id;
    world.input(leaver, Input::Leave);
    while world.nodes[leaver].outs == 0 {
        world.run(MS);
    }
    world.crash(leaver);
    world.run(1_000 * MS);
    let first = sequencer(&world);
    let generation = world.nodes[first].member.protocol().latest().generation;
    let message = Message { generation, body: Body::Join(Join::default()) };
    let input = Input::Message { from: id, message, signature: Signature::default() };
    world.input(first, input);
    world.run(500 * MS);
    assert!(world.nodes[first].member.protocol().latest().member(id).is_none());
}

#[test]
fn no_group_is_bootstrapped_if_the_expected_number_of_initial_members_is_wrong() {
    let mut world = World::new(5, 3, 0, Settings::lan());
    for node in 0..3 {
        world.input(node, Input::Join(Join { founders: 2, ..Join::default() }));
    }
    world.run(5_000 * MS);
    assert!(world.nodes.iter().all(|node| node.app.view == 0));
    let theirs = 3;
    assert!(world.nodes[0].notices.contains(&Notice::OtherFounders { theirs }));
}

/// A non-voting member sends forged appends, vote requests and votes under its own valid identity.
#[test]
fn appends_vote_requests_and_votes_from_a_malicious_non_voter_are_rejected() {
    let mut world = group(4, 3);
    settle(&mut world);
    let keeper = (sequencer(&world) + 1) % 3;
    let insider = world.nodes[3].id;
    let roster = world.nodes[keeper].member.protocol().latest().clone();
    assert!(!roster.is_keeper(insider));
    let epoch = Term(roster.opened.0.0 + 1_000);
    let now = world.now;
    let mut refuse = |body: Body, reject: Reject| {
        let message = Message { generation: roster.generation, body };
        let signature = Signature::default();
        let input = Input::Message { from: insider, message, signature };
        assert_eq!(world.nodes[keeper].member.handle(now, input), Err(reject));
    };
    let entry = Entry { epoch, kind: Kind::Run { seat: MemberIndex(3), until: 1 << 40 } };
    let slice = |entries| Slice { before: roster.at, entries };
    let append = |entries| Append { epoch, settled: Index(1 << 40), slice: slice(entries) };
    refuse(Body::Append(append(vec![entry.clone()])), Reject::Unwarranted);
    let (generation, view) = (roster.generation, roster.view);
    let (intent, claimer) = (Intent::Lead, insider);
    let certificate = ElectionCertificate { generation, view, intent, claimer, grants: Vec::new() };
    let opened = Entry { epoch, kind: Kind::Opened(certificate) };
    refuse(Body::Append(append(vec![opened, entry])), Reject::Unwarranted);
    let last = Reach { epoch, index: Index(1 << 40) };
    refuse(Body::Claim(VoteRequest { epoch, view, last, intent }), Reject::Stranger);
    refuse(Body::Grant(Vote { epoch, view, claimer, intent }), Reject::Unasked);
    settle(&mut world);
}

#[test]
fn a_member_rejects_a_message_from_itself() {
    let own = MemberIncarnation { member: MemberId([1; 16]), incarnation: Incarnation(1) };
    let mut member = Member::new(own, Settings::lan(), 1);
    let message = Message { generation: Default::default(), body: Body::Leave };
    let input = Input::Message { from: own, message, signature: Signature::default() };
    assert_eq!(member.handle(Duration::ZERO, input), Err(Reject::Unasked));
}

#[test]
fn many_waiting_members_slow_down_their_join_requests() {
    let id = |it: usize| MemberIncarnation {
        member: MemberId([it as u8; 16]),
        incarnation: Incarnation(1),
    };
    let mut all: Vec<_> =
        (0..100).map(|it| Member::new(id(it), Settings::lan(), it as u64)).collect();
    for it in &mut all {
        it.handle(Duration::ZERO, Input::Join(Join::default())).unwrap();
    }
    let mut asked = [0; 100];
    for (now, at) in (0..1000).flat_map(|step| (0..100).map(move |at| (step * 10 * MS, at))) {
        all[at].handle_timeout(now);
        while let Some((_, message)) = all[at].poll_message() {
            asked[at] += 1;
            for other in &mut all {
                let (message, signature) = (message.clone(), Signature::default());
                let _ = other.handle(now, Input::Message { from: id(at), message, signature });
            }
        }
    }
    // One alone asks 40 times.
    assert!(asked.iter().all(|it| *it >= 2) && asked.iter().sum::<u32>() < 500, "{asked:?}");
}

#[test]
fn many_learners_catch_up_from_a_few_shared_snapshots() {
    let mut world = group(5, 3);
    settle(&mut world);
    let (view, states) = (world.nodes[0].app.view, world.states_made());
    let count = spinglass_testbed::sample_or_full(150, 1_000);
    let followers: Vec<usize> = (0..count).map(|_| world.add_follower()).collect();
    world.chatter = 10;
    world.run(4_000 * MS);
    assert!(followers.iter().all(|node| world.nodes[*node].app.view == view));
    assert!(world.states_made() - states <= 15, "{}", world.states_made() - states);
    world.chatter = 0;
    world.run(1_000 * MS);
    world.check_whole();
    assert_eq!(world.nodes[0].app.view, view, "the group knows nothing of them");
}

#[test]
fn a_learner_becomes_a_member_without_another_state_transfer() {
    let mut world = group(3, 3);
    let follower = world.add_follower();
    settle(&mut world);
    world.promote(follower);
    assert!(time_to_order(&mut world, follower) < 500 * MS);
    settle(&mut world);
    assert_eq!((world.nodes[follower].outs, world.nodes[0].app.members.len()), (0, 4));
}

/// Runs in steps that are shorter than a message takes, until a condition holds or 2 s have passed.
fn run_until(world: &mut World, holds: impl Fn(&World) -> bool) -> bool {
    (0..40_000).any(|_| {
        world.run(MS / 20);
        holds(world)
    })
}

/// A member that has voted must not acknowledge the leader of an earlier term. Otherwise both the
/// old and the new leader could commit with its acknowledgments.
#[test]
fn a_member_unaware_of_its_promotion_to_voter_still_honours_the_vote_it_cast() {
    fn protocol(world: &World, node: usize) -> &spinglass_order::Protocol {
        world.nodes[node].member.protocol()
    }
    let isolate = |world: &mut World, node: usize| {
        world.network.heal();
        world.network.parts[node] = 1;
    };
    let (world, voter) = (&mut World::new(1, 3, 2, Settings::lan()), 2);
    world.bar(voter, true);
    world.run(6_000 * MS);
    let old = sequencer(world);
    let new = 1 - old;
    isolate(world, voter);
    world.bar(voter, false);
    assert!(run_until(world, |it| protocol(it, new).delivered().keepers().count() == 3));
    assert_eq!(protocol(world, voter).latest().keepers().count(), 2);

    // The other two elect a new leader, which is cut off before it can announce its term.
    isolate(world, old);
    world.publish(new);
    world.voted_for = None;
    let term = protocol(world, old).latest().opened.0;
    assert!(run_until(world, |it| it.voted_for.is_some()));
    let new = world.nodes.iter().position(|node| Some(node.id) == world.voted_for).unwrap();
    isolate(world, new);
    assert!(run_until(world, |it| protocol(it, new).is_sequencer()));

    let at = protocol(world, old).committed();
    world.publish(old);
    run_until(world, |it| protocol(it, old).committed() > at);
    let is_reelected = protocol(world, old).latest().opened.0 > term;
    assert!(is_reelected || protocol(world, old).committed() == at, "a deposed leader commits");
    world.network.heal();
    world.run(5_000 * MS);
    settle(world);
}
