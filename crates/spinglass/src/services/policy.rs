//! Policies: users' own rules for which instances of a service get how many clients.
//!
//! Invariant: a policy that fails, or leaves no instance that works, is ignored, with an alarm.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use spinglass_core::table::{NewFunction, POLICY_PREFIX, TableRow, Value, ZonePath};

use super::Services;
use super::instance::{Instance, Instances};
use super::sql::SqlPolicy;
use spinglass_node::alarms::{Alarm, Alarms};
use spinglass_node::error::TableError;

const ALARM: &str = "service_policy";

/// A policy that assigns load-balancing weights to a service's instances. Implemented for closures.
pub trait ServicePolicy: Send + Sync + 'static {
    /// Returns a load-balancing weight for each instance, in the same order. Weights are relative,
    /// and 0 excludes an instance. The node calls this after each change, so it must not block.
    ///
    /// # Errors
    /// The reason why there are no weights. The instances' own ones hold then.
    fn weigh(&self, instances: &[Arc<Instance>]) -> Result<Vec<f64>, String>;
}

impl<F: Fn(&Instance) -> f64 + Send + Sync + 'static> ServicePolicy for F {
    fn weigh(&self, instances: &[Arc<Instance>]) -> Result<Vec<f64>, String> {
        Ok(instances.iter().map(|it| self(it)).collect())
    }
}

impl fmt::Debug for dyn ServicePolicy {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("ServicePolicy")
    }
}

/// Returns the instances with the weights that `policy` assigns. Whole numbers up to 255 stay as
/// they are; otherwise all are scaled so that the greatest is 255.
///
/// # Errors
/// The policy fails, or does not give a finite number for each instance.
pub fn weighed(policy: &dyn ServicePolicy, all: &[Arc<Instance>]) -> Result<Instances, String> {
    let weights = policy.weigh(all)?;
    if weights.len() != all.len() || !weights.iter().all(|it| it.is_finite()) {
        return Err(format!("it must give a number for each of the {} instances", all.len()));
    }
    let most = f64::from(u8::MAX);
    let fits = weights.iter().all(|it| *it <= most && it.fract() == 0.0);
    let greatest = if fits { most } else { weights.iter().copied().fold(0.0, f64::max) };
    let with = |(it, weight): (&Arc<Instance>, f64)| {
        let scaled = if weight > 0.0 { (weight / greatest * most).round().max(1.0) } else { 0.0 };
        Arc::new(Instance { policy_weight: Some(scaled as u8), ..Instance::clone(it) })
    };
    Ok(all.iter().zip(weights).map(with).collect())
}

/// A service weighting policy that is in effect at this node.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct PolicyInForce {
    /// The name of the service whose instances the policy weights.
    pub service: String,
    /// The zone in which the policy is installed, and its SQL text; `None` for a policy set locally
    /// on this node.
    pub installed: Option<(ZonePath, String)>,
    /// The time until the policy expires, if it has a lifetime.
    pub left: Option<Duration>,
}

/// The instance weighting policies of a node, local and zone-wide, by service name.
#[derive(Debug, Default)]
pub(super) struct Policies(Mutex<Known>);

#[derive(Debug, Default)]
struct Known {
    own: BTreeMap<String, Arc<dyn ServicePolicy>>,
    installed: BTreeMap<String, (Arc<TableRow>, Result<SqlPolicy, String>)>,
    /// Whether a locally set policy has changed since the service catalogue was last built.
    is_changed: bool,
}

fn text_of(row: &TableRow) -> &str {
    row.attributes().get("sql").and_then(Value::as_text).unwrap_or_default()
}

impl Policies {
    fn lock(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn has_any(&self) -> bool {
        let known = self.lock();
        !known.own.is_empty() || !known.installed.is_empty()
    }

    pub(super) fn has(&self, service: &str) -> bool {
        self.of(service).is_some()
    }

    fn of(&self, service: &str) -> Option<Result<Arc<dyn ServicePolicy>, String>> {
        let known = self.lock();
        if let Some(own) = known.own.get(service) {
            return Some(Ok(Arc::clone(own)));
        }
        Some(known.installed.get(service)?.1.clone().map(|it| Arc::new(it) as _))
    }

    /// Loads the service weighting policies from the fleet-wide table. Returns whether any has
    /// changed since the last call.
    pub(super) fn follow(&self, rows: BTreeMap<String, Arc<TableRow>>) -> bool {
        let mut known = self.lock();
        let before = known.installed.values().map(|(row, _)| row.hash());
        if before.ne(rows.values().map(|row| row.hash())) {
            let compiled = |(service, row): (String, Arc<TableRow>)| {
                let policy = SqlPolicy::parse(text_of(&row));
                (service, (row, policy))
            };
            known.installed = rows.into_iter().map(compiled).collect();
            known.is_changed = true;
        }
        std::mem::take(&mut known.is_changed)
    }

    /// Applies the service's weighting policy to the instances. Returns them unchanged if there is
    /// no policy or it fails.
    pub(super) fn applied(&self, service: &str, all: Instances) -> Instances {
        let policy = self.of(service).and_then(Result::ok);
        policy.and_then(|policy| weighed(&*policy, &all).ok()).unwrap_or(all)
    }

    /// Applies the weighting policies to a region's services. Raises an alarm if one fails, or
    /// excludes all healthy instances while there is no other region.
    pub(super) fn apply_all(
        &self,
        services: &mut BTreeMap<String, Instances>,
        has_others: bool,
        alarms: &Alarms,
    ) {
        let mut fault = None;
        for (name, all) in services {
            let Some(policy) = self.of(name) else { continue };
            match policy.and_then(|policy| weighed(&*policy, all)) {
                Ok(weighed) => *all = weighed,
                Err(error) => fault = Some((name, error)),
            }
            let works = all.iter().any(|it| it.service.health.is_usable());
            if works && !has_others && !all.iter().any(|it| it.is_allowed()) {
                fault = Some((name, "it leaves no instance that works".into()));
            }
        }
        let Some((name, fault)) = fault else { return alarms.clear(ALARM) };
        alarms.raise(Alarm::new(
            ALARM,
            format!("the policy of the service {name} is ignored: {fault}"),
            "replace or remove it: `spinglass service policy try` shows what another one does",
        ));
    }
}

impl Services {
    /// Sets or removes this node's local weighting policy for a service. It overrides a policy
    /// installed in a zone, and takes effect within a second.
    pub fn set_policy(&self, service: &str, policy: Option<Arc<dyn ServicePolicy>>) {
        let mut known = self.shared.services.policies.lock();
        known.own.remove(service);
        known.own.extend(policy.map(|policy| (service.into(), policy)));
        known.is_changed = true;
    }

    /// Installs a service's weighting policy at all agents of a zone that contains this node, for
    /// `ttl` or indefinitely.
    ///
    /// # Errors
    /// As [`Table::install`](crate::Table::install); or the text is too long for a row.
    pub async fn install_policy(
        &self,
        zone: &ZonePath,
        service: &str,
        policy: &SqlPolicy,
        ttl: Option<Duration>,
    ) -> Result<(), TableError> {
        let function = NewFunction { sql: policy.sql(), lasts: ttl };
        self.table().install(zone, &format!("{POLICY_PREFIX}{service}"), function).await
    }

    /// Removes a service's weighting policy from the zone in which it was installed.
    ///
    /// # Errors
    /// As [`Table::remove`](crate::Table::remove).
    pub async fn remove_policy(&self, zone: &ZonePath, service: &str) -> Result<(), TableError> {
        self.table().remove(zone, &format!("{POLICY_PREFIX}{service}")).await
    }

    /// Lists this node's service weighting policies: those set locally, then those installed in its
    /// zones.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn policies(&self) -> Result<Vec<PolicyInForce>, TableError> {
        let rows = self.table().inspect(|node| node.table().policies()).await?;
        let wall = self.node_status.borrow().wall();
        let installed = rows.into_iter().map(|(service, row)| PolicyInForce {
            service,
            installed: Some((row.zone().clone(), text_of(&row).into())),
            left: row.lapses_ms().map(|at| Duration::from_millis(at).saturating_sub(wall)),
        });
        let known = self.shared.services.policies.lock();
        let own = |service| PolicyInForce { service, installed: None, left: None };
        Ok(known.own.keys().cloned().map(own).chain(installed).collect())
    }
}
