//! Machines on one network, each a network namespace with its own address, and commands on them.
//! Needs to be root, and `ip`.

use std::env;
use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};
use std::sync::LazyLock;
use std::thread::panicking;

use spinglass_testbed::{HANG_LIMIT, Namespace, Process, connect, observe, wait_for};

use super::require::{Need, require};

const BUILT: &str = env!("CARGO_BIN_EXE_spinglass");
/// The binary named by `MEASURED_PROGRAM`, which benchmarks run in place of the slower test build
/// of `spinglass`.
static MEASURED: LazyLock<Option<String>> = LazyLock::new(|| env::var("MEASURED_PROGRAM").ok());

/// A test fixture of machines (network namespaces) on one virtual switch, with a shared directory.
/// Dropping it removes both, and prints the machines' logs if the test has failed.
pub(crate) struct Fleet {
    /// The network namespaces of the test: first the virtual switch's, then one per machine.
    namespaces: Vec<Namespace>,
    pub(crate) folder: PathBuf,
}

impl Fleet {
    /// Creates `machines` namespaces with addresses from 10.88.0.1, and a group key in the file
    /// `key`. Returns `None` if namespaces are unavailable: see [`require`].
    pub(crate) fn new(test: &str, machines: usize) -> Option<Self> {
        if !require(&[Need::Namespaces, Need::Program("curl")]) {
            return None;
        }
        let folder = spinglass_testbed::scratch(format!("sg{test}"));
        fs::create_dir_all(&folder).expect("mkdir succeeds");
        let namespaces = (0..=machines).map(|_| Namespace::create()).collect();
        let fleet = Self { namespaces, folder };
        fleet.namespace(0).add_switch("br0");
        for machine in 1..=machines {
            let port = fleet.namespace(0).interface(&format!("p{machine}")).port_of("br0");
            connect(&fleet.namespace(machine).interface("eth0").address(&address(machine)), &port);
        }
        fleet.keygen("key");
        Some(fleet)
    }

    /// Generates a group key and writes it to `file`.
    pub(crate) fn keygen(&self, file: &str) {
        let mut keygen = Command::new(BUILT);
        let keygen = keygen.args(["keygen", "--group", file]).current_dir(&self.folder);
        assert!(keygen.output().expect("keygen runs").status.success());
    }

    /// The network namespace of a machine, counted from 1; 0 is the switch.
    pub(crate) fn namespace(&self, machine: usize) -> &Namespace {
        &self.namespaces[machine]
    }

    /// Builds a command that runs `program` in the network namespace of `machine`, inside the
    /// fleet's directory.
    pub(crate) fn run_at(&self, machine: usize, program: &str) -> Command {
        let mut command = self.namespace(machine).command(program);
        command.current_dir(&self.folder).stdin(Stdio::null());
        command.env("SPINGLASS_SOCKET", format!("./{machine}.sock"));
        command
    }

    /// Builds a `spinglass` command with the arguments in `words`, which runs on `machine` and uses
    /// its agent's socket.
    pub(crate) fn ours(&self, machine: usize, words: &str) -> Command {
        let mut command = self.run_at(machine, MEASURED.as_deref().unwrap_or(BUILT));
        command.args(words.split_whitespace());
        command
    }

    /// Runs a `spinglass` command. Returns its standard output and standard error.
    pub(crate) fn says(&self, machine: usize, words: &str) -> String {
        let Output { stdout, stderr, .. } =
            self.ours(machine, words).output().expect("spinglass runs");
        observe(String::from_utf8_lossy(&[stdout, stderr].concat()).into_owned())
    }

    /// Starts a machine's agent. Unless `more` says otherwise, it has the name `nMACHINE`, the
    /// machine's address, the group's key, and the first machine as a seed.
    pub(crate) fn agent(&self, machine: usize, more: &str) -> Process {
        let has = |option: &str| more.split_whitespace().any(|word| word == option);
        let mut words = format!("agent {more}");
        let defaults = [
            ("--bind", format!("{}:7710", address(machine))),
            ("--group-key", "key".into()),
            ("--name", format!("n{machine}")),
            ("--seeds", address(1)),
        ];
        for (option, value) in defaults {
            if !has(option) && (option, machine) != ("--seeds", 1) {
                words += &format!(" {option} {value}");
            }
        }
        self.start(machine, self.ours(machine, &words)).watched(&format!("agent n{machine}"))
    }

    /// Starts a command on a machine; its output goes into the machine's log.
    pub(crate) fn start(&self, machine: usize, mut command: Command) -> Process {
        Process::spawn_logged(&mut command, &self.log_path(machine))
    }

    fn log_path(&self, machine: usize) -> PathBuf {
        self.folder.join(format!("{machine}.log"))
    }

    /// Returns the current content of a test machine's log file.
    pub(crate) fn log(&self, machine: usize) -> String {
        fs::read(self.log_path(machine))
            .map(|text| String::from_utf8_lossy(&text).into_owned())
            .unwrap_or_default()
    }

    /// The addresses of all members that a machine's agent knows.
    pub(crate) fn members(&self, machine: usize) -> Vec<String> {
        let output =
            observe(self.ours(machine, "members --json").output().expect("spinglass runs"));
        let said: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        let members = said.as_array().cloned().unwrap_or_default();
        members.iter().filter_map(|member| Some(member["address"].as_str()?.to_owned())).collect()
    }

    /// Waits until a machine's agent knows this many members.
    #[track_caller]
    pub(crate) fn wait_for_members(&self, machine: usize, count: usize) {
        let what = format!("n{machine} knows {count} members");
        wait_for(&what, || self.members(machine).len() == count);
    }

    /// Sends an HTTP GET for `path` to the agent on `machine`. Returns the status code, or 0
    /// without a response, and the body.
    pub(crate) fn http(&self, machine: usize, path: &str) -> (u16, String) {
        let url = format!("http://127.0.0.1:7780{path}");
        let mut curl = self.run_at(machine, "curl");
        curl.args(["-s", "-m", &HANG_LIMIT.as_secs().to_string(), "-w", "\n%{http_code}", &url]);
        let said = curl.output().expect("curl is installed").stdout;
        let said = String::from_utf8_lossy(&said).into_owned();
        let (body, code) = said.rsplit_once('\n').expect("an HTTP status code");
        observe((code.parse().unwrap_or(0), body.to_owned()))
    }
}

impl Drop for Fleet {
    fn drop(&mut self) {
        if panicking() {
            for machine in 1..self.namespaces.len() {
                eprintln!("--- the log of machine {machine}\n{}", self.log(machine));
            }
        }
        let _ = fs::remove_dir_all(&self.folder);
    }
}

/// Returns the IP address of test machine number `machine`, where numbering starts at 1.
pub(crate) fn address(machine: usize) -> String {
    format!("10.88.0.{machine}")
}

/// Returns whether `program`, which the calling test needs, is installed. See [`require`] for how a
/// missing one is reported.
pub(crate) fn is_installed(program: &str) -> bool {
    require(&[Need::Program(program)])
}
