//! Reads the frames of a write-ahead log of version 1.
//!
//! ```text
//! frame    length u32, check 8, kind u8, body
//! ```
//!
//! `length` counts the kind and the body, and `check` is the start of their hash. Zeros may follow,
//! or a part of the last write.

use bytes::{Buf as _, Bytes};
use spinglass_core::crypto::Domain;

pub(super) const TAG: &[u8] = b"spinglass-order v1\n";
/// The size of a write-ahead log frame's header: a 4-byte length and an 8-byte checksum.
const HEAD_BYTES: usize = 4 + 8;
/// The smallest unit that any storage is assumed to write atomically: one cache line of persistent
/// memory.
const SECTOR_BYTES: usize = 64;

/// Returns the intact frames of a file, each as its kind and body; `None` if it is damaged.
pub(super) fn read(file: &Bytes) -> Option<Vec<Bytes>> {
    let (mut rest, mut frames, mut records) = (file.slice(TAG.len()..), Vec::new(), Vec::new());
    while let Some(frame) = next(&mut rest) {
        records.extend_from_slice(frame.strip_prefix(&[super::wal_format::RECORD]).unwrap_or(&[]));
        frames.push(frame);
    }
    if rest.iter().all(|byte| *byte == 0) {
        return Some(frames);
    }
    // Records behind a damaged frame show that it was on disk.
    records.extend_from_slice(&rest);
    // A file with a snapshot was renamed into place, so a crash can't have torn its beginning.
    let is_damaged =
        frames.is_empty() || is_altered(&rest) || spinglass_order::read(&records).is_err();
    (!is_damaged).then_some(frames)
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

/// Consumes the next log frame from `rest` and returns its kind and body; `None` if it is
/// incomplete or its checksum fails.
pub(super) fn next(rest: &mut Bytes) -> Option<Bytes> {
    let mut frame = rest.clone();
    let length = usize::try_from(frame.try_get_u32_le().ok()?).ok()?;
    let check: [u8; 8] = frame.first_chunk().copied()?;
    frame.advance(check.len());
    if length == 0 || frame.len() < length {
        return None;
    }
    let content = frame.split_to(length);
    if check_of(&content) != check {
        return None;
    }
    *rest = frame;
    Some(content)
}

fn check_of(content: &[u8]) -> [u8; 8] {
    let hash = spinglass_crypto::hash(Domain::Piece, content).0;
    hash.first_chunk().copied().unwrap_or_default()
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// Builds a file as the releases with version 1 wrote it.
    pub(in crate::ordered) fn file(frames: &[&[u8]]) -> Vec<u8> {
        let mut file = TAG.to_vec();
        for frame in frames {
            file.extend((frame.len() as u32).to_le_bytes());
            file.extend(check_of(frame));
            file.extend(*frame);
        }
        file
    }

    #[test]
    fn a_torn_write_ends_the_log_and_a_flipped_bit_is_damage() {
        let mut bytes = file(&[&[1; 50], &[1; 2048], &[1; 2048]]);
        let count = |bytes: &[u8]| read(&Bytes::copy_from_slice(bytes)).map(|frames| frames.len());
        assert_eq!(
            [count(&bytes), count(&bytes[..3000]), count(&bytes[..30])],
            [Some(3), Some(2), None]
        );
        bytes[512] ^= 1;
        assert_eq!(count(&bytes), None);
        bytes[512..576].fill(0);
        assert_eq!(count(&bytes), Some(1));
    }
}
