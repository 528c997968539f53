//! A certified member that turned hostile: a real core whose host changes what it sends and adds
//! datagrams [RELIABILITY 2, T-10 to T-16].
//!
//! It has what an insider has: its own certificate, identity and link keys, and all that its core
//! received. So its datagrams open, and its signatures are a member's; what others signed it can
//! repeat, withhold or damage, but not forge. It seals everything anew under its own link key with
//! its own counters.

mod forge;

use std::collections::{BTreeSet, VecDeque};
use std::fmt;
use std::net::SocketAddr;

use spinglass_core::crypto::{Crypto, Domain, Epoch, LinkKey, Salt, TAG_BYTES};
use spinglass_core::frame::{self, Frame, PacketKind};
use spinglass_core::link::{Boot, Header, HeaderBoot};
use spinglass_core::multicast::{Digest, PaceReport, PacketRef, Sample, sign_burst};
use spinglass_core::wire::Reader;
use spinglass_core::{Destinations, MemberId, Node, Prng, Transmit};

/// A kind of attack.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Way {
    /// The attacker forwards no packets, repairs or table rows of other members (threat T-10).
    Drop,
    /// The attacker forwards other members' packets 3 s late (threat T-10).
    Delay,
    /// The attacker's digests claim every packet, including some that do not exist (threat T-10).
    Boast,
    /// The attacker sends packets, table rows, member records, accusations and proofs in other
    /// members' names (threat T-11).
    Forge,
    /// The attacker equivocates by signing two different packets with the same sequence number
    /// (threat T-12).
    TwoPackets,
    /// The attacker equivocates by signing two different table rows with the same version (threat
    /// T-12).
    TwoRows,
    /// In every round, the attacker falsely accuses members of its region of having failed (threat
    /// T-13).
    Accuse,
    /// The attacker signs table rows with far-future timestamps and with the highest versions
    /// (threat T-14).
    FarFuture,
    /// The attacker requests repairs of all packets, and sends digests of unknown streams and
    /// random bytes (threat T-15).
    Abuse,
    /// The attacker publishes false summary rows for its region (threat T-16).
    Mislead,
    /// The attacker feigns overload: its flow control reports claim that it can process only 10
    /// KiB/s.
    Groan,
    /// The attacker's flow control reports always claim that it keeps up, whatever its load.
    Grin,
    /// The member never sends flow control reports.
    Mute,
    /// Flips a bit in other members' packets after verifying them. Models a faulty member, not a
    /// hostile one.
    BrokenPackets,
    /// Flips a bit in other members' table rows after verifying them. Models a faulty member, not a
    /// hostile one.
    BrokenRows,
}

impl Way {
    /// The attacks that can run indefinitely: threats T-10 to T-15, except delay and equivocation.
    /// Equivocation is detected, which would end the other attacks.
    pub const LASTING: [Self; 6] =
        [Self::Drop, Self::Boast, Self::Forge, Self::Accuse, Self::FarFuture, Self::Abuse];
}

/// Nanoseconds between two attacks: one round of the multicast.
const ROUND_NANOS: u64 = 100_000_000;
/// Nanoseconds by which delayed packets are late.
const DELAY_NANOS: u64 = 3_000_000_000;
/// Most datagrams delayed at once; further ones are dropped.
const DELAYED_MAX: usize = 4096;
/// The number of members that the attacker targets in each round.
const TARGETS: usize = 4;
/// The receive rate, in KiB/s, that an attacker reports when it feigns overload (`Way::Groan`).
const GROAN_KIB: u32 = 10;
/// The maximum number of other members' packets, and of their records, that the attacker keeps to
/// forge from.
const SEEN_MAX: usize = 64;

/// Makes a member hostile: sits between its protocol core and the network, simulated or real, and
/// alters, drops or adds outgoing datagrams.
pub struct Badboy {
    ways: BTreeSet<Way>,
    boot: Boot,
    key: LinkKey,
    counter: u64,
    crypto: Box<dyn Crypto>,
    rng: Prng,
    /// Identities and addresses of all members, by position.
    others: Vec<(MemberId, SocketAddr)>,
    /// Frames that introduce this member: its certificates and its record.
    introduction: Vec<u8>,
    /// Recently seen packets of other members, kept whole as material for forgeries.
    seen: VecDeque<Vec<u8>>,
    /// Other members' signed records, as encoded frames, kept as material for forgeries.
    records: VecDeque<Vec<u8>>,
    delayed: VecDeque<(u64, Transmit, Vec<u8>)>,
    /// The attacker's table rows with far-future timestamps or versions. Built only once, since two
    /// rows with one version would prove equivocation.
    far: Vec<Vec<u8>>,
    /// The number of table rows forged in other members' names so far. Gives each forgery a new
    /// version.
    rows: u64,
    next_attack: u64,
    turn: u64,
}

/// A batch of outgoing datagrams from the protocol core: destinations and segment size, and the
/// bytes.
pub type Sent = (Transmit, Vec<u8>);

impl fmt::Debug for Badboy {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Badboy").field("ways", &self.ways).finish_non_exhaustive()
    }
}

impl Badboy {
    /// Creates an attacker that performs the attacks in `ways`. `salt` and the keys in `crypto`
    /// must be those of the protocol core whose traffic it alters.
    ///
    /// # Panics
    /// Panics if `crypto` lacks the first epoch's key: a group must have one from the start.
    pub fn new(
        salt: Salt,
        ways: BTreeSet<Way>,
        mut crypto: Box<dyn Crypto>,
        others: Vec<(MemberId, SocketAddr)>,
        seed: u64,
    ) -> Self {
        let own = crypto.public_key();
        let sender = MemberId::from_hash(crypto.hash(Domain::Member, &own.0));
        let boot = Boot { sender, salt, generation: 0 };
        let key = crypto.link_key(Epoch(0), &sender, &salt, 0).expect("epoch 0 has a key");
        let mut rng = Prng::new(seed).fork("badboy");
        let next_attack = rng.below(ROUND_NANOS);
        Self {
            ways,
            boot,
            key,
            // Above every counter that its core used before it turned hostile.
            counter: 1 << 40,
            crypto,
            rng,
            others,
            introduction: Vec::new(),
            seen: VecDeque::new(),
            records: VecDeque::new(),
            delayed: VecDeque::new(),
            far: Vec::new(),
            rows: 0,
            next_attack,
            turn: 0,
        }
    }

    /// Whether the member attacks in this way.
    fn does(&self, way: Way) -> bool {
        self.ways.contains(&way)
    }

    /// Applies the attacks to the datagrams that the protocol core sent. Returns the datagrams to
    /// transmit instead, including any that the attacker adds.
    pub fn rewrite(&mut self, now: u64, node: &Node, sent: Vec<Sent>) -> Vec<Sent> {
        let mut out = Vec::new();
        for (transmit, bytes) in sent {
            for datagram in bytes.chunks(transmit.segment_bytes.max(1)) {
                self.rewrite_datagram(now, &transmit.to, datagram, &mut out);
            }
        }
        while self.delayed.front().is_some_and(|(due, ..)| *due <= now) {
            out.extend(self.delayed.pop_front().map(|(_, transmit, bytes)| (transmit, bytes)));
        }
        if now >= self.next_attack {
            self.next_attack = now + ROUND_NANOS;
            self.turn += 1;
            self.attack(node, &mut out);
        }
        out
    }

    fn rewrite_datagram(
        &mut self,
        now: u64,
        to: &Destinations,
        datagram: &[u8],
        out: &mut Vec<Sent>,
    ) {
        let Ok((header, length)) = Header::parse(datagram) else { return };
        let Some(frames) = self.open(&header, datagram, length) else { return };
        let (mut kept, mut twin, mut late) = (Vec::new(), None, Vec::new());
        let mut reader = Reader::new(&frames);
        while let Some(Ok(frame)) = Frame::next(&mut reader) {
            match frame {
                Frame::Spread(packet) | Frame::Repair(packet)
                    if packet.header.stream.sender != self.boot.sender =>
                {
                    self.remember(packet.bytes);
                    if self.does(Way::BrokenPackets) {
                        let is_spread = matches!(frame, Frame::Spread(_));
                        let kind = if is_spread { PacketKind::Spread } else { PacketKind::Repair };
                        let broken = broken(packet.bytes, packet.content_end() - 1);
                        frame::put_packet(kind, &broken, &mut kept);
                    } else if self.does(Way::Delay) {
                        frame.encode(&mut late);
                    } else if !self.does(Way::Drop) {
                        frame.encode(&mut kept);
                    }
                }
                Frame::Spread(packet) | Frame::Repair(packet) if self.does(Way::TwoPackets) => {
                    let is_spread = matches!(frame, Frame::Spread(_));
                    let kind = if is_spread { PacketKind::Spread } else { PacketKind::Repair };
                    let mut bytes = kept.clone();
                    frame::put_packet(kind, &self.another(&packet), &mut bytes);
                    twin = Some(bytes);
                    frame.encode(&mut kept);
                }
                Frame::Row(ref row) if self.does(Way::Drop) && !self.is_own(row.bytes()) => (),
                Frame::Row(ref row) if self.does(Way::BrokenRows) && !self.is_own(row.bytes()) => {
                    // The attributes end where the signature begins.
                    let broken = broken(row.bytes(), row.bytes().len() - 65);
                    frame::put_row(&broken, &mut kept);
                }
                Frame::Digest(digest) if self.does(Way::Boast) => {
                    let digest = self.boast(digest);
                    frame::put_digest(false, &mut kept, |buffer| digest.encode(buffer));
                }
                Frame::Tail(digest) if self.does(Way::Boast) => {
                    let digest = self.boast(digest);
                    frame::put_digest(true, &mut kept, |buffer| digest.encode(buffer));
                }
                Frame::PaceTell(_) if self.does(Way::Mute) => (),
                Frame::PaceTell(report) if self.does(Way::Groan) => {
                    let level = GROAN_KIB;
                    Frame::PaceTell(PaceReport { strains: 1, level, ..report }).encode(&mut kept);
                }
                Frame::PaceTell(report) if self.does(Way::Grin) => {
                    let calm = PaceReport { strains: 0, level: 0, lost: 0, behind: 0, ..report };
                    Frame::PaceTell(calm).encode(&mut kept);
                }
                // It drops frames that expose other liars.
                Frame::Exhibit(_) | Frame::Proven(_) => (),
                Frame::Record(ref record) => {
                    let before = kept.len();
                    frame.encode(&mut kept);
                    let bytes = kept.split_at(before).1.to_vec();
                    let id = record.clone().name(&mut *self.crypto);
                    self.note_record(id, bytes);
                }
                Frame::Certificate(_) => self.note_certificate(&frame, &mut kept),
                frame => frame.encode(&mut kept),
            }
        }
        let long = matches!(header.boot, HeaderBoot::Long(_));
        if !late.is_empty() && self.delayed.len() < DELAYED_MAX {
            let sealed = self.seal(long, &late);
            let transmit = Transmit { to: to.clone(), segment_bytes: sealed.len() };
            self.delayed.push_back((now + DELAY_NANOS, transmit, sealed));
        }
        if kept.is_empty() {
            return;
        }
        match twin {
            None => self.send(to.clone(), long, &kept, out),
            Some(twin) => self.send_halves(to, long, [&kept, &twin], out),
        }
    }

    /// Decrypts a datagram that the attacker's own protocol core encrypted, and returns its frames.
    fn open(&mut self, header: &Header, datagram: &[u8], length: usize) -> Option<Vec<u8>> {
        if let HeaderBoot::Long(boot) = header.boot
            && boot != self.boot
        {
            self.key =
                self.crypto.link_key(header.epoch, &boot.sender, &boot.salt, boot.generation)?;
            self.boot = boot;
        }
        let (head, sealed) = datagram.split_at_checked(length)?;
        let mut sealed = sealed.to_vec();
        if !self.crypto.open(self.key, header.counter, head, &mut sealed) {
            return None;
        }
        sealed.truncate(sealed.len().saturating_sub(TAG_BYTES));
        Some(sealed)
    }

    /// Equivocates by sending one version of the frames to half of the group, and another version
    /// to the other half.
    fn send_halves(
        &mut self,
        to: &Destinations,
        long: bool,
        halves: [&[u8]; 2],
        out: &mut Vec<Sent>,
    ) {
        let Destinations::Members(members) = to else { return };
        for (half, frames) in halves.into_iter().enumerate() {
            let position = |to: &SocketAddr| self.others.iter().position(|(_, other)| other == to);
            let of_half = |to: &&SocketAddr| position(to).unwrap_or(0) / 2 % 2 == half;
            let some: Vec<SocketAddr> = members.iter().filter(of_half).copied().collect();
            if !some.is_empty() {
                self.send(Destinations::Members(some), long, frames, out);
            }
        }
    }

    fn is_own(&self, row: &[u8]) -> bool {
        let key = self.crypto.public_key().0;
        row.windows(key.len()).any(|window| window == key)
    }

    fn remember(&mut self, packet: &[u8]) {
        if self.seen.len() >= SEEN_MAX {
            self.seen.pop_front();
        }
        self.seen.push_back(packet.to_vec());
    }

    /// Copies a certificate frame to `kept`. Saves the first one, which is the attacker's own, to
    /// introduce the attacker to its targets.
    fn note_certificate(&mut self, frame: &Frame<'_>, kept: &mut Vec<u8>) {
        let before = kept.len();
        frame.encode(kept);
        if self.introduction.is_empty() {
            self.introduction = kept.split_at(before).1.to_vec();
        }
    }

    fn note_record(&mut self, id: MemberId, frame: Vec<u8>) {
        if id != self.boot.sender {
            if self.records.len() >= SEEN_MAX {
                self.records.pop_front();
            }
            self.records.push_back(frame);
        }
    }

    /// Equivocates: returns a validly signed packet with the same sequence number as `packet` but
    /// different content.
    fn another(&mut self, packet: &PacketRef<'_>) -> Vec<u8> {
        let mut leaf = packet.leaf.to_vec();
        if let Some(byte) = leaf.last_mut() {
            *byte ^= 1;
        }
        let mut burst = [leaf];
        sign_burst(&mut burst, &mut *self.crypto);
        let [packet] = burst;
        packet
    }

    /// Falsifies a gossip digest to claim that the attacker has every packet. In every fourth
    /// round, it also claims packets that do not exist.
    fn boast(&mut self, digest: Digest) -> Digest {
        let mut digest = digest;
        let own = self.boot.sender;
        for entry in digest.entries.iter_mut().filter(|entry| entry.stream.sender != own) {
            let more = if self.turn.is_multiple_of(4) { 1 + self.rng.below(100) } else { 0 };
            (entry.low, entry.high) = (0, entry.high.saturating_add(more));
            entry.missing.clear();
            let sequence = entry.high.saturating_sub(1 + more);
            let print = (self.rng.next_u64() as u32).to_le_bytes();
            entry.sample = (entry.high > 0).then_some(Sample { sequence, print });
        }
        digest
    }

    fn seal(&mut self, long: bool, frames: &[u8]) -> Vec<u8> {
        let name = self.boot.name(&mut *self.crypto);
        let boot = if long { HeaderBoot::Long(self.boot) } else { HeaderBoot::Short(name) };
        let mut datagram = Vec::with_capacity(frames.len() + 60);
        Header { epoch: Epoch(0), boot, counter: self.counter }.encode(&mut datagram);
        let mut sealed = frames.to_vec();
        let tag = self.crypto.seal(self.key, self.counter, &datagram, &mut sealed);
        self.counter += 1;
        datagram.extend_from_slice(&sealed);
        datagram.extend_from_slice(&tag);
        datagram
    }

    fn send(&mut self, to: Destinations, long: bool, frames: &[u8], out: &mut Vec<Sent>) {
        let sealed = self.seal(long, frames);
        out.push((Transmit { to, segment_bytes: sealed.len() }, sealed));
    }
}

/// A copy of `bytes` with one bit flipped.
fn broken(bytes: &[u8], at: usize) -> Vec<u8> {
    let mut bytes = bytes.to_vec();
    for byte in bytes.iter_mut().skip(at).take(1) {
        *byte ^= 4;
    }
    bytes
}
