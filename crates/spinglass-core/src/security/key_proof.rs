//! The datagram of the [join handshake](super::handshake) that proves which key is the fleet's.

use alloc::vec::Vec;

use crate::crypto::identity::Chain;
use crate::wire::link::VERSION;
use crate::wire::security::handshake::{Nonce, STRANGER, STRANGER_BYTES_MAX};
use crate::wire::{Malformed, Put as _, Reader};

/// The directive that has named a group key, sent before the `Welcome` with that key. It is no
/// variant of `Strange`, which cannot grow.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyProof {
    /// The nonce of the key request that this message answers.
    pub(crate) nonce: Nonce,
    /// The certificate chain of the directive's issuer.
    pub(crate) chain: Chain,
    /// The directive's table row.
    pub(crate) row: Vec<u8>,
}

impl KeyProof {
    const HEADER: [u8; 2] = [VERSION | STRANGER, 4];

    /// Parses the datagram.
    ///
    /// # Errors
    /// It is malformed, or of another kind.
    pub fn parse(datagram: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(datagram);
        if reader.array()? != Self::HEADER || datagram.len() > STRANGER_BYTES_MAX {
            return Err(Malformed);
        }
        let (nonce, chain) = (Nonce(reader.array()?), Chain::read(&mut reader)?);
        Ok(Self { nonce, chain, row: reader.rest().into() })
    }

    /// The datagram; `None` if it would be too long.
    #[must_use]
    pub fn encode(&self) -> Option<Vec<u8>> {
        let mut bytes = Vec::from(Self::HEADER);
        bytes.put(&self.nonce.0);
        bytes.put_sized(&self.chain.bytes());
        bytes.put(&self.row);
        (bytes.len() <= STRANGER_BYTES_MAX).then_some(bytes)
    }
}
