//! The task that connects an agent to the fleet's store.
//!
//! Each turn reconciles from the current state, so a missed event does no harm:
//!
//! | file | decides |
//! |---|---|
//! | `membership` | which store this agent knows; founding, joining, switching to another store |
//! | `profiles` | the members' roles and machines, by which the group chooses its keepers |
//! | `health` | which keepers count, how many failures are tolerated, and the alarms about that |
//! | `leader` | as the store's leader: invitations, opening, the upgrade, meeting other stores |
//! | `shutdown` | the handover before the agent stops, and recovery from outside the group |
//! | `routing` | where calls go, the report and the alarms |
//! | `readiness` | whether the operator may stop another agent |
//! | `announcements` | when beacons are sent |
//!
//!
//! A *keeper* is a voting replica. A *released* agent runs an older version, and a *legacy* store
//! is one that has not been upgraded, so that such agents can still join it. When two stores meet,
//! one *gives way*: it ends, and its agents join the other. A store has *accounted for* a copy once
//! it has recorded where the copy came from, and its revisions have caught up with those of the
//! copy.
//! Invariants:
//! - An agent that knows of a store founds another only when an operator recovers it.
//! - A replica is given up only after its content is kept as the [`struct@Copy`].
//! - Calls are served only by a store that has accounted for this agent's copy.

mod announcements;
mod health;
mod leader;
mod links;
mod membership;
pub(super) mod profiles;
mod readiness;
mod routing;
mod shutdown;

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::{Incarnation, MemberId, Message};
use tokio::sync::{mpsc, oneshot, watch};

use self::announcements::Announcer;
use self::health::Health;
use self::leader::Leadership;
use self::links::Links;
use self::profiles::Profiles;
use self::readiness::Readiness;
use self::routing::Router;
use self::shutdown::{Handover, Inquiry};
use super::beacon::{Beacon, Peers, Traits, WANTED};
use super::bootstrap::Bootstrap;
use super::copy::Copy;
use super::files::{Files, Record};
use super::gate::StoreGate;
use super::identity::{Absorbed, Identity, StoreId};
use super::legacy::LegacyPeers;
use super::replica::{Replica, is_live};
use super::report::Availability;
use super::rpc::{ANSWERS, CALLS};
use super::{Link, Route, STORE, StoreError, StoreOptions, VotingRole};
use crate::env::{self, Instant, Scoped};
use crate::node::NodeHandle;
use crate::node::fleet::Fleet;
use crate::ordered::{self, LOG, OrderedError, OrderedStatus, Position, Progress, Survivors};
use crate::pubsub::event::Event;
use crate::pubsub::group::Group;
use crate::pubsub::subscription::Subscription;

/// The interval between the supervisor's reconciliation passes while work is in progress.
/// `TURN_MEMBER` applies with a replica, and `TURN_IDLE` otherwise.
const TURN_BUSY: Duration = Duration::from_millis(100);
const TURN_MEMBER: Duration = Duration::from_secs(1);
const TURN_IDLE: Duration = Duration::from_secs(10);
/// How long this agent keeps searching for a store after the last request stopped waiting for one.
const WANTED_FOR: Duration = Duration::from_secs(5);
/// The maximum replication lag at which a replica still counts as healthy.
const LAG_MAX: Duration = Duration::from_millis(1_500);

/// A request from a `Store` handle to the supervisor task.
#[derive(Debug)]
pub(super) enum Request {
    /// Hand over this agent's role in the store before it stops, for good or to restart.
    End {
        is_restart: bool,
        done: oneshot::Sender<()>,
    },
    /// Recover the store at an agent outside the consensus group; without `recovers`, only check
    /// whether that is possible.
    Recover {
        recovers: bool,
        answer: oneshot::Sender<Result<Survivors, StoreError>>,
    },
    Dismiss,
}

/// This agent's replica in the store's consensus group, with the state that the supervisor tracks
/// for it.
struct Member {
    replica: Replica,
    gate: Arc<StoreGate>,
    incarnation: Incarnation,
    /// The consensus group's status as of the supervisor's current pass; `identity` is read in the
    /// same pass.
    status: OrderedStatus,
    identity: Option<Identity>,
    /// Whether the replica has received the store's state since it last joined the consensus group.
    is_inside: bool,
    /// When the replica, in contact with a leader, finished reconciling this agent's saved copy
    /// with the store; `None` until then.
    reconciled_at: Option<Instant>,
    /// Whether the replica has reached its final role since reconciliation: it has become a voter,
    /// or is not needed as one.
    has_role: bool,
    /// The number of the replica's current membership view, and when the replica first saw it.
    view_since: Option<(u64, Instant)>,
    /// Whether the replica was restored from its log, and has not yet checked with other agents
    /// that its store is still current.
    is_unconfirmed: bool,
    /// Whether another agent serves a store that was recovered in place of this one.
    is_superseded: bool,
    /// A store revision that this replica has not applied yet, and when it learned of that
    /// revision; used to measure lag.
    behind: Option<(Position, Instant)>,
    /// The ids of the voting replicas that the leader reports as lost after a long silence.
    lost_keepers: Vec<u128>,
    profiles: Profiles,
    progress: Progress,
    /// Whether the member has asked the group to remove it.
    has_resigned: bool,
    /// When this replica first saw that its store had been superseded by another.
    ended_at: Option<Instant>,
    /// The member's proposal in flight. There is at most one.
    chore: Option<Scoped>,
    leadership: Option<Leadership>,
    /// The background tasks that serve other agents' requests and expire keys and locks.
    tasks: Vec<Scoped>,
}

impl Member {
    const fn is_live(&self) -> bool {
        is_live(&self.status)
    }

    fn is_serving(&self) -> bool {
        let is_open = self.identity.as_ref().is_none_or(|it| it.is_open && it.successor.is_none());
        self.is_live() && self.reconciled_at.is_some() && is_open && !self.is_in_doubt()
    }

    const fn is_in_doubt(&self) -> bool {
        self.is_unconfirmed || self.is_superseded
    }

    fn is_lagging(&self) -> bool {
        self.behind.is_some_and(|(_, since)| since.elapsed() > LAG_MAX)
    }

    fn generation(&self) -> StoreId {
        StoreId::of(self.status.generation)
    }

    fn is_idle(&self) -> bool {
        self.chore.as_ref().is_none_or(Scoped::is_finished)
    }
}

pub(super) struct Supervisor {
    /// The node that the store runs on. The next three fields are its topics for the consensus
    /// group, control messages and status announcements.
    node: NodeHandle,
    group: Group,
    control: Group,
    beacons: Group,
    own: MemberId,
    options: StoreOptions,
    /// The id of the machine that this agent runs on; see [`Traits::machine`].
    machine: u64,
    link: Arc<Link>,
    route: watch::Sender<Route>,
    files: Files,
    started: Instant,
    fleet: Fleet,
    fleet_at: Option<Instant>,
    /// When the number of fleet members last increased.
    grown_at: Option<Instant>,
    peers: Peers,
    released: LegacyPeers,
    /// A subscription to the group's control messages, held while this agent listens from outside
    /// for agents of earlier releases.
    listener: Option<Subscription>,

    known: Option<StoreId>,
    /// The store's id record as last written to disk. `record_failed_at` is when a write of it last
    /// failed.
    recorded: Record,
    record_failed_at: Option<Instant>,
    /// The highest revision that this agent has seen for its store.
    revision: Position,
    /// When this agent last saw evidence that its store had a leader.
    live_at: Option<Instant>,
    has_log: bool,
    copy: Option<Copy>,
    /// Replaced stores that this agent remembers locally, because the current store can't record
    /// them until it is upgraded.
    formers: Vec<Absorbed>,
    member: Option<Member>,
    /// The error from the last failed attempt to start the store replica, and when it occurred.
    failure: Option<(OrderedError, Instant)>,

    wanted_at: Option<Instant>,
    bootstrap: Bootstrap,
    /// The reason why a needed store has not been created yet; `Starting` while this agent is
    /// trying to create it.
    founding: Option<Availability>,
    is_candidate: bool,
    /// Whether the supervisor has asked the node to rejoin quickly after network partitions.
    rejoins_fast: bool,
    announcer: Announcer,
    router: Router,
    readiness: Readiness,
    health: Health,
    links: Links,
    handover: Option<Handover>,
    inquiry: Option<Inquiry>,
}

impl Supervisor {
    pub(super) fn new(
        node: &NodeHandle,
        options: StoreOptions,
        (link, route): (Arc<Link>, watch::Sender<Route>),
    ) -> Self {
        let own = node.shared().id();
        Self {
            node: node.clone(),
            group: node.topic(STORE),
            control: node.topic(&format!("{LOG}{STORE}")),
            beacons: node.topic(WANTED),
            own,
            files: link.files.clone(),
            link,
            route,
            started: Instant::now(),
            fleet: Fleet::default(),
            fleet_at: None,
            grown_at: None,
            peers: Peers::default(),
            released: LegacyPeers::default(),
            listener: None,
            known: None,
            recorded: Record::default(),
            record_failed_at: None,
            revision: Position(0),
            live_at: None,
            has_log: false,
            copy: None,
            formers: Vec::new(),
            member: None,
            failure: None,
            wanted_at: None,
            bootstrap: Bootstrap::new(own, options.expect, node.shared().remembered),
            founding: None,
            is_candidate: false,
            rejoins_fast: false,
            announcer: Announcer::default(),
            router: Router::default(),
            readiness: Readiness::default(),
            health: Health::default(),
            links: Links::default(),
            handover: None,
            inquiry: None,
            machine: options.machine_number().unwrap_or_default(),
            options,
        }
    }

    /// Runs the store's supervisor until the agent leaves the store, the node stops, or all store
    /// handles are dropped.
    pub(super) async fn run(mut self, mut requests: mpsc::Receiver<Request>) {
        let may = self.beacons.may_subscribe().and_then(|()| self.beacons.may_publish());
        if let Err(denied) = may {
            return self.close(OrderedError::Denied { topic: WANTED.into(), denied });
        }
        let (mut beacons, mut events) = (self.beacons.subscribe(), Vec::new());
        self.skip_stale().await;
        self.restore().await;
        while self.turn().await {
            let pause = env::sleep(self.pause());
            tokio::select! {
                biased;
                request = requests.recv() => match request {
                    Some(request) => self.on_request(request),
                    None => break,
                },
                count = beacons.next_batch(&mut events) => if count == 0 {
                    break;
                },
                Some(message) = next_message(&mut self.listener) => {
                    self.released.on_control(&message);
                }
                () = self.link.wake.notified() => (),
                () = member_changed(self.member.as_ref()) => (),
                () = pause => (),
            }
            events.drain(..).for_each(|event| self.on_event(event));
        }
        self.close(OrderedError::Closed);
    }

    /// Runs one round of reconciliation. Returns false once the supervisor should stop.
    ///
    /// The order matters. The replica and the beacons are read before `enter`, so that an agent
    /// that has just learned of a store does not found a second one. The route and the beacon go
    /// out last, so that they reflect the decisions of this turn.
    async fn turn(&mut self) -> bool {
        if !env::is_within(self.fleet_at, TURN_BUSY) {
            let Some(fleet) = self.node.shared().fleet().await else { return false };
            if fleet.size > self.fleet.size || self.fleet.is_cut_off && !fleet.is_cut_off {
                self.grown_at = Some(Instant::now());
            }
            self.bootstrap.observe(&fleet);
            (self.fleet, self.fleet_at) = (fleet, Some(Instant::now()));
            self.count_crowds().await;
        }
        if self.link.is_wanted() {
            self.wanted_at = Some(Instant::now());
        }
        self.follow_member().await;
        self.learn_store().await;
        self.answer_inquiry().await;
        self.enter().await;
        self.record().await;
        self.set_fast_rejoin().await;
        self.place().await;
        self.lead();
        self.check_links();
        self.shed_replica().await;
        if self.hand_over().await {
            return false;
        }
        self.publish_route();
        self.announce();
        true
    }

    /// Lets the store's topics skip messages lost in a network partition, so that they do not delay
    /// later ones. The store resends or fetches all that it needs.
    async fn skip_stale(&self) {
        let [calls, answers] = [CALLS, ANSWERS].map(|name| self.node.topic(name));
        let own = [&self.control, &calls, &answers].map(|it| it.for_member(self.own).topic());
        let shared = [&self.group, &self.control, &self.beacons].map(Group::topic);
        let topics = own.into_iter().chain(shared);
        self.node
            .shared()
            .act(|driver, now| topics.for_each(|it| driver.skip_stale(now, it)))
            .await;
    }

    /// Enables fast rejoining after network partitions while this agent has a store replica or a
    /// waiting request, and disables it otherwise.
    async fn set_fast_rejoin(&mut self) {
        let is_on = self.member.is_some() || self.is_wanted();
        if is_on != std::mem::replace(&mut self.rejoins_fast, is_on) {
            self.node.shared().want_fast_rejoin(is_on).await;
        }
    }

    fn pause(&self) -> Duration {
        let member = self.member.as_ref();
        let is_busy = self.handover.is_some()
            || self.inquiry.is_some()
            || self.is_candidate
            || self.announcer.is_pending()
            || !self.route.borrow().is_ready
            || member.is_some_and(|it| it.ended_at.is_some() || !it.is_idle())
            || member.and_then(|it| it.leadership.as_ref()).is_some_and(Leadership::is_busy);
        if is_busy {
            TURN_BUSY
        } else if self.is_wanted() && member.is_none() {
            3 * TURN_BUSY
        } else if member.is_some() || self.known.is_some() || self.founding.is_some() {
            TURN_MEMBER
        } else {
            TURN_IDLE
        }
    }

    fn on_request(&mut self, request: Request) {
        match request {
            Request::End { is_restart, done } => self.begin_handover(is_restart, done),
            Request::Recover { recovers, answer } => {
                self.inquiry = Some(Inquiry { since: Instant::now(), recovers, answer });
            }
            Request::Dismiss => self.dismiss(),
        }
    }

    fn on_event(&mut self, event: Event) {
        match event {
            Event::Message(message) if message.headers.is_empty() => {
                let has_beacon = self.peers.get(message.stream.sender).is_some();
                self.released.on_call(&message, self.own, has_beacon);
            }
            Event::Message(message) => {
                let Some(beacon) = Beacon::read(&message) else { return };
                self.on_beacon(&beacon);
                if let Some(member) = &mut self.member {
                    member.profiles.on_beacon(message.stream.sender, &beacon);
                }
                self.peers.note(message.stream.sender, beacon);
            }
            Event::MemberUp(_) if self.fleet.size == 1 => self.fleet_at = None,
            Event::MemberDown { id, .. } => {
                self.peers.forget(id);
                self.released.forget(id);
                self.router.forget(id);
            }
            _ => (),
        }
    }

    fn is_wanted(&self) -> bool {
        env::is_within(self.wanted_at, WANTED_FOR)
    }

    /// Whether the fleet is small enough for every agent that uses the store to have a replica.
    const fn is_small(&self) -> bool {
        self.fleet.size <= self.options.replicas_max
    }

    /// Whether this agent should hold a replica when it uses the store: the fleet is small, and the
    /// agent does not have the client role.
    fn wants_replica(&self) -> bool {
        self.is_small() && self.options.role != VotingRole::Client
    }

    fn traits(&self) -> Traits {
        let is_client = self.options.role == VotingRole::Client;
        let has_failed = || self.node.shared().alarms.is_raised(ordered::DISK_ALARM);
        let is_stalled = |it: &Member| it.is_lagging() || it.status.is_paused || has_failed();
        let is_durable = self.files.log.is_some();
        Traits {
            may_keep: !is_client && ordered::may_keep(&self.group).is_ok(),
            is_stalled: self.member.as_ref().is_some_and(is_stalled) || self.links.is_broken,
            is_durable,
            failure_domain: self.fleet.failure_domain(),
            machine: self.machine,
            is_server: self.options.role == VotingRole::Server,
            is_client,
            is_transient: !is_durable && !self.options.is_agent,
        }
    }
}

async fn next_message(listener: &mut Option<Subscription>) -> Option<Message> {
    loop {
        if let Event::Message(message) = listener.as_mut()?.next().await? {
            return Some(message);
        }
    }
}

/// Resolves when the replica's status or the store's metadata has changed since the supervisor's
/// last pass.
async fn member_changed(member: Option<&Member>) {
    let Some(Member { replica, status: known, .. }) = member else { return pending().await };
    let facts = |it: &OrderedStatus| {
        (it.is_member, it.is_paused, it.is_returning, it.view.number, it.sequencer)
    };
    let mut status = replica.group().watch_status();
    tokio::select! {
        biased;
        () = replica.signals.identity.notified() => (),
        _ = status.wait_for(|status| facts(status) != facts(known)) => (),
    }
}
