//! A node's measurements of its paths, for the timeouts of the layers above it.

use core::time::Duration;

use super::Node;
use crate::id::MemberId;
use crate::time::Now;
use crate::transport::Rtt;

impl Node {
    /// Probes the path to a member, if its address is known and it was not measured in the last
    /// second. [`rtt`](Self::rtt) has the result once the member has answered.
    pub fn measure_path(&mut self, now: Now, member: MemberId) {
        self.input(now, |node| {
            if let Some(to) = node.members.address_of(member).filter(|_| member != node.id()) {
                node.path_table.measure(to, now.monotonic, &mut node.outbox.post(None));
            }
        });
    }

    /// The round-trip time to a member, if it has been measured lately.
    #[must_use]
    pub fn rtt(&self, member: MemberId) -> Option<Rtt> {
        self.path_table.rtt(self.members.address_of(member)?)
    }

    /// The round-trip time of the slowest path in use; zero if none has been measured.
    #[must_use]
    pub fn longest_rtt(&self) -> Duration {
        self.path_table.longest()
    }
}
