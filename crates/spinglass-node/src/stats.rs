//! Counters of a node: the protocol's, and those of the sockets and queues around it.

use std::io;
use std::time::Duration;

use rustix::io::Errno;
use spinglass_relay::TunnelStats;

/// A node's counters since its start.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Stats {
    /// Counters of the protocol.
    pub protocol: spinglass_core::Stats,
    /// Counters of the sockets and queues.
    pub runtime: RuntimeStats,
    /// Counters of the tunnel through a relay.
    pub relay: TunnelStats,
}

/// Counters of the event loop, its sockets and its subscribers' queues. They only grow, except
/// `queue_wait_us`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RuntimeStats {
    /// The number of event-loop iterations.
    pub turns: u64,
    /// The number of socket send calls, each carrying up to 64 datagrams to one destination.
    pub sends: u64,
    /// The number of sends that blocked because the socket's buffer was full.
    pub sends_blocked: u64,
    /// The number of socket receive calls that returned datagrams.
    pub receives: u64,
    /// Datagrams that arrived by this member's own sockets, and not through a relay.
    pub datagrams_direct: u64,
    /// The number of datagrams received on the dedicated reply sockets, which are separate from the
    /// member's main port.
    pub reply_datagrams: u64,
    /// The number of datagrams dropped by fault injection.
    pub dropped_on_purpose: u64,
    /// The number of messages dropped because a subscriber read too slowly.
    pub messages_lagged: u64,
    /// The number of message trace events (sightings) dropped because their queue was full.
    pub sightings_missed: u64,
    /// Microseconds for which callers waited until their messages had space in the queue.
    pub publish_wait_us: u64,
    /// Microseconds that datagrams lately waited in the sockets, on average; 0 if the system does
    /// not report it.
    pub queue_wait_us: u64,
    /// The number of sends that failed because nothing was listening at the destination.
    pub errors_refused: u64,
    /// The number of sends that a firewall or operating system policy denied.
    pub errors_denied: u64,
    /// The number of sends that failed because the operating system was out of memory.
    pub errors_no_buffers: u64,
    /// The number of sends that failed because the datagram exceeded the path MTU. Lower
    /// `datagram_bytes` to avoid them.
    pub errors_too_large: u64,
    /// The number of sends that failed because the destination was unreachable or not a valid
    /// address.
    pub errors_unreachable: u64,
    /// The number of socket errors that have no counter of their own.
    pub errors_other: u64,
}

/// The kind of a socket's error. None is fatal: gossip repairs the losses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SocketError {
    Refused,
    Denied,
    NoBuffers,
    TooLarge,
    Unreachable,
    Unclassified,
}

impl SocketError {
    /// Maps an operating system error to the category under which socket errors are counted.
    pub(crate) fn classify(error: &io::Error) -> Self {
        match Errno::from_io_error(error) {
            Some(Errno::CONNREFUSED) => Self::Refused,
            Some(Errno::PERM | Errno::ACCESS) => Self::Denied,
            Some(Errno::NOBUFS | Errno::NOMEM) => Self::NoBuffers,
            Some(Errno::MSGSIZE) => Self::TooLarge,
            Some(
                Errno::HOSTUNREACH
                | Errno::NETUNREACH
                | Errno::HOSTDOWN
                | Errno::NETDOWN
                | Errno::ADDRNOTAVAIL
                | Errno::AFNOSUPPORT
                | Errno::INVAL,
            ) => Self::Unreachable,
            _ => Self::Unclassified,
        }
    }
}

/// The smoothing divisor for the moving average of socket queueing delay: a new sample has weight
/// 1/`WAIT_WEIGHT`.
const WAIT_WEIGHT: u64 = 16;

impl RuntimeStats {
    /// Notes how long a datagram waited in its socket.
    pub(crate) fn note_queue_wait(&mut self, wait: Duration) {
        let wait = u64::try_from(wait.as_micros()).unwrap_or(u64::MAX / WAIT_WEIGHT);
        self.queue_wait_us = (self.queue_wait_us * (WAIT_WEIGHT - 1) + wait) / WAIT_WEIGHT;
    }

    /// Counts a socket error, and logs the first of its kind.
    pub(crate) fn count(&mut self, kind: SocketError, error: &dyn std::fmt::Display) {
        let counter = match kind {
            SocketError::Refused => &mut self.errors_refused,
            SocketError::Denied => &mut self.errors_denied,
            SocketError::NoBuffers => &mut self.errors_no_buffers,
            SocketError::TooLarge => &mut self.errors_too_large,
            SocketError::Unreachable => &mut self.errors_unreachable,
            SocketError::Unclassified => &mut self.errors_other,
        };
        *counter += 1;
        if *counter == 1 {
            tracing::warn!(?kind, %error, "socket error; gossip repairs the resulting loss");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::UdpSocket;

    use super::*;

    #[test]
    fn socket_error_numbers_map_to_the_expected_categories() {
        let cases = [
            (Errno::CONNREFUSED, SocketError::Refused),
            (Errno::PERM, SocketError::Denied),
            (Errno::ACCESS, SocketError::Denied),
            (Errno::NOBUFS, SocketError::NoBuffers),
            (Errno::MSGSIZE, SocketError::TooLarge),
            (Errno::HOSTUNREACH, SocketError::Unreachable),
            (Errno::NETUNREACH, SocketError::Unreachable),
            (Errno::IO, SocketError::Unclassified),
        ];
        for (errno, kind) in cases {
            assert_eq!(SocketError::classify(&errno.into()), kind, "{errno}");
        }
    }

    #[test]
    fn sending_an_oversized_datagram_counts_as_a_too_large_error() {
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        let to = socket.local_addr().unwrap();
        let error = socket.send_to(&[0; 65_508], to).unwrap_err();
        assert_eq!(SocketError::classify(&error), SocketError::TooLarge);
        let mut stats = RuntimeStats::default();
        stats.count(SocketError::classify(&error), &error);
        assert_eq!(stats.errors_too_large, 1);
    }
}
