//! Reading the index: snapshots, and watches that follow its changes.

use std::cmp::Ordering;
use std::collections::{BTreeSet, VecDeque};
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use spinglass_core::Pattern;
use spinglass_core::table::Filter;
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::RecvError;

use super::condition::Condition;
use super::discovery::Reach;
use super::follow::Lease;
use super::item::Change;
use super::replica::{Now, TICK_MS};
use super::service::{Service, State};
use super::{Answer, Item, ItemError, access};
use spinglass_node::env::{self, Instant, timeout_at};

const POLL_INTERVAL: Duration = Duration::from_millis(TICK_MS);
/// How long a new watch waits for its initial fetch before it reports its items as incomplete.
const SYNC_TIMEOUT: Duration = Duration::from_secs(10);
/// A watch without events keeps room for this many.
const KEPT_EVENTS: usize = 64;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Progress {
    Fetching,
    /// The fetch cannot complete, because the node is cut off from the others or its item index is
    /// full.
    Stalled,
    Complete,
}

/// Reads the items that match a pattern and a condition. The node keeps replicating their topics
/// while this exists.
pub(super) struct Reader {
    service: Arc<Service>,
    pattern: Pattern,
    condition: Option<Condition>,
    lease: Lease,
}

impl Reader {
    pub(super) fn new(
        service: &Arc<Service>,
        pattern: Pattern,
        condition: Option<Filter>,
    ) -> Result<Self, ItemError> {
        let lease = service.with(|state, now| {
            let covering = state.follows.covering(&pattern);
            // With a follow of its own, a reader does not keep a wider one alive for good.
            match (service.follow(state, &pattern, now), covering) {
                (Err(_), Some(covering)) => service.follow(state, &covering, now),
                (own, _) => own,
            }
        })??;
        let condition = condition.map(Condition::new);
        Ok(Self { service: Arc::clone(service), pattern, condition, lease })
    }

    fn progress(&self, state: &State, now: Now) -> Result<Progress, ItemError> {
        let is_discovered = state.follows.is_discovered(&self.lease, now.ms)?;
        Ok(if is_discovered && state.replica.is_complete(&self.pattern, now) {
            Progress::Complete
        } else if state.follows.reach == Reach::CutOff
            || is_discovered && state.replica.is_full(now)
        {
            Progress::Stalled
        } else {
            Progress::Fetching
        })
    }

    /// Waits until fetching the matching items from other members has completed or stalled.
    pub(super) async fn fetched(&self) {
        while self.service.with(|it, now| self.progress(it, now)) == Ok(Ok(Progress::Fetching)) {
            env::sleep(POLL_INTERVAL / 4).await;
        }
    }

    fn reads(&self, topic: &str) -> bool {
        self.pattern.matches(topic) && access::check_subscribe(&self.service.shared, topic).is_ok()
    }

    fn matches(&self, item: &Item) -> bool {
        let now = || UNIX_EPOCH + self.service.status.borrow().wall();
        self.condition.as_ref().is_none_or(|condition| condition.matches(item, now()))
    }

    /// Returns the currently matching items, and a receiver for all later item changes.
    pub(super) fn snapshot(&self) -> Result<(Answer, Receiver<Change>), ItemError> {
        let (mut items, progress, changes) = self.service.with(|state, now| {
            let items = state.replica.items(|topic| self.reads(topic));
            (items, self.progress(state, now), self.service.changes.subscribe())
        })?;
        items.retain(|item| self.matches(item));
        items.sort_by(|one, other| (one.topic(), one.key()).cmp(&(other.topic(), other.key())));
        Ok((Answer { items, complete: progress? == Progress::Complete }, changes))
    }
}

/// A change in the set of matching items, or in its completeness, as reported by an [`ItemWatch`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum ItemEvent {
    /// An item has begun to match the watch's topics and condition.
    Entered(Item),
    /// A matching item was put again, and still matches.
    Changed(Item),
    /// An item was deleted, has expired or no longer matches. This is its last reported version.
    Left(Item),
    /// All currently matching items have been reported. This event repeats whenever `complete`
    /// changes.
    Synced {
        /// Whether this node has every item that reachable members have announced. See
        /// [`Answer::complete`].
        complete: bool,
    },
}

/// An item that equals all of its versions.
struct ById(Item);

impl Ord for ById {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.id().cmp(&other.0.id())
    }
}

impl PartialOrd for ById {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for ById {
    fn eq(&self, other: &Self) -> bool {
        self.0.id() == other.0.id()
    }
}

impl Eq for ById {}

/// The changes of the items that match a condition. A slow reader skips intermediate versions, but
/// its events always add up to the present state.
pub struct ItemWatch {
    reader: Reader,
    changes: Receiver<Change>,
    reported: BTreeSet<ById>,
    events: VecDeque<ItemEvent>,
    complete: Option<bool>,
    sync_deadline: Instant,
    poll_at: Instant,
}

impl ItemWatch {
    pub(super) fn new(reader: Reader) -> Self {
        Self {
            changes: reader.service.changes.subscribe(),
            reader,
            reported: BTreeSet::new(),
            events: VecDeque::new(),
            complete: None,
            sync_deadline: Instant::now() + SYNC_TIMEOUT,
            poll_at: Instant::now(),
        }
    }

    /// Waits for the watch's next event. Cancel-safe: dropping the future loses no event.
    ///
    /// # Errors
    /// The node has stopped, or has no room for the pattern. The watch has ended.
    pub async fn next(&mut self) -> Result<ItemEvent, ItemError> {
        loop {
            if let Some(event) = self.events.pop_front() {
                return Ok(event);
            }
            self.events.shrink_to(KEPT_EVENTS);
            if self.poll_at <= Instant::now() {
                self.poll_progress()?;
                continue;
            } else if self.complete.is_none() {
                // The first fetch may bring versions that were replaced before this watch began.
                env::sleep_until(self.poll_at).await;
                continue;
            }
            match timeout_at(self.poll_at, self.changes.recv()).await {
                Some(Ok(Change { item, is_live })) => {
                    if is_live && self.reader.reads(item.topic()) && self.reader.matches(&item) {
                        self.report(item);
                    } else {
                        self.forget(item);
                    }
                }
                Some(Err(RecvError::Lagged(_))) => self.catch_up()?,
                Some(Err(RecvError::Closed)) => return Err(ItemError::Closed),
                None => (),
            }
        }
    }

    fn poll_progress(&mut self) -> Result<(), ItemError> {
        let progress = self.reader.service.with(|it, now| self.reader.progress(it, now))??;
        let is_first_fetch = self.complete.is_none() && Instant::now() < self.sync_deadline;
        let complete = progress == Progress::Complete;
        if self.complete != Some(complete) && !(is_first_fetch && progress == Progress::Fetching) {
            self.catch_up()?;
            self.complete = Some(complete);
            self.events.push_back(ItemEvent::Synced { complete });
        }
        self.poll_at = Instant::now() + POLL_INTERVAL;
        Ok(())
    }

    /// Takes a snapshot of the matching items, and queues an event for each difference from those
    /// reported so far.
    fn catch_up(&mut self) -> Result<(), ItemError> {
        let (answer, changes) = self.reader.snapshot()?;
        self.changes = changes;
        let mut gone = std::mem::take(&mut self.reported);
        for item in answer.items {
            self.reported.extend(gone.take(&ById(item.clone())));
            self.report(item);
        }
        self.events.extend(gone.into_iter().map(|it| ItemEvent::Left(it.0)));
        Ok(())
    }

    fn report(&mut self, item: Item) {
        match self.reported.replace(ById(item.clone())) {
            None => self.events.push_back(ItemEvent::Entered(item)),
            Some(ById(old)) if old.record.rank() == item.record.rank() => (),
            Some(_) => self.events.push_back(ItemEvent::Changed(item)),
        }
    }

    fn forget(&mut self, item: Item) {
        if let Some(ById(reported)) = self.reported.take(&ById(item)) {
            self.events.push_back(ItemEvent::Left(reported));
        }
    }

    /// The memory of the watch. The items themselves are shared with the node's index.
    #[doc(hidden)]
    #[must_use]
    pub fn memory(&self) -> usize {
        // The nodes of a tree that is filled in order stay half empty.
        self.reported.len() * 2 * size_of::<ById>()
            + self.events.capacity() * size_of::<ItemEvent>()
    }
}

impl fmt::Debug for ItemWatch {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut watch = formatter.debug_struct("ItemWatch");
        watch.field("pattern", &self.reader.pattern).finish_non_exhaustive()
    }
}
