//! The search for paths under a hostile member's messages.

use super::*;
use crate::net::traffic::Ledger;
use crate::runtime::probing::{Own, STEP};
use spinglass_core::Datagram;

const PEER: MemberId = MemberId([1; 16]);

fn at(text: &str) -> SocketAddr {
    format!("{text}:7710").parse().unwrap()
}

/// A member at `10.0.0.1`, behind a NAT at `192.0.2.1`.
struct Fixture {
    peers: Peers,
    traffic: Ledger,
    now: Instant,
    out: Vec<Outgoing>,
}

impl Fixture {
    fn new() -> Self {
        Self {
            peers: Peers::new(),
            traffic: Ledger::default(),
            now: Instant::START,
            out: Vec::new(),
        }
    }

    fn with<T>(&mut self, act: impl FnOnce(&mut Peers, &Cx<'_>, &mut Vec<Outgoing>) -> T) -> T {
        let (advertised, local) = (at("192.0.2.1"), Some(at("10.0.0.1")));
        let cx = Cx {
            now: self.now,
            own: Own { advertised, local, by_relay: false, addressing: Addressing::Automatic },
            region: &ZonePath::root(),
            interval: STEP,
            challenge_bytes: CHALLENGE_BYTES,
            secret: [0; 32],
            traffic: &self.traffic,
            edges: &BTreeMap::new(),
            forwarders: &[],
        };
        act(&mut self.peers, &cx, &mut self.out)
    }

    fn run(&mut self, steps: u32) {
        for _ in 0..steps {
            self.with(|peers, cx, out| {
                peers.watch(|_| true, cx);
                peers.tidy(|_| None, cx);
                peers.run_rounds(cx, out);
            });
            self.now = self.now + STEP;
            self.traffic.turn(self.now);
        }
    }

    /// The nonces of the challenges that were sent to an address.
    fn challenges(&self, to: SocketAddr) -> Vec<u64> {
        let nonce = |outgoing: &Outgoing| match outgoing {
            Outgoing::Over(hop, _, Message::Challenge { nonce, .. }, _) if hop.to == to => {
                Some(*nonce)
            }
            _ => None,
        };
        self.out.iter().filter_map(nonce).collect()
    }

    /// Has the member that advertises `name` respond.
    fn respond(&mut self, name: SocketAddr, nonce: u64, local: SocketAddr, path: Path) {
        let report = Report { path, observed: at("192.0.2.1"), token: 1, counter: None };
        self.with(|peers, cx, out| {
            peers.on_response(&from(name, local, 0), nonce, local, report, cx, out)
        });
    }

    fn routes(&mut self) -> Routes {
        let mut routes = Routes::default();
        self.with(|peers, cx, _| peers.update(&mut routes, true, cx));
        routes
    }

    fn hops(&mut self, name: SocketAddr) -> Vec<SocketAddr> {
        self.routes()
            .hops(name)
            .map_or_else(|| vec![name], |it| it.iter().map(|hop| hop.to).collect())
    }

    /// Has `name` hint at several addresses, of which only `10.0.0.2` is challenged. Returns that
    /// nonce.
    fn hint(&mut self, name: SocketAddr) -> u64 {
        let hints = ["10.0.0.1", "127.0.0.1", "203.0.113.1", "[fd00::1]", "10.0.0.2"].map(at);
        for local in hints {
            self.with(|peers, cx, _| peers.on_hint(&from(name, name, 10_000), local, cx));
        }
        self.run(1);
        let challenged = hints.map(|local| !self.challenges(local).is_empty());
        assert_eq!(challenged, [false, false, false, false, true], "{:?}", self.out);
        self.challenges(at("10.0.0.2"))[0]
    }
}

/// The address of a member behind the same NAT.
fn neighbour() -> SocketAddr {
    SocketAddr::new(at("192.0.2.1").ip(), 9)
}

fn from(name: SocketAddr, source: SocketAddr, bytes: usize) -> Origin {
    Origin { member: PEER, name, region: ZonePath::root(), source, bytes }
}

#[test]
fn a_lan_route_is_added_only_after_a_reply_with_the_probes_nonce_and_address() {
    let (mut it, name, local) = (Fixture::new(), neighbour(), at("10.0.0.2"));
    let nonce = it.hint(name);
    it.respond(name, nonce.wrapping_add(1), local, Path::Local(local));
    it.respond(name, nonce, at("10.0.0.3"), Path::Local(at("10.0.0.3")));
    assert_eq!(it.hops(name), [name]);
    it.respond(name, nonce, local, Path::Local(local));
    it.respond(at("192.0.2.3"), nonce, local, Path::Local(local));
    assert_eq!(it.hops(name), [local]);
    assert_eq!(it.hops(at("192.0.2.3")), [at("192.0.2.3")], "a replay");
}

#[test]
fn a_peer_claiming_a_live_members_address_cannot_divert_its_traffic() {
    let (mut it, victim, local) = (Fixture::new(), neighbour(), at("10.0.0.2"));
    let nonce = it.hint(victim);
    it.respond(victim, nonce, local, Path::Local(local));
    it.now = it.now + SETTLING_TIME * 2;
    it.traffic.turn(it.now);
    it.traffic.sent(victim, 1, 1);
    assert_eq!(it.hops(victim), [local]);
    let routes = it.routes();
    it.traffic.received(&[Datagram { from: victim, bytes: &mut [0] }], &routes);
    assert_eq!(it.hops(victim), [local, victim]);
}

#[test]
fn a_flood_of_address_hints_causes_a_bounded_number_of_connectivity_checks() {
    let mut it = Fixture::new();
    for port in 1..10_000 {
        let (origin, local) = (from(neighbour(), neighbour(), 300), ([10, 0, 0, 3], port).into());
        it.with(|peers, cx, _| peers.on_hint(&origin, local, cx));
    }
    it.run(400);
    assert!(it.out.len() <= ROUND_BURST as usize);
    it.now = it.now + PEER_TTL;
    it.run(1);
    assert!(it.peers.peers.is_empty());
}

#[test]
fn a_member_cannot_direct_traffic_at_a_third_party() {
    let (mut it, name, third) = (Fixture::new(), at("192.0.2.2"), at("203.0.113.9"));
    it.with(|peers, cx, _| peers.on_source(&from(name, third, 10_000), None, cx));
    it.run(20);
    assert!(!it.challenges(third).is_empty());
    // The member knows only the nonce that went to its true address.
    let nonce = it.challenges(name)[0];
    it.respond(name, nonce, name, Path::At(third));
    assert_eq!(it.hops(name), [name]);
    let nonce = it.challenges(third)[0];
    it.respond(name, nonce, name, Path::At(third));
    assert_eq!(it.hops(name), [third], "it can once it receives there");
}

#[test]
fn an_unvalidated_address_gets_no_more_bytes_than_came_from_it() {
    for (datagrams, bytes) in [(1, 100), (9, 100), (3, 1200), (100, 60)] {
        let (mut it, name, third) = (Fixture::new(), at("192.0.2.2"), at("203.0.113.9"));
        for _ in 0..datagrams {
            it.with(|peers, cx, _| peers.on_source(&from(name, third, bytes), None, cx));
            it.traffic.sent(name, 1, 1);
            it.run(2);
        }
        it.run(400);
        assert!(it.challenges(third).len() * CHALLENGE_BYTES <= datagrams * bytes);
        assert_eq!(it.challenges(third).is_empty(), datagrams * bytes < CHALLENGE_BYTES);
    }
}

#[test]
fn a_challenge_from_a_forged_source_draws_one_response_of_at_most_its_size() {
    let (mut it, name, third) = (Fixture::new(), at("192.0.2.2"), at("203.0.113.9"));
    let terms = Terms { path: Path::At(at("192.0.2.1")), is_mutual: true };
    it.with(|peers, cx, out| {
        peers.on_challenge(&from(name, third, 300), 7, third, terms, cx, out);
    });
    it.run(400);
    it.out.retain(|it| matches!(it, Outgoing::Over(hop, ..) if hop.to == third));
    assert!(matches!(
        it.out[..],
        [Outgoing::Over(.., Message::Response { .. }, Size::AtMost(300))]
    ));
}

#[test]
fn a_path_that_answers_is_kept_when_copies_of_datagrams_arrive_by_another() {
    let (mut it, name, copier) = (Fixture::new(), at("192.0.2.2"), at("203.0.113.9"));
    it.traffic.sent(name, 1, 1);
    it.traffic.received(&[Datagram { from: name, bytes: &mut [0] }], &Routes::default());
    for step in 0..60 {
        it.with(|peers, cx, _| peers.on_source(&from(name, copier, 1200), None, cx));
        it.run(1);
        // The copier is faster, and passes challenges on.
        for to in [copier, name] {
            for nonce in it.challenges(to) {
                it.respond(name, nonce, name, Path::At(to));
            }
            assert_eq!(it.hops(name), [name], "at step {step}");
        }
        it.out.clear();
    }
}
