//! The sender's side of permits: it knows of each job whether its worker may have begun it.

use std::time::Duration;

use spinglass_core::{Instant, MemberId};

use super::Client;
use super::balance::WAIT_MIN;
use crate::rpc::REPEATS_MAX;
use crate::rpc::directory::GroupId;
use crate::rpc::endpoint::{Cx, Remote};
use crate::rpc::wire::{Body, Kind, Message, Packet};

/// A sender that stops does not wait for a worker that has been silent for this time.
const STALL_MAX: Duration = Duration::from_secs(5);

impl Client {
    /// Grants or takes back a worker's permission to start a job, and schedules rebalancing when a
    /// worker may be idle.
    pub(super) fn on_permit_message(
        &mut self,
        member: MemberId,
        message: &Message,
        now: Instant,
    ) -> Option<()> {
        let peer = self.peers.get_mut(&member)?;
        match message.body {
            Body::Ping if message.attempt == self.instance => {
                peer.uses_permits = true;
                for attempt in peer.attempts.values_mut() {
                    attempt.may_run = !attempt.entry.group.needs_claims();
                }
                if self.is_detached {
                    peer.detach(now);
                }
            }
            Body::Claim(repeats) => {
                let attempt = peer.attempts.get_mut(&message.attempt)?;
                attempt.may_run = true;
                peer.channel.send(message.attempt, Body::Grant, now);
                let call = self.calls.get_mut(&attempt.call);
                call.filter(|it| it.work.group.needs_claims())?.repeats = repeats.min(REPEATS_MAX);
            }
            Body::Waiting if peer.uses_permits => {
                peer.attempts.get_mut(&message.attempt)?.may_run = false;
                self.balance_by(now);
            }
            Body::Idle(entry) => {
                let slot = peer.slots.get_mut(&entry)?;
                (slot.is_idle, slot.watched_until) = (true, now);
                self.balance_by(now);
            }
            // The worker may have become idle, or may hold a job that it does not begin.
            Body::Accepted(_) | Body::Ended(_)
                if self.balance_at.is_some() || !peer.attempts.get(&message.attempt)?.may_run =>
            {
                self.balance_by(now + WAIT_MIN);
            }
            _ => (),
        }
        Some(())
    }

    pub(in crate::rpc) fn on_query(&self, from: Remote, connection: u64, cx: &mut Cx<'_>) {
        if self.peers.get(&from.0).is_none_or(|it| it.connection != connection) {
            let (kind, token) = (Kind::Closed, self.instance);
            cx.out.push((from, Packet { kind, connection, token, ..Packet::default() }));
        }
    }

    /// Permits workers to start all of this sender's queued jobs without asking first, since the
    /// sender is shutting down.
    pub(in crate::rpc) fn detach_all(&mut self, now: Instant) {
        self.is_detached = true;
        for peer in self.peers.values_mut() {
            peer.detach(now);
        }
    }

    /// Whether a responsive worker holds a queue group job for which it has not yet received
    /// permission to start.
    pub(in crate::rpc) fn owes_permits(&self) -> bool {
        self.peers.values().filter(|it| it.channel.silence() < STALL_MAX).any(|peer| {
            let mut published =
                peer.attempts.values().filter(|it| it.entry.group != GroupId::RESPONDERS);
            published.any(|it| !it.may_run || !peer.channel.is_flushed())
        })
    }
}
