//! The task that connects an agent to the fleet's store.
//!
//! ```text
//!  observe ──▶ Facts ──▶ rules::next_action ──▶ execute ─┐   until no rule asks for an action
//!     ▲          └─────▶ route, alarms, beacon           │
//!     └──────────────────────────────────────────────────┘
//! ```
//!
//! Each turn starts from the present facts, so a missed event does no harm. Only `observe`,
//! `actions`, `program_log`, `routing`, `alarms` and `announcements` do I/O; the other files are
//! functions of [`Facts`].
//!
//! A *keeper* is a voting replica. A *legacy* store was read from the files of a release whose
//! stores had no id and no leases; its first leader upgrades it. When two stores meet, one *gives
//! way*: it ends, and its agents join the other. A store has *accounted for* a copy once it has
//! recorded where the copy came from, and its revisions have caught up with those of the copy.
//!
//! Debug builds, and so all simulations, check the invariants: those of the facts in
//! [`Facts::check_invariants`] and [`Facts::enter`], and those of the actions in `execute`.

mod actions;
mod alarms;
mod announcements;
mod facts;
mod founding;
mod health;
mod leader;
mod links;
mod observe;
pub(super) mod profiles;
mod program_log;
mod readiness;
mod recovery;
mod report;
mod routing;
mod rules;
mod seed_quorum;
mod shutdown;
pub(super) mod timing;

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{mpsc, oneshot, watch};

use self::actions::Running;
use self::alarms::Conditions;
use self::announcements::Announcer;
use self::facts::{Facts, Phase, Recovery, Shutdown};
use self::routing::Router;
use self::rules::Action;
use self::timing::{BEAT, SILENCE, TICK};
use super::beacon::Query;
use super::files::Record;
use super::program_log::Directory;
use super::rpc::{ANSWERS, CALLS};
use super::{Link, Route, STORE, StoreError, StoreOptions};
use crate::ordered::Registry;
use crate::ordered::WANTED;
use crate::ordered::{self, LOG, OrderedError, OrderedStatus, Survivors};
use spinglass_node::env::{self, Instant};
use spinglass_node::handle::NodeHandle;
use spinglass_node::pubsub::topic::TopicHandle;

/// More actions in a row would mean that rules undo each other.
const ACTIONS_MAX: usize = 16;

type HandoverAnswer = oneshot::Sender<Result<(), StoreError>>;
type RecoveryAnswer = oneshot::Sender<Result<Survivors, StoreError>>;

#[derive(Debug)]
pub(super) enum Request {
    /// Hand over this agent's role before it stops.
    End {
        is_restart: bool,
        done: HandoverAnswer,
    },
    Recover {
        is_confirmed: bool,
        answer: RecoveryAnswer,
    },
    Dismiss,
}

pub(super) struct Supervisor {
    facts: Facts,
    node: NodeHandle,
    registry: Registry,
    /// The topics of the store's group, of its control messages, and of beacons.
    group: TopicHandle,
    control: TopicHandle,
    beacons: TopicHandle,
    link: Arc<Link>,
    route: watch::Sender<Route>,
    running: Option<Running>,
    program_logs: Option<Directory>,
    fleet_at: Option<Instant>,
    /// The record that was last written.
    recorded: Record,
    /// When the writes that the disk had refused were last tried again.
    retried_at: Option<Instant>,
    rejoins_fast: bool,
    announcer: Announcer,
    router: Router,
    conditions: Conditions,
    awaiting_exit: Vec<HandoverAnswer>,
    /// The result that `awaiting_exit` gets at the end.
    handover: Result<(), StoreError>,
    awaiting_recovery: Option<RecoveryAnswer>,
}

impl Supervisor {
    pub(super) fn new(
        node: &NodeHandle,
        registry: Registry,
        options: StoreOptions,
        link: Arc<Link>,
        route: watch::Sender<Route>,
    ) -> Self {
        Self {
            facts: observe::first_facts(node, options, link.files.log.is_some()),
            node: node.clone(),
            registry,
            group: node.topic(STORE),
            control: node.topic(&format!("{LOG}{STORE}")),
            beacons: node.topic(WANTED),
            link,
            route,
            running: None,
            program_logs: None,
            fleet_at: None,
            recorded: Record::default(),
            retried_at: None,
            rejoins_fast: false,
            announcer: Announcer::default(),
            router: Router::default(),
            conditions: Conditions::default(),
            awaiting_exit: Vec::new(),
            handover: Ok(()),
            awaiting_recovery: None,
        }
    }

    /// Runs until the agent leaves the store, the node stops, or all store handles are dropped.
    pub(super) async fn run(mut self, mut requests: mpsc::Receiver<Request>) {
        let may = self.beacons.may_subscribe().and_then(|()| self.beacons.may_publish());
        if let Err(denied) = may {
            return self.close(OrderedError::Denied { topic: WANTED.into(), denied });
        }
        let (mut beacons, mut events) = (self.beacons.subscribe(), Vec::new());
        self.skip_stale().await;
        self.restore().await;
        self.claim_program_log().await;
        while self.turn().await.is_some() {
            let pause = env::sleep(self.pause());
            let status = self.facts.member.as_ref().map(|member| &member.status);
            tokio::select! {
                biased;
                request = requests.recv() => match request {
                    Some(request) => self.on_request(request),
                    None => break,
                },
                count = beacons.next_batch(&mut events) => if count == 0 {
                    break;
                },
                () = self.link.wake.notified() => (),
                () = replica_changed(self.running.as_ref().zip(status)) => (),
                () = pause => (),
            }
            for event in events.drain(..) {
                self.on_event(event);
            }
        }
        self.link.files.retry().await;
        self.close_program_log().await;
        if let Some(directory) = &self.program_logs {
            directory.release();
        }
        self.close(OrderedError::Closed);
        for done in self.awaiting_exit {
            drop(done.send(self.handover.clone()));
        }
    }

    /// Returns `None` once the supervisor should stop. The route and the beacon go out last, so
    /// that they show no intermediate state, and name no store that is not yet on disk.
    async fn turn(&mut self) -> Option<()> {
        for count in 1..=ACTIONS_MAX {
            self.observe().await?;
            let Some(action) = rules::next_action(&self.facts) else { break };
            debug_assert!(count < ACTIONS_MAX, "the rules do not come to rest: {action:?}");
            let is_last = matches!(action, Action::Propose(_) | Action::Freeze(..));
            self.execute(action).await?;
            if is_last {
                break;
            }
        }
        self.record().await;
        self.retry_writes().await;
        let is_needed = self.running.is_some() || self.facts.is_wanted();
        if is_needed != std::mem::replace(&mut self.rejoins_fast, is_needed) {
            self.node.shared().want_fast_rejoin(is_needed).await;
        }
        self.publish_route();
        self.announce();
        if cfg!(debug_assertions) {
            self.facts.check_invariants(self.route.borrow().is_serving);
        }
        Some(())
    }

    /// Lets the store's topics skip messages lost in a network partition, so that they do not delay
    /// later ones. The store resends or fetches all that it needs.
    async fn skip_stale(&self) {
        let [calls, answers] = [CALLS, ANSWERS].map(|name| self.node.topic(name));
        let own = [&self.control, &calls, &answers].map(|it| it.for_member(self.facts.own).topic());
        let shared = [&self.group, &self.control, &self.beacons].map(TopicHandle::topic);
        let topics = own.into_iter().chain(shared);
        self.node
            .shared()
            .act(|driver, now| {
                for it in topics {
                    driver.skip_stale(now, it);
                }
            })
            .await;
    }

    fn pause(&self) -> Duration {
        let facts = &self.facts;
        let is_busy = facts.shutdown.is_some()
            || facts.recovery.is_some()
            || matches!(facts.phase, Phase::Campaigning | Phase::Ended)
            || self.announcer.is_pending()
            || !self.route.borrow().is_ready
            || facts.member.as_ref().is_some_and(|member| member.is_proposing)
            || facts.leader_query().is_some_and(|query| query != Query::None);
        match facts.member {
            _ if is_busy => TICK,
            None if facts.is_wanted() => 3 * TICK,
            None if facts.known.is_none() && !facts.is_asked_to_found() => SILENCE,
            _ => BEAT,
        }
    }

    fn on_request(&mut self, request: Request) {
        let since = Instant::now();
        match request {
            Request::End { is_restart, done } => {
                self.facts.shutdown.get_or_insert(Shutdown { since, is_restart });
                self.awaiting_exit.push(done);
                self.publish_route();
                self.link.leases.lose_all();
            }
            Request::Recover { is_confirmed, answer } => match ordered::may_recover(&self.group) {
                Ok(()) => {
                    self.facts.recovery = Some(Recovery { since, is_confirmed });
                    self.awaiting_recovery = Some(answer);
                }
                Err(error) => drop(answer.send(Err(error.into()))),
            },
            Request::Dismiss => self.dismiss(),
        }
    }
}

/// Resolves when the replica's status differs from the observed one, or the store's identity has
/// changed.
async fn replica_changed(replica: Option<(&Running, &OrderedStatus)>) {
    let Some((Running { replica, .. }, observed)) = replica else { return pending().await };
    let key = |it: &OrderedStatus| {
        (it.is_member, it.is_paused, it.is_returning, it.view.number, it.sequencer)
    };
    let mut status = replica.group().watch_status();
    tokio::select! {
        biased;
        () = replica.signals.identity.notified() => (),
        _ = status.wait_for(|status| key(status) != key(observed)) => (),
    }
}
