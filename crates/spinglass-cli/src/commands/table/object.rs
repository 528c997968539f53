//! Objects: files that a row names by hash and size.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde::Serialize;
use spinglass::OBJECT_BYTES_MAX;
use spinglass_crypto::{Former, write_file};

use crate::output::Format;
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::protocol::{Answer, Hex, Request};
use crate::values::object_name;

/// The interval between polls of the local agent for the progress of an object download.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The output of `table set --file` and `table get --to`.
#[derive(Debug, Serialize)]
struct Moved {
    object: String,
    bytes: usize,
    file: String,
}

/// Uploads `file` to the agent as an object, and sets the attribute `name` to refer to it.
pub(super) async fn put(client: &Client, name: &str, file: &Path, format: Format) -> Result<()> {
    let unreadable = || format!("cannot read {}", file.display());
    let size = fs::metadata(file).with_context(unreadable)?.len();
    ensure!(
        size <= OBJECT_BYTES_MAX as u64,
        "{} has {size} bytes, the limit is {OBJECT_BYTES_MAX}: split it",
        file.display()
    );
    // A pipe or a device has no size.
    let bytes =
        spinglass_crypto::read_file(file, OBJECT_BYTES_MAX as u64).with_context(unreadable)?;
    let request = Request::PutObject { name: name.into(), bytes: Hex::of(&bytes) };
    let Answer::Put(object) = client.call(&request).await? else { return Err(unexpected()) };
    let moved = Moved { object, bytes: bytes.len(), file: file.display().to_string() };
    format.print(&moved, |moved| format!("{}\n", moved.object))
}

/// Fetches an object into a file, and shows its progress.
pub(super) async fn fetch(client: &Client, object: &str, to: &Path, format: Format) -> Result<()> {
    let object = object_name(object)?.to_string();
    let bar = format.bar(0);
    let mut request = Request::FetchObject { object: object.clone() };
    let bytes = loop {
        match client.call(&request).await? {
            Answer::Object(bytes) => break bytes.bytes()?,
            Answer::Fetching { come, of } => {
                bar.set_length(of.into());
                bar.set_position(come.into());
            }
            _ => return Err(unexpected()),
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        request = Request::ObjectState { object: object.clone() };
    };
    bar.finish_and_clear();
    // A file that was private stays so.
    let mode = fs::metadata(to).map_or(0o666, |former| former.mode() & 0o777);
    write_file(to, &bytes, mode, Former::IsReplaced)
        .with_context(|| format!("cannot write {}", to.display()))?;
    let moved = Moved { object, bytes: bytes.len(), file: to.display().to_string() };
    format.print(&moved, |moved| format!("{} bytes in {}\n", moved.bytes, moved.file))
}
