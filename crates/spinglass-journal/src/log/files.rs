//! The files in the folder `state.journals`. All functions block.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use spinglass_node::env::fs;
use spinglass_node::env::shared_file::{self, SharedFile};
use spinglass_node::storage::records;

use super::Lsn;
use crate::entry::Offset;
use crate::error::put;

const FORMAT: &[u8] = b"spinglass journal ";
/// The first line of every file.
pub(super) const FIRST_LINE: &[u8] = b"spinglass journal 1\n";
/// The file with the journals that this member's clients have used.
pub(crate) const KNOWN: &str = "known";

/// A part of a log that one leader has written. Its file's name has all these fields.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Segment {
    pub(crate) start: Lsn,
    pub(crate) epoch: u64,
    pub(crate) first_offset: Offset,
    pub(crate) unix_ms: u64,
}

/// The files of one journal.
#[derive(Debug, Clone)]
pub(crate) struct Files {
    folder: PathBuf,
    id: u64,
}

impl Files {
    pub(crate) fn new(folder: &Path, id: u64) -> Self {
        Self { folder: folder.into(), id }
    }

    pub(crate) fn free_bytes(&self) -> io::Result<u64> {
        shared_file::free_bytes(&self.folder)
    }

    pub(super) fn meta(&self) -> PathBuf {
        self.folder.join(format!("{:016x}.meta", self.id))
    }

    pub(super) fn path(&self, segment: &Segment) -> PathBuf {
        let Segment { start, epoch, first_offset, unix_ms } = segment;
        let id = self.id;
        self.folder.join(format!("{id:016x}-{start:016x}-{epoch:x}-{first_offset:x}-{unix_ms:x}"))
    }

    /// The intact frames with which a range begins, up to about `limit` bytes.
    pub(crate) fn read(
        &self,
        segment: &Segment,
        range: std::ops::Range<Lsn>,
        limit: usize,
    ) -> io::Result<Vec<u8>> {
        let (lsn, most) = (range.start, (range.end - range.start) as usize);
        let mut bytes = self.read_raw(segment, lsn, most.min(limit))?;
        let mut prefix = records::prefix(&bytes, lsn);
        if let Some(length) = prefix.cut_frame_bytes.filter(|it| prefix.end == 0 && *it <= most) {
            bytes = self.read_raw(segment, lsn, length)?;
            prefix = records::prefix(&bytes, lsn);
        }
        bytes.truncate(prefix.end);
        Ok(bytes)
    }

    /// A file that is gone reads like one that is damaged.
    pub(crate) fn read_raw(
        &self,
        segment: &Segment,
        lsn: Lsn,
        length: usize,
    ) -> io::Result<Vec<u8>> {
        match SharedFile::open(&self.path(segment)) {
            Ok(file) => file.read_at(place(segment, lsn), length),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(vec![0; length]),
            Err(error) => Err(error),
        }
    }

    /// Writes and syncs bytes.
    pub(super) fn write(&self, segment: &Segment, lsn: Lsn, bytes: &[u8]) -> io::Result<()> {
        let path = self.path(segment);
        let file = SharedFile::create(&path)?;
        if lsn == segment.start {
            file.write_at(0, FIRST_LINE)?;
        }
        file.write_at(place(segment, lsn), bytes)?;
        file.sync()?;
        if lsn == segment.start {
            shared_file::sync_folder_of(&path)?;
        }
        Ok(())
    }

    /// Ends a segment at `lsn`, durably.
    pub(super) fn truncate(&self, segment: &Segment, lsn: Lsn) -> io::Result<()> {
        let file = SharedFile::create(&self.path(segment))?;
        file.set_len(place(segment, lsn))?;
        file.sync()
    }
}

fn place(segment: &Segment, lsn: Lsn) -> u64 {
    FIRST_LINE.len() as u64 + (lsn - segment.start)
}

/// The files that a folder has of one journal.
#[derive(Debug, Default)]
pub(crate) struct Found {
    pub(crate) has_meta: bool,
    /// Each with the end that its file's size implies.
    pub(super) segments: Vec<(Segment, Lsn)>,
}

/// The journals of a folder, by their ids.
pub(crate) fn list(folder: &Path) -> io::Result<std::collections::BTreeMap<u64, Found>> {
    let mut journals = std::collections::BTreeMap::<u64, Found>::new();
    for (path, bytes) in shared_file::list(folder)? {
        let Some(name) = path.file_name().and_then(|name| name.to_str()) else { continue };
        let numbers = name.strip_suffix(".meta").unwrap_or(name).split('-');
        let numbers: Result<Vec<u64>, _> = numbers.map(|it| u64::from_str_radix(it, 16)).collect();
        match numbers.unwrap_or_default()[..] {
            [id] => journals.entry(id).or_default().has_meta = true,
            [id, start, epoch, first_offset, unix_ms] => {
                let end = start.saturating_add(bytes.saturating_sub(FIRST_LINE.len() as u64));
                let segment = Segment { start, epoch, first_offset, unix_ms };
                journals.entry(id).or_default().segments.push((segment, end));
            }
            _ => (),
        }
    }
    Ok(journals)
}

/// Replaces a small file atomically.
pub(crate) fn save(path: &Path, value: &impl Serialize) -> io::Result<()> {
    if !fs::exists(path) {
        // This creates the folder.
        SharedFile::create(&path.with_file_name(KNOWN))?;
    }
    let (mut body, mut file) = (Vec::new(), FIRST_LINE.to_vec());
    put(value, &mut body);
    records::push(&mut file, &[&body]);
    records::finish_file(&mut file, FIRST_LINE.len());
    fs::replace(path, &file)
}

/// Reads what [`save`] has written; `None` if the file is missing or damaged.
pub(crate) fn load<T: DeserializeOwned>(path: &Path) -> io::Result<Option<T>> {
    let Some(file) = fs::read(path)? else { return Ok(None) };
    let version = file.strip_prefix(FORMAT).and_then(|rest| rest.first_chunk::<2>());
    if let Some([b'2'..=b'9', b'\n']) = version {
        return Err(io::Error::other(format!("a later version has written {}", path.display())));
    }
    let records = records::read(&file, FIRST_LINE.len()).records;
    Ok(records.first().and_then(|body| postcard::from_bytes(&file[body.clone()]).ok()))
}
