//! The region's failed machines, and the file `state.failed` that keeps them over a restart.
//!
//! Invariant: there are at most [`FAILURES_MAX`]. When full, the oldest is dropped.

use std::collections::VecDeque;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use spinglass::env;
use spinglass::storage::{Disk, SavedFile, Saver};
use spinglass::{ObjectName, ObjectState, Row, SERVICES_ATTRIBUTE, SERVICES_MAX, Table, Value};

use super::log::Subject;
use super::{EventKind, FailedMachineInfo, REFRESH_INTERVAL, Recorder};
use crate::atomic_file;
use crate::json::row_to_json;
use crate::types::iso_8601;

/// Each failed machine has its last row, of up to 700 bytes, and its list of services.
pub(super) const FAILURES_MAX: usize = 256;
/// A longer list of services is not fetched.
const SERVICES_BYTES_MAX: usize = SERVICES_MAX * 256;
const FILE_MODE: u32 = 0o600;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Failure {
    pub(super) since: SystemTime,
    pub(super) machine: FailedMachineInfo,
    /// The object with its services, until that has replaced its name in the attributes.
    #[serde(skip)]
    services: Option<ObjectName>,
}

impl Failure {
    /// Without a stored identity, an agent comes back as another member of the same name.
    pub(super) fn is_of(&self, Subject { zone, name, member }: &Subject) -> bool {
        member.is_some_and(|it| it.to_string() == self.machine.member)
            || (zone, name) == (&self.machine.zone, &self.machine.name)
    }
}

/// The machines that failed and have not come back, the oldest first.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Failures {
    pub(super) machines: VecDeque<Failure>,
}

impl Failures {
    pub(super) fn add(&mut self, since: SystemTime, who: Subject, row: &Row) {
        let Subject { zone, name, member: Some(member) } = who else { return };
        let machine = FailedMachineInfo {
            name,
            zone,
            member: member.to_string(),
            since: iso_8601(since),
            reason: EventKind::Failed,
            attributes: row_to_json(row),
        };
        let services = row.get(SERVICES_ATTRIBUTE).and_then(ObjectName::of_value);
        let services = services.filter(|it| it.bytes() <= SERVICES_BYTES_MAX);
        self.machines.push_back(Failure { since, machine, services });
        self.machines.drain(..self.machines.len().saturating_sub(FAILURES_MAX));
    }

    /// Forgets the failures until the time in an agent's attribute `failures_cleared`.
    pub(super) fn clear_until(&mut self, seconds: &Value) {
        let Value::Float(seconds) = seconds else { return };
        let Ok(time) = Duration::try_from_secs_f64(seconds.get()) else { return };
        self.machines
            .retain(|it| it.since.duration_since(SystemTime::UNIX_EPOCH).ok() > Some(time));
    }

    fn write(&self, path: &Path) -> io::Result<()> {
        let json = serde_json::to_vec(self)?;
        env::fs::replace_by(path, &json, |path, json| atomic_file::replace(path, json, FILE_MODE))
    }
}

impl Recorder {
    /// Fetches the lists of services that were too long for the failed machines' rows. The agents
    /// that have looked for a service have them.
    pub(super) async fn fetch_services(&self, table: &Table) {
        let failures = |it: &super::Record| {
            Vec::from_iter(it.log.failures.machines.iter().filter_map(|it| it.services))
        };
        let objects = failures(&self.0.borrow());
        for object in objects {
            match table.object_state(&object).await {
                Ok(ObjectState::Held(list)) => self.change(|log| {
                    let all = log.failures.machines.iter_mut();
                    for it in all.filter(|it| it.services == Some(object)) {
                        let list = String::from_utf8_lossy(&list);
                        it.machine.attributes.insert(SERVICES_ATTRIBUTE.into(), list.into());
                        it.services = None;
                    }
                }),
                Ok(ObjectState::Absent) => drop(table.fetch_object(&object).await),
                _ => (),
            }
        }
    }

    /// Restores the failed machines from `path`, and saves each change there until it is dropped.
    pub(crate) async fn persist(&self, path: PathBuf, disk: Disk) {
        let risk = "a restart would forget which machines have failed";
        let file = SavedFile { path, alarm: "failures_file", risk };
        let reader = disk.clone();
        let read = disk.run(move || {
            let content = file.read(&reader, |json| serde_json::from_slice::<Failures>(json).ok());
            (file, content)
        });
        let Ok((file, content)) = read.await else { return };
        // Without its file, the agent knows only of later failures.
        let mut saved = content.unwrap_or_default();
        self.change(|log| {
            let later = std::mem::replace(&mut log.failures, saved.clone());
            log.failures.machines.extend(later.machines);
        });
        let (saver, mut revision) = (Saver::spawn(disk, file), 0);
        loop {
            env::sleep(REFRESH_INTERVAL).await;
            if saved == self.0.borrow().log.failures {
                continue;
            }
            saved = self.0.borrow().log.failures.clone();
            revision += 1;
            let failures = saved.clone();
            saver.save(revision, Arc::new(move |path| failures.write(path)));
        }
    }
}

#[cfg(test)]
mod tests {
    use spinglass::MemberId;
    use spinglass_core::table::{Name, RowBuilder};

    use super::*;

    #[test]
    fn a_machine_with_an_oversized_list_of_services_is_kept_without_it() {
        let mut failures = Failures::default();
        for bytes in [SERVICES_BYTES_MAX, SERVICES_BYTES_MAX + 1] {
            let object = ObjectName::new(Default::default(), bytes as u32).unwrap();
            let mut row = RowBuilder::default();
            row.set(Name::new(SERVICES_ATTRIBUTE).unwrap(), object.to_value());
            let member = Some(MemberId::default());
            let who = Subject { zone: "/".into(), name: "a".into(), member };
            failures.add(SystemTime::UNIX_EPOCH, who, &row.build());
        }
        let is_fetched = Vec::from_iter(failures.machines.iter().map(|it| it.services.is_some()));
        assert_eq!(is_fetched, [true, false]);
    }
}
