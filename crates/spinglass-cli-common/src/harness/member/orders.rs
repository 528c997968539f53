//! A member's link to its controller: commands on standard input, reports on standard output.
//! Members of other systems (`opponents/member`) contain this file, too.

use std::future::Future;
use std::io::{self, BufRead as _, Write as _};
use std::thread;

use anyhow::{Context as _, Result};
use rustix::process::{Signal, set_parent_process_death_signal};
use tokio::sync::mpsc;

use super::protocol::{Order, Report, Setup};

/// The maximum number of controller commands queued while a benchmark member is busy.
const ORDERS_MAX: usize = 1024;

/// Runs a benchmark member, and reports its error, if any, to the controlling process.
///
/// # Errors
/// Something failed, which has been reported to the controller.
pub async fn report_failure(member: impl Future<Output = Result<()>>) -> Result<()> {
    // A member must not outlive its controller.
    set_parent_process_death_signal(Some(Signal::KILL))?;
    let outcome = member.await;
    if let Err(error) = &outcome {
        send_report(&Report::Trouble(format!("{error:#}")))?;
    }
    outcome
}

/// The stream of controller commands from standard input. A dedicated thread reads them, since such
/// a read cannot be cancelled.
#[derive(Debug)]
pub struct Orders {
    lines: mpsc::Receiver<String>,
}

impl Orders {
    /// Reads the member's settings from the first line of standard input, and returns them with the
    /// stream of commands that follows.
    ///
    /// # Errors
    /// There are no settings on standard input.
    pub async fn start() -> Result<(Setup, Self)> {
        let (sender, lines) = mpsc::channel(ORDERS_MAX);
        thread::spawn(move || {
            for line in io::stdin().lock().lines().map_while(Result::ok) {
                if sender.blocking_send(line).is_err() {
                    return;
                }
            }
        });
        let mut orders = Self { lines };
        let setup = orders.lines.recv().await.context("no setup on standard input")?;
        let setup = serde_json::from_str(&setup).context("invalid setup on the first line")?;
        Ok((setup, orders))
    }

    /// The next command, or `None` at the end of the input. Cancel-safe.
    ///
    /// # Errors
    /// A line is not a valid command.
    pub async fn next(&mut self) -> Result<Option<Order>> {
        let Some(line) = self.lines.recv().await else { return Ok(None) };
        serde_json::from_str(&line).with_context(|| format!("not an order: {line:?}")).map(Some)
    }
}

/// Writes `report` to standard output as a JSON line, for the controlling process.
///
/// # Errors
/// The controller is gone.
pub fn send_report(report: &Report) -> Result<()> {
    let line = serde_json::to_string(report)? + "\n";
    let mut out = io::stdout().lock();
    out.write_all(line.as_bytes()).and_then(|()| out.flush()).context("the controller is gone")
}
