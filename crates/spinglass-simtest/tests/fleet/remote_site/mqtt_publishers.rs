//! MQTT publishers that move between agents while their messages wait for the link.

use std::cell::{Cell, RefCell};
use std::future::{pending, poll_fn};
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::{self, Process, time};
use spinglass::env::{sleep, timeout};
use spinglass_mqtt::{Broker, Connect, Message, SubscribeOptions};
use tokio::sync::oneshot;

use super::mqtt_sessions::{link, login};
use super::{REMOTE, SEED, simulation_with, spawn};
use crate::dice;

const S: Duration = Duration::from_secs(1);
const AGENTS: usize = 3;
const PUBLISHERS: usize = 12;
const PAYLOAD_BYTES: usize = 2_000;
const GAPS: &str = "$SYS/broker/gaps";

struct Agent {
    process: Process,
    broker: Broker,
    stop: oneshot::Sender<()>,
    stopped: oneshot::Receiver<()>,
}

/// The agents among which a client moves.
#[derive(Clone, Copy, Default)]
enum Reach {
    #[default]
    Fleet,
    Site,
}

/// Agents behind a balancer that sends clients to those that run.
#[derive(Default)]
struct Fleet {
    agents: RefCell<[Option<Agent>; AGENTS]>,
    reach: Reach,
    cut_off: Rc<Cell<Option<usize>>>,
    is_quiet: Cell<bool>,
    /// For each publisher, the number of its acknowledged messages.
    acknowledged: [Cell<usize>; PUBLISHERS],
}

/// A subscriber's messages from each publisher, without repeats, and its notices of lost ones.
#[derive(Default)]
struct Received {
    numbers: [Vec<usize>; PUBLISHERS],
    notices: Vec<String>,
}

impl Received {
    fn add(&mut self, message: &Message) {
        let text = str::from_utf8(&message.payload).unwrap().trim_end();
        let Some(publisher) = message.topic.strip_prefix("from/") else {
            // A session that continues without its latest copy gets a notice without a count.
            if !text.contains("null") {
                self.notices.push(format!("{text} at {:?}", time()));
            }
            return;
        };
        let numbers = &mut self.numbers[publisher.parse::<usize>().unwrap()];
        let number = text.parse().unwrap();
        if !numbers.contains(&number) {
            numbers.push(number);
        }
    }
}

impl Fleet {
    async fn start(self: &Rc<Self>, machine: usize) {
        let fleet = Rc::clone(self);
        let (stop, is_stopping) = oneshot::channel();
        let (has_stopped, stopped) = oneshot::channel();
        let (has_started, started) = oneshot::channel();
        drop(spawn(machine, async move {
            let node = super::builder(machine).state_file("/simulated/state").start().await;
            let node = node.unwrap();
            let broker = Broker::start(&node, Some("/simulated/state.mqtt".into())).await.unwrap();
            // Clients connect as soon as the port is open.
            let process = Process::current().unwrap();
            let agent = Agent { process, broker: broker.clone(), stop, stopped };
            fleet.agents.borrow_mut()[machine] = Some(agent);
            broker.ready().await;
            _ = has_started.send(());
            _ = is_stopping.await;
            broker.stop().await;
            // A narrow link may not have carried all messages yet. They are in the history.
            _ = node.leave(4 * S).await;
            _ = has_stopped.send(());
            pending::<()>().await;
        }));
        started.await.unwrap();
    }

    async fn stop(&self, machine: usize) {
        let agent = self.agents.borrow_mut()[machine].take().unwrap();
        drop(agent.broker);
        agent.stop.send(()).unwrap();
        agent.stopped.await.unwrap();
        agent.process.kill();
    }

    fn kill(&self, machine: usize) {
        let agent = self.agents.borrow_mut()[machine].take().unwrap();
        drop(agent.broker);
        agent.process.kill();
    }

    fn choose_agent(&self, client: usize) -> usize {
        match self.reach {
            Reach::Fleet => dice::index(AGENTS),
            Reach::Site if client.is_multiple_of(AGENTS) => REMOTE,
            Reach::Site => [SEED, 2][dice::index(2)],
        }
    }

    /// Runs a client's connection in the process of an agent, if that runs.
    async fn visit(&self, machine: usize, connection: impl AsyncFnOnce(Broker) + 'static) {
        let (done, is_done) = oneshot::channel::<()>();
        if let Some(agent) = &self.agents.borrow()[machine] {
            let broker = agent.broker.clone();
            let run = async move {
                connection(broker).await;
                drop(done);
            };
            agent.process.enter(|| simulated::spawn(run));
        } else {
            drop(done);
        }
        _ = is_done.await;
        sleep(S / 10).await;
    }

    /// Publishes a few messages on each connection. Half of the publishers have no session.
    async fn run_publisher(self: Rc<Self>, publisher: usize) {
        let mut login = login(publisher);
        if publisher.is_multiple_of(2) {
            (login.clean_start, login.session_expiry) = (true, 0);
        }
        while !self.is_quiet.get() {
            let (fleet, login) = (Rc::clone(&self), login.clone());
            let connection = async move |broker| fleet.publish(broker, publisher, login).await;
            self.visit(self.choose_agent(publisher), connection).await;
        }
    }

    async fn publish(&self, broker: Broker, publisher: usize, login: Connect) {
        let Ok(mut client) = broker.admit(login).await else { return };
        let acknowledged = &self.acknowledged[publisher];
        for _ in 0..10 {
            let mut message = Message::default();
            message.topic = format!("from/{publisher}").into();
            message.payload = format!("{:PAYLOAD_BYTES$}", acknowledged.get().to_string()).into();
            message.qos = 1;
            if client.publish(message, None).is_err() {
                return;
            }
            if let Some(commit) = client.commit() {
                commit.await;
            }
            if client.check_open().is_err() {
                return;
            }
            acknowledged.update(|count| count + 1);
            sleep(S / 10).await;
        }
    }

    /// Receives in a persistent session, at its `home` agent or else at any.
    async fn run_subscriber(self: Rc<Self>, home: Option<usize>, received: Rc<RefCell<Received>>) {
        let login = login(PUBLISHERS + home.unwrap_or(AGENTS));
        loop {
            let (login, received) = (login.clone(), Rc::clone(&received));
            let connection = async move |broker| {
                let duration = if home.is_some() { 3_600 * S } else { 5 * S };
                timeout(duration, receive(broker, login, &received)).await;
            };
            self.visit(home.unwrap_or_else(|| self.choose_agent(SEED)), connection).await;
        }
    }

    fn has_delivered_all(&self, received: &Received) -> bool {
        let mut publishers = received.numbers.iter().zip(&self.acknowledged);
        publishers
            .all(|(numbers, count)| numbers.iter().copied().take(count.get()).eq(0..count.get()))
    }
}

async fn receive(broker: Broker, login: Connect, received: &RefCell<Received>) {
    let Ok(mut client) = broker.admit(login).await else { return };
    if !client.session_present() {
        let mut options = SubscribeOptions::default();
        options.qos = 1;
        client.subscribe(&[("from/+".into(), options), (GAPS.into(), options)]).await;
    }
    let mut deliveries = Vec::new();
    while poll_fn(|cx| client.poll_deliveries(cx, &mut deliveries)).await.is_ok() {
        for delivery in std::mem::take(&mut deliveries) {
            received.borrow_mut().add(&delivery.message);
            client.acknowledge(delivery.packet_id.unwrap());
        }
    }
}

/// Checks that all subscribers get all acknowledged messages in order, although `disturb` runs
/// for each agent in turn.
fn check(seed: u64, reach: Reach, disturb: impl AsyncFn(&Rc<Fleet>, usize) + 'static) {
    let kbit = [512, 2_000, 256, 100_000][seed as usize % 4];
    let link = link(50, kbit);
    simulation_with(seed, AGENTS, &link).block_on(async move {
        let fleet = Rc::new(Fleet { reach, cut_off: link.cut_off, ..Fleet::default() });
        for machine in [SEED, REMOTE, 2] {
            fleet.start(machine).await;
        }
        sleep(10 * S).await;
        let homes = [Some(REMOTE), Some(SEED), Some(2), None];
        let subscribers = homes.map(|home| {
            let received = Rc::default();
            simulated::spawn(Rc::clone(&fleet).run_subscriber(home, Rc::clone(&received)));
            received
        });
        sleep(10 * S).await;
        for publisher in 0..PUBLISHERS {
            simulated::spawn(Rc::clone(&fleet).run_publisher(publisher));
        }
        let first = dice::index(AGENTS);
        for turn in 0..AGENTS {
            sleep(10 * S).await;
            disturb(&fleet, (first + turn) % AGENTS).await;
        }
        sleep(10 * S).await;
        fleet.is_quiet.set(true);
        let deadline = time() + 3_600 * S;
        sleep(20 * S).await;
        let is_complete = |it: &Rc<RefCell<Received>>| fleet.has_delivered_all(&it.borrow());
        while time() < deadline && !subscribers.iter().all(is_complete) {
            sleep(S).await;
        }
        let sent = fleet.acknowledged.each_ref().map(Cell::get);
        assert!(sent.iter().all(|count| *count >= 10), "seed {seed}: {sent:?}");
        for (home, received) in homes.iter().zip(&subscribers) {
            let received = received.borrow();
            let counts = received.numbers.each_ref().map(Vec::len);
            let notices = &received.notices;
            assert!(
                fleet.has_delivered_all(&received) && notices.is_empty(),
                "seed {seed}, at {home:?}: {counts:?} of {sent:?}, with the notices {notices:?}"
            );
        }
    });
}

#[test]
fn publishers_that_move_lose_nothing_in_a_rolling_restart() {
    for seed in spinglass_testbed::sweep(0..2, 0..48) {
        let downtime = [2 * S, 15 * S, 90 * S][seed as usize % 3];
        check(seed, Reach::Fleet, async move |fleet, machine| {
            fleet.stop(machine).await;
            sleep(downtime).await;
            fleet.start(machine).await;
        });
    }
}

#[test]
fn publishers_that_move_lose_nothing_if_crashed_agents_are_restarted_at_once() {
    for seed in spinglass_testbed::sweep(0..1, 0..24) {
        check(seed, Reach::Fleet, async |fleet, machine| {
            fleet.kill(machine);
            sleep(S / 2).await;
            fleet.start(machine).await;
        });
    }
}

#[test]
fn publishers_that_move_within_their_site_lose_nothing_in_outages_of_the_link() {
    for seed in spinglass_testbed::sweep(0..2, 0..24) {
        check(seed, Reach::Site, async |fleet, _| {
            fleet.cut_off.set(Some(REMOTE));
            sleep(20 * S).await;
            fleet.cut_off.set(None);
        });
    }
}
