//! Converts persistent sessions to records and back, for the disk and for other agents.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Weak};

use bytes::Bytes;
use spinglass::gateway::Index;

use super::State;
use super::bookmarks::Place;
use super::cache::Batch;
use super::clock::Clock;
use super::lag::Lag;
use super::order::Author;
use super::queue::{Held, Numbering};
use super::sessions::{EXPIRY_MAX, Session, Standing};
use crate::protocol::calls::Position;
use crate::protocol::records::{Bookmark, Commit, Head, HeadExtension, Lineage, SessionRecord};
use crate::protocol::replica::Stamps;
use crate::protocol::wire::{self, ClientKey, Envelope, MessageId, Version};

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
    /// Weak references to the messages of recently loaded sessions, so that their queues share one
    /// copy of each.
    pub(super) loaded: BTreeMap<MessageId, Weak<Held>>,
}

/// Whether the file and the replica have yet to get a change.
#[derive(Debug, Clone, Copy)]
pub(super) struct Changed {
    for_file: bool,
    for_replica: bool,
}

impl Changed {
    pub(super) const ALL: Self = Self { for_file: true, for_replica: true };

    pub(super) const fn mark(&mut self) {
        *self = Self::ALL;
    }

    pub(super) const fn mark_for_file(&mut self) {
        self.for_file = true;
    }

    pub(super) const fn take_for_file(&mut self) -> bool {
        std::mem::replace(&mut self.for_file, false)
    }

    pub(super) const fn take_for_replica(&mut self) -> bool {
        std::mem::replace(&mut self.for_replica, false)
    }
}

impl Session {
    fn head_extension(&self, clock: &Clock) -> HeadExtension {
        let (stamps, is_copied) = (self.stamps, self.standing.is_copied());
        HeadExtension { stamps, is_copied, owed_age_ms: clock.age(self.owed_since_ms) }
    }

    /// Adds the records of all but its queue.
    fn write_head(&self, client: ClientKey, epoch_ms: u64, records: &mut Vec<SessionRecord>) {
        records.push(SessionRecord::Head(Box::new(Head {
            id: self.info.id.clone(),
            user: self.info.user.clone(),
            rights: self.rights.clone(),
            epoch: self.epoch,
            lineage: Lineage::covering(self.stamps.created, self.epoch),
            last_subscribed: (0, 0),
            expiry: self.expiry,
            closed_ms: self.link.is_none().then_some(epoch_ms + self.closed_ms),
            filters: self.all_filters(),
            ahead: self.ahead.clone(),
            subscribed_at: None,
            was_restored: self.was_restored,
        })));
        if let Some(lag) = &self.lag {
            records.push(SessionRecord::Lag(client, lag.record()));
        }
    }

    /// Copies the fields of a saved `Head` record into the session. Until the session is installed,
    /// `filters` also holds its shared subscriptions.
    fn apply(&mut self, head: Head, wall_ms: u64) {
        let closed_ms = head.closed_ms.unwrap_or(wall_ms);
        let elapsed = u32::try_from(wall_ms.saturating_sub(closed_ms) / 1000).unwrap_or(u32::MAX);
        self.expiry = head.expiry.min(EXPIRY_MAX).saturating_sub(elapsed);
        self.info.since = closed_ms as f64 / 1000.0;
        (self.info.id, self.info.user, self.rights) = (head.id, head.user, head.rights);
        (self.epoch, self.filters, self.ahead) = (head.epoch, head.filters, head.ahead);
        (self.was_restored, self.info.connected) = (head.was_restored, head.closed_ms.is_none());
        // An extension follows, except in files of 0.1.3.
        let (created, connected, subscribed) = (head.lineage.created, head.epoch, head.epoch);
        self.stamps = Stamps { created, connected, subscribed, unsubscribed: 0 };
        self.standing = Standing::Unverified;
        self.lag = None;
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
            ..Commit::default()
        }
    }

    /// Returns the records to save for persistent sessions and the bookmarks: the changes
    /// since the last call, or a full snapshot if `all` is set.
    pub(crate) fn take_unsaved_sessions(&mut self, all: bool) -> Vec<SessionRecord> {
        let (mut needs_positions, is_recovering) =
            (self.has_unretained_wills(), self.is_recovering());
        let (mut commit, saved) = (self.commit(), &mut self.saved);
        let pages = self.replication.unsaved.replace(Vec::new()).filter(|_| !all);
        commit.extension.replicas = pages.unwrap_or_else(|| {
            let replicas = self.replicas.snapshot((self.agent, self.run), &self.clock);
            Vec::from_iter((!replicas.rows.is_empty()).then_some(replicas))
        });
        if all {
            saved.numbers = saved.numbers.end + 1..saved.numbers.end + 1;
        }
        let mut records: Vec<_> = saved.ended.drain(..).map(SessionRecord::Ended).collect();
        for (client, session) in self.sessions.iter_mut() {
            let was_saved = std::mem::replace(&mut session.is_saved, session.expiry > 0);
            if !session.is_saved {
                if was_saved {
                    records.push(SessionRecord::Ended(client));
                }
                continue;
            } else if all || !was_saved {
                session.changed.mark_for_file();
                session.queue.mark_unsaved();
            }
            needs_positions = true;
            if session.changed.take_for_file() {
                session.write_head(client, self.clock.epoch_ms, &mut records);
                commit.extension.heads.push((client, session.head_extension(&self.clock)));
            }
            if session.queue.changed.take_for_file() {
                session.queue.write(client, Numbering::File(&mut saved.numbers), &mut records);
            }
        }
        for ((run, first), Place { index, published_ms }) in
            self.outbox.bookmarks.take_unsaved(all, is_recovering)
        {
            let wall_ms = self.clock.epoch_ms.saturating_add_signed(published_ms);
            records.push(SessionRecord::Bookmark(Bookmark { run, first, index, wall_ms }));
        }
        let positions = commit.positions.iter().fold(1, |sum, it| it.next.wrapping_add(sum));
        let has_advanced =
            (needs_positions || self.own.is_stopping) && positions != saved.positions;
        if has_advanced || !records.is_empty() || !commit.extension.replicas.is_empty() {
            saved.positions = positions;
            commit.extension.first_messages = self.order.publishers.take_unsaved(all);
            records.push(SessionRecord::Commit(commit));
        }
        records
    }

    /// Records whether this agent is able to persist MQTT sessions to disk.
    pub(crate) const fn set_durable(&mut self, is_durable: bool) {
        self.own.is_durable = is_durable;
    }

    /// Serializes a client's session into records for transfer to another agent.
    pub(super) fn export(&mut self, client: ClientKey) -> Vec<SessionRecord> {
        let mut commit = self.commit();
        let Some(session) = self.sessions.get_mut(client) else { return Vec::new() };
        commit.extension.heads.push((client, session.head_extension(&self.clock)));
        let mut records = Vec::new();
        session.write_head(client, self.clock.epoch_ms, &mut records);
        session.queue.write(client, Numbering::Copy(self.agent), &mut records);
        records.push(SessionRecord::Commit(commit));
        records
    }

    /// Restores the sessions, stream positions and bookmarks that were saved before the restart.
    /// `append` adds a batch to the history, and returns its index.
    pub(crate) fn restore_sessions(
        &mut self,
        mut records: Vec<SessionRecord>,
        append: &mut dyn FnMut(Bytes) -> Index,
    ) {
        let Some(commit) = last_commit(&mut records) else { return };
        // The fleet has not corrected this machine's clock yet, which may still be wrong or may
        // have been set. In doubt, messages and sessions are young, and much is owed.
        let mut downtimes = [
            self.clock.wall_ms().saturating_sub(commit.wall_ms),
            self.clock.machine_ms().saturating_sub(commit.machine_ms),
        ];
        downtimes.sort_unstable();
        let [downtime_ms, longest_ms] = downtimes;
        let wall_ms = commit.wall_ms.saturating_add(downtime_ms);
        for record in &mut records {
            if let SessionRecord::Commit(it) = record {
                self.order.publishers.inherit(std::mem::take(&mut it.extension.first_messages));
                for mut page in std::mem::take(&mut it.extension.replicas) {
                    for row in &mut page.rows {
                        row.summary.owed_since_ms = i64::MIN;
                    }
                    self.replicas.read(page, wall_ms.saturating_sub(it.wall_ms), &self.clock);
                }
            }
            if let SessionRecord::Bookmark(Bookmark { run, first, index, wall_ms: at }) = *record {
                let published_ms = self.clock.before(wall_ms.saturating_sub(at));
                self.outbox.bookmarks.insert((run, first), Place { index, published_ms });
            }
            let SessionRecord::Batch(agent, at, bytes) = record else { continue };
            let published_ms = self.clock.before(wall_ms.saturating_sub(*at));
            if let Some((batch, _)) = Batch::parse(*agent, bytes.clone(), published_ms) {
                self.import_batch(&batch, append);
            }
        }
        let mut sessions = self.load(records, wall_ms);
        sessions.retain(|_, session| session.expiry > 0);
        let needs_positions = !sessions.is_empty() || self.has_unretained_wills();
        if needs_positions {
            self.inbound.owed_since_ms =
                self.clock.before(commit.owed_age_ms.saturating_add(longest_ms));
        }
        for Position { run, next, age_ms } in commit.positions {
            if run.0 == self.agent {
                // The clock may have been set back, and runs must not share a stream.
                self.run = self.run.max(run.1.saturating_add(1));
            } else if !needs_positions {
                continue;
            }
            let published_ms = self.clock.before(age_ms.saturating_add(downtime_ms));
            self.inbound.streams.entry(run).or_default().advance(next, published_ms);
            self.cache.note_missing(run, published_ms);
        }
        for (client, mut session) in sessions {
            (session.was_restored, session.owed_since_ms) = (true, i64::MIN);
            if session.info.connected {
                session.queue.abandon_packet_ids();
            }
            self.install(client, session);
            self.reconcile([client]);
        }
    }

    /// Loads the copy of a session from another agent. Also returns from when on that agent wanted
    /// the messages of streams in which it has no position.
    pub(super) fn load_copy(
        &mut self,
        client: ClientKey,
        mut records: Vec<SessionRecord>,
    ) -> Option<(Box<Session>, i64)> {
        let Commit { wall_ms, owed_age_ms, positions, .. } = last_commit(&mut records)?;
        let mut session = self.load(records, wall_ms).remove(&client)?;
        // The session may itself be ahead of its previous agent, after an earlier move. The greater
        // position keeps it from being offered those messages twice.
        for position in &positions {
            let next = session.ahead.entry(position.run).or_default();
            *next = position.next.max(*next);
        }
        // A large copy may have been on its way for minutes.
        Some((session, self.clock.no_later_than(owed_age_ms, wall_ms)))
    }

    /// Rebuilds sessions from saved or transferred records. Their expiry is computed as of
    /// `wall_ms`, on the clock of the records' writer.
    fn load(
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
                    messages.insert(number, self.hold_saved(&envelope, id));
                }
                SessionRecord::Queue(change) => {
                    if let Some(session) = sessions.get_mut(&change.client) {
                        let attach = |chunk, user: &_| self.spool.attach(chunk, self.agent, user);
                        session.queue.apply(*change, &messages, self.retained.revision(), attach);
                    }
                }
                SessionRecord::Lag(client, record) => {
                    if let Some(session) = sessions.get_mut(&client) {
                        session.lag = Some(Lag::new(record, i64::MIN));
                    }
                }
                SessionRecord::Ended(client) => drop(sessions.remove(&client)),
                SessionRecord::Commit(commit) => {
                    for (client, it) in commit.extension.heads {
                        let Some(session) = sessions.get_mut(&client) else { continue };
                        session.stamps = it.stamps;
                        session.standing =
                            if it.is_copied { Standing::Lent } else { Standing::Unverified };
                        session.owed_since_ms =
                            self.clock.no_later_than(it.owed_age_ms, commit.wall_ms);
                    }
                }
                SessionRecord::Batch(..) | SessionRecord::Bookmark(_) => (),
            }
        }
        sessions
    }

    /// Returns the message of a record, whose version stands for its author.
    pub(super) fn hold_saved(&mut self, envelope: &Envelope, id: Option<MessageId>) -> Arc<Held> {
        let Version { client, connection, .. } = envelope.version;
        let author = (connection > 0).then_some(Author { client, connection });
        self.hold_once(envelope, id, author)
    }

    /// Returns a shared `Held` for a message, reusing one with the same id, so that sessions
    /// imported one by one still share their messages.
    pub(super) fn hold_once(
        &mut self,
        envelope: &Envelope,
        id: Option<MessageId>,
        author: Option<Author>,
    ) -> Arc<Held> {
        let known = id.and_then(|id| self.saved.loaded.get(&id)).and_then(Weak::upgrade);
        known.filter(|it| it.message == envelope.message && it.author == author).unwrap_or_else(
            || {
                let held = Held::with_author(envelope, id, author, self.sessions.memory());
                self.saved.loaded.extend(id.map(|id| (id, Arc::downgrade(&held))));
                held
            },
        )
    }

    /// Adds a session loaded from disk or another agent to the broker as disconnected, and restores
    /// its subscriptions.
    pub(super) fn install(&mut self, client: ClientKey, mut session: Box<Session>) {
        session.closed_ms = self.clock.ms;
        let filters = std::mem::take(&mut session.filters);
        if session.queue.has_remote_chunks() {
            self.spool.want(client);
        }
        self.sessions.insert(client, session);
        self.sessions.note_arrival(client);
        self.expect_positions(client);
        self.restore_subscriptions(client, filters);
        self.review(client);
    }

    /// Makes sure that the streams in which a session is ahead begin no later than its positions.
    pub(super) fn expect_positions(&mut self, client: ClientKey) {
        let Some(session) = self.sessions.get_mut(client) else { return };
        session.ahead.retain(|run, next| {
            self.inbound.streams.get(run).and_then(|it| it.next).unwrap_or(0) < *next
        });
        for (run, next) in session.ahead.clone() {
            if let Some(stream) = self.extend_stream(run, next) {
                stream.owed_from = Some(stream.owed_from.map_or(next, |it| it.min(next)));
            }
        }
    }
}

/// Drops the records of an interrupted write, and returns the commit before them.
fn last_commit(records: &mut Vec<SessionRecord>) -> Option<Commit> {
    while records.pop_if(|it| !matches!(it, SessionRecord::Commit(_))).is_some() {}
    let SessionRecord::Commit(commit) = records.last()? else { return None };
    let Commit { wall_ms, machine_ms, owed_age_ms, ref positions, .. } = *commit;
    Some(Commit {
        wall_ms,
        machine_ms,
        owed_age_ms,
        positions: positions.clone(),
        ..Commit::default()
    })
}
