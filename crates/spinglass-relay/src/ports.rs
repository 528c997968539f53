//! The UDP ports that a relay has given to members.
//!
//! A port belongs to a member's key: a new connection of the same member takes it over, and ends
//! the older one. After the last connection the port is reserved for a while, so that a member that
//! reconnects keeps its address.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use socket2::{Domain, Protocol, Socket, Type};
use tokio::net::UdpSocket;
use tokio::sync::Notify;

use crate::limits::{PORT_KEPT_TIME, RECEIVE_BUFFER_BYTES};

/// Ports to try before the relay reports that none is free. In a range with a quarter of its ports
/// free, this is wrong once in 10^4 times.
const TRIES_MAX: usize = 32;
/// The lowest port that a member may request: lower ones belong to services.
const REQUESTED_PORT_MIN: u16 = 1024;

/// Allocates a relay's UDP ports to members, one port each.
#[derive(Debug)]
pub(crate) struct Ports {
    bind: IpAddr,
    public: IpAddr,
    range: Option<RangeInclusive<u16>>,
    ports_max: usize,
    given: Arc<Mutex<Given>>,
}

#[derive(Debug, Default)]
struct Given {
    by_member: BTreeMap<[u8; 32], Entry>,
    /// The id given to the most recent connection that was assigned a port.
    next: u64,
}

#[derive(Debug)]
struct Entry {
    socket: Arc<UdpSocket>,
    address: SocketAddr,
    /// The port's usage. `Ok` holds the id of the connection that uses it, and a signal to close
    /// that connection if another takes over. `Err` holds the time at which the port became unused.
    held: Result<(u64, Arc<Notify>), Instant>,
}

/// A connection's hold on a member's UDP port at the relay. Dropping it leaves the port reserved
/// for a while.
#[derive(Debug)]
pub(crate) struct Port {
    given: Arc<Mutex<Given>>,
    member: [u8; 32],
    number: u64,
    address: SocketAddr,
    pub(crate) socket: Arc<UdpSocket>,
    /// Notified when another connection takes the port over.
    pub(crate) taken: Arc<Notify>,
}

fn lock(given: &Mutex<Given>) -> MutexGuard<'_, Given> {
    given.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Ports {
    pub(crate) fn new(
        bind: IpAddr,
        public: IpAddr,
        range: Option<RangeInclusive<u16>>,
        ports_max: usize,
    ) -> Self {
        Self { bind, public, range, ports_max, given: Arc::default() }
    }

    /// Whether the relay serves its own machine only.
    pub(crate) const fn is_loopback(&self) -> bool {
        self.public.is_loopback()
    }

    /// Gives a member its port: the one it has, the one it requests, or any other. `None` if no
    /// port is free.
    pub(crate) fn open(&self, member: [u8; 32], requested: u16) -> Option<Port> {
        let mut given = lock(&self.given);
        given.next += 1;
        let (number, taken) = (given.next, Arc::new(Notify::new()));
        let held = Ok((number, Arc::clone(&taken)));
        let (socket, address) = if let Some(entry) = given.by_member.get_mut(&member) {
            if let Ok((_, before)) = &entry.held {
                // `notify_one` also reaches a connection that does not wait yet.
                before.notify_one();
            }
            entry.held = held;
            (Arc::clone(&entry.socket), entry.address)
        } else {
            self.make_room(&mut given)?;
            let socket = Arc::new(self.bind(requested)?);
            let address = SocketAddr::new(self.public, socket.local_addr().ok()?.port());
            let entry = Entry { socket: Arc::clone(&socket), address, held };
            given.by_member.insert(member, entry);
            (socket, address)
        };
        Some(Port { given: Arc::clone(&self.given), member, number, address, socket, taken })
    }

    /// If the port limit is reached, frees the port of the member that has been disconnected
    /// longest. Returns `None` if all ports are in use.
    fn make_room(&self, given: &mut Given) -> Option<()> {
        if given.by_member.len() < self.ports_max {
            return Some(());
        }
        let kept = given.by_member.iter();
        let kept = kept.filter_map(|(member, entry)| Some((entry.held.as_ref().err()?, *member)));
        let (_, member) = kept.min()?;
        given.by_member.remove(&member);
        Some(())
    }

    fn bind(&self, requested: u16) -> Option<UdpSocket> {
        let allowed = self.range.clone().unwrap_or(REQUESTED_PORT_MIN..=u16::MAX);
        if allowed.contains(&requested)
            && let Ok(socket) = self.bind_to(requested)
        {
            return Some(socket);
        }
        let Some(range) = &self.range else { return self.bind_to(0).ok() };
        let size = u32::from(range.end().checked_sub(*range.start())?) + 1;
        let start = u32::from_le_bytes(spinglass_crypto::random()) % size;
        let tries = (0..size).take(TRIES_MAX).map(|step| (start + step) % size);
        let mut ports = tries.filter_map(|offset| u16::try_from(offset).ok());
        ports.find_map(|offset| self.bind_to(range.start().checked_add(offset)?).ok())
    }

    fn bind_to(&self, port: u16) -> io::Result<UdpSocket> {
        let address = SocketAddr::new(self.bind, port);
        let domain = Domain::for_address(address);
        let socket = Socket::new(domain, Type::DGRAM, Some(Protocol::UDP))?;
        socket.set_nonblocking(true)?;
        socket.set_recv_buffer_size(RECEIVE_BUFFER_BYTES)?;
        socket.bind(&address.into())?;
        UdpSocket::from_std(socket.into())
    }

    /// Frees the ports of members that have been disconnected for at least `PORT_KEPT_TIME`.
    pub(crate) fn sweep(&self) {
        let kept = |entry: &Entry| entry.held.as_ref().err().copied();
        lock(&self.given)
            .by_member
            .retain(|_, entry| kept(entry).is_none_or(|since| since.elapsed() < PORT_KEPT_TIME));
    }
}

impl Port {
    /// The address at which others reach the member.
    pub(crate) const fn address(&self) -> SocketAddr {
        self.address
    }
}

impl Drop for Port {
    fn drop(&mut self) {
        let mut given = lock(&self.given);
        if let Some(entry) = given.by_member.get_mut(&self.member)
            && entry.held.as_ref().is_ok_and(|(number, _)| *number == self.number)
        {
            entry.held = Err(Instant::now());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ports(range: Option<RangeInclusive<u16>>, most: usize) -> Ports {
        let ip = IpAddr::from([127, 0, 0, 1]);
        Ports::new(ip, ip, range, most)
    }

    #[tokio::test]
    async fn a_reconnecting_member_keeps_its_port_and_the_newer_connection_owns_it() {
        let ports = ports(None, 2);
        let first = ports.open([1; 32], 0).expect("a port is free");
        let again = ports.open([1; 32], 0).expect("member should get its port again");
        assert_eq!(first.address(), again.address());
        first.taken.notified().await;
        let address = again.address();
        // The older connection ends last, and does not free the port, which it no longer owns.
        drop((first, ports.open([2; 32], 0).expect("a port is free")));
        let third = ports.open([3; 32], 0).expect("the disconnected member should be evicted");
        assert!(ports.open([4; 32], 0).is_none(), "both are in use");
        drop(again);
        assert_eq!(ports.open([1; 32], 0).expect("port should stay reserved").address(), address);
        drop(third);
        ports.sweep();
        assert_eq!(lock(&ports.given).by_member.len(), 2, "kept for a while");
    }

    #[tokio::test]
    async fn a_requested_port_is_granted_if_free_and_within_the_range() {
        let free = ports(None, 1).open([1; 32], 0).expect("a port is free").address().port();
        let given = ports(None, 1).open([1; 32], free).expect("requested port should be free");
        assert_eq!(given.address().port(), free);
        assert_ne!(
            ports(None, 1).open([1; 32], free).expect("a port is free").address().port(),
            free
        );
        assert!(ports(Some(free..=free), 1).open([1; 32], 0).is_none(), "it is taken");
        drop(given);
        let only =
            ports(Some(free..=free), 1).open([1; 32], 53).expect("port should be free again");
        assert_eq!(only.address().port(), free);
    }
}
