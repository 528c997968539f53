//! A round-robin choice among members.

use alloc::vec::Vec;

use crate::ids::MemberIncarnation;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(super) struct Rotation(usize);

impl Rotation {
    /// Begins at a place that depends on `own`, so that many members ask in different orders.
    pub(super) fn scattered(own: MemberIncarnation) -> Self {
        Self(own.member.0.iter().copied().map(usize::from).sum())
    }

    /// Picks the next of `members`, skipping the local member `own`.
    pub(super) fn next(
        &mut self,
        mut members: Vec<MemberIncarnation>,
        own: MemberIncarnation,
    ) -> Option<MemberIncarnation> {
        members.retain(|member| *member != own);
        let next = self.0.checked_rem(members.len())?;
        self.0 = next.wrapping_add(1);
        members.get(next).copied()
    }
}
