//! A relay's counters.

use std::sync::atomic::{AtomicU64, Ordering};

/// A relay's connection and traffic counters, as atomics that its tasks share.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    pub(crate) connections: AtomicU64,
    pub(crate) turned_away: AtomicU64,
    pub(crate) failed: AtomicU64,
    pub(crate) refused: AtomicU64,
    pub(crate) admitted: AtomicU64,
    pub(crate) ended: AtomicU64,
    pub(crate) datagrams_out: AtomicU64,
    pub(crate) bytes_out: AtomicU64,
    pub(crate) datagrams_in: AtomicU64,
    pub(crate) bytes_in: AtomicU64,
    pub(crate) barred: AtomicU64,
    pub(crate) foreign: AtomicU64,
}

/// A relay's counters since its start.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counters {
    /// TCP connections accepted.
    pub connections: u64,
    /// Connections closed at once, because too many unauthenticated connections were open.
    pub turned_away: u64,
    /// Connections that failed or timed out in the TLS or WebSocket handshake, before the client
    /// sent its proof of membership.
    pub failed: u64,
    /// Connections refused because authentication failed, the access rules deny the member, or the
    /// relay is full.
    pub refused: u64,
    /// Connections of members that were let in.
    pub admitted: u64,
    /// Connections that the relay admitted and that have since closed.
    pub ended: u64,
    /// Datagrams that the relay sent over UDP on behalf of its members.
    pub datagrams_out: u64,
    /// Bytes of the datagrams sent for members.
    pub bytes_out: u64,
    /// Datagrams that the relay received over UDP and forwarded to its members.
    pub datagrams_in: u64,
    /// Bytes of the datagrams forwarded to members.
    pub bytes_in: u64,
    /// Datagrams dropped because their destination is forbidden, such as a multicast or broadcast
    /// address.
    pub barred: u64,
    /// Datagrams dropped, in either direction, because they do not have the format of Spinglass
    /// datagrams.
    pub foreign: u64,
}

pub(crate) fn add(count: &AtomicU64, by: usize) {
    count.fetch_add(by as u64, Ordering::Relaxed);
}

impl Tally {
    pub(crate) fn read(&self) -> Counters {
        let read = |count: &AtomicU64| count.load(Ordering::Relaxed);
        Counters {
            connections: read(&self.connections),
            turned_away: read(&self.turned_away),
            failed: read(&self.failed),
            refused: read(&self.refused),
            admitted: read(&self.admitted),
            ended: read(&self.ended),
            datagrams_out: read(&self.datagrams_out),
            bytes_out: read(&self.bytes_out),
            datagrams_in: read(&self.datagrams_in),
            bytes_in: read(&self.bytes_in),
            barred: read(&self.barred),
            foreign: read(&self.foreign),
        }
    }
}
