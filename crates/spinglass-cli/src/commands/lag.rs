//! `spinglass lag`: shows the agent's history of messages, and who is behind in it.

use anyhow::Result;
use spinglass_agent::escape::plain;
use spinglass_agent::lag::LagInfo;

use crate::output::{Format, Verdict, table};
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Request};

/// Runs `spinglass lag`.
///
/// # Errors
/// No agent runs, or it does not answer.
pub(crate) async fn lag(client: &Client, format: Format) -> Result<Verdict> {
    let Answer::Lag(history) = client.call(&Request::Lag).await? else { return Err(unexpected()) };
    format.print(&history, describe)?;
    Ok(Verdict::Good)
}

fn describe(history: &LagInfo) -> String {
    let mut text = format!("history: {} of {} bytes", history.bytes, history.bytes_max);
    if let Some(seconds) = history.seconds {
        text += &format!(", {seconds:.0} of {} s old", history.seconds_max);
    }
    text += if history.durable { "\n" } else { "; a restart loses it\n" };
    if history.undelivered_bytes > 0 {
        text += &format!("cut off: {} bytes are not yet delivered\n", history.undelivered_bytes);
    }
    text += match history.waits_for.as_deref() {
        None => "",
        Some("reader") => "publishers wait for a reader\n",
        Some("young") => "publishers wait, since the history is too small for their speed\n",
        Some(_) => "publishers wait for the disk\n",
    };
    if history.readers.is_empty() {
        return text
            + "no subscriber is known to be behind; one with less than 64 MiB to read shows only \
               at its own agent\n";
    }
    let mut rows = Vec::new();
    for reader in &history.readers {
        rows.push(vec![
            plain(reader.name.as_ref().unwrap_or(&reader.id)).into(),
            plain(&reader.topics).into(),
            reader.bytes.to_string(),
            format!("{:.1} s", reader.seconds),
            reader.state.clone(),
        ]);
    }
    text + &table(&["member", "topics", "bytes", "behind", "state"], &rows)
}
