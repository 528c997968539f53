//! Bytes as hexadecimal text.

const DIGITS: &[u8; 16] = b"0123456789abcdef";
/// A lookup table from ASCII byte to hex digit value. Branches between digits and letters would
/// often be mispredicted.
static VALUES: [Option<u8>; 256] = {
    let mut values = [None; 256];
    let mut value = 0;
    while value < 16 {
        let digit = DIGITS[value as usize];
        values[digit as usize] = Some(value);
        values[digit.to_ascii_uppercase() as usize] = Some(value);
        value += 1;
    }
    values
};

/// Encodes bytes as lowercase hexadecimal, two digits per byte.
#[must_use]
pub fn encode(bytes: &[u8]) -> String {
    let mut digits = vec![0; 2 * bytes.len()];
    for (pair, byte) in digits.as_chunks_mut::<2>().0.iter_mut().zip(bytes) {
        *pair = [DIGITS[usize::from(byte >> 4)], DIGITS[usize::from(byte & 15)]];
    }
    String::from_utf8(digits).unwrap_or_default()
}

/// Decodes hexadecimal text in upper or lower case. Returns `None` for an odd length or an invalid
/// digit.
#[must_use]
pub fn decode(text: &str) -> Option<Vec<u8>> {
    let (pairs, []) = text.as_bytes().as_chunks::<2>() else { return None };
    let mut bytes = vec![0; pairs.len()];
    for (byte, &[high, low]) in bytes.iter_mut().zip(pairs) {
        *byte = VALUES[usize::from(high)]? << 4 | VALUES[usize::from(low)]?;
    }
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_bytes_round_trip_through_hex_and_invalid_hex_is_rejected() {
        let bytes: Vec<u8> = (0..=255).collect();
        assert_eq!(decode(&encode(&bytes)), Some(bytes));
        assert_eq!(decode("0aFf").map(|it| encode(&it)).as_deref(), Some("0aff"));
        assert_eq!(["0", "0g", "+1", "é"].map(decode), [None, None, None, None]);
    }
}
