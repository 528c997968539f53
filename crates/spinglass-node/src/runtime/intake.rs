//! Passes the datagrams of all sockets and of the relay to the core, in one batch.

use std::time::Duration;

use spinglass_core::{Datagram, Driver, Instant, Now};
use spinglass_relay::Incoming;

use super::faults::Dropper;
use super::host::RuntimeHost;
use super::probing::Prober;
use super::task::Ready;
use crate::net::relay;
use crate::net::reply_ports::ReplySockets;
use crate::net::socket::BatchedSocket;
use crate::stats::RuntimeStats;

/// How often the core is notified that all sockets were drained.
const EMPTIED_EVERY: Duration = Duration::from_millis(10);
/// The initial capacity of the list of datagrams received in one event-loop iteration: the size of
/// one offloaded batch.
const DATAGRAMS_PER_TURN: usize = 64;

#[derive(Debug)]
pub(super) struct Intake {
    dropper: Option<Dropper>,
    /// When the core was last notified that all sockets were drained.
    emptied: Option<Instant>,
}

impl Intake {
    pub(super) const fn new(dropper: Option<Dropper>) -> Self {
        Self { dropper, emptied: None }
    }

    pub(super) fn set_dropper(&mut self, dropper: Dropper) {
        self.dropper = Some(dropper);
    }

    /// Reads the sockets that are `ready`, and passes their datagrams to the prober and the core.
    pub(super) fn receive(
        &mut self,
        ready: Ready,
        driver: &mut Driver,
        host: &mut RuntimeHost,
        prober: &mut Prober,
        now: Now,
    ) {
        let Self { dropper, emptied } = self;
        if !ready.replies && !ready.own && !ready.multicast && !ready.relay {
            return;
        }
        host.read(ready, now);
        let is_due = emptied.is_none_or(|at| now.monotonic.since(at) >= EMPTIED_EVERY);
        if is_due && host.is_emptied() {
            *emptied = Some(now.monotonic);
            driver.emptied(now);
        }
        let RuntimeHost {
            own,
            multicast,
            tunnel,
            by_relay,
            wants_relay,
            stats,
            replies,
            traffic,
            routes,
            local_datagrams,
            ..
        } = host;
        let tunnel = tunnel.as_ref().filter(|_| ready.relay);
        let mut relayed = relay::receive(tunnel);
        if let (Some(address), true) = (tunnel.and_then(relay::new_address), *wants_relay) {
            *by_relay = true;
            driver.set_address(now, address);
        }
        let ReplySockets { sockets, received_count, .. } = replies;
        let mut datagrams = Vec::with_capacity(DATAGRAMS_PER_TURN);
        for socket in sockets.iter_mut().flatten().filter(|_| ready.replies) {
            take(socket, dropper.as_mut(), stats, &mut datagrams);
        }
        *received_count += datagrams.len() as u64;
        stats.reply_datagrams += datagrams.len() as u64;
        let own = ready.own.then_some(own);
        let multicast = multicast.as_mut().filter(|_| ready.multicast);
        for socket in own.into_iter().chain(multicast) {
            take(socket, dropper.as_mut(), stats, &mut datagrams);
        }
        let runs = datagrams.chunk_by(|a, b| a.from == b.from);
        let local = runs.filter(|run| run.first().is_some_and(|it| routes.is_neighbour(it.from)));
        *local_datagrams += local.map(<[_]>::len).sum::<usize>() as u64;
        for Incoming { from, segment_bytes, bytes } in &mut relayed {
            for bytes in bytes.chunks_mut(*segment_bytes) {
                if dropper.as_mut().is_some_and(Dropper::drops) {
                    stats.dropped_on_purpose += 1;
                } else {
                    datagrams.push(Datagram { from: *from, bytes });
                }
            }
        }
        prober.receive(&mut datagrams, routes, traffic, now.monotonic);
        if !datagrams.is_empty() {
            driver.handle_datagrams(now, &mut datagrams);
        }
    }
}

/// Splits the batches read from a socket into datagrams and appends them to `datagrams`, except
/// those that fault injection drops.
fn take<'a>(
    socket: &'a mut BatchedSocket,
    mut dropper: Option<&mut Dropper>,
    stats: &mut RuntimeStats,
    datagrams: &mut Vec<Datagram<'a>>,
) {
    for run in socket.runs() {
        for bytes in run.bytes.chunks_mut(run.segment_bytes) {
            if dropper.as_mut().is_some_and(|dropper| dropper.drops()) {
                stats.dropped_on_purpose += 1;
            } else {
                stats.datagrams_direct += 1;
                datagrams.push(Datagram { from: run.from, bytes });
            }
        }
    }
}
