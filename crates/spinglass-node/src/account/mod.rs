//! The user's state directory and private key, and the accounts behind local sockets.

mod directory;
pub mod key;
mod sockets;

use std::net::{IpAddr, SocketAddr};

use rustix::process::geteuid;

pub use self::directory::{create_private_directory, machine_directory, note_hardware, state_home};
pub use self::sockets::tcp_client_user;
pub(crate) use self::sockets::udp_listeners;
use self::sockets::udp_user;
use crate::defaults::PORT;

/// The ports at which accounts meet whose usual port is another account's. They lie below the
/// ephemeral ports.
const SPARE_PORTS_FIRST: u16 = 17_710;
const SPARE_PORTS: u32 = 10_000;

/// Whether `$SPINGLASS_IN_MEMORY` is on, by the rule that also holds for an agent's settings.
pub(crate) fn is_in_memory() -> bool {
    let value = std::env::var("SPINGLASS_IN_MEMORY").unwrap_or_default().to_lowercase();
    ["1", "true", "t", "yes", "y", "on"].contains(&value.as_str())
}

/// The address on `ip` at which this account's members find each other without an agent.
///
/// It is the usual port, unless another account has that. Members with different keys cannot form
/// a fleet, so the later account then meets at a port that follows from its user id.
#[must_use]
pub fn meeting_point(ip: IpAddr) -> SocketAddr {
    let own = geteuid().as_raw();
    let usual = SocketAddr::new(ip, PORT);
    let spare = SocketAddr::new(ip, SPARE_PORTS_FIRST + (own % SPARE_PORTS) as u16);
    let is_taken = udp_user(usual).is_some_and(|user| user != own);
    if is_taken || udp_user(spare) == Some(own) { spare } else { usual }
}
