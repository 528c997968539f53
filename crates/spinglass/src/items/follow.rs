//! The topics and patterns that a node follows, and when their holders have had time to answer.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::{Pattern, PatternError};

use super::replica::Replica;
use super::{FOLLOWS_MAX, ItemError, PATTERNS_MAX};
use crate::env::Scoped;

/// The topic of the messages for all replicas.
pub(super) const CONTROL_TOPIC: &str = "&items";
/// A node follows a topic for this long after its last use.
const LINGER_MS: u64 = 600_000;
/// For this long after its last use, a topic is not given up for another: writes may need repairs.
const BUSY_MS: u64 = 15_000;
/// The first interval between hellos. It doubles up to this part of a discovery.
const HELLO_INTERVAL_MS: u64 = 500;
const HELLO_PART: u64 = 4;
/// A congested link delays a discovery for this long at most. By then, holders have also announced
/// their digests five times unasked.
const CONGESTION_DELAY_MAX_MS: u64 = 30_000;
/// The round trips in which a subscription becomes known and a hello is answered, with repairs.
const DISCOVERY_ROUND_TRIPS: u32 = 16;

/// The multicast topic that carries an item topic, or the pattern of such topics.
pub(super) fn carrier(topics: &str) -> String {
    format!("{CONTROL_TOPIC}/{topics}")
}

/// Checks a topic or a pattern of items.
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

/// The members that a node hears.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Reach {
    /// None, although there are others.
    CutOff,
    /// It is the only member.
    Alone,
    /// It has started a moment ago, and is still meeting others.
    Joining,
    Region,
    Regions,
}

impl Reach {
    /// The time in which a subscription becomes known, and holders announce what they have.
    const fn discovery_ms(self) -> u64 {
        match self {
            Self::Alone => 0,
            Self::Region => 2_000,
            Self::Regions => 5_000,
            Self::CutOff | Self::Joining => u64::MAX,
        }
    }
}

/// Keeps a follow from ending.
pub(super) type Lease = Arc<Pattern>;

struct Follow {
    lease: Lease,
    used_at: u64,
    since: u64,
    /// The time by which congestion has moved `since`.
    delay_ms: u64,
    /// The time that its discovery needs on the slowest path that was seen meanwhile.
    path_ms: u64,
    hello_at: u64,
    _task: Scoped,
}

impl Follow {
    fn is_discovered(&self, reach: Reach, now_ms: u64) -> bool {
        reach == Reach::Alone
            || now_ms.saturating_sub(self.since) >= reach.discovery_ms().max(self.path_ms)
    }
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

    /// The oldest follow that has all topics of a pattern.
    pub(super) fn covering(&self, wanted: &Pattern) -> Option<Pattern> {
        // As a topic, a `+` or `#` is matched only by a wildcard. But a `+` does not cover a `#`.
        let levels = |it: &Pattern| it.as_str().split('/').count();
        let is_open = |it: &Pattern| it.as_str().ends_with('#');
        let covers = |it: &Pattern| {
            it.matches(wanted.as_str())
                && (!is_open(wanted) || is_open(it) && levels(it) <= levels(wanted))
        };
        let covering = self.follows.iter().filter(|(pattern, _)| covers(pattern));
        covering.min_by_key(|(_, follow)| follow.since).map(|(pattern, _)| pattern.clone())
    }

    /// Follows a pattern, by a new task if necessary.
    pub(super) fn lease(
        &mut self,
        pattern: &Pattern,
        replica: &mut Replica,
        now_ms: u64,
        start: impl FnOnce() -> Scoped,
    ) -> Result<Lease, ItemError> {
        let (mut since, mut path_ms) = (now_ms, 0);
        if !self.follows.contains_key(pattern) {
            self.make_room(pattern, replica, now_ms)?;
            if let Some(wider) = self.covering(pattern).map(|wider| &self.follows[&wider]) {
                (since, path_ms) = (wider.since, wider.path_ms);
            }
        }
        let follow = self.follows.entry(pattern.clone()).or_insert_with(|| Follow {
            lease: Arc::new(pattern.clone()),
            used_at: now_ms,
            since,
            delay_ms: 0,
            path_ms,
            hello_at: now_ms,
            _task: start(),
        });
        follow.used_at = now_ms;
        Ok(Arc::clone(&follow.lease))
    }

    /// At a limit, ends the follow unused for longest, if possible one without writes.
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

    /// Whether a follow receives this topic.
    pub(super) fn receives(&self, topic: &str) -> bool {
        self.patterns().any(|pattern| pattern.matches(topic))
    }

    /// Ends a follow, and discards the topics that no other one has.
    pub(super) fn end(&mut self, pattern: &Pattern, replica: &mut Replica) {
        self.follows.remove(pattern);
        for id in replica.source_ids() {
            if pattern.matches(&id.0) && !self.receives(&id.0) {
                replica.forget(&id);
            }
        }
    }

    /// Whether the holders of a follow's topics have had the time to announce them.
    pub(super) fn is_discovered(&self, lease: &Lease, now_ms: u64) -> Result<bool, ItemError> {
        let follow = self.follows.get(lease).ok_or(ItemError::TooManyTopics)?;
        Ok(follow.is_discovered(self.reach, now_ms))
    }

    /// Extends the discoveries that are under way for this round trip, up to the time between
    /// regions: callers wait little longer.
    pub(super) fn on_round_trip(&mut self, rtt: Duration, now_ms: u64) {
        let needed_ms = (rtt * DISCOVERY_ROUND_TRIPS).as_millis() as u64;
        for follow in self.follows.values_mut().filter(|it| !it.is_discovered(self.reach, now_ms)) {
            follow.path_ms = follow.path_ms.max(needed_ms).min(Reach::Regions.discovery_ms());
        }
    }

    /// Starts the discoveries that are under way again, since their answers may be late or lost.
    pub(super) fn restart_discovery(&mut self, now_ms: u64) {
        for follow in self.follows.values_mut() {
            if !follow.is_discovered(self.reach, now_ms)
                && follow.delay_ms < CONGESTION_DELAY_MAX_MS
            {
                follow.delay_ms += now_ms.saturating_sub(follow.since);
                // Further hellos would add to the congestion.
                (follow.since, follow.hello_at) = (now_ms, now_ms + HELLO_INTERVAL_MS / 2);
            }
        }
    }

    /// Ends unused follows. `has_paused` says that the node was not running for a while.
    pub(super) fn tick(&mut self, reach: Reach, has_paused: bool, replica: &mut Replica, now: u64) {
        let was_apart = has_paused || !matches!(self.reach, Reach::Region | Reach::Regions);
        self.reach = reach;
        let mut unused = Vec::new();
        for (pattern, follow) in &mut self.follows {
            if was_apart {
                (follow.since, follow.delay_ms) = (now, 0);
            }
            if Arc::strong_count(&follow.lease) > 1 || replica.publishes(pattern.as_str()) {
                follow.used_at = now;
            } else if now > follow.used_at + LINGER_MS && !replica.has_written(pattern) {
                unused.push(pattern.clone());
            }
        }
        unused.iter().for_each(|pattern| self.end(pattern, replica));
    }

    /// A pattern whose holders are to be asked for their digests.
    pub(super) fn poll_hello(&mut self, now_ms: u64) -> Option<Pattern> {
        let (Reach::Region | Reach::Regions) = self.reach else { return None };
        let is_due =
            |it: &Follow| (it.hello_at..it.since + self.reach.discovery_ms()).contains(&now_ms);
        let follow = self.follows.values_mut().find(|it| is_due(it))?;
        let age = now_ms.saturating_sub(follow.since) + follow.delay_ms;
        follow.hello_at =
            now_ms + age.clamp(HELLO_INTERVAL_MS, self.reach.discovery_ms() / HELLO_PART);
        Some(Pattern::clone(&follow.lease))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_slow_path_extends_only_a_discovery_that_is_under_way() {
        for (rtt_ms, seen_at, expected_ms) in
            [(1, 500, 2_000), (250, 500, 4_000), (900, 500, 5_000), (250, 2_000, 2_000)]
        {
            let (mut follows, pattern) = (Follows::new(Reach::Region), parse("a").unwrap());
            let lease = Arc::new(pattern.clone());
            let follow = Follow {
                lease: Arc::clone(&lease),
                used_at: 0,
                since: 0,
                delay_ms: 0,
                path_ms: 0,
                hello_at: 0,
                _task: Scoped::spawn(async {}),
            };
            follows.follows.insert(pattern, follow);
            follows.on_round_trip(Duration::from_millis(rtt_ms), seen_at);
            let ends_at = (0..9_000).find(|ms| follows.is_discovered(&lease, *ms).unwrap());
            assert_eq!(ends_at, Some(expected_ms));
        }
    }
}
