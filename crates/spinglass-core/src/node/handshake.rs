//! A node's part in the join handshake: as the stranger, and as the member that strangers ask.

use alloc::boxed::Box;
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::Node;
use crate::crypto::Signature;
use crate::event::Reject;
use crate::id::MemberId;
use crate::security::directives::{self, Directive};
use crate::security::epochs::byte;
use crate::security::handshake::{self, Asked, Nonce, Petition, Strange, Welcome};
use crate::security::key_proof::KeyProof;
use crate::table::UnverifiedRow;
use crate::time::Now;
use crate::wire::outbox::Content;

impl Node {
    /// Whether a datagram belongs to the join handshake, for members without the group key. Always
    /// false without certificates: it then counts as another protocol version.
    pub(super) fn is_strange(&self, datagram: &[u8]) -> bool {
        self.directives.is_some() && datagram.first().copied().is_some_and(handshake::is_strange)
    }

    /// Records that a datagram was decrypted, which shows that this member shares a key with
    /// others.
    pub(super) fn on_opened(&mut self) {
        if let Some(directives) = &mut self.directives {
            directives.handshake.on_received();
        }
    }

    pub(super) fn on_strange(&mut self, from: SocketAddr, datagram: &[u8], now: Now) {
        if let Ok(proof) = KeyProof::parse(datagram) {
            if let Err(reject) = self.on_key_proof(from, &proof, now) {
                self.stats.reject(reject);
            }
            return;
        }
        let message = Strange::parse(datagram).map_err(|_| Reject::Malformed);
        let taken = message.and_then(|message| match message {
            Strange::Knock(nonce) => {
                self.on_opening(from, nonce);
                Ok(())
            }
            Strange::Cookie(nonce, cookie) => {
                let blank = self.blank_petition()?;
                self.on_cookie(from, Petition { nonce, cookie, ..blank });
                Ok(())
            }
            Strange::Petition(petition) => self.on_petition(from, &petition, now),
            Strange::Welcome(welcome) => self.on_welcome(from, &welcome, now),
        });
        if let Err(reject) = taken {
            self.stats.reject(reject);
        }
    }

    fn send_strange(&mut self, to: SocketAddr, message: Strange) {
        self.outbox.post(None).later(to, Content::Strange(Box::new(message)));
    }

    // --- as the stranger

    /// Starts a join handshake to get the group key, if this member can decrypt nothing, if the
    /// known member at `behind` uses another key, or to probe a seed that the table lacks.
    pub(super) fn handshake_if_due(&mut self, behind: Option<SocketAddr>) {
        let Some(directives) = &self.directives else { return };
        if self.has_left {
            return;
        }
        let to = match behind {
            // Without a `KeyProof`, only a rotator's key counts.
            Some(behind) if self.rng.index(2) == 0 => self.choose_rotator().or(Some(behind)),
            Some(behind) => Some(behind),
            None if directives.handshake.is_locked_out() => self.choose_acquaintance(),
            None if directives.handshake.is_probe_due() => self.choose_absent_seed(),
            None => None,
        };
        if let Some(to) = to {
            self.start_handshake(to, false);
        }
    }

    fn start_handshake(&mut self, to: SocketAddr, in_turn: bool) {
        let knock =
            self.directives.as_mut().and_then(|directives| directives.handshake.start(to, in_turn));
        if let Some(knock) = knock {
            self.stats.knocks_sent += 1;
            self.send_strange(to, knock);
        }
    }

    /// Picks a random address for a join handshake: a seed, or one that the table knows or
    /// remembers.
    fn choose_acquaintance(&mut self) -> Option<SocketAddr> {
        let own = self.own.address;
        let mut known = self.table.seeds();
        known.extend(self.table.acquaintances());
        known.retain(|address| *address != own);
        known.get(self.rng.index(known.len().max(1))).copied()
    }

    /// Picks a seed that the table lacks. Members that have missed a rotation together can decrypt
    /// each other's datagrams, so they would not notice otherwise that the fleet has another key.
    fn choose_absent_seed(&mut self) -> Option<SocketAddr> {
        if !self.table.looks_for_absent() {
            return None;
        }
        let (present, mut seeds) = (self.table.acquaintances(), self.table.seeds());
        seeds.retain(|seed| *seed != self.own.address && !present.contains(seed));
        seeds.get(self.rng.index(seeds.len().max(1))).copied()
    }

    /// The address of a random known member that is allowed to rotate the group key.
    fn choose_rotator(&mut self) -> Option<SocketAddr> {
        let rotators = self.trust.as_ref()?.rotators();
        let addresses = rotators.filter_map(|id| self.members.address_of(id));
        let known: Vec<_> = addresses.filter(|to| *to != self.own.address).collect();
        known.get(self.rng.index(known.len().max(1))).copied()
    }

    /// Builds a join request for the group key, with its nonce, cookie, ephemeral key and signature
    /// left empty. Fails outside certified mode.
    fn blank_petition(&mut self) -> Result<Petition, Reject> {
        let holder = self.trust.as_ref().and_then(|trust| trust.holder(self.own.id()));
        let chain = holder.ok_or(Reject::Uncertified)?.chain.clone();
        let directives = self.directives.as_ref().ok_or(Reject::Uncertified)?;
        let rank = directives.rank(&mut *self.crypto);
        Ok(Petition {
            nonce: Nonce([0; 16]),
            cookie: crate::crypto::Hash::default(),
            rank,
            offer: crate::crypto::Offer([0; 32]),
            chain,
            signature: Signature([0; 64]),
        })
    }

    fn on_cookie(&mut self, from: SocketAddr, blank: Petition) {
        let Some(directives) = &mut self.directives else { return };
        if directives.epochs.expects_key() && !directives.handshake.is_locked_out() {
            return;
        }
        let Some(asked) = directives.handshake.asked(from, blank.nonce) else { return };
        if asked.petition.is_some() {
            return;
        }
        let mut petition = Petition { offer: directives.epochs.offer(&mut *self.crypto), ..blank };
        let signed = petition.signed();
        petition.signature = self.crypto.sign(&signed);
        self.stats.signatures_made += 1;
        asked.petition = Some(signed);
        self.send_strange(from, Strange::Petition(petition));
    }

    /// Verifies the directive that precedes a welcome, and notes which key it names.
    fn on_key_proof(&mut self, from: SocketAddr, proof: &KeyProof, now: Now) -> Result<(), Reject> {
        let (Some(trust), Some(directives)) = (&mut self.trust, &mut self.directives) else {
            return Ok(());
        };
        let Some(asked) = directives.handshake.asked(from, proof.nonce) else { return Ok(()) };
        // One check for each handshake bounds the work.
        if asked.petition.is_none() || core::mem::replace(&mut asked.has_proof, true) {
            return Ok(());
        }
        let row = UnverifiedRow::parse(&proof.row).map_err(|_| Reject::Malformed)?;
        let directive = Directive::of(row.attributes()).filter(|_| row.is_directive());
        let Some(Directive::Rekey { epoch, hash }) = directive else {
            return Err(Reject::Misplaced);
        };
        let crypto = &mut *self.crypto;
        let reported = trust.witness(core::iter::once(&proof.chain), now.wall_s(), crypto);
        let issuer = MemberId::of_key(row.issuer(), crypto);
        trust.check_answered_row(&row, issuer, &reported, now.wall_s())?;
        self.stats.signatures_checked += 1;
        let key = row.key(crypto);
        row.verify(key, crypto).ok_or(Reject::Forged)?;
        asked.proven = Some((epoch, hash));
        Ok(())
    }

    /// Verifies the reply to a join request and adopts its group key, if that takes precedence over
    /// this member's key.
    fn on_welcome(&mut self, from: SocketAddr, welcome: &Welcome, now: Now) -> Result<(), Reject> {
        let (Some(trust), Some(directives)) = (&mut self.trust, &mut self.directives) else {
            return Ok(());
        };
        let asked = directives.handshake.asked(from, welcome.nonce);
        let Some(Asked { petition: Some(petition), proven, .. }) = asked.cloned() else {
            return Ok(());
        };
        let own = directives.rank(&mut *self.crypto);
        if welcome.rank <= own {
            return Ok(());
        }
        let holder = trust.admit(welcome.chain.clone(), now.wall_s(), &mut *self.crypto)?;
        // If this member has seen no other member, or is young, any member's key will do. Otherwise
        // the giver needs the right to rotate, unless a directive names the key.
        let is_first = [own.epoch, welcome.rank.epoch] == [0; 2] && directives.handshake.is_young();
        let is_proven = proven == Some((welcome.rank.epoch, welcome.rank.hash));
        let needs_right = directives.handshake.is_shared() && !is_first && !is_proven;
        if needs_right && !trust.may_rotate(&holder) {
            return Err(Reject::Denied);
        }
        self.stats.signatures_checked += 1;
        let (key, signed) = (holder.certified.public_key(), welcome.signed(&petition));
        if !self.crypto.verify(key, &signed, &welcome.signature) {
            return Err(Reject::Forged);
        }
        let Welcome { rank, sealed, .. } = welcome;
        if !self.crypto.open_epoch(byte(rank.epoch), sealed, &petition, &rank.hash) {
            return Err(Reject::Forged);
        }
        directives.epochs.adopt(*rank, &mut self.link, &mut *self.crypto);
        directives.handshake.on_new_key();
        self.stats.epochs_entered += 1;
        self.table.meet(from);
        Ok(())
    }

    // --- as the member that strangers ask

    fn on_opening(&mut self, from: SocketAddr, nonce: Nonce) {
        let Some(directives) = &mut self.directives else { return };
        if let Some(cookie) = directives.handshake.on_opening(from, nonce, &mut *self.crypto) {
            self.send_strange(from, cookie);
        }
    }

    /// Answers a join request with the group key, if the requester is certified, may join, and
    /// holds a key of lower precedence.
    fn on_petition(
        &mut self,
        from: SocketAddr,
        petition: &Petition,
        now: Now,
    ) -> Result<(), Reject> {
        let withholds_key = self.withholds_key(now);
        let (Some(trust), Some(directives)) = (&mut self.trust, &mut self.directives) else {
            return Ok(());
        };
        if self.has_left || !directives.handshake.may_verify(from, petition, &mut *self.crypto) {
            return Ok(());
        }
        let rank = directives.rank(&mut *self.crypto);
        if rank <= petition.rank {
            // Ask in turn for the stranger's key, if that is better: its cookie proves its address.
            if rank < petition.rank {
                self.start_handshake(from, true);
            }
            return Ok(());
        }
        if withholds_key {
            return Ok(());
        }
        let holder = trust.admit(petition.chain.clone(), now.wall_s(), &mut *self.crypto)?;
        self.stats.signatures_checked += 1;
        let (key, signed) = (holder.certified.public_key(), petition.signed());
        if !self.crypto.verify(key, &signed, &petition.signature) {
            return Err(Reject::Forged);
        }
        let own: MemberId = self.own.id();
        let Some(chain) = trust.holder(own).map(|holder| holder.chain.clone()) else {
            return Ok(());
        };
        let sealed = self.crypto.seal_epoch(byte(rank.epoch), &petition.offer, &signed);
        let Some(sealed) = sealed else { return Ok(()) };
        let signature = Signature([0; 64]);
        let nonce = petition.nonce;
        let mut welcome = Welcome { nonce, rank, sealed, chain, signature };
        welcome.signature = self.crypto.sign(&welcome.signed(&signed));
        self.stats.signatures_made += 1;
        self.stats.strangers_welcomed += 1;
        directives.handshake.on_given();
        if petition.rank.is_shared
            && let Some(proof) = self.key_proof(nonce)
        {
            self.outbox.post(None).later(from, Content::KeyProof(proof.into()));
        }
        self.send_strange(from, Strange::Welcome(welcome));
        Ok(())
    }

    /// Encodes the latest rotation's directive for a stranger. Without access rules it needs none,
    /// since every member may rotate.
    fn key_proof(&self, nonce: Nonce) -> Option<Vec<u8>> {
        let trust = self.trust.as_ref().filter(|trust| trust.has_rules())?;
        let row = self.table.directives().find(|row| row.name() == directives::KEY)?;
        let chain = trust.holder(row.member())?.chain.clone();
        KeyProof { nonce, chain, row: row.encoded().into() }.encode()
    }
}
