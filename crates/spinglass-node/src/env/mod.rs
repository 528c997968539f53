//! The machine: tasks, time, randomness, files and sockets. It is not a stable API.
//!
//! The library and the agent reach the machine only through this module, so tests can run them
//! unchanged on the seeded executor in `simulated`. That exists only with the feature `simulation`,
//! which no released program has. So that a seed decides everything, their selects are `biased`.

/// Returns `$value` from the enclosing function if a simulation is running on this thread.
macro_rules! if_simulated {
    ($value:expr) => {
        #[cfg(any(test, feature = "simulation"))]
        if $crate::env::simulated::is_active() {
            return $value;
        }
    };
}
pub(crate) use if_simulated;

pub mod crypto;
pub mod fs;
mod locked_file;
pub mod shared_file;
#[cfg(any(test, feature = "simulation"))]
pub mod simulated;
mod task;
mod time;
pub(crate) mod udp;
mod wake_timer;

pub use self::crypto::random;
pub use self::locked_file::LockedFile;
pub use self::task::{Scoped, blocking, spawn, spawn_with_result};
pub use self::task::{Worked, worker};
pub use self::time::{Instant, Sleep, Ticks, sleep, sleep_until, timeout, timeout_at, wall};
pub use self::time::{is_within, unix_time};
pub use self::wake_timer::WakeTimer;
