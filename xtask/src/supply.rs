//! Checks the dependencies: their origin, and which of them run code during a build.

use std::fs;
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, bail};
use serde_json::Value;

use crate::shell::{cargo, root, run_quietly};

/// Packages whose build scripts have been reviewed: they probe the compiler, generate tables, or
/// build C code that comes with them.
const BUILD_SCRIPTS: [&str; 46] = [
    "ahash",
    "anyhow",
    "aws-lc-rs",
    "aws-lc-sys",
    "blake3",
    "borsh",
    "chrono-tz",
    "constant_time_eq",
    "cpufeatures",
    "crc32fast",
    "crossbeam-utils",
    "curve25519-dalek",
    "encoding_rs",
    "getrandom",
    "httparse",
    "libc",
    "libm",
    "libmimalloc-sys",
    "libsqlite3-sys",
    "mimalloc",
    "nix",
    "num-traits",
    "oid-registry",
    "parking_lot_core",
    "portable-atomic",
    "proc-macro2",
    "prometheus-client",
    "pyo3",
    "pyo3-ffi",
    "pyo3-macros-backend",
    "quinn-udp",
    "quote",
    "ring",
    "rustix",
    "rustls",
    "rustversion",
    "serde",
    "serde_core",
    "serde_json",
    "signal-hook",
    "target-lexicon",
    "thiserror",
    "zerocopy",
    "zmij",
    "zstd-safe",
    "zstd-sys",
];
/// Packages that must not be used, since they are unmaintained or were found hostile.
const BANNED: [&str; 6] =
    ["bincode", "atty", "proc-macro-error", "rustls-pemfile", "serde_yaml", "ansi_term"];

/// The npm lock files of the console and the tests. No package runs code during installation, since
/// npm is set to ignore scripts.
const NPM: [&str; 2] =
    ["console/package-lock.json", "crates/spinglass-cli/tests/drivers/package-lock.json"];

/// Returns the supply-chain violations among the Rust and npm dependencies, such as banned packages
/// and unreviewed build scripts.
///
/// # Errors
/// Cargo fails, or `Cargo.lock` is not up to date.
pub(crate) fn faults() -> Result<Vec<String>> {
    // Cargo does not even fetch packages for other systems.
    let words = ["metadata", "--format-version", "1", "--locked", "--filter-platform", &host()?];
    let mut command = cargo(&words);
    let output = command.stderr(Stdio::inherit()).output().context("cannot run cargo metadata")?;
    if !output.status.success() {
        bail!("cargo metadata fails");
    }
    let mut faults = faults_in(&serde_json::from_slice(&output.stdout)?);
    for list in NPM {
        let text = fs::read_to_string(root().join(list)).with_context(|| list.to_owned())?;
        faults.extend(npm_faults(&serde_json::from_str(&text)?));
    }
    Ok(faults)
}

/// Finds npm packages that are locked without an integrity hash, or with a fixed server URL: each
/// machine must use its own configured registry.
fn npm_faults(locked: &Value) -> Vec<String> {
    let packages = locked["packages"].as_object().into_iter().flatten();
    // The project itself has no name there.
    let packages = packages.filter(|(name, _)| !name.is_empty());
    let faults = packages.filter_map(|(name, package)| {
        if package["integrity"].is_null() {
            return Some(format!("{name} is locked without a hash"));
        }
        (!package["resolved"].is_null()).then(|| format!("{name} is bound to a server"))
    });
    faults.collect()
}

/// The default target of this toolchain.
pub(crate) fn host() -> Result<String> {
    let output = run_quietly(Command::new("rustc").arg("-vV"))?;
    let host = output.stdout.iter().find_map(|line| line.strip_prefix("host: "));
    host.map(str::to_owned).context("rustc does not tell its host")
}

fn faults_in(metadata: &Value) -> Vec<String> {
    let packages = metadata["packages"].as_array().map(Vec::as_slice).unwrap_or_default();
    packages.iter().filter_map(fault).collect()
}

fn fault(package: &Value) -> Option<String> {
    let name = package["name"].as_str().unwrap_or_default();
    // The workspace's own packages have no source.
    let source = package["source"].as_str();
    if source.is_some_and(|source| !source.starts_with("registry+")) {
        return Some(format!("{name} does not come from the registry"));
    }
    if BANNED.contains(&name) {
        return Some(format!("{name} must not be used"));
    }
    let targets = package["targets"].as_array().map(Vec::as_slice).unwrap_or_default();
    let kinds = targets.iter().filter_map(|target| target["kind"].as_array()).flatten();
    let has_script = kinds.into_iter().any(|kind| kind == "custom-build");
    let is_unknown = has_script && !BUILD_SCRIPTS.contains(&name);
    is_unknown.then(|| {
        format!("{name} runs a build script that nobody looked at: read it, then name it here")
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn git_sources_banned_crates_and_new_build_scripts_are_flagged() {
        let registry = "registry+https://registry.example/index";
        let library = json!([{ "kind": ["lib"] }]);
        let script = json!([{ "kind": ["lib"] }, { "kind": ["custom-build"] }]);
        let found = faults_in(&json!({ "packages": [
            { "name": "ours", "source": null, "targets": library },
            { "name": "theirs", "source": registry, "targets": library },
            { "name": "libc", "source": registry, "targets": script },
            { "name": "forked", "source": "git+https://forge.example/forked", "targets": library },
            { "name": "bincode", "source": registry, "targets": library },
            { "name": "new", "source": registry, "targets": script },
        ] }));
        let about: Vec<_> = found.iter().filter_map(|fault| fault.split(' ').next()).collect();
        assert_eq!(about, ["forked", "bincode", "new"]);
    }

    #[test]
    fn npm_packages_locked_without_a_hash_or_with_a_server_url_are_flagged() {
        let found = npm_faults(&json!({ "packages": {
            "": { "name": "ours" },
            "node_modules/good": { "integrity": "sha512-AAAA" },
            "node_modules/bound": { "integrity": "sha512-AAAA", "resolved": "https://a.example" },
            "node_modules/loose": { "version": "1.0.0" },
        } }));
        let found: Vec<_> = found.iter().filter_map(|fault| fault.split(' ').next()).collect();
        assert_eq!(found, ["node_modules/bound", "node_modules/loose"]);
    }
}
