//! Reads and writes on the agent's socket, with what waits charged to the budget for clients.

use std::time::Duration;

use anyhow::{Result, ensure};
use bytes::Bytes;
use spinglass::MESSAGE_BYTES_MAX;
use spinglass_agent::budget::{Budget, Charge, SMALL_BYTES};
use spinglass_agent::json::encode_between;
use tokio::io::{
    AsyncBufRead, AsyncBufReadExt as _, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _,
};
use tokio::time::{Instant, sleep};

use crate::socket::endpoint::{LINE_BYTES_MAX, write_line};
use crate::socket::protocol::Answer;

/// A long message stays in its socket for up to this time, until those of others have left.
const ROOM_WITHIN: Duration = Duration::from_secs(30);
const RETRY_INTERVAL: Duration = Duration::from_millis(20);

/// Reads a line, and charges it as it grows. Empty at the end of the connection.
pub(super) async fn read_line(
    input: &mut (impl AsyncBufRead + Unpin),
    charge: &mut Charge,
) -> Result<Vec<u8>> {
    let mut line = Vec::new();
    loop {
        let read = (&mut *input).take(SMALL_BYTES as u64).read_until(b'\n', &mut line).await?;
        if read == 0 || line.ends_with(b"\n") {
            return Ok(line);
        }
        ensure!(
            (line.len() as u64) < LINE_BYTES_MAX,
            "a request has at most {LINE_BYTES_MAX} bytes"
        );
        charge.resize_buffer(line.len())?;
    }
}

/// Reads a message of this length. The charge covers it until the caller has passed it on.
pub(super) async fn read_message(
    input: &mut (impl AsyncBufRead + Unpin),
    length: usize,
    budget: &Budget,
) -> Result<(Bytes, Option<Charge>)> {
    ensure!(length <= MESSAGE_BYTES_MAX, "a message has at most {MESSAGE_BYTES_MAX} bytes");
    let charge =
        if length > SMALL_BYTES { Some(wait_for_room(budget, length).await?) } else { None };
    let mut payload = Vec::with_capacity(length);
    while payload.len() < length {
        let rest = (length - payload.len()) as u64;
        let read = (&mut *input).take(rest).read_buf(&mut payload).await?;
        ensure!(read > 0, "the last message was cut off");
    }
    Ok((payload.into(), charge))
}

async fn wait_for_room(budget: &Budget, bytes: usize) -> Result<Charge> {
    let deadline = Instant::now() + ROOM_WITHIN;
    loop {
        let charge = budget.charge(bytes);
        if charge.is_ok() || Instant::now() >= deadline {
            return Ok(charge?);
        }
        sleep(RETRY_INTERVAL).await;
    }
}

/// Writes an answer, or else the budget's refusal, after which the connection must end.
pub(super) async fn write_answer(
    output: &mut (impl AsyncWrite + Unpin),
    answer: Answer,
    budget: &Budget,
) -> Result<()> {
    let line = encode_between("", &answer, "\n")?;
    drop(answer);
    write_lines(output, line.into(), budget).await
}

/// Like [`write_answer`], for answers that are encoded already.
pub(super) async fn write_lines(
    output: &mut (impl AsyncWrite + Unpin),
    mut lines: Vec<u8>,
    budget: &Budget,
) -> Result<()> {
    lines.shrink_to_fit();
    match budget.charge_buffer(lines.len()) {
        Ok(_charge) => Ok(output.write_all(&lines).await?),
        Err(refusal) => {
            drop(lines);
            write_line(output, &Answer::Error(refusal.to_string())).await?;
            Err(refusal.into())
        }
    }
}
