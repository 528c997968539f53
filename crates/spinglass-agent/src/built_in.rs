//! Protects the summary functions on which the agents themselves depend.
//!
//! `core` elects the representatives that connect the regions, and the verdict learns of other
//! regions' faults from `fleet`. A function displaces one of them by having its name, or by giving
//! one of its outputs under a name that sorts earlier.

use spinglass::{Function, NewFunction, ZonePath};

use crate::table::RequestError;
use crate::{Caller, Error, ErrorKind, Permission, Result};

struct BuiltIn {
    name: &'static str,
    outputs: &'static [&'static str],
    purpose: &'static str,
}

const CORE: BuiltIn = BuiltIn {
    name: "core",
    outputs: &["nmembers", "contacts", "depth"],
    purpose: "the regions find each other by it",
};
const FLEET: BuiltIn = BuiltIn {
    name: "fleet",
    outputs: &[
        "fleet_down",
        "fleet_alarms",
        "fleet_cpus",
        "fleet_load",
        "fleet_memory",
        "fleet_memory_used",
    ],
    purpose: "it reports the faults of other regions",
};

impl BuiltIn {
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
    let gives = |output: &&str| parsed.outputs().any(|it| it.as_str() == *output);
    let is_permanent = *function == NewFunction::from(function.sql);
    let restores_fleet = name == FLEET.name
        && caller.has(Permission::Admin)
        && is_root(zone)?
        && is_permanent
        && FLEET.outputs.iter().all(gives);
    if restores_fleet {
        return Ok(());
    }
    for built_in in [CORE, FLEET] {
        if name == built_in.name {
            return Err(built_in.refusal("choose another name"));
        }
        if name < built_in.name
            && let Some(output) = built_in.outputs.iter().copied().find(gives)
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
