//! Changes of the fleet's store by `INSERT`, `UPDATE` and `DELETE`. Those of a transaction are made
//! together when it commits, or not at all.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use pgwire::api::Type;
use pgwire::api::results::Tag;
use rusqlite::types::Value as Cell;
use spinglass::{KeyChange, Position};
use spinglass_agent::kv::UNKNOWN_OUTCOME;
use spinglass_agent::{Error, ErrorKind};

use super::{Answer, Session, Taken};
use crate::sql::changes::Change;
use crate::sql::error::PgError;
use crate::sql::keys::{Clash, Keys, KeysChange};
use crate::sql::read_set::{Read, ReadSet};
use crate::sql::types::text_of;

impl Session {
    pub(super) async fn change_keys(
        &mut self,
        keys: &Keys,
        parameters: Vec<Cell>,
    ) -> Result<Answer, PgError> {
        let verb = match keys.change {
            KeysChange::Insert { .. } => "INSERT",
            KeysChange::Update => "UPDATE",
            KeysChange::Delete => "DELETE",
        };
        self.check_changes(verb)?;
        let outcome = self.run(&keys.rows, parameters, Taken::AtOnce).await?;
        let types: Vec<&Type> = outcome.columns.iter().map(|(_, of)| of).collect();
        let mut changes = Vec::new();
        for row in &outcome.rows {
            changes.push(change(&keys.change, row, &types)?);
        }
        match keys.change {
            KeysChange::Insert { clash: Clash::IsLeftOut, .. } => {
                self.leave_known_out(&mut changes).await?;
            }
            KeysChange::Insert { clash: Clash::KeepsTtl, .. } => {
                self.keep_ttls(&mut changes).await?;
            }
            _ => (),
        }
        let count = changes.len();
        if count > 0 {
            self.change(vec![Change::Keys(changes)])?;
        }
        let tag = Tag::new(verb).with_rows(count);
        Ok(Answer::Done(if verb == "INSERT" { tag.with_oid(0) } else { tag }))
    }

    /// Removes inserts whose key already exists in the store or earlier in `changes`, for `ON
    /// CONFLICT DO NOTHING`.
    async fn leave_known_out(&self, changes: &mut Vec<KeyChange>) -> Result<(), PgError> {
        let mut seen = BTreeSet::new();
        let mut new = Vec::new();
        for change in changes.drain(..) {
            let is_known =
                self.server.agent.get_key(&change.key).await.map_err(store_error)?.is_some();
            if !is_known && seen.insert(change.key.clone()) {
                new.push(change);
            }
        }
        *changes = new;
        Ok(())
    }

    /// Gives the keys that exist their present TTL, for a `DO UPDATE` that sets only the value.
    ///
    /// A write whose TTL is changed here depends on this read, so it becomes conditional. The
    /// others stay unconditional, so that concurrent upserts of one key all succeed.
    async fn keep_ttls(&self, changes: &mut [KeyChange]) -> Result<(), PgError> {
        for change in changes {
            let entry = self.server.agent.get_key(&change.key).await.map_err(store_error)?;
            if let Some(entry) = entry.filter(|entry| entry.lasts != change.lasts) {
                change.lasts = entry.lasts;
                change.expected = Some(entry.revision);
            }
        }
        Ok(())
    }

    /// Sets each change's expected revision to the one at which the transaction first read the key,
    /// so that a concurrent write makes the commit fail.
    async fn expect_as_read(
        &self,
        changes: &mut [KeyChange],
        reads: &ReadSet,
    ) -> Result<(), PgError> {
        let mut seen = BTreeSet::new();
        for KeyChange { key, expected, .. } in changes {
            // A plain insert overwrites nothing.
            if !seen.insert(&*key) || *expected == Some(Position(0)) {
                continue;
            }
            *expected = match (reads.first(key)?, *expected) {
                (None, expected) => expected,
                (Some(Read::Exactly(read)), _) => Some(read),
                // A key with a higher revision never returns to this one.
                (Some(Read::AtMost(highest)), Some(revision)) => Some(revision.min(highest)),
                (Some(Read::AtMost(highest)), None) => {
                    let entry = self.server.agent.get_key(key).await.map_err(store_error)?;
                    Some(entry.map_or(Position(0), |entry| entry.revision.min(highest)))
                }
            };
        }
        Ok(())
    }

    /// Applies a transaction's writes to the key-value store atomically.
    pub(super) async fn make_keys(
        &self,
        mut changes: Vec<KeyChange>,
        reads: &ReadSet,
    ) -> Result<(), PgError> {
        check_repeated(&changes)?;
        let is_new = changes.iter().all(|change| change.expected == Some(Position(0)));
        self.expect_as_read(&mut changes, reads).await?;
        let cancelled = self.cancels.start_query().await;
        let withdrawn = |reason| {
            Err(Error::new(ErrorKind::UnknownOutcome, format!("{reason}; {UNKNOWN_OUTCOME}")))
        };
        let changed = tokio::select! {
            biased;
            () = self.hangup.wait() => withdrawn("the connection was closed"),
            changed = self.server.agent.change_keys(&self.caller, changes) => changed,
            _ = cancelled => withdrawn("the commit was cancelled"),
        };
        changed.map(drop).map_err(|error| match error.kind() {
            ErrorKind::Conflict if is_new => {
                PgError::new("23505", "duplicate key value violates unique constraint \"kv_pkey\"")
            }
            _ => store_error(error),
        })
    }
}

/// Rejects an update or delete of a key that the same transaction has already written, because
/// statements do not see the transaction's own writes.
fn check_repeated(changes: &[KeyChange]) -> Result<(), PgError> {
    let mut seen = BTreeSet::new();
    for KeyChange { key, expected, .. } in changes {
        let saw_it = expected.is_some_and(|revision| revision != Position(0));
        if !seen.insert(key) && saw_it {
            let text = format!("the transaction changes the key \"{key}\" twice");
            return Err(PgError::new("0A000", &text)
                .with_hint("change it by one statement, or commit in between"));
        }
    }
    Ok(())
}

/// Converts one row of an `INSERT`, `UPDATE` or `DELETE` on `kv` into a write to the store.
fn change(change: &KeysChange, row: &[Cell], types: &[&Type]) -> Result<KeyChange, PgError> {
    let columns = match change {
        KeysChange::Insert { columns, .. } if !columns.is_empty() => {
            columns.iter().map(String::as_str).collect()
        }
        KeysChange::Insert { .. } => vec!["key", "value", "ttl"],
        KeysChange::Update => vec!["key", "revision", "value", "ttl"],
        KeysChange::Delete => vec!["key", "revision"],
    };
    if row.len() > columns.len() {
        return Err(PgError::new("42601", "INSERT has more expressions than target columns"));
    }
    let cell = |name: &str| {
        let at = columns.iter().position(|column| *column == name)?;
        row.get(at).zip(types.get(at)).filter(|(cell, _)| **cell != Cell::Null)
    };
    let expected = match (change, cell("revision")) {
        (KeysChange::Insert { clash, .. }, _) => {
            matches!(clash, Clash::Fails | Clash::IsLeftOut).then_some(Position(0))
        }
        (_, Some((Cell::Integer(revision), _))) => Some(Position(revision.cast_unsigned())),
        _ => return Err(missing("revision")),
    };
    let text = |name: &str| cell(name).and_then(|(cell, of)| text_of(cell, of));
    let key = text("key").ok_or_else(|| missing("key"))?;
    if *change == KeysChange::Delete {
        return Ok(KeyChange { key, expected, value: None, lasts: None });
    }
    let value: Bytes = match cell("value") {
        Some((Cell::Blob(bytes), _)) => bytes.clone().into(),
        Some((cell, of)) => text_of(cell, of).unwrap_or_default().into(),
        None => return Err(missing("value")),
    };
    let seconds = text("ttl").map(|text| {
        let seconds = text.parse::<u32>().ok().filter(|seconds| *seconds > 0);
        seconds.ok_or_else(|| PgError::new("22003", "ttl is a number of seconds, at least 1"))
    });
    let ttl = seconds.transpose()?.map(|seconds| Duration::from_secs(seconds.into()));
    Ok(KeyChange { key, expected, value: Some(value), lasts: ttl })
}

fn missing(column: &str) -> PgError {
    let text = format!("null value in column \"{column}\" of relation \"kv\"");
    PgError::new("23502", &text)
}

fn store_error(error: Error) -> PgError {
    match error.kind() {
        ErrorKind::Conflict => {
            PgError::new("40001", "a key was changed meanwhile, so nothing was changed")
                .with_hint("try the transaction again")
        }
        // The length of a key is all that can be invalid here.
        ErrorKind::Invalid => PgError::new("22001", &error.to_string()),
        _ => error.into(),
    }
}
