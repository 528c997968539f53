//! Runs every shell block of README.md and docs/ as printed: each page in one shell, in an empty
//! folder, with nothing else on the network.
//!
//! A block that can't run here has a comment above it, which readers of the page do not see:
//! `<!-- not run by the tests: REASON -->`. The tutorial also prints the output of its commands, so
//! a test among the clients runs it. The guides to identities and to branches need several
//! machines, so tests among those run them.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use spinglass_testbed::SHELL_WAITS;

use crate::agents::PATIENT_SQL;
use crate::machines::require::{Need, require};

const NOT_RUN: &str = "<!-- not run by the tests: ";
const BLOCK: &str = "```sh\n";

/// For each documentation page, the shell commands that set up the agents and files that its
/// examples assume. Unlisted pages get one agent.
const GIVEN: [(&str, &str); 15] = [
    ("README.md", ""),
    ("guides/agent.md", ""),
    ("guides/certificates.md", ""),
    ("guides/key-rotation.md", ""),
    ("guides/mqtt.md", ""),
    ("guides/sql-clients.md", "agent"),
    ("reference/access-rules.md", ""),
    ("reference/summary-functions.md", "two_regions"),
    ("reference/queries.md", "two_regions"),
    ("start/first-service.md", "agent; web_server"),
    ("guides/haproxy.md", "agent; web_server"),
    ("guides/service-policies.md", "agent; web_server; spinglass service add web --port 8080"),
    ("guides/templates.md", "agent; web_server; spinglass service add web --port 8080"),
    ("guides/store-operations.md", "agent; spinglass kv set colour blue"),
    ("guides/topics.md", "agent; echo 'a=1' | tee alarms trade readings changes; slow() { cat; }"),
];

/// Input files for documentation examples, as tuples: the page that needs the file, the page that
/// shows its content, the opening fence of that block, and the file name.
const FILES: [(&str, &str, &str, &str); 3] = [
    ("guides/certificates.md", "guides/certificates.md", "```ini\n", "openssl.cnf"),
    ("guides/certificates.md", "reference/access-rules.md", "```toml\n", "policy.toml"),
    ("reference/access-rules.md", "reference/access-rules.md", "```toml\n", "policy.toml"),
];

/// The shell prologue for a documentation page's commands. It runs long-lived commands in the
/// background, where they must still be running when the page ends.
const AROUND: &str = r#"
set -u
ip link set lo up 2>/dev/null
export HOME=$PWD XDG_RUNTIME_DIR=$PWD/run LESS= PAGER=cat
mkdir run
failed=0
running=()
report() { echo "FAILS: $1"; failed=1; }
beside() { # runs a command in the background, and stops it with the page
    "$@" > "beside-${#running[@]}" 2>&1 < /dev/null &
    running+=($!)
}
agent() { spinglass agent "$@"; }
two_regions() {
    agent --region /usa/ithaca; agent --region /eu/paris --socket paris.sock
    eventually prints 2 spinglass table get nmembers --zone /
}
web_server() {
    mkdir www; echo well > www/healthz
    beside python3 -m http.server 8080 --directory www
    eventually bash -c ': < /dev/tcp/127.0.0.1/8080'
}
spinglass() {
    local kind=$1
    if [ "$1 ${2-}" = "guard --config" ]; then kind=agent; fi
    case "$kind" in
    agent | join | relay | serve)
        beside command spinglass "$@"
        watched=([$!]=$kind)
        eventually matches 'commands at|listening|guarding|serving' \
            cat "beside-$((${#running[@]} - 1))" ;;
    recv | sub)
        if [ -p /dev/stdout ]; then timeout 3 spinglass "$@" || [ $? = 124 ]
        else beside command spinglass "$@"; fi ;;
    leave) command spinglass "$@" && wait "${running[-1]}" && unset 'running[-1]' ;;
    top) timeout 2 script -qec "command spinglass $*" /dev/null > /dev/null || [ $? = 124 ] ;;
    *) command timeout $HANG_LIMIT spinglass "$@" ;;
    esac
}
tail() { timeout 2 tail "$@" || [ $? = 124 ]; }
curl() { timeout 3 curl --fail-with-body "$@" || [ $? = 124 ]; }
trap 'report "$BASH_COMMAND"' ERR
"#;

/// The shell epilogue for a documentation page's commands. It checks that background commands are
/// still running, then stops them.
const AFTER: &str = r#"
trap - ERR
for index in "${!running[@]}"; do
    kill -0 "${running[$index]}" 2>/dev/null || report "it has ended: $(cat "beside-$index")"
done
kill "${running[@]}" 2>/dev/null
wait
exit $failed
"#;

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

/// Reads README.md and every Markdown page under docs/, keyed by relative path.
fn pages() -> BTreeMap<String, String> {
    let docs = root().join("docs");
    let readme = fs::read_to_string(root().join("README.md")).expect("the README is readable");
    let mut pages = BTreeMap::from([("README.md".to_owned(), readme)]);
    let mut folders = vec![docs.clone()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).expect("the pages are there") {
            let path = entry.expect("the folder is readable").path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|end| end == "md") {
                let name = path.strip_prefix(&docs).expect("page is in docs").display().to_string();
                pages.insert(name, fs::read_to_string(path).expect("the page is readable"));
            }
        }
    }
    pages
}

/// Returns the shell code blocks of a documentation page, except those marked as not run by the
/// tests.
fn blocks(name: &str, page: &str) -> Vec<String> {
    let mut blocks = Vec::new();
    let mut before = "";
    for (number, part) in page.split(BLOCK).enumerate() {
        let ended = || part.split_once("```").expect("a block ends");
        let (block, rest) = if number == 0 { ("", part) } else { ended() };
        let last = before.trim_end().lines().next_back().unwrap_or_default();
        match last.strip_prefix(NOT_RUN) {
            Some(reason) => assert!(reason.len() > 10, "{name}: a reason is missing: {last}"),
            None => blocks.push(block.to_owned()),
        }
        before = rest;
    }
    blocks.retain(|block| !block.is_empty());
    blocks
}

fn run(name: &str) {
    if !require(&[Need::UserNamespaces]) {
        return;
    }
    let pages = pages();
    let page = pages.get(name).expect("the page is there");
    let given = GIVEN.iter().find(|(page, _)| *page == name).map_or("agent", |(_, given)| given);
    let script =
        format!("{SHELL_WAITS}{AROUND}\n{given}\n{}\n{AFTER}", blocks(name, page).join("\n"));
    let folder = format!("spinglass-{}-{}", std::process::id(), name.replace('/', "-"));
    let folder = spinglass_testbed::scratch(folder);
    fs::create_dir_all(&folder).expect("a folder can be made");
    for (_, printed_in, language, file) in FILES.iter().filter(|(page, ..)| *page == name) {
        let (_, block) = pages[*printed_in].split_once(language).expect("the page has the file");
        let (block, _) = block.split_once("```").expect("a block ends");
        fs::write(folder.join(file), block).expect("the folder is writable");
    }
    let program = Path::new(env!("CARGO_BIN_EXE_spinglass")).parent().expect("binary has a parent");
    let path = std::env::var("PATH").unwrap_or_default();
    let mut shell = Command::new("unshare");
    shell.args(["-r", "-n", "bash", "-c", &script]).current_dir(&folder).stdin(Stdio::null());
    shell.env("PATH", format!("{}:{path}", program.display())).env_remove("SPINGLASS_SOCKET");
    shell.envs([PATIENT_SQL]);
    let Output { status, stdout, stderr } = shell.output().expect("unshare starts");
    let said = String::from_utf8_lossy(&[stdout, stderr].concat()).into_owned();
    fs::remove_dir_all(&folder).expect("the folder can be removed");
    assert!(status.success(), "{name}: {said}");
}

/// Generates one test per documentation page that runs its shell examples, and one that checks that
/// no page is missing.
macro_rules! pages {
    ($($test:ident: $name:literal,)*) => {
        $(#[test]
        fn $test() {
            run($name);
        })*

        #[test]
        fn every_documentation_page_with_shell_examples_has_a_test() {
            let mut pages = pages();
            assert!(pages.contains_key("lab/simulating.md"), "pages in folders count, too");
            pages.retain(|name, page| !blocks(name, page).is_empty());
            let names: Vec<String> = pages.into_keys().collect();
            let mut tested = vec!["start/tutorial.md", "guides/identities.md", $($name),*];
            tested.sort_unstable();
            assert_eq!(names, tested);
        }
    };
}

pages! {
    the_readme_runs: "README.md",
    commands_of_the_adhoc_guide_succeed: "guides/adhoc.md",
    commands_of_the_agent_guide_succeed: "guides/agent.md",
    commands_of_the_guard_guide_succeed: "guides/guard.md",
    commands_of_the_certificates_guide_succeed: "guides/certificates.md",
    commands_of_the_items_guide_succeed: "guides/items.md",
    commands_of_the_journals_guide_succeed: "guides/journals.md",
    commands_of_the_mqtt_guide_succeed: "guides/mqtt.md",
    commands_of_the_key_rotation_guide_succeed: "guides/key-rotation.md",
    commands_of_the_monitoring_guide_succeed: "guides/monitoring.md",
    commands_of_the_delivery_concept_page_succeed: "concepts/delivery.md",
    commands_of_the_partitions_guide_succeed: "guides/partitions.md",
    commands_of_the_placement_guide_succeed: "guides/placement.md",
    commands_of_the_spreadsheets_guide_succeed: "guides/spreadsheets.md",
    commands_of_the_sql_clients_guide_succeed: "guides/sql-clients.md",
    commands_of_the_relay_guide_succeed: "guides/relay.md",
    commands_of_the_requests_guide_succeed: "guides/requests.md",
    commands_of_the_access_rules_reference_succeed: "reference/access-rules.md",
    commands_of_the_first_service_page_succeed: "start/first-service.md",
    commands_of_the_summary_functions_reference_succeed: "reference/summary-functions.md",
    commands_of_the_store_operations_guide_succeed: "guides/store-operations.md",
    commands_of_the_store_guide_succeed: "guides/store.md",
    commands_of_the_topics_guide_succeed: "guides/topics.md",
    commands_of_the_production_page_succeed: "start/production.md",
    commands_of_the_attributes_guide_succeed: "guides/attributes.md",
    commands_of_the_haproxy_guide_succeed: "guides/haproxy.md",
    commands_of_the_http_guide_succeed: "guides/http.md",
    commands_of_the_service_policies_guide_succeed: "guides/service-policies.md",
    commands_of_the_templates_guide_succeed: "guides/templates.md",
    commands_of_the_upgrade_guide_succeed: "guides/upgrade.md",
    commands_of_the_queries_reference_succeed: "reference/queries.md",
}
