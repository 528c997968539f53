//! Networking: sockets, addresses, seeds, relays, and the tasks that monitor them.

pub(crate) mod abstract_socket;
pub(crate) mod address_monitor;
mod backup;
pub(crate) mod borrowed_port;
pub(crate) mod interfaces;
pub(crate) mod listeners;
pub(crate) mod loopback;
pub(crate) mod monitors;
#[cfg(target_os = "linux")]
mod netlink;
pub(crate) mod paths;
pub(crate) mod peer_monitor;
pub(crate) mod probing;
pub(crate) mod relay;
pub(crate) mod reply_ports;
pub(crate) mod resolver;
pub(crate) mod seed;
pub(crate) mod socket;
pub(crate) mod traffic;
