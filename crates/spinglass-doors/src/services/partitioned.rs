//! Partitioned services as users declare them, and their assignments in the form for programs.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass::{Assignment, Duty, PartitionHooks, Role, Step};

use super::hook;

/// The longest runs of hooks. Others wait for `own` and `release`.
const COPY_WITHIN: Duration = Duration::from_secs(6 * 3600);
const OWN_WITHIN: Duration = Duration::from_secs(120);
const RELEASE_WITHIN: Duration = Duration::from_secs(4);

/// The places of a partition's copies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Spread {
    /// Different regions.
    Zone,
}

/// The hooks that move a partition: shell commands.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Moves {
    /// Fetches the data from the owner. Without it, partitions hold no data.
    pub copy: Option<String>,
    /// Begins to serve.
    pub own: Option<String>,
    /// Stops serving.
    pub release: Option<String>,
    /// Deletes the data.
    pub drop: Option<String>,
}

impl PartitionHooks for Moves {
    async fn run(&self, Duty { step, partition, number, from }: Duty) -> Result<(), String> {
        let (name, command, within) = match step {
            Step::Copy => ("copy", &self.copy, COPY_WITHIN),
            Step::Own => ("own", &self.own, OWN_WITHIN),
            Step::Release => ("release", &self.release, RELEASE_WITHIN),
            Step::Drop => ("drop", &self.drop, COPY_WITHIN),
        };
        let Some(command) = command else { return Ok(()) };
        let variables = [
            ("PARTITION", partition.to_string()),
            ("TERM", number.to_string()),
            ("FROM", from.map(|it| it.ip().to_string()).unwrap_or_default()),
            ("FROM_PORT", from.map(|it| it.port().to_string()).unwrap_or_default()),
        ];
        let ran = hook::run(command, &variables, within).await;
        ran.map_err(|failure| format!("the hook `{name}` {failure}"))
    }
}

/// The assignment of a service.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssignmentTold {
    /// Its number, which rises with each change.
    pub number: u64,
    /// The servers of each partition.
    pub partitions: Vec<Vec<PartTold>>,
}

/// A server of a partition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartTold {
    /// Its name.
    pub name: String,
    /// Where clients reach it.
    pub address: String,
    /// Its role.
    pub role: Role,
}

impl AssignmentTold {
    /// Describes an assignment.
    #[must_use]
    pub fn new(plan: &Assignment) -> Self {
        let parts = |partition| {
            let roles = plan.roles(partition);
            roles
                .map(|(it, role)| PartTold {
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
