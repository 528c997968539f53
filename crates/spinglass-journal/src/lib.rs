//! Journals: all messages of one first topic level, in one order, on the disks of three agents.
//!
//! This crate is internal. Programs use the crate `spinglass`, and `docs/internals/journals.md`
//! has the design.
//!
//! ```text
//!  publisher ──multicast, history──▶ leader ──appends──▶ other holders
//!      ◀──────────receipts────────────┘ │  └──epoch, holders──▶ the store
//!  reader ◀──────────pages──────────────┘
//! ```
//!
//! Each module depends only on those in earlier lines:
//!
//! ```text
//!  error, limits, entry, descriptor    what a journal consists of
//!  state, log                          its replicated state, and its files
//!  status, wire, link                  calls between members
//!  holder                              the agents that store journals
//!  client                              publishers, readers and operators
//! ```

mod client;
mod descriptor;
mod entry;
mod error;
mod holder;
mod limits;
mod link;
mod log;
mod state;
mod status;
mod wire;

pub use self::client::{
    Acknowledger, Journal, JournalEvent, JournalExport, JournalGap, JournalImport, JournalMessage,
    JournalReader, JournalStart, Journals, Receipt, Receipted,
};
pub use self::error::JournalError;
pub use self::limits::{JournalLimits, QUEUE_READER};
pub use self::status::{CursorStatus, HolderState, HolderStatus, JournalStatus};

/// Parses bytes as each of this crate's formats, for a fuzzer.
#[doc(hidden)]
pub fn parse_all(bytes: &[u8]) {
    let mut state = state::State::default();
    if let Ok(frame) = log::frame::Frame::parse(bytes) {
        let _ = state.replay(&frame, 0);
    }
    let _ = client::parse_page(&bytes.to_vec().into(), &mut Vec::new());
    let _ = client::parse_export(bytes);
    let _ = log::holes::scan(bytes, 0);
    let _ = descriptor::Descriptor::parse(bytes);
    let _ = wire::parse::<wire::Request>(&bytes.to_vec().into());
}
