//! The payloads of signals. `docs/reference/wire.md` has the format.

use std::net::SocketAddr;

use spinglass_core::wire::{Malformed, Put as _, Reader};

/// A signal's content.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Message {
    /// A hint that a member may be reachable at this local address.
    Offer { local: SocketAddr },
    /// Asks the receiver to send such an offer to the member that advertises `target`.
    Forward { local: SocketAddr, target: SocketAddr },
    /// Asks which member is at the destination. `local` is the sender's address.
    Check { nonce: u64, local: SocketAddr },
    /// Answers a check. `local` is the sender's address.
    Confirm { nonce: u64, local: SocketAddr },
    /// A datagram that is padded to `bytes`.
    SizeProbe { nonce: u64, bytes: u32 },
    /// Answers a size probe, without padding.
    SizeAck { nonce: u64, bytes: u32 },
}

impl Message {
    pub(super) fn encode(self) -> Vec<u8> {
        let mut out = Vec::new();
        out.put_u8(match self {
            Self::Offer { .. } => 0,
            Self::Forward { .. } => 1,
            Self::Check { .. } => 2,
            Self::Confirm { .. } => 3,
            Self::SizeProbe { .. } => 4,
            Self::SizeAck { .. } => 5,
        });
        match self {
            Self::Offer { local } => out.put_address(local),
            Self::Forward { local, target } => {
                out.put_address(local);
                out.put_address(target);
            }
            Self::Check { nonce, local } | Self::Confirm { nonce, local } => {
                out.put_u64(nonce);
                out.put_address(local);
            }
            Self::SizeProbe { nonce, bytes } | Self::SizeAck { nonce, bytes } => {
                out.put_u64(nonce);
                out.put_u32(bytes);
            }
        }
        out
    }

    /// Reads a payload, and ignores the padding behind it.
    pub(super) fn parse(payload: &[u8]) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(payload);
        Ok(match reader.u8()? {
            0 => Self::Offer { local: reader.address()? },
            1 => Self::Forward { local: reader.address()?, target: reader.address()? },
            2 => Self::Check { nonce: reader.u64()?, local: reader.address()? },
            3 => Self::Confirm { nonce: reader.u64()?, local: reader.address()? },
            4 => Self::SizeProbe { nonce: reader.u64()?, bytes: reader.u32()? },
            5 => Self::SizeAck { nonce: reader.u64()?, bytes: reader.u32()? },
            _ => return Err(Malformed),
        })
    }
}

/// A message, and how to send it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outgoing {
    /// Sent to an advertised address, by the same route as all other traffic.
    Routed(SocketAddr, Message),
    /// Sent to a local address, from this member's own socket.
    Local(SocketAddr, Message),
    /// Sent like `Local`, to a receiver that may lack this member's certificate.
    Introduced(SocketAddr, Message),
}
