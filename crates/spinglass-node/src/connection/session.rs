//! One end of an open connection: two lanes, in each of which the messages of calls take turns.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::transport::Rtt;
use spinglass_core::wire::Malformed;
use spinglass_core::{Instant, MESSAGE_BYTES_MAX};
use spinglass_crypto::SessionKey;

use super::Priority;
use super::channel::{Channel, Limits};
use super::endpoint::Cx;
use super::wire::{Data, Frame, HEADER_BYTES_MAX, Kind, Role, Tagged};

/// The maximum size of a high-priority message. Larger ones get normal priority, so that they do
/// not delay small ones.
const HIGH_PRIORITY_BYTES: usize = 32 << 10;
/// The chunk size in which the first `INTERLEAVED` queued messages of a stream are sent
/// round-robin.
const PART_BYTES: usize = 4 << 10;
pub(super) const INTERLEAVED: usize = 4;
/// The channel limits for each stream of a connection. The window suffices for 35 Mbit/s at an RTT
/// of 600 ms.
const LIMITS: Limits =
    Limits { window: 2048, message_bytes: PART_BYTES + 16, header_bytes: HEADER_BYTES_MAX };

#[derive(Debug)]
pub(super) struct Lane {
    pub(super) channel: Channel,
    /// The queued messages, as (call id, unsent bytes, size charged to `queued_bytes`).
    queue: VecDeque<(u64, Bytes, usize)>,
    queued_bytes: usize,
    /// When a segment last arrived.
    pub(super) received_at: Instant,
}

impl Lane {
    pub(super) fn is_idle(&self) -> bool {
        self.queue.is_empty() && self.channel.is_flushed()
    }

    /// Queues an empty control frame for `call`, ahead of all waiting message chunks.
    pub(super) fn notify(&mut self, kind: Kind, call: u64, now: Instant) {
        self.push(Frame { kind, call, bytes: Bytes::new() }, now);
    }

    fn push(&mut self, frame: Frame, now: Instant) {
        let call = frame.call;
        let (head, payload) = frame.encode();
        self.channel.push(call, head, payload, false, now);
    }

    /// Moves message chunks into the channel until it holds `bytes` unsent bytes. Appends to
    /// `complete` each call whose last chunk was moved.
    fn refill(&mut self, bytes: usize, complete: &mut Vec<u64>, now: Instant) {
        while self.channel.unsent_bytes() < bytes
            && let Some((call, mut rest, cost)) = self.queue.pop_front()
        {
            let bytes = rest.split_to(PART_BYTES.min(rest.len()));
            let kind = if rest.is_empty() { Kind::Last } else { Kind::Part };
            self.push(Frame { kind, call, bytes }, now);
            if rest.is_empty() {
                self.queued_bytes -= cost;
                complete.push(call);
            } else {
                self.queue.insert(self.queue.len().min(INTERLEAVED - 1), (call, rest, cost));
            }
        }
    }
}

#[derive(Debug)]
pub(super) struct Session {
    role: Role,
    connection: u64,
    key: SessionKey,
    lanes: [Lane; 2],
}

impl Session {
    pub(super) fn new(
        role: Role,
        connection: u64,
        key: SessionKey,
        rtt: Option<Rtt>,
        now: Instant,
    ) -> Self {
        let lane = |_| Lane {
            channel: Channel::new(&LIMITS, rtt, now),
            queue: VecDeque::new(),
            queued_bytes: 0,
            received_at: now,
        };
        Self { role, connection, key, lanes: std::array::from_fn(lane) }
    }

    pub(super) const fn lane(&self, priority: Priority) -> &Lane {
        &self.lanes[priority as usize]
    }

    pub(super) const fn lane_mut(&mut self, priority: Priority) -> &mut Lane {
        &mut self.lanes[priority as usize]
    }

    /// Selects the priority stream (lane) for a message: `priority`, except that large messages get
    /// normal priority.
    pub(super) const fn lane_for(priority: Priority, bytes: usize) -> Priority {
        if bytes > HIGH_PRIORITY_BYTES { Priority::Normal } else { priority }
    }

    pub(super) fn send(&mut self, lane: Priority, call: u64, message: Bytes) {
        // Only a snapshot is larger, and its owner bounds that memory.
        let (lane, cost) = (self.lane_mut(lane), message.len().min(MESSAGE_BYTES_MAX));
        lane.queued_bytes += cost;
        lane.queue.push_back((call, message, cost));
    }

    /// Drops the unsent parts of a call's message.
    pub(super) fn withdraw(&mut self, call: u64) {
        for lane in &mut self.lanes {
            let at = lane.queue.iter().position(|(it, ..)| *it == call);
            lane.queued_bytes -= at.and_then(|at| lane.queue.remove(at)).map_or(0, |it| it.2);
        }
    }

    /// Bytes of the messages that wait to be sent.
    pub(super) fn queued_bytes(&self) -> usize {
        self.lanes.iter().map(|lane| lane.queued_bytes).sum()
    }

    /// Returns the total bytes buffered in the reliable channels of this connection's two streams.
    pub(super) fn buffered_bytes(&self) -> usize {
        self.lanes.iter().map(|lane| lane.channel.bytes()).sum()
    }

    /// The longest time for which retransmissions on either of the connection's streams have gone
    /// unacknowledged.
    pub(super) fn silence(&self) -> Duration {
        self.lanes.iter().map(|lane| lane.channel.silence()).max().unwrap_or_default()
    }

    pub(super) fn tag(&self, payloads: &[Bytes]) -> Vec<Vec<u8>> {
        let connection = self.connection;
        let encode = |payload: &Bytes| Tagged { connection, payload: payload.clone() }.encode();
        let mut datagrams = Vec::from_iter(payloads.iter().map(encode));
        self.key.append_tags(&mut datagrams);
        datagrams
    }

    pub(super) const fn key(&self) -> &SessionKey {
        &self.key
    }

    /// Processes an already authenticated data packet, and returns the frames that are now fully
    /// reassembled.
    pub(super) fn receive(&mut self, data: Data, now: Instant) -> Result<Vec<Frame>, Malformed> {
        let lane = self.lane_mut(data.lane);
        if data.packet.segment.is_some() {
            lane.received_at = now;
        }
        lane.channel.receive(data.packet, now)?.iter().map(Frame::parse).collect()
    }

    /// Sends as many packets as congestion control allows. Returns the ids of the calls whose
    /// messages have fully left the queue.
    pub(super) fn transmit(&mut self, to: SocketAddr, cx: &mut Cx<'_>) -> Vec<u64> {
        let (mut complete, packet_bytes) = (Vec::new(), cx.network.packet_bytes());
        let (mut datagrams, mut urgencies) = (Vec::new(), Vec::new());
        for (lane, priority) in self.lanes.iter_mut().zip([Priority::High, Priority::Normal]) {
            let mut room = cx.network.room(to, priority, lane.channel.in_flight());
            loop {
                lane.refill(packet_bytes, &mut complete, cx.now);
                let Some(packet) = lane.channel.poll(packet_bytes, &mut room, cx.now) else {
                    break;
                };
                // An acknowledgment must not wait behind data.
                let urgency = if packet.segment.is_some() { priority } else { Priority::High };
                let (sender, connection) = (self.role, self.connection);
                let data = Data { sender, lane: priority, connection, packet };
                datagrams.push(data.encode());
                urgencies.push(urgency);
            }
            cx.is_blocked |= lane.channel.is_blocked();
        }
        self.key.append_tags(&mut datagrams);
        for (urgency, datagram) in urgencies.into_iter().zip(datagrams) {
            cx.out.push((to, urgency, datagram));
        }
        complete
    }

    /// The earliest time at which this connection must send data, a retransmission or an
    /// acknowledgment, if any.
    pub(super) fn due(&self) -> Option<Instant> {
        self.lanes.iter().filter_map(|lane| lane.channel.due()).min()
    }
}
