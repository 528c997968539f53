//! One zone's table, as one agent holds it.
//!
//! Merging is a join: per line the newest row wins, so the order in which rows come doesn't matter,
//! and two agents that hold the same rows have the same digest. The versions of removed rows are
//! remembered for as long as the settings say, so that no old row returns.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::compact::make_room;
use crate::wire::table::gossip::{PARTS, part_of};
use crate::wire::table::row::{Kind, RowKey, TableRow, Version};
use crate::zone::ZonePath;

/// An agent's copy of one zone's table, with the rows sorted by key.
#[derive(Debug)]
pub(crate) struct Level {
    zone: ZonePath,
    lines: Vec<Line>,
    /// The sum of the row hashes in each key range. Agents that hold the same rows have equal sums.
    digest: [u32; PARTS],
    /// Versions of rows that are gone, and the round in which each may be forgotten.
    gone: BTreeMap<RowKey, (Version, u32)>,
    /// The keys of changed rows that have not yet been forwarded to peers, unsorted.
    news: Vec<RowKey>,
    /// Counts content changes of agent and zone rows. `function_changes` does the same for function
    /// rows.
    changes: u32,
    function_changes: u32,
    /// Counts the joins, departures and restarts seen in this zone's table.
    moves: u32,
}

/// One entry of a zone's table: the newest row for a key. An agent holds hundreds, which take most
/// of its memory.
#[derive(Debug, Clone)]
pub(crate) struct Line {
    pub(crate) row: Arc<TableRow>,
    /// The upper 32 bits of the row's key, cached so that a binary search rarely dereferences the
    /// row.
    front: u32,
    /// The local gossip round in which the row arrived, from which its expiry timeout runs.
    pub(crate) last_seen: u32,
}

impl Line {
    pub(crate) fn key(&self) -> RowKey {
        self.row.key()
    }
}

/// Result of merging a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Merged {
    /// The row was inserted, since the table had none with its key.
    Added,
    /// The row replaced an older one.
    Replaced,
    /// The same row or a newer one is known.
    Old,
    /// The table is full.
    Full,
}

impl Level {
    pub(crate) const fn new(zone: ZonePath) -> Self {
        Self {
            zone,
            lines: Vec::new(),
            digest: [0; PARTS],
            gone: BTreeMap::new(),
            news: Vec::new(),
            changes: 0,
            function_changes: 0,
            moves: 0,
        }
    }

    /// Number of changes in the content of agents' and zones' rows.
    pub(crate) const fn changes(&self) -> u32 {
        self.changes
    }

    /// Number of changes of functions' rows.
    pub(crate) const fn function_changes(&self) -> u32 {
        self.function_changes
    }

    /// Returns the number of joins, departures and restarts seen in this zone's table.
    pub(crate) const fn moves(&self) -> u32 {
        self.moves
    }

    fn note_change(&mut self, kind: Kind) {
        let count = match kind {
            Kind::Agent | Kind::Zone => &mut self.changes,
            Kind::Function | Kind::Order => &mut self.function_changes,
        };
        *count = count.wrapping_add(1);
    }

    pub(crate) const fn zone(&self) -> &ZonePath {
        &self.zone
    }

    pub(crate) fn lines(&self) -> &[Line] {
        &self.lines
    }

    /// Rows of agents or child zones, which the functions summarise.
    pub(crate) fn children(&self) -> impl Iterator<Item = &Line> {
        self.lines.iter().filter(|line| line.row.kind().is_child() && !line.row.is_removed())
    }

    /// Iterates over the rows of the summary functions installed in this zone, which also apply to
    /// all zones below it.
    pub(crate) fn functions(&self) -> impl Iterator<Item = &Arc<TableRow>> {
        let rows = self.lines.iter().map(|line| &line.row);
        rows.filter(|row| row.kind() == Kind::Function && !row.is_removed())
    }

    /// Returns the rows that hold fleet-wide commands (directives), including cancelled ones.
    pub(crate) fn directives(&self) -> impl Iterator<Item = &Arc<TableRow>> {
        self.lines.iter().map(|line| &line.row).filter(|row| row.kind() == Kind::Order)
    }

    pub(crate) fn find(&self, key: RowKey) -> Option<&Line> {
        self.lines.get(self.position(key).ok()?)
    }

    /// Returns the table entries whose keys lie in `from..=to`.
    pub(crate) fn between(&self, from: RowKey, to: RowKey) -> &[Line] {
        let start = self.position(from).unwrap_or_else(|position| position);
        let end = self.position(to).map_or_else(|position| position, |position| position + 1);
        self.lines.get(start..end).unwrap_or(&[])
    }

    /// Searches for `key`, returning `Ok` with its entry's index, or `Err` with the index at which
    /// to insert it.
    fn position(&self, key: RowKey) -> Result<usize, usize> {
        let front = front(key);
        self.lines
            .binary_search_by(|line| line.front.cmp(&front).then_with(|| line.key().cmp(&key)))
    }

    /// Returns the highest known version of the row with this key, even if the row was removed.
    pub(crate) fn highest(&self, key: RowKey) -> Option<Version> {
        let held = self.find(key).map(|line| line.row.version());
        held.max(self.gone.get(&key).map(|(version, _)| *version))
    }

    pub(crate) const fn digest(&self) -> [u32; PARTS] {
        self.digest
    }

    /// Whether a row with this key, version and bytes may be new.
    pub(crate) fn wants(&self, key: RowKey, version: Version, bytes: &[u8]) -> bool {
        let gone = self.gone.get(&key).is_some_and(|(gone, _)| version <= *gone);
        let is_newer = |held: &TableRow| {
            held.version() < version || held.version() == version && held.encoded() != bytes
        };
        !gone && self.find(key).is_none_or(|line| is_newer(&line.row))
    }

    pub(crate) fn merge(&mut self, row: &Arc<TableRow>, round: u32, lines_max: usize) -> Merged {
        debug_assert!(row.zone() == &self.zone);
        let key = row.key();
        if self.gone.get(&key).is_some_and(|(gone, _)| row.version() <= *gone) {
            return Merged::Old;
        }
        let line = Line { row: Arc::clone(row), front: front(key), last_seen: round };
        let (mut is_news, mut is_same_incarnation) = (true, false);
        let position = self.position(key);
        let merged = match position {
            Ok(at) => {
                let Some(held) = self.lines.get_mut(at) else { return Merged::Old };
                if !row.supersedes(&held.row) {
                    return Merged::Old;
                }
                is_news = !held.row.says_same(row);
                is_same_incarnation = held.row.version().incarnation == row.version().incarnation;
                let old = core::mem::replace(held, line).row;
                subtract(&mut self.digest, &old);
                Merged::Replaced
            }
            Err(_) if self.lines.len() >= lines_max => return Merged::Full,
            Err(at) => {
                make_room(&mut self.lines);
                self.lines.insert(at, line);
                Merged::Added
            }
        };
        add(&mut self.digest, row);
        self.gone.remove(&key);
        if is_news || row.kind() == Kind::Function {
            self.note_change(row.kind());
        }
        self.moves = self.moves.wrapping_add(u32::from(!is_same_incarnation || row.is_removed()));
        // An added line can't be among them already: removing a line also removes its news.
        if is_news && (merged == Merged::Added || !self.news.contains(&key)) {
            self.news.push(key);
        }
        merged
    }

    /// Removes the row with this key, leaving a tombstone that rejects versions up to `last` until
    /// round `forget`.
    pub(crate) fn remove(
        &mut self,
        key: RowKey,
        last: Version,
        forget: u32,
        gone_max: usize,
    ) -> Option<Line> {
        let line = self.lines.remove(self.position(key).ok()?);
        self.news.retain(|news| *news != key);
        subtract(&mut self.digest, &line.row);
        self.note_change(line.row.kind());
        self.moves = self.moves.wrapping_add(1);
        if self.gone.len() >= gone_max {
            // The one that would be forgotten first.
            let first = self.gone.iter().min_by_key(|(_, (_, forget))| *forget);
            if let Some(first) = first.map(|(key, _)| *key) {
                self.gone.remove(&first);
            }
        }
        self.gone.insert(key, (last, forget));
        Some(line)
    }

    /// Removes the rows that `is_it` selects without leaving tombstones, since their versions might
    /// be too high for any honest row to supersede.
    pub(crate) fn take(&mut self, is_it: impl Fn(&Line) -> bool) -> Vec<Line> {
        let (taken, others) = core::mem::take(&mut self.lines).into_iter().partition(is_it);
        self.lines = others;
        let taken: Vec<Line> = taken;
        for line in &taken {
            self.news.retain(|news| *news != line.key());
            subtract(&mut self.digest, &line.row);
            self.note_change(line.row.kind());
            self.moves = self.moves.wrapping_add(1);
        }
        taken
    }

    /// Drains the changed rows that await forwarding, in key order, each with the round in which it
    /// arrived.
    pub(crate) fn take_news(&mut self) -> impl Iterator<Item = (u32, Arc<TableRow>)> {
        let mut news = core::mem::take(&mut self.news);
        news.sort_unstable();
        let lines = news.into_iter().filter_map(|key| self.find(key));
        lines.map(|line| (line.last_seen, Arc::clone(&line.row)))
    }

    pub(crate) fn forget_gone(&mut self, round: u32) {
        self.gone.retain(|_, (_, forget)| *forget > round);
    }

    pub(crate) fn check_invariants(&self) {
        let pairs = self.lines.iter().zip(self.lines.iter().skip(1));
        assert!(pairs.into_iter().all(|(a, b)| a.key() < b.key()), "lines out of order");
        assert!(self.lines.iter().all(|line| line.front == front(line.key())));
        assert!(self.news.iter().all(|key| self.find(*key).is_some()), "news that are not held");
        let mut sum = [0; PARTS];
        for line in &self.lines {
            add(&mut sum, &line.row);
        }
        assert!(sum == self.digest, "a digest that does not fit its rows");
    }
}

/// Returns a counter that advances when a row or function changes from which the summary of the
/// zone at `depth` is computed.
pub(super) fn changes(levels: &[Level], depth: usize) -> u32 {
    let of_functions = levels.iter().take(depth + 1).map(Level::function_changes);
    let of_rows = levels.get(depth).map_or(0, Level::changes);
    of_functions.fold(of_rows, u32::wrapping_add)
}

/// The upper half of a key, which sorts as the whole key does.
const fn front(key: RowKey) -> u32 {
    (key.0 >> 32) as u32
}

fn add(digest: &mut [u32; PARTS], row: &TableRow) {
    if let Some(part) = digest.get_mut(part_of(row.key())) {
        *part = part.wrapping_add(share(row));
    }
}

fn subtract(digest: &mut [u32; PARTS], row: &TableRow) {
    if let Some(part) = digest.get_mut(part_of(row.key())) {
        *part = part.wrapping_sub(share(row));
    }
}

/// Returns a row's contribution to the digest of its key range: the first four bytes of its hash.
fn share(row: &TableRow) -> u32 {
    let [a, b, c, d, ..] = row.hash().0;
    u32::from_le_bytes([a, b, c, d])
}
