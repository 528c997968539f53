//! *Direct* records: messages that enter the history without being multicast.
//!
//! A gateway's clients use very many topics, and most have no subscriber. A stream in the core
//! would cost each of their messages a signature, while a reader of the past needs only a record.
//! These records have streams of their own, which [`is_direct`] tells by their incarnation.
//!
//! A publisher learns late of a subscription, so its last direct records may be owed to one. It
//! offers its history once a recent topic is wanted, and [marks](History::direct_reach) that
//! topic's first multicast message, which subscribers hold back until they have read those records.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::internal::KNOWN_EVERYWHERE;
use spinglass_core::multicast::{Framer, HistoryKind, Run, Stamp};
use spinglass_core::{Draft, Incarnation, TopicId};

use super::record::{Index, Source};
use super::{History, State, nanos};
use crate::env;

/// Stands for all direct records in the choice of a lane. They have their own, so that their many
/// topics neither evict the quiet ones nor fill the summaries of those segments.
pub(super) const LANE_TOPIC: TopicId = TopicId([0; 8]);
/// The bit of a direct stream's incarnation. The others are the Unix milliseconds of its start.
const DIRECT: u64 = 1 << 52;
/// With more topics, all begin new streams.
const TOPICS_MAX: usize = 1 << 18;
/// The most recent topics that are checked for a new subscriber.
const RECENT_MAX: usize = 4096;
const PACKET_BYTES: u16 = 32 << 10;
/// A longer message takes several records, so that each fits into a page.
const RECORD_BYTES: usize = 16 * PACKET_BYTES as usize;

/// Whether a stream with this incarnation consists of direct records.
pub const fn is_direct(incarnation: Incarnation) -> bool {
    incarnation.0 & DIRECT != 0
}

/// The end of one topic's stream.
#[derive(Debug, Default)]
struct Tail {
    packets: u64,
    messages: u64,
    /// The time of the last record, unless a multicast message has followed it.
    last: Option<Index>,
}

#[derive(Debug, Default)]
pub(super) struct DirectStreams {
    incarnation: Option<Incarnation>,
    tails: HashMap<TopicId, Tail>,
    /// The topics of the last records, each at most once for each second.
    recent: VecDeque<(Index, TopicId, Arc<str>)>,
    framer: Framer,
}

impl DirectStreams {
    /// Cuts a message into the next records of its topic's stream.
    fn frame(
        &mut self,
        topic: TopicId,
        name: &Arc<str>,
        draft: Draft,
        kind: HistoryKind,
        now: Index,
    ) -> (Source, Vec<Run>) {
        if self.tails.len() >= TOPICS_MAX && !self.tails.contains_key(&topic) {
            self.tails.clear();
            self.incarnation = None;
        }
        let incarnation = *self.incarnation.get_or_insert(Incarnation(DIRECT | (now / 1_000_000)));
        let tail = self.tails.entry(topic).or_default();
        let second = nanos(Duration::from_secs(1));
        if tail.last.replace(now).is_none_or(|last| last / second != now / second) {
            if self.recent.len() >= RECENT_MAX {
                self.recent.pop_front();
            }
            self.recent.push_back((now, topic, Arc::clone(name)));
        }
        let unix_ms = env::unix_time().as_millis() as u64;
        self.framer.push(draft, spinglass_core::Instant::default());
        let mut runs = Vec::with_capacity(1);
        while self.framer.bytes() > 0 {
            let mut content = Vec::with_capacity(self.framer.bytes().min(RECORD_BYTES));
            self.framer.fill(RECORD_BYTES, &mut content);
            let is_first = runs.is_empty();
            let run = Run {
                first: tail.packets,
                packet_bytes: PACKET_BYTES,
                start: is_first.then_some(0),
                stamp: Stamp::new(unix_ms, Some(tail.messages), kind),
                messages: is_first.into(),
                is_open: self.framer.bytes() > 0,
                content: Bytes::from(content),
            };
            tail.packets = run.end();
            tail.messages += u64::from(is_first);
            runs.push(run);
        }
        (Source { incarnation, topic }, runs)
    }
}

impl History {
    /// Adds a message that is not multicast. Returns an index that is not after its records.
    pub fn record_direct(&self, topic: TopicId, name: &Arc<str>, draft: Draft) -> Index {
        let kind = if self.is_durable() { HistoryKind::Durable } else { HistoryKind::Temporary };
        self.change(|State { log, schedule, direct }, now| {
            if self.limits.bytes() > 0 {
                let (source, runs) = direct.frame(topic, name, draft, kind, now);
                schedule.on_append(log.append_runs(LANE_TOPIC, source, name, runs, now));
            }
            now
        })
    }

    /// Whether direct records may be added now.
    pub fn admits_direct(&self) -> bool {
        self.admits(LANE_TOPIC)
    }

    /// The topics of the direct records that a new subscription may be owed.
    pub fn recent_direct_topics(&self) -> Vec<(TopicId, Arc<str>)> {
        let since = self.ago(KNOWN_EVERYWHERE);
        let recent = &mut self.lock().direct.recent;
        while recent.pop_front_if(|(at, ..)| *at < since).is_some() {}
        recent.iter().map(|(_, topic, name)| (*topic, Arc::clone(name))).collect()
    }

    /// Returns how far subscribers must read back before a message that is about to be multicast,
    /// if it closely follows direct records. Call [`end_direct`](Self::end_direct) once it is
    /// queued.
    pub fn direct_reach(&self, topic: TopicId) -> Option<Duration> {
        let last = self.lock().direct.tails.get(&topic)?.last?;
        // By a later time, subscribers have followed the offer.
        (last >= self.ago(2 * KNOWN_EVERYWHERE))
            .then(|| Duration::from_nanos(self.now().saturating_sub(last)) + KNOWN_EVERYWHERE)
    }

    /// Notes that a multicast message has followed a topic's direct records.
    pub fn end_direct(&self, topic: TopicId) {
        if let Some(tail) = self.lock().direct.tails.get_mut(&topic) {
            tail.last = None;
        }
    }
}
