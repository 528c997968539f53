//! The hold-back queue: messages that wait for their causal predecessors.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use crate::delivery::causes::{Cause, Tag};

/// How long a message is held back for missing causal dependencies. By then, lost ones have been
/// retransmitted or never will be.
pub(super) const PATIENCE: Duration = Duration::from_secs(1);
/// The maximum number of messages held back for causal order; `BYTES_MAX` limits their size. Beyond
/// either, the oldest is delivered immediately.
const MESSAGES_MAX: usize = 65_536;
const BYTES_MAX: usize = 16 << 20;
/// The number of tracked senders at which those without held-back messages are forgotten. Messages
/// that depend on those may then wait until the timeout.
const SENDERS_MAX: usize = 4_096;

/// A queue that holds messages back until their causal dependencies are delivered. Each sender's
/// next message is either ready or blocked on another sender.
#[derive(Debug)]
pub(super) struct Holdback<M> {
    senders: BTreeMap<Tag, Sender<M>>,
    ready: VecDeque<Tag>,
    /// For each sender, the other senders whose next message is blocked on one of its messages.
    blocked: BTreeMap<Tag, Vec<Tag>>,
    /// The arrival time, sender and sequence number of each held message, oldest first. Delivered
    /// ones are removed when they reach the front.
    arrived: VecDeque<(Duration, Tag, u64)>,
    count: usize,
    bytes: usize,
}

#[derive(Debug)]
struct Sender<M> {
    /// One past the sequence number of this sender's last delivered message.
    next: u64,
    messages: VecDeque<(Cause, usize, M)>,
}

impl<M> Default for Sender<M> {
    fn default() -> Self {
        Self { next: 0, messages: VecDeque::new() }
    }
}

impl<M> Default for Holdback<M> {
    fn default() -> Self {
        let (senders, blocked) = (BTreeMap::new(), BTreeMap::new());
        let (ready, arrived) = (VecDeque::new(), VecDeque::new());
        Self { senders, ready, blocked, arrived, count: 0, bytes: 0 }
    }
}

impl<M> Holdback<M> {
    /// Chooses a sequence number for a message without causal headers, so that it is delivered
    /// right after its sender's previous one.
    pub(super) fn number_behind(&self, from: Tag) -> u64 {
        let sender = self.senders.get(&from);
        let next = sender.map_or(0, |sender| sender.next);
        let last = sender.and_then(|sender| sender.messages.back());
        last.map_or(next, |(cause, ..)| cause.number)
    }

    /// Queues a received message of `bytes` bytes until the dependencies in `cause` have been
    /// delivered.
    pub(super) fn take(&mut self, now: Duration, cause: Cause, bytes: usize, message: M) {
        if self.senders.len() >= SENDERS_MAX {
            self.senders.retain(|_, sender| !sender.messages.is_empty());
        }
        let from = cause.from;
        self.arrived.push_back((now, from, cause.number));
        (self.count, self.bytes) = (self.count + 1, self.bytes + bytes);
        let sender = self.senders.entry(from).or_default();
        sender.messages.push_back((cause, bytes, message));
        if sender.messages.len() == 1 {
            self.check(from);
            // Earlier messages will not arrive any more.
            self.unblock(from);
        }
    }

    /// Marks the messages of `from` up to `number` as delivered, which unblocks those that depend
    /// on them.
    pub(super) fn pass(&mut self, from: Tag, number: u64) {
        let next = &mut self.senders.entry(from).or_default().next;
        if *next <= number {
            *next = number.saturating_add(1);
            self.unblock(from);
        }
    }

    /// Removes and returns a message whose dependencies are met, or the oldest one if it has timed
    /// out or the queue is full.
    pub(super) fn next(&mut self, now: Duration) -> Option<(Cause, M)> {
        self.forget_read();
        let oldest = self.arrived.front().copied();
        let is_full = self.count > MESSAGES_MAX || self.bytes > BYTES_MAX;
        let late = oldest.filter(|(since, ..)| is_full || now >= *since + PATIENCE);
        if let Some((_, from, _)) = late {
            return self.read(from);
        }
        while let Some(from) = self.ready.pop_front() {
            // It may have been read late meanwhile.
            if self.blocker(from).is_some() {
                self.check(from);
            } else if let Some(read) = self.read(from) {
                return Some(read);
            }
        }
        None
    }

    /// When the oldest held-back message times out, and is delivered without its missing
    /// dependencies.
    pub(super) fn due(&self) -> Option<Duration> {
        self.arrived.front().map(|(since, ..)| *since + PATIENCE)
    }

    fn read(&mut self, from: Tag) -> Option<(Cause, M)> {
        let sender = self.senders.get_mut(&from)?;
        let (cause, bytes, message) = sender.messages.pop_front()?;
        (self.count, self.bytes) = (self.count - 1, self.bytes - bytes);
        self.pass(from, cause.number);
        // If it has waited in vain, nothing else waits for the same messages.
        for (from, number) in &cause.after {
            self.pass(*from, *number);
        }
        self.check(from);
        self.unblock(from);
        Some((cause, message))
    }

    /// Returns a sender with an undelivered message on which the next message of `from` depends, if
    /// any.
    fn blocker(&self, from: Tag) -> Option<Tag> {
        let (cause, ..) = self.senders.get(&from)?.messages.front()?;
        let is_missing = |(from, number): &&(Tag, u64)| {
            let sender = self.senders.get(from);
            let first = sender.and_then(|sender| sender.messages.front());
            let passed = first.map(|(cause, ..)| cause.number).max(sender.map(|it| it.next));
            passed.is_none_or(|passed| *number >= passed)
        };
        cause.after.iter().find(is_missing).map(|(missing, _)| *missing)
    }

    /// Puts `from` on the ready or the blocked list, depending on the dependencies of its next
    /// message.
    fn check(&mut self, from: Tag) {
        match self.blocker(from) {
            Some(missing) => self.blocked.entry(missing).or_default().push(from),
            None if self.senders.get(&from).is_some_and(|it| !it.messages.is_empty()) => {
                self.ready.push_back(from);
            }
            None => (),
        }
    }

    /// Rechecks the dependencies of all messages that are blocked on the sender `from`.
    fn unblock(&mut self, from: Tag) {
        let blocked = self.blocked.remove(&from).unwrap_or_default();
        for from in blocked {
            self.check(from);
        }
    }

    fn forget_read(&mut self) {
        while let Some((_, from, number)) = self.arrived.front()
            && !self.senders.get(from).is_some_and(|sender| {
                sender.messages.front().is_some_and(|(cause, ..)| cause.number <= *number)
            })
        {
            self.arrived.pop_front();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    const START: Duration = Duration::ZERO;

    fn cause(from: Tag, number: u64, after: &[(Tag, u64)]) -> Cause {
        Cause { from, number, after: after.to_vec(), ..Cause::default() }
    }

    /// A message's causal history: the (sender, sequence number) of everything that its sender had
    /// read or sent before it.
    type Known = BTreeSet<(Tag, u64)>;

    proptest! {
        /// With arbitrary delays on each link, no member is delivered a message before one that its
        /// sender had already read.
        #[test]
        fn causal_order_never_delivers_a_reply_before_the_original_message(
            steps in prop::collection::vec((0..4_usize, 0..4_usize, any::<bool>()), 1..300),
        ) {
            let mut links: BTreeMap<(usize, usize), VecDeque<(Cause, Known)>> = BTreeMap::new();
            let mut waiting: Vec<Holdback<Known>> = (0..4).map(|_| Holdback::default()).collect();
            let mut known = vec![Known::new(); 4];
            let (mut news, mut next) = (vec![BTreeMap::new(); 4], [0; 4]);
            let read = |member: usize, waiting: &mut Holdback<Known>, known: &mut Vec<Known>| {
                let mut all = Vec::new();
                while let Some((cause, before)) = waiting.next(START) {
                    assert!(before.is_subset(&known[member]), "{member} lacks {before:?}");
                    known[member].insert((cause.from, cause.number));
                    all.push((cause.from, cause.number));
                }
                all
            };
            for (member, other, sends) in steps {
                if sends {
                    let own = (member as Tag, next[member]);
                    let after = std::mem::take(&mut news[member]).into_iter().collect::<Vec<_>>();
                    for to in (0..4).filter(|to| *to != member) {
                        let message = (cause(own.0, own.1, &after), known[member].clone());
                        links.entry((member, to)).or_default().push_back(message);
                    }
                    known[member].insert(own);
                    waiting[member].pass(own.0, own.1);
                    next[member] += 1;
                } else if let Some((cause, before)) =
                    links.get_mut(&(other, member)).and_then(VecDeque::pop_front)
                {
                    waiting[member].take(START, cause, 1, before);
                    news[member].extend(read(member, &mut waiting[member], &mut known));
                }
            }
            for ((_, to), link) in links {
                for (cause, known) in link {
                    waiting[to].take(START, cause, 1, known);
                }
            }
            for member in 0..4 {
                read(member, &mut waiting[member], &mut known);
                prop_assert_eq!((waiting[member].count, waiting[member].bytes), (0, 0));
                prop_assert_eq!(known[member].len() as u64, next.iter().sum::<u64>());
            }
        }
    }

    #[test]
    fn a_lost_dependency_delays_causal_delivery_by_one_timeout() {
        let mut waiting = Holdback::default();
        waiting.take(START, cause(1, 0, &[(9, 4)]), 1, "reply");
        waiting.take(START, cause(2, 0, &[(9, 4)]), 1, "another");
        assert!(waiting.next(PATIENCE / 2).is_none());
        assert_eq!(waiting.due(), Some(PATIENCE));
        assert_eq!(waiting.next(PATIENCE).map(|(_, it)| it), Some("reply"));
        waiting.take(PATIENCE, cause(3, 0, &[(9, 3)]), 1, "third");
        let rest = [waiting.next(PATIENCE), waiting.next(PATIENCE)];
        assert_eq!(rest.map(|it| it.map(|(_, it)| it)), [Some("another"), Some("third")]);
        // A later message of that sender has overtaken the lost one.
        waiting.take(PATIENCE, cause(1, 1, &[(9, 6)]), 1, "reply");
        waiting.take(PATIENCE, cause(9, 8, &[]), 1, "later");
        assert!(waiting.next(PATIENCE).is_some() && waiting.next(PATIENCE).is_some());
        assert_eq!((waiting.next(PATIENCE).is_none(), waiting.due()), (true, None));
    }

    #[test]
    fn the_causal_holdback_queue_bounds_its_bytes_and_tracked_senders() {
        let mut waiting = Holdback::default();
        for at in 0..5 {
            waiting.take(START, cause(at, 0, &[(99, 0)]), BYTES_MAX / 4, at);
        }
        assert_eq!(waiting.next(START).map(|(_, it)| it), Some(0));
        assert!(waiting.bytes <= BYTES_MAX);
        for at in 0..3 * SENDERS_MAX as u64 {
            waiting.take(START, cause(100 + at, 0, &[]), 0, at);
            waiting.next(START);
        }
        assert!(waiting.senders.len() <= SENDERS_MAX);
    }
}
