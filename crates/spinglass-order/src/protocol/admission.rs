//! Lets the leader's host decide which packets are ordered. The others are skipped, like lost ones.
//!
//! A decision holds for one term, so a later leader decides again about what is not in its log.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use super::election::Role;
use super::{Outbox, Protocol};
use crate::ids::{MemberIncarnation, Packets};
use crate::roster::Member;
use crate::streams::Next;

impl Protocol {
    pub(crate) const fn require_admission(&mut self) {
        self.requires_admission = true;
    }

    /// Each member's next packets that have arrived at this leader and await a decision.
    pub(crate) fn undecided(&self) -> Vec<(MemberIncarnation, Packets)> {
        let undecided = |member: &Member| {
            let decided = self.admitted(member.sender()).and_then(VecDeque::back);
            let from = decided.map_or(0, |it| it.until).max(member.next);
            let Next::Run(until) = self.streams.next(member.sender(), from)? else { return None };
            Some((member.sender(), Packets { from, until }))
        };
        let decides = self.requires_admission && self.is_sequencer();
        self.replica.latest().members.iter().take_while(|_| decides).filter_map(undecided).collect()
    }

    /// Orders `packets`, which may be empty, and skips the undecided ones before them.
    pub(crate) fn admit(&mut self, sender: MemberIncarnation, packets: Packets, out: &mut Outbox) {
        let Role::Sequencer(sequencer) = &mut self.role else { return };
        sequencer.admitted.retain(|sender, ranges| {
            let member = self.replica.latest().members.iter().find(|it| it.sender() == *sender);
            ranges.retain(|range| member.is_some_and(|member| range.until > member.next));
            !ranges.is_empty()
        });
        let ranges = sequencer.admitted.entry(sender).or_default();
        match ranges.back_mut().filter(|last| last.until == packets.from) {
            Some(last) => last.until = packets.until,
            None => ranges.push_back(packets),
        }
        self.work(out);
    }

    /// The leader's next entry for a member's packets; `None` if none has arrived and is decided.
    pub(super) fn next_entry(&self, member: &Member) -> Option<Next> {
        let arrived = self.streams.next(member.sender(), member.next)?;
        let (Next::Run(until), true) = (arrived, self.requires_admission) else {
            return Some(arrived);
        };
        let range = self.admitted(member.sender())?.iter().find(|it| it.until > member.next)?;
        Some(if member.next < range.from {
            Next::Skip(until.min(range.from))
        } else {
            Next::Run(until.min(range.until))
        })
    }

    fn admitted(&self, sender: MemberIncarnation) -> Option<&VecDeque<Packets>> {
        let Role::Sequencer(sequencer) = &self.role else { return None };
        sequencer.admitted.get(&sender)
    }
}
