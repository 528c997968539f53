//! A network whose links a test sets by hand, and a way to run code in a simulated process.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::{self, Process, net};
use tokio::sync::oneshot;

use crate::dice;
use crate::network::{HEADER_BYTES, LOCAL_DELAY, machine_of};

/// The longest wait before a narrow link.
const QUEUE_TIME: Duration = Duration::from_millis(100);

#[derive(Debug, Default)]
pub(crate) struct Links {
    /// These machines reach each other, but no other.
    pub(crate) cut_off: BTreeSet<usize>,
    /// Pairs of a sender and a receiver.
    pub(crate) blocked: BTreeSet<(usize, usize)>,
    pub(crate) delay: Duration,
    pub(crate) loss: f64,
    pub(crate) narrow: Option<NarrowLink>,
    /// By sender.
    pub(crate) bytes_sent: BTreeMap<usize, usize>,
}

/// The link by which one machine receives.
#[derive(Debug)]
pub(crate) struct NarrowLink {
    pub(crate) machine: usize,
    pub(crate) byte_time: Duration,
    pub(crate) busy_until: Duration,
}

#[derive(Clone, Default)]
pub(crate) struct SharedLinks(pub(crate) Rc<RefCell<Links>>);

impl net::Network for SharedLinks {
    fn carry(
        &mut self,
        now: Duration,
        path: (SocketAddr, SocketAddr),
        bytes: usize,
        arrivals: &mut Vec<Duration>,
    ) {
        let (links, from, to) = (&mut *self.0.borrow_mut(), machine_of(path.0), machine_of(path.1));
        *links.bytes_sent.entry(from).or_default() += bytes;
        if links.cut_off.contains(&from) != links.cut_off.contains(&to)
            || links.blocked.contains(&(from, to))
            || dice::chance(links.loss)
        {
            return;
        }
        let mut left = now;
        if let Some(link) = links.narrow.as_mut().filter(|it| it.machine == to) {
            if link.busy_until > now + QUEUE_TIME {
                return;
            }
            left = now.max(link.busy_until) + link.byte_time * (bytes + HEADER_BYTES) as u32;
            link.busy_until = left;
        }
        arrivals.push(left + LOCAL_DELAY + links.delay);
    }
}

pub(crate) fn within<T: 'static>(
    process: Process,
    work: impl Future<Output = T> + 'static,
) -> oneshot::Receiver<T> {
    let (done, result) = oneshot::channel();
    process.enter(|| simulated::spawn(async move { drop(done.send(work.await)) }));
    result
}
