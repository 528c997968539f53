//! Keeps a store on disk while only programs without a state file are its keepers.
//!
//! Such a program is a new member at each start, so it cannot resume from a write-ahead log.
//! Instead it logs the commands that it has applied, in its user's state directory, and answers a
//! call only once they are synced. When it has ended, its log is *abandoned*. The next member on
//! this machine takes the latest abandoned log as its [copy](super::copy): it founds the store from
//! that copy or, if the fleet has a store, reconciles the two like any other copy.

mod directory;
mod recorder;
mod writer;

pub(super) use self::directory::Directory;
pub(super) use self::recorder::Recorder;
pub(super) use self::writer::keep_writing;
