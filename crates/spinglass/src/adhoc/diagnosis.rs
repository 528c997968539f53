//! The alarms of an ad hoc node.

use spinglass_core::adhoc::Stats;

use super::carrier::{Carrier, reverse_path_drops};
use super::task::Shared;
use spinglass_node::alarms::Alarm;

/// The `stalled` alarm is raised after this many consecutive check periods in which neighbours
/// offer missing packets but none arrives.
const STALLED_PERIODS: u32 = 2;

/// Detects an ad hoc node's faults by comparing its counters with those saved at the previous
/// check.
pub(super) struct Diagnosis {
    stats: Stats,
    reverse_path_drops: Option<u64>,
    stalled_periods: u32,
}

impl Diagnosis {
    pub(super) fn new() -> Self {
        Self {
            stats: Stats::default(),
            reverse_path_drops: reverse_path_drops(),
            stalled_periods: 0,
        }
    }

    /// Raises and clears the ad hoc node's alarms according to socket errors and counter changes
    /// since the last call.
    pub(super) fn update(&mut self, shared: &Shared, carriers: &mut [Carrier]) {
        let (stats, is_received) =
            shared.with(|node, _| (node.stats().clone(), node.neighbours().any(|it| it.1)));
        let fault = carriers.iter_mut().filter_map(Carrier::take_fault).min();
        let before = &self.stats;
        let is_silent = stats.datagrams_heard == before.datagrams_heard;
        let is_stalled = stats.offers_heard > before.offers_heard
            && stats.packets_repaired == before.packets_repaired;
        self.stalled_periods = if is_stalled { self.stalled_periods.saturating_add(1) } else { 0 };
        let drops = std::mem::replace(&mut self.reverse_path_drops, reverse_path_drops());
        let filtered = carriers.iter().filter(|_| is_silent && self.reverse_path_drops > drops);
        let filtered = filtered.filter_map(Carrier::reverse_path_filter).min();
        let sysctl = format!(
            "put all nodes in one subnet, or: sysctl -w net.ipv4.conf.all.rp_filter=0 \
             net.ipv4.conf.{}.rp_filter=0",
            filtered.unwrap_or_default()
        );
        let troubles = [
            (
                self.stalled_periods >= STALLED_PERIODS,
                "stalled",
                "neighbours have packets that do not arrive here: the link may drop large frames",
                "give all nodes a smaller --frame, or raise the link's MTU",
            ),
            (
                filtered.is_some(),
                "filtered",
                "the kernel's reverse path filter (rp_filter) drops incoming frames",
                &sysctl,
            ),
            (
                fault.is_some(),
                "carrier",
                fault.as_ref().map_or("", |it| &it.0),
                fault.as_ref().map_or("", |it| it.1),
            ),
            (
                is_silent && stats.unsealed > before.unsealed,
                "key",
                "all nodes in range have another key",
                "give all nodes of a team the same key file",
            ),
            (
                !is_received && filtered.is_none(),
                "alone",
                if is_silent {
                    "no node of the team is in range"
                } else {
                    "no neighbour hears this node"
                },
                "if one should: a firewall may block UDP broadcasts, or an access point may \
                 isolate its clients",
            ),
            (
                stats.oversized > before.oversized,
                "frames",
                "a neighbour sends larger frames than this node can pass on",
                "give all nodes the same frame size",
            ),
            (
                stats.dropped > before.dropped,
                "air",
                "this node drops frames that it should send or keep",
                "publish less, or raise the budget if the radio has spare capacity",
            ),
        ];
        for (holds, kind, says, advice) in troubles {
            if holds {
                shared.alarms.raise(Alarm::new(kind, says, advice));
            } else {
                shared.alarms.clear(kind);
            }
        }
        self.stats = stats;
    }
}
