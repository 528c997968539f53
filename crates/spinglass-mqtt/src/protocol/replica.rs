//! The small part of a persistent session that every agent holds: its owner, its filters, and how
//! far its client has acknowledged each stream. The history has the rest.
//!
//! Replicas [merge](Replica::merge) in any order: the later owner wins, and positions only rise.

use std::collections::BTreeMap;
use std::sync::Arc;

use spinglass::gateway::{Malformed, Put as _, Reader};

use super::codec::{Codec, codec};
use super::wire::{ClientKey, FirstMessage, MessageId, Positions, RunId, Stamp};
use crate::SubscribeOptions;

pub(crate) type Filters = BTreeMap<Arc<str>, SubscribeOptions>;

/// Where a session's queue is. The greater one is later.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Owner {
    /// When the client connected there, or one more than before if the session was handed over.
    pub(crate) epoch: Stamp,
    pub(crate) run: RunId,
}
codec!(Owner { epoch, run });

/// When a session's client last did each of these things, at any agent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Stamps {
    /// Distinguishes the sessions of one client id.
    pub(crate) created: Stamp,
    pub(crate) connected: Stamp,
    pub(crate) subscribed: Stamp,
    pub(crate) unsubscribed: Stamp,
}
codec!(Stamps { created, connected, subscribed, unsubscribed });

impl Stamps {
    /// Identifies the session's set of filters.
    pub(crate) const fn of_filters(self) -> [Stamp; 3] {
        [self.created, self.subscribed, self.unsubscribed]
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Phase {
    /// The replica has neither filters nor positions.
    #[default]
    Unreplicated,
    /// The owner has yet to save the session, so the previous one keeps its copy.
    Arriving,
    Settled,
    /// Another agent has taken a copy, and will probably become the owner.
    Copied,
    Ended,
}

impl Codec for Phase {
    fn encode(&self, out: &mut Vec<u8>) {
        out.put_u8(*self as u8);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let all = [Self::Unreplicated, Self::Arriving, Self::Settled, Self::Copied, Self::Ended];
        all.get(usize::from(reader.u8()?)).copied().ok_or(Malformed)
    }
}

/// A delivery that the client has not completed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Open {
    pub(crate) packet_id: u16,
    pub(crate) message: Option<MessageId>,
    /// Whether the client has sent PUBREC, so that only PUBREL is missing.
    pub(crate) is_received: bool,
}
codec!(Open { packet_id, message, is_received });

/// The state of a queue, without its messages.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Progress {
    /// The first unacknowledged message of each stream that has any. In all other streams the
    /// session is as far as its owner, so a session that keeps up does not change.
    pub(crate) backlog: Positions,
    /// Positions that the session has reached at other agents.
    pub(crate) ahead: Positions,
    /// All open deliveries, if any has `QoS` 2.
    pub(crate) open: Vec<Open>,
    pub(crate) last_id: u16,
    pub(crate) unreleased: BTreeMap<u16, u64>,
    /// Whether the queue has messages that are in no stream, and so cannot be rebuilt.
    pub(crate) has_local_messages: bool,
}
codec!(Progress { backlog, ahead, open, last_id, unreleased, has_local_messages });

/// Its times are on the monotonic clock of the agent that holds or sends it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Summary {
    pub(crate) owner: Owner,
    /// Orders the summaries of one owner.
    pub(crate) revision: u64,
    pub(crate) phase: Phase,
    pub(crate) stamps: Stamps,
    pub(crate) user: Option<String>,
    pub(crate) expiry: u32,
    /// `None` while the client is connected.
    pub(crate) closed_ms: Option<i64>,
    /// Messages that were published earlier are not for this session.
    pub(crate) owed_since_ms: i64,
    /// From when on its owner wanted the messages of streams in which it has no position.
    pub(crate) streams_since_ms: i64,
    pub(crate) progress: Progress,
}
codec!(Summary {
    owner,
    revision,
    phase,
    stamps,
    user,
    expiry,
    closed_ms,
    owed_since_ms,
    streams_since_ms,
    progress
});

/// An owner's positions at one of its revisions.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Checkpoint {
    pub(crate) revision: u64,
    pub(crate) positions: Positions,
}
codec!(Checkpoint { revision, positions });

#[derive(Debug, Clone, Default)]
pub(crate) struct Replica {
    pub(crate) summary: Summary,
    pub(crate) filters: Arc<Filters>,
    pub(crate) checkpoint: Arc<Checkpoint>,
}

impl Replica {
    pub(crate) const fn is_rebuildable(&self) -> bool {
        !matches!(self.summary.phase, Phase::Unreplicated | Phase::Ended)
    }

    /// The position before which the client needs no message of a stream.
    fn position(&self, run: RunId) -> u64 {
        self.position_at(run, &self.checkpoint)
    }

    /// The same at a later checkpoint of its owner.
    pub(crate) fn position_at(&self, run: RunId, checkpoint: &Checkpoint) -> u64 {
        let Progress { backlog, ahead, .. } = &self.summary.progress;
        let reached = backlog.get(&run).or_else(|| checkpoint.positions.get(&run));
        reached.max(ahead.get(&run)).copied().unwrap_or(0)
    }

    pub(crate) fn positions(&self) -> Positions {
        let Progress { backlog, ahead, .. } = &self.summary.progress;
        let runs = self.checkpoint.positions.keys().chain(backlog.keys()).chain(ahead.keys());
        runs.map(|run| (*run, self.position(*run))).collect()
    }

    pub(crate) fn is_later_than(&self, other: &Self) -> bool {
        (self.summary.owner, self.summary.revision) > (other.summary.owner, other.summary.revision)
    }

    pub(crate) fn merge(mut self, mut other: Self) -> Self {
        if !self.is_later_than(&other) {
            std::mem::swap(&mut self, &mut other);
        }
        self.absorb(&other);
        self
    }

    /// Adds what the client has subscribed to and acknowledged in another copy of the session.
    /// That may also be a newer session, which the client began where this one was unknown.
    pub(crate) fn absorb(&mut self, other: &Self) {
        let (own, theirs) = (self.summary.stamps, other.summary.stamps);
        if own.created > theirs.created || !self.is_rebuildable() || !other.is_rebuildable() {
            return;
        }
        if !Arc::ptr_eq(&self.filters, &other.filters) {
            let mut unknown = Filters::clone(&other.filters);
            unknown.retain(|filter, _| !self.filters.contains_key(filter));
            if theirs.subscribed > own.unsubscribed && !unknown.is_empty() {
                Arc::make_mut(&mut self.filters).append(&mut unknown);
                self.summary.stamps.subscribed =
                    own.subscribed.max(theirs.subscribed).saturating_add(1);
            }
            // The other copy has passed over messages for the filters that it lacks.
            if self.filters.iter().any(|(it, options)| other.filters.get(it) != Some(options)) {
                return;
            }
        }
        // Some clients pass a message on only at its PUBREL, which must not be skipped with it.
        for open in other.summary.progress.open.iter().filter(|it| it.is_received) {
            if open
                .message
                .is_some_and(|(run, it)| (self.position(run)..other.position(run)).contains(&it))
            {
                self.summary.progress.open.retain(|it| it.message != open.message);
                self.summary.progress.open.push(*open);
            }
        }
        // A copy that waits to be dropped acknowledges nothing, and queues no message of QoS 0.
        let reached = match other.summary.phase {
            Phase::Copied => other.summary.progress.ahead.clone(),
            _ => other.positions(),
        };
        for (run, next) in reached {
            if next > self.position(run) {
                self.summary.progress.ahead.insert(run, next);
            }
        }
    }
}

/// Replicas as they are sent and saved.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ReplicaPage {
    /// The writer's monotonic clock and wall clock.
    pub(crate) now_ms: i64,
    pub(crate) wall_ms: u64,
    /// The writer's revision that a reader of this page has reached.
    pub(crate) revision: u64,
    pub(crate) checkpoints: Vec<Checkpoint>,
    pub(crate) rows: Vec<Row>,
    /// The runs whose replicas are now complete, each with the index of its checkpoint.
    pub(crate) complete: Vec<(RunId, usize)>,
    pub(crate) first_messages: Option<Vec<FirstMessage>>,
}
codec!(ReplicaPage { now_ms, wall_ms, revision, checkpoints, rows, complete, first_messages });

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Row {
    pub(crate) client: ClientKey,
    pub(crate) summary: Summary,
    /// `None` if the reader has them already.
    pub(crate) filters: Option<Filters>,
    pub(crate) checkpoint: usize,
}
codec!(Row { client, summary, filters, checkpoint });
