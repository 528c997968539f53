//! A member's state file: its incarnation and its known peers, so that a fleet forms again by
//! itself after a total outage.
//!
//! A second file beside the state file, with `.peers` after its name, has a line with a checksum,
//! then one address per line. A separate thread writes both to new files and renames them, so that
//! a crash leaves whole files: soon after the start, then every minute if one has changed, and once
//! more at the end. At the next start the addresses are seeds. A damaged file causes a warning, and
//! is ignored.
//!
//! While the disk can't be written, there is an alarm, and the member tries again every few
//! seconds.

use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::crypto::{Domain, Hash};
use spinglass_core::table::ACQUAINTANCES_MAX;
use spinglass_core::{Incarnation, Instant, Node as CoreNode};
use spinglass_crypto::beside;
use tokio::sync::oneshot::{self, error::TryRecvError};

use crate::alarms::{Alarm, Alarms};
use crate::env;
use crate::runtime::incarnation;
use crate::storage::advice_for;

/// The prefix of the first line of the saved peer list. A 32-digit checksum follows it.
const TAG: &str = "spinglass-peers v1 blake3=";
/// The delay before the state and peer files are first written, short so that an agent that crashes
/// early can rejoin. Also the retry delay after a failed write.
const FIRST_AFTER: Duration = Duration::from_secs(5);
/// The longest interval between checks whether the state and peer files need rewriting. The
/// interval doubles from `FIRST_AFTER` up to this.
const CHECK_EVERY: Duration = Duration::from_secs(60);
/// The size limit of the saved peer list, in bytes: its header line plus the maximum number of IPv6
/// addresses.
const FILE_BYTES_MAX: u64 = 128 + 64 * ACQUAINTANCES_MAX as u64;
/// The name of the alarm that is active while the state file or the peer file can't be written.
const ALARM: &str = "state";

/// Periodically saves a member's incarnation and known peer addresses to disk.
#[derive(Debug)]
pub(crate) struct StateFile {
    state: PathBuf,
    /// The incarnation and peer addresses last written to disk.
    written: Content,
    /// Whether the last write failed and must be retried.
    failed: bool,
    due: Instant,
    pause: Duration,
    writing: Option<oneshot::Receiver<io::Result<Content>>>,
    alarms: Arc<Alarms>,
}

/// The data that a member saves across restarts: its incarnation number and its known peers.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Content {
    incarnation: Incarnation,
    known: Vec<SocketAddr>,
}

impl StateFile {
    /// Opens a member's persistent state, and returns it with the saved peer addresses. `unwritten`
    /// is the error, if any, that kept the incarnation from being saved.
    pub(crate) fn open(
        state: &Path,
        incarnation: Incarnation,
        unwritten: Option<&io::Error>,
        alarms: &Arc<Alarms>,
        now: Instant,
    ) -> (Self, Vec<SocketAddr>) {
        let known = load(&beside(state, ".peers"));
        if let Some(error) = unwritten {
            alarms.raise(alarm_for(state, error));
        }
        let state_file = Self {
            state: state.into(),
            written: Content { incarnation, known: known.clone() },
            failed: unwritten.is_some(),
            due: now + FIRST_AFTER,
            pause: FIRST_AFTER,
            writing: None,
            alarms: Arc::clone(alarms),
        };
        (state_file, known)
    }

    /// The time at which to check next whether the state and peer files need rewriting.
    pub(crate) const fn due(&self) -> Instant {
        self.due
    }

    /// Starts writing the state and peer files if a check is due and their content has changed.
    pub(crate) fn on_turn(&mut self, node: &CoreNode, now: Instant) {
        if now < self.due {
            return;
        }
        match self.writing.as_mut().map(oneshot::Receiver::try_recv) {
            Some(Err(TryRecvError::Empty)) => {
                self.due = now + FIRST_AFTER;
                return;
            }
            outcome => self.note(outcome.and_then(Result::ok)),
        }
        self.due = now + if self.failed { FIRST_AFTER } else { self.pause };
        self.pause = CHECK_EVERY.min(self.pause * 2);
        self.write(node.incarnation(), node.acquaintances());
    }

    /// Writes the state and peer files a last time at shutdown, and waits for the write to finish.
    pub(crate) async fn finish(mut self, incarnation: Incarnation, known: Vec<SocketAddr>) {
        if let Some(writing) = self.writing.take() {
            let outcome = writing.await.ok();
            self.note(outcome);
        }
        self.write(incarnation, known);
        if let Some(writing) = self.writing.take() {
            // If it fails, the log has said why.
            let _ = writing.await;
        }
    }

    /// Records the outcome of a background write: the content now on disk, or the need to retry.
    fn note(&mut self, outcome: Option<io::Result<Content>>) {
        self.writing = None;
        match outcome {
            Some(Ok(content)) => (self.written, self.failed) = (content, false),
            Some(Err(_)) => self.failed = true,
            None => (),
        }
    }

    /// Starts writing the state and peer files if their content has changed. An agent that knows no
    /// peers keeps the old addresses, which it needs to rejoin.
    fn write(&mut self, incarnation: Incarnation, known: Vec<SocketAddr>) {
        let known = if known.is_empty() { self.written.known.clone() } else { known };
        let content = Content { incarnation, known };
        if content == self.written && !self.failed {
            return;
        }
        let (state, alarms) = (self.state.clone(), Arc::clone(&self.alarms));
        let store = move || content.store(&state, &alarms).map(|()| content);
        self.writing = Some(env::blocking(store));
    }
}

impl Content {
    /// Writes the state file and the peer file. Raises an alarm if either write fails, and clears
    /// it otherwise.
    fn store(&self, state: &Path, alarms: &Alarms) -> io::Result<()> {
        let peers = beside(state, ".peers");
        let text = encode(&self.known);
        let stored = incarnation::remember(state, self.incarnation).map_err(|error| (state, error));
        // The addresses are worth storing even if the incarnation can't be stored.
        let known = || env::fs::replace(&peers, text.as_bytes());
        let known = if self.known.is_empty() { Ok(()) } else { known() };
        let known = known.map_err(|error| (peers.as_path(), error));
        match stored.and(known) {
            Ok(()) => {
                alarms.clear(ALARM);
                Ok(())
            }
            Err((path, error)) => {
                alarms.raise(alarm_for(path, &error));
                Err(error)
            }
        }
    }
}

/// The alarm about a file that can't be written.
fn alarm_for(path: &Path, error: &io::Error) -> Alarm {
    let says = format!(
        "{} can't be written, so a restart would lose this member's last incarnation, \
         and the members that it knew: {error}",
        path.display()
    );
    Alarm::new(ALARM, says, advice_for(error))
}

fn encode(addresses: &[SocketAddr]) -> String {
    let lines: String = addresses.iter().map(|address| format!("{address}\n")).collect();
    format!("{TAG}{}\n{lines}", checksum(&lines))
}

fn checksum(lines: &str) -> String {
    let Hash(bytes) = spinglass_crypto::hash(Domain::Line, lines.as_bytes());
    const_hex::encode(bytes)
}

/// Reads the saved peer addresses. If the file is damaged, logs a warning and returns none.
fn load(path: &Path) -> Vec<SocketAddr> {
    match read(path) {
        Ok(addresses) => addresses,
        Err(error) => {
            let path = path.display();
            tracing::warn!(%path, %error, "cannot read the known members; continuing without them");
            Vec::new()
        }
    }
}

fn read(path: &Path) -> io::Result<Vec<SocketAddr>> {
    let Some(bytes) = env::fs::read_start(path, FILE_BYTES_MAX + 1)? else { return Ok(Vec::new()) };
    let text = str::from_utf8(&bytes).ok().filter(|text| text.len() as u64 <= FILE_BYTES_MAX);
    text.and_then(decode).ok_or_else(damaged)
}

fn damaged() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "invalid or damaged address file")
}

fn decode(text: &str) -> Option<Vec<SocketAddr>> {
    let (first, lines) = text.split_once('\n')?;
    let is_whole = first.strip_prefix(TAG)? == checksum(lines);
    if !is_whole {
        return None;
    }
    let addresses: Result<Vec<SocketAddr>, _> = lines.lines().map(str::parse).collect();
    addresses.ok().filter(|addresses| addresses.len() <= ACQUAINTANCES_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn addresses() -> Vec<SocketAddr> {
        vec!["10.0.0.1:7710".parse().unwrap(), "[fd00::1]:9".parse().unwrap()]
    }

    #[test]
    fn the_peer_file_round_trips_and_any_corruption_is_detected() {
        let text = encode(&addresses());
        assert_eq!(decode(&text), Some(addresses()));
        assert_eq!(decode(&encode(&[])), Some(Vec::new()));
        for at in 0..text.len() {
            assert_eq!(decode(&text[..at]), None, "cut off at {at}");
            let mut bytes = text.clone().into_bytes();
            bytes[at] ^= 1;
            let bent = String::from_utf8(bytes).unwrap();
            assert_eq!(decode(&bent), None, "bent at {at}");
        }
        assert_eq!(decode(&(text + "x")), None);
    }

    #[test]
    fn the_largest_possible_peer_file_is_within_the_size_limit() {
        let longest = "[ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff]:65535".parse().unwrap();
        let text = encode(&vec![longest; ACQUAINTANCES_MAX]);
        assert!(text.len() as u64 <= FILE_BYTES_MAX);
        assert!(decode(&text).is_some());
    }
}
