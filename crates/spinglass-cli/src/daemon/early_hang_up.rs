//! Catches a SIGHUP that arrives while the agent starts.
//!
//! The signal's default action would kill the agent, and systemd does not restart a service after
//! that. Ignoring it would lose a change made after the settings were read.

use std::ffi::OsString;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

use signal_hook::consts::SIGHUP;

use super::settings::NAMES;

static HAS_ARRIVED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

/// Starts catching the signal if `arguments` run an agent. It does not wait for the parser, which
/// takes much of the time to start.
pub(crate) fn catch(arguments: &[OsString]) {
    let mut words = arguments.iter().skip(1).filter(|it| !it.as_encoded_bytes().starts_with(b"-"));
    if words.next().is_some_and(|command| NAMES.iter().any(|name| command == name)) {
        // If this fails, so do the agent's other handlers, which report it.
        let _ = signal_hook::flag::register(SIGHUP, Arc::clone(&HAS_ARRIVED));
    }
}

/// Whether the signal has arrived. Ask after installing the handler that takes over.
pub(super) fn has_arrived() -> bool {
    HAS_ARRIVED.load(Ordering::SeqCst)
}
