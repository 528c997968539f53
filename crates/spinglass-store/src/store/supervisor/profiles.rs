//! The supervisor's knowledge of the group's members, which decides who votes: their roles, their
//! machines, and whether an absent keeper is expected back.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use spinglass_core::MemberId;
use spinglass_order::placement::Profile;

use super::facts::{Facts, Member};
use super::timing::FRESH;
use crate::store::beacon::{Beacon, Peers, Traits};
use crate::store::options::machine_number;
use crate::store::placement::{self, Agent};
use spinglass_node::env::Instant;

/// How long an unreplaced voter with a disk keeps its vote after announcing a restart; servers get
/// `SERVER_RETURNS_WITHIN`. Without a limit, dead voters would lower fault tolerance for ever.
pub(in crate::store) const RESTART_WITHIN: Duration = Duration::from_secs(600);
pub(in crate::store) const SERVER_RETURNS_WITHIN: Duration = Duration::from_secs(3_600);

/// The roles, machines, addresses and announced shutdowns of the store's current members.
#[derive(Debug, Default)]
pub(super) struct Profiles {
    /// The voting properties that each store member last reported.
    sent: BTreeMap<MemberId, Traits>,
    addresses: BTreeMap<MemberId, SocketAddr>,
    /// The members that have announced their shutdown. They are tracked here because a member's
    /// status announcement is discarded once it is down.
    stopping: BTreeMap<MemberId, Stop>,
    /// Each member's voting properties, with its machine resolved. A member never seen is
    /// listed only if it votes, with presumed properties.
    agents: BTreeMap<MemberId, Traits>,
}

/// A store member's announcement that it is shutting down.
#[derive(Debug, Clone, Copy)]
struct Stop {
    announced_at: Instant,
    /// Whether the member is a voter that is only restarting, and is expected back with its log.
    is_restart: bool,
}

impl Profiles {
    pub(super) fn on_beacon(&mut self, from: MemberId, beacon: &Beacon, now: Instant) {
        if beacon.is_leaving && self.agents.contains_key(&from) {
            let stop = Stop { announced_at: now, is_restart: beacon.is_restarting };
            self.stopping.insert(from, stop);
        } else {
            self.stopping.remove(&from);
        }
    }

    pub(super) fn traits(&self, member: MemberId) -> Option<Traits> {
        self.agents.get(&member).copied()
    }

    /// The traits that a member has reported itself.
    pub(super) fn reported(&self, member: MemberId) -> Option<Traits> {
        self.sent.get(&member).copied()
    }

    pub(super) fn agents(&self) -> Vec<Agent> {
        self.agents.iter().map(|(id, traits)| (*id, *traits)).collect()
    }

    pub(super) fn address(&self, member: MemberId) -> Option<SocketAddr> {
        self.addresses.get(&member).copied()
    }

    pub(super) fn is_stopping(&self, member: MemberId) -> bool {
        self.stopping.contains_key(&member)
    }

    pub(super) fn is_restarting(&self, member: MemberId) -> bool {
        self.restart_announced_at(member).is_some()
    }

    fn restart_announced_at(&self, member: MemberId) -> Option<Instant> {
        self.stopping.get(&member).filter(|stop| stop.is_restart).map(|stop| stop.announced_at)
    }

    /// Fills in the machine id for an agent that reports none, by its IP address: members with the
    /// same address count as one machine.
    pub(super) fn with_machine(&self, member: MemberId, traits: Traits) -> Traits {
        if traits.machine != 0 {
            return traits;
        }
        let host = |member: &MemberId| self.addresses.get(member).copied().map(host);
        let machine = match host(&member) {
            None => machine_number(&member.0),
            Some(ip) => {
                let mut beside = self.sent.iter().filter(|(other, _)| host(other) == Some(ip));
                let named = beside.find(|(_, it)| it.machine != 0).map(|(_, it)| it.machine);
                named.unwrap_or_else(|| machine_number(ip.to_string().as_bytes()))
            }
        };
        Traits { machine, ..traits }
    }
}

impl Facts {
    /// The traits assumed for an agent that has reported none yet.
    pub(super) fn presumed_traits(&self) -> Traits {
        let failure_domain = self.host.failure_domain;
        Traits { may_keep: true, is_durable: true, failure_domain, ..Traits::default() }
    }
}

impl Member {
    pub(super) fn update_profiles(
        &mut self,
        own: Agent,
        presumed: Traits,
        peers: &Peers,
        addresses: Vec<(MemberId, SocketAddr)>,
        now: Instant,
    ) {
        let (view, observed, profiles) = (&self.status.view, &self.observed, &mut self.profiles);
        profiles.sent.retain(|id, _| view.members.contains(id));
        profiles.addresses.retain(|id, _| view.members.contains(id));
        profiles.addresses.extend(addresses);
        // A member that is seen well after its announcement is back, even if its beacon was lost.
        profiles.stopping.retain(|id, stop| {
            let seen_at = observed.last_seen_at.get(id);
            view.members.contains(id)
                && seen_at.is_none_or(|at| at.since(stop.announced_at) <= FRESH)
        });
        for id in &view.members {
            let tagged = observed.senders.get(id).copied();
            // Followers receive each other's beacons, but few of their control messages.
            let traits = match observed.last_seen_at.get(id) {
                Some(at) if now.since(*at) < FRESH => tagged.or(Some(presumed)),
                _ => peers.get(*id).map(|beacon| beacon.traits).or(tagged),
            };
            profiles.sent.extend(traits.map(|traits| (*id, traits)));
        }
        profiles.sent.extend([own]);
        // A keeper that was never seen is taken to be like the leader, on a machine of its own.
        let leader = profiles.sent.get(&self.status.sequencer).copied().unwrap_or_default();
        let like_leader = |id: &MemberId| Traits {
            machine: if leader.machine == 0 { 0 } else { machine_number(&id.0) },
            is_server: leader.is_server,
            is_transient: leader.is_transient,
            is_durable: !leader.is_transient,
            ..presumed
        };
        let keepers = view.keepers.iter().map(|id| (*id, like_leader(id)));
        let all = keepers.chain(profiles.sent.iter().map(|(id, traits)| (*id, *traits)));
        profiles.agents = all.map(|(id, traits)| (id, profiles.with_machine(id, traits))).collect();
    }

    /// The profiles by which the group chooses its keepers.
    pub(super) fn placement(&self, now: Instant) -> Vec<(MemberId, Profile)> {
        // Only the leader receives messages from all members.
        let leads_since = self.leadership.as_ref().and_then(|it| it.since).or(Some(now));
        let profile = |(id, traits): (&MemberId, &Traits)| {
            let seen_at = self.observed.last_seen_at.get(id).copied().max(leads_since);
            let (absent_since, limit) = match traits.is_server {
                true => (seen_at, SERVER_RETURNS_WITHIN),
                false => (self.profiles.restart_announced_at(*id), RESTART_WITHIN),
            };
            let is_expected = absent_since.is_some_and(|since| now.since(since) < limit);
            let mut profile = placement::profile(traits);
            // In a legacy store, only a view without its agent frees a lock.
            profile.keeps_vote = is_expected && traits.is_durable && self.identity.is_some();
            (*id, profile)
        };
        self.profiles.agents.iter().map(profile).collect()
    }
}

/// Returns the IP address by which a member's machine is identified.
pub(super) fn host(address: SocketAddr) -> IpAddr {
    let ip = address.ip().to_canonical();
    if ip.is_loopback() { IpAddr::from([127, 0, 0, 1]) } else { ip }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn agents_that_report_no_machine_are_grouped_into_machines_by_ip_address() {
        let mut profiles = Profiles::default();
        let addresses = ["10.0.0.1:1", "10.0.0.1:2", "10.0.0.2:1", "10.0.0.2:2", "10.0.0.3:1"];
        let ids = [0, 1, 2, 3, 4].map(|byte| MemberId([byte; 16]));
        profiles.addresses.extend(ids.into_iter().zip(addresses.map(|it| it.parse().unwrap())));
        profiles.sent.insert(ids[0], Traits { machine: 7, ..Traits::default() });
        let machine = |at: usize| profiles.with_machine(ids[at], Traits::default()).machine;
        assert_eq!((machine(1), machine(2)), (7, machine(3)));
        assert!(![7, machine(2)].contains(&machine(4)));
    }
}
