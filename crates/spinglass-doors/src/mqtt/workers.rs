//! Runs the cryptography of handshakes off the agent's thread, a few jobs at a time.

use std::sync::Arc;

use spinglass_mqtt::Refusal;
use tokio::sync::Semaphore;

use super::packet::Fault;

/// Maximum number of cryptographic jobs for MQTT handshakes that run concurrently.
const JOBS_MAX: usize = 2;

/// Runs the cryptography of handshakes on blocking threads, in order of arrival. The limit on
/// concurrent handshakes bounds the queue.
pub(super) struct Workers(Arc<Semaphore>);

impl Workers {
    pub(super) fn new() -> Self {
        Self(Arc::new(Semaphore::new(JOBS_MAX)))
    }

    pub(super) async fn run<T: Send + 'static>(
        &self,
        job: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Fault> {
        let permit = Arc::clone(&self.0).acquire_owned().await;
        let job = tokio::task::spawn_blocking(move || {
            // The job keeps its place even if its handshake is cancelled.
            let _permit = permit;
            job()
        });
        job.await.map_err(|_| Refusal::ShuttingDown.into())
    }
}
