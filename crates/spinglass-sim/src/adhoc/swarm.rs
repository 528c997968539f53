//! Ad hoc nodes on a field, in virtual time.
//!
//! Every run checks that each node keeps to its budget and its frame size, and that each reader
//! gets each stream in order.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::time::Duration;

use spinglass_core::adhoc::{Boot, Config, Event, Node, NotPublished, Reader};
use spinglass_core::{Instant, Pattern, Prng};

use super::air::Air;
use super::field::Field;
use crate::crypto::{Oracle, SimCrypto};
use crate::queue::nanos;

/// The interval, in nanoseconds, at which radio links are recomputed from the nodes' positions.
const LINKS_EVERY: u64 = 250_000_000;

/// A simulated ad hoc node, together with its subscription and the events delivered to it.
#[derive(Debug)]
pub struct Station {
    /// The ad hoc protocol state machine that this station runs.
    pub node: Node,
    /// Whether the node is switched off.
    pub is_off: bool,
    /// All messages and gaps delivered to the node's subscription, each with its time in seconds.
    pub events: Vec<(f64, Event)>,
    reader: Option<Reader>,
    /// The lowest sequence number that each stream may deliver next. Used to check the order of
    /// delivery.
    next: BTreeMap<u64, u32>,
    wakes: u64,
    /// The time, in nanoseconds, up to which the node has used its budget of radio bandwidth.
    spent: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Due {
    Links,
    Radio(usize),
    Node(usize),
}

/// A simulated ad hoc network.
#[derive(Debug)]
pub struct Swarm {
    /// The nodes' movement paths and radio range.
    pub field: Field,
    /// The simulated nodes, in the same order as their paths in `field`.
    pub stations: Vec<Station>,
    /// For each node, the nodes that are now in its radio range.
    pub links: Vec<Vec<usize>>,
    /// The probability that a receiver loses a frame that had no collision.
    pub loss: f64,
    now: u64,
    air: Air,
    due: BinaryHeap<Reverse<(u64, Due)>>,
    oracle: Oracle,
    rng: Prng,
}

impl Station {
    fn read(&mut self, now: u64) {
        let Some(reader) = &mut self.reader else { return };
        while let Some(event) = self.node.read(Instant::from_nanos(now), reader) {
            let (stream, packets) = match &event {
                Event::Message(it) => (it.source.stream, it.sequence..it.sequence + 1),
                Event::Gap(it) => (it.source.stream, it.packets.clone()),
            };
            assert!(
                self.next.insert(stream, packets.end).unwrap_or(0) <= packets.start,
                "out of order"
            );
            self.events.push((now as f64 / 1e9, event));
        }
    }

    fn spend(&mut self, now: u64, bytes: usize) {
        let Config { air_bytes_per_second: rate, frame_bytes, .. } = *self.node.config();
        let time_of = |bytes: usize| bytes as u64 * 1_000_000_000 / u64::from(rate);
        assert!(self.spent <= now + time_of(200).max(4_000_000), "over its budget");
        assert!(bytes <= frame_bytes, "a frame is too large");
        self.spent = self.spent.max(now) + time_of(bytes);
    }

    /// Returns the number of messages delivered to this node's subscription.
    #[must_use]
    pub fn messages(&self) -> usize {
        self.events.iter().filter(|(_, event)| matches!(event, Event::Message(_))).count()
    }
}

impl Swarm {
    /// Creates a simulated ad hoc network with one node for each movement path in `field`.
    ///
    /// # Panics
    /// A setting is out of range.
    #[must_use]
    pub fn new(field: Field, config: &Config, loss: f64, seed: u64) -> Self {
        let (count, rng) = (field.ways.len(), Prng::new(seed));
        let mut swarm = Self {
            stations: Vec::new(),
            links: field.links(0.0),
            field,
            loss,
            now: 0,
            air: Air::new(count, rng.fork("air")),
            due: [Reverse((0, Due::Links))].into(),
            oracle: Oracle::new(seed),
            rng,
        };
        for at in 0..count {
            swarm.start(at, config.clone());
        }
        swarm
    }

    /// Starts or restarts the node at index `at`. It keeps its signing key, and loses all other
    /// state.
    ///
    /// # Panics
    /// A setting is out of range.
    pub fn start(&mut self, at: usize, config: Config) {
        let crypto = Box::new(SimCrypto::new(&self.oracle, at as u64, 0));
        let boot = Boot(std::array::from_fn(|_| self.rng.next_u64() as u8));
        let node =
            Node::new(Instant::from_nanos(self.now), config, crypto, boot).expect("valid settings");
        let (events, reader, next) = Default::default();
        self.stations.push(Station {
            node,
            is_off: false,
            events,
            reader,
            next,
            wakes: u64::MAX,
            spent: 0,
        });
        if at + 1 < self.stations.len() {
            self.stations.swap_remove(at);
        }
        self.drain(at);
    }

    /// Returns the simulated time since the start of the run, in seconds.
    #[must_use]
    pub fn seconds(&self) -> f64 {
        self.now as f64 / 1e9
    }

    /// Subscribes the node at index `at` to the topics that match `pattern`.
    ///
    /// # Panics
    /// The pattern is malformed.
    pub fn subscribe(&mut self, at: usize, pattern: &str) {
        let station = &mut self.stations[at];
        station.reader =
            Some(station.node.subscribe(Pattern::new(pattern).expect("a valid pattern"), false));
    }

    /// Publishes a message on `topic` from the node at index `at`.
    ///
    /// # Errors
    /// The node refuses it.
    pub fn publish(&mut self, at: usize, topic: &str, payload: &[u8]) -> Result<(), NotPublished> {
        self.stations[at].node.publish(Instant::from_nanos(self.now), topic, None, payload)?;
        self.drain(at);
        Ok(())
    }

    /// Runs the simulation for `time` of virtual time.
    pub fn run(&mut self, time: Duration) {
        let end = self.now + nanos(time);
        while let Some(&Reverse((now, due))) = self.due.peek().filter(|it| it.0.0 <= end) {
            self.due.pop();
            self.now = now;
            match due {
                Due::Links => {
                    self.links = self.field.links(self.seconds());
                    self.due.push(Reverse((now + LINKS_EVERY, due)));
                }
                Due::Radio(at) => self.on_radio(at),
                Due::Node(at) if self.stations[at].wakes == now => {
                    self.stations[at].wakes = u64::MAX;
                    self.stations[at].node.handle_timeout(Instant::from_nanos(now));
                    self.drain(at);
                }
                Due::Node(_) => (),
            }
        }
        self.now = end;
    }

    fn on_radio(&mut self, at: usize) {
        let (next, reception) = self.air.step(self.now, at, &self.links[at]);
        self.due.extend(next.map(|next| Reverse((next, Due::Radio(at)))));
        let Some((frame, receivers)) = reception else { return };
        for receiver in receivers {
            let station = &mut self.stations[receiver];
            if !station.is_off && !self.rng.chance_ppm((self.loss * 1e6) as u32) {
                let result =
                    station.node.handle_datagram(Instant::from_nanos(self.now), &mut frame.clone());
                assert_eq!(result, Ok(()), "an honest node's datagram is refused");
                self.drain(receiver);
            }
        }
    }

    fn drain(&mut self, at: usize) {
        let (station, now) = (&mut self.stations[at], self.now);
        while let Some(frame) = station.node.poll_transmit(Instant::from_nanos(now)) {
            station.spend(now, frame.len());
            let next = (!station.is_off).then(|| self.air.send(now, at, frame)).flatten();
            self.due.extend(next.map(|next| Reverse((next, Due::Radio(at)))));
        }
        station.read(now);
        let wakes = station.node.poll_timeout().as_nanos().max(now);
        if wakes < station.wakes {
            station.wakes = wakes;
            self.due.push(Reverse((wakes, Due::Node(at))));
        }
    }
}
