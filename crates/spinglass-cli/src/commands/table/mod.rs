//! `spinglass table`: shows and changes the table through this machine's agent.

mod object;
mod tree;

use std::io::{self, IsTerminal as _};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use serde_json::Value as Json;
use spinglass_agent::types::ZoneInfo;

use self::tree::{View, tree};
use crate::error::Code;
use crate::output::{Format, Verdict, of_terminal, while_read, write};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request, Wire};
use crate::values::{parse, shown};

/// The interval between polls of the agent's table, a local call.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Moves the cursor to the top left and clears what is below.
const CLEAR: &str = "\x1b[H\x1b[2J";

/// Command-line options of `spinglass table`, which shows the membership table or sets its
/// attributes.
#[derive(Debug, Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "\
Examples:
  spinglass table                       the whole tree: the zones on this agent's path
  spinglass table --all                 the same with all attributes, at any width
  spinglass table show /usa             one zone, its rows and their summary
  spinglass table show /eu/paris        the same for any other zone, from agents there
  spinglass table watch                 the tree, live
  spinglass table set load 0.5          an attribute of this agent's row
  spinglass table get load --zone /     one value, for scripts
  spinglass table set doc --file a.xml  a file of up to 16 MiB: the row names it by hash and size
  spinglass table get doc --of web1 --to a.xml     fetches it, from any agent that has it

The zones of the agent's own path are in its memory. Other zones' rows come from agents on the way
there, with signatures that are verified. `spinglass query` finds hosts in all zones at once."
)]
pub(crate) struct TableCommand {
    #[command(subcommand)]
    action: Option<Action>,
    /// Show all attributes, including internal ones, without fitting them to the terminal
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    client: Client,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Show the tree, or one zone
    Show {
        /// Any zone, such as /usa [default: the whole tree]
        zone: Option<String>,
        /// Show all attributes, including internal ones, without fitting them to the terminal
        #[arg(long)]
        all: bool,
        #[command(flatten)]
        client: Client,
    },
    /// Show the tree, and again whenever it changes, until Ctrl-C
    Watch {
        #[command(flatten)]
        client: Client,
    },
    /// Set an attribute of the agent's own row; null removes it
    #[command(after_help = "\
The attribute outlasts a restart of the agent. It overrides the value of the agent's --set, its
settings file or --attributes-from, until that value changes.")]
    Set {
        /// The attribute's name, of a-z, 0-9, '_', '.' and '&'
        name: String,
        /// null, true, false, a number, a JSON list, or else text
        #[arg(allow_hyphen_values = true, required_unless_present = "file")]
        value: Option<String>,
        /// Put this file, of up to 16 MiB, as an object that others can fetch
        #[arg(long, conflicts_with = "value")]
        file: Option<PathBuf>,
        #[command(flatten)]
        client: Client,
    },
    /// Print one attribute, of the agent's own row, of another's or of a zone
    Get {
        /// The attribute's name
        name: String,
        /// Read the attribute from this zone's summary
        #[arg(long)]
        zone: Option<String>,
        /// The agent of the region, or the child of --zone, whose row has the attribute: its name,
        /// or the beginning of an agent's id
        #[arg(long, value_name = "ROW")]
        of: Option<String>,
        /// Download the object that the attribute refers to into this file
        #[arg(long, value_name = "FILE")]
        to: Option<PathBuf>,
        #[command(flatten)]
        client: Client,
    },
}

/// Runs `spinglass table`, which shows or watches the fleet-wide table, or gets or sets an
/// attribute.
///
/// # Errors
/// No agent runs, or it refuses.
pub(crate) async fn table(command: &TableCommand, format: Format) -> Result<Verdict> {
    match &command.action {
        None => show(&command.client, None, command.all, format).await?,
        Some(Action::Show { zone, all, client }) => {
            show(client, zone.as_deref(), *all, format).await?;
        }
        Some(Action::Watch { client }) => while_read(watch(client, format)).await?,
        Some(Action::Set { name, file: Some(file), client, .. }) => {
            object::put(client, name, file, format).await?;
        }
        Some(Action::Set { name, value, client, .. }) => {
            let value = Wire::of(&parse(value.as_deref().unwrap_or("null"))?);
            client.call(&Request::Set { name: name.clone(), value }).await?;
            format.print(&Answer::Done, |_| String::new())?;
        }
        Some(Action::Get { name, zone, of, to, client }) => {
            let value = get(client, name, zone.as_deref(), of.as_deref()).await?;
            match to {
                Some(to) => object::fetch(client, &shown(&value), to, format).await?,
                None => format.print(&value, |value| shown(value) + "\n")?,
            }
        }
    }
    Ok(Verdict::Good)
}

/// Fetches `zone` from the agent or, if it is `None`, every zone from the root down to the agent's
/// region.
pub(crate) async fn zones(client: &Client, zone: Option<&str>) -> Result<Vec<ZoneInfo>> {
    match client.call(&Request::Zones { zone: zone.map(Into::into) }).await? {
        Answer::Zones(zones) => Ok(zones),
        _ => Err(unexpected()),
    }
}

async fn show(client: &Client, zone: Option<&str>, all: bool, format: Format) -> Result<()> {
    let zones = zones(client, zone).await?;
    if let Some(cut) = zones.iter().find(|zone| !zone.whole) {
        eprintln!("spinglass: {} has more rows than one answer holds: some are missing", cut.path);
    }
    let columns = if all { None } else { of_terminal() };
    format.print(&zones, |zones| tree_of(zones, zone, View { all, columns }))
}

fn tree_of(zones: &[ZoneInfo], zone: Option<&str>, view: View) -> String {
    let text = tree(zones, view);
    match (zone, zones.first()) {
        // The first line names the zone that was asked for.
        (Some(_), Some(zone)) if zone.path != "/" => text.replacen('/', &zone.path, 1),
        _ => text,
    }
}

async fn watch(client: &Client, format: Format) -> Result<()> {
    let mut last = String::new();
    loop {
        let zones = zones(client, None).await?;
        let text = match format {
            Format::Text => tree(&zones, View { all: false, columns: of_terminal() }),
            Format::Json => serde_json::to_string(&zones)? + "\n",
        };
        if text != last {
            let clear = format == Format::Text && io::stdout().is_terminal();
            write(format!("{}{text}", if clear { CLEAR } else { "" }).as_bytes())?;
            last = text;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn get(client: &Client, name: &str, zone: Option<&str>, of: Option<&str>) -> Result<Json> {
    let zones = zones(client, zone).await?;
    let last = zones.last().ok_or_else(unexpected)?;
    let found = match (zone, of) {
        (Some(_), None) => last.summary.get(name),
        (_, Some(of)) => last.find(of)?.attributes.get(name),
        (None, None) => {
            last.rows.iter().find(|row| row.own).and_then(|row| row.attributes.get(name))
        }
    };
    match found {
        Some(value) => Ok(value.clone()),
        None => {
            bail!(Code::NotFound.with(format!(
                "there is no attribute {name} in {}",
                of.or(zone).unwrap_or("this agent's row")
            )))
        }
    }
}
