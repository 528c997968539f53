//! Deliberate bugs: patches in `xtask/bugs`, applied to a copy of the working tree.
//!
//! The product's source has no switch for them. The copy is `target/bugs/tree`; its programs are in
//! `target/bugs/build`, apart from the normal ones. A file that stays the same keeps its time, so
//! cargo rebuilds only the crates that a bug changes, and those that use them.
//!
//! The first line of a patch says what the bug does. To add a bug, or to renew a patch that no
//! longer applies: change the source, write the output of `git diff` below such a line, and take
//! the change back.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, bail};

use crate::shell::{root, run_quietly};
use crate::upgrade::programs::target;

/// The folder with the patches that inject deliberate bugs.
const PATCHES: &str = "xtask/bugs";

/// A patch that injects a deliberate bug, to show that the tests can detect it.
#[derive(Debug)]
pub(crate) struct Bug {
    /// The file name of the bug's patch, without the extension.
    pub(crate) name: String,
    patch: PathBuf,
    /// The files that the patch changes, relative to the root.
    files: Vec<PathBuf>,
}

impl Bug {
    /// Loads all deliberate bug patches, sorted by name.
    pub(crate) fn all() -> Result<Vec<Self>> {
        let mut names = BTreeSet::new();
        for entry in fs::read_dir(root().join(PATCHES))? {
            let path = entry?.path();
            let name = path.file_stem().context("a patch has no name")?;
            names.insert(name.to_string_lossy().into_owned());
        }
        names.iter().map(|name| Self::of(name)).collect()
    }

    /// Loads the named bug patch from `xtask/bugs`.
    pub(crate) fn of(name: &str) -> Result<Self> {
        let patch = root().join(PATCHES).join(name).with_extension("patch");
        let text = fs::read_to_string(&patch)
            .with_context(|| format!("cannot read {}", patch.display()))?;
        let files = text.lines().filter_map(|line| line.strip_prefix("+++ b/"));
        Ok(Self { name: name.to_owned(), files: files.map(PathBuf::from).collect(), patch })
    }

    /// Whether the patch changes a file in one of these folders.
    pub(crate) fn is_in(&self, folders: &[&str]) -> bool {
        self.files.iter().any(|file| folders.iter().any(|folder| file.starts_with(folder)))
    }

    /// Copies the files that this bug patch changes into `folder`, and applies the patch there.
    fn apply(&self, folder: &Path) -> Result<()> {
        if folder.exists() {
            fs::remove_dir_all(folder)?;
        }
        for file in &self.files {
            write(&folder.join(file), &read(&root().join(file))?)?;
        }
        let mut command = Command::new("git");
        command.arg("apply").arg(&self.patch).current_dir(folder);
        // Inside a repository, git would take the paths in the patch from the repository's root.
        command.env("GIT_CEILING_DIRECTORIES", folder.parent().unwrap_or(folder));
        let applied = run_quietly(&mut command)?;
        if !applied.success {
            let patch = self.patch.display();
            bail!("{patch} does not apply, renew it:\n{}", applied.stderr.join("\n"));
        }
        Ok(())
    }
}

/// A source tree to build: the working tree, or a copy of it with a deliberate bug injected.
#[derive(Debug)]
pub(crate) struct Tree {
    folder: PathBuf,
    /// The cargo target directory for this source tree.
    target: PathBuf,
    /// The file lock on the patched copy of the sources, which all bugs share; `None` for the
    /// working tree.
    lock: Option<File>,
}

impl Tree {
    /// Returns the unpatched working tree, with its usual target directory.
    pub(crate) fn working() -> Result<Self> {
        Ok(Self { folder: root(), target: target()?, lock: None })
    }

    /// Locks and updates the copy of the working tree, with only the named bug patch applied.
    ///
    /// # Errors
    /// The patch does not apply, or the copy is in use with another bug.
    pub(crate) fn with_bug(name: &str) -> Result<Self> {
        let home = root().join("target/bugs");
        fs::create_dir_all(&home)?;
        let lock = File::create(home.join("lock"))?;
        if lock.try_lock().is_err() {
            bail!("{} is in use: another command tests bugs", home.display());
        }
        let (folder, patched) = (home.join("tree"), home.join("patched"));
        Bug::of(name)?.apply(&patched)?;
        refresh(&folder, &patched)?;
        Ok(Self { folder, target: home.join("build"), lock: Some(lock) })
    }

    /// Makes a cargo command run in this source tree.
    pub(crate) fn enter(&self, mut command: Command) -> Command {
        command.current_dir(&self.folder);
        if self.lock.is_some() {
            command.env("CARGO_TARGET_DIR", &self.target);
        }
        command
    }

    /// The path of this tree's `spinglass` binary in the `dist` profile, which packages use.
    pub(crate) fn program(&self) -> PathBuf {
        self.target.join("dist/spinglass")
    }
}

/// Makes `copy` equal to the working tree, with the files in `patched` instead of its own. Writes
/// only files whose content changes.
fn refresh(copy: &Path, patched: &Path) -> Result<()> {
    let files = files()?;
    remove_others(copy, Path::new(""), &files)?;
    for file in &files {
        let changed = patched.join(file);
        let content = read(&if changed.is_file() { changed } else { root().join(file) })?;
        let place = copy.join(file);
        if !fs::read(&place).is_ok_and(|present| present == content) {
            write(&place, &content)?;
        }
    }
    Ok(())
}

/// The files of the working tree that git does not ignore, relative to the root.
fn files() -> Result<BTreeSet<PathBuf>> {
    let mut command = Command::new("git");
    command.args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"]);
    let output = command.current_dir(root()).output().context("cannot run git")?;
    if !output.status.success() {
        bail!("git does not list the files: {}", String::from_utf8_lossy(&output.stderr));
    }
    let names = String::from_utf8(output.stdout).context("a file's name is not UTF-8")?;
    let files = names.split_terminator('\0').map(PathBuf::from);
    // Git also lists files that were deleted since the last commit.
    Ok(files.filter(|file| root().join(file).is_file()).collect())
}

/// Removes all files below `copy/folder` that are not in `files`, and empty folders.
fn remove_others(copy: &Path, folder: &Path, files: &BTreeSet<PathBuf>) -> Result<()> {
    let Ok(entries) = fs::read_dir(copy.join(folder)) else { return Ok(()) };
    for entry in entries {
        let path = folder.join(entry?.file_name());
        let place = copy.join(&path);
        if place.is_dir() {
            remove_others(copy, &path, files)?;
            if fs::read_dir(&place)?.next().is_none() {
                fs::remove_dir(&place)?;
            }
        } else if !files.contains(&path) {
            fs::remove_file(&place)?;
        }
    }
    Ok(())
}

fn read(path: &Path) -> Result<Vec<u8>> {
    fs::read(path).with_context(|| format!("cannot read {}", path.display()))
}

fn write(path: &Path, content: &[u8]) -> Result<()> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    fs::write(path, content).with_context(|| format!("cannot write {}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An empty folder for one test.
    fn folder(test: &str) -> PathBuf {
        let folder = spinglass_testbed::scratch(format!("xtask-{test}"));
        fs::create_dir_all(&folder).unwrap();
        folder
    }

    #[test]
    fn every_bug_patch_applies_and_begins_with_a_description() {
        let folder = folder("patches");
        for bug in Bug::all().unwrap() {
            bug.apply(&folder.join("patched")).unwrap();
            assert!(!bug.files.is_empty(), "{} changes nothing", bug.name);
            for file in &bug.files {
                let patched = read(&folder.join("patched").join(file)).unwrap();
                assert!(patched != read(&root().join(file)).unwrap(), "{}", bug.name);
            }
            let text = fs::read_to_string(&bug.patch).unwrap();
            let about = text.lines().next().unwrap_or_default();
            assert!(about.ends_with('.') && about.contains(' '), "{}: {about}", bug.name);
        }
        fs::remove_dir_all(folder).unwrap();
    }

    #[test]
    fn refreshing_the_patched_tree_rewrites_only_the_files_that_changed() {
        let folder = folder("copy");
        let (copy, patched) = (folder.join("tree"), folder.join("patched"));
        let file = |name: &str| copy.join("crates/spinglass-core/src").join(name);
        let time = |name: &str| fs::metadata(file(name)).unwrap().modified().unwrap();
        let original =
            read(&root().join("crates/spinglass-core/src/security/handshake.rs")).unwrap();

        Bug::of("cookie_unchecked").unwrap().apply(&patched).unwrap();
        refresh(&copy, &patched).unwrap();
        assert!(read(&file("security/handshake.rs")).unwrap() != original);
        let before = time("lib.rs");
        fs::write(file("stray.rs"), "").unwrap();

        Bug::of("counter_reused").unwrap().apply(&patched).unwrap();
        refresh(&copy, &patched).unwrap();
        assert!(read(&file("security/handshake.rs")).unwrap() == original);
        assert_eq!(time("lib.rs"), before);
        assert!(!file("stray.rs").exists());
        fs::remove_dir_all(folder).unwrap();
    }
}
