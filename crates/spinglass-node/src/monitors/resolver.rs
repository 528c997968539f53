//! Resolves seed names in the background: at the start, and again while no member has any of a
//! name's addresses.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::Node as CoreNode;

use crate::env::{sleep, timeout};
use crate::net::seed::HostPort;
use crate::shared::Shared;

/// The maximum number of resolved addresses tried per seed host name. Later ones in the DNS answer
/// are ignored.
const ADDRESSES_MAX: usize = 32;
/// Time limit for a look-up: enough for all retries of a resolver.
const LOOK_UP_TIME: Duration = Duration::from_secs(15);
/// The initial delay before a seed name is resolved again. It is short, since members that start
/// together appear in DNS within seconds.
const AGAIN_MIN: Duration = Duration::from_secs(1);
/// The cap on the doubling delay between DNS lookups of a seed name, so that dead seeds cost one
/// lookup a minute. Also the interval for checking that a seed still answers.
const AGAIN_MAX: Duration = Duration::from_secs(60);

/// Resolves a name periodically, and passes the addresses to the node. Ends with the node. `own` is
/// the address at which the node receives: its socket can't use the other address family.
pub(crate) async fn resolve(name: HostPort, own: SocketAddr, shared: Arc<Shared>) {
    let mut again = AGAIN_MIN;
    let mut known: Vec<SocketAddr> = Vec::new();
    let mut is_lost = false;
    loop {
        match look_up(&name, own).await {
            Ok(addresses) => {
                (known, is_lost) = (addresses, false);
                shared.seeds.resolved(&name, &known);
                let seeds = known.clone();
                let added = shared.act(move |driver, now| driver.add_seeds(now, &seeds)).await;
                if added.is_none() {
                    return;
                }
            }
            Err(error) => {
                // One warning is enough: the list of members shows whether the problem remains.
                if !is_lost {
                    tracing::warn!(%name, error, "cannot look up a seed's name; trying again");
                }
                is_lost = true;
            }
        }
        sleep(again).await;
        again = AGAIN_MAX.min(again * 2);
        loop {
            let Some(is_answered) = is_answered(&known, &shared).await else { return };
            if !is_answered {
                break;
            }
            again = AGAIN_MIN;
            sleep(AGAIN_MAX).await;
        }
    }
}

/// Resolves `name` once, and returns its first address in the same IP family as `own`.
pub(crate) async fn look_up_once(name: &HostPort, own: SocketAddr) -> Option<SocketAddr> {
    look_up(name, own).await.ok()?.first().copied()
}

async fn look_up(name: &HostPort, own: SocketAddr) -> Result<Vec<SocketAddr>, String> {
    let found = timeout(LOOK_UP_TIME, tokio::net::lookup_host((name.host(), name.port()))).await;
    let found = found.ok_or("the resolver does not answer")?;
    let found = found.map_err(|error| error.to_string())?;
    let reachable = found.filter(|address| address.is_ipv4() == own.is_ipv4());
    let addresses: Vec<_> = reachable.take(ADDRESSES_MAX).collect();
    let version = if own.is_ipv4() { 4 } else { 6 };
    if addresses.is_empty() {
        Err(format!("it has no IPv{version} address"))
    } else {
        Ok(addresses)
    }
}

/// Whether another member has one of these addresses. `None` if the node is gone.
async fn is_answered(addresses: &[SocketAddr], shared: &Shared) -> Option<bool> {
    let addresses = addresses.to_vec();
    let is_there = move |node: &CoreNode| {
        let own = node.id();
        let mut others = node.members().filter(|member| member.id != own);
        others.any(|member| addresses.contains(&member.address))
    };
    shared.inspect(is_there).await
}
