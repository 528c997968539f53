//! Makes the calls for missed messages, and for changes to sessions.

use std::sync::Arc;

use futures_util::StreamExt as _;
use futures_util::future::Either;
use futures_util::stream::FuturesUnordered;
use spinglass::env::sleep;

use super::receive::Turn;
use super::{Host, TICK};
use crate::protocol::calls::{Call, Fetch};
use crate::protocol::wire::AgentId;
use crate::state::State;

/// The maximum number of ticks for which a page of missed messages waits for subscribers' queues to
/// drain.
const DRAIN_TICKS_MAX: usize = 50;

impl Host {
    pub(super) async fn catch_up(self: Arc<Self>) {
        let (mut running, mut turn) = (FuturesUnordered::new(), Turn::default());
        loop {
            self.deliver(&mut turn).await;
            for (agent, call) in self.with(State::take_catch_up_calls) {
                running.push(Either::Left(self.fetch(agent, call)));
            }
            for (agent, fetch) in self.with(State::take_backfills) {
                running.push(Either::Right(self.backfill(agent, fetch)));
            }
            tokio::select! {
                biased;
                Some(()) = running.next() => (),
                () = sleep(TICK) => (),
            }
        }
    }

    async fn backfill(&self, agent: AgentId, fetch: Fetch) {
        let (page, name) = self.call(agent, &Call::Fetch(fetch)).await.unzip();
        let name = name.flatten();
        let may_publish = self.gateway.publish_check(name.as_deref());
        self.with(|state| state.receive_backfill(fetch, page, &may_publish));
    }

    async fn fetch(&self, agent: AgentId, call: Call) {
        if let Call::Changes(changes) = call {
            let page = self.call(agent, &call).await.map(|(page, _)| page);
            return self.with(|state| state.receive_changes((agent, changes.run), page));
        }
        let Call::Fetch(fetch) = call else {
            return match self.call::<Vec<_>>(agent, &call).await {
                Some((positions, _)) => self.with(|state| state.receive_positions(&positions)),
                None => self.lock().on_list_failed(agent),
            };
        };
        let (page, name) = self.call(agent, &call).await.unzip();
        self.let_subscribers_drain().await;
        let name = name.flatten();
        let may_publish = self.gateway.publish_check(name.as_deref());
        self.with(|state| state.receive_page(agent, fetch, page, &may_publish));
    }

    /// Waits while subscribers' backlogs shrink. Missed messages are fetched faster than they were
    /// published, and would overflow the queue of a client that normally keeps up.
    async fn let_subscribers_drain(&self) {
        let mut before = usize::MAX;
        for _ in 0..DRAIN_TICKS_MAX {
            let backlog = self.lock().backlog_bytes();
            if backlog == 0 || backlog >= std::mem::replace(&mut before, backlog) {
                return;
            }
            sleep(TICK).await;
        }
    }
}
