//! The store as an agent uses it that does not hold it: each call goes to one that does.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use spinglass_core::{Draft, MESSAGE_BYTES_MAX, MemberId};
use spinglass_crypto::random;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::codec;
use super::rpc::{ANSWERS, Answer, CALLS, Call, View};
use super::server::HELD_FOR;
use super::state::State;
use crate::event::Event;
use crate::group::Group;
use crate::ordered::{OrderedError, Position};
use crate::subscription::Subscription;

/// The time after which a call is sent again. It doubles each time.
const AGAIN: Duration = Duration::from_millis(500);
/// How often a call is sent before its agent counts as lost: for some 15 s.
const TIMES: u32 = 5;
/// The time between two signs of life while locks are held.
const ALIVE_EVERY: Duration = Duration::from_secs(2);
/// The time after the last answered sign of life in which this agent still holds its locks: less
/// than the other one waits.
const SURE_FOR: Duration = HELD_FOR.saturating_sub(Duration::from_secs(2));

/// A way to an agent that holds the store.
#[derive(Debug)]
pub(super) struct Away {
    server: MemberId,
    calls: Group,
    next: AtomicU64,
    state: Mutex<Waiting>,
    is_lost: AtomicBool,
    /// The tasks that take answers and send signs of life.
    _beside: JoinSet<()>,
}

#[derive(Debug)]
struct Waiting {
    calls: BTreeMap<u64, oneshot::Sender<Answer>>,
    /// Callers that hold locks or want them, and when the other agent was last known to know them.
    sessions: BTreeSet<u64>,
    known: Instant,
}

impl Away {
    /// A way from this agent to another one.
    pub(super) fn new(node: &Group, own: MemberId, server: MemberId) -> Arc<Self> {
        let heard = node.named(ANSWERS).beside(own).subscribe();
        Arc::new_cyclic(|away| {
            let mut beside = JoinSet::new();
            beside.spawn(hear(Weak::clone(away), heard));
            beside.spawn(keep_alive(Weak::clone(away)));
            let (calls, sessions, known) = (BTreeMap::new(), BTreeSet::new(), Instant::now());
            Self {
                server,
                calls: node.named(CALLS).beside(server),
                // Calls of this agent's earlier lives must not be taken for later ones.
                next: AtomicU64::new(u64::from_le_bytes(random()) >> 1),
                state: Mutex::new(Waiting { calls, sessions, known }),
                is_lost: AtomicBool::new(false),
                _beside: beside,
            }
        })
    }

    fn lock(&self) -> MutexGuard<'_, Waiting> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether the other agent does not answer any more.
    pub(super) fn is_lost(&self) -> bool {
        self.is_lost.load(Ordering::Relaxed)
    }

    /// Notes that the other agent does not answer as it should. What was called may have happened.
    pub(super) fn give_up(&self) -> OrderedError {
        self.is_lost.store(true, Ordering::Relaxed);
        OrderedError::Unknown
    }

    /// Calls the other agent. It answers each call once, however often it is sent.
    pub(super) async fn ask(&self, call: Call) -> Result<Answer, OrderedError> {
        let id = self.next.fetch_add(1, Ordering::Relaxed);
        let call: Draft = call.encode(id).into();
        if call.payload.len() > MESSAGE_BYTES_MAX {
            return Err(OrderedError::TooLarge(call.payload.len()));
        }
        let (answer, mut answered) = oneshot::channel();
        self.lock().calls.insert(id, answer);
        let (mut wait, mut told) = (AGAIN, None);
        for _ in 0..TIMES {
            if self.is_lost() || self.calls.publish(call.clone()).await.is_err() {
                break;
            }
            if let Ok(answer) = timeout(wait, &mut answered).await {
                told = answer.ok();
                break;
            }
            wait *= 2;
        }
        self.lock().calls.remove(&id);
        match told {
            Some(answer) if answer != Answer::Failed => Ok(answer),
            _ => Err(self.give_up()),
        }
    }

    /// Gets a part of the state.
    pub(super) async fn see(&self, mut view: View) -> Result<State, OrderedError> {
        let mut state = State::new(watch::channel(Position::default()).0);
        loop {
            let Answer::Seen(more, part) = self.ask(Call::See(view.clone())).await? else {
                return Err(self.give_up());
            };
            let part = codec::read_state(&part).ok_or_else(|| self.give_up())?;
            let last = part.entries.last().map(|(key, _)| key.clone());
            for (key, entry) in &part.entries {
                state.entries.insert_mut(key.clone(), entry.clone());
            }
            state.locks.extend(part.locks);
            match (&mut view, last) {
                (View::Prefix(_, after), Some(last)) if more => *after = Some(last),
                _ => return Ok(state),
            }
        }
    }

    pub(super) fn begin(&self, session: u64) {
        let mut state = self.lock();
        if state.sessions.is_empty() {
            state.known = Instant::now();
        }
        state.sessions.insert(session);
    }

    pub(super) fn end(&self, session: u64) {
        self.lock().sessions.remove(&session);
    }

    /// Whether a session that got a lock still has it, as far as this agent knows.
    pub(super) fn holds(&self, session: u64) -> bool {
        let state = self.lock();
        state.sessions.contains(&session) && state.known.elapsed() < SURE_FOR
    }
}

/// Takes answers.
async fn hear(away: Weak<Away>, mut heard: Subscription) {
    while let Some(event) = heard.next().await {
        let Some(away) = away.upgrade() else { return };
        match event {
            Event::Message(message) if message.stream.sender == away.server => {
                let Some((id, answer)) = Answer::read(&message.payload) else { continue };
                let caller = away.lock().calls.remove(&id);
                // It may have stopped waiting.
                let _ = caller.map(|caller| caller.send(answer));
            }
            Event::MemberDown { id, .. } if id == away.server => {
                away.give_up();
                // Their callers learn it at once.
                away.lock().calls.clear();
            }
            _ => (),
        }
    }
}

/// Tells the other agent which callers still live.
async fn keep_alive(away: Weak<Away>) {
    loop {
        sleep(ALIVE_EVERY).await;
        let Some(away) = away.upgrade() else { return };
        let sessions: Vec<u64> = away.lock().sessions.iter().copied().collect();
        if sessions.is_empty() {
            continue;
        }
        let asked = Instant::now();
        if let Ok(Answer::Alive(known)) = away.ask(Call::Alive(sessions.clone())).await {
            let mut state = away.lock();
            state.known = asked;
            for session in sessions.iter().filter(|session| !known.contains(session)) {
                state.sessions.remove(session);
            }
        }
    }
}
