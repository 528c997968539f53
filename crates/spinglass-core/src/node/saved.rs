//! The directives that a host saves for a node, and gives back to it at the next start.
//!
//! ```text
//! saved       epoch u32, u8 (1: a directive has named the epoch's key), directives to the end
//! directive   row, its issuer's chain, its object or nothing; each after its length as a varint
//! ```
//!
//! Lifted and expired directives are among them, since they supersede older copies elsewhere. The
//! host saves the key itself, which never enters the core.

use alloc::vec::Vec;

use bytes::Bytes;

use super::Node;
use super::call::Call;
use super::driver::Driver;
use crate::crypto::identity::Chain;
use crate::id::MemberId;
use crate::rules::Action;
use crate::security::directives::{self, Body, Directive};
use crate::table::UnverifiedRow;
use crate::table::object::ObjectState;
use crate::time::Now;
use crate::wire::{Malformed, Put as _, Reader};

/// A number that rises whenever the node's directives, revocations, roots or newest key change.
#[must_use]
pub fn directives_revision(node: &Node) -> u64 {
    node.directives.as_ref().map_or(0, |it| it.revision + it.epochs.revision())
}

/// Encodes the node's directives and its epoch, for [`restore_directives`].
#[must_use]
pub fn save_directives(node: &Node) -> Vec<u8> {
    let mut bytes = Vec::new();
    let (Some(trust), Some(own)) = (&node.trust, &node.directives) else { return bytes };
    bytes.put_u32(own.epochs.held());
    bytes.put_u8(own.epochs.confirmed().is_some().into());
    for row in node.table.directives() {
        let Some(issuer) = trust.holder(row.member()) else { continue };
        let object = match Directive::of(row.attributes()) {
            Some(Directive::Revoke(Body::Object(name)) | Directive::Rules(Body::Object(name))) => {
                node.objects.state(&name)
            }
            _ => ObjectState::Absent,
        };
        let object = if let ObjectState::Held(bytes) = object { bytes } else { Bytes::new() };
        for field in [row.encoded(), &issuer.chain.bytes(), &object] {
            bytes.put_varint(field.len() as u64);
            bytes.put(field);
        }
    }
    bytes
}

/// Applies saved directives, before the node's first datagram. `has_key` says whether the node was
/// started with the key that it held then; if not, the epoch and its directive are left out.
pub fn restore_directives(driver: &mut Driver, now: Now, saved: &[u8], has_key: bool) {
    driver.call(now, Call::RestoreDirectives { has_key, saved: saved.into() });
}

pub(super) fn field<'a>(reader: &mut Reader<'a>) -> Result<&'a [u8], Malformed> {
    let length = usize::try_from(reader.varint()?).map_err(|_| Malformed)?;
    reader.bytes(length)
}

impl Node {
    pub(super) fn restore_directives(
        &mut self,
        now: Now,
        saved: &[u8],
        has_key: bool,
    ) -> Result<(), Malformed> {
        self.input(now, |node| {
            let mut reader = Reader::new(saved);
            let (epoch, is_confirmed) = (reader.u32()?, reader.u8()? == 1);
            if let Some(own) = node.directives.as_mut().filter(|_| has_key) {
                own.epochs.restore(epoch, is_confirmed, &mut *node.crypto);
            }
            while !reader.is_empty() {
                let row = UnverifiedRow::parse(field(&mut reader)?)?;
                let (chain, object) = (Chain::parse(field(&mut reader)?)?, field(&mut reader)?);
                if row.is_directive() && (has_key || row.name() != directives::KEY) {
                    node.restore_directive(row, chain, object, now);
                }
            }
            node.heed_directives(None, now);
            node.heed_objects(now);
            Ok(())
        })
    }

    /// Stores a saved directive, unless its issuer is no longer trusted. As in a running node, a
    /// directive outlasts its issuer's right to give it. Only rules need that right still, so that
    /// an operator can get rid of them by changing the configuration.
    fn restore_directive(&mut self, row: UnverifiedRow<'_>, chain: Chain, object: &[u8], now: Now) {
        let (Some(trust), crypto) = (&mut self.trust, &mut *self.crypto) else { return };
        let issuer = MemberId::of_key(row.issuer(), crypto);
        if trust.restore(chain, now.wall_s(), crypto) != Some(issuer) {
            return;
        }
        let may_govern =
            trust.holder(issuer).is_some_and(|it| trust.decide(it, &Action::Govern).allowed);
        if row.name() == directives::RULES && !may_govern {
            return;
        }
        let key = row.key(crypto);
        let Some(row) = row.verify(key, crypto) else { return };
        if !object.is_empty() {
            // If the store of objects has become too small, the fetch reports that.
            let _ = self.objects.put(Bytes::copy_from_slice(object), crypto);
        }
        self.table.restore_directive(row);
    }
}
