//! Raises an alarm while a bounded table of the core is at its limit.

use std::time::Duration;

use spinglass_core::{LimitStats, Node as CoreNode};

use super::{Alarm, Alarms};
use crate::env::{self, Instant};

/// How long a limit alarm stays raised after its counter last increased.
const RAISED_FOR: Duration = Duration::from_secs(60);
/// The member count above which a region should be split.
const LARGE_REGION: usize = 1024;
const REGION_LARGE: &str = "region_large";
const REGION_FULL: &str = "region_full";

/// The definition of an alarm that is raised whenever a limit counter increases.
struct Counted {
    kind: &'static str,
    counter: fn(&LimitStats) -> u64,
    says: &'static str,
    advice: &'static str,
    /// Whether each increase is a loss, whose alarm ends by itself.
    is_loss: bool,
}

const COUNTED: [Counted; 6] = [
    Counted {
        kind: "streams_full",
        counter: |stats| stats.streams_evicted,
        says: "more streams are in use than this member tracks: lost packets of the quietest ones \
               become gaps",
        advice: "raise --streams-max, or use fewer topics at a time",
        is_loss: false,
    },
    Counted {
        kind: "positions_full",
        counter: |stats| stats.positions_evicted,
        says: "the oldest idle streams were forgotten: one that continues may begin with a gap",
        advice: "raise --streams-max, unless those topics are no longer used",
        is_loss: false,
    },
    Counted {
        kind: "retained_full",
        counter: |stats| stats.retained_dropped,
        says: "the oldest retained messages were dropped, so later subscribers get gaps",
        advice: "raise --buffer-max, retain fewer messages, or publish them as items",
        is_loss: true,
    },
    Counted {
        kind: "topic_unnamed",
        counter: |stats| stats.topics_unnamed,
        says: "messages arrived on a topic whose name no member told in time, so patterns got \
               gaps",
        advice: "check the network and the load of their senders",
        is_loss: true,
    },
    Counted {
        kind: "members_full",
        counter: |stats| stats.records_evicted,
        says: "more members send to this one than it keeps records of, which delays their messages",
        advice: "raise --members-max",
        is_loss: false,
    },
    Counted {
        kind: "repairs_full",
        counter: |stats| stats.claims_dropped,
        says: "too many streams lack their last packets at once, and some of those may stay lost",
        advice: "check the network, and whether this member keeps up with its subscriptions",
        is_loss: true,
    },
];

/// A snapshot of the protocol core's overflow counters and region size, from which limit alarms are
/// derived.
#[derive(Debug)]
pub(crate) struct Usage {
    stats: LimitStats,
    /// The region's current and maximum member counts.
    region: (usize, usize),
    has_refused: bool,
}

impl Usage {
    pub(crate) fn of(node: &CoreNode) -> Self {
        let region = (node.table().region_size(), node.config().table.rows_max);
        Self { stats: node.limit_stats(), region, has_refused: node.table().has_refused() }
    }
}

/// The state of the limit alarms: each overflow counter's last value, and when it last increased.
#[derive(Debug, Default)]
pub(crate) struct LimitAlarms([(u64, Option<Instant>); COUNTED.len()]);

impl LimitAlarms {
    pub(crate) fn update(&mut self, usage: &Usage, alarms: &Alarms) {
        for (Counted { kind, counter, says, advice, is_loss }, (last, rose_at)) in
            COUNTED.iter().zip(&mut self.0)
        {
            if std::mem::replace(last, counter(&usage.stats)) < *last {
                let alarm = Alarm::new(kind, *says, *advice);
                if *is_loss {
                    alarms.raise(alarm.loss());
                } else {
                    *rose_at = Some(Instant::now());
                    alarms.raise(alarm);
                }
            } else if rose_at.take_if(|at| !env::is_within(Some(*at), RAISED_FOR)).is_some() {
                alarms.clear(kind);
            }
        }
        let (members, most) = usage.region;
        if usage.has_refused {
            let says = format!(
                "a zone of this member is full, so some members are refused, and miss messages \
                 without a gap. This member has room for {most} in a zone"
            );
            let advice = "split the fleet with --region, or raise --region-max on all its members";
            alarms.raise(Alarm::new(REGION_FULL, says, advice));
        } else {
            alarms.clear(REGION_FULL);
        }
        if members > LARGE_REGION.max(most / 4) {
            let says = format!(
                "this region has over {} members, and room for {most}",
                LARGE_REGION.max(most / 4)
            );
            let advice = "split it with --region: each member holds the rows of its whole region";
            alarms.raise(Alarm::new(REGION_LARGE, says, advice));
        } else {
            alarms.clear(REGION_LARGE);
        }
    }
}
