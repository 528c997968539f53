//! The body of the fuzz target `services`: texts that come from other agents, or from users.

use std::sync::Arc;

use spinglass::{Assignment, Instance, Service, SqlPolicy, usable, weighed};

/// Fuzz target: parses `bytes` as a partition assignment, a service entry, a weighting policy and a
/// file of service declarations, and checks the invariants of each.
pub fn services(bytes: &[u8]) {
    let instance = |service| Arc::new(Instance::new(service, "a", ([10, 0, 0, 1], 80).into()));
    let all = [instance(Service::new("web", 80))];
    if let Some(plan) = Assignment::parse(bytes, 1) {
        assert!(plan.route(bytes).partition < plan.layout().partitions);
        assert!(plan.moves_with(&all) <= plan.layout().partitions.into());
        assert_eq!(Assignment::parse(&plan.encode(), 1), Some(plan));
    }
    let text = String::from_utf8_lossy(bytes);
    if let Some(service) = Service::parse(&text) {
        let again = Service::parse(&service.to_string()).expect("a formatted service should parse");
        assert_eq!(Service { reason: again.reason.clone(), ..service }, again);
    }
    if let Ok(weighed) = SqlPolicy::parse(&text).and_then(|policy| weighed(&policy, &all)) {
        assert_eq!(usable(&weighed).len(), 1, "no policy takes the last instance away");
    }
    for (name, declaration) in spinglass_agent::services::read(&text).unwrap_or_default() {
        assert!(Service::parse(&declaration.service(&name).to_string()).is_some());
    }
}
