//! The entries of a recording.

use alloc::borrow::Cow;
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::Beginnings;
use crate::crypto::Hash;
use crate::crypto::identity::{Claims, Refusal};
use crate::event::{Event, Transmit};
use crate::node::call::Call;
use crate::table::query::{QuestionId, Reach};
use crate::time::Now;

/// One step in the recording of a node's run: a call, another input, an output, or the result
/// of a cryptographic operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Entry<'a> {
    /// The version that made the recording. The oldest recordings lack it.
    Version(Cow<'a, str>),
    /// The node was created. The results of cryptographic operations during its creation
    /// precede this entry.
    Beginnings(Box<Beginnings>),
    /// The application called the node.
    Call {
        /// The time of the call.
        now: Now,
        /// The call, with its arguments.
        call: Call<'a>,
    },
    /// The host passed a batch of received datagrams to the node.
    Datagrams {
        /// The time at which the datagrams were passed to the node.
        now: Now,
        /// Each datagram's source address, plaintext header and full length. The ciphertext is
        /// not recorded; the decrypted frames follow as [`Entry::Opened`].
        datagrams: Vec<(SocketAddr, Cow<'a, [u8]>, usize)>,
    },
    /// The host ran the node's expired timers.
    Timeout {
        /// The time at which the node's timers were run.
        now: Now,
    },
    /// A topic name was registered, so that access rules can be matched against it. This entry
    /// has no timestamp.
    Topic(String),
    /// The host polled the node for datagrams to send.
    Transmit {
        /// The time at which the host polled for outgoing datagrams.
        now: Now,
        /// Maximum number of datagrams that the host allowed in the batch.
        segments_max: usize,
        /// The batch of datagrams that the node returned, if any.
        transmit: Option<Transmit>,
        /// The total size of the batch's datagrams in bytes.
        bytes: usize,
    },
    /// The node returned an event to the application.
    Event {
        /// The event that the application received.
        event: Event,
    },
    /// The node returned the answer to a distributed query.
    Answered {
        /// The id of the query that was answered.
        question: QuestionId,
        /// The number of agents that the query result covers, and the result's age.
        reach: Reach,
        /// A fingerprint of the answer's content.
        found: [u64; 3],
    },
    /// The signature that `Crypto::sign` returned.
    Signed([u8; 64]),
    /// The result of `Crypto::verify`: whether the signature was valid.
    Verified(bool),
    /// The result of `Crypto::verify_certificate`. Some details of invalid names are not
    /// recorded.
    Certified(Result<Box<Claims>, Refusal>),
    /// The recorded result of a `Crypto` method for group keys, root certificates or
    /// revocations: a hash, a key exchange offer or an encrypted key, never a plaintext key.
    /// For boolean results, empty bytes mean true and `None` false.
    Exchanged(Option<Cow<'a, [u8]>>),
    /// The key handle that `Crypto::link_key` returned, if any.
    LinkKey(Option<u32>),
    /// The node encrypted frames with `Crypto::seal`. Only their hash (`Domain::Leaf`) and
    /// length are recorded.
    Sealed {
        /// The hash of the plaintext frames that were encrypted.
        frames: Hash,
        /// The length in bytes of the plaintext frames that were encrypted.
        bytes: usize,
    },
    /// The result of `Crypto::open`: the decrypted frames, or `None` if it failed.
    Opened(Option<Cow<'a, [u8]>>),
}
