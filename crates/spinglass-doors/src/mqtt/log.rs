//! Log lines about refusals. Clients can neither flood the log nor forge lines in it.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use super::packet::Fault;

/// Maximum number of log lines about refused MQTT clients per [`WINDOW`]. The next line reports how
/// many were suppressed.
const LINES_MAX: u32 = 10;
const WINDOW: Duration = Duration::from_secs(10);
/// Maximum number of characters logged of a client-supplied id, user name or topic.
const SHOWN_CHARS_MAX: usize = 128;

/// The client-supplied id, user name and topic to include in the log line about a refusal.
#[derive(Clone, Copy, Default)]
pub(super) struct Subject<'a> {
    pub(super) client: Option<&'a str>,
    pub(super) user: Option<&'a str>,
    pub(super) topic: Option<&'a str>,
}

/// A rate-limited logger for refusals of MQTT clients.
#[derive(Default)]
pub(super) struct RefusalLog {
    window_end: Option<Instant>,
    lines: u32,
    suppressed: u64,
}

impl RefusalLog {
    pub(super) fn write(&mut self, address: SocketAddr, subject: Subject<'_>, fault: &Fault) {
        let Some(suppressed) = self.admit(Instant::now()) else { return };
        tracing::warn!(
            %address,
            client = subject.client.map(escaped),
            user = subject.user.map(escaped),
            topic = subject.topic.map(escaped),
            suppressed = (suppressed > 0).then_some(suppressed),
            "MQTT client refused: {}",
            fault.text
        );
    }

    /// Applies the log's rate limit. Returns the number of lines suppressed since the last one, or
    /// `None` if this line must be suppressed too.
    fn admit(&mut self, now: Instant) -> Option<u64> {
        if self.window_end.is_none_or(|end| end <= now) {
            (self.window_end, self.lines) = (Some(now + WINDOW), 0);
        }
        if self.lines == LINES_MAX {
            self.suppressed += 1;
            return None;
        }
        self.lines += 1;
        Some(std::mem::take(&mut self.suppressed))
    }
}

fn escaped(text: &str) -> String {
    text.chars().take(SHOWN_CHARS_MAX).flat_map(char::escape_debug).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mqtt_refusal_log_lines_are_rate_limited_and_client_text_is_escaped() {
        let (mut log, now) = (RefusalLog::default(), Instant::now());
        assert_eq!((0..25).filter_map(|_| log.admit(now)).count(), 10);
        assert_eq!(log.admit(now + WINDOW), Some(15));
        assert_eq!(escaped("a\n\x1b"), r"a\n\u{1b}");
    }
}
