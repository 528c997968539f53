//! The messages that `recv` asks for, and the subscriptions that bring them.

use std::collections::BTreeSet;
use std::sync::Arc;

use anyhow::{Result, ensure};
use serde::{Deserialize, Serialize};
use spinglass::{Event, Filter, PATTERNS_MAX, Pattern, PatternError, Rating, Wanted};
use spinglass_agent::Agent;
use tokio::sync::mpsc;

use super::delivery::{Delivery, StreamNames};

/// Maximum number of batches that wait for their reader.
const BATCHES_MAX: usize = 4;
/// Maximum number of topics of one command: more than a person types.
const TOPICS_MAX: usize = 1024;

/// Topics, and a selection of their messages.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct SubscribeOptions {
    /// The topics, or patterns of topics.
    pub(crate) topics: Vec<String>,
    /// Begin with the messages that are kept.
    #[serde(default)]
    pub(crate) buffered: bool,
    /// A condition on headers, in SQL.
    #[serde(default)]
    pub(crate) only: Option<String>,
    /// Of waiting messages, only the newest of each key: the key is the text before this byte.
    #[serde(default)]
    pub(crate) latest: Option<u8>,
    /// The share of each sender's messages, as text.
    pub(crate) rating: String,
    /// Whether the client understands [continuations](super::delivery_codec).
    #[serde(default)]
    pub(crate) continuations: bool,
}

impl SubscribeOptions {
    /// Checks the topics, the condition and the share.
    pub(crate) fn check(&self) -> Result<()> {
        let patterns = self.topics.iter().filter(|topic| Pattern::has_wildcards(topic));
        ensure!(patterns.count() <= PATTERNS_MAX, PatternError::TooMany);
        ensure!(self.topics.len() <= TOPICS_MAX, "give at most {TOPICS_MAX} topics, or a pattern");
        self.wanted().map(drop)
    }

    /// The selection, for a topic's subscription.
    fn wanted(&self) -> Result<Wanted> {
        let wanted = if self.buffered { Wanted::buffered() } else { Wanted::live() };
        let mut wanted = wanted.share(self.rating.parse::<Rating>()?);
        if let Some(condition) = &self.only {
            wanted = wanted.only(Filter::parse(condition)?);
        }
        let Some(separator) = self.latest else { return Ok(wanted) };
        Ok(wanted.latest(move |message| {
            let text = message.payload.split(|byte| *byte == separator).next().unwrap_or_default();
            [&message.stream.topic.plain().0, text].concat().into()
        }))
    }

    /// Subscribes until the receiver is dropped. A message comes once, even if several
    /// topics and patterns match it. Only the first subscription reports members that come and go.
    pub(crate) fn subscribe(&self, agent: &Agent) -> Result<mpsc::Receiver<Vec<Delivery>>> {
        self.check()?;
        let (sender, batches) = mpsc::channel(BATCHES_MAX);
        let (patterns, names): (BTreeSet<String>, BTreeSet<String>) =
            self.topics.iter().cloned().partition(|topic| Pattern::has_wildcards(topic));
        let mut subscribed = Subscribed { names: Arc::new(names.clone()), patterns: Vec::new() };
        for (index, topic) in names.iter().chain(&patterns).enumerate() {
            let mut others = Subscribed::default();
            let mut subscriber = agent.subscribe(topic, self.wanted()?)?;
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
                    let batch = events.drain(..).map(|event| Delivery::of(&event, &mut names));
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
        Ok(batches)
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
