//! MQTT clients publish with QoS 2 at each agent, and two subscribers have persistent sessions.
//! Where clients roam, one more publisher goes from agent to agent.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::future::poll_fn;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env;
use spinglass::env::simulated::time;
use spinglass_mqtt::{
    Client, Connect, Message, OutgoingPublish, Refusal, Rights, SubscribeOptions,
};

use super::{Failure, Probe, Workload};
use crate::dice::{self, chance, seconds};
use crate::findings::Promise;
use crate::member::Member;
use crate::plan::{Duty, MQTT_BURST, Plan};
use crate::world::{Phase, World};

const SUBSCRIBERS: usize = 2;
/// Stands for the publisher that roams, in place of a member's number.
const ROAMER: usize = usize::MAX;
/// The least time after which a connecting client's agent goes on without another one's answer.
const CALL_TIMEOUT: Duration = Duration::from_secs(1);
const GAPS: &str = "$SYS/broker/gaps";

/// A message's publisher, and its number among all messages.
type Id = (usize, usize);

#[derive(Default)]
struct Session {
    /// Each time at which this session's subscription was acknowledged, with the acknowledging
    /// agent.
    subscribed: Vec<(Duration, usize)>,
    has_gap_notice: bool,
    /// The roaming publisher's last message that this client had when it connected during a
    /// partition. Its new agent cannot know that, and may deliver earlier ones.
    crossed_with: Option<Id>,
    received: BTreeSet<Id>,
}

pub(super) struct Mqtt {
    world: Rc<World>,
    /// When each message was published, and whether it was acknowledged.
    published: RefCell<BTreeMap<Id, (Duration, bool)>>,
    /// The roaming publisher's acknowledged messages, each with its time and its agent.
    roamed: RefCell<BTreeMap<Id, (Duration, usize)>>,
    /// The number of each machine's last acknowledged retained message, and its publisher.
    retained: RefCell<BTreeMap<usize, Id>>,
    sessions: RefCell<[Session; SUBSCRIBERS]>,
    /// For each agent, the time up to which its changes must be on its disk.
    saved_until: RefCell<BTreeMap<usize, Duration>>,
}

async fn connect(member: &Member, id: String, is_persistent: bool) -> Result<Client, Refusal> {
    let broker = member.agent().broker().expect("each agent has a broker").clone();
    broker.ready().await;
    let mut connect = Connect::default();
    (connect.id, connect.rights, connect.clean_start) = (id, Rights::all(), !is_persistent);
    connect.session_expiry = if is_persistent { 86_400 } else { 0 };
    connect.supports_qos_2 = true;
    broker.admit(connect).await
}

async fn subscribe(client: &mut Client, filter: &str) -> Result<(), Refusal> {
    let mut options = SubscribeOptions::default();
    options.qos = 2;
    client.subscribe(&[(filter.into(), options)]).await.remove(0).map(drop)
}

/// Publishes a message, and waits for its acknowledgement.
async fn publish(client: &mut Client, topic: &str, payload: Vec<u8>, retain: bool) -> Option<()> {
    let mut message = Message::default();
    (message.topic, message.payload) = (topic.into(), payload.into());
    (message.qos, message.retain) = (2, retain);
    client.publish(message, None).ok()?;
    if let Some(commit) = client.commit() {
        commit.await;
    }
    Some(())
}

/// Receives and acknowledges the next messages. A gap notice is `None`.
async fn receive(client: &mut Client) -> Result<Vec<Option<Id>>, Refusal> {
    let mut deliveries: Vec<OutgoingPublish> = Vec::new();
    poll_fn(|cx| client.poll_deliveries(cx, &mut deliveries)).await?;
    for id in deliveries.iter().filter_map(|it| it.packet_id) {
        client.acknowledge(id);
    }
    let messages = deliveries.iter().filter(|it| !it.is_release).map(|it| &it.message);
    Ok(messages.map(|it| (*it.topic != *GAPS).then(|| decode(&it.payload))).collect())
}

fn encode((publisher, number): Id) -> Vec<u8> {
    format!("{publisher} {number}").into_bytes()
}

fn decode(payload: &[u8]) -> Id {
    let (publisher, number) = str::from_utf8(payload).unwrap().split_once(' ').unwrap();
    (publisher.parse().unwrap(), number.parse().unwrap())
}

impl Mqtt {
    pub(super) fn start(world: Rc<World>) -> Rc<Self> {
        let (published, roamed, retained, sessions, saved_until) = Default::default();
        let mqtt = Rc::new(Self { world, published, roamed, retained, sessions, saved_until });
        for it in 0..SUBSCRIBERS {
            dice::spawn(Rc::clone(&mqtt).keep_connecting(it));
        }
        if mqtt.world.plan.features.mqtt_roaming {
            dice::spawn(Rc::clone(&mqtt).keep_roaming());
        }
        mqtt
    }

    /// Runs a publisher that sends a few messages at one agent, and goes on at another one at once.
    async fn keep_roaming(self: Rc<Self>) {
        let (world, mut number) = (&self.world, 0);
        while world.pause_in_load(seconds(0.5, 5.0)).await {
            for _ in 0..2 {
                let machine = dice::index(world.plan.machines);
                let agent = world.agents().into_iter().find(|it| it.machine == machine);
                let Some(agent) = agent else { continue };
                let (mqtt, member, id) = (Rc::clone(&self), Rc::clone(&agent), (ROAMER, number));
                number += 1;
                let visit = async move {
                    let mut client = connect(&member, "roamer".into(), true).await.ok()?;
                    let at = time();
                    tracing::debug!(number = id.1, "the roaming publisher sends");
                    publish(&mut client, "readings", encode(id), false).await?;
                    mqtt.roamed.borrow_mut().insert(id, (at, member.number))
                };
                let begun = time();
                agent.call(visit).await;
                // Only clocks order two connections at agents that do not reach each other.
                let has_timed_out = time() >= begun + CALL_TIMEOUT;
                if world.network.is_partitioned() || world.plan.tiny.rows || has_timed_out {
                    env::sleep(Duration::from_secs(1)).await;
                }
            }
        }
    }

    async fn keep_publishing(self: Rc<Self>, member: Rc<Member>) -> Option<()> {
        let (world, plan) = (&self.world, &self.world.plan);
        let mut client =
            connect(&member, format!("publisher{}", member.machine), false).await.ok()?;
        if plan.features.mqtt_burst
            && member.machine == 0
            && world.pause_in_load(Duration::ZERO).await
        {
            world.add_retained(MQTT_BURST.0 * MQTT_BURST.1);
            for _ in 0..MQTT_BURST.0 {
                publish(&mut client, "camera", vec![0; MQTT_BURST.1], false).await?;
            }
        }
        let shortest = 0.05 * plan.machines as f64;
        let interval = seconds(shortest, if plan.features.busy { shortest } else { 5.0 });
        while world.pause_in_load(interval).await {
            let id = (member.number, self.published.borrow().len());
            self.published.borrow_mut().insert(id, (time(), false));
            // Every agent keeps the message in its history.
            world.add_retained(350);
            if chance(0.2) {
                publish(&mut client, &format!("status/{}", member.machine), encode(id), true)
                    .await?;
                self.retained.borrow_mut().insert(member.machine, id);
            } else {
                publish(&mut client, "readings", encode(id), false).await?;
                self.published.borrow_mut().entry(id).and_modify(|(_, it)| *it = true);
            }
        }
        Some(())
    }

    /// Runs a subscriber: it connects to its agent, stays for a while, and is away for a while.
    async fn keep_connecting(self: Rc<Self>, subscriber: usize) {
        let (world, plan) = (&self.world, &self.world.plan);
        let mut machine = dice::index(plan.machines);
        while world.phase() < Phase::Idle {
            if let Some(agent) = world.agents().into_iter().find(|it| it.machine == machine) {
                let stay = Rc::clone(&self).stay_connected(subscriber, Rc::clone(&agent));
                world.holding(Duty::Session, &agent, agent.call(stay)).await;
            }
            if world.phase() == Phase::Load {
                world.pause_client(0.1, 20.0).await;
            }
            if plan.features.mqtt_roaming {
                machine = dice::index(plan.machines);
            }
            env::sleep(Duration::from_millis(200)).await;
        }
    }

    async fn stay_connected(self: Rc<Self>, subscriber: usize, member: Rc<Member>) -> Option<()> {
        let mut client = connect(&member, format!("subscriber{subscriber}"), true).await.ok()?;
        tracing::debug!(subscriber, resumed = client.session_present(), "a subscriber connects");
        // After a partition, agents take some seconds to find each other again.
        let reached = member.agent().broker().map_or(0, |it| it.stats().agents);
        if self.world.network.is_partitioned() || reached < self.world.agents().len() as u64 {
            let session = &mut self.sessions.borrow_mut()[subscriber];
            session.crossed_with = session.received.range((ROAMER, 0)..).next_back().copied();
        }
        if !client.session_present() {
            self.on_new_session(subscriber, &member);
        }
        subscribe(&mut client, GAPS).await.ok()?;
        subscribe(&mut client, "readings").await.ok()?;
        let now = time();
        self.sessions.borrow_mut()[subscriber].subscribed.push((now, member.number));
        let leave = async {
            if !self.world.pause_client(0.5, 60.0).await {
                self.world.until(Phase::Idle).await;
            }
        };
        let receive_all = async {
            while let Ok(ids) = receive(&mut client).await {
                for id in ids {
                    self.on_message(subscriber, id);
                }
            }
        };
        tokio::select! {
            biased;
            () = leave => Some(()),
            () = receive_all => None,
        }
    }

    /// Whether this run's faults or load can make the latest copy of an MQTT session unreachable,
    /// or lose it.
    fn may_miss_latest_copy(&self) -> bool {
        let plan @ Plan { faults, features, .. } = &self.world.plan;
        let may_move = features.mqtt_roaming || faults.restarts;
        let is_cut = faults.crashes || faults.pauses || faults.partitions || faults.cold_start;
        let is_strained =
            !plan.is_in_range() || plan.highest_loss() > 0.1 || plan.utilization() > 0.5;
        may_move && (is_cut || is_strained) || self.may_lose_disk_writes()
    }

    fn may_lose_disk_writes(&self) -> bool {
        let faults = self.world.plan.faults;
        (faults.hung_disks || faults.full_disks) && (faults.crashes || faults.restarts)
    }

    fn on_new_session(&self, subscriber: usize, member: &Member) {
        let session = &mut self.sessions.borrow_mut()[subscriber];
        if self.owed_since(session).is_some() && !self.may_miss_latest_copy() {
            let detail = format!("{member} has no session of subscriber {subscriber}");
            self.world.report(Promise::MqttSession, detail);
        }
        // CONNACK has reported that the session is new.
        session.subscribed.clear();
    }

    /// Returns the time from which the session must receive all messages: that of its first
    /// subscription that an agent had time to persist.
    fn owed_since(&self, session: &Session) -> Option<Duration> {
        let is_saved = |(at, member): &&(Duration, usize)| self.has_outlasted(*member, *at);
        session.subscribed.iter().find(is_saved).map(|(at, _)| *at)
    }

    /// Whether an MQTT change made at the time `change` must have survived: its agent is still
    /// running, or had time to write it to disk.
    fn has_outlasted(&self, member: usize, change: Duration) -> bool {
        self.world.member(member).is_running()
            || !self.may_lose_disk_writes()
                && self.saved_until.borrow().get(&member).is_some_and(|it| *it >= change)
    }

    /// Keeps recording the time up to which an agent's changes must be on disk. A crash may lose
    /// the last second, and writes in progress.
    async fn track_saves(self: Rc<Self>, member: Rc<Member>) {
        while self.world.phase() < Phase::Idle {
            let start = time();
            // In steps, so that a pause does not count.
            for _ in 0..10 {
                env::sleep(Duration::from_millis(100) + self.world.plan.disk_sync).await;
                member.agent().broker().expect("each agent has a broker").check_invariants();
            }
            self.saved_until.borrow_mut().insert(member.number, start);
        }
    }

    fn on_message(&self, subscriber: usize, id: Option<Id>) {
        let session = &mut self.sessions.borrow_mut()[subscriber];
        let Some(id) = id else { return session.has_gap_notice = true };
        if id.0 == ROAMER {
            tracing::debug!(subscriber, number = id.1, "the roaming publisher is received");
        }
        let later = session.received.range(id..=(id.0, usize::MAX)).next().copied();
        let faults = self.world.plan.faults;
        // Across a partition, only clocks order two connections.
        let is_misdated = faults.wrong_clocks && faults.partitions;
        let is_fault = match session.received.insert(id) {
            true => {
                later.is_some() && (id.0 != ROAMER || later > session.crossed_with && !is_misdated)
            }
            false => !self.may_miss_latest_copy() && !faults.crashes && !faults.failover,
        };
        if is_fault {
            let detail = format!("subscriber {subscriber} gets {id:?} after {later:?}");
            self.world.report(Promise::MqttOrder, detail);
        }
    }

    /// Checks that the subscribers received the acknowledged MQTT messages published at this
    /// member's machine, including those from before a restart.
    fn check_delivered(&self, member: &Member) -> Result<(), Failure> {
        let published = self.published.borrow();
        for (subscriber, session) in self.sessions.borrow().iter().enumerate() {
            // After a restart, only the history has an agent's messages.
            let may_be_evicted = |agent: usize| {
                self.world.plan.permits_gaps()
                    && !self.world.member(agent).is_running()
                    && session.has_gap_notice
            };
            let is_missing = |(id, (at, is_acknowledged)): &(&Id, &(Duration, bool))| {
                self.world.member(id.0).machine == member.machine
                    && self.has_outlasted(id.0, *at)
                    && *is_acknowledged
                    && !may_be_evicted(id.0)
                    && self.owed_since(session).is_some_and(|since| since < *at)
                    && !session.received.contains(id)
            };
            if let Some((_, (at, _))) = published.iter().find(is_missing) {
                let count = published.iter().filter(is_missing).count();
                let detail =
                    format!("subscriber {subscriber} lacks {count} messages, from {at:.1?} on");
                return Err(Failure::new(Promise::MqttKept, detail));
            }
            // A fault can make a newer message overtake these, which is a gap.
            let is_excused = session.has_gap_notice && self.may_miss_latest_copy();
            for (id, (at, agent)) in self.roamed.borrow().iter().filter(|_| !is_excused) {
                let is_owed = self.owed_since(session).is_some_and(|since| since < *at);
                if is_owed && self.has_outlasted(*agent, *at) && !session.received.contains(id) {
                    let detail = format!("subscriber {subscriber} lacks {id:?}, from {at:.1?}");
                    return Err(Failure::new(Promise::MqttKept, detail));
                }
            }
        }
        Ok(())
    }

    async fn check_retained(&self, member: &Member) -> Result<(), Failure> {
        let failure = |error| Failure::new(self.promise(), error);
        let mut client =
            connect(member, format!("reader{}", member.number), false).await.map_err(failure)?;
        subscribe(&mut client, "status/#").await.map_err(failure)?;
        let mut found = BTreeMap::new();
        while let Some(ids) = env::timeout(Duration::from_millis(10), receive(&mut client)).await {
            found.extend(
                ids.map_err(failure)?
                    .into_iter()
                    .flatten()
                    .map(|id| (self.world.member(id.0).machine, id)),
            );
        }
        // An agent acknowledges even if its disk fails.
        let faults = self.world.plan.faults;
        let is_owed = |id: &Id| {
            self.world.member(id.0).is_running() || !faults.hung_disks && !faults.full_disks
        };
        for (machine, latest) in &*self.retained.borrow() {
            let found = found.get(machine);
            if is_owed(latest) && found < Some(latest) {
                let detail = format!("status/{machine} is {found:?} instead of {latest:?}");
                return Err(Failure::new(self.promise(), detail));
            }
        }
        Ok(())
    }
}

impl Workload for Mqtt {
    fn promise(&self) -> Promise {
        Promise::MqttRetained
    }

    fn attach(self: Rc<Self>, member: &Rc<Member>) {
        if member.is_agent() {
            member.spawn(Rc::clone(&self).track_saves(Rc::clone(member)));
            let publish = self.keep_publishing(Rc::clone(member));
            member.spawn(async move { _ = publish.await });
        }
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            if member.is_agent() {
                self.check_retained(&member).await?;
            }
            self.check_delivered(&member)
        })
    }
}
