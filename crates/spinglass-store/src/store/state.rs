//! The store's state machine: keys with values, and locks. Every replica applies the same commands.
//!
//! A *legacy* store behaves, and saves its state, exactly as in 0.1.1, whose logs must replay. It
//! is upgraded by a command once all its members support the extended commands.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use rpds::RedBlackTreeMapSync;
use spinglass_core::MemberId;

use super::codec;
use super::command::{Change, Changed, Extended, KeyChange};
use super::history::{ChangeLog, KeyEvents};
use super::identity::{Absorbed, Identity, StoreId};
use super::lease_length::{Lease, Renewal};
use super::locks::{Holder, Locks};
use super::signals::Signals;
use super::timers::{Tick, Timer, Timers};
use crate::ordered::{Applied, BadState, Position, StateMachine};

/// The longest key of the store, and the longest name of a lock, in bytes.
pub const KEY_BYTES_MAX: usize = 512;
/// The maximum size of one value in the store, in bytes.
pub const VALUE_BYTES_MAX: usize = 1 << 20;
/// The maximum total size of the store's keys and values, in bytes.
pub const STORE_BYTES_MAX: usize = 64 << 20;
/// The overhead, in bytes, that each entry counts toward size limits in addition to its key and
/// value.
pub(super) const ENTRY_BYTES: usize = 64;

/// A key's value in the store, with its revision and TTL.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// The bytes stored under the key.
    pub value: Bytes,
    /// The store revision at which the key was last set. It rises with each change of the key.
    pub revision: Position,
    /// The time to live (TTL) with which the key was set; `None` if it does not expire.
    pub lasts: Option<Duration>,
}

/// A persistent sorted map from keys to values: clones share all unchanged entries.
pub(super) type Entries = RedBlackTreeMapSync<String, Entry>;

/// Iterates over the entries whose keys begin with `prefix`, starting after the key `after`, if
/// given.
pub(super) fn with_prefix<'a>(
    entries: &'a Entries,
    prefix: &'a str,
    after: Option<&'a str>,
) -> impl Iterator<Item = (&'a String, &'a Entry)> {
    let from = after.map_or(Bound::Included(prefix), Bound::Excluded);
    let entries = entries.range::<str, _>((from, Bound::Unbounded));
    entries.take_while(move |(key, _)| key.starts_with(prefix))
}

/// The store's replicated state machine: keys, locks, expiry timers and the history for watches.
#[derive(Debug, Default)]
pub(super) struct State {
    pub(super) entries: Entries,
    pub(super) locks: Locks,
    /// The store's id and other store-wide metadata; `None` until it is upgraded from the legacy
    /// format.
    pub(super) identity: Option<Identity>,
    pub(super) timers: Timers,
    /// For each lock session, the lease time that remains beyond its current expiry timer. It must
    /// never affect a command's result, since snapshots do not hold it.
    pub(super) extensions: BTreeMap<u64, Duration>,
    pub(super) history: ChangeLog,
    /// The store revision of the last applied command.
    pub(super) applied: Position,
    /// The keys with a TTL, in a legacy store.
    pub(super) timed: BTreeSet<String>,
    /// The name of the lock that each session holds or waits for. Unused in a legacy store.
    sessions: BTreeMap<u64, String>,
    /// The current total size of all keys and values, including the overhead per entry.
    pub(super) bytes: usize,
    /// The members in the consensus group's latest membership view.
    pub(super) members: Vec<MemberId>,
    /// Whether a snapshot in the legacy format was just loaded, so that the store's revision is not
    /// yet known.
    lacks_revision: bool,
    signals: Arc<Signals>,
}

impl State {
    pub(super) fn legacy(signals: Arc<Signals>) -> Self {
        Self { signals, ..Self::default() }
    }

    /// Creates the initial state of a new store. If it replaces a lost store, it starts from any
    /// saved copy of that store, at a higher revision than that store can have reached.
    pub(super) fn founded(id: StoreId, lost: Option<Lost<'_>>, signals: Arc<Signals>) -> Self {
        let mut state = Self::legacy(signals);
        let mut identity = Identity::new(id);
        if let Some(Lost { id: former, revision, copy }) = lost {
            if let Some(copy) = copy {
                (state.entries, state.locks) = (copy.entries.clone(), copy.locks.clone());
                state.extensions.clone_from(&copy.extensions);
                identity.writes = copy.writes();
                identity.absorbed =
                    copy.identity.iter().flat_map(|it| &it.absorbed).copied().collect();
            } else {
                // Only a copy would name the stores that the lost one had replaced.
                identity.absorb(Absorbed::UNKNOWN);
            }
            let (has_ended, writes_kept, is_alarming) = (false, identity.writes, false);
            identity.absorb(Absorbed { id: former, has_ended, writes_kept, is_alarming });
            identity.base = Position::after_recoveries(revision.recoveries() + 1).0;
            identity.is_open = true;
            state.applied = Position(identity.base);
            state.history = ChangeLog::starting(state.applied);
        }
        state.upgrade(identity);
        state
    }

    /// Creates the initial state of a new store that continues where `copy` has ended.
    pub(super) fn resumed(
        id: StoreId,
        former: StoreId,
        copy: &Self,
        signals: Arc<Signals>,
    ) -> Self {
        let lost = Lost { id: former, revision: copy.highest(), copy: Some(copy) };
        let mut state = Self::founded(id, Some(lost), signals);
        // This is no recovery, of which a store can have only 65,535.
        state.applied = copy.highest();
        state.history = ChangeLog::starting(state.applied);
        if let Some(identity) = &mut state.identity {
            (identity.base, identity.is_open) = (state.applied.0, false);
        }
        for (timer, (_, duration_ms)) in &state.timers.pending.clone() {
            // A lock's holder may live on another machine, so only a key keeps its elapsed time.
            let left = copy.timers.time_left(timer).filter(|_| matches!(timer, Timer::Key(_)));
            let duration = left.unwrap_or_else(|| Duration::from_millis(*duration_ms));
            state.timers.arm(timer.clone(), state.applied.0, duration);
        }
        state
    }

    /// Applies the commands that follow this snapshot in a log.
    pub(super) fn replay(&mut self, commands: &[Applied]) {
        self.index();
        for Applied { at, from, command } in commands {
            self.apply(*at, *from, command);
        }
    }

    /// The store's write count, which helps decide which of two rival stores survives.
    pub(super) fn writes(&self) -> u64 {
        let content = self.entries.size() + self.locks.held.len() + self.locks.runs.len();
        self.identity.as_ref().map_or(content as u64, |identity| identity.writes)
    }

    /// The greatest revision or fencing token so far.
    pub(super) fn highest(&self) -> Position {
        self.applied.max(self.locks.fence)
    }

    /// Clones the persistent part of the state, without derived indexes or notifications.
    pub(super) fn copy(&self) -> Self {
        Self {
            entries: self.entries.clone(),
            locks: self.locks.clone(),
            identity: self.identity.clone(),
            timers: self.timers.clone(),
            extensions: self.extensions.clone(),
            history: self.history.clone(),
            applied: self.applied,
            ..Self::default()
        }
    }

    /// Rebuilds the derived byte count and the TTL and session indexes, which snapshots omit, and
    /// wakes all waiters.
    fn index(&mut self) {
        let size = |(key, entry): (&String, &Entry)| key.len() + entry.value.len() + ENTRY_BYTES;
        self.bytes = self.entries.iter().map(size).sum();
        (self.timed, self.sessions) = Default::default();
        if let Some(identity) = &self.identity {
            self.sessions =
                self.locks.callers().map(|(name, it)| (it.session, name.clone())).collect();
            self.signals.set_id(identity.id);
        } else {
            let timed = self.entries.iter().filter(|(_, entry)| entry.lasts.is_some());
            self.timed = timed.map(|(key, _)| key.clone()).collect();
        }
        self.signals.on_everything();
    }

    /// Upgrades the store from the legacy format, and starts the timers of all TTLs and leases from
    /// now.
    fn upgrade(&mut self, identity: Identity) {
        self.identity = Some(identity);
        self.index();
        for (key, entry) in &self.entries {
            if let Some(ttl) = entry.lasts {
                self.timers.arm(Timer::Key(key.clone()), self.applied.0, ttl);
            }
        }
        for session in self.sessions.keys() {
            self.timers.arm(Timer::Session(*session), self.applied.0, Lease::BASE.length());
        }
    }

    fn change(&mut self, from: MemberId, change: Change) -> Changed {
        match change {
            Change::Keys(changes) => self.change_keys(changes),
            Change::Expire(mut keys) => {
                keys.retain(|(key, revision)| self.revision(key) == *revision);
                self.delete(keys.into_iter().map(|(key, _)| key));
                Changed::Done(self.applied)
            }
            Change::Lock { name, session, waits, run } => {
                let (holder, fence) = (self.caller(&name, from, session), self.locks.fence);
                let changed = self.locks.lock(self.applied, name.clone(), holder, waits, run);
                let has_lease = matches!(changed, Changed::Held(_) | Changed::Waiting);
                self.note_session(session, has_lease.then_some(name), fence);
                changed
            }
            Change::Unlock { name, session, done } => {
                let (holder, fence) = (self.caller(&name, from, session), self.locks.fence);
                let changed = self.locks.unlock(self.applied, name, holder, done);
                self.note_session(session, None, fence);
                changed
            }
            Change::Extended(command) if self.identity.is_none() => {
                self.extend_legacy(from, command)
            }
            Change::Extended(command) => self.extend(command),
        }
    }

    fn extend_legacy(&mut self, from: MemberId, command: Extended) -> Changed {
        match command {
            Extended::Upgrade { id, members } => {
                if !self.members.iter().all(|it| members.contains(&u128::from_le_bytes(it.0))) {
                    return Changed::Refused;
                }
                let recovered = (self.applied.recoveries(), 0);
                let writes = self.writes();
                self.upgrade(Identity { is_open: true, writes, recovered, ..Identity::new(id) });
                Changed::Done(self.applied)
            }
            Extended::Renew(mut sessions) => {
                let own = self.locks.callers().filter(|(_, caller)| caller.member == from);
                let own: BTreeSet<u64> = own.map(|(_, caller)| caller.session).collect();
                sessions.retain(|session| own.contains(session));
                Changed::Renewed(sessions)
            }
            _ => Changed::Unknown,
        }
    }

    fn extend(&mut self, command: Extended) -> Changed {
        let Some(identity) = &mut self.identity else { return Changed::Unknown };
        match command {
            Extended::Tick(tick) => return self.tick(tick),
            Extended::Renew(numbers) => {
                let Renewal { mut sessions, lease } = Renewal::decode(numbers);
                sessions.retain(|session| self.sessions.contains_key(session));
                for it in &sessions {
                    self.renew(*it, lease.unwrap_or(Lease::BASE));
                }
                return Changed::Renewed(sessions);
            }
            Extended::DeletePrefix(prefix) => {
                let keys = with_prefix(&self.entries, &prefix, None).map(|(key, _)| key.clone());
                let keys: Vec<String> = keys.collect();
                let count = keys.len() as u64;
                self.delete(keys);
                return Changed::Deleted(count);
            }
            Extended::Upgrade { .. } | Extended::Attribute { .. } => (),
            Extended::Open => identity.is_open = true,
            Extended::Freeze(keepers) => identity.freeze(keepers),
            Extended::Thaw => identity.frozen = None,
            Extended::GiveWay(rival) => identity.give_way(rival),
            Extended::Dismiss => {
                for it in &mut identity.absorbed {
                    it.is_alarming = false;
                }
            }
            Extended::Absorb { stores, floor } => {
                let is_news = stores.first().is_none_or(|first| identity.find(first.id).is_none());
                for former in stores {
                    identity.absorb(former);
                }
                let step = floor.saturating_add(1).saturating_sub(self.applied.0);
                identity.base = identity.base.saturating_add(step);
                self.applied.0 += step;
                if floor > 0 && (is_news || step > 0) {
                    // A watch must not resume here from a revision of the former store.
                    self.history = ChangeLog::starting(self.applied);
                }
            }
        }
        self.signals.identity.notify_one();
        Changed::Done(self.applied)
    }

    /// Advances the replicated clock, and expires the keys and locks that are due.
    fn tick(&mut self, tick: Tick) -> Changed {
        if tick.number != self.timers.ticks {
            return Changed::Refused;
        }
        let mut expired = Vec::new();
        for timer in self.timers.tick(tick) {
            match timer {
                Timer::Key(key) => expired.push(key),
                Timer::Session(session) => self.expire_lock(session),
            }
        }
        self.delete(expired);
        self.signals.timers.notify_one();
        Changed::Done(self.applied)
    }

    /// Expires a lock whose lease was not renewed: the next waiter acquires it. A session that was
    /// only waiting leaves the queue.
    fn expire_lock(&mut self, session: u64) {
        self.extensions.remove(&session);
        let Some(name) = self.sessions.remove(&session) else { return };
        if let Some(caller) = self.locks.caller(&name, session) {
            self.locks.give_up(self.applied, &name, caller);
            self.signals.locks.send_replace(());
            self.signals.changed.send_replace(self.applied);
        }
    }

    /// Restarts a lock session's expiry timer, without ever shortening a lease granted earlier.
    fn renew(&mut self, session: u64, lease: Lease) {
        let (timer, base) = (Timer::Session(session), Lease::BASE.length());
        let gained = base.saturating_sub(self.timers.time_left(&timer).unwrap_or(base));
        let earlier = self.extensions.remove(&session).unwrap_or_default();
        let extension = earlier.saturating_sub(gained).max(lease.extension());
        if !extension.is_zero() {
            self.extensions.insert(session, extension);
        }
        self.arm(timer, base);
    }

    /// Returns the lock sessions whose expiry timers must be extended, because they would fire
    /// within this time although the lease is longer.
    pub(super) fn sessions_to_extend(&self, within: Duration) -> Vec<u64> {
        let is_due = |session: &u64| {
            self.timers.time_left(&Timer::Session(*session)).is_some_and(|left| left <= within)
        };
        self.extensions.keys().copied().filter(is_due).collect()
    }

    fn arm(&mut self, timer: Timer, duration: Duration) {
        if self.timers.pending.is_empty() {
            self.signals.timers.notify_one();
        }
        self.timers.arm(timer, self.applied.0, duration);
    }

    /// Returns the lock holder or waiter that a command refers to. In an upgraded store the session
    /// id alone identifies it, since a session may switch agents.
    fn caller(&self, name: &str, member: MemberId, session: u64) -> Holder {
        let known = self.identity.as_ref().and_then(|_| self.locks.caller(name, session));
        known.unwrap_or(Holder { member, session })
    }

    /// The member under which a session is listed. `None` in a legacy store, where a lock must stay
    /// with the member whose departure frees it.
    pub(super) fn member_of(&self, session: u64) -> Option<MemberId> {
        Some(self.locks.caller(self.sessions.get(&session)?, session)?.member)
    }

    fn attribute(&mut self, session: u64, member: MemberId) -> Changed {
        if let Some(name) = self.sessions.get(&session) {
            self.locks.attribute(name, session, member);
        }
        Changed::Done(self.applied)
    }

    /// Renews a session's lease on `lock`, or ends the session if that is `None`. `fence` is the
    /// highest fencing token before the current command.
    fn note_session(&mut self, session: u64, lock: Option<String>, fence: Position) {
        if lock.is_none() {
            self.signals.locks.send_replace(());
        }
        let Some(identity) = &mut self.identity else { return };
        identity.writes += u64::from(self.locks.fence != fence);
        if let Some(name) = lock {
            self.sessions.insert(session, name);
            self.renew(session, Lease::BASE);
        } else if self
            .sessions
            .get(&session)
            .is_some_and(|it| self.locks.caller(it, session).is_none())
        {
            self.sessions.remove(&session);
            self.extensions.remove(&session);
            self.timers.cancel(&Timer::Session(session));
        }
    }

    fn revision(&self, key: &str) -> Position {
        self.entries.get(key).map(|entry| entry.revision).unwrap_or_default()
    }

    /// Applies these key changes atomically: all of them, or none.
    fn change_keys(&mut self, changes: Vec<KeyChange>) -> Changed {
        let at = self.applied;
        let (mut former, mut events) = (Vec::new(), KeyEvents::new());
        let (mut changed, mut has_set) = (Changed::Done(at), false);
        for KeyChange { key, expected, value, lasts: ttl } in changes {
            let revision = self.revision(&key);
            if expected.is_some_and(|expected| expected != revision) {
                changed = Changed::Conflict(revision);
                break;
            }
            if value.is_some() {
                (changed, has_set) = (Changed::Done(at), true);
            } else if !has_set {
                changed = Changed::Done(revision);
            }
            let entry = value.map(|value| Entry { value, revision: at, lasts: ttl });
            let before = self.put(&key, entry.clone());
            if before.is_some() || entry.is_some() {
                events.push((key.clone(), entry));
            }
            former.push((key, before));
            if self.bytes > STORE_BYTES_MAX {
                changed = Changed::Full;
                break;
            }
        }
        if matches!(changed, Changed::Done(_)) {
            self.record(events);
        } else {
            for (key, entry) in former.into_iter().rev() {
                drop(self.put(&key, entry));
            }
        }
        changed
    }

    fn delete(&mut self, keys: impl IntoIterator<Item = String>) {
        let deleted = keys.into_iter().filter(|key| self.put(key, None).is_some());
        let events = deleted.map(|key| (key, None)).collect();
        self.record(events);
    }

    /// Sets or deletes a key, and returns what it was.
    fn put(&mut self, key: &str, entry: Option<Entry>) -> Option<Entry> {
        let size = |entry: &Entry| key.len() + entry.value.len() + ENTRY_BYTES;
        self.bytes += entry.as_ref().map_or(0, size);
        let former = self.entries.get(key).cloned();
        match entry {
            Some(entry) => self.entries.insert_mut(key.into(), entry),
            None => _ = self.entries.remove_mut(key),
        }
        self.bytes -= former.as_ref().map_or(0, size);
        former
    }

    /// Updates TTLs, history and watchers after keys have changed.
    fn record(&mut self, events: KeyEvents) {
        if events.is_empty() {
            return;
        }
        for (key, entry) in &events {
            match (entry.as_ref().and_then(|entry| entry.lasts), &self.identity) {
                (Some(ttl), Some(_)) => self.arm(Timer::Key(key.clone()), ttl),
                (None, Some(_)) => self.timers.cancel(&Timer::Key(key.clone())),
                (Some(_), None) => _ = self.timed.insert(key.clone()),
                (None, None) => _ = self.timed.remove(key),
            }
            self.signals.on_key(key, self.applied);
        }
        if let Some(identity) = &mut self.identity {
            identity.writes += 1;
        }
        self.history.push(self.applied, events);
        self.signals.changed.send_replace(self.applied);
    }

    /// Advances the applied revision to log position `at`. Returns `false` if another store has
    /// superseded this one.
    fn advance(&mut self, at: Position) -> bool {
        let Some(identity) = &mut self.identity else {
            self.applied = at;
            return true;
        };
        if identity.successor.is_some() {
            return false;
        }
        self.applied = self.applied.max(Position(at.0.saturating_add(identity.base)));
        if at.recoveries() > identity.recovered.0 {
            // A watcher may have seen changes that the recovery has lost.
            self.history = ChangeLog::starting(self.applied);
        }
        identity.recovered = identity.recovered_by(at.recoveries());
        true
    }
}

/// A store that an operator has declared lost, with any saved copy from which to recover it.
#[derive(Debug, Clone, Copy)]
pub(super) struct Lost<'a> {
    pub(super) id: StoreId,
    /// The highest revision that the lost store is known to have reached.
    pub(super) revision: Position,
    pub(super) copy: Option<&'a State>,
}

impl StateMachine for State {
    type Answer = Changed;

    fn apply(&mut self, at: Position, from: MemberId, command: &[u8]) -> Changed {
        let Some(change) = codec::read_change(command) else { return Changed::Unknown };
        self.signals.recorder.on_command(at, from, command);
        if let Change::Extended(Extended::Attribute { session, member }) = change {
            return self.attribute(session, MemberId(member.to_le_bytes()));
        }
        if !self.advance(at) {
            return Changed::Replaced;
        }
        let is_clients = !matches!(change, Change::Extended(_));
        let changed = self.change(from, change);
        if is_clients {
            self.signals.changed.send_replace(self.applied);
        }
        changed
    }

    fn members(&mut self, at: Position, members: &[MemberId]) {
        if !self.advance(at) {
            return;
        }
        self.members = members.into();
        if std::mem::take(&mut self.lacks_revision) {
            self.history = ChangeLog::starting(at);
        }
        if self.identity.is_none() {
            self.locks.keep_members(at, members);
            self.signals.locks.send_replace(());
        }
        self.signals.changed.send_replace(self.applied);
    }

    fn save(&self) -> Bytes {
        codec::state(self)
    }

    fn snapshot(&self) -> Option<Self> {
        Some(self.copy())
    }

    fn load(&mut self, bytes: &[u8]) -> Result<(), BadState> {
        let loaded = codec::read_state(bytes).ok_or(BadState)?;
        let (lacks_revision, signals) = (loaded.identity.is_none(), Arc::clone(&self.signals));
        *self = Self { lacks_revision, signals, ..loaded };
        if lacks_revision {
            self.history = ChangeLog::starting(Position(u64::MAX));
        }
        self.index();
        self.signals.recorder.require_snapshot();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const ONE: MemberId = MemberId([1; 16]);
    const TWO: MemberId = MemberId([2; 16]);

    fn state() -> State {
        State::legacy(Arc::default())
    }

    fn apply(state: &mut State, at: u64, from: MemberId, change: Change) -> Changed {
        state.apply(Position(at), from, &codec::change(&change))
    }

    fn key(key: &str, expected: Option<u64>, value: Option<&'static [u8]>) -> KeyChange {
        let value = value.map(Bytes::from_static);
        KeyChange { key: key.into(), expected: expected.map(Position), value, lasts: None }
    }

    fn set(name: &str, expected: Option<u64>) -> Change {
        Change::Keys(vec![key(name, expected, Some(b"value"))])
    }

    fn delete(name: &str, expected: Option<u64>) -> Change {
        Change::Keys(vec![key(name, expected, None)])
    }

    fn lock(session: u64, waits: bool, run: Option<&str>) -> Change {
        Change::Lock { name: "backup".into(), session, waits, run: run.map(Into::into) }
    }

    fn unlock(session: u64, done: Option<&str>) -> Change {
        Change::Unlock { name: "backup".into(), session, done: done.map(Into::into) }
    }

    #[test]
    fn a_snapshot_is_unaffected_by_later_commands() {
        let mut it = state();
        let before =
            [set("a", None), lock(1, true, None), lock(2, true, None), unlock(1, Some("x"))];
        for (change, at) in before.into_iter().zip(1..) {
            apply(&mut it, at, ONE, change);
        }
        let (saved, snapshot) = (it.save(), it.snapshot().unwrap());
        for (change, at) in
            [delete("a", None), set("b", None), unlock(2, None)].into_iter().zip(5..)
        {
            apply(&mut it, at, ONE, change);
        }
        assert_eq!(snapshot.save(), saved);
        assert_ne!(it.save(), saved);
    }

    #[test]
    fn compare_and_set_changes_a_key_only_at_the_expected_revision() {
        let mut it = state();
        assert_eq!(apply(&mut it, 1, ONE, set("a", Some(0))), Changed::Done(Position(1)));
        assert_eq!(apply(&mut it, 2, ONE, set("a", Some(0))), Changed::Conflict(Position(1)));
        assert_eq!(apply(&mut it, 3, ONE, set("a", Some(1))), Changed::Done(Position(3)));
        assert_eq!(apply(&mut it, 4, ONE, set("a", None)), Changed::Done(Position(4)));
        assert_eq!(apply(&mut it, 5, ONE, delete("a", Some(3))), Changed::Conflict(Position(4)));
        assert_eq!(apply(&mut it, 6, ONE, delete("a", Some(4))), Changed::Done(Position(4)));
        assert_eq!(apply(&mut it, 7, ONE, delete("a", None)), Changed::Done(Position(0)));
        assert_eq!((it.entries.size(), it.bytes), (0, 0));
    }

    #[test]
    fn several_keys_change_together_or_not_at_all() {
        let mut it = state();
        apply(&mut it, 1, ONE, set("a", None));
        let both = |expected| {
            let second = key("b", expected, Some(b"new"));
            Change::Keys(vec![key("a", Some(1), None), key("c", None, Some(b"x")), second])
        };
        let before = it.save();
        assert_eq!(apply(&mut it, 2, ONE, both(Some(1))), Changed::Conflict(Position(0)));
        assert_eq!(it.save(), before);
        assert_eq!(apply(&mut it, 3, ONE, both(Some(0))), Changed::Done(Position(3)));
        assert_eq!(it.entries.keys().collect::<Vec<_>>(), ["b", "c"]);
    }

    #[test]
    fn a_key_expires_unless_it_was_set_again() {
        let mut it = state();
        let ttl = Some(Duration::from_secs(5));
        let timed = KeyChange { lasts: ttl, ..key("a", None, Some(b"alive")) };
        apply(&mut it, 1, ONE, Change::Keys(vec![timed.clone()]));
        apply(&mut it, 2, ONE, Change::Keys(vec![timed]));
        let expire = |revision| Change::Expire(vec![("a".into(), Position(revision))]);
        apply(&mut it, 3, ONE, expire(1));
        assert_eq!((it.entries.size(), it.timed.len()), (1, 1));
        apply(&mut it, 4, ONE, expire(2));
        assert_eq!((it.entries.size(), it.timed.len(), it.bytes), (0, 0, 0));
    }

    #[test]
    fn a_released_lock_passes_to_the_next_waiter() {
        let mut it = state();
        assert_eq!(apply(&mut it, 1, ONE, lock(1, false, None)), Changed::Held(Position(1)));
        assert_eq!(apply(&mut it, 2, ONE, lock(1, false, None)), Changed::Held(Position(1)));
        assert_eq!(apply(&mut it, 3, ONE, lock(2, false, None)), Changed::Refused);
        assert_eq!(apply(&mut it, 4, TWO, lock(1, true, None)), Changed::Waiting);
        assert_eq!(apply(&mut it, 5, ONE, lock(2, true, None)), Changed::Waiting);
        assert_eq!(apply(&mut it, 6, TWO, unlock(1, None)), Changed::Refused, "it waits no more");
        assert_eq!(apply(&mut it, 7, ONE, unlock(1, None)), Changed::Done(Position(7)));
        let held = &it.locks.held["backup"];
        assert_eq!((held.holder.session, held.fence), (2, Position(7)));
        assert_eq!(apply(&mut it, 8, TWO, lock(7, true, None)), Changed::Waiting);
        it.members(Position(8), &[TWO]);
        let held = &it.locks.held["backup"];
        assert_eq!((held.holder, held.fence), (Holder { member: TWO, session: 7 }, Position(8)));
        it.members(Position(8), &[TWO]);
        it.members(Position(8), &[]);
        assert!(it.locks.held.is_empty());
        let next = apply(&mut it, 9, ONE, lock(1, true, None));
        assert_eq!(next, Changed::Held(Position(9 + 1)), "a token is never used twice");
    }

    #[test]
    fn a_run_once_lock_is_not_granted_again_after_its_job_has_completed() {
        let mut it = state();
        let monday = Some("monday");
        assert!(matches!(apply(&mut it, 1, ONE, lock(1, true, monday)), Changed::Held(_)));
        assert_eq!(apply(&mut it, 2, TWO, lock(1, true, monday)), Changed::Waiting);
        apply(&mut it, 3, ONE, unlock(1, None));
        assert_eq!(it.locks.held["backup"].holder.member, TWO, "it failed, so the next one tries");
        apply(&mut it, 4, TWO, unlock(1, monday));
        assert_eq!(apply(&mut it, 5, ONE, lock(1, true, monday)), Changed::WasDone);
        assert!(it.locks.held.is_empty());
        apply(&mut it, 5, ONE, lock(1, true, Some("sunday")));
        assert_eq!(apply(&mut it, 5, TWO, lock(1, true, Some("sunday"))), Changed::Waiting);
        apply(&mut it, 5, ONE, unlock(1, Some("sunday")));
        assert_eq!(apply(&mut it, 5, TWO, lock(1, true, Some("sunday"))), Changed::WasDone);
        assert!(it.locks.held.is_empty(), "a caller with nothing to do leaves the lock");
        assert!(matches!(apply(&mut it, 6, ONE, lock(1, true, Some("tuesday"))), Changed::Held(_)));
    }

    #[test]
    fn a_full_store_rejects_new_keys_but_allows_replacing_a_value() {
        let mut it = state();
        let value = Bytes::from(vec![0; VALUE_BYTES_MAX]);
        let put = |number: u64| {
            let value = Some(value.clone());
            Change::Keys(vec![KeyChange { value, ..key(&number.to_string(), None, None) }])
        };
        let full =
            (0..100).find(|number| apply(&mut it, *number, ONE, put(*number)) == Changed::Full);
        assert_eq!(full, Some(63));
        assert!(
            matches!(apply(&mut it, 200, ONE, put(5)), Changed::Done(_)),
            "it replaces a value"
        );
    }

    fn upgrade(state: &mut State, at: u64) -> Changed {
        let members = vec![u128::from_le_bytes(ONE.0)];
        apply(state, at, ONE, Extended::Upgrade { id: StoreId(7), members }.into())
    }

    fn tick(number: u64, elapsed_ms: u64, applied: u64) -> Change {
        Extended::Tick(Tick { number, elapsed_ms, applied }).into()
    }

    #[test]
    fn new_store_command_types_have_no_effect_until_every_member_supports_them() {
        let mut it = state();
        it.members(Position(0), &[ONE, TWO]);
        apply(&mut it, 1, ONE, set("a", None));
        let before = it.save();
        assert_eq!(upgrade(&mut it, 2), Changed::Refused);
        let delete = || Change::from(Extended::DeletePrefix(String::new()));
        assert_eq!(apply(&mut it, 3, ONE, delete()), Changed::Unknown);
        assert_eq!(it.save(), before);
        it.members(Position(3), &[ONE]);
        assert_eq!(upgrade(&mut it, 4), Changed::Done(Position(4)));
        assert_eq!(apply(&mut it, 5, ONE, delete()), Changed::Deleted(1));
    }

    #[test]
    fn in_an_upgraded_store_a_lock_ends_on_lease_expiry_not_on_a_membership_change() {
        let mut it = state();
        apply(&mut it, 1, ONE, lock(1, true, None));
        upgrade(&mut it, 2);
        it.members(Position(2), &[TWO]);
        assert_eq!(apply(&mut it, 3, TWO, lock(2, true, None)), Changed::Waiting);
        apply(&mut it, 4, TWO, tick(0, 500, 3));
        apply(&mut it, 5, TWO, tick(1, 9_999, 4));
        assert_eq!(apply(&mut it, 5, ONE, tick(1, 9_999, 4)), Changed::Refused);
        assert_eq!(apply(&mut it, 6, TWO, lock(2, true, None)), Changed::Waiting);
        apply(&mut it, 7, TWO, tick(2, 1, 6));
        let renewed = apply(&mut it, 8, ONE, Extended::Renew(vec![1, 2]).into());
        assert_eq!(renewed, Changed::Renewed(vec![2]));
        assert_eq!(it.locks.held["backup"].fence, Position(7));
    }

    #[test]
    fn an_extended_lease_survives_a_snapshot_and_expires_once_its_extension_is_spent() {
        const SESSION: u64 = 1_000;
        let (mut first, mut it) = (state(), state());
        upgrade(&mut first, 1);
        apply(&mut first, 2, ONE, lock(SESSION, true, None));
        let renewed = apply(&mut first, 3, ONE, Extended::Renew(vec![SESSION, 22]).into());
        assert_eq!(renewed, Changed::Renewed(vec![SESSION]));
        it.load(&first.snapshot().unwrap().save()).unwrap();
        let mut unextended = state();
        unextended.load(&it.save()).unwrap();
        let seconds_held = |state: &mut State, extends: bool| {
            (0..100).find(|second| {
                let (at, due) = (4 + 2 * second, state.sessions_to_extend(Duration::from_secs(4)));
                apply(
                    state,
                    at,
                    TWO,
                    Extended::Renew(if extends { due } else { Vec::new() }).into(),
                );
                apply(state, at + 1, TWO, tick(*second, 1_000, at));
                state.locks.held.is_empty()
            })
        };
        // Each of the two renewals is pending for one tick.
        assert_eq!(seconds_held(&mut it, true), Some(24));
        assert_eq!(seconds_held(&mut unextended, false), Some(10), "as at a released replica");
        assert!(it.extensions.is_empty() && unextended.extensions.is_empty());
    }

    #[test]
    fn revisions_and_fencing_tokens_rise_above_those_of_a_superseded_store() {
        let mut it = state();
        upgrade(&mut it, 1);
        apply(&mut it, 2, ONE, Extended::Absorb { stores: vec![], floor: 900 }.into());
        assert_eq!(apply(&mut it, 3, ONE, set("a", None)), Changed::Done(Position(902)));
        assert_eq!(apply(&mut it, 4, ONE, lock(1, true, None)), Changed::Held(Position(903)));
        assert_eq!(it.history.after(Position(900), "", usize::MAX), None);
    }

    proptest! {
        #[test]
        fn loading_a_bad_snapshot_never_panics(at: prop::sample::Index, byte: u8, is_cut: bool) {
            let mut it = state();
            upgrade(&mut it, 1);
            let ttl = Some(Duration::from_secs(9));
            let timed = Change::Keys(vec![KeyChange { lasts: ttl, ..key("t", None, Some(b"x")) }]);
            let changes = [lock(1, true, None), tick(0, 1, 9), timed, delete("t", None)];
            for (change, at) in changes.into_iter().zip(2..) {
                apply(&mut it, at, ONE, change);
            }
            let mut bytes = it.save().to_vec();
            let at = at.index(bytes.len());
            bytes[at] = byte;
            bytes.truncate(if is_cut { at } else { usize::MAX });
            let _ = it.load(&bytes);
        }

        /// A member that joins from a snapshot gives the same results as the others for all later
        /// commands, and reaches the same state.
        #[test]
        fn a_state_restored_from_a_snapshot_behaves_like_the_original(
            is_upgraded: bool,
            steps in proptest::collection::vec((0..6_u8, 0..3_u64, any::<bool>()), 0..60),
        ) {
            let (mut it, mut other) = (state(), state());
            if is_upgraded {
                upgrade(&mut it, 0);
            }
            let changes = steps.iter().zip(1..).map(|((kind, number, flag), at)| {
                let member = if *flag { ONE } else { TWO };
                let change = match kind {
                    0 => set(&number.to_string(), flag.then_some(*number)),
                    1 => delete(&number.to_string(), None),
                    2 => lock(*number, *flag, flag.then_some("run")),
                    3 => tick(at / 8, 6_000, at),
                    4 => Extended::Renew(vec![*number]).into(),
                    _ => unlock(*number, None),
                };
                (at, member, change)
            });
            let changes: Vec<(u64, MemberId, Change)> = changes.collect();
            let (first, last) = changes.split_at(changes.len() / 2);
            for (at, member, change) in first {
                apply(&mut it, *at, *member, change.clone());
            }
            other.load(&it.save()).unwrap();
            for (at, member, change) in last {
                let answer = apply(&mut it, *at, *member, change.clone());
                prop_assert_eq!(apply(&mut other, *at, *member, change.clone()), answer);
            }
            prop_assert_eq!(it.save(), other.save());
            prop_assert_eq!(it.bytes, other.bytes);
        }
    }
}
