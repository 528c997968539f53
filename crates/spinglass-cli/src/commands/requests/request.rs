//! `spinglass request`: asks one worker or all, and prints the replies.

use std::ffi::OsString;
use std::io::{self, IsTerminal as _};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use clap::Args;
use spinglass::Value;
use spinglass::rpc::{TIMEOUT_DEFAULT, TIMEOUT_DEFAULT_MAX, TIMEOUT_MAX};
use spinglass_agent::duration;
use spinglass_agent::escape::plain;
use spinglass_agent::requests::{RepliesInfo, ReplyInfo};
use spinglass_agent::types::ValueInfo;
use tokio::time::timeout;

use super::link::{Link, OwnMember, first_answer, to_agent};
use crate::commands::pipe::Input;
use crate::error::Code;
use crate::join::Join;
use crate::output::{Format, Verdict, write};
use crate::socket::client::Client;
use crate::socket::endpoint::{ANSWER_TIMEOUT, unexpected};
use crate::socket::protocol::{Answer, Hex, Request, Wire};
use crate::socket::reconnect::WHILE_AWAY;
use crate::socket::requests::Call;
use crate::values::assignment;

/// Command-line options of `spinglass request`, which sends a request and prints the replies.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  echo hello | spinglass request upper
  spinglass request --all load
  spinglass request --retry --timeout 1m thumbnail < photo.jpg > small.jpg

The request goes through this machine's agent. If no agent runs, or if an option from Membership
onwards is given, the command joins as a member itself.")]
pub(crate) struct RequestCommand {
    /// A topic that `spinglass serve` or a program serves
    topic: String,
    /// The message [default: all of standard input, or nothing if that is a terminal]
    message: Option<OsString>,
    /// Ask every member that serves the topic, and fail unless all reply
    #[arg(long, conflicts_with = "retry")]
    all: bool,
    /// How long to wait for replies, such as 500ms or 1m [default: 2s and five round trips]
    #[arg(long, value_name = "DURATION", value_parser = parse_timeout)]
    timeout: Option<Duration>,
    /// Ask another worker if the first one stops; the request may then run twice
    #[arg(long)]
    retry: bool,
    /// Add this header; the value is a boolean, a number or text; may be repeated
    #[arg(long, value_name = "NAME=VALUE", value_parser = assignment)]
    header: Vec<(String, Value)>,
    #[command(flatten)]
    client: Client,
    #[command(flatten)]
    join: Join,
}

fn parse_timeout(text: &str) -> Result<Duration> {
    let timeout = duration::parse(text).filter(|it| !it.is_zero() && *it <= TIMEOUT_MAX);
    timeout.context("give a duration from 1ms to 24h, with its unit")
}

/// Runs `spinglass request`: sends a request to one worker of a topic, or to all members that serve
/// it, and prints the replies.
pub(crate) async fn request(options: &RequestCommand, format: Format) -> Result<Verdict> {
    let RequestCommand { topic, message, all, timeout, retry, header, client, join } = options;
    let payload = match message {
        Some(message) => Hex::of(message.as_encoded_bytes()),
        None if io::stdin().is_terminal() => Hex::of(&[]),
        None => Hex::of(&Input::new(true).next().await?.unwrap_or_default()),
    };
    let headers = header.iter().map(|(name, value)| (name.clone(), Wire::of(value))).collect();
    let request = Request::Call(Call {
        topic: topic.clone(),
        headers,
        payload,
        timeout: timeout.unwrap_or(TIMEOUT_DEFAULT),
        is_default_timeout: timeout.is_none(),
        retry: *retry,
        all: *all,
    });
    let limit = timeout.unwrap_or(TIMEOUT_DEFAULT_MAX);
    if let Some(link) = to_agent(client, join, &request).await? {
        return print_answer(link, limit, format).await;
    }
    if let Some(socket) = client.used_socket().filter(|_| !join.configures_member()) {
        bail!(Code::NoAgent.with(format!(
            "the agent at {} has stopped or crashed: {WHILE_AWAY}",
            socket.display()
        )));
    }
    let member = OwnMember::start(join).await?;
    member.meet().await?;
    let result = print_answer(member.link(request)?, limit, format).await;
    member.leave().await;
    result
}

async fn print_answer(mut link: Link, limit: Duration, format: Format) -> Result<Verdict> {
    match timeout(limit + ANSWER_TIMEOUT, first_answer(&mut link)).await.unwrap_or(Ok(None))? {
        Some(Answer::Reply(reply)) if format == Format::Text && !io::stdout().is_terminal() => {
            write(&payload(&reply))?;
        }
        Some(Answer::Reply(reply)) => format.print(&reply, |reply| lines("", reply))?,
        Some(Answer::Replies(all)) => print_all(&all, format)?,
        Some(_) => return Err(unexpected()),
        None => {
            let text = "the agent has ended or does not answer; the request may have run";
            bail!(Code::UnknownOutcome.with(text));
        }
    }
    Ok(Verdict::Good)
}

fn print_all(all: &RepliesInfo, format: Format) -> Result<()> {
    let named = |reply: &ReplyInfo| lines(&format!("{}\t", plain(&reply.worker)), reply);
    format.print(all, |all| all.replies.iter().map(named).collect())?;
    for it in &all.missing {
        format.say(&format!("spinglass: {}: {}", plain(&it.worker), plain(&it.message)));
    }
    let text = match all.missing.len() {
        _ if all.complete => return Ok(()),
        0 => "the workers of some regions are unknown, and were not asked".into(),
        count => format!("{count} of {} members did not reply", count + all.replies.len()),
    };
    bail!(Code::Incomplete.with(text))
}

fn payload(reply: &ReplyInfo) -> Vec<u8> {
    match &reply.payload {
        ValueInfo::Text(text) => text.clone().into_bytes(),
        ValueInfo::Hex(digits) => const_hex::decode(digits).unwrap_or_default(),
    }
}

/// Formats a reply's payload as one or more lines of text, each starting with `prefix`.
fn lines(prefix: &str, reply: &ReplyInfo) -> String {
    let payload = payload(reply);
    let text = String::from_utf8_lossy(payload.strip_suffix(b"\n").unwrap_or(&payload));
    text.split('\n').flat_map(|line| [prefix, line, "\n"]).collect()
}
