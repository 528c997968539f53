//! Subscriptions to topics that share one response of `/v1/events`.
//!
//! A browser opens six connections to a server for all its tabs together. With a stream for each
//! tab and topic, none would remain for requests.
//!
//! ```text
//!   GET    /v1/events?stream=S         stays open
//!   PUT    /v1/events/S/A?topic=news   adds events `topic` for the subscription A
//!   DELETE /v1/events/S/A              ends them, as the end of the stream does
//! ```
//!
//! Invariant: all streams together have at most [`SUBSCRIPTIONS_MAX`] subscriptions.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use futures_util::stream::{self, AbortHandle, BoxStream, SelectAll};
use futures_util::{Stream, StreamExt as _};
use serde::Deserialize;
use serde_json::{Value as Json, json};
use spinglass::Event;
use tokio::sync::{Semaphore, mpsc};

use super::sse::SseEvent;
use super::streams::{Missed, SubscribeOptions, TopicReader, as_json};
use super::{Api, Problem};

/// A guess: more tabs than a team keeps open.
const SUBSCRIPTIONS_MAX: usize = 512;
/// Each event repeats the name of its subscription.
const NAME_BYTES_MAX: usize = 64;

type Events = BoxStream<'static, SseEvent>;

/// The open streams that have a name.
#[derive(Debug)]
pub(super) struct SharedStreams {
    by_name: Mutex<BTreeMap<String, SharedStream>>,
    permits: Arc<Semaphore>,
}

#[derive(Debug)]
struct SharedStream {
    /// Hands a new subscription to the response. Each holds a permit, which bounds the queue.
    added: mpsc::UnboundedSender<Events>,
    subscriptions: BTreeMap<String, AbortHandle>,
}

/// The subscriptions of one response. Dropping it frees the stream's name.
struct Registration {
    streams: Arc<SharedStreams>,
    name: String,
    added: mpsc::UnboundedReceiver<Events>,
    topics: SelectAll<Events>,
}

impl SharedStreams {
    pub(super) fn new() -> Self {
        Self { by_name: Mutex::default(), permits: Arc::new(Semaphore::new(SUBSCRIPTIONS_MAX)) }
    }

    /// Registers a stream. Returns the events of `own` and of all subscriptions, until `own` ends.
    pub(super) fn open(self: Arc<Self>, name: String, own: Events) -> Result<Events, Problem> {
        check_name(&name)?;
        let (sender, added) = mpsc::unbounded_channel();
        let mut by_name = self.lock();
        if by_name.contains_key(&name) {
            let text = "a stream of this name is open: choose another name";
            return Err(Problem::new(StatusCode::CONFLICT, text));
        }
        let shared = SharedStream { added: sender, subscriptions: BTreeMap::new() };
        by_name.insert(name.clone(), shared);
        drop(by_name);
        let registration = Registration { streams: self, name, added, topics: SelectAll::new() };
        let events = stream::unfold((own, registration), |(mut own, mut it)| async move {
            let event = loop {
                tokio::select! {
                    event = own.next() => break event?,
                    Some(topic) = it.added.recv() => it.topics.push(topic),
                    Some(event) = it.topics.next() => break event,
                }
            };
            Some((event, (own, it)))
        });
        Ok(events.boxed())
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, SharedStream>> {
        self.by_name.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        self.streams.lock().remove(&self.name);
    }
}

fn check_name(name: &str) -> Result<(), Problem> {
    if name.len() > NAME_BYTES_MAX {
        let text = format!("a name has at most {NAME_BYTES_MAX} bytes: choose a shorter one");
        return Err(Problem::new(StatusCode::BAD_REQUEST, text));
    }
    Ok(())
}

/// The topic or pattern to subscribe to.
#[derive(Debug, Deserialize)]
pub(super) struct Topic {
    topic: String,
}

/// Adds a subscription to a stream, or replaces the one of that name.
pub(super) async fn subscribe(
    State(api): State<Api>,
    names: Result<Path<(String, String)>, PathRejection>,
    topic: Result<Query<Topic>, QueryRejection>,
    options: Result<Query<SubscribeOptions>, QueryRejection>,
) -> Result<StatusCode, Problem> {
    let (Path((stream, name)), Query(Topic { topic }), Query(options)) = (names?, topic?, options?);
    check_name(&name)?;
    let permit = Arc::clone(&api.shared.permits).try_acquire_owned().map_err(|_| {
        let text = format!("{SUBSCRIPTIONS_MAX} subscriptions are open: close some");
        Problem::new(StatusCode::TOO_MANY_REQUESTS, text)
    })?;
    // Without a client there is no lease: an open page must not slow down the fleet's publishers.
    let reader = TopicReader::begin(&api, &topic, &options, None, None)?;
    let label = name.clone();
    let (events, handle) = stream::abortable(updates(reader).map(move |mut update| {
        let _held = &permit;
        update["subscription"] = label.as_str().into();
        SseEvent::of_kind("topic", &update.to_string())
    }));
    let closed = || {
        let text = "no stream of this name is open: first GET /v1/events?stream=NAME";
        Problem::new(StatusCode::NOT_FOUND, text)
    };
    let mut streams = api.shared.lock();
    let shared = streams.get_mut(&stream).ok_or_else(closed)?;
    shared.added.send(events.boxed()).map_err(|_| closed())?;
    if let Some(replaced) = shared.subscriptions.insert(name, handle) {
        replaced.abort();
    }
    Ok(StatusCode::NO_CONTENT)
}

/// Ends a subscription, if it exists.
pub(super) async fn unsubscribe(
    State(api): State<Api>,
    names: Result<Path<(String, String)>, PathRejection>,
) -> Result<StatusCode, Problem> {
    let Path((stream, name)) = names?;
    let handle = api.shared.lock().get_mut(&stream).and_then(|it| it.subscriptions.remove(&name));
    if let Some(handle) = handle {
        handle.abort();
    }
    Ok(StatusCode::NO_CONTENT)
}

/// A subscription's start, messages and losses, each with the id after which a client resumes.
fn updates(reader: TopicReader) -> impl Stream<Item = Json> {
    let missed = reader.is_inexact.then(|| Missed::unknown().amount);
    let start = json!({ "id": reader.id(), "missed": missed });
    let rest = stream::unfold(reader, async |mut reader| {
        let event = reader.next().await?;
        let (id, subscription) = (reader.id(), &reader.subscription);
        let update = if let Event::Message(message) = &event {
            let topic = subscription.topic_of(&message.stream);
            json!({ "id": id, "message": as_json(message, topic.as_deref()) })
        } else {
            json!({ "id": id, "missed": Missed::of(&event, subscription).map(|it| it.amount) })
        };
        Some((update, reader))
    });
    stream::iter([start]).chain(rest)
}
