//! A simulated member's host: it collects the core's outputs. Also members' addresses.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::ops::ControlFlow;

use spinglass_core::query::{Answer, QuestionId};
use spinglass_core::{Destinations, Event, Host, Sighting, Stats, Transmit};

/// The maximum number of datagrams that a member sends in one call with segmentation offload.
const SEGMENTS_MAX: usize = 64;

/// The port at which all members receive, except those behind a firewall.
pub(crate) const PORT: u16 = 7710;

/// A simulated member's host: collects the datagrams, events and answers that its protocol core
/// emits, and keeps buffers for reuse.
#[derive(Debug, Default)]
pub(crate) struct Outside {
    pub(crate) sent: Vec<(Transmit, Vec<u8>)>,
    pub(crate) events: Vec<Event>,
    pub(crate) answers: Vec<(QuestionId, Answer)>,
    pub(crate) sightings: Vec<Sighting>,
    pub(crate) spare: Vec<Vec<u8>>,
    pub(crate) segments: Vec<u8>,
    /// Whether the member's socket is full now.
    pub(crate) refuses: bool,
    /// The send calls and bytes accumulated since this field was last reset.
    pub(crate) work: Work,
}

/// The cost of a member's sends, counted in calls and bytes.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Work {
    /// The number of send calls: one for each batch of datagrams and destination.
    pub(crate) calls: u64,
    /// The number of bytes sent, counted once per destination.
    pub(crate) bytes: u64,
}

impl Host for Outside {
    fn transmit(&mut self, transmit: &Transmit, segments: &[u8]) -> ControlFlow<()> {
        if self.refuses {
            return ControlFlow::Break(());
        }
        let calls = match &transmit.to {
            Destinations::Members(members) => members.len() as u64,
            _ => 1,
        };
        self.work.calls += calls;
        self.work.bytes += calls * segments.len() as u64;
        let mut bytes = self.spare.pop().unwrap_or_default();
        bytes.clear();
        bytes.extend_from_slice(segments);
        self.sent.push((transmit.clone(), bytes));
        ControlFlow::Continue(())
    }

    fn deliver(&mut self, event: Event) {
        self.events.push(event);
    }

    fn answer(&mut self, question: QuestionId, answer: Answer) {
        self.answers.push((question, answer));
    }

    fn sight(&mut self, sighting: Sighting) {
        self.sightings.push(sighting);
    }

    fn segments_max(&self) -> usize {
        SEGMENTS_MAX
    }
}

pub(crate) fn address(member: usize) -> SocketAddr {
    let bits = 0x0a00_0000 | u32::try_from(member).unwrap_or(u32::MAX) & 0x00ff_ffff;
    SocketAddr::new(IpAddr::V4(Ipv4Addr::from_bits(bits)), PORT)
}

pub(crate) fn member_at(address: SocketAddr) -> usize {
    match address.ip() {
        IpAddr::V4(ip) => (ip.to_bits() & 0x00ff_ffff) as usize,
        IpAddr::V6(_) => usize::MAX,
    }
}

/// Adds the statistics of a member's later incarnation to `sum`. Counters are summed, and gauges
/// take the later value.
pub(crate) fn add(sum: &mut Stats, later: &Stats) {
    let earlier = std::mem::replace(sum, later.clone());
    sum.inputs += earlier.inputs;
    sum.rounds += earlier.rounds;
    sum.digests_sent += earlier.digests_sent;
    sum.tails_sent += earlier.tails_sent;
    sum.solicits_sent += earlier.solicits_sent;
    sum.solicits_late += earlier.solicits_late;
    sum.repairs_sent += earlier.repairs_sent;
    sum.repair_bytes_sent += earlier.repair_bytes_sent;
    sum.bytes_sent += earlier.bytes_sent;
    sum.messages_published += earlier.messages_published;
    sum.messages_delivered += earlier.messages_delivered;
    sum.gaps += earlier.gaps;
    sum.rows_issued += earlier.rows_issued;
    sum.rows_sent += earlier.rows_sent;
    sum.accusations_made += earlier.accusations_made;
    sum.agents_removed += earlier.agents_removed;
    sum.questions_taken += earlier.questions_taken;
    sum.asks_sent += earlier.asks_sent;
    for (sum, earlier) in sum.rejected.iter_mut().zip(earlier.rejected) {
        *sum += earlier;
    }
}
