//! The handle to a running member.

mod journals;
mod rendezvous;
mod wait;

use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use spinglass_core::table::ZonePath;
use spinglass_core::transport::PathStats;
use spinglass_core::{
    Driver, Incarnation, LimitStats, Member, MemberId, Node as CoreNode, Pattern, PatternError,
    TopicId,
};
use tokio::sync::oneshot;

use self::journals::JournalsSlot;
pub use self::wait::{Absent, WaitError};
use crate::directives::Directives;
use crate::gateway::{Gateway, ItemSpace};
use crate::group::{Group, TopicHandle};
use crate::items::Items;
use crate::rpc::{self, Dispatcher, RpcStats};
use crate::services::Services;
use crate::table::Table;
use spinglass_journal::Journals;
use spinglass_node::alarms::Alarm;
use spinglass_node::delivery::event::Event;
use spinglass_node::delivery::loss::Loss;
use spinglass_node::delivery::topics::{self, Topic};
use spinglass_node::error::{Closed, StartError, Unsent};
use spinglass_node::history_log::HistoryStatus;
use spinglass_node::net::traffic::Traffic;
use spinglass_node::pubsub::groups::Groups;
use spinglass_node::pubsub::sightings::Sightings;
use spinglass_node::runtime::faults::Dropper;
use spinglass_node::runtime::inbox::Command;
use spinglass_node::runtime::task::Task;
use spinglass_node::shared::Shared;
use spinglass_node::start::{Running, Starting};
use spinglass_node::stats::Stats;
use spinglass_node::storage::Disk;
use spinglass_store::ordered::{self, OrderedStatus, Registry};
use spinglass_store::store::{HostsStore, Store, StoreSlot};

/// Time that [`Node::close`] allows for sending queued messages.
const CLOSE_DEADLINE: Duration = Duration::from_secs(5);

/// A running member of the fleet, and the entry point to its topics, store, items, table and
/// services.
///
/// Dropping it stops it at once, with a good-bye but without sending the queued messages;
/// [`close`](Self::close) does it in good order. Its groups and subscriptions end with it.
#[derive(Debug)]
pub struct Node {
    running: Running,
    dispatcher: Arc<Dispatcher>,
    /// The ordered groups that this node is or was in.
    registry: Registry,
    store: StoreSlot,
    journals: JournalsSlot,
    items: Items,
    services: Services,
}

impl Node {
    /// Adds the features to a member, and starts it.
    pub(crate) fn run(mut starting: Starting) -> Result<Self, StartError> {
        let dispatcher = Arc::new(Dispatcher::new(rpc::start(&mut starting)?));
        let (running, registry) = (starting.run(), Registry::default());
        let Running { shared, status, info } = &running;
        let items = Items::new(Arc::clone(shared), status.clone(), info.is_ephemeral);
        let services = Services::new(Arc::clone(shared), status.clone());
        let store = StoreSlot::new(running.handle(), registry.clone());
        let journals = JournalsSlot::default();
        Ok(Self { running, dispatcher, registry, store, journals, items, services })
    }

    pub(crate) const fn shared(&self) -> &Arc<Shared> {
        &self.running.shared
    }

    pub(crate) fn requests(&self) -> &Arc<rpc::Shared> {
        self.dispatcher.shared()
    }

    /// Starts a gateway to another messaging protocol, with its own item index configured by
    /// `space`. Call it only once.
    #[doc(hidden)]
    #[must_use]
    pub fn gateway_with(&self, space: ItemSpace) -> Gateway {
        Gateway::new(Arc::clone(self.requests()), self.items.in_space(space))
    }

    /// Returns a handle for publishing and subscribing on the topic `name`.
    #[must_use]
    pub fn topic(&self, name: &str) -> TopicHandle {
        let topic = self.running.handle().topic(name);
        Group::new(topic, Arc::clone(&self.dispatcher), self.registry.clone())
    }

    /// A topic to publish and subscribe to; an alias of [`topic`](Self::topic).
    #[must_use]
    pub fn group(&self, topic: &str) -> Group {
        self.topic(topic)
    }

    /// The fleet's key-value store and locks. Every call returns the same store, which runs as long
    /// as the node. The first call starts it, and must be made within a Tokio runtime.
    ///
    /// For other options, call [`Store::with_options`] first: this method then returns that store,
    /// provided that a handle to it still exists.
    #[must_use]
    pub fn store(&self) -> Store {
        self.store.get_or_start()
    }

    /// The fleet's journals: topics whose messages are acknowledged by a quorum of disks, and can
    /// be read again. The first call starts the [store](Self::store), within a Tokio runtime.
    ///
    /// ```no_run
    /// # async fn example(node: spinglass::Node) -> Result<(), spinglass::JournalError> {
    /// use spinglass::JournalStart;
    ///
    /// let journal = node.journals().open("sales").await?;
    /// let receipt = journal.publish_with_id("sales/new", "receipt-17", "2 apples").await?;
    /// println!("safe at offset {}", receipt.await?.offset);
    ///
    /// let mut reader = journal.read_durable("ledger", "sales/#", JournalStart::Oldest).await?;
    /// loop {
    ///     let event = reader.next().await?;
    ///     println!("{event:?}");
    ///     reader.ack(event.offset());
    /// }
    /// # }
    /// ```
    #[must_use]
    pub fn journals(&self) -> Journals {
        self.journals.get_or_start(|| {
            let dispatcher = Arc::clone(&self.dispatcher);
            let journals = Journals::new(self.running.handle(), self.store(), dispatcher);
            rpc::start_dispatchers(self.dispatcher.shared(), journals.clone());
            journals
        })
    }

    /// Joins a *durable* queue group on a topic or a pattern. Its jobs lie in the journal of the
    /// first level, which this creates if there is none, and so outlive their publishers' machines.
    /// It is another group than an [ordinary one](Group::subscribe_queue) of the same name.
    pub fn subscribe_durable_queue(&self, topics: &str, group: &str) -> rpc::WorkerBuilder {
        self.topic(topics).subscribe_queue(group).durable(self.journals())
    }

    /// The fleet's [items](crate::items): keyed records that expire.
    #[must_use]
    pub fn items(&self) -> Items {
        self.items.clone()
    }

    /// Returns a handle to the fleet-wide table, which holds the attributes of this region's
    /// members and a summary of each enclosing zone.
    #[must_use]
    pub fn table(&self) -> Table {
        Table::new(Arc::clone(self.shared()), self.running.status.clone())
    }

    /// Returns a handle for offering services, and for looking up their instances and health across
    /// the fleet.
    #[must_use]
    pub fn services(&self) -> Services {
        self.services.clone()
    }

    /// Returns a handle for signed fleet-wide commands (directives): key rotations, revocations and
    /// bans.
    #[must_use]
    pub fn directives(&self) -> Directives {
        Directives::new(Arc::clone(self.shared()))
    }

    /// The [ordered groups](Group::ordered) that this member is in, by topic.
    #[must_use]
    pub fn ordered_groups(&self) -> Vec<(String, OrderedStatus)> {
        self.registry.now()
    }

    /// Offers this node as a witness (tie-breaking voter) to two-member [ordered
    /// groups](Group::ordered), so that they survive the loss of one member. A group must have a
    /// member in this node's region, and the access rules must allow it. A witness receives the
    /// group's messages. Runs until the future is dropped or the node stops.
    pub fn serve_as_witness(&self) -> impl Future<Output = ()> + Send + use<> {
        ordered::serve_as_witness(&self.running.handle(), self.registry.clone())
    }

    /// The same as [`directives`](Self::directives).
    #[must_use]
    pub fn orders(&self) -> Directives {
        self.directives()
    }

    /// This member's id: the hash of its public signing key.
    #[must_use]
    pub const fn id(&self) -> MemberId {
        self.running.info.id
    }

    /// The number that distinguishes this run of the member from earlier ones. It can rise after
    /// startup, if peers know a higher one because the clock was set back and the state file was
    /// lost.
    #[must_use]
    pub fn incarnation(&self) -> Incarnation {
        self.running.status.borrow().incarnation
    }

    /// The address at which other members reach this one: a seed for them. It changes with this
    /// member's path, for example to another port of a relay.
    #[must_use]
    pub fn local_addr(&self) -> SocketAddr {
        self.running.status.borrow().address
    }

    /// Whether the node was given neither a group key nor a certificate. It then runs on loopback
    /// alone, under a private key that its user's programs share.
    #[must_use]
    pub const fn is_development(&self) -> bool {
        self.running.info.development
    }

    /// All known members, this one included; none once the node is closed.
    pub async fn members(&self) -> Vec<Member> {
        self.shared().inspect(|node| node.members().collect()).await.unwrap_or_default()
    }

    /// The number of known members, as of the last event-loop iteration.
    #[must_use]
    pub fn member_count(&self) -> usize {
        self.running.status.borrow().members
    }

    /// Whether this member has seeds, and all of them are its own address.
    #[must_use]
    pub fn is_its_only_seed(&self) -> bool {
        self.shared().seeds.has_any() && !self.shared().seeds.has_others()
    }

    /// A handle to all topics that a pattern matches. `/` separates levels, `+` stands for any one
    /// level, and `#`, at the end, for all further ones.
    ///
    /// # Errors
    /// The pattern is invalid.
    pub fn groups(&self, pattern: &str) -> Result<Groups, PatternError> {
        Ok(Groups::new(Arc::clone(self.shared()), Pattern::new(pattern)?))
    }

    /// Returns the name of a topic that this program has a handle or subscription for, or has just
    /// received through a pattern. The last 4,096 other topic names are also cached.
    #[must_use]
    pub fn topic_text(&self, topic: TopicId) -> Option<Arc<str>> {
        self.shared().names.text(topic)
    }

    /// Describes an [`Event::Gap`] or an [`Event::Lagged`] by its topic, its publisher's name and
    /// its number of messages; `None` for other events. Call it before you read further events.
    #[must_use]
    pub fn loss(&self, event: &Event) -> Option<Loss> {
        self.shared().loss(event)
    }

    /// Returns another member's region that contains or is nested in this node's, such as `/usa`
    /// for a node in `/`. Members of nested regions cannot communicate.
    pub async fn region_in_the_way(&self) -> Option<String> {
        let see = |node: &CoreNode| node.region_in_the_way().map(ToString::to_string);
        self.shared().inspect(see).await.flatten()
    }

    /// This member's active alarms, sorted by kind.
    #[must_use]
    pub fn alarms(&self) -> Vec<Alarm> {
        self.shared().alarms.active()
    }

    /// Raises an alarm of the application's own, which is reported like those of the node. It
    /// replaces an active alarm of the same kind.
    pub fn raise_alarm(&self, alarm: Alarm) {
        self.shared().alarms.raise(alarm);
    }

    /// Clears the alarm of this kind, if it is active.
    pub fn clear_alarm(&self, kind: &str) {
        self.shared().alarms.clear(kind);
    }

    /// Returns a runner for blocking file operations that raises this node's alarm if one hangs. It
    /// is not a stable API.
    #[doc(hidden)]
    #[must_use]
    pub fn disk(&self) -> Disk {
        Disk::new(&self.shared().alarms)
    }

    /// Returns the node's protocol and runtime counters, or their final values if it has stopped.
    pub async fn stats(&self) -> Stats {
        match self.shared().inspect_task(Task::stats).await {
            Some(stats) => stats,
            // A task that is gone has left its counters.
            None => self.shared().last.get().cloned().unwrap_or_default(),
        }
    }

    /// Returns how full the node's bounded internal tables are, and how many entries their limits
    /// have evicted or dropped.
    pub async fn limit_stats(&self) -> LimitStats {
        let mut stats = self.shared().inspect(CoreNode::limit_stats).await.unwrap_or_default();
        let history = &self.shared().history;
        stats.history_bytes = history.bytes();
        stats.history_packets_sent = history.counters.packets_served.load(Ordering::Relaxed);
        stats.history_calls = history.counters.catch_ups.load(Ordering::Relaxed);
        stats.history_abandoned = history.counters.catch_ups_abandoned.load(Ordering::Relaxed);
        stats
    }

    /// Returns the size and age of this member's history, and the subscriptions that are behind it.
    pub async fn history(&self) -> HistoryStatus {
        let absence = self.shared().act(|driver, now| driver.node().absence(now.monotonic)).await;
        let mut status = self.shared().history.status(absence.flatten());
        let now_ms = self.running.status.borrow().wall().as_millis() as u64;
        let queued = self.shared().inspect_task(move |task| task.queued_readers(now_ms)).await;
        status.readers.extend(queued.unwrap_or_default());
        status.readers.sort_by_key(|reader| std::cmp::Reverse(reader.bytes));
        status
    }

    /// Returns the RTT, loss and rate of the paths to sibling regions, and to the zones that hold
    /// the rest of the fleet. Each call also probes them, so later calls get fresher figures.
    pub async fn zone_paths(&self) -> Vec<(ZonePath, PathStats)> {
        let read = |driver: &mut Driver, now| {
            driver.measure_zones(now);
            driver.node().zone_paths(now)
        };
        self.shared().act(read).await.unwrap_or_default()
    }

    /// The counters of [requests and queue groups](crate::rpc).
    #[must_use]
    pub fn rpc_stats(&self) -> RpcStats {
        self.requests().rpc.stats()
    }

    /// The traffic to and from each address, for the few thousand addresses to which this member
    /// sent last, in no order.
    pub async fn traffic(&self) -> Vec<Traffic> {
        // A task that is gone has none any more.
        self.shared().inspect_task(Task::traffic).await.unwrap_or_default()
    }

    /// Lists the topics that this member has seen since it started, with counts of messages
    /// published and of packets received, including on behalf of others.
    pub async fn topics(&self) -> Vec<Topic> {
        // A task that is gone has none any more.
        let mut topics = self.shared().inspect(topics::list).await.unwrap_or_default();
        for topic in topics.iter_mut().filter(|topic| topic.text.is_none()) {
            topic.text = self.shared().names.text(topic.id);
        }
        topics
    }

    /// Starts tracing one in `one_in` messages, reporting when this member sends, receives and
    /// delivers each, and which member it came from. Members with the same `one_in` sample the same
    /// messages, so their reports together show each path. Only the latest caller gets reports.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn follow_messages(&self, one_in: NonZeroU32) -> Result<Sightings, Closed> {
        Sightings::begin(Arc::clone(self.shared()), one_in).await
    }

    /// Drops received datagrams on purpose from now on, each with this probability: for
    /// demonstrations. `seed` determines which ones.
    ///
    /// # Errors
    /// The probability is not between 0 and 1.
    pub fn drop_packets(&self, probability: f64, seed: u64) -> Result<(), StartError> {
        let dropper = Dropper::new(probability, seed)?;
        // A task that is gone receives nothing.
        let _ = self.shared().inbox.command(Command::Drop(dropper));
        Ok(())
    }

    /// Shuts down gracefully: leaves in-memory ordered groups, sends queued messages, stays a few
    /// gossip rounds to retransmit lost ones, waits for the subscribers that are behind for as long
    /// as they make progress, then leaves the fleet.
    ///
    /// # Errors
    /// Not everything could be sent within five seconds, perhaps only to subscribers behind a slow
    /// link. Or no state file keeps the history, and a paused subscriber lacks messages, or none of
    /// a topic's subscribers answers. The node has stopped all the same.
    pub async fn close(self) -> Result<(), Unsent> {
        self.leave_after_readers(CLOSE_DEADLINE).await
    }

    /// Shuts the node down like [`close`](Self::close), with a deadline that also bounds the wait
    /// for subscribers.
    ///
    /// # Errors
    /// Not everything could be delivered within that time; the node has stopped all the same.
    pub async fn close_within(self, within: Duration) -> Result<(), Unsent> {
        self.leave(within).await
    }

    /// Shuts the node down like [`close_within`](Self::close_within), but by reference. Other
    /// holders of the node then see it as closed.
    ///
    /// # Errors
    /// Not everything could be delivered within that time; the node has stopped all the same.
    pub async fn leave(&self, within: Duration) -> Result<(), Unsent> {
        self.shut_down(within, false).await
    }

    /// Shuts the node down like [`close`](Self::close), but by reference, and with `within` for the
    /// sending of queued messages.
    ///
    /// # Errors
    /// As for `close`.
    pub async fn leave_after_readers(&self, within: Duration) -> Result<(), Unsent> {
        self.shut_down(within, true).await
    }

    async fn shut_down(&self, within: Duration, awaits_readers: bool) -> Result<(), Unsent> {
        self.journals.close();
        let within = self.registry.leave_all(within).await;
        self.shared().inbox.begin_closing();
        let within = self.items.flush(within).await;
        let within = self.requests().rpc.drain(within).await;
        let (done, closed) = oneshot::channel();
        if self.shared().inbox.command(Command::Close { within, awaits_readers, done }).is_err() {
            return Ok(());
        }
        match closed.await.map(|bytes| bytes + self.requests().rpc.unsaved_bytes()) {
            Ok(bytes) if bytes > 0 => Err(Unsent { bytes }),
            _ => Ok(()),
        }
    }
}

impl HostsStore for Node {
    fn store_slot(&self) -> &StoreSlot {
        &self.store
    }
}
