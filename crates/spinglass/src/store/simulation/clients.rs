//! The programs that use the store at each agent. They report all that they see to the ledger.

use std::cell::{Cell, RefCell};
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;

use super::dice::Dice;
use super::ledger::{Ledger, Stretch};
use crate::env::simulated::{time, true_duration};
use crate::env::{self, timeout};
use crate::ordered::{OrderedError, Position};
use crate::store::{KeyChange, LOCK_GRACE, Locked, Store, StoreError, StoreId, WatchEvent};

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

    /// Writes a key that must never be lost. Returns whether that was acknowledged.
    pub(super) async fn write_permanent(&self, limit: Duration) -> bool {
        let value = self.value();
        let (key, value) = (format!("permanent/{value}"), Bytes::from(value));
        let Some((id, Ok(revision))) =
            self.call(limit, self.store.set(&key, value.clone(), None)).await
        else {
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
                    let set = self
                        .call(CALL_TIMEOUT, self.store.set(&key, value.clone(), expected))
                        .await;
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

    pub(super) async fn use_lock(self, mut dice: Dice) {
        loop {
            env::sleep(dice.between(100, 4_000)).await;
            let work = dice.chance(30).then(|| format!("work {}", time().as_secs() / 30));
            let done: Vec<StoreId> = {
                let ledger = self.ledger.borrow();
                let is_done =
                    |id: &StoreId| work.as_ref().is_some_and(|it| ledger.books[id].is_done(it));
                ledger.books.keys().copied().filter(is_done).collect()
            };
            let longest_ms = if dice.chance(50) { 30_000 } else { 2_000 };
            let hold = dice.between(0, longest_ms);
            let request = self.store.lock("lock", dice.chance(70), work.as_deref());
            let Some((id, Ok(Locked::Held(guard)))) =
                self.call(dice.between(1_000, 40_000), request).await
            else {
                continue;
            };
            assert!(!done.contains(&id), "{work:?} was granted after it was done");
            let (fence, end) = (guard.fence(), time() + hold);
            self.ledger.borrow_mut().grants += 1;
            self.ledger.borrow_mut().book(id).grant(fence);
            while guard.is_held() && time() < end {
                let until = time() + true_duration(guard.time_left() + LOCK_GRACE);
                self.ledger.borrow_mut().book(id).hold(fence, until);
                timeout(Duration::from_millis(500), guard.lost()).await;
            }
            if guard.is_held() {
                self.ledger.borrow_mut().book(id).hold(fence, time());
                if let (Some(Ok(())), Some(work)) =
                    (timeout(CALL_TIMEOUT, guard.release(true)).await, &work)
                {
                    self.ledger.borrow_mut().book(id).finish_work(work);
                }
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
