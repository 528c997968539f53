//! Per-sender sequence numbers of ordered messages.
//!
//! A header costs each receiver an allocation. So of messages that leave together, only the first
//! and the last have a number; the first also reports how many lie between them. A receiver numbers
//! these only if exactly that many arrived: nothing else on the topic gets between them, and a loss
//! leaves too few.

use std::collections::BTreeMap;

use bytes::Bytes;
use spinglass_core::{Draft, Message};
use spinglass_order::{MEMBERS_MAX, MemberIncarnation};

use super::payloads::Run;
use spinglass_node::delivery::counter_header::{count_of, with_count};

/// The name of the header that carries an ordered message's per-sender sequence number.
const NUMBER: &str = "order.number";
/// The name of the header, on a batch's first message, that gives the number of messages between
/// the first and the last. Those carry no sequence number.
const BETWEEN: &str = "order.between";
/// The name of the header, on each numbered message of a group with a gate, that gives the expiry
/// of its [confirmation](super::engine), or 0.
const EXPIRY: &str = "order.expiry";
/// Maximum number and bytes of messages in a batch. One message always fits.
pub(super) const TOGETHER_MAX: usize = 128;
pub(super) const TOGETHER_BYTES_MAX: usize = 128 << 10;
/// The maximum number of senders with a partly received batch. At the limit, all partial batches
/// are discarded.
const SENDERS_MAX: usize = 2 * MEMBERS_MAX;

/// Builds a batch of messages numbered from `first`. Only its first and last carry a number header,
/// so it must be published as a unit.
pub(super) fn drafts(first: u64, messages: &[Bytes], expiry: Option<u64>) -> Vec<Draft> {
    let with = |draft: &mut Draft, name, count| {
        *draft = with_count(std::mem::take(draft), name, count);
    };
    let number = |draft: &mut Draft, number| {
        with(draft, NUMBER, number);
        if let Some(expiry) = expiry {
            with(draft, EXPIRY, expiry);
        }
    };
    let mut drafts: Vec<Draft> = messages.iter().cloned().map(Draft::from).collect();
    if let [head, between @ .., last] = &mut drafts[..] {
        number(head, first);
        number(last, first + between.len() as u64 + 1);
        if !between.is_empty() {
            with(head, BETWEEN, between.len() as u64);
        }
    } else if let [alone] = &mut drafts[..] {
        number(alone, first);
    }
    drafts
}

/// The number of a message that carries one, and the expiry of its confirmation.
pub(super) fn header_of(message: &Message) -> Option<(u64, Option<u64>)> {
    Some((count_of(message, NUMBER)?, count_of(message, EXPIRY)))
}

/// Recovers the sequence numbers of received messages.
#[derive(Debug, Default)]
pub(super) struct Numbers(BTreeMap<MemberIncarnation, Open>);

/// The unnumbered middle messages of a partly received batch, held until its numbered last message
/// confirms that none was lost.
#[derive(Debug)]
struct Open {
    run: Run,
    count: usize,
    bytes: usize,
}

impl Numbers {
    /// Buffers or numbers a sender's next message, and appends to `runs` all messages whose
    /// sequence numbers are now certain.
    pub(super) fn take(
        &mut self,
        sender: MemberIncarnation,
        message: Message,
        runs: &mut Vec<Run>,
    ) {
        let Some(number) = count_of(&message, NUMBER) else {
            // Else it is another message on the topic.
            let Some(open) = self.0.get_mut(&sender) else { return };
            open.bytes += message.payload.len();
            open.run.messages.push(message.payload);
            if open.run.messages.len() > open.count || open.bytes > TOGETHER_BYTES_MAX {
                self.0.remove(&sender);
            }
            return;
        };
        let is_whole =
            |it: &Open| it.run.messages.len() == it.count && it.run.until() == Some(number);
        runs.extend(self.0.remove(&sender).filter(is_whole).map(|open| open.run));
        let count = count_of(&message, BETWEEN).and_then(|count| usize::try_from(count).ok());
        Run::add(runs, sender, number, message.payload);
        if let Some(count) = count.filter(|count| (1..TOGETHER_MAX).contains(count)) {
            if self.0.len() >= SENDERS_MAX {
                self.0.clear();
            }
            let run = Run { sender, first: number + 1, messages: Vec::with_capacity(count + 1) };
            self.0.insert(sender, Open { run, count, bytes: 0 });
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use spinglass_core::{Incarnation, MemberId, Sequence, StreamId, TopicId};

    use super::*;

    proptest! {
        /// Inferred sequence numbers stay correct when unrelated messages lie between batches and
        /// arbitrary messages are lost.
        #[test]
        fn inferred_sequence_numbers_are_correct_despite_loss_and_unrelated_messages(
            sent in prop::collection::vec((1..7_u64, 0..3_usize), 1..12),
            lost in prop::collection::btree_set(0..60_usize, 0..8),
        ) {
            let (mut all, mut next) = (Vec::new(), 0_u64);
            for (count, others) in sent {
                let messages = (next..next + count).map(|it| Bytes::from(it.to_string()));
                all.extend(drafts(next, &messages.collect::<Vec<_>>(), None));
                all.extend(vec![Draft::from("other"); others]);
                next += count;
            }
            let (mut numbers, mut runs) = (Numbers::default(), Vec::new());
            let (topic, sender) = (TopicId([0; 8]), MemberId([0; 16]));
            let stream = StreamId { topic, sender, incarnation: Incarnation(1) };
            for (at, Draft { headers, payload }) in all.into_iter().enumerate() {
                let (first, last) = (Sequence(0), Sequence(0));
                if !lost.contains(&at) {
                    let message = Message::new(stream, first, last, Draft { headers, payload });
                    numbers.take(MemberIncarnation::default(), message, &mut runs);
                }
            }
            let got: Vec<(u64, Bytes)> =
                runs.into_iter().flat_map(|run| (run.first..).zip(run.messages)).collect();
            prop_assert!(got.iter().all(|(number, bytes)| *bytes == number.to_string()));
            prop_assert!(got.is_sorted() && (!lost.is_empty() || got.len() as u64 == next));
        }
    }
}
