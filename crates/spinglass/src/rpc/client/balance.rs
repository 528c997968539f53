//! Work stealing: an idle worker gets half of the jobs that wait at the busiest one.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::rules::Action;
use spinglass_core::{Instant, MemberId};

use super::dispatch::CANDIDATES_MAX;
use super::peer::Peer;
use super::{CallId, Client};
use crate::rpc::directory::Entry;
use crate::rpc::endpoint::Cx;
use crate::rpc::wire::Body;

/// How long a job must wait in a worker's queue before it may be moved to an idle worker.
pub(super) const WAIT_MIN: Duration = Duration::from_millis(10);
/// The interval between attempts to move waiting jobs to idle workers. A report of an idle worker
/// triggers one sooner.
const INTERVAL: Duration = Duration::from_millis(50);
/// The interval at which a request to report idle workers is renewed, in case the member's workers
/// have changed.
const WATCH_TIME: Duration = Duration::from_secs(5);

impl Client {
    pub(super) fn balance_by(&mut self, at: Instant) {
        self.balance_at = Some(self.balance_at.map_or(at, |it| it.min(at)));
    }

    pub(super) fn balance(&mut self, cx: &Cx<'_>) {
        if self.balance_at.take_if(|at| *at <= cx.now).is_none() {
            return;
        }
        let mut waiting = BTreeMap::<_, Vec<_>>::new();
        for (member, peer) in &self.peers {
            for it in peer.attempts.values().filter(|it| it.is_accepted && !it.may_run) {
                self.balance_at = Some(cx.now + INTERVAL);
                if cx.now >= it.since + WAIT_MIN && self.calls[&it.call].target.is_none() {
                    waiting.entry((*member, it.entry)).or_default().push(it.call);
                }
            }
        }
        let mut waiting = Vec::from_iter(waiting);
        waiting.sort_by_key(|(_, calls)| Reverse(calls.len()));
        for ((holder, held), mut calls) in waiting {
            for (member, entry, room) in self.idle_workers(holder, held, calls[0], cx) {
                for id in calls.drain(..room.min(calls.len().div_ceil(2))) {
                    if self.may_take(member, entry, id, cx) {
                        self.send(id, member, entry, cx.now);
                    }
                }
            }
        }
        for it in self.peers.values_mut().flat_map(|it| it.slots.values_mut()) {
            it.is_idle = false;
        }
    }

    fn may_take(&self, member: MemberId, entry: Entry, id: CallId, cx: &Cx<'_>) -> bool {
        let work = &self.calls[&id].work;
        entry.matches(&work.topic) && (cx.allows)(member, &Action::Subscribe(&work.topic))
    }

    /// Returns the idle workers that could take job `id` from `holder`, with their free capacity.
    /// Asks the busy ones to report when they become idle.
    fn idle_workers(
        &mut self,
        holder: MemberId,
        held: Entry,
        id: CallId,
        cx: &Cx<'_>,
    ) -> Vec<(MemberId, Entry, usize)> {
        let (work, now, mut idle) = (&self.calls[&id].work, cx.now, Vec::new());
        let Peer { advert, slots, .. } = &self.peers[&holder];
        let finished_at = slots.get(&held).map_or(now, |slot| slot.finished_at);
        let may_go_far = !advert.is_near || self.may_leave_region(id, finished_at, now);
        self.wants_far |= may_go_far;
        let others = self.directory.workers(&work.topic, work.group);
        let others = others.filter(|(_, it)| it.member.id != holder && (it.is_near || may_go_far));
        for (entry, advert) in others.take(CANDIDATES_MAX) {
            let connect = || Peer::connect(Arc::clone(advert), self.instance, &mut self.rng, now);
            let peer = self.peers.entry(advert.member.id).or_insert_with(connect);
            peer.used = now;
            if peer.is_silent() || !(cx.allows)(advert.member.id, &Action::Subscribe(&work.topic)) {
                continue;
            }
            let slot = peer.slots.entry(entry).or_default();
            if !slot.has_room(now) || now < slot.absent_until {
                continue;
            } else if slot.is_idle {
                let room = slot.capacity.max(1) - slot.open;
                idle.push((advert.member.id, entry, room as usize));
            } else if peer.uses_permits && now >= slot.watched_until {
                slot.watched_until = now + WATCH_TIME;
                peer.channel.send(0, Body::Watch(entry), now);
            }
        }
        idle
    }
}
