//! Messages of an ordered group that wait for space in the node's send queue.

use std::collections::VecDeque;
use std::pin::Pin;
use std::task::Context;

use bytes::Bytes;
use spinglass_core::{Draft, Driver};
use tokio::sync::futures::OwnedNotified;

use super::sequence::{self, TOGETHER_BYTES_MAX, TOGETHER_MAX};
use spinglass_node::error::TryPublishError;
use spinglass_node::pubsub::topic::TopicHandle;

/// The maximum number of queued control messages; `BYTES_MAX` limits their size. Excess ones are
/// dropped, and the protocol resends those still needed.
const CONTROLS_MAX: usize = 4_096;
const BYTES_MAX: usize = 8 << 20;
/// The cap on queued payload bytes before the application must wait. Up to it, the queue holds
/// `CAPACITY_FACTOR` times what the node accepts at once, so that flow control sees demand and
/// probes for a higher rate.
const PAYLOAD_BYTES_MAX: usize = 256 << 10;
const CAPACITY_FACTOR: usize = 2;
/// The maximum bytes of queued key-value store messages that may bypass other topics' backlog in
/// the send queue.
const OVERTAKING_BYTES_MAX: usize = 1 << 10;

/// A batch of this member's consecutive messages: the sequence number of the first, and their
/// payloads.
pub(super) type OwnBatch = (u64, Vec<Bytes>);

/// How the store's messages differ from those of other groups as they leave.
pub(super) struct StoreMessages<'a> {
    /// When their confirmation expires; 0 if the leader's clock is unknown.
    pub(super) expiry: u64,
    /// Withdraws the message with this number if its caller has given up, and says whether it did.
    pub(super) withdraw: &'a mut dyn FnMut(u64) -> bool,
}

/// A FIFO queue of outgoing control messages with their topics, and their total size in bytes.
#[derive(Debug, Default)]
struct Queue {
    messages: VecDeque<(TopicHandle, Draft)>,
    bytes: usize,
}

impl Queue {
    fn add(&mut self, group: &TopicHandle, draft: Draft) {
        self.bytes += draft.bytes();
        self.messages.push_back((group.clone(), draft));
    }

    /// Publishes the queued control messages in order, until the node's send queue is full.
    fn send(&mut self) {
        while let Some((group, draft)) = self.messages.pop_front() {
            self.bytes -= draft.bytes();
            match group.try_publish(draft) {
                Ok(()) => (),
                Err(TryPublishError::Full(draft)) => {
                    self.bytes += draft.bytes();
                    self.messages.push_front((group, draft));
                    break;
                }
                Err(error) => {
                    tracing::debug!(%error, topic = group.name(), "failed to send a message");
                }
            }
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Outgoing {
    /// The queued consensus control messages, which are sent first because other members wait for
    /// them.
    controls: Queue,
    parts: Queue,
    /// The application's unsent messages, with their consecutive sequence numbers. `payload_bytes`
    /// is their total size.
    payload: VecDeque<(u64, Bytes)>,
    payload_bytes: usize,
    /// The bytes that the node's send queue accepts in one batch, as of the last check.
    capacity: usize,
    /// A future that resolves when the node's send queue may have space again.
    space: Option<Pin<Box<OwnedNotified>>>,
}

impl Outgoing {
    pub(super) fn is_empty(&self) -> bool {
        self.controls.messages.is_empty()
            && self.parts.messages.is_empty()
            && self.payload.is_empty()
    }

    /// Whether so many payload bytes are queued for sending that the application must wait before
    /// publishing more.
    pub(super) fn is_full(&self) -> bool {
        self.payload_bytes > PAYLOAD_BYTES_MAX.min(CAPACITY_FACTOR * self.capacity)
    }

    /// Queues the application's next message for sending. Unlike control messages, it is never
    /// dropped.
    pub(super) fn payload(&mut self, number: u64, message: Bytes) {
        self.payload_bytes += message.len();
        self.payload.push_back((number, message));
    }

    /// Queues a snapshot chunk, or a part of a large response, if there is space.
    pub(super) fn part(&mut self, group: &TopicHandle, part: Draft) {
        if self.parts.bytes < BYTES_MAX {
            self.parts.add(group, part);
        }
    }

    /// Queues a control message for sending, or drops it if the queue is full.
    pub(super) fn control(&mut self, group: &TopicHandle, control: impl Into<Draft>) {
        if self.controls.messages.len() < CONTROLS_MAX && self.controls.bytes < BYTES_MAX {
            self.controls.add(group, control.into());
        }
    }

    /// Polls whether the node's send queue may have space again for the queued messages.
    pub(super) fn poll_space(&mut self, cx: &mut Context<'_>) -> bool {
        let is_there = |space: &mut Pin<Box<OwnedNotified>>| space.as_mut().poll(cx).is_ready();
        self.space.take_if(is_there).is_some()
    }

    /// Publishes queued messages while the node accepts them. Returns the application's messages
    /// that were published on the group's topic.
    pub(super) fn send(
        &mut self,
        group: &TopicHandle,
        mut store: Option<StoreMessages<'_>>,
    ) -> Vec<OwnBatch> {
        if self.is_empty() {
            return Vec::new();
        }
        // Created before the attempt, so that no wakeup is missed.
        let space = group.shared().inbox.owned_space();
        self.controls.send();
        self.parts.send();
        let sent = std::iter::from_fn(|| self.send_together(group, store.as_mut())).collect();
        self.space = (!self.is_empty()).then(|| Box::pin(space));
        sent
    }

    /// Publishes the application's next queued messages, if the node's send queue has space.
    fn send_together(
        &mut self,
        group: &TopicHandle,
        store: Option<&mut StoreMessages<'_>>,
    ) -> Option<OwnBatch> {
        let (first, _) = *self.payload.front()?;
        let (inbox, mut bytes) = (&group.shared().inbox, 0);
        let (capacity, is_free) = inbox.capacity(group.topic());
        self.capacity = capacity;
        let is_store = store.is_some();
        let is_small = is_store && self.payload_bytes <= OVERTAKING_BYTES_MAX;
        let overtakes = is_small && inbox.may_overtake(group.topic());
        if !is_free && !overtakes {
            return None;
        }
        let fits = |(index, message): &(usize, &Bytes)| {
            bytes += message.len();
            *index == 0 || bytes <= capacity.min(TOGETHER_BYTES_MAX)
        };
        let messages = self.payload.iter().take(TOGETHER_MAX).map(|(_, message)| message);
        let count = messages.enumerate().take_while(fits).count();
        let mut messages: Vec<Bytes> = self.payload.drain(..count).map(|(_, it)| it).collect();
        self.payload_bytes -= messages.iter().map(Bytes::len).sum::<usize>();
        let expiry = store.as_ref().map(|store| store.expiry);
        if let Some(StoreMessages { withdraw, .. }) = store {
            // An empty message keeps the numbers consecutive, and has no effect.
            let withdrawn = messages.iter_mut().zip(first..).filter(|(_, it)| withdraw(*it));
            for (message, _) in withdrawn {
                message.clear();
            }
        }
        match group.may_publish() {
            Ok(()) => {
                let drafts = sequence::drafts(first, &messages, expiry);
                inbox.publish_together(group.topic(), drafts, overtakes);
                // Each caller of the store waits for its write, so a timer would gather no more of
                // them. Those that come while this batch is signed share the next signature.
                if is_store {
                    group.shared().act_detached(Driver::on_answered);
                }
            }
            Err(error) => tracing::debug!(%error, topic = group.name(), "failed to send messages"),
        }
        Some((first, messages))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spinglass_node::start::Settings;

    #[tokio::test]
    async fn unsent_control_messages_are_bounded() {
        let node = Settings::default().start(|_, _| Ok(())).await.unwrap().run();
        let (group, mut outgoing) = (node.handle().topic("x"), Outgoing::default());
        let large = Bytes::from(vec![0; 1 << 20]);
        for _ in 0..100 {
            outgoing.control(&group, large.clone());
        }
        assert_eq!(outgoing.controls.bytes, BYTES_MAX);
        let mut small = Outgoing::default();
        for _ in 0..2 * CONTROLS_MAX {
            small.control(&group, Bytes::new());
        }
        assert_eq!(small.controls.messages.len(), CONTROLS_MAX);
        for at in 0..2 * CONTROLS_MAX {
            small.payload(at as u64, Bytes::new());
        }
        assert_eq!(small.payload.len(), 2 * CONTROLS_MAX, "payload is never dropped");
    }
}
