//! Runs file operations on another thread, and raises an alarm while one of them hangs.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::oneshot::error::RecvError;

use crate::alarms::{Alarm, Alarms};
use crate::env::{blocking, timeout};

const ALARM: &str = "disk";
/// How long a file operation may take before the `disk` alarm is raised.
const HUNG_AFTER: Duration = Duration::from_secs(10);

/// Runs a node's file operations on another thread, and raises an alarm while one hangs. Cheap to
/// clone.
#[derive(Debug, Clone)]
pub struct Disk(Arc<Alarms>);

impl Disk {
    pub fn new(alarms: &Arc<Alarms>) -> Self {
        Self(Arc::clone(alarms))
    }

    /// The alarms of the member whose disk this is.
    #[must_use]
    pub fn alarms(&self) -> &Alarms {
        &self.0
    }

    /// Runs a blocking file operation on another thread, and raises the `disk` alarm while it
    /// hangs.
    ///
    /// # Errors
    /// The operation has panicked, or the runtime is shutting down.
    pub async fn run<T: Send + 'static>(
        &self,
        operation: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, RecvError> {
        let mut result = blocking(operation);
        if let Some(result) = timeout(HUNG_AFTER, &mut result).await {
            return result;
        }
        let _raised = self.0.hold(Alarm::new(
            ALARM,
            format!("a read or write of this agent's files has not ended in {HUNG_AFTER:?}"),
            "check the disk of the data directory. Calls that need it wait until it responds",
        ));
        result.await
    }
}
