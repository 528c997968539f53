//! The two programs: a released one, built once from git, and that of this tree.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::Value;

use crate::profile::Profile;
use crate::shell::{cargo, root, run_quietly, run_shown};

/// The earlier releases from which upgrades are tested, oldest first.
pub(super) const RELEASES: [Release; 1] =
    [Release { name: "dff61fb9", commit: "dff61fb983d25c6cc371d2dcef0f5c8f18c77c54" }];

/// An earlier release from which upgrades are tested, identified by its git commit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Release {
    /// The release's short hash.
    pub(super) name: &'static str,
    commit: &'static str,
}

/// Selects one of the two `spinglass` binaries in an upgrade test.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Version {
    /// The binary built from the earlier release's commit.
    Released,
    /// The binary built from the current working tree.
    Today,
}

impl Version {
    pub(super) const BOTH: [Self; 2] = [Self::Released, Self::Today];

    pub(super) const fn other(self) -> Self {
        match self {
            Self::Released => Self::Today,
            Self::Today => Self::Released,
        }
    }
}

/// The paths of the `spinglass` binaries of the earlier and the current version.
#[derive(Debug)]
pub(super) struct Programs {
    released: PathBuf,
    today: PathBuf,
}

impl Programs {
    /// Locates the binaries of the earlier and the current version, building each one whose path is
    /// not given.
    pub(super) fn new(
        release: Release,
        released: Option<&Path>,
        today: Option<&Path>,
    ) -> Result<Self> {
        let released = match released {
            Some(program) => program.to_owned(),
            None => build_released(&target()?, release)?,
        };
        let today = match today {
            Some(program) => program.to_owned(),
            None => build_today(&target()?)?,
        };
        Ok(Self { released, today })
    }

    /// Creates a command for the given version's binary, with all `SPINGLASS_` environment
    /// variables removed.
    pub(super) fn command(&self, version: Version) -> Command {
        without_settings(Command::new(self.program(version)))
    }

    /// Creates a command for a long-running process of the given version, which is terminated when
    /// the spawning thread ends.
    pub(super) fn lasting_command(&self, version: Version) -> Command {
        lasting(self.program(version))
    }

    fn program(&self, version: Version) -> &Path {
        match version {
            Version::Released => &self.released,
            Version::Today => &self.today,
        }
    }
}

/// A command for a process that the kernel stops when the thread that started it ends, so that it
/// does not outlive this process.
pub(super) fn lasting(program: &Path) -> Command {
    let mut command = Command::new("setpriv");
    command.args(["--pdeathsig", "TERM"]).arg(program);
    without_settings(command)
}

fn without_settings(mut command: Command) -> Command {
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("SPINGLASS_") {
            command.env_remove(name);
        }
    }
    command.stdin(Stdio::null());
    command
}

/// Cargo's target folder.
pub(crate) fn target() -> Result<PathBuf> {
    let output = cargo(&["metadata", "--format-version", "1", "--no-deps"]).output()?;
    let metadata: Value = serde_json::from_slice(&output.stdout).context("cargo metadata fails")?;
    let target = metadata["target_directory"].as_str().context("cargo names no target folder")?;
    Ok(PathBuf::from(target))
}

fn build_today(target: &Path) -> Result<PathBuf> {
    ensure!(run_shown(&mut Profile::Dev.programs())?.success, "the program does not build");
    Ok(target.join("debug/spinglass"))
}

/// Builds the earlier release's binary from its commit, unless a previous run has already built it.
fn build_released(target: &Path, release: Release) -> Result<PathBuf> {
    let released = Released::below(target, release.commit);
    let program = released.target.join("debug/spinglass");
    if program.exists() {
        return Ok(program);
    }
    eprintln!("xtask: building the released program, once: {}", released.target.display());
    released.unpack()?;
    let words = ["build", "--quiet", "--locked", "--package", "spinglass-cli", "--target-dir"];
    let mut build = cargo(&words);
    build.arg(&released.target).current_dir(&released.source);
    ensure!(run_shown(&mut build)?.success, "the released commit does not build");
    Ok(program)
}

/// The source and build folders for compiling an earlier release.
#[derive(Debug)]
pub(crate) struct Released {
    /// The folder into which the release's sources are unpacked.
    pub(crate) source: PathBuf,
    /// The cargo target directory for the release's build.
    pub(crate) target: PathBuf,
    commit: &'static str,
}

impl Released {
    /// Computes a release's source and build paths below this tree's target folder, without
    /// creating them.
    pub(crate) fn below(target: &Path, commit: &'static str) -> Self {
        let folder = target.join("released").join(commit);
        Self { source: folder.join("source"), target: folder.join("target"), commit }
    }

    /// Extracts the release's sources from git into the source folder, replacing existing files.
    pub(crate) fn unpack(&self) -> Result<()> {
        fs::create_dir_all(&self.source)?;
        let archive = self.source.with_extension("tar");
        let mut git = Command::new("git");
        git.args(["archive", "--output"]).arg(&archive).arg(self.commit).current_dir(root());
        let archived = run_quietly(&mut git)?;
        if !archived.success {
            let why = archived.stderr.join(" ");
            bail!(
                "git does not have the released commit ({why}): `git fetch origin {}`",
                self.commit
            );
        }
        let mut unpack = Command::new("tar");
        unpack.arg("-xf").arg(&archive).arg("-C").arg(&self.source);
        ensure!(run_shown(&mut unpack)?.success, "{} can't be unpacked", archive.display());
        Ok(fs::remove_file(&archive)?)
    }
}
