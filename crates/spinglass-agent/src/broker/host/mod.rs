//! Connects the broker's state to the node, the clock and the disk.

mod history;
mod readiness;
mod receive;
mod send;

use std::path::PathBuf;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, UNIX_EPOCH};

use spinglass::env::{self, Instant, Scoped, Ticks, sleep, timeout};
use spinglass::gateway::{Gateway, ItemSpace, PatternSet};
use spinglass::{Alarm, Group, Node};
use tokio::sync::{Notify, watch};

use super::alarms::{Alarms, Problem};
use super::log::{Log, Record};
use super::native::agent_id;
use super::state::{Rules, State, TICK_MS};
use super::wire::AgentId;
use crate::{Error, ErrorKind, Result};

/// The topic of batches and heartbeats, and the two topics of items.
const MESSAGES: &str = "&mqtt/messages";
const RETAINED: &str = "&mqtt/retained";
const CLIENTS: &str = "&mqtt/clients";

/// The index for those items. Agents of one fleet must agree on its quota.
const ITEMS: ItemSpace =
    ItemSpace::new("&mqtt/").quota(3 << 20, 300_000, 192 << 20).memory(448 << 20, 512 << 20).alarm(
        "mqtt_index_full",
        "The index of MQTT's retained messages and wills is full, so agents may disagree.",
        "Delete retained messages, and give each agent a --data-dir.",
    );

const TICK: Duration = Duration::from_millis(TICK_MS);
/// A publisher waits while more bytes than this are in the outbox, up to its last message.
const UNSENT_BYTES_MAX: u64 = 64 << 10;
const SAVE_TIMEOUT: Duration = Duration::from_secs(5);
const STOP_TIMEOUT: Duration = Duration::from_secs(3);

pub(super) struct Host {
    pub(super) gateway: Gateway,
    pub(super) agent: AgentId,
    started: Instant,
    state: Mutex<State>,
    topic: Group,
    patterns: Mutex<Option<PatternSet>>,
    /// These wake the tasks of `send.rs`.
    has_batches: Notify,
    has_presences: Notify,
    has_forwards: Notify,
    /// The outbox's position up to which the node has taken it.
    sent: watch::Sender<u64>,
    /// The numbers of the last requested save, and of the last finished one.
    save_requested: watch::Sender<u64>,
    saved: watch::Sender<u64>,
    /// Whether all announced items of retained messages, and of clients, have arrived.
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
}

impl Host {
    pub(super) async fn start(
        node: &Node,
        file: Option<PathBuf>,
    ) -> Result<(Arc<Self>, Vec<Scoped>)> {
        let (gateway, agent) = (node.gateway_with(ITEMS), agent_id(node.id()));
        let topics = [MESSAGES, RETAINED, CLIENTS];
        if !topics.iter().all(|it| gateway.may_publish(it) && gateway.may_subscribe(it)) {
            let text = "the fleet's rules deny MQTT: allow this member to publish and subscribe on \
                        &mqtt/**, &items and &items/&mqtt/**";
            return Err(Error::new(ErrorKind::Denied, text));
        }
        let (log, saved) = open_log(file, &gateway).await?;
        let retained = gateway.items().watch(RETAINED, None).await?;
        let clients = gateway.items().watch(CLIENTS, None).await?;
        let state = State::new(agent, Box::new(gateway.clone()), wall_ms(&gateway), saved);
        let host = Arc::new(Self {
            gateway,
            agent,
            started: Instant::now(),
            state: Mutex::new(state),
            topic: node.topic(MESSAGES),
            patterns: Mutex::default(),
            has_batches: Notify::new(),
            has_presences: Notify::new(),
            has_forwards: Notify::new(),
            sent: watch::Sender::new(0),
            save_requested: watch::Sender::new(0),
            saved: watch::Sender::new(0),
            is_complete: watch::Sender::new([None; 2]),
            backlog_until_ms: AtomicU64::new(0),
            is_ready: watch::Sender::new(false),
        });
        let it = || Arc::clone(&host);
        let tasks = vec![
            Scoped::spawn(it().fetch_retained()),
            Scoped::spawn(it().keep_time()),
            Scoped::spawn(it().receive_batches()),
            Scoped::spawn(it().receive_native()),
            Scoped::spawn(it().receive_items(retained, RETAINED)),
            Scoped::spawn(it().receive_items(clients, CLIENTS)),
            Scoped::spawn(it().send_batches()),
            Scoped::spawn(it().send_presences()),
            Scoped::spawn(it().send_retained()),
            Scoped::spawn(it().forward_wills()),
            Scoped::spawn(it().keep_saving(log, node.disk())),
        ];
        Ok((host, tasks))
    }

    /// The state, for a call that needs no time and causes no output.
    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Calls the state at the present time, and wakes the tasks that have work afterwards.
    pub(super) fn with<T>(&self, call: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.lock();
        let now_ms = self.started.elapsed().as_millis() as u64;
        self.note_stall(now_ms, std::mem::replace(&mut state.clock.ms, now_ms));
        let result = call(&mut state);
        if state.outbox.bytes() > 0 {
            self.has_batches.notify_one();
        }
        if !state.presences.is_empty() {
            self.has_presences.notify_one();
        }
        if !state.forwards.is_empty() {
            self.has_forwards.notify_one();
        }
        result
    }

    fn report(&self, problem: Problem, detail: impl ToString) {
        self.lock().problems.insert(problem, detail.to_string());
    }

    pub(super) fn update_patterns(&self) {
        if let Some(set) = &mut *self.patterns.lock().unwrap_or_else(PoisonError::into_inner) {
            set.set(&self.lock().patterns);
        }
    }

    pub(super) fn is_sent(&self, position: u64) -> bool {
        *self.sent.borrow() + UNSENT_BYTES_MAX >= position
    }

    pub(super) async fn sent(&self, position: u64) {
        let _ = self.sent.subscribe().wait_for(|sent| sent + UNSENT_BYTES_MAX >= position).await;
    }

    /// Saves the changes so far. The result waits for that, or for the alarm about its failure.
    pub(super) fn save(self: &Arc<Self>) -> impl Future<Output = ()> + use<> {
        self.save_requested.send_modify(|number| *number += 1);
        let (host, number) = (Arc::clone(self), *self.save_requested.borrow());
        async move {
            let mut saved = host.saved.subscribe();
            if timeout(SAVE_TIMEOUT, saved.wait_for(|it| *it >= number)).await.is_none() {
                host.report(Problem::Disk, "a write takes more than 5 s");
            }
        }
    }

    pub(super) async fn stop(self: &Arc<Self>) {
        self.with(State::stop);
        let is_flushed = |state: &mut State| {
            state.presences.is_empty()
                && state.forwards.is_empty()
                && (*self.sent.borrow() == state.outbox.added || state.agent_count() == 1)
        };
        let flush = async {
            self.save().await;
            while !self.with(is_flushed) {
                sleep(TICK / 10).await;
            }
            self.gateway.flush_items(STOP_TIMEOUT).await;
        };
        if timeout(STOP_TIMEOUT, flush).await.is_none() {
            tracing::warn!("the agent stops before all MQTT messages are sent and saved");
        }
    }

    async fn keep_time(self: Arc<Self>) {
        let (mut interval, mut alarms) = (Ticks::every(TICK), Alarms::default());
        // These overtake a backlog, and do not wait for the repair of batches.
        let heartbeats = self.topic.for_all();
        loop {
            interval.tick().await;
            let (heartbeat, mut problems, agents, now_ms) = self.with(|state| {
                state.clock.epoch_ms = wall_ms(&self.gateway).saturating_sub(state.clock.ms);
                state.tick();
                let problems = std::mem::take(&mut state.problems);
                (state.heartbeat.take(), problems, state.agent_count(), state.clock.ms)
            });
            // The next heartbeat replaces one that is refused.
            let _ = heartbeat.map(|it| heartbeats.try_publish(it));
            self.update_patterns();
            self.gateway.set_gateway_count(agents);
            let skipped = self.gateway.take_skipped_topic();
            problems.extend(skipped.map(|topic| (Problem::NotForwarded, topic.to_string())));
            alarms.update(problems, now_ms, &self.gateway);
        }
    }
}

fn wall_ms(gateway: &Gateway) -> u64 {
    gateway.items().now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64
}

async fn open_log(file: Option<PathBuf>, gateway: &Gateway) -> Result<(Option<Log>, Vec<Record>)> {
    let Some(file) = file else {
        tracing::warn!("MQTT's retained messages are not saved at this agent: set --data-dir");
        return Ok((None, Vec::new()));
    };
    let name = file.display().to_string();
    let opened = env::blocking(move || Log::open(&file)).await;
    let (log, records) = opened
        .unwrap_or_else(|error| Err(std::io::Error::other(error)))
        .map_err(|error| Error::invalid(format!("cannot read {name}: {error}")))?;
    if let Some(copy) = &log.damaged {
        let says =
            format!("{name} was damaged, so retained messages may be missing or out of date.");
        let advice =
            format!("Check the disk, and restart the agent. {} is a copy.", copy.display());
        gateway.raise_alarm(Alarm::new("mqtt_file_damaged", says, advice));
    }
    Ok((Some(log), records))
}
