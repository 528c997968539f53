//! The task by which an agent with a replica answers the calls of agents without one.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::{Buf as _, Bytes};
use spinglass_core::MemberId;
use tokio::sync::mpsc;

use super::codec;
use super::command::Change;
use super::lease_length::Renewal;
use super::legacy_calls::AnswerTopics;
use super::replica::{PAGE_BYTES, Replica};
use super::rpc::{Answer, CALLS, Call, REPLICA, View};
use super::signals::Watcher;
use super::state::{ENTRY_BYTES, Entries, State, with_prefix};
use crate::connection::{Incoming, Priority, Responder};
use crate::env::{self, Instant, Scoped};
use crate::node::NodeHandle;
use crate::ordered::{OrderedError, Position};
use crate::pubsub::counter_header::count_of;
use crate::pubsub::event::Event;

/// The longest time that the server holds a long-poll request, such as a watch or a lock wait,
/// before replying.
pub(super) const LONG_POLL: Duration = Duration::from_secs(3);
/// The time without a renewal after which a caller loses its locks in a legacy store.
const LEGACY_LEASE: Duration = Duration::from_secs(10);
/// The maximum number of requests executed concurrently. Further ones are dropped, and their
/// callers retry.
const CALLS_MAX: usize = 4_096;
/// How long write results are cached for deduplication: longer than a caller retries. While
/// `RESULTS_MAX` are cached, further writes wait.
const RESULTS_KEPT_FOR: Duration = Duration::from_secs(60);
const RESULTS_MAX: usize = 1 << 18;
/// Maximum number of snapshots that callers read page by page.
const PINNED_MAX: usize = 64;
const PINNED_FOR: Duration = Duration::from_secs(30);

/// Identifies a store request or pinned snapshot by its client's member id and a number.
type Id = (MemberId, u64);

/// Pinned snapshots with their revisions, and when each was last read.
type Pinned = Arc<Mutex<BTreeMap<Id, (Position, Entries, Instant)>>>;

/// A remote client's store request that this server is executing.
struct Running {
    is_change: bool,
    /// The reply channel of the request's latest transmission; `None` if that arrived on a topic
    /// instead of a connection.
    responder: Option<Responder>,
    _task: Scoped,
}

pub(super) struct Server {
    node: NodeHandle,
    replica: Replica,
    running: BTreeMap<Id, Running>,
    results: BTreeMap<Id, Bytes>,
    results_by_age: VecDeque<(Instant, Id)>,
    /// Whether this store server has executed any client request yet.
    is_used: bool,
    topics: AnswerTopics,
    pinned: Pinned,
    /// In a legacy store, the callers' sessions: each one's lock, and its last renewal.
    sessions: BTreeMap<Id, (String, Instant)>,
}

impl Server {
    pub(super) fn new(node: &NodeHandle, replica: Replica) -> Self {
        Self {
            node: node.clone(),
            replica,
            running: BTreeMap::new(),
            results: BTreeMap::new(),
            results_by_age: VecDeque::new(),
            is_used: false,
            topics: AnswerTopics::default(),
            pinned: Pinned::default(),
            sessions: BTreeMap::new(),
        }
    }

    /// Serves the store requests of agents without a replica, until it is cancelled or the node is
    /// gone.
    pub(super) async fn run(mut self) {
        let topic = self.node.topic(CALLS).for_member(self.replica.own);
        let mut calls = topic.shared().connections.listen(topic.topic(), topic.name());
        let mut published = topic.subscribe();
        let (done, mut answers) = mpsc::unbounded_channel();
        let mut sweep = env::sleep(Duration::ZERO);
        loop {
            tokio::select! {
                biased;
                () = &mut sweep, if self.is_used => {
                    self.sweep();
                    sweep = env::sleep(Duration::from_secs(1));
                }
                Some((id, answer)) = answers.recv() => self.finish(id, &answer),
                event = published.next() => match event {
                    Some(Event::Message(message)) => {
                        let (caller, run) = (message.stream.sender, count_of(&message, REPLICA));
                        self.begin((caller, None), (run, &message.payload), &done);
                    }
                    Some(_) => (),
                    None => return,
                },
                Some(Incoming { caller, mut request, responder }) = calls.recv() => {
                    let run = request.try_get_u64_le().ok();
                    self.begin((caller, Some(responder)), (run, &request), &done);
                }
            }
        }
    }

    /// Starts executing a request, unless it is a duplicate or `run` names another start of the
    /// replica. The caller retries a request that is dropped here.
    fn begin(
        &mut self,
        (caller, responder): (MemberId, Option<Responder>),
        (run, bytes): (Option<u64>, &Bytes),
        done: &mpsc::UnboundedSender<(Id, Answer)>,
    ) {
        let Some((number, call)) = Call::read(bytes) else { return };
        let (id, is_change) = ((caller, number), matches!(call, Call::Change(_)));
        if let Some(result) = self.results.get(&id) {
            return self.send(caller, responder, result.clone());
        } else if let Some(running) = self.running.get_mut(&id) {
            running.responder = responder;
            return;
        }
        if self.running.len() >= CALLS_MAX || is_change && self.results.len() >= RESULTS_MAX {
            return;
        }
        if run.is_some_and(|run| run != self.replica.run) {
            return self.send(caller, responder, Answer::Failed.encode(number));
        }
        let is_closed = |state: &State| state.identity.as_ref().is_some_and(|it| !it.is_open);
        if self.replica.index().is_none() || self.replica.read(is_closed) {
            return;
        }
        self.note_sessions(caller, &call);
        let (replica, pinned, done) =
            (self.replica.clone(), Arc::clone(&self.pinned), done.clone());
        let task = Scoped::spawn(async move {
            let answer = execute(&replica, (&pinned, caller), call).await;
            let _ = done.send((id, answer.unwrap_or(Answer::Failed)));
        });
        self.running.insert(id, Running { is_change, responder, _task: task });
        self.is_used = true;
    }

    fn finish(&mut self, id: Id, answer: &Answer) {
        let Some(Running { is_change, responder, .. }) = self.running.remove(&id) else { return };
        let bytes = answer.encode(id.1);
        if is_change {
            self.results.insert(id, bytes.clone());
            self.results_by_age.push_back((Instant::now(), id));
        }
        self.send(id.0, responder, bytes);
    }

    fn note_sessions(&mut self, caller: MemberId, call: &Call) {
        if self.replica.read(|state| state.identity.is_some()) {
            return;
        }
        let now = Instant::now();
        match call {
            Call::Change(change) => match codec::read_change(change) {
                Some(Change::Lock { name, session, .. }) => {
                    self.sessions.insert((caller, session), (name, now));
                }
                Some(Change::Unlock { session, .. }) => {
                    self.sessions.remove(&(caller, session));
                }
                _ => (),
            },
            Call::Alive(sessions) => {
                for session in sessions {
                    let known = self.sessions.get_mut(&(caller, *session));
                    known.into_iter().for_each(|(_, renewed)| *renewed = now);
                }
            }
            _ => (),
        }
    }

    /// Forgets old results and snapshots, and releases the legacy locks of silent callers.
    fn sweep(&mut self) {
        while let Some((at, id)) = self.results_by_age.front()
            && at.elapsed() > RESULTS_KEPT_FOR
        {
            self.results.remove(id);
            self.results_by_age.pop_front();
        }
        let mut pinned = self.pinned.lock().unwrap_or_else(PoisonError::into_inner);
        pinned.retain(|_, (.., read)| read.elapsed() < PINNED_FOR);
        if self.replica.read(|state| state.identity.is_some()) {
            self.sessions.clear();
        }
        self.sessions.retain(|(_, session), (name, renewed)| {
            let is_silent = renewed.elapsed() > LEGACY_LEASE;
            if is_silent {
                let unlock = Change::Unlock { name: name.clone(), session: *session, done: None };
                let replica = self.replica.clone();
                // If it fails, this agent has left the group, which frees the locks as well.
                env::spawn(async move { drop(replica.propose(&unlock).await) });
            }
            !is_silent
        });
    }

    fn send(&mut self, caller: MemberId, responder: Option<Responder>, answer: Bytes) {
        match responder {
            Some(responder) => responder.respond(Priority::High, answer),
            None => self.topics.send(&self.node, caller, answer),
        }
    }
}

async fn execute(
    replica: &Replica,
    (pinned, caller): (&Pinned, MemberId),
    call: Call,
) -> Result<Answer, OrderedError> {
    Ok(match call {
        Call::See(view) => {
            let (more, part) = replica.read_current(|state| part(state, &view)).await?;
            Answer::Seen(more, codec::state(&part))
        }
        Call::Change(change) => Answer::Changed(replica.propose_bytes(change).await?),
        Call::Wait(name, session) => {
            env::timeout(LONG_POLL, replica.wait_in_queue(&name, session)).await;
            Answer::Done(Position::default())
        }
        Call::Watch(since) => {
            Answer::Done(env::timeout(LONG_POLL, replica.changed(since)).await.unwrap_or(since))
        }
        Call::Alive(numbers) => {
            Answer::Alive(replica.renew(Renewal::decode(numbers)).await?.encode())
        }
        Call::Page { prefix, snapshot, after } => {
            let copy = |state: &State| (state.history.last(), state.entries.clone());
            let fresh =
                if after.is_none() { Some(replica.read_current(copy).await?) } else { None };
            pinned_page(pinned, (caller, snapshot), fresh, (&prefix, after.as_deref()))
        }
        Call::Changes { prefix, after } => changes(replica, &prefix, after).await?,
    })
}

/// Long-polls for a few seconds for changes to the keys under a prefix.
async fn changes(replica: &Replica, prefix: &str, after: Position) -> Result<Answer, OrderedError> {
    if !replica.has_reached(after).await? {
        return Ok(Answer::Compacted);
    }
    let watcher = Watcher::new(&replica.signals, prefix);
    let mut batch = replica.changes(&watcher, after);
    if let Some(until) = batch.as_ref().filter(|it| it.revisions.is_empty()).map(|it| it.until) {
        env::timeout(LONG_POLL, watcher.woken()).await;
        batch = replica.changes(&watcher, until);
    }
    Ok(batch.map_or(Answer::Compacted, Answer::Changes))
}

/// Reads one page of a key listing from a snapshot. The first request pins the snapshot, and a
/// retry of that request gets the same one.
fn pinned_page(
    pinned: &Pinned,
    id: Id,
    fresh: Option<(Position, Entries)>,
    (prefix, after): (&str, Option<&str>),
) -> Answer {
    let mut pinned = pinned.lock().unwrap_or_else(PoisonError::into_inner);
    let known = pinned.get(&id).map(|(revision, entries, _)| (*revision, entries.clone()));
    let Some((revision, entries)) = known.or(fresh) else { return Answer::Compacted };
    let (more, part) = page(&entries, prefix, after);
    if more && (pinned.len() < PINNED_MAX || pinned.contains_key(&id)) {
        pinned.insert(id, (revision, entries, Instant::now()));
    }
    drop(pinned);
    Answer::Page(revision, more, codec::state(&part))
}

/// Returns one page of a key listing, and whether more pages follow.
fn page(entries: &Entries, prefix: &str, after: Option<&str>) -> (bool, State) {
    let (mut part, mut bytes) = (State::default(), 0);
    for (key, entry) in with_prefix(entries, prefix, after) {
        if bytes > PAGE_BYTES {
            return (true, part);
        }
        bytes += key.len() + entry.value.len() + ENTRY_BYTES;
        part.entries.insert_mut(key.clone(), entry.clone());
    }
    (false, part)
}

/// Extracts the key, page of keys or locks that `view` selects. Also returns whether more pages
/// follow.
fn part(state: &State, view: &View) -> (bool, State) {
    let mut part = State::default();
    match view {
        View::Key(key) => {
            if let Some(entry) = state.entries.get(key) {
                part.entries.insert_mut(key.clone(), entry.clone());
            }
        }
        View::Locks => part.locks.held.clone_from(&state.locks.held),
        View::Prefix(prefix, after) => return page(&state.entries, prefix, after.as_deref()),
    }
    (false, part)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::state::Entry;

    fn large_state() -> State {
        let mut state = State::default();
        for number in 100..110 {
            let value = Bytes::from(vec![0; PAGE_BYTES / 2]);
            let entry = Entry { value, revision: Position(number), lasts: None };
            state.entries.insert_mut(format!("k{number}"), entry.clone());
            state.entries.insert_mut(format!("l{number}"), entry);
        }
        state
    }

    #[test]
    fn a_large_prefix_listing_is_split_into_sorted_pages() {
        let state = large_state();
        let (mut seen, mut after, mut parts) = (Vec::new(), None, 0);
        loop {
            let (more, part) = part(&state, &View::Prefix("k".into(), after));
            seen.extend(part.entries.keys().cloned());
            (after, parts) = (seen.last().cloned(), parts + 1);
            if !more {
                break;
            }
        }
        assert_eq!((seen.len(), parts), (10, 5));
        assert!(seen.is_sorted() && seen.iter().all(|key| key.starts_with('k')));
    }

    #[test]
    fn all_pages_of_a_pinned_snapshot_have_the_same_revision() {
        let (pinned, id) = (Pinned::default(), (MemberId::default(), 1));
        let first =
            pinned_page(&pinned, id, Some((Position(5), large_state().entries)), ("", None));
        assert!(matches!(first, Answer::Page(Position(5), true, _)));
        let repeated =
            pinned_page(&pinned, id, Some((Position(6), Entries::default())), ("", None));
        assert_eq!(repeated, first);
        let next = |id| pinned_page(&pinned, id, None, ("", Some("l107")));
        assert!(matches!(next(id), Answer::Page(Position(5), false, _)));
        assert_eq!(next((id.0, 2)), Answer::Compacted);
    }
}
