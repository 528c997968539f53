//! Direct datagrams: bytes of the host for one other member, which are not repaired. They share the
//! congestion window of their path with its packets.
//!
//! A seal proves only membership. So a signature proves the sender and names the recipient, or else
//! the host authenticates the bytes, which costs far less.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::{Node, Signal};
use crate::Reject;
use crate::crypto::Signature;
use crate::id::MemberId;
use crate::members::RECORD_BYTES_MAX;
use crate::time::{Instant, Now};
use crate::transport::{Sent, Traffic, Unicast, cost, frame_cost};
use crate::wire::frame::FRAME_HEADER_BYTES;
use crate::wire::frame::types::{Frame, UNSIGNED};
use crate::wire::link::{LONG_HEADER_BYTES, OVERHEAD_BYTES};
use crate::wire::outbox::{Content, Route};
use crate::wire::unicast::SignedDirect;

const SIGNING_DOMAIN: &[u8] = b"spinglass direct v1";
/// Maximum number of received direct datagrams queued for the host. Further ones are dropped.
const RECEIVED_MAX: usize = 1024;

/// A verified datagram from `Node::send_direct`. A member of the group can replay it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Direct {
    /// The member that sent and signed the datagram.
    pub sender: MemberId,
    /// The address that the sender advertises in its member record.
    pub address: SocketAddr,
    /// The datagram's content.
    pub payload: Vec<u8>,
}

/// Queues of received point-to-point datagrams that the host has not polled yet.
#[derive(Debug, Default)]
pub(super) struct Received {
    directs: VecDeque<Direct>,
    unsigned: VecDeque<(MemberId, Vec<u8>)>,
    pub(super) signals: VecDeque<Signal>,
    pub(super) sources: VecDeque<super::Source>,
}

impl Node {
    /// The size limit of a direct datagram's payload.
    #[must_use]
    pub fn direct_bytes_max(&self) -> usize {
        self.introduced_bytes_max() - FRAME_HEADER_BYTES - size_of::<(MemberId, Signature)>()
    }

    /// The payload size limit of an unsigned direct datagram.
    #[must_use]
    pub fn unsigned_bytes_max(&self) -> usize {
        self.config.get().link.datagram_bytes - OVERHEAD_BYTES - FRAME_HEADER_BYTES
    }

    /// Whether `frame` carries an unsigned point-to-point payload that is too large to share a
    /// datagram with this member's record.
    pub(super) fn is_large_unsigned(&self, frame: &[u8]) -> bool {
        frame.first() == Some(&UNSIGNED) && frame.len() > self.introduced_bytes_max()
    }

    /// The maximum bytes of frames in a control datagram that also carries this member's record.
    fn introduced_bytes_max(&self) -> usize {
        self.control_bytes_max() - (LONG_HEADER_BYTES + FRAME_HEADER_BYTES + RECORD_BYTES_MAX)
    }

    /// Bytes of direct datagrams that the path to `address` accepts now from a connection with
    /// `in_flight` unacknowledged bytes. Any excess is delayed, and dropped after seconds. Capacity
    /// grows with received datagrams and timeouts.
    #[must_use]
    pub fn direct_room(&self, now: Now, address: SocketAddr, in_flight: usize) -> usize {
        self.room(address, Traffic::Requests, in_flight, now.monotonic)
    }

    /// Bytes of unsigned datagrams that the path to an address accepts now.
    #[must_use]
    pub fn unsigned_room(
        &self,
        now: Now,
        address: SocketAddr,
        is_urgent: bool,
        in_flight: usize,
    ) -> usize {
        self.room(address, Traffic::unsigned(is_urgent), in_flight, now.monotonic)
    }

    fn room(&self, to: SocketAddr, traffic: Traffic, in_flight: usize, now: Instant) -> usize {
        let datagram_bytes = self.config.get().link.datagram_bytes;
        let room = self.path_table.direct_room(to, traffic, datagram_bytes, in_flight as u64, now);
        usize::try_from(room).unwrap_or(usize::MAX)
    }

    /// Sends one signed datagram to a member, once its path has [room](Self::direct_room). One
    /// above the [limit](Self::direct_bytes_max) is dropped.
    pub(crate) fn send_direct(
        &mut self,
        now: Now,
        to: MemberId,
        address: SocketAddr,
        payload: &[u8],
    ) {
        self.input(now, |node| {
            if payload.len() > node.direct_bytes_max() {
                return;
            }
            let signature = node.crypto.sign(&signed(to, payload));
            node.stats.signatures_made += 1;
            let frame = Frame::Direct(SignedDirect { to, signature, payload });
            node.send_frame(address, Traffic::Requests, &frame, now.monotonic);
        });
    }

    /// Sends one datagram that the host authenticates, once its path has
    /// [capacity](Self::unsigned_room). An urgent one overtakes all but urgent packets. One above
    /// the [limit](Self::unsigned_bytes_max) is dropped. The
    /// receiver needs this member's record, which only a small datagram can include.
    pub(crate) fn send_unsigned(
        &mut self,
        now: Now,
        to: SocketAddr,
        is_urgent: bool,
        payload: &[u8],
    ) {
        self.send_as(now, to, Traffic::unsigned(is_urgent), payload);
    }

    pub(super) fn send_as(&mut self, now: Now, to: SocketAddr, traffic: Traffic, payload: &[u8]) {
        self.input(now, |node| {
            if payload.len() <= node.unsigned_bytes_max() {
                node.send_frame(to, traffic, &Frame::Unsigned(payload), now.monotonic);
            }
        });
    }

    fn send_frame(&mut self, to: SocketAddr, traffic: Traffic, frame: &Frame<'_>, now: Instant) {
        let mut bytes = Vec::new();
        frame.encode(&mut bytes);
        windows!(self).grant_window(to, now);
        if windows!(self).admits(to, 0, now) {
            self.post_direct(to, bytes, false, now);
        } else {
            windows!(self).enqueue_direct(to, Unicast::Frame(traffic, bytes), now);
        }
    }

    /// Sends a frame of data. If a request for an acknowledgment is due, it shares the datagram.
    pub(super) fn post_direct(
        &mut self,
        to: SocketAddr,
        mut frame: Vec<u8>,
        has_waited: bool,
        now: Instant,
    ) {
        let sent = Sent { bytes: frame_cost(&frame), stream: None, has_waited };
        let has_room = frame.len() <= FRAME_HEADER_BYTES + self.introduced_bytes_max() / 4 * 3;
        let windows = windows!(self);
        // A new path is measured before a burst makes a queue on it.
        let needs_request = windows.is_new(to) | windows.on_sent(to, sent, now)
            || has_room && windows.wants_request(to, now);
        // Written at once: the request covers what was counted before it, and no more. A flooded
        // member names its port beside the request alone.
        let limit = if self.reply_ports.has_own() { 0 } else { self.introduced_bytes_max() };
        let request = needs_request.then(|| self.attach_ack_request(to, limit, now, &mut frame));
        self.outbox.add(Route::to(to), Content::Frames { bytes: frame, asks: false });
        if let Some(request) = request.flatten() {
            self.outbox.add(Route::to(to), request);
        }
    }

    /// The next direct datagram that has arrived. Recordings leave this call out.
    pub fn poll_direct(&mut self) -> Option<Direct> {
        self.direct.as_mut()?.directs.pop_front()
    }

    /// Returns the next received unsigned datagram and its claimed sender, which any member could
    /// have forged. Recordings omit this call.
    pub fn poll_unsigned(&mut self) -> Option<(MemberId, Vec<u8>)> {
        self.direct.as_mut()?.unsigned.pop_front()
    }

    pub(super) fn on_unsigned(&mut self, sender: MemberId, payload: &[u8]) {
        if let Some(windows) = self.path_table.windows_mut() {
            windows.on_received(sender, cost(payload.len()));
        }
        let received = &mut self.direct.get_or_insert_default().unsigned;
        if received.len() < RECEIVED_MAX {
            received.push_back((sender, payload.into()));
        }
    }

    pub(super) fn on_direct(
        &mut self,
        sender: MemberId,
        direct: &SignedDirect<'_>,
    ) -> Result<(), Reject> {
        let SignedDirect { to, signature, payload } = *direct;
        if let Some(windows) = self.path_table.windows_mut() {
            windows.on_received(sender, cost(size_of::<(MemberId, Signature)>() + payload.len()));
        }
        // A sender may not know yet that the address has passed to another member.
        if to != self.own.id() {
            return Ok(());
        }
        let record = self.members.find(sender).ok_or(Reject::UnknownSender)?;
        if !self.crypto.verify(&record.public_key, &signed(self.own.id(), payload), &signature) {
            return Err(Reject::Forged);
        }
        let received = &mut self.direct.get_or_insert_default().directs;
        if received.len() < RECEIVED_MAX {
            received.push_back(Direct { sender, address: record.address, payload: payload.into() });
        }
        Ok(())
    }
}

fn signed(recipient: MemberId, payload: &[u8]) -> Vec<u8> {
    [SIGNING_DOMAIN, &recipient.0, payload].concat()
}
