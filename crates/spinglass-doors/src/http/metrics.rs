//! An agent's counters in Prometheus's format. Names and units follow its conventions;
//! The manual has the catalogue. No label holds a member's id, since there may be many members.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::sync::atomic::AtomicU64;

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::encoding::text::encode;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use spinglass::internal::QueueGroup;
use spinglass::{Alarm, Catalogue, HistoryStatus, LimitStats, Reject, Stats};
use spinglass_agent::Agent;
use spinglass_agent::ordered::GroupInfo;
use spinglass_agent::types::PathInfo;

use crate::dns::Counts;

/// A counter's name without its `_total`, its description, and the function that reads it.
type Counted = (&'static str, &'static str, fn(&Stats) -> u64);

/// The factor that converts the protocol core's parts-per-million values to ratios.
const PPM: f64 = 1e-6;

/// The name, description and accessor of each of the node's counters.
const COUNTERS: [Counted; 40] = [
    ("datagrams_received", "Datagrams taken in, refused ones included", |it| {
        it.protocol.datagrams_received
    }),
    ("datagrams_sent", "Datagrams sent, once per destination", |it| it.protocol.datagrams_sent),
    ("received_bytes", "Bytes of the datagrams taken in", |it| it.protocol.bytes_received),
    ("sent_bytes", "Bytes of the datagrams sent, once per destination", |it| {
        it.protocol.bytes_sent
    }),
    ("send_errors", "Sends that the system refused", |it| {
        let it = &it.runtime;
        it.errors_refused
            + it.errors_denied
            + it.errors_no_buffers
            + it.errors_too_large
            + it.errors_unreachable
            + it.errors_other
    }),
    ("gossip_rounds", "Rounds of gossip repair begun", |it| it.protocol.rounds),
    ("digests_sent", "Digests of streams sent", |it| it.protocol.digests_sent),
    ("messages_published", "Messages published here", |it| it.protocol.messages_published),
    ("messages_delivered", "Messages delivered to subscribers here", |it| {
        it.protocol.messages_delivered
    }),
    ("delivered_bytes", "Bytes of the messages delivered", |it| it.protocol.bytes_delivered),
    ("messages_lagged", "Messages that slow subscribers missed", |it| it.runtime.messages_lagged),
    (
        "pace_brakes",
        "Times that this agent's pace fell, since most receivers were strained",
        |it| it.protocol.pace_brakes,
    ),
    ("strained_rounds", "Rounds in which this agent did not keep up with what it got", |it| {
        it.protocol.strained_rounds
    }),
    ("packets_received", "Packets of streams taken in", |it| it.protocol.packets_received),
    ("packets_forwarded", "Packets passed on along trees", |it| it.protocol.packets_forwarded),
    ("packets_surplus", "Packets that came by trees, but were no longer missing", |it| {
        it.protocol.spread_surplus
    }),
    ("packets_untaken", "Packets that neither this agent nor those below it take", |it| {
        it.protocol.packets_untaken
    }),
    ("packets_lost", "Packets given up", |it| it.protocol.packets_lost),
    ("packets_thinned", "Packets skipped to stay within this agent's receive limit", |it| {
        it.protocol.packets_thinned
    }),
    ("gaps", "Gaps told to subscribers", |it| it.protocol.gaps),
    ("packets_solicited", "Packets asked for", |it| it.protocol.packets_solicited),
    ("repairs_sent", "Packets sent because others asked", |it| it.protocol.repairs_sent),
    ("repair_sent_bytes", "Bytes of packets sent because others asked", |it| {
        it.protocol.repair_bytes_sent
    }),
    ("repairs_received", "Packets that came because they were asked for", |it| {
        it.protocol.repairs_received
    }),
    ("repairs_surplus", "Packets that were asked for, but no longer missing", |it| {
        it.protocol.repairs_surplus
    }),
    ("table_digests_sent", "Digests of the table sent", |it| it.protocol.table_digests_sent),
    ("table_inventories_sent", "Inventories of parts of the table sent", |it| {
        it.protocol.table_inventories_sent
    }),
    ("table_rows_issued", "Rows that this agent signed", |it| it.protocol.rows_issued),
    ("table_rows_sent", "Rows of the table sent", |it| it.protocol.rows_sent),
    ("table_rows_merged", "Rows of the table taken in that were news", |it| {
        it.protocol.rows_merged
    }),
    ("table_over_budget", "Times that a round's bytes did not suffice for the table", |it| {
        it.protocol.table_over_budget
    }),
    ("table_full", "Rows that were refused, since their zone was full", |it| {
        it.protocol.table_full
    }),
    ("probes_sent", "Probes of the failure detector sent", |it| it.protocol.probes_sent),
    ("accusations", "Accusations that this agent signed", |it| it.protocol.accusations_made),
    ("agents_removed", "Agents that a quorum removed, as seen here", |it| {
        it.protocol.agents_removed
    }),
    ("signatures_made", "Signatures made", |it| it.protocol.signatures_made),
    ("signatures_checked", "Signatures checked", |it| it.protocol.signatures_checked),
    ("members_quarantined", "Members that were proven to sign two things under one number", |it| {
        it.protocol.quarantined
    }),
    ("epochs_entered", "Link keys that this agent has moved to", |it| it.protocol.epochs_entered),
    ("sightings_missed", "Sightings of traced messages for which there was no room", |it| {
        it.protocol.sightings_missed + it.runtime.sightings_missed
    }),
];

/// The metric labels for the causes of receiver overload, in the order of the `pace_strains`
/// counters.
const STRAINS: [&str; 3] = ["unread", "unsent", "short_buffers"];
/// The factor that converts the runtime's wait times from microseconds to seconds.
const MICRO: f64 = 1e-6;

/// The metric label that gives the reason for a rejected input, or for a receiver's overload
/// report.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Reason {
    reason: String,
}

/// The metric label that holds an alarm's kind.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct AlarmKind {
    kind: &'static str,
}

/// Returns the agent's counters by name, including `rejected.REASON` for rejected inputs,
/// `pace_strains.REASON` for receiver overload, and the publish rate limit `pace_bytes`.
#[must_use]
pub fn counters(stats: &Stats) -> BTreeMap<String, u64> {
    let counted = COUNTERS.into_iter().map(|(name, _, value)| (name.to_owned(), value(stats)));
    let rejected = Reject::ALL.into_iter().map(|reject| {
        let name = format!("rejected.{}", snake_case(&format!("{reject:?}")));
        (name, stats.protocol.rejected(reject))
    });
    let strains = STRAINS.into_iter().zip(stats.protocol.pace_strains);
    let strains = strains.map(|(reason, count)| (format!("pace_strains.{reason}"), count));
    let pace = ("pace_bytes".to_owned(), stats.protocol.pace_bytes);
    counted.chain(rejected).chain(strains).chain([pace]).collect()
}

/// The metric labels for counting service instances by service name and health state.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ServiceState {
    service: String,
    state: String,
}

/// The metric label that holds a DNS response code.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Code {
    code: String,
}

/// The metric label that identifies an ordered group by its topic.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct GroupTopic {
    topic: String,
}

/// The name, help text and accessor of a gauge that is exported per ordered group.
type GroupGauge = (&'static str, &'static str, fn(&GroupInfo) -> i64);

/// The name, help text and accessor of each gauge that is exported per ordered group.
const GROUP_GAUGES: [GroupGauge; 5] = [
    ("ordered_members", "Members of an ordered group", |it| it.members.len() as i64),
    ("ordered_keepers", "Members that keep its log", |it| it.keepers.len() as i64),
    ("ordered_position", "Place of the last message that this agent has", |it| {
        i64::try_from(it.position).unwrap_or(i64::MAX)
    }),
    ("ordered_lag", "Entries of its log that this agent has not delivered yet", |it| it.lag as i64),
    ("ordered_paused", "Whether nothing new is ordered: too few members hear each other", |it| {
        it.paused.into()
    }),
];

/// The agent state from which one response of the metrics endpoint is rendered.
pub(super) struct Seen<'a> {
    pub(super) stats: &'a Stats,
    pub(super) limits: &'a LimitStats,
    pub(super) history: &'a HistoryStatus,
    pub(super) members: usize,
    pub(super) paths: &'a [PathInfo],
    pub(super) alarms: &'a [Alarm],
    pub(super) groups: &'a [GroupInfo],
    pub(super) queues: &'a [QueueGroup],
    pub(super) services: &'a Catalogue,
    pub(super) dns: &'a Counts,
    pub(super) agent: &'a Agent,
}

/// Renders the agent's metrics in the `OpenMetrics` text format.
pub(super) fn exposition(seen: &Seen<'_>) -> Result<String, std::fmt::Error> {
    let Seen {
        stats, limits, members, paths, alarms, groups, queues, services, dns, agent, ..
    } = *seen;
    let mut registry = Registry::with_prefix("spinglass");
    for (name, help, value) in COUNTERS {
        let counter: Counter = Counter::default();
        counter.inc_by(value(stats));
        registry.register(name, help, counter);
    }
    if let Some(broker) = agent.broker() {
        super::mqtt::register_metrics(&mut registry, &broker.stats());
    }
    let rejected = Family::<Reason, Counter>::default();
    for reject in Reject::ALL {
        let reason = Reason { reason: snake_case(&format!("{reject:?}")) };
        rejected.get_or_create(&reason).inc_by(stats.protocol.rejected(reject));
    }
    registry.register("rejected", "Things refused, by reason", rejected);
    let strains = Family::<Reason, Counter>::default();
    for (reason, count) in STRAINS.into_iter().zip(stats.protocol.pace_strains) {
        strains.get_or_create(&Reason { reason: reason.to_owned() }).inc_by(count);
    }
    let about = "Answers of members that did not keep up with this agent, by reason";
    registry.register("pace_strains", about, strains);
    let waits = Counter::<f64, AtomicU64>::default();
    waits.inc_by(stats.runtime.publish_wait_us as f64 * MICRO);
    registry.register("publish_wait_seconds", "Time for which publishers waited for room", waits);
    let gauge = |value: f64| {
        let gauge = Gauge::<f64, AtomicU64>::default();
        gauge.set(value);
        gauge
    };
    let protocol = &stats.protocol;
    let loss = gauge(f64::from(protocol.loss_ppm) * PPM);
    registry.register("loss_ratio", "Share of packets that did not come by dissemination", loss);
    let pace = gauge(protocol.pace_bytes as f64);
    registry.register("pace_bytes", "Bytes per second that this agent may publish now", pace);
    let strained = gauge(f64::from(protocol.pace_strained_ppm) * PPM);
    let about = "Share of receivers that did not keep up with this agent when last asked";
    registry.register("pace_strained_ratio", about, strained);
    let wait = gauge(stats.runtime.queue_wait_us as f64 * MICRO);
    let about = "Time that datagrams lately waited in this agent's sockets, on Linux";
    registry.register("queue_wait_seconds", about, wait);
    let buffered = gauge(protocol.buffered_bytes as f64);
    registry.register("buffered_bytes", "Bytes of packets kept for repair", buffered);
    registry.register("members", "Agents known, this one included", gauge(members as f64));
    let standing = Family::<AlarmKind, Gauge>::default();
    let losses = Family::<AlarmKind, Gauge>::default();
    for Alarm { kind, loss, .. } in alarms {
        standing.get_or_create(&AlarmKind { kind }).set(1);
        if *loss {
            losses.get_or_create(&AlarmKind { kind }).set(1);
        }
    }
    registry.register("alarms", "Active alarms, by kind", standing);
    registry.register("losses", "Active alarms that report lost data, by kind", losses);
    for (name, help, value) in GROUP_GAUGES {
        let of_groups = Family::<GroupTopic, Gauge>::default();
        for group in groups {
            let topic = GroupTopic { topic: group.topic.clone() };
            of_groups.get_or_create(&topic).set(value(group));
        }
        registry.register(name, help, of_groups);
    }
    let instances = Family::<ServiceState, Gauge>::default();
    for it in services.iter().flat_map(|(_, all)| all.iter()) {
        let (service, state) = (it.service.name.clone(), it.service.health.word().to_owned());
        instances.get_or_create(&ServiceState { service, state }).inc();
    }
    let about = "Instances of services in this agent's region, by state";
    registry.register("service_instances", about, instances);
    let answers = Family::<Code, Counter>::default();
    for (code, count) in dns.iter() {
        answers.get_or_create(&Code { code: code.to_owned() }).inc_by(count);
    }
    registry.register("dns_answers", "Answers by DNS, by response code", answers);
    register_items_and_guard(&mut registry, agent);
    register_requests(&mut registry, agent);
    register_queues(&mut registry, queues);
    super::store_metrics::register(&mut registry, agent);
    super::journal_metrics::register(&mut registry, agent);
    register_limits(&mut registry, limits);
    register_lag(&mut registry, seen.history);
    register_paths(&mut registry, paths);
    let mut text = String::new();
    encode(&mut text, &registry)?;
    Ok(text)
}

/// The metric label that names the remote zone to which a network path leads. Zone names need no
/// escaping.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Zone {
    zone: String,
}

/// The name, help text and accessor of a gauge that is exported per network path.
type PathGauge = (&'static str, &'static str, fn(&PathInfo) -> Option<f64>);

const PATH_GAUGES: [PathGauge; 4] = [
    ("path_rtt_seconds", "Round trip to another region", |it| it.rtt),
    ("path_loss_ratio", "Share of data or probes lost on the way there", |it| Some(it.loss)),
    ("path_rate_bytes", "Highest recent delivery rate there", |it| Some(it.rate? as f64)),
    ("path_queued_bytes", "Bytes that wait for the way there", |it| Some(it.queued_bytes as f64)),
];

fn register_paths(registry: &mut Registry, paths: &[PathInfo]) {
    for (name, help, value) in PATH_GAUGES {
        let of_zones = Family::<Zone, Gauge<f64, AtomicU64>>::default();
        for (path, value) in paths.iter().filter_map(|path| Some((path, value(path)?))) {
            of_zones.get_or_create(&Zone { zone: path.zone.clone() }).set(value);
        }
        registry.register(name, help, of_zones);
    }
}

fn register_lag(registry: &mut Registry, history: &HistoryStatus) {
    let bytes_behind = history.readers.iter().map(|reader| reader.bytes).max();
    let age_behind = history.readers.iter().map(|reader| reader.age).max();
    for (name, help, value) in [
        ("history_max_bytes", "Size that the history may reach", history.bytes_max),
        ("history_age_seconds", "Age of its oldest message", whole_seconds(history.age)),
        ("history_undelivered_bytes", "Published while cut off", history.undelivered_bytes),
        ("history_blocked", "1 while publishers wait", history.blocker.is_some().into()),
        ("history_readers", "Subscriptions that are behind", history.readers.len() as u64),
        ("history_lag_bytes", "The most that one lacks", bytes_behind.unwrap_or(0)),
        ("history_lag_seconds", "The longest that one is behind", whole_seconds(age_behind)),
    ] {
        let gauge: Gauge = Gauge::default();
        gauge.set(i64::try_from(value).unwrap_or(i64::MAX));
        registry.register(name, help, gauge);
    }
}

fn whole_seconds(age: Option<std::time::Duration>) -> u64 {
    age.unwrap_or_default().as_secs()
}

fn register_limits(registry: &mut Registry, limits: &LimitStats) {
    for (name, help, value) in [
        ("streams", "Streams that are tracked in full", limits.streams),
        ("streams_active", "Streams that each round visits", limits.active_streams),
        ("stream_positions", "Idle streams whose position is remembered", limits.positions),
        ("topic_names", "Topics whose names are known", limits.topic_names),
        ("history_bytes", "Size of this agent's history of messages", limits.history_bytes),
    ] {
        let gauge: Gauge = Gauge::default();
        gauge.set(i64::try_from(value).unwrap_or(i64::MAX));
        registry.register(name, help, gauge);
    }
    for (name, help, value) in [
        ("streams_evicted", "Streams that shrank early, at their limit", limits.streams_evicted),
        ("positions_evicted", "Idle streams that were forgotten", limits.positions_evicted),
        ("retained_dropped", "Streams that lost retained messages", limits.retained_dropped),
        ("topics_unnamed", "Streams that ended without a known name", limits.topics_unnamed),
        ("records_evicted", "Records of members that were forgotten", limits.records_evicted),
        ("claims_dropped", "Announcements of missing packets forgotten", limits.claims_dropped),
        ("packets_dropped", "Packets that did not fit a network path", limits.packets_dropped),
        ("packets_resent", "Packets sent again over a congested path", limits.packets_resent),
        ("history_packets_sent", "Packets sent from the history", limits.history_packets_sent),
        ("history_calls", "Reads of publishers' histories", limits.history_calls),
        (
            "history_abandoned",
            "Catch-ups that ended in a gap, unanswered",
            limits.history_abandoned,
        ),
    ] {
        let counter: Counter = Counter::default();
        counter.inc_by(value);
        registry.register(name, help, counter);
    }
}

fn register_requests(registry: &mut Registry, agent: &Agent) {
    let rpc = agent.rpc_stats().unwrap_or_default();
    for (name, help, value) in [
        ("rpc_requests", "Requests made, once for each member that was asked", rpc.requests),
        ("rpc_requests_failed", "Requests that ended without a reply", rpc.requests_failed),
        ("rpc_queued", "Published messages, once for each of their queue groups", rpc.queued),
        (
            "rpc_queued_lost",
            "Queue messages with no known outcome that are on no failed list",
            rpc.queued_lost,
        ),
        ("rpc_failovers", "Jobs taken from a silent or stopped worker", rpc.failovers),
        ("rpc_jobs_accepted", "Jobs that this agent's workers have accepted", rpc.jobs_accepted),
    ] {
        let counter: Counter = Counter::default();
        counter.inc_by(value);
        registry.register(name, help, counter);
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Queue {
    group: String,
    topic: String,
}

fn register_queues(registry: &mut Registry, queues: &[QueueGroup]) {
    let [workers, backlog, waiting, running, failed, oldest] =
        <[Family<Queue, Gauge<f64, AtomicU64>>; 6]>::default();
    for it in queues {
        let queue = Queue { group: it.name.clone(), topic: it.topic.clone() };
        workers.get_or_create(&queue).set(it.workers as f64);
        backlog.get_or_create(&queue).set(it.backlog() as f64);
        waiting.get_or_create(&queue).set(it.waiting as f64);
        running.get_or_create(&queue).set(it.running as f64);
        failed.get_or_create(&queue).set(it.failed as f64);
        oldest.get_or_create(&queue).set(it.oldest.as_secs_f64());
    }
    registry.register("queue_workers", "This agent's workers of a queue group", workers);
    registry.register(
        "queue_backlog",
        "Unfinished jobs that were published at this agent",
        backlog,
    );
    registry.register("queue_waiting", "Jobs of this agent that no worker has begun", waiting);
    registry.register("queue_running", "Jobs of this agent that a worker may have begun", running);
    registry.register("queue_failed", "Jobs of this agent on a group's failed list", failed);
    registry.register(
        "queue_oldest_job_seconds",
        "The age of this agent's oldest unfinished job",
        oldest,
    );
}

fn register_items_and_guard(registry: &mut Registry, agent: &Agent) {
    let (items, bans) = (agent.item_stats().unwrap_or_default(), agent.bans().unwrap_or_default());
    let (guard, enforced) = (agent.guard_counters(), bans.iter().filter(|it| it.enforced).count());
    for (name, help, value) in [
        ("items", "Live items that this agent holds", items.items),
        ("items_bytes", "Memory that counts against the limit of the item index", items.bytes),
        ("items_followed", "Item topics and patterns that are followed", items.followed.len()),
        ("guard_up", "Whether a guard is connected to this agent", guard.is_some().into()),
        ("guard_active_bans", "Current bans, enforced or only reported", bans.len()),
        ("guard_enforced_bans", "Current bans in this machine's firewall", enforced),
    ] {
        let gauge: Gauge = Gauge::default();
        gauge.set(value as i64);
        registry.register(name, help, gauge);
    }
    let guard = guard.unwrap_or_default();
    for (name, help, value) in [
        ("guard_lines", "Log lines that the guard has read", guard.lines),
        ("guard_failures", "Failures that the guard has counted on this machine", guard.failures),
        ("guard_bans", "Bans that have begun", guard.bans),
        ("guard_dropped", "Evidence and bans that the guard dropped at a limit", guard.dropped),
        ("guard_firewall_errors", "Failed updates of the firewall", guard.firewall_errors),
    ] {
        let counter: Counter = Counter::default();
        counter.inc_by(value);
        registry.register(name, help, counter);
    }
}

/// Whether a client prefers OpenMetrics to the older text format, by its `Accept` header with the
/// weights in it [RFC 9110, section 12.5.1]. Only a client that names OpenMetrics gets it.
pub(super) fn prefers_open_metrics(accept: &str) -> bool {
    let weight = |kind: &str| {
        let weights = accept.split(',').filter_map(|range| {
            let mut parts = range.split(';').map(str::trim);
            parts.next().filter(|named| named.eq_ignore_ascii_case(kind))?;
            let weight = parts.find_map(|part| {
                let (name, value) = part.split_once('=')?;
                name.trim().eq_ignore_ascii_case("q").then_some(value.trim())
            });
            Some(weight.map_or(1.0, |weight| weight.parse().unwrap_or(0.0)))
        });
        weights.reduce(f32::max).unwrap_or(0.0)
    };
    let open = weight("application/openmetrics-text");
    open > 0.0 && open >= weight("text/plain")
}

/// Converts the exposition to Prometheus's older text format, for clients that don't accept
/// OpenMetrics. In it a counter's help and type carry the name of its samples, with `_total`.
pub(super) fn as_plain_text(exposition: &str) -> String {
    let mut text = String::with_capacity(exposition.len());
    let mut lines = exposition.lines().filter(|line| *line != "# EOF").peekable();
    while let Some(line) = lines.next() {
        // The help line comes first, but its name depends on the type in the next line.
        let about = line.strip_prefix("# HELP ").and_then(|rest| rest.split_once(' '));
        let is_counter = |next: &&str| next.starts_with("# TYPE ") && next.ends_with(" counter");
        match about.filter(|_| lines.peek().is_some_and(is_counter)) {
            Some((name, help)) => {
                let _ = writeln!(text, "# HELP {name}_total {help}\n# TYPE {name}_total counter");
                lines.next();
            }
            None => {
                let _ = writeln!(text, "{line}");
            }
        }
    }
    text
}

fn snake_case(name: &str) -> String {
    let mut snake = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && !snake.is_empty() {
            snake.push('_');
        }
        snake.extend(letter.to_lowercase());
    }
    snake
}

#[cfg(test)]
mod tests {
    use spinglass::{Instance, Service};

    use super::*;

    fn group() -> GroupInfo {
        GroupInfo {
            topic: "trades \"new\"".into(),
            view: 3,
            members: vec!["a".into(), "b".into()],
            keepers: vec!["a".into()],
            sequencer: "a".into(),
            position: 17,
            lag: 0,
            paused: true,
            part: spinglass_agent::ordered::GroupRole::Member,
        }
    }

    fn rendered(stats: &Stats, members: usize, alarms: &[Alarm], groups: &[GroupInfo]) -> String {
        let web = Instance::new(Service::new("web", 80), "a", ([10, 0, 0, 1], 80).into());
        let (services, dns) = (&Catalogue::from_iter([web]), &Counts::default());
        let agent = &Agent::new(std::sync::Weak::new());
        let path = serde_json::json!({
            "zone": "/far", "rtt": 0.1, "loss": 0.0, "rate": 1, "full": false, "queued_bytes": 0,
        });
        exposition(&Seen {
            paths: &[serde_json::from_value(path).unwrap()],
            stats,
            limits: &LimitStats::default(),
            history: &HistoryStatus::default(),
            members,
            alarms,
            groups,
            queues: &[QueueGroup {
                name: "mail".into(),
                topic: "jobs".into(),
                ..QueueGroup::default()
            }],
            services,
            dns,
            agent,
        })
        .unwrap()
    }

    #[test]
    fn exported_metric_names_and_labels_follow_the_prometheus_conventions() {
        let mut stats = Stats::default();
        stats.protocol.bytes_sent = 7;
        let text = rendered(&stats, 3, &[Alarm::new("clock", "", "")], &[group()]);
        assert!(text.contains("spinglass_alarms{kind=\"clock\"} 1\n"), "{text}");
        assert!(text.contains("# TYPE spinglass_sent_bytes counter\n"), "{text}");
        assert!(text.contains("spinglass_sent_bytes_total 7\n"), "{text}");
        assert!(text.contains("spinglass_members 3.0\n"), "{text}");
        assert!(text.contains("spinglass_rejected_total{reason=\"unknown_boot\"} 0\n"), "{text}");
        let web = r#"spinglass_service_instances{service="web",state="passing"} 1"#;
        assert!(text.contains(web), "{text}");
        let members = r#"spinglass_ordered_members{topic="trades \"new\""} 2"#;
        assert!(text.contains(members), "{text}");
        assert!(text.ends_with("# EOF\n"));
    }

    #[test]
    fn the_accept_header_selects_between_openmetrics_and_plain_text_metrics() {
        let prometheus = "application/openmetrics-text;version=1.0.0;q=0.5,\
                          text/plain;version=0.0.4;q=0.3,*/*;q=0.1";
        for (accept, is_open) in [
            (prometheus, true),
            ("application/openmetrics-text", true),
            ("text/plain, Application/OpenMetrics-Text; Q=1.0", true),
            ("application/openmetrics-text;q=0", false),
            ("application/openmetrics-text; q=0.0, */*", false),
            ("application/openmetrics-text;q=0.3, text/plain", false),
            ("*/*", false),
            ("", false),
        ] {
            assert_eq!(prefers_open_metrics(accept), is_open, "{accept}");
        }
    }

    #[test]
    fn the_prometheus_text_format_adds_the_total_suffix_to_counter_help_and_type_lines() {
        let text = as_plain_text(&rendered(&Stats::default(), 3, &[], &[]));
        let sent = "# HELP spinglass_sent_bytes_total Bytes of the datagrams sent, once per \
                    destination.\n# TYPE spinglass_sent_bytes_total counter\n\
                    spinglass_sent_bytes_total 0\n";
        assert!(text.contains(sent), "{text}");
        assert!(text.contains("# TYPE spinglass_members gauge\nspinglass_members 3.0\n"), "{text}");
        assert!(!text.contains("EOF"));
    }

    /// The metrics reference must list exactly the exported metrics, with `_total` on counters.
    /// Their descriptions appear only in the exported help text.
    #[test]
    fn the_documented_metrics_match_the_exposed_ones() {
        let docs = include_str!("../../../../docs/reference/metrics.md");
        let (_, catalogue) = docs.split_once("# Metrics\n").unwrap();
        let named = catalogue.split('`').filter(|word| word.starts_with("spinglass_"));
        let mut named: Vec<&str> = named.collect();
        named.sort_unstable();
        let text =
            rendered(&Stats::default(), 1, &[Alarm::new("clock", "", "").loss()], &[group()]);
        // Only an agent with a broker and a journal has these.
        let (mut registry, mut mqtt) = (Registry::with_prefix("spinglass"), String::new());
        crate::http::mqtt::register_metrics(&mut registry, &Default::default());
        let mut journal = spinglass::JournalStatus::default();
        journal.cursors.push(Default::default());
        let held = [("sales".into(), 1)].into();
        crate::http::journal_metrics::register_values(&mut registry, held, &[journal]);
        encode(&mut mqtt, &registry).unwrap();
        let rendered = |what: &'static str| {
            let lines =
                text.lines().chain(mqtt.lines()).filter_map(move |line| line.strip_prefix(what));
            lines.filter_map(|line| line.split_once(' '))
        };
        let mut exposed = Vec::new();
        for ((name, help), (typed, kind)) in rendered("# HELP ").zip(rendered("# TYPE ")) {
            assert!(name == typed && help.len() > 10, "{name} is not described: {help}");
            assert!(["counter", "gauge", "histogram"].contains(&kind), "{name}: {kind}");
            let total = if kind == "counter" { "_total" } else { "" };
            exposed.push(format!("{name}{total}"));
        }
        exposed.sort_unstable();
        assert_eq!(named, exposed);
    }
}
