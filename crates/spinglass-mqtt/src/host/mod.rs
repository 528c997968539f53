//! Connects the broker's state to the node, the clock and the disk.

mod calls;
mod catch_up;
mod disk;
mod handover;
mod moves;
mod readiness;
mod receive;
mod send;
mod shares;
mod spool;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures_util::future::join;
use spinglass::env::{self, Instant, Scoped, Ticks, sleep, timeout};
use spinglass::gateway::{Gateway, GatewayRecord, ItemSpace, PatternSet, Records, Unconfirmed};
use spinglass::{Durability, MemberId, Node};
use tokio::sync::{Notify, watch};

pub(super) use self::disk::File;
use self::disk::{Saves, open_log};
use self::moves::Searches;
use self::spool::SpoolFolder;
use super::Limits;
use super::alarms::{Alarms, Problem};
use super::native::agent_id;
use super::state::{Memory, Rules, State, TICK_MS};
use crate::error::StartError;
use crate::protocol::records::SessionRecord;
use crate::protocol::wire::{self, AgentId};

/// The internal topic of heartbeats and calls. Each region's batches have one below it.
const MESSAGES: &str = "&mqtt/messages";
/// The topic of this agent's batches in its history.
const BATCHES: &str = "&mqtt/batches";
/// The topics of the brokers' items.
const RETAINED: &str = "&mqtt/retained";
const CLIENTS: &str = "&mqtt/clients";
/// The maximum size of one of the broker's replicated items: the largest MQTT packet plus message
/// headers.
const ITEM_BYTES_MAX: usize = Limits::PACKET_BYTES_CEILING + (64 << 10);

/// The namespace and limits of the broker's replicated items, such as retained messages. All agents
/// of a fleet must use the same quota.
const ITEMS: ItemSpace = ItemSpace::new("&mqtt/")
    .quota(ITEM_BYTES_MAX, 300_000, 192 << 20)
    .memory(448 << 20, 512 << 20)
    .alarm(
        "mqtt_index_full",
        "The index of MQTT's retained messages and wills is full, so agents may disagree.",
        "Delete retained messages, and give each agent a --data-dir.",
    );

const TICK: Duration = Duration::from_millis(TICK_MS);
/// The backpressure threshold: a publishing client waits while the outgoing queue holds more than
/// this many bytes up to and including its last message.
const UNSENT_BYTES_MAX: u64 = 64 << 10;
const STOP_TIMEOUT: Duration = Duration::from_secs(3);

pub(super) struct Host {
    pub(super) gateway: Gateway,
    pub(super) agent: AgentId,
    started: Instant,
    state: Mutex<State>,
    batches: Records,
    /// `None` if sessions are not saved.
    spool: Option<SpoolFolder>,
    patterns: Mutex<Option<PatternSet>>,
    /// Wakes the task that multicasts the broker's outgoing message batches.
    has_batches: Notify,
    has_heartbeat: Notify,
    has_presences: Notify,
    has_chunk_requests: Notify,
    has_arrivals: Notify,
    has_forwards: Notify,
    /// The byte position up to which the outbox has been passed to the node for multicast.
    sent: watch::Sender<u64>,
    saves: [Saves; 2],
    /// The member id of each other broker's agent, for addressing calls to it.
    members: Mutex<BTreeMap<AgentId, MemberId>>,
    searches: Searches,
    /// Whether replication from other agents has caught up: one flag for retained messages, and one
    /// for client records.
    is_complete: watch::Sender<[Option<bool>; 2]>,
    pub(super) is_ready: watch::Sender<bool>,
    backlog_until_ms: AtomicU64,
}

impl Rules for Gateway {
    fn may_publish(&self, topic: &str) -> bool {
        Self::may_publish(self, topic)
    }

    fn may_subscribe(&self, topic: &str) -> bool {
        // These messages come from this agent itself.
        topic.starts_with("$SYS/") || Self::may_subscribe(self, topic)
    }

    fn queue_groups(&self, topic: &str) -> Option<Vec<u32>> {
        Self::queue_groups(self, topic)
    }
}

impl Host {
    pub(super) async fn start(
        node: &Node,
        file: Option<PathBuf>,
        limits: Limits,
    ) -> Result<(Arc<Self>, Vec<Scoped>), StartError> {
        let (gateway, agent) = (node.gateway_with(ITEMS), agent_id(node.id()));
        let topics = [MESSAGES, RETAINED, CLIENTS];
        if !topics.iter().all(|it| gateway.may_publish(it) && gateway.may_subscribe(it)) {
            return Err(StartError::Denied);
        }
        let sessions_file = file.as_deref().map(|it| env::fs::beside(it, ".sessions"));
        let spool = file.as_deref().map(SpoolFolder::beside);
        let (log, saved) = open_log(file, &gateway).await?;
        let (sessions_log, sessions) = open_log(sessions_file, &gateway).await?;
        let retained = gateway.items().watch(RETAINED, None).await?;
        let clients = gateway.items().watch(CLIENTS, None).await?;
        let region = node.table().region().await?;
        let rules = Box::new(gateway.clone());
        let mut state = State::new(agent, rules, limits, wall_ms(&gateway), saved);
        state.own.address = wire::hash(&[node.local_addr().to_string().as_bytes()]) as u32;
        state.own.region = wire::hash(&[region.as_str().as_bytes()]) as u32;
        if let Some(spool) = &spool {
            spool.open(&mut state).await?;
        }
        let batches = gateway.records(BATCHES);
        restore(&mut state, sessions, &batches, &gateway).await;
        if log.is_none() {
            tracing::warn!("MQTT's retained messages and sessions are not saved: set --data-dir");
            state.set_durable(false);
        }
        let host = Arc::new(Self {
            gateway,
            agent,
            started: Instant::now(),
            state: Mutex::new(state),
            batches,
            spool,
            patterns: Mutex::default(),
            has_batches: Notify::new(),
            has_heartbeat: Notify::new(),
            has_presences: Notify::new(),
            has_chunk_requests: Notify::new(),
            has_arrivals: Notify::new(),
            has_forwards: Notify::new(),
            sent: watch::Sender::new(0),
            saves: Default::default(),
            members: Mutex::default(),
            searches: Searches::default(),
            is_complete: watch::Sender::new([None; 2]),
            backlog_until_ms: AtomicU64::new(0),
            is_ready: watch::Sender::new(false),
        });
        let it = || Arc::clone(&host);
        let tasks = vec![
            Scoped::spawn(it().fetch_retained()),
            Scoped::spawn(it().keep_time()),
            Scoped::spawn(it().receive_heartbeats()),
            Scoped::spawn(it().receive_batches()),
            Scoped::spawn(it().receive_native()),
            Scoped::spawn(it().receive_items(retained, RETAINED)),
            Scoped::spawn(it().receive_items(clients, CLIENTS)),
            Scoped::spawn(it().send_batches()),
            Scoped::spawn(it().send_heartbeats()),
            Scoped::spawn(it().send_presences()),
            Scoped::spawn(it().load_chunks()),
            Scoped::spawn(it().send_retained()),
            Scoped::spawn(it().forward_wills()),
            Scoped::spawn(it().settle_arrivals()),
            Scoped::spawn(it().answer_calls()),
            Scoped::spawn(it().catch_up()),
            Scoped::spawn(it().save_shared_backlogs()),
            Scoped::spawn(it().take_back_sessions()),
            Scoped::spawn(it().save_retained(log, node.disk())),
            Scoped::spawn(it().save_sessions(sessions_log, node.disk())),
        ];
        Ok((host, tasks))
    }

    /// Locks the broker's state without updating its clock or waking tasks. For operations that
    /// need no current time and produce no output.
    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs `call` on the broker's state with an updated clock, then wakes the tasks that have
    /// output to send.
    pub(super) fn with<T>(&self, call: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.lock();
        let now_ms = self.started.elapsed().as_millis() as u64;
        self.note_stall(now_ms, std::mem::replace(&mut state.clock.ms, now_ms));
        let sent_bytes = state.outbox.sent_bytes();
        let result = call(&mut state);
        // Under the lock, so that the history has the batches in order, and before any is sent.
        state.record_batches(|bytes| self.batches.append(bytes));
        state.record_copies(|bytes| self.batches.has_room().then(|| self.batches.append(bytes)));
        if state.outbox.sent_bytes() > sent_bytes {
            self.sent.send_replace(state.outbox.sent_bytes());
        }
        if state.outbox.has_batches() {
            self.has_batches.notify_one();
        }
        if state.fleet.heartbeat.is_some() {
            self.has_heartbeat.notify_one();
        }
        if state.has_new_chunk_requests() {
            self.has_chunk_requests.notify_one();
        }
        if !state.fleet.presences.is_empty() {
            self.has_presences.notify_one();
        }
        if state.has_arrivals() {
            self.has_arrivals.notify_one();
        }
        if state.has_forwards() {
            self.has_forwards.notify_one();
        }
        result
    }

    pub(super) fn report(&self, problem: Problem, detail: impl ToString) {
        self.lock().reports.problems.insert(problem, detail.to_string());
    }

    pub(super) fn update_patterns(&self) {
        if let Some(set) = &mut *self.patterns.lock().unwrap_or_else(PoisonError::into_inner) {
            set.set(self.lock().patterns());
        }
    }

    pub(super) fn is_sent(&self, position: u64) -> bool {
        *self.sent.borrow() + UNSENT_BYTES_MAX >= position
    }

    pub(super) async fn sent(&self, position: u64) {
        let _ = self.sent.subscribe().wait_for(|sent| sent + UNSENT_BYTES_MAX >= position).await;
    }

    /// Waits until a crash of the agent cannot lose the messages that were accepted so far. If the
    /// disk fails, the history keeps them in memory, and clients are served with an alarm.
    pub(super) async fn confirm(&self, unconfirmed: Unconfirmed) {
        self.with(State::seal_batch);
        if let Err(error) = self.gateway.confirm(unconfirmed, Durability::Written).await {
            self.report(Problem::Disk, error);
        }
    }

    pub(super) async fn stop(self: &Arc<Self>) {
        self.with(State::stop);
        // Jobs whose workers stop at the same time are saved, and must not be given up first.
        spinglass::internal::await_workers(&self.gateway);
        // A supervisor may kill the agent during the handover.
        drop(self.save(File::Sessions));
        join(self.hand_over(), self.send_last_messages()).await;
        self.with(State::stop_shares);
        let is_flushed = |state: &mut State| {
            state.fleet.presences.is_empty()
                && state.fleet.heartbeat.is_none()
                && !state.has_forwards()
                && state.outbox.is_flushed()
        };
        let flush = async {
            while !self.with(is_flushed) {
                sleep(TICK / 10).await;
            }
            self.gateway.flush_items(STOP_TIMEOUT).await;
        };
        if timeout(STOP_TIMEOUT, flush).await.is_none() {
            tracing::warn!("the agent stops before all MQTT messages are sent");
        }
        join(self.save(File::Retained), self.save(File::Sessions)).await;
    }

    async fn keep_time(self: Arc<Self>) {
        let (mut interval, mut alarms) = (Ticks::every(TICK), Alarms::default());
        loop {
            interval.tick().await;
            let oldest = self.batches.oldest();
            let (problems, now_ms) = self.with(|state| {
                let (wall_ms, machine_ms) = (wall_ms(&self.gateway), unix_ms(env::wall()));
                state.clock.epoch_ms = wall_ms.saturating_sub(state.clock.ms);
                state.clock.correction_ms = wall_ms.cast_signed() - machine_ms.cast_signed();
                let is_short = spinglass::internal::is_memory_short(&self.gateway);
                state.own.memory = if is_short { Memory::Short } else { Memory::Plenty };
                state.tick();
                state.forget_records_before(oldest);
                (std::mem::take(&mut state.reports.problems), state.clock.ms)
            });
            self.update_patterns();
            alarms.update(problems, now_ms, &self.gateway);
        }
    }
}

/// The topic of the batches for the brokers of a region.
fn feed_topic(region: u32) -> String {
    format!("{MESSAGES}/{region:08x}")
}

/// Restores the saved sessions, and finds the batches that the history has beyond them.
async fn restore(
    state: &mut State,
    sessions: Vec<SessionRecord>,
    batches: &Records,
    gateway: &Gateway,
) {
    let mut has_imported = false;
    state.restore_sessions(sessions, &mut |bytes| {
        has_imported = true;
        batches.append(bytes)
    });
    // The next write of the sessions file drops the batches that a release has saved in it.
    if has_imported
        && let Err(error) = gateway.confirm(Unconfirmed::default(), Durability::Synced).await
    {
        state.reports.problems.insert(Problem::Disk, error);
    }
    let from = state.recovery_index();
    let recover = |record: GatewayRecord| {
        state.recover_batch(&record, batches.age_of(record.made).as_millis() as u64);
        true
    };
    if let Err(error) = batches.read(from, recover).await {
        state.reports.problems.insert(Problem::Disk, error.to_string());
        state.report_gap(state.agent(), None);
    }
    state.restore_last_messages();
}

fn wall_ms(gateway: &Gateway) -> u64 {
    unix_ms(gateway.items().now())
}

fn unix_ms(time: SystemTime) -> u64 {
    time.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64
}
