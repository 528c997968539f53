//! Keeps the directory current: from the region's rows, and by a query for other regions.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::{Driver, Instant, Node as CoreNode, Now};

use super::directory::{ATTRIBUTE, Advert, BACKLOG_ATTRIBUTE, Backlog, Directory, Notice};
use crate::{MemberId, RowKind, Table, Value, ZonePath};

/// The topic that members with queue group workers subscribe to, so that other regions know whether
/// to query for workers.
pub(super) const MARKER_TOPIC: &str = "&queues";
/// A member subscribes to this topic for `NEWS_TIME` after it has got a new queue group. Those of
/// other regions then ask for it, since they cannot once an outage has begun.
pub(super) const NEWS_TOPIC: &str = "&queues/new";
pub(super) const NEWS_TIME: Duration = Duration::from_secs(30);
/// The interval of those queries. A short-lived program makes none.
const SURVEY_EVERY: Duration = Duration::from_secs(5);
/// The minimum interval between queries for workers in other regions. A result stays valid for
/// `FAR_TRUSTED`.
const FAR_REFRESH: Duration = Duration::from_secs(2);
const FAR_TRUSTED: Duration = Duration::from_secs(5);
/// The base timeout of a query for workers in other regions. `QUERY_ROUND_TRIPS` round trips are
/// added.
const QUERY_TIMEOUT: Duration = Duration::from_secs(1);
const QUERY_ROUND_TRIPS: u32 = 4;
/// The round trip that is assumed of another region until it is measured, as in RFC 9002.
const RTT_INITIAL: Duration = Duration::from_millis(333);
/// How long a new node waits to reach its seeds and sync the membership table before it may
/// conclude that a topic has no workers.
const JOIN_TIME: Duration = Duration::from_secs(15);
const KEEPERS_MAX: usize = 1024;

#[derive(Debug, Default)]
pub(super) struct Discovery {
    /// The membership table revision from which the worker directory was built; `None` forces a
    /// rebuild.
    revision: Option<u64>,
    adverts: Vec<Arc<Advert>>,
    far: Vec<Arc<Advert>>,
    far_at: Option<Instant>,
    is_asking: bool,
    /// The round-trip time to the farthest region, as of the last cross-region query for workers.
    far_round_trip: Duration,
    pub(super) is_joined: bool,
    has_regions: bool,
    pub(super) has_far_queues: bool,
    /// Whether any region failed to answer the last query for workers, so that the result may be
    /// incomplete.
    pub(super) is_partial: bool,
    has_far_news: bool,
    /// Whether all regions have answered since the last sign of a queue group that may be unknown.
    is_surveyed: bool,
    /// The members that had jobs on their disks when last seen, and when that was.
    pub(super) keepers: BTreeMap<MemberId, (SocketAddr, Instant)>,
    /// The notices of other members, which the caller takes.
    pub(super) notices: Vec<Notice>,
}

/// The result of a query of the other regions.
#[derive(Debug, Default)]
pub(super) struct Far {
    adverts: Vec<Arc<Advert>>,
    backlogs: Vec<Backlog>,
    is_partial: bool,
}

impl Discovery {
    pub(super) const fn invalidate(&mut self) {
        self.revision = None;
    }

    /// Rebuilds the worker directory from the membership table and the last cross-region query.
    /// Returns it only if it changed.
    pub(super) fn update(
        &mut self,
        driver: &mut Driver,
        expects_others: bool,
        now: Instant,
    ) -> Option<Directory> {
        let (node, table) = (driver.node(), driver.node().table());
        self.is_joined = self.is_joined
            || !expects_others
            || now.since(Instant::START) >= JOIN_TIME
            || table.is_synchronized() && node.member_count() > 1;
        if self.revision.replace(table.revision()) == Some(table.revision()) {
            return None;
        }
        self.has_regions =
            table.region().depth() > 0 && node.member_count() > node.members().count();
        // Unless the core has the marker's text, any pattern counts as a subscription to it.
        let marker = self.has_regions.then(|| driver.topic(MARKER_TOPIC));
        self.has_far_queues = marker.is_some_and(|it| driver.node().is_taken_by_others(it));
        let news = self.has_far_queues.then(|| driver.topic(NEWS_TOPIC));
        let (node, table) = (driver.node(), driver.node().table());
        self.has_far_news = news.is_some_and(|it| node.is_taken_by_others(it));
        self.is_surveyed &= self.has_far_queues && !self.has_far_news;
        let rows = table.rows(table.region()).unwrap_or_default();
        let others =
            rows.iter().filter(|row| row.kind() == RowKind::Agent && row.member() != node.id());
        for row in others.clone() {
            self.keepers.remove(&row.member());
            if let Some(backlog) = Backlog::of_row(row.attributes()) {
                self.note(backlog, now);
            }
        }
        let others = others.filter_map(|row| {
            Advert::of_row(row.attributes(), true).filter(|it| it.member.id == row.member())
        });
        let near = others.chain(Advert::of_row(&table.own_next(), true)).map(Arc::new);
        let adverts: Vec<_> =
            near.chain(self.far.iter().filter(|_| self.has_regions).cloned()).collect();
        (adverts != self.adverts).then(|| {
            let has_vanished = |it: &&Arc<Advert>| match it.is_near {
                true => rows.iter().all(|row| row.member() != it.member.id),
                false => self.is_partial || !self.has_regions,
            };
            let mut directory = Directory::new(node.id(), adverts.clone());
            directory.vanished =
                self.adverts.iter().filter(has_vanished).map(|it| it.member.id).collect();
            self.adverts = adverts;
            directory
        })
    }

    pub(super) fn note(&mut self, backlog: Backlog, now: Instant) {
        let Backlog { member: (id, address), has_saved_jobs, notices } = backlog;
        self.notices.extend(notices);
        if has_saved_jobs && self.keepers.len() < KEEPERS_MAX {
            self.keepers.insert(id, (address, now));
        }
    }

    /// Whether to ask other regions for their queue groups although no message waits for that.
    pub(super) fn needs_survey(&self, now: Instant) -> bool {
        let last = self.far_at.unwrap_or(Instant::START);
        self.has_far_queues && !self.is_surveyed && now >= last + SURVEY_EVERY
    }

    pub(super) fn knows_far(&self, now: Instant) -> bool {
        !self.has_regions || self.far_at.is_some_and(|at| now < at + FAR_TRUSTED)
    }

    /// Whether a starting node should still ask other regions for their queue groups.
    pub(super) fn lacks_far_queues(&self, now: Instant) -> bool {
        let may_retry = self.is_partial && now.since(Instant::START) < JOIN_TIME;
        self.has_far_queues && (self.far_at.is_none() || may_retry)
    }

    pub(super) fn is_complete(&self, now: Instant) -> bool {
        self.is_joined && self.revision.is_some() && self.knows_far(now)
    }

    /// The round trip to the farthest worker that a request may go to.
    pub(super) fn round_trip(&mut self, node: &CoreNode, now: Now) -> Duration {
        if self.is_asking {
            let paths = node.zone_paths(now).into_iter();
            let all = paths.map(|(_, path)| path.rtt.map_or(RTT_INITIAL, |rtt| rtt.smoothed()));
            self.far_round_trip = all.max().unwrap_or_default();
        }
        self.far_round_trip.max(node.longest_rtt())
    }

    /// Marks a lookup of other regions' workers as started if one is due. If it returns true, the
    /// caller must run [`query`] and report the result.
    pub(super) fn begin_query(&mut self, now: Instant) -> bool {
        let is_due = self.has_regions && self.far_at.is_none_or(|at| now >= at + FAR_REFRESH);
        is_due && !std::mem::replace(&mut self.is_asking, true)
    }

    pub(super) fn on_result(&mut self, result: Far, now: Instant) {
        let Far { adverts: mut far, backlogs, is_partial } = result;
        for backlog in backlogs {
            self.note(backlog, now);
        }
        self.is_surveyed = !is_partial && !self.has_far_news;
        if is_partial && !self.is_partial {
            // The last answer bridges one failure.
            far.append(&mut self.far);
        }
        far.sort_by_key(|it| it.member.id);
        far.dedup_by_key(|it| it.member.id);
        (self.far, self.is_partial, self.far_at, self.is_asking) =
            (far, is_partial, Some(now), false);
        self.invalidate();
    }
}

pub(super) fn query_timeout(round_trip: Duration) -> Duration {
    QUERY_TIMEOUT + round_trip * QUERY_ROUND_TRIPS
}

/// Queries the fleet-wide table for workers and notices outside `region`.
pub(super) async fn query(table: Table, region: ZonePath, round_trip: Duration) -> Far {
    let columns = format!(r#"id, hostname, zone, contacts, "{ATTRIBUTE}", "{BACKLOG_ATTRIBUTE}""#);
    let condition = format!(r#""{ATTRIBUTE}" IS NOT NULL OR "{BACKLOG_ATTRIBUTE}" IS NOT NULL"#);
    let sql = format!("SELECT {columns} FROM hosts WHERE {condition}");
    let timeout = query_timeout(round_trip);
    let Ok((hosts, _)) = table.query_once(&ZonePath::root(), &sql, timeout).await else {
        return Far { is_partial: true, ..Far::default() };
    };
    let rows = hosts
        .rows
        .iter()
        .filter(|row| row.get("zone").and_then(Value::as_text) != Some(region.as_str()));
    Far {
        adverts: rows.clone().filter_map(|row| Advert::of_row(row, false)).map(Arc::new).collect(),
        backlogs: rows.filter_map(Backlog::of_row).collect(),
        is_partial: !hosts.reach.is_whole(),
    }
}
