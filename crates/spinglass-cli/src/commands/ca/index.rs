//! The index of the certificates that an authority has issued.
//!
//! A renewal leaves the earlier certificate valid, and usually overwrites the operator's copy.
//! The index lets `ca revoke` find it. Each line has a serial number, the expiry in Unix seconds,
//! and a hash of the holder's name and key.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::path::Path;

use spinglass_agent::hex;
use spinglass_crypto::certificates::Certificate;

/// Expired certificates are still revoked for this many seconds, since clocks may differ.
const CLOCK_MARGIN_S: u64 = 86_400;

/// Appends a newly issued certificate to the index file.
pub(super) fn record(index: &Path, certificate: &Certificate) -> io::Result<()> {
    let mut holder = blake3::Hasher::new();
    holder.update(&certificate.public_key().0).update(certificate.subject().as_bytes());
    holder.update(certificate.uris().join(" ").as_bytes());
    let (serial, expiry) = (hex::encode(certificate.serial()), certificate.not_after());
    let mut file = File::options().create(true).append(true).open(index)?;
    // The first line break ends a line that a full disk may have cut short.
    file.write_all(format!("\n{serial} {expiry} {}", holder.finalize()).as_bytes())?;
    file.sync_all()
}

/// Returns the serial numbers of the unexpired certificates that were issued before one of
/// `serials`, for the same name and key.
pub(super) fn predecessors(
    index: &Path,
    serials: &[Vec<u8>],
    now_s: u64,
) -> io::Result<Vec<Vec<u8>>> {
    let bytes = match fs::read(index) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        bytes => bytes?,
    };
    let (text, mut holders, mut found) = (String::from_utf8_lossy(&bytes), Vec::new(), Vec::new());
    for (serial, expiry, holder) in text.lines().rev().filter_map(parse_line) {
        if serials.contains(&serial) {
            holders.push(holder);
        } else if holders.contains(&holder) && now_s <= expiry.saturating_add(CLOCK_MARGIN_S) {
            found.push(serial);
        }
    }
    Ok(found)
}

fn parse_line(line: &str) -> Option<(Vec<u8>, u64, &str)> {
    let mut words = line.split_whitespace();
    Some((hex::decode(words.next()?)?, words.next()?.parse().ok()?, words.next()?))
}
