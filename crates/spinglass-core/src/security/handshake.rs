//! The join handshake: how a certified member gets the group's link key if it never had one, or was
//! away while the key changed.
//!
//! ```text
//!   stranger                                       member
//!      │ knock: a number                              │
//!      ├─────────────────────────────────────────────►│ keeps nothing
//!      │ cookie: the number, and a keyed hash         │
//!      │◄─────────────────────────────────────────────┤ of address and number
//!      │ petition: cookie, offer, chain, signature    │
//!      ├─────────────────────────────────────────────►│ checks the cookie, then the chain
//!      │ welcome: the key, sealed; chain, signature   │
//!      │◄─────────────────────────────────────────────┤
//! ```
//!
//! A stranger that is in contact with others takes a key only from a member that may rotate it, or
//! if a directive names it. So under access rules, that directive precedes the welcome.
//!
//! Only these datagrams are not sealed. An opening request (`Knock`) from a false address causes at
//! most a cookie, which is shorter than the request. No answer is longer than its petition, which
//! is padded with zeros for that. The member gives no key before it has checked the cookie, the
//! certificates and the signature, in that order, within a budget per round. RFC 9000, section 8,
//! validates addresses in the same way.
//!
//! If both parts of a partitioned group changed their keys, or two members each started a group,
//! the key of the higher [`Rank`] wins: one under which other members are seen or that a directive
//! has named, then the one of the higher epoch, then of the higher hash. A member that gets a
//! petition from a stranger whose key ranks higher starts a handshake with it in turn.

use alloc::vec::Vec;
use core::net::SocketAddr;

use crate::budget::take_one;
use crate::rng::Prng;
use crate::security::crypto::{Crypto, Domain, Hash, Offer, SealedKey, Signature};
use crate::security::identity::Chain;
use crate::wire::link::VERSION;
use crate::wire::{Malformed, Put, Reader};

/// The bit in a datagram's version byte that marks an unencrypted datagram of the join handshake.
pub(super) const STRANGER: u8 = 0x40;
/// Size in bytes of a handshake's opening request. It exceeds the cookie sent in reply, which
/// prevents amplification.
const OPENING_BYTES: usize = 64;
/// Maximum size of a join handshake datagram, small enough for every network path. A key request
/// (petition) is always padded to this size.
pub const STRANGER_BYTES_MAX: usize = 1200;
/// Maximum size of the certificate chain in the handshake's final reply (welcome), whose other
/// fields take 185 bytes.
pub(crate) const WELCOME_CHAIN_BYTES_MAX: usize = STRANGER_BYTES_MAX - 185;

/// A member starts a join handshake after this many gossip rounds (2 s) without a datagram that it
/// could decrypt.
const LOCKED_ROUNDS: u32 = 20;
/// The grace period, in rounds (a minute), in which a member that started without a group key
/// adopts a first-epoch key from any certified member, even if its own is already shared. Members
/// that start together need it, since each generates a random key that no directive confirms.
/// Later, changing the key requires the right to rotate it.
const YOUNG_ROUNDS: u32 = 600;
/// Minimum number of rounds between two requests that open a join handshake.
const RETRY_ROUNDS: u32 = 5;
/// Rounds (5 s) between two handshakes with seeds that the table lacks.
const PROBE_ROUNDS: u32 = 50;
/// Rounds after which a member's cookies change; it accepts the previous ones for as long again.
const COOKIE_ROUNDS: u32 = 100;
/// Maximum number of requests to open a join handshake that are answered per round: 64 datagrams of
/// 34 bytes.
const COOKIES_PER_ROUND: u32 = 64;
/// Maximum number of key requests (petitions) per round whose certificate chain and signature are
/// verified: about 5 ms of work.
const PETITIONS_PER_ROUND: u32 = 16;

const PETITION_DOMAIN: &[u8] = b"spinglass petition v1";
const WELCOME_DOMAIN: &[u8] = b"spinglass welcome v1";

/// A random number in a join handshake's opening request, by which the joining member matches
/// replies to its request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Nonce(pub [u8; 16]);

/// The precedence of a group key. When members with different keys meet, the key of higher rank
/// wins.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rank {
    /// Whether the key's holder receives datagrams that other members encrypted with this key, or
    /// knows that a directive has named it.
    pub is_shared: bool,
    /// The generation number (epoch) of the group key.
    pub epoch: u32,
    /// The hash of the group key, which breaks ties between keys of the same epoch.
    pub hash: Hash,
}

/// An unencrypted datagram of the join handshake, by which a certified member obtains the group
/// key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Strange {
    /// Opens the handshake by asking for a cookie that validates the sender's address.
    Knock(Nonce),
    /// Answers the opening request with a cookie, which the joining member must echo in its key
    /// request.
    Cookie(Nonce, Hash),
    /// Requests the group key, presenting the cookie and the joining member's certificates.
    Petition(Petition),
    /// Completes the handshake by delivering the encrypted group key.
    Welcome(Welcome),
}

/// A request for the group's key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Petition {
    /// The nonce of the request that opened the join handshake.
    pub nonce: Nonce,
    /// The address validation cookie that the joining member received earlier in the handshake.
    pub cookie: Hash,
    /// The rank of the group key that the joining member currently holds.
    pub rank: Rank,
    /// The joining member's key-exchange offer, to which the group key is to be encrypted.
    pub offer: Offer,
    /// The joining member's certificate chain.
    pub chain: Chain,
    /// The joining member's signature over the nonce, cookie, rank and offer.
    pub signature: Signature,
}

/// The final message of the join handshake, which delivers the group key in reply to a `Petition`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Welcome {
    /// The nonce of the key request that this message answers.
    pub nonce: Nonce,
    /// The precedence of the delivered group key over competing keys.
    pub rank: Rank,
    /// The group's key, encrypted.
    pub sealed: SealedKey,
    /// The certificate chain of the member that sends the group key.
    pub chain: Chain,
    /// The signature of the member that gives the key.
    pub signature: Signature,
}

/// Whether a datagram with this first byte belongs to the join handshake.
pub(crate) const fn is_strange(first: u8) -> bool {
    first == VERSION | STRANGER
}

/// Returns how many leading bytes of a datagram a recording keeps, which covers all unencrypted
/// bytes. `first` is the datagram's first byte, and `bytes` is its length.
pub(crate) fn clear_bytes(first: Option<u8>, bytes: usize) -> usize {
    let most = if first.is_some_and(is_strange) {
        STRANGER_BYTES_MAX
    } else {
        crate::wire::link::HEADER_BYTES_MAX
    };
    bytes.min(most)
}

fn put_rank(rank: &Rank, buffer: &mut Vec<u8>) {
    buffer.put_u8(rank.is_shared.into());
    buffer.put_u32(rank.epoch);
    buffer.put(&rank.hash.0);
}

fn rank(reader: &mut Reader<'_>) -> Result<Rank, Malformed> {
    let is_shared = match reader.u8()? {
        0 => false,
        1 => true,
        _ => return Err(Malformed),
    };
    Ok(Rank { is_shared, epoch: reader.u32()?, hash: Hash(reader.array()?) })
}

impl Petition {
    fn put_signed(&self, buffer: &mut Vec<u8>) {
        buffer.put(&self.nonce.0);
        buffer.put(&self.cookie.0);
        put_rank(&self.rank, buffer);
        buffer.put(&self.offer.0);
    }

    /// Returns the bytes that this key request's signature covers. The encrypted key in the reply
    /// is bound to them too.
    pub(crate) fn signed(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(PETITION_DOMAIN.len() + 85);
        bytes.put(PETITION_DOMAIN);
        self.put_signed(&mut bytes);
        bytes
    }
}

impl Welcome {
    fn put_signed(&self, buffer: &mut Vec<u8>) {
        buffer.put(&self.nonce.0);
        put_rank(&self.rank, buffer);
        buffer.put(&self.sealed.0);
    }

    /// Returns the bytes that this reply's signature covers: its own fields, then the key request
    /// (`petition`) that it answers.
    pub(crate) fn signed(&self, petition: &[u8]) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(WELCOME_DOMAIN.len() + 117 + petition.len());
        bytes.put(WELCOME_DOMAIN);
        self.put_signed(&mut bytes);
        bytes.put(petition);
        bytes
    }
}

impl Strange {
    /// Parses a datagram of the join handshake.
    ///
    /// # Errors
    /// The datagram is malformed.
    pub fn parse(datagram: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(datagram);
        if !is_strange(reader.u8()?) || datagram.len() > STRANGER_BYTES_MAX {
            return Err(Malformed);
        }
        let (kind, nonce) = (reader.u8()?, Nonce(reader.array()?));
        let is_filled = |reader: &Reader<'_>| reader.rest().iter().all(|byte| *byte == 0);
        Ok(match kind {
            0 if datagram.len() == OPENING_BYTES && is_filled(&reader) => Self::Knock(nonce),
            1 => {
                let cookie = Hash(reader.array()?);
                if !reader.is_empty() {
                    return Err(Malformed);
                }
                Self::Cookie(nonce, cookie)
            }
            2 if datagram.len() == STRANGER_BYTES_MAX => {
                let (cookie, rank) = (Hash(reader.array()?), rank(&mut reader)?);
                let (offer, chain) = (Offer(reader.array()?), Chain::read(&mut reader)?);
                let signature = Signature(reader.array()?);
                if !is_filled(&reader) {
                    return Err(Malformed);
                }
                Self::Petition(Petition { nonce, cookie, rank, offer, chain, signature })
            }
            3 => {
                let rank = rank(&mut reader)?;
                let (sealed, chain) = (SealedKey(reader.array()?), Chain::read(&mut reader)?);
                let signature = Signature(reader.array()?);
                if !reader.is_empty() {
                    return Err(Malformed);
                }
                Self::Welcome(Welcome { nonce, rank, sealed, chain, signature })
            }
            _ => return Err(Malformed),
        })
    }

    /// Writes the join handshake datagram to `buffer`, which must be empty.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u8(VERSION | STRANGER);
        match self {
            Self::Knock(nonce) => {
                buffer.put_u8(0);
                buffer.put(&nonce.0);
                buffer.resize(OPENING_BYTES, 0);
            }
            Self::Cookie(nonce, cookie) => {
                buffer.put_u8(1);
                buffer.put(&nonce.0);
                buffer.put(&cookie.0);
            }
            Self::Petition(petition) => {
                buffer.put_u8(2);
                petition.put_signed(buffer);
                buffer.put_sized(&petition.chain.bytes());
                buffer.put(&petition.signature.0);
                buffer.resize(STRANGER_BYTES_MAX, 0);
            }
            Self::Welcome(welcome) => {
                buffer.put_u8(3);
                welcome.put_signed(buffer);
                buffer.put_sized(&welcome.chain.bytes());
                buffer.put(&welcome.signature.0);
            }
        }
    }
}

/// A join handshake that this member has started, and that has not yet delivered the group key.
#[derive(Debug, Clone)]
pub(crate) struct Asked {
    pub(crate) to: SocketAddr,
    pub(crate) nonce: Nonce,
    /// The signed bytes of this member's key request, or `None` until the request is sent.
    pub(crate) petition: Option<Vec<u8>>,
    /// Whether a `KeyProof` has arrived, valid or not.
    pub(crate) has_proof: bool,
    /// The epoch and the hash of the key that a verified `KeyProof` has named.
    pub(crate) proven: Option<(u32, Hash)>,
}

/// One member's state for starting and answering handshakes.
#[derive(Debug)]
pub(crate) struct Handshake {
    /// The secret that cookies are made with.
    secret: [u8; 16],
    rng: Prng,
    /// Whether this member started without a group key, and so generated a random one.
    keyless: bool,
    round: u32,
    /// The last round in which this member decrypted a datagram, received the group key, or first
    /// handed the key out. `None` if none of these has happened.
    last_seen: Option<u32>,
    /// The number of rounds to wait after `last_seen` before starting a join handshake.
    patience: u32,
    /// The round in which this member last started a join handshake.
    started: u32,
    /// The round in which this member last started a reverse handshake with a peer that had asked
    /// it for the group key.
    turned: u32,
    asked: Option<Asked>,
    cookies_left: u32,
    petitions_left: u32,
}

impl Handshake {
    /// Creates the handshake state of a starting member. `keyless` means that it was given no group
    /// key and generated a random one.
    pub(crate) fn new(keyless: bool, mut rng: Prng) -> Self {
        let mut secret = [0; 16];
        for word in secret.as_chunks_mut::<8>().0 {
            *word = rng.next_u64().to_le_bytes();
        }
        Self {
            secret,
            rng,
            keyless,
            round: 1,
            last_seen: None,
            patience: if keyless { 0 } else { LOCKED_ROUNDS },
            started: 0,
            turned: 0,
            asked: None,
            cookies_left: COOKIES_PER_ROUND,
            petitions_left: PETITIONS_PER_ROUND,
        }
    }

    pub(crate) const fn on_round(&mut self, round: u32) {
        self.round = round;
        (self.cookies_left, self.petitions_left) = (COOKIES_PER_ROUND, PETITIONS_PER_ROUND);
    }

    /// Records that a datagram was decrypted, which postpones the next join handshake.
    pub(crate) const fn on_received(&mut self) {
        (self.last_seen, self.patience) = (Some(self.round), LOCKED_ROUNDS);
    }

    /// Records that the group key was sent to a joining member, so it counts as shared even before
    /// any datagram arrives.
    pub(crate) const fn on_given(&mut self) {
        if self.last_seen.is_none() {
            self.on_received();
        }
    }

    /// Whether other members share the current group key, judged by a recently decrypted datagram
    /// or a recent key handover.
    pub(crate) const fn is_shared(&self) -> bool {
        self.last_seen.is_some() && !self.is_locked_out()
    }

    /// Whether this member started without a group key, less than [`YOUNG_ROUNDS`] rounds ago.
    pub(crate) const fn is_young(&self) -> bool {
        self.keyless && self.round < YOUNG_ROUNDS
    }

    /// Records that a new group key was adopted, and delays the next handshake so that the key's
    /// other holders can make contact.
    pub(crate) fn on_new_key(&mut self) {
        self.on_received();
        (self.started, self.asked) = (self.round, None);
    }

    /// Whether no datagram could be decrypted for so long that this member should start a join
    /// handshake.
    pub(crate) const fn is_locked_out(&self) -> bool {
        let since = match self.last_seen {
            Some(last_seen) => last_seen,
            None => 0,
        };
        self.round.saturating_sub(since) >= self.patience
    }

    /// Whether it is time for a handshake with a seed that may have another key.
    pub(crate) const fn is_probe_due(&self) -> bool {
        self.round.is_multiple_of(PROBE_ROUNDS)
    }

    /// Starts a join handshake with `to`, unless the last one began too recently. `in_turn` marks a
    /// reverse handshake with a peer that just asked for the key, allowed once per round.
    pub(crate) fn start(&mut self, to: SocketAddr, in_turn: bool) -> Option<Strange> {
        let (last, wait) =
            if in_turn { (&mut self.turned, 1) } else { (&mut self.started, RETRY_ROUNDS) };
        if self.round.saturating_sub(*last) < wait {
            return None;
        }
        *last = self.round;
        let mut nonce = Nonce([0; 16]);
        for word in nonce.0.as_chunks_mut::<8>().0 {
            *word = self.rng.next_u64().to_le_bytes();
        }
        self.asked = Some(Asked { to, nonce, petition: None, has_proof: false, proven: None });
        Some(Strange::Knock(nonce))
    }

    fn cookie(
        &self,
        (from, nonce): (SocketAddr, Nonce),
        age: u32,
        crypto: &mut dyn Crypto,
    ) -> Hash {
        let mut input = Vec::with_capacity(56);
        input.put(&self.secret);
        input.put_u32((self.round / COOKIE_ROUNDS).saturating_sub(age));
        input.put(&nonce.0);
        input.put_address(from);
        crypto.hash(Domain::Cookie, &input)
    }

    /// Answers an opening request with a cookie, within the round's budget.
    pub(crate) fn on_opening(
        &mut self,
        from: SocketAddr,
        nonce: Nonce,
        crypto: &mut dyn Crypto,
    ) -> Option<Strange> {
        let may = take_one(&mut self.cookies_left);
        may.then(|| Strange::Cookie(nonce, self.cookie((from, nonce), 0, crypto)))
    }

    /// Whether to verify a group key request: its cookie must match the source address, and this
    /// round's budget must not be spent.
    pub(crate) fn may_verify(
        &mut self,
        from: SocketAddr,
        petition: &Petition,
        crypto: &mut dyn Crypto,
    ) -> bool {
        let who = (from, petition.nonce);
        let is_it = |age| self.cookie(who, age, crypto) == petition.cookie;
        let is_its = [0, 1].into_iter().any(is_it);
        is_its && take_one(&mut self.petitions_left)
    }

    /// Returns the pending join handshake with this peer address and nonce, if any.
    pub(crate) fn asked(&mut self, from: SocketAddr, nonce: Nonce) -> Option<&mut Asked> {
        self.asked.as_mut().filter(|asked| asked.to == from && asked.nonce == nonce)
    }
}
