//! A member between its set-up and its first turn, and the handle that owns it afterwards.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use spinglass_core::MemberId;
use tokio::sync::watch;

use crate::env::{self, Scoped};
use crate::handle::NodeHandle;
use crate::runtime::clock::Clock;
use crate::runtime::inbox::Command;
use crate::runtime::layer::Layer;
use crate::runtime::status::NodeStatus;
use crate::runtime::task::Task;
use crate::shared::Shared;

/// A node's id and the kinds of keys that it uses, which are fixed at startup.
#[derive(Debug, Clone, Copy)]
pub struct NodeInfo {
    pub id: MemberId,
    pub development: bool,
    /// Whether the node's key was generated for this run.
    pub is_ephemeral: bool,
}

/// A member that is set up, to which layers and tasks can be added before its first turn.
pub struct Starting {
    pub(super) task: Task,
    pub(super) shared: Arc<Shared>,
    pub(super) status: watch::Receiver<NodeStatus>,
    pub(super) info: NodeInfo,
    pub(super) clock: Clock,
    pub(super) state: Option<PathBuf>,
}

impl Starting {
    /// The state that the member's layers share.
    pub const fn shared(&self) -> &Arc<Shared> {
        &self.shared
    }

    /// The clock of the member's event loop.
    pub const fn clock(&self) -> Clock {
        self.clock
    }

    /// The file beside which the member keeps its state.
    pub fn state_file(&self) -> Option<&Path> {
        self.state.as_deref()
    }

    /// Adds a layer to the event loop.
    pub fn add_layer(&mut self, layer: impl Layer + 'static) {
        self.task.add_layer(layer);
    }

    /// Starts a task that ends with the event loop.
    pub fn spawn(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        self.task.own(Scoped::spawn(task));
    }

    /// Starts the event loop.
    pub fn run(self) -> Running {
        env::spawn(self.task.run());
        Running { shared: self.shared, status: self.status, info: self.info }
    }
}

impl fmt::Debug for Starting {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Starting").field("info", &self.info).finish_non_exhaustive()
    }
}

/// A running member. Dropping it stops the member at once.
#[derive(Debug)]
pub struct Running {
    /// The state that the member's layers share.
    pub shared: Arc<Shared>,
    /// The member's status as of the last turn of its event loop.
    pub status: watch::Receiver<NodeStatus>,
    /// The facts that are fixed at the start.
    pub info: NodeInfo,
}

impl Running {
    /// Returns a handle that does not keep the member running.
    pub fn handle(&self) -> NodeHandle {
        NodeHandle::new(&self.shared)
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // After a graceful close there is no task left to stop.
        let _ = self.shared.inbox.command(Command::Stop);
    }
}
