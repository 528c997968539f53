//! The tasks that connect a replica to its node: they receive, send and keep time.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::{MESSAGE_BYTES_MAX, MemberId, Node as CoreNode, Pattern, TopicId};
use tokio::sync::{Notify, broadcast, watch};

use super::discovery::Reach;
use super::follow::{CONTROL_TOPIC, Follows, Lease, carrier};
use super::item::Change;
use super::message::{Credentials, Message, Request, encode_answer, split_answer};
use super::replica::{Local, Now, REQUESTED_BYTES_MAX, Replica, SourceId, TICK_MS};
use super::space::ItemSpace;
use super::{FOLLOWS_MAX, ItemError, ItemStats, access, follow, saved};
use crate::{Alarm, Event, Groups, Subscription};
use spinglass_node::connection::{self, CallError, Incoming, Listener, Priority};
use spinglass_node::delivery::topics::id_of;
use spinglass_node::env::{self, Instant, Scoped};
use spinglass_node::member_names::display_name;
use spinglass_node::pubsub::topic::TopicHandle;
use spinglass_node::runtime::status::NodeStatus;
use spinglass_node::shared::Shared;
use spinglass_node::storage::{Disk, SavedLog};

/// The number of item changes buffered for a watch. A watch that lags further catches up by diffing
/// a snapshot.
const CHANGES_MAX: usize = 1024;
/// Ticks between two checks of all publishers' certificates and rights.
const RECHECK_TICKS: u64 = 20;
/// A gap between timer ticks longer than this means that the process was paused, and may have
/// missed item changes.
const PAUSE: Duration = Duration::from_secs(2);
/// How long a call to another item replica may go without progress before it times out.
const CALL_PATIENCE: Duration = Duration::from_secs(1);
/// The overall timeout of a call to another item replica, so that a trickling response cannot block
/// a fetch forever.
const CALL_TIME_MAX: Duration = Duration::from_secs(300);
/// The maximum size of a response with item records. It has a margin, since a page's last records
/// may exceed the requested size.
const ANSWER_BYTES_MAX: usize = 2 * REQUESTED_BYTES_MAX as usize + MESSAGE_BYTES_MAX;
/// The number of gossip rounds for which a new node counts as joining while it waits for its seeds
/// or remembered peers.
const JOIN_ROUNDS: u32 = 30;

pub(super) struct State {
    pub(super) replica: Replica,
    pub(super) follows: Follows,
    /// Whether an outgoing message has been taken from the item replica but has not yet entered the
    /// node's send queue.
    is_sending: bool,
    is_closed: bool,
}

pub(super) struct Service {
    pub(super) shared: Arc<Shared>,
    pub(super) status: watch::Receiver<NodeStatus>,
    space: ItemSpace,
    started: Instant,
    state: Mutex<State>,
    pub(super) changes: broadcast::Sender<Change>,
    /// Wakes the task that sends the item replica's outgoing messages.
    has_output: Notify,
    /// The log of this member's records, if they outlive a restart.
    log: OnceLock<SavedLog>,
}

impl Service {
    pub(super) async fn start(
        shared: &Arc<Shared>,
        status: &watch::Receiver<NodeStatus>,
        is_ephemeral: bool,
        space: ItemSpace,
        file: Option<&PathBuf>,
    ) -> Result<Arc<Self>, ItemError> {
        let key = shared.signer.public_key();
        let author = shared.act(move |driver, now| {
            let name = display_name(driver.node().id(), &driver.node().table().own_next()).into();
            access::identify(driver, now, &Credentials { key, name, chain: Vec::new() })
        });
        let excluded = || "this member is excluded, or its certificate is invalid: renew it".into();
        let author = author.await.ok_or(ItemError::Closed)?;
        let author = author.ok_or_else(|| ItemError::Invalid(excluded()))?;
        let follows = Follows::new(reach(shared).await.ok_or(ItemError::Closed)?);
        let (signer, incarnation) = (Arc::clone(&shared.signer), status.borrow().incarnation.0);
        let local = Local { author, signer, incarnation, is_ephemeral };
        let replica = Replica::new(local, space.limits, env::random());
        let service = Arc::new(Self {
            shared: Arc::clone(shared),
            status: status.clone(),
            space,
            started: Instant::now(),
            state: Mutex::new(State { replica, follows, is_sending: false, is_closed: false }),
            changes: broadcast::Sender::new(CHANGES_MAX),
            has_output: Notify::new(),
            log: OnceLock::new(),
        });
        if let Some(file) = file {
            service.restore(file.clone())?;
        }
        env::spawn(Arc::clone(&service).run());
        Ok(service)
    }

    /// Takes back the records in a file, and saves new ones there.
    fn restore(self: &Arc<Self>, path: PathBuf) -> Result<(), ItemError> {
        let service = Arc::downgrade(self);
        let snapshot = Box::new(move || {
            let service = service.upgrade()?;
            let state = service.lock();
            Some(state.replica.own_records().map(|(id, it)| saved::encode(id, it)).collect())
        });
        let disk = Disk::new(&self.shared.alarms);
        let (log, sources) = saved::open(disk, path, &self.space.limits, snapshot);
        let has_records = !sources.is_empty();
        self.with(|state, now| {
            for source in sources {
                let topic = Arc::clone(&source.id.0);
                let restored = follow::parse(&topic)
                    .and_then(|pattern| self.follow(state, &pattern, now))
                    .and_then(|_| state.replica.restore(source, now));
                if let Err(error) = restored {
                    tracing::warn!(%error, ?topic, "the saved items of a topic are not restored");
                }
            }
        })?;
        // The file may have been set aside, or have the records of an earlier key.
        if has_records {
            log.rewrite();
        }
        self.log.get_or_init(|| log);
        Ok(())
    }

    /// Waits until this member's writes are synced, if it saves them.
    pub(super) async fn confirm(&self) -> Result<(), String> {
        match self.log.get() {
            Some(log) => log.confirm().await,
            None => Ok(()),
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs `act` on the locked replica state with the current time, then broadcasts the resulting
    /// item changes to watches.
    pub(super) fn with<T>(&self, act: impl FnOnce(&mut State, Now) -> T) -> Result<T, ItemError> {
        let mut state = self.lock();
        if state.is_closed || self.status.has_changed().is_err() {
            return Err(ItemError::Closed);
        }
        let status = *self.status.borrow();
        state.replica.local.incarnation = status.incarnation.0;
        let ms = self.started.elapsed().as_millis() as u64;
        let result = act(&mut state, Now { ms, wall_ms: status.wall().as_millis() as u64 });
        for change in state.replica.take_changes() {
            // There may be no watch.
            let _ = self.changes.send(change);
        }
        for (id, record) in state.replica.take_signed() {
            if let Some(log) = self.log.get() {
                log.append(&saved::encode(&id, &record));
            }
        }
        Ok(result)
    }

    pub(super) fn write<T>(
        self: &Arc<Self>,
        topic: &Pattern,
        write: impl FnOnce(&mut Replica, Now) -> Result<T, ItemError>,
    ) -> Result<T, ItemError> {
        if self.shared.inbox.is_closing() {
            return Err(ItemError::Closed);
        }
        self.with(|state, now| {
            self.follow(state, topic, now)?;
            write(&mut state.replica, now)
        })?
    }

    /// Starts or continues replicating the items that match `pattern`, and wakes the sending task.
    /// Returns a guard that keeps them replicated.
    pub(super) fn follow(
        self: &Arc<Self>,
        state: &mut State,
        pattern: &Pattern,
        now: Now,
    ) -> Result<Lease, ItemError> {
        self.has_output.notify_one();
        state.follows.lease(pattern, &mut state.replica, now.ms, || {
            let (service, pattern) = (Arc::clone(self), pattern.clone());
            Scoped::spawn(async move {
                service.receive_all(service.subscribe(&carrier(pattern.as_str()))).await;
                // The items of a node that stops are not deleted, so no watch may report that.
                let has_stopped = service.shared.inspect(|_| ()).await.is_none();
                if !has_stopped {
                    // The node has no room for another pattern.
                    let _ = service.with(|it, _| it.follows.end(&pattern, &mut it.replica));
                }
            })
        })
    }

    fn subscribe(&self, topics: &str) -> Subscription {
        let shared = Arc::clone(&self.shared);
        match Pattern::new(topics) {
            Ok(pattern) if Pattern::has_wildcards(topics) => {
                Groups::new(shared, pattern).subscribe()
            }
            _ => TopicHandle::new(shared, topics).subscribe(),
        }
    }

    pub(super) fn stats(&self) -> ItemStats {
        let state = self.lock();
        let followed = state.follows.patterns().map(|it| it.as_str().into()).collect();
        ItemStats { items: state.replica.item_count(), bytes: state.replica.bytes(), followed }
    }

    pub(super) async fn flush(&self) {
        // An alarm has reported the failure.
        let _ = self.confirm().await;
        while self.with(|state, _| state.is_sending || state.replica.has_updates()) == Ok(true) {
            env::sleep(Duration::from_millis(5)).await;
        }
    }

    async fn run(self: Arc<Self>) {
        self.shared.want_fast_rejoin(true).await;
        // Tasks of their own, so that a flood in one direction cannot starve the others.
        let (sender, timer, server) = (Arc::clone(&self), Arc::clone(&self), Arc::clone(&self));
        let calls = self.shared.connections.listen(self.service_name(), CONTROL_TOPIC);
        let _tasks = [
            Scoped::spawn(async move { _ = server.serve_all(calls).await }),
            Scoped::spawn(async move { _ = sender.send_all().await }),
            Scoped::spawn(async move { _ = timer.keep_time().await }),
        ];
        self.receive_all(self.subscribe(CONTROL_TOPIC)).await;
        let mut state = self.lock();
        (state.is_closed, state.follows) = (true, Follows::new(Reach::CutOff));
    }

    /// Passes the subscription's messages to the replica until it ends. Lost messages are ignored,
    /// since the next digest reveals what is missing.
    async fn receive_all(&self, mut subscription: Subscription) {
        while let Some(event) = subscription.next().await {
            if let Event::Message(message) = event {
                self.receive(message.stream.sender, message.stream.topic, &message.payload).await;
            }
        }
    }

    /// The service id under which this item index accepts calls from other replicas, derived from
    /// its topic prefix.
    fn service_name(&self) -> TopicId {
        id_of(&carrier(self.space.prefix))
    }

    async fn serve_all(&self, mut calls: Listener) -> Result<(), ItemError> {
        while let Some(Incoming { caller, request, responder }) = calls.recv().await {
            let request = Message::parse(&request, &self.space.limits);
            let page = self.with(|State { replica, follows, .. }, now| match request {
                Ok(Message::Request(request)) => replica.serve(caller, &request, now),
                Ok(Message::Hello(pattern)) => {
                    Some(replica.inventory(&pattern, follows.knows_sources(&pattern, now.ms), now))
                }
                _ => None,
            });
            if let Some(page) = page? {
                if page.is_empty() {
                    self.has_output.notify_one();
                }
                responder.respond(Priority::Normal, encode_answer(&page).into());
            }
        }
        Ok(())
    }

    /// Sends `request` to member `to`, which replicates `topic`, and awaits the response.
    async fn call(&self, to: MemberId, topic: &str, request: &Message) -> Result<Bytes, CallError> {
        let call = connection::Request {
            to,
            service: self.service_name(),
            answer_topic: carrier(topic).into(),
            priority: Priority::Normal,
            body: request.encode().into(),
            answer_bytes_max: ANSWER_BYTES_MAX,
        };
        let answer = Arc::clone(&self.shared.connections).fetch(call, CALL_PATIENCE);
        env::timeout(CALL_TIME_MAX, answer).await.unwrap_or(Err(CallError::Timeout))
    }

    async fn fetch_inventory(self: Arc<Self>, pattern: Pattern, to: MemberId, topic: Arc<str>) {
        let hello = Message::Hello(pattern.clone());
        let answer = self.call(to, &topic, &hello).await;
        let _ = self.with(|State { replica, follows, .. }, now| {
            let messages = split_answer(answer.as_deref().unwrap_or_default());
            let mut has_all_sources = false;
            for message in messages.filter_map(|it| Message::parse(it, &self.space.limits).ok()) {
                match &message {
                    Message::Announce(topic, _)
                        if pattern.matches(topic) && follows.receives(topic) =>
                    {
                        replica.receive(to, message, None, now);
                    }
                    _ => has_all_sources = message == hello,
                }
            }
            follows.on_call_end(&pattern, to, answer.map(|_| has_all_sources));
        });
    }

    async fn fetch_page(self: Arc<Self>, request: Request) {
        let (id, to) = ((Arc::clone(&request.topic), request.publisher), request.to);
        let answer = self.call(to, &id.0, &Message::Request(request)).await;
        for message in split_answer(answer.as_deref().unwrap_or_default()) {
            self.receive(to, id_of(&carrier(&id.0)), message).await;
        }
        let _ = self.with(|state, now| state.replica.on_call_end(&id, answer.map(drop), now));
        self.has_output.notify_one();
    }

    /// Parses and authorizes a replication message that arrived on the multicast topic `carrier`,
    /// and applies it to the replica. Drops it if it is invalid.
    async fn receive(&self, sender: MemberId, carrier: TopicId, bytes: &[u8]) -> Option<()> {
        let message = Message::parse(bytes, &self.space.limits).ok()?;
        let topic = message.topic().cloned();
        (id_of(&carrier_of(topic.as_deref())) == carrier).then_some(())?;
        let mut author = None;
        if let Message::Batch(batch) = &message {
            let id = (Arc::clone(&batch.topic), batch.credentials.id());
            if self.lock().replica.author(&id).is_none() {
                let claimed = batch.credentials.clone();
                let check =
                    move |driver: &mut _, now| access::authorize(driver, now, &id.0, &claimed);
                author = Some(self.shared.act(check).await??);
            }
        }
        let handled = self.with(|state, now| {
            match &topic {
                Some(topic) => state.follows.on_message(sender, topic, now.ms),
                None => self.has_output.notify_one(),
            }
            if topic.is_none_or(|topic| state.follows.receives(&topic)) {
                state.replica.receive(sender, message, author, now);
            }
            if state.replica.may_request() {
                self.has_output.notify_one();
            }
        });
        // A batch can take milliseconds, and the node may run on the same thread.
        if bytes.len() > 4096 {
            tokio::task::yield_now().await;
        }
        handled.ok()
    }

    async fn send_all(self: &Arc<Self>) -> Result<(), ItemError> {
        let mut carriers = BTreeMap::new();
        loop {
            while let Some(request) = self.with(|state, _| state.replica.poll_call())? {
                env::spawn(Arc::clone(self).fetch_page(request));
            }
            let message = self.with(|state, now| {
                let hello = state.follows.poll_hello(now.ms).map(Message::Hello);
                let message = hello.or_else(|| state.replica.poll_transmit());
                state.is_sending = message.is_some();
                message
            })?;
            let Some(message) = message else {
                self.has_output.notified().await;
                continue;
            };
            if carriers.len() > FOLLOWS_MAX {
                carriers.clear();
            }
            let topic = carriers.entry(message.topic().cloned()).or_insert_with_key(|topic| {
                TopicHandle::new(Arc::clone(&self.shared), &carrier_of(topic.as_deref()))
            });
            if let Err(error) = topic.publish(message.encode()).await {
                tracing::debug!(%error, "an item message was not sent");
            }
            tokio::task::consume_budget().await;
        }
    }

    async fn keep_time(self: &Arc<Self>) -> Option<()> {
        let (mut refused, mut last) = (BTreeSet::new(), Instant::now());
        for tick in 1_u64.. {
            env::sleep(Duration::from_millis(TICK_MS)).await;
            let reach = reach(&self.shared).await?;
            let has_paused = std::mem::replace(&mut last, Instant::now()).elapsed() > PAUSE;
            let paths = |node: &CoreNode| (node.is_link_congested(), node.longest_rtt());
            let (is_congested, rtt) = self.shared.inspect(paths).await?;
            let is_full = self.with(|state, now| {
                state.follows.on_paths(rtt, is_congested, now.ms);
                state.follows.tick(reach, has_paused, &mut state.replica, now.ms);
                if reach == Reach::CutOff {
                    state.replica.postpone_checkpoints(now);
                }
                state.replica.tick(now);
                state.replica.is_full(now)
            });
            self.has_output.notify_one();
            if self.with(|state, now| state.follows.needs_search(now.ms)).ok()? {
                let members = self.shared.inspect(CoreNode::near_demands).await?;
                self.with(|state, now| state.follows.search(&members, now.ms)).ok()?;
            }
            while let Some((pattern, to, topic)) =
                self.with(|state, _| state.follows.poll_call()).ok()?
            {
                env::spawn(Arc::clone(self).fetch_inventory(pattern, to, topic));
            }
            let [kind, says, advice] = self.space.full_alarm;
            if is_full.ok()? {
                self.shared.alarms.raise(Alarm::new(kind, says, advice));
            } else {
                self.shared.alarms.clear(kind);
            }
            if tick.is_multiple_of(RECHECK_TICKS) {
                refused = self.recheck(&refused).await?;
            }
        }
        None
    }

    /// Discards the items of publishers that have lost their certificate or permission. Two
    /// consecutive checks must fail, since a busy node may postpone verifying a certificate.
    async fn recheck(&self, refused_before: &BTreeSet<SourceId>) -> Option<BTreeSet<SourceId>> {
        let (ids, mut refused) = (self.lock().replica.source_ids(), BTreeSet::new());
        for ids in ids.chunks(FOLLOWS_MAX) {
            let claim = |id: &SourceId| {
                Some((id.clone(), self.lock().replica.author(id)?.credentials.clone()))
            };
            let claims: Vec<_> = ids.iter().filter_map(claim).collect();
            let verdicts = self.shared.act(|driver, now| {
                let check =
                    |(id, it): (SourceId, _)| (access::authorize(driver, now, &id.0, &it), id);
                claims.into_iter().map(check).collect::<Vec<_>>()
            });
            for (author, id) in verdicts.await? {
                let applied = self.with(|state, _| match author {
                    Some(author) => state.replica.set_author(&id, author),
                    // If this member regains its right, others fetch its items again.
                    None if id.1 == self.shared.id() => (),
                    None if refused_before.contains(&id) => state.replica.forget(&id),
                    None => drop(refused.insert(id)),
                });
                applied.ok()?;
            }
        }
        Some(refused)
    }
}

fn carrier_of(topic: Option<&str>) -> String {
    topic.map_or_else(|| CONTROL_TOPIC.into(), carrier)
}

async fn reach(shared: &Shared) -> Option<Reach> {
    let (has_seeds, remembers) = (shared.seeds.has_others(), shared.remembered > 0);
    let reach = move |node: &CoreNode| match node.member_count() {
        _ if crate::table::seems_cut_off(node) => Reach::CutOff,
        ..=1 if (has_seeds || remembers) && node.round() < JOIN_ROUNDS => Reach::Joining,
        ..=1 if has_seeds => Reach::CutOff,
        ..=1 => Reach::Alone,
        _ if !node.table().is_synchronized() => Reach::Joining,
        count if count > node.members().count() => Reach::Regions,
        _ => Reach::Region,
    };
    shared.inspect(reach).await
}
