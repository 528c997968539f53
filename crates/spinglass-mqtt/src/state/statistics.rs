//! This agent's figures below `$SYS/broker/`, under the names that mosquitto uses.

use super::queue::{Held, Queued};
use super::{State, TICK_MS};
use crate::protocol::topic;
use crate::protocol::wire::{ClientKey, Envelope};
use crate::{Message, SubscribeOptions};

const INTERVAL_TICKS: u64 = 10_000 / TICK_MS;

impl State {
    fn statistics(&self) -> Vec<Message> {
        let (stats, offline) =
            (self.stats(), self.sessions.len() as u64 - self.reports.stats.clients);
        let counts = [
            ("clients/connected", stats.clients),
            ("clients/active", stats.clients),
            ("clients/disconnected", offline),
            ("clients/inactive", offline),
            ("clients/total", stats.sessions),
            ("subscriptions/count", stats.subscriptions),
            ("retained messages/count", stats.retained),
            ("publish/messages/received", stats.received),
            ("publish/messages/sent", stats.sent),
            ("publish/messages/dropped", stats.dropped),
        ];
        let texts = [
            ("version", format!("spinglass version {}", env!("CARGO_PKG_VERSION"))),
            ("uptime", format!("{} seconds", self.clock.ms / 1000)),
        ];
        let all = texts.into_iter().chain(counts.map(|(name, count)| (name, count.to_string())));
        let message = |(name, text): (_, String)| Message {
            topic: format!("$SYS/broker/{name}").into(),
            payload: text.into(),
            retain: true,
            ..Message::default()
        };
        all.map(message).collect()
    }

    /// Queues the current `$SYS/broker/` statistics for a new subscription, as if they were
    /// retained messages.
    pub(super) fn replay_statistics(
        &mut self,
        client: ClientKey,
        filter: &str,
        options: SubscribeOptions,
    ) {
        if !filter.starts_with("$SYS/") {
            return;
        }
        let (messages, wall_ms) = (self.statistics(), self.clock.wall_ms());
        let memory = self.sessions.memory().clone();
        let Some(session) = self.sessions.get_mut(client) else { return };
        for message in messages.into_iter().filter(|it| topic::covers(filter, &it.topic)) {
            // The next update must correct this value, even if it equals the last update's.
            self.reports.last_statistics.retain(|it| it.topic != message.topic || *it == message);
            let held = Held::new(&Envelope::new(message, wall_ms), None, &memory);
            let mut queued = Queued::new(held, [options].into_iter());
            queued.retain = true;
            session.offer(queued, wall_ms, &mut self.reports);
        }
    }

    /// Publishes the `$SYS/broker/` statistics that have changed to local subscribers, once every
    /// `INTERVAL_TICKS`.
    pub(super) fn update_statistics(&mut self) {
        if self.clock.ticks % INTERVAL_TICKS == 1 {
            let present = self.statistics();
            let last = std::mem::replace(&mut self.reports.last_statistics, present.clone());
            for it in present.into_iter().filter(|it| !last.contains(it)) {
                self.receive_native(it);
            }
        }
    }
}
