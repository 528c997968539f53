//! Makes the calls for missed messages, and for changes to sessions.

use std::sync::Arc;

use futures_util::StreamExt as _;
use futures_util::future::Either;
use futures_util::stream::FuturesUnordered;
use spinglass::env::sleep;

use super::receive::Turn;
use super::{Host, TICK};
use crate::protocol::calls::{Call, Fetch, Page};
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

    /// Returns this agent's answer to a fetch; `None` if its history cannot be read just now.
    pub(super) async fn page(&self, fetch: &Fetch) -> Option<Page> {
        self.with(State::seal_batch);
        let mut read = self.lock().read_for(fetch);
        if let Some(read) = &mut read {
            self.batches.read(read.from, |record| read.take(record)).await.ok()?;
        }
        Some(self.with(|state| {
            if let Some(read) = read {
                state.finish_read(read);
            }
            state.page(fetch)
        }))
    }

    /// Asks a holder for a page, which may be this agent. Also returns the check of its rights.
    async fn ask(&self, agent: AgentId, fetch: &Fetch) -> (Option<Page>, impl Fn(&str) -> bool) {
        let (page, name) = match agent == self.agent {
            true => (self.page(fetch).await, None),
            false => self.call(agent, &Call::Fetch(fetch.clone())).await.unzip(),
        };
        (page, self.publish_check(agent, name.flatten()))
    }

    async fn backfill(&self, agent: AgentId, fetch: Fetch) {
        let (page, may_publish) = self.ask(agent, &fetch).await;
        self.with(|state| state.receive_backfill(agent, &fetch, page, &may_publish));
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
        let (page, may_publish) = self.ask(agent, &fetch).await;
        self.let_subscribers_drain().await;
        self.with(|state| state.receive_page(agent, &fetch, page, &may_publish));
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
