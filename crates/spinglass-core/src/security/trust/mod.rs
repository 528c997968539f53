//! Certificates in certified mode: a member holds them, asks for them, and checks them at use.
//!
//! A member's record contains the hash of its certificate. The chain itself goes to each new
//! address once, before the record, and to members that ask for it:
//!
//! ```text
//!  a ── a's chain, a's record ──▶ b      before a's first message to b
//!  b ── b's chain, ask for a's ─▶ a      if that was lost
//!  b ── ask for c's chain ──────▶ a      a sent b a row, a record or a packet of c's
//!  a ── c's chain, c's record ──▶ b
//! ```
//!
//! Invariants: only verified chains are held, one per member, shared and not verified again; a
//! refused chain is not verified again soon; the number of chains held, and of those asked for,
//! sent and verified in a round, is bounded; a member is only accepted while its certificate is
//! valid.

mod rights;
mod topics;

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;

use crate::budget::take_one;
use crate::crypto::identity::{Certified, Chain, Refusal};
use crate::crypto::{Crypto, Domain, Hash};
use crate::event::Reject;
use crate::id::MemberId;
use crate::rules::{Action, Decision, NamePattern, Policy};
use crate::security::handshake::WELCOME_CHAIN_BYTES_MAX;
use crate::wire::frame::{FRAME_HEADER_BYTES, WHO_IS_MAX};
use crate::wire::link::LONG_HEADER_BYTES;
use crate::wire::members::record::MemberRecord;
pub use rights::Denied;
use topics::Topics;

/// Maximum number of certificate chains verified per multicast round: some 10 ms of work.
const CHECKS_PER_ROUND: u32 = 32;
/// Maximum number of certificate chains sent on request per round: 64 datagrams of a kilobyte.
const ANSWERS_PER_ROUND: u32 = 64;
/// Maximum number of members whose certificates are asked for per round.
const ASKED_PER_ROUND: usize = 128;
/// Maximum number of unknown peers per round with which this member starts a certificate exchange.
/// This bounds the datagrams that a holder of the group key can make it send.
const STRANGERS_PER_ROUND: u32 = 16;
/// Rounds between two requests for renewed certificates: 3 s.
const RENEWAL_ROUNDS: u32 = 32;
/// Maximum number of CA certificates searched for the signer of a certificate revocation list.
const CERTIFIERS_MAX: usize = 4096;
/// Maximum number of rejected certificate chains remembered. When full, the oldest is forgotten.
const REFUSED_MAX: usize = 256;

/// A member's verified identity, with the certificate chain that proves it.
#[derive(Debug)]
pub(crate) struct Holder {
    pub(crate) certified: Certified,
    pub(crate) chain: Chain,
}

#[derive(Debug)]
struct Held {
    holder: Arc<Holder>,
    /// The round in which the certificate was last used.
    used: u32,
    /// Whether a fleet-wide directive bans the member, in which case everything that it signs or
    /// encrypts is rejected.
    is_banned: bool,
}

impl Held {
    fn check(&self, wall_s: u64) -> Result<&Arc<Holder>, Reject> {
        if self.is_banned {
            return Err(Reject::Revoked);
        }
        if self.holder.certified.holds(wall_s) { Ok(&self.holder) } else { Err(Reject::Expired) }
    }
}

/// The certificates and rules that a member in certified mode knows.
#[derive(Debug)]
pub(crate) struct Trust {
    own: MemberId,
    held: BTreeMap<MemberId, Held>,
    /// Maximum number of cached certificate chains. When full, the least recently used is evicted.
    held_max: usize,
    /// Maps the hash of each cached certificate to its member's id.
    by_hash: BTreeMap<Hash, MemberId>,
    /// The hashes of rejected certificate chains.
    refused: VecDeque<Hash>,
    /// The access rules from this member's local configuration, if any.
    policy: Option<Policy>,
    /// The access rules imposed by a signed fleet-wide directive, which override the locally
    /// configured ones.
    imposed: Option<Policy>,
    /// The patterns of member names that fleet-wide commands (directives) have banned.
    banned: Vec<NamePattern>,
    topics: Topics,
    /// Counts changes of the rules in force.
    rules_changes: u32,
    round: u32,
    checks_left: u32,
    answers_left: u32,
    strangers_left: u32,
    /// The members whose certificates were asked for in this round.
    asked: BTreeSet<MemberId>,
    /// Certificates to ask for after the current batch: the address to ask, and the member.
    wanted: Vec<(SocketAddr, MemberId)>,
}

impl Trust {
    /// Creates the certificate cache and access rules of a member whose own chain has been
    /// verified.
    pub(crate) fn new(
        own: MemberId,
        holder: Holder,
        policy: Option<Policy>,
        held_max: usize,
        crypto: &mut dyn Crypto,
    ) -> Self {
        let topics = Topics::new(policy.as_ref(), crypto);
        let mut trust = Self {
            own,
            held: BTreeMap::new(),
            held_max,
            by_hash: BTreeMap::new(),
            refused: VecDeque::new(),
            policy,
            imposed: None,
            banned: Vec::new(),
            topics,
            rules_changes: 0,
            round: 1,
            checks_left: CHECKS_PER_ROUND,
            answers_left: ANSWERS_PER_ROUND,
            strangers_left: STRANGERS_PER_ROUND,
            asked: BTreeSet::new(),
            wanted: Vec::new(),
        };
        trust.hold(own, holder);
        trust
    }

    /// Replaces this member's own certificate chain and its locally configured access rules.
    ///
    /// # Errors
    /// The rules keep this member out; nothing has changed.
    pub(crate) fn renew(
        &mut self,
        holder: Holder,
        policy: Option<&Policy>,
        crypto: &mut dyn Crypto,
    ) -> Result<(), Denied> {
        let join = Action::Join(holder.certified.name().zone().clone());
        let decision = policy.map(|policy| policy.decide(holder.certified.name(), &join));
        if let Some(Decision { allowed: false, rule }) = decision {
            return Err(Denied { rule });
        }
        if self.policy.as_ref() != policy {
            self.policy = policy.cloned();
            self.note_rules(crypto);
        }
        let own = self.own;
        self.hold(own, holder);
        Ok(())
    }

    pub(crate) fn on_round(&mut self, round: u32) {
        self.round = round;
        (self.checks_left, self.answers_left) = (CHECKS_PER_ROUND, ANSWERS_PER_ROUND);
        self.strangers_left = STRANGERS_PER_ROUND;
        self.asked.clear();
    }

    // --- chains

    /// Verifies and caches a certificate chain received from any sender. Returns whether it is new.
    pub(crate) fn on_chain(
        &mut self,
        chain: Chain,
        wall_s: u64,
        crypto: &mut dyn Crypto,
    ) -> Result<bool, Reject> {
        let leaf = crypto.hash(Domain::Certificate, chain.leaf());
        if self.by_hash.contains_key(&leaf) {
            return Ok(false);
        }
        let whole = crypto.hash(Domain::Certificate, &chain.bytes());
        if self.refused.contains(&whole) || !take_one(&mut self.checks_left) {
            return Err(Reject::BadCertificate);
        }
        let certified = match verify_or_expired(&chain, wall_s, crypto) {
            Ok(certified) if certified.hash() == leaf => certified,
            // The chain may become valid soon, so it is not remembered as refused.
            Err(Refusal::NotYet { .. }) => return Err(Reject::BadCertificate),
            Ok(_) | Err(_) => {
                if self.refused.len() >= REFUSED_MAX {
                    self.refused.pop_front();
                }
                self.refused.push_back(whole);
                return Err(Reject::BadCertificate);
            }
        };
        let id = MemberId::of_key(certified.public_key(), crypto);
        let expiry = |held: &Held| held.holder.certified.not_after();
        let is_older = self.held.get(&id).is_some_and(|held| expiry(held) > certified.not_after());
        if is_older || id == self.own {
            return Ok(false);
        }
        self.hold(id, Holder { certified, chain });
        Ok(true)
    }

    /// Verifies and caches the chain of a saved directive's issuer, and returns the issuer. The
    /// chain's dates do not count, since they were checked when the directive arrived.
    pub(crate) fn restore(
        &mut self,
        chain: Chain,
        wall_s: u64,
        crypto: &mut dyn Crypto,
    ) -> Option<MemberId> {
        let verified = match verify_or_expired(&chain, wall_s, crypto) {
            Err(Refusal::NotYet { not_before }) => Certified::verify_by(crypto, &chain, not_before),
            verified => verified,
        };
        let certified = verified.ok()?;
        let id = MemberId::of_key(certified.public_key(), crypto);
        if !self.held.contains_key(&id) {
            self.hold(id, Holder { certified, chain });
        }
        Some(id)
    }

    /// Keeps a member's chain from being evicted as unused.
    pub(crate) fn touch(&mut self, id: MemberId) {
        self.held.entry(id).and_modify(|held| held.used = self.round);
    }

    /// Verifies the certificate chains in a query response without caching them. Returns the
    /// members whose chains are valid or merely expired, omitting banned members and cached chains.
    pub(crate) fn witness<'a>(
        &self,
        chains: impl Iterator<Item = &'a Chain>,
        wall_s: u64,
        crypto: &mut dyn Crypto,
    ) -> BTreeMap<MemberId, Arc<Holder>> {
        let mut reported = BTreeMap::new();
        for chain in chains {
            if self.by_hash.contains_key(&crypto.hash(Domain::Certificate, chain.leaf())) {
                continue;
            }
            let Ok(certified) = verify_or_expired(chain, wall_s, crypto) else { continue };
            let id = MemberId::of_key(certified.public_key(), crypto);
            let holder = Holder { certified, chain: chain.clone() };
            if !self.is_banned(&holder) {
                reported.insert(id, Arc::new(holder));
            }
        }
        reported
    }

    /// Verifies a joining member's certificate chain, and returns its identity if the access rules
    /// let it join.
    ///
    /// # Errors
    /// The chain is not valid now, or its member may not join, or is banned.
    pub(crate) fn admit(
        &mut self,
        chain: Chain,
        wall_s: u64,
        crypto: &mut dyn Crypto,
    ) -> Result<Arc<Holder>, Reject> {
        let certified = Certified::verify_by(crypto, &chain, wall_s);
        let certified = certified.map_err(|_| Reject::BadCertificate)?;
        let join = Action::Join(certified.name().zone().clone());
        let holder = Holder { certified, chain };
        if self.is_banned(&holder) {
            return Err(Reject::Revoked);
        }
        if !self.decide(&holder, &join).allowed {
            return Err(Reject::Denied);
        }
        Ok(Arc::new(holder))
    }

    fn hold(&mut self, id: MemberId, holder: Holder) {
        self.forget(id);
        if self.held.len() >= self.held_max {
            let others = self.held.iter().filter(|(id, _)| **id != self.own);
            let oldest = others.min_by_key(|(id, held)| (held.used, **id)).map(|(id, _)| *id);
            if let Some(oldest) = oldest {
                self.forget(oldest);
            }
        }
        self.by_hash.insert(holder.certified.hash(), id);
        let is_banned = self.is_banned(&holder);
        self.held.insert(id, Held { holder: Arc::new(holder), used: self.round, is_banned });
        self.topics.forget_decisions();
    }

    fn forget(&mut self, id: MemberId) {
        if let Some(held) = self.held.remove(&id) {
            self.by_hash.remove(&held.holder.certified.hash());
        }
    }

    /// Returns a member's cached identity if its certificate is valid at `wall_s`: the current time
    /// or, for a table row that is signed only once, the signing time.
    ///
    /// # Errors
    /// The certificate is missing or not valid then, or its member is banned.
    pub(crate) fn check(&mut self, id: MemberId, wall_s: u64) -> Result<Arc<Holder>, Reject> {
        let held = self.held.get_mut(&id).ok_or(Reject::Uncertified)?;
        let holder = Arc::clone(held.check(wall_s)?);
        held.used = self.round;
        Ok(holder)
    }

    /// Checks a member's certificate like `check`, without counting as a use of the certificate.
    pub(crate) fn peek(&self, id: MemberId, wall_s: u64) -> Result<&Arc<Holder>, Reject> {
        self.held.get(&id).ok_or(Reject::Uncertified)?.check(wall_s)
    }

    // --- exclusion

    fn is_banned(&self, holder: &Holder) -> bool {
        self.banned.iter().any(|who| who.matches(holder.certified.name()))
    }

    /// Bans the members whose names match one of these patterns, and no others. Returns those that
    /// were not banned before.
    pub(crate) fn ban(&mut self, who: Vec<NamePattern>) -> Vec<MemberId> {
        if self.banned == who {
            return Vec::new();
        }
        self.banned = who;
        self.topics.forget_decisions();
        let mut shunned = Vec::new();
        let ids: Vec<MemberId> = self.held.keys().copied().collect();
        for id in ids {
            let Some(held) = self.held.get(&id) else { continue };
            let is_banned = self.is_banned(&held.holder);
            if is_banned && !held.is_banned {
                shunned.push(id);
            }
            // The end of a ban readmits no revoked member, since those are not held.
            if let Some(held) = self.held.get_mut(&id) {
                held.is_banned = is_banned;
            }
        }
        shunned
    }

    /// Applies a certificate revocation list. Returns the hash of its issuer's name, and the
    /// members whose cached certificates it revokes.
    ///
    /// # Errors
    /// The list is not valid.
    pub(crate) fn heed_list(
        &mut self,
        list: &[u8],
        wall_s: u64,
        crypto: &mut dyn Crypto,
    ) -> Result<(Hash, Vec<MemberId>), Refusal> {
        let holders: Vec<Arc<Holder>> =
            self.held.values().map(|held| Arc::clone(&held.holder)).collect();
        let certifiers = holders.iter().flat_map(|holder| holder.chain.certifiers());
        let certifiers: BTreeSet<&[u8]> = certifiers.take(CERTIFIERS_MAX).collect();
        let certifiers: Vec<&[u8]> = certifiers.into_iter().collect();
        let issuer = crypto.add_revocations(list, &certifiers)?;
        let mut shunned = Vec::new();
        for (id, held) in &self.held {
            // An expired certificate is refused anyway, and would be reported as expired.
            let at = wall_s.min(held.holder.certified.not_after());
            if *id != self.own && crypto.is_revoked(&held.holder.chain, at) {
                shunned.push(*id);
            }
        }
        for id in &shunned {
            self.forget(*id);
        }
        self.topics.forget_decisions();
        Ok((issuer, shunned))
    }

    /// Verifies all cached certificate chains again after the trusted roots change. Evicts those
    /// that fail, and returns their members.
    pub(crate) fn recheck(&mut self, wall_s: u64, crypto: &mut dyn Crypto) -> Vec<MemberId> {
        // Chains that were refused may be valid now.
        self.refused.clear();
        let mut shunned = Vec::new();
        for (id, held) in &self.held {
            let at = wall_s.min(held.holder.certified.not_after());
            let verified = Certified::verify_by(crypto, &held.holder.chain, at);
            if *id != self.own && verified.is_err() {
                shunned.push(*id);
            }
        }
        for id in &shunned {
            self.forget(*id);
        }
        self.topics.forget_decisions();
        shunned
    }

    /// Returns a member's verified identity and certificate chain, if cached.
    pub(crate) fn holder(&self, id: MemberId) -> Option<&Arc<Holder>> {
        self.held.get(&id).map(|held| &held.holder)
    }

    // --- asking

    /// Whether a failed check calls for requesting the member's certificate now: at once if none is
    /// cached, and every [`RENEWAL_ROUNDS`] if the cached one has expired.
    pub(crate) const fn is_wanting<T>(&self, checked: &Result<T, Reject>) -> bool {
        match checked {
            Err(Reject::Uncertified) => true,
            Err(Reject::Expired) => self.round.is_multiple_of(RENEWAL_ROUNDS),
            _ => false,
        }
    }

    /// Whether a member's record refers to a certificate other than the cached one, and a request
    /// for the new one is due.
    pub(crate) fn is_behind(&self, record: &MemberRecord) -> bool {
        let held = self.holder(record.id()).map(|holder| holder.certified.hash());
        held.is_some() && held != record.certificate && self.round.is_multiple_of(RENEWAL_ROUNDS)
    }

    /// Notes that the member at address `of` is to be asked for the certificate of `id`.
    pub(crate) fn want(&mut self, of: SocketAddr, id: MemberId) {
        if id != self.own && self.asked.len() < ASKED_PER_ROUND && self.asked.insert(id) {
            self.wanted.push((of, id));
        }
    }

    /// Drains the pending certificate requests, each as the address to ask and at most
    /// [`WHO_IS_MAX`] member ids.
    pub(crate) fn take_wanted(&mut self) -> Vec<(SocketAddr, Vec<MemberId>)> {
        let mut wanted = core::mem::take(&mut self.wanted);
        wanted.sort_unstable();
        let of_one = wanted.chunk_by(|(one, _), (next, _)| one == next);
        let asks = of_one.flat_map(|asks| asks.chunks(WHO_IS_MAX));
        let ask = |asks: &[(SocketAddr, MemberId)]| {
            let (of, _) = asks.first()?;
            Some((*of, asks.iter().map(|(_, id)| *id).collect()))
        };
        asks.filter_map(ask).collect()
    }

    /// Whether this round's budget allows sending one more requested certificate chain.
    pub(crate) const fn may_answer(&mut self) -> bool {
        take_one(&mut self.answers_left)
    }

    /// Uses up one of this round's certificate exchanges with unknown peers. Returns `false` if
    /// none is left.
    pub(crate) const fn may_face_stranger(&mut self) -> bool {
        take_one(&mut self.strangers_left)
    }

    pub(crate) fn check_invariants(&self) {
        assert!(self.held.len() <= self.held_max);
        assert!(self.held.len() == self.by_hash.len(), "a chain held twice, or not found");
        assert!(self.refused.len() <= REFUSED_MAX);
    }
}

/// Verifies a certificate chain. An expired one is verified as of its expiry time, since some table
/// rows signed before then remain valid. See [`Trust::check`].
fn verify_or_expired(
    chain: &Chain,
    wall_s: u64,
    crypto: &mut dyn Crypto,
) -> Result<Certified, Refusal> {
    match Certified::verify_by(crypto, chain, wall_s) {
        Err(Refusal::Expired { not_after }) => Certified::verify_by(crypto, chain, not_after),
        verified => verified,
    }
}

/// Returns the maximum size of this member's certificate chain. It must fit in a join handshake's
/// reply and, with header, frame and tag, in `datagram_bytes`.
pub(crate) const fn chain_bytes_max(datagram_bytes: usize) -> usize {
    let fits = datagram_bytes - LONG_HEADER_BYTES - FRAME_HEADER_BYTES - crate::crypto::TAG_BYTES;
    if fits < WELCOME_CHAIN_BYTES_MAX { fits } else { WELCOME_CHAIN_BYTES_MAX }
}
