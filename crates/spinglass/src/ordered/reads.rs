//! Batches of linearizable reads, each confirmed by one [`ReadRound`].
//!
//! One round runs at a time. A read that arrives meanwhile waits for the next, since responses to
//! the running one may be older than the read. The timeout only sends reads through the log, which
//! also has a silent leader replaced; safety does not depend on it.

use std::task::Poll;
use std::time::Duration;

use spinglass_order::message::To;
use spinglass_order::{Life, Protocol, ReadRound, ReadStatus};
use tokio::sync::oneshot;

use super::control::ControlMessage;

/// Maximum reads in a batch. Further ones go through the log.
const BATCH_MAX: usize = 16_384;

/// Notifies a caller that it may read the state. If it is dropped, the caller uses the log.
pub(super) type Reader = oneshot::Sender<()>;

#[derive(Debug)]
pub(super) struct Reads {
    /// The id of the last round.
    id: u64,
    running: Option<Batch>,
    waiting: Vec<Reader>,
    /// Whether the last round timed out. Until one ends in time, reads do not wait for rounds.
    is_slow: bool,
}

#[derive(Debug)]
struct Batch {
    round: ReadRound,
    readers: Vec<Reader>,
    deadline: Duration,
}

impl Reads {
    /// `id` must be random, so that no response to an earlier run of this member matches a round.
    pub(super) const fn new(id: u64) -> Self {
        Self { id, running: None, waiting: Vec::new(), is_slow: false }
    }

    pub(super) fn add(&mut self, reader: Reader) {
        if self.waiting.len() < BATCH_MAX {
            self.waiting.push(reader);
        }
    }

    pub(super) fn on_response(&mut self, from: Life, id: u64, status: ReadStatus) {
        if let Some(batch) = self.running.as_mut().filter(|_| id == self.id) {
            batch.round.record(from, status);
        }
    }

    pub(super) fn deadline(&self) -> Option<Duration> {
        self.running.as_ref().map(|batch| batch.deadline)
    }

    /// Ends the running round if it is decided, and begins the next. The application must have
    /// applied all of the protocol's deliveries.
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
            batch.readers.drain(..).for_each(|reader| _ = reader.send(()));
        }
        (self.running, self.is_slow) = (None, outcome.is_pending());
    }
}
