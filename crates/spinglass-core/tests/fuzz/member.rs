//! A whole member under hostile input from a peer that holds the group's key. All seals and
//! signatures are valid here, so that inputs reach the code behind those checks.

use std::net::SocketAddr;
use std::ops::ControlFlow;
use std::time::Duration;

use spinglass_core::crypto::{Crypto, Domain, Epoch, Hash, LinkKey, PublicKey, Salt, Signature};
use spinglass_core::frame;
use spinglass_core::link::{Boot, Link};
use spinglass_core::members::MemberRecord;
use spinglass_core::record::Entry;
use spinglass_core::table::ZonePath;
use spinglass_core::wire::Reader;
use spinglass_core::{
    Config, Datagram, Destinations, Driver, Event, Host, Identity, Incarnation, Instant, MemberId,
    Node, Now, Start, Transmit,
};

/// Maximum number of operations executed per fuzz input. More would only slow the fuzzer down.
const OPERATIONS_MAX: usize = 256;
/// Fuzz opcodes up to this value advance the clock by that many milliseconds. Higher values are
/// other operations.
pub const PASS_MAX: u8 = 0xef;
/// The fuzz opcode that delivers frames from the peer. It is followed by `length u16 | frames`.
pub const FRAMES: u8 = 0xf0;
/// The fuzz opcode that makes the member publish a message. It is followed by the payload's length
/// as a `u16`.
pub const PUBLISH: u8 = 0xf1;
/// The fuzz opcode that subscribes the member to the peer's topic, starting from the buffered
/// messages.
pub const SUBSCRIBE: u8 = 0xf2;
/// The fuzz opcode that makes the member leave the fleet.
pub const LEAVE: u8 = 0xf3;

/// The fuzz opcode for an arbitrary API call. It is followed by a `u16` length and the call's type
/// and body, encoded as in a recording.
pub const CALL: u8 = 0xf4;

/// A `Crypto` stub that accepts every datagram and signature, so that fuzz input reaches the code
/// behind those checks.
#[derive(Clone, Copy)]
pub struct Gullible(pub u8);

impl Crypto for Gullible {
    fn public_key(&self) -> PublicKey {
        PublicKey([self.0; 32])
    }
    fn sign(&mut self, _: &[u8]) -> Signature {
        Signature([self.0; 64])
    }
    fn verify(&mut self, _: &PublicKey, _: &[u8], _: &Signature) -> bool {
        true
    }
    fn hash(&mut self, domain: Domain, message: &[u8]) -> Hash {
        let mut hash = [domain as u8; 16];
        for (at, byte) in message.iter().enumerate() {
            let place = &mut hash[at % 16];
            *place = (*place ^ byte).wrapping_mul(167).rotate_left(3);
        }
        Hash(hash)
    }
    fn hash_many(&mut self, domain: Domain, messages: &[&[u8]], hashes: &mut Vec<Hash>) {
        hashes.extend(messages.iter().map(|message| self.hash(domain, message)));
    }
    fn link_key(&mut self, _: Epoch, _: &MemberId, _: &Salt, _: u32) -> Option<LinkKey> {
        Some(LinkKey(0))
    }
    fn forget(&mut self, _: LinkKey) {}
    fn seal(&mut self, _: LinkKey, _: u64, _: &[u8], _: &mut [u8]) -> [u8; 16] {
        [0; 16]
    }
    fn open(&mut self, _: LinkKey, _: u64, _: &[u8], _: &mut [u8]) -> bool {
        true
    }
}

/// A test host that checks and discards outgoing datagrams, and counts delivered messages.
#[derive(Default)]
struct Nowhere {
    messages: usize,
}

impl Host for Nowhere {
    fn transmit(&mut self, transmit: &Transmit, segments: &[u8]) -> ControlFlow<()> {
        let Transmit { to, segment_bytes } = transmit;
        assert!((1..=1200).contains(segment_bytes) && segments.len() <= 4 * segment_bytes);
        assert!(!matches!(to, Destinations::Members(members) if members.is_empty()));
        ControlFlow::Continue(())
    }
    fn deliver(&mut self, event: Event) {
        self.messages += usize::from(matches!(event, Event::Message(_)));
    }
    fn segments_max(&self) -> usize {
        4
    }
}

fn peer_address() -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 2], 2))
}

/// Returns the member id, salt and key generation of the peer that sends the fuzzed frames.
pub fn peer_boot() -> Boot {
    let id = Gullible(2).hash(Domain::Member, &[2; 32]);
    Boot { sender: MemberId::from_hash(id), salt: Salt([2; 16]), generation: 0 }
}

/// Returns the signed member record of the peer that sends the fuzzed frames.
pub fn peer_record() -> MemberRecord {
    let (boot, region) = (peer_boot(), ZonePath::root());
    MemberRecord::sign(&boot, Incarnation(1), peer_address(), region, None, &mut Gullible(2))
}

/// The state of one fuzz run: the member under test, its hostile peer's link, and the simulated
/// time.
struct Run {
    driver: Driver,
    host: Nowhere,
    link: Link,
    elapsed: Duration,
}

impl Run {
    fn new() -> Self {
        let identity = Identity {
            incarnation: Incarnation(1),
            salt: Salt([1; 16]),
            address: SocketAddr::from(([127, 0, 0, 1], 1)),
            region: ZonePath::root(),
            name: String::new(),
        };
        let config = Config::lan().check().expect("the default configuration is valid");
        let crypto = Box::new(Gullible(1));
        let node = Node::new(config, identity, crypto, 1, Vec::new(), Now::default());
        let driver = Driver::new(node.expect("every epoch has a key"));
        let link = Link::new(Epoch(0), peer_boot(), &mut Gullible(2)).expect("epoch 0 has a key");
        let mut run = Self { driver, host: Nowhere::default(), link, elapsed: Duration::ZERO };
        let mut introduction = Vec::new();
        frame::put_record(|buffer| peer_record().encode(buffer), &mut introduction);
        run.receive(true, &introduction);
        assert_eq!(run.driver.node().stats().rejected.iter().sum::<u64>(), 0, "the peer is known");
        run
    }

    fn now(&self) -> Now {
        let monotonic = Instant::START + self.elapsed;
        Now { monotonic, wall_ms: u64::try_from(self.elapsed.as_millis()).unwrap_or(u64::MAX) }
    }

    fn receive(&mut self, long: bool, frames: &[u8]) {
        let mut datagram = Vec::new();
        let begun = self.link.begin(long, &mut datagram);
        datagram.extend_from_slice(frames);
        self.link.seal(&begun, &mut datagram, &mut Gullible(2));
        let datagram = Datagram { from: peer_address(), bytes: &mut datagram };
        self.driver.handle_datagrams(self.now(), &mut [datagram]);
    }

    /// Executes the next operation encoded in the fuzz input. Returns `None` at the end of the
    /// input.
    fn step(&mut self, reader: &mut Reader<'_>) -> Option<()> {
        let now = self.now();
        let topic = self.driver.node_mut().topic("fuzz");
        match reader.u8().ok()? {
            pass @ 0..=PASS_MAX => {
                self.elapsed += Duration::from_millis(pass.into());
                self.driver.handle_timeout(self.now());
            }
            FRAMES => {
                let length = reader.u16().ok()?;
                let frames = reader.bytes(reader.rest().len().min(length.into())).ok()?;
                self.receive(false, frames);
            }
            PUBLISH => {
                let payload = vec![7; reader.u16().ok()?.into()];
                // A full queue is an error for the caller, not a fault.
                let _ = self.driver.publish(now, topic, payload.into());
            }
            SUBSCRIBE => drop(self.driver.subscribe(now, topic, Start::Buffered)),
            LEAVE => self.driver.leave(now),
            CALL => {
                let length = reader.u16().ok()?;
                let body = reader.bytes(reader.rest().len().min(length.into())).ok()?;
                let entry = [&(body.len() as u32).to_le_bytes()[..], body].concat();
                if let Ok((Entry::Call { call, .. }, _)) = Entry::decode(&entry) {
                    self.driver.call(now, call);
                }
            }
            _ => (),
        }
        self.driver.drain(self.now(), &mut self.host);
        self.driver.node().check_invariants();
        Some(())
    }
}

/// Executes the operations encoded in a fuzz input on a new member, and returns the number of
/// messages delivered to it.
pub fn member_messages(bytes: &[u8]) -> usize {
    let mut run = Run::new();
    let mut reader = Reader::new(bytes);
    for _ in 0..OPERATIONS_MAX {
        if run.step(&mut reader).is_none() {
            break;
        }
    }
    run.host.messages
}

/// The fuzz target for a whole member: nothing panics, every invariant holds after every step.
pub fn member(bytes: &[u8]) {
    member_messages(bytes);
}
