//! Ordered groups: all members deliver the same messages in the same order, and agree on who is in
//! the group, though members crash, sleep and are cut off.
//!
//! This crate is the protocol alone, as a state machine without sockets, clocks and threads.
//! Payload travels by Spinglass's multicast, and the group's *log* refers to it. One member, the
//! *sequencer*, writes the log; a few, the *keepers*, hold it; an entry that most of them hold is
//! *committed*, and delivered everywhere.
//!
//! ```text
//!  host ──Input: messages, packets that arrived, verdicts, calls──▶ Member
//!  host ◀──messages to send, Notice, LogEvent, the next deadline─── Member
//! ```
//!
//! [`Member`] is what a host drives. It is a [`Protocol`], the state machine without time, with its
//! timers. [`codec`] turns messages into bytes, and says what of them is signed.
//!
//! # In Raft's terms
//!
//! Some released fields and variants have other names than in Raft. Files are in `src/protocol/`.
//!
//! | Raft | here | file |
//! |---|---|---|
//! | leader | sequencer | `sequencing.rs` |
//! | leader election, pre-vote | `Body::Claim`, `Body::Grant`, `Intent::Ask` | `election.rs` |
//! | term, candidate, votes | the fields `epoch`, `claimer`, `grants` | `election.rs` |
//! | election timeout, heartbeat | `Settings::silence`, `Settings::beat` | `replication.rs` |
//! | log replication | `Body::Append`, `Body::Held` | `replication.rs` |
//! | commit index | the field `settled` | `sequencing.rs` |
//! | voter, configuration | keeper, view | `views.rs`, and [`placement`] |
//! | server ID | [`MemberIncarnation`], and its index in the group, the [`MemberIndex`] | `joining.rs` |
//! | read index | [`ReadRound`] | `read_index.rs` |
//! | learner | `Input::Follow` | `learner.rs` |
//! | snapshot | the application's state | `transfer.rs` |

#![no_std]
#![forbid(unsafe_code)]
#![cfg_attr(
    not(test),
    deny(clippy::indexing_slicing, clippy::unwrap_used, clippy::panic, clippy::todo)
)]

extern crate alloc;
#[cfg(test)]
extern crate std;

mod backoff;
pub mod codec;
pub mod entry;
mod event;
mod ids;
#[doc(hidden)]
pub mod internal;
mod journal;
mod log;
mod member;
pub mod message;
mod outbox;
pub mod placement;
mod protocol;
mod quorum;
mod roster;
mod settings;
mod streams;
mod timeouts;

pub use event::{Input, LogEvent, Notice, Reject, View};
pub use ids::{
    Generation, Incarnation, Index, MemberId, MemberIncarnation, MemberIndex, Packets, Reach,
    SIGNATURE_BYTES, Signature, Term,
};
pub use journal::{Damaged, Keep, Record, Saved, read};
pub use member::Member;
pub use outbox::{Outbox, Set, Timer};
pub use protocol::{Protocol, ReadRound, ReadStatus};
pub use roster::{KEEPERS_MAX, MEMBERS_MAX, Member as ViewMember, Roster};
pub use settings::Settings;
pub use streams::STREAMS_MAX;
pub use timeouts::RoundTrips;

// A type alias could be deprecated, but would not name the constructor.
#[doc(hidden)]
pub use ids::Term as Epoch;
