//! Notifies the service manager that the agent is ready, as sd_notify(3) describes.

use std::ffi::{OsStr, OsString};
use std::io;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::sync::OnceLock;

const VARIABLE: &str = "NOTIFY_SOCKET";

static SOCKET: OnceLock<OsString> = OnceLock::new();

/// Takes the service manager's address out of the environment. A hook that inherited it, such as
/// one that starts PostgreSQL, would report its own state as the agent's.
///
/// # Safety
/// The process must have no other thread.
#[expect(unsafe_code, reason = "one removal covers every way in which the agent starts a child")]
pub(crate) unsafe fn take_from_environment() {
    if let Some(socket) = std::env::var_os(VARIABLE) {
        SOCKET.get_or_init(|| socket);
        // SAFETY: no other thread exists that could read the environment.
        unsafe { std::env::remove_var(VARIABLE) };
    }
}

/// Reports readiness, if a service manager has asked for that.
pub(super) async fn ready() -> io::Result<()> {
    let Some(name) = SOCKET.get().filter(|name| !name.is_empty()) else { return Ok(()) };
    let socket = UnixDatagram::unbound()?;
    socket.connect_addr(&address(name)?)?;
    socket.set_nonblocking(true)?;
    tokio::net::UnixDatagram::from_std(socket)?.send(b"READY=1\n").await.map(drop)
}

/// Parses a path, or `@` and a name in Linux's abstract namespace.
fn address(name: &OsStr) -> io::Result<SocketAddr> {
    #[cfg(target_os = "linux")]
    if let Some(name) = name.as_encoded_bytes().strip_prefix(b"@") {
        use std::os::linux::net::SocketAddrExt as _;
        return SocketAddr::from_abstract_name(name);
    }
    SocketAddr::from_pathname(name)
}
