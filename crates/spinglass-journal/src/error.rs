//! The errors of journals.

use serde::{Deserialize, Serialize};

/// An error from a journal. Calls wait while it has no quorum, so that is none of them.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
#[non_exhaustive]
pub enum JournalError {
    /// A name, a message or a file is not valid. The text says why.
    #[error("{0}")]
    Invalid(String),
    /// The fleet's access rules do not allow the call.
    #[error("the fleet's rules do not let this member {0}")]
    Denied(String),
    /// The level has no journal, or its journal was deleted.
    #[error("the level {0:?} has no journal: `spinglass journal` lists them")]
    NotFound(String),
    /// The journal has no reader of this name.
    #[error("the journal has no reader named {0:?}: `spinglass journal` lists them")]
    NoCursor(String),
    /// Another reader has opened the same name, or an operator has removed it.
    #[error("another reader has taken over the name {0:?}, or it was forgotten")]
    TakenOver(String),
    /// The call does not fit the journal's present state. The text says why.
    #[error("{0}")]
    Conflict(String),
    /// The message left its publisher's history before the journal could read it.
    #[error("the message was lost on its way to the journal: publish it again")]
    Lost,
    /// A limit is reached. The text names it.
    #[error("{0}")]
    Full(String),
    /// No member can store a journal.
    #[error(
        "no member can hold a journal: start an agent that has a data directory, is no client of \
         the store, and may `keep` the level"
    )]
    NoHolder,
    /// A file cannot be read or written.
    #[error("{0}")]
    Io(String),
    /// The node was closed or dropped.
    #[error("this member has left the group")]
    Closed,
}

impl JournalError {
    pub(crate) fn invalid(text: impl Into<String>) -> Self {
        Self::Invalid(text.into())
    }
}

/// Bytes that are not of the expected format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Malformed;

impl<Pop, Finalize> From<postcard::DeserializerError<Pop, Finalize>> for Malformed {
    fn from(_: postcard::DeserializerError<Pop, Finalize>) -> Self {
        Self
    }
}

impl From<Malformed> for JournalError {
    fn from(_: Malformed) -> Self {
        Self::invalid("a journal's data has an unknown format: run the same version on all members")
    }
}

/// Appends a value in the encoding of all of this crate's formats.
pub(crate) fn put(value: &impl Serialize, bytes: &mut Vec<u8>) {
    postcard::to_extend(value, bytes).expect("memory takes every value");
}
