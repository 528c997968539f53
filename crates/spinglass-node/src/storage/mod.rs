//! Logs, and the writing of files beside the event loop, with alarms when the disk hangs or
//! refuses.

mod disk;
mod log_file;
pub(crate) mod loss_file;
pub mod records;
mod saved_log;
mod saver;

pub use self::disk::Disk;
pub use self::log_file::LogFile;
pub use self::saved_log::{SavedLog, Snapshot};
pub(crate) use self::saver::SaveProgress;
pub use self::saver::advice_for;
pub use self::saver::{SavedFile, Saver, Write};
