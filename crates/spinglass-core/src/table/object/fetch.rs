//! An object being fetched: the pieces that came or were asked for, and the agents to ask.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;
use core::net::SocketAddr;

use bytes::{Bytes, BytesMut};

use super::source::Source;
use super::{BASE_BYTES_PER_ROUND, Failure, ObjectCx};
use crate::time::Instant;
use crate::wire::outbox::Content;
use crate::wire::table::object::{Ask, Intent};
use crate::wire::table::object_name::ObjectName;

/// Maximum number of agents from which one object is downloaded in parallel. Further offers are
/// ignored.
const SOURCES_MAX: usize = 8;
/// An object download stops searching for more sources once it has this many.
const SOURCES_WANTED: usize = 3;
/// Minimum number of rounds between two searches for agents that hold an object being downloaded.
const SEEK_ROUNDS: u64 = 5;
/// Maximum number of unanswered requests asking agents whether they hold an object. When full, the
/// oldest is forgotten.
const SOUGHT_MAX: usize = 32;
/// Maximum number of agents that an object download bans for sending forged chunks. With more, the
/// download fails.
const FORGERS_MAX: usize = 64;
/// Rounds without a new chunk after which an object download fails: half a minute by default.
const GIVE_UP_ROUNDS: u32 = 300;

/// The byte budget that all object downloads share in the current round.
#[derive(Debug, Clone, Copy)]
pub(super) struct Allowance {
    pub(super) round: u64,
    pub(super) limit: usize,
    pub(super) spent: usize,
}

impl Allowance {
    /// Returns the bytes of object chunks that may still be requested from `source` in this round.
    fn left(&self, source: &Source, is_overloaded: bool) -> usize {
        let is_congested = is_overloaded || source.has_long_queue();
        let limit = if is_congested { self.limit.min(BASE_BYTES_PER_ROUND) } else { self.limit };
        limit.saturating_sub(self.spent).min((limit / 2).saturating_sub(source.bytes_asked))
    }
}

#[derive(Debug)]
pub(super) struct Fetch {
    name: ObjectName,
    pieces: BTreeMap<u32, Bytes>,
    /// The object's chunks that were requested but lost, and must be requested again.
    again: BTreeSet<u32>,
    /// The index of the object's first chunk that has never been requested.
    next: u32,
    sources: Vec<Source>,
    sought: VecDeque<SocketAddr>,
    forgers: BTreeSet<SocketAddr>,
    last_seek: Option<u64>,
    last_round: Option<u64>,
    /// Rounds since the download last received a new chunk, excluding those in which this agent was
    /// paused.
    idle_rounds: u32,
    /// Whether any agent ever said that it has the object.
    is_met: bool,
}

impl Fetch {
    pub(super) const fn new(name: ObjectName) -> Self {
        Self {
            name,
            pieces: BTreeMap::new(),
            again: BTreeSet::new(),
            next: 0,
            sources: Vec::new(),
            sought: VecDeque::new(),
            forgers: BTreeSet::new(),
            last_seek: None,
            last_round: None,
            idle_rounds: 0,
            is_met: false,
        }
    }

    pub(super) fn pieces_come(&self) -> u32 {
        u32::try_from(self.pieces.len()).unwrap_or(u32::MAX)
    }

    pub(super) fn is_whole(&self) -> bool {
        self.pieces_come() == self.name.pieces()
    }

    /// Returns the reason why the object download has failed, or `None` if it can continue.
    pub(super) fn failure(&self) -> Option<Failure> {
        if self.idle_rounds <= GIVE_UP_ROUNDS && self.forgers.len() <= FORGERS_MAX {
            return None;
        }
        Some(if self.is_met { Failure::NoAnswer } else { Failure::NotFound })
    }

    /// Returns when the download next needs [`advance`](Self::advance) to request chunks or detect
    /// a timeout, apart from the start of each round.
    pub(super) fn next_due(&self, now: Instant) -> Option<Instant> {
        self.sources.iter().filter_map(|source| source.next_due(now)).min()
    }

    /// Detects lost chunks of an object download and requests more. Once per round, also replaces
    /// unresponsive sources.
    pub(super) fn advance(&mut self, allowance: &mut Allowance, cx: &mut ObjectCx<'_>) {
        for source in &mut self.sources {
            self.again.extend(core::iter::from_fn(|| source.pop_lost(cx.now)));
        }
        if self.last_round.replace(allowance.round) != Some(allowance.round) {
            self.idle_rounds += 1;
            self.drop_sources(|source| source.is_silent(cx.now));
            // Sources take turns at being first to the budget.
            let first = usize::from(self.sources.len() > 1);
            self.sources.rotate_left(first);
            for source in &mut self.sources {
                source.bytes_asked = 0;
            }
            self.seek(allowance, cx);
        }
        // Retries go to a source that answers.
        self.sources.sort_by_key(Source::timeouts);
        let mut sources = core::mem::take(&mut self.sources);
        for source in &mut sources {
            self.ask(source, allowance, cx);
        }
        self.sources = sources;
    }

    fn drop_sources(&mut self, is_dropped: impl Fn(&Source) -> bool) {
        for source in self.sources.extract_if(.., |source| is_dropped(source)) {
            self.again.extend(source.in_flight());
        }
    }

    /// Asks a few agents that may have the object whether they do.
    fn seek(&mut self, allowance: &mut Allowance, cx: &mut ObjectCx<'_>) {
        let round = allowance.round;
        let is_early = self.last_seek.is_some_and(|last| round < last + SEEK_ROUNDS);
        if is_early || self.sources.len() >= SOURCES_WANTED {
            return;
        }
        self.last_seek = Some(round);
        for to in cx.table.choose_holders(&self.name, cx.rng) {
            self.seek_at(to, allowance, cx);
        }
    }

    pub(super) fn seek_at(
        &mut self,
        to: SocketAddr,
        allowance: &mut Allowance,
        cx: &mut ObjectCx<'_>,
    ) {
        let is_source = self.sources.iter().any(|source| source.address == to);
        let cost = super::SEEK_BYTES_MAX;
        if is_source || self.forgers.contains(&to) || allowance.spent + cost > allowance.limit {
            return;
        }
        allowance.spent += cost;
        if self.sought.len() >= SOUGHT_MAX {
            self.sought.pop_front();
        }
        self.sought.push_back(to);
        cx.stats.object_seeks_sent += 1;
        cx.outbox.later(to, Content::Object(Intent::Seek(self.name)));
    }

    /// Adds `from` as a download source after it reports having the object. Unsolicited reports are
    /// ignored.
    pub(super) fn on_have(
        &mut self,
        from: SocketAddr,
        allowance: &mut Allowance,
        cx: &mut ObjectCx<'_>,
    ) {
        let Some(at) = self.sought.iter().position(|sought| *sought == from) else { return };
        self.sought.remove(at);
        let is_known = self.sources.iter().any(|source| source.address == from);
        if is_known || self.sources.len() >= SOURCES_MAX || self.forgers.contains(&from) {
            return;
        }
        self.is_met = true;
        self.sources.push(Source::new(from, cx.now));
        self.advance(allowance, cx);
    }

    /// Requests pieces from a source, as far as its window and the round's budget allow.
    fn ask(&mut self, source: &mut Source, allowance: &mut Allowance, cx: &mut ObjectCx<'_>) {
        let cost = super::piece_datagram_bytes(&self.name);
        loop {
            let count = source.wanted(cx.now).min(allowance.left(source, cx.is_overloaded) / cost);
            let first_new = self.next;
            let pieces: Vec<u32> = (0..count).map_while(|_| self.next_missing()).collect();
            if pieces.is_empty() {
                return;
            }
            for &piece in &pieces {
                source.on_request(piece, piece < first_new, cx.now);
            }
            source.bytes_asked += pieces.len() * cost;
            allowance.spent += pieces.len() * cost;
            cx.stats.object_pieces_asked += pieces.len() as u64;
            let intent = Intent::Ask(Ask { name: self.name, pieces });
            cx.outbox.later(source.address, Content::Object(intent));
        }
    }

    /// Returns the index of the next chunk to request, preferring lost chunks to those never
    /// requested.
    fn next_missing(&mut self) -> Option<u32> {
        if let Some(piece) = self.again.pop_first() {
            return Some(piece);
        }
        let piece = self.next;
        let exists = piece < self.name.pieces();
        self.next += u32::from(exists);
        exists.then_some(piece)
    }

    fn source(&mut self, address: SocketAddr) -> Option<&mut Source> {
        self.sources.iter_mut().find(|source| source.address == address)
    }

    /// Whether a received chunk should be verified and stored: it comes from a known source, and is
    /// in flight from it or presumed lost. Records that source's other chunks as late.
    pub(super) fn admit(&mut self, from: SocketAddr, index: u32) -> bool {
        let is_given_up = self.again.contains(&index);
        let Some(source) = self.source(from) else { return false };
        let is_awaited = is_given_up || source.in_flight().any(|asked| asked == index);
        if !is_awaited {
            source.on_late_piece();
        }
        is_awaited
    }

    /// Stores a verified chunk of the object, and credits its arrival to the source `from`.
    pub(super) fn take(&mut self, from: SocketAddr, index: u32, content: &[u8], now: Instant) {
        self.again.remove(&index);
        self.pieces.insert(index, Bytes::copy_from_slice(content));
        self.idle_rounds = 0;
        if let Some(source) = self.source(from) {
            source.on_piece(index, now);
        }
    }

    /// Bans `from` as a source for the rest of this download, because it sent a forged chunk.
    pub(super) fn refuse(&mut self, from: SocketAddr) {
        self.forgers.insert(from);
        self.drop_sources(|source| source.address == from);
    }

    /// Concatenates the downloaded chunks into the whole object. All chunks must have arrived.
    pub(super) fn into_bytes(self) -> Bytes {
        let mut whole = BytesMut::with_capacity(self.name.bytes());
        for piece in self.pieces.values() {
            whole.extend_from_slice(piece);
        }
        whole.freeze()
    }

    pub(super) fn check_invariants(&self) {
        for source in &self.sources {
            source.check_invariants();
        }
        assert!(self.sources.len() <= SOURCES_MAX);
        assert!(self.sought.len() <= SOUGHT_MAX && self.forgers.len() <= FORGERS_MAX + 1);
        let in_flight = self.sources.iter().flat_map(Source::in_flight);
        let missing: Vec<u32> = in_flight.chain(self.again.iter().copied()).collect();
        let has_come = |piece| self.pieces.contains_key(piece);
        assert!(!missing.iter().any(has_come), "a piece that came is asked for");
        let known = self.pieces.len() + missing.len();
        assert!(known == self.next as usize, "a piece that nobody thinks of");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_overloaded_agent_limits_object_downloads_to_the_base_byte_budget() {
        let source = Source::new(SocketAddr::from(([127, 0, 0, 1], 1)), Instant::default());
        let allowance = Allowance { round: 0, limit: 1 << 20, spent: BASE_BYTES_PER_ROUND - 9 };
        assert_eq!([false, true].map(|it| allowance.left(&source, it)), [1 << 19, 9]);
    }
}
