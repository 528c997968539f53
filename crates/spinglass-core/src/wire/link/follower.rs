//! The change to the next key where no directive starts it: in groups without certificates, whose
//! members are given files with the next key one by one.
//!
//! ```text
//!  1  every member gets both keys     it seals under the older one, and opens both
//!  2  every member gets the new one   others see it seal under that, and move on to it
//! ```
//!
//! A member changes to a newer key when it has seen others use it for some time. A member that has
//! both keys and knows no other member tries each in turn, and uses the first one that is answered.

use crate::crypto::Epoch;

/// The number of rounds (2 s) for which peers must use a newer group key before this member
/// switches. By then, a peer that merely tried that key has had a reply under the older one.
const NEWER_ROUNDS: u32 = 20;
/// If no peer uses the newer group key for this many rounds, the wait of `NEWER_ROUNDS` before
/// switching to it restarts.
const NEWER_SILENT_MAX: u32 = 100;
/// The number of gossip rounds (5 s) that an isolated member waits for a reply before it tries its
/// next group key.
const TRY_ROUNDS: u32 = 50;

/// Tracks the key epochs that other members use.
#[derive(Debug, Default)]
pub(super) struct Follower {
    /// The newest group key epoch among the datagrams decrypted since the last gossip round.
    seen: Option<Epoch>,
    /// A group key epoch that peers use and that is newer than this member's, with the first and
    /// last gossip round in which it was seen.
    newer: Option<(Epoch, u32, u32)>,
    /// The last gossip round in which this member decrypted a datagram or tried another group key.
    last: u32,
    /// Whether this member is trying another group key, and has had no reply under it yet.
    is_trying: bool,
    /// Whether this member holds only one group key, and so has no other to try.
    has_one_key: bool,
}

impl Follower {
    pub(super) fn observe(&mut self, epoch: Epoch) {
        self.seen = Some(match self.seen {
            Some(seen) if !epoch.is_after(seen) => seen,
            _ => epoch,
        });
    }

    /// Returns the group key epoch to switch to in this round, if any. `next` finds the next epoch
    /// whose key this member has.
    pub(super) fn on_round(
        &mut self,
        round: u32,
        own: Epoch,
        is_alone: impl FnOnce() -> bool,
        next: impl FnOnce() -> Option<Epoch>,
    ) -> Option<Epoch> {
        let Some(seen) = self.seen.take() else {
            let is_due = round.saturating_sub(self.last) >= TRY_ROUNDS;
            if self.has_one_key || !is_due || !is_alone() {
                return None;
            }
            self.last = round;
            let next = next();
            (self.is_trying, self.has_one_key) = (next.is_some(), next.is_none());
            return next;
        };
        self.last = round;
        if core::mem::take(&mut self.is_trying) {
            return Some(seen).filter(|seen| *seen != own);
        }
        if !seen.is_after(own) {
            return None;
        }
        let is_it = |(epoch, _, last): &(Epoch, u32, u32)| {
            *epoch == seen && round.saturating_sub(*last) <= NEWER_SILENT_MAX
        };
        let first = self.newer.filter(is_it).map_or(round, |(_, first, _)| first);
        self.newer = Some((seen, first, round));
        (round.saturating_sub(first) >= NEWER_ROUNDS).then_some(seen)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: Epoch = Epoch(255);
    const NEW: Epoch = Epoch(0);

    fn other(own: Epoch) -> Epoch {
        if own == OLD { NEW } else { OLD }
    }

    #[test]
    fn a_member_switches_to_a_newer_group_key_that_its_peers_use_steadily() {
        let (mut follower, mut own) = (Follower::default(), OLD);
        for round in 1..200 {
            follower.observe(OLD);
            if round >= 100 {
                follower.observe(NEW);
            }
            let moved = follower.on_round(round, own, || false, || None);
            own = moved.unwrap_or(own);
            assert_eq!(own, if round < 120 { OLD } else { NEW }, "in round {round}");
        }
        // A late member under the old key does not change it back.
        follower.observe(OLD);
        assert_eq!(follower.on_round(200, own, || false, || None), None);
    }

    #[test]
    fn a_member_does_not_switch_to_a_newer_group_key_that_peers_use_only_sporadically() {
        let mut follower = Follower::default();
        for round in 1..1000 {
            if round % 150 == 0 {
                follower.observe(NEW);
            }
            assert_eq!(follower.on_round(round, OLD, || false, || None), None);
        }
    }

    #[test]
    fn a_member_without_peers_alternates_old_and_new_group_keys_until_it_gets_a_reply() {
        let (mut follower, mut own, mut moves) = (Follower::default(), OLD, 0);
        for round in 1..=100 {
            let moved = follower.on_round(round, own, || true, || Some(other(own)));
            moves += u32::from(moved.is_some());
            own = moved.unwrap_or(own);
        }
        assert_eq!((moves, own), (2, OLD));
        own = follower.on_round(150, own, || true, || Some(NEW)).expect("the new key is tried");
        follower.observe(OLD);
        assert_eq!(follower.on_round(151, own, || false, || None), Some(OLD));
        // A member that knows others keeps its key, however quiet they are.
        assert_eq!(follower.on_round(900, OLD, || false, || Some(NEW)), None);
    }
}
