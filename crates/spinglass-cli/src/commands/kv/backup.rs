//! `kv export` and `kv import`.

use std::fs::File;
use std::io::{self, BufWriter, Read, Write as _};
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;
use spinglass::{Entry, InvalidSnapshot, KeyChange, Position, STORE_BYTES_MAX, Snapshot};
use spinglass_agent::types::{EntryInfo, ValueInfo};

use super::{client, display};
use crate::error::Code;
use crate::output::{Format, unwritten};
use crate::socket::client::Client;
use crate::socket::protocol::{Hex, KeyValue, StoreRequest};

/// The maximum input size of `kv import`: a full store in which every byte is escaped, with room
/// for indentation.
const IMPORT_BYTES_MAX: usize = 8 * STORE_BYTES_MAX;
/// This much of the input is checked before the rest is read.
const HEAD_BYTES: u64 = 1 << 20;

/// Exports the keys under `prefix`. Writes nothing unless the whole snapshot has arrived.
pub(super) async fn export(prefix: &str, displaced: bool, client: &Client) -> Result<()> {
    let (revision, entries) = client::snapshot(client, prefix, displaced).await?;
    let entries = entries.into_iter().map(decode).collect::<Result<_>>()?;
    let snapshot = Snapshot::new(Position(revision), entries).with_prefix(prefix);
    let mut out = BufWriter::new(io::stdout().lock());
    snapshot.write_json(&mut out).and_then(|()| out.flush()).map_err(unwritten)
}

fn decode(EntryInfo { key, revision, ttl, value }: EntryInfo) -> Result<(String, Entry)> {
    let value = match value {
        ValueInfo::Text(text) => text.into(),
        ValueInfo::Hex(hex) => Hex(hex).bytes()?.into(),
    };
    Ok((key, Entry { value, revision: Position(revision), lasts: ttl.map(Duration::from_secs) }))
}

/// Imports keys from an export. Writes no key unless the whole input is valid.
pub(super) async fn import(
    file: Option<&Path>,
    replaces: bool,
    client: &Client,
    format: Format,
) -> Result<()> {
    let file = file.filter(|file| *file != Path::new("-"));
    let name = file.map_or_else(|| "standard input".into(), |file| file.display().to_string());
    let snapshot = read(file).with_context(|| format!("nothing was imported from {name}"))?;
    let replaced = snapshot.covered_prefix().filter(|_| replaces);
    if let Some(prefix) = replaced {
        let request = match prefix {
            "" => StoreRequest::DeleteAll,
            prefix => StoreRequest::DeletePrefix { prefix: prefix.into() },
        };
        client::call(client, request).await?;
    }
    let (total, mut imported) = (snapshot.entries.len(), 0);
    for batch in snapshot.batches() {
        let count = batch.len();
        let entries = batch.into_iter().map(encode).collect();
        client::call(client, StoreRequest::SetAll { entries }).await.with_context(|| {
            format!("the import stopped after {imported} of {total} keys, and can be repeated")
        })?;
        imported += count;
    }
    let keys = display::count(imported, "key");
    let text = match replaced {
        None => format!("imported {keys}\n"),
        Some("") => format!("imported {keys}, in place of all keys\n"),
        Some(prefix) => format!("imported {keys}, in place of those that began with {prefix:?}\n"),
    };
    format.print(&json!({ "imported": imported, "replaced_prefix": replaced }), |_| text)
}

fn read(file: Option<&Path>) -> Result<Snapshot> {
    let input: Box<dyn Read> = match file {
        Some(file) => Box::new(File::open(file)?),
        None => Box::new(io::stdin().lock()),
    };
    let mut json = Vec::new();
    let invalid = |error: InvalidSnapshot| Code::Invalid.with(error.to_string());
    let mut input = input.take(IMPORT_BYTES_MAX as u64 + 1);
    input.by_ref().take(HEAD_BYTES).read_to_end(&mut json)?;
    Snapshot::check_beginning(&json).map_err(invalid)?;
    input.read_to_end(&mut json)?;
    let limit = IMPORT_BYTES_MAX >> 20;
    ensure!(json.len() <= IMPORT_BYTES_MAX, "it is larger than any export ({limit} MiB)");
    Ok(Snapshot::from_json(&json).map_err(invalid)?)
}

fn encode(KeyChange { key, value, lasts: ttl, .. }: KeyChange) -> KeyValue {
    let value = Hex::of(&value.unwrap_or_default());
    KeyValue { key, value, ttl: ttl.map(|ttl| ttl.as_secs()) }
}
