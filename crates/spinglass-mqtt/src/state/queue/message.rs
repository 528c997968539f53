//! A message that queues share, and its place in one of them.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use spinglass::rpc::Job;

use crate::protocol::topic;
use crate::protocol::trailer::Author;
use crate::protocol::wire::{Envelope, MessageId};
use crate::state::account::{Account, Charge};
use crate::{Message, OutgoingPublish, SubscribeOptions};

/// A message shared by session queues. Its memory is accounted once, however many queues hold it.
#[derive(Debug)]
pub(crate) struct Held {
    pub(crate) message: Arc<Message>,
    /// The message's stream and sequence number. `None` if it comes from no stream, such as a
    /// replayed retained message.
    pub(crate) id: Option<MessageId>,
    pub(crate) author: Option<Author>,
    pub(crate) bytes: usize,
    pub(super) wall_ms: u64,
    /// The number that identifies this message in the file of saved MQTT sessions; 0 until it is
    /// saved.
    pub(super) saved_as: AtomicU64,
    _charge: Charge,
}

impl Held {
    pub(crate) fn new(envelope: &Envelope, id: Option<MessageId>, memory: &Account) -> Arc<Self> {
        Self::with_author(envelope, id, None, memory)
    }

    pub(crate) fn with_author(
        envelope: &Envelope,
        id: Option<MessageId>,
        author: Option<Author>,
        memory: &Account,
    ) -> Arc<Self> {
        let (message, bytes) = (Arc::clone(&envelope.message), envelope.message.bytes());
        Arc::new(Self {
            message,
            id,
            author,
            bytes,
            wall_ms: envelope.wall_ms,
            saved_as: AtomicU64::new(0),
            _charge: memory.charge(bytes + size_of::<Self>()),
        })
    }

    pub(super) fn expires_ms(&self) -> Option<u64> {
        self.message.expires_ms(self.wall_ms)
    }
}

/// Rarely used fields of a queue entry, boxed to keep entries small. A broadcast to offline clients
/// creates millions of entries.
#[derive(Debug, Default)]
struct Extra {
    identifiers: Box<[u32]>,
    /// The queue-group job behind a shared-subscription message. It completes when the client
    /// acknowledges the message.
    job: Option<Box<Job>>,
}

/// An entry in one session's queue: a shared message with that session's delivery options.
#[derive(Debug)]
pub(crate) struct Queued {
    pub(crate) held: Arc<Held>,
    pub(crate) qos: u8,
    pub(crate) retain: bool,
    /// Whether the client has sent PUBREC for this `QoS` 2 message, so that only PUBREL may be
    /// retransmitted.
    pub(super) is_received: bool,
    extra: Option<Box<Extra>>,
}

impl Queued {
    /// Creates a single queue entry for a message, combining the options of all the session's
    /// matching subscriptions.
    pub(crate) fn new(
        held: Arc<Held>,
        options: impl Iterator<Item = SubscribeOptions> + Clone,
    ) -> Self {
        let qos = options.clone().map(|it| it.qos).max().unwrap_or(0).min(held.message.qos);
        let retain = held.message.retain && options.clone().any(|it| it.retain_as_published);
        Self::with(held, qos, retain, options.filter_map(|it| it.identifier).collect())
    }

    pub(super) fn with(held: Arc<Held>, qos: u8, retain: bool, identifiers: Box<[u32]>) -> Self {
        let extra = (!identifiers.is_empty()).then(|| Box::new(Extra { identifiers, job: None }));
        Self { held, qos, retain, is_received: false, extra }
    }

    pub(crate) fn with_job(mut self, job: Job) -> Self {
        self.extra.get_or_insert_default().job = Some(Box::new(job));
        self
    }

    pub(crate) fn take_job(&mut self) -> Option<Box<Job>> {
        self.extra.as_mut()?.job.take()
    }

    pub(super) fn has_job(&self) -> bool {
        self.extra.as_ref().is_some_and(|it| it.job.is_some())
    }

    /// Whether only this queue has the message: it is in no stream, and no publisher holds its job.
    pub(super) fn is_local(&self) -> bool {
        self.held.id.is_none()
            && self.qos > 0
            && !self.retain
            && !topic::is_reserved(&self.held.message.topic)
            && !self.has_job()
    }

    pub(super) fn identifiers(&self) -> Vec<u32> {
        self.extra.as_ref().map(|it| it.identifiers.to_vec()).unwrap_or_default()
    }

    /// Returns the heap bytes that this entry uses outside its queue's buffer.
    pub(super) fn extra_bytes(&self) -> usize {
        self.extra.as_ref().map_or(0, |it| size_of::<Extra>() + size_of_val(&*it.identifiers))
    }

    pub(super) fn has_expired(&self, wall_ms: u64) -> bool {
        self.held.expires_ms().is_some_and(|it| it < wall_ms)
    }

    pub(super) fn delivery(
        &self,
        packet_id: Option<u16>,
        is_duplicate: bool,
        wall_ms: u64,
    ) -> OutgoingPublish {
        let message = Arc::clone(&self.held.message);
        let expiry =
            self.held.expires_ms().zip(message.expiry).map(|(at, most)| {
                at.saturating_sub(wall_ms).div_ceil(1000).min(most.into()) as u32
            });
        OutgoingPublish {
            message,
            packet_id,
            qos: self.qos,
            is_release: self.is_received,
            is_duplicate,
            retain: self.retain,
            expiry,
            identifiers: self.identifiers(),
        }
    }
}
