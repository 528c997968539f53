//! Recordings of runs, which replay bit for bit: the calls made to a node and the answers of its
//! cryptography, never a key.
//!
//! A recording is a sequence of entries. [`Driver`](crate::Driver) writes the calls with their
//! arguments, and the outputs. The host wraps its [`Crypto`](crate::crypto::Crypto) so
//! that the answers are written, too, each after the call that needed it. Replay makes the same
//! calls, feeds the recorded answers back, and compares every output: frames before they are
//! sealed, destinations, events.
//!
//! Each entry is `length u32 | type u8 | body`, little-endian. A type keeps its number and its body
//! for good, so that later versions read the files of earlier ones. Like all parsers here, decoding
//! never panics, although recordings are local files, which strangers can't supply.

mod arguments;
mod beginnings;
mod calls;
mod certificates;
mod codec;
mod directives;
mod entry;
mod outputs;
mod settings;
#[cfg(test)]
mod tests;

use alloc::vec::Vec;
use core::net::SocketAddr;

pub(crate) use self::arguments::Argument;
pub use self::codec::is_cut_off;
pub use self::entry::Entry;
use crate::crypto::PublicKey;
use crate::event::{Datagram, Event};
use crate::time::Now;

/// The crate version written to new recordings. Other versions may behave differently on the same
/// calls.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// A sink for a node's inputs and outputs, in order, so that its run can be replayed.
pub trait Recorder: Send {
    /// Appends one entry to the recording.
    fn record(&mut self, entry: &Entry<'_>);
}

/// Everything that a node is made from, except keys.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Beginnings {
    /// The settings that the recorded node was created with.
    pub config: crate::Config,
    /// The member's identity, as the host gave it.
    pub identity: crate::Identity,
    /// The member's public key.
    pub public_key: PublicKey,
    /// The seed of all the node's random choices.
    pub seed: u64,
    /// The addresses the node first joins by.
    pub seeds: Vec<SocketAddr>,
    /// When the node was created.
    pub now: Now,
}

impl Event {
    /// The event as a recording has it, without the fields that only the host reads.
    #[doc(hidden)]
    #[must_use]
    pub const fn recorded(mut self) -> Self {
        match &mut self {
            Self::Message(message) => message.stamp = None,
            Self::Gap(gap) => gap.is_recoverable = false,
            _ => (),
        }
        self
    }
}

impl<'a> Entry<'a> {
    /// Builds the recording entry for received datagrams, keeping only each one's source, clear
    /// header and length.
    #[must_use]
    pub fn datagrams(now: Now, batch: &'a [Datagram<'_>]) -> Self {
        let clear = |datagram: &'a Datagram<'_>| {
            let first = datagram.bytes.first().copied();
            let header = crate::security::handshake::clear_bytes(first, datagram.bytes.len());
            let (header, _) = datagram.bytes.split_at(header);
            (datagram.from, header.into(), datagram.bytes.len())
        };
        Self::Datagrams { now, datagrams: batch.iter().map(clear).collect() }
    }
}

impl core::fmt::Debug for dyn Recorder {
    fn fmt(&self, formatter: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        formatter.write_str("Recorder")
    }
}
