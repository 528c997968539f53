//! Writing files without blocking the event loop, with alarms when the disk hangs or refuses.

mod disk;
pub(crate) mod loss_file;
mod saver;

pub use self::disk::Disk;
pub use self::saver::advice_for;
pub use self::saver::{SaveProgress, SavedFile, Saver, Write};
