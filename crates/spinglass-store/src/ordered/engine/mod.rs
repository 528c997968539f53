//! The sans-IO state machine of one member of an ordered group: the protocol, and the payloads and
//! snapshots that its log refers to.

mod confirmation;
mod missing;
mod snapshot;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass_crypto::SigningKey;
use spinglass_order::message::{Body, Intent, Join, To, VoteRequest};
use spinglass_order::placement::Profile;
use spinglass_order::{
    Generation, Index, Input, Keep, LogEvent, Member, MemberId, MemberIncarnation, Notice, Packets,
    Roster, Settings, View, ViewMember,
};

use self::confirmation::Confirmations;
use self::missing::{ANSWER_BYTES, Missing};
use self::snapshot::Wanted;
use super::application::OrderedView;
use super::control::ControlMessage;
use super::gate::{Gate, Progress};
use super::outgoing::OwnBatch;
use super::over_topics::{ChunkTransfer, LARGE_ANSWER_BYTES, Responses};
use super::payloads::{FETCHED_BYTES_MAX, HELD_BYTES_MAX, Payloads, Run};
use super::position::Position;
use super::reads::{Reader, Reads};
use super::recovery::Survivors;
use super::registry::Counters;
use super::rights::Right;
use super::round_trips::Reading;
use super::snapshot_transfer::{Snapshots, core_id};
use super::snapshot_writer::Saved;
use super::wal_buffer::{WalBuffer, Write};
use super::wal_format::Content;
use spinglass_node::connection::CallError;

/// The least time after which messages that the sequencer has not ordered are sent to it directly.
const RESEND_AFTER: Duration = Duration::from_secs(2);
const RESEND_DOUBLINGS_MAX: u8 = 2;
/// The time that a byte takes on a slow link, of 1 Mbit/s.
const SLOW_BYTE_TIME: Duration = Duration::from_micros(8);
/// The number of longest-standing members that retain delivered messages for others to fetch, in
/// addition to the voting replicas.
const HOLDERS: usize = 7;

#[derive(Debug)]
pub(super) struct Engine {
    member: Member,
    /// The id and incarnation under which this member sends messages. The group may list it under
    /// an earlier incarnation.
    own: MemberIncarnation,
    topic: [u8; 8],
    signer: Arc<SigningKey>,
    payloads: Payloads,
    snapshots: Snapshots,
    reads: Reads,
    /// The pending writes for this member's write-ahead log; `None` if the group is kept only in
    /// memory.
    written: Option<WalBuffer>,
    /// The snapshot and messages read from the write-ahead log, held until the member resumes from
    /// them.
    restored: Option<Restored>,
    /// The number of this member's next message.
    next: u64,
    /// The position of the last delivered message.
    position: Position,
    paths: Reading,
    missing: Missing,
    confirmations: Confirmations,
    /// The state snapshot that this member must fetch to catch up with the group, if any.
    wanted: Option<Wanted>,
    /// The member that last offered a snapshot.
    provider: MemberIncarnation,
    /// Chunked snapshot transfers over topics, for members that do not accept connections.
    chunks: ChunkTransfer,
    responses: Responses,
    /// The first message that the leader has not yet sequenced, as (sender, number), with its
    /// backoff doublings and next resend time.
    unordered: Option<((MemberIncarnation, u64), u8, Duration)>,
    /// The group state that this node last processed as a witness, which votes but gets no
    /// deliveries.
    passed: Roster,
    /// Whether a competing ordered group on the same topic has been seen since this one last
    /// resumed.
    has_rival: bool,
    gate: Option<Arc<dyn Gate>>,
    fetches: VecDeque<Fetch>,
    controls: VecDeque<(To, ControlMessage)>,
    steps: VecDeque<Step>,
}

/// The application data recovered from a write-ahead log: a snapshot with its position, and the
/// messages after it.
type Restored = ((Position, Bytes), Vec<(MemberIncarnation, u64, Bytes)>);

/// An outgoing request to another member for missing payloads or a snapshot.
#[derive(Debug, Clone)]
pub(super) struct Fetch {
    pub(super) to: MemberIncarnation,
    /// The request: for missing payloads, or for a snapshot.
    pub(super) request: ControlMessage,
    pub(super) answer_bytes_max: usize,
    /// How long the fetch may go without progress before it times out.
    pub(super) patience: Duration,
}

/// An in-order output of the consensus engine for the application: a delivery, a snapshot request
/// or a status change.
#[derive(Debug)]
pub(super) enum Step {
    /// Delivers consecutive messages of one sender that follow the position `after`. `own` is the
    /// first one's number if this member sent them.
    Messages { after: Position, from: MemberIncarnation, own: Option<u64>, messages: Vec<Bytes> },
    /// This member's messages with these numbers will never be delivered.
    LeftOut(Packets),
    /// Delivers the group's new agreed membership (view), with its generation.
    View(OrderedView, Generation),
    /// Requests an application snapshot as of this log index and position, to be passed to
    /// [`Engine::snapshot_encoded`].
    Save(Index, Position),
    /// Requests an application snapshot to start a new write-ahead log file, to be passed to
    /// [`Engine::begin_file`].
    Store(u64),
    /// Replaces the application's state with this snapshot, taken at the given position.
    Load(Position, Bytes),
    /// Message delivery has paused (`true`) or resumed (`false`).
    Paused(bool),
    /// The group cannot be created: another founding member expects this different number of
    /// founders, or there are too many.
    OtherFounders(u8),
    /// The surviving members that answered the roll call that precedes recovery from a lost quorum.
    Survivors(Survivors),
    /// This member is no longer in the group. Its undelivered messages may or may not have been
    /// committed.
    Out,
}

impl Engine {
    /// Creates the engine, restored from the write-ahead log `file` if given. The counters
    /// continue from this incarnation's previous membership, if any.
    pub(super) fn new(
        own: MemberIncarnation,
        topic: [u8; 8],
        settings: Settings,
        signer: Arc<SigningKey>,
        seed: u64,
        before: Counters,
        file: Option<Content>,
    ) -> Self {
        let written = file.is_some().then(WalBuffer::default);
        let (member, restored) = match file {
            None => (Member::new(own, settings, seed), None),
            Some(Content { state, messages, saved, .. }) => {
                let settings = Settings { keep: Keep::Log, ..settings };
                let restored = state.map(|state| (state, messages));
                (Member::restore(own, settings, seed, saved), restored)
            }
        };
        let is_inside = member.protocol().is_inside();
        Self {
            member: if is_inside { member } else { member.after(before.join_attempts) },
            own,
            topic,
            signer,
            payloads: Payloads::default(),
            snapshots: Snapshots::default(),
            reads: Reads::new(seed),
            written,
            restored: restored.filter(|_| is_inside),
            next: before.next_message,
            position: Position::default(),
            paths: Reading::default(),
            missing: Missing::default(),
            confirmations: Confirmations::new(seed),
            wanted: None,
            chunks: ChunkTransfer::default(),
            responses: Responses::default(),
            provider: MemberIncarnation::default(),
            unordered: None,
            passed: Roster::default(),
            has_rival: false,
            gate: None,
            fetches: VecDeque::new(),
            controls: VecDeque::new(),
            steps: VecDeque::new(),
        }
    }

    /// Installs an admission policy (`Gate`), which filters control messages and decides whether to
    /// dissolve this group for a competing one.
    pub(super) fn set_gate(&mut self, gate: Arc<dyn Gate>) {
        self.member.set_profiles(Duration::ZERO, BTreeMap::new());
        spinglass_order::internal::require_admission(&mut self.member);
        self.gate = Some(gate);
    }

    pub(super) fn set_paths(&mut self, reading: Reading) {
        self.member.set_round_trips(reading.round_trips);
        self.paths = reading;
    }

    /// The timeout for a request and its response, allowing for one retransmission: three times the
    /// longest RTT.
    fn response_timeout(&self) -> Duration {
        self.member.protocol().round_trips().longest() * 3
    }

    pub(super) fn gate(&self) -> Option<&dyn Gate> {
        self.gate.as_deref()
    }

    /// Whether the group's admission policy (`Gate`) accepts an incoming control message. Always
    /// true without a policy.
    pub(super) fn admit(&mut self, message: &spinglass_core::Message) -> bool {
        let Some(gate) = &self.gate else { return true };
        self.member.retain_keepers(gate.retains_keepers());
        gate.admit(message)
    }

    /// Updates the member profiles that guide the choice of voting replicas, and returns the log
    /// replication progress of those replicas.
    pub(super) fn place(
        &mut self,
        now: Duration,
        profiles: BTreeMap<MemberId, Profile>,
    ) -> Progress {
        self.member.set_profiles(now, profiles);
        let protocol = self.member.protocol();
        let confirmed = protocol.confirmed().into_iter().map(|(member, at)| (core_id(member), at));
        let (last, committed) = (protocol.latest().at.index, protocol.committed());
        Progress { last, committed, confirmed: confirmed.collect() }
    }

    /// Starts a survey of surviving members; see [`Member::survey`]. Returns whether the protocol
    /// accepted the request.
    pub(super) fn survey(&mut self, now: Duration, is_new: bool) -> bool {
        let is_taken = self.member.survey(is_new).is_ok();
        self.process_outputs(now);
        is_taken
    }

    /// Creates the ordered group immediately if this member is its only founding member.
    pub(super) fn found_now(&mut self, now: Duration) {
        self.member.found_now(now);
        self.process_outputs(now);
    }

    /// Makes all local log entries deliverable, committed or not, to save the data of an abandoned
    /// group. See [`Member::salvage`].
    pub(super) fn salvage(&mut self) {
        self.member.salvage();
    }

    /// The consensus state machine that this engine wraps.
    pub(super) const fn member(&self) -> &Member {
        &self.member
    }

    /// Consumes the engine, and returns the join attempt count and next message number with which
    /// this node must rejoin.
    pub(super) fn end(self) -> Counters {
        let protocol = self.member.protocol();
        // The group may still count this attempt as a member. Unless it reads this member's file,
        // the next one lacks that log, so it must join as a new member.
        let join_attempts = protocol.attempts().saturating_add(protocol.is_inside().into());
        Counters { join_attempts, next_message: self.next }
    }

    /// The number of this member's first message that is uncommitted as of the last delivery.
    pub(super) fn ordered(&self) -> u64 {
        sent_by(self.member.protocol().delivered(), self.own).map_or(0, |own| own.next)
    }

    /// Whether this member is one of those that retain delivered messages for others to fetch.
    fn is_asked(&self) -> bool {
        let protocol = self.member.protocol();
        !protocol.is_learner() && holders(protocol.latest()).any(|it| it.life == protocol.own())
    }

    /// Whether incoming messages may wait for the next control message: no acknowledgment from this
    /// member is awaited, it has delivered all committed entries, and the sequencer has more to
    /// send.
    pub(super) fn can_wait(&self) -> bool {
        let protocol = self.member.protocol();
        let (latest, committed) = (protocol.latest(), protocol.committed());
        latest.at.index > committed
            && protocol.delivered().at.index == committed
            && !self.is_asked()
    }

    /// Passes an input to the consensus state machine and processes its outputs. Returns whether
    /// the input was accepted.
    pub(super) fn input(&mut self, now: Duration, input: Input) -> bool {
        let is_taken = self.member.handle(now, input).is_ok();
        self.process_outputs(now);
        is_taken
    }

    /// Resumes from the state restored from the write-ahead log, or else asks to join the group
    /// starting at this member's next message number.
    pub(super) fn join(&mut self, now: Duration, join: Join) {
        let Some(((position, state), messages)) = self.restored.take() else {
            self.input(now, Input::Join(Join { next: self.next, ..join }));
            return;
        };
        self.position = position;
        self.steps.push_back(Step::Load(position, state));
        for (sender, number, bytes) in messages {
            self.payloads.restore(sender, number, bytes);
        }
        let mut news = Vec::new();
        let delivered = self.member.protocol().delivered();
        for sender in self.payloads.senders() {
            let next = sent_by(delivered, sender).map_or(0, |member| member.next);
            self.payloads.report_held(sender, next, &mut news);
        }
        self.handle_inputs(now, news);
        self.input(now, Input::Resume { next: self.next });
    }

    /// Allocates the sequence number of this member's next message, to be passed to
    /// [`sent`](Self::sent) later.
    pub(super) const fn number(&mut self) -> u64 {
        self.next += 1;
        self.next - 1
    }

    /// Makes this member's messages eligible for ordering once they have been transmitted. Ordering
    /// them while still queued would leave others without the payloads.
    pub(super) fn sent(&mut self, now: Duration, messages: Vec<OwnBatch>) {
        let sender = self.own;
        let runs = messages.into_iter().map(|(first, messages)| Run { sender, first, messages });
        self.on_payloads(now, runs);
    }

    /// Stores received message payloads, queues them for the write-ahead log if any, and reports
    /// them to the consensus protocol.
    pub(super) fn on_payloads(&mut self, now: Duration, runs: impl IntoIterator<Item = Run>) {
        self.take_payloads(now, runs, false);
    }

    fn take_payloads(
        &mut self,
        now: Duration,
        runs: impl IntoIterator<Item = Run>,
        are_fetched: bool,
    ) {
        let may_exceed = are_fetched && self.written.is_some();
        let bytes_max = if may_exceed { FETCHED_BYTES_MAX } else { HELD_BYTES_MAX };
        let mut news = Vec::new();
        // Once this member is in the group, its file begins with all messages that are here.
        let is_inside = self.member.protocol().is_inside();
        let mut written = self.written.as_mut().filter(|_| is_inside);
        for run in runs {
            let left =
                if written.is_some() { Some(run) } else { self.payloads.take_next(run, &mut news) };
            let Some(Run { sender, first, messages }) = left else { continue };
            for (bytes, number) in messages.into_iter().zip(first..=u64::MAX) {
                let is_new =
                    self.payloads.take(sender, number, bytes.clone(), bytes_max, &mut news);
                if let Some(written) = written.as_mut().filter(|_| is_new) {
                    written.message(sender, number, &bytes);
                }
            }
        }
        self.handle_inputs(now, news);
        self.process_outputs(now);
    }

    fn handle_inputs(&mut self, now: Duration, inputs: impl IntoIterator<Item = Input>) {
        for input in inputs {
            // Refusals are part of the protocol.
            let _ = self.member.handle(now, input);
        }
    }

    /// Informs the consensus protocol whether the access rules bar `member` from being a voting
    /// replica. Does nothing without rules.
    pub(super) fn set_rights(&mut self, now: Duration, member: MemberId, right: Option<Right>) {
        self.handle_inputs(now, right.map(|right| Input::Barred(member, !right.keeps)));
    }

    /// Verifies a control message and routes it to consensus, payload repair, snapshot transfer or
    /// reads, subject to the sender's permissions. Invalid messages are ignored.
    pub(super) fn on_control(
        &mut self,
        now: Duration,
        from: MemberIncarnation,
        right: Option<Right>,
        bytes: Bytes,
    ) {
        self.set_rights(now, from.member, right);
        match ControlMessage::read(self.topic, from.member, bytes) {
            Some(ControlMessage::Protocol(_, message, _))
                if matches!(
                    message.body,
                    Body::Claim(VoteRequest { intent: Intent::Recover, .. })
                ) && right.is_some_and(|right| !right.recovers) => {}
            // A member that was restored is in the group by its former incarnation.
            Some(ControlMessage::Protocol(author, message, signature))
                if author.member == from.member && author.incarnation <= from.incarnation =>
            {
                self.input(now, Input::Message { from: author, message, signature });
            }
            Some(ControlMessage::Lacks(sender, packets)) => {
                self.respond(now, from, sender, packets);
            }
            Some(ControlMessage::Payload(sender, number, bytes)) => {
                self.responses.on_arrived((sender, number));
                let next = sent_by(self.member.protocol().latest(), sender).map(|it| it.next);
                let is_member = || sent_by(self.member.protocol().latest(), from).is_some();
                let may_resend = sender == from || self.gate.is_some() && is_member();
                let is_resent = may_resend && next.is_some_and(|next| next <= number);
                let is_fetched = self.accepts(from, sender, number);
                if is_fetched || is_resent {
                    let run = Run { sender, first: number, messages: vec![bytes] };
                    self.take_payloads(now, [run], is_fetched);
                }
            }
            Some(ControlMessage::End(sender, packets)) => {
                self.responses.on_arrived((sender, packets.from));
                self.on_end(now, from, sender, packets);
            }
            Some(ControlMessage::Wait(sender, packets, ms)) if self.is_lacking(sender, packets) => {
                let time = Duration::from_millis(ms.into());
                self.responses.on_announced(now, (sender, packets.from), time);
            }
            Some(ControlMessage::Wants(root)) => {
                self.chunks.on_wants(&self.snapshots, from.member, root);
            }
            Some(ControlMessage::State(root, part_from, part)) => {
                if let Some((at, state)) = self.chunks.on_part(now, root, part_from, &part) {
                    self.load(now, at, state);
                }
                self.send_credit(now);
            }
            Some(ControlMessage::Credit(credit)) => {
                self.chunks.on_credit(&self.snapshots, now, from.member, credit);
            }
            Some(ControlMessage::ReadRequest(round)) => {
                let response = |it| (To::One(from), ControlMessage::ReadResponse(round, it));
                self.controls.extend(self.member.protocol().read_status().map(response));
            }
            Some(ControlMessage::ReadResponse(round, status)) => {
                self.reads.on_response(from, round, status);
            }
            Some(ControlMessage::Confirm(packets, expiry)) => {
                self.confirmations.on_awaited(from, packets, expiry);
            }
            Some(ControlMessage::Protocol(..) | ControlMessage::Wait(..)) | None => (),
        }
    }

    /// Returns the payloads or snapshot that another member requested. No admission check is
    /// needed, since their ids cannot collide between groups.
    pub(super) fn serve(&self, caller: MemberId, request: Bytes) -> Option<Bytes> {
        match ControlMessage::read(self.topic, caller, request)? {
            ControlMessage::Lacks(sender, packets) => Some(self.serve_payloads(sender, packets)),
            ControlMessage::Wants(root) => self.snapshots.serve(root),
            _ => None,
        }
    }

    /// Takes the next queued request for missing payloads or a snapshot, to be sent as a remote
    /// call.
    pub(super) fn poll_fetch(&mut self) -> Option<Fetch> {
        self.fetches.pop_front()
    }

    /// Applies the payloads, snapshot or error returned by a call that `poll_fetch` requested.
    pub(super) fn on_fetched(
        &mut self,
        now: Duration,
        Fetch { to, request, .. }: &Fetch,
        result: Result<Bytes, CallError>,
    ) {
        match *request {
            ControlMessage::Lacks(sender, packets) => {
                self.on_fetched_payloads(now, *to, sender, packets, result);
            }
            ControlMessage::Wants(root) => self.on_fetched_snapshot(now, *to, root, result),
            _ => (),
        }
        self.process_outputs(now);
    }

    /// Queues a linearizable read.
    pub(super) fn read(&mut self, reader: Reader) {
        self.reads.add(reader);
    }

    /// Fires the expired timers for consensus, payload fetches, snapshot transfers and resends.
    pub(super) fn on_timeout(&mut self, now: Duration) {
        self.member.handle_timeout(now);
        if self.missing.deadline().is_some_and(|deadline| deadline <= now) {
            self.ask_next(now);
        }
        self.give_up_snapshot(now);
        self.send_credit(now);
        self.process_outputs(now);
        self.resend(now);
    }

    /// Returns the sender and sequence number of the first message to resend to the leader if the
    /// leader does not add it to the log.
    fn first_unordered(&self) -> Option<(MemberIncarnation, u64)> {
        let protocol = Some(self.member.protocol()).filter(|it| !it.is_sequencer())?;
        let own = sent_by(protocol.latest(), self.own).filter(|own| own.next < self.next);
        // In a group with a gate a dead sender may stay in the view, and can't resend its own.
        let helps = self.gate.is_some() && protocol.is_paused();
        let has_more = |it: &&ViewMember| {
            let rest = Packets { from: it.next, until: u64::MAX };
            self.payloads.some(it.sender(), rest).next().is_some()
        };
        let other = || protocol.latest().members.iter().take_while(|_| helps).find(has_more);
        own.or_else(other).map(|member| (member.sender(), member.next))
    }

    /// Resends messages that remain unordered directly to the leader. If multicast loses a sender's
    /// last messages, no later one reveals the gap: their callers hang, and members that have them
    /// consider the leader stuck and pause.
    fn resend(&mut self, now: Duration) {
        let Some(message @ (sender, from)) = self.first_unordered() else {
            self.unordered = None;
            return;
        };
        let rest = Packets { from, until: u64::MAX };
        let bytes = self.payloads.some(sender, rest).next().map_or(0, |(_, bytes)| bytes.len());
        // A large message may still be on its way, and a copy would take the link from it. So its
        // wait begins when it has left, and doubles with each copy.
        let is_large = bytes > LARGE_ANSWER_BYTES;
        let wait = RESEND_AFTER.max(self.response_timeout())
            + SLOW_BYTE_TIME * bytes.min(ANSWER_BYTES) as u32;
        let doublings = match self.unordered.filter(|(known, ..)| *known == message) {
            None => 0,
            Some((_, doublings, _)) if is_large && self.paths.is_stalled => doublings,
            Some((.., due)) if now < due => return,
            Some((_, doublings, _)) => {
                self.send_payloads(self.member.protocol().latest().opened.1, sender, rest);
                (doublings + u8::from(is_large)).min(RESEND_DOUBLINGS_MAX)
            }
        };
        self.unordered = Some((message, doublings, now + wait * (1 << doublings)));
    }

    /// The earliest deadline among the engine's timers, at which `on_timeout` must be called.
    pub(super) fn poll_timeout(&self) -> Option<Duration> {
        let (missing, snapshot) = (self.missing.deadline(), self.snapshot_deadline());
        let resend = self.unordered.map(|(.., due)| due);
        let (reads, confirmations) = (self.reads.deadline(), self.confirmations.deadline());
        [self.member.poll_timeout(), missing, resend, snapshot, reads, confirmations]
            .into_iter()
            .flatten()
            .min()
    }

    /// The next control message to send.
    pub(super) fn poll_control(&mut self) -> Option<(To, ControlMessage)> {
        self.controls.pop_front()
    }

    /// The next snapshot chunk to send, up to the given size.
    pub(super) fn poll_part(&mut self, bytes: usize) -> Option<(MemberId, ControlMessage)> {
        self.chunks.next_part(bytes)
    }

    /// Whether a snapshot chunk is waiting to be sent.
    pub(super) fn is_sending_snapshot(&self) -> bool {
        self.chunks.is_sending()
    }

    /// Takes the next pending write for the write-ahead log, unless the protocol allows deferring
    /// it.
    pub(super) fn poll_write(&mut self) -> Option<Write> {
        self.written.as_mut().filter(|_| !self.member.protocol().may_defer_records())?.poll()
    }

    /// Returns the next delivery, snapshot request or status change for the application, which must
    /// have applied the previous one.
    pub(super) fn poll_step(&mut self, now: Duration) -> Option<Step> {
        loop {
            if let Some(step) = self.steps.pop_front() {
                return Some(step);
            }
            let delivery = self.member.poll_delivery(now);
            let is_last = delivery.is_none();
            if let Some(delivery) = delivery {
                self.deliver(now, delivery);
            }
            if self.member.protocol().is_witness() {
                self.pass(now);
            }
            self.process_outputs(now);
            if is_last && self.steps.is_empty() {
                self.reads.advance(now, self.member.protocol(), &mut self.controls);
                return None;
            }
        }
    }

    /// Starts a new write-ahead log file from the application snapshot `state`, in response to a
    /// [`Step::Store`].
    pub(super) fn begin_file(&mut self, record: u64, state: &[u8]) {
        let delivered = self.member.protocol().delivered();
        let next = |sender| sent_by(delivered, sender).map_or(0, |member| member.next);
        if let Some(written) = &mut self.written {
            written.begin(record, self.position, state, self.payloads.behind(next));
        }
    }

    /// Accepts the snapshot that a [`Step::Save`] requested.
    pub(super) fn snapshot_encoded(&mut self, now: Duration, (at, made): Saved) {
        let state = made.map(|made| self.snapshots.keep(made));
        self.input(now, Input::StateMade { at, state });
    }

    /// On a witness, releases old payloads and reports membership changes, which deliveries trigger
    /// elsewhere. Dissolves the group if only witnesses remain.
    fn pass(&mut self, now: Duration) {
        let protocol = self.member.protocol();
        let roster = protocol.delivered();
        let is_deserted = roster.members.iter().all(|member| member.is_lent);
        if is_deserted || (self.has_rival && protocol.is_paused()) {
            return self.handle_inputs(now, [Input::Dissolve]);
        }
        if roster.at == self.passed.at {
            return;
        }
        let before = std::mem::replace(&mut self.passed, roster.clone());
        for member in &roster.members {
            let from = sent_by(&before, member.sender()).map_or(0, |it| it.next);
            if from < member.next {
                let packets = Packets { from, until: member.next };
                self.payloads.deliver(roster.at.index, member.sender(), packets);
            }
        }
        self.payloads.release(protocol.oldest());
        if before.view != roster.view {
            let view = View::of(roster);
            self.change_view(&view);
        }
    }

    /// Queues a membership change for the application, and discards the payloads of members that
    /// have left.
    fn change_view(&mut self, view: &View) {
        let protocol = self.member.protocol();
        let (own, latest, delivered) = (self.own, protocol.latest(), protocol.delivered());
        let is_here = |sender| {
            let has_it = |roster| sent_by(roster, sender).is_some();
            sender == own || has_it(latest) || has_it(delivered)
        };
        let is_gone = |sender| delivered.former.iter().any(|(member, _)| *member == sender);
        // A sender may rejoin and leave again in the views between the two, as in a replayed log.
        if delivered.view == latest.view {
            self.payloads.forget(is_here, is_gone);
        }
        let id = |it: &ViewMember| core_id(it.life);
        self.steps.push_back(Step::View(
            OrderedView {
                position: self.position,
                number: view.number,
                members: view.members.iter().map(id).collect(),
                keepers: view.keepers.iter().copied().map(core_id).collect(),
            },
            view.generation,
        ));
    }

    fn deliver(&mut self, now: Duration, delivery: LogEvent) {
        let own = self.own;
        match delivery {
            LogEvent::Run { at, sender, packets } => {
                let messages = if self.is_asked() {
                    self.payloads.deliver(at, sender, packets)
                } else {
                    self.payloads.remove(sender, packets)
                };
                if messages.len() as u64 != packets.until - packets.from {
                    // The others continue with messages that are not here.
                    self.handle_inputs(now, [Input::Overrun]);
                    return;
                }
                let (after, own) = (self.position, (sender == own).then_some(packets.from));
                self.position = messages.iter().fold(after, |position, _| position.next());
                self.steps.push_back(Step::Messages { after, from: sender, own, messages });
                self.payloads.release(self.member.protocol().oldest());
            }
            LogEvent::Skip { sender, packets, .. } => {
                self.payloads.remove(sender, packets);
                if sender == own {
                    self.steps.push_back(Step::LeftOut(packets));
                }
            }
            LogEvent::View(view) => {
                self.position = self.position.in_generation(view.generation.number);
                self.change_view(&view);
            }
            LogEvent::StateWanted { at } => self.steps.push_back(Step::Save(at, self.position)),
        }
    }

    /// Drains the consensus protocol's outputs: queues its outgoing messages and log records, and
    /// acts on its notifications.
    fn process_outputs(&mut self, now: Duration) {
        loop {
            while let Some((to, message)) = self.member.poll_message() {
                let own = self.member.protocol().own();
                let control = ControlMessage::of(self.topic, own, message, &self.signer);
                self.controls.push_back((to, control));
            }
            while let Some(record) = self.member.poll_record() {
                let begins = self.written.as_mut().and_then(|written| written.record(&record));
                self.steps.extend(begins.map(Step::Store));
            }
            let Some(notice) = self.member.poll_notice() else { return };
            self.on_notice(now, notice);
        }
    }

    fn on_notice(&mut self, now: Duration, notice: Notice) {
        match notice {
            Notice::Paused => self.steps.push_back(Step::Paused(true)),
            Notice::Resumed => {
                self.has_rival = false;
                self.steps.push_back(Step::Paused(false));
            }
            Notice::Following(members) => {
                let mut news = Vec::new();
                for (member, next) in members {
                    self.payloads.report_held(member, next, &mut news);
                }
                self.handle_inputs(now, news);
            }
            Notice::PacketsWanted { sender, packets } => self.want_payloads(now, sender, packets),
            Notice::StateOffered { at, state, provider } => {
                self.want_snapshot(now, at, state, provider);
            }
            Notice::Out => {
                (self.passed, self.has_rival) = (Roster::default(), false);
                self.steps.push_back(Step::Out);
            }
            Notice::OtherFounders { theirs } => self.steps.push_back(Step::OtherFounders(theirs)),
            Notice::Rival { generation, .. } => {
                self.has_rival = true;
                if self.member.protocol().latest().generation.yields_to(generation) {
                    match &self.gate {
                        Some(gate) => gate.on_outranked(generation),
                        None => self.handle_inputs(now, [Input::Dissolve]),
                    }
                }
            }
            // Only members that may publish on the group's topics get here.
            Notice::Estranged { from } => self.handle_inputs(now, [Input::Trust(from)]),
            Notice::Survivors { lives: survivors, members, is_complete } => {
                let left = survivors.into_iter().map(core_id).collect();
                self.steps.push_back(Step::Survivors(Survivors { left, members, is_complete }));
            }
            Notice::Unanswered => (),
        }
    }
}

/// The members that retain delivered messages for others: the voting replicas, and the
/// longest-standing members, which are likeliest to replace them.
fn holders(roster: &Roster) -> impl Iterator<Item = &ViewMember> {
    let members = roster.members.iter().enumerate();
    members.filter(|(index, it)| it.is_keeper || *index < HOLDERS).map(|(_, member)| member)
}

/// Finds the roster member whose messages carry the id and incarnation `sender`.
fn sent_by(roster: &Roster, sender: MemberIncarnation) -> Option<&ViewMember> {
    roster.members.iter().find(|member| member.sender() == sender)
}

#[cfg(test)]
mod tests {
    use spinglass_order::Record;

    use super::super::wal_format::read;
    use super::*;

    fn founder(seed: u8, file: Option<Content>) -> Engine {
        let signer = Arc::new(SigningKey::from_seed([seed; 32]));
        let key = signer.public_key();
        let id = spinglass_crypto::hash(spinglass_core::crypto::Domain::Member, &key.0);
        let own = MemberIncarnation { member: MemberId(id.0), ..MemberIncarnation::default() };
        let mut engine = Engine::new(
            own,
            [0; 8],
            Settings::lan(),
            signer,
            seed.into(),
            Counters::default(),
            file,
        );
        engine.join(Duration::ZERO, Join { founders: 2, ..Join::default() });
        engine
    }

    fn controls(engine: &mut Engine) -> Vec<ControlMessage> {
        std::iter::from_fn(|| engine.poll_control()).map(|(_, control)| control).collect()
    }

    /// Returns two engines that created a group and were then partitioned from each other, and the
    /// current time.
    fn cut_pair() -> ([Engine; 2], Duration) {
        let (mut pair, mut now) = ([founder(1, None), founder(2, None)], Duration::ZERO);
        for tick in 0..1_500 {
            now += Duration::from_millis(10);
            for at in 0..2 {
                pair[at].on_timeout(now);
                while pair[at].poll_step(now).is_some() {}
                for control in controls(&mut pair[at]).into_iter().filter(|_| tick < 500) {
                    pair[1 - at].on_control(now, pair[at].own, None, control.encode());
                }
            }
        }
        (pair, now)
    }

    #[test]
    fn a_member_whose_leave_did_not_commit_rejoins_with_a_higher_attempt_number() {
        let ([mut leaver, other], now) = cut_pair();
        leaver.input(now, Input::Leave);
        let listed = other.member().protocol().latest().member(leaver.own).unwrap();
        assert!(leaver.end().join_attempts > listed.attempt);
    }

    /// Voters must check the permission to recover, since the requester may be a modified program
    /// that skips its own check.
    #[test]
    fn a_quorum_recovery_vote_is_granted_only_to_a_member_with_recovery_permission() {
        let (mut pair, now) = cut_pair();
        let [asker, asked] = &mut pair;
        assert!(asker.input(now, Input::Recall));
        let claim = controls(asker).pop().unwrap().encode();
        let is_vote = |control: &ControlMessage| match control {
            ControlMessage::Protocol(_, message, _) => matches!(message.body, Body::Grant(_)),
            _ => false,
        };
        for recovers in [false, true] {
            asked.on_control(now, asker.own, Some(Right { keeps: true, recovers }), claim.clone());
            assert_eq!(controls(asked).iter().any(is_vote), recovers);
        }
    }

    /// Drains the engine's application steps, and acknowledges each pending log write as durable.
    /// Returns the number of those syncs.
    fn sync(engine: &mut Engine, now: Duration) -> usize {
        while let Some(step) = engine.poll_step(now) {
            if let Step::Store(record) = step {
                engine.begin_file(record, &[]);
            }
        }
        let store = || {
            let (Write::Append(_, last) | Write::Replace(_, last)) = engine.poll_write()?;
            Some(engine.input(now, Input::Stored(last)))
        };
        std::iter::from_fn(store).count()
    }

    fn forward(from: &mut Engine, to: &mut Engine, now: Duration) {
        sync(from, now);
        for control in controls(from) {
            to.on_control(now, from.own, None, control.encode());
        }
    }

    #[test]
    fn a_log_entry_that_arrives_before_its_payload_needs_only_one_disk_sync() {
        let mut pair = [1, 2].map(|seed| founder(seed, read(&Bytes::new()).ok()));
        let mut now = Duration::ZERO;
        for _ in 0..1_000 {
            now += Duration::from_millis(5);
            pair.reverse();
            let [one, other] = &mut pair;
            one.on_timeout(now);
            forward(one, other, now);
        }
        pair.sort_by_key(|engine| engine.member().protocol().is_sequencer());
        let [follower, leader] = &mut pair;
        let (first, messages) = (leader.number(), vec![Bytes::from("write")]);
        leader.sent(now, vec![(first, messages.clone())]);
        forward(leader, follower, now);
        assert_eq!(sync(follower, now), 0);
        follower.on_payloads(now, [Run { sender: leader.own, first, messages }]);
        assert_eq!(sync(follower, now), 1);
        forward(follower, leader, now);
        assert!(matches!(leader.poll_step(now), Some(Step::Messages { .. })));
    }

    #[test]
    fn a_large_response_is_not_requested_again_while_it_is_on_its_way() {
        let ([mut asker, mut holder], now) = cut_pair();
        let (sender, packets) = (holder.own, Packets { from: 0, until: 1 });
        holder.sent(now, vec![(0, vec![Bytes::from(vec![7; 1_000_000])])]);
        let is_request = |it: &ControlMessage| matches!(it, ControlMessage::Lacks(..));
        let is_payload = |it: &ControlMessage| matches!(it, ControlMessage::Payload(..));
        asker.on_notice(now, Notice::PacketsWanted { sender, packets });
        let refuse_calls = |engine: &mut Engine, now| {
            while let Some(fetch) = engine.poll_fetch() {
                engine.on_fetched(now, &fetch, Err(CallError::Unavailable));
            }
        };
        refuse_calls(&mut asker, now);
        let request = controls(&mut asker).into_iter().find(is_request).unwrap().encode();
        controls(&mut holder);
        holder.on_control(now, asker.own, None, request);
        for control in controls(&mut holder).into_iter().take_while(|it| !is_payload(it)) {
            asker.on_control(now, sender, None, control.encode());
        }
        for (seconds, is_repeated) in [(5, false), (9, true)] {
            let now = now + Duration::from_secs(seconds);
            asker.on_timeout(now);
            refuse_calls(&mut asker, now);
            assert_eq!(controls(&mut asker).iter().any(is_request), is_repeated);
        }
    }

    #[test]
    fn missing_payloads_are_fetched_by_one_call_however_long_it_takes() {
        let ([mut asker, mut holder], now) = cut_pair();
        let (sender, packets) = (holder.own, Packets { from: 0, until: 3 });
        holder.sent(now, vec![(0, vec![Bytes::from(vec![7; 400_000]); 3])]);
        asker.on_notice(now, Notice::PacketsWanted { sender, packets });
        for (seconds, first_missing) in [(60, 2), (120, 3)] {
            let (fetch, now) = (asker.poll_fetch().unwrap(), now + Duration::from_secs(seconds));
            asker.on_timeout(now);
            assert!(asker.poll_fetch().is_none());
            let answer = holder.serve(asker.own.member, fetch.request.encode()).unwrap();
            asker.on_fetched(now, &fetch, Ok(answer));
            assert_eq!(asker.payloads.first_missing(sender, packets), first_missing);
        }
        assert!(asker.poll_fetch().is_none());
    }

    #[test]
    fn a_fetch_requests_only_the_lost_payload_and_not_those_still_arriving() {
        let ([mut asker, holder], now) = cut_pair();
        let sender = holder.own;
        asker.paths.arriving = vec![core_id(sender)];
        asker.on_payloads(now, [Run { sender, first: 1, messages: vec![Bytes::from("later")] }]);
        let packets = Packets { from: 0, until: 30 };
        asker.on_notice(now, Notice::PacketsWanted { sender, packets });
        let request = asker.poll_fetch().unwrap().request;
        assert!(matches!(request, ControlMessage::Lacks(_, Packets { from: 0, until: 1 })));
    }

    /// A node that has not joined yet must not buffer payloads for its write-ahead log, since its
    /// join may take long to commit.
    #[test]
    fn a_member_that_has_not_joined_buffers_no_payloads_for_its_write_ahead_log() {
        let signer = Arc::new(SigningKey::from_seed([1; 32]));
        let (own, file) = (MemberIncarnation::default(), read(&Bytes::new()).unwrap());
        let mut engine =
            Engine::new(own, [0; 8], Settings::lan(), signer, 1, Counters::default(), Some(file));
        let sender =
            MemberIncarnation { member: MemberId([2; 16]), ..MemberIncarnation::default() };
        let messages = vec![Bytes::from(vec![7; 1000])];
        engine.on_payloads(Duration::ZERO, [Run { sender, first: 0, messages }]);
        let written = engine.written.as_mut().unwrap();
        written.record(&Record { number: 1, bytes: vec![9], state: None });
        let Some(Write::Append(bytes, 1)) = written.poll() else { panic!("there is a record") };
        assert!(bytes.len() < 100, "{}", bytes.len());
    }
}
