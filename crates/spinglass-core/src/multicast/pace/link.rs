//! Detects slow links by their queues, before they drop more than can be repaired in time.

use core::time::Duration;

use super::controller::LOST_MOST;
use super::messages::PaceReport;
use super::overload::PATIENCE;
use crate::time::Instant;

/// Bytes in one round after which a sender checks the link to its only receiver.
const UNCHECKED_BYTES: u64 = 1 << 20;
/// On a fast link, these bytes delay an answer by less than this.
const FAST_DELAY: Duration = Duration::from_millis(20);
/// Within this time further packets leave, which show the receiver what it has lost.
const LOSS_SHOWN: Duration = Duration::from_millis(100);
/// From this delay on, a link is estimated to carry half of the rate.
const HALVING_DELAY: Duration = Duration::from_millis(250);
/// Rounds after which a queue is not this sender's: it is other traffic, or the path has changed.
const DRAIN_ROUNDS_MAX: u32 = 30;

/// Whether the link to a sender's only receiver carries the unguided rate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LinkCheck {
    Unchecked,
    /// `first` is the arrival and the round trip of the first answer.
    Waiting {
        since: Instant,
        first: Option<(Instant, Duration)>,
    },
    Passed,
    Failed,
}

impl LinkCheck {
    /// Whether the sender must search for its rate as if it had several receivers.
    pub(super) const fn is_doubtful(self) -> bool {
        matches!(self, Self::Waiting { .. } | Self::Failed)
    }

    /// Begins the check if this round's `published` bytes call for it. Returns whether it did.
    pub(super) fn begin(&mut self, published: u64, now: Instant) -> bool {
        let begins = *self == Self::Unchecked && published > UNCHECKED_BYTES;
        if begins {
            *self = Self::Waiting { since: now, first: None };
        }
        begins
    }

    /// Takes an answer.
    pub(super) fn on_answer(
        &mut self,
        report: &PaceReport,
        published: u64,
        asked: Instant,
        now: Instant,
    ) {
        let trip = now.since(asked);
        match self {
            Self::Unchecked if trip <= FAST_DELAY && published > UNCHECKED_BYTES / 2 => {
                *self = Self::Passed;
            }
            // An overloaded receiver is the cause of the delay, and its vote sets the rate.
            Self::Waiting { .. } if report.strains != 0 => *self = Self::Passed,
            Self::Waiting { since, first } => {
                // A long path has a steady round trip, while a queue fills or drains.
                let (answered, first_trip) = *first.get_or_insert((now, trip));
                let is_steady = trip.abs_diff(first_trip) <= FAST_DELAY + first_trip / 4;
                if !is_steady || report.lost >= LOST_MOST {
                    *self = Self::Failed;
                } else if first_trip <= FAST_DELAY || asked >= answered.max(*since + LOSS_SHOWN) {
                    *self = Self::Passed;
                }
            }
            _ => (),
        }
    }
}

/// Counts the rounds in which most answers have waited in the network.
#[derive(Debug, Default)]
pub(super) struct LinkQueue {
    rounds: u32,
    delay: Duration,
}

impl LinkQueue {
    /// Takes the delay of members that keep up. If a question had waited for [`PATIENCE`] in their
    /// own sockets, they would have reported an overload.
    pub(super) fn on_round(&mut self, delay: Duration) {
        self.delay = delay;
        self.rounds = if delay > PATIENCE { self.rounds.saturating_add(1) } else { 0 };
    }

    /// The share of the rate, in 255ths, that the queue shows to be too much.
    pub(super) fn excess(&self) -> u8 {
        let delay = self.delay.min(HALVING_DELAY).as_millis();
        u8::try_from(255 * delay / (delay + HALVING_DELAY.as_millis())).unwrap_or(u8::MAX)
    }

    /// Whether the sender must let the queue drain. One round may be a stall of a host.
    pub(super) fn stands(&self) -> bool {
        (2..=DRAIN_ROUNDS_MAX).contains(&self.rounds)
    }
}
