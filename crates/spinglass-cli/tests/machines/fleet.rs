//! Machines on one network, each a network namespace with its own address, and commands on them.
//! Needs to be root, and `ip`.

use std::env;
use std::fs::{self, File};
use std::path::PathBuf;
use std::process::{Child, Command, Output, Stdio};
use std::sync::LazyLock;
use std::thread::sleep;
use std::time::{Duration, Instant};

use super::require::{Need, require};

const BUILT: &str = env!("CARGO_BIN_EXE_spinglass");
/// The program that a bar measures in place of the tests' own, slower build.
static MEASURED: LazyLock<Option<String>> = LazyLock::new(|| env::var("MEASURED_PROGRAM").ok());

/// Runs `ip` with these words. Returns whether it succeeded.
pub(crate) fn ip(words: &str) -> bool {
    let mut command = Command::new("ip");
    command.args(words.split_whitespace()).stderr(Stdio::null());
    command.status().is_ok_and(|status| status.success())
}

/// Machines on one switch, taken down with the test, and a folder for their files.
pub(crate) struct Fleet {
    test: String,
    machines: usize,
    pub(crate) folder: PathBuf,
}

impl Fleet {
    /// Makes this many machines, from 10.88.0.1 on, and the group's key in the file `key`. `None`
    /// if this machine can't make namespaces: see [`require`].
    pub(crate) fn new(test: &str, machines: usize) -> Option<Self> {
        if !require(&[Need::Namespaces, Need::Program("curl")]) {
            return None;
        }
        let test = format!("sg{}-{test}", std::process::id());
        let folder = env::temp_dir().join(format!("spinglass-{test}"));
        fs::create_dir_all(&folder).expect("a folder can be made");
        let fleet = Self { test, machines, folder };
        assert!(fleet.connect(), "cannot set up the network namespaces");
        fleet.keygen("key");
        Some(fleet)
    }

    /// Makes a group key in this file.
    pub(crate) fn keygen(&self, file: &str) {
        let mut keygen = Command::new(BUILT);
        let keygen = keygen.args(["keygen", "--group", file]).current_dir(&self.folder);
        assert!(keygen.output().expect("it runs").status.success());
    }

    fn connect(&self) -> bool {
        let switch = self.namespace(0);
        let plug = |machine: usize| {
            let name = self.namespace(machine);
            ip(&format!("netns add {name}"))
                && ip(&format!("-n {name} link set lo up"))
                && ip(&format!(
                    "-n {name} link add eth0 type veth peer name p{machine} netns {switch}"
                ))
                && ip(&format!("-n {name} addr add {}/24 dev eth0", address(machine)))
                && ip(&format!("-n {name} link set eth0 up"))
                && ip(&format!("-n {switch} link set p{machine} master br0"))
                && ip(&format!("-n {switch} link set p{machine} up"))
        };
        ip(&format!("netns add {switch}"))
            && ip(&format!("-n {switch} link add br0 type bridge"))
            && ip(&format!("-n {switch} link set br0 up"))
            && (1..=self.machines).all(plug)
    }

    /// The network namespace of a machine, counted from 1; 0 is the switch.
    pub(crate) fn namespace(&self, machine: usize) -> String {
        format!("{}-{machine}", self.test)
    }

    /// A command for a program on a machine, in the fleet's folder.
    pub(crate) fn run_at(&self, machine: usize, program: &str) -> Command {
        let mut command = Command::new("ip");
        command.args(["netns", "exec", &self.namespace(machine), program]);
        command.current_dir(&self.folder).stdin(Stdio::null());
        command.env("SPINGLASS_SOCKET", format!("./{machine}.sock"));
        command
    }

    /// A `spinglass` command on a machine; it finds the machine's agent.
    pub(crate) fn ours(&self, machine: usize, words: &str) -> Command {
        let mut command = self.run_at(machine, MEASURED.as_deref().unwrap_or(BUILT));
        command.args(words.split_whitespace());
        command
    }

    /// Runs a `spinglass` command. Returns its standard output and standard error.
    pub(crate) fn says(&self, machine: usize, words: &str) -> String {
        let Output { stdout, stderr, .. } = self.ours(machine, words).output().expect("it runs");
        String::from_utf8_lossy(&[stdout, stderr].concat()).into_owned()
    }

    /// Starts a machine's agent. Unless `more` says otherwise, it has the name `nMACHINE`, the
    /// machine's address, the group's key, and the first machine as a seed.
    pub(crate) fn agent(&self, machine: usize, more: &str) -> Running {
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
        self.start(machine, self.ours(machine, &words))
    }

    /// Starts a command on a machine; its output goes into the machine's log.
    pub(crate) fn start(&self, machine: usize, mut command: Command) -> Running {
        let log = File::options().create(true).append(true).open(self.log_path(machine));
        let log = log.expect("it can be written");
        command.stdout(log.try_clone().expect("a handle")).stderr(log);
        Running(command.spawn().expect("it starts"))
    }

    fn log_path(&self, machine: usize) -> PathBuf {
        self.folder.join(format!("{machine}.log"))
    }

    /// The machine's log so far.
    pub(crate) fn log(&self, machine: usize) -> String {
        fs::read(self.log_path(machine))
            .map(|text| String::from_utf8_lossy(&text).into_owned())
            .unwrap_or_default()
    }

    /// The addresses of all members that a machine's agent knows.
    pub(crate) fn members(&self, machine: usize) -> Vec<String> {
        let output = self.ours(machine, "members --json").output().expect("it runs");
        let said: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        let members = said.as_array().cloned().unwrap_or_default();
        members.iter().filter_map(|member| Some(member["address"].as_str()?.to_owned())).collect()
    }

    /// Waits until a machine's agent knows this many members.
    pub(crate) fn wait_for_members(&self, machine: usize, count: usize) {
        let what = format!("n{machine} knows {count} members");
        wait_for(&what, 40, || self.members(machine).len() == count);
    }

    /// The status code and body of a page of a machine's agent.
    pub(crate) fn http(&self, machine: usize, path: &str) -> (u16, String) {
        let url = format!("http://127.0.0.1:7780{path}");
        let mut curl = self.run_at(machine, "curl");
        curl.args(["-s", "-m", "5", "-w", "\n%{http_code}", &url]);
        let said = curl.output().expect("curl is installed").stdout;
        let said = String::from_utf8_lossy(&said).into_owned();
        let (body, code) = said.rsplit_once('\n').expect("a code");
        (code.parse().unwrap_or(0), body.to_owned())
    }
}

impl Drop for Fleet {
    fn drop(&mut self) {
        for machine in 0..=self.machines {
            ip(&format!("netns delete {}", self.namespace(machine)));
        }
        let _ = fs::remove_dir_all(&self.folder);
    }
}

/// A machine's address, counted from 1.
pub(crate) fn address(machine: usize) -> String {
    format!("10.88.0.{machine}")
}

/// Waits until something holds; panics after this many seconds.
pub(crate) fn wait_for(what: &str, seconds: u64, mut holds: impl FnMut() -> bool) {
    let begun = Instant::now();
    while !holds() {
        assert!(begun.elapsed() < Duration::from_secs(seconds), "not after {seconds} s: {what}");
        sleep(Duration::from_millis(200));
    }
}

/// Requires a program for a part of a test: see [`require`].
pub(crate) fn is_installed(program: &str) -> bool {
    require(&[Need::Program(program)])
}

/// A process that ends with the test.
pub(crate) struct Running(pub(crate) Child);

impl Running {
    /// Sends SIGTERM, as a supervisor does, and waits until the process has ended.
    pub(crate) fn terminate(mut self) {
        let mut kill = Command::new("kill");
        assert!(kill.arg(self.0.id().to_string()).status().expect("it runs").success());
        self.0.wait().expect("it ends");
    }

    /// Whether it still runs.
    pub(crate) fn runs(&mut self) -> bool {
        self.0.try_wait().expect("it is ours").is_none()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
