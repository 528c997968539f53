//! The duties of the store's leader: inviting members, opening a new store, upgrading a legacy one,
//! and meeting other stores.

use std::collections::BTreeSet;
use std::time::Duration;

use spinglass_core::MemberId;

use super::health::Confirmations;
use super::{Member, Supervisor};
use crate::env::{self, Instant};
use crate::store::beacon::{FRESH, Leader, Query, Stage};
use crate::store::bootstrap::acknowledgements;
use crate::store::command::Extended;
use crate::store::identity::{Absorbed, Rank, StoreId};
use crate::store::placement::{self, Agent, KEEPERS};
use crate::store::{REPLICAS_MAX, legacy};

/// How long the leader polls for agents that could become voters, after the consensus group or the
/// fleet has changed.
const POLL_FOR: Duration = Duration::from_millis(1_500);
/// How long a new store waits for its voting replicas to join before it serves without them.
pub(super) const KEEPERS_WITHIN: Duration = Duration::from_secs(3);
/// How long no agent of an earlier version must have been seen before a legacy store's format is
/// upgraded.
const UPGRADE_AFTER: Duration = Duration::from_secs(5);
/// How long after a rival store was last seen this store unfreezes its rank, which decides the
/// survivor of a merge. By then, no rival acts on the frozen value.
const THAW_AFTER: Duration = Duration::from_secs(30);
/// How long the leader counts the members of a rival legacy store before it decides which store
/// survives.
const COUNT_FOR: Duration = Duration::from_secs(3);

/// The state that the supervisor keeps only while its replica is the store's leader.
#[derive(Debug)]
pub(super) struct Leadership {
    pub(super) since: Instant,
    confirmations: Confirmations,
    /// The number of the current membership view, and when it began.
    view: (u64, Instant),
    /// The agents that have acknowledged the new store's id, collected until the store opens for
    /// requests.
    acknowledged: BTreeSet<MemberId>,
    /// The separately created stores for which this store has frozen its merge rank. `rival_at` is
    /// when one was last seen.
    rivals: BTreeSet<StoreId>,
    rival_at: Instant,
    legacy_rival_since: Option<Instant>,
    /// The leader's latest assessment of its group, to be sent in its status announcements
    /// (beacons).
    pub(super) announced: Leader,
    pub(super) query: Query,
    pub(super) calls_released: bool,
}

impl Leadership {
    fn new() -> Self {
        let now = Instant::now();
        Self {
            since: now,
            confirmations: Confirmations::default(),
            view: (0, now),
            acknowledged: BTreeSet::new(),
            rivals: BTreeSet::new(),
            rival_at: now,
            legacy_rival_since: None,
            announced: Leader::default(),
            query: Query::None,
            calls_released: false,
        }
    }

    pub(super) fn is_busy(&self) -> bool {
        self.query != Query::None
    }
}

impl Supervisor {
    /// Returns the other store members that are neither presumed dead nor about to leave, with
    /// their voting properties where known.
    pub(super) fn staying(&self, member: &Member) -> Vec<Agent> {
        let is_lost = |id: &MemberId| member.lost_keepers.contains(&u128::from_le_bytes(id.0));
        let others =
            member.status.view.members.iter().filter(|id| **id != self.own && !is_lost(id));
        let is_leaving = |id: MemberId| {
            member.profiles.is_stopping(id) || self.peers.get(id).is_some_and(|it| it.is_leaving)
        };
        let unknown = |id| member.profiles.with_machine(id, self.presumed_traits());
        let traits = |id| member.profiles.traits(id).unwrap_or_else(|| unknown(id));
        others.filter(|id| !is_leaving(**id)).map(|id| (*id, traits(*id))).collect()
    }

    /// Returns the agents outside the consensus group that are eligible and available to become
    /// voters.
    pub(super) fn volunteers(&self, member: &Member) -> Vec<Agent> {
        let is_free = |store: Option<StoreId>| store.is_none() || store == self.known;
        let outside =
            self.peers.within(FRESH).filter(|(id, _)| !member.status.view.members.contains(id));
        let willing =
            outside.filter(|(_, it)| it.traits.may_keep && !it.is_leaving && is_free(it.store));
        willing.map(|(id, it)| (id, member.profiles.with_machine(id, it.traits))).collect()
    }

    pub(super) fn lead(&mut self) {
        let Some(mut member) = self.member.take() else { return };
        let leadership = member.leadership.take();
        if member.is_live() && member.is_inside && member.status.sequencer == self.own {
            let mut leadership = leadership.unwrap_or_else(Leadership::new);
            let keepers = self.recruit(&member, &mut leadership);
            match &member.identity {
                None => self.upgrade(&mut member, &leadership),
                Some(identity) if identity.successor.is_some() => (),
                Some(_) => {
                    self.meet(&mut member, &mut leadership);
                    self.meet_legacy(&mut member, &mut leadership);
                    self.open(&mut member, &mut leadership, keepers);
                }
            }
            member.lost_keepers.clone_from(&leadership.announced.lost_keepers);
            member.leadership = Some(leadership);
        } else {
            let leader = self.known.and_then(|known| self.peers.leader(known));
            let leader = leader.filter(|(_, leader)| leader.view == member.status.view.number);
            member.lost_keepers = leader.map(|(_, it)| it.lost_keepers.clone()).unwrap_or_default();
        }
        self.member = Some(member);
    }

    /// Chooses the agents to invite as replicas, and updates the leader's announcement. Returns the
    /// number of voters that the fleet can provide.
    fn recruit(&self, member: &Member, leadership: &mut Leadership) -> usize {
        let view = &member.status.view;
        if leadership.view.0 != view.number {
            leadership.view = (view.number, Instant::now());
        }
        let (mut staying, volunteers) = (self.staying(member), self.volunteers(member));
        let own = member.profiles.traits(self.own).filter(|_| self.handover.is_none());
        staying.extend(own.map(|traits| (self.own, traits)));
        let invited = placement::invite(&staying, &volunteers);
        let all = || staying.iter().chain(&volunteers);
        let best = all().filter(|(_, it)| it.may_keep).min_by_key(|(_, it)| it.class());
        // Servers join by themselves, and any agent would replace programs without state.
        let has_vacancy = match best {
            Some((_, best)) if best.is_transient => true,
            Some((_, best)) if best.is_server => false,
            _ => placement::keepers_among(staying.iter()) < KEEPERS,
        };
        leadership.confirmations.update(&member.progress);
        let since = (leadership.since, leadership.view.1);
        leadership.announced = Leader {
            voting_class: placement::voting_class(all()),
            has_vacancy,
            invited: invited.iter().map(|id| u128::from_le_bytes(id.0)).collect(),
            rank: member.identity.as_ref().and_then(|identity| identity.frozen),
            ..self.assess(member, since, &leadership.confirmations)
        };
        let observed = member.gate.observed();
        let has_outsiders = self.fleet.size > leadership.announced.live_members();
        let has_changed = leadership.view.1.elapsed() < POLL_FOR
            || env::is_within(self.grown_at, POLL_FOR)
                && (self.fleet.size <= REPLICAS_MAX || has_vacancy)
            || env::is_within(observed.foreign_at, POLL_FOR) && leadership.rivals.is_empty();
        let polls = has_outsiders && has_changed || !invited.is_empty();
        leadership.query = if polls { Query::All } else { Query::None };
        leadership.calls_released = member.identity.is_none() && has_outsiders && has_vacancy;
        placement::keepers_among(all())
    }

    /// Opens a new store for requests once enough agents know its id and its voting replicas have
    /// joined.
    ///
    /// Two agents may found stores at about the same time. A store that is not open has accepted no
    /// writes, so it can give way without losing any. The wait for keepers is bounded, so that a
    /// volunteer that fails to join does not block the store.
    fn open(&self, member: &mut Member, leadership: &mut Leadership, keepers: usize) {
        let Some(identity) = &member.identity else { return };
        if identity.is_open {
            // After a recovery, only a command takes all replicas to the new range of revisions.
            if identity.recovered.0 + 1 < member.status.generation.number.into() {
                member.propose(Extended::Open);
            }
            return;
        }
        let own = self.traits();
        let counted = self.peers.within(FRESH).filter(|(_, beacon)| beacon.traits.counts_for(&own));
        let knowing = counted.filter(|(_, beacon)| beacon.store == self.known);
        leadership.acknowledged.extend(knowing.map(|(id, _)| id).chain([self.own]));
        leadership.query = Query::All;
        let has_keepers = member.status.view.keepers.len() >= keepers
            || leadership.since.elapsed() > KEEPERS_WITHIN;
        if has_keepers && leadership.acknowledged.len() >= acknowledgements(self.options.expect) {
            member.propose(Extended::Open);
        }
    }

    /// Upgrades a legacy store once all members support the new format, and no agent of an earlier
    /// release is active.
    ///
    /// The upgrade cannot be undone, and released agents cannot apply the commands that follow it.
    /// The command lists the members that were checked, since the view may change before it
    /// commits.
    fn upgrade(&self, member: &mut Member, leadership: &Leadership) {
        let observed = member.gate.observed();
        let members = &member.status.view.members;
        let are_new = members.iter().all(|id| *id == self.own || observed.senders.contains_key(id));
        let last_seen_at = observed.released_at.max(self.released.called_at);
        // A released agent that was just restarted, or is about to join, gets the time for it.
        let is_quiet = !env::is_within(last_seen_at, UPGRADE_AFTER)
            && (self.fleet.size == 1 || leadership.since.elapsed() > UPGRADE_AFTER);
        let members = members.iter().map(|id| u128::from_le_bytes(id.0)).collect();
        drop(observed);
        if are_new && is_quiet {
            member.propose(Extended::Upgrade { id: member.generation(), members });
        }
    }

    /// Resolves a conflict with a rival store: commits this store's rank, then ends this store if
    /// the rival's rank is higher.
    ///
    /// Live ranks change with every write, and beacons arrive late. If leaders compared those, each
    /// could conclude that it had lost, and both stores would end. So each store first commits its
    /// rank to its log, where a new leader finds it too, and only such ranks are compared.
    fn meet(&self, member: &mut Member, leadership: &mut Leadership) {
        let Some(identity) = &member.identity else { return };
        let frozen = identity.frozen;
        let rivals = self.peers.within(FRESH).filter_map(|(_, beacon)| {
            let store = beacon.store.filter(|it| ![identity.id, StoreId::LEGACY].contains(it))?;
            let has_ended = identity.find(store).is_some_and(|former| former.has_ended);
            Some((store, beacon.leader.as_ref().filter(|_| !has_ended)?.rank))
        });
        let rivals: Vec<(StoreId, Option<Rank>)> = rivals.collect();
        if rivals.is_empty() {
            if frozen.is_some() && leadership.rival_at.elapsed() > THAW_AFTER {
                leadership.rivals.clear();
                member.propose(Extended::Thaw);
            }
            return;
        }
        (leadership.rival_at, leadership.query) =
            (Instant::now(), leadership.query.max(Query::Keepers));
        let is_new = rivals.iter().any(|(store, _)| !leadership.rivals.contains(store));
        let best = rivals
            .iter()
            .filter_map(|(_, rank)| *rank)
            .reduce(|a, b| if a.beats(b) { a } else { b });
        if !member.is_idle() {
            return;
        }
        match frozen.filter(|_| !is_new) {
            None => {
                leadership.rivals.extend(rivals.iter().map(|(store, _)| *store));
                // Scripts that start before the agents must not displace the agents' store.
                let traits =
                    member.status.view.keepers.iter().map(|id| member.profiles.traits(*id));
                let lasting = traits.filter(|it| it.is_none_or(|it| !it.is_transient)).count();
                member.propose(Extended::Freeze(lasting as u8));
            }
            Some(own) => {
                if let Some(rival) = best.filter(|rival| rival.beats(own)) {
                    member.propose(Extended::GiveWay(rival));
                }
            }
        }
    }

    /// Resolves a conflict with a separate store in the legacy format. If this store has no writes,
    /// it yields. If the legacy store has more members, both continue with an alarm until it is
    /// upgraded. Otherwise, this store backs up the legacy store's keys and evicts it.
    fn meet_legacy(&mut self, member: &mut Member, leadership: &mut Leadership) {
        let (leader_at, sees_founder) = {
            let mut observed = member.gate.observed();
            (observed.released_leader_at, std::mem::take(&mut observed.sees_released_founder))
        };
        let control = self.control.for_all();
        if sees_founder {
            // If it is lost, the released agent founds a store, which is then evicted.
            drop(control.try_publish(legacy::heartbeat(self.own, false)));
        }
        self.released.leads_at = self.released.leads_at.max(leader_at);
        let is_legacy = |store| store == Some(StoreId::LEGACY);
        let newer = self.peers.within(2 * FRESH).filter(|(id, it)| {
            is_legacy(it.store)
                && it.stage >= Stage::Live
                && !member.status.view.members.contains(id)
        });
        let newer = newer.count();
        if !env::is_within(leader_at, FRESH) && newer == 0 {
            leadership.legacy_rival_since = None;
            return;
        }
        (leadership.calls_released, leadership.query) =
            (true, leadership.query.max(Query::Keepers));
        if leadership.legacy_rival_since.get_or_insert_with(Instant::now).elapsed() < COUNT_FOR {
            return;
        }
        if member.replica.read(|state| state.writes() == 0) {
            return member.propose(Extended::GiveWay(Rank {
                keepers: 0,
                writes: 0,
                id: StoreId::LEGACY,
            }));
        }
        let old: Vec<MemberId> = self.released.members(FRESH).collect();
        let Some(server) =
            old.first().filter(|_| old.len() + newer <= member.status.view.members.len())
        else {
            return;
        };
        let remote = self.client().connect(*server, 0);
        let (replica, files, own) = (member.replica.clone(), self.files.clone(), self.own);
        member.begin_chore(async move {
            // Read the keys before the eviction makes them unreachable. If the read fails, the
            // legacy store keeps running, and a later turn tries again.
            let Ok(keys) = remote.snapshot("").await else { return };
            if !keys.entries.is_empty() {
                let (id, floor) = (StoreId::random(), keys.revision.0);
                files.save_displaced(id, keys).await;
                let stores =
                    vec![Absorbed { id, has_ended: true, writes_kept: 0, is_alarming: true }];
                drop(replica.propose(&Extended::Absorb { stores, floor }.into()).await);
            }
            let _ = control.publish(legacy::heartbeat(own, true)).await;
            // Its last messages must not count as a sign of life.
            env::sleep(FRESH).await;
        });
    }
}
