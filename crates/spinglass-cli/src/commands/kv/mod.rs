//! `spinglass kv`: reads and writes the fleet's store through the local agent.

mod backup;
mod client;
mod display;
mod recover;
mod status;
mod watch;

use std::io::{IsTerminal as _, Read as _};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use clap::Subcommand;
use serde_json::json;
use spinglass::StoreError;
use spinglass_agent::types::EntryInfo;

use crate::duration;
use crate::error::Code;
use crate::output::{Format, Verdict, while_read};
use crate::socket::client::Client;
use crate::socket::delivery::Form;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Hex, StoreRequest};

/// The subcommands of `spinglass kv`, which operate on the fleet's key-value store.
#[derive(Debug, Subcommand)]
#[command(after_help = "\
Examples:
  spinglass kv set config/colour blue
  spinglass kv get config/colour
  spinglass kv get --raw config/app > app.json
  spinglass kv cas config/colour 17 red      only if its revision is still 17; 0: only if it is new
  spinglass kv list config/
  spinglass kv watch config/                 one line for each change
  spinglass kv delete config/colour
  spinglass kv delete --prefix config/       all keys below, at once
  spinglass kv set --ttl 30s alive/web1 yes  expires unless it is set again
  spinglass kv export > backup.json          and later: spinglass kv import < backup.json
  spinglass kv status                        where the store is kept, and what it survives

All machines see the same values in the same order. A few agents (the keepers) replicate them on
their disks.")]
pub(crate) enum KvCommand {
    /// Print a key's value
    Get {
        /// The key
        key: String,
        /// Print the value as it is, with no newline added
        #[arg(long)]
        raw: bool,
        #[command(flatten)]
        client: Client,
    },
    /// Set a key
    #[command(visible_alias = "put")]
    Set {
        /// The key
        key: String,
        /// The value [default: standard input]
        value: Option<String>,
        /// Delete the key after this time, such as 30s or 12h, unless it is set again [default:
        /// never]
        #[arg(long, value_name = "TIME", value_parser = duration::parse)]
        ttl: Option<Duration>,
        #[command(flatten)]
        client: Client,
    },
    /// Compare and set: set a key only if it has the given revision
    Cas {
        /// The key
        key: String,
        /// The revision that the key must have; 0 means that it must not exist
        revision: u64,
        /// The value [default: standard input]
        value: Option<String>,
        /// Delete the key after this time, unless it is set again [default: the key's TTL starts
        /// again, if it has one]
        #[arg(long, value_name = "TIME", value_parser = duration::parse)]
        ttl: Option<Duration>,
        #[command(flatten)]
        client: Client,
    },
    /// List keys with their revisions and values
    #[command(visible_alias = "ls")]
    List {
        /// Only keys with this prefix
        #[arg(default_value = "")]
        prefix: String,
        #[command(flatten)]
        client: Client,
    },
    /// Print keys, and then each change
    Watch {
        /// Only keys with this prefix
        #[arg(default_value = "")]
        prefix: String,
        /// Print only the changes after this revision; if the history does not reach back to it,
        /// print `reset` and the current keys
        #[arg(long, value_name = "REVISION")]
        from: Option<u64>,
        #[command(flatten)]
        client: Client,
    },
    /// Delete a key, or all keys with a prefix
    #[command(visible_aliases = ["del", "rm"])]
    Delete {
        /// The key
        #[arg(required_unless_present = "all")]
        key: Option<String>,
        /// Delete all keys that begin with KEY, atomically; KEY must not be empty
        #[arg(long, conflicts_with = "revision")]
        prefix: bool,
        /// Delete every key of the store
        #[arg(long, conflicts_with_all = ["key", "prefix", "revision"])]
        all: bool,
        /// Delete the key only if it has this revision
        #[arg(long = "if", value_name = "REVISION")]
        revision: Option<u64>,
        #[command(flatten)]
        client: Client,
    },
    /// Back up the store: write a consistent snapshot to standard output, as JSON
    Export {
        /// Only keys with this prefix
        #[arg(default_value = "")]
        prefix: String,
        /// Export the store that was displaced when two stores met, which an agent without a data
        /// directory holds in memory
        #[arg(long)]
        displaced: bool,
        #[command(flatten)]
        client: Client,
    },
    /// Restore the keys of an export; other keys are left unchanged
    Import {
        /// The export [default: standard input]
        file: Option<PathBuf>,
        /// First delete the keys with the prefix that was exported, once the export has proved
        /// valid
        #[arg(long)]
        replace: bool,
        #[command(flatten)]
        client: Client,
    },
    /// Show where the store is kept, and how many failures it tolerates
    Status {
        #[command(flatten)]
        client: Client,
    },
    /// Dismiss the alarms about a displaced store, a damaged log and a single keeper
    Dismiss {
        #[command(flatten)]
        client: Client,
    },
    /// Recover the store after a permanent loss of quorum
    Recover {
        /// Perform the recovery; without this, only show the surviving agents and what may be lost
        #[arg(long)]
        yes: bool,
        #[command(flatten)]
        client: Client,
    },
}

/// Runs a `spinglass kv` subcommand against the fleet's key-value store, through the local agent.
///
/// # Errors
/// No agent runs, or the store refuses or is unavailable.
pub(crate) async fn kv(command: &KvCommand, format: Format) -> Result<Verdict> {
    match command {
        KvCommand::Get { key, raw, client } => {
            let form = Form::new(*raw, std::io::stdout().is_terminal());
            display::value(&get(key, client).await?, form, format)?;
        }
        KvCommand::Set { key, value, ttl, client } => {
            set(key, value.as_deref(), None, *ttl, client, format).await?;
        }
        KvCommand::Cas { key, revision, value, ttl, client } => {
            set(key, value.as_deref(), Some(*revision), *ttl, client, format).await?;
        }
        KvCommand::List { prefix, client } => {
            let (_, entries) = client::snapshot(client, prefix, false).await?;
            display::list(&entries, format)?;
        }
        KvCommand::Watch { prefix, from, client } => {
            while_read(watch::watch(prefix, *from, client, format)).await?;
        }
        KvCommand::Delete { key: Some(key), prefix: false, revision, client, .. } => {
            let request = StoreRequest::Delete { key: key.clone(), expected: *revision };
            let answer = client::call(client, request).await?;
            if matches!(answer, Answer::Revision(0)) {
                bail!(Code::NotFound.with(format!("there is no key {key:?}")));
            }
            format.print(&answer, |_| String::from("deleted\n"))?;
        }
        KvCommand::Delete { key: Some(prefix), prefix: true, client, .. } => {
            // The agent may still be of version 0.1, which would delete every key.
            if prefix.is_empty() {
                bail!(Code::Invalid.with(StoreError::EmptyPrefix.to_string()));
            }
            let request = StoreRequest::DeletePrefix { prefix: prefix.clone() };
            delete_keys(request, client, format).await?;
        }
        KvCommand::Delete { key: None, client, .. } => {
            delete_keys(StoreRequest::DeleteAll, client, format).await?;
        }
        KvCommand::Export { prefix, displaced, client } => {
            backup::export(prefix, *displaced, client).await?;
        }
        KvCommand::Import { file, replace, client } => {
            backup::import(file.as_deref(), *replace, client, format).await?;
        }
        KvCommand::Status { client } => return status::status(client, format).await,
        KvCommand::Dismiss { client } => {
            client::call(client, StoreRequest::Dismiss).await?;
            format.print(&json!({ "dismissed": true }), |_| String::from("dismissed\n"))?;
        }
        KvCommand::Recover { yes, client } => recover::recover(*yes, client, format).await?,
    }
    Ok(Verdict::Good)
}

async fn get(key: &str, client: &Client) -> Result<EntryInfo> {
    let answer = client::call(client, StoreRequest::Get { key: key.into() }).await?;
    let Answer::Entries(entries) = answer else { return Err(unexpected()) };
    let Some(entry) = entries.into_iter().next() else {
        bail!(Code::NotFound.with(format!("there is no key {key:?}")))
    };
    Ok(entry)
}

async fn delete_keys(request: StoreRequest, client: &Client, format: Format) -> Result<()> {
    let answer = client::call(client, request).await?;
    let Answer::Deleted(count) = answer else { return Err(unexpected()) };
    format.print(&answer, |_| format!("deleted {}\n", display::count(count, "key")))
}

/// Sets `key` to `value`, or to the content of standard input if none is given, and prints the new
/// revision.
async fn set(
    key: &str,
    value: Option<&str>,
    expected: Option<u64>,
    ttl: Option<Duration>,
    client: &Client,
    format: Format,
) -> Result<()> {
    let mut bytes = Vec::from(value.unwrap_or_default());
    if value.is_none() {
        // One byte too many is enough for the store to refuse the value.
        let mut input = std::io::stdin().lock().take(spinglass::VALUE_BYTES_MAX as u64 + 1);
        input.read_to_end(&mut bytes).context("cannot read standard input")?;
    }
    let value = Hex::of(&bytes);
    // The store counts whole seconds, and a key must not expire early.
    let ttl = ttl.map(|ttl| ttl.as_secs().saturating_add(u64::from(ttl.subsec_nanos() > 0)));
    let answer =
        client::call(client, StoreRequest::Set { key: key.into(), value, expected, ttl }).await?;
    let Answer::Revision(revision) = answer else { return Err(unexpected()) };
    format.print(&json!({ "revision": revision }), |_| format!("revision {revision}\n"))
}
