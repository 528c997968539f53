//! Control messages of an ordered group: protocol messages, and requests and responses for missing
//! payloads, snapshots and reads.
//!
//! ```text
//! control  kind u8, body; numbers are little-endian
//! 0 message   a message of the protocol, as `spinglass_order::codec` has it
//! 1 vote      key and signature 96, the message
//! 2 lacks     sender 16, incarnation u64, from u64, until u64
//! 3 payload   sender 16, incarnation u64, number u64, bytes
//! 4 end       as lacks: the sender has sent all that it has of these
//! 5 wants     state 16
//! 6 state     state 16, from u64, bytes
//! 7 read      round u64
//! 8 status    round u64, the sender's `ReadStatus`
//! 9 credit    state 16, until u64, and to resume: from u64
//! 10 wait     as lacks, then milliseconds u32: a large response is on its way
//! 11 confirm  from u64, until u64, expiry u64
//! ```
//!
//! `lacks` and `wants` are also the requests of calls, whose answers replace 4, 6, 9 and 10.

use bytes::{Buf, BufMut, Bytes, BytesMut};
use spinglass_core::crypto::{Domain, PublicKey, Signature as Signed};
use spinglass_crypto::SigningKey;
use spinglass_order::message::{Body, Message};
use spinglass_order::{
    Incarnation, MemberId, MemberIncarnation, Packets, ReadStatus, SIGNATURE_BYTES, Signature,
    codec,
};

use super::over_topics::Credit;

/// A control message within an ordered group: consensus traffic, or a request or response for
/// payloads, snapshots or reads.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ControlMessage {
    /// A protocol message, with its sender's incarnation. Only a vote has a signature.
    Protocol(MemberIncarnation, Message, Signature),
    /// Requests a range of missing message payloads that the given member incarnation published.
    Lacks(MemberIncarnation, Packets),
    /// One of the payloads that `Lacks` requested.
    Payload(MemberIncarnation, u64, Bytes),
    /// The sender has sent all of the requested payloads that it has.
    End(MemberIncarnation, Packets),
    /// Requests the snapshot with this 16-byte id.
    Wants([u8; 16]),
    /// A snapshot chunk, at this offset.
    State([u8; 16], u64, Bytes),
    /// Asks a voting replica (keeper) for its log status, for the numbered round of linearizable
    /// reads.
    ReadRequest(u64),
    /// A voting replica's reply to `ReadRequest`: the round number and its log status.
    ReadResponse(u64, ReadStatus),
    /// Flow-control credit from a snapshot's receiver, which allows more chunks to be sent.
    Credit(Credit),
    /// Announces that the requested messages (sender and range) will follow, and how many
    /// milliseconds that may take, so that the requester does not retry.
    Wait(MemberIncarnation, Packets, u32),
    /// Confirms that the callers of these messages of the sender still wait, and those of
    /// earlier ones do not. It expires at the given time of the leader's clock.
    Confirm(Packets, u64),
}

impl ControlMessage {
    /// Wraps an outgoing consensus message, and signs it if it is a vote.
    pub(super) fn of(
        topic: [u8; 8],
        from: MemberIncarnation,
        message: Message,
        signer: &SigningKey,
    ) -> Self {
        let mut signature = Signature::default();
        if matches!(message.body, Body::Grant(_)) {
            let signed = spinglass_node::env::crypto::sign(
                signer,
                &codec::signed_text(topic, from, &message),
            );
            let parts = signer.public_key().0.into_iter().chain(signed.0);
            for (to, from) in signature.0.iter_mut().zip(parts) {
                *to = from;
            }
        }
        Self::Protocol(from, message, signature)
    }

    pub(crate) fn encode(&self) -> Bytes {
        let mut bytes = BytesMut::new();
        match self {
            Self::Protocol(from, message, signature) => {
                let is_vote = matches!(message.body, Body::Grant(_));
                bytes.put_u8(is_vote.into());
                if is_vote {
                    bytes.put_slice(&signature.0);
                }
                bytes.put_slice(&codec::encode(*from, message));
            }
            Self::Lacks(sender, packets) => put_packets(&mut bytes, 2, *sender, *packets),
            Self::Payload(sender, number, payload) => {
                put_sender(&mut bytes, 3, *sender);
                bytes.put_u64_le(*number);
                bytes.put_slice(payload);
            }
            Self::End(sender, packets) => put_packets(&mut bytes, 4, *sender, *packets),
            Self::Wait(sender, packets, ms) => {
                put_packets(&mut bytes, 10, *sender, *packets);
                bytes.put_u32_le(*ms);
            }
            Self::Confirm(packets, expiry) => {
                bytes.put_u8(11);
                for it in [packets.from, packets.until, *expiry].iter() {
                    bytes.put_u64_le(*it);
                }
            }
            Self::Wants(state) => {
                bytes.put_u8(5);
                bytes.put_slice(state);
            }
            Self::State(state, from, part) => {
                bytes.put_u8(6);
                bytes.put_slice(state);
                bytes.put_u64_le(*from);
                bytes.put_slice(part);
            }
            Self::Credit(Credit { root, until, resume }) => {
                bytes.put_u8(9);
                bytes.put_slice(root);
                bytes.put_u64_le(*until);
                if let Some(from) = resume {
                    bytes.put_u64_le(*from);
                }
            }
            Self::ReadRequest(round) => {
                bytes.put_u8(7);
                bytes.put_u64_le(*round);
            }
            Self::ReadResponse(round, status) => {
                bytes.put_u8(8);
                bytes.put_u64_le(*round);
                bytes.put_slice(&status.encode());
            }
        }
        bytes.freeze()
    }

    /// Reads a member's control message, and verifies all votes in it. `None` if it is not valid.
    pub(crate) fn read(topic: [u8; 8], from: MemberId, mut bytes: Bytes) -> Option<Self> {
        let kind = bytes.try_get_u8().ok()?;
        let control = match kind {
            0 | 1 => {
                let mut signature = Signature::default();
                if kind == 1 {
                    signature = Signature(take::<SIGNATURE_BYTES>(&mut bytes)?);
                }
                let (author, message) = codec::parse(from, &bytes).ok()?;
                let is_vote = matches!(message.body, Body::Grant(_));
                let is_signed = || {
                    let text = codec::signed_text(topic, author, &message);
                    verify(author, &text, &signature)
                };
                let mut votes = codec::votes(topic, &message).into_iter();
                let are_signed = votes.all(|vote| verify(vote.by, &vote.text, &vote.signature));
                if is_vote != (kind == 1) || (is_vote && !is_signed()) || !are_signed {
                    return None;
                }
                return Some(Self::Protocol(author, message, signature));
            }
            2 => Self::Lacks(take_sender(&mut bytes)?, take_packets(&mut bytes)?),
            3 => {
                let (sender, number) = (take_sender(&mut bytes)?, bytes.try_get_u64_le().ok()?);
                return Some(Self::Payload(sender, number, bytes));
            }
            4 => Self::End(take_sender(&mut bytes)?, take_packets(&mut bytes)?),
            5 => Self::Wants(take(&mut bytes)?),
            6 => {
                let (state, from) = (take(&mut bytes)?, bytes.try_get_u64_le().ok()?);
                return Some(Self::State(state, from, bytes));
            }
            7 => Self::ReadRequest(bytes.try_get_u64_le().ok()?),
            8 => {
                let round = bytes.try_get_u64_le().ok()?;
                return Some(Self::ReadResponse(round, ReadStatus::parse(&bytes).ok()?));
            }
            9 => Self::Credit(Credit {
                root: take(&mut bytes)?,
                until: bytes.try_get_u64_le().ok()?,
                resume: bytes.try_get_u64_le().ok(),
            }),
            10 => Self::Wait(
                take_sender(&mut bytes)?,
                take_packets(&mut bytes)?,
                bytes.try_get_u32_le().ok()?,
            ),
            11 => Self::Confirm(take_packets(&mut bytes)?, bytes.try_get_u64_le().ok()?),
            _ => return None,
        };
        bytes.is_empty().then_some(control)
    }
}

/// Whether `signature` holds the public key of `signer`, and that key's valid signature over
/// `text`.
fn verify(signer: MemberIncarnation, text: &[u8], signature: &Signature) -> bool {
    let Some((key, signed)) = signature.0.split_first_chunk::<32>() else { return false };
    let Ok(signed) = signed.try_into() else { return false };
    let key = PublicKey(*key);
    let id = spinglass_crypto::hash(Domain::Member, &key.0);
    id.0 == signer.member.0 && spinglass_node::env::crypto::verify(&key, text, &Signed(signed))
}

fn put_sender(bytes: &mut BytesMut, kind: u8, sender: MemberIncarnation) {
    bytes.put_u8(kind);
    bytes.put_slice(&sender.member.0);
    bytes.put_u64_le(sender.incarnation.0);
}

fn put_packets(bytes: &mut BytesMut, kind: u8, sender: MemberIncarnation, packets: Packets) {
    put_sender(bytes, kind, sender);
    bytes.put_u64_le(packets.from);
    bytes.put_u64_le(packets.until);
}

fn take<const N: usize>(bytes: &mut Bytes) -> Option<[u8; N]> {
    let taken = bytes.first_chunk::<N>().copied()?;
    bytes.advance(N);
    Some(taken)
}

fn take_sender(bytes: &mut Bytes) -> Option<MemberIncarnation> {
    let (member, incarnation) = (MemberId(take(bytes)?), bytes.try_get_u64_le().ok()?);
    Some(MemberIncarnation { member, incarnation: Incarnation(incarnation) })
}

fn take_packets(bytes: &mut Bytes) -> Option<Packets> {
    let (from, until) = (bytes.try_get_u64_le().ok()?, bytes.try_get_u64_le().ok()?);
    let packets = Packets { from, until };
    (!packets.is_empty()).then_some(packets)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use spinglass_order::message::{Intent, Vote};
    use spinglass_order::{Generation, Term};

    use super::*;

    const TOPIC: [u8; 8] = *b"in order";

    fn member(byte: u8) -> MemberIncarnation {
        MemberIncarnation { member: MemberId([byte; 16]), incarnation: Incarnation(byte.into()) }
    }

    proptest! {
        #[test]
        fn control_messages_round_trip(byte: u8, from in 0..9_u64, bytes: Vec<u8>) {
            let (packets, bytes) = (Packets { from, until: 9 }, Bytes::from(bytes));
            let status = ReadStatus::parse(&[0, 7, 1, 3, byte % 4]).unwrap();
            let controls = [
                ControlMessage::Lacks(member(byte), packets),
                ControlMessage::Payload(member(byte), from, bytes.clone()),
                ControlMessage::End(member(byte), packets),
                ControlMessage::Wants([byte; 16]),
                ControlMessage::State([byte; 16], from, bytes),
                ControlMessage::ReadRequest(from),
                ControlMessage::ReadResponse(from, status),
            ];
            for control in controls {
                let read = ControlMessage::read(TOPIC, MemberId([1; 16]), control.encode());
                prop_assert_eq!(read, Some(control));
            }
        }

        #[test]
        fn decoding_arbitrary_bytes_as_a_control_message_does_not_panic(bytes: Vec<u8>) {
            let read = ControlMessage::read(TOPIC, MemberId([1; 16]), bytes.clone().into());
            if let Some(control) = read {
                prop_assert_eq!(control.encode(), bytes);
            }
        }
    }

    #[test]
    fn a_vote_is_rejected_without_a_valid_signature_of_its_sender() {
        let signer = SigningKey::from_seed([1; 32]);
        let id = spinglass_crypto::hash(Domain::Member, &signer.public_key().0);
        let from = MemberIncarnation { member: MemberId(id.0), incarnation: Incarnation(3) };
        let vote = Vote { epoch: Term(2), view: 1, claimer: member(2), intent: Intent::Lead };
        let message = Message { generation: Generation::default(), body: Body::Grant(vote) };
        let control = ControlMessage::of(TOPIC, from, message, &signer);
        let bytes = control.encode();
        assert_eq!(ControlMessage::read(TOPIC, from.member, bytes.clone()), Some(control));
        assert_eq!(ControlMessage::read(*b"another!", from.member, bytes.clone()), None);
        assert_eq!(ControlMessage::read(TOPIC, MemberId([9; 16]), bytes.clone()), None);
        let mut bent = bytes.to_vec();
        bent[40] ^= 1;
        assert_eq!(ControlMessage::read(TOPIC, from.member, bent.into()), None);
    }
}
