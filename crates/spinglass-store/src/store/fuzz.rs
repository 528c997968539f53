//! A seeded mutation fuzzer for the store's parsers. `STORE_FUZZ=N` sets the number of inputs.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::{MemberId, Prng};

use super::StoreId;
use super::codec;
use super::command::{Change, Changed, Extended, KeyChange};
use super::rpc::{Answer, Call};
use super::snapshot::Snapshot;
use super::state::State;
use super::timers::Tick;
use crate::ordered::{Position, StateMachine as _};

/// Returns the store fuzzer's seed corpus: valid encoded commands, states, requests, replies and a
/// backup.
fn corpus() -> Vec<Bytes> {
    let key = |key: &str, value: Option<&'static [u8]>| KeyChange {
        key: key.into(),
        expected: None,
        value: value.map(Bytes::from),
        lasts: Some(Duration::from_secs(9)),
    };
    let lock = |session| Change::Lock { name: "job".into(), session, waits: true, run: None };
    let commands = [
        Change::Keys(vec![key("a", Some(b"text")), key("b", Some(b"\xff")), key("c", Some(b""))]),
        Change::Keys(vec![key("c", None)]),
        Change::Expire(vec![("c".into(), Position(1))]),
        lock(1),
        lock(2),
        Extended::Tick(Tick { number: 0, elapsed_ms: 400, applied: 5 }).into(),
        lock(3),
        Change::Unlock { name: "job".into(), session: 1, done: Some("work".into()) },
    ];
    let commands = commands.each_ref().map(codec::change);
    let mut states = [State::default(), State::founded(StoreId(7), None, Arc::default())];
    for (command, at) in commands.iter().zip(1..) {
        for it in states.iter_mut() {
            it.apply(Position(at), MemberId::default(), command);
        }
    }
    let mut backup = Vec::new();
    Snapshot::of(Position(8), &states[1].entries, "").write_json(&mut backup).unwrap();
    let messages = [
        Call::Page { prefix: "a".into(), snapshot: 1, after: Some("ab".into()) }.encode(1),
        Call::Alive(vec![1, 2]).encode(2),
        Answer::Changes(states[1].history.after(Position(0), "", 1 << 20).unwrap()).encode(3),
        Answer::Changed(Changed::Renewed(vec![1, 2])).encode(4),
        backup.into(),
    ];
    commands.into_iter().chain(states.iter().map(codec::state)).chain(messages).collect()
}

fn mutate(bytes: &mut Vec<u8>, rng: &mut Prng) {
    let from = rng.index(bytes.len());
    let range = from..bytes.len().min(from + 1 + rng.index(8));
    match rng.below(5) {
        0 => bytes.truncate(from),
        1 => bytes[range].fill([0, 0xff][rng.index(2)]),
        2 => drop(bytes.drain(range)),
        3 => bytes.insert(from, rng.next_u64() as u8),
        _ => {
            for byte in bytes[range].iter_mut().take(1) {
                *byte ^= 1 << rng.below(8);
            }
        }
    }
}

/// Runs each of the store's parsers on the bytes, and checks that accepted values survive an
/// encoding round trip. Returns which parsers accepted the bytes.
fn parse(bytes: &Bytes) -> [bool; 5] {
    let command = codec::read_change(bytes)
        .map(|it| assert_eq!(codec::read_change(&codec::change(&it)), Some(it)));
    let state = codec::read_state(bytes).map(|state| {
        let (saved, mut loaded) = (state.save(), State::default());
        loaded.load(&saved).unwrap();
        assert_eq!(loaded.save(), saved);
    });
    let call = Call::read(bytes).map(|(id, it)| assert_eq!(it.encode(id), bytes));
    let answer = Answer::read(bytes)
        .map(|(id, it)| assert_eq!(Answer::read(&it.encode(id)), Some((id, it))));
    let backup = Snapshot::from_json(bytes).ok().map(|snapshot| {
        let mut json = Vec::new();
        snapshot.write_json(&mut json).unwrap();
        assert_eq!(Snapshot::from_json(&json), Ok(snapshot));
    });
    [command, state, call, answer, backup].map(|parsed| parsed.is_some())
}

#[test]
fn store_parsers_reject_or_round_trip_mutated_input() {
    let (corpus, mut rng, mut accepted) = (corpus(), Prng::new(1), [0; 5]);
    for _ in 0..std::env::var("STORE_FUZZ").map_or(50_000, |count| count.parse().unwrap()) {
        let mut bytes = corpus[rng.index(corpus.len())].to_vec();
        for _ in 0..=rng.below(3) {
            mutate(&mut bytes, &mut rng);
        }
        for (sum, it) in accepted.iter_mut().zip(parse(&bytes.into())) {
            *sum += u32::from(it);
        }
    }
    assert!(!accepted.contains(&0), "a parser refused all input: {accepted:?}");
}
