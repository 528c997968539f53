//! Finds members on this member's own network, whatever addresses they advertise. The scheme is
//! that of ICE (RFC 8445), with one host candidate per member.
//!
//! ```text
//!  a ── offer(a's local address) ──────────────────▶ b     at b's advertised address
//!  a ── forward ──▶ a third member ── offer ───────▶ b     also, if b is silent
//!  a ◀── check(nonce) ────────────────────────────── b     at a's local address
//!  a ── confirm(nonce) ────────────────────────────▶ b     b now sends there; a checks b in turn
//! ```
//!
//! An offer is only a hint. The signed confirmation shows which member is at a local address, so a
//! site with the same private addresses cannot divert traffic.
//!
//! Invariants: only a member that advertises another address than its own makes offers; only
//! [nearby](is_nearby) addresses are checked; a route needs a confirmation of the last
//! [`IDLE_CHECK_INTERVAL`] plus [`UNANSWERED_MAX`] ticks.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use spinglass_core::{Instant, MemberId, Prng};

use super::message::{Message, Outgoing};
use super::routes::{LocalRoutes, canonical};
use super::{Budget, TICK};
use crate::net::interfaces::is_routable;
use crate::net::traffic::{Entry, Ledger};

/// The maximum number of peers' candidate LAN addresses that are tracked. At most `UNCONFIRMED_MAX`
/// may be unconfirmed.
const CANDIDATES_MAX: usize = 512;
const UNCONFIRMED_MAX: usize = 64;
/// The number of consecutive unanswered connectivity checks, one per tick, after which a candidate
/// LAN address is dropped.
const UNANSWERED_MAX: u32 = 5;
/// The interval between connectivity checks of a LAN route that carries traffic. Idle routes use
/// `IDLE_CHECK_INTERVAL`.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
const IDLE_CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// The time after which an unused route is forgotten.
const ROUTE_TTL: Duration = Duration::from_secs(600);
/// How long after last sending to a peer this member keeps offering it its local address.
const OFFER_WINDOW: Duration = Duration::from_secs(60);
/// The maximum interval between local-address offers to an unresponsive peer. `OFFER_INTERVAL_MAX`
/// applies to responsive ones.
const SILENT_OFFER_INTERVAL_MAX: Duration = Duration::from_secs(32);
const OFFER_INTERVAL_MAX: Duration = Duration::from_secs(3600);
/// The number of consecutive unanswered sends after which a peer address counts as unresponsive.
const SILENT_SENDS: u32 = 8;
/// The burst size of the rate limit on local-address offers. One more offer is allowed per
/// `OFFER_SPACING`.
const OFFER_BURST: u32 = 32;
const OFFER_SPACING: Duration = Duration::from_secs(2);
/// The time allowed for a newly confirmed LAN peer to start sending to this member's local address
/// too.
const SETTLING_TIME: Duration = Duration::from_secs(5);

/// This member's advertised address and its address on the local network, and whether it is reached
/// through a relay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Own {
    pub(super) advertised: SocketAddr,
    pub(super) local: SocketAddr,
    pub(super) by_relay: bool,
}

/// A local address at which there may be a member.
#[derive(Debug)]
struct Candidate {
    /// The nonce of the pending connectivity check. It is reused until answered, so that a late
    /// reply still counts.
    nonce: u64,
    unanswered: u32,
    checked_at: Instant,
    neighbour: Option<Neighbour>,
}

/// A member that has confirmed that it is reachable at a candidate LAN address.
#[derive(Debug, Clone, Copy)]
struct Neighbour {
    member: MemberId,
    advertised: SocketAddr,
    since: Instant,
}

/// How many times, and when last, this member offered its local address to one peer.
#[derive(Debug, Clone, Copy)]
struct Offers {
    count: u32,
    last: Instant,
}

#[derive(Debug)]
pub(super) struct Neighbours {
    /// This member's advertised and local addresses; `None` if it does not use LAN routes.
    own: Option<Own>,
    candidates: BTreeMap<SocketAddr, Candidate>,
    /// The history of local-address offers per peer, kept only for addresses whose traffic is
    /// tracked.
    offers: BTreeMap<SocketAddr, Offers>,
    budget: Budget,
    rng: Prng,
}

impl Neighbours {
    pub(super) const fn new(rng: Prng) -> Self {
        let budget = Budget::new(OFFER_BURST, OFFER_SPACING);
        Self { own: None, candidates: BTreeMap::new(), offers: BTreeMap::new(), budget, rng }
    }

    pub(super) const fn own(&self) -> Option<Own> {
        self.own
    }

    pub(super) fn set_own(&mut self, own: Option<Own>) {
        if own.map(|own| own.local) != self.own.map(|own| own.local) {
            self.candidates.clear();
        }
        if std::mem::replace(&mut self.own, own) != own {
            self.offers.clear();
        }
    }

    /// Starts connectivity checks of an offered LAN address, if it is nearby and not already a
    /// candidate.
    pub(super) fn on_offer(&mut self, local: SocketAddr, now: Instant, out: &mut Vec<Outgoing>) {
        let Some(own) = self.own else { return };
        let unconfirmed = self.candidates.values().filter(|it| it.neighbour.is_none()).count();
        if local == own.local
            || !is_nearby(own.local.ip(), local.ip())
            || self.candidates.contains_key(&local)
            || self.candidates.len() >= CANDIDATES_MAX
            || unconfirmed >= UNCONFIRMED_MAX
        {
            return;
        }
        let nonce = self.rng.next_u64();
        let mut candidate = Candidate { nonce, unanswered: 0, checked_at: now, neighbour: None };
        out.push(candidate.check(local, own, now));
        self.candidates.insert(local, candidate);
    }

    /// Confirms a connectivity check that arrived without passing a NAT, and starts checking the
    /// sender's local address.
    pub(super) fn on_check(
        &mut self,
        (member, source): (MemberId, SocketAddr),
        (nonce, local): (u64, SocketAddr),
        now: Instant,
        out: &mut Vec<Outgoing>,
    ) {
        let Some(own) = self.own else { return };
        if canonical(source) != local || !is_nearby(own.local.ip(), local.ip()) {
            return;
        }
        let known = self.candidates.get(&local).and_then(|it| it.neighbour);
        let confirm = Message::Confirm { nonce, local: own.local };
        out.push(if known.is_some_and(|it| it.member == member) {
            Outgoing::Local(local, confirm)
        } else {
            Outgoing::Introduced(local, confirm)
        });
        self.on_offer(local, now, out);
    }

    /// Applies the reply to a connectivity check, confirming the member at that LAN address.
    /// Returns whether the routes changed.
    pub(super) fn on_confirm(
        &mut self,
        (member, advertised): (MemberId, SocketAddr),
        (nonce, local): (u64, SocketAddr),
        now: Instant,
    ) -> bool {
        let candidate = self.candidates.get_mut(&local).filter(|it| it.nonce == nonce);
        let Some(candidate) = candidate else { return false };
        let was_overdue = candidate.is_overdue();
        (candidate.nonce, candidate.unanswered) = (self.rng.next_u64(), 0);
        if candidate.neighbour.is_some_and(|it| (it.member, it.advertised) == (member, advertised))
        {
            return was_overdue;
        }
        tracing::info!(%advertised, %local, "reaching a member by its local address");
        candidate.neighbour = Some(Neighbour { member, advertised, since: now });
        // A large site finds its routes as fast as its offers succeed.
        self.budget.refund();
        true
    }

    /// Sends due connectivity checks, and drops dead or unused LAN addresses. `address_of` gives a
    /// member's advertised address.
    pub(super) fn on_tick(
        &mut self,
        traffic: &Ledger,
        address_of: impl Fn(MemberId) -> Option<SocketAddr>,
        now: Instant,
        out: &mut Vec<Outgoing>,
    ) {
        let Some(own) = self.own else { return };
        self.candidates.retain(|local, candidate| {
            let mut interval = Duration::ZERO;
            let mut is_wanted = candidate.unanswered < UNANSWERED_MAX;
            if let Some(Neighbour { member, advertised, since }) = &mut candidate.neighbour {
                if let Some(moved) = address_of(*member).filter(|it| it != advertised) {
                    (*advertised, *since) = (moved, now);
                }
                let sent = traffic.get(*advertised).map_or(*since, |it| it.sent.max(*since));
                let is_translated = advertised != local || own.advertised != own.local;
                is_wanted &= is_translated && now.since(sent) < ROUTE_TTL;
                if !is_wanted {
                    tracing::info!(%advertised, %local, "no longer using a local address");
                    self.offers.remove(advertised);
                    self.offers.remove(local);
                }
                let is_busy = sent > candidate.checked_at;
                if candidate.unanswered == 0 {
                    interval = if is_busy { CHECK_INTERVAL } else { IDLE_CHECK_INTERVAL };
                }
            }
            if is_wanted && now.since(candidate.checked_at) + TICK / 2 >= interval {
                out.push(candidate.check(*local, own, now));
            }
            is_wanted
        });
    }

    /// Offers this member's local address to the peers that it has recently sent to and has no LAN
    /// route to.
    pub(super) fn make_offers(
        &mut self,
        (traffic, routes): (&Ledger, &LocalRoutes),
        seeds: impl FnOnce() -> Vec<SocketAddr>,
        now: Instant,
        out: &mut Vec<Outgoing>,
    ) {
        let Some(own) = self.own.filter(|own| own.advertised != own.local) else { return };
        self.offers.retain(|address, _| traffic.get(*address).is_some());
        let is_other = |address: &SocketAddr| ![own.advertised, own.local].contains(address);
        let mut peers: Vec<_> = traffic
            .iter()
            .filter(|(address, entry)| is_other(address) && now.since(entry.sent) < OFFER_WINDOW)
            .map(|(address, entry)| (address, is_silent(entry)))
            .collect();
        peers.sort_unstable();
        let mut due = peers.clone();
        due.retain(|(address, is_silent)| {
            routes.locals(*address).is_empty()
                && self.offers.get(address).is_none_or(|it| it.is_due(*is_silent, now))
        });
        if due.is_empty() {
            return;
        }
        due.sort_by_key(|(to, is_silent)| (!is_silent, self.offers.get(to).map(|it| it.count)));
        let mut seeds = seeds();
        seeds.retain(is_other);
        let responsive: Vec<_> =
            peers.iter().filter(|it| !it.1).map(|(address, _)| *address).collect();
        for (target, is_silent) in due {
            if !self.budget.take(now) {
                break;
            }
            let count = self.offers.get(&target).map_or(1, |it| it.count.saturating_add(1));
            self.offers.insert(target, Offers { count, last: now });
            out.push(Outgoing::Routed(target, Message::Offer { local: own.local }));
            if !is_silent {
                continue;
            }
            // A strict NAT admits only the member that its inhabitant asked first: mostly a seed.
            let mut thirds: Vec<_> = [&seeds, &responsive]
                .into_iter()
                .filter_map(|all| all.get(self.rng.index(all.len())).copied())
                .filter(|third| *third != target)
                .collect();
            thirds.dedup();
            let forward = Message::Forward { local: own.local, target };
            out.extend(thirds.into_iter().map(|third| Outgoing::Routed(third, forward)));
            if own.by_relay {
                // The target may advertise a local address, to which the relay has no route.
                self.on_offer(target, now, out);
            }
        }
    }

    /// Builds the map from peers' advertised addresses to their confirmed LAN addresses.
    pub(super) fn routes(&self, traffic: &Ledger, now: Instant) -> LocalRoutes {
        let mut routes = LocalRoutes::default();
        for (local, candidate) in &self.candidates {
            let Some(Neighbour { advertised, since, .. }) = candidate.neighbour else { continue };
            // Any member can claim an address. If datagrams still come from there, another member
            // may be behind it, and must not lose its traffic.
            let last_seen = traffic.get(advertised).and_then(|entry| entry.last_seen_at_address);
            let is_contested = last_seen.is_some_and(|last_seen| {
                last_seen.since(since) > SETTLING_TIME && now.since(last_seen) < IDLE_CHECK_INTERVAL
            });
            routes.insert(advertised, *local, !is_contested && !candidate.is_overdue());
        }
        routes
    }
}

impl Candidate {
    fn check(&mut self, to: SocketAddr, own: Own, now: Instant) -> Outgoing {
        let is_known = self.neighbour.is_some() && self.unanswered == 0;
        (self.unanswered, self.checked_at) = (self.unanswered + 1, now);
        let check = Message::Check { nonce: self.nonce, local: own.local };
        if is_known { Outgoing::Local(to, check) } else { Outgoing::Introduced(to, check) }
    }

    /// Whether a connectivity check of this address went unanswered and had to be repeated.
    const fn is_overdue(&self) -> bool {
        self.unanswered > 1
    }
}

impl Offers {
    fn is_due(self, is_silent: bool, now: Instant) -> bool {
        let (factor, most) =
            if is_silent { (2_u32, SILENT_OFFER_INTERVAL_MAX) } else { (4, OFFER_INTERVAL_MAX) };
        now.since(self.last) >= most.min(TICK * factor.saturating_pow(self.count - 1))
    }
}

const fn is_silent(entry: &Entry) -> bool {
    entry.last_seen.is_none() || entry.unanswered >= SILENT_SENDS
}

/// Whether two addresses may belong to one site: both are private, or they share a /24 or /64. This
/// check keeps a peer from directing this member's probes at arbitrary Internet hosts.
fn is_nearby(own: IpAddr, other: IpAddr) -> bool {
    is_routable(other)
        && match (own, other) {
            (IpAddr::V4(own), IpAddr::V4(other)) => {
                // Carriers' NATs and overlay networks use 100.64.0.0/10 (RFC 6598).
                let is_private = |ip: std::net::Ipv4Addr| {
                    ip.is_private() || ip.to_bits() >> 22 == 0x6440_0000 >> 22
                };
                is_private(own) && is_private(other) || (own.to_bits() ^ other.to_bits()) >> 8 == 0
            }
            (IpAddr::V6(own), IpAddr::V6(other)) => {
                own.is_unique_local() && other.is_unique_local()
                    || (own.to_bits() ^ other.to_bits()) >> 64 == 0
            }
            _ => false,
        }
}

#[cfg(test)]
mod tests {
    use spinglass_core::Datagram;

    use super::*;

    const PEER: MemberId = MemberId([1; 16]);

    fn at(text: &str) -> SocketAddr {
        format!("{text}:7710").parse().unwrap()
    }

    /// Returns neighbour discovery state with a pending connectivity check of `10.0.0.2`, and that
    /// check's nonce.
    fn checking() -> (Neighbours, u64) {
        let (mut neighbours, mut out) = (Neighbours::new(Prng::new(1)), Vec::new());
        let own = Own { advertised: at("192.0.2.1"), local: at("10.0.0.1"), by_relay: false };
        neighbours.set_own(Some(own));
        for local in ["10.0.0.1", "127.0.0.1", "203.0.113.1", "[fd00::1]", "10.0.0.2"] {
            neighbours.on_offer(at(local), Instant::START, &mut out);
        }
        let [Outgoing::Introduced(to, Message::Check { nonce, .. })] = out[..] else {
            panic!("only the nearby address is checked: {out:?}")
        };
        assert_eq!(to, at("10.0.0.2"));
        (neighbours, nonce)
    }

    #[test]
    fn a_lan_route_is_added_only_after_a_reply_with_the_probes_nonce_and_address() {
        let ((mut neighbours, nonce), now) = (checking(), Instant::START);
        let (peer, local) = ((PEER, at("192.0.2.2")), at("10.0.0.2"));
        assert!(!neighbours.on_confirm(peer, (nonce + 1, local), now));
        assert!(!neighbours.on_confirm(peer, (nonce, at("10.0.0.3")), now));
        assert!(neighbours.routes(&Ledger::default(), now).is_empty());
        assert!(neighbours.on_confirm(peer, (nonce, local), now));
        assert!(!neighbours.on_confirm((PEER, at("192.0.2.3")), (nonce, local), now), "a replay");
        assert_eq!(neighbours.routes(&Ledger::default(), now).locals(peer.1), [local]);
    }

    #[test]
    fn a_peer_claiming_a_live_members_address_cannot_divert_its_traffic() {
        let ((mut neighbours, nonce), mut traffic) = (checking(), Ledger::default());
        let (victim, later) = (at("192.0.2.2"), Instant::START + SETTLING_TIME * 2);
        neighbours.on_confirm((PEER, victim), (nonce, at("10.0.0.2")), Instant::START);
        traffic.turn(later);
        traffic.sent(victim, 1, 1);
        let routes = neighbours.routes(&traffic, later);
        assert!(!routes.uses_advertised(victim));
        traffic.received(&[Datagram { from: victim, bytes: &mut [0] }], &routes);
        assert!(neighbours.routes(&traffic, later).uses_advertised(victim));
    }

    #[test]
    fn a_flood_of_address_offers_causes_a_bounded_number_of_connectivity_checks() {
        let ((mut neighbours, _), mut out) = (checking(), Vec::new());
        for port in 1..1000 {
            neighbours.on_offer(([10, 0, 0, 3], port).into(), Instant::START, &mut out);
        }
        for tick in 1..100 {
            let now = Instant::START + TICK * tick;
            neighbours.on_tick(&Ledger::default(), |_| None, now, &mut out);
        }
        assert!(out.len() <= UNCONFIRMED_MAX * UNANSWERED_MAX as usize);
        assert!(neighbours.candidates.is_empty());
    }
}
