//! The item protocol, as a state machine without I/O. `docs/internals/items.md` explains it.
//!
//! A *source* is one publisher on one topic. `write.rs` makes this member's records, `records.rs`
//! merges them, and `sync.rs`, `fetch.rs` and `serve.rs` exchange them with other replicas.

mod fetch;
mod queue;
mod records;
mod serve;
mod sync;
mod write;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use spinglass_core::{MemberId, Pattern, Prng};

use self::fetch::Fetch;
pub(super) use self::fetch::REQUESTED_BYTES_MAX;
use self::queue::Queue;
use self::records::{Emit, Records};
use super::item::{Change, Item, Publisher};
use super::message::{Batch, Credentials, Message, PageEnd, Request};
use super::record::{Record, Signer};
use super::{INDEX_BYTES_MAX, ITEMS_MAX, PUBLISHER_BYTES_MAX};

/// The interval at which the host calls [`Replica::tick`].
pub(super) const TICK_MS: u64 = 100;
/// How long a publisher's records on a topic are kept after the last one expires, to allow for
/// clock skew.
const CLOCK_MARGIN_MS: u64 = 600_000;
/// The fixed memory charged for each (topic, publisher) pair, excluding its records.
const SOURCE_BYTES: usize = 2 << 10;

/// Identifies a source of items, the unit of replication: one publisher on one topic.
pub(super) type SourceId = (Arc<str>, MemberId);

/// The current time in milliseconds, on both the monotonic clock and the skew-corrected wall clock.
#[derive(Debug, Clone, Copy)]
pub(super) struct Now {
    pub(super) ms: u64,
    pub(super) wall_ms: u64,
}

/// The limits on item size, publisher quota and memory for an item replica.
#[derive(Debug, Clone, Copy)]
pub(super) struct Limits {
    /// Maximum bytes of one item's fields and payload.
    pub(super) item_bytes: usize,
    pub(super) checkpoint_entries: usize,
    /// The maximum number of this member's live items on one topic. `content_bytes` limits their
    /// total size.
    pub(super) items: usize,
    pub(super) content_bytes: usize,
    /// The memory limit for one publisher's records on one topic. `index_bytes` limits the whole
    /// index.
    pub(super) source_bytes: usize,
    pub(super) index_bytes: usize,
    /// The bytes of expired and deleted records that must accumulate before a publisher writes a
    /// compaction checkpoint.
    pub(super) garbage_bytes: usize,
}

impl Limits {
    pub(super) const DEFAULT: Self = Self {
        item_bytes: super::ITEM_BYTES_MAX,
        checkpoint_entries: 8 * ITEMS_MAX,
        items: ITEMS_MAX,
        content_bytes: PUBLISHER_BYTES_MAX,
        source_bytes: 24 << 20,
        index_bytes: INDEX_BYTES_MAX,
        garbage_bytes: 256 << 10,
    };
}

/// An item publisher whose certificate and permissions this node has verified.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Author {
    pub(super) publisher: Arc<Publisher>,
    pub(super) credentials: Credentials,
}

/// The identity, signing key and incarnation with which this member publishes items.
pub(super) struct Local {
    pub(super) author: Author,
    pub(super) signer: Arc<dyn Signer>,
    pub(super) incarnation: u64,
    /// Whether this member's key was generated for this run, so that no earlier run has left
    /// records.
    pub(super) is_ephemeral: bool,
}

#[derive(Debug, Default)]
struct Source {
    /// The verified publisher of these records; `None` while they are known only from an announced
    /// digest.
    author: Option<Author>,
    records: Records,
    updates: Queue,
    repairs: Queue,
    /// The end-of-page markers to multicast once the queued records in `repairs` have been sent.
    page_ends: Vec<PageEnd>,
    /// The last few members that requested a page, with the times, for detecting when multicast
    /// would serve them better.
    callers: Vec<(MemberId, u64)>,
    /// The state of fetching records that another replica may have and this one lacks; `None` if no
    /// difference is known.
    fetch: Option<Fetch>,
    announce_at: u64,
    /// The digest hashes that this member sent with its own recent writes. A replica that reports
    /// one of them is merely lagging.
    sent_hashes: VecDeque<u64>,
    /// Compaction waits until this time, since other replicas may still announce records that this
    /// publisher wrote before a restart.
    recovering_until: u64,
}

impl Source {
    /// Runs `update` on this publisher's records, and appends the resulting item changes to
    /// `changes`.
    fn update(
        &mut self,
        topic: &Arc<str>,
        changes: &mut Vec<Change>,
        update: impl FnOnce(&mut Records, Emit<'_>),
    ) {
        let Some(Author { publisher, .. }) = &self.author else { return };
        update(&mut self.records, &mut |record, is_live| {
            changes.push(Change { item: item(topic, publisher, record), is_live });
        });
    }

    fn merge(&mut self, topic: &Arc<str>, record: Arc<Record>, changes: &mut Vec<Change>) {
        for queue in [&mut self.updates, &mut self.repairs] {
            queue.supersede(self.records.get(&record.key), &record);
        }
        self.update(topic, changes, |records, emit| records.merge(record, emit));
    }

    /// Wraps `records` in a batch message with the publisher's credentials and current digest;
    /// `None` if `records` is empty.
    fn batch(&self, topic: &Arc<str>, records: Vec<Arc<Record>>, is_own: bool) -> Option<Batch> {
        let Credentials { key, name, chain } = &self.author.as_ref()?.credentials;
        let chain = if is_own { Vec::new() } else { chain.clone() };
        (!records.is_empty()).then(|| Batch {
            topic: Arc::clone(topic),
            credentials: Credentials { key: *key, name: name.clone(), chain },
            digest: self.records.digest,
            has_more: !self.updates.is_empty(),
            records,
        })
    }

    fn set_clock(&mut self, topic: &Arc<str>, wall_ms: u64, changes: &mut Vec<Change>) {
        self.update(topic, changes, |records, emit| records.set_clock(wall_ms, emit));
    }
}

fn item(topic: &Arc<str>, publisher: &Arc<Publisher>, record: &Arc<Record>) -> Item {
    Item { topic: Arc::clone(topic), publisher: Arc::clone(publisher), record: Arc::clone(record) }
}

/// One member's replica of the items on the topics that it uses, as a state machine without I/O.
pub(super) struct Replica {
    pub(super) local: Local,
    limits: Limits,
    sources: BTreeMap<SourceId, Source>,
    /// The total bytes of memory charged for all publishers' records in this replica.
    bytes: usize,
    /// The highest record version that this process has written on any topic.
    version: u128,
    /// The monotonic time until which the index counts as full, set when data is refused for lack
    /// of memory.
    full_until: u64,
    /// The (topic, publisher) pairs with new writes to send. `repairing` holds those with records
    /// to resend.
    updated: VecDeque<SourceId>,
    repairing: BTreeSet<SourceId>,
    /// The remaining bytes of records that may be resent by multicast in the current tick.
    repair_budget: usize,
    /// The hashes of the records queued for resending since `repaired_since`, to avoid duplicates.
    repaired: BTreeSet<u64>,
    repaired_since: u64,
    /// The page requests not yet sent as remote calls. `open_calls` has the target and estimated
    /// size of each unfinished one.
    calls: VecDeque<Request>,
    open_calls: BTreeMap<SourceId, (MemberId, u64)>,
    /// When a response last freed capacity for more page requests; cleared once those are made.
    freed_at: Option<u64>,
    /// The outgoing page requests and digest announcements. Timers add no more until this queue is
    /// empty.
    control: VecDeque<Message>,
    /// A random fraction, in thousandths, that staggers this replica's digest announcements against
    /// those of other replicas.
    turn: u64,
    /// The monotonic time in milliseconds at which a new replica last requested digest
    /// announcements.
    hello_at: u64,
    /// The members from which messages have come lately, and when.
    last_seen_at: BTreeMap<MemberId, u64>,
    rng: Prng,
    changes: Vec<Change>,
    /// The records that this member has signed since its host last took them.
    signed: Vec<(SourceId, Arc<Record>)>,
}

impl Replica {
    pub(super) fn new(local: Local, limits: Limits, seed: u64) -> Self {
        let mut rng = Prng::new(seed);
        Self {
            local,
            limits,
            sources: BTreeMap::new(),
            bytes: 0,
            version: 0,
            full_until: 0,
            updated: VecDeque::new(),
            repairing: BTreeSet::new(),
            repair_budget: 0,
            repaired: BTreeSet::new(),
            repaired_since: 0,
            calls: VecDeque::new(),
            open_calls: BTreeMap::new(),
            freed_at: None,
            control: VecDeque::new(),
            turn: rng.below(1000),
            hello_at: 0,
            last_seen_at: BTreeMap::new(),
            rng,
            changes: Vec::new(),
            signed: Vec::new(),
        }
    }

    fn id(&self) -> MemberId {
        self.local.author.publisher.id
    }

    /// The changes of items since the last call.
    pub(super) fn take_changes(&mut self) -> Vec<Change> {
        std::mem::take(&mut self.changes)
    }

    /// The records that this member has signed since the last call.
    pub(super) fn take_signed(&mut self) -> Vec<(SourceId, Arc<Record>)> {
        std::mem::take(&mut self.signed)
    }

    /// All records of this member, including tombstones and checkpoints.
    pub(super) fn own_records(&self) -> impl Iterator<Item = (&SourceId, &Arc<Record>)> {
        let own = self.sources.iter().filter(|((_, publisher), _)| *publisher == self.id());
        own.flat_map(|(id, source)| source.records.all().map(move |record| (id, record)))
    }

    /// The live items of the topics that `wants` accepts.
    pub(super) fn items(&self, wants: impl Fn(&str) -> bool) -> Vec<Item> {
        let mut items = Vec::new();
        for ((topic, _), source) in self.sources.iter().filter(|((topic, _), _)| wants(topic)) {
            if let Some(Author { publisher, .. }) = &source.author {
                items.extend(source.records.live_records().map(|it| item(topic, publisher, it)));
            }
        }
        items
    }

    /// Whether this replica has everything that others have announced on the matching topics.
    pub(super) fn is_complete(&self, pattern: &Pattern, now: Now) -> bool {
        let lags = |((topic, _), it): (&SourceId, &Source)| {
            it.fetch.as_ref().is_some_and(|it| it.is_overdue(now)) && pattern.matches(topic)
        };
        !self.is_full(now) && !self.sources.iter().any(lags)
    }

    pub(super) const fn is_full(&self, now: Now) -> bool {
        now.ms < self.full_until
    }

    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn item_count(&self) -> usize {
        self.sources.values().map(|source| source.records.live.count).sum()
    }

    /// Whether this member has live items on a topic.
    pub(super) fn publishes(&self, topic: &str) -> bool {
        self.sources.get(&(topic.into(), self.id())).is_some_and(|it| it.records.live.count > 0)
    }

    /// Whether this member holds any records of its own on `topic`, including tombstones that an
    /// absent member may still need.
    pub(super) fn has_written(&self, topic: &Pattern) -> bool {
        self.sources.contains_key(&(topic.as_str().into(), self.id()))
    }

    pub(super) fn author(&self, id: &SourceId) -> Option<&Author> {
        self.sources.get(id)?.author.as_ref()
    }

    pub(super) fn source_ids(&self) -> Vec<SourceId> {
        self.sources.keys().cloned().collect()
    }

    /// Replaces the stored credentials of a topic's publisher, for example after its certificate is
    /// renewed.
    pub(super) fn set_author(&mut self, id: &SourceId, author: Author) {
        if let Some(known) = self.sources.get_mut(id).and_then(|it| it.author.as_mut()) {
            *known = author;
        }
    }

    /// Discards one publisher's records on one topic, and reports its live items as removed.
    pub(super) fn forget(&mut self, id: &SourceId) {
        if let Some(mut source) = self.sources.remove(id) {
            source.set_clock(&id.0, u64::MAX, &mut self.changes);
            self.bytes -= SOURCE_BYTES + source.records.cost();
        }
    }

    /// Creates the entry for a (topic, publisher) pair if it is missing. Returns `false` if the
    /// index has no memory for it.
    fn admit(&mut self, id: &SourceId) -> bool {
        if !self.sources.contains_key(id) {
            if self.bytes + SOURCE_BYTES > self.limits.index_bytes {
                return false;
            }
            self.bytes += SOURCE_BYTES;
            self.sources.insert(id.clone(), Source::default());
        }
        true
    }

    /// Expires items, drops publishers whose records have all expired, compacts local records, and
    /// runs the anti-entropy timers.
    pub(super) fn tick(&mut self, now: Now) {
        let (own, mut ended, mut wasteful) = (self.id(), Vec::new(), Vec::new());
        for (id, source) in &mut self.sources {
            source.set_clock(&id.0, now.wall_ms, &mut self.changes);
            let is_over = now.wall_ms > source.records.digest.retain_ms + CLOCK_MARGIN_MS;
            if is_over && source.fetch.is_none() {
                ended.push(id.clone());
            } else if id.1 == own && source.wants_checkpoint(&self.limits, now) {
                wasteful.push(id.clone());
            }
        }
        for id in &ended {
            self.forget(id);
        }
        for id in &wasteful {
            self.compact(id, now);
        }
        self.run_timers(now);
    }
}
