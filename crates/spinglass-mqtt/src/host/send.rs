//! The tasks that pass the state's output to the node.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use spinglass::env::sleep;
use spinglass::gateway::Unconfirmed;
use spinglass::internal::as_heartbeat;
use spinglass::items::{ItemError, TTL_MAX};
use spinglass::{Draft, PublishError};
use tokio::task::{consume_budget, yield_now};

use super::{CLIENTS, File, Host, MESSAGES, RETAINED, TICK, feed_topic};
use crate::alarms::Problem;
use crate::native::Outgoing;
use crate::protocol::topic;
use crate::protocol::wire::run_token;
use crate::state::State;

/// The size of a replicated record above which the publishing task yields after writing it, because
/// signing a large record is slow.
const LARGE_ITEM_BYTES: usize = 16 << 10;

impl Host {
    /// Sends each region's batches in order. A region that is slow delays no other.
    pub(super) async fn send_batches(self: Arc<Self>) {
        let (mut topics, mut sending) = (BTreeMap::new(), FuturesUnordered::new());
        loop {
            while let Some((region, batch)) = self.with(State::take_batch) {
                let open = || self.gateway.internal_topic(&feed_topic(region));
                let topic = topics.entry(region).or_insert_with(open).clone();
                sending.push(async move { (region, topic.publish(batch).await) });
            }
            tokio::select! {
                biased;
                Some((region, result)) = sending.next() => {
                    match result {
                        Ok(()) | Err(PublishError::Closed) => (),
                        Err(error) => self.report(Problem::Replication, error),
                    }
                    self.with(|state| state.outbox.on_sent(region));
                }
                () = self.has_batches.notified() => (),
            }
        }
    }

    pub(super) async fn send_heartbeats(self: Arc<Self>) {
        // These overtake a backlog, and do not wait for the repair of batches.
        let topic = self.gateway.internal_topic(MESSAGES).for_all();
        let mut revision = 0;
        loop {
            self.update_living();
            self.has_heartbeat.notified().await;
            let heartbeat = self.lock().fleet.heartbeat.take();
            if let Some(heartbeat) = heartbeat {
                let mut draft = Draft::from(heartbeat.to_message());
                // One without news lets gossip slow down, and may wait for the next if it is lost.
                if heartbeat.revision == revision && !heartbeat.status.is_stopping {
                    draft = as_heartbeat(draft);
                }
                revision = heartbeat.revision;
                // The next heartbeat replaces one that is refused.
                let _ = topic.try_publish(draft);
            }
        }
    }

    /// Tells the node which wills of other agents' making are false.
    pub(super) fn update_living(&self) {
        let runs: Vec<_> = self.lock().living_runs().collect();
        self.gateway.set_living(runs.into_iter().map(run_token).collect());
    }

    pub(super) async fn send_presences(self: Arc<Self>) {
        loop {
            self.has_presences.notified().await;
            while let Some((client, (presence, ttl_ms))) =
                self.with(|it| it.fleet.presences.pop_first())
            {
                let (key, ttl) = (format!("{client:016x}"), Duration::from_millis(ttl_ms));
                self.write_item(CLIENTS, &key, Some(presence.to_bytes()), ttl).await;
            }
        }
    }

    /// Saves the sessions that have arrived and starts their shared subscriptions. Only then do
    /// their previous agents drop them.
    pub(super) async fn settle_arrivals(self: Arc<Self>) {
        loop {
            self.has_arrivals.notified().await;
            let arrivals = self.lock().arrivals();
            self.start_shares(arrivals.iter().map(|it| it.client)).await;
            if !arrivals.is_empty() && self.lock().agent_count() > 1 {
                self.save(File::Sessions).await;
            }
            for arrival in arrivals {
                self.with(|state| state.settle_arrival(arrival));
            }
        }
    }

    pub(super) async fn send_retained(self: Arc<Self>) {
        loop {
            sleep(TICK).await;
            for (topic, envelope) in self.with(State::take_retained_writes) {
                let (key, value) = (topic::to_wire(&topic), envelope.map(|it| it.to_bytes()));
                self.write_item(RETAINED, &key, value, TTL_MAX).await;
            }
        }
    }

    async fn write_item(&self, topic: &str, key: &str, value: Option<Vec<u8>>, ttl: Duration) {
        let is_large = value.as_ref().is_some_and(|it| it.len() > LARGE_ITEM_BYTES);
        let written = match value {
            Some(value) => self.gateway.items().put(topic, key, value, ttl).await,
            None => self.gateway.items().delete(topic, key).await.map(drop),
        };
        match written {
            Ok(()) | Err(ItemError::Closed) => (),
            Err(ItemError::Quota | ItemError::Full) => {
                self.report(Problem::Replication, "their index is full");
            }
            Err(error) => self.report(Problem::Replication, error),
        }
        if is_large {
            yield_now().await;
        }
    }

    pub(super) async fn forward_wills(self: Arc<Self>) {
        loop {
            self.has_forwards.notified().await;
            while let Some(will) = self.with(State::take_forward) {
                self.gateway
                    .forward(&Outgoing(will, self.agent), &mut Unconfirmed::default())
                    .await;
                consume_budget().await;
            }
        }
    }
}
