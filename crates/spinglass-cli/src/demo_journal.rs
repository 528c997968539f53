//! The demo of a journal that loses a holder. Its three holders are real agents on loopback.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use serde::Serialize;
use spinglass::{
    GroupKeys, HolderState, Journal, JournalEvent, JournalStart, Node, Store, StoreOptions,
    VotingRole,
};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};
use tokio::time::{Instant, sleep};

use crate::output::{Format, Verdict};
use crate::socket::protocol::Started;

const HOLDERS: [&str; 3] = ["a", "b", "c"];
const TOPIC: &str = "sales/new";
/// The publisher waits for the receipts of each batch.
const BATCH: u64 = 100;
const BATCH_PAUSE: Duration = Duration::from_millis(20);
/// The time of publishing before the kill, and after it.
const HALF: Duration = Duration::from_secs(3);

/// The output of `demo --journal --json`.
#[derive(Debug, Serialize)]
struct Report {
    acknowledged: u64,
    read: u64,
    killed: String,
    longest_wait_seconds: f64,
}

/// # Errors
/// The agents do not start, or a message is missing.
pub(crate) async fn run(format: Format) -> Result<Verdict> {
    let folder = tempfile::Builder::new().prefix("spinglass-demo-").tempdir()?;
    let keys = GroupKeys::generate();
    keys.store(&folder.path().join("group.key"), false)?;
    format.say("starting three agents on loopback");
    let (mut agents, mut seeds) = (BTreeMap::new(), Vec::new());
    for name in HOLDERS {
        let (agent, address) = start_agent(folder.path(), name, &seeds).await?;
        agents.insert(name, agent);
        seeds.push(address);
    }
    let node = Node::builder().group_key(keys).seeds(seeds).start().await?;
    let _store = Store::with_options(&node, StoreOptions::default().role(VotingRole::Client));
    let journal = node.journals().open(TOPIC).await?;
    let leader = wait_for_holders(&journal).await;
    format
        .say(&format!("{} hold the journal, and {leader} leads it", journal.holders().join(", ")));
    let mut sales = Sales { journal, acknowledged: 0, longest_wait: Duration::ZERO };
    sales.publish().await?;
    format.say(&format!("{} messages have receipts; killing {leader}", sales.acknowledged));
    agents.get_mut(leader.as_str()).context("the leader is unknown")?.kill().await?;
    sales.publish().await?;
    let report = Report {
        acknowledged: sales.acknowledged,
        read: sales.read().await?,
        killed: leader,
        longest_wait_seconds: sales.longest_wait.as_secs_f64(),
    };
    for agent in agents.values_mut() {
        agent.kill().await?;
    }
    format.print(&report, |Report { read, longest_wait_seconds: wait, .. }| {
        format!("receipts paused for {wait:.1} s. The journal has all {read} messages, in order\n")
    })?;
    Ok(Verdict::Good)
}

async fn start_agent(
    folder: &Path,
    name: &str,
    seeds: &[SocketAddr],
) -> Result<(Child, SocketAddr)> {
    let options = "agent --json --log-level error --bind 127.0.0.1:0 --group-key group.key \
                   --no-http --no-sql --store-role server --store-expect 3";
    let mut command = Command::new(std::env::current_exe()?);
    command.args(options.split(' ')).args(["--name", name, "--data-dir", name]);
    command.arg("--socket").arg(format!("{name}.sock"));
    for seed in seeds {
        command.arg("--seeds").arg(seed.to_string());
    }
    // The user's variables could make it join a real fleet.
    command.env_clear().current_dir(folder).stdout(Stdio::piped()).kill_on_drop(true);
    let (mut agent, mut line) = (command.spawn()?, String::new());
    BufReader::new(agent.stdout.as_mut().context("no output")?).read_line(&mut line).await?;
    let started: Started = serde_json::from_str(&line).context("an agent has not started")?;
    Ok((agent, started.address.parse()?))
}

/// Waits until the journal can lose a holder, and returns its leader's name.
async fn wait_for_holders(journal: &Journal) -> String {
    loop {
        let status = journal.status().await;
        let leader = status.holders.iter().find(|holder| holder.state == HolderState::Leader);
        if let Some(leader) = leader
            .filter(|it| status.tolerated_failures() > 0 && HOLDERS.contains(&it.name.as_str()))
        {
            return leader.name.clone();
        }
        sleep(BATCH_PAUSE).await;
    }
}

/// Messages that are their own numbers.
struct Sales {
    journal: Journal,
    acknowledged: u64,
    longest_wait: Duration,
}

impl Sales {
    async fn publish(&mut self) -> Result<()> {
        let end = Instant::now() + HALF;
        while Instant::now() < end {
            let (began, mut receipts) = (Instant::now(), Vec::new());
            for number in self.acknowledged..self.acknowledged + BATCH {
                receipts.push(self.journal.publish(TOPIC, number.to_string()).await?);
            }
            for receipt in receipts {
                receipt.await?;
                self.acknowledged += 1;
            }
            self.longest_wait = self.longest_wait.max(began.elapsed());
            sleep(BATCH_PAUSE).await;
        }
        Ok(())
    }

    /// Checks the whole journal, and returns the number of its messages.
    async fn read(&self) -> Result<u64> {
        let count = self.journal.read(TOPIC, JournalStart::New).await?.first_offset() - 1;
        let mut reader = self.journal.read(TOPIC, JournalStart::Oldest).await?;
        for number in 0..count {
            match reader.next().await? {
                JournalEvent::Message(message) if message.payload == number.to_string() => (),
                other => bail!("the journal has {other:?} in place of message {number}"),
            }
        }
        ensure!(
            count == self.acknowledged,
            "the journal has {count} of {} messages",
            self.acknowledged
        );
        Ok(count)
    }
}
