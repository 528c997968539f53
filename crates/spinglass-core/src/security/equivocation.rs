//! Equivocation: a member signs two different things under one number. The two prove it, and the
//! other members then ignore the equivocator.
//!
//! A stream and sequence identify one packet, an incarnation and counter one row of an agent. Two
//! different ones of one member are a proof that needs no witness:
//!
//! ```text
//!  a ── digest: 12 looks like this ─▶ b      b holds another packet 12 of that stream, or is
//!  a ◀── exhibit: its packet 12 ───── b      sent one (a packet, a row) while it holds another
//!  a ── both ───────────────────────▶ few    which verify them and pass them on, once
//!  c ── proven: these members ──────▶ d      with each round's digest, so that newcomers learn it
//!  c ◀── prove it: these ──────────── d      and c sends both
//! ```
//!
//! A member that holds a proof ignores the equivocator: it accepts nothing that the equivocator
//! sealed or signed, passes nothing of it on, and drops what it has. That lasts for as long as the
//! proof is kept. A key belongs to one member for good, so an equivocator with a new key is another
//! member.
//!
//! A proof must show something that an honest member can't do. An honest member has a new
//! incarnation after every restart, and uses each number once in it. Rows of zones and functions
//! have no incarnation, and an agent may reuse a number after a restart: two such rows prove
//! nothing.
//!
//! Invariants: both halves of a proof were verified; checks, messages and requests per round are
//! bounded, and so is everything kept; while no member equivocates, nothing is sent.

use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;

pub use crate::wire::security::exhibit::Proven;
pub(crate) use crate::wire::security::exhibit::{Exhibit, PROVEN_BYTES_MAX};
pub(crate) use crate::wire::security::exhibit::{ExhibitRef, PROVEN_MAX};

use crate::budget::take_one;
use crate::event::Offence;
use crate::id::MemberId;

/// Maximum number of equivocation proofs kept, each of at most two datagrams.
///
/// When full, the oldest is forgotten, and its member is accepted again until it is proven again:
/// room for a third of a group of 3,000, in 2.5 MB at 1,200 bytes a datagram.
pub(crate) const PROOFS_MAX: usize = 1024;
/// Maximum number of equivocation proof halves kept until their other half, which is sent right
/// after, arrives. When full, the oldest is evicted.
const HALVES_MAX: usize = 256;
/// Maximum number of unpaired equivocation proof halves kept per sender, so that a flood evicts
/// only that sender's own.
const HALVES_OF_ONE: usize = 16;
/// Maximum number of signature checks on equivocation evidence per multicast round: some 3 ms of
/// work.
const CHECKS_PER_ROUND: u32 = 32;
/// Maximum number of sends of equivocation evidence per round, to members that asked for it or hold
/// a conflicting packet.
const SHOWN_PER_ROUND: u32 = 64;
/// Maximum number of new equivocation proofs forwarded per round; further ones wait for the next.
const NEWS_PER_ROUND: u32 = 8;
/// Number of members to which a new equivocation proof is forwarded. If n members forward it to 4
/// each, n/55 are missed, and learn of it from digests.
pub(crate) const PROOF_FANOUT: usize = 4;
/// Maximum number of requests for equivocation proofs sent per round.
const ASKED_PER_ROUND: u32 = 4;

/// Proof of equivocation: two different packets or table rows that one member signed under the same
/// sequence number or version.
#[derive(Debug, Clone)]
pub(crate) struct Proof {
    pub(crate) halves: [Exhibit; 2],
}

/// The equivocation proofs that this member holds, and its remaining budgets for checking and
/// sending them in this round.
#[derive(Debug, Default)]
pub(crate) struct Equivocators {
    proofs: BTreeMap<MemberId, Proof>,
    /// The proven equivocators, oldest proof first, for eviction.
    order: VecDeque<MemberId>,
    /// Verified halves of equivocation proofs that await their other half, each with the member
    /// that sent it.
    halves: VecDeque<(MemberId, Exhibit)>,
    /// The equivocators whose proofs have not been forwarded yet.
    news: VecDeque<MemberId>,
    /// Whether this member has received a proof that it equivocated itself.
    is_accused: bool,
    checks_left: u32,
    shown_left: u32,
    news_left: u32,
    asked_left: u32,
    /// The last equivocator listed with a digest; the next digest continues after it.
    last_announced: MemberId,
}

impl Equivocators {
    pub(crate) fn on_round(&mut self) {
        (self.checks_left, self.shown_left) = (CHECKS_PER_ROUND, SHOWN_PER_ROUND);
        (self.news_left, self.asked_left) = (NEWS_PER_ROUND, ASKED_PER_ROUND);
    }

    /// Whether a proof of equivocation against `member` is held.
    pub(crate) fn holds(&self, member: MemberId) -> bool {
        self.proofs.contains_key(&member)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.proofs.is_empty()
    }

    /// The members proven to have equivocated, each with the kind of conflict.
    pub(crate) fn members(&self) -> impl Iterator<Item = (MemberId, Offence)> + '_ {
        self.proofs.iter().map(|(member, proof)| (*member, proof.offence()))
    }

    /// The proof that `member` equivocated, if one is held.
    pub(crate) fn proof(&self, member: MemberId) -> Option<&Proof> {
        self.proofs.get(&member)
    }

    /// Whether a further signature may be checked in this round.
    pub(crate) const fn may_check(&mut self) -> bool {
        take_one(&mut self.checks_left)
    }

    /// Spends one of this round's sends of equivocation evidence. Returns `false` if none is left.
    pub(crate) const fn may_show(&mut self) -> bool {
        take_one(&mut self.shown_left)
    }

    /// Spends one of this round's requests for equivocation proofs. Returns `false` if none is
    /// left.
    pub(crate) const fn may_ask(&mut self) -> bool {
        take_one(&mut self.asked_left)
    }

    /// Stores one verified half of an equivocation proof, or returns the whole proof if `from` sent
    /// the other half before.
    pub(crate) fn on_half(&mut self, from: MemberId, half: Exhibit) -> Option<Proof> {
        let of_one = |(sender, _): &&(MemberId, Exhibit)| *sender == from;
        let same = |(_, it): &&(MemberId, Exhibit)| it.number() == half.number();
        if let Some((_, other)) = self.halves.iter().filter(of_one).find(same) {
            return Proof::of(other.clone(), half);
        }
        let is_full = self.halves.len() >= HALVES_MAX;
        let has_many = self.halves.iter().filter(of_one).count() >= HALVES_OF_ONE;
        if is_full || has_many {
            let oldest = self.halves.iter().position(|half| !has_many || of_one(&half));
            oldest.map(|oldest| self.halves.remove(oldest));
        }
        self.halves.push_back((from, half));
        None
    }

    /// Stores an equivocation proof and queues it for forwarding. Returns whether it is the first
    /// against that member, and the member whose proof was evicted, if any.
    pub(crate) fn keep(&mut self, proof: Proof) -> (bool, Option<MemberId>) {
        let member = proof.member();
        if self.holds(member) {
            return (false, None);
        }
        let is_full = self.proofs.len() >= PROOFS_MAX;
        let forgotten = if is_full { self.order.pop_front() } else { None };
        if let Some(forgotten) = forgotten {
            self.proofs.remove(&forgotten);
            self.news.retain(|news| *news != forgotten);
        }
        self.proofs.insert(member, proof);
        self.order.push_back(member);
        self.news.push_back(member);
        (true, forgotten)
    }

    /// Records that the local member itself was proven to equivocate. Returns whether this is the
    /// first such proof.
    pub(crate) const fn accuse_self(&mut self) -> bool {
        !core::mem::replace(&mut self.is_accused, true)
    }

    /// Removes and returns the next equivocation proof to forward, unless this round's budget is
    /// spent.
    pub(crate) fn take_news(&mut self) -> Option<Proof> {
        if self.news.is_empty() || !take_one(&mut self.news_left) {
            return None;
        }
        self.proofs.get(&self.news.pop_front()?).cloned()
    }

    /// Returns the next few proven equivocators to advertise with a digest, in round-robin order.
    pub(crate) fn next_to_announce(&mut self) -> Proven {
        let after = (core::ops::Bound::Excluded(self.last_announced), core::ops::Bound::Unbounded);
        let rest = self.proofs.range(after).map(|(member, _)| *member);
        let members: Vec<MemberId> =
            rest.chain(self.proofs.keys().copied()).take(PROVEN_MAX).collect();
        self.last_announced = members.last().copied().unwrap_or_default();
        // If there are few members, each is listed once.
        let all = members.iter().take(self.proofs.len()).copied().collect();
        Proven { is_question: false, members: all }
    }

    pub(crate) fn check_invariants(&self) {
        assert!(self.proofs.len() <= PROOFS_MAX && self.proofs.len() == self.order.len());
        assert!(self.halves.len() <= HALVES_MAX && self.news.len() <= PROOFS_MAX);
        let differ = |proof: &Proof| Proof::of(proof.halves[0].clone(), proof.halves[1].clone());
        assert!(self.proofs.values().all(|proof| differ(proof).is_some()), "a proof of nothing");
    }
}

impl Proof {
    /// Combines two verified packets or rows into a proof of equivocation, if they have the same
    /// signer and number but differ.
    pub(crate) fn of(one: Exhibit, other: Exhibit) -> Option<Self> {
        let is_proof = one.number() == other.number() && one.said() != other.said();
        is_proof.then_some(Self { halves: [one, other] })
    }

    /// Returns the member that this proof shows to have equivocated.
    pub(crate) fn member(&self) -> MemberId {
        let [half, _] = &self.halves;
        half.member()
    }

    /// Whether the proof shows two conflicting packets or two conflicting table rows.
    pub(crate) const fn offence(&self) -> Offence {
        let [half, _] = &self.halves;
        half.offence()
    }
}
