//! Fills the queue of an arriving session from the history.
//!
//! The session and this agent are at different positions in each stream. It gets the messages in
//! between from the history, or skips them when they come, so each is queued exactly once.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use super::State;
use super::history::Batch;
use super::index::Index;
use super::order::Publishers;
use super::queue::{Held, Queued};
use super::sessions::Session;
use crate::Connect;
use crate::protocol::calls::{Fetch, Page};
use crate::protocol::replica::{Progress, Replica};
use crate::protocol::topic;
use crate::protocol::wire::{AgentId, ClientKey, MessageId, RunId, Stamp};

/// A search for messages that this agent has passed, and no longer has or never had.
#[derive(Debug, Default)]
pub(super) struct Backfill {
    wanted: Option<Range<u64>>,
    is_running: bool,
    /// How many agents have been asked in vain for the messages before each position.
    failures: BTreeMap<u64, usize>,
}

impl Session {
    /// Applies the change that a merge has made to the session's progress.
    pub(super) fn skip_acknowledged(&mut self, before: &Progress, after: &Progress) {
        for (run, next) in &after.ahead {
            self.ahead.entry(*run).and_modify(|it| *it = *next.max(it)).or_insert(*next);
        }
        let is_done = |(run, sequence): MessageId| after.ahead.get(&run) > Some(&sequence);
        self.queue.retain(|it| it.message.qos == 0 || !it.id.is_some_and(is_done));
        self.queue.reopen(after.open.iter().filter(|it| !before.open.contains(it)));
        self.wake();
    }
}

impl State {
    /// Creates a session from its replica. Returns `false` while parts of the history are fetched.
    pub(super) fn rebuild(
        &mut self,
        (client, epoch): (ClientKey, Stamp),
        login: &Connect,
        replica: Replica,
        accepts_gaps: bool,
    ) -> bool {
        let mut session = self.new_session(login.user.as_deref());
        (session.info.id, session.info.user) = (login.id.clone(), login.user.clone());
        (session.rights, session.ahead) = (login.rights.clone(), replica.positions());
        let Replica { summary, filters, .. } = replica;
        (session.stamps, session.expiry) = (summary.stamps, summary.expiry);
        session.filters = Arc::unwrap_or_clone(filters);
        session.owed_since_ms = summary.owed_since_ms;
        let lost = summary.progress.has_local_messages.then_some(summary.owner.run.0);
        let mut gaps = lost.into_iter().collect();
        if !self.replay_history(
            (client, summary.streams_since_ms),
            &mut session,
            accepts_gaps,
            &mut gaps,
        ) {
            return false;
        }
        session.queue.resume(summary.progress);
        self.arrive((client, epoch), session, gaps);
        true
    }

    /// Prepares a session whose latest copy, at `agent`, is out of reach. That copy may have had
    /// messages and subscriptions of which nobody else knows.
    pub(super) fn recover(&mut self, client: ClientKey, agent: AgentId) {
        let Some(session) = self.sessions.get_mut(&client) else { return };
        session.was_restored = true;
        session.queue.abandon_packet_ids();
        self.report_gap_to(client, agent);
    }

    /// Enforces access rules on an imported session's queue: drops messages that the sending agent
    /// may not publish, unless the local history confirms them. Returns the agents whose messages
    /// must be reported as lost.
    pub(super) fn verify_queue(
        &self,
        session: &mut Session,
        may_publish: &dyn Fn(&str) -> bool,
    ) -> BTreeSet<AgentId> {
        let (mut gaps, mut batch) = (BTreeSet::new(), BTreeMap::new());
        let mut find = |id: MessageId| {
            if !batch.contains_key(&id) {
                let messages = self.history.range(id.0, id.1).next()?.messages();
                batch = messages.map(|(sequence, it, _)| ((id.0, sequence), it.message)).collect();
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

    /// Queues the messages that this agent has delivered and the session has not had, and adds the
    /// agents whose messages are missing to `gaps`. Returns `false` if those may still be fetched.
    pub(super) fn replay_history(
        &mut self,
        (client, streams_since_ms): (ClientKey, i64),
        session: &mut Session,
        accepts_gaps: bool,
        gaps: &mut BTreeSet<AgentId>,
    ) -> bool {
        // This agent's latest messages are routed, but enter the history only with their batch.
        self.seal_batch();
        self.excuse_failed_fetches();
        // The session also needs the messages of streams that neither agent has discovered yet.
        let since_ms = session.owed_since_ms.max(streams_since_ms);
        self.owed_since_ms = self.owed_since_ms.min(since_ms);
        let (mut batches, mut holes, mut order) = (BTreeMap::new(), Vec::new(), (0, 0));
        for &run in self.streams.keys().filter(|_| !session.filters.is_empty()) {
            let until = self.position(run);
            let (start, previous_ms) = match session.ahead.get(&run) {
                Some(next) => (*next, None),
                None => self.history.start_since(run, since_ms, until),
            };
            let (mut next, mut hole) = (start, None);
            for batch in self.history.range(run, start).take_while(|it| start.max(it.first) < until)
            {
                hole = hole.or_else(|| (next < batch.first).then_some(next..batch.first));
                next = batch.end;
                // Stamps put causes first. An agent's runs keep their order, despite its clock.
                order = (run.0, batch.stamp.max(if order.0 == run.0 { order.1 } else { 0 }));
                batches.insert((order.1, run, batch.first), (batch.clone(), start..until));
            }
            let hole = hole.or_else(|| (next < until).then_some(next..until));
            let hole = hole.or_else(|| (previous_ms >= Some(since_ms)).then_some(0..start));
            holes.extend(hole.map(|it| (run, it)));
        }
        gaps.extend(holes.iter().map(|(run, _)| run.0));
        holes.retain(|(run, hole)| self.want_backfill(*run, hole.clone()));
        let is_complete = holes.is_empty() || accepts_gaps;
        if is_complete {
            self.replay(client, session, batches.into_values(), gaps);
        }
        is_complete
    }

    fn replay(
        &mut self,
        client: ClientKey,
        session: &mut Session,
        batches: impl Iterator<Item = (Batch, Range<u64>)>,
        gaps: &mut BTreeSet<AgentId>,
    ) {
        let (mut index, mut matches, mut replayed) =
            (Index::new(), Vec::new(), Publishers::default());
        session.filters.iter().for_each(|(filter, options)| index.insert(filter, 0, *options));
        let mut shares = session.filters.clone();
        shares.retain(|filter, _| topic::split_share(filter).0.is_some());
        let owed_since_ms = session.owed_since_ms;
        for (batch, range) in batches.filter(|(it, _)| it.published_ms >= owed_since_ms) {
            for (sequence, envelope, author) in batch.messages().filter(|it| range.contains(&it.0))
            {
                let (topic, id) = (&envelope.message.topic, (batch.run, sequence));
                if !self.rules.may_subscribe(topic)
                    || author.is_none() && self.is_void(&envelope)
                    || self.orphans.skipped.contains_key(&id)
                {
                    continue;
                }
                index.find(topic, &mut matches);
                matches
                    .retain(|it| !(it.1.no_local && author.is_some_and(|it| it.client == client)));
                if let Some(author) = author.filter(|_| !matches.is_empty())
                    && !replayed.admit(author, topic, id, &self.clock)
                {
                    gaps.insert(batch.run.0);
                    matches.clear();
                }
                let plain = (!matches.is_empty()).then(|| {
                    Queued::new(
                        self.hold_once(&envelope, (Some(id), author)),
                        matches.iter().map(|it| it.1),
                    )
                });
                // Shared subscriptions normally get their messages as jobs. Replay only those for
                // which the publisher's agent made no job, since it did not know the group.
                let missed = shares.iter().filter(|it| batch.has_missed(it.0, sequence, topic));
                let missed = missed.map(|(_, options)| {
                    Queued::new(Held::new(&envelope, None, &self.account), [*options].into_iter())
                });
                let wall_ms = self.clock.wall_ms();
                for queued in missed.chain(plain) {
                    session.offer(queued, wall_ms, &mut self.stats, &mut self.problems);
                }
            }
        }
    }

    /// Asks for a part of a stream. Returns `false` once no agent has had it.
    fn want_backfill(&mut self, run: RunId, hole: Range<u64>) -> bool {
        let (holders, backfill) = (self.holders(run).len(), self.backfills.entry(run).or_default());
        let may_exist = backfill.failures.get(&hole.end).copied().unwrap_or(0) < holders;
        backfill.wanted = backfill.wanted.take().or_else(|| may_exist.then_some(hole));
        may_exist
    }

    /// Returns the calls for backfills that are due. The host must report the result of each.
    pub(crate) fn take_backfills(&mut self) -> Vec<(AgentId, Fetch)> {
        let runs: Vec<_> = self.backfills.keys().copied().collect();
        let call = |run: RunId| {
            let (holders, it) = (self.holders(run), self.backfills.get_mut(&run)?);
            let Range { start, end } = it.wanted.take().filter(|_| !it.is_running)?;
            let holder = *holders.get(it.failures.get(&end).copied().unwrap_or(0))?;
            it.is_running = true;
            Some((holder, Fetch { run, from: start, until: end, age_ms: None }))
        };
        runs.into_iter().filter_map(call).collect()
    }

    pub(crate) fn receive_backfill(
        &mut self,
        Fetch { run, from, until, .. }: Fetch,
        page: Option<Page>,
        may_publish: &dyn Fn(&str) -> bool,
    ) {
        let mut next = None;
        for (age_ms, bytes) in page.into_iter().flat_map(|it| it.batches) {
            let pending = self.parse_batch(run.0, bytes, age_ms, may_publish);
            if let Some(batch) = pending.filter(|it| it.is_allowed()).map(|it| it.batch)
                && (batch.run, batch.first < until, batch.end > from) == (run, true, true)
            {
                next = self.history.add_older(batch).or(next);
            }
        }
        let backfill = self.backfills.entry(run).or_default();
        backfill.is_running = false;
        match next {
            Some(next) => backfill.wanted = (next < until).then_some(next..until),
            None => *backfill.failures.entry(until).or_default() += 1,
        }
    }

    /// Frees the fetched parts of the history, unless more is on its way.
    pub(super) fn forget_backfills(&mut self) {
        if !self.backfills.values().any(|it| it.is_running || it.wanted.is_some()) {
            self.backfills.clear();
            self.history.forget_older();
        }
    }
}
