//! Brokers with a simulated multicast, item replication, disk and clock.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use spinglass::gateway::{GatewayRecord, Index};
use spinglass_core::Prng;

use crate::Limits;
use crate::fuzz::AllowAll;
use crate::log::Record;
use crate::protocol::calls::{Call, Fetch, Page, SessionCopy};
use crate::protocol::codec::Codec;
use crate::protocol::records::SessionRecord;
use crate::protocol::wire::{AgentId, ClientKey, Envelope, Heartbeat, Presence, Stamp};
use crate::state::retained::HORIZON_MS;
use crate::state::tests::{EPOCH_MS, drain, subscriber};
use crate::state::{Answer, ChunkRequest, Link, SegmentId, State, TICK_MS, chunk_records};

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Retained(Arc<str>),
    Client(ClientKey),
}

#[derive(Clone)]
struct Item {
    version: u64,
    value: Option<Arc<[u8]>>,
    expires_ms: u64,
}

pub(super) struct Process {
    pub(super) state: State,
    items: BTreeMap<(AgentId, Key), Item>,
    /// The connection of a test client that subscribes to [`Setup::observed`], to observe what this
    /// broker delivers.
    observer: Arc<Link>,
    pub(super) received: Vec<(String, String)>,
}

impl Process {
    fn store(&mut self, id: (AgentId, Key), item: Item) {
        let value = item.value.as_deref();
        match &id.1 {
            Key::Retained(topic) => {
                let envelope = value.map(|it| Envelope::parse(it).unwrap());
                self.state.receive_retained(id.0, topic, envelope.as_ref());
            }
            Key::Client(client) => {
                self.state.receive_presence(
                    id.0,
                    *client,
                    value.map(|it| Presence::parse(it).unwrap()),
                );
            }
        }
        self.items.insert(id, item);
    }

    pub(super) fn live_items(&self) -> usize {
        self.items
            .iter()
            .filter(|(id, it)| matches!(id.1, Key::Retained(_)) && it.value.is_some())
            .count()
    }
}

#[derive(Default, PartialEq, Eq)]
pub(super) enum Network {
    #[default]
    Free,
    /// The machine's heartbeats and urgent calls get through, but none of its messages.
    Congested,
}

#[derive(Default)]
pub(super) struct Machine {
    pub(super) process: Option<Process>,
    pub(super) disk: Vec<Record>,
    pub(super) sessions: Vec<SessionRecord>,
    history: KeptBatches,
    pub(super) segments: BTreeMap<SegmentId, Vec<SessionRecord>>,
    pub(super) region: u32,
    pub(super) side: u64,
    pub(super) network: Network,
    pub(super) skew_ms: u64,
    /// The message batches in flight to this simulated machine, by sending machine, each with its
    /// send time.
    inbox: BTreeMap<usize, VecDeque<(u64, Bytes)>>,
    /// The bytes of the batches that it has got, by multicast or by a fetch.
    pub(super) received_bytes: usize,
    /// The fetches that it has made, each of which takes a round trip.
    pub(super) fetches: usize,
}

/// A node's history, which outlasts its broker.
#[derive(Default)]
struct KeptBatches {
    records: BTreeMap<Index, Bytes>,
    bytes: usize,
    last: Index,
}

impl KeptBatches {
    fn append(&mut self, bytes: Bytes, now_ms: u64, bytes_max: usize) -> Index {
        self.last = (now_ms * 1_000_000).max(self.last + 1);
        self.bytes += bytes.len() + RECORD_BYTES;
        self.records.insert(self.last, bytes);
        while self.bytes > bytes_max
            && let Some((_, old)) = self.records.pop_first()
        {
            self.bytes -= old.len() + RECORD_BYTES;
        }
        self.last
    }

    fn read(&self, from: Index) -> impl Iterator<Item = GatewayRecord> {
        let records = self.records.range(from..);
        records.map(|(made, bytes)| GatewayRecord {
            from: *made,
            made: *made,
            bytes: bytes.clone(),
        })
    }
}

/// The size of a record in a history, beside its bytes.
const RECORD_BYTES: usize = 256;

/// How a fleet differs from the usual one.
pub(super) struct Setup {
    /// The region of each machine.
    pub(super) regions: Vec<u32>,
    pub(super) observed: &'static str,
    pub(super) cache_bytes: usize,
    pub(super) history_bytes: usize,
    pub(super) free_bytes: u64,
}

impl Setup {
    /// Machines in two regions by turns, each with an observer of all topics.
    pub(super) fn new(count: usize) -> Self {
        Self {
            regions: (0..count).map(|at| at as u32 % 2).collect(),
            observed: "#",
            cache_bytes: Limits::DEFAULT.history_bytes,
            history_bytes: 4 << 30,
            free_bytes: 1 << 40,
        }
    }

    /// Machines in these regions, whose observers want no topic that tests publish on.
    pub(super) fn unobserved(regions: &[u32]) -> Self {
        Self { regions: regions.into(), observed: "unused", ..Self::new(0) }
    }
}

pub(super) struct World {
    rng: Prng,
    pub(super) ms: u64,
    /// How long the simulated multicast keeps an undelivered batch for retransmission before
    /// dropping it.
    pub(super) repair_ms: u64,
    /// The share of batches that the multicast loses for good.
    pub(super) loss_percent: u64,
    pub(super) machines: Vec<Machine>,
    /// The topics of the wills that brokers have forwarded to non-MQTT subscribers.
    pub(super) forwarded: Vec<String>,
    version: u64,
    setup: Setup,
}

/// Encodes and decodes a value, to simulate its passage through the network or the disk.
fn transmitted<T: Codec>(value: &T) -> T {
    T::parse(&value.to_bytes()).unwrap()
}

impl World {
    pub(super) fn new(seed: u64, count: usize) -> Self {
        Self::with(seed, Setup::new(count))
    }

    /// A fleet whose caches and histories have this size.
    pub(super) fn with_history(seed: u64, count: usize, history_bytes: usize) -> Self {
        Self::with(seed, Setup { cache_bytes: history_bytes, history_bytes, ..Setup::new(count) })
    }

    pub(super) fn with(seed: u64, setup: Setup) -> Self {
        let count = setup.regions.len();
        let machines =
            setup.regions.iter().map(|it| Machine { region: *it, ..Machine::default() }).collect();
        let mut world = Self {
            rng: Prng::new(seed),
            ms: 0,
            repair_ms: 4_000,
            loss_percent: 0,
            machines,
            forwarded: Vec::new(),
            version: 0,
            setup,
        };
        for at in 0..count {
            world.start(at);
        }
        world.run(2_000);
        world
    }

    /// Starts a broker on machine `at` from its simulated disk, killing any broker that runs there.
    pub(super) fn start(&mut self, at: usize) {
        let machine = &mut self.machines[at];
        let (epoch_ms, disk) =
            (EPOCH_MS + machine.skew_ms, machine.disk.iter().map(transmitted).collect());
        let limits = Limits { history_bytes: self.setup.cache_bytes, ..Limits::DEFAULT };
        let mut state =
            State::new(at as AgentId, Box::new(AllowAll), limits, epoch_ms + self.ms, disk);
        (state.clock.ms, state.clock.epoch_ms) = (self.ms, epoch_ms);
        state.own.region = machine.region;
        state.inbound.owed_since_ms = state.clock.before(0);
        state.open_spool(machine.segments.iter().map(|(id, it)| (*id, it.to_bytes().len())));
        state.set_free_bytes(Some(self.setup.free_bytes));
        let append = &mut |bytes| machine.history.append(bytes, self.ms, self.setup.history_bytes);
        state.restore_sessions(transmitted(&machine.sessions), append);
        for record in machine.history.read(state.recovery_index()) {
            state.recover_batch(&record, self.ms - record.made / 1_000_000);
        }
        state.restore_last_messages();
        machine.sessions = state.take_unsaved_sessions(true);
        machine.inbox.clear();
        machine.disk = state.take_unsaved(true);
        let observer = subscriber(&mut state, "", self.setup.observed);
        machine.process =
            Some(Process { state, items: BTreeMap::new(), observer, received: Vec::new() });
    }

    pub(super) fn process(&mut self, at: usize) -> &mut Process {
        self.machines[at].process.as_mut().unwrap()
    }

    /// Writes the batches of a machine's broker to its history, as before an acknowledgement.
    pub(super) fn write(&mut self, at: usize) {
        let Machine { process, history, .. } = &mut self.machines[at];
        let state = &mut process.as_mut().unwrap().state;
        state.seal_batch();
        state.record_batches(|bytes| history.append(bytes, self.ms, self.setup.history_bytes));
    }

    pub(super) fn run(&mut self, ms: u64) {
        for _ in 0..ms / TICK_MS {
            self.ms += TICK_MS;
            for Machine { process, skew_ms, .. } in &mut self.machines {
                if let Some(Process { state, .. }) = process {
                    (state.clock.ms, state.clock.epoch_ms) = (self.ms, EPOCH_MS + *skew_ms);
                }
            }
            for at in 0..self.machines.len() {
                let Some(mut process) = self.machines[at].process.take() else { continue };
                self.receive(at, &mut process);
                while process.state.deliver_next().is_some() {}
                process.state.own.is_fetching = process.state.clock.ticks < 19;
                process.state.tick();
                self.make_calls(at, &mut process.state);
                self.send(at, &mut process);
                process.received.extend(drain(&mut process.state, &process.observer));
                process.state.check_invariants();
                self.machines[at].process = Some(process);
            }
        }
    }

    /// Delivers pending batches and replicated items to the broker on machine `at`. They are
    /// delayed independently, so either may arrive first.
    fn receive(&mut self, at: usize, process: &mut Process) {
        for from in 0..self.machines.len() {
            let is_connected = self.machines[from].side == self.machines[at].side;
            let is_free = self.machines[from].network == Network::Free;
            let batches = self.machines[at].inbox.entry(from).or_default();
            batches.retain(|(sent_ms, _)| self.ms < sent_ms + self.repair_ms);
            if is_connected && is_free && self.rng.below(3) > 0 {
                for (_, batch) in std::mem::take(batches) {
                    if self.loss_percent > 0 && self.rng.below(100) < self.loss_percent {
                        continue;
                    }
                    self.machines[at].received_bytes += batch.len();
                    process.state.receive_batch(from as AgentId, &batch, &|_| true);
                }
            }
            let other = self.machines[from]
                .process
                .as_ref()
                .filter(|_| is_connected && self.rng.below(4) == 0);
            for (id, item) in other.iter().flat_map(|it| &it.items) {
                let is_new = process.items.get(id).is_none_or(|it| it.version < item.version);
                if is_new && self.rng.below(4) > 0 {
                    let value = item.value.clone().filter(|_| item.expires_ms > self.ms);
                    process.store(id.clone(), Item { value, ..*item });
                }
            }
        }
        let expired =
            process.items.iter().filter(|(_, it)| it.value.is_some() && it.expires_ms <= self.ms);
        let expired: Vec<_> =
            expired.map(|(id, it)| (id.clone(), Item { value: None, ..*it })).collect();
        for (id, item) in expired {
            process.store(id, item);
        }
    }

    /// Returns the broker state of `agent` if it is running and reachable from machine `from`.
    pub(super) fn callee(&mut self, from: usize, agent: AgentId) -> Option<&mut State> {
        let (side, machine) = (self.machines[from].side, &mut self.machines[agent as usize]);
        machine.process.as_mut().filter(|_| machine.side == side).map(|it| &mut it.state)
    }

    pub(super) fn copy(
        &mut self,
        from: usize,
        agent: AgentId,
        client: ClientKey,
        before: Stamp,
    ) -> Option<Answer<'static>> {
        let copy: SessionCopy = self.callee(from, agent)?.copy_session(client, 0..before);
        Some(Answer { copy: transmitted(&copy), may_publish: &|_| true })
    }

    /// Makes a call of a search.
    pub(super) fn ask(
        &mut self,
        from: usize,
        agent: AgentId,
        call: &Call,
    ) -> Option<Answer<'static>> {
        let copy = match transmitted(call) {
            Call::Connect(client, wanted, is_clean) => {
                self.callee(from, agent)?.on_remote_connect(client, wanted, is_clean)
            }
            other => panic!("{other:?}"),
        };
        Some(Answer { copy: transmitted(&copy), may_publish: &|_| true })
    }

    /// Asks `agent` for a page on behalf of the broker `state` on machine `at`.
    fn fetch(
        &mut self,
        at: usize,
        state: &mut State,
        agent: AgentId,
        fetch: &Fetch,
    ) -> Option<Page> {
        self.machines[at].fetches += 1;
        let side = self.machines[at].side;
        let Machine { process, history, side: its_side, network, .. } =
            &mut self.machines[agent as usize];
        let holder = match process {
            _ if agent as usize == at => state,
            Some(process) if *its_side == side && *network == Network::Free => &mut process.state,
            _ => return None,
        };
        holder.seal_batch();
        holder.record_batches(|bytes| history.append(bytes, self.ms, self.setup.history_bytes));
        holder.record_copies(|it| Some(history.append(it, self.ms, self.setup.history_bytes)));
        if let Some(mut read) = holder.read_for(fetch) {
            history.read(read.from).all(|record| read.take(record));
            holder.finish_read(read);
        }
        let page = transmitted(&holder.page(fetch));
        self.machines[at].received_bytes += page.batches.iter().map(|it| it.1.len()).sum::<usize>();
        Some(page)
    }

    fn read_chunk(
        &self,
        at: usize,
        state: &State,
        request: ChunkRequest,
    ) -> Option<Vec<SessionRecord>> {
        let machine = &self.machines[request.agent.map_or(at, |it| it as usize)];
        let holder = match request.agent.filter(|it| *it as usize != at) {
            Some(_) => {
                &machine.process.as_ref().filter(|_| machine.side == self.machines[at].side)?.state
            }
            None => state,
        };
        let unwritten = holder.unwritten_segment(request.segment);
        let records = unwritten.as_deref().or_else(|| machine.segments.get(&request.segment));
        Some(records.map_or_default(|it| chunk_records(request.client, it)))
    }

    fn make_calls(&mut self, at: usize, state: &mut State) {
        for (agent, call) in state.take_catch_up_calls() {
            match (transmitted(&call), self.callee(at, agent)) {
                (Call::Fetch(fetch), _) => {
                    let page = self.fetch(at, state, agent, &fetch);
                    state.receive_page(agent, &fetch, page, &|_| true);
                }
                (Call::Changes(changes), callee) => {
                    let page = callee.and_then(|it| it.changes(changes));
                    state.receive_changes((agent, changes.run), page.as_ref().map(transmitted));
                }
                (_, Some(callee)) => state.receive_positions(&callee.positions()),
                (_, None) => state.on_list_failed(agent),
            }
        }
        while state.deliver_next().is_some() {}
        for (agent, fetch) in state.take_backfills() {
            let page = self.fetch(at, state, agent, &fetch);
            state.receive_backfill(agent, &fetch, page, &|_| true);
        }
        for request in state.take_chunk_requests() {
            let records = self.read_chunk(at, state, request);
            state.receive_chunk(request, records, &|_| true);
        }
        for (client, owner) in state.take_returns() {
            let epoch = owner.epoch + 1;
            _ = self.copy(at, owner.run.0, client, epoch).map(|it| state.import(client, epoch, it));
        }
    }

    fn send(&mut self, at: usize, process: &mut Process) {
        let (state, side) = (&mut process.state, self.machines[at].side);
        let Machine { disk, sessions, history, segments, .. } = &mut self.machines[at];
        state.seal_batch();
        state.record_batches(|bytes| history.append(bytes, self.ms, self.setup.history_bytes));
        state.record_copies(|it| Some(history.append(it, self.ms, self.setup.history_bytes)));
        state.forget_records_before(history.records.keys().next().map_or(history.last, |it| *it));
        disk.extend(state.take_unsaved(false));
        state.spill();
        sessions.extend(state.take_unsaved_sessions(false));
        let changes = state.segment_changes();
        segments.extend(changes.written.iter().map(|(id, it)| (*id, Vec::clone(it))));
        segments.retain(|id, _| !changes.removed.contains(id));
        state.on_segments_saved(&changes);
        state.set_free_bytes(Some(self.setup.free_bytes));
        let forwards = std::iter::from_fn(|| state.take_forward());
        self.forwarded.extend(forwards.map(|it| it.message.topic.to_string()));
        let heartbeat = state.fleet.heartbeat.take().map(|it| it.to_message());
        let mut batches = Vec::new();
        while let Some((region, batch)) = state.take_batch() {
            state.outbox.on_sent(region);
            batches.push((region, batch));
        }
        for machine in &mut self.machines {
            let Some(other) = &mut machine.process else { continue };
            let own = batches.iter().filter(|(region, _)| *region == machine.region);
            machine.inbox.entry(at).or_default().extend(own.map(|(_, it)| (self.ms, it.clone())));
            if let Some(heartbeat) = heartbeat.as_ref().filter(|_| machine.side == side) {
                let heartbeat = Heartbeat::from_message(heartbeat).unwrap();
                other.state.receive_heartbeat(at as AgentId, heartbeat);
            }
        }
        let retained = state.take_retained_writes().into_iter();
        let retained = retained
            .map(|(topic, it)| (Key::Retained(topic), it.map(|it| it.to_bytes()), HORIZON_MS));
        let clients = std::mem::take(&mut state.fleet.presences).into_iter();
        let clients = clients
            .map(|(client, (it, ttl_ms))| (Key::Client(client), Some(it.to_bytes()), ttl_ms));
        for arrival in state.arrivals() {
            state.settle_arrival(arrival);
        }
        for (key, value, ttl_ms) in retained.chain(clients) {
            self.version += 1;
            let item = Item {
                version: self.version,
                value: value.map(Arc::from),
                expires_ms: self.ms + ttl_ms,
            };
            process.store((at as AgentId, key), item);
        }
    }

    /// Heals all simulated network partitions, restarts stopped machines, and runs the simulation
    /// long enough for them to converge.
    pub(super) fn heal(&mut self) {
        for at in 0..self.machines.len() {
            self.machines[at].side = 0;
            if self.machines[at].process.is_none() {
                self.start(at);
            }
        }
        self.run(50_000);
    }

    /// Returns the retained messages, after asserting that all agents give new subscribers the same
    /// ones, and that existing subscribers received these last.
    pub(super) fn agreed(&mut self) -> BTreeMap<String, String> {
        let mut all = Vec::new();
        for Process { state, received, .. } in
            self.machines.iter_mut().flat_map(|it| &mut it.process)
        {
            let link = subscriber(state, "", "#");
            let retained = BTreeMap::from_iter(drain(state, &link));
            state.disconnect(&link, 0);
            let mut last: BTreeMap<_, _> = received.iter().cloned().collect();
            last.retain(|_, payload| !payload.is_empty());
            assert_eq!(last, retained, "the subscriber at agent {}", state.agent);
            all.push(retained);
        }
        all.dedup();
        assert_eq!(all.len(), 1, "agents disagree: {all:?}");
        all.remove(0)
    }
}
