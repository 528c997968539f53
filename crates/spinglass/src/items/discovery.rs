//! Decides when a new follower knows all sources of its topics.
//!
//! No member knows who holds items, so the follower asks all for some time. The announcements that
//! answer it may be late or lost, each on its own topic. So it also calls each holder from which
//! one has come for its *inventory*: the digests of all matching sources.
//!
//! Silence may also mean that the link has just begun to delay everything. So if nobody answers, it
//! calls the members of its region whose rows show that they follow the topics.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::MemberId;

use spinglass_node::connection::CallError;

/// The initial interval between a new replica's requests for digests (hellos). It doubles up to
/// 1/`HELLO_PART` of the discovery period.
const HELLO_INTERVAL_MS: u64 = 500;
const HELLO_PART: u64 = 4;
/// The maximum time by which congestion can extend the discovery of a topic's publishers. By then,
/// replicas have announced their digests five times unprompted.
const CONGESTION_DELAY_MAX_MS: u64 = 30_000;
/// How long failed requests for other replicas' digest lists may be retried, delaying the discovery
/// of a topic's publishers.
const CALLS_MAX_MS: u64 = 120_000;
/// The number of round trips allowed for a new subscription to propagate and its digest request to
/// be answered, including retransmissions.
const DISCOVERY_ROUND_TRIPS: u32 = 16;
/// The maximum number of replicas asked directly for their digest lists. For any others, discovery
/// relies on their announcements.
const HOLDERS_MAX: usize = 256;
/// The number of consecutive failed calls, with no message in between, after which a remote replica
/// is considered gone.
const FAILURES_MAX: u8 = 3;
/// The most members that are called only because of their rows.
const FOLLOWERS_MAX: usize = 8;
/// How long they are called before they count as gone. A holder announces unprompted by then.
const FOLLOWER_PATIENCE_MS: u64 = 6_000;

/// Whether a node is in contact with other members.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Reach {
    /// The node cannot reach any other member, although others exist.
    CutOff,
    /// The node is the only member.
    Alone,
    /// The node has started a moment ago, and is still meeting others.
    Joining,
    Region,
    Regions,
}

impl Reach {
    /// The time in milliseconds to allow for a subscription to propagate and for other replicas to
    /// announce their digests.
    const fn discovery_ms(self) -> u64 {
        match self {
            Self::Alone => 0,
            Self::Region => 2_000,
            Self::Regions => 5_000,
            Self::CutOff | Self::Joining => u64::MAX,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Call {
    Due,
    Open,
    Done,
    /// The call for the replica's digest list failed. The replica may be gone, or run an older
    /// release that accepts no connections.
    Failed,
}

#[derive(Debug, Clone)]
struct Holder {
    /// A topic on which the remote replica has sent a message, and on which it is therefore allowed
    /// to publish.
    topic: Arc<str>,
    call: Call,
    failures: u8,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Discovery {
    pub(super) since: u64,
    /// The total milliseconds by which congestion has postponed the discovery's start time,
    /// `since`.
    delay_ms: u64,
    /// The milliseconds that discovery needs on the slowest network path observed since it began.
    path_ms: u64,
    hello_at: u64,
    /// The time in milliseconds until which a failed call is not final, because congestion or a
    /// stalled link may have caused it.
    retry_until: u64,
    holders: BTreeMap<MemberId, Holder>,
    /// Whether a digest list has arrived from a replica that itself knows every publisher of the
    /// topics.
    has_all_sources: bool,
    /// Whether the table was searched for followers.
    has_searched: bool,
}

impl Discovery {
    pub(super) fn new(now_ms: u64) -> Self {
        Self { since: now_ms, hello_at: now_ms, ..Self::default() }
    }

    /// Copies this discovery's progress for a narrower topic pattern. Calls in flight become due
    /// again, since the copy makes its own.
    pub(super) fn narrowed(&self) -> Self {
        let mut narrowed = self.clone();
        let open = narrowed.holders.values_mut().filter(|it| it.call == Call::Open);
        for holder in open {
            holder.call = Call::Due;
        }
        narrowed
    }

    fn has_waited(&self, reach: Reach, now_ms: u64) -> bool {
        now_ms.saturating_sub(self.since) >= reach.discovery_ms().max(self.path_ms)
    }

    pub(super) fn is_over(&self, reach: Reach, now_ms: u64) -> bool {
        let is_settled = |it: &Holder| {
            it.call == Call::Done || it.call == Call::Failed && now_ms >= self.retry_until
        };
        if reach == Reach::Alone {
            return true;
        }
        self.has_waited(reach, now_ms) && !self.is_blind() && self.holders.values().all(is_settled)
    }

    /// Whether neither an answer nor the table has shown who may hold items.
    fn is_blind(&self) -> bool {
        self.holders.is_empty() && !self.has_all_sources && !self.has_searched
    }

    /// Whether nobody has answered in half of the wait, so that the table must be searched.
    pub(super) fn needs_search(&self, reach: Reach, now_ms: u64) -> bool {
        self.is_blind() && now_ms.saturating_sub(self.since) >= reach.discovery_ms() / 2
    }

    /// Takes the members whose rows show that they follow `topics`.
    pub(super) fn on_search(&mut self, topics: &str, followers: &[MemberId], now_ms: u64) {
        self.has_searched = true;
        self.retry_until = self.retry_until.max(now_ms + FOLLOWER_PATIENCE_MS);
        for follower in followers.iter().take(FOLLOWERS_MAX) {
            let new = || Holder { topic: topics.into(), call: Call::Due, failures: 0 };
            self.holders.entry(*follower).or_insert_with(new);
        }
    }

    /// Extends the time allowed for discovering a topic's publishers to suit `rtt`. It is capped at
    /// the time allowed across regions, since callers time out soon after that. Congestion restarts
    /// the wait, since all of a replica's answers may be lost.
    pub(super) fn on_paths(
        &mut self,
        reach: Reach,
        rtt: Duration,
        is_congested: bool,
        now_ms: u64,
    ) {
        if self.is_over(reach, now_ms) {
            return;
        }
        // A congested link also loses handshakes.
        let age_ms = now_ms.saturating_sub(self.since) + self.delay_ms;
        if is_congested && age_ms < CALLS_MAX_MS {
            self.retry_failed_calls();
            self.retry_until = self.retry_until.max(now_ms + Reach::Regions.discovery_ms());
        } else if self.has_searched && now_ms < self.retry_until {
            self.retry_failed_calls();
        }
        if self.has_waited(reach, now_ms) {
            return;
        }
        let needed_ms = (rtt * DISCOVERY_ROUND_TRIPS).as_millis() as u64;
        self.path_ms = self.path_ms.max(needed_ms).min(Reach::Regions.discovery_ms());
        if is_congested && !self.has_all_sources && self.delay_ms < CONGESTION_DELAY_MAX_MS {
            self.delay_ms += now_ms.saturating_sub(self.since);
            self.since = now_ms;
        }
    }

    fn retry_failed_calls(&mut self) {
        for holder in self.holders.values_mut().filter(|it| it.call == Call::Failed) {
            holder.call = Call::Due;
        }
    }

    /// Returns whether to ask other replicas for their digests now, and if so schedules the next
    /// request.
    pub(super) fn poll_hello(&mut self, reach: Reach, now_ms: u64) -> bool {
        let (Reach::Region | Reach::Regions) = reach else { return false };
        let is_due = (self.hello_at..self.since + reach.discovery_ms()).contains(&now_ms);
        if is_due {
            let age = now_ms.saturating_sub(self.since);
            let interval = age.clamp(HELLO_INTERVAL_MS, reach.discovery_ms() / HELLO_PART);
            // They back off on a congested link.
            self.hello_at = now_ms + interval + self.delay_ms;
        }
        is_due
    }

    /// Records that `from` sent a message on `topic`, which makes it a candidate to call for its
    /// digest list.
    pub(super) fn on_message(
        &mut self,
        from: MemberId,
        topic: &Arc<str>,
        reach: Reach,
        now_ms: u64,
    ) {
        if !self.has_waited(reach, now_ms)
            && !self.has_all_sources
            && self.holders.len() < HOLDERS_MAX
        {
            let new = || Holder { topic: Arc::clone(topic), call: Call::Due, failures: 0 };
            self.holders.entry(from).or_insert_with(new);
        }
        self.holders.entry(from).and_modify(|holder| holder.failures = 0);
    }

    /// Returns the next replica to call for its digest list, and a topic it holds. Concurrency
    /// starts low and each finished call allows two more, since the first list often suffices.
    pub(super) fn poll_call(&mut self) -> Option<(MemberId, Arc<str>)> {
        let count = |call| self.holders.values().filter(|it| it.call == call).count();
        (count(Call::Open) <= 1 + count(Call::Done) + count(Call::Failed)).then_some(())?;
        let due = self.holders.iter_mut().filter(|(_, it)| it.call == Call::Due);
        let (id, holder) = due.min_by_key(|(_, it)| it.failures)?;
        holder.call = Call::Open;
        Some((*id, Arc::clone(&holder.topic)))
    }

    /// Records the result of a call for a replica's digest list. `Ok(true)` means that the list
    /// covers all publishers, so no more calls are needed.
    pub(super) fn on_call_end(&mut self, id: MemberId, result: Result<bool, CallError>) {
        let Some(holder) = self.holders.get_mut(&id) else { return };
        holder.failures = holder.failures.saturating_add(1);
        holder.call = match result {
            Ok(_) => Call::Done,
            // Its row may stand for the items of a gateway, which are in another index.
            Err(CallError::Refused) if self.has_searched => Call::Done,
            Err(CallError::Timeout | CallError::Reset) if holder.failures < FAILURES_MAX => {
                Call::Due
            }
            Err(_) => Call::Failed,
        };
        if result == Ok(true) {
            self.since -= std::mem::take(&mut self.delay_ms);
            (self.has_all_sources, self.holders) = (true, BTreeMap::new());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const REACH: Reach = Reach::Region;

    fn with_holders(count: u8) -> Discovery {
        let mut discovery = Discovery::new(0);
        for it in 0..count {
            discovery.on_message(MemberId([it; 16]), &"a".into(), REACH, 100);
        }
        discovery
    }

    #[test]
    fn a_long_rtt_extends_item_discovery_only_while_it_is_in_progress() {
        for (rtt_ms, seen_at, expected_ms) in
            [(1, 500, 2_000), (250, 500, 4_000), (900, 500, 5_000), (250, 2_000, 2_000)]
        {
            let mut discovery = Discovery::new(0);
            discovery.on_search("a", &[], 0);
            discovery.on_paths(REACH, Duration::from_millis(rtt_ms), false, seen_at);
            assert_eq!((0..9_000).find(|ms| discovery.is_over(REACH, *ms)), Some(expected_ms));
        }
    }

    #[test]
    fn discovery_calls_replicas_until_one_lists_all_publishers_or_none_remain() {
        let calls = |result| {
            let (mut discovery, mut calls) = (with_holders(5), 0);
            while let Some((holder, _)) = discovery.poll_call() {
                assert!(!discovery.is_over(REACH, 60_000));
                discovery.on_call_end(holder, result);
                calls += 1;
            }
            assert!(discovery.is_over(REACH, 2_000) && !discovery.is_over(REACH, 1_999));
            calls
        };
        let results = [Ok(true), Ok(false), Err(CallError::Unavailable), Err(CallError::Timeout)];
        assert_eq!(results.map(calls), [1, 5, 5, 15]);
    }

    #[test]
    fn congestion_prolongs_item_discovery_unless_a_replica_lists_all_publishers() {
        let end = |has_all| {
            let mut discovery = with_holders(1);
            let (holder, _) = discovery.poll_call().unwrap();
            (0..60_000).step_by(100).find(|ms| {
                if *ms == 3_000 {
                    discovery.on_call_end(holder, Ok(has_all));
                }
                discovery.on_paths(REACH, Duration::ZERO, true, *ms);
                discovery.is_over(REACH, *ms)
            })
        };
        assert_eq!([true, false].map(end), [Some(3_000), Some(32_000)]);
    }
}
