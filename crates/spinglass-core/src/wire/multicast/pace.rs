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

/// Padding that makes a flow control request as long as its reply, to prevent traffic
/// amplification.
const ZEROS: [u8; 2] = [0; 2];

/// A flow control request, in which a sender asks one of its receivers whether it keeps up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PaceAsk {
    /// The random id of the flow control request, which the reply echoes.
    pub mark: u64,
    /// The requesting sender's current rate limit, in KiB/s.
    pub rate: u32,
    /// Whether the sender would publish more at a higher rate limit.
    pub wants_more: bool,
}

/// A receiver's reply to a flow control request: whether it keeps up, and its loss and lag.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PaceReport {
    /// The random id of the flow control request that this answers.
    pub mark: u64,
    /// Bit flags for the reasons why the receiver is overloaded; 0 if it keeps up.
    pub strains: u8,
    /// In KiB/s: the rate that an overloaded receiver can take from this sender. Otherwise the mean
    /// rate of all backlogged senders, or 0 if there is only one.
    pub level: u32,
    /// The fraction of the sender's packets that were lost before repair, in 255ths.
    pub lost: u8,
    /// The age in rounds of the oldest packet that the receiver lacks from this sender, saturating
    /// at 255.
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
    fn a_flow_control_report_is_no_larger_than_its_request() {
        let (mut ask, mut report) = (Vec::new(), Vec::new());
        PaceAsk { mark: 1, rate: 2, wants_more: true }.encode(&mut ask);
        PaceReport { mark: 1, strains: 1, level: 2, lost: 3, behind: 4 }.encode(&mut report);
        assert!(report.len() <= ask.len());
    }
}
