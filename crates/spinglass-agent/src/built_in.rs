//! Protects the summary functions on which the agents themselves depend.
//!
//! `core` elects the representatives that connect the regions, and the verdict learns of other
//! regions' faults from `fleet`. A function displaces one of them by having its name, or by giving
//! one of its outputs under a name that sorts earlier.

use spinglass::internal::CORE_SQL;
use spinglass::{Function, Name, NewFunction, ZonePath};

use crate::table::RequestError;
use crate::{Caller, Error, ErrorKind, Permission, Result};

/// The name of the default summary function.
pub const FLEET_NAME: &str = "fleet";
/// The SQL that aggregates each zone's health and resource use by default, with load and memory
/// rounded to 5 % of capacity. Failed machines are summed only across zones, since several agents
/// of a region report the same count.
pub const FLEET_SQL: &str = "\
SELECT COALESCE(SUM(fleet_down), MAX(CASE WHEN down > 0 THEN down END), 0) AS fleet_down, \
SUM(COALESCE(fleet_alarms, CASE WHEN alarms > 0 THEN 1 ELSE 0 END)) AS fleet_alarms, \
SUM(COALESCE(fleet_cpus, cpus)) AS fleet_cpus, \
ROUND(20.0 * SUM(COALESCE(fleet_load, load)) / SUM(COALESCE(fleet_cpus, cpus))) \
* SUM(COALESCE(fleet_cpus, cpus)) / 20 AS fleet_load, \
SUM(COALESCE(fleet_memory, memory)) AS fleet_memory, \
ROUND(20 * AVG(COALESCE(fleet_memory_used, memory_used), COALESCE(fleet_memory, memory))) / 20 \
AS fleet_memory_used FROM zone";

struct BuiltIn {
    name: &'static str,
    sql: &'static str,
    purpose: &'static str,
}

const CORE: BuiltIn =
    BuiltIn { name: "core", sql: CORE_SQL, purpose: "the regions find each other by it" };
const FLEET: BuiltIn =
    BuiltIn { name: FLEET_NAME, sql: FLEET_SQL, purpose: "it reports the faults of other regions" };

impl BuiltIn {
    fn outputs(&self) -> Vec<Name> {
        let function = Function::parse(self.sql).expect("a built-in function parses");
        function.outputs().cloned().collect()
    }

    fn refusal(&self, advice: &str) -> Error {
        let Self { name, purpose, .. } = self;
        Error::new(ErrorKind::Denied, format!("{name} is built in, and {purpose}: {advice}"))
    }
}

/// Refuses a function that would displace a built-in one. The agent's owner may restore `fleet`.
pub(crate) fn check_install(
    caller: &Caller,
    zone: &str,
    name: &str,
    function: &NewFunction<'_>,
) -> Result<()> {
    let parsed = Function::parse(function.sql).map_err(RequestError::from)?;
    let gives = |output: &Name| parsed.outputs().any(|it| it == output);
    let is_permanent = *function == NewFunction::from(function.sql);
    let restores_fleet = name == FLEET.name
        && caller.has(Permission::Admin)
        && is_root(zone)?
        && is_permanent
        && FLEET.outputs().iter().all(gives);
    if restores_fleet {
        return Ok(());
    }
    for built_in in [CORE, FLEET] {
        if name == built_in.name {
            return Err(built_in.refusal("choose another name"));
        }
        if name < built_in.name
            && let Some(output) = built_in.outputs().into_iter().find(gives)
        {
            return Err(built_in.refusal(&format!("give the output {output} another name")));
        }
    }
    Ok(())
}

/// Refuses the removal of `fleet`. Removing a function that has displaced a built-in one is a
/// repair, and `core` itself is installed nowhere.
pub(crate) fn check_remove(zone: &str, name: &str) -> Result<()> {
    if name == FLEET.name && is_root(zone)? {
        return Err(FLEET.refusal("it cannot be removed"));
    }
    Ok(())
}

fn is_root(zone: &str) -> Result<bool> {
    Ok(ZonePath::parse(zone)? == ZonePath::root())
}
