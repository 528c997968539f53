//! Bounds the bytes of the writes that an agent has passed to the store.
//!
//! Until it commits, a value is copied several times: into the command, the packets and the log. A
//! write that waits here is only its client's request, which the budget covers.

use std::sync::Arc;
use std::time::Duration;

use spinglass::Store;
use spinglass::env::timeout;
use tokio::sync::{Semaphore, SemaphorePermit};

use super::outage;
use crate::{Error, ErrorKind, Result};

const BYTES_MAX: usize = 16 << 20;
const WAIT_MAX: Duration = Duration::from_secs(5);

#[derive(Debug, Clone)]
pub(crate) struct WriteWindow(Arc<Semaphore>);

impl Default for WriteWindow {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(BYTES_MAX)))
    }
}

impl WriteWindow {
    /// Waits until a write of this size may begin. Writes begin in the order of their calls.
    pub(super) async fn enter(&self, store: &Store, bytes: usize) -> Result<SemaphorePermit<'_>> {
        let permit = timeout(WAIT_MAX, self.0.acquire_many(bytes.min(BYTES_MAX) as u32)).await;
        permit.and_then(Result::ok).ok_or_else(|| {
            let reason = outage(store).unwrap_or_else(|| "try again later".into());
            let limit = format!("{} MiB of writes wait for the store", BYTES_MAX >> 20);
            Error::new(
                ErrorKind::Unavailable,
                format!("{limit}, so this one was not made: {reason}"),
            )
        })
    }
}
