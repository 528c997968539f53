//! One source of a fetch: the pieces in flight from it, pacing of requests, and loss detection.

use alloc::collections::VecDeque;
use core::net::SocketAddr;
use core::time::Duration;

use super::window::{BURST, PIECES_MAX, PIECES_MIN, Window};
use crate::time::Instant;

/// The timeout for a requested object chunk until a round-trip time has been measured.
const TIMEOUT_INITIAL: Duration = Duration::from_millis(300);
/// Slack for host scheduling: once a round-trip time is known, a chunk times out after two round
/// trips plus this margin.
const TIMEOUT_MARGIN: Duration = Duration::from_millis(20);
/// The upper limit on the timeout for a requested object chunk, including backoff.
const TIMEOUT_MAX: Duration = Duration::from_secs(3);
/// The number of consecutive chunk timeouts after which the timeout doubles. A source that has
/// spent its upload budget is silent until its next round, which a faster backoff would miss.
const TIMEOUTS_PER_DOUBLING: u32 = 4;
/// The minimum extra wait, to allow for reordering, before a chunk counts as lost because a later
/// one arrived first.
const REORDERING: Duration = Duration::from_millis(2);
/// A source is dropped after this many timeouts in a row, and this long without a piece.
const SILENCE: (u32, Duration) = (3, Duration::from_millis(900));

/// An object chunk that has been requested but has not yet arrived.
#[derive(Debug, Clone, Copy)]
struct Asked {
    index: u32,
    at: Instant,
    /// Whether the chunk was requested before. A retry gives no round-trip sample, since the chunk
    /// may answer either request.
    is_retry: bool,
}

#[derive(Debug)]
pub(super) struct Source {
    pub(super) address: SocketAddr,
    /// Bytes of object chunks requested from this source in the current round.
    pub(super) bytes_asked: usize,
    window: Window,
    /// The chunks requested from this source and not yet received, oldest request first.
    in_flight: VecDeque<Asked>,
    /// How many chunks at the front of `in_flight` have been overtaken by a chunk that was
    /// requested later.
    overtaken: usize,
    next_request: Instant,
    last_piece: Instant,
    last_timeout: Instant,
    /// The number of consecutive timeouts since a chunk last arrived from this source.
    timeouts: u32,
    /// The number of spurious chunk timeouts since the last round-trip sample. Each doubles the
    /// timeout.
    premature: u32,
    /// Whether a late chunk may still show that the last timeout was spurious.
    is_timeout_open: bool,
}

impl Source {
    pub(super) const fn new(address: SocketAddr, now: Instant) -> Self {
        Self {
            address,
            bytes_asked: 0,
            window: Window::new(now),
            in_flight: VecDeque::new(),
            overtaken: 0,
            next_request: now,
            last_piece: now,
            last_timeout: now,
            timeouts: 0,
            premature: 0,
            is_timeout_open: false,
        }
    }

    pub(super) fn in_flight(&self) -> impl Iterator<Item = u32> {
        self.in_flight.iter().map(|asked| asked.index)
    }

    fn in_flight_count(&self) -> u32 {
        u32::try_from(self.in_flight.len()).unwrap_or(PIECES_MAX)
    }

    pub(super) const fn timeouts(&self) -> u32 {
        self.timeouts
    }

    pub(super) fn is_silent(&self, now: Instant) -> bool {
        self.timeouts >= SILENCE.0 && now.since(self.last_piece) >= SILENCE.1
    }

    pub(super) fn has_long_queue(&self) -> bool {
        self.window.has_long_queue()
    }

    /// Returns the number of object chunks to request now. After repeated timeouts, the minimum
    /// congestion window applies until a chunk arrives.
    pub(super) fn wanted(&self, now: Instant) -> usize {
        let limit = if self.timeouts > 1 { PIECES_MIN } else { self.window.pieces() };
        let batch = self.window.batch().min(limit);
        let is_open = self.next_request <= now && self.in_flight_count() + batch <= limit;
        if is_open { batch as usize } else { 0 }
    }

    /// When pacing allows the next request, or a piece is overdue.
    pub(super) fn next_due(&self, now: Instant) -> Option<Instant> {
        let paced = Some(self.next_request).filter(|at| *at > now);
        paced.into_iter().chain(self.deadline()).min()
    }

    pub(super) fn on_request(&mut self, index: u32, is_retry: bool, now: Instant) {
        self.in_flight.push_back(Asked { index, at: now, is_retry });
        self.window.on_request(self.in_flight_count(), now);
        self.next_request = self.next_request.max(now - BURST) + self.window.interval();
    }

    /// Records the arrival of a verified, previously missing chunk, and updates the congestion
    /// window.
    pub(super) fn on_piece(&mut self, index: u32, now: Instant) {
        (self.last_piece, self.timeouts) = (now, 0);
        let Some(at) = self.in_flight().position(|asked| asked == index) else {
            return self.on_late_piece();
        };
        self.overtaken = self.overtaken.saturating_sub(1).max(at);
        let Some(asked) = self.in_flight.remove(at) else { return };
        if asked.is_retry {
            self.window.on_retried_piece(asked.at, now);
        } else {
            self.premature = 0;
            self.window.on_piece(asked.at, now);
        }
    }

    /// Records a chunk that arrived when it was no longer awaited, which marks the last timeout as
    /// premature.
    pub(super) fn on_late_piece(&mut self) {
        self.premature += u32::from(core::mem::take(&mut self.is_timeout_open));
    }

    /// Gives up the oldest piece in flight if it is overdue, and returns its index.
    pub(super) fn pop_lost(&mut self, now: Instant) -> Option<u32> {
        self.deadline().filter(|deadline| *deadline <= now)?;
        let asked = self.in_flight.pop_front()?;
        if self.overtaken > 0 {
            self.overtaken -= 1;
        } else if asked.at >= self.last_timeout {
            self.timeouts += 1;
            (self.last_timeout, self.is_timeout_open) = (now, true);
        }
        self.window.on_loss(asked.at, now);
        Some(asked.index)
    }

    /// When the oldest piece in flight counts as lost.
    fn deadline(&self) -> Option<Instant> {
        let oldest = self.in_flight.front()?;
        let wait = match self.window.rtt() {
            None => TIMEOUT_INITIAL,
            Some(rtt) if self.overtaken > 0 => rtt + REORDERING.max(rtt / 4),
            Some(rtt) => rtt * 2 + TIMEOUT_MARGIN,
        };
        let backoff = 2_u32.saturating_pow(self.premature + self.timeouts / TIMEOUTS_PER_DOUBLING);
        Some(oldest.at + wait.saturating_mul(backoff).min(TIMEOUT_MAX))
    }

    pub(super) fn check_invariants(&self) {
        assert!((self.overtaken..=PIECES_MAX as usize).contains(&self.in_flight.len()));
    }
}
