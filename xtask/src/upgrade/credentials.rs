//! Keys and certificates of a fleet, made by the programs' own commands.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};

use super::Mode;
use super::programs::{Programs, Version};
use crate::shell::run_within;

/// The timeout for a command that generates a key or certificate.
const PATIENCE: Duration = Duration::from_secs(20);
/// Access rules that explicitly allow every action, so that each action goes through a rule check.
const POLICY: &str = "\
[[rule]]
who = \"spiffe://upgrade.example/**\"
allow = [\"join /**\", \"publish **\", \"subscribe **\", \"write * in /**\", \"install * in /**\",
         \"rotate\", \"respond\", \"govern\", \"door relay\"]
";

/// The folder that holds the test fleet's shared key or certificate authority.
#[derive(Debug)]
pub(super) struct Credentials {
    pub(super) mode: Mode,
    folder: PathBuf,
}

impl Credentials {
    /// Creates the fleet's shared key, or its certificate authority and access rules, using the
    /// earlier version's binary.
    pub(super) fn new(programs: &Programs, mode: Mode, folder: &Path) -> Result<Self> {
        let credentials = Self { mode, folder: folder.to_owned() };
        let issuer = Version::Released;
        match mode {
            Mode::Plain => credentials.run(programs, issuer, "keygen --group group.key")?,
            Mode::Certified => {
                credentials.run(programs, issuer, "ca init upgrade.example --dir ca")?;
                std::fs::write(folder.join("policy.toml"), POLICY)?;
            }
        }
        Ok(credentials)
    }

    /// Runs a `spinglass` command of the given version in the credentials folder.
    pub(super) fn run(&self, programs: &Programs, version: Version, words: &str) -> Result<()> {
        let mut command = programs.command(version);
        command.args(words.split(' ')).current_dir(&self.folder);
        finish(&mut command, words)
    }

    /// Generates a member's identity key or certificate. Returns the command-line options with
    /// which its agent authenticates to the fleet.
    pub(super) fn issue(
        &self,
        programs: &Programs,
        issuer: Version,
        name: &str,
        region: &str,
    ) -> Result<Vec<String>> {
        match self.mode {
            Mode::Plain => {
                self.run(programs, issuer, &format!("keygen --identity {name}.key"))?;
                Ok(vec!["--group-key".into(), self.path("group.key")])
            }
            Mode::Certified => {
                let words = format!("ca issue {region}/{name} --ca ca --out {name}");
                self.run(programs, issuer, &words)?;
                let certificate = self.path(&format!("{name}.crt"));
                let (trust, policy) = (self.path("ca/ca.crt"), self.path("policy.toml"));
                let options = ["--certificate", &certificate, "--trust", &trust];
                let options = options.into_iter().chain(["--policy", &policy]);
                Ok(options.map(str::to_owned).collect())
            }
        }
    }

    /// Returns the path of a file in the credentials folder, as a command-line argument.
    pub(super) fn path(&self, name: &str) -> String {
        self.folder.join(name).display().to_string()
    }

    /// Makes a TLS certificate for a relay on loopback, as docs/guides/relay.md does.
    pub(super) fn certify_relay(&self) -> Result<()> {
        let words = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 \
                     -subj /CN=127.0.0.1 -addext subjectAltName=IP:127.0.0.1 \
                     -addext basicConstraints=critical,CA:FALSE -keyout tls.key -out tls.crt";
        let mut command = Command::new("openssl");
        command.args(words.split_whitespace()).current_dir(&self.folder);
        finish(&mut command, "openssl")
    }
}

fn finish(command: &mut Command, what: &str) -> Result<()> {
    let finished = run_within(command, PATIENCE)?;
    ensure!(finished.success, "{what}: {}", finished.stderr.join(" "));
    Ok(())
}
