//! The encoding of calls and stored sessions: fields in order, integers as varints, an option
//! behind a flag, and a list or a text behind its length.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use spinglass::gateway::{Malformed, Put as _, Reader};

use super::wire::{put_bytes, read_bytes, read_text};

pub(crate) trait Codec: Sized {
    fn encode(&self, out: &mut Vec<u8>);

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed>;

    /// Writes the enum tag `variant`, followed by the encoded value.
    fn encode_as(&self, variant: u8, out: &mut Vec<u8>) {
        out.put_u8(variant);
        self.encode(out);
    }

    fn to_bytes(&self) -> Vec<u8> {
        let mut out = Vec::new();
        self.encode(&mut out);
        out
    }

    /// Decodes a value from `bytes`. Trailing bytes are ignored, so that later releases can append
    /// fields.
    fn parse(bytes: &[u8]) -> Result<Self, Malformed> {
        Self::read(&mut Reader::new(bytes))
    }
}

/// Implements [`Codec`] for a struct. The order of the fields here is the format. One behind a
/// semicolon is missing in files of 0.1.3, so nothing may follow such a struct.
macro_rules! codec {
    ($name:ident { $($field:ident),* $(; $added:ident)? }) => {
        impl Codec for $name {
            fn encode(&self, out: &mut Vec<u8>) {
                $(self.$field.encode(out);)*
                $(self.$added.encode(out);)?
            }

            fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
                Ok(Self {
                    $($field: Codec::read(reader)?,)*
                    $($added: match reader.is_empty() {
                        true => Default::default(),
                        false => Codec::read(reader)?,
                    })?
                })
            }
        }
    };
}
pub(crate) use codec;

macro_rules! varints {
    ($($integer:ty)*) => {$(
        impl Codec for $integer {
            fn encode(&self, out: &mut Vec<u8>) {
                out.put_varint(u64::try_from(*self).unwrap_or(u64::MAX));
            }

            fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
                reader.varint()?.try_into().map_err(|_| Malformed)
            }
        }
    )*};
}
varints!(u8 u16 u32 u64 usize);

impl Codec for i64 {
    fn encode(&self, out: &mut Vec<u8>) {
        out.put_varint(self.cast_unsigned());
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        reader.varint().map(u64::cast_signed)
    }
}

impl Codec for bool {
    fn encode(&self, out: &mut Vec<u8>) {
        out.put_u8((*self).into());
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        [false, true].get(usize::from(reader.u8()?)).copied().ok_or(Malformed)
    }
}

macro_rules! texts {
    ($($text:ty)*) => {$(
        impl Codec for $text {
            fn encode(&self, out: &mut Vec<u8>) {
                put_bytes(out, self.as_bytes());
            }

            fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
                read_text(reader).map(Self::from)
            }
        }
    )*};
}
texts!(String Arc<str>);

impl Codec for Bytes {
    fn encode(&self, out: &mut Vec<u8>) {
        put_bytes(out, self);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        read_bytes(reader).map(Self::copy_from_slice)
    }
}

impl<T: Codec> Codec for Option<T> {
    fn encode(&self, out: &mut Vec<u8>) {
        self.is_some().encode(out);
        if let Some(it) = self {
            it.encode(out);
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        bool::read(reader)?.then(|| T::read(reader)).transpose()
    }
}

impl<A: Codec, B: Codec> Codec for (A, B) {
    fn encode(&self, out: &mut Vec<u8>) {
        self.0.encode(out);
        self.1.encode(out);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok((A::read(reader)?, B::read(reader)?))
    }
}

impl<T: Codec> Codec for Range<T> {
    fn encode(&self, out: &mut Vec<u8>) {
        self.start.encode(out);
        self.end.encode(out);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(T::read(reader)?..T::read(reader)?)
    }
}

impl<T: Codec, const N: usize> Codec for [T; N] {
    fn encode(&self, out: &mut Vec<u8>) {
        for it in self {
            it.encode(out);
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let items: Result<Vec<_>, _> = (0..N).map(|_| T::read(reader)).collect();
        items?.try_into().map_err(|_| Malformed)
    }
}

macro_rules! lists {
    ($($list:ty)*) => {$(
        impl<T: Codec> Codec for $list {
            fn encode(&self, out: &mut Vec<u8>) {
                self.len().encode(out);
                for item in self.iter() {
                    item.encode(out);
                }
            }

            /// Decodes a length-prefixed list, without preallocating for the untrusted length.
            fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
                (0..reader.varint()?).map(|_| T::read(reader)).collect()
            }
        }
    )*};
}
lists!(Vec<T> Arc<[T]>);

impl<K: Codec + Ord, V: Codec> Codec for BTreeMap<K, V> {
    fn encode(&self, out: &mut Vec<u8>) {
        self.len().encode(out);
        for (key, value) in self {
            key.encode(out);
            value.encode(out);
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Vec::read(reader).map(Self::from_iter)
    }
}
