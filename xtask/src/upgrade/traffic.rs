//! Steady traffic: every agent publishes numbered messages, and every agent receives those of all
//! others.
//!
//! An *incarnation* is the time between two restarts of an agent. Messages are numbered from 0 in
//! each. A receiver that is there from before an incarnation began until after it ended must
//! receive all its messages; one that comes later must receive everything from its first message
//! on.
//!
//! A released agent that has just started may take older messages for recent ones, and report those
//! that no member holds any more. Such reports are counted apart.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow};

use super::door::{Door, Event, Subscription};

/// The URL-encoded topic on which every agent publishes numbered test messages.
const TOPIC: &str = "upgrade%2Ftraffic";
/// The interval at which each agent publishes test messages.
const INTERVAL: Duration = Duration::from_millis(50);
/// The time allowed for a test message to reach every agent, including retransmissions.
const ARRIVAL: Duration = Duration::from_secs(20);
/// The time for a new subscription to be known to all senders.
const KNOWN: Duration = Duration::from_secs(10);

/// Identifies one run of an agent between restarts: its index in the fleet, and an incarnation
/// number.
type MemberIncarnation = (usize, usize);

/// The number of messages that one incarnation of an agent published, and when it began and
/// stopped.
#[derive(Debug)]
struct Sent {
    begun: Instant,
    ended: Option<Instant>,
    messages: u64,
}

/// One subscriber's record of the numbered messages received from one incarnation of a publishing
/// agent.
#[derive(Debug)]
struct Stream {
    first: u64,
    next: u64,
    received: u64,
    /// The number of times that a message arrived out of sequence, after a skipped or repeated
    /// number.
    faults: u64,
}

/// The record of one test subscription, which spans the time between two restarts of its agent.
#[derive(Debug)]
struct Session {
    place: usize,
    begun: Instant,
    ended: Option<Instant>,
    streams: BTreeMap<MemberIncarnation, Stream>,
    /// The message losses (gaps) that the agent reported to this subscriber, with their times.
    reported: Vec<String>,
}

/// The record of all test messages sent and received during an upgrade.
#[derive(Debug, Default)]
struct Ledger {
    sent: BTreeMap<MemberIncarnation, Sent>,
    sessions: Vec<Session>,
    faults: Vec<String>,
}

/// The threads that publish to an agent and receive from it.
#[derive(Debug)]
struct Client {
    /// A flag that stops the test's publisher thread.
    is_silent: Arc<AtomicBool>,
    /// A flag that stops the test's subscriber thread. Once it is set, the agent may close the
    /// subscription.
    is_over: Arc<AtomicBool>,
    publisher: JoinHandle<()>,
    receiver: JoinHandle<()>,
}

/// Background publishers and subscribers at every agent, which detect message loss during an
/// upgrade.
#[derive(Debug)]
pub(super) struct Traffic {
    ledger: Arc<Mutex<Ledger>>,
    clients: Vec<Option<Client>>,
}

/// The outcome of the background traffic: the number of messages received, and the gaps found.
#[derive(Debug)]
pub(super) struct Tally {
    /// The total number of test messages received by all subscribers.
    pub(super) received: u64,
    /// A description of each delivery gap and each refused publish.
    pub(super) gaps: Vec<String>,
}

fn lock(ledger: &Mutex<Ledger>) -> MutexGuard<'_, Ledger> {
    ledger.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Traffic {
    pub(super) fn new(agents: usize) -> Self {
        let clients = (0..agents).map(|_| None).collect();
        Self { ledger: Arc::default(), clients }
    }

    /// Starts the test publisher and subscriber for a newly started agent.
    pub(super) fn resume(&mut self, place: usize, door: &Door) {
        let (is_silent, is_over) = (Arc::default(), Arc::default());
        let receiver = {
            let (ledger, door) = (Arc::clone(&self.ledger), door.clone());
            let is_over = Arc::clone(&is_over);
            thread::spawn(move || receive(place, &door, &ledger, &is_over))
        };
        let publisher = {
            let (ledger, door) = (Arc::clone(&self.ledger), door.clone());
            let is_silent = Arc::clone(&is_silent);
            thread::spawn(move || publish(place, &door, &ledger, &is_silent))
        };
        let client = Client { is_silent, is_over, publisher, receiver };
        if let Some(place) = self.clients.get_mut(place) {
            *place = Some(client);
        }
    }

    /// Stops publishing at an agent that is about to end.
    pub(super) fn pause(&mut self, place: usize) -> Result<()> {
        let client = self.clients.get_mut(place).and_then(Option::take);
        let Some(Client { is_silent, is_over, publisher, .. }) = client else { return Ok(()) };
        is_silent.store(true, Ordering::Relaxed);
        is_over.store(true, Ordering::Relaxed);
        publisher.join().map_err(|_| anyhow!("a publisher panicked"))
    }

    /// Stops publishing, waits up to `ARRIVAL` for all messages, and returns the received count and
    /// the gaps.
    pub(super) fn end(&mut self) -> Tally {
        for client in self.clients.iter().flatten() {
            client.is_silent.store(true, Ordering::Relaxed);
        }
        let clients: Vec<Client> = self.clients.iter_mut().filter_map(Option::take).collect();
        let mut receivers = Vec::new();
        for Client { publisher, receiver, is_over, .. } in clients {
            let _ = publisher.join();
            receivers.push((receiver, is_over));
        }
        let end = Instant::now() + ARRIVAL;
        while Instant::now() < end && !lock(&self.ledger).gaps().is_empty() {
            thread::sleep(INTERVAL);
        }
        let tally = {
            let ledger = lock(&self.ledger);
            let streams = ledger.sessions.iter().flat_map(|session| session.streams.values());
            let received = streams.map(|it| it.received).sum();
            Tally { received, gaps: ledger.gaps() }
        };
        for (receiver, is_over) in receivers {
            is_over.store(true, Ordering::Relaxed);
            let _ = receiver.join();
        }
        tally
    }
}

impl Ledger {
    /// Describes all message losses and faults so far, by comparing what each subscriber received
    /// with what was sent.
    fn gaps(&self) -> Vec<String> {
        let mut gaps = self.faults.clone();
        for session in &self.sessions {
            gaps.extend(session.reported.iter().cloned());
            for (sender, sent) in &self.sent {
                if sender.0 != session.place {
                    gaps.extend(session.gap(*sender, sent));
                }
            }
        }
        gaps
    }
}

impl Session {
    /// Compares the messages that a subscriber received from one incarnation of an agent with those
    /// that the agent sent.
    fn gap(&self, sender: MemberIncarnation, sent: &Sent) -> Option<String> {
        let stream = self.streams.get(&sender);
        let is_known = |at: Instant| self.begun + KNOWN < at;
        // A receiver that ends soon after a message need not have received it.
        let must_receive_end = match (self.ended, sent.ended) {
            (None, Some(end)) => is_known(end),
            (Some(ended), Some(end)) => is_known(end) && end + ARRIVAL < ended,
            (_, None) => false,
        };
        let first = if is_known(sent.begun) { 0 } else { stream.map_or(0, |it| it.first) };
        let (from, to) = stream.map_or((0, 0), |it| (it.first, it.next));
        let faults = stream.map_or(0, |it| it.faults);
        let is_late = must_receive_end && (to < sent.messages || (to > 0 && from > first));
        (faults > 0 || is_late).then(|| {
            let (place, messages) = (self.place, sent.messages);
            format!(
                "{place} heard {from}..{to} of {messages} messages of life {sender:?}, {faults} \
                 out of turn"
            )
        })
    }
}

/// Publishes numbered messages at one agent, recording them in the ledger, until `is_silent` is
/// set.
fn publish(place: usize, door: &Door, ledger: &Mutex<Ledger>, is_silent: &AtomicBool) {
    let sender = {
        let mut ledger = lock(ledger);
        let sender = (place, ledger.sent.keys().filter(|sender| sender.0 == place).count());
        let sent = Sent { begun: Instant::now(), ended: None, messages: 0 };
        ledger.sent.insert(sender, sent);
        sender
    };
    let mut number = 0;
    while !is_silent.load(Ordering::Relaxed) {
        let message = format!("{} {} {number}", sender.0, sender.1);
        if let Err(error) = door.publish(TOPIC, "", &message) {
            lock(ledger).faults.push(format!("{place} refuses a message: {error:#}"));
            break;
        }
        number += 1;
        if let Some(sent) = lock(ledger).sent.get_mut(&sender) {
            sent.messages = number;
        }
        thread::sleep(INTERVAL);
    }
    if let Some(sent) = lock(ledger).sent.get_mut(&sender) {
        sent.ended = Some(Instant::now());
    }
}

/// Subscribes at one agent and records its messages in the ledger, until the agent stops or
/// `is_over` is set.
fn receive(place: usize, door: &Door, ledger: &Mutex<Ledger>, is_over: &AtomicBool) {
    let subscription = door.subscribe(TOPIC);
    let (begun, streams) = (Instant::now(), BTreeMap::new());
    let session = Session { place, begun, ended: None, streams, reported: Vec::new() };
    let at = {
        let mut ledger = lock(ledger);
        ledger.sessions.push(session);
        ledger.sessions.len() - 1
    };
    let result = subscription.and_then(|stream| read(stream, ledger, at, is_over));
    let mut ledger = lock(ledger);
    if let Some(session) = ledger.sessions.get_mut(at) {
        session.ended = Some(Instant::now());
    }
    if let (Err(error), false) = (result, is_over.load(Ordering::Relaxed)) {
        ledger.faults.push(format!("{place} ends a subscription: {error:#}"));
    }
}

fn read(
    mut stream: Subscription,
    ledger: &Mutex<Ledger>,
    at: usize,
    is_over: &AtomicBool,
) -> Result<()> {
    while !is_over.load(Ordering::Relaxed) {
        let Some(event) = stream.next(INTERVAL)? else { continue };
        let mut ledger = lock(ledger);
        let Some(session) = ledger.sessions.get_mut(at) else { continue };
        match event {
            Event::Missed(count) => {
                let (place, after) = (session.place, session.begun.elapsed().as_secs_f64());
                let senders: Vec<&MemberIncarnation> = session.streams.keys().collect();
                let gap =
                    format!("{place} reports {count} after {after:.1}s, having heard {senders:?}");
                session.reported.push(gap);
            }
            Event::Message(message) => session.record(&message),
        }
    }
    Ok(())
}

impl Session {
    fn record(&mut self, message: &str) {
        let mut numbers = message.split(' ').map_while(|number| number.parse::<u64>().ok());
        let (Some(place), Some(incarnation), Some(number)) =
            (numbers.next(), numbers.next(), numbers.next())
        else {
            self.reported.push(format!("{} hears {message:?}", self.place));
            return;
        };
        let sender = (place as usize, incarnation as usize);
        let new = Stream { first: number, next: number, received: 0, faults: 0 };
        let stream = self.streams.entry(sender).or_insert(new);
        stream.faults += u64::from(stream.next != number);
        stream.next = number + 1;
        stream.received += 1;
    }
}
