//! `spinglass summary`: functions that compute a zone's row from its many rows.

mod wait;

use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use clap::Subcommand;
use serde_json::{Map, Value as Json};
use spinglass_agent::escape::{plain, plain_lines};
use spinglass_agent::internal::{FLEET_NAME, FLEET_SQL};
use spinglass_agent::types::{Explained, SummaryInfo};

use crate::duration;
use crate::error::Code;
use crate::output::{Format, Verdict};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request};
use crate::values::shown;

/// The subcommands of `spinglass summary`, which manage SQL aggregations over the membership table.
#[derive(Debug, Subcommand)]
#[command(after_help = "\
Examples:
  spinglass summary install load 'SELECT MIN(load) AS load FROM zone'
  spinglass summary install rush 'SELECT MAX(load) AS peak FROM zone' --for 30d
  spinglass summary list
  spinglass summary explain load
  spinglass summary explain 'SELECT TOP(3, id BY load) AS busy FROM zone WHERE up'
  spinglass summary remove load

A function applies in the zone where it is installed and in every zone below it, on every machine,
within a few rounds. A zone's value of an attribute feeds the same function one level higher, so
MIN(load) AS load is the least load of all hosts at the root.

A text has up to 4,096 bytes. A machine must fetch a long one before it applies there.")]
pub(crate) enum SummaryCommand {
    /// Install a function, or replace the one of this name
    Install {
        /// The function's name
        name: String,
        /// The function: SELECT ... AS name, ... FROM zone [WHERE ...]; optional for the predefined
        /// function `fleet`
        sql: Option<String>,
        /// The topmost zone in which it applies
        #[arg(long, default_value = "/")]
        zone: String,
        /// Remove the function after this time, such as 90s, 12h or 30d [default: never]
        #[arg(long = "for", value_name = "TIME", value_parser = duration::parse)]
        lasts: Option<Duration>,
        /// Do not wait until the zones show its outputs, which takes some seconds
        #[arg(long)]
        no_wait: bool,
        #[command(flatten)]
        client: Client,
    },
    /// List the functions in force
    List {
        /// The zone whose functions are listed [default: the agent's region]
        #[arg(long)]
        zone: Option<String>,
        #[command(flatten)]
        client: Client,
    },
    /// Remove a function where it was installed
    Remove {
        /// The function's name
        name: String,
        /// The zone where it was installed
        #[arg(long, default_value = "/")]
        zone: String,
        #[command(flatten)]
        client: Client,
    },
    /// Show what a function costs, and its result on a zone's current rows
    Explain {
        /// The name of a function in force, or the text of a new one
        function: String,
        /// The zone on whose rows the function is evaluated [default: the agent's region]
        #[arg(long)]
        zone: Option<String>,
        #[command(flatten)]
        client: Client,
    },
}

/// Runs `spinglass summary`, which installs, lists, removes or explains summary (aggregation)
/// functions.
///
/// # Errors
/// No agent runs, or it refuses.
pub(crate) async fn summary(command: &SummaryCommand, format: Format) -> Result<Verdict> {
    match command {
        SummaryCommand::Install { name, sql, zone, lasts: ttl, no_wait, client } => {
            let sql = match sql.as_deref() {
                Some(sql) => sql,
                None if name == FLEET_NAME => FLEET_SQL,
                None => bail!(
                    Code::Invalid
                        .with(format!("missing the SQL of {name:?}: SELECT ... AS name FROM zone"))
                ),
            };
            let (place, text) = (zone.clone(), sql.to_owned());
            let ttl_ms = ttl.map(|ttl| u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX));
            let request =
                Request::Install { zone: place, name: name.clone(), sql: text, lasts_ms: ttl_ms };
            let done = client.call(&request).await?;
            let late = if *no_wait { None } else { wait::wait(client, zone, sql).await? };
            format.print(&done, |_| match late {
                _ if *no_wait => String::from("installed; gossip spreads it\n"),
                None => String::from("installed\n"),
                Some(late) => format!("installed; {late}\n"),
            })?;
        }
        SummaryCommand::List { zone, client } => {
            format.print(&list(client, zone.clone()).await?, |summaries| listed(summaries))?;
        }
        SummaryCommand::Remove { name, zone, client } => {
            let (zone, name) = (zone.clone(), name.clone());
            let done = client.call(&Request::Remove { zone, name }).await?;
            format.print(&done, |_| String::from("removed; gossip spreads it\n"))?;
        }
        SummaryCommand::Explain { function, zone, client } => {
            let explained = explain(client, function, zone.clone()).await?;
            format.print(&explained, explained_text)?;
        }
    }
    Ok(Verdict::Good)
}

async fn list(client: &Client, zone: Option<String>) -> Result<Vec<SummaryInfo>> {
    match client.call(&Request::Summaries { zone }).await? {
        Answer::Summaries(summaries) => Ok(summaries),
        _ => Err(unexpected()),
    }
}

fn listed(summaries: &[SummaryInfo]) -> String {
    let mut text = String::new();
    for summary in summaries {
        let zone = summary.zone.as_deref().unwrap_or("built in");
        let left = summary.seconds_left.map(Duration::from_secs);
        let left =
            left.map_or_else(String::new, |left| format!(", {} left", duration::shown(left)));
        let (name, zone, sql) = (plain(&summary.name), plain(zone), plain_lines(&summary.sql));
        text += &format!("{name} ({zone}{left})\n    {sql}\n");
    }
    text
}

async fn explain(client: &Client, function: &str, zone: Option<String>) -> Result<Explained> {
    let is_text = function.trim_start().to_ascii_lowercase().starts_with("select");
    let sql = if is_text {
        function.to_owned()
    } else {
        let summaries = list(client, zone.clone()).await?;
        let found = summaries.into_iter().find(|summary| summary.name == function);
        found
            .with_context(|| {
                Code::NotFound.with(format!("no summary is called {function:?} here"))
            })?
            .sql
    };
    let zone = match zone {
        Some(zone) => zone,
        None => region(client).await?,
    };
    match client.call(&Request::Explain { zone, sql }).await? {
        Answer::Explained(explained) => Ok(explained),
        _ => Err(unexpected()),
    }
}

async fn region(client: &Client) -> Result<String> {
    match client.call(&Request::Zones { zone: None }).await? {
        Answer::Zones(zones) => Ok(zones.last().map(|zone| zone.path.clone()).unwrap_or_default()),
        _ => Err(unexpected()),
    }
}

fn explained_text(explained: &Explained) -> String {
    let Explained { zone, sql, inputs, outputs, rows, .. } = explained;
    let mut text =
        format!("{sql}\n  reads    {}\n  gives    {}\n", inputs.join(", "), outputs.join(", "));
    text += &format!(
        "  costs    {} steps a row; {} steps of {} for the {rows} rows of {zone}\n",
        explained.steps_per_row, explained.steps, explained.steps_max
    );
    text += &format!(
        "  takes    {} bytes of {} in the zone's row\n",
        explained.bytes, explained.bytes_max
    );
    text += &format!("  yields   {}\n", pairs(&explained.yields));
    for error in &explained.errors {
        text += &format!("  no value {}\n", plain(error));
    }
    text
}

fn pairs(row: &Map<String, Json>) -> String {
    row.iter()
        .map(|(name, value)| format!("{name} {}", plain(&shown(value))))
        .collect::<Vec<_>>()
        .join("  ")
}
