//! Agents of the first release, which skip the question about the pace and so have no vote.
//!
//! A probe goes with the first questions to a member. One that answers only those is such an agent.

use alloc::collections::BTreeMap;
use core::net::SocketAddr;

/// Maximum number of members remembered as not supporting flow control. When full, all are
/// forgotten.
const MEMBERS_MAX: usize = 512;
/// Rounds for which an agent without flow control support is not polled: ten minutes, in which it
/// may be upgraded.
const SKIP_ROUNDS: u32 = 6000;
/// The counts of answered and ignored flow control requests are halved when their sum reaches this.
const QUESTIONS_MAX: usize = 64;

#[derive(Debug, Default)]
pub(super) struct NonVoters {
    /// Members that ignored a flow control request, with the round from which to ask again; `None`
    /// after only one request, which may have been lost.
    members: BTreeMap<SocketAddr, Option<u32>>,
    /// The number of recent flow control requests that were answered; `skipped` counts those
    /// ignored or not sent.
    answered: usize,
    skipped: usize,
}

impl NonVoters {
    /// Whether to skip polling `member` because it does not support flow control. A skip is
    /// counted.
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

    /// Records that `member` answered the liveness probe but ignored the flow control request, as
    /// the first release does.
    pub(super) fn on_skipped(&mut self, member: SocketAddr, round: u32) {
        let is_repeated = self.members.remove(&member) == Some(None);
        if self.members.len() >= MEMBERS_MAX {
            self.members.clear();
        }
        self.members.insert(member, is_repeated.then_some(round + SKIP_ROUNDS));
        self.count(false);
    }

    /// Whether over two thirds of the sampled receivers do not support flow control.
    pub(super) const fn are_most(&self) -> bool {
        self.skipped > 2 * self.answered
    }

    /// Whether the answers so far show that all receivers support flow control.
    pub(super) const fn are_absent(&self) -> bool {
        self.answered > 0 && self.skipped == 0
    }

    /// Estimates how many of `subscribers` receivers answer flow control requests.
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
