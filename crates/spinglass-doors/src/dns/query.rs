//! Checks a query's header, class and EDNS record (RFC 1035, RFC 6891), and writes errors.
//!
//! `simple-dns` cannot do this: it rejects unknown classes, and reads the EDNS version from the
//! wrong byte.

pub(super) const HEADER_BYTES: usize = 12;
/// Maximum size of a DNS response over UDP, in bytes. Larger ones risk IP fragmentation.
pub(super) const UDP_BYTES_MAX: u16 = 1232;
pub(super) const RESPONSE: u8 = 0x80;
const OPCODE: u8 = 0x78;
const RECURSION_DESIRED: u8 = 0x01;
const DNSSEC_OK: u8 = 0x80;
const NAME_BYTES_MAX: usize = 255;
const OPT: u16 = 41;
pub(super) const OPT_BYTES: usize = 11;
const CLASS_IN: u16 = 1;
const CLASS_ANY: u16 = 255;
/// The unsupported DNS query types: IXFR, AXFR, MAILB and MAILA.
const UNSUPPORTED_TYPES: std::ops::RangeInclusive<u16> = 251..=254;

/// A DNS response code (RCODE), including the extended code BADVERS.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Code {
    NoError = 0,
    FormErr = 1,
    ServFail = 2,
    NxDomain = 3,
    NotImp = 4,
    Refused = 5,
    BadVers = 16,
}

/// The EDNS parameters from a DNS query's OPT record.
#[derive(Debug, Clone, Copy)]
pub(super) struct Edns {
    pub(super) udp_bytes: u16,
    version: u8,
    flags: u8,
}

/// The header, question and EDNS record of a DNS query, as far as they could be parsed, and the
/// resulting response code.
#[derive(Debug)]
pub(super) struct Query<'a> {
    pub(super) header: &'a [u8; HEADER_BYTES],
    /// The raw bytes of the DNS question: its name, type and class.
    pub(super) question: &'a [u8],
    pub(super) edns: Option<Edns>,
    pub(super) code: Code,
}

fn word(bytes: &[u8], at: usize) -> Option<u16> {
    Some(u16::from_be_bytes(*bytes.get(at..)?.first_chunk()?))
}

/// Returns the length of the encoded DNS name at the start of `bytes`, or `None` if it is
/// malformed.
fn name_bytes(bytes: &[u8], may_point: bool) -> Option<usize> {
    let mut at = 0;
    while at < NAME_BYTES_MAX {
        match *bytes.get(at)? {
            0 => return Some(at + 1),
            length @ 1..64 => at += usize::from(length) + 1,
            0xc0.. if may_point => return Some(at + 2),
            _ => break,
        }
    }
    None
}

impl<'a> Query<'a> {
    /// Parses and validates a DNS query. Returns `None` for a truncated header, or for a response,
    /// since answering those could make two servers loop.
    pub(super) fn read(bytes: &'a [u8]) -> Option<Self> {
        let (header, body) = bytes.split_first_chunk().filter(|(it, _)| it[2] & RESPONSE == 0)?;
        let mut query = Self { header, question: &[], edns: None, code: Code::NoError };
        let question = query.read_sections(body);
        query.code = match question {
            _ if query.edns.is_some_and(|edns| edns.version > 0) => Code::BadVers,
            _ if header[2] & OPCODE != 0 => Code::NotImp,
            None | Some((OPT, _)) => Code::FormErr,
            Some((kind, _)) if UNSUPPORTED_TYPES.contains(&kind) => Code::NotImp,
            Some((_, CLASS_IN | CLASS_ANY)) => Code::NoError,
            Some(_) => Code::Refused,
        };
        Some(query)
    }

    /// Parses the sections of a DNS query, and returns the type and class of its single question.
    fn read_sections(&mut self, mut rest: &'a [u8]) -> Option<(u16, u16)> {
        let count = |at| word(self.header, at).map_or(0, usize::from);
        let (questions, others, additional) = (count(4), count(6) + count(8), count(10));
        for _ in 0..questions {
            (self.question, rest) = rest.split_at_checked(name_bytes(rest, false)? + 4)?;
        }
        for index in 0..others + additional {
            let (name, record) = rest.split_at_checked(name_bytes(rest, true)?)?;
            let (fields, data) = record.split_first_chunk::<10>()?;
            let mut options;
            (options, rest) = data.split_at_checked(word(fields, 8)?.into())?;
            if word(fields, 0)? == OPT {
                let edns =
                    Edns { udp_bytes: word(fields, 2)?, version: fields[5], flags: fields[6] };
                (self.edns.replace(edns).is_none() && name == [0] && index >= others)
                    .then_some(())?;
                while !options.is_empty() {
                    options = options.get(4 + usize::from(word(options, 2)?)..)?;
                }
            }
        }
        let fields = self.question.last_chunk::<4>().filter(|_| questions == 1)?;
        word(fields, 0).zip(word(fields, 2))
    }

    /// Builds a DNS error response with the given code, which echoes the question and has no answer
    /// records.
    pub(super) fn error(&self, code: Code) -> Vec<u8> {
        let [first, second, flags, ..] = *self.header;
        let flags = RESPONSE | flags & (OPCODE | RECURSION_DESIRED);
        let questions = u8::from(!self.question.is_empty());
        let header = [first, second, flags, 0, 0, questions, 0, 0, 0, 0, 0, 0];
        self.finish([&header, self.question].concat(), code)
    }

    /// Completes a DNS response: sets its code, copies in the original question, and appends an OPT
    /// record if the query had one.
    pub(super) fn finish(&self, mut answer: Vec<u8>, code: Code) -> Vec<u8> {
        answer[3] = code as u8 & 0x0f;
        answer[HEADER_BYTES..][..self.question.len()].copy_from_slice(self.question);
        if let Some(Edns { flags, .. }) = self.edns {
            let additional = word(&answer, 10).unwrap_or_default() + 1;
            answer[10..HEADER_BYTES].copy_from_slice(&additional.to_be_bytes());
            let [high, low] = UDP_BYTES_MAX.to_be_bytes();
            answer.extend([
                0,
                0,
                OPT as u8,
                high,
                low,
                code as u8 >> 4,
                0,
                flags & DNSSEC_OK,
                0,
                0,
                0,
            ]);
        }
        answer
    }
}
