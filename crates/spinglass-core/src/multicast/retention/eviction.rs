//! Releases packets before their time when the buffers are full.

use alloc::vec::Vec;

use super::buffered::Victim;
use super::keep::QUIET_ONE_IN;
use crate::id::StreamId;
use crate::multicast::Multicast;
use crate::multicast::repair::catch_up::BACKLOG_BYTES;
use crate::multicast::streams::set::Class;
use crate::multicast::streams::stream::Stream;
use crate::time::Instant;

/// Buffers count as too small if they hold packets for fewer rounds than this: a repair request
/// comes within milliseconds, and a digest reveals remaining losses in the next round.
const SHORT_ROUNDS: u32 = 2;

impl Multicast {
    /// The bytes by which retained packets exceed their part of the buffers.
    fn retained_surplus(&self) -> usize {
        let streams = self.streams.dormant().chain(self.streams.active());
        let bytes: usize = streams.map(Stream::retained_bytes).sum();
        bytes.saturating_sub(self.config.buffer_bytes_max / QUIET_ONE_IN)
    }

    /// Evicts packets of idle streams until the buffers shrink to `target` bytes. Packets retained
    /// for later subscribers go last, and only beyond their part of the buffers: no history
    /// replaces them, while a busy stream can do without its oldest packets.
    fn release_quiet(&mut self, mut target: usize) {
        let mut excess = self.buffered.bytes() - target;
        let is_quiet = |it: &&Stream| {
            it.newest.quiet_rounds(self.round) > self.config.idle_rounds.into()
                && !it.window.has_holes()
                && it.awaited_until < self.round
        };
        let (dormant, active) = (self.streams.dormant(), self.streams.active().filter(is_quiet));
        let is_tail = |it: &&Stream| !it.newest.is_retained();
        let tails = dormant.clone().take_while(is_tail).chain(active.clone().filter(is_tail));
        let retained =
            dormant.chain(active).filter(|it| !is_tail(it) && it.class != Class::Internal);
        let held = |it: &Stream| it.window.all_held().bytes;
        let mut chosen = choose(tails, &mut excess, held);
        let spared = if excess > 0 { excess.saturating_sub(self.retained_surplus()) } else { 0 };
        target += spared;
        excess -= spared;
        chosen.extend(choose(retained, &mut excess, held));
        if excess + spared > 0 {
            self.buffered.set_exhausted(Victim::Quiet, self.round);
        }
        for id in chosen {
            let is_retained = self.streams.get(&id).is_some_and(|it| it.newest.is_retained());
            self.limit_stats_mut().retained_dropped += u64::from(is_retained);
            let Some(stream) = self.streams.get_mut(&id) else { continue };
            while self.buffered.bytes() > target {
                let pool = &mut self.runs.get_or_insert_default().pool;
                let released = stream.window.release_oldest(self.buffered.bytes() - target, pool);
                if released.packets == 0 {
                    break;
                }
                self.buffered.remove(released);
            }
        }
    }

    /// Evicts old packets of the stream that buffers the most, until the buffers shrink to `target`
    /// bytes. Otherwise a stream that has slowed down would leave no space for the others.
    fn release_largest(&mut self, target: usize) {
        let is_old = |it: &Stream| {
            it.window
                .oldest_round()
                .is_some_and(|came| self.round.saturating_sub(came) >= SHORT_ROUNDS)
        };
        let streams = self.streams.active_mut().filter(|it| !it.newest.is_retained());
        if let Some(stream) = streams.max_by_key(|it| it.window.held_bytes()) {
            while self.buffered.bytes() > target && is_old(stream) {
                let pool = &mut self.runs.get_or_insert_default().pool;
                let released = stream.window.release_oldest(self.buffered.bytes() - target, pool);
                self.buffered.remove(released);
            }
        }
        if self.buffered.bytes() > target {
            self.buffered.set_exhausted(Victim::Largest, self.round);
        }
    }

    /// Evicts packets to keep the buffers within their size limit: first from idle streams, then
    /// from the largest stream, and finally from `id`, which just grew.
    pub(in crate::multicast) fn make_room(&mut self, id: StreamId, now: Instant) {
        let most = self.config.catch_up_bytes_max();
        let usual = match self.pace.receivers_lag() {
            true => most,
            false => self.repair.catch_up.buffer_bytes(&self.config),
        };
        if self.buffered.bytes() > usual && !self.buffered.is_exhausted(Victim::Quiet, self.round) {
            self.release_quiet(usual - usual / 16);
        }
        if self.buffered.bytes() > usual
            && !self.buffered.is_exhausted(Victim::Largest, self.round)
            && self
                .streams
                .get(&id)
                .is_some_and(|it| it.window.held_bytes() < self.buffered.bytes() / 2)
        {
            self.release_largest(usual - usual / 64);
        }
        let Some(stream) = self.streams.get_mut(&id) else { return };
        while self.buffered.bytes() > usual || stream.window.is_overfull() {
            let young = SHORT_ROUNDS.min(self.config.idle_rounds.into());
            if stream
                .window
                .oldest_round()
                .is_some_and(|came| self.round.saturating_sub(came) < young)
            {
                // A backlog must not displace packets that may still be waiting to leave.
                let has_capacity = self.buffered.bytes() <= most && !stream.window.is_overfull();
                if self.repair.catch_up.has_backlog && has_capacity {
                    break;
                }
                self.pace.overload.shortened(now);
                if has_capacity && stream.window.oldest_round() == Some(self.round) {
                    break;
                }
            }
            let excess = self.buffered.bytes().saturating_sub(usual);
            let pool = &mut self.runs.get_or_insert_default().pool;
            let released = stream.window.release_oldest(excess, pool);
            if released.packets == 0 {
                // Everything held waits for a hole. Without room to catch up, it is reported as a
                // gap when the batch is delivered.
                self.repair.catch_up.has_backlog = true;
                if self.buffered.bytes() > most || stream.window.is_overfull() {
                    stream.window.give_up_first();
                    stream.credit = BACKLOG_BYTES;
                }
                break;
            }
            self.buffered.remove(released);
        }
    }
}

/// Returns the first of `streams` that free `excess` bytes together, and subtracts their bytes.
pub(super) fn choose<'a>(
    streams: impl Iterator<Item = &'a Stream>,
    excess: &mut usize,
    bytes_of: impl Fn(&Stream) -> usize,
) -> Vec<StreamId> {
    let mut chosen = Vec::new();
    for stream in streams {
        if *excess == 0 {
            break;
        }
        let bytes = bytes_of(stream);
        if bytes > 0 {
            chosen.push(stream.id);
        }
        *excess = excess.saturating_sub(bytes);
    }
    chosen
}
