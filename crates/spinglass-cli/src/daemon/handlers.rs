//! Programs that run when something happens: `[[on]]` in an agent's settings, and `spinglass on`.
//!
//! They get Serf's environment and input, so that scripts for Serf run unchanged. Each handler has
//! a queue of its own, so a slow one delays no other. An agent's handlers resume after its restart.

mod once;

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::str::FromStr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Error, Result, ensure};
use spinglass::{Node, Store};
use spinglass_agent::child::{Child, Cleanup, shell};
use tokio::process::Command;
use tokio::task::JoinSet;

use super::events::{EventKind, EventSource, HandlerEvent, Machine};
use super::positions::{Position, Positions};

/// Maximum run time of a handler.
const RUN_WITHIN: Duration = Duration::from_secs(30);
/// The maximum number of topic messages queued while a handler runs. More wait in their
/// publishers' histories.
const MESSAGES_MAX: usize = 1000;
/// The maximum number of bytes of a failed handler's output that are logged.
const LOGGED_BYTES_MAX: usize = 4096;
/// The keyword in a handler's event list that makes only one machine run it per event.
const ONCE: &str = "once";

/// An event handler: a user's command, and the kinds of events that trigger it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Handler {
    kinds: Vec<EventKind>,
    /// Whether only one machine runs the handler for each event.
    is_once: bool,
    command: String,
}

/// Parses a handler in the form `EVENTS=COMMAND`, such as `member-failed,member-leave=COMMAND`.
impl FromStr for Handler {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let (events, command) = text
            .split_once('=')
            .context("write EVENT=COMMAND, such as member-failed=/usr/local/bin/page")?;
        let words = events.split(',').map(str::trim);
        let is_once = words.clone().any(|word| word == ONCE);
        let kinds: Result<Vec<EventKind>> =
            words.filter(|word| *word != ONCE).map(str::parse).collect();
        let kinds = kinds?;
        ensure!(!kinds.is_empty(), "name an event before {ONCE:?}");
        ensure!(!command.trim().is_empty(), "there is no command behind {events:?}");
        Ok(Self { kinds, is_once, command: command.into() })
    }
}

impl Handler {
    /// The keys under which its positions are saved, by event.
    fn position_keys(&self) -> BTreeMap<EventKind, String> {
        let mut keys = BTreeMap::new();
        for kind in self.kinds.iter().map(EventKind::canonical) {
            if matches!(kind, EventKind::Topic(_)) {
                let key = format!("{kind}={}", self.command);
                keys.insert(kind, key);
            }
        }
        keys
    }

    /// The parts that get a queue of their own. With `once`, topics resume only when the store
    /// answers, and events of machines must not be missed meanwhile. Its lock serializes the parts.
    fn parts(&self) -> Vec<Self> {
        if !self.is_once {
            return vec![self.clone()];
        }
        let is_topic = |kind: &EventKind| matches!(kind.canonical(), EventKind::Topic(_));
        let (topics, machines): (Vec<_>, _) = self.kinds.iter().cloned().partition(is_topic);
        let parts = [topics, machines].into_iter().filter(|kinds| !kinds.is_empty());
        parts.map(|kinds| Self { kinds, ..self.clone() }).collect()
    }
}

/// Runs an agent's handlers until the node is gone. `positions` names the file in which they note
/// their last messages.
pub(super) fn serve(
    handlers: &[Handler],
    node: &Arc<Node>,
    store: &Store,
    socket: &Path,
    positions: Option<PathBuf>,
    tasks: &mut JoinSet<()>,
) {
    let keys: Vec<_> = handlers.iter().flat_map(|it| it.position_keys().into_values()).collect();
    let positions = positions.map(|path| Arc::new(Positions::open(path, node.disk(), &keys)));
    for handler in handlers.iter().flat_map(Handler::parts) {
        let (node, store) = (Arc::clone(node), store.clone());
        tasks.spawn(serve_one(handler, node, store, socket.to_owned(), positions.clone()));
    }
}

async fn serve_one(
    handler: Handler,
    node: Arc<Node>,
    store: Store,
    socket: PathBuf,
    positions: Option<Arc<Positions>>,
) {
    let keys = handler.position_keys();
    if handler.is_once
        && let Some(positions) = &positions
    {
        for key in keys.values() {
            once::skip_forgotten_runs(&handler.command, key, positions, &store).await;
        }
    }
    let resume = |kind: &EventKind| Some(positions.as_ref()?.get(keys.get(kind)?)?.bookmark);
    let begun = EventSource::new(&node, handler.kinds.clone(), true, resume).await;
    drop((node, store));
    let Ok(mut source) = begun else { return };
    let (mut queue, mut running) = (Queue::default(), JoinSet::new());
    loop {
        tokio::select! {
            event = source.next(queue.has_room()) => {
                let Some(event) = event else { return };
                queue.add(as_declared(event, &handler.kinds));
            }
            Some(_) = running.join_next() => (),
        }
        if running.is_empty()
            && let Some(batch) = queue.take(handler.is_once)
        {
            let key = batch.first().and_then(|it| keys.get(&it.kind.canonical())).cloned();
            let bookmark = batch.first().and_then(|it| it.bookmark.clone());
            let id = batch.first().filter(|_| handler.is_once).map(|it| it.id.clone());
            let run = run_logged(handler.clone(), batch, source.own(), socket.clone());
            let positions = positions.clone();
            running.spawn(async move {
                let has_succeeded = run.await;
                if let (Some(positions), Some(key), Some(bookmark)) = (positions, key, bookmark) {
                    // The store records only the runs that succeed.
                    let last_run = if has_succeeded {
                        id
                    } else {
                        positions.get(&key).and_then(|it| it.last_run)
                    };
                    positions.set(key, Position { bookmark, last_run }).await;
                }
            });
        }
    }
}

/// Runs a handler, and returns whether it has succeeded.
async fn run_logged(
    handler: Handler,
    batch: Vec<HandlerEvent>,
    own: Machine,
    socket: PathBuf,
) -> bool {
    let ran = if handler.is_once {
        once::run(&handler.command, &batch, &own, &socket).await
    } else {
        let mut command = shell(&handler.command);
        command.env("SPINGLASS_SOCKET", socket);
        run(command, &batch, &own, LOGGED_BYTES_MAX).await
    };
    match ran {
        Ok((status, _)) if status.success() => return true,
        Ok((status, said)) => {
            tracing::warn!(said, "a handler failed ({status}): {}", handler.command);
        }
        Err(error) => tracing::warn!("a handler failed: {}: {error:#}", handler.command),
    }
    false
}

/// Events queued while a handler runs: topic messages in order, and only the latest membership
/// event of each machine.
#[derive(Debug, Default)]
pub(crate) struct Queue {
    machines: BTreeMap<String, HandlerEvent>,
    messages: VecDeque<HandlerEvent>,
}

impl Queue {
    /// Whether another message may be read.
    pub(crate) fn has_room(&self) -> bool {
        self.messages.len() < MESSAGES_MAX
    }

    pub(crate) fn add(&mut self, event: HandlerEvent) {
        if event.message.is_some() {
            self.messages.push_back(event);
        } else {
            self.machines.insert(event.machine.name.clone(), event);
        }
    }

    /// Dequeues the batch for the handler's next run: one message, or all membership events of one
    /// kind (only one if `is_single`).
    pub(crate) fn take(&mut self, is_single: bool) -> Option<Vec<HandlerEvent>> {
        // Messages may never end, while events of machines are few.
        let Some(kind) = self.machines.values().next().map(|it| it.kind.clone()) else {
            return Some(vec![self.messages.pop_front()?]);
        };
        if is_single {
            return self.machines.pop_first().map(|(_, event)| vec![event]);
        }
        let all = std::mem::take(&mut self.machines).into_iter();
        let (batch, rest): (BTreeMap<_, _>, _) = all.partition(|(_, it)| it.kind == kind);
        self.machines = rest;
        Some(batch.into_values().collect())
    }
}

impl Drop for Queue {
    fn drop(&mut self) {
        // A message with a bookmark comes again after the restart.
        if let Some(HandlerEvent { kind, bookmark: None, .. }) = self.messages.front() {
            tracing::warn!(
                "a handler of {kind} ends with {} unhandled messages",
                self.messages.len()
            );
        }
    }
}

/// Relabels a message event as `user:` or `topic:`, whichever form the handler declared in `kinds`.
pub(crate) fn as_declared(event: HandlerEvent, kinds: &[EventKind]) -> HandlerEvent {
    match kinds.iter().find(|it| it.canonical() == event.kind) {
        Some(kind) => HandlerEvent { kind: kind.clone(), ..event },
        None => event,
    }
}

/// Starts a handler for these events in its own process group. Returns the child and its input.
fn spawn(
    mut command: Command,
    batch: &[HandlerEvent],
    own: &Machine,
    cleanup: Cleanup,
) -> Result<(Child, Vec<u8>)> {
    let first = batch.first().context("there is an event")?;
    let event = first.kind.canonical().to_string();
    let is_message = first.message.is_some();
    command.env("SPINGLASS_EVENT", &event).env("SPINGLASS_EVENT_ID", &first.id);
    command.env("SPINGLASS_NAME", &own.name);
    command.env("SERF_EVENT", if is_message { "user" } else { &event });
    command.env("SERF_SELF_NAME", &own.name).env("SERF_SELF_ROLE", own.role());
    for (name, value) in &own.attributes {
        let name = name.to_ascii_uppercase().replace(|it: char| !it.is_ascii_alphanumeric(), "_");
        // A variable can't contain the end of a text.
        command.env(format!("SERF_TAG_{name}"), value.replace('\0', ""));
    }
    if let EventKind::Topic(topic) | EventKind::User(topic) = &first.kind {
        command.env("SPINGLASS_TOPIC", topic).env("SERF_USER_EVENT", topic);
        command.env("SPINGLASS_GAP", if first.follows_gap { "1" } else { "0" });
        if let Some(time) = first.time {
            command.env("SPINGLASS_TIME", time.to_string());
        }
        command.env("SERF_USER_LTIME", next_logical_time().to_string());
    }
    let mut input = match &first.message {
        Some(message) => message.bytes()?,
        None => lines(batch).into_bytes(),
    };
    if matches!(first.kind, EventKind::User(_)) && input.last().is_some_and(|it| *it != b'\n') {
        input.push(b'\n');
    }
    command.stdin(Stdio::piped()).stderr(Stdio::inherit());
    Ok((Child::spawn(command, cleanup).context("it can't run")?, input))
}

/// Returns an increasing logical timestamp for `SERF_USER_LTIME`. It is based on the wall clock, so
/// it also increases across restarts.
fn next_logical_time() -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    NEXT.fetch_max(now.as_millis() as u64, Ordering::Relaxed);
    NEXT.fetch_add(1, Ordering::Relaxed)
}

/// Gives a program its input and waits for it. Returns its status, and the start of its output.
async fn finish(child: Child, input: &[u8], bytes_max: usize) -> Result<(ExitStatus, String)> {
    let output = child.finish(input, RUN_WITHIN, bytes_max).await?;
    let late = || format!("it runs for more than {} s", RUN_WITHIN.as_secs());
    let note = if output.is_truncated { " [truncated]" } else { "" };
    Ok((output.status.with_context(late)?, output.text() + note))
}

/// Runs a handler for these events. Returns its status, and the start of its output.
pub(crate) async fn run(
    command: Command,
    batch: &[HandlerEvent],
    own: &Machine,
    bytes_max: usize,
) -> Result<(ExitStatus, String)> {
    let (child, input) = spawn(command, batch, own, Cleanup::OnFailure)?;
    finish(child, &input, bytes_max).await
}

/// Formats membership events as Serf handler input: one line per machine, with tab-separated name,
/// address, role and tags.
fn lines(batch: &[HandlerEvent]) -> String {
    let clean = |text: &str| text.replace(['\t', '\n', '\r'], " ");
    let mut lines = String::new();
    for HandlerEvent { machine, .. } in batch {
        let tags = machine.attributes.iter();
        let tags = tags.map(|(name, value)| format!("{name}={}", clean(value).replace(',', " ")));
        let tags = tags.collect::<Vec<_>>().join(",");
        let (name, role) = (clean(&machine.name), clean(machine.role()));
        let _ = writeln!(lines, "{name}\t{}\t{role}\t{tags}", machine.address);
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(kind: EventKind, name: &str) -> HandlerEvent {
        let attributes = [("role", "web"), ("rack", "7")];
        let attributes = attributes.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let machine = Machine { name: name.into(), address: "10.0.0.4".into(), attributes };
        HandlerEvent::of_machine(kind, name.into(), machine)
    }

    #[test]
    fn handlers_are_parsed_in_serf_syntax() {
        let handler: Handler = "member-failed,member-leave,once=page a=b".parse().unwrap();
        assert_eq!(handler.kinds, [EventKind::MemberFailed, EventKind::MemberLeave]);
        assert!(handler.is_once && handler.command == "page a=b");
        assert!(
            "user:deploy=x".parse::<Handler>().unwrap().kinds == [EventKind::User("deploy".into())]
        );
        for text in ["", "page", "member-faild=page", "once=page", "member-join=", "topic:=x"] {
            assert!(text.parse::<Handler>().is_err(), "{text}");
        }
    }

    #[test]
    fn the_handler_queue_keeps_only_the_latest_membership_event_of_each_machine() {
        let mut queue = Queue::default();
        queue.add(event(EventKind::MemberJoin, "a"));
        queue.add(event(EventKind::MemberFailed, "b"));
        queue.add(event(EventKind::MemberFailed, "a"));
        let batch = queue.take(false).unwrap();
        assert_eq!(
            lines(&batch),
            "a\t10.0.0.4\tweb\track=7,role=web\nb\t10.0.0.4\tweb\track=7,role=web\n"
        );
        assert!(queue.take(false).is_none());
    }

    #[test]
    fn a_full_handler_queue_drops_nothing_and_still_passes_events_of_machines() {
        let (mut queue, topic) = (Queue::default(), EventKind::Topic("deploy".into()));
        let message = Some(crate::socket::protocol::Hex::of(b"v2"));
        let message = HandlerEvent { message, ..event(topic, "a") };
        while queue.has_room() {
            queue.add(message.clone());
        }
        queue.add(event(EventKind::MemberFailed, "b"));
        assert_eq!(queue.take(false).unwrap()[0].kind, EventKind::MemberFailed);
        assert_eq!(std::iter::from_fn(|| queue.take(false)).count(), MESSAGES_MAX);
    }
}
