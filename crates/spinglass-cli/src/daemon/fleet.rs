//! The summary `fleet`: how many machines are down or have alarms, and the load and memory of all,
//! for each zone. The console and other programs find the numbers in the zones' rows.
//!
//! Agents offer the function to the whole fleet: [`Table::offer`] installs it once. It is a row
//! like any other function, so agents of all releases compute the same from it, and
//! rules may forbid agents to `install fleet in /`.
//!
//! Its outputs have names of their own, since users install functions such as
//! `MIN(load) AS load`: a zone has one `load`, and can't give it two meanings. They are rounded: a
//! zone's row travels to all agents around it, and should not whenever a machine's load changes.

use std::time::Duration;

use spinglass::{Node, Table, TableError, Value, ZonePath};
use spinglass_agent::Agent;
use spinglass_agent::history::Recorder;
use spinglass_agent::internal::{FLEET_NAME, FLEET_SQL};
use spinglass_mqtt::{Broker, BrokerStats};

use super::facts::publish_fact;

/// The name of the attribute that holds an agent's number of active alarms. It is unset while there
/// are none.
const ALARMS: &str = "alarms";
/// The name of the attribute that holds the region's number of failed machines. Only the agents
/// that represent the region publish it.
const DOWN: &str = "down";
/// The attributes of an agent that serves MQTT: its connected clients, the messages that its
/// sessions have queued, and the fleet's retained messages that it holds.
const MQTT_CLIENTS: &str = "mqtt_clients";
const MQTT_QUEUED: &str = "mqtt_queued";
const MQTT_RETAINED: &str = "mqtt_retained";
/// How long a failed machine counts as down. After that, it is assumed to have been decommissioned.
const DOWN_FOR: Duration = Duration::from_secs(3600);

/// Publishes the `alarms` and `down` attributes, which the default summary function `fleet` reads
/// in addition to machine facts.
#[derive(Debug)]
pub(crate) struct Fleet {
    recorder: Recorder,
    published: [(&'static str, Value); 5],
}

impl Fleet {
    pub(crate) fn new(recorder: Recorder) -> Self {
        let names = [ALARMS, DOWN, MQTT_CLIENTS, MQTT_QUEUED, MQTT_RETAINED];
        Self { recorder, published: names.map(|name| (name, Value::Null)) }
    }

    /// Proposes the default fleet-wide summary function for installation, and publishes this
    /// agent's counts of alarms, failed machines and MQTT's figures if they have changed.
    pub(crate) async fn publish(&mut self, node: &Node, agent: &Agent) {
        let table = node.table();
        // The group's rules may forbid both.
        if let Err(error) = table.offer(&ZonePath::root(), FLEET_NAME, FLEET_SQL).await {
            tracing::debug!(%error, "the summary {FLEET_NAME} is not offered");
        }
        let down = self.down(node, &table).await.unwrap_or(Value::Null);
        let stats = agent.broker().map(Broker::stats);
        let of_mqtt = |figure: fn(BrokerStats) -> u64| {
            stats.and_then(|it| i64::try_from(figure(it)).ok()).map_or(Value::Null, Value::Int)
        };
        let now = [
            (ALARMS, count(node.alarms().len())),
            (DOWN, down),
            (MQTT_CLIENTS, of_mqtt(|it| it.clients)),
            (MQTT_QUEUED, of_mqtt(|it| it.queued)),
            (MQTT_RETAINED, of_mqtt(|it| it.retained)),
        ];
        for (now, published) in now.iter().zip(&self.published) {
            if now != published {
                publish_fact(agent, now.0, now.1.clone()).await;
            }
        }
        self.published = now;
    }

    /// Returns the region's number of failed machines if this agent represents the region, or else
    /// null, so that a failure does not change every agent's row.
    async fn down(&self, node: &Node, table: &Table) -> Result<Value, TableError> {
        let lost = self.recorder.lost_within(DOWN_FOR);
        if lost == 0 {
            return Ok(Value::Null);
        }
        let region = table.zone(&table.region().await?).await?;
        let contacts = region.summary.attributes.get("contacts").and_then(Value::as_list);
        let own = node.local_addr().to_string();
        let mut contacts = contacts.unwrap_or(&[]).iter().filter_map(Value::as_text);
        Ok(if contacts.any(|contact| contact == own) { count(lost) } else { Value::Null })
    }
}

/// Converts a count to a value. Zero gives no value, so that the row omits the attribute.
fn count(count: usize) -> Value {
    if count == 0 { Value::Null } else { Value::Int(i64::try_from(count).unwrap_or(i64::MAX)) }
}

#[cfg(test)]
mod tests {
    use spinglass::{Budget, Function, Row};
    use spinglass_core::table::{Name, RowBuilder};

    use super::*;

    fn row(attributes: &[(&str, Value)]) -> Row {
        let mut builder = RowBuilder::default();
        for (name, value) in attributes {
            builder.set(Name::new(name).expect("a legal name"), value.clone());
        }
        builder.build()
    }

    fn summary(rows: &[Row]) -> Row {
        let function = Function::parse(FLEET_SQL).expect("the summary SQL parses");
        let rows: Vec<(&str, &Row)> = rows.iter().map(|row| ("", row)).collect();
        let evaluation = function.evaluate(&rows, Budget::default());
        assert!(evaluation.errors.is_empty(), "{:?}", evaluation.errors);
        evaluation.row
    }

    #[test]
    fn the_default_summary_aggregates_machine_attributes_across_nested_zones() {
        let machine = |load: f64, more: &[(&str, Value)]| {
            let facts = [
                ("cpus", Value::Int(16)),
                ("load", Value::float(load)),
                ("memory", Value::Int(64 << 30)),
                ("memory_used", Value::float(0.34)),
            ];
            row(&[&facts, more].concat())
        };
        let paris = summary(&[
            machine(8.0, &[(DOWN, Value::Int(2)), (ALARMS, Value::Int(3))]),
            machine(1.7, &[(DOWN, Value::Int(2))]),
            machine(0.1, &[]),
            // An agent that publishes no facts, and one whose user has attributes of these names.
            row(&[("id", Value::text("m4"))]),
            row(&[(ALARMS, Value::text("none")), (DOWN, Value::Bool(false))]),
        ]);
        let expected = [
            ("fleet_alarms", Value::Int(1)),
            ("fleet_cpus", Value::Int(48)),
            ("fleet_down", Value::Int(2)),
            // 9.8 of 48 processors are busy: 20 %.
            ("fleet_load", Value::float(9.6)),
            ("fleet_memory", Value::Int(192 << 30)),
            ("fleet_memory_used", Value::float(0.35)),
        ];
        assert_eq!(paris, row(&expected));
        let lyon = summary(&[machine(16.0, &[]), machine(16.0, &[])]);
        let france = summary(&[paris.clone(), lyon]);
        let number = |name| france.get(name).cloned().expect("the output exists");
        assert_eq!(number("fleet_down"), Value::Int(2));
        assert_eq!(number("fleet_alarms"), Value::Int(1));
        assert_eq!(number("fleet_cpus"), Value::Int(80));
        // 41.6 of 80: 50 %.
        assert_eq!(number("fleet_load"), Value::float(40.0));
        assert_eq!(number("fleet_memory"), Value::Int(320 << 30));

        // docs/guides/attributes.md has the size.
        let bytes = paris.encoded_bytes() - Row::empty().encoded_bytes();
        assert!(bytes <= 120, "{bytes}");
    }
}
