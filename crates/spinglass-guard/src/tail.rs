//! Follows a file from its end, through renaming, truncation and replacement by a copy.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::PathBuf;

/// The number of bytes before the read position that are compared to detect a truncated or replaced
/// file.
const MARK_BYTES: u64 = 1024;
const SKIPPED_BYTES_MAX: u64 = 4 << 20;

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    /// The number of bytes read from the followed file; 0 at its end.
    Read(usize),
    /// The file was opened for the first time; `is_mid_line` is set if reading starts inside a
    /// line.
    Started { is_mid_line: bool },
    /// The file was truncated or replaced, so reading restarts at its beginning and may repeat old
    /// lines.
    Moved,
}

#[derive(Debug)]
pub(crate) struct Tail {
    path: PathBuf,
    file: Option<File>,
    position: u64,
    mark: Vec<u8>,
    /// Whether the file did not exist at the last attempt to open it. If so, it is read from its
    /// beginning once it appears.
    was_missing: bool,
}

impl Tail {
    pub(crate) const fn new(path: PathBuf) -> Self {
        Self { path, file: None, position: 0, mark: Vec::new(), was_missing: false }
    }

    pub(crate) fn read(&mut self, buffer: &mut [u8]) -> io::Result<Progress> {
        let Some(file) = &self.file else { return self.start() };
        let bytes = file.read_at(buffer, self.position)?;
        // Checked after the read, so that a truncation between the two is noticed.
        if !mark(file, self.position).is_ok_and(|mark| mark == self.mark) {
            (self.position, self.mark) = (0, Vec::new());
            return Ok(Progress::Moved);
        }
        self.position += bytes as u64;
        self.mark.extend(&buffer[..bytes]);
        self.mark.drain(..self.mark.len().saturating_sub(MARK_BYTES as usize));
        if bytes == 0 {
            // The writer uses the old file until it reopens the path.
            let (old, new) = (file.metadata()?, fs::metadata(&self.path)?);
            if (old.dev(), old.ino()) != (new.dev(), new.ino()) && new.len() > 0 {
                self.file = Some(self.open()?);
            }
        }
        Ok(Progress::Read(bytes))
    }

    /// Returns the file's content before the read position, or `None` if it is too long or
    /// unreadable.
    pub(crate) fn skipped(&self) -> Option<Vec<u8>> {
        let file = self.file.as_ref().filter(|_| self.position <= SKIPPED_BYTES_MAX)?;
        let mut bytes = vec![0; self.position as usize];
        file.read_exact_at(&mut bytes, 0).ok()?;
        Some(bytes)
    }

    fn start(&mut self) -> io::Result<Progress> {
        let opened = self.open();
        let file = opened.inspect_err(|it| self.was_missing = it.kind() == ErrorKind::NotFound)?;
        self.position = if self.was_missing { 0 } else { file.metadata()?.len() };
        self.mark = mark(&file, self.position)?;
        self.file = Some(file);
        Ok(Progress::Started { is_mid_line: self.mark.last().is_some_and(|it| *it != b'\n') })
    }

    fn open(&self) -> io::Result<File> {
        // Opening a named pipe would block.
        if !fs::metadata(&self.path)?.is_file() {
            return Err(io::Error::other("not a regular file"));
        }
        File::open(&self.path)
    }
}

fn mark(file: &File, position: u64) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; position.min(MARK_BYTES) as usize];
    file.read_exact_at(&mut bytes, position.saturating_sub(MARK_BYTES))?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::*;
    use crate::source::Lines;

    #[test]
    fn tailing_a_log_reads_each_new_line_once_across_file_rotation() {
        let folder = spinglass_testbed::scratch("tail");
        fs::create_dir_all(&folder).unwrap();
        let (log, other) = (folder.join("log"), folder.join("other"));
        let append = |path, text: &str| {
            let mut file = File::options().append(true).create(true).open(path).unwrap();
            file.write_all(text.as_bytes()).unwrap();
        };
        let (mut tail, mut lines) = (Tail::new(log.clone()), Lines::default());
        let mut read = || {
            let (mut buffer, mut all) = ([0; 16 << 10], Vec::new());
            for _ in 0..8 {
                match tail.read(&mut buffer).unwrap() {
                    Progress::Read(bytes) => all.extend(lines.push(&buffer[..bytes])),
                    Progress::Started { is_mid_line } => lines = Lines::new(is_mid_line),
                    Progress::Moved => lines = Lines::default(),
                }
            }
            all.into_iter().flatten().collect::<Vec<_>>().join(",")
        };
        append(&log, "before the start\nhalf");
        assert_eq!(read(), "");
        append(&log, &format!(" a line\n{}\na\r\nb", "too long".repeat(9000)));
        assert_eq!(read(), "a");
        fs::rename(&log, &other).unwrap();
        append(&log, "");
        assert_eq!(read(), "");
        append(&other, "c\nunfinished");
        append(&log, "d\n");
        assert_eq!(read(), "bc,d");
        fs::write(&log, "truncated and longer\n").unwrap();
        assert_eq!(read(), "truncated and longer");
        fs::copy(&log, &other).unwrap();
        fs::rename(&other, &log).unwrap();
        append(&log, "e\n");
        assert_eq!(read(), "e");
        fs::remove_dir_all(folder).unwrap();
    }
}
