//! Writes to the agent's own row.
//!
//! Invariant: once a user has set an attribute successfully, the agent's own facts never overwrite
//! it. A write that fails leaves the attribute to the agent.
//!
//! Of a setting and a command for one attribute, the later one holds, also over a restart.

mod file;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use spinglass::{ObjectName, Table, Value};
use tokio::sync::{Mutex, MutexGuard};

use self::file::{AttributeFile, Commanded};
use crate::{Agent, Caller, Error, ErrorKind, Permission, Result};

/// The reserved table attribute in which the node announces its workers for requests and queue
/// groups.
const SERVES: &str = "&serves";

type Observer = Arc<dyn Fn(&str) + Send + Sync>;

/// Tracks which attributes of the agent's table row were set by users, so that the agent does not
/// overwrite them.
#[derive(Clone, Default)]
pub(crate) struct UserAttributes {
    /// Locked during each write, so that the agent cannot overwrite a user's value before its name
    /// is recorded.
    state: Arc<Mutex<State>>,
    observer: Option<Observer>,
}

#[derive(Default)]
struct State {
    /// The attributes that a setting or a command has set or removed since the start.
    names: BTreeSet<String>,
    /// The values that the settings give.
    configured: BTreeMap<String, Value>,
    commanded: BTreeMap<String, Commanded>,
    file: Option<AttributeFile>,
}

impl State {
    fn note_command(&mut self, name: &str, value: Value, object: Option<Bytes>) {
        let overrides = self.configured.get(name).cloned().unwrap_or(Value::Null);
        if value == overrides {
            self.commanded.remove(name);
        } else {
            self.commanded.insert(name.into(), Commanded { value, overrides, object });
        }
    }
}

impl UserAttributes {
    /// Takes the lock for a write of these attributes.
    async fn begin(&self, names: &[&str]) -> Result<MutexGuard<'_, State>> {
        if names.iter().any(|name| name.eq_ignore_ascii_case(SERVES)) {
            return Err(Error::invalid(format!("the attribute {SERVES} is reserved for workers")));
        }
        Ok(self.state.lock().await)
    }

    /// Marks attributes as set by a user, and waits until the commanded ones are saved.
    async fn finish(&self, mut state: MutexGuard<'_, State>, names: &[&str]) -> Result<(), String> {
        for name in names {
            state.names.insert((*name).to_owned());
            if let Some(observer) = &self.observer {
                observer(name);
            }
        }
        let State { commanded, file: Some(file), .. } = &mut *state else { return Ok(()) };
        let saved = file.save(commanded);
        drop(state);
        saved.await
    }
}

/// The error for a change that holds, but is not on the disk.
pub(crate) fn unsaved(reason: String) -> Error {
    Error::new(ErrorKind::UnknownOutcome, format!("the change is made, but {reason}"))
}

async fn restore(table: &Table, name: &str, saved: &Commanded) -> Result<()> {
    match &saved.object {
        Some(object) => drop(table.put_object(name, object.clone()).await?),
        None => table.set(name, saved.value.clone()).await?,
    }
    Ok(())
}

impl Agent {
    /// Calls `observer` with the name of each attribute that a caller has set.
    #[must_use]
    pub fn with_attribute_observer(mut self, observer: Observer) -> Self {
        self.user_attributes.observer = Some(observer);
        self
    }

    /// Sets the attributes that commands have set before a restart, unless their setting has
    /// changed since, and keeps further ones in the file at `path`. Call it after the first
    /// [`configure_attributes`](Self::configure_attributes).
    ///
    /// # Errors
    /// The agent is shutting down.
    pub async fn keep_attributes(&self, path: PathBuf) -> Result<()> {
        let (table, disk) = self.node().map(|node| (node.table(), node.disk()))?;
        let mut state = self.user_attributes.state.lock().await;
        let (mut file, saved) = AttributeFile::open(path, disk);
        for (name, saved) in saved {
            if *state.configured.get(&name).unwrap_or(&Value::Null) != saved.overrides {
                continue;
            }
            match restore(&table, &name, &saved).await {
                Ok(()) => drop(state.names.insert(name.clone())),
                // It stays in the file, since the cause may be a mistake in the settings.
                Err(error) => tracing::error!("cannot set the saved attribute {name}: {error}"),
            }
            state.commanded.insert(name, saved);
        }
        // A failure raises an alarm.
        drop(file.save(&state.commanded));
        state.file = Some(file);
        Ok(())
    }

    /// Atomically sets attributes that come from the agent's settings or from files, and so need
    /// not be saved. A null value removes its attribute.
    ///
    /// # Errors
    /// A name is invalid, or the row would be too large.
    pub async fn configure_attributes(&self, attributes: Vec<(&str, Value)>) -> Result<()> {
        let table = self.node()?.table();
        let names: Vec<&str> = attributes.iter().map(|(name, _)| *name).collect();
        let mut state = self.user_attributes.begin(&names).await?;
        table.set_all(attributes.clone()).await?;
        for (name, value) in attributes {
            state.commanded.remove(name);
            match value {
                Value::Null => state.configured.remove(name),
                value => state.configured.insert(name.into(), value),
            };
        }
        // A failure raises an alarm.
        let _ = self.user_attributes.finish(state, &names).await;
        Ok(())
    }

    /// Atomically sets attributes in the agent's membership table row, and saves them. A null value
    /// removes its attribute.
    ///
    /// # Errors
    /// The write is denied, a name is invalid, the row would be too large, or the disk refuses.
    pub async fn set_attributes(
        &self,
        caller: &Caller,
        attributes: Vec<(&str, Value)>,
    ) -> Result<()> {
        caller.authorize(Permission::Write)?;
        let table = self.node()?.table();
        let names: Vec<&str> = attributes.iter().map(|(name, _)| *name).collect();
        let mut state = self.user_attributes.begin(&names).await?;
        table.set_all(attributes.clone()).await?;
        for (name, value) in attributes {
            state.note_command(name, value, None);
        }
        self.user_attributes.finish(state, &names).await.map_err(unsaved)
    }

    /// Stores `bytes` as an object (a file) that attribute `name` of the agent's table row refers
    /// to.
    ///
    /// # Errors
    /// The write is denied, the name is invalid, the object is too large, or the disk refuses.
    pub async fn put_object(
        &self,
        caller: &Caller,
        name: &str,
        bytes: Bytes,
    ) -> Result<ObjectName> {
        caller.authorize(Permission::Write)?;
        let table = self.node()?.table();
        let mut state = self.user_attributes.begin(&[name]).await?;
        let object = table.put_object(name, bytes.clone()).await?;
        state.note_command(name, object.to_value(), Some(bytes));
        self.user_attributes.finish(state, &[name]).await.map_err(unsaved)?;
        Ok(object)
    }

    /// Sets an attribute that the agent measures itself, unless a user has set it.
    ///
    /// # Errors
    /// The fleet's rules forbid the name, or the row is full.
    pub async fn set_fact(&self, name: &str, value: Value) -> Result<()> {
        let table = self.node()?.table();
        let state = self.user_attributes.state.lock().await;
        if !state.names.contains(name) {
            table.set(name, value).await?;
        }
        Ok(())
    }
}
