//! The event loop that drives the protocol core, its queues, and the member's persistent state.

pub(crate) mod clock;
pub(crate) mod directive_file;
pub(crate) mod exchange;
pub(crate) mod faults;
pub(crate) mod function_file;
pub(crate) mod host;
pub(crate) mod hub;
pub(crate) mod identity_lock;
pub(crate) mod inbox;
pub(crate) mod incarnation;
pub(crate) mod key_file;
pub(crate) mod layer;
pub(crate) mod linger;
mod naming;
mod parked;
pub(crate) mod probing;
pub(crate) mod record;
pub(crate) mod state_file;
pub(crate) mod state_lock;
pub(crate) mod status;
pub(crate) mod task;
