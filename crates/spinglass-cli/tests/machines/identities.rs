//! The servers of the production guide change their identities, by the commands and settings that
//! the manual prints. Only the paths and addresses are replaced.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde_json::Value as Json;
use spinglass_testbed::{Process, wait_for};

use super::fleet::Fleet;

const PRODUCTION: &str = include_str!("../../../../docs/start/production.md");
const GUIDE: &str = include_str!("../../../../docs/guides/identities.md");
const ALL: [usize; 3] = [1, 2, 3];

/// The first code block of `page` that contains `text`, adapted to `machine`.
fn printed(page: &str, text: &str, machine: usize) -> String {
    let block = page.split("```").skip(1).step_by(2).find(|block| block.contains(text));
    let (_, block) = block.and_then(|it| it.split_once('\n')).expect("the page has the block");
    block
        .replace("n1", &format!("n{machine}"))
        .replace("bind = \"10.0.0.1", &format!("bind = \"10.0.0.{machine}"))
        .replace("10.0.0.", "10.88.0.")
        .replace("/etc/spinglass/group.key", "key")
        .replace("/etc/spinglass", &format!("etc{machine}"))
        .replace("/var/lib/spinglass", &format!("lib{machine}"))
}

/// The name, content and modification time of each file in a directory.
pub(crate) fn files_in(folder: &Path) -> BTreeMap<PathBuf, (Vec<u8>, SystemTime)> {
    let entries = fs::read_dir(folder).expect("the folder is listed");
    let describe = |path: PathBuf| {
        let modified = fs::metadata(&path).and_then(|it| it.modified()).expect("it has a time");
        let content = fs::read(&path).expect("the file is readable");
        (path, (content, modified))
    };
    entries.map(|entry| describe(entry.expect("the entry is readable").path())).collect()
}

/// Three servers with a store, and a fourth machine without an agent.
pub(super) struct Servers {
    agents: BTreeMap<usize, Process>,
    pub(super) fleet: Fleet,
    /// The entry of a key that was written once, with its revision.
    entry: String,
    /// The highest fencing token so far.
    fence: u64,
}

impl Servers {
    pub(super) fn new(test: &str) -> Option<Self> {
        let fleet = Fleet::new(test, 4)?;
        let mut it = Self { agents: BTreeMap::new(), fleet, entry: String::new(), fence: 0 };
        for machine in 1..=4 {
            it.shell(machine, &format!("mkdir etc{machine} lib{machine}"));
            it.configure(machine, "");
        }
        for machine in ALL {
            it.start(machine);
        }
        it.fleet.wait_for_members(1, 3);
        wait_for("a store", || it.fleet.says(1, "kv set config precious").starts_with("revision"));
        it.entry = it.fleet.says(1, "kv get config --json");
        assert!(it.entry.contains("precious") && it.entry.contains("revision"), "{}", it.entry);
        it.assert_whole();
        Some(it)
    }

    pub(super) fn shell(&self, machine: usize, script: &str) {
        let script = format!("spinglass() {{ \"$0\" \"$@\"; }}\n{script}");
        let mut shell = self.fleet.run_at(machine, "sh");
        let output = shell.args(["-ec", &script, env!("CARGO_BIN_EXE_spinglass")]).output();
        let output = output.expect("sh runs");
        assert!(output.status.success(), "{script}: {}", String::from_utf8_lossy(&output.stderr));
    }

    /// Runs the guide's commands that contain `text`.
    fn follow(&self, machine: usize, text: &str) {
        self.shell(machine, &printed(GUIDE, text, machine));
    }

    fn configure(&self, machine: usize, more: &str) {
        // Paths in the settings start at their file, one level below the commands.
        let settings = (printed(PRODUCTION, "store_role = ", machine) + more)
            .replace("\"key\"", "\"../key\"")
            .replace("\"etc", "\"../etc")
            .replace("\"lib", "\"../lib");
        let path = self.fleet.folder.join(format!("etc{machine}/agent.toml"));
        fs::write(path, settings).expect("the settings are written");
    }

    /// The command line of the systemd unit.
    fn command(machine: usize) -> String {
        format!("agent --config etc{machine}/agent.toml --state lib{machine} --keep-identity")
    }

    pub(super) fn start(&mut self, machine: usize) {
        let agent = self.fleet.start(machine, self.fleet.ours(machine, &Self::command(machine)));
        self.agents.insert(machine, agent.watched(&format!("agent n{machine}")));
    }

    pub(super) fn stop(&mut self, machine: usize) {
        self.agents.remove(&machine).expect("the agent runs").terminate();
    }

    /// Checks that an agent refuses to start because of its log, and changes no file.
    #[track_caller]
    fn assert_refused(&self, machine: usize, words: &str) {
        let folder = self.fleet.folder.join(format!("lib{machine}"));
        let (before, logged) = (files_in(&folder), self.fleet.log(machine).len());
        let status = self.fleet.start(machine, self.fleet.ours(machine, words)).finish();
        let said = self.fleet.log(machine).split_off(logged);
        assert_eq!(status.code(), Some(2), "{said}");
        assert!(said.contains("state.store belongs to another identity"), "{said}");
        assert!(files_in(&folder) == before, "the state directory has changed");
    }

    /// Checks that an agent serves the first key unchanged, and grants a higher fencing token.
    #[track_caller]
    fn assert_serves(&mut self, machine: usize) {
        let says = |words| self.fleet.says(machine, words);
        wait_for("the key is unchanged", || says("kv get config --json") == self.entry);
        let mut fence = None;
        wait_for("a lock is granted", || {
            fence = says("lock job -- printenv SPINGLASS_FENCE").trim().parse().ok();
            fence.is_some()
        });
        assert!(fence > Some(self.fence), "the token fell from {} to {fence:?}", self.fence);
        self.fence = fence.unwrap_or_default();
    }

    /// Checks that all servers serve, and that the store tolerates a failure.
    #[track_caller]
    pub(super) fn assert_whole(&mut self) {
        for machine in ALL {
            self.assert_serves(machine);
            wait_for("the store tolerates a failure", || {
                let status = self.fleet.says(machine, "kv status --json");
                serde_json::from_str(&status).is_ok_and(|it: Json| it["tolerated_failures"] == 1)
            });
        }
    }

    /// Follows the guide up to the restart.
    fn certify(&self) {
        self.follow(1, "ca init");
        for machine in ALL {
            for step in ["keygen --public", "ca issue", "install -m"] {
                self.follow(machine, step);
            }
            self.configure(machine, &printed(GUIDE, "certificate = ", machine));
        }
    }
}

#[test]
fn the_store_survives_turning_certificates_on_and_off() {
    let Some(mut servers) = Servers::new("certify") else { return };
    servers.certify();
    // After each restart, the part of the fleet with two servers has the store.
    for (machine, serving) in [(1, 3), (2, 1), (3, 3)] {
        servers.stop(machine);
        servers.start(machine);
        servers.assert_serves(serving);
    }
    servers.assert_whole();
    for machine in ALL {
        servers.stop(machine);
        servers.configure(machine, &format!("identity = \"lib{machine}/state.key\""));
    }
    for machine in ALL {
        servers.start(machine);
    }
    servers.assert_whole();
}

#[test]
fn servers_refuse_other_identities_and_resume_with_their_own() {
    let Some(mut servers) = Servers::new("refuse") else { return };
    servers.follow(1, "ca init");
    servers.shell(4, "spinglass keygen --identity n");
    let second = servers.fleet.says(4, "agent --config etc4/agent.toml --state lib1 --identity n");
    assert!(second.contains("in use by another agent"), "{second}");
    for n in ALL {
        servers.stop(n);
        servers.shell(n, &format!("spinglass ca issue /dc1/n{n} --ca ca --out n{n}"));
        let certified = format!("--identity n{n}.key --certificate n{n}.crt --trust ca/ca.crt");
        servers.assert_refused(n, &format!("{} {certified}", Servers::command(n)));
    }
    servers.shell(1, "mv lib1/state.key kept");
    for damage in ["true", ": > lib1/state.key", "echo x > lib1/state.key", "cp n lib1/state.key"] {
        servers.shell(1, &format!("umask 077; {damage}"));
        servers.assert_refused(1, &Servers::command(1));
        for role in ["auto", "client"] {
            let words = format!("agent --config etc1/agent.toml --state lib1 --store-role {role}");
            servers.assert_refused(1, &words);
        }
    }
    servers.shell(1, "mv kept lib1/state.key");
    for machine in ALL {
        servers.start(machine);
    }
    servers.assert_whole();
}

#[test]
fn a_revoked_server_returns_under_a_new_key_once_its_log_is_moved_away() {
    let Some(mut servers) = Servers::new("rekey") else { return };
    servers.certify();
    for machine in ALL {
        servers.stop(machine);
    }
    for machine in ALL {
        servers.start(machine);
    }
    servers.assert_whole();
    servers.shell(1, "spinglass ca revoke n3.crt --ca ca; spinglass respond revoke ca/revoked.crl");
    servers.stop(3);
    servers.assert_serves(1);
    servers.shell(3, "spinglass ca issue /dc1/n3 --ca ca --out n3 --force");
    servers.follow(3, "install -m");
    let settings = printed(GUIDE, "certificate = ", 3);
    servers.configure(3, &settings.replace("lib3/state.key", "../n3.key"));
    servers.assert_refused(3, &Servers::command(3));
    servers.follow(3, "state.store.former");
    servers.start(3);
    servers.assert_whole();
}

#[test]
fn logs_that_were_set_aside_bring_the_store_back() {
    let Some(mut servers) = Servers::new("aside") else { return };
    for n in ALL {
        servers.stop(n);
        servers.shell(n, &format!("mv lib{n}/state.store lib{n}/state.store.old"));
    }
    for machine in ALL {
        servers.start(machine);
    }
    servers.fleet.wait_for_members(1, 3);
    for machine in ALL {
        servers.stop(machine);
        let log = format!("lib{machine}/state.store");
        servers.shell(machine, &format!("mv {log}.old {log}"));
    }
    for machine in ALL {
        servers.start(machine);
    }
    servers.assert_whole();
}
