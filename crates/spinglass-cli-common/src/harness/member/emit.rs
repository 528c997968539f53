//! Publishes numbered messages, a file in pieces, or lines.

use std::io::Read as _;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result};
use spinglass::Group;

use super::load::{self, Published, Publisher, Schedule};
pub use super::load::{Emission, in_background};
use super::payload::{Header, Kind};
use crate::clock::monotonic_ns;

impl Publisher for Group {
    async fn offer(&self, message: Vec<u8>) -> Result<()> {
        Ok(self.publish(message).await?)
    }
}

/// Publishes the numbered messages that `emission` describes on each of `topics`, round-robin, then
/// flushes the topics.
///
/// # Errors
/// The node is gone.
pub async fn numbered(topics: Vec<Group>, emission: Emission) -> Result<Published> {
    numbered_from(0, topics, emission).await
}

/// Like [`numbered`], but encodes the member index `sender` in each message's number.
pub(super) async fn numbered_from(
    sender: usize,
    topics: Vec<Group>,
    emission: Emission,
) -> Result<Published> {
    let published = load::numbered_from(sender, &topics, emission).await?;
    for topic in &topics {
        topic.flush().await?;
    }
    Ok(published)
}

/// Publishes a file as a series of messages, followed by a message with the file's hash.
///
/// # Errors
/// The file can't be read, or the node is gone.
pub async fn file(
    group: Group,
    step: u32,
    path: PathBuf,
    piece_bytes: usize,
    rate: f64,
) -> Result<u64> {
    let unreadable = || format!("cannot read {}", path.display());
    let mut file = std::fs::File::open(&path).with_context(unreadable)?;
    let mut hasher = blake3::Hasher::new();
    let schedule = Schedule::new(rate, Duration::ZERO)?;
    let mut number = 0;
    loop {
        let mut piece = Vec::with_capacity(piece_bytes);
        let limit = u64::try_from(piece_bytes).unwrap_or(u64::MAX);
        file.by_ref().take(limit).read_to_end(&mut piece).with_context(unreadable)?;
        if piece.is_empty() {
            break;
        }
        hasher.update(&piece);
        schedule.await_turn(number).await?;
        let header = Header { kind: Kind::Piece, step, number, sent_ns: monotonic_ns() };
        group.publish(header.with(&piece)).await?;
        number += 1;
    }
    let end = Header { kind: Kind::End, step, number, sent_ns: monotonic_ns() };
    group.publish(end.with(hasher.finalize().as_bytes())).await?;
    group.flush().await?;
    Ok(number)
}

/// Publishes a line of text.
///
/// # Errors
/// The node is gone.
pub async fn line(group: &Group, step: u32, text: &str) -> Result<()> {
    let header = Header { kind: Kind::Line, step, number: 0, sent_ns: monotonic_ns() };
    group.publish(header.with(text.as_bytes())).await?;
    Ok(())
}
