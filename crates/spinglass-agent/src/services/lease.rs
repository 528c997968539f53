//! The lease of a pack's primary: a key of the store that its holder keeps writing. This part has
//! no clock and does no I/O.
//!
//! Invariant: a holder gives up [`HOLDS_FOR`] after it asked for its last write that succeeded.
//! Another instance takes the key only if the holder has released it, or after it has seen the same
//! revision for [`TAKEN_AFTER`]. A key that has vanished was not released: its holder may not know
//! yet. No clocks are compared, and no failure detector has a say.

use std::time::Duration;

use spinglass::Position;

pub(super) const HOLDS_FOR: Duration = Duration::from_secs(5);
/// How long a primary's lease must go unrenewed before a standby takes over: the lease's TTL plus
/// the `demote` hook's timeout, plus 10 % for clock drift.
const TAKEN_AFTER: Duration = Duration::from_secs(10);
/// The cap on how much of the time between two lease reads counts towards a standby's takeover
/// timer. Store outages must not count, since the primary cannot renew during them either.
const GAP_MAX: Duration = Duration::from_secs(2);

/// The state of a failover group's lease, as read from its key in the store.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Lease {
    #[default]
    Missing,
    Held(Position),
    /// The last holder was demoted and released the lease at this revision.
    Released(Position),
}

impl Lease {
    /// Returns the revision that a compare-and-swap of the lease key must expect; 0 if the key is
    /// missing.
    pub(super) const fn revision(self) -> Position {
        match self {
            Self::Missing => Position(0),
            Self::Held(revision) | Self::Released(revision) => revision,
        }
    }
}

/// A standby instance's observations of the primary's lease, from which it decides when it may take
/// over.
#[derive(Debug, Default)]
pub(super) struct Rival {
    lease: Lease,
    read_at: Duration,
    unchanged: Duration,
    /// Whether a primary is known to exist or to have existed. If so, a missing lease key does not
    /// mean that this is the group's first election.
    knows_of_primary: bool,
    /// Whether the key-value store was replaced and the lease key has not been written since. A
    /// lease that looks released may then still be held through the old store.
    is_store_new: bool,
}

impl Rival {
    /// Records that a primary exists, so that a missing lease key is no longer treated as free.
    pub(super) const fn note_primary(&mut self) {
        self.knows_of_primary = true;
    }

    /// Restarts the takeover timer because the store was replaced and `lease` was read from the new
    /// one.
    pub(super) const fn note_new_store(&mut self, now: Duration, lease: Lease) {
        let unchanged = Duration::ZERO;
        *self = Self { lease, read_at: now, unchanged, is_store_new: true, ..*self };
    }

    /// Records the lease as read at `now`. Returns whether it may be taken, because it is free or
    /// has been unchanged for `TAKEN_AFTER`.
    pub(super) fn may_take(&mut self, now: Duration, lease: Lease) -> bool {
        if lease == self.lease {
            self.unchanged += now.saturating_sub(self.read_at).min(GAP_MAX);
        } else {
            (self.unchanged, self.is_store_new) = (Duration::ZERO, false);
        }
        (self.lease, self.read_at) = (lease, now);
        self.knows_of_primary |= lease != Lease::Missing;
        let is_free = match lease {
            Lease::Missing => !self.knows_of_primary,
            Lease::Held(_) => false,
            Lease::Released(_) => !self.is_store_new,
        };
        is_free || self.unchanged >= TAKEN_AFTER
    }
}

/// The primary's record of its last successful lease write, from which the lease's expiry follows.
#[derive(Debug, Clone, Copy)]
pub(super) struct Holder {
    /// The store revision at which the primary last wrote its lease.
    pub(super) revision: Position,
    /// When the primary sent its last successful request to acquire or renew the lease.
    pub(super) asked: Duration,
}

impl Holder {
    pub(super) fn holds(&self, now: Duration) -> bool {
        now < self.asked + HOLDS_FOR
    }
}

#[cfg(test)]
mod tests {
    use spinglass_core::Prng;

    use super::*;
    use crate::services::watchdog::STOP_TIMEOUT;

    const TICK: Duration = Duration::from_millis(250);

    #[derive(Default)]
    struct Instance {
        rival: Rival,
        holder: Option<Holder>,
        /// An in-flight lease write: the revision that it expects, and its outcome once the store
        /// has applied it.
        call: Option<(Holder, Option<Option<Position>>)>,
        /// The simulation tick until which this instance may accept writes as primary, unless it is
        /// paused.
        serves_until: u32,
        cut_until: u32,
        paused_until: u32,
    }

    impl Instance {
        /// Advances this instance's simulated lease write by one step. Returns the new term if the
        /// instance becomes primary.
        fn step(&mut self, now: Duration, stored: &mut Position) -> Option<Position> {
            match self.call.take() {
                Some((call, None)) => {
                    let fits = call.revision == *stored;
                    stored.0 += u64::from(fits);
                    self.call = Some((call, Some(fits.then_some(*stored))));
                }
                Some((call, Some(outcome))) => {
                    let holder = outcome.map(|revision| Holder { revision, ..call });
                    let before =
                        std::mem::replace(&mut self.holder, holder.filter(|it| it.holds(now)));
                    return self.holder.filter(|_| before.is_none()).map(|it| it.revision);
                }
                None => {
                    let lease = if stored.0 == 0 { Lease::Missing } else { Lease::Held(*stored) };
                    let free = self.rival.may_take(now, lease).then_some(*stored);
                    let expected = self.holder.map(|it| it.revision).or(free);
                    self.call = expected.map(|revision| (Holder { revision, asked: now }, None));
                }
            }
            None
        }
    }

    /// Returns how many reads of an unchanged `lease`, one per second, pass before the standby
    /// `rival` may take it over.
    fn reads_before_taking(rival: &mut Rival, lease: Lease) -> Option<u64> {
        let start = rival.read_at;
        (0..60).find(|second| rival.may_take(start + Duration::from_secs(*second), lease))
    }

    #[test]
    fn a_standby_takes_a_lease_at_once_only_if_it_was_never_held_or_was_released() {
        let (mut rival, released) = (Rival::default(), Lease::Released(Position(8)));
        assert_eq!(reads_before_taking(&mut rival, Lease::Missing), Some(0));
        assert_eq!(reads_before_taking(&mut rival, Lease::Held(Position(7))), Some(10));
        assert_eq!(reads_before_taking(&mut rival, Lease::Missing), Some(10));
        assert_eq!(reads_before_taking(&mut rival, released), Some(0));
        rival.note_new_store(rival.read_at, released);
        assert_eq!(reads_before_taking(&mut rival, released), Some(10));
        let mut newcomer = Rival::default();
        newcomer.note_primary();
        assert_eq!(reads_before_taking(&mut newcomer, Lease::Missing), Some(10));
    }

    /// Checks that there are never two primaries while three instances are randomly partitioned and
    /// paused, even during store calls. Their clocks have large offsets and drift by up to 8 %.
    #[test]
    fn lease_simulation_never_has_two_primaries_in_ten_thousand_random_runs() {
        for seed in 0..10_000 {
            let (mut rng, mut stored, mut term) = (Prng::new(seed), Position(0), Position(0));
            let clocks = [(); 3].map(|()| (rng.below(1 << 20) as u32, 96 + rng.below(9) as u32));
            let mut all: [Instance; 3] = Default::default();
            // Faults end by tick 240, and 15 s later there is a primary.
            for tick in 1..=300 {
                let (victim, until) =
                    (&mut all[rng.index(3)], (tick + rng.below(80) as u32).min(240));
                match rng.index(40) {
                    0 => victim.cut_until = until,
                    1 => victim.paused_until = until,
                    _ => (),
                }
                for (it, (offset, speed)) in all.iter_mut().zip(clocks) {
                    let now = TICK * (offset + tick) * speed / 100;
                    if tick < it.paused_until {
                        continue;
                    }
                    it.holder.take_if(|holder| !holder.holds(now));
                    if let Some(new) =
                        (tick >= it.cut_until).then(|| it.step(now, &mut stored)).flatten()
                    {
                        assert!(new > term, "seed {seed}: a term comes twice");
                        term = new;
                    }
                    if it.holder.is_some() {
                        it.serves_until = tick + STOP_TIMEOUT.div_duration_f32(TICK) as u32;
                    }
                }
                assert!(
                    all.iter().filter(|it| tick <= it.serves_until).count() <= 1,
                    "seed {seed}"
                );
            }
            assert!(all.iter().any(|it| it.holder.is_some()), "seed {seed}: no primary");
        }
    }
}
