//! Events about members, for logs and clients.

use std::collections::BTreeMap;
use std::time::Duration;

use spinglass::env;
use spinglass::{DownReason, Event, Node, Subscription, Table};

use crate::machines;
use crate::types::iso_8601;

/// A topic to which no member publishes. Its subscriptions still report events about members.
/// The name of the store's topic of calls is chosen to share this one's place in rows.
const TOPIC: &str = "&events";
/// The released `target` of these log lines, by which operators filter them.
const LOG_TARGET: &str = "spinglass_doors::events";
/// How often the table is read while a machine has no name. A failure takes longer to detect.
const NAME_REFRESH: Duration = Duration::from_secs(1);

/// An event about a member.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct MemberEvent {
    /// When this agent learned of the event, in ISO 8601.
    pub at: String,
    /// `up`, `down`, `quarantined` or `false summary`.
    pub kind: &'static str,
    /// The member's id.
    pub member: String,
    /// The member's region, or the cause of the event.
    pub detail: String,
}

/// Subscribes to events about members.
#[must_use]
pub fn subscribe(node: &Node) -> Subscription {
    node.group(TOPIC).subscribe()
}

/// Logs events about members, until the node is gone.
pub async fn keep_logging(subscription: Subscription) {
    log(subscription, None).await;
}

/// Logs membership events with the machine names from `table`, until the node is gone.
pub async fn keep_logging_with_names(subscription: Subscription, table: Table) {
    log(subscription, Some(table)).await;
}

async fn log(mut subscription: Subscription, table: Option<Table>) {
    let (mut names, mut events) = (BTreeMap::new(), Vec::new());
    loop {
        // Names are kept, since a machine's row is gone when its departure is logged.
        if let Some(table) = &table {
            names.extend(machines::near(table).await.into_iter().map(|it| (it.id, it.name)));
        }
        for event in events.drain(..) {
            let Some(MemberEvent { kind, member, detail, .. }) = MemberEvent::of(&event) else {
                continue;
            };
            let name = names.get(&member).map(String::as_str);
            match event {
                Event::MemberUp(_) | Event::MemberDown { .. } => {
                    tracing::info!(target: LOG_TARGET, member, detail, name, "a member is {kind}");
                }
                _ => {
                    tracing::warn!(
                        target: LOG_TARGET, member, detail, name, "a member is accused: {kind}"
                    );
                }
            }
            if let Event::MemberDown { reason: DownReason::Left | DownReason::Silent, .. } = event {
                names.remove(&member);
            }
        }
        // A machine's first row may not have its host name yet.
        let lacks_name = names.iter().any(|(id, name)| id.starts_with(name.as_str()));
        let next = subscription.next_batch(&mut events);
        let count = match lacks_name {
            true => env::timeout(NAME_REFRESH, next).await,
            false => Some(next.await),
        };
        if count == Some(0) {
            return;
        }
    }
}

impl MemberEvent {
    /// Converts an event, if it is about a member.
    pub fn of(event: &Event) -> Option<Self> {
        let (kind, member, detail) = match event {
            Event::MemberUp(member) => ("up", member.id.to_string(), member.region.clone()),
            Event::MemberDown { id, reason, .. } => ("down", id.to_string(), format!("{reason:?}")),
            Event::Quarantined { id, offence } => {
                ("quarantined", id.to_string(), format!("{offence:?}"))
            }
            Event::FalseSummary { zone, issuer } => {
                ("false summary", issuer.to_string(), zone.clone())
            }
            Event::Message(_) | Event::Gap(_) | Event::Lagged(_) => return None,
        };
        Some(Self { at: iso_8601(env::wall()), kind, member, detail })
    }
}
