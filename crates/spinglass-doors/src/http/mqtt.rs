//! The clients and the metrics of the MQTT broker.

use axum::Json;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;
use serde::{Deserialize, Serialize};
use spinglass_mqtt::{Broker, BrokerStats, ClientInfo};

use super::{Api, Problem};

/// The default number of MQTT clients in one listing. `LIMIT_MAX` is the most that a request may
/// ask for.
const LIMIT_DEFAULT: usize = 1000;
const LIMIT_MAX: usize = 10_000;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Selection {
    /// Restricts the listing to MQTT clients whose id begins with this prefix.
    #[serde(default)]
    prefix: String,
    limit: Option<usize>,
}

#[derive(Debug, Serialize)]
pub(super) struct Clients {
    /// Whether the agent serves MQTT.
    running: bool,
    /// The number of matching MQTT clients, including those omitted from the response because of
    /// its limit.
    total: usize,
    clients: Vec<ClientInfo>,
}

pub(super) async fn clients(
    State(api): State<Api>,
    selection: Result<Query<Selection>, QueryRejection>,
) -> Result<Json<Clients>, Problem> {
    let Query(Selection { prefix, limit }) = selection?;
    let broker = api.agent.broker();
    let mut clients = broker.map(Broker::clients).unwrap_or_default();
    clients.retain(|client| client.id.starts_with(&prefix));
    let total = clients.len();
    clients.truncate(limit.unwrap_or(LIMIT_DEFAULT).min(LIMIT_MAX));
    Ok(Json(Clients { running: broker.is_some(), total, clients }))
}

/// Adds the MQTT broker's metrics to `registry`.
pub(super) fn register_metrics(registry: &mut Registry, stats: &BrokerStats) {
    let gauges = [
        ("mqtt_agents", "Reachable agents that serve MQTT, including this one", stats.agents),
        ("mqtt_clients", "Connected MQTT clients", stats.clients),
        ("mqtt_sessions", "MQTT sessions, including those of disconnected clients", stats.sessions),
        ("mqtt_subscriptions", "Subscriptions of MQTT sessions", stats.subscriptions),
        ("mqtt_queued_bytes", "Memory of the queues of MQTT sessions", stats.queued_bytes),
        ("mqtt_queued_disk_bytes", "Size of the MQTT queues on disk", stats.queued_disk_bytes),
        ("mqtt_queued", "Messages in the queues of this agent's MQTT sessions", stats.queued),
        ("mqtt_fleet_queued", "Queued MQTT messages at all reachable agents", stats.fleet_queued),
        ("mqtt_retained", "Retained MQTT messages", stats.retained),
        ("mqtt_retained_bytes", "Size of the retained MQTT messages", stats.retained_bytes),
    ];
    for (name, help, value) in gauges {
        registry.register(name, help, ConstGauge::new(i64::try_from(value).unwrap_or(i64::MAX)));
    }
    let counters = [
        ("mqtt_connections", "Accepted MQTT connections", stats.connections),
        ("mqtt_received", "Messages from MQTT clients", stats.received),
        ("mqtt_sent", "Messages to MQTT clients", stats.sent),
        ("mqtt_dropped", "Queued MQTT messages dropped at a limit or a takeover", stats.dropped),
        ("mqtt_gaps", "Gaps in the messages that the broker gets from other members", stats.gaps),
        ("mqtt_wills", "Wills that this agent has published", stats.wills),
        ("mqtt_refused", "Refused MQTT connections, packets and subscriptions", stats.refused),
    ];
    for (name, help, value) in counters {
        registry.register(name, help, ConstCounter::new(value));
    }
}
