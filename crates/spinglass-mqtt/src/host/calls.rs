//! Makes calls to other brokers, and answers theirs.

use std::sync::{Arc, PoisonError};
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::Either;
use futures_util::stream::FuturesUnordered;
use spinglass::MemberId;
use spinglass::gateway::IncomingCall;

use super::{Host, MESSAGES};
use crate::native::agent_id;
use crate::protocol::calls::{Call, Fetch};
use crate::protocol::codec::Codec;
use crate::protocol::wire::{AgentId, ClientKey};
use crate::state::{SegmentId, State};

/// How long a call to another broker may make no progress, in addition to a few timeouts of its
/// network path.
const PATIENCE: Duration = Duration::from_secs(1);
/// The longer inactivity timeout for a call to another broker whose response waits for a data
/// transfer, or competes with published messages for bandwidth.
const LONG_PATIENCE: Duration = Duration::from_secs(5);
/// The maximum number of concurrent session handovers that this agent accepts from stopping agents.
const HANDOVERS_MAX: usize = 16;
/// The most calls that wait for the disk. Further ones are refused, and their callers retry.
const READS_MAX: usize = 32;

/// Another broker's response, and the name in that agent's certificate if the fleet has access
/// rules.
pub(super) type Signed<T> = (T, Option<String>);

impl Host {
    pub(super) fn remember_member(&self, member: MemberId) {
        let mut members = self.members.lock().unwrap_or_else(PoisonError::into_inner);
        if !members.contains_key(&agent_id(member)) {
            let callable = self.lock().callable_agents();
            members.retain(|agent, _| callable.contains(agent));
            members.insert(agent_id(member), member);
        }
    }

    /// Sends `call` to the broker of `agent`. Returns `None` if there is no valid response.
    pub(super) async fn call<T: Codec>(&self, agent: AgentId, call: &Call) -> Option<Signed<T>> {
        let member = *self.members.lock().unwrap_or_else(PoisonError::into_inner).get(&agent)?;
        let is_urgent = matches!(call, Call::Copy(..) | Call::Connect(..) | Call::Stop(..));
        let patience = if is_urgent { PATIENCE } else { LONG_PATIENCE };
        // Replicas must not wait behind a backlog of messages.
        let is_urgent = is_urgent || matches!(call, Call::Changes(_));
        let answer = self.gateway.call(member, MESSAGES, call.to_bytes(), is_urgent, patience);
        let answer = T::parse(&answer.await?).ok()?;
        Some((answer, self.gateway.certified_name(member).await))
    }

    /// Returns the check of the topics on which `agent`, whose certificate has this name, may
    /// publish. This agent's own messages were checked when it accepted them.
    pub(super) fn publish_check(
        &self,
        agent: AgentId,
        name: Option<String>,
    ) -> impl Fn(&str) -> bool {
        move |topic| agent == self.agent || self.gateway.publish_check(name.as_deref())(topic)
    }

    async fn answer_fetch(&self, call: IncomingCall, fetch: Fetch) {
        if let Some(page) = self.page(&fetch).await {
            call.respond(page.to_bytes(), false);
        }
    }

    async fn answer_chunk(&self, call: IncomingCall, client: ClientKey, segment: SegmentId) {
        if let Some(records) = self.read_chunk(client, segment).await {
            call.respond(records.to_bytes(), false);
        }
    }

    pub(super) async fn answer_calls(self: Arc<Self>) {
        let (mut calls, mut handovers) = (self.gateway.listen(MESSAGES), FuturesUnordered::new());
        let mut reads = FuturesUnordered::new();
        loop {
            let call: IncomingCall = tokio::select! {
                biased;
                Some(()) = handovers.next() => continue,
                Some(()) = reads.next() => continue,
                Some(call) = calls.next() => call,
                else => return,
            };
            // Answers have the messages that only subscribers of the brokers' topic may read.
            if !self.gateway.may_member_subscribe(call.caller(), MESSAGES).await {
                continue;
            }
            match Call::parse(call.request()) {
                Ok(Call::List) => call.respond(self.with(State::positions).to_bytes(), false),
                Ok(Call::Fetch(fetch)) if reads.len() < READS_MAX => {
                    reads.push(Either::Left(self.answer_fetch(call, fetch)));
                }
                Ok(Call::Chunk(client, segment)) if reads.len() < READS_MAX => {
                    reads.push(Either::Right(self.answer_chunk(call, client, segment)));
                }
                Ok(Call::Copy(client, wanted)) => {
                    call.respond(self.with(|it| it.copy_session(client, wanted)).to_bytes(), true);
                }
                Ok(Call::Connect(client, wanted, is_clean)) => {
                    let copy = self.with(|it| it.on_remote_connect(client, wanted, is_clean));
                    call.respond(copy.to_bytes(), true);
                }
                Ok(Call::Changes(changes)) => {
                    if let Some(page) = self.with(|state| state.changes(changes)) {
                        call.respond(page.to_bytes(), true);
                    }
                }
                Ok(Call::Stop(run, messages)) => {
                    let run = (agent_id(call.caller()), run);
                    self.with(|state| state.receive_last_messages(run, &messages));
                    call.respond(self.with(State::positions).to_bytes(), true);
                }
                Ok(Call::HandOver((run, revision), sessions))
                    if handovers.len() < HANDOVERS_MAX =>
                {
                    handovers.push(Arc::clone(&self).take_over(call, run, revision, sessions));
                }
                Ok(Call::HandOver(..) | Call::Fetch(_) | Call::Chunk(..)) | Err(_) => (),
            }
        }
    }
}
