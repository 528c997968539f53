//! A newcomer's first copy of the tables: a member lists their live rows, page by page.
//!
//! ```text
//!  newcomer ── own row; list from (0, 0) ───────────▶ member
//!           ◀── keys; next is (1, 7f3a); their rows ── member
//!           ── list from (1, 7f3a) ─────────────────▶ member     once it holds all those rows
//! ```
//!
//! Unlike a comparison, a listing shows the newcomer when it has all rows, spends nothing on
//! members that have left, and has a budget of its own.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::level::Line;
use super::round_budget::Use;
use super::{RowKey, Table, TableCx, ZonePath};
use crate::wire::frame::types::Frame;
use crate::wire::outbox::Content;
use crate::wire::table::listing::{Cursor, PAGE_ROWS_MAX, Page};

pub(super) const PAGE_BYTES_MAX: usize = 8 << 10;
/// Maximum number of times that the retry interval for a page of the table download doubles.
const DOUBLINGS_MAX: u32 = 3;
/// After more than this many replies for one page, its still missing rows are assumed to be
/// rejected locally rather than lost, and the download moves on.
const ANSWERS_MAX: u32 = 4;
/// Cap on the round-trip time measured from a page request, since a longer wait may mean that the
/// sender was down.
const ROUND_TRIP_MAX_MS: u16 = 700;

/// The progress of a joining agent's page-by-page download of the membership tables.
#[derive(Debug)]
pub(super) struct Listing {
    cursor: Cursor,
    /// The page that begins at `cursor`, kept while some of its rows have yet to arrive.
    page: Option<Page>,
    /// The address of the member that most recently answered a page request.
    source: Option<SocketAddr>,
    /// The numbers of page requests sent and of replies received since `cursor` last advanced.
    requests: u32,
    answers: u32,
    /// The wall-clock time, in milliseconds, of the first request for the current page.
    asked_ms: u64,
    /// The gossip round in which to retry the page request.
    due_round: u32,
    /// Whether all pages so far came from members that had finished learning their region's
    /// membership.
    is_reliable: bool,
}

impl Listing {
    pub(super) const fn new() -> Self {
        let (cursor, is_reliable) = (Cursor::start_of(0), true);
        Self {
            cursor,
            page: None,
            source: None,
            requests: 0,
            answers: 0,
            asked_ms: 0,
            due_round: 0,
            is_reliable,
        }
    }

    /// Whether the table download is making progress: a member has answered, and the current page
    /// was requested at most twice.
    pub(super) const fn is_under_way(&self) -> bool {
        self.source.is_some() && self.requests <= 2
    }

    pub(super) const fn was_answered(&self) -> bool {
        self.source.is_some()
    }
}

impl Table {
    /// Requests the current page of the table download again after a timeout, from the last source
    /// or one of this round's gossip partners.
    pub(super) fn retry_listing(&mut self, partners: &[SocketAddr], cx: &mut TableCx<'_>) {
        let Some(listing) = self.join.listing.as_ref().filter(|it| it.due_round <= self.round)
        else {
            return;
        };
        let source = listing.source.filter(|_| listing.requests % 2 == 1);
        if let Some(to) = source.or_else(|| partners.get(self.rng.index(partners.len())).copied()) {
            self.request_page(to, cx);
        }
    }

    fn request_page(&mut self, to: SocketAddr, cx: &mut TableCx<'_>) {
        let own = self.own_row().cloned();
        let Some(listing) = &mut self.join.listing else { return };
        // Until a member answers, its seeds are tried in quick succession.
        let doublings =
            if listing.was_answered() { listing.requests.min(DOUBLINGS_MAX) } else { 0 };
        listing.due_round = self.round + (1 << doublings) + u32::from(listing.was_answered());
        listing.asked_ms = if listing.requests == 0 { cx.wall_ms } else { listing.asked_ms };
        listing.requests += 1;
        let cursor = listing.cursor;
        if cursor.key == RowKey(0) {
            self.send_rows(to, own.into_iter().collect(), Use::News, cx);
        }
        cx.outbox.ask(to, &[Frame::List(cursor)]);
    }

    /// Answers a joining member of `region` with the page of live table rows that starts at `from`,
    /// omitting agents for which `is_silent` holds.
    pub(crate) fn on_list(
        &mut self,
        to: SocketAddr,
        region: &ZonePath,
        asker: RowKey,
        from: Cursor,
        is_silent: impl Fn(RowKey) -> bool,
        cx: &mut TableCx<'_>,
    ) {
        if self.own.has_left() || self.budget.listing_bytes() < PAGE_BYTES_MAX {
            cx.stats.table_over_budget += u64::from(!self.own.has_left());
            return;
        }
        if self.own.is_changed() && self.is_synchronized() {
            self.issue_own(cx);
        }
        let shared = self.shared_levels(region);
        let levels = (0..).zip(self.levels.iter().take(shared)).skip(from.depth.into());
        let lines = levels.flat_map(|(depth, level)| {
            let first = if depth == from.depth { from.key } else { RowKey(0) };
            let place =
                move |line: &Line| (Cursor { depth, key: line.key() }, Arc::clone(&line.row));
            level.between(first, RowKey(u64::MAX)).iter().map(place)
        });
        let end = from.max(Cursor::start_of(u8::try_from(shared).unwrap_or(u8::MAX)));
        let (mut next, mut keys, mut rows, mut bytes) = (end, Vec::new(), Vec::new(), 0);
        for (place, row) in lines.filter(|(_, row)| !row.is_removed() && row.kind().is_child()) {
            if keys.len() == PAGE_ROWS_MAX || bytes + row.encoded().len() > PAGE_BYTES_MAX {
                next = place;
                break;
            }
            if place.key != asker && !is_silent(place.key) {
                bytes += row.encoded().len();
                keys.push(place);
                rows.push(row);
            }
        }
        self.budget.spend_on_listing(bytes);
        cx.stats.rows_sent += rows.len() as u64;
        let is_full = *region == self.region && self.agent(asker).is_none() && self.is_full();
        let page =
            Page { is_synchronized: self.is_synchronized(), is_full, from, next, rows: keys };
        cx.outbox.send(to, &[Frame::Page(page)]);
        if !rows.is_empty() {
            cx.outbox.later(to, Content::Rows(rows));
        }
    }

    pub(crate) fn on_page(&mut self, from: SocketAddr, page: Page, cx: &mut TableCx<'_>) {
        if page.is_full {
            self.join.refused_round = Some(self.round);
        }
        let Some(listing) = self.join.listing.as_mut().filter(|it| it.cursor == page.from) else {
            return;
        };
        // A member of another zone holds no table from there on.
        if page.next > page.from {
            (listing.page, listing.source, self.join.introducer) =
                (Some(page), Some(from), Some(from));
            listing.answers += 1;
            let waited = u16::try_from(cx.wall_ms.saturating_sub(listing.asked_ms));
            let waited = waited.unwrap_or(u16::MAX).min(ROUND_TRIP_MAX_MS);
            self.join.round_trip_ms = self.join.round_trip_ms.max(waited);
            self.continue_listing(cx);
        }
    }

    /// Requests the next page of the table download, or finishes it, once all rows of the current
    /// page have arrived.
    pub(super) fn continue_listing(&mut self, cx: &mut TableCx<'_>) {
        let Some(listing) = &mut self.join.listing else { return };
        let is_known = |row: &Cursor| {
            let level = self.levels.get(usize::from(row.depth));
            level.is_none_or(|level| level.highest(row.key).is_some())
        };
        let is_final = listing.answers > ANSWERS_MAX;
        let Some(page) = listing.page.take_if(|page| is_final || page.rows.iter().all(is_known))
        else {
            return;
        };
        listing.is_reliable &= page.is_synchronized;
        (listing.cursor, listing.requests, listing.answers) = (page.next, 0, 0);
        let (depth, is_reliable) = (usize::from(page.next.depth), listing.is_reliable);
        if depth >= self.levels.len() {
            return self.end_listing(is_reliable, cx);
        }
        let source = listing.source.filter(|_| page.next.key != RowKey(0));
        let speakers = self.own_zone(depth).map_or(&[][..], |line| line.row.contacts());
        let speakers: Vec<_> =
            speakers.iter().copied().filter(|it| *it != self.own.address()).collect();
        match source.or_else(|| speakers.get(self.rng.index(speakers.len())).copied()) {
            Some(to) => self.request_page(to, cx),
            // This agent may be the first in its zone.
            None => self.end_listing(false, cx),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Prng;

    #[test]
    fn table_listing_pages_round_trip_and_parsing_corrupted_ones_never_panics() {
        let (from, next) = (Cursor::start_of(0), Cursor { depth: 1, key: RowKey(9) });
        let page =
            Page { is_synchronized: true, is_full: false, from, next, rows: [from; 32].into() };
        let (mut bytes, mut rng) = (Vec::new(), Prng::new(1));
        page.encode(&mut bytes);
        assert_eq!(Page::parse(&bytes), Ok(page));
        for _ in 0..10_000 {
            let mut mutated = bytes.clone();
            mutated.resize(rng.index(bytes.len() + 20), 0);
            let at = rng.index(mutated.len());
            if let Some(byte) = mutated.get_mut(at) {
                *byte = rng.next_u64() as u8;
            }
            let mut again = Vec::new();
            if let Ok(page) = &Page::parse(&mutated) {
                page.encode(&mut again);
            }
            assert!(again.is_empty() || again == mutated);
        }
    }
}
