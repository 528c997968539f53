//! The budget for the memory that all front ends hold on behalf of clients.

pub use spinglass::internal::{Budget, Charge, OverBudget, SMALL_BYTES};

use crate::{Error, ErrorKind};

impl From<OverBudget> for Error {
    fn from(error: OverBudget) -> Self {
        Self::new(ErrorKind::Unavailable, error.to_string())
    }
}
