//! Checks that the latest release's commands, settings, answers, tables and metrics work today, and
//! that the files of every version open. `tests/released/` has them all.
//!
//! The lists of names were written by these tests, run with the released program in
//! `SPINGLASS_RELEASED`: see `tests/released/README.md`. A later tree may add to each list, and
//! takes a name away only with an upgrade step in the changelog.

mod answers;
mod commands;
mod files;
mod messaging_answers;
mod recording;
pub(crate) mod running;
mod settings;
mod store_answers;
mod stored;
mod stored_agent;
mod stored_state;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use serde_json::Value as Json;

/// The environment variable that names an earlier release's binary, whose interfaces the tests then
/// record as the compatibility baseline.
const RECORDED: &str = "SPINGLASS_RELEASED";

/// The fixture directories, named by commit, of the releases that have a key-value store. The first
/// release's files are in their parent.
const FOLDERS: [&str; 4] = ["13de4b8a", "be049dba", "49de5fac", LATEST];
const LATEST: &str = "dff61fb9";

/// Runs `test` for the release `first` and for each later one, in parallel.
fn for_releases_since(first: &str, test: fn(&str)) {
    let first = FOLDERS.iter().position(|it| *it == first).expect("the release has a folder");
    std::thread::scope(|scope| {
        for release in &FOLDERS[first..] {
            let thread = std::thread::Builder::new().name((*release).to_owned());
            thread.spawn_scoped(scope, move || test(release)).expect("a thread starts");
        }
    });
}

/// Returns the path of the fixture `name` in `tests/released/`.
fn released(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/released").join(name)
}

fn read(name: &str) -> String {
    let path = released(name);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Reads the fixture `name` of every release that has one, and joins the contents with blank lines.
fn read_all(name: &str) -> String {
    let names = [name.to_owned()].into_iter().chain(FOLDERS.map(|it| format!("{it}/{name}")));
    let texts: Vec<String> =
        names.filter(|name| released(name).exists()).map(|name| read(&name)).collect();
    assert!(!texts.is_empty(), "no release has a file {name}");
    texts.join("\n")
}

/// Returns the lines of the fixture `name` of the latest release, without comments and blank lines.
fn lines(name: &str) -> Vec<String> {
    let text = read(&format!("{LATEST}/{name}"));
    let lines = text.lines().map(str::trim_end);
    lines.filter(|line| !line.is_empty() && !line.starts_with('#')).map(str::to_owned).collect()
}

/// Builds a command for the `spinglass` binary under test, isolated from `SPINGLASS_*` variables
/// and from any local agent.
pub(crate) fn spinglass() -> Command {
    let recorded = std::env::var_os(RECORDED);
    let mut command =
        Command::new(recorded.unwrap_or_else(|| env!("CARGO_BIN_EXE_spinglass").into()));
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("SPINGLASS_") {
            command.env_remove(name);
        }
    }
    // No command may find an agent that runs on this machine.
    command.env("SPINGLASS_SOCKET", "/dev/null/no-agent").stdin(Stdio::null());
    command
}

fn said(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr].concat()).into_owned()
}

/// Asserts backward compatibility: `found` must contain every interface entry in the latest
/// release's baseline file `name`. In recording mode, first saves `found` as that baseline.
fn hold(name: &str, about: &str, found: &BTreeSet<String>) {
    if std::env::var_os(RECORDED).is_some() {
        let text: String = found.iter().map(|line| format!("{line}\n")).collect();
        let path = released(&format!("{LATEST}/{name}"));
        fs::write(path, format!("# {about}\n{text}")).expect("the file is written");
    }
    compare(name, found);
}

/// Asserts that the current build's interface entries, `found`, include all those in the latest
/// release's baseline file `name`.
fn compare(name: &str, found: &BTreeSet<String>) {
    // A value that is null in one run has a type in another.
    let nulls = |line: &str| line.rsplit_once(' ').map(|(place, _)| format!("{place} null"));
    let places: BTreeSet<_> = found.iter().filter_map(|line| nulls(line)).collect();
    let is_there = |line: &String| {
        found.contains(line)
            || places.contains(line)
            || nulls(line).is_some_and(|it| found.contains(&it))
    };
    let gone: Vec<String> = lines(name).into_iter().filter(|line| !is_there(line)).collect();
    assert!(gone.is_empty(), "{name} of a release has, and today's program lacks: {gone:#?}");
}

/// Adds to `found` the path and type of every value in `json`, such as `rows[].id text`.
fn shape(place: &str, json: &Json, found: &mut BTreeSet<String>) {
    let kind = match json {
        Json::Object(members) => {
            for (name, value) in members {
                shape(&format!("{place}.{name}"), value, found);
            }
            return;
        }
        Json::Array(items) => {
            for item in items {
                shape(&format!("{place}[]"), item, found);
            }
            "list"
        }
        Json::Null => "null",
        Json::Bool(_) => "truth",
        Json::Number(_) => "number",
        Json::String(_) => "text",
    };
    found.insert(format!("{place} {kind}"));
}

/// A temporary directory for one test, removed on drop.
pub(crate) struct Folder(pub(crate) PathBuf);

impl Folder {
    pub(crate) fn new(name: &str) -> Self {
        let name = format!("spinglass-released-{}-{name}", std::process::id());
        let path = spinglass_testbed::scratch(name);
        fs::create_dir_all(&path).expect("mkdir succeeds");
        Self(path)
    }

    /// Copies the release fixture `name` into this directory with owner-only permissions, and
    /// returns the new path.
    fn copy(&self, name: &str) -> PathBuf {
        use std::os::unix::fs::PermissionsExt as _;
        let to = self.0.join(Path::new(name).file_name().expect("the path has a file name"));
        fs::copy(released(name), &to).unwrap_or_else(|error| panic!("{name}: {error}"));
        fs::set_permissions(&to, fs::Permissions::from_mode(0o600)).expect("chmod succeeds");
        to
    }

    /// Runs a command in the test's temporary directory, and returns its standard output.
    pub(crate) fn run(&self, words: &str) -> String {
        let output = spinglass().args(words.split(' ')).current_dir(&self.0).output();
        let output = output.expect("the program runs");
        assert!(output.status.success(), "{words}: {}", said(&output));
        String::from_utf8_lossy(&output.stdout).into_owned()
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        // Leftovers in the folder for temporary files do no harm.
        let _ = fs::remove_dir_all(&self.0);
    }
}
