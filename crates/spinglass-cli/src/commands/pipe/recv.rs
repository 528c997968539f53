//! `spinglass recv`: messages of topics, to standard output.

use std::future::ready;
use std::io::{self, IsTerminal as _, Write as _};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use clap::{ArgGroup, Args};
use spinglass::rpc::CAPACITY_DEFAULT;
use spinglass::{Filter, Rating};

use super::feed::Feed;
use super::replay::{Outcome, Replay};
use super::subject::hint_if_nats_subject;
use super::{NEEDS_AGENT, ordered, separator};
use crate::commands::requests::{GroupOptions, Work, print_job};
use crate::error::Code;
use crate::help::heading;
use crate::join::Join;
use crate::output::{Format, Verdict, reader_gone, unwritten, while_read};
use crate::socket::client::Client;
use crate::socket::delivery::Form;
use crate::socket::journal::Reading;
use crate::socket::progress::{Reporting, WRITE_BYTES};
use crate::socket::requests::Offer;
use crate::socket::subscription::SubscribeOptions;

/// Command-line options of `spinglass recv`, which prints the messages of topics.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("queue_group")
    .conflicts_with_all(["ordered", "buffered", "only", "latest", "rating"]))]
#[command(after_help = "\
Examples:
  spinglass recv logs
  spinglass recv --count 1 --raw reports > report.pdf
  spinglass recv --json logs | jq -r .text
  spinglass recv --rating 0.2 readings      every fifth of each sender's packets
  spinglass recv readings alarms            both, as they come
  spinglass recv 'grid/+/hz' 'alarms/#'     what matches: + is any one level, # all the rest
  spinglass recv --buffered prices          first the last messages, if they are kept
  spinglass recv --since 5m logs            first those of the last five minutes
  spinglass recv --durable ledger 'sales/#'        continues where it stopped, on any machine
  spinglass recv --where 'price > 10' trades       by headers (`send --header price=12.5`)
  spinglass recv --ordered trades           the same lines in the same order on every machine
  spinglass recv --latest = settings | slow        of lines `name=value` the newest of each

Messages go to standard output, in each sender's order. Losses are reported on standard error, where
they occur: `gap: 3 messages of ...`. With --json every event is an object on a line of its own, and
bytes that are not UTF-8 are also in `hex`.

It receives through this machine's agent, also one that starts later, and resumes when that
restarts. Where no agent has run, or with an option from Membership onwards, the command joins as a
member itself.")]
pub(crate) struct Recv {
    /// Topics or patterns; in a pattern, + matches one level and # all remaining levels
    #[arg(required = true, value_name = "TOPIC")]
    topics: Vec<String>,
    /// Exit after this many messages
    #[arg(long)]
    count: Option<u64>,
    /// Print messages as they are, with no newline after each
    #[arg(long)]
    raw: bool,
    /// Start with the messages that are retained (`send --keep`) or still buffered for repair
    #[arg(long, help_heading = heading::SELECTION)]
    buffered: bool,
    /// Start with the messages of this last period: from the level's journal, or else as far as
    /// running senders' histories hold them
    #[arg(long, value_name = "TIME", value_parser = time, help_heading = heading::SELECTION)]
    #[arg(conflicts_with_all = ["ordered", "queue_group"])]
    since: Option<Duration>,
    /// Read the level's journal under this name, from the first message that was not printed under
    /// it; a new name begins with the oldest, or as --since or --from say
    #[arg(long, value_name = "NAME", help_heading = heading::SELECTION)]
    #[arg(conflicts_with_all = ["ordered", "queue_group", "buffered"])]
    #[arg(conflicts_with_all = ["max_age", "latest", "rating"])]
    #[arg(conflicts_with = "only")]
    durable: Option<String>,
    /// Read the level's journal from this offset
    #[arg(long, value_name = "OFFSET", help_heading = heading::SELECTION)]
    #[arg(conflicts_with_all = ["ordered", "queue_group", "buffered"])]
    #[arg(conflicts_with_all = ["max_age", "latest", "rating"])]
    #[arg(conflicts_with = "since")]
    from: Option<u64>,
    /// Report a gap in place of messages that an outage has delayed by more than this
    #[arg(long, value_name = "TIME", value_parser = time, help_heading = heading::SELECTION)]
    #[arg(conflicts_with_all = ["ordered", "queue_group"])]
    max_age: Option<Duration>,
    /// Print only messages whose headers match this SQL condition, such as 'price > 10'
    #[arg(long = "where", value_name = "CONDITION", value_parser = condition)]
    #[arg(help_heading = heading::SELECTION)]
    only: Option<String>,
    /// If output falls behind, print only the newest message of each key; the key is the text
    /// before this character
    #[arg(long, value_name = "CHARACTER", value_parser = separator)]
    #[arg(help_heading = heading::SELECTION)]
    latest: Option<u8>,
    /// Receive an even sample of each sender's messages, from 0 (none) to 1 (all)
    #[arg(long, value_name = "SHARE", default_value_t)]
    #[arg(help_heading = heading::SELECTION)]
    rating: Rating,
    /// Print the messages of `send --ordered` with their positions, in the same order on every
    /// machine
    #[arg(long, conflicts_with_all = ["raw", "buffered", "only", "latest", "rating"])]
    #[arg(help_heading = heading::SELECTION)]
    ordered: bool,
    #[command(flatten, next_help_heading = heading::SELECTION)]
    group: GroupOptions,
    #[command(flatten)]
    client: Client,
    #[command(flatten)]
    join: Join,
}

impl Recv {
    pub(crate) const fn is_worker(&self) -> bool {
        self.group.is_given()
    }

    /// The request for a journal, if the options ask for one or allow it.
    fn reading(&self) -> Result<Option<Reading>> {
        let is_required = self.durable.is_some() || self.from.is_some();
        let filter = match self.topics.as_slice() {
            [filter] if !self.join.configures_member() => filter.clone(),
            [_] if is_required => bail!(Code::Invalid.with(NEEDS_AGENT)),
            _ if is_required => bail!(
                Code::Invalid.with("a journal is read by one topic or pattern, such as 'sales/#'")
            ),
            _ => return Ok(None),
        };
        let thins_out =
            self.max_age.is_some() || self.latest.is_some() || self.rating != Rating::default();
        if !is_required && (self.since.is_none() || self.buffered || thins_out) {
            return Ok(None);
        }
        let (durable, only) = (self.durable.clone(), self.only.clone());
        Ok(Some(Reading {
            filter,
            durable,
            from: self.from,
            since: self.since,
            only,
            printed: None,
            token: 0,
        }))
    }

    /// Runs `recv --queue`: joins a queue group as a worker, and prints the messages assigned to
    /// it.
    async fn work(&self, form: Form, format: Format) -> Result<Verdict> {
        let Self { topics, count, group, client, join, .. } = self;
        let [topic] = topics.as_slice() else {
            bail!(Code::Invalid.with("--queue takes one topic or pattern"))
        };
        // It must not accept more messages than it will print.
        let prefetch = if count.is_some() { 0 } else { CAPACITY_DEFAULT - 1 };
        // It gets one at a time, so that a job begins only when it is written.
        let offer = Offer { prefetch, ..group.offer(topic) };
        let start = |job| print_job(job, form, format).map(ready);
        Work { offer, jobs_left: count.unwrap_or(u64::MAX), client, join, format, start }
            .run_until(reader_gone())
            .await
    }
}

fn time(text: &str) -> Result<Duration> {
    spinglass_agent::duration::parse(text).context("give a time, such as 500ms, 2s or 5m")
}

/// Validates the SQL header filter given to `--where`, and returns it unchanged.
fn condition(text: &str) -> Result<String> {
    Filter::parse(text)?;
    Ok(text.into())
}

/// Runs `spinglass recv`: prints the messages of the given topics until `--count` is reached or the
/// command is interrupted.
///
/// # Errors
/// The agent refuses, or its socket can't be opened; the node does not start; or standard output is
/// closed.
pub(crate) async fn recv(options: &Recv, format: Format) -> Result<Verdict> {
    for topic in &options.topics {
        hint_if_nats_subject(topic);
    }
    if options.ordered {
        let Recv { topics, count, client, .. } = options;
        return while_read(ordered::recv(topics, *count, client, format)).await;
    }
    let form = Form::new(options.raw, io::stdout().is_terminal());
    if options.is_worker() {
        return options.work(form, format).await;
    }
    let left = options.count.unwrap_or(u64::MAX);
    if let Some(reading) = options.reading()? {
        let replay = Replay { reading, left, form, format, client: &options.client };
        if replay.run().await? == Outcome::Printed {
            return Ok(Verdict::Good);
        }
    }
    let choice = SubscribeOptions {
        topics: options.topics.clone(),
        buffered: options.buffered,
        only: options.only.clone(),
        latest: options.latest,
        rating: options.rating.to_string(),
        continuations: true,
        reports_progress: true,
        since: options.since,
        max_age: options.max_age,
        positions: None,
    };
    let mut feed = Feed::begin(choice, &options.join, &options.client).await?;
    let printed = while_read(print(&mut feed, left, form, format)).await;
    feed.close().await;
    printed.map(|()| Verdict::Good)
}

/// Prints the feed's events, up to its `left`th message.
async fn print(feed: &mut Feed<'_>, mut left: u64, form: Form, format: Format) -> Result<()> {
    while left > 0 {
        let batch = feed.next().await?;
        let out = Reporting { out: io::stdout().lock(), report: || feed.report_progress() };
        let mut out = io::BufWriter::with_capacity(WRITE_BYTES, out);
        for delivery in batch {
            if left == 0 {
                break;
            }
            left -= u64::from(delivery.is_message());
            let printed = match format {
                Format::Json => delivery.as_json(&mut out),
                Format::Text => delivery.as_text(form, &mut out),
            };
            printed.map_err(unwritten)?;
        }
        out.flush().map_err(unwritten)?;
    }
    Ok(())
}
