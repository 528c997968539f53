//! The protocol on an agent's socket: requests and answers, each a line of JSON.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass::Route;
use spinglass::internal::{LockSession, MemberNames};
use spinglass_agent::bans::BanInfo;
use spinglass_agent::history::FailedMachineInfo;
use spinglass_agent::items::ItemUpdate;
use spinglass_agent::journals::OrderedEventInfo;
use spinglass_agent::kv::Update;
use spinglass_agent::ordered::GroupInfo;
use spinglass_agent::queues::{AffectedInfo, FailedList, QueueList, Remedy};
use spinglass_agent::requests::{RepliesInfo, ReplyInfo};
use spinglass_agent::services::{
    AssignmentInfo, Declaration, InstanceInfo, LocalServiceInfo, PolicyInfo, Question, ServiceInfo,
    Trial, Weights,
};
use spinglass_agent::types::{
    AlarmInfo, EntryInfo, Explained, HostsInfo, LockInfo, MemberInfo, PathInfo, SummaryInfo,
    ZoneInfo,
};
use spinglass_guard::protocol::GuardAck;
use spinglass_mqtt::BrokerStats;

use super::items::{ItemWrite, Selection, Written};
use super::journal::{JournalAnswer, JournalRequest};
use super::requests::{Call, JobInfo, Jobs, Offer};
use super::server::streams::Publication;
use super::subscription::SubscribeOptions;
use crate::daemon::events::{EventKind, HandlerEvent, Machine};
use crate::error::{Code, Failure};

/// The counter of lost packets without those of internal topics, which every outage loses.
pub(crate) const TOPIC_PACKETS_LOST: &str = "topic_packets_lost";

/// A request from a CLI command to the agent, sent as a JSON line on its Unix socket.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "request")]
pub(crate) enum Request {
    /// Get the table rows of `zone` or, if it is `None`, of every zone from the root down to the
    /// agent's region.
    Zones { zone: Option<String> },
    /// Set the attribute `name` of the agent's table row to the hex-encoded `value`.
    Set { name: String, value: Wire },
    /// Store `bytes` as an object (a file that others can fetch), and set the agent's attribute
    /// `name` to refer to it.
    PutObject { name: String, bytes: Hex },
    /// Start downloading an object unless the agent has it or is already fetching it, and return
    /// its content or progress.
    FetchObject { object: String },
    /// Get an object's download progress, or its content once the agent has it.
    ObjectState { object: String },
    /// List the summary (aggregation) functions that apply in a zone, by default the agent's
    /// region.
    Summaries { zone: Option<String> },
    /// Install a summary (aggregation) function in `zone`, optionally expiring after `lasts_ms`.
    Install { zone: String, name: String, sql: String, lasts_ms: Option<u64> },
    /// Remove the summary (aggregation) function `name` from `zone`.
    Remove { zone: String, name: String },
    /// Evaluate a summary function on a zone's current rows, and return its cost and result.
    Explain { zone: String, sql: String },
    /// Run an SQL query over the hosts in `zone`, with a time limit of `within_ms`.
    Query { sql: String, zone: String, within_ms: u64 },
    /// Issue a directive: a signed command to the whole fleet, such as a key rotation or
    /// revocation.
    #[serde(rename = "order")]
    Directive(DirectiveRequest),
    /// List the active directives (signed commands to the whole fleet).
    #[serde(rename = "orders")]
    Directives,
    /// Ask whether a restart of the whole fleet could forget the agent's directives.
    UnsavedDirectives,
    /// Get the epoch (generation number) of the group key with which the agent encrypts traffic.
    Epoch,
    /// List all members that the agent knows.
    Members,
    /// List the region's machines with their names. If the timeout `within_ms` is given, also
    /// include failed machines and all other regions.
    Machines { within_ms: Option<u16> },
    /// Get the last known names of members, by id.
    MemberNames { ids: Vec<String> },
    /// Raise the `proxy` alarm, which reports an outdated proxy configuration, until this
    /// connection closes.
    ProxyAlarm { text: String },
    /// Get the node's statistics counters, by name.
    Counters,
    /// Get the agent's region, address, member count and number of open client streams.
    Place,
    /// Subscribe to topics, and stream their events on this connection.
    Subscribe(SubscribeOptions),
    /// Subscribe from a point in the past.
    SubscribeFrom(SubscribeOptions),
    /// Publish the messages that the client goes on to send on this connection.
    Publish(Publication),
    /// Send a request to one or all workers of a topic, and wait for the replies.
    Call(Call),
    /// Register the client as a worker, and stream jobs (requests or queue group messages) to it on
    /// this connection.
    Serve(Offer),
    /// Count the agent's queue group messages on `topic` that were done, failed or lost. With
    /// `waits`, first wait for the outstanding ones.
    Jobs { topic: String, waits: bool },
    /// Put or delete items (keyed records that expire) that this agent publishes.
    WriteItems { writes: Vec<ItemWrite> },
    /// Stream the items (keyed records) that currently match `selection` on this connection,
    /// waiting at most `within` to collect them.
    QueryItems { selection: Selection, within: Duration },
    /// Stream the matching items (keyed records) as `QueryItems` does, and then their changes.
    WatchItems { selection: Selection },
    /// Read or change the fleet's store.
    Store(StoreRequest),
    /// Acquire a fleet-wide lock, and hold it until this connection closes or the client sends
    /// `Finished`.
    Lock(LockOptions),
    /// Stream changes to store keys on this connection, optionally resuming after a given revision.
    WatchFrom(WatchRequest),
    /// Stream a snapshot of the store keys under `prefix`, all at one revision, on this connection.
    Snapshot { prefix: String, displaced: bool },
    /// Stream the events of a totally ordered topic on this connection.
    Read { ordered: String, after: Option<u64> },
    /// List the totally ordered groups of which the agent is a member.
    Groups,
    /// Takes over the connection.
    Journal(JournalRequest),
    /// Describe the history of messages, and its readers.
    Lag,
    /// List the fleet's queue groups.
    Queues,
    /// List failed jobs.
    FailedJobs { group: Option<String>, id: Option<u64>, limit: usize },
    /// Retry or discard a group's failed job with an id, or all of them.
    RemedyJobs { remedy: Remedy, group: String, id: Option<u64> },
    /// End a queue group that has no worker.
    RemoveQueue { group: String },
    /// Query or change service registrations, load-balancing policies or partitions.
    Services(ServiceRequest),
    /// Stream membership events and topic messages of the given kinds on this connection, for an
    /// event handler.
    #[serde(rename = "happenings")]
    Events {
        #[serde(rename = "occasions")]
        kinds: Vec<EventKind>,
    },
    /// Attach the guard (the process that bans password guessers), which then sends its status
    /// reports on this connection.
    Guard,
    /// List the client addresses that this machine's guard has banned.
    Bans,
    /// Get the MQTT broker's gauges and counters.
    Mqtt,
    /// List the agent's active alarms: faults that an operator can fix.
    Alarms,
    /// End the alarms about losses.
    DismissLosses,
    /// Raise an alarm about a loss in the calling program.
    ReportLoss { says: String, advice: String },
    /// The key of an agent that was given none, for a program that joins it.
    UserKey,
    /// Get the state of the network paths to other regions.
    Paths,
    /// List the machines in the agent's region that have failed and not recovered.
    Lost,
    /// Get the warning that queries over a zone lack lost zones, if they do.
    LostWarning { zone: String },
    /// Remove a lost zone at all agents.
    ForgetZone { zone: String },
    /// Leave the group gracefully and stop.
    Leave,
}

/// A request to the fleet's key-value store. `expected` makes a write conditional on the key's
/// revision, where 0 means that the key must not exist.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "store")]
pub(crate) enum StoreRequest {
    Get {
        key: String,
    },
    List {
        prefix: String,
    },
    Set {
        key: String,
        value: Hex,
        expected: Option<u64>,
        ttl: Option<u64>,
    },
    Delete {
        key: String,
        expected: Option<u64>,
    },
    /// Set several keys atomically.
    SetAll {
        entries: Vec<KeyValue>,
    },
    DeletePrefix {
        prefix: String,
    },
    DeleteAll,
    Locks,
    Status,
    /// Dismiss the store's alarms.
    Dismiss,
    /// List the agents that remain after the store has lost its quorum.
    Survivors,
    /// Recover the store with only the surviving agents.
    Recover,
}

impl StoreRequest {
    /// Whether the request changes keys.
    pub(crate) const fn is_write(&self) -> bool {
        matches!(
            self,
            Self::Set { .. }
                | Self::SetAll { .. }
                | Self::Delete { .. }
                | Self::DeletePrefix { .. }
                | Self::DeleteAll
        )
    }
}

/// One key of an atomic multi-key write, with its value and optional TTL in seconds.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct KeyValue {
    pub(crate) key: String,
    pub(crate) value: Hex,
    pub(crate) ttl: Option<u64>,
}

/// The parameters of a store watch: the keys to watch, and the revision to resume after.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct WatchRequest {
    pub(crate) prefix: String,
    /// The revision to resume after; without one, the current state comes first.
    pub(crate) after: Option<u64>,
    /// The id of the store from which the revision in `after` came, if it is known.
    pub(crate) store: Option<String>,
    /// Whether to ignore `after` and begin with a reset update, which makes the watcher discard its
    /// state.
    pub(crate) reset: bool,
}

/// A service discovery request to the agent. A `port` field selects among a service's instances on
/// the local machine.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "service")]
pub(crate) enum ServiceRequest {
    List,
    /// List the registered services of all regions.
    ListAll,
    /// List the service names for a proxy's configuration, in a way that stays stable while agents
    /// restart.
    ProxyNames,
    ProxyInstances {
        name: String,
    },
    Own,
    Show {
        name: String,
        zone: Option<String>,
    },
    Add {
        name: String,
        declaration: Box<Declaration>,
    },
    Remove {
        name: String,
        port: Option<u16>,
    },
    Drain {
        name: String,
        port: Option<u16>,
        is_drained: bool,
    },
    Report {
        name: String,
        port: Option<u16>,
        state: String,
        reason: String,
    },
    Policy(PolicyRequest),
    Route {
        name: String,
        key: String,
    },
    Partitions {
        name: String,
    },
    Forget {
        name: String,
        server: String,
    },
    Owned {
        name: String,
        port: Option<u16>,
    },
}

/// The surviving replicas of the store.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct SurvivorsInfo {
    pub(crate) left: Vec<String>,
    pub(crate) members: usize,
    /// Whether the store's surviving replicas are guaranteed to have every write.
    pub(crate) complete: bool,
}

/// The parameters of a request to acquire a fleet-wide lock.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct LockOptions {
    pub(crate) name: String,
    /// Whether to wait if the lock is already held.
    pub(crate) waits: bool,
    /// The name of a run-once task: after one holder of the lock completes it, the other contenders
    /// skip it.
    pub(crate) once: Option<String>,
    /// Whether the client supports the [`Answer::Leased`] response, which lets it query the lock's
    /// lease.
    #[serde(default)]
    pub(crate) lease: bool,
    /// How long to try to acquire the lock, in milliseconds.
    pub(crate) timeout_ms: Option<u64>,
    /// The least length of the lease, in milliseconds.
    pub(crate) lease_ms: Option<u64>,
    /// The session to begin or resume. An agent that knows this field and `lease_ms` first answers
    /// with [`Answer::LockSession`].
    pub(crate) session: Option<LockSession>,
}

/// The JSON string that a lock holder sends to query its remaining lease time; the agent replies
/// with [`Answer::LeaseLeft`].
pub(crate) const LEASE_QUERY: &str = "lease_left";

/// The message with which a client releases its lock and reports whether its work completed.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Finished {
    /// Whether the task guarded by the lock has completed, so that later lock holders do not repeat
    /// it.
    pub(crate) is_done: bool,
}

/// A fleet-wide command, such as a key rotation or a quarantine, that a client asks the agent to
/// issue.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "order", content = "with")]
pub(crate) enum DirectiveRequest {
    Rekey,
    /// Revoke the certificates listed in this DER-encoded X.509 CRL.
    Revoke(Hex),
    Quarantine {
        who: String,
        lasts_ms: Option<u64>,
    },
    Release(String),
    Trees(bool),
    /// Replace the fleet's access rules with this encoded policy; `None` withdraws an earlier
    /// replacement.
    Rules(Option<Hex>),
    Clear,
}

/// An attribute value in the binary encoding of table rows, as hexadecimal text, so that it passes
/// through JSON without loss.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Wire(pub(crate) String);

/// Bytes encoded as hexadecimal text.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Hex(pub(crate) String);

/// An agent's region and address, and its numbers of known members and open client streams.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct AgentInfo {
    pub(crate) region: String,
    pub(crate) address: String,
    /// Whether the agent was given no group key.
    pub(crate) development: bool,
    /// Members that the agent knows, itself included.
    pub(crate) members: usize,
    /// The number of long-lived client connections, such as those of `send` and `recv`, that are
    /// open on the agent's socket.
    pub(crate) streams: usize,
    /// The agent's maximum datagram size in bytes (`--datagram`), if it is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) datagram: Option<usize>,
}

/// A response or streamed update from the agent to a CLI command, sent as a JSON line.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Answer {
    Done,
    Zones(Vec<ZoneInfo>),
    /// The name (hash and size) of the object that `PutObject` stored.
    Put(String),
    /// The content of a requested object that the agent holds in full.
    Object(Hex),
    /// The progress of an object download that has not finished.
    Fetching {
        come: u32,
        of: u32,
    },
    Summaries(Vec<SummaryInfo>),
    Explained(Explained),
    Hosts(HostsInfo),
    #[serde(rename = "orders")]
    Directives(Vec<DirectiveInfo>),
    /// A warning for the operator, unless the agent has saved its directives.
    UnsavedDirectives(Option<String>),
    Epoch(u32),
    Members(Vec<MemberInfo>),
    Machines {
        machines: Vec<spinglass_agent::machines::Machine>,
        is_complete: bool,
    },
    Names(Vec<String>),
    MemberNames(BTreeMap<String, String>),
    /// The agent has just started, and its list of services or instances may still be incomplete.
    Starting,
    Counters(BTreeMap<String, u64>),
    Alarms(Vec<AlarmInfo>),
    UserKey(Option<String>),
    Lost(Vec<FailedMachineInfo>),
    Warning(Option<String>),
    Place(AgentInfo),
    Entries(Vec<EntryInfo>),
    /// The revision of a key after a change.
    Revision(u64),
    Locks(Vec<LockInfo>),
    Survivors(SurvivorsInfo),
    Groups(Vec<GroupInfo>),
    Queues(QueueList),
    FailedJobs(FailedList),
    Affected(AffectedInfo),
    Journal(JournalAnswer),
    Lag(spinglass_agent::lag::LagInfo),
    Services(Vec<ServiceInfo>),
    Instances(Vec<InstanceInfo>),
    Policies(Vec<PolicyInfo>),
    /// The service instances to pass to a load-balancing policy program, which returns their
    /// weights.
    Question(Question),
    Trial(Trial),
    Route(Route),
    Assignment(AssignmentInfo),
    /// The number of partitions that the service instances on the agent's machine still own.
    Owned(usize),
    /// The services registered with this agent.
    Own(Vec<LocalServiceInfo>),
    /// The time in milliseconds until all clients have learned that a service instance was drained
    /// or restored.
    Lasts(u64),
    /// The name, address and attributes of the agent's machine, for an event handler's environment.
    Machine(Machine),
    #[serde(rename = "happened")]
    Event(HandlerEvent),
    /// The lock is held, as with `Locked`, and the client may query its remaining lease time with
    /// [`LEASE_QUERY`].
    Leased(u64),
    /// The session with which to repeat the request for a lock if the agent ends.
    LockSession(LockSession),
    /// Milliseconds until the lock is lost, unless it is renewed.
    LeaseLeft(u64),
    /// Another caller holds the lock.
    Busy,
    /// The lock was not granted, because an earlier holder has completed the task named in `once`.
    WasDone,
    /// The lock is lost, because the agent could not reach the other agents to renew it.
    LockLost,
    /// The key watch has started. Carries the store's id, if known, for resuming later.
    Watching(Option<String>),
    Update(Update),
    Item(Box<ItemUpdate>),
    ItemsWritten(Vec<Written>),
    Reply(ReplyInfo),
    Replies(RepliesInfo),
    Job(JobInfo),
    Jobs(Jobs),
    /// The key watch is stalled because the store is unavailable, for the given reason.
    Waiting(String),
    Guard(GuardAck),
    /// The client addresses that the login guard has banned; `None` if no guard is connected.
    Bans(Option<Vec<BanInfo>>),
    /// The broker's statistics; `None` if the agent does not serve MQTT.
    Mqtt(Option<BrokerStats>),
    Paths(Vec<PathInfo>),
    /// The number of keys that were deleted.
    Deleted(usize),
    StoreStatus(Box<StoreStatus>),
    /// An event of an ordered topic.
    Ordered(OrderedEventInfo),
    /// The agent has accepted a streaming request; the stream's data follows.
    Begun,
    /// Like `Begun`, for a subscriber that has offered to report its [progress](super::progress).
    AwaitsProgress,
    /// The number of the stream's messages that the agent has accepted.
    Taken(u64),
    /// The number of the stream's messages that the agent has sent, for a client that asked for
    /// confirmations.
    Flushed(u64),
    /// The reason why the request failed.
    Error(String),
    /// The request failed, with a machine-readable error code. Sent instead of `Error` if the
    /// request's [`Envelope`] asked for codes.
    Failure(Failure),
}

/// Wraps a request with a flag for the client's capabilities.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Envelope<R> {
    #[serde(flatten)]
    pub(crate) request: R,
    /// Whether the client supports error responses with a code ([`Answer::Failure`]).
    #[serde(default)]
    pub(crate) error_codes: bool,
}

/// The prefix of the error with which an agent answers a request that it does not know.
pub(crate) const UNKNOWN_REQUEST: &str = "this is no request";

impl Answer {
    /// Parses a line from the agent.
    pub(crate) fn parse(line: &[u8]) -> serde_json::Result<Self> {
        Ok(match serde_json::from_slice(line)? {
            Self::Error(error) if error.starts_with(UNKNOWN_REQUEST) => Self::Failure(
                Code::Unsupported
                    .with("the agent is too old for this command: upgrade and restart it"),
            ),
            answer => answer,
        })
    }

    /// Converts `error` into a response. Member ids in its text are replaced by names.
    pub(crate) fn failure(error: &anyhow::Error, names: &MemberNames) -> Self {
        Self::Failure(Code::of(error).with(names.substitute(&format!("{error:#}"))))
    }
}

/// The id, region and listen addresses that an agent prints once it has started.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Started {
    pub(crate) id: String,
    pub(crate) address: String,
    pub(crate) region: String,
    pub(crate) socket: String,
    /// The address of the agent's HTTP server, if open.
    pub(crate) http: Option<String>,
    /// The address of the agent's SQL server, if open.
    pub(crate) sql: Option<String>,
    /// The address of the agent's DNS server, if open.
    pub(crate) dns: Option<String>,
    /// The address of the agent's first MQTT listener, if it has one.
    pub(crate) mqtt: Option<String>,
}

impl Started {
    pub(crate) fn sentence(&self) -> String {
        let Self { id, address, region, socket, http, sql, mqtt, .. } = self;
        let http = http.as_ref().map(|http| format!(", http://{http}")).unwrap_or_default();
        let sql = sql.as_ref().map(|sql| format!(", postgresql://{sql}")).unwrap_or_default();
        let mqtt = mqtt.as_ref().map(|mqtt| format!(", MQTT at {mqtt}")).unwrap_or_default();
        format!("agent {id} at {address} in {region}; commands at {socket}{http}{sql}{mqtt}\n")
    }
}

/// A description of an active directive (a signed command to the whole fleet), for display.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct DirectiveInfo {
    pub(crate) name: String,
    pub(crate) says: String,
    pub(crate) given_by: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) given_by_name: Option<String>,
    pub(crate) given: String,
    /// Seconds until the directive ends; `None` if it stays until it is lifted or replaced.
    pub(crate) seconds_left: Option<u64>,
}

/// The store as one agent sees it: the output of `kv status --json`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct StoreStatus {
    pub(crate) id: Option<String>,
    /// Whether the store serves requests now, or would be created by the first request.
    pub(crate) usable: bool,
    pub(crate) availability: String,
    /// The reason why the store is unavailable, with a suggested remedy; `None` if it is available.
    pub(crate) reason: Option<String>,
    pub(crate) role: String,
    /// The path of this agent's store log file, if it has one.
    pub(crate) file: Option<String>,
    pub(crate) members: usize,
    pub(crate) keepers: usize,
    pub(crate) durable_keepers: usize,
    /// The number of distinct machines that host voting replicas (keepers).
    pub(crate) machines: usize,
    /// The ids of the voting replicas (keepers) that are unresponsive or do not acknowledge writes.
    #[serde(default)]
    pub(crate) failing_keepers: Vec<String>,
    pub(crate) tolerated_failures: usize,
    /// Whether all replicas run a release that supports leases.
    pub(crate) upgraded: bool,
    pub(crate) revision: u64,
    #[serde(default)]
    pub(crate) keeper_list: Vec<spinglass_agent::internal::KeeperInfo>,
    /// The size that counts against the limit; `None` without a replica.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) size_bytes: Option<usize>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) limit_bytes: Option<usize>,
}

/// A request to test, set, list or remove a service's load-balancing policy. The CLI, not the
/// agent, runs a policy program under test, as the invoking user.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "policy")]
pub(crate) enum PolicyRequest {
    Question { name: String },
    TryWeights { name: String, weights: Weights },
    Try { name: String, sql: String },
    Set { name: String, sql: String, zone: String, lasts: Option<Duration> },
    List,
    Remove { name: String },
}
