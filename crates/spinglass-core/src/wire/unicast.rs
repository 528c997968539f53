//! The signed frames that go from one member to one other.

use alloc::vec::Vec;

use crate::crypto::Signature;
use crate::id::MemberId;
use crate::wire::{Malformed, Put as _, Reader};

/// The frame body of a signed point-to-point datagram: its recipient, signature and payload.
#[derive(Debug, Clone, Copy)]
pub struct SignedDirect<'a> {
    pub(crate) to: MemberId,
    pub(crate) signature: Signature,
    pub(crate) payload: &'a [u8],
}

impl<'a> SignedDirect<'a> {
    pub(crate) fn parse(body: &'a [u8]) -> Result<Self, Malformed> {
        let mut body = Reader::new(body);
        let (to, signature) = (MemberId(body.array()?), Signature(body.array()?));
        Ok(Self { to, signature, payload: body.rest() })
    }

    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put(&self.to.0);
        buffer.put(&self.signature.0);
        buffer.put(self.payload);
    }
}

/// The frame body of a path test datagram: its payload and the sender's signature.
#[derive(Debug, Clone, Copy)]
pub struct SignedSignal<'a> {
    pub(crate) signature: Signature,
    pub(crate) payload: &'a [u8],
}

impl<'a> SignedSignal<'a> {
    pub(crate) fn parse(body: &'a [u8]) -> Result<Self, Malformed> {
        let mut body = Reader::new(body);
        Ok(Self { signature: Signature(body.array()?), payload: body.rest() })
    }

    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put(&self.signature.0);
        buffer.put(self.payload);
    }
}
