//! Policies of services: queries over a service's instances, which hosts evaluate.
//!
//! A policy is the row of a function named `service.NAME`. So it is signed, needs the right to
//! install, holds in a zone and below, and may lapse. Its text is no summary function: summaries
//! ignore the row.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::sync::Arc;

use spinglass_summary::{Query, SqlError};

use super::level::Level;
use super::{NewFunction, SetError, Table, TableCx, TableRow, ZonePath};

/// The name prefix of a table row that holds a service's instance-weighting policy. The service's
/// name follows it.
pub const POLICY_PREFIX: &str = "service.";

/// Compiles a service's weighting policy, which is a SQL query over `instances`.
///
/// # Errors
/// It is no query over `instances`.
pub fn parse_policy(sql: &str) -> Result<Query, SqlError> {
    Query::parse_over(sql, "instances")
}

impl Table {
    /// Publishes a service's weighting policy in `zone`. Returns `None` if `name` lacks the policy
    /// prefix or the SQL is not a policy query.
    pub(crate) fn install_policy(
        &mut self,
        zone: &ZonePath,
        name: &str,
        new: &NewFunction<'_>,
        cx: &mut TableCx<'_>,
    ) -> Option<Result<(), SetError>> {
        let is_policy = name.starts_with(POLICY_PREFIX) && parse_policy(new.sql).is_ok();
        is_policy.then(|| self.issue_function(zone, name, Some(new.attributes(name, None)), cx))
    }

    /// Returns the table row of each service's weighting policy, by service name. If several
    /// enclosing zones define one, the deepest wins.
    #[must_use]
    pub fn policies(&self) -> BTreeMap<String, Arc<TableRow>> {
        let mut policies = BTreeMap::new();
        for row in self.levels.iter().flat_map(Level::functions) {
            let is_summary = row.function().is_some() || row.object().is_some();
            if let Some(service) = row.name().strip_prefix(POLICY_PREFIX).filter(|_| !is_summary) {
                policies.insert(service.into(), Arc::clone(row));
            }
        }
        policies
    }
}
