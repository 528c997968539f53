//! Sightings of traced messages at this member, to be combined with those of other members.

use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::SystemTime;

use spinglass_core::{Seen, Sequence, StreamId};
use tokio::sync::{mpsc, oneshot};

use crate::error::Closed;
use crate::runtime::clock::Clock;
use crate::runtime::inbox::Command;
use crate::shared::Shared;

/// The capacity of the queue of message trace events that the application has not yet read.
const SIGHTINGS_MAX: usize = 4096;

/// A trace event: this member sent, received or delivered a sampled message. See
/// `Node::follow_messages`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sighting {
    /// When the trace event occurred, by this member's wall clock.
    pub time: SystemTime,
    /// The stream (sender and topic) that the traced message belongs to.
    pub stream: StreamId,
    /// The sequence number of the packet in which the traced message starts. Small messages that
    /// start in the same packet are traced as one.
    pub first: Sequence,
    /// The name of the traced message's topic, if this member knows it.
    pub topic: Option<Arc<str>>,
    /// Whether this member sent, received or delivered the traced message.
    pub seen: Seen,
}

/// An ordered stream of the trace events for sampled messages at this member.
#[derive(Debug)]
pub struct Sightings {
    queue: mpsc::Receiver<spinglass_core::Sighting>,
    clock: Clock,
    shared: Arc<Shared>,
}

impl Sightings {
    #[doc(hidden)]
    pub async fn begin(shared: Arc<Shared>, one_in: NonZeroU32) -> Result<Self, Closed> {
        let (sender, queue) = mpsc::channel(SIGHTINGS_MAX);
        let (answer, clock) = oneshot::channel();
        let follow = Command::Follow { one_in, queue: sender, answer };
        shared.inbox.command(follow).map_err(|_| Closed)?;
        let clock = clock.await.map_err(|_| Closed)?;
        Ok(Self { queue, clock, shared })
    }

    /// Waits for the next trace event; `None` once the node has stopped and all were read. Up to
    /// 4,096 are buffered, and further ones are counted as missed.
    pub async fn next(&mut self) -> Option<Sighting> {
        let spinglass_core::Sighting { at, stream, sequence, seen } = self.queue.recv().await?;
        let topic = self.shared.names.text(stream.topic);
        Some(Sighting { time: self.clock.wall_at(at), stream, first: sequence, topic, seen })
    }
}
