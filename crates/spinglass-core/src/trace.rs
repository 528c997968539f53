//! Traces of messages. On request, a member notes when it made, received, delivered or gave up a
//! packet, and which member sent it, for a sample of all packets in which messages start.
//!
//! Members send no traces to each other. All choose the same packets, by a hash of stream and
//! number, and a smaller sample is part of a larger one. So the notes of all members together show
//! a message's whole path, from its sender to the last receiver.
//!
//! Invariant: at most [`SIGHTINGS_MAX`] sightings wait for the host; further ones are only counted.

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use core::num::NonZeroU32;
use core::time::Duration;

use crate::id::{MemberId, Sequence, StreamId};
use crate::rng::mix;
use crate::time::Instant;

/// Maximum number of trace events buffered for the host: enough for one busy event-loop iteration.
const SIGHTINGS_MAX: usize = 1024;
/// Maximum number of lost packets per delivery gap that are considered for trace events.
const LOST_MAX: u64 = 1024;

/// A trace event, which records that this member created, received, delivered or lost a sampled
/// packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sighting {
    /// When the event occurred, on this member's monotonic clock.
    pub at: Instant,
    /// The packet's stream.
    pub stream: StreamId,
    /// The traced packet's sequence number within its stream.
    pub sequence: Sequence,
    /// Whether the packet was created, received, delivered or lost.
    pub seen: Seen,
}

/// The kind of a trace event: this member created, received, delivered or lost the packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Seen {
    /// This member created the traced packet as its publisher.
    Made {
        /// How long the first message that starts in this packet was queued before being sent.
        waited: Duration,
    },
    /// The packet arrived for the first time.
    Received {
        /// The member from which the packet arrived: its publisher, or one that forwarded or
        /// retransmitted it.
        from: MemberId,
        /// Whether the packet came as a repair, not by dissemination.
        repaired: bool,
    },
    /// A message that starts in the traced packet was delivered to the application.
    Delivered {
        /// The sequence number of the packet in which the delivered message ends.
        last: Sequence,
        /// The size of the delivered message, in bytes.
        bytes: usize,
    },
    /// This member gave up recovering the traced packet, and reported a gap in the stream.
    Lost,
}

/// Records trace events for a deterministic sample of packets. It allocates nothing until tracing
/// is enabled.
#[derive(Debug, Default)]
pub(crate) struct Tracer(Option<Box<Following>>);

#[derive(Debug, Default)]
struct Following {
    /// The sampling threshold: a packet is traced if its hash ([`position`]) does not exceed it.
    share: u64,
    waiting: VecDeque<Sighting>,
    missed: u64,
}

impl Tracer {
    /// Sets the trace sampling rate to one packet in `one_in`. `None` disables tracing.
    pub(crate) fn follow(&mut self, one_in: Option<NonZeroU32>) {
        let share = one_in.map_or(0, |one_in| u64::MAX / u64::from(one_in.get()));
        if share > 0 || self.0.is_some() {
            self.0.get_or_insert_default().share = share;
        }
    }

    pub(crate) fn is_enabled(&self) -> bool {
        self.0.as_ref().is_some_and(|following| following.share > 0)
    }

    pub(crate) fn note(
        &mut self,
        at: Instant,
        stream: StreamId,
        sequence: u64,
        seen: impl FnOnce() -> Seen,
    ) {
        let Some(following) = &mut self.0 else { return };
        if position(&stream, sequence) > following.share {
            return;
        }
        if following.waiting.len() >= SIGHTINGS_MAX {
            following.missed += 1;
            return;
        }
        let sighting = Sighting { at, stream, sequence: Sequence(sequence), seen: seen() };
        following.waiting.push_back(sighting);
    }

    /// Records trace events for a range of permanently lost packets, considering only the first
    /// [`LOST_MAX`].
    pub(crate) fn note_lost(&mut self, at: Instant, stream: StreamId, from: u64, packets: u64) {
        if self.0.is_some() {
            for sequence in from..from.saturating_add(packets.min(LOST_MAX)) {
                self.note(at, stream, sequence, || Seen::Lost);
            }
        }
    }

    pub(crate) fn poll(&mut self) -> Option<Sighting> {
        self.0.as_mut()?.waiting.pop_front()
    }

    /// Returns the number of trace events dropped because the buffer was full.
    pub(crate) fn missed(&self) -> u64 {
        self.0.as_ref().map_or(0, |following| following.missed)
    }
}

/// Hashes a packet's identity for trace sampling. The result is uniformly distributed, and the same
/// at all members.
fn position(stream: &StreamId, sequence: u64) -> u64 {
    let sender = mix(u128::from_le_bytes(stream.sender.0), stream.incarnation.0);
    let topic = u64::from_le_bytes(stream.topic.0);
    mix(u128::from(sender) << 64 | u128::from(topic), sequence)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::{Incarnation, TopicId};
    use std::vec::Vec;

    fn stream(sender: u8) -> StreamId {
        let (topic, sender) = (TopicId([7; 8]), MemberId([sender; 16]));
        StreamId { topic, sender, incarnation: Incarnation(1) }
    }

    fn followed(one_in: u32, packets: u64) -> Vec<(StreamId, Sequence)> {
        let mut tracer = Tracer::default();
        tracer.follow(NonZeroU32::new(one_in));
        let mut followed = Vec::new();
        for sequence in 0..packets {
            for sender in 0..4 {
                tracer.note(Instant::START, stream(sender), sequence, || Seen::Lost);
                followed.extend(tracer.poll().map(|it| (it.stream, it.sequence)));
            }
        }
        followed
    }

    #[test]
    fn tracing_samples_the_requested_fraction_and_smaller_samples_are_subsets() {
        assert_eq!(followed(1, 1000).len(), 4000);
        let tenth = followed(10, 5000);
        assert!((1800..2200).contains(&tenth.len()), "{} of 20000", tenth.len());
        assert!(followed(40, 5000).iter().all(|packet| tenth.contains(packet)));
    }

    #[test]
    fn tracing_is_off_by_default_and_its_queue_is_bounded() {
        let mut tracer = Tracer::default();
        tracer.note_lost(Instant::START, stream(1), 0, u64::MAX);
        assert_eq!(tracer.poll(), None);
        tracer.follow(Some(NonZeroU32::MIN));
        tracer.note_lost(Instant::START, stream(1), u64::MAX - 1, 2);
        tracer.note_lost(Instant::START, stream(1), 0, u64::MAX);
        tracer.note(Instant::START, stream(1), 9, || Seen::Lost);
        assert_eq!(core::iter::from_fn(|| tracer.poll()).count(), SIGHTINGS_MAX);
        assert_eq!(tracer.missed(), 2);
    }
}
