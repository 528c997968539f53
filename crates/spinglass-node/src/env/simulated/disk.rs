//! A simulated disk. A power failure keeps any subset of the sectors that were not synced.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use spinglass_core::Prng;

use super::with_disk;
use crate::env::fs;

const SECTOR_BYTES: usize = 64;

#[derive(Debug)]
enum Operation {
    SetLength(usize),
    Write(usize, Vec<u8>),
}

#[derive(Debug, Default)]
struct File {
    durable: Vec<u8>,
    unsynced: Vec<Operation>,
}

impl File {
    fn length(&self) -> usize {
        self.unsynced.iter().fold(self.durable.len(), |length, operation| match operation {
            Operation::SetLength(length) => *length,
            Operation::Write(offset, bytes) => length.max(offset + bytes.len()),
        })
    }
}

pub(crate) fn write(content: &mut Vec<u8>, offset: usize, bytes: &[u8]) {
    content.resize(content.len().max(offset + bytes.len()), 0);
    content[offset..offset + bytes.len()].copy_from_slice(bytes);
}

fn apply(content: &mut Vec<u8>, operations: &[Operation]) {
    for operation in operations {
        match operation {
            Operation::SetLength(length) => content.resize(*length, 0),
            Operation::Write(offset, bytes) => write(content, *offset, bytes),
        }
    }
}

/// The in-memory disk of a simulated machine, with injectable power failures, delays and lack of
/// space.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Disk {
    files: BTreeMap<PathBuf, File>,
    /// Whether the power fails during the next durable operation.
    is_failing: bool,
    is_off: bool,
    power_failures: u32,
    /// Whether disk operations stall until this flag is cleared.
    pub is_hung: bool,
    /// Whether operations that need more space fail.
    pub is_full: bool,
    /// If set, each disk operation takes between half of this time and all of it. By default most
    /// take a few milliseconds, and some up to 300 ms.
    pub sync_time: Option<Duration>,
    /// A fixed latency added to every disk operation.
    pub delay: Duration,
    seed: u64,
}

impl Disk {
    pub(super) const fn reseed(&mut self, seed: u64) {
        self.seed = seed;
    }

    pub(super) const fn is_off(&self) -> bool {
        self.is_off
    }

    pub(super) const fn power_on(&mut self) {
        (self.is_failing, self.is_off) = (false, false);
    }

    /// Schedules a simulated power failure during the next sync or directory change.
    pub const fn fail_soon(&mut self) {
        self.is_failing = true;
    }

    /// Simulates an immediate power failure, which keeps only a random subset of the unsynced
    /// writes.
    pub fn power_off(&mut self) {
        let mut rng = Prng::new(self.seed);
        self.is_off = true;
        self.power_failures += 1;
        for File { durable, unsynced } in self.files.values_mut() {
            for operation in unsynced.drain(..) {
                match operation {
                    Operation::SetLength(length) if rng.below(2) == 0 => durable.resize(length, 0),
                    Operation::SetLength(_) => (),
                    Operation::Write(offset, bytes) => {
                        let first = bytes.len().min(SECTOR_BYTES - offset % SECTOR_BYTES);
                        let (first, others) = bytes.split_at(first);
                        let mut offset = offset;
                        for sector in [first].into_iter().chain(others.chunks(SECTOR_BYTES)) {
                            if rng.below(3) > 0 {
                                write(durable, offset, sector);
                            }
                            offset += sector.len();
                        }
                    }
                }
            }
        }
    }

    /// Whether an atomic operation takes effect. If the power fails during it, it may or may not.
    fn commits(&mut self) -> bool {
        if self.is_failing && !self.is_off {
            self.power_off();
            return self.seed.is_multiple_of(2);
        }
        !self.is_off
    }

    pub(super) fn memory(&self) -> usize {
        self.files.values().map(|file| file.durable.capacity()).sum()
    }

    pub(crate) fn check_space(&self) -> io::Result<()> {
        if self.is_full { Err(io::ErrorKind::StorageFull.into()) } else { Ok(()) }
    }

    pub fn paths(&self) -> Vec<PathBuf> {
        self.files.keys().cloned().collect()
    }

    pub(crate) fn exists(&self, path: &Path) -> bool {
        self.files.contains_key(path)
    }

    pub fn read(&self, path: &Path) -> Option<Vec<u8>> {
        let file = self.files.get(path)?;
        let mut content = file.durable.clone();
        apply(&mut content, &file.unsynced);
        Some(content)
    }

    /// Fills `bytes` from an offset on, as far as the file reaches.
    pub(crate) fn read_at(&self, path: &Path, offset: usize, bytes: &mut [u8]) {
        let Some(file) = self.files.get(path) else { return };
        let mut copy = |start: usize, source: &[u8]| {
            let (from, until) =
                (start.max(offset), (start + source.len()).min(offset + bytes.len()));
            if from < until {
                bytes[from - offset..until - offset]
                    .copy_from_slice(&source[from - start..until - start]);
            }
        };
        copy(0, &file.durable);
        for operation in &file.unsynced {
            if let Operation::Write(start, source) = operation {
                copy(*start, source);
            }
        }
    }

    pub(crate) fn list(&self, folder: &Path) -> Vec<(PathBuf, u64)> {
        let files = self.files.iter().filter(|(path, _)| path.parent() == Some(folder));
        files.map(|(path, file)| (path.clone(), file.length() as u64)).collect()
    }

    pub(crate) fn create(&mut self, path: &Path) -> io::Result<()> {
        if !self.exists(path) {
            self.check_space()?;
            self.replace(path, &[]);
        }
        Ok(())
    }

    pub(crate) const fn power_failures(&self) -> u32 {
        self.power_failures
    }

    /// Returns a file's durable bytes mutably, so that a test can corrupt them.
    pub fn content_mut(&mut self, path: &Path) -> Option<&mut Vec<u8>> {
        self.files.get_mut(path).map(|file| &mut file.durable)
    }

    pub fn replace(&mut self, path: &Path, bytes: &[u8]) {
        if self.commits() {
            self.files.insert(path.into(), File { durable: bytes.into(), unsynced: Vec::new() });
        }
    }

    pub(crate) fn rename(&mut self, from: &Path, to: &Path) {
        if self.commits()
            && let Some(file) = self.files.remove(from)
        {
            self.files.insert(to.into(), file);
        }
    }

    pub(crate) fn remove(&mut self, path: &Path) {
        if self.commits() {
            self.files.remove(path);
        }
    }
}

/// An open file on the simulated disk, identified by its path.
#[derive(Debug)]
pub(crate) struct Handle(pub(crate) PathBuf);

impl Handle {
    fn add(&self, operation: Operation) {
        with_disk(|disk| {
            let file = disk.files.get_mut(&self.0).filter(|_| !disk.is_off);
            file.map(|file| file.unsynced.push(operation))
        });
    }
}

impl fs::File for Handle {
    fn set_len(&mut self, length: u64) -> io::Result<()> {
        self.add(Operation::SetLength(length as usize));
        Ok(())
    }

    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        super::with(|world| {
            let disk = &world.machine().disk;
            let length = || disk.files.get(&self.0).map_or(0, File::length);
            let is_inside = !disk.is_full || offset as usize + bytes.len() <= length();
            if is_inside { Ok(()) } else { disk.check_space() }
        })?;
        self.add(Operation::Write(offset as usize, bytes.into()));
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        with_disk(|disk| {
            if disk.is_failing {
                disk.power_off();
            } else if let Some(File { durable, unsynced }) = disk.files.get_mut(&self.0) {
                apply(durable, &std::mem::take(unsynced));
            }
        });
        Ok(())
    }
}
