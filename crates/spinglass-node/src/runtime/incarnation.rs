//! A member's incarnation: a number that must rise with every start.
//!
//! `max(persisted, wall-clock seconds) + 1`, so that neither a clock set back nor a lost disk alone
//! can repeat an earlier incarnation. If the disk can't be written, the member starts all the same,
//! and the number is stored later.

use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::Duration;

use spinglass_core::Incarnation;

use crate::env;

/// The prefix of the state file's only line; the incarnation number follows it.
const TAG: &str = "spinglass-state v1 incarnation=";
/// The size limit of the incarnation file, in bytes: its prefix, 20 digits and a newline, plus a
/// margin.
const FILE_BYTES_MAX: u64 = 128;
/// 2026-01-01, in seconds since the Unix epoch. A clock that shows an earlier time was never set.
const SET_S: u64 = 1_767_225_600;

/// The incarnation number chosen for this process start, and any error from persisting it.
#[derive(Debug)]
pub(crate) struct Chosen {
    pub(crate) incarnation: Incarnation,
    /// The error that kept the incarnation from being written to the state file, if one is
    /// configured.
    pub(crate) unwritten: Option<io::Error>,
}

/// Chooses the next incarnation, and stores it before it is used if the disk allows.
///
/// # Errors
/// The file is not a state file, and is left alone.
pub(crate) fn next(state: Option<&Path>) -> io::Result<Chosen> {
    let (last, unread) = match state.map(load).transpose() {
        Ok(last) => (last.unwrap_or(0), None),
        Err(error) if error.kind() == ErrorKind::InvalidData => return Err(error),
        Err(error) => (0, Some(error)),
    };
    let clock = env::unix_time().as_secs();
    let next = last.max(clock).saturating_add(1);
    let unwritten = unread.or_else(|| state.and_then(|path| store(path, next).err()));
    let is_remembered = state.is_some() && unwritten.is_none();
    if is_remembered || clock >= SET_S.max(last) {
        return Ok(Chosen { incarnation: Incarnation(next), unwritten });
    }
    // The next start would choose the same number again, so a random number is added.
    let [a, b, c] = env::crypto::random_bytes();
    let next = next.saturating_add(u32::from_le_bytes([a, b, c, 0]).into());
    if let Some(path) = state.filter(|path| load(path).is_ok()) {
        // On a full disk, the bytes that the file had before can still be overwritten.
        let _ = env::fs::overwrite(path, text(next).as_bytes());
    }
    Ok(Chosen { incarnation: Incarnation(next), unwritten })
}

/// Stores an incarnation, unless a later one is stored.
///
/// # Errors
/// The file can't be written, or is not a state file.
pub(crate) fn remember(path: &Path, incarnation: Incarnation) -> io::Result<()> {
    if load(path)? >= incarnation.0 { Ok(()) } else { store(path, incarnation.0) }
}

/// The last incarnation in a file; 0 if there is no file, or if a power failure has left it empty,
/// zeroed or cut off.
fn load(path: &Path) -> io::Result<u64> {
    let none_of_ours = || {
        let what = "it is not a member's state file, and is left as it is: choose another path";
        io::Error::new(ErrorKind::InvalidData, what)
    };
    let bytes = env::fs::read_start(path, FILE_BYTES_MAX + 1)?.unwrap_or_default();
    if bytes.iter().all(|byte| *byte == 0) {
        return Ok(0);
    }
    if bytes.len() as u64 > FILE_BYTES_MAX {
        return Err(none_of_ours());
    }
    let text = str::from_utf8(&bytes).map_err(|_| none_of_ours())?;
    let text = text.trim_end_matches('\0').trim_end();
    if TAG.starts_with(text) {
        return Ok(0);
    }
    let number = text.strip_prefix(TAG).and_then(|number| number.parse().ok());
    number.ok_or_else(none_of_ours)
}

fn store(path: &Path, incarnation: u64) -> io::Result<()> {
    env::fs::replace(path, text(incarnation).as_bytes())
}

fn text(incarnation: u64) -> String {
    format!("{TAG}{incarnation}\n")
}

/// Waits until the wall clock's next second, so that even an immediate restart chooses a higher
/// incarnation number.
pub(crate) async fn next_second() {
    let into_second = Duration::from_nanos(env::unix_time().subsec_nanos().into());
    env::sleep(Duration::from_secs(1).saturating_sub(into_second)).await;
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn file(name: &str) -> std::path::PathBuf {
        spinglass_testbed::scratch(name)
    }

    fn incarnation(path: &Path) -> u64 {
        next(Some(path)).unwrap().incarnation.0
    }

    #[test]
    fn incarnations_increase_even_if_the_clock_does_not() {
        let path = file("state");
        let first = incarnation(&path);
        assert!(incarnation(&path) > first);
        let future = first + 1_000_000;
        store(&path, future).unwrap();
        assert_eq!(incarnation(&path), future + 1);
        remember(&path, Incarnation(future)).unwrap();
        assert_eq!(load(&path).unwrap(), future + 1, "a later incarnation stays remembered");
        fs::remove_file(&path).unwrap();
    }

    #[test]
    fn a_partly_written_state_file_is_replaced_and_an_unrecognized_one_is_rejected() {
        let path = file("torn");
        let whole = text(1_800_000_000);
        for left in 0..TAG.len() {
            let zeros = "\0".repeat(whole.len() - left);
            for torn in [String::from(&whole[..left]), whole[..left].to_owned() + &zeros] {
                fs::write(&path, torn).unwrap();
                assert_eq!(load(&path).unwrap(), 0, "{left} bytes left");
                assert!(next(Some(&path)).unwrap().unwritten.is_none());
            }
        }
        let long = TAG.to_owned() + &"0".repeat(200);
        for other in ["something else", "spinglass", "spinglass-state v2 x", "\0x", &long] {
            if TAG.starts_with(other) {
                continue;
            }
            fs::write(&path, other).unwrap();
            assert_eq!(next(Some(&path)).unwrap_err().kind(), ErrorKind::InvalidData, "{other}");
            assert!(remember(&path, Incarnation(u64::MAX)).is_err());
            assert_eq!(fs::read_to_string(&path).unwrap(), other);
        }
        fs::remove_file(&path).unwrap();
    }

    #[test]
    fn an_incarnation_that_cannot_be_stored_is_still_unique() {
        let missing = file("no-such-folder").join("state");
        let chosen = next(Some(&missing)).unwrap();
        assert_eq!(chosen.unwritten.unwrap().kind(), ErrorKind::NotFound);
        assert!(chosen.incarnation.0 > SET_S);
    }
}
