//! The folder `state.queues`, or the temporary files of a node without one. All of this blocks.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use spinglass_node::env::shared_file::{self, SharedFile};
use spinglass_node::env::{self, fs};
use spinglass_node::storage::records;

use super::record::{self, Checkpoint, FIRST_LINE, Failure, Record, StoredJob};
use crate::rpc::directory::Entry;

const PAGE_BYTES: u64 = 1 << 20;

#[derive(Debug, Clone)]
pub(super) struct Folder(Option<PathBuf>);

/// A part of a queue's log.
#[derive(Debug, Clone)]
pub(super) struct Segment {
    file: Arc<SegmentFile>,
    pub(super) bytes: u64,
}

#[derive(Debug)]
enum SegmentFile {
    Named(PathBuf),
    /// The first write creates it.
    Unlinked(OnceLock<SharedFile>),
}

/// The jobs of a segment from some offset on.
#[derive(Debug)]
pub(super) struct Page {
    pub(super) jobs: Vec<StoredJob>,
    pub(super) end: u64,
    pub(super) is_damaged: bool,
}

/// One job of a failed list. Each has a file, so that it can be retried or discarded alone.
#[derive(Debug, Clone)]
pub(in crate::rpc) enum FailedFile {
    Named { path: PathBuf, bytes: u64 },
    InMemory(Bytes),
}

/// The files of one queue that an earlier process has left.
#[derive(Debug, Default)]
pub(super) struct Found {
    /// By their first sequence numbers.
    pub(super) segments: BTreeMap<u64, Segment>,
    /// By the jobs' ids.
    pub(super) failed: BTreeMap<u64, FailedFile>,
}

/// The end of a queue's log.
#[derive(Debug)]
pub(super) struct Recovered {
    pub(super) checkpoint: Checkpoint,
    pub(super) is_damaged: bool,
}

impl Folder {
    pub(super) fn beside(state_file: Option<&Path>) -> Self {
        Self(state_file.map(|path| fs::beside(path, ".queues")))
    }

    pub(super) const fn is_durable(&self) -> bool {
        self.0.is_some()
    }

    pub(super) fn path(&self) -> PathBuf {
        self.0.clone().unwrap_or_else(std::env::temp_dir)
    }

    pub(super) fn groups_path(&self) -> PathBuf {
        self.path().join("groups")
    }

    fn path_of(&self, entry: Entry, rest: &str) -> Option<PathBuf> {
        Some(
            self.0.as_ref()?.join(format!("{}.{rest}", const_hex::encode(<[u8; 10]>::from(entry)))),
        )
    }

    pub(super) fn new_segment(&self, entry: Entry, first: u64) -> Segment {
        let file = match self.path_of(entry, &format!("{first:016x}.log")) {
            Some(path) => SegmentFile::Named(path),
            None => SegmentFile::Unlinked(OnceLock::new()),
        };
        Segment { file: Arc::new(file), bytes: 0 }
    }

    /// A job may fail again while its former file is being removed, so each file has a new name.
    pub(super) fn failed_path(&self, entry: Entry, id: u64) -> Option<PathBuf> {
        self.path_of(entry, &format!("{id:x}-{:x}.failed", env::random()))
    }

    pub(super) fn list(&self) -> io::Result<BTreeMap<Entry, Found>> {
        let mut queues = BTreeMap::<Entry, Found>::new();
        let Some(folder) = &self.0 else { return Ok(queues) };
        for (path, bytes) in shared_file::list(folder)? {
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            let Some((entry, number, kind)) = parse_name(&name) else { continue };
            let found = queues.entry(entry).or_default();
            if kind == "log" {
                let file = Arc::new(SegmentFile::Named(path));
                found.segments.insert(number, Segment { file, bytes });
            } else if let Some(twin) =
                found.failed.insert(number, FailedFile::Named { path, bytes })
            {
                twin.remove()?;
            }
        }
        Ok(queues)
    }
}

fn parse_name(name: &str) -> Option<(Entry, u64, &str)> {
    let [entry, number, kind @ ("log" | "failed")] = name.split('.').collect::<Vec<_>>()[..] else {
        return None;
    };
    let number = u64::from_str_radix(number.split('-').next()?, 16).ok()?;
    Some((Entry::from(const_hex::decode_to_array::<_, 10>(entry).ok()?), number, kind))
}

/// Writes a whole file atomically and durably, and creates its folder.
pub(super) fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    shared_file::create_folder_of(path)?;
    fs::replace(path, bytes)
}

impl Segment {
    /// Appends records, durably if the file has a name. Returns its new size.
    pub(super) fn append(&self, new: &[Record]) -> io::Result<u64> {
        let mut bytes = if self.bytes == 0 { FIRST_LINE.to_vec() } else { Vec::new() };
        for record in new {
            record.push(&mut bytes);
        }
        match self.bytes {
            0 => records::finish_file(&mut bytes, FIRST_LINE.len()),
            offset => records::seal_write(&mut bytes, offset),
        }
        match &*self.file {
            SegmentFile::Named(path) if self.bytes == 0 => replace(path, &bytes)?,
            SegmentFile::Named(path) => {
                let mut file = fs::open(path)?;
                // This erases what a crash or a failed write has left.
                file.set_len(self.bytes)?;
                file.write_at(self.bytes, &bytes)?;
                file.sync()?;
            }
            SegmentFile::Unlinked(file) => {
                let file = match file.get() {
                    Some(file) => file,
                    None => {
                        let new = SharedFile::unlinked()?;
                        file.get_or_init(|| new)
                    }
                };
                file.write_at(self.bytes, &bytes)?;
            }
        }
        Ok(self.bytes + bytes.len() as u64)
    }

    fn read(&self, offset: u64, most: u64) -> io::Result<Bytes> {
        let length = self.bytes.saturating_sub(offset).min(most) as usize;
        let bytes = match &*self.file {
            SegmentFile::Named(path) => match SharedFile::open(path) {
                // Its readers report that as damage.
                Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
                file => file?.read_at(offset, length)?,
            },
            SegmentFile::Unlinked(file) => {
                file.get().ok_or(ErrorKind::NotFound)?.read_at(offset, length)?
            }
        };
        Ok(bytes.into())
    }

    pub(super) fn read_page(&self, offset: u64) -> io::Result<Page> {
        let mut part = self.read(offset, PAGE_BYTES)?;
        let mut prefix = records::prefix(&part, offset);
        if let Some(bytes) = prefix.cut_frame_bytes.filter(|_| prefix.end == 0) {
            part = self.read(offset, bytes as u64)?;
            prefix = records::prefix(&part, offset);
        }
        let (mut bodies, mut end) = (prefix.records, offset + prefix.end as u64);
        let is_damaged = end == offset;
        if is_damaged {
            part = self.read(offset, u64::MAX)?;
            (bodies, end) = (records::intact(&part, offset), self.bytes);
        }
        let mut jobs = Vec::new();
        for body in bodies {
            if let Some(Record::Job(job)) = Record::parse(&part.slice(body)) {
                jobs.push(job);
            }
        }
        Ok(Page { jobs, end, is_damaged })
    }

    /// A file that came back after a power failure could pass for the end of a later log, so this
    /// is durable.
    pub(super) fn remove(&self) -> io::Result<()> {
        match &*self.file {
            SegmentFile::Named(path) => fs::remove(path),
            SegmentFile::Unlinked(_) => Ok(()),
        }
    }
}

impl Found {
    /// Finds the last checkpoint. Each segment has one, so this reads only the newest, unless that
    /// is damaged.
    pub(super) fn recover(&mut self) -> io::Result<Recovered> {
        let (mut last, mut next, mut is_damaged) = (None, 0, false);
        for (first, segment) in self.segments.iter_mut().rev() {
            let file = segment.read(0, u64::MAX)?;
            let found = records::read(&file, FIRST_LINE.len());
            is_damaged |= found.is_damaged;
            if !found.is_damaged && found.end < file.len() {
                segment.bytes = found.end as u64;
                if let SegmentFile::Named(path) = &*segment.file {
                    let mut file = fs::open(path)?;
                    file.set_len(segment.bytes)?;
                    file.sync()?;
                }
            }
            next = next.max(*first);
            for body in found.records {
                match Record::parse(&file.slice(body)) {
                    Some(Record::Job(job)) => next = next.max(job.sequence.saturating_add(1)),
                    Some(Record::Checkpoint(checkpoint)) => last = Some(checkpoint),
                    _ => is_damaged = true,
                }
            }
            if last.is_some() {
                break;
            }
        }
        let mut checkpoint = last.unwrap_or_default();
        checkpoint.next = checkpoint.next.max(next);
        is_damaged |= checkpoint.segments.iter().any(|first| !self.segments.contains_key(first));
        if is_damaged {
            // A later checkpoint may have moved it.
            checkpoint.barrier = None;
        }
        Ok(Recovered { checkpoint, is_damaged })
    }
}

impl FailedFile {
    pub(super) fn write(path: Option<PathBuf>, record: &Record) -> io::Result<Self> {
        let (start, payload) = record.encode();
        let file = record::file_of(&[&start, payload]);
        let Some(path) = path else { return Ok(Self::InMemory(file.into())) };
        replace(&path, &file)?;
        Ok(Self::Named { path, bytes: file.len() as u64 })
    }

    pub(super) const fn bytes(&self) -> u64 {
        match self {
            Self::Named { bytes, .. } => *bytes,
            Self::InMemory(file) => file.len() as u64,
        }
    }

    /// `None` if the file is damaged or gone.
    pub(in crate::rpc) fn read(&self) -> io::Result<Option<(StoredJob, Failure)>> {
        let file = match self {
            Self::Named { path, .. } => fs::read(path)?.unwrap_or_default().into(),
            Self::InMemory(file) => file.clone(),
        };
        match record::record_of(&file).and_then(|body| Record::parse(&body)) {
            Some(Record::Failed(job, failure)) => Ok(Some((job, failure))),
            _ => Ok(None),
        }
    }

    /// A power failure may bring it back, which loses nothing.
    pub(in crate::rpc) fn remove(&self) -> io::Result<()> {
        match self {
            Self::Named { path, .. } => shared_file::discard(path),
            Self::InMemory(_) => Ok(()),
        }
    }
}
