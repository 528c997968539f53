//! One run of an agent or a program, from its start to its end.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use spinglass::env::simulated::{Process, time};
use spinglass::{Node, StartError, Store, StoreOptions, VotingRole, env};
use spinglass_agent::services::Registry;
use spinglass_agent::{Agent, kv};
use spinglass_mqtt::Broker;
use tokio::sync::{oneshot, watch};

use crate::network::ip_of;
use crate::plan::{Plan, TINY_LIMIT};
use crate::{dice, log};

const GOOD_BYE_TIMEOUT: Duration = Duration::from_secs(4);
/// Limits of a subscription's queue that the few messages of a run can exceed.
const SHORT_QUEUE_EVENTS: usize = 64;
const SHORT_QUEUE_BYTES: usize = 256 << 10;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// An agent: a member with a disk, a persistent identity and the default port.
    Agent,
    /// A program that runs as long as its machine.
    Program,
    ShortLived,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum State {
    Starting,
    Running,
    Stopping,
    /// The member has left, and reported that all its messages were sent.
    Closed,
    Ended,
}

pub(crate) struct Member {
    pub(crate) number: usize,
    pub(crate) kind: Kind,
    pub(crate) machine: usize,
    pub(crate) process: Process,
    pub(crate) state: watch::Sender<State>,
    /// When the member's test clients started. A hung disk can delay that until long after its
    /// process started.
    pub(crate) started_at: Cell<Duration>,
    /// When the member's process ended, if it has.
    pub(crate) ended_at: Cell<Option<Duration>>,
    /// The end of the member's last pause, which is in the future during a pause.
    pub(crate) paused_until: Cell<Duration>,
    /// The last time at which the member's health status was seen to be other than ok.
    pub(crate) unwell_at: Cell<Duration>,
    /// The first time at which the member was seen to have the alarm about a link.
    pub(crate) link_alarm_at: Cell<Option<Duration>>,
    agent: RefCell<Option<Agent>>,
}

/// The components of a running member that must be shut down: its node, store, service registry and
/// MQTT broker.
pub(crate) struct Parts {
    node: Arc<Node>,
    store: Store,
    registry: Option<Registry>,
    broker: Option<Broker>,
}

impl Member {
    pub(crate) fn new(number: usize, kind: Kind, machine: usize) -> Self {
        let rate = 1.0 + (dice::unit() - 0.5) * 2e-4;
        let member = Self {
            number,
            kind,
            machine,
            process: Process::start(machine, dice::seconds(1.0, 1e6), rate),
            state: watch::Sender::new(State::Starting),
            started_at: Cell::new(time()),
            ended_at: Cell::default(),
            paused_until: Cell::default(),
            unwell_at: Cell::default(),
            link_alarm_at: Cell::default(),
            agent: RefCell::default(),
        };
        log::name(member.process, &member.to_string());
        member
    }

    pub(crate) fn is_agent(&self) -> bool {
        self.kind == Kind::Agent
    }

    pub(crate) fn state(&self) -> State {
        *self.state.borrow()
    }

    pub(crate) fn is_running(&self) -> bool {
        self.state() == State::Running
    }

    pub(crate) async fn until(&self, state: State) {
        drop(self.state.subscribe().wait_for(|present| *present >= state).await);
    }

    /// The member's name in the table.
    pub(crate) fn name(&self) -> String {
        if self.is_agent() { format!("a{}", self.machine) } else { format!("p{}", self.number) }
    }

    /// Returns the member's `Agent` API. Members that are ordinary programs have one too, so that
    /// the same workload code runs on both.
    pub(crate) fn agent(&self) -> Agent {
        self.agent.borrow().clone().expect("the member runs")
    }

    pub(crate) fn node(&self) -> Arc<Node> {
        self.agent().node().expect("the member runs")
    }

    pub(crate) fn has_alarm(&self, kind: &str) -> bool {
        self.node().alarms().iter().any(|alarm| alarm.kind == kind)
    }

    /// Spawns a test client as a task in the member's process. The task ends when the member begins
    /// to stop.
    pub(crate) fn spawn(&self, client: impl Future<Output = ()> + 'static) {
        let mut state = self.state.subscribe();
        let client = Box::pin(client);
        self.process.enter(|| {
            dice::spawn(async move {
                tokio::select! {
                    biased;
                    _ = state.wait_for(|state| *state >= State::Stopping) => (),
                    () = client => (),
                }
            });
        });
    }

    /// Runs a client in the member's process and returns its result, or `None` if the member stops
    /// first.
    pub(crate) async fn call<T: 'static>(
        &self,
        client: impl Future<Output = T> + 'static,
    ) -> Option<T> {
        let (done, result) = oneshot::channel();
        self.spawn(async move { drop(done.send(client.await)) });
        result.await.ok()
    }

    /// Starts the member's node, store, service registry and MQTT broker, in the same order as
    /// `spinglass agent`.
    pub(crate) async fn start(&self, plan: &Plan) -> Result<Parts, String> {
        let node = Arc::new(self.start_node(plan).await.map_err(|error| error.to_string())?);
        let options = StoreOptions::default().machine(&self.machine.to_string());
        let mut agent = Agent::new(Arc::downgrade(&node));
        let (store, registry, broker);
        if self.is_agent() {
            node.probe_absent_seeds();
            let is_client = plan.is_lone_client(self.machine);
            let role = if is_client { VotingRole::Client } else { VotingRole::Auto };
            let options = options.agent().role(role).expect(plan.voters() / 2 + 1);
            store = Store::with_options(&node, options);
            node.journals().hold();
            registry = Some(Registry::new(&node, store.clone(), Some(file("state.services"))));
            broker = match plan.features.mqtt {
                true => Some(Broker::start(&node, Some(file("state.mqtt"))).await),
                false => None,
            };
        } else {
            store = Store::with_options(&node, options.role(VotingRole::Client));
            (registry, broker) = (None, None);
        }
        let broker = broker.transpose().map_err(|error| error.to_string())?;
        agent = agent.with_store(store.clone()).with_registry(registry.clone());
        agent = agent.with_broker(broker.clone());
        if let Some(registry) = &registry {
            agent = agent.with_files(&node, &file("state")).await;
            self.spawn(agent.clone().record_history());
            registry.restore().await.map_err(|error| error.to_string())?;
        }
        self.agent.replace(Some(agent));
        Ok(Parts { node, store, registry, broker })
    }

    async fn start_node(&self, plan: &Plan) -> Result<Node, StartError> {
        let mut config = spinglass::Config::default();
        if plan.tiny.streams {
            config.multicast.streams_max = TINY_LIMIT;
        }
        if plan.tiny.rows {
            config.table.rows_max = TINY_LIMIT;
        }
        let address_of = |machine| (ip_of(machine), spinglass::PORT);
        let seeds = (0..plan.machines.min(3)).chain((!self.is_agent()).then_some(self.machine));
        let mut builder = Node::builder()
            .config(config)
            .name(self.name())
            .region(plan.region_of(self.machine))
            .group_key(spinglass::GroupKeys::from_key([7; 32]))
            .seeds(seeds.map(|machine| std::net::SocketAddr::from(address_of(machine))))
            .bind((ip_of(self.machine), 0).into());
        if plan.tiny.history {
            builder = builder.history_bytes_max(plan.tiny_history_bytes());
        }
        if plan.features.topics.is_some_and(|load| load.slow_readers) {
            builder = builder.subscription_limits(SHORT_QUEUE_EVENTS, SHORT_QUEUE_BYTES);
        }
        if plan.tiny.names {
            builder = builder.topic_names_max(TINY_LIMIT);
        }
        if self.is_agent() {
            let key = spinglass::SigningKey::from_seed([self.machine as u8 + 1; 32]);
            builder = builder.bind(address_of(self.machine).into()).signing_key(key);
            builder = builder.state_file(file("state"));
        }
        builder.start().await
    }

    /// Checks the member's health twice a second, as `spinglass status` does, and records the last
    /// time at which it was not ok.
    pub(crate) async fn watch_status(&self) {
        let agent = self.agent();
        loop {
            let is_ok = agent.alarms().is_ok_and(|alarms| alarms.is_empty())
                && agent.store().is_ok_and(|store| kv::outage(store).is_none())
                && agent.history().lost().is_empty();
            if !is_ok {
                self.unwell_at.set(time());
                if self.link_alarm_at.get().is_none() && self.has_alarm("link_loss") {
                    self.link_alarm_at.set(Some(time()));
                }
            }
            env::sleep(Duration::from_millis(500)).await;
        }
    }

    /// Kills the member's simulated process, without a graceful shutdown.
    pub(crate) fn kill(&self) {
        self.state.send_if_modified(|state| {
            *state < State::Closed && std::mem::replace(state, State::Ended) != State::Ended
        });
        self.ended_at.set(self.ended_at.get().or_else(|| Some(time())));
        self.process.kill();
        self.process.enter(|| drop(self.agent.take()));
    }
}

impl Parts {
    /// Stops as `spinglass agent` does after a signal. Returns whether all messages were sent.
    pub(crate) async fn stop(self) -> bool {
        if let Some(broker) = self.broker {
            broker.stop().await;
        }
        if let Some(registry) = self.registry {
            env::timeout(Duration::from_secs(15), registry.close()).await;
        }
        self.store.stop().await;
        self.node.leave(GOOD_BYE_TIMEOUT).await.is_ok()
    }
}

/// A file on the machine's simulated disk.
fn file(name: &str) -> PathBuf {
    PathBuf::from("/simulated").join(name)
}

impl fmt::Display for Member {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = if self.is_agent() { "a" } else { "p" };
        write!(formatter, "{kind}{}#{}", self.machine, self.number)
    }
}
