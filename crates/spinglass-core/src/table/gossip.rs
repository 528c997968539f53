//! Rounds of the table's gossip, and its [messages](crate::wire::table::gossip).

use alloc::collections::BTreeSet;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cmp::Reverse;
use core::net::SocketAddr;

use super::equivocation::counts_ahead;
use super::level::{Level, Line, Merged};
use super::round_budget::{RoundBudget, Use};
use super::{Table, TableCx, ZonePath};
use crate::event::Reject;
use crate::rng::Prng;
use crate::wire::frame::types::Frame;
use crate::wire::outbox::Content;
use crate::wire::table::gossip::{
    Inventory, InventoryLine, LINES_BYTES_MAX, LINES_MAX, PARTS, TableDigest, Want, keys_of,
};
use crate::wire::table::row::{Kind, RowKey, TableRow, UnverifiedRow, Version};

/// How far a table row's timestamp may be ahead of the local clock before the row is rejected. This
/// never blocks a key permanently, since versions are counters.
pub(crate) const SKEW_MAX_MS: u64 = 60_000;
/// Maximum number of removed rows that a zone's table remembers.
pub(super) const GONE_MAX: usize = 4096;
/// Rounds between two attempts to reach a seed once others are known. They heal a partition that
/// lasted longer than rows are kept.
pub(super) const REJOIN_ROUNDS: u32 = 10;
/// If a zone's table has more rows than this, a joining agent is sent only `INTRODUCED` of them. A
/// seed that reconciled full tables with many newcomers would serve few per round, and the rest
/// would know no other agent to ask.
const MANY_LINES: usize = 16;
const INTRODUCED: usize = 2;
/// The number of random table entries tried when picking a gossip partner, before falling back to a
/// full scan.
const DRAWS: usize = 4;
/// Random agents per level that are notified at once of a departure.
const GOODBYES: usize = 4;

impl Table {
    /// Notes the recent share of unanswered probes, in millionths.
    pub(crate) const fn note_loss(&mut self, lost_ppm: u32) {
        self.effort.note(lost_ppm);
    }

    /// Runs one round of table gossip: expires rows, publishes this agent's rows and sends digests.
    /// `lost` lists, in ascending order, the rows that the local failure detector drops without a
    /// quorum.
    pub(crate) fn on_round(&mut self, lost: &[RowKey], cx: &mut TableCx<'_>) {
        self.round += 1;
        self.budget.begin_round(self.config.bytes_per_round);
        self.count_sync();
        self.drop_silent(lost);
        self.drop_lapsed(cx.wall_ms);
        self.prune_directives(cx.wall_ms);
        self.issue_own(cx);
        if self.own.is_present() {
            self.issue_zones(cx);
            self.audit(cx);
        }
        self.pass_on(cx);
        let partners = self.choose_partners();
        self.retry_listing(&partners, cx);
        self.request_lost(&partners, cx);
        for to in partners.into_iter().filter(|_| !self.is_being_listed()) {
            cx.outbox.later(to, Content::TableDigest);
        }
    }

    /// Announces this agent's departure. Its final row and updated summaries of the zones that it
    /// represented go at once to the remaining representatives and a few others: everyone in a
    /// small region, or else its `observers`, which would otherwise report it as failed. Gossip
    /// informs the rest.
    pub(crate) fn leave(&mut self, observers: &[SocketAddr], cx: &mut TableCx<'_>) {
        self.own.leave();
        self.issue_own(cx);
        let own = self.levels.last().and_then(|level| level.find(self.own.key()));
        let mut rows: Vec<_> = own.map(|line| Arc::clone(&line.row)).into_iter().collect();
        for depth in (1..self.levels.len()).rev() {
            rows.extend(self.hand_over(depth, cx));
        }
        for depth in 0..self.levels.len() {
            let held: Vec<_> =
                rows.iter().filter(|row| row.zone().depth() <= depth).cloned().collect();
            let mut heirs = BTreeSet::new();
            heirs.extend((0..GOODBYES).filter_map(|_| self.choose_sibling(depth)));
            if depth + 1 == self.levels.len() {
                let others = self.agents().filter_map(|row| row.contacts().first());
                let is_small = others.clone().nth(MANY_LINES).is_none();
                heirs.extend(others.filter(|_| is_small).chain(observers));
            }
            // The next newcomer is likely to ask the same member, which may be in another zone.
            heirs.extend(self.join.introducer);
            // The representatives of the zone at this depth are in its table.
            let heir = held.iter().filter(|row| row.zone().depth() + 1 == depth);
            heirs.extend(heir.flat_map(|row| row.contacts()));
            for to in heirs {
                cx.outbox.later(to, Content::Rows(held.clone()));
            }
        }
    }

    /// Drops table rows that have not been refreshed in time. Higher zones get longer timeouts,
    /// because dead agents must expire first, and the representatives that replace them must still
    /// know which agents to contact.
    fn drop_silent(&mut self, lost: &[RowKey]) {
        let agents_silent = self.config.silent_rounds.saturating_mul(self.own.refresh_factor());
        let (round, own, gone) = (self.round, self.own.key(), self.config.gone_rounds);
        let heights = (1..=self.levels.len() as u32).rev();
        let mut dropped = Vec::new();
        for (level, height) in self.levels.iter_mut().zip(heights) {
            let silent = self.config.silent_rounds.saturating_mul(height);
            level.forget_gone(round);
            let kept = super::lasting::kept_removals(level);
            let is_silent = |line: &&Line| {
                let patience = match (line.row.kind(), line.row.is_removed()) {
                    (Kind::Function, false) | (Kind::Order, _) => return false,
                    // Agents that missed the removal of a function still hold it.
                    (Kind::Function, true) if kept.contains(&line.key()) => return false,
                    (Kind::Function, true) => gone,
                    (Kind::Zone, _) | (Kind::Agent, true) => silent,
                    (Kind::Agent, false) => agents_silent,
                };
                let is_silent = round.saturating_sub(line.last_seen) > patience;
                line.key() != own && (is_silent || lost.binary_search(&line.key()).is_ok())
            };
            let lines = level.lines().iter().filter(is_silent);
            let lines: Vec<(RowKey, Version)> =
                lines.map(|line| (line.key(), line.row.version())).collect();
            for (key, last) in lines {
                dropped.extend(level.remove(key, last, round.saturating_add(gone), GONE_MAX));
            }
        }
        self.note_gone(&dropped);
        self.note_lost(&dropped);
        for Line { row, .. } in dropped {
            self.remember(&row);
        }
    }

    /// Picks this round's gossip partners: an agent of the region, a representative of a sibling of
    /// each zone that this agent represents, an enclosing zone's representative that is missing
    /// from the local table, and a newly discovered peer.
    fn choose_partners(&mut self) -> Vec<SocketAddr> {
        let mut partners = Vec::new();
        let (leaf, are_zones_due) = (self.levels.len() - 1, self.are_zones_due());
        for depth in (0..self.levels.len()).rev() {
            if depth == leaf || are_zones_due && self.compares_for(depth + 1) {
                let comparisons = self.effort.of(1, &mut self.rng);
                partners.extend((0..comparisons).filter_map(|_| self.choose_sibling(depth)));
            }
        }
        let stranger = (1..=leaf).rev().find_map(|depth| self.choose_stranger(depth));
        partners.extend(stranger);
        partners.extend(self.addresses.take_stranger());
        let is_rejoin = self.round.is_multiple_of(REJOIN_ROUNDS) && self.looks_for_absent();
        if partners.is_empty() && (are_zones_due || self.agents_in_all() <= 1) || is_rejoin {
            let known = self.addresses.seeds().iter().chain(self.addresses.lost_zones());
            let known: Vec<_> = known.filter(|address| *address != self.own.address()).collect();
            let drawn = known.get(self.rng.index(known.len()));
            partners.extend(drawn.filter(|it| are_zones_due || self.zone_of(**it).is_none()));
        }
        partners.extend(self.choose_absent());
        let tries_seeds = are_zones_due && (!self.may_be_quiet() || self.looks_for_absent());
        partners.extend(self.choose_missing(tries_seeds));
        partners.sort_unstable();
        partners.dedup();
        partners
    }

    /// Whether this agent looks for agents that the table lacks, as the representatives of its
    /// path's first zone do.
    pub(crate) fn looks_for_absent(&self) -> bool {
        self.levels.len() == 1 || self.speaks_for(1)
    }

    /// Whether the agent is a representative of the zone at `depth` of its path.
    pub(super) fn speaks_for(&self, depth: usize) -> bool {
        self.own_zone(depth).is_some_and(|line| self.rank(line.row.contacts()).is_some())
    }

    /// Returns the summary entry of this agent's enclosing zone at `depth`, from the parent zone's
    /// table.
    pub(super) fn own_zone(&self, depth: usize) -> Option<&Line> {
        let line = self.levels.get(depth.checked_sub(1)?)?.find(*self.zone_keys.get(depth)?)?;
        Some(line).filter(|line| !line.row.is_removed())
    }

    /// Picks a representative of the enclosing zone at `depth` that is missing from the local
    /// table. Contacting it lets a newcomer find its zone, and merges halves of a zone that formed
    /// separately.
    fn choose_stranger(&mut self, depth: usize) -> Option<SocketAddr> {
        let unknown = self.unknown_speakers(depth);
        unknown.get(self.rng.index(unknown.len())).copied()
    }

    pub(super) fn unknown_speakers(&self, depth: usize) -> Vec<SocketAddr> {
        let speakers = self.own_zone(depth).map_or(&[][..], |line| line.row.contacts());
        let stands = |speaker: &SocketAddr| {
            let mut rows = self.levels.get(depth).into_iter().flat_map(Level::children);
            *speaker == self.own.address() || rows.any(|line| line.row.contacts().contains(speaker))
        };
        speakers.iter().filter(|speaker| !stands(speaker)).copied().collect()
    }

    /// Picks a gossip partner's address from a random row of the zone table at `depth`, excluding
    /// this agent's own row.
    pub(super) fn choose_sibling(&mut self, depth: usize) -> Option<SocketAddr> {
        let row = self.choose_line(depth)?;
        let is_other = |contact: &&SocketAddr| **contact != self.own.address();
        let contacts: Vec<_> = row.contacts().iter().filter(is_other).collect();
        contacts.get(self.rng.index(contacts.len())).map(|contact| **contact)
    }

    /// A random agent's or zone's row of the table at `depth`, other than this agent's own.
    fn choose_line(&mut self, depth: usize) -> Option<Arc<TableRow>> {
        let level = self.levels.get(depth)?;
        let own = if depth + 1 < self.levels.len() {
            *self.zone_keys.get(depth + 1)?
        } else {
            self.own.key()
        };
        let is_other = |line: &&Line| {
            let row = &line.row;
            row.kind().is_child() && !row.is_removed() && line.key() != own
        };
        // Most lines are others: a few draws find one, at a cost that does not grow with the table.
        let lines = level.lines();
        let mut draws = (0..DRAWS).filter_map(|_| lines.get(self.rng.index(lines.len())));
        let row = draws.find(is_other).map(|line| Arc::clone(&line.row));
        row.or_else(|| {
            let others: Vec<&Line> = lines.iter().filter(is_other).collect();
            others.get(self.rng.index(others.len())).map(|line| Arc::clone(&line.row))
        })
    }

    /// Returns the hashes of all zone tables held here, which a gossip partner compares with its
    /// own.
    pub(crate) fn digest(&self) -> TableDigest {
        TableDigest { levels: self.levels.iter().map(Level::digest).collect() }
    }

    /// Answers a peer's table digest by listing the row versions of each key range whose hash
    /// differs, starting with the innermost shared zone.
    pub(crate) fn on_digest(
        &mut self,
        to: SocketAddr,
        region: &ZonePath,
        digest: &TableDigest,
        cx: &mut TableCx<'_>,
    ) {
        cx.stats.table_digests_received += 1;
        let shared = self.shared_levels(region).min(digest.levels.len());
        for depth in (0..shared).rev() {
            let (Some(level), Some(theirs)) = (self.levels.get(depth), digest.levels.get(depth))
            else {
                continue;
            };
            if is_newcomer(level, theirs) {
                self.introduce(to, depth, cx);
                continue;
            }
            let own = level.digest();
            self.note_comparison(depth, to, own == *theirs);
            let Some(level) = self.levels.get(depth) else { continue };
            let parts = own.iter().zip(theirs).enumerate();
            let differ = parts.filter(|(_, (own, theirs))| own != theirs).map(|(part, _)| part);
            let mut differ: Vec<usize> = differ.collect();
            let first = self.rng.index(differ.len());
            differ.rotate_left(first);
            let starts = differ.iter().map(|part| first_listed(level, *part, &mut self.rng));
            let starts: Vec<usize> = starts.collect();
            let parts = differ.into_iter().zip(starts);
            let mut pieces = parts.flat_map(|(part, start)| Pieces::new(level, depth, part, start));
            let all_sent = send_inventories(to, &mut pieces, &mut self.budget, cx);
            cx.stats.table_over_budget += u64::from(!all_sent);
        }
    }

    /// Sends the rows of a few random agents to a newcomer, which asks them for the rest.
    fn introduce(&mut self, to: SocketAddr, depth: usize, cx: &mut TableCx<'_>) {
        let drawn: Vec<_> = (0..INTRODUCED).filter_map(|_| self.choose_line(depth)).collect();
        self.send_rows(to, drawn, Use::News, cx);
    }

    /// Returns how many zone tables, counted from the root, this agent has in common with an agent
    /// of `region`.
    pub(super) fn shared_levels(&self, region: &ZonePath) -> usize {
        self.region.common_depth(region) + 1
    }

    /// Compares a peer's list of row versions with the local table, sends the rows that the peer
    /// lacks, and requests those that are newer there.
    pub(crate) fn on_inventory(
        &mut self,
        to: SocketAddr,
        region: &ZonePath,
        theirs: &Inventory,
        cx: &mut TableCx<'_>,
    ) {
        let depth = usize::from(theirs.depth);
        if depth >= self.shared_levels(region) {
            return;
        }
        if self.on_dropped(theirs, cx) {
            return;
        }
        self.reissue_if_missing(theirs, cx);
        self.report_lost(to, theirs, cx);
        let Some(level) = self.levels.get(depth) else { return };
        let keys: Vec<RowKey> =
            theirs.lines.iter().filter(|line| is_newer(level, line)).map(|line| line.key).collect();
        let held = level.between(theirs.from, theirs.to).iter();
        let mut news: Vec<&Line> = held.filter(|line| lacks(&theirs.lines, line)).collect();
        news.sort_by_key(|line| Reverse(line.last_seen));
        let rows: Vec<_> = news.into_iter().map(|line| Arc::clone(&line.row)).collect();
        self.send_rows(to, rows, Use::Rows, cx);
        if !keys.is_empty() {
            cx.outbox.ask(to, &[Frame::Want(Want { depth: theirs.depth, keys })]);
        }
    }

    /// Answers a request for rows.
    pub(crate) fn on_want(
        &mut self,
        to: SocketAddr,
        region: &ZonePath,
        want: &Want,
        cx: &mut TableCx<'_>,
    ) {
        let depth = usize::from(want.depth);
        if depth >= self.shared_levels(region) {
            return;
        }
        let Some(level) = self.levels.get(depth) else { return };
        let found = want.keys.iter().filter_map(|key| level.find(*key));
        let rows = found.map(|line| Arc::clone(&line.row)).collect();
        self.send_rows(to, rows, Use::Rows, cx);
    }

    pub(super) fn send_rows(
        &mut self,
        to: SocketAddr,
        rows: Vec<Arc<TableRow>>,
        what: Use,
        cx: &mut TableCx<'_>,
    ) {
        let mut sent = Vec::new();
        for row in rows {
            if !self.budget.take(what, row.encoded().len()) {
                cx.stats.table_over_budget += 1;
                break;
            }
            sent.push(row);
        }
        if !sent.is_empty() {
            cx.stats.rows_sent += sent.len() as u64;
            cx.outbox.later(to, Content::Rows(sent));
        }
    }

    /// Verifies and merges a row that another agent sent.
    ///
    /// # Errors
    /// The row is forged, or belongs in no table held here.
    pub(crate) fn on_row(
        &mut self,
        row: UnverifiedRow<'_>,
        cx: &mut TableCx<'_>,
    ) -> Result<(), Reject> {
        cx.stats.rows_received += 1;
        let Ok(depth) = self.depth_of(row.zone()) else { return Err(Reject::Misplaced) };
        let is_leaf = depth + 1 == self.levels.len();
        let belongs_here = match row.kind() {
            Kind::Agent => is_leaf,
            Kind::Zone => !is_leaf,
            Kind::Function => true,
            Kind::Order => depth == 0,
        };
        let is_early = row.issued_ms() > cx.wall_ms.saturating_add(SKEW_MAX_MS);
        if !belongs_here || is_early || counts_ahead(&row) {
            return Err(Reject::Misplaced);
        }
        if row.is_directive() && !self.has_capacity_for_directive(row.name()) {
            cx.stats.table_full += 1;
            return Ok(());
        }
        let key = row.key(cx.crypto);
        let is_over = row.has_lapsed(cx.wall_ms) || self.is_cleared(row.kind(), row.issued_ms());
        let level = self.levels.get(depth).ok_or(Reject::Misplaced)?;
        if is_over || !level.wants(key, row.version(), row.bytes()) {
            cx.stats.rows_surplus += 1;
            return Ok(());
        }
        let row = self.verified(row, key, cx)?;
        if key == self.own.key() {
            self.own.outlive(row.version());
            return Ok(());
        }
        self.note_conflicting_row(&row);
        match self.merge(&row) {
            Merged::Full => cx.stats.table_full += 1,
            Merged::Added | Merged::Replaced => cx.stats.rows_merged += 1,
            Merged::Old => cx.stats.rows_surplus += 1,
        }
        self.continue_listing(cx);
        Ok(())
    }

    pub(super) fn verified(
        &mut self,
        row: UnverifiedRow<'_>,
        key: RowKey,
        cx: &mut TableCx<'_>,
    ) -> Result<Arc<TableRow>, Reject> {
        if let Some(shared) = self.pool.as_mut().and_then(|pool| pool.find(row.bytes())) {
            return Ok(shared);
        }
        cx.stats.signatures_checked += 1;
        let row = Arc::new(row.verify(key, cx.crypto).ok_or(Reject::Forged)?);
        if let Some(pool) = &mut self.pool {
            pool.add(&row);
        }
        Ok(row)
    }
}

/// Sends row-version lists (inventories), packing as many per datagram as fit, and stops at the
/// first that exceeds the byte budget. Returns whether all were sent.
fn send_inventories(
    to: SocketAddr,
    pieces: &mut dyn Iterator<Item = (Inventory, usize)>,
    bytes_left: &mut RoundBudget,
    cx: &mut TableCx<'_>,
) -> bool {
    let (mut batch, mut filled, mut all_sent) = (Vec::new(), 0, true);
    for (inventory, bytes) in pieces {
        if !bytes_left.take(Use::Inventory, bytes) {
            all_sent = false;
            break;
        }
        cx.stats.table_inventories_sent += 1;
        if filled + bytes > LINES_BYTES_MAX {
            cx.outbox.ask(to, &batch);
            batch.clear();
            filled = 0;
        }
        batch.push(Frame::Inventory(inventory));
        filled += bytes;
    }
    if !batch.is_empty() {
        cx.outbox.ask(to, &batch);
    }
    all_sent
}

/// Whether a peer's digest shows that it holds almost none of a large zone table, so that a full
/// comparison is not worthwhile.
fn is_newcomer(level: &Level, theirs: &[u32; PARTS]) -> bool {
    // Rows of agents that have left introduce nobody.
    let is_large = level.children().nth(MANY_LINES).is_some();
    is_large && theirs.iter().filter(|part| **part != 0).count() <= 1
}

/// Returns the index of the row at which to start listing a key range. It is random if the list
/// needs several messages, so that all rows have an equal chance if the budget cuts it short.
fn first_listed(level: &Level, part: usize, rng: &mut Prng) -> usize {
    let (first, last) = keys_of(part);
    let lines = level.between(first, last).len();
    if lines > LINES_MAX { rng.index(lines) } else { 0 }
}

/// An iterator over the row-version lists that together cover one key range of a zone's table. Each
/// fits in a datagram, and comes with its size in bytes.
struct Pieces<'a> {
    depth: u8,
    /// The key range's table entries, split at the entry where the listing starts.
    before: &'a [Line],
    after: &'a [Line],
    /// The next range of row keys whose versions are to be listed.
    next: Option<(RowKey, RowKey)>,
    /// The keys below the listing's starting point, which are covered last by wrapping around.
    wrap: Option<(RowKey, RowKey)>,
}

impl<'a> Pieces<'a> {
    fn new(level: &'a Level, depth: usize, part: usize, start: usize) -> Self {
        let depth = u8::try_from(depth).unwrap_or(u8::MAX);
        let (first, last) = keys_of(part);
        let (before, after) = level.between(first, last).split_at(start);
        // The first pieces cover the keys from the start line on; the last ones, all lower keys.
        let from = after.first().filter(|_| start > 0).map(Line::key);
        let wrap = from.map(|from| (first, RowKey(from.0.saturating_sub(1))));
        Self { depth, before, after, next: Some((from.unwrap_or(first), last)), wrap }
    }
}

impl Iterator for Pieces<'_> {
    type Item = (Inventory, usize);

    fn next(&mut self) -> Option<Self::Item> {
        let (from, to) = self.next.or_else(|| {
            self.after = core::mem::take(&mut self.before);
            self.wrap.take()
        })?;
        let mut piece = Inventory { depth: self.depth, from, to, lines: Vec::new() };
        let mut bytes = piece.encoded_bytes();
        self.next = None;
        while let Some((line, rest)) = self.after.split_first() {
            let (key, version, hash) = (line.key(), line.row.version(), line.row.short_hash());
            let listed = InventoryLine { key, version, hash };
            let more = listed.encoded_bytes();
            if bytes + more > LINES_BYTES_MAX || piece.lines.len() == LINES_MAX {
                // Keys rise, so the key before this one is no less than the last one listed.
                piece.to = RowKey(key.0.saturating_sub(1));
                self.next = Some((key, to));
                break;
            }
            bytes += more;
            piece.lines.push(listed);
            self.after = rest;
        }
        Some((piece, bytes))
    }
}

/// Whether the row version that a peer lists is newer than any known locally for that key.
fn is_newer(level: &Level, theirs: &InventoryLine) -> bool {
    match level.find(theirs.key) {
        Some(held) => (held.row.version(), held.row.short_hash()) < (theirs.version, theirs.hash),
        None => level.highest(theirs.key).is_none_or(|gone| gone < theirs.version),
    }
}

/// Whether a peer's row-version list omits the local row `held`, or shows an older version of it.
fn lacks(theirs: &[InventoryLine], held: &Line) -> bool {
    match theirs.binary_search_by_key(&held.key(), |line| line.key) {
        Ok(at) => theirs.get(at).is_some_and(|line| {
            (line.version, line.hash) < (held.row.version(), held.row.short_hash())
        }),
        Err(_) => true,
    }
}
