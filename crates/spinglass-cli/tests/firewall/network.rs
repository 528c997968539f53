//! An enclave, its firewall and the outside world as network namespaces, and our commands in them.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use rcgen::{CertifiedKey, generate_simple_self_signed};
use serde_json::Value;
use spinglass_testbed::{Namespace, Process, connect};

use crate::machines::require::{Need, require};

/// The address of the machine behind the firewall. These test addresses come from the documentation
/// blocks of RFC 5737.
pub(crate) const INSIDE: &str = "198.51.100.2";
const WALL_INSIDE: &str = "198.51.100.1";
pub(crate) const OUTSIDE: &str = "192.0.2.1";
pub(crate) const WALL_OUTSIDE: &str = "192.0.2.254";

/// Three network namespaces that model a private network, its firewall and the internet. Dropping
/// this removes them.
pub(crate) struct Network {
    pub(crate) inside: Namespace,
    wall: Namespace,
    pub(crate) outside: Namespace,
}

impl Network {
    /// Creates and connects the three namespaces without firewall rules. Returns `None` if
    /// namespaces are unavailable.
    pub(crate) fn new() -> Option<Self> {
        if !require(&[Need::Namespaces]) {
            return None;
        }
        let [inside, wall, outside] = [(); 3].map(|()| Namespace::create());
        connect(
            &inside.interface("lan0").address(INSIDE),
            &wall.interface("in").address(WALL_INSIDE),
        );
        connect(
            &outside.interface("lan0").address(OUTSIDE),
            &wall.interface("out").address(WALL_OUTSIDE),
        );
        inside.ip(&format!("route add default via {WALL_INSIDE}"));
        wall.enter(|| fs::write("/proc/sys/net/ipv4/ip_forward", "1"))
            .expect("forwarding is enabled");
        Some(Self { inside, wall, outside })
    }

    /// Lets out connections to port 443, lets in their answers, and blocks everything else.
    pub(crate) fn allow_443(&self) {
        self.outside.ip(&format!("route add default via {WALL_OUTSIDE}"));
        self.wall.ip("rule add pref 10 iif in ipproto tcp dport 443 lookup main");
        self.wall.ip("rule add pref 11 iif out ipproto tcp sport 443 lookup main");
        self.wall.ip("rule add pref 20 iif in prohibit");
        self.wall.ip("rule add pref 21 iif out prohibit");
    }

    /// Applies the nftables `rules` in the firewall's namespace, and returns whether that
    /// succeeded.
    pub(crate) fn translate(&self, rules: &str) -> bool {
        self.wall.command("nft").arg(rules).status().is_ok_and(|status| status.success())
    }
}

/// A folder with keys and a certificate, removed with the test.
pub(crate) struct Folder(pub(crate) PathBuf);

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

impl Folder {
    pub(crate) fn new(test: &str) -> Self {
        let name = format!("spinglass-{}-{test}", std::process::id());
        let folder = Self(spinglass_testbed::scratch(name));
        fs::create_dir_all(&folder.0).expect("mkdir succeeds");
        let CertifiedKey { cert, signing_key } =
            generate_simple_self_signed([OUTSIDE.to_owned()]).expect("signing succeeds");
        folder.write("tls.crt", &cert.pem());
        folder.write("tls.key", &signing_key.serialize_pem());
        folder.write("line", "hello\n");
        let mut keygen = Command::new(env!("CARGO_BIN_EXE_spinglass"));
        let keygen = keygen.args(["keygen", "--group", "group.key"]).current_dir(&folder.0);
        assert!(keygen.output().expect("keygen runs").status.success());
        let mut keygen = Command::new(env!("CARGO_BIN_EXE_spinglass"));
        keygen.args(["keygen", "--relay", "relay.key", "--of", "group.key"]);
        assert!(keygen.current_dir(&folder.0).output().expect("keygen runs").status.success());
        folder
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.join(name), text).expect("the file is written");
    }

    /// Builds a `spinglass --json` command that runs in `namespace`, with the test message on its
    /// standard input.
    fn ours(&self, namespace: &Namespace, arguments: &str) -> Command {
        let mut command = namespace.command(env!("CARGO_BIN_EXE_spinglass"));
        command.arg("--json").args(arguments.split_whitespace()).current_dir(&self.0);
        command.stdin(fs::File::open(self.0.join("line")).expect("the input file opens"));
        command
    }

    /// Spawns `spinglass` with `arguments` in `namespace`, with its standard output piped.
    pub(crate) fn start(&self, namespace: &Namespace, arguments: &str) -> Process {
        Process::spawn(self.ours(namespace, arguments).stdout(Stdio::piped()))
    }

    /// Publishes the test message with `spinglass send` from `namespace`, and returns the member
    /// count that it reports.
    pub(crate) fn send(&self, namespace: &Namespace, options: &str) -> u64 {
        self.try_send(namespace, options).expect("the command succeeds")
    }

    /// Like `send`, but returns the command's standard error if it fails.
    pub(crate) fn try_send(&self, namespace: &Namespace, options: &str) -> Result<u64, String> {
        let seeds = format!("--seeds {OUTSIDE}:7710 --group-key group.key");
        let output = self.ours(namespace, &format!("send logs {seeds} {options}")).output();
        let output = output.expect("spinglass runs");
        if !output.status.success() {
            return Err(String::from_utf8_lossy(&output.stderr).into_owned());
        }
        let sent: Value = serde_json::from_slice(&output.stdout).expect("valid JSON");
        Ok(sent["members"].as_u64().expect("a JSON integer"))
    }
}
