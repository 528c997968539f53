//! Lets a new worker wait until the members of its region know it.
//!
//! Its member's row spreads by gossip. A probe asks one member to answer once it has the entry.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use spinglass_core::{Instant, MemberId};

use super::directory::{Directory, Entry};
use super::endpoint::{Cx, Remote};
use super::wire::{Kind, Packet};

/// The maximum number of unanswered probes that ask peers whether they know a new worker, so that
/// many new workers do not flood a slow link.
const OPEN_MAX: usize = 8;
/// A probe that asks whether a peer knows a new worker is repeated after this time plus two round
/// trips.
const PROBE_TIMEOUT: Duration = Duration::from_millis(250);
/// The number of unanswered worker announcement probes after which a peer is assumed to be dead.
const PROBES_MAX: u32 = 4;
/// The maximum time that a new worker waits for its region to learn of it. Gossip has spread its
/// advertisement by then, even in a large region.
const WAIT_MAX: Duration = Duration::from_secs(5);
const ASKED_MAX: usize = 4096;

#[derive(Debug)]
struct Round {
    unasked: Vec<Remote>,
    /// The members yet to confirm that they know a new worker, each with its address, its count of
    /// unanswered probes, and the time of the next probe.
    open: BTreeMap<MemberId, (SocketAddr, u32, Instant)>,
    until: Instant,
}

#[derive(Debug, Default)]
pub(super) struct Announcements {
    rounds: BTreeMap<Entry, Round>,
    /// This member's worker advertisements for which it has already started probing whether peers
    /// know them.
    begun: BTreeSet<Entry>,
    /// Incoming probes to answer once the prober's worker advertisement arrives by gossip, each
    /// with a reply address and expiry time.
    asked: BTreeMap<(MemberId, Entry), (SocketAddr, Instant)>,
}

fn packet(kind: Kind, entry: Entry) -> Packet {
    let (connection, token) = entry.to_words();
    Packet { kind, connection, token, ..Packet::default() }
}

impl Announcements {
    pub(super) fn begin(&mut self, entry: Entry, members: Vec<Remote>, now: Instant) {
        if self.begun.insert(entry) && !members.is_empty() {
            let round = Round { unasked: members, open: BTreeMap::new(), until: now + WAIT_MAX };
            self.rounds.insert(entry, round);
        }
    }

    pub(super) fn is_running(&self, entry: Entry) -> bool {
        self.rounds.contains_key(&entry)
    }

    /// Drops the probing state of workers that this member no longer advertises, keeping only that
    /// for `entries`.
    pub(super) fn retain(&mut self, entries: &BTreeSet<Entry>) {
        self.begun.retain(|entry| entries.contains(entry));
        self.rounds.retain(|entry, _| entries.contains(entry));
    }

    pub(super) fn receive(&mut self, from: Remote, received: &Packet, cx: &mut Cx<'_>) {
        let entry = Entry::from_words(received.connection, received.token);
        match (received.kind, self.rounds.get_mut(&entry)) {
            (Kind::Probe, _) if self.asked.len() < ASKED_MAX => {
                let earlier = self.asked.insert((from.0, entry), (from.1, cx.now + WAIT_MAX));
                cx.out.extend(earlier.map(|_| (from, packet(Kind::Unknown, entry))));
            }
            (Kind::Known, Some(round)) => _ = round.open.remove(&from.0),
            (Kind::Unknown, Some(round)) => _ = round.open.entry(from.0).and_modify(|it| it.1 = 0),
            _ => (),
        }
    }

    pub(super) fn poll(&mut self, directory: &Directory, cx: &mut Cx<'_>) -> Option<Instant> {
        let now = cx.now;
        self.asked.retain(|&(member, entry), &mut (address, until)| {
            let is_known = directory.has(member, entry);
            if is_known {
                cx.out.push(((member, address), packet(Kind::Known, entry)));
            }
            !is_known && now < until
        });
        self.rounds.retain(|entry, Round { unasked, open, until }| {
            open.retain(|_, (_, probes, due)| *probes < PROBES_MAX || now < *due);
            while open.len() < OPEN_MAX
                && let Some((member, address)) = unasked.pop()
            {
                open.insert(member, (address, 0, now));
            }
            for (member, (address, probes, due)) in open.iter_mut().filter(|(_, it)| it.2 <= now) {
                let round_trip = (cx.rtt)(*member).map(|it| it.smoothed()).unwrap_or_default();
                (*probes, *due) = (*probes + 1, now + PROBE_TIMEOUT + round_trip * 2);
                cx.out.push(((*member, *address), packet(Kind::Probe, *entry)));
            }
            !open.is_empty() && now < *until
        });
        self.rounds.values().flat_map(|round| round.open.values()).map(|it| it.2).min()
    }
}
