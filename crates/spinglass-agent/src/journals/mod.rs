//! Journals: publishing with a receipt, reading by offset or by name, and their management.

mod info;
mod ordered;

use std::time::Duration;

use spinglass::env::timeout;
use spinglass::{
    Draft, Journal, JournalError, JournalImport, JournalReader, JournalStart, Journals, Receipted,
};

pub use self::info::{CursorInfo, Extent, HolderInfo, JournalInfo};
pub use self::ordered::{OrderedEventInfo, OrderedReader};
use crate::kv::{self, TIMEOUT};
use crate::{Agent, Caller, Error, ErrorKind, Permission, Result, topics};

/// A replay by time takes the publishers' histories if no journal has answered by then, since an
/// ordinary subscriber must not wait for a quorum.
const REPLAY_PATIENCE: Duration = Duration::from_secs(3);

/// The source of a replay by time.
#[derive(Debug)]
pub enum Replay {
    /// The level has a journal.
    Journal(Box<JournalReader>),
    /// It has none, so the publishers' histories are all there is.
    Histories,
    /// It may have one, which does not answer. The histories may lack some of its messages.
    Unanswered,
}

impl Agent {
    /// The fleet's journals.
    ///
    /// # Errors
    /// The agent has no store, or is shutting down.
    pub fn journals(&self) -> Result<Journals> {
        self.store()?;
        Ok(self.node()?.journals())
    }

    /// Awaits a call that needs the store.
    async fn with_quorum<T>(
        &self,
        call: impl Future<Output = Result<T, JournalError>>,
    ) -> Result<T> {
        let store = self.store()?;
        Ok(timeout(TIMEOUT, call).await.ok_or_else(|| kv::unavailable(store))??)
    }

    /// The condition of all journals.
    ///
    /// # Errors
    /// The store is unavailable.
    pub async fn list_journals(&self) -> Result<Vec<JournalInfo>> {
        // A request that waits for the store would create one as soon as the fleet allows that.
        if self.store()?.report().id.is_none() && !self.store_exists()? {
            return Ok(Vec::new());
        }
        let journals = self.with_quorum(self.journals()?.list()).await?;
        Ok(journals.into_iter().map(JournalInfo::from).collect())
    }

    /// Opens the journal of a topic's first level, and creates it if there is none.
    ///
    /// # Errors
    /// The caller may not write, the store is unavailable, or no agent can hold the journal.
    pub async fn open_journal(&self, caller: &Caller, topic: &str) -> Result<Journal> {
        caller.authorize(Permission::Write)?;
        self.with_quorum(self.journals()?.open(topic)).await
    }

    /// Opens the journal of a topic's first level.
    ///
    /// # Errors
    /// It has none, or the store is unavailable.
    pub async fn find_journal(&self, topic: &str) -> Result<Journal> {
        let level = topic.split('/').next().unwrap_or_default();
        let journal = self.with_quorum(self.journals()?.find(topic)).await?;
        Ok(journal.ok_or_else(|| JournalError::NotFound(level.into()))?)
    }

    /// Opens a journal by its level alone, so that a command for one topic cannot strike all.
    async fn journal_named(&self, level: &str) -> Result<Journal> {
        check_level(level)?;
        self.find_journal(level).await
    }

    /// Opens a topic's journal for a publisher.
    ///
    /// # Errors
    /// As [`open_journal`](Self::open_journal), or the topic may not be published on.
    pub async fn journal_publisher(&self, caller: &Caller, topic: &str) -> Result<Journal> {
        // This also ends an earlier client's choice of gaps.
        self.publisher(caller, topic)?;
        self.open_journal(caller, topic).await
    }

    /// Publishes one message, and waits until a majority of its journal's holders has synced it.
    ///
    /// # Errors
    /// As [`journal_publisher`](Self::journal_publisher), or no receipt came in time.
    pub async fn publish_to_quorum(
        &self,
        caller: &Caller,
        topic: &str,
        draft: Draft,
        id: Option<&str>,
    ) -> Result<Receipted> {
        self.publisher(caller, topic)?;
        let journal = self.with_quorum(self.journals()?.open_cached(topic)).await?;
        let publish = async {
            match id {
                Some(id) => journal.publish_with_id(topic, id, draft).await?.await,
                None => journal.publish(topic, draft).await?.await,
            }
        };
        let advice = "the journal has not acknowledged the message, and may still get it from this \
                      agent's history: repeat it with the same id to be sure";
        match timeout(TIMEOUT, publish).await {
            None | Some(Err(JournalError::Closed)) => {
                Err(Error::new(ErrorKind::UnknownOutcome, advice))
            }
            Some(Ok(receipt)) => self.confirm_jobs().await.map(|()| receipt),
            Some(Err(error)) => Err(error.into()),
        }
    }

    /// Begins a replay by time, from the level's journal if it has one.
    ///
    /// # Errors
    /// The rules deny the topic, or the pattern is invalid.
    pub async fn replay(&self, filter: &str, age: Duration) -> Result<Replay> {
        self.check_subscribe(filter)?;
        let Some(journals) = self.journals().ok().filter(Journals::may_exist) else {
            return Ok(Replay::Histories);
        };
        let read = async {
            match journals.find(filter).await? {
                Some(journal) => journal.read(filter, JournalStart::Since(age)).await.map(Some),
                None => Ok(None),
            }
        };
        match timeout(REPLAY_PATIENCE, read).await {
            Some(Ok(Some(reader))) => Ok(Replay::Journal(Box::new(reader))),
            // Some names can have no journal.
            Some(Ok(None) | Err(JournalError::Invalid(_) | JournalError::NotFound(_))) => {
                Ok(Replay::Histories)
            }
            Some(Err(_)) | None => Ok(Replay::Unanswered),
        }
    }

    /// Acknowledges all events up to an offset for a named reader.
    ///
    /// # Errors
    /// The caller may not write, the name or the offset is unknown, or the journal has no quorum.
    pub async fn ack_journal(
        &self,
        caller: &Caller,
        level: &str,
        name: &str,
        offset: u64,
    ) -> Result<()> {
        caller.authorize(Permission::Write)?;
        within_limit(self.journal_named(level).await?.ack(name, offset)).await
    }

    /// Sets the limits of a journal, and creates it if there is none.
    ///
    /// # Errors
    /// The caller may not write, a limit is too low, or the journal has no quorum.
    pub async fn set_journal_limits(
        &self,
        caller: &Caller,
        level: &str,
        bytes: Option<u64>,
        age: Option<Duration>,
    ) -> Result<JournalInfo> {
        check_level(level)?;
        let journal = self.open_journal(caller, level).await?;
        within_limit(journal.set_limits(bytes, age)).await?;
        Ok(journal.status().await.into())
    }

    /// Removes a reader's name.
    ///
    /// # Errors
    /// The caller may not write, the name is unknown, or the journal has no quorum.
    pub async fn forget_reader(&self, caller: &Caller, level: &str, name: &str) -> Result<()> {
        caller.authorize(Permission::Write)?;
        match within_limit(self.journal_named(level).await?.forget(name)).await? {
            true => Ok(()),
            false => Err(JournalError::NoCursor(name.into()).into()),
        }
    }

    /// Deletes a journal.
    ///
    /// # Errors
    /// The caller is no administrator, there is no such journal, or the store is unavailable.
    pub async fn delete_journal(&self, caller: &Caller, level: &str) -> Result<()> {
        caller.authorize(Permission::Admin)?;
        self.with_quorum(self.journal_named(level).await?.delete()).await
    }

    /// Continues a journal that has lost its quorum. Returns the name of the holder that does.
    ///
    /// # Errors
    /// The caller is no administrator, the journal has a quorum, or no holder answers.
    pub async fn recover_journal(&self, caller: &Caller, level: &str) -> Result<String> {
        caller.authorize(Permission::Admin)?;
        Ok(self.journal_named(level).await?.recover().await?)
    }

    /// Begins the export of a journal.
    ///
    /// # Errors
    /// There is no such journal, or it has no quorum.
    pub async fn export_journal(&self, level: &str) -> Result<spinglass::JournalExport> {
        within_limit(self.journal_named(level).await?.export()).await
    }

    /// Begins the import of a journal.
    ///
    /// # Errors
    /// The caller is no administrator.
    pub fn import_journal(&self, caller: &Caller) -> Result<JournalImport> {
        caller.authorize(Permission::Admin)?;
        Ok(self.journals()?.import())
    }
}

fn check_level(level: &str) -> Result<()> {
    topics::check_name(level)?;
    match level.split_once('/') {
        Some((first, _)) => Err(Error::invalid(format!(
            "{level:?} is a topic, and a journal holds a whole first level: name {first:?}"
        ))),
        None => Ok(()),
    }
}

/// Awaits a call to a journal's leader for at most [`TIMEOUT`].
///
/// # Errors
/// The call fails, or the journal has no quorum for that long.
pub async fn within_limit<T, E>(call: impl Future<Output = Result<T, E>>) -> Result<T>
where
    Error: From<E>,
{
    let silence = "the journal has no leader with a quorum within reach: see `spinglass journal`";
    match timeout(TIMEOUT, call).await {
        Some(result) => Ok(result?),
        None => Err(Error::new(ErrorKind::Unavailable, silence)),
    }
}
