//! Reads the folder of files that declare services, and passes its changes to the registry.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use super::definition;
use super::registry::Registry;

use spinglass::env::sleep;

const SCAN_INTERVAL: Duration = Duration::from_millis(1500);
/// How long a change to the service files must be stable before it is applied, since editors and
/// `cp` briefly empty or remove a file.
const DEBOUNCE: Duration = Duration::from_millis(300);
/// The number of rescans after which service files that keep changing are applied anyway.
const DEBOUNCES_MAX: usize = 5;
/// The maximum size of a service declaration file, in bytes.
const FILE_BYTES_MAX: u64 = 256 << 10;
/// The maximum number of service declaration files that are read from the folder.
const FILES_MAX: usize = 200;

/// A function that reads a user-edited text file into a string.
pub type Read = fn(&Path) -> io::Result<String>;

/// The result of scanning the services folder: each file's text or read error, or an error for the
/// whole folder.
type Texts = Result<BTreeMap<PathBuf, Result<String, String>>, String>;

/// Polls the TOML files in `folder` and keeps `registry` in sync with the services that they
/// declare, until the node is dropped.
pub async fn keep_reading(registry: Registry, folder: PathBuf, read: Read) {
    let mut skipped = BTreeSet::new();
    let mut scan = || scan(&folder, read, &mut skipped);
    let mut texts = scan();
    loop {
        let parse = |(path, text): (_, Result<String, _>)| {
            (path, text.and_then(|it| definition::read(&it)))
        };
        registry.on_scan(texts.clone().map(|all| all.into_iter().map(parse).collect()));
        let applied = texts.clone();
        while texts == applied {
            sleep(SCAN_INTERVAL).await;
            if registry.node().is_none() {
                return;
            }
            for _ in 0..DEBOUNCES_MAX {
                if std::mem::replace(&mut texts, scan()) == texts {
                    break;
                }
                sleep(DEBOUNCE).await;
            }
        }
    }
}

/// Reads the folder's TOML files. `skipped` holds the other files, which were named in a warning.
fn scan(folder: &Path, read: Read, skipped: &mut BTreeSet<PathBuf>) -> Texts {
    let paths = fs::read_dir(folder).and_then(|all| all.map(|it| Ok(it?.path())).collect());
    let mut paths: Vec<PathBuf> =
        paths.map_err(|error| format!("{}: {error}", folder.display()))?;
    paths.sort();
    let (paths, others): (Vec<_>, Vec<_>) =
        paths.into_iter().partition(|path| path.extension().is_some_and(|it| it == "toml"));
    warn_of_new(others, skipped);
    let text = |(index, path): (usize, PathBuf)| match index < FILES_MAX {
        // Reading a named pipe would block the agent.
        _ if path.exists() && !path.is_file() => (path, Err("it is not a regular file".into())),
        true => (path.clone(), text_of(&path, read)),
        false => (path, Err(format!("the folder has more than {FILES_MAX} files"))),
    };
    Ok(paths.into_iter().enumerate().map(text).collect())
}

fn warn_of_new(others: Vec<PathBuf>, skipped: &mut BTreeSet<PathBuf>) {
    // Editors and Kubernetes keep hidden files of their own beside the user's.
    let is_visible = |path: &PathBuf| {
        path.file_name().is_some_and(|it| !it.as_encoded_bytes().starts_with(b"."))
    };
    let others: BTreeSet<PathBuf> = others.into_iter().filter(is_visible).take(FILES_MAX).collect();
    for path in others.difference(skipped) {
        tracing::warn!("skipped {path:?}: only files whose names end in .toml declare services");
    }
    *skipped = others;
}

/// Reads a service declaration file. It must not be writable by group or others, since it may name
/// commands to run.
///
/// # Errors
/// It can't be read, is too large, or others may write to it.
pub fn text_of(path: &Path, read: Read) -> Result<String, String> {
    let meta = fs::metadata(path).map_err(|error| error.to_string())?;
    if meta.permissions().mode() & 0o022 != 0 {
        return Err("others may write to it: chmod go-w".into());
    }
    if meta.len() > FILE_BYTES_MAX {
        return Err(format!("it has more than {} KiB", FILE_BYTES_MAX >> 10));
    }
    read(path).map_err(|error| error.to_string())
}
