//! One broker's routing, queues and limits.

use std::sync::Arc;
use std::task::Waker;

use bytes::Bytes;
use spinglass_core::Prng;

use super::index::Index;
use super::{Link, State, cover};
use crate::broker::fuzz::AllowAll;
use crate::broker::{Connect, Delivery, Message, Refusal, Rights, SubscribeOptions, topic};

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

fn subscribe(state: &mut State, link: &Link, filter: &str) -> Result<bool, Refusal> {
    state.subscribe(link, filter, SubscribeOptions { qos: 1, ..SubscribeOptions::default() }, None)
}

pub(super) fn subscriber(state: &mut State, id: &str, filter: &str) -> Arc<Link> {
    let link = state.connect(connect(id)).unwrap();
    subscribe(state, &link, filter).unwrap();
    link
}

fn poll(state: &mut State, link: &Link) -> Vec<Delivery> {
    let mut out = Vec::new();
    let _ = state.poll_deliveries(link, Waker::noop(), &mut out);
    out
}

/// Receives and acknowledges all messages. Returns their topics and payloads.
pub(super) fn drain(state: &mut State, link: &Link) -> Vec<(String, String)> {
    let mut all = Vec::new();
    while let deliveries @ [_, ..] = &*poll(state, link) {
        for Delivery { message, packet_id, .. } in deliveries {
            packet_id.inspect(|id| state.acknowledge(link, *id));
            all.push((
                message.topic.to_string(),
                String::from_utf8(message.payload.to_vec()).unwrap(),
            ));
        }
    }
    all
}

/// A broker and a publisher.
fn start() -> (State, Arc<Link>) {
    let mut state = State::new(1, Box::new(AllowAll), EPOCH_MS, Vec::new());
    let link = state.connect(connect("publisher")).unwrap();
    (state, link)
}

fn megabyte(topic: &str) -> Message {
    static ZEROS: [u8; 1_000_000] = [0; _];
    Message { payload: Bytes::from_static(&ZEROS), ..message(topic, "") }
}

#[test]
fn the_index_and_the_patterns_find_what_the_filters_match() {
    let (mut rng, mut total) = (Prng::new(1), 0);
    let mut text = |levels: &[&str]| {
        let count = [1, 2, 3, 3, 4, 10][rng.index(6)];
        (0..count).map(|_| levels[rng.index(levels.len())]).collect::<Vec<_>>().join("/")
    };
    for _ in 0..100 {
        let filters = (0..40).map(|_| text(&["a", "a", "b", "", "$c", "+", "+", "+", "#"]));
        let filters: Vec<_> = (0..).zip(filters.filter(|it| topic::is_topic_filter(it))).collect();
        let (mut index, mut patterns, mut found) = (Index::new(), Vec::new(), Vec::new());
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
        filters.iter().for_each(|(client, filter)| index.remove(filter, *client));
        assert_eq!(index.bytes, 0);
    }
    assert!(total > 1000);
}

#[test]
fn a_client_id_cannot_widen_its_rights_or_take_another_users_session() {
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
fn packet_ids_skip_one_that_is_never_acknowledged() {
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
fn stalled_subscribers_are_bounded_and_cost_a_healthy_one_nothing() {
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
    stalled.iter().for_each(|link| state.disconnect(link, 0));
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
fn abandoned_sessions_give_way_before_one_with_messages() {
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
fn a_message_counts_while_stalled_connections_write_it() {
    for retain in [false, true] {
        let (mut state, publisher) = start();
        let large = Message { qos: 0, retain, ..megabyte("a") };
        state.publish(&publisher, large.clone(), None).unwrap();
        let links = ["one", "two"].map(|id| subscriber(&mut state, id, "a"));
        if !retain {
            state.publish(&publisher, large, None).unwrap();
        }
        links.iter().for_each(|link| assert_eq!(poll(&mut state, link).len(), 1));
        assert_eq!(state.stats().queued_bytes / 1_000_000, 1);
        links.iter().for_each(|link| assert_eq!(poll(&mut state, link).len(), 0));
        assert_eq!(state.stats().queued_bytes, 0);
    }
}
