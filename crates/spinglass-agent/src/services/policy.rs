//! Operations on the policies that weigh a service's instances.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass::env::timeout;
use spinglass::{Instances, PolicyInForce, ServicePolicy, SqlPolicy, ZonePath};

use super::{InstanceInfo, Question, Weights, describe};
use crate::{Agent, Caller, Error, ErrorKind, Permission, Result};

/// How long to wait for a change of a service's weighting policy to become visible at this agent.
const VISIBLE_TIMEOUT: Duration = Duration::from_secs(1);

/// An active service policy: an SQL expression or a program that sets the weights of a service's
/// instances.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PolicyInfo {
    /// The name of the service whose instances the policy weights.
    pub service: String,
    /// The zone in which the SQL policy applies; `None` if the policy is an external program.
    pub zone: Option<String>,
    /// The policy's SQL text; `None` if the policy is an external program.
    pub sql: Option<String>,
    /// Seconds until the policy expires.
    pub seconds_left: Option<u64>,
}

/// The result of a dry run of a weighting policy: the service's instances before and after it is
/// applied.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Trial {
    /// The service's instances and their weights before the policy is applied.
    pub before: Vec<InstanceInfo>,
    /// The service's instances with the weights that the policy would give them.
    pub after: Vec<InstanceInfo>,
    /// Whether at least one working instance would still get clients under the policy.
    pub leaves_any: bool,
    /// The number of partitions that would change owner, or `None` if the service is not
    /// partitioned.
    pub moves: Option<usize>,
    /// The columns that the SQL policy refers to but that no instance has.
    pub unknown_columns: Vec<String>,
}

impl Agent {
    /// Lists the active policies that set the weights of services' instances.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub async fn policies(&self) -> Result<Vec<PolicyInfo>> {
        let info = |PolicyInForce { service, installed, left, .. }| {
            let (zone, sql) = installed.map(|(zone, sql)| (zone.to_string(), sql)).unzip();
            PolicyInfo { service, zone, sql, seconds_left: left.map(|it| it.as_secs()) }
        };
        Ok(self.registry()?.services().policies().await?.into_iter().map(info).collect())
    }

    /// Returns the JSON input that a weighting program would receive for the instances of service
    /// `name`.
    ///
    /// # Errors
    /// No machine offers the service.
    pub async fn policy_input(&self, name: &str) -> Result<Question> {
        Ok(Question::new(name, &self.detailed_instances(name).await?))
    }

    /// Dry-runs `weights`, the output of a policy program, against the instances of service `name`.
    ///
    /// # Errors
    /// No machine offers the service, or the policy is invalid.
    pub async fn try_weights(&self, name: &str, weights: &Weights) -> Result<Trial> {
        self.trial(name, &self.detailed_instances(name).await?, weights).await
    }

    /// Dry-runs an SQL weighting policy against the instances of service `name`, without installing
    /// it.
    ///
    /// # Errors
    /// No machine offers the service, or the policy is invalid.
    pub async fn try_policy(&self, name: &str, sql: &str) -> Result<Trial> {
        let policy = SqlPolicy::parse(sql).map_err(Error::invalid)?;
        let all = self.detailed_instances(name).await?;
        let unknown_columns = policy.unknown_columns(&all);
        Ok(Trial { unknown_columns, ..self.trial(name, &all, &policy).await? })
    }

    /// Installs an SQL weighting policy for service `name` in `zone`, and returns its effect on the
    /// instances.
    ///
    /// # Errors
    /// The change is denied, or the policy is invalid or leaves no working instance.
    pub async fn install_policy(
        &self,
        caller: &Caller,
        name: &str,
        sql: &str,
        zone: &str,
        ttl: Option<Duration>,
    ) -> Result<Trial> {
        caller.authorize(Permission::Write)?;
        let trial = self.try_policy(name, sql).await?;
        if !trial.leaves_any {
            let reason = "it leaves no instance that works: see `service policy try`";
            return Err(Error::invalid(reason));
        }
        let policy = SqlPolicy::parse(sql).map_err(Error::invalid)?;
        let services = self.registry()?.services();
        let mut catalogue = services.watch();
        catalogue.mark_unchanged();
        services.install_policy(&ZonePath::parse(zone)?, name, &policy, ttl).await?;
        let _ = timeout(VISIBLE_TIMEOUT, catalogue.changed()).await;
        Ok(trial)
    }

    /// Uninstalls the SQL policy that weights the instances of service `name`.
    ///
    /// # Errors
    /// The change is denied, or no policy is installed.
    pub async fn remove_policy(&self, caller: &Caller, name: &str) -> Result<()> {
        caller.authorize(Permission::Write)?;
        let services = self.registry()?.services();
        let all = services.policies().await?.into_iter();
        let found = all.filter(|it| it.service == name).find_map(|it| it.installed);
        let (zone, _) = found.ok_or_else(|| {
            Error::new(ErrorKind::NotFound, format!("no policy is installed for {name:?}"))
        })?;
        let mut catalogue = services.watch();
        catalogue.mark_unchanged();
        services.remove_policy(&zone, name).await?;
        let _ = timeout(VISIBLE_TIMEOUT, catalogue.changed()).await;
        Ok(())
    }

    async fn detailed_instances(&self, name: &str) -> Result<Instances> {
        let all = self.registry()?.services().in_detail(name).await?;
        if all.is_empty() {
            let reason =
                format!("no instance of {name:?} is registered: see `spinglass service list`");
            return Err(Error::new(ErrorKind::NotFound, reason));
        }
        Ok(all)
    }

    async fn trial(
        &self,
        name: &str,
        all: &Instances,
        policy: &dyn ServicePolicy,
    ) -> Result<Trial> {
        let after = spinglass::weighed(policy, all).map_err(Error::invalid)?;
        let mut moves = None;
        if all.iter().any(|it| it.service.partitions.is_some()) {
            moves = Some(self.registry()?.partitions().assignment(name).await?.moves_with(&after));
        }
        let leaves_any = after.iter().any(|it| it.is_allowed());
        Ok(Trial {
            before: describe(all),
            after: describe(&after),
            leaves_any,
            moves,
            unknown_columns: Vec::new(),
        })
    }
}
