//! A session's transactions: their beginning, their end, and the changes that they make.

use std::collections::BTreeMap;

use pgwire::messages::response::TransactionStatus as Status;
use spinglass::{NewFunction, Value};
use spinglass_agent::Permission;

use super::Session;
use crate::sql::READ_ONLY;
use crate::sql::changes::{Change, Changes};
use crate::sql::error::PgError;
use crate::sql::listen::Listener;
use crate::sql::read_set::ReadSet;
use crate::sql::statement::{Modes, Verb};

impl Session {
    pub(super) fn begin(&mut self, modes: &Modes) -> Result<(), PgError> {
        if self.status == Status::Idle {
            self.status = Status::Transaction;
        } else {
            self.warn("there is already a transaction in progress");
        }
        self.apply(modes, "transaction_", true)
    }

    /// Sets the read-only mode and isolation level of the current transaction, or the session's
    /// defaults if `is_session`.
    pub(super) fn set_modes(&mut self, modes: &Modes, is_session: bool) -> Result<(), PgError> {
        if is_session {
            return self.apply(modes, "default_transaction_", false);
        }
        if self.status == Status::Idle {
            self.warn("SET TRANSACTION can only be used in transaction blocks");
        }
        self.apply(modes, "transaction_", true)
    }

    fn apply(&mut self, modes: &Modes, prefix: &str, is_local: bool) -> Result<(), PgError> {
        let reads_only = modes.reads_only.map(|only| if only { "on" } else { "off" });
        for (name, value) in [("read_only", reads_only), ("isolation", modes.level)] {
            if let Some(value) = value {
                self.settings.set(&format!("{prefix}{name}"), value, is_local)?;
            }
        }
        Ok(())
    }

    /// Ends a transaction as the client asks, or rolls it back if it has failed. Returns `COMMIT`
    /// or `ROLLBACK` accordingly.
    pub(super) async fn end_block(
        &mut self,
        commits: bool,
        chains: bool,
    ) -> Result<&'static str, PgError> {
        if self.status == Status::Idle {
            self.warn("there is no transaction in progress");
        }
        let commits = commits && self.status != Status::Error;
        if commits {
            self.commit().await?;
        }
        self.end(commits, chains);
        Ok(if commits { "COMMIT" } else { "ROLLBACK" })
    }

    pub(super) fn go_back(&mut self, savepoint: &str) -> Result<(), PgError> {
        self.portals.go_back(self.changes.go_back(savepoint)?);
        self.status = Status::Transaction;
        Ok(())
    }

    /// Checks whether a statement is allowed now. A failed transaction only allows its end, or a
    /// return to a savepoint. Savepoints need a transaction block.
    pub(super) fn check_block(&self, verb: &Verb) -> Result<(), PgError> {
        let ends = matches!(verb, Verb::Commit { .. } | Verb::Rollback { .. });
        if self.status == Status::Error && !ends && !matches!(verb, Verb::RollbackTo(_)) {
            return Err(PgError::new(
                "25P02",
                "current transaction is aborted, commands ignored until end of transaction block",
            ));
        }
        let is_savepoint =
            matches!(verb, Verb::Savepoint(_) | Verb::Release(_) | Verb::RollbackTo(_));
        if is_savepoint && self.status == Status::Idle {
            return Err(PgError::new("25P01", "savepoints can only be used in transaction blocks"));
        }
        Ok(())
    }

    pub(super) fn check_changes(&self, what: &str) -> Result<(), PgError> {
        if !self.caller.has(Permission::Write) {
            return Err(PgError::new("42501", READ_ONLY));
        }
        if self.settings().reads_only {
            let text = format!("cannot execute {what} in a read-only transaction");
            return Err(PgError::new("25006", &text));
        }
        Ok(())
    }

    pub(super) fn change(&mut self, changes: Vec<Change>) -> Result<(), PgError> {
        if changes.is_empty() { Ok(()) } else { self.changes.add(changes, &self.share) }
    }

    /// Commits the pending changes (autocommit), unless an explicit transaction block is open.
    ///
    /// # Errors
    /// A change can't be made.
    pub(in crate::sql) async fn settle(&mut self) -> Result<(), PgError> {
        if self.status == Status::Idle { self.commit().await } else { Ok(()) }
    }

    /// Ends the implicit transaction of a simple query, or of the messages up to a `Sync`. An
    /// explicit transaction block stays open.
    pub(in crate::sql) fn end_message(&mut self) {
        if self.status == Status::Idle {
            self.end(true, false);
        }
    }

    /// Notes an error: a transaction block fails, and any other transaction is rolled back.
    pub(in crate::sql) fn fail(&mut self) {
        match self.status {
            Status::Idle => self.end(false, false),
            Status::Transaction | Status::Error => self.status = Status::Error,
        }
    }

    fn end(&mut self, is_committed: bool, chains: bool) {
        self.changes = Changes::default();
        self.portals.end(is_committed);
        let goes_on = chains && self.status != Status::Idle;
        self.settings.end(is_committed, goes_on);
        self.status = if goes_on { Status::Transaction } else { Status::Idle };
    }

    /// Applies the transaction's changes: first one atomic write to the key-value store, then one
    /// atomic update of the agent's own row, then the rest in order. If a step fails, earlier ones
    /// are not undone.
    async fn commit(&mut self) -> Result<(), PgError> {
        let (own, reads) = (self.changes.own(), self.changes.reads.clone());
        let changes = self.changes.take();
        if changes.is_empty() {
            return Ok(());
        }
        let done = self.make(&own, &reads, changes).await;
        if done.is_err() {
            self.end(false, false);
        }
        done
    }

    async fn make(
        &mut self,
        own: &BTreeMap<String, Value>,
        reads: &ReadSet,
        changes: Vec<Change>,
    ) -> Result<(), PgError> {
        let agent = self.server.agent.clone();
        let (mut keys, mut others) = (Vec::new(), Vec::new());
        for change in changes {
            match change {
                Change::Keys(more) => keys.extend(more),
                other => others.push(other),
            }
        }
        if !keys.is_empty() {
            self.make_keys(keys, reads).await?;
        }
        if !own.is_empty() {
            let row = own.iter().map(|(name, value)| (name.as_str(), value.clone()));
            agent.set_attributes(&self.caller, row.collect()).await?;
            // New attributes are columns at once.
            self.server.live.see_own(own);
        }
        for change in others {
            match change {
                Change::Set(_) | Change::Keys(_) => {}
                Change::Install { zone, name, sql, ttl } => {
                    let function = NewFunction { sql: &sql, lasts: ttl };
                    agent.install_summary(&self.caller, zone.as_str(), &name, function).await?;
                }
                Change::Remove { zone, name } => {
                    agent.remove_summary(&self.caller, zone.as_str(), &name).await?;
                }
                Change::Listen(topic) if !self.listens.contains_key(&topic) => {
                    let listener = Listener::new(&agent, &topic, self.settings().wanted())?;
                    let task = listener.forward(self.mailbox.clone());
                    self.listens.insert(topic, task);
                }
                Change::Listen(_) => {}
                Change::Unlisten(topic) => self.unlisten(topic.as_deref()),
                Change::Notify { topic, payload } => {
                    let publisher = agent.publisher(&self.caller, &topic)?;
                    publisher.publish_now(payload, spinglass::Durability::Written).await?;
                }
            }
        }
        Ok(())
    }

    pub(super) fn unlisten(&mut self, topic: Option<&str>) {
        self.listens.retain(|name, task| {
            let goes = topic.is_none_or(|topic| topic == name);
            if goes {
                task.abort();
            }
            !goes
        });
    }
}
