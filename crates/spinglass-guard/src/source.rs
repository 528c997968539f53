//! Collects a rule's failures from a file, a command or standard input.

use std::io;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use chrono::Local;
use spinglass_agent::child::{ProcessGroup, shell};
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::sync::mpsc::Sender;
use tokio::time::{Instant, sleep};

use crate::address::Address;
use crate::pattern::{Pattern, Skip};
use crate::prefix::is_continued;
use crate::replay::{Freshness, ReplayFilter};
use crate::seen::SeenLines;
use crate::tail::{Progress, Tail};

/// Twice the headers that common web servers accept from a client.
const LINE_BYTES_MAX: usize = 64 << 10;
pub const READ_BYTES: usize = 8 << 10;
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const RESTART_DELAY: Duration = Duration::from_secs(2);
/// The period after a log command starts in which only lines with a new timestamp count, since
/// `tail -f` and `journalctl -f` first print old lines. Repeated lines are expected for the same
/// period after a log file is rewritten.
const BACKLOG_TIME: Duration = Duration::from_secs(1);
const UNTIMELY: &str =
    "lines are ignored, since their timestamps are over a minute off: check the log's time zone";

#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum Source {
    File(PathBuf),
    /// A shell command, and the directory in which it runs.
    Command {
        script: String,
        directory: PathBuf,
    },
    Stdin,
}

/// A log collector's report for one rule: the number of lines read, the login failures in them, and
/// its current error, if any.
#[derive(Debug)]
pub(crate) struct Batch {
    pub(crate) rule: usize,
    pub(crate) lines: usize,
    pub(crate) failures: Vec<(Address, usize)>,
    /// The reason for each line that was skipped.
    pub(crate) skipped: Vec<Skip>,
    pub(crate) problem: Option<String>,
}

/// Splits a byte stream into complete lines. Partial and overlong lines are skipped, since a
/// fragment could be client-controlled text.
#[derive(Debug, Default)]
pub struct Lines {
    line: Vec<u8>,
    /// Whether the current line lacks its beginning.
    is_rest: bool,
    is_overlong: bool,
}

impl Lines {
    pub(crate) const fn new(is_mid_line: bool) -> Self {
        Self { line: Vec::new(), is_rest: is_mid_line, is_overlong: false }
    }

    /// Returns the lines that end in `bytes`, and an error in place of each that is too long.
    pub fn push(&mut self, bytes: &[u8]) -> Vec<Result<String, Skip>> {
        let mut lines = Vec::new();
        for mut part in bytes.split_inclusive(|byte| *byte == b'\n') {
            if self.line.is_empty() {
                // A writer that keeps its offset in a truncated file leaves a hole of zeros.
                part = &part[part.iter().take_while(|byte| **byte == 0).count()..];
            }
            let room = LINE_BYTES_MAX - self.line.len();
            self.is_overlong |= part.len() > room;
            self.line.extend(&part[..part.len().min(room)]);
            if !part.ends_with(b"\n") {
                continue;
            }
            let Self { line, is_rest, is_overlong } = std::mem::take(self);
            let line = String::from_utf8_lossy(&line);
            let line = line.trim_end_matches(['\r', '\n']);
            self.is_rest = is_continued(line);
            if !is_rest {
                let is_whole = !is_overlong && !self.is_rest;
                lines.push(if is_whole { Ok(line.into()) } else { Err(Skip::TooLong) });
            }
        }
        lines
    }
}

#[derive(Debug)]
pub(crate) struct Collector {
    rule: usize,
    pattern: Pattern,
    batches: Sender<Batch>,
    lines: Lines,
    filter: ReplayFilter,
    seen: SeenLines,
    /// The lines seen before the log file was rewritten, kept while the new content may still
    /// repeat them.
    old: Option<SeenLines>,
    error: Option<String>,
    is_untimely: bool,
}

impl Collector {
    pub(crate) fn new(rule: usize, pattern: Pattern, batches: Sender<Batch>) -> Self {
        let (lines, filter) =
            (Lines::default(), ReplayFilter::new(Local::now().timestamp_millis()));
        let seen = SeenLines::none();
        Self {
            rule,
            pattern,
            batches,
            lines,
            filter,
            seen,
            old: None,
            error: None,
            is_untimely: false,
        }
    }

    pub(crate) async fn run(mut self, source: Source) {
        match source {
            Source::File(path) => self.follow_file(&path).await,
            Source::Command { script, directory } => loop {
                let error = match self.follow_command(&script, &directory).await {
                    Ok(status) => format!("its command has ended ({status})"),
                    Err(error) => format!("cannot run its command: {error}"),
                };
                self.set_error(Some(error)).await;
                sleep(RESTART_DELAY).await;
            },
            Source::Stdin => {
                let result = self.follow_stream(tokio::io::stdin(), Duration::ZERO).await;
                let cause = result.err().map(|error| format!(": {error}")).unwrap_or_default();
                self.set_error(Some(format!("standard input has ended{cause}"))).await;
            }
        }
    }

    async fn follow_file(&mut self, path: &Path) {
        let (mut tail, mut buffer) = (Tail::new(path.into()), vec![0; READ_BYTES]);
        let mut refilled_at = None::<Instant>;
        loop {
            let is_refilled = refilled_at.is_some_and(|it| it.elapsed() > BACKLOG_TIME);
            let progress = tail.read(&mut buffer);
            let error = progress.as_ref().err();
            self.set_error(error.map(|it| format!("cannot read {}: {it}", path.display()))).await;
            match progress {
                Ok(Progress::Read(0)) if is_refilled && self.old.is_some() => self.old = None,
                Ok(Progress::Read(0)) | Err(_) => sleep(POLL_INTERVAL).await,
                Ok(Progress::Read(bytes)) => {
                    refilled_at.get_or_insert_with(Instant::now);
                    self.take(&buffer[..bytes], false).await;
                }
                Ok(Progress::Started { is_mid_line }) => {
                    self.seen = tail.skipped().as_deref().map_or_else(SeenLines::all, lines_in);
                    self.restart(is_mid_line);
                }
                Ok(Progress::Moved) => {
                    (self.old, refilled_at) = (Some(self.seen.clone()), None);
                    self.restart(false);
                }
            }
        }
    }

    async fn follow_command(&mut self, script: &str, directory: &Path) -> io::Result<ExitStatus> {
        let mut command = shell(script);
        command.current_dir(directory);
        let mut child = command.stdout(Stdio::piped()).process_group(0).spawn()?;
        let group = ProcessGroup::of(&child);
        self.restart(false);
        let output = child.stdout.take().ok_or(io::ErrorKind::BrokenPipe)?;
        self.follow_stream(output, BACKLOG_TIME).await?;
        drop(group);
        child.wait().await
    }

    async fn follow_stream(
        &mut self,
        mut stream: impl AsyncRead + Unpin,
        backlog: Duration,
    ) -> io::Result<()> {
        let (mut buffer, mut is_backlog) = (vec![0; READ_BYTES], !backlog.is_zero());
        let backlog_end = Instant::now() + backlog;
        loop {
            tokio::select! {
                // The backlog lasts until the pipe is empty, however late this task runs.
                biased;
                read = stream.read(&mut buffer) => match read? {
                    0 => return Ok(()),
                    bytes => self.take(&buffer[..bytes], is_backlog).await,
                },
                () = tokio::time::sleep_until(backlog_end), if is_backlog => {
                    is_backlog = false;
                    self.set_error(None).await;
                }
            }
        }
    }

    fn restart(&mut self, is_mid_line: bool) {
        self.lines = Lines::new(is_mid_line);
        self.filter.restart();
    }

    async fn set_error(&mut self, error: Option<String>) {
        if self.error != error {
            self.error = error;
            self.take(&[], false).await;
        }
    }

    async fn take(&mut self, bytes: &[u8], is_backlog: bool) {
        let (lines, now, mut failures) = (self.lines.push(bytes), Local::now(), Vec::new());
        let mut skipped = Vec::new();
        for line in &lines {
            let found = line.as_ref().map_err(|skip| *skip).and_then(|it| self.pattern.find(it));
            if let Err(skip) = found
                && !is_backlog
            {
                skipped.push(skip);
            }
            let (Ok(line), Ok(Some(found))) = (line, found) else { continue };
            let is_old = self.old.as_ref().is_some_and(|old| old.contains(line));
            self.seen.insert(line);
            let freshness = match found.timestamp {
                Some(timestamp) => self.filter.check(&timestamp, &now),
                None if is_backlog || is_old => Freshness::Replayed,
                None => Freshness::New,
            };
            self.is_untimely = freshness == Freshness::Untimely && !is_backlog;
            if freshness == Freshness::New {
                failures.push((found.address, found.count));
            }
        }
        let problem = self.error.clone().or_else(|| self.is_untimely.then(|| UNTIMELY.into()));
        let batch = Batch { rule: self.rule, lines: lines.len(), failures, skipped, problem };
        // The receiver's owner aborts this task when it ends.
        let _ = self.batches.send(batch).await;
        tokio::task::yield_now().await;
    }
}

fn lines_in(content: &[u8]) -> SeenLines {
    let (mut lines, mut seen) = (Lines::default(), SeenLines::none());
    for line in content.chunks(READ_BYTES).flat_map(|chunk| lines.push(chunk)).flatten() {
        seen.insert(&line);
    }
    seen
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rest_of_a_message_that_a_container_runtime_has_split_is_skipped() {
        let long = "x".repeat(16 << 10);
        let docker = |text: &str| format!(r#"{{"log":"{text}","time":"2026-03-03T09:15:02Z"}}"#);
        let (skipped, whole) = (Err(Skip::TooLong), Ok(()));
        for (first, expected, is_rest_read) in [
            (docker(&long), skipped, false),
            (docker(&long.repeat(6)), skipped, false),
            (format!("2026-03-03T09:15:02Z stdout P {long}"), skipped, false),
            (docker(&format!("{long}\\n")), whole, true),
            (format!("2026-03-03T09:15:02Z stdout F {long}"), whole, true),
            (long.repeat(3), whole, true),
            (long.repeat(4), skipped, true),
        ] {
            let (mut lines, text) = (Lines::default(), format!("{first}\nrest\nnext\n"));
            let found = text.as_bytes().chunks(5_000).flat_map(|chunk| lines.push(chunk));
            let mut expected = vec![expected.map(|()| first)];
            if is_rest_read {
                expected.push(Ok("rest".into()));
            }
            expected.push(Ok("next".into()));
            assert_eq!(found.collect::<Vec<_>>(), expected);
        }
    }

    #[tokio::test]
    async fn old_lines_replayed_by_a_restarted_log_command_are_not_counted_again() {
        let (sender, mut batches) = tokio::sync::mpsc::channel(8);
        let mut collector = Collector::new(0, Pattern::named("address").unwrap(), sender);
        let time = (Local::now() + chrono::TimeDelta::seconds(30)).to_rfc3339();
        let output = format!("192.0.2.1\n{time} host 192.0.2.2\n");
        for expected in [vec![("192.0.2.2".parse().unwrap(), 1)], vec![]] {
            collector.restart(false);
            collector.follow_stream(output.as_bytes(), BACKLOG_TIME).await.unwrap();
            assert_eq!(batches.recv().await.unwrap().failures, expected);
        }
    }
}
