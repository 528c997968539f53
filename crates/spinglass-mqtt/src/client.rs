//! The operations of one connection.

use std::fmt;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::future::BoxFuture;
use spinglass::env;
use spinglass::gateway::Unconfirmed;

use crate::host::{File, Host};
use crate::native::Outgoing;
use crate::protocol::limits::FAN_OUT_MAX;
use crate::state::Link;
use crate::{Message, OutgoingPublish, Refusal, Rights, SubscribeOptions};

/// A publisher with at most this many unsent bytes is exempt from backpressure, unless the outbox
/// exceeds `SHARED_BYTES_MAX`.
const LIGHT_BYTES_MAX: u64 = 64 << 10;
const SHARED_BYTES_MAX: u64 = 8 << 20;

/// An MQTT client's connection to the broker. Dropping it disconnects, and publishes the client's
/// will unless that was discarded.
pub struct Client {
    host: Arc<Host>,
    link: Arc<Link>,
    qos_max: u8,
    batch: Batch,
    /// This client's send backlog, for backpressure: a byte offset in the broker's outgoing queue,
    /// and the bytes that the client has queued since that offset.
    unsent: (u64, u64),
}

/// The sending, saving and forwarding still pending for the messages that a client has published
/// since its last `commit`.
#[derive(Default)]
struct Batch {
    /// The byte offset in the broker's outgoing queue at which this batch's messages end; 0 if the
    /// client need not wait for them to be sent.
    position: u64,
    /// Whether it has a message that is acknowledged, and whether such a one is retained.
    needs_write: bool,
    needs_retained_file: bool,
    unconfirmed: Unconfirmed,
    /// Whether the queues wait for the disk.
    is_congested: bool,
    unforwarded: Vec<Outgoing>,
    fan_out: usize,
}

impl Client {
    pub(super) fn new(host: Arc<Host>, link: Arc<Link>, qos_max: u8) -> Self {
        Self { host, link, qos_max, batch: Batch::default(), unsent: (0, 0) }
    }

    /// The client id, which the broker may have assigned.
    #[must_use]
    pub fn id(&self) -> &str {
        &self.link.id
    }

    /// Whether this connection resumed an existing MQTT session.
    #[must_use]
    pub fn session_present(&self) -> bool {
        self.link.session_present
    }

    /// The granted session expiry in seconds.
    #[must_use]
    pub fn session_expiry(&self) -> u32 {
        self.link.session_expiry
    }

    /// Publishes the client's MQTT message. A `QoS` 2 message is dropped as a duplicate if its
    /// packet id still awaits [PUBREL](Self::release).
    ///
    /// # Errors
    /// The topic is invalid or denied, a limit is reached, or the connection has been ended.
    pub fn publish(&mut self, message: Message, packet_id: Option<u16>) -> Result<(), Refusal> {
        let batch = &mut self.batch;
        batch.needs_write |= message.qos > 0;
        batch.needs_retained_file |= message.retain && message.qos > 0;
        let published = self.host.with(|state| {
            let before = state.outbox.added_bytes();
            if state.outbox.sent_bytes() >= self.unsent.0 {
                self.unsent = (before, 0);
            }
            let published = state.publish(&self.link, message, packet_id);
            self.unsent.1 += state.outbox.added_bytes() - before;
            let is_heavy =
                self.unsent.1 > LIGHT_BYTES_MAX || state.outbox.unsent_bytes() > SHARED_BYTES_MAX;
            if is_heavy && state.agent_count() > 1 {
                batch.position = state.outbox.added_bytes();
            }
            batch.is_congested = state.is_spool_congested();
            batch.fan_out += state.last_fan_out();
            published
        })?;
        if let Some(message) = published.map(|it| Outgoing(it, self.host.agent))
            && !(batch.unforwarded.is_empty()
                && self.host.gateway.try_forward(&message, &mut batch.unconfirmed))
        {
            batch.unforwarded.push(message);
        }
        Ok(())
    }

    /// Whether the client's current batch of published messages has fanned out to so many
    /// subscribers that the caller should call `commit` and yield to other tasks.
    #[must_use]
    pub const fn is_batch_full(&self) -> bool {
        self.batch.fan_out >= FAN_OUT_MAX
    }

    /// Ends a batch of the client's packets, and returns a future if its messages must still be
    /// sent or saved. Await it before acknowledging them or reading more packets. Dropping the
    /// future loses no messages.
    pub fn commit(&mut self) -> Option<BoxFuture<'static, ()>> {
        let mut batch = std::mem::take(&mut self.batch);
        let is_sent = batch.position == 0 || self.host.is_sent(batch.position);
        if !batch.needs_write && !batch.is_congested && batch.unforwarded.is_empty() && is_sent {
            return None;
        }
        let host = Arc::clone(&self.host);
        let retained = batch.needs_retained_file.then(|| host.save(File::Retained));
        let spilled = batch.is_congested.then(|| host.save(File::Sessions));
        let forwarded = (!batch.unforwarded.is_empty()).then(|| {
            let (gateway, messages) =
                (host.gateway.clone(), std::mem::take(&mut batch.unforwarded));
            let mut unconfirmed = std::mem::take(&mut batch.unconfirmed);
            env::spawn_with_result(async move {
                for message in messages {
                    gateway.forward(&message, &mut unconfirmed).await;
                }
                unconfirmed
            })
        });
        Some(Box::pin(async move {
            if let Some(forwarded) = forwarded {
                // It is cancelled only when the runtime stops.
                batch.unconfirmed = forwarded.await.unwrap_or_default();
            }
            if batch.needs_write {
                host.confirm(batch.unconfirmed).await;
            }
            if !is_sent {
                host.sent(batch.position).await;
            }
            for saved in [retained, spilled].into_iter().flatten() {
                saved.await;
            }
        }))
    }

    /// Handles the client's PUBREL, which completes a `QoS` 2 publication. Returns whether the
    /// packet id was awaiting it.
    pub fn release(&mut self, packet_id: u16) -> bool {
        self.host.lock().release(&self.link, packet_id)
    }

    /// Declares that `packet_id` now belongs to a new `QoS` 2 message, because the client did not
    /// mark it as a duplicate.
    pub fn reuse_packet_id(&mut self, packet_id: u16) {
        self.host.lock().reuse_packet_id(&self.link, packet_id);
    }

    /// Checks that the broker has not closed this connection, which means that the client's earlier
    /// packets took effect and may be acknowledged.
    ///
    /// # Errors
    /// The broker has ended the connection. Its session may continue elsewhere without them.
    pub fn check_open(&self) -> Result<(), Refusal> {
        self.link.ended.get().copied().map_or(Ok(()), Err)
    }

    /// Applies the user's changed access rights to this client, and removes the subscriptions that
    /// are no longer allowed.
    pub fn set_rights(&mut self, rights: &Rights) {
        self.host.with(|state| state.set_rights(&self.link, rights));
    }

    /// Subscribes, and returns the granted quality of service of each filter. A shared subscription
    /// waits until the other agents of the region have learned of it.
    pub async fn subscribe(
        &mut self,
        filters: &[(String, SubscribeOptions)],
    ) -> Vec<Result<u8, Refusal>> {
        self.host.await_retained().await;
        let mut results = Vec::new();
        for (filter, options) in filters {
            let options = SubscribeOptions { qos: options.qos.min(self.qos_max), ..*options };
            results.push(self.add(filter, options).await.map(|()| options.qos));
            tokio::task::consume_budget().await;
        }
        self.host.update_patterns();
        // A client with a persistent session need never subscribe again.
        if self.host.lock().is_persistent(&self.link) {
            self.host.save(File::Sessions).await;
        }
        results
    }

    async fn add(&self, filter: &str, options: SubscribeOptions) -> Result<(), Refusal> {
        if !self.host.with(|state| state.subscribe(&self.link, filter, options, None))? {
            let worker = self.host.start_worker(filter).await?;
            self.host.with(|state| state.subscribe(&self.link, filter, options, Some(worker)))?;
        }
        Ok(())
    }

    /// Removes the subscription to `filter`. Returns whether it existed.
    pub fn unsubscribe(&mut self, filter: &str) -> bool {
        self.host.lock().unsubscribe(&self.link, filter)
    }

    /// Records the client's PUBREC for a `QoS` 2 delivery; PUBREL and the final
    /// [acknowledgement](Self::acknowledge) follow. Returns whether the packet id is in use.
    ///
    /// # Errors
    /// The broker has ended the connection, so the packet id must not be released.
    pub fn mark_received(&mut self, packet_id: u16) -> Result<bool, Refusal> {
        self.host.lock().mark_received(&self.link, packet_id)
    }

    /// Completes the in-flight delivery with this packet id, which the client has acknowledged.
    pub fn acknowledge(&mut self, packet_id: u16) {
        self.host.lock().acknowledge(&self.link, packet_id);
    }

    /// Skips a message that exceeds the client's maximum packet size. It counts as dropped, unless
    /// a shared subscription can redeliver it.
    pub fn skip(&mut self, delivery: &OutgoingPublish) {
        self.host.lock().skip(&self.link, delivery.packet_id);
    }

    /// Polls for messages to send to this client, and appends a bounded batch to `out`. Call it
    /// only when the connection can send them.
    ///
    /// # Errors
    /// The broker has ended the connection.
    pub fn poll_deliveries(
        &mut self,
        cx: &Context<'_>,
        out: &mut Vec<OutgoingPublish>,
    ) -> Poll<Result<(), Refusal>> {
        self.host.with(|state| state.poll_deliveries(&self.link, cx.waker(), out))
    }

    /// Waits until the broker ends the connection.
    pub fn poll_ended(&mut self, cx: &Context<'_>) -> Poll<Refusal> {
        self.host.lock().register(&self.link, cx.waker()).err().map_or(Poll::Pending, Poll::Ready)
    }

    /// Discards the client's will, so that a normal disconnect does not publish it.
    pub fn discard_will(&mut self) {
        self.host.lock().discard_will(&self.link);
    }

    /// Sets how many seconds the session is kept after the client disconnects.
    pub fn set_session_expiry(&mut self, seconds: u32) {
        self.host.lock().set_session_expiry(&self.link, seconds);
    }

    /// Disconnects a client that has timed out after sending nothing for `silence`.
    pub fn time_out(self, silence: Duration) {
        self.host.with(|state| state.disconnect(&self.link, silence.as_millis() as u64));
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        self.host.with(|state| state.disconnect(&self.link, 0));
    }
}

impl fmt::Debug for Client {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Client").field("id", &self.link.id).finish_non_exhaustive()
    }
}
