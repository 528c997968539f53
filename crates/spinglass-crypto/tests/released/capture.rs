//! Datagrams in a file in pcap's format, each behind the headers of IPv4 and UDP.

use std::net::{Ipv4Addr, SocketAddr};

use super::released;

/// The size of a pcap file's global header, in bytes.
const FILE_HEADER: usize = 24;
/// The size of a pcap packet header, in bytes: two timestamp fields and two length fields.
const PACKET_HEADER: usize = 16;
/// Bytes of the headers of IPv4, without options, and UDP.
const IP_HEADER: usize = 20;
const UDP_HEADER: usize = 8;

/// A UDP datagram read from a pcap file, with its timestamp and addresses.
pub(super) struct Captured {
    /// The datagram's arrival time, in microseconds since the Unix epoch.
    pub(super) at_us: u64,
    pub(super) from: SocketAddr,
    pub(super) to: SocketAddr,
    pub(super) bytes: Vec<u8>,
}

/// Reads the datagrams from a pcap file that was recorded with agents of the earlier release.
pub(super) fn read(name: &str) -> Vec<Captured> {
    let file = std::fs::read(released(name)).unwrap();
    let mut datagrams = Vec::new();
    let mut rest = &file[FILE_HEADER..];
    while !rest.is_empty() {
        let (header, packet) = rest.split_at(PACKET_HEADER);
        let number = |at: usize| u32::from_le_bytes(header[at..at + 4].try_into().unwrap());
        let (packet, next) = packet.split_at(number(8) as usize);
        let address = |ip: usize, port: usize| {
            let octets: [u8; 4] = packet[ip..ip + 4].try_into().unwrap();
            let port = u16::from_be_bytes(packet[port..port + 2].try_into().unwrap());
            SocketAddr::from((Ipv4Addr::from(octets), port))
        };
        datagrams.push(Captured {
            at_us: u64::from(number(0)) * 1_000_000 + u64::from(number(4)),
            from: address(12, IP_HEADER),
            to: address(16, IP_HEADER + 2),
            bytes: packet[IP_HEADER + UDP_HEADER..].to_vec(),
        });
        rest = next;
    }
    datagrams
}
