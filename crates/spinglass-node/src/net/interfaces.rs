//! The addresses of this machine's interfaces, as the kernel lists them, and whether others can
//! reach them.

use std::io;
use std::net::{IpAddr, SocketAddr, UdpSocket};

/// An IP address of this machine, with the index of the network interface that has it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct InterfaceAddress {
    /// The interface's number, which changes if the interface vanishes and returns.
    pub(crate) interface: u32,
    pub(crate) ip: IpAddr,
}

/// The addresses of all interfaces.
///
/// # Errors
/// The system does not let this process ask.
pub(crate) fn addresses() -> io::Result<Vec<InterfaceAddress>> {
    let mut addresses = Vec::new();
    for entry in if_addrs::get_if_addrs()? {
        // An IPv6 address that is tentative, or a duplicate, is listed but cannot be bound.
        if entry.ip().is_ipv4() || is_local(entry.ip()) {
            addresses
                .push(InterfaceAddress { interface: entry.index.unwrap_or(0), ip: entry.ip() });
        }
    }
    Ok(addresses)
}

/// Whether this machine has this address now. Binds a port there to find out, which needs no
/// privileges.
pub(crate) fn is_local(ip: IpAddr) -> bool {
    crate::env::if_simulated!(ip == crate::env::simulated::net::local_ip());
    let asked = UdpSocket::bind(SocketAddr::new(ip, 0));
    !asked.is_err_and(|error| error.kind() == io::ErrorKind::AddrNotAvailable)
}

/// Whether other machines could reach such an address, as far as the address alone shows.
pub(crate) const fn is_routable(ip: IpAddr) -> bool {
    let is_link_local = match ip {
        IpAddr::V4(ip) => ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_unicast_link_local(),
    };
    !ip.is_loopback() && !ip.is_unspecified() && !ip.is_multicast() && !is_link_local
}

/// The MTU of loopback, if the system reports it. Some containers have a small one.
pub(crate) fn loopback_mtu() -> Option<usize> {
    #[cfg(target_os = "linux")]
    {
        let socket = UdpSocket::bind("127.0.0.1:0").ok()?;
        socket.connect(socket.local_addr().ok()?).ok()?;
        rustix::net::sockopt::ip_mtu(socket).ok()?.try_into().ok()
    }
    #[cfg(not(target_os = "linux"))]
    None
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::*;

    #[test]
    fn loopback_is_local_and_a_documentation_address_is_not() {
        let loopback = IpAddr::from([127, 0, 0, 1]);
        let listed = addresses().expect("interfaces can be listed");
        assert!(listed.iter().any(|entry| entry.ip == loopback), "{listed:?}");
        assert!(is_local(loopback) && !is_local([192, 0, 2, 77].into()));
    }
}
