//! Lists and manages the queue groups of the whole fleet.
//!
//! Rows have only hashes, and jobs are at their publishers. So the members that have workers, or
//! whose rows show a backlog, are asked by a call.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spinglass_core::rules::Action;
use spinglass_core::{Driver, MESSAGE_BYTES_MAX};
use spinglass_node::connection::{Listener, Priority, Request, UNRESTRICTED};
use spinglass_node::delivery::topics::id_of;
use spinglass_node::env;
use tokio::sync::Semaphore;

use super::Shared;
use super::directory::{ATTRIBUTE, Advert, BACKLOG_ATTRIBUTE, Backlog, Entry, GROUPS_MAX, GroupId};
use super::discovery::query_timeout;
use super::endpoint::Remote;
use super::failed::{FailedJob, FailedJobs, Lists, Remedy, Selection};
use super::jobs::{Record, to_bytes, unix_ms};
use super::report::{QueueGroup, Report, sorted, sum};
use super::service::State;
use super::wire::{Kind, Packet};
use crate::{MemberId, Row, Table, TableError, ZonePath};

const SERVICE: &str = "&queues/manage";
const PATIENCE: Duration = Duration::from_secs(1);
/// A call that reads the files of failed jobs may take this long.
const DISK_PATIENCE: Duration = Duration::from_secs(8);
const ASK_NAMES_EVERY: Duration = Duration::from_secs(5);
const MEMBERS_MAX: usize = 1024;
/// Further calls get no answer.
const CALLS_MAX: usize = 64;
const ANSWER_BYTES_MAX: usize = 2 * MESSAGE_BYTES_MAX;

/// The queue groups of a fleet.
#[derive(Debug, Clone, Default)]
pub struct QueueOverview {
    /// Sorted by name and topic.
    pub groups: Vec<QueueGroup>,
    /// Whether every member with workers or a backlog has answered.
    pub is_complete: bool,
}

/// The result of retrying or discarding failed jobs.
#[derive(Debug, Clone, Copy, Default)]
pub struct Affected {
    /// The number of jobs, by the members that have answered.
    pub jobs: u64,
    /// Whether every member with jobs has answered.
    pub is_complete: bool,
}

/// The result of removing a queue group.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Removal {
    /// Its publishers stop queueing for it within seconds.
    Removed,
    /// No member that has answered knows it.
    Unknown,
    /// It is not removed.
    HasWorkers,
    /// It is durable, and is not removed, since its journal would not keep the jobs.
    HasJobs,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
enum Call {
    Report,
    Failed { selection: Selection, limit: usize },
    Apply { remedy: Remedy, selection: Selection },
    Age(Entry),
}

#[derive(Debug, Serialize, Deserialize)]
enum Answer {
    Report(Report),
    Failed(Vec<FailedJob>),
    Applied(u64),
    Age(Duration),
}

/// Parses bytes as a call, an answer and a stored record, for the fuzzer.
pub(super) fn parse_all(bytes: &Bytes) {
    let _ = (postcard::from_bytes::<Call>(bytes), postcard::from_bytes::<Answer>(bytes));
    if let Some(record) = Record::parse(bytes) {
        let (start, payload) = record.encode();
        assert!(Record::parse(&[&start, payload].concat().into()).is_some());
    }
}

/// Answers about the topics that the caller may use. `None` if the disk fails.
async fn answer(shared: &Arc<Shared>, caller: MemberId, call: Call) -> Option<Answer> {
    let lists = Lists { shared, caller };
    let answer = match call {
        Call::Report => {
            let mut report = shared.rpc.lock().report();
            let allowed = shared.inspect(move |node| {
                report.retain(|_, it| {
                    let actions = [Action::Publish(&it.topic), Action::Subscribe(&it.topic)];
                    caller == node.id()
                        || actions.iter().any(|it| node.allows(caller, it) == Some(true))
                });
                report
            });
            return allowed.await.map(Answer::Report);
        }
        Call::Age(entry) => {
            let (groups, now_ms) = (&shared.rpc.lock().jobs.groups, unix_ms());
            let group = groups.get(entry).filter(|_| groups.is_alive(entry, now_ms / 1000))?;
            return Some(Answer::Age(Duration::from_millis(
                now_ms.saturating_sub(group.began_ms()),
            )));
        }
        Call::Failed { selection, limit } => {
            lists.list(&selection, limit).await.map(Answer::Failed)
        }
        Call::Apply { remedy, selection } => {
            lists.apply(remedy, &selection).await.map(Answer::Applied)
        }
    };
    answer.inspect_err(|error| tracing::warn!(%error, "failed jobs can't be read or changed")).ok()
}

pub(crate) fn answer_calls(shared: Arc<Shared>) -> impl Future<Output = ()> {
    let mut calls: Listener = shared.connections.listen(id_of(SERVICE), UNRESTRICTED);
    let permits = Arc::new(Semaphore::new(CALLS_MAX));
    async move {
        while let Some(incoming) = calls.recv().await {
            let Ok(call) = postcard::from_bytes(&incoming.request) else { continue };
            let Ok(permit) = Arc::clone(&permits).try_acquire_owned() else { continue };
            let shared = Arc::clone(&shared);
            env::spawn(async move {
                if let Some(answer) = answer(&shared, incoming.caller, call).await {
                    incoming.responder.respond(Priority::High, to_bytes(&answer).into());
                }
                drop(permit);
            });
        }
    }
}

async fn ask(shared: &Arc<Shared>, member: Remote, call: &Call) -> Option<Answer> {
    let (to, address) = member;
    if to == shared.id() {
        return answer(shared, to, call.clone()).await;
    }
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
        body: to_bytes(call).into(),
        answer_bytes_max: ANSWER_BYTES_MAX,
    };
    let patience =
        if matches!(call, Call::Report | Call::Age(_)) { PATIENCE } else { DISK_PATIENCE };
    let bytes = Arc::clone(&shared.connections).fetch(request, patience).await.ok()?;
    postcard::from_bytes(&bytes).ok()
}

/// Asks a member how long ago a group began.
pub(super) async fn ask_age(
    shared: &Arc<Shared>,
    member: Remote,
    entry: Entry,
) -> Option<Duration> {
    match ask(shared, member, &Call::Age(entry)).await? {
        Answer::Age(age) => Some(age),
        _ => None,
    }
}

/// Returns the answers, and whether all members have given one.
async fn ask_all(shared: &Arc<Shared>, members: &[Remote], call: &Call) -> (Vec<Answer>, bool) {
    let asked = members.iter().take(MEMBERS_MAX);
    let mut calls: Vec<_> = asked.map(|it| Box::pin(ask(shared, *it, call))).collect();
    let mut answers = Vec::new();
    std::future::poll_fn(|cx| {
        calls.retain_mut(|call| call.as_mut().poll(cx).map(|it| answers.extend(it)).is_pending());
        if calls.is_empty() { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;
    let is_complete = answers.len() == members.len();
    (answers, is_complete)
}

/// Asks this member, and all others that have workers of queue groups or a backlog.
async fn ask_fleet(
    shared: &Arc<Shared>,
    table: &Table,
    call: &Call,
) -> Result<(Vec<Answer>, bool), TableError> {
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
    let mut members: BTreeMap<_, _> = hosts.rows.iter().filter_map(member).collect();
    {
        let (discovery, now) = (&mut shared.rpc.lock().discovery, shared.rpc.clock.monotonic());
        for backlog in hosts.rows.iter().filter_map(Backlog::of_row) {
            discovery.keepers.remove(&backlog.member.0);
            discovery.note(backlog, now);
        }
        let age = shared.history.limits().age;
        discovery.keepers.retain(|id, (_, seen)| *id != shared.id() && now.since(*seen) < age);
        // One that is down has no row, and its silence makes the result incomplete.
        for (id, (address, _)) in &discovery.keepers {
            members.entry(*id).or_insert(*address);
        }
    }
    let (mut answers, is_complete) = ask_all(shared, &Vec::from_iter(members), call).await;
    if is_complete {
        let shown: Vec<_> = hosts.rows.iter().filter_map(Backlog::of_row).collect();
        let is_shown = |id: &MemberId| shown.iter().any(|backlog| backlog.member.0 == *id);
        shared.rpc.lock().discovery.keepers.retain(|id, _| is_shown(id));
    }
    let own = answer(shared, shared.id(), call.clone()).await;
    let is_complete = is_complete && own.is_some() && hosts.reach.is_whole();
    answers.extend(own);
    Ok((answers, is_complete))
}

/// Takes the reports among answers, and remembers the names in them.
fn reports(shared: &Shared, answers: Vec<Answer>) -> Vec<Report> {
    let mut reports = Vec::new();
    for answer in answers {
        let Answer::Report(report) = answer else { continue };
        for (entry, group) in report.iter().take(GROUPS_MAX).filter(|(_, it)| !it.name.is_empty()) {
            shared.rpc.lock().jobs.groups.name(*entry, &group.name, &group.topic);
        }
        reports.push(report);
    }
    reports
}

/// Asks the members that know the names of these groups.
async fn ask_about(shared: &Arc<Shared>, entries: Vec<Entry>) -> Vec<Report> {
    let source = |entry| shared.rpc.lock().source_of_name(entry);
    let members: BTreeMap<_, _> = entries.into_iter().filter_map(source).collect();
    reports(shared, ask_all(shared, &Vec::from_iter(members), &Call::Report).await.0)
}

impl State {
    fn source_of_name(&self, entry: Entry) -> Option<Remote> {
        let worker = self.endpoint.client.directory.members_of(entry).next();
        worker.or_else(|| self.jobs.groups.get(entry)?.witness)
    }
}

/// Learns the names of groups that this member has jobs for, before their workers are gone.
pub(super) fn ask_for_names(shared: &Arc<Shared>, state: &mut State) {
    let now = shared.rpc.clock.monotonic();
    let entries = if now >= state.ask_names_at { state.jobs.take_unnamed() } else { Vec::new() };
    if !entries.is_empty() {
        state.ask_names_at = now + ASK_NAMES_EVERY;
        let shared = Arc::clone(shared);
        env::spawn(async move { drop(ask_about(&shared, entries).await) });
    }
}

/// Returns this node's own workers, and the jobs that it has published.
pub(crate) async fn own_queue_groups(shared: &Arc<Shared>) -> Vec<QueueGroup> {
    let mut report = shared.rpc.lock().report();
    let unnamed = report.iter().filter(|(_, it)| it.name.is_empty()).map(|(entry, _)| *entry);
    let others = sum(ask_about(shared, unnamed.collect()).await);
    for (entry, group) in report.iter_mut().filter(|(_, it)| it.name.is_empty()) {
        if let Some(other) = others.get(entry) {
            (group.name, group.topic) = (other.name.clone(), other.topic.clone());
        }
    }
    sorted(sum([report]))
}

/// Returns the queue groups of the whole fleet. Another member's jobs count once one of them is two
/// or three seconds old, or if it has a worker.
pub(crate) async fn queue_groups(
    shared: &Arc<Shared>,
    table: &Table,
) -> Result<QueueOverview, TableError> {
    let (answers, is_complete) = ask_fleet(shared, table, &Call::Report).await?;
    Ok(QueueOverview { groups: sorted(sum(reports(shared, answers))), is_complete })
}

pub(crate) async fn failed_jobs(
    shared: &Arc<Shared>,
    table: &Table,
    selection: Selection,
    limit: usize,
) -> Result<FailedJobs, TableError> {
    let (answers, is_complete) =
        ask_fleet(shared, table, &Call::Failed { selection, limit }).await?;
    let mut jobs = Vec::new();
    for answer in answers {
        if let Answer::Failed(more) = answer {
            jobs.extend(more);
        }
    }
    jobs.sort_by_key(|job| (job.failed_ms, job.id));
    jobs.truncate(limit);
    Ok(FailedJobs { jobs, is_complete })
}

pub(crate) async fn retry_jobs(
    shared: &Arc<Shared>,
    table: &Table,
    selection: Selection,
) -> Result<Affected, TableError> {
    apply(shared, table, &Call::Apply { remedy: Remedy::Retry, selection }).await
}

pub(crate) async fn discard_jobs(
    shared: &Arc<Shared>,
    table: &Table,
    selection: Selection,
) -> Result<Affected, TableError> {
    apply(shared, table, &Call::Apply { remedy: Remedy::Discard, selection }).await
}

async fn apply(shared: &Arc<Shared>, table: &Table, call: &Call) -> Result<Affected, TableError> {
    let (answers, is_complete) = ask_fleet(shared, table, call).await?;
    let mut jobs = 0_u64;
    for answer in answers {
        if let Answer::Applied(count) = answer {
            jobs = jobs.saturating_add(count);
        }
    }
    Ok(Affected { jobs, is_complete })
}

/// Publishes a notice that ends a group. Its waiting jobs go to its failed list.
pub(crate) async fn remove_group(
    shared: &Arc<Shared>,
    table: &Table,
    name: &str,
) -> Result<Removal, TableError> {
    let mut groups = sum(reports(shared, ask_fleet(shared, table, &Call::Report).await?.0));
    groups.retain(|_, group| group.name == name && !group.is_gone());
    let vacant: Vec<_> = groups.iter().filter(|(_, group)| group.workers == 0).collect();
    if vacant.is_empty() {
        return Ok(if groups.is_empty() { Removal::Unknown } else { Removal::HasWorkers });
    } else if vacant.iter().any(|(_, group)| group.is_durable && group.backlog() > 0) {
        return Ok(Removal::HasJobs);
    }
    shared.rpc.change(|state, now| {
        for (entry, group) in vacant {
            state.jobs.remove_group(*entry);
            state.jobs.groups.name(*entry, name, &group.topic);
        }
        state.review_at = now;
    });
    // A failure raises an alarm, and the other members still learn of the removal.
    let _ = shared.rpc.confirm().await;
    Ok(Removal::Removed)
}
