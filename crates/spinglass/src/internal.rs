//! Items for this project's own crates, which may change in any release.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use spinglass_core::internal::functions_revision;
use spinglass_crypto::{GroupKeys, KeyError, SigningKey};

pub use spinglass_core::internal::{NOTICE_TOPICS, as_heartbeat};
pub use spinglass_core::table::CORE_SQL;
pub use spinglass_crypto::{read_pem, read_text, text_of};

pub use crate::directives::unsaved_directives;
use crate::gateway::Gateway;
pub use crate::json::to_json;
pub use crate::rpc::failed::{FailedJob, FailedJobs, Selection};
use crate::rpc::overview;
pub use crate::rpc::overview::{Affected, QueueOverview, Removal};
pub use crate::rpc::report::QueueGroup;
use crate::{Builder, Group, Name, Node, StartError, SyncError, Table, TableError, Value};
use spinglass_node::account::key::UserKey;
pub use spinglass_node::account::{
    create_private_directory, machine_directory, meeting_point, note_hardware, state_home,
    tcp_client_user,
};
pub use spinglass_node::agent_mark::AgentMark;
pub use spinglass_node::budget::{Budget, Charge, OverBudget, SMALL_BYTES};
pub use spinglass_node::delivery::past::{StreamPosition, stream_key};
pub use spinglass_node::delivery::subscription::ReadProgress;
pub use spinglass_node::delivery::topics::id_of as topic_id;
pub use spinglass_node::member_names::MemberNames;
pub use spinglass_node::runtime::state_lock::is_held as is_state_in_use;
pub use spinglass_store::ordered::{Histogram, Measurements};
pub use spinglass_store::store::{
    KeeperState, LockSession, StoreDetails, check_store_owner, is_stopping, store_details,
};

/// Loads a member's keys, certificates and rules as a start does, and changes nothing.
///
/// # Errors
/// A start would refuse one of the files.
pub fn check_files(builder: Builder) -> Result<(), StartError> {
    builder.settings.check_files(check_store_owner)
}

/// Returns a handle whose `job_counts` and `wait_for_jobs` cover only the messages that are
/// published through it and its clones.
#[must_use]
pub fn with_own_jobs(topic: &Group) -> Group {
    topic.with_own_jobs()
}

/// Lets the jobs of a gateway's queue groups wait a minute for a worker, as others do.
pub fn await_workers(gateway: &Gateway) {
    gateway.shared().rpc.await_workers();
}

/// Returns the memory for a node's clients. From now on, its journals and jobs are charged to it.
#[must_use]
pub fn client_budget(node: &Node) -> Budget {
    node.shared().budget.get_or_init(Budget::default).clone()
}

/// Whether a gateway must stop taking more memory for its clients.
#[must_use]
pub fn is_memory_short(gateway: &Gateway) -> bool {
    gateway.shared().is_memory_short()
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

/// Returns the private key of this account's members, and makes it at first use.
///
/// # Errors
/// Its file is damaged, or other accounts can read it.
pub fn load_user_key() -> Result<GroupKeys, KeyError> {
    Ok(UserKey::load()?.keys().clone())
}

/// Returns the key of a node that was given neither a group key nor a certificate.
#[must_use]
pub fn user_key(node: &Node) -> Option<&GroupKeys> {
    node.shared().user_key.as_ref()
}

/// Waits until a member with a state file has saved its summary functions.
///
/// # Errors
/// A text for the operator, if it cannot write them. It keeps trying.
pub async fn functions_saved(table: &Table) -> Result<(), String> {
    let Some(progress) = table.shared().functions_saved.clone() else { return Ok(()) };
    let revision = table.inspect(functions_revision).await.map_err(|error| error.to_string())?;
    progress.wait(revision).await
}

/// Ends a node's alarms about losses, and returns how many there were.
pub fn dismiss_losses(node: &Node) -> usize {
    node.shared().alarms.dismiss_losses()
}

/// Gives a member an identity that it must save beside its state file as soon as the disk has room.
pub fn with_unsaved_key(mut builder: Builder, key: SigningKey) -> Builder {
    builder.settings.is_key_unsaved = true;
    builder.signing_key(key)
}

/// Makes the member an agent, which does not rely on another agent of its machine as programs do.
pub const fn as_agent(mut builder: Builder) -> Builder {
    builder.settings.is_agent = true;
    builder
}

/// Puts attributes into the member's first row, so that no other member sees it without them.
pub fn with_attributes(mut builder: Builder, attributes: &[(String, Value)]) -> Builder {
    for (name, value) in attributes {
        if let Some(name) = Name::new(name) {
            builder.settings.attributes.push((name, value.clone()));
        }
    }
    builder
}

/// Returns a node's own workers, and the jobs that it has published.
pub async fn own_queue_groups(node: &Node) -> Vec<QueueGroup> {
    overview::own_queue_groups(node.requests()).await
}

/// Returns the queue groups of the whole fleet.
///
/// # Errors
/// The node is gone, or the fleet's table does not answer.
pub async fn queue_groups(node: &Node) -> Result<QueueOverview, TableError> {
    overview::queue_groups(node.requests(), &node.table()).await
}

/// Returns up to `limit` failed jobs of the whole fleet. Payloads are whole only if an id is given.
///
/// # Errors
/// As [`queue_groups`].
pub async fn failed_jobs(
    node: &Node,
    selection: Selection,
    limit: usize,
) -> Result<FailedJobs, TableError> {
    overview::failed_jobs(node.requests(), &node.table(), selection, limit).await
}

/// Queues failed jobs of the whole fleet again, with the mark `again`.
///
/// # Errors
/// As [`queue_groups`].
pub async fn retry_jobs(node: &Node, selection: Selection) -> Result<Affected, TableError> {
    overview::retry_jobs(node.requests(), &node.table(), selection).await
}

/// Deletes failed jobs of the whole fleet.
///
/// # Errors
/// As [`queue_groups`].
pub async fn discard_jobs(node: &Node, selection: Selection) -> Result<Affected, TableError> {
    overview::discard_jobs(node.requests(), &node.table(), selection).await
}

/// Ends a queue group that has no worker.
///
/// # Errors
/// As [`queue_groups`].
pub async fn remove_queue_group(node: &Node, name: &str) -> Result<Removal, TableError> {
    overview::remove_group(node.requests(), &node.table(), name).await
}

/// Waits until the node's jobs for ordinary queue groups are synced.
///
/// # Errors
/// Its disk has failed.
pub async fn confirm_jobs(node: &Node) -> Result<(), SyncError> {
    node.requests().rpc.confirm().await.map_err(SyncError::Disk)
}

/// Whether the node's published messages outlive its process.
#[must_use]
pub fn has_durable_history(node: &Node) -> bool {
    node.shared().history.is_durable()
}
