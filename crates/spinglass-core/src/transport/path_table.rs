//! One record for each path in use, fed by all probes, acknowledgments and answers to repair
//! requests.
//!
//! A round trip includes the time for which either member was not running. So, unlike in RFC 9002,
//! a sample beyond the timeout counts only as far as a later one confirms it: a pause ends, and a
//! queue stays.
//!
//! Invariants: a member that takes no part in any topic and measures no path has no records; it
//! sends probes of its own only on request, at a bounded rate.

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::direct_queue::Traffic;
use super::rtt::{RTT_MAX, Rtt};
use super::windows::Windows;
use crate::rng::mix;
use crate::time::Instant;
use crate::wire::outbox::{Content, Envelope, Post};
use crate::wire::transport::Answer;

/// Maximum number of peers whose round-trip measurements are kept. When full, the least recently
/// used is evicted.
const RECORDS_MAX: usize = 256;
/// The time after which the round-trip measurements of an unused network path are discarded.
const RECORD_TTL: Duration = Duration::from_secs(600);
/// Maximum number of outstanding probes whose send time is kept for round-trip measurement. When
/// full, the oldest is forgotten.
const PROBES_MAX: usize = 64;
/// The minimum interval between two on-demand round-trip probes of one path.
const REFRESH_INTERVAL: Duration = Duration::from_secs(1);
/// The minimum spacing of on-demand round-trip probes across all paths, averaged over one
/// [`REFRESH_INTERVAL`].
const PROBE_SPACING: Duration = Duration::from_millis(50);
/// The number of samples after which a round-trip estimate is stable: its initially assumed
/// variation has decayed to a quarter of a round trip.
const SETTLED_SAMPLES: u8 = 8;
/// The queueing delay above which a network path counts as having a long queue. A sample counts for
/// `QUEUE_TTL`.
const LONG_QUEUE: Duration = Duration::from_millis(500);
const QUEUE_TTL: Duration = Duration::from_secs(10);
/// The number of recent probes over which a path's probe loss rate is averaged.
const LOSS_PROBES: u32 = 32;
/// This many lost probes in a row are an outage, which says nothing about a working path's loss.
const OUTAGE_PROBES: u8 = 4;
/// The tolerance for scheduling jitter when round-trip times are compared.
const NOISE: Duration = Duration::from_millis(5);

/// Round-trip estimates and congestion windows for the network paths to peers. Allocated on first
/// use, since many members never need it.
#[derive(Debug, Default)]
pub(crate) struct PathTable(Option<Box<Paths>>);

#[derive(Debug, Default)]
struct Paths {
    records: BTreeMap<SocketAddr, Record>,
    probes: VecDeque<Probe>,
    /// Whether this member uses any topic, in which case other protocols' probes also start
    /// round-trip measurements of new paths.
    is_in_use: bool,
    /// The time until which earlier on-demand probes have used up the probe rate limit.
    spent_until: Instant,
    /// Whether this member's own sockets are overflowing. Delay and loss are then due to the host
    /// rather than the network.
    is_overloaded: bool,
    median: Option<Duration>,
    usual: Duration,
    longest: Duration,
    has_long_queue: bool,
    /// The total number of on-demand round-trip probes so far.
    requested: u64,
    windows: Option<Box<Windows>>,
}

#[derive(Debug, Default)]
struct Record {
    rtt: Option<Rtt>,
    samples: u8,
    /// Whether the path is probed again after each reply, until its round-trip estimate is stable.
    is_measured: bool,
    /// When the path's first round-trip sample was taken, or `None` once a later probe or request
    /// has confirmed it.
    unconfirmed_since: Option<Instant>,
    /// An unconfirmed round-trip sample that exceeded the path's timeout, and when it was taken.
    outlier: Option<(Duration, Instant)>,
    /// When the path's round trip was last sampled, or an on-demand probe was last sent on it.
    used: Option<Instant>,
    /// The send time of the probe or request that gave the path's latest round-trip sample.
    answered: Instant,
    /// The share of recent probes that got no answer, in parts per million.
    probe_loss_ppm: u32,
    /// The probes that were lost since the last answer, which `probe_loss_ppm` does not count yet.
    lost_probes: u8,
}

/// Round-trip time, loss and throughput of the network paths to a zone: see
/// [`Node::zone_paths`](crate::Node::zone_paths).
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PathStats {
    /// The round-trip time, if it has been measured.
    pub rtt: Option<Rtt>,
    /// The share of data that was lost lately, in parts per million. On a path that carries little
    /// data, the share of probes that got no answer.
    pub loss_ppm: u32,
    /// The highest delivery rate of late, in bytes per second, if data was sent in the last minute.
    pub delivery_rate: Option<u64>,
    /// Whether the network path was recently the bottleneck. If not, its capacity may exceed
    /// `delivery_rate`.
    pub is_limiting: bool,
    /// The bytes queued until congestion control lets them be sent to the zone.
    pub queued_bytes: u64,
    /// The share of data from the zone that was lost lately, in parts per million: what probes lose
    /// beyond `loss_ppm`. `None` if that was measured on probes too, which count both directions.
    pub inbound_loss_ppm: Option<u32>,
    /// The time since the latest answered probe or request was sent to the zone.
    pub answered: Option<Duration>,
}

#[derive(Debug)]
struct Probe {
    number: u64,
    to: SocketAddr,
    sent: Instant,
}

impl PathTable {
    /// The round-trip time to an address, if it has been measured.
    pub(crate) fn rtt(&self, to: SocketAddr) -> Option<Rtt> {
        self.0.as_ref()?.records.get(&to)?.rtt
    }

    /// Whether the latest replies on most network paths showed long queueing delay, as of the last
    /// gossip round.
    pub(crate) fn has_long_queue(&self) -> bool {
        self.0.as_ref().is_some_and(|paths| paths.has_long_queue)
    }

    /// The addresses that have let a probe time out, and have answered nothing that was sent later.
    pub(crate) fn unresponsive(&self, now: Instant) -> Vec<SocketAddr> {
        let Some(paths) = &self.0 else { return Vec::new() };
        let is_overdue = |probe: &&Probe| {
            paths.records.get(&probe.to).is_some_and(|record| {
                let timeout = record.rtt.map_or(RTT_MAX, |rtt| rtt.timeout() + NOISE);
                record.answered < probe.sent && now.since(probe.sent) > timeout
            })
        };
        paths.probes.iter().filter(is_overdue).map(|probe| probe.to).collect()
    }

    /// When a path was last measured or probed.
    pub(crate) fn last_used(&self, to: SocketAddr) -> Option<Instant> {
        self.0.as_ref()?.records.get(&to)?.used
    }

    /// Returns the expected round-trip time to `to`, or the [usual](Self::usual) one across all
    /// peers if that path is unmeasured.
    pub(crate) fn expected(&self, to: SocketAddr) -> Duration {
        self.rtt(to).map_or_else(|| self.usual(), |rtt| rtt.expected())
    }

    /// Returns how long to wait for `to` before asking another nearby member: at most twice the
    /// median round trip, so that one slow member causes no delay. The cap is lifted while this
    /// member is overloaded.
    pub(crate) fn hedged(&self, to: SocketAddr) -> Duration {
        let paths = self.0.as_ref().filter(|it| !it.is_overloaded);
        self.expected(to).min(paths.and_then(|it| it.median).map_or(RTT_MAX, |median| 2 * median))
    }

    /// Returns the round-trip time that seven eighths of the paths do not exceed, as of the last
    /// gossip round.
    pub(crate) fn usual(&self) -> Duration {
        self.0.as_ref().map_or(Duration::ZERO, |paths| paths.usual)
    }

    /// Returns the longest round-trip time of any path, as of the last gossip round. Estimates
    /// based on a single sample are ignored.
    pub(crate) fn longest(&self) -> Duration {
        self.0.as_ref().map_or(Duration::ZERO, |paths| paths.longest)
    }

    /// Returns the statistics of the highest-bandwidth path to any of `addresses`, or else of the
    /// most recently used one. Queued bytes are summed over all of them.
    pub(crate) fn stats(&self, addresses: &[SocketAddr], now: Instant) -> PathStats {
        let record = |to| self.0.as_ref()?.records.get(to).filter(|record| record.rtt.is_some());
        let windows = || addresses.iter().filter_map(|to| Some((to, self.windows()?.get(*to)?)));
        let busiest = windows().map(|(to, window)| (to, window.controller()));
        let busiest =
            busiest.filter(|(_, it)| it.bandwidth() > 0).max_by_key(|(_, it)| it.bandwidth());
        let latest = || addresses.iter().filter_map(record).max_by_key(|record| record.used);
        let answered = addresses.iter().filter_map(record).map(|it| now.since(it.answered)).min();
        let record = busiest.and_then(|(to, _)| record(to)).or_else(latest);
        let loss = busiest.and_then(|(_, controller)| controller.loss_ppm());
        let inbound = |(outbound, record): (u32, &Record)| {
            let beyond = u64::from(record.probe_loss_ppm.saturating_sub(outbound));
            (beyond * 1_000_000 / u64::from(1_000_000_u32.saturating_sub(outbound).max(1))) as u32
        };
        PathStats {
            answered,
            inbound_loss_ppm: loss.zip(record).map(inbound),
            rtt: record.and_then(|record| record.rtt),
            loss_ppm: loss.or_else(|| Some(record?.probe_loss_ppm)).unwrap_or(0),
            delivery_rate: busiest.map(|(_, controller)| controller.bandwidth()),
            is_limiting: busiest.is_some_and(|(_, controller)| controller.is_limiting(now)),
            queued_bytes: windows().map(|(_, window)| window.queue.bytes()).sum(),
        }
    }

    /// Returns the congestion windows of all paths, or `None` if no data was sent or acknowledged
    /// recently.
    pub(crate) fn windows(&self) -> Option<&Windows> {
        self.0.as_ref()?.windows.as_deref()
    }

    pub(crate) fn windows_mut(&mut self) -> Option<&mut Windows> {
        self.0.as_mut()?.windows.as_deref_mut()
    }

    /// Returns the congestion windows of all paths, allocating that state on first use.
    pub(crate) fn open_windows(&mut self, datagram_bytes: usize) -> &mut Windows {
        let windows = &mut self.0.get_or_insert_default().windows;
        windows.get_or_insert_with(|| Box::new(Windows::new(datagram_bytes)))
    }

    /// Returns how many more bytes of unicast datagrams a path accepts now from a connection that
    /// has `in_flight` bytes outstanding.
    pub(crate) fn direct_room(
        &self,
        to: SocketAddr,
        traffic: Traffic,
        datagram_bytes: usize,
        in_flight: u64,
        now: Instant,
    ) -> u64 {
        match self.windows() {
            Some(windows) => windows.direct_room(to, traffic, in_flight, now),
            None => Windows::new(datagram_bytes).direct_room(to, traffic, in_flight, now),
        }
    }

    /// Whether `to` has answered within `RTT_LOCAL`, and so counts as being on the local network.
    pub(crate) fn is_local(&self, to: SocketAddr) -> bool {
        self.rtt(to).is_some_and(|rtt| rtt.is_local())
    }

    /// Returns whether the round trip to `to` is that of a local network, and if so marks its
    /// congestion window as local.
    pub(crate) fn find_local(&mut self, to: SocketAddr) -> bool {
        let is_local = self.is_local(to);
        if let Some(it) = self.windows_mut().filter(|_| is_local) {
            it.set_local(to);
        }
        is_local
    }

    /// Returns the gossip message if it may be sent now, and otherwise queues it for send credit.
    /// No credit is needed on a local path, or if this member uses no topic or is overloaded.
    pub(crate) fn admit_gossip(
        &mut self,
        to: SocketAddr,
        envelope: Envelope,
        datagram_bytes: usize,
        now: Instant,
    ) -> Option<Envelope> {
        let is_limited = self.0.as_ref().is_some_and(|it| it.is_in_use && !it.is_overloaded);
        if self.find_local(to) || !is_limited {
            return Some(envelope);
        }
        self.open_windows(datagram_bytes).admit_gossip(to, envelope, now)
    }

    /// Updates the congestion window and round-trip estimate of the path to `from` with an
    /// acknowledgment.
    pub(crate) fn on_ack(&mut self, from: SocketAddr, answer: Answer, now: Instant) {
        self.find_local(from);
        let Some(paths) = &mut self.0 else { return };
        let sent = paths.windows.as_mut().and_then(|it| it.on_ack(from, answer, now));
        if let Some(sent) = sent.filter(|sent| now.since(*sent) <= RTT_MAX) {
            paths.record(from).add(sent, now);
        }
    }

    /// Expires old probes and measurements, and recomputes the round-trip statistics, once per
    /// gossip round. `is_in_use` means that this member uses some topic.
    pub(crate) fn on_round(&mut self, is_in_use: bool, is_overloaded: bool, now: Instant) {
        self.0.take_if(|paths| !is_in_use && paths.records.is_empty() && paths.windows.is_none());
        if !is_in_use && self.0.is_none() {
            return;
        }
        let paths = self.0.get_or_insert_default();
        (paths.is_in_use, paths.is_overloaded) = (is_in_use, is_overloaded);
        paths.windows.take_if(|windows| !windows.on_round(now));
        let overdue = paths.probes.iter().take_while(|it| now.since(it.sent) > RTT_MAX).count();
        for lost in paths.probes.drain(..overdue) {
            paths
                .records
                .entry(lost.to)
                .and_modify(|it| it.lost_probes = it.lost_probes.saturating_add(1));
        }
        paths.records.retain(|_, it| it.used.is_some_and(|used| now.since(used) < RECORD_TTL));
        let known = paths.records.values().filter_map(|record| record.rtt);
        let mut all: Vec<Duration> = known.map(|rtt| rtt.expected()).collect();
        all.sort_unstable();
        paths.median = all.get(all.len() / 2).copied();
        paths.usual = all.get(all.len().saturating_sub(1) * 7 / 8).copied().unwrap_or_default();
        let is_recent = |it: &&Record| it.used.is_some_and(|used| now.since(used) < QUEUE_TTL);
        let recent = paths.records.values().filter(is_recent).filter_map(|record| record.rtt);
        let queued = recent.clone().filter(|rtt| rtt.queueing_delay() > LONG_QUEUE);
        paths.has_long_queue = queued.count() * 2 > recent.count();
        let confirmed = paths.records.values().filter(|it| it.unconfirmed_since.is_none());
        paths.longest =
            confirmed.filter_map(|it| Some(it.rtt?.expected())).max().unwrap_or_default();
    }

    /// Sends a round-trip probe to `to`, unless that path was measured or probed recently, or the
    /// probe rate limit is reached.
    pub(crate) fn refresh(&mut self, to: SocketAddr, now: Instant, outbox: &mut Post<'_>) {
        let paths = self.0.get_or_insert_default();
        let used = paths.records.get(&to).and_then(|record| record.used);
        let is_fresh = used.is_some_and(|used| now.since(used) < REFRESH_INTERVAL);
        if !is_fresh && paths.spent_until < now + REFRESH_INTERVAL {
            paths.spent_until = paths.spent_until.max(now) + PROBE_SPACING;
            paths.probe(to, now, outbox);
        }
    }

    /// Probes the round trip to `to` for a caller that needs a reliable timeout. Further probes
    /// follow until a new estimate is stable, or an increase is confirmed.
    pub(crate) fn measure(&mut self, to: SocketAddr, now: Instant, outbox: &mut Post<'_>) {
        self.refresh(to, now, outbox);
        if let Some(record) = self.0.as_mut().and_then(|paths| paths.records.get_mut(&to)) {
            record.is_measured = true;
        }
    }

    /// Records when a probe of any protocol was sent, so that its reply yields a round-trip sample.
    pub(crate) fn on_probe_sent(&mut self, to: SocketAddr, number: u64, now: Instant) {
        let paths = self.0.as_mut().filter(|it| it.is_in_use || it.records.contains_key(&to));
        let Some(paths) = paths else { return };
        // The answer to a repeated probe may belong to either copy. Timing it from the first one
        // errs on the long side, which needs a confirmation.
        if paths.probes.iter().any(|probe| (probe.number, probe.to) == (number, to)) {
            return;
        }
        if paths.probes.len() >= PROBES_MAX {
            paths.probes.pop_front();
        }
        paths.probes.push_back(Probe { number, to, sent: now });
    }

    /// Updates a path's round-trip estimate from a probe reply, and probes again if the estimate
    /// needs confirming.
    pub(crate) fn on_answer(
        &mut self,
        from: SocketAddr,
        number: u64,
        now: Instant,
        outbox: &mut Post<'_>,
    ) {
        let Some(paths) = &mut self.0 else { return };
        let position = paths.probes.iter().position(|it| (it.number, it.to) == (number, from));
        let probe = position.and_then(|position| paths.probes.remove(position));
        let Some(Probe { sent, .. }) = probe.filter(|it| now.since(it.sent) <= RTT_MAX) else {
            return;
        };
        let (longest, had_outlier) = (paths.longest, paths.record(from).outlier.is_some());
        let mut lost = core::mem::take(&mut paths.record(from).lost_probes);
        if lost >= OUTAGE_PROBES {
            paths.probes.retain(|it| it.to != from || it.sent > sent);
            lost = 0;
        }
        let record = paths.record(from);
        record.add(sent, now);
        for _ in 0..lost {
            record.count_probe(true);
        }
        record.count_probe(false);
        let is_open = record.samples < SETTLED_SAMPLES || record.outlier.is_some() && !had_outlier;
        record.is_measured &= is_open;
        let needs_more = record.is_measured
            || record.unconfirmed_since.is_some() && now.since(sent) > longest + NOISE;
        if needs_more && paths.probes.iter().all(|it| it.to != from || it.sent < sent) {
            paths.probe(from, now, outbox);
        }
    }

    /// Uses a requested retransmission as a round-trip sample. A much shorter sample triggers a
    /// probe instead, since the packet may have been sent before the request arrived.
    pub(crate) fn on_repair(
        &mut self,
        from: SocketAddr,
        requested: Instant,
        now: Instant,
        outbox: &mut Post<'_>,
    ) {
        let record = self.0.get_or_insert_default().record(from);
        if record.is_much_shorter(now.since(requested)) {
            self.refresh(from, now, outbox);
        } else {
            record.add(requested, now);
        }
    }
}

impl Paths {
    fn probe(&mut self, to: SocketAddr, now: Instant, outbox: &mut Post<'_>) {
        self.record(to).used = Some(now);
        self.requested += 1;
        outbox.later(to, Content::Probe(mix(self.requested.into(), now.as_nanos())));
    }

    fn record(&mut self, address: SocketAddr) -> &mut Record {
        if self.records.len() >= RECORDS_MAX && !self.records.contains_key(&address) {
            let oldest = self.records.iter().min_by_key(|(_, record)| record.used);
            if let Some(oldest) = oldest.map(|(address, _)| *address) {
                self.records.remove(&oldest);
            }
        }
        self.records.entry(address).or_default()
    }
}

impl Record {
    const fn count_probe(&mut self, is_lost: bool) {
        let sample = if is_lost { 1_000_000 } else { 0 };
        self.probe_loss_ppm = (self.probe_loss_ppm * (LOSS_PROBES - 1) + sample) / LOSS_PROBES;
    }

    /// Whether a round-trip sample is less than half the known minimum, which means that all
    /// earlier ones were delayed or that the route has changed.
    fn is_much_shorter(&self, sample: Duration) -> bool {
        self.rtt.is_some_and(|rtt| sample * 2 + NOISE < rtt.min())
    }

    fn add(&mut self, sent: Instant, now: Instant) {
        let sample = now.since(sent);
        (self.used, self.answered) = (Some(now), self.answered.max(sent));
        let is_much_shorter = self.is_much_shorter(sample);
        let Some(rtt) = self.rtt.as_mut().filter(|_| !is_much_shorter) else {
            (self.rtt, self.samples, self.outlier) = (Some(Rtt::new(sample)), 1, None);
            self.unconfirmed_since = Some(now);
            return;
        };
        self.unconfirmed_since.take_if(|since| sent >= *since);
        match self.outlier {
            _ if sample <= rtt.timeout() => rtt.update(sample),
            Some((outlier, taken)) if sent >= taken => rtt.update(sample.min(outlier)),
            // One pause may have delayed both.
            Some(_) => return,
            None => {
                self.outlier = Some((sample, now));
                return;
            }
        }
        (self.samples, self.outlier) = (self.samples.saturating_add(1), None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::outbox::Outbox;

    const MS: fn(u64) -> Duration = Duration::from_millis;

    fn address(port: u16) -> SocketAddr {
        SocketAddr::from(([127, 0, 0, 1], port))
    }

    struct Member {
        table: PathTable,
        outbox: Outbox,
        now: Instant,
    }

    impl Member {
        fn new() -> Self {
            Self { table: PathTable::default(), outbox: Outbox::default(), now: Instant::START }
        }

        /// Simulates a retransmission that arrives `took` after its request, and returns the
        /// updated round-trip estimate.
        fn repair(&mut self, port: u16, took: Duration) -> Duration {
            let requested = self.now;
            self.now = requested + took;
            self.table.on_repair(address(port), requested, self.now, &mut self.outbox.post(None));
            self.table.expected(address(port))
        }

        /// Simulates measuring a path's round trip, answering each probe after the next of
        /// `delays`. Returns the number of probes.
        fn measure(&mut self, mut delays: impl Iterator<Item = u64>) -> usize {
            self.now = self.now + REFRESH_INTERVAL;
            self.table.measure(address(1), self.now, &mut self.outbox.post(None));
            let mut probes = 0;
            while let Some(Envelope { content: Content::Probe(number), .. }) =
                self.outbox.pop_control()
            {
                self.table.on_probe_sent(address(1), number, self.now);
                (self.now, probes) = (self.now + MS(delays.next().unwrap()), probes + 1);
                self.table.on_answer(address(1), number, self.now, &mut self.outbox.post(None));
            }
            probes
        }

        fn timeout(&self) -> Duration {
            self.table.rtt(address(1)).unwrap().timeout()
        }
    }

    #[test]
    fn lost_probes_count_as_loss_unless_the_path_was_down() {
        let loss_percent = |is_lost: fn(u64) -> bool| {
            let Member { mut table, mut outbox, mut now } = Member::new();
            for number in 0..100 {
                now = now + REFRESH_INTERVAL;
                table.on_round(true, false, now);
                table.on_probe_sent(address(1), number, now);
                if !is_lost(number) {
                    table.on_answer(address(1), number, now + MS(10), &mut outbox.post(None));
                }
            }
            table.stats(&[address(1)], now).loss_ppm / 10_000
        };
        assert!((15..25).contains(&loss_percent(|it| it % 5 == 1)));
        assert_eq!(loss_percent(|it| (30..90).contains(&it)), 0);
    }

    #[test]
    fn a_new_path_is_probed_until_its_timeout_is_near_its_round_trip() {
        let mut member = Member::new();
        assert_eq!(member.measure([600].into_iter().cycle()), usize::from(SETTLED_SAMPLES));
        assert!((MS(600)..MS(800)).contains(&member.timeout()), "{:?}", member.timeout());
        assert_eq!(member.measure([600].into_iter()), 1);
    }

    #[test]
    fn one_delayed_reply_does_not_raise_a_paths_timeout_but_sustained_delay_does() {
        let mut member = Member::new();
        member.measure([80].into_iter().cycle());
        let before = member.timeout();
        assert_eq!(member.measure([3_000, 80].into_iter()), 2);
        assert!(member.timeout() <= before);
        assert_eq!(member.measure([1_080, 1_080].into_iter()), 2);
        assert!(member.timeout() > MS(1_080), "{:?}", member.timeout());
    }

    #[test]
    fn an_inflated_first_rtt_sample_is_discarded_when_later_ones_are_much_shorter() {
        let mut member = Member::new();
        member.measure([3_000].into_iter().chain([1].into_iter().cycle()));
        assert_eq!(member.timeout(), MS(2));
    }

    #[test]
    fn one_slow_retransmission_does_not_raise_the_expected_rtt_but_a_fast_one_lowers_it() {
        let mut member = Member::new();
        assert_eq!([40, 900, 20].map(|ms| member.repair(1, MS(ms))), [40, 40, 20].map(MS));
    }

    #[test]
    fn repeated_slow_retransmissions_gradually_raise_the_expected_rtt() {
        let mut member = Member::new();
        assert_eq!([90, 700, 730].map(|ms| member.repair(1, MS(ms)).as_millis()), [90, 90, 166]);
        assert!((0..40).map(|_| member.repair(1, MS(700))).last() > Some(MS(690)));
    }

    #[test]
    fn an_implausibly_fast_retransmission_does_not_lower_the_rtt_estimate() {
        let mut member = Member::new();
        member.measure([600].into_iter().cycle());
        assert_eq!(member.repair(1, MS(5)), MS(600));
    }

    #[test]
    fn the_expected_rtt_of_an_unmeasured_path_is_a_high_percentile_of_measured_ones() {
        let mut member = Member::new();
        for port in (1..=8).chain(1..=8) {
            member.repair(port, MS(u64::from(port) * 10));
        }
        assert_eq!(member.table.expected(address(99)), Duration::ZERO, "before the first round");
        member.table.on_round(true, false, member.now);
        assert_eq!((member.table.expected(address(99)), member.table.longest()), (MS(70), MS(80)));
        for port in 100..2_000 {
            member.repair(port, MS(5));
        }
        assert_eq!(member.table.0.unwrap().records.len(), RECORDS_MAX);
    }

    #[test]
    fn a_single_unconfirmed_sample_does_not_count_towards_the_longest_rtt() {
        let mut member = Member::new();
        member.repair(1, MS(300));
        member.table.on_round(true, false, member.now);
        assert_eq!(member.table.longest(), Duration::ZERO);
    }

    #[test]
    fn on_demand_rtt_probes_are_rate_limited_across_all_peers() {
        let Member { mut table, mut outbox, now } = Member::new();
        for port in (1..1_000).flat_map(|port| [port, port]) {
            table.refresh(address(port), now, &mut outbox.post(None));
        }
        assert_eq!(core::iter::from_fn(|| outbox.pop_control()).count(), 20);
    }

    #[test]
    fn a_member_without_topics_stores_no_rtt_measurements() {
        let Member { mut table, mut outbox, now } = Member::new();
        table.on_probe_sent(address(1), 7, now);
        table.on_answer(address(1), 7, now + MS(1), &mut outbox.post(None));
        table.on_round(false, false, now);
        assert!(table.0.is_none());
    }
}
