//! Chosen histories of a data centre and one agent that is alone at a remote site.

mod handover;
mod idle_traffic;

use std::cell::Cell;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::{self, Process, Simulation, net};
use spinglass::{GroupKeys, Node, SigningKey, Store, StoreOptions, VotingRole};
use tokio::sync::oneshot;

use crate::network::{HEADER_BYTES, LOCAL_DELAY, ip_of};

/// The machine at the remote site. All others are in the data centre.
const REMOTE: usize = 0;
/// The machine that all agents have as their seed.
const SEED: usize = 1;

/// A network without loss, which counts the bytes on the remote site's link.
#[derive(Clone)]
struct Link {
    round_trip: Duration,
    /// Both directions, with the headers of IPv4 and UDP.
    bytes: Rc<Cell<usize>>,
}

impl net::Network for Link {
    fn carry(
        &mut self,
        now: Duration,
        (from, to): (SocketAddr, SocketAddr),
        bytes: usize,
        arrivals: &mut Vec<Duration>,
    ) {
        if (from.ip() == ip_of(REMOTE)) == (to.ip() == ip_of(REMOTE)) {
            return arrivals.push(now + LOCAL_DELAY);
        }
        self.bytes.set(self.bytes.get() + bytes + HEADER_BYTES);
        arrivals.push(now + self.round_trip / 2);
    }
}

fn simulation(seed: u64, machines: usize, round_trip: Duration) -> (Simulation, Link) {
    let (simulation, link) = (Simulation::new(seed), Link { round_trip, bytes: Rc::default() });
    simulation.set_network(link.clone());
    (0..machines).for_each(|machine| simulation.add_machine(machine, ip_of(machine), 0));
    (simulation, link)
}

/// Starts a node and its store, which run until `work` has its result. Without a role the node is a
/// program without state, and else an agent.
fn start<T: 'static>(
    machine: usize,
    role: Option<VotingRole>,
    work: impl AsyncFnOnce(&Store) -> T + 'static,
) -> oneshot::Receiver<T> {
    let address_of = |machine| SocketAddr::from((ip_of(machine), spinglass::PORT));
    let (done, result) = oneshot::channel();
    let run = async move {
        let mut builder = Node::builder()
            .name(format!("a{machine}"))
            .region(if machine == REMOTE { "/remote" } else { "/central" })
            .group_key(GroupKeys::from_key([7; 32]))
            .signing_key(SigningKey::from_seed([machine as u8 + 1; 32]))
            .seeds([address_of(SEED)])
            .bind(address_of(machine));
        let mut options = StoreOptions::default().machine(&machine.to_string());
        if let Some(role) = role {
            builder = builder.state_file("/simulated/state");
            options = options.agent().role(role);
        }
        let node = builder.start().await.unwrap();
        drop(done.send(work(&Store::with_options(&node, options)).await));
    };
    Process::start(machine, Duration::ZERO, 1.0).enter(|| simulated::spawn(run));
    result
}
