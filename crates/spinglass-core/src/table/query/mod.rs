//! Reads beyond an agent's own path: drill-down to any zone, and queries over all hosts (Astrolabe,
//! TOCS 2003, section 2: a resource is located by descending where the summaries point).
//!
//! An agent holds the tables of its own path. For any other zone it asks a contact of the zone that
//! leads there, which answers from its own table or asks on. A query goes to a contact of each
//! child zone that the summaries can't rule out; the results are sorted, cut to the query's
//! `LIMIT`, and passed up.
//!
//! ```text
//!  asker              a contact of /eu        a contact of /eu/paris
//!    | - ask: hosts -----> |  /eu/lyon ruled out       |
//!    | <---------- heard - | - ask: hosts -----------> |
//!    |                     | <- piece 1 of 1 --------- |  its region's rows
//!    |                     | - fetch: nothing more --> |
//!    | <--- piece 1 of 9 - |
//!    | - fetch: 8 .. ----> |        lost pieces, and pieces that were not sent unasked
//! ```
//!
//! Invariants: each hop shares more of the zone's path than the one before, so a question makes at
//! most as many hops as the path has names; an answer counts only if it comes from a contact of
//! the zone; every agent that passes a zone's rows on or shows them verifies them, and an agent
//! that shows them checks their issuers' certificates, which travel with them; every zone searched
//! is ruled out, answers, or is counted as silent, and an answer reports if something did not fit.
//! Constants bound questions, tries, pieces, bytes and steps; an agent refuses questions beyond its
//! own limits and beyond those of one asker.
//!
//! Left to others: `spinglass-summary` decides whether a summary proves anything, and the table
//! which functions computed a row.

mod kept;
mod question;
mod report;
mod search;
mod subquery;

use alloc::collections::{BTreeMap, VecDeque};
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use spinglass_summary::Query;

pub use crate::wire::table::query::{
    ANSWER_BYTES_MAX, Ask, Fetch, Message, PIECE_BYTES_MAX, Piece, SQL_BYTES_MAX, WITHIN_MAX,
};
pub use question::{Answer, AskError, Outcome, Question, QuestionId};
pub use report::{Found, Reach, Report};

use crate::crypto::Crypto;
use crate::crypto::identity::Chain;
use crate::event::Reject;
use crate::id::MemberId;
use crate::rng::Prng;
use crate::security::trust::Trust;
use crate::stats::Stats;
use crate::table::{AgedRow, Route, Table, TableCx, UnverifiedRow, ZonePath};
use crate::time::{Instant, Now};
use crate::transport::PathTable;
use crate::wire::frame::types::Frame;
use crate::wire::outbox::Post;
use kept::Kept;
use search::{Asker, Failure, Search};
use subquery::{Next, SIGN_WAIT, Subquery, Taken};

/// Maximum number of concurrent fleet queries started by this agent; further ones are refused.
const OWN_MAX: usize = 64;
/// Maximum number of concurrent fleet queries from other agents; further ones are refused.
const OTHERS_MAX: usize = 64;
/// Maximum number of queries from one agent that are running or have a cached response; further
/// ones are refused.
const PER_ASKER_MAX: usize = 32;
/// Maximum number of zones to which one query is forwarded concurrently. Further zones are queued.
const SUBQUERIES_MAX: usize = 32;
/// Maximum total bytes of partly reassembled query responses. Beyond it, fragments are dropped and
/// requested again later.
const ASSEMBLY_BYTES_MAX: usize = 8 << 20;
/// Maximum number of certificate chains verified per query response. Rows from further unknown
/// signers are omitted.
const CHAINS_MAX: usize = 256;
/// The number of leading fragments of a query response that are sent unrequested, so that a small
/// response needs no extra round trip.
const FIRST_PIECES: u16 = 8;
/// Maximum bytes of query response fragments sent per second. Further fragments are not sent, and
/// will be requested again.
const BYTES_PER_SECOND: usize = 512 << 10;
/// Maximum number of SQL evaluation steps that one query may spend on the local rows: at most 40 ms
/// on a slow machine.
const STEPS_MAX: u32 = 1_000_000;
/// Maximum number of SQL evaluation steps per second for all queries from other agents. Beyond it,
/// queries are refused.
const STEPS_PER_SECOND: u32 = 5_000_000;
/// A subquery's timeout, in quarters of the parent query's remaining time. The rest is reserved for
/// the return trip and for reporting partial results.
const QUARTERS_GIVEN: u32 = 3;

/// The clock, table, outbox and other node state that the query protocol borrows while it processes
/// one input.
pub(crate) struct QueryCx<'a> {
    pub(crate) now: Now,
    pub(crate) own: SocketAddr,
    pub(crate) table: &'a mut Table,
    /// Certificates and rules, in certified mode.
    pub(crate) trust: Option<&'a mut Trust>,
    pub(crate) crypto: &'a mut dyn Crypto,
    pub(crate) outbox: Post<'a>,
    pub(crate) stats: &'a mut Stats,
    pub(crate) paths: &'a mut PathTable,
}

/// The state of all fleet queries in progress at this agent, whether started locally or received
/// from other agents.
#[derive(Debug)]
pub struct Queries {
    /// The counter from which query ids are allocated. It starts at a random value, so that ids are
    /// not reused after a restart.
    next: u64,
    searches: BTreeMap<u64, Search>,
    answers: VecDeque<(QuestionId, Answer)>,
    kept: Kept,
    /// The maximum size, in bytes, of a query protocol message within one datagram.
    capacity: usize,
    /// The start of the current one-second window for the query rate limits.
    second: Instant,
    bytes_left: usize,
    steps_left: u32,
    rng: Prng,
}

impl Queries {
    /// Creates an empty query state. `capacity` is the largest frame body, in bytes, that fits in a
    /// datagram with the sender's member record.
    pub(crate) fn new(capacity: usize, mut rng: Prng, now: Instant) -> Self {
        Self {
            next: rng.next_u64(),
            searches: BTreeMap::new(),
            answers: VecDeque::new(),
            kept: Kept::default(),
            capacity,
            second: now,
            bytes_left: BYTES_PER_SECOND,
            steps_left: STEPS_PER_SECOND,
            rng,
        }
    }

    // --- questions of the application

    /// Starts a fleet query for the local application, and returns the id under which `poll_answer`
    /// will yield its answer.
    ///
    /// # Errors
    /// The SQL is not a query or is too long, or too many questions are under way.
    pub(crate) fn ask(
        &mut self,
        question: &Question,
        cx: &mut QueryCx<'_>,
    ) -> Result<QuestionId, AskError> {
        let is_own = |search: &&Search| matches!(search.asker, Asker::Own(_));
        let under_way = self.searches.values().filter(is_own).count() + self.answers.len();
        if under_way >= OWN_MAX {
            return Err(AskError::Busy { limit: OWN_MAX });
        }
        let sql = question.sql.as_deref();
        let limit = self.sql_bytes_max();
        if let Some(got) = sql.map(str::len).filter(|got| *got > limit) {
            return Err(AskError::TooLong { limit, got });
        }
        let query = sql.map(Query::parse).transpose().map_err(AskError::Sql)?;
        let id = QuestionId(self.next_number());
        let began = cx.now.monotonic;
        let due = began + question.within.min(WITHIN_MAX);
        cx.stats.questions_asked += 1;
        let search = Search::new(Asker::Own(id), question.zone.clone(), query, began, due);
        self.begin(search, STEPS_MAX, cx);
        Ok(id)
    }

    /// Removes and returns the answer to the next completed local query, if any.
    pub(crate) fn poll_answer(&mut self) -> Option<(QuestionId, Answer)> {
        self.answers.pop_front()
    }

    /// Returns the time of the next query deadline or retry, at which [`on_due`](Self::on_due) must
    /// be called.
    pub(crate) fn next_due(&self, paths: &PathTable) -> Option<Instant> {
        let due = |search: &Search| {
            let subqueries = search.subqueries.iter().map(|subquery| subquery.due(paths));
            subqueries.fold(search.due, Instant::min)
        };
        self.searches.values().map(due).min()
    }

    /// Finishes queries whose deadline has passed, and sends the due subqueries and retries of the
    /// others.
    pub(crate) fn on_due(&mut self, cx: &mut QueryCx<'_>) {
        let now = cx.now.monotonic;
        let ids: Vec<u64> = self.searches.keys().copied().collect();
        for id in ids {
            if self.searches.get(&id).is_some_and(|search| search.due <= now) {
                self.finish(id, cx);
            } else {
                self.advance(id, cx);
            }
        }
    }

    // --- messages from others

    /// Processes a peer's query message: runs its query, serves response fragments, or records its
    /// reply to one of this agent's subqueries.
    ///
    /// # Errors
    /// The answer is malformed, or holds a row that its issuer did not sign.
    pub(crate) fn on_message(
        &mut self,
        from: MemberId,
        address: SocketAddr,
        message: Message,
        cx: &mut QueryCx<'_>,
    ) -> Result<(), Reject> {
        if cx.now.monotonic.since(self.second) >= Duration::from_secs(1) {
            self.second = cx.now.monotonic;
            (self.bytes_left, self.steps_left) = (BYTES_PER_SECOND, STEPS_PER_SECOND);
        }
        match message {
            Message::Ask(ask) => self.on_ask(from, address, &ask, cx),
            Message::Heard(number) => {
                if let Some((_, subquery)) = self.subquery(number, address) {
                    subquery.on_ack(cx.now.monotonic);
                }
            }
            Message::Piece(piece) => return self.on_piece(address, piece, cx),
            Message::Fetch(fetch) if fetch.indices.is_empty() => {
                self.kept.forget(from, fetch.number);
            }
            Message::Fetch(fetch) => self.send_pieces(from, fetch.number, fetch.indices, cx),
        }
        Ok(())
    }

    fn on_ask(&mut self, id: MemberId, to: SocketAddr, ask: &Ask, cx: &mut QueryCx<'_>) {
        let number = ask.number;
        if self.kept.pieces(id, number, [], self.piece_bytes()).is_some() {
            return self.send_pieces(id, number, 0..FIRST_PIECES, cx);
        }
        let asker = Asker::Member { id, to, number };
        if self.searches.values().any(|search| search.asker == asker) {
            return send(to, Message::Heard(number), cx);
        }
        let leads_there = cx.table.region().common_depth(&ask.zone) >= usize::from(ask.depth);
        if !leads_there || !self.has_capacity_for(id, cx.now.monotonic) {
            cx.stats.questions_refused += 1;
            return self.answer_at_once(to, number, Found::Refused, cx);
        }
        let Ok(query) = ask.sql.as_deref().map(Query::parse).transpose() else {
            return self.answer_at_once(to, number, Found::NotUnderstood, cx);
        };
        cx.stats.questions_taken += 1;
        let began = cx.now.monotonic;
        let due = began + Duration::from_millis(ask.within_ms.into());
        let search = Search::new(asker, ask.zone.clone(), query, began, due);
        let allowed = self.steps_left.min(STEPS_MAX);
        let (id, steps) = self.begin(search, allowed, cx);
        self.steps_left = self.steps_left.saturating_sub(steps.max(1));
        if self.searches.contains_key(&id) {
            send(to, Message::Heard(number), cx);
        }
    }

    /// Whether another query from `asker` fits within the concurrency limits and the evaluation
    /// budget.
    fn has_capacity_for(&self, asker: MemberId, now: Instant) -> bool {
        let askers = self.searches.values().filter_map(|search| match search.asker {
            Asker::Member { id, .. } => Some(id),
            Asker::Own(_) => None,
        });
        let (mut all, mut its) = (0, self.kept.count(asker, now));
        for id in askers {
            all += 1;
            its += usize::from(id == asker);
        }
        all < OTHERS_MAX && its < PER_ASKER_MAX && self.steps_left > 0
    }

    fn on_piece(
        &mut self,
        from: SocketAddr,
        piece: Piece,
        cx: &mut QueryCx<'_>,
    ) -> Result<(), Reject> {
        let now = cx.now.monotonic;
        let number = piece.number;
        let waiting = self.searches.values().flat_map(|search| &search.subqueries);
        let held: usize = waiting.map(Subquery::bytes).sum();
        if held + piece.bytes.len() > ASSEMBLY_BYTES_MAX {
            cx.stats.pieces_over_budget += 1;
            return Ok(());
        }
        let Some((id, subquery)) = self.subquery(number, from) else {
            // The answer is complete, or came too late; its sender need not keep it.
            send(from, Message::Fetch(Fetch { number, indices: Vec::new() }), cx);
            return Ok(());
        };
        match subquery.on_piece(piece, FIRST_PIECES, now) {
            Taken::Surplus | Taken::Kept => Ok(()),
            Taken::Wants(indices) => {
                send(from, Message::Fetch(Fetch { number, indices }), cx);
                Ok(())
            }
            Taken::Whole(bytes) => {
                send(from, Message::Fetch(Fetch { number, indices: Vec::new() }), cx);
                let taken = self.on_report(id, number, &bytes, cx);
                self.advance(id, cx);
                taken
            }
        }
    }

    /// Verifies a subquery's reassembled response and merges it into query `id`. An invalid
    /// response counts as a refusal by its sender.
    fn on_report(
        &mut self,
        id: u64,
        number: u64,
        bytes: &[u8],
        cx: &mut QueryCx<'_>,
    ) -> Result<(), Reject> {
        let Some(search) = self.searches.get_mut(&id) else { return Ok(()) };
        let position = search.subqueries.iter().position(|subquery| subquery.number == number);
        let Some(subquery) = position.and_then(|at| search.subqueries.get_mut(at)) else {
            return Ok(());
        };
        let now = cx.now.monotonic;
        let (since, is_below) = (subquery.since, subquery.target.zone != search.zone);
        let checked = Report::parse(bytes).map_err(|_| Reject::Malformed).and_then(|report| {
            let rows = match &report.found {
                Found::Rows { rows, chains } => {
                    let is_shown = matches!(search.asker, Asker::Own(_));
                    checked_rows(rows, chains, &search.zone, is_shown, cx)?
                }
                _ => Vec::new(),
            };
            Ok((report, rows))
        });
        let (Report { reach, found }, rows) = match checked {
            Ok(checked) => checked,
            Err(reject) => {
                subquery.on_refused();
                return Err(reject);
            }
        };
        match (found, search.query.is_some()) {
            (Found::Rows { rows: reported, chains }, false) => {
                if rows.len() < reported.len() {
                    search.cut();
                }
                search.add_rows(rows, chains, since, now);
            }
            (Found::Hosts(hosts), true) => search.add_hosts(hosts, reach.age_ms, since, now),
            (Found::NoSuchZone(zone), _) if !is_below => {
                search.failure = Some(Failure::NoSuchZone(zone));
            }
            (Found::NotUnderstood, true) if !is_below => {
                search.failure = Some(Failure::NotUnderstood);
            }
            (Found::Refused | Found::NotUnderstood | Found::NoSuchZone(_), _) => {
                subquery.on_refused();
                return Ok(());
            }
            (Found::Rows { .. }, true) | (Found::Hosts(_), false) => {
                subquery.on_refused();
                return Err(Reject::Malformed);
            }
        }
        search.on_answer(&reach);
        search.subqueries.retain(|subquery| subquery.number != number);
        Ok(())
    }

    // --- searches

    /// Runs a query over the local rows, and sends subqueries for the other zones. Returns the
    /// query's id and the evaluation steps used; it may already be finished.
    fn begin(&mut self, mut search: Search, steps: u32, cx: &mut QueryCx<'_>) -> (u64, u32) {
        let mut taken = 0;
        match cx.table.route(&search.zone) {
            Route::Here => taken = search.search_table(cx.table, cx.own, steps),
            Route::Toward(row) => search.go_toward(&row, cx.own),
            Route::Nowhere(zone) => search.failure = Some(Failure::NoSuchZone(zone)),
        }
        let id = self.next_number();
        self.searches.insert(id, search);
        self.advance(id, cx);
        (id, taken)
    }

    /// Sends a query's due subqueries and retries, and finishes the query if no zone is left to
    /// ask.
    fn advance(&mut self, id: u64, cx: &mut QueryCx<'_>) {
        let now = cx.now.monotonic;
        while self.fill(id, now) {
            let Some(search) = self.searches.get_mut(&id) else { return };
            let mut given_up = 0;
            let mut next = self.next;
            let asking = Asking::of(search, now);
            search.subqueries.retain_mut(|subquery| {
                if subquery.due(cx.paths) > now {
                    return true;
                }
                if let Some(silent) = subquery.contact().filter(|_| subquery.has_missed()) {
                    cx.paths.refresh(silent, now, &mut cx.outbox);
                }
                next = next.wrapping_add(1);
                let step = subquery.on_due(next, now);
                given_up += usize::from(step == Next::GiveUp);
                asking.send(subquery, step, cx)
            });
            self.next = next;
            for _ in 0..given_up {
                search.on_silent();
            }
            if given_up == 0 {
                break;
            }
        }
        if self.searches.get(&id).is_some_and(Search::is_done) {
            self.finish(id, cx);
        }
    }

    /// Begins subqueries up to their limit. Returns whether any are under way.
    fn fill(&mut self, id: u64, now: Instant) -> bool {
        let Some(search) = self.searches.get_mut(&id) else { return false };
        while search.subqueries.len() < SUBQUERIES_MAX
            && let Some(target) = search.waiting.pop_front()
        {
            self.next = self.next.wrapping_add(1);
            let contact = self.rng.index(target.contacts.len());
            search.subqueries.push(Subquery::new(target, contact, self.next, now));
        }
        !search.subqueries.is_empty()
    }

    fn finish(&mut self, id: u64, cx: &mut QueryCx<'_>) {
        let Some(search) = self.searches.remove(&id) else { return };
        let now = cx.now.monotonic;
        match search.asker {
            Asker::Own(question) => self.answers.push_back((question, search.into_answer(now))),
            Asker::Member { id, to, number } => {
                let report = search.into_report(now, cx.trust.as_deref());
                if report.found == Found::Refused {
                    return self.answer_at_once(to, number, Found::Refused, cx);
                }
                self.kept.keep(id, to, number, report.bytes(), now);
                self.send_pieces(id, number, 0..FIRST_PIECES, cx);
            }
        }
    }

    fn subquery(&mut self, number: u64, from: SocketAddr) -> Option<(u64, &mut Subquery)> {
        let subqueries = self
            .searches
            .iter_mut()
            .flat_map(|(id, search)| search.subqueries.iter_mut().map(|subquery| (*id, subquery)));
        let mut asked = subqueries.filter(|(_, subquery)| subquery.number == number);
        asked.next().and_then(|(id, subquery)| subquery.accepts(from).then_some((id, subquery)))
    }

    const fn next_number(&mut self) -> u64 {
        self.next = self.next.wrapping_add(1);
        self.next
    }

    // --- sending

    fn send_pieces(
        &mut self,
        asker: MemberId,
        number: u64,
        indices: impl IntoIterator<Item = u16>,
        cx: &mut QueryCx<'_>,
    ) {
        let Some((to, pieces)) = self.kept.pieces(asker, number, indices, self.piece_bytes())
        else {
            return;
        };
        for piece in pieces {
            let Some(left) = self.bytes_left.checked_sub(piece.bytes.len()) else {
                cx.stats.pieces_over_budget += 1;
                break;
            };
            self.bytes_left = left;
            cx.stats.pieces_sent += 1;
            send(to, Message::Piece(piece), cx);
        }
    }

    /// Sends a single-fragment error response to a query, without caching it for retransmission.
    fn answer_at_once(&mut self, to: SocketAddr, number: u64, found: Found, cx: &mut QueryCx<'_>) {
        let bytes = Report { reach: Reach::default(), found }.bytes();
        let Some(left) = self.bytes_left.checked_sub(bytes.len()) else { return };
        self.bytes_left = left;
        send(to, Message::Piece(Piece { number, index: 0, count: 1, bytes }), cx);
    }

    const fn piece_bytes(&self) -> usize {
        // Number, index, count.
        let capacity = self.capacity.saturating_sub(12);
        if capacity < PIECE_BYTES_MAX { capacity } else { PIECE_BYTES_MAX }
    }

    const fn sql_bytes_max(&self) -> usize {
        // Number, zone, depth, time.
        let capacity = self.capacity.saturating_sub(8 + 65 + 1 + 5);
        if capacity < SQL_BYTES_MAX { capacity } else { SQL_BYTES_MAX }
    }

    /// Panics if too many queries or subqueries are in progress, or a finished query is still
    /// tracked. For tests and simulators.
    pub(crate) fn check_invariants(&self) {
        assert!(self.searches.len() <= OWN_MAX + OTHERS_MAX);
        for search in self.searches.values() {
            assert!(search.subqueries.len() <= SUBQUERIES_MAX && !search.is_done());
        }
    }
}

/// The timeout and SQL that all subqueries of one query share.
struct Asking {
    within_ms: u32,
    sql: Option<String>,
}

impl Asking {
    fn of(search: &Search, now: Instant) -> Self {
        let within = search.due.since(now) / 4 * QUARTERS_GIVEN;
        let within_ms = u32::try_from(within.as_millis()).unwrap_or(u32::MAX);
        Self { within_ms, sql: search.query.as_ref().map(|query| query.sql().into()) }
    }

    /// Sends the message for a subquery's next step. Returns whether the subquery goes on.
    fn send(&self, subquery: &Subquery, step: Next, cx: &mut QueryCx<'_>) -> bool {
        let Some(to) = subquery.contact() else { return false };
        let number = subquery.number;
        match step {
            Next::GiveUp => return false,
            Next::Fetch(indices) => send(to, Message::Fetch(Fetch { number, indices }), cx),
            Next::Ask => {
                cx.stats.asks_sent += 1;
                let (zone, depth) = (subquery.target.zone.clone(), subquery.target.depth);
                let (within_ms, sql) = (self.within_ms, self.sql.clone());
                let ask = Ask { number, zone, depth, within_ms, sql };
                send(to, Message::Ask(Arc::new(ask)), cx);
            }
        }
        true
    }
}

fn send(to: SocketAddr, message: Message, cx: &mut QueryCx<'_>) {
    cx.outbox.send(to, &[Frame::Query(message)]);
}

/// Verifies that the rows of a query response are correctly signed and belong to `zone`. In
/// certified mode, if they are for the local application (`is_shown`), omits rows whose signers are
/// not certified or authorized, judged by the cached certificate chains and those in the response.
fn checked_rows(
    rows: &[(u64, Vec<u8>)],
    chains: &[Chain],
    zone: &ZonePath,
    is_shown: bool,
    cx: &mut QueryCx<'_>,
) -> Result<Vec<AgedRow>, Reject> {
    let mut trust = cx.trust.as_deref_mut().filter(|_| is_shown);
    let wall_s = cx.now.wall_s();
    let chains = chains.iter().take(rows.len().min(CHAINS_MAX));
    let reported = trust.as_mut().map(|trust| trust.witness(chains, wall_s, cx.crypto));
    let reported = reported.unwrap_or_default();
    let mut checked = Vec::with_capacity(rows.len());
    for (age_ms, bytes) in rows {
        let unverified = UnverifiedRow::parse(bytes).map_err(|_| Reject::Malformed)?;
        let table_cx = &mut TableCx {
            wall_ms: cx.now.wall_ms,
            crypto: &mut *cx.crypto,
            outbox: cx.outbox.reborrow(),
            stats: &mut *cx.stats,
        };
        let row = cx.table.check_answered(unverified.clone(), zone, table_cx)?;
        let certified = trust.as_mut().map_or(Ok(()), |trust| {
            trust.check_answered_row(&unverified, row.member(), &reported, wall_s)
        });
        match certified {
            Ok(()) => checked.push(AgedRow { row, age_ms: *age_ms }),
            Err(reject) => cx.stats.reject(reject),
        }
    }
    Ok(checked)
}

/// Asserts that an unresponsive zone is detected well within the maximum query timeout.
const _: () = assert!(SIGN_WAIT.as_millis() * 16 < WITHIN_MAX.as_millis());
