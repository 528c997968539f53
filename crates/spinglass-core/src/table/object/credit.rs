//! The bytes that a holder may send to one fetcher beyond the base budget.
//!
//! A holder cannot rely on fetchers to back off: released ones do not, hostile ones will not, and
//! many small windows add up. So a probe goes ahead of the pieces of each request. A prompt answer
//! shows that the fetcher is at this address and that the path has no long queue, and earns twice
//! the bytes of those pieces. A late answer cancels all credit.

use alloc::collections::VecDeque;
use core::time::Duration;

use crate::time::Instant;

/// Maximum credit, and so the longest burst.
const BYTES_MAX: usize = 2 << 20;
/// Maximum number of unanswered probes. When full, the oldest is forgotten.
const PROBES_MAX: usize = 256;
/// An answer is late if it takes this much longer than 9/8 of the fastest one.
const DELAY_MAX: Duration = Duration::from_millis(20);
/// The longest round trip that is attributed to distance.
const RTT_MAX: Duration = Duration::from_secs(1);
/// A fetcher is forgotten when it has not been served for this long.
const IDLE_MAX: Duration = Duration::from_secs(5);

#[derive(Debug)]
struct Probe {
    number: u64,
    sent: Instant,
    bytes: usize,
}

#[derive(Debug)]
pub(super) struct Credit {
    pub(super) bytes: usize,
    /// Whether the last answer of this round was late, if there was one.
    pub(super) is_late: Option<bool>,
    probes: VecDeque<Probe>,
    rtt_min: Duration,
    last_probe: Instant,
}

impl Credit {
    pub(super) const fn new(now: Instant) -> Self {
        Self { bytes: 0, is_late: None, probes: VecDeque::new(), rtt_min: RTT_MAX, last_probe: now }
    }

    pub(super) fn is_idle(&self, now: Instant) -> bool {
        now.since(self.last_probe) > IDLE_MAX
    }

    /// Notes a probe that precedes `bytes` of pieces.
    pub(super) fn on_probe(&mut self, number: u64, bytes: usize, now: Instant) {
        if self.probes.len() >= PROBES_MAX {
            self.probes.pop_front();
        }
        self.probes.push_back(Probe { number, sent: now, bytes });
        self.last_probe = now;
    }

    pub(super) fn on_answer(&mut self, number: u64, now: Instant) {
        let at = self.probes.iter().position(|probe| probe.number == number);
        let Some(probe) = at.and_then(|at| self.probes.remove(at)) else { return };
        let rtt = now.since(probe.sent);
        self.rtt_min = self.rtt_min.min(rtt);
        let is_prompt = rtt <= self.rtt_min * 9 / 8 + DELAY_MAX;
        self.is_late = Some(!is_prompt);
        self.bytes = if is_prompt { (self.bytes + 2 * probe.bytes).min(BYTES_MAX) } else { 0 };
    }
}
