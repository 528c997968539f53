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
//! Only these four datagrams are not sealed. An opening request (`Knock`) from a false address
//! causes at most a cookie, which is shorter than the request. A welcome is never longer than its
//! petition, which is padded with zeros for that. The member gives no key before it has checked the
//! cookie, the certificates and the signature, in that order, within a budget per round. RFC 9000,
//! section 8, validates addresses in the same way.
//!
//! If both parts of a partitioned group changed their keys, or two members each started a group,
//! the key of the higher [`Rank`] wins: one under which other members are seen, then the one of the
//! higher epoch, then of the higher hash. A member that gets a petition from a stranger whose key
//! ranks higher starts a handshake with it in turn.

use alloc::vec::Vec;
use core::net::SocketAddr;

use crate::budget::take_one;
use crate::rng::Prng;
use crate::security::crypto::{Crypto, Domain, Hash, Offer, SealedKey, Signature};
use crate::security::identity::Chain;
use crate::wire::link::VERSION;
use crate::wire::{Malformed, Put, Reader};

/// Marks, in the version byte, a datagram that is not sealed.
const STRANGER: u8 = 0x40;
/// Bytes of an opening request: more than its answer has.
const OPENING_BYTES: usize = 64;
/// Maximum bytes of these datagrams, which every path carries; a petition always has this many.
pub const STRANGER_BYTES_MAX: usize = 1200;
/// Maximum bytes of a chain in a welcome, whose other parts take 185.
pub(crate) const WELCOME_CHAIN_BYTES_MAX: usize = STRANGER_BYTES_MAX - 185;

/// Rounds without a datagram that it could open after which a member starts a handshake. 2 s.
const LOCKED_ROUNDS: u32 = 20;
/// Rounds after its start in which a keyless member accepts any certified member's key of the first
/// epoch, even if others already share its own: members that started at the same moment drew both
/// keys at random, and no directive confirms either. A minute; later, only a member with the right
/// to rotate may move the group to its key.
const YOUNG_ROUNDS: u32 = 600;
/// Minimum number of rounds between two opening requests.
const RETRY_ROUNDS: u32 = 5;
/// Rounds after which a member's cookies change; it accepts the previous ones for as long again.
const COOKIE_ROUNDS: u32 = 100;
/// Maximum number of opening requests answered per round: 64 datagrams of 34 bytes.
const COOKIES_PER_ROUND: u32 = 64;
/// Maximum number of petitions per round whose chain and signature are checked: some 5 ms.
const PETITIONS_PER_ROUND: u32 = 16;

const PETITION_DOMAIN: &[u8] = b"spinglass petition v1";
const WELCOME_DOMAIN: &[u8] = b"spinglass welcome v1";

/// A random number in a handshake's opening request, by which the stranger recognizes the answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Nonce(pub [u8; 16]);

/// The rank of a key: the higher one wins.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rank {
    /// Whether the key's holder receives datagrams from other members under it.
    pub is_shared: bool,
    /// The epoch's number.
    pub epoch: u32,
    /// The key's hash.
    pub hash: Hash,
}

/// A datagram from a stranger, or to one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Strange {
    /// Asks for a cookie.
    Knock(Nonce),
    /// The cookie for the petition.
    Cookie(Nonce, Hash),
    /// Asks for the key, with certificates.
    Petition(Petition),
    /// The key.
    Welcome(Welcome),
}

/// A request for the group's key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Petition {
    /// The nonce of the opening request.
    pub nonce: Nonce,
    /// The cookie that answered the opening request.
    pub cookie: Hash,
    /// The key that the stranger has.
    pub rank: Rank,
    /// The key is to be sealed to this offer.
    pub offer: Offer,
    /// The stranger's certificates.
    pub chain: Chain,
    /// The stranger's signature.
    pub signature: Signature,
}

/// The group's key, in answer to a petition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Welcome {
    /// The nonce of the petition.
    pub nonce: Nonce,
    /// The key's rank.
    pub rank: Rank,
    /// The group's key, encrypted.
    pub sealed: SealedKey,
    /// The certificates of the member that gives it.
    pub chain: Chain,
    /// The signature of the member that gives the key.
    pub signature: Signature,
}

/// Whether a datagram with this first byte belongs to the join handshake.
pub(crate) const fn is_strange(first: u8) -> bool {
    first == VERSION | STRANGER
}

/// How many bytes at the front of a datagram a recording keeps; they include all clear ones.
/// `first`: the datagram's first byte; `bytes`: its length.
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

    /// The bytes that its signature covers, and that the sealed key in the welcome is bound to.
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

    /// The bytes that its signature covers: itself, and the petition that it answers.
    pub(crate) fn signed(&self, petition: &[u8]) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(WELCOME_DOMAIN.len() + 117 + petition.len());
        bytes.put(WELCOME_DOMAIN);
        self.put_signed(&mut bytes);
        bytes.put(petition);
        bytes
    }
}

impl Strange {
    /// Reads a datagram.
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

    /// Appends the datagram to an empty buffer.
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

/// An opening request that no welcome has answered yet.
#[derive(Debug, Clone)]
pub(crate) struct Asked {
    pub(crate) to: SocketAddr,
    pub(crate) nonce: Nonce,
    /// The signed bytes of the petition, once it was sent.
    pub(crate) petition: Option<Vec<u8>>,
}

/// One member's state for starting and answering handshakes.
#[derive(Debug)]
pub(crate) struct Handshake {
    /// The secret that cookies are made with.
    secret: [u8; 16],
    rng: Prng,
    /// Whether this member began with a key that it drew itself.
    keyless: bool,
    round: u32,
    /// The last round in which a datagram could be opened, or in which this member got its key from
    /// another one or first gave it to one; `None`: there was none yet.
    last_seen: Option<u32>,
    /// Rounds after that one in which this member does not start a handshake yet.
    patience: u32,
    /// The round of the last opening request.
    started: u32,
    /// The round of the last opening request to a stranger that had petitioned.
    turned: u32,
    asked: Option<Asked>,
    cookies_left: u32,
    petitions_left: u32,
}

impl Handshake {
    /// The state at a member's start. `keyless`: it begins with a key that it drew itself.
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

    /// Notes that a datagram could be opened.
    pub(crate) const fn on_heard(&mut self) {
        (self.last_seen, self.patience) = (Some(self.round), LOCKED_ROUNDS);
    }

    /// Notes that the current key was given to a stranger: others share it now, even if none was
    /// seen yet.
    pub(crate) const fn on_given(&mut self) {
        if self.last_seen.is_none() {
            self.on_heard();
        }
    }

    /// Whether others share the current key: they were seen, got it or gave it not long ago.
    pub(crate) const fn is_shared(&self) -> bool {
        self.last_seen.is_some() && !self.is_locked_out()
    }

    /// Whether this member began keyless, less than [`YOUNG_ROUNDS`] ago.
    pub(crate) const fn is_young(&self) -> bool {
        self.keyless && self.round < YOUNG_ROUNDS
    }

    /// Notes that a key was taken over, and gives its other holders time to make contact.
    pub(crate) fn on_new_key(&mut self) {
        self.on_heard();
        (self.started, self.asked) = (self.round, None);
    }

    /// Whether no datagram could be opened for so long that this member should start a handshake.
    pub(crate) const fn is_locked_out(&self) -> bool {
        let since = match self.last_seen {
            Some(last_seen) => last_seen,
            None => 0,
        };
        self.round.saturating_sub(since) >= self.patience
    }

    /// Starts a handshake with an address, unless the last opening request was too recent.
    /// `in_turn`: with a stranger that has just petitioned, at most once per round.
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
        self.asked = Some(Asked { to, nonce, petition: None });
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

    /// Whether a petition's cookie is right for its address, and the round's budget allows checking
    /// it.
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

    /// The knock that a datagram from this address with this number answers, if any.
    pub(crate) fn asked(&mut self, from: SocketAddr, nonce: Nonce) -> Option<&mut Asked> {
        self.asked.as_mut().filter(|asked| asked.to == from && asked.nonce == nonce)
    }
}
