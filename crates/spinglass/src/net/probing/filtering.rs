//! Finds out whether a router admits only the hosts that this member has sent to: the
//! address-dependent filtering of RFC 4787. A forwarder's own dial-back passes such a router, so,
//! as in RFC 5780, another host has to knock.
//!
//! ```text
//!  member ── pass dial back(the hosts I send to) ──▶ forwarder ── knock for ──▶ a stranger in its region
//!  member ◀── knocked ─────────────────────────────── forwarder ◀── knocked ──── stranger
//!  member ◀── knock, unless the router drops it ──────────────────────────────── stranger
//! ```
//!
//! A forwarder that knows no stranger stays silent. The test is then repeated when the fleet grows.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use spinglass_core::{Instant, Node as CoreNode, internal};

use super::Cx;
use super::message::{Message, Outgoing};
use super::reach::{DIAL_BACKS, RESULT_TTL};
use super::routes::canonical;
use crate::env;
use crate::net::interfaces::is_routable;
use crate::net::traffic::Ledger;

/// The number of requests in a row without a report, after which a test ends without a result.
const UNANSWERED_MAX: u32 = 3;
/// The least time between two tests.
const REST: Duration = Duration::from_secs(5);
/// How long a router may go on admitting a host after the last datagram to it.
const ADMITTED_FOR: Duration = Duration::from_secs(600);
const HOSTS_BYTES: usize = 64;

/// A set of IP addresses, as a Bloom filter with one hash. It may contain more than was added.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Hosts(pub(super) [u8; HOSTS_BYTES]);

impl Hosts {
    /// The hosts that this member has sent to lately, or may send to at any moment.
    pub(super) fn contacted(node: &CoreNode, traffic: &Ledger, now: Instant) -> Self {
        let recent = traffic.iter().filter(|(_, entry)| now.since(entry.sent) < ADMITTED_FOR);
        let known = node.acquaintances().into_iter().chain(node.seeds());
        let mut hosts = Self([0; HOSTS_BYTES]);
        for address in recent.map(|(address, _)| address).chain(known) {
            let (index, mask) = bit_of(address.ip());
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

/// What the router does with the datagrams of a host that this member has not sent to.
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

/// The end of the last test.
#[derive(Debug, Clone, Copy)]
struct Ended {
    at: Instant,
    has_result: bool,
}

#[derive(Debug, Default)]
pub(super) struct Filtering {
    /// The last result for the present address.
    verdict: Option<Verdict>,
    test: Option<Test>,
    ended: Option<Ended>,
    /// The size of the fleet at the last step, and whether it has grown since the last test began.
    members: usize,
    has_grown: bool,
}

impl Filtering {
    pub(super) const fn verdict(&self) -> Option<Verdict> {
        self.verdict
    }

    /// Begins or continues a test, if one is due and a `forwarder` can help.
    pub(super) fn step(
        &mut self,
        forwarder: Option<SocketAddr>,
        node: &CoreNode,
        cx: &Cx<'_>,
    ) -> Option<Outgoing> {
        let members = node.member_count();
        self.has_grown |= members > std::mem::replace(&mut self.members, members);
        if self.test.is_none() && !self.is_due(cx.now) {
            return None;
        }
        let forwarder = forwarder?;
        if self.test.is_none() {
            self.has_grown = false;
        }
        let new = || Test { nonce: env::random(), due: cx.now, unanswered: 0, lost: 0 };
        let test = self.test.get_or_insert_with(new);
        if cx.now < test.due {
            return None;
        }
        if test.lost >= DIAL_BACKS {
            self.end(Some(Verdict::Drops), cx.now);
            return None;
        }
        if test.unanswered >= UNANSWERED_MAX {
            self.end(None, cx.now);
            return None;
        }
        test.unanswered += 1;
        // The report takes two round trips: to the forwarder, and from there to the stranger.
        test.due = cx.now + cx.interval * 2;
        let contacted = Hosts::contacted(node, cx.traffic, cx.now);
        Some(Outgoing::Routed(forwarder, Message::PassDialBack { nonce: test.nonce, contacted }))
    }

    fn is_due(&self, now: Instant) -> bool {
        let Some(Ended { at, has_result }) = self.ended else { return true };
        now.since(at) >= if self.has_grown && !has_result { REST } else { RESULT_TTL }
    }

    /// Counts a stranger's report that it has knocked.
    pub(super) fn on_knocked(&mut self, nonce: u64) {
        // One for each request, since the network may duplicate a report.
        if let Some(test) = self.test.as_mut().filter(|it| it.nonce == nonce && it.unanswered > 0) {
            test.unanswered = 0;
            test.lost += 1;
        }
    }

    /// Ends the test that a knock belongs to. The knock proves nothing if its host has been
    /// `contacted` since the request.
    pub(super) fn on_knock(
        &mut self,
        nonce: u64,
        source: SocketAddr,
        contacted: impl FnOnce() -> Hosts,
        now: Instant,
    ) {
        if self.test.as_ref().is_some_and(|test| test.nonce == nonce) {
            let is_stranger = !contacted().contains(source.ip());
            self.end(is_stranger.then_some(Verdict::Admits), now);
        }
    }

    fn end(&mut self, verdict: Option<Verdict>, now: Instant) {
        self.test = None;
        self.ended = Some(Ended { at: now, has_result: verdict.is_some() });
        self.verdict = verdict.or(self.verdict);
    }
}
