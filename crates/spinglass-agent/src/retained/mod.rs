//! Keeps the retained messages of an agent's clients over a restart.
//!
//! They cannot come from the history, which drops a message by its age. So they have a log of their
//! own, and a starting agent repeats them. Only subscriptions that lack them get the repeats.

mod messages;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::UNIX_EPOCH;

use spinglass::items::Items;
use spinglass::storage::{SavedFile, SavedLog};
use spinglass::{Draft, Group, Keep, Node, PublishError, env};

use self::messages::{Message, Messages, StreamName};

const FIRST_LINE: &[u8] = b"spinglass retained 1\n";

#[derive(Debug)]
pub(crate) struct Retained {
    topics: Mutex<BTreeMap<Arc<str>, Topic>>,
    messages: Arc<Mutex<Messages>>,
    log: SavedLog,
    /// Has the node's corrected clock.
    clock: Items,
}

/// A topic for which a client has chosen what to retain.
#[derive(Debug, Clone)]
struct Topic {
    name: Arc<str>,
    keep: Keep,
    /// Publishers take turns, so that the log has their messages in the order of the stream.
    turn: Arc<tokio::sync::Mutex<()>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Retained {
    /// Reads the file, and begins to repeat its messages. New ones on their topics wait for that.
    pub(crate) fn restore(node: &Arc<Node>, path: PathBuf) -> Self {
        let risk = "a restart may bring back outdated retained messages";
        let file = SavedFile { path, alarm: "retained_file", risk };
        let messages = Arc::<Mutex<Messages>>::default();
        let source = Arc::clone(&messages);
        let snapshot = Box::new(move || Some(lock(&source).records()));
        let (log, records) = SavedLog::open(node.disk(), file, FIRST_LINE, snapshot);
        if !records.is_empty() {
            for record in records {
                if let Some(message) = Message::decode(&record) {
                    lock(&messages).insert(&message, record);
                }
            }
            // The file may have been set aside.
            log.rewrite();
        }
        let saved = lock(&messages).records();
        let saved: Vec<Message> = saved.iter().filter_map(Message::decode).collect();
        let this = Self { topics: Mutex::default(), messages, log, clock: node.items() };
        for message in &saved {
            this.set(&message.stream.topic, message.keep);
        }
        let mut turns = Vec::new();
        for topic in lock(&this.topics).values() {
            node.topic(&topic.name).keep(topic.keep);
            turns.push(Arc::clone(&topic.turn).try_lock_owned());
        }
        let node = Arc::downgrade(node);
        env::spawn(async move {
            repeat_all(&node, saved).await;
            drop(turns);
        });
        this
    }

    /// Notes a topic's setting, which applies from its next message on.
    pub(crate) fn set(&self, topic: &str, keep: Keep) {
        let mut topics = lock(&self.topics);
        let new = |name: &Arc<str>| Topic { name: Arc::clone(name), keep, turn: Arc::default() };
        topics.entry(topic.into()).or_insert_with_key(new).keep = keep;
    }

    /// Publishes a message, and logs it if its topic retains messages.
    pub(crate) async fn publish(&self, group: &Group, draft: Draft) -> Result<(), PublishError> {
        let Some(Topic { name, keep, turn }) = lock(&self.topics).get(group.name()).cloned() else {
            return group.publish(draft).await;
        };
        let _turn = turn.lock().await;
        // Before the message's stamp, by which subscriptions know that they have had it.
        let now = self.clock.now().duration_since(UNIX_EPOCH).unwrap_or_default();
        group.publish(draft.clone()).await?;
        let stream = StreamName { topic: name, is_for_all: group.topic().is_for_all() };
        let mut messages = lock(&self.messages);
        if keep == Keep::Last(0) && !messages.has(&stream) {
            return Ok(());
        }
        let (number, unix_ms) = (messages.next_number(), now.as_millis() as u64);
        let message = Message { number, unix_ms, stream, keep, draft };
        let record = message.encode();
        self.log.append(&record);
        messages.insert(&message, record);
        Ok(())
    }

    pub(crate) fn covers(&self, topic: &str) -> bool {
        lock(&self.topics).contains_key(topic)
    }

    /// Waits until the messages so far are synced. The error is a text for the operator.
    pub(crate) async fn confirm(&self) -> Result<(), String> {
        self.log.confirm().await
    }
}

async fn repeat_all(node: &Weak<Node>, messages: Vec<Message>) {
    let mut refusal = None;
    for Message { unix_ms, stream, draft, .. } in messages {
        let Some(topic) = node.upgrade().map(|node| node.topic(&stream.topic)) else { return };
        let topic = if stream.is_for_all { topic.for_all() } else { topic };
        // A refused message stays in the file, since the next start may have the right to it.
        refusal = topic.repeat(draft, unix_ms).await.err().or(refusal);
    }
    if let Some(error) = refusal {
        tracing::warn!(%error, "cannot publish the saved retained messages");
    }
}
