//! PostgreSQL's drivers, on another machine than the agent: many rows, many prepared statements,
//! transactions, times, and cancelling. The machines are two network namespaces joined by a virtual
//! cable; the agent asks for TLS and a password.
//!
//! `cargo xtask test` installs the drivers, and sets `SPINGLASS_CLIENTS` to their folder. Without
//! it, or without the right to make namespaces, these tests are skipped.

use std::fs::Permissions;
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use spinglass_testbed::{Agent, Namespace};

use crate::machines::require::{Need, clients, require};

/// The two machines' addresses, from the block for documentation (RFC 5737).
const ADDRESSES: [&str; 2] = ["192.0.2.1", "192.0.2.2"];
const PORT: &str = "7754";
const USER: &str = "alice";
const PASSWORD: &str = "secret of alice";

/// A test fixture with two network namespaces: one runs the agents, and the other the SQL drivers.
/// Dropping it cleans up.
struct Scene {
    /// The directory in which the PostgreSQL client drivers are installed.
    clients: PathBuf,
    folder: PathBuf,
    agents: Vec<Agent>,
    machines: [Namespace; 2],
}

impl Scene {
    /// Creates the namespaces and starts two agents. Returns `None` if this machine lacks a
    /// prerequisite: see [`require`].
    fn new(driver: &str) -> Option<Self> {
        if !require(&[Need::Clients, Need::Namespaces]) {
            return None;
        }
        let clients = clients().expect("clients are installed");
        let id = std::process::id();
        let folder = spinglass_testbed::scratch(format!("spinglass-{driver}-{id}"));
        std::fs::create_dir_all(&folder).expect("mkdir succeeds");
        let machines = Namespace::pair(ADDRESSES);
        let mut scene = Self { clients, folder, agents: Vec::new(), machines };
        scene.write_papers();
        let first = scene.start("first", &["--sql", &format!("{}:{PORT}", ADDRESSES[0])]);
        let second = scene.start("second", &["--seeds", &first.address, "--no-sql"]);
        scene.agents = vec![first, second];
        Some(scene)
    }

    /// Builds a command that runs `program` in the network namespace of `machine`, inside the
    /// test's directory.
    fn on(&self, machine: usize, program: impl AsRef<std::ffi::OsStr>) -> Command {
        let mut command = self.machines[machine].command(program);
        command.current_dir(&self.folder);
        command
    }

    /// Writes the group key, and the SQL server's TLS certificate and users file, to the test's
    /// directory.
    fn write_papers(&self) {
        let made =
            rcgen::generate_simple_self_signed(["door".to_owned()]).expect("signing succeeds");
        let write = |name: &str, text: &str| {
            let path = self.folder.join(name);
            std::fs::write(&path, text).expect("the file is written");
            std::fs::set_permissions(path, Permissions::from_mode(0o600)).expect("chmod succeeds");
        };
        write("door.crt", &made.cert.pem());
        write("door.key", &made.signing_key.serialize_pem());
        let program = env!("CARGO_BIN_EXE_spinglass");
        let mut keygen = self.on(0, program);
        let made = keygen.args(["keygen", "--group", "group.key"]).stdout(Stdio::null()).status();
        assert!(made.expect("the program that cargo built runs").success());
        let mut keygen = self.on(0, program);
        keygen.args(["keygen", "--sql-password", USER]);
        let mut keygen =
            keygen.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("keygen runs");
        let mut input = keygen.stdin.take().expect("stdin is piped");
        writeln!(input, "{PASSWORD}").expect("keygen reads the password");
        drop(input);
        let user = keygen.wait_with_output().expect("keygen exits").stdout;
        write("users.toml", &format!("{}changes = true\n", String::from_utf8_lossy(&user)));
    }

    /// Starts an agent on the first machine.
    fn start(&self, name: &str, more: &[&str]) -> Agent {
        let mut agent = self.on(0, env!("CARGO_BIN_EXE_spinglass"));
        agent.args(["agent", "--json", "--name", name, "--bind", "127.0.0.1:0", "--no-http"]);
        agent.args(["--group-key", "group.key", "--socket", &format!("{name}.sock")]).args(more);
        if !more.contains(&"--no-sql") {
            agent.args(["--sql-users", "users.toml", "--sql-tls-cert", "door.crt"]);
            agent.args(["--sql-tls-key", "door.key"]);
        }
        Agent::start(&mut agent)
    }

    /// Runs a SQL driver's test program in the client namespace against the agent, and asserts that
    /// it succeeds.
    fn run(&self, program: impl AsRef<std::ffi::OsStr>, arguments: &[&str]) {
        let mut command = self.on(1, program);
        command.args(arguments).args([ADDRESSES[0], PORT, USER, PASSWORD]);
        command.env("PSYCOPG_IMPL", "python");
        command.env("NODE_PATH", self.clients.join("node/node_modules"));
        let Output { status, stdout, stderr } = command.output().expect("the program runs");
        let said = String::from_utf8_lossy(&[stdout, stderr].concat()).into_owned();
        assert!(status.success(), "{command:?}\n{said}");
    }
}

impl Drop for Scene {
    fn drop(&mut self) {
        self.agents.clear();
        let _ = std::fs::remove_dir_all(&self.folder);
    }
}

fn script(name: &str) -> String {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/drivers");
    folder.join(name).display().to_string()
}

#[test]
fn psycopg_works_with_the_system_libpq() {
    let Some(scene) = Scene::new("psycopg") else { return };
    scene.run(scene.clients.join("bin/python"), &[&script("with_psycopg.py")]);
}

#[test]
fn asyncpg_works_from_another_machine() {
    let Some(scene) = Scene::new("asyncpg") else { return };
    scene.run(scene.clients.join("bin/python"), &[&script("with_asyncpg.py")]);
}

#[test]
fn node_postgres_works_from_another_machine() {
    let Some(scene) = Scene::new("pg") else { return };
    scene.run("node", &[&script("with_pg.cjs")]);
}

#[test]
fn jdbc_works_in_three_time_zones() {
    let Some(scene) = Scene::new("jdbc") else { return };
    let driver = "/usr/share/java/postgresql.jar";
    let mut compiler = Command::new("javac");
    compiler.args(["-cp", driver, "-d"]).arg(&scene.folder).arg(script("WithJdbc.java"));
    assert!(compiler.status().expect("javac is installed").success());
    let path = format!("{driver}:{}", scene.folder.display());
    for (zone, checks) in [("UTC", "all"), ("America/New_York", "times"), ("Asia/Kolkata", "times")]
    {
        let zone = format!("-Duser.timezone={zone}");
        scene.run("java", &[&zone, "-cp", &path, "WithJdbc", checks]);
    }
}
