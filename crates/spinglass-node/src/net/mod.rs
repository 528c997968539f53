//! Networking: sockets, addresses, seeds and relays.

pub(crate) mod abstract_socket;
pub(crate) mod interfaces;
pub(crate) mod listeners;
pub mod relay;
pub mod reply_ports;
pub(crate) mod routes;
pub mod seed;
pub mod socket;
pub mod traffic;
