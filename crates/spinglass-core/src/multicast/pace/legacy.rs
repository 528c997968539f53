//! Agents of the first release, which skip the question about the pace and so have no vote.
//!
//! A probe goes with the first questions to a member. One that answers only those is such an agent.

use alloc::collections::BTreeMap;
use core::net::SocketAddr;

/// Members that are remembered. When full, all are forgotten.
const MEMBERS_MAX: usize = 512;
/// Rounds for which such an agent is not asked: ten minutes, in which it may be upgraded.
const SKIP_ROUNDS: u32 = 6000;
/// The number of questions that count with their full weight.
const QUESTIONS_MAX: usize = 64;

#[derive(Debug, Default)]
pub(super) struct NonVoters {
    /// The round from which each is asked again. One skipped question may only have been lost.
    members: BTreeMap<SocketAddr, Option<u32>>,
    /// Recent questions that were answered, and that were skipped or not sent.
    answered: usize,
    skipped: usize,
}

impl NonVoters {
    /// Whether a member that was drawn is not to be asked.
    pub(super) fn skips(&mut self, member: SocketAddr, round: u32) -> bool {
        let skips = self.members.get(&member).is_some_and(|until| Some(round) < *until);
        if skips {
            self.count(false);
        }
        skips
    }

    pub(super) fn on_report(&mut self, member: SocketAddr) {
        self.members.remove(&member);
        self.count(true);
    }

    /// Notes that a member has answered the probe, and not the question.
    pub(super) fn on_skipped(&mut self, member: SocketAddr, round: u32) {
        let is_repeated = self.members.remove(&member) == Some(None);
        if self.members.len() >= MEMBERS_MAX {
            self.members.clear();
        }
        self.members.insert(member, is_repeated.then_some(round + SKIP_ROUNDS));
        self.count(false);
    }

    /// Whether non-voters are two thirds of the members that were drawn.
    pub(super) const fn are_most(&self) -> bool {
        self.skipped > 2 * self.answered
    }

    /// Whether the answers so far show that there are none.
    pub(super) const fn are_absent(&self) -> bool {
        self.answered > 0 && self.skipped == 0
    }

    /// The estimated number of voters among so many subscribers.
    pub(super) fn voters(&self, subscribers: usize) -> usize {
        subscribers.saturating_mul(self.answered.max(1)) / (self.answered + self.skipped).max(1)
    }

    const fn count(&mut self, is_answered: bool) {
        if self.answered + self.skipped >= QUESTIONS_MAX {
            (self.answered, self.skipped) = (self.answered / 2, self.skipped / 2);
        }
        *(if is_answered { &mut self.answered } else { &mut self.skipped }) += 1;
    }
}
