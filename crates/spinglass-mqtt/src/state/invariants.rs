//! The invariants that hold between any two steps of the state machine.

use super::State;
use super::sessions::Standing;

impl State {
    /// Panics if an invariant is broken. It takes time in proportion to all queues.
    pub(crate) fn check_invariants(&self) {
        let connected = self.sessions.values().filter(|it| it.link.is_some()).count();
        assert_eq!(connected as u64, self.reports.stats.clients);
        self.sessions.check_invariants();
        let wills = self.sessions.values().flat_map(|it| &it.will);
        assert_eq!(wills.map(|it| it.message.bytes()).sum::<usize>(), self.wills.session_bytes());
        for (client, session) in self.sessions.iter() {
            let is_current = session.standing == Standing::Current;
            assert!(session.link.is_none() || is_current, "only the owner serves a client");
            assert!(!is_current || !self.is_superseded(client, session), "a later owner wins");
            let is_member =
                |filter| self.routing.members(filter).is_some_and(|it| it.contains(&client));
            assert!(session.shares.iter().all(|it| is_member(&it.filter)));
            session.queue.check_invariants();
        }
        let mut members = self.routing.shares().filter_map(|it| self.routing.members(it)).flatten();
        assert!(members.all(|it| self.sessions.contains(*it)));
        assert!(self.inbound.streams.values().all(|it| it.next <= Some(it.end)));
        self.replicas.check_invariants();
    }
}
