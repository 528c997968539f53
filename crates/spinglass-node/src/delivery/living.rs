//! The gateways that this member knows to be alive.
//!
//! A gateway that is cut off presumes the others lost, and may say so to subscribers, as an MQTT
//! broker does by their clients' wills. After the heal, its history brings those messages to
//! members that know better.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

/// The tokens of those gateways, as the header `PRESUMED_HEADER` has them.
#[derive(Debug, Default)]
pub struct LivingGateways(Mutex<BTreeSet<u64>>);

impl LivingGateways {
    /// Replaces the tokens.
    pub fn set(&self, tokens: BTreeSet<u64>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = tokens;
    }

    pub(crate) fn contains(&self, token: u64) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).contains(&token)
    }
}
