//! A node's refusal of members that are older than 0.1.4, beside which a fleet can lose writes and
//! leak keys.
//!
//! No message carries a version. But every member since 0.1.4 announces histories in its row, so a
//! node that keeps a history refuses the members of its region that announce none. It ignores their
//! datagrams until they restart, and the failure detector then removes them. For another region it
//! has only the zone's row, which does not say who is outdated.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::Node;
use crate::crypto::Salt;
use crate::event::Reject;
use crate::id::MemberId;
use crate::members::MemberRecord;
use crate::table::ZonePath;

/// Further members are refused as earlier ones are forgotten.
const MEMBERS_MAX: usize = 1024;
/// A member that has sent nothing for this many rounds is forgotten.
const SILENT_ROUNDS: u32 = 600;

#[derive(Debug)]
struct Refusal {
    /// Identifies the member's process, which outlasts its incarnations.
    salt: Salt,
    address: SocketAddr,
    last_round: u32,
}

#[derive(Debug, Default)]
pub(super) struct Outdated {
    members: BTreeMap<MemberId, Refusal>,
}

impl Node {
    /// The members that this node refuses as too old, with their addresses.
    pub fn outdated_members(&self) -> impl Iterator<Item = (MemberId, SocketAddr)> + '_ {
        self.outdated.members.iter().map(|(id, refusal)| (*id, refusal.address))
    }

    /// The other zones that have a member which is too old.
    #[must_use]
    pub fn outdated_zones(&self) -> Vec<ZonePath> {
        let rows = self.other_zones().filter(|row| self.table.is_outdated(row));
        rows.filter_map(|row| row.zone().child(row.name()).ok()).collect()
    }

    pub(super) fn refuse_outdated(&mut self) {
        let round = self.multicast.round();
        let refused = &mut self.outdated.members;
        refused.retain(|_, refusal| round - refusal.last_round < SILENT_ROUNDS);
        // Gossip may be quiet only if all rows announce histories.
        if self.multicast.history_topics().is_none() || self.table.may_be_quiet() {
            return;
        }
        for row in self.table.agents().filter(|row| self.table.is_outdated(row)) {
            let Some(record) = self.members.find(row.member()) else { continue };
            // After an upgrade, the record arrives before the new row.
            if record.incarnation == row.version().incarnation && refused.len() < MEMBERS_MAX {
                let (salt, address) = (record.boot().salt, record.address);
                refused.entry(record.id()).or_insert(Refusal { salt, address, last_round: round });
            }
        }
    }

    pub(super) fn check_outdated(&mut self, member: MemberId) -> Result<(), Reject> {
        let Some(refusal) = self.outdated.members.get_mut(&member) else { return Ok(()) };
        refusal.last_round = self.multicast.round();
        Err(Reject::Version)
    }

    /// The record of a new process ends a refusal.
    pub(super) fn check_outdated_record(&mut self, record: &MemberRecord) -> Result<(), Reject> {
        let refused = &mut self.outdated.members;
        if refused.get(&record.id()).is_some_and(|refusal| refusal.salt != record.boot().salt) {
            refused.remove(&record.id());
        }
        self.check_outdated(record.id())
    }
}
