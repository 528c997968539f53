//! The file `state.services`: declarations, drains, and TTL reports.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass::Health;
use spinglass::env;

use super::definition::Declaration;
use super::reconciler::{Declarations, Key, Marks, Report, Snapshot};
use crate::atomic_file;

/// The format version of the service registry's state file.
const FORMAT: u32 = 1;
/// The state file's permissions: owner only, because the HTTP headers of health checks may hold
/// secrets.
const MODE: u32 = 0o600;

#[derive(Serialize, Deserialize)]
struct Content {
    format: u32,
    services: Vec<SavedService>,
    /// The drain flags and TTL reports of instances.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    marks: Vec<SavedMarks>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    files: BTreeMap<String, Declarations>,
}

#[derive(Serialize, Deserialize)]
struct SavedService {
    name: String,
    #[serde(default)]
    drained: bool,
    declaration: Declaration,
}

#[derive(Serialize, Deserialize)]
struct SavedMarks {
    name: String,
    port: u16,
    drained: bool,
    report: Option<SavedReport>,
}

#[derive(Serialize, Deserialize)]
struct SavedReport {
    unix_ms: u64,
    state: String,
    reason: String,
}

/// Serializes the registry's state as JSON. `to_wall` converts the reconciler's time to the time
/// since 1970.
pub(super) fn encode(snapshot: &Snapshot, to_wall: impl Fn(Duration) -> Duration) -> String {
    let service = |(key, declaration): (&Key, &Declaration)| SavedService {
        name: key.0.clone(),
        drained: snapshot.marks.get(key).is_some_and(|marks| marks.is_drained),
        declaration: declaration.clone(),
    };
    let report = |Report { at, health, reason }| SavedReport {
        unix_ms: to_wall(at).as_millis() as u64,
        state: health.word().into(),
        reason,
    };
    let marks = |((name, port), marks): (Key, Marks)| SavedMarks {
        name,
        port,
        drained: marks.is_drained,
        report: marks.report.map(report),
    };
    let content = Content {
        format: FORMAT,
        files: snapshot.files.iter().map(|it| (it.0.display().to_string(), it.1.clone())).collect(),
        services: snapshot.commands.iter().map(service).collect(),
        marks: snapshot.marks.clone().into_iter().map(marks).collect(),
    };
    serde_json::to_string_pretty(&content).expect("all keys are strings") + "\n"
}

pub(super) fn decode(
    text: &str,
    from_wall: impl Fn(Duration) -> Duration,
) -> Result<Snapshot, String> {
    let content: Content = serde_json::from_str(text).map_err(|error| error.to_string())?;
    if content.format != FORMAT {
        return Err(format!("format {} is of a later version", content.format));
    }
    let files = content.files.into_iter().map(|(path, all)| (path.into(), all)).collect();
    let mut snapshot = Snapshot { files, ..Snapshot::default() };
    for SavedMarks { name, port, drained, report } in content.marks {
        let report = report.map(|SavedReport { unix_ms, state, reason }| {
            let health =
                [Health::Passing, Health::Warning].into_iter().find(|it| it.word() == state);
            let at = from_wall(Duration::from_millis(unix_ms));
            Report::new(at, health.unwrap_or(Health::Failing), &reason)
        });
        snapshot.marks.insert((name, port), Marks { is_drained: drained, report });
    }
    for SavedService { name, drained, declaration } in content.services {
        let key = (name, declaration.port);
        if drained {
            snapshot.marks.entry(key.clone()).or_default().is_drained = true;
        }
        snapshot.commands.insert(key, declaration);
    }
    Ok(snapshot)
}

/// Loads the registry's state file. A missing file, as before the first service is registered,
/// yields an empty snapshot.
pub(super) fn read(
    path: &Path,
    from_wall: impl Fn(Duration) -> Duration,
) -> Result<Snapshot, String> {
    let snapshot = match env::fs::read(path) {
        Ok(None) => Ok(Snapshot::default()),
        Err(error) => Err(error.to_string()),
        Ok(Some(bytes)) => match str::from_utf8(&bytes) {
            Ok(text) => decode(text, from_wall),
            Err(error) => Err(error.to_string()),
        },
    };
    snapshot.map_err(|error| format!("{}: {error}; it is left as it is", path.display()))
}

pub(super) fn write(path: &Path, text: &str) -> Result<(), String> {
    env::fs::replace_by(path, text.as_bytes(), |path, text| atomic_file::replace(path, text, MODE))
        .map_err(|error| format!("{}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn saved_services_round_trip_and_unreadable_files_are_reported() {
        let path = spinglass_testbed::scratch("saved");
        let read = || read(&path, |at| at);
        assert_eq!(read(), Ok(Snapshot::default()));
        let declaration =
            Declaration { check: Some("http:/".parse().unwrap()), ..Declaration::new(80) };
        let (key, marks) = (("web".to_owned(), 80), Marks { is_drained: true, report: None });
        let all = Snapshot {
            commands: [(key.clone(), declaration)].into(),
            files: BTreeMap::new(),
            marks: [(key, marks)].into(),
        };
        write(&path, &encode(&all, |at| at)).unwrap();
        assert_eq!(read().unwrap(), all);
        fs::write(&path, r#"{"format": 2, "services": []}"#).unwrap();
        assert!(read().unwrap_err().contains("later version"));
        fs::write(&path, "{").unwrap();
        assert!(read().unwrap_err().contains("left as it is"));
        fs::remove_file(&path).unwrap();
        assert!(write(Path::new("/nowhere/at/all"), "").unwrap_err().contains("/nowhere/at/all"));
    }
}
