//! Events about members, for logs and clients.

use std::time::SystemTime;

use spinglass::{Event, Node, Subscription};

use crate::told::iso_8601;

/// A topic to which no member publishes. Its subscriptions still report events about members.
/// The name of the store's topic of calls is chosen to share this one's place in rows.
const TOPIC: &str = "&events";

/// An event about a member.
#[derive(Debug, Clone)]
pub(crate) struct MemberEvent {
    /// When this agent learned of it, in ISO 8601.
    pub(crate) at: String,
    pub(crate) kind: &'static str,
    pub(crate) member: String,
    pub(crate) detail: String,
}

/// Subscribes to events about members.
#[must_use]
pub fn subscribe(node: &Node) -> Subscription {
    node.group(TOPIC).subscribe()
}

/// Logs events about members, until the node is gone.
pub async fn keep_logging(mut subscription: Subscription) {
    while let Some(event) = subscription.next().await {
        let Some(MemberEvent { kind, member, detail, .. }) = MemberEvent::of(&event) else {
            continue;
        };
        match event {
            Event::MemberUp(_) | Event::MemberDown { .. } => {
                tracing::info!(member, detail, "a member is {kind}");
            }
            _ => tracing::warn!(member, detail, "a member is accused: {kind}"),
        }
    }
}

impl MemberEvent {
    /// Converts an event, if it is about a member.
    pub(crate) fn of(event: &Event) -> Option<Self> {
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
        Some(Self { at: iso_8601(SystemTime::now()), kind, member, detail })
    }
}
