//! `kv watch`: prints every change, and resumes after a restart of the agent.
//!
//! Invariant: a revision or a state is printed only once all of it has arrived, so that resuming
//! neither skips nor repeats a line.

use anyhow::{Result, bail};
use serde::Serialize;
use spinglass_agent::escape::plain;
use spinglass_agent::kv::{Update, UpdateKind};
use spinglass_agent::types::EntryInfo;
use tokio::io::BufReader;
use tokio::net::UnixStream;

use super::display;
use crate::error::Code;
use crate::output::{Format, write};
use crate::socket::client::{Client, next};
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request, WatchRequest};
use crate::socket::reconnect::Outage;

/// Prints changes of keys until an error or an interruption.
pub(super) async fn watch(
    prefix: &str,
    from: Option<u64>,
    client: &Client,
    format: Format,
) -> Result<()> {
    let request = WatchRequest { prefix: prefix.into(), after: from, store: None, reset: false };
    let mut watcher = Watcher { request, client, format };
    let mut agent = watcher.connect().await?;
    let mut outage = Outage::default();
    loop {
        if watcher.follow(agent).await? {
            outage.end();
        }
        agent = outage.reconnect(format, || watcher.connect()).await.map_err(|error| {
            let advice = watcher.request.after.map(|after| format!(": resume with --from {after}"));
            Code::Unavailable.with(format!("{error}{}", advice.unwrap_or_default()))
        })?;
    }
}

/// A line of `kv watch --json`.
#[derive(Serialize)]
struct JsonLine<'a> {
    #[serde(flatten)]
    event: Event<'a>,
    /// The store revision to pass to `--from` in order to resume the watch after this line.
    #[serde(skip_serializing_if = "Option::is_none")]
    revision: Option<u64>,
}

#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
enum Event<'a> {
    Set(&'a EntryInfo),
    Deleted(&'a str),
    Reset(bool),
}

struct Watcher<'a> {
    /// The watch request for the next connection, updated to resume after the last printed
    /// revision.
    request: WatchRequest,
    client: &'a Client,
    format: Format,
}

impl Watcher<'_> {
    async fn connect(&self) -> Result<BufReader<UnixStream>> {
        self.client.open_stream(&Request::WatchFrom(self.request.clone())).await
    }

    /// Prints the watched keys' changes until the connection to the agent closes. Returns whether
    /// the agent sent any response.
    async fn follow(&mut self, mut agent: BufReader<UnixStream>) -> Result<bool> {
        let (mut has_answered, mut store, mut lines) = (false, None, String::new());
        while let Some(answer) = next(&mut agent).await? {
            has_answered = true;
            match answer {
                Answer::Begun => (),
                Answer::Waiting(reason) => self.format.say(&reason),
                Answer::Watching(id) => store = id,
                Answer::Update(Update { kind, resume, .. }) => {
                    lines += &self.line(&kind, resume)?;
                    if resume.is_some() {
                        write(std::mem::take(&mut lines).as_bytes())?;
                        (self.request.after, self.request.reset) = (resume, false);
                        self.request.store.clone_from(&store);
                    }
                }
                Answer::Error(error) => bail!(error),
                _ => return Err(unexpected()),
            }
        }
        Ok(has_answered)
    }

    fn line(&self, kind: &UpdateKind, resume: Option<u64>) -> Result<String> {
        if *kind == UpdateKind::Reset {
            self.format.say("some changes are no longer in the history: the current keys follow");
        }
        let event = match kind {
            UpdateKind::Reset => Event::Reset(true),
            UpdateKind::Set(entry) => Event::Set(entry),
            UpdateKind::Deleted { key, .. } => Event::Deleted(key),
            _ => return Ok(String::new()),
        };
        let line = match event {
            _ if self.format == Format::Json => {
                serde_json::to_string(&JsonLine { event, revision: resume })?
            }
            Event::Reset(_) => "reset".into(),
            Event::Set(entry) => display::cells(entry).join("\t"),
            Event::Deleted(key) => format!("{}\tdeleted", plain(key)),
        };
        Ok(line + "\n")
    }
}
