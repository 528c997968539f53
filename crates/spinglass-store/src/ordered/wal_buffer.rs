//! Buffers the write-ahead log: messages in arrival order, interleaved with the protocol's records.

use bytes::Bytes;
use spinglass_order::{MemberIncarnation, Record};

use super::position::Position;
use super::wal_format::Frames;

/// A pending write to the write-ahead log: its bytes, and the number of the last record in them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Write {
    /// Bytes to append to the write-ahead log, and the number of their last record.
    Append(Bytes, u64),
    /// The full contents of a new write-ahead log file that replaces the old one, and the number of
    /// its last record.
    Replace(Bytes, u64),
}

/// A buffer of write-ahead log frames that have not yet been passed to the writer thread.
#[derive(Debug, Default)]
pub(super) struct WalBuffer {
    frames: Frames,
    /// The number of the last record in the buffered frames.
    last: Option<u64>,
    /// The number of the record that starts a new log file, while that file waits for the
    /// application's snapshot.
    begins: Option<u64>,
    /// The contents of a replacement log file that is ready to be written, and the number of its
    /// last record.
    new: Option<(Bytes, u64)>,
}

impl WalBuffer {
    pub(super) fn message(&mut self, sender: MemberIncarnation, number: u64, message: &[u8]) {
        // A new file gets all messages that are here once it begins.
        if self.begins.is_none() {
            self.frames.message(sender, number, message);
        }
    }

    /// Buffers a consensus record. Returns its number if it starts a new log file, which needs an
    /// application snapshot.
    pub(super) fn record(&mut self, record: &Record) -> Option<u64> {
        let begins = record.state.map(|_| record.number);
        if begins.is_some() {
            self.frames = Frames::default();
            self.begins = begins;
        }
        self.frames.record(&record.bytes);
        self.last = Some(record.number);
        begins
    }

    /// Builds the replacement log file that `record` requested, from the snapshot, all uncommitted
    /// messages and the buffered records.
    pub(super) fn begin<'a>(
        &mut self,
        record: u64,
        position: Position,
        state: &[u8],
        messages: impl IntoIterator<Item = (MemberIncarnation, u64, &'a Bytes)>,
    ) {
        if self.begins != Some(record) {
            // Another one has begun since.
            return;
        }
        self.begins = None;
        let records = self.frames.take();
        let mut file = Frames::new_file();
        file.state(position, state);
        for (sender, number, message) in messages {
            file.message(sender, number, message);
        }
        file.append(&records);
        self.new = self.last.take().map(|last| (file.into_file(), last));
    }

    /// Takes the next write for the log file. Payloads are held until a consensus record follows,
    /// since nothing depends on them before that.
    pub(super) fn poll(&mut self) -> Option<Write> {
        if let Some((file, last)) = self.new.take() {
            return Some(Write::Replace(file, last));
        }
        let last = self.last.take_if(|_| self.begins.is_none())?;
        Some(Write::Append(self.frames.take(), last))
    }
}

#[cfg(test)]
mod tests {
    use spinglass_node::storage::records;
    use spinglass_order::Index;

    use super::*;
    use crate::ordered::wal_format::{RECORD, TAG};

    fn record(number: u64, state: Option<u64>) -> Record {
        Record { number, bytes: vec![number as u8], state: state.map(Index) }
    }

    #[test]
    fn the_wal_defers_payloads_until_a_log_record_and_a_rewrite_until_its_snapshot() {
        let (mut written, sender) = (WalBuffer::default(), MemberIncarnation::default());
        written.message(sender, 0, b"first");
        assert_eq!(written.poll(), None);
        written.record(&record(1, None));
        assert!(matches!(written.poll(), Some(Write::Append(_, 1))));
        assert_eq!(written.poll(), None);

        assert_eq!(written.record(&record(2, Some(0))), Some(2));
        written.message(sender, 1, b"second");
        written.record(&record(3, None));
        assert_eq!(written.poll(), None);
        written.begin(1, Position(5), b"old", []);
        assert_eq!(written.poll(), None);
        let second = Bytes::from_static(b"second");
        written.begin(2, Position(5), b"state", [(sender, 1, &second)]);
        let Some(Write::Replace(bytes, 3)) = written.poll() else { panic!("there is a new file") };
        let last = records::read(&bytes, TAG.len()).records.pop().unwrap();
        assert_eq!(bytes[last], [RECORD, 3]);
        assert_eq!(written.poll(), None);
    }
}
