//! Copies a persistent session from one agent to another.
//!
//! The two agents are at different positions in each stream. The new one gives the session the
//! messages in between from its history, or skips them for it, so each is queued exactly once.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::State;
use super::index::Index;
use super::queue::{Held, Queued};
use super::sessions::Session;
use super::snapshot::pop_commit;
use crate::broker::calls::{Call, SessionCopy};
use crate::broker::records::Commit;
use crate::broker::wire::{AgentId, ClientKey, MessageId, Positions, RunId, Stamp};
use crate::broker::{Refusal, topic};

/// The minimum will delay in seconds for a connection closed because its session is moving, so that
/// the client has time to connect at the new agent.
const WILL_DELAY: u32 = 15;

/// A response to a request for a session copy, and a check of the topics that the access rules let
/// the responding agent publish on.
pub(crate) struct Answer<'a> {
    pub(crate) copy: SessionCopy,
    pub(crate) may_publish: &'a dyn Fn(&str) -> bool,
}

impl Session {
    /// Returns, for each broker's message stream, the sequence number from which this session
    /// misses no messages.
    fn start_positions(&self) -> Positions {
        self.subscribed_at.as_ref().unwrap_or(&self.ahead).clone()
    }

    /// Records `first` as the session's starting sequence number in a stream that its agent has
    /// just discovered.
    pub(super) fn on_stream_begun(&mut self, run: RunId, first: u64) {
        if let Some(positions) = self.subscribed_at.as_mut().filter(|_| first > 0) {
            positions.entry(run).or_insert(first);
            self.is_changed = true;
        }
    }
}

impl State {
    /// Begins the search for a reconnecting client's session: returns the agents to query, and the
    /// timestamp for the new local copy. Returns `None` if no other agent can have a newer copy.
    pub(crate) fn begin_search(&mut self, client: ClientKey) -> Option<(Vec<AgentId>, Stamp)> {
        // Ask all agents, not only those with a claim: a client can move faster than claims spread.
        let agents = self.callable_agents();
        let is_here = self.sessions.get(&client).is_some_and(|it| it.is_current);
        let is_alone = agents.is_empty() && self.other_copies(client).next().is_none();
        (!is_here && !is_alone && !self.is_stopping).then(|| (agents, self.next_connection(client)))
    }

    /// Builds the request for a client's session at other agents. It asks only for copies newer
    /// than the local one and older than `before`.
    pub(crate) fn copy_call(&self, client: ClientKey, before: Stamp) -> Call {
        let own = self.sessions.get(&client).map_or(0, |it| it.connection.saturating_add(1));
        Call::Copy(client, own..before)
    }

    /// Returns the newest connection timestamp among the copies of a client's session, here and at
    /// agents presumed reachable; 0 if there are none.
    fn latest_copy(&self, client: ClientKey) -> Stamp {
        let others =
            self.other_copies(client).filter(|(agent, it)| self.is_expected(it.run, *agent));
        let own = self.sessions.get(&client).filter(|it| it.expiry > 0).map(|it| it.connection);
        others.map(|(_, it)| it.connection).chain(own).max().unwrap_or(0)
    }

    /// Answers another agent's request for a client's session. If a copy is returned, the client is
    /// disconnected so that it cannot change the session further.
    pub(crate) fn copy_session(&mut self, client: ClientKey, wanted: Range<Stamp>) -> SessionCopy {
        let (latest, ended) = (self.latest_copy(client), self.ended_before(client));
        let mut copy = SessionCopy { latest, ended, ..SessionCopy::default() };
        self.clock.observe(wanted.end);
        let session = self.sessions.get(&client);
        if let Some(session) = session.filter(|it| it.expiry > 0 && wanted.contains(&it.connection))
        {
            copy.is_current = session.is_current;
            self.absorb_shared_messages(client);
            self.yield_session(client);
            copy.records = self.export(client);
        }
        copy
    }

    /// Marks an MQTT session as possibly moving to another agent, and disconnects its client from
    /// this one.
    pub(super) fn yield_session(&mut self, client: ClientKey) {
        let Some(session) = self.sessions.get_mut(&client) else { return };
        (session.is_current, session.is_copied) = (false, true);
        if session.expiry == 0 {
            self.drop_copy(client);
        } else if session.link.is_some() {
            // The client is reconnecting elsewhere, so it must not be reported as dead. The will is
            // delayed rather than dropped, because the new connection may still fail.
            session.will_delay = session.will_delay.max(WILL_DELAY);
            self.close(client, Refusal::TakenOver, 0);
        }
    }

    /// Completes the search for a client's session by adopting the newest copy, local or from
    /// `answers`, under the new timestamp `stamp`. Returns `false` if a retry is needed and this is
    /// not the last attempt.
    pub(crate) fn finish_search(
        &mut self,
        (client, stamp): (ClientKey, Stamp),
        answers: Vec<Answer<'_>>,
        is_last_attempt: bool,
    ) -> bool {
        let ended =
            answers.iter().fold(self.ended_before(client), |max, it| max.max(it.copy.ended));
        let latest =
            answers.iter().fold(self.latest_copy(client), |max, it| max.max(it.copy.latest));
        // Answers can arrive before the claims that they reflect. The next connection must outrank
        // them anyway, or a late claim would end it.
        self.stamp_floors.insert(client, latest.max(ended));
        if self.sessions.get(&client).is_some_and(|it| it.connection < ended) {
            self.drop_copy(client);
        }
        let own = self.sessions.get(&client).map(|it| it.connection);
        let best = answers.into_iter().max_by_key(|it| it.copy.connection());
        let best =
            best.filter(|it| it.copy.connection() > own && it.copy.connection() >= Some(ended));
        let found = best.as_ref().and_then(|it| it.copy.connection()).or(own);
        // A later copy exists but was not among the answers. Retry, since continuing an older copy
        // forks the session. The last attempt serves the client anyway, and leaves the fork to be
        // merged when the other copy is reachable.
        if found.unwrap_or(0) < latest && latest >= ended && !is_last_attempt {
            return false;
        }
        if let Some(best) = best {
            return self.import((client, stamp), best, is_last_attempt) || is_last_attempt;
        } else if let Some(session) = self.sessions.get_mut(&client).filter(|it| it.link.is_none())
        {
            session.connection = session.connection.max(stamp);
        }
        true
    }

    /// Replaces the local copy of a client's session with the one in `answer`, unless the local one
    /// is later. Returns whether an up-to-date copy is now here.
    pub(crate) fn import(
        &mut self,
        (client, stamp): (ClientKey, Stamp),
        answer: Answer<'_>,
        accepts_gaps: bool,
    ) -> bool {
        if self.sessions.get(&client).map(|it| it.connection) >= answer.copy.connection() {
            return self.sessions.contains_key(&client);
        }
        let Some((mut session, gaps)) = self.load_copy(client, answer) else { return false };
        // A later stamp does not imply that the copy has everything: the client may have continued
        // each copy separately. The local one is then merged in, instead of being discarded.
        let has_other =
            self.sessions.get(&client).is_some_and(|it| !session.lineage.covers(it.lineage));
        let is_early = has_other && !self.lags_behind(session.start_positions()).is_empty();
        // Give up before the local copy is touched, so that the caller can retry.
        if (is_early || !gaps.is_empty()) && !accepts_gaps {
            return false;
        }
        let other = has_other.then(|| self.copy_session(client, 0..Stamp::MAX));
        self.drop_copy(client);
        session.connection = stamp;
        self.install(client, session);
        if let Some(copy) = other {
            self.merge_session(client, Answer { copy, may_publish: &|_| true }, true);
        }
        gaps.into_iter().for_each(|agent| self.report_gap(agent, None));
        self.bound_queues();
        true
    }

    /// Rebuilds a session from another agent's copy and catches it up to the local stream
    /// positions. Also returns the agents whose messages it lacks.
    fn load_copy(
        &mut self,
        client: ClientKey,
        Answer { mut copy, may_publish }: Answer<'_>,
    ) -> Option<(Box<Session>, BTreeSet<AgentId>)> {
        let Commit { wall_ms, owed_age_ms, positions, .. } = pop_commit(&mut copy.records)?;
        let mut session = self.load(copy.records, wall_ms).remove(&client)?;
        // The session may itself be ahead of its previous agent, after an earlier move. The greater
        // position keeps it from being offered those messages twice.
        for position in &positions {
            let next = session.ahead.entry(position.run).or_default();
            *next = position.next.max(*next);
        }
        // The replay reads the history, which lacks this agent's latest messages until their batch
        // is sealed. They have been routed already, so the session would never get them.
        self.seal_batch();
        self.excuse_failed_fetches();
        let mut gaps = self.verify_queue(&mut session, may_publish);
        // The session also needs the messages of streams that neither agent has discovered yet.
        let since_ms = self.clock.before(owed_age_ms);
        self.owed_since_ms = self.owed_since_ms.min(since_ms);
        self.replay_history(&mut session, since_ms, &mut gaps);
        Some((session, gaps))
    }

    /// Enforces access rules on an imported session's queue: drops messages that the sending agent
    /// may not publish, unless the local history confirms them. Returns the agents whose messages
    /// must be reported as lost.
    fn verify_queue(
        &self,
        session: &mut Session,
        may_publish: &dyn Fn(&str) -> bool,
    ) -> BTreeSet<AgentId> {
        let (mut gaps, mut batch) = (BTreeSet::new(), BTreeMap::new());
        let mut find = |id: MessageId| {
            if !batch.contains_key(&id) {
                let messages = self.history.range(id.0, id.1).next()?.1.messages();
                batch = messages.map(|(sequence, it)| ((id.0, sequence), it.message)).collect();
            }
            batch.get(&id).cloned()
        };
        session.queue.retain(|Held { message, id, .. }| {
            let is_genuine = may_publish(&message.topic)
                || topic::is_reserved(&message.topic)
                || self.retained.get(&message.topic).is_some_and(|it| it.message == *message)
                || id.and_then(&mut find).as_ref() == Some(message);
            gaps.extend((!is_genuine).then(|| id.map_or(self.agent, |(run, _)| run.0)));
            is_genuine && self.rules.may_subscribe(&message.topic)
        });
        gaps
    }

    /// Catches up an imported session from the local history, by queueing the messages that this
    /// agent has already delivered but the session's previous agent had not.
    fn replay_history(
        &mut self,
        session: &mut Session,
        since_ms: i64,
        gaps: &mut BTreeSet<AgentId>,
    ) {
        // Keyed by arrival, so that the streams are interleaved as they were at this agent.
        let mut batches = BTreeMap::new();
        let is_subscribed = !session.filters.is_empty();
        for &run in self.streams.keys().filter(|_| is_subscribed) {
            let until = self.position(run);
            let (start, previous_ms) = match session.ahead.get(&run) {
                Some(next) => (*next, None),
                None => self.history.start_since(run, since_ms, until),
            };
            if !session.ahead.contains_key(&run) {
                session.on_stream_begun(run, start);
            }
            let (mut next, mut has_gap) = (start, previous_ms >= Some(since_ms));
            for (arrival, batch) in self.history.range(run, start).take_while(|_| start < until) {
                has_gap |= batch.first > std::mem::replace(&mut next, batch.end);
                batches.insert(*arrival, (batch.clone(), start..until));
            }
            gaps.extend((has_gap || next < until).then_some(run.0));
        }
        if batches.is_empty() {
            return;
        }
        let (index, mut matches) = (index_of(session), Vec::new());
        let mut shares = session.filters.clone();
        shares.retain(|filter, _| topic::split_share(filter).0.is_some());
        for (batch, range) in batches.into_values() {
            for (sequence, envelope) in batch.messages().filter(|it| range.contains(&it.0)) {
                let topic = &envelope.message.topic;
                index.find(topic, &mut matches);
                let id = (batch.run, sequence);
                if !self.rules.may_subscribe(topic)
                    || self.is_void(&envelope)
                    || self.orphans.skipped.contains_key(&id)
                {
                    continue;
                }
                let plain = (!matches.is_empty()).then(|| {
                    Queued::new(self.hold_once(&envelope, Some(id)), matches.iter().map(|it| it.1))
                });
                // Shared subscriptions normally get their messages as jobs. Replay only those for
                // which the publisher's agent made no job, since it did not know the group.
                let missed = shares.iter().filter(|it| batch.has_missed(it.0, sequence, topic));
                let missed = missed.map(|(_, options)| {
                    Queued::new(Held::new(&envelope, None, &self.account), [*options].into_iter())
                });
                for queued in missed.chain(plain) {
                    session.offer(
                        queued,
                        self.clock.wall_ms(),
                        &mut self.stats,
                        &mut self.problems,
                    );
                }
            }
        }
    }

    /// Returns the agents whose messages this broker has not yet delivered up to `positions`.
    /// Merging two sessions must wait for those messages, since the older session lacks them and
    /// the newer one would skip them.
    fn lags_behind(&mut self, positions: Positions) -> BTreeSet<AgentId> {
        self.seal_batch();
        let is_behind = |(run, next): &(RunId, u64)| {
            self.extend_stream(*run, *next).is_some_and(|stream| stream.next < Some(*next))
        };
        positions.into_iter().filter(is_behind).map(|(run, _)| run.0).collect()
    }

    /// Pops the next session to merge or take back. Returns its client, the agent that holds the
    /// copy, and the timestamp bound for requesting it.
    pub(crate) fn take_merge(&mut self) -> Option<(ClientKey, AgentId, Stamp)> {
        let (client, (agent, connection)) = self.merges.pop_first()?;
        Some((client, agent, connection.saturating_add(1)))
    }

    pub(crate) fn merge_or_take_back(
        &mut self,
        client: ClientKey,
        answer: Answer<'_>,
        accepts_gaps: bool,
    ) -> Option<()> {
        let connection = answer.copy.connection()?;
        let own = self.sessions.get_mut(&client)?;
        if !own.is_from_disk || connection < own.connection {
            return self.merge_session(client, answer, accepts_gaps);
        }
        // Of two copies with one stamp, the other one is taken.
        own.connection = own.connection.min(connection.saturating_sub(1));
        self.import((client, connection.saturating_add(1)), answer, accepts_gaps).then_some(())
    }

    /// Merges an MQTT session copy that was unreachable when its client reconnected into the
    /// client's current session, which began empty or from an older copy.
    pub(crate) fn merge_session(
        &mut self,
        client: ClientKey,
        answer: Answer<'_>,
        accepts_gaps: bool,
    ) -> Option<()> {
        let (other, mut gaps) = self.load_copy(client, answer)?;
        gaps.extend(self.lags_behind(self.sessions.get(&client)?.start_positions()));
        (gaps.is_empty() || accepts_gaps).then_some(())?;
        let Session { queue, filters, lineage, .. } = *other;
        let session = self.sessions.get_mut(&client).filter(|it| !it.lineage.covers(lineage))?;
        let (index, mut matches) = (index_of(session), Vec::new());
        // A branch that has subscribed since the fork, or has had a gap, may lack any message.
        let is_fork = lineage.created == session.lineage.created;
        let has_gap = session.was_restored && self.stats.gaps > 0;
        let may_lack_any = is_fork && (has_gap || !lineage.has_connection(session.last_subscribed));
        let mut queued = BTreeSet::new();
        session.queue.retain(|held| {
            queued.extend(held.id);
            true
        });
        // The position from which the local session has been offered the messages that match its
        // filters. `u64::MAX` assumes none were: a duplicate is better than a loss.
        let subscribed_at = |run: RunId| match &session.subscribed_at {
            _ if may_lack_any => u64::MAX,
            Some(positions) => positions.get(&run).copied().unwrap_or(0),
            None if lineage.parts().all(|it| session.lineage.created <= it) => 0,
            None => u64::MAX,
        };
        session.queue.prepend(queue, |held| {
            index.find(&held.message.topic, &mut matches);
            // Skip a message if the stream is yet to deliver it here, if it is queued already, or
            // if the local session was subscribed when it was delivered.
            let is_offered = held.id.is_some_and(|(run, sequence)| {
                self.streams.get(&run).and_then(|it| it.next) <= Some(sequence)
                    || queued.contains(&(run, sequence))
                    || !matches.is_empty() && sequence >= subscribed_at(run)
            });
            !is_offered && session.rights.may_receive(&held.message.topic)
        });
        session.lineage.absorb(lineage);
        session.wake();
        self.restore_subscriptions(client, filters);
        self.review(client);
        gaps.into_iter().for_each(|agent| self.report_gap(agent, None));
        self.bound_queues();
        Some(())
    }

    /// Lists the persistent MQTT sessions to hand over at shutdown: those with no newer copy at
    /// another agent, most recently connected first.
    pub(crate) fn sessions_to_hand_over(&self) -> Vec<(ClientKey, Stamp)> {
        let mut sessions: Vec<_> = self.sessions.iter().collect();
        sessions
            .retain(|(client, it)| it.expiry > 0 && self.latest_copy(**client) == it.connection);
        sessions.sort_by_key(|(_, it)| std::cmp::Reverse(it.closed_ms));
        sessions.into_iter().map(|(client, it)| (*client, it.connection)).collect()
    }
}

fn index_of(session: &Session) -> Index {
    let mut index = Index::new();
    session.filters.iter().for_each(|(filter, options)| index.insert(filter, 0, *options));
    index
}
