//! Epochs: how the group moves from one link key to the next while traffic flows.
//!
//! A directive ([`Directive::Rekey`](crate::security::directives::Directive)) announces the new
//! key's number and hash. A member that receives the directive asks its source for the key. If the
//! member's certificate is valid at that moment, it gets the key, sealed to a one-time offer. Some
//! rounds later it seals under the new key, and for a grace time it still opens datagrams under the
//! old one.
//!
//! ```text
//!   directive ──► wanted ──key──► held ──SWITCH──► sealing ──next switch + GRACE──► forgotten
//! ```
//!
//! Invariants: a member seals only under keys whose hashes a directive announced, apart from its
//! first key and those that it got by a handshake; numbers only grow, except that a member without
//! others under its key may start a handshake and adopt a key with a lower number; an evicted
//! member gets no new key, since keys are sealed only to members that prove to be certified.

use alloc::vec::Vec;
use core::net::SocketAddr;

use crate::budget::take_one;
use crate::crypto::{Crypto, Epoch, Hash, Offer};
use crate::id::MemberId;
use crate::security::handshake::Rank;
use crate::wire::link::Link;
use crate::wire::security::keys::context;
pub use crate::wire::security::keys::{KeyAsk, KeyGive};

/// Rounds between getting a new group key and encrypting with it. With too few, members that lack
/// the key miss datagrams and need repairs; with too many, an evicted member reads on.
const SWITCH_ROUNDS: u32 = 1;
/// The switch to a new group key waits one more round for this many doublings of the group's size:
/// about the time that its announcement needs to reach nearly all members.
const SWITCH_DOUBLINGS_PER_ROUND: u32 = 3;
/// Rounds (5 s) for which the previous group key is still accepted, for datagrams in transit and
/// members that learned of the rotation late.
const GRACE_ROUNDS: u32 = 50;
/// Rounds (30 s) for which a member that has missed a rotation passes the key on to nobody, unless
/// the rotation's directive arrives. It may have missed revocations, too.
const WITHHOLD_ROUNDS: u32 = 300;
/// Rounds (3 s) from the arrival of that directive until the others are taken to have arrived.
const CATCH_UP_ROUNDS: u32 = 30;
/// Maximum number of peers' group key requests deferred until this member has the key itself.
/// Further requesters must retry.
const WAITING_MAX: usize = 64;
/// Maximum number of group key requests answered per round: each takes a signature check and an
/// encryption, some 10 ms in all.
const GIVEN_PER_ROUND: u32 = 64;

/// This member's progress in the latest announced rotation of the group key.
#[derive(Debug, Clone, Copy)]
enum Next {
    /// The new group key with this `hash` has not arrived yet; it is requested with the ephemeral
    /// key `offer`.
    Wanted { hash: Hash, offer: Offer },
    /// The member has the new group key, and encrypts with it from the round `from` on.
    Held { from: u32 },
}

/// A peer's request for the new group key, deferred until this member has the key itself.
#[derive(Debug)]
struct Waiting {
    to: Asker,
    offer: Offer,
}

/// A peer that requests the group key, and how to send it the reply.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Asker {
    pub(crate) id: MemberId,
    pub(crate) at: SocketAddr,
    /// The key generation with which the peer encrypted its request; it may lack newer keys.
    pub(crate) under: Epoch,
}

/// One member's state of group key rotation: the current, next and expiring key generations
/// (epochs).
#[derive(Debug)]
pub(crate) struct Epochs {
    own: MemberId,
    /// The generation number of the group key with which this member encrypts.
    current: u32,
    /// The generation number of the next group key, if one was announced, and this member's
    /// progress in switching to it.
    next: Option<(u32, Next)>,
    /// Epochs whose keys are still held, and the round in which each is forgotten.
    old: Vec<(u32, u32)>,
    waiting: Vec<Waiting>,
    given_left: u32,
    round: u32,
    /// The round in which the next key was announced.
    announced: u32,
    /// The hash of the last key that this member has held and that a directive has named.
    confirmed: Option<Hash>,
    /// The round until which this member gives the key to nobody.
    withheld_until: u32,
    /// Counts the changes of the newest key held, and its confirmations.
    revision: u64,
}

/// The byte that names an epoch in datagrams.
pub(crate) const fn byte(number: u32) -> Epoch {
    let [low, ..] = number.to_le_bytes();
    Epoch(low)
}

impl Epochs {
    pub(crate) const fn new(own: MemberId, first: Epoch) -> Self {
        Self {
            own,
            current: first.0 as u32,
            next: None,
            old: Vec::new(),
            waiting: Vec::new(),
            given_left: GIVEN_PER_ROUND,
            round: 1,
            announced: 0,
            confirmed: None,
            withheld_until: 0,
            revision: 0,
        }
    }

    /// Continues in the epoch of an earlier run, whose key the link was started with.
    pub(crate) fn restore(&mut self, number: u32, is_confirmed: bool, crypto: &mut dyn Crypto) {
        if byte(number) == byte(self.current) && self.next.is_none() {
            self.current = number;
            self.confirmed = crypto.epoch_hash(byte(number)).filter(|_| is_confirmed);
        }
    }

    pub(crate) const fn revision(&self) -> u64 {
        self.revision
    }

    /// The hash of the last key that this member has held and that a directive has named.
    pub(crate) const fn confirmed(&self) -> Option<Hash> {
        self.confirmed
    }

    fn confirm(&mut self, hash: Hash) {
        self.confirmed = Some(hash);
        self.revision += 1;
    }

    /// The generation number of the group key with which this member encrypts.
    pub(crate) const fn current(&self) -> u32 {
        self.current
    }

    /// The highest epoch number that this member knows of.
    pub(crate) fn newest(&self) -> u32 {
        self.next.map_or(self.current, |(number, _)| number)
    }

    /// The highest generation number of the group keys that this member holds.
    pub(crate) const fn held(&self) -> u32 {
        match self.next {
            Some((number, Next::Held { .. })) => number,
            _ => self.current,
        }
    }

    /// Whether this member has the next group key but does not encrypt with it yet. An awaited key
    /// does not count: it may never come if its creator is gone, and the next rotation replaces it.
    pub(crate) const fn is_moving(&self) -> bool {
        matches!(self.next, Some((_, Next::Held { .. })))
    }

    /// Whether this member lacks a key that was announced.
    pub(crate) const fn is_wanting(&self) -> bool {
        matches!(self.next, Some((_, Next::Wanted { .. })))
    }

    /// Whether this member lacks an announced key, and can still expect an answer to its requests:
    /// once the others have discarded its own key, only a join handshake helps.
    pub(crate) const fn expects_key(&self) -> bool {
        self.is_wanting() && self.round < self.announced.saturating_add(GRACE_ROUNDS)
    }

    /// Whether this member has lately missed a rotation, and so may lack other directives too.
    pub(crate) const fn has_missed_rotation(&self) -> bool {
        self.round < self.withheld_until
    }

    /// Starts the rotation to the announced group key with this generation number and hash. Returns
    /// whether the key must be requested.
    pub(crate) fn on_directive(
        &mut self,
        number: u32,
        hash: Hash,
        agents: usize,
        link: &mut Link,
        crypto: &mut dyn Crypto,
    ) -> bool {
        if number >= self.current {
            let caught_up = self.round.saturating_add(CATCH_UP_ROUNDS);
            self.withheld_until = self.withheld_until.min(caught_up);
        }
        if number == self.held() && crypto.epoch_hash(byte(number)) == Some(hash) {
            self.confirm(hash);
        }
        if number <= self.newest() {
            return false;
        }
        // The directive overtakes a key that this member has not switched to. Others may use it
        // already.
        if let Some((_, Next::Held { .. })) = self.next {
            self.switch(link, crypto);
        }
        if crypto.epoch_hash(byte(number)) == Some(hash) {
            self.confirm(hash);
            self.hold(number, agents, link, crypto);
            return false;
        }
        self.announced = self.round;
        self.next = Some((number, Next::Wanted { hash, offer: crypto.offer() }));
        true
    }

    /// Notes that this member has the next epoch's key, and chooses the round in which to switch.
    fn hold(&mut self, number: u32, agents: usize, link: &mut Link, crypto: &mut dyn Crypto) {
        // This member may have left an epoch of this number when it adopted a lower one. The key
        // held under that number is now the new one, and must not be forgotten.
        let is_same = |(old, _): &(u32, u32)| byte(*old) == byte(number);
        if let Some(at) = self.old.iter().position(is_same) {
            self.old.swap_remove(at);
            link.forget_epoch(byte(number), crypto);
        }
        self.next = Some((number, Next::Held { from: self.switch_round(agents) }));
    }

    fn switch_round(&self, agents: usize) -> u32 {
        let doublings = agents.max(2).ilog2();
        let wait = SWITCH_ROUNDS + doublings / SWITCH_DOUBLINGS_PER_ROUND;
        self.round.saturating_add(wait)
    }

    /// Builds a signed request for the announced group key. If this member knows of no rotation,
    /// peers that know a newer one answer with its announcement.
    pub(crate) fn ask(&mut self, crypto: &mut dyn Crypto) -> KeyAsk {
        let offer = if self.is_wanting() { self.offer(crypto) } else { Offer([0; 32]) };
        KeyAsk::sign(self.newest(), offer, self.own, crypto)
    }

    /// The ephemeral key for a request. Only the latest one works, so a join handshake shares it
    /// with the requests for an announced key.
    pub(crate) fn offer(&mut self, crypto: &mut dyn Crypto) -> Offer {
        let Some((_, Next::Wanted { offer, .. })) = &mut self.next else { return crypto.offer() };
        if *offer == Offer([0; 32]) {
            *offer = crypto.offer();
        }
        *offer
    }

    /// Spends one of this round's answers to group key requests. Returns `false` if none is left.
    pub(crate) const fn may_give(&mut self) -> bool {
        take_one(&mut self.given_left)
    }

    /// Answers a verified group key request, or defers it until this member has the key.
    pub(crate) fn on_ask(
        &mut self,
        asker: Asker,
        ask: &KeyAsk,
        crypto: &mut dyn Crypto,
    ) -> Option<KeyGive> {
        if ask.epoch != self.newest() {
            return None;
        }
        if self.is_wanting() {
            self.waiting.retain(|waiting| waiting.to.id != asker.id);
            if self.waiting.len() < WAITING_MAX {
                self.waiting.push(Waiting { to: asker, offer: ask.offer });
            }
            return None;
        }
        seal(ask.epoch, &ask.offer, asker.id, crypto)
    }

    /// Decrypts a received group key and schedules the switch to it. Returns whether it is the
    /// announced key.
    pub(crate) fn on_give(
        &mut self,
        give: &KeyGive,
        agents: usize,
        link: &mut Link,
        crypto: &mut dyn Crypto,
    ) -> bool {
        let Some((number, Next::Wanted { hash, offer })) = self.next else { return false };
        let context = context(number, &offer, self.own);
        if give.epoch != number || !crypto.open_epoch(byte(number), &give.sealed, &context, &hash) {
            return false;
        }
        self.confirm(hash);
        self.hold(number, agents, link, crypto);
        true
    }

    /// Builds the replies to the group key requests that were deferred until this member had the
    /// key.
    pub(crate) fn take_waiting(&mut self, crypto: &mut dyn Crypto) -> Vec<(Asker, KeyGive)> {
        let number = self.newest();
        let waiting = core::mem::take(&mut self.waiting);
        let give =
            |Waiting { to, offer }: Waiting| Some((to, seal(number, &offer, to.id, crypto)?));
        waiting.into_iter().filter_map(give).collect()
    }

    /// Switches to the next key when it is due, and forgets expired ones. Returns whether it
    /// switched.
    pub(crate) fn on_round(
        &mut self,
        round: u32,
        link: &mut Link,
        crypto: &mut dyn Crypto,
    ) -> bool {
        self.round = round;
        self.given_left = GIVEN_PER_ROUND;
        let is_over = |(_, until): &(u32, u32)| *until <= round;
        while let Some(at) = self.old.iter().position(is_over) {
            let (number, _) = self.old.swap_remove(at);
            link.forget_epoch(byte(number), crypto);
            crypto.forget_epoch(byte(number));
        }
        match self.next {
            Some((_, Next::Held { from })) if from <= round => self.switch(link, crypto),
            _ => false,
        }
    }

    fn switch(&mut self, link: &mut Link, crypto: &mut dyn Crypto) -> bool {
        let Some((number, Next::Held { .. })) = self.next else { return false };
        self.next = None;
        if !link.switch(byte(number), crypto) {
            return false;
        }
        self.old.push((self.current, self.round.saturating_add(GRACE_ROUNDS)));
        self.current = number;
        true
    }

    /// Records that a join handshake has used up this member's ephemeral key, so that the next
    /// group key request needs a new one.
    const fn lose_offer(&mut self) {
        if let Some((number, Next::Wanted { hash, .. })) = self.next {
            let offer = Offer([0; 32]);
            self.next = Some((number, Next::Wanted { hash, offer }));
        }
    }

    /// The precedence of this member's newest group key, to compare with a peer's in a join
    /// handshake. A key that a directive has named counts as shared even while this member is
    /// alone. Otherwise members that missed the rotation would take it back to their key.
    pub(crate) fn rank(&self, is_shared: bool, crypto: &mut dyn Crypto) -> Option<Rank> {
        let epoch = self.held();
        let hash = crypto.epoch_hash(byte(epoch))?;
        Some(Rank { is_shared: is_shared || self.confirmed == Some(hash), epoch, hash })
    }

    /// Adopts the group key received in a join handshake, and encrypts with it at once.
    pub(crate) fn adopt(&mut self, rank: Rank, link: &mut Link, crypto: &mut dyn Crypto) {
        self.lose_offer();
        let replaces = byte(self.current) == byte(rank.epoch);
        // Keys derived from another epoch's key with the same byte are of no use.
        link.forget_epoch(byte(rank.epoch), crypto);
        if !link.switch(byte(rank.epoch), crypto) {
            return;
        }
        let is_newer = rank.epoch > self.held();
        let has_directive = self.newest() >= rank.epoch;
        if !replaces {
            // Under the old key, others that missed the rotation would get its directive and then
            // its key from here, and pass that on before they know who is revoked.
            let grace = if is_newer && !has_directive { 0 } else { GRACE_ROUNDS };
            self.old.retain(|(number, _)| byte(*number) != byte(rank.epoch));
            self.old.push((self.current, self.round.saturating_add(grace)));
        }
        if is_newer {
            let rounds = if has_directive { CATCH_UP_ROUNDS } else { WITHHOLD_ROUNDS };
            self.withheld_until = self.round.saturating_add(rounds);
        }
        if matches!(self.next, Some((_, Next::Wanted { hash, .. })) if hash == rank.hash) {
            self.confirmed = Some(rank.hash);
        }
        self.confirmed = self.confirmed.filter(|hash| *hash == rank.hash);
        self.revision += 1;
        self.current = rank.epoch;
        self.next = self.next.filter(|(number, _)| *number > rank.epoch);
    }

    pub(crate) fn check_invariants(&self) {
        assert!(self.waiting.len() <= WAITING_MAX);
        assert!(self.next.is_none_or(|(number, _)| number > self.current));
        assert!(self.old.iter().all(|(number, _)| byte(*number) != byte(self.current)));
    }
}

fn seal(number: u32, offer: &Offer, asker: MemberId, crypto: &mut dyn Crypto) -> Option<KeyGive> {
    let context = context(number, offer, asker);
    let sealed = crypto.seal_epoch(byte(number), offer, &context)?;
    Some(KeyGive { epoch: number, sealed })
}
