//! Forwards sealed datagrams between members that have no path to each other.
//!
//! Invariants: a datagram is forwarded once, only from an address that presents its token, and only
//! on a validated path. A token goes only to the address that it is for, in answer to a member.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use spinglass_core::crypto::Domain;
use spinglass_core::internal::Envelope;
use spinglass_core::wire::Put as _;
use spinglass_core::{Datagram, Instant};

use super::Budget;
use crate::alarms::{Alarm, Alarms};
use crate::env;
use crate::net::routes::{Hop, Routes, canonical};
use crate::net::traffic::Ledger;

const KIND: &str = "forwarding";
/// The limits for one sender and for all: about 8 and 32 MB/s, an eighth of that at once.
const SENDER_LIMIT: Budget = Budget::new(1 << 20, Duration::from_nanos(125));
const TOTAL_LIMIT: Budget = Budget::new(4 << 20, Duration::from_nanos(31));
/// How long the alarm stays raised after a datagram was over a limit.
const ALARM_TIME: Duration = Duration::from_secs(30);
/// The maximum number of addresses that wait for a path to be validated.
const WANTED_MAX: usize = 64;

/// Datagrams of one size for one member, in their envelopes.
#[derive(Debug)]
pub(super) struct Run {
    pub(super) hop: Hop,
    pub(super) segment_bytes: usize,
    pub(super) segments: Vec<u8>,
}

#[derive(Debug)]
pub(super) struct Forwarding {
    secret: [u8; 32],
    /// The datagrams to forward in the present turn.
    pub(super) runs: Vec<Run>,
    /// Addresses that envelopes came from or were for, and to which no path is validated.
    pub(super) wanted: BTreeSet<SocketAddr>,
    senders: BTreeMap<SocketAddr, Budget>,
    total: Budget,
    limited_at: Option<Instant>,
}

impl Forwarding {
    pub(super) fn new() -> Self {
        Self {
            secret: env::crypto::random_bytes(),
            runs: Vec::new(),
            wanted: BTreeSet::new(),
            senders: BTreeMap::new(),
            total: TOTAL_LIMIT,
            limited_at: None,
        }
    }

    pub(super) const fn secret(&self) -> [u8; 32] {
        self.secret
    }

    /// Takes the datagrams to forward out of a batch, and unwraps those that were forwarded here.
    /// An envelope that is refused stays, and the core counts it.
    pub(super) fn open(
        &mut self,
        datagrams: &mut Vec<Datagram<'_>>,
        routes: &Routes,
        traffic: &mut Ledger,
        now: Instant,
    ) {
        datagrams.retain_mut(|datagram| {
            let Some((envelope, length)) = Envelope::parse(datagram.bytes) else { return true };
            let source = canonical(datagram.from);
            match envelope {
                Envelope::Request { token: shown, target }
                    if shown == token(&self.secret, source) =>
                {
                    let content = datagram.bytes.get(length..).unwrap_or_default();
                    self.forward(source, target, content, routes, traffic, now);
                    return false;
                }
                Envelope::Delivery { sender } if routes.advertised(source).is_some() => {
                    let bytes = std::mem::take(&mut datagram.bytes).get_mut(length..);
                    *datagram = Datagram { from: sender, bytes: bytes.unwrap_or_default() };
                    traffic.received_forwarded(datagram, routes);
                }
                Envelope::Delivery { .. } => self.want(source),
                _ => (),
            }
            true
        });
    }

    fn forward(
        &mut self,
        source: SocketAddr,
        target: SocketAddr,
        content: &[u8],
        routes: &Routes,
        traffic: &mut Ledger,
        now: Instant,
    ) {
        let Some(hop) = routes.link(target) else { return self.want(target) };
        let (bytes, sender) =
            (content.len() as u32, self.senders.entry(source).or_insert(SENDER_LIMIT));
        if !sender.take_many(bytes, now) || !self.total.take_many(bytes, now) {
            self.limited_at = Some(now);
            return;
        }
        traffic.sent(target, content.len(), content.len());
        let mut datagram = Vec::new();
        Envelope::Delivery { sender: routes.advertised(source).unwrap_or(source) }
            .encode(&mut datagram);
        datagram.put(content);
        match self.runs.last_mut().filter(|it| (it.hop, it.segment_bytes) == (hop, datagram.len()))
        {
            Some(run) => run.segments.append(&mut datagram),
            None => self.runs.push(Run { hop, segment_bytes: datagram.len(), segments: datagram }),
        }
    }

    fn want(&mut self, address: SocketAddr) {
        if self.wanted.len() < WANTED_MAX {
            self.wanted.insert(address);
        }
    }

    pub(super) fn on_tick(&mut self, alarms: &Alarms, now: Instant) {
        self.senders.retain(|_, budget| budget.full_at > now);
        if self.limited_at.is_some_and(|at| now.since(at) < ALARM_TIME) {
            let says = "this member drops datagrams that it is asked to forward, since they exceed \
                        8 MB/s from one member or 32 MB/s in all";
            let advice = "open a direct path between the busy sites, by a forwarded port and \
                          --advertise, or send less between them";
            alarms.raise(Alarm::new(KIND, says, advice));
        } else {
            alarms.clear(KIND);
        }
    }
}

/// The token for envelopes from `source`. Like a SYN cookie, it needs no state.
pub(super) fn token(secret: &[u8; 32], source: SocketAddr) -> u64 {
    let mut input = secret.to_vec();
    input.put_address(source);
    let [a, b, c, d, e, f, g, h, ..] = spinglass_crypto::hash(Domain::Cookie, &input).0;
    u64::from_le_bytes([a, b, c, d, e, f, g, h])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::net::routes::{Path, Route};

    fn at(host: u8) -> SocketAddr {
        ([192, 0, 2, host], 7710).into()
    }

    /// Routes with a validated path to host 2 only.
    fn routes() -> Routes {
        let (mut routes, link) = (Routes::default(), Path::At(at(2)).hop());
        routes.by_name.insert(at(2), Route { link, ..Route::default() });
        routes.by_source.insert(at(2), at(2));
        routes
    }

    /// Receives an envelope with 1,000 bytes. Returns the source and size of what the core gets.
    fn receive(
        it: &mut Forwarding,
        from: SocketAddr,
        envelope: Envelope,
        now: Instant,
    ) -> Option<(SocketAddr, usize)> {
        let mut bytes = Vec::new();
        envelope.encode(&mut bytes);
        bytes.extend([1; 1000]);
        let mut datagrams = vec![Datagram { from, bytes: &mut bytes }];
        it.open(&mut datagrams, &routes(), &mut Ledger::default(), now);
        datagrams.first().map(|it| (it.from, it.bytes.len()))
    }

    fn sent(it: &mut Forwarding) -> Vec<(SocketAddr, usize)> {
        it.runs.drain(..).map(|run| (run.hop.to, run.segments.len())).collect()
    }

    #[test]
    fn a_datagram_is_forwarded_only_with_its_sources_token_and_on_a_validated_path() {
        let (mut it, now) = (Forwarding::new(), Instant::START);
        let token = token(&it.secret, at(1));
        for (from, target) in [(at(3), at(2)), (at(1), at(9))] {
            receive(&mut it, from, Envelope::Request { token, target }, now);
            assert_eq!(sent(&mut it), []);
        }
        assert_eq!(receive(&mut it, at(1), Envelope::Request { token, target: at(2) }, now), None);
        assert_eq!(sent(&mut it), [(at(2), 1008)], "less than came in");
    }

    #[test]
    fn a_forwarded_datagram_is_unwrapped_only_from_a_validated_address() {
        let (mut it, delivery) = (Forwarding::new(), Envelope::Delivery { sender: at(1) });
        assert_eq!(receive(&mut it, at(3), delivery, Instant::START), Some((at(3), 1008)));
        assert_eq!(receive(&mut it, at(2), delivery, Instant::START), Some((at(1), 1000)));
    }

    #[test]
    fn a_sender_over_the_limit_raises_an_alarm_and_leaves_room_for_others() {
        let (mut it, alarms) = (Forwarding::new(), Alarms::default());
        let send = |it: &mut Forwarding, host, count, now| {
            let request = Envelope::Request { token: token(&it.secret, at(host)), target: at(2) };
            for _ in 0..count {
                receive(it, at(host), request, now);
            }
            it.on_tick(&alarms, now);
            (sent(it).iter().map(|(_, bytes)| bytes / 1008).sum::<usize>(), alarms.is_raised(KIND))
        };
        assert_eq!(send(&mut it, 1, 10_000, Instant::START), (1049, true));
        assert_eq!(send(&mut it, 3, 100, Instant::START), (100, true));
        assert_eq!(send(&mut it, 1, 100, Instant::START + ALARM_TIME), (100, false));
    }
}
