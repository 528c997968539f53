//! Signals: signed datagrams by which hosts test the paths between them.
//!
//! Unlike a [direct datagram](super::direct), a signal names no recipient and bypasses the outbox:
//! the host chooses its socket, its destination and its exact size. It always carries its sender's
//! record, so the receiver need not have met the sender.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::Node;
use crate::Reject;
use crate::crypto::{Signature, TAG_BYTES};
use crate::id::MemberId;
use crate::members::MemberRecord;
use crate::time::Now;
use crate::wire::frame::types::Frame;
use crate::wire::frame::{self, FRAME_HEADER_BYTES};
use crate::wire::origin::Origin;
use crate::wire::outbox::Route;
use crate::wire::unicast::SignedSignal;

const SIGNING_DOMAIN: &[u8] = b"spinglass signal v1";
/// Maximum number of signals, and of sources, that are queued for the host. Further ones are
/// dropped.
const RECEIVED_MAX: usize = 256;

/// A verified datagram from `Node::seal_signal`, with which hosts test the paths between them. A
/// member of the group can replay it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Signal {
    /// The member record of the sender that signed the path test datagram.
    pub sender: Arc<MemberRecord>,
    /// The address that the signal came from, which is not signed.
    pub source: SocketAddr,
    /// The signal's content, followed by the padding.
    pub payload: Vec<u8>,
    /// The size of the datagram, which bounds that of an answer.
    pub bytes: usize,
}

/// Fresh, authenticated datagrams that came from another address than their sender advertises.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Source {
    /// The record of the member that sealed them.
    pub sender: Arc<MemberRecord>,
    /// The address that they came from.
    pub address: SocketAddr,
    /// Their total size.
    pub bytes: usize,
}

impl Node {
    /// Builds a signed, encrypted path test datagram for the host to send. It is padded with zeros
    /// to `bytes`, or to the largest size that the settings allow.
    pub(crate) fn seal_signal(&mut self, now: Now, payload: &[u8], bytes: usize) -> Vec<u8> {
        self.input(now, |node| {
            let bytes = bytes.min(node.config.get().link.datagram_bytes);
            let mut buffer = Vec::with_capacity(bytes);
            let begun = node.link.begin(true, &mut buffer);
            frame::put_record(|buffer| node.own.encode(buffer), &mut buffer);
            let overhead = buffer.len() + FRAME_HEADER_BYTES + size_of::<Signature>() + TAG_BYTES;
            let mut payload = payload.to_vec();
            payload.resize(bytes.saturating_sub(overhead).max(payload.len()), 0);
            let signature = node.crypto.sign(&[SIGNING_DOMAIN, &payload].concat());
            node.stats.signatures_made += 1;
            Frame::Signal(SignedSignal { signature, payload: &payload }).encode(&mut buffer);
            node.link.seal(&begun, &mut buffer, &mut *node.crypto);
            buffer
        })
    }

    /// Returns a datagram with this member's certificate chain, if it has one. A peer that does not
    /// know this member needs it before a path test datagram.
    pub(crate) fn seal_certificate(&mut self, now: Now) -> Option<Vec<u8>> {
        self.input(now, |node| {
            let (route, mut buffer) = (Route { to: None, port: None, epoch: None }, Vec::new());
            node.write_certificate(route, node.own.id(), &mut buffer).then_some(buffer)
        })
    }

    /// Returns the next received path test datagram (signal). Recordings omit this call.
    pub fn poll_signal(&mut self) -> Option<Signal> {
        self.direct.as_mut()?.signals.pop_front()
    }

    /// Returns the next unexpected source of datagrams. Recordings omit this call.
    #[doc(hidden)]
    pub fn poll_source(&mut self) -> Option<Source> {
        self.direct.as_mut()?.sources.pop_front()
    }

    /// Notes where a member's datagram came from, if that is not its advertised address.
    pub(super) fn note_source(&mut self, member: MemberId, source: SocketAddr, bytes: usize) {
        let plain = |address: SocketAddr| (address.ip().to_canonical(), address.port());
        let record = self.members.find(member).filter(|it| plain(it.address) != plain(source));
        let Some(record) = record else { return };
        let sources = &mut self.direct.get_or_insert_default().sources;
        let is_same = |it: &&mut Source| (it.sender.id(), it.address) == (member, source);
        if let Some(last) = sources.back_mut().filter(is_same) {
            last.bytes = last.bytes.saturating_add(bytes);
        } else if sources.len() < RECEIVED_MAX {
            sources.push_back(Source { sender: Arc::clone(record), address: source, bytes });
        }
    }

    pub(super) fn on_signal(
        &mut self,
        Origin { member: sender, source, bytes, .. }: Origin,
        signal: &SignedSignal<'_>,
    ) -> Result<(), Reject> {
        let SignedSignal { signature, payload } = *signal;
        let sender = Arc::clone(self.members.find(sender).ok_or(Reject::UnknownSender)?);
        let signed = [SIGNING_DOMAIN, payload].concat();
        self.stats.signatures_checked += 1;
        if !self.crypto.verify(&sender.public_key, &signed, &signature) {
            return Err(Reject::Forged);
        }
        let signals = &mut self.direct.get_or_insert_default().signals;
        if signals.len() < RECEIVED_MAX {
            signals.push_back(Signal { sender, source, payload: payload.into(), bytes });
        }
        Ok(())
    }
}
