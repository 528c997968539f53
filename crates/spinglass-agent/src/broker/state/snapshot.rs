//! Converts persistent sessions to records and back, for the disk and for other agents.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Weak};

use super::State;
use super::history::Batch;
use super::queue::{Held, Numbering};
use super::sessions::{EXPIRY_MAX, Session};
use crate::broker::calls::Position;
use crate::broker::records::{Commit, Head, SessionRecord};
use crate::broker::wire::{self, ClientKey, Envelope, MessageId};

/// Tracks what the sessions file already contains, beyond each session's own flags, so that a save
/// writes only changes.
#[derive(Debug, Default)]
pub(super) struct Saved {
    /// The range of numbers assigned to the messages already in the sessions file.
    numbers: Range<u64>,
    /// The sum of the stream positions at the last save, used to detect that any has advanced.
    positions: u64,
    /// The saved sessions that have ended since the last save.
    pub(super) ended: Vec<ClientKey>,
}

impl Session {
    fn head(&self, epoch_ms: u64) -> SessionRecord {
        let shares = self.shares.iter().map(|it| (Arc::clone(&it.filter), it.options));
        SessionRecord::Head(Box::new(Head {
            id: self.info.id.clone(),
            user: self.info.user.clone(),
            rights: self.rights.clone(),
            connection: self.connection,
            lineage: self.lineage,
            last_subscribed: self.last_subscribed,
            expiry: self.expiry,
            closed_ms: self.link.is_none().then_some(epoch_ms + self.closed_ms),
            filters: self.filters.clone().into_iter().chain(shares).collect(),
            ahead: self.ahead.clone(),
            subscribed_at: self.subscribed_at.clone(),
            was_restored: self.was_restored,
        }))
    }

    /// Copies the fields of a saved `Head` record into the session. Until the session is installed,
    /// `filters` also holds its shared subscriptions.
    fn apply(&mut self, head: Head, wall_ms: u64) {
        let closed_ms = head.closed_ms.unwrap_or(wall_ms);
        let elapsed = u32::try_from(wall_ms.saturating_sub(closed_ms) / 1000).unwrap_or(u32::MAX);
        self.expiry = head.expiry.min(EXPIRY_MAX).saturating_sub(elapsed);
        self.info.since = closed_ms as f64 / 1000.0;
        (self.info.id, self.info.user, self.rights) = (head.id, head.user, head.rights);
        (self.connection, self.lineage, self.filters) =
            (head.connection, head.lineage, head.filters);
        (self.ahead, self.subscribed_at) = (head.ahead, head.subscribed_at);
        (self.was_restored, self.last_subscribed) = (head.was_restored, head.last_subscribed);
    }
}

impl State {
    fn commit(&mut self) -> Commit {
        let (wall_ms, owed_age_ms) = (self.clock.wall_ms(), self.owed_age_ms());
        Commit {
            wall_ms,
            machine_ms: self.clock.machine_ms(),
            owed_age_ms,
            positions: self.positions(),
        }
    }

    /// Returns the records to save for persistent sessions and the message history: the changes
    /// since the last call, or a full snapshot if `all` is set.
    pub(crate) fn take_unsaved_sessions(&mut self, all: bool) -> Vec<SessionRecord> {
        let mut needs_positions = self.has_unretained_wills();
        let (commit, saved) = (self.commit(), &mut self.saved);
        if all {
            saved.numbers = saved.numbers.end + 1..saved.numbers.end + 1;
        }
        let mut records: Vec<_> = saved.ended.drain(..).map(SessionRecord::Ended).collect();
        for (client, session) in &mut self.sessions {
            let was_saved = std::mem::replace(&mut session.is_saved, session.expiry > 0);
            if !session.is_saved {
                records.extend(was_saved.then_some(SessionRecord::Ended(*client)));
                continue;
            } else if all || !was_saved {
                session.is_changed = true;
                session.queue.mark_unsaved();
            }
            needs_positions = true;
            if std::mem::take(&mut session.is_changed) {
                records.push(session.head(self.clock.epoch_ms));
            }
            if session.queue.is_changed {
                session.queue.write(*client, Numbering::File(&mut saved.numbers), &mut records);
            }
        }
        records.extend(self.history.take_unsaved(all).map(|batch| {
            let wall_ms = self.clock.epoch_ms.saturating_add_signed(batch.published_ms);
            SessionRecord::Batch(batch.run.0, wall_ms, batch.bytes.clone())
        }));
        let positions = commit.positions.iter().fold(1, |sum, it| it.next.wrapping_add(sum));
        let has_advanced = (needs_positions || self.is_stopping) && positions != saved.positions;
        if has_advanced || !records.is_empty() {
            saved.positions = positions;
            records.push(SessionRecord::Commit(commit));
        }
        records
    }

    /// Records whether this agent is able to persist MQTT sessions to disk.
    pub(crate) const fn set_durable(&mut self, is_durable: bool) {
        self.is_durable = is_durable;
    }

    /// Serializes a client's session into records for transfer to another agent.
    pub(super) fn export(&mut self, client: ClientKey) -> Vec<SessionRecord> {
        let commit = self.commit();
        let Some(session) = self.sessions.get_mut(&client) else { return Vec::new() };
        let mut records = vec![session.head(self.clock.epoch_ms)];
        session.queue.write(client, Numbering::Copy, &mut records);
        records.push(SessionRecord::Commit(commit));
        records
    }

    /// Restores the sessions, stream positions and message history that were saved before the
    /// restart.
    pub(crate) fn restore_sessions(&mut self, mut records: Vec<SessionRecord>) {
        let Some(commit) = pop_commit(&mut records) else { return };
        // The fleet has not corrected this machine's clock yet, which may still be wrong or may
        // have been set. In doubt, messages and sessions are young, and much is owed.
        let mut downtimes = [
            self.clock.wall_ms().saturating_sub(commit.wall_ms),
            self.clock.machine_ms().saturating_sub(commit.machine_ms),
        ];
        downtimes.sort_unstable();
        let [downtime_ms, longest_ms] = downtimes;
        let wall_ms = commit.wall_ms.saturating_add(downtime_ms);
        for record in &records {
            let SessionRecord::Batch(agent, at, bytes) = record else { continue };
            let published_ms = self.clock.before(wall_ms.saturating_sub(*at));
            if let Some((batch, _)) = Batch::parse(*agent, bytes.clone(), published_ms) {
                self.history.missing_ms.entry(batch.run).or_insert(published_ms);
                self.history.add(batch);
            }
        }
        let mut sessions = self.load(records, wall_ms);
        sessions.retain(|_, session| session.expiry > 0);
        let needs_positions = !sessions.is_empty() || self.has_unretained_wills();
        if needs_positions {
            self.owed_since_ms = self.clock.before(commit.owed_age_ms.saturating_add(longest_ms));
        }
        for Position { run, next, age_ms } in commit.positions {
            if run.0 == self.agent {
                // The clock may have been set back, and runs must not share a stream.
                self.run = self.run.max(run.1.saturating_add(1));
            } else if !needs_positions {
                continue;
            }
            let published_ms = self.clock.before(age_ms.saturating_add(downtime_ms));
            self.streams.entry(run).or_default().advance(next, published_ms);
            self.history.missing_ms.entry(run).or_insert(published_ms);
        }
        for (client, mut session) in sessions {
            (session.was_restored, session.is_from_disk) = (true, true);
            self.install(client, session);
        }
    }

    /// Rebuilds sessions from saved or transferred records. Their expiry is computed as of
    /// `wall_ms`, on the clock of the records' writer.
    pub(super) fn load(
        &mut self,
        records: Vec<SessionRecord>,
        wall_ms: u64,
    ) -> BTreeMap<ClientKey, Box<Session>> {
        let (mut sessions, mut messages) = (BTreeMap::new(), BTreeMap::new());
        for record in records {
            match record {
                SessionRecord::Head(head) => {
                    let user = head.user.as_deref();
                    let session = sessions.entry(wire::client_key(user, &head.id));
                    session.or_insert_with(|| self.new_session(user)).apply(*head, wall_ms);
                }
                SessionRecord::Message(number, id, envelope) => {
                    messages.insert(number, self.hold_once(&envelope, id));
                }
                SessionRecord::Queue(change) => {
                    if let Some(session) = sessions.get_mut(&change.client) {
                        session.queue.apply(*change, &messages, self.retained.revision);
                    }
                }
                SessionRecord::Ended(client) => drop(sessions.remove(&client)),
                SessionRecord::Batch(..) | SessionRecord::Commit(_) => (),
            }
        }
        sessions
    }

    /// Returns a shared `Held` for a message, reusing one with the same id, so that sessions
    /// imported one by one still share their messages.
    pub(super) fn hold_once(&mut self, envelope: &Envelope, id: Option<MessageId>) -> Arc<Held> {
        let known = id.and_then(|id| self.loaded.get(&id)).and_then(Weak::upgrade);
        known.filter(|it| it.message == envelope.message).unwrap_or_else(|| {
            let held = Held::new(envelope, id, &self.account);
            self.loaded.extend(id.map(|id| (id, Arc::downgrade(&held))));
            held
        })
    }

    /// Adds a session loaded from disk or another agent to the broker as disconnected, and restores
    /// its subscriptions.
    pub(super) fn install(&mut self, client: ClientKey, mut session: Box<Session>) {
        session.ahead.retain(|run, next| self.position(*run) < *next);
        for (run, next) in &session.ahead {
            if let Some(stream) = self.extend_stream(*run, *next) {
                stream.owed_from = Some(stream.owed_from.map_or(*next, |it| it.min(*next)));
            }
        }
        (session.closed_ms, session.created_ms) = (self.clock.ms, i64::MIN);
        session.may_have_copies = true;
        let filters = std::mem::take(&mut session.filters);
        self.sessions.insert(client, session);
        self.restore_subscriptions(client, filters);
        self.review(client);
        self.settle_claims(client);
    }
}

/// Pops and returns the last `Commit` record, discarding any records of an interrupted write that
/// follow it.
pub(super) fn pop_commit(records: &mut Vec<SessionRecord>) -> Option<Commit> {
    std::iter::from_fn(|| records.pop()).find_map(|record| match record {
        SessionRecord::Commit(commit) => Some(commit),
        _ => None,
    })
}
