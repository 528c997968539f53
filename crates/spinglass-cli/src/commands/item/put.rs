//! `item put`: JSON lines become items. A line that is refused does not end the feed.

use std::time::Duration;

use anyhow::{Error, Result, bail, ensure};
use clap::Args;
use futures_util::FutureExt as _;
use serde_json::{Value as Json, json};
use spinglass::internal::text_of;
use spinglass::items::{KEY_BYTES_MAX, TTL_MAX};
use spinglass_agent::items::parse_object;

use crate::commands::pipe::Input;
use crate::duration;
use crate::error::Code;
use crate::output::{Format, Verdict};
use crate::socket::client::Client;
use crate::socket::items::{BATCH_MAX, ItemWrite, Written};
use crate::socket::reconnect::Outage;

#[derive(Debug, Args)]
pub(crate) struct Put {
    /// The topic
    topic: String,
    /// The member of each object that holds the item's key: a string or an integer
    #[arg(long, value_name = "MEMBER")]
    key: String,
    /// How long an item lives unless it is put again, such as 30s or 10m; up to 7d
    #[arg(long, value_name = "TIME", value_parser = parse_ttl)]
    ttl: Duration,
    #[command(flatten)]
    client: Client,
}

fn parse_ttl(text: &str) -> Result<Duration> {
    let ttl = duration::parse(text)?;
    ensure!(ttl <= TTL_MAX, "the longest is {}", duration::shown(TTL_MAX));
    Ok(ttl)
}

pub(super) async fn run(options: &Put, format: Format) -> Result<Verdict> {
    // Without an agent, fail before waiting for input.
    options.client.write_item_batch(&[]).await?;
    let mut feed = Feed { options, format, lines: 0, batch: Vec::new(), put: 0, refused: 0 };
    let mut input = Input::new(false);
    loop {
        // A batch has the lines that are waiting: it never delays one.
        let ready = input.next().now_or_never();
        if !matches!(ready, Some(Ok(Some(_)))) || feed.batch.len() == BATCH_MAX {
            feed.flush().await?;
        }
        let line = match ready {
            Some(line) => line,
            None => input.next().await,
        };
        let Some(line) = line? else { break };
        feed.add(&line);
    }
    format.print(&json!({ "put": feed.put, "refused": feed.refused }), |_| String::new())?;
    Ok((feed.refused == 0).into())
}

struct Feed<'a> {
    options: &'a Put,
    format: Format,
    lines: u64,
    /// The item writes not yet sent to the agent, each with the number of the input line that it
    /// came from.
    batch: Vec<(u64, ItemWrite)>,
    put: u64,
    refused: u64,
}

impl Feed<'_> {
    fn add(&mut self, line: &[u8]) {
        self.lines += 1;
        if text_of(line).is_ok_and(|text| text.trim_ascii().is_empty()) {
            return;
        }
        match self.options.parse(line) {
            Ok(write) => self.batch.push((self.lines, write)),
            Err(error) => self.refuse(self.lines, Code::Invalid, &error),
        }
    }

    fn refuse(&mut self, line: u64, code: Code, error: &Error) {
        self.refused += 1;
        // The JSON parser sees each line as its first.
        let error = error.to_string().replace(" at line 1 column ", " at column ");
        code.with(format!("line {line}: {error}")).print();
    }

    async fn flush(&mut self) -> Result<()> {
        let (lines, writes): (Vec<_>, Vec<_>) = self.batch.drain(..).unzip();
        for (line, result) in lines.into_iter().zip(self.send(&writes).await?) {
            match result.map_err(Error::from) {
                Ok(_) => self.put += 1,
                // At a limit, updates of existing items still succeed.
                Err(error) if Code::of(&error) == Code::Exhausted => {
                    self.refuse(line, Code::Exhausted, &error);
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Sends a batch of item writes to the agent, and retries if the agent restarts. This is safe
    /// because the writes are idempotent.
    async fn send(&self, writes: &[ItemWrite]) -> Result<Vec<Written>> {
        let mut outage = Outage::default();
        loop {
            match self.options.client.write_items(writes).await {
                Err(error) if matches!(Code::of(&error), Code::NoAgent | Code::Unavailable) => {
                    outage.wait(self.format).await?;
                }
                result => return result,
            }
        }
    }
}

impl Put {
    fn parse(&self, line: &[u8]) -> Result<ItemWrite> {
        let (_, members) = parse_object(line)?;
        let key = members.get(&self.key).map(|it| serde_json::from_str(it.get())).transpose()?;
        let key = match key {
            Some(Json::String(key)) => key,
            // Other numbers are rounded, so two keys could become one.
            Some(Json::Number(key)) if !key.is_f64() => key.to_string(),
            Some(_) => bail!("the key {:?} must be a string or a 64-bit integer", self.key),
            None => bail!("the object has no member {:?}, which --key names", self.key),
        };
        let fits = (1..=KEY_BYTES_MAX).contains(&key.len());
        ensure!(fits, "a key must have 1 to {KEY_BYTES_MAX} bytes");
        let (topic, ttl_ms) = (self.topic.clone(), self.ttl.as_millis() as u64);
        Ok(ItemWrite::Put { topic, key, json: str::from_utf8(line)?.into(), ttl_ms })
    }
}
