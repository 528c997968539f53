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
use crate::crypto::{Crypto, Domain, Hash};
use crate::rng::Prng;
use crate::wire::Put;
pub use crate::wire::security::handshake::{
    Nonce, Petition, Rank, STRANGER_BYTES_MAX, Strange, Welcome,
};
pub(crate) use crate::wire::security::handshake::{
    WELCOME_CHAIN_BYTES_MAX, clear_bytes, is_strange,
};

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

    fn cookie(&self, from: SocketAddr, nonce: Nonce, age: u32, crypto: &mut dyn Crypto) -> Hash {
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
        may.then(|| Strange::Cookie(nonce, self.cookie(from, nonce, 0, crypto)))
    }

    /// Whether to verify a group key request: its cookie must match the source address, and this
    /// round's budget must not be spent.
    pub(crate) fn may_verify(
        &mut self,
        from: SocketAddr,
        petition: &Petition,
        crypto: &mut dyn Crypto,
    ) -> bool {
        let is_it = |age| self.cookie(from, petition.nonce, age, crypto) == petition.cookie;
        let is_its = [0, 1].into_iter().any(is_it);
        is_its && take_one(&mut self.petitions_left)
    }

    /// Returns the pending join handshake with this peer address and nonce, if any.
    pub(crate) fn asked(&mut self, from: SocketAddr, nonce: Nonce) -> Option<&mut Asked> {
        self.asked.as_mut().filter(|asked| asked.to == from && asked.nonce == nonce)
    }
}
