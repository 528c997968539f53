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
/// How many of a stream's first packets are sent together with the record that describes the
/// stream.
const INTRODUCED: u32 = 2;

/// A packet queued in answer to a repair request.
#[derive(Debug)]
pub(super) enum Repair {
    Kept {
        id: u32,
        to: Tag,
        stream: StreamTag,
        sequence: u32,
    },
    /// An encoded repair frame that this node forwards for another node.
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
    /// Frames already selected for sending that did not fit in the last datagram.
    ready: VecDeque<Vec<u8>>,
    turn: usize,
    /// The earliest time at which the bandwidth budget allows the next datagram.
    free: Instant,
    /// Whether other nodes sent so much in the last hello interval that this node uses only half of
    /// its bandwidth budget.
    pub(super) is_crowded: bool,
}

impl Node {
    /// Queues a control frame for sending, unless it is already queued or the queue is full.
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

    /// Queues a packet for retransmission. If the requester is a neighbour and the packet is
    /// already queued for another node, it is skipped, since the neighbour receives that broadcast
    /// too.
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

    /// Drops repairs and rebroadcasts queued for over two hello intervals, since their receivers
    /// have moved on.
    pub(super) fn drop_stale(&mut self, now: Instant) {
        let (before, oldest) =
            (self.outbox.repairs.len() + self.repeats.len(), now - self.config.beat() * 2);
        self.outbox.repairs.retain(|(since, _)| *since >= oldest);
        self.repeats.retain(|repeat| repeat.due >= oldest);
        self.stats.dropped += (before - self.outbox.repairs.len() - self.repeats.len()) as u64;
    }

    /// Returns when the next datagram may be sent, or `None` if nothing is queued.
    pub(super) fn transmit_due(&self) -> Option<Instant> {
        let Outbox { controls, own, repairs, ready, free, .. } = &self.outbox;
        if controls.len() + own.len() + repairs.len() + ready.len() > 0 {
            return Some(*free);
        }
        self.repeats.iter().map(|repeat| repeat.due.max(*free)).min()
    }

    /// Whether every packet that this node published has been sent once.
    #[must_use]
    pub fn is_flushed(&self) -> bool {
        self.outbox.own.is_empty() && self.outbox.ready.is_empty()
    }

    /// Returns the next datagram to broadcast on all transports. The host calls this after each
    /// input, until it returns `None`.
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

    /// Moves the next entry of the send queue `lane` to the ready frames, unless its packet was
    /// discarded. `None` if nothing is due.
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
