//! Every entry comes back from its bytes.

use alloc::borrow::Cow;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use bytes::Bytes;
use spinglass_summary::{Name, Value};

use super::{Entry, is_cut_off};
use crate::config::{Keep, Start};
use crate::crypto::Hash;
use crate::crypto::identity::Refusal;
use crate::event::{Destinations, Event, Gap, Message, Transmit};
use crate::id::{Incarnation, Sequence, StreamId, TopicId};
use crate::interest::share::Rating;
use crate::members::path::{PathQuestion, Task};
use crate::message::draft::Draft;
use crate::node::call::Call;
use crate::rules::{NamePattern, Policy};
use crate::security::directives::NewDirective;
use crate::table::ZonePath;
use crate::table::object::ObjectName;
use crate::table::query::{Question, QuestionId, Reach};
use crate::time::{Instant, Now};
use crate::wire::link::HEADER_BYTES_MAX;

#[test]
fn requests_round_trip_through_a_replay_recording() {
    let now = Now { monotonic: Instant::from_nanos(5), wall_ms: 6 };
    let address: SocketAddr = "127.0.0.1:7710".parse().unwrap();
    let sent =
        |to: fn(SocketAddr) -> Destinations| Some(Transmit { to: to(address), segment_bytes: 5 });
    come_back(&[
        Entry::Call { now, call: Call::AddSeeds { seeds: alloc::vec![address; 2] } },
        Entry::Call { now, call: Call::SetAddress { address } },
        Entry::Call {
            now,
            call: Call::AskPath {
                whom: address,
                question: PathQuestion { number: 7, task: Task::Look },
            },
        },
        Entry::Transmit { now, segments_max: 1, transmit: sent(Destinations::Own), bytes: 5 },
        Entry::Transmit { now, segments_max: 1, transmit: sent(Destinations::Fresh), bytes: 5 },
        Entry::Call {
            now,
            call: Call::Ask {
                question: Question {
                    zone: ZonePath::root(),
                    sql: Some("SELECT * FROM hosts".into()),
                    within: Duration::from_secs(5),
                },
            },
        },
        Entry::Answered {
            question: QuestionId(7),
            reach: Reach { age_ms: 1, asked: 2, answered: 1, ruled_out: 3, is_cut: true },
            found: [1, 2, 3],
        },
    ]);
}

#[test]
fn replay_recording_entries_round_trip() {
    let now = Now { monotonic: Instant::from_nanos(5), wall_ms: 6 };
    let address: SocketAddr = "127.0.0.1:7710".parse().unwrap();
    let stream = StreamId { incarnation: Incarnation(9), ..StreamId::default() };
    let message = Message {
        stream,
        first: Sequence(1),
        last: Sequence(2),
        headers: Draft::default().header("price", 12.5).unwrap().headers,
        payload: Bytes::from_static(b"hello"),
        stamp: None,
    };
    let to = Destinations::Members(alloc::vec![address; 3]);
    let entries = [
        Entry::Version("0.1.0".into()),
        Entry::Datagrams {
            now,
            datagrams: alloc::vec![(address, Cow::Borrowed(&[7; HEADER_BYTES_MAX][..]), 900)],
        },
        Entry::Timeout { now },
        Entry::Transmit {
            now,
            segments_max: 64,
            transmit: Some(Transmit { to, segment_bytes: 1200 }),
            bytes: 2400,
        },
        Entry::Event { event: Event::Message(message) },
        Entry::Event { event: Event::Gap(Gap::new(stream, Sequence(3), 4)) },
        Entry::Call {
            now,
            call: Call::SetAttributes {
                attributes: Cow::Owned(Vec::from([
                    (Name::new("load").unwrap(), Value::list([Value::Int(3), Value::text("x")])),
                    (Name::new("role").unwrap(), Value::Null),
                ])),
            },
        },
        Entry::Call {
            now,
            call: Call::SetSummary {
                zone: ZonePath::parse("/usa").unwrap(),
                name: "load".into(),
                sql: Some("SELECT MIN(load) AS load FROM zone".into()),
                lasts: Some(Duration::from_millis(7)),
            },
        },
        Entry::Call {
            now,
            call: Call::SetSummary {
                zone: ZonePath::root(),
                name: "load".into(),
                sql: None,
                lasts: None,
            },
        },
        Entry::Call {
            now,
            call: Call::OfferSummary {
                zone: ZonePath::root(),
                name: "load".into(),
                sql: "SELECT MIN(load) AS load FROM zone".into(),
            },
        },
        Entry::Call {
            now,
            call: Call::PutObject {
                name: Name::new("doc").unwrap(),
                bytes: Bytes::from_static(b"x"),
            },
        },
        Entry::Call {
            now,
            call: Call::FetchObject { object: ObjectName::new(Hash([7; 16]), 300).unwrap() },
        },
        Entry::Signed([3; 64]),
        Entry::Verified(true),
        Entry::Certified(Err(Refusal::Revoked)),
        Entry::LinkKey(Some(3)),
        Entry::Exchanged(None),
        Entry::Exchanged(Some(Cow::Borrowed(b"sealed"))),
        Entry::Sealed { frames: Hash([4; 16]), bytes: 100 },
        Entry::Opened(Some(Cow::Borrowed(b"frames"))),
        Entry::Opened(None),
    ];
    come_back(&entries);
}

#[test]
fn topic_api_calls_round_trip_through_a_replay_recording() {
    let now = Now { monotonic: Instant::from_nanos(5), wall_ms: 6 };
    let (topic, start, fraction) = (TopicId([1; 8]), Start::Buffered, Rating::NONE);
    come_back(&[
        Entry::Topic("news/ithaca".into()),
        Entry::Call { now, call: Call::Publish { topic, draft: "x".into() } },
        Entry::Call { now, call: Call::Subscribe { topic, start } },
        Entry::Call { now, call: Call::Rate { topic, rating: fraction } },
        Entry::Call { now, call: Call::Keep { topic, keep: Keep::Last(300) } },
        Entry::Call { now, call: Call::Keep { topic, keep: Keep::Latest(b' ') } },
        Entry::Call {
            now,
            call: Call::SubscribePattern { pattern: "grid/#".into(), start, rating: fraction },
        },
    ]);
}

#[test]
fn admin_directives_round_trip_through_a_replay_recording() {
    let now = Now { monotonic: Instant::from_nanos(5), wall_ms: 9 };
    let who = NamePattern::parse("spiffe://example.org/usa/*").unwrap();
    let ttl = Some(Duration::from_millis(7));
    let directives = [
        NewDirective::Rotate,
        NewDirective::Revoke(Bytes::from_static(b"list")),
        NewDirective::Release(who.clone()),
        NewDirective::Trees(true),
        NewDirective::Rules(None),
        NewDirective::Rules(Some(Policy::default())),
        NewDirective::Clear,
        NewDirective::Quarantine { who: who.clone(), lasts: ttl },
        NewDirective::Quarantine { who: who.clone(), lasts: None },
        NewDirective::Quarantine { who, lasts: Some(Duration::ZERO) },
    ];
    come_back(
        &directives.map(|directive| Entry::Call { now, call: Call::Order { order: directive } }),
    );
}

#[test]
fn oversized_api_arguments_leave_the_replay_recording_readable() {
    let now = Now { monotonic: Instant::from_nanos(5), wall_ms: 6 };
    let mut bytes = Vec::new();
    let huge = Bytes::from(alloc::vec![0; 18 << 20]);
    Entry::Call { now, call: Call::PutObject { name: Name::new("doc").unwrap(), bytes: huge } }
        .encode(&mut bytes);
    assert!(bytes.is_empty(), "no entry is that long");
    let summary = |name: &str| {
        let (zone, name) = (ZonePath::root(), name.into());
        Entry::Call { now, call: Call::SetSummary { zone, name, lasts: None, sql: None } }
    };
    summary(&"x".repeat(65)).encode(&mut bytes);
    assert_eq!(Entry::decode(&bytes), Ok((summary(""), bytes.len())), "a part could be valid");
}

#[test]
fn a_truncated_recording_entry_is_distinguished_from_a_corrupt_one() {
    let mut bytes = Vec::new();
    Entry::Topic("news/ithaca".into()).encode(&mut bytes);
    assert!(!is_cut_off(&bytes) && !is_cut_off(&[]), "nothing is missing");
    for length in 1..bytes.len() {
        assert!(is_cut_off(&bytes[..length]), "{length}");
    }
    assert!(!is_cut_off(b"no recording at all"), "no entry is that long");
}

fn come_back(entries: &[Entry<'_>]) {
    let mut bytes = Vec::new();
    for entry in entries {
        bytes.clear();
        entry.encode(&mut bytes);
        assert_eq!(Entry::decode(&bytes), Ok((entry.clone(), bytes.len())));
    }
}
