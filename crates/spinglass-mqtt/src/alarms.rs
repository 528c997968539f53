//! The broker's alarms.

use std::collections::BTreeMap;

use spinglass::Alarm;
use spinglass::gateway::Gateway;

/// An alarm that reports no loss stays for this long after the last occurrence of its problem.
const HOLD_MS: u64 = 60_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Problem {
    QueueFull,
    Limit,
    Evicted,
    Gap,
    RetainedFull,
    WillLost,
    NoPatterns,
    Replication,
    OtherVersion,
    Disk,
    Incomplete,
}

impl Problem {
    fn alarm(self, detail: &str) -> Alarm {
        let (kind, says, advice) = match self {
            Self::QueueFull => (
                "mqtt_queue_full",
                format!("MQTT messages are dropped, since the queue of client {detail:?} is full."),
                "Make the client read faster, or end its session by connecting with a clean start.",
            ),
            Self::Limit => (
                "mqtt_limit",
                format!("An MQTT client was refused: {detail}."),
                "Find the client in the agent's log, and raise the limit if it needs more.",
            ),
            Self::Evicted => (
                "mqtt_sessions_evicted",
                format!("MQTT sessions were ended at the limit on {detail}."),
                "Find slow and absent clients in the table mqtt_clients, or use more agents.",
            ),
            Self::Gap => (
                "mqtt_gap",
                format!("MQTT subscribers may have missed messages from member {detail}."),
                "Check the network between the two machines, and raise --history-max there.",
            ),
            Self::RetainedFull => (
                "mqtt_retained_full",
                format!(
                    "Retained messages are at their limit, and that of {detail:?} was refused."
                ),
                "Delete retained messages by publishing empty ones, or give them an expiry.",
            ),
            Self::WillLost => (
                "mqtt_will_lost",
                format!("A will on {detail:?} has not reached all subscribers: a queue is full."),
                "Check the network, and that the workers of queue groups keep up.",
            ),
            Self::NoPatterns => (
                "mqtt_no_patterns",
                "MQTT subscribers miss other clients' messages: this agent has 64 patterns.".into(),
                "End some subscriptions by pattern at this agent.",
            ),
            Self::Replication => (
                "mqtt_replication",
                format!("MQTT messages or wills do not reach other agents: {detail}"),
                "Check the fleet's rules, and the number of clients and retained messages.",
            ),
            Self::OtherVersion => (
                "mqtt_version",
                format!("MQTT messages and sessions are not exchanged: {detail}."),
                "Upgrade all agents that serve MQTT.",
            ),
            Self::Incomplete => (
                "mqtt_incomplete",
                "MQTT clients are served before all retained messages have arrived.".into(),
                "Restart no other agent until spinglass_mqtt_retained is the same at all.",
            ),
            Self::Disk => (
                "mqtt_disk",
                format!("MQTT messages or sessions are not saved: {detail}"),
                "Free space on the disk of --data-dir, or repair it.",
            ),
        };
        let alarm = Alarm::new(kind, says, advice);
        match self {
            Self::Limit | Self::OtherVersion | Self::Disk | Self::Incomplete => alarm,
            _ => alarm.loss(),
        }
    }
}

/// The MQTT broker's active alarms, each with the time at which it clears.
#[derive(Debug, Default)]
pub(super) struct Alarms(BTreeMap<Problem, u64>);

impl Alarms {
    pub(super) fn update(
        &mut self,
        problems: BTreeMap<Problem, String>,
        now_ms: u64,
        gateway: &Gateway,
    ) {
        for (problem, detail) in problems {
            let alarm = problem.alarm(&detail);
            if alarm.loss || self.0.insert(problem, now_ms + HOLD_MS).is_none() {
                gateway.raise_alarm(alarm);
            }
        }
        self.0.retain(|problem, until| {
            if now_ms >= *until {
                gateway.clear_alarm(problem.alarm("").kind);
            }
            now_ms < *until
        });
    }
}
