//! The programs that use the store at each agent. They report all that they see to the ledger.

use std::cell::{Cell, RefCell};
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;

use super::dice::Dice;
use super::ledger::{Held, Job, Ledger, Stretch};
use crate::ordered::{OrderedError, Position};
use crate::store::{
    Guard, KeyChange, LOCK_GRACE, LockSession, Locked, Store, StoreError, StoreId, WatchEvent,
    is_stopping,
};
use spinglass_node::env::simulated::{time, true_duration};
use spinglass_node::env::{self, timeout};

/// The timeout of a simulated client's store request, which mirrors that of the command-line tool.
const CALL_TIMEOUT: Duration = Duration::from_secs(15);

/// The store and the revision from which a watch goes on after a restart of its agent.
pub(super) type Cursor = Rc<Cell<Option<(StoreId, Position)>>>;

#[derive(Clone)]
pub(super) struct Client {
    pub(super) store: Store,
    pub(super) ledger: Rc<RefCell<Ledger>>,
}

impl Client {
    /// Runs a store request with a timeout. Returns the store's id and the result; `None` on
    /// timeout, or if it is uncertain which store answered.
    pub(super) async fn call<T>(
        &self,
        limit: Duration,
        call: impl Future<Output = T>,
    ) -> Option<(StoreId, T)> {
        let epoch = self.store.0.route.borrow().epoch;
        let result = timeout(limit, call).await?;
        let route = self.store.0.route.borrow();
        Some((route.report.id.filter(|_| route.epoch == epoch)?, result))
    }

    fn value(&self) -> String {
        let mut ledger = self.ledger.borrow_mut();
        ledger.next_value += 1;
        ledger.next_value.to_string()
    }

    /// Sets a key, and gives up after `limit`.
    async fn set(
        &self,
        limit: Duration,
        (key, value): (&str, &Bytes),
        expected: Option<Position>,
    ) -> Option<(StoreId, Result<Position, StoreError>)> {
        let begun = time();
        let result = self.call(limit, self.store.set(key, value.clone(), expected)).await;
        let mut ledger = self.ledger.borrow_mut();
        if let Some((id, Ok(revision))) = result {
            ledger.book(id).begun.insert(revision, begun);
        } else {
            ledger.given_up.insert(value.clone(), time());
        }
        result
    }

    /// Writes a key that must never be lost. Returns whether that was acknowledged.
    pub(super) async fn write_permanent(&self, limit: Duration) -> bool {
        let value = self.value();
        let (key, value) = (format!("permanent/{value}"), Bytes::from(value));
        let Some((id, Ok(revision))) = self.set(limit, (&key, &value), None).await else {
            return false;
        };
        let mut ledger = self.ledger.borrow_mut();
        ledger.book(id).wrote(&key, &value, revision, None);
        ledger.book(id).permanent.insert(key);
        true
    }

    pub(super) async fn use_keys(self, mut dice: Dice, pause_ms: Range<u64>) {
        let mut known = [Position(0); 2];
        loop {
            env::sleep(dice.between(pause_ms.start, pause_ms.end)).await;
            let register = dice.below(known.len());
            let key = format!("register/{register}");
            let floors = self.ledger.borrow().floors(&key);
            match dice.below(10) {
                0..=3 => {
                    let position = || self.store.status().map(|status| status.position);
                    let before = position();
                    let Some((id, Ok(entry))) = self.call(CALL_TIMEOUT, self.store.get(&key)).await
                    else {
                        continue;
                    };
                    let is_unlogged = before.is_some() && before == position();
                    self.ledger.borrow_mut().unlogged_reads += usize::from(is_unlogged);
                    known[register] = entry.as_ref().map(|it| it.revision).unwrap_or_default();
                    self.ledger.borrow_mut().book(id).read(&key, entry.as_ref(), floors.get(&id));
                }
                4..=7 => {
                    let (value, expected) =
                        (Bytes::from(self.value()), dice.chance(60).then_some(known[register]));
                    let patience = [CALL_TIMEOUT, dice.between(0, 3_000), dice.between(0, 5)];
                    let set = self.set(patience[dice.below(3)], (&key, &value), expected).await;
                    let mut ledger = self.ledger.borrow_mut();
                    match set {
                        Some((id, Ok(revision))) => {
                            ledger.book(id).wrote(&key, &value, revision, expected);
                            ledger.book(id).saw(&key, revision, floors.get(&id));
                            known[register] = revision;
                        }
                        Some((id, Err(StoreError::Conflict(revision)))) => {
                            assert_ne!(Some(revision), expected);
                            ledger.book(id).saw(&key, revision, floors.get(&id));
                            known[register] = revision;
                        }
                        _ => (),
                    }
                }
                8 => drop(self.write_permanent(CALL_TIMEOUT).await),
                _ => self.write_timed(Duration::from_secs(1 + dice.below(40) as u64)).await,
            }
        }
    }

    async fn write_timed(&self, ttl: Duration) {
        let value = self.value();
        let key = format!("timed/{value}");
        self.ledger.borrow_mut().begin_ttl(&key, ttl);
        let change = KeyChange {
            key: key.clone(),
            expected: None,
            value: Some(value.into()),
            lasts: Some(ttl),
        };
        if let Some((_, Ok(_))) = self.call(CALL_TIMEOUT, self.store.change(vec![change])).await {
            self.ledger.borrow_mut().acknowledge_ttl(&key);
        }
    }

    /// Runs one job after another under the lock. The first is the one that the machine's former
    /// agent has left, if any.
    pub(super) async fn use_lock(self, machine: usize, mut dice: Dice) {
        let left = self.ledger.borrow().jobs.get(&machine).cloned();
        let mut left = left.filter(|job| job.session.is_resumable());
        loop {
            let job = match left.take() {
                Some(job) => job,
                None => self.next_job(&mut dice).await,
            };
            self.ledger.borrow_mut().jobs.insert(machine, job.clone());
            let held = match job.held {
                Some(held) => self.resume(&job, held).await,
                None => self.acquire(&job, &mut dice).await,
            };
            if let Some(held) = held {
                let longest_ms = if dice.chance(50) { 30_000 } else { 2_000 };
                self.hold(machine, job, held, dice.between(0, longest_ms)).await;
            }
            if is_stopping(&self.store) {
                return;
            }
            self.ledger.borrow_mut().jobs.remove(&machine);
        }
    }

    async fn next_job(&self, dice: &mut Dice) -> Job {
        env::sleep(dice.between(100, 4_000)).await;
        Job {
            session: LockSession::random().at(&self.store),
            work: dice.chance(30).then(|| format!("work {}", time().as_secs() / 30)),
            lease: dice.chance(25).then(|| dice.between(10_000, 30_000)),
            held: None,
        }
    }

    async fn request(&self, job: &Job, waits: bool, limit: Duration) -> Option<(StoreId, Locked)> {
        let options = job.session.options().wait(waits).once(job.work.as_deref()).lease(job.lease);
        let (id, locked) = self.call(limit, self.store.lock_with("lock", &options)).await?;
        Some((id, locked.ok()?))
    }

    async fn acquire(&self, job: &Job, dice: &mut Dice) -> Option<(StoreId, Guard)> {
        let done: Vec<StoreId> = {
            let ledger = self.ledger.borrow();
            let is_done =
                |id: &StoreId| job.work.as_ref().is_some_and(|it| ledger.books[id].is_done(it));
            ledger.books.keys().copied().filter(is_done).collect()
        };
        let request = self.request(job, dice.chance(70), dice.between(1_000, 40_000));
        let (id, Locked::Held(guard)) = request.await? else { return None };
        assert!(!done.contains(&id), "{:?} was granted after it was done", job.work);
        self.ledger.borrow_mut().grants += 1;
        self.ledger.borrow_mut().book(id).grant(guard.fence());
        Some((id, guard))
    }

    /// Asks for the lock of a job that has run on without its agent. An answer in time must be the
    /// same fencing token.
    async fn resume(&self, job: &Job, held: Held) -> Option<(StoreId, Guard)> {
        // A request that ends releases the lock, so it must outlast the job, by any clock.
        let until_stopped = || (held.lost_at + LOCK_GRACE).saturating_sub(time()) * 2;
        let (id, locked) = self.request(job, false, until_stopped()).await?;
        if time() >= held.lost_at {
            env::sleep(until_stopped()).await;
            return None;
        }
        match locked {
            Locked::Held(guard) if (id, guard.fence()) == (held.store, held.fence) => {
                Some((id, guard))
            }
            other => panic!("{held:?} was resumed in time, but got {other:?}"),
        }
    }

    async fn hold(
        &self,
        machine: usize,
        mut job: Job,
        (id, guard): (StoreId, Guard),
        duration: Duration,
    ) {
        let (fence, end) = (guard.fence(), time() + duration);
        while guard.is_held() && time() < end {
            let lost_at = time() + true_duration(guard.time_left());
            job.session = job.session.at(&self.store);
            job.held = Some(Held { store: id, fence, lost_at });
            self.ledger.borrow_mut().jobs.insert(machine, job.clone());
            self.ledger.borrow_mut().book(id).hold(fence, lost_at + true_duration(LOCK_GRACE));
            timeout(Duration::from_millis(500), guard.lost()).await;
        }
        if guard.is_held() {
            self.ledger.borrow_mut().jobs.remove(&machine);
            self.ledger.borrow_mut().book(id).hold(fence, time());
            if let (Some(Ok(())), Some(work)) =
                (timeout(CALL_TIMEOUT, guard.release(true)).await, &job.work)
            {
                self.ledger.borrow_mut().book(id).finish_work(work);
            }
        }
    }

    pub(super) async fn watch(self, cursor: Cursor) {
        loop {
            // A program that resumes a watch can't know whether the store is the same.
            let resumed = cursor.get();
            let (mut watch, mut stretch) = (self.store.watch("", resumed.map(|it| it.1)), None);
            loop {
                let event = match watch.next().await {
                    Ok(event) => event,
                    Err(StoreError::Replaced) => break,
                    Err(StoreError::Group(OrderedError::Closed)) => return,
                    Err(error) => panic!("a watch ended with: {error}"),
                };
                let id = self.store.report().id.expect("the store is upgraded");
                let mut ledger = self.ledger.borrow_mut();
                let mut begin = |after| {
                    let stretches = &mut ledger.book(id).stretches;
                    stretches.push(Stretch { after, seen: Vec::new() });
                    stretches.len() - 1
                };
                match event {
                    WatchEvent::Snapshot { snapshot, is_reset } => {
                        stretch = Some(begin(snapshot.revision));
                        let is_sole =
                            ledger.books.len() == 1 && resumed.is_none_or(|it| it.0 == id);
                        assert!(!is_reset || !is_sole, "a watch was reset within the history");
                        ledger.book(id).snapshot(&snapshot);
                        cursor.set(Some((id, snapshot.revision)));
                    }
                    WatchEvent::Changes { revision, changes } => {
                        let index = *stretch.get_or_insert_with(|| begin(resumed.unwrap().1));
                        ledger.book(id).stretches[index].seen.push(revision);
                        for (key, entry) in changes {
                            ledger.book(id).change(
                                revision,
                                &key,
                                entry.as_ref().map(|it| &it.value),
                            );
                            if entry.is_none() {
                                ledger.expired(&key);
                            }
                        }
                        cursor.set(Some((id, revision)));
                    }
                }
            }
            cursor.set(None);
        }
    }
}
