//! The messages between a relay and a member: each is a binary message of a WebSocket.
//!
//! ```text
//!  challenge 1 | version u8 | nonce 32                                   relay ▶ member, first
//!  proof     2 | port u16 | public key 32 | signature 64                 member ▶ relay
//!              | flags u8 | 1: epoch u8, MAC 32 | 2: chain length u16, chain
//!  welcome   3 | address                                                 relay ▶ member
//!  refusal   4 | reason u8                                               relay ▶ member, last
//!  outgoing  5 | count u8 | addresses | segment u16 | datagrams          member ▶ relay
//!  incoming  6 | address | segment u16 | datagrams                       relay ▶ member
//! ```
//!
//! Datagrams of equal size go together, one after the other; the last may be shorter. Numbers and
//! addresses are written as in datagrams (docs/reference/wire.md). Parsers are total.

use std::net::SocketAddr;

use bytes::{Bytes, BytesMut};
use spinglass_core::DESTINATIONS_MAX;
use spinglass_core::crypto::{Epoch, PublicKey, Signature};
use spinglass_core::identity::CHAIN_BYTES_MAX;
use spinglass_core::wire::{Malformed, Put, Reader};

/// The version of the relay protocol that this build speaks.
pub const VERSION: u8 = 1;
/// The maximum total size, in bytes, of the batch of datagrams in one relay message.
pub const RUN_BYTES_MAX: usize = 1 << 16;
/// The most bytes of an address on the wire.
const ADDRESS_BYTES_MAX: usize = 19;
/// The maximum size of a relay message, in bytes: a full batch of datagrams plus its destination
/// addresses.
pub const MESSAGE_BYTES_MAX: usize = RUN_BYTES_MAX + DESTINATIONS_MAX * ADDRESS_BYTES_MAX + 4;

const CHALLENGE: u8 = 1;
const PROOF: u8 = 2;
const WELCOME: u8 = 3;
const REFUSAL: u8 = 4;
const OUTGOING: u8 = 5;
const INCOMING: u8 = 6;

const HAS_MAC: u8 = 1;
const HAS_CHAIN: u8 = 2;

/// A relay's random bytes, new for each connection.
pub type Nonce = [u8; 32];
/// Proof that a member knows a relay key.
pub(crate) type Mac = [u8; 32];

/// A member's proof that it may use the relay.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proof {
    /// The requested UDP port; 0 for any.
    pub port: u16,
    /// The member's public key.
    pub public_key: PublicKey,
    /// The member's signature over a secret of the TLS connection, which proves that it owns
    /// `public_key`.
    pub signature: Signature,
    /// The epoch of a relay key, and the proof that the member knows that key.
    pub mac: Option<(Epoch, Mac)>,
    /// The member's chain of certificates, encoded.
    pub chain: Option<Vec<u8>>,
}

/// A relay's reason to refuse a member, as sent to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The peer speaks another version of the relay protocol, or a different protocol altogether.
    #[error("it does not speak this version")]
    Version,
    /// Authentication failed: the member proved neither knowledge of the group key nor a certified
    /// identity.
    #[error(
        "it did not believe this member's proof: check that its key or its roots match the group's"
    )]
    Unproven,
    /// No rule lets the member use this relay.
    #[error("its rules do not let this member in (`door relay`)")]
    Denied,
    /// The relay has no room for another member, or no port left.
    #[error("it is at capacity")]
    Full,
}

impl Refusal {
    const ALL: [Self; 4] = [Self::Version, Self::Unproven, Self::Denied, Self::Full];
}

/// A message from the relay to a member, other than datagrams.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FromRelay {
    /// Asks the member to prove that it may use the relay.
    Challenge {
        /// The relay's protocol version.
        version: u8,
        /// Random bytes that the proof must cover.
        nonce: Nonce,
    },
    /// Admits the member to the relay, and gives it the address at which other members can reach
    /// it.
    Welcome(SocketAddr),
    /// Denies the member access to the relay, for the given reason.
    Refusal(Refusal),
}

/// A batch of datagrams from one source address, which the relay forwards to a member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Incoming {
    /// The source address of the datagrams.
    pub from: SocketAddr,
    /// The size of each datagram in bytes, at least 1. The last datagram may be shorter.
    pub segment_bytes: usize,
    /// The datagrams, one after the other.
    pub bytes: BytesMut,
}

/// A batch of datagrams that a member asks the relay to send.
#[derive(Debug, PartialEq, Eq)]
pub struct Outgoing<'a> {
    /// The destinations of all datagrams.
    pub to: Vec<SocketAddr>,
    /// The size of each datagram in bytes, at least 1. The last datagram may be shorter.
    pub segment_bytes: usize,
    /// The datagrams, one after the other.
    pub bytes: &'a [u8],
}

impl Proof {
    /// Encodes the proof as the payload of a binary WebSocket message.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        let mut message = Vec::with_capacity(256);
        message.put_u8(PROOF);
        message.put_u16(self.port);
        message.put(&self.public_key.0);
        message.put(&self.signature.0);
        let mac = if self.mac.is_some() { HAS_MAC } else { 0 };
        let chain = self.chain.as_ref().filter(|chain| chain.len() <= CHAIN_BYTES_MAX);
        message.put_u8(mac | if chain.is_some() { HAS_CHAIN } else { 0 });
        if let Some((epoch, mac)) = &self.mac {
            message.put_u8(epoch.0);
            message.put(mac);
        }
        if let Some(chain) = chain {
            message.put_sized(chain);
        }
        message.into()
    }

    /// Parses a member's proof from the payload of a binary WebSocket message.
    ///
    /// # Errors
    /// The message is no proof.
    pub fn parse(message: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(message);
        if reader.u8()? != PROOF {
            return Err(Malformed);
        }
        let port = reader.u16()?;
        let (public_key, signature) = (PublicKey(reader.array()?), Signature(reader.array()?));
        let flags = reader.u8()?;
        if flags & !(HAS_MAC | HAS_CHAIN) != 0 {
            return Err(Malformed);
        }
        let (mut mac, mut chain) = (None, None);
        if flags & HAS_MAC != 0 {
            mac = Some((Epoch(reader.u8()?), reader.array()?));
        }
        if flags & HAS_CHAIN != 0 {
            chain = Some(reader.sized()?.to_vec());
        }
        if reader.is_empty() {
            Ok(Self { port, public_key, signature, mac, chain })
        } else {
            Err(Malformed)
        }
    }
}

impl FromRelay {
    /// Encodes this handshake message as the payload of a binary WebSocket message.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        let mut message = Vec::with_capacity(34);
        match self {
            Self::Challenge { version, nonce } => {
                message.put(&[CHALLENGE, *version]);
                message.put(nonce);
            }
            Self::Welcome(address) => {
                message.put_u8(WELCOME);
                message.put_address(*address);
            }
            Self::Refusal(refusal) => {
                let reason = Refusal::ALL.iter().position(|one| one == refusal);
                message.put(&[REFUSAL, u8::try_from(reason.unwrap_or(0)).unwrap_or(0)]);
            }
        }
        message.into()
    }

    /// Parses a handshake message from the relay. In a challenge of another protocol version,
    /// everything after the nonce is ignored.
    ///
    /// # Errors
    /// The message is none of these.
    pub fn parse(message: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(message);
        let said = match reader.u8()? {
            CHALLENGE => {
                let (version, nonce) = (reader.u8()?, reader.array()?);
                if version != VERSION {
                    return Ok(Self::Challenge { version, nonce });
                }
                Self::Challenge { version, nonce }
            }
            WELCOME => Self::Welcome(reader.address()?),
            REFUSAL => {
                let reason = usize::from(reader.u8()?);
                Self::Refusal(Refusal::ALL.get(reason).copied().ok_or(Malformed)?)
            }
            _ => return Err(Malformed),
        };
        if reader.is_empty() { Ok(said) } else { Err(Malformed) }
    }
}

/// Encodes a message that asks the relay to send a batch of datagrams to the addresses in `to`.
/// Addresses beyond [`DESTINATIONS_MAX`] are left out.
#[must_use]
pub fn outgoing(to: &[SocketAddr], segment_bytes: usize, bytes: &[u8]) -> Bytes {
    let count = to.len().min(DESTINATIONS_MAX);
    let capacity = 4 + count * ADDRESS_BYTES_MAX + bytes.len();
    let mut message = Vec::with_capacity(capacity);
    message.put(&[OUTGOING, u8::try_from(count).unwrap_or(0)]);
    for to in to.iter().take(count) {
        message.put_address(*to);
    }
    message.put_u16(u16::try_from(segment_bytes).unwrap_or(u16::MAX));
    message.put(bytes);
    message.into()
}

impl<'a> Outgoing<'a> {
    /// Parses a member's message into a batch of datagrams and their destinations.
    ///
    /// # Errors
    /// The message is malformed, or has no destinations or no datagrams.
    pub fn parse(message: &'a [u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(message);
        if reader.u8()? != OUTGOING {
            return Err(Malformed);
        }
        let count = usize::from(reader.u8()?);
        if !(1..=DESTINATIONS_MAX).contains(&count) {
            return Err(Malformed);
        }
        let to = (0..count).map(|_| reader.address()).collect::<Result<_, _>>()?;
        let segment_bytes = usize::from(reader.u16()?);
        let bytes = reader.rest();
        if segment_bytes == 0 || bytes.is_empty() || bytes.len() > RUN_BYTES_MAX {
            return Err(Malformed);
        }
        Ok(Self { to, segment_bytes, bytes })
    }

    /// Iterates over the datagrams in the message.
    pub fn datagrams(&self) -> impl Iterator<Item = &'a [u8]> + use<'a> {
        self.bytes.chunks(self.segment_bytes)
    }
}

/// Encodes the header of a relay message that carries datagrams received from `from`. The caller
/// appends the datagrams.
#[must_use]
pub fn incoming(from: SocketAddr, segment_bytes: usize) -> Vec<u8> {
    let mut message = Vec::with_capacity(segment_bytes + ADDRESS_BYTES_MAX + 3);
    message.put_u8(INCOMING);
    message.put_address(from);
    message.put_u16(u16::try_from(segment_bytes).unwrap_or(u16::MAX));
    message
}

impl Incoming {
    /// Validates a relay message that carries incoming datagrams. Returns their source address, the
    /// size of each, and the offset of the first.
    pub(crate) fn check(message: &[u8]) -> Result<(SocketAddr, usize, usize), Malformed> {
        let mut reader = Reader::new(message);
        if reader.u8()? != INCOMING {
            return Err(Malformed);
        }
        let (from, segment_bytes) = (reader.address()?, usize::from(reader.u16()?));
        if segment_bytes == 0 || reader.is_empty() {
            return Err(Malformed);
        }
        Ok((from, segment_bytes, message.len() - reader.rest().len()))
    }

    /// Parses a relay's message into a batch of datagrams and their source address.
    ///
    /// # Errors
    /// The message is malformed, or has no datagrams.
    pub fn parse(message: Bytes) -> Result<Self, Malformed> {
        let (from, segment_bytes, head) = Self::check(&message)?;
        // The datagrams are decrypted in place. The message has no other owner, so it is not
        // copied.
        let mut bytes = BytesMut::from(message);
        let _ = bytes.split_to(head);
        Ok(Self { from, segment_bytes, bytes })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn proof(mac: bool, chain: bool) -> Proof {
        Proof {
            port: 700,
            public_key: PublicKey([1; 32]),
            signature: Signature([2; 64]),
            mac: mac.then_some((Epoch(3), [4; 32])),
            chain: chain.then(|| vec![5; 700]),
        }
    }

    fn address(text: &str) -> SocketAddr {
        text.parse().expect("address should parse")
    }

    #[test]
    fn relay_messages_round_trip_through_encode_and_parse() {
        for (mac, chain) in [(false, false), (true, false), (false, true), (true, true)] {
            let proof = proof(mac, chain);
            assert_eq!(Proof::parse(&proof.encode()), Ok(proof));
        }
        let mut all = vec![
            FromRelay::Challenge { version: VERSION, nonce: [7; 32] },
            FromRelay::Welcome(address("[fd00::1]:5")),
        ];
        all.extend(Refusal::ALL.map(FromRelay::Refusal));
        for said in all {
            assert_eq!(FromRelay::parse(&said.encode()), Ok(said));
        }
        let to = [address("192.0.2.1:1"), address("[fd00::1]:2")];
        let message = outgoing(&to, 3, b"aaabbbc");
        let run = Outgoing::parse(&message).expect("message should parse");
        assert_eq!(run.to, to);
        assert_eq!(run.datagrams().collect::<Vec<_>>(), [&b"aaa"[..], b"bbb", b"c"]);
        let mut message = incoming(to[1], 3);
        message.extend_from_slice(b"aaab");
        let run = Incoming::parse(message.into()).expect("message should parse");
        assert_eq!((run.from, run.segment_bytes, &run.bytes[..]), (to[1], 3, &b"aaab"[..]));
    }

    #[test]
    fn parsing_truncated_or_corrupt_relay_messages_does_not_panic() {
        let whole = [
            proof(true, true).encode(),
            FromRelay::Welcome(address("192.0.2.1:1")).encode(),
            outgoing(&[address("192.0.2.1:1")], 3, b"aaab"),
        ];
        for message in &whole {
            for length in 0..message.len() {
                let cut = &message[..length];
                assert!(Proof::parse(cut).is_err() && FromRelay::parse(cut).is_err());
            }
            for at in 0..message.len() {
                for byte in [0, 1, 2, 5, 6, 255] {
                    let mut bent = message.to_vec();
                    bent[at] = byte;
                    let _ = (Proof::parse(&bent), FromRelay::parse(&bent), Outgoing::parse(&bent));
                    let _ = Incoming::parse(bent.into());
                }
            }
        }
        assert!(Outgoing::parse(&outgoing(&[], 3, b"a")).is_err(), "it goes nowhere");
        assert!(Outgoing::parse(&outgoing(&[address("192.0.2.1:1")], 0, b"a")).is_err());
        let many = vec![address("192.0.2.1:1"); 65];
        let message = outgoing(&many, 1, b"a");
        assert_eq!(
            Outgoing::parse(&message).expect("message should parse").to.len(),
            DESTINATIONS_MAX
        );
    }
}
