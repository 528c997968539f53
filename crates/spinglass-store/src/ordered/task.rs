//! The task of an ordered group: it carries control messages between the engine and the group's
//! topics, and steps to the application.

use std::collections::{BTreeMap, VecDeque};
use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::internal::as_heartbeat;
use spinglass_core::{Draft, MemberId, Message};
use spinglass_order::message::{Body, Join, To};
use spinglass_order::placement::Profile;
use spinglass_order::{Incarnation, Input, MemberIncarnation, Packets};
use tokio::sync::{mpsc, oneshot, watch};

use super::addressees::Addressees;
use super::application::{Answer, Application, OrderedView};
use super::builder::is_wide;
use super::calls::Calls;
use super::consumers::Consumers;
use super::control::ControlMessage;
use super::deadline::{Deadline, Validity};
use super::departure::Departure;
use super::engine::{Engine, Step};
use super::gate::Progress;
use super::outgoing::{Outgoing, OwnBatch, StoreMessages};
use super::over_topics::{self, LARGE_ANSWER_BYTES, SnapshotPacing};
use super::pending::PendingCalls;
use super::position::Position;
use super::readers::OrderedEvents;
use super::reads::Reader;
use super::rights::{self, Rights};
use super::round_trips::RoundTripMeter;
use super::sequence::{self, Numbers};
use super::snapshot_transfer::core_id;
use super::snapshot_writer::{Saved, SnapshotWriter};
use super::wal_writer::WalWriter;
use super::{OrderedError, OrderedStatus, Registry};
use spinglass_node::delivery::counter_header::{count_of, with_count};
use spinglass_node::delivery::event::Event;
use spinglass_node::delivery::subscription::Subscription;
use spinglass_node::env::{self, Instant, Sleep};
use spinglass_node::pubsub::topic::TopicHandle;

/// How long the first delivery waits for a state machine or a reader.
const ATTACH_TIME: Duration = Duration::from_secs(1);

/// The name of the header in which the leader of a group with a gate sends the time of its clock.
const CLOCK: &str = "order.clock";

/// The outcome of a publish: the committed message's position and the state machine's result, or an
/// error.
pub(super) type Committed = Result<(Position, Option<Answer>), OrderedError>;

/// A request from an `Ordered` handle to its group's task.
pub(super) enum Command {
    /// Publishes a message to the ordered group, and replies once it commits or fails. A group with
    /// a gate does not confirm it after the deadline.
    Publish(Bytes, Option<Deadline>, oneshot::Sender<Committed>),
    /// Performs a read barrier: confirms that the local state machine is up to date, without
    /// appending a log entry.
    Read(Reader),
    /// Attaches this state machine unless one is already attached, and replies whether it did.
    Attach(Box<dyn Application>, oneshot::Sender<bool>),
    /// Creates a subscription to the group's future messages and membership changes.
    Subscribe(oneshot::Sender<OrderedEvents>),
    /// Sets the member profiles used to choose voting replicas, and replies with their log
    /// replication progress.
    Place(BTreeMap<spinglass_order::MemberId, Profile>, oneshot::Sender<Progress>),
    /// Asks which members survive a lost quorum, without changing anything. Starts a new survey if
    /// `is_new`, or else repeats the current one.
    Survey { is_new: bool, answer: oneshot::Sender<Result<(), OrderedError>> },
    /// Asks the surviving members to vote for recovering the group from a lost quorum.
    Recall(oneshot::Sender<Result<(), OrderedError>>),
    /// Re-creates the group from the surviving members after a lost quorum.
    Recover(oneshot::Sender<Result<(), OrderedError>>),
    /// Leaves the group even if handles to it still exist. A member with a write-ahead log only
    /// stops, and stays in the membership.
    Leave,
    /// Leaves the membership even if this member has a write-ahead log. A group's last member only
    /// stops, and stays listed.
    Resign,
    /// Stops the ordered group's task immediately, as if the process had crashed.
    Stop,
    /// Applies all log entries to the state machine, even uncommitted ones, and then stops the
    /// group's task.
    Salvage,
}

/// The group task's ends of the command and status channels that connect it to its `Ordered`
/// handles.
pub(super) struct Channels {
    pub(super) commands: mpsc::Receiver<Command>,
    /// The channel for urgent commands, which bypass the published messages that queue up while the
    /// group is paused.
    pub(super) urgent: mpsc::Receiver<Command>,
    pub(super) status: watch::Sender<OrderedStatus>,
}

/// The topics of an ordered group.
pub(super) struct Topics {
    pub(super) group: TopicHandle,
    pub(super) log: TopicHandle,
    /// To the payload, to the log, and to this member's own control topic.
    pub(super) subscriptions: [Subscription; 3],
}

/// The role and parameters with which a node joins or creates an ordered group.
#[derive(Debug, Clone, Copy)]
pub(super) struct JoinOptions {
    pub(super) join: Join,
    /// Whether to join the ordered group as a non-voting learner.
    pub(super) is_learner: bool,
    /// Whether a sole founding member creates the group immediately, without first waiting for an
    /// existing group to answer.
    pub(super) founds_now: bool,
}

/// A subscription to one of an ordered group's topics, with the events received but not yet
/// processed.
#[derive(Debug)]
struct ControlTopic {
    subscription: Subscription,
    events: VecDeque<Event>,
}

impl ControlTopic {
    /// Moves the subscription's pending events into the buffer. Returns whether there are any, or
    /// the subscription has closed.
    fn poll(&mut self, cx: &mut Context<'_>) -> bool {
        self.subscription.poll_batch(&mut self.events, cx).is_ready()
    }
}

/// The event loop of a member of an ordered group.
pub(super) struct Task {
    engine: Engine,
    options: JoinOptions,
    rights: Rights,
    meter: RoundTripMeter,
    start: Instant,
    group: TopicHandle,
    addressees: Addressees,
    calls: Calls,
    /// The subscriptions to the group's payload topic, its log topic, and this member's own control
    /// topic, in that order.
    lines: [ControlTopic; 3],
    commands: mpsc::Receiver<Command>,
    urgent: mpsc::Receiver<Command>,
    /// The commands from handles to process in the current event-loop iteration.
    called: Vec<Command>,
    status: watch::Sender<OrderedStatus>,
    consumers: Consumers,
    /// A delivery held until a state machine is attached, with its deadline. A persistent group has
    /// no deadline, since it must not lose its state.
    held: Option<(Step, Option<Duration>)>,
    disk: Option<WalWriter>,
    /// The number of the latest log record that became durable since the last event-loop iteration.
    stored: Option<u64>,
    saving: SnapshotWriter,
    /// A snapshot that a background thread finished serializing since the last event-loop
    /// iteration.
    saved: Option<Saved>,
    numbers: Numbers,
    outgoing: Outgoing,
    last_heartbeat: Bytes,
    pending: PendingCalls,
    pacing: SnapshotPacing,
    /// When the next snapshot chunk may be sent.
    retry: Option<Duration>,
    alarm: Sleep,
    alarm_at: Option<Duration>,
    departure: Departure,
    is_stopped: bool,
    /// Whether this member was paused when it was removed from the group, so that `Resumed` must be
    /// reported when it rejoins.
    was_paused: bool,
    registry: Registry,
}

impl Task {
    pub(super) fn new(
        engine: Engine,
        options: JoinOptions,
        topics: Topics,
        Channels { commands, urgent, status }: Channels,
        application: Option<Box<dyn Application>>,
        registry: Registry,
        disk: Option<WalWriter>,
    ) -> Self {
        let Topics { group, log, subscriptions } = topics;
        let line = |subscription| ControlTopic { subscription, events: VecDeque::new() };
        let pending = PendingCalls::new(is_wide(engine.member().protocol().settings()));
        let calls = Calls::new(&log, core_id(engine.member().protocol().own()));
        Self {
            calls,
            engine,
            options,
            rights: Rights::default(),
            meter: RoundTripMeter::default(),
            start: Instant::now(),
            group,
            addressees: Addressees::new(&log),
            lines: subscriptions.map(line),
            commands,
            urgent,
            called: Vec::new(),
            status,
            consumers: Consumers::new(application),
            held: None,
            disk,
            stored: None,
            saving: SnapshotWriter::default(),
            saved: None,
            numbers: Numbers::default(),
            outgoing: Outgoing::default(),
            last_heartbeat: Bytes::new(),
            pending,
            pacing: SnapshotPacing::default(),
            retry: None,
            alarm: env::sleep(Duration::ZERO),
            alarm_at: None,
            departure: Departure::default(),
            is_stopped: false,
            was_paused: false,
            registry,
        }
    }

    pub(super) async fn run(mut self) {
        self.enter(Duration::ZERO);
        if self.options.founds_now {
            self.engine.found_now(Duration::ZERO);
        }
        while self.turn() {
            poll_fn(|cx| self.poll_ready(cx)).await;
            self.learn_rights().await;
            self.learn_round_trips().await;
        }
        self.status.send_modify(|status| status.is_member = false);
        if let Some(disk) = self.disk {
            disk.finish().await;
        }
        self.registry.leave(self.group.topic(), self.engine.end());
    }

    fn now(&self) -> Duration {
        self.start.elapsed()
    }

    /// Looks up the permissions of this member and of the senders of pending control messages under
    /// the access rules.
    async fn learn_rights(&mut self) {
        let [_, log, own] = &self.lines;
        let senders = log.events.iter().chain(&own.events).filter_map(sender_of);
        let own = core_id(self.engine.member().protocol().own());
        self.rights.learn(&self.group, senders.chain([own])).await;
        self.engine.set_rights(self.now(), spinglass_order::MemberId(own.0), self.rights.of(own));
    }

    async fn learn_round_trips(&mut self) {
        let (now, protocol) = (self.now(), self.engine.member().protocol());
        if let Some(reading) = self.meter.read(now, protocol, &self.group).await {
            self.engine.set_paths(reading);
        }
    }

    /// Asks to join the group, as a learner or a full member according to the join options.
    fn enter(&mut self, now: Duration) {
        if self.options.is_learner {
            self.engine.input(now, Input::Follow);
        } else {
            self.engine.join(now, self.options.join);
        }
    }

    /// Requests a learner's promotion to a member.
    fn promote(&mut self, now: Duration) {
        if std::mem::take(&mut self.options.is_learner) {
            self.enter(now);
        }
    }

    fn leaves_at(&self) -> Option<Duration> {
        self.departure.deadline(self.engine.member().protocol())
    }

    // --- waiting

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let [_, log, own] = &mut self.lines;
        let mut is_ready = log.poll(cx) | own.poll(cx) | self.calls.poll(cx);
        if !self.departure.has_begun() && self.pending.has_capacity() && !self.outgoing.is_full() {
            is_ready |= self.poll_call(cx);
        }
        if let Poll::Ready(Some(command)) = self.urgent.poll_recv(cx) {
            self.called.push(command);
            is_ready = true;
        }
        is_ready |= self.outgoing.poll_space(cx);
        if let Some(disk) = &mut self.disk
            && let Poll::Ready(stored) = disk.poll_stored(cx)
        {
            self.stored = Some(stored);
            is_ready = true;
        }
        self.saved = self.saving.poll(cx);
        is_ready = is_ready || self.saved.is_some() || self.poll_alarm(cx);
        // A turn for many messages at once costs a busy group less.
        if is_ready || !self.engine.can_wait() {
            let [payload, ..] = &mut self.lines;
            is_ready |= payload.poll(cx);
        }
        if is_ready { Poll::Ready(()) } else { Poll::Pending }
    }

    /// Queues the next command from the handles, or `Leave` once all are dropped and all messages
    /// are sent. Returns whether it queued one.
    fn poll_call(&mut self, cx: &mut Context<'_>) -> bool {
        match self.commands.poll_recv(cx) {
            Poll::Ready(Some(command)) => self.called.push(command),
            // The last messages are sent first.
            Poll::Ready(None) if !self.outgoing.is_empty() => return false,
            Poll::Ready(None) => self.called.push(Command::Leave),
            Poll::Pending => return false,
        }
        true
    }

    fn poll_alarm(&mut self, cx: &mut Context<'_>) -> bool {
        let attach = self.held.as_ref().and_then(|(_, until)| *until);
        let due = [self.engine.poll_timeout(), self.leaves_at(), self.retry, attach];
        let due = due.into_iter().flatten().min();
        let Some(due) = due else { return false };
        if due <= self.now() {
            return true;
        }
        if self.alarm_at != Some(due) {
            self.alarm_at = Some(due);
            self.alarm.reset(self.start + due);
        }
        Pin::new(&mut self.alarm).poll(cx).is_ready()
    }

    // --- a turn

    /// Runs one event-loop iteration: processes messages, commands and timers, then delivers and
    /// sends. Returns whether the task should continue.
    fn turn(&mut self) -> bool {
        let now = self.now();
        self.departure.on_turn(now, self.engine.member().protocol());
        if !self.receive(now) || self.leaves_at().is_some_and(|until| until <= now) {
            return false;
        }
        while let Some(command) = self.called.pop() {
            self.on_command(now, command);
            // Calls that arrived together share a turn.
            while self.pending.has_capacity()
                && let Ok(command) = self.commands.try_recv()
            {
                self.on_command(now, command);
            }
        }
        if self.is_stopped {
            return false;
        }
        if let Some(stored) = self.stored.take() {
            self.engine.input(now, Input::Stored(stored));
        }
        if let Some(saved) = self.saved.take() {
            self.engine.snapshot_encoded(now, saved);
        }
        self.engine.on_timeout(now);
        if self.disk.as_ref().is_some_and(WalWriter::wants_new) {
            // It is refused while this member has no state. The next turn asks again.
            self.engine.input(now, Input::Checkpoint);
        }
        let stays = self.carry_out(now);
        let is_sending = self.outgoing.is_empty() && self.engine.is_sending_snapshot();
        self.retry = is_sending.then(|| self.now() + over_topics::AGAIN_AFTER);
        self.publish_status();
        stays
    }

    /// Delivers committed messages, submits log writes, and sends queued messages. Returns `false`
    /// once this member has left.
    fn carry_out(&mut self, now: Duration) -> bool {
        loop {
            let validity = self.validity(now);
            self.engine.confirm(now, |packets| self.pending.awaited(validity, packets));
            let stays = self.deliver(now);
            if let Some(disk) = &mut self.disk {
                while let Some(write) = self.engine.poll_write() {
                    disk.write(write);
                }
            }
            let sent = self.send(now);
            if sent.is_empty() {
                return stays;
            }
            self.engine.sent(now, sent);
        }
    }

    /// Passes received payloads, control messages and call results to the consensus engine. Returns
    /// `false` if the node has stopped.
    fn receive(&mut self, now: Duration) -> bool {
        let [payload, log, own] = &mut self.lines;
        let mut payloads = Vec::new();
        for event in payload.events.drain(..) {
            match event {
                Event::Message(message) => {
                    let sender = incarnation_of(&message);
                    if let Some(header) = sequence::header_of(&message) {
                        self.engine.on_header(now, sender, header);
                    }
                    self.numbers.take(sender, message, &mut payloads);
                }
                Event::MemberDown { id, incarnation, .. } => {
                    let member = spinglass_order::MemberId(id.0);
                    let peer =
                        MemberIncarnation { member, incarnation: Incarnation(incarnation.0) };
                    self.engine.input(now, Input::Down(peer));
                }
                // The next message's number shows what is missing.
                _ => (),
            }
        }
        if !payloads.is_empty() {
            self.engine.on_payloads(now, payloads);
        }
        for event in log.events.drain(..).chain(own.events.drain(..)) {
            if let Event::Message(message) = event
                && self.engine.admit(&message)
            {
                let (from, right) =
                    (incarnation_of(&message), self.rights.of(message.stream.sender));
                let clock = count_of(&message, CLOCK);
                self.engine.on_control(now, (from, right), message.payload);
                if let Some(clock) = clock {
                    self.engine.on_clock(now, from.member, clock);
                }
            }
        }
        self.calls.receive(&mut self.engine, now);
        self.lines.iter().all(|line| !line.subscription.is_closed())
    }

    fn on_command(&mut self, now: Duration, command: Command) {
        match command {
            Command::Publish(bytes, deadline, answer) => {
                self.read_only();
                self.promote(now);
                let number = self.engine.number();
                self.pending.add(now, deadline, number, bytes.len(), answer);
                self.outgoing.payload(number, bytes);
            }
            Command::Read(reader) => self.engine.read(reader),
            Command::Attach(application, answer) => {
                let _ = answer.send(self.consumers.attach(application));
            }
            Command::Subscribe(answer) => {
                self.read_only();
                let _ = answer.send(self.consumers.subscribe());
            }
            Command::Place(profiles, answer) => drop(answer.send(self.engine.place(now, profiles))),
            Command::Survey { is_new, answer } => self.recover(answer, |it| it.survey(now, is_new)),
            Command::Recall(answer) => self.recover(answer, |it| it.input(now, Input::Recall)),
            Command::Recover(answer) => self.recover(answer, |it| it.input(now, Input::Recover)),
            // A member with a file resumes from there at its next start.
            Command::Leave if self.disk.is_some() => self.is_stopped = true,
            Command::Resign if self.engine.member().protocol().latest().members.len() <= 1 => {
                self.is_stopped = true;
            }
            Command::Leave | Command::Resign => {
                if self.departure.begin(now) {
                    self.engine.input(now, Input::Leave);
                }
            }
            Command::Stop => self.is_stopped = true,
            Command::Salvage => {
                self.pending.refuse(Packets { from: 0, until: u64::MAX }, &OrderedError::Unknown);
                self.engine.salvage();
                self.deliver(now);
                self.is_stopped = true;
            }
        }
    }

    /// Runs one `step` of quorum recovery if the access rules allow it, and sends the outcome to
    /// `answer`. `step` returns whether the quorum was lost.
    fn recover(
        &mut self,
        answer: oneshot::Sender<Result<(), OrderedError>>,
        step: impl FnOnce(&mut Engine) -> bool,
    ) {
        let step = |()| step(&mut self.engine).then_some(()).ok_or(OrderedError::NotLost);
        let _ = answer.send(rights::may_recover(&self.group).and_then(step));
    }

    /// Installs a no-op state machine if none has been attached, so that delivery can proceed.
    fn read_only(&mut self) {
        self.consumers.settle(self.disk.is_some());
    }

    /// Passes all pending messages, snapshots and membership changes to the application. Returns
    /// `false` once this member has left.
    fn deliver(&mut self, now: Duration) -> bool {
        loop {
            let held = self.held.take();
            let until = self.disk.is_none().then(|| now + ATTACH_TIME);
            let next = || Some((self.engine.poll_step(now)?, until));
            let Some((step, until)) = held.or_else(next) else {
                // A snapshot has replaced these messages, so their individual outcomes are unknown.
                // It may arrive before the log entry that lists them.
                let passed = Packets { from: 0, until: self.engine.ordered() };
                self.pending.refuse(passed, &OrderedError::Unknown);
                return true;
            };
            let needs_one = matches!(
                step,
                Step::Messages { .. } | Step::Save(..) | Step::Store(_) | Step::Load(..)
            );
            if needs_one && self.consumers.awaits_application() {
                if until.is_none_or(|until| now < until) {
                    self.held = Some((step, until));
                    let join = |status: &mut OrderedStatus| {
                        !std::mem::replace(&mut status.is_member, true)
                    };
                    self.status.send_if_modified(join);
                    return true;
                }
                self.consumers.stop_waiting();
            }
            if !self.take_step(now, step) {
                return false;
            }
        }
    }

    fn take_step(&mut self, now: Duration, step: Step) -> bool {
        match step {
            Step::Messages { after, from, own, messages } => {
                self.consumers.on_messages(after, core_id(from), own, messages, &mut self.pending);
            }
            Step::LeftOut(packets) => self.pending.refuse(packets, &OrderedError::LeftOut),
            Step::View(view, generation) => {
                self.addressees.retain(&view.members);
                let former = self.status.borrow().generation;
                let is_other_group = former.number == generation.number && former != generation;
                self.consumers.on_view(view, is_other_group, |view| {
                    self.status.send_modify(|status| {
                        (status.is_member, status.view) = (true, view.clone());
                        (status.survivors, status.generation) = (None, generation);
                    });
                });
                // A member that returns begins again: nothing else ends its pause.
                if std::mem::take(&mut self.was_paused) {
                    return self.take_step(now, Step::Paused(false));
                }
            }
            Step::Save(at, position) => {
                if let Some(saved) = self.saving.begin(at, position, self.consumers.application()) {
                    self.engine.snapshot_encoded(now, saved);
                }
            }
            Step::Store(record) => {
                let state = self.consumers.application().save();
                self.engine.begin_file(record, &state);
            }
            Step::Load(position, state) => {
                if !self.consumers.on_snapshot(position, &state) {
                    tracing::warn!("invalid snapshot of an ordered group: fetching another");
                    self.engine.input(now, Input::Overrun);
                }
            }
            Step::Paused(is_paused) => {
                let publish = || self.status.send_modify(|status| status.is_paused = is_paused);
                self.consumers.on_paused(is_paused, publish);
            }
            Step::Survivors(survivors) => {
                self.status.send_modify(|status| status.survivors = Some(survivors));
            }
            Step::OtherFounders(theirs) => {
                self.status.send_modify(|status| status.other_founders = Some(theirs));
            }
            Step::Out => {
                let all = Packets { from: 0, until: u64::MAX };
                self.pending.refuse(all, &OrderedError::Unknown);
                if self.departure.has_begun() {
                    return false;
                }
                self.status.send_modify(|status| {
                    (status.is_member, status.view) = (false, OrderedView::default());
                    self.was_paused = status.is_paused;
                });
                // The group may live on without this member.
                self.options.join.founders = 0;
                self.enter(now);
            }
        }
        true
    }

    // --- sending

    /// Sends pending fetches, control messages, snapshot chunks and payloads as queue space allows.
    /// Returns the application messages that were sent.
    fn send(&mut self, now: Duration) -> Vec<OwnBatch> {
        self.calls.send(&mut self.engine);
        // Large payloads are not urgent: heartbeats and votes would wait behind them. A large
        // response lies between its announcement and its end.
        let mut is_large = false;
        while let Some((to, control)) = self.engine.poll_control() {
            let is_bulk = match &control {
                ControlMessage::Payload(.., bytes) => is_large || bytes.len() > LARGE_ANSWER_BYTES,
                _ => is_large,
            };
            let draft = self.draft(&control);
            let draft = self.mark_heartbeat(&control, draft);
            match to {
                To::All => self.outgoing.control(self.addressees.all(), draft),
                To::One(peer) if is_bulk => {
                    let group = self.addressees.one(core_id(peer)).clone();
                    self.outgoing.part(&group, draft);
                }
                To::One(peer) => {
                    let group = self.addressees.one(core_id(peer)).for_all();
                    self.outgoing.control(&group, draft);
                }
            }
            is_large = match control {
                ControlMessage::Wait(..) => true,
                ControlMessage::Payload(..) => is_large,
                _ => false,
            };
        }
        if self.outgoing.is_empty()
            && self.engine.is_sending_snapshot()
            && let Some(bytes) = self.pacing.next(now, self.group.shared().inbox.load())
            && let Some((to, part)) = self.engine.poll_part(bytes)
        {
            // Snapshots are large, and not urgent.
            let group = self.addressees.one(MemberId(to.0)).clone();
            self.outgoing.part(&group, self.draft(&part));
        }
        let expiry = self.engine.header_expiry(now);
        let validity = self.validity(now);
        let withdraw = &mut |number| self.pending.withdraw(validity, number);
        let store = self.engine.gate().is_some().then_some(StoreMessages { expiry, withdraw });
        self.outgoing.send(&self.group, store)
    }

    fn validity(&self, now: Duration) -> Validity {
        let from = self.start + now;
        Validity { from, until: from + self.engine.confirmation_lifetime() }
    }

    /// Marks an `Append` or an acknowledgment that repeats the last one of an idle group.
    fn mark_heartbeat(&mut self, control: &ControlMessage, draft: Draft) -> Draft {
        let protocol = self.engine.member().protocol();
        let is_heartbeat = matches!(control, ControlMessage::Protocol(_, message, _)
                if matches!(message.body, Body::Append(_) | Body::Held(_)))
            && protocol.latest().at.index == protocol.committed()
            && std::mem::replace(&mut self.last_heartbeat, draft.payload.clone()) == draft.payload;
        if is_heartbeat { as_heartbeat(draft) } else { draft }
    }

    fn draft(&self, message: &ControlMessage) -> Draft {
        let draft = message.encode().into();
        let Some(gate) = self.engine.gate() else { return draft };
        let draft = gate.stamp(draft);
        match self.engine.clock(self.now()) {
            Some(clock) => with_count(draft, CLOCK, clock),
            None => draft,
        }
    }

    fn publish_status(&self) {
        let protocol = self.engine.member().protocol();
        let sequencer = core_id(protocol.latest().opened.1);
        if let Some(gate) = self.engine.gate().filter(|_| protocol.is_inside()) {
            gate.measurements().observe_term(protocol.latest().opened.0);
        }
        let lag = protocol.committed().since(protocol.delivered().at.index);
        let now = (sequencer, lag, protocol.is_returning(), protocol.is_learner());
        self.status.send_if_modified(|status| {
            // Each message changes the position, so nobody is woken by that alone.
            status.position = self.consumers.position();
            status.voters.clear();
            status.voters.extend(protocol.latest().keepers().map(|it| core_id(it.life)));
            let known = (status.sequencer, status.lag, status.is_returning, status.is_follower);
            (status.sequencer, status.lag, status.is_returning, status.is_follower) = now;
            known != now
        });
    }
}

fn sender_of(event: &Event) -> Option<MemberId> {
    let Event::Message(message) = event else { return None };
    Some(message.stream.sender)
}

/// The incarnation of a message's sender.
fn incarnation_of(message: &Message) -> MemberIncarnation {
    let stream = &message.stream;
    let member = spinglass_order::MemberId(stream.sender.0);
    MemberIncarnation { member, incarnation: Incarnation(stream.incarnation.0) }
}
