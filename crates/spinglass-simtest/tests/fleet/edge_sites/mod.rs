//! Chosen histories of a centre, and of sites that not everybody can reach.

mod batching;
mod filtering;
mod lost;
mod quiet;
mod reach;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::{self, Process, Simulation, net, time};
use spinglass::env::{sleep, timeout};
use spinglass::{Event, GroupKeys, Node, PORT, SigningKey};
use tokio::sync::oneshot;

use crate::gateway::{Gateway, Gateways};
use crate::log;
use crate::network::{HEADER_BYTES, LOCAL_DELAY, ip_of, machine_of};

const S: Duration = Duration::from_secs(1);
/// Between any two sites.
const ROUND_TRIP: Duration = Duration::from_millis(80);
/// The number of machines in the centre. The first two are the seeds.
const CENTRE: usize = 6;
/// The time by which a fleet has formed.
const FORMED: Duration = Duration::from_secs(30);

struct State {
    gateways: Gateways,
    /// The number of machines at each site but the centre.
    site_size: usize,
    cut_off: BTreeSet<usize>,
    /// A machine that can send, but receives nothing.
    deaf: Option<usize>,
    /// The bytes that have crossed the links of all sites but the centre, with headers.
    site_bytes: usize,
    /// The datagrams that others have sent to machines that are cut off.
    calls_to_lost: usize,
    now: Duration,
}

#[derive(Clone)]
struct Sites(Rc<RefCell<State>>);

fn site_of(machine: usize, site_size: usize) -> usize {
    machine.checked_sub(CENTRE).map_or(0, |it| 1 + it / site_size)
}

impl net::Network for Sites {
    fn translate(&mut self, path: (SocketAddr, SocketAddr)) -> Option<(SocketAddr, SocketAddr)> {
        let State { gateways, site_size, now, .. } = &mut *self.0.borrow_mut();
        gateways.pass(*now, path, |address| site_of(machine_of(address), *site_size))
    }

    fn carry(
        &mut self,
        now: Duration,
        (from, to): (SocketAddr, SocketAddr),
        bytes: usize,
        arrivals: &mut Vec<Duration>,
    ) {
        let state = &mut *self.0.borrow_mut();
        let ends = [from, to].map(|address| machine_of(state.gateways.inner(address)));
        let [from, to] = ends.map(|machine| site_of(machine, state.site_size));
        state.now = now;
        let passed = ends.iter().take_while(|it| !state.cut_off.contains(it));
        let links = passed.zip([from, to]).filter(|(_, site)| *site != 0 && from != to);
        state.site_bytes += links.count() * (bytes + HEADER_BYTES);
        state.calls_to_lost +=
            usize::from(ends.map(|it| state.cut_off.contains(&it)) == [false, true]);
        if ends.iter().all(|it| !state.cut_off.contains(it)) && state.deaf != Some(ends[1]) {
            arrivals.push(now + if from == to { LOCAL_DELAY } else { ROUND_TRIP / 2 });
        }
    }
}

#[derive(Clone)]
struct Machine {
    process: Process,
    node: Rc<Node>,
}

impl Machine {
    async fn start(machine: usize, site_size: usize) -> Self {
        let address = |machine| SocketAddr::from((ip_of(machine), PORT));
        let builder = Node::builder()
            .name(format!("a{machine}"))
            .region(format!("/site{}", site_of(machine, site_size)))
            .group_key(GroupKeys::from_key([7; 32]))
            .signing_key(SigningKey::from_seed([machine as u8 + 1; 32]))
            .state_file("/simulated/state")
            .seeds([address(0), address(1)])
            .bind(address(machine));
        let process = Process::start(machine, Duration::ZERO, 1.0);
        log::name(process, &format!("a{machine}"));
        Self { process, node: Rc::new(within(process, builder.start()).await.unwrap().unwrap()) }
    }

    /// Ends the machine's agent at once, and starts it again with its state.
    async fn restart(&self, machine: usize, site_size: usize) -> Self {
        self.process.kill();
        sleep(S).await;
        Self::start(machine, site_size).await
    }

    fn run<T: 'static>(
        &self,
        work: impl AsyncFnOnce(&Node) -> T + 'static,
    ) -> oneshot::Receiver<T> {
        let node = Rc::clone(&self.node);
        within(self.process, async move { work(&node).await })
    }

    /// Publishes the time, five times a second.
    fn publish(&self, count: usize) {
        drop(self.run(async move |node| {
            let topic = node.topic("time");
            for _ in 0..count {
                topic.publish((time().as_micros() as u64).to_le_bytes().to_vec()).await.unwrap();
                sleep(S / 5).await;
            }
        }));
    }

    /// Returns the delays of up to `count` messages.
    fn receive(&self, count: usize) -> oneshot::Receiver<Vec<Duration>> {
        self.run(async move |node| {
            let (mut subscription, mut delays) = (node.topic("time").subscribe(), Vec::new());
            while delays.len() < count
                && let Some(Some(event)) = timeout(30 * S, subscription.next()).await
            {
                if let Event::Message(message) = event {
                    let sent = u64::from_le_bytes(message.payload[..].try_into().unwrap());
                    delays.push(time() - Duration::from_micros(sent));
                }
            }
            delays
        })
    }
}

fn within<T: 'static>(
    process: Process,
    work: impl Future<Output = T> + 'static,
) -> oneshot::Receiver<T> {
    let (done, result) = oneshot::channel();
    process.enter(|| simulated::spawn(async move { drop(done.send(work.await)) }));
    result
}

/// Runs a test in a fleet that has had time to form. `sites` counts those besides the centre.
fn simulate(
    gateway: Gateway,
    sites: usize,
    site_size: usize,
    test: impl AsyncFnOnce(&[Machine], &RefCell<State>) + Clone + 'static,
) {
    let _log = spinglass_testbed::chosen_seeds().is_some_and(|it| it.count() == 1).then(log::start);
    for seed in spinglass_testbed::seeds(0..1) {
        println!("seed {seed}: {gateway:?}");
        let (gateways, cut_off) = (Gateways::new(gateway), BTreeSet::new());
        let state = State {
            gateways,
            site_size,
            cut_off,
            deaf: None,
            site_bytes: 0,
            calls_to_lost: 0,
            now: Duration::ZERO,
        };
        let (simulation, network) = (Simulation::new(seed), Sites(Rc::new(state.into())));
        let (count, test) = (CENTRE + sites * site_size, test.clone());
        simulation.set_network(network.clone());
        for machine in 0..count {
            simulation.add_machine(machine, ip_of(machine), 0);
        }
        simulation.block_on(async move {
            let mut machines = Vec::new();
            for machine in 0..count {
                machines.push(Machine::start(machine, site_size).await);
            }
            sleep(FORMED).await;
            test(&machines, &network.0).await;
        });
    }
}
