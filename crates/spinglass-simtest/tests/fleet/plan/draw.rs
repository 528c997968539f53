//! The plan that a seed draws. Four in five lie inside the [promised range](super::range).

use std::time::Duration;

use super::range::{
    KBIT, LOCAL_LOSS_MAX, LONE_CLIENT_CAPACITY_MIN, LONE_CLIENT_UTILIZATION_MAX, LOSS_MAX,
    ROUND_TRIP_MAX,
};
use super::{Duty, Faults, Features, Layout, Link, PROGRAMS_MAX, Plan, Tiny, TopicLoad};
use crate::dice::{self, chance, count, scaled, seconds, sometimes};
use crate::gateway::Gateway;

const CAPACITY_MAX: f64 = 100_000.0 * KBIT;
const UTILIZATION_MAX: f64 = 4.0;
const MESSAGE_BYTES_MAX: usize = 1 << 20;
/// Larger messages would fill a lone client's link for seconds, whatever their mean rate.
const LONE_CLIENT_MESSAGE_BYTES_MAX: usize = 4 << 10;

/// The ways in which a network is outside the promised range.
#[derive(Default)]
struct Excess {
    narrow: bool,
    lossy: bool,
    long: bool,
    one_region: bool,
}

impl Excess {
    fn draw() -> Self {
        let certain = dice::index(5);
        let has = |ways: &[usize]| chance(0.2) || ways.contains(&certain);
        Self { narrow: has(&[0, 1]), lossy: has(&[2]), long: has(&[3]), one_region: has(&[4]) }
    }
}

impl Plan {
    pub(crate) fn draw() -> Self {
        let is_inside = chance(0.8);
        let excess = if is_inside { Excess::default() } else { Excess::draw() };
        let sites = if is_inside && chance(0.25) { 1 } else { 2 + dice::index(2) };
        let is_lone = is_inside && sites == 2 && chance(0.3);
        let layout = match (is_lone, excess.one_region) {
            (true, _) => Layout::LoneClient,
            (_, true) => Layout::OneRegion,
            _ => Layout::Regions,
        };
        let (machines, has_programs) = (count(sites, 12), chance(0.25));
        let programs = |machine| {
            let may_have = has_programs && !(is_lone && machine + 1 == machines);
            sometimes(if may_have { 0.5 } else { 0.0 }, || count(1, PROGRAMS_MAX))
        };
        let mean_round_trip = match (sites, excess.long) {
            (1, _) => Duration::ZERO,
            (_, true) => seconds(0.75, 1.5),
            (_, false) => seconds(0.001, 0.7).min(ROUND_TRIP_MAX),
        };
        let jitter = mean_round_trip.mul_f64(sometimes(0.5, || scaled(0.01, 0.25)));
        let loss = match excess.lossy {
            true => scaled(0.06, 0.3),
            false => sometimes(0.5, || scaled(0.001, LOSS_MAX)),
        };
        let features = Features::draw(is_lone);
        let faults = sometimes(if is_inside { 0.7 } else { 0.5 }, || Faults::draw(features));
        // A duty needs time to pass on, and an alarm to be raised.
        let shortest = if faults.target.is_some() || !is_inside { 35.0 } else { 3.0 };
        let duration = seconds(shortest, 60.0);
        let tiny =
            || Tiny { streams: chance(0.5), names: chance(0.5), rows: chance(0.5), history: false };
        let mut plan = Self {
            sites,
            machines,
            programs: (0..machines).map(programs).collect(),
            layout,
            gateway: Gateway::Routed,
            round_trip: mean_round_trip - jitter,
            jitter,
            links: Vec::new(),
            loss,
            local_loss: sometimes(if sites == 1 { 0.5 } else { 0.2 }, || {
                scaled(0.001, LOCAL_LOSS_MAX)
            }),
            reordering: sometimes(0.3, || scaled(0.001, 0.2)),
            duplication: sometimes(0.3, || scaled(0.001, 0.2)),
            mtu: if chance(0.5) { 1500 } else { count(1280, 9000) },
            degrades: !excess.one_region && chance(0.5),
            boot_time: if faults.cold_start { duration } else { Duration::from_secs(2) },
            disk_sync: seconds(0.000_1, 1.0),
            tiny: sometimes(0.12, tiny),
            duration,
            faults,
            features,
            cools_down: chance(if is_inside { 0.15 } else { 0.3 }),
            churn_interval: scaled(0.1, 3.0),
        };
        let narrowest = match (is_lone, excess.narrow) {
            (true, _) => scaled(plan.lone_capacity_min(), plan.capacity_min()),
            (_, true) => scaled(LONE_CLIENT_CAPACITY_MIN, plan.capacity_min() * 0.9),
            _ => scaled(plan.capacity_min(), CAPACITY_MAX),
        };
        let narrow_site = dice::index(sites);
        let link = |site| match site == narrow_site {
            true => Link::draw(narrowest),
            false => Link::draw(scaled(narrowest, CAPACITY_MAX)),
        };
        plan.links = (0..sites).map(link).collect();
        plan.features.topics = sometimes(0.65, || Some(TopicLoad::draw(&plan, narrowest)));
        if plan.features.topics.is_some() {
            plan.tiny.history = chance(0.1);
            if (faults.pauses || faults.partitions) && chance(0.15) {
                plan.duration = seconds(120.0, 400.0);
            }
        }
        plan.draw_gateway();
        plan.draw_speeds(narrowest);
        plan
    }

    /// Lets publishers outrun links or readers, and then often their histories.
    fn draw_speeds(&mut self, capacity: f64) {
        let Some(load) = &mut self.features.topics else { return };
        load.slow_readers = chance(0.4);
        load.full_speed = self.layout != Layout::LoneClient && chance(0.3);
        if load.full_speed {
            load.rate = capacity * UTILIZATION_MAX;
        }
        if (load.slow_readers || load.full_speed) && chance(0.4) {
            self.tiny.history = true;
        }
    }

    /// Puts the sites but the first behind routers, if that one has a machine to spare.
    fn draw_gateway(&mut self) {
        let centre = (0..self.machines).filter(|machine| self.site_of(*machine) == 0).count();
        if self.sites > 1 && self.layout != Layout::OneRegion && centre >= 2 && chance(0.4) {
            let star = if self.sites > 2 { Gateway::Star } else { Gateway::Nat };
            let kinds = [
                star,
                Gateway::Firewall,
                Gateway::AddressFirewall,
                Gateway::Nat,
                Gateway::AddressNat,
                Gateway::SymmetricNat,
            ];
            self.gateway = kinds[dice::index(kinds.len())];
            self.faults.new_ports = self.gateway != Gateway::Star && chance(0.4);
            (self.round_trip, self.jitter) =
                (self.round_trip / self.legs(), self.jitter / self.legs());
        }
    }
}

impl Link {
    /// Draws a link that leaves the fleet this many bytes per second.
    fn draw(capacity: f64) -> Self {
        let competition = sometimes(0.25, || scaled(0.05, 0.8));
        let up = capacity / (1.0 - competition);
        let down = if chance(0.5) { up } else { up * scaled(1.0, 10.0) };
        Self { up, down, queue: seconds(0.01, 1.0), competition }
    }
}

impl Faults {
    fn draw(features: Features) -> Self {
        let duties = [
            features.store.then_some(Duty::Lock),
            features.jobs.then_some(Duty::Job),
            features.mqtt.then_some(Duty::Session),
        ];
        let duties: Vec<Duty> = duties.into_iter().flatten().collect();
        let churn = chance(0.3);
        let mut faults = Self {
            target: None,
            cold_start: chance(0.25),
            crashes: chance(0.3),
            restarts: chance(0.3),
            pauses: chance(0.25),
            partitions: chance(0.35),
            new_ports: false,
            hung_disks: chance(0.15),
            full_disks: chance(0.15),
            wrong_clocks: chance(0.2),
            churn,
            killed_programs: churn && chance(0.5),
            failover: chance(0.4),
        };
        if faults.crashes || faults.restarts || faults.pauses || faults.partitions {
            faults.target = sometimes(0.5, || dice::pick(&duties));
        }
        faults
    }
}

const fn message_bytes_max(is_lone: bool) -> usize {
    if is_lone { LONE_CLIENT_MESSAGE_BYTES_MAX } else { MESSAGE_BYTES_MAX }
}

impl Features {
    /// Draws all workloads but the topics, whose rate depends on the links.
    fn draw(is_lone: bool) -> Self {
        let (store, requests, mqtt) = (chance(0.45), chance(0.35), chance(0.3));
        let bytes_max = message_bytes_max(is_lone);
        Self {
            busy: !is_lone && chance(0.3),
            topics: None,
            retained: sometimes(0.15, || Some(count(1, bytes_max))),
            table: chance(0.4),
            services: chance(0.3),
            store,
            large_value: (store && chance(0.4)).then(|| count(bytes_max / 64, bytes_max / 4)),
            items: chance(0.3),
            requests,
            new_workers: requests && chance(0.2),
            jobs: chance(0.3),
            mqtt,
            mqtt_roaming: mqtt && chance(0.5),
            mqtt_burst: mqtt && !is_lone && chance(0.2),
            // Its members vote, which a lone client must not.
            ordered: !is_lone && chance(0.25),
        }
    }
}

impl TopicLoad {
    fn draw(plan: &Plan, capacity: f64) -> Self {
        let is_lone = plan.layout == Layout::LoneClient;
        let utilization_max = match is_lone {
            true => (LONE_CLIENT_UTILIZATION_MAX - plan.utilization()) / plan.copies() * 0.99,
            false => UTILIZATION_MAX,
        };
        Self {
            topics: count(1, 200),
            publishers: count(1, plan.machines),
            rate: capacity * scaled(0.001, utilization_max),
            bytes: count(1, message_bytes_max(is_lone)),
            subscribers: 0.5,
            transient_subscriptions: sometimes(0.2, || count(1, 100)),
            full_speed: false,
            slow_readers: false,
        }
    }
}

#[test]
fn four_in_five_seeds_are_inside_the_promised_range_and_the_others_return_to_it() {
    let plans: Vec<Plan> = (0..5_000).map(crate::run::plan).collect();
    let inside = || plans.iter().filter(|plan| plan.is_in_range());
    assert!((3_900..4_100).contains(&inside().count()), "{}", inside().count());
    assert!(
        inside().filter(|plan| plan.layout == Layout::Regions && plan.sites > 1).count() > 2_000
    );
    for plan in &plans {
        assert!(plan.layout != Layout::LoneClient || plan.is_in_range(), "{plan}");
        assert!(plan.layout == Layout::OneRegion || plan.restored().is_in_range(), "{plan}");
    }
}
