//! From a verified packet to its forwarding, and to delivery in order.

pub(super) mod delegation;
pub(super) mod deliver;
pub(crate) mod delivery;
pub(super) mod detour;
pub(super) mod equivocation;
pub(super) mod reassembly;
pub(super) mod receive;
pub(super) mod resequence;
pub(super) mod restart_order;
