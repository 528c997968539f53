//! Type-checks the library for macOS, on any host. Nothing is linked or run.

use std::env::consts::ARCH;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result};
use serde_json::Value;

use crate::shell::{cargo, is_there, root, run_quietly, run_shown};
use crate::upgrade::programs::target;

const TARGET: &str = "aarch64-apple-darwin";
/// The Rust version that is taken from conda-forge, if rustup lacks the macOS standard library.
const CONDA_RUST: &str = "1.100";
/// Packages whose build scripts compile C code or depend on it, with the `cfg`s that they set.
const NATIVE: [(&str, &[&str]); 3] =
    [("aws-lc-sys", &["universal"]), ("aws-lc-rs", &[]), ("ring", &[])];

/// Whether the library compiles for macOS. `None` if the target cannot be installed.
pub(crate) fn check() -> Result<Option<bool>> {
    let folder = target()?.join("macos");
    let mut command = cargo(&["check", "--package", "spinglass", "--target", TARGET]);
    if !has_target(Path::new("rustc")) {
        let toolchain = folder.join(CONDA_RUST);
        let rustc = toolchain.join("bin/rustc");
        if !has_target(&rustc) && !install(&toolchain)? {
            return Ok(None);
        }
        command.env("RUSTC", rustc);
    }
    // C code would need Apple's SDK, and a type check does not use it.
    command.args(["--package", "spinglass-crypto", "--features", "blake3/pure"]);
    for setting in build_script_overrides()? {
        command.arg("--config").arg(setting);
    }
    command.arg("--target-dir").arg(folder);
    Ok(Some(run_shown(&mut command)?.success))
}

/// Cargo settings that replace the build scripts of [`NATIVE`], by each package's `links` key.
fn build_script_overrides() -> Result<Vec<String>> {
    let arguments = ["metadata", "--format-version", "1", "--filter-platform", TARGET];
    let output = cargo(&arguments).output()?;
    let metadata: Value =
        serde_json::from_slice(&output.stdout).context("cargo metadata failed")?;
    let setting = |package: &Value| {
        let (_, cfgs) = NATIVE.iter().find(|(name, _)| package["name"] == *name)?;
        Some(format!("target.{TARGET}.{}.rustc-cfg={cfgs:?}", package["links"].as_str()?))
    };
    Ok(metadata["packages"].as_array().into_iter().flatten().filter_map(setting).collect())
}

/// Whether a compiler has the target's standard library, as after `rustup target add`.
fn has_target(rustc: &Path) -> bool {
    let mut command = Command::new(rustc);
    command.args(["--print", "target-libdir", "--target", TARGET]).current_dir(root());
    run_quietly(&mut command).is_ok_and(|it| it.stdout.iter().any(|dir| Path::new(dir).is_dir()))
}

/// Installs a Rust compiler with the macOS target from conda-forge. Returns whether that succeeded.
fn install(prefix: &Path) -> Result<bool> {
    if !is_there("micromamba", "--version") {
        return Ok(false);
    }
    let mut command = Command::new("micromamba");
    command.args(["create", "--yes", "--quiet", "--no-deps", "--override-channels"]);
    command.args(["--channel", "conda-forge", "--prefix"]).arg(prefix);
    command.arg(format!("rust={CONDA_RUST}"));
    command.arg(format!("rust-std-{ARCH}-unknown-linux-gnu={CONDA_RUST}"));
    command.arg(format!("rust-std-{TARGET}={CONDA_RUST}"));
    Ok(run_shown(&mut command)?.success)
}
