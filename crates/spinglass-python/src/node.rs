//! A node: its lifetime, its members and its table.

use std::collections::BTreeMap;
use std::sync::Arc;

use pyo3::prelude::*;
use spinglass::{Member, StoreOptions, WaitError, ZonePath};

use crate::call::Call;
use crate::error::{Failure, Result, Timeout};
use crate::items::Items;
use crate::journal::status_fields;
use crate::runtime::{Runtime, Tied};
use crate::services::Services;
use crate::store::{LazyStore, Store};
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
    store: Arc<LazyStore>,
    is_server: bool,
}

impl Node {
    pub(crate) fn new(
        runtime: &Arc<Runtime>,
        node: spinglass::Node,
        store_options: StoreOptions,
        is_server: bool,
    ) -> Self {
        let (id, store) = (node.id().to_string(), Arc::new(LazyStore::new(store_options)));
        if is_server {
            store.start(&node);
        }
        Self { node: runtime.tie(Arc::new(node)), id, store, is_server }
    }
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
        self.node.with(|node| Topic::new(&self.node.runtime, node, &self.store, name))?
    }

    fn items(&self) -> Result<Items> {
        self.node.with(|node| Items(self.node.runtime.tie(node.items())))
    }

    fn services(&self) -> Result<Services> {
        self.node.with(|node| Services(self.node.runtime.tie(node.services())))
    }

    fn store(&self) -> Result<Store> {
        self.node.with(|node| Store(self.node.runtime.tie(self.store.start(node))))
    }

    fn journals(&self) -> Result<Call> {
        let journals = self.node.with(|node| self.store.journals(node))?;
        Ok(self.node.runtime.call(async move {
            Ok(journals.list().await?.into_iter().map(status_fields).collect::<Vec<_>>())
        }))
    }

    fn set_journal_limits(
        &self,
        level: String,
        bytes: Option<u64>,
        age: Option<Seconds>,
    ) -> Result<Call> {
        if level.contains('/') {
            return Err(Failure::invalid(format!("{level:?} is a topic: name its first level")));
        }
        let journals = self.node.with(|node| self.store.journals(node))?;
        Ok(self.node.runtime.call(async move {
            Ok(journals.open(&level).await?.set_limits(bytes, age.map(|it| it.0)).await?)
        }))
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
        let (uses_store, is_server) = (self.store.is_started(), self.is_server);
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
