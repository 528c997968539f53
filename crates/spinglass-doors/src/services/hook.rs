//! Hooks: shell commands by which an agent changes a service.

use std::process::Stdio;
use std::time::Duration;

use tokio::process::Command;
use tokio::time::timeout;

use super::check::finished;
use super::declared::Span;

/// The most that a hook may print: one that copies files may name them all.
const OUTPUT_BYTES_MAX: u64 = 1 << 30;

/// The reason why a hook did not succeed.
#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    #[error("fails: {0}")]
    Failed(String),
    /// It was ended, and may have done a part of its work.
    #[error("takes more than {}", Span(*.0))]
    Late(Duration),
}

/// Gives a command these variables, whose names get the prefix `SPINGLASS_`.
pub(super) fn set_variables(command: &mut Command, variables: &[(&str, String)]) {
    command.envs(variables.iter().map(|(name, value)| (format!("SPINGLASS_{name}"), value)));
}

/// Runs a hook with this standard input and these [variables](set_variables).
pub(super) async fn run(
    hook: &str,
    input: Stdio,
    variables: &[(&str, String)],
    within: Duration,
) -> Result<(), Failure> {
    let mut command = Command::new("sh");
    command.args(["-c", &format!("exec 2>&1; {hook}")]).stdin(input);
    set_variables(&mut command, variables);
    match timeout(within, finished(command, OUTPUT_BYTES_MAX)).await {
        Ok(Ok((status, _))) if status.success() => Ok(()),
        Ok(Ok((status, said))) if said.is_empty() => Err(Failure::Failed(status.to_string())),
        Ok(Ok((_, said))) => Err(Failure::Failed(said)),
        Ok(Err(error)) => Err(Failure::Failed(error.to_string())),
        Err(_) => Err(Failure::Late(within)),
    }
}
