//! Partitioned services as users declare them, and their assignments as response types.

use std::process::Stdio;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass::env::Instant;
use spinglass::{Assignment, Duty, PartitionHooks, Role, Step};

use super::hook;
use super::watchdog::{STOP_TIMEOUT, Slots, Watchdog};

/// The timeout of the hooks that copy or delete a partition's data. The `own` hook, which starts
/// serving a partition, has a shorter one because others wait for it.
const COPY_WITHIN: Duration = Duration::from_secs(6 * 3600);
const OWN_WITHIN: Duration = Duration::from_secs(120);

/// The placement constraint for the replicas of a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Spread {
    /// Place the copies of a partition in different regions.
    Zone,
}

/// The shell commands that an agent runs when a partition moves to or from its service instance.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Moves {
    /// The hook that fetches a partition's data from its current owner. Without it, partitions are
    /// treated as holding no data.
    pub copy: Option<String>,
    /// The hook that starts serving a partition.
    pub own: Option<String>,
    /// The hook that stops serving a partition.
    pub release: Option<String>,
    /// The hook that deletes a partition's data.
    pub drop: Option<String>,
}

impl Moves {
    async fn run_hook(&self, duty: Duty, watchdog: Option<&Watchdog>) -> Result<(), String> {
        let Duty { step, partition, number, from, .. } = duty;
        let (name, command, within) = match step {
            Step::Copy => ("copy", self.copy.as_deref(), COPY_WITHIN),
            // Even without this hook, the watchdog must learn that the partition is served.
            Step::Own => ("own", self.own.as_deref().or_else(|| watchdog.map(|_| ":")), OWN_WITHIN),
            Step::Release => ("release", self.release.as_deref(), STOP_TIMEOUT),
            Step::Drop => ("drop", self.drop.as_deref(), COPY_WITHIN),
        };
        let Some(command) = command else { return Ok(()) };
        let variables = [
            ("PARTITION", partition.to_string()),
            ("TERM", number.to_string()),
            ("FROM", from.map(|it| it.ip().to_string()).unwrap_or_default()),
            ("FROM_PORT", from.map(|it| it.port().to_string()).unwrap_or_default()),
        ];
        let ran = match (step, watchdog) {
            (Step::Own, Some(watchdog)) => {
                watchdog.start(partition, number, command, &variables, within).await
            }
            (Step::Release, Some(watchdog)) => watchdog.stop(partition, number, &variables).await,
            _ => hook::run(command, Stdio::null(), &variables, within).await,
        };
        ran.map_err(|failure| format!("the hook `{name}` {failure}"))
    }
}

impl PartitionHooks for Moves {
    async fn run(&self, duty: Duty) -> Result<(), String> {
        self.run_hook(duty, None).await
    }
}

/// A service's partition hooks, together with a watchdog that releases its partitions if the agent
/// is killed or frozen.
pub(super) struct WatchedMoves {
    moves: Moves,
    watchdog: Option<Watchdog>,
}

impl WatchedMoves {
    pub(super) fn new(moves: Moves, instance: &str, partitions: u16) -> Self {
        let watchdog = moves.release.as_deref().map(|release| {
            let variables = vec![("FROM", String::new()), ("FROM_PORT", String::new())];
            Watchdog::new(instance, release, Slots::Partitions(partitions), variables)
        });
        Self { moves, watchdog }
    }
}

impl PartitionHooks for WatchedMoves {
    async fn run(&self, duty: Duty) -> Result<(), String> {
        self.moves.run_hook(duty, self.watchdog.as_ref()).await
    }

    fn extend_lease(&self, time_left: Duration) -> bool {
        self.watchdog.as_ref().is_none_or(|it| it.extend(Instant::now() + time_left))
    }
}

/// The assignment of a partitioned service's partitions to servers, as returned to API clients.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssignmentInfo {
    /// The version number of the partition assignment, which increases with each change.
    pub number: u64,
    /// The servers of each partition.
    pub partitions: Vec<Vec<PartitionInfo>>,
}

/// One server that is assigned to a partition, with its address and role.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionInfo {
    /// The name of the partition's server.
    pub name: String,
    /// Where clients reach the instance.
    pub address: String,
    /// The server's role for this partition.
    pub role: Role,
}

impl AssignmentInfo {
    /// Converts a partition assignment to its API form, which lists the servers of each partition.
    #[must_use]
    pub fn new(plan: &Assignment) -> Self {
        let parts = |partition| {
            let roles = plan.roles(partition);
            roles
                .map(|(it, role)| PartitionInfo {
                    name: it.name.clone(),
                    address: it.address.to_string(),
                    role,
                })
                .collect()
        };
        Self {
            number: plan.number(),
            partitions: (0..plan.layout().partitions).map(parts).collect(),
        }
    }
}
