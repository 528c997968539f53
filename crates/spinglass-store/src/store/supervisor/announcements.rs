//! When an agent sends beacons. An unused store costs none but those at an agent's start.

use std::time::Duration;

use spinglass_core::internal::as_heartbeat;
use spinglass_core::{Draft, MemberId};

use super::Supervisor;
use super::facts::{Facts, Log, Phase};
use super::links::polls_per_check;
use super::timing::{BEAT, FRESH, POLL, REPORT, SILENCE, TICK};
use crate::store::beacon::{Beacon, Query, Stage};
use crate::store::identity::StoreId;
use crate::store::{gate, monitor};
use spinglass_node::env::{self, Instant};

/// The least time between two beacons of an agent.
const GAP: Duration = TICK.saturating_mul(2);
/// The interval at which a poll is repeated at first.
const REPEAT: Duration = TICK.saturating_mul(3);
/// The average number of agents in a large fleet that answer a poll.
const SAMPLE: u64 = 64;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Due {
    #[default]
    No,
    Yes,
    /// Another agent awaits the beacon, and will soon act without it.
    Urgent,
}

#[derive(Debug, Default)]
pub(super) struct Announcer {
    last: Option<(Instant, Beacon)>,
    due: Due,
    /// When this agent's poll began, or will begin.
    poll_since: Option<Instant>,
    /// When another agent last polled. All agents receive the answers.
    asked_at: Option<Instant>,
    checked_links_at: Option<Instant>,
    link_polls: u32,
}

impl Facts {
    /// Programs with the client role are short-lived, so they send a beacon only when they or the
    /// store need it.
    const fn is_bystander(&self) -> bool {
        !self.options.is_agent && self.host.is_client
    }

    /// A leader's poll for keepers repeats until the vacancy is filled, and all agents receive each
    /// answer. So an agent that cannot volunteer stays silent.
    fn is_needless_poll(&self, beacon: &Beacon) -> bool {
        let is_recruiting = beacon.stage == Stage::Serving && beacon.store == self.known;
        let Some(leader) = beacon.leader.as_ref().filter(|_| is_recruiting) else { return false };
        let is_in_view = self.inside().is_some_and(|it| it.status.view.number == leader.view);
        is_in_view && self.is_serving()
            || !self.host.may_keep
            || leader.prefers_others_to(&self.host)
    }

    /// Whether this agent should announce a store that has lost its leader. New agents ask
    /// only at their start, which an agent that is apart from them then misses.
    ///
    /// All such agents listen to each other and wait for different times, as in IGMP, so that about
    /// one of them speaks. `age` is that of this agent's last beacon.
    fn stands_in_for_leader(&self, age: Duration) -> bool {
        let is_lost = self.known.is_some_and(|store| store != StoreId::LEGACY)
            && !self.is_within(self.live_at.or(Some(self.started)), SILENCE);
        let interval = REPORT + TICK.mul_f64(self.fleet.size as f64 * self.census.jitter);
        is_lost && age >= interval && !self.beacons(interval).any(|it| it.1.store == self.known)
    }

    fn beacon(&self, query: Query) -> Beacon {
        let member = self.inside();
        let stage = match member {
            None => Stage::Outside,
            Some(_) if self.is_serving() && self.shutdown.is_none() => Stage::Serving,
            Some(member) if member.is_live() && self.phase != Phase::Ended => Stage::Live,
            Some(_) => Stage::Paused,
        };
        let absorbed = member.and_then(|it| it.identity.as_ref()).map(|it| &it.absorbed);
        let is_founded = self.is_founded();
        Beacon {
            query,
            store: self.known,
            stage,
            traits: self.traits(),
            is_candidate: self.is_candidate() || self.known.is_none() && self.member.is_some(),
            needs_founder: self.needs_founder(),
            addresses: self.fleet.own_addresses.iter().copied().filter(|_| !is_founded).collect(),
            missing_seeds: self.missing_seeds(),
            awaits_seeds: self.is_candidate() && !self.awaited_seeds().is_empty(),
            is_leaving: self.shutdown.is_some(),
            is_restarting: self.may_keep_vote(),
            run: member.map_or(0, |member| member.run),
            expires_writes: member.is_some(),
            // A member's revision shows it.
            recoveries: if member.is_none() { self.revision.recoveries() as u16 } else { 0 },
            absorbed: absorbed.into_iter().flatten().chain(&self.formers).copied().collect(),
            leader: self.leadership().filter(|_| stage >= Stage::Live).map(|it| it.report.clone()),
            ..Beacon::default()
        }
    }
}

impl Announcer {
    pub(super) fn is_pending(&self) -> bool {
        self.due != Due::No
    }

    pub(super) fn on_beacon(&mut self, facts: &Facts, beacon: &Beacon) {
        let is_sampled =
            || facts.host.is_server || env::random() % facts.fleet.size.max(1) as u64 <= SAMPLE;
        let is_ignored = facts.is_bystander() && !beacon.is_candidate && facts.known.is_none();
        let answers = match beacon.query {
            Query::None => return,
            Query::All if is_ignored || facts.is_needless_poll(beacon) => return,
            Query::Keepers => facts.keeper().is_some(),
            Query::All if facts.is_missed_by(beacon) => true,
            Query::All => facts.keeper().is_some() || facts.copy.is_some() || is_sampled(),
        };
        if answers {
            let is_urgent = beacon.is_leaving || beacon.is_candidate && facts.known.is_some();
            self.due = self.due.max(if is_urgent { Due::Urgent } else { Due::Yes });
        }
        self.asked_at = Some(facts.now);
    }

    fn query(&mut self, facts: &Facts, is_searching: bool) -> Query {
        let awaits_all = facts.is_candidate()
            || facts.recovery.is_some()
            || facts.shutdown.is_some()
            || matches!(facts.log, Log::Stale(_))
            || facts.is_probing() && !facts.is_bystander();
        let (query, may_wait) = match facts.leader_query() {
            _ if facts.fleet.size == 1 => (Query::None, false),
            _ if awaits_all => (Query::All, false),
            Some(query) => (query, false),
            None if is_searching => (Query::Keepers, facts.known.is_some()),
            None => (Query::None, false),
        };
        let begin = facts.now + if may_wait { facts.stagger() } else { Duration::ZERO };
        self.poll_since = self.poll_since.or(Some(begin)).filter(|_| query != Query::None);
        let is_covered = may_wait && facts.is_within(self.asked_at, REPEAT);
        if self.poll_since > Some(facts.now) || is_covered { Query::None } else { query }
    }

    /// Returns whether the beacon is to be sent now. A leader's periodic one may become a poll.
    fn is_due(&mut self, facts: &Facts, beacon: &mut Beacon) -> bool {
        let age = self.last.as_ref().map_or(Duration::MAX, |(at, _)| facts.now.since(*at));
        let last = self.last.as_ref().map(|(_, last)| last);
        let repeat = if facts.is_within(self.poll_since, FRESH) { REPEAT } else { BEAT };
        let mut is_due = beacon.query != Query::None && age >= repeat;
        if let Some(leader) = &beacon.leader {
            let news = |it: &Beacon| (it.leader.clone(), it.stage, it.store, it.absorbed.clone());
            is_due |= last.map(news) != Some(news(beacon)) || age >= REPORT;
            if age >= REPORT && leader.has_vacancy && facts.fleet.size > leader.live_members() {
                beacon.query = Query::All;
            }
        }
        is_due |= facts.stands_in_for_leader(age);
        // Clients must learn that their server has changed.
        let service = |it: &Beacon| (it.stage == Stage::Serving, it.run, it.is_leaving);
        is_due |=
            last.is_some_and(|it| it.stage != Stage::Outside && service(it) != service(beacon));
        self.due = match facts.fleet.size {
            1 => Due::No,
            _ => self.due.max(if is_due { Due::Yes } else { Due::No }),
        };
        let is_awaited = self.due == Due::Urgent
            || beacon.is_candidate
            || beacon.is_leaving
            || beacon.leader.is_some();
        // All agents receive a repeated beacon, so its interval grows with the fleet, as in RTCP.
        let agents = if is_awaited || last != Some(beacon) { 0 } else { facts.fleet.size.min(10) };
        self.is_pending() && age >= GAP.max(TICK * agents as u32)
    }
}

impl Supervisor {
    pub(super) fn announce(&mut self) {
        let (facts, announcer) = (&self.facts, &mut self.announcer);
        let route = self.route.borrow();
        let is_connected = facts.member.is_some() || route.is_serving;
        let is_searching = facts.is_wanted() && !is_connected && facts.fleet.size > 1;
        let mut beacon = facts.beacon(announcer.query(facts, is_searching));
        if announcer.is_due(facts, &mut beacon) {
            // A beacon that is lost is sent again when it is asked for.
            let mut sent = Beacon { revision: route.report.revision.0, ..beacon.clone() };
            let keepers = facts.inside().map_or(&[][..], |member| member.keepers());
            monitor::add_names(&mut sent, facts.own, keepers, &self.node.shared().member_names);
            drop(self.beacons.try_publish(sent.encode()));
            (announcer.last, announcer.due) = (Some((facts.now, beacon)), Due::No);
        }
        drop(route);
        self.send_control_messages();
    }

    fn send_control_messages(&mut self) {
        let facts = &self.facts;
        let Some(member) = facts.inside() else { return };
        let Some(identity) = &member.identity else { return };
        if !facts.is_within(self.announcer.checked_links_at, POLL - TICK) {
            self.announcer.checked_links_at = Some(facts.now);
            self.announcer.link_polls += 1;
            let is_due = |id: &&MemberId| {
                let polls = polls_per_check(&facts.host, member.profiles.traits(**id));
                **id != member.status.sequencer && self.announcer.link_polls.is_multiple_of(polls)
            };
            for id in facts.linked_keepers().iter().filter(is_due) {
                let message = gate::tag(Draft::default(), identity.id, facts.traits());
                drop(self.control.for_member(*id).for_all().try_publish(as_heartbeat(message)));
            }
        }
    }
}
