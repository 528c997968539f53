//! The thread that writes and syncs the write-ahead log, with group commit.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::MemberId;
use spinglass_crypto::beside;
use tokio::sync::mpsc;

use super::gate::Gate;
use super::wal_buffer::Write;
use super::wal_format::{Content, Unreadable, is_of_later_version, read};
use spinglass_node::alarms::{Alarm, Alarms};
use spinglass_node::env::{self, Worked, fs};
use spinglass_node::storage::LogFile;

/// The maximum bytes of log writes queued for the disk, excluding a replacement file. Excess writes
/// are dropped, and the log is rewritten once the queue drains.
const WAITING_BYTES_MAX: usize = 64 << 20;
/// The log is compacted into a new file once the appended bytes exceed this size plus twice its
/// snapshot's.
const APPENDED_BYTES_MAX: u64 = 32 << 20;
/// The bytes of zeros preallocated past the end of the write-ahead log.
const RESERVED_BYTES: u64 = 1 << 20;
/// The delay before a failed write to the write-ahead log is retried.
const AGAIN_AFTER: Duration = Duration::from_secs(1);
/// The alarm kind raised while writes to an ordered group's write-ahead log fail.
pub(crate) const ALARM: &str = "group_file";
/// The alarm kind raised after a write-ahead log that was damaged, or another member's, is renamed
/// to `.old`.
const SET_ASIDE_ALARM: &str = "group_log";
/// The maximum number of unusable write-ahead logs that are kept under `.old` names.
const SET_ASIDE_MAX: u32 = 100;
/// How long shutdown waits for queued writes to the write-ahead log to become durable.
const FINISH_WITHIN: Duration = Duration::from_secs(3);

/// The group task's handle to the thread that writes its write-ahead log. It queues writes and
/// reports when they are durable.
#[derive(Debug)]
pub(super) struct WalWriter {
    writes: mpsc::UnboundedSender<Write>,
    done: mpsc::UnboundedReceiver<Done>,
    waiting_bytes: usize,
    /// Whether the write queue has overflowed, so that appends are dropped until the log file is
    /// rewritten.
    is_behind: bool,
    /// The log file's initial size, mostly its snapshot, and the bytes appended since.
    bytes: (u64, u64),
}

/// The writer thread's report that a batch is durable: its size in bytes and its last record
/// number.
#[derive(Debug)]
struct Done {
    bytes: usize,
    last: u64,
}

impl WalWriter {
    /// Opens a write-ahead log, starts its writer thread, and returns its contents. A damaged log,
    /// or another member's, is renamed to `.old`.
    ///
    /// # Errors
    /// The file is something else, or can't be read.
    pub(super) fn open(path: &Path, owner: &Owner) -> io::Result<(Self, Content)> {
        let mut content = load(path, owner)?;
        let (finished, done) = mpsc::unbounded_channel();
        let file = LogFile::new(path, content.intact, RESERVED_BYTES);
        let mut writer = Writer {
            file,
            replacement: content.replacement.take(),
            finished,
            owner: owner.clone(),
        };
        let writes = env::worker("group-file", move |writes| writer.commit(writes))?;
        let state = content.state.as_ref().map_or(0, |(_, state)| state.len() as u64);
        let (waiting_bytes, is_behind, bytes) = (0, false, (state, content.intact - state));
        Ok((Self { writes, done, waiting_bytes, is_behind, bytes }, content))
    }

    /// Queues a log write for the writer thread. Once the queue overflows, drops appends until the
    /// file is replaced.
    pub(super) fn write(&mut self, write: Write) {
        let (bytes, is_new) = (bytes_of(&write).len(), matches!(write, Write::Replace(..)));
        // A new file may itself exceed the bound. Dropping what follows it would call for another.
        let limit = WAITING_BYTES_MAX as u64 + self.bytes.0;
        self.is_behind |= (self.waiting_bytes + bytes) as u64 > limit;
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

    /// Whether to rewrite the log from a snapshot now: no writes are pending, and it has grown too
    /// long or appends were dropped.
    pub(super) fn wants_new(&self) -> bool {
        let (begun, appended) = self.bytes;
        let is_long = appended > APPENDED_BYTES_MAX + 2 * begun;
        self.waiting_bytes == 0 && (self.is_behind || is_long)
    }

    /// Polls for completed log writes, and returns the number of the latest record that has become
    /// durable.
    pub(super) fn poll_stored(&mut self, cx: &mut Context<'_>) -> Poll<u64> {
        let mut stored = Poll::Pending;
        while let Poll::Ready(Some(done)) = self.done.poll_recv(cx) {
            self.waiting_bytes -= done.bytes;
            stored = Poll::Ready(done.last);
        }
        stored
    }

    /// Closes the log, and waits up to `FINISH_WITHIN` for queued writes to become durable.
    pub(super) async fn finish(mut self) {
        drop(self.writes);
        let done = async { while self.done.recv().await.is_some() {} };
        // Bytes that fail to reach the disk were never acknowledged.
        let _ = env::timeout(FINISH_WITHIN, done).await;
    }
}

/// The member that owns a write-ahead log, with the alarms and hooks through which problems with
/// the file are reported.
#[derive(Debug, Clone, Default)]
pub(super) struct Owner {
    pub(super) id: MemberId,
    pub(super) alarms: Arc<Alarms>,
    pub(super) gate: Option<Arc<dyn Gate>>,
    /// The file lock on the member's persistent state, held until the last write to the write-ahead
    /// log completes.
    pub(super) _state_lock: Option<Arc<std::fs::File>>,
}

/// The member that wrote the log at `path`; `None` if there is no intact log.
pub(crate) fn log_owner(path: &Path) -> Option<MemberId> {
    read(&fs::read(path).ok()??.into()).ok()?.owner()
}

fn load(path: &Path, owner: &Owner) -> io::Result<Content> {
    let bytes = Bytes::from(fs::read(path)?.unwrap_or_default());
    // The user chose the path of a group without a gate, and may have named some other file.
    let must_be_log = owner.gate.is_some() && !is_of_later_version(&bytes);
    let reason = match read(&bytes) {
        Ok(content) if content.owner().is_none_or(|it| it == owner.id) => return Ok(content),
        Ok(_) => "belongs to another member",
        Err(Unreadable::Foreign) if !must_be_log => {
            let what = "it is not the log of an ordered group, or is of a later version, and is \
                        left as it is: choose another path, or upgrade";
            return Err(io::Error::new(ErrorKind::InvalidData, what));
        }
        Err(_) => "is damaged",
    };
    let aside = set_aside(path)?;
    let says = format!("{} {reason}, and was set aside as {}", path.display(), aside.display());
    match &owner.gate {
        Some(gate) => gate.on_set_aside(&says),
        None => owner.alarms.raise(Alarm::new(
            SET_ASIDE_ALARM,
            says,
            "check the disk; this member gets the group's state from the others",
        )),
    }
    read(&Bytes::new()).map_err(|_| ErrorKind::InvalidData.into())
}

/// Renames an unusable write-ahead log to the first free `.old` name, and returns the new path.
fn set_aside(path: &Path) -> io::Result<PathBuf> {
    let numbered = (2..=SET_ASIDE_MAX).map(|number| beside(path, &format!(".old.{number}")));
    let mut names = std::iter::once(beside(path, ".old")).chain(numbered);
    let aside = names.find(|name| !fs::exists(name));
    let aside = aside.ok_or_else(|| io::Error::other("remove some of its `.old` files"))?;
    fs::rename(path, &aside)?;
    Ok(aside)
}

/// The state of the background thread that writes and syncs the write-ahead log.
struct Writer {
    file: LogFile,
    /// The file to write before the first append, since none exists or it is of version 1.
    replacement: Option<Bytes>,
    finished: mpsc::UnboundedSender<Done>,
    owner: Owner,
}

impl Writer {
    /// Writes and syncs a batch, and reports it as durable. On failure, raises an alarm and
    /// requests a retry while the group is running.
    fn commit(&mut self, writes: &[Write]) -> Worked {
        let start = env::Instant::now();
        if let Err(error) = self.write(writes) {
            self.owner.alarms.raise(self.alarm_for(&error));
            let is_over = self.finished.is_closed();
            return if is_over { Worked::Stop } else { Worked::Failed(AGAIN_AFTER) };
        }
        if let Some(gate) = &self.owner.gate {
            gate.measurements().syncs.observe(start.elapsed());
        }
        self.owner.alarms.clear(ALARM);
        let bytes = writes.iter().map(|write| bytes_of(write).len()).sum();
        let last = writes.last().map_or(0, number_of);
        self.finished.send(Done { bytes, last }).map_or(Worked::Stop, |()| Worked::Done)
    }

    /// Applies `writes` to the log file and syncs it. A failure leaves the previously durable data
    /// intact.
    fn write(&mut self, writes: &[Write]) -> io::Result<()> {
        let newest = writes.iter().rposition(|write| matches!(write, Write::Replace(..)));
        let mut rest = writes;
        if let Some(newest) = newest
            && let Some((Write::Replace(file, _), behind)) =
                writes.get(newest..).and_then(<[Write]>::split_first)
        {
            self.file.replace(file, fs::replace)?;
            self.replacement = None;
            rest = behind;
        }
        if rest.is_empty() {
            return Ok(());
        }
        if let Some(replacement) = &self.replacement {
            self.file.replace(replacement, fs::replace)?;
            self.replacement = None;
        }
        let appended: Vec<&[u8]> = rest.iter().map(|write| &**bytes_of(write)).collect();
        self.file.append(&mut appended.concat())
    }

    fn alarm_for(&self, error: &io::Error) -> Alarm {
        let says = format!("{} can't be written: {error}", self.file.path().display());
        let advice = "free space on its disk, or correct its permissions; until then this agent \
                      does not count towards its group's quorum";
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
    use std::fs;
    use std::future::poll_fn;

    use spinglass_order::MemberIncarnation;

    use super::*;
    use crate::ordered::wal_format::Frames;
    use crate::ordered::{Position, wal_v1};

    fn path(name: &str) -> PathBuf {
        spinglass_testbed::scratch(format!("disk-{name}"))
    }

    fn message(number: u64, bytes: usize) -> Bytes {
        let mut frames = Frames::default();
        frames.message(MemberIncarnation::default(), number, &vec![7; bytes]);
        frames.take()
    }

    #[tokio::test]
    async fn wal_content_survives_reopening() {
        let (path, owner) = (path("stored"), Owner::default());
        let (mut disk, content) = WalWriter::open(&path, &owner).unwrap();
        assert!(content.state.is_none() && content.messages.is_empty());
        disk.write(Write::Append(message(0, 10), 1));
        disk.write(Write::Append(message(1, 10), 2));
        while poll_fn(|cx| disk.poll_stored(cx)).await < 2 {}
        disk.finish().await;
        let mut file = fs::read(&path).unwrap();
        let end = Frames::new_file().into_file().len() + 2 * message(0, 10).len();
        // A crash leaves the start of another frame.
        file[end..end + 9].copy_from_slice(&message(2, 10)[..9]);
        fs::write(&path, file).unwrap();
        let (mut disk, content) = WalWriter::open(&path, &owner).unwrap();
        assert_eq!((content.messages.len(), content.intact), (2, end as u64));
        disk.write(Write::Append(message(2, 10), 3));
        disk.finish().await;
        let (mut disk, content) = WalWriter::open(&path, &owner).unwrap();
        assert_eq!(content.messages.len(), 3);
        let mut new = Frames::new_file();
        new.state(Position(4), b"state");
        disk.write(Write::Replace(new.into_file(), 4));
        disk.finish().await;
        let (_, content) = WalWriter::open(&path, &owner).unwrap();
        assert_eq!((content.messages.len(), content.state.unwrap().0), (0, Position(4)));
        fs::remove_file(&path).unwrap();
    }

    #[tokio::test]
    async fn a_wal_of_version_1_is_converted_at_its_first_write() {
        let (path, owner) = (path("converted"), Owner::default());
        let old = wal_v1::tests::file(&[b"\0\x04\0\0\0\0\0\0\0state", &[1; 40]]);
        fs::write(&path, &old).unwrap();
        let (mut disk, _) = WalWriter::open(&path, &owner).unwrap();
        assert_eq!(fs::read(&path).unwrap(), old);
        disk.write(Write::Append(message(1, 10), 1));
        disk.finish().await;
        let content = read(&fs::read(&path).unwrap().into()).unwrap();
        assert!(content.replacement.is_none());
        assert_eq!(
            (content.state, content.messages.len()),
            (Some((Position(4), "state".into())), 2)
        );
    }

    #[tokio::test]
    async fn failed_wal_writes_raise_an_alarm_and_are_retried_from_a_bounded_queue() {
        let (folder, owner) = (path("refuses"), Owner::default());
        let path = folder.join("file");
        let (mut disk, _) = WalWriter::open(&path, &owner).unwrap();
        disk.write(Write::Append(message(0, 10), 1));
        while owner.alarms.active().is_empty() {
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
        assert!(owner.alarms.active().is_empty());
        disk.finish().await;
        let (_, content) = WalWriter::open(&path, &owner).unwrap();
        assert!(content.messages.len() > 50 && content.messages.len() < 100);
        fs::remove_dir_all(&folder).unwrap();
    }

    #[tokio::test]
    async fn a_snapshot_larger_than_the_wal_queue_limit_does_not_trigger_another_rewrite() {
        let (path, owner) = (path("large"), Owner::default());
        let (mut disk, _) = WalWriter::open(&path, &owner).unwrap();
        let mut new = Frames::new_file();
        new.state(Position(1), &vec![7; WAITING_BYTES_MAX]);
        disk.write(Write::Replace(new.into_file(), 1));
        disk.write(Write::Append(message(0, 10), 2));
        while disk.waiting_bytes > 0 {
            poll_fn(|cx| disk.poll_stored(cx)).await;
        }
        assert!(!disk.wants_new());
        disk.finish().await;
        let (disk, content) = WalWriter::open(&path, &owner).unwrap();
        assert!(content.messages.len() == 1 && !disk.wants_new());
        fs::remove_file(&path).unwrap();
    }

    #[test]
    fn each_damaged_wal_is_renamed_without_overwriting_an_earlier_one() {
        let (path, owner) = (path("damaged"), Owner::default());
        for (last, suffix) in [(1, ".old"), (2, ".old.2")] {
            fs::write(&path, [&[0; 512][..], &[last]].concat()).unwrap();
            assert!(WalWriter::open(&path, &owner).unwrap().1.state.is_none());
            assert!(owner.alarms.active()[0].says.ends_with(suffix));
        }
        for (last, suffix) in [(1, ".old"), (2, ".old.2")] {
            assert_eq!(fs::read(beside(&path, suffix)).unwrap().last(), Some(&last));
            fs::remove_file(beside(&path, suffix)).unwrap();
        }
    }

    #[test]
    fn opening_a_foreign_file_as_a_wal_fails_and_leaves_it_unchanged() {
        let (path, owner) = (path("other"), Owner::default());
        fs::write(&path, "a letter to my aunt").unwrap();
        assert_eq!(WalWriter::open(&path, &owner).unwrap_err().kind(), ErrorKind::InvalidData);
        assert_eq!(fs::read(&path).unwrap(), b"a letter to my aunt");
        fs::remove_file(&path).unwrap();
    }
}
