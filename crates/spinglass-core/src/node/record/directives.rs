//! Directives in a recording.

use alloc::string::ToString as _;
use alloc::vec::Vec;
use core::time::Duration;

use bytes::Bytes;

use super::Argument;
use super::arguments::rest;
use crate::rules::{NamePattern, Policy};
use crate::security::directives::NewDirective;
use crate::wire::{Malformed, Put as _, Reader};

/// Encoded as a variant code and its arguments, which may extend to the end of the recording entry.
impl Argument<'_> for NewDirective {
    fn write(&self, buffer: &mut Vec<u8>) {
        match self {
            Self::Rotate => buffer.put_u8(0),
            Self::Trees(alone) => buffer.put_u8(1 + u8::from(*alone)),
            Self::Release(who) => {
                buffer.put_u8(3);
                buffer.put_text(&who.to_string());
            }
            Self::Quarantine { who, lasts: Some(ttl) } if ttl.as_millis() == 0 => {
                buffer.put_u8(9);
                buffer.put_text(&who.to_string());
            }
            Self::Quarantine { who, lasts: ttl } => {
                buffer.put_u8(4);
                buffer.put_text(&who.to_string());
                // 0 stands for no limit.
                let millis = ttl.map_or(0, |ttl| ttl.as_millis());
                buffer.put_u64(u64::try_from(millis).unwrap_or(u64::MAX));
            }
            Self::Revoke(list) => {
                buffer.put_u8(5);
                buffer.put(list);
            }
            Self::Rules(None) => buffer.put_u8(6),
            Self::Rules(Some(policy)) => {
                buffer.put_u8(7);
                policy.encode(buffer);
            }
            Self::Clear => buffer.put_u8(8),
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let who = |reader: &mut Reader<'_>| {
            NamePattern::parse(reader.text(u8::MAX.into())?).map_err(|_| Malformed)
        };
        Ok(match reader.u8()? {
            0 => Self::Rotate,
            1 => Self::Trees(false),
            2 => Self::Trees(true),
            3 => Self::Release(who(reader)?),
            4 => {
                let (who, millis) = (who(reader)?, reader.u64()?);
                let ttl = (millis > 0).then(|| Duration::from_millis(millis));
                Self::Quarantine { who, lasts: ttl }
            }
            5 => Self::Revoke(Bytes::read(reader)?),
            6 => Self::Rules(None),
            7 => Self::Rules(Some(Policy::parse(rest(reader))?)),
            8 => Self::Clear,
            9 => Self::Quarantine { who: who(reader)?, lasts: Some(Duration::ZERO) },
            _ => return Err(Malformed),
        })
    }
}
