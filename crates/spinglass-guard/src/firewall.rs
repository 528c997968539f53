//! Enforces bans in one nftables table. Each change is one transaction, and each element has a
//! kernel timeout, so bans end even if the guard dies.

use std::collections::BTreeMap;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use spinglass::items::TTL_MAX;
use tokio::io::AsyncWriteExt as _;
use tokio::time::{Instant, timeout};

use crate::Key;
use crate::address::Address;
use crate::config::Config;
use crate::verdict::Ban;

const TABLE: &str = "inet spinglass_guard";
const NFT_TIMEOUT: Duration = Duration::from_secs(30);
/// How often to verify the guard's nftables table, since a firewall reload may delete it or restore
/// a saved copy.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
const RETRY_DELAY: Duration = Duration::from_secs(2);

/// The nftables table that enforces the guard's bans. Dropping this value deletes the table.
#[derive(Debug)]
pub(crate) struct Firewall {
    config: Arc<Config>,
    check_at: Instant,
    /// The [`outline`] of the nftables table as this guard built it, kept to detect outside
    /// changes.
    outline: String,
    /// The error from the last rebuild of the nftables table, if it failed.
    pub(crate) error: Option<String>,
    pub(crate) errors: u64,
}

impl Firewall {
    /// Creates an nftables table without bans. If no rule is enforced, only deletes any table left
    /// by a killed guard, and returns `None`.
    pub(crate) async fn start(config: Arc<Config>) -> Result<Option<Self>> {
        if !config.rules.iter().any(|rule| rule.enforce) {
            // A guard that only reports needs neither nft nor the right to use it.
            if outline().await.is_ok() {
                delete_table();
            }
            return Ok(None);
        }
        let built = build(&table(&config)).await;
        let outline = built.context("`enforce = true` needs nftables and CAP_NET_ADMIN")?;
        let check_at = Instant::now() + CHECK_INTERVAL;
        Ok(Some(Self { config, check_at, outline, error: None, errors: 0 }))
    }

    /// Applies the changed bans to the nftables table, and rebuilds the table if that fails or
    /// another program has modified it.
    pub(crate) async fn update(&mut self, bans: &BTreeMap<Key, Ban>, changed: &[Key], now: u64) {
        let is_due = self.check_at <= Instant::now();
        if self.error.is_none() {
            let script = self.removals(changed) + &self.additions(bans, changed.iter(), now);
            let is_applied = script.is_empty() || nft(&script).await.is_ok();
            if is_applied && (!is_due || self.is_intact().await) {
                return;
            }
            tracing::warn!("the table {TABLE} is missing or out of date: building it again");
            self.errors += 1;
        } else if !is_due {
            return;
        }
        let script = table(&self.config) + &self.additions(bans, bans.keys(), now);
        let built = build(&script).await.map(|outline| self.outline = outline);
        self.error = built.err().map(|it| format!("bans are not enforced: {it:#}"));
        self.errors += u64::from(self.error.is_some());
        self.check_at = Instant::now() + RETRY_DELAY;
    }

    async fn is_intact(&mut self) -> bool {
        self.check_at = Instant::now() + CHECK_INTERVAL;
        outline().await.is_ok_and(|it| it == self.outline)
    }

    /// Returns the `nft` commands that lift the bans of `keys`. Each element is added first, since
    /// deleting one that has timed out is an error.
    fn removals(&self, keys: &[Key]) -> String {
        self.elements("add", keys.iter().map(|key| (*key, Some(1))))
            + &self.elements("delete", keys.iter().map(|key| (*key, None)))
    }

    fn additions<'a>(
        &self,
        bans: &BTreeMap<Key, Ban>,
        keys: impl Iterator<Item = &'a Key>,
        now: u64,
    ) -> String {
        let seconds = |ban: &Ban| ban.until_ms.saturating_sub(now).div_ceil(1000);
        self.elements("add", keys.filter_map(|key| Some((*key, Some(seconds(bans.get(key)?))))))
    }

    fn elements(&self, verb: &str, elements: impl Iterator<Item = (Key, Option<u64>)>) -> String {
        let mut sets = BTreeMap::<_, String>::new();
        for (key, seconds) in elements.filter(|(key, _)| self.config.rules[key.rule].enforce) {
            let family = if matches!(key.address, Address::V4(_)) { "v4" } else { "v6" };
            let list = sets.entry((family, &self.config.rules[key.rule].name)).or_default();
            // A timeout of 0 would mean none.
            let timeout = seconds.map(|it| format!(" timeout {}s", it.clamp(1, TTL_MAX.as_secs())));
            *list += &format!("{}{},\n", key.address.network().addr(), timeout.unwrap_or_default());
        }
        let command = |((family, rule), list)| {
            format!("{verb} element {TABLE} {family}_{rule} {{\n{list}}}\n")
        };
        sets.into_iter().map(command).collect()
    }
}

impl Drop for Firewall {
    fn drop(&mut self) {
        delete_table();
    }
}

fn delete_table() {
    let deleted = Command::new("nft").arg(format!("delete table {TABLE}")).output();
    if !deleted.is_ok_and(|output| output.status.success()) {
        tracing::warn!("cannot delete the table {TABLE}: its bans will expire");
    }
}

async fn build(script: &str) -> Result<String> {
    nft(script).await?;
    outline().await
}

/// Lists the nftables table, its sets and rules with their handles, as a fingerprint. The kernel
/// never reuses a handle, so a restored copy differs.
async fn outline() -> Result<String> {
    let listing = nft(&format!("list table {TABLE}\n")).await?;
    Ok(listing.lines().filter(|line| line.contains("# handle")).collect())
}

/// Returns the `nft` script that recreates the guard's nftables table without any bans.
fn table(config: &Config) -> String {
    let mut script = format!(
        "add table {TABLE}\ndelete table {TABLE}\nadd table {TABLE}\n\
         add chain {TABLE} input {{ type filter hook input priority -10; policy accept; }}\n\
         add rule {TABLE} input iif lo accept\n"
    );
    for rule in config.rules.iter().filter(|rule| rule.enforce) {
        let ports = rule.ports.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        for (family, source) in [("v4", "ip saddr"), ("v6", "ip6 saddr & ffff:ffff:ffff:ffff::")] {
            let set = format!("{family}_{}", rule.name);
            script += &format!(
                "add set {TABLE} {set} {{ type ip{family}_addr; flags timeout; }}\n\
                 add rule {TABLE} input tcp dport {{ {ports} }} {source} @{set} \
                 reject with tcp reset\n"
            );
        }
    }
    script
}

async fn nft(script: &str) -> Result<String> {
    let mut command = tokio::process::Command::new("nft");
    command.args(["--terse", "--handle", "--file", "-"]).kill_on_drop(true);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().context("cannot run nft")?;
    let mut input = child.stdin.take().context("nft has no input")?;
    let write = async move { input.write_all(script.as_bytes()).await };
    let finish = async { tokio::join!(write, child.wait_with_output()) };
    let (written, output) = timeout(NFT_TIMEOUT, finish).await.context("nft does not finish")?;
    let output = output?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "nft: {}", errors.lines().next().unwrap_or("failed"));
    written?;
    Ok(String::from_utf8_lossy(&output.stdout).into())
}
