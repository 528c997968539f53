//! Security: identities, certificates and rules, link keys, directives to all members, and proofs
//! of equivocation.

pub mod crypto;
pub mod directives;
pub mod epochs;
pub mod equivocation;
pub mod handshake;
pub mod identity;
pub(crate) mod key_proof;
pub mod rules;
pub(crate) mod trust;
