//! The protocol on an agent's socket: requests and answers, each a line of JSON.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use spinglass::Route;
use spinglass_agent::bans::BanInfo;
use spinglass_agent::broker::BrokerStats;
use spinglass_agent::history::FailedMachineInfo;
use spinglass_agent::items::ItemUpdate;
use spinglass_agent::kv::Update;
use spinglass_agent::ordered::{GroupInfo, OrderedEventInfo};
use spinglass_agent::requests::{RepliesInfo, ReplyInfo};
use spinglass_agent::services::{
    AssignmentInfo, Declaration, InstanceInfo, LocalServiceInfo, PolicyInfo, Question, ServiceInfo,
    Trial, Weights,
};
use spinglass_agent::types::{
    AlarmInfo, ChangeInfo, EntryInfo, Explained, HostsInfo, LockInfo, MemberInfo, PathInfo,
    SummaryInfo, ZoneInfo,
};

use super::guard::GuardAck;
use super::items::{ItemWrite, Selection, Written};
use super::requests::{Call, JobInfo, Jobs, Offer};
use super::server::streams::Publication;
use super::subscription::SubscribeOptions;
use crate::daemon::events::{EventKind, HandlerEvent, Machine};
use crate::error::Failure;

/// A command's request.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "request")]
pub(crate) enum Request {
    /// The zones of the agent's path, root first, or one zone.
    Zones { zone: Option<String> },
    /// Set an attribute of the agent's row. The value is SQL: `3`, `'text'`, `[1, 2]`.
    Set { name: String, value: Wire },
    /// Put an object under an attribute of the agent's row.
    PutObject { name: String, bytes: Hex },
    /// Begin to fetch an object unless it is here or on its way, and report its state.
    FetchObject { object: String },
    /// The state of an object.
    ObjectState { object: String },
    /// The functions in force in a zone, by default the agent's region.
    Summaries { zone: Option<String> },
    /// Install a function.
    Install { zone: String, name: String, sql: String, lasts_ms: Option<u64> },
    /// Remove a function.
    Remove { zone: String, name: String },
    /// The cost of a function, and its result on a zone's current rows.
    Explain { zone: String, sql: String },
    /// Find hosts in a zone.
    Query { sql: String, zone: String, within_ms: u64 },
    /// Give a directive to all members.
    #[serde(rename = "order")]
    Directive(DirectiveRequest),
    /// The directives in force.
    #[serde(rename = "orders")]
    Directives,
    /// The epoch whose key the agent seals under.
    Epoch,
    /// All members that the agent knows.
    Members,
    /// The region's machines with their names. With a time limit, also failed ones and all regions.
    Machines { within_ms: Option<u16> },
    /// Raise the alarm `proxy` until this connection closes.
    ProxyAlarm { text: String },
    /// The agent's counters.
    Counters,
    /// The agent's region and address, for commands that go through it.
    Place,
    /// Make this connection a stream of a subscription's events.
    Subscribe(SubscribeOptions),
    /// Make this connection a stream of messages to publish.
    Publish(Publication),
    /// Ask workers, and wait for their replies.
    Call(Call),
    /// Make this connection a stream of jobs.
    Serve(Offer),
    /// The counts of a topic's jobs; with `waits`, once the open ones have ended.
    Jobs { topic: String, waits: bool },
    /// Put or delete items of the agent.
    WriteItems { writes: Vec<ItemWrite> },
    /// Make this connection a stream of the matching items.
    QueryItems { selection: Selection, within: Duration },
    /// Like `QueryItems`, followed by the items' changes.
    WatchItems { selection: Selection },
    /// Read or change the fleet's store.
    Store(StoreRequest),
    /// Hold a lock until this connection closes, or a line says how its work ended.
    Lock(LockOptions),
    /// Make this connection a stream of changes of the keys that begin with this text. Only older
    /// commands send this to an agent that knows `WatchFrom`.
    Watch { prefix: String },
    /// Make this connection a stream of updates that can be resumed.
    WatchFrom(WatchRequest),
    /// Make this connection a stream of the keys with a prefix, at one revision.
    Snapshot { prefix: String, displaced: bool },
    /// Make this connection a stream of an ordered group's events.
    Read { ordered: String },
    /// Make this connection a stream of messages for an ordered group.
    Write { ordered: String },
    /// The ordered groups that the agent is in.
    Groups,
    /// Read or change services.
    Services(ServiceRequest),
    /// Make this connection a stream of events.
    #[serde(rename = "happenings")]
    Events {
        #[serde(rename = "occasions")]
        kinds: Vec<EventKind>,
    },
    /// Make this connection a stream of the guard's reports.
    Guard,
    /// The guard's bans.
    Bans,
    /// The MQTT broker's gauges and counters.
    Mqtt,
    /// The active alarms.
    Alarms,
    /// The paths to other regions.
    Paths,
    /// The machines of the agent's region that failed and have not come back.
    Lost,
    /// Leave the group gracefully and stop.
    Leave,
}

/// A request to the fleet's store. `expected` is the revision that the key must have; 0: none.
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
        )
    }
}

/// A key to set.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct KeyValue {
    pub(crate) key: String,
    pub(crate) value: Hex,
    pub(crate) ttl: Option<u64>,
}

/// The keys to watch, and where to begin.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct WatchRequest {
    pub(crate) prefix: String,
    /// The revision to resume after; without one, the current state comes first.
    pub(crate) after: Option<u64>,
    /// The id of the store to which that revision belongs, if it is known.
    pub(crate) store: Option<String>,
    /// Whether to begin with a reset.
    pub(crate) reset: bool,
}

/// A request about services. A port selects one of several instances on the machine.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "service")]
pub(crate) enum ServiceRequest {
    List,
    /// The services of all regions.
    ListAll,
    /// Names, and instances, that bridge restarts of agents.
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
    /// Whether the survivors are certain to have every write.
    pub(crate) complete: bool,
}

/// A lock that a command wants.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct LockOptions {
    pub(crate) name: String,
    /// Whether to wait if the lock is already held.
    pub(crate) waits: bool,
    /// The name of a task that only one of the contenders should run.
    pub(crate) once: Option<String>,
    /// Whether the command understands [`Answer::Leased`]. Older agents ignore this field.
    #[serde(default)]
    pub(crate) lease: bool,
    /// How long to try. Older agents ignore this field, too.
    pub(crate) timeout_ms: Option<u64>,
}

/// The JSON string by which a holder asks for [`Answer::LeaseLeft`].
pub(crate) const LEASE_QUERY: &str = "lease_left";

/// The end of the work for which a lock was held.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Finished {
    /// Whether the work is done, so that no other holder repeats it.
    pub(crate) is_done: bool,
}

/// A directive to give.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "order", content = "with")]
pub(crate) enum DirectiveRequest {
    Rekey,
    /// An X.509 CRL in DER.
    Revoke(Hex),
    Quarantine {
        who: String,
        lasts_ms: Option<u64>,
    },
    Release(String),
    Trees(bool),
    /// An encoded policy; `None` lifts the directive.
    Rules(Option<Hex>),
    Clear,
}

/// A value in hex, as a row encodes it, so that nothing is lost.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Wire(pub(crate) String);

/// Bytes encoded as hexadecimal text.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Hex(pub(crate) String);

/// An agent's region and address, and how many members and commands it has.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct AgentInfo {
    pub(crate) region: String,
    pub(crate) address: String,
    /// Whether the agent's group uses the public development key.
    pub(crate) development: bool,
    /// Members that the agent knows, itself included.
    pub(crate) members: usize,
    /// Commands that send or receive through the agent.
    pub(crate) streams: usize,
    /// The agent's `--datagram`, if it is set. Older agents do not report it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) datagram: Option<usize>,
}

/// The agent's answer.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Answer {
    Done,
    Zones(Vec<ZoneInfo>),
    /// The name of an object that was put.
    Put(String),
    /// The bytes of an object that is here.
    Object(Hex),
    /// The progress of an object that is on its way.
    Fetching {
        come: u32,
        of: u32,
    },
    Summaries(Vec<SummaryInfo>),
    Explained(Explained),
    Hosts(HostsInfo),
    #[serde(rename = "orders")]
    Directives(Vec<DirectiveInfo>),
    Epoch(u32),
    Members(Vec<MemberInfo>),
    Machines {
        machines: Vec<spinglass_agent::machines::Machine>,
        is_complete: bool,
    },
    Names(Vec<String>),
    /// The agent has just started, and does not know yet.
    Starting,
    Counters(BTreeMap<String, u64>),
    Alarms(Vec<AlarmInfo>),
    Lost(Vec<FailedMachineInfo>),
    Place(AgentInfo),
    Entries(Vec<EntryInfo>),
    /// The revision of a key after a change.
    Revision(u64),
    Locks(Vec<LockInfo>),
    Survivors(SurvivorsInfo),
    Groups(Vec<GroupInfo>),
    Services(Vec<ServiceInfo>),
    Instances(Vec<InstanceInfo>),
    Policies(Vec<PolicyInfo>),
    /// The input for a policy program.
    Question(Question),
    Trial(Trial),
    Route(Route),
    Assignment(AssignmentInfo),
    /// The number of partitions that the agent's instances still serve.
    Owned(usize),
    /// The agent's own services.
    Own(Vec<LocalServiceInfo>),
    /// Milliseconds after which all clients know of a change.
    Lasts(u64),
    /// The agent's own machine.
    Machine(Machine),
    #[serde(rename = "happened")]
    Event(HandlerEvent),
    /// The lock is held, with this fencing token.
    Locked(u64),
    /// Like `Locked`, from an agent that answers [`LEASE_QUERY`].
    Leased(u64),
    /// Milliseconds until the lock is lost, unless it is renewed.
    LeaseLeft(u64),
    /// Another caller holds the lock.
    Busy,
    /// The work was done before.
    WasDone,
    /// The lock is lost: the agent was out of touch with the others.
    LockLost,
    Changed(ChangeInfo),
    /// A watch begins, in the store with this id.
    Watching(Option<String>),
    Update(Update),
    Item(Box<ItemUpdate>),
    ItemsWritten(Vec<Written>),
    Reply(ReplyInfo),
    Replies(RepliesInfo),
    Job(JobInfo),
    Jobs(Jobs),
    /// A watch waits for the store, for this reason.
    Waiting(String),
    Guard(GuardAck),
    /// The guard's bans; `None` if no guard is connected.
    Bans(Option<Vec<BanInfo>>),
    /// The broker's statistics; `None` if the agent does not serve MQTT.
    Mqtt(Option<BrokerStats>),
    Paths(Vec<PathInfo>),
    /// The number of keys that were deleted.
    Deleted(usize),
    StoreStatus(Box<StoreStatus>),
    /// An event of an ordered group.
    Ordered(OrderedEventInfo),
    /// The stream begins.
    Begun,
    /// The number of the stream's messages that the agent has accepted.
    Taken(u64),
    /// The number of the stream's messages that the agent has sent, for a client that asked for
    /// confirmations.
    Flushed(u64),
    /// The reason why the request failed.
    Error(String),
    /// Like `Error`, with a code, for a request whose [`Envelope`] asked for one.
    Failure(Failure),
}

/// A request, and what its client understands. Older agents ignore the extra field.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Envelope<R> {
    #[serde(flatten)]
    pub(crate) request: R,
    /// Whether the client understands [`Answer::Failure`].
    #[serde(default)]
    pub(crate) error_codes: bool,
}

impl Answer {
    /// The answer to the request in `line` if it fails, in a form that its client understands.
    pub(crate) fn failure(error: &anyhow::Error, line: &str) -> Self {
        let failure = Failure::of(error);
        match serde_json::from_str::<Envelope<IgnoredAny>>(line) {
            Ok(Envelope { error_codes: true, .. }) => Self::Failure(failure),
            _ => Self::Error(failure.to_string()),
        }
    }
}

/// The output of an agent that has started.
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

/// A directive in force.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct DirectiveInfo {
    pub(crate) name: String,
    pub(crate) says: String,
    pub(crate) given_by: String,
    pub(crate) given: String,
    /// Seconds until the directive ends; `None` if it stays until it is lifted or replaced.
    pub(crate) seconds_left: Option<u64>,
}

/// The store as one agent sees it: the output of `kv status --json`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct StoreStatus {
    pub(crate) id: Option<String>,
    /// Whether calls are served, or the first one would found the store.
    pub(crate) usable: bool,
    pub(crate) availability: String,
    /// Unless the store is available: why not, and what to do.
    pub(crate) reason: Option<String>,
    pub(crate) role: String,
    /// This agent's log.
    pub(crate) file: Option<String>,
    pub(crate) members: usize,
    pub(crate) keepers: usize,
    pub(crate) durable_keepers: usize,
    /// The machines of the keepers; 0 from a released agent.
    #[serde(default)]
    pub(crate) machines: usize,
    /// The ids of the keepers that are silent, or do not confirm writes.
    #[serde(default)]
    pub(crate) failing_keepers: Vec<String>,
    pub(crate) tolerated_failures: usize,
    /// Whether all replicas are of a release with leases.
    pub(crate) upgraded: bool,
    pub(crate) revision: u64,
}

/// A request about policies. The command runs a program itself, as its own user.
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
