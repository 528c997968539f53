//! Text files that people edit: keys, certificates, rules, settings. Editors, shells and
//! spreadsheets save them in different encodings, often with a byte-order mark.

use std::fs;
use std::io::{self, Error, ErrorKind};
use std::path::Path;

/// The byte-order mark that some editors write before UTF-8.
const UTF8_MARK: &[u8] = b"\xef\xbb\xbf";
/// The byte-order marks of UTF-16: little-endian, big-endian.
const UTF16_MARKS: [&[u8]; 2] = [b"\xff\xfe", b"\xfe\xff"];

/// Reads a text file, without a byte-order mark before UTF-8.
///
/// # Errors
/// The file can't be read, or is not in UTF-8: the error then says where, and what to do.
pub fn read_text(path: &Path) -> io::Result<String> {
    text_of(fs::read(path)?)
}

/// Reads a PEM file, which may have other text around its PEM blocks.
///
/// # Errors
/// The file can't be read, or is in UTF-16.
pub fn read_pem(path: &Path) -> io::Result<Vec<u8>> {
    unmarked(fs::read(path)?)
}

/// Removes a byte-order mark before UTF-8, and refuses UTF-16.
pub(crate) fn unmarked(mut bytes: Vec<u8>) -> io::Result<Vec<u8>> {
    // In UTF-16 without a mark, one of the two bytes of a Latin letter is zero.
    let has_zeros = matches!(bytes.as_slice(), [0, 1..=255, ..] | [1..=255, 0, ..]);
    if has_zeros || UTF16_MARKS.iter().any(|mark| bytes.starts_with(mark)) {
        return Err(Error::new(ErrorKind::InvalidData, "it is in UTF-16: save it as UTF-8"));
    }
    if bytes.starts_with(UTF8_MARK) {
        bytes.drain(..UTF8_MARK.len());
    }
    Ok(bytes)
}

/// Decodes a file's bytes as [`read_text`] does.
///
/// # Errors
/// The bytes are not in UTF-8.
pub fn text_of(bytes: Vec<u8>) -> io::Result<String> {
    String::from_utf8(unmarked(bytes)?).map_err(|error| {
        let before = error.as_bytes().get(..error.utf8_error().valid_up_to()).unwrap_or_default();
        let line = 1 + before.iter().filter(|byte| **byte == b'\n').count();
        let what = format!("line {line} is not valid UTF-8: save it as UTF-8");
        Error::new(ErrorKind::InvalidData, what)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_byte_order_mark_is_stripped_and_other_encodings_are_rejected() {
        let text = |bytes: &[u8]| text_of(bytes.to_vec()).map_err(|error| error.to_string());
        assert_eq!(text(b"\xef\xbb\xbfa = 1\r\n").as_deref(), Ok("a = 1\r\n"));
        assert_eq!(text("é".as_bytes()).as_deref(), Ok("é"));
        assert_eq!(text(b"").as_deref(), Ok(""));
        let units = || "a = 1".encode_utf16();
        let little: Vec<u8> = units().flat_map(u16::to_le_bytes).collect();
        let big: Vec<u8> = units().flat_map(u16::to_be_bytes).collect();
        for bytes in [&b"\xff\xfe"[..], b"\xfe\xff", &little, &big] {
            assert!(text(bytes).unwrap_err().contains("UTF-16: save it as UTF-8"));
        }
        assert!(text(b"a\nb = \"Z\xfcrich\"").unwrap_err().contains("line 2"));
    }
}
