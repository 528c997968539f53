//! Live updates by server-sent events. `web_socket` offers a topic's messages by WebSocket.
//!
//! A slow client delays no other: it reads from the publishers' histories at its own pace.

use std::time::Duration;

use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use futures_util::{StreamExt as _, stream};
use serde::Deserialize;
use serde_json::{Value as Json, json};
use spinglass::{Event, Filter, JournalStart, Subscription, Table, Wanted};
use spinglass_agent::bookmark::{Bookmark, now_ms};
use spinglass_agent::budget::{Budget, check_room_to_encode};
use spinglass_agent::events::{self, MemberEvent};
use spinglass_agent::history::EventStream;
use spinglass_agent::journals::{Replay, within_limit};
use spinglass_agent::json::{PublishTime, row_to_json, with_payload};
use spinglass_agent::topics::Subscriber;
use tokio::sync::OwnedSemaphorePermit;

use super::auth::{Authenticated, Identified};
use super::items::parse_duration;
use super::journals::JournalStream;
use super::sse::{self, SseEvent};
use super::{Api, Problem};

/// Minimum interval between two server-sent events that report changes of the membership table.
const CHANGES_EVERY: Duration = Duration::from_millis(500);

/// The sources of events for a client of `/v1/events`.
struct Changes {
    table: Table,
    members: Subscription,
    history: EventStream,
    _permit: OwnedSemaphorePermit,
}

/// The query parameters of `/v1/events`.
#[derive(Debug, Deserialize)]
pub(super) struct ChangesOptions {
    /// The name under which subscriptions to topics are added to the stream.
    stream: Option<String>,
}

/// Serves `/v1/events`: table changes, membership events and new entries of the agent's history, as
/// server-sent events.
pub(super) async fn changes(
    State(api): State<Api>,
    options: Result<Query<ChangesOptions>, QueryRejection>,
) -> Result<Response, Problem> {
    let Query(ChangesOptions { stream: name }) = options?;
    let node = api.agent.node()?;
    let members = events::subscribe(&node);
    let history = api.agent.history().follow();
    let state = Changes { table: node.table(), members, history, _permit: api.place()? };
    let frames = stream::unfold(state, |mut state| async move {
        loop {
            let frame = tokio::select! {
                changed = state.table.changed() => {
                    changed.ok()?;
                    tokio::time::sleep(CHANGES_EVERY).await;
                    Some(SseEvent::of_kind("table", "changed"))
                }
                event = state.members.next() => MemberEvent::of(&event?).map(|event| {
                    let MemberEvent { at, kind, member, detail, .. } = event;
                    let data =
                        json!({"at": at, "kind": kind, "member": member, "detail": detail});
                    SseEvent::of_kind("member", &data.to_string())
                }),
                event = state.history.next() => {
                    Some(SseEvent::of_kind("history", &serde_json::to_string(&event?).ok()?))
                }
            };
            if let Some(frame) = frame {
                return Some((frame, state));
            }
        }
    });
    Ok(match name {
        Some(name) => sse::answer(api.shared.open(name, frames.boxed())?),
        None => sse::answer(frames),
    })
}

/// The query parameters of a topic subscription over HTTP: where it starts, its filter, and the
/// message format.
#[derive(Debug, Deserialize)]
pub(super) struct SubscribeOptions {
    #[serde(default)]
    buffered: bool,
    since: Option<String>,
    max_age: Option<String>,
    /// A filter expression on message headers. Only matching messages are sent.
    #[serde(rename = "where")]
    only: Option<String>,
    /// Send each message as an object that also has its topic, sender and headers.
    #[serde(default)]
    pub(super) json: bool,
    /// The id of the last event that the client has, for clients that cannot set `Last-Event-ID`.
    after: Option<String>,
    /// Accept gaps, and never make a publisher wait.
    #[serde(default)]
    lossy: bool,
    /// Read the level's journal under this name.
    durable: Option<String>,
    /// Read the level's journal from this offset.
    from: Option<u64>,
}

impl SubscribeOptions {
    fn since(&self) -> Result<Option<Duration>, Problem> {
        self.since.as_deref().map(parse_duration).transpose()
    }

    fn wanted(&self) -> Result<Wanted, Problem> {
        let mut wanted = if self.buffered { Wanted::buffered() } else { Wanted::live() };
        wanted = self.since()?.into_iter().fold(wanted, Wanted::since);
        let age_max = self.max_age.as_deref().map(parse_duration).transpose()?;
        wanted = age_max.into_iter().fold(wanted, Wanted::max_age);
        Ok(self.filter()?.into_iter().fold(wanted, Wanted::only))
    }

    fn filter(&self) -> Result<Option<Filter>, Problem> {
        let bad = |error| Problem::new(StatusCode::BAD_REQUEST, format!("where: {error}"));
        self.only.as_deref().map(Filter::parse).transpose().map_err(bad)
    }

    const fn names_journal(&self) -> bool {
        self.durable.is_some() || self.from.is_some()
    }

    /// Chooses the source of a stream of events. A numeric id is an offset of the journal.
    async fn source(
        &self,
        api: &Api,
        topic: &str,
        last_id: Option<&str>,
        caller: Result<Authenticated, Problem>,
    ) -> Result<Replay, Problem> {
        let last_id = last_id.into_iter().chain(self.after.as_deref()).find(|id| !id.is_empty());
        let (last_offset, since) = (last_id.and_then(|id| id.parse::<u64>().ok()), self.since()?);
        let needs_histories = self.buffered || self.max_age.is_some();
        if self.names_journal()
            && (needs_histories || self.durable.is_some() && self.only.is_some())
        {
            let text =
                "durable and from do not go with buffered or max_age, nor durable with where";
            return Err(Problem::new(StatusCode::BAD_REQUEST, text));
        }
        let start = match (self.from, since) {
            (Some(offset), _) => JournalStart::Offset(offset),
            (None, Some(age)) => JournalStart::Since(age),
            (None, None) => JournalStart::Oldest,
        };
        let reader = if let Some(name) = &self.durable {
            let Authenticated(caller) = caller?;
            let journal = api.agent.open_journal(&caller, topic).await?;
            within_limit(journal.read_durable(name, topic, start)).await?
        } else if self.from.is_some() || since.is_some() && last_offset.is_some() {
            let start =
                last_offset.map_or(start, |last| JournalStart::Offset(last.saturating_add(1)));
            within_limit(api.agent.find_journal(topic).await?.read(topic, start)).await?
        } else if let Some(age) = since.filter(|_| last_id.is_none() && !needs_histories) {
            return Ok(api.agent.replay(topic, age).await?);
        } else {
            return Ok(Replay::Histories);
        };
        Ok(Replay::Journal(Box::new(reader)))
    }
}

/// A client's subscription to a topic or a pattern, and its position there.
pub(super) struct TopicReader {
    pub(super) subscription: Subscriber,
    bookmark: Bookmark,
    /// Whether the client has asked to resume at a position that cannot be found exactly.
    pub(super) is_inexact: bool,
}

impl TopicReader {
    /// Subscribes after the event `last_id`, or else as the options say.
    pub(super) fn begin(
        api: &Api,
        topic: &str,
        options: &SubscribeOptions,
        last_id: Option<&str>,
        client: Option<Identified>,
    ) -> Result<Self, Problem> {
        if options.names_journal() {
            let text = "a WebSocket or a shared stream does not read journals: GET the topic as a \
                        stream of events";
            return Err(Problem::new(StatusCode::BAD_REQUEST, text));
        }
        let now = now_ms();
        let last_id = last_id.into_iter().chain(options.after.as_deref()).find(|id| !id.is_empty());
        let resumed = last_id.and_then(Bookmark::parse);
        let is_inexact = last_id.is_some() && !resumed.as_ref().is_some_and(|it| it.is_exact(now));
        let mut wanted = options.wanted()?;
        if let Some(bookmark) = &resumed {
            wanted = bookmark.resume(wanted, now);
        }
        if options.lossy || client.is_none() {
            wanted = wanted.without_lease();
        }
        let reach = u64::try_from(options.since()?.unwrap_or_default().as_millis()).unwrap_or(now);
        let bookmark = resumed.unwrap_or_else(|| Bookmark::new(now.saturating_sub(reach)));
        Ok(Self { subscription: api.agent.subscribe(topic, wanted)?, bookmark, is_inexact })
    }

    /// The next event that the client lacks, or `None` once the node is gone. Cancel-safe.
    pub(super) async fn next(&mut self) -> Option<Event> {
        loop {
            let event = self.subscription.next().await?;
            if self.bookmark.advance(&event, now_ms()) {
                return Some(event);
            }
        }
    }

    /// The id of the last event, after which the client can resume.
    pub(super) fn id(&self) -> String {
        self.bookmark.to_string()
    }
}

/// A stream of a topic's server-sent events.
struct TopicStream {
    reader: TopicReader,
    is_json: bool,
    budget: Budget,
    _permit: OwnedSemaphorePermit,
}

/// Streams a topic's messages, or those of all topics that a pattern matches, from the client's
/// last event on.
pub(super) async fn topic(
    State(api): State<Api>,
    client: Result<Identified, Problem>,
    caller: Result<Authenticated, Problem>,
    headers: HeaderMap,
    topic: Result<Path<String>, PathRejection>,
    options: Result<Query<SubscribeOptions>, QueryRejection>,
) -> Result<Response, Problem> {
    let (Path(topic), Query(options)) = (topic?, options?);
    let last_id = headers.get("last-event-id").map(|id| String::from_utf8_lossy(id.as_bytes()));
    let (is_json, permit) = (options.json, api.place()?);
    let source = options.source(&api, &topic, last_id.as_deref(), caller).await?;
    if let Replay::Journal(reader) = source {
        let only = options.filter()?;
        return Ok(JournalStream { reader: *reader, only, is_json, _permit: permit }.answer());
    }
    let reader = TopicReader::begin(&api, &topic, &options, last_id.as_deref(), client.ok())?;
    let is_inexact = reader.is_inexact || matches!(source, Replay::Unanswered);
    let first = [
        is_inexact.then(|| SseEvent::of_kind("missed", &Missed::unknown().amount)),
        // A client that is cut off before its first message continues from here.
        Some(SseEvent::empty().with_id(&reader.id())),
    ];
    let state =
        TopicStream { reader, is_json, budget: api.agent.budget().clone(), _permit: permit };
    let frames = stream::unfold(Some(state), async |state| {
        let mut state = state?;
        let event = state.reader.next().await?;
        if let Event::Message(message) = &event
            && let Err(refusal) = check_room_to_encode(&state.budget, &message.payload)
        {
            return Some(([Some(SseEvent::refusal(refusal)), None], None));
        }
        Some((state.frames(&event), Some(state)))
    });
    let frames = frames.map(|it| stream::iter(it.into_iter().flatten()));
    Ok(sse::answer(stream::iter(first.into_iter().flatten()).chain(frames.flatten())))
}

impl TopicStream {
    fn frames(&self, event: &Event) -> [Option<SseEvent>; 2] {
        let (id, subscription) = (self.reader.id(), &self.reader.subscription);
        let Event::Message(message) = event else {
            let Some(Missed { amount, details }) = Missed::of(event, subscription) else {
                return [None, None];
            };
            let loss = self.is_json.then(|| SseEvent::of_kind("loss", &details.to_string()));
            return [Some(SseEvent::of_kind("missed", &amount).with_id(&id)), loss];
        };
        let topic = self.is_json.then(|| subscription.topic_of(&message.stream)).flatten();
        let frame = match self.is_json {
            true => SseEvent::json(&as_json(message, topic.as_deref())),
            false => SseEvent::payload(&message.payload),
        };
        [Some(frame.with_id(&id)), None]
    }
}

/// Converts a message to a JSON object with its topic, sender, headers and payload. A payload that
/// is not UTF-8 is hex-encoded.
pub(super) fn as_json(message: &spinglass::Message, topic: Option<&str>) -> Json {
    let metadata = json!({
        "topic": topic,
        "from": message.stream.sender.to_string(),
        "time": PublishTime::of(message),
        "for_all": message.stream.topic.is_for_all(),
        "headers": row_to_json(&message.headers),
    });
    with_payload(metadata, &message.payload)
}

/// Messages that a client does not get.
#[derive(Debug)]
pub(super) struct Missed {
    /// Their amount, such as `3 messages`.
    pub(super) amount: String,
    /// Their topic, their publisher and their number, each as far as it is known.
    pub(super) details: Json,
}

impl Missed {
    /// A loss of which nothing is known.
    pub(super) fn unknown() -> Self {
        Self { amount: "some messages".into(), details: json!({}) }
    }

    /// Describes a gap or a lag that was just read. `None` for other events.
    pub(super) fn of(event: &Event, subscription: &Subscriber) -> Option<Self> {
        let loss = subscription.loss(event)?;
        let details = json!({
            "topic": loss.topic.as_deref(),
            "from": loss.publisher.to_string(),
            "name": loss.publisher_name,
            "messages": loss.messages,
            "packets": loss.packets,
        });
        Some(Self { amount: loss.to_string(), details })
    }
}
