//! Policies in SQL: a query over a service's instances selects them, and gives their weights.

use std::sync::Arc;

use spinglass_core::table::{Name, Query, Row, Value, parse_policy};

use super::instance::Instance;
use super::policy::ServicePolicy;

const WEIGHT: &str = "weight";
/// The budget of SQL evaluation steps that a weighting policy gets for each instance.
const STEPS_EACH: u32 = 4_000;

/// A policy such as `SELECT cpus AS weight FROM instances WHERE version >= 2`.
#[derive(Debug, Clone)]
pub struct SqlPolicy(Query);

impl SqlPolicy {
    /// Compiles a service weighting policy from SQL text.
    ///
    /// # Errors
    /// The text is not a valid query over `instances`, or selects other columns than `weight` or
    /// `*`.
    pub fn parse(sql: &str) -> Result<Self, String> {
        let query = parse_policy(sql).map_err(|error| error.to_string())?;
        if let Some(other) = query.outputs().find(|name| name.as_str() != WEIGHT) {
            return Err(format!("a policy selects only `weight`: write {other} AS weight"));
        }
        Ok(Self(query))
    }

    /// The policy's SQL text.
    #[must_use]
    pub fn sql(&self) -> &str {
        self.0.sql()
    }

    /// Returns the columns that the policy reads and that none of these instances has: they may be
    /// misspelt.
    #[must_use]
    pub fn unknown_columns(&self, instances: &[Arc<Instance>]) -> Vec<String> {
        let rows: Vec<Row> = instances.iter().map(|it| it.row()).collect();
        let is_unknown = |name: &&Name| rows.iter().all(|row| row.get(name.as_str()).is_none());
        self.0.inputs().filter(is_unknown).map(ToString::to_string).collect()
    }
}

fn row_of<const N: usize>(cells: [(&str, Value); N]) -> impl Iterator<Item = (Name, Value)> {
    cells.into_iter().filter_map(|(name, value)| Some((Name::new(name)?, value)))
}

impl Instance {
    /// Builds the row that an SQL weighting policy sees for a service instance: its own columns and
    /// its machine's attributes.
    #[must_use]
    pub fn row(&self) -> Row {
        let service = &self.service;
        let used = service.load.map(|it| Value::float(f64::from(it) / 100.0));
        let own = [
            ("agent", Value::text(&self.agent)),
            ("zone", Value::text(self.zone.as_str())),
            ("address", Value::text(&self.address.ip().to_string())),
            ("port", Value::Int(service.port.into())),
            ("state", Value::text(service.health.word())),
            ("healthy", Value::Bool(service.health.is_usable())),
            (WEIGHT, Value::Int(service.weight.into())),
            ("use", used.unwrap_or_default()),
            ("tags", Value::list(service.tags.iter().map(|tag| Value::text(tag)))),
        ];
        let machine = self.attributes.iter().flat_map(|row| row.iter());
        let machine = machine.filter(|(name, _)| !name.as_str().starts_with('&'));
        machine.map(|(name, value)| (name.clone(), value.clone())).chain(row_of(own)).collect()
    }
}

impl ServicePolicy for SqlPolicy {
    fn weigh(&self, instances: &[Arc<Instance>]) -> Result<Vec<f64>, String> {
        let mut found = Vec::new();
        for (index, instance) in (0..).zip(instances) {
            let mut selection = self.0.select([&instance.row()], STEPS_EACH);
            if selection.is_cut {
                return Err("it takes too many steps: make it simpler".into());
            }
            if let Some((_, key, row)) = selection.found.pop() {
                let weight = row.get(WEIGHT).cloned().unwrap_or_default();
                let row = row_of([("place", Value::Int(index)), (WEIGHT, weight)]);
                found.push((key, row.collect()));
            }
        }
        let mut weights = vec![0.0; instances.len()];
        for row in self.0.finish(found) {
            let index = row.get("place").and_then(|it| usize::try_from(it.as_int()?).ok());
            let Some(weight) = index.and_then(|index| weights.get_mut(index)) else { continue };
            let spelled = row.get(WEIGHT).and_then(Value::spelled);
            *weight = match spelled.as_ref().or_else(|| row.get(WEIGHT)) {
                Some(Value::Int(whole)) => *whole as f64,
                Some(Value::Float(number)) => number.get(),
                Some(other) => return Err(format!("a weight is a number, not {other}")),
                None => 0.0,
            };
        }
        Ok(weights)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Service, usable, weighed};

    fn instances() -> Vec<Arc<Instance>> {
        let one = |port: u16| {
            let service = Service::new("web", port).tag(if port == 1 { "canary" } else { "old" });
            // The instance's columns hide attributes of the same name.
            let row = row_of([("cpus", Value::Int(port.into())), ("port", Value::Int(9))]);
            let plain = Instance::new(service, "a", ([10, 0, 0, 1], port).into());
            Arc::new(Instance { attributes: Some(Arc::new(row.collect())), ..plain })
        };
        [1, 2, 4].map(one).into()
    }

    fn used(sql: &str) -> Result<Vec<(u16, u8)>, String> {
        let all = weighed(&SqlPolicy::parse(sql)?, &instances())?;
        Ok(usable(&all).iter().map(|it| (it.service.port, it.service.weight)).collect())
    }

    #[test]
    fn an_sql_policy_filters_service_instances_and_assigns_their_weights() {
        let cases: [(&str, &[(u16, u8)]); 7] = [
            ("cpus AS weight FROM instances", &[(1, 1), (2, 2), (4, 4)]),
            ("cpus * 1000 AS weight FROM instances", &[(1, 64), (2, 128), (4, 255)]),
            ("cpus / 8.0 AS weight FROM instances WHERE port < 4", &[(1, 128), (2, 255)]),
            ("cpus - 2 AS weight FROM instances", &[(4, 2)]),
            ("* FROM instances WHERE healthy AND CONTAINS(tags, 'canary')", &[(1, 100)]),
            ("weight FROM instances ORDER BY cpus DESC LIMIT 2", &[(2, 100), (4, 100)]),
            // A policy that leaves none is ignored.
            ("use AS weight FROM instances", &[(1, 100), (2, 100), (4, 100)]),
        ];
        for (sql, expected) in cases {
            assert_eq!(used(&format!("SELECT {sql}")).unwrap(), expected, "{sql}");
        }
    }

    #[test]
    fn invalid_weighting_policies_give_errors_that_name_the_mistake() {
        for (sql, expected) in [
            ("SELECT cpus FROM instances", "cpus AS weight"),
            ("SELECT weight FROM hosts", "FROM instances"),
            ("SELECT agent AS weight FROM instances", "a weight is a number"),
        ] {
            assert!(used(sql).unwrap_err().contains(expected), "{sql}: {:?}", used(sql));
        }
        let policy = SqlPolicy::parse("SELECT cpus AS weight FROM instances WHERE cpu > 1");
        assert_eq!(policy.unwrap().unknown_columns(&instances()), ["cpu"]);
        assert!(weighed(&|_: &Instance| f64::NAN, &instances()).is_err());
    }
}
