//! Reads a journal page by page, and commits a named reader's acknowledgements.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass_node::env::{self, Scoped};
use tokio::sync::{mpsc, watch};

use super::allowance::Allowance;
use super::events::{JournalEvent, parse_page};
use super::remote::Remote;
use crate::entry::Offset;
use crate::error::JournalError;
use crate::limits::READ_HOLD;
use crate::wire::{LeaderCall, Reader};

const COMMIT_EVERY: Duration = Duration::from_millis(100);
/// The task that commits notices after this time that its reader is gone.
const ORPHAN_CHECK: Duration = Duration::from_secs(5);
/// A leader answers each call within [`READ_HOLD`]. This time also covers an election.
const STALLED_AFTER: Duration = READ_HOLD.saturating_add(Duration::from_secs(3));

/// Where a reader begins.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum JournalStart {
    /// At the oldest message that the journal has.
    #[default]
    Oldest,
    /// At this offset. If the journal has dropped it, the first event is a gap.
    Offset(u64),
    /// At the first message that has entered the journal at most this long ago.
    Since(Duration),
    /// At the next message that enters the journal.
    New,
}

impl JournalStart {
    pub(super) async fn locate(self, remote: &Remote) -> Result<Offset, JournalError> {
        let age = match self {
            Self::Oldest => Some(Duration::MAX),
            Self::Since(age) => Some(age),
            Self::Offset(_) | Self::New => None,
        };
        let located = remote.call(LeaderCall::Locate(age)).await?;
        match self {
            Self::Offset(offset) if offset > located => Err(JournalError::Invalid(format!(
                "the journal {:?} has no offset {offset}: its next is {located}",
                remote.level()
            ))),
            Self::Offset(offset) => Ok(offset.max(1)),
            _ => Ok(located),
        }
    }
}

#[derive(Debug)]
struct Page {
    events: Vec<JournalEvent>,
    /// The offset after the page, which may lie beyond its last event.
    next: Offset,
}

/// How far a named reader has come. Each field is the first offset that has not.
#[derive(Debug, Clone, Default)]
struct Position {
    /// Fetched for the program.
    delivered: Offset,
    /// Delivered, or left out by the reader's pattern.
    scanned: Offset,
    acknowledged: Offset,
    /// Awaited by a caller of `commit`.
    urgent: Offset,
    committed: Offset,
    error: Option<JournalError>,
}

impl Position {
    const fn due(&self) -> Offset {
        if self.acknowledged >= self.delivered { self.scanned } else { self.acknowledged }
    }
}

/// Acknowledges the events of a named reader, also from other tasks. For a reader without a name
/// it does nothing.
#[derive(Debug, Clone)]
pub struct Acknowledger(Option<watch::Sender<Position>>);

impl Acknowledger {
    /// Acknowledges all events up to this offset. That is committed within about 100 ms. The name's
    /// next reader gets the events after the last commit.
    pub fn ack(&self, offset: u64) {
        let Some(position) = &self.0 else { return };
        position.send_if_modified(|it| {
            let was_idle = it.due() <= it.committed;
            it.acknowledged = it.acknowledged.max(offset.saturating_add(1).min(it.delivered));
            was_idle
        });
    }

    /// Commits the acknowledgements at once, and waits for that.
    ///
    /// # Errors
    /// Another reader has taken over the name, or the journal was deleted.
    pub async fn commit(&self) -> Result<(), JournalError> {
        let Some(position) = &self.0 else { return Ok(()) };
        let due = position.borrow().due();
        position.send_modify(|it| it.urgent = it.urgent.max(due));
        let mut changes = position.subscribe();
        let outcome = changes.wait_for(|it| it.committed >= due || it.error.is_some()).await;
        let outcome = outcome.map_err(|_| JournalError::Closed)?;
        outcome.error.clone().filter(|_| outcome.committed < due).map_or(Ok(()), Err)
    }
}

/// The events of a journal that a topic or a pattern matches, in the journal's order.
#[derive(Debug)]
pub struct JournalReader {
    pages: mpsc::Receiver<Result<Page, JournalError>>,
    events: std::vec::IntoIter<JournalEvent>,
    first_offset: Offset,
    token: u64,
    acknowledger: Acknowledger,
    error: Option<JournalError>,
    is_stalled: watch::Receiver<bool>,
    _fetching: Scoped,
}

impl JournalReader {
    pub(super) fn start(
        remote: &Arc<Remote>,
        filter: &str,
        from: Offset,
        reader: Option<Reader>,
    ) -> Self {
        let mut acknowledger = Acknowledger(None);
        if let Some(reader) = reader.clone() {
            let position = watch::Sender::new(Position {
                delivered: from,
                scanned: from,
                acknowledged: from,
                committed: from,
                ..Position::default()
            });
            env::spawn(keep_committed(Arc::clone(remote), reader, position.clone()));
            acknowledger = Acknowledger(Some(position));
        }
        let token = reader.as_ref().map_or(0, |reader| reader.token);
        let (sender, pages) = mpsc::channel(1);
        let (stalls, is_stalled) = watch::channel(false);
        let fetching =
            Scoped::spawn(fetch(Arc::clone(remote), filter.into(), from, reader, sender, stalls));
        let events = Vec::new().into_iter();
        Self {
            pages,
            events,
            first_offset: from,
            token,
            acknowledger,
            error: None,
            is_stalled,
            _fetching: fetching,
        }
    }

    /// The offset at which this reader has begun.
    #[must_use]
    pub const fn first_offset(&self) -> u64 {
        self.first_offset
    }

    /// Identifies this reader among those of its name.
    #[doc(hidden)]
    #[must_use]
    pub const fn token(&self) -> u64 {
        self.token
    }

    /// Whether no leader has answered for some seconds.
    #[doc(hidden)]
    #[must_use]
    pub fn watch_stalled(&self) -> watch::Receiver<bool> {
        self.is_stalled.clone()
    }

    /// Waits for the next event. Cancel-safe.
    ///
    /// # Errors
    /// Another reader has taken over the name, the journal was deleted, or the node was closed.
    pub async fn next(&mut self) -> Result<JournalEvent, JournalError> {
        loop {
            if let Some(event) = self.events.next() {
                return Ok(event);
            }
            self.next_page().await?;
        }
    }

    /// Waits for events, and appends up to about 1 MiB of them. Cancel-safe.
    ///
    /// # Errors
    /// As [`next`](Self::next).
    pub async fn next_batch(&mut self, events: &mut Vec<JournalEvent>) -> Result<(), JournalError> {
        while self.events.len() == 0 {
            self.next_page().await?;
        }
        events.extend(&mut self.events);
        Ok(())
    }

    async fn next_page(&mut self) -> Result<(), JournalError> {
        if let Some(error) = &self.error {
            return Err(error.clone());
        }
        // A reader at the journal's end keeps no memory of its last page.
        self.events = Vec::new().into_iter();
        let page = self.pages.recv().await.unwrap_or(Err(JournalError::Closed));
        let Page { events, next } = page.inspect_err(|error| self.error = Some(error.clone()))?;
        if let Some(position) = &self.acknowledger.0 {
            position.send_modify(|it| {
                it.scanned = next;
                it.delivered = events.last().map_or(it.delivered, |last| last.offset() + 1);
            });
        }
        self.events = events.into_iter();
        Ok(())
    }

    /// See [`Acknowledger::ack`].
    pub fn ack(&self, offset: u64) {
        self.acknowledger.ack(offset);
    }

    /// See [`Acknowledger::commit`].
    ///
    /// # Errors
    /// As there.
    pub async fn commit(&self) -> Result<(), JournalError> {
        self.acknowledger.commit().await
    }

    /// Returns a handle for acknowledgements from other tasks.
    #[must_use]
    pub fn acknowledger(&self) -> Acknowledger {
        self.acknowledger.clone()
    }
}

async fn fetch(
    remote: Arc<Remote>,
    filter: String,
    mut from: Offset,
    reader: Option<Reader>,
    pages: mpsc::Sender<Result<Page, JournalError>>,
    is_stalled: watch::Sender<bool>,
) {
    let mut retry = None;
    loop {
        let allowance = retry.take().unwrap_or_else(|| Allowance::new(remote.link().budget()));
        let (bytes, filter, reader) = (allowance.bytes(), filter.clone(), reader.clone());
        let read = LeaderCall::Read { from, bytes, filter, reader };
        let mut call = std::pin::pin!(remote.exchange(read, Bytes::new()));
        let answer = match env::timeout(STALLED_AFTER, &mut call).await {
            Some(answer) => answer,
            None => {
                is_stalled.send_replace(true);
                let answer = call.await;
                is_stalled.send_replace(false);
                answer
            }
        };
        let answer = match answer {
            Ok((next, entries)) => match allowance.admit(entries).await {
                Ok(entries) => Ok((next, entries)),
                Err(again) => {
                    retry = Some(again);
                    continue;
                }
            },
            Err(error) => Err(error),
        };
        let page = answer.and_then(|(next, entries)| {
            let mut events = Vec::new();
            parse_page(&entries, &mut events)?;
            Ok(Page { events, next })
        });
        let next = page.as_ref().map(|page| page.next).ok();
        if next != Some(from) && pages.send(page).await.is_err() {
            return;
        }
        let Some(next) = next else { return };
        from = next;
    }
}

/// Runs until all handles are dropped and their last acknowledgement is committed.
async fn keep_committed(remote: Arc<Remote>, reader: Reader, position: watch::Sender<Position>) {
    let mut changes = position.subscribe();
    loop {
        let is_due = env::timeout(ORPHAN_CHECK, changes.wait_for(|it| it.due() > it.committed));
        if is_due.await.is_none() {
            if position.sender_count() == 1 {
                return;
            }
            continue;
        }
        env::timeout(COMMIT_EVERY, changes.wait_for(|it| it.urgent > it.committed)).await;
        let (name, token, next) =
            (reader.name.clone(), Some(reader.token), position.borrow().due());
        match remote.call(LeaderCall::Ack { name, token, next }).await {
            Ok(()) => position.send_modify(|it| it.committed = next),
            Err(error) => return position.send_modify(|it| it.error = Some(error)),
        }
    }
}
