//! Reads AIS position reports (message types 1 to 3, 18 and 19) from an NMEA 0183 log.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use anyhow::{Result, ensure};

use super::tracks::{Position, Tracks};

const FILE_BYTES_MAX: u64 = 64 << 20;
const VESSELS_MAX: usize = 2_000;

/// Reads vessel tracks from the AIS position reports of an NMEA log. Skips other or damaged
/// sentences, and prints the counts.
pub(super) fn read(path: &Path) -> Result<Tracks> {
    let mut bytes = Vec::new();
    File::open(path)?.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes)?;
    ensure!(bytes.len() as u64 <= FILE_BYTES_MAX, "it exceeds {} MiB", FILE_BYTES_MAX >> 20);
    let text = String::from_utf8_lossy(&bytes);
    let (mut tracks, mut skipped) = (Tracks::new(), 0);
    for line in text.split(['\r', '\n']).filter(|line| !line.trim().is_empty()) {
        match decode(line) {
            Some((mmsi, position)) => tracks.entry(mmsi).or_default().push(position),
            None => skipped += 1,
        }
    }
    ensure!(!tracks.is_empty(), "it has no AIS positions: expected !AIVDM sentences in ASCII");
    ensure!(tracks.len() <= VESSELS_MAX, "it has more than {VESSELS_MAX} vessels");
    let positions = tracks.values().flatten().count();
    println!("read {positions} positions of {} vessels, skipped {skipped} lines", tracks.len());
    Ok(tracks)
}

fn decode(line: &str) -> Option<(u32, Position)> {
    let (sentence, tail) = line.split_once('!')?.1.split_once('*')?;
    let is_intact = u8::from_str_radix(tail.get(..2)?, 16) == Ok(checksum(sentence));
    let [kind, "1", "1", _, _, payload, ..] = sentence.split(',').collect::<Vec<_>>()[..] else {
        return None;
    };
    if !is_intact || !matches!(kind.get(2..), Some("VDM" | "VDO")) {
        return None;
    }
    let unsigned = |from, width| bits(payload.as_bytes(), from, width);
    let degrees = |from, width| {
        let signed = (unsigned(from, width)? << (32 - width)) as i32 >> (32 - width);
        Some(f64::from(signed) / 600_000.0)
    };
    let tenths = |value: u32, unknown| (value < unknown).then(|| f64::from(value) / 10.0);
    // Both classes of transponders send the same fields, from a different offset.
    let start = match unsigned(0, 6)? {
        1..=3 => 50,
        18 | 19 => 46,
        _ => return None,
    };
    let position = Position {
        speed: tenths(unsigned(start, 10)?, 1023),
        lon: degrees(start + 11, 28).filter(|lon| lon.abs() <= 180.0)?,
        lat: degrees(start + 39, 27).filter(|lat| lat.abs() <= 90.0)?,
        course: tenths(unsigned(start + 66, 12)?, 3600),
    };
    Some((unsigned(8, 30)?, position))
}

fn checksum(sentence: &str) -> u8 {
    sentence.bytes().fold(0, |sum, byte| sum ^ byte)
}

/// Extracts `width` bits at bit offset `from` of an AIS payload, which encodes six bits per
/// character.
fn bits(payload: &[u8], from: usize, width: usize) -> Option<u32> {
    (from..from + width).try_fold(0, |value, bit| {
        let six = match payload.get(bit / 6)? {
            character @ b'0'..=b'W' => character - 48,
            character @ b'`'..=b'w' => character - 56,
            _ => return None,
        };
        Some((value << 1) | u32::from((six >> (5 - bit % 6)) & 1))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One position as class A and class B AIS sentences, encoded by the pyais library.
    const SENTENCES: [&str; 2] = [
        "!AIVDO,1,1,,A,11mg=5OP1uJoSOQdm<H>4001P000,0*33",
        "!AIVDO,1,1,,A,B1mg=5@0OFepopK=C63Q00000000,0*47",
    ];

    #[test]
    fn ais_positions_are_decoded_and_damaged_sentences_are_skipped() {
        let position = Position { lat: -33.5, lon: -71.75, speed: Some(12.5), course: None };
        for sentence in SENTENCES {
            assert_eq!(decode(sentence), Some((123_456_789, position)));
            assert_eq!(decode(&sentence.replace(",,", ",1,")), None);
        }
    }

    #[test]
    fn mutated_ais_sentences_decode_to_a_valid_position_or_none() {
        let mut rng = spinglass_core::Prng::new(1);
        for sentence in SENTENCES.repeat(2_000) {
            let mut bytes = sentence.as_bytes()[1..sentence.len() - 3 - rng.index(12)].to_vec();
            let at = rng.index(bytes.len());
            bytes[at] = rng.next_u64() as u8;
            let text = String::from_utf8_lossy(&bytes);
            let decoded = decode(&format!("!{text}*{:02X}", checksum(&text)));
            assert!(decoded.is_none_or(|(_, it)| it.lat.abs() <= 90.0 && it.lon.abs() <= 180.0));
        }
    }
}
