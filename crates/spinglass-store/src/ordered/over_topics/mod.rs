//! Snapshots and missing payloads on topics, for a member to which no connection can be opened.
//! Other members relay and repair a topic's packets, so these pass a link that is broken between
//! the two alone.

mod chunks;
mod pacing;
mod responses;
mod window;

pub(super) use self::chunks::ChunkTransfer;
pub(super) use self::pacing::{AGAIN_AFTER, SnapshotPacing};
pub(super) use self::responses::{LARGE_ANSWER_BYTES, Request, Responses};
pub(super) use self::window::Credit;
