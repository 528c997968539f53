//! Reuses the memory of a fast stream's packets.
//!
//! Packets are released a round's worth at a time. Allocators return such amounts to the system,
//! and a page fault costs more than decrypting and verifying the page's packets.

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::vec::Vec;

use bytes::{Bytes, BytesMut};

/// Bytes of a slab. A message that the application keeps holds on to all of them.
pub(super) const SLAB_BYTES: usize = 64 << 10;
/// Bytes in a round from which a stream uses slabs.
const FAST_BYTES: usize = 4 * SLAB_BYTES;
/// Full slabs that are watched for reuse. Older ones go back to the allocator.
const FULL_MAX: usize = 1024;
/// Slabs that wait for reuse, and no more than the last round needed twice.
const FREE_MAX: usize = 128;

/// How long packets are held. Only those of one kind share a slab.
#[derive(Debug, Clone, Copy)]
pub(super) enum Term {
    Short,
    Long,
}

/// The source of one stream's buffers.
#[derive(Debug, Default)]
pub(super) struct Slabs {
    /// Bytes stored in this round.
    stored: usize,
    pool: Option<Box<Pool>>,
}

#[derive(Debug, Default)]
struct Pool {
    short: BytesMut,
    long: BytesMut,
    full: VecDeque<BytesMut>,
    free: Vec<BytesMut>,
}

impl Slabs {
    /// Bytes that the next short-term buffer should have at most, given that it needs `least`.
    pub(super) fn room(&self, least: usize) -> usize {
        let left = self.pool.as_ref().map(|pool| pool.short.capacity());
        left.filter(|left| *left >= least).unwrap_or(SLAB_BYTES)
    }

    /// A buffer of `bytes`, which `fill` appends.
    pub(super) fn store(
        &mut self,
        term: Term,
        bytes: usize,
        fill: impl FnOnce(&mut BytesMut),
    ) -> Bytes {
        self.stored += bytes;
        let Some(pool) = &mut self.pool else {
            let mut buffer = BytesMut::with_capacity(bytes);
            fill(&mut buffer);
            return buffer.freeze();
        };
        let Pool { short, long, full, free } = &mut **pool;
        let slab = match term {
            Term::Short => short,
            Term::Long => long,
        };
        if slab.capacity() < bytes {
            let is_unused = full.front_mut().is_some_and(|it| it.try_reclaim(SLAB_BYTES));
            let reused = if is_unused { full.pop_front() } else { free.pop() };
            let next = reused.unwrap_or_else(|| BytesMut::with_capacity(SLAB_BYTES));
            if full.len() >= FULL_MAX {
                full.pop_front();
            }
            full.push_back(core::mem::replace(slab, next));
        }
        fill(slab);
        slab.split().freeze()
    }

    /// Collects the slabs that no packet uses any more. A slow stream keeps none.
    pub(super) fn on_round(&mut self) {
        let stored = core::mem::take(&mut self.stored);
        if stored < FAST_BYTES {
            self.pool = None;
            return;
        }
        let Pool { full, free, .. } = &mut **self.pool.get_or_insert_with(|| {
            let [short, long] = [SLAB_BYTES; 2].map(BytesMut::with_capacity);
            Box::new(Pool { short, long, ..Pool::default() })
        });
        full.retain_mut(|slab| {
            let is_unused = slab.try_reclaim(SLAB_BYTES);
            free.extend(is_unused.then(|| core::mem::take(slab)));
            !is_unused
        });
        free.truncate(FREE_MAX.min(2 * stored / SLAB_BYTES));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn round(slabs: &mut Slabs, byte: u8) -> Vec<Bytes> {
        let store = |_| slabs.store(Term::Short, 1000, |it| it.extend_from_slice(&[byte; 1000]));
        let buffers = (0..650).map(store).collect();
        slabs.on_round();
        buffers
    }

    #[test]
    fn slabs_are_reused_around_one_that_is_kept_and_freed_when_the_stream_rests() {
        let mut slabs = Slabs::default();
        round(&mut slabs, 0);
        let kept = round(&mut slabs, 1).swap_remove(0);
        (2..50).for_each(|byte| drop(round(&mut slabs, byte)));
        assert_eq!(kept, [1; 1000].as_slice());
        let pool = slabs.pool.as_ref().expect("the stream is fast");
        assert_eq!((pool.full.len(), pool.free.len()), (10, 10));
        slabs.on_round();
        assert!(slabs.pool.is_none());
    }
}
