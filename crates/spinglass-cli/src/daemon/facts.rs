//! Facts about the machine that an agent writes to its row: hostname, system, load and so on.
//!
//! Invariants: once the user has set an attribute, in the settings or later, this module never
//! writes it; values are rounded, so that an idle machine changes no row and costs the table
//! nothing.

use std::time::Duration;

use spinglass::{Node, Value};
use spinglass_agent::Agent;
use sysinfo::System;
use tokio::time::{Instant, MissedTickBehavior, interval_at, timeout};

use super::fleet::Fleet;

/// The number of steps to which the published fraction of used memory is rounded.
const MEMORY_PARTS: f64 = 50.0;
/// The number of steps per unit to which the published load average is rounded while it is below
/// [`LOAD_HIGH`].
const LOAD_PARTS: f64 = 10.0;
/// The load average at and above which the published value is rounded to a whole number.
const LOAD_HIGH: f64 = 10.0;

/// How long startup waits for the agent's own row to appear in its table, which takes a few
/// milliseconds on an idle machine.
const SHOWN_WITHIN: Duration = Duration::from_secs(2);

/// Collects facts about this machine, such as hostname, memory and load, and remembers the values
/// last written to the table.
#[derive(Debug, Default)]
pub(crate) struct Machine {
    published: Vec<(&'static str, Value)>,
}

impl Machine {
    /// Samples the machine facts, such as load and memory use, and writes those that changed to the
    /// agent's table row.
    pub(crate) async fn publish(&mut self, agent: &Agent) {
        let facts = facts();
        for fact in facts.iter().filter(|fact| !self.published.contains(fact)) {
            publish_fact(agent, fact.0, fact.1.clone()).await;
        }
        self.published = facts;
    }

    /// Waits until the agent's own row is in its table, so that the first query shows it.
    pub(crate) async fn wait_until_shown(node: &Node) {
        let (mut table, own) = (node.table(), node.id());
        let shown = async {
            let region = table.region().await.ok()?;
            loop {
                let rows = table.zone(&region).await.ok()?.rows;
                if rows.iter().any(|row| row.row.member() == own) {
                    return Some(());
                }
                table.changed().await.ok()?;
            }
        };
        // An agent that is that slow reports that it has started all the same.
        let _ = timeout(SHOWN_WITHIN, shown).await;
    }

    /// Periodically publishes changed machine facts and the attributes that `fleet` collects, until
    /// the node is dropped.
    pub(crate) async fn run(mut self, agent: Agent, every: Duration, mut fleet: Fleet) {
        let mut ticks = interval_at(Instant::now() + every, every);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            let Ok(node) = agent.node() else { return };
            self.publish(&agent).await;
            fleet.publish(&node, &agent).await;
        }
    }
}

/// Sets a machine fact as an attribute of the agent's table row. If the fleet's access rules forbid
/// the name, the attribute stays unset.
pub(super) async fn publish_fact(agent: &Agent, name: &str, value: Value) {
    if let Err(error) = agent.set_fact(name, value).await {
        tracing::debug!(name, %error, "failed to publish a fact");
    }
}

/// A fact that the system does not supply is NULL.
fn facts() -> Vec<(&'static str, Value)> {
    let text = |text: Result<String, _>| text.as_deref().map_or(Value::Null, Value::text);
    let whole = |number: u64| Value::Int(i64::try_from(number).unwrap_or(i64::MAX));
    let cpus = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let (mut memory, mut memory_used) = (Value::Null, Value::Null);
    if let Ok(mut system) = System::new() {
        system.refresh_memory();
        let used = system.used_memory() as f64 / system.total_memory().max(1) as f64;
        memory = whole(system.total_memory());
        memory_used = Value::float((used * MEMORY_PARTS).round() / MEMORY_PARTS);
    }
    let load = System::load_average().map_or(Value::Null, |load| Value::float(rounded(load.one)));
    vec![
        ("hostname", text(System::host_name())),
        ("os", text(System::long_os_version())),
        ("kernel", text(System::kernel_version())),
        ("arch", Value::text(&System::cpu_arch())),
        ("cpus", whole(cpus as u64)),
        ("memory", memory),
        ("memory_used", memory_used),
        ("load", load),
        ("booted", System::boot_time().map_or(Value::Null, whole)),
        ("agent", Value::text(concat!("spinglass ", env!("CARGO_PKG_VERSION")))),
    ]
}

/// Rounds a load to a tenth, or to a whole number from ten on.
fn rounded(load: f64) -> f64 {
    if load < LOAD_HIGH { (load * LOAD_PARTS).round() / LOAD_PARTS } else { load.round() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn machine_facts_include_cpus_and_memory() {
        let facts = facts();
        let fact = |name| facts.iter().find(|(it, _)| *it == name).map(|(_, value)| value.clone());
        assert!(fact("cpus").and_then(|value| value.as_int()).is_some_and(|cpus| cpus >= 1));
        assert!(fact("memory").and_then(|value| value.as_int()).is_some_and(|bytes| bytes > 0));
        assert!(matches!(fact("memory_used"), Some(Value::Float(_) | Value::Int(_))));
        assert_eq!(rounded(0.449), 0.4);
        assert_eq!(rounded(12.6), 13.0);
    }
}
