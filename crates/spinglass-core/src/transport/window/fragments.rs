//! Whether a path carries runs in fragments, without each packet's proof.

use core::time::Duration;

use super::{REQUEST_INTERVAL, Window};
use crate::time::Instant;
use crate::transport::flight::Sample;

/// The number of datagrams that a path must deliver without loss before packet batches are sent as
/// fragments. A lost fragment costs up to 64 packets, so this keeps such losses under 2 % at any
/// random loss rate.
const CLEAN_DATAGRAMS: u64 = 4096;
/// The number of datagrams that a low-latency path must deliver before packet batches are sent as
/// fragments, if it has never lost any.
const FIRST_DATAGRAMS: u64 = 256;
/// How long a receiver's request for fragmented packet batches stays valid. It expires because
/// another member may take over the address.
const INVITATION_TTL: Duration = REQUEST_INTERVAL;

#[derive(Debug, Default)]
pub(super) struct Record {
    /// Whether the receiver's last acknowledgment asked for packet batches to be sent as fragments.
    is_invited: bool,
    has_lost: bool,
    clean_bytes: u64,
}

impl Record {
    pub(super) const fn on_sample(&mut self, sample: &Sample) {
        let has_lost = sample.lost > 0 || sample.unanswered > 0;
        self.has_lost |= has_lost;
        self.clean_bytes = if has_lost { 0 } else { self.clean_bytes + sample.acknowledged };
    }
}

impl Window {
    /// Records whether the receiver asked for fragmented packet batches, if acknowledgment request
    /// `number` is still outstanding.
    pub(in crate::transport) fn on_invitation(&mut self, number: u64, is_invited: bool) {
        if self.flight.is_open(number) {
            self.fragments.is_invited = is_invited;
        }
    }

    pub(in crate::transport) fn takes_fragments(&self, now: Instant) -> bool {
        let Record { is_invited, has_lost, clean_bytes } = self.fragments;
        let least = if self.is_short() && !has_lost { FIRST_DATAGRAMS } else { CLEAN_DATAGRAMS };
        is_invited
            && self.has_answered()
            && clean_bytes >= least * self.datagram
            && now.since(self.last_ack()) < INVITATION_TTL
    }
}
