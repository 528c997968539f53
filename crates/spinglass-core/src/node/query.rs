//! A node's questions, and its answers to those of others.

use super::Node;
use crate::config::Config;
use crate::crypto::TAG_BYTES;
use crate::event::Reject;
use crate::members::RECORD_BYTES_MAX;
use crate::rng::Prng;
use crate::table::query::{Answer, AskError, Message, Queries, QueryCx, Question, QuestionId};
use crate::time::{Instant, Now};
use crate::timer::Timer;
use crate::wire::frame::FRAME_HEADER_BYTES;
use crate::wire::link::LONG_HEADER_BYTES;
use crate::wire::origin::Peer;

/// The overhead in bytes of a distributed query datagram: headers, the sender's record and the
/// authentication tag.
const WRAPPING_BYTES: usize =
    LONG_HEADER_BYTES + RECORD_BYTES_MAX + 2 * FRAME_HEADER_BYTES + TAG_BYTES;

/// Builds the context for distributed queries by borrowing the node's fields individually.
macro_rules! query_cx {
    ($node:ident, $now:expr) => {
        QueryCx {
            now: $now,
            own: $node.identity.address,
            table: &mut $node.table,
            trust: $node.trust.as_deref_mut(),
            crypto: &mut *$node.crypto,
            outbox: $node.outbox.post(None),
            stats: &mut $node.stats,
            paths: &mut $node.path_table,
        }
    };
}

impl Node {
    /// Asks for a zone's rows, or runs a query over its hosts. [`poll_answer`](Self::poll_answer)
    /// returns the answer when it is complete or its time is over.
    ///
    /// # Errors
    /// The SQL is not a query, or too many questions are under way; nothing changed.
    pub(crate) fn ask(&mut self, now: Now, question: &Question) -> Result<QuestionId, AskError> {
        self.input(now, |node| {
            if node.has_left {
                return Err(AskError::Closed);
            }
            let asked = node.queries.ask(question, &mut query_cx!(node, now));
            node.set_query_timer();
            asked
        })
    }

    /// Returns the next finished result of a distributed query that this node started.
    pub fn poll_answer(&mut self) -> Option<(QuestionId, Answer)> {
        self.queries.poll_answer()
    }

    pub(super) fn on_query_due(&mut self, now: Now) {
        self.queries.on_due(&mut query_cx!(self, now));
        self.set_query_timer();
    }

    /// Passes another agent's message to the distributed query protocol. A member that has left
    /// ignores it.
    pub(super) fn on_query(
        &mut self,
        from: &Peer,
        message: Message,
        now: Now,
    ) -> Result<(), Reject> {
        if self.has_left {
            self.stats.frames_skipped += 1;
            return Ok(());
        }
        let cx = &mut query_cx!(self, now);
        let taken = self.queries.on_message(from.id, from.address, message, cx);
        self.set_query_timer();
        taken
    }

    fn set_query_timer(&mut self) {
        let due = self.queries.next_due(&self.path_table);
        if let Some(due) = due {
            self.timers.set_earlier(Timer::Query, due);
        }
    }
}

pub(super) fn new_queries(config: &Config, now: Instant, rng: &Prng) -> Queries {
    let capacity =
        config.link.datagram_bytes.min(super::transmit::CONTROL_BYTES_MAX) - WRAPPING_BYTES;
    Queries::new(capacity, rng.fork("query"), now)
}
