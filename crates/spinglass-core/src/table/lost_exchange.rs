//! How an agent learns of the zones that were [lost](super::lost) before it started.
//!
//! ```text
//!  asker ── lost request: the rows that I have ──▶ a gossip partner
//!        ◀── lost row … ─────────────────────────  nothing, if it has no others
//! ```
//!
//! The answers are the signed rows themselves, and are checked like any row. A newcomer asks at
//! doubling intervals: datagrams get lost, its partners may be new too, and a zone may have been
//! under suspicion when it joined. Later an agent asks only while it knows a lost zone, and only
//! for removals. So a site that was cut off, and has lost all others, alarms nobody when it
//! returns.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::gossip::SKEW_MAX_MS;
use super::listing::PAGE_BYTES_MAX;
use super::lost::{REMEMBERED_FOR, is_removal};
use super::{Kind, Table, TableCx, UnverifiedRow, ZonePath};
use crate::event::Reject;
use crate::wire::frame::types::Frame;
use crate::wire::table::lost::LostRequest;

/// The number of exchanges for which an agent counts as a newcomer. It asks in the 1st, 2nd, 4th …
/// 64th, and the rest leaves time for the answers.
const NEWCOMER_EXCHANGES: u8 = 96;
/// The number of exchanges between two later requests.
const LATER_INTERVAL: u8 = 16;

/// Counts the rounds in which this agent has compared tables with others, to time its requests.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Exchanges(u8);

impl Exchanges {
    pub(super) const SETTLED: Self = Self(NEWCOMER_EXCHANGES);

    const fn is_newcomer(self) -> bool {
        self.0 < NEWCOMER_EXCHANGES
    }

    /// Counts an exchange, and returns whether a request is due in it.
    const fn advance(&mut self) -> bool {
        self.0 += 1;
        if self.0 == NEWCOMER_EXCHANGES + LATER_INTERVAL {
            *self = Self::SETTLED;
            return true;
        }
        self.is_newcomer() && self.0.is_power_of_two()
    }
}

impl Table {
    /// Asks this round's gossip partners about lost zones, if that is due.
    pub(super) fn request_lost(&mut self, partners: &[SocketAddr], cx: &mut TableCx<'_>) {
        let is_newcomer = self.join.exchanges.is_newcomer();
        if partners.is_empty() || !is_newcomer && !self.has_lost_zones() {
            return;
        }
        // Until it has the live zones' rows, this agent cannot know which zones have returned.
        if self.is_synchronized() && self.agents_in_all() > 1 && self.join.exchanges.advance() {
            let held = self.lost_rows().map(|row| row.short_hash()).collect();
            let request = [Frame::LostRequest(LostRequest { is_newcomer, held })];
            for to in partners {
                cx.outbox.ask(*to, &request);
            }
        }
    }

    /// Sends an agent of `region` the rows that it lacks, up to a page of a listing.
    pub(crate) fn on_lost_request(
        &mut self,
        to: SocketAddr,
        region: &ZonePath,
        request: &LostRequest,
        cx: &mut TableCx<'_>,
    ) {
        let mut rows = Vec::new();
        for row in self.lost_rows() {
            let is_wanted = request.is_newcomer || row.kind() == Kind::Function;
            if is_wanted
                && region.is_within(row.zone())
                && !request.held.contains(&row.short_hash())
            {
                rows.push(Arc::clone(row));
            }
        }
        if rows.is_empty() {
            return;
        }
        // Rows that the asker refuses must not fill each answer.
        let first = self.rng.index(rows.len());
        rows.rotate_left(first);
        let mut room = PAGE_BYTES_MAX.min(self.budget.listing_bytes());
        for row in &rows {
            let Some(left) = room.checked_sub(row.encoded().len()) else { break };
            room = left;
            self.budget.spend_on_listing(row.encoded().len());
            if let Ok(row) = UnverifiedRow::parse(row.encoded()) {
                cx.stats.rows_sent += 1;
                cx.outbox.send(to, &[Frame::LostRow(row)]);
            }
        }
    }

    /// Verifies and keeps the last row of a lost zone, or the tombstone that has removed one.
    ///
    /// # Errors
    /// The row is forged, or is neither of these.
    pub(crate) fn on_lost_row(
        &mut self,
        row: UnverifiedRow<'_>,
        cx: &mut TableCx<'_>,
    ) -> Result<(), Reject> {
        cx.stats.rows_received += 1;
        let depth = self.depth_of(row.zone()).map_err(|_| Reject::Misplaced)?;
        let level = self.levels.get(depth).ok_or(Reject::Misplaced)?;
        if row.issued_ms() > cx.wall_ms.saturating_add(SKEW_MAX_MS) {
            return Err(Reject::Misplaced);
        }
        let key = row.key(cx.crypto);
        let held = self.lost_rows().find(|held| held.key() == key);
        let is_news = match row.kind() {
            Kind::Zone if depth + 1 < self.levels.len() && !row.is_removed() => {
                // This agent's own sight of a zone counts for more than a report.
                let has_seen = level.highest(key).is_some() || self.zone_keys.contains(&key);
                self.join.exchanges.is_newcomer() && !has_seen && held.is_none()
            }
            Kind::Function if is_removal(row.name()) => {
                held.is_none_or(|held| held.issued_ms() < row.issued_ms())
            }
            _ => return Err(Reject::Misplaced),
        };
        let age = Duration::from_millis(cx.wall_ms.saturating_sub(row.issued_ms()));
        if !is_news || age >= REMEMBERED_FOR || self.is_cleared(row.kind(), row.issued_ms()) {
            cx.stats.rows_surplus += 1;
            return Ok(());
        }
        let row = self.verified(row, key, cx)?;
        if self.note_reported(row, age) && self.join.exchanges.is_newcomer() {
            // The answer may have been cut short.
            self.join.exchanges = Exchanges::default();
        }
        Ok(())
    }
}
