//! Services: each agent sees what the others offer, and how it does.

use std::sync::Arc;

use spinglass::{Catalogue, Health, Node, Service, ServiceError};
use spinglass_testbed::{observe, patiently, wait_until};

use crate::common::members;

/// Waits until a node sees this many instances of a service that can be used.
async fn usable(node: &Node, name: &str, count: usize) -> Arc<Catalogue> {
    let mut seen = node.services().watch();
    let is_it = |seen: &Arc<Catalogue>| spinglass::usable(&seen.get(name)).len() == count;
    Arc::clone(&*patiently(seen.wait_for(is_it)).await.expect("the node runs"))
}

#[tokio::test]
async fn other_nodes_see_a_service_instance_appear_change_health_and_disappear() {
    let nodes = members(3, |index, builder| builder.name(format!("web{index}"))).await;
    let mut web = Service::new("web", 8080).tag("v2");
    web.weight = 50;
    let first = nodes[0].services().offer(web.clone()).await.unwrap();
    let second = nodes[1].services().offer(Service::new("web", 8081)).await.unwrap();
    let taken = nodes[0].services().offer(web.clone()).await.unwrap_err();
    assert_eq!(taken, ServiceError::Offered { name: "web".into(), port: 8080 });
    let seen = usable(&nodes[2], "web", 2).await.get("web");
    assert_eq!((&*seen[0].agent, &seen[0].service), ("web0", &web));
    assert_eq!(seen[0].address.ip(), nodes[0].local_addr().ip());
    assert_eq!(seen[0].address.port(), 8080);

    first.report(Health::Failing, "refused").await.unwrap();
    let seen = usable(&nodes[2], "web", 1).await.get("web");
    assert_eq!((seen.len(), seen[0].service.reason.as_str()), (2, "refused"));
    let picked = nodes[2].services().pick("web").await.unwrap().expect("an instance is usable");
    assert_eq!(picked.address.port(), 8081);
    assert_eq!(nodes[2].services().pick("nothing").await, Ok(None));

    first.report(Health::Passing, "").await.unwrap();
    drop(second);
    let mut seen = nodes[1].services().watch();
    let is_left = |seen: &Arc<Catalogue>| {
        let all = seen.get("web");
        all.len() == 1 && all[0].service.health == Health::Passing
    };
    patiently(seen.wait_for(is_left)).await.unwrap();
    // A machine takes its services with it.
    let mut nodes = nodes.into_iter();
    nodes.next().expect("the first node exists").close().await.unwrap();
    assert!(usable(&nodes.next().unwrap(), "web", 0).await.names().next().is_none());
}

#[tokio::test]
async fn a_node_can_offer_services_up_to_the_limit() {
    let nodes = members(2, |_, builder| builder).await;
    let name = |number: usize| format!("service-number-{number}");
    let mut offers = Vec::new();
    for number in 0..spinglass::SERVICES_MAX {
        let service = Service::new(&name(number), 1000);
        offers.push(nodes[0].services().offer(service).await.unwrap());
    }
    let more = nodes[0].services().offer(Service::new("more", 1)).await;
    assert_eq!(more.unwrap_err(), ServiceError::TooMany);
    let mut seen = nodes[1].services().watch();
    let all = |seen: &Arc<Catalogue>| seen.names().count() == spinglass::SERVICES_MAX;
    patiently(seen.wait_for(all)).await.unwrap();
    drop(offers);
    patiently(seen.wait_for(|seen| seen.names().count() == 0)).await.unwrap();
}

#[tokio::test]
async fn service_lookup_falls_back_to_the_nearest_region_with_a_usable_instance() {
    let regions = ["/eu/paris", "/eu/lyon", "/usa/boston"];
    let nodes = members(3, |index, builder| builder.region(regions[index])).await;
    let services: Vec<_> = nodes.iter().map(Node::services).collect();
    let _far = services[2].offer(Service::new("web", 3)).await.unwrap();
    let port =
        async |at: usize| services[at].pick("web").await.unwrap().map(|it| it.address.port());
    let until = async |at: usize, expected: u16| {
        wait_until("the port is picked", async || observe(port(at).await) == Some(expected)).await;
    };
    until(0, 3).await;
    let _nearer = services[1].offer(Service::new("web", 2)).await.unwrap();
    until(0, 2).await;
    let own = services[0].offer(Service::new("web", 1)).await.unwrap();
    until(0, 1).await;
    own.report(Health::Draining, "").await.unwrap();
    until(0, 2).await;
}

#[tokio::test]
async fn offering_a_service_does_not_overwrite_a_user_attribute_named_services() {
    let nodes = members(1, |_, builder| builder).await;
    nodes[0].table().set("services", 7).await.unwrap();
    let web = Service::new("web", 1);
    let error = nodes[0].services().offer(web.clone()).await.unwrap_err();
    assert_eq!(error, ServiceError::Taken);
    let own = nodes[0].table().own().await.unwrap();
    assert_eq!(own.get("services"), Some(&spinglass::Value::Int(7)));
    nodes[0].table().set("services", spinglass::Value::Null).await.unwrap();
    nodes[0].services().offer(web).await.unwrap();
}

#[tokio::test]
async fn a_closure_policy_selects_instances_by_the_attributes_of_remote_machines() {
    let nodes = members(2, |index, builder| builder.region(["/near", "/far"][index])).await;
    nodes[1].table().set("gpus", 4).await.unwrap();
    let _near = nodes[0].services().offer(Service::new("web", 1)).await.unwrap();
    let _far = nodes[1].services().offer(Service::new("web", 2)).await.unwrap();
    let gpus = |it: &spinglass::Instance| it.row().get("gpus").map_or(0.0, |_| 1.0);
    let services = nodes[0].services();
    for (policy, port) in [(None, 1), (Some(Arc::new(gpus) as _), 2), (None, 1)] {
        services.set_policy("web", policy);
        wait_until("the policy applies", async || {
            services.pick("web").await.unwrap().is_some_and(|it| it.service.port == port)
        })
        .await;
    }
}
