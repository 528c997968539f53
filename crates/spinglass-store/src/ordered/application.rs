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
    /// The next message in the group's total order.
    Message(OrderedMessage),
    /// The group's agreed membership (view) has changed at this point in the order.
    View(OrderedView),
    /// No sequencer is reachable, so nothing new is ordered: this member may be cut off from the
    /// others.
    Paused,
    /// A sequencer is reachable again, and ordering continues.
    Resumed,
    /// This member missed messages here, because it was disconnected for longer than the others
    /// retain them.
    Skipped {
        /// The position in the total order of the last missed message.
        until: Position,
    },
    /// This reader was too slow. It gets nothing more: subscribe again.
    Overrun,
}

/// A message with its position in the total order.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct OrderedMessage {
    /// The message's position in the group's total order.
    pub position: Position,
    /// The member that sent the message.
    pub from: MemberId,
    /// The application's bytes, as the sender published them.
    pub payload: Bytes,
}

/// The members of an ordered group from some position on.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct OrderedView {
    /// The position in the total order of the last message before this membership change.
    pub position: Position,
    /// The view's number, which rises by one from view to view.
    pub number: u64,
    /// The group's members in this view, longest-standing first.
    pub members: Vec<MemberId>,
    /// The voting replicas that keep the group's log: members, and perhaps a witness.
    pub keepers: Vec<MemberId>,
}

/// Prefetches the first byte of each message, which left the CPU cache while waiting to commit. One
/// tight loop overlaps the cache misses, which a reader would take one by one.
pub(super) fn fetch<'a>(messages: impl Iterator<Item = &'a Bytes>) {
    black_box(messages.fold(0, |all, it| all ^ it.first().copied().unwrap_or(0)));
}

/// The type-erased result of applying one of this member's messages, which is returned to its
/// sender.
pub(super) type Answer = Box<dyn Any + Send>;

/// A closure that owns a copy of the application's state and serializes it, so that it can run on
/// another thread.
pub(super) type Snapshot = Box<dyn FnOnce() -> Bytes + Send>;

/// The callbacks through which an ordered group delivers messages, membership changes and snapshots
/// to a member's state machine.
pub(super) trait Application: Send {
    /// Applies the next ordered message to the state machine. If this member sent it, returns the
    /// result for the publishing caller.
    fn message(&mut self, message: &OrderedMessage, is_own: bool) -> Option<Answer>;
    /// Whether the application reads messages at all.
    fn reads(&self) -> bool {
        true
    }
    /// Notifies the application of a change in the group's agreed membership (view).
    fn view(&mut self, view: &OrderedView);
    /// Notifies the application that message ordering has paused or resumed.
    fn paused(&mut self, is_paused: bool);
    /// Serializes the application's state as a snapshot that another member can load.
    fn save(&mut self) -> Bytes;
    /// A snapshot to be encoded on another thread, if the state is quick to copy.
    fn snapshot(&mut self) -> Option<Snapshot> {
        None
    }
    /// Restores another member's snapshot. Returns whether it is valid.
    fn load(&mut self, position: Position, state: &Bytes) -> bool;
}

/// A no-op state machine, for ordered groups that are consumed only through event subscriptions.
#[derive(Debug)]
pub(super) struct Stateless {
    /// Whether to reject non-empty snapshots, so that this no-op application cannot silently
    /// discard a real state machine's state.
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
