//! The state of a fleet's store: keys with values, and locks. All its members change it alike.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Bound;
use std::time::Duration;

use bytes::Bytes;
use rpds::RedBlackTreeMapSync;
use spinglass_core::MemberId;
use tokio::sync::watch;

use super::codec;
use crate::ordered::{BadState, Position, StateMachine};

/// The longest key of the store, and the longest name of a lock, in bytes.
pub const KEY_BYTES_MAX: usize = 512;
/// The largest value.
pub const VALUE_BYTES_MAX: usize = 1 << 20;
/// Bytes of all keys and values.
pub const STORE_BYTES_MAX: usize = 64 << 20;
/// Bytes that a key takes beside its text and value.
const ENTRY_BYTES: usize = 64;
/// Locks that are held at a time.
const LOCKS_MAX: usize = 10_000;
/// Members that may wait for a lock.
const WAITING_MAX: usize = 1_000;
/// Runs that are remembered, so that they are not repeated. The oldest are forgotten.
const RUNS_MAX: usize = 10_000;

/// A value in the store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// The value.
    pub value: Bytes,
    /// Its revision: the place at which it was set. It rises with each change of the key.
    pub revision: Position,
    /// The time after which the key goes by itself, unless it is set again.
    pub lasts: Option<Duration>,
}

/// A change of a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyChange {
    /// The key.
    pub key: String,
    /// The revision that it must have, if any; 0 if it must not exist.
    pub expected: Option<Position>,
    /// Its new value. `None` deletes it.
    pub value: Option<Bytes>,
    /// The time after which it goes by itself: whole seconds.
    pub lasts: Option<Duration>,
}

/// A caller that holds a lock or waits for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Holder {
    /// The agent that it called.
    pub member: MemberId,
    /// One of that agent's callers.
    pub session: u64,
}

/// A lock that is held.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lock {
    /// Its holder.
    pub holder: Holder,
    /// The fencing token: greater than that of every holder before.
    pub fence: Position,
    /// The callers that wait, the next one first.
    pub waiting: VecDeque<Holder>,
}

/// A change of the store, if it is allowed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Change {
    /// All of these, or none.
    Keys(Vec<KeyChange>),
    /// The time of these keys is over, if they still have these revisions.
    Expire(Vec<(String, Position)>),
    /// `run` names something that must not be done again.
    Lock { name: String, session: u64, waits: bool, run: Option<String> },
    /// `done` names it once it is done.
    Unlock { name: String, session: u64, done: Option<String> },
}

/// The answer to a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Changed {
    /// It is done; the key has this revision now, or had it before it was deleted.
    Done(Position),
    /// The key has this revision, or none: 0.
    Conflict(Position),
    /// The caller holds the lock, with this fencing token.
    Held(Position),
    /// The caller will get the lock after others.
    Waiting,
    /// Another caller holds the lock.
    Refused,
    /// The run was done before.
    WasDone,
    /// A limit is reached.
    Full,
    /// The command can't be read: it is of a later version.
    Unknown,
}

/// Keys and their values. A copy shares all that does not change.
pub(super) type Entries = RedBlackTreeMapSync<String, Entry>;

/// The store.
#[derive(Debug)]
pub(super) struct State {
    pub(super) entries: Entries,
    pub(super) locks: BTreeMap<String, Lock>,
    /// Runs that are done, the oldest first.
    pub(super) runs: VecDeque<(String, String)>,
    /// The greatest fencing token so far.
    pub(super) fence: Position,
    /// Bytes of keys and values.
    bytes: usize,
    /// The keys that go by themselves.
    pub(super) timed: BTreeSet<String>,
    /// Told of each change.
    changed: watch::Sender<Position>,
}

impl State {
    pub(super) fn new(changed: watch::Sender<Position>) -> Self {
        Self {
            entries: Entries::new_sync(),
            locks: BTreeMap::new(),
            runs: VecDeque::new(),
            fence: Position::default(),
            bytes: 0,
            timed: BTreeSet::new(),
            changed,
        }
    }

    fn change(&mut self, at: Position, member: MemberId, change: Change) -> Changed {
        match change {
            Change::Keys(changes) => self.change_keys(at, changes),
            Change::Expire(keys) => {
                for (key, revision) in keys {
                    if self.revision(&key) == revision {
                        self.put(&key, None);
                    }
                }
                Changed::Done(at)
            }
            Change::Lock { name, session, waits, run } => {
                self.lock(at, name, Holder { member, session }, (waits, run))
            }
            Change::Unlock { name, session, done } => {
                self.unlock(at, name, Holder { member, session }, done)
            }
        }
    }

    /// The keys that begin with a text, from behind one of them on.
    pub(super) fn with_prefix<'a>(
        &'a self,
        prefix: &'a str,
        after: Option<&'a str>,
    ) -> impl Iterator<Item = (&'a String, &'a Entry)> {
        let from = after.map_or(Bound::Included(prefix), Bound::Excluded);
        let entries = self.entries.range::<str, _>((from, Bound::Unbounded));
        entries.take_while(move |(key, _)| key.starts_with(prefix))
    }

    fn revision(&self, key: &str) -> Position {
        self.entries.get(key).map(|entry| entry.revision).unwrap_or_default()
    }

    /// Changes all of these keys, or none.
    fn change_keys(&mut self, at: Position, changes: Vec<KeyChange>) -> Changed {
        let mut former: Vec<(String, Option<Entry>)> = Vec::new();
        let (mut changed, mut has_set) = (Changed::Done(at), false);
        for KeyChange { key, expected, value, lasts } in changes {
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
            let entry = value.map(|value| Entry { value, revision: at, lasts });
            let before = self.put(&key, entry);
            former.push((key, before));
            if self.bytes > STORE_BYTES_MAX {
                changed = Changed::Full;
                break;
            }
        }
        if !matches!(changed, Changed::Done(_)) {
            for (key, entry) in former.into_iter().rev() {
                self.put(&key, entry);
            }
        }
        changed
    }

    /// Sets or deletes a key, and returns what it was.
    fn put(&mut self, key: &str, entry: Option<Entry>) -> Option<Entry> {
        let size = |entry: &Entry| key.len() + entry.value.len() + ENTRY_BYTES;
        if entry.as_ref().is_some_and(|entry| entry.lasts.is_some()) {
            self.timed.insert(key.into());
        } else {
            self.timed.remove(key);
        }
        self.bytes += entry.as_ref().map_or(0, size);
        let former = self.entries.get(key).cloned();
        match entry {
            Some(entry) => self.entries.insert_mut(key.into(), entry),
            None => _ = self.entries.remove_mut(key),
        }
        self.bytes -= former.as_ref().map_or(0, size);
        former
    }

    fn lock(
        &mut self,
        at: Position,
        name: String,
        holder: Holder,
        (waits, run): (bool, Option<String>),
    ) -> Changed {
        let is_it = |(lock, done): &(String, String)| *lock == name && run.as_ref() == Some(done);
        if self.runs.iter().any(is_it) {
            // It may have waited, and have the lock by now.
            self.give_up(at, &name, holder);
            return Changed::WasDone;
        }
        let Some(lock) = self.locks.get_mut(&name) else {
            if self.locks.len() >= LOCKS_MAX {
                return Changed::Full;
            }
            let fence = self.next_fence(at);
            self.locks.insert(name, Lock { holder, fence, waiting: VecDeque::new() });
            return Changed::Held(fence);
        };
        if lock.holder == holder {
            return Changed::Held(lock.fence);
        }
        if !waits {
            return Changed::Refused;
        }
        if !lock.waiting.contains(&holder) {
            if lock.waiting.len() >= WAITING_MAX {
                return Changed::Full;
            }
            lock.waiting.push_back(holder);
        }
        Changed::Waiting
    }

    fn unlock(
        &mut self,
        at: Position,
        name: String,
        holder: Holder,
        done: Option<String>,
    ) -> Changed {
        if !self.give_up(at, &name, holder) {
            return Changed::Refused;
        }
        if let Some(run) = done {
            if self.runs.len() >= RUNS_MAX {
                self.runs.pop_front();
            }
            self.runs.push_back((name, run));
        }
        Changed::Done(at)
    }

    /// Forgets a caller. Returns whether it held the lock.
    fn give_up(&mut self, at: Position, name: &str, holder: Holder) -> bool {
        let Some(lock) = self.locks.get_mut(name) else { return false };
        if lock.holder != holder {
            lock.waiting.retain(|waiting| *waiting != holder);
            return false;
        }
        self.pass_on(at, name);
        true
    }

    /// Gives a lock to the next one that waits.
    fn pass_on(&mut self, at: Position, name: &str) {
        let fence = self.next_fence(at);
        let Some(lock) = self.locks.get_mut(name) else { return };
        match lock.waiting.pop_front() {
            Some(next) => (lock.holder, lock.fence) = (next, fence),
            None => drop(self.locks.remove(name)),
        }
    }

    fn next_fence(&mut self, at: Position) -> Position {
        self.fence = at.max(Position(self.fence.0.saturating_add(1)));
        self.fence
    }
}

impl StateMachine for State {
    type Answer = Changed;

    fn apply(&mut self, at: Position, from: MemberId, command: &[u8]) -> Changed {
        let Some(change) = codec::read_change(command) else { return Changed::Unknown };
        let changed = self.change(at, from, change);
        self.changed.send_replace(at);
        changed
    }

    /// Callers of members that are gone lose their locks.
    fn members(&mut self, at: Position, members: &[MemberId]) {
        let is_here = |holder: &Holder| members.contains(&holder.member);
        self.locks.values_mut().for_each(|lock| lock.waiting.retain(is_here));
        let lost = self.locks.iter().filter(|(_, lock)| !is_here(&lock.holder));
        let lost: Vec<String> = lost.map(|(name, _)| name.clone()).collect();
        lost.iter().for_each(|name| self.pass_on(at, name));
        self.changed.send_replace(at);
    }

    fn save(&self) -> Bytes {
        codec::state(self)
    }

    /// It has only what is saved.
    fn snapshot(&self) -> Option<Self> {
        let (entries, locks, runs) = (self.entries.clone(), self.locks.clone(), self.runs.clone());
        Some(Self { entries, locks, runs, fence: self.fence, ..Self::new(self.changed.clone()) })
    }

    fn load(&mut self, bytes: &[u8]) -> Result<(), BadState> {
        let codec::Saved { entries, locks, runs, fence } =
            codec::read_state(bytes).ok_or(BadState)?;
        let size = |(key, entry): (&String, &Entry)| key.len() + entry.value.len() + ENTRY_BYTES;
        self.bytes = entries.iter().map(size).sum();
        let timed = entries.iter().filter(|(_, entry)| entry.lasts.is_some());
        self.timed = timed.map(|(key, _)| key.clone()).collect();
        (self.entries, self.locks, self.runs, self.fence) = (entries, locks, runs, fence);
        self.changed.send_modify(|_| ());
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
        State::new(watch::channel(Position::default()).0)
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
    fn a_snapshot_saves_the_state_as_it_was() {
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
    fn a_key_changes_only_from_the_expected_revision() {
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
        let lasts = Some(Duration::from_secs(5));
        let timed = KeyChange { lasts, ..key("a", None, Some(b"alive")) };
        apply(&mut it, 1, ONE, Change::Keys(vec![timed.clone()]));
        apply(&mut it, 2, ONE, Change::Keys(vec![timed]));
        let expire = |revision| Change::Expire(vec![("a".into(), Position(revision))]);
        apply(&mut it, 3, ONE, expire(1));
        assert_eq!((it.entries.size(), it.timed.len()), (1, 1));
        apply(&mut it, 4, ONE, expire(2));
        assert_eq!((it.entries.size(), it.timed.len(), it.bytes), (0, 0, 0));
    }

    #[test]
    fn a_lock_goes_from_one_caller_to_the_next() {
        let mut it = state();
        assert_eq!(apply(&mut it, 1, ONE, lock(1, false, None)), Changed::Held(Position(1)));
        assert_eq!(apply(&mut it, 2, ONE, lock(1, false, None)), Changed::Held(Position(1)));
        assert_eq!(apply(&mut it, 3, ONE, lock(2, false, None)), Changed::Refused);
        assert_eq!(apply(&mut it, 4, TWO, lock(1, true, None)), Changed::Waiting);
        assert_eq!(apply(&mut it, 5, ONE, lock(2, true, None)), Changed::Waiting);
        assert_eq!(apply(&mut it, 6, TWO, unlock(1, None)), Changed::Refused, "it waits no more");
        assert_eq!(apply(&mut it, 7, ONE, unlock(1, None)), Changed::Done(Position(7)));
        let held = &it.locks["backup"];
        assert_eq!((held.holder.session, held.fence), (2, Position(7)));
        assert_eq!(apply(&mut it, 8, TWO, lock(7, true, None)), Changed::Waiting);
        it.members(Position(8), &[TWO]);
        let held = &it.locks["backup"];
        assert_eq!((held.holder, held.fence), (Holder { member: TWO, session: 7 }, Position(8)));
        it.members(Position(8), &[TWO]);
        it.members(Position(8), &[]);
        assert!(it.locks.is_empty());
        let next = apply(&mut it, 9, ONE, lock(1, true, None));
        assert_eq!(next, Changed::Held(Position(9 + 1)), "a token is never used twice");
    }

    #[test]
    fn a_run_that_is_done_is_not_repeated() {
        let mut it = state();
        let monday = Some("monday");
        assert!(matches!(apply(&mut it, 1, ONE, lock(1, true, monday)), Changed::Held(_)));
        assert_eq!(apply(&mut it, 2, TWO, lock(1, true, monday)), Changed::Waiting);
        apply(&mut it, 3, ONE, unlock(1, None));
        assert_eq!(it.locks["backup"].holder.member, TWO, "it failed, so the next one tries");
        apply(&mut it, 4, TWO, unlock(1, monday));
        assert_eq!(apply(&mut it, 5, ONE, lock(1, true, monday)), Changed::WasDone);
        assert!(it.locks.is_empty());
        apply(&mut it, 5, ONE, lock(1, true, Some("sunday")));
        assert_eq!(apply(&mut it, 5, TWO, lock(1, true, Some("sunday"))), Changed::Waiting);
        apply(&mut it, 5, ONE, unlock(1, Some("sunday")));
        assert_eq!(apply(&mut it, 5, TWO, lock(1, true, Some("sunday"))), Changed::WasDone);
        assert!(it.locks.is_empty(), "a caller with nothing to do leaves the lock");
        assert!(matches!(apply(&mut it, 6, ONE, lock(1, true, Some("tuesday"))), Changed::Held(_)));
    }

    #[test]
    fn the_store_is_bounded() {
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

    proptest! {
        /// A member that joins has the same state as the others, and goes on alike.
        #[test]
        fn a_saved_state_is_the_same(
            steps in proptest::collection::vec((0..4_u8, 0..3_u64, any::<bool>()), 0..60),
        ) {
            let (mut it, mut other) = (state(), state());
            let changes = steps.iter().zip(1..).map(|((kind, number, flag), at)| {
                let member = if *flag { ONE } else { TWO };
                let change = match kind {
                    0 => set(&number.to_string(), flag.then_some(*number)),
                    1 => delete(&number.to_string(), None),
                    2 => lock(*number, *flag, flag.then_some("run")),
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
