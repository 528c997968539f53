//! The sessions at this agent, with their timers and what they use.
//!
//! Invariant: only a session that is here has a timer, and it has at most one.

use std::collections::{BTreeMap, BTreeSet};

use super::account::{Account, Usage};
use super::sessions::{Link, Session};
use crate::Refusal;
use crate::protocol::wire::ClientKey;

/// A session that is yet to be saved here. A later arrival of its client has a higher number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Arrival {
    pub(crate) client: ClientKey,
    number: u64,
}

#[derive(Debug, Default)]
pub(super) struct SessionTable {
    sessions: BTreeMap<ClientKey, Box<Session>>,
    /// When each session is next reviewed, and the same in the order of time.
    timer_of: BTreeMap<ClientKey, u64>,
    timers: BTreeSet<(u64, ClientKey)>,
    /// The memory of all queues.
    memory: Account,
    users: BTreeMap<Option<String>, Usage>,
    arrivals: BTreeMap<ClientKey, u64>,
    last_arrival: u64,
    /// The sessions that may be behind this agent.
    lagging: BTreeSet<ClientKey>,
}

impl SessionTable {
    pub(super) fn len(&self) -> usize {
        self.sessions.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.sessions.is_empty()
    }

    pub(super) fn contains(&self, client: ClientKey) -> bool {
        self.sessions.contains_key(&client)
    }

    pub(super) fn get(&self, client: ClientKey) -> Option<&Session> {
        self.sessions.get(&client).map(|it| &**it)
    }

    pub(super) fn get_mut(&mut self, client: ClientKey) -> Option<&mut Session> {
        self.sessions.get_mut(&client).map(|it| &mut **it)
    }

    /// Returns the session of a connection, or the reason why the broker has ended that.
    pub(super) fn of(&mut self, link: &Link) -> Result<&mut Session, Refusal> {
        match link.ended.get() {
            Some(reason) => Err(*reason),
            None => self.get_mut(link.client).ok_or(Refusal::TakenOver),
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (ClientKey, &Session)> {
        self.sessions.iter().map(|(client, it)| (*client, &**it))
    }

    pub(super) fn iter_mut(&mut self) -> impl Iterator<Item = (ClientKey, &mut Session)> {
        self.sessions.iter_mut().map(|(client, it)| (*client, &mut **it))
    }

    pub(super) fn clients(&self) -> impl Iterator<Item = ClientKey> {
        self.sessions.keys().copied()
    }

    pub(super) fn values(&self) -> impl Iterator<Item = &Session> {
        self.sessions.values().map(|it| &**it)
    }

    pub(super) fn values_mut(&mut self) -> impl Iterator<Item = &mut Session> {
        self.sessions.values_mut().map(|it| &mut **it)
    }

    pub(super) fn insert(&mut self, client: ClientKey, session: Box<Session>) {
        if session.lag.is_some() {
            self.lagging.insert(client);
        }
        self.sessions.insert(client, session);
    }

    /// Takes a session out for a moment. The caller [inserts](Self::insert) it again.
    pub(super) fn lend(&mut self, client: ClientKey) -> Option<Box<Session>> {
        self.sessions.remove(&client)
    }

    pub(super) fn remove(&mut self, client: ClientKey) -> Option<Box<Session>> {
        if let Some(at) = self.timer_of.remove(&client) {
            self.timers.remove(&(at, client));
        }
        self.sessions.remove(&client)
    }

    pub(super) fn set_timer(&mut self, client: ClientKey, at_ms: u64) {
        if let Some(former) = self.timer_of.insert(client, at_ms) {
            self.timers.remove(&(former, client));
        }
        self.timers.insert((at_ms, client));
    }

    /// The session with the earliest timer, if that is due.
    pub(super) fn next_due(&self, now_ms: u64) -> Option<ClientKey> {
        self.timers.first().filter(|(at, _)| *at <= now_ms).map(|(_, client)| *client)
    }

    pub(super) const fn memory(&self) -> &Account {
        &self.memory
    }

    pub(super) fn usage(&self, user: Option<&str>) -> Option<&Usage> {
        self.users.get(&user.map(String::from))
    }

    pub(super) fn usage_mut(&mut self, user: Option<&str>) -> &mut Usage {
        self.users.entry(user.map(String::from)).or_default()
    }

    pub(super) fn forget_idle_users(&mut self) {
        self.users.retain(|_, usage| usage.sessions.total() > 0);
    }

    /// Notes that a session must be saved before its previous owner may drop it.
    pub(super) fn note_arrival(&mut self, client: ClientKey) {
        self.last_arrival += 1;
        self.arrivals.insert(client, self.last_arrival);
    }

    pub(super) fn is_arriving(&self, client: ClientKey) -> bool {
        self.arrivals.contains_key(&client)
    }

    pub(super) fn arrivals(&self) -> impl Iterator<Item = Arrival> {
        self.arrivals.iter().map(|(client, number)| Arrival { client: *client, number: *number })
    }

    /// Notes that a session is saved, unless it has arrived again since.
    pub(super) fn settle(&mut self, Arrival { client, number }: Arrival) {
        if self.arrivals.get(&client) == Some(&number) {
            self.arrivals.remove(&client);
            if let Some(session) = self.get_mut(client) {
                session.changed.mark();
            }
        }
    }

    /// Returns the sessions that lag.
    pub(super) fn lagging(&mut self) -> Vec<ClientKey> {
        self.lagging.retain(|client| self.sessions.get(client).is_some_and(|it| it.lag.is_some()));
        self.lagging.iter().copied().collect()
    }

    pub(super) fn check_invariants(&self) {
        assert!(self.timer_of.keys().eq(self.sessions.keys()), "each session has one timer");
        assert_eq!(self.timers.len(), self.timer_of.len());
        let mut lagging = self.iter().filter(|(_, session)| session.lag.is_some());
        assert!(lagging.all(|(client, _)| self.lagging.contains(&client)));
    }
}
