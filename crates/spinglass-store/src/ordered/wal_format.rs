//! The file format of the write-ahead log (WAL).
//!
//! ```text
//! file     "spinglass-order v2\n", records in the framing of all logs
//! record   kind u8, body; numbers are little-endian
//!  0 state    position u64, bytes
//!  1 message  member 16, incarnation u64, number u64, bytes
//!  2 record   a record of the protocol
//! ```

use bytes::{Buf as _, Bytes};
use spinglass_node::storage::records;
use spinglass_order::{Incarnation, MemberId, MemberIncarnation, Saved};

use super::position::Position;
use super::wal_v1;

/// The first line of a write-ahead log file, which identifies its format and version.
pub(super) const TAG: &[u8] = b"spinglass-order v2\n";
const STATE: u8 = 0;
const MESSAGE: u8 = 1;
pub(super) const RECORD: u8 = 2;

/// A buffer of frames for a write-ahead log.
#[derive(Debug, Default)]
pub(super) struct Frames(Vec<u8>);

impl Frames {
    /// Begins a new file, which [`into_file`](Self::into_file) completes.
    pub(super) fn new_file() -> Self {
        Self(TAG.into())
    }

    pub(super) fn into_file(mut self) -> Bytes {
        records::finish_file(&mut self.0, TAG.len());
        self.0.into()
    }

    /// Appends a frame with a snapshot of the application's state as of `position`.
    pub(super) fn state(&mut self, position: Position, state: &[u8]) {
        records::push(&mut self.0, &[&[STATE], &position.0.to_le_bytes(), state]);
    }

    /// Appends a frame for a received message.
    pub(super) fn message(&mut self, sender: MemberIncarnation, number: u64, message: &[u8]) {
        let (incarnation, number) = (sender.incarnation.0.to_le_bytes(), number.to_le_bytes());
        records::push(&mut self.0, &[&[MESSAGE], &sender.member.0, &incarnation, &number, message]);
    }

    /// Appends a frame with an encoded record of the consensus protocol.
    pub(super) fn record(&mut self, record: &[u8]) {
        records::push(&mut self.0, &[&[RECORD], record]);
    }

    pub(super) fn append(&mut self, other: &[u8]) {
        self.0.extend_from_slice(other);
    }

    /// Returns the frames and leaves the buffer empty.
    pub(super) fn take(&mut self) -> Bytes {
        std::mem::take(&mut self.0).into()
    }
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
    /// The offset at which the next write belongs.
    pub(super) intact: u64,
    /// The file that must be written before any append, if there is none of this version yet.
    pub(super) replacement: Option<Bytes>,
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
    if file.starts_with(TAG) {
        let recovered = records::read(file, TAG.len());
        if recovered.is_damaged {
            return Err(Unreadable::Damaged);
        }
        let frames: Vec<_> = recovered.records.into_iter().map(|it| file.slice(it)).collect();
        return parse(frames, recovered.end as u64, None);
    }
    let frames = if wal_v1::TAG.starts_with(file) {
        Vec::new()
    } else if file.starts_with(wal_v1::TAG) {
        wal_v1::read(file).ok_or(Unreadable::Damaged)?
    } else {
        let is_damaged = has_damaged_tag(file) && !is_of_later_version(file);
        return Err(if is_damaged { Unreadable::Damaged } else { Unreadable::Foreign });
    };
    let mut replacement = Frames::new_file();
    for frame in &frames {
        records::push(&mut replacement.0, &[frame]);
    }
    let replacement = replacement.into_file();
    parse(frames, replacement.len() as u64, Some(replacement))
}

/// No other file has zeros in place of the tag, or frames behind a wrong one.
fn has_damaged_tag(file: &Bytes) -> bool {
    let (tag, mut rest) =
        (&file[..TAG.len().min(file.len())], file.slice(TAG.len().min(file.len())..));
    tag.iter().all(|byte| *byte == 0)
        || !records::read(file, TAG.len()).records.is_empty()
        || wal_v1::next(&mut rest).is_some()
}

fn parse(
    frames: Vec<Bytes>,
    intact: u64,
    replacement: Option<Bytes>,
) -> Result<Content, Unreadable> {
    let (mut state, mut messages, mut records) = (None, Vec::new(), Vec::new());
    for mut body in frames {
        match body.try_get_u8() {
            Ok(STATE) => {
                let position = body.try_get_u64_le().map_err(|_| Unreadable::Damaged)?;
                state = Some((Position(position), body));
            }
            Ok(MESSAGE) => messages.push(message(&mut body).ok_or(Unreadable::Damaged)?),
            Ok(RECORD) => records.extend_from_slice(&body),
            _ => return Err(Unreadable::Foreign),
        }
    }
    // Whole records that can't be read are of a later version.
    let saved = spinglass_order::read(&records).ok().filter(|it| it.intact == records.len());
    let saved = saved.ok_or(Unreadable::Foreign)?;
    if saved.state().is_some() && state.is_none() {
        return Err(Unreadable::Damaged);
    }
    Ok(Content { state, messages, saved, intact, replacement })
}

/// Whether a file's header identifies it as a write-ahead log in a newer format version.
pub(super) fn is_of_later_version(file: &[u8]) -> bool {
    let version = file.strip_prefix(b"spinglass-order v");
    matches!(version, Some([b'3'..=b'9', ..] | [b'1' | b'2', b'0'..=b'9', ..]))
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
    use spinglass_node::env::fs;
    use spinglass_node::storage::LogFile;

    use super::*;

    const SENDER: MemberIncarnation =
        MemberIncarnation { member: MemberId([7; 16]), incarnation: Incarnation(3) };

    /// A file with a snapshot, to which each message was appended in a write of its own.
    fn file(messages: u64) -> Bytes {
        let folder = tempfile::tempdir().unwrap();
        let mut log = LogFile::new(&folder.path().join("log"), 0, 0);
        let mut frames = Frames::new_file();
        frames.state(Position(9), b"state");
        log.replace(&frames.into_file(), fs::replace).unwrap();
        for number in 0..messages {
            let mut frames = Frames::default();
            frames.message(SENDER, number, &[7; 200]);
            log.append(&mut frames.0).unwrap();
        }
        std::fs::read(log.path()).unwrap().into()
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
        assert!(read(&Bytes::new()).unwrap().state.is_none());
    }

    #[test]
    fn a_flipped_bit_in_the_last_wal_write_is_corruption_but_a_zeroed_sector_is_not() {
        let mut bytes = file(2).to_vec();
        let sector = (bytes.len() - 128) / 64 * 64;
        bytes[sector] ^= 1;
        assert_eq!(read(&bytes.clone().into()).unwrap_err(), Unreadable::Damaged);
        bytes[sector..sector + 64].fill(0);
        assert_eq!(read(&bytes.into()).unwrap().messages.len(), 1);
    }

    #[test]
    fn a_wal_with_an_unknown_format_tag_is_rejected() {
        for other in ["spinglass-order v3\n", "something else, and longer than the tag", "x"] {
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
        state[TAG.len() + 16] ^= 1;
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
