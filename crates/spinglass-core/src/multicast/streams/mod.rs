//! A member's state of each stream, active or idle.

mod arrivals;
pub(super) mod delivery_start;
pub(super) mod idle;
pub(super) mod positions;
mod sampling;
pub(crate) mod set;
mod share_change;
pub(super) mod slot;
pub(super) mod stream;
pub(super) mod tally;
pub(super) mod window;
