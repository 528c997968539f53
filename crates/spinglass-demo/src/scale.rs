//! Chooses the demo's size: measures for a second how much the machine can do now, then picks the
//! numbers of members and messages.
//!
//! The measurement does the work that members do most: it sends datagrams through the kernel's
//! loopback, and hashes each. Other busy processes slow it down, as they will slow down the demo.

use std::io;
use std::net::{Ipv4Addr, UdpSocket};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};

/// The duration of the loopback throughput measurement that sizes the demo.
const MEASURED: Duration = Duration::from_secs(1);
/// The size of each datagram in the capacity measurement, matching a message of the demo.
const DATAGRAM_BYTES: usize = 2048;
/// Datagrams per second that a member needs besides messages: for gossip, the table and probes.
const PER_MEMBER: f64 = 1000.0;
/// The estimated cost of delivering one message, expressed in datagrams of the capacity
/// measurement.
const PER_DELIVERY: f64 = 30.0;
/// The fraction of the machine's measured datagram throughput that the demo may use. The rest is
/// headroom for bursts and other processes.
const SHARE: f64 = 0.5;
/// The members of the largest size, which is also used when the capacity is not measured.
pub const MEMBERS_MAX: u16 = 32;
/// The demo sizes (member and message counts) to choose from, largest first.
const SCALES: [Scale; 4] = [
    Scale { members: MEMBERS_MAX, pieces: 1000 },
    Scale { members: 24, pieces: 600 },
    Scale { members: 16, pieces: 400 },
    Scale { members: 8, pieces: 240 },
];

/// The size of a demo run: its numbers of members and of messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Scale {
    /// The number of members, each of which runs as a separate process.
    pub(crate) members: u16,
    /// Minimum number of messages that the file is cut into, if it has that many bytes.
    pub(crate) pieces: u64,
}

impl Scale {
    /// Picks the largest demo size that a machine handling `datagrams` per second can sustain, or
    /// else the smallest, which then runs slowly but still delivers the whole file.
    fn carried_by(datagrams: f64, seconds: f64) -> Self {
        let [.., smallest] = SCALES;
        SCALES.into_iter().find(|it| it.need(seconds) <= datagrams * SHARE).unwrap_or(smallest)
    }

    /// Datagrams per second that a demo of this size costs.
    fn need(self, seconds: f64) -> f64 {
        let deliveries = self.pieces as f64 / seconds.max(0.1);
        f64::from(self.members) * (PER_MEMBER + deliveries * PER_DELIVERY)
    }
}

/// The machine's measured loopback throughput and processor count, used to size the demo.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Capacity {
    /// Loopback datagrams sent, received and hashed per second, summed over all processors.
    datagrams: f64,
    /// Processors that this process may use.
    processors: usize,
}

impl Capacity {
    /// Measures the machine's loopback datagram throughput on all processors for one second.
    ///
    /// # Errors
    /// Loopback can't be used, or no thread can be started.
    pub(crate) async fn measure() -> Result<Self> {
        let processors = thread::available_parallelism().map_or(1, usize::from);
        let measured = tokio::task::spawn_blocking(move || count(processors));
        let datagrams = measured.await?.context("cannot send datagrams on loopback")?;
        Ok(Self { datagrams: datagrams as f64 / MEASURED.as_secs_f64(), processors })
    }

    /// The size of the demo that the machine can run.
    pub(crate) fn scale(self, seconds: f64) -> Scale {
        Scale::carried_by(self.datagrams, seconds)
    }

    /// A sentence that describes the measured capacity and the chosen demo size.
    pub(crate) fn sentence(self, scale: Scale) -> String {
        let Self { datagrams, processors } = self;
        let processors =
            if processors == 1 { "1 processor".into() } else { format!("{processors} processors") };
        format!(
            "measured for a second: {processors} pass {:.0} datagrams/s now, enough for {} members",
            datagrams, scale.members
        )
    }
}

/// Runs the loopback measurement on `processors` threads at once, and returns the total number of
/// datagrams processed.
fn count(processors: usize) -> io::Result<u64> {
    let until = Instant::now() + MEASURED;
    thread::scope(|scope| {
        let threads: Vec<_> = (0..processors).map(|_| scope.spawn(move || pass(until))).collect();
        let counted = threads.into_iter().map(|thread| {
            thread.join().unwrap_or_else(|_| Err(io::Error::other("a thread has ended")))
        });
        counted.sum()
    })
}

/// Sends, receives and hashes datagrams on a loopback socket until the deadline, and returns their
/// number.
fn pass(until: Instant) -> io::Result<u64> {
    let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?;
    socket.connect(socket.local_addr()?)?;
    socket.set_read_timeout(Some(MEASURED))?;
    let mut datagram = [0; DATAGRAM_BYTES];
    let mut passed = 0;
    while Instant::now() < until {
        socket.send(&datagram)?;
        let bytes = socket.recv(&mut datagram)?;
        let hash = blake3::hash(&datagram[..bytes]);
        datagram[..32].copy_from_slice(hash.as_bytes());
        passed += 1;
    }
    Ok(passed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_demo_starts_fewer_members_on_a_slower_machine_but_at_least_eight() {
        let members = |datagrams| Scale::carried_by(datagrams, 12.0).members;
        assert_eq!(members(1e9), 32);
        assert_eq!(members(0.0), 8);
        let chosen: Vec<u16> = (0..40).map(|step| members(f64::from(step) * 2e4)).collect();
        assert!(chosen.is_sorted(), "{chosen:?}");
        assert!(chosen.contains(&16), "{chosen:?}");
    }

    #[tokio::test]
    async fn measured_datagram_capacity_is_positive() {
        let capacity = Capacity::measure().await.unwrap();
        assert!(capacity.datagrams > 0.0 && capacity.processors > 0);
    }
}
