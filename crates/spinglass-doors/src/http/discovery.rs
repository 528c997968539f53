//! Services in the formats of programs that spread requests, or watch servers: Envoy, Prometheus
//! and Traefik.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::extract::rejection::{JsonRejection, QueryRejection};
use axum::extract::{Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use serde::Deserialize;
use serde_json::{Value, json};
use spinglass::{Instance, Services};

use super::services::{Watched, long_poll};
use super::{Api, Problem};

/// The type URL of the resources returned by Envoy endpoint discovery.
const ASSIGNMENT: &str = "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment";
/// The long-poll timeout of an Envoy endpoint discovery request, chosen to be below the timeouts of
/// proxies.
const ENVOY_WITHIN: Duration = Duration::from_secs(20);

/// A request of Envoy's endpoint discovery service, without the fields that are of no use here.
#[derive(Debug, Deserialize)]
pub(super) struct Discovery {
    #[serde(default)]
    version_info: String,
    #[serde(default)]
    resource_names: Vec<String>,
}

/// Serves Envoy's `REST` endpoint discovery as a long poll, which responds when the endpoints
/// change.
pub(super) async fn endpoints(
    State(api): State<Api>,
    asked: Result<Json<Discovery>, JsonRejection>,
) -> Result<Response, Problem> {
    let Json(Discovery { version_info, resource_names }) = asked?;
    let services = api.agent.node()?.services();
    let watched = Watched::Endpoints(resource_names);
    let after = Some(version_info).filter(|version| !version.is_empty());
    let (resources, version) =
        long_poll(&api, &services, &watched, after.as_deref(), ENVOY_WITHIN).await?;
    let text = format!(
        r#"{{"version_info":"{version}","type_url":"{ASSIGNMENT}","resources":{resources}}}"#
    );
    Ok(([(header::CONTENT_TYPE, "application/json")], text).into_response())
}

/// Returns a JSON array with the Envoy load assignment of each named service, omitting those whose
/// instance list is incomplete.
pub(super) async fn assignments(
    services: &Services,
    clusters: &[String],
) -> Result<String, Problem> {
    let mut all = Vec::new();
    for name in clusters {
        let found = services.find_for_proxy(name).await?;
        // Envoy keeps the endpoints of a cluster that an answer leaves out.
        if !found.is_partial {
            all.push(assignment(name, &spinglass::usable(&found.instances)));
        }
    }
    Ok(Value::Array(all).to_string())
}

/// Builds an Envoy cluster's load assignment, with its endpoints grouped by region, nearest first.
fn assignment(name: &str, instances: &[Arc<Instance>]) -> Value {
    let mut groups = BTreeMap::<(usize, String), Vec<Value>>::new();
    for it in instances {
        let (address, port) = (it.address.ip().to_string(), it.address.port());
        let endpoint = json!({
            "load_balancing_weight": it.service.weight,
            "endpoint": {
                "address": { "socket_address": { "address": address, "port_value": port } }
            },
        });
        groups.entry((it.distance, it.zone.to_string())).or_default().push(endpoint);
    }
    // All have one priority: Envoy sends nothing to a lower one while the first is healthy, and
    // far instances are here only if they are to get their share.
    let group = |((_, zone), endpoints): ((usize, String), Vec<Value>)| {
        let locality = json!({ "region": zone });
        json!({ "locality": locality, "lb_endpoints": endpoints })
    };
    let groups: Vec<Value> = groups.into_iter().map(group).collect();
    json!({ "@type": ASSIGNMENT, "cluster_name": name, "endpoints": groups })
}

/// Query parameters that optionally restrict Prometheus service discovery to one service.
#[derive(Debug, Deserialize)]
pub(super) struct Only {
    service: Option<String>,
}

/// Serves nearby service instances as targets for Prometheus's `http_sd_configs`. Failing instances
/// are included, since they should be monitored too.
pub(super) async fn prometheus(
    State(api): State<Api>,
    only: Result<Query<Only>, QueryRejection>,
) -> Result<Json<Vec<Value>>, Problem> {
    let Query(Only { service }) = only?;
    let near = api.agent.node()?.services().near().await?;
    let is_wanted = |name: &str| service.as_deref().is_none_or(|wanted| wanted == name);
    let wanted = near.iter().filter(|(name, _)| is_wanted(name));
    let target = |it: &Arc<Instance>| {
        let tags = format!(",{},", it.service.tags.join(","));
        json!({
            "targets": [it.address.to_string()],
            "labels": {
                "__meta_spinglass_service": it.service.name,
                "__meta_spinglass_agent": &*it.agent,
                "__meta_spinglass_zone": it.zone.to_string(),
                "__meta_spinglass_state": it.service.health.word(),
                "__meta_spinglass_tags": tags,
            },
        })
    };
    Ok(Json(wanted.flat_map(|(_, all)| all.iter().map(target).collect::<Vec<_>>()).collect()))
}

/// Serves the configuration for Traefik's HTTP provider, with an entry for each service that has
/// usable instances.
pub(super) async fn traefik(State(api): State<Api>) -> Result<Json<Value>, Problem> {
    // After an error, Traefik keeps the configuration that it has.
    let starting = || Problem::new(StatusCode::SERVICE_UNAVAILABLE, "the agent is still starting");
    let all = api.agent.node()?.services().all_for_proxy().await?.ok_or_else(starting)?;
    let services: serde_json::Map<_, _> =
        all.into_iter().flat_map(|(name, instances)| traefik_services(name, &instances)).collect();
    // An empty table of services is an error for Traefik, and an empty answer is none.
    if services.is_empty() {
        return Ok(Json(json!({})));
    }
    Ok(Json(json!({ "http": { "services": services } })))
}

/// Builds the Traefik services for one service. Traefik 2 can weight services but not servers, so
/// each distinct weight gets a sub-service `NAME_WEIGHT`. These cannot collide, as real service
/// names have no underscore.
fn traefik_services(name: String, instances: &[Arc<Instance>]) -> Vec<(String, Value)> {
    let mut groups = BTreeMap::<usize, Vec<Value>>::new();
    for it in spinglass::usable(instances) {
        let server = json!({ "url": format!("http://{}", it.address) });
        groups.entry(it.service.weight.into()).or_default().push(server);
    }
    let balancer = |servers| json!({ "loadBalancer": { "servers": servers } });
    if groups.len() <= 1 {
        return groups.values().map(|servers| (name.clone(), balancer(servers))).collect();
    }
    let (mut services, mut parts) = (Vec::new(), Vec::new());
    for (weight, servers) in &groups {
        let part = format!("{name}_{weight}");
        parts.push(json!({ "name": part, "weight": weight * servers.len() }));
        services.push((part, balancer(servers)));
    }
    services.push((name, json!({ "weighted": { "services": parts } })));
    services
}
