//! Runs the downloads as on a machine that has nothing else.

use std::fs;
use std::net::UdpSocket;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;
use spinglass_testbed::Agent;

use super::downloads::{archive_name, folder};
use super::{Release, done, done_soon};

/// A host name that only the `/etc/hosts` of the test's chroot contains, to check name resolution.
const NAME: &str = "first.spinglass.example";

/// A shell script that runs a program chrooted into the folder `$0`, with only the host's random
/// devices mounted there.
const ALONE: &str = r#"
    for file in random urandom; do mount --bind /dev/$file "$0/dev/$file" || exit; done
    exec chroot "$0" "$@""#;

/// The files that the release archive must contain in addition to the programs.
const BESIDE: [&str; 12] = [
    "LICENSE-APACHE",
    "LICENSE-MIT",
    "THIRD-PARTY-LICENSES",
    "README.md",
    "agent.toml",
    "completions/_spinglass",
    "completions/spinglass",
    "guard.toml",
    "man/spinglass.1",
    "spinglass-guard.service",
    "spinglass-lab",
    "spinglass.service",
];
/// Files that the Debian package installs.
const INSTALLED: [&str; 9] = [
    "etc/spinglass/agent.toml",
    "etc/spinglass/guard.toml",
    "usr/bin/spinglass",
    "usr/bin/spinglass-lab",
    "usr/lib/systemd/system/spinglass-guard.service",
    "usr/lib/systemd/system/spinglass.service",
    "usr/share/bash-completion/completions/spinglass",
    "usr/share/doc/spinglass/copyright",
    "usr/share/man/man1/spinglass.1.gz",
];

/// Unpacks the archive, and runs the agent's program in a root folder that contains nothing else
/// but `/etc/hosts` and the random devices.
pub(super) fn archive(release: &Release) -> Result<String> {
    let empty = release.folder("empty")?;
    let archive = folder().join(format!("{}.tar.gz", archive_name()));
    done(Command::new("tar").arg("-xzf").arg(archive).arg("-C").arg(&empty))?;
    let unpacked = empty.join(archive_name());
    has_all(&unpacked, &BESIDE)?;
    starts_laboratory(&unpacked.join("spinglass"))?;
    fs::create_dir_all(empty.join("etc"))?;
    fs::write(empty.join("etc/hosts"), format!("127.0.0.1 localhost {NAME}\n"))?;
    fs::create_dir_all(empty.join("dev"))?;
    ["dev/random", "dev/urandom"]
        .into_iter()
        .try_for_each(|file| fs::write(empty.join(file), ""))?;
    let program = format!("/{}/spinglass", archive_name());
    let command = || {
        let mut command = Command::new("unshare");
        command.args(["--map-root-user", "--mount", "sh", "-c", ALONE]).arg(&empty).arg(&program);
        command.env_clear().env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin");
        command
    };
    tried(&command, "/")
}

/// Unpacks the Debian package, and runs its programs.
pub(super) fn deb(release: &Release) -> Result<String> {
    let place = release.folder("installed-deb")?;
    let files = fs::read_dir(folder())?.flatten().map(|entry| entry.path());
    let mut packages = files.filter(|path| path.extension().is_some_and(|ending| ending == "deb"));
    let package = packages.next().context("there is no package")?;
    done(Command::new("dpkg-deb").arg("--extract").arg(package).arg(&place))?;
    has_all(&place, &INSTALLED)?;
    let program = place.join("usr/bin/spinglass");
    starts_laboratory(&program)?;
    tried(&|| Command::new(&program), &format!("{}/", place.display()))
}

fn has_all(folder: &Path, files: &[&str]) -> Result<()> {
    let missing = files.iter().find(|file| !folder.join(file).exists());
    ensure!(missing.is_none(), "there is no {missing:?}");
    Ok(())
}

/// Checks that `program` finds `spinglass-lab` in its own folder, by listing the lab's scenarios.
pub(super) fn starts_laboratory(program: &Path) -> Result<()> {
    let mut command = Command::new(program);
    let scenarios = done_soon(command.args(["lab", "run", "--json"]).env("PATH", ""))?.concat();
    ensure!(scenarios.contains("\"figure1\""), "the laboratory says {scenarios:?}");
    Ok(())
}

/// Smoke-tests a packaged binary: checks its version, joins two agents by host name, lists their
/// members, and makes both leave. `folder` is their socket directory, as the binary sees it.
fn tried(program: &dyn Fn() -> Command, folder: &str) -> Result<String> {
    let version = done_soon(program().arg("--version"))?.concat();
    ensure!(version.ends_with(env!("CARGO_PKG_VERSION")), "it says that it is {version:?}");
    let port = UdpSocket::bind("127.0.0.1:0")?.local_addr()?.port();
    let (first, second) = (format!("{folder}first.sock"), format!("{folder}second.sock"));
    let mut agents = [
        agent(program(), &first, &["--bind", &format!("127.0.0.1:{port}")])?,
        agent(program(), &second, &["--bind", "127.0.0.1:0", "--seeds", &seed(port, folder)])?,
    ];
    let asked = |socket: &str, words: &[&str]| {
        done_soon(program().args(words).env("SPINGLASS_SOCKET", socket))
    };
    let attempts = 0..300;
    let met = attempts.into_iter().find_map(|_| {
        std::thread::sleep(std::time::Duration::from_millis(100));
        let members = asked(&second, &["members", "--json"]).ok()?;
        let members: Value = serde_json::from_str(&members.concat()).ok()?;
        members.as_array().filter(|members| members.len() == 2).map(Vec::len)
    });
    ensure!(met.is_some(), "two agents do not find each other by a name");
    for (socket, agent) in [&first, &second].into_iter().zip(&mut agents) {
        asked(socket, &["leave"])?;
        let ended = agent.process.wait_within(super::TRY_TIME)?;
        ensure!(ended.is_some(), "an agent does not end");
    }
    Ok(format!("{version}; agents start, meet by a name, answer and end"))
}

/// Returns the first agent's address as `hostname:port`. In the chroot, the host name is one that
/// only the chroot's `/etc/hosts` contains.
fn seed(port: u16, folder: &str) -> String {
    let name = if folder == "/" { NAME } else { "localhost" };
    format!("{name}:{port}")
}

/// Starts an agent, and waits until it reports its socket.
fn agent(mut program: Command, socket: &str, words: &[&str]) -> Result<Agent> {
    program.args(["agent", "--json", "--no-sql", "--http", "127.0.0.1:0"]).args(words);
    program.env("SPINGLASS_SOCKET", socket).stderr(Stdio::null());
    let agent = Agent::try_start(&mut program).context("the agent does not start")?;
    ensure!(agent.started["socket"] == socket, "the agent says {}", agent.started);
    Ok(agent)
}
