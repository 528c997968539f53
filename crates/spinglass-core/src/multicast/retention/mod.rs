//! The packets that a member holds, and for how long.

pub(super) mod buffered;
pub(super) mod eviction;
pub(super) mod held_runs;
pub(super) mod keep;
pub(super) mod replay;
