//! Packages for Rust programs: tests whether the registry would accept them, and whether programs
//! can use them.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::{Release, done, done_soon, tried};
use crate::shell::{cargo, root};

/// Files that each package must contain beside its sources.
const FILES: [&str; 3] = ["LICENSE-APACHE", "LICENSE-MIT", "README.md"];
/// The registry's size limit for a package.
const PACKAGE_BYTES_MAX: u64 = 10 << 20;
/// The path of the README whose example program is built against the packaged crates.
const README: &str = "crates/spinglass/README.md";
/// The output expected from the README's example program.
const PRINTED: &str = "hello, everybody";
/// A dependency on a different version of a common library than `Cargo.lock` has, used to check
/// that the published crates do not pin an exact version.
const OTHER_VERSION: &str = "blake3 = \"=1.5.5\"";

/// The workspace's packages that are published.
fn published() -> Result<Vec<Value>> {
    let output = done(&mut cargo(&["metadata", "--format-version", "1", "--no-deps", "--locked"]))?;
    let metadata: Value = serde_json::from_str(&output.concat())?;
    let packages = metadata["packages"].as_array().cloned().unwrap_or_default();
    // cargo turns `publish = false` into an empty list of registries.
    let is_public = |package: &Value| package["publish"].as_array().is_none_or(|to| !to.is_empty());
    Ok(packages.into_iter().filter(is_public).collect())
}

/// Returns the cargo profile for smoke-test builds: without debug information, and with the
/// project's own crates unoptimised.
///
/// # Errors
/// A call of cargo fails.
pub(super) fn profile() -> Result<String> {
    let own = published()?
        .into_iter()
        .map(|package| format!("[profile.dev.package.{}]\nopt-level = 0\n", package["name"]));
    Ok(format!("[profile.dev]\ndebug = false\n{}", own.collect::<String>()))
}

/// Checks that each package has the metadata that the registry requires or shows.
pub(super) fn metadata(_: &Release) -> Result<String> {
    let packages = published()?;
    let faults: Vec<String> = packages.iter().flat_map(faults).collect();
    ensure!(faults.is_empty(), "{}", faults.join("; "));
    Ok(format!("{} packages", packages.len()))
}

fn faults(package: &Value) -> Vec<String> {
    let name = package["name"].as_str().unwrap_or_default();
    let wanted = ["description", "license", "readme"];
    let missing =
        wanted.into_iter().filter(|field| package[field].as_str().is_none_or(str::is_empty));
    let mut faults: Vec<String> = missing.map(|field| format!("{name} has no {field}")).collect();
    for list in ["keywords", "categories"] {
        let count = package[list].as_array().map_or(0, Vec::len);
        if !(1..=5).contains(&count) {
            faults.push(format!("{name} has {count} {list}, not 1 to 5"));
        }
    }
    for needed in package["dependencies"].as_array().into_iter().flatten() {
        let (used, version) = (&needed["name"], needed["req"].as_str().unwrap_or_default());
        // Our own crates need each other's exact version, for their `internal` modules.
        let is_foreign = needed["kind"] != "dev" && needed["path"].is_null();
        if is_foreign && (version.starts_with('=') || version == "*") {
            faults.push(format!(
                "{name} asks for {used} in version {version}, which others can't share"
            ));
        }
    }
    faults
}

/// Packages all published crates, and checks their contents and sizes.
pub(super) fn contents(_: &Release) -> Result<String> {
    let packages = published()?;
    let mut arguments = vec!["package", "--no-verify", "--allow-dirty", "--locked"];
    let names: Vec<&str> = packages.iter().filter_map(|package| package["name"].as_str()).collect();
    arguments.extend(names.iter().flat_map(|name| ["--package", name]));
    done(&mut cargo(&arguments))?;
    let mut bytes = 0;
    for package in &packages {
        let (file, folder) = packed(package);
        let size = fs::metadata(&file).with_context(|| format!("{}", file.display()))?.len();
        ensure!(size < PACKAGE_BYTES_MAX, "{folder} is too large for the registry: {size} bytes");
        let listed = done(Command::new("tar").arg("-tzf").arg(&file))?;
        for wanted in FILES {
            let is_there = listed.contains(&format!("{folder}/{wanted}"));
            ensure!(is_there, "{folder} lacks {wanted}");
        }
        bytes += size;
    }
    Ok(format!("{} packages of {} KB in all", packages.len(), bytes / 1000))
}

/// Returns the path of a packaged crate's archive, and the name of its top-level folder.
fn packed(package: &Value) -> (PathBuf, String) {
    let text = |field: &str| package[field].as_str().unwrap_or_default().to_owned();
    let folder = format!("{}-{}", text("name"), text("version"));
    (root().join("target/package").join(format!("{folder}.crate")), folder)
}

/// Removes the copies of these crates that earlier dry runs left in cargo's source cache. Cargo
/// would reuse them, since it assumes that a published version never changes.
fn forget_unpacked(packages: &[Value]) -> Result<()> {
    let home = std::env::var_os("CARGO_HOME").map(PathBuf::from);
    let home = home.or_else(|| Some(PathBuf::from(std::env::var_os("HOME")?).join(".cargo")));
    let sources = home.context("neither CARGO_HOME nor HOME is set")?.join("registry/src");
    let Ok(registries) = fs::read_dir(&sources) else { return Ok(()) };
    for registry in registries {
        let registry = registry?;
        // The registry of a dry run is a folder, which has no host before the dash.
        if !registry.file_name().to_string_lossy().starts_with('-') {
            continue;
        }
        for package in packages {
            let unpacked = registry.path().join(packed(package).1);
            if unpacked.exists() {
                fs::remove_dir_all(&unpacked)
                    .with_context(|| format!("cannot remove {}", unpacked.display()))?;
            }
        }
    }
    Ok(())
}

/// Runs `cargo publish --dry-run` for all published crates, building each against the packaged
/// versions of the others.
pub(super) fn dry_run(release: &Release) -> Result<String> {
    let packages = published()?;
    forget_unpacked(&packages)?;
    let mut arguments = vec!["publish", "--dry-run", "--allow-dirty", "--locked"];
    let names: Vec<&str> = packages.iter().filter_map(|package| package["name"].as_str()).collect();
    arguments.extend(names.iter().flat_map(|name| ["--package", name]));
    done(&mut release.cargo(&arguments, &root())?)?;
    Ok(format!("{} packages were built of each other", packages.len()))
}

/// Builds and runs the README's example against the packaged crates, with one of their dependencies
/// pinned to a different version.
pub(super) fn program(release: &Release) -> Result<String> {
    let (folder, unpacked) = (release.folder("program")?, release.folder("unpacked")?);
    let mut patches = String::from("\n[patch.crates-io]\n");
    for package in published()? {
        let (file, name) = packed(&package);
        done(Command::new("tar").arg("-xzf").arg(file).arg("-C").arg(&unpacked))?;
        let (crate_name, path) = (&package["name"], unpacked.join(name));
        patches += &format!("{crate_name} = {{ path = {:?} }}\n", path.display().to_string());
    }
    let page = fs::read_to_string(root().join(README))?;
    let needed = first_block(&page, "toml").with_context(|| format!("{README} adds nothing"))?;
    let manifest = format!(
        "[package]\nname = \"program\"\nedition = \"2024\"\n\n{needed}{OTHER_VERSION}\n{patches}"
    );
    fs::write(folder.join("Cargo.toml"), manifest)?;
    write_program(&folder)?;
    // With the same versions cargo can reuse earlier builds.
    fs::copy(root().join("Cargo.lock"), folder.join("Cargo.lock"))?;
    run_program(release, &folder)?;
    Ok(format!("it prints {PRINTED:?}, beside {OTHER_VERSION}"))
}

/// Builds and runs the README's program with the library from the repository's last commit.
pub(super) fn add_by_git(release: &Release) -> Result<String> {
    let folder = release.folder("by-git")?;
    let (url, revision) = repository()?;
    new_program(release, &folder)?;
    fs::copy(root().join("Cargo.lock"), folder.join("Cargo.lock"))?;
    let add = ["add", "--git", &url, "--rev", &revision, "spinglass"];
    done(&mut release.cargo(&add, &folder)?)?;
    run_program(release, &folder)?;
    Ok(format!("it prints {PRINTED:?}"))
}

/// Installs `spinglass` and `spinglass-lab` from the last commit with `cargo install --git`, and
/// checks that they run.
pub(super) fn install_by_git(release: &Release) -> Result<String> {
    let folder = release.folder("installed")?;
    let (url, revision) = repository()?;
    let place = folder.display().to_string();
    let install =
        ["install", "--git", &url, "--rev", &revision, "--locked", "--debug", "--root", &place];
    done(release.cargo(&install, &folder)?.arg("spinglass-cli"))?;
    let program = folder.join("bin/spinglass");
    tried::starts_laboratory(&program)?;
    let version = done_soon(Command::new(program).arg("--version"))?;
    Ok(version.concat())
}

/// This repository's URL, and its last commit.
pub(super) fn repository() -> Result<(String, String)> {
    let ask = |words: &[&str]| done(Command::new("git").args(words).current_dir(root()));
    let folder = ask(&["rev-parse", "--path-format=absolute", "--git-common-dir"])?.concat();
    Ok((format!("file://{folder}"), ask(&["rev-parse", "HEAD"])?.concat()))
}

/// Creates a cargo project with the README's example and all its dependencies except `spinglass`.
fn new_program(release: &Release, folder: &Path) -> Result<()> {
    done(&mut release.cargo(&["init", "--vcs", "none", "--name", "program"], folder)?)?;
    let tokio = ["add", "tokio", "--features", "macros,rt-multi-thread"];
    done(&mut release.cargo(&tokio, folder)?)?;
    write_program(folder)
}

fn write_program(folder: &Path) -> Result<()> {
    let page = fs::read_to_string(root().join(README))?;
    let text = first_block(&page, "rust").with_context(|| format!("{README} has no program"))?;
    fs::create_dir_all(folder.join("src"))?;
    Ok(fs::write(folder.join("src/main.rs"), text)?)
}

fn run_program(release: &Release, folder: &Path) -> Result<()> {
    done(&mut release.cargo(&["build"], folder)?)?;
    let printed = done_soon(&mut release.cargo(&["run", "--quiet"], folder)?)?;
    ensure!(printed == [PRINTED], "it prints {printed:?}, not {PRINTED:?}");
    Ok(())
}

/// Returns the first code block in the given language from a Markdown page.
fn first_block<'a>(page: &'a str, language: &str) -> Option<&'a str> {
    let (_, rest) = page.split_once(&format!("```{language}\n"))?;
    Some(rest.split_once("```")?.0)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_metadata_check_reports_missing_fields_and_pinned_dependencies() {
        let mut package = json!({
            "name": "ours", "description": "d", "license": "MIT", "readme": "README.md",
            "keywords": ["a"], "categories": ["b"],
            "dependencies": [
                { "name": "fine", "req": "^1.2", "kind": null },
                { "name": "tool", "req": "=0.3.1", "kind": "dev" },
            ],
        });
        assert_eq!(faults(&package), Vec::<String>::new());
        package["readme"] = Value::Null;
        package["keywords"] = json!([]);
        package["dependencies"][0]["req"] = "=1.2.3".into();
        let found = faults(&package);
        assert_eq!(found.len(), 3, "{found:?}");
        assert!(found[2].contains("fine"), "{found:?}");
    }

    #[test]
    fn the_first_code_block_of_a_language_is_extracted_from_markdown() {
        let page = "```toml\n[a]\n```\n\n```rust\nfn main() {}\n```\n\n```rust\nno\n```\n";
        assert_eq!(first_block(page, "rust"), Some("fn main() {}\n"));
        assert_eq!(first_block("```sh\nls\n```", "rust"), None);
    }
}
