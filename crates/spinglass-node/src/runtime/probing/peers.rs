//! Path validation, after QUIC (RFC 9000, section 8.2), over candidates as in ICE (RFC 8445).
//!
//! ```text
//!  a ── challenge(nonce, path) ─────────────────────▶ b    on each candidate path
//!  a ◀── response(nonce, path), challenge back ────── b    signed; a may now use the path
//!  a ── response ───────────────────────────────────▶ b    b may use the path back
//! ```
//!
//! | candidate | because |
//! |---|---|
//! | the peer's local address | its challenge or response names one that is nearby |
//! | its advertised address | always |
//! | another address | a fresh datagram of the peer came from there |
//! | a forwarder | the peer is silent, or its row names that one |
//!
//! Invariants: other traffic takes only advertised addresses, validated paths and forwarders; an
//! address that is neither gets no more bytes than came from it, or than named it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use spinglass_core::table::ZonePath;
use spinglass_core::{Instant, MemberId};

use super::message::{Message, Outgoing, Report, Size, Terms};
use super::peer::{MAPPING_TTL, Peer, ROUNDS, UNLIMITED, Validated};
use super::{Addressing, Budget, CHALLENGE_BYTES, Cx};
use crate::env;
use crate::net::routes::{Hop, Path, Route, Routes, canonical};
use crate::net::traffic::Entry;

#[cfg(test)]
mod tests;

const PEERS_MAX: usize = 4096;
/// The time after which an unused peer is forgotten.
const PEER_TTL: Duration = Duration::from_secs(600);
/// How long a former advertised address still leads to its member: rows take a while to follow.
const FORMER_TTL: Duration = Duration::from_secs(60);
/// A peer is silent after this many sends without a datagram from it. It takes more if its
/// advertised address or its forwarders are expected to work, since gossip is seldom answered.
const SILENT_SENDS: u32 = 3;
const SILENT_SENDS_EXPECTED: u32 = 8;
/// The least time between two searches for a silent peer, and for one in a routed network.
const REST: Duration = Duration::from_secs(2);
const REST_ROUTED: Duration = Duration::from_secs(30);
/// The first intervals of a search that those sends must span.
const SILENT_INTERVALS: u32 = 4;
/// The round from which a silent peer is challenged through forwarders, and how many per round.
const FORWARDED_FROM_ROUND: u32 = 2;
const FORWARDERS_PER_ROUND: usize = 3;
/// The interval between challenges of a forwarder. They keep NAT mappings and tokens valid.
pub(super) const KEEPALIVE: Duration = Duration::from_secs(10);
/// The time that a member gets to start sending on a newly validated path.
const SETTLING_TIME: Duration = Duration::from_secs(5);
/// The burst size of the limit on rounds of all searches, and their spacing beyond it.
const ROUND_BURST: u32 = 64;
const ROUND_SPACING: Duration = Duration::from_millis(100);
/// A remote path is improved on only after it has carried this much: twice what a search costs.
const WORTHWHILE_BYTES: u64 = 16 << 10;

/// The member that sealed a datagram, and where that came from.
#[derive(Debug, Clone)]
pub(super) struct Origin {
    pub(super) member: MemberId,
    /// The address that the member advertises.
    pub(super) name: SocketAddr,
    pub(super) region: ZonePath,
    pub(super) source: SocketAddr,
    pub(super) bytes: usize,
}

/// The paths to other members, by their advertised addresses.
#[derive(Debug)]
pub(super) struct Peers {
    peers: BTreeMap<SocketAddr, Peer>,
    /// The present address of the member that advertised another one lately, and since when.
    former: BTreeMap<SocketAddr, (SocketAddr, Instant)>,
    /// The peers whose routes may have changed.
    touched: BTreeSet<SocketAddr>,
    /// Whether a forwarder's token has changed, on which any route may depend.
    has_new_token: bool,
    /// When a peer last turned out to be reachable only through a forwarder.
    pub(super) forwarded_at: Option<Instant>,
    /// When the traffic was last examined.
    watched: Instant,
    budget: Budget,
}

impl Peers {
    pub(super) const fn new() -> Self {
        let budget = Budget::new(ROUND_BURST, ROUND_SPACING);
        Self {
            peers: BTreeMap::new(),
            former: BTreeMap::new(),
            touched: BTreeSet::new(),
            has_new_token: false,
            forwarded_at: None,
            watched: Instant::START,
            budget,
        }
    }

    pub(super) fn get(&self, name: SocketAddr) -> Option<&Peer> {
        self.peers.get(&name)
    }

    /// Returns a peer, which is added if there is room. Peers with a path are never evicted.
    fn peer(&mut self, name: SocketAddr, now: Instant) -> Option<&mut Peer> {
        if self.peers.len() >= PEERS_MAX && !self.peers.contains_key(&name) {
            let pathless = self.peers.iter().filter(|(_, peer)| peer.paths.is_empty());
            let oldest = *pathless.min_by_key(|(_, peer)| peer.needed)?.0;
            self.peers.remove(&oldest);
        }
        self.touched.insert(name);
        let peer = self.peers.entry(name).or_default();
        peer.needed = now;
        Some(peer)
    }

    /// The hop by which the member at `forwarder` forwards, and its advertised address.
    fn link(&self, forwarder: SocketAddr, cx: &Cx<'_>) -> Option<(Hop, SocketAddr)> {
        let best = self.peers.get(&forwarder)?.best(forwarder).filter(|it| !it.has_failed(cx))?;
        Some((Hop { token: Some(best.observed?.1), ..best.path.hop()? }, best.name))
    }

    fn hop(&self, path: Path, cx: &Cx<'_>) -> Option<Hop> {
        match path {
            Path::Via(forwarder) => Some(self.link(forwarder, cx)?.0),
            direct => direct.hop(),
        }
    }

    /// Challenges a peer unless it has responded within `age`.
    pub(super) fn refresh(
        &mut self,
        name: SocketAddr,
        age: Duration,
        is_mutual: bool,
        cx: &Cx<'_>,
    ) {
        let Some(peer) = self.peer(name, cx.now) else { return };
        let is_new = is_mutual && !std::mem::replace(&mut peer.is_mutual, true);
        let is_due = match peer.best(name) {
            Some(best) => is_new || best.confirmed.is_none_or(|at| cx.now.since(at) >= age),
            None => peer.is_retry_due(cx.now),
        };
        if is_due && peer.search.is_none() {
            peer.start(false, cx);
        }
        peer.limit_backoff(|| true);
    }

    /// Starts searches for the peers that were sent to since the last call, and are silent or may
    /// have a better path. Those for addresses that the table does not list back off.
    pub(super) fn watch(&mut self, is_listed: impl Fn(SocketAddr) -> bool, cx: &Cx<'_>) {
        let since = std::mem::replace(&mut self.watched, cx.now);
        let searching = self.peers.iter().filter(|(_, peer)| peer.search.is_some());
        self.touched.extend(searching.map(|(name, _)| *name));
        let mut used: Vec<_> = cx.traffic.iter().filter(|(_, entry)| entry.sent >= since).collect();
        used.retain(|(name, _)| cx.is_other(*name) && !self.former.contains_key(name));
        used.sort_unstable_by_key(|(name, _)| *name);
        for (name, entry) in used {
            let unknown = Peer::default();
            let peer = self.peers.get(&name).unwrap_or(&unknown);
            let (path, named) = (peer.best(name).map(|it| it.path), cx.edges.get(&name));
            let was_seen = entry.last_seen_at_address.is_some();
            let (sends, rest) = match (path, named) {
                (None | Some(Path::Via(_)), Some(_)) => (SILENT_SENDS_EXPECTED, REST),
                (None, None) if was_seen => (SILENT_SENDS_EXPECTED, REST_ROUTED),
                (Some(path), None) if path == Path::At(name) => {
                    (SILENT_SENDS_EXPECTED, REST_ROUTED)
                }
                _ => (SILENT_SENDS, REST),
            };
            let is_silent = entry.unanswered >= sends
                && entry.sent.since(entry.unanswered_since) >= cx.interval * SILENT_INTERVALS;
            // Neighbours share a NAT's address. With a relay or a given address, any may be near.
            let may_be_near = cx.is_translated()
                && peer.challenged.is_none()
                && (name.ip() == cx.own.advertised.ip()
                    || cx.own.addressing != Addressing::Automatic);
            let is_forwarded = path.is_none() && entry.last_seen > entry.last_seen_at_address;
            let improves = may_be_near
                || (is_forwarded || peer.has_better_candidate(name))
                    && (peer.may_be_local()
                        || entry.sent_bytes.abs_diff(peer.sent_bytes) >= WORTHWHILE_BYTES)
                    && peer.is_retry_due(cx.now);
            let is_due = improves
                || is_silent
                    && peer.has_rested(rest, cx.now)
                    && (path.is_some() || peer.is_retry_due(cx.now) || is_listed(name));
            let forwarders = match path {
                Some(Path::Via(forwarder)) => vec![forwarder],
                None if !is_live(Some(entry), cx) => named.cloned().unwrap_or_default(),
                _ => Vec::new(),
            };
            if (is_due || self.peers.contains_key(&name))
                && let Some(peer) = self.peer(name, cx.now)
            {
                if is_due && peer.search.is_none() {
                    peer.start(improves, cx);
                }
                peer.limit_backoff(|| path.is_some() || is_listed(name));
            }
            for forwarder in forwarders.into_iter().filter(|it| cx.is_other(*it)) {
                self.refresh(forwarder, KEEPALIVE, true, cx);
            }
        }
    }

    /// Follows members to their present addresses, and forgets what is dead or unused.
    pub(super) fn tidy(
        &mut self,
        address_of: impl Fn(MemberId) -> Option<SocketAddr>,
        cx: &Cx<'_>,
    ) {
        let paths = self.peers.values().flat_map(|peer| &peer.paths);
        let moved = paths.filter_map(|it| Some((it.name, it.member, address_of(it.member)?)));
        for (from, member, to) in moved.filter(|it| it.0 != canonical(it.2)).collect::<Vec<_>>() {
            self.rename(member, from, canonical(to), cx);
        }
        self.former.retain(|_, (_, since)| cx.now.since(*since) < FORMER_TTL);
        self.peers.retain(|_, peer| {
            peer.drop_dead_paths(cx);
            cx.now.since(peer.needed) < PEER_TTL
        });
    }

    /// Moves a member's path from the address that it advertised to its new one.
    fn rename(&mut self, member: MemberId, from: SocketAddr, to: SocketAddr, cx: &Cx<'_>) {
        let paths = self.peers.values_mut().flat_map(|peer| &mut peer.paths);
        for it in paths.filter(|it| it.member == member) {
            it.name = to;
        }
        let Some(old) = self.peers.get_mut(&from) else { return };
        let Some(path) = old.paths.extract_if(.., |it| it.member == member).next() else { return };
        if old.paths.is_empty() {
            self.peers.remove(&from);
        }
        self.former.remove(&to);
        self.former.insert(from, (to, cx.now));
        if let Some(peer) = self.peer(to, cx.now)
            && peer.paths.iter().all(|it| it.member != member)
        {
            peer.adopt(to, path, false, cx);
        }
    }

    /// Takes the source of a member's datagrams as a candidate.
    pub(super) fn on_source(&mut self, from: &Origin, known: Option<SocketAddr>, cx: &Cx<'_>) {
        let name = from.name;
        if let Some(former) = known.filter(|former| *former != name) {
            self.rename(from.member, former, name, cx);
        }
        self.offer(name, cx.path_to(from.source, name), from.bytes, cx);
    }

    /// Takes the local address that a member names as a candidate, if it may be at this site.
    fn on_hint(&mut self, from: &Origin, local: SocketAddr, cx: &Cx<'_>) {
        let may_be_near = from.region == *cx.region
            || from.name.ip() == cx.own.advertised.ip()
            || cx.own.addressing != Addressing::Automatic;
        if let (path @ Path::Local(_), true) = (cx.path_to(local, from.name), may_be_near) {
            self.offer(from.name, path, from.bytes, cx);
        }
    }

    /// Adds a candidate, and returns its nonce. A search begins if it is new.
    fn offer(&mut self, name: SocketAddr, path: Path, credit: usize, cx: &Cx<'_>) -> Option<u64> {
        let peer = self.peer(name, cx.now)?;
        let (nonce, is_new) = peer.add(path, credit, cx);
        if is_new {
            peer.start(path.hop().is_some() || peer.paths.is_empty(), cx);
        }
        Some(nonce)
    }

    /// Runs the rounds that are due. Forwarders go first, and last go the edge members, whom those
    /// reach meanwhile. Searches that have begun precede others.
    pub(super) fn run_rounds(&mut self, cx: &Cx<'_>, out: &mut Vec<Outgoing>) {
        let due = |name: &SocketAddr| {
            let peer = self.peers.get(name)?;
            let search = peer.search.filter(|it| it.due <= cx.now)?;
            let rank = (!peer.is_mutual, cx.edges.contains_key(name), search.round == 0);
            Some((rank, search.due, *name))
        };
        let mut due: Vec<_> = self.touched.iter().filter_map(due).collect();
        due.sort_unstable();
        for (.., name) in due {
            let entry = cx.traffic.get(name);
            let Some(peer) = self.peers.get_mut(&name) else { continue };
            let round = peer.search.map_or(0, |search| search.round);
            if peer.finishes(name, entry.and_then(|it| it.last_seen_on_route), cx.now) {
                let is_forwarded = peer.best(name).is_some_and(|it| it.path.hop().is_none());
                if is_forwarded && peer.is_confirmed() && round >= ROUNDS {
                    self.forwarded_at = Some(cx.now);
                }
            } else if self.budget.take(cx.now) {
                self.run_round(name, round, cx, out);
            }
        }
    }

    fn run_round(&mut self, name: SocketAddr, round: u32, cx: &Cx<'_>, out: &mut Vec<Outgoing>) {
        let mut forwarders = Vec::new();
        for forwarder in self.forwarders_to_try(name, round, cx) {
            self.refresh(forwarder, REST, true, cx);
            forwarders.extend(self.link(forwarder, cx).map(|(_, name)| name));
        }
        let Some(peer) = self.peers.get_mut(&name) else { return };
        let (is_mutual, is_confirmed) = (peer.is_mutual, peer.is_confirmed());
        for (path, nonce, is_free) in peer.begin_round(name, &forwarders, cx) {
            let size = match (is_free, is_confirmed) {
                (true, true) => Size::Padded,
                // Every other round, since a path may not carry full datagrams.
                (true, false) if round.is_multiple_of(2) => Size::Full,
                _ => Size::Introduced,
            };
            let terms = Terms { path, is_mutual };
            let challenge = Message::Challenge { nonce, local: cx.local(), terms };
            out.extend(self.hop(path, cx).map(|hop| Outgoing::Over(hop, name, challenge, size)));
        }
    }

    /// The next few of all members that may have a path to `name`, if it is sent to and silent.
    fn forwarders_to_try(&self, name: SocketAddr, round: u32, cx: &Cx<'_>) -> Vec<SocketAddr> {
        let Some(peer) = self.peers.get(&name) else { return Vec::new() };
        let named = cx.edges.get(&name);
        let first = if named.is_some() { 0 } else { FORWARDED_FROM_ROUND };
        let is_used = cx.traffic.get(name).is_some_and(|it| cx.now.since(it.sent) < KEEPALIVE);
        let asking = peer.candidates.iter().filter_map(|it| match it.path {
            // The peer's own challenge came that way, or it is the present path.
            Path::Via(forwarder) if round < ROUNDS && !peer.is_confirmed() => Some(forwarder),
            _ => None,
        });
        let mut chosen: Vec<_> = asking.take(FORWARDERS_PER_ROUND).collect();
        if is_used && round >= first && !peer.is_confirmed() {
            let others =
                cx.forwarders.iter().filter(|it| named.is_none_or(|all| !all.contains(it)));
            let named = named.into_iter().flatten();
            let room = FORWARDERS_PER_ROUND.saturating_sub(named.clone().count());
            let others =
                others.cycle().skip((round - first) as usize * room % cx.forwarders.len().max(1));
            chosen.extend(named.chain(others.take(if round >= FORWARDED_FROM_ROUND {
                room
            } else {
                0
            })));
        }
        chosen.sort_unstable();
        chosen.dedup();
        chosen.retain(|it| *it != name && cx.is_other(*it));
        chosen
    }

    /// Responds on the path that a challenge came by, and challenges that path in turn if needed.
    pub(super) fn on_challenge(
        &mut self,
        from: &Origin,
        nonce: u64,
        local: SocketAddr,
        terms: Terms,
        cx: &Cx<'_>,
        out: &mut Vec<Outgoing>,
    ) {
        let (name, source) = (from.name, from.source);
        let is_validated = |peers: &Self, path| {
            let mut paths = peers.peers.get(&name).into_iter().flat_map(|peer| &peer.paths);
            paths.any(|it| it.member == from.member && cx.is_same(it.path, path))
        };
        let Terms { path, is_mutual } = terms;
        let (back, credit) = match path {
            Path::Via(_) => (path, UNLIMITED),
            Path::Local(_) if cx.is_nearby(source) => (Path::Local(source), 0),
            _ => (Path::At(source), 0),
        };
        let has_path = self.peers.get(&name).is_some_and(|peer| !peer.paths.is_empty());
        let mut counter = None;
        if (is_mutual || has_path || back != Path::At(name))
            && let Some(peer) = self.peer(name, cx.now)
        {
            let is_waiting = peer.search.is_none_or(|search| search.round >= ROUNDS);
            if !is_validated(self, back) {
                counter = self.offer(name, back, credit, cx).map(|nonce| (nonce, back));
                if let Some(peer) = self.peers.get_mut(&name).filter(|_| is_waiting) {
                    peer.start(false, cx);
                }
            }
        }
        if local != source {
            self.on_hint(from, local, cx);
        }
        if let Path::Via(forwarder) = back {
            self.refresh(forwarder, KEEPALIVE, true, cx);
        }
        let report = Report { path, observed: source, token: cx.token(source), counter };
        let response = Message::Response { nonce, local: cx.local(), report };
        let size = Size::AtMost(from.bytes);
        out.extend(self.hop(back, cx).map(|hop| Outgoing::Over(hop, name, response, size)));
    }

    /// Validates the path that a response covers. Returns the address whose search it answers.
    pub(super) fn on_response(
        &mut self,
        from: &Origin,
        nonce: u64,
        local: SocketAddr,
        report: Report,
        cx: &Cx<'_>,
        out: &mut Vec<Outgoing>,
    ) -> Option<SocketAddr> {
        let (member, name) = (from.member, from.name);
        let has_it = |peer: &Peer| peer.candidates.iter().any(|it| it.nonce == nonce);
        let usual = self.peers.get_key_value(&name).into_iter();
        let asked = *usual.chain(&self.peers).find(|(_, peer)| has_it(peer))?.0;
        let mut candidates = self.peers.get_mut(&asked)?.candidates.iter_mut();
        let candidate = candidates.find(|it| it.nonce == nonce)?;
        let (taken, covered) = (candidate.path, report.path);
        let is_own = cx.is_nearby(local) && (local != name || cx.own.by_relay);
        let path = match taken.hop() {
            _ if !cx.is_same(taken, covered) => return None,
            Some(hop) if hop.to == local && is_own && (hop.is_local || !cx.own.by_relay) => {
                Path::Local(local)
            }
            Some(hop) if hop.is_local && cx.own.by_relay => return None,
            Some(hop) => Path::At(hop.to),
            None => taken,
        };
        (candidate.path, candidate.nonce, candidate.credit) = (path, env::random(), UNLIMITED);
        let rtt = candidate.sent.take().map(|sent| cx.now.since(sent));
        let (source, now) = (from.source, cx.now);
        let observed = path.hop().map(|_| (report.observed, report.token));
        let peer = self.peers.get(&asked)?;
        let before = peer.paths.iter().find(|it| it.member == member);
        // A seed may be given by another address than it advertises.
        let is_alias = asked != name && path == Path::At(asked);
        let advertised = before.map(|it| it.name);
        let former = before.filter(|it| it.path == path).and_then(|it| it.observed);
        self.has_new_token |= peer.is_mutual && former != observed;
        if former.zip(observed).is_some_and(|(former, present)| former.0 != present.0) {
            // A NAT has mapped this member anew, so no forwarder's token is valid.
            let all = self.peers.values_mut().flat_map(|peer| &mut peer.paths);
            for it in all {
                it.confirmed = None;
            }
        }
        let region = from.region.clone();
        let (since, confirmed, unanswered_since) = (now, Some(now), None);
        let validated = Validated {
            member,
            name,
            region,
            path,
            source,
            observed,
            rtt,
            since,
            confirmed,
            unanswered_since,
        };
        if let Some(from) = advertised.filter(|it| *it != name) {
            self.rename(member, from, name, cx);
        }
        for key in std::iter::once(name).chain(is_alias.then_some(asked)) {
            let is_live = is_live(cx.traffic.get(key), cx);
            self.peer(key, now)?.adopt(key, validated.clone(), is_live, cx);
        }
        self.on_hint(from, local, cx);
        if let Some((nonce, back)) = report.counter {
            let report =
                Report { path: back, observed: source, token: cx.token(source), counter: None };
            let response = Message::Response { nonce, local: cx.local(), report };
            let size = Size::AtMost(CHALLENGE_BYTES);
            out.extend(self.hop(path, cx).map(|hop| Outgoing::Over(hop, name, response, size)));
        }
        Some(asked)
    }

    /// Updates the table by which the host sends: all of it, or the routes that may have changed.
    pub(super) fn update(&mut self, routes: &mut Routes, is_full: bool, cx: &Cx<'_>) {
        let is_full = std::mem::take(&mut self.has_new_token) || is_full;
        if is_full {
            *routes = Routes::default();
            self.touched.extend(self.peers.keys().chain(cx.edges.keys()));
        }
        let touched = std::mem::take(&mut self.touched);
        for name in touched.iter().copied() {
            let paths = self.peers.get(&name).map_or(&[][..], |peer| &peer.paths);
            if paths.is_empty() && !cx.edges.contains_key(&name) {
                continue;
            }
            routes.by_name.insert(name, self.route(name, cx));
            for validated in paths {
                routes.by_source.extend(validated.path.hop().map(|hop| (hop.to, validated.name)));
                // A response's source is not signed, so it yields to any validated address.
                if validated.path == Path::At(validated.name) {
                    routes.by_source.entry(validated.source).or_insert(validated.name);
                }
            }
        }
        let is_due = |name, former| is_full || touched.contains(name) || touched.contains(former);
        for (former, (name, _)) in self.former.iter().filter(|(it, (name, _))| is_due(name, *it)) {
            // Another member may have come to advertise it.
            let (mut route, present) = (self.route(*former, cx), self.route(*name, cx));
            let further: Vec<_> =
                present.hops.iter().filter(|it| !route.hops.contains(it)).collect();
            route.hops.extend(further);
            route.link = route.link.or(present.link);
            routes.by_name.insert(*former, route);
        }
    }

    fn route(&self, name: SocketAddr, cx: &Cx<'_>) -> Route {
        let (peer, entry) = (self.peers.get(&name), cx.traffic.get(name));
        let (paths, best) =
            (peer.map_or(&[][..], |it| &it.paths), peer.and_then(|it| it.best(name)));
        let mut hops: Vec<_> = paths.iter().filter_map(|it| self.hop(it.path, cx)).collect();
        let on_route = entry.and_then(|it| it.last_seen_on_route);
        let is_sure = !hops.is_empty() && paths.iter().any(|it| it.is_sure(on_route, cx));
        // If datagrams still come from the advertised address, another member may be there.
        let at_address =
            entry.and_then(|it| it.last_seen_at_address).filter(|_| is_live(entry, cx));
        let is_contested = best.is_some_and(|it| at_address > Some(it.since + SETTLING_TIME));
        let is_there = |hop: &Hop| (hop.to, hop.token) == (name, None);
        if (!is_sure || is_contested) && !hops.iter().any(is_there) {
            hops.extend(Path::At(name).hop());
        }
        if !is_sure && at_address.is_none() {
            let mut forwarders = cx.edges.get(&name).into_iter().flatten();
            let named = forwarders.find_map(|it| self.link(*it, cx)).map(|(hop, _)| hop);
            hops.extend(named.filter(|hop| !hops.contains(hop)));
        }
        let link = best.filter(|it| it.observed.is_some()).and_then(|it| it.path.hop());
        Route { hops, path: best.map(|it| it.path), link }
    }
}

/// Whether a datagram has come from a peer's advertised address lately.
fn is_live(entry: Option<&Entry>, cx: &Cx<'_>) -> bool {
    entry.and_then(|it| it.last_seen_at_address).is_some_and(|at| cx.now.since(at) < MAPPING_TTL)
}
