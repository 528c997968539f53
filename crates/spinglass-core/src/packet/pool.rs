//! Reuses the buffers of fast streams' runs.
//!
//! Packets are released a round's worth at a time. Allocators return such amounts to the system,
//! and a page fault costs more than decrypting and verifying the page's packets.

use alloc::vec::Vec;

use bytes::Bytes;

/// The smallest buffer size that is pooled; smaller buffers are left to the allocator.
const POOLED_BYTES_MIN: usize = 8 << 10;
/// The sizes of pooled buffers are rounded up to multiples of this.
const CLASS_BYTES: usize = 2 << 10;
/// Maximum bytes of unused buffers. Further ones are freed.
const FREE_BYTES_MAX: usize = 16 << 20;

/// The unused buffers of one node, by size.
#[derive(Debug, Default)]
pub(crate) struct Pool(Vec<SizeClass>);

#[derive(Debug, Default)]
struct SizeClass {
    bytes: usize,
    /// Buffers of this size taken in this round; `demand` is the recent peak per round.
    taken: usize,
    demand: usize,
    free: Vec<Vec<u8>>,
}

impl Pool {
    /// A buffer of at least this length. It may contain earlier packets.
    pub(crate) fn take(&mut self, bytes: usize) -> Vec<u8> {
        let mut buffer = self.allocate(bytes);
        buffer.resize(buffer.capacity(), 0);
        buffer
    }

    /// Takes a buffer of at least `bytes` bytes, lets `fill` write to it, and pads the rest with
    /// zeros.
    pub(crate) fn fill(&mut self, bytes: usize, fill: impl FnOnce(&mut Vec<u8>)) -> Bytes {
        let mut buffer = self.allocate(bytes);
        buffer.clear();
        fill(&mut buffer);
        buffer.resize(buffer.capacity(), 0);
        buffer.into()
    }

    fn allocate(&mut self, bytes: usize) -> Vec<u8> {
        if bytes < POOLED_BYTES_MIN {
            return Vec::with_capacity(bytes);
        }
        let bytes = bytes.next_multiple_of(CLASS_BYTES);
        let Some(class) = self.class_mut(bytes) else {
            self.0.push(SizeClass { bytes, taken: 1, ..SizeClass::default() });
            return Vec::with_capacity(bytes);
        };
        class.taken += 1;
        class.free.pop().unwrap_or_else(|| Vec::with_capacity(bytes))
    }

    fn class_mut(&mut self, bytes: usize) -> Option<&mut SizeClass> {
        self.0.iter_mut().find(|class| class.bytes == bytes)
    }

    /// Keeps a buffer for reuse, unless a message or a path's queue still refers to it.
    pub(crate) fn recycle(&mut self, buffer: Bytes) {
        if buffer.is_unique()
            && self.free_bytes() + buffer.len() <= FREE_BYTES_MAX
            && let Some(class) = self.class_mut(buffer.len())
        {
            class.free.push(buffer.into());
        }
    }

    fn free_bytes(&self) -> usize {
        self.0.iter().map(|class| class.bytes * class.free.len()).sum()
    }

    /// Frees the buffers that two more rounds like the recent ones would not need.
    pub(crate) fn on_round(&mut self) {
        self.0.retain_mut(|class| {
            class.demand = core::mem::take(&mut class.taken).max(class.demand * 7 / 8);
            class.free.truncate(2 * class.demand);
            class.demand > 0
        });
        self.0.shrink_to_fit();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BYTES: usize = 30 * CLASS_BYTES;

    /// Simulates a round in which `buffers` buffers are filled with `byte` and returned to the
    /// pool. Returns the first buffer.
    fn round(pool: &mut Pool, buffers: usize, byte: u8) -> Bytes {
        let fill = |_| pool.fill(BYTES, |it| it.resize(BYTES, byte));
        let buffers: Vec<Bytes> = (0..buffers).map(fill).collect();
        let first = buffers[0].clone();
        for buffer in buffers {
            pool.recycle(buffer);
        }
        pool.on_round();
        first
    }

    #[test]
    fn the_pool_reuses_only_unshared_buffers_and_frees_them_when_idle() {
        let mut pool = Pool::default();
        let kept = round(&mut pool, 10, 1);
        for byte in 2..50 {
            drop(round(&mut pool, 10, byte));
        }
        assert_eq!(kept, [1; BYTES].as_slice());
        pool.on_round();
        assert_eq!(pool.free_bytes(), 9 * BYTES, "one idle round frees nothing");
        assert_eq!(pool.take(BYTES - 1), [49; BYTES]);
        for _ in 0..10 {
            pool.on_round();
        }
        assert_eq!(pool.0.capacity(), 0);
    }

    #[test]
    fn the_pool_limits_the_total_size_of_its_unused_buffers() {
        let mut pool = Pool::default();
        round(&mut pool, 1_000, 0);
        assert_eq!(pool.free_bytes(), FREE_BYTES_MAX / BYTES * BYTES);
    }
}
