//! The questions and answers by which a member learns which of its addresses others reach.

use alloc::vec::Vec;
use core::net::SocketAddr;

use crate::wire::{Malformed, Put, Reader};

/// Size in bytes of a reachability request's body, including the zero padding that prevents traffic
/// amplification.
pub const QUESTION_BYTES: usize = 320;
/// Body size in bytes of a forwarded reachability request. Its datagram is smaller than the
/// original request's, whichever member forwards it.
pub(crate) const PASS_BYTES: usize = 200;

/// The action that a reachability request asks of its receiver.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Task {
    /// Reply with the source address that the request arrived from.
    Look,
    /// Ask a third member to send to the request's source address, to test whether unsolicited
    /// traffic gets through.
    Try,
    /// Send a reachability test datagram to this address, on behalf of the member that forwarded
    /// the request.
    Pass(SocketAddr),
}

impl Task {
    /// The padded size in bytes of a reachability request with this action.
    const fn bytes(self) -> usize {
        match self {
            Self::Look | Self::Try => QUESTION_BYTES,
            Self::Pass(_) => PASS_BYTES,
        }
    }
}

/// A reachability request, by which a member learns its external address or tests whether others
/// can reach it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PathQuestion {
    /// A request id chosen by the sender, which the reply echoes.
    pub number: u64,
    /// The action that the receiver is asked to perform.
    pub task: Task,
}

impl PathQuestion {
    /// Parses a reachability request from a frame body, checking its padding.
    ///
    /// # Errors
    /// The body is malformed.
    pub fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let kind = reader.u8()?;
        let number = reader.u64()?;
        let task = match kind {
            0 => Task::Look,
            1 => Task::Try,
            2 => Task::Pass(reader.address()?),
            _ => return Err(Malformed),
        };
        let is_padded = reader.rest().iter().all(|byte| *byte == 0);
        let fits = is_padded && body.len() == task.bytes();
        if fits { Ok(Self { number, task }) } else { Err(Malformed) }
    }

    /// Appends the encoded request to `buffer`, padded with zeros to its fixed size.
    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        let end = buffer.len() + self.task.bytes();
        let kind = match self.task {
            Task::Look => 0,
            Task::Try => 1,
            Task::Pass(_) => 2,
        };
        buffer.put_u8(kind);
        buffer.put_u64(self.number);
        if let Task::Pass(address) = self.task {
            buffer.put_address(address);
        }
        buffer.resize(end, 0);
    }
}

/// The reply to a reachability request, with the requester's externally visible address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PathAnswer {
    /// The id of the reachability request that this answers.
    pub number: u64,
    /// Whether the reply is sent from a fresh port, so that its arrival proves that unsolicited
    /// traffic gets through.
    pub is_try: bool,
    /// The source address of the reachability request, as its receiver saw it.
    pub address: SocketAddr,
}

impl PathAnswer {
    /// Parses a reachability reply from a frame body.
    ///
    /// # Errors
    /// The body is malformed.
    pub fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let kind = reader.u8()?;
        let (number, address) = (reader.u64()?, reader.address()?);
        if kind > 1 || !reader.is_empty() {
            return Err(Malformed);
        }
        Ok(Self { number, is_try: kind == 1, address })
    }

    /// Appends the encoded reachability reply to `buffer`.
    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u8(u8::from(self.is_try));
        buffer.put_u64(self.number);
        buffer.put_address(self.address);
    }
}

/// A reachability request or reply that is queued for sending.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Intent {
    Ask(PathQuestion),
    Answer(PathAnswer),
}
