//! A link with delay, rate, queue and loss, which needs no netem in the kernel.
//!
//! Its ends are TAP devices, and threads of this process carry the frames between them. TAP devices
//! have no segmentation offload, so frames have their real size.

use std::ffi::{c_int, c_short};
use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::sync::mpsc::channel;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use rustix::ioctl::{Opcode, Updater, ioctl, opcode};

use crate::Interface;

/// The delay, rate limit and loss in each direction of an emulated link. The default forwards every
/// frame immediately.
#[derive(Debug, Clone, Copy, Default)]
pub struct Shape {
    delay: Duration,
    /// The rate limit in bits per second; zero means unlimited.
    rate: u64,
    queue: Duration,
    loss: f64,
}

impl Shape {
    /// Sets the one-way propagation delay, which is added to any queueing delay.
    #[must_use]
    pub fn delay(self, delay: Duration) -> Self {
        Self { delay, ..self }
    }

    /// Sets the rate limit in bits per second, counting whole Ethernet frames. A frame that would
    /// be queued longer than `queue` is dropped.
    #[must_use]
    pub fn rate(self, rate: u64, queue: Duration) -> Self {
        Self { rate, queue, ..self }
    }

    /// Sets the share of frames that are lost at random, from 0 to 1.
    #[must_use]
    pub fn loss(self, loss: f64) -> Self {
        Self { loss, ..self }
    }
}

/// An emulated link. Its interfaces are deleted when this is dropped.
#[derive(Debug)]
pub struct Link {
    ends: [Interface; 2],
    shape: Arc<Mutex<Shape>>,
}

impl Link {
    /// Creates two TAP interfaces joined by an emulated link. Requires `/dev/net/tun`.
    pub fn new(near: Interface, far: Interface, shape: Shape) -> Self {
        let link = Self { ends: [near, far], shape: Arc::new(Mutex::new(shape)) };
        let [near, far] = link.ends.each_ref().map(|end| {
            let device = end.namespace.enter(|| open_tap(&end.name));
            Arc::new(device.expect("root may create a TAP device"))
        });
        carry(Arc::clone(&near), Arc::clone(&far), Arc::clone(&link.shape), 1);
        carry(far, near, Arc::clone(&link.shape), 2);
        for interface in &link.ends {
            interface.set_up();
        }
        link
    }

    /// Sets the delay, rate and loss for frames that enter the link from now on. Frames are not
    /// reordered.
    pub fn reshape(&self, shape: Shape) {
        *self.shape.lock().expect("no holder panics") = shape;
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        // This makes reads fail, which ends the threads.
        for end in &self.ends {
            end.namespace.try_ip(&format!("link delete {}", end.name));
        }
    }
}

/// Starts the threads of one direction: the first schedules frames, and the second delivers them.
fn carry(from: Arc<File>, to: Arc<File>, shape: Arc<Mutex<Shape>>, seed: u64) {
    let (sender, in_flight) = channel();
    thread::spawn(move || {
        let mut schedule = Schedule { idle_at: Instant::now(), random: seed };
        let mut buffer = vec![0; 1 << 16];
        while let Ok(length) = from.as_ref().read(&mut buffer) {
            let shape = *shape.lock().expect("no holder panics");
            if let Some(arrival) = schedule.admit(&shape, Instant::now(), length) {
                let _ = sender.send((arrival, buffer[..length].to_vec()));
            }
        }
    });
    thread::spawn(move || {
        for (arrival, frame) in in_flight {
            thread::sleep(arrival.saturating_duration_since(Instant::now()));
            // An interface that is down loses the frame.
            let _ = to.as_ref().write(&frame);
        }
    });
}

/// The queue and random-loss state of one direction of an emulated link.
struct Schedule {
    /// The time at which the queue runs empty.
    idle_at: Instant,
    random: u64,
}

impl Schedule {
    /// Returns the time at which a frame arrives, or `None` if it is lost.
    fn admit(&mut self, shape: &Shape, now: Instant, bytes: usize) -> Option<Instant> {
        if self.draw() < shape.loss {
            return None;
        }
        if shape.rate == 0 {
            return Some(now + shape.delay);
        }
        let start = self.idle_at.max(now);
        if start - now > shape.queue {
            return None;
        }
        self.idle_at = start + Duration::from_nanos(bytes as u64 * 8_000_000_000 / shape.rate);
        Some(self.idle_at + shape.delay)
    }

    /// Returns a pseudorandom number in `0.0..1.0` from a linear congruential generator (Knuth's
    /// MMIX).
    fn draw(&mut self) -> f64 {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005);
        self.random = self.random.wrapping_add(1_442_695_040_888_963_407);
        (self.random >> 32) as f64 / 2_f64.powi(32)
    }
}

/// Creates a TAP device in the calling thread's namespace.
#[expect(unsafe_code, reason = "only an ioctl attaches a file to a TAP device")]
fn open_tap(name: &str) -> io::Result<File> {
    const TUNSETIFF: Opcode = opcode::write::<c_int>(b'T', 202);
    const IFF_TAP: c_short = 0x0002;
    const IFF_NO_PI: c_short = 0x1000;

    /// The kernel's `struct ifreq`.
    #[repr(C)]
    struct Request {
        name: [u8; 16],
        flags: c_short,
        padding: [u8; 22],
    }

    let mut request = Request { name: [0; 16], flags: IFF_TAP | IFF_NO_PI, padding: [0; 22] };
    assert!(name.len() < request.name.len(), "the interface's name is too long: {name}");
    request.name[..name.len()].copy_from_slice(name.as_bytes());
    let device = File::options().read(true).write(true).open("/dev/net/tun")?;
    // SAFETY: TUNSETIFF reads and writes one `struct ifreq`, whose layout `Request` has.
    unsafe { ioctl(&device, Updater::<TUNSETIFF, Request>::new(&mut request)) }?;
    Ok(device)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_emulated_link_rate_limits_frames_and_drops_them_when_its_queue_is_full() {
        let (start, ms) = (Instant::now(), Duration::from_millis);
        let shape = Shape { delay: ms(50), rate: 80_000, queue: ms(200), loss: 0.0 };
        let mut schedule = Schedule { idle_at: start, random: 1 };
        let arrivals = [0, 0, 0, 0, 100, 1000].map(|sent| {
            Some((schedule.admit(&shape, start + ms(sent), 1000)? - start).as_millis())
        });
        assert_eq!(arrivals, [Some(150), Some(250), Some(350), None, Some(450), Some(1150)]);
    }
}
