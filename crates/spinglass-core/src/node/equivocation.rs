//! A node's part in equivocation: it proves that members equivocate, and then ignores them.

use alloc::vec::Vec;
use core::net::SocketAddr;

use super::Node;
use crate::crypto::PublicKey;
use crate::event::{Event, Offence, Reject, Transmit};
use crate::id::MemberId;
use crate::multicast::Cx;
use crate::security::equivocation::{Exhibit, ExhibitRef, PROOF_FANOUT, Proof, Proven};
use crate::table::TableCx;
use crate::time::Now;
use crate::wire::frame;
use crate::wire::frame::types::Frame;
use crate::wire::origin::Peer;
use crate::wire::outbox::{Content, Route};

impl Node {
    /// The members that this node ignores since they equivocated, each with its offence.
    pub fn quarantined(&self) -> impl Iterator<Item = (MemberId, Offence)> + '_ {
        self.equivocators.members()
    }

    /// Refuses members that were proven to equivocate.
    pub(super) fn check_equivocator(&self, member: MemberId) -> Result<(), Reject> {
        if self.equivocators.holds(member) { Err(Reject::Quarantined) } else { Ok(()) }
    }

    /// Returns an error if the member with this public key was proven to equivocate. Skips hashing
    /// the key while no equivocator is known.
    pub(super) fn check_equivocator_of(&mut self, key: &PublicKey) -> Result<(), Reject> {
        if self.equivocators.is_empty() {
            return Ok(());
        }
        let member = MemberId::of_key(key, &mut *self.crypto);
        self.check_equivocator(member)
    }

    /// Verifies one half of an equivocation proof, from any sender, and quarantines the signer if
    /// it conflicts with a packet, row or half held here.
    pub(super) fn on_exhibit(
        &mut self,
        exhibit: &ExhibitRef<'_>,
        from: MemberId,
        now: Now,
    ) -> Result<(), Reject> {
        self.stats.exhibits_received += 1;
        let member = match exhibit {
            ExhibitRef::Packet(packet) => packet.header.stream.sender,
            ExhibitRef::Row(row) => MemberId::of_key(row.issuer(), &mut *self.crypto),
        };
        if self.equivocators.holds(member) {
            return Ok(());
        }
        // An unknown member can do no harm here yet.
        if self.members.find(member).is_none() {
            self.ask_who_is(None, from, alloc::vec![member]);
            return Err(Reject::UnknownSender);
        }
        if let Some(trust) = &mut self.trust {
            trust.check(member, now.wall_s())?;
        }
        if !self.equivocators.may_check() {
            self.stats.exhibits_over_budget += 1;
            return Ok(());
        }
        let (half, held) = match exhibit {
            ExhibitRef::Packet(packet) => {
                let half = self.multicast.verify(packet, &mut cx!(self, now.monotonic))?;
                let sequence = packet.header.sequence.0;
                (half, self.multicast.exhibit(&packet.header.stream, sequence))
            }
            ExhibitRef::Row(row) => {
                let cx = &mut table_cx!(self, now.wall_ms);
                let row = self.table.verify(row.clone(), cx)?;
                let held = self.table.exhibit(row.key(), row.version());
                (Exhibit::Row(row), held)
            }
        };
        let by_own = held.and_then(|held| Proof::of(held, half.clone()));
        if let Some(proof) = by_own.or_else(|| self.equivocators.on_half(from, half)) {
            self.convict(proof);
        }
        Ok(())
    }

    /// Quarantines the members against which multicast or the table has found proofs of
    /// equivocation since the last call.
    pub(super) fn act_on_proofs(&mut self, now: Now) {
        for proof in self.multicast.take_proofs().into_iter().chain(self.table.take_proofs()) {
            self.convict(proof);
            self.settle(now);
        }
    }

    /// Ignores a proven equivocator from now on, and sends the proof to others.
    fn convict(&mut self, proof: Proof) {
        let (id, offence) = (proof.member(), proof.offence());
        if id == self.own.id() {
            if self.equivocators.accuse_self() {
                self.deliveries.emit(Event::Quarantined { id, offence });
            }
            return;
        }
        let (is_new, _) = self.equivocators.keep(proof);
        if !is_new {
            return;
        }
        self.stats.quarantined += 1;
        self.multicast.expel(id, &mut self.members);
        self.table.expel(id);
        self.deliveries.emit(Event::Quarantined { id, offence });
        self.pass_proofs_on();
    }

    /// Sends each new proof of equivocation to a few random members, once.
    pub(super) fn pass_proofs_on(&mut self) {
        while let Some(proof) = self.equivocators.take_news() {
            let draws = (0..PROOF_FANOUT).filter_map(|_| self.choose_partner());
            let mut partners: Vec<SocketAddr> = draws.collect();
            partners.sort_unstable();
            partners.dedup();
            for to in partners {
                let exhibits = proof.halves.to_vec();
                self.outbox.post(None).later(to, Content::exhibits(exhibits));
            }
        }
    }

    /// Sends a peer the equivocation proofs that it requests, or requests those that it advertises
    /// and this node lacks.
    pub(super) fn on_proven(&mut self, from: &Peer, proven: &Proven) {
        let Proven { is_question, members } = proven;
        if *is_question {
            for member in members {
                let Some(proof) = self.equivocators.proof(*member).cloned() else { continue };
                if !self.equivocators.may_show() {
                    self.stats.exhibits_over_budget += 1;
                    return;
                }
                let exhibits = Vec::from(proof.halves);
                self.outbox.post(Some(from)).later(from.address, Content::exhibits(exhibits));
            }
            return;
        }
        let is_news = |member: &&MemberId| {
            let known = self.members.find(**member).is_some() && **member != self.own.id();
            known && !self.equivocators.holds(**member)
        };
        let members: Vec<MemberId> = members.iter().filter(is_news).copied().collect();
        if !members.is_empty() && self.equivocators.may_ask() {
            let question = Frame::Proven(Proven { is_question: true, members });
            self.outbox.post(Some(from)).send(from.address, &[question]);
        }
    }

    /// Writes as many equivocation proof halves as fit in one datagram, and requeues the rest at
    /// the front. A `long` datagram includes this member's record, so a full-size packet follows
    /// alone.
    pub(super) fn write_exhibits(
        &mut self,
        route: Route,
        mut exhibits: Vec<Exhibit>,
        long: bool,
        buffer: &mut Vec<u8>,
    ) -> Transmit {
        let begun = self.link.begin(long, buffer);
        if long {
            let own = self.own.clone();
            frame::put_record(|buffer| own.encode(buffer), buffer);
        }
        let limit = self.config.get().link.datagram_bytes - crate::crypto::TAG_BYTES;
        let mut written = 0;
        for exhibit in &exhibits {
            if buffer.len() + exhibit.frame_bytes() > limit {
                break;
            }
            exhibit.put(buffer);
            written += 1;
        }
        self.stats.exhibits_sent += written as u64;
        exhibits.drain(..written);
        if !exhibits.is_empty() && (written > 0 || long) {
            self.outbox.add_first(route, Content::Exhibits { exhibits, introduced: true });
        }
        self.link.seal(&begun, buffer, &mut *self.crypto);
        route.transmit(buffer.len())
    }
}
