//! Writes to the agent's own row.
//!
//! Invariant: once a user has set an attribute successfully, the agent's own facts never overwrite
//! it. A write that fails leaves the attribute to the agent.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use spinglass::{ObjectName, TableError, Value};
use tokio::sync::Mutex;

use crate::{Agent, Caller, Error, Permission, Result};

/// The reserved table attribute in which the node announces its workers for requests and queue
/// groups.
const SERVES: &str = "&serves";

type Observer = Arc<dyn Fn(&str) + Send + Sync>;

/// Tracks which attributes of the agent's table row were set by users, so that the agent does not
/// overwrite them.
#[derive(Clone, Default)]
pub(crate) struct UserAttributes {
    /// The names of user-set attributes. Locked during each write, so that the agent cannot
    /// overwrite a user's value before its name is recorded.
    names: Arc<Mutex<BTreeSet<String>>>,
    observer: Option<Observer>,
}

impl UserAttributes {
    /// Runs `write` and, if it succeeds, marks the attributes in `written` as set by a user.
    async fn record<T>(
        &self,
        written: Vec<&str>,
        write: impl Future<Output = Result<T, TableError>>,
    ) -> Result<T> {
        if written.iter().any(|name| name.eq_ignore_ascii_case(SERVES)) {
            return Err(Error::invalid(format!("the attribute {SERVES} is reserved for workers")));
        }
        let mut names = self.names.lock().await;
        let result = write.await?;
        for name in written {
            names.insert(name.to_owned());
            if let Some(observer) = &self.observer {
                observer(name);
            }
        }
        Ok(result)
    }
}

impl Agent {
    /// Calls `observer` with the name of each attribute that a caller has set.
    #[must_use]
    pub fn with_attribute_observer(mut self, observer: Observer) -> Self {
        self.user_attributes.observer = Some(observer);
        self
    }

    /// Atomically sets attributes in the agent's membership table row. A null value removes its
    /// attribute.
    ///
    /// # Errors
    /// The write is denied, a name is invalid, or the row would be too large.
    pub async fn set_attributes(
        &self,
        caller: &Caller,
        attributes: Vec<(&str, Value)>,
    ) -> Result<()> {
        caller.authorize(Permission::Write)?;
        let table = self.node()?.table();
        let names = attributes.iter().map(|(name, _)| *name).collect();
        self.user_attributes.record(names, table.set_all(attributes)).await
    }

    /// Stores `bytes` as an object (a file) that attribute `name` of the agent's table row refers
    /// to.
    ///
    /// # Errors
    /// The write is denied, the name is invalid, or the object is too large.
    pub async fn put_object(
        &self,
        caller: &Caller,
        name: &str,
        bytes: Bytes,
    ) -> Result<ObjectName> {
        caller.authorize(Permission::Write)?;
        let table = self.node()?.table();
        self.user_attributes.record(vec![name], table.put_object(name, bytes)).await
    }

    /// Sets an attribute that the agent measures itself, unless a user has set it.
    ///
    /// # Errors
    /// The fleet's rules forbid the name, or the row is full.
    pub async fn set_fact(&self, name: &str, value: Value) -> Result<()> {
        let table = self.node()?.table();
        let names = self.user_attributes.names.lock().await;
        if !names.contains(name) {
            table.set(name, value).await?;
        }
        Ok(())
    }
}
