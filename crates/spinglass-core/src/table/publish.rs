//! Rows that an agent issues: its own, those of the zones that it represents, and functions.
//!
//! A zone's row has several issuers, its representatives, so its version is a Lamport counter: the
//! highest that the issuer has seen plus one. They evaluate the same functions over tables that
//! gossip makes equal. If the row has been quiet, the first in rank issues it as soon as it learns
//! of a change, and any other in its next round. While it changes, the first in rank does, and the
//! others only if that one does not. So representatives whose tables differ for some rounds don't
//! undo each other's rows, and a dead or slow one costs only a few rounds. If none refreshes the
//! row, every agent in the zone evaluates the functions, and those elected step in.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::num::NonZero;

use spinglass_summary::{Function, Row, RowBuilder, Value};

use super::functions::{Summary, name_id};
use super::gossip::SKEW_MAX_MS;
use super::level::{Level, Merged, changes};
use super::{NewFunction, SetError, Table, TableCx};
use crate::id::Incarnation;
use crate::wire::table::row::{Draft, Kind, RowKey, TableRow, Version, contacts};
use crate::zone::ZonePath;

/// Rounds that a representative delays publishing a zone's summary for each representative ranked
/// ahead of it: about the time that gossip needs to deliver theirs. A summary this old also no
/// longer counts as recently updated.
const STAGGER_ROUNDS: u32 = 3;
/// The number of refresh periods without an update after which a zone's summary row counts as
/// abandoned.
const STALE_REFRESHES: u32 = 2;
/// The longest name of a function, in bytes.
const FUNCTION_NAME_BYTES_MAX: usize = 64;
/// Rounds that an agent waits, per agent ranked ahead of it, before installing a default summary
/// function. This leaves time for the other agent's installation to arrive.
const OFFER_ROUNDS: u32 = 60;

/// The event that triggers a check of whether to republish a zone's summary row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Due {
    /// A periodic gossip round has started.
    Round,
    /// A table row changed between two gossip rounds.
    News,
}

impl Table {
    /// Issues this agent's row if it has changed or is due for refreshing.
    pub(super) fn issue_own(&mut self, cx: &mut TableCx<'_>) {
        let Some(version) = self.own.next_version(self.round, self.config.refresh_rounds) else {
            return;
        };
        let draft = Draft {
            kind: Kind::Agent,
            zone: self.region.clone(),
            version,
            issued_ms: self.issue_ms(cx),
            is_removed: self.own.has_left(),
            attributes: self.own.attributes(),
        };
        self.issue(draft, cx);
    }

    /// Schedules this agent's row for republishing, since members that have dropped it accept only
    /// a higher version.
    pub(crate) const fn renew_own(&mut self) {
        self.own.renew();
    }

    /// Changes this agent's address. Its row says so as soon as it is issued, and so do those of
    /// the zones that it represents.
    pub(crate) fn set_address(&mut self, address: SocketAddr) {
        self.own.set_address(address);
    }

    /// Returns the incarnation number of this agent's table row, which is at least that of its
    /// member record.
    pub(crate) const fn incarnation(&self) -> Incarnation {
        self.own.incarnation()
    }

    /// Resumes membership with a higher incarnation number: `incarnation`, or the current one plus
    /// 1 if that is greater.
    pub(crate) fn live_on(&mut self, incarnation: Incarnation) {
        self.own.reincarnate(incarnation);
    }

    /// After a clock correction, republishes the rows that this agent timestamped so far in the
    /// future that peers reject them.
    pub(crate) fn date_anew(&mut self, cx: &mut TableCx<'_>) {
        self.own.renew();
        let latest = cx.wall_ms.saturating_add(SKEW_MAX_MS);
        if self.cleared_ms > latest {
            self.cleared_ms = cx.wall_ms;
        }
        let own = cx.crypto.public_key();
        let is_early = |row: &&Arc<TableRow>| {
            // The next round issues the rows of agents and zones.
            !row.kind().is_child() && row.issued_ms() > latest && *row.issuer() == own
        };
        let early: Vec<_> = self.held().filter(is_early).cloned().collect();
        for row in early {
            let (attributes, is_removed) = (row.attributes().clone(), row.is_removed());
            self.issue_shared(row.kind(), row.zone(), row.name(), attributes, is_removed, cx);
        }
    }

    /// Publishes the summary row of each enclosing zone if it is due, from the region upwards.
    pub(crate) fn issue_zones(&mut self, cx: &mut TableCx<'_>) {
        for depth in (1..self.levels.len()).rev() {
            self.issue_zone(depth, Due::Round, cx);
        }
    }

    /// Publishes changed zone summaries between gossip rounds, where this agent is the first
    /// representative and the row was not updated recently. A change thus moves up a level at once,
    /// from a single publisher.
    pub(super) fn issue_zones_at_once(&mut self, cx: &mut TableCx<'_>) {
        for depth in (1..self.levels.len()).rev() {
            self.issue_zone(depth, Due::News, cx);
        }
    }

    fn issue_zone(&mut self, depth: usize, due: Due, cx: &mut TableCx<'_>) {
        let (zone, parent) = (self.region.ancestor(depth), self.region.ancestor(depth - 1));
        let held = self.own_zone(depth).cloned();
        let refresh = self.config.refresh_rounds;
        let age = held.as_ref().map_or(u32::MAX, |line| self.round.saturating_sub(line.last_seen));
        let stale = refresh.saturating_mul(STALE_REFRESHES);
        let is_deserted = held.as_ref().is_some_and(|line| self.has_lost(line.row.contacts()));
        let is_orphan = age >= stale || is_deserted;
        let held_rank = held.as_ref().and_then(|line| self.rank(line.row.contacts()));
        // After some quiet, each representative issues the row in the next round after it learns of
        // a change: waiting until the first in rank learns of it too would cost rounds at every
        // level.
        let is_quiet = age >= STAGGER_ROUNDS;
        if due == Due::News && (is_orphan || held_rank != Some(0) || !is_quiet) {
            return;
        }
        if held_rank.is_none() && !is_orphan {
            self.set_pending(depth, None);
            return;
        }
        // The functions must not elect silent agents for an abandoned row. If a failure detector
        // removes those, every row counts: live agents refresh theirs seldom.
        let is_informed = self.own.refresh_factor() > 1 && depth + 1 == self.levels.len();
        let since = if is_orphan && !is_informed { self.round.saturating_sub(stale) } else { 0 };
        // A row whose date makes others refuse it is issued anew, like one that a directive has
        // cleared.
        let latest = cx.wall_ms.saturating_add(SKEW_MAX_MS);
        let is_cleared = held
            .as_ref()
            .map(|line| line.row.issued_ms())
            .is_some_and(|issued_ms| issued_ms > latest || self.is_cleared(Kind::Zone, issued_ms));
        // Most rounds change nothing that the row follows from.
        let changes = self.compared_changes(depth);
        let duty = self.duties.get(depth).copied().unwrap_or_default();
        if since == 0
            && age < refresh
            && !is_cleared
            && held.is_some()
            && changes.is_some()
            && duty.equal == changes
        {
            self.set_pending(depth, None);
            return;
        }
        let Summary { attributes, .. } = self.summaries.summarize(&self.levels, depth, since);
        // An agent that is no longer elected by its own reckoning still hands over.
        let elected: Vec<SocketAddr> = contacts(&attributes).collect();
        let Some(rank) = self.rank(&elected).or(held_rank) else { return };
        let rank = u32::try_from(rank).unwrap_or(u32::MAX);
        let is_due =
            is_cleared || age >= refresh.saturating_add(rank.saturating_mul(STAGGER_ROUNDS));
        let differs = held.as_ref().is_none_or(|line| *line.row.attributes() != attributes);
        self.note_equal(depth, changes.filter(|_| !differs && since == 0));
        if !differs && !is_due {
            self.set_pending(depth, None);
            return;
        }
        let since = duty.pending.map_or(self.round, NonZero::get);
        self.set_pending(depth, Some(since));
        let waited = self.round.saturating_sub(since);
        if is_quiet || waited >= rank.saturating_mul(STAGGER_ROUNDS) {
            self.set_pending(depth, None);
            let (kind, name) = (Kind::Zone, zone.last_name());
            self.issue_shared(kind, &parent, name, attributes, false, cx);
        }
    }

    /// Republishes the summary of the enclosing zone at `depth` with a version above `counter`,
    /// unless it already has one. Acts at most once per round.
    pub(super) fn reissue_zone(&mut self, depth: usize, counter: u64, cx: &mut TableCx<'_>) {
        let Some(line) = self.own_zone(depth).filter(|line| line.last_seen != self.round) else {
            return;
        };
        if line.row.version().counter <= counter {
            let (zone, attributes) = (line.row.zone().clone(), line.row.attributes().clone());
            let version = Version { incarnation: Incarnation(0), counter: counter + 1 };
            let (kind, issued_ms) = (Kind::Zone, self.issue_ms(cx));
            self.issue(Draft { kind, zone, version, issued_ms, is_removed: false, attributes }, cx);
        }
    }

    /// On departure, publishes the summary of the zone at `depth` without this agent, if it was a
    /// representative. If the zone is now empty, publishes a tombstone.
    pub(super) fn hand_over(
        &mut self,
        depth: usize,
        cx: &mut TableCx<'_>,
    ) -> Option<Arc<TableRow>> {
        let is_empty = self.levels.get(depth)?.children().next().is_none();
        if !is_empty && !self.speaks_for(depth) {
            return None;
        }
        let (zone, parent) = (self.region.ancestor(depth), self.region.ancestor(depth - 1));
        let attributes = self.summaries.summarize(&self.levels, depth, 0).attributes;
        self.issue_shared(Kind::Zone, &parent, zone.last_name(), attributes, is_empty, cx);
        let key = *self.zone_keys.get(depth)?;
        Some(Arc::clone(&self.levels.get(depth - 1)?.find(key)?.row))
    }

    /// Returns a counter that advances whenever a zone's published or locally computed summary may
    /// have changed, or `None` if unknown.
    pub(super) fn compared_changes(&self, depth: usize) -> Option<NonZero<u32>> {
        let of_parent = depth.checked_sub(1).and_then(|parent| self.levels.get(parent));
        let of_row = of_parent.map_or(0, Level::changes);
        let of_texts = self.summaries.texts().changes();
        NonZero::new(changes(&self.levels, depth).wrapping_add(of_row).wrapping_add(of_texts))
    }

    /// Records the change count at which a zone's published summary matched the local one, so that
    /// it need not be recomputed until the next change.
    pub(super) fn note_equal(&mut self, depth: usize, equal: Option<NonZero<u32>>) {
        if let Some(duty) = self.duties.get_mut(depth) {
            duty.equal = equal;
        }
    }

    fn set_pending(&mut self, depth: usize, round: Option<u32>) {
        if let Some(duty) = self.duties.get_mut(depth) {
            duty.pending = round.and_then(NonZero::new);
        }
    }

    /// Returns this agent's index in a zone's list of representatives, if it is one of them.
    pub(super) fn rank(&self, contacts: &[SocketAddr]) -> Option<usize> {
        let position = |address| contacts.iter().position(|contact| *contact == address);
        position(self.own.address()).or_else(|| position(self.own.former_address()?))
    }

    /// Publishes a summary function's table row, or a tombstone for it if `function` is `None`.
    pub(super) fn issue_function(
        &mut self,
        zone: &ZonePath,
        name: &str,
        function: Option<Row>,
        cx: &mut TableCx<'_>,
    ) -> Result<(), SetError> {
        self.depth_of(zone)?;
        check_name(name)?;
        self.issue_named(Kind::Function, zone, name, function, cx).map(|_| ())
    }

    /// Installs a function unless the zone has one of this name, or had one that was removed.
    ///
    /// All agents may offer the same function again and again: those that speak for the zone's rows
    /// act, in turn, and the others do nothing. The row gets the lowest version, so that it never
    /// replaces a function that a user installed, or removed, where this agent did not see it yet.
    ///
    /// The zone forgets a removed row after a while. Offers repeat the removal before that.
    ///
    /// # Errors
    /// The name or the text is not valid, or the zone is not on the path; nothing changed.
    pub(crate) fn offer(
        &mut self,
        zone: &ZonePath,
        name: &str,
        sql: &str,
        cx: &mut TableCx<'_>,
    ) -> Result<(), SetError> {
        let depth = self.depth_of(zone)?;
        check_name(name)?;
        let key = RowKey::of_name(Kind::Function, zone, name, cx.crypto);
        let level = self.levels.get(depth);
        let held = level.and_then(|level| level.find(key));
        let removed_for = match held {
            Some(line) if !line.row.is_removed() => return Ok(()),
            Some(line) => Some(self.round.saturating_sub(line.last_seen)),
            // The function lapsed, or its issuer lied. Lower versions are refused for a while.
            None if level.is_some_and(|level| level.highest(key).is_some()) => return Ok(()),
            None => None,
        };
        let Some(turn) = self.turn_to_offer(depth).filter(|_| !self.is_joining()) else {
            return Ok(());
        };
        let wait = turn.saturating_mul(OFFER_ROUNDS);
        if let Some(rounds) = removed_for {
            let is_due = rounds >= (self.config.gone_rounds / 2).saturating_add(wait);
            return if is_due { self.issue_function(zone, name, None, cx) } else { Ok(()) };
        }
        if self.round < wait {
            return Ok(());
        }
        Function::parse(sql).map_err(SetError::Sql)?;
        let attributes = NewFunction::from(sql).attributes(name, None);
        let (limit, got) = (super::ATTRIBUTE_BYTES_MAX, attributes.encoded_bytes());
        if got > limit {
            return Err(SetError::TooLarge { limit, got });
        }
        let (kind, zone, version) = (Kind::Function, zone.clone(), Version::default());
        let issued_ms = self.issue_ms(cx);
        self.issue(Draft { kind, zone, version, issued_ms, is_removed: false, attributes }, cx);
        Ok(())
    }

    /// Returns this agent's rank among the agents or zone representatives in the table at `depth`,
    /// ordered by row name. The rank staggers the installation of default functions.
    fn turn_to_offer(&self, depth: usize) -> Option<u32> {
        if !self.own.is_present() {
            return None;
        }
        let mut rows: Vec<_> = self.levels.get(depth)?.children().map(|line| &line.row).collect();
        rows.sort_by_key(|row| (row.name(), row.key()));
        let mut speakers = rows.iter().flat_map(|row| row.contacts());
        u32::try_from(speakers.position(|speaker| *speaker == self.own.address())?).ok()
    }

    /// Publishes the table row of a summary function or directive, or a tombstone for it if
    /// `attributes` is `None`.
    pub(super) fn issue_named(
        &mut self,
        kind: Kind,
        zone: &ZonePath,
        name: &str,
        attributes: Option<Row>,
        cx: &mut TableCx<'_>,
    ) -> Result<Arc<TableRow>, SetError> {
        let is_removed = attributes.is_none();
        let attributes = attributes.unwrap_or_else(|| {
            let mut builder = RowBuilder::default();
            builder.set(name_id(), Value::text(name));
            builder.build()
        });
        let (limit, got) = (super::ATTRIBUTE_BYTES_MAX, attributes.encoded_bytes());
        if got > limit {
            return Err(SetError::TooLarge { limit, got });
        }
        let issued = self.issue_shared(kind, zone, name, attributes, is_removed, cx);
        let key = RowKey::of_name(kind, zone, name, cx.crypto);
        let line = self.levels.get(zone.depth()).and_then(|level| level.find(key));
        line.filter(|_| issued).map(|line| Arc::clone(&line.row)).ok_or(SetError::Closed)
    }

    /// Publishes a table row that several agents may write, with a version one above the highest
    /// known. Returns whether it was stored.
    fn issue_shared(
        &mut self,
        kind: Kind,
        zone: &ZonePath,
        name: &str,
        attributes: Row,
        is_removed: bool,
        cx: &mut TableCx<'_>,
    ) -> bool {
        let key = RowKey::of_name(kind, zone, name, cx.crypto);
        let level = self.levels.get(zone.depth());
        let highest = level.and_then(|level| level.highest(key)).unwrap_or_default();
        let issued_ms = self.issue_ms(cx);
        // A directive must also supersede earlier ones that only an absent agent has saved.
        let lowest = if kind == Kind::Order { issued_ms / 1000 } else { 0 };
        let counter = highest.counter.saturating_add(1).max(lowest);
        let version = Version { incarnation: Incarnation(0), counter };
        let zone = zone.clone();
        self.issue(Draft { kind, zone, version, issued_ms, is_removed, attributes }, cx)
    }

    fn issue(&mut self, draft: Draft, cx: &mut TableCx<'_>) -> bool {
        cx.stats.signatures_made += 1;
        cx.stats.rows_issued += 1;
        let Some(row) = draft.sign(cx.crypto).map(Arc::new) else { return false };
        if let Some(pool) = &mut self.pool {
            pool.add(&row);
        }
        !matches!(self.merge(&row), Merged::Old | Merged::Full)
    }

    /// Stores a verified row in its zone's table if it is newer and fits, and queues the resulting
    /// events.
    pub(super) fn merge(&mut self, row: &Arc<TableRow>) -> Merged {
        let (depth, lines_max) = (row.zone().depth(), self.lines_max());
        let Some(level) = self.levels.get(depth) else { return Merged::Old };
        let held = level.find(row.key()).map(|line| Arc::clone(&line.row));
        if !self.make_room_for(row, held.as_deref()) {
            return Merged::Full;
        }
        let Some(level) = self.levels.get_mut(depth) else { return Merged::Old };
        let merged = level.merge(row, self.round, lines_max);
        if matches!(merged, Merged::Added | Merged::Replaced) {
            self.changes.on_merged(row);
            self.note_change(held.as_deref(), Some(row));
        }
        if let (Merged::Replaced, Kind::Function, Some(held)) = (merged, row.kind(), held) {
            self.summaries.texts_mut().on_replaced(held, row);
        }
        merged
    }
}

/// Checks that a summary function's name consists of 1 to 64 lowercase letters, digits, `-`, `_` or
/// `.`.
fn check_name(name: &str) -> Result<(), SetError> {
    let legal =
        |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"-_.".contains(&byte);
    let fits = (1..=FUNCTION_NAME_BYTES_MAX).contains(&name.len());
    if fits && name.bytes().all(legal) { Ok(()) } else { Err(SetError::BadName(name.into())) }
}
