//! The rules of the store's leader: inviting members, opening a new store, upgrading a legacy one,
//! and meeting other stores.

use std::collections::BTreeSet;

use spinglass_core::MemberId;

use super::facts::{Facts, Member, Phase, number};
use super::health::Confirmations;
use super::rules::Action;
use super::timing::{FRESH, POLL, SILENCE};
use crate::store::REPLICAS_MAX;
use crate::store::beacon::{Leader, Query};
use crate::store::command::Extended;
use crate::store::identity::{Identity, Rank, StoreId};
use crate::store::placement::{self, Agent, KEEPERS};
use spinglass_node::env::Instant;

/// The facts that a member keeps only while it leads.
#[derive(Debug, Default)]
pub(super) struct Leadership {
    pub(super) since: Option<Instant>,
    pub(super) confirmations: Confirmations,
    /// The agents that have noted the id of a store that is not open yet.
    acknowledged: BTreeSet<MemberId>,
    /// The rivals for which the store has frozen its rank.
    pub(super) frozen_for: BTreeSet<StoreId>,
    rival_at: Option<Instant>,
    /// The number of keepers that the fleet can provide.
    keepers_possible: usize,
    pub(super) report: Leader,
}

impl Facts {
    /// The other members that are neither presumed dead nor about to leave.
    pub(super) fn staying(&self, member: &Member) -> Vec<Agent> {
        let own = member.leadership.as_ref().map(|it| &it.report);
        let remote = self.remote_leader().map(|it| it.1);
        let report = own.or_else(|| remote.filter(|it| it.view == member.status.view.number));
        let is_gone = |id: MemberId| {
            report.is_some_and(|it| it.lost_keepers.contains(&number(&id)))
                || member.profiles.is_stopping(id)
                || self.peers.get(id).is_some_and(|it| it.is_leaving)
        };
        let unknown = |id| member.profiles.with_machine(id, self.presumed_traits());
        let traits = |id| member.profiles.traits(id).unwrap_or_else(|| unknown(id));
        let others = member.status.view.members.iter().filter(|id| **id != self.own);
        others.filter(|id| !is_gone(**id)).map(|id| (*id, traits(*id))).collect()
    }

    /// The agents outside the group that could become keepers.
    pub(super) fn volunteers(&self, member: &Member) -> Vec<Agent> {
        let is_free = |store: Option<StoreId>| store.is_none() || store == self.known;
        let outside = self.beacons(FRESH).filter(|it| !member.status.view.members.contains(&it.0));
        let willing =
            outside.filter(|(_, it)| it.traits.may_keep && !it.is_leaving && is_free(it.store));
        willing.map(|(id, it)| (id, member.profiles.with_machine(id, it.traits))).collect()
    }

    pub(super) fn update_leadership(&mut self) {
        let leads = self.inside().is_some_and(|it| it.is_live() && it.status.sequencer == self.own);
        let Some(mut member) = self.member.take() else { return };
        let earlier = member.leadership.take();
        if leads {
            let mut leadership = earlier.unwrap_or_default();
            leadership.since.get_or_insert(self.now);
            leadership.confirmations.update(&member.progress, self.now);
            leadership.report = self.assess(&member, &leadership);
            if let Some(identity) = &member.identity {
                self.note_other_stores(identity, &mut leadership);
            }
            // The choice leaves out the keepers that the new report calls lost.
            member.leadership = Some(leadership);
            self.recruit(&mut member);
        }
        self.member = Some(member);
    }

    fn note_other_stores(&self, own: &Identity, leadership: &mut Leadership) {
        if !own.is_open {
            let counted = self.beacons(FRESH).filter(|(_, it)| it.traits.counts_for(&self.host));
            let knowing = counted.filter(|(_, it)| it.store == self.known).map(|(id, _)| id);
            leadership.acknowledged.extend(knowing.chain([self.own]));
        }
        if !self.rivals(own).is_empty() {
            leadership.rival_at = Some(self.now);
        } else if own.frozen.is_none() {
            leadership.frozen_for.clear();
        }
    }

    /// Completes the leader's report with the agents that it invites.
    fn recruit(&self, member: &mut Member) {
        let (mut staying, volunteers) = (self.staying(member), self.volunteers(member));
        let own = member.profiles.traits(self.own).filter(|_| self.shutdown.is_none());
        staying.extend(own.map(|traits| (self.own, traits)));
        let all = || staying.iter().chain(&volunteers);
        let Some(Leadership { report, keepers_possible, .. }) = &mut member.leadership else {
            return;
        };
        let best = all().filter(|(_, it)| it.may_keep).min_by_key(|(_, it)| it.class());
        // Servers join by themselves, and any agent would replace programs without state.
        report.has_vacancy = match best {
            Some((_, best)) if best.is_transient => true,
            Some((_, best)) if best.is_server => false,
            _ => placement::keepers_among(staying.iter()) < KEEPERS,
        };
        report.voting_class = placement::voting_class(all());
        report.invited = placement::invite(&staying, &volunteers).iter().map(number).collect();
        report.rank = member.identity.as_ref().and_then(|identity| identity.frozen);
        *keepers_possible = placement::keepers_among(all());
    }

    /// Returns the poll that the leader sends.
    pub(super) fn leader_query(&self) -> Option<Query> {
        let (member, leadership) = self.inside().zip(self.leadership())?;
        let (report, identity) = (&leadership.report, member.identity.as_ref());
        let has_outsiders = self.fleet.size > report.live_members();
        let has_changed = self.is_within(member.view_since.max(leadership.since), POLL)
            || self.is_within(self.grown_at, POLL)
                && (self.fleet.size <= REPLICAS_MAX || report.has_vacancy)
            || self.is_within(member.observed.foreign_at, POLL) && leadership.frozen_for.is_empty();
        let is_closed = identity.is_some_and(|it| !it.is_open);
        let query = if has_outsiders && has_changed || !report.invited.is_empty() || is_closed {
            Query::All
        } else if leadership.rival_at == Some(self.now) {
            Query::Keepers
        } else {
            Query::None
        };
        Some(query)
    }

    pub(super) fn lead(&self) -> Option<Action> {
        let (member, leadership) = self.inside().zip(self.leadership())?;
        if member.is_proposing || self.phase == Phase::Ended {
            return None;
        }
        let Some(identity) = &member.identity else { return self.upgrade(member) };
        (self.meet(member, identity, leadership))
            .or_else(|| self.open(member, identity, leadership))
            .or_else(|| self.replace_lost_store())
    }

    /// Two agents may found stores at about the same time. A store that is not open has accepted no
    /// writes, so it can give way without losing any. The wait for keepers is bounded, so that a
    /// volunteer that fails to join does not block the store.
    fn open(&self, member: &Member, own: &Identity, leadership: &Leadership) -> Option<Action> {
        let has_keepers = member.keepers().len() >= leadership.keepers_possible
            || !self.is_within(leadership.since, FRESH);
        let is_due = match own.is_open {
            // After a recovery, only a command takes all replicas to the new range of revisions.
            true => own.recovered.0 + 1 < member.status.generation.number.into(),
            false => {
                has_keepers
                    && leadership.acknowledged.len() >= self.acknowledgements()
                    && self.missing_seeds().is_empty()
            }
        };
        is_due.then_some(Action::Propose(Extended::Open))
    }

    /// Upgrades a legacy store. The command lists the members that were checked, since the view may
    /// change before it commits.
    fn upgrade(&self, member: &Member) -> Option<Action> {
        let members = &member.status.view.members;
        let is_heard = |id: &MemberId| *id == self.own || member.observed.senders.contains_key(id);
        let are_heard = members.iter().all(is_heard);
        let (id, members) = (member.generation(), members.iter().map(number).collect());
        are_heard.then_some(Action::Propose(Extended::Upgrade { id, members }))
    }

    /// The other stores whose leaders are seen, with their frozen ranks.
    fn rivals(&self, own: &Identity) -> Vec<(StoreId, Option<Rank>)> {
        let rivals = self.beacons(FRESH).filter_map(|(_, beacon)| {
            let store = beacon.store.filter(|it| ![own.id, StoreId::LEGACY].contains(it))?;
            let has_ended = own.find(store).is_some_and(|former| former.has_ended);
            Some((store, beacon.leader.as_ref().filter(|_| !has_ended)?.rank))
        });
        rivals.collect()
    }

    /// Live ranks change with every write, and beacons arrive late. If leaders compared those, each
    /// could conclude that it had lost, and both stores would end. So each store first commits its
    /// rank to its log, where a new leader finds it too, and only such ranks are compared.
    fn meet(&self, member: &Member, own: &Identity, leadership: &Leadership) -> Option<Action> {
        let (stores, ranks): (Vec<_>, Vec<_>) = self.rivals(own).into_iter().unzip();
        if stores.is_empty() {
            // By then no rival acts on the frozen rank.
            let is_over = !self.is_within(leadership.rival_at.or(leadership.since), 3 * SILENCE);
            return (own.frozen.is_some() && is_over).then_some(Action::Propose(Extended::Thaw));
        }
        let is_known = stores.iter().all(|store| leadership.frozen_for.contains(store));
        let Some(frozen) = own.frozen.filter(|_| is_known) else {
            // Scripts that start before the agents must not displace the agents' store.
            let traits = member.keepers().iter().map(|id| member.profiles.traits(*id));
            let lasting = traits.filter(|it| it.is_none_or(|it| !it.is_transient)).count();
            return Some(Action::Freeze(stores, lasting as u8));
        };
        let best = ranks.into_iter().flatten().reduce(|a, b| if a.beats(b) { a } else { b })?;
        best.beats(frozen).then_some(Action::Propose(Extended::GiveWay(best)))
    }
}
