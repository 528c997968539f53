//! The one place where intents become datagrams: packed, sealed and counted at the last moment.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::Node;
use crate::config::Config;
use crate::event::{Destinations, Transmit};
use crate::id::{MemberId, StreamId, TopicId};
use crate::interest::pattern::TEXT_BYTES_MAX;
use crate::members::{Introduction, MemberRecord, RECORD_BYTES_MAX};
use crate::multicast::{Cx, Digest, PacketCapacity};
use crate::security::equivocation::PROVEN_BYTES_MAX;
use crate::table::TableRow;
use crate::time::{Instant, Now};
use crate::timer::Timer;
use crate::transport::{Due, Unicast, cost};
use crate::wire::Put as _;
use crate::wire::frame::types::Frame;
use crate::wire::frame::{self, FRAME_HEADER_BYTES, TimeReport};
use crate::wire::jumbo::MtuFrame;
use crate::wire::link::{LONG_HEADER_BYTES, OVERHEAD_BYTES, SHORT_HEADER_BYTES};
use crate::wire::outbox::{Content, Envelope, Route};

/// Bytes of a control datagram at most, also where packets may be larger: gossip stays small.
pub(super) const CONTROL_BYTES_MAX: usize = 1200;
/// Maximum bytes added to a packet's datagram for a receiver that does not know the senders: a long
/// header and two member records.
pub(super) const INTRODUCTION_BYTES: usize =
    LONG_HEADER_BYTES - SHORT_HEADER_BYTES + 2 * (FRAME_HEADER_BYTES + RECORD_BYTES_MAX);
/// Bytes that one offloaded send carries at most: what UDP's length field allows, headers aside.
pub(super) const RUN_BYTES_MAX: usize = 65_000;

impl Node {
    /// Appends the next run of datagrams to `buffer`, which must be empty: up to `segments_max` of
    /// equal size for the same destinations, the last one perhaps shorter. `None`: nothing to send.
    pub fn poll_transmit(
        &mut self,
        now: Now,
        segments_max: usize,
        buffer: &mut Vec<u8>,
    ) -> Option<Transmit> {
        self.clock.wall_ms = self.clock.host(now).wall_ms;
        loop {
            buffer.clear();
            let made = if let Some(envelope) = self.next_control(now.monotonic) {
                self.write_controls(envelope, segments_max, now.monotonic, buffer)
            } else if let Some(run) = self.outbox.first_run() {
                self.write_run(run, segments_max.max(1), now.monotonic, buffer)
            } else if let Some(due) = self.next_due(now.monotonic) {
                self.write_due(due, segments_max.max(1), now.monotonic, buffer)
            } else if self.multicast.waiting() > 0
                && self.multicast.make_burst(&mut cx!(self, now.monotonic))
            {
                None
            } else {
                self.outbox.rest();
                self.multicast.pace.overload.sends(now.monotonic, false);
                // Pieces of objects use spare capacity, so their queue is no overload.
                let pieces = self.serve_fetcher(segments_max.max(1), now.monotonic, buffer)?;
                let Some(transmit) = pieces else { continue };
                self.count_sent(&transmit, buffer.len());
                return Some(transmit);
            };
            if let Some(transmit) = made {
                self.multicast.pace.overload.sends(now.monotonic, true);
                self.count_sent(&transmit, buffer.len());
                return Some(transmit);
            }
        }
    }

    /// Removes and returns the next control message that its path's congestion control admits.
    fn next_control(&mut self, now: Instant) -> Option<Envelope> {
        loop {
            let envelope = self.outbox.pop_control().or_else(|| self.next_waiting_gossip())?;
            // A member that names a port is flooded, and loses the requests to its address. A
            // member that has left cannot wait with its last rows.
            let is_exempt = envelope.route.port.is_some()
                || self.has_left && matches!(envelope.content, Content::Rows(_));
            let to = envelope.route.to.filter(|_| envelope.content.is_gossip() && !is_exempt);
            let Some(to) = to else { return Some(envelope) };
            let datagram_bytes = self.config.get().link.datagram_bytes;
            let admitted = self.path_table.admit_gossip(to, envelope, datagram_bytes, now);
            if admitted.is_some() {
                return admitted;
            }
        }
    }

    /// Returns the next gossip message that was delayed by congestion control, may now be sent, and
    /// is still needed.
    fn next_waiting_gossip(&mut self) -> Option<Envelope> {
        let windows = self.path_table.windows_mut()?;
        core::iter::from_fn(|| windows.pop_gossip()).find(|envelope| match &envelope.content {
            Content::Solicit(request) => self.multicast.still_lacks(&request.solicit),
            _ => true,
        })
    }

    /// Charges a gossip datagram, whose frames begin at `start`, to its path's congestion window,
    /// and adds an acknowledgment request if one is due.
    fn count_gossip(&mut self, to: SocketAddr, start: usize, now: Instant, buffer: &mut Vec<u8>) {
        let bytes = cost(buffer.len() - start);
        if self.path_table.windows_mut().is_some_and(|it| it.on_gossip(to, bytes, now))
            && let Some(request) =
                self.attach_ack_request(to, self.control_bytes_max(), now, buffer)
        {
            self.outbox.add_first(Route::to(to), request);
        }
    }

    /// Returns the next send or acknowledgment request that is due on a path with queued data. If
    /// there is none, sets the timer.
    fn next_due(&mut self, now: Instant) -> Option<Due> {
        let due = self.path_table.windows_mut()?.poll(now);
        let Due::Wait(until) = due else { return Some(due) };
        self.timers.set_earlier(Timer::Pace, until?);
        None
    }

    fn write_due(
        &mut self,
        due: Due,
        segments_max: usize,
        now: Instant,
        buffer: &mut Vec<u8>,
    ) -> Option<Transmit> {
        match due {
            Due::Send(to, flow, bytes) => {
                self.write_queued(to, flow, bytes, segments_max, now, buffer)
            }
            Due::SendDirect(to) => match windows!(self).pop_direct(to)? {
                Unicast::Frame(_, frame) => {
                    self.post_direct(to, frame, true, now);
                    // All that the path takes now leave in one offloaded send.
                    for _ in 1..segments_max {
                        let Some(frame) = windows!(self).pop_due_frame(to, now) else { break };
                        self.post_direct(to, frame, true, now);
                    }
                    None
                }
                Unicast::Pieces => self.write_pieces(to, segments_max, now, buffer),
            },
            Due::Request(to) => {
                let envelope = Envelope { route: Route::to(to), content: Content::AckRequest };
                self.write_control(envelope, now, buffer)
            }
            Due::Wait(_) => None,
        }
    }

    fn count_sent(&mut self, transmit: &Transmit, bytes: usize) {
        let copies = match &transmit.to {
            Destinations::Members(members) => members.len() as u64,
            Destinations::Multicast | Destinations::Own(_) | Destinations::Fresh(_) => 1,
        };
        let datagrams = bytes.div_ceil(transmit.segment_bytes.max(1)) as u64;
        self.stats.datagrams_sent += datagrams * copies;
        self.stats.bytes_sent += bytes as u64 * copies;
    }

    /// Writes a control message. If it is plain frames, so are those behind it for the same member
    /// that can share its offloaded send: they have its size, or the last one less.
    fn write_controls(
        &mut self,
        envelope: Envelope,
        segments_max: usize,
        now: Instant,
        buffer: &mut Vec<u8>,
    ) -> Option<Transmit> {
        let first = envelope.plain_frames().map(|(to, frames)| (to, frames.len()));
        let transmit = self.write_control(envelope, now, buffer)?;
        let size = buffer.len();
        // A datagram that is longer has introduced this member, as the next ones may have to.
        let Some((to, frames_max)) = first.filter(|(_, bytes)| bytes + OVERHEAD_BYTES == size)
        else {
            return Some(transmit);
        };
        let bytes_max = size * segments_max.min(RUN_BYTES_MAX / size);
        while buffer.len() < bytes_max
            && buffer.len().is_multiple_of(size)
            && let Some(frames) = self.outbox.pop_plain_frames(to, frames_max)
        {
            let begun = self.link.begin(false, buffer);
            buffer.put(&frames);
            self.link.seal(&begun, buffer, &mut *self.crypto);
        }
        Some(transmit)
    }

    /// Writes a control message as a datagram, or first this member's certificate chain if the
    /// destination needs it.
    fn write_control(
        &mut self,
        envelope: Envelope,
        now: Instant,
        buffer: &mut Vec<u8>,
    ) -> Option<Transmit> {
        let Envelope { mut route, content } = envelope;
        match &content {
            Content::Announce => return Some(self.write_announcement(route, buffer)),
            Content::Strange(message) => {
                message.encode(buffer);
                return Some(route.transmit(buffer.len()));
            }
            Content::KeyProof(datagram) => {
                buffer.extend_from_slice(datagram);
                return Some(route.transmit(buffer.len()));
            }
            Content::Certificate(member) => return self.write_chain(route, *member, now, buffer),
            Content::LaterIncarnation(record) => {
                return Some(self.write_later_incarnation(route, record, buffer));
            }
            Content::Object(intent) if !self.objects.is_due(intent) => return None,
            _ => (),
        }
        let to = route.to?;
        match &content {
            Content::Path(intent) => return Some(self.write_path(to, *intent, buffer)),
            Content::Mtu(probe @ MtuFrame::Probe(_)) => {
                let begun = self.link.begin_jumbo(buffer);
                probe.encode(buffer);
                self.link.seal(&begun, buffer, &mut *self.crypto);
                return Some(route.transmit(buffer.len()));
            }
            Content::Probe(number) => {
                route.port = self.reply_ports.of(to, now);
                self.path_table.on_probe_sent(to, *number, now);
            }
            Content::AckRequest => route.port = self.reply_ports.of(to, now),
            _ => (),
        }
        // A destination must learn who this member is before anything else. Unsigned datagrams that
        // have no room for that follow a handshake.
        let introduction = match &content {
            Content::Frames { bytes, .. } if self.is_large_unsigned(bytes) => {
                Introduction::Needless
            }
            _ => self.members.introduces_itself(to, now),
        };
        if introduction == Introduction::First && self.trust.is_some() {
            // This member's certificate chain goes first.
            self.outbox.add_first(route, content);
            return self.write_chain(route, self.own.id(), now, buffer);
        }
        // A destination that says it does not know this member may have missed the introductions.
        let is_stranger = route.port.is_some_and(|port| !port.has_met);
        let long = introduction != Introduction::Needless || is_stranger;
        if let Content::Exhibits { exhibits, introduced } = content {
            return Some(self.write_exhibits(route, exhibits, long && !introduced, buffer));
        }
        let epoch = route.epoch.unwrap_or_else(|| self.link.epoch());
        let begun = self.link.begin_under(epoch, long, buffer, &mut *self.crypto)?;
        let (start, is_gossip) = (buffer.len(), content.is_gossip());
        if long {
            let own = Arc::clone(&self.own);
            frame::put_record(|buffer| own.encode(buffer), buffer);
        }
        self.write_reply_port(route, &content, buffer);
        self.write_content(to, route, content, now, buffer);
        if is_gossip {
            self.count_gossip(to, start, now, buffer);
        }
        self.link.seal(&begun, buffer, &mut *self.crypto);
        Some(route.transmit(buffer.len()))
    }

    /// Writes the frames of a message to a member.
    fn write_content(
        &mut self,
        to: SocketAddr,
        route: Route,
        content: Content,
        now: Instant,
        buffer: &mut Vec<u8>,
    ) {
        match content {
            Content::AckRequest => self.write_ack_request(to, false, now, buffer),
            Content::Frames { bytes, .. } => buffer.put(&bytes),
            Content::Mtu(frame) => frame.encode(buffer),
            Content::Digest => _ = self.write_digest(to, None, buffer),
            Content::Tail(stream) => {
                self.write_digest(to, Some(&[stream]), buffer);
                if self.members.know_patterns() && self.multicast.has_just_begun(&stream) {
                    self.write_text(stream.topic, buffer);
                }
            }
            Content::Tails(streams) => {
                let omitted = self.write_digest(to, Some(&streams), buffer);
                let written = streams.iter().position(|stream| Some(*stream) == omitted);
                if let Some(rest) = written.filter(|it| *it > 0).and_then(|it| streams.get(it..)) {
                    self.outbox.add_first(route, Content::Tails(rest.into()));
                }
            }
            Content::Solicit(request) => {
                self.stats.solicits_sent += 1;
                self.stats.packets_solicited += request.solicit.packets() as u64;
                Frame::Solicit(request.solicit).encode(buffer);
            }
            Content::Records(records) => self.write_records(&records, buffer),
            Content::TableDigest => {
                self.stats.table_digests_sent += 1;
                Frame::TableDigest(self.table.digest()).encode(buffer);
            }
            Content::Rows(rows) => self.write_rows(route, rows, buffer),
            Content::Probe(number) => {
                self.clock.ask(number);
                Frame::Probe(number).encode(buffer);
            }
            Content::Answer(number) => {
                Frame::Answer(number).encode(buffer);
                Frame::Time(TimeReport { number, wall_ms: self.clock.wall_ms }).encode(buffer);
            }
            Content::Object(intent) => intent.encode(buffer),
            // The frame with the port has been written.
            Content::ReplyPort => (),
            // These are not sent like this.
            Content::Announce
            | Content::Certificate(_)
            | Content::Exhibits { .. }
            | Content::LaterIncarnation(_)
            | Content::Path(_)
            | Content::Strange(_)
            | Content::KeyProof(_) => (),
        }
    }

    /// Writes a datagram with `member`'s certificate chain. Sending this member's own chain also
    /// counts as sending its record.
    fn write_chain(
        &mut self,
        route: Route,
        member: MemberId,
        now: Instant,
        buffer: &mut Vec<u8>,
    ) -> Option<Transmit> {
        if let (Some(to), true) = (route.to, member == self.own.id()) {
            self.members.introduces_itself(to, now);
        }
        let written = self.write_certificate(route, member, buffer);
        written.then(|| route.transmit(buffer.len()))
    }

    fn write_announcement(&mut self, route: Route, buffer: &mut Vec<u8>) -> Transmit {
        self.stats.announcements_sent += 1;
        let begun = self.link.begin(true, buffer);
        let own = Arc::clone(&self.own);
        frame::put_record(|buffer| own.encode(buffer), buffer);
        Frame::Announce.encode(buffer);
        self.link.seal(&begun, buffer, &mut *self.crypto);
        route.transmit(buffer.len())
    }

    /// Writes the record of a member's later incarnation for the host that uses an earlier one.
    /// That host has just started and knows nobody, so this member's own record comes first.
    fn write_later_incarnation(
        &mut self,
        route: Route,
        record: &MemberRecord,
        buffer: &mut Vec<u8>,
    ) -> Transmit {
        let begun = self.link.begin(true, buffer);
        let own = Arc::clone(&self.own);
        for record in [&*own, record] {
            frame::put_record(|buffer| record.encode(buffer), buffer);
        }
        self.link.seal(&begun, buffer, &mut *self.crypto);
        route.transmit(buffer.len())
    }

    pub(super) fn control_bytes_max(&self) -> usize {
        control_datagram(self.config.get()) - crate::crypto::TAG_BYTES
    }

    /// Writes a digest for `to`, of the streams in `only` or of the recently active ones. Returns
    /// the first stream that did not fit.
    fn write_digest(
        &mut self,
        to: SocketAddr,
        only: Option<&[StreamId]>,
        buffer: &mut Vec<u8>,
    ) -> Option<StreamId> {
        self.members.follow_table(&self.table);
        self.stats.digests_sent += 1;
        self.stats.tails_sent += u64::from(only.is_some());
        let has_proofs = only.is_none() && !self.equivocators.is_empty();
        let limit = self.control_bytes_max() - if has_proofs { PROVEN_BYTES_MAX } else { 0 };
        let (round, multicast) = (self.multicast.round(), &self.multicast);
        let (members, crypto) = (&mut self.members, &mut *self.crypto);
        let windows = self.path_table.windows().filter(|windows| !windows.are_clear());
        let is_waiting = |stream| windows.is_some_and(|it| it.delays(to, stream).is_some());
        let mut omitted = None;
        frame::put_digest(only.is_some(), buffer, |buffer| {
            let capacity = limit.saturating_sub(buffer.len() + size_of_val(&round));
            let entries;
            (entries, omitted) =
                multicast.digest_entries(to, only, capacity, members, crypto, is_waiting);
            Digest { round, entries }.encode(buffer);
        });
        if has_proofs {
            Frame::Proven(self.equivocators.next_to_announce()).encode(buffer);
        }
        omitted
    }

    /// Appends a frame with the topic's name, if it is known and fits in the datagram.
    fn write_text(&self, topic: TopicId, buffer: &mut Vec<u8>) {
        let room = self.control_bytes_max().saturating_sub(buffer.len() + FRAME_HEADER_BYTES);
        let fits = |text: &&Arc<str>| (1..=TEXT_BYTES_MAX.min(room)).contains(&text.len());
        if let Some(text) = self.members.text(topic).filter(fits) {
            Frame::Topic(text).encode(buffer);
        }
    }

    fn write_records(&self, records: &[Arc<MemberRecord>], buffer: &mut Vec<u8>) {
        let limit = self.control_bytes_max();
        for record in records {
            if buffer.len() + RECORD_BYTES_MAX + FRAME_HEADER_BYTES <= limit {
                frame::put_record(|buffer| record.encode(buffer), buffer);
            }
        }
    }

    /// Writes as many rows as fit one datagram; the rest follows in the next one.
    fn write_rows(&mut self, route: Route, mut rows: Vec<Arc<TableRow>>, buffer: &mut Vec<u8>) {
        let limit = self.control_bytes_max();
        let mut written = 0;
        for row in &rows {
            if buffer.len() + FRAME_HEADER_BYTES + row.encoded().len() > limit {
                break;
            }
            frame::put_row(row.encoded(), buffer);
            written += 1;
        }
        rows.drain(..written);
        if written > 0 && !rows.is_empty() {
            self.outbox.add_first(route, Content::Rows(rows));
        }
    }
}

/// Computes the largest packet size that fits in the configured datagram size.
pub(super) const fn packet_capacity(config: &Config) -> PacketCapacity {
    PacketCapacity {
        packet_bytes: config.link.datagram_bytes - OVERHEAD_BYTES - FRAME_HEADER_BYTES,
        introduction_bytes: INTRODUCTION_BYTES,
    }
}

/// Bytes of the largest control datagram.
pub(super) fn control_datagram(config: &Config) -> usize {
    config.link.datagram_bytes.min(CONTROL_BYTES_MAX)
}
