//! Serves requests about services.

use anyhow::Result;
use spinglass::Health;
use spinglass_agent::services::describe;
use spinglass_agent::{Agent, Caller};

use crate::socket::protocol::{Answer, PolicyRequest, ServiceRequest};

/// Answers a request about services.
pub(super) async fn answer(agent: &Agent, request: ServiceRequest) -> Result<Answer> {
    let (all, owner) = (agent.node()?.services(), &Caller::owner());
    Ok(match request {
        ServiceRequest::List => Answer::Services(agent.services(None).await?),
        ServiceRequest::ListAll => Answer::Services(agent.services(Some("/")).await?),
        ServiceRequest::ProxyNames => {
            all.names_for_proxy().await?.map_or(Answer::Starting, Answer::Names)
        }
        ServiceRequest::ProxyInstances { name } => match all.find_for_proxy(&name).await? {
            found if found.is_partial => Answer::Starting,
            found => Answer::Instances(describe(&found.instances)),
        },
        ServiceRequest::Own => Answer::Own(agent.local_services()?),
        ServiceRequest::Show { name, zone } => {
            Answer::Instances(agent.instances(&name, zone.as_deref()).await?)
        }
        ServiceRequest::Add { name, declaration } => {
            Answer::Own(vec![agent.add_service(owner, &name, *declaration).await?])
        }
        ServiceRequest::Remove { name, port } => {
            agent.remove_service(owner, &name, port).await?;
            Answer::Done
        }
        ServiceRequest::Drain { name, port, is_drained } => {
            let delay = agent.drain_service(owner, &name, port, is_drained).await?;
            Answer::Lasts(u64::try_from(delay.as_millis())?)
        }
        ServiceRequest::Policy(request) => answer_policy(agent, request).await?,
        ServiceRequest::Route { name, key } => Answer::Route(agent.route(&name, &key).await?),
        ServiceRequest::Partitions { name } => Answer::Assignment(agent.partitions(&name).await?),
        ServiceRequest::Forget { name, server } => {
            agent.forget_server(owner, &name, &server).await?;
            Answer::Done
        }
        ServiceRequest::Owned { name, port } => {
            Answer::Owned(agent.local_partitions(&name, port).await?)
        }
        ServiceRequest::Report { name, port, state, reason } => {
            let health = match state.as_str() {
                "pass" => Health::Passing,
                "warn" => Health::Warning,
                _ => Health::Failing,
            };
            agent.report_health(owner, &name, port, health, &reason).await?;
            Answer::Done
        }
    })
}

async fn answer_policy(agent: &Agent, request: PolicyRequest) -> Result<Answer> {
    let owner = &Caller::owner();
    Ok(match request {
        PolicyRequest::Question { name } => Answer::Question(agent.policy_input(&name).await?),
        PolicyRequest::TryWeights { name, weights } => {
            Answer::Trial(agent.try_weights(&name, &weights).await?)
        }
        PolicyRequest::Try { name, sql } => Answer::Trial(agent.try_policy(&name, &sql).await?),
        PolicyRequest::Set { name, sql, zone, lasts: ttl } => {
            Answer::Trial(agent.install_policy(owner, &name, &sql, &zone, ttl).await?)
        }
        PolicyRequest::List => Answer::Policies(agent.policies().await?),
        PolicyRequest::Remove { name } => {
            agent.remove_policy(owner, &name).await?;
            Answer::Done
        }
    })
}
