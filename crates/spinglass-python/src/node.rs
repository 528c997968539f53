//! A node: its lifetime, its members and its table.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use pyo3::prelude::*;
use spinglass::{Member, StoreOptions, WaitError, ZonePath};

use crate::call::Call;
use crate::error::{Failure, Result, Timeout};
use crate::items::Items;
use crate::runtime::{Runtime, Tied};
use crate::services::Services;
use crate::store::Store;
use crate::topic::Topic;
use crate::value::{Field, Fields, Seconds};

/// A member's id, address and region, as passed to Python.
pub(crate) type MemberFields = (String, String, String);

pub(crate) fn member_fields(member: Member) -> MemberFields {
    (member.id.to_string(), member.address.to_string(), member.region)
}

#[pyclass(frozen, module = "spinglass._native")]
pub(crate) struct Node {
    node: Tied<Arc<spinglass::Node>>,
    #[pyo3(get)]
    id: String,
    store_options: StoreOptions,
    is_server: bool,
    /// Whether the node's store has been started. A node that is not a store server starts it on
    /// first use.
    uses_store: AtomicBool,
}

impl Node {
    pub(crate) fn new(
        runtime: &Arc<Runtime>,
        node: spinglass::Node,
        store_options: StoreOptions,
        is_server: bool,
    ) -> Self {
        if is_server {
            start_store(&node, store_options);
        }
        let (id, uses_store) = (node.id().to_string(), AtomicBool::new(is_server));
        Self { node: runtime.tie(Arc::new(node)), id, store_options, is_server, uses_store }
    }
}

/// Starts the node's store with these options, so that later calls of `node.store()` return that
/// store.
fn start_store(node: &spinglass::Node, options: StoreOptions) {
    let _started = spinglass::Store::with_options(node, options);
    drop(node.store());
}

#[pymethods]
impl Node {
    fn address(&self) -> Result<String> {
        self.node.with(|node| node.local_addr().to_string())
    }

    fn alarms(&self) -> Result<Vec<(String, String, String)>> {
        let alarms = self.node.with(|node| node.alarms())?.into_iter();
        Ok(alarms.map(|alarm| (alarm.kind.into(), alarm.says, alarm.advice)).collect())
    }

    fn topic(&self, name: &str) -> Result<Topic> {
        self.node.with(|node| Topic::new(&self.node.runtime, node, name))?
    }

    fn items(&self) -> Result<Items> {
        self.node.with(|node| Items(self.node.runtime.tie(node.items())))
    }

    fn services(&self) -> Result<Services> {
        self.node.with(|node| Services(self.node.runtime.tie(node.services())))
    }

    fn store(&self) -> Result<Store> {
        self.node.with(|node| {
            if !self.uses_store.swap(true, Ordering::Relaxed) {
                start_store(node, self.store_options);
            }
            Store(self.node.runtime.tie(node.store()))
        })
    }

    fn members(&self) -> Result<Call> {
        self.node.call(|node| async move {
            Ok(node.members().await.into_iter().map(member_fields).collect::<Vec<_>>())
        })
    }

    fn wait_for_members(&self, count: usize, timeout: Seconds) -> Result<Call> {
        self.node.call(|node| async move {
            match node.wait_for_members_within(count, timeout.0).await {
                Ok(()) => Ok(node.wait_until_synchronized().await?),
                Err(WaitError::Closed(closed)) => Err(closed.into()),
                Err(absent) => Err(Failure::new::<Timeout>(absent)),
            }
        })
    }

    fn attributes(&self) -> Result<Call> {
        self.node.call(|node| async move { Ok(Fields(node.table().own().await?)) })
    }

    fn set_attributes(&self, attributes: BTreeMap<String, Field>) -> Result<Call> {
        self.node.call(|node| async move {
            let pairs: Vec<_> =
                attributes.iter().map(|(name, value)| (name.as_str(), value.0.clone())).collect();
            Ok(node.table().set_all(pairs).await?)
        })
    }

    fn query(&self, sql: String, zone: &str, timeout: Seconds) -> Result<Call> {
        let zone = ZonePath::parse(zone).map_err(Failure::invalid)?;
        self.node.call(|node| async move {
            let hosts = node.table().query_in(&zone, &sql, timeout.0).await?;
            let columns: Vec<_> = hosts.columns.iter().map(ToString::to_string).collect();
            let rows: Vec<_> = hosts.rows.into_iter().map(Fields).collect();
            Ok((columns, rows, hosts.reach.is_whole()))
        })
    }

    /// Cancels the node's other pending calls, and leaves the fleet gracefully. Call `stop`
    /// afterwards.
    fn leave(&self, timeout: Seconds) -> Result<Call> {
        let node = self.node.with(|node| Arc::clone(node))?;
        let (uses_store, is_server) = (self.uses_store.load(Ordering::Relaxed), self.is_server);
        self.node.runtime.closed.set();
        Ok(Call::new(&self.node.runtime, async move {
            if is_server {
                node.store().stop().await;
            } else if uses_store {
                // The store logs a failed handover, which a program that ends cannot repair.
                drop(node.store().leave().await);
            }
            node.leave_after_readers(timeout.0).await.map_err(Failure::new::<Timeout>)
        }))
    }

    fn stop(&self) -> Result<()> {
        self.node.with_slot(|node| *node = None)?;
        self.node.runtime.stop();
        Ok(())
    }

    /// A call that panics. Tests use it to check that a build turns panics into exceptions.
    fn panic(&self) -> Call {
        self.node.runtime.call::<()>(async { panic!("requested by a test") })
    }
}
