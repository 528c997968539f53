//! Items for Spinglass's own crates, without a promise of compatibility.

use alloc::vec::Vec;
use core::time::Duration;

use crate::{Member, MemberIncarnation, Packets};

/// Makes `member`, whenever it leads, order only the packets that its host [admits](admit).
pub const fn require_admission(member: &mut Member) {
    member.require_admission();
}

/// Each sender's next packets that await a decision; none unless `member` leads.
#[must_use]
pub fn undecided(member: &Member) -> Vec<(MemberIncarnation, Packets)> {
    member.protocol().undecided()
}

/// Orders `packets`, which may be empty, and skips the sender's undecided packets before them.
pub fn admit(member: &mut Member, now: Duration, sender: MemberIncarnation, packets: Packets) {
    member.admit(now, sender, packets);
}
