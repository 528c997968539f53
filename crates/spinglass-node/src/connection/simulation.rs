//! Endpoints under seeds. The network loses, delays, reorders, repeats and alters datagrams, and
//! members restart. `SEEDS=0..10000` chooses the seeds.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::crypto::Domain;
use spinglass_core::transport::Rtt;
use spinglass_core::{Instant, MemberId, Prng, TopicId};
use spinglass_crypto::SigningKey;

use super::client::CallId;
use super::endpoint::{Cx, Endpoint};
use super::server::Ticket;
use super::wire::{Handshake, Step};
use super::{CallError, ConnectionLayer, Connections, IDLE_MAX, Network, Path, Priority, Request};
use crate::runtime::clock::Clock;

const MS: fn(u64) -> Duration = Duration::from_millis;
const PATIENCE: Duration = Duration::from_secs(1);
const CLIENT: usize = 0;
const SERVER: usize = 1;

#[derive(Clone, Copy)]
struct Link {
    delay: Duration,
    jitter: Duration,
    /// The time to transmit one byte on the simulated link. `window` limits each stream's bytes in
    /// flight.
    byte_time: Duration,
    window: usize,
    loss_ppm: u32,
    /// The probability, in parts per million, that a datagram is corrupted, and separately that a
    /// replay of an earlier one replaces it.
    tamper_ppm: u32,
}

const LAN: Link = Link {
    delay: Duration::from_micros(100),
    jitter: Duration::ZERO,
    byte_time: Duration::from_nanos(8),
    window: 64 << 10,
    loss_ppm: 0,
    tamper_ppm: 0,
};

/// One simulated member's view of the network: its own id, the link's properties, and its peer's
/// index.
struct View(MemberId, Link, usize);

impl Network for View {
    fn own(&self) -> MemberId {
        self.0
    }

    fn packet_bytes(&self) -> usize {
        1400
    }

    fn path(&self, _: MemberId) -> Option<Path> {
        let rtt = Some(Rtt::with_sample(None, 2 * self.1.delay + self.1.jitter));
        Some(Path { address: SocketAddr::from(([127, 0, 0, 1], self.2 as u16)), rtt })
    }

    fn room(&self, _: SocketAddr, _: Priority, in_flight: usize) -> usize {
        self.1.window.saturating_sub(in_flight)
    }

    fn may_publish(&self, _: MemberId, topic: &str) -> bool {
        topic != "denied"
    }
}

struct Member {
    signer: SigningKey,
    id: MemberId,
    endpoint: Endpoint,
    due: Option<Instant>,
    busy_until: Instant,
}

/// A simulated client and server joined by a faulty link. Each request carries its sequence number
/// and the response size to return.
struct World {
    now: Instant,
    rng: Prng,
    link: Link,
    members: [Member; 2],
    flying: BTreeMap<(Instant, usize), (usize, Bytes)>,
    sent: Vec<(usize, Bytes)>,
    /// The unfinished calls, each with its sequence number in the test and its expected response
    /// size.
    open: BTreeMap<CallId, (u64, usize)>,
    results: Vec<Option<(Instant, Result<(), CallError>)>>,
    executed: BTreeSet<u64>,
    /// If set, the server collects calls here instead of answering them.
    held: Option<Vec<Ticket>>,
}

fn content(number: u64, bytes: usize) -> Bytes {
    let mut rng = Prng::new(number);
    (0..bytes.div_ceil(8)).flat_map(|_| rng.next_u64().to_le_bytes()).take(bytes).collect()
}

impl World {
    fn new(seed: u64, link: Link) -> Self {
        let member = |at: usize| {
            let signer = SigningKey::from_seed([at as u8; 32]);
            let id = MemberId(spinglass_crypto::hash(Domain::Member, &signer.public_key().0).0);
            let endpoint = Endpoint::new(seed);
            Member { signer, id, endpoint, due: None, busy_until: Instant::START }
        };
        let (flying, sent, open, results, executed, held) = Default::default();
        let (now, rng, members) = (Instant::START, Prng::new(seed), std::array::from_fn(member));
        Self { now, rng, link, members, flying, sent, open, results, executed, held }
    }

    fn call_within(&mut self, [request, answer, answer_bytes_max]: [usize; 3]) -> usize {
        let number = self.results.len() as u64;
        let head = [number, answer as u64].map(u64::to_le_bytes).concat();
        let request = Request {
            to: self.members[SERVER].id,
            service: TopicId([0; 8]),
            answer_topic: "".into(),
            priority: Priority::High,
            body: [head.into(), content(number, request)].concat().into(),
            answer_bytes_max,
        };
        let id = self.members[CLIENT].endpoint.client.call(&request, self.now);
        self.open.insert(id, (number, answer));
        self.results.push(None);
        self.step(CLIENT, None);
        number as usize
    }

    fn call(&mut self, request: usize, answer: usize) -> usize {
        self.call_within([request, answer, answer])
    }

    fn cancel(&mut self, id: CallId) {
        let server = self.members[SERVER].id;
        self.members[CLIENT].endpoint.client.cancel(server, id, self.now);
        self.end(id, Err(CallError::Timeout));
        self.step(CLIENT, None);
    }

    fn end(&mut self, id: CallId, result: Result<Bytes, CallError>) {
        let (number, bytes) = self.open.remove(&id).expect("a call ends once");
        let result = result.map(|answer| assert!(answer == content(!number, bytes)));
        self.results[number as usize] = Some((self.now, result));
    }

    fn restart_server(&mut self) {
        self.members[SERVER].endpoint = Endpoint::new(self.rng.next_u64());
    }

    fn step(&mut self, at: usize, datagram: Option<&Bytes>) {
        let (now, from, member) = (self.now, self.members[1 - at].id, &mut self.members[at]);
        let (signer, network) = (&member.signer, &View(member.id, self.link, 1 - at));
        let mut cx = Cx { now, signer, network, is_blocked: false, out: Vec::new() };
        if let Some(bytes) = datagram {
            member.endpoint.receive(&[(from, bytes.clone())], &mut cx);
        }
        for (ticket, _, request) in std::mem::take(&mut member.endpoint.server.requests) {
            let word = |at: usize| u64::from_le_bytes(*request[at..].first_chunk().unwrap());
            assert!(self.executed.insert(word(0)), "a request has arrived twice");
            assert!(request[16..] == content(word(0), request.len() - 16));
            let answer = (Priority::High, content(!word(0), word(8) as usize));
            match &mut self.held {
                Some(held) => held.push(ticket),
                None => member.endpoint.server.respond(ticket, Some(answer), now),
            }
        }
        member.due = member.endpoint.poll(&mut cx);
        assert!(member.due.is_none_or(|due| due > now), "it would spin");
        let (out, finished) = (cx.out, std::mem::take(&mut member.endpoint.client.finished));
        for (id, result) in finished {
            self.end(id, result);
        }
        for (.., bytes) in out {
            self.send(at, bytes);
        }
    }

    fn send(&mut self, from: usize, mut bytes: Vec<u8>) {
        let Link { delay, jitter, byte_time, loss_ppm, tamper_ppm, .. } = self.link;
        assert!(bytes.len() <= 1400);
        let busy_until = &mut self.members[from].busy_until;
        *busy_until = self.now.max(*busy_until) + byte_time * bytes.len() as u32;
        let mut arrival = *busy_until + delay + jitter * self.rng.below(100) as u32 / 100;
        if self.rng.chance_ppm(tamper_ppm) {
            let at = self.rng.index(bytes.len());
            bytes[at] ^= 1 << self.rng.index(8);
        }
        let mut datagram = (1 - from, Bytes::from(bytes));
        self.sent.push(datagram.clone());
        if self.rng.chance_ppm(loss_ppm) {
            return;
        } else if self.rng.chance_ppm(tamper_ppm) {
            (datagram, arrival) = (self.sent[self.rng.index(self.sent.len())].clone(), self.now);
        }
        self.flying.insert((arrival, self.sent.len()), datagram);
    }

    fn run(&mut self, time: Duration) {
        let end = self.now + time;
        while self.now < end {
            let arrival = self.flying.first_key_value().map(|((at, _), _)| *at);
            let check = (!self.open.is_empty()).then(|| self.now + MS(50));
            let due = self.members.iter().filter_map(|it| it.due);
            self.now = due.chain(arrival).chain(check).fold(end, Ord::min).max(self.now);
            if arrival.is_some_and(|at| at <= self.now) {
                let (_, (to, bytes)) = self.flying.pop_first().unwrap();
                self.step(to, Some(&bytes));
            }
            for at in [CLIENT, SERVER] {
                if self.members[at].due.is_some_and(|due| due <= self.now) {
                    self.step(at, None);
                }
            }
            let [client, server] = &self.members;
            let deadline = |id| client.endpoint.client.deadline(server.id, id, PATIENCE);
            let is_late = |id: &CallId| deadline(*id).is_some_and(|at| at <= self.now);
            let first = self.open.keys().copied().take(16).find(is_late);
            if let Some(id) = first.filter(|_| self.held.is_none()) {
                self.cancel(id);
            }
        }
    }

    /// Runs until a call has ended. Returns its result, and the time that this has taken.
    fn finish(&mut self, number: usize) -> (Result<(), CallError>, Duration) {
        let started = self.now;
        loop {
            if let Some((at, result)) = self.results[number] {
                return (result, at.since(started));
            }
            assert!(self.now.since(started) < MS(600_000), "call {number} hangs");
            self.run(MS(10));
        }
    }

    fn exchange(&mut self, request: usize, answer: usize) -> Result<(), CallError> {
        let number = self.call(request, answer);
        self.finish(number).0
    }
}

#[test]
fn under_network_faults_every_call_ends_and_none_is_duplicated_or_corrupted() {
    for seed in spinglass_testbed::sweep(0..5, 0..60) {
        let mut world = World::new(seed, LAN);
        let rng = &mut Prng::new(seed).fork("workload");
        let delay = MS([0, 10, 150, 300][rng.index(4)]) + LAN.delay;
        let (jitter, loss_ppm) = (delay * rng.below(2) as u32, [0, 20_000, 200_000][rng.index(3)]);
        let (window, tamper_ppm) = ([3_000, 1 << 20][rng.index(2)], loss_ppm / 4);
        let link = Link { delay, jitter, window, loss_ppm, tamper_ppm, ..LAN };
        world.link = link;
        for _ in 0..60 {
            let mut size = || [0, 10, 1_000, 5_000, 100_000][rng.index(5)];
            let (request, answer) = (size(), size());
            match rng.below(40) {
                0 => world.restart_server(),
                1 => world.link.loss_ppm = 1_000_000,
                2..8 => world.link = link,
                8..12 => {
                    if let Some(it) = world.open.keys().last().copied() {
                        world.cancel(it);
                    }
                }
                _ => _ = world.call(request, answer),
            }
            let time = MS([0, 0, 5, 200, 3_000][rng.index(5)]);
            world.run(time);
        }
        world.link = Link { loss_ppm: 0, tamper_ppm: 0, ..link };
        for number in 0..world.results.len() {
            let _ = world.finish(number);
        }
        world.run(MS(31_000));
        // The first may find its connection reset. Neither waits for a member that was unavailable.
        for _ in 0..2 {
            let _ = world.exchange(1, 1);
            world.run(MS(2_000));
        }
        assert_eq!(world.exchange(100_000, 100_000), Ok(()), "seed {seed}");
    }
}

/// Large calls on a 128 kbit/s link succeed, although each response takes a minute and the last
/// ones queue for longer.
#[test]
fn slow_large_calls_do_not_time_out_while_progressing_or_block_a_small_call() {
    let byte_time = Duration::from_nanos(62_500);
    let mut world = World::new(1, Link { delay: MS(40), byte_time, window: 3_000, ..LAN });
    let large: Vec<_> = (0..6).map(|_| world.call(0, 1_000_000)).collect();
    let upload = world.call(1_000_000, 0);
    world.run(MS(5_000));
    let small = world.call(100, 100);
    let (result, time) = world.finish(small);
    assert!(result.is_ok() && time < MS(700), "{result:?} after {time:?}");
    for number in large.into_iter().chain([upload]) {
        assert_eq!(world.finish(number).0, Ok(()));
    }
}

/// Transfers a 20 MB response that takes 8 s at line rate, once with loss and once with jitter that
/// reorders dozens of datagrams.
#[test]
fn a_high_latency_link_with_loss_or_reordering_is_saturated_with_few_retransmits() {
    let long =
        Link { delay: MS(150), byte_time: Duration::from_nanos(400), window: 1 << 20, ..LAN };
    for link in [Link { loss_ppm: 20_000, ..long }, Link { jitter: MS(30), ..long }] {
        let mut world = World::new(1, link);
        let call = world.call(0, 20_000_000);
        let (result, time) = world.finish(call);
        let bytes: usize = world.sent.iter().filter(|it| it.0 == CLIENT).map(|it| it.1.len()).sum();
        assert!(result.is_ok() && time < MS(11_500) && bytes < 22_000_000, "{time:?}, {bytes}");
    }
}

#[test]
fn calls_to_an_unreachable_member_fail_fast_until_a_handshake_succeeds() {
    let mut world = World::new(1, Link { loss_ppm: 1_000_000, ..LAN });
    for waited in [MS(75), Duration::ZERO] {
        let call = world.call(0, 0);
        assert_eq!(world.finish(call), (Err(CallError::Unavailable), waited));
    }
    assert_eq!(world.sent.len(), 3);
    world.link = LAN;
    world.run(MS(1_000));
    assert_eq!(world.exchange(0, 0), Err(CallError::Unavailable));
    world.run(MS(1));
    assert_eq!(world.exchange(0, 0), Ok(()));
}

#[test]
fn a_server_restart_resets_the_connection_and_replayed_packets_rerun_no_request() {
    let mut world = World::new(1, LAN);
    assert_eq!(world.exchange(0, 0), Ok(()));
    world.restart_server();
    assert_eq!(world.exchange(0, 0), Err(CallError::Reset));
    for (to, bytes) in world.sent.clone() {
        world.step(to, Some(&bytes));
    }
    assert_eq!((world.exchange(0, 0), world.executed.len()), (Ok(()), 2));
}

#[test]
fn another_member_can_neither_answer_for_the_server_nor_reset_its_connection() {
    let mut world = World::new(1, Link { delay: MS(5), ..LAN });
    let (call, forger) = (world.call(0, 100_000), SigningKey::from_seed([9; 32]));
    let connection = u64::from_le_bytes(*world.sent[0].1[1..].first_chunk().unwrap());
    for step in [Step::Welcome, Step::Reset] {
        let forged = Handshake::new(step, connection, [9; 32], world.members[CLIENT].id, &forger);
        world.step(CLIENT, Some(&forged.encode().into()));
        world.run(MS(12));
    }
    assert_eq!(world.finish(call).0, Ok(()));
}

#[test]
fn a_tagged_datagram_is_taken_only_unaltered_and_a_restart_renews_the_key() {
    let mut world = World::new(1, LAN);
    let tag = |world: &mut World| {
        let (to, now) = (world.members[SERVER].id, world.now);
        let tagged = world.members[CLIENT].endpoint.client.tag(to, &["payload".into()], now);
        world.step(CLIENT, None);
        world.run(MS(1));
        tagged?.pop()
    };
    let deliver = |world: &mut World, datagram: &[u8]| {
        world.step(SERVER, Some(&Bytes::copy_from_slice(datagram)));
        world.run(MS(1));
        std::mem::take(&mut world.members[SERVER].endpoint.server.tagged)
    };
    for _ in 0..2 {
        assert_eq!(tag(&mut world), None);
        let tagged = tag(&mut world).unwrap();
        for at in 0..tagged.len() {
            let mut altered = tagged.clone();
            altered[at] ^= 1;
            assert_eq!(deliver(&mut world, &altered), []);
        }
        assert_eq!(deliver(&mut world, &tagged), [(world.members[CLIENT].id, "payload".into())]);
        world.restart_server();
        assert_eq!(deliver(&mut world, &tagged), []);
    }
}

#[test]
fn a_cancelled_request_does_not_arrive_when_a_partition_heals() {
    let mut world = World::new(1, LAN);
    assert_eq!(world.exchange(0, 0), Ok(()));
    world.link.loss_ppm = 1_000_000;
    assert_eq!(world.exchange(0, 0), Err(CallError::Timeout));
    world.link = LAN;
    assert_eq!((world.exchange(0, 0), world.executed.len()), (Ok(()), 2));
}

#[test]
fn an_idle_connection_sends_nothing_and_is_opened_again_without_an_error() {
    let mut world = World::new(1, LAN);
    for idle in [IDLE_MAX - MS(1_000), IDLE_MAX + MS(1_000), 2 * IDLE_MAX, MS(0)] {
        assert_eq!(world.exchange(0, 0), Ok(()));
        world.run(MS(100));
        let sent = world.sent.len();
        world.run(idle);
        assert_eq!(world.sent.len(), sent);
    }
}

#[test]
fn calls_over_the_size_or_count_limits_are_refused_and_later_calls_succeed() {
    let mut world = World::new(1, LAN);
    let too_large = world.call_within([0, 100_000, 99_999]);
    assert_eq!(world.finish(too_large).0, Err(CallError::Refused));
    let answers: Vec<_> = (0..5).map(|_| world.call(0, 12 << 20)).collect();
    let results = answers.into_iter().map(|number| world.finish(number).0.is_ok());
    assert_eq!(results.collect::<Vec<_>>(), [true, true, true, false, false]);
    world.held = Some(Vec::new());
    let last = (0..=8_192).map(|_| world.call(0, 0)).max().unwrap();
    assert_eq!(world.finish(last).0, Err(CallError::Refused));
    for ticket in world.held.take().unwrap() {
        world.members[SERVER].endpoint.server.respond(ticket, None, world.now);
    }
    assert_eq!(world.exchange(0, 0), Ok(()));
}

#[tokio::test]
async fn client_and_server_enforce_access_rules_and_an_unknown_service_is_refused() {
    let (clock, members) = (Clock::start(), World::new(1, LAN).members);
    let [client, server] = [1, 2].map(|seed| Connections::new(clock, seed));
    let layer =
        |(at, it): (usize, _)| ConnectionLayer::new(it, &Arc::new(members[at].signer.clone()));
    let mut layers = [(CLIENT, &client), (SERVER, &server)].map(layer);
    // No timeout of this link passes during the test.
    let link = Link { delay: MS(2_000), ..LAN };
    let cases =
        [(1, "open", "open"), (1, "denied", "open"), (1, "open", "denied"), (2, "open", "open")];
    let mut outcomes = Vec::new();
    for (service, call_topic, answer_topic) in cases {
        let (mut listener, mut is_served) = (server.listen(TopicId([1; 8]), call_topic), false);
        let mut call = client.call(&Request {
            to: members[SERVER].id,
            service: TopicId([service; 8]),
            answer_topic: answer_topic.into(),
            priority: Priority::High,
            body: Bytes::new(),
            answer_bytes_max: 0,
        });
        let mut datagrams = Vec::new();
        for at in [CLIENT, SERVER].repeat(6) {
            let (view, now) = (View(members[at].id, link, 1 - at), clock.monotonic());
            let (out, _) = layers[at].step(datagrams, &view, now);
            datagrams = out.into_iter().map(|(.., bytes)| (members[at].id, bytes)).collect();
            if let Ok(incoming) = listener.try_recv() {
                is_served = true;
                incoming.responder.respond(Priority::High, Bytes::new());
            }
        }
        outcomes.push((is_served, call.answer(PATIENCE).await.map(drop)));
    }
    let refused = Err(CallError::Refused);
    assert_eq!(outcomes, [(true, Ok(())), (false, refused), (true, refused), (false, refused)]);
}
