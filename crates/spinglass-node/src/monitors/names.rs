//! Learns the names of members while they are in the table.

use std::sync::Arc;
use std::time::Duration;

use crate::env;
use crate::shared::Shared;

/// The interval between reads of the table. It starts short, since a new node learns most names at
/// once, and doubles up to the maximum.
const REFRESH_MIN: Duration = Duration::from_millis(60);
const REFRESH_MAX: Duration = Duration::from_secs(1);

/// Learns names from the table until the node stops.
pub(crate) async fn watch(shared: Arc<Shared>) {
    let mut interval = REFRESH_MIN;
    while shared.refresh_member_names().await.is_some() {
        env::sleep(interval).await;
        interval = REFRESH_MAX.min(2 * interval);
    }
}
