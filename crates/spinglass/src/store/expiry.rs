//! Keys that go by themselves. The group's members must all do the same, so none of them may look
//! at a clock when it applies a change. Each member counts on its own, and asks the group to delete
//! a key whose time is over: the oldest member first, others later, should it have failed.

use std::collections::BTreeMap;
use std::time::Duration;

use super::state::State;
use crate::ordered::Position;

/// Keys in a request. The rest follows soon.
const KEYS_MAX: usize = 1_000;
/// The time that each member leaves to the one before it.
const TURN: Duration = Duration::from_secs(2);

/// The keys that go by themselves, with the revision of each and the time at which it was seen.
#[derive(Debug, Default)]
pub(super) struct Lasting(BTreeMap<String, (Position, Duration)>);

impl Lasting {
    /// The keys whose time is over, for the member at this place among all. A member that has just
    /// started counts from then on, so keys last longer, but never shorter.
    pub(super) fn over(
        &mut self,
        state: &State,
        now: Duration,
        place: usize,
    ) -> Vec<(String, Position)> {
        self.0.retain(|key, _| state.timed.contains(key));
        let patience = TURN * u32::try_from(place).unwrap_or(u32::MAX);
        let mut over = Vec::new();
        for key in &state.timed {
            let Some(entry) = state.entries.get(key) else { continue };
            let seen = self.0.entry(key.clone()).or_insert((entry.revision, now));
            if seen.0 != entry.revision {
                *seen = (entry.revision, now);
            }
            let lasts = entry.lasts.unwrap_or(Duration::MAX);
            if now.saturating_sub(seen.1) >= lasts.saturating_add(patience) {
                over.push((key.clone(), entry.revision));
            }
            if over.len() == KEYS_MAX {
                break;
            }
        }
        over
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use spinglass_core::MemberId;
    use tokio::sync::watch;

    use super::*;
    use crate::ordered::StateMachine as _;
    use crate::store::codec;
    use crate::store::state::{Change, KeyChange};

    const S: Duration = Duration::from_secs(1);

    #[test]
    fn a_key_that_is_set_again_lasts_on() {
        let mut state = State::new(watch::channel(Position::default()).0);
        let mut at = 0;
        let mut set = |state: &mut State, lasts| {
            at += 1;
            let value = Some(Bytes::new());
            let change = KeyChange { key: "a".into(), expected: None, value, lasts };
            state.apply(
                Position(at),
                MemberId([1; 16]),
                &codec::change(&Change::Keys(vec![change])),
            );
        };
        let mut lasting = Lasting::default();
        set(&mut state, Some(5 * S));
        assert!(lasting.over(&state, S, 0).is_empty());
        set(&mut state, Some(5 * S));
        assert!(lasting.over(&state, 4 * S, 0).is_empty());
        assert!(lasting.over(&state, 8 * S, 0).is_empty());
        assert_eq!(lasting.over(&state, 9 * S, 0), [("a".into(), Position(2))]);
        assert!(lasting.over(&state, 12 * S, 2).is_empty(), "others come first");
        assert_eq!(lasting.over(&state, 13 * S, 2).len(), 1);
        set(&mut state, None);
        assert!(lasting.over(&state, 99 * S, 0).is_empty());
    }
}
