//! A vote binds a member whose status as a keeper changes. The tests choose which messages arrive
//! and which timers fire; all messages are the members' own.

use std::time::Duration;

use spinglass_order::message::{Body, Message, To};
use spinglass_order::{Input, Notice, Outbox, Packets, Protocol, Settings, Signature, Timer};

use crate::world::World;

const A: usize = 0;
const B: usize = 1;
const C: usize = 2;
const D: usize = 3;
const VOTER: usize = 4;

struct Group {
    members: Vec<Protocol>,
    /// Messages in flight, with sender and receiver.
    sent: Vec<(usize, usize, Message)>,
}

impl Group {
    /// Creates a group of four voting replicas (keepers) in which only the leader `A` has the log
    /// entry that promotes `VOTER` to be the fifth.
    fn promoting() -> Self {
        let mut world = World::new(1, 5, 3, Settings::lan());
        let roster = (0..200_000).find_map(|_| {
            world.run(Duration::from_micros(50));
            let mut rosters = world.nodes.iter().map(|node| node.member.protocol().latest());
            rosters.find(|it| it.keepers().count() == 5).cloned()
        });
        let former = roster.expect("a fifth keeper").outgoing;
        let mut members: Vec<_> =
            world.nodes.iter().map(|node| node.member.protocol().clone()).collect();
        members.sort_by_key(|it| (!it.is_sequencer(), !former.contains(&it.own())));
        Self { members, sent: Vec::new() }
    }

    fn input(&mut self, node: usize, input: Input) {
        let mut out = Outbox::default();
        // Refusals are part of the protocol.
        let _ = self.members[node].handle(input, &mut out);
        self.members[node].check_invariants();
        for (to, message) in out.messages {
            for (other, member) in self.members.iter().enumerate() {
                if to == To::All || to == To::One(member.own()) {
                    self.sent.push((node, other, message.clone()));
                }
            }
        }
    }

    /// Loses all messages in flight, and fires a timer.
    fn fire(&mut self, node: usize, timer: Timer) {
        self.sent.clear();
        self.input(node, Input::Timer(timer));
    }

    fn deliver(&mut self, from: usize, to: usize) {
        let due: Vec<_> = self.sent.extract_if(.., |it| (it.0, it.1) == (from, to)).collect();
        let (from, signature) = (self.members[from].own(), Signature::default());
        for (_, _, message) in due {
            self.input(to, Input::Message { from, message, signature });
        }
    }

    fn round_trip(&mut self, from: usize, others: &[usize]) {
        for other in others {
            self.deliver(from, *other);
        }
        for other in others {
            self.deliver(*other, from);
        }
    }

    /// Makes `candidate` the leader through a pre-vote and a vote among `voters`, without
    /// announcing the result.
    fn elect(&mut self, candidate: usize, voters: [usize; 2]) {
        for node in voters.into_iter().chain([candidate]) {
            self.fire(node, Timer::Trust);
        }
        self.fire(candidate, Timer::Claim);
        for _ in 0..2 {
            self.round_trip(candidate, &voters);
        }
        assert!(self.members[candidate].is_sequencer());
    }

    fn is_keeper(&self, node: usize) -> bool {
        self.members[node].latest().is_keeper(self.members[node].own())
    }

    /// Creates a group in which the log entry that made `VOTER` a voter is overwritten. `B`, `A`
    /// and `C` are elected in turn; `VOTER` votes for `C`, then fetches `B`'s log, which lacks that
    /// entry.
    fn with_overwritten_promotion() -> Self {
        let mut it = Self::promoting();
        it.fire(A, Timer::Beat);
        it.deliver(A, VOTER);
        it.elect(B, [C, D]);
        // `A` steps down, and `C` fetches the promotion.
        it.fire(A, Timer::Beat);
        for _ in 0..4 {
            it.round_trip(A, &[C]);
            it.input(C, Input::Timer(Timer::Want));
        }
        it.elect(A, [C, D]);
        it.elect(C, [D, VOTER]);
        assert!(it.is_keeper(VOTER));
        it.fire(A, Timer::Beat);
        it.deliver(A, VOTER);
        for _ in 0..4 {
            it.fire(VOTER, Timer::Want);
            it.round_trip(VOTER, &[B]);
        }
        assert!(!it.is_keeper(VOTER));
        it
    }
}

#[test]
fn a_member_stops_requesting_log_entries_once_it_becomes_leader() {
    let asks = |it: &Group| it.sent.iter().any(|(_, _, it)| matches!(it.body, Body::Want { .. }));
    let mut it = Group::promoting();
    it.fire(A, Timer::Beat);
    it.deliver(A, VOTER);
    it.fire(VOTER, Timer::Trust);
    it.fire(VOTER, Timer::Claim);
    it.deliver(VOTER, B);
    it.fire(B, Timer::Want);
    assert!(asks(&it), "the candidate has a later view");
    it.elect(B, [C, D]);
    it.fire(B, Timer::Want);
    assert!(!asks(&it));
}

#[test]
fn a_deposed_leader_cannot_commit_through_a_voter_whose_promotion_was_overwritten() {
    let mut group = Group::with_overwritten_promotion();
    let before = group.members[A].committed();
    group.fire(A, Timer::Beat);
    group.round_trip(A, &[B, VOTER]);
    assert!(group.is_keeper(VOTER));
    assert_eq!(group.members[A].committed(), before, "a deposed leader commits");

    group.elect(A, [B, VOTER]);
    group.round_trip(A, &[B, VOTER]);
    assert!(group.members[A].committed() > before);
}

#[test]
fn a_member_that_returned_to_an_earlier_term_does_not_vote_twice() {
    for (candidate, other) in [(B, VOTER), (VOTER, B)] {
        let mut group = Group::with_overwritten_promotion();
        let taken = group.members[C].latest().opened.0;
        group.fire(A, Timer::Beat);
        for node in [B, VOTER] {
            group.deliver(A, node);
            group.input(node, Input::Timer(Timer::Trust));
        }
        group.fire(candidate, Timer::Claim);
        group.deliver(candidate, other);
        assert!(group.sent.iter().any(|it| it.0 == VOTER));
        for (_, _, message) in group.sent.iter().filter(|it| it.0 == VOTER) {
            match message.body {
                Body::Claim(request) => assert!(request.epoch > taken),
                Body::Grant(vote) => assert!(vote.epoch > taken),
                _ => (),
            }
        }
    }
}

/// A candidate must retry a failed packet fetch by itself, since there is no leader to prompt it.
/// Otherwise a voter that has those packets would never vote for it.
#[test]
fn a_candidate_asks_again_for_packets_that_it_could_not_fetch() {
    let mut group = Group::promoting();
    let (sender, packets) = (group.members[A].own(), Packets { from: 0, until: 1 });
    group.input(A, Input::Arrived { sender, until: packets.until });
    group.fire(A, Timer::Pace);
    group.fire(A, Timer::Beat);
    group.deliver(A, B);
    let mut asks_after = |input| {
        let mut out = Outbox::default();
        group.members[B].handle(input, &mut out).unwrap();
        out.notices.contains(&Notice::PacketsWanted { sender, packets })
    };
    assert!(asks_after(Input::Lost { sender, packets }));
    assert!(!asks_after(Input::Unfetched { sender, packets }));
    asks_after(Input::Timer(Timer::Trust));
    assert!(asks_after(Input::Timer(Timer::Claim)));
}
