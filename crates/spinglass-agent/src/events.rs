//! Events about members, for logs and clients.

use futures_util::future::OptionFuture;
use spinglass::env;
use spinglass::internal::current_member_names;
use spinglass::{Event, Node, Subscription, Table};

use crate::types::iso_8601;

/// A topic without publishers, subscribed to only for membership events. One of the store's topics
/// is named to share its id prefix, so that advertising both does not enlarge a member's table row.
const TOPIC: &str = "&events";
/// The `tracing` target of membership log lines. Operators filter by it, so it must not change.
const LOG_TARGET: &str = "spinglass_doors::events";

/// A membership event for logs and clients: a member came up, went down or misbehaved.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct MemberEvent {
    /// When this agent learned of the event, in ISO 8601.
    pub at: String,
    /// The event type: `up`, `down`, `quarantined` or `false summary`.
    pub kind: &'static str,
    /// The id of the member that the event is about.
    pub member: String,
    /// The member's region, or the cause of the event.
    pub detail: String,
}

/// Subscribes to events about members.
#[must_use]
pub fn subscribe(node: &Node) -> Subscription {
    node.group(TOPIC).subscribe()
}

/// Logs membership events with the machine names from `table`, until the node is gone.
pub async fn keep_logging_with_names(subscription: Subscription, table: Table) {
    log(subscription, Some(table)).await;
}

async fn log(mut subscription: Subscription, table: Option<Table>) {
    let mut events = Vec::new();
    while subscription.next_batch(&mut events).await > 0 {
        let names = OptionFuture::from(table.as_ref().map(current_member_names)).await;
        for event in events.drain(..) {
            let Some(MemberEvent { kind, member, detail, .. }) = MemberEvent::of(&event) else {
                continue;
            };
            let name = names.as_ref().and_then(|names| names.get_by_hex(&member));
            let name = name.as_deref();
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
        }
    }
}

impl MemberEvent {
    /// Converts a subscription event to a membership event. Returns `None` for messages, gaps and
    /// lag notices.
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
            _ => return None,
        };
        Some(Self { at: iso_8601(env::wall()), kind, member, detail })
    }
}
