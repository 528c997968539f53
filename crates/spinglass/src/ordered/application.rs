//! The application of an ordered group, as its task sees it: readers of events, or a state machine.

use std::any::Any;
use std::hint::black_box;

use bytes::Bytes;
use spinglass_core::MemberId;

use super::position::Position;

/// An event of an ordered group. All members get the same messages and views in the same order.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum OrderedEvent {
    /// A message.
    Message(OrderedMessage),
    /// The next view.
    View(OrderedView),
    /// No sequencer is reachable, so nothing new is ordered: this member may be cut off from the
    /// others.
    Paused,
    /// A sequencer is reachable again, and ordering continues.
    Resumed,
    /// This member was away for longer than the others keep messages: some were left out here.
    Skipped {
        /// The position of the last message that was left out.
        until: Position,
    },
    /// This reader was too slow. It gets nothing more: subscribe again.
    Overrun,
}

/// A message with its position in the total order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OrderedMessage {
    /// The message's position in the group's total order.
    pub position: Position,
    /// The member that sent the message.
    pub from: MemberId,
    /// The message's content.
    pub payload: Bytes,
}

/// The members of an ordered group from some position on.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OrderedView {
    /// The position of the last message before the view.
    pub position: Position,
    /// The view's number, which rises by one from view to view.
    pub number: u64,
    /// The members. The first one has been there for the longest time.
    pub members: Vec<MemberId>,
    /// The voting replicas that keep the group's log: members, and perhaps a witness.
    pub keepers: Vec<MemberId>,
}

/// Prefetches the start of each message, which left the CPU cache while it waited to commit. One
/// loop fetches them side by side, where a reader waits for each.
pub(super) fn fetch<'a>(messages: impl Iterator<Item = &'a Bytes>) {
    black_box(messages.fold(0, |all, it| all ^ it.first().copied().unwrap_or(0)));
}

/// An application's own answer to a message of this member.
pub(super) type Answer = Box<dyn Any + Send>;

/// Turns a copy of the application's state into bytes.
pub(super) type Snapshot = Box<dyn FnOnce() -> Bytes + Send>;

/// The application of a member, which the group's task calls.
pub(super) trait Application: Send {
    /// Applies the next message. Returns the caller's result, if this member sent it.
    fn message(&mut self, message: &OrderedMessage, is_own: bool) -> Option<Answer>;
    /// Whether the application reads messages at all.
    fn reads(&self) -> bool {
        true
    }
    /// Takes the next view.
    fn view(&mut self, view: &OrderedView);
    /// Nothing new is ordered for now, or it is again.
    fn paused(&mut self, is_paused: bool);
    /// A snapshot of the state, for another member.
    fn save(&mut self) -> Bytes;
    /// A snapshot to be encoded on another thread, if the state is quick to copy.
    fn snapshot(&mut self) -> Option<Snapshot> {
        None
    }
    /// Restores another member's snapshot. Returns whether it is valid.
    fn load(&mut self, position: Position, state: &Bytes) -> bool;
}

/// The application of a group that has only readers: it has no state.
#[derive(Debug)]
pub(super) struct Stateless {
    /// Whether this application must not replace a state machine, whose state would be lost.
    pub(super) is_strict: bool,
}

impl Application for Stateless {
    fn message(&mut self, _: &OrderedMessage, _: bool) -> Option<Answer> {
        None
    }

    fn reads(&self) -> bool {
        false
    }

    fn view(&mut self, _: &OrderedView) {}

    fn paused(&mut self, _: bool) {}

    fn save(&mut self) -> Bytes {
        Bytes::new()
    }

    fn load(&mut self, _: Position, state: &Bytes) -> bool {
        state.is_empty() || !self.is_strict
    }
}
