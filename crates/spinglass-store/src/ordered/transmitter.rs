//! Sends the control messages, snapshots and payloads of an ordered group.

use std::task::Context;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::internal::as_heartbeat;
use spinglass_core::{Draft, MemberId};
use spinglass_node::delivery::counter_header::with_count;
use spinglass_node::env::Instant;
use spinglass_node::pubsub::topic::TopicHandle;
use spinglass_order::message::{Body, To};

use super::addressees::Addressees;
use super::control::ControlMessage;
use super::engine::Engine;
use super::outgoing::{Outgoing, OwnBatch, StoreMessages};
use super::over_topics::{self, LARGE_ANSWER_BYTES, SnapshotPacing};
use super::snapshot_transfer::core_id;

/// The name of the header in which the leader of a group with a gate sends the time of its clock.
pub(super) const CLOCK: &str = "order.clock";

pub(super) struct Transmitter {
    group: TopicHandle,
    addressees: Addressees,
    outgoing: Outgoing,
    last_heartbeat: Bytes,
    pacing: SnapshotPacing,
    /// When the next chunk of a snapshot may be sent.
    retry: Option<Duration>,
}

impl Transmitter {
    pub(super) fn new(group: TopicHandle, log: &TopicHandle) -> Self {
        Self {
            group,
            addressees: Addressees::new(log),
            outgoing: Outgoing::default(),
            last_heartbeat: Bytes::new(),
            pacing: SnapshotPacing::default(),
            retry: None,
        }
    }

    /// The topic of the group's payloads.
    pub(super) const fn group(&self) -> &TopicHandle {
        &self.group
    }

    pub(super) fn is_empty(&self) -> bool {
        self.outgoing.is_empty()
    }

    pub(super) fn is_full(&self) -> bool {
        self.outgoing.is_full()
    }

    pub(super) const fn due(&self) -> Option<Duration> {
        self.retry
    }

    /// Returns whether the node's send queue has room again for what waits.
    pub(super) fn poll_space(&mut self, cx: &mut Context<'_>) -> bool {
        self.outgoing.poll_space(cx)
    }

    pub(super) fn on_view(&mut self, members: &[MemberId]) {
        self.addressees.retain(members);
    }

    pub(super) fn queue_payload(&mut self, number: u64, payload: Bytes) {
        self.outgoing.payload(number, payload);
    }

    /// Queues the engine's control messages. Its time counts from `start`.
    pub(super) fn queue_control(&mut self, engine: &mut Engine, start: Instant) {
        // Large payloads are not urgent: heartbeats and votes would wait behind them. A large
        // response lies between its announcement and its end.
        let mut is_large = false;
        while let Some((to, control)) = engine.poll_control() {
            let is_bulk = match &control {
                ControlMessage::Payload(.., bytes) => is_large || bytes.len() > LARGE_ANSWER_BYTES,
                _ => is_large,
            };
            let draft = draft(&control, engine, start);
            let draft = self.mark_heartbeat(&control, draft, engine);
            match to {
                To::All => self.outgoing.control(self.addressees.all(), draft),
                To::One(peer) if is_bulk => {
                    let group = self.addressees.one(core_id(peer)).clone();
                    self.outgoing.part(&group, draft);
                }
                To::One(peer) => {
                    let group = self.addressees.one(core_id(peer)).for_all();
                    self.outgoing.control(&group, draft);
                }
            }
            is_large = match control {
                ControlMessage::Wait(..) => true,
                ControlMessage::Payload(..) => is_large,
                _ => false,
            };
        }
    }

    /// Queues a chunk of a snapshot, if nothing else waits and the pacing allows it.
    pub(super) fn queue_snapshot(&mut self, engine: &mut Engine, start: Instant, now: Duration) {
        if !self.outgoing.is_empty() || !engine.is_sending_snapshot() {
            return;
        }
        let (waiting, most) = self.group.shared().inbox.load();
        if let Some(bytes) = self.pacing.next(now, waiting, most)
            && let Some((to, part)) = engine.poll_part(bytes)
        {
            // Snapshots are large, and not urgent.
            let group = self.addressees.one(MemberId(to.0)).clone();
            self.outgoing.part(&group, draft(&part, engine, start));
        }
    }

    /// Sends as much as the node's send queue takes. Returns the payloads among it.
    pub(super) fn send(&mut self, store: Option<StoreMessages<'_>>) -> Vec<OwnBatch> {
        self.outgoing.send(&self.group, store)
    }

    /// Ends a turn. No event reports that a snapshot's next chunk fits, so that needs a timer.
    pub(super) fn schedule(&mut self, engine: &Engine, start: Instant) {
        let is_sending = self.outgoing.is_empty() && engine.is_sending_snapshot();
        self.retry = is_sending.then(|| start.elapsed() + over_topics::AGAIN_AFTER);
    }

    /// Marks an `Append` or an acknowledgment that repeats the last one of an idle group.
    fn mark_heartbeat(&mut self, control: &ControlMessage, draft: Draft, engine: &Engine) -> Draft {
        let protocol = engine.member().protocol();
        let is_heartbeat = matches!(control, ControlMessage::Protocol(_, message, _)
                if matches!(message.body, Body::Append(_) | Body::Held(_)))
            && protocol.latest().at.index == protocol.committed()
            && std::mem::replace(&mut self.last_heartbeat, draft.payload.clone()) == draft.payload;
        if is_heartbeat { as_heartbeat(draft) } else { draft }
    }
}

fn draft(message: &ControlMessage, engine: &Engine, start: Instant) -> Draft {
    let draft = message.encode().into();
    let Some(gate) = engine.gate() else { return draft };
    let draft = gate.stamp(draft);
    match engine.clock(start.elapsed()) {
        Some(clock) => with_count(draft, CLOCK, clock),
        None => draft,
    }
}
