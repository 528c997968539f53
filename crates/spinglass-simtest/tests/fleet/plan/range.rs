//! The range of networks in which progress is promised, as `docs/concepts/limitations.md` states
//! it. Outside it, a run checks safety, the alarm about the link, and recovery.

use std::time::Duration;

use super::{Layout, Link, Plan};

/// Bytes per second in one kbit/s.
pub(crate) const KBIT: f64 = 125.0;
const CAPACITY_MIN: f64 = 2_000.0 * KBIT;
/// How many times the fleet's idle traffic a link must carry.
const IDLE_MULTIPLE_MIN: f64 = 4.0;
pub(super) const LONE_CLIENT_CAPACITY_MIN: f64 = 256.0 * KBIT;
pub(super) const LONE_CLIENT_UTILIZATION_MAX: f64 = 0.5;
pub(super) const LOSS_MAX: f64 = 0.05;
pub(super) const LOCAL_LOSS_MAX: f64 = 0.2;
/// The longest mean round trip without load, which includes the jitter.
pub(super) const ROUND_TRIP_MAX: Duration = Duration::from_millis(700);
const LOCAL_CAPACITY: f64 = 1_000_000.0 * KBIT;

impl Plan {
    /// The bytes per second that each link must leave to the fleet, whatever its load.
    pub(super) fn capacity_min(&self) -> f64 {
        CAPACITY_MIN.max(self.idle_rate() * IDLE_MULTIPLE_MIN)
    }

    /// The same for a lone client, with some room for topics.
    pub(super) fn lone_capacity_min(&self) -> f64 {
        LONE_CLIENT_CAPACITY_MIN.max(self.idle_rate() / LONE_CLIENT_UTILIZATION_MAX * 1.1)
    }

    pub(crate) fn is_in_range(&self) -> bool {
        let capacity = self.capacity().round();
        let suits_lone_client = self.layout == Layout::LoneClient
            && capacity >= LONE_CLIENT_CAPACITY_MIN
            && self.utilization() <= LONE_CLIENT_UTILIZATION_MAX;
        let are_links_in_range = self.layout != Layout::OneRegion
            && (capacity >= self.capacity_min() || suits_lone_client)
            && self.loss <= LOSS_MAX
            && (self.round_trip + self.jitter) * self.legs() <= ROUND_TRIP_MAX;
        self.local_loss <= LOCAL_LOSS_MAX && (self.sites == 1 || are_links_in_range)
    }

    /// Whether the network is inside the range until the load begins.
    pub(crate) fn starts_in_range(&self) -> bool {
        self.is_in_range() || self.degrades
    }

    /// Returns this plan with the nearest network inside the range. For sites that share a region,
    /// that is a local network.
    pub(crate) fn restored(&self) -> Self {
        let mut plan = self.clone();
        if self.is_in_range() {
            return plan;
        }
        let (capacity, round_trip) = match self.layout {
            Layout::OneRegion => (LOCAL_CAPACITY, Duration::ZERO),
            Layout::Regions | Layout::LoneClient => {
                (self.capacity_min(), ROUND_TRIP_MAX / self.legs())
            }
        };
        for Link { up, down, competition, .. } in &mut plan.links {
            *competition *= f64::from(self.layout != Layout::OneRegion);
            let least = capacity / (1.0 - *competition);
            (*up, *down) = (up.max(least), down.max(least));
        }
        plan.round_trip = self.round_trip.min(round_trip);
        plan.jitter = self.jitter.min(round_trip - plan.round_trip);
        (plan.loss, plan.local_loss) =
            (self.loss.min(LOSS_MAX), self.local_loss.min(LOCAL_LOSS_MAX));
        plan
    }
}
