//! Follows edits of a template's file.
//!
//! Invariant: an edit applies only once two reads in a row agree on it, so a file that is being
//! saved does not reach the proxy half written.

use std::path::Path;

use anyhow::{Context as _, Result};
use spinglass_crypto::read_text;

use super::template;

pub(super) struct TemplateFile<'a> {
    path: &'a Path,
    /// The template text currently in use.
    source: String,
    last_read: String,
}

impl<'a> TemplateFile<'a> {
    pub(super) fn new(path: &'a Path, source: String) -> Self {
        Self { path, last_read: source.clone(), source }
    }

    pub(super) fn source(&self) -> &str {
        &self.source
    }

    /// Rereads the template file, and adopts an edit once two consecutive reads return the same
    /// valid text.
    ///
    /// # Errors
    /// It is unreadable or invalid. The former text stays in use.
    pub(super) fn refresh(&mut self) -> Result<()> {
        let context = || format!("the former text of {} stays in use", self.path.display());
        let text = read_text(self.path).with_context(context)?;
        if text != self.last_read {
            self.last_read = text;
        } else if text != self.source {
            template::check(&text).with_context(context)?;
            self.source = text;
        }
        Ok(())
    }
}
