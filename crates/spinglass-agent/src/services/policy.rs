//! Operations on the policies that weigh a service's instances.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass::env::timeout;
use spinglass::{Instances, PolicyInForce, ServicePolicy, SqlPolicy, ZonePath};

use super::{InstanceInfo, Question, Weights, describe};
use crate::{Agent, Caller, Error, ErrorKind, Permission, Result};

/// The longest wait until a change is visible at this agent.
const VISIBLE_TIMEOUT: Duration = Duration::from_secs(1);

/// A policy in force.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PolicyInfo {
    /// The service's name.
    pub service: String,
    /// The zone in which the policy applies; `None` for a program.
    pub zone: Option<String>,
    /// The policy's SQL text; `None` for a program.
    pub sql: Option<String>,
    /// Seconds until the policy expires.
    pub seconds_left: Option<u64>,
}

/// The effect of a policy.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Trial {
    /// The instances without the policy.
    pub before: Vec<InstanceInfo>,
    /// The instances with the policy.
    pub after: Vec<InstanceInfo>,
    /// Whether the policy leaves an instance that works.
    pub leaves_any: bool,
    /// Partitions that get another owner, if the service has any.
    pub moves: Option<usize>,
    /// Columns that the policy reads and no instance has.
    pub unknown_columns: Vec<String>,
}

impl Agent {
    /// The policies in force.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub async fn policies(&self) -> Result<Vec<PolicyInfo>> {
        let info = |PolicyInForce { service, installed, left }| {
            let (zone, sql) = installed.map(|(zone, sql)| (zone.to_string(), sql)).unzip();
            PolicyInfo { service, zone, sql, seconds_left: left.map(|it| it.as_secs()) }
        };
        Ok(self.registry()?.services().policies().await?.into_iter().map(info).collect())
    }

    /// The input for a policy program.
    ///
    /// # Errors
    /// No machine offers the service.
    pub async fn policy_input(&self, name: &str) -> Result<Question> {
        Ok(Question::new(name, &self.detailed_instances(name).await?))
    }

    /// The effect that a policy program's output would have.
    ///
    /// # Errors
    /// No machine offers the service, or the policy is invalid.
    pub async fn try_weights(&self, name: &str, weights: &Weights) -> Result<Trial> {
        self.trial(name, &self.detailed_instances(name).await?, weights).await
    }

    /// The effect that a policy in SQL would have.
    ///
    /// # Errors
    /// No machine offers the service, or the policy is invalid.
    pub async fn try_policy(&self, name: &str, sql: &str) -> Result<Trial> {
        let policy = SqlPolicy::parse(sql).map_err(Error::invalid)?;
        let all = self.detailed_instances(name).await?;
        let unknown_columns = policy.unknown_columns(&all);
        Ok(Trial { unknown_columns, ..self.trial(name, &all, &policy).await? })
    }

    /// Installs a policy in a zone, and returns its effect.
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

    /// Removes a service's policy.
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
            let reason = format!("no machine offers {name:?}: see `spinglass service list`");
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
