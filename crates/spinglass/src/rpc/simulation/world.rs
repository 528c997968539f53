//! Endpoints in virtual time, with workers that echo, and a checker of each call.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::{Instant, MemberId, Prng};

use crate::rpc::client::{CallId, Ended, Progress, Terms};
use crate::rpc::directory::{Advert, Directory, Entry, GroupId};
use crate::rpc::endpoint::{Cx, Endpoint, Remote};
use crate::rpc::server::{ArrivedJob, WorkerId, WorkerTerms};
use crate::rpc::wire::{Outcome, Work};
use crate::rpc::{Responder, RpcError};

const PACKET_BYTES: usize = 829;
const ROOM_BYTES: usize = 48 * 1200;
const QUEUE: GroupId = GroupId::decode(2);

pub(super) const fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

fn remote(at: usize) -> Remote {
    (MemberId([at as u8 + 1; 16]), ([127, 0, 0, 1], at as u16).into())
}

pub(super) struct Member {
    endpoint: Endpoint,
    due: Option<Instant>,
    workers: Vec<WorkerId>,
    capacity: usize,
    running: Vec<(Instant, ArrivedJob)>,
    /// The maximum number of jobs that this simulated member runs at once. Each takes `job_time`.
    pub(super) concurrency: usize,
    pub(super) job_time: Duration,
    pub(super) side: u64,
    pub(super) is_near: bool,
    pub(super) paused_until: Instant,
    pub(super) jobs: u64,
}

#[derive(Debug)]
pub(super) struct Call {
    sender: usize,
    payload: Bytes,
    is_request: bool,
    /// For each execution of the job, whether it was flagged as a possible duplicate (`again`).
    pub(super) runs: Vec<bool>,
    pub(super) result: Option<Result<(), RpcError>>,
}

pub(super) struct World {
    pub(super) members: Vec<Member>,
    pub(super) calls: BTreeMap<CallId, Call>,
    pub(super) now: Instant,
    rng: Prng,
    pub(super) loss_ppm: u32,
    /// The probability, in parts per million, that a packet is delivered a second time, up to a
    /// minute later.
    pub(super) replay_ppm: u32,
    pub(super) delay: Duration,
    pub(super) jitter_us: u64,
    /// The probability, in parts per million, that congestion control blocks a member's sends
    /// during a simulation step.
    pub(super) blocked_ppm: u32,
    flying: BTreeMap<(Instant, u64), (usize, usize, Bytes)>,
    pub(super) packets: u64,
    /// The number of job redeliveries that newly started simulated workers allow.
    pub(super) repeats: u32,
    /// Whether the simulated failure detector reports silent members as gone.
    pub(super) are_others_gone: bool,
}

impl World {
    /// Creates a simulation with one member per entry of `capacities`, which gives its workers' job
    /// capacity. Zero means no workers.
    pub(super) fn new(seed: u64, capacities: &[usize]) -> Self {
        let member = |capacity: &usize| Member {
            endpoint: Endpoint::new(0),
            due: None,
            workers: Vec::new(),
            capacity: *capacity,
            running: Vec::new(),
            concurrency: 4,
            job_time: ms(1),
            side: 0,
            is_near: true,
            paused_until: Instant::START,
            jobs: 0,
        };
        let mut world = Self {
            members: capacities.iter().map(member).collect(),
            calls: BTreeMap::new(),
            now: Instant::START,
            rng: Prng::new(seed),
            loss_ppm: 0,
            replay_ppm: 0,
            delay: Duration::from_micros(200),
            jitter_us: 1,
            blocked_ppm: 0,
            flying: BTreeMap::new(),
            packets: 0,
            repeats: 0,
            are_others_gone: false,
        };
        for at in 0..capacities.len() {
            world.restart(at);
        }
        for at in 0..capacities.len() {
            world.learn(at);
        }
        world
    }

    pub(super) fn restart(&mut self, at: usize) {
        self.members[at].endpoint = Endpoint::new(self.rng.next_u64());
        self.members[at].running.clear();
        for call in self.calls.values_mut().filter(|it| it.sender == at) {
            call.result.get_or_insert(Err(RpcError::Closed));
        }
        self.set_serving(at, true);
    }

    /// Removes the workers of member `at`, and starts new ones if `serves` is set.
    pub(super) fn set_serving(&mut self, at: usize, serves: bool) {
        let Member { endpoint: Endpoint { server, .. }, workers, capacity, due, .. } =
            &mut self.members[at];
        for id in workers.drain(..) {
            server.remove(id, self.now);
        }
        if serves && *capacity > 0 {
            let terms =
                WorkerTerms { capacity: *capacity, repeats: self.repeats, ..Default::default() };
            let groups = [GroupId::RESPONDERS, QUEUE];
            workers.extend(groups.map(|it| server.add("a/+", Entry::new("a/+", it), terms)));
        }
        *due = Some(self.now);
    }

    /// Updates the worker directory of member `at` with every member's current advertisements, as
    /// gossip would.
    pub(super) fn learn(&mut self, at: usize) {
        let adverts = self.members.iter().enumerate().map(|(at, it)| {
            let ((id, address), entries) = (remote(at), it.endpoint.server.entries());
            let member = Responder { id, name: "".into() };
            Arc::new(Advert { member, address, is_near: it.is_near, entries })
        });
        let directory = Directory::new(remote(at).0, adverts.collect());
        let member = &mut self.members[at];
        member.endpoint.client.set_directory(directory, self.now);
        (member.endpoint.client.is_complete, member.due) = (true, Some(self.now));
    }

    /// Sends a request if `request` gives (timeout in ms, retry), or else publishes a message to
    /// the queue group.
    pub(super) fn call(
        &mut self,
        sender: usize,
        bytes: usize,
        request: Option<(u64, bool)>,
    ) -> CallId {
        let mut payload = self.rng.next_u64().to_le_bytes()[..7].repeat(bytes / 7 + 1);
        payload.truncate(bytes);
        let (payload, now) = (Bytes::from(payload), self.now);
        let (client, topic) = (&mut self.members[sender].endpoint.client, &"a/b".into());
        let id = match request {
            Some((timeout, retries)) => {
                let deadline = now + ms(timeout);
                let terms = Terms { deadline, default_since: None, retries, target: None };
                client.request(topic, payload.clone().into(), terms, now).unwrap()
            }
            None => {
                let (topic, content) = (Arc::clone(topic), payload.clone().into());
                let work =
                    Work { id: client.next_call(), topic, group: QUEUE, again: false, content };
                client.offer(work, Progress::default(), now)
            }
        };
        self.members[sender].due = Some(now);
        self.calls.insert(
            id,
            Call { sender, payload, is_request: request.is_some(), runs: Vec::new(), result: None },
        );
        id
    }

    /// Advances the simulation by `time`. Members are polled only on input or at the times they
    /// request, which exposes missing timers.
    pub(super) fn run(&mut self, time: Duration) {
        let (end, mut steps_at_once) = (self.now + time, 0);
        loop {
            let due = |(at, it): (usize, &Member)| Some((it.due?.max(it.paused_until), Some(at)));
            let arrival = self.flying.keys().next().map(|(time, _)| (*time, None));
            let next = self.members.iter().enumerate().filter_map(due).chain(arrival).min();
            let Some((time, member)) = next.filter(|(time, _)| *time <= end) else { break };
            steps_at_once = if time > self.now { 0 } else { steps_at_once + 1 };
            assert!(steps_at_once < 10_000, "a timer spins");
            self.now = self.now.max(time);
            if let Some(at) = member {
                self.step(at, None);
            } else if let Some(((_, number), (from, to, bytes))) = self.flying.pop_first() {
                match self.members[to].paused_until {
                    until if until > self.now => {
                        drop(self.flying.insert((until, number), (from, to, bytes)));
                    }
                    _ => self.step(to, Some((from, bytes))),
                }
            }
        }
        self.now = end;
    }

    fn step(&mut self, at: usize, packet: Option<(usize, Bytes)>) {
        let (now, member) = (self.now, &mut self.members[at]);
        let is_blocked = self.blocked_ppm > 0 && self.rng.chance_ppm(self.blocked_ppm);
        let mut cx = Cx {
            now,
            packet_bytes: PACKET_BYTES,
            allows: &|_, _| true,
            is_member: &|_| !self.are_others_gone,
            rtt: &|_| None,
            room: &|_, in_flight| if is_blocked { 0 } else { ROOM_BYTES.saturating_sub(in_flight) },
            budget: None,
            is_blocked: false,
            out: Vec::new(),
        };
        if let Some((from, bytes)) = packet {
            member.endpoint.receive(remote(from), &bytes, &mut cx);
        }
        let server = &mut member.endpoint.server;
        for (_, job) in member.running.extract_if(.., |(end, _)| *end <= now) {
            server.finish(job.ticket, Outcome::Reply(job.work.content), now);
        }
        while member.running.len() < member.concurrency
            && let Some(job) = member.workers.iter().find_map(|id| server.take(*id, false, now))
        {
            self.calls.get_mut(&job.work.id).unwrap().runs.push(job.work.again);
            member.running.push((now + member.job_time, job));
            member.jobs += 1;
        }
        server.woken.clear();
        let due = member.endpoint.poll(&mut cx);
        let due = if member.endpoint.server.woken.is_empty() { due } else { Some(now) };
        member.due = member.running.iter().map(|(end, _)| *end).chain(due).min();
        for Ended { id, result, .. } in member.endpoint.client.finished.drain(..) {
            let call = self.calls.get_mut(&id).unwrap();
            let result = result.map(|reply| {
                assert!(reply.payload == call.payload || !call.is_request, "a wrong reply");
            });
            assert_eq!(call.result.replace(result), None, "a second result");
        }
        for ((_, address), packet) in cx.out {
            self.transmit(at, address.port().into(), packet.encode().into());
        }
    }

    fn transmit(&mut self, from: usize, to: usize, bytes: Bytes) {
        assert!(bytes.len() <= PACKET_BYTES);
        self.packets += 1;
        let arrival = self.now + self.delay + Duration::from_micros(self.rng.below(self.jitter_us));
        if self.rng.chance_ppm(self.replay_ppm) {
            let later = arrival + ms(60_000 >> self.rng.below(16));
            self.flying.insert((later, !self.packets), (from, to, bytes.clone()));
        }
        if self.members[from].side == self.members[to].side && !self.rng.chance_ppm(self.loss_ppm) {
            self.flying.insert((arrival, self.packets), (from, to, bytes));
        }
    }

    /// Whether member `at` still lists the test's queue group, and so would send published messages
    /// to it.
    pub(super) fn knows_group(&mut self, at: usize) -> bool {
        let directory = &mut self.members[at].endpoint.client.directory;
        directory.expire(self.now);
        directory.queue_entries("a/b").iter().any(|entry| entry.group == QUEUE)
    }

    /// Makes all in-flight packets, including delayed duplicates, arrive now, with the duplicates
    /// in the order of sending.
    pub(super) fn hasten_replays(&mut self) {
        let flying = std::mem::take(&mut self.flying).into_iter();
        self.flying = flying.map(|((_, number), it)| ((self.now, !number), it)).collect();
    }

    /// Asserts that every job has a result consistent with its executions. Returns how many failed,
    /// and how many ran more than once.
    pub(super) fn check(&self) -> (usize, usize) {
        for Call { runs, result, .. } in self.calls.values() {
            assert!(runs.iter().filter(|again| !**again).count() <= 1, "it ran twice unmarked");
            match result.as_ref().expect("a call has no result") {
                Ok(()) => assert!(!runs.is_empty()),
                Err(RpcError::Timeout | RpcError::WorkerLost | RpcError::Closed) => (),
                Err(error) => assert!(runs.is_empty(), "it ran despite {error:?}"),
            }
        }
        let count = |is: fn(&&Call) -> bool| self.calls.values().filter(is).count();
        (count(|it| it.result != Some(Ok(()))), count(|it| it.runs.len() > 1))
    }
}
