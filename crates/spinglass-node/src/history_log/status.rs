//! A history's size and readers, for people, and the alarms about them.

use std::time::Duration;

use spinglass_core::MemberId;

use super::{Blocker, History, ReaderState};
use crate::alarms::{Alarm, Alarms};
use crate::env::Instant;

const LAG_ALARM: &str = "history_lag";
const FULL_ALARM: &str = "history_full";
/// Publishers that wait do so in short spells. Those within this time of each other are one wait.
const SPELL: Duration = Duration::from_secs(3);
/// The readers are looked at this often.
const CHECK_EVERY: Duration = Duration::from_millis(900);

/// The state of a member's history.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct HistoryStatus {
    /// Whether the history outlives a restart.
    pub is_durable: bool,
    /// Its size.
    pub bytes: u64,
    /// The size that it may reach, given the free space at its last write.
    pub bytes_max: u64,
    /// The age of its oldest message, if it has any.
    pub age: Option<Duration>,
    /// The age at which messages are dropped.
    pub age_max: Duration,
    /// The bytes that this member has published since it lost touch with its region, if it has.
    pub undelivered_bytes: u64,
    /// Why publishers wait, if they do.
    pub blocker: Option<Blocker>,
    /// The subscriptions that are reading from it, and this member's own ones whose queues have
    /// old messages. The slowest is first.
    pub readers: Vec<ReaderLag>,
}

/// A subscription that is behind a publisher.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ReaderLag {
    /// The member that has the subscription.
    pub member: MemberId,
    /// Its topic or patterns.
    pub topics: String,
    /// The bytes that it has yet to fetch. They may include quiet topics that it does not read.
    pub bytes: u64,
    /// The age of the next message that it fetches.
    pub age: Duration,
    /// Whether publishers wait for it once the history is full.
    pub state: ReaderState,
}

impl History {
    pub fn bytes(&self) -> u64 {
        self.lock().log.bytes()
    }

    /// `absence` is the time for which this member has been out of touch with its region.
    pub fn status(&self, absence: Option<Duration>) -> HistoryStatus {
        let (log, now) = (&self.lock().log, self.now());
        let age_of = |index| Duration::from_nanos(now.saturating_sub(index));
        let mut readers = Vec::new();
        for (member, lease) in log.leases.iter() {
            readers.push(ReaderLag {
                member,
                topics: lease.topics.clone(),
                bytes: log.bytes_from(lease.cursor, &*lease.wants),
                age: age_of(lease.cursor),
                state: lease.state,
            });
        }
        readers.sort_by_key(|reader| std::cmp::Reverse(reader.bytes));
        HistoryStatus {
            is_durable: self.is_durable(),
            bytes: log.bytes(),
            bytes_max: log.bytes_max(),
            age: log.segments.keys().next().map(|first| age_of(*first)),
            age_max: self.limits.age,
            undelivered_bytes: absence.map_or(0, |age| log.bytes_from(self.ago(age), |_, _| true)),
            blocker: log.blocker(),
            readers,
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Alarmer {
    /// When the publishers' current wait began, and when it was last seen.
    waiting: Option<(Instant, Instant)>,
    checked: Option<Instant>,
    /// The member that was far behind at the last look.
    lagging: Option<MemberId>,
}

impl Alarmer {
    pub(super) fn on_tick(&mut self, history: &History, alarms: &Alarms) {
        let (blocker, now) = (history.lock().log.blocker(), Instant::now());
        if let Some(blocker) = blocker {
            let (began, seen) = self.waiting.get_or_insert((now, now));
            *seen = now;
            if now.since(*began) >= SPELL {
                alarms.raise(full_alarm(blocker));
            }
        } else if self.waiting.take_if(|(_, seen)| now.since(*seen) > SPELL).is_some() {
            alarms.clear(FULL_ALARM);
        }
        if self.checked.is_some_and(|checked| now.since(checked) < CHECK_EVERY) {
            return;
        }
        self.checked = Some(now);
        let status = history.status(None);
        let slowest = status.readers.first().filter(|it| it.bytes >= status.bytes_max / 2);
        // A new reader's lease begins a little before its first missing message.
        let before = std::mem::replace(&mut self.lagging, slowest.map(|reader| reader.member));
        match slowest {
            Some(ReaderLag { member, topics, .. }) if before == Some(*member) => {
                let says = format!(
                    "a subscriber of {topics:?} at {member} is behind by half of the history"
                );
                let advice = "let it read faster, or raise --history-max here: `spinglass lag` \
                              shows how far it is behind";
                alarms.raise(Alarm::new(LAG_ALARM, says, advice));
            }
            None if before.is_some() => alarms.clear(LAG_ALARM),
            _ => (),
        }
    }
}

fn full_alarm(blocker: Blocker) -> Alarm {
    let (says, advice) = match blocker {
        Blocker::Reader(member) => (
            format!("publishers wait for a subscriber at {member}, since the history is full"),
            "let it read faster, end it, raise --history-max here, or publish with --lossy",
        ),
        Blocker::Young => (
            "publishers wait, since the history is too small for five seconds of messages".into(),
            "raise --history-max, free space on its disk, or publish with --lossy",
        ),
        Blocker::Disk => (
            "publishers wait for the disk of the history".into(),
            "use a faster disk for the data directory, or publish with --lossy",
        ),
    };
    Alarm::new(FULL_ALARM, says, advice)
}
