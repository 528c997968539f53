//! This member's calls that wait for their messages to commit.

use std::collections::VecDeque;
use std::time::Duration;

use spinglass_order::Packets;
use tokio::sync::oneshot;

use super::OrderedError;
use super::task::Committed;

/// Maximum number of uncommitted messages. Further calls wait: more messages would only take
/// longer.
const MESSAGES_MAX: usize = 16_384;
/// Maximum bytes of uncommitted messages. One message always fits.
const BYTES_MAX: usize = 6 << 20;
/// The lower limit on uncommitted bytes, which applies once pending messages span more than
/// `SPAN_MAX`: in a slow group more would only queue. WAN groups need the full limit.
const BYTES_MIN: usize = 1 << 20;
const SPAN_MAX: Duration = Duration::from_millis(30);

#[derive(Debug, Default)]
pub(super) struct PendingCalls {
    /// The uncommitted publishes as (sequence number, bytes, start time, result channel), sorted by
    /// number. Nearly all complete in this order.
    calls: VecDeque<(u64, usize, Duration, oneshot::Sender<Committed>)>,
    bytes: usize,
    is_wide: bool,
}

impl PendingCalls {
    pub(super) fn new(is_wide: bool) -> Self {
        Self { is_wide, ..Self::default() }
    }

    /// Whether the limits on the count and bytes of uncommitted messages allow another publish.
    pub(super) fn has_capacity(&self) -> bool {
        let ends = self.calls.front().zip(self.calls.back()).filter(|_| !self.is_wide);
        let is_slow = ends.is_some_and(|((.., first, _), (.., last, _))| *last > *first + SPAN_MAX);
        self.calls.len() < MESSAGES_MAX && self.bytes < if is_slow { BYTES_MIN } else { BYTES_MAX }
    }

    pub(super) fn add(
        &mut self,
        now: Duration,
        number: u64,
        bytes: usize,
        call: oneshot::Sender<Committed>,
    ) {
        self.bytes += bytes;
        self.calls.push_back((number, bytes, now, call));
    }

    /// Sends the commit result to the publisher of message `number`, if that is still pending.
    pub(super) fn answer(&mut self, number: u64, committed: Committed) {
        let is_first = self.calls.front().is_some_and(|(first, ..)| *first == number);
        let commit =
            if is_first { Ok(0) } else { self.calls.binary_search_by_key(&number, |it| it.0) };
        if let Some((_, bytes, _, call)) = commit.ok().and_then(|commit| self.calls.remove(commit))
        {
            self.bytes -= bytes;
            // The caller may have stopped waiting.
            let _ = call.send(committed);
        }
    }

    /// Fails the calls whose messages were not committed.
    pub(super) fn refuse(&mut self, packets: Packets, error: &OrderedError) {
        let numbers = self.calls.iter().map(|(number, ..)| *number);
        let numbers = numbers.take_while(|number| *number < packets.until);
        let numbers: Vec<u64> = numbers.filter(|number| *number >= packets.from).collect();
        numbers.into_iter().for_each(|number| self.answer(number, Err(error.clone())));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slowly_committing_lan_group_accepts_fewer_uncommitted_bytes() {
        for (span, is_wide, has_capacity) in
            [(SPAN_MAX, false, true), (2 * SPAN_MAX, false, false), (2 * SPAN_MAX, true, true)]
        {
            let mut pending = PendingCalls::new(is_wide);
            pending.add(Duration::ZERO, 0, 1, oneshot::channel().0);
            pending.add(span, 1, 1, oneshot::channel().0);
            assert!(pending.has_capacity());
            pending.add(span, 2, BYTES_MIN, oneshot::channel().0);
            assert_eq!(pending.has_capacity(), has_capacity);
            pending.answer(0, Ok(Default::default()));
            assert!(pending.has_capacity());
        }
    }

    #[test]
    fn pending_calls_are_bounded_in_count_and_bytes() {
        let mut pending = PendingCalls::default();
        let mut calls = Vec::new();
        let mut add = |pending: &mut PendingCalls, bytes| {
            let (sender, call) = oneshot::channel();
            pending.add(Duration::ZERO, calls.len() as u64, bytes, sender);
            calls.push(call);
        };
        add(&mut pending, 16 << 20);
        assert!(!pending.has_capacity());
        pending.refuse(Packets { from: 0, until: 1 }, &OrderedError::LeftOut);
        (0..MESSAGES_MAX).for_each(|_| add(&mut pending, 1));
        assert!(!pending.has_capacity());
        pending.answer(1, Ok(Default::default()));
        assert!(pending.has_capacity());
        pending.refuse(Packets { from: 0, until: u64::MAX }, &OrderedError::Unknown);
        assert_eq!((pending.bytes, pending.calls.len()), (0, 0));
        let answers: Vec<Committed> =
            calls.iter_mut().map(|call| call.try_recv().unwrap()).collect();
        assert!(matches!(
            answers[..3],
            [Err(OrderedError::LeftOut), Ok(_), Err(OrderedError::Unknown)]
        ));
    }
}
