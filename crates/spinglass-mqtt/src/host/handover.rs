//! Hands the persistent sessions of a stopping agent over to the others, where their clients can
//! reach them while it is down. They also stay on its disk. The ids of its clients' last messages
//! go to all others, which keep the publishers' order by them.
//!
//! Each successor takes the next batch when it has saved the last one. So a near one takes most
//! sessions, and one behind a slow link holds up no other.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use spinglass::env::{Instant, sleep, timeout};
use spinglass::gateway::IncomingCall;

use super::{File, Host, TICK};
use crate::native::agent_id;
use crate::protocol::calls::{Call, LastMessage, Position};
use crate::protocol::codec::Codec as _;
use crate::protocol::wire::{AgentId, ClientKey, Positions, Stamp};

/// The total time limit for handing MQTT sessions to other agents at shutdown, chosen to fit within
/// a service manager's stop timeout. Each call to a peer also has its own adaptive timeout.
const TIME_MAX: Duration = Duration::from_secs(8);
/// The maximum number of sessions per handover call. They are copied concurrently and saved in one
/// disk write.
const BATCH_MAX: usize = 2048;
/// The maximum number of last messages in one call: about 20 KiB. Further calls take the rest.
const LAST_MESSAGES_MAX: usize = 512;
/// The straggler threshold for session handover. A batch of sessions that is still unconfirmed
/// after this multiple of an idle agent's last call duration is offered to that agent too.
const STRAGGLER_FACTOR: u32 = 4;

impl Host {
    pub(super) async fn hand_over(&self) {
        let sessions = self.lock().sessions_to_hand_over();
        let mut left: Vec<_> = sessions.into_iter().map(|session| (session, None)).collect();
        if timeout(TIME_MAX, self.offer_sessions(&mut left)).await.is_none() {
            tracing::warn!(
                sessions = left.len(),
                "other agents have not confirmed all MQTT sessions in time: the rest continue when \
                 this agent starts again with its --data-dir"
            );
        }
    }

    /// Asks other agents to take over the MQTT sessions in `left`, and removes the accepted ones
    /// from that list. Each entry records when it was offered, if an offer is pending.
    async fn offer_sessions(&self, left: &mut Vec<((ClientKey, Stamp), Option<Instant>)>) {
        let (mut calls, mut busy) = (FuturesUnordered::new(), BTreeSet::new());
        let (mut call_times, revision) = (BTreeMap::new(), self.lock().own_revision());
        while !left.is_empty() {
            let mut agents = self.lock().successors();
            if agents.is_empty() {
                return self.absorb_shared_messages(Duration::ZERO).await;
            }
            let count = left.len().div_ceil(agents.len()).min(BATCH_MAX);
            agents.retain(|agent| !busy.contains(agent));
            agents.sort_by_key(|agent| call_times.get(agent).copied());
            for agent in agents {
                let (now, time) = (Instant::now(), call_times.get(&agent).copied());
                let patience = (time.unwrap_or_default() + TICK) * STRAGGLER_FACTOR;
                let free = left.iter_mut().filter(|it| it.1.is_none_or(|at| at + patience <= now));
                let mut batch = Vec::new();
                for (session, offered_at) in free.take(time.map_or(count, |_| BATCH_MAX)) {
                    *offered_at = Some(now);
                    batch.push(*session);
                }
                if !batch.is_empty() && busy.insert(agent) {
                    calls.push(async move {
                        let call = Call::HandOver(revision, batch);
                        let answer = self.call::<Vec<ClientKey>>(agent, &call).await;
                        let taken: BTreeSet<_> = answer.into_iter().flat_map(|it| it.0).collect();
                        // A successor that refuses at once must not look like the fastest.
                        let penalty = time.unwrap_or_default() + TICK / 4;
                        (agent, now.elapsed() + penalty * u32::from(taken.is_empty()), taken)
                    });
                }
            }
            match timeout(TICK, calls.next()).await {
                Some(Some((agent, time, taken))) => {
                    busy.remove(&agent);
                    call_times.insert(agent, time);
                    left.retain(|((client, _), _)| !taken.contains(client));
                }
                Some(None) => sleep(TICK).await,
                None => (),
            }
            let unclaimed = BTreeSet::from_iter(self.lock().sessions_to_hand_over());
            left.retain(|(session, _)| unclaimed.contains(session));
        }
    }

    /// Sends each other agent the ids of the clients' last messages that it has not got yet.
    pub(super) async fn send_last_messages(&self) {
        let (agents, messages) =
            self.with(|state| (state.staying_agents(), state.own_last_messages()));
        let calls = agents.into_iter().map(|it| self.send_last_messages_to(it, messages.clone()));
        if timeout(TIME_MAX, join_all(calls)).await.is_none() {
            tracing::warn!(
                "other agents have not confirmed the last messages of all MQTT clients in time: \
                 start this agent again at once, or those that are unsent may become a gap"
            );
        }
    }

    /// Sends the newest messages first, since the answer shows which older ones have arrived.
    async fn send_last_messages_to(&self, agent: AgentId, mut left: Vec<LastMessage>) {
        let run = self.lock().run;
        while !left.is_empty() && self.lock().staying_agents().contains(&agent) {
            let start = left.len().saturating_sub(LAST_MESSAGES_MAX);
            let call = Call::Stop(run, left[start..].to_vec());
            let Some((positions, _)) = self.call::<Vec<Position>>(agent, &call).await else {
                sleep(TICK).await;
                continue;
            };
            let positions: Positions = positions.iter().map(|it| (it.run, it.next)).collect();
            left.truncate(start);
            left.retain(|LastMessage { id: (run, sequence), .. }| {
                positions.get(run) <= Some(sequence)
            });
        }
    }

    /// Handles a stopping agent's handover request by fetching and adopting its MQTT sessions.
    pub(super) async fn take_over(
        self: Arc<Self>,
        call: IncomingCall,
        run: Stamp,
        revision: u64,
        mut sessions: Vec<(ClientKey, Stamp)>,
    ) {
        sessions.truncate(if self.lock().own.is_stopping { 0 } else { BATCH_MAX });
        self.remember_member(call.caller());
        let (host, agent) = (&*self, agent_id(call.caller()));
        // The copies may fill a slow link until the caller has gone. The sessions that are left
        // then continue from their replicas, so those go first.
        let deadline = Instant::now() + TIME_MAX / 2;
        while self.with(|it| it.awaits_revision((agent, run), revision))
            && Instant::now() < deadline
        {
            sleep(TICK / 10).await;
        }
        let copy = |(client, connection): (ClientKey, Stamp)| {
            // The smallest step, so that a connection of the client anywhere is later.
            let epoch = connection.saturating_add(1);
            host.with_copy(agent, client, epoch, move |state, answer| {
                state.import(client, epoch, answer).then_some(client)
            })
        };
        let taken = join_all(sessions.into_iter().map(copy)).await;
        let mut taken: Vec<_> = taken.into_iter().flatten().collect();
        self.start_shares(taken.iter().copied()).await;
        // The caller offers the others again, and so stays while their chunks are fetched.
        taken.retain(|client| self.lock().has_whole_session(*client));
        self.save(File::Sessions).await;
        call.respond(taken.to_bytes(), true);
    }
}
