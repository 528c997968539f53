//! The guard's state machine: failures and items go in, items and bans come out. It has no I/O.
//!
//! Bans are a function of the live items, the own failures and the time, so the order of arrival
//! does not matter. Times are milliseconds of the fleet's corrected clock.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use spinglass::items::TTL_MAX;
use spinglass_agent::bans::{BANS_MAX, GuardCounters};
use spinglass_agent::items::{ItemInfo, ItemWrite};

use crate::Key;
use crate::address::Address;
use crate::config::Config;
use crate::items::{self, Content, OrderKind};
use crate::ledger::Ledger;
use crate::orders::{Order, Orders};
use crate::pardons::Pardon;
use crate::protocol::Reporter;
use crate::verdict::Ban;

/// The tolerated clock skew in milliseconds. A login failure, manual ban or unban dated further in
/// the future is ignored until its time comes.
pub(crate) const SKEW_MS: u64 = 2_000;
/// The memory limit for login failures reported across the fleet. Manual bans and pardons may
/// exceed it by a quarter.
const EVIDENCE_BYTES_MAX: usize = 16 << 20;
/// The estimated memory use of one `Claim` in bytes, excluding its timestamps.
const CLAIM_BYTES: usize = 200;
/// The delay in milliseconds before retrying a ban that was dropped because `BANS_MAX` was reached.
const FULL_RETRY_MS: u64 = 60_000;
/// The grace period in milliseconds for login failure reports that are missing after a reconnection
/// to the agent. They still count meanwhile, so that their reporters can republish what a restarted
/// agent lost.
pub(crate) const REPUBLISH_MS: u64 = 30_000;
/// The maximum number of separate login failure reports kept from one member about one address.
const SERIES_MAX: usize = 16;

/// One published statement about an address (login failures, a manual ban or a pardon), as applied
/// to one rule.
#[derive(Debug)]
struct Claim {
    reporter: Arc<Reporter>,
    /// Whether this is a manual ban or a pardon; `None` for a report of login failures.
    order: Option<OrderKind>,
    /// Distinguishes one reporter's failure reports about the same address; 0 for a manual ban or
    /// pardon.
    series: u64,
    /// The timestamps of the login failures, or the single timestamp of a manual ban or pardon, in
    /// milliseconds.
    times: Box<[u64]>,
    expires_ms: u64,
    /// Whether this failure report, ban or unban was received before the last reconnection to the
    /// agent, which has not yet sent it again.
    is_stale: bool,
}

impl Claim {
    fn bytes(&self) -> usize {
        CLAIM_BYTES + size_of_val(&*self.times)
    }
}

/// A ban kept in force across a clock jump, after which the reports behind it may appear expired or
/// dated in the future.
#[derive(Debug)]
struct Held {
    ban: Ban,
    /// The timestamps of the manual bans and unbans already known when the clock jumped. A new
    /// manual ban or unban cancels the ban that was kept in force across the jump.
    orders: Vec<u64>,
}

#[derive(Debug, Default)]
struct Case {
    held: Option<Box<Held>>,
    claims: Vec<Claim>,
    /// When to re-evaluate the ban of this address, in milliseconds; 0 (immediately) after an input
    /// has changed.
    due_ms: u64,
}

#[derive(Debug)]
pub(crate) struct Detector {
    config: Arc<Config>,
    own: Reporter,
    ledger: Ledger,
    orders: Orders,
    cases: BTreeMap<Key, Case>,
    reporters: BTreeSet<Arc<Reporter>>,
    claim_bytes: usize,
    bans: BTreeMap<Key, Ban>,
    have_pardons_changed: bool,
    pub(crate) counters: GuardCounters,
}

impl Detector {
    pub(crate) fn new(config: Arc<Config>, own: Reporter) -> Self {
        let (ledger, orders, cases, reporters, bans, counters) = Default::default();
        Self {
            config,
            own,
            ledger,
            orders,
            cases,
            reporters,
            claim_bytes: 0,
            bans,
            have_pardons_changed: false,
            counters,
        }
    }

    pub(crate) const fn bans(&self) -> &BTreeMap<Key, Ban> {
        &self.bans
    }

    pub(crate) const fn orders(&self) -> &Orders {
        &self.orders
    }

    /// Records `count` login failures from this machine's logs for a rule and address, unless the
    /// address is allow-listed.
    pub(crate) fn on_failures(&mut self, key: Key, count: usize, now: u64) {
        let rule = &self.config.rules[key.rule];
        if rule.allows(key.address) {
            return;
        }
        let evicted = self.ledger.make_room();
        self.counters.dropped += evicted.len() as u64;
        for changed in evicted.into_iter().chain([key]) {
            self.cases.entry(changed).or_default().due_ms = 0;
        }
        self.counters.failures += count as u64;
        self.counters.dropped += u64::from(!self.ledger.record(key, count, &rule.threshold, now));
    }

    /// Whether this machine accepts manual bans and pardons from `reporter`: itself or a configured
    /// operator machine.
    pub(crate) fn obeys(&self, reporter: &Reporter) -> bool {
        reporter.machine == self.own.machine || self.config.operators.contains(&reporter.machine)
    }

    /// Applies a published failure report, ban or pardon: stores it if `is_live`, and otherwise
    /// removes it.
    pub(crate) fn on_item(&mut self, item: &ItemInfo, is_live: bool, now: u64) {
        let Some((address, content)) = items::decode(item) else { return };
        let reporter = Reporter::of(item);
        let expires_ms = item.expires_ms;
        if let Content::Order { kind, given_ms } = content
            && reporter.machine == self.own.machine
        {
            let order = Order { given_ms, expires_ms, publisher: Some(reporter.id.clone()) };
            if is_live {
                self.orders.insert((kind, address), order);
            } else {
                self.orders.remove((kind, address), &order);
            }
        }
        let reporter = self.reporters.get(&reporter).cloned().unwrap_or_else(|| reporter.into());
        self.reporters.insert(Arc::clone(&reporter));
        let config = Arc::clone(&self.config);
        for (index, rule) in config.rules.iter().enumerate().filter(|it| !it.1.allows(address)) {
            let (order, series, times): (_, _, Box<[u64]>) = match &content {
                Content::Evidence { rule: name, series, times } if *name == rule.name => {
                    (None, *series, times[..].into())
                }
                Content::Order { kind, given_ms } if self.obeys(&reporter) => {
                    (Some(*kind), 0, [*given_ms].into())
                }
                _ => continue,
            };
            let key = Key { rule: index, address };
            if is_live && order.is_none() && reporter.id == self.own.id {
                self.ledger.adopt(key, series, &times, &rule.threshold, now);
            }
            let reporter = Arc::clone(&reporter);
            let claim = Claim { reporter, order, series, times, expires_ms, is_stale: false };
            self.replace(key, claim, is_live);
        }
    }

    /// Records a pardon (unban) of `address` that came over the control socket because the command
    /// could not publish it through the agent.
    pub(crate) fn on_pardon(&mut self, address: Address, now: u64) {
        let (machine, expires_ms) = (self.own.machine.clone(), now + TTL_MAX.as_millis() as u64);
        self.add_pardon(Pardon { address, machine, given_ms: now, expires_ms });
    }

    /// Applies a pardon that has not come as an item, if this machine obeys its giver.
    pub(crate) fn add_pardon(&mut self, Pardon { address, machine, given_ms, expires_ms }: Pardon) {
        // Under an id that no member has, the item of an earlier pardon does not replace this one.
        let giver = Arc::new(Reporter { id: format!("unpublished {machine}"), machine });
        if !self.obeys(&giver) {
            return;
        }
        let kind = OrderKind::Pardon;
        if giver.machine == self.own.machine {
            self.orders.insert((kind, address), Order { given_ms, expires_ms, publisher: None });
        }
        for rule in 0..self.config.rules.len() {
            let (reporter, order, times) = (Arc::clone(&giver), Some(kind), [given_ms].into());
            let claim = Claim { reporter, order, series: 0, times, expires_ms, is_stale: false };
            self.replace(Key { rule, address }, claim, true);
        }
    }

    /// Whether a pardon has come or gone since the last call.
    pub(crate) fn take_pardons_changed(&mut self) -> bool {
        std::mem::take(&mut self.have_pardons_changed)
    }

    /// Returns each machine's latest pardon of each address.
    pub(crate) fn pardons(&self) -> Vec<Pardon> {
        let mut pardons = Vec::new();
        for (key, case) in &self.cases {
            for claim in case.claims.iter().filter(|it| it.order == Some(OrderKind::Pardon)) {
                pardons.push(Pardon {
                    address: key.address,
                    machine: claim.reporter.machine.clone(),
                    given_ms: claim.times[0],
                    expires_ms: claim.expires_ms,
                });
            }
        }
        pardons.sort_by_cached_key(|it| (it.address, it.machine.clone(), Reverse(it.given_ms)));
        pardons.dedup_by(|one, other| one.address == other.address && one.machine == other.machine);
        pardons
    }

    /// Shifts the expiry of active bans by a clock jump of `step_ms`, so that their remaining
    /// duration is unchanged.
    pub(crate) fn on_clock_step(&mut self, step_ms: i64) {
        for (key, case) in &mut self.cases {
            case.due_ms = 0;
            let Some(&ban) = self.bans.get(key) else { continue };
            let orders = case.claims.iter().filter(|it| it.order.is_some()).map(|it| it.times[0]);
            let held =
                case.held.get_or_insert_with(|| Box::new(Held { ban, orders: orders.collect() }));
            held.ban.until_ms = held.ban.until_ms.saturating_add_signed(step_ms);
        }
    }

    fn replace(&mut self, key: Key, claim: Claim, is_live: bool) {
        self.have_pardons_changed |= claim.order == Some(OrderKind::Pardon);
        let case = self.cases.entry(key).or_default();
        case.due_ms = 0;
        if is_live && claim.order.is_some() {
            case.held.take_if(|held| !held.orders.contains(&claim.times[0]));
        }
        let is_alike = |it: &Claim| it.reporter.id == claim.reporter.id && it.order == claim.order;
        let old = case.claims.iter().position(|it| is_alike(it) && it.series == claim.series);
        let is_surplus =
            old.is_none() && case.claims.iter().filter(|it| is_alike(it)).count() >= SERIES_MAX;
        let freed = old.map_or(0, |index| case.claims[index].bytes());
        let limit = EVIDENCE_BYTES_MAX + claim.order.map_or(0, |_| EVIDENCE_BYTES_MAX / 4);
        if is_live && (is_surplus || self.claim_bytes - freed + claim.bytes() > limit) {
            self.counters.dropped += 1;
            return;
        }
        if let Some(index) = old {
            self.claim_bytes -= case.claims.swap_remove(index).bytes();
        }
        if is_live {
            self.claim_bytes += claim.bytes();
            case.claims.reserve_exact(1);
            case.claims.push(claim);
        }
    }

    /// Marks received login failure reports as stale, and queues local ones for republishing, after
    /// reconnecting to the agent. The agent may have restarted and lost its published data or its
    /// member id.
    pub(crate) fn on_reconnect(&mut self, own: Reporter) {
        for case in self.cases.values_mut() {
            case.due_ms = 0;
            // Pardons stay, since the failures that they cancel are published again.
            let others = case.claims.iter_mut().filter(|it| it.order != Some(OrderKind::Pardon));
            for claim in others {
                claim.is_stale = true;
            }
        }
        if own.machine == self.own.machine {
            for key in self.ledger.keys() {
                self.ledger.enqueue(key);
            }
        } else {
            // Under a second name, the same failures would count as those of a second machine.
            self.ledger = Ledger::default();
        }
        self.orders.on_reconnect();
        self.own = own;
    }

    /// Ends resynchronization after reconnecting to the agent: login failure reports that it has
    /// not resent expire within `REPUBLISH_MS`, unless they reappear.
    pub(crate) fn on_complete(&mut self, now: u64) {
        for case in self.cases.values_mut() {
            for claim in case.claims.iter_mut().filter(|claim| claim.is_stale) {
                (claim.expires_ms, case.due_ms) = (claim.expires_ms.min(now + REPUBLISH_MS), 0);
            }
        }
    }

    /// Dequeues the next report of local login failures to publish to the fleet.
    pub(crate) fn next_write(&mut self, now: u64) -> Option<(Key, ItemWrite)> {
        let (key, entry) = self.ledger.dequeue()?;
        let rule = &self.config.rules[key.rule];
        let ttl_ms = entry.expires_ms.saturating_sub(now).clamp(1, rule.threshold.lifetime_ms());
        Some((key, items::evidence(&rule.name, key.address, entry.series, &entry.times, ttl_ms)))
    }

    pub(crate) fn on_write_refused(&mut self, key: Key) {
        self.ledger.enqueue(key);
    }

    /// Re-evaluates the bans that are due at `now`. Returns each key whose ban changed, and whether
    /// that ban is new.
    pub(crate) fn update(&mut self, now: u64) -> Vec<(Key, bool)> {
        self.ledger.expire(now);
        self.orders.expire(now);
        let (mut cases, mut changed) = (std::mem::take(&mut self.cases), Vec::new());
        cases.retain(|&key, case| {
            if case.due_ms > now {
                return true;
            }
            case.held.take_if(|held| held.ban.until_ms <= now);
            let expired = case.claims.extract_if(.., |claim| claim.expires_ms <= now);
            self.claim_bytes -= expired.map(|claim| claim.bytes()).sum::<usize>();
            let (old, mut ban) = (self.bans.remove(&key), self.decide(key, case, now));
            case.due_ms = self.next_change(key, case, ban, now);
            if ban.is_some() && self.bans.len() >= BANS_MAX {
                (ban, case.due_ms) = (None, now + FULL_RETRY_MS);
                self.counters.dropped += 1;
            }
            self.bans.extend(ban.map(|ban| (key, ban)));
            if ban != old {
                self.counters.bans += u64::from(old.is_none());
                changed.push((key, old.is_none()));
            }
            case.due_ms < u64::MAX || !case.claims.is_empty()
        });
        self.cases = cases;
        self.reporters.retain(|reporter| Arc::strong_count(reporter) > 1);
        changed
    }

    fn decide(&self, key: Key, case: &Case, now: u64) -> Option<Ban> {
        let dated = |order| {
            let claims = case.claims.iter().filter(move |claim| claim.order == order);
            claims.flat_map(|claim| claim.times.iter().map(move |time| (*time, claim)))
        };
        let pardons = dated(Some(OrderKind::Pardon)).map(|(time, _)| time);
        let pardoned = pardons.filter(|time| *time <= now + SKEW_MS).max().unwrap_or(0);
        let counted = pardoned + 1..=now + SKEW_MS;

        let own = self.ledger.times(key).iter().map(|time| (*time, &*self.own.machine));
        let reported = dated(None).map(|(time, claim)| (time, &*claim.reporter.machine));
        let failures = own.chain(reported).filter(|(time, _)| counted.contains(time)).collect();
        let detected = self.config.rules[key.rule].threshold.decide(failures, &self.own.machine);

        let ordered = dated(Some(OrderKind::Ban)).filter(|(time, _)| counted.contains(time));
        let ordered = ordered.map(|(_, claim)| Ban {
            until_ms: claim.expires_ms,
            failures: 0,
            machines: 0,
            is_manual: true,
        });
        let bans = ordered.chain(detected).chain(case.held.as_ref().map(|held| held.ban));
        bans.filter(|ban| ban.until_ms > now).max_by_key(|ban| ban.until_ms)
    }

    /// Returns the next time at which the ban decision for `key` can change merely because time
    /// passes, or `u64::MAX` if there is none.
    fn next_change(&self, key: Key, case: &Case, ban: Option<Ban>, now: u64) -> u64 {
        let times = case.claims.iter().flat_map(|claim| &claim.times).chain(self.ledger.times(key));
        let starts = times.map(|time| time.saturating_sub(SKEW_MS));
        let ends = case.claims.iter().map(|claim| claim.expires_ms);
        let ends = ends.chain(case.held.as_ref().map(|held| held.ban.until_ms));
        let changes = starts.chain(ends).chain(ban.map(|ban| ban.until_ms));
        changes.filter(|time| *time > now).min().unwrap_or(u64::MAX)
    }
}
