//! The operating range, and the point in it that a seed draws.

use std::fmt;
use std::time::Duration;

use crate::dice::{self, chance, count, scaled, seconds, sometimes};

/// The limit on streams, topic names or table rows in runs that lower these limits to test reaching
/// them.
pub(crate) const TINY_LIMIT: usize = 8;
pub(crate) const PROGRAMS_MAX: usize = 4;
/// The maximum number of short-lived programs that one run starts.
pub(crate) const SHORT_LIVED_MAX: usize = 30;
pub(crate) const RETAINED_MESSAGES: usize = 3;
/// The number of messages in a burst of MQTT, and their size.
pub(crate) const MQTT_BURST: (usize, usize) = (300, 16 << 10);
/// An upper bound on a small message's overhead on the wire, in bytes: headers, signature proof and
/// encryption.
const OVERHEAD_BYTES: f64 = 300.0;
/// Bytes per second that a member needs for gossip, and for each light workload.
const LIGHT_RATE: f64 = 3_000.0;

#[derive(Debug, Clone)]
pub(crate) struct Plan {
    pub(crate) sites: usize,
    /// Machine `n` is at site `n % sites`. Each has an agent.
    pub(crate) machines: usize,
    /// The number of programs that run on each machine from its start.
    pub(crate) programs: Vec<usize>,
    /// Whether each site is a region. If not, all share one.
    pub(crate) has_regions: bool,
    pub(crate) round_trip: Duration,
    /// The largest random delay that is added to a packet between sites.
    pub(crate) jitter: Duration,
    /// Each site's link to the others.
    pub(crate) links: Vec<Link>,
    pub(crate) loss: f64,
    pub(crate) reordering: f64,
    pub(crate) duplication: f64,
    pub(crate) mtu: usize,
    pub(crate) disk_sync: Duration,
    pub(crate) tiny: Tiny,
    /// The length of the phase with load and faults.
    pub(crate) duration: Duration,
    pub(crate) faults: Faults,
    pub(crate) features: Features,
    /// Whether the run ends with an idle time, after which memory and work are compared.
    pub(crate) cools_down: bool,
    /// The typical seconds between the starts of short-lived programs.
    pub(crate) churn_interval: f64,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Link {
    /// The capacity of the site's uplink, in bytes per second. `down` is that of its downlink.
    pub(crate) up: f64,
    pub(crate) down: f64,
    pub(crate) queue: Duration,
    /// The fraction of the link's bandwidth and queue that competing traffic uses. That traffic is
    /// active half of the time.
    pub(crate) competition: f64,
}

#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(crate) struct Tiny {
    pub(crate) streams: bool,
    pub(crate) names: bool,
    pub(crate) rows: bool,
}

#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(crate) struct Faults {
    /// Load and faults begin while the machines start, not once the fleet has formed.
    pub(crate) cold_start: bool,
    pub(crate) crashes: bool,
    pub(crate) restarts: bool,
    pub(crate) pauses: bool,
    pub(crate) partitions: bool,
    pub(crate) hung_disks: bool,
    pub(crate) full_disks: bool,
    pub(crate) wrong_clocks: bool,
    /// Short-lived programs come and go.
    pub(crate) churn: bool,
    /// Some short-lived programs are killed, and so do not leave the group.
    pub(crate) killed_programs: bool,
    /// After the recovery, the machine of the store's leader fails for good.
    pub(crate) failover: bool,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Features {
    pub(crate) topics: Option<TopicLoad>,
    /// The size of each retained message in bytes, or `None` to disable the workload for retained
    /// messages.
    pub(crate) retained: Option<usize>,
    pub(crate) table: bool,
    pub(crate) services: bool,
    pub(crate) store: bool,
    pub(crate) ordered: bool,
    pub(crate) items: bool,
    pub(crate) requests: bool,
    pub(crate) new_workers: bool,
    pub(crate) jobs: bool,
    pub(crate) mqtt: bool,
    pub(crate) mqtt_roaming: bool,
    pub(crate) mqtt_burst: bool,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct TopicLoad {
    pub(crate) topics: usize,
    /// The number of machines whose agents publish. All short-lived programs publish too.
    pub(crate) publishers: usize,
    /// The combined publishing rate of all publishers, in bytes per second.
    pub(crate) rate: f64,
    /// The size of the largest message published, in bytes.
    pub(crate) bytes: usize,
    /// The number of brief subscriptions to other topics that each agent opens and closes.
    pub(crate) transient_subscriptions: usize,
}

impl Plan {
    pub(crate) fn draw() -> Self {
        let machines = count(1, 12);
        let sites = (1 + dice::index(3)).min(machines);
        let has_programs = chance(0.25);
        let programs =
            |_| sometimes(if has_programs { 0.5 } else { 0.0 }, || count(1, PROGRAMS_MAX));
        let round_trip = if sites > 1 { seconds(0.000_1, 0.7) } else { Duration::ZERO };
        let links: Vec<Link> = (0..sites).map(|_| Link::draw()).collect();
        let capacity = links.iter().map(|link| link.up.min(link.down)).fold(f64::MAX, f64::min);
        let tiny = || Tiny { streams: chance(0.5), names: chance(0.5), rows: chance(0.5) };
        Self {
            sites,
            machines,
            programs: (0..machines).map(programs).collect(),
            has_regions: chance(0.75),
            round_trip,
            jitter: round_trip.mul_f64(sometimes(0.5, || scaled(0.01, 0.3))),
            links,
            loss: sometimes(0.5, || scaled(0.001, 0.2)),
            reordering: sometimes(0.3, || scaled(0.001, 0.2)),
            duplication: sometimes(0.3, || scaled(0.001, 0.2)),
            mtu: if chance(0.5) { 1500 } else { count(1280, 9000) },
            disk_sync: seconds(0.000_1, 1.0),
            tiny: sometimes(0.12, tiny),
            duration: seconds(3.0, 60.0),
            faults: sometimes(0.7, Faults::draw),
            features: Features::draw(machines, capacity),
            cools_down: chance(0.15),
            churn_interval: scaled(0.1, 3.0),
        }
    }

    pub(crate) const fn site_of(&self, machine: usize) -> usize {
        machine % self.sites
    }

    pub(crate) fn region_of(&self, machine: usize) -> String {
        if self.has_regions { format!("/site{}", self.site_of(machine)) } else { "/".into() }
    }

    /// Returns the number of agents and long-lived programs, which run from the start.
    pub(crate) fn members(&self) -> usize {
        self.machines + self.programs.iter().sum::<usize>()
    }

    /// The bytes per second that the narrowest link leaves to the fleet.
    pub(crate) fn capacity(&self) -> f64 {
        let links = self.links.iter().filter(|_| self.sites > 1);
        let left = links.map(|link| link.up.min(link.down) * (1.0 - link.competition));
        left.fold(f64::INFINITY, f64::min)
    }

    /// The longest round trip of an idle fleet: with jitter, and the queues of other traffic.
    pub(crate) fn longest_round_trip(&self) -> Duration {
        let links = self.links.iter().filter(|_| self.sites > 1);
        let queues = links.map(|link| link.queue.mul_f64(link.competition) * 2);
        self.round_trip + self.jitter * 2 + queues.sum::<Duration>()
    }

    /// Returns how many copies of a message may cross one link: one per region, or one per member
    /// if all sites share a region.
    fn copies(&self) -> f64 {
        (if self.has_regions { self.sites } else { self.members() }) as f64
    }

    /// The share of the narrowest link that gossip and the light workloads take, at most.
    pub(crate) fn idle_utilization(&self) -> f64 {
        let Features { store, ordered, items, mqtt, .. } = self.features;
        let light = [true, store || ordered, ordered, items, mqtt];
        let light = light.into_iter().map(f64::from).sum::<f64>();
        light * LIGHT_RATE * self.members() as f64 / self.capacity()
    }

    /// Returns the fraction of the slowest link's capacity that background traffic uses when the
    /// maximum number of short-lived programs is running.
    pub(crate) fn peak_idle_utilization(&self) -> f64 {
        let added = if self.faults.churn { SHORT_LIVED_MAX } else { 0 };
        let members = (self.members() + added).min(self.machines * (1 + PROGRAMS_MAX));
        self.idle_utilization() * members as f64 / self.members() as f64
    }

    /// Returns the fraction of the narrowest link's capacity that the run needs: the [idle
    /// utilization](Self::idle_utilization) plus the topic workload.
    pub(crate) fn utilization(&self) -> f64 {
        let published = self.features.topics.map_or(0.0, |load| load.rate);
        self.idle_utilization() + published * self.copies() / self.capacity()
    }

    /// Returns the time that the slowest link needs to transmit the workloads' largest burst of
    /// messages.
    pub(crate) fn longest_burst(&self) -> Duration {
        let Features { topics, retained, mqtt_burst, .. } = self.features;
        let bytes = topics.map_or(0, |load| load.bytes * load.publishers)
            + retained.map_or(0, |bytes| bytes * RETAINED_MESSAGES * self.machines)
            + usize::from(mqtt_burst) * MQTT_BURST.0 * MQTT_BURST.1;
        Duration::from_secs_f64(bytes as f64 * self.copies() / self.capacity())
    }

    /// Returns the number of agents and long-lived programs in the largest region.
    fn largest_region(&self) -> usize {
        let size = |first: usize| {
            let machines =
                (0..self.machines).filter(|it| self.region_of(*it) == self.region_of(first));
            machines.map(|machine| 1 + self.programs[machine]).sum()
        };
        (0..self.sites).map(size).max().unwrap_or(0)
    }

    /// Whether a region has more long-lived members than its lowered limit on table rows allows.
    pub(crate) fn overflows(&self) -> bool {
        self.tiny.rows && self.largest_region() > TINY_LIMIT
    }

    /// Whether enough correct clocks remain to correct wrong clocks on `machines`: at least 60 % of
    /// each region's members are on other machines, or the fleet has only two members.
    pub(crate) fn outvotes(&self, machines: &[usize]) -> bool {
        let outvotes = |machine: &usize| {
            let is_beside = |it: &usize| self.region_of(*it) == self.region_of(*machine);
            let size = |it: usize| 1 + self.programs[it];
            let all: usize = (0..self.machines).filter(is_beside).map(size).sum();
            5 * machines.iter().copied().filter(is_beside).map(size).sum::<usize>() <= 2 * all
        };
        self.members() == 2 || machines.iter().all(outvotes)
    }

    /// Whether the run has no disruptive faults, no overfull region and at most 2 % packet loss.
    /// Short-lived programs may still start and stop.
    pub(crate) fn is_undisturbed(&self) -> bool {
        let Faults { wrong_clocks, churn, killed_programs, failover, .. } = self.faults;
        self.loss <= 0.02
            && !self.overflows()
            && !(self.tiny.rows && churn)
            && self.faults
                == Faults { wrong_clocks, churn, killed_programs, failover, ..Faults::default() }
    }

    /// Whether the run has no disruptive faults, little loss, and a load of at most half the link
    /// capacity. Then no message may be lost and no call refused.
    pub(crate) fn is_calm(&self) -> bool {
        self.is_undisturbed() && self.utilization() <= 0.5
    }

    /// The time in which each operation must succeed once faults and load have ended. A member that
    /// was removed may stay out for 70 s.
    pub(crate) fn recovery_bound(&self, backlog_bytes: usize) -> Duration {
        let transfer = (2 * backlog_bytes * self.members()) as f64 / self.capacity();
        let burst = if backlog_bytes > 0 { self.longest_burst() } else { Duration::ZERO };
        Duration::from_secs(100)
            + self.operation_bound()
            + Duration::from_secs_f64(transfer.min(300.0))
                .max(burst.min(Duration::from_secs_f64(transfer)))
    }

    /// Returns the allowance for network and disk latency that is added to each time limit: 20
    /// round trips and 20 disk syncs.
    pub(crate) fn operation_bound(&self) -> Duration {
        self.longest_round_trip() * 20 + self.disk_sync * 20
    }
}

impl Link {
    fn draw() -> Self {
        let down = scaled(256e3, 100e6) / 8.0;
        let up = if chance(0.5) { down } else { (down / scaled(1.0, 10.0)).max(256e3 / 8.0) };
        let competition = sometimes(0.25, || scaled(0.05, 0.8));
        Self { up, down, queue: seconds(0.01, 1.0), competition }
    }
}

impl Faults {
    fn draw() -> Self {
        let churn = chance(0.3);
        Self {
            cold_start: chance(0.25),
            crashes: chance(0.3),
            restarts: chance(0.3),
            pauses: chance(0.25),
            partitions: chance(0.35),
            hung_disks: chance(0.15),
            full_disks: chance(0.15),
            wrong_clocks: chance(0.2),
            churn,
            killed_programs: churn && chance(0.5),
            failover: chance(0.4),
        }
    }
}

impl Features {
    fn draw(machines: usize, capacity: f64) -> Self {
        let topics = || {
            Some(TopicLoad {
                topics: count(1, 200),
                publishers: count(1, machines),
                rate: capacity * scaled(0.001, 4.0),
                bytes: count(1, 1 << 20),
                transient_subscriptions: sometimes(0.2, || count(1, 100)),
            })
        };
        let (requests, mqtt) = (chance(0.35), chance(0.3));
        Self {
            topics: sometimes(0.65, topics),
            retained: sometimes(0.15, || Some(count(1, 1 << 20))),
            table: chance(0.4),
            services: chance(0.3),
            store: chance(0.45),
            items: chance(0.3),
            requests,
            new_workers: requests && chance(0.2),
            jobs: chance(0.25),
            mqtt,
            mqtt_roaming: mqtt && chance(0.2),
            mqtt_burst: mqtt && chance(0.2),
            ordered: chance(0.25),
        }
    }
}

impl TopicLoad {
    /// Returns the estimated bytes on the wire for a message of this size, which count against the
    /// publishing rate.
    pub(crate) fn cost(bytes: usize) -> f64 {
        bytes as f64 * 1.2 + OVERHEAD_BYTES
    }
}

/// Returns the comma-separated names of a struct's boolean fields that are true, parsed from its
/// `Debug` output.
fn switches(all: &impl fmt::Debug) -> String {
    let text = format!("{all:#?}");
    let names = text.lines().filter_map(|line| line.trim().strip_suffix(": true,"));
    names.collect::<Vec<_>>().join(",")
}

impl fmt::Display for Plan {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { sites, machines, loss, disk_sync, duration, .. } = self;
        let (members, regions) = (self.members(), if self.has_regions { *sites } else { 1 });
        write!(formatter, "sites={sites} regions={regions} machines={machines} members={members}")?;
        if *sites > 1 {
            let (rtt, kbit) = (self.longest_round_trip().as_millis(), self.capacity() / 125.0);
            write!(formatter, " rtt={rtt}ms kbit={kbit:.0} utilization={:.2}", self.utilization())?;
            write!(formatter, " burst={}ms", self.longest_burst().as_millis())?;
        }
        write!(formatter, " loss={loss:.3} sync={}ms", disk_sync.as_millis())?;
        write!(formatter, " duration={}s tiny={}", duration.as_secs(), switches(&self.tiny))?;
        write!(
            formatter,
            " faults={} features={}",
            switches(&self.faults),
            switches(&self.features)
        )?;
        self.features
            .retained
            .iter()
            .try_for_each(|bytes| write!(formatter, " retained={bytes}"))?;
        let Some(TopicLoad { topics, publishers, rate, bytes, .. }) = self.features.topics else {
            return Ok(());
        };
        write!(formatter, " topics={topics} publishers={publishers} rate={rate:.0} bytes={bytes}")
    }
}
