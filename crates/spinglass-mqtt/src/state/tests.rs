//! One broker's routing, queues and limits.

use std::sync::Arc;
use std::task::Waker;

use bytes::Bytes;
use spinglass_core::Prng;

use super::index::Index;
use super::{Link, State, cover};
use crate::fuzz::AllowAll;
use crate::protocol::topic;
use crate::{
    Connect, Limits, Message, OutgoingPublish, Refusal, Rights, SubscribeOptions, UserLimits,
};

pub(super) const EPOCH_MS: u64 = 1_800_000_000_000;

pub(super) fn connect(id: &str) -> Connect {
    Connect { id: id.into(), rights: Rights::all(), ..Connect::default() }
}

pub(super) fn message(topic: &str, payload: &str) -> Message {
    Message {
        topic: topic.into(),
        payload: payload.to_owned().into(),
        qos: 1,
        ..Message::default()
    }
}

pub(super) fn retained(topic: &str, payload: &str) -> Message {
    Message { retain: true, ..message(topic, payload) }
}

pub(super) fn subscribe(state: &mut State, link: &Link, filter: &str) -> Result<bool, Refusal> {
    state.subscribe(link, filter, SubscribeOptions { qos: 2, ..SubscribeOptions::default() }, None)
}

pub(super) fn subscriber(state: &mut State, id: &str, filter: &str) -> Arc<Link> {
    let link = state.connect(connect(id)).unwrap();
    subscribe(state, &link, filter).unwrap();
    link
}

pub(super) fn poll(state: &mut State, link: &Link) -> Vec<OutgoingPublish> {
    let mut out = Vec::new();
    let _ = state.poll_deliveries(link, Waker::noop(), &mut out);
    out
}

/// Receives and acknowledges all messages. Returns their topics and payloads.
pub(super) fn drain(state: &mut State, link: &Link) -> Vec<(String, String)> {
    let mut all = Vec::new();
    while let deliveries @ [_, ..] = &*poll(state, link) {
        for OutgoingPublish { message, packet_id, .. } in deliveries {
            packet_id.inspect(|id| state.acknowledge(link, *id));
            all.push((
                message.topic.to_string(),
                String::from_utf8(message.payload.to_vec()).unwrap(),
            ));
        }
    }
    all
}

/// Creates a broker with default limits and one connected client for publishing.
fn start() -> (State, Arc<Link>) {
    let mut state = State::new(1, Box::new(AllowAll), Limits::DEFAULT, EPOCH_MS, Vec::new());
    let link = state.connect(connect("publisher")).unwrap();
    (state, link)
}

fn megabyte(topic: &str) -> Message {
    static ZEROS: [u8; 1_000_000] = [0; _];
    Message { payload: Bytes::from_static(&ZEROS), ..message(topic, "") }
}

#[test]
fn mqtt_subscription_lookup_agrees_with_matching_each_topic_filter_directly() {
    let (mut rng, mut total) = (Prng::new(1), 0);
    let mut text = |levels: &[&str]| {
        let count = [1, 2, 3, 3, 4, 10][rng.index(6)];
        (0..count).map(|_| levels[rng.index(levels.len())]).collect::<Vec<_>>().join("/")
    };
    for _ in 0..100 {
        let filters = (0..40).map(|_| text(&["a", "a", "b", "", "$c", "+", "+", "+", "#"]));
        let filters: Vec<_> = (0..).zip(filters.filter(|it| topic::is_topic_filter(it))).collect();
        let (mut index, mut patterns, mut found) = (Index::default(), Vec::new(), Vec::new());
        for (client, filter) in &filters {
            index.insert(filter, *client, SubscribeOptions::default());
            cover::add(&mut patterns, filter);
            assert!(patterns.len() <= 12);
        }
        for name in (0..50).map(|_| text(&["a", "a", "b", "", "$c"])) {
            let matching: Vec<_> =
                filters.iter().filter(|it| topic::covers(&it.1, &name)).collect();
            index.find(&name, &mut found);
            assert!(found.iter().map(|it| it.0).eq(matching.iter().map(|it| it.0)), "{name}");
            for (_, filter) in &matching {
                assert!(patterns.iter().any(|it| it.matches(&name)), "{filter} {patterns:?}");
                assert!(name.starts_with(topic::literal_prefix(filter)));
                assert!(topic::overlaps(filter, &matching[0].1));
                total += 1;
            }
        }
        for (client, filter) in &filters {
            index.remove(filter, *client);
        }
        assert_eq!(index.bytes, 0);
    }
    assert!(total > 1000);
}

#[test]
fn a_crafted_mqtt_client_id_gains_neither_permissions_nor_another_users_session() {
    let (mut state, publisher) = start();
    state.publish(&publisher, retained("devices/a/b/key", "secret"), None).unwrap();
    let rights = Rights::new(Vec::new(), vec!["devices/%c/#".into(), "news".into()]).unwrap();
    for (id, count) in [("a", 2), ("+", 0), ("#", 0), ("a/b", 0), ("publisher", 0)] {
        let (user, rights) = (Some("device".into()), rights.clone());
        let link = state.connect(Connect { user, rights, ..connect(id) }).unwrap();
        subscribe(&mut state, &link, "#").unwrap();
        assert_eq!(subscribe(&mut state, &link, "$share/all/#"), Err(Refusal::NotAuthorized));
        state.publish(&publisher, message("devices/a/b/key", "secret"), None).unwrap();
        assert_eq!(drain(&mut state, &link).len(), count, "{id}");
    }
}

#[test]
fn wrapping_packet_ids_skip_an_id_that_is_still_unacknowledged() {
    let (mut state, publisher) = start();
    let link = subscriber(&mut state, "reader", "a");
    for number in 0..66_000 {
        state.publish(&publisher, message("a", ""), None).unwrap();
        let id = poll(&mut state, &link)[0].packet_id.unwrap();
        if number > 0 {
            assert!(id > 1);
            state.acknowledge(&link, id);
        }
    }
}

#[test]
fn queues_of_stalled_subscribers_are_bounded_and_a_healthy_subscriber_loses_nothing() {
    let (mut state, publisher) = start();
    let healthy = subscriber(&mut state, "healthy", "#");
    let mut stalled = Vec::new();
    for topic in (0..20).map(|it: u32| it.to_string()) {
        let link = subscriber(&mut state, &topic, &topic);
        drain(&mut state, &link);
        stalled.push(link);
        for _ in 0..20 {
            state.publish(&publisher, megabyte(&topic), None).unwrap();
            assert_eq!(drain(&mut state, &healthy).len(), 1);
            assert!(state.stats().queued_bytes <= 256 << 20);
        }
    }
    assert!(state.clients().iter().all(|it| [(0, 0), (16, 4)].contains(&(it.queued, it.dropped))));
    assert!(stalled.iter().any(|it| matches!(it.ended.get(), Some(Refusal::Quota(_)))));
    for link in &stalled {
        state.disconnect(link, 0);
    }
    assert_eq!(state.stats().queued_bytes, 0);
}

#[test]
fn retained_messages_are_bounded_and_all_reach_a_subscriber_once() {
    let (mut state, publisher) = start();
    let large = |number: usize| Message { retain: true, ..megabyte(&number.to_string()) };
    let count = (0..99).filter(|it| state.publish(&publisher, large(*it), None).is_ok()).count();
    assert_eq!(count, 67);
    let link = subscriber(&mut state, "reader", "#");
    state.publish(&publisher, large(5), None).unwrap();
    assert_eq!(drain(&mut state, &link).len(), count);
    state.publish(&publisher, Message { expiry: Some(1), ..large(5) }, None).unwrap();
    state.clock.ms += 1_001;
    state.tick();
    state.publish(&publisher, large(99), None).unwrap();
}

#[test]
fn empty_offline_sessions_are_evicted_before_one_with_queued_messages() {
    let (mut state, publisher) = start();
    let lasting = |id: usize| Connect { session_expiry: u32::MAX, ..connect(&id.to_string()) };
    for id in 0..=50_000 {
        let link = state.connect(lasting(id)).unwrap();
        subscribe(&mut state, &link, if id == 0 { "a" } else { "b" }).unwrap();
        drain(&mut state, &link);
        state.disconnect(&link, 0);
        state.clock.ms += 1;
    }
    state.publish(&publisher, message("a", ""), None).unwrap();
    state.tick();
    assert!(!state.connect(lasting(1)).unwrap().session_present);
    let link = state.connect(lasting(0)).unwrap();
    assert_eq!(drain(&mut state, &link).len(), 1);
}

#[test]
fn a_message_counts_towards_queued_bytes_until_stalled_connections_have_written_it() {
    for retain in [false, true] {
        let (mut state, publisher) = start();
        let large = Message { qos: 0, retain, ..megabyte("a") };
        state.publish(&publisher, large.clone(), None).unwrap();
        let links = ["one", "two"].map(|id| subscriber(&mut state, id, "a"));
        if !retain {
            state.publish(&publisher, large, None).unwrap();
        }
        for link in &links {
            assert_eq!(poll(&mut state, link).len(), 1);
        }
        assert_eq!(state.stats().queued_bytes / 1_000_000, 1);
        for link in &links {
            assert_eq!(poll(&mut state, link).len(), 0);
        }
        assert_eq!(state.stats().queued_bytes, 0);
    }
}

pub(super) fn persistent(id: &str) -> Connect {
    Connect { session_expiry: 86_400, ..connect(id) }
}

/// Connects, subscribes to `filter` and disconnects, leaving an offline session.
fn sleeper(state: &mut State, login: Connect, filter: &str, qos: u8) {
    let link = state.connect(login).unwrap();
    state.subscribe(&link, filter, SubscribeOptions { qos, ..Default::default() }, None).unwrap();
    drain(state, &link);
    state.disconnect(&link, 0);
}

#[test]
fn the_accounted_queue_memory_is_within_a_quarter_of_the_real_allocation() {
    for seed in spinglass_testbed::seeds(0..16) {
        let (mut rng, (mut state, _)) = (Prng::new(seed), start());
        sleeper(&mut state, persistent("reader"), "a", 1);
        for id in 0..1 << rng.below(9) {
            sleeper(&mut state, persistent(&id.to_string()), "a", (seed % 2) as u8);
        }
        let (count, payload) = (300 + rng.below(700), "x".repeat(1 << rng.below(13)));
        let real = allocation_counter::measure(|| {
            for _ in 0..count {
                state.receive_native(message("a", &payload));
            }
        });
        let ratio = state.stats().queued_bytes as f64 / real.bytes_current as f64;
        assert!((0.8..1.25).contains(&ratio), "seed {seed}: {ratio}");
    }
}

#[test]
fn a_full_broker_evicts_sessions_of_the_user_with_the_most_queued_data() {
    let (mut state, _) = start();
    let login = |user: &str, id: &str| Connect { user: Some(user.into()), ..persistent(id) };
    sleeper(&mut state, login("modest", "longest"), "modest", 1);
    for _ in 0..10 {
        state.receive_native(megabyte("modest"));
    }
    for topic in (0..300).map(|it: u32| it.to_string()) {
        sleeper(&mut state, login("greedy", &topic), &topic, 1);
        state.receive_native(megabyte(&topic));
    }
    assert!(state.stats().sessions < 300);
    let link = state.connect(login("modest", "longest")).unwrap();
    assert_eq!(drain(&mut state, &link).len(), 10);
}

#[test]
fn per_user_limits_refuse_only_that_user_and_only_until_its_usage_drops() {
    let (mut state, other) = start();
    let limits = UserLimits {
        connections: Some(1),
        sessions: Some(2),
        subscriptions: Some(2),
        shared_subscriptions: Some(0),
        queued_bytes: Some(2_500_000),
        retained_bytes: Some(1_500_000),
    };
    let rights =
        Rights::new(vec!["own/%c/#".into()], vec!["#".into()]).unwrap().with_limits(limits);
    let login =
        |id: &str| Connect { user: Some("u".into()), rights: rights.clone(), ..persistent(id) };
    let is_refused = |error: Option<Refusal>, key: &str| error.unwrap().to_string().contains(key);
    sleeper(&mut state, login("a"), "news", 1);
    let link = state.connect(login("b")).unwrap();
    assert!(is_refused(state.connect(login("a")).err(), "max_connections"));
    assert!(is_refused(state.connect(login("c")).err(), "max_sessions"));
    assert!(is_refused(subscribe(&mut state, &link, "$share/g/x").err(), "max_shared"));
    subscribe(&mut state, &link, "x").unwrap();
    assert!(is_refused(subscribe(&mut state, &link, "y").err(), "max_subscriptions"));
    state.unsubscribe(&link, "x");
    subscribe(&mut state, &link, "y").unwrap();

    let large = |topic| Message { retain: true, ..megabyte(topic) };
    state.publish(&other, large("foreign"), None).unwrap();
    for _ in 0..2 {
        drop(state.publish(&link, large("own/b/1"), None).unwrap());
    }
    state.disconnect(&link, 0);
    subscribe(&mut state, &other, "news").unwrap();
    for _ in 0..5 {
        state.receive_native(megabyte("news"));
    }
    state.clock.ms += 2_000;
    let link = state.connect(login("a")).unwrap();
    assert!(is_refused(state.publish(&link, large("own/a/1"), None).err(), "max_retained_bytes"));
    assert_eq!([&link, &other].map(|it| drain(&mut state, it).len()), [2, 5]);
}

#[test]
fn reducing_a_users_permissions_drops_only_the_denied_subscriptions_and_messages() {
    let (mut state, _) = start();
    for it in ["kept", "denied"] {
        sleeper(&mut state, persistent("a"), it, 1);
    }
    for it in ["denied", "kept"] {
        state.receive_native(message(it, ""));
    }
    let rights = Rights::new(Vec::new(), vec!["kept".into()]).unwrap();
    let link = state.connect(Connect { rights, ..persistent("a") }).unwrap();
    state.set_rights(&link, &Rights::all());
    for it in ["denied", "kept"] {
        state.receive_native(message(it, ""));
    }
    assert!(drain(&mut state, &link).iter().map(|it| &it.0).eq(["kept", "kept"]));
}

#[test]
fn reducing_permissions_drops_the_pending_will_of_an_offline_mqtt_client() {
    let (mut state, watcher) = start();
    subscribe(&mut state, &watcher, "#").unwrap();
    let clients = ["kept", "denied"].map(|id| {
        let (user, will) = (Some("u".into()), Some(message(id, "")));
        let link = state.connect(Connect { user, will, will_delay: 5, ..persistent(id) }).unwrap();
        state.disconnect(&link, 0);
        link.client
    });
    state.update_rights(|_| Rights::new(vec!["kept".into()], Vec::new()).ok());
    state.clock.ms += 10_000;
    for client in clients {
        state.review(client);
    }
    assert_eq!(drain(&mut state, &watcher), [("kept".into(), String::new())]);
}

#[test]
fn an_mqtt_will_over_the_users_retained_byte_quota_is_delivered_but_not_retained() {
    let (mut state, watcher) = start();
    subscribe(&mut state, &watcher, "#").unwrap();
    let limits = UserLimits { retained_bytes: Some(1_500_000), ..UserLimits::default() };
    for id in ["a", "b"] {
        let rights = Rights::new(vec!["#".into()], Vec::new()).unwrap().with_limits(limits);
        let will = Some(Message { retain: true, ..megabyte(id) });
        let link = state.connect(Connect { rights, will, ..connect(id) }).unwrap();
        state.disconnect(&link, 0);
    }
    assert_eq!(drain(&mut state, &watcher).len(), 2);
    assert_eq!(["a", "b"].map(|topic| state.retained.get(topic).is_some()), [true, false]);
}
