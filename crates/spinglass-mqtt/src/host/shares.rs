//! Starts the workers of shared subscriptions, and saves their backlogs when an agent stops.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use spinglass::env::{Instant, sleep};
use spinglass::rpc::{RpcError, Worker};

use super::{Host, TICK};
use crate::Refusal;
use crate::alarms::Problem;
use crate::protocol::topic;
use crate::protocol::wire::ClientKey;
use crate::state::{State, pattern_for};

/// The maximum number of unfinished messages that one member of a shared subscription holds.
const CAPACITY: usize = 128;
/// How long a shared-subscription message must wait before the broker concludes that no subscriber
/// is free to take it.
const UNWANTED_AFTER: Duration = Duration::from_millis(300);

impl Host {
    pub(crate) async fn start_worker(&self, filter: &str) -> Result<Worker, Refusal> {
        let pattern = pattern_for(topic::split_share(filter).1).ok_or(Refusal::TopicFilter)?;
        let worker = self.gateway.subscribe_queue(pattern.as_str(), filter);
        worker.capacity(CAPACITY).await.map_err(|error| match error {
            RpcError::Denied(_) => Refusal::NotAuthorized,
            RpcError::Closed => Refusal::ShuttingDown,
            _ => Refusal::Quota("the queue groups that fit into an agent's row"),
        })
    }

    /// Starts the missing shared-subscription workers of sessions restored from disk or copied from
    /// another agent.
    pub(super) async fn start_shares(&self, clients: impl Iterator<Item = ClientKey>) {
        let mut starts = Vec::new();
        for client in clients {
            let state = self.lock();
            let filters =
                state.unstarted_shares(client).into_iter().filter(|_| !state.own.is_stopping);
            starts.extend(filters.map(|filter| async move {
                match self.start_worker(&filter).await {
                    Ok(worker) => self.lock().start_share(client, &filter, worker),
                    Err(refusal) => self.report(Problem::Limit, format!("{filter:?}: {refusal}")),
                }
            }));
        }
        join_all(starts).await;
    }

    /// Moves waiting shared-subscription messages into offline subscribers' sessions whenever
    /// another agent is shutting down. They would otherwise be out of reach until it is back.
    pub(super) async fn save_shared_backlogs(self: Arc<Self>) {
        loop {
            sleep(2 * TICK).await;
            if self.lock().reaches_stopping_agent() {
                // Its groups will be back with it.
                spinglass::internal::await_workers(&self.gateway);
                self.absorb_shared_messages(UNWANTED_AFTER).await;
            }
        }
    }

    pub(super) async fn absorb_shared_messages(&self, wait_min: Duration) {
        let (members, mut last_arrival) = (self.lock().absent_members(wait_min), Instant::now());
        let is_needed = |state: &State| state.own.is_stopping || state.reaches_stopping_agent();
        while is_needed(&self.lock())
            && !members.is_empty()
            && last_arrival.elapsed() < UNWANTED_AFTER
        {
            for client in &members {
                if self.with(|state| state.absorb_shared_messages(*client)) {
                    last_arrival = Instant::now();
                }
            }
            sleep(TICK / 20).await;
        }
    }
}
