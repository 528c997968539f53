//! The background tasks that monitor a member's address, seeds and peers. They end with the
//! event loop.

pub(crate) mod address_monitor;
pub(crate) mod backup;
pub(crate) mod borrowed_port;
pub(crate) mod credentials;
pub(crate) mod loopback;
pub(crate) mod mismatch;
mod names;
pub(crate) mod paths;
pub(crate) mod peer_monitor;
pub(crate) mod resolver;

use std::net::SocketAddr;
use std::sync::Arc;

use self::address_monitor::AddressMonitor;
use crate::env::Scoped;
use crate::net::seed::{HostPort, Seed};
use crate::shared::Shared;

/// Whether other members reach this one directly, through a relay, or either way.
#[derive(Debug)]
pub(crate) enum Reachability {
    /// Reachable directly, at a local address that the enclosed monitor keeps up to date.
    Direct(AddressMonitor),
    /// Reachable through a relay, or directly where possible.
    Either,
    /// Reachable only through a relay.
    ByRelay,
}

/// Spawns the background tasks that monitor the seeds, peers and network address of a member that
/// advertises `address`.
pub(crate) fn spawn(
    address: SocketAddr,
    reached: Reachability,
    seeds: Vec<Seed>,
    names: Vec<HostPort>,
    shared: &Arc<Shared>,
    tasks: &mut Vec<Scoped>,
) {
    tasks.push(Scoped::spawn(mismatch::watch(address, seeds, Arc::clone(shared))));
    for name in names {
        tasks.push(Scoped::spawn(resolver::resolve(name, address, Arc::clone(shared))));
    }
    match reached {
        Reachability::Direct(monitor) => {
            tasks.push(Scoped::spawn(address_monitor::follow(monitor, Arc::clone(shared))));
        }
        Reachability::Either => tasks.push(Scoped::spawn(paths::choose(Arc::clone(shared)))),
        Reachability::ByRelay => (),
    }
    tasks.push(Scoped::spawn(names::watch(Arc::clone(shared))));
    tasks.push(Scoped::spawn(peer_monitor::watch(Arc::clone(shared))));
}
