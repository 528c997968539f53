//! Security in a running group: link keys, the trust in other members, directives to all members,
//! and proofs of equivocation.

pub mod directives;
pub mod epochs;
pub mod equivocation;
pub mod handshake;
pub(crate) mod key_proof;
pub(crate) mod trust;
