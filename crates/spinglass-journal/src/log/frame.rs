//! The frames of a journal's log, in the framing of all logs.

use spinglass_node::storage::records;

use super::Lsn;
use crate::error::Malformed;

/// The bytes that a frame adds to its content.
pub(crate) const OVERHEAD_BYTES: usize = records::FRAME_BYTES + 1 + 8;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// The state before a segment, of which it is the first frame.
    Checkpoint = 1,
    Batch = 2,
    Change = 3,
    /// A batch that comes from an export.
    Import = 4,
    /// Fills the place of frames that no holder could read.
    Lost = 5,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Frame<'a> {
    pub(crate) kind: Kind,
    /// The log was committed up to here when this frame was made.
    pub(crate) commit: Lsn,
    pub(crate) content: &'a [u8],
}

impl<'a> Frame<'a> {
    pub(crate) fn parse(body: &'a [u8]) -> Result<Self, Malformed> {
        const KINDS: [Kind; 5] =
            [Kind::Checkpoint, Kind::Batch, Kind::Change, Kind::Import, Kind::Lost];
        let (kind, rest) = body.split_first().ok_or(Malformed)?;
        let kind = KINDS.into_iter().find(|known| *known as u8 == *kind).ok_or(Malformed)?;
        let (commit, content) = rest.split_first_chunk().ok_or(Malformed)?;
        Ok(Self { kind, commit: Lsn::from_le_bytes(*commit), content })
    }

    /// The bytes of this frame at its place in the log.
    pub(crate) fn encode(&self, lsn: Lsn) -> Vec<u8> {
        let mut bytes = Vec::new();
        records::push(&mut bytes, &[&[self.kind as u8], &self.commit.to_le_bytes(), self.content]);
        records::seal_write(&mut bytes, lsn);
        bytes
    }

    pub(crate) const fn has_entries(&self) -> bool {
        matches!(self.kind, Kind::Batch | Kind::Import)
    }
}

/// The frames with which a part of a log begins, each with its place.
pub(crate) fn frames(part: &[u8], mut lsn: Lsn) -> Result<Vec<(Lsn, Frame<'_>)>, Malformed> {
    let mut frames = Vec::new();
    for body in records::prefix(part, lsn).records {
        let frame = Frame::parse(&part[body])?;
        frames.push((lsn, frame));
        lsn += (frame.content.len() + OVERHEAD_BYTES) as u64;
    }
    Ok(frames)
}
