//! The messages that `recv` asks for, and the subscriptions that bring them.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use serde::{Deserialize, Serialize};
use spinglass::internal::StreamPosition;
use spinglass::{Event, Filter, PATTERNS_MAX, Pattern, PatternError, Rating, Wanted};
use spinglass_agent::Agent;
use tokio::sync::mpsc;

use super::delivery::{Delivery, StreamNames};
use super::progress::Progress;

/// The maximum number of batches of subscription events queued for one client.
const BATCHES_MAX: usize = 4;
/// The maximum number of topics that one command may subscribe to, far more than users type by
/// hand.
const TOPICS_MAX: usize = 1024;

/// The parameters of a subscription: its topics, and filters on their messages.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct SubscribeOptions {
    /// The topics, or patterns of topics.
    pub(crate) topics: Vec<String>,
    /// Whether to deliver retained messages before live ones.
    #[serde(default)]
    pub(crate) buffered: bool,
    /// An SQL condition that a message's headers must satisfy for it to be delivered.
    #[serde(default)]
    pub(crate) only: Option<String>,
    /// If set, queued messages are conflated to the newest per key, where the key is the payload
    /// before this separator byte.
    #[serde(default)]
    pub(crate) latest: Option<u8>,
    /// The fraction of each sender's messages to receive, in the text form of a `Rating`.
    pub(crate) rating: String,
    /// Whether the client understands [continuations](super::delivery_codec), the compact encoding
    /// of consecutive messages of one stream.
    #[serde(default)]
    pub(crate) continuations: bool,
    /// Whether the client offers to report its [progress](super::progress).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) reports_progress: bool,
    /// The age of the oldest message wanted from the publishers' histories.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) since: Option<Duration>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) max_age: Option<Duration>,
    /// How far the client has read each stream, if it continues an earlier subscription.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) positions: Option<Vec<ResumePoint>>,
}

/// The last message that a client has of a stream.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct ResumePoint {
    pub(crate) key: u64,
    /// The packet in which it starts, and its number among the messages that start there.
    pub(crate) packet: u64,
    pub(crate) count: u64,
}

/// The subscriptions of one command.
#[derive(Debug)]
pub(crate) struct Deliveries {
    pub(crate) batches: mpsc::Receiver<Vec<Delivery>>,
    pub(crate) progress: Progress,
}

impl SubscribeOptions {
    /// Validates the numbers of topics and patterns, the SQL header filter, and the requested
    /// fraction of messages.
    pub(crate) fn check(&self) -> Result<()> {
        let patterns = self.topics.iter().filter(|topic| Pattern::has_wildcards(topic));
        ensure!(patterns.count() <= PATTERNS_MAX, PatternError::TooMany);
        ensure!(self.topics.len() <= TOPICS_MAX, "give at most {TOPICS_MAX} topics, or a pattern");
        self.wanted().map(drop)
    }

    /// Converts these options into the `Wanted` message selection that each topic's subscription
    /// uses.
    fn wanted(&self) -> Result<Wanted> {
        let wanted = if self.buffered { Wanted::buffered() } else { Wanted::live() };
        let mut wanted = wanted.share(self.rating.parse::<Rating>()?);
        wanted = self.since.into_iter().fold(wanted, Wanted::since);
        wanted = self.max_age.into_iter().fold(wanted, Wanted::max_age);
        if let Some(points) = &self.positions {
            let position = |&ResumePoint { key, packet, count }| {
                (key, StreamPosition { first: packet, last: packet, count })
            };
            wanted = wanted.after(points.iter().map(position).collect());
        }
        if let Some(condition) = &self.only {
            wanted = wanted.only(Filter::parse(condition)?);
        }
        let Some(separator) = self.latest else { return Ok(wanted) };
        Ok(wanted.latest(move |message| {
            let text = message.payload.split(|byte| *byte == separator).next().unwrap_or_default();
            [&message.stream.topic.plain().0, text].concat().into()
        }))
    }

    /// Subscribes to all topics and patterns until the returned receiver is dropped. Each message
    /// and membership event is delivered once, even if several subscriptions match.
    pub(crate) fn subscribe(&self, agent: &Agent) -> Result<Deliveries> {
        self.check()?;
        let (sender, batches) = mpsc::channel(BATCHES_MAX);
        let (patterns, names): (BTreeSet<String>, BTreeSet<String>) =
            self.topics.iter().cloned().partition(|topic| Pattern::has_wildcards(topic));
        let mut subscribed = Subscribed { names: Arc::new(names.clone()), patterns: Vec::new() };
        let mut progress = Vec::new();
        for (index, topic) in names.iter().chain(&patterns).enumerate() {
            let mut others = Subscribed::default();
            let mut subscriber = agent.subscribe(topic, self.wanted()?)?;
            progress.push(subscriber.read_progress());
            if Pattern::has_wildcards(topic) {
                others = subscribed.clone();
                subscribed.patterns.push(Pattern::new(topic)?);
            }
            let (sender, topic, agent) = (sender.clone(), topic.clone(), agent.clone());
            tokio::spawn(async move {
                let mut events = Vec::new();
                loop {
                    let is_open = tokio::select! {
                        is_open = subscriber.next_batch(&mut events) => is_open,
                        () = sender.closed() => return,
                    };
                    let Some(node) = agent.node().ok().filter(|_| is_open) else { return };
                    events.retain(|event| index == 0 || is_of_topic(event));
                    let mut names = StreamNames::new(&topic, &node);
                    let batch =
                        events.drain(..).filter_map(|event| Delivery::of(&event, &mut names));
                    let is_new =
                        |delivery: &Delivery| !delivery.topic().is_some_and(|it| others.has(it));
                    let batch = batch.filter(is_new).collect();
                    drop(node);
                    if sender.send(batch).await.is_err() {
                        return;
                    }
                }
            });
        }
        Ok(Deliveries { batches, progress: Progress::Own(progress) })
    }
}

/// Topics and patterns that a command has subscribed to.
#[derive(Debug, Clone, Default)]
struct Subscribed {
    names: Arc<BTreeSet<String>>,
    patterns: Vec<Pattern>,
}

impl Subscribed {
    fn has(&self, topic: &str) -> bool {
        self.names.contains(topic) || self.patterns.iter().any(|pattern| pattern.matches(topic))
    }
}

const fn is_of_topic(event: &Event) -> bool {
    matches!(event, Event::Message(_) | Event::Gap(_) | Event::Lagged(_))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn subscribed_topics_are_recognized_by_name_or_pattern() {
        let names = BTreeSet::from(["a/b".to_owned()]);
        let patterns = vec![Pattern::new("c/+").unwrap()];
        let subscribed = Subscribed { names: Arc::new(names), patterns };
        assert!(subscribed.has("a/b") && subscribed.has("c/d"));
        assert!(!subscribed.has("a/c") && !subscribed.has("c/d/e"));
    }
}
