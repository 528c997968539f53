//! The record of all that clients saw, and the checks on it. A violation panics.
//!
//! Revisions propose the order of a store's operations. The checks show that it is a legal order
//! for each key, and that it agrees with real time: then the history is linearizable.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;

use crate::ordered::Position;
use crate::store::{Entry, LockSession, Snapshot, StoreId};
use spinglass_node::env::simulated::time;

/// The maximum rate error of a simulated clock, as a fraction.
pub(super) const DRIFT: f64 = 0.04;

/// How long after its caller has given up a write may still be on its way to a leader.
const IN_FLIGHT_MAX: Duration = Duration::from_secs(3);

/// A program that holds the lock or waits for it, and outlasts its agent as `spinglass lock` does.
#[derive(Debug, Clone)]
pub(super) struct Job {
    pub(super) session: LockSession,
    pub(super) work: Option<String>,
    pub(super) lease: Option<Duration>,
    pub(super) held: Option<Held>,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Held {
    pub(super) store: StoreId,
    pub(super) fence: Position,
    /// When the holder gives up, unless its lease is renewed.
    pub(super) lost_at: Duration,
}

/// An uninterrupted part of a watch, which must contain every change in its range of revisions.
#[derive(Debug)]
pub(super) struct Stretch {
    pub(super) after: Position,
    pub(super) seen: Vec<Position>,
}

/// The record of a key with a TTL: when it was set and acknowledged, and the accumulated outage
/// times at that point.
#[derive(Debug)]
struct Timed {
    ttl: Duration,
    begun: Duration,
    acknowledged: Option<Duration>,
    disturbed: Duration,
    blackout: Duration,
}

/// Everything that clients observed of one store, recorded for consistency checks.
#[derive(Debug, Default)]
pub(super) struct Book {
    /// Every change that a client has seen: its key, and the value unless it was deleted.
    changes: BTreeMap<Position, BTreeMap<String, Option<Bytes>>>,
    revisions: BTreeMap<Bytes, Position>,
    /// For each key, the highest revision that a finished call has seen.
    latest: BTreeMap<String, Position>,
    /// The keys that a conditional write or a snapshot has shown to be unchanged between two
    /// revisions.
    unchanged: Vec<(String, Position, Position)>,
    pub(super) stretches: Vec<Stretch>,
    /// For each fencing token, the time until which its lock holder may keep working.
    holders: BTreeMap<Position, Duration>,
    /// Acknowledged keys that are written once and never deleted.
    pub(super) permanent: BTreeSet<String>,
    work_done: BTreeSet<String>,
    /// For each acknowledged write, when its call began.
    pub(super) begun: BTreeMap<Position, Duration>,
}

#[derive(Debug, Default)]
pub(super) struct Ledger {
    pub(super) books: BTreeMap<StoreId, Book>,
    timed: BTreeMap<String, Timed>,
    /// The total time during which faults may have stopped the store; `blackout` is the time during
    /// which they certainly did.
    pub(super) disturbed: Duration,
    pub(super) blackout: Duration,
    pub(super) next_value: u64,
    pub(super) grants: usize,
    /// The value of each write whose caller has given up, and when.
    pub(super) given_up: BTreeMap<Bytes, Duration>,
    /// The job of each machine.
    pub(super) jobs: BTreeMap<usize, Job>,
    /// The number of reads that provably bypassed the log, because their replica applied no entry
    /// meanwhile.
    pub(super) unlogged_reads: usize,
}

impl Ledger {
    pub(super) fn book(&mut self, store: StoreId) -> &mut Book {
        self.books.entry(store).or_default()
    }

    /// Returns, for each store, the minimum revision of `key` that a request starting now must
    /// observe to be linearizable.
    pub(super) fn floors(&self, key: &str) -> BTreeMap<StoreId, Position> {
        let floor = |(id, book): (&StoreId, &Book)| Some((*id, *book.latest.get(key)?));
        self.books.iter().filter_map(floor).collect()
    }

    pub(super) fn begin_ttl(&mut self, key: &str, ttl: Duration) {
        let (disturbed, blackout) = (self.disturbed, self.blackout);
        self.timed.insert(
            key.into(),
            Timed { ttl, begun: time(), acknowledged: None, disturbed, blackout },
        );
    }

    pub(super) fn acknowledge_ttl(&mut self, key: &str) {
        self.timed.get_mut(key).unwrap().acknowledged = Some(time());
    }

    /// Asserts that a key that was seen to expire did not do so before its TTL had passed.
    pub(super) fn expired(&self, key: &str) {
        let Timed { ttl, begun, blackout, .. } = &self.timed[key];
        let lived = time() - *begun;
        assert!(lived >= ttl.mul_f64(1.0 - DRIFT), "{key} expired after {lived:?} of {ttl:?}");
        let blackout = self.blackout - *blackout;
        assert!(
            lived + Duration::from_secs(1) >= ttl.mul_f64(1.0 - DRIFT) + blackout,
            "{key} expired after {lived:?} of {ttl:?}, with {blackout:?} of no quorum"
        );
    }

    /// Asserts that a key found by a read that began at `at` was not overdue for expiry.
    pub(super) fn still_exists(&self, key: &str, at: Duration) {
        let Timed { ttl, acknowledged: Some(acknowledged), disturbed, .. } = &self.timed[key]
        else {
            return;
        };
        let allowed =
            ttl.mul_f64(1.0 + 2.0 * DRIFT) + Duration::from_secs(4) + (self.disturbed - *disturbed);
        let lived = at.saturating_sub(*acknowledged);
        assert!(
            lived <= allowed,
            "{key} still exists after {lived:?} of {ttl:?}; allowed: {allowed:?}"
        );
    }

    pub(super) fn check_end(&self) {
        for book in self.books.values() {
            book.check_end();
            for (value, at) in self.given_up.iter() {
                book.check_given_up(value, *at);
            }
        }
    }
}

impl Book {
    pub(super) fn change(&mut self, revision: Position, key: &str, value: Option<&Bytes>) {
        let known = self.changes.entry(revision).or_default().insert(key.into(), value.cloned());
        assert!(
            known.is_none_or(|known| known.as_ref() == value),
            "{key} has two values at {revision}"
        );
        if let Some(value) = value {
            let first = *self.revisions.entry(value.clone()).or_insert(revision);
            assert_eq!(first, revision, "one write of {key} took effect twice");
        }
    }

    /// Records the revision of a key that a finished request saw. Asserts that it is at least
    /// `floor`, the newest revision seen when the request began.
    pub(super) fn saw(&mut self, key: &str, revision: Position, floor: Option<&Position>) {
        let floor = floor.copied().unwrap_or_default();
        assert!(
            revision >= floor,
            "a call saw revision {revision} of {key} after another had seen {floor}"
        );
        let latest = self.latest.entry(key.into()).or_default();
        *latest = revision.max(*latest);
    }

    pub(super) fn read(&mut self, key: &str, entry: Option<&Entry>, floor: Option<&Position>) {
        for entry in entry.iter() {
            self.change(entry.revision, key, Some(&entry.value));
        }
        self.saw(key, entry.map(|entry| entry.revision).unwrap_or_default(), floor);
    }

    pub(super) fn wrote(
        &mut self,
        key: &str,
        value: &Bytes,
        revision: Position,
        expected: Option<Position>,
    ) {
        self.change(revision, key, Some(value));
        self.unchanged.extend(expected.map(|expected| (key.into(), expected, revision)));
    }

    pub(super) fn snapshot(&mut self, snapshot: &Snapshot) {
        for (key, entry) in &snapshot.entries {
            assert!(entry.revision <= snapshot.revision, "{key} is later than its snapshot");
            self.change(entry.revision, key, Some(&entry.value));
            if key.starts_with("register") {
                self.unchanged.push((
                    key.clone(),
                    entry.revision,
                    Position(snapshot.revision.0 + 1),
                ));
            }
        }
    }

    pub(super) fn grant(&mut self, fence: Position) {
        for (other, until) in &self.holders {
            assert!(*other < fence, "token {fence} was granted after {other}");
            assert!(
                *until <= time(),
                "token {fence} was granted while {other} is held until {until:?}"
            );
        }
    }

    /// Records the time until which the lock holder with this fencing token may keep working.
    pub(super) fn hold(&mut self, fence: Position, until: Duration) {
        self.holders.insert(fence, until);
        assert!(
            until <= time() || self.holders.keys().all(|it| *it <= fence),
            "{fence} is held beside a later one"
        );
    }

    pub(super) fn is_done(&self, work: &str) -> bool {
        self.work_done.contains(work)
    }

    pub(super) fn finish_work(&mut self, work: &str) {
        assert!(self.work_done.insert(work.into()), "{work} was done twice");
    }

    /// Asserts that a write that was given up `at` that time follows none that began well after it.
    fn check_given_up(&self, value: &Bytes, at: Duration) {
        let Some(revision) = self.revisions.get(value) else { return };
        let newer = self.begun.range(..revision).find(|(_, begun)| **begun > at + IN_FLIGHT_MAX);
        assert_eq!(newer, None, "{value:?} was given up at {at:?}, and took effect at {revision}");
    }

    fn check_end(&self) {
        let between = |after: Position, before: Position| {
            self.changes.range(Position(after.0 + 1)..before.max(Position(after.0 + 1)))
        };
        for (key, after, before) in &self.unchanged {
            let other = between(*after, *before).find(|(_, changes)| changes.contains_key(key));
            assert!(other.is_none(), "{key} changed between {after} and {before}: {other:?}");
        }
        for Stretch { after, seen } in &self.stretches {
            let until = seen.last().map_or(*after, |last| Position(last.0 + 1));
            let all: Vec<Position> =
                between(*after, until).map(|(revision, _)| *revision).collect();
            assert_eq!(*seen, all, "a watch from {after} missed changes");
        }
    }
}
