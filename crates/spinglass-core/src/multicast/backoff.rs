//! Slows repair down at a member whose very slow link is filled by duplicates.
//!
//! Partners push the old packets that a digest lacks. If these only wait in the link's queue, each
//! digest and each repeated request adds another copy behind them, and the queue never drains.
//! The windows do not prevent that: each partner sees only its own path.

use crate::stats::Stats;

/// A round with mostly duplicates adds two to the score, and any other takes one off.
const SCORE_MAX: u16 = 10;
/// A link that brings more packets in a round is left to flow control.
const PACKETS_MAX: u16 = 32;
/// The duration of a backoff, and the rounds between repeated requests.
const BACKOFF_ROUNDS: u16 = 300;
const PAUSE_ROUNDS: u32 = 10;

#[derive(Debug, Default)]
pub(crate) struct Backoff {
    /// The low bits of the counters of new packets and of duplicate repairs, a round ago.
    counted: [u16; 2],
    score: u16,
    rounds_left: u16,
}

impl Backoff {
    /// Begins a round. Duplicates alone prove no queue: any member can send them.
    /// `is_delayed`: probes time out, or wait in a long queue.
    pub(crate) fn on_round(&mut self, stats: &Stats, is_delayed: bool) {
        let now = [stats.packets_received as u16, stats.repairs_surplus as u16];
        let before = core::mem::replace(&mut self.counted, now);
        let (new, duplicates) = (now[0].wrapping_sub(before[0]), now[1].wrapping_sub(before[1]));
        self.score = match duplicates > 2 * new.min(PACKETS_MAX) {
            true => SCORE_MAX.min(self.score + 2),
            false => self.score.saturating_sub(1),
        };
        self.rounds_left = self.rounds_left.saturating_sub(1);
        if new.saturating_add(duplicates) > PACKETS_MAX {
            (self.score, self.rounds_left) = (0, 0);
        } else if self.score == SCORE_MAX && is_delayed {
            self.rounds_left = BACKOFF_ROUNDS;
        }
    }

    /// The least number of rounds between two requests for a packet.
    pub(crate) const fn pause_rounds(&self) -> u32 {
        if self.rounds_left > 0 { PAUSE_ROUNDS } else { 0 }
    }

    /// Whether this round has no digest.
    pub(super) const fn is_quiet(&self, round: u32) -> bool {
        self.rounds_left > 0 && !round.is_multiple_of(2 * PAUSE_ROUNDS)
    }
}
