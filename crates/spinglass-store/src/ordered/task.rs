//! The task of an ordered group: it carries control messages between the engine and the group's
//! topics, and steps to the application.

use std::future::poll_fn;
use std::task::{Context, Poll};
use std::time::Duration;

use spinglass_order::message::Join;
use spinglass_order::{Input, Packets};
use tokio::sync::{oneshot, watch};

use super::application::{Application, OrderedView};
use super::builder::is_wide;
use super::calls::Calls;
use super::commands::{Command, Commands};
use super::consumers::Consumers;
use super::deadline::Validity;
use super::departure::Departure;
use super::engine::{Engine, Step};
use super::incoming::Incoming;
use super::outgoing::{OwnBatch, StoreMessages};
use super::pending::PendingCalls;
use super::rights::{self, Rights};
use super::round_trips::RoundTripMeter;
use super::snapshot_transfer::core_id;
use super::storage::Storage;
use super::transmitter::Transmitter;
use super::wal_writer::WalWriter;
use super::{OrderedError, OrderedStatus, Registry};
use spinglass_node::delivery::subscription::Subscription;
use spinglass_node::env::{Instant, WakeTimer};
use spinglass_node::pubsub::topic::TopicHandle;

/// How long the first delivery waits for a state machine or a reader.
const ATTACH_TIME: Duration = Duration::from_secs(1);

/// The task's ends of the channels that connect it to its `Ordered` handles.
pub(super) struct Channels {
    pub(super) commands: Commands,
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

/// The event loop of a member of an ordered group.
pub(super) struct Task {
    engine: Engine,
    options: JoinOptions,
    rights: Rights,
    meter: RoundTripMeter,
    start: Instant,
    transmitter: Transmitter,
    calls: Calls,
    incoming: Incoming,
    commands: Commands,
    status: watch::Sender<OrderedStatus>,
    consumers: Consumers,
    /// A delivery held until a state machine is attached, with its deadline. A persistent group has
    /// no deadline, since it must not lose its state.
    held: Option<(Step, Option<Duration>)>,
    storage: Storage,
    pending: PendingCalls,
    timer: WakeTimer,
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
        Channels { commands, status }: Channels,
        application: Option<Box<dyn Application>>,
        registry: Registry,
        disk: Option<WalWriter>,
    ) -> Self {
        let Topics { group, log, subscriptions } = topics;
        let pending = PendingCalls::new(is_wide(engine.member().protocol().settings()));
        let calls = Calls::new(&log, core_id(engine.member().protocol().own()));
        Self {
            calls,
            engine,
            options,
            rights: Rights::default(),
            meter: RoundTripMeter::default(),
            start: Instant::now(),
            transmitter: Transmitter::new(group, &log),
            incoming: Incoming::new(subscriptions),
            commands,
            status,
            consumers: Consumers::new(application),
            held: None,
            storage: Storage::new(disk),
            pending,
            timer: WakeTimer::default(),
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
        self.storage.finish().await;
        self.registry.leave(self.transmitter.group().topic(), self.engine.end());
    }

    fn now(&self) -> Duration {
        self.start.elapsed()
    }

    /// Looks up the permissions of this member and of the senders of pending control messages under
    /// the access rules.
    async fn learn_rights(&mut self) {
        let own = core_id(self.engine.member().protocol().own());
        self.rights.learn(self.transmitter.group(), self.incoming.senders().chain([own])).await;
        self.engine.set_rights(self.now(), spinglass_order::MemberId(own.0), self.rights.of(own));
    }

    async fn learn_round_trips(&mut self) {
        let (now, protocol) = (self.now(), self.engine.member().protocol());
        if let Some(reading) = self.meter.read(now, protocol, self.transmitter.group()).await {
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
        let mut is_ready = self.incoming.poll_control(cx) | self.calls.poll(cx);
        if !self.departure.has_begun() && self.pending.has_capacity() && !self.transmitter.is_full()
        {
            is_ready |= self.commands.poll_ordinary(self.transmitter.is_empty(), cx);
        }
        is_ready |= self.commands.poll_urgent(cx);
        is_ready |= self.transmitter.poll_space(cx);
        is_ready |= self.storage.poll(cx);
        is_ready = is_ready || self.poll_timer(cx);
        // A turn for many messages at once costs a busy group less.
        if is_ready || !self.engine.can_wait() {
            is_ready |= self.incoming.poll_payloads(cx);
        }
        if is_ready { Poll::Ready(()) } else { Poll::Pending }
    }

    fn poll_timer(&mut self, cx: &mut Context<'_>) -> bool {
        let attach = self.held.as_ref().and_then(|(_, until)| *until);
        let due = [self.engine.poll_timeout(), self.leaves_at(), self.transmitter.due(), attach];
        let Some(due) = due.into_iter().flatten().min() else { return false };
        due <= self.now() || self.timer.poll_until(self.start + due, cx)
    }

    // --- a turn

    /// Runs one event-loop iteration: processes messages, commands and timers, then delivers and
    /// sends. Returns whether the task should continue.
    fn turn(&mut self) -> bool {
        let now = self.now();
        self.departure.on_turn(now, self.engine.member().protocol());
        self.incoming.receive(&mut self.engine, &self.rights, now);
        self.calls.receive(&mut self.engine, now);
        if self.incoming.is_closed() || self.leaves_at().is_some_and(|until| until <= now) {
            return false;
        }
        while let Some(command) = self.commands.next_polled() {
            self.on_command(now, command);
            // Calls that arrived together share a turn.
            while self.pending.has_capacity()
                && let Some(command) = self.commands.next_waiting()
            {
                self.on_command(now, command);
            }
        }
        if self.is_stopped {
            return false;
        }
        self.storage.report(&mut self.engine, now);
        self.engine.on_timeout(now);
        if self.storage.wants_checkpoint() {
            // It is refused while this member has no state. The next turn asks again.
            self.engine.input(now, Input::Checkpoint);
        }
        let stays = self.carry_out(now);
        self.transmitter.schedule(&self.engine, self.start);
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
            self.storage.write(&mut self.engine);
            let sent = self.send(now);
            if sent.is_empty() {
                return stays;
            }
            self.engine.sent(now, sent);
        }
    }

    fn on_command(&mut self, now: Duration, command: Command) {
        match command {
            Command::Publish(bytes, deadline, answer) => {
                self.read_only();
                self.promote(now);
                let number = self.engine.number();
                self.pending.add(now, deadline, number, bytes.len(), answer);
                self.transmitter.queue_payload(number, bytes);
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
            Command::Leave if self.storage.is_durable() => self.is_stopped = true,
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
        let _ = answer.send(rights::may_recover(self.transmitter.group()).and_then(step));
    }

    /// Installs a no-op state machine if none has been attached, so that delivery can proceed.
    fn read_only(&mut self) {
        self.consumers.settle(self.storage.is_durable());
    }

    /// Passes all pending messages, snapshots and membership changes to the application. Returns
    /// `false` once this member has left.
    fn deliver(&mut self, now: Duration) -> bool {
        loop {
            let held = self.held.take();
            let until = (!self.storage.is_durable()).then(|| now + ATTACH_TIME);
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
                self.transmitter.on_view(&view.members);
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
                let application = self.consumers.application();
                if let Some(saved) = self.storage.begin_snapshot(at, position, application) {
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
        self.transmitter.queue_control(&mut self.engine, self.start);
        self.transmitter.queue_snapshot(&mut self.engine, self.start, now);
        let expiry = self.engine.header_expiry(now);
        let validity = self.validity(now);
        let withdraw = &mut |number| self.pending.withdraw(validity, number);
        let store = self.engine.gate().is_some().then_some(StoreMessages { expiry, withdraw });
        self.transmitter.send(store)
    }

    fn validity(&self, now: Duration) -> Validity {
        let from = self.start + now;
        Validity { from, until: from + self.engine.confirmation_lifetime() }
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
