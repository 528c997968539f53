//! Selective acknowledgments (RFC 2018) of the packets that are forwarded on a congested path.
//!
//! Gossip repairs within seconds, and needs spare capacity for that. A full link has none, and its
//! packets may have waited for longer than any member holds them. So the member in front of it
//! keeps what it has forwarded, lists it in its next request, and resends what the answer misses.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use super::queue::Queued;
use crate::id::StreamId;
use crate::time::Instant;
use crate::wire::transport::{RUN_PACKETS_MAX, RUNS_MAX, Run};

/// Maximum number of sent packets waiting to be listed in an acknowledgment request. When full, the
/// oldest is left to gossip repair.
const UNLISTED_MAX: usize = 1024;
/// Maximum number of outstanding acknowledgment requests that list packets. Further requests list
/// none.
pub(super) const LISTS_MAX: usize = 512;
/// Upper bound on the size of an acknowledgment request's datagram, in bytes, excluding its list of
/// packet ranges.
const REQUEST_BYTES: u64 = 384;

#[derive(Debug)]
pub(super) struct Unconfirmed {
    /// The number of packet ranges that fit in one acknowledgment request.
    runs_max: usize,
    unlisted: VecDeque<(StreamId, Queued)>,
    /// An upper bound on the number of ranges needed to list the `unlisted` packets.
    unlisted_runs: usize,
    /// The id and listed packets of each outstanding acknowledgment request, oldest first.
    lists: VecDeque<(u64, Vec<Listed>)>,
}

#[derive(Debug)]
struct Listed {
    run: Run,
    packets: Vec<Queued>,
}

impl Unconfirmed {
    pub(super) fn new(datagram: u64) -> Self {
        let runs_max =
            (datagram.saturating_sub(REQUEST_BYTES) as usize / Run::BYTES_MAX).clamp(1, RUNS_MAX);
        Self { runs_max, unlisted: VecDeque::new(), unlisted_runs: 0, lists: VecDeque::new() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.unlisted.is_empty() && self.lists.is_empty()
    }

    pub(super) fn has_unlisted(&self) -> bool {
        !self.unlisted.is_empty() && self.lists.len() < LISTS_MAX
    }

    /// Whether so many sent packets await listing that more might not fit in the next
    /// acknowledgment request.
    pub(super) fn fill_request(&self) -> bool {
        self.has_unlisted()
            && (self.unlisted_runs >= self.runs_max || self.unlisted.len() >= UNLISTED_MAX / 4)
    }

    fn listed(&self) -> impl Iterator<Item = Run> {
        self.lists.iter().flat_map(|(_, list)| list).map(|listed| listed.run)
    }

    /// Yields the stream id of each unconfirmed packet, once per packet.
    pub(super) fn streams(&self) -> impl Iterator<Item = StreamId> {
        let listed = self.listed().flat_map(|run| run.sequences().map(move |_| run.stream));
        self.unlisted.iter().map(|(stream, _)| *stream).chain(listed)
    }

    pub(super) fn contains(&self, stream: StreamId, sequence: u64) -> bool {
        self.unlisted.iter().any(|(id, it)| it.sequence == sequence && *id == stream)
            || self.listed().any(|run| run.sequences().contains(&sequence) && run.stream == stream)
    }

    /// Retains a packet that was just sent, so that it can be resent if the receiver reports it
    /// missing.
    pub(super) fn push(&mut self, stream: StreamId, packet: Queued) {
        if self.unlisted.len() >= UNLISTED_MAX {
            self.unlisted.pop_front();
        }
        let last = self.unlisted.back().map(|(id, it)| (*id, it.sequence.saturating_add(1)));
        self.unlisted_runs += usize::from(last != Some((stream, packet.sequence)));
        self.unlisted.push_back((stream, packet));
    }

    /// Assigns the oldest unlisted packets to acknowledgment request `number`, and returns their
    /// ranges. Packets sent after `settled` could be overtaken, so they wait for the next request
    /// if it has room (RFC 8985).
    pub(super) fn list(&mut self, number: u64, settled: Instant) -> Vec<Run> {
        if !self.has_unlisted() {
            return Vec::new();
        }
        let (mut list, lists_all) = (Vec::<Listed>::new(), self.fill_request());
        self.unlisted_runs = 0;
        for (stream, packet) in core::mem::take(&mut self.unlisted) {
            let continues = |Listed { run, .. }: &&mut Listed| {
                (run.sequences().end, run.stream) == (packet.sequence, stream)
                    && run.packets < RUN_PACKETS_MAX
            };
            let is_due = lists_all || packet.since <= settled;
            if is_due && let Some(listed) = list.iter_mut().rfind(continues) {
                listed.run.packets += 1;
                listed.packets.push(packet);
            } else if is_due && list.len() < self.runs_max {
                let run = Run { stream, first: packet.sequence, packets: 1 };
                list.push(Listed { run, packets: alloc::vec![packet] });
            } else {
                self.push(stream, packet);
            }
        }
        let runs = list.iter().map(|listed| listed.run).collect();
        if !list.is_empty() {
            self.lists.push_back((number, list));
        }
        runs
    }

    /// Releases the packets listed in acknowledgment request `number`, and returns those that the
    /// `missing` bitmasks, one per range, report as lost.
    pub(super) fn on_ack(&mut self, number: u64, missing: &[u64]) -> Vec<(StreamId, Queued)> {
        let position = self.lists.iter().position(|(it, _)| *it == number);
        let (_, list) = position.and_then(|it| self.lists.remove(it)).unwrap_or_default();
        let missing = list.into_iter().zip(missing).flat_map(|(Listed { run, packets }, mask)| {
            let is_missing = move |packet: &Queued| mask >> (packet.sequence - run.first) & 1 == 1;
            packets.into_iter().filter(is_missing).map(move |packet| (run.stream, packet))
        });
        missing.collect()
    }

    /// Requeues the packets of the oldest acknowledgment requests that are no longer outstanding,
    /// so that a new request lists them.
    pub(super) fn relist(&mut self, is_open: impl Fn(u64) -> bool) {
        while self.lists.front().is_some_and(|(number, _)| !is_open(*number))
            && let Some((_, list)) = self.lists.pop_front()
        {
            for Listed { run, packets } in list {
                for packet in packets {
                    self.push(run.stream, packet);
                }
            }
        }
    }

    /// Stops retaining the unconfirmed packets that were sent before `oldest`.
    pub(super) fn expire(&mut self, oldest: Instant) {
        self.unlisted.retain(|(_, packet)| packet.since >= oldest);
        self.unlisted_runs = self.unlisted_runs.min(self.unlisted.len());
        let is_recent = |it: &Listed| it.packets.iter().any(|packet| packet.since >= oldest);
        self.lists.retain(|(_, list)| list.iter().any(is_recent));
        if self.is_empty() {
            (self.unlisted, self.lists) = Default::default();
        }
    }
}

#[cfg(test)]
mod tests {
    use alloc::collections::BTreeSet;

    use super::*;
    use crate::id::TopicId;
    use crate::packet::held::Held;
    use crate::rng::Prng;

    fn push(unconfirmed: &mut Unconfirmed, topic: usize, sequence: u64) -> StreamId {
        let stream = StreamId { topic: TopicId([topic as u8; 8]), ..StreamId::default() };
        unconfirmed.push(stream, Queued::new(sequence, Held::filled(0, 200), Instant::START));
        stream
    }

    #[test]
    fn each_lost_packet_is_selected_for_resending_exactly_once_despite_lost_acks() {
        for (seed, datagram) in (0..100).zip([576, 1200].into_iter().cycle()) {
            let (mut rng, mut unconfirmed) = (Prng::new(seed), Unconfirmed::new(datagram));
            let (mut next, mut lost) = (alloc::vec![0; 1 + rng.index(40)], BTreeSet::new());
            for number in 0..2_000 {
                for _ in 0..if number < 10 { rng.index(100) } else { 0 } {
                    let topic = rng.index(next.len());
                    let packet = (push(&mut unconfirmed, topic, next[topic]), next[topic]);
                    if rng.index(5) == 0 {
                        lost.insert(packet);
                    }
                    next[topic] += 1;
                }
                let mask = |run: Run| -> u64 {
                    let missing = run.sequences().filter(|it| lost.contains(&(run.stream, *it)));
                    missing.map(|it| 1 << (it - run.first)).sum()
                };
                let masks: Vec<u64> =
                    unconfirmed.list(number, Instant::START).into_iter().map(mask).collect();
                assert!(REQUEST_BYTES + (masks.len() * Run::BYTES_MAX) as u64 <= datagram);
                if rng.index(3) > 0 {
                    for (stream, packet) in unconfirmed.on_ack(number, &masks) {
                        assert!(lost.remove(&(stream, packet.sequence)), "seed {seed}");
                    }
                    unconfirmed.relist(|_| false);
                }
            }
            assert!(lost.is_empty() && unconfirmed.is_empty(), "seed {seed}");
        }
    }

    #[test]
    fn a_receiver_that_never_answers_costs_bounded_memory() {
        let mut unconfirmed = Unconfirmed::new(1200);
        for number in 0..10_000 {
            push(&mut unconfirmed, 0, number);
            unconfirmed.list(number, Instant::START);
        }
        assert_eq!(unconfirmed.streams().count(), LISTS_MAX + UNLISTED_MAX);
        unconfirmed.expire(Instant::from_nanos(1));
        assert!(unconfirmed.is_empty());
    }
}
