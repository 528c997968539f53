//! The fleet, network, faults and workloads of a run. A seed [draws](draw) a plan, or a scenario
//! states it. [`range`] says whether progress is promised for it.

mod draw;
mod range;

use std::fmt;
use std::time::Duration;

pub(crate) use self::range::KBIT;
use crate::gateway::Gateway;

/// The limit on streams, topic names or table rows in runs that lower these limits to test reaching
/// them.
pub(crate) const TINY_LIMIT: usize = 8;
pub(crate) const PROGRAMS_MAX: usize = 4;
/// The maximum number of short-lived programs that one run starts.
pub(crate) const SHORT_LIVED_MAX: usize = 30;
pub(crate) const RETAINED_MESSAGES: usize = 3;
/// The number of messages in a burst of MQTT, and their size.
pub(crate) const MQTT_BURST: (usize, usize) = (300, 16 << 10);
/// The deliveries and delivered bytes at which publishing stops early, to keep a run short.
const DELIVERIES_MAX: usize = 6_000;
const DELIVERED_BYTES_MAX: usize = 12 << 20;
/// An upper bound on a small message's overhead on the wire, in bytes: headers, signature proof and
/// encryption.
const OVERHEAD_BYTES: f64 = 300.0;
/// Bytes per second that a member needs for gossip, and for each light workload.
const LIGHT_RATE: f64 = 3_000.0;
/// Bytes per second that a broker exchanges with each other one under the MQTT workload. Measured
/// on a wide link, with 7 to 10 others.
const BROKER_RATE: f64 = 6_000.0;

#[derive(Debug, Clone)]
pub(crate) struct Plan {
    pub(crate) sites: usize,
    /// The number of machines. Each has an agent.
    pub(crate) machines: usize,
    /// The number of programs that run on each machine from its start.
    pub(crate) programs: Vec<usize>,
    pub(crate) layout: Layout,
    /// The routers of all sites but the first.
    pub(crate) gateway: Gateway,
    pub(crate) round_trip: Duration,
    /// The largest random delay that is added to a packet between sites.
    pub(crate) jitter: Duration,
    /// Each site's link to the others.
    pub(crate) links: Vec<Link>,
    /// The share of datagrams that are lost at random between sites, and within one.
    pub(crate) loss: f64,
    pub(crate) local_loss: f64,
    pub(crate) reordering: f64,
    pub(crate) duplication: f64,
    pub(crate) mtu: usize,
    /// Whether a network outside the promised range is still inside it while the fleet forms.
    pub(crate) degrades: bool,
    /// The time within which all machines boot.
    pub(crate) boot_time: Duration,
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

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Layout {
    /// Machine `n` is at site `n % sites`, and each site is a region.
    Regions,
    /// Likewise, but all sites share one region.
    OneRegion,
    /// The last machine is alone in a second site and region. Its agent is a client of the store.
    LoneClient,
}

/// Something that a member holds for a while, and that must pass on if the member fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Duty {
    Lock,
    Job,
    Session,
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
    pub(crate) history: bool,
}

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Faults {
    /// Crashes, restarts, pauses and partitions strike a member that has this duty, not any.
    pub(crate) target: Option<Duty>,
    /// Load and faults begin while the machines start, not once the fleet has formed.
    pub(crate) cold_start: bool,
    pub(crate) crashes: bool,
    pub(crate) restarts: bool,
    pub(crate) pauses: bool,
    pub(crate) partitions: bool,
    /// The gateways restart, which changes the ports of NATs.
    pub(crate) new_ports: bool,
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

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Features {
    /// Whether all members compete for the lock and watch keys, and clients pause only briefly.
    pub(crate) busy: bool,
    pub(crate) topics: Option<TopicLoad>,
    /// The size of each retained message in bytes, or `None` to disable the workload for retained
    /// messages.
    pub(crate) retained: Option<usize>,
    pub(crate) table: bool,
    pub(crate) services: bool,
    pub(crate) store: bool,
    /// The size of a large value in the store, which all members read.
    pub(crate) large_value: Option<usize>,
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
    /// The probability that a member subscribes to all topics. Most others subscribe to a few.
    pub(crate) subscribers: f64,
    /// The number of brief subscriptions to other topics that each agent opens and closes.
    pub(crate) transient_subscriptions: usize,
    /// Whether agents publish as fast as their messages are taken. `rate` then only shows the
    /// other workloads that the links are full.
    pub(crate) full_speed: bool,
    /// Whether subscriptions have short queues, and half of their programs read slowly.
    pub(crate) slow_readers: bool,
}

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Volume {
    pub(crate) messages: usize,
    pub(crate) bytes: usize,
}

impl Plan {
    pub(crate) const fn site_of(&self, machine: usize) -> usize {
        match self.layout {
            Layout::Regions | Layout::OneRegion => machine % self.sites,
            Layout::LoneClient => self.is_lone_client(machine) as usize,
        }
    }

    pub(crate) const fn is_lone_client(&self, machine: usize) -> bool {
        matches!(self.layout, Layout::LoneClient) && machine + 1 == self.machines
    }

    /// The number of agents that may vote in the store.
    pub(crate) fn voters(&self) -> usize {
        (0..self.machines).filter(|machine| !self.is_lone_client(*machine)).count()
    }

    pub(crate) fn region_of(&self, machine: usize) -> String {
        match self.layout {
            Layout::Regions | Layout::LoneClient => format!("/site{}", self.site_of(machine)),
            Layout::OneRegion => "/".into(),
        }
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
        (self.round_trip + self.jitter * 2 + queues.sum::<Duration>()) * self.legs()
    }

    /// The number of paths between sites that a datagram may have to take: two through a forwarder.
    pub(super) fn legs(&self) -> u32 {
        if self.gateway != Gateway::Routed && self.sites > 2 { 2 } else { 1 }
    }

    /// Returns how many copies of a message may cross one link: one per region, or one per member
    /// if all sites share a region.
    fn copies(&self) -> f64 {
        (if self.layout == Layout::OneRegion { self.members() } else { self.sites }) as f64
    }

    /// The bytes per second that gossip and the light workloads put on a link, at most.
    fn idle_rate(&self) -> f64 {
        let Features { store, ordered, items, mqtt, .. } = self.features;
        let light = [true, store || ordered, ordered, items, mqtt];
        let per_member = light.into_iter().map(f64::from).sum::<f64>() * LIGHT_RATE;
        if self.layout != Layout::LoneClient {
            return per_member * self.members() as f64;
        }
        per_member + f64::from(mqtt) * BROKER_RATE * (self.machines - 1) as f64
    }

    /// Returns the fraction of the narrowest link's capacity that the run needs: the [idle
    /// rate](Self::idle_rate) plus the topic workload.
    pub(crate) fn utilization(&self) -> f64 {
        let published = self.features.topics.map_or(0.0, |load| load.rate);
        (self.idle_rate() + published * self.copies()) / self.capacity()
    }

    /// Returns the time that the slowest link needs to transmit the workloads' largest burst of
    /// messages.
    pub(crate) fn longest_burst(&self) -> Duration {
        let Features { topics, retained, large_value, mqtt_burst, .. } = self.features;
        let bytes = topics.map_or(0, |load| load.bytes * load.publishers)
            + retained.map_or(0, |bytes| bytes * RETAINED_MESSAGES * self.machines)
            + large_value.map_or(0, |bytes| bytes * self.members())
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
        (0..self.machines).map(size).max().unwrap_or(0)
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

    /// The highest share of datagrams that any path loses at random.
    pub(crate) fn highest_loss(&self) -> f64 {
        if self.sites > 1 { self.loss.max(self.local_loss) } else { self.local_loss }
    }

    /// Whether something other than the network may make calls fail. Short-lived programs and
    /// wrong clocks may not.
    pub(crate) fn has_outages(&self) -> bool {
        let Faults { cold_start, crashes, restarts, pauses, partitions, .. } = self.faults;
        let Faults { hung_disks, full_disks, churn, new_ports, .. } = self.faults;
        let faults = [cold_start, crashes, restarts, pauses, partitions, hung_disks, full_disks];
        faults.contains(&true) || new_ports || self.overflows() || self.tiny.rows && churn
    }

    /// Whether the run is inside the promised range, without outages and with at most 2 % loss.
    pub(crate) fn is_undisturbed(&self) -> bool {
        self.is_in_range() && !self.has_outages() && self.highest_loss() <= 0.02
    }

    /// Whether the run is undisturbed, and its load is at most half the link capacity. Then no
    /// call may be refused.
    pub(crate) fn is_calm(&self) -> bool {
        self.is_undisturbed() && self.utilization() <= 0.5
    }

    /// Whether a subscriber may be absent for longer than a history reaches, or be refused by a
    /// region whose limit on rows was lowered.
    pub(crate) fn permits_gaps(&self) -> bool {
        let Faults { cold_start, crashes, restarts, pauses, partitions, .. } = self.faults;
        let absences = [cold_start, crashes, restarts, pauses, partitions, self.faults.new_ports];
        self.tiny.history && (absences.contains(&true) || !self.is_in_range()) || self.overflows()
    }

    /// Whether a fault may keep a written message from being synced in time.
    pub(crate) const fn delays_syncs(&self) -> bool {
        self.faults.hung_disks || self.faults.full_disks || self.faults.pauses
    }

    /// The most messages that agents publish on the topics of the load, and their most bytes.
    pub(crate) fn budget(&self) -> Volume {
        let size = self.features.topics.map_or(1, |load| load.bytes);
        let bytes = DELIVERED_BYTES_MAX.min(DELIVERIES_MAX * size) / self.members();
        Volume { messages: DELIVERIES_MAX / self.members(), bytes }
    }

    /// The size of a small history. A full one admits its size every 5 s, so a smaller one would
    /// keep its publisher waiting for longer than a run lasts.
    pub(crate) fn tiny_history_bytes(&self) -> usize {
        (self.budget().bytes / 8).max(TINY_LIMIT << 10)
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
        let Self { sites, machines, loss, local_loss, disk_sync, duration, .. } = self;
        let (members, range) =
            (self.members(), if self.is_in_range() { "inside" } else { "outside" });
        write!(formatter, "{range} sites={sites} machines={machines} members={members}")?;
        if *sites > 1 {
            let (rtt, kbit) = (self.longest_round_trip().as_millis(), self.capacity() / KBIT);
            write!(formatter, " {:?} rtt={rtt}ms kbit={kbit:.0} loss={loss:.3}", self.layout)?;
            write!(formatter, " gateway={:?}", self.gateway)?;
            write!(formatter, " utilization={:.2}", self.utilization())?;
            write!(formatter, " burst={}ms", self.longest_burst().as_millis())?;
        }
        write!(formatter, " local_loss={local_loss:.3} sync={}ms", disk_sync.as_millis())?;
        write!(formatter, " duration={}s tiny={}", duration.as_secs(), switches(&self.tiny))?;
        write!(
            formatter,
            " faults={} features={}",
            switches(&self.faults),
            switches(&self.features)
        )?;
        let Features { retained, large_value, .. } = self.features;
        self.faults.target.iter().try_for_each(|duty| write!(formatter, " target={duty:?}"))?;
        retained.iter().try_for_each(|bytes| write!(formatter, " retained={bytes}"))?;
        large_value.iter().try_for_each(|bytes| write!(formatter, " large_value={bytes}"))?;
        let Some(load) = self.features.topics else { return Ok(()) };
        let TopicLoad { topics, publishers, rate, bytes, .. } = load;
        write!(formatter, " topics={topics} publishers={publishers} rate={rate:.0} bytes={bytes}")
    }
}
