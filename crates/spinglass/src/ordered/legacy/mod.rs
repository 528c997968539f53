//! Snapshots and missing payloads on topics, as released agents send them. Others use these only
//! while no connection to the member can be opened.

mod chunks;
mod pacing;
mod responses;
mod window;

pub(super) use self::chunks::ChunkTransfer;
pub(super) use self::pacing::{AGAIN_AFTER, SnapshotPacing};
pub(super) use self::responses::{LARGE_ANSWER_BYTES, Responses};
pub(super) use self::window::Credit;
