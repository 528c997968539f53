//! A stream's knowledge of its publisher's history.

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use core::ops::Range;

use crate::time::Instant;
use crate::wire::multicast::history::{Evicted, RANGES_MAX};

/// Whether a stream's holes are being fetched.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(in crate::multicast) enum Fetching {
    #[default]
    No,
    Alone,
    /// Each member of the region fetches some of them.
    Shared,
}

#[derive(Debug, Default)]
pub(in crate::multicast) struct Progress {
    pub(in crate::multicast) fetching: Fetching,
    /// The publisher holds no packet below this number.
    pub(super) gone_below: u64,
    /// The last round in which that number rose, or a packet below it was repaired.
    pub(super) hoped_round: u32,
    /// Boxed, since few streams have any.
    details: Option<Box<Details>>,
}

/// Statements about packets that are not delivered yet.
#[derive(Debug, Default)]
struct Details {
    /// The packets below each number were sent by that time. The numbers rise.
    sent: VecDeque<(u64, Instant)>,
    /// The number of messages in ranges of evicted packets, the latest statement last.
    counts: VecDeque<(Range<u64>, Option<u32>)>,
}

impl Progress {
    /// The packets from this number on are not given up.
    pub(in crate::multicast) const fn awaited_from(&self) -> u64 {
        if matches!(self.fetching, Fetching::No) { u64::MAX } else { self.gone_below }
    }

    pub(in crate::multicast) const fn on_repair(&mut self, sequence: u64, round: u32) {
        if sequence < self.gone_below {
            self.hoped_round = round;
        }
    }

    pub(in crate::multicast) fn on_sent(&mut self, end: u64, at: Instant) {
        let sent = &mut self.details.get_or_insert_default().sent;
        if sent.back().is_none_or(|(last, _)| *last < end) {
            sent.push_back((end, at));
        }
    }

    pub(super) fn on_evicted(&mut self, evicted: Evicted, round: u32) {
        let below = evicted.packets.end.saturating_add(evicted.further);
        if below > self.gone_below {
            (self.gone_below, self.hoped_round) = (below, round);
        }
        let counts = &mut self.details.get_or_insert_default().counts;
        counts.push_back((evicted.packets, evicted.messages));
        counts.drain(..counts.len().saturating_sub(2 * RANGES_MAX));
    }

    /// The publisher's answer on how many messages start in exactly these packets.
    pub(in crate::multicast) fn count(&self, packets: &Range<u64>) -> Option<Option<u32>> {
        let counts = &self.details.as_ref()?.counts;
        counts.iter().find(|(counted, _)| counted == packets).map(|(_, count)| *count)
    }

    /// The latest time at which the packet that is delivered next was sent, if that is known.
    pub(in crate::multicast) fn on_delivery(&mut self, sequence: u64) -> Option<Instant> {
        let Details { sent, counts } = self.details.as_deref_mut()?;
        sent.drain(..sent.partition_point(|(end, _)| *end <= sequence));
        counts.retain(|(packets, _)| packets.start > sequence);
        let at = sent.front().map(|(_, at)| *at);
        self.details.take_if(|it| it.sent.is_empty() && it.counts.is_empty());
        at
    }

    /// The packets below the returned number have a known time.
    pub(super) fn dated_until(&self) -> u64 {
        self.details.as_ref().and_then(|it| it.sent.back()).map_or(0, |(end, _)| *end)
    }

    /// The packets below the returned number are known to have been sent before `time`.
    pub(in crate::multicast) fn sent_before(&self, time: Instant) -> u64 {
        let Some(Details { sent, .. }) = self.details.as_deref() else { return 0 };
        let last = sent.partition_point(|(_, at)| *at < time).checked_sub(1);
        last.and_then(|last| sent.get(last)).map_or(0, |(end, _)| *end)
    }
}
