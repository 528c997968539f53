//! The check that a member starts only beside a store log of its own identity.
//!
//! A log holds the votes of one identity, so no other can resume from it. Starting without it
//! would lose the store if most keepers did so, as when a whole fleet is given new keys.

use std::path::{Path, PathBuf};

use spinglass_core::MemberId;
use spinglass_crypto::beside;

use crate::ordered::log_owner;
use spinglass_node::error::StartError;
use spinglass_node::runtime::state_lock;

/// The path of the store's log beside the state file `state`.
pub(super) fn log_beside(state: &Path) -> PathBuf {
    beside(state, ".store")
}

/// Checks that the store's log beside the state file `state`, if there is one, belongs to
/// `identity`, which is `None` for a member that has no key yet. Writes nothing.
///
/// # Errors
/// The log belongs to another identity.
pub fn check_store_owner(state: &Path, identity: Option<MemberId>) -> Result<(), StartError> {
    let path = log_beside(state);
    match log_owner(&path).filter(|owner| Some(*owner) != identity) {
        None => Ok(()),
        // The advice to move the log away must not reach anyone while its owner runs.
        Some(_) if state_lock::is_held(state) => Err(StartError::StateInUse(state.into())),
        Some(owner) => Err(StartError::foreign_log(path, owner)),
    }
}
