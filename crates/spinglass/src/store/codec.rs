//! Changes of the store, and its whole state, as bytes.
//!
//! ```text
//! text    length u32, bytes; a text that may lack begins with 0 or 1
//! change  kind u8, body
//!  0 keys    count u32, (key, 0 or 1 and the expected revision u64, 0 or 1 and the value,
//!            lasts u32: seconds, or 0) …
//!  1 expire  count u32, (key, revision u64) …
//!  2 lock    name, session u64, waits u8, run or 0
//!  3 unlock  name, session u64, run or 0
//! state   fence u64, count u32, (key, revision u64, lasts u32, value) …,
//!         count u32, (name, fence u64, holder, count u32, holder …) …, count u32, (name, run) …
//! holder  member 16, session u64
//! ```

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use spinglass_core::MemberId;

use super::state::{Change, Entries, Entry, Holder, KeyChange, Lock, State};
use crate::ordered::Position;

pub(super) fn change(change: &Change) -> Bytes {
    let mut bytes = BytesMut::new();
    let name_run = |bytes: &mut BytesMut, run: &Option<String>| {
        bytes.put_u8(run.is_some().into());
        run.iter().for_each(|run| put(bytes, run.as_bytes()));
    };
    match change {
        Change::Keys(changes) => {
            bytes.put_u8(0);
            count(&mut bytes, changes.len());
            for KeyChange { key, expected, value, lasts } in changes {
                put(&mut bytes, key.as_bytes());
                bytes.put_u8(expected.is_some().into());
                expected.iter().for_each(|revision| bytes.put_u64_le(revision.0));
                bytes.put_u8(value.is_some().into());
                value.iter().for_each(|value| put(&mut bytes, value));
                put_lasts(&mut bytes, *lasts);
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
        _ => return None,
    };
    bytes.is_empty().then_some(change)
}

fn key_change(from: &mut &[u8]) -> Option<KeyChange> {
    let key = text(from)?;
    let expected = if flag(from)? { Some(Position(from.try_get_u64_le().ok()?)) } else { None };
    let value = if flag(from)? { Some(take(from)?) } else { None };
    Some(KeyChange { key, expected, value, lasts: take_lasts(from)? })
}

/// Writes how long a key lasts: at least a second.
fn put_lasts(bytes: &mut BytesMut, lasts: Option<Duration>) {
    let seconds = lasts.map_or(0, |lasts| lasts.as_secs().max(1));
    bytes.put_u32_le(u32::try_from(seconds).unwrap_or(u32::MAX));
}

fn take_lasts(from: &mut &[u8]) -> Option<Option<Duration>> {
    let seconds = from.try_get_u32_le().ok()?;
    Some((seconds > 0).then(|| Duration::from_secs(seconds.into())))
}

/// A state that was read.
#[derive(Debug)]
pub(super) struct Saved {
    pub(super) entries: Entries,
    pub(super) locks: BTreeMap<String, Lock>,
    pub(super) runs: VecDeque<(String, String)>,
    pub(super) fence: Position,
}

pub(super) fn state(state: &State) -> Bytes {
    let mut bytes = BytesMut::new();
    bytes.put_u64_le(state.fence.0);
    count(&mut bytes, state.entries.size());
    for (key, entry) in &state.entries {
        put(&mut bytes, key.as_bytes());
        bytes.put_u64_le(entry.revision.0);
        put_lasts(&mut bytes, entry.lasts);
        put(&mut bytes, &entry.value);
    }
    count(&mut bytes, state.locks.len());
    for (name, lock) in &state.locks {
        put(&mut bytes, name.as_bytes());
        bytes.put_u64_le(lock.fence.0);
        put_holder(&mut bytes, &lock.holder);
        count(&mut bytes, lock.waiting.len());
        lock.waiting.iter().for_each(|holder| put_holder(&mut bytes, holder));
    }
    count(&mut bytes, state.runs.len());
    for (name, run) in &state.runs {
        put(&mut bytes, name.as_bytes());
        put(&mut bytes, run.as_bytes());
    }
    bytes.freeze()
}

pub(super) fn read_state(mut bytes: &[u8]) -> Option<Saved> {
    let from = &mut bytes;
    let fence = Position(from.try_get_u64_le().ok()?);
    let mut saved = Saved {
        entries: Entries::new_sync(),
        locks: BTreeMap::new(),
        runs: VecDeque::new(),
        fence,
    };
    for _ in 0..from.try_get_u32_le().ok()? {
        let (key, revision) = (text(from)?, Position(from.try_get_u64_le().ok()?));
        let lasts = take_lasts(from)?;
        saved.entries.insert_mut(key, Entry { revision, lasts, value: take(from)? });
    }
    for _ in 0..from.try_get_u32_le().ok()? {
        let (name, fence) = (text(from)?, Position(from.try_get_u64_le().ok()?));
        let mut lock = Lock { holder: holder(from)?, fence, waiting: VecDeque::new() };
        for _ in 0..from.try_get_u32_le().ok()? {
            lock.waiting.push_back(holder(from)?);
        }
        saved.locks.insert(name, lock);
    }
    for _ in 0..from.try_get_u32_le().ok()? {
        saved.runs.push_back((text(from)?, text(from)?));
    }
    bytes.is_empty().then_some(saved)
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

fn take(from: &mut &[u8]) -> Option<Bytes> {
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
        fn any_bytes_are_read_or_refused(bytes: Vec<u8>) {
            if let Some(read) = read_change(&bytes) {
                prop_assert_eq!(change(&read), bytes.clone());
            }
            let _ = read_state(&bytes);
        }
    }
}
