//! The interface through which the event loop drives the layers above the core.
//!
//! A layer that only needs topics and occasional calls to the core, as the store and items do, runs
//! as a task of its own. One that must act in the same turn as the core implements [`Layer`].

use std::collections::{HashSet, VecDeque};
use std::fmt;
use std::task::Context;

use spinglass_core::{Draft, Driver, Instant, Now, TopicId};
use tokio::sync::watch;

use super::inbox::Inbox;
use super::status::NodeStatus;

/// A protocol above the core that runs in every iteration of the event loop.
pub trait Layer: fmt::Debug + Send {
    /// Whether the layer has work. If not, it wakes the loop once it has.
    fn poll(&mut self, _cx: &Context<'_>) -> bool {
        false
    }

    /// Runs the layer for one event-loop iteration, after the core has taken its inputs and before
    /// its outputs are sent. Returns when to run again.
    fn turn(&mut self, turn: &mut Turn<'_>) -> Next;

    /// Wakes the callers that are waiting on this layer, because the node has stopped.
    fn close(&mut self) {}
}

/// The parts of the event loop that a layer may use.
#[derive(Debug)]
pub struct Turn<'a> {
    pub driver: &'a mut Driver,
    pub now: Now,
    pub status: &'a watch::Sender<NodeStatus>,
    /// Whether a subscription has begun since the last event-loop iteration; the membership table
    /// shows it only later.
    pub has_subscribed: bool,
    pub(crate) inbox: &'a Inbox,
    /// The messages that have left the inbox, and for which the core has no room yet.
    pub(crate) taken: &'a VecDeque<(TopicId, Draft)>,
}

impl Turn<'_> {
    /// The topics with messages that were published, and are not yet sent or in the history.
    #[must_use]
    pub fn unsent_topics(&self) -> HashSet<TopicId> {
        let mut topics = self.inbox.topics();
        topics.extend(self.taken.iter().map(|(topic, _)| *topic));
        topics.extend(self.driver.node().unsent_topics());
        topics
    }
}

/// When the event loop must run a protocol layer again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Next {
    /// The layer must run again by this time at the latest; `None` sets no deadline.
    By(Option<Instant>),
    /// The layer has ended, and is removed.
    Never,
}

/// The higher protocol layers that one event loop drives, with their earliest deadline.
#[derive(Debug, Default)]
pub(crate) struct Layers {
    all: Vec<Box<dyn Layer>>,
    due: Option<Instant>,
    has_subscribed: bool,
}

impl Layers {
    pub(crate) const fn on_subscribed(&mut self) {
        self.has_subscribed = true;
    }

    /// Whether a subscription has begun since the last call.
    pub(crate) fn take_has_subscribed(&mut self) -> bool {
        std::mem::take(&mut self.has_subscribed)
    }

    pub(crate) fn add(&mut self, layer: Box<dyn Layer>) {
        self.all.push(layer);
    }

    /// The earliest time by which any layer must run again.
    pub(crate) const fn due(&self) -> Option<Instant> {
        self.due
    }

    /// Returns whether any layer has work. Polls all layers, since each must be able to wake the
    /// event loop.
    pub(crate) fn poll(&mut self, cx: &Context<'_>) -> bool {
        self.all.iter_mut().fold(false, |any, layer| layer.poll(cx) | any)
    }

    pub(crate) fn turn(&mut self, mut turn: Turn<'_>) {
        self.due = None;
        self.all.retain_mut(|layer| {
            let Next::By(due) = layer.turn(&mut turn) else { return false };
            self.due = self.due.into_iter().chain(due).min();
            true
        });
    }

    pub(crate) fn close(&mut self) {
        for layer in &mut self.all {
            layer.close();
        }
    }
}
