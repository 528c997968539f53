//! A member's tasks beside its main loop: they watch its machine, its seeds and the other members.
//! They end with the loop.

use std::net::SocketAddr;
use std::sync::Arc;

use tokio::task::JoinSet;

use crate::alarms::mismatch;
use crate::net::address_monitor::{self, Whereabouts};
use crate::net::seed::{HostPort, Seed};
use crate::net::{paths, peer_monitor, resolver};
use crate::node::Shared;

/// How a member is reached.
#[derive(Debug)]
pub(crate) enum Reached {
    /// Directly, at its machine's address.
    There(Whereabouts),
    /// By a relay, or directly if others get through.
    Either,
    /// By a relay.
    ByRelay,
}

/// Starts the tasks of a member that is reached at `address`.
pub(crate) fn look_after(
    address: SocketAddr,
    reached: Reached,
    (seeds, names): (Vec<Seed>, Vec<HostPort>),
    (shared, beside): (&Arc<Shared>, &mut JoinSet<()>),
) {
    beside.spawn(mismatch::watch(address, seeds, Arc::clone(shared)));
    for name in names {
        beside.spawn(resolver::resolve(name, address, Arc::clone(shared)));
    }
    match reached {
        Reached::There(whereabouts) => {
            beside.spawn(address_monitor::follow(whereabouts, Arc::clone(shared)));
        }
        Reached::Either => drop(beside.spawn(paths::choose(Arc::clone(shared)))),
        Reached::ByRelay => (),
    }
    beside.spawn(peer_monitor::watch(Arc::clone(shared)));
}
