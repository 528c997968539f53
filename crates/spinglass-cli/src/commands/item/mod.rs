//! `spinglass item`: put, delete, list and watch items through this machine's agent.

mod put;
mod watch;

use std::time::Duration;

use anyhow::{Result, ensure};
use clap::{Args, Subcommand};
use serde_json::{Value as Json, json};
use spinglass_agent::escape::plain;
use spinglass_agent::items::{INCOMPLETE, ItemInfo, QUERY_TIMEOUT_MAX};

use crate::duration;
use crate::output::{Format, Verdict, while_read};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::items::{ItemWrite, Selection};

/// The subcommands of `spinglass item`, which manage items: replicated, keyed records that expire.
#[derive(Debug, Subcommand)]
#[command(after_help = "\
Examples:
  decode-ais | spinglass item put --key mmsi --ttl 10m harbour/ships
  spinglass item list harbour/ships
  spinglass item watch 'harbour/#' --where 'speed > 15'
  spinglass item delete harbour/ships 244670316

An item belongs to the agent that put it. Items stay available on both sides of a partition.")]
pub(crate) enum ItemCommand {
    /// Put each line of standard input, a JSON object, as an item
    Put(put::Put),
    /// Withdraw an item that this agent has put
    Delete {
        /// The topic
        topic: String,
        /// The item's key
        #[arg(allow_negative_numbers = true)]
        key: String,
        #[command(flatten)]
        client: Client,
    },
    /// Print the matching items; exit with 1 if some may be missing
    List {
        #[command(flatten)]
        read: Read,
        /// How long the agent may take to fetch a topic, up to 1m
        #[arg(long, value_name = "TIME", default_value = "10s", value_parser = parse_timeout)]
        timeout: Duration,
    },
    /// Print the matching items, then each one that enters, changes or leaves
    Watch(Read),
}

/// The command-line arguments shared by `item list` and `item watch`: a topic and an optional SQL
/// filter.
#[derive(Debug, Args)]
pub(crate) struct Read {
    /// A topic, or a pattern such as 'harbour/#'
    topic: String,
    /// Only items whose fields match this SQL condition, such as 'speed > 15'
    #[arg(long = "where", value_name = "CONDITION")]
    condition: Option<String>,
    #[command(flatten)]
    client: Client,
}

impl Read {
    fn selection(&self) -> Selection {
        Selection { topics: self.topic.clone(), condition: self.condition.clone() }
    }
}

fn parse_timeout(text: &str) -> Result<Duration> {
    let timeout = duration::parse(text)?;
    ensure!(timeout <= QUERY_TIMEOUT_MAX, "the longest is {}", duration::shown(QUERY_TIMEOUT_MAX));
    Ok(timeout)
}

pub(crate) async fn run(command: &ItemCommand, format: Format) -> Result<Verdict> {
    match command {
        ItemCommand::Put(options) => put::run(options, format).await,
        ItemCommand::Watch(read) => while_read(watch::run(read, format)).await,
        ItemCommand::Delete { topic, key, client } => {
            let write = ItemWrite::Delete { topic: topic.clone(), key: key.clone() };
            let existed = client.write_items(&[write]).await?.pop().ok_or_else(unexpected)??;
            if !existed {
                format.say(
                    "this agent held no such item. If it put one before a restart, that is \
                     deleted; other publishers' items stay",
                );
            }
            format.print(&json!({ "existed": existed }), |_| String::new())?;
            Ok(Verdict::Good)
        }
        ItemCommand::List { read, timeout } => {
            let (items, complete) = read.client.query_items(read.selection(), *timeout).await?;
            let report = json!({ "complete": complete, "items": items });
            format.print(&report, |_| items.iter().map(line).collect())?;
            if !complete {
                format.say(INCOMPLETE);
            }
            Ok(complete.into())
        }
    }
}

/// An item's topic, key, publisher and fields, escaped and separated by tabs.
fn line(item: &ItemInfo) -> String {
    let fields = Json::Object(item.fields.clone()).to_string();
    [&item.topic, &item.key, &item.publisher, &fields].map(|cell| plain(cell)).join("\t") + "\n"
}
