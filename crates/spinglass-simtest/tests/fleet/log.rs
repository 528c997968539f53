//! Prints the log lines of all members, with the true time and the member's name.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;

use spinglass::env::simulated::{Process, time};
use tracing::subscriber::DefaultGuard;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::FormatTime;

thread_local! {
    static NAMES: RefCell<BTreeMap<Process, String>> = const { RefCell::new(BTreeMap::new()) };
}

struct TimeAndName;

impl FormatTime for TimeAndName {
    fn format_time(&self, writer: &mut Writer<'_>) -> fmt::Result {
        let Some(process) = Process::current() else { return Ok(()) };
        let name = NAMES.with_borrow(|names| names.get(&process).cloned()).unwrap_or_default();
        write!(writer, "{:8.3} {name:10}", time().as_secs_f64())
    }
}

pub(crate) fn name(process: Process, name: &str) {
    NAMES.with_borrow_mut(|names| names.insert(process, name.into()));
}

/// Prints this thread's log until the guard is dropped.
pub(crate) fn start() -> DefaultGuard {
    let format = tracing_subscriber::fmt().with_timer(TimeAndName).with_target(false);
    let subscriber = format.with_max_level(tracing::Level::DEBUG).with_test_writer().finish();
    tracing::subscriber::set_default(subscriber)
}
