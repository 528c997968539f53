//! The network paths to other regions.

use serde::{Deserialize, Serialize};
use spinglass::{PathStats, ZonePath};

/// Measurements of the network path to another region, or to a zone that contains other regions.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PathInfo {
    /// The name of the region or zone at the far end of the network path.
    pub zone: String,
    /// The smoothed round-trip time in seconds, if a member there has answered.
    pub rtt: Option<f64>,
    /// The minimum round-trip time in seconds. Any time above it is queueing delay.
    pub min_rtt: Option<f64>,
    /// The fraction of data recently lost on this path, from 0 to 1. It is measured on probes if
    /// little data was sent.
    pub loss: f64,
    /// The highest recent delivery rate on this network path, in bytes per second; `None` if no
    /// data was sent in the last minute.
    pub rate: Option<u64>,
    /// Whether the network path was recently the bottleneck for `rate`. If not, it may be able to
    /// carry more.
    pub full: bool,
    /// The bytes queued at this agent for sending over this path.
    pub queued_bytes: u64,
    /// The fraction of data from the zone that was recently lost. `None` if `loss` was measured on
    /// probes, and so covers both directions.
    #[serde(default)]
    pub inbound_loss: Option<f64>,
}

impl PathInfo {
    pub(crate) fn new(zone: &ZonePath, stats: &PathStats) -> Self {
        Self {
            zone: zone.as_str().into(),
            rtt: stats.rtt.map(|rtt| rtt.smoothed().as_secs_f64()),
            min_rtt: stats.rtt.map(|rtt| rtt.min().as_secs_f64()),
            loss: f64::from(stats.loss_ppm) / 1e6,
            rate: stats.delivery_rate,
            full: stats.is_limiting,
            queued_bytes: stats.queued_bytes,
            inbound_loss: stats.inbound_loss_ppm.map(|ppm| f64::from(ppm) / 1e6),
        }
    }
}
