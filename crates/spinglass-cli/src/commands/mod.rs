//! The commands of `spinglass`, a module each: their arguments and their output.

pub(crate) mod adhoc;
pub(crate) mod ca;
pub(crate) mod doctor;
pub(crate) mod guard;
pub(crate) mod item;
pub(crate) mod keygen;
pub(crate) mod keys;
pub(crate) mod kv;
pub(crate) mod lag;
pub(crate) mod leave;
pub(crate) mod lock;
pub(crate) mod members;
pub(crate) mod on;
pub(crate) mod ordered;
pub(crate) mod pipe;
pub(crate) mod policy;
pub(crate) mod query;
pub(crate) mod queues;
pub(crate) mod relay;
pub(crate) mod requests;
pub(crate) mod respond;
pub(crate) mod service;
pub(crate) mod status;
pub(crate) mod summary;
pub(crate) mod table;
pub(crate) mod version;
