//! The supervisor's knowledge of the group's members, which decides who votes: their roles, their
//! machines, and whether an absent keeper is expected back.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use spinglass_core::MemberId;

use super::{Member, Supervisor};
use crate::env::{self, Instant};
use crate::store::beacon::{Beacon, FRESH, Traits};
use crate::store::options::machine_number;
use crate::store::placement::{self, Agent};
use crate::store::replica::LeaseTerms;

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
    pub(super) fn on_beacon(&mut self, from: MemberId, beacon: &Beacon) {
        if beacon.is_leaving && self.agents.contains_key(&from) {
            let stop = Stop { announced_at: Instant::now(), is_restart: beacon.is_restarting };
            self.stopping.insert(from, stop);
        } else {
            self.stopping.remove(&from);
        }
    }

    pub(super) fn traits(&self, member: MemberId) -> Option<Traits> {
        self.agents.get(&member).copied()
    }

    pub(super) fn agents(&self) -> Vec<Agent> {
        self.agents.iter().map(|(id, traits)| (*id, *traits)).collect()
    }

    pub(super) fn address(&self, member: MemberId) -> Option<SocketAddr> {
        self.addresses.get(&member).copied()
    }

    /// Whether a member is known to run a version that reports its machine id and supports extended
    /// lock leases.
    pub(super) fn is_upgraded(&self, member: MemberId) -> bool {
        self.sent.get(&member).is_some_and(|traits| traits.machine != 0)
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

impl Supervisor {
    /// The voting properties assumed for an agent of the earlier release `13de4b8a`, which does not
    /// report any.
    pub(super) fn presumed_traits(&self) -> Traits {
        let failure_domain = self.fleet.failure_domain();
        Traits { may_keep: true, is_durable: true, failure_domain, ..Traits::default() }
    }

    /// Gives the consensus group the member profiles by which it chooses voters, and reads how far
    /// each voter has confirmed the log.
    pub(super) async fn place(&mut self) {
        let Some(mut member) = self.member.take() else { return };
        self.learn_traits(&mut member);
        self.learn_paths(&mut member).await;
        self.resolve_machines(&mut member);
        let profile = |(id, traits): (&MemberId, &Traits)| {
            let mut profile = placement::profile(traits);
            profile.keeps_vote = keeps_vote(&member, *id, traits);
            (*id, profile)
        };
        let profiles = member.profiles.agents.iter().map(profile).collect();
        member.progress = member.replica.group().place(profiles).await;
        self.member = Some(member);
    }

    fn learn_traits(&self, member: &mut Member) {
        let (members, observed) = (&member.status.view.members, member.gate.observed());
        let Profiles { sent, stopping, addresses, .. } = &mut member.profiles;
        sent.retain(|id, _| members.contains(id));
        addresses.retain(|id, _| members.contains(id));
        // A member that is seen well after its announcement is back, even if its beacon was lost.
        let is_back = |id: &MemberId, since: Instant| {
            observed.last_seen_at.get(id).is_some_and(|at| at.since(since) > FRESH)
        };
        stopping.retain(|id, stop| members.contains(id) && !is_back(id, stop.announced_at));
        for id in members {
            let is_recently_seen = env::is_within(observed.last_seen_at.get(id).copied(), FRESH);
            let tagged = observed.senders.get(id).copied();
            let announced = self.peers.get(*id).map(|beacon| beacon.traits);
            // Followers receive each other's beacons, but few of their control messages.
            let traits = match is_recently_seen {
                true => tagged.or_else(|| Some(self.presumed_traits())),
                false => announced.or(tagged),
            };
            sent.extend(traits.map(|traits| (*id, traits)));
        }
        sent.insert(self.own, observed.own);
    }

    /// Looks up the members' addresses and the voters' round-trip times, and updates the inputs
    /// that determine lease lengths.
    async fn learn_paths(&self, member: &mut Member) {
        let view = &member.status.view;
        let (members, keepers) = (view.members.clone(), view.keepers.clone());
        let look_up = move |node: &spinglass_core::Node| {
            let addresses = members.into_iter().filter_map(|id| Some((id, node.address_of(id)?)));
            let round_trips = keepers.into_iter().filter_map(|id| Some(node.rtt(id)?.smoothed()));
            (addresses.collect::<Vec<_>>(), round_trips.max().unwrap_or_default())
        };
        let (addresses, round_trip) = self.node.shared().inspect(look_up).await.unwrap_or_default();
        member.profiles.addresses.extend(addresses);
        let upgraded = view.members.iter().filter(|id| member.profiles.is_upgraded(**id));
        let terms = LeaseTerms { round_trip, extending: upgraded.copied().collect() };
        member.replica.lease_terms.send_replace(terms);
    }

    fn resolve_machines(&self, member: &mut Member) {
        let (profiles, status) = (&member.profiles, &member.status);
        // A keeper that was never seen is taken to be like the leader, on a machine of its own.
        let leader = profiles.sent.get(&status.sequencer).copied().unwrap_or_default();
        let presumed = |id: &MemberId| Traits {
            machine: if leader.machine == 0 { 0 } else { machine_number(&id.0) },
            is_server: leader.is_server,
            is_transient: leader.is_transient,
            is_durable: !leader.is_transient,
            ..self.presumed_traits()
        };
        let keepers = status.view.keepers.iter().map(|id| (*id, presumed(id)));
        let all = keepers.chain(profiles.sent.iter().map(|(id, traits)| (*id, *traits)));
        let agents = all.map(|(id, traits)| (id, profiles.with_machine(id, traits))).collect();
        member.profiles.agents = agents;
    }
}

/// Returns the IP address by which a member's machine is identified.
pub(super) fn host(address: SocketAddr) -> IpAddr {
    let ip = address.ip().to_canonical();
    if ip.is_loopback() { IpAddr::from([127, 0, 0, 1]) } else { ip }
}

/// Whether a store member that goes down is expected to restart with its log intact.
fn keeps_vote(member: &Member, id: MemberId, traits: &Traits) -> bool {
    // Only the leader receives messages from all members.
    let leads_since = member.leadership.as_ref().map_or_else(Instant::now, |it| it.since);
    let last_seen_at = member.gate.observed().last_seen_at.get(&id).copied();
    let is_expected = match traits.is_server {
        true => env::is_within(last_seen_at.max(Some(leads_since)), SERVER_RETURNS_WITHIN),
        false => env::is_within(member.profiles.restart_announced_at(id), RESTART_WITHIN),
    };
    // In a legacy store, only a view without its agent frees a lock.
    is_expected && traits.is_durable && member.identity.is_some()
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
