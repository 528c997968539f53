//! Gives neighbours' times to the [`clock`](crate::clock), and issues rows anew if it corrects the
//! time.

use alloc::sync::Arc;

use super::Node;
use crate::clock::Source;
use crate::id::MemberId;
use crate::table::{Kind, SKEW_MAX_MS, TableCx, TableRow, UnverifiedRow};
use crate::time::Now;

/// The timestamp of a received table row, which serves as a sample of its publisher's clock.
#[derive(Debug, Clone, Copy)]
pub(super) struct Dated {
    member: MemberId,
    issued_ms: u64,
    /// The count of merged table rows before this one arrived, to detect whether it was merged too.
    merged: u64,
}

impl Node {
    /// The host's time, corrected by most neighbours' clocks. Every call takes corrected times;
    /// [`Driver`](crate::Driver) passes them.
    #[must_use]
    pub const fn date(&self, host: Now) -> Now {
        self.clock.date(host)
    }

    /// The correction added to the time of this member's host, in milliseconds: negative if that is
    /// ahead of most neighbours, and 0 while it agrees with them.
    #[must_use]
    pub const fn clock_correction_ms(&self) -> i64 {
        self.clock.correction_ms()
    }

    /// Whether neighbours' clocks differ by so much that they refuse each other's rows, and too few
    /// of them agree to correct the others.
    #[must_use]
    pub const fn is_clock_disputed(&self) -> bool {
        self.clock.is_disputed()
    }

    /// Samples the publisher's clock from a table row before the merge. The table rejects a
    /// future-dated row, but if its signature is valid it shows that the publisher's clock is
    /// ahead.
    pub(super) fn check_row_date(&mut self, row: &UnverifiedRow<'_>, now: Now) -> Option<Dated> {
        let issued_ms = row.issued_ms();
        let is_dated = matches!(row.kind(), Kind::Agent | Kind::Zone);
        if !is_dated || !self.clock.is_news(issued_ms, now) {
            return None;
        }
        let member = MemberId::of_key(row.issuer(), &mut *self.crypto);
        if issued_ms > now.wall_ms.saturating_add(SKEW_MAX_MS) {
            let may_check = self.clock.may_check();
            let cx = &mut table_cx!(self, now.wall_ms);
            if may_check && self.table.verify(row.clone(), cx).is_ok() {
                self.clock.note(member, issued_ms, Source::EarlyRow, now);
            }
            return None;
        }
        // The first row of a line may be old; the next one comes soon after it was issued.
        let is_former = |held: &Arc<TableRow>| {
            let is_same_issuer = row.kind() != Kind::Agent || held.issuer() == row.issuer();
            held.kind() == row.kind()
                && held.version().incarnation == row.version().incarnation
                && held.version() < row.version()
                && is_same_issuer
                && (held.name(), held.zone()) == (row.name(), row.zone())
        };
        self.table.held().any(is_former).then_some(Dated {
            member,
            issued_ms,
            merged: self.stats.rows_merged,
        })
    }

    /// Records a table row's timestamp as a sample of its publisher's clock, if the row was merged.
    pub(super) fn note_date(&mut self, dated: Option<Dated>, now: Now) {
        if let Some(Dated { member, issued_ms, merged }) = dated
            && self.stats.rows_merged > merged
        {
            self.clock.note(member, issued_ms, Source::Row, now);
        }
    }

    /// Recomputes the clock correction from the neighbours' clocks, once a round. If it changes,
    /// republishes the table rows that others reject for their timestamp.
    pub(super) fn update_clock(&mut self, now: Now) {
        let own = self.own.id();
        let rows = self.table.held().filter(|row| row.kind().is_child() && !row.is_removed());
        let neighbours = rows.map(|row| row.member()).filter(|member| *member != own);
        if let Some(now) = self.clock.on_round(now, neighbours) {
            self.table.date_anew(&mut table_cx!(self, now.wall_ms));
        }
    }
}
