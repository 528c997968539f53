//! Members whose datagrams this one can't open: members of a group with another key, or members
//! that are ahead of this one, or behind it, in a change of keys.
//!
//! A member of another group sends again and again, in the same boot and with a rising counter.
//! Stray datagrams, damage, port scans and floods do not, so they are not reported. However many
//! datagrams come, a round examines only a few.

use alloc::vec::Vec;
use core::net::SocketAddr;

use super::BootName;
use crate::crypto::Epoch;

/// Maximum number of undecryptable datagrams examined per gossip round. More indicate a flood,
/// which is no evidence of a key mismatch.
const CHECKS_PER_ROUND: u32 = 16;
/// Maximum number of senders of undecryptable datagrams that are tracked. When full, the one seen
/// in the fewest rounds is evicted.
const BOOTS_MAX: usize = 16;
/// A sender is reported once its undecryptable datagrams have arrived in this many rounds, spanning
/// `SPAN_MIN` rounds (about 5 s). By then, a join handshake or key change would have finished.
const ROUNDS_MIN: u32 = 3;
const SPAN_MIN: u32 = 50;
/// The number of rounds of silence (a minute) after which a sender of undecryptable datagrams is no
/// longer tracked.
const SILENT_MAX: u32 = 600;

/// A sender that encrypts its datagrams with a group key that this member lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stranger {
    /// The source address of the datagrams that could not be decrypted.
    pub address: SocketAddr,
    /// The group key generation (epoch) given in the undecryptable datagrams' headers.
    pub epoch: Epoch,
    /// Whether this member holds a different key for the same epoch, so that the sender belongs to
    /// another fleet. Otherwise the two may just be at different stages of a key rotation.
    pub is_of_another_group: bool,
}

/// The header fields of a datagram that could not be decrypted.
#[derive(Debug, Clone, Copy)]
pub(super) struct Refused {
    pub(super) boot: BootName,
    pub(super) counter: u64,
    pub(super) epoch: Epoch,
    pub(super) has_key: bool,
}

/// Tracks the recent senders of datagrams that could not be decrypted.
#[derive(Debug, Default)]
pub(super) struct Strangers {
    seen: Vec<Seen>,
    /// The current gossip round. `checks` counts the undecryptable datagrams examined in it.
    round: u32,
    checks: u32,
}

#[derive(Debug)]
struct Seen {
    stranger: Stranger,
    boot: BootName,
    counter: u64,
    first: u32,
    last: u32,
    rounds: u32,
}

impl Strangers {
    /// Records that a datagram from `address` could not be decrypted in gossip round `round`.
    pub(super) fn note(&mut self, refused: Refused, address: SocketAddr, round: u32) {
        if self.round != round {
            (self.round, self.checks) = (round, 0);
            self.seen.retain(|seen| round.saturating_sub(seen.last) <= SILENT_MAX);
        }
        if self.checks >= CHECKS_PER_ROUND {
            return;
        }
        self.checks += 1;
        let Refused { boot, counter, epoch, has_key } = refused;
        let stranger = Stranger { address, epoch, is_of_another_group: has_key };
        if let Some(seen) = self.seen.iter_mut().find(|seen| seen.boot == boot) {
            // A datagram whose counter has not risen is a replay.
            if counter > seen.counter {
                seen.rounds = seen.rounds.saturating_add(u32::from(seen.last != round));
                (seen.stranger, seen.counter, seen.last) = (stranger, counter, round);
            }
            return;
        }
        // Reserves all the room at once, so that later datagrams take no memory.
        self.seen.reserve_exact(BOOTS_MAX - self.seen.len().min(BOOTS_MAX));
        if self.seen.len() >= BOOTS_MAX {
            let by_rounds = |(_, seen): &(usize, &Seen)| (seen.rounds, seen.last);
            let least = self.seen.iter().enumerate().min_by_key(by_rounds);
            if let Some((position, _)) = least {
                self.seen.swap_remove(position);
            }
        }
        self.seen.push(Seen { stranger, boot, counter, first: round, last: round, rounds: 1 });
    }

    /// Stops tracking a sender as having the wrong key, because one of its datagrams was decrypted.
    pub(super) fn understand(&mut self, boot: BootName) {
        if !self.seen.is_empty() {
            self.seen.retain(|seen| seen.boot != boot);
        }
    }

    /// Returns the senders whose datagrams have been undecryptable for long enough to report, as of
    /// `round`.
    pub(super) fn persistent(&self, round: u32) -> impl Iterator<Item = Stranger> + '_ {
        let is_persistent = move |seen: &&Seen| {
            let is_there = round.saturating_sub(seen.last) <= SILENT_MAX;
            is_there && seen.rounds >= ROUNDS_MIN && seen.last - seen.first >= SPAN_MIN
        };
        self.seen.iter().filter(is_persistent).map(|seen| seen.stranger)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(boot: u16, counter: u64) -> Refused {
        let [a, b] = boot.to_le_bytes();
        let boot = BootName([a, b, 0, 0, 0, 0, 0, 0]);
        Refused { boot, counter, epoch: Epoch(0), has_key: true }
    }

    fn address(port: u16) -> SocketAddr {
        SocketAddr::from(([127, 0, 0, 1], port))
    }

    #[test]
    fn a_persistent_sender_with_the_wrong_key_is_reported_until_it_stops_sending() {
        let mut strangers = Strangers::default();
        for (counter, round) in [(1, 10), (2, 20), (3, 59)] {
            strangers.note(refused(1, counter), address(1), round);
            assert_eq!(strangers.persistent(round).count(), 0, "in round {round}");
        }
        strangers.note(refused(1, 4), address(1), 60);
        let persistent: Vec<_> = strangers.persistent(61).collect();
        let (address, epoch) = (address(1), Epoch(0));
        assert_eq!(persistent, [Stranger { address, epoch, is_of_another_group: true }]);
        assert_eq!(strangers.persistent(61 + SILENT_MAX).count(), 0);
        strangers.understand(refused(1, 0).boot);
        assert_eq!(strangers.persistent(61).count(), 0, "it has got the key");
    }

    #[test]
    fn replays_and_floods_neither_cause_nor_hide_a_wrong_key_report() {
        let mut strangers = Strangers::default();
        strangers.note(refused(7, 0), address(7), 0);
        for round in 0..100 {
            strangers.note(refused(7, u64::from(round) + 1), address(7), round);
            // Replays of the same datagrams, and others that each come from a boot of its own.
            for stray in 0..500_u16 {
                strangers.note(refused(100 + stray % 3, 5), address(stray), round);
                strangers.note(refused(1000 + stray, 5), address(stray), round);
            }
            assert!(strangers.seen.len() <= BOOTS_MAX);
        }
        let persistent: Vec<_> =
            strangers.persistent(100).map(|stranger| stranger.address).collect();
        assert_eq!(persistent, [address(7)]);
    }
}
