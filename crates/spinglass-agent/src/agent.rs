//! The handle that all front ends share.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};

use spinglass::internal::client_budget;
use spinglass::{Node, Store};

use crate::attributes::UserAttributes;
use crate::bans::GuardSlot;
use crate::budget::Budget;
use crate::history::Recorder;
use crate::kv::WriteWindow;
use crate::retained::Retained;
use crate::services::Registry;
use crate::{Error, ErrorKind, Result};
use spinglass_mqtt::Broker;

/// A handle to a running agent: its gossip node, key-value store, service registry and event
/// history. Clones share them.
///
/// It does not keep the node alive: once the node is gone, operations fail with
/// [`ErrorKind::Closed`].
#[derive(Clone)]
pub struct Agent {
    node: Weak<Node>,
    store: Option<Store>,
    registry: Option<Registry>,
    broker: Option<Broker>,
    history: Recorder,
    budget: Budget,
    pub(crate) writes: WriteWindow,
    pub(crate) user_attributes: UserAttributes,
    pub(crate) guard: GuardSlot,
    pub(crate) guard_file: Option<Arc<Path>>,
    pub(crate) retained: Option<Arc<Retained>>,
}

impl fmt::Debug for Agent {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Agent").finish_non_exhaustive()
    }
}

impl Agent {
    /// Creates an agent for `node`, without a store or a service registry.
    #[must_use]
    pub fn new(node: Weak<Node>) -> Self {
        let (history, user_attributes, guard) = Default::default();
        let budget = node.upgrade().map_or_default(|node| client_budget(&node));
        Self {
            node,
            store: None,
            registry: None,
            broker: None,
            history,
            budget,
            writes: WriteWindow::default(),
            user_attributes,
            guard,
            guard_file: None,
            retained: None,
        }
    }

    /// Restores the items and retained messages that the agent has published, and keeps new ones,
    /// in files beside the node's `state`.
    #[must_use]
    pub async fn with_files(self, node: &Arc<Node>, state: &Path) -> Self {
        let beside = |suffix| -> PathBuf { spinglass::env::fs::beside(state, suffix) };
        if let Err(error) = node.items().keep_in(beside(".items")).await {
            tracing::error!(%error, "cannot publish the saved items");
        }
        let retained = Arc::new(Retained::restore(node, beside(".retained")));
        Self { guard_file: Some(beside(".guard").into()), retained: Some(retained), ..self }
    }

    /// Waits until the retained messages are saved, before the agent stops.
    pub async fn save_retained(&self) {
        if let Some(retained) = &self.retained {
            // An alarm has reported the failure.
            let _ = retained.confirm().await;
        }
    }

    /// Sets the key-value store that the agent serves to its callers.
    #[must_use]
    pub fn with_store(self, store: impl Into<Option<Store>>) -> Self {
        Self { store: store.into(), ..self }
    }

    /// Sets the registry in which callers register local services.
    #[must_use]
    pub fn with_registry(self, registry: impl Into<Option<Registry>>) -> Self {
        Self { registry: registry.into(), ..self }
    }

    /// Adds the broker that serves MQTT clients.
    #[must_use]
    pub fn with_broker(self, broker: impl Into<Option<Broker>>) -> Self {
        Self { broker: broker.into(), ..self }
    }

    /// The MQTT broker, if MQTT is enabled.
    #[must_use]
    pub const fn broker(&self) -> Option<&Broker> {
        self.broker.as_ref()
    }

    /// Sets the recorder that holds the agent's history of events, failed machines and charts.
    #[must_use]
    pub fn with_history(self, history: Recorder) -> Self {
        Self { history, ..self }
    }

    /// The memory that all of the agent's clients share.
    #[must_use]
    pub const fn budget(&self) -> &Budget {
        &self.budget
    }

    /// Returns the agent's node. Do not hold the `Arc` while waiting for a client: the node stops
    /// only when its last reference is dropped.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub fn node(&self) -> Result<Arc<Node>> {
        self.node.upgrade().ok_or_else(|| Error::new(ErrorKind::Closed, "the agent is leaving"))
    }

    /// Returns the key-value store, for watches and status queries. API front ends write to it
    /// through the methods of `Agent` instead.
    ///
    /// # Errors
    /// The agent has none.
    pub fn store(&self) -> Result<&Store> {
        let missing = || Error::new(ErrorKind::Unsupported, "this agent has no store");
        self.store.as_ref().ok_or_else(missing)
    }

    pub(crate) fn registry(&self) -> Result<&Registry> {
        let missing = || Error::new(ErrorKind::Unsupported, "this agent offers no services");
        self.registry.as_ref().ok_or_else(missing)
    }

    /// Returns the recorder that holds recent events, failed machines and chart data.
    #[must_use]
    pub const fn history(&self) -> &Recorder {
        &self.history
    }

    /// Records the fleet's history until the node is dropped. Call this only once per agent.
    pub async fn record_history(self) {
        self.history.record(self.node).await;
    }
}
