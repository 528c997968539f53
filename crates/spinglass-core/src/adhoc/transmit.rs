//! Packs what waits into datagrams, within the node's budget.
//!
//! Hellos and questions, own packets, repeats and answers take turns, so none starves the others.
//!
//! Invariant: in any span of time a node sends at most its budget for that span, and one datagram
//! and a tick's bytes more.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use super::frame::{Frame, StreamTag, Tag};
use super::node::Node;
use super::spread::HOPS_MAX;
use crate::Instant;

const CONTROLS_MAX: usize = 256;
const REPAIRS_MAX: usize = 512;
/// The first packets of a stream, which come with its record.
const INTRODUCED: u32 = 2;

/// A packet of an answer.
#[derive(Debug)]
pub(super) enum Repair {
    Kept {
        id: u32,
        to: Tag,
        stream: StreamTag,
        sequence: u32,
    },
    /// The frame of another node's answer.
    Passing(Vec<u8>),
}

#[derive(Debug, Clone, Copy)]
enum Lane {
    Control,
    Own,
    Repeats,
    Repairs,
}

#[derive(Debug, Default)]
pub(super) struct Outbox {
    controls: VecDeque<Vec<u8>>,
    pub(super) own: VecDeque<(StreamTag, u32)>,
    repairs: VecDeque<(Instant, Repair)>,
    /// Frames whose turn has come, and that did not fit the last datagram.
    ready: VecDeque<Vec<u8>>,
    turn: usize,
    /// When the budget allows the next datagram.
    free: Instant,
    /// Whether others sent so much in the last beat that this node uses only half of its budget.
    pub(super) is_crowded: bool,
}

impl Node {
    /// Sends a frame without a packet soon.
    pub(super) fn post(&mut self, frame: &Frame<'_>) {
        let bytes = frame.encode();
        if self.outbox.controls.len() >= CONTROLS_MAX {
            self.stats.dropped += 1;
        } else if !self.outbox.controls.contains(&bytes) {
            if matches!(frame, Frame::Walk(_) | Frame::Record(_)) {
                self.stats.repair_bytes_sent += bytes.len() as u64;
            }
            self.outbox.controls.push_back(bytes);
        }
    }

    /// Adds a packet to the answers. A neighbour overhears one that waits for another node.
    pub(super) fn post_repair(&mut self, now: Instant, repair: Repair, is_for_neighbour: bool) {
        let name = |repair: &Repair| match *repair {
            Repair::Kept { stream, sequence, .. } => Some((stream, sequence)),
            Repair::Passing(_) => None,
        };
        let waiting = &mut self.outbox.repairs;
        if waiting.len() >= REPAIRS_MAX {
            self.stats.dropped += 1;
        } else if !is_for_neighbour || waiting.iter().all(|(_, it)| name(it) != name(&repair)) {
            waiting.push_back((now, repair));
        }
    }

    /// Drops what has waited for so long that its receivers have moved on.
    pub(super) fn drop_stale(&mut self, now: Instant) {
        let (before, oldest) =
            (self.outbox.repairs.len() + self.repeats.len(), now - self.config.beat() * 2);
        self.outbox.repairs.retain(|(since, _)| *since >= oldest);
        self.repeats.retain(|repeat| repeat.due >= oldest);
        self.stats.dropped += (before - self.outbox.repairs.len() - self.repeats.len()) as u64;
    }

    /// When the next datagram may be sent, if anything waits.
    pub(super) fn transmit_due(&self) -> Option<Instant> {
        let Outbox { controls, own, repairs, ready, free, .. } = &self.outbox;
        if controls.len() + own.len() + repairs.len() + ready.len() > 0 {
            return Some(*free);
        }
        self.repeats.iter().map(|repeat| repeat.due.max(*free)).min()
    }

    /// Whether all own packets were sent once.
    #[must_use]
    pub fn is_flushed(&self) -> bool {
        self.outbox.own.is_empty() && self.outbox.ready.is_empty()
    }

    /// The next datagram, for all neighbours on all carriers. The host calls this after each input,
    /// until there is none.
    pub fn poll_transmit(&mut self, now: Instant) -> Option<Vec<u8>> {
        self.transmit_due().filter(|due| *due <= now)?;
        let (mut frames, capacity) = (Vec::new(), self.config.capacity());
        while let Some(frame) = self.next_frame(now) {
            if frame.len() > capacity {
                self.stats.dropped += 1;
            } else if frames.len() + frame.len() > capacity {
                self.outbox.ready.push_front(frame);
                break;
            } else {
                frames.extend(frame);
            }
        }
        let datagram =
            self.seal.close(Some(frames).filter(|it| !it.is_empty())?, &mut *self.crypto);
        let cost = self.config.time_of(datagram.len() << u8::from(self.outbox.is_crowded));
        self.outbox.free = self.outbox.free.max(now - self.config.tick()) + cost;
        self.stats.datagrams_sent += 1;
        self.stats.bytes_sent += datagram.len() as u64;
        Some(datagram)
    }

    fn next_frame(&mut self, now: Instant) -> Option<Vec<u8>> {
        const LANES: [Lane; 4] = [Lane::Control, Lane::Own, Lane::Repeats, Lane::Repairs];
        let mut empty = 0;
        while self.outbox.ready.is_empty() && empty < LANES.len() {
            self.outbox.turn = (self.outbox.turn + 1) % LANES.len();
            let lane = *LANES.get(self.outbox.turn)?;
            empty = if self.take(now, lane).is_some() { 0 } else { empty + 1 };
        }
        self.outbox.ready.pop_front()
    }

    /// Makes a lane's next entry ready, unless its packet is gone. `None` if nothing is due.
    fn take(&mut self, now: Instant, lane: Lane) -> Option<()> {
        match lane {
            Lane::Control => self.outbox.ready.push_back(self.outbox.controls.pop_front()?),
            Lane::Own => {
                let (stream, sequence) = self.outbox.own.pop_front()?;
                self.take_data(now, stream, sequence, HOPS_MAX);
            }
            Lane::Repeats => {
                let repeat = self.repeats.remove(self.repeats.iter().position(|it| it.due <= now)?);
                self.take_data(now, repeat.stream, repeat.sequence, repeat.hops);
            }
            Lane::Repairs => {
                let frame = match self.outbox.repairs.pop_front()?.1 {
                    Repair::Passing(frame) => Some(frame),
                    Repair::Kept { id, to, stream, sequence } => {
                        let packet = self.history.packet(now, stream, sequence);
                        packet.map(|packet| Frame::Answer(id, to, packet).encode())
                    }
                };
                self.stats.repair_bytes_sent += frame.as_ref().map_or(0, Vec::len) as u64;
                self.outbox.ready.extend(frame);
            }
        }
        Some(())
    }

    fn take_data(&mut self, now: Instant, stream: StreamTag, sequence: u32, hops: u8) {
        let Some(packet) = self.history.packet(now, stream, sequence) else { return };
        let new = self.history.streams.get(&stream).filter(|_| sequence < INTRODUCED);
        let record = new.map(|it| Frame::Record(it.record.clone()));
        for frame in record.iter().chain([&Frame::Data(hops, packet)]).map(Frame::encode) {
            self.stats.data_bytes_sent += frame.len() as u64;
            self.outbox.ready.push_back(frame);
        }
        self.stats.packets_spread += 1;
    }
}
