//! Where an account keeps state when no option names a place.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use spinglass_core::crypto::{Domain, Hash};

use crate::env;

const CARDS_FILE: &str = "network-cards";

/// The directory for this account's state, by the XDG Base Directory Specification.
///
/// # Errors
/// The account has no home directory.
pub fn state_home() -> io::Result<PathBuf> {
    // The specification calls relative paths invalid.
    let given = std::env::var_os("XDG_STATE_HOME").map(PathBuf::from);
    if let Some(given) = given.filter(|path| path.is_absolute()) {
        return Ok(given.join("spinglass"));
    }
    match std::env::home_dir().filter(|path| path.is_absolute()) {
        Some(home) => Ok(home.join(".local/state/spinglass")),
        None => Err(io::Error::other("neither $XDG_STATE_HOME nor $HOME names a directory")),
    }
}

/// Creates a directory and its missing parents, so that only their owner can enter them.
///
/// # Errors
/// The system's.
pub fn create_private_directory(path: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)
}

/// The directory in `parent` for this machine's state of one `purpose`. It may not exist yet.
///
/// Several machines may share `parent`, as a home directory on a file server. So the name has a
/// hash of the machine's id, and its host name, since copies of one image often have equal ids. A
/// machine whose host name has changed takes its former directory along, if that names one of its
/// network cards, and `is_abandoned` says that no process uses it.
#[must_use]
pub fn machine_directory(
    parent: &Path,
    purpose: &[u8],
    is_abandoned: impl Fn(&Path) -> bool,
) -> PathBuf {
    let id = fs::read_to_string("/etc/machine-id").unwrap_or_default();
    let host = rustix::system::uname().nodename().to_string_lossy().into_owned();
    let is_own = |directory: &Path| names_one_of(directory, &cards()) && is_abandoned(directory);
    directory_of(parent, &tag(id.trim(), purpose), &host, is_own)
}

/// Notes in a [`machine_directory`] which hardware uses it. If the disk refuses, the directory does
/// not follow a change of the host name.
pub fn note_hardware(directory: &Path) {
    let cards = cards();
    if !cards.is_empty() && !names_one_of(directory, &cards) {
        let _ = env::fs::replace(&directory.join(CARDS_FILE), cards.join("\n").as_bytes());
    }
}

/// The addresses of this machine's network cards. Unlike its id, a copy of the machine has others.
fn cards() -> Vec<String> {
    let mut addresses = Vec::new();
    for entry in fs::read_dir("/sys/class/net").into_iter().flatten().flatten() {
        // The address of a bridge or a tunnel may follow from the machine's id.
        if entry.path().join("device").exists()
            && let Ok(address) = fs::read_to_string(entry.path().join("address"))
        {
            addresses.push(address.trim().to_owned());
        }
    }
    addresses
}

fn names_one_of(directory: &Path, cards: &[String]) -> bool {
    let noted = fs::read_to_string(directory.join(CARDS_FILE)).unwrap_or_default();
    noted.lines().any(|line| cards.iter().any(|card| card == line))
}

fn tag(machine_id: &str, purpose: &[u8]) -> String {
    let input = [machine_id.as_bytes(), b"\0", purpose].concat();
    let Hash(bytes) = spinglass_crypto::hash(Domain::Line, &input);
    format!("{:016x}", u128::from_le_bytes(bytes) as u64)
}

fn directory_of(
    parent: &Path,
    tag: &str,
    host: &str,
    is_abandoned: impl Fn(&Path) -> bool,
) -> PathBuf {
    let suffix = format!("-{tag}");
    let own = parent.join(host.replace('/', "_") + &suffix);
    if own.exists() {
        return own;
    }
    let mut namesakes = Vec::new();
    for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
        if entry.file_name().to_string_lossy().ends_with(&suffix) {
            namesakes.push(entry.path());
        }
    }
    // Several directories show that several machines have this id, and none of them is this one's.
    if let [former] = namesakes.as_slice()
        && is_abandoned(former)
        && fs::rename(former, &own).is_err()
    {
        return former.clone();
    }
    own
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn machines_and_purposes_have_their_own_tags() {
        assert_ne!(tag("one", b"socket"), tag("other", b"socket"));
        assert_ne!(tag("one", b"socket"), tag("one", b"another socket"));
    }

    #[test]
    fn a_directory_is_not_of_a_machine_with_other_network_cards() {
        let directory = tempfile::tempdir().unwrap();
        let is_of = |card: &str| names_one_of(directory.path(), &[card.to_owned()]);
        assert!(!is_of("02:00:00:00:00:01"));
        fs::write(directory.path().join(CARDS_FILE), "02:00:00:00:00:01\n02:00:00:00:00:02")
            .unwrap();
        assert!(is_of("02:00:00:00:00:02"));
        assert!(!is_of("02:00:00:00:00:03"));
    }

    #[test]
    fn a_renamed_machine_takes_its_directory_along_and_a_copy_gets_its_own() {
        let parent = tempfile::tempdir().unwrap();
        let find = |host, is_abandoned: bool| {
            let directory = directory_of(parent.path(), "tag", host, |_| is_abandoned);
            create_private_directory(&directory).unwrap();
            directory
        };
        fs::write(find("old", true).join("state"), "kept").unwrap();
        let renamed = find("new", true);
        assert_eq!(fs::read_to_string(renamed.join("state")).unwrap(), "kept");

        let copy = find("copy", false);
        assert!(!copy.join("state").exists());
        assert_eq!(find("new", true), renamed);
        assert_eq!(find("copy", true), copy);
        assert!(!find("third", true).join("state").exists());
    }
}
