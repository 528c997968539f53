//! The hex encoding of bytes and values on the socket.

use anyhow::{Context as _, Result, ensure};
use spinglass::Value;

use super::protocol::{Hex, Wire};

impl Hex {
    pub(crate) fn of(bytes: &[u8]) -> Self {
        Self(const_hex::encode(bytes))
    }

    pub(crate) fn bytes(&self) -> Result<Vec<u8>> {
        const_hex::decode(&self.0).ok().context("invalid hexadecimal bytes")
    }
}

impl Wire {
    pub(crate) fn of(value: &Value) -> Self {
        let mut bytes = Vec::new();
        value.encode(&mut bytes);
        Self(const_hex::encode(&bytes))
    }

    pub(crate) fn value(&self) -> Result<Value> {
        let bytes = const_hex::decode(&self.0).ok().context("invalid hexadecimal value")?;
        let mut rest = bytes.as_slice();
        let value = Value::decode(&mut rest).ok().context("invalid value")?;
        ensure!(rest.is_empty(), "these bytes are more than a value");
        Ok(value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_round_trip_through_hex() {
        let bytes: Vec<u8> = (0..=255).collect();
        assert_eq!(Hex::of(&bytes).bytes().unwrap(), bytes);
        assert!(Hex("0".into()).bytes().is_err() && Hex("zz".into()).bytes().is_err());
    }

    #[test]
    fn values_round_trip_through_the_socket_encoding() -> Result<()> {
        for value in [Value::Null, Value::float(f64::NAN), Value::bytes(&[0, 255])] {
            assert_eq!(Wire::of(&value).value()?, value);
        }
        assert!(Wire("0".into()).value().is_err() && Wire("zz".into()).value().is_err());
        Ok(())
    }
}
