//! Batches of linearizable reads, each confirmed by one [`ReadRound`].
//!
//! One round runs at a time. A read that arrives meanwhile waits for the next, since responses to
//! the running one may be older than the read. The timeout only sends reads through the log, which
//! also has a silent leader replaced; safety does not depend on it.

use std::task::Poll;
use std::time::Duration;

use spinglass_order::message::To;
use spinglass_order::{MemberIncarnation, Protocol, ReadRound, ReadStatus};
use tokio::sync::oneshot;

use super::control::ControlMessage;

/// The maximum number of linearizable reads confirmed by one quorum round. Further reads go through
/// the replicated log instead.
const BATCH_MAX: usize = 16_384;

/// Signals that a linearizable read may proceed on local state. If it is dropped, the caller reads
/// through the replicated log instead.
pub(super) type Reader = oneshot::Sender<()>;

#[derive(Debug)]
pub(super) struct Reads {
    /// The id of the latest quorum round for confirming reads, which responses must echo.
    id: u64,
    running: Option<Batch>,
    waiting: Vec<Reader>,
    /// Whether the last read confirmation round timed out. Until one finishes in time, reads go
    /// straight through the log.
    is_slow: bool,
}

#[derive(Debug)]
struct Batch {
    round: ReadRound,
    readers: Vec<Reader>,
    deadline: Duration,
}

impl Reads {
    /// Creates an empty queue of linearizable reads. The initial round `id` must be random, so that
    /// responses from before a restart match no round.
    pub(super) const fn new(id: u64) -> Self {
        Self { id, running: None, waiting: Vec::new(), is_slow: false }
    }

    pub(super) fn add(&mut self, reader: Reader) {
        if self.waiting.len() < BATCH_MAX {
            self.waiting.push(reader);
        }
    }

    pub(super) fn on_response(&mut self, from: MemberIncarnation, id: u64, status: ReadStatus) {
        if let Some(batch) = self.running.as_mut().filter(|_| id == self.id) {
            batch.round.record(from, status);
        }
    }

    pub(super) fn deadline(&self) -> Option<Duration> {
        self.running.as_ref().map(|batch| batch.deadline)
    }

    /// Finishes the current read confirmation round if it is decided, and starts one for waiting
    /// reads. All deliveries must already be applied.
    pub(super) fn advance(
        &mut self,
        now: Duration,
        protocol: &Protocol,
        out: &mut impl Extend<(To, ControlMessage)>,
    ) {
        self.finish(now, protocol);
        let is_wanted = !self.waiting.is_empty();
        if self.is_slow {
            self.waiting.clear();
        }
        if !is_wanted || self.running.is_some() {
            return;
        }
        let readers = std::mem::take(&mut self.waiting);
        let Some((round, asked)) = protocol.begin_read() else { return };
        self.id = self.id.wrapping_add(1);
        out.extend(asked.into_iter().map(|to| (to, ControlMessage::ReadRequest(self.id))));
        let timeout = protocol.settings().beat.max(protocol.round_trips().longest() * 2);
        self.running = Some(Batch { round, readers, deadline: now + timeout });
        // A sole keeper needs no response.
        self.finish(now, protocol);
    }

    fn finish(&mut self, now: Duration, protocol: &Protocol) {
        let Some(batch) = &mut self.running else { return };
        let outcome = batch.round.poll(protocol);
        if outcome.is_pending() && now < batch.deadline {
            return;
        }
        if outcome == Poll::Ready(true) {
            // A caller may have stopped waiting.
            for reader in batch.readers.drain(..) {
                // The reader may have stopped waiting.
                let _ = reader.send(());
            }
        }
        (self.running, self.is_slow) = (None, outcome.is_pending());
    }
}
