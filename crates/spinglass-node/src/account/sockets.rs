//! Asks the kernel which user has a socket on this machine.

use std::fs;
use std::net::{IpAddr, SocketAddr};

/// A socket as the kernel lists it.
#[derive(Debug, PartialEq, Eq)]
struct Entry {
    local: SocketAddr,
    remote: SocketAddr,
    user: u32,
    /// 0 once no process has the socket open. The kernel then reports root as its user.
    inode: u64,
}

/// The user whose process has connected by TCP from `client` to `server`. `None` if the client is
/// on another machine or in another network namespace, or has closed its socket. May block.
#[must_use]
pub fn tcp_client_user(client: SocketAddr, server: SocketAddr) -> Option<u32> {
    let (client, server) = (canonical(client), canonical(server));
    // The listing takes milliseconds, but also works in kernels without the module `tcp_diag`.
    let entry = look_up(client, server).or_else(|| {
        list("tcp").into_iter().find(|entry| entry.local == client && entry.remote == server)
    })?;
    (entry.inode != 0).then_some(entry.user)
}

/// The user whose UDP socket receives at `address`.
pub(super) fn udp_user(address: SocketAddr) -> Option<u32> {
    let receives = |entry: &Entry| {
        entry.local.port() == address.port()
            && (entry.local.ip() == address.ip() || entry.local.ip().is_unspecified())
    };
    list("udp").into_iter().find(receives).map(|entry| entry.user)
}

/// The local addresses of the UDP sockets that are not connected to a peer.
pub(crate) fn udp_listeners() -> Vec<SocketAddr> {
    let unconnected = list("udp").into_iter().filter(|entry| entry.remote.port() == 0);
    unconnected.map(|entry| entry.local).collect()
}

fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

/// Finds one TCP connection by `sock_diag(7)`.
#[cfg(target_os = "linux")]
fn look_up(local: SocketAddr, remote: SocketAddr) -> Option<Entry> {
    use rustix::net::{self, AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType};

    const SOCK_DIAG_BY_FAMILY: u16 = 20;
    const NLM_F_REQUEST: u16 = 1;
    const IPPROTO_TCP: u8 = 6;
    const TCP_LISTEN: u8 = 10;
    const REQUEST_BYTES: u32 = 72;
    /// Offsets in the reply, which is a `nlmsghdr` and an `inet_diag_msg`.
    const TYPE_AT: usize = 4;
    const STATE_AT: usize = 17;
    const USER_AT: usize = 80;
    const INODE_AT: usize = 84;

    let family = if local.is_ipv4() { AddressFamily::INET } else { AddressFamily::INET6 };
    // `nlmsghdr`, with sequence number and port 0.
    let mut request = Vec::from(REQUEST_BYTES.to_ne_bytes());
    request.extend(SOCK_DIAG_BY_FAMILY.to_ne_bytes());
    request.extend(NLM_F_REQUEST.to_ne_bytes());
    request.extend([0; 8]);
    // `inet_diag_req_v2`, for any state, interface and cookie.
    request.extend([family.as_raw() as u8, IPPROTO_TCP, 0, 0]);
    request.extend([0xff; 4]);
    request.extend(local.port().to_be_bytes());
    request.extend(remote.port().to_be_bytes());
    for ip in [local.ip(), remote.ip()] {
        match ip {
            IpAddr::V4(ip) => request.extend(ip.octets().into_iter().chain([0; 12])),
            IpAddr::V6(ip) => request.extend(ip.octets()),
        }
    }
    request.extend([0; 4]);
    request.extend([0xff; 8]);

    let protocol = Some(net::netlink::SOCK_DIAG);
    let socket =
        net::socket_with(AddressFamily::NETLINK, SocketType::DGRAM, SocketFlags::CLOEXEC, protocol)
            .ok()?;
    net::send(&socket, &request, SendFlags::empty()).ok()?;
    let mut reply = [0; 512];
    let (length, _) = net::recv(&socket, &mut reply[..], RecvFlags::DONTWAIT).ok()?;
    let reply = reply.get(..length)?;
    let number = |at: usize| Some(u32::from_ne_bytes(*reply.get(at..)?.first_chunk()?));
    let is_answer = reply.get(TYPE_AT..)?.starts_with(&SOCK_DIAG_BY_FAMILY.to_ne_bytes());
    // If there is no such connection, the kernel answers with a socket that listens at `local`.
    if !is_answer || *reply.get(STATE_AT)? == TCP_LISTEN {
        return None;
    }
    Some(Entry { local, remote, user: number(USER_AT)?, inode: number(INODE_AT)?.into() })
}

#[cfg(not(target_os = "linux"))]
const fn look_up(_: SocketAddr, _: SocketAddr) -> Option<Entry> {
    None
}

/// Lists the sockets of `protocol` in this network namespace.
fn list(protocol: &str) -> Vec<Entry> {
    let mut entries = Vec::new();
    for version in ["", "6"] {
        let file = format!("/proc/thread-self/net/{protocol}{version}");
        entries.extend(fs::read_to_string(file).unwrap_or_default().lines().filter_map(parse));
    }
    entries
}

fn parse(line: &str) -> Option<Entry> {
    let words: Vec<&str> = line.split_whitespace().collect();
    let [_, local, remote, _, _, _, _, user, _, inode, ..] = words[..] else { return None };
    Some(Entry {
        local: parse_address(local)?,
        remote: parse_address(remote)?,
        user: user.parse().ok()?,
        inode: inode.parse().ok()?,
    })
}

/// The kernel prints an address as words of 32 bits, each in the machine's byte order.
fn parse_address(text: &str) -> Option<SocketAddr> {
    let (digits, port) = text.split_once(':')?;
    let mut bytes = Vec::new();
    for start in (0..digits.len()).step_by(8) {
        bytes.extend(u32::from_str_radix(digits.get(start..start + 8)?, 16).ok()?.to_ne_bytes());
    }
    let ip = match <[u8; 4]>::try_from(bytes.as_slice()) {
        Ok(octets) => IpAddr::from(octets),
        Err(_) => IpAddr::from(<[u8; 16]>::try_from(bytes).ok()?),
    };
    Some(SocketAddr::new(ip.to_canonical(), u16::from_str_radix(port, 16).ok()?))
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::net::{TcpListener, TcpStream, UdpSocket};

    use super::*;

    fn own() -> Option<u32> {
        Some(rustix::process::geteuid().as_raw())
    }

    #[test]
    fn a_tcp_client_has_its_user_until_it_closes_its_socket() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let server = listener.local_addr().unwrap();
        let stream = TcpStream::connect(server).unwrap();
        let (_accepted, client) = listener.accept().unwrap();
        assert_eq!(tcp_client_user(client, server), own());
        // A closed connection to another server may linger on the same local port.
        let is_own = |entry: &Entry| entry.local == client && entry.remote == server;
        let listed = list("tcp").into_iter().find(is_own);
        assert_eq!(look_up(client, server), listed, "both ways agree");
        assert_eq!(tcp_client_user(server, "127.0.0.1:1".parse().unwrap()), None, "a listener");
        drop(stream);
        assert_eq!(tcp_client_user(client, server), None, "a closed socket is not root's");
    }

    #[test]
    fn a_udp_port_has_its_user_on_every_address_that_it_is_bound_to() {
        let socket = UdpSocket::bind("0.0.0.0:0").unwrap();
        let address = SocketAddr::from(([127, 0, 0, 1], socket.local_addr().unwrap().port()));
        assert_eq!(udp_user(address), own());
    }
}
