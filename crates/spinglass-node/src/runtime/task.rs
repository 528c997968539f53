//! The event loop: one task per member, which owns the core and all that the core needs.
//!
//! A turn takes in all that waits (datagrams of each socket up to a limit, commands, messages to
//! publish), runs due timers, and drains the core once. So a batch of messages costs one system
//! call, one lock and one wake each way. Each socket has its own limit: even while the known port
//! is flooded, replies to this member are read in the same turn, and first.

use std::collections::{BTreeMap, VecDeque};
use std::future::poll_fn;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll};
use std::time::Duration;

use spinglass_core::internal::HistoryEvent;
use spinglass_core::query::{Answer, AskError, QuestionId};
use spinglass_core::rules::Action;
use spinglass_core::{Driver, Instant, Node as CoreNode, Now, TopicId};
use spinglass_relay::Tunnel;
use tokio::sync::{oneshot, watch};

use crate::alarms::losses;
use crate::delivery::queue::Backlog;
use crate::env::{Scoped, WakeTimer, timeout};
use crate::history_log::History;
use crate::history_log::{ReaderLag, ReaderState};
use crate::net::socket::BatchedSocket;
use crate::net::traffic::Traffic;
use crate::runtime::clock::Clock;
use crate::runtime::exchange::Exchange;
use crate::runtime::faults::Dropper;
use crate::runtime::files::Files;
use crate::runtime::host::RuntimeHost;
use crate::runtime::hub::Router;
use crate::runtime::inbox::{self, Act, Capacity, Command, Inspect};
use crate::runtime::intake::Intake;
use crate::runtime::layer::{self, Layers};
use crate::runtime::naming::Releases;
use crate::runtime::outgoing::Outgoing;
use crate::runtime::probing::Prober;
use crate::runtime::shutdown::Shutdown;
use crate::runtime::status::NodeStatus;
use crate::security::{self, Renewal, Rules};
use crate::stats::{RuntimeStats, Stats};

/// Time limit for the final write of the state file at shutdown: a disk may not respond at all.
const LAST_WRITE_TIME: Duration = Duration::from_secs(10);
/// The interval between two searches for dropped subscriptions.
const SWEEP_EVERY: Duration = Duration::from_secs(1);
/// How many times publishers may refill the inbox before an event-loop iteration: enough to fill
/// the core's send queue.
const REFILLS_MAX: usize = 4;

/// A member's event loop.
#[derive(Debug)]
pub struct Task {
    driver: Driver,
    host: RuntimeHost,
    clock: Clock,
    exchange: Arc<Exchange>,
    history: Arc<History>,
    node_status: watch::Sender<NodeStatus>,
    intake: Intake,
    files: Files,
    /// Background tasks that are cancelled when the event loop ends.
    beside: Vec<Scoped>,
    /// The protocol core's next timer deadline.
    due: Option<Instant>,
    prober: Prober,
    layers: Layers,
    /// The time of the last search for dropped subscriptions.
    swept: Instant,
    timer: WakeTimer,
    /// Whether subscribers were woken that have not run yet.
    owes_yield: bool,
    outgoing: Outgoing,
    commands: VecDeque<Command>,
    releases: Releases,
    /// The core's count of access rule changes when the rules were last shared with the
    /// application's handles.
    rules_changes: u32,
    /// The reply channels of callers that wait for remote table queries, by query id.
    asking: BTreeMap<QuestionId, oneshot::Sender<Result<Answer, AskError>>>,
    shutdown: Shutdown,
}

/// The events that woke the node's event loop.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Ready {
    pub(crate) replies: bool,
    pub(crate) own: bool,
    pub(crate) multicast: bool,
    pub(crate) relay: bool,
    inbox: bool,
    layers: bool,
    due: bool,
    writable: bool,
}

/// Whether the node's event loop continues or stops after an iteration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Turn {
    Again,
    Stop,
}

impl Task {
    pub(crate) fn new(
        driver: Driver,
        host: RuntimeHost,
        clock: Clock,
        exchange: Arc<Exchange>,
        history: Arc<History>,
        dropper: Option<Dropper>,
        prober: Prober,
    ) -> (Self, watch::Receiver<NodeStatus>) {
        let (node_status, watched) = watch::channel(NodeStatus::of(driver.node(), None));
        let due = driver.node().poll_timeout();
        let mut task = Self {
            driver,
            host,
            clock,
            exchange,
            history,
            node_status,
            intake: Intake::new(dropper),
            files: Files::default(),
            beside: Vec::new(),
            due,
            prober,
            layers: Layers::default(),
            swept: Instant::default(),
            timer: WakeTimer::default(),
            owes_yield: false,
            outgoing: Outgoing::default(),
            commands: VecDeque::new(),
            releases: Releases::default(),
            asking: BTreeMap::new(),
            rules_changes: 0,
            shutdown: Shutdown::default(),
        };
        // The core may have restored rules from its directives.
        task.publish_rules();
        (task, watched)
    }

    /// Gives the event loop the files and background tasks that it owns while it runs.
    pub(crate) fn with(mut self, files: Files, background: Vec<Scoped>) -> Self {
        self.files = files;
        self.beside = background;
        self
    }

    /// Adds a protocol layer that runs from the first event-loop iteration on.
    pub(crate) fn add_layer(&mut self, layer: impl layer::Layer + 'static) {
        self.layers.add(Box::new(layer));
    }

    /// Makes a task end with this one.
    pub(crate) fn own(&mut self, task: Scoped) {
        self.beside.push(task);
    }

    /// Runs the event loop until the node is closed or dropped.
    pub(crate) async fn run(mut self) {
        loop {
            let ready = poll_fn(|cx| self.poll_ready(cx)).await;
            if std::mem::take(&mut self.owes_yield) {
                // Otherwise, subscribers on the same thread would wait for a lull. A task that only
                // wakes itself runs 61 times before the future of `block_on` does.
                tokio::task::yield_now().await;
            } else if ready.inbox && self.refill().await == Turn::Stop
                || self.turn(ready) == Turn::Stop
            {
                break;
            }
        }
        // Before the last write to the disk, since messages published during it would be lost.
        self.end();
        if let Some(files) = self.files.finish(self.driver.node()) {
            let alarms = Arc::clone(&self.exchange.alarms);
            let history = Arc::clone(&self.history);
            self.save_temporary_streams();
            let streams = std::mem::take(self.host.hub.temporary_streams());
            let last = async {
                tokio::join!(files, history.finish(), streams.finish());
                alarms.finish_saving().await;
            };
            if timeout(LAST_WRITE_TIME, last).await.is_none() {
                tracing::warn!("the disk is too slow: the member stops before its state is stored");
            }
        }
        let shutdown = std::mem::take(&mut self.shutdown);
        // Frees the ports, and completes the recording, before the callers continue.
        drop(self);
        shutdown.finish();
    }

    /// Lets waiting publishers fill the core's queue before it signs a burst of packets. Each burst
    /// costs every receiver a signature check and a wake-up.
    async fn refill(&mut self) -> Turn {
        for _ in 0..REFILLS_MAX {
            if !self.exchange.inbox.may_refill(self.capacity()) {
                break;
            }
            let now = self.clock.now();
            if self.take_inbox(now) == Turn::Stop {
                self.stop(now);
                return Turn::Stop;
            }
            tokio::task::yield_now().await;
        }
        Turn::Again
    }

    // --- waiting

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Ready> {
        let readable = |socket: &BatchedSocket, cx: &mut Context<'_>| {
            // The next read finds the error again, and counts it.
            socket.poll_readable(cx).is_ready()
        };
        let replies = &self.host.replies.sockets;
        let ready = Ready {
            // Polls all of them, since each must wake this task.
            replies: replies.iter().flatten().fold(false, |any, it| readable(it, cx) | any),
            own: readable(&self.host.own, cx),
            multicast: self.host.multicast.as_ref().is_some_and(|socket| readable(socket, cx)),
            relay: self.host.tunnel.as_ref().is_some_and(|it| it.poll_readable(cx).is_ready()),
            inbox: self.exchange.inbox.poll(self.capacity(), cx),
            layers: self.layers.poll(cx),
            due: self.poll_due(cx),
            writable: self.driver.is_blocked() && self.host.poll_writable(cx).is_ready(),
        };
        if ready == Ready::default() {
            self.owes_yield = false;
            return Poll::Pending;
        }
        Poll::Ready(ready)
    }

    /// Returns whether the next deadline has passed; if not, arms the timer for it.
    fn poll_due(&mut self, cx: &mut Context<'_>) -> bool {
        let Some(due) = self.next_due() else { return false };
        due <= self.clock.monotonic() || self.timer.poll_until(self.clock.deadline(due), cx)
    }

    fn next_due(&self) -> Option<Instant> {
        let all =
            [self.due, self.layers.due(), self.prober.due(), self.shutdown.due(), self.files.due()];
        all.into_iter().flatten().min()
    }

    fn capacity(&self) -> Capacity {
        self.outgoing.capacity(self.driver.node())
    }

    // --- a turn

    fn turn(&mut self, ready: Ready) -> Turn {
        self.host.stats.turns += 1;
        let now = self.clock.now();
        self.host.traffic.turn(now.monotonic);
        self.intake.receive(ready, &mut self.driver, &mut self.host, &mut self.prober, now);
        let inbox = ready.inbox || !self.outgoing.taken().is_empty();
        if inbox && self.take_inbox(now) == Turn::Stop {
            self.stop(now);
            return Turn::Stop;
        }
        if self.due.is_some_and(|due| due <= now.monotonic) {
            self.driver.handle_timeout(now);
            self.release_topics(now);
            // No event shows that a pattern without topics has lost its subscribers.
            self.router(now).release_patterns();
            self.router(now).poll();
            if now.monotonic.since(self.swept) >= SWEEP_EVERY {
                self.swept = now.monotonic;
                self.host.hub.sweep();
                self.save_temporary_streams();
                self.shutdown.watch_subscribers(self.driver.node(), &self.history, now.monotonic);
            }
        }
        let RuntimeHost { replies, by_relay, .. } = &mut self.host;
        if let Some(port) = replies.on_turn(self.driver.node(), *by_relay, now.monotonic) {
            self.driver.set_reply_port(now, port);
        }
        self.router(now).release_topics();
        let (driver, status) = (&mut self.driver, &self.node_status);
        let has_subscribed = self.layers.take_has_subscribed();
        let (inbox, taken) = (&self.exchange.inbox, self.outgoing.taken());
        self.layers.turn(layer::Turn { driver, now, status, has_subscribed, inbox, taken });
        // The layers' callers on this thread run before the next turn.
        self.owes_yield |= ready.layers;
        self.prober.turn(&mut self.driver, &mut self.host, &self.exchange.alarms, now);
        self.drain(now);
        // Only a turn makes room in the send queue, so parked messages need no wake-up.
        while self.publish_parked(now) {
            self.drain(now);
        }
        self.publish_rules();
        self.files.on_turn(self.driver.node(), now.monotonic);
        self.publish_progress(now)
    }

    fn save_temporary_streams(&mut self) {
        let node = self.driver.node();
        self.host.hub.temporary_streams().save(|publisher| node.has_closed(publisher));
    }

    fn take_inbox(&mut self, now: Now) -> Turn {
        self.outgoing.take(&self.exchange.inbox, self.driver.node(), &mut self.commands);
        // Before the messages: the rules for them need the topic's text, and earlier settings say
        // how many of them are kept.
        self.name_topics();
        for command in &self.commands {
            if let Command::Keep { topic, keep } = command {
                self.driver.keep(now, *topic, *keep);
            }
        }
        let router = &mut Router { driver: &mut self.driver, host: &mut self.host, now };
        self.outgoing.publish(&self.exchange, router);
        while let Some(command) = self.commands.pop_front() {
            if self.on_command(command, now) == Turn::Stop {
                return Turn::Stop;
            }
        }
        self.release_topics(now);
        Turn::Again
    }

    fn publish_parked(&mut self, now: Now) -> bool {
        let router = &mut Router { driver: &mut self.driver, host: &mut self.host, now };
        self.outgoing.publish_parked(&self.exchange, router)
    }

    fn name_topics(&mut self) {
        for text in &self.exchange.names.take_named() {
            self.driver.topic(text);
        }
    }

    fn release_topics(&mut self, now: Now) {
        if self.outgoing.taken().is_empty() {
            self.name_topics();
            self.releases.apply(&self.exchange, self.outgoing.parked(), &mut self.driver, now);
        }
    }

    const fn router(&mut self, now: Now) -> Router<'_, RuntimeHost> {
        Router { driver: &mut self.driver, host: &mut self.host, now }
    }

    fn on_command(&mut self, command: Command, now: Now) -> Turn {
        // Callers may have stopped waiting for an answer, so a failed `send` is ignored.
        match command {
            // This ran before the messages.
            Command::Keep { .. } => (),
            Command::Subscribe { topic, start, queue } => {
                self.router(now).subscribe(topic, start, Arc::clone(&queue));
                self.router(now).on_subscribed(queue);
                self.layers.on_subscribed();
            }
            Command::SubscribePattern { pattern, start, share, queue } => {
                let exchange = Arc::clone(&self.exchange);
                let allows = |text: &str| exchange.may_subscribe(text);
                self.router(now).subscribe_pattern(
                    pattern,
                    start,
                    share,
                    Arc::clone(&queue),
                    allows,
                );
                self.router(now).on_subscribed(queue);
                self.layers.on_subscribed();
            }
            Command::UnsubscribePattern { pattern, queue } => {
                self.router(now).unsubscribe_pattern(&pattern, &queue);
            }
            Command::AddLayer(layer) => self.layers.add(layer),
            Command::SetShare { topic, share } => self.router(now).set_share(topic, share),
            Command::SetPatternShare { pattern, share } => {
                self.router(now).set_pattern_share(&pattern, share);
            }
            Command::Flush(done) => self.outgoing.add_flush(done),
            Command::FlushTopic(flush) => self.outgoing.add_topic_flush(flush),
            Command::Inspect(Inspect(inspect)) => inspect(self),
            Command::Act(Act(act)) => act(&mut self.driver, now),
            Command::Drop(dropper) => self.intake.set_dropper(dropper),
            Command::Follow { one_in, queue, answer } => {
                self.driver.follow_messages(Some(one_in));
                self.host.tracer = Some(queue);
                let _ = answer.send(self.clock);
            }
            Command::Renew(renewal) => self.renew(*renewal, now),
            Command::UsePath(direct) => {
                if let Some(address) = self.host.use_path(direct) {
                    self.driver.set_address(now, address);
                }
            }
            Command::MoveMulticast(socket, interface) => {
                self.host.move_multicast(*socket, interface);
            }
            Command::MovePort(socket) => {
                if let Ok(bound) = socket.local_addr() {
                    self.host.own = *socket;
                    self.host.replies.move_to(bound.ip());
                    self.driver.set_address(now, (self.node().address().ip(), bound.port()).into());
                }
            }
            Command::Ask { question, answer } => match self.driver.ask(now, &question) {
                Ok(id) => drop(self.asking.insert(id, answer)),
                Err(error) => drop(answer.send(Err(error))),
            },
            Command::Close { within, awaits_readers, done } => {
                self.shutdown.begin(now.monotonic + within, awaits_readers, done);
            }
            // A closing member has lost its handle, too, and completes its departure.
            Command::Stop if self.shutdown.has_begun() => (),
            Command::Stop => return Turn::Stop,
        }
        Turn::Again
    }

    /// Applies reloaded certificates, roots, access rules and revocations. An invalid part changes
    /// nothing, and raises an alarm.
    fn renew(&mut self, renewal: Renewal, now: Now) {
        let Renewal { security, roots, revocations, said, expiry } = renewal;
        let lists = revocations.iter().try_for_each(|list| {
            self.driver.heed_revocations(now, list).map_err(|error| error.to_string())
        });
        let trusted = self.driver.trust_roots(now, &roots);
        let renewed = trusted.and_then(|()| self.driver.renew_security(now, &security));
        if renewed.is_ok() {
            self.exchange.certificate_expiry.store(expiry, Ordering::Relaxed);
        }
        if let (Ok(()), Some(tunnel)) = (&renewed, &self.host.tunnel) {
            tunnel.renew(security.chain);
        }
        match lists.and_then(|()| renewed.map_err(|error| error.to_string())) {
            Ok(()) => {
                tracing::info!(said, "certificates, roots, rules and revocations were read again");
                self.exchange.alarms.clear(security::FILES);
            }
            Err(error) => self.exchange.alarms.raise(security::reload_failed(&error)),
        }
    }

    /// Shares the current access rules with the application's handles, if the rules have changed.
    fn publish_rules(&mut self) {
        let node = self.driver.node();
        if self.rules_changes != node.rules_changes() {
            self.rules_changes = node.rules_changes();
            self.exchange.rules.set(node.rules().map(|(name, policy)| Rules::new(name, policy)));
        }
    }

    fn drain(&mut self, now: Now) {
        self.due = self.driver.drain(now, &mut self.host);
        if self.host.tracer.take_if(|tracer| tracer.is_closed()).is_some() {
            self.driver.follow_messages(None);
        }
        for (question, answer) in self.host.answers.drain(..) {
            if let Some(asked) = self.asking.remove(&question) {
                let _ = asked.send(Ok(answer));
            }
        }
        self.host.hub.take_met();
        if self.host.hub.take_removal() {
            self.shutdown.on_removal();
        }
        let (has_events, dropped) = self.router(now).dispatch();
        self.owes_yield |= has_events;
        self.update_history(now);
        self.host.stats.messages_lagged += dropped;
        if dropped > 0 {
            self.exchange.alarms.raise(losses::lagged());
        }
        for topic in self.host.hub.take_gaps() {
            if let Some(alarm) = losses::gap(self.driver.node().topic_text(topic).map(|it| &**it)) {
                self.exchange.alarms.raise(alarm);
            }
        }
    }

    /// Appends what was sent to the history, answers those who ask for it, and counts the gaps that
    /// other members' histories have left.
    fn update_history(&mut self, now: Now) {
        let mut sent = Vec::new();
        let mut has_offered = false;
        for event in self.host.hub.take_own_history_events() {
            match event {
                HistoryEvent::Sent(runs) => sent.push(*runs),
                HistoryEvent::Withdrawn(incarnation) => {
                    sent.retain(|runs| runs.stream.incarnation != incarnation);
                    self.history.withdraw(incarnation);
                }
                HistoryEvent::Asked(asked) => {
                    let node = self.driver.node();
                    let allows =
                        |text: &str| node.allows(asked.subscriber, &Action::Subscribe(text));
                    if self.history.has_for(&asked, |text| allows(text) != Some(false)) {
                        self.driver.offer_history(now, asked.subscriber, asked.age);
                        has_offered = true;
                    }
                }
                HistoryEvent::Offered { .. } | HistoryEvent::Delayed(_) => (),
            }
        }
        if !sent.is_empty() {
            self.history.append(sent.into_iter());
        }
        if has_offered {
            self.due = Some(now.monotonic);
        }
        for gap in self.host.hub.take_unrecovered() {
            self.driver.node_mut().count_gap(&gap);
        }
    }

    /// The topics with messages that have left the inbox, and are not sent yet.
    pub(crate) fn unsent_topics(&self) -> impl Iterator<Item = TopicId> {
        self.outgoing.topics().chain(self.driver.node().unsent_topics())
    }

    /// Publishes the node's status, completes finished flushes, and advances a graceful shutdown.
    /// Returns whether the event loop continues.
    fn publish_progress(&mut self, now: Now) -> Turn {
        let (inbox, node) = (&self.exchange.inbox, self.driver.node());
        let node_status = NodeStatus::of(node, Some(&self.node_status.borrow()));
        self.node_status
            .send_if_modified(|known| std::mem::replace(known, node_status) != node_status);
        self.outgoing.finish_topic_flushes(inbox, node);
        if !self.outgoing.has_flushes() && !self.shutdown.has_begun() {
            return Turn::Again;
        }
        let unsent = self.outgoing.unsent_bytes(inbox, node);
        if unsent == 0 && !self.driver.is_blocked() {
            self.outgoing.finish_flushes();
        }
        let progress = self.shutdown.turn(&mut self.driver, &self.history, unsent, now);
        if progress.has_announced {
            self.due = Some(now.monotonic);
        }
        if progress.is_over {
            self.stop(now);
            return Turn::Stop;
        }
        Turn::Again
    }

    /// Announces this member's departure to the others. Datagrams that the sockets do not accept at
    /// once are lost.
    fn stop(&mut self, now: Now) {
        self.driver.leave(now);
        self.drain(now);
    }

    /// Stores the final counters, and notifies all handles and subscriptions that this member is
    /// gone.
    fn end(&mut self) {
        // The first counters stay if it is called again.
        let _ = self.exchange.last.set(self.stats());
        self.exchange.inbox.close();
        self.exchange.names.close();
        inbox::refuse(self.commands.drain(..));
        self.host.hub.close();
        self.layers.close();
    }

    /// Returns read-only access to the protocol state machine.
    pub(crate) const fn node(&self) -> &CoreNode {
        self.driver.node()
    }

    /// Returns the counters of traffic sent to and received from each peer address.
    pub fn traffic(&self) -> Vec<Traffic> {
        self.host.traffic.report()
    }

    /// Returns read-only access to the member's sockets and routes.
    pub(crate) const fn host(&self) -> &RuntimeHost {
        &self.host
    }

    /// This member's subscriptions whose queues have old messages.
    pub fn queued_readers(&self, now_ms: u64) -> Vec<ReaderLag> {
        let (member, state) = (self.driver.node().id(), ReaderState::Queued);
        let lag = |Backlog { topics, bytes, age }| ReaderLag { member, topics, bytes, age, state };
        self.host.hub.backlogs(now_ms).into_iter().map(lag).collect()
    }

    /// Returns a snapshot of the protocol, runtime and relay counters.
    pub fn stats(&self) -> Stats {
        let relay = self.host.tunnel.as_ref().map(Tunnel::stats).unwrap_or_default();
        let publish_wait_us = self.exchange.inbox.waited_us();
        let runtime = RuntimeStats { publish_wait_us, ..self.host.stats };
        Stats { protocol: self.driver.node().stats(), runtime, relay }
    }
}

/// Notifies all waiting callers that the node has stopped, even if the protocol core has panicked.
impl Drop for Task {
    fn drop(&mut self) {
        self.end();
    }
}
