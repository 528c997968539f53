//! Serves requests about services.

use anyhow::Result;
use spinglass::{Health, ZonePath};
use spinglass_doors::services::{self, AssignmentTold, Keeper, Origin};

use super::policy;
use crate::socket::protocol::{Answer, ServiceRequest};

/// Answers a request about services.
pub(super) async fn answer(keeper: &Keeper, about: ServiceRequest) -> Result<Answer> {
    let all = keeper.services();
    Ok(match about {
        ServiceRequest::List => Answer::Services(services::services(all).await?),
        ServiceRequest::ListAll => {
            Answer::Services(services::services_in(all, &ZonePath::root()).await?)
        }
        ServiceRequest::ProxyNames => {
            all.names_for_proxy().await?.map_or(Answer::Starting, Answer::Names)
        }
        ServiceRequest::ProxyInstances { name } => match all.find_for_proxy(&name).await? {
            found if found.is_partial => Answer::Starting,
            found => Answer::Instances(services::told(&found.instances)),
        },
        ServiceRequest::Own => Answer::Own(keeper.own()),
        ServiceRequest::Show { name, zone } => {
            let zone = zone.map(|zone| ZonePath::parse(&zone)).transpose()?;
            Answer::Instances(services::instances(all, &name, zone.as_ref()).await?)
        }
        ServiceRequest::Add { name, declaration } => {
            Answer::Own(vec![keeper.add(&name, *declaration, Origin::Command).await?])
        }
        ServiceRequest::Remove { name, port } => {
            keeper.remove(&name, port).await?;
            Answer::Done
        }
        ServiceRequest::Drain { name, port, is_drained } => {
            let lasts = keeper.drain(&name, port, is_drained).await?;
            Answer::Lasts(u64::try_from(lasts.as_millis())?)
        }
        ServiceRequest::Policy(request) => policy::answer(keeper, request).await?,
        ServiceRequest::Route { name, key } => {
            Answer::Route(keeper.partitions().route(&name, key).await?)
        }
        ServiceRequest::Partitions { name } => {
            Answer::Assignment(AssignmentTold::new(&*keeper.partitions().assignment(&name).await?))
        }
        ServiceRequest::Forget { name, server } => {
            keeper.partitions().forget(&name, &server).await?;
            Answer::Done
        }
        ServiceRequest::Owned { name, port } => Answer::Owned(keeper.owned(&name, port).await?),
        ServiceRequest::Report { name, port, state, reason } => {
            let health = match state.as_str() {
                "pass" => Health::Passing,
                "warn" => Health::Warning,
                _ => Health::Failing,
            };
            keeper.report_and_wait(&name, port, health, &reason).await?;
            Answer::Done
        }
    })
}
