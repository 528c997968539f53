//! A node's journals, which start with their first use and end with the node.

use std::panic::AssertUnwindSafe;
use std::sync::OnceLock;

use spinglass_journal::Journals;

/// The journals guard their state by locks, which ignore poisoning.
#[derive(Debug, Default)]
pub(super) struct JournalsSlot(AssertUnwindSafe<OnceLock<Journals>>);

impl JournalsSlot {
    pub(super) fn get_or_start(&self, start: impl FnOnce() -> Journals) -> Journals {
        self.0.get_or_init(start).clone()
    }

    pub(super) fn close(&self) {
        if let Some(journals) = self.0.get() {
            journals.close();
        }
    }
}

impl Drop for JournalsSlot {
    fn drop(&mut self) {
        self.close();
    }
}
