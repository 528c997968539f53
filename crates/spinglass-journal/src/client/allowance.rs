//! Charges a reader's pages to the agent's budget for clients.
//!
//! As the budget fills, pages get smaller. So readers that do not read slow the others down, but do
//! not stop them.

use std::time::Duration;

use bytes::Bytes;
use spinglass_node::budget::{Budget, Charge, SMALL_BYTES};
use spinglass_node::env;

use super::events::JournalEvent;
use crate::entry::Entries;
use crate::limits::PAGE_BYTES;

const PAGE_BYTES_MIN: usize = 4 << 10;
/// A page may take this part of what is left for queues.
const SHARES: usize = 64;
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// The memory for the page that a reader is fetching.
pub(super) struct Allowance {
    bytes: usize,
    /// `None` for a program's own reader.
    charge: Option<Charge>,
}

impl Allowance {
    pub(super) fn new(budget: Option<&Budget>) -> Self {
        let Some(budget) = budget else { return Self { bytes: PAGE_BYTES, charge: None } };
        let bytes = (budget.queue_share() / SHARES).clamp(PAGE_BYTES_MIN, PAGE_BYTES);
        let mut charge = budget.account();
        charge.force(bytes);
        Self { bytes, charge: Some(charge) }
    }

    /// The size of the page to ask for.
    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns the page, which keeps its charge. If it does not fit, it is dropped, and the error
    /// is the allowance with which to fetch it again: for the smallest page, or else for a long
    /// message, once that has room.
    pub(super) async fn admit(self, page: Bytes) -> Result<Bytes, Self> {
        let Some(mut charge) = self.charge else { return Ok(page) };
        let cost = page.len() + Entries::new(&page).count() * size_of::<JournalEvent>();
        if cost <= SMALL_BYTES {
            charge.force(cost);
        } else if charge.resize_read(cost).is_err() {
            drop(page);
            charge.release();
            while self.bytes == PAGE_BYTES_MIN && charge.resize_read(cost).is_err() {
                env::sleep(RETRY_INTERVAL).await;
            }
            return Err(Self { bytes: PAGE_BYTES_MIN, charge: Some(charge) });
        }
        Ok(charge.attach(page))
    }
}
