//! Publish and subscribe.

use std::sync::{Arc, Weak};

use spinglass::{
    Draft, Durability, Event, Group, Keep, Loss, Node, Pattern, PublishError, StreamId,
    Subscription, Wanted,
};

use crate::attributes::unsaved;
use crate::echoes::Echoes;
use crate::retained::Retained;
use crate::{Agent, Caller, Error, ErrorKind, Permission, Result};

/// Checks that `topic` names a single topic, and has no wildcards.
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
        let topic = self.writable_topic(topic)?;
        // An earlier client's choice of gaps must not cost this one any messages.
        topic.set_lossy(false);
        let retained = self.retained.clone();
        Ok(Publisher { topic, retained, echoes: Weak::new(), is_lossy: false })
    }

    /// Checks that the agent can sync the messages that it publishes.
    ///
    /// # Errors
    /// Its history is temporary.
    pub fn check_durable(&self) -> Result<()> {
        if spinglass::internal::has_durable_history(&*self.node()?) {
            return Ok(());
        }
        let text = "this agent keeps no messages on disk: start it with a data directory";
        Err(Error::new(ErrorKind::Conflict, text))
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
        subscription.charge_to(self.budget());
        Ok(Subscriber { subscription, node: Arc::downgrade(&node) })
    }

    /// Checks, without subscribing, that `filter` is a valid pattern or a topic that the agent may
    /// subscribe to.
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

/// An authorized caller's handle for publishing on one topic.
#[derive(Debug)]
pub struct Publisher {
    pub(crate) topic: Group,
    retained: Option<Arc<Retained>>,
    echoes: Weak<Echoes>,
    is_lossy: bool,
}

impl Publisher {
    /// Sets which of the topic's messages are kept for later subscribers. `None` changes nothing.
    #[must_use]
    pub fn keep(self, keep: Option<Keep>) -> Self {
        if let Some(keep) = keep {
            self.topic.keep(keep);
            if let Some(retained) = &self.retained {
                retained.set(self.topic.name(), keep);
            }
        }
        self
    }

    /// Sets whether this publisher's messages bypass sampling, and so always reach subscribers that
    /// asked for only a fraction of the topic's messages.
    #[must_use]
    pub fn for_all(self, for_all: bool) -> Self {
        if for_all { Self { topic: self.topic.for_all(), ..self } } else { self }
    }

    /// Sets whether the topic's subscribers get gaps where the agent would have to wait for them.
    /// That holds until the next publisher opens the topic.
    #[must_use]
    pub fn lossy(self, is_lossy: bool) -> Self {
        self.topic.set_lossy(is_lossy);
        Self { is_lossy, ..self }
    }

    /// Queues a message. Waits while the send queue is full.
    ///
    /// # Errors
    /// The message is too large, the fleet's rules deny it, or the agent is shutting down.
    pub async fn publish(&self, message: impl Into<Draft>) -> Result<()> {
        let draft = message.into();
        if let Some(echoes) = self.echoes.upgrade() {
            echoes.expect(&draft.payload, &self.topic).await;
        }
        match &self.retained {
            Some(retained) => Ok(retained.publish(&self.topic, draft).await?),
            None => Ok(self.topic.publish(draft).await?),
        }
    }

    /// Publishes and confirms a message of a client that sends no other meanwhile. So none is
    /// awaited: it shares its signature with those that other clients have queued by then.
    ///
    /// # Errors
    /// As [`publish`](Self::publish) and [`confirm`](Self::confirm).
    pub async fn publish_now(
        &self,
        message: impl Into<Draft>,
        durability: Durability,
    ) -> Result<()> {
        self.publish(message).await?;
        self.topic.hurry();
        self.confirm(durability).await
    }

    /// Waits until the topic's queued messages are sent, and safe in the history. A lossy publisher
    /// does not wait for the disk.
    ///
    /// # Errors
    /// The agent is shutting down, or its disk has failed.
    pub async fn confirm(&self, durability: Durability) -> Result<()> {
        let durability = if self.is_lossy { Durability::Sent } else { durability };
        self.topic.confirm(durability).await?;
        if let Some(retained) = &self.retained
            && durability != Durability::Sent
            && retained.covers(self.topic.name())
        {
            retained.confirm().await.map_err(unsaved)?;
        }
        Ok(())
    }
}

/// A subscription to a topic or a pattern.
#[derive(Debug)]
pub struct Subscriber {
    subscription: Subscription,
    node: Weak<Node>,
}

impl Subscriber {
    /// Hides a publisher's future messages from this subscriber (no-echo). A publisher can be
    /// hidden from one subscriber only.
    pub fn suppress_echo(&mut self, publisher: &mut Publisher) {
        let (echoes, topic) = (Arc::<Echoes>::default(), publisher.topic.topic().plain());
        publisher.echoes = Arc::downgrade(&echoes);
        self.subscription
            .hide_own(move |it| it.stream.topic.plain() == topic && echoes.take(&it.payload));
    }

    /// The next event, or `None` once the node is gone. Cancel-safe.
    pub async fn next(&mut self) -> Option<Event> {
        self.subscription.next().await
    }

    /// Replaces `events` with all waiting events, at least one. Returns `false` once the node is
    /// gone. Cancel-safe.
    pub async fn next_batch(&mut self, events: &mut Vec<Event>) -> bool {
        events.clear();
        self.subscription.next_batch(events).await > 0
    }

    #[doc(hidden)]
    #[must_use]
    pub fn read_progress(&self) -> spinglass::internal::ReadProgress {
        self.subscription.read_progress()
    }

    /// The name of the topic that an event's stream belongs to, if the agent knows it.
    #[must_use]
    pub fn topic_of(&self, stream: &StreamId) -> Option<String> {
        Some(self.node.upgrade()?.topic_text(stream.topic)?.to_string())
    }

    /// Describes a gap or a lag that was just read. `None` for other events, and at shutdown.
    #[must_use]
    pub fn loss(&self, event: &Event) -> Option<Loss> {
        let is_loss = matches!(event, Event::Gap(_) | Event::Lagged(_));
        is_loss.then(|| self.node.upgrade()?.loss(event))?
    }
}
