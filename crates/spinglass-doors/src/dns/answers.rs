//! Reads questions and writes answers, in the format of RFC 1035.
//!
//! Invariants: each question gets one answer that fits its datagram, else a short one with the bit
//! TC, after which clients ask again by TCP; random bytes get an error or silence.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use simple_dns::rdata::{A, AAAA, NS, OPT, RData, SOA, SRV};
use simple_dns::{
    CLASS, Name, OPCODE, Packet, PacketFlag, QTYPE, Question, RCODE, ResourceRecord, TYPE,
};
use spinglass::Instance;

use super::names::label;

/// Bytes of an answer by UDP to a client that names no limit.
const PLAIN_BYTES_MAX: usize = 512;
/// The most bytes of any answer by UDP: more may not cross the network in one piece.
const UDP_BYTES_MAX: u16 = 1232;
/// The most addresses of an answer.
const ADDRESSES_MAX: usize = 8;
pub(super) const HEADER_BYTES: usize = 12;
const RESPONSE: u8 = 0x80;

/// The records under a name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Found {
    /// The domain itself.
    Domain,
    /// Instances that clients may use.
    Instances(Vec<Arc<Instance>>),
    /// The addresses of a machine.
    Addresses(Vec<IpAddr>),
    /// Nothing: there is no such name.
    NoName,
    /// The name is in another domain.
    Foreign,
}

/// A question, and what its answer needs.
#[derive(Debug)]
pub(super) struct Request<'a> {
    packet: Packet<'a>,
    /// The name's labels in small letters.
    pub(super) labels: Vec<String>,
    /// The type's number, if the library does not know it.
    strange: Option<[u8; 2]>,
}

/// An answer that needs no look at the services, or none at all.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Refusal {
    Answer(Vec<u8>),
    Silence,
}

impl<'a> Request<'a> {
    /// Reads a request. `spare` has room for a copy of it.
    pub(super) fn read(bytes: &'a [u8], spare: &'a mut Vec<u8>) -> Result<Self, Refusal> {
        // Answers get no answer: else two servers could keep each other busy.
        if bytes.len() < HEADER_BYTES || bytes.get(2).is_some_and(|flags| flags & RESPONSE != 0) {
            return Err(Refusal::Silence);
        }
        let wrong = |_| refusal(bytes, RCODE::FormatError);
        let end = type_at(bytes).ok_or(()).map_err(wrong)?;
        let kind = [bytes.get(end), bytes.get(end + 1)].map(|it| it.copied().unwrap_or_default());
        let is_known = QTYPE::try_from(u16::from_be_bytes(kind)).is_ok();
        let packet = if is_known {
            Packet::parse(bytes)
        } else {
            // The library refuses types that it does not know. Here they have no records.
            spare.clear();
            spare.extend_from_slice(bytes);
            if let Some(place) = spare.get_mut(end..end + 2) {
                place.copy_from_slice(&u16::from(TYPE::TXT).to_be_bytes());
            }
            Packet::parse(spare)
        };
        let packet = packet.map_err(|_| refusal(bytes, RCODE::FormatError))?;
        if packet.opcode() != OPCODE::StandardQuery {
            return Err(refusal(bytes, RCODE::NotImplemented));
        }
        let [question] = packet.questions.as_slice() else {
            return Err(refusal(bytes, RCODE::FormatError));
        };
        let label = |label: &simple_dns::Label<'_>| {
            String::from_utf8_lossy(label.as_ref()).to_ascii_lowercase()
        };
        let labels = question.qname.get_labels().iter().map(label).collect();
        Ok(Self { packet, labels, strange: (!is_known).then_some(kind) })
    }

    /// Writes the answer, as long as `most` or the client allows.
    pub(super) fn answer(&self, found: &Found, domain: &str, most: Option<usize>) -> Vec<u8> {
        let Some(question) = self.packet.questions.first() else { return Vec::new() };
        let limit = most.unwrap_or_else(|| {
            let named = self.packet.opt().map(|opt| opt.udp_packet_size.min(UDP_BYTES_MAX).into());
            named.unwrap_or(PLAIN_BYTES_MAX).max(PLAIN_BYTES_MAX)
        });
        let mut answer = self.reply(question);
        fill(&mut answer, question, found, domain);
        let mut bytes = answer.build_bytes_vec_compressed().unwrap_or_default();
        if bytes.len() > limit {
            // Additional records are no reason to truncate (RFC 2181, section 9).
            answer.additional_records.clear();
            bytes = answer.build_bytes_vec_compressed().unwrap_or_default();
        }
        if bytes.len() > limit || bytes.is_empty() {
            let mut short = self.reply(question);
            short.set_flags(PacketFlag::TRUNCATION | PacketFlag::AUTHORITATIVE_ANSWER);
            bytes = short.build_bytes_vec_compressed().unwrap_or_default();
        }
        if let (Some(kind), Some(at)) = (self.strange, type_at(&bytes))
            && let Some(place) = bytes.get_mut(at..at + 2)
        {
            place.copy_from_slice(&kind);
        }
        bytes
    }

    fn reply(&self, question: &Question<'a>) -> Packet<'a> {
        let mut answer = Packet::new_reply(self.packet.id());
        if self.packet.has_flags(PacketFlag::RECURSION_DESIRED) {
            answer.set_flags(PacketFlag::RECURSION_DESIRED);
        }
        answer.questions.push(question.clone());
        if self.packet.opt().is_some() {
            let opt = OPT { opt_codes: Vec::new(), udp_packet_size: UDP_BYTES_MAX, version: 0 };
            *answer.opt_mut() = Some(opt);
        }
        answer
    }
}

/// The place of the first question's type: behind its name, which is never compressed.
fn type_at(bytes: &[u8]) -> Option<usize> {
    let mut at = HEADER_BYTES;
    loop {
        match *bytes.get(at)? {
            0 => break,
            length if length < 64 => at += usize::from(length) + 1,
            _ => return None,
        }
    }
    Some(at + 1).filter(|at| at + 4 <= bytes.len())
}

/// An answer without a question, for a request that makes no sense.
fn refusal(request: &[u8], code: RCODE) -> Refusal {
    let id = [request.first(), request.get(1)].map(|it| it.copied().unwrap_or_default());
    let mut answer = Packet::new_reply(u16::from_be_bytes(id));
    *answer.rcode_mut() = code;
    answer.build_bytes_vec().map_or(Refusal::Silence, Refusal::Answer)
}

fn fill<'a>(answer: &mut Packet<'a>, question: &Question<'a>, found: &'a Found, domain: &'a str) {
    if *found == Found::Foreign {
        *answer.rcode_mut() = RCODE::Refused;
        return;
    }
    answer.set_flags(PacketFlag::AUTHORITATIVE_ANSWER);
    let record = |rdata| ResourceRecord::new(question.qname.clone(), CLASS::IN, 0, rdata);
    let wants = |kind: TYPE| question.qtype == QTYPE::TYPE(kind) || question.qtype == QTYPE::ANY;
    let addresses = |all: &[IpAddr]| -> Vec<ResourceRecord<'a>> {
        let data = |address: &IpAddr| match *address {
            IpAddr::V4(address) => wants(TYPE::A).then(|| RData::A(A { address: address.into() })),
            IpAddr::V6(address) => {
                wants(TYPE::AAAA).then(|| RData::AAAA(AAAA { address: address.into() }))
            }
        };
        all.iter().filter_map(data).take(ADDRESSES_MAX).map(record).collect()
    };
    match found {
        Found::NoName => *answer.rcode_mut() = RCODE::NameError,
        Found::Domain => {
            if wants(TYPE::SOA) {
                answer.answers.push(record(RData::SOA(authority(domain))));
            } else if wants(TYPE::NS) {
                answer.answers.push(record(RData::NS(NS(Name::new_unchecked(domain)))));
            }
        }
        Found::Addresses(all) => answer.answers = addresses(all),
        // With both kinds, an answer to ANY could be much longer than its question.
        Found::Instances(all) if question.qtype == QTYPE::TYPE(TYPE::SRV) => {
            for instance in all {
                let (target, more) = place(instance.address, domain);
                let data = SRV {
                    // Far instances are here only if they are to get their share.
                    priority: 0,
                    weight: instance.service.weight.into(),
                    port: instance.address.port(),
                    target: target.clone(),
                };
                answer.answers.push(record(RData::SRV(data)));
                let more = ResourceRecord::new(target, CLASS::IN, 0, more);
                if !answer.additional_records.contains(&more) {
                    answer.additional_records.push(more);
                }
            }
        }
        Found::Instances(all) => {
            let mut those = Vec::new();
            for address in all.iter().map(|it| it.address.ip()) {
                if !those.contains(&address) {
                    those.push(address);
                }
            }
            answer.answers = addresses(&those);
        }
        Found::Foreign => (),
    }
    if answer.answers.is_empty() {
        let domain_name = Name::new_unchecked(domain);
        let soa = RData::SOA(authority(domain));
        answer.name_servers.push(ResourceRecord::new(domain_name, CLASS::IN, 0, soa));
    }
}

/// The name and the address of a machine.
fn place<'a>(address: SocketAddr, domain: &str) -> (Name<'a>, RData<'a>) {
    let data = match address.ip() {
        IpAddr::V4(address) => RData::A(A { address: address.into() }),
        IpAddr::V6(address) => RData::AAAA(AAAA { address: address.into() }),
    };
    (Name::new_unchecked(&format!("{}.addr.{domain}", label(address.ip()))).into_owned(), data)
}

/// The domain's own record. Nothing may be kept: an instance may come at any time.
fn authority(domain: &str) -> SOA<'_> {
    SOA {
        mname: Name::new_unchecked(domain),
        rname: Name::new_unchecked(domain),
        serial: 1,
        refresh: 3600,
        retry: 600,
        expire: 86400,
        minimum: 0,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use spinglass::Service;

    use super::*;

    fn question(name: &str, kind: TYPE) -> Vec<u8> {
        let mut packet = Packet::new_query(7);
        let name = Name::new(name).unwrap();
        packet.questions.push(Question::new(name, kind.into(), CLASS::IN.into(), false));
        packet.build_bytes_vec().unwrap()
    }

    fn instances(count: u8) -> Found {
        let one = |number: u8| {
            Arc::new(Instance::new(Service::new("web", 80), "a", ([10, 0, 0, number], 80).into()))
        };
        Found::Instances((0..count).map(one).collect())
    }

    #[test]
    fn an_answer_that_is_too_long_is_short() {
        let (asked, mut spare) = (question("web.service.spinglass", TYPE::SRV), Vec::new());
        let request = Request::read(&asked, &mut spare).unwrap();
        assert_eq!(request.labels, ["web", "service", "spinglass"]);
        let short = request.answer(&instances(40), "spinglass", None);
        let answer = Packet::parse(&short).unwrap();
        assert!(short.len() <= PLAIN_BYTES_MAX && answer.has_flags(PacketFlag::TRUNCATION));
        let bare = request.answer(&instances(10), "spinglass", None);
        let answer = Packet::parse(&bare).unwrap();
        assert_eq!((answer.answers.len(), answer.additional_records.len()), (10, 0));
        assert!(!answer.has_flags(PacketFlag::TRUNCATION));
        let whole = request.answer(&instances(40), "spinglass", Some(65_535));
        let answer = Packet::parse(&whole).unwrap();
        assert_eq!((answer.id(), answer.answers.len()), (7, 40));
        assert!(!answer.has_flags(PacketFlag::TRUNCATION));
    }

    proptest! {
        #[test]
        fn any_bytes_get_an_answer_that_can_be_read_or_none(
            bytes in proptest::collection::vec(any::<u8>(), 0..80),
            changes in proptest::collection::vec((0_usize..64, any::<u8>()), 0..6),
        ) {
            let mut mutated = question("v2.web.service.spinglass", TYPE::A);
            for (at, byte) in changes {
                if let Some(place) = mutated.get_mut(at) {
                    *place = byte;
                }
            }
            for bytes in [bytes, mutated] {
                let mut spare = Vec::new();
                let answer = match Request::read(&bytes, &mut spare) {
                    Ok(request) => request.answer(&instances(9), "spinglass", None),
                    Err(Refusal::Answer(answer)) => answer,
                    Err(Refusal::Silence) => continue,
                };
                prop_assert!((HEADER_BYTES..=UDP_BYTES_MAX.into()).contains(&answer.len()));
                prop_assert_eq!(&answer[..2], &bytes[..2]);
                prop_assert!(answer[2] & RESPONSE != 0);
            }
        }
    }
}
