//! A graceful shutdown: send what is queued, stay for the subscribers, and report what is left.

use spinglass_core::{Driver, Instant, Node as CoreNode, Now};
use tokio::sync::oneshot;

use super::linger::Linger;
use super::unreached::Unreached;
use crate::history_log::History;

#[derive(Debug, Default)]
pub(super) struct Shutdown {
    /// Kept up to date before a shutdown too, since an outage may have begun earlier.
    unreached: Unreached,
    closing: Option<Closing>,
}

#[derive(Debug)]
struct Closing {
    deadline: Instant,
    /// Whether subscribers that are behind and make progress are waited for beyond the deadline.
    awaits_readers: bool,
    /// The final wait for subscribers' repair requests; set once everything has been sent or the
    /// deadline has passed.
    linger: Option<Linger>,
    /// The bytes of published messages left unsent at shutdown, once that is known.
    unsent: usize,
    callers: Vec<oneshot::Sender<usize>>,
}

/// The result of a turn of a shutdown.
#[derive(Debug, Default, Clone, Copy)]
pub(super) struct Progress {
    /// Whether the core has got an announcement to send.
    pub(super) has_announced: bool,
    /// Whether the member may leave.
    pub(super) is_over: bool,
}

impl Shutdown {
    /// Begins a shutdown, or joins the one in progress. `done` gets the number of unsent bytes.
    pub(super) fn begin(
        &mut self,
        deadline: Instant,
        awaits_readers: bool,
        done: oneshot::Sender<usize>,
    ) {
        let begun =
            Closing { deadline, awaits_readers, linger: None, unsent: 0, callers: Vec::new() };
        let closing = self.closing.get_or_insert(begun);
        // The least patient caller decides.
        closing.deadline = closing.deadline.min(deadline);
        closing.awaits_readers &= awaits_readers;
        closing.callers.push(done);
    }

    pub(super) const fn has_begun(&self) -> bool {
        self.closing.is_some()
    }

    pub(super) fn due(&self) -> Option<Instant> {
        let closing = self.closing.as_ref()?;
        Some(closing.linger.map_or(closing.deadline, |linger| linger.until()))
    }

    /// Notes that the region has removed a member for its silence.
    pub(super) const fn on_removal(&mut self) {
        self.unreached.on_removal();
    }

    pub(super) fn watch_subscribers(&mut self, node: &CoreNode, history: &History, now: Instant) {
        self.unreached.update(node, history, now);
    }

    /// Advances a shutdown that has begun. `unsent` is the number of bytes in the send queues.
    pub(super) fn turn(
        &mut self,
        driver: &mut Driver,
        history: &History,
        unsent: usize,
        now: Now,
    ) -> Progress {
        let mut progress = Progress::default();
        let Some(closing) = &mut self.closing else { return progress };
        let is_flushed = unsent == 0 && !driver.is_blocked();
        let is_in_time = now.monotonic < closing.deadline;
        // A durable history serves its readers after the restart, so only a request waits for them.
        let serves_readers = closing.awaits_readers || !history.is_durable();
        if closing.linger.is_none() && (is_flushed || !is_in_time) {
            closing.linger = Some(Linger::start(driver.node(), is_flushed, now.monotonic));
            if serves_readers {
                driver.announce_closing(now);
                progress.has_announced = true;
            }
        }
        let Some(linger) = &mut closing.linger else { return progress };
        let (node, now) = (driver.node(), now.monotonic);
        self.unreached.update(node, history, now);
        let may_wait = serves_readers && (closing.awaits_readers || is_in_time);
        let may_return = is_in_time && self.unreached.is_awaited(now);
        if may_return || may_wait && history.is_being_read() {
            linger.prolong(node, now);
        }
        if linger.is_over(node, closing.deadline, now) {
            let unread = if history.is_durable() { 0 } else { history.unread_bytes() };
            let unread = unread.max(self.unreached.bytes(history));
            closing.unsent = unsent + node.queued_bytes(now) + unread as usize;
            progress.is_over = true;
        }
        progress
    }

    /// Sends each caller the number of unsent bytes.
    pub(super) fn finish(self) {
        let Some(closing) = self.closing else { return };
        for caller in closing.callers {
            // The caller may have stopped waiting.
            let _ = caller.send(closing.unsent);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn the_earliest_deadline_holds_and_every_caller_is_answered() {
        let mut shutdown = Shutdown::default();
        assert_eq!((shutdown.has_begun(), shutdown.due()), (false, None));
        let at = |seconds| Instant::START + Duration::from_secs(seconds);
        let callers = [5, 2, 9].map(|seconds| {
            let (done, answer) = oneshot::channel();
            shutdown.begin(at(seconds), false, done);
            answer
        });
        assert_eq!((shutdown.has_begun(), shutdown.due()), (true, Some(at(2))));
        shutdown.finish();
        assert_eq!(callers.map(|mut answer| answer.try_recv()), [const { Ok(0) }; 3]);
    }
}
