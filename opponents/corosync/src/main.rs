//! A Corosync node with a client of its closed process groups, controlled by `spinglass lab
//! opponents` as described in docs/lab/add-a-system.md.
//!
//! Each member runs a daemon of its own, at the defaults but for the addresses. A machine has one
//! set of files and one name for it, so each member gets private ones: that needs root.

mod cpg;

use std::fmt::Write as _;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::{Signal, set_parent_process_death_signal};
use spinglass_opponent_member::load::Publisher;
use spinglass_opponent_member::protocol::{About, Setup};
use spinglass_opponent_member::{Client, Member, run};

use cpg::{Group, Sender};

const GROUP: &str = "measured";
/// The port at which Corosync's nodes hear each other, each at an address of its own.
const PORT: u16 = 5405;
const CONFIG: &str = "/run/corosync.conf";
/// The variable that says that this process has private files already.
const PRIVATE: &str = "SPINGLASS_OPPONENT_PRIVATE";
/// The argument of the process that becomes the daemon.
const AS_DAEMON: &str = "daemon";
/// Gives the member its own `/run` and `/var/lib/corosync`, and sockets in files there instead of
/// names that the whole machine shares. Debian's packages install the daemon where only root's PATH
/// leads.
const PREPARE: &str = "
set -e
PATH=$PATH:/usr/sbin
mount -t tmpfs tmpfs /run
mkdir -p /run/etc /run/work /run/state /var/lib/corosync
mount -t overlay overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/work /etc
mkdir -p /etc/libqb
touch /etc/libqb/force-filesystem-sockets
mount --bind /run/state /var/lib/corosync
exec \"$0\"";
/// Time that all members may take to see each other, and time between two tries to reach the
/// daemon.
const JOIN_TIME: Duration = Duration::from_secs(60);
const START_TRIES: u32 = 200;
const START_PAUSE: Duration = Duration::from_millis(50);
/// Time until the next try, if Corosync takes no more messages for now.
const RETRY: Duration = Duration::from_millis(1);

struct Node {
    index: usize,
    daemon: Child,
    group: Option<Group>,
}

#[derive(Clone)]
struct Topic(Sender);

impl Publisher for Topic {
    async fn offer(&self, message: Vec<u8>) -> Result<()> {
        while !self.0.send(&message)? {
            tokio::time::sleep(RETRY).await;
        }
        Ok(())
    }
}

impl Member for Node {
    async fn start(setup: &Setup) -> Result<(Self, SocketAddr, About)> {
        let output = Command::new("corosync").arg("-v").output();
        let output = output.context("install Debian's packages corosync and libcpg-dev")?;
        let told = String::from_utf8_lossy(&output.stdout);
        let version = told.split('\'').nth(1).unwrap_or_default();
        let daemon = Command::new(std::env::current_exe()?)
            .arg(AS_DAEMON)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()?;
        let about = About {
            name: format!("Corosync {version}"),
            protection: "in clear".into(),
            processes: vec![daemon.id().try_into()?],
        };
        let last = u8::try_from(setup.index + 1).context("too many members")?;
        let address = SocketAddr::new(IpAddr::V4(Ipv4Addr::new(127, 0, 77, last)), PORT);
        Ok((Self { index: setup.index, daemon, group: None }, address, about))
    }
}

impl Client for Node {
    type Publisher = Topic;

    async fn join(&mut self, members: usize, _: &[SocketAddr]) -> Result<Topic> {
        let named = Command::new("hostname").arg(format!("n{}", self.index + 1)).status()?;
        ensure!(named.success(), "the member can't have a name of its own");
        let whole = format!("{CONFIG}.new");
        std::fs::write(&whole, config(members)?)?;
        std::fs::rename(&whole, CONFIG)?;
        let mut tries = 0;
        let mut group = loop {
            match Group::join(GROUP) {
                Ok(group) => break group,
                Err(error) if tries == START_TRIES => return Err(error),
                Err(_) => tries += 1,
            }
            tokio::time::sleep(START_PAUSE).await;
        };
        let complete = async {
            while group.members() < members {
                group.hear(|_| ()).await?;
            }
            anyhow::Ok(())
        };
        tokio::time::timeout(JOIN_TIME, complete).await.context("some members are missing")??;
        let sender = group.sender();
        self.group = Some(group);
        Ok(Topic(sender))
    }

    async fn hear(&mut self, take: impl FnMut(&[u8])) -> Result<()> {
        self.group.as_mut().context("not joined yet")?.hear(take).await
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // It may have ended by itself.
        let _ = self.daemon.kill();
        let _ = self.daemon.wait();
    }
}

/// The configuration of a cluster with so many nodes.
fn config(members: usize) -> Result<String> {
    let mut text = String::from(
        "totem {\n version: 2\n cluster_name: measured\n transport: knet\n crypto_cipher: none\n \
         crypto_hash: none\n}\nlogging {\n to_syslog: no\n}\nnodelist {\n",
    );
    for number in 1..=members {
        write!(
            text,
            " node {{\n  ring0_addr: 127.0.77.{number}\n  nodeid: {number}\n  name: n{number}\n }}\n"
        )?;
    }
    text.push_str("}\n");
    Ok(text)
}

fn main() -> Result<()> {
    if std::env::args().nth(1).as_deref() == Some(AS_DAEMON) {
        // The daemon ends with the member.
        set_parent_process_death_signal(Some(Signal::KILL))?;
        // All members are known only after they have started.
        while !Path::new(CONFIG).exists() {
            std::thread::sleep(START_PAUSE);
        }
        return Err(Command::new("corosync").args(["-f", "-c", CONFIG]).exec())
            .context("cannot run corosync");
    }
    if std::env::var_os(PRIVATE).is_none() {
        let words = ["--mount", "--uts", "--propagation", "private", "sh", "-c", PREPARE];
        let own = std::env::current_exe()?;
        return Err(Command::new("unshare").args(words).arg(own).env(PRIVATE, "1").exec())
            .context("cannot run unshare");
    }
    // One thread, since the kernel ends the daemon with the thread that started it.
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(run::<Node>())
}
