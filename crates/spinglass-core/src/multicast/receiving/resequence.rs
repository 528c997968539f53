//! Merges the packets of a stream's two narrow trees into their order.
//!
//! One tree usually reaches a member before the other. Its *early* packets are forwarded at once,
//! but enter their stream only after those before them. So a skipped number is no loss, until both
//! trees have passed it or the later one has fallen silent.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::ops::Range;

use super::receive::Hop;
use crate::id::StreamId;
use crate::interest::share::PacketKey;
use crate::members::Lane;
use crate::multicast::{Cx, Multicast};
use crate::packet::held::HeldRun;
use crate::time::Instant;

/// The limits on the early packets of all streams. Beyond them, skipped packets count as missing.
const BYTES_MAX: usize = 8 << 20;
const RUNS_MAX: usize = 1024;

#[derive(Debug)]
struct Early {
    run: HeldRun,
    hop: Hop,
    lane: Option<Lane>,
    since: Instant,
}

#[derive(Debug, Default)]
pub(in crate::multicast) struct Resequencer {
    /// By stream and first sequence number. The runs of a stream do not overlap.
    runs: BTreeMap<(StreamId, u64), Early>,
    bytes: usize,
}

impl Resequencer {
    fn of(&self, id: StreamId) -> impl Iterator<Item = &Early> {
        self.runs.range((id, 0)..=(id, u64::MAX)).map(|(_, early)| early)
    }

    /// Removes a stream's first run if it `is_due`, or if nothing is left to wait for.
    fn pop(&mut self, id: StreamId, is_due: impl Fn(&Early) -> bool) -> Option<Early> {
        let first = self.of(id).next()?;
        let has_room = self.bytes <= BYTES_MAX && self.runs.len() <= RUNS_MAX;
        if !is_due(first) && has_room && self.of(id).all(|it| it.lane == first.lane) {
            return None;
        }
        let first = self.runs.remove(&(id, first.run.range().start))?;
        self.bytes -= first.run.bytes();
        Some(first)
    }
}

impl Multicast {
    /// The last early run that has any of these packets.
    pub(in crate::multicast) fn early_among(
        &self,
        id: &StreamId,
        packets: Range<u64>,
    ) -> Option<&HeldRun> {
        let runs = &self.runs.as_ref()?.resequencer.runs;
        let (_, last) = runs.range((*id, 0)..(*id, packets.end)).next_back()?;
        Some(&last.run).filter(|run| run.range().end > packets.start)
    }

    pub(in crate::multicast) fn early(&self, id: &StreamId, sequence: u64) -> Option<&HeldRun> {
        self.early_among(id, sequence..sequence.saturating_add(1))
    }

    /// Keeps forwarded packets if earlier ones may be on their way in another tree. Otherwise
    /// returns them.
    pub(in crate::multicast) fn resequence(
        &mut self,
        id: StreamId,
        hop: &Hop,
        run: HeldRun,
        now: Instant,
    ) -> Option<HeldRun> {
        let packet = PacketKey { stream: id, sequence: run.range().start, load: run.head().load() };
        let is_early = self.streams.get(&id).is_some_and(|stream| {
            stream.window.high() < packet.sequence
                && (packet.load.is_narrow() || stream.is_narrow())
                && stream.is_steady()
                && stream.sampling.sieve().bears(stream.window.high(), packet.load)
        });
        if !is_early {
            return Some(run);
        }
        let resequencer = &mut self.runs.get_or_insert_default().resequencer;
        resequencer.bytes += run.bytes();
        let early = Early { run, hop: *hop, lane: Lane::of(&packet), since: now };
        resequencer.runs.insert((id, packet.sequence), early);
        None
    }

    /// Moves a stream's early packets into it: those that are due, or `all`.
    pub(in crate::multicast) fn release_early(&mut self, id: StreamId, all: bool, cx: &mut Cx<'_>) {
        while self.runs.as_ref().is_some_and(|it| it.resequencer.bytes > 0) {
            let high = self.streams.get(&id).map_or(u64::MAX, |it| it.window.high());
            let is_due = |it: &Early| all || it.run.range().start <= high;
            let runs = self.runs.get_or_insert_default();
            let Some(Early { run, hop, .. }) = runs.resequencer.pop(id, is_due) else { return };
            self.store_run(id, &hop, run, cx);
        }
    }

    /// Ends the wait of the streams whose later tree has brought nothing for two of its pauses.
    pub(in crate::multicast) fn expire_early(&mut self, cx: &mut Cx<'_>) {
        let Some(runs) = &self.runs else { return };
        let mut waiting: Vec<_> =
            runs.resequencer.runs.iter().map(|(key, it)| (key.0, it.since)).collect();
        waiting.dedup_by_key(|(id, _)| *id);
        for (id, since) in waiting {
            let is_flowing = self.streams.get(&id).is_some_and(|it| {
                cx.now.since(it.arrivals.last().max(since))
                    < self.config.round.max(2 * it.arrivals.pause())
            });
            self.release_early(id, !is_flowing, cx);
            self.deliver(id, cx);
        }
    }
}
