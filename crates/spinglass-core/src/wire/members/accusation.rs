//! Messages of the failure detector.
//!
//! ```text
//!  a ── probe: a number ─────────▶ b      each round, and each half round while b is suspected
//!  a ◀── answer: the number ────── b
//!  a ── doubt: b ────────────────▶ b's other observers
//!  a ── accusation: b, signed ───▶ b's other observers
//!  a ── verdict: a quorum of accusations ─▶ a few agents, which pass it on
//! ```

use alloc::vec::Vec;

use crate::config::OBSERVERS_MAX;
use crate::crypto::{Crypto, PublicKey, Signature};
use crate::id::Incarnation;
use crate::wire::table::row::{RowKey, Version};
use crate::wire::{Malformed, Put, Reader};
use crate::zone::ZonePath;

/// Maximum number of signed failure reports in a removal verdict: one for each hash ring that
/// assigns an observer.
pub(crate) const ACCUSATIONS_MAX: usize = OBSERVERS_MAX as usize;

/// The domain separation prefix for signatures of failure reports.
const SIGNING_DOMAIN: &[u8] = b"spinglass accusation 1";

/// An observer's signed statement that it can't reach an agent.
///
/// It names the version of the agent's row, signed by the agent, that the observer holds, so
/// accusations of different times don't add up to a verdict.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Accusation {
    /// The table row key of the observer that reports the failure.
    pub observer: RowKey,
    /// The version counter of the accused agent's table row, as the observer held it.
    pub counter: u64,
    /// The observer's signature.
    pub signature: Signature,
}

/// Signed reports (accusations) that one agent is unreachable: a single one, or a quorum that
/// removes the agent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Verdict {
    /// The region of the agent that is reported as failed.
    pub zone: ZonePath,
    /// The membership table key of the agent that is reported as failed.
    pub subject: RowKey,
    /// The incarnation of the agent that is reported as failed.
    pub incarnation: Incarnation,
    /// The signed failure reports, sorted by the reporting agents' keys.
    pub accusations: Vec<Accusation>,
}

impl Verdict {
    /// Parses signed failure reports (accusations), without checking their signatures.
    ///
    /// # Errors
    /// The body is malformed, or has no accusation or too many.
    pub fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let zone = ZonePath::read(&mut reader)?;
        let subject = RowKey(reader.u64()?);
        let incarnation = Incarnation(reader.varint()?);
        let mut accusations = Vec::<Accusation>::new();
        while !reader.is_empty() {
            let observer = RowKey(reader.u64()?);
            let counter = reader.varint()?;
            let signature = Signature(reader.array()?);
            let rises = accusations.last().is_none_or(|last| last.observer < observer);
            if !rises || accusations.len() == ACCUSATIONS_MAX {
                return Err(Malformed);
            }
            accusations.push(Accusation { observer, counter, signature });
        }
        if accusations.is_empty() {
            return Err(Malformed);
        }
        Ok(Self { zone, subject, incarnation, accusations })
    }

    /// Appends the wire encoding of the accused agent's identity and the accusations to `buffer`.
    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_text(self.zone.as_str());
        buffer.put_u64(self.subject.0);
        buffer.put_varint(self.incarnation.0);
        for accusation in &self.accusations {
            buffer.put_u64(accusation.observer.0);
            buffer.put_varint(accusation.counter);
            buffer.put(&accusation.signature.0);
        }
    }
}

/// Signs `observer`'s statement that it cannot reach `subject`, whose table row has `version`.
pub fn accuse(
    zone: &ZonePath,
    subject: RowKey,
    version: Version,
    observer: RowKey,
    crypto: &mut dyn Crypto,
) -> Accusation {
    let signed = signed_bytes(zone, subject, version, observer);
    Accusation { observer, counter: version.counter, signature: crypto.sign(&signed) }
}

/// Whether the agent with this public key signed `accusation` against the subject of `verdict`.
pub fn is_genuine(
    accusation: &Accusation,
    verdict: &Verdict,
    public_key: &PublicKey,
    crypto: &mut dyn Crypto,
) -> bool {
    let version = Version { incarnation: verdict.incarnation, counter: accusation.counter };
    let signed = signed_bytes(&verdict.zone, verdict.subject, version, accusation.observer);
    crypto.verify(public_key, &signed, &accusation.signature)
}

fn signed_bytes(zone: &ZonePath, subject: RowKey, version: Version, observer: RowKey) -> Vec<u8> {
    let mut signed = Vec::with_capacity(SIGNING_DOMAIN.len() + zone.as_str().len() + 40);
    signed.put(SIGNING_DOMAIN);
    signed.put_text(zone.as_str());
    signed.put_u64(subject.0);
    signed.put_varint(version.incarnation.0);
    signed.put_varint(version.counter);
    signed.put_u64(observer.0);
    signed
}
