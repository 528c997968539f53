//! Text files that people edit: keys, certificates, rules, settings. They are in UTF-8, unless a
//! byte-order mark says UTF-16, as in files from Notepad and PowerShell.

use std::fs::File;
use std::io::{self, Error, ErrorKind, Read as _};
use std::path::Path;

use encoding_rs::UTF_8;
use zeroize::Zeroizing;

/// The size of a file of settings, keys, users or a template. A million MQTT users fit.
const FILE_BYTES_MAX: u64 = 256 << 20;

/// Reads a text file.
///
/// # Errors
/// The file can't be read, or is in another encoding: the error then says where, and what to do.
pub fn read_text(path: &Path) -> io::Result<String> {
    text_of(&read_file(path, FILE_BYTES_MAX)?)
}

/// Reads a PEM file, as `pem_of` decodes it.
///
/// # Errors
/// The file can't be read.
pub fn read_pem(path: &Path) -> io::Result<Vec<u8>> {
    Ok(pem_of(&read_file(path, FILE_BYTES_MAX)?))
}

/// Reads a whole file, or a pipe or a device to its end.
///
/// # Errors
/// It can't be read, or has more than `bytes_max` bytes. The size of a regular file is checked
/// first.
pub fn read_file(path: &Path, bytes_max: u64) -> io::Result<Zeroizing<Vec<u8>>> {
    let file = File::open(path)?;
    let mut size = file.metadata()?.len();
    let mut bytes = Zeroizing::new(Vec::new());
    if size <= bytes_max {
        // Growing would leave copies of a secret behind.
        bytes.reserve_exact(size as usize);
        size = file.take(bytes_max + 1).read_to_end(&mut bytes)? as u64;
    }
    if size > bytes_max {
        let what = format!("it exceeds the limit of {} MiB: check the path", bytes_max >> 20);
        return Err(Error::new(ErrorKind::FileTooLarge, what));
    }
    Ok(bytes)
}

/// Decodes a PEM file to UTF-8. The text around its blocks may be in any encoding.
#[must_use]
pub(crate) fn pem_of(bytes: &[u8]) -> Vec<u8> {
    let (text, ..) = UTF_8.decode(bytes);
    text.into_owned().into_bytes()
}

/// Decodes a file's bytes as [`read_text`] does.
///
/// # Errors
/// The bytes are in another encoding.
pub fn text_of(bytes: &[u8]) -> io::Result<String> {
    let (text, encoding, has_errors) = UTF_8.decode(bytes);
    if has_errors {
        let intact = text.split(char::REPLACEMENT_CHARACTER).next().unwrap_or_default();
        let line = 1 + intact.matches('\n').count();
        let what = format!("line {line} is not valid {}: save it as UTF-8", encoding.name());
        return Err(Error::new(ErrorKind::InvalidData, what));
    }
    Ok(text.into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn utf_16(text: &str, order: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(order).collect()
    }

    #[test]
    fn a_byte_order_mark_chooses_the_encoding() {
        let (text, marked) = ("é = 1\r\n", "\u{feff}é = 1\r\n");
        let [little, big] = [u16::to_le_bytes, u16::to_be_bytes].map(|it| utf_16(marked, it));
        for bytes in [text.as_bytes(), marked.as_bytes(), &little, &big] {
            assert_eq!(text_of(bytes).unwrap(), text);
            assert_eq!(pem_of(bytes), text.as_bytes());
        }
        assert_eq!(text_of(b"").unwrap(), "");
    }

    #[test]
    fn another_encoding_is_refused_with_its_line_except_around_pem() {
        let latin_1 = b"a\nb = \"Z\xfcrich\"\nblock";
        assert!(text_of(latin_1).unwrap_err().to_string().contains("line 2"));
        assert!(pem_of(latin_1).ends_with(b"\nblock"));
    }
}
