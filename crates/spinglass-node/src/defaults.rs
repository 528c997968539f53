//! Default ports, addresses and sizes.

use std::net::{Ipv4Addr, SocketAddrV4};

/// The default port of members.
pub const PORT: u16 = 7710;
/// The default IP multicast group, from the addresses for an organisation's own use (RFC 2365).
pub const MULTICAST_GROUP: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::new(239, 192, 77, 10), 7711);
/// The default maximum datagram size in bytes, small enough for any network path.
pub const DATAGRAM_BYTES_PATH: usize = 1200;
/// The default maximum datagram size on loopback, whose packets may have 64 KiB: fewer, larger
/// datagrams cost less per byte.
pub const DATAGRAM_BYTES_LOOPBACK: usize = 60_000;
