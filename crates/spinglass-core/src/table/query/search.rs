//! A question under way: the results so far, and the agents that are still being asked.

use alloc::collections::{BTreeSet, VecDeque};
use alloc::vec::Vec;
use core::net::SocketAddr;

use spinglass_summary::{Query, Row, Value};

use super::report::{FOUND_BYTES_MAX, Found, Reach, Report};
use super::subquery::{Subquery, Target};
use super::{Answer, Outcome, QuestionId};
use crate::crypto::identity::Chain;
use crate::id::MemberId;
use crate::security::trust::Trust;
use crate::table::{AgedRow, Excerpt, Table, TableRow, ZonePath, proving, regions_below};
use crate::time::Instant;

/// The overhead in bytes of each row in a query response, for its age and length fields.
const ROW_EXTRA_BYTES: usize = 12;

/// The requester of a fleet query: the local application or a remote agent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Asker {
    /// The local application, with the id of its query.
    Own(QuestionId),
    /// A remote agent, with its address and the id that it chose for the query.
    Member { id: MemberId, to: SocketAddr, number: u64 },
}

/// The reason why a fleet query failed as a whole.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Failure {
    NoSuchZone(ZonePath),
    NotUnderstood,
}

/// A fleet query in progress: its partial results and outstanding subqueries.
#[derive(Debug)]
pub(super) struct Search {
    pub(super) asker: Asker,
    pub(super) zone: ZonePath,
    /// The SQL query to run over the zone's hosts, or `None` if the zone's table rows were
    /// requested.
    pub(super) query: Option<Query>,
    pub(super) began: Instant,
    pub(super) due: Instant,
    /// Zones still to be queried, which wait because the limit of concurrent subqueries is reached.
    pub(super) waiting: VecDeque<Target>,
    pub(super) subqueries: Vec<Subquery>,
    pub(super) failure: Option<Failure>,
    /// The coverage and age of the results so far. Ages, here and in `rows`, are as of the start of
    /// the query.
    reach: Reach,
    hosts: Vec<(Value, Row)>,
    rows: Vec<AgedRow>,
    /// Certificate chains of the rows' signers, if they came with the rows.
    chains: Vec<Chain>,
}

impl Search {
    pub(super) const fn new(
        asker: Asker,
        zone: ZonePath,
        query: Option<Query>,
        began: Instant,
        due: Instant,
    ) -> Self {
        let reach = Reach { age_ms: 0, asked: 0, answered: 0, ruled_out: 0, is_cut: false };
        Self {
            asker,
            zone,
            query,
            began,
            due,
            waiting: VecDeque::new(),
            subqueries: Vec::new(),
            failure: None,
            reach,
            hosts: Vec::new(),
            rows: Vec::new(),
            chains: Vec::new(),
        }
    }

    pub(super) fn is_done(&self) -> bool {
        self.waiting.is_empty() && self.subqueries.is_empty()
    }

    // --- zones to ask

    /// Queues a subquery to the representatives in `row`, whose zone is the next hop towards the
    /// queried zone.
    pub(super) fn go_toward(&mut self, row: &TableRow, own: SocketAddr) {
        let depth = row.zone().depth() + 1;
        self.enter(row, self.zone.clone(), depth, own);
    }

    /// Runs the query over the local table, and queues a subquery for each child zone that its
    /// summary cannot rule out. Returns the evaluation steps used.
    pub(super) fn search_table(&mut self, table: &Table, own: SocketAddr, steps: u32) -> u32 {
        let Some(query) = self.query.clone() else {
            self.rows = table.excerpt_rows(&self.zone);
            return 0;
        };
        for depth in self.zone.depth()..table.region().depth() {
            let functions = table.functions_at(depth);
            for row in table.child_zones(depth) {
                let Ok(zone) = row.zone().child(row.name()) else { continue };
                let proof = proving(&functions, row.attributes());
                if query.may_match(row.attributes(), &proof, &[regions_below(&zone)]) {
                    self.enter(row, zone, depth + 1, own);
                } else {
                    self.reach.ruled_out = self.reach.ruled_out.saturating_add(1);
                }
            }
        }
        let hosts = table.hosts();
        let selection = query.select(hosts.iter().map(|(row, _)| row), steps);
        self.reach.is_cut |= selection.is_cut;
        for (position, key, row) in selection.found {
            let age_ms = hosts.get(position).map_or(0, |(_, age_ms)| *age_ms);
            self.reach.age_ms = self.reach.age_ms.max(age_ms);
            self.hosts.push((key, row));
        }
        self.trim();
        selection.steps
    }

    fn enter(&mut self, row: &TableRow, zone: ZonePath, depth: usize, own: SocketAddr) {
        let contacts = row.contacts().iter().copied();
        let contacts: Vec<_> = contacts.filter(|contact| *contact != own).collect();
        let depth = u8::try_from(depth).unwrap_or(u8::MAX);
        if contacts.is_empty() {
            self.on_silent();
        } else {
            self.waiting.push_back(Target { zone, depth, contacts });
        }
    }

    // --- answers

    /// Counts one zone as queried but unanswered.
    pub(super) const fn on_silent(&mut self) {
        self.reach.asked = self.reach.asked.saturating_add(1);
    }

    /// Counts one zone as having answered, and adds the zone counts from its response.
    pub(super) fn on_answer(&mut self, reach: &Reach) {
        self.reach.add(&Reach { asked: 1, answered: 1, ..Reach::default() });
        self.reach.add(reach);
    }

    /// Merges matching hosts into the query's results. They were requested at `since`, arrived at
    /// `now`, and were `age_ms` old when sent.
    pub(super) fn add_hosts(
        &mut self,
        hosts: Vec<(Value, Row)>,
        age_ms: u64,
        since: Instant,
        now: Instant,
    ) {
        if hosts.is_empty() {
            return;
        }
        let age_ms = self.as_of_beginning(age_ms, since, now);
        self.reach.age_ms = self.reach.age_ms.max(age_ms);
        self.hosts.extend(hosts);
        self.trim();
    }

    /// Stores a zone's verified rows and their certificate chains as the query's result.
    pub(super) fn add_rows(
        &mut self,
        rows: Vec<AgedRow>,
        chains: Vec<Chain>,
        since: Instant,
        now: Instant,
    ) {
        self.chains = chains;
        let aged = |AgedRow { row, age_ms }| AgedRow {
            row,
            age_ms: self.as_of_beginning(age_ms, since, now),
        };
        self.rows = rows.into_iter().map(aged).collect();
    }

    /// Converts an age from a subquery's response into the age at the start of this query,
    /// saturating at 0.
    fn as_of_beginning(&self, age_ms: u64, since: Instant, now: Instant) -> u64 {
        let arrived = age_ms.saturating_add(ms_between(since, now));
        arrived.saturating_sub(ms_between(self.began, now))
    }

    /// Truncates the matching hosts to the query's `LIMIT` and to the maximum response size.
    fn trim(&mut self) {
        let Some(query) = &self.query else { return };
        self.hosts = query.leading(core::mem::take(&mut self.hosts));
        let mut left = FOUND_BYTES_MAX;
        let mut fits = |(key, row): &(Value, Row)| {
            let bytes = key.encoded_bytes() + row.encoded_bytes();
            let rest = left.checked_sub(bytes);
            left = rest.unwrap_or(0);
            rest.is_some()
        };
        let fitting = self.hosts.iter().take_while(|host| fits(host)).count();
        self.reach.is_cut |= fitting < self.hosts.len();
        self.hosts.truncate(fitting);
    }

    // --- the end

    /// Counts the query's outstanding zones as unanswered, and adds the elapsed time to the ages of
    /// its results.
    fn close(&mut self, now: Instant) {
        let open = self.waiting.len() + self.subqueries.len();
        for _ in 0..open {
            self.on_silent();
        }
        let passed = ms_between(self.began, now);
        for AgedRow { age_ms, .. } in &mut self.rows {
            *age_ms = age_ms.saturating_add(passed);
            self.reach.age_ms = self.reach.age_ms.max(*age_ms);
        }
        if self.query.is_some() {
            let age_ms = self.reach.age_ms.saturating_add(passed);
            self.reach.age_ms = if self.hosts.is_empty() { 0 } else { age_ms };
        }
    }

    /// Finishes the query, and converts its results into an answer for the local application.
    pub(super) fn into_answer(mut self, now: Instant) -> Answer {
        self.close(now);
        let nobody = self.reach.answered == 0 && self.reach.silent() > 0;
        let outcome = match (self.failure.take(), self.query.take()) {
            (Some(Failure::NoSuchZone(zone)), _) => Outcome::NoSuchZone(zone),
            (Some(Failure::NotUnderstood), _) => Outcome::NotUnderstood,
            (None, None) if nobody => Outcome::Silence,
            (None, None) => Outcome::Zone(Excerpt::new(&self.zone, self.rows)),
            (None, Some(query)) => {
                let rows = query.finish(self.hosts);
                let columns = if query.outputs().next().is_some() {
                    query.outputs().cloned().collect()
                } else {
                    let names = rows.iter().flat_map(|row| row.iter().map(|(name, _)| name));
                    let mut names: Vec<_> = names.cloned().collect();
                    names.sort_unstable();
                    names.dedup();
                    names
                };
                Outcome::Hosts { columns, rows }
            }
        };
        Answer { outcome, reach: self.reach }
    }

    /// Marks the query's result as truncated.
    pub(super) const fn cut(&mut self) {
        self.reach.is_cut = true;
    }

    /// Finishes the query, and converts its results into a response for the remote agent that
    /// asked.
    pub(super) fn into_report(mut self, now: Instant, trust: Option<&Trust>) -> Report {
        self.close(now);
        let found = match (self.failure.take(), &self.query) {
            (Some(Failure::NoSuchZone(zone)), _) => Found::NoSuchZone(zone),
            (Some(Failure::NotUnderstood), _) => Found::NotUnderstood,
            // The asker may know another way.
            (None, None) if self.rows.is_empty() => Found::Refused,
            (None, None) => self.fitting_rows(trust),
            (None, Some(_)) => Found::Hosts(core::mem::take(&mut self.hosts)),
        };
        Report { reach: self.reach, found }
    }

    fn fitting_rows(&mut self, trust: Option<&Trust>) -> Found {
        let mut left = FOUND_BYTES_MAX;
        let mut fitting = Vec::new();
        for AgedRow { row, age_ms } in &self.rows {
            let Some(rest) = left.checked_sub(row.encoded().len() + ROW_EXTRA_BYTES) else {
                self.reach.is_cut = true;
                break;
            };
            left = rest;
            fitting.push((*age_ms, row.encoded().to_vec()));
        }
        let mut chains = core::mem::take(&mut self.chains);
        if let (true, Some(trust)) = (chains.is_empty(), trust) {
            let signers: BTreeSet<MemberId> =
                self.rows.iter().map(|AgedRow { row, .. }| row.member()).collect();
            let holders = signers.into_iter().filter_map(|signer| trust.holder(signer));
            chains = holders.map(|holder| holder.chain.clone()).collect();
        }
        chains.retain(|chain| {
            let rest = left.checked_sub(chain.bytes().len() + ROW_EXTRA_BYTES);
            left = rest.unwrap_or(left);
            rest.is_some()
        });
        Found::Rows { rows: fitting, chains }
    }
}

/// Whole milliseconds, rounded up: ages are never understated.
fn ms_between(from: Instant, to: Instant) -> u64 {
    u64::try_from(to.since(from).as_nanos().div_ceil(1_000_000)).unwrap_or(u64::MAX)
}
