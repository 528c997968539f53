//! Chosen histories of a data centre and a remote site, at which one agent is usually alone.

mod connections;
mod founding;
mod handover;
mod history;
mod idle_traffic;
mod items;
mod jobs;
mod keepers;
mod late_writes;
mod leader_crash;
mod link_alarm;
mod lock_holders;
mod lone_member;
mod many_members;
mod many_topics;
mod mqtt_publishers;
mod mqtt_readers;
mod mqtt_sessions;
mod narrow_link;
mod ordered_groups;
mod requests;
mod second_copy;
mod server_crash;
mod visitors;

use std::cell::Cell;
use std::net::SocketAddr;
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::{self, Process, Simulation, net};
use spinglass::{Builder, GroupKeys, Node, SigningKey, Store, StoreOptions, VotingRole};
use tokio::sync::oneshot;

use crate::dice;
use crate::network::{HEADER_BYTES, LOCAL_DELAY, ip_of};

/// The machine at the remote site. All others are in the data centre.
const REMOTE: usize = 0;
/// The machine that all agents have as their seed.
const SEED: usize = 1;

/// The simulated network link between the remote site and the data centre, with its latency,
/// bandwidth and loss.
#[derive(Clone, Default)]
struct Link {
    round_trip: Duration,
    byte_time: Duration,
    /// Other machines at the remote site.
    further_machines: Range<usize>,
    /// The total bytes sent to the link in both directions, including IPv4 and UDP headers.
    bytes: Rc<Cell<usize>>,
    /// Whether each direction of the link has the full bandwidth. If not, both directions share it.
    is_duplex: bool,
    busy_until: [Duration; 2],
    /// The queueing delay beyond which the link drops datagrams, or `None` for an unbounded queue.
    queue: Option<Duration>,
    /// The longest queueing delay that any datagram has had on the link so far.
    longest_wait: Rc<Cell<Duration>>,
    /// Extra delay for datagrams from the remote site, which models queueing behind another
    /// program's upload.
    upload_delay: Rc<Cell<Duration>>,
    /// The share of datagrams that are lost at random.
    loss: f64,
    /// A machine that is cut off from all others.
    cut_off: Rc<Cell<Option<usize>>>,
}

impl net::Network for Link {
    fn carry(
        &mut self,
        now: Duration,
        (from, to): (SocketAddr, SocketAddr),
        bytes: usize,
        arrivals: &mut Vec<Duration>,
    ) {
        if self.cut_off.get().is_some_and(|it| [from.ip(), to.ip()].contains(&ip_of(it))) {
            return;
        }
        let remote = || self.further_machines.clone().chain([REMOTE]).map(ip_of);
        let [is_up, is_down] = [from, to].map(|it| remote().any(|ip| ip == it.ip()));
        if is_up == is_down {
            return arrivals.push(now + LOCAL_DELAY);
        }
        self.bytes.set(self.bytes.get() + bytes + HEADER_BYTES);
        let busy_until = &mut self.busy_until[usize::from(self.is_duplex && is_down)];
        if self.queue.is_some_and(|limit| busy_until.saturating_sub(now) > limit) {
            return;
        }
        self.longest_wait.set(self.longest_wait.get().max(busy_until.saturating_sub(now)));
        *busy_until = now.max(*busy_until) + self.byte_time * (bytes + HEADER_BYTES) as u32;
        let delay = self.round_trip / 2 + self.upload_delay.get() * is_up.into();
        if !dice::chance(self.loss) {
            arrivals.push(*busy_until + delay);
        }
    }
}

fn simulation(seed: u64, machines: usize, round_trip: Duration) -> (Simulation, Link) {
    let link = Link { round_trip, ..Link::default() };
    (simulation_with(seed, machines, &link), link)
}

fn simulation_with(seed: u64, machines: usize, link: &Link) -> Simulation {
    let simulation = Simulation::new(seed);
    dice::reseed(seed);
    simulation.set_network(link.clone());
    for machine in 0..machines {
        simulation.add_machine(machine, ip_of(machine), 0);
    }
    simulation
}

fn builder(machine: usize) -> Builder {
    let address_of = |machine| SocketAddr::from((ip_of(machine), spinglass::PORT));
    Node::builder()
        .name(format!("a{machine}"))
        .region(if machine == REMOTE { "/remote" } else { "/central" })
        .group_key(GroupKeys::from_key([7; 32]))
        .signing_key(SigningKey::from_seed([machine as u8 + 1; 32]))
        .seeds([address_of(SEED)])
        .bind(address_of(machine))
}

/// Runs a process on a machine.
fn spawn<T: 'static>(
    machine: usize,
    run: impl Future<Output = T> + 'static,
) -> oneshot::Receiver<T> {
    let (done, result) = oneshot::channel();
    let run = async move { drop(done.send(run.await)) };
    Process::start(machine, Duration::ZERO, 1.0).enter(|| simulated::spawn(run));
    result
}

/// Runs a node and its store on `machine` until `work` completes. With a voting `role` the node is
/// an agent; otherwise it is a program without persistent state.
fn start<T: 'static>(
    machine: usize,
    role: Option<VotingRole>,
    work: impl AsyncFnOnce(&Store) -> T + 'static,
) -> oneshot::Receiver<T> {
    start_node(machine, role, async |_, store| work(store).await)
}

fn start_node<T: 'static>(
    machine: usize,
    role: Option<VotingRole>,
    work: impl AsyncFnOnce(&Node, &Store) -> T + 'static,
) -> oneshot::Receiver<T> {
    spawn(machine, async move {
        let mut builder = builder(machine);
        let mut options = StoreOptions::default().machine(&machine.to_string());
        if let Some(role) = role {
            builder = builder.state_file("/simulated/state");
            options = options.agent().role(role);
        }
        let node = builder.start().await.unwrap();
        work(&node, &Store::with_options(&node, options)).await
    })
}
