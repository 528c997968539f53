//! Messages on mobile wireless networks, where no node knows the others.
//!
//! ```no_run
//! # async fn run(key: spinglass::GroupKeys) -> Result<(), spinglass::adhoc::Error> {
//! use spinglass::adhoc::{AdHoc, Event};
//!
//! let node = AdHoc::builder(key).interface("wlan0").start()?;
//! let mut positions = node.subscribe("positions/#")?;
//! node.publish("positions/rover1", "52.52,13.40").await?;
//! while let Some(event) = positions.next().await {
//!     match event {
//!         Event::Message(message) => println!("{:?}", message.payload),
//!         Event::Gap(gap) => println!("{} packets are lost", gap.packets.len()),
//!     }
//! }
//! # Ok(())
//! # }
//! ```

mod builder;
mod carrier;
mod diagnosis;
mod task;

use std::io;
use std::sync::{Arc, Weak};

use spinglass_core::adhoc::Reader;
pub use spinglass_core::adhoc::{
    BadConfig, Config, Event, Gap, Message, NotPublished, Source, Spread, Stats, check_topic,
};
use spinglass_core::{MemberId, Pattern, PatternError};
use tokio::sync::watch;
use tokio::task::JoinSet;

pub use self::builder::{Builder, PORT};
use self::task::Shared;
use spinglass_node::alarms::Alarm;

/// An error from starting an ad hoc node, or from publishing or subscribing on one.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// Neither an interface nor a modem is given.
    #[error("an ad hoc node needs an interface, or a modem")]
    NoCarrier,
    /// The configured group address is not a multicast address.
    #[error("invalid multicast group {0}: use, for example, ff02::7712 or 239.255.77.12")]
    Group(std::net::IpAddr),
    /// An interface or a modem can't be used.
    #[error("cannot use {0}: {1}")]
    Carrier(String, io::Error),
    /// A setting is out of range.
    #[error(transparent)]
    Config(#[from] BadConfig),
    /// The node refused to publish the message, for example because it is too large or its topic is
    /// invalid.
    #[error(transparent)]
    NotPublished(#[from] NotPublished),
    /// The subscription's topic pattern is malformed.
    #[error(transparent)]
    Pattern(#[from] PatternError),
}

/// A node of an ad hoc network. It ends when its last clone is dropped.
#[derive(Debug, Clone)]
pub struct AdHoc {
    id: MemberId,
    shared: Arc<Shared>,
    _tasks: Arc<JoinSet<()>>,
}

/// A named counter or gauge of an ad hoc node, with its current value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Figure {
    /// The metric's identifier, such as `kept_packets`.
    pub name: &'static str,
    /// A description of the metric.
    pub about: &'static str,
    /// The value of the counter or gauge when it was sampled.
    pub value: u64,
    /// Whether the metric is a counter, which only increases.
    pub is_counter: bool,
}

impl AdHoc {
    /// This node's member id, derived from its signing key.
    #[must_use]
    pub const fn id(&self) -> MemberId {
        self.id
    }

    /// Publishes a message, even if no other node is in range. Waits while the node's bandwidth
    /// budget is exhausted.
    ///
    /// # Errors
    /// The topic is malformed, the message is too large, or there are too many streams.
    pub async fn publish(&self, topic: &str, payload: impl AsRef<[u8]>) -> Result<(), Error> {
        self.publish_for(None, topic, payload.as_ref()).await
    }

    /// Publishes a message that a bridge forwards from the fleet into the ad hoc network. `sender`
    /// is the original publisher.
    ///
    /// # Errors
    /// As [`publish`](Self::publish).
    pub async fn publish_for(
        &self,
        sender: Option<MemberId>,
        topic: &str,
        payload: &[u8],
    ) -> Result<(), Error> {
        let mut turns = self.shared.turns.subscribe();
        loop {
            match self.shared.with(|node, now| node.publish(now, topic, sender, payload)) {
                Err(NotPublished::Busy) => drop(turns.changed().await),
                published => {
                    self.shared.wake.notify_one();
                    return Ok(published?);
                }
            }
        }
    }

    /// Waits until every message published by this node has been transmitted once.
    pub async fn flush(&self) {
        let mut turns = self.shared.turns.subscribe();
        while !self.shared.with(|node, _| node.is_flushed()) && turns.changed().await.is_ok() {}
    }

    /// Subscribes to a topic or pattern, starting from the oldest message that any node still
    /// retains.
    ///
    /// # Errors
    /// The pattern is malformed.
    pub fn subscribe(&self, pattern: &str) -> Result<Subscription, Error> {
        self.subscription(pattern, false)
    }

    /// Subscribes to a topic or a pattern, skipping the messages that this node already has.
    ///
    /// # Errors
    /// The pattern is malformed.
    pub fn subscribe_to_new(&self, pattern: &str) -> Result<Subscription, Error> {
        self.subscription(pattern, true)
    }

    fn subscription(&self, pattern: &str, only_new: bool) -> Result<Subscription, Error> {
        let pattern = Pattern::new(pattern)?;
        let reader = self.shared.with(|node, _| node.subscribe(pattern, only_new));
        Ok(Subscription {
            shared: Arc::downgrade(&self.shared),
            turns: self.shared.turns.subscribe(),
            reader,
        })
    }

    /// Returns a snapshot of the node's ad hoc protocol counters.
    #[must_use]
    pub fn stats(&self) -> Stats {
        self.shared.with(|node, _| node.stats().clone())
    }

    /// Returns the node's gauges and counters as named metrics.
    #[must_use]
    pub fn figures(&self) -> Vec<Figure> {
        self.shared.with(|node, now| {
            let (packets, bytes) = node.kept();
            let gauges = [
                ("neighbours", "Nodes that this one hears", node.neighbours().count() as u64),
                (
                    "neighbours_mutual",
                    "Those that hear it, too",
                    node.neighbours().filter(|it| it.1).count() as u64,
                ),
                ("kept_packets", "Packets kept for others", packets as u64),
                ("kept_bytes", "Their memory", bytes as u64),
                (
                    "budget_bytes",
                    "Bytes that it may send a second",
                    node.config().air_bytes_per_second.into(),
                ),
                ("uptime_seconds", "The time since its start", now.as_nanos() / 1_000_000_000),
            ];
            let figure =
                |is_counter| move |(name, about, value)| Figure { name, about, value, is_counter };
            gauges
                .map(figure(false))
                .into_iter()
                .chain(node.stats().iter().map(figure(true)))
                .collect()
        })
    }

    /// The active alarms: problems that an operator can fix.
    #[must_use]
    pub fn alarms(&self) -> Vec<Alarm> {
        self.shared.alarms.active()
    }
}

/// A stream of messages and loss notices (gaps), in each publisher's order. It has no queue: a slow
/// reader gets the messages still retained, and gaps for the rest.
#[derive(Debug)]
pub struct Subscription {
    shared: Weak<Shared>,
    turns: watch::Receiver<()>,
    reader: Reader,
}

impl Subscription {
    /// The next event; `None` once the node is gone. Cancel-safe.
    pub async fn next(&mut self) -> Option<Event> {
        loop {
            let event = self.shared.upgrade()?.with(|node, now| node.read(now, &mut self.reader));
            if event.is_some() {
                return event;
            }
            self.turns.changed().await.ok()?;
        }
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        if let Some(shared) = self.shared.upgrade() {
            shared.with(|node, _| node.unsubscribe(&self.reader));
        }
    }
}
