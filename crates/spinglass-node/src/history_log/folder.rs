//! The folder of a durable history, and its recovery at a start. All functions block.
//!
//! A sealed segment is known by its summary alone, so a start reads little. One that a crash has
//! left open is read whole. After a power failure, its streams that were not settled may have lost
//! confirmed messages, and end with a gap of unknown size. A mere crash of the process loses
//! nothing that was written.

use std::io;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use spinglass_core::{MemberId, TopicId};
use std::collections::BTreeSet;

use super::evicted::{Cause, Evicted};
use super::file::SegmentFile;
use super::record::{BOOT, Index, Record, SETTLED, SUMMARY, Source, Span};
use super::segment::{FIRST_LINE, Lane, Segment};
use super::summary::Summary;
use crate::env::fs;
use crate::env::shared_file::{self, SharedFile};
use crate::storage::records;

/// The end of a sealed segment: the length of its last frame, and that frame's last byte.
const TRAILER_BYTES: usize = 5;

#[derive(Debug, Clone)]
pub(super) struct Folder {
    path: PathBuf,
    /// Begins the name of each file. A member with a new identity cannot serve the old one's.
    owner: String,
    boot: Vec<u8>,
}

/// All that earlier processes have left.
#[derive(Debug, Default)]
pub(super) struct Found {
    pub(super) segments: Vec<Segment>,
    pub(super) evicted: Evicted,
    /// The first reason why a part could not be read.
    pub(super) error: Option<io::Error>,
    /// Whether the last process ended while its writes failed.
    pub(super) has_unwritten: bool,
}

impl Folder {
    pub(super) fn new(path: PathBuf, member: MemberId) -> Self {
        let boot = shared_file::boot_id().unwrap_or_default();
        Self { path, owner: const_hex::encode(&member.0[..4]), boot }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    pub(super) fn evicted_path(&self) -> PathBuf {
        self.path.join(format!("{}.evicted", self.owner))
    }

    /// An empty file that exists while writes fail. A full disk still takes that.
    pub(super) fn unwritten_path(&self) -> PathBuf {
        self.path.join(format!("{}.unwritten", self.owner))
    }

    pub(super) fn new_segment(&self, first: Index, lane: Lane) -> Segment {
        let name = match lane {
            Lane::Lossy => "lossy".into(),
            Lane::Quiet => "quiet".into(),
            Lane::Busy(topic) => const_hex::encode(topic.0),
        };
        let path = self.path.join(format!("{}.{first:016x}.{name}", self.owner));
        Segment::new(lane, SegmentFile::Named(path), &self.boot)
    }

    /// Reads all that can be read. The other files stay, for the next start.
    pub(super) fn recover(&self) -> Found {
        let mut found = Found::default();
        match fs::read(&self.evicted_path()) {
            Ok(bytes) => found.evicted = Evicted::parse(&bytes.unwrap_or_default().into()),
            Err(error) => found.error = Some(error),
        }
        let files = shared_file::list(&self.path).unwrap_or_else(|error| {
            found.error = Some(error);
            Vec::new()
        });
        for (path, length) in files {
            found.has_unwritten |= path == self.unwritten_path();
            if let Err(error) = self.recover_file(&path, length, &mut found) {
                found.error.get_or_insert(error);
            }
        }
        found
    }

    fn recover_file(&self, path: &Path, length: u64, found: &mut Found) -> io::Result<()> {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let Some((owner, lane)) = parse_name(&name) else { return Ok(()) };
        if owner == self.owner
            && let Some(segment) = self.open_segment(path, lane, length, &mut found.evicted)?
        {
            found.segments.push(segment);
            return Ok(());
        }
        shared_file::discard(path)
    }

    /// Returns `None` if the file has no record.
    fn open_segment(
        &self,
        path: &Path,
        lane: Lane,
        length: u64,
        evicted: &mut Evicted,
    ) -> io::Result<Option<Segment>> {
        let (file, named) = (SharedFile::open(path)?, SegmentFile::Named(path.into()));
        if let Some(summary) = read_summary(&file, length)? {
            return Ok(Some(Segment::sealed(lane, named, summary, length)));
        }
        let scan = Scan::of(&file.read_at(0, length as usize)?.into());
        if scan.summary.blocks().is_empty() {
            return Ok(None);
        }
        if self.boot.is_empty() || scan.boot != self.boot {
            scan.report_unsettled(evicted);
        }
        let mut segment = Segment::found(lane, named, scan.summary, scan.end);
        segment.seal();
        Ok(Some(segment))
    }
}

/// Splits the name of a segment's file into its owner and its lane.
fn parse_name(name: &str) -> Option<(&str, Lane)> {
    let [owner, first, lane] = name.split('.').collect::<Vec<_>>()[..] else { return None };
    Index::from_str_radix(first, 16).ok()?;
    let lane = match lane {
        "lossy" => Lane::Lossy,
        "quiet" => Lane::Quiet,
        topic => Lane::Busy(TopicId(const_hex::decode_to_array(topic).ok()?)),
    };
    Some((owner, lane))
}

fn read_summary(file: &SharedFile, length: u64) -> io::Result<Option<Summary>> {
    let Some(offset) = length.checked_sub(TRAILER_BYTES as u64) else { return Ok(None) };
    let trailer = file.read_at(offset, TRAILER_BYTES)?;
    let frame_bytes = u32::from_le_bytes([trailer[0], trailer[1], trailer[2], trailer[3]]);
    let Some(offset) = length.checked_sub(frame_bytes.into()) else { return Ok(None) };
    let frame = file.read_at(offset, frame_bytes as usize)?;
    let body = records::intact(&frame, offset).pop().map(|body| &frame[body]);
    let Some([SUMMARY, summary @ .., _, _, _, _]) = body else { return Ok(None) };
    Ok(Summary::parse(summary).ok())
}

/// The content of a segment that was not sealed.
#[derive(Debug, Default)]
pub(super) struct Scan {
    summary: Summary,
    boot: Vec<u8>,
    unsettled: BTreeSet<Source>,
    /// The offset after the last intact frame.
    end: u64,
}

impl Scan {
    pub(super) fn of(file: &Bytes) -> Self {
        let (mut scan, mut is_whole) = (Self::default(), true);
        for body in records::intact(file, 0) {
            let start = (body.start + 1 - records::FRAME_BYTES) as u64;
            is_whole &= start == scan.end.max(FIRST_LINE.len() as u64);
            scan.end = body.end as u64 + 1;
            let body = file.slice(body);
            match (&body[..], Record::parse(&body)) {
                ([BOOT, boot @ ..], _) => scan.boot = boot.into(),
                ([SETTLED], _) if is_whole => scan.unsettled.clear(),
                (_, Ok(Record::Run { index, source, name, run }))
                    if index > scan.summary.last() =>
                {
                    scan.summary.add(source, Span::of(index, name.into(), &run), start..scan.end);
                    scan.unsettled.insert(source);
                }
                _ => (),
            }
        }
        scan
    }

    fn report_unsettled(&self, evicted: &mut Evicted) {
        let index = self.summary.last() + 1;
        for source in &self.unsettled {
            let Some(span) = self.summary.streams().get(source) else { continue };
            let packets = span.packets.end..span.packets.end + 1;
            let (first, last) = (index, index);
            let lost =
                Span { first, last, packets, messages: None, is_open: false, ..span.clone() };
            evicted.add(*source, Cause::POWER_FAILURE, &lost);
        }
        if self.summary.has_other_streams() && !self.unsettled.is_empty() {
            evicted.forget(index);
        }
    }
}

/// Reads bytes as each kind of file, for the fuzzer.
pub fn reencode_file(bytes: &Bytes) {
    Scan::of(bytes).report_unsettled(&mut Evicted::parse(bytes));
    if let Ok(summary) = Summary::parse(bytes) {
        summary.bytes_of(&(summary.first()..summary.last()));
    }
}
