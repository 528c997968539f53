//! The event loop: one task per member, which owns the core and all that the core needs.
//!
//! A turn takes in all that waits (datagrams of each socket up to a limit, commands, messages to
//! publish), runs due timers, and drains the core once. So a batch of messages costs one system
//! call, one lock and one wake each way. Each socket has its own limit: even while the known port
//! is flooded, replies to this member are read in the same turn, and first.

use std::collections::{BTreeMap, VecDeque};
use std::fs::File;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll};
use std::time::Duration;

use spinglass_core::internal::HistoryEvent;
use spinglass_core::query::{Answer, AskError, QuestionId};
use spinglass_core::rules::Action;
use spinglass_core::{
    Datagram, Draft, Driver, Instant, Node as CoreNode, Now, PublishError, TopicId,
};
use spinglass_relay::{Incoming, Tunnel};
use tokio::sync::{oneshot, watch};

use crate::alarms::losses;
use crate::delivery::order::Numbering;
use crate::delivery::queue::Backlog;
use crate::env::{self, Scoped, Sleep, timeout};
use crate::history_log::History;
use crate::history_log::{ReaderLag, ReaderState};
use crate::net::relay;
use crate::net::reply_ports::ReplySockets;
use crate::net::socket::BatchedSocket;
use crate::net::traffic::Traffic;
use crate::runtime::clock::Clock;
use crate::runtime::directive_file::DirectiveFile;
use crate::runtime::exchange::Exchange;
use crate::runtime::faults::Dropper;
use crate::runtime::flush::TopicFlush;
use crate::runtime::function_file::FunctionFile;
use crate::runtime::host::RuntimeHost;
use crate::runtime::hub::Router;
use crate::runtime::identity_lock::IdentityLock;
use crate::runtime::inbox::{self, Act, Capacity, Command, Inspect};
use crate::runtime::layer::{self, Layers};
use crate::runtime::linger::Linger;
use crate::runtime::naming::Releases;
use crate::runtime::parked::Parked;
use crate::runtime::probing::Prober;
use crate::runtime::state_file::StateFile;
use crate::runtime::status::NodeStatus;
use crate::runtime::unreached::Unreached;
use crate::security::{self, Renewal, Rules};
use crate::stats::{RuntimeStats, Stats};

/// Time limit for the final write of the state file at shutdown: a disk may not respond at all.
const LAST_WRITE_TIME: Duration = Duration::from_secs(10);
/// The interval between two searches for dropped subscriptions.
const SWEEP_EVERY: Duration = Duration::from_secs(1);
/// How often the core is notified that all sockets were drained.
const EMPTIED_EVERY: Duration = Duration::from_millis(10);
/// The initial capacity of the list of datagrams received in one event-loop iteration: the size of
/// one offloaded batch.
const DATAGRAMS_PER_TURN: usize = 64;
/// How many times publishers may refill the inbox before an event-loop iteration: enough to fill
/// the core's send queue.
const REFILLS_MAX: usize = 4;

/// The file locks that keep other processes from using this member's state file and identity key.
type Locks = (Option<Arc<File>>, Option<IdentityLock>);

/// A member's event loop.
#[derive(Debug)]
pub struct Task {
    driver: Driver,
    host: RuntimeHost,
    clock: Clock,
    exchange: Arc<Exchange>,
    history: Arc<History>,
    node_status: watch::Sender<NodeStatus>,
    dropper: Option<Dropper>,
    /// Saves the member's incarnation and known peers to disk, if a state file is configured.
    state_file: Option<StateFile>,
    directive_file: Option<DirectiveFile>,
    function_file: Option<FunctionFile>,
    _locks: Locks,
    /// Background tasks that are cancelled when the event loop ends.
    beside: Vec<Scoped>,
    /// When the core was last notified that all sockets were drained.
    emptied: Option<Instant>,
    /// The protocol core's next timer deadline.
    due: Option<Instant>,
    prober: Prober,
    layers: Layers,
    /// Whether a subscription has begun since the higher protocol layers last ran.
    has_subscribed: bool,
    /// The time of the last search for dropped subscriptions.
    swept: Instant,
    /// The timer that wakes the event loop at its next deadline.
    alarm: Sleep,
    alarm_at: Option<Instant>,
    /// Whether subscribers were woken that have not run yet.
    owes_yield: bool,
    /// Messages on their way from the inbox to the core.
    messages: VecDeque<(TopicId, Draft)>,
    parked: Parked,
    numbering: Numbering,
    commands: VecDeque<Command>,
    releases: Releases,
    flushes: Vec<oneshot::Sender<()>>,
    topic_flushes: Vec<TopicFlush>,
    /// Whether the protocol core has ever rejected a queued message, so that only the first
    /// rejection is logged.
    has_refused: bool,
    /// The core's count of access rule changes when the rules were last shared with the
    /// application's handles.
    rules_changes: u32,
    /// The reply channels of callers that wait for remote table queries, by query id.
    asking: BTreeMap<QuestionId, oneshot::Sender<Result<Answer, AskError>>>,
    unreached: Unreached,
    closing: Option<Closing>,
}

/// The state of a graceful shutdown in progress.
#[derive(Debug)]
struct Closing {
    deadline: Instant,
    /// Whether subscribers that are behind and make progress are waited for beyond the deadline.
    awaits_readers: bool,
    /// The final wait for subscribers' repair requests; set once everything has been sent or the
    /// deadline has passed.
    linger: Option<Linger>,
    /// The bytes of published messages left unsent at shutdown, once that is known.
    unsent: usize,
    /// The callers that wait for the shutdown to complete; each receives the number of unsent
    /// bytes.
    done: Vec<oneshot::Sender<usize>>,
}

/// The events that woke the node's event loop.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Ready {
    pub(crate) replies: bool,
    pub(crate) own: bool,
    pub(crate) multicast: bool,
    relay: bool,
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
        let task = Self {
            driver,
            host,
            clock,
            exchange,
            history,
            node_status,
            dropper,
            state_file: None,
            directive_file: None,
            function_file: None,
            _locks: (None, None),
            beside: Vec::new(),
            emptied: None,
            due,
            prober,
            layers: Layers::default(),
            has_subscribed: false,
            swept: Instant::default(),
            alarm: env::sleep(Duration::ZERO),
            alarm_at: None,
            owes_yield: false,
            messages: VecDeque::new(),
            parked: Parked::default(),
            numbering: Numbering::default(),
            commands: VecDeque::new(),
            releases: Releases::default(),
            flushes: Vec::new(),
            topic_flushes: Vec::new(),
            asking: BTreeMap::new(),
            has_refused: false,
            rules_changes: 0,
            unreached: Unreached::default(),
            closing: None,
        };
        (task, watched)
    }

    /// Gives the event loop the state file, file locks and background tasks that it owns while it
    /// runs.
    pub(crate) fn with(
        mut self,
        state_file: Option<StateFile>,
        locks: Locks,
        background: Vec<Scoped>,
    ) -> Self {
        (self.state_file, self._locks, self.beside) = (state_file, locks, background);
        self
    }

    /// Has the event loop save the directives, and shares the rules that were restored from them.
    pub(crate) fn with_function_file(mut self, file: Option<FunctionFile>) -> Self {
        self.function_file = file;
        self
    }

    pub(crate) fn with_directive_file(mut self, file: Option<DirectiveFile>) -> Self {
        self.directive_file = file;
        self.publish_rules();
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
        if let Some(state_file) = self.state_file.take() {
            let mut directives = self.directive_file.take();
            if let Some(file) = &mut directives {
                file.on_turn(self.node());
            }
            let mut functions = self.function_file.take();
            if let Some(file) = &mut functions {
                file.on_turn(self.node());
            }
            let alarms = Arc::clone(&self.exchange.alarms);
            let state = state_file.finish(self.node().incarnation(), self.node().acquaintances());
            let history = Arc::clone(&self.history);
            self.save_temporary_streams();
            let streams = std::mem::take(self.host.hub.temporary_streams());
            let last = async {
                tokio::join!(state, history.finish(), streams.finish());
                if let Some(file) = directives {
                    file.finish().await;
                }
                if let Some(file) = functions {
                    file.finish().await;
                }
                alarms.finish_saving().await;
            };
            if timeout(LAST_WRITE_TIME, last).await.is_none() {
                tracing::warn!("the disk is too slow: the member stops before its state is stored");
            }
        }
        let closing = self.closing.take();
        // Frees the ports, and completes the recording, before the callers continue.
        drop(self);
        if let Some(Closing { done, unsent, .. }) = closing {
            for caller in done {
                // The caller may have stopped waiting.
                let _ = caller.send(unsent);
            }
        }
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
        if due <= self.clock.monotonic() {
            return true;
        }
        if self.alarm_at != Some(due) {
            // A timer that is reset to a later time still wakes the process at the former one.
            self.alarm.replace(self.clock.deadline(due));
            self.alarm_at = Some(due);
        }
        let rang = Pin::new(&mut self.alarm).poll(cx).is_ready();
        if rang {
            self.alarm_at = None;
        }
        rang
    }

    fn next_due(&self) -> Option<Instant> {
        let closing = self
            .closing
            .as_ref()
            .map(|closing| closing.linger.map_or(closing.deadline, |it| it.until()));
        let state_file = self.state_file.as_ref().map(StateFile::due);
        let all = [self.due, self.layers.due(), self.prober.due(), closing, state_file];
        all.into_iter().flatten().min()
    }

    fn capacity(&self) -> Capacity {
        let node = self.driver.node();
        let (shared, most) = (node.shared_queue_bytes(), node.queue_bytes_max());
        let waiting = node.send_queue_bytes() + self.parked.bytes();
        let is_slow = node.is_held_back();
        let gathering = node.gathering().filter(|_| !is_slow);
        let none =
            Capacity { bytes: 0, urgent_bytes: 0, empty: false, most, is_slow, waiting, gathering };
        if !self.messages.is_empty() {
            return none;
        }
        // Urgent messages are accepted even when the queue is full.
        let bytes = most.saturating_sub(shared);
        let urgent_bytes = (most + node.urgent_bytes_max()).saturating_sub(shared) - bytes;
        // The parked messages of a topic that is stalled no longer are next in the shared queue.
        if self.parked.topics().any(|topic| !node.is_stalled(topic)) {
            return Capacity { urgent_bytes: bytes + urgent_bytes, ..none };
        }
        Capacity { bytes, urgent_bytes, empty: shared == 0, ..none }
    }

    // --- a turn

    fn turn(&mut self, ready: Ready) -> Turn {
        self.host.stats.turns += 1;
        let now = self.clock.now();
        self.host.traffic.turn(now.monotonic);
        self.receive(ready, now);
        let inbox = ready.inbox || !self.messages.is_empty();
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
                self.unreached.update(self.driver.node(), &self.history, now.monotonic);
            }
        }
        let RuntimeHost { replies, by_relay, .. } = &mut self.host;
        if let Some(port) = replies.on_turn(self.driver.node(), *by_relay, now.monotonic) {
            self.driver.set_reply_port(now, port);
        }
        self.router(now).release_topics();
        let (driver, status) = (&mut self.driver, &self.node_status);
        let has_subscribed = std::mem::take(&mut self.has_subscribed);
        let (inbox, taken) = (&self.exchange.inbox, &self.messages);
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
        if let Some(state_file) = &mut self.state_file {
            state_file.on_turn(self.driver.node(), now.monotonic);
        }
        if let Some(file) = &mut self.directive_file {
            file.on_turn(self.driver.node());
        }
        if let Some(file) = &mut self.function_file {
            file.on_turn(self.driver.node());
        }
        self.publish_progress(now)
    }

    fn save_temporary_streams(&mut self) {
        let node = self.driver.node();
        self.host.hub.temporary_streams().save(|publisher| node.has_closed(publisher));
    }

    fn receive(&mut self, ready: Ready, now: Now) {
        let Self { driver, host, dropper, emptied, prober, .. } = self;
        if !ready.replies && !ready.own && !ready.multicast && !ready.relay {
            return;
        }
        host.read(ready, now);
        let is_due = emptied.is_none_or(|at| now.monotonic.since(at) >= EMPTIED_EVERY);
        if is_due && host.is_emptied() {
            *emptied = Some(now.monotonic);
            driver.emptied(now);
        }
        let RuntimeHost {
            own,
            multicast,
            tunnel,
            by_relay,
            wants_relay,
            stats,
            replies,
            traffic,
            routes,
            local_datagrams,
            ..
        } = host;
        let tunnel = tunnel.as_ref().filter(|_| ready.relay);
        let mut relayed = relay::receive(tunnel);
        if let (Some(address), true) = (tunnel.and_then(relay::new_address), *wants_relay) {
            *by_relay = true;
            driver.set_address(now, address);
        }
        let ReplySockets { sockets, received_count, .. } = replies;
        let mut datagrams = Vec::with_capacity(DATAGRAMS_PER_TURN);
        for socket in sockets.iter_mut().flatten().filter(|_| ready.replies) {
            take(socket, dropper.as_mut(), stats, &mut datagrams);
        }
        *received_count += datagrams.len() as u64;
        stats.reply_datagrams += datagrams.len() as u64;
        let own = ready.own.then_some(own);
        let multicast = multicast.as_mut().filter(|_| ready.multicast);
        for socket in own.into_iter().chain(multicast) {
            take(socket, dropper.as_mut(), stats, &mut datagrams);
        }
        let runs = datagrams.chunk_by(|a, b| a.from == b.from);
        let local = runs.filter(|run| run.first().is_some_and(|it| routes.is_neighbour(it.from)));
        *local_datagrams += local.map(<[_]>::len).sum::<usize>() as u64;
        for Incoming { from, segment_bytes, bytes } in &mut relayed {
            for bytes in bytes.chunks_mut(*segment_bytes) {
                if dropper.as_mut().is_some_and(Dropper::drops) {
                    stats.dropped_on_purpose += 1;
                } else {
                    datagrams.push(Datagram { from: *from, bytes });
                }
            }
        }
        prober.receive(&mut datagrams, routes, traffic, now.monotonic);
        if !datagrams.is_empty() {
            driver.handle_datagrams(now, &mut datagrams);
        }
    }

    fn take_inbox(&mut self, now: Now) -> Turn {
        let capacity = self.capacity();
        self.exchange.inbox.take(capacity, &mut self.messages, &mut self.commands);
        // Before the messages: the rules for them need the topic's text, and earlier settings say
        // how many of them are kept.
        self.name_topics();
        for command in &self.commands {
            if let Command::Keep { topic, keep } = command {
                self.driver.keep(now, *topic, *keep);
            }
        }
        self.publish_messages(now);
        while let Some(command) = self.commands.pop_front() {
            if self.on_command(command, now) == Turn::Stop {
                return Turn::Stop;
            }
        }
        self.release_topics(now);
        Turn::Again
    }

    /// Moves parked messages into the core's send queue while they fit. Returns whether any did.
    fn publish_parked(&mut self, now: Now) -> bool {
        let mut has_published = false;
        while let Some((topic, draft)) = self.parked.ready(self.driver.node())
            && self.publish(now, topic, draft)
        {
            self.parked.pop(topic);
            has_published = true;
        }
        if has_published {
            self.exchange.inbox.set_parked(self.parked.topics());
        }
        has_published
    }

    /// Moves messages into the core's send queue while they fit, and parks those of stalled topics.
    fn publish_messages(&mut self, now: Now) {
        self.publish_parked(now);
        let mut has_parked = false;
        while let Some((topic, draft)) = self.messages.pop_front() {
            if !self.parked.contains(topic) && self.publish(now, topic, draft.clone()) {
                continue;
            }
            if !self.parked.contains(topic) && !self.node().is_stalled(topic) {
                self.messages.push_front((topic, draft));
                break;
            }
            self.parked.push(topic, draft);
            has_parked = true;
        }
        if has_parked {
            self.exchange.inbox.set_parked(self.parked.topics());
        }
    }

    /// Passes a message to the core; returns `false` if the send queue is full. The handle has
    /// validated the message, but it is dropped if access rules have since forbidden it.
    fn publish(&mut self, now: Now, topic: TopicId, draft: Draft) -> bool {
        let allows = |text: &str| self.exchange.may_subscribe(text);
        Router { driver: &mut self.driver, host: &mut self.host, now }.prepare(topic, allows);
        let draft = self.numbering.stamp(self.driver.node(), topic, draft);
        match self.driver.publish(now, topic, draft) {
            Ok(()) => self.numbering.count(),
            Err(PublishError::Full { .. }) => return false,
            Err(error) if !std::mem::replace(&mut self.has_refused, true) => {
                tracing::warn!(%error, "a message is refused after it was queued, and is lost");
            }
            _ => (),
        }
        true
    }

    fn name_topics(&mut self) {
        for text in &self.exchange.names.take_named() {
            self.driver.topic(text);
        }
    }

    fn release_topics(&mut self, now: Now) {
        if self.messages.is_empty() {
            self.name_topics();
            self.releases.apply(&self.exchange, &self.parked, &mut self.driver, now);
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
                self.has_subscribed = true;
            }
            Command::SubscribePattern { pattern, start, share, queue } => {
                let exchange = Arc::clone(&self.exchange);
                let allows = |text: &str| exchange.may_subscribe(text);
                self.router(now).subscribe_pattern(
                    pattern,
                    (start, share),
                    Arc::clone(&queue),
                    allows,
                );
                self.router(now).on_subscribed(queue);
                self.has_subscribed = true;
            }
            Command::UnsubscribePattern { pattern, queue } => {
                self.router(now).unsubscribe_pattern(&pattern, &queue);
            }
            Command::AddLayer(layer) => self.layers.add(layer),
            Command::SetShare { topic, share } => self.router(now).set_share(topic, share),
            Command::SetPatternShare { pattern, share } => {
                self.router(now).set_pattern_share(&pattern, share);
            }
            Command::Flush(done) => {
                self.flushes.retain(|caller| !caller.is_closed());
                self.flushes.push(done);
            }
            Command::FlushTopic(flush) => self.topic_flushes.push(flush),
            Command::Inspect(Inspect(inspect)) => inspect(self),
            Command::Act(Act(act)) => act(&mut self.driver, now),
            Command::Drop(dropper) => self.dropper = Some(dropper),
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
                let deadline = now.monotonic + within;
                let begun =
                    Closing { deadline, awaits_readers, linger: None, unsent: 0, done: Vec::new() };
                let closing = self.closing.get_or_insert(begun);
                // The earliest deadline of all callers holds.
                closing.deadline = closing.deadline.min(deadline);
                closing.awaits_readers &= awaits_readers;
                closing.done.push(done);
            }
            // A closing member has lost its handle, too, and completes its departure.
            Command::Stop if self.closing.is_some() => (),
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
            self.unreached.on_removal();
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
        let between = self.messages.iter().map(|(topic, _)| *topic).chain(self.parked.topics());
        between.chain(self.driver.node().unsent_topics())
    }

    fn finish_topic_flushes(&mut self) {
        let between = |topic| {
            let queued = self.messages.iter().filter(|(it, _)| *it == topic).count();
            queued + self.parked.count(topic)
        };
        let (inbox, node) = (&self.exchange.inbox, self.driver.node());
        for flush in self.topic_flushes.extract_if(.., |flush| flush.poll(inbox, node, between)) {
            flush.finish();
        }
    }

    /// Publishes the node's status, completes finished flushes, and advances a graceful shutdown.
    /// Returns whether the event loop continues.
    fn publish_progress(&mut self, now: Now) -> Turn {
        let node_status = NodeStatus::of(self.driver.node(), Some(&self.node_status.borrow()));
        self.node_status
            .send_if_modified(|known| std::mem::replace(known, node_status) != node_status);
        self.finish_topic_flushes();
        if self.flushes.is_empty() && self.closing.is_none() {
            return Turn::Again;
        }
        let unsent = self.unsent();
        let flushed = unsent == 0 && !self.driver.is_blocked();
        if flushed {
            for done in self.flushes.drain(..) {
                let _ = done.send(());
            }
        }
        let Some(closing) = &mut self.closing else { return Turn::Again };
        let now_at = now.monotonic;
        // A durable history serves its readers after the restart, so only a request waits for them.
        let serves_readers = closing.awaits_readers || !self.history.is_durable();
        if closing.linger.is_none() && (flushed || now_at >= closing.deadline) {
            closing.linger = Some(Linger::start(self.driver.node(), flushed, now_at));
            if serves_readers {
                self.driver.announce_closing(now);
                self.due = Some(now_at);
            }
        }
        let (node, Some(linger)) = (self.driver.node(), &mut closing.linger) else {
            return Turn::Again;
        };
        let may_wait = serves_readers && (closing.awaits_readers || now_at < closing.deadline);
        self.unreached.update(node, &self.history, now_at);
        let may_return = now_at < closing.deadline && self.unreached.is_awaited(now_at);
        if may_return || may_wait && self.history.is_being_read() {
            linger.prolong(node, now_at);
        }
        if !linger.is_over(node, closing.deadline, now_at) {
            return Turn::Again;
        }
        let unread = if self.history.is_durable() { 0 } else { self.history.unread_bytes() };
        let unread = unread.max(self.unreached.bytes(&self.history));
        closing.unsent = unsent + node.queued_bytes(now_at) + unread as usize;
        self.stop(now);
        Turn::Stop
    }

    /// The bytes of published messages that have not been sent yet. An empty message counts as one
    /// byte.
    fn unsent(&self) -> usize {
        let (bytes, any) = self.exchange.inbox.waiting();
        let held: usize = self.messages.iter().map(|(_, draft)| draft.bytes() + 1).sum();
        let held = held + self.parked.bytes();
        self.driver.node().send_queue_bytes() + held + bytes.max(usize::from(any))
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

/// Splits the batches read from a socket into datagrams and appends them to `datagrams`, except
/// those that fault injection drops.
fn take<'a>(
    socket: &'a mut BatchedSocket,
    mut dropper: Option<&mut Dropper>,
    stats: &mut RuntimeStats,
    datagrams: &mut Vec<Datagram<'a>>,
) {
    for run in socket.runs() {
        for bytes in run.bytes.chunks_mut(run.segment_bytes) {
            if dropper.as_mut().is_some_and(|dropper| dropper.drops()) {
                stats.dropped_on_purpose += 1;
            } else {
                stats.datagrams_direct += 1;
                datagrams.push(Datagram { from: run.from, bytes });
            }
        }
    }
}

/// Notifies all waiting callers that the node has stopped, even if the protocol core has panicked.
impl Drop for Task {
    fn drop(&mut self) {
        self.end();
    }
}
