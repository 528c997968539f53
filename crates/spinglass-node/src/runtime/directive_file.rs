//! `STATE.directives`: the directives, revocations and link key of a certified member. Without it,
//! a restart of the whole fleet would let revoked members back in.
//!
//! The file is read before the first datagram, and replaced at once after each change. A member
//! does not start with a file that it cannot read. While the file cannot be written, there is an
//! alarm, and the member tries again every few seconds.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use spinglass_core::crypto::{Epoch, Hash};
use spinglass_core::internal::{directives_revision, restore_directives, save_directives};
use spinglass_core::{Driver, Node as CoreNode, Now};
use spinglass_crypto::certificates::Verifier;
use spinglass_crypto::internal::{Mirror, Saved, SavedError, Secret};
use spinglass_crypto::{GroupKeys, beside};

use crate::alarms::Alarms;
use crate::env;
use crate::error::StartError;
use crate::storage::{Disk, SaveProgress, SavedFile, Saver};

/// No more of a file is read. A member accepts too few directives and revocations to fill that.
const FILE_BYTES_MAX: u64 = 2 << 30;

/// The file as a starting member has found it.
#[derive(Debug)]
pub(crate) struct Found {
    path: PathBuf,
    /// The hash of the key that the member was last configured with.
    configured: Option<Hash>,
    saved: Option<Saved>,
    is_key_replaced: bool,
}

/// Saves the directives of a running member.
pub(crate) struct DirectiveFile {
    configured: Option<Hash>,
    mirror: Mirror,
    /// Whether the member has ever had anything to save.
    is_needed: bool,
    /// The core's revision of the directives in `content`.
    revision: u64,
    /// The content that the saver was last given.
    content: Option<Arc<Secret>>,
    saver: Saver,
}

impl std::fmt::Debug for DirectiveFile {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut shown = formatter.debug_struct("DirectiveFile");
        shown.field("revision", &self.revision).finish_non_exhaustive()
    }
}

impl Found {
    /// Reads the file beside `state`. `configured` is the hash of the member's configured key.
    pub(crate) fn read(
        state: &Path,
        configured: Option<Hash>,
        verifier: &Verifier,
    ) -> Result<Self, StartError> {
        let path = beside(state, ".directives");
        let saved =
            read(&path).map_err(|source| StartError::Directives { path: path.clone(), source })?;
        let is_key_replaced =
            saved.as_ref().is_some_and(|it| it.is_key_replaced(configured, verifier));
        if is_key_replaced && saved.as_ref().is_some_and(|it| it.key.is_some()) {
            tracing::warn!(
                "the group key or all trusted roots were replaced, so the link key of the last \
                 rotation is discarded; revocations and bans stay in force"
            );
        }
        let configured = configured.or_else(|| saved.as_ref()?.configured());
        Ok(Self { path, configured, saved, is_key_replaced })
    }

    /// The key of the last rotation, with which the member starts instead of the configured one.
    pub(crate) fn take_key(&mut self) -> Option<GroupKeys> {
        self.saved.as_mut()?.key.take().filter(|_| !self.is_key_replaced)
    }

    /// Applies what was saved to a core that has had no input, and starts to save its changes.
    pub(crate) fn restore(
        self,
        driver: &mut Driver,
        now: Now,
        mirror: Mirror,
        alarms: &Arc<Alarms>,
    ) -> (DirectiveFile, SaveProgress) {
        let Self { path, configured, saved, is_key_replaced } = self;
        if let Some(saved) = &saved {
            for list in &saved.lists {
                if let Err(error) = driver.heed_revocations(now, list) {
                    tracing::warn!(%error, "cannot apply a saved revocation list");
                }
            }
            restore_directives(driver, now, &saved.directives, !is_key_replaced);
        }
        let risk = "a restart of the whole fleet may forget recent directives and the link key";
        let saver =
            Saver::spawn(Disk::new(alarms), SavedFile { path, alarm: "directives_file", risk });
        let progress = saver.progress();
        let is_needed = saved.is_some();
        let mut file =
            DirectiveFile { configured, mirror, is_needed, revision: 0, content: None, saver };
        file.save(driver.node());
        (file, progress)
    }
}

impl DirectiveFile {
    /// Starts a write if the directives or the key have changed.
    pub(crate) fn on_turn(&mut self, node: &CoreNode) {
        if directives_revision(node) != self.revision {
            self.save(node);
        }
    }

    /// Waits until the last changes are written, or that has failed.
    pub(crate) async fn finish(self) {
        self.saver.finish().await;
    }

    fn save(&mut self, node: &CoreNode) {
        let [epoch, ..] = node.newest_key().to_le_bytes();
        let rotated = (node.newest_key() > 0).then_some(Epoch(epoch));
        self.is_needed |= rotated.is_some()
            || self.mirror.has_lists()
            || node.table().directives().next().is_some();
        let encode = || self.mirror.encode(self.configured, rotated, &save_directives(node));
        let content = self.is_needed.then(encode).map(Arc::new);
        self.revision = directives_revision(node);
        match content.filter(|content| self.content.as_ref() != Some(content)) {
            Some(content) => {
                self.content = Some(Arc::clone(&content));
                let write = move |path: &Path| env::fs::replace(path, &content);
                self.saver.save(self.revision, Arc::new(write));
            }
            None => self.saver.skip(self.revision),
        }
    }
}

fn read(path: &Path) -> io::Result<Option<Saved>> {
    let Some(bytes) = env::fs::read_start(path, FILE_BYTES_MAX)? else { return Ok(None) };
    let invalid = |error: SavedError| io::Error::new(io::ErrorKind::InvalidData, error);
    Saved::parse(&Secret::new(bytes)).map(Some).map_err(invalid)
}
