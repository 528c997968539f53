//! When an agent sends beacons. An unused store costs none but those at an agent's start.

use std::time::Duration;

use spinglass_core::MemberId;

use super::Supervisor;
use crate::env::{self, Instant};
use crate::ordered::Position;
use crate::store::beacon::{Beacon, FRESH, Query, Stage};
use crate::store::identity::StoreId;
use crate::store::{VotingRole, bootstrap, legacy};

/// The minimum interval between two store status announcements (beacons) of an agent.
const GAP: Duration = Duration::from_millis(190);
/// The initial interval at which an agent polls others for their store status; `SLOW_QUERY_EVERY`
/// applies after a while.
const QUERY_EVERY: Duration = Duration::from_millis(290);
const SLOW_QUERY_EVERY: Duration = Duration::from_millis(990);
/// Each agent in the fleet adds this much to the interval between repeated status announcements, as
/// in RTCP, since all agents receive them. The cap is [`SLOW_QUERY_EVERY`].
const REPEAT_GAP_EACH: Duration = Duration::from_millis(80);
/// The interval between the store leader's periodic status announcements (beacons).
pub(super) const LEADER_EVERY: Duration = Duration::from_secs(4);
/// The minimum interval between store discovery requests, or replies, sent to agents of earlier
/// releases.
const RELEASED_EVERY: Duration = Duration::from_millis(500);
/// The average number of agents in a large fleet that reply to a poll for store status.
const SAMPLE: u64 = 64;

#[derive(Debug, Default)]
pub(super) struct Announcer {
    last: Option<(Instant, Beacon)>,
    /// Whether a status announcement (beacon) should be sent as soon as the minimum interval has
    /// passed.
    is_due: bool,
    /// Whether another agent awaits this agent's status announcement, and will soon act without it.
    is_urgent: bool,
    /// When this agent's current poll for others' store status began, or is scheduled to begin.
    query_since: Option<Instant>,
    /// When another agent last polled the voting replicas, whose replies all agents receive.
    asked_at: Option<Instant>,
    called_at: Option<Instant>,
    answered_at: Option<Instant>,
}

impl Announcer {
    pub(super) const fn is_pending(&self) -> bool {
        self.is_due
    }
}

impl Supervisor {
    pub(super) fn on_beacon(&mut self, beacon: &Beacon) {
        if self.known.is_none_or(|known| beacon.store == Some(known)) && beacon.store.is_some() {
            self.revision = self.revision.max(Position(beacon.revision));
            if beacon.stage >= Stage::Live {
                self.live_at = Some(Instant::now());
            }
        }
        let keepers = self.member.as_ref().map(|member| &member.status.view.keepers);
        let is_keeper = keepers.is_some_and(|keepers| keepers.contains(&self.own));
        let is_sampled = || {
            self.options.role == VotingRole::Server
                || env::random() % self.fleet.size.max(1) as u64 <= SAMPLE
        };
        self.announcer.is_due |= match beacon.query {
            Query::None => return,
            Query::All if self.is_needless_poll(beacon) => return,
            Query::All if self.is_bystander() && !beacon.is_candidate && self.known.is_none() => {
                return;
            }
            Query::Keepers => is_keeper,
            Query::All => is_keeper || self.copy.is_some() || is_sampled(),
        };
        self.announcer.is_urgent |=
            beacon.is_leaving || beacon.is_candidate && self.known.is_some();
        self.announcer.asked_at = Some(Instant::now());
    }

    /// Whether this node is an embedding program with the non-voting client role. Such nodes are
    /// short-lived, so they broadcast their store status to the fleet only when they or the store
    /// need it.
    fn is_bystander(&self) -> bool {
        !self.options.is_agent && self.options.role == VotingRole::Client
    }

    /// Whether to ignore a leader's poll for new voters because this agent can't volunteer. Such
    /// polls repeat until the vacancy is filled, and each reply is broadcast to all agents.
    fn is_needless_poll(&self, beacon: &Beacon) -> bool {
        let is_recruiting = beacon.stage == Stage::Serving && beacon.store == self.known;
        let Some(leader) = beacon.leader.as_ref().filter(|_| is_recruiting) else { return false };
        let is_in_view = self
            .member
            .as_ref()
            .is_some_and(|member| member.is_serving() && member.status.view.number == leader.view);
        let own = self.traits();
        is_in_view || !own.may_keep || leader.prefers_others_to(&own)
    }

    /// Whether this agent needs the store, but has not yet found it or a replica that will serve
    /// its requests.
    fn is_searching(&self) -> bool {
        let is_connected = self.member.is_some() || self.route.borrow().is_serving;
        self.is_wanted() && !is_connected && self.fleet.size > 1
    }

    fn query(&mut self) -> Query {
        let leadership = self.member.as_ref().and_then(|it| it.leadership.as_ref());
        let is_urgent = self.is_candidate || self.inquiry.is_some() || self.handover.is_some();
        let query = if is_urgent || self.is_probing() && !self.is_bystander() {
            Query::All
        } else if let Some(leadership) = leadership {
            leadership.query
        } else if self.is_searching() {
            Query::Keepers
        } else {
            Query::None
        };
        let announcer = &mut self.announcer;
        if query == Query::None || self.fleet.size == 1 {
            announcer.query_since = None;
            return Query::None;
        }
        let may_wait = query == Query::Keepers && leadership.is_none() && self.known.is_some();
        let delay = if may_wait { bootstrap::stagger(&self.fleet) } else { Duration::ZERO };
        let since = *announcer.query_since.get_or_insert_with(|| Instant::now() + delay);
        let is_covered = may_wait && env::is_within(announcer.asked_at, QUERY_EVERY);
        if Instant::now() < since || is_covered { Query::None } else { query }
    }

    fn beacon(&self, query: Query) -> Beacon {
        let member = self.member.as_ref().filter(|member| member.is_inside);
        let stage = match member {
            None => Stage::Outside,
            Some(member) if member.is_serving() && self.handover.is_none() => Stage::Serving,
            Some(member) if member.is_live() && member.ended_at.is_none() => Stage::Live,
            Some(_) => Stage::Paused,
        };
        let absorbed = member.and_then(|it| it.identity.as_ref()).map(|it| &it.absorbed);
        let leadership =
            member.filter(|_| stage >= Stage::Live).and_then(|it| it.leadership.as_ref());
        let traits = self.traits();
        Beacon {
            query,
            store: self.known,
            stage,
            traits,
            is_candidate: self.is_candidate || self.known.is_none() && self.member.is_some(),
            needs_founder: self.known.is_none() && self.is_wanted() && !self.may_found(),
            is_leaving: self.handover.is_some(),
            is_restarting: member.is_some_and(|member| self.may_keep_vote(member)),
            run: member.map_or(0, |member| member.replica.run),
            revision: 0,
            absorbed: absorbed.into_iter().flatten().chain(&self.formers).copied().collect(),
            leader: leadership.map(|leadership| leadership.announced.clone()),
        }
    }

    pub(super) fn announce(&mut self) {
        let query = self.query();
        let mut beacon = self.beacon(query);
        let Announcer { last, is_due, query_since, .. } = &mut self.announcer;
        let age = last.as_ref().map_or(Duration::MAX, |(at, _)| at.elapsed());
        let is_slow = !env::is_within(*query_since, FRESH);
        *is_due |=
            query != Query::None && age >= if is_slow { SLOW_QUERY_EVERY } else { QUERY_EVERY };
        if let Some(leader) = &beacon.leader {
            let before =
                last.as_ref().map(|(_, it)| (&it.leader, it.stage, it.store, &it.absorbed));
            *is_due |=
                before != Some((&beacon.leader, beacon.stage, beacon.store, &beacon.absorbed));
            if age >= LEADER_EVERY {
                *is_due = true;
                let polls = leader.has_vacancy && self.fleet.size > leader.live_members();
                beacon.query = if polls { Query::All } else { query };
            }
        }
        // Clients must learn that their server has changed.
        let was = |it: &Beacon| (it.stage == Stage::Serving, it.run, it.is_leaving);
        *is_due |= last
            .as_ref()
            .is_some_and(|(_, it)| it.stage != Stage::Outside && was(it) != was(&beacon));
        let answers = self.answers_released(&beacon);
        let gap = self.gap_before(&beacon);
        let announcer = &mut self.announcer;
        announcer.is_due = (announcer.is_due || answers) && self.fleet.size > 1;
        if announcer.is_due && (age >= gap || answers) {
            // A beacon that is lost is sent again when it is asked for.
            let revision = self.route.borrow().report.revision.0;
            drop(self.beacons.try_publish(Beacon { revision, ..beacon.clone() }.encode()));
            (announcer.last, announcer.is_due) = (Some((Instant::now(), beacon)), false);
            announcer.is_urgent = false;
            self.call_released();
        }
        if answers {
            drop(self.beacons.try_publish(legacy::STANDS));
        }
        let listens = self.member.is_none() && (self.is_candidate || self.is_probing());
        if listens != self.listener.is_some() {
            self.listener = listens.then(|| self.control.subscribe());
        }
    }

    /// Returns the minimum interval between this agent's previous store status announcement and
    /// `beacon`.
    fn gap_before(&self, beacon: &Beacon) -> Duration {
        let Announcer { last, is_urgent, .. } = &self.announcer;
        let is_awaited =
            *is_urgent || beacon.is_candidate || beacon.is_leaving || beacon.leader.is_some();
        if is_awaited || last.as_ref().is_none_or(|(_, last)| last != beacon) {
            return GAP;
        }
        let agents = u32::try_from(self.fleet.size).unwrap_or(u32::MAX);
        REPEAT_GAP_EACH.saturating_mul(agents).clamp(GAP, SLOW_QUERY_EVERY)
    }

    /// Returns whether to answer a discovery request from an agent of an earlier release now, so
    /// that it creates no second store. If so, records the time.
    fn answers_released(&mut self, beacon: &Beacon) -> bool {
        let (called_at, answered_at) = (self.released.called_at, self.announcer.answered_at);
        let answers = beacon.stage != Stage::Outside
            && env::is_within(called_at, FRESH)
            && called_at > answered_at
            && !env::is_within(answered_at, RELEASED_EVERY);
        if answers {
            self.announcer.answered_at = Some(Instant::now());
        }
        answers
    }

    fn call_released(&mut self) {
        let leadership = self.member.as_ref().and_then(|it| it.leadership.as_ref());
        let may_be_legacy = self.known.is_none_or(|known| known == StoreId::LEGACY);
        let calls = self.is_candidate
            || may_be_legacy && self.is_searching()
            || leadership.is_some_and(|leadership| leadership.calls_released);
        if calls && !env::is_within(self.announcer.called_at, RELEASED_EVERY) {
            self.announcer.called_at = Some(Instant::now());
            let founder = if self.is_candidate { self.own } else { MemberId::default() };
            drop(self.beacons.try_publish(legacy::call(founder)));
        }
    }
}
