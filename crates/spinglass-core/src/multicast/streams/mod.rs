//! A member's state of each stream, active or idle.

pub(super) mod idle;
pub(super) mod positions;
pub(crate) mod set;
pub(super) mod share_change;
pub(super) mod slot;
pub(super) mod stream;
pub(super) mod tally;
