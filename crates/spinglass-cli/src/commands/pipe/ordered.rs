//! `send --ordered` and `recv --ordered`: a topic whose messages are totally ordered.

use std::io::{self, Write as _};

use anyhow::{Result, bail, ensure};
use serde::Serialize;
use spinglass::Pattern;
use spinglass_agent::journals::OrderedEventInfo;
use spinglass_agent::types::ValueInfo;

use super::quorum;
use crate::output::{Format, Verdict, note, unwritten};
use crate::socket::client::Client;
use crate::socket::ordered_client::Events;

/// The output of `send --ordered --json`.
#[derive(Debug, Serialize)]
pub(super) struct Sent {
    messages: u64,
    /// The position of the last sent message in the topic's total order.
    position: u64,
}

impl Sent {
    pub(super) fn of(sent: &quorum::Sent) -> Self {
        Self { messages: sent.messages, position: sent.offset.unwrap_or_default() }
    }
}

/// Prints an ordered topic's messages, each with its position.
///
/// # Errors
/// No agent runs, it refuses, or standard output is closed.
pub(super) async fn recv(
    topics: &[String],
    count: Option<u64>,
    client: &Client,
    format: Format,
) -> Result<Verdict> {
    let [topic] = topics else { bail!("--ordered takes one topic: each has an order of its own") };
    ensure!(!Pattern::has_wildcards(topic), "{topic:?} is a pattern: name one topic");
    let mut left = count.unwrap_or(u64::MAX);
    let mut events = Events::open(topic, client, format).await?;
    while left > 0 {
        let event = events.next().await?;
        left -= u64::from(matches!(event, OrderedEventInfo::Message { .. }));
        let mut out = io::stdout().lock();
        if format == Format::Json {
            let line = serde_json::to_string(&event)? + "\n";
            out.write_all(line.as_bytes()).and_then(|()| out.flush()).map_err(unwritten)?;
            continue;
        }
        match event {
            OrderedEventInfo::Message { position, value, .. } => {
                let (ValueInfo::Text(text) | ValueInfo::Hex(text)) = value;
                drop(out);
                format.print(&(), |()| format!("{position}\t{text}\n"))?;
            }
            OrderedEventInfo::Paused => {
                note("spinglass: paused: the journal has no quorum within reach");
            }
            OrderedEventInfo::Resumed => note("spinglass: resumed"),
            OrderedEventInfo::Skipped(until) => {
                note(format_args!(
                    "spinglass: messages up to {until} are skipped: the journal lacks them"
                ));
            }
        }
    }
    Ok(Verdict::Good)
}
