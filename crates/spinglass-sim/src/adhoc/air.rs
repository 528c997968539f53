//! One radio channel, as 802.11b uses it for broadcasts at 2 Mbit/s: carrier sense, a random
//! back-off, no acknowledgement. Times are in nanoseconds.
//!
//! Frames that overlap at a receiver are all lost there, and a radio that sends receives nothing. A
//! frame reaches, and disturbs, exactly the radios in range.

use std::collections::VecDeque;

use spinglass_core::Prng;

const PREAMBLE: u64 = 192_000;
const BYTE: u64 = 4_000;
const DIFS: u64 = 50_000;
const SLOT: u64 = 20_000;
const SLOTS: u64 = 32;
/// The combined size of the 802.11, LLC, IP and UDP headers of a frame, in bytes.
const HEADER_BYTES: u64 = 64;
/// The maximum number of frames in a radio's send queue. Further frames are dropped.
const QUEUE_MAX: usize = 64;

#[derive(Debug, Default)]
struct Radio {
    queue: VecDeque<Vec<u8>>,
    /// The start and end, in nanoseconds, of the period in which this radio senses the channel as
    /// busy.
    busy: (u64, u64),
    /// The sender whose frame this radio is receiving, as long as there is no collision.
    receives: Option<usize>,
    /// While this radio is transmitting, the radios in range of its frame.
    reaches: Option<Vec<usize>>,
}

/// A completely transmitted frame, and the radios that received it without a collision.
pub(super) type Reception = (Vec<u8>, Vec<usize>);

#[derive(Debug)]
pub(super) struct Air {
    radios: Vec<Radio>,
    rng: Prng,
}

impl Air {
    pub(super) fn new(radios: usize, rng: Prng) -> Self {
        Self { radios: (0..radios).map(|_| Radio::default()).collect(), rng }
    }

    fn back_off(&mut self, from: u64) -> u64 {
        from + DIFS + SLOT * self.rng.below(SLOTS)
    }

    /// Queues a frame at a simulated radio. If the radio was idle, returns the time at which it
    /// will try to transmit.
    pub(super) fn send(&mut self, now: u64, radio: usize, frame: Vec<u8>) -> Option<u64> {
        let queue = &mut self.radios[radio].queue;
        if queue.len() < QUEUE_MAX {
            queue.push_back(frame);
        }
        (queue.len() == 1).then(|| self.back_off(now))
    }

    /// Advances a simulated radio: starts a transmission, defers it if the channel is busy, or
    /// finishes it. Returns when to call again, and any finished frame with its receivers.
    pub(super) fn step(
        &mut self,
        now: u64,
        at: usize,
        in_range: &[usize],
    ) -> (Option<u64>, Option<Reception>) {
        if let Some(mut reached) = self.radios[at].reaches.take() {
            reached.retain(|it| self.radios[*it].receives.take_if(|from| *from == at).is_some());
            let reception = self.radios[at].queue.pop_front().map(|frame| (frame, reached));
            return ((!self.radios[at].queue.is_empty()).then(|| self.back_off(now)), reception);
        }
        let (since, until) = self.radios[at].busy;
        // It takes a slot to sense a frame.
        if since + SLOT <= now && now < until + DIFS {
            return (Some(self.back_off(until)), None);
        }
        let bytes = self.radios[at].queue.front().map_or(0, Vec::len) as u64;
        let end = now + PREAMBLE + (bytes + HEADER_BYTES) * BYTE;
        for other in in_range.iter().chain([&at]) {
            let radio = &mut self.radios[*other];
            let is_free = radio.busy.1 < now;
            radio.receives = (is_free && *other != at).then_some(at);
            radio.busy = (if is_free { now } else { radio.busy.0 }, radio.busy.1.max(end));
        }
        self.radios[at].reaches = Some(in_range.to_vec());
        (Some(end), None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn radios_out_of_each_others_range_collide_while_radios_in_range_defer_sending() {
        for is_hidden in [true, false] {
            let mut air = Air::new(3, Prng::new(1));
            let in_range: &[usize] = if is_hidden { &[1] } else { &[1, 2] };
            air.send(0, 0, vec![0; 186]);
            air.send(0, 2, vec![2; 186]);
            let end = air.step(1_000_000, 0, in_range).0.unwrap();
            assert_eq!(end, 2_192_000);
            air.step(1_500_000, 2, &[1]);
            assert_eq!(air.radios[2].reaches.is_some(), is_hidden);
            assert_eq!(air.step(end, 0, in_range).1.unwrap().1.contains(&1), !is_hidden);
        }
    }
}
