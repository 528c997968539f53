//! Shares one copy of each table row and of each member's record among all agents.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use spinglass_core::MemberId;
use spinglass_core::members::{MemberRecord, RecordPool};
use spinglass_core::table::{RowPool, TableRow};

use crate::crypto::mix;

/// A pool through which all simulated agents share one copy of each table row. Clones refer to the
/// same pool.
#[derive(Debug, Clone, Default)]
pub(crate) struct SharedRows(Arc<Mutex<Rows>>);

#[derive(Debug, Default)]
struct Rows {
    /// Weak references to the shared table rows, by content hash. Those that no agent holds any
    /// more are removed periodically.
    rows: BTreeMap<u64, Weak<TableRow>>,
    /// The pool size at which rows that no agent holds are next removed.
    sweep_at: usize,
}

/// The smallest pool size at which unused rows are removed from the pool.
const SWEEP_MIN: usize = 4096;

impl RowPool for SharedRows {
    fn find(&mut self, encoded: &[u8]) -> Option<Arc<TableRow>> {
        let rows = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let row = rows.rows.get(&mix(0, encoded))?.upgrade()?;
        Some(row).filter(|row| row.encoded() == encoded)
    }

    fn add(&mut self, row: &Arc<TableRow>) {
        let mut rows = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if rows.rows.len() >= rows.sweep_at.max(SWEEP_MIN) {
            rows.rows.retain(|_, row| row.strong_count() > 0);
            rows.sweep_at = rows.rows.len() / 4 * 5;
        }
        rows.rows.insert(mix(0, row.encoded()), Arc::downgrade(row));
    }
}

/// The latest record of each member of a world. Clones share one pool.
#[derive(Debug, Clone, Default)]
pub(crate) struct SharedRecords(Arc<Mutex<BTreeMap<MemberId, Arc<MemberRecord>>>>);

impl RecordPool for SharedRecords {
    fn share(&mut self, record: Arc<MemberRecord>) -> Arc<MemberRecord> {
        let mut records = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let latest = records.entry(record.id()).or_insert_with(|| Arc::clone(&record));
        if record.supersedes(latest) {
            *latest = Arc::clone(&record);
        }
        if record == *latest { Arc::clone(latest) } else { record }
    }
}
