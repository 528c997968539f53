//! Counts a step at a receiver: messages that came, messages that are missing, and whether gaps
//! announced those.

use std::time::Duration;

use super::payload::{Header, Kind, first_number};
use super::protocol::{Counters, Progress, Step, Tally};
use crate::statistics::Histogram;

/// The maximum number of time bins, which bounds the memory of a measurement step that never ends.
/// At 500 ms each they cover nine hours, more than any experiment.
const BINS_MAX: usize = 1 << 16;

/// Accumulates a receiver's delivery, loss and latency statistics during one measurement step.
#[derive(Debug)]
pub(crate) struct Counting {
    step: Step,
    tally: Tally,
    /// The next expected message number of each sender.
    next: Vec<u64>,
    ages: Histogram,
    queued: Histogram,
    content: blake3::Hasher,
}

impl Counting {
    /// Creates zeroed statistics for the measurement step `step`.
    pub(crate) fn new(step: Step) -> Self {
        let tally = Tally { step: step.number, ..Tally::default() };
        let (ages, queued) = (Histogram::default(), Histogram::default());
        Self { step, tally, next: Vec::new(), ages, queued, content: blake3::Hasher::new() }
    }

    /// Records a message that arrived at `now_ns`. Ignores it if it has no valid header or belongs
    /// to another measurement step.
    pub(crate) fn on_message(&mut self, message: &[u8], now_ns: u64) {
        let Some((header, content)) = Header::split(message) else { return };
        if header.step != self.step.number {
            return;
        }
        if header.kind == Kind::Line {
            self.tally.lines += 1;
            return;
        }
        let sender = header.sender();
        let number = header.number - first_number(sender);
        self.skip_to(sender, number);
        if header.kind == Kind::End {
            self.on_end(number, content);
            return;
        }
        if number < self.next[sender] {
            self.tally.disordered += 1;
            return;
        }
        self.next[sender] += 1;
        self.tally.messages += 1;
        self.tally.bytes += message.len() as u64;
        if header.kind == Kind::Piece {
            self.content.update(content);
        }
        if self.tally.first_ns == 0 {
            self.tally.first_ns = now_ns;
        }
        self.tally.last_ns = now_ns;
        self.ages.add(now_ns.saturating_sub(header.sent_ns));
        self.count_in_bin(now_ns);
    }

    /// Records a gap notice that reports `packets` lost packets.
    pub(crate) const fn on_gap(&mut self, packets: u64) {
        self.tally.gaps += 1;
        self.tally.packets_lost += packets;
        self.tally.gap_at_end = true;
    }

    /// Records how long rate limiting delayed one of this member's own messages.
    pub(crate) fn on_sent(&mut self, waited: Duration) {
        self.queued.add(u64::try_from(waited.as_nanos()).unwrap_or(u64::MAX));
    }

    /// Returns a snapshot of the measurement step's statistics, combined with the node's counters
    /// `stats`.
    pub(crate) fn tally(&self, stats: Counters) -> Tally {
        let (ages, queued) = (self.ages.buckets(), self.queued.buckets());
        Tally { next: self.next.iter().sum(), ages, queued, stats, ..self.tally.clone() }
    }

    /// Returns the current message, gap and repair counts for a live display.
    pub(crate) const fn progress(&self, stats: &Counters) -> Progress {
        Progress {
            messages: self.tally.messages,
            gaps: self.tally.gaps,
            repairs_sent: stats.repairs_sent,
            repairs_received: stats.repairs_received,
        }
    }

    /// Returns the measurement step whose messages are being counted.
    pub(crate) const fn step(&self) -> Step {
        self.step
    }

    /// Advances `sender`'s expected message number to `number`. Skipped messages count as missing,
    /// and as silently lost unless a gap notice came first.
    fn skip_to(&mut self, sender: usize, number: u64) {
        if self.next.len() <= sender {
            self.next.resize(sender + 1, 0);
        }
        let missing = number.saturating_sub(self.next[sender]);
        self.next[sender] += missing;
        self.tally.missing += missing;
        if !self.tally.gap_at_end {
            self.tally.missing_untold += missing;
        }
        self.tally.gap_at_end = false;
    }

    fn on_end(&mut self, count: u64, hash: &[u8]) {
        self.tally.announced = Some(count);
        self.tally.hash_matches = Some(self.content.finalize().as_bytes() == hash);
    }

    fn count_in_bin(&mut self, now_ns: u64) {
        let since = now_ns.saturating_sub(self.step.begin_ns);
        let bin = usize::try_from(since / self.step.bin_ns.max(1)).unwrap_or(usize::MAX);
        if bin >= BINS_MAX {
            return;
        }
        if self.tally.bins.len() <= bin {
            self.tally.bins.resize(bin + 1, 0);
        }
        if let Some(count) = self.tally.bins.get_mut(bin) {
            *count += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(kind: Kind, number: u64, content: &[u8]) -> Vec<u8> {
        Header { kind, step: 1, number, sent_ns: 10 }.with(content)
    }

    fn counting() -> Counting {
        Counting::new(Step { number: 1, begin_ns: 0, bin_ns: 100 })
    }

    #[test]
    fn a_completely_received_file_passes_verification() {
        let mut counting = counting();
        counting.on_message(&message(Kind::Piece, 0, b"one "), 20);
        counting.on_message(&message(Kind::Piece, 1, b"two"), 130);
        let hash = blake3::hash(b"one two");
        counting.on_message(&message(Kind::End, 2, hash.as_bytes()), 140);
        let tally = counting.tally(Counters::default());
        assert_eq!((tally.messages, tally.missing, tally.hash_matches), (2, 0, Some(true)));
        assert_eq!(tally.bins, [1, 1]);
    }

    #[test]
    fn the_benchmark_counts_silently_lost_messages_apart_from_reported_losses() {
        let mut counting = counting();
        counting.on_message(&message(Kind::Counted, 0, b""), 20);
        counting.on_gap(3);
        counting.on_message(&message(Kind::Counted, 3, b""), 30);
        counting.on_message(&message(Kind::Counted, 5, b""), 40);
        counting.on_message(&message(Kind::Counted, 5, b""), 50);
        let tally = counting.tally(Counters::default());
        assert_eq!((tally.missing, tally.missing_untold, tally.disordered), (3, 1, 1));
        assert_eq!((tally.gaps, tally.packets_lost), (1, 3));
    }

    #[test]
    fn message_order_is_tracked_per_sender() {
        let mut counting = counting();
        for (sender, number) in [(2, 0), (0, 0), (2, 1), (0, 2), (2, 1)] {
            counting.on_message(&message(Kind::Counted, first_number(sender) + number, b""), 20);
        }
        let tally = counting.tally(Counters::default());
        assert_eq!((tally.messages, tally.next, tally.missing, tally.disordered), (4, 5, 1, 1));
    }

    #[test]
    fn messages_from_other_measurement_steps_are_not_counted() {
        let mut counting = counting();
        let other = Header { kind: Kind::Counted, step: 2, number: 9, sent_ns: 0 }.with(b"");
        counting.on_message(&other, 20);
        counting.on_message(b"not ours", 20);
        assert_eq!(counting.tally(Counters::default()).messages, 0);
    }
}
