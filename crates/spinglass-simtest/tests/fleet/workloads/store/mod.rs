//! The workloads that use the store.

mod expiry;
mod keys;
mod large_value;
mod locks;

use std::time::Duration;

use spinglass::{KeyChange, Position};
use spinglass_agent::{Caller, Result};

pub(super) use self::expiry::Expiry;
pub(super) use self::keys::Keys;
pub(super) use self::large_value::LargeValue;
pub(super) use self::locks::Locks;
use crate::member::Member;

async fn set(
    member: &Member,
    key: &str,
    value: Vec<u8>,
    ttl: Option<Duration>,
) -> Result<Position> {
    let change =
        KeyChange { key: key.into(), expected: None, value: Some(value.into()), lasts: ttl };
    member.agent().change_keys(&Caller::owner(), vec![change]).await
}
