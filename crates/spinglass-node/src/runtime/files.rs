//! The files in which the event loop saves the core's state as it changes.

use std::fs::File;
use std::sync::Arc;

use spinglass_core::{Instant, Node as CoreNode};

use super::directive_file::DirectiveFile;
use super::function_file::FunctionFile;
use super::identity_lock::IdentityLock;
use super::state_file::StateFile;

/// A member without a state file has none of them.
#[derive(Debug, Default)]
pub(crate) struct Files {
    state: Option<StateFile>,
    directives: Option<DirectiveFile>,
    functions: Option<FunctionFile>,
    /// The locks keep other processes from using this member's state file and identity key.
    _state_lock: Option<Arc<File>>,
    _identity_lock: Option<IdentityLock>,
}

impl Files {
    pub(crate) const fn new(
        state: Option<StateFile>,
        directives: Option<DirectiveFile>,
        functions: Option<FunctionFile>,
        state_lock: Option<Arc<File>>,
        identity_lock: Option<IdentityLock>,
    ) -> Self {
        Self {
            state,
            directives,
            functions,
            _state_lock: state_lock,
            _identity_lock: identity_lock,
        }
    }

    pub(super) fn due(&self) -> Option<Instant> {
        self.state.as_ref().map(StateFile::due)
    }

    pub(super) fn on_turn(&mut self, node: &CoreNode, now: Instant) {
        if let Some(file) = &mut self.state {
            file.on_turn(node, now);
        }
        self.save_changes(node);
    }

    /// Returns the last writes, or `None` without a state file. The locks stay held.
    pub(super) fn finish(&mut self, node: &CoreNode) -> Option<impl Future<Output = ()> + use<>> {
        let state = self.state.take()?.finish(node.incarnation(), node.acquaintances());
        self.save_changes(node);
        let (directives, functions) = (self.directives.take(), self.functions.take());
        Some(async {
            state.await;
            if let Some(file) = directives {
                file.finish().await;
            }
            if let Some(file) = functions {
                file.finish().await;
            }
        })
    }

    fn save_changes(&mut self, node: &CoreNode) {
        if let Some(file) = &mut self.directives {
            file.on_turn(node);
        }
        if let Some(file) = &mut self.functions {
            file.on_turn(node);
        }
    }
}
