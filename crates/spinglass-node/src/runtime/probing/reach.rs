//! Finds out whether others can reach this member, and keeps paths open to its forwarders if not.
//!
//! Two members are asked to dial back: to send to the advertised address from a new port. If one
//! keeps responding while that never arrives, a NAT or firewall is in the way. This member then
//! advertises the address that they see, and names them in its row. It names them too if it needs
//! a forwarder itself, as the sites of a star do.
//!
//! A dial-back that arrives shows only that hosts get through which this member has sent to.
//! Whether others do is a matter of [`filtering`](super::filtering). Until that is known, a NAT is
//! assumed to drop their datagrams, as most do.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use spinglass_core::table::{FORWARDERS, ZonePath};
use spinglass_core::{Instant, Node as CoreNode, internal};

use super::filtering::{Filtering, Verdict};
use super::message::{Message, Outgoing, Size};
use super::peer::Validated;
use super::peers::{KEEPALIVE, Peers};
use super::{Cx, Own};
use crate::env;
use crate::net::interfaces::is_local;
use crate::net::routes::canonical;

/// The number of dial-backs that must get lost, each between two responses.
pub(super) const DIAL_BACKS: u32 = 5;
/// How long the result of a test holds, and the finding that a peer needs a forwarder.
pub(super) const RESULT_TTL: Duration = Duration::from_secs(600);
const CANDIDATES_MAX: usize = 16;

/// The origin of a member's advertised address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Addressing {
    Automatic,
    /// The user has given it.
    Given,
    /// It is a relay's, or one that was tested for a member with a relay.
    RelayOrDirect,
    /// All traffic goes through a relay.
    Relay,
}

#[derive(Debug, Clone, Copy)]
enum Stage {
    Running { nonce: u64, sent: u32 },
    Over { at: Instant },
}

#[derive(Debug)]
struct Test {
    stage: Stage,
    /// The last result; `None` if the member has not responded.
    is_blocked: Option<bool>,
}

#[derive(Debug, Default)]
pub(super) struct Reach {
    /// The members that could forward, in the order that a whole region prefers. So members behind
    /// one NAT learn their addresses from one host, towards which their ports differ.
    pub(super) candidates: Vec<SocketAddr>,
    tests: BTreeMap<SocketAddr, Test>,
    pub(super) filtering: Filtering,
}

/// The address and the forwarders that this member should publish.
#[derive(Debug, Default)]
pub(super) struct Finding {
    pub(super) address: Option<SocketAddr>,
    /// The forwarders' advertised addresses; `None` if it needs none.
    pub(super) forwarders: Option<Vec<SocketAddr>>,
}

impl Reach {
    /// Orders the candidates: those outside the region first, and there the seeds, which a firewall
    /// is most likely to admit.
    pub(super) fn rank(&mut self, node: &CoreNode, peers: &Peers, cx: &Cx<'_>) {
        let (hubs, region) = (internal::hubs(node), node.table().region());
        let seed = |address: SocketAddr| {
            let known = peers.get(address).and_then(|peer| peer.best(address));
            let is_near =
                hubs.contains(&(address, false)) || known.is_some_and(|it| it.region == *region);
            let is_edge = cx.edges.contains_key(&known.map_or(address, |it| it.name));
            (if is_edge { 4 } else { 2 * u8::from(is_near) }, address)
        };
        let seeds = node.seeds().into_iter().map(canonical).map(seed);
        let hubs = hubs.iter().map(|(address, is_far)| (if *is_far { 1 } else { 3 }, *address));
        let key = |(class, address): (u8, SocketAddr)| {
            (class, crc32fast::hash(format!("{address}{region}").as_bytes()), address)
        };
        // A member behind the same NAT can neither test it nor forward past it.
        let is_beside = |it: SocketAddr| cx.is_translated() && it.ip() == cx.own.advertised.ip();
        let all = seeds.chain(hubs).filter(|(_, it)| cx.is_other(*it) && !is_beside(*it));
        let mut all: Vec<_> = all.map(key).collect();
        all.sort_unstable();
        self.candidates.clear();
        for (_, _, address) in all {
            if self.candidates.len() < CANDIDATES_MAX && !self.candidates.contains(&address) {
                self.candidates.push(address);
            }
        }
    }

    /// Repeats the tests, since they were of another address.
    pub(super) fn restart(&mut self) {
        for test in self.tests.values_mut() {
            test.stage = Stage::new();
        }
        self.filtering = Filtering::default();
    }

    /// Tests with the first candidates that respond, and keeps the paths to them open if needed.
    pub(super) fn step(
        &mut self,
        peers: &mut Peers,
        node: &CoreNode,
        cx: &Cx<'_>,
        out: &mut Vec<Outgoing>,
    ) -> Finding {
        let is_blocked = self.tests.values().any(|test| test.is_blocked == Some(true));
        let is_learned = cx.own.addressing == Addressing::Automatic && cx.is_translated();
        let is_filtered = self.filtering.verdict().map_or(is_learned, |it| it == Verdict::Drops);
        let is_forwarded = peers.forwarded_at.is_some_and(|at| cx.now.since(at) < RESULT_TTL);
        let is_edge = is_blocked || is_filtered || is_forwarded;
        let keeps_paths = is_edge || is_learned;
        let (mut tests, mut chosen, mut pending) = (BTreeMap::new(), Vec::<Validated>::new(), 0);
        let mut working = 0;
        for address in self.candidates.iter().copied() {
            if working == FORWARDERS {
                break;
            }
            let new = || Test { stage: Stage::new(), is_blocked: None };
            let test = tests
                .entry(address)
                .or_insert_with(|| self.tests.remove(&address).unwrap_or_else(new));
            if matches!(test.stage, Stage::Over { at } if cx.now.since(at) >= RESULT_TTL) {
                test.stage = Stage::new();
            }
            let is_running = matches!(test.stage, Stage::Running { .. });
            if !is_running && !keeps_paths {
                working += usize::from(test.is_blocked.is_some());
                continue;
            }
            peers.refresh(
                address,
                if is_running { Duration::ZERO } else { KEEPALIVE },
                keeps_paths,
                cx,
            );
            let Some(peer) = peers.get(address) else { continue };
            match peer.best(address) {
                _ if peer.is_unreachable(address, cx) => {
                    if peer.search.is_none() || !keeps_paths {
                        test.stage = Stage::Over { at: cx.now };
                        test.is_blocked.take_if(|is_blocked| !*is_blocked);
                    }
                    continue;
                }
                Some(best) if chosen.iter().any(|it| it.member == best.member) => continue,
                Some(best) => chosen.push(best.clone()),
                None => pending += 1,
            }
            working += 1;
        }
        self.tests = tests;
        if !is_blocked && self.tests.values().any(|test| test.is_blocked == Some(false)) {
            out.extend(self.filtering.step(node, cx));
        }
        let may_move = cx.own.addressing == Addressing::Automatic && (is_blocked || is_learned);
        Finding {
            address: seen_by(&chosen, cx.region, cx.own).filter(|_| may_move && pending == 0),
            forwarders: is_edge.then(|| chosen.iter().map(|it| it.name).collect()),
        }
    }

    /// Asks a candidate that has just responded to dial back, or concludes that it cannot.
    pub(super) fn on_response(
        &mut self,
        asked: SocketAddr,
        peers: &Peers,
        now: Instant,
    ) -> Option<Outgoing> {
        let (test, best) = (self.tests.get_mut(&asked)?, peers.get(asked)?.best(asked)?);
        let hop =
            best.path.hop().filter(|_| best.observed.is_some() && best.confirmed == Some(now))?;
        if test.is_blocked.is_none() && matches!(test.stage, Stage::Over { .. }) {
            test.stage = Stage::new();
        }
        let Stage::Running { nonce, sent } = &mut test.stage else { return None };
        if *sent == DIAL_BACKS {
            *test = Test { stage: Stage::Over { at: now }, is_blocked: Some(true) };
            return None;
        }
        *sent += 1;
        Some(Outgoing::Over(hop, asked, Message::DialBack { nonce: *nonce }, Size::Padded))
    }

    pub(super) fn on_knock(&mut self, expected: u64, now: Instant) {
        for test in self.tests.values_mut() {
            if matches!(test.stage, Stage::Running { nonce, .. } if nonce == expected) {
                *test = Test { stage: Stage::Over { at: now }, is_blocked: Some(false) };
            }
        }
    }
}

impl Stage {
    fn new() -> Self {
        Self::Running { nonce: env::random(), sent: 0 }
    }
}

/// The address to advertise: the NAT's, unless another region sees this member without one.
fn seen_by(forwarders: &[Validated], region: &ZonePath, own: Own) -> Option<SocketAddr> {
    let seen = forwarders.iter().filter_map(|it| Some((it.observed?.0, it.region != *region)));
    let (local, translated): (Vec<_>, Vec<_>) = seen
        .partition(|(it, _)| Some(*it) == own.local || *it != own.advertised && is_local(it.ip()));
    match local.iter().any(|(_, is_far)| *is_far) {
        true => own.local,
        false => translated.first().map(|(address, _)| *address),
    }
}
