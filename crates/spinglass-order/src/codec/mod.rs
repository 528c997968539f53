//! Messages as bytes, and the texts that are signed.
//!
//! Every message has one encoding, and what [`parse`] accepts encodes back to the same bytes. No
//! list is longer than its bound, and none is allocated by an unchecked length.
//!
//! ```text
//! message     the sender's incarnation varint, kind u8, generation, body
//! generation  number varint, founder if the number is not 0
//! member      id 16, incarnation varint
//! reach       term varint, index varint
//!
//!  0 join     founders u8, place varint, next packet varint, witness u8, attempt varint,
//!             incarnation varint
//!  1 leave
//!  2 append   term varint, committed varint, slice
//!  3 offer    index varint, root 16, bytes varint
//!  4 held     term varint, attempt varint, index varint, committed varint
//!  5 request  term varint, view varint, reach, intent u8
//!  6 vote     term varint, view varint, candidate, intent u8
//!  7 want     index varint
//!  8 segment  committed varint, slice
//!  9 gone
//! 10 welcome  reach, generation, view varint, its index varint, term varint, its sequencer,
//!             next member index varint, members, count varint, (former member, attempt varint) …,
//!             count varint, outgoing keeper …
//! 11 need state
//! 12 left out
//! 13 resume   incarnation varint, next packet varint
//! 14 follow
//! 15 follow   with a state, as of this index or a later one: varint
//!
//! slice       reach, count varint, entry …
//! entry       kind u8, plus 80 if its term is later than that of the entry before: then the
//!             difference varint follows; body
//!  0 opened   generation, view varint, intent u8, candidate, count varint,
//!             (voter, key and signature 96) …
//!  1 run      member index varint, packet varint
//!  2 skip     member index varint, packet varint
//!  3 view     founds u8, joined, left, keepers, provider varint (0: none; else its index plus 1)
//!  4 resumed  member index varint, incarnation varint, next packet varint
//! joined      count varint, (member, place varint, next packet varint, witness u8, attempt varint,
//!             incarnation varint) …
//! indexes     count varint, member index varint …
//! members     count varint, by rising member index: (member index varint, member, place varint,
//!             keeper u8, next packet varint, witness u8, attempt varint, incarnation varint) …
//! ```
//!
//! All messages travel in the multicast's packets, which are signed. Votes are shown to others
//! later, so a vote is also signed over [`signed_text`], and the host verifies each one of a
//! message's [`votes`].

mod bytes;
mod entries;
mod messages;
mod read_status;
pub(crate) mod records;

use alloc::vec::Vec;

use self::bytes::{Reader, Wire, put_varint};
use crate::entry::{Entry, Kind};
use crate::ids::{Incarnation, MemberId, MemberIncarnation, Signature};
use crate::message::{Body, Message, Vote};

pub use self::bytes::Malformed;

/// The greatest number of a term and of an index. A group that commits a million entries a second
/// reaches it after nine years.
pub const NUMBER_MAX: u64 = (1 << 48) - 1;

/// The domain separation prefix of signed votes, so that no other signature by a member can pass
/// for one.
const LABEL: &[u8] = b"spinglass order v1";

/// Encodes `message` for the wire, prefixed with the incarnation of its sender.
#[must_use]
pub fn encode(from: MemberIncarnation, message: &Message) -> Vec<u8> {
    let mut bytes = Vec::new();
    put_varint(&mut bytes, from.incarnation.0);
    message.put(&mut bytes);
    bytes
}

/// Decodes a message from `member`, and the incarnation that it was sent as. A restarted member
/// that resumes from its log sends as its former incarnation.
///
/// # Errors
/// The bytes are not a message's encoding.
pub fn parse(member: MemberId, bytes: &[u8]) -> Result<(MemberIncarnation, Message), Malformed> {
    let mut reader = Reader::new(bytes);
    let incarnation = Incarnation(reader.varint(u64::MAX)?);
    let message = Message::take(&mut reader)?;
    reader.finish()?;
    Ok((MemberIncarnation { member, incarnation }, message))
}

/// The text that a member signs to cast a vote.
///
/// It names the topic and the sender's incarnation, and the message names its generation and view:
/// a signature is worth nothing in another group, incarnation, generation or view.
#[must_use]
pub fn signed_text(topic: [u8; 8], from: MemberIncarnation, message: &Message) -> Vec<u8> {
    let mut text = LABEL.to_vec();
    text.extend_from_slice(&topic);
    from.put(&mut text);
    message.put(&mut text);
    text
}

/// A vote from an election certificate, in the form needed to verify its signature.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignedVote {
    /// The voter, whose key must have produced `signature`.
    pub by: MemberIncarnation,
    /// The bytes that the signature must cover, as built by `signed_text`.
    pub text: Vec<u8>,
    /// The voter's signature.
    pub signature: Signature,
}

/// Extracts the votes from a message's election certificates. The caller must verify all their
/// signatures before passing the message to the protocol.
#[must_use]
pub fn votes(topic: [u8; 8], message: &Message) -> Vec<SignedVote> {
    let slice = match &message.body {
        Body::Append(append) => &append.slice,
        Body::Segment(segment) => &segment.slice,
        _ => return Vec::new(),
    };
    slice.entries.iter().flat_map(|entry| votes_of(topic, entry)).collect()
}

fn votes_of(topic: [u8; 8], entry: &Entry) -> Vec<SignedVote> {
    let Kind::Opened(certificate) = &entry.kind else { return Vec::new() };
    let (term, view, candidate, intent) =
        (entry.epoch, certificate.view, certificate.claimer, certificate.intent);
    let body = Body::Grant(Vote { epoch: term, view, claimer: candidate, intent });
    let vote = Message { generation: certificate.generation, body };
    let signed = |(by, signature): &(MemberIncarnation, Signature)| SignedVote {
        by: *by,
        text: signed_text(topic, *by, &vote),
        signature: *signature,
    };
    certificate.grants.iter().map(signed).collect()
}
