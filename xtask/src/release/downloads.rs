//! The downloads: an archive with static programs and their documents, a Debian package, and
//! checksums of both.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use super::{Release, done, notices};
use crate::deb;
use crate::shell::{cargo, is_there, root};

/// The target triple for static builds: a musl program needs no system library at run time, not
/// even to resolve names.
const MUSL: &str = "x86_64-unknown-linux-musl";
const CHECKSUMS: &str = "SHA256SUMS";
/// The names of the binaries in the download archive: the main program and the experiment runner.
const PROGRAMS: [&str; 2] = ["spinglass", "spinglass-lab"];

/// The output folder for the release archive, the Debian package and their checksums.
pub(super) fn folder() -> PathBuf {
    root().join("target/download")
}

/// Returns the release archive's name without its extension, which is also the name of its
/// top-level folder.
pub(super) fn archive_name() -> String {
    format!("spinglass-{}-{}-linux", env!("CARGO_PKG_VERSION"), std::env::consts::ARCH)
}

/// Returns the staging folder that is packed into the release archive.
fn unpacked() -> PathBuf {
    folder().join(archive_name())
}

/// Builds programs that run on any Linux: with musl if this machine has it, or else with the
/// system's C library linked in.
pub(super) fn programs(release: &Release) -> Result<String> {
    // An earlier version may have left files of other names.
    fs::remove_dir_all(folder()).ok();
    fs::create_dir_all(unpacked())?;
    let has_musl = has_musl()?;
    let sizes = PROGRAMS.iter().map(|name| program(release, name, has_musl));
    let library = if has_musl { "musl" } else { "the system's C library linked in" };
    Ok(format!("{}, with {library}", sizes.collect::<Result<Vec<_>>>()?.join(", ")))
}

/// Builds one statically linked binary and copies it into the archive's folder. Returns its name
/// and size.
fn program(release: &Release, name: &str, has_musl: bool) -> Result<String> {
    let mut arguments = vec!["rustc", "--locked", "-p", "spinglass-cli", "--bin", name];
    if has_musl {
        arguments.extend(["--target", MUSL]);
    }
    arguments.extend(["--profile", release.profile()]);
    // These options apply to the last step only, so cargo can reuse the libraries of other builds.
    arguments.extend(["--", "-C", "target-feature=+crt-static", "-C", "strip=symbols"]);
    done(&mut cargo(&arguments))?;
    let target = root().join("target").join(if has_musl { MUSL } else { "" });
    let built = target.join(release.profile_folder()).join(name);
    let program = unpacked().join(name);
    let bytes = fs::copy(&built, &program).with_context(|| format!("{}", built.display()))?;
    let needed = done(Command::new("readelf").args(["--dynamic", "--wide"]).arg(&program))?;
    let library = needed.iter().find(|line| line.contains("(NEEDED)"));
    ensure!(library.is_none(), "{name} needs a library: {library:?}");
    Ok(format!("{name} of {:.1} MB", bytes as f64 / 1e6))
}

fn has_musl() -> Result<bool> {
    let ask = ["--print", "target-libdir", "--target", MUSL];
    let library = done(Command::new("rustc").args(ask))?.concat();
    Ok(Path::new(&library).exists() && is_there("musl-gcc", "--version"))
}

/// Adds documentation, licences and configuration files to the built programs, and packs them into
/// the release archive.
pub(super) fn archive(_: &Release) -> Result<String> {
    let (root, folder) = (root(), unpacked());
    deb::write_documents(&folder.join("spinglass"), &folder)?;
    let files = ["LICENSE-APACHE", "LICENSE-MIT", "README.md", "deploy/spinglass.service"];
    let deployed = ["deploy/agent.toml", "deploy/guard.toml", "deploy/spinglass-guard.service"];
    for file in files.into_iter().chain(deployed).map(Path::new) {
        let name = file.file_name().unwrap_or_default();
        fs::copy(root.join(file), folder.join(name))
            .with_context(|| format!("{} can't be copied", file.display()))?;
    }
    fs::write(folder.join("THIRD-PARTY-LICENSES"), notices::text("spinglass-cli")?)?;
    let file = format!("{}.tar.gz", archive_name());
    let mut pack = Command::new("tar");
    pack.args(["-czf", &file, "--owner=0", "--group=0", "--sort=name", &archive_name()]);
    done(pack.current_dir(self::folder()))?;
    fs::remove_dir_all(&folder)?;
    Ok(file)
}

/// Makes the package for Debian.
pub(super) fn deb(release: &Release) -> Result<String> {
    let made = deb::deb(release.profile())?;
    let name = made.file_name().context("a package has a name")?;
    fs::copy(&made, folder().join(name))?;
    Ok(name.display().to_string())
}

/// Writes the checksums of the release artifacts, and verifies them as a user would.
pub(super) fn checksums(_: &Release) -> Result<String> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder())? {
        files.push(entry?.file_name());
    }
    files.sort();
    let sums = done(Command::new("sha256sum").args(&files).current_dir(folder()))?;
    fs::write(folder().join(CHECKSUMS), sums.join("\n") + "\n")?;
    let checked = done(Command::new("sha256sum").args(["-c", CHECKSUMS]).current_dir(folder()))?;
    Ok(checked.join(", "))
}
