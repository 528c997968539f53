//! Programs that run when something happens: `[[on]]` in an agent's settings, and `spinglass on`.
//!
//! They get Serf's environment and input, so that scripts for Serf run unchanged. Each handler has
//! a queue of its own, so a slow one delays no other.

mod once;

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Write as _;
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};
use std::str::FromStr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Error, Result, ensure};
use spinglass::Node;
use spinglass_agent::child::{Child, Cleanup, shell};
use tokio::process::Command;
use tokio::task::JoinSet;

use super::events::{EventKind, EventSource, HandlerEvent, Machine, report_loss};

/// Maximum run time of a handler.
const RUN_WITHIN: Duration = Duration::from_secs(30);
/// The maximum number of topic messages queued while a handler runs. Beyond it, the oldest is
/// dropped.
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

/// Runs an agent's handlers until the node is gone.
pub(super) fn serve(
    handlers: &[Handler],
    node: &Arc<Node>,
    socket: PathBuf,
    tasks: &mut JoinSet<()>,
) {
    for handler in handlers {
        let (handler, node, socket) = (handler.clone(), Arc::clone(node), socket.clone());
        tasks.spawn(async move {
            let begun = EventSource::new(&node, handler.kinds.clone(), true).await;
            let weak_node = Arc::downgrade(&node);
            drop(node);
            let Ok(mut source) = begun else { return };
            let (mut queue, mut running) = (Queue::default(), JoinSet::new());
            loop {
                tokio::select! {
                    event = source.next() => {
                        let Some(event) = event else { return };
                        let event = as_declared(event, &handler.kinds);
                        if let Some(kind) = queue.add(event) {
                            report_loss(&weak_node, &kind, "it is too slow");
                        }
                    }
                    Some(_) = running.join_next() => (),
                }
                if running.is_empty()
                    && let Some(batch) = queue.take(handler.is_once)
                {
                    running.spawn(run_logged(handler.clone(), batch, source.own(), socket.clone()));
                }
            }
        });
    }
}

async fn run_logged(handler: Handler, batch: Vec<HandlerEvent>, own: Machine, socket: PathBuf) {
    let ran = if handler.is_once {
        once::run(&handler.command, &batch, &own, &socket).await
    } else {
        let mut command = shell(&handler.command);
        command.env("SPINGLASS_SOCKET", socket);
        run(command, &batch, &own, LOGGED_BYTES_MAX).await
    };
    match ran {
        Ok((status, _)) if status.success() => (),
        Ok((status, said)) => {
            tracing::warn!(said, "a handler failed ({status}): {}", handler.command);
        }
        Err(error) => tracing::warn!("a handler failed: {}: {error:#}", handler.command),
    }
}

/// Events queued while a handler runs: topic messages in order, and only the latest membership
/// event of each machine.
#[derive(Debug, Default)]
pub(crate) struct Queue {
    machines: BTreeMap<String, HandlerEvent>,
    messages: VecDeque<HandlerEvent>,
}

impl Queue {
    /// Queues `event`. If the queue overflows, drops the oldest message and returns its event kind.
    pub(crate) fn add(&mut self, event: HandlerEvent) -> Option<EventKind> {
        if event.message.is_none() {
            self.machines.insert(event.machine.name.clone(), event);
            return None;
        }
        self.messages.push_back(event);
        let dropped = (self.messages.len() > MESSAGES_MAX).then(|| self.messages.pop_front())??;
        let next = self.messages.iter_mut().find(|next| next.kind == dropped.kind);
        next.into_iter().for_each(|next| next.follows_gap = true);
        Some(dropped.kind)
    }

    /// Dequeues the batch for the handler's next run: one message, or all membership events of one
    /// kind (only one if `is_single`).
    pub(crate) fn take(&mut self, is_single: bool) -> Option<Vec<HandlerEvent>> {
        if let Some(message) = self.messages.pop_front() {
            return Some(vec![message]);
        }
        let kind = self.machines.values().next()?.kind.clone();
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
        if let Some(HandlerEvent { kind, .. }) = self.messages.front() {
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
        HandlerEvent { kind, id: name.into(), machine, message: None, follows_gap: false }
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
    fn handler_queue_overflow_flags_the_next_message_to_show_that_some_were_dropped() {
        let (mut queue, topic) = (Queue::default(), EventKind::Topic("deploy".into()));
        let message = Some(crate::socket::protocol::Hex::of(b"v2"));
        let message = HandlerEvent { message, ..event(topic.clone(), "a") };
        assert!((0..=MESSAGES_MAX).filter_map(|_| queue.add(message.clone())).eq([topic]));
        assert_eq!([(); 2].map(|()| queue.take(false).unwrap()[0].follows_gap), [true, false]);
    }
}
