//! The one budget for the memory that an agent holds on behalf of its clients.
//!
//! Front ends charge answers, snapshots, cursors, unread messages and incomplete requests to it.
//! Four thresholds keep one kind of use from starving the others:
//!
//! | up to | admits |
//! |---|---|
//! | half | queues of subscriptions, which can leave messages to the histories |
//! | three quarters | pages that readers fetch from histories and journals |
//! | seven eighths | large charges |
//! | all | small charges |
//!
//! No sum of limits can prove that an agent fits into its machine, since its own data and the
//! allocator's waste vary. So the budget also follows the memory that the process really has left,
//! as the memory alarm of `RabbitMQ` does: see [`Budget::fit`].

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;

/// A quarter of the 1 GiB in which an agent must fit. The rest is for its own data, the buffers of
/// its connections, and the work in progress.
const BYTES_MAX: usize = 256 << 20;
/// The budget shrinks no further, so that the longest message can still be read and encoded.
const BYTES_MIN: usize = 96 << 20;
/// The size of a small charge. Each connection may also buffer this much without one.
pub const SMALL_BYTES: usize = 64 << 10;

/// The memory that all clients share. Clones share it.
#[derive(Debug, Clone)]
pub struct Budget(Arc<Counters>);

#[derive(Debug)]
struct Counters {
    used: AtomicUsize,
    size: AtomicUsize,
    size_max: usize,
    /// The process's memory beyond its watermark.
    excess: AtomicUsize,
}

/// A part of a budget, which is free again when this is dropped.
#[derive(Debug)]
pub struct Charge {
    budget: Budget,
    bytes: usize,
}

/// The budget has no room for a charge.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "the agent's {} MiB of memory for clients are in use: ask for less, close clients that do not \
     read, or try again later",
    size >> 20
)]
pub struct OverBudget {
    size: usize,
}

impl Default for Budget {
    fn default() -> Self {
        Self::new(BYTES_MAX)
    }
}

impl Budget {
    /// Creates a budget of this size.
    #[must_use]
    pub fn new(size: usize) -> Self {
        Self(Arc::new(Counters {
            used: AtomicUsize::new(0),
            size: AtomicUsize::new(size),
            size_max: size,
            excess: AtomicUsize::new(0),
        }))
    }

    /// Resizes the budget, so that new charges do not take a process with `resident` bytes beyond
    /// its `watermark`. What is already beyond it counts against all but small charges.
    pub fn fit(&self, resident: usize, watermark: usize) {
        let size = self.used().saturating_add(watermark).saturating_sub(resident);
        self.0.size.store(size.max(BYTES_MIN).min(self.0.size_max), Ordering::Relaxed);
        // A message is no longer charged once it is published, though it may stay in memory. So a
        // steady flow through even the least budget would fill the process.
        self.0.excess.store(resident.saturating_sub(watermark), Ordering::Relaxed);
    }

    /// Whether the process has passed its watermark. Memory that is not charged, since it is
    /// shared or has a limit of its own, must then stop growing.
    #[must_use]
    pub fn is_memory_short(&self) -> bool {
        self.0.excess.load(Ordering::Relaxed) > 0
    }

    /// The sum of charges up to which a use with this share of the budget is admitted.
    fn threshold(&self, eighths: usize) -> usize {
        (self.size() / 8 * eighths).saturating_sub(self.0.excess.load(Ordering::Relaxed))
    }

    fn size(&self) -> usize {
        self.0.size.load(Ordering::Relaxed)
    }

    /// The sum of all charges.
    #[must_use]
    pub fn used(&self) -> usize {
        self.0.used.load(Ordering::Relaxed)
    }

    /// Returns a charge of nothing, which may grow.
    #[must_use]
    pub fn account(&self) -> Charge {
        Charge { budget: self.clone(), bytes: 0 }
    }

    /// Charges `bytes`. It never waits, since a caller that waited would hold them uncharged.
    ///
    /// # Errors
    /// They do not fit.
    pub fn charge(&self, bytes: usize) -> Result<Charge, OverBudget> {
        let mut charge = self.account();
        charge.resize(bytes)?;
        Ok(charge)
    }

    /// Charges a connection's buffer, as [`Charge::resize_buffer`] does.
    ///
    /// # Errors
    /// It is large, and does not fit.
    pub fn charge_buffer(&self, bytes: usize) -> Result<Charge, OverBudget> {
        let mut charge = self.account();
        charge.resize_buffer(bytes)?;
        Ok(charge)
    }

    /// How many bytes a queue may hold now: as many as are left for all queues. This dynamic
    /// threshold (Choudhury and Hahne, 1998) gives a lone slow reader much, and leaves room for the
    /// next one.
    #[must_use]
    pub fn queue_share(&self) -> usize {
        self.threshold(4).saturating_sub(self.used()).max(SMALL_BYTES)
    }
}

impl Charge {
    /// Changes the charge to `bytes`.
    ///
    /// # Errors
    /// It would grow, and does not fit. It then stays as it was.
    pub fn resize(&mut self, bytes: usize) -> Result<(), OverBudget> {
        // Large charges that exceed a shrunken budget must not lock the small ones out.
        let limit =
            if bytes <= SMALL_BYTES { self.budget.0.size_max } else { self.budget.threshold(7) };
        self.resize_within(bytes, limit)
    }

    /// Like [`resize`](Self::resize), but leaves room for readers to finish their long messages.
    ///
    /// # Errors
    /// As `resize`.
    pub fn resize_read(&mut self, bytes: usize) -> Result<(), OverBudget> {
        self.resize_within(bytes, self.budget.threshold(6))
    }

    fn resize_within(&mut self, bytes: usize, limit: usize) -> Result<(), OverBudget> {
        if bytes <= self.bytes {
            self.force(bytes);
            return Ok(());
        }
        let grown = |used: usize| used.checked_add(bytes - self.bytes).filter(|it| *it <= limit);
        if self.budget.0.used.try_update(Ordering::Relaxed, Ordering::Relaxed, grown).is_err() {
            return Err(OverBudget { size: self.budget.size() });
        }
        self.bytes = bytes;
        Ok(())
    }

    /// Like [`resize`](Self::resize), for the one buffer of a connection, which is free while it is
    /// small. Ordinary calls then work however full the budget is.
    ///
    /// # Errors
    /// As `resize`.
    pub fn resize_buffer(&mut self, bytes: usize) -> Result<(), OverBudget> {
        self.resize(if bytes > SMALL_BYTES { bytes } else { 0 })
    }

    /// Gives all of the charge back.
    pub fn release(&mut self) {
        self.force(0);
    }

    /// Changes the charge to `bytes`, for a holder that bounds itself.
    pub fn force(&mut self, bytes: usize) {
        if bytes > self.bytes {
            self.budget.0.used.fetch_add(bytes - self.bytes, Ordering::Relaxed);
        } else if bytes < self.bytes {
            self.budget.0.used.fetch_sub(self.bytes - bytes, Ordering::Relaxed);
        }
        self.bytes = bytes;
    }

    /// Returns `bytes`, which keep this charge until their last slice is dropped.
    #[must_use]
    pub fn attach(self, bytes: Bytes) -> Bytes {
        Bytes::from_owner(Charged { bytes, _charge: self })
    }

    /// The budget of which this is a part.
    #[must_use]
    pub const fn budget(&self) -> &Budget {
        &self.budget
    }
}

struct Charged {
    bytes: Bytes,
    _charge: Charge,
}

impl AsRef<[u8]> for Charged {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.release();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_charges_leave_room_for_small_ones_and_all_is_given_back() {
        let budget = Budget::new(8 << 20);
        let mut large = budget.charge(7 << 20).unwrap();
        let refusal = budget.charge(SMALL_BYTES + 1).unwrap_err();
        assert!(refusal.to_string().contains("8 MiB"), "{refusal}");
        assert!(large.resize((7 << 20) + 1).is_err());
        let small = Vec::from_iter(std::iter::from_fn(|| budget.charge(SMALL_BYTES).ok()));
        assert_eq!((small.len(), budget.used()), (16, 8 << 20));
        large.resize(1).unwrap();
        drop(small);
        assert_eq!(budget.used(), 1);
        drop(large);
        assert_eq!(budget.used(), 0);
    }

    #[test]
    fn memory_beyond_the_watermark_displaces_large_charges_but_no_small_ones() {
        let budget = Budget::default();
        budget.fit(560 << 20, 512 << 20);
        assert!(budget.charge(36 << 20).is_ok());
        assert!(budget.charge(37 << 20).is_err());

        budget.fit(100 << 20, 512 << 20);
        let _held = budget.charge(200 << 20).unwrap();
        budget.fit(900 << 20, 512 << 20);
        assert!(budget.charge(SMALL_BYTES).is_ok());
    }

    #[test]
    fn the_budget_shrinks_near_the_watermark_and_grows_back() {
        let budget = Budget::default();
        let _held = budget.charge(100 << 20).unwrap();
        budget.fit(484 << 20, 512 << 20);
        assert!(!budget.is_memory_short());
        assert!(budget.charge(12 << 20).is_ok());
        let refusal = budget.charge(13 << 20).unwrap_err();
        assert!(refusal.to_string().contains("128 MiB"), "{refusal}");

        budget.fit(900 << 20, 512 << 20);
        assert!(budget.is_memory_short());
        assert!(budget.charge(SMALL_BYTES + 1).is_err());
        assert!(budget.charge(SMALL_BYTES).is_ok());

        budget.fit(150 << 20, 512 << 20);
        assert!(!budget.is_memory_short());
        assert!(budget.charge(124 << 20).is_ok());
        assert!(budget.charge(125 << 20).is_err());
    }
}
