//! Checks that the compiler does not make: dependencies between crates, and the form of the
//! sources.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::shell::{cargo, root};
use crate::{bars, cycles, pages, supply};

/// The name of a source tidiness check, and the violations that it found.
pub(crate) type Checked = (&'static str, Vec<String>);

/// For each workspace crate, the workspace crates that it may depend on. Tests may use more: see
/// [`TEST_EDGES`].
const EDGES: &[(&str, &[&str])] = &[
    ("spinglass-summary", &[]),
    ("spinglass-order", &[]),
    ("spinglass-core", &["spinglass-summary"]),
    ("spinglass-crypto", &["spinglass-core"]),
    ("spinglass-sim", &["spinglass-core", "spinglass-crypto"]),
    ("spinglass-lab", &["spinglass-core", "spinglass-sim"]),
    ("spinglass-relay", &["spinglass-core", "spinglass-crypto"]),
    ("spinglass-node", &["spinglass-core", "spinglass-crypto", "spinglass-relay"]),
    (
        "spinglass-store",
        &["spinglass-core", "spinglass-crypto", "spinglass-node", "spinglass-order"],
    ),
    (
        "spinglass-journal",
        &["spinglass-core", "spinglass-crypto", "spinglass-node", "spinglass-store"],
    ),
    (
        "spinglass",
        &[
            "spinglass-core",
            "spinglass-crypto",
            "spinglass-journal",
            "spinglass-node",
            "spinglass-relay",
            "spinglass-store",
        ],
    ),
    ("spinglass-mqtt", &["spinglass"]),
    ("spinglass-agent", &["spinglass", "spinglass-mqtt"]),
    ("spinglass-python", &["spinglass"]),
    ("spinglass-doors", &["spinglass", "spinglass-agent", "spinglass-mqtt"]),
    (
        "spinglass-cli",
        &[
            "spinglass-core",
            "spinglass-crypto",
            "spinglass-cli-common",
            "spinglass-demo",
            "spinglass-lab-cli",
            "spinglass-guard",
            "spinglass-relay",
            "spinglass",
            "spinglass-agent",
            "spinglass-doors",
            "spinglass-mqtt",
        ],
    ),
    (
        "spinglass-cli-common",
        &["spinglass", "spinglass-agent", "spinglass-core", "spinglass-crypto"],
    ),
    (
        "spinglass-lab-cli",
        &[
            "spinglass-cli-common",
            "spinglass",
            "spinglass-agent",
            "spinglass-core",
            "spinglass-crypto",
            "spinglass-lab",
            "spinglass-sim",
        ],
    ),
    ("spinglass-demo", &["spinglass", "spinglass-cli-common", "spinglass-crypto"]),
    ("spinglass-guard", &["spinglass", "spinglass-agent"]),
    ("spinglass-bench", &["spinglass"]),
    ("spinglass-simtest", &[]),
    ("spinglass-features", &[]),
    ("xtask", &[TESTBED]),
    (TESTBED, &[]),
];

/// The crate of fixtures, which the tests of every crate may use.
const TESTBED: &str = "spinglass-testbed";

/// The dependencies between workspace crates that only tests may have. Replaying a recording needs
/// both the library and the simulator.
const TEST_EDGES: &[(&str, &str)] = &[
    ("spinglass", "spinglass-sim"),
    ("spinglass-sim", "spinglass"),
    ("spinglass-core", "spinglass-crypto"),
    ("spinglass-agent", "spinglass-core"),
    ("spinglass-mqtt", "spinglass-core"),
    ("spinglass-node", "spinglass-sim"),
    ("spinglass-simtest", "spinglass-mqtt"),
    ("spinglass-doors", "spinglass-core"),
    ("spinglass-core", "spinglass-sim"),
    ("spinglass-guard", "spinglass-core"),
    ("spinglass-cli", "spinglass-sim"),
    ("spinglass-simtest", "spinglass"),
    ("spinglass-simtest", "spinglass-agent"),
    ("spinglass-simtest", "spinglass-core"),
    ("spinglass-simtest", "spinglass-crypto"),
    ("spinglass-features", "spinglass"),
    ("spinglass-features", "spinglass-cli"),
];

/// The most packages that `cargo demo` may compile. Unlike its build time, their number does not
/// depend on the machine's load.
const DEMO_PACKAGES_MAX: usize = 187;

/// Maximum width of a line of source code, in columns.
const COLUMNS_MAX: usize = 100;

/// Words that mark unfinished code, or a lint that is silenced without a reason. They are built
/// from pieces, so that this file passes the check, too.
const FORBIDDEN: [&str; 5] = [
    concat!("TO", "DO"),
    concat!("FIX", "ME"),
    concat!("XX", "X"),
    concat!("#[al", "low("),
    "dbg!(",
];

/// Pronouns that hide the subject of a comment when it begins with them.
const RIDDLES: [&str; 8] =
    ["What", "Who", "Whom", "Whose", "Whoever", "Whatever", "Somebody", "Nobody"];

/// Words dropped from the project's vocabulary: each word, the term to use, and how often it may
/// occur in the crates' sources, where the names of earlier releases keep it.
const RETIRED: [(&str, &str, usize); 8] = [
    ("hear", "receive", 30),
    ("heard", "received or last seen", 80),
    ("lasts", "TTL", 110),
    ("life", "incarnation", 90),
    ("rating", "share", 450),
    ("seat", "member index", 70),
    ("tell", "send or report", 30),
    ("told", "sent or reported", 40),
];

/// Vague words that source file names must not contain.
const FORBIDDEN_IN_FILE_NAMES: [&str; 3] = ["util", "helper", "manager"];

/// The simulator and experiment crates, which within `spinglass-cli` only the binary in
/// [`LABORATORY`] may use.
const FORBIDDEN_IN_AGENT: [&str; 2] = ["spinglass_sim", "spinglass_lab"];
const LABORATORY: &str = "crates/spinglass-cli/src/bin/spinglass-lab.rs";

/// Code fragments that indicate clocks, randomness, threads or networking, which the deterministic
/// core must not use.
const FORBIDDEN_IN_CORE: [&str; 5] = ["::now()", "random()", "thread::", "std::time", "std::net"];

/// The task and time APIs that simulated code must not use directly, since they bypass
/// `spinglass::env` and so the deterministic simulation.
const FORBIDDEN_IN_SIMULATED: [&str; 6] = [
    "tokio::spawn",
    "tokio::time",
    "JoinSet",
    "spawn_blocking",
    "SystemTime::now",
    "std::time::Instant",
];
/// The sources that run under a seed.
const SIMULATED: [&str; 6] = [
    "crates/spinglass-journal/src",
    "crates/spinglass/src",
    "crates/spinglass-node/src",
    "crates/spinglass-store/src",
    "crates/spinglass-mqtt/src",
    "crates/spinglass-agent/src",
];
/// The parts of the library and the agent that the simulation does not run.
const NOT_SIMULATED: [&str; 9] = [
    "src/env/",
    "src/adhoc/",
    "src/start/agent.rs",
    "src/child.rs",
    "src/services/http_check.rs",
    "src/services/probe.rs",
    "src/services/program.rs",
    "simulation",
    "tests.rs",
];

/// Runs all tidiness checks on the sources, dependencies and documents, and returns each check's
/// name and violations.
pub(crate) fn all() -> Result<Vec<Checked>> {
    let files = source_files()?;
    Ok(vec![
        ("crates use only what they may", edges()?),
        ("the demo has few dependencies", demo_size(&demo_tree()?)),
        ("every module says what it is", each(&files, opens_with_docs)),
        ("no line is too wide", each(&files, wide_lines)),
        ("no unfinished business", each(&files, forbidden_words)),
        ("names say something", each(&files, empty_names)),
        ("comments name their subject", each(&files, riddles)),
        ("retired words stay rare", retired_words(&files)),
        ("the core knows no outside world", each(&files, core_is_pure)),
        ("a seed decides a run", each(&files, uses_only_env)),
        ("no folders import each other", cycles::faults(&files)),
        ("the agent knows no laboratory", each(&files, agent_is_without_laboratory)),
        ("every setting is explained", settings_in_operating()?),
        ("every test is run", forgotten_tests(&files)),
        ("no test is retried", retries()?),
        ("dependencies are known", supply::faults()?),
        ("documents hang together", pages::faults()?),
        ("tables show the recorded results", bars::stale_tables()?),
    ])
}

/// One source file: its path from the root, and its text.
#[derive(Debug)]
pub(crate) struct Source {
    pub(crate) path: PathBuf,
    pub(crate) text: String,
}

impl Source {
    fn fault(&self, line: usize, what: &str) -> String {
        format!("{}:{}: {what}", self.path.display(), line + 1)
    }

    /// Returns a source file's lines, excluding the test module at its end.
    fn production_lines(&self) -> impl Iterator<Item = (usize, &str)> {
        self.text.lines().take_while(|line| *line != "#[cfg(test)]").enumerate()
    }

    fn is_in(&self, folder: &str) -> bool {
        self.path.starts_with(folder)
    }
}

pub(crate) fn source_files() -> Result<Vec<Source>> {
    let root = root();
    let mut files = Vec::new();
    let mut folders = vec![root.join("crates"), root.join("xtask"), root.join("fuzz")];
    while let Some(folder) = folders.pop() {
        let Ok(entries) = fs::read_dir(&folder) else { continue };
        for entry in entries {
            let path = entry?.path();
            if path.is_dir() && !path.ends_with("target") {
                folders.push(path);
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                let text = fs::read_to_string(&path)
                    .with_context(|| format!("cannot read {}", path.display()))?;
                let path = path.strip_prefix(&root).unwrap_or(&path).to_path_buf();
                files.push(Source { path, text });
            }
        }
    }
    files.sort_by(|a, b| a.path.cmp(&b.path));
    Ok(files)
}

fn each(files: &[Source], check: fn(&Source) -> Vec<String>) -> Vec<String> {
    files.iter().flat_map(check).collect()
}

fn opens_with_docs(source: &Source) -> Vec<String> {
    let first = source.text.lines().find(|line| !line.starts_with("#![")).unwrap_or("");
    if first.starts_with("//!") {
        return Vec::new();
    }
    vec![source.fault(0, "does not open with //!")]
}

fn wide_lines(source: &Source) -> Vec<String> {
    // Rows of tables in comments can't be wrapped.
    let is_row = |line: &str| line.trim_start().starts_with("//! |");
    let is_wide = |line: &str| line.chars().count() > COLUMNS_MAX && !is_row(line);
    let wide = source.text.lines().enumerate().filter(|(_, line)| is_wide(line));
    wide.map(|(line, _)| source.fault(line, "is wider than 100 columns")).collect()
}

fn forbidden_words(source: &Source) -> Vec<String> {
    let has = |line: &str| FORBIDDEN.into_iter().find(|word| line.contains(word));
    let found = source.text.lines().enumerate().filter_map(|(line, text)| Some((line, has(text)?)));
    let found = found.filter(|_| !source.path.ends_with("tidy.rs"));
    found.map(|(line, word)| source.fault(line, &format!("says {word}"))).collect()
}

fn empty_names(source: &Source) -> Vec<String> {
    let name = source.path.file_stem().unwrap_or_default().to_string_lossy();
    let empty = FORBIDDEN_IN_FILE_NAMES.into_iter().filter(|word| name.contains(word));
    empty.map(|word| source.fault(0, &format!("a file's name must not contain {word:?}"))).collect()
}

fn riddles(source: &Source) -> Vec<String> {
    let is_riddle = |line: &str| {
        let comment = line.trim_start().strip_prefix("//")?;
        let first = comment.trim_start_matches(['/', '!']).split_whitespace().next()?;
        RIDDLES.contains(&first).then_some(())
    };
    let lines = source.text.lines().enumerate().filter(|(_, line)| is_riddle(line).is_some());
    lines.map(|(at, _)| source.fault(at, "name the thing that acts, then the verb")).collect()
}

fn retired_words(files: &[Source]) -> Vec<String> {
    let product = files.iter().filter(|it| it.path.iter().nth(2).is_some_and(|it| it == "src"));
    let texts: Vec<&str> = product.map(|source| source.text.as_str()).collect();
    let faults = RETIRED.into_iter().filter_map(|(word, term, allowed)| {
        let count: usize = texts.iter().map(|text| count_word(text, word)).sum();
        (count > allowed)
            .then(|| format!("{word:?} occurs {count} times in crates/*/src: use {term}"))
    });
    faults.collect()
}

/// Counts a word in any case, also as a part of an identifier, but not inside a longer word.
fn count_word(text: &str, word: &str) -> usize {
    let is_boundary = |at: usize| match text.as_bytes().get(at.wrapping_sub(1)..=at) {
        Some([left, right]) if left.is_ascii_alphabetic() && right.is_ascii_alphabetic() => {
            left.is_ascii_lowercase() && right.is_ascii_uppercase()
        }
        _ => true,
    };
    let is_whole = |(at, _): &(usize, &str)| is_boundary(*at) && is_boundary(at + word.len());
    text.to_ascii_lowercase().match_indices(word).filter(is_whole).count()
}

/// The names of a crate's integration test binaries. Tests that count allocations have a binary of
/// their own.
const TEST_PROGRAMS: [&str; 3] = ["all", "allocations", "fleet"];

/// Finds test files that no test program of their crate contains: cargo would ignore them.
fn forgotten_tests(files: &[Source]) -> Vec<String> {
    let named = |file: &Source| {
        let mut parts = file.path.components().map(|part| part.as_os_str().to_string_lossy());
        let (Some("crates"), Some(crate_), Some("tests"), Some(name)) =
            (parts.next().as_deref(), parts.next(), parts.next().as_deref(), parts.next())
        else {
            return None;
        };
        let is_module = parts.next().is_none_or(|file| file == "main.rs");
        let module = name.trim_end_matches(".rs").to_owned();
        let is_program = TEST_PROGRAMS.contains(&module.as_str());
        (is_module && !is_program).then(|| (crate_.into_owned(), module))
    };
    let is_run = |crate_: &str, module: &str| {
        TEST_PROGRAMS.iter().any(|program| {
            let program = PathBuf::from(format!("crates/{crate_}/tests/{program}.rs"));
            let program = files.iter().find(|file| file.path == program);
            program.is_some_and(|file| file.text.contains(&format!("\nmod {module};")))
        })
    };
    let modules = files.iter().filter_map(|file| Some((file, named(file)?)));
    let forgotten = modules.filter(|(_, (crate_, module))| !is_run(crate_, module));
    forgotten
        .map(|(file, _)| file.fault(0, "is not in a test program, as tests/all.rs is"))
        .collect()
}

/// Finds settings by which nextest would run a failed test again.
fn retries() -> Result<Vec<String>> {
    let mut faults = Vec::new();
    for path in [".config/nextest.toml", ".ci/run"] {
        let source = Source { path: path.into(), text: fs::read_to_string(root().join(path))? };
        let is_retry =
            |text: &str| !text.starts_with('#') && text.to_lowercase().contains("retries");
        let found = source.text.lines().enumerate().filter(|(_, text)| is_retry(text));
        faults.extend(found.map(|(line, _)| source.fault(line, "a retry hides a failure")));
    }
    Ok(faults)
}

fn core_is_pure(source: &Source) -> Vec<String> {
    if !source.is_in("crates/spinglass-core/src") {
        return Vec::new();
    }
    let code = source.production_lines().filter(|(_, text)| !text.trim_start().starts_with("//"));
    let impure = code.filter_map(|(line, text)| {
        let word = FORBIDDEN_IN_CORE.into_iter().find(|word| text.contains(word))?;
        Some(source.fault(line, &format!("uses {word} in the core")))
    });
    impure.collect()
}

fn uses_only_env(source: &Source) -> Vec<String> {
    let is_simulated = SIMULATED.iter().any(|folder| source.is_in(folder));
    if !is_simulated
        || NOT_SIMULATED.iter().any(|part| source.path.to_string_lossy().contains(part))
    {
        return Vec::new();
    }
    let is_code = |(_, text): &(usize, &str)| !text.trim_start().starts_with("//");
    let code: Vec<_> = source.production_lines().filter(is_code).collect();
    let faults = code.iter().zip(code.iter().skip(1)).filter_map(|((line, text), (_, next))| {
        if text.contains("select! {") && !next.contains("biased;") {
            return Some(
                source.fault(*line, "a select that is not biased chooses without the seed"),
            );
        }
        let is_std_instant = text.starts_with("use std::time::") && text.contains("Instant");
        let word = FORBIDDEN_IN_SIMULATED.into_iter().find(|word| text.contains(word));
        let word = word.or_else(|| is_std_instant.then_some("Instant"))?;
        Some(source.fault(*line, &format!("uses {word}: go through spinglass::env")))
    });
    faults.collect()
}

fn agent_is_without_laboratory(source: &Source) -> Vec<String> {
    if !source.is_in("crates/spinglass-cli/src") || source.is_in(LABORATORY) {
        return Vec::new();
    }
    let named = |text: &str| FORBIDDEN_IN_AGENT.into_iter().find(|word| text.contains(word));
    let found = source.text.lines().enumerate().filter_map(|(line, text)| {
        Some(source.fault(line, &format!("uses {} in the agent's program", named(text)?)))
    });
    found.collect()
}

/// Checks that docs/reference/tuning.md explains every public setting of the core.
fn settings_in_operating() -> Result<Vec<String>> {
    let config = fs::read_to_string(root().join("crates/spinglass-core/src/config.rs"))?;
    let manual = fs::read_to_string(root().join("docs/reference/tuning.md")).unwrap_or_default();
    let sections = [
        ("pub struct LinkConfig {", "link"),
        ("pub struct MembersConfig {", "members"),
        ("pub struct MulticastConfig {", "multicast"),
        ("pub struct TableConfig {", "table"),
        ("pub struct ObjectsConfig {", "objects"),
    ];
    let mut section = None;
    let mut faults = Vec::new();
    for line in config.lines() {
        if let Some((_, name)) = sections.iter().find(|(opening, _)| line == *opening) {
            section = Some(*name);
        } else if line == "}" {
            section = None;
        }
        let field = line.trim().strip_prefix("pub ").and_then(|rest| rest.split_once(':'));
        if let (Some(section), Some((field, _))) = (section, field) {
            let setting = format!("{section}.{field}");
            if !manual.contains(&format!("`{setting}`")) {
                faults.push(format!("docs/reference/tuning.md does not explain `{setting}`"));
            }
        }
    }
    Ok(faults)
}

fn edges() -> Result<Vec<String>> {
    let mut command = cargo(&["metadata", "--format-version", "1", "--no-deps"]);
    let output = command.output().context("cannot run cargo metadata")?;
    let metadata: Value = serde_json::from_slice(&output.stdout)?;
    let empty = Vec::new();
    let packages = metadata["packages"].as_array().unwrap_or(&empty);
    let allowed: BTreeMap<&str, &[&str]> = EDGES.iter().copied().collect();
    let mut faults = Vec::new();
    for package in packages {
        let name = package["name"].as_str().unwrap_or_default();
        let Some(may_use) = allowed.get(name) else {
            faults.push(format!("crate {name} is not in xtask's list of crates"));
            continue;
        };
        for dependency in package["dependencies"].as_array().unwrap_or(&empty) {
            let used = dependency["name"].as_str().unwrap_or_default();
            let for_tests = dependency["kind"] == "dev"
                && (used == TESTBED || TEST_EDGES.contains(&(name, used)));
            let is_ours = allowed.contains_key(used);
            if is_ours && !may_use.contains(&used) && used != name && !for_tests {
                faults.push(format!("crate {name} must not use {used}"));
            }
        }
    }
    Ok(faults)
}

/// Lists the packages that `cargo demo` compiles, a line for each use.
fn demo_tree() -> Result<String> {
    let mut command = cargo(&["tree", "--package", "spinglass-demo", "--edges", "normal,build"]);
    let output = command.args(["--prefix", "none"]).output().context("cannot run cargo tree")?;
    ensure!(output.status.success(), "cargo tree: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?)
}

fn demo_size(tree: &str) -> Vec<String> {
    // Remarks in parentheses follow a package's name and version.
    let packages: BTreeSet<Vec<&str>> =
        tree.lines().map(|line| line.split(' ').take(2).collect()).collect();
    let count = packages.len();
    if count <= DEMO_PACKAGES_MAX {
        return Vec::new();
    }
    vec![format!(
        "`cargo demo` compiles {count} packages, more than {DEMO_PACKAGES_MAX}: see `cargo tree -p \
         spinglass-demo`"
    )]
}

/// A source file for tests. The path is relative to the root.
#[cfg(test)]
fn sample(path: &str, text: &str) -> Source {
    Source { path: PathBuf::from(path), text: text.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_source_style_checks_flag_bad_files_and_pass_good_ones() {
        let good = sample("crates/a/src/lib.rs", "//! A.\nfn a() {}\n");
        let bad = sample("crates/a/src/util.rs", "fn a() {}\n// TO\u{44}O later\n");
        let checks: [fn(&Source) -> Vec<String>; 4] =
            [opens_with_docs, forbidden_words, empty_names, wide_lines];
        assert!(checks.iter().all(|check| check(&good).is_empty()));
        assert_eq!(checks.map(|check| check(&bad).len()), [1, 1, 1, 0]);
        let riddle = sample("crates/a/src/lib.rs", "//! Whoever reads.\n/// Whole lines.\n");
        assert_eq!(riddles(&riddle).len(), 1);
        let wide = sample("crates/a/src/lib.rs", &"x".repeat(101));
        assert_eq!(wide_lines(&wide).len(), 1);
    }

    #[test]
    fn a_test_module_missing_from_every_test_binary_is_flagged() {
        let program = sample("crates/a/tests/all.rs", "//! All.\n\nmod one;\n");
        let one = sample("crates/a/tests/one.rs", "//! One.\n");
        let two = sample("crates/a/tests/two/main.rs", "//! Two.\n");
        let part = sample("crates/a/tests/two/part.rs", "//! A part.\n");
        let source = sample("crates/a/src/three.rs", "//! Three.\n");
        let found = forgotten_tests(&[program, one, two, part, source]);
        assert_eq!(
            found,
            ["crates/a/tests/two/main.rs:1: is not in a test program, as tests/all.rs is"]
        );
    }

    #[test]
    fn deprecated_vocabulary_is_flagged_only_above_the_allowed_count() {
        let file = |count| sample("crates/a/src/lib.rs", &"RowTold ".repeat(count));
        let [.., (_, _, allowed)] = RETIRED;
        assert_eq!(count_word("hear heartbeat on_hear CanHear shear HEAR", "hear"), 4);
        assert!(retired_words(&[file(allowed)]).is_empty());
        assert_eq!(retired_words(&[file(allowed), file(1)]).len(), 1);
    }

    #[test]
    fn each_version_of_a_package_counts_once_toward_the_demos_limit() {
        let twice = |version| format!("a v{version}.0.0\na v{version}.0.0 (*)\n");
        let tree = |count| (0..count).map(twice).collect::<String>();
        assert!(demo_size(&tree(DEMO_PACKAGES_MAX)).is_empty());
        assert_eq!(demo_size(&tree(DEMO_PACKAGES_MAX + 1)).len(), 1);
    }

    #[test]
    fn reading_the_system_clock_is_flagged_only_in_the_core_crate() {
        let text = "//! A.\n// Instant::now() is not for us.\nlet t = Instant::now();\n";
        assert_eq!(core_is_pure(&sample("crates/spinglass-core/src/a.rs", text)).len(), 1);
        assert_eq!(core_is_pure(&sample("crates/spinglass/src/a.rs", text)).len(), 0);
    }

    #[test]
    fn importing_the_simulator_is_flagged_in_the_agent_binary_but_not_in_the_lab() {
        let text = "//! A.\nuse spinglass_sim::World;\n";
        let faults = |path| agent_is_without_laboratory(&sample(path, text)).len();
        assert_eq!(faults("crates/spinglass-cli/src/top/mod.rs"), 1);
        assert_eq!(faults("crates/spinglass-cli/src/bin/spinglass-lab.rs"), 0);
        assert_eq!(faults("crates/spinglass-lab/src/lib.rs"), 0);
    }
}
