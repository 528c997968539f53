//! The MQTT broker as HTTP shows it.

use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;
use spinglass_agent::broker::BrokerStats;

/// Adds the broker's metrics.
pub(super) fn register_metrics(registry: &mut Registry, stats: &BrokerStats) {
    let gauges = [
        ("mqtt_agents", "Reachable agents that serve MQTT, including this one", stats.agents),
        ("mqtt_clients", "Connected MQTT clients", stats.clients),
        ("mqtt_sessions", "MQTT sessions, including those of disconnected clients", stats.sessions),
        ("mqtt_subscriptions", "Subscriptions of MQTT sessions", stats.subscriptions),
        ("mqtt_queued_bytes", "Memory of the queues of MQTT sessions", stats.queued_bytes),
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
        ("mqtt_dropped", "Messages dropped at the limit of an MQTT queue", stats.dropped),
        ("mqtt_gaps", "Gaps in the messages that the broker gets from other members", stats.gaps),
        ("mqtt_wills", "Wills that this agent has published", stats.wills),
        ("mqtt_refused", "Refused MQTT connections, packets and subscriptions", stats.refused),
    ];
    for (name, help, value) in counters {
        registry.register(name, help, ConstCounter::new(value));
    }
}
