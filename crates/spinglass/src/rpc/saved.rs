//! Saves the jobs that no worker has accepted when their node stops, and resumes them at its next
//! start. The file is removed first, so that a crash cannot run a job twice without a mark.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::Instant;
use spinglass_core::wire::Reader;

use super::Shared;
use super::directory::{Entry, GroupId};
use super::queueing::Published;
use super::service::{Service, State};
use super::wire::{Body, Message, Work};
use spinglass_node::env::{self, fs};
use spinglass_node::storage::records;

const MAGIC: &[u8] = b"spinglass jobs 2\n";
const MAGIC_V1: &[u8] = b"spinglass jobs 1\n";
const START_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The file of a node with a state file, and the jobs that were read from it and still wait.
#[derive(Debug)]
pub(crate) struct SavedJobs {
    path: PathBuf,
    waiting: Vec<Work>,
    is_damaged: bool,
}

impl SavedJobs {
    pub(crate) fn beside(state_file: &Path) -> Self {
        let path = fs::beside(state_file, ".jobs");
        let (waiting, is_whole) = match fs::read(&path) {
            Ok(bytes) => bytes.map_or((Vec::new(), true), |it| parse(&it.into())),
            Err(_) => (Vec::new(), false),
        };
        if !is_whole {
            let copy = fs::beside(&path, ".damaged");
            let is_kept = fs::rename(&path, &copy).is_ok();
            let copy = is_kept.then(|| copy.display().to_string());
            let file = path.display();
            let intact = waiting.len();
            tracing::warn!(%file, copy, intact, "saved jobs may be lost: their file is damaged");
        }
        Self { path, waiting, is_damaged: !is_whole }
    }

    /// The topics and queue groups of the waiting jobs, which new messages must reach too.
    pub(super) fn entries(&self) -> impl Iterator<Item = Entry> {
        let jobs = self.waiting.iter().filter(|work| work.group.needs_claims());
        jobs.map(|work| Entry::new(&work.topic, work.group))
    }
}

fn encode(jobs: Vec<Work>) -> Vec<u8> {
    let mut out = MAGIC.to_vec();
    for work in jobs {
        let (head, payload) = Message { attempt: 0, body: Body::Job(work, 0) }.encode();
        records::push(&mut out, &[&head, &payload]);
    }
    records::finish_file(&mut out, MAGIC.len());
    out
}

/// Returns the intact jobs, and whether the file is whole.
fn parse(file: &Bytes) -> (Vec<Work>, bool) {
    let (bodies, is_whole) = if file.starts_with(MAGIC) {
        let recovered = records::read(file, MAGIC.len());
        let bodies = recovered.records.into_iter().map(|body| &file[body]);
        (bodies.collect(), !recovered.is_damaged)
    } else {
        file.strip_prefix(MAGIC_V1).map(read_v1).unwrap_or_default()
    };
    let mut jobs = Vec::new();
    for body in &bodies {
        if let Ok(Message { body: Body::Job(work, _), .. }) = Message::parse(&file.slice_ref(body))
        {
            jobs.push(work);
        }
    }
    let is_whole = is_whole && jobs.len() == bodies.len();
    (jobs, is_whole)
}

/// Reads records of version 1, `length u32, CRC-32, body`, up to the first damaged one. Also
/// returns whether there is none.
fn read_v1(records: &[u8]) -> (Vec<&[u8]>, bool) {
    let (mut reader, mut bodies) = (Reader::new(records), Vec::new());
    while !reader.is_empty() {
        let (Ok(length), Ok(checksum)) = (reader.u32(), reader.u32()) else {
            return (bodies, false);
        };
        match reader.bytes(length as usize) {
            Ok(body) if crc32fast::hash(body) == checksum => bodies.push(body),
            _ => return (bodies, false),
        }
    }
    (bodies, true)
}

/// Queues the saved jobs once the node knows the fleet's queue groups.
pub(crate) async fn resume(shared: Arc<Shared>) {
    let service = &shared.rpc;
    let Some(path) = service.change(|state, _| {
        let saved = state.saved.as_ref()?;
        state.endpoint.client.stats.queued_lost += u64::from(saved.is_damaged);
        (!saved.waiting.is_empty()).then(|| saved.path.clone())
    }) else {
        return;
    };
    while service.lock().startup.is_some() {
        env::sleep(START_POLL_INTERVAL).await;
    }
    let _turn = service.file_turn.lock().await;
    if service.lock().saved.is_none() {
        return;
    }
    let is_removed = matches!(env::blocking(move || fs::remove(&path)).await, Ok(Ok(())));
    service.change(|state, now| {
        let jobs = state.saved.as_mut().map(|it| std::mem::take(&mut it.waiting));
        for mut work in jobs.into_iter().flatten() {
            // An earlier start may have resumed them too.
            work.again |= !is_removed;
            if work.group == GroupId::RESPONDERS {
                state.park(Published::new(work.topic, work.content));
            } else {
                state.endpoint.client.resume(work, now);
            }
        }
    });
}

impl State {
    /// Sets the backlog aside for the file, if the node has one.
    pub(super) fn withdraw_backlog(&mut self, now: Instant) {
        if let Some(saved) = &mut self.saved {
            saved.waiting.extend(self.endpoint.client.take_backlog(now));
        }
    }
}

impl Service {
    /// Moves the jobs that no worker has accepted into the file, if the node has one.
    pub(super) async fn save_backlog(&self) {
        let _turn = self.file_turn.lock().await;
        let Some((path, jobs)) = self.change(|state, now| {
            state.withdraw_backlog(now);
            let SavedJobs { path, waiting: mut jobs, .. } = state.saved.take()?;
            // The queue groups of these are not known yet.
            jobs.extend(std::mem::take(&mut state.parked).0.into_iter().map(Published::into_work));
            (!jobs.is_empty()).then_some((path, jobs))
        }) else {
            return;
        };
        let (count, bytes) = (jobs.len(), jobs.iter().map(|it| it.content.bytes().max(1)).sum());
        let written = env::blocking(move || fs::replace(&path, &encode(jobs))).await;
        match written.unwrap_or_else(|error| Err(io::Error::other(error))) {
            Ok(()) => tracing::info!(jobs = count, "waiting jobs are saved until the next start"),
            Err(error) => {
                tracing::warn!(%error, "waiting jobs cannot be saved");
                self.lock().unsaved_bytes = bytes;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_damaged_file_gives_its_intact_jobs_and_says_so() {
        let job = |id| {
            let (topic, group, content) = ("jobs".into(), GroupId::decode(6), "work".into());
            Work { id, topic, group, again: id == 1, content }
        };
        let (jobs, bytes) = (vec![job(0), job(1)], encode(vec![job(0), job(1)]));
        assert_eq!(parse(&bytes.clone().into()), (jobs.clone(), true));
        for at in 0..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[at] ^= 1;
            let (read, is_whole) = parse(&damaged.into());
            assert!(!is_whole && read.iter().all(|job| jobs.contains(job)), "byte {at}");
            assert!(at < MAGIC.len() || !read.is_empty(), "byte {at}");
        }
    }
}
