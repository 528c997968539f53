//! The life of a session: connections, takeover, expiry and eviction.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, OnceLock};
use std::task::Waker;

use super::State;
use super::queue::Queue;
use super::subscribe::Share;
use crate::broker::alarms::Problem;
use crate::broker::topic::NAME_BYTES_MAX;
use crate::broker::wire::{self, Cause, ClientKey, Envelope, Presence, Stamp, Version};
use crate::broker::{ClientInfo, Connect, Refusal, Rights};

/// Seconds for which a session outlasts its connection: seven days.
const EXPIRY_MAX: u32 = 7 * 24 * 3600;
/// Sessions without a connection. Beyond that, a hundredth of them is ended.
const OFFLINE_MAX: usize = 50_000;
/// The memory of all queues. Beyond that, the largest sessions are ended.
const QUEUED_BYTES_MAX: usize = 256 << 20;
/// The memory of all wills. Small ones are accepted beyond it.
const WILL_BYTES_MAX: usize = 16 << 20;
const SMALL_WILL_BYTES: usize = 1024;
/// The TTL of a client's item while it is connected or its will is pending, and afterwards.
pub(super) const PRESENCE_TTL_MS: u64 = 3_600_000;
const CLOSED_TTL_MS: u64 = 15_000;
const REFRESH_MS: u64 = PRESENCE_TTL_MS / 3;

/// A connection's handle to its session.
#[derive(Debug)]
pub(crate) struct Link {
    pub(crate) client: ClientKey,
    pub(crate) id: String,
    pub(crate) session_present: bool,
    pub(crate) session_expiry: u32,
    /// Set when the broker ends the connection.
    pub(crate) ended: OnceLock<Refusal>,
}

#[derive(Debug, Default)]
pub(super) struct Session {
    pub(super) info: ClientInfo,
    pub(super) rights: Rights,
    pub(super) connection: Stamp,
    pub(super) link: Option<Arc<Link>>,
    pub(super) waker: Option<Waker>,
    pub(super) filters: BTreeSet<Arc<str>>,
    pub(super) shares: Vec<Share>,
    pub(super) queue: Queue,
    /// A sparse bitmap of the packet ids that wait for their release.
    pub(super) unreleased: BTreeMap<u16, u64>,
    pub(super) will: Option<Envelope>,
    pub(super) will_delay: u32,
    /// When the client was last known to be alive, once it is disconnected.
    pub(super) last_alive: Stamp,
    pub(super) expiry: u32,
    closed_ms: u64,
    timer_ms: u64,
    /// Whether other agents need to know of it.
    is_announced: bool,
}

impl Session {
    pub(super) fn subscriptions(&self) -> usize {
        self.filters.len() + self.shares.len()
    }

    pub(super) fn wake(&mut self) {
        self.waker.take().into_iter().for_each(Waker::wake);
    }

    fn after_close(&self, seconds: u32) -> u64 {
        self.closed_ms + u64::from(seconds) * 1000
    }
}

/// The session of a connection that has not been ended.
pub(super) fn of<'a>(
    sessions: &'a mut BTreeMap<ClientKey, Box<Session>>,
    link: &Link,
) -> Result<&'a mut Session, Refusal> {
    match link.ended.get() {
        Some(reason) => Err(*reason),
        None => sessions.get_mut(&link.client).map(|it| &mut **it).ok_or(Refusal::TakenOver),
    }
}

impl State {
    pub(crate) fn connect(&mut self, mut connect: Connect) -> Result<Arc<Link>, Refusal> {
        let is_announced = !connect.id.is_empty() || connect.will.is_some();
        if connect.id.is_empty() {
            connect.id = format!("auto{:016x}", RandomState::new().hash_one(self.clock.after(0)));
        }
        let user = connect.user.as_deref().unwrap_or_default();
        let client = wire::hash(&[user.as_bytes(), connect.id.as_bytes()]);
        let rights = connect.rights.of_client(user, &connect.id);
        self.check_connect(&connect, &rights)?;
        let connection = self.clock.after(self.latest_connection(client));
        self.close(client, Refusal::TakenOver, 0);
        // Queued messages were checked against the earlier rights.
        if self.sessions.get(&client).is_some_and(|it| connect.clean_start || it.rights != rights) {
            self.end_session(client, Refusal::TakenOver);
        }
        self.take_will(client);
        self.cancel_remote_wills(client, connection);
        let link = Arc::new(Link {
            client,
            id: connect.id.clone(),
            session_present: self.sessions.contains_key(&client),
            session_expiry: connect.session_expiry.min(EXPIRY_MAX),
            ended: OnceLock::new(),
        });
        let session = self.sessions.entry(client).or_default();
        session.info = ClientInfo {
            id: connect.id,
            user: connect.user,
            address: connect.address.map(|it| it.to_string()),
            version: connect.version.into(),
            transport: connect.transport.into(),
            since: self.clock.wall_ms() as f64 / 1000.0,
            ..session.info
        };
        (session.link, session.connection) = (Some(Arc::clone(&link)), connection);
        (session.rights, session.is_announced) = (rights, is_announced);
        (session.expiry, session.will_delay) = (link.session_expiry, connect.will_delay);
        session.queue.rewind(connect.receive_maximum);
        if let Some(will) = connect.will {
            self.will_bytes += will.bytes();
            self.unsaved_wills.extend(will.retain.then_some(client));
            let version =
                Version { stamp: 0, cause: Cause::Will, connection, client, agent: self.agent };
            session.will = Some(Envelope { version, ..Envelope::new(will, 0) });
        }
        self.stats.connections += 1;
        self.stats.clients += 1;
        self.review(client);
        Ok(link)
    }

    fn check_connect(&self, connect: &Connect, rights: &Rights) -> Result<(), Refusal> {
        if self.is_stopping {
            return Err(Refusal::ShuttingDown);
        } else if connect.id.len() > NAME_BYTES_MAX {
            return Err(Refusal::ClientId);
        }
        let Some(will) = &connect.will else { return Ok(()) };
        super::publish::check(will, rights, &*self.rules)?;
        if will.bytes() > SMALL_WILL_BYTES && self.will_bytes + will.bytes() > WILL_BYTES_MAX {
            return Err(Refusal::Quota("wills (16 MiB)"));
        }
        Ok(())
    }

    /// Ends a connection, of which nothing was heard for `silence_ms`.
    pub(crate) fn disconnect(&mut self, link: &Link, silence_ms: u64) {
        if link.ended.get().is_none() {
            self.close(link.client, Refusal::ShuttingDown, silence_ms);
        }
    }

    pub(crate) fn discard_will(&mut self, link: &Link) {
        if link.ended.get().is_none() {
            self.take_will(link.client);
        }
    }

    pub(crate) fn set_session_expiry(&mut self, link: &Link, seconds: u32) {
        if let Ok(session) = of(&mut self.sessions, link) {
            session.expiry = seconds.min(EXPIRY_MAX);
        }
    }

    /// Ends all connections. Delayed wills are left to the other agents, and to the next run.
    pub(crate) fn stop(&mut self) {
        self.is_stopping = true;
        for client in self.sessions.keys().copied().collect::<Vec<_>>() {
            self.close(client, Refusal::ShuttingDown, 0);
        }
        for session in self.sessions.values_mut() {
            session.shares.clear();
            std::mem::take(&mut session.queue).abandon();
        }
    }

    fn close(&mut self, client: ClientKey, reason: Refusal, silence_ms: u64) {
        let Some(session) = self.sessions.get_mut(&client) else { return };
        let Some(link) = session.link.take() else { return };
        link.ended.get_or_init(|| reason);
        session.wake();
        session.queue.writing = None;
        (session.closed_ms, session.last_alive) = (self.clock.ms, self.clock.ago(silence_ms));
        session.info.since = self.clock.wall_ms() as f64 / 1000.0;
        self.stats.clients -= 1;
        self.review(client);
    }

    pub(super) fn end_session(&mut self, client: ClientKey, reason: Refusal) {
        self.sessions.entry(client).and_modify(|session| session.expiry = 0);
        self.close(client, reason, 0);
        self.review(client);
    }

    /// Does what is due for a session, updates its item, and sets its timer.
    fn review(&mut self, client: ClientKey) {
        let now = self.clock.ms;
        let Some(session) = self.sessions.get(&client) else { return };
        let (is_closed, will_delay) =
            (session.link.is_none(), session.will_delay.min(session.expiry));
        let (will_ms, end_ms) =
            (session.after_close(will_delay), session.after_close(session.expiry));
        if is_closed && will_ms <= now {
            self.publish_will(client);
        }
        let Some(session) = self.sessions.get_mut(&client) else { return };
        let (timer_ms, ttl_ms) = match (is_closed, &session.will) {
            (false, _) => (now + REFRESH_MS, PRESENCE_TTL_MS),
            (true, Some(_)) => (will_ms.min(now + REFRESH_MS), PRESENCE_TTL_MS),
            (true, None) => (end_ms, CLOSED_TTL_MS),
        };
        if session.is_announced {
            let (connection, will) = (session.connection, session.will.clone());
            let presence = Presence { run: self.run, connection, will_delay, will };
            self.presences.insert(client, (presence, ttl_ms));
            session.is_announced = ttl_ms != CLOSED_TTL_MS;
        }
        self.timers.remove(&(std::mem::replace(&mut session.timer_ms, timer_ms), client));
        if timer_ms > now {
            self.timers.insert((timer_ms, client));
        } else if let Some(mut session) = self.sessions.remove(&client) {
            self.unsubscribe_all(client, &mut session);
            session.queue.abandon();
        }
    }

    pub(super) fn run_session_timers(&mut self) {
        while let Some(&(_, client)) = self.timers.first().filter(|it| it.0 <= self.clock.ms) {
            self.review(client);
        }
        let offline = self.sessions.len() - self.stats.clients as usize;
        if offline > OFFLINE_MAX {
            // Those that lose least go first, and of these the oldest.
            let closed = self.sessions.iter().filter(|(_, it)| it.link.is_none());
            let mut closed: Vec<_> = closed
                .map(|(client, it)| {
                    (it.queue.len() > 0, it.subscriptions() > 0, it.closed_ms, *client)
                })
                .collect();
            closed.sort_unstable();
            for (.., client) in closed.into_iter().take(offline - OFFLINE_MAX / 100 * 99) {
                self.evict(client, "sessions without a connection (50,000)");
            }
        }
    }

    /// Ends the largest sessions, if all queues together exceed their limit.
    pub(super) fn bound_queues(&mut self) {
        if self.account.bytes() <= QUEUED_BYTES_MAX {
            return;
        }
        let sizes = self.sessions.iter().map(|(client, it)| (Reverse(it.queue.bytes()), *client));
        for (_, client) in sizes.collect::<BTreeSet<_>>() {
            if self.account.bytes() <= QUEUED_BYTES_MAX / 8 * 7 {
                break;
            }
            self.evict(client, "all queued messages (256 MiB)");
        }
    }

    fn evict(&mut self, client: ClientKey, limit: &'static str) {
        self.stats.dropped += self.sessions.get(&client).map_or(0, |it| it.queue.len() as u64);
        self.problems.insert(Problem::Evicted, limit.into());
        self.end_session(client, Refusal::Quota(limit));
    }
}
