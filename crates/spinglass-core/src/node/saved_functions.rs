//! The summary functions and service policies that a host saves for a node, and gives back to it at
//! the next start.
//!
//! ```text
//! saved      functions to the end
//! function   row, its issuer's chain or nothing, its object or nothing; each after its length as
//!            a varint
//! ```
//!
//! The rows keep their signatures and versions, so gossip decides between them and the fleet's as
//! between any two copies. Removed functions are among them for that reason.

use alloc::vec::Vec;

use bytes::Bytes;

use super::Node;
use super::call::Call;
use super::driver::Driver;
use super::saved::field;
use crate::crypto::identity::Chain;
use crate::id::MemberId;
use crate::table::UnverifiedRow;
use crate::table::object::ObjectState;
use crate::time::Now;
use crate::wire::{Malformed, Put as _, Reader};

/// A number that rises whenever the node's functions or their texts may have changed.
#[must_use]
pub fn functions_revision(node: &Node) -> u64 {
    node.table.functions_revision()
}

/// Encodes the node's functions for [`restore_functions`].
#[must_use]
pub fn save_functions(node: &Node) -> Vec<u8> {
    let mut bytes = Vec::new();
    for row in node.table.lasting_functions() {
        let issuer = node.trust.as_ref().and_then(|trust| trust.holder(row.member()));
        let chain = issuer.map(|issuer| issuer.chain.bytes()).unwrap_or_default();
        let object = match row.object().map(|name| node.objects.state(&name)) {
            Some(ObjectState::Held(text)) => text,
            _ => Bytes::new(),
        };
        for field in [row.encoded(), &chain, &object] {
            bytes.put_varint(field.len() as u64);
            bytes.put(field);
        }
    }
    bytes
}

/// Applies saved functions, after the directives and before the node's first datagram.
pub fn restore_functions(driver: &mut Driver, now: Now, saved: &[u8]) {
    driver.call(now, Call::RestoreFunctions { saved: saved.into() });
}

impl Node {
    pub(super) fn restore_functions(&mut self, now: Now, saved: &[u8]) -> Result<(), Malformed> {
        self.input(now, |node| {
            let mut reader = Reader::new(saved);
            while !reader.is_empty() {
                let row = UnverifiedRow::parse(field(&mut reader)?)?;
                let (chain, object) = (field(&mut reader)?, field(&mut reader)?);
                if node.trusts_saved(&row, chain, now) {
                    node.restore_function(row, object, now);
                }
            }
            Ok(())
        })
    }

    /// Whether the node would accept a saved row from another member.
    fn trusts_saved(&mut self, row: &UnverifiedRow<'_>, chain: &[u8], now: Now) -> bool {
        let (Some(trust), crypto) = (&mut self.trust, &mut *self.crypto) else { return true };
        let Ok(chain) = Chain::parse(chain) else { return false };
        let issuer = MemberId::of_key(row.issuer(), crypto);
        trust.restore(chain, now.wall_s(), crypto) == Some(issuer)
            && trust.check_row(row, issuer, now.wall_s()).is_ok()
    }

    fn restore_function(&mut self, row: UnverifiedRow<'_>, object: &[u8], now: Now) {
        let key = row.key(&mut *self.crypto);
        let Some(row) = row.verify(key, &mut *self.crypto) else { return };
        self.table.restore_function(row, now.wall_ms);
        // If the store of objects has no room, the text is fetched like any other.
        if !object.is_empty()
            && let Ok(name) = self.objects.put(Bytes::copy_from_slice(object), &mut *self.crypto)
        {
            self.table.on_object(name, object);
        }
    }
}
