//! Where calls go.

use std::sync::Arc;

use spinglass_core::MemberId;

use super::Supervisor;
use super::facts::{Phase, member_ids};
use super::timing::{FRESH, SILENCE};
use crate::ordered::OrderedError;
use crate::store::Route;
use crate::store::backend::Backend;
use crate::store::beacon::Stage;
use crate::store::client::{Client, Remote};
use crate::store::report::{Availability, StoreReport};
use spinglass_node::env;

#[derive(Debug, Default)]
pub(super) struct Router {
    client: Option<Arc<Client>>,
    remote: Option<Remote>,
}

impl Router {
    pub(super) fn disconnect(&mut self) {
        self.remote = None;
    }

    pub(super) fn forget(&mut self, server: MemberId) {
        self.remote.take_if(|remote| remote.server == server);
    }
}

impl Supervisor {
    pub(super) fn client(&mut self) -> Arc<Client> {
        let make = || Client::new(&self.node, self.facts.own, Arc::clone(&self.link.wake));
        Arc::clone(self.router.client.get_or_insert_with(make))
    }

    /// Chooses the remote replica to which calls go, keeping the present one if it is usable.
    fn connect(&mut self) {
        let facts = &self.facts;
        let is_remote = !facts.wants_replica() && facts.is_used && facts.known.is_some();
        if facts.is_serving() || facts.has_foreign_copy() || !is_remote {
            return self.router.disconnect();
        }
        let (client, facts) = (self.client(), &mut self.facts);
        // Only a server's own region sees its failure, but all get the leader's report.
        let lost = member_ids(facts.leader(SILENCE).map_or(&[], |it| &it.lost_keepers));
        let failing = facts.failing_keepers();
        for server in &lost {
            client.on_server_down(*server);
        }
        if let Some(remote) = &self.router.remote {
            let has_failed = lost.contains(&remote.server)
                || failing.contains(&remote.server) && self.link.leases.are_late();
            let beacon = facts.peers.get(remote.server);
            if remote.is_suspect() || has_failed {
                facts.forget(remote.server);
            } else if beacon.is_none_or(|it| it.stage == Stage::Serving && it.run == remote.run) {
                return;
            }
        }
        let members = facts.beacons(FRESH).filter(|(_, it)| it.store == facts.known);
        let serving = members.filter(|(_, it)| it.stage == Stage::Serving);
        let mut servers: Vec<(MemberId, u64)> = serving.map(|(id, it)| (id, it.run)).collect();
        let has_healthy = servers.iter().any(|(id, _)| !failing.contains(id));
        let avoided = if has_healthy { failing } else { lost };
        servers.retain(|(id, _)| !avoided.contains(id));
        let chosen =
            (env::random() as usize).checked_rem(servers.len()).map(|index| servers[index]);
        self.router.remote = chosen.map(|(server, run)| {
            let expires_writes = facts.peers.get(server).is_some_and(|it| it.expires_writes);
            client.connect(server, run).expiring_writes(expires_writes)
        });
    }

    /// Returns a direct route to the leader if lease renewals are late. `None` in a legacy store,
    /// where only a session's own agent can renew it.
    fn lease_server(&mut self) -> Option<Backend> {
        let member = self.facts.member.as_ref().filter(|_| self.link.leases.are_late())?;
        let (store, leader) = (member.identity.as_ref()?.id, member.status.sequencer);
        let run = self.facts.peers.get(leader).filter(|beacon| beacon.store == Some(store))?.run;
        (leader != self.facts.own && run != 0)
            .then(|| Backend::Remote(self.client().connect(leader, run)))
    }

    pub(super) fn publish_route(&mut self) {
        self.connect();
        let (lease_server, facts) = (self.lease_server(), &self.facts);
        let replica = self.running.as_ref().map(|running| running.replica.clone());
        let (remote, file) = (self.router.remote.clone(), self.link.files.log.clone());
        let route = Route {
            is_serving: remote.is_some() || facts.takes_calls(),
            report: StoreReport { file, ..facts.report(remote.is_some()) },
            backend: remote.map(Backend::Remote).or_else(|| replica.clone().map(Backend::Local)),
            replica,
            lease_server,
            epoch: self.route.borrow().epoch,
            error: match &facts.phase {
                _ if facts.shutdown.is_some() => Some(OrderedError::Closed),
                Phase::Failed(error) => Some(error.clone()),
                _ => None,
            },
            is_ready: facts.is_ready(),
        };
        self.raise_alarms(&route.report);
        self.route.send_if_modified(|present| {
            let wakes = !present.routes_like(&route);
            *present = route;
            wakes
        });
    }

    /// Ends all of this agent's locks and watches, since it abandons their store.
    pub(super) fn end_epoch(&self) {
        self.route.send_modify(|route| {
            (route.epoch, route.is_serving, route.backend) = (route.epoch + 1, false, None);
        });
        self.link.leases.lose_all();
    }

    pub(super) fn close(&self, error: OrderedError) {
        self.route.send_modify(|route| {
            let is_denied = matches!(error, OrderedError::Denied { .. });
            let availability = if is_denied { Availability::Denied } else { Availability::Stopped };
            let report = StoreReport { availability, ..route.report.clone() };
            let (epoch, is_ready) = (route.epoch, error != OrderedError::Closed);
            *route = Route { epoch, error: Some(error), is_ready, report, ..Route::default() };
        });
        self.link.leases.lose_all();
    }
}
