//! Changes of the store, and its whole state, as bytes.
//!
//! ```text
//! text    length u32, bytes; a text that may lack begins with 0 or 1
//! change  kind u8, body
//!  0 keys    count u32, (key, 0 or 1 and the expected revision u64, 0 or 1 and the value,
//!            ttl u32: seconds, or 0) …
//!  1 expire  count u32, (key, revision u64) …
//!  2 lock    name, session u64, waits u8, run or 0
//!  3 unlock  name, session u64, run or 0
//!  4 extended  JSON
//! state   fence u64, count u32, (key, entry) …,
//!         count u32, (name, fence u64, holder, count u32, holder …) …, count u32, (name, run) …;
//!         in an upgraded store then: the header as a text of JSON, applied u64, timers, history
//! entry   revision u64, ttl u32, value
//! holder  member 16, session u64
//! timers  ticks u64, now u64, count u32, (timer, revision u64, duration u64) …,
//!         count u32, (timer, deadline u64) …; times in milliseconds
//! timer   0 and a key, or 1 and a session u64
//! history floor u64, count u32, (revision u64, count u32, (key, 0 or 1 and an entry) …) …
//! ```

use std::collections::VecDeque;
use std::time::Duration;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use serde::{Deserialize, Serialize};
use spinglass_core::MemberId;

use super::command::{Change, KeyChange};
use super::history::{ChangeLog, KeyEvents};
use super::identity::Identity;
use super::locks::{Holder, Lock};
use super::state::{Entry, State};
use super::timers::{Timer, Timers};
use crate::ordered::Position;

pub(super) fn change(change: &Change) -> Bytes {
    let mut bytes = BytesMut::new();
    let name_run = |bytes: &mut BytesMut, run: &Option<String>| {
        bytes.put_u8(run.is_some().into());
        if let Some(run) = run {
            put(bytes, run.as_bytes());
        }
    };
    match change {
        Change::Keys(changes) => {
            bytes.put_u8(0);
            count(&mut bytes, changes.len());
            for KeyChange { key, expected, value, lasts: ttl } in changes {
                put(&mut bytes, key.as_bytes());
                bytes.put_u8(expected.is_some().into());
                if let Some(revision) = expected {
                    bytes.put_u64_le(revision.0);
                }
                bytes.put_u8(value.is_some().into());
                if let Some(value) = value {
                    put(&mut bytes, value);
                }
                put_ttl(&mut bytes, *ttl);
            }
        }
        Change::Expire(keys) => {
            bytes.put_u8(1);
            count(&mut bytes, keys.len());
            for (key, revision) in keys {
                put(&mut bytes, key.as_bytes());
                bytes.put_u64_le(revision.0);
            }
        }
        Change::Lock { name, session, waits, run } => {
            bytes.put_u8(2);
            put(&mut bytes, name.as_bytes());
            bytes.put_u64_le(*session);
            bytes.put_u8((*waits).into());
            name_run(&mut bytes, run);
        }
        Change::Unlock { name, session, done } => {
            bytes.put_u8(3);
            put(&mut bytes, name.as_bytes());
            bytes.put_u64_le(*session);
            name_run(&mut bytes, done);
        }
        Change::Extended(command) => {
            bytes.put_u8(4);
            bytes.put_slice(&json(command));
        }
    }
    bytes.freeze()
}

pub(super) fn read_change(mut bytes: &[u8]) -> Option<Change> {
    let from = &mut bytes;
    let change = match from.try_get_u8().ok()? {
        0 => {
            let mut changes = Vec::new();
            for _ in 0..from.try_get_u32_le().ok()? {
                changes.push(key_change(from)?);
            }
            Change::Keys(changes)
        }
        1 => {
            let mut keys = Vec::new();
            for _ in 0..from.try_get_u32_le().ok()? {
                keys.push((text(from)?, Position(from.try_get_u64_le().ok()?)));
            }
            Change::Expire(keys)
        }
        2 => Change::Lock {
            name: text(from)?,
            session: from.try_get_u64_le().ok()?,
            waits: flag(from)?,
            run: run(from)?,
        },
        3 => Change::Unlock {
            name: text(from)?,
            session: from.try_get_u64_le().ok()?,
            done: run(from)?,
        },
        4 => return serde_json::from_slice(from).ok().map(Change::Extended),
        _ => return None,
    };
    bytes.is_empty().then_some(change)
}

fn key_change(from: &mut &[u8]) -> Option<KeyChange> {
    let key = text(from)?;
    let expected = if flag(from)? { Some(Position(from.try_get_u64_le().ok()?)) } else { None };
    let value = if flag(from)? { Some(take(from)?) } else { None };
    Some(KeyChange { key, expected, value, lasts: take_ttl(from)? })
}

/// Encodes a key's TTL, which is at least a second.
fn put_ttl(bytes: &mut BytesMut, ttl: Option<Duration>) {
    let seconds = ttl.map_or(0, |ttl| ttl.as_secs().max(1));
    bytes.put_u32_le(u32::try_from(seconds).unwrap_or(u32::MAX));
}

fn take_ttl(from: &mut &[u8]) -> Option<Option<Duration>> {
    let seconds = from.try_get_u32_le().ok()?;
    Some((seconds > 0).then(|| Duration::from_secs(seconds.into())))
}

/// Serializes one of the store's internal types as JSON. This can't fail, since none of them
/// contains a map.
pub(super) fn json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).unwrap_or_default()
}

/// The extensible JSON header in the snapshot of an upgraded store: agents of earlier releases
/// ignore unknown fields.
#[derive(Serialize, Deserialize)]
struct Header {
    #[serde(flatten)]
    identity: Identity,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    extensions: Vec<(u64, Duration)>,
}

pub(super) fn state(state: &State) -> Bytes {
    let mut bytes = BytesMut::new();
    bytes.put_u64_le(state.locks.fence.0);
    count(&mut bytes, state.entries.size());
    for (key, entry) in &state.entries {
        put(&mut bytes, key.as_bytes());
        put_entry(&mut bytes, entry);
    }
    count(&mut bytes, state.locks.held.len());
    for (name, lock) in &state.locks.held {
        put(&mut bytes, name.as_bytes());
        bytes.put_u64_le(lock.fence.0);
        put_holder(&mut bytes, &lock.holder);
        count(&mut bytes, lock.waiting.len());
        for holder in &lock.waiting {
            put_holder(&mut bytes, holder);
        }
    }
    count(&mut bytes, state.locks.runs.len());
    for (name, run) in &state.locks.runs {
        put(&mut bytes, name.as_bytes());
        put(&mut bytes, run.as_bytes());
    }
    if let Some(identity) = state.identity.clone() {
        let extensions = state.extensions.clone().into_iter().collect();
        put(&mut bytes, &json(&Header { identity, extensions }));
        bytes.put_u64_le(state.applied.0);
        put_timers(&mut bytes, &state.timers);
        bytes.put_u64_le(state.history.floor.0);
        count(&mut bytes, state.history.revisions.len());
        for (at, events) in &state.history.revisions {
            put_events(&mut bytes, *at, events);
        }
    }
    bytes.freeze()
}

/// Decodes a snapshot of the store's persistent state; `None` if it is malformed.
pub(super) fn read_state(mut bytes: &[u8]) -> Option<State> {
    let from = &mut bytes;
    let mut state = State::default();
    state.locks.fence = position(from)?;
    for _ in 0..from.try_get_u32_le().ok()? {
        state.entries.insert_mut(text(from)?, entry(from)?);
    }
    for _ in 0..from.try_get_u32_le().ok()? {
        let (name, fence) = (text(from)?, position(from)?);
        let mut lock = Lock { holder: holder(from)?, fence, waiting: VecDeque::new() };
        for _ in 0..from.try_get_u32_le().ok()? {
            lock.waiting.push_back(holder(from)?);
        }
        state.locks.held.insert(name, lock);
    }
    for _ in 0..from.try_get_u32_le().ok()? {
        state.locks.runs.push_back((text(from)?, text(from)?));
    }
    if !from.is_empty() {
        let Header { identity, extensions } = serde_json::from_slice(&take(from)?).ok()?;
        (state.identity, state.extensions) = (Some(identity), extensions.into_iter().collect());
        (state.applied, state.timers) = (position(from)?, timers(from)?);
        state.history = ChangeLog::starting(position(from)?);
        for _ in 0..from.try_get_u32_le().ok()? {
            let (revision, events) = events(from)?;
            state.history.push(revision, events);
        }
    }
    bytes.is_empty().then_some(state)
}

pub(super) fn position(from: &mut &[u8]) -> Option<Position> {
    from.try_get_u64_le().ok().map(Position)
}

fn put_entry(bytes: &mut BytesMut, entry: &Entry) {
    bytes.put_u64_le(entry.revision.0);
    put_ttl(bytes, entry.lasts);
    put(bytes, &entry.value);
}

fn entry(from: &mut &[u8]) -> Option<Entry> {
    Some(Entry { revision: position(from)?, lasts: take_ttl(from)?, value: take(from)? })
}

pub(super) fn put_events(bytes: &mut BytesMut, revision: Position, events: &KeyEvents) {
    bytes.put_u64_le(revision.0);
    count(bytes, events.len());
    for (key, entry) in events {
        put(bytes, key.as_bytes());
        bytes.put_u8(entry.is_some().into());
        if let Some(entry) = entry {
            put_entry(bytes, entry);
        }
    }
}

pub(super) fn events(from: &mut &[u8]) -> Option<(Position, KeyEvents)> {
    let (revision, mut events) = (position(from)?, Vec::new());
    for _ in 0..from.try_get_u32_le().ok()? {
        events.push((text(from)?, if flag(from)? { Some(entry(from)?) } else { None }));
    }
    Some((revision, events))
}

fn put_timers(bytes: &mut BytesMut, timers: &Timers) {
    let put_timer = |bytes: &mut BytesMut, timer: &Timer| match timer {
        Timer::Key(key) => {
            bytes.put_u8(0);
            put(bytes, key.as_bytes());
        }
        Timer::Session(session) => {
            bytes.put_u8(1);
            bytes.put_u64_le(*session);
        }
    };
    bytes.put_u64_le(timers.ticks);
    bytes.put_u64_le(timers.now_ms);
    count(bytes, timers.pending.size());
    for (timer, (revision, duration)) in &timers.pending {
        put_timer(bytes, timer);
        bytes.put_u64_le(*revision);
        bytes.put_u64_le(*duration);
    }
    count(bytes, timers.deadlines.size());
    for (timer, deadline) in &timers.deadlines {
        put_timer(bytes, timer);
        bytes.put_u64_le(*deadline);
    }
}

fn timers(from: &mut &[u8]) -> Option<Timers> {
    let number = |from: &mut &[u8]| from.try_get_u64_le().ok();
    let timer = |from: &mut &[u8]| {
        if flag(from)? { number(from).map(Timer::Session) } else { text(from).map(Timer::Key) }
    };
    let mut timers = Timers::default();
    (timers.ticks, timers.now_ms) = (number(from)?, number(from)?);
    for _ in 0..from.try_get_u32_le().ok()? {
        timers.pending.insert_mut(timer(from)?, (number(from)?, number(from)?));
    }
    for _ in 0..from.try_get_u32_le().ok()? {
        timers.set_deadline(timer(from)?, number(from)?);
    }
    Some(timers)
}

pub(super) fn count(bytes: &mut BytesMut, count: usize) {
    bytes.put_u32_le(u32::try_from(count).unwrap_or(u32::MAX));
}

pub(super) fn put(bytes: &mut BytesMut, content: &[u8]) {
    count(bytes, content.len());
    bytes.put_slice(content);
}

fn put_holder(bytes: &mut BytesMut, holder: &Holder) {
    bytes.put_slice(&holder.member.0);
    bytes.put_u64_le(holder.session);
}

pub(super) fn take(from: &mut &[u8]) -> Option<Bytes> {
    let length = usize::try_from(from.try_get_u32_le().ok()?).ok()?;
    let (taken, rest) = from.split_at_checked(length)?;
    *from = rest;
    Some(Bytes::copy_from_slice(taken))
}

pub(super) fn text(from: &mut &[u8]) -> Option<String> {
    String::from_utf8(take(from)?.into()).ok()
}

pub(super) fn flag(from: &mut &[u8]) -> Option<bool> {
    match from.try_get_u8().ok()? {
        0 => Some(false),
        1 => Some(true),
        _ => None,
    }
}

fn run(from: &mut &[u8]) -> Option<Option<String>> {
    if flag(from)? { text(from).map(Some) } else { Some(None) }
}

fn holder(from: &mut &[u8]) -> Option<Holder> {
    let (member, rest) = from.split_first_chunk()?;
    *from = rest;
    Some(Holder { member: MemberId(*member), session: from.try_get_u64_le().ok()? })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn the_store_codec_does_not_panic_on_arbitrary_bytes(bytes: Vec<u8>) {
            if let Some(read) = read_change(&bytes).filter(|_| bytes[0] != 4) {
                prop_assert_eq!(change(&read), bytes.clone());
            }
            let _ = read_state(&bytes);
        }
    }
}
