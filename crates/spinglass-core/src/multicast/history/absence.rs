//! Notices that this member, or its zone, was out of touch, and says so a few times afterwards.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::ops::Range;
use core::time::Duration;

use super::ago;
use crate::members::detector::Contact;
use crate::table::ZonePath;
use crate::time::Instant;

/// Gossip repairs a shorter absence by itself.
const ABSENCE_MIN: Duration = Duration::from_millis(1200);
/// An absence is noticed up to this long after its start. Packets sent just before it may not have
/// been repaired either.
const NOTICED_WITHIN: Duration = Duration::from_secs(4);
/// A member that is out of reach leaves the table within this time. By default, rows expire after
/// a minute.
const REMOVED_WITHIN: Duration = Duration::from_secs(120);
/// A notice is repeated after 1, 2, 4 and 8 s: tables and trees take that long to include a member
/// that has returned.
pub(super) const REPEATS: u32 = 4;
/// The interval between probes of a zone while it answers, and while it is out of reach.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);
const LOST_INTERVAL: Duration = Duration::from_millis(400);
/// A zone is out of reach after this many unanswered probes, which follow each other by a round.
const MISSES_MIN: u32 = 10;
/// Maximum number of zones probed per round, and watched.
const PROBES_PER_ROUND: usize = 4;
const ZONES_MAX: usize = 1024;

/// A notice about the time from `since` to `until`, and its repetitions.
#[derive(Debug, Clone, Copy)]
pub(super) struct Notice {
    pub(super) since: Instant,
    pub(super) until: Instant,
    due: Instant,
    sent: u32,
    repeats: u32,
}

impl Notice {
    /// Begins a notice. It is merged with an unfinished one, and waits for that one's next second.
    pub(super) fn begin(earlier: Option<Self>, since: Instant, repeats: u32, now: Instant) -> Self {
        let new = Self { since, until: now, due: now, sent: 0, repeats };
        earlier.map_or(new, |it| Self {
            since: since.min(it.since),
            until: now,
            due: it.due.min(now + PROBE_INTERVAL),
            sent: 0,
            repeats: repeats.max(it.repeats.saturating_sub(it.sent)),
        })
    }

    /// The age to state if the notice is due. It is removed after its last repetition.
    pub(super) fn poll(notice: &mut Option<Self>, now: Instant) -> Option<Duration> {
        let it = notice.as_mut().filter(|it| it.due <= now)?;
        (it.due, it.sent) = (now + PROBE_INTERVAL * (1 << it.sent), it.sent + 1);
        let age = now.since(it.since);
        notice.take_if(|it| it.sent > it.repeats);
        Some(age)
    }
}

/// The number of members that this one can reach.
///
/// Each part of a partition works by itself, and then has good contact. So the smaller part must
/// notice the end of it, by the return of as many members as it has. They come step by step, and
/// some may have died, so growth by more than half counts.
#[derive(Debug, Default)]
struct Reach {
    /// The lowest number since the last such growth, and the highest.
    fewest: usize,
    most: usize,
    /// When the number fell far below the highest.
    fell: Option<Instant>,
}

const fn is_far_above(high: usize, low: usize) -> bool {
    2 * high > 3 * low
}

impl Reach {
    const fn new(members: usize) -> Self {
        Self { fewest: members, most: members, fell: None }
    }

    /// The time from which this member may have been in a part of the fleet.
    fn apart_since(&self) -> Instant {
        self.fell.map_or_default(|fell| ago(fell, REMOVED_WITHIN))
    }

    /// If the fleet has grown as at the end of a partition, returns the start of that.
    fn update(&mut self, members: usize, now: Instant) -> Option<Instant> {
        self.fewest = self.fewest.min(members);
        self.most = self.most.max(members);
        let is_reduced = is_far_above(self.most, members);
        if is_reduced {
            self.fell.get_or_insert(now);
        }
        if !is_far_above(members, self.fewest) {
            return None;
        }
        let since = self.apart_since();
        if is_reduced {
            self.fewest = members;
        } else {
            *self = Self::new(self.most);
        }
        Some(since)
    }
}

/// This member's own absences: pauses, times without good contact, and partitions.
#[derive(Debug, Default)]
pub(super) struct Absence {
    /// The last round with good contact, unless this member has just started.
    present: Option<Instant>,
    /// Counts the absences that have ended.
    ended: u32,
    /// While it is removed, the start of the absence for which it was.
    removed_since: Option<Instant>,
    reach: Reach,
    pub(super) notice: Option<Notice>,
}

impl Absence {
    /// The start of the current absence.
    pub(super) fn current(&self, now: Instant) -> Option<Instant> {
        self.present.filter(|present| now.since(*present) >= ABSENCE_MIN)
    }

    /// The number of the current absence, or of one that is still being announced, and the time
    /// from which packets may be missing.
    pub(super) fn recent(&self, now: Instant) -> Option<(u32, Instant)> {
        match self.current(now) {
            Some(present) => Some((self.ended + 1, ago(present, NOTICED_WITHIN))),
            None => self.notice.map(|notice| (self.ended, notice.since)),
        }
    }

    /// Returns the start of an absence that has just ended. `is_new` says that this member has just
    /// started.
    pub(super) fn on_round(
        &mut self,
        contact: Contact,
        members: usize,
        is_new: bool,
        now: Instant,
    ) -> Option<Instant> {
        if is_new {
            self.reach = Reach::new(members);
        }
        let present = *self.present.get_or_insert(now);
        let absent_since = self.current(now).map(|_| ago(present, NOTICED_WITHIN));
        let mut since = None;
        if contact == Contact::Removed && self.removed_since.is_none() {
            since = Some(absent_since.unwrap_or_else(|| self.reach.apart_since()));
            self.removed_since = since;
        } else if contact == Contact::Good {
            // The notices of a removed member may not have reached everybody.
            since = earliest(absent_since, self.removed_since.take());
            self.ended += u32::from(absent_since.is_some());
            self.present = Some(now);
        }
        let since = earliest(since, self.reach.update(members, now))?;
        self.notice = Some(Notice::begin(self.notice, since, REPEATS, now));
        Some(since)
    }
}

fn earliest(one: Option<Instant>, other: Option<Instant>) -> Option<Instant> {
    one.into_iter().chain(other).min()
}

/// The zones beside this member's path. It probes those with publishers on behalf of its own zone.
#[derive(Debug, Default)]
pub(super) struct Zones(BTreeMap<ZonePath, Watch>);

#[derive(Debug, Default)]
struct Watch {
    contacts: Vec<SocketAddr>,
    has_publishers: bool,
    /// The zone is probed until this time.
    until: Instant,
    /// When the zone last answered, or was not probed.
    answered: Instant,
    misses: u32,
    due: Instant,
}

/// A zone beside this member's path.
#[derive(Debug)]
pub(crate) struct Sibling<'a> {
    pub(crate) zone: ZonePath,
    pub(crate) contacts: &'a [SocketAddr],
    /// Whether any of its members has a history.
    pub(crate) has_publishers: bool,
    /// Whether this member represents the zone beside it, and that has subscribers.
    pub(crate) is_represented: bool,
}

impl Zones {
    /// Follows the table for a period. `is_new` says that this member has just started.
    pub(super) fn update(
        &mut self,
        siblings: Vec<Sibling<'_>>,
        is_new: bool,
        period: Range<Instant>,
    ) {
        let mut before = core::mem::take(&mut self.0);
        for sibling in siblings.into_iter().take(ZONES_MAX) {
            let mut watch = before.remove(&sibling.zone).unwrap_or_default();
            if watch.until < period.start {
                (watch.answered, watch.misses) = (period.start, 0);
            }
            if sibling.has_publishers && sibling.is_represented {
                watch.until = period.end;
                if !watch.has_publishers && !is_new {
                    // It may have begun to publish while it was out of reach.
                    (watch.answered, watch.misses) = (Instant::default(), MISSES_MIN);
                }
            }
            (watch.contacts, watch.has_publishers) =
                (sibling.contacts.into(), sibling.has_publishers);
            self.0.insert(sibling.zone, watch);
        }
    }

    /// Starts afresh, since this member's own lack of contact says nothing about its zone.
    pub(super) fn reset(&mut self, now: Instant) {
        for watch in self.0.values_mut() {
            (watch.answered, watch.misses) = (now, 0);
        }
    }

    /// The contacts to probe in this round. Each probe counts as missed until it is answered.
    pub(super) fn probes(&mut self, round: Duration, now: Instant) -> Vec<SocketAddr> {
        let is_due = |it: &&mut Watch| (it.due..it.until).contains(&now);
        let mut due: Vec<_> = self.0.values_mut().filter(is_due).collect();
        due.sort_by_key(|watch| watch.due);
        let probe = |watch: &mut Watch| {
            watch.due = now + if watch.misses < MISSES_MIN { round } else { LOST_INTERVAL };
            watch.misses = watch.misses.saturating_add(1);
            let turn = (watch.misses as usize).checked_rem(watch.contacts.len())?;
            watch.contacts.get(turn).copied()
        };
        due.into_iter().take(PROBES_PER_ROUND).filter_map(probe).collect()
    }

    /// Notes an answer from a member of `region`. If its zone was out of reach, returns that zone's
    /// depth, and the time from which packets may be missing.
    pub(super) fn on_answer(
        &mut self,
        region: &ZonePath,
        now: Instant,
    ) -> Option<(usize, Instant)> {
        let (zone, watch) = self.0.iter_mut().find(|(zone, _)| region.is_within(zone))?;
        let since = ago(watch.answered, NOTICED_WITHIN);
        let was_lost = watch.misses > MISSES_MIN;
        (watch.answered, watch.misses, watch.due) = (now, 0, now + PROBE_INTERVAL);
        was_lost.then_some((zone.depth(), since))
    }
}
