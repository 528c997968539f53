//! A rolling upgrade of a fleet that serves items, requests, a queue group and MQTT.
//!
//! Under [traffic](super::messaging_traffic) the agents are upgraded one by one, and then one goes
//! back. No operation may fail, and whatever was acknowledged must arrive at every agent.
//!
//! A subscriber has no lasting session, so it counts only while its agent runs. The queue group is
//! checked between restarts.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use spinglass_testbed::Process;

use super::agent::{Member, Settings};
use super::fleet::{Fleet, free_address};
use super::messaging_traffic::{Clients, ECHO, History, ITEMS, Recorder, Target};
use super::mqtt::{self, Subscriber};
use super::programs::Version;
use super::{FIRST, REST, Report, until, with_faults};

/// The timeout for an agent to become ready, and for an acknowledged operation to reach the other
/// agents.
const ARRIVAL: Duration = Duration::from_secs(60);
/// The topic of the queue group, and the file to which its workers append each job.
const JOBS: &str = "jobs";

/// The test clients and MQTT subscriber attached to one agent between two of its restarts.
#[derive(Debug)]
struct Users {
    clients: Option<Clients>,
    subscriber: Subscriber,
    /// The number of the first client operation that began after the MQTT subscription took effect.
    since: usize,
}

#[derive(Debug)]
struct Upgrade<'a, 'b> {
    fleet: &'a mut Fleet<'b>,
    recorder: Arc<Recorder>,
    users: BTreeMap<usize, Users>,
    /// The `serve` worker processes. They outlive a restart of their agent, so workers of the
    /// earlier release also serve upgraded agents.
    workers: Vec<Process>,
}

pub(super) fn run(fleet: &mut Fleet<'_>, report: &mut Report) -> Result<()> {
    fs::write(fleet.folder().join(JOBS), "")?;
    let mut it =
        Upgrade { fleet, recorder: Arc::default(), users: BTreeMap::new(), workers: Vec::new() };
    let _ = report.check("released", || it.begin())
        && report.check("released_file", || it.open_file(Version::Today))
        && report.check("upgrade", || it.move_to(Version::Today, &FIRST))
        && report.check("upgrade_rest", || it.move_to(Version::Today, &REST))
        && report.check("rollback", || it.move_to(Version::Released, &REST[..1]));
    for users in it.users.values_mut() {
        users.clients = None;
    }
    report.check("all_arrived", || it.check_arrival());
    let History { items, replies, live, retained, failures } = it.recorder.history();
    let (items, replies, messages) = (items.len(), replies.len(), live.len() + retained.len());
    let done = format!("{items} items, {replies} replies, {messages} MQTT messages");
    report.count("failures", failures.len(), with_faults(done, &failures));
    Ok(())
}

fn broker(agent: &Member) -> Result<std::net::SocketAddr> {
    agent.mqtt.context("the agent has no broker")
}

impl Upgrade<'_, '_> {
    fn begin(&mut self) -> Result<()> {
        FIRST.into_iter().chain(REST).try_for_each(|index| self.attach(index))?;
        self.check_progress()
    }

    fn move_to(&mut self, version: Version, agents: &[usize]) -> Result<()> {
        for &index in agents {
            self.users.get_mut(&index).context("it has clients")?.clients = None;
            self.check_arrival()?;
            self.users.remove(&index);
            self.fleet.restart(index, version)?;
            self.attach(index)?;
            self.check_progress().with_context(|| format!("after the restart of agent {index}"))?;
        }
        if version == Version::Today {
            let are_running = self.workers.iter_mut().all(Process::is_running);
            ensure!(are_running, "a worker has not outlived the upgrade of its agent");
        }
        Ok(())
    }

    /// Starts the workers and the clients of an agent, once it is ready.
    fn attach(&mut self, index: usize) -> Result<()> {
        let agent = self.fleet.at(index)?;
        let (name, door, broker) = (agent.settings.name.clone(), &agent.door, broker(agent)?);
        let append = format!("echo \"$(cat)\" >> {JOBS}");
        let queue = [JOBS, "--queue", "work", "--", "sh", "-c", &append];
        for words in [&[ECHO, "--", "cat"][..], &queue] {
            let mut command = self.fleet.programs.lasting_command(agent.version);
            command.arg("serve").args(words).env("SPINGLASS_SOCKET", agent.socket());
            command.current_dir(self.fleet.folder()).stdout(Stdio::null()).stderr(Stdio::null());
            self.workers.push(Process::from(command.spawn()?));
        }
        until(&format!("{name} is ready"), ARRIVAL, || door.json("/readyz"))?;
        until(&format!("{name} finds a worker"), ARRIVAL, || {
            door.publish(ECHO, "/request", "first")
        })?;
        // A retained message arrives once the subscription is in effect.
        let marker = format!("mqtt/marker/{}", self.workers.len());
        mqtt::publish(broker, &marker, true)?;
        let subscriber = Subscriber::start(broker)?;
        until(&format!("{name} subscribes"), ARRIVAL, || {
            subscriber.has(std::slice::from_ref(&marker))
        })?;
        let (since, recorder) = (self.recorder.begun(), Arc::clone(&self.recorder));
        let clients = Some(Clients::start(&Target { name, door: door.clone(), broker, recorder }));
        self.users.insert(index, Users { clients, subscriber, since });
        Ok(())
    }

    /// Waits until each agent's test clients have completed more operations of every kind, and
    /// those have reached the other agents.
    fn check_progress(&self) -> Result<()> {
        let start = self.recorder.history();
        for Member { settings: Settings { name, .. }, .. } in self.fleet.agents() {
            let counts = |History { items, replies, live, retained, .. }: &History| {
                let live = live.iter().map(|(_, topic)| topic.clone()).collect();
                let own = |all: &Vec<String>| all.iter().filter(|it| it.contains(name)).count();
                [items, replies, &live, retained].map(own)
            };
            until(&format!("the clients of {name} go on"), ARRIVAL, || {
                let (before, now) = (counts(&start), counts(&self.recorder.history()));
                ensure!(now.iter().zip(before).all(|(now, it)| *now >= it + 10), "{now:?}");
                Ok(())
            })?;
        }
        self.check_arrival()?;
        self.check_queue_group()
    }

    /// Waits until every agent has all items and MQTT messages that were acknowledged so far.
    fn check_arrival(&self) -> Result<()> {
        let History { items, live, retained, .. } = self.recorder.history();
        for (index, Users { subscriber, since, .. }) in &self.users {
            let Member { door, version, settings: Settings { name, .. }, .. } =
                self.fleet.at(*index)?;
            // Brokers of different versions share only their retained messages.
            let mut owed = Vec::new();
            for (other, users) in &self.users {
                let publisher = self.fleet.at(*other)?;
                let is_owed = |(number, topic): &&(usize, String)| {
                    publisher.version == *version
                        && *number >= users.since.max(*since)
                        && topic.contains(&publisher.settings.name)
                };
                owed.extend(live.iter().filter(is_owed).map(|(_, topic)| topic.clone()));
            }
            until(&format!("MQTT messages at {name}"), ARRIVAL, || subscriber.has(&owed))?;
            until(&format!("retained messages at {name}"), ARRIVAL, || subscriber.has(&retained))?;
            until(&format!("items at {name}"), ARRIVAL, || {
                let listing = door.json(&format!("/v1/items?topic={ITEMS}"))?;
                let found = listing["items"].as_array().context("no list of items")?.iter();
                let found: BTreeSet<&str> = found.filter_map(|it| it["key"].as_str()).collect();
                let missing = items.iter().find(|key| !found.contains(key.as_str()));
                ensure!(missing.is_none(), "{missing:?} lacks");
                Ok(())
            })?;
        }
        Ok(())
    }

    /// Publishes queue group jobs at each agent, and checks that a worker runs every one.
    fn check_queue_group(&self) -> Result<()> {
        let are_done = |jobs: &[String]| {
            let done = fs::read_to_string(self.fleet.folder().join(JOBS))?;
            let missing = jobs.iter().find(|job| !done.lines().any(|line| line == *job));
            ensure!(missing.is_none(), "{missing:?} is not done");
            Ok(())
        };
        for Member { door, settings: Settings { name, .. }, .. } in self.fleet.agents() {
            let round = self.recorder.begun();
            let jobs: Vec<String> = (0..10).map(|job| format!("{name}-{round}-{job}")).collect();
            // Nothing is kept for a group that the publisher does not know yet.
            until(&format!("{name} knows the queue group"), ARRIVAL, || {
                are_done(&jobs[..1])
                    .or_else(|error| door.publish(JOBS, "", &jobs[0]).and(Err(error)))
            })?;
            jobs[1..].iter().try_for_each(|job| door.publish(JOBS, "", job))?;
            until(&format!("the jobs of {name}"), ARRIVAL, || are_done(&jobs))?;
        }
        Ok(())
    }

    /// Starts a standalone agent from a copy of a running agent's `state.mqtt` file, and checks
    /// that it has all retained MQTT messages that the original acknowledged.
    fn open_file(&self, version: Version) -> Result<()> {
        let (fleet, owner) = (&*self.fleet, &self.fleet.at(0)?.settings.name);
        let mut expected = self.recorder.history().retained;
        expected.retain(|topic| topic.contains(owner));
        let (name, region) = (format!("lone_{version:?}").to_lowercase(), "/usa".to_owned());
        let file = |name: &str| fleet.folder().join(format!("{name}.state.mqtt"));
        fs::copy(file(owner), file(&name))?;
        let mut options = fleet.credentials.issue(fleet.programs, version, &name, &region)?;
        options.extend(mqtt::OPTIONS.map(str::to_owned));
        let settings = Settings { name, region, bind: free_address()?, options };
        let lone = fleet.start_agent(version, settings)?;
        let subscriber = Subscriber::start(broker(&lone)?)?;
        until("the retained messages of the file", ARRIVAL, || subscriber.has(&expected))?;
        lone.stop().map(drop)
    }
}
