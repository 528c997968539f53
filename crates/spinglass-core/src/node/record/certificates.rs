//! Certificates in a recording: a member's own, those that it trusts, and the results of checks of
//! others'.

use alloc::borrow::Cow;
use alloc::boxed::Box;
use alloc::string::ToString as _;
use alloc::vec::Vec;

use super::Argument;
use crate::config::Security;
use crate::crypto::identity::{
    CHAIN_BYTES_MAX, Chain, Claims, NameError, Refusal, Scope, SpiffeId,
};
use crate::crypto::{Hash, PublicKey};
use crate::rules::{POLICY_BYTES_MAX, Policy};
use crate::wire::{Malformed, Put as _, Reader};

/// The certificate rejection reasons that carry no timestamp. Each is recorded as its position in
/// this list, from 1; code 0 means accepted.
const REFUSALS: [Refusal; 12] = [
    Refusal::Malformed,
    Refusal::NotEd25519,
    Refusal::UnknownIssuer,
    Refusal::BadSignature,
    Refusal::NotAMember,
    Refusal::NotACertifier,
    Refusal::NotOneName,
    Refusal::BadName(NameError::Node),
    Refusal::ForeignDomain,
    Refusal::OutsideZone,
    Refusal::Revoked,
    Refusal::BadRevocations,
];
const NOT_YET: u8 = 100;
const EXPIRED: u8 = 101;

impl Argument<'_> for Result<Box<Claims>, Refusal> {
    fn write(&self, buffer: &mut Vec<u8>) {
        match self {
            Ok(claims) => {
                let Claims { name, public_key, not_before, not_after, hash, scope } = &**claims;
                buffer.put_u8(0);
                buffer.put_text(&name.to_string());
                buffer.put(&public_key.0);
                buffer.put_u64(*not_before);
                buffer.put_u64(*not_after);
                buffer.put(&hash.0);
                buffer.put_text(&scope.to_string());
            }
            Err(Refusal::NotYet { not_before }) => {
                buffer.put_u8(NOT_YET);
                buffer.put_u64(*not_before);
            }
            Err(Refusal::Expired { not_after }) => {
                buffer.put_u8(EXPIRED);
                buffer.put_u64(*not_after);
            }
            Err(refusal) => {
                let kind = core::mem::discriminant(refusal);
                let at = REFUSALS.iter().position(|one| core::mem::discriminant(one) == kind);
                buffer.put_u8(at.and_then(|at| u8::try_from(at + 1).ok()).unwrap_or(1));
            }
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(match reader.u8()? {
            0 => {
                let text =
                    |reader: &mut Reader<'_>| reader.text(u8::MAX.into()).map(str::to_string);
                Ok(Box::new(Claims {
                    name: SpiffeId::parse(&text(reader)?).map_err(|_| Malformed)?,
                    public_key: PublicKey(reader.array()?),
                    not_before: reader.u64()?,
                    not_after: reader.u64()?,
                    hash: Hash(reader.array()?),
                    scope: Scope::parse(&text(reader)?).map_err(|_| Malformed)?,
                }))
            }
            NOT_YET => Err(Refusal::NotYet { not_before: reader.u64()? }),
            EXPIRED => Err(Refusal::Expired { not_after: reader.u64()? }),
            code => Err(*REFUSALS.get(usize::from(code) - 1).ok_or(Malformed)?),
        })
    }
}

pub(super) fn put_security(security: Option<&Security>, buffer: &mut Vec<u8>) {
    let mut bytes = Vec::new();
    if let Some(security) = &security {
        security.chain.encode(&mut bytes);
    }
    buffer.put_varint(bytes.len() as u64);
    buffer.put(&bytes);
    bytes.clear();
    let policy = security.and_then(|security| security.policy.as_ref());
    if let Some(policy) = &policy {
        policy.encode(&mut bytes);
    }
    buffer.put_varint(bytes.len() as u64);
    buffer.put(&bytes);
}

pub(super) fn security(reader: &mut Reader<'_>) -> Result<Option<Box<Security>>, Malformed> {
    let chain = part(reader, CHAIN_BYTES_MAX)?;
    let policy = part(reader, POLICY_BYTES_MAX)?;
    if chain.is_empty() {
        return if policy.is_empty() { Ok(None) } else { Err(Malformed) };
    }
    let chain = Chain::parse(chain)?;
    let policy = if policy.is_empty() { None } else { Some(Policy::parse(policy)?) };
    Ok(Some(Box::new(Security { chain, policy })))
}

impl Argument<'_> for Security {
    fn write(&self, buffer: &mut Vec<u8>) {
        put_security(Some(self), buffer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        security(reader)?.map(|security| *security).ok_or(Malformed)
    }
}

/// Encoded as length-prefixed certificates, up to the end of the recording entry.
impl<'a> Argument<'a> for Cow<'a, [Vec<u8>]> {
    fn write(&self, buffer: &mut Vec<u8>) {
        for one in self.iter() {
            buffer.put_sized(one);
        }
    }

    fn read(reader: &mut Reader<'a>) -> Result<Self, Malformed> {
        let mut all = Vec::new();
        while !reader.is_empty() {
            all.push(reader.sized()?.to_vec());
        }
        Ok(all.into())
    }
}

fn part<'a>(reader: &mut Reader<'a>, limit: usize) -> Result<&'a [u8], Malformed> {
    let length = usize::try_from(reader.varint()?).map_err(|_| Malformed)?;
    if length > limit { Err(Malformed) } else { reader.bytes(length) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rules::{ActionPattern, Effect, NamePattern, Rule};
    use alloc::vec;

    #[test]
    fn certificate_verification_results_round_trip_through_a_replay_recording() {
        let claims = Claims {
            name: SpiffeId::parse("spiffe://example.org/usa/n1").unwrap(),
            public_key: PublicKey([1; 32]),
            not_before: 10,
            not_after: 20,
            hash: Hash([2; 16]),
            scope: Scope::parse("spiffe://example.org/usa").unwrap(),
        };
        let refused = REFUSALS.iter().copied().map(Err);
        let times = [Refusal::NotYet { not_before: 7 }, Refusal::Expired { not_after: 8 }];
        for answer in refused.chain(times.map(Err)).chain([Ok(Box::new(claims))]) {
            let mut bytes = Vec::new();
            answer.write(&mut bytes);
            let mut reader = Reader::new(&bytes);
            assert_eq!(<Result<Box<Claims>, Refusal>>::read(&mut reader), Ok(answer));
            assert!(reader.is_empty());
        }
        let rule = Rule {
            effect: Effect::Allow,
            who: vec![NamePattern::parse("spiffe://example.org/**").unwrap()],
            what: vec![ActionPattern::parse("publish news").unwrap()],
        };
        let chain = Chain::new(vec![vec![1; 300], vec![2; 20]]).unwrap();
        let policy = Some(Policy::new(vec![rule]).unwrap());
        for expected in [None, Some(Security { chain, policy })] {
            let mut bytes = Vec::new();
            put_security(expected.as_ref(), &mut bytes);
            assert_eq!(security(&mut Reader::new(&bytes)), Ok(expected.map(Box::new)));
        }
    }
}
