//! The datagrams of connections, and the frames in their lanes.
//! `docs/internals/connections.md` has the format.

use bytes::Bytes;
use spinglass_core::MemberId;
use spinglass_core::crypto::{Domain, PublicKey, Signature};
use spinglass_core::wire::{Malformed, Put as _, Reader};
use spinglass_crypto::{SESSION_TAG_BYTES, SigningKey};

use super::Priority;
use super::channel::{Packet, SHARED_BITMAP_BYTES};
use crate::env;

const SIGNING_DOMAIN: &[u8] = b"spinglass connection v1";
/// The maximum overhead of a data datagram besides its segment, as long as sequence numbers stay
/// below 2^42.
pub(super) const HEADER_BYTES_MAX: usize =
    1 + 8 + 4 * 6 + 1 + SHARED_BITMAP_BYTES + SESSION_TAG_BYTES;
/// The base value of a data datagram's type byte. Add 2 if the server sent it, and 1 if it has
/// normal priority.
const DATA: u8 = 4;
const TAGGED: u8 = 8;

/// Identifies which end of a connection sent a datagram.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Client,
    Server,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    /// The client asks for a connection.
    Hello,
    /// The server accepts the connection.
    Welcome,
    /// The server does not know the connection.
    Reset,
}

/// A signed datagram that begins or ends a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Handshake {
    pub(super) step: Step,
    /// The connection id, chosen at random by the client.
    pub(super) connection: u64,
    /// The sender's half of the key exchange.
    pub(super) share: [u8; 32],
    key: PublicKey,
    signature: Signature,
}

impl Handshake {
    pub(super) fn new(
        step: Step,
        connection: u64,
        share: [u8; 32],
        recipient: MemberId,
        signer: &SigningKey,
    ) -> Self {
        let (key, signature) = (signer.public_key(), Signature([0; 64]));
        let unsigned = Self { step, connection, share, key, signature };
        Self { signature: env::crypto::sign(signer, &unsigned.text(recipient)), ..unsigned }
    }

    fn text(&self, recipient: MemberId) -> Vec<u8> {
        let (step, connection) = ([self.step as u8], self.connection.to_le_bytes());
        [SIGNING_DOMAIN, &recipient.0, &step, &connection, &self.share].concat()
    }

    pub(super) fn is_valid(&self, sender: MemberId, recipient: MemberId) -> bool {
        spinglass_crypto::hash(Domain::Member, &self.key.0).0 == sender.0
            && env::crypto::verify(&self.key, &self.text(recipient), &self.signature)
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let (step, connection) = ([self.step as u8], self.connection.to_le_bytes());
        [&step[..], &connection, &self.share, &self.key.0, &self.signature.0].concat()
    }
}

/// A data datagram: a packet on one of a connection's two priority streams (lanes).
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Data {
    pub(super) sender: Role,
    pub(super) lane: Priority,
    pub(super) connection: u64,
    pub(super) packet: Packet,
}

impl Data {
    /// Returns the datagram without its tag, and with room for that.
    pub(super) fn encode(&self) -> Vec<u8> {
        let Packet { number, echo, next, received, segment } = &self.packet;
        let bytes = segment.as_ref().map_or(received.len(), |(_, bytes)| bytes.len());
        let mut out = Vec::with_capacity(HEADER_BYTES_MAX + bytes);
        out.put_u8(DATA + 2 * self.sender as u8 + self.lane as u8);
        out.put_u64(self.connection);
        for value in [*number, *echo, *next, received.len() as u64] {
            out.put_varint(value);
        }
        out.put(received);
        if let Some((index, bytes)) = segment {
            out.put_varint(*index);
            out.put(bytes);
        }
        out
    }
}

/// A client's datagram outside the lanes. It is not repeated, and any member can replay it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Tagged {
    pub(super) connection: u64,
    pub(super) payload: Bytes,
}

impl Tagged {
    /// Returns the datagram without its tag, and with room for that.
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(PREFIX_BYTES + self.payload.len() + SESSION_TAG_BYTES);
        out.put_u8(TAGGED);
        out.put_u64(self.connection);
        out.put(&self.payload);
        out
    }
}

/// The bytes at the start of each datagram that name its kind and its connection.
pub(super) const PREFIX_BYTES: usize = 9;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Datagram {
    Handshake(Handshake),
    Data(Data),
    Tagged(Tagged),
}

impl Datagram {
    /// Parses a datagram, without verifying it.
    pub(super) fn parse(bytes: &Bytes) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(bytes);
        let (kind, connection) = (reader.u8()?, reader.u64()?);
        if let Some(&step) = [Step::Hello, Step::Welcome, Step::Reset].get(usize::from(kind)) {
            let (share, key) = (reader.array()?, PublicKey(reader.array()?));
            let signature = Signature(reader.array()?);
            let handshake = Handshake { step, connection, share, key, signature };
            return reader.is_empty().then_some(Self::Handshake(handshake)).ok_or(Malformed);
        }
        let (text, _) = reader.rest().split_last_chunk::<SESSION_TAG_BYTES>().ok_or(Malformed)?;
        if kind == TAGGED {
            return Ok(Self::Tagged(Tagged { connection, payload: bytes.slice_ref(text) }));
        }
        let bits = kind.checked_sub(DATA).filter(|bits| *bits < 4).ok_or(Malformed)?;
        let sender = if bits & 2 == 0 { Role::Client } else { Role::Server };
        let lane = if bits & 1 == 0 { Priority::High } else { Priority::Normal };
        let reader = &mut Reader::new(text);
        let (number, echo, next) = (reader.varint()?, reader.varint()?, reader.varint()?);
        let length = usize::try_from(reader.varint()?).map_err(|_| Malformed)?;
        let received = reader.bytes(length)?.to_vec();
        let segment = match reader.is_empty() {
            true => None,
            false => Some((reader.varint()?, bytes.slice_ref(reader.rest()))),
        };
        let packet = Packet { number, echo, next, received, segment };
        Ok(Self::Data(Data { sender, lane, connection, packet }))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// A non-final chunk of a request or response. An empty one signals that a response is queued
    /// for sending.
    Part,
    /// The last part of a request or an answer.
    Last,
    /// The client has cancelled the call, or the server has refused it.
    Abort,
}

/// A chunk of a call's request or response, or an abort notice, as carried on a connection's
/// stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Frame {
    pub(super) kind: Kind,
    pub(super) call: u64,
    pub(super) bytes: Bytes,
}

impl Frame {
    /// Encodes the frame as a separate header and payload, so that the payload is not copied.
    pub(super) fn encode(self) -> (Vec<u8>, Bytes) {
        let mut head = vec![self.kind as u8];
        head.put_varint(self.call);
        (head, self.bytes)
    }

    pub(super) fn parse(bytes: &Bytes) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(bytes);
        let kinds = [Kind::Part, Kind::Last, Kind::Abort];
        let kind = *kinds.get(usize::from(reader.u8()?)).ok_or(Malformed)?;
        Ok(Self { kind, call: reader.varint()?, bytes: bytes.slice_ref(reader.rest()) })
    }
}

/// Parses bytes as a datagram and as a frame, and encodes what is valid again, for the fuzzer.
pub fn reencode(bytes: &Bytes) -> impl Iterator<Item = Vec<u8>> {
    let tag = || &bytes[bytes.len() - SESSION_TAG_BYTES..];
    let datagram = Datagram::parse(bytes).map(|datagram| match datagram {
        Datagram::Handshake(handshake) => handshake.encode(),
        Datagram::Data(data) => [&data.encode(), tag()].concat(),
        Datagram::Tagged(tagged) => [&tagged.encode(), tag()].concat(),
    });
    let frame = Frame::parse(bytes).map(Frame::encode);
    datagram.into_iter().chain(frame.map(|(head, bytes)| [&head[..], &bytes].concat()))
}
