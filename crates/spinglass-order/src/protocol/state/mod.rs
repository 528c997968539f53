//! The parts of a member's state. Each owns its fields and their invariants, and knows no other
//! part. The steps of the protocol, which combine them, are in the folder above.

mod ballot;
mod catch_up;
mod deliveries;
mod eligibility;
mod joining;
mod leader_watch;
mod packet_fetch;
mod replica;
mod rotation;
mod tenure;
mod transfer;

pub(super) use ballot::Ballot;
pub(super) use catch_up::CatchUp;
pub(super) use deliveries::Deliveries;
pub(super) use eligibility::Eligibility;
pub(super) use joining::Joining;
pub(super) use leader_watch::LeaderWatch;
pub(super) use packet_fetch::PacketFetch;
pub(super) use replica::Replica;
pub(super) use tenure::Tenure;
pub(super) use transfer::{Loading, Transfer};

#[cfg(test)]
fn member(number: u8) -> crate::ids::MemberIncarnation {
    use crate::ids::{Incarnation, MemberId, MemberIncarnation};
    MemberIncarnation { member: MemberId([number; 16]), incarnation: Incarnation(1) }
}
