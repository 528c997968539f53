//! Abstract Unix sockets, by which members of one network namespace notice each other. Only Linux
//! has them. Any local user can take any name, so a name must never be able to stop a member.

use std::io::{self, ErrorKind};
use std::os::unix::net::{SocketAddr, UnixDatagram};

#[cfg(target_os = "linux")]
fn address(name: &str) -> io::Result<SocketAddr> {
    crate::env::if_simulated!(Err(ErrorKind::Unsupported.into()));
    use std::os::linux::net::SocketAddrExt as _;
    SocketAddr::from_abstract_name(format!("spinglass/{name}"))
}

#[cfg(not(target_os = "linux"))]
fn address(_: &str) -> io::Result<SocketAddr> {
    Err(ErrorKind::Unsupported.into())
}

/// Binds a non-blocking abstract Unix socket, which holds `name` until it is closed.
pub(crate) fn bind(name: &str) -> io::Result<UnixDatagram> {
    let socket = UnixDatagram::bind_addr(&address(name)?)?;
    socket.set_nonblocking(true)?;
    Ok(socket)
}

/// Whether a socket holds `name`.
pub(crate) fn exists(name: &str) -> bool {
    address(name).and_then(|address| UnixDatagram::unbound()?.connect_addr(&address)).is_ok()
}

/// Sends a one-byte datagram to the abstract Unix socket `name`. Returns whether such a socket
/// exists.
pub(crate) fn notify(name: &str) -> bool {
    let send = || {
        let (address, socket) = (address(name)?, UnixDatagram::unbound()?);
        socket.set_nonblocking(true)?;
        socket.send_to_addr(&[0], &address)
    };
    send().map_or_else(|error| error.kind() == ErrorKind::WouldBlock, |_| true)
}
