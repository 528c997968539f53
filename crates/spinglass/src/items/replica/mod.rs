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
/// A source stays this long after its last record has expired, since clocks differ.
const CLOCK_MARGIN_MS: u64 = 600_000;
/// Memory that is counted for a source without its records.
const SOURCE_BYTES: usize = 2 << 10;

/// A topic and a publisher.
pub(super) type SourceId = (Arc<str>, MemberId);

/// The monotonic time, and the corrected wall clock.
#[derive(Debug, Clone, Copy)]
pub(super) struct Now {
    pub(super) ms: u64,
    pub(super) wall_ms: u64,
}

/// The bounds of a replica.
#[derive(Debug, Clone, Copy)]
pub(super) struct Limits {
    /// Maximum bytes of one item's fields and payload.
    pub(super) item_bytes: usize,
    pub(super) checkpoint_entries: usize,
    /// Live items of one of this member's sources, and their bytes.
    pub(super) items: usize,
    pub(super) content_bytes: usize,
    /// Memory limits for any one source, and for all together.
    pub(super) source_bytes: usize,
    pub(super) index_bytes: usize,
    /// Memory of dead records below which a publisher writes no checkpoint.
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

/// A publisher whose certificate and rights the host has checked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Author {
    pub(super) publisher: Arc<Publisher>,
    pub(super) credentials: Credentials,
}

/// This member as a publisher.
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
    /// Unknown while the source has only been announced.
    author: Option<Author>,
    records: Records,
    updates: Queue,
    repairs: Queue,
    /// End-of-page markers, which are sent after the repairs.
    page_ends: Vec<PageEnd>,
    /// The last few followers that have called for a page, and when.
    callers: Vec<(MemberId, u64)>,
    /// Present while another replica may have records that this one lacks.
    fetch: Option<Fetch>,
    announce_at: u64,
    /// For a local source, the hashes in the latest updates. A replica with one of them only lags.
    sent_hashes: VecDeque<u64>,
    /// Until this time, others may yet announce records of this publisher's earlier runs.
    recovering_until: u64,
}

impl Source {
    /// Changes the records, and reports the effect on items.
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

    /// A batch of some of its records; `None` if there are none.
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

/// One member's copy of the topics that it follows.
pub(super) struct Replica {
    pub(super) local: Local,
    limits: Limits,
    sources: BTreeMap<SourceId, Source>,
    /// The memory of all sources.
    bytes: usize,
    /// The latest version that this run has written on any topic.
    version: u128,
    /// Something was refused for lack of memory shortly before this time.
    full_until: u64,
    /// Sources with queued updates, and with queued repairs.
    updated: VecDeque<SourceId>,
    repairing: BTreeSet<SourceId>,
    /// Bytes of repairs that may leave in this tick.
    repair_budget: usize,
    /// Fingerprints of the records that were repaired since a time.
    repaired: BTreeSet<u64>,
    repaired_since: u64,
    /// Calls that the host has yet to make, and the holder and estimated size of each open one.
    calls: VecDeque<Request>,
    open_calls: BTreeMap<SourceId, (MemberId, u64)>,
    /// The time at which a response has made room, until requests are made again.
    freed_at: Option<u64>,
    /// Requests and announcements. No more are made until these have left.
    control: VecDeque<Message>,
    /// This replica's place among those that could announce a source, in thousandths.
    turn: u64,
    /// When a new follower last asked for announcements.
    hello_at: u64,
    /// The members from which messages have come lately, and when.
    heard_at: BTreeMap<MemberId, u64>,
    rng: Prng,
    changes: Vec<Change>,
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
            heard_at: BTreeMap::new(),
            rng,
            changes: Vec::new(),
        }
    }

    fn id(&self) -> MemberId {
        self.local.author.publisher.id
    }

    /// The changes of items since the last call.
    pub(super) fn take_changes(&mut self) -> Vec<Change> {
        std::mem::take(&mut self.changes)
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

    /// Whether this member has any records on a topic. An absent member may lack its deletions.
    pub(super) fn has_written(&self, topic: &Pattern) -> bool {
        self.sources.contains_key(&(topic.as_str().into(), self.id()))
    }

    pub(super) fn author(&self, id: &SourceId) -> Option<&Author> {
        self.sources.get(id)?.author.as_ref()
    }

    pub(super) fn source_ids(&self) -> Vec<SourceId> {
        self.sources.keys().cloned().collect()
    }

    /// Replaces a source's credentials, as after the renewal of a certificate.
    pub(super) fn set_author(&mut self, id: &SourceId, author: Author) {
        if let Some(known) = self.sources.get_mut(id).and_then(|it| it.author.as_mut()) {
            *known = author;
        }
    }

    /// Discards a source, and reports its items as gone.
    pub(super) fn forget(&mut self, id: &SourceId) {
        if let Some(mut source) = self.sources.remove(id) {
            source.set_clock(&id.0, u64::MAX, &mut self.changes);
            self.bytes -= SOURCE_BYTES + source.records.cost();
        }
    }

    /// Makes sure that a source exists. Returns `false` if there is no memory for it.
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

    /// Expires items and sources, and runs the timers.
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
        ended.iter().for_each(|id| self.forget(id));
        wasteful.iter().for_each(|id| self.compact(id, now));
        self.run_timers(now);
    }
}
