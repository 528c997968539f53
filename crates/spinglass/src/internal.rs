//! Items for this project's own crates, which may change in any release.

use std::sync::Arc;
use std::sync::atomic::Ordering;

pub use crate::builder::store_owner::check_store_owner;
use crate::gateway::Gateway;
pub use crate::member_names::MemberNames;
pub use crate::ordered::{Histogram, Measurements};
pub use crate::pubsub::past::{StreamPosition, stream_key};
pub use crate::pubsub::topics::id_of as topic_id;
pub use crate::rpc::overview::{QueueGroup, QueueOverview, own_queue_groups, queue_groups};
pub use crate::security::directives::unsaved_directives;
pub use crate::store::{KeeperState, LockSession, StoreDetails, is_stopping, store_details};
use crate::{Builder, Group, Node, StartError, Table};

/// Loads a member's keys, certificates and rules as a start does, and changes nothing.
///
/// # Errors
/// A start would refuse one of the files.
pub fn check_files(builder: Builder) -> Result<(), StartError> {
    builder.check_files()
}

/// Returns a handle whose `job_counts` and `wait_for_jobs` cover only the messages that are
/// published through it and its clones.
#[must_use]
pub fn with_own_jobs(topic: &Group) -> Group {
    topic.with_tracker()
}

/// Lets the jobs of a gateway's queue groups wait a minute for a worker, as others do.
pub fn await_workers(gateway: &Gateway) {
    gateway.shared().rpc.await_workers();
}

/// Returns the names of the members that `node` has met.
#[must_use]
pub fn member_names(node: &Node) -> &MemberNames {
    &node.shared().member_names
}

/// Like [`member_names`], but first learns the names of members that have only just joined.
pub async fn current_member_names(table: &Table) -> Arc<MemberNames> {
    table.shared().refresh_member_names().await;
    Arc::clone(&table.shared().member_names)
}

/// Returns when the node's certificate, or one of its issuers, expires, in seconds since 1970.
/// `None` without a certificate.
#[must_use]
pub fn certificate_expiry(node: &Node) -> Option<u64> {
    Some(node.shared().certificate_expiry.load(Ordering::Relaxed)).filter(|expiry| *expiry > 0)
}
