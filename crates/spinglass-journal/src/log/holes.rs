//! Finds the unreadable parts of a log's last segment.
//!
//! One copy cannot always distinguish damage from a write that a power failure has interrupted.
//! So it keeps the frames behind such a part, and the other holders are asked first, as in
//! protocol-aware recovery (Alagappan et al., FAST 2018).

use serde::{Deserialize, Serialize};
use spinglass_node::storage::records;

use super::Lsn;
use super::frame::Frame;

/// An interrupted write leaves whole sectors of zeros, and any sector has such a run.
const BLANK_BYTES: usize = 32;
const HOLES_MAX: usize = 1024;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Hole {
    pub(crate) start: Lsn,
    pub(crate) end: Lsn,
    /// Whether it looks like an interrupted write, and no later frame shows that it was committed.
    pub(crate) may_be_torn: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Scan {
    pub(super) holes: Vec<Hole>,
    /// The end of the last frame whose place is known.
    pub(super) end: Lsn,
    /// Whether damaged frames follow `end`.
    pub(super) has_lost_end: bool,
}

pub(crate) fn scan(bytes: &[u8], start: Lsn) -> Scan {
    let mut scan = Scan { end: start, ..Scan::default() };
    let (mut position, mut commit) = (0, 0);
    let hole = |from: usize, until: usize| Hole {
        start: start + from as u64,
        end: start + until as u64,
        may_be_torn: has_blanks(&bytes[from..until]),
    };
    for body in records::intact(bytes, start) {
        let frame_start = body.start - (records::FRAME_BYTES - 1);
        if frame_start > position {
            if scan.holes.len() == HOLES_MAX {
                scan.has_lost_end = true;
                break;
            }
            scan.holes.push(hole(position, frame_start));
        }
        position = body.end + 1;
        commit = Frame::parse(&bytes[body]).map_or(commit, |frame| frame.commit.max(commit));
    }
    scan.end += position as u64;
    let rest = &bytes[position..];
    if !scan.has_lost_end && rest.len() >= records::FRAME_BYTES {
        // Without its last byte, a frame counts as cut, and so shows its size.
        match records::prefix(&rest[..rest.len() - 1], scan.end).cut_frame_bytes {
            Some(size) if size == rest.len() => {
                scan.holes.push(hole(position, bytes.len()));
                scan.end += size as u64;
            }
            Some(_) => (),
            None => scan.has_lost_end = !has_blanks(rest),
        }
    }
    for hole in &mut scan.holes {
        hole.may_be_torn &= commit <= hole.start;
    }
    scan
}

fn has_blanks(bytes: &[u8]) -> bool {
    let is_blank = |run: &[u8]| run.iter().all(|byte| *byte == 0);
    bytes.first() == Some(&0)
        || bytes.last() == Some(&0)
        || bytes.as_chunks::<BLANK_BYTES>().0.iter().any(|block| is_blank(block))
}
