//! Chooses a worker for each waiting call, and takes calls away from silent workers.

use std::sync::Arc;
use std::time::Duration;

use spinglass_core::rules::Action;
use spinglass_core::{Instant, MemberId};

use super::peer::{Attempt, Peer};
use super::{CallId, Client, Place};
use crate::rpc::RpcError;
use crate::rpc::directory::Entry;
use crate::rpc::endpoint::Cx;
use crate::rpc::wire::Body;

/// The maximum number of responsive workers considered when choosing one for a job.
pub(super) const CANDIDATES_MAX: usize = 64;
/// How long a worker may be unresponsive before a retryable request that it accepted is sent to
/// another worker.
const RETRY_SILENCE: Duration = Duration::from_millis(300);
/// How long a worker may be unresponsive before a queue job that it started is redelivered, if its
/// group allows that. No caller waits on such a job with a timeout.
const REPEAT_SILENCE: Duration = Duration::from_secs(2);
/// The maximum interval between attempts to find workers for unassigned jobs.
const RECHECK: Duration = Duration::from_millis(50);
/// A waiting job may go to another region once local workers have finished nothing for this long,
/// plus the round trips that a remote job takes.
const REGION_STALL: Duration = Duration::from_millis(250);
const FAR_ROUND_TRIPS: u32 = 3;
/// After its sender's restart, a job waits this long for the member that held it.
const HOLDER_PATIENCE: Duration = Duration::from_secs(3);

enum Choice {
    Worker(MemberId, Entry),
    /// All responsive workers are at capacity. Holds the time at which to try the job again.
    Busy(Instant),
    /// Workers for the job are known, but none has yet been confirmed as responsive.
    Silent,
    Nobody,
}

impl Client {
    /// Whether another region would probably finish job `id` sooner than the local workers, which
    /// last finished a job at `finished_at`.
    pub(super) fn may_leave_region(&self, id: CallId, finished_at: Instant, now: Instant) -> bool {
        let (call, detour) = (&self.calls[&id], self.round_trip * FAR_ROUND_TRIPS);
        now >= call.created.max(finished_at) + REGION_STALL + detour
            && call.deadline.is_none_or(|deadline| now + detour < deadline)
    }

    /// Chooses a worker for job `id`, preferring the local region, then the fewest outstanding
    /// jobs, then the least recently used.
    fn choose(&mut self, id: CallId, cx: &Cx<'_>) -> Choice {
        let (call, now) = (&self.calls[&id], cx.now);
        let (mut choice, mut busy, mut finished_at) = (Choice::Nobody, None, Instant::START);
        for is_near in [true, false] {
            self.wants_far |= !is_near;
            let (mut best, mut responsive, mut busy_until) =
                (None, 0, busy.unwrap_or(now + RECHECK));
            let workers = self.directory.workers(&call.work.topic, call.work.group);
            let workers = workers.filter(|(_, it)| {
                it.is_near == is_near && call.target.is_none_or(|target| target == it.member.id)
            });
            for (entry, advert) in workers {
                let member = advert.member.id;
                let connect =
                    || Peer::connect(Arc::clone(advert), self.instance, &mut self.rng, now);
                let peer = self.peers.entry(member).or_insert_with(connect);
                (peer.used, peer.advert) = (now, Arc::clone(advert));
                let is_silent = peer.is_silent();
                let slot = peer.slots.entry(entry).or_default();
                // The handshake brings the worker's certificate.
                let is_denied =
                    peer.token != 0 && !(cx.allows)(member, &Action::Subscribe(&call.work.topic));
                if now < slot.absent_until || is_denied {
                    continue;
                }
                choice = Choice::Silent;
                if is_silent {
                    continue;
                } else if slot.has_room(now) {
                    let candidate = (slot.open, slot.last_attempt, responsive, member, entry);
                    best = best.into_iter().chain([candidate]).min();
                } else if now < slot.busy_until {
                    busy_until = busy_until.min(slot.busy_until);
                }
                finished_at = finished_at.max(slot.finished_at);
                responsive += 1;
                if responsive == CANDIDATES_MAX {
                    break;
                }
            }
            if let Some((.., member, entry)) = best {
                let is_ready = self.peers.get_mut(&member).is_some_and(|it| it.confirm(now));
                if is_ready {
                    return Choice::Worker(member, entry);
                }
                break;
            } else if responsive > 0 {
                busy = Some(busy_until);
                if !self.may_leave_region(id, finished_at, now) {
                    break;
                }
            }
        }
        busy.map_or(choice, Choice::Busy)
    }

    /// Sends waiting jobs to workers, starting with the queue that has the oldest job. Returns when
    /// to retry those that remain.
    pub(super) fn dispatch(&mut self, cx: &Cx<'_>) -> Option<Instant> {
        let mut due = cx.now + RECHECK;
        let mut lanes: Vec<_> =
            self.lanes.iter().map(|(key, it)| (it.calls.first().copied(), *key)).collect();
        lanes.sort_unstable();
        for (_, key) in lanes {
            while let Some(&id) = self.lanes.get(&key).and_then(|it| it.calls.first()) {
                let choice = self.choose(id, cx);
                let (call, Some(lane)) = (&self.calls[&id], self.lanes.get_mut(&key)) else {
                    break;
                };
                lane.is_busy = matches!(choice, Choice::Busy(_));
                if !matches!(choice, Choice::Nobody) {
                    lane.staffed = cx.now;
                }
                let may_fail = match call.deadline {
                    Some(_) => self.is_complete && !(call.work.again && call.repeats > 0),
                    None if call.work.group.needs_claims() => false,
                    None => {
                        let wait = self.directory.vacancy_max(call.work.group, self.round_trip);
                        cx.now > lane.staffed
                            && cx.now >= self.awaits_workers_until.max(lane.staffed + wait)
                    }
                };
                let is_released = call.deadline.is_none()
                    && call.target.is_some()
                    && (matches!(choice, Choice::Nobody)
                        || cx.now >= call.created + HOLDER_PATIENCE);
                match choice {
                    Choice::Worker(member, entry) => self.send(id, member, entry, cx.now),
                    _ if is_released => {
                        self.calls.entry(id).and_modify(|call| call.target = None);
                        self.enqueue(id, cx.now);
                    }
                    Choice::Nobody if may_fail => {
                        self.finish(id, Err(RpcError::NoResponders), cx.now);
                    }
                    Choice::Busy(until) => {
                        due = due.min(until);
                        break;
                    }
                    Choice::Nobody | Choice::Silent => break,
                }
            }
        }
        (!self.lanes.is_empty()).then_some(due)
    }

    pub(super) fn send(&mut self, id: CallId, member: MemberId, entry: Entry, now: Instant) {
        self.detach(id, now);
        self.extend(id);
        let (Some(call), Some(peer)) = (self.calls.get_mut(&id), self.peers.get_mut(&member))
        else {
            return;
        };
        self.last_attempt += 1;
        let (number, slot) = (self.last_attempt, peer.slots.entry(entry).or_default());
        (slot.open, slot.last_attempt, slot.is_idle) = (slot.open + 1, number, false);
        let may_run = !(peer.uses_permits && call.work.group.needs_claims());
        call.place = Place::Sent(member, number);
        // Only a request is bound to its member.
        call.target.take_if(|_| call.deadline.is_none());
        peer.attempts
            .insert(number, Attempt { call: id, entry, is_accepted: false, may_run, since: now });
        let timeout_ms = call.deadline.map_or(0, |it| it.since(now).as_millis() as u64 + 1);
        peer.channel.send(number, Body::Job(call.work.clone(), timeout_ms), now);
    }

    /// Requeues an unresponsive member's jobs that have not started or may be retried, provided
    /// that another worker is responsive.
    pub(super) fn fail_over(&mut self, member: MemberId, cx: &Cx<'_>) {
        let Some(peer) = self.peers.get(&member) else { return };
        let silence = peer.channel.silence();
        for attempt in peer.attempts.values().copied().collect::<Vec<_>>() {
            let (id, call) = (attempt.call, &self.calls[&attempt.call]);
            let is_begun = attempt.is_accepted && attempt.may_run;
            let is_repeat = is_begun && call.work.group.needs_claims();
            let may_move = match is_repeat {
                true => call.losses < call.repeats && silence >= REPEAT_SILENCE,
                false => !is_begun || call.repeats > 0 && silence >= RETRY_SILENCE,
            };
            if may_move && let Choice::Worker(..) | Choice::Busy(_) = self.choose(id, cx) {
                self.calls.entry(id).and_modify(|call| call.losses += u32::from(is_repeat));
                self.enqueue(id, cx.now);
                self.stats.failovers += 1;
            }
        }
    }
}
