//! Authorisation. Each front end authenticates its clients in its own way; the permission that a
//! client then has is checked only here. The fleet's rules, which restrict the agent as a whole,
//! are checked by the node.

use crate::{Error, ErrorKind, Result};

/// A level of access. Each level includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Permission {
    /// Permission to read data and subscribe to topics.
    Read,
    /// Publish, request, serve, take locks, and change attributes, summaries, keys and services.
    Write,
    /// Run commands as the agent's user, and repair the store or partitions.
    Admin,
}

/// An authenticated client.
#[derive(Debug, Clone)]
pub struct Caller {
    name: String,
    permission: Permission,
}

impl Caller {
    /// Creates the caller for a network front end's client, with read or write permission. `name`
    /// appears in errors.
    #[must_use]
    pub fn client(name: impl Into<String>, may_write: bool) -> Self {
        let permission = if may_write { Permission::Write } else { Permission::Read };
        Self { name: name.into(), permission }
    }

    /// Returns the caller identity of the OS user who runs the agent. It has admin permission,
    /// since only that user can open the agent's socket or edit its settings.
    #[must_use]
    pub fn owner() -> Self {
        Self { name: "the agent's owner".into(), permission: Permission::Admin }
    }

    /// Whether the caller has this permission.
    #[must_use]
    pub fn has(&self, permission: Permission) -> bool {
        self.permission >= permission
    }

    /// Checks that the caller has at least `permission`.
    ///
    /// # Errors
    /// [`ErrorKind::Denied`] if the caller lacks it.
    pub(crate) fn authorize(&self, permission: Permission) -> Result<()> {
        let reason = match permission {
            _ if self.has(permission) => return Ok(()),
            Permission::Admin => "is not the agent's owner",
            _ => "may read only",
        };
        Err(Error::new(ErrorKind::Denied, format!("permission denied: {} {reason}", self.name)))
    }
}
