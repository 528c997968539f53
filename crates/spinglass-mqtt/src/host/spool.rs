//! The folder of the spool's segments, and the task that brings chunks back into queues.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use spinglass::env::{self, fs, shared_file, sleep};

use super::{Host, TICK};
use crate::alarms::Problem;
use crate::error::StartError;
use crate::log::{self, Log};
use crate::protocol::calls::Call;
use crate::protocol::records::SessionRecord;
use crate::protocol::wire::ClientKey;
use crate::state::{ChunkRequest, SegmentChanges, SegmentId, State, chunk_records};

/// A folder with a file for each segment. It is created with its first one.
#[derive(Debug, Clone)]
pub(super) struct SpoolFolder(PathBuf);

impl SpoolFolder {
    pub(super) fn beside(file: &Path) -> Self {
        Self(fs::beside(file, ".queues"))
    }

    fn path_of(&self, id: SegmentId) -> PathBuf {
        self.0.join(format!("{id:016x}"))
    }

    /// Tells the state which segments there are, and how much room.
    pub(super) async fn open(&self, state: &mut State) -> Result<(), StartError> {
        let folder = self.clone();
        let listed = env::blocking(move || Ok((folder.list()?, folder.free_bytes()))).await;
        let (segments, free) =
            listed.unwrap_or_else(|error| Err(io::Error::other(error))).map_err(|reason| {
                StartError::Unreadable { name: self.0.display().to_string(), reason }
            })?;
        state.open_spool(segments);
        state.set_free_bytes(free);
        Ok(())
    }

    /// Lists the segments with their sizes, and removes what interrupted writes have left.
    fn list(&self) -> io::Result<Vec<(SegmentId, usize)>> {
        let mut segments = Vec::new();
        for (path, bytes) in shared_file::list(&self.0)? {
            let name = path.file_name().and_then(|it| it.to_str()).unwrap_or_default();
            match SegmentId::from_str_radix(name, 16) {
                Ok(id) => segments.push((id, bytes as usize)),
                Err(_) if name.ends_with(".new") => shared_file::discard(&path)?,
                Err(_) => (),
            }
        }
        Ok(segments)
    }

    pub(super) fn free_bytes(&self) -> Option<u64> {
        let parent = self.0.parent().filter(|it| !it.as_os_str().is_empty());
        shared_file::free_bytes(parent.unwrap_or_else(|| Path::new("."))).ok()
    }

    /// Writes the new segments, calls `commit`, and removes the old ones. It blocks.
    pub(super) fn save(
        &self,
        changes: &SegmentChanges,
        commit: impl FnOnce() -> io::Result<()>,
    ) -> io::Result<()> {
        for (id, records) in &changes.written {
            let path = self.path_of(*id);
            shared_file::create_folder_of(&path)?;
            Log::new(&path).write(records)?;
        }
        commit()?;
        for id in &changes.removed {
            shared_file::discard(&self.path_of(*id))?;
        }
        Ok(())
    }

    /// Returns the records of a client's chunk, as far as they are intact. It blocks.
    fn read(&self, client: ClientKey, id: SegmentId) -> io::Result<Vec<SessionRecord>> {
        let bytes = fs::read(&self.path_of(id))?.unwrap_or_default();
        let (records, _) = log::parse::<SessionRecord>(&bytes).unwrap_or_default();
        Ok(chunk_records(client, &records))
    }
}

impl Host {
    /// Returns the records of a chunk at this agent; `None` if the disk fails.
    pub(super) async fn read_chunk(
        &self,
        client: ClientKey,
        segment: SegmentId,
    ) -> Option<Vec<SessionRecord>> {
        let unwritten = self.lock().unwritten_segment(segment);
        if let Some(records) = unwritten {
            return Some(chunk_records(client, &records));
        }
        let Some(folder) = self.spool.clone() else { return Some(Vec::new()) };
        let read = env::blocking(move || folder.read(client, segment)).await.ok()?;
        read.inspect_err(|error| self.report(Problem::Disk, error)).ok()
    }

    async fn load_chunk(&self, request: ChunkRequest) {
        let ChunkRequest { client, agent, segment } = request;
        let (records, name) = match agent.filter(|it| *it != self.agent) {
            Some(agent) => self.call(agent, &Call::Chunk(client, segment)).await.unzip(),
            None => (self.read_chunk(client, segment).await, None),
        };
        let may_publish = self.publish_check(agent.unwrap_or(self.agent), name.flatten());
        self.with(|state| state.receive_chunk(request, records, &may_publish));
    }

    pub(super) async fn load_chunks(self: Arc<Self>) {
        let mut loading = FuturesUnordered::new();
        loop {
            let requests = self.with(State::take_chunk_requests);
            loading.extend(requests.into_iter().map(|request| self.load_chunk(request)));
            let has_retries = self.lock().wants_chunks();
            tokio::select! {
                biased;
                Some(()) = loading.next() => (),
                () = self.has_chunk_requests.notified() => (),
                () = sleep(TICK), if has_retries => (),
            }
        }
    }
}
