//! Finds out whether a router admits only the hosts that this member has sent to: the
//! address-dependent filtering of RFC 4787. A forwarder's own dial-back passes such a router, so,
//! as in RFC 5780, another host has to knock.
//!
//! ```text
//!  member ── pass dial back(the hosts I send to) ──▶ helper ── knock for ──▶ a stranger in its
//! region
//!  member ◀── knocked ─────────────────────────────── helper ◀── knocked ──── stranger
//!  member ◀── knock, unless the router drops it ───────────────────────────── stranger
//! ```
//!
//! The helper is a contact of the largest other zone, where a stranger is most likely. The members
//! of the own region might be on this side of the router. A helper without a stranger stays silent.
//!
//! A knock that arrives shows less than one that is lost. The router may remember its host from
//! before this member's start, or, in a small region, from gossip. So the test is repeated with
//! hosts that have been idle for longer and longer. This is the RFC's discovery of a binding's
//! lifetime, with the pauses that occur anyway.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use spinglass_core::{Instant, Node as CoreNode, internal};

use super::Cx;
use super::message::{Message, Outgoing};
use super::peer::MAPPING_TTL;
use super::reach::{DIAL_BACKS, RESULT_TTL};
use crate::env;
use crate::net::interfaces::is_routable;
use crate::net::routes::canonical;
use crate::net::traffic::Ledger;

/// The number of requests in a row without a report, after which a test ends without a result.
const UNANSWERED_MAX: u32 = 3;
/// The least time between two tests. It doubles with each that shows nothing new.
const REST_MIN: Duration = Duration::from_secs(5);
/// The idle time grows by a quarter from test to test, and at least by this.
const IDLE_STEP: Duration = Duration::from_secs(10);
/// A router that admits a host after this idle time is taken to admit everybody.
const IDLE_MAX: Duration = Duration::from_secs(600);
const HOSTS_BYTES: usize = 64;

/// A set of IP addresses, as a Bloom filter with one hash. It may contain more than was added.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Hosts(pub(super) [u8; HOSTS_BYTES]);

impl Hosts {
    /// The hosts that this member has sent to `within` the last while.
    fn contacted(traffic: &Ledger, within: Duration) -> Self {
        let mut hosts = Self([0; HOSTS_BYTES]);
        for (ip, _) in traffic.hosts().filter(|(_, idle)| *idle < within) {
            let (index, mask) = bit_of(ip);
            if let Some(byte) = hosts.0.get_mut(index) {
                *byte |= mask;
            }
        }
        hosts
    }

    fn contains(&self, ip: IpAddr) -> bool {
        let (index, mask) = bit_of(ip);
        self.0.get(index).is_some_and(|byte| byte & mask != 0)
    }
}

fn bit_of(ip: IpAddr) -> (usize, u8) {
    let hash = match ip.to_canonical() {
        IpAddr::V4(ip) => crc32fast::hash(&ip.octets()),
        IpAddr::V6(ip) => crc32fast::hash(&ip.octets()),
    };
    (hash as usize / 8 % HOSTS_BYTES, 1 << (hash % 8))
}

/// Draws a member of this region that could forward, and is on none of the `contacted` hosts.
pub(super) fn choose_stranger(node: &CoreNode, contacted: &Hosts) -> Option<SocketAddr> {
    let mut strangers = Vec::new();
    for (address, is_far) in internal::hubs(node) {
        let address = canonical(address);
        if !is_far && is_routable(address.ip()) && !contacted.contains(address.ip()) {
            strangers.push(address);
        }
    }
    let place = env::random().checked_rem(strangers.len() as u64)?;
    strangers.get(place as usize).copied()
}

/// The router's treatment of the datagrams of a host that this member has not sent to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Admits,
    Drops,
}

#[derive(Debug)]
struct Test {
    nonce: u64,
    /// The time of the next request.
    due: Instant,
    /// The requests since the last report.
    unanswered: u32,
    /// The knocks that were reported. None has arrived.
    lost: u32,
}

/// The tests of one address of this member.
#[derive(Debug)]
pub(super) struct Filtering {
    /// The last result.
    verdict: Option<Verdict>,
    test: Option<Test>,
    /// When the last test ended.
    ended: Option<Instant>,
    /// The least time from then to the next one.
    rest: Duration,
    /// The idle time from which a host counts as a stranger.
    stranger_after: Duration,
    /// Whether the last test ended with a knock.
    has_met_stranger: bool,
    /// The size of the fleet and the number of idle helpers, at the last step.
    members: usize,
    idle_helpers: usize,
}

impl Default for Filtering {
    fn default() -> Self {
        Self {
            verdict: None,
            test: None,
            ended: None,
            rest: REST_MIN,
            stranger_after: MAPPING_TTL,
            has_met_stranger: false,
            members: 0,
            idle_helpers: 0,
        }
    }
}

impl Filtering {
    pub(super) const fn verdict(&self) -> Option<Verdict> {
        self.verdict
    }

    /// Begins or continues a test, if one is due.
    pub(super) fn step(&mut self, node: &CoreNode, cx: &Cx<'_>) -> Option<Outgoing> {
        let helpers = internal::largest_hub_zone(node);
        self.look_for_strangers(node.member_count(), helpers, cx.traffic);
        let rest = if self.verdict.is_some() { RESULT_TTL } else { self.rest };
        if self.test.is_none() && self.ended.is_none_or(|at| cx.now.since(at) >= rest) {
            self.has_met_stranger = false;
            self.test = Some(Test { nonce: env::random(), due: cx.now, unanswered: 0, lost: 0 });
        }
        let test = self.test.as_mut().filter(|test| cx.now >= test.due)?;
        if test.lost >= DIAL_BACKS {
            self.verdict = Some(Verdict::Drops);
            self.end(cx.now);
            return None;
        }
        if test.unanswered >= UNANSWERED_MAX {
            self.end(cx.now);
            return None;
        }
        test.unanswered += 1;
        // The report takes two round trips: to the helper, and from there to the stranger.
        test.due = cx.now + cx.interval * 2;
        // A request to any other would end a pause that the test needs.
        let helpers = helpers.iter().filter(|it| cx.is_other(**it));
        let helper = helpers.min_by_key(|it| cx.traffic.idle_time(it.ip()))?;
        let contacted = Hosts::contacted(cx.traffic, self.stranger_after);
        let request = Message::PassDialBack { nonce: test.nonce, contacted };
        Some(Outgoing::Routed(*helper, request))
    }

    /// Shortens the rest after a test that found no stranger, if there may be one now.
    fn look_for_strangers(&mut self, members: usize, helpers: &[SocketAddr], traffic: &Ledger) {
        let is_idle = |it: &&SocketAddr| traffic.idle_time(it.ip()) >= self.stranger_after;
        let idle_helpers = helpers.iter().filter(is_idle).count();
        if !self.has_met_stranger && (members > self.members || idle_helpers > self.idle_helpers) {
            self.rest = REST_MIN;
        }
        self.members = members;
        self.idle_helpers = idle_helpers;
    }

    /// Counts a stranger's report that it has knocked.
    pub(super) fn on_knocked(&mut self, nonce: u64) {
        // One for each request, since the network may duplicate a report.
        if let Some(test) = self.test.as_mut().filter(|it| it.nonce == nonce && it.unanswered > 0) {
            test.unanswered = 0;
            test.lost += 1;
        }
    }

    /// Ends the test that a knock belongs to. Its host was last sent to `idle` ago.
    pub(super) fn on_knock(&mut self, nonce: u64, idle: Duration, now: Instant) {
        if self.test.as_ref().is_none_or(|test| test.nonce != nonce) {
            return;
        }
        self.end(now);
        self.has_met_stranger = true;
        if idle >= IDLE_MAX {
            self.verdict = Some(Verdict::Admits);
        }
        if idle >= self.stranger_after {
            self.stranger_after = (idle + IDLE_STEP.max(idle / 4)).min(IDLE_MAX);
            self.rest = REST_MIN;
        }
        // Not even this host would show anything new sooner.
        self.rest = self.rest.max(self.stranger_after.saturating_sub(idle));
    }

    fn end(&mut self, now: Instant) {
        self.test = None;
        self.ended = Some(now);
        self.rest = (self.rest * 2).min(RESULT_TTL);
    }
}
