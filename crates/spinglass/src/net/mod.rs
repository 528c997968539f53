//! Networking: sockets, addresses, seeds and relays.

pub(crate) mod abstract_socket;
pub(crate) mod interfaces;
pub(crate) mod listeners;
#[cfg(target_os = "linux")]
mod netlink;
pub(crate) mod relay;
pub(crate) mod reply_ports;
pub(crate) mod routes;
pub(crate) mod seed;
pub(crate) mod socket;
pub(crate) mod traffic;
