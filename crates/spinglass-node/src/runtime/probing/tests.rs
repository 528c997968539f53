//! Whole members on a simulated network with a NAT, or with a small MTU.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::rc::Rc;
use std::time::Duration;

use spinglass_core::Prng;
use tokio::sync::oneshot;

use crate::defaults::PORT;
use crate::delivery::event::Event;
use crate::env::simulated::net::Network;
use crate::env::simulated::{self, Process, Simulation};
use crate::env::{sleep, timeout};
use crate::start::{Running, Settings, Source};
use spinglass_crypto::GroupKeys;

const NAT: [u8; 4] = [192, 0, 2, 9];
/// The IP addresses of the simulated machines: two public ones, then three behind the NAT.
const IPS: [[u8; 4]; 5] =
    [[198, 51, 100, 1], [198, 51, 100, 2], [10, 0, 0, 1], [10, 0, 0, 2], [10, 0, 0, 3]];
const MESSAGES: usize = 10;

const fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// The simulated network's NAT behaviour (in the terms of RFC 4787), MTU, loss and delay.
#[derive(Debug, Clone, Copy, Default)]
struct Plan {
    hairpins: bool,
    preserves_ports: bool,
    /// Whether the NAT assigns a different external port for each destination.
    is_symmetric: bool,
    /// Whether the NAT lets in only hosts that were sent to.
    filters: bool,
    is_lan_down: bool,
    /// The largest datagram, if there is a limit.
    limit: Option<usize>,
    loss_percent: usize,
    /// The delay between the site and the outside, each way.
    delay: Duration,
}

#[derive(Debug)]
struct State {
    plan: Plan,
    /// The NAT table: for each external port, the internal address and the destinations that it has
    /// sent to.
    mappings: BTreeMap<u16, (SocketAddr, BTreeSet<SocketAddr>)>,
    /// The number of datagrams sent from behind the NAT to the NAT's own external address (hairpin
    /// attempts).
    detours: usize,
    rng: Prng,
}

#[derive(Clone)]
struct Site(Rc<RefCell<State>>);

fn is_inside(address: SocketAddr) -> bool {
    matches!(address.ip(), IpAddr::V4(ip) if ip.is_private())
}

impl State {
    fn map(&mut self, from: SocketAddr, to: SocketAddr) -> SocketAddr {
        let Plan { is_symmetric, preserves_ports, .. } = self.plan;
        let mut all = self.mappings.iter();
        let known = all.find(|(_, it)| it.0 == from && (!is_symmetric || it.1.contains(&to)));
        let first = if preserves_ports { from.port() } else { 40_000 };
        let free = || (first..).find(|port| !self.mappings.contains_key(port));
        let port = known.map(|(port, _)| *port).or_else(free).unwrap();
        self.mappings.entry(port).or_insert_with(|| (from, BTreeSet::new())).1.insert(to);
        (NAT, port).into()
    }
}

impl Network for Site {
    fn translate(
        &mut self,
        (from, to): (SocketAddr, SocketAddr),
    ) -> Option<(SocketAddr, SocketAddr)> {
        let state = &mut *self.0.borrow_mut();
        if is_inside(to) {
            return (is_inside(from) && !state.plan.is_lan_down).then_some((from, to));
        }
        let outer = if is_inside(from) { state.map(from, to) } else { from };
        if to.ip() != IpAddr::from(NAT) {
            return Some((outer, to));
        }
        state.detours += usize::from(is_inside(from));
        let (inner, contacted) = state.mappings.get(&to.port())?;
        let passes = (!is_inside(from) || state.plan.hairpins)
            && (!state.plan.filters || contacted.contains(&outer));
        passes.then_some((outer, *inner))
    }

    fn carry(
        &mut self,
        now: Duration,
        (from, to): (SocketAddr, SocketAddr),
        bytes: usize,
        arrivals: &mut Vec<Duration>,
    ) {
        let State { plan, rng, .. } = &mut *self.0.borrow_mut();
        if plan.limit.is_none_or(|limit| bytes <= limit) && rng.index(100) >= plan.loss_percent {
            let is_near = |end: SocketAddr| is_inside(end) || end.ip() == IpAddr::from(NAT);
            let delay = if is_near(from) == is_near(to) { Duration::ZERO } else { plan.delay };
            arrivals.push(now + delay + Duration::from_millis(1));
        }
    }
}

struct Member {
    process: Process,
    node: Rc<Running>,
}

impl Member {
    async fn start(machine: usize, region: &'static str) -> Self {
        let process = Process::start(machine, seconds(1), 1.0);
        let mut settings = Settings::default();
        (settings.name, settings.region) = (format!("m{machine}"), region.into());
        settings.group_key = Some(Source::Value(GroupKeys::from_key([7; 32])));
        settings.seeds = vec![SocketAddr::from((IPS[0], PORT)).into()];
        (settings.bind, settings.is_bound) = ((IPS[machine], PORT).into(), true);
        let start = async { settings.start(|_, _| Ok(())).await.unwrap().run() };
        Self { process, node: Rc::new(within(process, start).await) }
    }

    /// Publishes [`MESSAGES`] messages of `bytes` each, and returns how many of them `other`
    /// receives.
    async fn send_to(&self, other: &Self, bytes: usize) -> usize {
        let topic = format!("t{}", simulated::time().as_millis());
        let mut subscription =
            other.process.enter(|| other.node.handle().topic(&topic).subscribe());
        sleep(seconds(10)).await;
        let group = self.node.handle().topic(&topic);
        within(self.process, async move {
            for _ in 0..MESSAGES {
                group.publish(vec![0; bytes]).await.unwrap();
            }
        })
        .await;
        let mut count = 0;
        while let Some(Some(event)) = timeout(seconds(5), subscription.next()).await {
            count += usize::from(matches!(event, Event::Message(_)));
        }
        count
    }

    fn mtu_alarm(&self) -> Option<crate::alarms::Alarm> {
        self.node.shared.alarms.active().into_iter().find(|alarm| alarm.kind == "mtu")
    }
}

async fn within<T: 'static>(process: Process, work: impl Future<Output = T> + 'static) -> T {
    let (done, result) = oneshot::channel();
    process.enter(|| simulated::spawn(async move { drop(done.send(work.await)) }));
    result.await.unwrap()
}

fn simulate<F: Future<Output = ()> + 'static>(seed: u64, plan: Plan, test: impl FnOnce(Site) -> F) {
    println!("seed {seed}: {plan:?}");
    let state = State { plan, mappings: BTreeMap::new(), detours: 0, rng: Prng::new(seed) };
    let (simulation, site) = (Simulation::new(seed), Site(Rc::new(RefCell::new(state))));
    simulation.set_network(site.clone());
    for (machine, ip) in IPS.into_iter().enumerate() {
        simulation.add_machine(machine, ip.into(), 0);
    }
    simulation.block_on(test(site));
}

/// Asserts that two members exchange messages, and send nothing to their NAT's address.
async fn assert_local(site: &Site, one: &Member, other: &Member) {
    site.0.borrow_mut().detours = 0;
    assert_eq!([one.send_to(other, 10).await, other.send_to(one, 10).await], [MESSAGES; 2]);
    assert_eq!(site.0.borrow().detours, 0);
    for member in [one, other] {
        assert_eq!(
            member.node.status.borrow().address.ip(),
            IpAddr::from(NAT),
            "the outside reaches it"
        );
    }
}

#[test]
fn members_behind_the_same_nat_of_any_type_communicate_over_their_lan() {
    for seed in spinglass_testbed::sweep(0..12, 0..48) {
        let plan = Plan {
            hairpins: seed & 1 != 0,
            preserves_ports: seed & 2 != 0,
            filters: seed % 3 != 0,
            is_symmetric: seed % 3 == 2,
            delay: Duration::from_millis(20),
            ..Plan::default()
        };
        let region = if seed & 4 == 0 { "/b" } else { "/c" };
        let head_start = seconds(if seed & 8 == 0 { 0 } else { 200 });
        simulate(seed, plan, async move |site| {
            let _outside = [Member::start(0, "/a").await, Member::start(1, "/a").await];
            let first = Member::start(2, "/b").await;
            sleep(head_start).await;
            let second = Member::start(3, region).await;
            sleep(seconds(45)).await;
            assert_local(&site, &first, &second).await;
        });
    }
}

#[test]
fn the_lan_route_to_a_member_behind_the_same_nat_returns_after_it_restarts() {
    for seed in spinglass_testbed::sweep(0..4, 0..8) {
        let plan = Plan { filters: true, preserves_ports: seed & 1 != 0, ..Plan::default() };
        simulate(seed, plan, async move |site| {
            let _outside = Member::start(0, "/a").await;
            let (first, second) = (Member::start(2, "/b").await, Member::start(3, "/b").await);
            sleep(seconds(100)).await;
            second.process.kill();
            sleep(seconds(if seed & 2 == 0 { 1 } else { 200 })).await;
            let second = Member::start(3, "/b").await;
            sleep(seconds(60)).await;
            assert_local(&site, &first, &second).await;
        });
    }
}

#[test]
fn two_members_joining_behind_a_nat_with_an_existing_member_connect_over_the_lan() {
    for seed in spinglass_testbed::sweep(0..2, 0..4) {
        simulate(seed, Plan::default(), async |site| {
            let _earlier = [Member::start(0, "/a").await, Member::start(2, "/b").await];
            sleep(seconds(60)).await;
            let (second, third) = (Member::start(3, "/b").await, Member::start(4, "/b").await);
            sleep(seconds(60)).await;
            assert_local(&site, &second, &third).await;
        });
    }
}

#[test]
fn members_behind_one_nat_fall_back_to_public_addresses_while_their_lan_is_down() {
    simulate(1, Plan { hairpins: true, ..Plan::default() }, async |site| {
        let _outside = Member::start(0, "/a").await;
        let (first, second) = (Member::start(2, "/b").await, Member::start(3, "/b").await);
        sleep(seconds(45)).await;
        site.0.borrow_mut().plan.is_lan_down = true;
        assert_eq!(first.send_to(&second, 10).await, MESSAGES);
        site.0.borrow_mut().plan.is_lan_down = false;
        sleep(seconds(90)).await;
        assert_local(&site, &first, &second).await;
    });
}

#[test]
fn a_member_behind_a_nat_learns_its_external_address_despite_high_latency() {
    simulate(1, Plan { delay: Duration::from_millis(1500), ..Plan::default() }, async |_| {
        let (_outside, inside) = (Member::start(0, "/a").await, Member::start(2, "/b").await);
        sleep(seconds(60)).await;
        assert_eq!(inside.node.status.borrow().address.ip(), IpAddr::from(NAT));
    });
}

#[test]
fn a_small_path_mtu_raises_an_alarm_that_clears_when_the_mtu_recovers() {
    simulate(1, Plan::default(), async |site| {
        let (sender, receiver) = (Member::start(0, "/a").await, Member::start(1, "/a").await);
        sleep(seconds(30)).await;
        site.0.borrow_mut().plan.limit = Some(1172);
        assert!(sender.send_to(&receiver, 5000).await < MESSAGES);
        sleep(seconds(15)).await;
        let alarm = sender.mtu_alarm().expect("the MTU alarm is raised");
        let start =
            "the path to \"m1\" at 198.51.100.2:7710 in region \"/a\" drops datagrams of 1200";
        assert!(alarm.says.starts_with(start), "{alarm:?}");
        assert!(alarm.advice.contains("--datagram 11"), "{alarm:?}");
        sleep(seconds(600)).await;
        assert_eq!(sender.mtu_alarm(), Some(alarm));
        site.0.borrow_mut().plan.limit = None;
        sleep(seconds(15)).await;
        assert_eq!([sender.mtu_alarm(), receiver.mtu_alarm()], [None, None]);
    });
}

#[test]
fn an_idle_member_raises_the_mtu_alarm_and_clears_it_when_the_peer_dies() {
    simulate(1, Plan { limit: Some(1000), loss_percent: 5, ..Plan::default() }, async |_| {
        let (member, peer) = (Member::start(0, "/a").await, Member::start(1, "/b").await);
        sleep(seconds(30)).await;
        assert!(member.mtu_alarm().is_some_and(|alarm| alarm.says.contains("region \"/b\"")));
        peer.process.kill();
        sleep(seconds(90)).await;
        assert_eq!(member.mtu_alarm(), None);
    });
}

#[test]
fn heavy_loss_and_a_dead_member_raise_no_mtu_alarm() {
    simulate(1, Plan { limit: Some(1200), loss_percent: 40, ..Plan::default() }, async |_| {
        let (sender, receiver) = (Member::start(0, "/a").await, Member::start(1, "/b").await);
        for round in 0..30 {
            if round == 25 {
                receiver.process.kill();
            } else if round < 25 {
                sender.send_to(&receiver, 5000).await;
            }
            assert_eq!(sender.mtu_alarm(), None);
            sleep(seconds(5)).await;
        }
    });
}
