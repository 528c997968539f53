//! Corrects this host's wall clock by those of its neighbours.
//!
//! A member dates what it issues, and refuses rows from the future. So all others would refuse the
//! rows of a member whose clock is ahead, and a member whose clock is behind would refuse theirs.
//! Therefore each member uses the time of most of its neighbours if its own clock differs from that
//! by more than [`FAR_MS`].
//!
//! ```text
//!  a ── probe 17 ────────────▶ b
//!  a ◀── answer 17, time 17: 12:00:05 ── b     exact
//!  a ◀── a row that b issued at 12:00:05 ───   it was 12:00:05 there, or is later by now
//! ```
//!
//! The member uses the lower median of all neighbours' clocks and its own, if three in five agree
//! with it. So no minority can move a clock; if clocks differ in many ways, none moves; and of two
//! members alone, only the one that is ahead moves. A neighbour that has not reported a different
//! time votes for this member's clock, so nothing is stored or counted while clocks agree.
//!
//! Invariants: each neighbour has one vote; the correction changes only in a round, and only after
//! the votes have supported it for [`SURE_AFTER`].

use alloc::vec::Vec;
use core::time::Duration;

use crate::id::MemberId;
use crate::table::SKEW_MAX_MS;
use crate::time::{Instant, Now};

/// The clock skew relative to its peers, in milliseconds, at which a member starts to correct its
/// own clock.
///
/// Members accept rows from up to a minute ahead, so two members that are this far off to either
/// side still accept each other's rows.
const FAR_MS: u64 = 10_000;
/// The clock skew threshold, in milliseconds, while a correction is active, and the smallest change
/// of a correction. It is lower than [`FAR_MS`] to provide hysteresis.
const NEAR_MS: u64 = 5_000;
/// The longest expected gossip delay of a table row's update, from its publisher to a member that
/// holds the previous version.
const ROW_DELAY_MS: i64 = 15_000;
/// Clocks that differ by less than this count as agreeing, since one may be known exactly and the
/// other only from a delayed table row.
const ALIKE_MS: u64 = ROW_DELAY_MS as u64 + NEAR_MS;
/// How long most neighbours' clocks must support a clock correction before it is applied.
const SURE_AFTER: Duration = Duration::from_secs(3);
/// The delay before correcting the local clock in a tie, where half of the clocks are ahead. It
/// lets those members correct their own clocks first, if their version supports that.
const PATIENCE: Duration = Duration::from_secs(30);
/// How long a sample of a neighbour's clock stays valid: several refresh intervals of its table
/// row.
const COUNTS_FOR: Duration = Duration::from_secs(300);
/// How long a clock sample stays valid if its member is missing from the membership table, either
/// because it has left or because its rows are being rejected.
const ABSENT_COUNTS_FOR: Duration = Duration::from_secs(30);
/// Maximum number of neighbours with differing clocks that are tracked: the table's default row
/// limit. Further ones are ignored.
const OTHERS_MAX: usize = 4096;
/// Maximum number of future-dated table rows whose signatures are checked in one gossip round.
const EARLY_PER_ROUND: u32 = 16;
/// The wall clock counts as stepped if it deviates from the elapsed monotonic time by this many
/// milliseconds.
const STEP_MS: u64 = 1_000;

/// The source of a sample of a neighbour's clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Source {
    /// The neighbour reported the time in answer to a probe.
    Reported,
    /// From the timestamp of a table row that replaced an older version, and so arrived soon after
    /// it was published.
    Row,
    /// From the timestamp of a future-dated table row: the neighbour's clock shows this time or a
    /// later one.
    EarlyRow,
}

/// The estimated offset of a neighbour's clock, with the source and age of the estimate.
#[derive(Debug, Clone, Copy)]
struct Other {
    member: MemberId,
    /// How far the neighbour's clock is ahead of this host's.
    ahead_ms: i64,
    source: Source,
    last_seen: Instant,
    /// When any timestamp last arrived from this neighbour, including ones too imprecise to use.
    last_received: Instant,
}

/// Estimates the neighbours' clock offsets, and from them a correction for this host's wall clock.
#[derive(Debug, Default)]
pub(crate) struct Clock {
    /// The offset added to the host's wall clock to correct its skew, in milliseconds.
    correction_ms: i64,
    /// The host's uncorrected clock reading in the previous gossip round, for detecting clock
    /// steps.
    last: Now,
    /// The estimated offsets of the neighbours' clocks, sorted by member.
    others: Vec<Other>,
    /// When the neighbours' clocks began to support a correction other than the current one.
    since: Option<Instant>,
    /// The ids of the last two probes sent. Only answers to these count as clock samples.
    asked: [u64; 2],
    early_left: u32,
    /// Whether the clock skew between members exceeds the tolerated limit, while too few clocks
    /// agree to determine a correction.
    is_disputed: bool,
    /// The uncorrected wall time at the last send, which is reported to peers. Reporting corrected
    /// times would keep members at a wrong time after their clocks are fixed.
    pub(crate) wall_ms: u64,
}

impl Clock {
    /// Returns the offset added to the host's wall clock, in milliseconds; 0 while that clock
    /// agrees with most peers' clocks.
    pub(crate) const fn correction_ms(&self) -> i64 {
        self.correction_ms
    }

    pub(crate) const fn is_disputed(&self) -> bool {
        self.is_disputed
    }

    /// Applies the clock correction to the host's time.
    pub(crate) const fn date(&self, host: Now) -> Now {
        Now { wall_ms: host.wall_ms.saturating_add_signed(self.correction_ms), ..host }
    }

    /// Converts a skew-corrected time back to the host's own clock.
    pub(crate) const fn host(&self, now: Now) -> Now {
        Now { wall_ms: now.wall_ms.saturating_add_signed(-self.correction_ms), ..now }
    }

    /// Returns how far a timestamp is ahead of the host's wall clock, in milliseconds.
    fn ahead_ms(&self, reported_ms: u64, now: Now) -> i64 {
        let difference = i128::from(reported_ms) - i128::from(self.host(now).wall_ms);
        let highest = i128::from(i64::MAX / 4);
        i64::try_from(difference.clamp(-highest, highest)).unwrap_or_default()
    }

    /// Whether a neighbour's timestamp could affect the clock correction: it is far off, or some
    /// clocks already differ.
    pub(crate) fn is_news(&self, reported_ms: u64, now: Now) -> bool {
        !self.others.is_empty() || self.is_far(self.ahead_ms(reported_ms, now))
    }

    const fn is_far(&self, ahead_ms: i64) -> bool {
        let limit_ms = if self.correction_ms == 0 { FAR_MS } else { NEAR_MS };
        ahead_ms.unsigned_abs() >= limit_ms
    }

    /// Spends one of this round's signature checks for future-dated table rows. Returns `false` if
    /// none is left.
    pub(crate) const fn may_check(&mut self) -> bool {
        crate::budget::take_one(&mut self.early_left)
    }

    /// Records the id of an outgoing probe, so that the timestamp in its reply is accepted as a
    /// clock sample.
    pub(crate) const fn ask(&mut self, number: u64) {
        let [last, _] = self.asked;
        self.asked = [number, last];
    }

    /// Records the timestamp in a neighbour's probe reply as a clock sample, if it answers a recent
    /// probe.
    pub(crate) fn on_answer(&mut self, member: MemberId, number: u64, reported_ms: u64, now: Now) {
        if let Some(asked) = self.asked.iter_mut().find(|asked| **asked == number && number != 0) {
            *asked = 0;
            self.note(member, reported_ms, Source::Reported, now);
        }
    }

    /// Updates the estimated offset of a neighbour's clock from a timestamp, unless the current
    /// estimate is more precise.
    pub(crate) fn note(&mut self, member: MemberId, reported_ms: u64, source: Source, now: Now) {
        let ahead_ms = match (self.ahead_ms(reported_ms, now), source) {
            // The row may have taken this long to arrive.
            (ahead_ms @ ..0, Source::Row) => (ahead_ms + ROW_DELAY_MS).min(0),
            (ahead_ms, _) => ahead_ms,
        };
        let position = self.others.binary_search_by_key(&member, |other| other.member);
        let is_better = |known: &Other| {
            // A row that took longer is less precise than the one before it.
            let is_old = now.monotonic.since(known.last_seen) > COUNTS_FOR;
            let was_set = ahead_ms < known.ahead_ms - ROW_DELAY_MS - FAR_MS as i64;
            source == Source::Reported
                || is_old
                || known.source != Source::Reported && (ahead_ms > known.ahead_ms || was_set)
        };
        let (last_seen, last_received) = (now.monotonic, now.monotonic);
        let other = Other { member, ahead_ms, source, last_seen, last_received };
        match position {
            Ok(at) if self.others.get(at).is_some_and(is_better) => {
                if let Some(known) = self.others.get_mut(at) {
                    *known = other;
                }
            }
            // While others differ, a neighbour that reports the right time is remembered, too: its
            // rows may have corrected dates.
            Err(at)
                if (self.is_far(ahead_ms)
                    || source == Source::Reported && !self.others.is_empty())
                    && self.others.len() < OTHERS_MAX =>
            {
                self.others.insert(at, other);
            }
            Ok(at) => {
                if let Some(it) = self.others.get_mut(at) {
                    it.last_received = last_received;
                }
            }
            Err(_) => (),
        }
    }

    /// Updates the clock correction once per round to follow the majority of `neighbours`, which
    /// may be unordered and contain duplicates. Returns the corrected time if the correction
    /// changed.
    pub(crate) fn on_round(
        &mut self,
        now: Now,
        neighbours: impl Iterator<Item = MemberId>,
    ) -> Option<Now> {
        (self.early_left, self.is_disputed) = (EARLY_PER_ROUND, false);
        if now.wall_ms == 0 && self.correction_ms < 0 {
            // The host's clock was set back so far that the corrected time has saturated. The
            // host's time cannot be recovered from that, so the estimate starts again.
            *self = Self::default();
            return Some(now);
        }
        let host = self.host(now);
        let has_undone = self.detect_step(host);
        self.others.retain(|other| now.monotonic.since(other.last_seen) <= COUNTS_FOR);
        if !self.others.iter().any(|other| self.is_far(other.ahead_ms)) {
            self.others.clear();
        }
        if has_undone || self.others.is_empty() && self.correction_ms == 0 {
            self.since = None;
            return has_undone.then(|| self.date(host));
        }
        let mut neighbours: Vec<MemberId> = neighbours.collect();
        neighbours.sort_unstable();
        neighbours.dedup();
        self.forget_departed(&neighbours, now.monotonic);
        let vote = self.vote(&neighbours);
        let is_refused = |other: &Other| other.ahead_ms.unsigned_abs() > SKEW_MAX_MS;
        self.is_disputed = vote.is_none() && self.others.iter().any(is_refused);
        let (wanted_ms, patience) = vote.unwrap_or((0, SURE_AFTER));
        if wanted_ms.abs_diff(self.correction_ms) < NEAR_MS {
            self.since = None;
            return None;
        }
        let since = *self.since.get_or_insert(now.monotonic);
        if now.monotonic.since(since) < patience {
            return None;
        }
        (self.correction_ms, self.since) = (wanted_ms, None);
        Some(self.date(host))
    }

    /// Drops the clock samples of departed members, which could outnumber the others after churn. A
    /// member that is alone keeps them, and so its correction.
    fn forget_departed(&mut self, neighbours: &[MemberId], now: Instant) {
        let is_here = |other: &Other| {
            now.since(other.last_received) <= ABSENT_COUNTS_FOR
                || neighbours.binary_search(&other.member).is_ok()
        };
        if !neighbours.is_empty() || self.others.iter().any(is_here) {
            self.others.retain(is_here);
        }
    }

    /// Returns the clock correction that the majority of clocks supports, and how long that
    /// majority must persist before it is applied.
    fn vote(&self, neighbours: &[MemberId]) -> Option<(i64, Duration)> {
        let of = |member: &MemberId| self.others.binary_search_by_key(member, |it| it.member);
        let agreeing = neighbours.iter().filter(|it| of(it).is_err()).count();
        let mut clocks: Vec<i64> = self.others.iter().map(|other| other.ahead_ms).collect();
        clocks.resize(clocks.len() + agreeing + 1, 0);
        clocks.sort_unstable();
        let at = |position: usize| clocks.get(position).copied().filter(|it| self.is_far(*it));
        let lower = at((clocks.len() - 1) / 2);
        // A neighbour that reports its time also corrects it. Two that move would swap clocks.
        let is_uncorrected = self.others.iter().all(|it| it.source != Source::Reported);
        let upper = at(clocks.len() / 2).filter(|_| lower.is_none() && is_uncorrected);
        let wanted = match (lower, upper) {
            (Some(lower), _) => (lower, SURE_AFTER),
            (None, Some(upper)) => (upper, PATIENCE),
            (None, None) => (0, SURE_AFTER),
        };
        let agreeing = clocks.iter().filter(|it| it.abs_diff(wanted.0) < ALIKE_MS).count();
        (clocks.len() <= 2 || agreeing * 5 >= clocks.len() * 3).then_some(wanted)
    }

    /// Detects a step of the host's wall clock and adjusts all offsets by it. Returns whether the
    /// step ended the need for a correction.
    fn detect_step(&mut self, host: Now) -> bool {
        let last = core::mem::replace(&mut self.last, host);
        let passed = host.monotonic.since(last.monotonic).as_millis();
        let passed = u64::try_from(passed).unwrap_or(u64::MAX);
        let expected = last.wall_ms.saturating_add(passed);
        if last == Now::default() || host.wall_ms.abs_diff(expected) < STEP_MS {
            return false;
        }
        let stepped = i128::from(host.wall_ms) - i128::from(expected);
        let highest = i128::from(i64::MAX / 4);
        let stepped = i64::try_from(stepped.clamp(-highest, highest)).unwrap_or_default();
        // The neighbours' clocks did not move, so the differences to them change by the step.
        for other in &mut self.others {
            other.ahead_ms = other.ahead_ms.saturating_sub(stepped);
        }
        if self.correction_ms == 0 {
            return false;
        }
        self.correction_ms = self.correction_ms.saturating_sub(stepped);
        let is_undone = self.correction_ms.unsigned_abs() < NEAR_MS;
        if is_undone {
            self.correction_ms = 0;
        }
        is_undone
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START_MS: u64 = 1_800_000_000_000;

    /// Returns the reading, at `second` seconds into a test, of a clock that is `off_ms` ahead of
    /// the true time.
    fn host(second: u64, off_ms: i64) -> Now {
        let monotonic = Instant::from_nanos(second * 1_000_000_000);
        Now { monotonic, wall_ms: (START_MS + second * 1_000).saturating_add_signed(off_ms) }
    }

    fn member(number: usize) -> MemberId {
        MemberId(u128::to_le_bytes(number as u128 + 1))
    }

    /// A simulated group of members that exchange clock readings once a second.
    struct Group {
        clocks: Vec<Clock>,
        off_ms: Vec<i64>,
        second: u64,
    }

    impl Group {
        fn new(off_ms: &[i64]) -> Self {
            let clocks = off_ms.iter().map(|_| Clock::default()).collect();
            Self { clocks, off_ms: off_ms.into(), second: 0 }
        }

        fn run(&mut self, seconds: u64) {
            for _ in 0..seconds {
                self.second += 1;
                let times: Vec<u64> =
                    self.off_ms.iter().map(|it| host(self.second, *it).wall_ms).collect();
                for own in 0..self.clocks.len() {
                    let now = self.now(own);
                    let others = (0..times.len()).filter(|other| *other != own);
                    let clock = &mut self.clocks[own];
                    for other in others.clone() {
                        clock.ask(7);
                        clock.on_answer(member(other), 7, times[other], now);
                    }
                    clock.on_round(now, others.map(member));
                }
            }
        }

        fn now(&self, own: usize) -> Now {
            self.clocks[own].date(host(self.second, self.off_ms[own]))
        }

        /// Each corrected clock's offset from the true time, in milliseconds.
        fn errors(&self) -> Vec<i64> {
            let error = |own| self.now(own).wall_ms as i64 - host(self.second, 0).wall_ms as i64;
            (0..self.clocks.len()).map(error).collect()
        }
    }

    #[test]
    fn clocks_are_corrected_to_the_majority_or_to_the_earlier_of_two() {
        for (off_ms, expected) in [
            (&[0, 300_000][..], &[0, 0][..]),
            (&[-300_000, 0], &[-300_000, -300_000]),
            (&[0, 0, -300_000], &[0, 0, 0]),
            (&[0, 300_000, 0], &[0, 0, 0]),
            (&[0, 300_000, -7_200_000, 0, 0], &[0, 0, 0, 0, 0]),
            (&[0, 0, 300_000, 300_000, 300_000], &[300_000; 5]),
            (&[3_000, -4_000, 0, 2_000], &[3_000, -4_000, 0, 2_000]),
        ] {
            let mut group = Group::new(off_ms);
            group.run(10);
            assert_eq!(group.errors(), expected, "{off_ms:?}");
            group.run(100);
            assert_eq!(group.errors(), expected, "{off_ms:?}, later");
        }
    }

    #[test]
    fn large_clock_skew_without_a_majority_is_flagged_as_unresolved() {
        for (off_ms, is_disputed) in [
            (&[0, 42_000, 0, 300_000], true),
            (&[0, 42_000, 0, -42_000], false),
            (&[0, 0, 0, 300_000], false),
        ] {
            let mut group = Group::new(off_ms);
            group.run(10);
            assert_eq!(group.clocks[0].is_disputed(), is_disputed, "{off_ms:?}");
        }
    }

    #[test]
    fn clock_offsets_of_departed_members_expire_unless_no_peer_remains() {
        for (neighbours, expected) in [(2, 0), (0, 90_000)] {
            let mut clock = Clock::default();
            for gone in 10..20 {
                clock.note(member(gone), host(1, 90_000).wall_ms, Source::Reported, host(1, 0));
            }
            for second in 1..60 {
                clock.on_round(clock.date(host(second, 0)), (0..neighbours).map(member));
                assert!(second != 10 || clock.correction_ms() == 90_000);
            }
            assert_eq!(clock.correction_ms(), expected);
        }
    }

    #[test]
    fn clock_skew_correction_ends_as_soon_as_the_host_clock_is_fixed() {
        let mut group = Group::new(&[0, 300_000, 0]);
        group.run(10);
        assert_eq!(group.clocks[1].correction_ms(), -300_000);
        group.off_ms[1] = 0;
        group.run(1);
        assert_eq!(group.clocks[1].correction_ms(), 0);
        // A clock that is set wrong is corrected.
        group.off_ms[0] = -600_000;
        group.run(10);
        assert_eq!(group.errors(), [0, 0, 0]);
    }

    #[test]
    fn a_clock_follows_its_only_peer_after_30_seconds_if_the_peer_stays_ahead() {
        let (mut clock, other) = (Clock::default(), member(1));
        for second in 1..60 {
            let now = clock.date(host(second, 0));
            let reported_ms = host(second, 300_000).wall_ms;
            clock.note(other, reported_ms, Source::EarlyRow, now);
            clock.on_round(now, core::iter::once(other));
            let expected = if second < 31 { 0 } else { 300_000 };
            assert_eq!(clock.correction_ms(), expected, "in second {second}");
        }
    }

    #[test]
    fn timestamps_in_delayed_gossip_cause_no_clock_correction() {
        let mut clock = Clock::default();
        for second in 1..600 {
            let now = clock.date(host(second, 0));
            for number in 0..5 {
                let delay_ms = second * 7919 * (number as u64 + 1) % 20_000;
                clock.note(member(number), now.wall_ms - delay_ms, Source::Row, now);
            }
            assert_eq!(clock.on_round(now, (0..5).map(member)), None);
        }
    }

    #[test]
    fn unsolicited_and_duplicate_clock_sync_replies_are_ignored() {
        let (mut clock, now) = (Clock::default(), host(1, 0));
        let far_ms = now.wall_ms + 300_000;
        clock.on_answer(member(1), 0, far_ms, now);
        clock.on_answer(member(1), 9, far_ms, now);
        assert!(clock.others.is_empty());
        clock.ask(9);
        clock.on_answer(member(1), 9, far_ms, now);
        clock.on_answer(member(2), 9, far_ms, now);
        assert_eq!(clock.others.len(), 1);
    }

    #[test]
    fn extreme_timestamps_do_not_overflow() {
        let mut clock = Clock::default();
        for (second, reported_ms) in [0, u64::MAX, 1, u64::MAX / 2].into_iter().enumerate() {
            for wall_ms in [0, u64::MAX, START_MS] {
                let monotonic = Instant::from_nanos(second as u64 * 10_000_000_000);
                let now = clock.date(Now { monotonic, wall_ms });
                for source in [Source::Reported, Source::Row, Source::EarlyRow] {
                    clock.note(member(second), reported_ms, source, now);
                }
                clock.on_round(now, core::iter::empty());
            }
        }
    }

    #[test]
    fn a_corrected_clock_that_is_reset_to_1970_is_corrected_again() {
        let mut group = Group::new(&[0, 86_400_000, 0]);
        group.run(10);
        group.off_ms[1] = -(START_MS as i64);
        group.run(10);
        assert_eq!(group.errors(), [0, 0, 0]);
    }
}
