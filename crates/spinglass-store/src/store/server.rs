//! The task by which an agent with a replica answers the calls of agents without one.
//!
//! A server that is cut off from a caller does not learn that it has given up. So it offers a
//! change to the leader only briefly. If no leader takes it, the server refuses the call, and a
//! caller that still waits repeats it. A change of keys also has an [expiry](super::write_expiry),
//! since it may have been delayed on its way here.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::{Buf as _, Bytes};
use spinglass_core::MemberId;
use tokio::sync::{mpsc, oneshot, watch};

use super::codec;
use super::command::{Change, Changed, Extended};
use super::lease_length::Renewal;
use super::replica::{PAGE_BYTES, Replica};
use super::rpc::{Answer, CALLS, CONFIRMS, Call, REPLICA, View};
use super::signals::Watcher;
use super::state::{ENTRY_BYTES, Entries, State, with_prefix};
use super::topic_calls::AnswerTopics;
use super::write_expiry::ServerClock;
use crate::ordered::{Deadline, OrderedError, Position};
use spinglass_node::connection::{Incoming, Priority, Responder};
use spinglass_node::delivery::counter_header::count_of;
use spinglass_node::delivery::event::Event;
use spinglass_node::env::{self, Instant, Scoped};
use spinglass_node::handle::NodeHandle;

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
/// How long a caller is assumed to wait after its change has arrived, plus the time that the change
/// needs to reach the leader: some round trips, and its bytes on a link of 1 Mbit/s.
const OFFERED_FOR: Duration = Duration::from_millis(500);
const OFFER_ROUND_TRIPS: u32 = 2;
const OFFER_BYTE_TIME: Duration = Duration::from_micros(8);
const SWEEP_EVERY: Duration = Duration::from_secs(1);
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
    /// The token by which the caller must confirm its change, until it has done so.
    challenge: Option<(u64, oneshot::Sender<()>)>,
    /// The latest expiry that the caller has given, if the call is a write.
    expiry: watch::Sender<Instant>,
    _task: Scoped,
}

/// How a call has arrived.
enum Via {
    Connection(Responder),
    Topic { confirms: bool },
}

pub(super) struct Server {
    node: NodeHandle,
    replica: Replica,
    clock: ServerClock,
    running: BTreeMap<Id, Running>,
    results: BTreeMap<Id, Bytes>,
    results_by_age: VecDeque<(Instant, Id)>,
    swept_at: Instant,
    /// When this process last continued after it had been stopped. The changes that arrive then
    /// have waited in its socket for an unknown time.
    resumed_at: Option<Instant>,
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
            clock: ServerClock::start(),
            running: BTreeMap::new(),
            results: BTreeMap::new(),
            results_by_age: VecDeque::new(),
            swept_at: Instant::now(),
            resumed_at: None,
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
                () = &mut sweep => {
                    self.sweep();
                    sweep = env::sleep(SWEEP_EVERY);
                }
                Some((id, answer)) = answers.recv() => self.finish(id, answer),
                event = published.next() => match event {
                    Some(Event::Message(message)) => {
                        let (caller, run) = (message.stream.sender, count_of(&message, REPLICA));
                        let confirms = count_of(&message, CONFIRMS).is_some();
                        let via = Via::Topic { confirms };
                        self.begin(caller, via, run, &message.payload, &done);
                    }
                    Some(_) => (),
                    None => return,
                },
                Some(Incoming { caller, mut request, responder }) = calls.recv() => {
                    let run = request.try_get_u64_le().ok();
                    self.begin(caller, Via::Connection(responder), run, &request, &done);
                }
            }
        }
    }

    /// Starts executing a request, unless it is a duplicate or `run` names another start of the
    /// replica. The caller retries a request that is dropped here.
    fn begin(
        &mut self,
        caller: MemberId,
        via: Via,
        run: Option<u64>,
        bytes: &Bytes,
        done: &mpsc::UnboundedSender<(Id, Option<Answer>)>,
    ) {
        let Some((number, call)) = Call::read(bytes) else { return };
        let (id, is_change) = ((caller, number), call.is_change());
        let (responder, confirms) = match via {
            Via::Connection(responder) => (Some(responder), false),
            Via::Topic { confirms } => (None, confirms),
        };
        if let Call::Confirm(token) = call {
            let challenge = self.running.get_mut(&id).map(|running| &mut running.challenge);
            let challenge = challenge.and_then(|it| it.take_if(|(asked, _)| *asked == token));
            if let Some((_, confirmed)) = challenge {
                let _ = confirmed.send(());
            }
            return;
        } else if let Some(result) = self.results.get(&id) {
            return self.send(caller, responder, result.clone());
        } else if let Some(running) = self.running.get_mut(&id) {
            running.responder = responder;
            return;
        }
        let takes_changes = self.results.len() < RESULTS_MAX && !self.has_just_resumed();
        if self.running.len() >= CALLS_MAX || is_change && !takes_changes {
            return;
        }
        if run.is_some_and(|run| run != self.replica.run) {
            return self.send(caller, responder, Answer::Failed.encode(number));
        }
        if let Call::Extend { write, expiry } = call {
            self.extend((caller, write), expiry);
            return self.send(caller, responder, Answer::Clock(self.clock.read()).encode(number));
        }
        let is_closed = |state: &State| state.identity.as_ref().is_some_and(|it| !it.is_open);
        if self.replica.index().is_none() || self.replica.read(is_closed) {
            return;
        }
        self.note_sessions(caller, &call);
        let (replica, pinned, done) =
            (self.replica.clone(), Arc::clone(&self.pinned), done.clone());
        let (challenge, confirmed) = (is_change && confirms).then(|| self.challenge(id)).unzip();
        let (node, size) = (self.node.clone(), bytes.len());
        let expiry = if let Call::Write { expiry, .. } = call { expiry } else { 0 };
        let (expiry, ordered_by) = watch::channel(self.clock.moment_of(expiry));
        let answer = async move {
            if let Some(confirmed) = confirmed {
                let limit = offered_for(node.shared().timeout_of(caller).await, size);
                env::timeout(limit, confirmed).await?.ok()?;
            }
            match execute(&replica, &pinned, caller, call, ordered_by).await {
                Err(OrderedError::LeftOut) => None,
                answer => Some(answer.unwrap_or(Answer::Failed)),
            }
        };
        let task = Scoped::spawn(async move { drop(done.send((id, answer.await))) });
        self.running.insert(id, Running { is_change, responder, challenge, expiry, _task: task });
    }

    fn extend(&self, write: Id, expiry: u64) {
        let Some(running) = self.running.get(&write) else { return };
        let expiry = self.clock.moment_of(expiry);
        if expiry > *running.expiry.borrow() {
            running.expiry.send_replace(expiry);
        }
    }

    /// Asks a caller whether it still waits for its change.
    fn challenge(&mut self, id: Id) -> ((u64, oneshot::Sender<()>), oneshot::Receiver<()>) {
        let (token, (confirm, confirmed)) = (env::random(), oneshot::channel());
        self.send(id.0, None, Answer::Challenge(token).encode(id.1));
        ((token, confirm), confirmed)
    }

    fn is_sweep_overdue(&self) -> bool {
        self.swept_at.elapsed() > SWEEP_EVERY + OFFERED_FOR
    }

    fn has_just_resumed(&self) -> bool {
        self.is_sweep_overdue() || env::is_within(self.resumed_at, OFFERED_FOR)
    }

    /// Answers a call. Without an answer it has had no effect, and is refused and forgotten.
    fn finish(&mut self, id: Id, answer: Option<Answer>) {
        let Some((Running { is_change, responder, .. }, answer)) =
            self.running.remove(&id).zip(answer)
        else {
            return;
        };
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
                    if let Some((_, renewed)) = known {
                        *renewed = now;
                    }
                }
            }
            _ => (),
        }
    }

    /// Forgets old results and snapshots, and releases the legacy locks of silent callers.
    fn sweep(&mut self) {
        let now = Instant::now();
        if self.is_sweep_overdue() {
            self.resumed_at = Some(now);
        }
        self.swept_at = now;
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

fn offered_for(round_trip: Duration, bytes: usize) -> Duration {
    OFFERED_FOR + round_trip * OFFER_ROUND_TRIPS + OFFER_BYTE_TIME * bytes as u32
}

async fn execute(
    replica: &Replica,
    pinned: &Pinned,
    caller: MemberId,
    call: Call,
    ordered_by: watch::Receiver<Instant>,
) -> Result<Answer, OrderedError> {
    Ok(match call {
        Call::See(view) => {
            let (more, part) = replica.read_current(|state| part(state, &view)).await?;
            Answer::Seen(more, codec::state(&part))
        }
        Call::Change(change) => {
            let offered_until = offer_deadline(replica, &change);
            let changed = replica.propose_until(&change, Some(offered_until)).await?;
            if let Some(Change::Lock { session, .. }) = codec::read_change(&change) {
                attribute(replica, session, caller).await?;
            }
            Answer::Changed(changed)
        }
        Call::Write { change, .. } => Answer::Changed(write(replica, &change, ordered_by).await?),
        Call::Confirm(_) | Call::Extend { .. } => Answer::Failed,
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
            pinned_page(pinned, (caller, snapshot), fresh, &prefix, after.as_deref())
        }
        Call::Changes { prefix, after } => changes(replica, &prefix, after).await?,
    })
}

/// Lists a lock's session under its caller. The log names only this server as a command's sender.
async fn attribute(replica: &Replica, session: u64, caller: MemberId) -> Result<(), OrderedError> {
    if replica.read(|state| state.member_of(session)).is_some_and(|member| member != caller) {
        let member = u128::from_le_bytes(caller.0);
        replica.propose(&Extended::Attribute { session, member }.into()).await?;
    }
    Ok(())
}

fn offer_deadline(replica: &Replica, change: &[u8]) -> Instant {
    let round_trip = replica.lease_terms.borrow().round_trip;
    Instant::now() + offered_for(round_trip, change.len())
}

/// Proposes a write. If it is left out, it is proposed again when its caller extends it, which
/// spares the caller another upload.
async fn write(
    replica: &Replica,
    change: &[u8],
    mut ordered_by: watch::Receiver<Instant>,
) -> Result<Changed, OrderedError> {
    loop {
        let offered_until = offer_deadline(replica, change);
        let deadline = Deadline { offered_until, ordered_by: Some(ordered_by.clone()) };
        match replica.propose_once(change, Some(deadline)).await {
            Err(OrderedError::LeftOut) => ordered_by.mark_unchanged(),
            result => return result,
        }
        if !matches!(env::timeout(LONG_POLL, ordered_by.changed()).await, Some(Ok(()))) {
            return Err(OrderedError::LeftOut);
        }
    }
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
    prefix: &str,
    after: Option<&str>,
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
        let first = pinned_page(&pinned, id, Some((Position(5), large_state().entries)), "", None);
        assert!(matches!(first, Answer::Page(Position(5), true, _)));
        let repeated = pinned_page(&pinned, id, Some((Position(6), Entries::default())), "", None);
        assert_eq!(repeated, first);
        let next = |id| pinned_page(&pinned, id, None, "", Some("l107"));
        assert!(matches!(next(id), Answer::Page(Position(5), false, _)));
        assert_eq!(next((id.0, 2)), Answer::Compacted);
    }
}
