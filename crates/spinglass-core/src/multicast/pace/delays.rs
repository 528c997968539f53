//! How long receivers take to answer questions about the pace, which queue behind the sender's
//! packets.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

/// The longest delay assumed of an answer: a path around the world, with its queues.
const DELAY_MAX: Duration = Duration::from_secs(2);
/// A longer answer raises the expected delay by at most an eighth plus this.
const STEP: Duration = Duration::from_millis(1);
/// Maximum number of receivers whose delays are kept.
const RECEIVERS_MAX: usize = 256;

/// A shorter answer counts at once, a longer one only bit by bit: a receiver that sleeps now and
/// then is no farther away than before.
#[derive(Debug, Default)]
pub(super) struct Delays {
    known: BTreeMap<SocketAddr, Duration>,
    usual: Duration,
}

impl Delays {
    pub(super) fn note(&mut self, address: SocketAddr, delay: Duration) {
        let delay = delay.min(DELAY_MAX);
        if self.known.len() >= RECEIVERS_MAX && !self.known.contains_key(&address) {
            self.known.pop_first();
        }
        let known = self.known.entry(address).or_insert(delay);
        *known = delay.min(*known + *known / 8 + STEP);
    }

    /// The delay of all but the slowest receivers.
    pub(super) const fn usual(&self) -> Duration {
        self.usual
    }

    pub(super) fn on_round(&mut self) {
        let mut delays: Vec<Duration> = self.known.values().copied().collect();
        delays.sort_unstable();
        let all_but_slowest = delays.len().saturating_sub(1) * 7 / 8;
        self.usual = delays.get(all_but_slowest).copied().unwrap_or_default();
    }
}
