//! The messages that exchange keys and proofs of equivocation.

pub(crate) mod exhibit;
pub(crate) mod handshake;
pub(crate) mod keys;
