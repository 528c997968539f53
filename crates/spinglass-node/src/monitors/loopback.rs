//! Follows a member that has started before its machine's agent, or on loopback, into a fleet of
//! several machines.
//!
//! ```text
//!  every second    an agent has taken a seed's port at another address ──▶ join through it
//!                  a member on another machine is known ──▶ leave loopback, or else raise an alarm
//! ```

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::Node as CoreNode;

use crate::alarms::Alarm;
use crate::env::{Scoped, sleep};
use crate::monitors::address_monitor::{self, AddressMonitor};
use crate::net::interfaces::{is_local, is_routable};
use crate::net::listeners::{self, Listener};
use crate::net::socket::{BatchedSocket, route_to};
use crate::runtime::inbox::Command;
use crate::shared::Shared;

const CHECK_EVERY: Duration = Duration::from_secs(1);
/// The alarm kind raised when this member stays on loopback, although its fleet does not.
const KIND: &str = "loopback";

/// How a member came by its address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Binding {
    /// It is not on loopback, or others reach it there by a relay or a tunnel, or it has no key
    /// with which it could meet other machines.
    Final,
    /// It is on loopback because no address was given.
    LoopbackByDefault,
    /// Its options bind it to loopback.
    LoopbackByChoice,
}

/// The choice of address that remained open at a member's start.
#[derive(Debug)]
pub(crate) struct LoopbackMonitor {
    binding: Binding,
    /// The seeds on loopback at whose ports no agent listened.
    absent_seeds: Vec<SocketAddr>,
}

impl LoopbackMonitor {
    pub(crate) const fn new(binding: Binding, absent_seeds: Vec<SocketAddr>) -> Self {
        Self { binding, absent_seeds }
    }

    /// Runs until the node stops. `loan` is the task that gives a borrowed address back.
    pub(crate) async fn run(mut self, loan: Option<Scoped>, shared: Arc<Shared>) {
        if let Some(bound) = self.watch(&shared).await {
            // The borrowed address is free now.
            drop(loan);
            let monitor = AddressMonitor { bound, is_given: false, multicast: None };
            address_monitor::follow(monitor, shared).await;
        } else if let Some(loan) = loan {
            loan.join().await;
        }
    }

    /// Returns the member's new bound address if it leaves loopback, and `None` if it never will.
    async fn watch(&mut self, shared: &Shared) -> Option<SocketAddr> {
        while self.binding != Binding::Final || !self.absent_seeds.is_empty() {
            sleep(CHECK_EVERY).await;
            let mut peers = shared.inspect(CoreNode::acquaintances).await?;
            peers.retain(|peer| is_routable(peer.ip()));
            if peers.is_empty() {
                self.look_for_agents(shared).await?;
            } else {
                self.absent_seeds.clear();
            }
            if self.binding == Binding::Final {
                continue;
            }
            let Some(remote) = peers.into_iter().find(|peer| !is_local(peer.ip())) else {
                shared.alarms.clear(KIND);
                continue;
            };
            if self.binding == Binding::LoopbackByDefault
                && let Some(bound) = leave_loopback(remote, shared)
            {
                shared.alarms.clear(KIND);
                return Some(bound);
            }
            let says = "this member is bound to loopback, so it cannot reach the members on other \
                        machines, nor they it";
            let advice = "bind it to this machine's address on their network, or to 0.0.0.0";
            shared.alarms.raise(Alarm::new(KIND, says, advice).severe());
        }
        None
    }

    /// Adds the agents as seeds that have started at one address of this machine. Those at a
    /// wildcard address are reached on loopback. `None` if the node is gone.
    async fn look_for_agents(&mut self, shared: &Shared) -> Option<()> {
        for seed in std::mem::take(&mut self.absent_seeds) {
            match listeners::find(seed) {
                Listener::Network(ip) if !ip.is_unspecified() => {
                    let agent = SocketAddr::new(ip, seed.port());
                    tracing::info!(%agent, "joining through this machine's agent");
                    shared.seeds.lose_own();
                    shared.act(move |driver, now| driver.add_seeds(now, &[agent])).await?;
                }
                Listener::Network(_) | Listener::Loopback | Listener::Absent => {
                    self.absent_seeds.push(seed);
                }
            }
        }
        Some(())
    }
}

/// Moves the member to a port on all interfaces, and advertises the address by which this machine
/// reaches `remote`. Returns the new bound address.
fn leave_loopback(remote: SocketAddr, shared: &Shared) -> Option<SocketAddr> {
    let ip = route_to(remote).ok()?.ip();
    let socket = BatchedSocket::bind(SocketAddr::new(wildcard_for(ip), 0), None).ok()?;
    let bound = socket.local_addr().ok()?;
    let address = SocketAddr::new(ip, bound.port());
    tracing::info!(%address, "leaving loopback, since the fleet has other machines");
    shared.inbox.command(Command::MovePort(Box::new(socket))).ok()?;
    shared.inbox.command(Command::UsePath(Some(address))).ok()?;
    Some(bound)
}

/// The address that stands for all interfaces, in the family of `ip`.
pub(crate) const fn wildcard_for(ip: IpAddr) -> IpAddr {
    match ip {
        IpAddr::V4(_) => IpAddr::V4(Ipv4Addr::UNSPECIFIED),
        IpAddr::V6(_) => IpAddr::V6(Ipv6Addr::UNSPECIFIED),
    }
}
