//! A node's part in finding the hops that carry jumbo datagrams.

use super::Node;
use crate::event::Destinations;
use crate::time::Now;
use crate::wire::jumbo::{JUMBO_PACKETS, MtuFrame};
use crate::wire::origin::Peer;
use crate::wire::outbox::Content;

impl Node {
    /// Lets fast streams use datagrams of up to
    /// [`JUMBO_DATAGRAM_BYTES`](crate::link::JUMBO_DATAGRAM_BYTES) where probes of that size get
    /// through. The host must drop datagrams that are too large, and not fragment them.
    pub(crate) fn allow_jumbo_datagrams(&mut self, now: Now) {
        self.input(now, |node| node.jumbo = Some(Default::default()));
    }

    pub(super) fn on_mtu_frame(&mut self, from: &Peer, frame: MtuFrame) {
        match frame {
            MtuFrame::Probe(round) => {
                self.outbox
                    .post(Some(from))
                    .later(from.address, Content::Mtu(MtuFrame::Ack(round)));
            }
            MtuFrame::Ack(round) => {
                if let Some(paths) = &mut self.jumbo {
                    paths.on_ack(from.address, round);
                }
            }
        }
    }

    pub(super) fn jumbo_reaches(&self, to: &Destinations) -> bool {
        let (Some(paths), Destinations::Members(all)) = (&self.jumbo, to) else { return false };
        paths.reach(all, self.multicast.round())
    }

    /// Counts sent packets towards probing their paths for jumbo datagrams, if enough were
    /// `waiting` to fill one.
    pub(super) fn count_for_jumbo(&mut self, to: &Destinations, packets: u64, waiting: u64) {
        if let (Some(paths), Destinations::Members(all)) = (&mut self.jumbo, to)
            && waiting >= JUMBO_PACKETS as u64
        {
            paths.on_sent(all, packets, self.multicast.round(), self.outbox.post(None));
        }
    }
}
