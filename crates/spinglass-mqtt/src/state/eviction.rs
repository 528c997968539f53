//! Ends sessions at the broker's limits. Those of the user that takes most go first.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::State;
use super::sessions::Session;
use crate::Refusal;
use crate::alarms::Problem;
use crate::protocol::wire::ClientKey;

/// The maximum number of disconnected sessions. When it is exceeded, sessions are evicted down to
/// 99 % of it.
const OFFLINE_MAX: usize = 50_000;
/// The memory limit for all session queues together. When it is exceeded, sessions are evicted
/// until an eighth is free.
const QUEUED_BYTES_MAX: usize = 256 << 20;

impl State {
    pub(super) fn bound_sessions(&mut self) {
        let offline = self.sessions.len() - self.reports.stats.clients as usize;
        if offline > OFFLINE_MAX {
            // Those that lose least go first, and of these the oldest.
            let victims = self.victims(|it| {
                let rank = (it.queue.len() > 0, it.subscriptions() > 0, it.closed_ms);
                it.link.is_none().then_some((rank, 1))
            });
            for client in victims.into_iter().take(offline - OFFLINE_MAX / 100 * 99) {
                self.evict(client, "sessions without a connection (50,000)");
            }
        }
    }

    /// Evicts sessions if all queues exceed `QUEUED_BYTES_MAX`. A queue is ranked by its messages'
    /// memory across all queues, so a broadcast's many short queues go before a longer, unrelated
    /// one.
    pub(super) fn bound_queues(&mut self) {
        if self.sessions.memory().total() <= QUEUED_BYTES_MAX {
            return;
        }
        let victims = self.victims(|session| {
            let (whole, part) = session.queue.footprint();
            (whole > 0).then_some((Reverse(whole), part))
        });
        for client in victims {
            if self.sessions.memory().total() <= QUEUED_BYTES_MAX / 8 * 7 {
                break;
            }
            self.evict(client, "all queued messages (256 MiB)");
        }
    }

    /// Returns sessions in eviction order, with max-min fairness among users. `judge` gives a
    /// session's rank among its user's sessions (lowest is evicted first) and its resource usage.
    fn victims<R: Ord>(
        &mut self,
        judge: impl Fn(&mut Session) -> Option<(R, usize)>,
    ) -> Vec<ClientKey> {
        let judged = self.sessions.iter_mut();
        let mut judged: Vec<_> =
            judged.filter_map(|(client, it)| Some((judge(it)?, client, &it.info.user))).collect();
        judged.sort_unstable();
        let (mut totals, mut victims) = (BTreeMap::<_, usize>::new(), Vec::new());
        for ((_, amount), client, user) in judged.into_iter().rev() {
            let total = totals.entry(user).or_default();
            *total += amount;
            victims.push((Reverse(*total), client));
        }
        victims.sort_unstable();
        victims.into_iter().map(|(_, client)| client).collect()
    }

    fn evict(&mut self, client: ClientKey, limit: &'static str) {
        self.reports.stats.dropped +=
            self.sessions.get(client).map_or(0, |it| it.queue.len() as u64);
        self.reports.problems.insert(Problem::Evicted, limit.into());
        self.end_session(client, Refusal::Quota(limit));
    }
}
