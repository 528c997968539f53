//! Sessions: their connections, takeover and expiry.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, OnceLock};
use std::task::Waker;

use super::State;
use super::account::{Charges, Usage};
use super::lag::Lag;
use super::queue::Queue;
use super::shares::Share;
use super::snapshot::Changed;
use crate::protocol::replica::{Filters, Stamps};
use crate::protocol::topic::{self, NAME_BYTES_MAX};
use crate::protocol::wire::{
    self, Cause, ClientKey, Envelope, Positions, Presence, Stamp, Version,
};
use crate::{ClientInfo, Connect, Refusal, Rights};

/// The maximum MQTT session expiry interval, in seconds: seven days.
pub(super) const EXPIRY_MAX: u32 = 7 * 24 * 3600;
/// The memory limit for all local clients' wills. Wills up to `SMALL_WILL_BYTES` are accepted
/// beyond it.
const WILL_BYTES_MAX: usize = 16 << 20;
const SMALL_WILL_BYTES: usize = 1024;
/// The TTL of a client's replicated presence record while it is connected or its will is pending.
/// Afterwards `CLOSED_TTL_MS` applies.
pub(super) const PRESENCE_TTL_MS: u64 = 3_600_000;
const CLOSED_TTL_MS: u64 = 15_000;
const REFRESH_MS: u64 = PRESENCE_TTL_MS / 3;

/// A connection's handle to its session.
#[derive(Debug)]
pub(crate) struct Link {
    pub(crate) client: ClientKey,
    pub(crate) id: String,
    /// Whether the client has chosen its id, and so can reconnect with it.
    pub(crate) has_own_id: bool,
    pub(crate) session_present: bool,
    pub(crate) session_expiry: u32,
    /// Set when the broker ends the connection.
    pub(crate) ended: OnceLock<Refusal>,
}

/// Whether another agent may have a later copy of a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Standing {
    /// The client was last connected here, so it reconnects without a search.
    Current,
    /// The session comes from a disk or another agent, or its client has been seen elsewhere.
    Unverified,
    /// Another agent has taken a copy.
    Copied,
    /// It was copied before this agent's restart, and returns here unless it has been used.
    Lent,
}

impl Standing {
    pub(super) const fn is_copied(self) -> bool {
        matches!(self, Self::Copied | Self::Lent)
    }
}

#[derive(Debug)]
pub(super) struct Session {
    pub(super) info: ClientInfo,
    pub(super) rights: Rights,
    pub(super) charges: Charges,
    /// The hybrid timestamp at which the client last connected or the session moved between agents.
    /// It decides which copy of a session is newest.
    pub(super) epoch: Stamp,
    /// The hybrid timestamp at which the client last connected to this agent; 0 if it never has.
    pub(super) connected: Stamp,
    pub(super) link: Option<Arc<Link>>,
    pub(super) waker: Option<Waker>,
    pub(super) filters: Filters,
    pub(super) shares: Vec<Share>,
    pub(super) queue: Queue,
    pub(super) will: Option<Envelope>,
    pub(super) will_delay: u32,
    /// When the client was last known to be alive, once it is disconnected.
    pub(super) last_alive: Stamp,
    pub(super) expiry: u32,
    /// Messages that were published earlier are not for this session.
    pub(super) owed_since_ms: i64,
    pub(super) closed_ms: u64,
    /// Whether the client's connection state and will must be replicated to the other agents.
    is_announced: bool,
    /// Whether the session's last connection was made without a clean start.
    resumes: bool,

    pub(super) standing: Standing,
    pub(super) stamps: Stamps,
    /// The stream positions that the session reached at its previous agent, where they are ahead of
    /// this agent's. Earlier messages are skipped.
    pub(super) ahead: Positions,
    /// Its positions in the streams in which it is behind this agent.
    pub(super) lag: Option<Box<Lag>>,
    /// Whether the session comes from a disk or a replica, and so may lack its last changes.
    pub(super) was_restored: bool,
    /// Whether the session has been written to the sessions file.
    pub(super) is_saved: bool,
    /// Changes other than to its queue.
    pub(super) changed: Changed,
}

impl Session {
    pub(super) fn subscriptions(&self) -> usize {
        self.filters.len() + self.shares.len()
    }

    pub(super) const fn set_standing(&mut self, standing: Standing) {
        self.standing = standing;
        self.changed.mark();
    }

    pub(super) fn wake(&mut self) {
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }

    fn after_close(&self, seconds: u32) -> u64 {
        self.closed_ms + u64::from(seconds) * 1000
    }
}

impl State {
    pub(crate) fn connect(&mut self, mut connect: Connect) -> Result<Arc<Link>, Refusal> {
        let has_own_id = !connect.id.is_empty();
        let is_announced = has_own_id || connect.will.is_some();
        if !has_own_id {
            connect.id = format!("auto{:016x}", RandomState::new().hash_one(self.clock.after(0)));
        }
        let (client, rights) = self.check_connect(&mut connect)?;
        let connection = self.next_connection(client);
        self.close(client, Refusal::TakenOver, 0);
        if connect.clean_start {
            self.end_session(client, Refusal::TakenOver);
        }
        self.take_will(client);
        self.cancel_remote_wills(client, connection);
        let link = Arc::new(Link {
            client,
            id: connect.id.clone(),
            has_own_id,
            session_present: self.sessions.contains(client),
            session_expiry: connect.session_expiry.min(EXPIRY_MAX),
            ended: OnceLock::new(),
        });
        if !link.session_present {
            let mut session = self.new_session(connect.user.as_deref());
            session.stamps.created = connection;
            // A clean start ends all earlier subscriptions on purpose.
            session.stamps.unsubscribed = if connect.clean_start { connection } else { 0 };
            self.sessions.insert(client, session);
        }
        self.apply_rights(client, rights);
        let session = self.sessions.of(&link)?;
        session.info = ClientInfo {
            id: connect.id,
            user: connect.user,
            address: connect.address.map(|it| it.to_string()),
            version: connect.version.into(),
            transport: connect.transport.into(),
            since: self.clock.wall_ms() as f64 / 1000.0,
            ..session.info
        };
        (session.link, session.epoch) = (Some(Arc::clone(&link)), connection);
        (session.is_announced, session.resumes) = (is_announced, !connect.clean_start);
        (session.connected, session.stamps.connected) = (connection, connection);
        session.standing = Standing::Current;
        session.charges.connection.set(1);
        (session.expiry, session.will_delay) = (link.session_expiry, connect.will_delay);
        session.queue.rewind(connect.receive_maximum);
        if let Some(will) = connect.will {
            self.wills.on_armed(client, &will);
            let version =
                Version { stamp: 0, cause: Cause::Will, connection, client, agent: self.agent };
            session.will = Some(Envelope { version, ..Envelope::new(will, 0) });
        }
        if link.session_expiry > 0 {
            self.sessions.note_arrival(client);
        }
        self.reports.stats.connections += 1;
        self.reports.stats.clients += 1;
        self.review(client);
        self.reconcile([client]);
        Ok(link)
    }

    /// Returns a timestamp for a client's new connection that is later than all its known
    /// connections at any agent.
    pub(super) fn next_connection(&mut self, client: ClientKey) -> Stamp {
        let floor = self.order.stamp_floors.remove(&client);
        let own = self.sessions.get(client).map(|it| it.epoch);
        let replica = self.replicas.peek(client).map(|it| it.summary.owner.epoch);
        let published = self.order.publishers.last_message(client).map(|it| it.0);
        let known = [floor, own, replica, published].into_iter().flatten();
        let latest = known.fold(self.latest_connection(client), Stamp::max);
        self.clock.after(latest)
    }

    pub(super) fn new_session(&mut self, user: Option<&str>) -> Box<Session> {
        let memory = self.sessions.memory().clone();
        let usage = self.sessions.usage_mut(user);
        Box::new(Session {
            info: ClientInfo::default(),
            rights: Rights::default(),
            charges: usage.add_session(),
            epoch: 0,
            connected: 0,
            link: None,
            waker: None,
            filters: BTreeMap::new(),
            shares: Vec::new(),
            queue: Queue::new(&memory, usage, self.spool.share()),
            will: None,
            will_delay: 0,
            last_alive: 0,
            expiry: 0,
            owed_since_ms: i64::MIN,
            closed_ms: 0,
            is_announced: false,
            resumes: false,
            standing: Standing::Unverified,
            stamps: Stamps::default(),
            ahead: Positions::new(),
            lag: None,
            was_restored: false,
            is_saved: false,
            changed: Changed::ALL,
        })
    }

    /// Checks a connect request's client id, will and user limits, and returns the client's key and
    /// rights.
    pub(crate) fn check_connect(
        &self,
        connect: &mut Connect,
    ) -> Result<(ClientKey, Rights), Refusal> {
        if self.own.is_stopping {
            return Err(Refusal::ShuttingDown);
        } else if connect.id.len() > NAME_BYTES_MAX {
            return Err(Refusal::ClientId);
        }
        let (user, limits) = (connect.user.as_deref(), connect.rights.limits);
        let client = wire::client_key(user, &connect.id);
        let rights = connect.rights.of_client(user.unwrap_or_default(), &connect.id);
        let session = self.sessions.get(client);
        let usage = match self.sessions.usage(user) {
            Some(usage) => usage,
            None => &Usage::default(),
        };
        let name = "a user's sessions (max_sessions)";
        usage.sessions.check(session.is_none().into(), limits.sessions, name)?;
        let (is_new, name) =
            (session.is_none_or(|it| it.link.is_none()), "a user's connections (max_connections)");
        usage.connections.check(is_new.into(), limits.connections, name)?;
        let check = |will: &_| super::publish::check(will, &rights, &*self.rules);
        // A mosquitto bridge has this will by default, also if its user has no right to it.
        connect.will.take_if(|it| topic::is_bridge_state(&it.topic) && check(it).is_err());
        if let Some(will) = &connect.will {
            check(will)?;
            if will.bytes() > SMALL_WILL_BYTES
                && self.wills.session_bytes() + will.bytes() > WILL_BYTES_MAX
            {
                return Err(Refusal::Quota("wills (16 MiB)"));
            }
        }
        Ok((client, rights))
    }

    /// Ends a connection on which nothing was received for `silence_ms`.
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
        if let Ok(session) = self.sessions.of(link) {
            session.expiry = seconds.min(EXPIRY_MAX);
            session.changed.mark();
        }
    }

    /// Closes all client connections for shutdown. Delayed wills are left to the other agents, or
    /// to this one after its restart.
    pub(crate) fn stop(&mut self) {
        self.own.is_stopping = true;
        for client in self.sessions.clients().collect::<Vec<_>>() {
            self.close(client, Refusal::ShuttingDown, 0);
        }
        self.announce_changes();
        self.send_heartbeat();
    }

    pub(super) fn close(&mut self, client: ClientKey, reason: Refusal, silence_ms: u64) {
        let Some(session) = self.sessions.get_mut(client) else { return };
        let Some(link) = session.link.take() else { return };
        link.ended.get_or_init(|| reason);
        session.wake();
        session.queue.writing = None;
        session.charges.connection.set(0);
        (session.closed_ms, session.last_alive) = (self.clock.ms, self.clock.ago(silence_ms));
        session.info.since = self.clock.wall_ms() as f64 / 1000.0;
        self.reports.stats.clients -= 1;
        self.review(client);
    }

    pub(super) fn end_session(&mut self, client: ClientKey, reason: Refusal) {
        if let Some(session) = self.sessions.get_mut(client) {
            session.expiry = 0;
        }
        self.close(client, reason, 0);
        self.review(client);
    }

    /// Publishes a session's will or expires the session if due, updates its replicated presence,
    /// and sets its next timer.
    pub(super) fn review(&mut self, client: ClientKey) {
        let now = self.clock.ms;
        let Some(session) = self.sessions.get(client) else { return };
        let (is_closed, will_delay) =
            (session.link.is_none(), session.will_delay.min(session.expiry));
        let (will_ms, end_ms) =
            (session.after_close(will_delay), session.after_close(session.expiry));
        if is_closed && will_ms <= now {
            self.publish_will(client, None);
        }
        if is_closed && end_ms <= now {
            // The replica stays, so that no earlier copy brings the session back.
            if let Some(session) = self.sessions.get_mut(client) {
                session.expiry = 0;
            }
            self.announce(client, &Arc::default());
        }
        let Some(session) = self.sessions.get_mut(client) else { return };
        session.changed.mark();
        let (timer_ms, ttl_ms) = match (is_closed, &session.will) {
            (false, _) => (now + REFRESH_MS, PRESENCE_TTL_MS),
            (true, Some(_)) => (will_ms.min(now + REFRESH_MS), PRESENCE_TTL_MS),
            (true, None) => (end_ms, CLOSED_TTL_MS),
        };
        if session.is_announced {
            let (connection, will) = (session.connected, session.will.clone());
            let presence =
                Presence { run: self.run, connection, will_delay, will, resumes: session.resumes };
            self.fleet.presences.insert(client, (presence, ttl_ms));
            session.is_announced = ttl_ms != CLOSED_TTL_MS;
        }
        if timer_ms > now {
            self.sessions.set_timer(client, timer_ms);
        } else if let Some(mut session) = self.sessions.remove(client) {
            self.unsubscribe_all(client, &mut session);
            self.order.unchecked.remove(&client);
            for job in session.queue.take_jobs() {
                job.abandon();
            }
            if session.is_saved {
                self.saved.ended.push(client);
            }
        }
    }

    pub(super) fn run_session_timers(&mut self) {
        while let Some(client) = self.sessions.next_due(self.clock.ms) {
            self.review(client);
        }
    }
}
