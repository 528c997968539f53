//! Log lines about refusals. Clients can neither flood the log nor forge lines in it.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use super::packet::Fault;

/// Maximum number of log lines about refused MQTT clients per [`WINDOW`]. The next line reports how
/// many were suppressed.
const LINES_MAX: u32 = 10;
const WINDOW: Duration = Duration::from_secs(10);
/// Maximum number of characters logged of a client-supplied id, user name or topic.
const SHOWN_CHARS_MAX: usize = 128;

/// This many takeovers of one client id within `TAKEOVER_WINDOW` are logged. A client that
/// reconnects causes one now and then.
const TAKEOVERS_MIN: u32 = 3;
const TAKEOVER_WINDOW: Duration = Duration::from_secs(60);
const COUNTED_IDS_MAX: usize = 10_000;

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
    takeovers: HashMap<String, u32>,
    takeovers_end: Option<Instant>,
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

    /// Notes that another connection has taken the id of the client at `address`.
    pub(super) fn note_takeover(&mut self, address: SocketAddr, client: &str) {
        let now = Instant::now();
        if self.is_contested(client, now) && self.admit(now).is_some() {
            tracing::warn!(
                %address,
                client = escaped(client),
                "MQTT clients keep taking one client id from each other: give each an id of its own"
            );
        }
    }

    /// Counts a takeover. Returns `true` once in a window for an id that has many.
    fn is_contested(&mut self, client: &str, now: Instant) -> bool {
        if self.takeovers_end.is_none_or(|end| end <= now)
            || self.takeovers.len() >= COUNTED_IDS_MAX
        {
            (self.takeovers_end, self.takeovers) = (Some(now + TAKEOVER_WINDOW), HashMap::new());
        }
        let count = self.takeovers.entry(client.into()).or_default();
        *count = count.saturating_add(1);
        *count == TAKEOVERS_MIN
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
