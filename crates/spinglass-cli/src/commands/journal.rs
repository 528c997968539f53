//! `spinglass journal`: lists and manages journals.

use std::io::{self, IsTerminal as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::{Args, Subcommand};
use serde_json::json;
use spinglass_agent::escape::plain;
use spinglass_agent::journals::JournalInfo;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};

use crate::duration;
use crate::error::Code;
use crate::join::forms::size;
use crate::output::{self, Format, Verdict, table};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::journal::{JournalAnswer, JournalRequest, Session, next_answer};
use crate::socket::protocol::Request;
use crate::top::words;

const COPY_BYTES: usize = 1 << 20;

#[derive(Debug, Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "\
Examples:
  spinglass journal                              holders, size, age, and each reader's lag
  spinglass journal set sales --max 50GiB --age 7d
  spinglass journal forget sales ledger          removes a reader's name
  spinglass journal export sales > sales.journal
  spinglass journal import sales.journal

A journal holds all messages of one first topic level, such as sales/#. `send --ack quorum` and
`recv --durable` create it. The list exits with 1 if a journal has no quorum."
)]
pub(crate) struct JournalCommand {
    #[command(subcommand)]
    action: Option<Action>,
    #[command(flatten)]
    client: Client,
}

#[derive(Debug, Args)]
struct Target {
    /// The journal's level, such as sales
    level: String,
    #[command(flatten)]
    client: Client,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Set how much a journal keeps, and create it if there is none
    Set {
        #[command(flatten)]
        target: Target,
        /// Its size at each holder; a new journal has 4GiB
        #[arg(long, value_name = "BYTES", value_parser = size)]
        max: Option<u64>,
        /// The age at which its messages go; a new journal has 7d
        #[arg(long, value_name = "TIME", value_parser = duration::parse_retention)]
        age: Option<Duration>,
    },
    /// Remove a reader's name, with its place
    Forget {
        #[command(flatten)]
        target: Target,
        /// The name, as given to `recv --durable`
        name: String,
    },
    /// Delete a journal, with all its messages and names
    Delete {
        #[command(flatten)]
        target: Target,
        /// Do it; without this, the command only says what would go
        #[arg(long)]
        yes: bool,
    },
    /// Continue a journal whose quorum is lost for good, from the longest copy within reach
    Recover {
        #[command(flatten)]
        target: Target,
        /// Do it; without this, the command only says what may be lost
        #[arg(long)]
        yes: bool,
    },
    /// Write a journal's messages, limits and readers' places to standard output
    Export {
        #[command(flatten)]
        target: Target,
    },
    /// Restore an export, to a level that has no journal or an empty one
    Import {
        /// The export [default: standard input]
        file: Option<PathBuf>,
        #[command(flatten)]
        client: Client,
    },
}

/// Runs `spinglass journal`.
///
/// # Errors
/// No agent runs, or it refuses.
pub(crate) async fn run(command: &JournalCommand, format: Format) -> Result<Verdict> {
    let Some(action) = &command.action else {
        let journals =
            journals(Session::open(&command.client, JournalRequest::List).await?.answer)?;
        format.print(&journals, |journals| describe(journals))?;
        let is_well = journals.iter().all(|journal| journal.available);
        return Ok(if is_well { Verdict::Good } else { Verdict::Bad });
    };
    match action {
        Action::Set { target: Target { level, client }, max, age } => {
            let request = JournalRequest::Set { level: level.clone(), bytes: *max, age: *age };
            show_one(Session::open(client, request).await?.answer, format)?;
        }
        Action::Forget { target: Target { level, client }, name } => {
            Session::open(
                client,
                JournalRequest::Forget { level: level.clone(), name: name.clone() },
            )
            .await?;
            format.print(&json!({ "forgotten": name }), |_| String::new())?;
        }
        Action::Delete { target: Target { level, client }, yes } => {
            let warning = "this deletes all messages of the journal, and its readers' places";
            confirm(*yes, warning)?;
            Session::open(client, JournalRequest::Delete { level: level.clone() }).await?;
            format.print(&json!({ "deleted": level }), |_| String::new())?;
        }
        Action::Recover { target: Target { level, client }, yes } => {
            let warning = "messages that only the missing holders have may be lost, and those \
                           holders drop their copies when they return";
            confirm(*yes, warning)?;
            let session =
                Session::open(client, JournalRequest::Recover { level: level.clone() }).await?;
            let JournalAnswer::Recovered(holder) = session.answer else { return Err(unexpected()) };
            let text = format!("the journal continues from the copy of {}\n", plain(&holder));
            format.print(&json!({ "recovered": level, "holder": holder }), |_| text)?;
        }
        Action::Export { target: Target { level, client } } => export(level, client).await?,
        Action::Import { file, client } => {
            show_one(import(file.as_deref(), client).await?, format)?;
        }
    }
    Ok(Verdict::Good)
}

fn confirm(yes: bool, warning: &str) -> Result<()> {
    ensure!(yes, Code::Invalid.with(format!("{warning}: to go on, add --yes")));
    Ok(())
}

fn journals(answer: JournalAnswer) -> Result<Vec<JournalInfo>> {
    match answer {
        JournalAnswer::Journals(journals) => Ok(journals),
        _ => Err(unexpected()),
    }
}

fn show_one(answer: JournalAnswer, format: Format) -> Result<()> {
    let journals = journals(answer)?;
    format.print(journals.first().ok_or_else(unexpected)?, |_| describe(&journals))
}

async fn export(level: &str, client: &Client) -> Result<()> {
    ensure!(
        !io::stdout().is_terminal(),
        Code::Invalid.with("an export is binary: redirect it to a file")
    );
    let mut stream =
        Session::open(client, JournalRequest::Export { level: level.into() }).await?.stream;
    let cut = "the export is incomplete";
    loop {
        let mut part = vec![0; stream.read_u32().await.context(cut)? as usize];
        if part.is_empty() {
            return next_answer(&mut stream, &mut Vec::new()).await.map(drop).context(cut);
        }
        stream.read_exact(&mut part).await.context(cut)?;
        output::write(&part)?;
    }
}

async fn import(file: Option<&Path>, client: &Client) -> Result<JournalAnswer> {
    let mut input: Box<dyn AsyncRead + Unpin + Send> =
        match file.filter(|file| *file != Path::new("-")) {
            Some(file) => Box::new(
                tokio::fs::File::open(file)
                    .await
                    .with_context(|| format!("cannot read {}", file.display()))?,
            ),
            None => Box::new(tokio::io::stdin()),
        };
    let mut stream = client.open_stream(&Request::Journal(JournalRequest::Import)).await?;
    let mut part = vec![0; COPY_BYTES];
    loop {
        let length = input.read(&mut part).await.context("cannot read the export")?;
        // An agent that refuses closes the connection, and its answer says why.
        if length == 0 || stream.write_all(&part[..length]).await.is_err() {
            break;
        }
    }
    let _ = stream.shutdown().await;
    next_answer(&mut stream, &mut Vec::new()).await.context("the import has failed")
}

fn describe(journals: &[JournalInfo]) -> String {
    if journals.is_empty() {
        return "there is no journal: `send --ack quorum` or `recv --durable` creates one\n".into();
    }
    let (mut rows, mut readers) = (Vec::new(), Vec::new());
    for journal in journals {
        rows.push(row(journal));
        for reader in &journal.readers {
            readers.push(vec![
                plain(&reader.name).into(),
                plain(&reader.topics).into(),
                reader.next_offset.to_string(),
                reader.lag.to_string(),
                if reader.reading { "reading" } else { "absent" }.into(),
            ]);
        }
    }
    let text = table(&["journal", "state", "offsets", "size", "age", "holders"], &rows);
    if readers.is_empty() {
        return text;
    }
    text + "\n" + &table(&["reader", "topics", "next", "lag", "state"], &readers)
}

fn row(journal: &JournalInfo) -> Vec<String> {
    let state = match (journal.available, journal.tolerated_failures) {
        (false, _) => "no quorum",
        (true, 0) => "no failure tolerated",
        (true, _) => "ok",
    };
    let mut row = vec![plain(&journal.level).into(), state.into()];
    match journal.extent {
        Some(it) => {
            let seconds = |seconds| duration::shown(Duration::from_secs(seconds));
            row.push(match it.first_offset < it.next_offset {
                true => format!("{} to {}", it.first_offset, it.next_offset - 1),
                false => "none".into(),
            });
            row.push(format!(
                "{} of {}",
                words::bytes(it.bytes as f64),
                words::bytes(it.bytes_max as f64)
            ));
            row.push(format!("{} of {}", seconds(it.seconds), seconds(it.seconds_max)));
        }
        None => row.extend(["?"; 3].map(String::from)),
    }
    let mut holders = Vec::new();
    for holder in &journal.holders {
        holders.push(match holder.state.as_str() {
            "follower" | "unknown" => plain(&holder.name).into(),
            state => format!("{} ({state})", plain(&holder.name)),
        });
    }
    row.push(holders.join(", "));
    row
}
