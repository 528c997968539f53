//! A leader's answers to publishers, readers and operators.

use std::time::Duration;

use bytes::Bytes;
use spinglass_core::table::Row;
use spinglass_node::env;

use super::Leader;
use super::pages::Selection;
use super::tail::Tail;
use crate::descriptor::level_of;
use crate::entry::{Entries, Entry, Id, Offset};
use crate::error::JournalError;
use crate::limits::{
    AGE_MIN, BYTES_MIN, CURSORS_MAX, NAME_BYTES_MAX, PAGE_BYTES, READ_HOLD, RECEIPTS_HOLD,
};
use crate::link::{PATIENCE, Rights};
use crate::log::frame::Kind;
use crate::state::{Change, Cursor};
use crate::wire::{self, Failure, LeaderCall, Reader, ReceiptCursor, Receipts};

/// A change that is not committed by then is requested again.
const COMMIT_PATIENCE: Duration = Duration::from_secs(8);

impl Leader {
    pub(in crate::holder) async fn handle(
        &self,
        caller: Id,
        rights: &Rights,
        call: LeaderCall,
        rest: Bytes,
    ) -> Result<Bytes, Failure> {
        let level = self.replica.level();
        let is_serving = env::timeout(PATIENCE / 2, self.until(|it| it.is_serving().then_some(())));
        if is_serving.await.is_none() && !matches!(call, LeaderCall::Status) {
            return Err(Failure::Unavailable);
        }
        match call {
            LeaderCall::Status => Ok(wire::answer(&self.status(), &[])),
            LeaderCall::Receipts { session, after } => {
                Ok(wire::answer(&self.receipts(caller, session, after).await, &[]))
            }
            LeaderCall::Locate(Some(age)) => Ok(wire::answer(&self.locate(age).await?, &[])),
            // The commit shows that no later leader has given out further offsets.
            LeaderCall::Locate(None) => {
                let barrier = |tail: &mut Tail, now_ms| {
                    Ok(tail.change(&Change::Limits(tail.state().limits()), now_ms)?)
                };
                self.commit(barrier).await?;
                Ok(wire::answer(&self.tail().committed_offset(), &[]))
            }
            LeaderCall::Read { from, bytes, filter, reader } => {
                let selection = Selection::new(&filter, rights)?;
                if let Some(reader) = &reader {
                    on_read(&mut self.tail(), reader, from)?;
                }
                let has_more = self.until(|tail| (tail.committed_offset() > from).then_some(()));
                if env::timeout(READ_HOLD, has_more).await.is_none() {
                    return Ok(wire::answer(&from, &[]));
                }
                // One commit wakes all readers, and each gets a copy.
                let _turn = self.page_turns.acquire().await;
                let page = self.page(from, bytes.clamp(1, PAGE_BYTES), &selection).await?;
                Ok(wire::answer(&page.next, &page.entries))
            }
            LeaderCall::Open { reader, filter, from } => {
                Selection::new(&filter, rights)?;
                let next =
                    self.commit(|tail, now_ms| open(tail, reader, filter, from, now_ms)).await?;
                Ok(wire::answer(&next, &[]))
            }
            LeaderCall::Ack { name, token, next } => {
                self.commit(|tail, now_ms| ack(tail, rights, name, token, next, now_ms)).await?;
                Ok(wire::answer(&(), &[]))
            }
            LeaderCall::Forget { name } => {
                rights.check_operator(level)?;
                let forget = |tail: &mut Tail, now_ms| {
                    let existed = tail.state().cursors().contains_key(&name);
                    tail.readers_mut().forget(&name);
                    tail.change(&Change::Cursor { name, cursor: None }, now_ms)?;
                    Ok(existed)
                };
                Ok(wire::answer(&self.commit(forget).await?, &[]))
            }
            LeaderCall::SetLimits { bytes, age } => {
                rights.check_operator(level)?;
                self.commit(|tail, now_ms| set_limits(tail, bytes, age, now_ms)).await?;
                Ok(wire::answer(&(), &[]))
            }
            LeaderCall::Seal => {
                rights.check_operator(level)?;
                let mut tail = self.tail();
                tail.seal();
                Ok(wire::answer(&(self.epoch, tail.state().next_offset()), &[]))
            }
            LeaderCall::Leave => {
                let released = env::timeout(COMMIT_PATIENCE, self.release(caller)).await;
                released.ok_or(Failure::Unavailable)??;
                Ok(wire::answer(&(), &[]))
            }
            LeaderCall::Import { after } => {
                rights.check_operator(level)?;
                check_import(level, after, &rest)?;
                let admits = self.until(|tail| tail.admits().then_some(()));
                env::timeout(PATIENCE, admits).await.ok_or(Failure::Unavailable)?;
                self.commit(|tail, now_ms| import(tail, after, &rest, now_ms)).await?;
                Ok(wire::answer(&(), &[]))
            }
        }
    }

    /// Changes the log, and waits until all that the change has seen is committed.
    async fn commit<T>(
        &self,
        change: impl FnOnce(&mut Tail, u64) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let (result, end, was_blocked) = self.append(|tail, now_ms| {
            let result = change(tail, now_ms);
            (result, tail.end(), tail.on_reader_progress(now_ms))
        });
        if was_blocked {
            self.confirmed.send_replace(());
        }
        let is_committed = self.until(|tail| (tail.commit() >= end).then_some(()));
        env::timeout(COMMIT_PATIENCE, is_committed).await.ok_or(Failure::Unavailable)?;
        result
    }

    async fn receipts(&self, caller: Id, session: [u8; 8], after: ReceiptCursor) -> Receipts {
        let from = if after.epoch == self.epoch { after.lsn } else { 0 };
        let collect = |tail: &mut Tail| {
            let cursor = ReceiptCursor { epoch: self.epoch, lsn: tail.commit() };
            let runs = tail.state_mut().sessions_mut().collect(caller, session, from..cursor.lsn);
            Some(Receipts { runs, cursor }).filter(|receipts| !receipts.runs.is_empty())
        };
        let receipts = env::timeout(RECEIPTS_HOLD, self.until(collect)).await;
        receipts.unwrap_or(Receipts { runs: Vec::new(), cursor: after })
    }
}

fn on_read(tail: &mut Tail, reader: &Reader, from: Offset) -> Result<(), JournalError> {
    let cursor = tail.state().cursors().get(&reader.name).filter(|it| it.token == reader.token);
    let cursor = cursor.ok_or_else(|| JournalError::TakenOver(reader.name.clone()))?;
    // Reading without acknowledging is no progress, or it could hold publishers back for ever.
    if cursor.next >= from {
        tail.readers_mut().note_progress(&reader.name);
    }
    Ok(())
}

fn open(
    tail: &mut Tail,
    reader: Reader,
    filter: String,
    from: Offset,
    now_ms: u64,
) -> Result<Offset, Failure> {
    let Reader { name, token } = reader;
    if name.is_empty() || name.len() > NAME_BYTES_MAX || name.contains(char::is_control) {
        let text =
            format!("a reader's name has 1 to {NAME_BYTES_MAX} bytes, and no control character");
        return Err(JournalError::Invalid(text).into());
    }
    let (cursors, level) = (tail.state().cursors(), &tail.descriptor().level);
    let next = match cursors.get(&name) {
        Some(cursor) if cursor.filter == filter => cursor.next,
        Some(Cursor { filter: own, .. }) => {
            return Err(Failure::Error(JournalError::Conflict(format!(
                "the reader {name:?} reads {own:?}, and would skip messages of {filter:?}: choose \
                 another name, or first run `spinglass journal forget {level} NAME`"
            ))));
        }
        None if cursors.len() >= CURSORS_MAX => {
            return Err(Failure::Error(JournalError::Full(format!(
                "a journal has at most {CURSORS_MAX} named readers: remove some with `spinglass \
                 journal forget {level} NAME`"
            ))));
        }
        None => from.clamp(1, tail.state().next_offset()),
    };
    tail.readers_mut().note_progress(&name);
    tail.change(&Change::Cursor { name, cursor: Some(Cursor { filter, next, token }) }, now_ms)?;
    Ok(next)
}

fn ack(
    tail: &mut Tail,
    rights: &Rights,
    name: String,
    token: Option<u64>,
    next: Offset,
    now_ms: u64,
) -> Result<(), Failure> {
    let cursor = match (tail.state().cursors().get(&name), token) {
        (Some(cursor), _) if token.is_none_or(|token| token == cursor.token) => cursor.clone(),
        (None, None) => return Err(JournalError::NoCursor(name).into()),
        _ => return Err(JournalError::TakenOver(name).into()),
    };
    rights.check_reader(&cursor.filter)?;
    if next > tail.committed_offset() {
        let text = format!("the journal has no offset {} yet", next - 1);
        return Err(JournalError::Invalid(text).into());
    }
    if next > cursor.next {
        tail.readers_mut().note_progress(&name);
        tail.change(&Change::Cursor { name, cursor: Some(Cursor { next, ..cursor }) }, now_ms)?;
    }
    Ok(())
}

fn set_limits(
    tail: &mut Tail,
    bytes: Option<u64>,
    age: Option<Duration>,
    now_ms: u64,
) -> Result<(), Failure> {
    let mut limits = tail.state().limits();
    (limits.bytes, limits.age) = (bytes.unwrap_or(limits.bytes), age.unwrap_or(limits.age));
    if limits.bytes < BYTES_MIN || limits.age < AGE_MIN {
        let (size, seconds) = (BYTES_MIN >> 20, AGE_MIN.as_secs());
        let text = format!("a journal keeps at least {size} MiB and {seconds} s");
        return Err(JournalError::Invalid(text).into());
    }
    Ok(tail.change(&Change::Limits(limits), now_ms)?)
}

/// Checks that entries are of this level, and continue from an offset.
fn check_import(level: &str, after: Offset, entries: &[u8]) -> Result<(), JournalError> {
    let refusal =
        || JournalError::invalid("the export has entries that do not belong to this journal");
    let mut next = after.checked_add(1).ok_or_else(refusal)?;
    for parsed in Entries::new(entries) {
        let mut parsed = parsed.map_err(|_| refusal())?;
        let is_valid = match parsed.entry {
            Entry::Stream { topic, .. } => topic.is_empty() || level_of(topic) == Ok(level),
            _ => parsed.headers.is_empty() || Row::decode(&mut parsed.headers).is_ok(),
        };
        let offsets = parsed.entry.offsets().unwrap_or(next..next);
        if !is_valid || offsets.start != next || offsets.end < next {
            return Err(refusal());
        }
        next = offsets.end;
    }
    Ok(())
}

fn import(tail: &mut Tail, after: Offset, entries: &[u8], now_ms: u64) -> Result<(), Failure> {
    let state = tail.state();
    if state.imported() > after {
        // The answer to this call was lost.
        return Ok(());
    }
    if state.imported() != after || state.next_offset() != after + 1 {
        let text = "messages have entered the journal beside the import: stop the level's \
                    publishers, delete the journal, and import again";
        return Err(JournalError::Conflict(text.into()).into());
    }
    Ok(tail.append(Kind::Import, entries, now_ms)?)
}
