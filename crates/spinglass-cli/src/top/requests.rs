//! The requests of `spinglass top`: how the fleet is, as this machine's agent knows it.

use std::time::Duration;

use anyhow::Result;
use spinglass_agent::history::FailedMachineInfo;
use spinglass_agent::types::{AlarmInfo, HostsInfo, ZoneInfo};

use crate::commands::table::zones;
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request};

/// An agent's local view of the fleet: the zones that contain it, its region's failed machines, and
/// its alarms.
#[derive(Debug, Clone)]
pub(crate) struct Snapshot {
    /// The zones that contain the agent, from the root down to its region.
    pub(crate) path: Vec<ZoneInfo>,
    /// The machines of the agent's region that failed.
    pub(crate) lost: Vec<FailedMachineInfo>,
    /// The agent's alarms.
    pub(crate) alarms: Vec<AlarmInfo>,
}

impl Client {
    /// Fetches the agent's local view of the fleet: the zones that contain it, its region's failed
    /// machines, and its alarms.
    ///
    /// # Errors
    /// No agent runs, or it does not answer.
    pub(crate) async fn snapshot(&self) -> Result<Snapshot> {
        let (lost, alarms) = (Request::Lost, Request::Alarms);
        let (path, lost, alarms) =
            tokio::try_join!(zones(self, None), self.call(&lost), self.call(&alarms))?;
        let (Answer::Lost(lost), Answer::Alarms(alarms)) = (lost, alarms) else {
            return Err(unexpected());
        };
        Ok(Snapshot { path, lost, alarms })
    }

    /// Fetches the rows of `zone` through the local agent, which may have to query agents in that
    /// zone.
    ///
    /// # Errors
    /// No agent runs, the zone does not exist, or no agent there answers.
    pub(crate) async fn zone(&self, zone: &str) -> Result<ZoneInfo> {
        zones(self, Some(zone)).await?.pop().ok_or_else(unexpected)
    }

    /// Finds hosts in a zone, at any depth.
    ///
    /// # Errors
    /// No agent runs, or it refuses the query.
    pub(crate) async fn hosts(&self, zone: &str, sql: &str, within: Duration) -> Result<HostsInfo> {
        let within_ms = u64::try_from(within.as_millis())?;
        let request = Request::Query { sql: sql.into(), zone: zone.into(), within_ms };
        let Answer::Hosts(hosts) = self.call(&request).await? else { return Err(unexpected()) };
        Ok(hosts)
    }
}
