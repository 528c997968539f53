//! Publishes messages with a mark, and collects their receipts from the leader.
//!
//! A message is sent once. Its publisher's history keeps it until a leader has read it, so a
//! publisher only needs to ask what has become of it.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::Duration;

use spinglass_core::crypto::Domain;
use spinglass_core::table::Value;
use spinglass_core::{Draft, Driver, TopicId};
use spinglass_node::delivery::counter_header::JOURNAL_HEADER;
use spinglass_node::env;
use spinglass_node::error::PublishError;
use spinglass_node::pubsub::topic::TopicHandle;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};

use super::remote::Remote;
use crate::entry::{Mark, journal_tag};
use crate::error::{JournalError, put};
use crate::limits::{NAME_BYTES_MAX, RECEIPTS_MAX};
use crate::link::lock;
use crate::state::Run;
use crate::wire::{LeaderCall, ReceiptCursor, Receipts};

/// Receipts that their callers have dropped are forgotten this often.
const SWEEP_EVERY: Duration = Duration::from_secs(1);
/// The next call for receipts is made before the next message, so that it costs that no time. This
/// many may stay empty.
const IDLE_CALLS: u32 = 2;

/// The proof that a message is synced at a majority of a journal's holders.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Receipted {
    /// The message's position in the journal.
    pub offset: u64,
    /// Whether the journal already had a message with its id. The offset is then that message's.
    pub is_repeat: bool,
}

/// Resolves once a published message is in the journal. Dropping it does not withdraw the message.
#[derive(Debug)]
#[must_use = "a message is safe only once its receipt has resolved"]
pub struct Receipt(oneshot::Receiver<Result<Receipted, JournalError>>);

impl Future for Receipt {
    type Output = Result<Receipted, JournalError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.0).poll(cx).map(|result| result.unwrap_or(Err(JournalError::Closed)))
    }
}

#[derive(Debug)]
struct Awaited {
    topic: TopicId,
    result: oneshot::Sender<Result<Receipted, JournalError>>,
    _permit: OwnedSemaphorePermit,
}

#[derive(Debug, Default)]
struct Pending {
    awaited: BTreeMap<u64, Awaited>,
    cursor: ReceiptCursor,
    is_collecting: bool,
}

impl Pending {
    fn resolve(&mut self, run: &Run) {
        let mut topics = Vec::new();
        let sequences = run.sequence..run.sequence.saturating_add(run.count);
        while let Some((&sequence, _)) = self.awaited.range(sequences.clone()).next() {
            let Some(Awaited { topic, result, .. }) = self.awaited.remove(&sequence) else { break };
            let offset = run.offset.saturating_add(sequence - run.sequence);
            // The caller may have given up.
            let _ = result.send(Ok(Receipted { offset, is_repeat: run.is_repeat }));
            if topics.last() != Some(&topic) {
                topics.push(topic);
            }
        }
        // A topic's messages enter the journal in order, so earlier ones never will.
        let earlier =
            self.awaited.range(..run.sequence).filter(|(_, it)| topics.contains(&it.topic));
        for sequence in earlier.map(|(sequence, _)| *sequence).collect::<Vec<_>>() {
            if let Some(awaited) = self.awaited.remove(&sequence) {
                let _ = awaited.result.send(Err(JournalError::Lost));
            }
        }
    }
}

/// This process's messages to one journal.
#[derive(Debug)]
pub(super) struct Session {
    remote: Arc<Remote>,
    id: [u8; 8],
    /// Held while a message is queued, so that the sequences have the order of publishing.
    sequence: tokio::sync::Mutex<u64>,
    permits: Arc<Semaphore>,
    pending: Mutex<Pending>,
}

impl Session {
    pub(super) fn new(remote: Arc<Remote>) -> Arc<Self> {
        Arc::new(Self {
            remote,
            id: env::random().to_le_bytes(),
            sequence: tokio::sync::Mutex::new(0),
            permits: Arc::new(Semaphore::new(RECEIPTS_MAX)),
            pending: Mutex::default(),
        })
    }

    pub(super) async fn publish(
        self: &Arc<Self>,
        topic: &TopicHandle,
        draft: Draft,
        id: Option<&str>,
    ) -> Result<Receipt, JournalError> {
        if id.is_some_and(|id| id.is_empty() || id.len() > NAME_BYTES_MAX) {
            return Err(JournalError::Invalid(format!(
                "a message's id has 1 to {NAME_BYTES_MAX} bytes"
            )));
        }
        if self.remote.is_deleted() {
            return Err(JournalError::NotFound(self.remote.level().into()));
        }
        let permit =
            Arc::clone(&self.permits).acquire_owned().await.map_err(|_| JournalError::Closed)?;
        let mut sequence = self.sequence.lock().await;
        *sequence += 1;
        let id = id.map(|id| spinglass_crypto::hash(Domain::Topic, id.as_bytes()).0);
        let journal = journal_tag(self.remote.id());
        let mut mark = Vec::new();
        put(&Mark { journal, session: self.id, sequence: *sequence, id }, &mut mark);
        let draft = draft.header(JOURNAL_HEADER, Value::bytes(&mark));
        let draft = draft.map_err(|error| JournalError::invalid(error.to_string()))?;
        // The receipt may arrive before this task runs again.
        let (result, receipt) = oneshot::channel();
        self.expect(*sequence, Awaited { topic: topic.topic(), result, _permit: permit });
        match topic.publish(draft).await {
            Ok(()) => Ok(Receipt(receipt)),
            Err(PublishError::Closed) => Err(JournalError::Closed),
            Err(PublishError::Denied(_)) => {
                Err(JournalError::Denied(format!("`publish {}`", topic.name())))
            }
            Err(error) => Err(JournalError::invalid(error.to_string())),
        }
    }

    fn expect(self: &Arc<Self>, sequence: u64, awaited: Awaited) {
        let mut pending = lock(&self.pending);
        pending.awaited.insert(sequence, awaited);
        if !std::mem::replace(&mut pending.is_collecting, true) {
            env::spawn(Arc::clone(self).collect());
        }
    }

    /// Runs while any receipt is awaited.
    async fn collect(self: Arc<Self>) {
        let mut idle_calls = 0;
        loop {
            let after = {
                let mut pending = lock(&self.pending);
                idle_calls = if pending.awaited.is_empty() { idle_calls + 1 } else { 0 };
                if idle_calls > IDLE_CALLS {
                    pending.is_collecting = false;
                    return;
                }
                pending.cursor
            };
            let call = LeaderCall::Receipts { session: self.id, after };
            let answer = tokio::select! {
                biased;
                answer = self.remote.call(call) => answer,
                () = self.until_abandoned() => continue,
            };
            let mut pending = lock(&self.pending);
            match answer {
                Ok(Receipts { runs, cursor }) => {
                    for run in &runs {
                        pending.resolve(run);
                    }
                    if runs.is_empty() {
                        pending.awaited.retain(|_, awaited| !awaited.result.is_closed());
                    } else {
                        self.remote.link().shared().act_detached(Driver::on_answered);
                    }
                    pending.cursor = cursor;
                }
                Err(error) => {
                    for awaited in std::mem::take(&mut pending.awaited).into_values() {
                        let _ = awaited.result.send(Err(error.clone()));
                    }
                }
            }
        }
    }

    /// Returns once all callers have given up.
    async fn until_abandoned(&self) {
        loop {
            env::sleep(SWEEP_EVERY).await;
            let mut pending = lock(&self.pending);
            pending.awaited.retain(|_, awaited| !awaited.result.is_closed());
            if pending.awaited.is_empty() {
                return;
            }
        }
    }
}
