//! Finds the session of a client that connects, and moves it here.
//!
//! A reachable agent hands over a copy with its queue. Otherwise the session begins from its
//! replica, with an empty one. Either way it then [reads on](super::lag) from its positions.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use super::State;
use super::fleet::at_any_agent;
use super::lag::Lag;
use super::order::Author;
use super::queue::Held;
use super::session_table::Arrival;
use super::sessions::{Session, Standing};
use crate::protocol::calls::{Call, Context, SessionCopy};
use crate::protocol::records::LagRecord;
use crate::protocol::replica::{Owner, Phase, Replica};
use crate::protocol::topic;
use crate::protocol::wire::{AgentId, ClientKey, MessageId, Stamp, client_key};
use crate::{Connect, Refusal};

/// The minimum will delay in seconds for a connection closed because its session is moving, so that
/// the client has time to connect at the new agent.
const WILL_DELAY: u32 = 15;

/// A response to a request for a session copy, and a check of the topics that the access rules let
/// the responding agent publish on.
pub(crate) struct Answer<'a> {
    pub(crate) copy: SessionCopy,
    pub(crate) may_publish: &'a dyn Fn(&str) -> bool,
}

/// One attempt to find a client's session.
pub(crate) struct Search {
    pub(crate) calls: Vec<(AgentId, Call)>,
    /// The agents whose calls have failed.
    pub(crate) failed: Vec<AgentId>,
    client: ClientKey,
    epoch: Stamp,
    /// The digest of the agents that were reachable when the attempt began.
    asked_digest: u64,
}

impl State {
    /// Returns `None` if no other agent can have a later session or connection of the client.
    pub(crate) fn begin_search(&mut self, login: &Connect) -> Option<Search> {
        let (client, is_clean) = (client_key(login.user.as_deref(), &login.id), login.clean_start);
        let standing = self.sessions.get(client).map(|it| it.standing);
        // All agents are asked, since a client can move faster than replicas spread.
        let agents = self.callable_agents();
        let has_elsewhere = !is_clean
            && (standing == Some(Standing::Lent)
                || self
                    .replica(client)
                    .is_some_and(|it| it.summary.owner.run != (self.agent, self.run)));
        if standing == Some(Standing::Current)
            || self.own.is_stopping
            || agents.is_empty() && !has_elsewhere
        {
            return None;
        }
        let epoch = self.next_connection(client);
        let later = self.sessions.get(client).map_or(0, |it| it.epoch.saturating_add(1));
        let call = |agent| (agent, Call::Connect(client, later..epoch, is_clean));
        let calls = agents.into_iter().map(call).collect();
        Some(Search {
            calls,
            failed: Vec::new(),
            client,
            epoch,
            asked_digest: self.agents_digest(),
        })
    }

    /// Returns the epoch of the latest copy of a session that is here, or should be reachable.
    fn latest_copy(&self, client: ClientKey) -> Stamp {
        let summary = self.replicas.peek(client).map(|it| &it.summary);
        let owner = summary.filter(|it| it.phase != Phase::Ended).map(|it| it.owner);
        let other =
            owner.filter(|it| it.run.0 != self.agent && self.is_expected(it.run.1, it.run.0));
        let own = self.sessions.get(client).filter(|it| it.expiry > 0).map(|it| it.epoch);
        other.map(|it| it.epoch).max(own).unwrap_or(0)
    }

    /// Returns the epoch before which all of a client's sessions have ended.
    fn ended_before(&self, client: ClientKey) -> Stamp {
        let ended = self.replicas.peek(client).filter(|it| it.summary.phase == Phase::Ended);
        let presences = self.fleet.remotes.range(at_any_agent(client)).map(|(_, it)| &it.presence);
        let clean_starts = presences.filter(|it| !it.resumes).map(|it| it.connection);
        let transient = self.sessions.get(client).filter(|it| it.expiry == 0).map(|it| it.epoch);
        clean_starts
            .chain(transient)
            .chain(ended.map(|it| it.summary.owner.epoch))
            .max()
            .unwrap_or(0)
    }

    /// Ends the connection of a client that connects at another agent, and answers that agent.
    ///
    /// The will is treated as in a local takeover. It counts as the connection's last message, so
    /// the new connection's messages wait for it.
    pub(crate) fn on_remote_connect(
        &mut self,
        client: ClientKey,
        wanted: Range<Stamp>,
        is_clean: bool,
    ) -> SessionCopy {
        self.replication.newcomers.insert(client);
        let was_current =
            self.sessions.get(client).is_some_and(|it| it.standing == Standing::Current);
        if let Some(session) = self.sessions.get_mut(client).filter(|it| it.epoch < wanted.end) {
            if is_clean || session.will_delay.min(session.expiry) == 0 {
                if session.link.is_some() {
                    session.last_alive = self.clock.ago(0);
                }
                let author = Author { client, connection: session.connected };
                self.publish_will(client, Some(author));
            }
            self.yield_session(client);
        }
        // The new agent and its region wait for the client's last message, also if it is not for
        // them.
        if self.order.publishers.last_message(client).is_some() {
            self.seal_batch();
            self.outbox.flush_feeds();
        }
        let start = if is_clean { wanted.end } else { wanted.start };
        let mut copy = self.copy_session(client, start..wanted.end);
        copy.is_current = was_current && !copy.records.is_empty();
        copy.context.agents = Some(self.agents_digest());
        copy
    }

    /// Answers another agent's request for a client's session. If a copy is returned, the client is
    /// disconnected so that it cannot change the session further.
    pub(crate) fn copy_session(&mut self, client: ClientKey, wanted: Range<Stamp>) -> SessionCopy {
        let (latest, ended) = (self.latest_copy(client), self.ended_before(client));
        let mut copy = SessionCopy { latest, ended, ..SessionCopy::default() };
        self.clock.observe(wanted.end);
        let session = self.sessions.get(client);
        if let Some(session) = session.filter(|it| it.expiry > 0 && wanted.contains(&it.epoch)) {
            copy.is_current = session.standing == Standing::Current;
            self.absorb_shared_messages(client);
            self.yield_session(client);
            self.spill_for_copy(client);
            let checkpoint = self.checkpoint();
            self.announce(client, &checkpoint);
            if let Some(session) = self.sessions.get_mut(client) {
                session.set_standing(Standing::Copied);
            }
            copy.records = self.export(client);
        }
        copy.context.replica = self.replicas.page_of(client, &self.clock);
        copy.context.last_message = self.order.publishers.last_message(client);
        copy
    }

    /// Disconnects a client that is connecting at another agent, or has done so.
    pub(super) fn yield_session(&mut self, client: ClientKey) {
        let Some(session) = self.sessions.get_mut(client) else { return };
        if session.standing == Standing::Current {
            session.standing = Standing::Unverified;
        }
        if session.expiry == 0 {
            self.drop_copy(client);
        } else if session.link.is_some() {
            // The will is delayed rather than dropped, because the new connection may still fail.
            session.will_delay = session.will_delay.max(WILL_DELAY);
            self.close(client, Refusal::TakenOver, 0);
        }
    }

    /// Takes the latest session that is here, in the `answers` or in a replica. Returns `false` if
    /// another attempt may find more of it. `login` must have the client's own rights.
    pub(crate) fn finish_search(
        &mut self,
        Search { client, mut epoch, mut failed, asked_digest, .. }: Search,
        login: &Connect,
        mut answers: Vec<Answer<'_>>,
        is_last_attempt: bool,
    ) -> bool {
        let mut has_other_agents = false;
        for Answer { copy, .. } in &mut answers {
            let Context { replica, last_message, agents } = std::mem::take(&mut copy.context);
            self.receive_replicas(replica);
            if let Some(message) = last_message {
                self.order.publishers.note_last(client, message, &self.clock);
            }
            has_other_agents |= agents.is_some_and(|it| it != asked_digest);
        }
        let ended =
            answers.iter().map(|it| it.copy.ended).fold(self.ended_before(client), Stamp::max);
        let latest =
            answers.iter().map(|it| it.copy.latest).fold(self.latest_copy(client), Stamp::max);
        // The next connection must outrank what the answers have shown.
        self.order.stamp_floors.insert(client, latest.max(ended));
        // An agent that has only stalled may have later messages of the client, and a copy that is
        // newer than its replica.
        let may_answer = self.awaits_answers(&failed);
        if login.clean_start {
            failed.retain(|agent| !self.has_finished(*agent));
        }
        let is_undecided = has_other_agents && self.is_joining()
            || may_answer
                && !answers.iter().any(|it| it.copy.is_current)
                && self.may_have_client_at(client, &failed);
        if login.clean_start {
            return !is_undecided || is_last_attempt;
        } else if self.sessions.get(client).is_some_and(|it| it.epoch < ended) {
            self.drop_copy(client);
        }
        let own = self.sessions.get(client).map(|it| (it.epoch, it.standing));
        let replica = self.replica(client).filter(|it| it.summary.owner.epoch >= ended);
        let is_replaced = |copy: &SessionCopy| {
            let mut later = replica.iter().filter(|it| copy.epoch() < Some(it.summary.owner.epoch));
            later.any(|it| copy.created() != Some(it.summary.stamps.created))
        };
        let best = answers.into_iter().max_by_key(|it| it.copy.epoch()).filter(
            |Answer { copy, .. }| {
                copy.epoch() > own.map(|it| it.0)
                    && copy.epoch() >= Some(ended)
                    && !is_replaced(copy)
            },
        );
        let found = best.as_ref().and_then(|it| it.copy.epoch()).or_else(|| Some(own?.0));
        let owner = replica.as_ref().map(|it| it.summary.owner);
        let is_lent = best.is_none() && own.is_some_and(|it| it.1 == Standing::Lent);
        let is_stale = is_lent || found < owner.map(|it| it.epoch);
        // Going on without the latest copy repeats messages, so it is awaited while it may come.
        let may_come = is_undecided
            || found.unwrap_or(0) < latest && latest >= ended
            || best.is_none() && (is_stale || own.is_none()) && self.awaits_replicas()
            || is_lent && self.is_starting();
        if may_come && !is_last_attempt {
            return false;
        }
        epoch = epoch.max(owner.map_or(0, |it| it.epoch.saturating_add(1)));
        let has_arrived = match (best, replica) {
            (Some(best), _) => self.import(client, epoch, best),
            (None, Some(replica)) if own.is_none() && replica.is_rebuildable() => {
                self.rebuild(client, epoch, login, replica);
                true
            }
            _ => {
                let session = self.sessions.get_mut(client).filter(|it| it.link.is_none());
                if let Some(it) = session {
                    it.epoch = it.epoch.max(epoch);
                }
                self.reconcile([client]);
                true
            }
        };
        if has_arrived && is_stale {
            self.recover(client, owner.map_or(self.agent, |it| it.run.0));
        }
        has_arrived || is_last_attempt
    }

    /// Replaces the local copy of a client's session with the one in `answer`, unless the local one
    /// is later. Returns whether an up-to-date copy is now here.
    pub(crate) fn import(
        &mut self,
        client: ClientKey,
        epoch: Stamp,
        Answer { copy, may_publish }: Answer<'_>,
    ) -> bool {
        let own = self.sessions.get(client).map(|it| (it.epoch, it.stamps.connected));
        if own.map(|it| it.0) >= copy.epoch() {
            return own.is_some();
        }
        let Some((mut session, since_ms)) = self.load_copy(client, copy.records) else {
            return false;
        };
        let mut is_genuine = self.verifier(may_publish);
        let mut gaps = BTreeSet::new();
        session.queue.retain(|held| is_genuine(held, &mut gaps));
        drop(is_genuine);
        let checkpoint = self.checkpoint();
        self.announce(client, &checkpoint);
        self.discard_copy(client, own.is_some_and(|it| it.1 < session.stamps.connected));
        self.arrive(client, epoch, session, since_ms);
        for agent in gaps {
            self.report_gap_soon(agent, None);
        }
        self.repeat_loss_notices(client);
        true
    }

    /// Creates a session from its replica.
    fn rebuild(&mut self, client: ClientKey, epoch: Stamp, login: &Connect, replica: Replica) {
        let mut session = self.new_session(login.user.as_deref());
        (session.info.id, session.info.user) = (login.id.clone(), login.user.clone());
        (session.rights, session.ahead) = (login.rights.clone(), replica.positions());
        let Replica { summary, filters, .. } = replica;
        (session.stamps, session.expiry) = (summary.stamps, summary.expiry);
        session.filters = Arc::unwrap_or_clone(filters);
        session.owed_since_ms = summary.owed_since_ms;
        if summary.progress.has_local_messages {
            self.report_gap_soon(summary.owner.run.0, None);
        }
        let open = session.queue.resume(summary.progress);
        session.lag = Some(Lag::new(LagRecord { open, ..LagRecord::default() }, i64::MIN));
        self.arrive(client, epoch, session, summary.streams_since_ms);
    }

    /// Prepares a session whose latest copy, at `agent`, is out of reach. That copy may have had
    /// messages and subscriptions of which nobody else knows.
    fn recover(&mut self, client: ClientKey, agent: AgentId) {
        let Some(session) = self.sessions.get_mut(client) else { return };
        session.was_restored = true;
        session.queue.abandon_packet_ids();
        self.report_gap_to(client, agent);
    }

    /// Returns the check of a queued message from another agent against the access rules. It fails
    /// if that agent may not publish it, unless the cache confirms it, and then adds a gap.
    pub(super) fn verifier<'a>(
        &'a self,
        may_publish: &'a dyn Fn(&str) -> bool,
    ) -> impl FnMut(&Held, &mut BTreeSet<AgentId>) -> bool {
        let mut batch = BTreeMap::new();
        let mut find = move |(run, sequence): MessageId| {
            if !batch.contains_key(&(run, sequence)) {
                let messages = self.cache.delivered(run, sequence).next()?.messages().into_iter();
                batch = messages.map(|it| ((run, it.sequence), it.envelope.message)).collect();
            }
            batch.get(&(run, sequence)).cloned()
        };
        move |Held { message, id, .. }, gaps| {
            let is_genuine = may_publish(&message.topic)
                || topic::is_reserved(&message.topic)
                || self.retained.get(&message.topic).is_some_and(|it| it.message == *message)
                || id.and_then(&mut find).as_ref() == Some(message);
            if !is_genuine {
                gaps.insert(id.map_or(self.agent, |(run, _)| run.0));
            }
            is_genuine && self.rules.may_subscribe(&message.topic)
        }
    }

    /// Installs a session from another agent, which is owed the streams in which it has no position
    /// from `streams_since_ms` on.
    fn arrive(
        &mut self,
        client: ClientKey,
        epoch: Stamp,
        mut session: Box<Session>,
        streams_since_ms: i64,
    ) {
        session.epoch = epoch;
        session.set_standing(Standing::Unverified);
        self.begin_lag(&mut session, streams_since_ms);
        let passed = session.ahead.clone();
        self.install(client, session);
        self.read_on(client);
        self.check_order(client, passed);
        self.reconcile([client]);
        self.bound_queues();
    }

    /// Returns the sessions that have arrived. The host starts their shared subscriptions, saves
    /// them, and then calls [`Self::settle_arrival`].
    pub(crate) fn arrivals(&self) -> Vec<Arrival> {
        self.sessions.arrivals().collect()
    }

    pub(crate) fn has_arrivals(&self) -> bool {
        self.sessions.arrivals().next().is_some()
    }

    /// Lets the previous owner drop its copy.
    pub(crate) fn settle_arrival(&mut self, arrival: Arrival) {
        self.sessions.settle(arrival);
    }

    /// Whether a session is here with all of its queue.
    pub(crate) fn has_whole_session(&self, client: ClientKey) -> bool {
        self.sessions.get(client).is_some_and(|it| !it.queue.has_remote_chunks())
    }

    /// Takes the sessions to fetch back from the agents that they were handed to.
    pub(crate) fn take_returns(&mut self) -> Vec<(ClientKey, Owner)> {
        std::mem::take(&mut self.replication.returns).into_iter().collect()
    }

    /// Lists the persistent MQTT sessions to hand over at shutdown: those with no newer copy at
    /// another agent, most recently connected first.
    pub(crate) fn sessions_to_hand_over(&self) -> Vec<(ClientKey, Stamp)> {
        let is_taken = |client: ClientKey, it: &Session| {
            self.latest_copy(client) > it.epoch
                && self.replicas.peek(client).is_some_and(|it| it.summary.phase != Phase::Arriving)
        };
        let mut sessions: Vec<_> = self.sessions.iter().collect();
        sessions.retain(|(client, it)| it.expiry > 0 && !is_taken(*client, it));
        sessions.sort_by_key(|(_, it)| std::cmp::Reverse(it.closed_ms));
        sessions.into_iter().map(|(client, it)| (client, it.epoch)).collect()
    }
}
