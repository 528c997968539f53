//! This machine's listeners at a UDP port, as the kernel lists them. Binding the port to find out
//! could make a member fail that starts at that moment.

use std::net::{IpAddr, SocketAddr};

use crate::account::udp_listeners;
use crate::net::abstract_socket;
use crate::net::interfaces::is_routable;

/// The listener that a seed on loopback stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Listener {
    /// It is bound to the seed's very address, and keeps it.
    Loopback,
    /// It has the seed's port at this IP address: a wildcard, or one that other machines can reach.
    Network(IpAddr),
    /// There is none, or only a program that borrows the address until an agent starts.
    Absent,
}

/// Finds the listener at the port of `seed`. Only Linux lists any.
pub(crate) fn find(seed: SocketAddr) -> Listener {
    crate::env::if_simulated!(Listener::Absent);
    let bound = udp_listeners();
    if bound.contains(&seed) && !is_borrowed(seed) {
        return Listener::Loopback;
    }
    let at_port = bound.iter().filter(|it| it.port() == seed.port()).map(SocketAddr::ip);
    let open = at_port.filter(|ip| ip.is_unspecified() || is_routable(*ip));
    // The kernel's order changes, and all programs should choose alike.
    open.min().map_or(Listener::Absent, Listener::Network)
}

pub(crate) fn loan_name(address: SocketAddr) -> String {
    format!("port/{address}")
}

/// Whether a member holds `address` only until another one claims it.
pub(crate) fn is_borrowed(address: SocketAddr) -> bool {
    abstract_socket::exists(&loan_name(address))
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use std::net::UdpSocket;

    use super::*;

    #[test]
    fn a_listener_on_loopback_is_found_unless_it_is_connected() {
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        let address = socket.local_addr().unwrap();
        spinglass_testbed::wait_for("it is listed", || find(address) == Listener::Loopback);
        socket.connect(address).unwrap();
        assert_ne!(find(address), Listener::Loopback);
    }
}
