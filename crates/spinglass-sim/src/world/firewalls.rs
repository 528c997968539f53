//! Members behind NATs, firewalls and relays: path questions, and the datagrams that get through.

use std::net::SocketAddr;
use std::sync::Arc;

use spinglass_core::path::PathQuestion;

use super::transport::Socket;
use super::{Blind, World};
use crate::host::{PORT, member_at};

impl World {
    /// Makes member `index` probe the network path to the address `whom`: see the core's
    /// `Node::ask_path`.
    pub fn ask_path(&mut self, index: usize, whom: SocketAddr, question: PathQuestion) {
        let now = self.local_now(index);
        if let Some(driver) = self.driver(index) {
            driver.ask_path(now, whom, question);
            self.drain(index, &mut Blind);
        }
    }

    /// Changes the address that a member advertises: see the core's `Node::set_address`.
    pub fn set_address(&mut self, index: usize, address: SocketAddr) {
        let now = self.local_now(index);
        if let Some(driver) = self.driver(index) {
            driver.set_address(now, address);
            self.drain(index, &mut Blind);
        }
    }

    /// Sends a datagram from the port that the member advertises.
    pub(super) fn carry_from_member(&mut self, from: usize, to: SocketAddr, bytes: &Arc<[u8]>) {
        let port = self.node(from).map_or(PORT, |node| node.address().port());
        let by_relay = self.network.doors.get(&from).is_some_and(|door| door.relay == Some(port));
        if by_relay {
            self.carry_to(Socket { member: from, port }, to, false, bytes);
        } else {
            self.carry_from_socket(from, to, bytes);
        }
    }

    /// Sends a datagram directly from a member's socket, with the source port that any simulated
    /// NAT assigns.
    pub(super) fn carry_from_socket(&mut self, from: usize, to: SocketAddr, bytes: &Arc<[u8]>) {
        let port = self.network.leaves(from, member_at(to)).unwrap_or(PORT);
        self.carry_to(Socket { member: from, port }, to, false, bytes);
    }

    /// Sends a datagram from a port that no other member knows.
    pub(super) fn carry_from_fresh(&mut self, from: usize, to: SocketAddr, bytes: &Arc<[u8]>) {
        self.carry_to(Socket { member: from, port: PORT + 1 }, to, true, bytes);
    }

    fn carry_to(&mut self, source: Socket, to: SocketAddr, fresh: bool, bytes: &Arc<[u8]>) {
        let Some(after) = self.leaves_after(source.member, bytes.len()) else { return };
        if self.network.opens(source.member, to, fresh) {
            let member = member_at(to);
            // Behind a firewall, too, the member itself receives at the common port.
            let port = if self.network.doors.contains_key(&member) { PORT } else { to.port() };
            self.carry(source, member, port, after, bytes);
        }
    }
}
