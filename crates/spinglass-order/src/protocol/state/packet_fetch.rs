//! The packets that a member has asked its host to fetch, since the multicast has not brought them.

use crate::ids::{Index, MemberIncarnation, Packets};

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct PacketFetch {
    wanted: Option<(MemberIncarnation, Packets)>,
    overdue_through: Option<Index>,
}

impl PacketFetch {
    /// Notes a request. Returns `false` if the one under way covers it.
    pub(crate) fn begin(&mut self, sender: MemberIncarnation, packets: Packets) -> bool {
        let is_covered = self.wanted.is_some_and(|(asked, wanted)| {
            asked == sender && wanted.from <= packets.from && packets.until <= wanted.until
        });
        if !is_covered {
            self.wanted = Some((sender, packets));
        }
        !is_covered
    }

    /// Ends a request. Returns `false` if another one has replaced it.
    pub(crate) fn end(&mut self, sender: MemberIncarnation, packets: Packets) -> bool {
        self.wanted.take_if(|wanted| *wanted == (sender, packets)).is_some()
    }

    /// Has the packets of all entries up to the one after `index` fetched without further waiting.
    pub(crate) const fn mark_overdue(&mut self, index: Index) {
        self.overdue_through = Some(index);
    }

    /// Whether the packets of the entry after `index` are overdue.
    pub(crate) fn is_overdue_after(&self, index: Index) -> bool {
        self.overdue_through >= Some(index)
    }
}

#[cfg(test)]
mod tests {
    use super::super::member;
    use super::*;

    #[test]
    fn packets_are_asked_for_again_only_after_the_latest_request_has_ended() {
        let mut fetch = PacketFetch::default();
        let (few, many) = (Packets { from: 3, until: 5 }, Packets { from: 3, until: 9 });
        assert!(fetch.begin(member(1), few) && fetch.begin(member(1), many));
        assert!(!fetch.end(member(1), few) && !fetch.begin(member(1), few));
        assert!(fetch.end(member(1), many) && fetch.begin(member(1), few));
    }
}
