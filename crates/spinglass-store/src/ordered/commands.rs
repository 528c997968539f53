//! The requests of `Ordered` handles to their group's task, and the queues in which they wait.

use std::collections::BTreeMap;
use std::task::{Context, Poll};

use bytes::Bytes;
use spinglass_order::placement::Profile;
use tokio::sync::{mpsc, oneshot};

use super::OrderedError;
use super::application::{Answer, Application};
use super::deadline::Deadline;
use super::gate::Progress;
use super::position::Position;
use super::readers::OrderedEvents;
use super::reads::Reader;

/// The outcome of a publish: the committed message's position and the state machine's result, or an
/// error.
pub(super) type Committed = Result<(Position, Option<Answer>), OrderedError>;

/// A request from an `Ordered` handle to its group's task.
pub(super) enum Command {
    /// Publishes a message to the ordered group, and replies once it commits or fails. A group with
    /// a gate does not confirm it after the deadline.
    Publish(Bytes, Option<Deadline>, oneshot::Sender<Committed>),
    /// Performs a read barrier: confirms that the local state machine is up to date, without
    /// appending a log entry.
    Read(Reader),
    /// Attaches this state machine unless one is already attached, and replies whether it did.
    Attach(Box<dyn Application>, oneshot::Sender<bool>),
    /// Creates a subscription to the group's future messages and membership changes.
    Subscribe(oneshot::Sender<OrderedEvents>),
    /// Sets the member profiles used to choose voting replicas, and replies with their log
    /// replication progress.
    Place(BTreeMap<spinglass_order::MemberId, Profile>, oneshot::Sender<Progress>),
    /// Asks which members survive a lost quorum, without changing anything. Starts a new survey if
    /// `is_new`, or else repeats the current one.
    Survey { is_new: bool, answer: oneshot::Sender<Result<(), OrderedError>> },
    /// Asks the surviving members to vote for recovering the group from a lost quorum.
    Recall(oneshot::Sender<Result<(), OrderedError>>),
    /// Re-creates the group from the surviving members after a lost quorum.
    Recover(oneshot::Sender<Result<(), OrderedError>>),
    /// Leaves the group even if handles to it still exist. A member with a write-ahead log only
    /// stops, and stays in the membership.
    Leave,
    /// Leaves the membership even if this member has a write-ahead log. A group's last member only
    /// stops, and stays listed.
    Resign,
    /// Stops the ordered group's task immediately, as if the process had crashed.
    Stop,
    /// Applies all log entries to the state machine, even uncommitted ones, and then stops the
    /// group's task.
    Salvage,
}

pub(super) struct Commands {
    ordinary: mpsc::Receiver<Command>,
    /// These bypass the published messages that queue up while the group is paused.
    urgent: mpsc::Receiver<Command>,
    /// The commands that have woken the task for its next turn.
    polled: Vec<Command>,
}

impl Commands {
    pub(super) const fn new(
        ordinary: mpsc::Receiver<Command>,
        urgent: mpsc::Receiver<Command>,
    ) -> Self {
        Self { ordinary, urgent, polled: Vec::new() }
    }

    /// Returns whether it took a command. Once all handles are dropped, that is `Leave`, but only
    /// if the member `has_sent_all` of its messages.
    pub(super) fn poll_ordinary(&mut self, has_sent_all: bool, cx: &mut Context<'_>) -> bool {
        match self.ordinary.poll_recv(cx) {
            Poll::Ready(Some(command)) => self.polled.push(command),
            Poll::Ready(None) if has_sent_all => self.polled.push(Command::Leave),
            Poll::Ready(None) | Poll::Pending => return false,
        }
        true
    }

    /// Returns whether it took a command.
    pub(super) fn poll_urgent(&mut self, cx: &mut Context<'_>) -> bool {
        let Poll::Ready(Some(command)) = self.urgent.poll_recv(cx) else { return false };
        self.polled.push(command);
        true
    }

    /// The next of the commands that have woken the task.
    pub(super) fn next_polled(&mut self) -> Option<Command> {
        self.polled.pop()
    }

    /// The next ordinary command that has arrived since.
    pub(super) fn next_waiting(&mut self) -> Option<Command> {
        self.ordinary.try_recv().ok()
    }
}

#[cfg(test)]
mod tests {
    use std::task::Waker;

    use super::*;

    #[test]
    fn a_member_whose_handles_are_dropped_leaves_only_after_its_last_message() {
        let ((_, ordinary), (_, urgent)) = (mpsc::channel(1), mpsc::channel(1));
        let mut commands = Commands::new(ordinary, urgent);
        let cx = &mut Context::from_waker(Waker::noop());
        assert!(!commands.poll_urgent(cx));
        assert!(!commands.poll_ordinary(false, cx));
        assert!(commands.next_polled().is_none());
        assert!(commands.poll_ordinary(true, cx));
        assert!(matches!(commands.next_polled(), Some(Command::Leave)));
    }
}
