//! The budget for the memory that all front ends hold on behalf of clients.

pub use spinglass::internal::{Budget, Charge, OverBudget, SMALL_BYTES};

use crate::{Error, ErrorKind};

/// Checks that a payload would fit as text, in which it may take twice its size.
///
/// # Errors
/// It would not. Encoding it first, for each of many clients, would stall the agent for seconds.
pub fn check_room_to_encode(budget: &Budget, payload: &[u8]) -> Result<(), OverBudget> {
    if payload.len() > SMALL_BYTES {
        budget.charge(2 * payload.len())?;
    }
    Ok(())
}

impl From<OverBudget> for Error {
    fn from(error: OverBudget) -> Self {
        Self::new(ErrorKind::Unavailable, error.to_string())
    }
}
