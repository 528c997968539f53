//! The broker's types, and their encodings between agents and in files.

pub(crate) mod batch;
pub(crate) mod calls;
pub(crate) mod codec;
pub(crate) mod levels;
pub(crate) mod limits;
pub(crate) mod records;
pub(crate) mod replica;
pub(crate) mod rights;
pub(crate) mod topic;
pub(crate) mod trailer;
pub(crate) mod types;
pub(crate) mod wire;
