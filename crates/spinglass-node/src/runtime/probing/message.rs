//! The payloads of signals. `docs/reference/wire.md` has the format.

use std::net::SocketAddr;

use spinglass_core::wire::{Malformed, Put as _, Reader};

use super::filtering::Hosts;
use crate::net::routes::{Hop, Path};

/// A message that tests a path. In each, `local` is its sender's address on its own network.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Message {
    /// Asks the member at the end of a path to identify itself.
    Challenge { nonce: u64, local: SocketAddr, terms: Terms },
    /// The answer to a `Challenge`.
    Response { nonce: u64, local: SocketAddr, report: Report },
    /// An MTU probe: a datagram padded to `bytes`, to test whether the path carries that size.
    SizeProbe { nonce: u64, bytes: u32 },
    /// Acknowledges an MTU probe. Unlike the probe, it is not padded.
    SizeAck { nonce: u64, bytes: u32 },
    /// Asks for a `Knock`.
    DialBack { nonce: u64 },
    /// Sent to a member's advertised address from a port that it has never sent to.
    Knock { nonce: u64 },
    /// Asks to have a member on none of the `contacted` hosts send a `Knock`.
    PassDialBack { nonce: u64, contacted: Hosts },
    /// Asks for a `Knock` at the member that advertises `target`, and for a `Knocked`.
    KnockFor { nonce: u64, target: SocketAddr },
    /// Reports that `Knock`. Its receiver passes it on to the target.
    Knocked { nonce: u64, target: SocketAddr },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Terms {
    /// The path that the challenge takes.
    pub(super) path: Path,
    /// Whether envelopes will follow, so that the receiver must validate the path back.
    pub(super) is_mutual: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Report {
    /// The path that the challenge named, which the signature thus covers.
    pub(super) path: Path,
    /// The address that the challenge came from.
    pub(super) observed: SocketAddr,
    /// Lets that address send envelopes.
    pub(super) token: u64,
    /// A challenge of the path back.
    pub(super) counter: Option<(u64, Path)>,
}

impl Message {
    pub(super) fn encode(self) -> Vec<u8> {
        let mut out = vec![match self {
            Self::Challenge { .. } => 2,
            Self::Response { .. } => 3,
            Self::SizeProbe { .. } => 4,
            Self::SizeAck { .. } => 5,
            Self::DialBack { .. } => 6,
            Self::Knock { .. } => 7,
            Self::PassDialBack { .. } => 8,
            Self::KnockFor { .. } => 9,
            Self::Knocked { .. } => 10,
        }];
        match self {
            Self::Challenge { nonce, local, terms } => {
                out.put_u64(nonce);
                out.put_address(local);
                put_path(terms.path, &mut out);
                out.put_u8(terms.is_mutual.into());
            }
            Self::Response { nonce, local, report } => {
                out.put_u64(nonce);
                out.put_address(local);
                put_path(report.path, &mut out);
                out.put_address(report.observed);
                out.put_u64(report.token);
                if let Some((nonce, path)) = report.counter {
                    put_path(path, &mut out);
                    out.put_u64(nonce);
                }
            }
            Self::SizeProbe { nonce, bytes } | Self::SizeAck { nonce, bytes } => {
                out.put_u64(nonce);
                out.put_u32(bytes);
            }
            Self::DialBack { nonce } | Self::Knock { nonce } => out.put_u64(nonce),
            Self::PassDialBack { nonce, contacted } => {
                out.put_u64(nonce);
                out.put(&contacted.0);
            }
            Self::KnockFor { nonce, target } | Self::Knocked { nonce, target } => {
                out.put_u64(nonce);
                out.put_address(target);
            }
        }
        out
    }

    /// Parses a message, ignoring any trailing padding.
    pub(super) fn parse(payload: &[u8]) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(payload);
        Ok(match reader.u8()? {
            2 => Self::Challenge {
                nonce: reader.u64()?,
                local: reader.address()?,
                terms: after_path(reader, |path, it| Ok(Terms { path, is_mutual: it.u8()? > 0 }))?
                    .ok_or(Malformed)?,
            },
            3 => Self::Response {
                nonce: reader.u64()?,
                local: reader.address()?,
                report: after_path(reader, |path, reader| {
                    let (observed, token) = (reader.address()?, reader.u64()?);
                    let counter = after_path(reader, |path, reader| Ok((reader.u64()?, path)))?;
                    Ok(Report { path, observed, token, counter })
                })?
                .ok_or(Malformed)?,
            },
            4 => Self::SizeProbe { nonce: reader.u64()?, bytes: reader.u32()? },
            5 => Self::SizeAck { nonce: reader.u64()?, bytes: reader.u32()? },
            6 => Self::DialBack { nonce: reader.u64()? },
            7 => Self::Knock { nonce: reader.u64()? },
            8 => Self::PassDialBack { nonce: reader.u64()?, contacted: Hosts(reader.array()?) },
            9 => Self::KnockFor { nonce: reader.u64()?, target: reader.address()? },
            10 => Self::Knocked { nonce: reader.u64()?, target: reader.address()? },
            _ => return Err(Malformed),
        })
    }
}

fn put_path(path: Path, out: &mut Vec<u8>) {
    let (kind, address) = match path {
        Path::Local(address) => (1, address),
        Path::At(address) => (2, address),
        Path::Via(address) => (3, address),
    };
    out.put_u8(kind);
    out.put_address(address);
}

/// Reads an optional part, which begins with a path. Padding or the payload's end means none.
fn after_path<T>(
    reader: &mut Reader<'_>,
    rest: impl FnOnce(Path, &mut Reader<'_>) -> Result<T, Malformed>,
) -> Result<Option<T>, Malformed> {
    let path = match reader.u8().unwrap_or(0) {
        0 => return Ok(None),
        1 => Path::Local(reader.address()?),
        2 => Path::At(reader.address()?),
        3 => Path::Via(reader.address()?),
        _ => return Err(Malformed),
    };
    rest(path, reader).map(Some)
}

/// A message to send.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outgoing {
    /// Sent to an advertised address, by the same route as all other traffic.
    Routed(SocketAddr, Message),
    /// Sent to an advertised address from a new port.
    Fresh(SocketAddr, Message),
    /// Likewise, after this member's certificate, which the receiver may not have.
    FreshToStranger(SocketAddr, Message),
    /// Sent by one hop to the member that advertises an address.
    Over(Hop, SocketAddr, Message, Size),
}

/// The bytes that a message may take, with or without this member's certificate before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Size {
    /// Padded to cover any answer.
    Padded,
    /// Likewise, after the certificate.
    Introduced,
    /// After the certificate, and padded to cover the receiver's too.
    Full,
    /// An answer. The certificate precedes it if both fit.
    AtMost(usize),
}

#[cfg(test)]
mod tests {
    use spinglass_core::Prng;

    use super::*;

    #[test]
    fn mutated_messages_parse_only_to_what_encodes_back() {
        let (local, mut rng) = ("[fd00::1]:7710".parse().unwrap(), Prng::new(1));
        let (path, counter) = (Path::Via(local), Some((9, Path::Local(local))));
        let terms = Terms { path, is_mutual: true };
        let report = Report { path, observed: local, token: 8, counter };
        for message in [
            Message::Challenge { nonce: 7, local, terms },
            Message::Response { nonce: 7, local, report },
            Message::PassDialBack { nonce: 7, contacted: Hosts([5; _]) },
            Message::KnockFor { nonce: 7, target: local },
            Message::Knocked { nonce: 7, target: local },
        ] {
            let padded = [message.encode(), vec![0; 30]].concat();
            assert_eq!([&message.encode(), &padded].map(|it| Message::parse(it)), [Ok(message); 2]);
            for _ in 0..5_000 {
                let mut bytes = padded[..=rng.index(padded.len())].to_vec();
                let at = rng.index(bytes.len());
                bytes[at] = rng.index(11) as u8;
                if let Ok(parsed) = Message::parse(&bytes) {
                    assert_eq!(Message::parse(&parsed.encode()), Ok(parsed));
                }
            }
        }
    }
}
