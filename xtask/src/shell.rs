//! Runs other programs from the workspace's root.

use std::ffi::OsStr;
use std::io::{self, BufRead as _, BufReader, Read};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};

use crate::times;

/// The workspace's root.
pub(crate) fn root() -> PathBuf {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    here.parent().unwrap_or(here).to_path_buf()
}

/// Builds a command that runs, in the workspace root, the same cargo that started this program.
pub(crate) fn cargo(arguments: &[&str]) -> Command {
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let mut command = build_tool(cargo);
    command.args(arguments);
    command
}

/// Builds a command that runs cargo, or a wrapper of it, in the workspace root.
pub(crate) fn build_tool(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.current_dir(root()).stdin(Stdio::null());
    // Cargo describes this package in the environment. Ring's build script watches those variables,
    // so all would be built again after a plain `cargo test`.
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
            command.env_remove(&name);
        }
    }
    command
}

/// Whether a program is installed, tested by running it with the harmless argument `question`, such
/// as `--version`.
pub(crate) fn is_there(program: &str, question: &str) -> bool {
    let quiet = Stdio::null;
    let mut command = Command::new(program);
    command.arg(question).stdin(quiet()).stdout(quiet()).stderr(quiet());
    command.status().is_ok_and(|status| status.success())
}

/// The output of a program, and whether it succeeded.
#[derive(Debug)]
pub(crate) struct Finished {
    /// Standard output, as lines.
    pub(crate) stdout: Vec<String>,
    /// Standard error, as lines.
    pub(crate) stderr: Vec<String>,
    /// Whether the exit code is 0.
    pub(crate) success: bool,
}

/// Runs a program to completion, printing its output as it arrives.
pub(crate) fn run_shown(command: &mut Command) -> Result<Finished> {
    run(command, |line| println!("{line}"), |line| eprintln!("{line}"))
}

/// Runs a program to completion, capturing its output without printing it.
pub(crate) fn run_quietly(command: &mut Command) -> Result<Finished> {
    run(command.stdin(Stdio::null()), |_| (), |_| ())
}

/// Runs a program that prints data on its standard output. Only its standard error is printed.
pub(crate) fn run_for_data(command: &mut Command) -> Result<Finished> {
    run(command, |_| (), |line| eprintln!("{line}"))
}

/// Runs a program beside others. All its output is printed in one block when it ends, and is
/// returned as its standard output.
pub(crate) fn run_beside(name: &str, mut command: Command) -> Result<Finished> {
    let (output, input) = io::pipe()?;
    let mut child = spawn(command.stdout(input.try_clone()?).stderr(input))?;
    // The command keeps the pipe open.
    drop(command);
    let stdout = show_lines(output, |_| ());
    let success = times::wait(&mut child)?.success();
    let _others_wait = (io::stdout().lock(), io::stderr().lock());
    println!("xtask: {name}: its output follows");
    for line in &stdout {
        println!("    {line}");
    }
    Ok(Finished { stdout, stderr: Vec::new(), success })
}

fn run(command: &mut Command, show_output: fn(&str), show_error: fn(&str)) -> Result<Finished> {
    let mut child = spawn(command.stdout(Stdio::piped()).stderr(Stdio::piped()))?;
    let errors = child.stderr.take().context("the child's standard error is piped")?;
    let output = child.stdout.take().context("the child's standard output is piped")?;
    let errors = thread::spawn(move || show_lines(errors, show_error));
    let stdout = show_lines(output, show_output);
    let stderr = errors.join().unwrap_or_default();
    Ok(Finished { stdout, stderr, success: times::wait(&mut child)?.success() })
}

fn spawn(command: &mut Command) -> Result<Child> {
    command.spawn().with_context(|| format!("cannot run {}", command.get_program().display()))
}

fn show_lines(from: impl Read, show: fn(&str)) -> Vec<String> {
    let lines = BufReader::new(from).split(b'\n').map_while(Result::ok);
    let lines = lines.map(|line| String::from_utf8_lossy(&line).trim_end_matches('\r').to_owned());
    lines.inspect(|line| show(line)).collect()
}

/// Runs a program that might hang, and captures its output. After `time` it is killed, which is an
/// error.
pub(crate) fn run_within(command: &mut Command, time: Duration) -> Result<Finished> {
    let name = command.get_program().display().to_string();
    let mut child = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .with_context(|| format!("cannot run {name}"))?;
    let errors = child.stderr.take().context("the child's standard error is piped")?;
    let output = child.stdout.take().context("the child's standard output is piped")?;
    let errors = thread::spawn(move || show_lines(errors, |_| ()));
    let output = thread::spawn(move || show_lines(output, |_| ()));
    let Some(status) = wait_within(&mut child, time)? else {
        child.kill().and_then(|()| child.wait())?;
        bail!("{name} does not end within {time:?}");
    };
    let (stdout, stderr) = (output.join().unwrap_or_default(), errors.join().unwrap_or_default());
    Ok(Finished { stdout, stderr, success: status.success() })
}

/// Waits for a program to end. Returns `None` if it still runs after `time`.
pub(crate) fn wait_within(child: &mut Child, time: Duration) -> Result<Option<ExitStatus>> {
    let end = Instant::now() + time;
    loop {
        let status = child.try_wait()?;
        if status.is_some() || Instant::now() > end {
            return Ok(status);
        }
        thread::sleep(Duration::from_millis(20));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cargo_subprocesses_do_not_inherit_xtasks_package_environment_variables() {
        let command = cargo(&[]);
        let removed = command.get_envs().filter(|(_, value)| value.is_none());
        let removed: Vec<_> = removed.filter_map(|(name, _)| name.to_str()).collect();
        for name in ["CARGO_MANIFEST_DIR", "CARGO_PKG_NAME", "CARGO_PKG_VERSION_MAJOR"] {
            assert!(removed.contains(&name), "{name}: {removed:?}");
        }
        assert!(!removed.contains(&"CARGO_HOME"), "{removed:?}");
    }
}
