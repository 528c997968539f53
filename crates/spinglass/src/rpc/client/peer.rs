//! A sender's connection to one member, and the load of that member's workers.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::{Instant, Prng};

use super::CallId;
use crate::rpc::channel::Channel;
use crate::rpc::directory::{Advert, Entry};
use crate::rpc::endpoint::{Cx, Header};
use crate::rpc::wire::{Body, Kind};

/// The interval of liveness pings to a worker's member while it has unfinished jobs from this
/// sender.
const PING_INTERVAL: Duration = Duration::from_millis(200);
/// A connection without unfinished jobs is replaced after being unresponsive for this long, so that
/// cancelled jobs cannot arrive later.
const STALE_SILENCE: Duration = Duration::from_millis(300);
/// A member that has been silent for this long must answer a ping before it gets a job.
const FRESH: Duration = Duration::from_secs(1);

/// A sender's view of the load and backoff of one member's workers for one topic and group.
#[derive(Debug, Default)]
pub(super) struct Slot {
    pub(super) open: u64,
    /// The number of jobs that these workers can hold, as last reported; zero until they first
    /// accept one.
    pub(super) capacity: u64,
    /// The number of consecutive `Busy` answers, which sets the backoff. `busy_until` is when the
    /// backoff ends.
    pub(super) refusals: u32,
    pub(super) busy_until: Instant,
    /// No jobs are sent before this time, because the member answered that its advertised worker no
    /// longer exists.
    pub(super) absent_until: Instant,
    pub(super) last_attempt: u64,
    /// When these workers last finished a job from this sender.
    pub(super) finished_at: Instant,
    /// When this sender's request to be notified of an idle worker expires. `is_idle` is set when
    /// that notification arrives.
    pub(super) watched_until: Instant,
    pub(super) is_idle: bool,
}

impl Slot {
    pub(super) fn has_room(&self, now: Instant) -> bool {
        self.open < self.capacity.max(1) && now >= self.busy_until
    }
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Attempt {
    pub(super) call: CallId,
    pub(super) entry: Entry,
    pub(super) is_accepted: bool,
    /// Whether the worker may have started this job, because the sender has permitted that or no
    /// permission is needed.
    pub(super) may_run: bool,
    /// When the worker accepted the job or, until it does, when the job was sent.
    pub(super) since: Instant,
}

#[derive(Debug)]
pub(super) struct Peer {
    pub(super) advert: Arc<Advert>,
    pub(super) channel: Channel,
    pub(super) connection: u64,
    pub(super) token: u64,
    instance: u64,
    /// Whether this peer's workers have agreed to ask the sender for permission before starting a
    /// queued job.
    pub(super) uses_permits: bool,
    pub(super) attempts: BTreeMap<u64, Attempt>,
    pub(super) slots: BTreeMap<Entry, Slot>,
    pub(super) last_seen: Instant,
    /// When the peer was last considered for a job, or last held one; used to close idle
    /// connections.
    pub(super) used: Instant,
    /// Whether this connection replaces an unresponsive one, so that the peer counts as
    /// unresponsive until it answers.
    was_silent: bool,
}

impl Peer {
    pub(super) fn connect(
        advert: Arc<Advert>,
        instance: u64,
        rng: &mut Prng,
        now: Instant,
    ) -> Self {
        let (mut channel, connection) = (Channel::new(now), rng.next_u64());
        channel.send(instance, Body::Ping, now);
        let (attempts, slots) = (BTreeMap::new(), BTreeMap::new());
        Self {
            advert,
            channel,
            connection,
            token: 0,
            instance,
            uses_permits: false,
            attempts,
            slots,
            last_seen: now,
            used: now,
            was_silent: false,
        }
    }

    pub(super) fn is_silent(&self) -> bool {
        !self.channel.silence().is_zero() || self.was_silent && self.token == 0
    }

    /// Whether the peer was seen recently enough to get a job. If not, pings it.
    pub(super) fn confirm(&mut self, now: Instant) -> bool {
        let is_fresh = now < self.last_seen + FRESH;
        if !is_fresh && self.channel.is_flushed() {
            self.channel.send(0, Body::Ping, now);
        }
        is_fresh && self.token != 0
    }

    pub(super) fn end_attempt(&mut self, number: u64) -> Option<Attempt> {
        let attempt = self.attempts.remove(&number)?;
        self.slots.entry(attempt.entry).and_modify(|slot| slot.open -= 1);
        Some(attempt)
    }

    /// Allows the peer's workers to start all of this sender's jobs without asking for permission.
    pub(super) fn detach(&mut self, now: Instant) {
        if std::mem::take(&mut self.uses_permits) {
            for attempt in self.attempts.values_mut() {
                attempt.may_run = true;
            }
            self.channel.send(0, Body::Detach, now);
        }
    }

    fn ping_at(&self) -> Option<Instant> {
        (!self.attempts.is_empty() && self.channel.is_flushed())
            .then(|| self.last_seen + PING_INTERVAL)
    }

    pub(super) fn poll(&mut self, rng: &mut Prng, cx: &mut Cx<'_>) -> Option<Instant> {
        if !self.attempts.is_empty() {
            self.used = cx.now;
        } else if self.token != 0 && self.channel.silence() >= STALE_SILENCE {
            // Cancelled jobs must not arrive when a partition heals.
            let new = Self::connect(Arc::clone(&self.advert), self.instance, rng, cx.now);
            *self = Self { used: self.used, was_silent: true, ..new };
        }
        if self.ping_at().is_some_and(|at| at <= cx.now) {
            self.channel.send(0, Body::Ping, cx.now);
        }
        let to = (self.advert.member.id, self.advert.address);
        let header =
            Header { kind: Kind::ToServer, connection: self.connection, token: self.token };
        cx.transmit(&mut self.channel, to, header);
        self.channel.due().into_iter().chain(self.ping_at()).min()
    }
}
