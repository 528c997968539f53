//! The fleet's key-value store.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use pyo3::prelude::*;
use spinglass::{Entry, KeyChange, LockOptions, Locked, Position, Watch, WatchEvent};

use crate::call::Call;
use crate::error::{Busy, Failure, Result};
use crate::lock::Lock;
use crate::runtime::Tied;
use crate::stream::{Source, Stream};
use crate::value::{Payload, Seconds};

/// A store entry's value and revision, as passed to Python.
type EntryFields = (Payload, u64);

fn fields(entry: Entry) -> EntryFields {
    (Payload(entry.value), entry.revision.0)
}

impl Source for Watch {
    /// A watch event as passed to Python: the revision, whether the event is a snapshot, and each
    /// key with its entry (`None` if deleted).
    type Event = (u64, bool, Vec<(String, Option<EntryFields>)>);

    async fn read(&mut self) -> Result<Self::Event> {
        loop {
            return Ok(match self.next().await? {
                WatchEvent::Snapshot { snapshot, .. } => {
                    let keys = snapshot.entries.into_iter();
                    let keys = keys.map(|(key, entry)| (key, Some(fields(entry))));
                    (snapshot.revision.0, true, keys.collect())
                }
                WatchEvent::Changes { revision, changes } => {
                    let keys = changes.into_iter().map(|(key, entry)| (key, entry.map(fields)));
                    (revision.0, false, keys.collect())
                }
                _ => continue,
            });
        }
    }
}

/// Starts a node's store with the program's options, at its first use.
pub(crate) struct LazyStore {
    options: spinglass::StoreOptions,
    is_started: AtomicBool,
}

impl LazyStore {
    pub(crate) const fn new(options: spinglass::StoreOptions) -> Self {
        Self { options, is_started: AtomicBool::new(false) }
    }

    pub(crate) fn is_started(&self) -> bool {
        self.is_started.load(Ordering::Relaxed)
    }

    pub(crate) fn start(&self, node: &spinglass::Node) -> spinglass::Store {
        let is_first = !self.is_started.swap(true, Ordering::Relaxed);
        // The node adopts this store only while a handle to it exists.
        let _started = is_first.then(|| spinglass::Store::with_options(node, self.options));
        node.store()
    }

    pub(crate) fn journals(&self, node: &spinglass::Node) -> spinglass::Journals {
        self.start(node);
        node.journals()
    }
}

#[pyclass(frozen, module = "spinglass._native")]
pub(crate) struct Store(pub(crate) Tied<spinglass::Store>);

#[pymethods]
impl Store {
    /// Returns a description of the key-value store's availability, for use in timeout errors.
    fn availability(&self) -> Result<String> {
        self.0.with(|store| store.report().reason())
    }

    fn get(&self, key: String) -> Result<Call> {
        self.0.call(|store| async move { Ok(store.get(&key).await?.map(fields)) })
    }

    fn entries(&self, prefix: String) -> Result<Call> {
        self.0.call(|store| async move {
            let entries = store.list(&prefix).await?.into_iter();
            Ok(entries.map(|(key, entry)| (key, fields(entry))).collect::<Vec<_>>())
        })
    }

    fn set(
        &self,
        key: String,
        value: &[u8],
        expected: Option<u64>,
        ttl: Option<Seconds>,
    ) -> Result<Call> {
        let (value, expected) = (Bytes::copy_from_slice(value), expected.map(Position));
        // The store counts whole seconds, and a key must not expire early.
        let ttl = ttl.map(|ttl| Duration::from_secs_f64(ttl.0.as_secs_f64().ceil()));
        if ttl == Some(Duration::ZERO) {
            return Err(Failure::invalid("ttl must be above 0, or None for a key that stays"));
        }
        if ttl.is_none() {
            return self
                .0
                .call(|store| async move { Ok(store.set(&key, value, expected).await?.0) });
        }
        let change = KeyChange { key, expected, value: Some(value), lasts: ttl };
        self.0.call(|store| async move { Ok(store.change(vec![change]).await?.0) })
    }

    fn delete(&self, key: String, expected: Option<u64>) -> Result<Call> {
        let expected = expected.map(Position);
        self.0.call(|store| async move { Ok(store.delete(&key, expected).await?.0 != 0) })
    }

    fn watch(&self, prefix: &str, after: Option<u64>) -> Result<Stream> {
        self.0.with(|store| Stream::new(&self.0.runtime, store.watch(prefix, after.map(Position))))
    }

    fn lock(&self, name: String, wait: bool, lease: Option<Seconds>) -> Result<Call> {
        let options = LockOptions::default().wait(wait).lease(lease.map(|lease| lease.0));
        let runtime = Arc::clone(&self.0.runtime);
        self.0.call(|store| async move {
            match store.lock_with(&name, &options).await? {
                Locked::Held(guard) => Ok(Lock::new(&runtime, guard)),
                Locked::Busy | Locked::WasDone => {
                    Err(Failure::new::<Busy>(format!("the lock {name:?} has another holder")))
                }
            }
        })
    }
}
