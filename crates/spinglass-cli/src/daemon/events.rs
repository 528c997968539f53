//! Events for programs: machines of the region that come and go, and messages on topics.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use anyhow::{Error, Result, bail};
use serde::{Deserialize, Serialize};
use spinglass::{
    Alarm, DownReason, Event, Gap, Lagged, MemberId, Node, Pattern, Row, RowKind, Subscription,
    Table, TableRow, Value,
};
use spinglass_agent::bookmark::{Bookmark, now_ms};
use spinglass_agent::events;
use spinglass_agent::json::PublishTime;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval};

use crate::socket::protocol::Hex;

/// How often the cache of machine attributes is refreshed, so that a failure event can still
/// include the failed machine's attributes.
const REFRESH_INTERVAL: Duration = Duration::from_secs(10);
/// Maximum number of topic messages queued for the consumer.
const MESSAGES_MAX: usize = 256;
/// The maximum number of sender streams whose last packet number is remembered in order to give
/// messages unique event ids.
const STREAMS_MAX: usize = 4096;

/// A kind of event that a handler can subscribe to: a membership change or a topic message.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum EventKind {
    /// A machine has joined.
    MemberJoin,
    /// A machine has left gracefully.
    MemberLeave,
    /// A machine has stopped responding.
    MemberFailed,
    /// A message has come on this topic, or on one that matches this pattern.
    Topic(String),
    /// A message has arrived on this topic, and is passed to the handler script as a Serf user
    /// event.
    User(String),
}

impl EventKind {
    /// Converts a Serf-style `User` event kind to the equivalent `Topic` kind, which all agent
    /// versions understand and use in event ids.
    pub(crate) fn canonical(&self) -> Self {
        match self {
            Self::User(topic) => Self::Topic(topic.clone()),
            other => other.clone(),
        }
    }
}

impl FromStr for EventKind {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        Ok(match text.split_once(':') {
            None if text == "member-join" => Self::MemberJoin,
            None if text == "member-leave" => Self::MemberLeave,
            None if text == "member-failed" => Self::MemberFailed,
            Some(("topic", topic)) if !topic.is_empty() => Self::Topic(topic.into()),
            Some(("user", topic)) if !topic.is_empty() => Self::User(topic.into()),
            _ => bail!(
                "there is no event {text:?}: there are member-join, member-leave, member-failed, \
                 topic:NAME and user:NAME"
            ),
        })
    }
}

impl fmt::Display for EventKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::MemberJoin => formatter.write_str("member-join"),
            Self::MemberLeave => formatter.write_str("member-leave"),
            Self::MemberFailed => formatter.write_str("member-failed"),
            Self::Topic(topic) => write!(formatter, "topic:{topic}"),
            Self::User(topic) => write!(formatter, "user:{topic}"),
        }
    }
}

/// A machine, as event handlers see it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Machine {
    pub(crate) name: String,
    pub(crate) address: String,
    /// The machine's string, numeric and boolean attributes.
    pub(crate) attributes: BTreeMap<String, String>,
}

impl Machine {
    pub(crate) fn of(row: &TableRow) -> Self {
        Self {
            name: row.name().into(),
            address: row.contacts().first().map(|it| it.ip().to_string()).unwrap_or_default(),
            attributes: plain_attributes(row.attributes()),
        }
    }

    /// Returns the machine's `role` attribute, which corresponds to Serf's role tag, or an empty
    /// string.
    pub(crate) fn role(&self) -> &str {
        self.attributes.get("role").map_or("", String::as_str)
    }
}

fn plain_attributes(row: &Row) -> BTreeMap<String, String> {
    let mut attributes = BTreeMap::new();
    for (name, value) in row.iter().filter(|(name, _)| !name.as_str().starts_with('&')) {
        let text = match value {
            Value::Text(text) => text.to_string(),
            Value::Int(_) | Value::Float(_) | Value::Bool(_) => value.to_string(),
            _ => continue,
        };
        attributes.insert(name.as_str().to_owned(), text);
    }
    attributes
}

/// An event to pass to a handler.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct HandlerEvent {
    #[serde(rename = "occasion")]
    pub(crate) kind: EventKind,
    /// The event's identifier, which is the same at all agents.
    pub(crate) id: String,
    /// The machine that the event concerns; for a message, the local machine.
    pub(crate) machine: Machine,
    /// The payload, if the event is a message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) message: Option<Hex>,
    /// Whether messages of its topic were lost before this one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) follows_gap: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) time: Option<PublishTime>,
    /// The position after the message, if its handler resumes after a restart.
    #[serde(skip)]
    pub(crate) bookmark: Option<Bookmark>,
}

impl HandlerEvent {
    pub(crate) const fn of_machine(kind: EventKind, id: String, machine: Machine) -> Self {
        Self { kind, id, machine, message: None, follows_gap: false, time: None, bookmark: None }
    }
}

/// A live stream of events of the selected kinds.
#[derive(Debug)]
pub(crate) struct EventSource {
    kinds: Vec<EventKind>,
    members: Subscription,
    table: Table,
    known: BTreeMap<MemberId, Machine>,
    /// Members whose join was already reported, or that were present at the start. Tracked
    /// separately, because the table may show a member before its join event arrives.
    present: BTreeSet<MemberId>,
    own: MemberId,
    /// A join event that a cancelled call of `next` had dequeued but not yet returned.
    pending: Option<Box<Event>>,
    /// Synthetic join events for the machines present at the start, returned before any live event.
    first: Vec<HandlerEvent>,
    messages: mpsc::Receiver<HandlerEvent>,
    _topics: JoinSet<()>,
    refresh_timer: tokio::time::Interval,
}

impl EventSource {
    /// Subscribes to events of the given `kinds`. With `reports_present`, existing machines are
    /// reported as joining. A topic begins at the position that `resume` gives, or else now.
    pub(crate) async fn new(
        node: &Arc<Node>,
        kinds: Vec<EventKind>,
        reports_present: bool,
        resume: impl Fn(&EventKind) -> Option<Bookmark>,
    ) -> Result<Self> {
        let members = events::subscribe(node);
        let (sender, messages) = mpsc::channel(MESSAGES_MAX);
        let mut topics = JoinSet::new();
        for kind in &kinds.iter().map(EventKind::canonical).collect::<BTreeSet<_>>() {
            if let EventKind::Topic(topic) = kind {
                let (mut wanted, bookmark) = (spinglass::Wanted::live().with_own(), resume(kind));
                if let Some(bookmark) = &bookmark {
                    wanted = bookmark.resume(wanted, now_ms());
                }
                let subscription = match node.groups(topic) {
                    Ok(all) if Pattern::has_wildcards(topic) => all.subscribe_to(wanted),
                    _ => node.group(topic).subscribe_to(wanted),
                };
                topics.spawn(forward_messages(
                    kind.clone(),
                    subscription,
                    bookmark,
                    sender.clone(),
                    Arc::downgrade(node),
                ));
            }
        }
        let mut refresh_timer = interval(REFRESH_INTERVAL);
        refresh_timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (table, own) = (node.table(), node.id());
        let mut new = Self {
            kinds,
            members,
            table,
            known: BTreeMap::new(),
            present: BTreeSet::new(),
            own,
            pending: None,
            first: Vec::new(),
            messages,
            _topics: topics,
            refresh_timer,
        };
        new.refresh().await;
        new.present.extend(new.known.keys());
        if reports_present && new.kinds.contains(&EventKind::MemberJoin) {
            for (member, machine) in &new.known {
                let (kind, id) = (EventKind::MemberJoin, format!("member-join {member}"));
                new.first.push(HandlerEvent::of_machine(kind, id, machine.clone()));
            }
        }
        Ok(new)
    }

    /// Returns the cached name, address and attributes of the local machine.
    pub(crate) fn own(&self) -> Machine {
        self.known.get(&self.own).cloned().unwrap_or_default()
    }

    /// The next event, which is a message only if `takes_messages`; `None` once the node is gone.
    /// Cancel-safe.
    pub(crate) async fn next(&mut self, takes_messages: bool) -> Option<HandlerEvent> {
        loop {
            if let Some(first) = self.first.pop() {
                return Some(first);
            }
            let has_pending = self.pending.is_some();
            let event = tokio::select! {
                Some(event) = async { self.pending.take() } => *event,
                event = self.members.next(), if !has_pending => event?,
                Some(mut message) = self.messages.recv(), if takes_messages => {
                    message.machine = self.own();
                    return Some(message);
                }
                _ = self.refresh_timer.tick() => {
                    self.refresh().await;
                    continue;
                }
            };
            let (kind, member, incarnation, machine) = match event {
                Event::MemberUp(member) => {
                    self.pending = Some(Box::new(Event::MemberUp(member.clone())));
                    self.refresh().await;
                    self.pending = None;
                    // It was there at the start.
                    if !self.present.insert(member.id) {
                        continue;
                    }
                    let bare = || Machine {
                        name: member.id.to_string().chars().take(8).collect(),
                        address: member.address.ip().to_string(),
                        attributes: BTreeMap::new(),
                    };
                    let machine = self.known.get(&member.id).cloned().unwrap_or_else(bare);
                    (EventKind::MemberJoin, member.id, member.incarnation, machine)
                }
                Event::MemberDown { id, incarnation, reason } => {
                    self.present.remove(&id);
                    let Some(machine) = self.known.remove(&id) else { continue };
                    let kind = match reason {
                        DownReason::Left => EventKind::MemberLeave,
                        DownReason::Silent => EventKind::MemberFailed,
                        DownReason::Restarted => continue,
                    };
                    (kind, id, incarnation, machine)
                }
                _ => continue,
            };
            if self.kinds.contains(&kind) {
                let id = format!("{kind} {member} {}", incarnation.0);
                return Some(HandlerEvent::of_machine(kind, id, machine));
            }
        }
    }

    /// Updates the cached attributes of the region's machines from the table.
    async fn refresh(&mut self) {
        let rows = self.table.rows().await.unwrap_or_default();
        let region = rows.last().into_iter().flat_map(|(_, rows)| rows);
        let agents = region.filter(|row| row.kind() == RowKind::Agent);
        self.known.extend(agents.map(|row| (row.member(), Machine::of(row))));
        // The own row shows new attributes only from the next round on, as at the agent's start.
        if let Ok(own) = self.table.own().await
            && let Some(machine) = self.known.get_mut(&self.own)
        {
            machine.attributes = plain_attributes(&own);
        }
    }
}

/// Forwards a topic's messages to `sender` as handler events, and raises an alarm when messages are
/// lost.
async fn forward_messages(
    kind: EventKind,
    mut topic: Subscription,
    mut bookmark: Option<Bookmark>,
    sender: mpsc::Sender<HandlerEvent>,
    node: Weak<Node>,
) {
    let mut follows_gap = bookmark.as_ref().is_some_and(|it| !it.is_exact(now_ms()));
    let mut last = BTreeMap::new();
    let is_pattern = matches!(&kind, EventKind::Topic(text) if Pattern::has_wildcards(text));
    while let Some(event) = topic.next().await {
        let is_new = bookmark.as_mut().is_none_or(|it| it.advance(&event, now_ms()));
        let message = match event {
            Event::Message(message) => message,
            Event::Gap(Gap { stream, .. }) | Event::Lagged(Lagged { stream, .. }) if is_new => {
                report_loss(&node, &kind, &format!("a gap in the messages of {}", stream.sender));
                follows_gap = true;
                continue;
            }
            _ => continue,
        };
        let (stream, first) = (message.stream, message.first);
        if last.len() >= STREAMS_MAX && !last.contains_key(&stream) {
            last.pop_first();
        }
        // Messages that share a packet need different ids, or `once` would run only the first.
        let before = last.get(&stream).filter(|(packet, _)| *packet == first);
        let index: u32 = before.map_or(0, |(_, index)| index + 1);
        last.insert(stream, (first, index));
        if !is_new {
            continue;
        }
        let mut id = format!("{kind} {} {} {}", stream.sender, stream.incarnation.0, first.0);
        if index > 0 {
            id.push_str(&format!(".{index}"));
        }
        if is_pattern {
            id.push_str(&format!(" {}", stream.topic.plain()));
        }
        if stream.topic.is_for_all() {
            id.push_str(" for-all");
        }
        let event = HandlerEvent {
            kind: kind.clone(),
            id,
            machine: Machine::default(),
            message: Some(Hex::of(&message.payload)),
            follows_gap: std::mem::take(&mut follows_gap),
            time: PublishTime::of(&message),
            bookmark: bookmark.clone(),
        };
        if sender.send(event).await.is_err() {
            return;
        }
    }
}

/// Raises the `handler` alarm, since an event handler has missed messages.
fn report_loss(node: &Weak<Node>, kind: &EventKind, cause: &str) {
    let Some(node) = node.upgrade() else { return };
    let text = format!("a handler of {kind} has lost messages: {cause}");
    let advice = "repeat them if they matter; its next run has SPINGLASS_GAP=1";
    node.raise_alarm(Alarm::new("handler", text, advice).loss());
}
