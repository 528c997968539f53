//! Decides which of a persistent session's copies stays.
//!
//! A session moves by being copied. Each agent announces its copy as an item, a *claim*, once that
//! copy is on its disk. The old agent keeps its own, and goes on queueing for it, until a reachable
//! agent claims a later connection. So no crash or partition during a move leaves no copy at all.

use super::State;
use super::clock::STEP;
use super::fleet::at_any_agent;
use crate::broker::Refusal;
use crate::broker::records::Claim;
use crate::broker::wire::{AgentId, ClientKey, Stamp};

impl State {
    /// Stores or removes an agent's claim to a client's session, then decides again which copy
    /// stays. The claim may be this agent's own.
    pub(crate) fn receive_claim(&mut self, agent: AgentId, client: ClientKey, item: Option<Claim>) {
        match item {
            Some(claim) => self.claims.insert((client, agent), claim),
            None => self.claims.remove(&(client, agent)),
        };
        // Claims outlive a restart. Withdraw one whose session did not, so that other agents do not
        // count on a copy that is gone.
        let is_outdated = item.is_some_and(|it| it.run != self.run && it.lineage.is_some());
        if agent == self.agent && is_outdated && !self.sessions.contains_key(&client) {
            self.claim_writes.entry(client).or_insert(None);
        }
        self.settle_claims(client);
    }

    /// Removes a session claim from the pending writes once the host has published or deleted it,
    /// unless a newer claim has replaced it.
    pub(crate) fn on_claim_written(&mut self, client: ClientKey, claim: Option<Claim>) {
        if self.claim_writes.get(&client) == Some(&claim) {
            self.claim_writes.remove(&client);
        }
    }

    pub(super) fn claims_of(&self, client: ClientKey) -> impl Iterator<Item = (AgentId, Claim)> {
        self.claims.range(at_any_agent(client)).map(|((_, agent), claim)| (*agent, *claim))
    }

    /// Returns the claims of other agents that hold a copy of this client's session, whether they
    /// are reachable or not.
    pub(super) fn other_copies(&self, client: ClientKey) -> impl Iterator<Item = (AgentId, Claim)> {
        self.claims_of(client).filter(|(agent, it)| *agent != self.agent && it.lineage.is_some())
    }

    /// Returns a cutoff timestamp: copies of the client's session whose last connection is earlier
    /// have expired or were discarded.
    pub(super) fn ended_before(&self, client: ClientKey) -> Stamp {
        // A session ends by a claim without a lineage, by a clean start at another agent, or by a
        // transient session here. This agent's claim counts even before it is written.
        let own = self.claim_writes.get(&client).copied().flatten();
        let claims = self.claims_of(client).map(|it| it.1).chain(own);
        let ends = claims.filter(|it| it.lineage.is_none()).map(|it| it.connection);
        let presences = self.remotes.range(at_any_agent(client)).map(|(_, it)| &it.presence);
        let clean_starts = presences.filter(|it| !it.resumes).map(|it| it.connection);
        let transient = self.sessions.get(&client).filter(|it| it.expiry == 0);
        ends.chain(clean_starts).chain(transient.map(|it| it.connection)).max().unwrap_or(0)
    }

    /// Queues an update of the claim by which this agent announces its copy of the client's
    /// session, after the session has changed or ended.
    pub(super) fn update_claim(&mut self, client: ClientKey, has_ended: bool) {
        let has_copies = self.other_copies(client).next().is_some();
        let Some(session) = self.sessions.get_mut(&client) else { return };
        let lineage = (session.expiry > 0 && !has_ended).then_some(session.lineage);
        // An ended session leaves a claim without a lineage, as a tombstone. Otherwise a copy at an
        // agent that is down or partitioned would bring the session back.
        let is_needed = lineage.is_some() || has_copies || session.may_have_copies;
        let claim = Claim { run: self.run, connection: session.connection, lineage };
        // A copy that has only moved leaves no tombstone, since the session continues elsewhere.
        let claim = (is_needed && !session.has_moved).then_some(claim);
        // A connected client's claim is put again in any case, which renews its TTL.
        let is_renewal = session.link.is_some() && claim.is_some();
        if std::mem::replace(&mut session.claim, claim.map(Box::new)).as_deref() != claim.as_ref()
            || is_renewal
        {
            self.claim_writes.insert(client, claim);
        }
    }

    /// Drops the local copy of a client's session if another agent's copy supersedes it, and
    /// schedules merges of diverged earlier copies.
    pub(super) fn settle_claims(&mut self, client: ClientKey) {
        self.contested.remove(&client);
        let Some(session) = self.sessions.get(&client) else { return };
        let (own, lineage, expiry) =
            ((session.connection, self.agent), session.lineage, session.expiry);
        let is_from_disk = session.is_from_disk;
        if session.connection < self.ended_before(client) {
            self.stats.dropped += session.queue.len() as u64;
            return self.drop_copy(client);
        }
        for (agent, claim) in self.other_copies(client).collect::<Vec<_>>() {
            // The agent id breaks ties, so that both agents agree on which copy is later.
            let is_later = (claim.connection, agent) > own;
            // Reachability and wills change without a new claim, so this is checked periodically.
            self.contested.insert(client);
            if is_later {
                self.yield_session(client);
            }
            // An unreachable agent may never return, so its claim is no reason to drop this copy.
            let Some(other) = claim.lineage.filter(|_| self.is_reachable(claim.run, agent)) else {
                self.mark_as_only_copy(client);
                continue;
            };
            // A stopping agent keeps its copies: their new agent may have no disk.
            let is_needed = self.is_stopping
                || self.sessions.get(&client).is_some_and(|session| session.will.is_some());
            // Only a connection takes a whole step. A session that was handed over and has not
            // been used returns, so that it depends on no other agent's disk and limits.
            let may_return = is_from_disk && claim.connection < own.0.saturating_add(STEP / 2);
            // If the copies have diverged, the agent with the later one fetches and merges the
            // earlier one. That is dropped only when a claim shows that the later one covers it.
            if is_later && may_return && !is_needed {
                self.merges.insert(client, (agent, claim.connection));
            } else if is_later && other.covers(lineage) && !is_needed {
                return self.drop_copy(client);
            } else if !is_later && !lineage.covers(other) && expiry > 0 {
                self.merges.insert(client, (agent, claim.connection));
            }
        }
    }

    /// Advances the version vector of a handed-over MQTT session once its previous agent has
    /// stopped queueing messages for it. From then on, the local copy may hold messages that the
    /// old copy cannot recover.
    pub(super) fn mark_as_only_copy(&mut self, client: ClientKey) {
        if let Some(session) = self.sessions.get_mut(&client).filter(|it| !it.is_copied)
            && !session.lineage.has_connection((self.agent, session.connection))
        {
            session.lineage.add_connection((self.agent, session.connection));
            session.is_changed = true;
            self.update_claim(client, false);
        }
    }

    /// Discards the local copy of a client's session, without publishing its will or ending the
    /// session at other agents.
    pub(super) fn drop_copy(&mut self, client: ClientKey) {
        self.take_will(client);
        self.sessions.entry(client).and_modify(|session| session.has_moved = true);
        self.end_session(client, Refusal::TakenOver);
    }
}
