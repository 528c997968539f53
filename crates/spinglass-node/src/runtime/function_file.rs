//! `STATE.functions`: the summary functions and service policies that a member knows. Without it, a
//! restart of the whole fleet would forget them.
//!
//! The file is a line with its format, the CRC-32 of the rest, and the core's encoding.

use std::path::Path;
use std::sync::Arc;

use spinglass_core::internal::{functions_revision, restore_functions, save_functions};
use spinglass_core::{Driver, Node as CoreNode, Now};
use spinglass_crypto::beside;

use crate::alarms::Alarms;
use crate::env;
use crate::storage::{Disk, SaveProgress, SavedFile, Saver};

const MAGIC: &[u8] = b"spinglass functions 1\n";

/// Saves the functions of a running member.
#[derive(Debug)]
pub(crate) struct FunctionFile {
    /// The core's revision of the functions in `content`.
    revision: u64,
    /// The file's content, or the newer one that the saver was last given.
    content: Vec<u8>,
    saver: Saver,
}

impl FunctionFile {
    /// Gives the saved functions to a core that has had no datagram, and starts to save changes.
    pub(crate) fn restore(
        state: &Path,
        driver: &mut Driver,
        now: Now,
        alarms: &Arc<Alarms>,
    ) -> Self {
        let (disk, risk) = (Disk::new(alarms), "a restart may forget summary functions");
        let file = SavedFile { path: beside(state, ".functions"), alarm: "functions_file", risk };
        let content = file.read(&disk, decode).unwrap_or_default();
        if !content.is_empty() {
            restore_functions(driver, now, &content);
        }
        // A member that refuses saved functions, as after a mistake in its settings, leaves them in
        // the file until the next change.
        let (revision, content) =
            (functions_revision(driver.node()), save_functions(driver.node()));
        let saver = Saver::spawn(disk, file);
        saver.skip(revision);
        Self { revision, content, saver }
    }

    pub(crate) fn progress(&self) -> SaveProgress {
        self.saver.progress()
    }

    /// Starts a write if the functions have changed.
    pub(crate) fn on_turn(&mut self, node: &CoreNode) {
        let revision = functions_revision(node);
        if revision == self.revision {
            return;
        }
        self.revision = revision;
        let content = save_functions(node);
        if content == self.content {
            return self.saver.skip(revision);
        }
        let bytes = encode(&content);
        self.content = content;
        self.saver.save(revision, Arc::new(move |path| env::fs::replace(path, &bytes)));
    }

    /// Waits until the last changes are written, or that has failed.
    pub(crate) async fn finish(self) {
        self.saver.finish().await;
    }
}

fn encode(content: &[u8]) -> Vec<u8> {
    [MAGIC, &crc32fast::hash(content).to_be_bytes(), content].concat()
}

fn decode(bytes: &[u8]) -> Option<Vec<u8>> {
    let (checksum, content) = bytes.strip_prefix(MAGIC)?.split_first_chunk()?;
    (u32::from_be_bytes(*checksum) == crc32fast::hash(content)).then(|| content.to_vec())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_damage_to_the_file_is_noticed() {
        let bytes = encode(b"rows");
        assert_eq!(decode(&bytes).unwrap(), b"rows");
        for at in 0..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[at] ^= 1;
            assert_eq!((decode(&damaged), decode(&bytes[..at])), (None, None), "byte {at}");
        }
    }
}
