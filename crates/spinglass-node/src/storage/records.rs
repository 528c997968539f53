//! The framing of records in all logs, and the rule by which a log is recovered after a crash.
//!
//! ```text
//! file     a line that names the format, frames, zeros
//! frame    kind u8, length u32, body's CRC-32, header's CRC-32, body, the byte 0a
//! ```
//!
//! Numbers are little-endian. The header's checksum also covers the frame's offset, so a body that
//! itself contains a log is never taken for frames. The kind says whether a frame begins a write.
//! A write begins only once all earlier bytes are durable. A file is created whole, by a rename,
//! and ends with an empty frame that begins a write.
//!
//! **Recovery.** A crash leaves each sector of the last write either whole or zero, and may cut it
//! short. So, as in etcd's log, unreadable bytes are a *torn write* if no write begins after them,
//! and they are cut short or contain a zeroed sector. That write was never acknowledged, and the
//! log ends before it. All other unreadable bytes are *damage*, and reading continues behind them.
//!
//! The history syncs many writes at once, and its records say by themselves what is missing between
//! them. So it reads every [intact](intact) frame.

use std::ops::Range;

/// The kinds of frames. They and `END` are not zero, so a sector in which a frame begins or ends is
/// never all zeros.
const BEGINS_WRITE: u8 = 0xf1;
const CONTINUES_WRITE: u8 = 0xf2;
const END: u8 = b'\n';
const HEADER_BYTES: usize = 13;
/// The bytes of the header that precede its checksum.
const CHECKED_BYTES: usize = 9;
/// The smallest unit that any storage is assumed to write atomically: one cache line of persistent
/// memory.
const SECTOR_BYTES: usize = 64;

/// Appends a record whose body is `parts`, which must not be empty, and shorter than 4 GiB. It is
/// valid once it is [sealed](finish_file) for its place in a file.
pub fn push(out: &mut Vec<u8>, parts: &[&[u8]]) {
    let length: usize = parts.iter().map(|part| part.len()).sum();
    let mut checksum = crc32fast::Hasher::new();
    for part in parts {
        checksum.update(part);
    }
    out.reserve(HEADER_BYTES + length + 1);
    out.push(CONTINUES_WRITE);
    out.extend(u32::try_from(length).expect("a record is shorter than 4 GiB").to_le_bytes());
    out.extend(checksum.finalize().to_le_bytes());
    out.extend([0; HEADER_BYTES - CHECKED_BYTES]);
    for part in parts {
        out.extend_from_slice(part);
    }
    out.push(END);
}

/// Completes a new file, which consists of a first line of `start` bytes and of pushed records.
pub fn finish_file(file: &mut Vec<u8>, start: usize) {
    let end = file.len();
    push(file, &[]);
    let (records, last) = file.split_at_mut(end);
    seal(&mut records[start..], start as u64, CONTINUES_WRITE);
    seal(last, end as u64, BEGINS_WRITE);
}

/// Prepares pushed records for being appended at `offset`, in one write.
pub fn seal_write(records: &mut [u8], offset: u64) {
    seal(records, offset, BEGINS_WRITE);
}

fn seal(mut records: &mut [u8], mut offset: u64, mut kind: u8) {
    while let Some(header) = records.first_chunk_mut::<HEADER_BYTES>() {
        header[0] = kind;
        let checksum = header_checksum(header, offset);
        header[CHECKED_BYTES..].copy_from_slice(&checksum.to_le_bytes());
        let bytes = HEADER_BYTES + number_at(header, 1) as usize + 1;
        records = &mut records[bytes..];
        offset += bytes as u64;
        kind = CONTINUES_WRITE;
    }
}

fn header_checksum(header: &[u8; HEADER_BYTES], offset: u64) -> u32 {
    let mut checksum = crc32fast::Hasher::new();
    checksum.update(&offset.to_le_bytes());
    checksum.update(&header[..CHECKED_BYTES]);
    checksum.finalize()
}

const fn number_at(header: &[u8; HEADER_BYTES], at: usize) -> u32 {
    u32::from_le_bytes([header[at], header[at + 1], header[at + 2], header[at + 3]])
}

/// The readable part of a log.
#[derive(Debug, PartialEq, Eq)]
pub struct Recovered {
    /// The places of the intact records' bodies in the file, in order.
    pub records: Vec<Range<usize>>,
    /// The offset at which the next write belongs.
    pub end: usize,
    /// Whether bytes that had been durable are lost or altered.
    pub is_damaged: bool,
}

/// A frame whose header is intact.
struct Frame {
    begins_write: bool,
    body: Range<usize>,
    checksum: u32,
}

impl Frame {
    fn at(file: &[u8], offset: usize) -> Option<Self> {
        Self::in_part(file, 0, offset)
    }

    /// `file` holds the bytes from `base` on, to which `offset` and the result are relative.
    fn in_part(file: &[u8], base: u64, offset: usize) -> Option<Self> {
        let header = file.get(offset..)?.first_chunk::<HEADER_BYTES>()?;
        let is_intact = matches!(header[0], BEGINS_WRITE | CONTINUES_WRITE)
            && header_checksum(header, base + offset as u64) == number_at(header, CHECKED_BYTES);
        let start = offset + HEADER_BYTES;
        let body = start..start.checked_add(number_at(header, 1) as usize)?;
        let (begins_write, checksum) = (header[0] == BEGINS_WRITE, number_at(header, 5));
        is_intact.then_some(Self { begins_write, body, checksum })
    }

    fn is_whole(&self, file: &[u8]) -> bool {
        file.get(self.body.end) == Some(&END)
            && crc32fast::hash(&file[self.body.clone()]) == self.checksum
    }
}

/// The bytes that a frame adds to its body.
pub const FRAME_BYTES: usize = HEADER_BYTES + 1;

/// The places of all intact records' bodies in the part of a file that begins at `base`.
#[must_use]
pub fn intact(part: &[u8], base: u64) -> Vec<Range<usize>> {
    let (mut records, mut offset) = (Vec::new(), 0);
    while offset < part.len() {
        match Frame::in_part(part, base, offset).filter(|frame| frame.is_whole(part)) {
            Some(Frame { body, .. }) => {
                offset = body.end + 1;
                records.push(body);
            }
            None => offset += 1,
        }
    }
    records
}

/// The intact frames at the start of a part of a log.
#[derive(Debug, Default)]
pub struct Prefix {
    /// The places of their bodies.
    pub records: Vec<Range<usize>>,
    /// The offset after them.
    pub end: usize,
    /// The size of the next frame, if its header is intact and the part ends inside it.
    pub cut_frame_bytes: Option<usize>,
}

/// Reads the part of a log that begins at `base`, up to its first unreadable byte.
#[must_use]
pub fn prefix(part: &[u8], base: u64) -> Prefix {
    let mut prefix = Prefix::default();
    while let Some(frame) = Frame::in_part(part, base, prefix.end) {
        if frame.body.end >= part.len() {
            prefix.cut_frame_bytes = Some(frame.body.len() + FRAME_BYTES);
        }
        if !frame.is_whole(part) {
            break;
        }
        prefix.end = frame.body.end + 1;
        prefix.records.push(frame.body);
    }
    prefix
}

/// Reads the records that follow a file's first line of `start` bytes.
#[must_use]
pub fn read(file: &[u8], start: usize) -> Recovered {
    let file = &file[..file.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1)];
    let mut records = Vec::new();
    let mut unreadable: Vec<Range<usize>> = Vec::new();
    let (mut offset, mut last_write) = (start, None);
    while offset < file.len() {
        let frame = Frame::at(file, offset);
        if frame.as_ref().is_some_and(|frame| frame.begins_write) {
            last_write = Some(offset);
        }
        let next = frame.as_ref().map_or(offset, |frame| frame.body.end).saturating_add(1);
        let next = next.min(file.len());
        match (frame.filter(|frame| frame.is_whole(file)), unreadable.last_mut()) {
            (Some(frame), _) if frame.body.is_empty() => (),
            (Some(frame), _) => records.push(frame.body),
            (None, Some(last)) if last.end == offset => last.end = next,
            (None, _) => unreadable.push(offset..next),
        }
        offset = next;
    }
    // Only a file that was damaged lacks the frame that completed it.
    let is_torn = |bytes: &Range<usize>| {
        last_write.is_some_and(|begin| begin <= bytes.start) && may_be_torn(file, bytes)
    };
    let is_damaged = last_write.is_none() || !unreadable.iter().all(is_torn);
    let torn = unreadable.first().filter(|_| !is_damaged);
    let end = torn.map_or(offset, |bytes| bytes.start);
    records.retain(|body| body.end < end);
    Recovered { records, end, is_damaged }
}

/// Whether a crash can have left these unreadable bytes. The file is without its trailing zeros.
fn may_be_torn(file: &[u8], bytes: &Range<usize>) -> bool {
    let first_sector = bytes.len().min(SECTOR_BYTES - bytes.start % SECTOR_BYTES);
    let (first, others) = file[bytes.clone()].split_at(first_sector);
    let mut sectors = [first].into_iter().chain(others.chunks(SECTOR_BYTES));
    let frame_end =
        Frame::at(file, bytes.start).map_or(bytes.start + HEADER_BYTES, |it| it.body.end);
    frame_end >= file.len() || sectors.any(|sector| sector.iter().all(|byte| *byte == 0))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const LINE: &[u8] = b"a log\n";

    /// Builds a file from the first group of records, and appends each further group in one write.
    /// Also returns where the last write begins.
    fn log(writes: &[Vec<Vec<u8>>]) -> (Vec<u8>, usize) {
        let (mut file, mut last) = (LINE.to_vec(), 0);
        for (number, records) in writes.iter().enumerate() {
            last = file.len();
            for record in records {
                push(&mut file, &[record]);
            }
            match number {
                0 => finish_file(&mut file, last),
                _ => seal_write(&mut file[last..], last as u64),
            }
        }
        (file, last)
    }

    fn bodies(file: &[u8]) -> (Vec<Vec<u8>>, bool) {
        let Recovered { records, is_damaged, .. } = read(file, LINE.len());
        (records.into_iter().map(|body| file[body].to_vec()).collect(), is_damaged)
    }

    fn writes(bytes: impl Strategy<Value = u8>) -> impl Strategy<Value = Vec<Vec<Vec<u8>>>> {
        use proptest::collection::vec;
        vec(vec(vec(bytes, 1..200), 1..4), 2..5)
    }

    proptest! {
        #[test]
        fn a_crash_keeps_all_earlier_writes_and_a_prefix_of_the_last(
            writes in writes(prop_oneof![Just(0), any::<u8>()]),
            lost_sectors: u16,
            cut in 0..700_usize,
        ) {
            let (mut file, last) = log(&writes);
            for (offset, byte) in file.iter_mut().enumerate().skip(last) {
                if lost_sectors >> (offset / SECTOR_BYTES - last / SECTOR_BYTES) & 1 == 1 {
                    *byte = 0;
                }
            }
            file.truncate(last + cut);
            file.extend([0; 100]);
            let (read_back, is_damaged) = bodies(&file);
            let durable = writes[..writes.len() - 1].concat();
            prop_assert!(!is_damaged);
            prop_assert!(read_back.starts_with(&durable));
            prop_assert!(writes.concat().starts_with(&read_back));

            file.truncate(read(&file, LINE.len()).end);
            let end = file.len();
            push(&mut file, &[b"next"]);
            seal_write(&mut file[end..], end as u64);
            prop_assert_eq!(bodies(&file), ([read_back, vec![b"next".into()]].concat(), false));
        }

        #[test]
        fn a_flipped_bit_is_damage_and_costs_one_record(writes in writes(1..=255_u8), bit: usize) {
            let (mut file, _) = log(&writes);
            let offset = LINE.len() + bit / 8 % (file.len() - LINE.len());
            file[offset] ^= 1 << (bit % 8);
            let ((read_back, is_damaged), all) = (bodies(&file), writes.concat());
            prop_assert!(is_damaged);
            prop_assert!(read_back.len() + 1 >= all.len());
            prop_assert!(read_back.iter().all(|record| all.contains(record)));
        }

        #[test]
        fn arbitrary_bytes_are_read_without_a_panic(bytes: Vec<u8>, start in 0..20_usize) {
            prop_assert!(read(&bytes, start).is_damaged);
        }
    }

    #[test]
    fn a_zeroed_sector_before_a_later_write_is_damage() {
        let (mut file, _) = log(&[vec![], vec![vec![7; 300]], vec![vec![8]]]);
        file[128..192].fill(0);
        assert_eq!(bodies(&file), (vec![vec![8]], true));
    }

    #[test]
    fn a_new_file_that_is_cut_short_is_damaged() {
        let (file, _) = log(&[vec![vec![7; 20], vec![8; 20]]]);
        assert_eq!(bodies(&file), (vec![vec![7; 20], vec![8; 20]], false));
        for end in LINE.len()..file.len() - HEADER_BYTES {
            assert!(bodies(&file[..end]).1, "{end}");
        }
    }

    #[test]
    fn a_log_within_a_torn_record_is_not_read() {
        let (inner, _) = log(&[vec![], vec![vec![1; 99]], vec![vec![2; 99]]]);
        let (mut file, last) = log(&[vec![], vec![inner]]);
        file[last..SECTOR_BYTES].fill(0);
        assert_eq!(bodies(&file), (vec![], false));
    }
}
