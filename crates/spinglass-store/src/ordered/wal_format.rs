//! The file format of the write-ahead log (WAL).
//!
//! ```text
//! file     "spinglass-order v1\n", frames
//! frame    length u32, check 8, kind u8, body; numbers are little-endian
//!  0 state    position u64, bytes
//!  1 message  member 16, incarnation u64, number u64, bytes
//!  2 record   a record of the protocol
//! ```
//!
//! `length` counts the kind and the body, and `check` is the start of their hash. Zeros may follow:
//! space preallocated for more frames. A crash may also leave a part of the last write there.

use bytes::{Buf as _, BufMut as _, Bytes, BytesMut};
use spinglass_core::crypto::Domain;
use spinglass_order::{Incarnation, MemberId, MemberIncarnation, Saved};

use super::position::Position;

/// The magic line at the start of a write-ahead log file, which identifies its format and version.
pub(super) const TAG: &[u8] = b"spinglass-order v1\n";
/// The size of a write-ahead log frame's header: a 4-byte length and an 8-byte checksum.
const HEAD_BYTES: usize = 4 + 8;
/// The smallest unit that any storage is assumed to write atomically: one cache line of persistent
/// memory.
const SECTOR_BYTES: usize = 64;

/// A buffer of encoded, checksummed write-ahead log frames.
#[derive(Debug, Default)]
pub(super) struct Frames(BytesMut);

impl Frames {
    /// Appends a frame with a snapshot of the application's state as of `position`.
    pub(super) fn state(&mut self, position: Position, state: &[u8]) {
        self.add(0, &[&position.0.to_le_bytes(), state]);
    }

    /// Appends a frame for a received message.
    pub(super) fn message(&mut self, sender: MemberIncarnation, number: u64, message: &[u8]) {
        let incarnation = sender.incarnation.0.to_le_bytes();
        self.add(1, &[&sender.member.0, &incarnation, &number.to_le_bytes(), message]);
    }

    /// Appends a frame with an encoded record of the consensus protocol.
    pub(super) fn record(&mut self, record: &[u8]) {
        self.add(2, &[record]);
    }

    pub(super) fn append(&mut self, other: &[u8]) {
        self.0.put_slice(other);
    }

    /// Returns the encoded frames and leaves the buffer empty.
    pub(super) fn take(&mut self) -> Bytes {
        self.0.split().freeze()
    }

    fn add(&mut self, kind: u8, parts: &[&[u8]]) {
        let length = 1 + parts.iter().map(|part| part.len()).sum::<usize>();
        self.0.reserve(HEAD_BYTES + length);
        let start = self.0.len();
        // Snapshots are the largest: 256 MiB.
        self.0.put_u32_le(u32::try_from(length).unwrap_or(u32::MAX));
        self.0.put_bytes(0, 8);
        self.0.put_u8(kind);
        parts.iter().for_each(|part| self.0.put_slice(part));
        let frame = self.0.get_mut(start..).unwrap_or_default();
        if let Some((head, content)) = frame.split_at_mut_checked(HEAD_BYTES) {
            let check = check_of(content);
            head.iter_mut().skip(4).zip(check).for_each(|(to, from)| *to = from);
        }
    }
}

fn check_of(content: &[u8]) -> [u8; 8] {
    let hash = spinglass_crypto::hash(Domain::Piece, content).0;
    hash.first_chunk().copied().unwrap_or_default()
}

/// The parsed contents of a write-ahead log file: snapshot, messages and consensus state.
#[derive(Debug)]
pub(super) struct Content {
    /// The application's snapshot and its position in the total order, if the log file has one.
    pub(super) state: Option<(Position, Bytes)>,
    /// The logged messages that follow the snapshot or are not yet ordered, as (sender, sequence
    /// number, payload).
    pub(super) messages: Vec<(MemberIncarnation, u64, Bytes)>,
    /// The consensus protocol's durable state, decoded from the log's records.
    pub(super) saved: Saved,
    /// The length in bytes of the file's valid prefix: the magic line and all complete frames.
    pub(super) intact: u64,
}

impl Content {
    /// The member that wrote the log; `None` if it has not been in a group yet.
    pub(super) fn owner(&self) -> Option<spinglass_core::MemberId> {
        self.saved.incarnation().map(|it| spinglass_core::MemberId(it.member.0))
    }
}

/// The reason why a file cannot be read as a write-ahead log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Unreadable {
    /// The file is not a write-ahead log, or uses a newer format version.
    Foreign,
    /// The log is corrupt: data that had been durably written is lost or altered.
    Damaged,
}

/// Parses a write-ahead log file, tolerating a torn last write. An empty file yields the state of a
/// new member.
pub(super) fn read(file: &Bytes) -> Result<Content, Unreadable> {
    let mut rest = file.clone();
    if !file.is_empty() && !TAG.starts_with(file) {
        let tag = rest.split_to(TAG.len().min(file.len()));
        if tag != TAG {
            // No other file has zeros in place of the tag, or frames behind a wrong one.
            let is_log = tag.iter().all(|byte| *byte == 0) || next(&mut rest).is_some();
            let is_damaged = is_log && !is_of_later_version(file);
            return Err(if is_damaged { Unreadable::Damaged } else { Unreadable::Foreign });
        }
    } else {
        rest.clear();
    }
    let (mut state, mut messages, mut records) = (None, Vec::new(), BytesMut::new());
    while let Some((kind, mut body)) = next(&mut rest) {
        match kind {
            0 => {
                let position = body.try_get_u64_le().map_err(|_| Unreadable::Damaged)?;
                state = Some((Position(position), body));
            }
            1 => messages.push(message(&mut body).ok_or(Unreadable::Damaged)?),
            2 => records.put_slice(&body),
            _ => return Err(Unreadable::Foreign),
        }
    }
    let intact = (file.len() - rest.len()) as u64;
    // Whole records that can't be read are of a later version.
    let saved = spinglass_order::read(&records).ok().filter(|it| it.intact == records.len());
    let saved = saved.ok_or(Unreadable::Foreign)?;
    // Records behind a damaged frame show that it was on disk. Zeros are preallocated space.
    records.put_slice(&rest);
    let is_torn = rest.iter().any(|byte| *byte != 0);
    // A file with a snapshot was renamed into place, so a crash can't have torn its beginning.
    let lacks_start = intact == TAG.len() as u64;
    let is_damaged =
        is_torn && (lacks_start || is_altered(&rest) || spinglass_order::read(&records).is_err());
    if is_damaged || (saved.state().is_some() && state.is_none()) {
        return Err(Unreadable::Damaged);
    }
    Ok(Content { state, messages, saved, intact })
}

/// Whether the invalid frame at the start of `rest` is corruption rather than a torn write: a valid
/// frame follows, and it has no zeroed sector.
fn is_altered(rest: &Bytes) -> bool {
    let Ok(length) = rest.clone().try_get_u32_le() else { return false };
    let Some(frame) = rest.get(..HEAD_BYTES.saturating_add(length as usize)) else { return false };
    length > 0
        && next(&mut rest.slice(frame.len()..)).is_some()
        && frame.split(|byte| *byte != 0).all(|zeros| zeros.len() < SECTOR_BYTES / 2)
}

/// Whether a file's header identifies it as a write-ahead log in a newer format version.
pub(super) fn is_of_later_version(file: &[u8]) -> bool {
    let version = file.strip_prefix(b"spinglass-order v");
    matches!(version, Some([b'2'..=b'9', ..] | [b'1', b'0'..=b'9', ..]))
}

/// Consumes the next log frame from `rest` and returns its kind and body; `None` if it is
/// incomplete or its checksum fails.
fn next(rest: &mut Bytes) -> Option<(u8, Bytes)> {
    let mut frame = rest.clone();
    let length = usize::try_from(frame.try_get_u32_le().ok()?).ok()?;
    let check: [u8; 8] = frame.first_chunk().copied()?;
    frame.advance(check.len());
    if length == 0 || frame.len() < length {
        return None;
    }
    let mut content = frame.split_to(length);
    if check_of(&content) != check {
        return None;
    }
    *rest = frame;
    Some((content.try_get_u8().ok()?, content))
}

fn message(body: &mut Bytes) -> Option<(MemberIncarnation, u64, Bytes)> {
    let member = MemberId(body.first_chunk().copied()?);
    body.advance(member.0.len());
    let incarnation = Incarnation(body.try_get_u64_le().ok()?);
    let number = body.try_get_u64_le().ok()?;
    // A copy, so that a small message does not keep the whole file in memory.
    Some((MemberIncarnation { member, incarnation }, number, Bytes::copy_from_slice(body)))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const SENDER: MemberIncarnation =
        MemberIncarnation { member: MemberId([7; 16]), incarnation: Incarnation(3) };

    fn file(messages: u64) -> Bytes {
        let mut frames = Frames::default();
        frames.append(TAG);
        frames.state(Position(9), b"state");
        for number in 0..messages {
            frames.message(SENDER, number, b"message");
        }
        frames.take()
    }

    #[test]
    fn a_wal_with_a_torn_write_is_read_up_to_its_last_complete_frame() {
        let whole = file(3);
        let content = read(&whole).unwrap();
        assert_eq!(content.state, Some((Position(9), Bytes::from_static(b"state"))));
        let messages: Vec<u64> = content.messages.iter().map(|(_, number, _)| *number).collect();
        assert_eq!((messages, content.intact), (vec![0, 1, 2], whole.len() as u64));
        let last = file(2).len();
        for end in last..whole.len() {
            let content = read(&whole.slice(..end)).unwrap();
            assert_eq!((content.messages.len(), content.intact), (2, last as u64));
        }
        for end in 0..=TAG.len() {
            assert!(read(&whole.slice(..end)).unwrap().state.is_none());
        }
    }

    #[test]
    fn a_flipped_bit_in_the_last_wal_write_is_corruption_but_a_zeroed_sector_is_not() {
        let mut frames = Frames::default();
        frames.append(&file(1));
        (1..3).for_each(|number| frames.message(SENDER, number, &[7; 2048]));
        let mut bytes = frames.take().to_vec();
        bytes[512] ^= 1;
        assert_eq!(read(&bytes.clone().into()).unwrap_err(), Unreadable::Damaged);
        bytes[512..576].fill(0);
        assert_eq!(read(&bytes.into()).unwrap().messages.len(), 1);
    }

    #[test]
    fn a_wal_with_an_unknown_format_tag_is_rejected() {
        for other in ["spinglass-order v2\n", "something else, and longer than the tag", "x"] {
            let read = read(&Bytes::from_static(other.as_bytes()));
            assert_eq!(read.unwrap_err(), Unreadable::Foreign, "{other}");
        }
    }

    #[test]
    fn corruption_at_the_start_of_the_wal_is_reported_as_damage() {
        let whole = file(40);
        let zeroed = [&[0; 512], &whole[512..]].concat();
        let (mut tag, mut state) = (whole.to_vec(), whole.to_vec());
        tag[3] ^= 1;
        state[TAG.len() + HEAD_BYTES + 2] ^= 1;
        for damaged in [zeroed, tag, state] {
            assert_eq!(read(&damaged.into()).unwrap_err(), Unreadable::Damaged);
        }
    }

    proptest! {
        #[test]
        fn decoding_arbitrary_bytes_as_a_wal_does_not_panic(bytes: Vec<u8>) {
            let _ = read(&[TAG, &bytes].concat().into());
        }
    }
}
