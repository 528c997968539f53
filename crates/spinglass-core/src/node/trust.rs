//! A node's part in certificates: it checks them, asks for missing ones, and sends them.

use alloc::vec::Vec;
use core::net::SocketAddr;

use super::{Identity, Node};
use crate::config::{Config, Security};
use crate::crypto::identity::{Certified, Chain, SpiffeId};
use crate::crypto::{Crypto, Hash};
use crate::error::NodeError;
use crate::event::{Destinations, Reject};
use crate::id::{MemberId, StreamId};
use crate::members::MemberRecord;
use crate::rules::{Action, Policy};
use crate::security::trust::{Holder, Trust, chain_bytes_max};
use crate::table::UnverifiedRow;
use crate::time::{Instant, Now};
use crate::wire::frame::types::Frame;
use crate::wire::frame::{self, ReplyPort};
use crate::wire::origin::Peer;
use crate::wire::outbox::{Content, Route};

impl Node {
    /// Checks that the member that encrypted a datagram is not quarantined and, in certified mode,
    /// has a valid certificate.
    pub(super) fn check_sealer(&mut self, from: MemberId, now: Now) -> Result<(), Reject> {
        self.check_equivocator(from)?;
        self.check_outdated(from)?;
        let Some(trust) = &mut self.trust else { return Ok(()) };
        let checked = trust.check(from, now.wall_s());
        if trust.is_wanting(&checked)
            && let Some(address) = self.members.address_of(from)
        {
            trust.want(address, from);
        }
        checked.map(|_| ())
    }

    /// Checks whether a verified record may be kept. If its certificate has not arrived, the record
    /// is refused, and the certificate is asked for.
    pub(super) fn check_record(
        &mut self,
        record: &MemberRecord,
        from: MemberId,
        now: Now,
    ) -> Result<(), Reject> {
        self.check_equivocator(record.id())?;
        self.check_outdated_record(record)?;
        let Some(trust) = &mut self.trust else { return Ok(()) };
        let checked = trust.check_record(record, now.wall_s());
        let is_missing = trust.is_wanting(&checked) || trust.is_behind(record);
        if is_missing && record.certificate.is_some() {
            let id = record.id();
            let of = if from == id { Some(record.address) } else { self.members.address_of(from) };
            if let Some(of) = of {
                trust.want(of, id);
            }
        }
        checked
    }

    /// Checks that a row's issuer is certified for its content.
    pub(super) fn check_row(
        &mut self,
        row: &UnverifiedRow<'_>,
        from: MemberId,
        now: Now,
    ) -> Result<(), Reject> {
        self.check_equivocator_of(row.issuer())?;
        let Some(trust) = &mut self.trust else { return Ok(()) };
        if !self.table.region().is_within(row.zone()) {
            return Err(Reject::Misplaced);
        }
        let issuer = MemberId::of_key(row.issuer(), &mut *self.crypto);
        let checked = trust.check_row(row, issuer, now.wall_s());
        if trust.is_wanting(&checked)
            && let Some(address) = self.members.address_of(from)
        {
            trust.want(address, issuer);
        }
        checked
    }

    /// Checks that a packet's sender is certified at this moment.
    pub(super) fn check_origin(&mut self, stream: &StreamId, now: Now) -> Result<(), Reject> {
        let sender = stream.sender;
        self.check_equivocator(sender)?;
        let is_internal = self.multicast.is_layer(stream.topic);
        match &mut self.trust {
            // Unknown senders pass: the multicast refuses them, and their records are asked for.
            Some(trust) if self.members.find(sender).is_some() => {
                if is_internal {
                    // A directive's right is checked on its row, and a notice needs none.
                    return trust.check(sender, now.wall_s()).map(|_| ());
                }
                let text = || self.members.text(stream.topic).cloned();
                trust.check_origin(stream, text, now.wall_s())
            }
            _ => Ok(()),
        }
    }

    /// Verifies and stores a received certificate chain; ignores it outside certified mode.
    pub(super) fn on_certificate(&mut self, chain: Chain, now: Now) -> Result<(), Reject> {
        let Some(trust) = &mut self.trust else {
            self.stats.frames_skipped += 1;
            return Ok(());
        };
        let is_new = trust.on_chain(chain, now.wall_s(), &mut *self.crypto)?;
        self.stats.certificates_taken += u64::from(is_new);
        Ok(())
    }

    /// Answers a request for certificates.
    pub(super) fn on_whose(&mut self, from: &Peer, members: &[MemberId]) {
        for member in members {
            let Some(trust) = &mut self.trust else { return };
            if trust.holder(*member).is_some() && trust.may_answer() {
                let certificate = Content::Certificate(*member);
                self.outbox.post(Some(from)).later(from.address, certificate);
            }
        }
    }

    /// Requests the certificates that were missing in the last batch. An unknown peer is first sent
    /// this member's own, or it would ignore the request.
    pub(super) fn ask_for_certificates(&mut self) {
        let Some(trust) = &mut self.trust else { return };
        for (to, members) in trust.take_wanted() {
            if !self.members.has_met(to) {
                if !trust.may_face_stranger() {
                    continue;
                }
                self.outbox.post(None).later(to, Content::Certificate(self.own.id()));
            }
            self.stats.certificates_asked += members.len() as u64;
            self.outbox.post(None).ask(to, &[Frame::Whose(members)]);
        }
    }

    /// Replaces this member's certificate and rules, for example before the certificate expires.
    ///
    /// # Errors
    /// The chain is invalid or another member's; the rules keep this member out; or it is not in
    /// certified mode. Nothing changed.
    pub(crate) fn renew_security(
        &mut self,
        now: Now,
        security: &Security,
    ) -> Result<(), NodeError> {
        self.input(now, |node| {
            let Some(trust) = &mut node.trust else { return Err(NodeError::NotCertified) };
            let (config, identity) = (node.config.get(), &mut node.identity.clone());
            let holder = own_holder(config, &security.chain, identity, now, &mut *node.crypto)?;
            let hash = holder.certified.hash();
            let is_new = node.own.certificate != Some(hash);
            let policy = security.policy.as_ref();
            trust.renew(holder, policy, &mut *node.crypto).map_err(NodeError::Denied)?;
            if is_new {
                // Others learn of it by a newer record.
                node.link.renew(&mut *node.crypto);
                node.sign_record(Some(hash));
            }
            Ok(())
        })
    }

    /// Trusts only these roots (X.509 certificates in DER) from now on. Members certified by none
    /// of them are ignored. Known revocations stay. This member's own certificate is not checked:
    /// [`renew_security`](Self::renew_security) does that.
    ///
    /// # Errors
    /// There are no roots or too many, or one is not a root; or this member is not in certified
    /// mode. Nothing changed.
    pub(crate) fn trust_roots(&mut self, now: Now, roots: &[Vec<u8>]) -> Result<(), NodeError> {
        self.input(now, |node| {
            let Some(trust) = &mut node.trust else { return Err(NodeError::NotCertified) };
            node.crypto.trust_roots(roots).map_err(NodeError::Roots)?;
            let shunned = trust.recheck(now.wall_s(), &mut *node.crypto);
            node.shun(&shunned);
            node.note_directives_changed();
            Ok(())
        })
    }

    /// Verifies and holds an encoded chain of certificates that the application has received, like
    /// one that a member has sent. An invalid one is ignored.
    pub(crate) fn offer_certificate(&mut self, now: Now, chain: &[u8]) {
        if let Ok(chain) = Chain::parse(chain) {
            let _ = self.input(now, |node| node.on_certificate(chain, now));
        }
    }

    /// A member's certified name and chain; `None` outside certified mode.
    ///
    /// # Errors
    /// Its certificate is not held or has expired, or the member is banned or quarantined.
    pub fn certificate_of(
        &self,
        member: MemberId,
        now: Now,
    ) -> Result<Option<(&SpiffeId, &Chain)>, Reject> {
        self.check_equivocator(member)?;
        let Some(trust) = &self.trust else { return Ok(None) };
        let holder = trust.peek(member, self.date(now).wall_s())?;
        Ok(Some((holder.certified.name(), &holder.chain)))
    }

    /// This member's certified name and the access rules in force, from its configuration or a
    /// fleet-wide command. `None` if it has no rules.
    #[must_use]
    pub fn rules(&self) -> Option<(&SpiffeId, &Policy)> {
        self.trust.as_ref()?.rules()
    }

    /// Whether the rules in force let a member do something. `None` if there are rules, and its
    /// certificate is not held.
    #[must_use]
    pub fn allows(&self, member: MemberId, action: &Action<'_>) -> Option<bool> {
        let Some(trust) = self.trust.as_ref().filter(|trust| trust.rules().is_some()) else {
            return Some(true);
        };
        Some(trust.decide(trust.holder(member)?, action).allowed)
    }

    /// A counter that changes whenever the access rules in force change.
    #[must_use]
    pub fn rules_changes(&self) -> u32 {
        self.trust.as_ref().map_or(0, |trust| trust.rules_changes())
    }

    /// Writes a datagram with `member`'s certificate chain, and its record if both fit. Returns
    /// `false` if the chain is not held.
    pub(super) fn write_certificate(
        &mut self,
        route: Route,
        member: MemberId,
        buffer: &mut Vec<u8>,
    ) -> bool {
        let Some(holder) = self.trust.as_ref().and_then(|trust| trust.holder(member)).cloned()
        else {
            return false;
        };
        self.stats.certificates_sent += 1;
        let is_own = member == self.own.id();
        let begun = self.link.begin(is_own, buffer);
        frame::put_certificate(&holder.chain, buffer);
        if let Some(record) = self.members.find(member).cloned() {
            let before = buffer.len();
            frame::put_record(|buffer| record.encode(buffer), buffer);
            if buffer.len() > self.control_bytes_max() {
                buffer.truncate(before);
                if route.to.is_some() {
                    // The chain goes first: the receiver needs it to believe the record.
                    let records = if is_own { Vec::new() } else { alloc::vec![record] };
                    self.outbox.add_first(route, Content::Records(records));
                }
            }
        }
        self.link.seal(&begun, buffer, &mut *self.crypto);
        true
    }

    /// Queues the certificate chains of this member and of `sender` for the destinations that are
    /// getting their records for the first time. Returns whether there are any.
    pub(super) fn owe_certificates(
        &mut self,
        unintroduced: &Destinations,
        port: Option<ReplyPort>,
        sender: MemberId,
        now: Instant,
    ) -> bool {
        if self.trust.is_none() {
            return false;
        }
        let to: Vec<Option<SocketAddr>> = match unintroduced {
            Destinations::Multicast | Destinations::Own(_) | Destinations::Fresh(_) => {
                alloc::vec![None]
            }
            Destinations::Members(members) => members.iter().copied().map(Some).collect(),
        };
        let own = self.own.id();
        let others = Some(sender).filter(|sender| *sender != own);
        let mut owes = false;
        for to in to {
            // The chain added last goes first.
            for member in others.into_iter().chain([own]) {
                if self.members.is_first_introduction(to, member, now) {
                    let route = Route { to, port, epoch: None };
                    self.outbox.add_first(route, Content::Certificate(member));
                    owes = true;
                }
            }
        }
        owes
    }
}

/// Sets up certificate checking and access rules, if the settings enable certified mode.
///
/// # Errors
/// The member's own chain is invalid, another member's or too large; or the rules keep it out.
pub(super) fn new_trust(
    config: &Config,
    identity: &mut Identity,
    id: MemberId,
    now: Now,
    crypto: &mut dyn Crypto,
) -> Result<Option<(Trust, Hash)>, NodeError> {
    let Some(security) = config.security.as_deref() else { return Ok(None) };
    let holder = own_holder(config, &security.chain, identity, now, crypto)?;
    let hash = holder.certified.hash();
    let held_max = config.members.records_max;
    let trust = Trust::new(id, holder, security.policy.clone(), held_max, crypto);
    let join = Action::Join(identity.region.clone());
    trust.decide_own(&join).map_err(NodeError::Denied)?;
    Ok(Some((trust, hash)))
}

/// Verifies this member's own certificate chain against its key, region and name. An empty name in
/// `identity` is filled in from the certificate.
fn own_holder(
    config: &Config,
    chain: &Chain,
    identity: &mut Identity,
    now: Now,
    crypto: &mut dyn Crypto,
) -> Result<Holder, NodeError> {
    let (got, limit) =
        (chain.bytes().len(), chain_bytes_max(super::transmit::control_datagram(config)));
    if got > limit {
        return Err(NodeError::ChainTooLarge { limit, got });
    }
    let certified =
        Certified::verify_by(crypto, chain, now.wall_s()).map_err(NodeError::Certificate)?;
    if *certified.public_key() != crypto.public_key() {
        return Err(NodeError::OtherKey);
    }
    if *certified.name().zone() != identity.region {
        return Err(NodeError::OtherRegion { certified: certified.name().zone().clone() });
    }
    if identity.name.is_empty() {
        identity.name = certified.name().node().into();
    }
    if identity.name != certified.name().node() {
        return Err(NodeError::OtherName { certified: certified.name().node().into() });
    }
    Ok(Holder { certified, chain: chain.clone() })
}
