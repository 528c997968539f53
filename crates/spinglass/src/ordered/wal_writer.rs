//! The thread that writes a member's file, and syncs it. Whatever waits goes together.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::task::{Context, Poll};
use std::thread;
use std::time::Duration;

use bytes::Bytes;
use spinglass_crypto::{Former, beside, write_file};
use tokio::sync::mpsc;

use super::wal_buffer::Write;
use super::wal_format::{Content, TAG, Unreadable, read};
use crate::alarms::{Alarm, Alarms};

/// Bytes that may wait for the disk. Beyond it they are dropped, and a new file begins once the
/// disk has done its work.
const WAITING_BYTES_MAX: usize = 64 << 20;
/// Bytes appended to a file, beside twice its state, after which a new one begins.
const APPENDED_BYTES_MAX: u64 = 32 << 20;
/// Zeros written ahead of the file's end. A sync is much quicker if the file does not grow.
const RESERVED_BYTES: u64 = 1 << 20;
/// The time between two attempts while the disk refuses.
const AGAIN_AFTER: Duration = Duration::from_secs(1);
/// The alarm meanwhile.
const ALARM: &str = "group_file";
/// The time that a member that ends gives the disk.
const FINISH_WITHIN: Duration = Duration::from_secs(3);

/// A member's file, as its group's task sees it.
#[derive(Debug)]
pub(super) struct WalWriter {
    writes: Sender<Write>,
    done: mpsc::UnboundedReceiver<Done>,
    waiting_bytes: usize,
    /// Whether writes are dropped until a new file begins.
    is_behind: bool,
    /// Bytes of the file's beginning, and of all that was appended.
    bytes: (u64, u64),
}

/// Writes that are on disk.
#[derive(Debug)]
struct Done {
    bytes: usize,
    last: u64,
}

impl WalWriter {
    /// Opens a file, and returns its content. One that can't be read is set aside.
    ///
    /// # Errors
    /// The file is something else, or can't be read.
    pub(super) fn open(path: &Path, alarms: &Arc<Alarms>) -> io::Result<(Self, Content)> {
        let bytes = match fs::read(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            read => read?,
        };
        let content = match read(&bytes.into()) {
            Ok(content) => content,
            Err(Unreadable::Foreign) => {
                let what = "it is no log of an ordered group, or of a later version, and is left \
                            as it is: choose another path, or upgrade";
                return Err(io::Error::new(ErrorKind::InvalidData, what));
            }
            Err(Unreadable::Damaged) => {
                Self::set_aside(path, "is damaged")?;
                read(&Bytes::new()).map_err(|_| ErrorKind::InvalidData)?
            }
        };
        let (writes, waiting) = channel();
        let (finished, done) = mpsc::unbounded_channel();
        let writer = Writer {
            path: path.into(),
            file: None,
            end: content.intact,
            reserved: 0,
            finished,
            alarms: Arc::clone(alarms),
        };
        thread::Builder::new().name("group-file".into()).spawn(move || writer.run(&waiting))?;
        let (waiting_bytes, is_behind, bytes) = (0, false, (0, content.intact));
        Ok((Self { writes, done, waiting_bytes, is_behind, bytes }, content))
    }

    /// Gives a file another name, so that the member begins without it.
    pub(super) fn set_aside(path: &Path, why: &str) -> io::Result<()> {
        let aside = beside(path, ".old");
        fs::rename(path, &aside)?;
        let (path, aside) = (path.display(), aside.display());
        tracing::warn!("{path} {why}: it is set aside as {aside}, and others tell what it had");
        Ok(())
    }

    /// Writes what a member has for its file.
    pub(super) fn write(&mut self, write: Write) {
        let (bytes, is_new) = (bytes_of(&write).len(), matches!(write, Write::Replace(..)));
        self.is_behind |= self.waiting_bytes + bytes > WAITING_BYTES_MAX;
        self.is_behind &= !is_new;
        if self.is_behind {
            return;
        }
        self.bytes =
            if is_new { (bytes as u64, 0) } else { (self.bytes.0, self.bytes.1 + bytes as u64) };
        self.waiting_bytes += bytes;
        // The thread ends only with this handle.
        let _ = self.writes.send(write);
    }

    /// Whether a new file should begin: this one is long, or lacks something.
    pub(super) fn wants_new(&self) -> bool {
        let (begun, appended) = self.bytes;
        let is_long = appended > APPENDED_BYTES_MAX + 2 * begun;
        self.waiting_bytes == 0 && (self.is_behind || is_long)
    }

    /// The number of the last record that has reached the disk, once another one has.
    pub(super) fn poll_stored(&mut self, cx: &mut Context<'_>) -> Poll<u64> {
        let mut stored = Poll::Pending;
        while let Poll::Ready(Some(done)) = self.done.poll_recv(cx) {
            self.waiting_bytes -= done.bytes;
            stored = Poll::Ready(done.last);
        }
        stored
    }

    /// Waits until everything is on disk, unless the disk refuses.
    pub(super) async fn finish(mut self) {
        drop(self.writes);
        let done = async { while self.done.recv().await.is_some() {} };
        // Others were not told of bytes that the disk does not take.
        let _ = tokio::time::timeout(FINISH_WITHIN, done).await;
    }
}

/// The thread's part.
struct Writer {
    path: PathBuf,
    file: Option<File>,
    /// The end of what is certainly on disk.
    end: u64,
    /// The end of the zeros behind it. 0 while something else may be there.
    reserved: u64,
    finished: mpsc::UnboundedSender<Done>,
    alarms: Arc<Alarms>,
}

impl Writer {
    fn run(mut self, waiting: &Receiver<Write>) {
        while let Ok(first) = waiting.recv() {
            let mut writes = vec![first];
            writes.extend(waiting.try_iter());
            let bytes = writes.iter().map(|write| bytes_of(write).len()).sum();
            let last = writes.last().map_or(0, number_of);
            while let Err(error) = self.write(&writes) {
                self.alarms.raise(self.trouble(&error));
                if self.finished.is_closed() {
                    return;
                }
                thread::sleep(AGAIN_AFTER);
            }
            self.alarms.clear(ALARM);
            // The group's task may have ended.
            let _ = self.finished.send(Done { bytes, last });
        }
    }

    /// Writes all of this, or leaves what was on disk before.
    fn write(&mut self, writes: &[Write]) -> io::Result<()> {
        let newest = writes.iter().rposition(|write| matches!(write, Write::Replace(..)));
        let mut rest = writes;
        if let Some(newest) = newest
            && let Some((Write::Replace(file, _), behind)) =
                writes.get(newest..).and_then(<[Write]>::split_first)
        {
            self.replace(file)?;
            rest = behind;
        }
        if rest.is_empty() {
            return Ok(());
        }
        if self.end < TAG.len() as u64 {
            self.replace(TAG)?;
        }
        let appended: Vec<&[u8]> = rest.iter().map(|write| &**bytes_of(write)).collect();
        let appended = appended.concat();
        let until = self.end + appended.len() as u64;
        let mut reserved = std::mem::take(&mut self.reserved);
        if until > reserved {
            reserved = until + RESERVED_BYTES;
            self.reserve(reserved)?;
        }
        let (end, file) = (self.end, self.file()?);
        file.seek(SeekFrom::Start(end))?;
        file.write_all(&appended)?;
        file.sync_data()?;
        (self.end, self.reserved) = (until, reserved);
        Ok(())
    }

    /// Has zeros alone follow the file's end: a failed attempt, or a crash, may have left
    /// something.
    fn reserve(&mut self, until: u64) -> io::Result<()> {
        let (end, file) = (self.end, self.file()?);
        file.set_len(end)?;
        file.seek(SeekFrom::Start(end))?;
        io::copy(&mut io::repeat(0).take(until - end), file)?;
        file.sync_all()
    }

    fn replace(&mut self, file: &[u8]) -> io::Result<()> {
        write_file(&self.path, file, 0o600, Former::IsReplaced)?;
        (self.file, self.end, self.reserved) = (None, file.len() as u64, 0);
        Ok(())
    }

    fn file(&mut self) -> io::Result<&mut File> {
        let file = match self.file.take() {
            Some(file) => file,
            None => OpenOptions::new().write(true).open(&self.path)?,
        };
        Ok(self.file.insert(file))
    }

    fn trouble(&self, error: &io::Error) -> Alarm {
        let says = format!("{} can't be written: {error}", self.path.display());
        let advice = "free space on its disk, or correct its permissions; until then this agent \
                      does not count among those that keep its group's log";
        Alarm::new(ALARM, says, advice)
    }
}

const fn bytes_of(write: &Write) -> &Bytes {
    let (Write::Append(bytes, _) | Write::Replace(bytes, _)) = write;
    bytes
}

const fn number_of(write: &Write) -> u64 {
    let (Write::Append(_, last) | Write::Replace(_, last)) = write;
    *last
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use spinglass_order::Life;

    use super::*;
    use crate::ordered::Position;
    use crate::ordered::wal_format::Frames;

    fn path(name: &str) -> PathBuf {
        std::env::temp_dir().join(format!("spinglass-disk-{name}-{}", std::process::id()))
    }

    fn message(number: u64, bytes: usize) -> Bytes {
        let mut frames = Frames::default();
        frames.message(Life::default(), number, &vec![7; bytes]);
        frames.take()
    }

    #[tokio::test]
    async fn what_is_stored_is_there_at_the_next_start() {
        let (path, alarms) = (path("stored"), Arc::new(Alarms::default()));
        let (mut disk, content) = WalWriter::open(&path, &alarms).unwrap();
        assert!(content.state.is_none() && content.messages.is_empty());
        disk.write(Write::Append(message(0, 10), 1));
        disk.write(Write::Append(message(1, 10), 2));
        while poll_fn(|cx| disk.poll_stored(cx)).await < 2 {}
        disk.finish().await;
        let mut file = fs::read(&path).unwrap();
        let end = TAG.len() + 2 * message(0, 10).len();
        // A crash leaves the start of another frame.
        file[end..end + 9].copy_from_slice(&message(2, 10)[..9]);
        fs::write(&path, file).unwrap();
        let (mut disk, content) = WalWriter::open(&path, &alarms).unwrap();
        assert_eq!((content.messages.len(), content.intact), (2, end as u64));
        disk.write(Write::Append(message(2, 10), 3));
        disk.finish().await;
        let (mut disk, content) = WalWriter::open(&path, &alarms).unwrap();
        assert_eq!(content.messages.len(), 3);
        let mut new = Frames::default();
        new.append(TAG);
        new.state(Position(4), b"state");
        disk.write(Write::Replace(new.take(), 4));
        disk.finish().await;
        let (_, content) = WalWriter::open(&path, &alarms).unwrap();
        assert_eq!((content.messages.len(), content.state.unwrap().0), (0, Position(4)));
        fs::remove_file(&path).unwrap();
    }

    #[tokio::test]
    async fn a_disk_that_refuses_loses_nothing() {
        let (folder, alarms) = (path("refuses"), Arc::new(Alarms::default()));
        let path = folder.join("file");
        let (mut disk, _) = WalWriter::open(&path, &alarms).unwrap();
        disk.write(Write::Append(message(0, 10), 1));
        while alarms.standing().is_empty() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        // Bytes that the disk does not take are bounded.
        for number in 1..100 {
            disk.write(Write::Append(message(number, 1 << 20), number + 1));
        }
        assert!(disk.is_behind && disk.waiting_bytes <= WAITING_BYTES_MAX);
        assert!(!disk.wants_new());
        fs::create_dir(&folder).unwrap();
        while !disk.wants_new() {
            poll_fn(|cx| disk.poll_stored(cx)).await;
        }
        assert!(alarms.standing().is_empty());
        disk.finish().await;
        let (_, content) = WalWriter::open(&path, &alarms).unwrap();
        assert!(content.messages.len() > 50 && content.messages.len() < 100);
        fs::remove_dir_all(&folder).unwrap();
    }

    #[test]
    fn other_files_stay_as_they_are() {
        let (path, alarms) = (path("other"), Arc::new(Alarms::default()));
        fs::write(&path, "a letter to my aunt").unwrap();
        assert_eq!(WalWriter::open(&path, &alarms).unwrap_err().kind(), ErrorKind::InvalidData);
        assert_eq!(fs::read(&path).unwrap(), b"a letter to my aunt");
        fs::remove_file(&path).unwrap();
    }
}
