//! Charges the pages that a client's subscription is fetching to the agent's budget.
//!
//! Live messages are shared among subscriptions, but each reads its own copy from a history.

use std::time::Duration;

use spinglass_core::MESSAGE_BYTES_MAX;

use crate::budget::Charge;
use crate::delivery::queue::Queue;
use crate::env;

/// Assumed of a page before it arrives. It has a few records, each of at most one burst.
const PAGE_BYTES: usize = 1 << 20;
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// The memory of one pass over a history; none for a subscription without a budget.
#[derive(Debug)]
pub(super) struct Allowance(Option<Charge>);

/// The bytes that a pass holds outside its subscription's queue.
#[derive(Debug, Clone, Copy)]
pub(super) struct Held {
    /// Messages that are partly read.
    pub(super) open: usize,
    /// Pages that were requested ahead.
    pub(super) ahead: usize,
}

impl Allowance {
    pub(super) fn of(queue: &Queue) -> Self {
        Self(queue.budget().map(|budget| budget.account()))
    }

    /// How many pages may be fetched at once.
    pub(super) fn window(&self) -> usize {
        self.0.as_ref().map_or(usize::MAX, |it| it.budget().queue_share() / PAGE_BYTES)
    }

    /// Waits until the queue has room, and the budget has for another page. `None` if the queue is
    /// closed.
    pub(super) async fn wait_for_room(&mut self, queue: &Queue, held: Held) -> Option<()> {
        let Some(charge) = &mut self.0 else { return queue.room().await };
        // A long message is charged whole, or all readers could get stuck halfway through one.
        let is_long = held.open > PAGE_BYTES;
        if !is_long {
            // Readers that kept a page's worth while they wait could wait for each other.
            charge.force(held.open + held.ahead);
        }
        queue.room().await?;
        loop {
            let granted = if is_long {
                charge.resize(held.open.max(MESSAGE_BYTES_MAX + PAGE_BYTES))
            } else {
                charge.resize_read(held.open + held.ahead + PAGE_BYTES)
            };
            if granted.is_ok() {
                return Some(());
            }
            if queue.is_closed() {
                return None;
            }
            env::sleep(RETRY_INTERVAL).await;
        }
    }
}
