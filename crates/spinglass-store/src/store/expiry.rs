//! Expiry of keys (TTL) and locks (leases): the task of each replica that proposes the ticks of the
//! [replicated clock](super::timers). Applying a tick deletes the expired keys, and releases the
//! expired locks in `State::expire_lock` (`state.rs`).
//!
//! The leader ticks. The other members take over in turn if it does not, and their waiting proposal
//! also makes the group replace a dead leader at once.
//!
//! The task also renews the sessions whose leases are [longer](super::lease_length) than their
//! timers. It proposes no tick that would expire one of them.

use std::collections::BTreeMap;
use std::time::Duration;

use super::command::{Change, Changed, Extended};
use super::replica::Replica;
use super::rpc::SESSIONS_MAX;
use super::state::State;
use super::timers::Tick;
use crate::ordered::Position;
use spinglass_node::env::{self, Instant};

/// The shortest interval between ticks of the replicated expiry clock, used while a timer is
/// pending or nearly due.
const TICK_MIN: Duration = Duration::from_millis(400);
const TICK_MAX: Duration = Duration::from_secs(5);
/// The extra delay before a non-leader proposes a tick of the expiry clock. Each further member
/// waits `MEMBER_FIRST` longer.
const LEADER_FIRST: Duration = Duration::from_millis(800);
const MEMBER_FIRST: Duration = Duration::from_millis(200);
/// An expiry tick that takes longer than this to commit indicates an outage, during which clients
/// could not renew their leases.
const COMMIT_MAX: Duration = Duration::from_secs(1);
/// How long before a long lease's expiry timer fires the leader re-arms it; other members use
/// `MEMBER_EXTENDS_AT`. The margin is wide because a replica of an earlier version may have joined,
/// and would not wait before expiring the lease.
const LEADER_EXTENDS_AT: Duration = Duration::from_secs(5);
const MEMBER_EXTENDS_AT: Duration = Duration::from_secs(4);
/// The maximum number of keys in one expiry command of a legacy store. The rest expire in later
/// rounds.
const KEYS_MAX: usize = 1_000;
/// In a legacy store, each member waits this much longer than the previous one before it proposes
/// to expire a key.
const TURN: Duration = Duration::from_secs(2);

/// Proposes the clock ticks that expire keys and locks, and extends long leases, until it is
/// cancelled.
pub(super) async fn run(replica: Replica) {
    expire_legacy(&replica).await;
    // The number of ticks, and a time that is no earlier than the proposal of the last one.
    let mut last = (u64::MAX, Instant::now());
    loop {
        let (number, due) = replica.read(|state| (state.timers.ticks, state.timers.next_due()));
        if number != last.0 {
            last = (number, Instant::now());
        }
        let Some(due) = due else {
            replica.signals.timers.notified().await;
            continue;
        };
        let Some(index) = replica.index() else {
            replica.until_live().await;
            last.1 = Instant::now();
            continue;
        };
        let (delay, extends_at) = match replica.is_leader() {
            true => (Duration::ZERO, LEADER_EXTENDS_AT),
            false => (LEADER_FIRST + MEMBER_FIRST * index, MEMBER_EXTENDS_AT),
        };
        let interval = (due / 4).clamp(TICK_MIN, TICK_MAX) + delay;
        let proposed = Instant::now();
        // More time has passed only if this process was stopped, or the clock had no timers.
        let elapsed = proposed.since(last.1).min(interval + COMMIT_MAX);
        let mut sessions = replica.read(|state| state.sessions_to_extend(elapsed.max(extends_at)));
        if !sessions.is_empty() {
            sessions.truncate(SESSIONS_MAX);
            let result = replica.propose(&Extended::Renew(sessions).into()).await;
            if !matches!(result, Ok(Changed::Renewed(_))) {
                env::sleep(TICK_MIN).await;
            }
            continue;
        }
        if elapsed < interval {
            env::timeout(interval - elapsed, replica.signals.timers.notified()).await;
            continue;
        }
        let elapsed_ms = u64::try_from(elapsed.as_millis()).unwrap_or(0);
        let applied = replica.read(|state| state.applied.0);
        let tick = Extended::Tick(Tick { number, elapsed_ms, applied });
        let result = replica.propose(&tick.into()).await;
        let is_own = matches!(result, Ok(Changed::Done(_))) && proposed.elapsed() < COMMIT_MAX;
        last = (number + 1, if is_own { proposed } else { Instant::now() });
    }
}

/// Expires keys by local timers, as agents of earlier releases do, until the store is upgraded.
async fn expire_legacy(replica: &Replica) {
    let (mut expiry, begun) = (LegacyExpiry::default(), Instant::now());
    while replica.read(|state| state.identity.is_none()) {
        env::timeout(Duration::from_secs(1), replica.signals.timers.notified()).await;
        let Some(index) = replica.index() else { continue };
        let expired = replica.read(|state| expiry.expired(state, begun.elapsed(), index as usize));
        if !expired.is_empty() {
            // If it fails, the next round finds the same keys.
            let _ = replica.propose(&Change::Expire(expired)).await;
        }
    }
}

/// The keys with a TTL, with the revision of each and the time at which this member first saw it.
#[derive(Debug, Default)]
struct LegacyExpiry(BTreeMap<String, (Position, Duration)>);

impl LegacyExpiry {
    /// Returns the keys whose TTL has passed, plus a delay that grows with this member's `index`. A
    /// TTL counts from when this member first saw the key, so a restart can delay expiry but never
    /// hasten it.
    fn expired(&mut self, state: &State, now: Duration, index: usize) -> Vec<(String, Position)> {
        self.0.retain(|key, _| state.timed.contains(key));
        let delay = TURN * u32::try_from(index).unwrap_or(u32::MAX);
        let mut expired = Vec::new();
        for key in &state.timed {
            let Some(entry) = state.entries.get(key) else { continue };
            let seen = self.0.entry(key.clone()).or_insert((entry.revision, now));
            if seen.0 != entry.revision {
                *seen = (entry.revision, now);
            }
            let ttl = entry.lasts.unwrap_or(Duration::MAX);
            if now.saturating_sub(seen.1) >= ttl.saturating_add(delay) {
                expired.push((key.clone(), entry.revision));
            }
            if expired.len() == KEYS_MAX {
                break;
            }
        }
        expired
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use spinglass_core::MemberId;

    use super::*;
    use crate::ordered::StateMachine as _;
    use crate::store::codec;
    use crate::store::command::KeyChange;

    const S: Duration = Duration::from_secs(1);

    #[test]
    fn setting_a_key_again_restarts_its_ttl() {
        let mut state = State::default();
        let mut at = 0;
        let mut set = |state: &mut State, ttl| {
            at += 1;
            let value = Some(Bytes::new());
            let change = KeyChange { key: "a".into(), expected: None, value, lasts: ttl };
            state.apply(
                Position(at),
                MemberId([1; 16]),
                &codec::change(&Change::Keys(vec![change])),
            );
        };
        let mut expiry = LegacyExpiry::default();
        set(&mut state, Some(5 * S));
        assert!(expiry.expired(&state, S, 0).is_empty());
        set(&mut state, Some(5 * S));
        assert!(expiry.expired(&state, 4 * S, 0).is_empty());
        assert!(expiry.expired(&state, 8 * S, 0).is_empty());
        assert_eq!(expiry.expired(&state, 9 * S, 0), [("a".into(), Position(2))]);
        assert!(expiry.expired(&state, 12 * S, 2).is_empty(), "others come first");
        assert_eq!(expiry.expired(&state, 13 * S, 2).len(), 1);
        set(&mut state, None);
        assert!(expiry.expired(&state, 99 * S, 0).is_empty());
    }
}
