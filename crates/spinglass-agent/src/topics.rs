//! Publish and subscribe.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use spinglass::{
    Draft, Event, Group, Keep, MemberId, Node, Pattern, PublishError, StreamId, Subscription,
    TopicId, Wanted,
};

use crate::{Agent, Caller, Error, ErrorKind, Permission, Result};

/// Maximum number of a client's messages whose echo is outstanding. Beyond that the oldest is
/// forgotten.
const ECHOES_MAX: usize = 4096;

/// Checks that a name is a single topic.
///
/// # Errors
/// It is a pattern.
pub fn check_name(topic: &str) -> Result<()> {
    if Pattern::has_wildcards(topic) {
        return Err(Error::invalid(format!("{topic:?} is a pattern: name a single topic")));
    }
    Ok(())
}

impl Agent {
    /// Opens a topic for publishing.
    ///
    /// # Errors
    /// Publishing is denied, or the name is a pattern.
    pub fn publisher(&self, caller: &Caller, topic: &str) -> Result<Publisher> {
        caller.authorize(Permission::Write)?;
        Ok(Publisher { topic: self.writable_topic(topic)?, echoes: None })
    }

    /// Checks that the agent may publish on a topic, for a front end that defers the message.
    ///
    /// # Errors
    /// The fleet's rules deny it, or the name is a pattern.
    pub fn check_publish(&self, topic: &str) -> Result<()> {
        self.writable_topic(topic).map(drop)
    }

    fn writable_topic(&self, name: &str) -> Result<Group> {
        check_name(name)?;
        let topic = self.node()?.group(name);
        topic.may_publish().map_err(PublishError::Denied)?;
        Ok(topic)
    }

    /// Subscribes to a topic, or to all topics that a pattern matches. Messages from this agent's
    /// own clients are included.
    ///
    /// # Errors
    /// As [`check_subscribe`](Self::check_subscribe), or the agent has too many patterns.
    pub fn subscribe(&self, filter: &str, wanted: Wanted) -> Result<Subscriber> {
        self.check_subscribe(filter)?;
        let (node, wanted) = (self.node()?, wanted.with_own());
        let subscription = if Pattern::has_wildcards(filter) {
            node.groups(filter)?.subscribe_to(wanted)
        } else {
            node.group(filter).subscribe_to(wanted)
        };
        Ok(Subscriber {
            subscription,
            own: node.id(),
            node: Arc::downgrade(&node),
            echoes: Vec::new(),
        })
    }

    /// Checks a topic or a pattern without subscribing.
    ///
    /// # Errors
    /// The fleet's rules deny the topic, or the pattern is invalid.
    pub fn check_subscribe(&self, filter: &str) -> Result<()> {
        if Pattern::has_wildcards(filter) {
            let invalid = |error| Error::invalid(format!("invalid pattern {filter:?}: {error}"));
            return Pattern::new(filter).map(drop).map_err(invalid);
        }
        let denied =
            |error| Error::new(ErrorKind::Denied, format!("cannot receive {filter:?}: {error}"));
        self.node()?.group(filter).may_subscribe().map_err(denied)
    }
}

/// A topic on which a caller may publish.
#[derive(Debug)]
pub struct Publisher {
    topic: Group,
    echoes: Option<Arc<Echoes>>,
}

impl Publisher {
    /// Sets which of the topic's messages are kept for later subscribers. `None` changes nothing.
    #[must_use]
    pub fn keep(self, keep: Option<Keep>) -> Self {
        if let Some(keep) = keep {
            self.topic.keep(keep);
        }
        self
    }

    /// If `for_all`, messages also reach subscribers that asked for only a share of the topic.
    #[must_use]
    pub fn for_all(self, for_all: bool) -> Self {
        if for_all { Self { topic: self.topic.for_all(), ..self } } else { self }
    }

    /// Queues a message. Waits while the send queue is full.
    ///
    /// # Errors
    /// The message is too large, the fleet's rules deny it, or the agent is shutting down.
    pub async fn publish(&self, message: impl Into<Draft>) -> Result<()> {
        let draft = message.into();
        if let Some(echoes) = &self.echoes {
            echoes.expect(&draft.payload);
        }
        Ok(self.topic.publish(draft).await?)
    }

    /// Waits until the queued messages are sent.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub async fn flush(&self) -> Result<()> {
        Ok(self.topic.flush().await?)
    }

    /// The bytes in the agent's send queue.
    #[must_use]
    pub fn backlog_bytes(&self) -> usize {
        self.topic.backlog_bytes()
    }
}

/// A subscription to a topic or a pattern.
#[derive(Debug)]
pub struct Subscriber {
    subscription: Subscription,
    /// The agent's id, which is the sender of all its clients' messages.
    own: MemberId,
    node: Weak<Node>,
    echoes: Vec<(TopicId, Arc<Echoes>)>,
}

impl Subscriber {
    /// Hides a publisher's future messages from this subscriber (no-echo). A publisher can be
    /// hidden from one subscriber only.
    pub fn suppress_echo(&mut self, publisher: &mut Publisher) {
        let echoes = publisher.echoes.insert(Arc::default());
        self.echoes.push((publisher.topic.topic().plain(), Arc::clone(echoes)));
    }

    /// The next event, or `None` once the node is gone. Cancel-safe.
    pub async fn next(&mut self) -> Option<Event> {
        loop {
            let event = self.subscription.next().await?;
            if !self.take_echo(&event) {
                return Some(event);
            }
        }
    }

    /// Replaces `events` with all waiting events, at least one. Returns `false` once the node is
    /// gone. Cancel-safe.
    pub async fn next_batch(&mut self, events: &mut Vec<Event>) -> bool {
        events.clear();
        while events.is_empty() && self.subscription.next_batch(events).await > 0 {
            events.retain(|event| !self.take_echo(event));
        }
        !events.is_empty()
    }

    /// The name of the topic that an event's stream belongs to, if the agent knows it.
    #[must_use]
    pub fn topic_of(&self, stream: &StreamId) -> Option<String> {
        Some(self.node.upgrade()?.topic_text(stream.topic)?.to_string())
    }

    fn take_echo(&self, event: &Event) -> bool {
        let Event::Message(message) = event else { return false };
        let mut echoes =
            self.echoes.iter().filter(|(topic, _)| *topic == message.stream.topic.plain());
        message.stream.sender == self.own && echoes.any(|(_, it)| it.take(&message.payload))
    }
}

/// Hashes of a publisher's messages, oldest first, until the subscriber receives them.
#[derive(Debug, Default)]
struct Echoes(Mutex<VecDeque<blake3::Hash>>);

impl Echoes {
    fn expect(&self, payload: &[u8]) {
        let mut hashes = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if hashes.len() == ECHOES_MAX {
            hashes.pop_front();
        }
        hashes.push_back(blake3::hash(payload));
    }

    /// Whether this payload was expected. Echoes arrive in order, so earlier ones were missed, and
    /// are removed with it.
    fn take(&self, payload: &[u8]) -> bool {
        let mut hashes = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if hashes.is_empty() {
            return false;
        }
        let hash = blake3::hash(payload);
        let found = hashes.iter().position(|echo| *echo == hash);
        hashes.drain(..found.map_or(0, |at| at + 1));
        found.is_some()
    }
}
