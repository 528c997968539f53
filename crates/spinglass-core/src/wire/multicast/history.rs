//! The notices about histories. Times are ages in milliseconds, so clocks need not agree.

use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

use crate::wire::{Malformed, Put as _, Reader};
use crate::zone::ZonePath;

/// Stands for an age without a bound.
const ANY_AGE: u32 = u32::MAX;

/// A notice to one subscriber, to all subscribers, or to all publishers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HistoryMessage(pub(crate) Body);

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Body {
    /// To all publishers: the sender may have missed what `interest` matches.
    Missed { age: Duration, interest: Vec<u8> },
    /// To all publishers: a zone may have missed what those outside it have published, from `age`
    /// ago until `ended` ago.
    ZoneMissed { age: Duration, ended: Duration, zone: ZonePath },
    /// To one subscriber or to all: those in `zone` should read the sender's history. Without an
    /// age, that includes its earlier incarnations.
    Offer { age: Option<Duration>, zone: ZonePath },
    /// To all subscribers: the sender is about to leave.
    Closing,
}

fn age(reader: &mut Reader<'_>) -> Result<Option<Duration>, Malformed> {
    let ms = reader.u32()?;
    Ok((ms != ANY_AGE).then(|| Duration::from_millis(ms.into())))
}

fn put_age(age: Option<Duration>, buffer: &mut Vec<u8>) {
    let ms = |age: Duration| u32::try_from(age.as_millis()).unwrap_or(ANY_AGE).min(ANY_AGE - 1);
    buffer.put_u32(age.map_or(ANY_AGE, ms));
}

fn rest(reader: &mut Reader<'_>) -> Result<Vec<u8>, Malformed> {
    Ok(reader.bytes(reader.rest().len())?.into())
}

fn zone(reader: &mut Reader<'_>) -> Result<ZonePath, Malformed> {
    let text = String::from_utf8(rest(reader)?).map_err(|_| Malformed)?;
    ZonePath::parse(&text).ok().filter(|zone| zone.as_str() == text).ok_or(Malformed)
}

impl HistoryMessage {
    /// Parses a frame's body, or a message on one of the history's topics.
    ///
    /// # Errors
    /// It is malformed.
    pub fn parse(bytes: &[u8]) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(bytes);
        Ok(Self(match reader.u8()? {
            0 => Body::Missed { age: age(reader)?.ok_or(Malformed)?, interest: rest(reader)? },
            1 => Body::ZoneMissed {
                age: age(reader)?.ok_or(Malformed)?,
                ended: age(reader)?.ok_or(Malformed)?,
                zone: zone(reader)?,
            },
            2 => Body::Offer { age: age(reader)?, zone: zone(reader)? },
            3 if reader.is_empty() => Body::Closing,
            _ => return Err(Malformed),
        }))
    }

    /// Appends the message's encoding to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        match &self.0 {
            Body::Missed { age, interest } => {
                buffer.put_u8(0);
                put_age(Some(*age), buffer);
                buffer.put(interest);
            }
            Body::ZoneMissed { age, ended, zone } => {
                buffer.put_u8(1);
                put_age(Some(*age), buffer);
                put_age(Some(*ended), buffer);
                buffer.put(zone.as_str().as_bytes());
            }
            Body::Offer { age, zone } => {
                buffer.put_u8(2);
                put_age(*age, buffer);
                buffer.put(zone.as_str().as_bytes());
            }
            Body::Closing => buffer.put_u8(3),
        }
    }
}
