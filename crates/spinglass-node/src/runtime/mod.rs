//! The event loop that drives the protocol core, its queues, and the member's persistent state.

pub mod clock;
pub(crate) mod directive_file;
pub mod exchange;
pub mod faults;
pub(crate) mod files;
pub mod flush;
pub(crate) mod function_file;
pub(crate) mod host;
pub(crate) mod hub;
pub(crate) mod identity_lock;
pub mod inbox;
pub(crate) mod incarnation;
mod intake;
pub(crate) mod key_file;
pub mod layer;
pub(crate) mod linger;
mod naming;
mod outgoing;
mod parked;
pub(crate) mod probing;
pub mod record;
mod shutdown;
pub(crate) mod state_file;
pub mod state_lock;
pub mod status;
pub mod task;
mod unreached;
