//! A message to publish: its bytes, and headers that subscribers can filter by.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use bytes::{Bytes, BytesMut};
use spinglass_summary::{Name, Row, RowBuilder, Value};

use crate::config::MESSAGE_BYTES_MAX;

/// The maximum size of a message's headers in bytes, as measured by [`Row::encoded_bytes`]. This
/// untuned limit leaves room for a few dozen values in a 1,200-byte packet.
pub const HEADERS_BYTES_MAX: usize = 1_024;

/// A message to publish, with optional headers. Any type that converts to [`Bytes`] also converts
/// to a message without headers.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Draft {
    /// Key-value headers, which subscribers' [`Filter`](spinglass_summary::Filter)s can test.
    pub headers: Row,
    /// The message's bytes, 0 to 16 MiB.
    pub payload: Bytes,
}

/// An invalid name of a header: names have 1 to 63 letters, digits, `-`, `_` and `.`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BadHeader(pub String);

/// A message that is too large, or has too large headers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TooLarge {
    /// Whether the headers, rather than the payload, exceed their size limit.
    pub is_headers: bool,
    /// The actual size in bytes of the oversized part: the headers or the payload.
    pub got: usize,
}

impl Draft {
    /// Sets a header; a null value removes it. The name is normalized for use in filters, so
    /// `Content-Type` arrives as `content_type`.
    ///
    /// # Errors
    /// The name is invalid.
    pub fn header(self, name: &str, value: impl Into<Value>) -> Result<Self, BadHeader> {
        let folded = Name::new(name).or_else(|| Name::new(&name.replace('-', "_")));
        let name = folded.ok_or_else(|| BadHeader(name.into()))?;
        let headers = RowBuilder::from(&self.headers).with(name, value.into()).build();
        Ok(Self { headers, ..self })
    }

    /// Checks the sizes of the message and its headers.
    ///
    /// # Errors
    /// One of them is too large.
    pub fn check(&self) -> Result<(), TooLarge> {
        let payload = TooLarge { is_headers: false, got: self.payload.len() };
        let headers = TooLarge { is_headers: true, got: self.headers_bytes() };
        let over = [payload, headers].into_iter().find(|part| part.got > part.limit());
        over.map_or(Ok(()), Err)
    }

    /// Bytes of the message's encoded headers.
    pub(crate) fn headers_bytes(&self) -> usize {
        if self.headers.is_empty() { 0 } else { self.headers.encoded_bytes() }
    }

    /// Bytes of the encoded message, without the length in front of it.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.headers_bytes() + self.payload.len()
    }
}

impl From<Bytes> for Draft {
    fn from(payload: Bytes) -> Self {
        Self { headers: Row::empty(), payload }
    }
}

/// Implements conversion into a message without headers for further types that convert to
/// [`Bytes`].
macro_rules! drafts_of {
    ($($made:ty),*) => {
        $(impl From<$made> for Draft {
            fn from(payload: $made) -> Self {
                Bytes::from(payload).into()
            }
        })*
    };
}

drafts_of!(BytesMut, Vec<u8>, Box<[u8]>, String, &'static str, &'static [u8]);

impl TooLarge {
    /// The size limit in bytes that the headers or the payload exceeded.
    #[must_use]
    pub const fn limit(&self) -> usize {
        if self.is_headers { HEADERS_BYTES_MAX } else { MESSAGE_BYTES_MAX }
    }
}

impl fmt::Display for TooLarge {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (got, limit) = (self.got, self.limit());
        if self.is_headers {
            let rest = "move headers that no filter uses into the message";
            return write!(formatter, "the headers have {got} bytes, the limit is {limit}: {rest}");
        }
        write!(formatter, "the message has {got} bytes, the limit is {limit}: split it")
    }
}

impl core::error::Error for TooLarge {}

impl fmt::Display for BadHeader {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(name) = self;
        write!(
            formatter,
            "{name:?} is not a header name: use 1 to 63 letters, digits, `-`, `_` and `.`"
        )
    }
}

impl core::error::Error for BadHeader {}
