//! A node's part in the join handshake: as the stranger, and as the member that strangers ask.

use alloc::boxed::Box;
use core::net::SocketAddr;

use super::Node;
use crate::event::Reject;
use crate::id::MemberId;
use crate::security::crypto::Signature;
use crate::security::epochs::byte;
use crate::security::handshake::{self, Asked, Nonce, Petition, Strange, Welcome};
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
        self.directives.iter_mut().for_each(|directives| directives.handshake.on_received());
    }

    pub(super) fn on_strange(&mut self, from: SocketAddr, datagram: &[u8], now: Now) {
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

    /// Starts a join handshake to get the group key, if this member can decrypt nothing, or if the
    /// known member at `behind` uses another key.
    pub(super) fn handshake_if_locked_out(&mut self, behind: Option<SocketAddr>) {
        let Some(directives) = &self.directives else { return };
        if self.has_left || !directives.handshake.is_locked_out() && behind.is_none() {
            return;
        }
        let to = match behind {
            // A member in contact with others accepts a key only from members that may rotate it.
            Some(behind) => self.choose_rotator().or(Some(behind)),
            None => self.choose_acquaintance(),
        };
        to.into_iter().for_each(|to| self.start_handshake(to, false));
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
        let seeds = self.table.seeds_given().iter().copied();
        let mut known: alloc::vec::Vec<_> = seeds.chain(self.table.acquaintances()).collect();
        known.retain(|address| *address != own);
        known.get(self.object_rng.index(known.len().max(1))).copied()
    }

    /// The address of a random known member that is allowed to rotate the group key.
    fn choose_rotator(&mut self) -> Option<SocketAddr> {
        let rotators = self.trust.as_ref()?.rotators();
        let addresses = rotators.filter_map(|id| self.members.address_of(id));
        let known: alloc::vec::Vec<_> = addresses.filter(|to| *to != self.own.address).collect();
        known.get(self.object_rng.index(known.len().max(1))).copied()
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
            cookie: crate::security::crypto::Hash::default(),
            rank,
            offer: crate::security::crypto::Offer([0; 32]),
            chain,
            signature: Signature([0; 64]),
        })
    }

    fn on_cookie(&mut self, from: SocketAddr, blank: Petition) {
        let Some(directives) = &mut self.directives else { return };
        // A new offer would replace the one for the key that was announced.
        if directives.epochs.is_wanting() && !directives.handshake.is_locked_out() {
            return;
        }
        let Some(asked) = directives.handshake.asked(from, blank.nonce) else { return };
        if asked.petition.is_some() {
            return;
        }
        let mut petition = Petition { offer: self.crypto.offer(), ..blank };
        let signed = petition.signed();
        petition.signature = self.crypto.sign(&signed);
        self.stats.signatures_made += 1;
        asked.petition = Some(signed);
        directives.epochs.lose_offer();
        self.send_strange(from, Strange::Petition(petition));
    }

    /// Verifies the reply to a join request and adopts its group key, if that takes precedence over
    /// this member's key.
    fn on_welcome(&mut self, from: SocketAddr, welcome: &Welcome, now: Now) -> Result<(), Reject> {
        let (Some(trust), Some(directives)) = (&mut self.trust, &mut self.directives) else {
            return Ok(());
        };
        let asked = directives.handshake.asked(from, welcome.nonce);
        let Some(Asked { petition: Some(petition), .. }) = asked.cloned() else { return Ok(()) };
        let own = directives.rank(&mut *self.crypto);
        if welcome.rank <= own {
            return Ok(());
        }
        let holder = trust.admit(welcome.chain.clone(), now.wall_s(), &mut *self.crypto)?;
        // If this member has seen no other member, or is young, any member's key will do. Otherwise
        // the giver needs the right to rotate, since no directive confirms the key.
        let is_first = [own.epoch, welcome.rank.epoch] == [0; 2] && directives.handshake.is_young();
        let needs_right = own.is_shared && !is_first;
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
        self.send_strange(from, Strange::Welcome(welcome));
        Ok(())
    }
}
