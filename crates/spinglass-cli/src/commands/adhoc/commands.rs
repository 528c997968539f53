//! `spinglass adhoc pub`, `sub` and `status`: commands that go through this machine's ad hoc node.

use std::collections::BTreeMap;
use std::io::{self, IsTerminal as _, Write as _};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use serde_json::json;
use spinglass::Row;

use crate::commands::pipe::Input;
use crate::error::Code;
use crate::output::{Format, Verdict, unwritten};
use crate::socket::client::{Ack, Client, Connected};
use crate::socket::delivery::{DeliveryKind, Form};
use crate::socket::protocol::{Answer, Request};
use crate::socket::server::streams::Publication;
use crate::socket::subscription::SubscribeOptions;

const NO_NODE: &str =
    "no ad hoc node runs here: start `spinglass adhoc --interface wlan0 --key FILE`";
const GONE: &str = "the ad hoc node has ended";

#[derive(Debug, Args)]
pub(super) struct Publish {
    /// The topic
    topic: String,
    /// Send all input as one message
    #[arg(long)]
    whole: bool,
    #[command(flatten)]
    client: Client,
}

#[derive(Debug, Args)]
pub(super) struct Subscribe {
    /// The topic, or a pattern such as 'positions/#'
    topic: String,
    /// Skip the messages that this node has already received
    #[arg(long)]
    new: bool,
    /// Exit after this many messages
    #[arg(long, value_name = "N")]
    count: Option<u64>,
    /// Print the bytes alone, without a newline after each message
    #[arg(long)]
    raw: bool,
    #[command(flatten)]
    client: Client,
}

pub(super) async fn publish(
    Publish { topic, whole, client }: &Publish,
    format: Format,
) -> Result<Verdict> {
    let publication = Publication::new(topic, false, &Row::empty(), None);
    let Connected::Agent(mut node) = client.of_adhoc().publish(&publication).await? else {
        bail!(Code::NoAgent.with(NO_NODE))
    };
    let (mut input, mut sent) = (Input::new(*whole), 0_u64);
    while let Some(message) = input.next().await? {
        node.send(message).await?;
        sent += 1;
        if node.listen().await.with_context(|| format!("message {sent}"))? != Ack::Accepted {
            bail!("{GONE}: message {sent} and later ones may not be sent");
        }
    }
    format.print(&json!({ "messages": sent }), |_| String::new())?;
    Ok(Verdict::Good)
}

/// Options that subscribe to all messages of `topics`.
pub(super) fn all_of(topics: Vec<String>, buffered: bool) -> SubscribeOptions {
    SubscribeOptions {
        topics,
        buffered,
        rating: "1".into(),
        continuations: true,
        ..SubscribeOptions::default()
    }
}

pub(super) async fn subscribe(options: &Subscribe, format: Format) -> Result<Verdict> {
    let choice = all_of(vec![options.topic.clone()], !options.new);
    let Connected::Agent(mut node) = options.client.of_adhoc().subscribe(&choice).await? else {
        bail!(Code::NoAgent.with(NO_NODE))
    };
    let (mut out, mut left) = (io::stdout(), options.count.unwrap_or(u64::MAX));
    let form = Form::new(options.raw, out.is_terminal());
    while left > 0 {
        let delivery = node.next().await.context(GONE)?;
        left -= u64::from(matches!(delivery.what, DeliveryKind::Message { .. }));
        let printed = match format {
            Format::Json => delivery.as_json(&mut out),
            Format::Text => delivery.as_text(form, &mut out),
        };
        printed.and_then(|()| out.flush()).map_err(unwritten)?;
    }
    Ok(Verdict::Good)
}

pub(super) async fn status(client: &Client, format: Format) -> Result<Verdict> {
    let node = client.of_adhoc();
    let (Ok(Answer::Counters(figures)), Ok(Answer::Alarms(alarms))) =
        (node.call(&Request::Counters).await, node.call(&Request::Alarms).await)
    else {
        bail!(Code::NoAgent.with(NO_NODE));
    };
    format.print(&json!({ "figures": figures, "alarms": alarms }), |_| {
        let troubles =
            alarms.iter().map(|it| format!("trouble     {}\n{:12}{}\n", it.says, "", it.advice));
        status_text(&figures) + &troubles.collect::<String>()
    })?;
    Ok(Verdict::Good)
}

fn status_text(figures: &BTreeMap<String, u64>) -> String {
    let get = |name: &str| figures.get(name).copied().unwrap_or(0);
    let rate = get("bytes_sent") / get("uptime_seconds").max(1);
    format!(
        "neighbours  {} in range, {} in both directions\n\
         packets     {} published, {} received, {} repaired, {} lost\n\
         kept        {} packets in {} KiB\n\
         air         {rate} B/s since the start, {:.1} % of the budget\n",
        get("neighbours"),
        get("neighbours_mutual"),
        get("packets_published"),
        get("packets_heard"),
        get("packets_repaired"),
        get("packets_lost"),
        get("kept_packets"),
        get("kept_bytes").div_ceil(1024),
        100.0 * rate as f64 / get("budget_bytes").max(1) as f64,
    )
}
