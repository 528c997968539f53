//! The handle to a running member.

pub(crate) mod fleet;
mod handle;
mod rendezvous;
mod wait;

use std::fs::File;
use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::ops::Deref;
use std::panic::AssertUnwindSafe;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use spinglass_core::table::ZonePath;
use spinglass_core::transport::PathStats;
use spinglass_core::{
    Driver, Incarnation, LimitStats, Member, MemberId, Node as CoreNode, Now, Pattern,
    PatternError, TopicId,
};
use spinglass_crypto::SigningKey;
use tokio::sync::{oneshot, watch};

pub(crate) use self::handle::NodeHandle;
pub use self::wait::{Absent, WaitError};
use crate::alarms::Alarm;
use crate::builder::Builder;
use crate::connection::Connections;
use crate::delivery::event::Event;
use crate::delivery::loss::Loss;
use crate::delivery::subscription::Limits;
use crate::delivery::topics::Topic;
use crate::directives::Directives;
use crate::error::{Closed, StartError, Unsent};
use crate::gateway::{Gateway, ItemSpace};
use crate::items::Items;
use crate::net::traffic::Traffic;
use crate::node::fleet::Seeds;
use crate::ordered::{OrderedStatus, Registry};
use crate::pubsub::causal::Causes;
use crate::pubsub::group::{Group, TopicHandle};
use crate::pubsub::groups::Groups;
use crate::pubsub::sightings::Sightings;
use crate::rpc::{self, RpcStats};
use crate::runtime::exchange::Exchange;
use crate::runtime::faults::Dropper;
use crate::runtime::inbox::{Act, Command, Inspect};
pub(crate) use crate::runtime::status::NodeStatus;
use crate::runtime::task::Task;
use crate::services::{self, Services};
use crate::stats::Stats;
use crate::storage::Disk;
use crate::storage::SaveProgress;
use crate::store::{Store, StoreSlot};
use crate::table::Table;

/// Time that [`Node::close`] allows for sending queued messages.
const CLOSE_DEADLINE: Duration = Duration::from_secs(5);

/// The state shared by a node's handles and protocol layers. It dereferences to the `Exchange`,
/// which the event loop also uses.
#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) exchange: Arc<Exchange>,
    pub(crate) limits: Limits,
    /// This member's private key.
    pub(crate) signer: Arc<SigningKey>,
    /// The ordered groups that this node is or was in.
    pub(crate) registry: Registry,
    /// Messages that this node has published in causal order.
    pub(crate) causes: Causes,
    /// The services that this node offers, and those of others.
    pub(crate) services: services::Shared,
    /// The file for the fleet's store, if this node has a persistent identity.
    pub(crate) store_file: Option<PathBuf>,
    /// A name by which this user's programs know the fleet from start to start; `None` if they are
    /// to keep no store on disk.
    pub(crate) fleet_name: Option<Vec<u8>>,
    /// Whether this is a program whose machine's agent knows a store, also while it is away.
    pub(crate) has_agent_with_store: bool,
    /// The result of the last write of the directives, if this member saves them.
    pub(crate) directives_saved: Option<SaveProgress>,
    pub(crate) functions_saved: Option<SaveProgress>,
    /// The account's key, if the member was given no group key.
    pub(crate) user_key: Option<spinglass_crypto::GroupKeys>,
    /// How many members this node knew before its start.
    pub(crate) remembered: usize,
    /// Tracks whether any configured seed is a member other than this node.
    pub(crate) seeds: Seeds,
    /// A weak reference to the lock on the state file. The node's task owns the lock.
    pub(crate) state_lock: Weak<File>,
    /// The number of components that have enabled fast rejoin after a network partition on this
    /// node.
    pub(crate) rejoin_users: Arc<AtomicUsize>,
    /// Serializes reachability probes between tasks, because the protocol core tracks only one at a
    /// time.
    pub(crate) path_question: AssertUnwindSafe<tokio::sync::Mutex<()>>,
    /// The node's request/reply service, which also runs its workers and queue groups.
    pub(crate) rpc: rpc::Service,
    /// Reliable connections to other members.
    pub(crate) connections: Arc<Connections>,
}

impl Deref for Shared {
    type Target = Exchange;

    fn deref(&self) -> &Exchange {
        &self.exchange
    }
}

impl Shared {
    /// This member's id: the hash of its public signing key.
    pub(crate) fn id(&self) -> MemberId {
        let key = self.signer.public_key();
        MemberId(spinglass_crypto::hash(spinglass_core::crypto::Domain::Member, &key.0).0)
    }

    /// Returns the RTT-based response timeout for `member`, or zero if unknown. Also starts a path
    /// measurement for later calls.
    pub(crate) async fn timeout_of(&self, member: MemberId) -> Duration {
        let measure = move |driver: &mut Driver, now| {
            driver.measure_path(now, member);
            driver.node().rtt(member).map(|rtt| rtt.timeout())
        };
        self.act(measure).await.flatten().unwrap_or_default()
    }

    /// A timeout for responses from members not yet known: `least` plus `round_trips` times the
    /// longest RTT in use.
    pub(crate) async fn fleet_timeout(&self, least: Duration, round_trips: u32) -> Duration {
        least + self.inspect(CoreNode::longest_rtt).await.unwrap_or_default() * round_trips
    }

    /// Registers or unregisters a user of fast rejoin after a network partition, which stays
    /// enabled while it has any users.
    pub(crate) async fn want_fast_rejoin(&self, is_wanted: bool) {
        self.act(self.fast_rejoin_change(is_wanted)).await;
    }

    /// Updates the count of users of fast rejoin after a partition, and returns a closure that
    /// applies the setting on the node's task.
    pub(crate) fn fast_rejoin_change(
        &self,
        is_wanted: bool,
    ) -> impl FnOnce(&mut Driver, Now) + use<> {
        match is_wanted {
            true => self.rejoin_users.fetch_add(1, Ordering::Relaxed),
            false => self.rejoin_users.fetch_sub(1, Ordering::Relaxed),
        };
        let users = Arc::clone(&self.rejoin_users);
        move |it, now| it.set_fast_rejoin(now, users.load(Ordering::Relaxed) > 0)
    }

    /// Runs `inspect` on the protocol state within the node's task, and returns its result; `None`
    /// if the node has stopped.
    pub(crate) async fn inspect<T: Send + 'static>(
        &self,
        inspect: impl FnOnce(&CoreNode) -> T + Send + 'static,
    ) -> Option<T> {
        self.inspect_task(|task| inspect(task.node())).await
    }

    /// Runs `inspect` on the node's task state, which includes socket counters as well as the
    /// protocol state. `None` if the node has stopped.
    pub(crate) async fn inspect_task<T: Send + 'static>(
        &self,
        inspect: impl FnOnce(&Task) -> T + Send + 'static,
    ) -> Option<T> {
        let (answer, seen) = oneshot::channel();
        // The caller may be gone.
        let inspect = Inspect(Box::new(|task| drop(answer.send(inspect(task)))));
        self.inbox.command(Command::Inspect(inspect)).ok()?;
        seen.await.ok()
    }

    /// Runs `act` with mutable access to the protocol driver within the node's task, and returns
    /// its result; `None` if the node has stopped.
    pub(crate) async fn act<T: Send + 'static>(
        &self,
        act: impl FnOnce(&mut Driver, Now) -> T + Send + 'static,
    ) -> Option<T> {
        let (answer, outcome) = oneshot::channel();
        // The caller may be gone.
        let act = Act(Box::new(|driver, now| drop(answer.send(act(driver, now)))));
        self.inbox.command(Command::Act(act)).ok()?;
        outcome.await.ok()
    }
}

/// A node's id and the kinds of keys that it uses, which are fixed at startup.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NodeInfo {
    pub(crate) id: MemberId,
    pub(crate) development: bool,
    /// Whether the node's key was generated for this run.
    pub(crate) is_ephemeral: bool,
}

/// A running member of the fleet, and the entry point to its topics, store, items, table and
/// services.
///
/// Dropping it stops it at once, with a good-bye but without sending the queued messages;
/// [`close`](Self::close) does it in good order. Its groups and subscriptions end with it.
#[derive(Debug)]
pub struct Node {
    shared: Arc<Shared>,
    node_status: watch::Receiver<NodeStatus>,
    known: NodeInfo,
    pub(crate) store: StoreSlot,
    items: Items,
}

impl Node {
    /// Returns a builder with default settings, for configuring and starting a node.
    pub fn builder() -> Builder {
        Builder::default()
    }

    pub(crate) fn new(
        shared: Arc<Shared>,
        node_status: watch::Receiver<NodeStatus>,
        known: NodeInfo,
    ) -> Self {
        let items = Items::new(Arc::clone(&shared), node_status.clone(), known.is_ephemeral);
        Self { shared, node_status, known, store: StoreSlot::default(), items }
    }

    pub(crate) fn shared(&self) -> &Shared {
        &self.shared
    }

    pub(crate) fn handle(&self) -> NodeHandle {
        NodeHandle::new(&self.shared)
    }

    /// Starts a gateway to another messaging protocol, with its own item index configured by
    /// `space`. Call it only once.
    #[doc(hidden)]
    #[must_use]
    pub fn gateway_with(&self, space: ItemSpace) -> Gateway {
        Gateway::new(Arc::clone(&self.shared), self.items.in_space(space))
    }

    /// Returns a handle for publishing and subscribing on the topic `name`.
    #[must_use]
    pub fn topic(&self, name: &str) -> TopicHandle {
        self.handle().topic(name)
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
        self.store.get_or_start(self)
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
        Table::new(Arc::clone(&self.shared), self.node_status.clone())
    }

    /// Returns a handle for offering services, and for looking up their instances and health across
    /// the fleet.
    #[must_use]
    pub fn services(&self) -> Services {
        Services::new(Arc::clone(&self.shared), self.node_status.clone())
    }

    /// Returns a handle for signed fleet-wide commands (directives): key rotations, revocations and
    /// bans.
    #[must_use]
    pub fn directives(&self) -> Directives {
        Directives::new(Arc::clone(&self.shared))
    }

    /// The [ordered groups](Group::ordered) that this member is in, by topic.
    #[must_use]
    pub fn ordered_groups(&self) -> Vec<(String, OrderedStatus)> {
        self.shared.registry.now()
    }

    /// The former name of [`directives`](Self::directives).
    #[must_use]
    pub fn orders(&self) -> Directives {
        self.directives()
    }

    /// This member's id: the hash of its public signing key.
    #[must_use]
    pub const fn id(&self) -> MemberId {
        self.known.id
    }

    /// The number that distinguishes this run of the member from earlier ones. It can rise after
    /// startup, if peers know a higher one because the clock was set back and the state file was
    /// lost.
    #[must_use]
    pub fn incarnation(&self) -> Incarnation {
        self.node_status.borrow().incarnation
    }

    /// The address at which other members reach this one: a seed for them. It changes with this
    /// member's path, for example to another port of a relay.
    #[must_use]
    pub fn local_addr(&self) -> SocketAddr {
        self.node_status.borrow().address
    }

    /// Whether the node was given neither a group key nor a certificate. It then runs on loopback
    /// alone, under a private key that its user's programs share.
    #[must_use]
    pub const fn is_development(&self) -> bool {
        self.known.development
    }

    /// All known members, this one included; none once the node is closed.
    pub async fn members(&self) -> Vec<Member> {
        self.shared.inspect(|node| node.members().collect()).await.unwrap_or_default()
    }

    /// The number of known members, as of the last event-loop iteration.
    #[must_use]
    pub fn member_count(&self) -> usize {
        self.node_status.borrow().members
    }

    /// Whether this member has seeds, and all of them are its own address.
    #[must_use]
    pub fn is_its_only_seed(&self) -> bool {
        self.shared.seeds.has_any() && !self.shared.seeds.has_others()
    }

    /// A handle to all topics that a pattern matches. `/` separates levels, `+` stands for any one
    /// level, and `#`, at the end, for all further ones.
    ///
    /// # Errors
    /// The pattern is invalid.
    pub fn groups(&self, pattern: &str) -> Result<Groups, PatternError> {
        Ok(Groups::new(Arc::clone(&self.shared), Pattern::new(pattern)?))
    }

    /// Returns the name of a topic that this program has a handle or subscription for, or has just
    /// received through a pattern. The last 4,096 other topic names are also cached.
    #[must_use]
    pub fn topic_text(&self, topic: TopicId) -> Option<Arc<str>> {
        self.shared.names.text(topic)
    }

    /// Describes an [`Event::Gap`] or an [`Event::Lagged`] by its topic, its publisher's name and
    /// its number of messages; `None` for other events. Call it before you read further events.
    #[must_use]
    pub fn loss(&self, event: &Event) -> Option<Loss> {
        let (stream, messages, packets) = match event {
            Event::Gap(gap) => (gap.stream, self.shared.gap_counts.get(gap), gap.packets),
            Event::Lagged(it) => {
                (it.stream, Some(it.messages).filter(|it| *it > 0), it.gap_packets)
            }
            _ => return None,
        };
        let (topic, publisher) = (self.topic_text(stream.topic), stream.sender);
        let publisher_name = self.shared.member_names.get(publisher);
        Some(Loss { topic, publisher, publisher_name, messages, packets })
    }

    /// Returns another member's region that contains or is nested in this node's, such as `/usa`
    /// for a node in `/`. Members of nested regions cannot communicate.
    pub async fn region_in_the_way(&self) -> Option<String> {
        let see = |node: &CoreNode| node.region_in_the_way().map(ToString::to_string);
        self.shared.inspect(see).await.flatten()
    }

    /// This member's active alarms, sorted by kind.
    #[must_use]
    pub fn alarms(&self) -> Vec<Alarm> {
        self.shared.alarms.active()
    }

    /// Raises an alarm of the application's own, which is reported like those of the node. It
    /// replaces an active alarm of the same kind.
    pub fn raise_alarm(&self, alarm: Alarm) {
        self.shared.alarms.raise(alarm);
    }

    /// Clears the alarm of this kind, if it is active.
    pub fn clear_alarm(&self, kind: &str) {
        self.shared.alarms.clear(kind);
    }

    /// Returns a runner for blocking file operations that raises this node's alarm if one hangs. It
    /// is not a stable API.
    #[doc(hidden)]
    #[must_use]
    pub fn disk(&self) -> Disk {
        Disk::new(&self.shared.alarms)
    }

    /// Returns the node's protocol and runtime counters, or their final values if it has stopped.
    pub async fn stats(&self) -> Stats {
        match self.shared.inspect_task(Task::stats).await {
            Some(stats) => stats,
            // A task that is gone has left its counters.
            None => self.shared.last.get().cloned().unwrap_or_default(),
        }
    }

    /// Returns how full the node's bounded internal tables are, and how many entries their limits
    /// have evicted or dropped.
    pub async fn limit_stats(&self) -> LimitStats {
        self.shared.inspect(CoreNode::limit_stats).await.unwrap_or_default()
    }

    /// Returns the RTT, loss and rate of the paths to sibling regions, and to the zones that hold
    /// the rest of the fleet. Each call also probes them, so later calls get fresher figures.
    pub async fn zone_paths(&self) -> Vec<(ZonePath, PathStats)> {
        let read = |driver: &mut Driver, now| {
            driver.measure_zones(now);
            driver.node().zone_paths(now)
        };
        self.shared.act(read).await.unwrap_or_default()
    }

    /// The counters of [requests and queue groups](crate::rpc).
    #[must_use]
    pub fn rpc_stats(&self) -> RpcStats {
        self.shared.rpc.stats()
    }

    /// The traffic to and from each address, for the few thousand addresses to which this member
    /// sent last, in no order.
    pub async fn traffic(&self) -> Vec<Traffic> {
        // A task that is gone has none any more.
        self.shared.inspect_task(Task::traffic).await.unwrap_or_default()
    }

    /// Lists the topics that this member has seen since it started, with counts of messages
    /// published and of packets received, including on behalf of others.
    pub async fn topics(&self) -> Vec<Topic> {
        // A task that is gone has none any more.
        let list = |node: &CoreNode| -> Vec<Topic> {
            let topic = |(id, tally)| Topic { id, text: node.topic_text(id).cloned(), tally };
            node.topics().into_iter().map(topic).collect()
        };
        let mut topics = self.shared.inspect(list).await.unwrap_or_default();
        for topic in topics.iter_mut().filter(|topic| topic.text.is_none()) {
            topic.text = self.shared.names.text(topic.id);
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
        Sightings::begin(Arc::clone(&self.shared), one_in).await
    }

    /// Drops received datagrams on purpose from now on, each with this probability: for
    /// demonstrations. `seed` determines which ones.
    ///
    /// # Errors
    /// The probability is not between 0 and 1.
    pub fn drop_packets(&self, probability: f64, seed: u64) -> Result<(), StartError> {
        let dropper = Dropper::new(probability, seed)?;
        // A task that is gone receives nothing.
        let _ = self.shared.inbox.command(Command::Drop(dropper));
        Ok(())
    }

    /// Shuts down gracefully: leaves in-memory ordered groups, sends queued messages, stays a few
    /// gossip rounds to retransmit lost ones, then leaves the fleet.
    ///
    /// # Errors
    /// Not everything could be sent within five seconds, perhaps only to subscribers behind a slow
    /// link; the node has stopped all the same.
    pub async fn close(self) -> Result<(), Unsent> {
        self.close_within(CLOSE_DEADLINE).await
    }

    /// Shuts the node down like [`close`](Self::close), with another deadline.
    ///
    /// # Errors
    /// Not everything could be sent within that time; the node has stopped all the same.
    pub async fn close_within(self, within: Duration) -> Result<(), Unsent> {
        self.leave(within).await
    }

    /// Shuts the node down like [`close_within`](Self::close_within), but by reference. Other
    /// holders of the node then see it as closed.
    ///
    /// # Errors
    /// Not everything could be sent within that time; the node has stopped all the same.
    pub async fn leave(&self, within: Duration) -> Result<(), Unsent> {
        let within = self.shared.registry.leave_all(within).await;
        self.shared.inbox.begin_closing();
        let within = self.items.flush(within).await;
        let within = self.shared.rpc.drain(within).await;
        let (done, closed) = oneshot::channel();
        if self.shared.inbox.command(Command::Close { within, done }).is_err() {
            return Ok(());
        }
        match closed.await.map(|bytes| bytes + self.shared.rpc.unaccepted_bytes()) {
            Ok(bytes) if bytes > 0 => Err(Unsent { bytes }),
            _ => Ok(()),
        }
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // After `close` there is no task left to stop.
        let _ = self.shared.inbox.command(Command::Stop);
    }
}
