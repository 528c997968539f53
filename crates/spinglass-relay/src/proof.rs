//! The proof by which a relay lets a member in, and its verification.
//!
//! The proof covers a secret of the TLS connection (RFC 5705) that includes the relay's nonce, so
//! it is valid for this connection only. The member signs it with its own key, and adds a MAC by a
//! relay key, a chain of certificates for its own key, or both. A relay that trusts roots requires
//! the certificates; any other relay requires the MAC.

use std::time::{SystemTime, UNIX_EPOCH};

use spinglass_core::crypto::Epoch;
use spinglass_core::identity::{Chain, VerifyChain as _};
use spinglass_core::rules::{Action, Policy};
use spinglass_crypto::certificates::Verifier;
use spinglass_crypto::{RelayKeys, SigningKey, verify};

use crate::message::{Proof, Refusal};

/// The start of each signed message, which binds signatures and MACs to this use.
const DOMAIN: &[u8] = b"spinglass relay proof v1";
/// The name by which access rules refer to relays, as in `door relay`.
const DOOR: &str = "relay";

/// A member's credentials for relays.
#[derive(Debug, Clone)]
pub struct Credentials {
    /// The member's signing key.
    pub key: SigningKey,
    /// The group's relay keys, and the epoch of the one to use.
    pub relay_keys: Option<(Epoch, RelayKeys)>,
    /// In certified mode, the member's chain of certificates.
    pub chain: Option<Chain>,
}

/// Decides which members a relay lets in.
#[derive(Debug)]
pub enum Guard {
    /// Lets in members that prove that they know one of these keys.
    Keys(RelayKeys),
    /// Admits members with a valid certificate, if the access rules grant them `door relay` or
    /// there are no rules.
    Certified {
        /// Verifies members' certificate chains against the trusted roots.
        verifier: Verifier,
        /// The fleet's access rules, if it has any.
        policy: Option<Policy>,
    },
}

fn message(binding: &[u8; 32], public_key: &[u8; 32]) -> Vec<u8> {
    [DOMAIN, binding, public_key].concat()
}

impl Credentials {
    pub(crate) fn prove(&self, binding: &[u8; 32], port: u16) -> Proof {
        let public_key = self.key.public_key();
        let message = message(binding, &public_key.0);
        let mac = self
            .relay_keys
            .as_ref()
            .and_then(|(epoch, keys)| keys.mac(*epoch, &message).map(|mac| (*epoch, mac)));
        let chain = self.chain.as_ref().map(Chain::bytes);
        Proof { port, public_key, signature: self.key.sign(&message), mac, chain }
    }
}

impl Guard {
    /// Verifies a member's authentication proof for this TLS connection. Returns when the admission
    /// expires, in Unix seconds.
    pub(crate) fn check(&self, binding: &[u8; 32], proof: &Proof) -> Result<u64, Refusal> {
        let message = message(binding, &proof.public_key.0);
        let until = match self {
            Self::Keys(keys) => {
                let (epoch, mac) = proof.mac.as_ref().ok_or(Refusal::Unproven)?;
                if !keys.proves(*epoch, &message, mac) {
                    return Err(Refusal::Unproven);
                }
                u64::MAX
            }
            Self::Certified { verifier, policy } => {
                let chain = proof.chain.as_deref().ok_or(Refusal::Unproven)?;
                let chain = Chain::parse(chain).map_err(|_| Refusal::Unproven)?;
                let claims = verifier.verify_chain(&chain, wall_s());
                let claims = claims.map_err(|_| Refusal::Unproven)?;
                if claims.public_key != proof.public_key {
                    return Err(Refusal::Unproven);
                }
                let denies =
                    |policy: &Policy| !policy.decide(&claims.name, &Action::Door(DOOR)).allowed;
                if policy.as_ref().is_some_and(denies) {
                    return Err(Refusal::Denied);
                }
                claims.not_after
            }
        };
        if verify(&proof.public_key, &message, &proof.signature) {
            Ok(until)
        } else {
            Err(Refusal::Unproven)
        }
    }
}

/// Seconds of the wall clock since 1970.
pub(crate) fn wall_s() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs())
}

#[cfg(test)]
mod tests {
    use spinglass_crypto::GroupKeys;

    use super::*;

    fn credentials(group: u8) -> Credentials {
        let keys = GroupKeys::from_key([group; 32]).relay_keys();
        Credentials {
            key: SigningKey::from_seed([group; 32]),
            relay_keys: Some((Epoch(0), keys)),
            chain: None,
        }
    }

    #[test]
    fn a_relay_authentication_proof_is_valid_only_for_its_group_key_and_connection() {
        let guard = Guard::Keys(GroupKeys::from_key([1; 32]).relay_keys());
        let proof = credentials(1).prove(&[7; 32], 9);
        assert_eq!(guard.check(&[7; 32], &proof), Ok(u64::MAX));
        let unproven = Err(Refusal::Unproven);
        assert_eq!(guard.check(&[8; 32], &proof), unproven, "of another connection");
        assert_eq!(guard.check(&[7; 32], &credentials(2).prove(&[7; 32], 9)), unproven);
        let other = credentials(2).prove(&[7; 32], 9);
        let mixed = Proof { public_key: other.public_key, ..proof.clone() };
        assert_eq!(guard.check(&[7; 32], &mixed), unproven, "of another key");
        let unsigned = Proof { signature: other.signature, ..proof.clone() };
        assert_eq!(guard.check(&[7; 32], &unsigned), unproven, "signed by another key");
        assert_eq!(guard.check(&[7; 32], &Proof { mac: None, ..proof.clone() }), unproven);
        let mac = proof.mac.map(|(_, mac)| (Epoch(1), mac));
        assert_eq!(guard.check(&[7; 32], &Proof { mac, ..proof }), unproven, "of no known epoch");
    }
}
