//! The *spool* holds the ends of long queues on disk.
//!
//! All messages are first queued in memory. Each save of the sessions replaces what a queue has too
//! much by *chunks*, which lie in *segments*: files that are written once, before the commit that
//! refers to them. A segment belongs to one user, and has a message once for all its queues. It is
//! removed after the commit that no longer needs it.
//!
//! A session that moves takes the descriptions of its chunks along. Its new agent then fetches
//! them, and the old one keeps its copy until that is done.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use spinglass::gateway::Reader;

use super::account::{Account, Charge};
use super::catch_up::{BACKOFF_TICKS_MAX, PATIENCE_TICKS};
use super::queue::{Numbering, QUEUE_BYTES_MAX, Queued, Stored};
use super::sessions::Session;
use super::{Memory, State};
use crate::alarms::Problem;
use crate::protocol::codec::Codec as _;
use crate::protocol::records::{Chunk, Entry, QueueChange, SessionRecord};
use crate::protocol::wire::{AgentId, ClientKey};

/// The size of a chunk's messages, which a queue takes into memory at once.
pub(super) const CHUNK_BYTES: usize = 2 << 20;
/// A segment takes no further chunk beyond this size.
const SEGMENT_BYTES: usize = 2 * CHUNK_BYTES;
/// When one queue of a user has a whole chunk too much, those with this much go along. Queues with
/// the same messages then reach their next chunks together, and share segments.
const COMPANION_BYTES_MIN: usize = CHUNK_BYTES / 16;
/// The part of a queue that travels in the copy of its session. A short rest goes along.
const COPIED_BYTES: usize = 128 << 10;
/// While all queues take more memory than this, they keep only a little, or nothing if their client
/// is away. They must have a few messages, which take more memory than a chunk does.
const PRESSURE_BYTES: usize = 96 << 20;
const PRESSED_KEPT_BYTES: usize = 1 << 20;
const PRESSED_BYTES_MIN: usize = 2 << 10;
/// Publishers wait for the next save once the queues have grown by this much since the last.
const UNSAVED_BYTES_MAX: usize = 32 << 20;
/// Each user may take this part of the space that the spool has or that is free, and all of them
/// the second.
const USER_PART: u64 = 10;
const TOTAL_PART: u64 = 2;
/// The most chunks that are read or fetched at once.
const LOADS_MAX: usize = 8;

pub(crate) type SegmentId = u64;
type Records = Arc<Vec<SessionRecord>>;

/// The bytes of the disk that each user may take, which all queues know. It is 0 without a disk.
#[derive(Debug, Clone, Default)]
pub(super) struct DiskShare(Arc<AtomicUsize>);

impl DiskShare {
    pub(super) fn bytes(&self) -> usize {
        self.0.load(Ordering::Relaxed)
    }
}

#[derive(Debug)]
struct Segment {
    bytes: usize,
    /// Each of its chunks holds a clone.
    token: Arc<()>,
    /// `None` until a chunk has shown its user.
    charge: Option<Charge>,
}

/// The changes to segments that go with a save of the sessions.
#[derive(Debug, Default, Clone)]
pub(crate) struct SegmentChanges {
    /// To write before the commit.
    pub(crate) written: Vec<(SegmentId, Records)>,
    /// To remove after it.
    pub(crate) removed: Vec<SegmentId>,
}

impl SegmentChanges {
    pub(crate) const fn is_empty(&self) -> bool {
        self.written.is_empty() && self.removed.is_empty()
    }
}

/// A chunk that the host has to read or fetch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ChunkRequest {
    pub(crate) client: ClientKey,
    pub(crate) agent: Option<AgentId>,
    pub(crate) segment: SegmentId,
}

#[derive(Debug, Default)]
struct Load {
    is_running: bool,
    retry_tick: u64,
    /// Since when a client has waited for a chunk that could not be had.
    blocked_since_tick: Option<u64>,
}

#[derive(Debug, Default)]
pub(super) struct Spool {
    segments: BTreeMap<SegmentId, Segment>,
    /// The content of the segments that are not on the disk yet.
    unwritten: BTreeMap<SegmentId, Records>,
    last_id: SegmentId,
    share: DiskShare,
    is_usable: bool,
    /// The memory of the queues when the last save began.
    saved_memory: usize,
    /// The sessions that need a chunk.
    loads: BTreeMap<ClientKey, Load>,
    has_new_loads: bool,
}

impl Spool {
    pub(super) const fn share(&self) -> &DiskShare {
        &self.share
    }

    pub(super) fn bytes(&self) -> usize {
        self.segments.values().map(|it| it.bytes).sum()
    }

    pub(super) fn want(&mut self, client: ClientKey) {
        self.loads.entry(client).or_insert_with(|| {
            self.has_new_loads = true;
            Load::default()
        });
    }

    /// Connects a chunk from a file or from another agent to its segment, if that is here.
    pub(super) fn attach(&mut self, mut chunk: Chunk, own: AgentId, user: &Account) -> Stored {
        // One that has come back too late stays remote, so that the history replaces it.
        chunk.agent.take_if(|agent| *agent == own && self.segments.contains_key(&chunk.segment));
        let segment = self.segments.get_mut(&chunk.segment).filter(|_| chunk.agent.is_none());
        let token = segment.map(|segment| {
            segment.charge.get_or_insert_with(|| user.charge(segment.bytes));
            Arc::clone(&segment.token)
        });
        Stored::new(chunk, token)
    }

    fn add_segments(&mut self, writer: SegmentWriter, user: &Account) {
        for OpenSegment { id, records, bytes, token, .. } in writer.0 {
            self.segments.insert(id, Segment { bytes, token, charge: Some(user.charge(bytes)) });
            self.unwritten.insert(id, Arc::new(records));
        }
    }
}

#[derive(Debug, Default)]
struct OpenSegment {
    id: SegmentId,
    records: Vec<SessionRecord>,
    numbers: HashMap<usize, u64>,
    clients: BTreeSet<ClientKey>,
    bytes: usize,
    token: Arc<()>,
}

/// Makes the segments for the chunks of one user.
#[derive(Debug, Default)]
struct SegmentWriter(Vec<OpenSegment>);

impl SegmentWriter {
    fn store(
        &mut self,
        client: ClientKey,
        mut chunk: Chunk,
        messages: &[Queued],
        last_id: &mut SegmentId,
    ) -> Stored {
        let is_open = |it: &OpenSegment| it.bytes < SEGMENT_BYTES && !it.clients.contains(&client);
        let last = messages.last().map_or(0, Queued::address);
        let sharing = self.0.iter().position(|it| is_open(it) && it.numbers.contains_key(&last));
        let newest =
            self.0.len().checked_sub(1).filter(|at| {
                is_open(&self.0[*at]) && self.0[*at].bytes + chunk.bytes <= SEGMENT_BYTES
            });
        let at = sharing.or(newest).unwrap_or_else(|| {
            *last_id += 1;
            self.0.push(OpenSegment { id: *last_id, ..OpenSegment::default() });
            self.0.len() - 1
        });
        let OpenSegment { id, records, numbers, clients, bytes, token } = &mut self.0[at];
        let mut entries = Vec::new();
        for queued in messages {
            if !numbers.contains_key(&queued.address()) {
                *bytes += queued.held.bytes;
            }
            Numbering::Segment(numbers).entry(queued, records).encode(&mut entries);
        }
        *bytes += entries.len();
        let list = QueueChange { client, back: entries.into(), ..QueueChange::default() };
        records.push(SessionRecord::Queue(Box::new(list)));
        clients.insert(client);
        chunk.segment = *id;
        Stored::new(chunk, Some(Arc::clone(token)))
    }
}

fn entries_of(client: ClientKey, records: &[SessionRecord]) -> Option<Vec<Entry>> {
    let list = records.iter().find_map(|record| match record {
        SessionRecord::Queue(list) if list.client == client => Some(list),
        _ => None,
    })?;
    let mut reader = Reader::new(&list.back);
    Some(std::iter::from_fn(|| Entry::read(&mut reader).ok()).collect())
}

/// Returns the records of one client's chunk in a segment.
pub(crate) fn chunk_records(client: ClientKey, segment: &[SessionRecord]) -> Vec<SessionRecord> {
    let mut numbers = BTreeSet::new();
    for entry in entries_of(client, segment).unwrap_or_default() {
        if let Entry::Message { number, .. } = entry {
            numbers.insert(number);
        }
    }
    let is_needed = |record: &&SessionRecord| match record {
        SessionRecord::Message(number, ..) => numbers.contains(number),
        SessionRecord::Queue(list) => list.client == client,
        _ => false,
    };
    segment.iter().filter(is_needed).cloned().collect()
}

impl Session {
    /// The chunk to load now. One that the client waits for comes before those of other agents.
    fn wanted_chunk(&self, may_store: bool) -> Option<&Chunk> {
        let awaited = self.queue.next_chunk().filter(|_| self.link.is_some());
        awaited.or_else(|| self.queue.first_remote_chunk().filter(|_| may_store))
    }
}

impl State {
    /// Takes the segments that are on the disk with their sizes, before the sessions are restored.
    pub(crate) fn open_spool(&mut self, segments: impl IntoIterator<Item = (SegmentId, usize)>) {
        for (id, bytes) in segments {
            self.spool.segments.insert(id, Segment { bytes, token: Arc::default(), charge: None });
        }
        // Another agent may still know a removed segment by its id, so none is used again.
        let last = self.spool.segments.keys().next_back().copied();
        self.spool.last_id = last.unwrap_or(0).max(self.run);
    }

    /// Takes the free space of the disk, or `None` if that cannot be written.
    pub(crate) fn set_free_bytes(&mut self, free: Option<u64>) {
        let used = self.spool.bytes() as u64;
        let space = free.map_or(0, |free| free.saturating_add(used));
        let share = if used < space / TOTAL_PART { space / USER_PART } else { 0 };
        self.spool.share.0.store(share.try_into().unwrap_or(usize::MAX), Ordering::Relaxed);
        self.spool.is_usable = free.is_some();
    }

    /// Whether messages come faster than the disk takes them, so that they have to wait for a save.
    pub(crate) fn is_spool_congested(&self) -> bool {
        self.spool.is_usable
            && self.sessions.memory().total() > self.spool.saved_memory + UNSAVED_BYTES_MAX
    }

    /// Turns what the queues have too much into chunks. Call it before each save of the sessions.
    pub(crate) fn spill(&mut self) {
        let is_pressed =
            self.sessions.memory().total() > PRESSURE_BYTES || self.own.memory == Memory::Short;
        let kept_bytes = |session: &Session| match (is_pressed, &session.link) {
            (false, _) => QUEUE_BYTES_MAX,
            (true, Some(_)) => PRESSED_KEPT_BYTES,
            (true, None) => 0,
        };
        let (least, companion_least) = match is_pressed {
            true => (PRESSED_BYTES_MIN, PRESSED_BYTES_MIN),
            false => (CHUNK_BYTES, COMPANION_BYTES_MIN),
        };
        let mut writers = BTreeMap::new();
        for session in self.sessions.values().filter(|_| self.spool.is_usable) {
            // Beyond its share, a user's queues have only what they took before it was reached.
            let may_spill = !is_pressed || session.queue.has_disk_room();
            if may_spill && session.queue.excess_bytes(kept_bytes(session)) >= least {
                let user = session.queue.disk_account().clone();
                writers
                    .entry(session.info.user.clone())
                    .or_insert_with(|| (SegmentWriter::default(), user));
            }
        }
        for (client, session) in self.sessions.iter_mut() {
            let kept_bytes = kept_bytes(session);
            if session.queue.excess_bytes(kept_bytes) >= companion_least
                && let Some((writer, _)) = writers.get_mut(&session.info.user)
            {
                let last_id = &mut self.spool.last_id;
                session
                    .queue
                    .spill(kept_bytes, |chunk, it| writer.store(client, chunk, it, last_id));
            }
        }
        for (writer, user) in writers.into_values() {
            self.spool.add_segments(writer, &user);
        }
        self.spool.saved_memory = self.sessions.memory().total();
    }

    /// Turns most of a session's queue into chunks before it is copied. Its client waits for the
    /// copy, which must therefore be quick on a slow link too.
    pub(super) fn spill_for_copy(&mut self, client: ClientKey) {
        let Some(session) = self.sessions.get_mut(client) else { return };
        // A stopping agent could not serve the chunks.
        if self.spool.is_usable
            && !self.own.is_stopping
            && session.queue.has_disk_room()
            && session.queue.excess_bytes(COPIED_BYTES) >= COPIED_BYTES
        {
            let (mut writer, last_id) = (SegmentWriter::default(), &mut self.spool.last_id);
            session.queue.spill(COPIED_BYTES, |chunk, it| writer.store(client, chunk, it, last_id));
            self.spool.add_segments(writer, session.queue.disk_account());
        }
    }

    /// Returns the changes that go with the sessions as they are now. They stay due until the host
    /// [confirms](Self::on_segments_saved) them.
    pub(crate) fn segment_changes(&self) -> SegmentChanges {
        let Spool { segments, unwritten, .. } = &self.spool;
        let unused = segments.iter().filter(|(_, it)| Arc::strong_count(&it.token) == 1);
        SegmentChanges {
            written: unwritten.iter().map(|(id, records)| (*id, Arc::clone(records))).collect(),
            removed: unused.map(|(id, _)| *id).collect(),
        }
    }

    pub(crate) fn on_segments_saved(&mut self, changes: &SegmentChanges) {
        for (id, _) in &changes.written {
            self.spool.unwritten.remove(id);
        }
        for id in &changes.removed {
            self.spool.segments.remove(id);
        }
    }

    /// The content of a segment that is not on the disk yet.
    pub(crate) fn unwritten_segment(&self, id: SegmentId) -> Option<Records> {
        self.spool.unwritten.get(&id).cloned()
    }

    pub(crate) fn wants_chunks(&self) -> bool {
        !self.spool.loads.is_empty()
    }

    pub(crate) const fn has_new_chunk_requests(&self) -> bool {
        self.spool.has_new_loads
    }

    /// Returns the chunks to read or fetch now. The host must report the result of each.
    pub(crate) fn take_chunk_requests(&mut self) -> Vec<ChunkRequest> {
        let Spool { loads, unwritten, is_usable, has_new_loads, .. } = &mut self.spool;
        *has_new_loads = false;
        let is_writing = unwritten.len() * CHUNK_BYTES >= UNSAVED_BYTES_MAX;
        let mut room = LOADS_MAX.saturating_sub(loads.values().filter(|it| it.is_running).count());
        let mut requests = Vec::new();
        loads.retain(|client, load| {
            let Some(session) = self.sessions.get(*client) else { return load.is_running };
            if room == 0 || load.is_running || load.retry_tick > self.clock.ticks {
                return true;
            }
            let may_store = *is_usable && !is_writing && session.queue.has_disk_room();
            let Some(Chunk { agent, segment, .. }) = session.wanted_chunk(may_store) else {
                return session.queue.has_remote_chunks();
            };
            requests.push(ChunkRequest { client: *client, agent: *agent, segment: *segment });
            load.is_running = true;
            room -= 1;
            true
        });
        requests
    }

    /// Takes a chunk's [records](chunk_records), or `None` if they cannot be had just now.
    /// `may_publish` checks the rights of the agent that has supplied them.
    pub(crate) fn receive_chunk(
        &mut self,
        request: ChunkRequest,
        records: Option<Vec<SessionRecord>>,
        may_publish: &dyn Fn(&str) -> bool,
    ) {
        let ChunkRequest { client, agent, segment } = request;
        let load = self.spool.loads.entry(client).or_default();
        load.is_running = false;
        self.spool.has_new_loads = true;
        let Some(session) = self.sessions.get(client) else { return };
        let is_requested = |it: &&Chunk| (it.agent, it.segment) == (agent, segment);
        let awaited = session.wanted_chunk(false).filter(is_requested);
        let is_awaited = awaited.is_some();
        let Some(chunk) =
            awaited.or_else(|| session.queue.first_remote_chunk().filter(is_requested))
        else {
            return;
        };
        let chunk = chunk.clone();
        let Some(records) = records else {
            let since = is_awaited.then(|| load.blocked_since_tick.unwrap_or(self.clock.ticks));
            load.blocked_since_tick = since;
            load.retry_tick = self.clock.ticks + if is_awaited { 1 } else { BACKOFF_TICKS_MAX };
            if since.is_some_and(|it| self.clock.ticks >= it + PATIENCE_TICKS) {
                *load = Load::default();
                self.give_up_chunk(client, &chunk);
            }
            return;
        };
        *load = Load::default();
        let Some(messages) = self.unpack_chunk(client, &chunk, records, may_publish) else {
            if is_awaited {
                return self.give_up_chunk(client, &chunk);
            }
            // It is given up when its turn comes.
            self.spool.loads.remove(&client);
            return;
        };
        let Some(session) = self.sessions.get_mut(client) else { return };
        if is_awaited {
            session.queue.load_next_chunk(messages);
            session.wake();
        } else {
            let (mut writer, last_id) = (SegmentWriter::default(), &mut self.spool.last_id);
            let store = |chunk, messages: &[Queued]| writer.store(client, chunk, messages, last_id);
            session.queue.adopt_remote_chunk(&messages, store);
            self.spool.add_segments(writer, session.queue.disk_account());
        }
        if agent.is_some() && !session.queue.has_remote_chunks() {
            // The old agent may drop its copy once this one is saved.
            self.sessions.note_arrival(client);
        }
    }

    /// Returns the messages of a chunk that are still owed; `None` if the records lack the chunk.
    fn unpack_chunk(
        &mut self,
        client: ClientKey,
        chunk: &Chunk,
        records: Vec<SessionRecord>,
        may_publish: &dyn Fn(&str) -> bool,
    ) -> Option<Vec<Queued>> {
        let (entries, mut held) = (entries_of(client, &records)?, BTreeMap::new());
        for record in records {
            if let SessionRecord::Message(number, id, envelope) = record {
                held.insert(number, self.hold_saved(&envelope, id));
            }
        }
        let (count, mut gaps) = (entries.len(), BTreeSet::new());
        let mut messages: Vec<_> =
            entries.into_iter().filter_map(|it| Queued::of_entry(it, &held)).collect();
        if messages.len() < count {
            gaps.insert(self.agent);
        }
        let (rights, mut is_genuine) =
            (&self.sessions.get(client)?.rights, self.verifier(may_publish));
        messages.retain(|Queued { held, .. }| {
            let is_owed = |(run, sequence)| chunk.first.get(&run).is_some_and(|it| *it <= sequence);
            held.id.is_none_or(is_owed)
                && rights.may_receive(&held.message.topic)
                && is_genuine(held, &mut gaps)
        });
        drop(is_genuine);
        for agent in gaps {
            self.report_gap_soon(agent, None);
        }
        Some(messages)
    }

    /// Lets a client go on without the chunk that it waits for.
    fn give_up_chunk(&mut self, client: ClientKey, chunk: &Chunk) {
        let Some(session) = self.sessions.get_mut(client) else { return };
        session.wake();
        let Some(agent) = chunk.agent else {
            session.queue.load_next_chunk(Vec::new());
            let detail = format!("a part of the queue of client {:?} is lost", session.info.id);
            self.reports.problems.insert(Problem::Disk, detail);
            return self.report_gap_soon(self.agent, Some(chunk.messages as u64));
        };
        let has_local_messages = session.queue.has_local_messages();
        let positions = session.queue.abandon_remote_chunks();
        if has_local_messages {
            self.report_gap_soon(agent, None);
        }
        self.rewind(client, positions);
    }
}
