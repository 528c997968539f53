//! `cargo xtask deb`: builds a Debian package, with manual pages and shell completions.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, bail, ensure};

use crate::shell::{cargo, is_there, root, run_shown};

/// Shells, and the names of their completion files.
const COMPLETIONS: [(&str, &str); 3] =
    [("bash", "spinglass"), ("zsh", "_spinglass"), ("fish", "spinglass.fish")];

/// Builds the Debian package with the programs, their manual pages and shell completions, and
/// returns its path. `profile` is cargo's build profile.
///
/// # Errors
/// `cargo deb` is not installed, a file can't be written, or a command fails.
pub(crate) fn deb(profile: &str) -> Result<PathBuf> {
    if !is_there("cargo-deb", "--version") {
        bail!("there is no cargo-deb: cargo install cargo-deb");
    }
    let (root, folder) = (root(), root().join("target/deb"));
    let build = ["build", "--profile", profile, "--locked", "-p", "spinglass-cli"];
    ensure!(run_shown(&mut cargo(&build))?.success, "the programs can't be built");
    // An earlier build may have left pages for commands that no longer exist.
    fs::remove_dir_all(&folder).ok();
    let built = if profile == "dev" { "debug" } else { profile };
    write_documents(&root.join("target").join(built).join("spinglass"), &folder)?;
    // The package's own scripts. cargo-deb adds the commands that start and stop the service.
    fs::copy(root.join("deploy/debian/postinst"), folder.join("postinst"))?;
    let pack = ["deb", "--no-build", "--strip", "--profile", profile, "-p", "spinglass-cli"];
    // An unoptimised package is only for trials, and needs no good compression.
    let packed = run_shown(cargo(&pack).args((profile == "dev").then_some("--fast")))?;
    ensure!(packed.success, "the package can't be made");
    packed.stdout.last().map(PathBuf::from).context("cargo-deb does not say what it made")
}

/// Runs `program` to generate its manual pages in `folder/man` and its shell completions in
/// `folder/completions`. `spinglass-lab` must be in the same directory as `program`, or its options
/// are omitted.
///
/// # Errors
/// A file can't be written, or the program fails.
pub(crate) fn write_documents(program: &Path, folder: &Path) -> Result<()> {
    fs::create_dir_all(folder.join("completions"))?;
    let man = Command::new(program).arg("man").arg(folder.join("man")).output()?;
    ensure!(man.status.success(), "the manual's pages can't be written");
    for (shell, file) in COMPLETIONS {
        let script = Command::new(program).args(["completions", shell]).output()?;
        ensure!(script.status.success(), "there are no completions for {shell}");
        fs::write(folder.join("completions").join(file), script.stdout)
            .with_context(|| format!("{file} can't be written"))?;
    }
    Ok(())
}
