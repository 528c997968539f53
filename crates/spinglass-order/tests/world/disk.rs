//! A node's disk. A crash leaves what was synced, and perhaps a part of what was not.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use spinglass_order::{MemberIncarnation, Record, read};

use super::{App, Rng};

/// The numbers of the stored packets, by sender.
pub(crate) type Packets = BTreeMap<MemberIncarnation, BTreeSet<u64>>;

/// One unsynced write: its log records, the packets stored before them, and the application's
/// snapshot if the records begin a new file.
#[derive(Debug)]
struct Batch {
    number: u64,
    bytes: Vec<u8>,
    packets: Packets,
    state: Option<App>,
}

#[derive(Debug, Default)]
pub(crate) struct Disk {
    pub(crate) file: Vec<u8>,
    pub(crate) packets: Packets,
    pub(crate) state: App,
    unsynced: VecDeque<Batch>,
}

impl Disk {
    /// Writes a batch of log records without syncing it. Returns the number of the last record.
    pub(crate) fn write(
        &mut self,
        records: &[Record],
        packets: impl FnOnce() -> Packets,
        app: &App,
    ) -> Option<u64> {
        let number = records.last()?.number;
        let is_new = records.iter().any(|record| record.state.is_some());
        assert!(!is_new || records[0].state.is_some(), "a file begins in the middle");
        let bytes = records.iter().flat_map(|record| record.bytes.iter().copied()).collect();
        let (packets, state) = (packets(), is_new.then(|| app.clone()));
        self.unsynced.push_back(Batch { number, bytes, packets, state });
        Some(number)
    }

    pub(crate) fn sync(&mut self, number: u64) {
        let count = self.unsynced.iter().take_while(|batch| batch.number <= number).count();
        for batch in self.unsynced.drain(..count) {
            self.packets = batch.packets;
            match batch.state {
                Some(state) => (self.file, self.state) = (batch.bytes, state),
                None => self.file.extend(batch.bytes),
            }
        }
    }

    /// Whether the synced file has a snapshot, from which a restarted member would resume in the
    /// group.
    pub(crate) fn has_log(&self) -> bool {
        read(&self.file).is_ok_and(|saved| saved.state().is_some())
    }

    /// Simulates a crash: keeps the synced data and a random prefix of the unsynced appends.
    pub(crate) fn torn(mut self, rng: &mut Rng) -> Self {
        let appended = self.unsynced.drain(..).take_while(|batch| batch.state.is_none());
        let appended: Vec<Batch> = appended.collect();
        let bytes: usize = appended.iter().map(|batch| batch.bytes.len()).sum();
        let mut left = rng.below(bytes as u64 + 1) as usize;
        for mut batch in appended {
            if left == 0 {
                break;
            }
            batch.bytes.truncate(left);
            left -= batch.bytes.len();
            self.file.extend(batch.bytes);
            self.packets = batch.packets;
        }
        self
    }
}
