//! The task of one instance. It keeps the instance's entry in the agent's row equal to its
//! [`Target`], and runs what the declaration asks for beside that: load, pack or partitions.

use std::future::pending;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Weak;
use std::time::Duration;

use spinglass::env::{Ticks, sleep, timeout};
use spinglass::storage::Disk;
use spinglass::{Node, Offer, Partitions, Service, ServiceError, Services, Store};
use tokio::sync::watch;

use super::definition::Declaration;
use super::load::Balance;
use super::pack::{PRIMARY, Pack, Player, Work};
use super::partitioned::WatchedMoves;
use super::reconciler::Target;

/// The delay before retrying after a service's entry could not be written to the agent's table row.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);
/// How long to wait for the hooks that demote a primary or release partitions when a service
/// instance steps down.
const STEP_DOWN_TIMEOUT: Duration = Duration::from_secs(6);

/// Handles to the node, service catalogue, store, partitions and disk, shared by the tasks that
/// manage local services.
#[derive(Debug, Clone)]
pub(super) struct Context {
    pub(super) node: Weak<Node>,
    pub(super) services: Services,
    pub(super) store: Store,
    pub(super) partitions: Partitions,
    pub(super) disk: Disk,
}

impl Context {
    /// The address that clients are given for an instance.
    pub(super) fn address(&self, declaration: &Declaration) -> Option<SocketAddr> {
        let agent = || Some(self.node.upgrade()?.local_addr().ip());
        Some(SocketAddr::new(declaration.address.or_else(agent)?, declaration.port))
    }
}

/// The desired instance state that a publisher last tried to publish, and the resulting service
/// entry or error.
pub(super) type Outcome = (Target, Result<Service, ServiceError>);

pub(super) struct Publisher<F> {
    pub(super) context: Context,
    pub(super) name: String,
    /// The instance's desired declaration and health. The instance is withdrawn when the sender is
    /// dropped.
    pub(super) target: watch::Receiver<Target>,
    pub(super) on_outcome: F,
}

impl<F: Fn(Outcome) + Sync> Publisher<F> {
    pub(super) async fn run(self) {
        let Some(offer) = self.offer().await else { return };
        let is_primary = watch::Sender::new(false);
        tokio::select! {
            biased;
            () = self.keep_roles(&offer, &is_primary) => (),
            () = self.keep_entry(&offer, is_primary.subscribe()) => (),
            () = self.keep_weight(&offer) => (),
        }
    }

    async fn offer(&self) -> Option<Offer> {
        let mut targets = self.target.clone();
        while targets.has_changed().is_ok() {
            let target = targets.borrow_and_update().clone();
            match self.context.services.offer(target.service(&self.name)).await {
                Ok(offer) => return Some(offer),
                Err(error) => (self.on_outcome)((target, Err(error))),
            }
            let _ = timeout(RETRY_INTERVAL, targets.changed()).await;
        }
        None
    }

    async fn keep_entry(&self, offer: &Offer, mut is_primary: watch::Receiver<bool>) {
        let mut targets = self.target.clone();
        let mut declared_weight = targets.borrow().declaration.weight;
        loop {
            let target = targets.borrow_and_update().clone();
            let mut service = target.service(&self.name);
            if *is_primary.borrow_and_update() {
                service.tags.push(PRIMARY.into());
            }
            let Declaration { weight, load, .. } = &target.declaration;
            if std::mem::replace(&mut declared_weight, *weight) == *weight && load.is_some() {
                Service { weight: service.weight, load: service.load, .. } = offer.service();
            }
            let result = offer.update(service.clone()).await.map(|()| service);
            let has_failed = result.is_err();
            (self.on_outcome)((target, result));
            tokio::select! {
                biased;
                Ok(()) = targets.changed() => (),
                _ = is_primary.changed() => (),
                () = sleep(RETRY_INTERVAL), if has_failed => (),
            }
        }
    }

    /// Waits until the settings that `part` selects from the service's declaration differ from
    /// those in `old`. Returns `false` if the instance is deregistered.
    async fn changed<T: PartialEq>(&self, old: &Declaration, part: fn(&Declaration) -> T) -> bool {
        self.target.clone().wait_for(|it| part(&it.declaration) != part(old)).await.is_ok()
    }

    async fn keep_weight(&self, offer: &Offer) {
        loop {
            let declaration = self.target.borrow().declaration.clone();
            let balance = async {
                let Some(load) = declaration.load.clone() else { return pending::<()>().await };
                let mut balance = Balance::new(load, &declaration.service(&self.name));
                let mut ticks = Ticks::every(Balance::EVERY);
                let local = SocketAddr::from((Ipv4Addr::LOCALHOST, declaration.port));
                let local = declaration.address.is_none().then_some(local);
                loop {
                    ticks.tick().await;
                    let addresses: Vec<_> =
                        local.into_iter().chain(self.context.address(&declaration)).collect();
                    Box::pin(balance.step(&self.context.services, offer, &addresses)).await;
                }
            };
            let changed = self.changed(&declaration, |it| (it.load.clone(), it.weight, it.address));
            tokio::select! {
                biased;
                true = changed => (),
                () = balance => (),
            }
        }
    }

    /// Runs the instance's failover or partition role until it is withdrawn. The role steps down
    /// and restarts only if its hooks or partition layout change.
    async fn keep_roles(&self, offer: &Offer, is_primary: &watch::Sender<bool>) {
        let _ = self.target.clone().wait_for(|it| it.reason != Service::NOT_CHECKED).await;
        while self.target.has_changed().is_ok() {
            let declaration = self.target.borrow().declaration.clone();
            let (has_ended, ended) = watch::channel(false);
            let ended = || async { _ = ended.clone().wait_for(|it| *it).await };
            // Most services have no role, and do not keep these futures' memory.
            let role = async {
                if let Some(pack) = declaration.pack.clone() {
                    Box::pin(self.join_pack(pack, offer, is_primary.clone(), ended())).await;
                } else if declaration.partitions.is_some() {
                    Box::pin(self.serve_partitions(&declaration, offer, ended())).await;
                }
                ended().await;
            };
            let deadline = async {
                self.changed(&declaration, |it| (it.pack.clone(), it.layout(), it.moves.clone()))
                    .await;
                has_ended.send_replace(true);
                sleep(STEP_DOWN_TIMEOUT).await;
            };
            tokio::select! {
                biased;
                () = role => (),
                () = deadline => (),
            }
            is_primary.send_replace(false);
        }
    }

    async fn serve_partitions(
        &self,
        declaration: &Declaration,
        offer: &Offer,
        end: impl Future<Output = ()> + Send,
    ) {
        let (Some(layout), Ok(instance)) = (declaration.layout(), offer.name().await) else {
            return;
        };
        let moves = declaration.moves.clone().unwrap_or_default();
        let hooks = WatchedMoves::new(moves, &instance, layout.partitions);
        if let Err(error) = self.context.partitions.serve(offer, layout, &hooks, end).await {
            tracing::warn!("{} gets no partitions: {error}", self.name);
        }
    }

    async fn join_pack(
        &self,
        pack: Pack,
        offer: &Offer,
        is_primary: watch::Sender<bool>,
        end: impl Future<Output = ()>,
    ) {
        let Context { node, services, store, .. } = self.context.clone();
        let Some(table) = node.upgrade().map(|node| node.table()) else { return };
        let (Ok(own), Ok(row)) = (offer.name().await, table.own().await) else { return };
        let agent = row.get("id").and_then(|id| id.as_text()).unwrap_or_default().to_owned();
        let (state, work) = watch::channel(Work::Fails);
        let follow_health = async {
            let mut targets = self.target.clone();
            let forward = |target: &Target| {
                state.send_replace(if target.health.is_usable() {
                    Work::Works
                } else {
                    Work::Fails
                });
                false
            };
            tokio::select! {
                biased;
                () = async { _ = targets.wait_for(forward).await } => (),
                () = end => (),
            }
            state.send_replace(Work::Ends);
        };
        let name = self.name.clone();
        let player = Player { name, own, agent, pack, node, store, services, work, is_primary };
        tokio::join!(follow_health, player.play());
    }
}
