//! Objects: values too large for a row, which only holds their names. Agents fetch an object in
//! bulk from any agent that has it. Departure: Astrolabe leaves that to its applications; here a
//! name in a row is enough, and functions' texts travel in the same way.
//!
//! An agent puts up to 16 MiB under an attribute of its row. The row then holds the object's name:
//! the root of a hash tree over its pieces, and its size ([`ObjectName`]). An agent that wants the
//! object asks others that may have it: those whose rows name it, one of its own region, one of any
//! zone beside its path. Every agent that has fetched an object serves it too, so sources grow as
//! copies do.
//!
//! ```text
//!  a ── seek: do you have this object? ──────▶ b, c, d    a few agents, every five rounds
//!  a ◀── have ──────────────────────────────── b          only agents that have it answer
//!  a ── ask: pieces 0 to 7 ──────────────────▶ b          as many as its window for b allows
//!  a ◀── piece, piece, ... ─────────────────── b          each with its way up the tree
//! ```
//!
//! The holder sends pieces within the congestion window of their path (`node/object.rs`). The
//! fetcher requests no more than keeps queues empty (`window.rs`), so a transfer also yields to
//! other paths over the same link. The configured budgets limit both (`serve.rs`). Missing pieces
//! are requested again. A silent source is dropped; one that sends a forged piece is not asked
//! again as long as the fetch lasts.
//!
//! Invariants: only verified pieces are kept; memory grows with the pieces that come, not with the
//! size that a name claims; objects named by the agent's row or a function in force are not
//! dropped; bytes asked for and served stay within their budgets in every round, whatever others
//! ask or lose.

mod fetch;
mod serve;
mod source;
mod store;
#[cfg(test)]
pub(crate) mod tests;
mod tree;
mod window;

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;
use core::fmt;
use core::net::SocketAddr;

use bytes::Bytes;

pub(crate) use crate::wire::table::object::{ASK_PIECES_MAX, parse_name};
pub use crate::wire::table::object::{Ask, PieceRef};
pub use crate::wire::table::object_name::{OBJECT_BYTES_MAX, ObjectName, PIECE_BYTES};
pub use tree::{Tree, verify};

use crate::config::ObjectsConfig;
use crate::crypto::Crypto;
use crate::event::Reject;
use crate::rng::Prng;
use crate::stats::Stats;
use crate::table::Table;
use crate::time::Instant;
use crate::wire::frame::FRAME_HEADER_BYTES;
use crate::wire::link::{HEADER_BYTES_MAX, OVERHEAD_BYTES};
use crate::wire::members::record::RECORD_BYTES_MAX;
use crate::wire::outbox::{Content, Post};
use crate::wire::table::object::{HASH_BYTES, Intent};
use crate::wire::{Put as _, varint_bytes};
use fetch::{Allowance, Fetch};
pub(crate) use serve::Requested;
use serve::Server;
use store::Store;

/// The bytes per round that object downloads, and likewise uploads, may still use under overload or
/// congestion.
const BASE_BYTES_PER_ROUND: usize = 64 << 10;

/// Maximum number of concurrent object downloads. Further ones are refused until one ends.
pub const FETCHES_MAX: usize = 16;
/// Maximum number of failed object downloads remembered for callers that await them. When full, the
/// oldest is forgotten.
const FAILURES_MAX: usize = 64;
/// Maximum size in bytes of a datagram that asks or answers whether an agent holds an object,
/// including the sender's member record.
const SEEK_BYTES_MAX: usize =
    HEADER_BYTES_MAX + crate::crypto::TAG_BYTES + RECORD_BYTES_MAX + 2 * FRAME_HEADER_BYTES + 20;

/// The height of the largest object's Merkle tree, not counting the leaves.
const DEPTH_MAX: usize =
    OBJECT_BYTES_MAX.div_ceil(PIECE_BYTES).next_power_of_two().trailing_zeros() as usize;
/// Asserts that a full object chunk with the longest Merkle proof fits in a datagram of the default
/// size.
const _: () = assert!(
    OVERHEAD_BYTES + FRAME_HEADER_BYTES + 16 + 4 + 3 + DEPTH_MAX * HASH_BYTES + PIECE_BYTES <= 1200
);

/// The clock, table, outbox and other node state that object transfer borrows while it processes
/// one input.
pub(crate) struct ObjectCx<'a> {
    pub(crate) now: Instant,
    /// Whether this member fails to keep up with its traffic.
    pub(crate) is_overloaded: bool,
    pub(crate) table: &'a Table,
    pub(crate) rng: &'a mut Prng,
    pub(crate) crypto: &'a mut dyn Crypto,
    pub(crate) outbox: Post<'a>,
    pub(crate) stats: &'a mut Stats,
}

/// State of an object at one agent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ObjectState {
    /// The object is held, whole and verified.
    Held(Bytes),
    /// The object is being fetched.
    Fetching {
        /// The number of the object's chunks received so far.
        come: u32,
        /// The total number of chunks in the object.
        of: u32,
    },
    /// The last attempt to download the object failed, for the given reason.
    Failed(Failure),
    /// The object is neither held nor being fetched.
    Absent,
}

/// Why an object was not fetched.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Failure {
    /// None of the agents that were asked reported having the object.
    NotFound,
    /// Agents said that they have the object, but did not send it.
    NoAnswer,
    /// The downloaded object does not fit in the local object store beside the objects that cannot
    /// be evicted.
    StoreFull,
}

impl fmt::Display for Failure {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::NotFound => "nobody that was asked has the object: is its owner still there?",
            Self::NoAnswer => "the agents that have the object do not send it: try again",
            Self::StoreFull => {
                "there is no room for the object: set attributes that name unneeded objects to \
                 null, or, if you use the library, raise objects.store_bytes_max"
            }
        })
    }
}

/// Why an object can't be put or fetched. Nothing has changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ObjectError {
    /// The object is larger than the limit.
    TooLarge {
        /// The maximum size of an object, in bytes.
        limit: usize,
        /// The object's size, in bytes.
        got: usize,
    },
    /// The object does not fit in the local object store beside the objects that cannot be evicted.
    StoreFull {
        /// Maximum bytes of the store, hashes included.
        limit: usize,
    },
    /// Too many objects are being fetched.
    Busy {
        /// The maximum number of concurrent object downloads.
        limit: usize,
    },
    /// The agent has left the group, or has no membership table.
    Closed,
}

impl fmt::Display for ObjectError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooLarge { limit, got } => {
                write!(formatter, "the object has {got} bytes, the limit is {limit}: split it")
            }
            Self::StoreFull { limit } => write!(
                formatter,
                "the objects in use fill the store of {limit} bytes: set attributes that name \
                 unneeded objects to null, or, if you use the library, raise \
                 objects.store_bytes_max"
            ),
            Self::Busy { limit } => {
                write!(formatter, "{limit} objects are being fetched: wait until one is here")
            }
            Self::Closed => formatter
                .write_str("the agent has left the group: start it again to put or fetch objects"),
        }
    }
}

impl core::error::Error for ObjectError {}

/// Stores, downloads and serves an agent's objects: content-addressed values too large for a table
/// row.
#[derive(Debug)]
pub struct Objects {
    config: ObjectsConfig,
    store: Store,
    fetches: BTreeMap<ObjectName, Fetch>,
    failures: VecDeque<(ObjectName, Failure)>,
    allowance: Allowance,
    /// The upload queues and budgets, allocated only while other agents download objects from this
    /// one.
    server: Option<Box<Server>>,
    /// Counts changes of the objects held or being fetched.
    revision: u64,
}

impl Objects {
    pub(crate) fn new(config: ObjectsConfig) -> Self {
        Self {
            store: Store::new(config.store_bytes_max),
            fetches: BTreeMap::new(),
            failures: VecDeque::new(),
            allowance: Allowance { round: 0, limit: config.fetch_bytes_per_round, spent: 0 },
            server: None,
            revision: 0,
            config,
        }
    }

    // --- writes by the application

    /// Stores an object, and protects it from eviction at least until the next call to
    /// [`keep`](Self::keep).
    ///
    /// # Errors
    /// It is too large, or there is no room for it.
    pub(crate) fn put(
        &mut self,
        bytes: Bytes,
        crypto: &mut dyn Crypto,
    ) -> Result<ObjectName, ObjectError> {
        let (limit, got) = (OBJECT_BYTES_MAX, bytes.len());
        let too_large = ObjectError::TooLarge { limit, got };
        if got > limit {
            return Err(too_large);
        }
        let size = u32::try_from(got).map_err(|_| too_large)?;
        let tree = Tree::of(&bytes, crypto);
        let name = ObjectName::new(tree.root(size, crypto), size).ok_or(too_large)?;
        if !self.store.put(name, bytes, tree) {
            return Err(ObjectError::StoreFull { limit: self.config.store_bytes_max });
        }
        self.store.keep_one(name);
        self.end_fetch(&name);
        self.revision += 1;
        Ok(name)
    }

    /// Sets the objects that must not be dropped.
    pub(crate) fn keep(&mut self, kept: BTreeSet<ObjectName>) {
        self.store.keep(kept);
    }

    /// Begins to fetch an object, unless it is held or being fetched.
    ///
    /// # Errors
    /// `fetches_max` objects are being fetched, or there is no room for this one.
    pub(crate) fn fetch(
        &mut self,
        name: ObjectName,
        fetches_max: usize,
        cx: &mut ObjectCx<'_>,
    ) -> Result<(), ObjectError> {
        if self.store.find(&name).is_some() || self.fetches.contains_key(&name) {
            return Ok(());
        }
        if self.fetches.len() >= fetches_max {
            return Err(ObjectError::Busy { limit: fetches_max });
        }
        let limit = self.config.store_bytes_max;
        let coming: usize = self.fetches.keys().map(ObjectName::bytes).sum();
        if !self.store.has_capacity(coming + name.bytes()) {
            return Err(ObjectError::StoreFull { limit });
        }
        self.begin_round(cx.now);
        self.failures.retain(|(failed, _)| *failed != name);
        let mut fetch = Fetch::new(name);
        fetch.advance(&mut self.allowance, cx);
        self.fetches.insert(name, fetch);
        self.revision += 1;
        Ok(())
    }

    /// Asks an agent that probably has it for an object that is being fetched.
    pub(crate) fn seek_at(&mut self, name: ObjectName, holder: SocketAddr, cx: &mut ObjectCx<'_>) {
        if let Some(fetch) = self.fetches.get_mut(&name) {
            fetch.seek_at(holder, &mut self.allowance, cx);
        }
    }

    // --- reads by the application

    /// Returns whether an object is held locally, is being downloaded, failed to download, or is
    /// absent.
    #[must_use]
    pub fn state(&self, name: &ObjectName) -> ObjectState {
        if let Some(held) = self.store.find(name) {
            return ObjectState::Held(held.bytes.clone());
        }
        if let Some(fetch) = self.fetches.get(name) {
            return ObjectState::Fetching { come: fetch.pieces_come(), of: name.pieces() };
        }
        let failure = self.failures.iter().rev().find(|(failed, _)| failed == name);
        failure.map_or(ObjectState::Absent, |(_, failure)| ObjectState::Failed(*failure))
    }

    /// A number that rises with every change of an object's state.
    #[must_use]
    pub const fn revision(&self) -> u64 {
        self.revision
    }

    /// Panics if the object store, a download or an upload queue is inconsistent or over its limit.
    /// For tests and simulators.
    pub(crate) fn check_invariants(&self) {
        self.store.check_invariants();
        for fetch in self.fetches.values() {
            fetch.check_invariants();
        }
        assert!(self.fetches.len() <= FETCHES_MAX && self.failures.len() <= FAILURES_MAX);
        if let Some(server) = &self.server {
            server.check_invariants();
        }
        assert!(self.allowance.spent <= self.allowance.limit);
    }

    // --- rounds

    /// Returns when the object downloads next need processing; `None` if there are none.
    pub(crate) fn next_due(&self, now: Instant) -> Option<Instant> {
        let next = Instant::from_nanos(self.round_nanos() * (self.round_at(now) + 1));
        let due = |fetch: &Fetch| fetch.next_due(now).map_or(next, |due| due.clamp(now, next));
        self.fetches.values().map(due).min()
    }

    /// Advances all object downloads, starting with a random one so that they share the byte budget
    /// fairly.
    pub(crate) fn advance(&mut self, cx: &mut ObjectCx<'_>) {
        self.begin_round(cx.now);
        let mut names: Vec<_> = self.fetches.keys().copied().collect();
        let first = cx.rng.index(names.len());
        names.rotate_left(first);
        for name in names {
            let Some(fetch) = self.fetches.get_mut(&name) else { continue };
            match fetch.failure() {
                Some(failure) => self.fail(name, failure),
                None => fetch.advance(&mut self.allowance, cx),
            }
        }
    }

    fn round_nanos(&self) -> u64 {
        u64::try_from(self.config.round.as_nanos()).unwrap_or(u64::MAX).max(1)
    }

    fn round_at(&self, now: Instant) -> u64 {
        now.as_nanos() / self.round_nanos()
    }

    /// Resets the object transfer budgets and frees idle upload state, if a new round has begun.
    pub(crate) fn begin_round(&mut self, now: Instant) {
        let round = self.round_at(now);
        if round != self.allowance.round {
            self.allowance.round = round;
            self.allowance.spent = 0;
            self.server.take_if(|server| !server.begin_round(now));
        }
    }

    fn fail(&mut self, name: ObjectName, failure: Failure) {
        self.end_fetch(&name);
        if self.failures.len() >= FAILURES_MAX {
            self.failures.pop_front();
        }
        self.failures.push_back((name, failure));
        self.revision += 1;
    }

    fn end_fetch(&mut self, name: &ObjectName) -> Option<Fetch> {
        self.fetches.remove(name)
    }

    // --- frames

    /// Answers a search for an object, if it is held.
    pub(crate) fn on_seek(&mut self, to: SocketAddr, name: ObjectName, cx: &mut ObjectCx<'_>) {
        if self.store.find(&name).is_none() {
            return;
        }
        if !self.server(cx.now).spend(to, SEEK_BYTES_MAX, false) {
            cx.stats.objects_over_budget += 1;
        } else {
            cx.outbox.later(to, Content::Object(Intent::Have(name)));
        }
    }

    /// Notes that another agent has an object.
    pub(crate) fn on_have(&mut self, from: SocketAddr, name: ObjectName, cx: &mut ObjectCx<'_>) {
        self.begin_round(cx.now);
        if let Some(fetch) = self.fetches.get_mut(&name) {
            fetch.on_have(from, &mut self.allowance, cx);
        }
    }

    /// Queues the requested chunks for sending to `to`, if this agent holds the object.
    pub(crate) fn on_ask(&mut self, to: SocketAddr, ask: &Ask, cx: &mut ObjectCx<'_>) {
        if self.store.find(&ask.name).is_some() && !self.server(cx.now).enqueue(to, ask, cx.now) {
            cx.stats.objects_over_budget += 1;
        }
    }

    fn server(&mut self, now: Instant) -> &mut Server {
        self.begin_round(now);
        self.server.get_or_insert_with(|| Box::new(Server::new(self.config.serve_bytes_per_round)))
    }

    /// Verifies and stores a received chunk of an object. The result shows whether the object is
    /// now complete.
    ///
    /// # Errors
    /// The piece is forged.
    pub(crate) fn on_piece(
        &mut self,
        from: SocketAddr,
        piece: &PieceRef<'_>,
        cx: &mut ObjectCx<'_>,
    ) -> Result<Come, Reject> {
        let PieceRef { name, index, path, content } = *piece;
        self.begin_round(cx.now);
        let fetch = self.fetches.get_mut(&name);
        let Some(fetch) = fetch.and_then(|fetch| fetch.admit(from, index).then_some(fetch)) else {
            cx.stats.object_pieces_surplus += 1;
            return Ok(Come::Nothing);
        };
        if !verify(&name, index, path, content, cx.crypto) {
            fetch.refuse(from);
            return Err(Reject::Forged);
        }
        cx.stats.object_pieces_received += 1;
        self.revision += 1;
        fetch.take(from, index, content, cx.now);
        if !fetch.is_whole() {
            fetch.advance(&mut self.allowance, cx);
            return Ok(Come::Piece);
        }
        let Some(fetch) = self.end_fetch(&name) else { return Ok(Come::Piece) };
        let bytes = fetch.into_bytes();
        let tree = Tree::of(&bytes, cx.crypto);
        if !self.store.put(name, bytes, tree) {
            self.fail(name, Failure::StoreFull);
            return Ok(Come::Piece);
        }
        cx.stats.objects_fetched += 1;
        Ok(Come::Whole)
    }

    // --- sending

    /// Whether a queued object message still applies: a search only while the object is missing,
    /// and an offer only while it is held.
    pub(crate) fn is_due(&self, intent: &Intent) -> bool {
        match intent {
            Intent::Seek(name) => self.store.find(name).is_none(),
            Intent::Have(name) => self.store.find(name).is_some(),
            Intent::Ask(_) => true,
        }
    }

    /// Picks, round-robin, the next downloader that has chunks queued and whose network path
    /// `is_ready` for one.
    pub(crate) fn next_fetcher(
        &mut self,
        is_ready: impl Fn(SocketAddr) -> bool,
    ) -> Option<SocketAddr> {
        self.server.as_mut()?.next_fetcher(is_ready)
    }

    /// Dequeues the next chunk for the downloader `to`, if `fits` accepts its datagram size. Skips
    /// chunks of objects that are no longer held, and drops the queue once the upload budget is
    /// spent.
    pub(crate) fn pop_piece(
        &mut self,
        to: SocketAddr,
        is_bulk_open: bool,
        fits: impl FnOnce(usize) -> bool,
        stats: &mut Stats,
    ) -> Option<Requested> {
        let server = self.server.as_mut()?;
        while self.store.find(&server.first(to)?.name).is_none() {
            server.pop(to);
        }
        let piece @ Requested { name, index, .. } = server.first(to)?;
        let bytes = piece_overhead_bytes(&name, index) + name.piece_bytes(index).unwrap_or(0);
        if !fits(bytes) {
            return None;
        }
        if !server.spend(to, bytes, is_bulk_open) {
            server.refuse(to);
            stats.objects_over_budget += 1;
            return None;
        }
        server.pop(to);
        Some(piece)
    }

    /// Appends an object's chunk and its Merkle proof to `buffer`. Does nothing if the object is
    /// not held.
    pub(crate) fn put_piece(&self, name: &ObjectName, index: u32, buffer: &mut Vec<u8>) {
        let Some(held) = self.store.find(name) else { return };
        let from = (index as usize).saturating_mul(PIECE_BYTES).min(held.bytes.len());
        let rest = held.bytes.get(from..).unwrap_or_default();
        let content = rest.get(..PIECE_BYTES.min(rest.len())).unwrap_or_default();
        name.encode(buffer);
        buffer.put_varint(index.into());
        held.tree.put_path(index, buffer);
        buffer.put(content);
    }
}

/// The outcome of receiving one chunk of an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Come {
    /// The chunk was discarded, because no download was waiting for it.
    Nothing,
    /// The chunk was verified and accepted, but the object is not yet available.
    Piece,
    /// The chunk completed the object, which is now stored locally.
    Whole,
}

/// Bytes of the datagram that carries a piece of an object, at most.
fn piece_datagram_bytes(name: &ObjectName) -> usize {
    piece_overhead_bytes(name, name.pieces()) + name.piece_bytes(0).unwrap_or(PIECE_BYTES)
}

/// Bytes of the datagram that has carried this piece.
pub(crate) fn received_bytes(piece: &PieceRef<'_>) -> usize {
    piece_overhead_bytes(&piece.name, piece.index) + piece.content.len()
}

/// Returns the overhead, in bytes, of a datagram that carries an object chunk.
fn piece_overhead_bytes(name: &ObjectName, index: u32) -> usize {
    let path = name.depth() * HASH_BYTES;
    OVERHEAD_BYTES + FRAME_HEADER_BYTES + name.encoded_bytes() + varint_bytes(index.into()) + path
}
