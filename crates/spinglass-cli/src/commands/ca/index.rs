//! The index of the certificates that an authority has issued.
//!
//! A renewal leaves the earlier certificate valid, and usually overwrites the operator's copy.
//! The index lets `ca revoke` find it. Each line has a serial number, the expiry in Unix seconds,
//! and a hash of the holder's name and key.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::path::Path;

use spinglass_crypto::certificates::Certificate;

/// Expired certificates are still revoked for this many seconds, since clocks may differ.
const CLOCK_MARGIN_S: u64 = 86_400;

/// Whether the index exists without an entry. It is created with its first one, so it was emptied.
pub(super) fn is_emptied(index: &Path) -> bool {
    fs::read(index).is_ok_and(|bytes| bytes.trim_ascii().is_empty())
}

/// Appends a newly issued certificate to the index file.
pub(super) fn record(index: &Path, certificate: &Certificate) -> io::Result<()> {
    let mut holder = blake3::Hasher::new();
    holder.update(&certificate.public_key().0).update(certificate.subject().as_bytes());
    holder.update(certificate.uris().join(" ").as_bytes());
    let (serial, expiry) = (const_hex::encode(certificate.serial()), certificate.not_after());
    let mut file = File::options().create(true).append(true).open(index)?;
    // The first line break ends a line that a full disk may have cut short.
    file.write_all(format!("\n{serial} {expiry} {}", holder.finalize()).as_bytes())?;
    file.sync_all()
}

/// The result of a search of the index for certificates that are to be revoked.
#[derive(Debug)]
pub(super) struct Lookup {
    /// The serial numbers of the unexpired certificates that were issued earlier, for the same name
    /// and key.
    pub(super) predecessors: Vec<Vec<u8>>,
    /// Why there may be further ones.
    pub(super) gaps: Vec<String>,
}

/// Looks up the certificates with these serial numbers.
pub(super) fn look_up(index: &Path, serials: &[Vec<u8>], now_s: u64) -> io::Result<Lookup> {
    let bytes = match fs::read(index) {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            return Ok(Lookup { predecessors: Vec::new(), gaps: vec!["is missing".into()] });
        }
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
    Ok(Lookup { predecessors: found, gaps: gaps(&text, serials) })
}

fn gaps(text: &str, serials: &[Vec<u8>]) -> Vec<String> {
    if text.trim().is_empty() {
        return vec!["is empty".into()];
    }
    let mut lines = (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty());
    let damaged = lines.find(|(_, line)| parse_line(line).is_none());
    let damaged = damaged.map(|(number, _)| format!("is damaged at line {number}"));
    let listed: Vec<Vec<u8>> = text.lines().filter_map(parse_line).map(|line| line.0).collect();
    let unlisted = serials.iter().filter(|serial| !listed.contains(serial));
    let unlisted = unlisted.map(|serial| format!("does not list {}", const_hex::encode(serial)));
    damaged.into_iter().chain(unlisted).collect()
}

fn parse_line(line: &str) -> Option<(Vec<u8>, u64, &str)> {
    let mut words = line.split_whitespace();
    let (serial, expiry) = (const_hex::decode(words.next()?).ok()?, words.next()?.parse().ok()?);
    let holder = words.next().filter(|holder| blake3::Hash::from_hex(holder).is_ok())?;
    Some((serial, expiry, holder))
}
