//! The topics and patterns that a node follows.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::{Demand, DemandKind, MemberId, Pattern, PatternError};

use super::discovery::{Discovery, Reach};
use super::replica::Replica;
use super::{FOLLOWS_MAX, ItemError, PATTERNS_MAX};
use spinglass_node::connection::CallError;
use spinglass_node::delivery::topics::id_of;
use spinglass_node::env::Scoped;

/// The reserved topic for control messages that every item replica receives, such as digest and
/// page requests.
pub(super) const CONTROL_TOPIC: &str = "&items";
/// How long a node keeps replicating an item topic after its last use.
const LINGER_MS: u64 = 600_000;
/// How long after its last use an item topic cannot be evicted for another, since its writes may
/// still need retransmission.
const BUSY_MS: u64 = 15_000;

/// Maps an item topic or pattern to the reserved multicast topic or pattern that carries its
/// replication messages.
pub(super) fn carrier(topics: &str) -> String {
    format!("{CONTROL_TOPIC}/{topics}")
}

/// Parses an item topic or pattern, checking that it also fits the limits with the `&items/` prefix
/// added.
pub(super) fn parse(topics: &str) -> Result<Pattern, ItemError> {
    Pattern::new(&carrier(topics)).and_then(|_| Pattern::new(topics)).map_err(|error| {
        ItemError::Invalid(match error {
            PatternError::Length | PatternError::TooManyLevels => {
                "an item topic must have 1 to 248 bytes and at most 7 levels".into()
            }
            error => format!("invalid topic {topics:?}: {error}"),
        })
    })
}

/// The members that follow a topic, and then those whose rows cannot list all their subscriptions.
/// Rows have only hashes, so for a pattern these are all that use items.
fn followers(pattern: &Pattern, members: &[(MemberId, Demand)]) -> Vec<MemberId> {
    let is_wide = Pattern::has_wildcards(pattern.as_str());
    let topic = if is_wide { CONTROL_TOPIC.into() } else { carrier(pattern.as_str()) };
    let (id, mut certain, mut possible) = (id_of(&topic), Vec::new(), Vec::new());
    for (member, demand) in members {
        match demand.kind(id, &topic) {
            Some(DemandKind::Possible) => possible.push(*member),
            Some(_) => certain.push(*member),
            None => (),
        }
    }
    [certain, possible].concat()
}

/// A reference-counted guard that keeps the node replicating the items of a topic pattern while it
/// is held.
pub(super) type Lease = Arc<Pattern>;

struct Follow {
    lease: Lease,
    used_at: u64,
    discovery: Discovery,
    _task: Scoped,
}

pub(super) struct Follows {
    follows: BTreeMap<Pattern, Follow>,
    pub(super) reach: Reach,
}

impl Follows {
    pub(super) const fn new(reach: Reach) -> Self {
        Self { follows: BTreeMap::new(), reach }
    }

    pub(super) fn patterns(&self) -> impl Iterator<Item = &Pattern> {
        self.follows.keys()
    }

    /// Returns the longest-replicated pattern that matches every topic that `wanted` matches, if
    /// any.
    pub(super) fn covering(&self, wanted: &Pattern) -> Option<Pattern> {
        // As a topic, a `+` or `#` is matched only by a wildcard. But a `+` does not cover a `#`.
        let levels = |it: &Pattern| it.as_str().split('/').count();
        let is_open = |it: &Pattern| it.as_str().ends_with('#');
        let covers = |it: &Pattern| {
            it.matches(wanted.as_str())
                && (!is_open(wanted) || is_open(it) && levels(it) <= levels(wanted))
        };
        let covering = self.follows.iter().filter(|(pattern, _)| covers(pattern));
        covering
            .min_by_key(|(_, follow)| follow.discovery.since)
            .map(|(pattern, _)| pattern.clone())
    }

    /// Ensures that items matching `pattern` are replicated, calling `start` to spawn a receiver if
    /// needed. Returns a guard that keeps them so.
    pub(super) fn lease(
        &mut self,
        pattern: &Pattern,
        replica: &mut Replica,
        now_ms: u64,
        start: impl FnOnce() -> Scoped,
    ) -> Result<Lease, ItemError> {
        let mut discovery = Discovery::new(now_ms);
        if !self.follows.contains_key(pattern) {
            self.make_room(pattern, replica, now_ms)?;
            if let Some(wider) = self.covering(pattern).map(|wider| &self.follows[&wider]) {
                discovery = wider.discovery.narrowed();
            }
        }
        let follow = self.follows.entry(pattern.clone()).or_insert_with(|| Follow {
            lease: Arc::new(pattern.clone()),
            used_at: now_ms,
            discovery,
            _task: start(),
        });
        follow.used_at = now_ms;
        Ok(Arc::clone(&follow.lease))
    }

    /// If `new` would exceed the limit on replicated topics or patterns, evicts the least recently
    /// used one, preferring one without local writes.
    fn make_room(
        &mut self,
        new: &Pattern,
        replica: &mut Replica,
        now_ms: u64,
    ) -> Result<(), ItemError> {
        let is_wide = |it: &Pattern| Pattern::has_wildcards(it.as_str());
        let needs_wide =
            is_wide(new) && self.patterns().filter(|it| is_wide(it)).count() >= PATTERNS_MAX;
        if !needs_wide && self.follows.len() < FOLLOWS_MAX {
            return Ok(());
        }
        let unused = self.follows.values().filter(|it| {
            let is_quiet = !needs_wide && now_ms >= it.used_at + BUSY_MS;
            Arc::strong_count(&it.lease) == 1 && (is_wide(&it.lease) || is_quiet)
        });
        let oldest = unused.min_by_key(|it| (replica.has_written(&it.lease), it.used_at));
        let oldest = oldest.ok_or(ItemError::TooManyTopics)?;
        self.end(&Pattern::clone(&oldest.lease), replica);
        Ok(())
    }

    /// Whether any pattern whose items this node replicates matches `topic`.
    pub(super) fn receives(&self, topic: &str) -> bool {
        self.patterns().any(|pattern| pattern.matches(topic))
    }

    /// Stops replicating `pattern`, and discards the items of topics that no other replicated
    /// pattern matches.
    pub(super) fn end(&mut self, pattern: &Pattern, replica: &mut Replica) {
        self.follows.remove(pattern);
        for id in replica.source_ids() {
            if pattern.matches(&id.0) && !self.receives(&id.0) {
                replica.forget(&id);
            }
        }
    }

    /// Whether the discovery of publishers has finished for the topic pattern that `lease` holds.
    pub(super) fn is_discovered(&self, lease: &Lease, now_ms: u64) -> Result<bool, ItemError> {
        let follow = self.follows.get(lease).ok_or(ItemError::TooManyTopics)?;
        Ok(follow.discovery.is_over(self.reach, now_ms))
    }

    /// Whether all publishers on the topics matching `pattern` are known. Always `false` unless one
    /// replicated pattern covers all those topics.
    pub(super) fn knows_sources(&self, pattern: &Pattern, now_ms: u64) -> bool {
        self.covering(pattern)
            .is_some_and(|it| self.follows[&it].discovery.is_over(self.reach, now_ms))
    }

    /// Adjusts the timing of every publisher discovery to the longest known RTT and to congestion
    /// on the node's link.
    pub(super) fn on_paths(&mut self, rtt: Duration, is_congested: bool, now_ms: u64) {
        for follow in self.follows.values_mut() {
            follow.discovery.on_paths(self.reach, rtt, is_congested, now_ms);
        }
    }

    /// Reports `from` as a replica of `topic` to each unfinished discovery whose pattern matches.
    pub(super) fn on_message(&mut self, from: MemberId, topic: &Arc<str>, now_ms: u64) {
        for (pattern, Follow { discovery, .. }) in &mut self.follows {
            if !discovery.is_over(self.reach, now_ms) && pattern.matches(topic) {
                discovery.on_message(from, topic, self.reach, now_ms);
            }
        }
    }

    pub(super) fn needs_search(&self, now_ms: u64) -> bool {
        self.follows.values().any(|follow| follow.discovery.needs_search(self.reach, now_ms))
    }

    /// Gives the discoveries that nobody has answered the members that follow their topics.
    pub(super) fn search(&mut self, members: &[(MemberId, Demand)], now_ms: u64) {
        for (pattern, Follow { discovery, .. }) in &mut self.follows {
            if discovery.needs_search(self.reach, now_ms) {
                discovery.on_search(pattern.as_str(), &followers(pattern, members), now_ms);
            }
        }
    }

    /// Returns the next call to make for a digest list: the pattern to ask about, the member to
    /// call, and a topic that it holds.
    pub(super) fn poll_call(&mut self) -> Option<(Pattern, MemberId, Arc<str>)> {
        self.follows.iter_mut().find_map(|(pattern, follow)| {
            let (holder, topic) = follow.discovery.poll_call()?;
            Some((pattern.clone(), holder, topic))
        })
    }

    pub(super) fn on_call_end(
        &mut self,
        pattern: &Pattern,
        holder: MemberId,
        result: Result<bool, CallError>,
    ) {
        if let Some(follow) = self.follows.get_mut(pattern) {
            follow.discovery.on_call_end(holder, result);
        }
    }

    /// Stops replicating unused patterns, and restarts publisher discovery if the node was isolated
    /// or, per `has_paused`, not running.
    pub(super) fn tick(&mut self, reach: Reach, has_paused: bool, replica: &mut Replica, now: u64) {
        let was_apart = has_paused || !matches!(self.reach, Reach::Region | Reach::Regions);
        self.reach = reach;
        let mut unused = Vec::new();
        for (pattern, follow) in &mut self.follows {
            if was_apart {
                follow.discovery = Discovery::new(now);
            }
            if Arc::strong_count(&follow.lease) > 1 || replica.publishes(pattern.as_str()) {
                follow.used_at = now;
            } else if now > follow.used_at + LINGER_MS && !replica.has_written(pattern) {
                unused.push(pattern.clone());
            }
        }
        for pattern in &unused {
            self.end(pattern, replica);
        }
    }

    /// Returns a topic pattern for which a request for other replicas' digests is now due.
    pub(super) fn poll_hello(&mut self, now_ms: u64) -> Option<Pattern> {
        self.follows.iter_mut().find_map(|(pattern, follow)| {
            follow.discovery.poll_hello(self.reach, now_ms).then(|| pattern.clone())
        })
    }
}
