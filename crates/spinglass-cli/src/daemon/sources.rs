//! Attributes from a folder of files and programs.
//!
//! At each interval, the agent goes through the folder's files in the order of their names: it runs
//! executable ones, and reads others whose name ends in `.json`. Both give one JSON object, whose
//! members become attributes of the agent's row; if several files set a name, the last one wins. An
//! attribute that no file sets any more is removed.
//!
//! Invariants: programs run one at a time, each for at most [`RUN_TIMEOUT`], and at most
//! [`BYTES_MAX`] of the output are read. A file that others than its owner may write to is skipped,
//! since they could run programs as the agent's user. An error is logged once, not at every
//! interval.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::value::RawValue;
use spinglass::Value;
use spinglass_agent::Agent;
use spinglass_agent::child::{Child, Cleanup};
use spinglass_agent::json::{Members, of_raw_json};
use spinglass_crypto::text_of;
use tokio::io::AsyncReadExt as _;
use tokio::process::Command;
use tokio::time::{MissedTickBehavior, interval};

/// The time limit for one run of an executable in the `--attributes-from` directory.
const RUN_TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum size in bytes of an attribute file, or of an attribute program's output.
const BYTES_MAX: u64 = 64 << 10;
/// The maximum number of files in the `--attributes-from` directory.
const FILES_MAX: usize = 100;

/// Periodically updates the agent's attributes from the JSON files and executables in `folder`,
/// until the node is dropped.
pub(super) async fn run(agent: Agent, folder: PathBuf, every: Duration) {
    let mut values: BTreeMap<String, Value> = BTreeMap::new();
    let mut errors: BTreeMap<PathBuf, String> = BTreeMap::new();
    let mut ticks = interval(every);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        let (now, faults) = scan(&folder).await;
        for (path, fault) in faults.iter().filter(|(path, fault)| errors.get(*path) != Some(*fault))
        {
            tracing::warn!("{}: {fault}", path.display());
        }
        errors = faults;
        if agent.node().is_err() {
            return;
        }
        let gone = values.keys().filter(|name| !now.contains_key(*name)).cloned();
        let gone: Vec<(String, Value)> = gone.map(|name| (name, Value::Null)).collect();
        let changed = now.iter().filter(|(name, value)| values.get(*name) != Some(*value));
        let changed = changed.map(|(name, value)| (name.clone(), value.clone()));
        for (name, value) in gone.into_iter().chain(changed) {
            if let Err(error) = agent.configure_attributes(vec![(&name, value)]).await {
                tracing::warn!("{}: {error}", folder.display());
            }
        }
        values = now;
    }
}

/// Reads or runs each file in `folder`, and returns the merged attributes and the errors by path.
async fn scan(folder: &Path) -> (BTreeMap<String, Value>, BTreeMap<PathBuf, String>) {
    let (mut values, mut errors) = (BTreeMap::new(), BTreeMap::new());
    let files = match files(folder) {
        Ok(files) => files,
        Err(error) => {
            errors.insert(folder.to_owned(), format!("{error:#}"));
            return (values, errors);
        }
    };
    for path in files {
        match attributes(&path).await {
            Ok(attributes) => values.extend(attributes),
            Err(error) => drop(errors.insert(path, format!("{error:#}"))),
        }
    }
    (values, errors)
}

fn files(folder: &Path) -> Result<Vec<PathBuf>> {
    let entries = std::fs::read_dir(folder).context("cannot read the folder")?;
    let mut paths: Vec<PathBuf> = entries
        .filter_map(|entry| Some(entry.ok()?.path()))
        .filter(|path| path.is_file())
        .collect();
    ensure!(paths.len() <= FILES_MAX, "more than {FILES_MAX} files");
    paths.sort();
    Ok(paths)
}

async fn attributes(path: &Path) -> Result<Vec<(String, Value)>> {
    let mode = std::fs::metadata(path)?.permissions().mode();
    ensure!(mode & 0o022 == 0, "others may write to it: chmod go-w");
    let text = if mode & 0o111 != 0 {
        execute(path).await?
    } else if path.extension().is_some_and(|extension| extension == "json") {
        read(path).await?
    } else if path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b".")) {
        // Editors and git keep hidden files of their own beside the user's.
        return Ok(Vec::new());
    } else {
        bail!("it is skipped: chmod +x to run it, or end its name with .json to read it");
    };
    let members: Members = serde_json::from_str(&text).context("it gives no JSON object")?;
    let attribute = |(name, json): (String, Box<RawValue>)| -> Result<(String, Value)> {
        let value = of_raw_json(&json).with_context(|| name.clone())?;
        Ok((name, value))
    };
    members.into_iter().map(attribute).collect()
}

async fn read(path: &Path) -> Result<String> {
    let mut bytes = Vec::new();
    let file = tokio::fs::File::open(path).await?;
    file.take(BYTES_MAX + 1).read_to_end(&mut bytes).await?;
    bounded(bytes)
}

async fn execute(path: &Path) -> Result<String> {
    let mut command = Command::new(path);
    command.stdin(Stdio::null()).stderr(Stdio::null());
    let child = match Child::spawn(command, Cleanup::OnFailure) {
        Err(error) if error.kind() == ErrorKind::PermissionDenied => bail!("it may not be run"),
        child => child.context("it can't be run")?,
    };
    let output = child.finish(&[], RUN_TIMEOUT, BYTES_MAX as usize + 1).await?;
    let (text, within) = (bounded(output.stdout)?, RUN_TIMEOUT.as_secs());
    let status = output.status.with_context(|| format!("it takes more than {within} s"))?;
    ensure!(status.success(), "it ends with {status}");
    Ok(text)
}

fn bounded(bytes: Vec<u8>) -> Result<String> {
    ensure!(bytes.len() as u64 <= BYTES_MAX, "it gives more than {} KiB", BYTES_MAX >> 10);
    Ok(text_of(&bytes)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn put(folder: &Path, name: &str, text: &str, mode: u32) {
        let path = folder.join(name);
        std::fs::write(&path, text).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)).unwrap();
    }

    #[tokio::test]
    async fn attributes_are_read_from_files_and_program_output() {
        let folder = spinglass_testbed::scratch("sources");
        std::fs::create_dir_all(&folder).unwrap();
        put(&folder, "1.json", r#"{"role": "db", "rack": 7}"#, 0o644);
        put(&folder, "2", "#!/bin/sh\necho '{\"role\": \"web\", \"tags\": [1, \"a\"]}'\n", 0o755);
        put(&folder, "3.json", "[1]", 0o644);
        put(&folder, "4", "#!/bin/sh\nexit 3\n", 0o755);
        put(&folder, "5.json", "{}", 0o666);
        put(&folder, "6.json", r#"{"a": {"b": 1}}"#, 0o644);
        put(&folder, ".gitkeep", "", 0o644);
        put(&folder, "forgotten.sh", "#!/bin/sh\necho '{\"rack\": 8}'\n", 0o644);
        put(&folder, "7", "#!/bin/sh\nyes\n", 0o755);
        let (values, errors) = scan(&folder).await;
        let list = Value::list([Value::Int(1), Value::text("a")]);
        let expected = [("rack", Value::Int(7)), ("role", Value::text("web")), ("tags", list)];
        assert_eq!(values, expected.map(|(name, value)| (name.to_owned(), value)).into());
        let fault = |name: &str| errors.get(&folder.join(name)).cloned().unwrap_or_default();
        assert!(fault("3.json").contains("no JSON object"), "{errors:?}");
        assert!(fault("4").contains("exit status: 3"), "{errors:?}");
        assert!(fault("5.json").contains("chmod go-w"), "{errors:?}");
        assert!(fault("6.json").contains("a value is"), "{errors:?}");
        assert!(fault("7").contains("more than 64 KiB"), "{errors:?}");
        assert!(fault("forgotten.sh").contains("chmod +x"), "{errors:?}");
        assert_eq!(errors.len(), 6);
        std::fs::remove_dir_all(&folder).unwrap();
        assert!(scan(&folder).await.1.len() == 1, "a folder that is not there is reported");
    }
}
