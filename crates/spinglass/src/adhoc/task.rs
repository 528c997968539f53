//! The loop of an ad hoc node: it moves datagrams between the core and the carriers, and raises
//! alarms.

use std::future::poll_fn;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};
use spinglass_core::Instant;
use spinglass_core::adhoc::Node;
use tokio::sync::{Notify, watch};
use tokio::time::{MissedTickBehavior, interval, sleep};

use super::carrier::Carrier;
use super::diagnosis::Diagnosis;
use spinglass_node::alarms::Alarms;

/// The size of the receive buffer, which exceeds the largest ad hoc frame.
const BUFFER_BYTES: usize = 2048;
/// The number of heartbeat intervals between checks for alarm conditions.
const JUDGED_BEATS: u32 = 4;

#[derive(Debug)]
pub(super) struct Shared {
    node: Mutex<Node>,
    begun: Duration,
    /// Wakes the task when there is something to send.
    pub(super) wake: Notify,
    /// Notifies readers and publishers after each iteration of the task.
    pub(super) turns: watch::Sender<()>,
    pub(super) alarms: Alarms,
}

/// A clock that keeps running while the machine is suspended: packets age then, too.
fn since_boot() -> Duration {
    #[cfg(target_os = "linux")]
    let clock = ClockId::Boottime;
    // On macOS the monotonic clock includes sleep.
    #[cfg(not(target_os = "linux"))]
    let clock = ClockId::Monotonic;
    clock_gettime(clock).try_into().unwrap_or_default()
}

impl Shared {
    pub(super) fn new(node: Node) -> Self {
        let (wake, turns, alarms) = Default::default();
        Self { node: Mutex::new(node), begun: since_boot(), wake, turns, alarms }
    }

    /// Locks the protocol state machine and runs `call` with it and the current time.
    pub(super) fn with<T>(&self, call: impl FnOnce(&mut Node, Instant) -> T) -> T {
        let mut node = self.node.lock().unwrap_or_else(PoisonError::into_inner);
        call(&mut node, Instant::START + since_boot().saturating_sub(self.begun))
    }
}

pub(super) async fn run(shared: Arc<Shared>, mut carriers: Vec<Carrier>) {
    let (mut buffer, mut diagnosis) = ([0; BUFFER_BYTES], Diagnosis::new());
    let (mut beats, mut count) = (interval(shared.with(|node, _| node.config().beat())), 0);
    beats.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        let wait = shared.with(|node, now| {
            node.handle_timeout(now);
            while let Some(datagram) = node.poll_transmit(now) {
                for carrier in &mut carriers {
                    carrier.send(&datagram);
                }
            }
            node.poll_timeout().since(now)
        });
        shared.turns.send_replace(());
        let incoming = poll_fn(|cx| receive(&mut carriers, cx, &mut buffer));
        tokio::select! {
            length = incoming => if let Some(length) = length {
                // The core counts what it refuses.
                let _ = shared.with(|node, now| node.handle_datagram(now, &mut buffer[..length]));
            },
            _ = beats.tick() => {
                for carrier in &mut carriers {
                    carrier.follow_interface();
                }
                count = (count + 1) % JUDGED_BEATS;
                if count == 0 {
                    diagnosis.update(&shared, &mut carriers);
                }
            }
            () = shared.wake.notified() => (),
            () = sleep(wait) => (),
        }
    }
}

/// Polls the interface and modem sockets in round-robin order for one datagram, and returns its
/// length.
fn receive(
    carriers: &mut [Carrier],
    cx: &mut Context<'_>,
    buffer: &mut [u8],
) -> Poll<Option<usize>> {
    carriers.rotate_left(1);
    carriers
        .iter_mut()
        .map(|it| it.poll_receive(cx, buffer))
        .find(Poll::is_ready)
        .unwrap_or(Poll::Pending)
}
