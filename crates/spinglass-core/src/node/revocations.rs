//! A node's part in keeping the newest list of revocations of each authority in the table.
//!
//! A list holds by its authority's signature, but it travels in a directive's row, which goes with
//! a member that is locked out, and which any later row replaces. So each member remembers the
//! newest list that it has applied, and gives it again if the table has lost it.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;

use bytes::Bytes;

use super::Node;
use crate::crypto::Hash;
use crate::crypto::identity::Refusal;
use crate::error::DirectiveError;
use crate::security::directives::{Directive, list_name};
use crate::time::Now;

/// The newest lists that directives have brought, by the names of their rows.
#[derive(Debug, Default)]
pub(super) struct Lists {
    newest: BTreeMap<String, List>,
    /// For how many rounds the table has lacked any of them.
    missing_rounds: u32,
}

#[derive(Debug)]
struct List {
    bytes: Bytes,
    /// Whether its row now has an older list, or one that cannot be fetched.
    is_replaced: bool,
}

impl Lists {
    /// Notes that the row `name` has a list that is worth less than the one held.
    pub(super) fn on_replaced(&mut self, name: &str) {
        if let Some(list) = self.newest.get_mut(name) {
            list.is_replaced = true;
        }
    }
}

impl Node {
    /// Applies a list of revocations (an X.509 CRL in DER) at this member alone.
    ///
    /// # Errors
    /// The list is invalid, or this member is not in certified mode. Nothing changed.
    pub(crate) fn heed_revocations(&mut self, now: Now, list: &[u8]) -> Result<(), DirectiveError> {
        self.input(now, |node| {
            if node.trust.is_none() {
                return Err(DirectiveError::NotCertified);
            }
            match node.apply_list(list, now) {
                // A directive may have brought a newer list than this member's file has.
                Ok(_) | Err(Refusal::OutdatedRevocations) => Ok(()),
                Err(refusal) => Err(DirectiveError::List(refusal)),
            }
        })
    }

    /// Returns the hash of the name of the list's issuer.
    fn apply_list(&mut self, list: &[u8], now: Now) -> Result<Hash, Refusal> {
        let Some(trust) = &mut self.trust else { return Ok(Hash::default()) };
        let (issuer, shunned) = trust.heed_list(list, now.wall_s(), &mut *self.crypto)?;
        self.shun(&shunned);
        self.note_directives_changed();
        Ok(issuer)
    }

    /// Applies a list, and gives it to all members.
    pub(super) fn revoke(&mut self, list: Bytes, now: Now) -> Result<(), DirectiveError> {
        self.check_right(&list_name(&Hash::default()))?;
        let issuer = self.apply_list(&list, now).map_err(DirectiveError::List)?;
        let list = self.body(list)?;
        self.issue_directive(&Directive::Revoke(list), &issuer, None, now)
    }

    /// Applies the list of the directive in the row `name`.
    pub(super) fn on_list(&mut self, name: &str, bytes: Bytes, now: Now) {
        let applied = self.apply_list(&bytes, now);
        let Some(lists) = self.directives.as_mut().map(|it| &mut it.lists) else { return };
        match applied {
            Ok(issuer) => {
                lists.newest.insert(list_name(&issuer), List { bytes, is_replaced: false });
            }
            Err(Refusal::OutdatedRevocations) => lists.on_replaced(name),
            // The giver can't check a list for all members; an invalid one does no harm.
            Err(_) => (),
        }
    }

    /// The names of the lists that the table has lost, and that this member could give again.
    fn missing_lists(&self) -> Vec<String> {
        let is_missing = |(name, list): &(&String, &List)| {
            (list.is_replaced || !self.table.directives().any(|row| row.name() == *name))
                && self.table.has_capacity_for_directive(name)
                && self.check_right(name).is_ok()
        };
        let lists = self.directives.iter().flat_map(|it| &it.lists.newest);
        lists.filter(is_missing).map(|(name, _)| name.clone()).collect()
    }

    /// Gives the missing lists again. One that fails is forgotten: a newer one has been applied.
    pub(super) fn restore_lists(&mut self, now: Now) {
        for name in self.missing_lists() {
            if let Some(list) =
                self.directives.as_mut().and_then(|it| it.lists.newest.remove(&name))
            {
                let _ = self.revoke(list.bytes, now);
            }
        }
    }

    /// All members notice a missing list at once. So that only a few give it, the chance that this
    /// one does starts at two in the fleet's size, and doubles in each round.
    pub(super) fn restore_lists_if_due(&mut self, now: Now) {
        let is_missing = !self.missing_lists().is_empty();
        let Some(lists) = self.directives.as_mut().map(|it| &mut it.lists) else { return };
        lists.missing_rounds = if is_missing { lists.missing_rounds + 1 } else { 0 };
        let givers = 2_u64.saturating_pow(lists.missing_rounds);
        if is_missing && self.rng.below(self.table.agents_in_all().max(1) as u64) < givers {
            self.restore_lists(now);
        }
    }
}
