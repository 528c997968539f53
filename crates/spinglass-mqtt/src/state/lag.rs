//! Lets a session read on from its own positions, when it is behind this agent.
//!
//! A session that arrives and this agent are at different positions in each stream. Where it is
//! ahead, it skips the messages when they come. Where it is behind, it *lags*: it takes no live
//! messages, and reads from the cache until it has caught up. So each message is queued exactly
//! once. [`backfills`](super::backfills) bring what the cache lacks.
//!
//! At first it lags in all streams, which it reads in the order of their stamps. It goes on without
//! the messages that only a lost agent has, and reads them when they turn up.

use std::collections::BTreeMap;
use std::ops::Range;

use super::State;
use super::backfills::Prospect;
use super::cache::Batch;
use super::index::Index;
use super::order::Publishers;
use super::queue::{Held, Queued};
use super::sessions::Session;
use crate::protocol::batch::Numbered;
use crate::protocol::levels::Levels;
use crate::protocol::records::LagRecord;
use crate::protocol::replica::{Open, Progress};
use crate::protocol::topic;
use crate::protocol::wire::{ClientKey, MessageId, Positions, RunId, Stamp};

/// The bytes of one stream that a session reads in one step.
const STEP_BYTES: usize = 4 << 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// It lags in all streams, also in those that appear.
    Merging,
    Reading,
    /// No reachable agent has its next message in any of its streams.
    Stuck,
}

#[derive(Debug)]
pub(super) struct Lag {
    stage: Stage,
    /// The next message in each stream in which the session lags.
    next: Positions,
    /// Deliveries that another agent has begun. They are resumed once their messages are read.
    open: Vec<Open>,
    /// Messages from before this time are no gap, in streams that the session did not know.
    since_ms: i64,
    /// The publishers of the messages that it has read.
    publishers: Publishers,
}

impl Lag {
    pub(super) fn new(LagRecord { next, open }: LagRecord, since_ms: i64) -> Box<Self> {
        let publishers = Publishers::default();
        Box::new(Self { stage: Stage::Merging, next, open, since_ms, publishers })
    }

    pub(super) fn record(&self) -> LagRecord {
        LagRecord { next: self.next.clone(), open: self.open.clone() }
    }

    pub(super) fn has_stream(&self, run: RunId) -> bool {
        self.next.contains_key(&run)
    }

    /// Begins to lag at a live message of a new stream, if it must. Returns whether it has.
    pub(super) fn include(&mut self, (run, sequence): MessageId) -> bool {
        let is_new = self.stage == Stage::Merging && !self.has_stream(run);
        if is_new {
            self.next.insert(run, sequence);
        }
        is_new
    }

    /// Skips the messages before these positions.
    pub(super) fn skip_to(&mut self, positions: &Positions) {
        for (run, next) in &mut self.next {
            *next = positions.get(run).map_or(*next, |other| (*next).max(*other));
        }
    }

    /// Adds what the session has yet to read to the progress of its queue.
    pub(super) fn hold_back(&self, progress: &mut Progress) {
        for (run, next) in &self.next {
            let first = progress.backlog.entry(*run).or_insert(*next);
            *first = (*first).min(*next);
            progress.ahead.remove(run);
        }
        progress.open.extend(&self.open);
    }
}

/// The batches that a session can read now.
#[derive(Debug, Default)]
struct Step {
    /// Each with the part that is owed, in the order in which they are read.
    batches: BTreeMap<(Stamp, RunId, u64), (Batch, Range<u64>)>,
    /// If more is about to come, batches with a later stamp must wait for it.
    horizon: Option<Stamp>,
}

impl State {
    /// Makes a session that has arrived with its positions in `ahead` read what this agent has
    /// delivered beyond them. It is owed the other streams from `streams_since_ms` on.
    pub(super) fn begin_lag(&mut self, session: &mut Session, streams_since_ms: i64) {
        // This agent's latest messages are routed, but enter the cache only with their batch.
        self.seal_batch();
        // The session also needs the messages of streams that neither agent has discovered yet.
        let since_ms = session.owed_since_ms.max(streams_since_ms);
        self.inbound.owed_since_ms = self.inbound.owed_since_ms.min(since_ms);
        let mut record = session.lag.take().map_or_default(|lag| lag.record());
        session.ahead.extend(&record.next);
        record.next.clone_from(&session.ahead);
        for &run in self.inbound.streams.keys() {
            record.next.entry(run).or_insert_with(|| {
                let (start, previous_ms) = self.start_since(run, since_ms);
                if previous_ms >= Some(since_ms) { 0 } else { start }
            });
        }
        session.lag = Some(Lag::new(record, since_ms));
    }

    /// Makes a session here read again from earlier positions.
    pub(super) fn rewind(&mut self, client: ClientKey, positions: Positions) {
        self.seal_batch();
        let Some(session) = self.sessions.get_mut(client) else { return };
        let mut record = session.lag.take().map_or_default(|lag| lag.record());
        for (run, first) in positions {
            let next = record.next.entry(run).or_insert(first);
            *next = (*next).min(first);
            // This agent may have yet to deliver some of them, which the session must not skip.
            session.ahead.insert(run, *next);
        }
        session.lag = Some(Lag::new(record, i64::MIN));
        session.changed.mark();
        self.expect_positions(client);
        self.read_on(client);
    }

    /// Lets the sessions that lag read on. Those that are stuck try only if `has_news`.
    pub(super) fn read_on_all(&mut self, has_news: bool) {
        for client in self.sessions.lagging() {
            if has_news || self.is_reading(client) {
                self.read_on(client);
            }
        }
    }

    /// Queues the next messages of a session that lags, and ends that where it has caught up.
    pub(super) fn read_on(&mut self, client: ClientKey) {
        self.seal_batch();
        let Some(mut session) = self.sessions.lend(client) else { return };
        if let Some(mut lag) = session.lag.take() {
            let before = lag.next.clone();
            let step = self.plan_step(&mut lag, &Levels::of_filters(session.all_filters().keys()));
            let is_whole = self.replay(client, &mut session, &mut lag, step);
            let is_read = |open: &mut Open| {
                let is_owed = |(run, it)| lag.next.get(&run).is_some_and(|next| *next <= it);
                !open.message.is_some_and(is_owed)
            };
            let mut read: Vec<_> = lag.open.extract_if(.., is_read).collect();
            if is_whole {
                lag.next.retain(|run, next| *next < self.position(*run));
                lag.stage = Stage::Stuck;
                // The messages of the other open deliveries are yet to come to this agent.
                let is_live =
                    |it: &mut Open| it.message.is_some_and(|id| !lag.next.contains_key(&id.0));
                read.extend(lag.open.extract_if(.., is_live));
            } else if lag.stage == Stage::Stuck {
                lag.stage = Stage::Reading;
            }
            if !read.is_empty() {
                session.queue.reopen(read.iter());
                session.wake();
            }
            if lag.next != before {
                session.changed.mark();
            }
            if !is_whole || !lag.next.is_empty() {
                session.lag = Some(lag);
            }
        }
        self.sessions.insert(client, session);
    }

    /// Finds the batches that a session can read now, asks for the next ones, and skips lost ones.
    fn plan_step(&mut self, lag: &mut Lag, levels: &Levels) -> Step {
        let (mut step, mut order) = (Step::default(), (0, 0));
        for (&run, next) in &mut lag.next {
            let until = self.position(run);
            if *levels == Levels::default() {
                *next = until.max(*next);
            }
            // Stamps put causes first. An agent's runs keep their order, despite its clock.
            order = (run.0, if order.0 == run.0 { order.1 } else { 0 });
            let (mut cursor, mut bytes, mut has_more) = (*next, 0, false);
            while cursor < until && !has_more {
                if let Some(batch) = self.cache.covering((run, cursor), levels) {
                    let end = batch.end.min(until);
                    order.1 = order.1.max(batch.stamp);
                    step.batches.insert((order.1, run, cursor), (batch.clone(), cursor..end));
                    bytes += batch.bytes.len();
                    cursor = end;
                    has_more = bytes >= STEP_BYTES && cursor < until;
                    continue;
                }
                let end = self.cache.next_covered((run, cursor), levels).unwrap_or(until);
                match self.want_backfill(run, cursor..end.min(until)) {
                    Prospect::Coming => has_more = true,
                    // Later messages of the same publishers would turn these into a gap.
                    Prospect::Unreachable if self.is_expected_back(run.0) => has_more = true,
                    Prospect::Unreachable => break,
                    // The batches before the hole are read first.
                    Prospect::LostUntil(_) if cursor > *next => has_more = true,
                    Prospect::LostUntil(end) => {
                        let later = self.cache.covering((run, end), levels);
                        if later.is_none_or(|it| it.published_ms >= lag.since_ms) {
                            self.report_gap_soon(run.0, None);
                        }
                        (cursor, *next) = (end, end);
                    }
                }
            }
            if has_more {
                step.horizon = Some(step.horizon.map_or(order.1, |it| it.min(order.1)));
            }
        }
        step
    }

    /// Offers the messages of a step to a session. Returns whether nothing more is about to come.
    fn replay(
        &mut self,
        client: ClientKey,
        session: &mut Session,
        lag: &mut Lag,
        step: Step,
    ) -> bool {
        let (mut index, mut matches) = (Index::default(), Vec::new());
        let mut shares = Vec::new();
        for (filter, options) in session.all_filters() {
            match topic::split_share(&filter).0 {
                Some(_) => shares.push((filter, options)),
                None => index.insert(&filter, 0, options),
            }
        }
        let (wall_ms, passed, mut seen) = (self.clock.wall_ms(), self.passed(session, lag), None);
        for ((stamp, run, _), (batch, range)) in step.batches {
            // The history keeps what a full queue has no room for.
            let has_room = session.queue.has_room(batch.bytes.len(), wall_ms)
                || session.queue.has_disk_room() && !self.is_spool_congested();
            if step.horizon.is_some_and(|it| stamp > it) || !has_room {
                return false;
            }
            lag.next.insert(run, range.end);
            if batch.published_ms < session.owed_since_ms {
                continue;
            }
            for message in batch.messages().into_iter().filter(|it| range.contains(&it.sequence)) {
                let Numbered { sequence, envelope, author } = message;
                let (topic, id) = (&envelope.message.topic, (run, sequence));
                if !self.rules.may_subscribe(topic)
                    || author.is_none() && self.is_void(&envelope)
                    || self.wills.orphans.is_skipped(id)
                {
                    continue;
                }
                index.find(topic, &mut matches);
                let is_own = author.is_some_and(|it| it.client == client);
                matches.retain(|(_, options)| !(options.no_local && is_own));
                if let Some(author) = author.filter(|_| !matches.is_empty()) {
                    // The session may have had a later connection's message, and not the latest's.
                    let latest = self.order.publishers.overtaker(author, topic, &self.clock);
                    let is_overtaken = latest.is_some_and(|(run, sequence)| {
                        let seen = seen.get_or_insert_with(|| self.seen_since(stamp, &passed));
                        passed.get(&run) > Some(&sequence)
                            || seen.overtaker(author, topic, &self.clock).is_some()
                    });
                    if is_overtaken || !lag.publishers.admit(author, topic, id, &self.clock) {
                        self.report_gap_soon(run.0, Some(1));
                        matches.clear();
                    }
                }
                // Shared subscriptions normally get their messages as jobs. Replay only those for
                // which the publisher's agent made no job, since it did not know the group.
                for (_, options) in
                    shares.iter().filter(|it| batch.has_missed(&it.0, sequence, topic))
                {
                    let held = Held::new(&envelope, None, self.sessions.memory());
                    let queued = Queued::new(held, [*options].into_iter());
                    session.offer(queued, wall_ms, &mut self.reports);
                }
                if !matches.is_empty() {
                    let held = self.hold_once(&envelope, Some(id), author);
                    let queued = Queued::new(held, matches.iter().map(|it| it.1));
                    session.offer(queued, wall_ms, &mut self.reports);
                }
            }
        }
        step.horizon.is_none()
    }

    /// The positions before which a session with this lag has been offered all messages.
    fn passed(&self, session: &Session, lag: &Lag) -> Positions {
        let mut passed = session.ahead.clone();
        if lag.stage != Stage::Merging {
            for &run in self.inbound.streams.keys() {
                let next = passed.entry(run).or_default();
                *next = self.position(run).max(*next);
            }
        }
        passed.extend(&lag.next);
        passed
    }

    /// Whether a session lags by messages that are about to come.
    pub(super) fn is_reading(&self, client: ClientKey) -> bool {
        let lag = self.sessions.get(client).and_then(|it| it.lag.as_ref());
        lag.is_some_and(|it| it.stage != Stage::Stuck)
    }
}
