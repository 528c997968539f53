//! `spinglass recv`: messages of topics, to standard output.

use std::io::{self, IsTerminal as _, Write as _};

use anyhow::Result;
use clap::Args;
use spinglass::{Filter, Rating};

use super::feed::Feed;
use super::{ordered, separator};
use crate::join::Join;
use crate::output::{Format, Verdict, unwritten};
use crate::socket::client::Client;
use crate::socket::delivery::Form;
use crate::socket::subscription::SubscribeOptions;

/// Options of `recv`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass recv logs
  spinglass recv --count 1 --raw reports > report.pdf
  spinglass recv --json logs | jq -r .text
  spinglass recv --rating 0.2 readings      every fifth of each sender's packets
  spinglass recv readings alarms            both, as they come
  spinglass recv 'grid/+/hz' 'alarms/#'     what matches: + is any one level, # all that are left
  spinglass recv --buffered prices          first the last messages, if they are kept
  spinglass recv --where 'price > 10' trades       by headers (`send --header price=12.5`)
  spinglass recv --ordered trades           the same lines in the same order on every machine
  spinglass recv --latest = settings | slow        of lines `name=value` the newest of each

Messages go to standard output, in each sender's order. Losses are reported on standard error, in
their place: `gap: 3 packets of ...`. With --json every event is an object on a line of its own, and
bytes that are no text are also in `hex`.

It receives through this machine's agent, also one that starts later. If no agent runs, or an
option configures a member, the command is a member itself.")]
pub(crate) struct Recv {
    /// The topics, or patterns of topics
    #[arg(required = true, value_name = "TOPIC")]
    topics: Vec<String>,
    /// Stop after this many messages
    #[arg(long)]
    count: Option<u64>,
    /// Print messages as they are, with no newline after each
    #[arg(long)]
    raw: bool,
    /// Begin with kept messages (`send --keep`) and those still held for repair, not with new ones
    #[arg(long)]
    buffered: bool,
    /// Print only messages whose headers meet this condition, written as after WHERE in SQL
    #[arg(long = "where", value_name = "CONDITION", value_parser = condition)]
    only: Option<String>,
    /// Of the messages that wait to be printed, print only the newest of each key: the text before
    /// this character
    #[arg(long, value_name = "CHARACTER", value_parser = separator)]
    latest: Option<u8>,
    /// Take a share of each sender's messages, evenly, from 0 (nothing) to 1 (everything)
    #[arg(long, value_name = "SHARE", default_value_t)]
    rating: Rating,
    /// Print the messages of `send --ordered`, each with its place: every machine gets the same
    /// ones in the same order
    #[arg(long, conflicts_with_all = ["raw", "buffered", "only", "latest", "rating"])]
    ordered: bool,
    #[command(flatten)]
    client: Client,
    #[command(flatten)]
    join: Join,
}

/// Checks a condition on headers, and returns its text.
fn condition(text: &str) -> Result<String> {
    Filter::parse(text)?;
    Ok(text.into())
}

/// Prints messages until it has enough of them, or is interrupted.
///
/// # Errors
/// The agent refuses, or its socket can't be opened; the node does not start; or standard output is
/// closed.
pub(crate) async fn recv(options: &Recv, format: Format) -> Result<Verdict> {
    if options.ordered {
        return ordered::recv(&options.topics, options.count, &options.client, format).await;
    }
    let choice = SubscribeOptions {
        topics: options.topics.clone(),
        buffered: options.buffered,
        only: options.only.clone(),
        latest: options.latest,
        rating: options.rating.to_string(),
    };
    let mut feed = Feed::begin(choice, &options.join, &options.client).await?;
    let form = Form::new(options.raw, io::stdout().is_terminal());
    let mut left = options.count.unwrap_or(u64::MAX);
    while left > 0 {
        let batch = feed.next().await?;
        let mut out = io::BufWriter::new(io::stdout().lock());
        for heard in batch {
            if left == 0 {
                break;
            }
            left -= u64::from(heard.is_message());
            let printed = match format {
                Format::Json => heard.as_json(&mut out),
                Format::Text => heard.as_text(form, &mut out),
            };
            printed.map_err(unwritten)?;
        }
        out.flush().map_err(unwritten)?;
    }
    feed.close().await;
    Ok(Verdict::Good)
}
