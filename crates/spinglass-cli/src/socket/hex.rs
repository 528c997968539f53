//! The hex encoding of bytes and values on the socket.

use anyhow::{Context as _, Result, ensure};
use spinglass::Value;

use super::protocol::{Hex, Wire};

impl Hex {
    pub(crate) fn of(bytes: &[u8]) -> Self {
        let digit = |value: u8| char::from_digit(value.into(), 16).unwrap_or('0');
        Self(bytes.iter().flat_map(|byte| [digit(byte >> 4), digit(byte & 15)]).collect())
    }

    pub(crate) fn bytes(&self) -> Result<Vec<u8>> {
        let (pairs, rest) = self.0.as_bytes().as_chunks::<2>();
        ensure!(rest.is_empty(), "bytes in hex have two digits each");
        let digit = |digit: u8| char::from(digit).to_digit(16).context("this is no hex digit");
        let byte = |[high, low]: &[u8; 2]| Ok((digit(*high)? << 4 | digit(*low)?) as u8);
        pairs.iter().map(byte).collect()
    }
}

impl Wire {
    pub(crate) fn of(value: &Value) -> Self {
        let mut bytes = Vec::new();
        value.encode(&mut bytes);
        Self(bytes.iter().map(|byte| format!("{byte:02x}")).collect())
    }

    pub(crate) fn value(&self) -> Result<Value> {
        let (pairs, rest) = self.0.as_bytes().as_chunks::<2>();
        ensure!(rest.is_empty(), "a value in hex has two digits a byte");
        let byte = |pair: &[u8; 2]| -> Result<u8> {
            Ok(u8::from_str_radix(std::str::from_utf8(pair)?, 16)?)
        };
        let bytes = pairs.iter().map(byte).collect::<Result<Vec<u8>>>()?;
        let mut rest = bytes.as_slice();
        let value = Value::decode(&mut rest).ok().context("these bytes are no value")?;
        ensure!(rest.is_empty(), "these bytes are more than a value");
        Ok(value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_cross_the_socket_whole() {
        let bytes: Vec<u8> = (0..=255).collect();
        assert_eq!(Hex::of(&bytes).bytes().unwrap(), bytes);
        assert!(Hex("0".into()).bytes().is_err() && Hex("zz".into()).bytes().is_err());
    }

    #[test]
    fn values_cross_the_socket_whole() -> Result<()> {
        for value in [Value::Null, Value::float(f64::NAN), Value::bytes(&[0, 255])] {
            assert_eq!(Wire::of(&value).value()?, value);
        }
        assert!(Wire("0".into()).value().is_err() && Wire("zz".into()).value().is_err());
        Ok(())
    }
}
