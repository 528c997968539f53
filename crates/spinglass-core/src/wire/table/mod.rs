//! The rows and messages of the table, its queries and its objects.

pub(crate) mod gossip;
pub(crate) mod listing;
pub(crate) mod lost;
pub(crate) mod object;
pub(crate) mod object_name;
pub(crate) mod query;
pub(crate) mod row;
pub(crate) mod terms;
