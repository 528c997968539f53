//! An agent that holds the store answers the calls of agents that do not.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::{Draft, MemberId, Message};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior, interval, timeout};

use super::backend::Replica;
use super::codec;
use super::rpc::{ANSWERS, Answer, CALLS, Call, View};
use super::state::{Change, State};
use crate::event::Event;
use crate::group::Group;
use crate::ordered::{OrderedError, Position};

/// The time without a sign of life after which a caller loses its locks.
pub(super) const HELD_FOR: Duration = Duration::from_secs(10);
/// The longest time until the answer to a call that waits for something.
const ANSWER_WITHIN: Duration = Duration::from_secs(5);
/// Calls that are answered at a time. Others are sent again.
const CALLS_MAX: usize = 1_024;
/// Answers kept for calls that are sent again, and their bytes.
const ANSWERS_MAX: usize = 4_096;
const ANSWER_BYTES_MAX: usize = 16 << 20;
/// Bytes of keys and values in an answer, beyond which the caller asks for more.
const PART_BYTES: usize = 2 << 20;
/// Callers whose topic is remembered. When there are more, all are forgotten.
const CALLERS_MAX: usize = 4_096;
/// Answers up to this size overtake other messages.
const URGENT_BYTES: usize = 32 << 10;

/// A caller and the number of its call.
type Id = (MemberId, u64);

pub(super) struct Serving {
    node: Group,
    copy: Replica,
    /// Calls that are being answered, and the last answers.
    known: BTreeMap<Id, Option<Bytes>>,
    /// The topics of answers, by caller.
    callers: BTreeMap<MemberId, Group>,
    answered: VecDeque<Id>,
    bytes: usize,
    running: JoinSet<(Id, Answer)>,
    /// Callers that hold locks or want them: the lock, and the last sign of life.
    sessions: BTreeMap<(MemberId, u64), (String, Instant)>,
}

impl Serving {
    pub(super) fn new(node: &Group, copy: Replica) -> Self {
        Self {
            node: node.clone(),
            copy,
            known: BTreeMap::new(),
            callers: BTreeMap::new(),
            answered: VecDeque::new(),
            bytes: 0,
            running: JoinSet::new(),
            sessions: BTreeMap::new(),
        }
    }

    /// Answers until the node is gone.
    pub(super) async fn run(mut self) {
        let mut heard = self.node.named(CALLS).beside(self.copy.own).subscribe();
        self.copy.wait_for_keepers().await;
        let mut seconds = interval(Duration::from_secs(1));
        seconds.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                event = heard.next() => match event {
                    Some(Event::Message(message)) => self.take(&message),
                    Some(_) => (),
                    None => return,
                },
                Some(done) = self.running.join_next() => if let Ok((id, answer)) = done {
                    self.answer(id, &answer);
                },
                _ = seconds.tick() => self.release_silent(),
            }
        }
    }

    fn take(&mut self, message: &Message) {
        let caller = message.stream.sender;
        let Some((number, call)) = Call::read(&message.payload) else { return };
        let id = (caller, number);
        match self.known.get(&id) {
            Some(Some(answer)) => return self.send(caller, answer.clone()),
            Some(None) => return,
            None if self.running.len() >= CALLS_MAX => return,
            None => (),
        }
        self.known.insert(id, None);
        self.note(caller, &call);
        let copy = self.copy.clone();
        self.running.spawn(async move { (id, answer(&copy, call).await) });
    }

    /// Notes callers that hold locks or want them.
    fn note(&mut self, caller: MemberId, call: &Call) {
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
                    known.into_iter().for_each(|(_, heard)| *heard = now);
                }
            }
            _ => (),
        }
    }

    /// Gives up the locks of callers that are silent.
    fn release_silent(&mut self) {
        let state = &self.copy.state;
        self.sessions.retain(|(_, session), (name, heard)| {
            let is_silent = heard.elapsed() > HELD_FOR;
            if is_silent {
                let (name, session) = (std::mem::take(name), *session);
                let change = codec::change(&Change::Unlock { name, session, done: None });
                let state = state.clone();
                // If it fails, this agent has left the group, and the locks are free as well.
                tokio::spawn(async move { drop(state.call(change).await) });
            }
            !is_silent
        });
    }

    fn answer(&mut self, id: Id, answer: &Answer) {
        let bytes = answer.encode(id.1);
        self.bytes += bytes.len();
        self.known.insert(id, Some(bytes.clone()));
        self.answered.push_back(id);
        while self.answered.len() > ANSWERS_MAX || self.bytes > ANSWER_BYTES_MAX {
            let Some(oldest) = self.answered.pop_front() else { break };
            let dropped = self.known.remove(&oldest).flatten();
            self.bytes -= dropped.map_or(0, |bytes| bytes.len());
        }
        self.send(id.0, bytes);
    }

    fn send(&mut self, caller: MemberId, answer: Bytes) {
        if self.callers.len() >= CALLERS_MAX {
            self.callers.clear();
        }
        let node = &self.node;
        let topic =
            self.callers.entry(caller).or_insert_with(|| node.named(ANSWERS).beside(caller));
        let topic = if answer.len() <= URGENT_BYTES { &topic.for_all() } else { topic };
        // If there is no room, the caller asks again.
        drop(topic.try_publish(Draft::from(answer)));
    }
}

async fn answer(copy: &Replica, call: Call) -> Answer {
    let answer = async {
        Ok::<_, OrderedError>(match call {
            Call::See(view) => {
                copy.sync().await?;
                let (more, part) = copy.state.read(|state| part(state, &view));
                Answer::Seen(more, codec::state(&part))
            }
            Call::Change(change) => Answer::Changed(copy.state.call(change).await?),
            Call::Wait(name, session) => {
                if let Ok(waited) = timeout(ANSWER_WITHIN, copy.wait(&name, session)).await {
                    waited?;
                }
                Answer::Done(Position::default())
            }
            Call::Watch(since) => match timeout(ANSWER_WITHIN, copy.watch(since)).await {
                Ok(at) => Answer::Done(at?),
                Err(_) => Answer::Done(since),
            },
            Call::Alive(sessions) => {
                let own = copy.own;
                let is_known = |state: &State, session: u64| {
                    let is_it =
                        |it: &super::state::Holder| it.member == own && it.session == session;
                    state.locks.values().any(|it| is_it(&it.holder) || it.waiting.iter().any(is_it))
                };
                Answer::Alive(copy.state.read(|state| {
                    sessions.into_iter().filter(|session| is_known(state, *session)).collect()
                }))
            }
        })
    };
    answer.await.unwrap_or(Answer::Failed)
}

/// A part of the state, and whether there is more that the caller wants.
fn part(state: &State, view: &View) -> (bool, State) {
    let mut part = State::new(watch::channel(Position::default()).0);
    match view {
        View::Key(key) => {
            if let Some(entry) = state.entries.get(key) {
                part.entries.insert_mut(key.clone(), entry.clone());
            }
        }
        View::Locks => part.locks.clone_from(&state.locks),
        View::Prefix(prefix, after) => {
            let mut bytes = 0;
            for (key, entry) in state.with_prefix(prefix, after.as_deref()) {
                if bytes > PART_BYTES {
                    return (true, part);
                }
                bytes += key.len() + entry.value.len();
                part.entries.insert_mut(key.clone(), entry.clone());
            }
        }
    }
    (false, part)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::state::Entry;

    #[test]
    fn large_lists_come_in_parts() {
        let mut state = State::new(watch::channel(Position::default()).0);
        for number in 100..110 {
            let value = Bytes::from(vec![0; 1 << 20]);
            let entry = Entry { value, revision: Position(number), lasts: None };
            state.entries.insert_mut(format!("k{number}"), entry.clone());
            state.entries.insert_mut(format!("l{number}"), entry);
        }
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
}
