//! Lists queue groups with their workers and backlogs.
//!
//! Rows have only hashes, and a backlog is at its publisher. So the members that have workers, or
//! whose rows show a backlog, are asked by a call.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use spinglass_core::rules::Action;
use spinglass_core::wire::{Malformed, Put as _, Reader};
use spinglass_core::{Driver, Now};

use super::NAME_BYTES_MAX;
use super::Shared;
use super::directory::{ATTRIBUTE, Advert, Entry, GroupId};
use super::discovery::query_timeout;
use super::service::State;
use super::wire::{Kind, Packet};
use crate::{MemberId, Name, Row, Table, TableError, Value, ZonePath};
use spinglass_node::connection::{Listener, Priority, Request, UNRESTRICTED};
use spinglass_node::delivery::topics::id_of;
use spinglass_node::env;

const SERVICE: &str = "&queues/overview";
/// The attribute of a member with a job older than `BACKLOG_AGE`. It has the member's id.
const BACKLOG_ATTRIBUTE: &str = "&backlog";
const BACKLOG_AGE: Duration = Duration::from_secs(2);
const PATIENCE: Duration = Duration::from_secs(1);
const MEMBERS_MAX: usize = 1024;
const GROUPS_MAX: usize = 1024;
const ANSWER_BYTES_MAX: usize = 1 << 20;

/// A queue group on one topic or pattern.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct QueueGroup {
    /// The group's name, or its hash behind `#` if none of its workers has answered.
    pub name: String,
    /// The topic or pattern of its workers, or else the topic of one of its jobs.
    pub topic: String,
    /// The number of its workers.
    pub workers: u64,
    /// The number of its jobs that are waiting or running.
    pub backlog: u64,
    /// The age of the oldest of them.
    pub oldest: Duration,
}

/// The queue groups of a fleet.
#[derive(Debug, Clone, Default)]
pub struct QueueOverview {
    /// Sorted by name and topic.
    pub groups: Vec<QueueGroup>,
    /// Whether every member with workers or a backlog has answered.
    pub is_complete: bool,
}

type Report = BTreeMap<Entry, QueueGroup>;

#[derive(Debug, Default)]
pub(super) struct Names {
    /// The group and topics of each entry that this node serves or has asked about.
    known: BTreeMap<Entry, (String, String)>,
    has_backlog_attribute: bool,
}

impl Names {
    pub(super) fn learn(&mut self, entry: Entry, group: &str, topics: &str) {
        if self.known.len() >= GROUPS_MAX && !self.known.contains_key(&entry) {
            self.known.pop_first();
        }
        self.known.insert(entry, (group.into(), topics.into()));
    }
}

impl State {
    /// Returns this node's workers and backlogs. A group's name is empty if it is not known.
    fn report(&self, now: spinglass_core::Instant) -> Report {
        let mut report = Report::new();
        for (entry, group, topics) in self.endpoint.server.queue_workers() {
            let it = report.entry(entry).or_default();
            (it.name, it.topic, it.workers) = (group.into(), topics.into(), it.workers + 1);
        }
        for (entry, topic, created) in self.endpoint.client.queued_jobs() {
            let it = report.entry(entry).or_insert_with(|| {
                let known = self.names.known.get(&entry).cloned();
                let (name, topic) = known.unwrap_or_else(|| (String::new(), topic.into()));
                QueueGroup { name, topic, ..QueueGroup::default() }
            });
            (it.backlog, it.oldest) = (it.backlog + 1, it.oldest.max(now.since(created)));
        }
        report
    }

    /// Shows in this member's row whether it has a backlog.
    pub(super) fn advertise_backlog(&mut self, driver: &mut Driver, now: Now) {
        let oldest = self.endpoint.client.oldest_job();
        let has_backlog = oldest.is_some_and(|it| now.monotonic.since(it) >= BACKLOG_AGE);
        if std::mem::replace(&mut self.names.has_backlog_attribute, has_backlog) != has_backlog {
            let id = has_backlog.then(|| Value::Bytes(driver.node().id().0.to_vec().into()));
            let attribute = Name::new(BACKLOG_ATTRIBUTE).map(|it| (it, id.unwrap_or(Value::Null)));
            // If the row is full, only this member shows its backlog.
            let _ = driver.set_attributes(now, attribute.as_slice());
        }
    }
}

fn encode(report: &Report) -> Vec<u8> {
    let mut out = Vec::new();
    for (entry, it) in report.iter().take(GROUPS_MAX) {
        entry.encode(&mut out);
        out.put_text(&it.name);
        out.put_text(&it.topic);
        [it.workers, it.backlog, it.oldest.as_millis() as u64]
            .into_iter()
            .for_each(|it| out.put_varint(it));
    }
    out
}

fn parse(bytes: &[u8]) -> Result<Report, Malformed> {
    let (reader, mut report) = (&mut Reader::new(bytes), Report::new());
    while !reader.is_empty() {
        let entry = Entry::read(reader)?;
        let (name, topic) =
            (reader.text(NAME_BYTES_MAX)?.into(), reader.text(NAME_BYTES_MAX)?.into());
        let (workers, backlog) = (reader.varint()?, reader.varint()?);
        let oldest = Duration::from_millis(reader.varint()?);
        report.insert(entry, QueueGroup { name, topic, workers, backlog, oldest });
    }
    Ok(report)
}

/// Parses an answer and encodes it again, for the fuzzer.
pub(super) fn reencode(bytes: &[u8]) {
    if let Some(report) = parse(bytes).ok().filter(|it| it.len() <= GROUPS_MAX) {
        assert_eq!(parse(&encode(&report)), Ok(report));
    }
}

/// Answers other members, about the topics that they may use.
pub(crate) fn answer_calls(shared: Arc<Shared>) -> impl Future<Output = ()> {
    let mut calls: Listener = shared.connections.listen(id_of(SERVICE), UNRESTRICTED);
    async move {
        while let Some(call) = calls.recv().await {
            let (caller, mut report) =
                (call.caller, shared.rpc.lock().report(shared.rpc.clock.monotonic()));
            let allowed = shared.inspect(move |node| {
                report.retain(|_, it| {
                    let actions = [Action::Publish(&it.topic), Action::Subscribe(&it.topic)];
                    actions.iter().any(|action| node.allows(caller, action) == Some(true))
                });
                encode(&report)
            });
            call.responder.respond(Priority::High, allowed.await.unwrap_or_default().into());
        }
    }
}

async fn ask(shared: &Shared, (to, address): (MemberId, SocketAddr)) -> Option<Report> {
    // A connection needs the member's record, which comes with its answer to any signed packet.
    let deadline =
        env::Instant::now() + PATIENCE + shared.rpc.lock().endpoint.client.round_trip * 2;
    let greet = move |driver: &mut Driver, now| {
        let is_known = driver.node().address_of(to).is_some();
        if !is_known {
            let query = Packet { kind: Kind::Query, ..Packet::default() };
            driver.send_direct(now, to, address, &query.encode());
        }
        is_known
    };
    while !shared.act(greet).await? {
        (env::Instant::now() < deadline).then_some(())?;
        env::sleep(PATIENCE / 5).await;
    }
    let request = Request {
        to,
        service: id_of(SERVICE),
        answer_topic: UNRESTRICTED.into(),
        priority: Priority::High,
        body: bytes::Bytes::new(),
        answer_bytes_max: ANSWER_BYTES_MAX,
    };
    let report =
        parse(&Arc::clone(&shared.connections).fetch(request, PATIENCE).await.ok()?).ok()?;
    let mut state = shared.rpc.lock();
    for (entry, it) in report.iter().filter(|(_, it)| it.workers > 0) {
        state.names.learn(*entry, &it.name, &it.topic);
    }
    Some(report)
}

async fn ask_all(shared: &Shared, members: BTreeMap<MemberId, SocketAddr>) -> Vec<Option<Report>> {
    let mut calls: Vec<_> = members.into_iter().map(|it| Box::pin(ask(shared, it))).collect();
    let mut reports = Vec::new();
    std::future::poll_fn(|cx| {
        calls.retain_mut(|call| call.as_mut().poll(cx).map(|it| reports.push(it)).is_pending());
        if calls.is_empty() { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;
    reports
}

fn sum(reports: impl IntoIterator<Item = Report>) -> Vec<QueueGroup> {
    let mut all = Report::new();
    for (entry, new) in reports.into_iter().flatten() {
        let it = all.entry(entry).or_default();
        if it.name.is_empty() {
            (it.name, it.topic) = (new.name, new.topic);
        }
        it.workers = it.workers.saturating_add(new.workers);
        (it.backlog, it.oldest) =
            (it.backlog.saturating_add(new.backlog), it.oldest.max(new.oldest));
    }
    let named = all.into_iter().map(|(entry, it)| match it.name.is_empty() {
        true => QueueGroup { name: format!("#{:08x}", GroupId::encode(entry.group)), ..it },
        false => it,
    });
    let mut groups: Vec<_> = named.collect();
    groups.sort_by(|a, b| (&a.name, &a.topic).cmp(&(&b.name, &b.topic)));
    groups
}

/// Returns this node's own workers, and the jobs that it has published.
pub(crate) async fn own_queue_groups(shared: &Shared) -> Vec<QueueGroup> {
    let report = || shared.rpc.lock().report(shared.rpc.clock.monotonic());
    let unnamed = report().into_iter().filter(|(_, it)| it.name.is_empty());
    let worker = |(entry, _)| shared.rpc.lock().endpoint.client.directory.first_worker(entry);
    ask_all(shared, unnamed.filter_map(worker).collect()).await;
    sum([report()])
}

/// Returns the queue groups of the whole fleet. Another member's jobs count once one of them is two
/// seconds old, or if it has a worker.
///
/// # Errors
/// The node is gone, or the fleet's table does not answer.
pub(crate) async fn queue_groups(
    shared: &Shared,
    table: &Table,
) -> Result<QueueOverview, TableError> {
    let condition = format!(r#""{ATTRIBUTE}" IS NOT NULL OR "{BACKLOG_ATTRIBUTE}" IS NOT NULL"#);
    let columns = format!(r#"contacts, "{ATTRIBUTE}", "{BACKLOG_ATTRIBUTE}""#);
    let sql = format!("SELECT {columns} FROM hosts WHERE {condition}");
    let timeout = query_timeout(shared.rpc.lock().endpoint.client.round_trip);
    let (hosts, _) = table.query_once(&ZonePath::root(), &sql, timeout).await?;
    let member = |row: &Row| {
        let has_queues = |it: &Advert| it.entries.iter().any(|it| it.group != GroupId::RESPONDERS);
        let advert = Advert::of_row(row, false).filter(has_queues);
        let advert = advert.or_else(|| Advert::of_attribute(row, BACKLOG_ATTRIBUTE, false))?;
        Some((advert.member.id, advert.address)).filter(|(id, _)| *id != shared.id())
    };
    let members: Vec<_> = hosts.rows.iter().filter_map(member).collect();
    let reports = ask_all(shared, members.iter().copied().take(MEMBERS_MAX).collect()).await;
    let is_complete = hosts.reach.is_whole() && reports.iter().flatten().count() == members.len();
    let own = shared.rpc.lock().report(shared.rpc.clock.monotonic());
    Ok(QueueOverview { groups: sum(reports.into_iter().flatten().chain([own])), is_complete })
}
