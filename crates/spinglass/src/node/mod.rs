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
use crate::env::Disk;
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
use crate::pubsub::subscription::Limits;
use crate::pubsub::topics::Topic;
use crate::rpc::{self, RpcStats};
use crate::runtime::exchange::Exchange;
use crate::runtime::faults::Dropper;
use crate::runtime::inbox::{Act, Command, Inspect};
pub(crate) use crate::runtime::status::NodeStatus;
use crate::runtime::task::Task;
use crate::security::directives::Directives;
use crate::services::{self, Services};
use crate::stats::Stats;
use crate::store::{Store, StoreSlot};
use crate::table::Table;

/// Time that [`Node::close`] allows for sending queued messages.
const CLOSE_DEADLINE: Duration = Duration::from_secs(5);

/// The state that a node's handles and layers share. It dereferences to the event loop's part.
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
    /// How many members this node knew before its start.
    pub(crate) remembered: usize,
    /// The seeds that may be other members.
    pub(crate) seeds: Seeds,
    /// The lock on the state, which the node's task owns.
    pub(crate) state_lock: Weak<File>,
    /// The number of layers that want this node to return quickly from a partition.
    pub(crate) rejoin_users: Arc<AtomicUsize>,
    /// The core remembers one path question, so tasks take turns.
    pub(crate) path_question: AssertUnwindSafe<tokio::sync::Mutex<()>>,
    /// Requests, workers and queue groups.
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
    /// This member's name.
    pub(crate) fn id(&self) -> MemberId {
        let key = self.signer.public_key();
        MemberId(spinglass_crypto::hash(spinglass_core::crypto::Domain::Member, &key.0).0)
    }

    /// The time after which a member's answer is overdue, as far as it is known. Has the path
    /// measured for the next call.
    pub(crate) async fn timeout_of(&self, member: MemberId) -> Duration {
        let measure = move |driver: &mut Driver, now| {
            driver.measure_path(now, member);
            driver.node().rtt(member).map(|rtt| rtt.timeout())
        };
        self.act(measure).await.flatten().unwrap_or_default()
    }

    /// A wait for members that are not known yet: `least`, and so many round trips of the longest
    /// path in use.
    pub(crate) async fn fleet_timeout(&self, least: Duration, round_trips: u32) -> Duration {
        least + self.inspect(CoreNode::longest_rtt).await.unwrap_or_default() * round_trips
    }

    /// Adds or removes a layer that wants fast rejoin.
    pub(crate) async fn want_fast_rejoin(&self, is_wanted: bool) {
        self.act(self.fast_rejoin_change(is_wanted)).await;
    }

    /// Returns a call for the node's task that adds or removes a layer that wants fast rejoin.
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

    /// Reads from the core. `None` if the node is gone.
    pub(crate) async fn inspect<T: Send + 'static>(
        &self,
        inspect: impl FnOnce(&CoreNode) -> T + Send + 'static,
    ) -> Option<T> {
        self.inspect_task(|task| inspect(task.node())).await
    }

    /// Reads from the task, which has more than the core: the sockets' counters, for example.
    /// `None` if the node is gone.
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

    /// Makes calls to the core, and returns their result. `None` if the node is gone.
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

/// Facts about a member from before its task begins.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NodeInfo {
    pub(crate) id: MemberId,
    pub(crate) development: bool,
    /// Whether the node's key was generated for this run.
    pub(crate) is_ephemeral: bool,
}

/// A running member of the group.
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
    /// Starts the description of a member.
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

    pub(crate) fn handle(&self) -> NodeHandle {
        NodeHandle::new(&self.shared)
    }

    /// Starts a gateway to another protocol, whose items have this space. Call it once.
    #[doc(hidden)]
    #[must_use]
    pub fn gateway_with(&self, space: ItemSpace) -> Gateway {
        Gateway::new(Arc::clone(&self.shared), self.items.in_space(space))
    }

    /// A topic to publish and subscribe to.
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

    /// The hierarchical table: this agent's row, its region's, and a summary of every zone above.
    #[must_use]
    pub fn table(&self) -> Table {
        Table::new(Arc::clone(&self.shared), self.node_status.clone())
    }

    /// The services of the fleet: which machines serve what, and how they do.
    #[must_use]
    pub fn services(&self) -> Services {
        Services::new(Arc::clone(&self.shared), self.node_status.clone())
    }

    /// Directives: new link keys, revocations, bans.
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

    /// This member's name.
    #[must_use]
    pub const fn id(&self) -> MemberId {
        self.known.id
    }

    /// This member's incarnation. It may become a later one after the start: if the clock was set
    /// back and the state file was lost, other members know a later one than the member has chosen.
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

    /// Whether the node runs under the development key, which keeps nothing secret.
    #[must_use]
    pub const fn is_development(&self) -> bool {
        self.known.development
    }

    /// All known members, this one included; none once the node is closed.
    pub async fn members(&self) -> Vec<Member> {
        self.shared.inspect(|node| node.members().collect()).await.unwrap_or_default()
    }

    /// The number of known members, as of the task's last turn.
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

    /// A topic's text, if this program has a handle or a subscription for the topic, or has just
    /// received a message of it by a pattern. The texts of the last 4,096 other topics are known,
    /// too.
    #[must_use]
    pub fn topic_text(&self, topic: TopicId) -> Option<Arc<str>> {
        self.shared.names.text(topic)
    }

    /// Another member's region that lies within this node's region, or around it, such as `/usa`
    /// for a node in `/`. Two such members cannot communicate.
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

    /// Runs the file operations of the agent's layers. It is not a stable API.
    #[doc(hidden)]
    #[must_use]
    pub fn disk(&self) -> Disk {
        Disk::new(&self.shared.alarms)
    }

    /// All counters of the node.
    pub async fn stats(&self) -> Stats {
        match self.shared.inspect_task(Task::stats).await {
            Some(stats) => stats,
            // A task that is gone has left its counters.
            None => self.shared.last.get().cloned().unwrap_or_default(),
        }
    }

    /// The use of the node's bounded tables, and what their limits have cost.
    pub async fn limit_stats(&self) -> LimitStats {
        self.shared.inspect(CoreNode::limit_stats).await.unwrap_or_default()
    }

    /// Round trip, loss and rate of the paths to the other regions beside this member's, and to the
    /// zones that contain the rest. Each call also probes them, so a later one has newer figures.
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

    /// The topics that this member has met since it started, with a tally of the messages that it
    /// published and of the packets that it received, also for others.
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

    /// Reports one in this many messages from now on: when this member sends, receives and delivers
    /// it, and from which member it came. All members with the same `one_in` follow the same
    /// messages, so their reports together show each message's path. The last caller gets the
    /// reports, and earlier ones get no more.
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

    /// Leaves the ordered groups that are in memory, sends the published messages, stays a few
    /// rounds to repair their losses, leaves the fleet and stops.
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

    /// Shuts the node down like [`close_within`](Self::close_within), for a node to which others
    /// still hold a reference: they find it gone.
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
