//! Permissions, error kinds, attribute ownership and no-echo, as every front end gets them.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use spinglass::{Event, Health, NewFunction, Node, Value, Wanted};
use spinglass_agent::services::{Declaration, read};
use spinglass_agent::topics::Subscriber;
use spinglass_agent::{Agent, Caller, ErrorKind, Result};
use spinglass_testbed::HANG_LIMIT;

async fn start() -> (Arc<Node>, Agent) {
    let address = SocketAddr::from(([127, 0, 0, 1], 0));
    let node = Arc::new(Node::builder().bind(address).start().await.unwrap());
    let agent = Agent::new(Arc::downgrade(&node));
    (node, agent)
}

fn kind<T>(result: Result<T>) -> Option<ErrorKind> {
    result.err().map(|error| error.kind())
}

/// Waits for the subscriber's next message, and returns it formatted as `TOPIC PAYLOAD`.
async fn receive(subscriber: &mut Subscriber) -> String {
    loop {
        if let Event::Message(message) = subscriber.next().await.unwrap() {
            let topic = subscriber.topic_of(&message.stream).unwrap();
            return format!("{topic} {}", String::from_utf8_lossy(&message.payload));
        }
    }
}

#[tokio::test]
async fn a_read_only_caller_is_denied_every_write_operation() {
    let ((_node, agent), reader) = (start().await, &Caller::client("ann", false));
    let function = NewFunction { sql: "SELECT MAX(load) AS most", lasts: None };
    let kinds = [
        kind(agent.publisher(reader, "a")),
        kind(agent.request(reader, "a", "".into(), Duration::from_secs(1), false).await),
        kind(agent.request_all(reader, "a", "".into(), Duration::from_secs(1)).await),
        kind(agent.serve(reader, "a", None, 1).await),
        kind(agent.serve(reader, "a", Some("group"), 1).await),
        kind(agent.publish_to_quorum(reader, "a", "b".into(), None).await),
        kind(agent.open_journal(reader, "a").await),
        kind(agent.set_attributes(reader, vec![("a", Value::text("b"))]).await),
        kind(agent.put_object(reader, "a", "b".into()).await),
        kind(agent.install_summary(reader, "/", "a", function).await),
        kind(agent.remove_summary(reader, "/", "a").await),
        kind(agent.change_keys(reader, Vec::new()).await),
        kind(agent.delete_key(reader, "a", None).await),
        kind(agent.delete_prefix(reader, "a").await),
        kind(agent.put_item(reader, "a", "b", "c".into(), Duration::from_secs(1)).await),
        kind(agent.delete_item(reader, "a", "b").await),
        kind(agent.lock(reader, "a", false, None, None).await),
        kind(agent.add_service(reader, "a", Declaration::new(80)).await),
        kind(agent.remove_service(reader, "a", None).await),
        kind(agent.drain_service(reader, "a", None, true).await),
        kind(agent.report_health(reader, "a", None, Health::Passing, "").await),
        kind(agent.install_policy(reader, "a", "", "/", None).await),
        kind(agent.remove_policy(reader, "a").await),
    ];
    assert_eq!(kinds, [Some(ErrorKind::Denied); 23]);
}

#[tokio::test]
async fn no_caller_displaces_or_removes_a_built_in_summary_function() {
    let (node, agent) = start().await;
    let (owner, client) = (&Caller::owner(), &Caller::client("ann", true));
    let install = async |caller, name, sql| {
        kind(agent.install_summary(caller, "/", name, NewFunction { sql, lasts: None }).await)
    };
    for (name, sql) in [
        ("core", "SELECT SUM(nmembers) AS machines FROM zone"),
        ("fleet", "SELECT SUM(nmembers) AS machines FROM zone"),
        ("count", "SELECT SUM(nmembers) AS machines, 0 AS fleet_down FROM zone"),
        ("a", "SELECT COUNT(*) AS contacts FROM zone"),
    ] {
        assert_eq!(install(owner, name, sql).await, Some(ErrorKind::Denied), "{name}");
    }
    let fleet = "SELECT 0 AS fleet_down, 0 AS fleet_alarms, 0 AS fleet_cpus, 0 AS fleet_load, \
                 0 AS fleet_memory, COUNT(*) AS fleet_memory_used FROM zone";
    assert_eq!(install(client, "fleet", fleet).await, Some(ErrorKind::Denied));
    assert_eq!(install(owner, "fleet", fleet).await, None, "the owner restores it");
    assert_eq!(kind(agent.remove_summary(owner, "/", "fleet").await), Some(ErrorKind::Denied));

    // A replacement that a program has installed through the library can be removed.
    let core = agent.summaries(None).await.unwrap().remove(0).sql;
    let function = NewFunction { sql: &core, lasts: None };
    spinglass_agent::table::install(&node, "/", "core", function).await.unwrap();
    assert_eq!(kind(agent.remove_summary(client, "/", "core").await), None);
}

#[tokio::test]
async fn only_the_agents_owner_may_register_commands_or_repair_the_store_and_partitions() {
    let (_node, agent) = start().await;
    let (name, scripted) = read("[service.a]\nport = 80\ncheck = 'run:true'").unwrap().remove(0);
    // The owner gets as far as the store and the registry, which this agent lacks.
    for (caller, expected) in [
        (Caller::client("ann", true), ErrorKind::Denied),
        (Caller::owner(), ErrorKind::Unsupported),
    ] {
        let kinds = [
            kind(agent.add_service(&caller, &name, scripted.clone()).await),
            kind(agent.forget_server(&caller, "a", "b").await),
            kind(agent.recover_store(&caller).await),
            kind(agent.dismiss_store_alarms(&caller).await),
        ];
        assert_eq!(kinds, [Some(expected); 4]);
    }
}

#[tokio::test]
async fn operations_after_shutdown_fail_with_closed_rather_than_denied() {
    let ((node, agent), owner) = (start().await, &Caller::owner());
    let publisher = agent.publisher(owner, "a").unwrap();
    node.leave(HANG_LIMIT).await.unwrap();
    assert_eq!(kind(publisher.publish("b").await), Some(ErrorKind::Closed));
    let set = agent.set_attributes(owner, vec![("a", Value::text("b"))]).await;
    assert_eq!(kind(set), Some(ErrorKind::Closed));
    drop(node);
    assert_eq!(kind(agent.subscribe("a", Wanted::live())), Some(ErrorKind::Closed));
}

#[tokio::test]
async fn a_user_write_overrides_an_auto_detected_attribute_only_if_the_write_succeeds() {
    let ((node, agent), owner) = (start().await, &Caller::owner());
    let after_fact = async || {
        agent.set_fact("os", Value::text("measured")).await.unwrap();
        node.table().own().await.unwrap().get("os").cloned()
    };
    let too_large = vec![("os", Value::text(&"x".repeat(10_000)))];
    assert_eq!(kind(agent.set_attributes(owner, too_large).await), Some(ErrorKind::Invalid));
    assert_eq!(after_fact().await, Some(Value::text("measured")));
    // The fact is due while the user's write is still under way.
    let set = agent.set_attributes(owner, vec![("os", Value::text("mine"))]);
    assert_eq!(tokio::join!(set, after_fact()), (Ok(()), Some(Value::text("mine"))));
}

#[tokio::test]
async fn echo_suppression_hides_a_publishers_messages_only_from_the_paired_subscriber() {
    let ((node, agent), owner) = (start().await, &Caller::owner());
    assert_eq!(kind(agent.publisher(owner, "a/+")), Some(ErrorKind::Invalid));
    assert_eq!(kind(agent.subscribe("#/a", Wanted::live())), Some(ErrorKind::Invalid));
    let [mut quiet, mut all] =
        ["a/+", "a/b"].map(|it| agent.subscribe(it, Wanted::live()).unwrap());
    // The node handles calls in order, so it has the subscriptions when it answers.
    node.stats().await;
    let mut own = agent.publisher(owner, "a/b").unwrap();
    quiet.suppress_echo(&mut own);
    own.publish("own").await.unwrap();
    agent.publisher(owner, "a/b").unwrap().publish("other").await.unwrap();
    assert_eq!(receive(&mut quiet).await, "a/b other");
    assert_eq!(receive(&mut all).await, "a/b own");

    // However many it sends before it reads, none comes back or displaces another's message.
    for number in 0..100_000 {
        own.publish(number.to_string()).await.unwrap();
    }
    agent.publisher(owner, "a/b").unwrap().publish("last").await.unwrap();
    assert_eq!(receive(&mut quiet).await, "a/b last");
}
