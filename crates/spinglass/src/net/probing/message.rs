//! The payloads of signals. `docs/reference/wire.md` has the format.

use std::net::SocketAddr;

use spinglass_core::wire::{Malformed, Put as _, Reader};

/// A path-probing message, used to find peers' local addresses or to test a path's MTU.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Message {
    /// A hint that a member may be reachable at this local address.
    Offer { local: SocketAddr },
    /// Asks the receiver to send an `Offer` of the address `local` to the member that advertises
    /// `target`.
    Forward { local: SocketAddr, target: SocketAddr },
    /// A connectivity check that asks the member at a candidate local address to identify itself.
    /// `local` is the sender's local address.
    Check { nonce: u64, local: SocketAddr },
    /// The reply to a connectivity `Check`, echoing its nonce. `local` is the responder's local
    /// address.
    Confirm { nonce: u64, local: SocketAddr },
    /// An MTU probe: a datagram padded to `bytes`, to test whether the path carries that size.
    SizeProbe { nonce: u64, bytes: u32 },
    /// Acknowledges an MTU probe. Unlike the probe, it is not padded.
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

    /// Parses a path-probing message, ignoring any trailing padding.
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

/// An outgoing path-probing message, with its destination and the route to send it by.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outgoing {
    /// Sent to an advertised address, by the same route as all other traffic.
    Routed(SocketAddr, Message),
    /// Sent to a local address, from this member's own socket.
    Local(SocketAddr, Message),
    /// Sent directly to a local address, preceded by this member's certificate, which the receiver
    /// may lack.
    Introduced(SocketAddr, Message),
}
