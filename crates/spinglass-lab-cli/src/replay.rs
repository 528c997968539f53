//! `spinglass replay`: repeats a member's recorded run with the same core, and compares the
//! results.

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::Args;
use spinglass_sim::replay::{Report, replay};

use crate::output::{Format, Verdict};

/// Command-line options of `spinglass replay`, which replays a member's recorded inputs.
#[derive(Debug, Args)]
#[command(after_help = "\
Example:
  spinglass recv --record run.rec logs
  spinglass replay run.rec

A recording holds every call made to the member and every result of cryptography, but no key. The
replay makes the same calls and compares every datagram before sealing, every destination and every
event, byte for byte; it stops at the first difference and names it. Outputs of a recording that
another version made are not compared, since versions may differ.")]
pub(crate) struct Replay {
    /// The recording
    file: PathBuf,
}

/// Runs `spinglass replay`: feeds a member's recorded inputs to the protocol core, and compares the
/// outputs with the recording.
///
/// # Errors
/// The recording can't be read or is damaged, or the core behaves differently now.
pub(crate) fn run(options: &Replay, format: Format) -> Result<Verdict> {
    let path = options.file.display();
    let recording = std::fs::read(&options.file).with_context(|| format!("cannot read {path}"))?;
    let report = replay(&recording).with_context(|| path.to_string())?;
    format.print(&report, describe)?;
    Ok(Verdict::Good)
}

/// Formats the replay report as text: a line of counts, plus a note if outputs were not compared or
/// the recording is truncated.
fn describe(report: &Report) -> String {
    let outcome = if report.is_compared { "every output the same" } else { "nothing compared" };
    let mut text = format!(
        "replayed {} entries, {:.1} s: {} inputs, {} datagrams, {} events, {} messages; \
         {outcome}\n",
        report.entries,
        report.seconds,
        report.inputs,
        report.datagrams,
        report.events,
        report.messages
    );
    if !report.is_compared {
        let by = report.recorded_by.as_ref().map(|version| format!("version {version}"));
        let by = by.as_deref().unwrap_or("an earlier version");
        let this = env!("CARGO_PKG_VERSION");
        text += &format!(
            "{by} made the recording, and this is version {this}: their outputs may differ\n"
        );
    }
    if report.is_cut_short {
        text += "the recording ends before its member left, as if it was killed: replayed up to \
                 its last whole entry\n";
    }
    text
}
