//! Gathers the facts from the node, the replica and the other agents' messages.

use spinglass_core::{DownReason, Node};

use super::Supervisor;
use super::facts::{Facts, Log, Phase};
use super::founding::Census;
use super::timing::TICK;
use crate::ordered::fleet::Fleet;
use crate::ordered::{self, Position};
use crate::store::beacon::{Beacon, Stage, Traits};
use crate::store::replica::LeaseTerms;
use crate::store::{StoreOptions, VotingRole};
use spinglass_node::delivery::event::Event;
use spinglass_node::env::{self, Instant};
use spinglass_node::handle::NodeHandle;

pub(super) fn first_facts(node: &NodeHandle, options: StoreOptions, is_durable: bool) -> Facts {
    let (shared, now) = (node.shared(), Instant::now());
    let host = Traits {
        is_durable,
        machine: options.machine_number().unwrap_or_default(),
        is_server: options.role == VotingRole::Server,
        is_client: options.role == VotingRole::Client,
        is_transient: !is_durable && !options.is_agent,
        ..Traits::default()
    };
    let agents = shared.remembered.saturating_sub(shared.seeds.incidental_count());
    let remembered = (shared.remembered, agents);
    let jitter = (env::random() % 1_000) as f64 / 1e3;
    Facts {
        now,
        started: now,
        own: shared.id(),
        options,
        host,
        fleet: Default::default(),
        grown_at: None,
        census: Census {
            has_seeds: shared.seeds.has_any(),
            has_agent_with_store: shared.has_agent_with_store,
            remembered,
            jitter,
            ..Census::default()
        },
        peers: Default::default(),
        is_used: false,
        wanted_at: None,
        has_slow_calls: false,
        known: None,
        revision: Position(0),
        live_at: None,
        health: Default::default(),
        log: Log::Absent,
        program_log: Default::default(),
        copy: None,
        formers: Vec::new(),
        phase: Phase::Outside,
        phase_since: now,
        member: None,
        readiness: Default::default(),
        shutdown: None,
        recovery: None,
    }
}

impl Supervisor {
    /// Returns `None` if the node has stopped.
    pub(super) async fn observe(&mut self) -> Option<()> {
        if !env::is_within(self.fleet_at, TICK) {
            self.observe_fleet().await?;
        }
        let (facts, shared) = (&mut self.facts, self.node.shared());
        facts.census.has_other_seeds = shared.seeds.has_others();
        facts.host.may_keep = !facts.host.is_client && ordered::may_keep(&self.group).is_ok();
        facts.host.is_stalled = shared.alarms.is_raised(ordered::DISK_ALARM);
        self.observe_replica().await;
        let facts = &mut self.facts;
        (facts.now, facts.is_used) = (Instant::now(), self.link.is_used());
        if self.link.is_wanted() {
            facts.wanted_at = Some(facts.now);
        }
        facts.has_slow_calls = self.link.slow_calls.are_recent();
        facts.advance();
        if let Some(running) = &self.running {
            let mut observed = running.replica.gate.observed();
            observed.is_inside = facts.member.as_ref().is_some_and(|it| it.is_in_view());
            observed.own = facts.traits();
        }
        Some(())
    }

    async fn observe_fleet(&mut self) -> Option<()> {
        let (facts, shared) = (&mut self.facts, self.node.shared());
        let fleet = Fleet::of(shared).await?;
        let is_apart = |it: &Fleet| it.is_cut_off || it.is_displaced;
        self.fleet_at = Some(Instant::now());
        if fleet.size > facts.fleet.size || is_apart(&facts.fleet) && !is_apart(&fleet) {
            facts.grown_at = self.fleet_at;
        }
        (facts.host.failure_domain, facts.fleet) = (fleet.failure_domain(), fleet);
        Some(())
    }

    /// Also gives the group the profiles by which it chooses keepers, and the replica the terms of
    /// its leases: both follow from what is observed here.
    async fn observe_replica(&mut self) {
        let (presumed, own) = (self.facts.presumed_traits(), (self.facts.own, self.facts.traits()));
        let (Some(running), Some(member)) = (&self.running, &mut self.facts.member) else { return };
        let (replica, status) = (&running.replica, running.replica.group().status());
        let (members, keepers) = (status.view.members.clone(), status.view.keepers.clone());
        let look_up = move |node: &Node| {
            let addresses = members.into_iter().filter_map(|id| Some((id, node.address_of(id)?)));
            let round_trips = keepers.into_iter().filter_map(|id| Some(node.rtt(id)?.smoothed()));
            (addresses.collect::<Vec<_>>(), round_trips.max().unwrap_or_default())
        };
        if member.view_since.is_none() || status.view.number != member.status.view.number {
            member.view_since = Some(Instant::now());
        }
        (member.status, member.has_ended) = (status, replica.group().has_ended());
        member.is_proposing = running.proposal.as_ref().is_some_and(|it| !it.is_finished());
        if member.is_in_view() {
            let highest = replica.read(|state| {
                (member.applied, member.writes) = (state.applied, state.writes());
                member.identity.clone_from(&state.identity);
                state.highest()
            });
            self.facts.revision = self.facts.revision.max(highest);
        }
        let (addresses, round_trip) = self.node.shared().inspect(look_up).await.unwrap_or_default();
        member.observed = running.replica.gate.observed().clone();
        let now = Instant::now();
        member.update_profiles(own, presumed, &self.facts.peers, addresses, now);
        let members = member.status.view.members.iter().copied();
        let extending = members.filter(|id| member.profiles.reported(*id).is_some()).collect();
        replica.lease_terms.send_replace(LeaseTerms { round_trip, extending });
        member.progress = replica.group().place(member.placement(now)).await;
    }

    pub(super) fn on_event(&mut self, event: Event) {
        let facts = &mut self.facts;
        facts.now = Instant::now();
        match event {
            Event::Message(message) => {
                let Some(beacon) = Beacon::read(&message) else { return };
                let names = &self.node.shared().member_names;
                self.link.monitor.on_beacon(message.stream.sender, &beacon, names);
                if beacon.store.is_some() && beacon.store == facts.known.or(beacon.store) {
                    let least = Position::after_recoveries(beacon.recoveries.into());
                    facts.revision = facts.revision.max(Position(beacon.revision)).max(least);
                    if beacon.stage >= Stage::Live {
                        facts.live_at = Some(facts.now);
                    }
                }
                self.announcer.on_beacon(facts, &beacon);
                if let Some(member) = &mut facts.member {
                    member.profiles.on_beacon(message.stream.sender, &beacon, facts.now);
                }
                facts.peers.note(message.stream.sender, beacon, facts.now);
                // A short-lived member may be gone before the next turn.
                facts.update_census();
            }
            Event::MemberUp(_) if facts.fleet.size == 1 => self.fleet_at = None,
            Event::MemberDown { id, reason, .. } => {
                if reason == DownReason::Left {
                    // It is not behind a partition.
                    facts.census.near.remove(&id);
                }
                facts.forget(id);
                self.router.forget(id);
            }
            _ => (),
        }
    }
}
