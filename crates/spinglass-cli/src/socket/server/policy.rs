//! Serves requests about the policies of services.

use std::time::Duration;

use anyhow::{Context as _, Error, Result, ensure};
use spinglass::{Instances, PolicyInForce, ServicePolicy, SqlPolicy, ZonePath};
use spinglass_doors::services::{Keeper, Question, told};

use crate::socket::protocol::{Answer, PolicyRequest, PolicyTold, Trial};

/// The longest wait until a change shows at this agent.
const SHOWN_WITHIN: Duration = Duration::from_secs(1);

pub(super) async fn answer(keeper: &Keeper, request: PolicyRequest) -> Result<Answer> {
    let (services, mut seen) = (keeper.services(), keeper.services().watch());
    Ok(match request {
        PolicyRequest::Question { name } => {
            Answer::Question(Question::new(&name, &instances(keeper, &name).await?))
        }
        PolicyRequest::TryWeights { name, weights } => {
            Answer::Trial(trial(keeper, &name, &instances(keeper, &name).await?, &weights).await?)
        }
        PolicyRequest::Try { name, sql } => Answer::Trial(try_sql(keeper, &name, &sql).await?.1),
        PolicyRequest::Set { name, sql, zone, lasts } => {
            let (policy, trial) = try_sql(keeper, &name, &sql).await?;
            ensure!(trial.leaves_any, "it leaves no instance that works: see `service policy try`");
            seen.mark_unchanged();
            services.install_policy(&ZonePath::parse(&zone)?, &name, &policy, lasts).await?;
            let _ = tokio::time::timeout(SHOWN_WITHIN, seen.changed()).await;
            Answer::Trial(trial)
        }
        PolicyRequest::List => {
            let told = |PolicyInForce { service, installed, left }| {
                let (zone, sql) = installed.map(|(zone, sql)| (zone.to_string(), sql)).unzip();
                PolicyTold { service, zone, sql, seconds_left: left.map(|it| it.as_secs()) }
            };
            Answer::Policies(services.policies().await?.into_iter().map(told).collect())
        }
        PolicyRequest::Remove { name } => {
            let all = services.policies().await?.into_iter();
            let found = all.filter(|it| it.service == name).find_map(|it| it.installed);
            let (zone, _) =
                found.with_context(|| format!("no policy is installed for {name:?}"))?;
            seen.mark_unchanged();
            services.remove_policy(&zone, &name).await?;
            let _ = tokio::time::timeout(SHOWN_WITHIN, seen.changed()).await;
            Answer::Done
        }
    })
}

async fn instances(keeper: &Keeper, name: &str) -> Result<Instances> {
    let all = keeper.services().in_detail(name).await?;
    ensure!(!all.is_empty(), "no machine offers {name:?}: see `spinglass service list`");
    Ok(all)
}

async fn try_sql(keeper: &Keeper, name: &str, sql: &str) -> Result<(SqlPolicy, Trial)> {
    let policy = SqlPolicy::parse(sql).map_err(Error::msg)?;
    let all = instances(keeper, name).await?;
    let unknown_columns = policy.unknown_columns(&all);
    let trial = Trial { unknown_columns, ..trial(keeper, name, &all, &policy).await? };
    Ok((policy, trial))
}

async fn trial(
    keeper: &Keeper,
    name: &str,
    all: &Instances,
    policy: &dyn ServicePolicy,
) -> Result<Trial> {
    let after = spinglass::weighed(policy, all).map_err(Error::msg)?;
    let mut moves = None;
    if all.iter().any(|it| it.service.partitions.is_some()) {
        moves = Some(keeper.partitions().assignment(name).await?.moves_with(&after));
    }
    let leaves_any = after.iter().any(|it| it.is_allowed());
    Ok(Trial {
        before: told(all),
        after: told(&after),
        leaves_any,
        moves,
        unknown_columns: Vec::new(),
    })
}
