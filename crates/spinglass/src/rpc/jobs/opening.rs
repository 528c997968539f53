//! Recovers the jobs and queue groups that earlier processes have left. This blocks.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use bytes::Bytes;
use spinglass_node::env::{self, fs};
use spinglass_node::history_log::Limits;

use super::files::Folder;
use super::groups::Groups;
use super::queue::Queue;
use super::record::{Routing, StoredJob};
use super::{Jobs, Phase, import, unix_ms};
use crate::rpc::directory::{Entry, GroupId};
use crate::rpc::wire::Work;

impl Jobs {
    /// # Errors
    /// A file cannot be read. A node that started without it would overwrite it.
    pub(in crate::rpc) fn open(state_file: Option<&Path>, limits: Limits) -> io::Result<Self> {
        // Ids differ between runs, and fit the numbers of JSON.
        let last_id = env::random() >> 12;
        let mut jobs = Self {
            folder: Folder::beside(state_file),
            limits,
            bytes_max: limits.bytes(),
            disk_bytes: 0,
            queues: BTreeMap::new(),
            first_sequence: 0,
            calls: BTreeMap::new(),
            borrowed: BTreeMap::new(),
            journal_backlogs: BTreeMap::new(),
            groups: Groups::new(limits.age.as_secs()),
            newly_used: Default::default(),
            tally: Default::default(),
            last_id,
            routed_id: last_id,
            startup_id: 0,
            imported: None,
            phase: Phase::Running,
            revision: 0,
            awaited: 0,
            written: 0,
            unserved_until: 0,
            has_damage: false,
            alarms: Default::default(),
        };
        let Some(state_file) = state_file else { return Ok(jobs) };
        if let Some(file) = fs::read(&jobs.folder.groups_path())? {
            jobs.has_damage |= !jobs.groups.load(&file.into(), unix_ms() / 1000);
        }
        for (entry, mut found) in jobs.folder.list()? {
            let recovered = found.recover()?;
            jobs.has_damage |= recovered.is_damaged;
            jobs.queues.insert(entry, Queue::recover(found, recovered.checkpoint));
        }
        jobs.import(&fs::beside(state_file, ".jobs"))?;
        jobs.disk_bytes = jobs.queues.values().map(Queue::disk_bytes).sum();
        jobs.unserved_until = jobs.queues.get(&Entry::UNROUTED).map_or(0, Queue::next);
        Ok(jobs)
    }

    fn import(&mut self, path: &Path) -> io::Result<()> {
        let Some(file) = fs::read(path)?.map(Bytes::from) else { return Ok(()) };
        let (works, is_whole) = import::parse(&file);
        if !is_whole {
            fs::replace(&fs::beside(path, ".damaged"), &file)?;
            self.has_damage = true;
        }
        let mut queues = BTreeMap::<Entry, Vec<StoredJob>>::new();
        for Work { id, topic, group, again, content } in works {
            let (entry, id, routing) = match group == GroupId::RESPONDERS {
                true => (Entry::UNROUTED, self.new_id(), Some(Routing::All)),
                false => (Entry::new(&topic, group), id, None),
            };
            let queued_ms = unix_ms();
            let job =
                StoredJob { id, queued_ms, topic, again, routing, content, ..Default::default() };
            queues.entry(entry).or_default().push(job);
        }
        let checksum = crc32fast::hash(&file);
        for (entry, jobs) in queues {
            self.queue(entry).import(checksum, jobs);
        }
        self.imported = Some(path.into());
        Ok(())
    }
}
