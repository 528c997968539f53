//! Envelopes, in which a member forwards sealed datagrams between two others.
//!
//! ```text
//!  to the forwarder     0x21 | token u64 | target's address | datagram
//!  from the forwarder   0x31 | sender's address | datagram
//! ```
//!
//! An envelope adds at most 28 bytes, so a datagram of 1,200 still fits IPv6's smallest MTU.

use alloc::vec::Vec;
use core::net::SocketAddr;

use super::link::{OVERHEAD_BYTES, VERSION};
use super::{Put as _, Reader};

const REQUEST: u8 = VERSION | 0x20;
const DELIVERY: u8 = VERSION | 0x30;

/// The header of a forwarded datagram. Its addresses are advertised ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Envelope {
    /// Asks the receiver to forward the datagram.
    Request {
        /// The token that the receiver has issued for this datagram's source address.
        token: u64,
        /// The member that is to get the datagram.
        target: SocketAddr,
    },
    /// A forwarded datagram.
    Delivery {
        /// The member that the forwarder got it from.
        sender: SocketAddr,
    },
}

impl Envelope {
    /// Returns a datagram's envelope and its length; `None` if it has none, or one without content.
    #[must_use]
    pub fn parse(datagram: &[u8]) -> Option<(Self, usize)> {
        let mut reader = Reader::new(datagram);
        let envelope = match reader.u8().ok()? {
            REQUEST => Self::Request { token: reader.u64().ok()?, target: reader.address().ok()? },
            DELIVERY => Self::Delivery { sender: reader.address().ok()? },
            _ => return None,
        };
        let content = reader.rest().len();
        (content >= OVERHEAD_BYTES).then_some((envelope, datagram.len() - content))
    }

    /// Appends the envelope to `buffer`. The datagram follows it.
    pub fn encode(self, buffer: &mut Vec<u8>) {
        match self {
            Self::Request { token, target } => {
                buffer.put_u8(REQUEST);
                buffer.put_u64(token);
                buffer.put_address(target);
            }
            Self::Delivery { sender } => {
                buffer.put_u8(DELIVERY);
                buffer.put_address(sender);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn what_parses_as_an_envelope_encodes_to_the_same_bytes(
            kind in prop::sample::select(&[REQUEST, DELIVERY]),
            rest in prop::collection::vec(prop::sample::select(&[0_u8, 4, 6, 255]), 0..80),
        ) {
            let (datagram, mut again) = ([&[kind], &rest[..]].concat(), Vec::new());
            if let Some((envelope, length)) = Envelope::parse(&datagram) {
                envelope.encode(&mut again);
                prop_assert_eq!(&again[..], &datagram[..length]);
                prop_assert!(length <= 28 && datagram.len() - length >= OVERHEAD_BYTES);
            }
        }
    }
}
