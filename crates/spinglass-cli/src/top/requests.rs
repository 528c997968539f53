//! The requests of `spinglass top`: how the fleet is, as this machine's agent knows it.

use std::time::Duration;

use anyhow::Result;
use spinglass_agent::history::FailedMachineInfo;
use spinglass_agent::types::{AlarmInfo, HostsInfo, ZoneInfo};

use crate::commands::table::zones;
use crate::socket::client::{Client, UNKNOWN_REQUEST};
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request};

/// An agent's local view of the fleet: the zones that contain it, its region's failed machines, and
/// its alarms.
#[derive(Debug, Clone)]
pub(crate) struct Snapshot {
    /// The zones that contain the agent, from the root down to its region.
    pub(crate) path: Vec<ZoneInfo>,
    /// The machines of the agent's region that failed; `None` if its release does not report them.
    pub(crate) lost: Option<Vec<FailedMachineInfo>>,
    /// The agent's alarms; empty if its release does not report them.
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
            tokio::try_join!(zones(self, None), self.try_call(&lost), self.try_call(&alarms))?;
        let lost = match lost {
            Some(Answer::Lost(lost)) => Some(lost),
            None => None,
            Some(_) => return Err(unexpected()),
        };
        let alarms = match alarms {
            Some(Answer::Alarms(alarms)) => alarms,
            None => Vec::new(),
            Some(_) => return Err(unexpected()),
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

    /// Sends `request` to the agent and returns the response, or `None` if the agent's release does
    /// not support the request.
    async fn try_call(&self, request: &Request) -> Result<Option<Answer>> {
        match self.call(request).await {
            Ok(answer) => Ok(Some(answer)),
            Err(error) if error.to_string().starts_with(UNKNOWN_REQUEST) => Ok(None),
            Err(error) => Err(error),
        }
    }
}
