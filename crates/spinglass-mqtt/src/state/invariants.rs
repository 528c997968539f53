//! The invariants that hold between any two steps of the state machine.

use super::State;
use super::sessions::Standing;

impl State {
    /// Panics if an invariant is broken. It takes time in proportion to all queues.
    pub(crate) fn check_invariants(&self) {
        let connected = self.sessions.values().filter(|it| it.link.is_some()).count();
        assert_eq!(connected as u64, self.stats.clients);
        assert_eq!(self.timers.len(), self.sessions.len(), "each session has one timer");
        let wills = self.sessions.values().flat_map(|it| &it.will);
        assert_eq!(wills.map(|it| it.message.bytes()).sum::<usize>(), self.will_bytes);
        for (client, session) in &self.sessions {
            let is_current = session.standing == Standing::Current;
            assert!(session.link.is_none() || is_current, "only the owner serves a client");
            assert!(!is_current || !self.is_superseded(*client, session), "a later owner wins");
            let is_member = |filter| self.shares.get(filter).is_some_and(|it| it.contains(client));
            assert!(session.shares.iter().all(|it| is_member(&it.filter)));
            session.queue.check_invariants();
        }
        assert!(self.shares.values().flatten().all(|it| self.sessions.contains_key(it)));
        assert!(self.streams.values().all(|it| it.next <= Some(it.end)));
        self.replicas.check_invariants();
    }
}
