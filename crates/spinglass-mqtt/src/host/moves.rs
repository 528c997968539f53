//! Fetches sessions for clients that connect, and takes back those that were handed over.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::stream::FuturesUnordered;
use futures_util::{StreamExt as _, stream};
use spinglass::env::{self, Instant, sleep, timeout_at};
use tokio::sync::Mutex as AsyncMutex;

use super::{Host, TICK};
use crate::protocol::calls::{Call, SessionCopy};
use crate::protocol::replica::Owner;
use crate::protocol::wire::{AgentId, ClientKey, Stamp};
use crate::state::{Answer, Search, State};
use crate::{Connect, Refusal};

/// How long a connecting client waits for its session and its earlier messages. The front end
/// allows a handshake 10 s.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(8);
/// The part of that time for which an agent that is cut off from most others waits for them.
const REJOIN_TIMEOUT: Duration = Duration::from_secs(5);
/// How long to search other agents for a client's latest session before it gets the best available
/// copy, or a new session.
const SEARCH_TIME_MAX: Duration = Duration::from_secs(40);
/// How long an unfinished session search is remembered, for the next connection attempt of a client
/// that backs off.
const SEARCH_MEMORY: Duration = Duration::from_secs(600);
const PAUSE_MIN: Duration = Duration::from_millis(5);
const PAUSE_MAX: Duration = Duration::from_millis(500);
/// The maximum number of session copies that are taken back concurrently.
const COPIES_MAX: usize = 64;

/// When the search for a client's session began, and a lock that serializes its attempts.
type Attempts = (Instant, Arc<AsyncMutex<()>>);

/// The unfinished searches for MQTT sessions at other agents, by client.
#[derive(Default)]
pub(super) struct Searches(Mutex<BTreeMap<ClientKey, Attempts>>);

impl Searches {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<ClientKey, Attempts>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Starts or joins the search for a client's session. Returns whether it has lasted
    /// `SEARCH_TIME_MAX`, and the lock for its attempts.
    fn enter(&self, client: ClientKey) -> (bool, Arc<AsyncMutex<()>>) {
        let mut all = self.lock();
        let (since, turn) = all.entry(client).or_insert_with(|| (Instant::now(), Arc::default()));
        (since.elapsed() >= SEARCH_TIME_MAX, Arc::clone(turn))
    }
}

impl Host {
    /// Returns once this agent has the latest copy of a client's session that it can reach, and has
    /// delivered the client's earlier messages.
    pub(crate) async fn fetch_session(
        self: &Arc<Self>,
        client: ClientKey,
        login: Connect,
    ) -> Result<(), Refusal> {
        let (deadline, login) = (Instant::now() + CONNECT_TIMEOUT, Arc::new(login));
        self.meet_fleet().await;
        let rejoin_deadline = deadline - (CONNECT_TIMEOUT - REJOIN_TIMEOUT);
        while !login.clean_start
            && self.lock().may_soon_learn_of(client)
            && Instant::now() < rejoin_deadline
        {
            sleep(TICK / 2).await;
        }
        let attempts = async {
            let mut pause = PAUSE_MIN;
            loop {
                let (is_last_attempt, turn) = self.searches.enter(client);
                let turn = turn.lock_owned().await;
                let Some(search) = self.with(|it| it.begin_search(&login)) else { break };
                // A task of its own, so that a long transfer outlasts this connection.
                let (host, login) = (Arc::clone(self), Arc::clone(&login));
                let attempt = env::spawn_with_result(async move {
                    let _turn = turn;
                    host.search(search, &login, is_last_attempt).await
                });
                if attempt.await.unwrap_or(true) {
                    break;
                }
                sleep(pause).await;
                pause = PAUSE_MAX.min(pause * 2);
            }
            self.searches.lock().remove(&client);
            self.update_patterns();
        };
        if timeout_at(deadline, attempts).await.is_none() {
            return Err(Refusal::SessionUnavailable);
        }
        let mut pause = PAUSE_MIN / 4;
        while self.with(|it| it.awaits_message_of(client)) {
            // The client's next message would overtake them, and turn them into a gap.
            if Instant::now() + pause >= deadline {
                return Err(Refusal::SessionUnavailable);
            }
            sleep(pause).await;
            pause = TICK.min(pause * 2);
        }
        Ok(())
    }

    /// Makes the calls of one attempt. Returns whether the search is over.
    async fn search(&self, mut search: Search, login: &Connect, is_last_attempt: bool) -> bool {
        let calls = std::mem::take(&mut search.calls);
        let ask = |(agent, call)| async move { (agent, self.call(agent, &call).await) };
        let mut calls: FuturesUnordered<_> = calls.into_iter().map(ask).collect();
        let (mut copies, mut names) = (Vec::<SessionCopy>::new(), Vec::new());
        while let Some((agent, answer)) = calls.next().await {
            let Some((copy, name)) = answer else {
                search.failed.push(agent);
                continue;
            };
            copies.push(copy);
            names.push(name);
        }
        let checks: Vec<_> =
            names.iter().map(|name| self.gateway.publish_check(name.as_deref())).collect();
        let answers = copies.into_iter().zip(&checks);
        let answers = answers.map(|(copy, may_publish)| Answer { copy, may_publish }).collect();
        self.with(|state| state.finish_search(search, login, answers, is_last_attempt))
    }

    /// Fetches the copy of a client's session from `agent`, and calls `take` with the broker's
    /// state and that copy.
    pub(super) async fn with_copy<T>(
        &self,
        agent: AgentId,
        client: ClientKey,
        before: Stamp,
        take: impl FnOnce(&mut State, Answer<'_>) -> Option<T>,
    ) -> Option<T> {
        let (copy, name) = self.call(agent, &Call::Copy(client, 0..before)).await?;
        let may_publish = &self.gateway.publish_check(name.as_deref());
        self.with(|state| take(state, Answer { copy, may_publish }))
    }

    /// Takes back the sessions that were handed over before the last restart, and not used since.
    pub(super) async fn take_back_sessions(self: Arc<Self>) {
        let host = &*self;
        loop {
            sleep(5 * TICK).await;
            self.searches.lock().retain(|_, (since, _)| since.elapsed() < SEARCH_MEMORY);
            let returns = self.lock().take_returns();
            let take_back = |(client, owner): (ClientKey, Owner)| async move {
                let epoch = owner.epoch.saturating_add(1);
                let import =
                    |state: &mut State, it: Answer<'_>| Some(state.import(client, epoch, it));
                host.with_copy(owner.run.0, client, epoch, import).await;
            };
            stream::iter(returns).for_each_concurrent(COPIES_MAX, take_back).await;
        }
    }
}
