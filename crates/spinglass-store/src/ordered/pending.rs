//! This member's calls that wait for their messages to commit.

use std::collections::VecDeque;
use std::time::Duration;

use spinglass_order::Packets;
use tokio::sync::oneshot;

use super::OrderedError;
use super::commands::Committed;
use super::deadline::{Deadline, Validity};

/// Maximum number of uncommitted messages. Further calls wait: more messages would only take
/// longer.
const MESSAGES_MAX: usize = 16_384;
/// Maximum bytes of uncommitted messages. One message always fits.
const BYTES_MAX: usize = 6 << 20;
/// The lower limit on uncommitted bytes, which applies once pending messages span more than
/// `SPAN_MAX`: in a slow group more would only queue. WAN groups need the full limit.
const BYTES_MIN: usize = 1 << 20;
const SPAN_MAX: Duration = Duration::from_millis(30);

#[derive(Debug)]
struct Call {
    number: u64,
    bytes: usize,
    started: Duration,
    deadline: Option<Deadline>,
    answer: oneshot::Sender<Committed>,
}

impl Call {
    fn is_awaited(&self, validity: Validity) -> bool {
        !self.answer.is_closed() && self.deadline.as_ref().is_none_or(|it| it.allows(validity))
    }
}

#[derive(Debug, Default)]
pub(super) struct PendingCalls {
    /// The uncommitted publishes, sorted by number. Nearly all complete in this order.
    calls: VecDeque<Call>,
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
        let is_slow = ends.is_some_and(|(first, last)| last.started > first.started + SPAN_MAX);
        self.calls.len() < MESSAGES_MAX && self.bytes < if is_slow { BYTES_MIN } else { BYTES_MAX }
    }

    pub(super) fn add(
        &mut self,
        started: Duration,
        deadline: Option<Deadline>,
        number: u64,
        bytes: usize,
        answer: oneshot::Sender<Committed>,
    ) {
        self.bytes += bytes;
        self.calls.push_back(Call { number, bytes, started, deadline, answer });
    }

    /// The first consecutive messages among `packets` whose callers still wait. Without any, it is
    /// the empty range at their end.
    pub(super) fn awaited(&self, validity: Validity, packets: Packets) -> Packets {
        let start = self.calls.partition_point(|call| call.number < packets.from);
        let calls = self.calls.range(start..).take_while(|call| call.number < packets.until);
        let mut numbers = calls.filter(|call| call.is_awaited(validity)).map(|call| call.number);
        let Some(from) = numbers.next() else { return Packets { from: packets.until, ..packets } };
        let more = numbers.zip(from + 1..).take_while(|(number, next)| number == next).count();
        Packets { from, until: from + 1 + more as u64 }
    }

    /// Fails the call of an unsent message unless its caller still waits. Returns whether the
    /// message must not be sent.
    pub(super) fn withdraw(&mut self, validity: Validity, number: u64) -> bool {
        let is_withdrawn =
            self.awaited(validity, Packets { from: number, until: number + 1 }).is_empty();
        if is_withdrawn {
            self.answer(number, Err(OrderedError::LeftOut));
        }
        is_withdrawn
    }

    /// Sends the commit result to the publisher of message `number`, if that is still pending.
    pub(super) fn answer(&mut self, number: u64, committed: Committed) {
        let is_first = self.calls.front().is_some_and(|first| first.number == number);
        let commit =
            if is_first { Ok(0) } else { self.calls.binary_search_by_key(&number, |it| it.number) };
        if let Some(call) = commit.ok().and_then(|commit| self.calls.remove(commit)) {
            self.bytes -= call.bytes;
            // The caller may have stopped waiting.
            let _ = call.answer.send(committed);
        }
    }

    /// Fails the calls whose messages were not committed.
    pub(super) fn refuse(&mut self, packets: Packets, error: &OrderedError) {
        let numbers = self.calls.iter().map(|call| call.number);
        let numbers = numbers.take_while(|number| *number < packets.until);
        let numbers: Vec<u64> = numbers.filter(|number| *number >= packets.from).collect();
        for number in numbers {
            self.answer(number, Err(error.clone()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spinglass_node::env::Instant;

    #[test]
    fn a_slowly_committing_lan_group_accepts_fewer_uncommitted_bytes() {
        for (span, is_wide, has_capacity) in
            [(SPAN_MAX, false, true), (2 * SPAN_MAX, false, false), (2 * SPAN_MAX, true, true)]
        {
            let mut pending = PendingCalls::new(is_wide);
            pending.add(Duration::ZERO, None, 0, 1, oneshot::channel().0);
            pending.add(span, None, 1, 1, oneshot::channel().0);
            assert!(pending.has_capacity());
            pending.add(span, None, 2, BYTES_MIN, oneshot::channel().0);
            assert_eq!(pending.has_capacity(), has_capacity);
            pending.answer(0, Ok(Default::default()));
            assert!(pending.has_capacity());
        }
    }

    #[test]
    fn a_message_is_awaited_until_its_caller_is_gone_or_its_deadline_has_passed() {
        let (mut pending, mut callers) = (PendingCalls::default(), Vec::new());
        let start = Instant::now();
        let at = |time| Validity { from: start + time, until: start + time };
        let deadline = Deadline { offered_until: start + SPAN_MAX, ordered_by: None };
        for number in 0..5 {
            let (answer, caller) = oneshot::channel();
            pending.add(Duration::ZERO, (number == 2).then(|| deadline.clone()), number, 1, answer);
            callers.push(caller);
        }
        for number in [0, 4] {
            callers[number].close();
        }
        let awaited = |now, from| pending.awaited(at(now), Packets { from, until: 5 });
        assert_eq!(awaited(Duration::ZERO, 0), Packets { from: 1, until: 4 });
        assert_eq!(awaited(SPAN_MAX, 0), Packets { from: 1, until: 2 });
        assert_eq!(awaited(SPAN_MAX, 4), Packets { from: 5, until: 5 });
        assert!(!pending.withdraw(at(SPAN_MAX), 1) && pending.withdraw(at(SPAN_MAX), 2));
        assert!(matches!(callers[2].try_recv(), Ok(Err(OrderedError::LeftOut))));
    }

    #[test]
    fn pending_calls_are_bounded_in_count_and_bytes() {
        let mut pending = PendingCalls::default();
        let mut calls = Vec::new();
        let mut add = |pending: &mut PendingCalls, bytes| {
            let (sender, call) = oneshot::channel();
            pending.add(Duration::ZERO, None, calls.len() as u64, bytes, sender);
            calls.push(call);
        };
        add(&mut pending, 16 << 20);
        assert!(!pending.has_capacity());
        pending.refuse(Packets { from: 0, until: 1 }, &OrderedError::LeftOut);
        for _ in 0..MESSAGES_MAX {
            add(&mut pending, 1);
        }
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
