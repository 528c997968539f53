//! Sightings of traced messages at this member, to be combined with those of other members.

use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::SystemTime;

use spinglass_core::{Seen, Sequence, StreamId};
use tokio::sync::{mpsc, oneshot};

use crate::error::Closed;
use crate::node::Shared;
use crate::runtime::clock::Clock;
use crate::runtime::inbox::Command;

/// Maximum number of sightings that wait for their receiver.
const SIGHTINGS_MAX: usize = 4096;

/// A sighting of a followed message at this member: see
/// [`Node::follow_messages`](crate::Node::follow_messages).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sighting {
    /// The time, by this member's wall clock.
    pub time: SystemTime,
    /// The message's stream.
    pub stream: StreamId,
    /// The packet in which it starts. Small messages that start in the same one are followed as
    /// one.
    pub first: Sequence,
    /// The topic's text, if it is known here.
    pub topic: Option<Arc<str>>,
    /// The event.
    pub seen: Seen,
}

/// Sightings of followed messages, in order.
#[derive(Debug)]
pub struct Sightings {
    queue: mpsc::Receiver<spinglass_core::Sighting>,
    clock: Clock,
    shared: Arc<Shared>,
}

impl Sightings {
    pub(crate) async fn begin(shared: Arc<Shared>, one_in: NonZeroU32) -> Result<Self, Closed> {
        let (sender, queue) = mpsc::channel(SIGHTINGS_MAX);
        let (answer, clock) = oneshot::channel();
        let follow = Command::Follow { one_in, queue: sender, answer };
        shared.inbox.command(follow).map_err(|_| Closed)?;
        let clock = clock.await.map_err(|_| Closed)?;
        Ok(Self { queue, clock, shared })
    }

    /// The next sighting; `None` once the node is gone and all were read. Some thousand may wait;
    /// further ones are counted as missed.
    pub async fn next(&mut self) -> Option<Sighting> {
        let spinglass_core::Sighting { at, stream, sequence, seen } = self.queue.recv().await?;
        let topic = self.shared.names.text(stream.topic);
        Some(Sighting { time: self.clock.wall_at(at), stream, first: sequence, topic, seen })
    }
}
