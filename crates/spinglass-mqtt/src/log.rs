//! A file of the broker: a snapshot, followed by changes.

use std::io;
use std::path::{Path, PathBuf};
use std::slice::Iter;

use spinglass::env::fs;
use spinglass::gateway::{Malformed, Put as _, Reader};
use spinglass::storage::{LogFile, records};

use crate::protocol::codec::Codec;
use crate::protocol::records::SessionRecord;
use crate::protocol::wire::{self, ClientKey, Envelope};

/// The record type of one of the broker's log files, with that file's header and snapshot
/// threshold.
pub(super) trait Format: Codec + Send + 'static {
    /// The file's first line, which identifies its format and version.
    const MAGIC: &[u8];
    /// The first line of version 2, whose records are all valid in later versions.
    const MAGIC_V2: &[u8];
    /// The first line of version 1, which has those records in another framing.
    const MAGIC_V1: &[u8];
    /// A new snapshot is due when the appended changes exceed the size of the last snapshot by this
    /// many bytes.
    const SLACK_BYTES: usize;
}

/// Records are encoded and written in slices of about this size, so that a write needs no second
/// copy of the queues in memory.
const SLICE_BYTES: usize = 3 << 20;

const RETAINED: u8 = 1;
const WILL: u8 = 2;
/// The marker byte before a saved MQTT will that lacks the retain flag.
const UNRETAINED: u8 = 0xff;

/// A record of the file of retained messages and pending wills.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Record {
    Retained(Envelope),
    /// A client's pending will message, or `None` to record that it has none.
    Will(ClientKey, Option<Envelope>),
}

impl Format for Record {
    const MAGIC: &[u8] = b"spinglass mqtt 2\n";
    const MAGIC_V2: &[u8] = Self::MAGIC;
    const MAGIC_V1: &[u8] = b"spinglass mqtt 1\n";
    const SLACK_BYTES: usize = 4 << 20;
}

impl Format for SessionRecord {
    const MAGIC: &[u8] = b"spinglass mqtt sessions 3\n";
    const MAGIC_V2: &[u8] = b"spinglass mqtt sessions 2\n";
    const MAGIC_V1: &[u8] = b"spinglass mqtt sessions 1\n";
    /// The bytes by which the sessions file may exceed twice its last snapshot's size before a new
    /// snapshot is written. It is large because each snapshot rewrites all queues.
    const SLACK_BYTES: usize = 32 << 20;
}

impl Codec for Record {
    fn encode(&self, out: &mut Vec<u8>) {
        let (kind, client, envelope) = match self {
            Self::Retained(envelope) => (RETAINED, None, Some(envelope)),
            Self::Will(client, will) => (WILL, Some(*client), will.as_ref()),
        };
        out.put_u8(kind);
        client.inspect(|it| out.put_u64(*it));
        out.extend(client.and(envelope).filter(|it| !it.message.retain).map(|_| UNRETAINED));
        envelope.inspect(|it| it.encode(out));
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        match reader.u8()? {
            RETAINED => Envelope::parse(reader.rest()).map(Self::Retained),
            WILL => {
                let (client, will) = (reader.u64()?, reader.rest());
                let will = will.strip_prefix(&[UNRETAINED]).unwrap_or(will);
                Ok(Self::Will(client, Envelope::parse(will).ok()))
            }
            _ => Err(Malformed),
        }
    }
}

/// Returns the intact records of a file, and whether any was damaged; `None` for an unknown format.
pub(super) fn parse<R: Format>(file: &[u8]) -> Option<(Vec<R>, bool)> {
    if !file.starts_with(R::MAGIC) && !file.starts_with(R::MAGIC_V2) {
        return file.strip_prefix(R::MAGIC_V1).map(parse_v1);
    }
    let recovered = records::read(file, R::MAGIC.len());
    let (mut parsed, mut is_damaged) = (Vec::new(), recovered.is_damaged);
    for body in recovered.records {
        match R::parse(&file[body]) {
            Ok(record) => parsed.push(record),
            Err(Malformed) => is_damaged = true,
        }
    }
    Some((parsed, is_damaged))
}

/// Reads records of version 1: `length u32, its complement, hash u64, body`. A truncated last
/// record does not count as damage.
pub(super) fn parse_v1<R: Codec>(bytes: &[u8]) -> (Vec<R>, bool) {
    let (mut reader, mut records, mut is_damaged) = (Reader::new(bytes), Vec::new(), false);
    while let (Ok(length), Ok(inverse), Ok(hash)) = (reader.u32(), reader.u32(), reader.u64()) {
        if length != !inverse {
            return (records, is_damaged || reader.rest().iter().any(|byte| *byte != 0));
        }
        let Ok(body) = reader.bytes(length as usize) else { break };
        match R::parse(body) {
            Ok(record) if wire::hash(&[body]) == hash => records.push(record),
            _ => is_damaged = true,
        }
    }
    (records, is_damaged)
}

/// An open file of checksummed records. All methods block.
#[derive(Debug)]
pub(super) struct Log {
    file: LogFile,
    /// The size of the log file beyond which a new snapshot is due; `None` if one is due now.
    size_limit: Option<u64>,
    /// The path of the backup copy that was made if the file was found damaged on opening.
    pub(super) damaged: Option<PathBuf>,
}

impl Log {
    /// A log whose first write replaces the file.
    pub(super) fn new(path: &Path) -> Self {
        Self { file: LogFile::new(path, 0, 0), size_limit: None, damaged: None }
    }

    pub(super) fn open<R: Format>(path: &Path) -> io::Result<(Self, Vec<R>)> {
        let mut log = Self::new(path);
        let Some(bytes) = fs::read(path)? else { return Ok((log, Vec::new())) };
        let unknown = || io::Error::other("its format is unknown: restore it, or move it away");
        let (records, is_damaged) = parse(&bytes).ok_or_else(unknown)?;
        let name = || fs::beside(path, &format!(".damaged-{:016x}", wire::hash(&[&bytes])));
        log.damaged = is_damaged.then(name);
        if let Some(copy) = &log.damaged {
            replace(copy, &bytes)?;
        }
        Ok((log, records))
    }

    /// Whether the next write to the log file must be a full snapshot rather than an append, as at
    /// startup and after an error.
    pub(super) const fn needs_snapshot(&self) -> bool {
        self.size_limit.is_none()
    }

    /// Makes the next write a snapshot, since changes were left out.
    pub(super) const fn want_snapshot(&mut self) {
        self.size_limit = None;
    }

    pub(super) fn write<R: Format>(&mut self, records: &[R]) -> io::Result<()> {
        if let Some(limit) = self.size_limit.take() {
            append_all(&mut self.file, records.iter())?;
            self.size_limit = (self.file.end() <= limit).then_some(limit);
        } else {
            self.write_snapshot(records)?;
            self.size_limit = Some(2 * self.file.end() + R::SLACK_BYTES as u64);
        }
        Ok(())
    }

    fn write_snapshot<R: Format>(&mut self, records: &[R]) -> io::Result<()> {
        let (mut records, mut first_slice) = (records.iter(), R::MAGIC.to_vec());
        fill_slice(&mut records, &mut first_slice);
        records::finish_file(&mut first_slice, R::MAGIC.len());
        if records.len() == 0 {
            return self.file.replace(&first_slice, replace);
        }
        let path = self.file.path().to_owned();
        let mut aside = LogFile::new(&fs::beside(&path, ".new"), 0, 0);
        let written = aside
            .replace(&first_slice, replace)
            .and_then(|()| append_all(&mut aside, records))
            .and_then(|()| fs::rename(aside.path(), &path));
        if written.is_err() {
            // On a full disk, the next attempt needs this space.
            let _ = fs::remove(aside.path());
        }
        written?;
        self.file = LogFile::new(&path, aside.end(), 0);
        Ok(())
    }
}

fn append_all<R: Codec>(file: &mut LogFile, mut records: Iter<'_, R>) -> io::Result<()> {
    let mut slice = Vec::new();
    while records.len() > 0 {
        slice.clear();
        fill_slice(&mut records, &mut slice);
        file.append(&mut slice)?;
    }
    Ok(())
}

/// Encodes the next records, until `slice` has [`SLICE_BYTES`].
fn fill_slice<R: Codec>(records: &mut Iter<'_, R>, slice: &mut Vec<u8>) {
    while slice.len() < SLICE_BYTES
        && let Some(record) = records.next()
    {
        records::push(slice, &[&record.to_bytes()]);
    }
}

fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    fs::replace_by(path, bytes, |path, bytes| fs::replace_content(path, bytes, 0o600))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::Message;

    fn records() -> Vec<Record> {
        let message =
            |topic: &str| Message { topic: topic.into(), retain: true, ..Message::default() };
        let [a, b] = ["a", "b"].map(|topic| Envelope::new(message(topic), 0));
        vec![Record::Retained(a), Record::Will(7, Some(b)), Record::Will(7, None)]
    }

    #[test]
    fn a_log_of_version_1_drops_an_interrupted_write_and_detects_any_changed_byte() {
        let (records, mut bytes, mut ends) = (records(), Vec::new(), Vec::new());
        for record in &records {
            let body = record.to_bytes();
            bytes.put_u32(body.len() as u32);
            bytes.put_u32(!(body.len() as u32));
            bytes.put_u64(wire::hash(&[&body]));
            bytes.put(&body);
            ends.push(bytes.len());
        }
        for at in 0..bytes.len() {
            let whole = ends.iter().filter(|end| **end <= at).count();
            assert_eq!(parse_v1(&bytes[..at]), (records[..whole].to_vec(), false));
            let mut changed = bytes.clone();
            changed[at] ^= 4;
            let (intact, is_damaged) = parse_v1(&changed);
            assert!(is_damaged && intact.iter().all(|it| records.contains(it)), "byte {at}");
        }
    }

    #[test]
    fn snapshots_and_changes_of_several_slices_are_read_whole() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("state.mqtt");
        let mut records = Vec::new();
        for number in 0..20 {
            let (topic, payload) = (number.to_string().into(), vec![7; SLICE_BYTES / 4].into());
            let message = Message { topic, payload, retain: true, ..Message::default() };
            records.push(Record::Retained(Envelope::new(message, 0)));
        }
        let (mut log, _) = Log::open::<Record>(&path).unwrap();
        for records in records.chunks(10) {
            log.write(records).unwrap();
        }
        assert!(Log::open::<Record>(&path).unwrap().1 == records);
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }

    #[test]
    fn a_damaged_log_file_is_backed_up_and_an_unknown_format_is_refused() {
        let folder = spinglass_testbed::scratch("mqtt-log");
        fs::create_dir_all(&folder).unwrap();
        let (path, records) = (folder.join("state.mqtt"), records());
        let (mut log, _) = Log::open::<Record>(&path).unwrap();
        for records in records.chunks(1) {
            log.write(records).unwrap();
        }
        let mut bytes = fs::read(&path).unwrap();
        bytes[Record::MAGIC.len() + 18] ^= 1;
        fs::write(&path, &bytes).unwrap();
        let (log, intact) = Log::open::<Record>(&path).unwrap();
        assert_eq!((&*intact, fs::read(log.damaged.unwrap()).unwrap()), (&records[1..], bytes));
        fs::write(&path, "spinglass mqtt 3\n").unwrap();
        assert!(Log::open::<Record>(&path).is_err());
        fs::remove_dir_all(folder).unwrap();
    }
}
