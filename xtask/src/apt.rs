//! Installs Debian packages for the tests, which start their own servers.
//!
//! Debian starts and enables the service of each package that it installs. Here neither happens.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

use crate::shell::{is_there, run_quietly, run_shown};

/// The path of the script that Debian packages run before starting a service. Exit code 101
/// prevents the start.
const POLICY: &str = "/usr/sbin/policy-rc.d";

/// Prints the package names, and installs them with `apt-get` if running as root. Returns whether
/// they were installed.
pub(crate) fn install(packages: &[&str]) -> Result<bool> {
    let names = packages.join(" ");
    let is_root = fs::metadata("/proc/self").is_ok_and(|process| process.uid() == 0);
    if !is_root || !is_there("apt-get", "--version") {
        println!("xtask: not installing, for lack of root or apt-get: {names}");
        return Ok(false);
    }
    println!("xtask: installing with apt-get, without starting their services: {names}");
    let (_policy, before) = (NoServices::for_this_process(Path::new(POLICY))?, enabled_units());
    run_shown(Command::new("apt-get").args(["update", "-qq"]))?;
    let mut install = Command::new("apt-get");
    install.args(["install", "-y", "-qq", "--no-install-recommends"]).args(packages);
    let is_installed = run_shown(install.env("DEBIAN_FRONTEND", "noninteractive"))?.success;
    // Without systemd before, no unit was enabled, and none would start at boot.
    if let Some((before, after)) = before.zip(enabled_units()) {
        for unit in after.difference(&before) {
            run_shown(Command::new("systemctl").args(["disable", "--", unit]))?;
        }
    }
    Ok(is_installed)
}

/// The services and sockets that start at boot; `None` without systemd.
fn enabled_units() -> Option<BTreeSet<String>> {
    let words = ["list-unit-files", "--state=enabled", "--type=service,socket", "--no-legend"];
    let listed = run_quietly(Command::new("systemctl").args(words)).ok().filter(|it| it.success)?;
    Some(
        listed
            .stdout
            .iter()
            .filter_map(|line| Some(line.split_whitespace().next()?.into()))
            .collect(),
    )
}

/// A guard that keeps Debian packages from starting their services on installation, until it is
/// dropped.
struct NoServices {
    path: PathBuf,
    /// The path to which the machine's original `policy-rc.d` was moved, to be restored on drop.
    former: Option<PathBuf>,
}

impl NoServices {
    fn for_this_process(path: &Path) -> Result<Self> {
        let aside = path.with_extension("d.before-spinglass-tests");
        let is_leftover = fs::read_to_string(path).is_ok_and(|text| text.contains(MARK));
        if !is_leftover && path.symlink_metadata().is_ok() {
            fs::rename(path, &aside)?;
        }
        let former = Some(aside).filter(|aside| aside.symlink_metadata().is_ok());
        let policy = Self { path: path.into(), former };
        let aside = policy.former.as_deref().unwrap_or_else(|| Path::new("true")).display();
        // If this process is killed, the file that it leaves changes nothing.
        let (id, mark) = (std::process::id(), MARK);
        let script =
            format!("#!/bin/sh\n{mark}\n[ -d /proc/{id} ] && exit 101\nexec {aside} \"$@\"\n");
        fs::write(path, script).with_context(|| format!("cannot write {}", path.display()))?;
        fs::set_permissions(path, fs::Permissions::from_mode(0o755))?;
        Ok(policy)
    }
}

const MARK: &str = "# Written by `cargo xtask test` of Spinglass, which removes it again.";

impl Drop for NoServices {
    fn drop(&mut self) {
        let restored = match &self.former {
            Some(former) => fs::rename(former, &self.path),
            None => fs::remove_file(&self.path),
        };
        if let Err(error) = restored {
            eprintln!("xtask: cannot restore {}: {error}", self.path.display());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_apt_policy_blocks_service_starts_until_dropped_then_restores_the_original() {
        let folder = spinglass_testbed::scratch("policy");
        fs::create_dir_all(&folder).unwrap();
        let path = folder.join("policy-rc.d");
        for former in [None, Some("#!/bin/sh\nexit 0\n")] {
            former.inspect(|text| fs::write(&path, text).unwrap());
            // The first one is left behind, as by a killed process.
            std::mem::forget(NoServices::for_this_process(&path).unwrap());
            let policy = NoServices::for_this_process(&path).unwrap();
            let code = Command::new("sh").arg(&path).status().unwrap().code();
            assert_eq!(code == Some(101), Path::new("/proc/self").exists());
            drop(policy);
            assert_eq!(fs::read_to_string(&path).ok().as_deref(), former);
            assert_eq!(fs::read_dir(&folder).unwrap().count(), usize::from(former.is_some()));
        }
        fs::remove_dir_all(folder).unwrap();
    }
}
