//! Reads questions and writes answers, in the format of RFC 1035.
//!
//! Invariants: each question gets one answer that fits its datagram, else a short one with the bit
//! TC, after which clients ask again by TCP; random bytes get an error or silence.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use simple_dns::rdata::{A, AAAA, NS, RData, SOA, SRV};
use simple_dns::{CLASS, Name, Packet, PacketFlag, QTYPE, Question, ResourceRecord, TYPE};
use spinglass::Instance;

use super::names::label;
use super::query::{Code, OPT_BYTES, Query, UDP_BYTES_MAX};

/// Maximum size, in bytes, of a DNS response over UDP to a client that advertises no EDNS buffer
/// size.
const PLAIN_BYTES_MAX: usize = 512;
/// Maximum number of address records in the answer section of one DNS response.
const ADDRESSES_MAX: usize = 8;

/// The result of looking up a DNS name: the data for its records, or the reason why there are none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Found {
    /// The name is the apex of the served DNS domain, which has only SOA and NS records.
    Domain,
    /// The name denotes a service, and these are its instances that clients may use.
    Instances(Vec<Arc<Instance>>),
    /// The DNS name resolves to these IP addresses of a machine.
    Addresses(Vec<IpAddr>),
    /// The queried DNS name does not exist.
    NoName,
    /// The queried DNS name is outside the served domain.
    Foreign,
    /// The DNS name cannot be resolved at the moment, for example because a region does not
    /// respond.
    Unknown,
}

impl Found {
    pub(super) const fn code(&self) -> Code {
        match self {
            Self::Domain | Self::Instances(_) | Self::Addresses(_) => Code::NoError,
            Self::NoName => Code::NxDomain,
            Self::Foreign => Code::Refused,
            Self::Unknown => Code::ServFail,
        }
    }
}

/// A parsed DNS query, with the header and question data needed to build its response.
#[derive(Debug)]
pub(super) struct Request<'a> {
    query: Query<'a>,
    packet: Packet<'a>,
    /// The labels of the queried DNS name, in lowercase.
    pub(super) labels: Vec<String>,
}

/// The reaction to an invalid or unsupported DNS query: an immediate error response, or no
/// response.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Refusal {
    Answer(Code, Vec<u8>),
    Silence,
}

impl<'a> Request<'a> {
    /// Parses a DNS query. `spare` is scratch space for a normalized copy of its question.
    pub(super) fn read(bytes: &'a [u8], spare: &'a mut Vec<u8>) -> Result<Self, Refusal> {
        let query = Query::read(bytes).ok_or(Refusal::Silence)?;
        let refusal = |code| Refusal::Answer(code, query.error(code));
        let (Code::NoError, [name @ .., high, low, _, _]) = (query.code, query.question) else {
            return Err(refusal(query.code));
        };
        // The library refuses types that it does not know. Like TXT, they have no records here.
        let kind =
            Some(u16::from_be_bytes([*high, *low])).filter(|it| QTYPE::try_from(*it).is_ok());
        let kind = kind.unwrap_or_else(|| TYPE::TXT.into()).to_be_bytes();
        let counts = [0, 1, 0, 0, 0, 0, 0, 0];
        *spare = [&query.header[..3], &[0], &counts, name, &kind, &[0, 1]].concat();
        let packet = Packet::parse(spare).map_err(|_| refusal(Code::FormErr))?;
        let labels = packet.questions.iter().flat_map(|question| question.qname.get_labels());
        let labels = labels.map(|it| String::from_utf8_lossy(it.as_ref()).to_ascii_lowercase());
        Ok(Self { labels: labels.collect(), query, packet })
    }

    /// Encodes the DNS response, limited to `most` bytes or, if that is `None`, to the client's UDP
    /// size limit.
    pub(super) fn answer(&self, found: &Found, domain: &str, most: Option<usize>) -> Vec<u8> {
        let (edns, code) = (self.query.edns, found.code());
        let ([question], Code::NoError | Code::NxDomain) = (&*self.packet.questions, code) else {
            return self.query.error(code);
        };
        let named = edns.map_or(0, |edns| edns.udp_bytes.min(UDP_BYTES_MAX).into());
        let limit =
            most.unwrap_or_else(|| PLAIN_BYTES_MAX.max(named)) - edns.map_or(0, |_| OPT_BYTES);
        let build =
            |it: &Packet<'_>| it.build_bytes_vec_compressed().ok().filter(|it| it.len() <= limit);
        let mut answer = self.reply(question);
        fill(&mut answer, question, found, domain);
        let bytes = build(&answer).or_else(|| {
            // Additional records are no reason to truncate (RFC 2181, section 9).
            answer.additional_records.clear();
            build(&answer)
        });
        let bytes = bytes.or_else(|| {
            let mut short = self.reply(question);
            short.set_flags(PacketFlag::TRUNCATION | PacketFlag::AUTHORITATIVE_ANSWER);
            build(&short)
        });
        bytes.map_or_else(|| self.query.error(Code::ServFail), |it| self.query.finish(it, code))
    }

    fn reply(&self, question: &Question<'a>) -> Packet<'a> {
        let mut answer = Packet::new_reply(self.packet.id());
        if self.packet.has_flags(PacketFlag::RECURSION_DESIRED) {
            answer.set_flags(PacketFlag::RECURSION_DESIRED);
        }
        answer.questions.push(question.clone());
        answer
    }
}

fn fill<'a>(answer: &mut Packet<'a>, question: &Question<'a>, found: &'a Found, domain: &'a str) {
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
        Found::NoName | Found::Foreign | Found::Unknown => (),
    }
    if answer.answers.is_empty() {
        let domain_name = Name::new_unchecked(domain);
        let soa = RData::SOA(authority(domain));
        answer.name_servers.push(ResourceRecord::new(domain_name, CLASS::IN, 0, soa));
    }
}

/// Returns the synthetic host name that an SRV record uses for `address`, and the matching A or
/// AAAA record data.
fn place<'a>(address: SocketAddr, domain: &str) -> (Name<'a>, RData<'a>) {
    let data = match address.ip() {
        IpAddr::V4(address) => RData::A(A { address: address.into() }),
        IpAddr::V6(address) => RData::AAAA(AAAA { address: address.into() }),
    };
    (Name::new_unchecked(&format!("{}.addr.{domain}", label(address.ip()))).into_owned(), data)
}

/// Builds the domain's SOA record. Its negative-caching TTL is zero, since a service instance may
/// appear at any time.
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
    use crate::dns::query::{HEADER_BYTES, RESPONSE};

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
    fn a_dns_response_is_marked_truncated_only_if_answer_records_do_not_fit() {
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
        fn arbitrary_dns_requests_get_a_bounded_response_or_none(
            bytes in proptest::collection::vec(any::<u8>(), 0..80),
            changes in proptest::collection::vec((0_usize..64, any::<u8>()), 0..6),
        ) {
            let mut mutated = question("v2.web.service.spinglass", TYPE::A);
            mutated[11] = 1;
            mutated.extend([0, 0, 41, 4, 0, 0, 0, 0, 0, 0, 6, 0, 10, 0, 2, 7, 7]);
            for (at, byte) in changes {
                if let Some(place) = mutated.get_mut(at) {
                    *place = byte;
                }
            }
            for bytes in [bytes, mutated] {
                let mut spare = Vec::new();
                let answer = match Request::read(&bytes, &mut spare) {
                    Ok(request) => request.answer(&instances(9), "spinglass", None),
                    Err(Refusal::Answer(_, answer)) => answer,
                    Err(Refusal::Silence) => continue,
                };
                prop_assert!((HEADER_BYTES..=UDP_BYTES_MAX.into()).contains(&answer.len()));
                prop_assert_eq!(&answer[..2], &bytes[..2]);
                prop_assert!(answer[2] & RESPONSE != 0);
            }
        }
    }
}
