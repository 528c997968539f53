//! Flow control messages: the sender's poll, and the receiver's report.
//!
//! ```text
//!  sender ── ask: "I publish 20,000 KiB/s and would like more" ──▶ member
//!         ◀── report: "my sockets are never empty; 12,000 KiB/s would do" ── member
//! ```
//!
//! An answer is no longer than its question, so that members can't be used to amplify traffic.

use alloc::vec::Vec;

use crate::wire::{Malformed, Put as _, Reader};

/// Zeros at the end of a question, which make it as long as its answer.
const ZEROS: [u8; 2] = [0; 2];

/// A question to a member that takes the asker's packets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PaceAsk {
    /// A random number, which the answer repeats.
    pub mark: u64,
    /// The rate at which the asker may publish now, in KiB/s.
    pub rate: u32,
    /// Whether the sender would publish more at a higher rate limit.
    pub wants_more: bool,
}

/// The answer to a request for pace feedback.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PaceReport {
    /// The question's number.
    pub mark: u64,
    /// The reasons why the member does not keep up, as bits; 0: it does.
    pub strains: u8,
    /// The rate that it could take of the asker, in KiB/s, if it does not keep up. Else the mean
    /// rate of the senders that want more, or 0 if there is only one.
    pub level: u32,
    /// The share of the asker's packets that dissemination did not bring, in 255ths.
    pub lost: u8,
    /// Age in rounds of the oldest missing packet of the asker; 255: or more.
    pub behind: u8,
}

impl PaceAsk {
    pub(crate) fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let (mark, rate) = (reader.u64()?, reader.u32()?);
        let wants_more = match reader.u8()? {
            0 => false,
            1 => true,
            _ => return Err(Malformed),
        };
        if reader.rest() == ZEROS { Ok(Self { mark, rate, wants_more }) } else { Err(Malformed) }
    }

    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u64(self.mark);
        buffer.put_u32(self.rate);
        buffer.put_u8(u8::from(self.wants_more));
        buffer.put(&ZEROS);
    }
}

impl PaceReport {
    pub(crate) fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let parsed = Self {
            mark: reader.u64()?,
            strains: reader.u8()?,
            level: reader.u32()?,
            lost: reader.u8()?,
            behind: reader.u8()?,
        };
        if reader.is_empty() { Ok(parsed) } else { Err(Malformed) }
    }

    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u64(self.mark);
        buffer.put_u8(self.strains);
        buffer.put_u32(self.level);
        buffer.put_u8(self.lost);
        buffer.put_u8(self.behind);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pace_report_is_no_larger_than_its_request() {
        let (mut ask, mut report) = (Vec::new(), Vec::new());
        PaceAsk { mark: 1, rate: 2, wants_more: true }.encode(&mut ask);
        PaceReport { mark: 1, strains: 1, level: 2, lost: 3, behind: 4 }.encode(&mut report);
        assert!(report.len() <= ask.len());
    }
}
