//! A held lock. The node's thread renews its lease, whatever Python does meanwhile.

use std::sync::Arc;
use std::time::Duration;

use pyo3::prelude::*;
use spinglass::{Guard, StoreError};

use crate::call::Call;
use crate::error::Result;
use crate::runtime::{Runtime, Tied};

/// How often waiters poll for the loss of a lock. They can't await `Guard::lost`, which borrows the
/// guard, because another thread may release the guard.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

#[pyclass(frozen, module = "spinglass._native")]
pub(crate) struct Lock {
    guard: Arc<Tied<Guard>>,
    #[pyo3(get)]
    fence: u64,
}

impl Lock {
    pub(crate) fn new(runtime: &Arc<Runtime>, guard: Guard) -> Self {
        Self { fence: guard.fence().0, guard: Arc::new(runtime.tie(guard)) }
    }
}

#[pymethods]
impl Lock {
    fn is_held(&self) -> bool {
        self.guard.with(|guard| guard.is_held()).unwrap_or(false)
    }

    fn lost(&self) -> Result<Call> {
        let guard = Arc::clone(&self.guard);
        let wait = async move {
            while guard.with(|guard| guard.is_held())? {
                tokio::time::sleep(CHECK_INTERVAL).await;
            }
            Ok(())
        };
        self.guard.with(|_| self.guard.runtime.call(wait))
    }

    fn release(&self) -> Result<Call> {
        let is_held = self.is_held();
        let guard = self.guard.with_slot(|slot| slot.take().filter(|_| is_held))?;
        let guard = guard.ok_or(StoreError::LockLost)?;
        Ok(self.guard.runtime.call(async { Ok(guard.release(false).await?) }))
    }
}
