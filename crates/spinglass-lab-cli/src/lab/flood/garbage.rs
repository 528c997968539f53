//! Sends fabricated datagrams, which an attacker without a key can make, at a bounded rate to
//! loopback.

use std::io;
use std::net::{SocketAddr, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use spinglass_core::crypto::{Epoch, Salt};
use spinglass_core::link::{Boot, BootName, Header, HeaderBoot};
use spinglass_core::{MemberId, Prng};

/// The size of each fabricated datagram: large enough that checking its authentication tag has a
/// real cost.
const BYTES: usize = 400;
/// The number of distinct fabricated datagrams that the flood cycles through.
const KINDS: usize = 1024;
/// The interval at which the flood thread sends a batch of datagrams.
const TICK: Duration = Duration::from_millis(1);
/// The hard time limit after which the test's datagram flood ends, even if it was never stopped.
const LONGEST: Duration = Duration::from_secs(600);

/// Builds flood datagrams with valid headers and random content. Half refer to an unknown sender
/// incarnation. The rest carry all key derivation inputs, which forces the receiver to derive a key
/// and check the authentication tag.
pub(super) fn datagrams(seed: u64) -> Vec<Vec<u8>> {
    let mut rng = Prng::new(seed).fork("garbage");
    let mut word = || rng.next_u64().to_le_bytes();
    let mut wide = || u128::from_le_bytes([word(), word()].concat().try_into().unwrap_or([0; 16]));
    (0..KINDS)
        .map(|kind| {
            let boot = if kind % 2 == 0 {
                let [name @ .., _, _, _, _, _, _, _, _] = wide().to_le_bytes();
                HeaderBoot::Short(BootName(name))
            } else {
                let (sender, salt) = (MemberId(wide().to_le_bytes()), Salt(wide().to_le_bytes()));
                HeaderBoot::Long(Boot { sender, salt, generation: 0 })
            };
            let counter = kind as u64;
            let mut bytes = Vec::with_capacity(BYTES);
            Header { epoch: Epoch(0), boot, counter }.encode(&mut bytes);
            while bytes.len() < BYTES {
                bytes.extend_from_slice(&wide().to_le_bytes());
            }
            bytes.truncate(BYTES);
            bytes
        })
        .collect()
}

/// A running flood; dropping it ends the flood.
#[derive(Debug)]
pub(super) struct Flooding {
    ceases: Arc<AtomicBool>,
    sent: Arc<AtomicU64>,
    began: Instant,
    thread: Option<JoinHandle<()>>,
}

impl Flooding {
    /// Floods each of these addresses, which must be on loopback, with this many datagrams a
    /// second.
    ///
    /// # Errors
    /// No socket or thread can be made, or an address is not on loopback.
    pub(super) fn start(to: Vec<SocketAddr>, per_second: u32, seed: u64) -> io::Result<Self> {
        if !to.iter().all(|address| address.ip().is_loopback()) {
            return Err(io::Error::other("only members on loopback are flooded"));
        }
        let socket = UdpSocket::bind("127.0.0.1:0")?;
        socket.set_nonblocking(true)?;
        let (ceases, sent) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
        let (its_ceases, its_sent) = (Arc::clone(&ceases), Arc::clone(&sent));
        let datagrams = datagrams(seed);
        let thread = std::thread::Builder::new().name("flood".into());
        let thread = thread
            .spawn(move || flood(&socket, &to, per_second, &datagrams, &its_ceases, &its_sent))?;
        Ok(Self { ceases, sent, began: Instant::now(), thread: Some(thread) })
    }

    /// Returns the flood's mean send rate so far, in datagrams per second over all targets.
    pub(super) fn per_second(&self) -> f64 {
        self.sent.load(Ordering::Relaxed) as f64 / self.began.elapsed().as_secs_f64()
    }
}

impl Drop for Flooding {
    fn drop(&mut self) {
        self.ceases.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            // If the thread panicked, the flood has ended, too.
            let _ = thread.join();
        }
    }
}

fn flood(
    socket: &UdpSocket,
    to: &[SocketAddr],
    per_second: u32,
    datagrams: &[Vec<u8>],
    ceases: &AtomicBool,
    sent: &AtomicU64,
) {
    let began = Instant::now();
    let mut done = 0;
    let mut datagrams = datagrams.iter().cycle();
    while !ceases.load(Ordering::Relaxed) && began.elapsed() < LONGEST {
        // A late tick also sends what is overdue, but at most a hundredth of a second's datagrams.
        let due = (began.elapsed().as_secs_f64() * f64::from(per_second)) as u64;
        let most = u64::from(per_second / 100).max(1);
        for _ in 0..(due.saturating_sub(done)).min(most) {
            for to in to {
                if let Some(datagram) = datagrams.next() {
                    // The system may refuse a datagram.
                    sent.fetch_add(
                        u64::from(socket.send_to(datagram, to).is_ok()),
                        Ordering::Relaxed,
                    );
                }
            }
        }
        done = due;
        std::thread::sleep(TICK);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_flood_generators_fake_datagrams_have_valid_headers() {
        let datagrams = datagrams(1);
        let headers = datagrams.iter().map(|bytes| Header::parse(bytes).map(|(header, _)| header));
        let headers: Vec<Header> = headers.collect::<Result<_, _>>().expect("headers parse");
        let long = headers.iter().filter(|it| matches!(it.boot, HeaderBoot::Long(_))).count();
        assert_eq!((long, headers.len()), (KINDS / 2, KINDS));
    }

    #[test]
    fn flooding_a_non_loopback_address_is_refused() {
        let elsewhere = SocketAddr::from(([192, 0, 2, 1], 9));
        assert!(Flooding::start(vec![elsewhere], 1, 1).is_err());
    }
}
