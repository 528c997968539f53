//! Reports to publishers that the program behind `recv` still reads.
//!
//! A subscription counts as paused if nothing is taken from it for a minute. The buffers between it
//! and standard output are large, for speed, and a slow program needs longer to make room in them.
//! So `recv` reports its writes: to an agent, by one byte on the subscription's connection.

use std::io::{self, Write};
use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

use spinglass::internal::ReadProgress;

/// The most bytes in one write to standard output. A write to a full pipe returns only when the
/// program has read as many.
pub(crate) const WRITE_BYTES: usize = 16 << 10;
/// The least time between two reports to an agent, so that they cost a fast reader nothing.
const REPORT_EVERY: Duration = Duration::from_millis(250);

/// The receiver of a command's reports.
#[derive(Debug)]
pub(crate) enum Progress {
    /// The subscriptions of a member in this process.
    Own(Vec<ReadProgress>),
    /// A second handle to the connection, which does not block.
    Agent { socket: UnixStream, reported: Option<Instant> },
    /// The agent is too old for reports: it would take one for the end of the connection.
    Unwanted,
}

impl Progress {
    pub(crate) fn report(&mut self) {
        match self {
            Self::Own(subscriptions) => {
                for subscription in subscriptions {
                    subscription.note();
                }
            }
            Self::Agent { socket, reported } => {
                if reported.is_none_or(|at| at.elapsed() >= REPORT_EVERY) {
                    *reported = Some(Instant::now());
                    // The reading side notices if the agent is gone.
                    let _ = socket.write(b"\n");
                }
            }
            Self::Unwanted => (),
        }
    }
}

/// Writes in pieces, also of a long message, and calls `report` after each.
pub(crate) struct Reporting<W, F> {
    pub(crate) out: W,
    pub(crate) report: F,
}

impl<W: Write, F: FnMut()> Write for Reporting<W, F> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.out.write(bytes.get(..WRITE_BYTES).unwrap_or(bytes))?;
        (self.report)();
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_piece_of_a_long_message_is_reported() {
        let (message, mut reports) = (vec![7; 3 * WRITE_BYTES + 1], 0);
        let mut reporting = Reporting { out: Vec::new(), report: || reports += 1 };
        reporting.write_all(&message).unwrap();
        assert_eq!(reporting.out, message);
        assert_eq!(reports, 4);
    }
}
