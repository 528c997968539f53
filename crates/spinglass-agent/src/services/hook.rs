//! Hooks: shell commands by which an agent changes a service.

use std::process::Stdio;
use std::time::Duration;

use tokio::process::Command;

use super::definition::Span;
use crate::child::{Child, Cleanup, shell};

/// Bytes of a failed hook's output that are reported.
const OUTPUT_BYTES_MAX: usize = 4096;

/// The reason why a hook did not succeed.
#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    #[error("fails: {0}")]
    Failed(String),
    /// The hook timed out and was ended. It may have done part of its work.
    #[error("takes more than {}", Span(*.0))]
    Late(Duration),
}

/// Sets environment variables on `command`, prefixing each name with `SPINGLASS_`.
pub(super) fn set_variables(command: &mut Command, variables: &[(&str, String)]) {
    command.envs(variables.iter().map(|(name, value)| (format!("SPINGLASS_{name}"), value)));
}

/// Runs the shell command `hook` with the given standard input and environment
/// [variables](set_variables), and kills it after `within`.
pub(super) async fn run(
    hook: &str,
    input: Stdio,
    variables: &[(&str, String)],
    within: Duration,
) -> Result<(), Failure> {
    let mut command = shell(&format!("exec 2>&1; {hook}"));
    set_variables(command.stdin(input), variables);
    let failed = |error: std::io::Error| Failure::Failed(error.to_string());
    let child = Child::spawn(command, Cleanup::OnFailure).map_err(failed)?;
    let output = child.finish(&[], within, OUTPUT_BYTES_MAX).await.map_err(failed)?;
    match (output.status.ok_or(Failure::Late(within))?, output.text()) {
        (status, _) if status.success() => Ok(()),
        (status, text) if text.is_empty() => Err(Failure::Failed(status.to_string())),
        (_, text) => Err(Failure::Failed(text)),
    }
}
