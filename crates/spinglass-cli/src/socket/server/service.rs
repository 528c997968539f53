//! Serves requests about services.

use anyhow::Result;
use spinglass::{Health, ZonePath};
use spinglass_doors::services::{self, AssignmentTold, Keeper, Origin};

use super::policy;
use crate::socket::protocol::{About, Answer};

/// Answers a request about services.
pub(super) async fn answer(keeper: &Keeper, about: About) -> Result<Answer> {
    let all = keeper.services();
    Ok(match about {
        About::List => Answer::Services(services::services(all).await?),
        About::ListAll => Answer::Services(services::services_in(all, &ZonePath::root()).await?),
        About::ProxyNames => all.names_for_proxy().await?.map_or(Answer::Starting, Answer::Names),
        About::ProxyInstances { name } => match all.find_for_proxy(&name).await? {
            found if found.is_partial => Answer::Starting,
            found => Answer::Instances(services::told(&found.instances)),
        },
        About::Own => Answer::Own(keeper.own()),
        About::Show { name, zone } => {
            let zone = zone.map(|zone| ZonePath::parse(&zone)).transpose()?;
            Answer::Instances(services::instances(all, &name, zone.as_ref()).await?)
        }
        About::Add { name, declaration } => {
            Answer::Own(vec![keeper.add(&name, *declaration, Origin::Command).await?])
        }
        About::Remove { name, port } => {
            keeper.remove(&name, port).await?;
            Answer::Done
        }
        About::Drain { name, port, is_drained } => {
            let lasts = keeper.drain(&name, port, is_drained).await?;
            Answer::Lasts(u64::try_from(lasts.as_millis())?)
        }
        About::Policy(request) => policy::answer(keeper, request).await?,
        About::Route { name, key } => Answer::Route(keeper.partitions().route(&name, key).await?),
        About::Partitions { name } => {
            Answer::Assignment(AssignmentTold::new(&*keeper.partitions().assignment(&name).await?))
        }
        About::Forget { name, server } => {
            keeper.partitions().forget(&name, &server).await?;
            Answer::Done
        }
        About::Owned { name, port } => Answer::Owned(keeper.owned(&name, port).await?),
        About::Report { name, port, state, reason } => {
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
