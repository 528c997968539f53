//! Audits: whether a zone's row follows from the zone's table.
//!
//! Functions that give the same result everywhere compute a zone's row from its table, and every
//! agent in the zone holds that table. So each agent compares the zone's row with the one that it
//! would issue itself. While the table changes, honest rows lag, so a round counts only if the row
//! came after the table's last change. This agent's own table may also be the one that lags. For
//! its region, three such rounds are enough if a majority of the zone's agents, or twelve, last
//! showed the same table, and none showed another one in those rounds. Otherwise, and for zones
//! above the region, it takes four refreshes.
//!
//! A zone is not audited for a while after an agent or a zone in it came or went: see
//! [`SETTLE_ROUNDS`].
//!
//! A false row has no automatic consequence: its issuer may be mistaken, or run another version. An
//! event reports it now and then, and honest representatives keep issuing correct rows.
//!
//! Zones are not audited if a function of theirs lapses by the clock, which differs between hosts,
//! or if a function's text is missing.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use core::net::{IpAddr, SocketAddr};

use super::level::{Level, changes};
use super::{Table, TableCx};
use crate::event::Event;
use crate::id::MemberId;

/// Rounds for which a published zone summary must differ from the one computed from an unchanged
/// local table before it is reported as false, provided that enough peers hold the same table.
const FALSE_ROUNDS: u32 = 3;
/// Rounds for which audits of a zone's summary pause after an agent or child zone joins, leaves or
/// restarts. Tables differ for up to half this time while a removal spreads or a partition heals.
const SETTLE_ROUNDS: u32 = 60;
/// Rounds by which the refresh of a zone's summary row may be overdue before the row counts as
/// abandoned.
const LATE_ROUNDS: u32 = 5;
/// Upper and lower bounds on the number of peers that must hold the same table before a false zone
/// summary is reported early.
const AGREED_MAX: usize = 12;
const AGREED_MIN: usize = 2;
/// Refresh periods after which a mismatching zone summary is reported even without agreeing peers.
/// By then gossip has delivered every row, and lost representatives have been replaced.
const ALONE_REFRESHES: u32 = 4;
/// Minimum number of rounds between two reports that the same agent published a false zone summary.
const REPORT_ROUNDS: u32 = 60;
/// Maximum number of publishers of mismatching summaries tracked per zone. When full, the oldest
/// entry is dropped.
const ISSUERS_MAX: usize = 8;

/// State for checking that the published summary of one of this agent's enclosing zones matches the
/// zone's table.
#[derive(Debug, Default)]
pub(super) struct Audit {
    /// The change count, at the last audit, of the rows and functions from which the zone's summary
    /// is computed.
    changes: u32,
    /// The round in which the audit last saw the zone's table change.
    since: u32,
    /// Number of arrivals, departures and restarts, and the round in which the last one was seen.
    moves: u32,
    moved: u32,
    /// The peers whose copy of the zone's table matched the local one at their latest comparison
    /// since it changed. Stored as hashes of their addresses to save memory.
    agreed: Vec<u32>,
    /// Whether a peer's copy of the zone's table differed from the local one in this round.
    is_contradicted: bool,
    /// The agents that published mismatching summaries. Boxed, since there usually are none.
    disputes: Option<Box<Disputes>>,
}

/// Tracks the agents whose published zone summary differs from the locally computed one.
#[derive(Debug, Default)]
struct Disputes {
    /// Each agent whose summary has mismatched since the table last changed, with two counts of
    /// such rounds: in total, and since a peer last showed a different table.
    differed: Vec<(MemberId, u32, u32)>,
    /// Agents recently reported for a false zone summary, each with the round of the report.
    reported: Vec<(MemberId, u32)>,
}

impl Table {
    /// Checks the published summary of each enclosing zone against the locally computed one, and
    /// reports lasting mismatches.
    pub(super) fn audit(&mut self, cx: &mut TableCx<'_>) {
        let leaf = self.levels.len().saturating_sub(1);
        for depth in 1..=leaf {
            let changes = changes(&self.levels, depth);
            let age = self.own_zone(depth).map(|line| self.round.saturating_sub(line.last_seen));
            let is_neglected =
                age.is_none_or(|age| age >= self.config.refresh_rounds + LATE_ROUNDS);
            let Some(audit) = self.audits.get_mut(depth) else { continue };
            let is_contradicted = core::mem::take(&mut audit.is_contradicted);
            let moves = self.levels.get(depth).map_or(0, Level::moves);
            // An agent that steps in for silent representatives leaves them out at first.
            if audit.moves != moves || is_neglected {
                (audit.moves, audit.moved) = (moves, self.round);
            }
            if audit.changes != changes {
                (audit.changes, audit.since) = (changes, self.round);
                audit.agreed.clear();
                if let Some(disputes) = &mut audit.disputes {
                    disputes.differed.clear();
                }
                continue;
            }
            let since = audit.since;
            if self.round.saturating_sub(audit.moved) < SETTLE_ROUNDS {
                continue;
            }
            let Some(issuer) = self.differs(depth, since) else { continue };
            let Some(audit) = self.audits.get_mut(depth) else { continue };
            let disputes = audit.disputes.get_or_insert_default();
            let (rounds, undisputed) = disputes.count(issuer, is_contradicted);
            let rows = self.levels.get(depth).map_or(0, |level| level.children().count());
            // Above the region, all neighbours may have missed the same row.
            let agreed =
                depth == leaf && audit.agreed.len() >= (rows / 2 + 1).clamp(AGREED_MIN, AGREED_MAX);
            let alone = self.config.refresh_rounds.saturating_mul(ALONE_REFRESHES);
            let is_false = agreed && undisputed >= FALSE_ROUNDS || rounds >= alone;
            if is_false && disputes.should_report(issuer, self.round) {
                cx.stats.false_summaries += 1;
                let zone = String::from(self.region.ancestor(depth).as_str());
                self.changes.push_event(Event::FalseSummary { zone, issuer });
            }
        }
    }

    /// Records, for the summary audit, whether the peer at `other` holds the same table at `depth`
    /// as this agent.
    pub(super) fn note_comparison(&mut self, depth: usize, other: SocketAddr, is_same: bool) {
        // Only the region's table counts.
        let Some(audit) = self.audits.last_mut().filter(|_| depth + 1 == self.levels.len()) else {
            return;
        };
        let other = match other.ip() {
            IpAddr::V4(ip) => ip.to_bits().rotate_left(16) ^ u32::from(other.port()),
            IpAddr::V6(ip) => {
                let bits = ip.to_bits();
                (bits ^ bits >> 32 ^ bits >> 64) as u32 ^ u32::from(other.port()).rotate_left(16)
            }
        };
        if !is_same {
            audit.is_contradicted = true;
            audit.agreed.retain(|it| *it != other);
        } else if audit.agreed.len() < AGREED_MAX && !audit.agreed.contains(&other) {
            audit.agreed.push(other);
        }
    }

    /// Returns the publisher of the zone summary at `depth`, if that summary arrived after round
    /// `since` and differs from the locally computed one.
    fn differs(&mut self, depth: usize, since: u32) -> Option<MemberId> {
        let row = &self.own_zone(depth).filter(|line| line.last_seen > since)?.row;
        let changes = self.compared_changes(depth);
        if changes.is_some() && self.duties.get(depth)?.equal == changes {
            return None;
        }
        let functions = self.levels.iter().take(depth + 1).flat_map(Level::functions);
        let is_unsure =
            |function| self.summaries.texts().awaits(function) || function.lapses_ms().is_some();
        let is_own = row.member().0.starts_with(&self.own.key().0.to_le_bytes());
        if is_own || functions.into_iter().any(|function| is_unsure(function)) {
            return None;
        }
        let said = self.summaries.summarize(&self.levels, depth, 0).attributes;
        let equivocator = (said != *row.attributes()).then(|| row.member());
        self.note_equal(depth, changes.filter(|_| equivocator.is_none()));
        equivocator
    }
}

impl Disputes {
    fn count(&mut self, issuer: MemberId, is_contradicted: bool) -> (u32, u32) {
        if is_contradicted {
            for (_, _, undisputed) in &mut self.differed {
                *undisputed = 0;
            }
        }
        let fresh = u32::from(!is_contradicted);
        let held = self.differed.iter_mut().find(|(it, ..)| *it == issuer);
        if let Some((_, rounds, undisputed)) = held {
            (*rounds, *undisputed) = (*rounds + 1, *undisputed + fresh);
            return (*rounds, *undisputed);
        }
        if self.differed.len() >= ISSUERS_MAX {
            self.differed.remove(0);
        }
        self.differed.push((issuer, 1, fresh));
        (1, fresh)
    }

    /// Whether to report a false summary by `issuer` now. Records the report, so that repeats are
    /// rate-limited.
    fn should_report(&mut self, issuer: MemberId, round: u32) -> bool {
        self.reported.retain(|(_, reported)| round.saturating_sub(*reported) < REPORT_ROUNDS);
        let is_reported = self.reported.iter().any(|(it, _)| *it == issuer);
        let should_report = !is_reported && self.reported.len() < ISSUERS_MAX;
        if should_report {
            self.reported.push((issuer, round));
        }
        should_report
    }
}
