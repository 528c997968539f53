//! The task of one offered service: it runs the checks, tells all others how the service does, and
//! plays its part in a pack or among partitions.
//!
//! Invariants: a service is offered from its first check on, so nobody is sent to one that never
//! worked; a state changes after some looks in a row that differ from it, or at once if nobody
//! listens.

use std::net::SocketAddr;
use std::sync::Weak;

use spinglass::{Health, Node, Offer, Partitions, ServiceError, Services, Store};
use tokio::sync::{oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep_until};

use super::check::{Check, Finding, Kind};
use super::declared::{Declaration, Span};
use super::load::Balance;
use super::pack::{PRIMARY, Player, Work};
use super::partitioned::WatchedMoves;

/// Users' wishes for a service, and its own report.
#[derive(Debug, Clone, Default)]
pub(super) struct Wish {
    pub(super) is_drained: bool,
    /// Whether the service is withdrawn: a primary is demoted first.
    pub(super) is_ending: bool,
    pub(super) report: Option<(Instant, Finding)>,
}

/// How a service does.
#[derive(Debug, Clone)]
pub(super) struct State {
    pub(super) health: Health,
    pub(super) reason: String,
}

/// A service that is checked and offered.
pub(super) struct Tended {
    pub(super) node: Weak<Node>,
    pub(super) services: Services,
    pub(super) store: Store,
    pub(super) partitions: Partitions,
    /// The name of this agent.
    pub(super) agent: String,
    pub(super) places: Vec<SocketAddr>,
    pub(super) name: String,
    pub(super) declaration: Declaration,
    pub(super) wished: watch::Receiver<Wish>,
    pub(super) told: watch::Sender<State>,
}

impl Tended {
    pub(super) async fn run(mut self, begun: oneshot::Sender<Result<(), ServiceError>>) {
        let check = self.declaration.check();
        let begun_at = Instant::now();
        let judge = Judge::new(self.look(&check, begun_at).await);
        let mut service = self.declaration.service(&self.name);
        (service.health, service.reason) = self.outcome(&judge.finding);
        let offer = match self.services.offer(service).await {
            Ok(offer) => offer,
            Err(error) => return drop(begun.send(Err(error))),
        };
        self.tell(&offer, &judge.finding).await;
        if begun.send(Ok(())).is_err() {
            return;
        }
        let (layout, moves) = (self.declaration.layout(), self.declaration.moves.clone());
        let (partitions, mut wished) = (self.partitions.clone(), self.wished.clone());
        let share = async {
            let Some(layout) = layout else { return };
            let end = async { drop(wished.wait_for(|wish| wish.is_ending).await) };
            let Ok(instance) = offer.name().await else { return };
            let hooks = WatchedMoves::new(moves.unwrap_or_default(), &instance, layout.partitions);
            if let Err(error) = partitions.serve(&offer, layout, &hooks, end).await {
                tracing::warn!("{} gets no partitions: {error}", offer.service().name);
            }
        };
        // Most services have no partitions, and do not keep that future's memory.
        tokio::join!(Box::pin(share), self.tend(&offer, judge, begun_at));
    }

    /// Checks the service until it is withdrawn.
    async fn tend(&mut self, offer: &Offer, mut judge: Judge, begun_at: Instant) {
        let check = self.declaration.check();
        let mut next = Instant::now() + check.every();
        let mut balance =
            self.declaration.load.clone().map(|load| Balance::new(load, &offer.service()));
        let work_of = |finding: &Finding, wish: &Wish| match () {
            () if wish.is_ending => Work::Ends,
            () if finding.health.is_usable() && !wish.is_drained => Work::Works,
            () => Work::Fails,
        };
        let (work, works) = watch::channel(work_of(&judge.finding, &self.wished.borrow()));
        let (is_primary, mut plays) = watch::channel(false);
        // It ends with this task.
        let mut player = JoinSet::new();
        if let Some(pack) = self.declaration.pack.clone() {
            let Ok(own) = offer.name().await else { return };
            let player_of_this = Player {
                name: self.name.clone(),
                own,
                agent: self.agent.clone(),
                pack,
                node: Weak::clone(&self.node),
                store: self.store.clone(),
                services: self.services.clone(),
                work: works,
                is_primary,
            };
            player.spawn(player_of_this.play());
        }
        let mut weighs = interval(Balance::EVERY);
        weighs.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                changed = self.wished.changed() => {
                    if changed.is_err() {
                        return;
                    }
                    if self.wished.borrow().is_ending {
                        work.send_replace(Work::Ends);
                        while player.join_next().await.is_some() {}
                        return;
                    }
                    work.send_replace(work_of(&judge.finding, &self.wished.borrow()));
                    if !matches!(check.kind, Kind::Ttl(_)) {
                        self.tell(offer, &judge.finding).await;
                        continue;
                    }
                }
                _ = weighs.tick(), if balance.is_some() => {
                    if let Some(balance) = &mut balance {
                        balance.step(&self.services, offer, &self.places).await;
                    }
                    continue;
                }
                Ok(()) = plays.changed() => {
                    let mut tags = self.declaration.tags.clone();
                    tags.extend(plays.borrow_and_update().then(|| PRIMARY.into()));
                    if let Err(error) = offer.mark(tags).await {
                        tracing::warn!("others are not told the primary of {}: {error}", self.name);
                    }
                    continue;
                }
                () = sleep_until(next) => next = Instant::now() + check.every(),
            }
            let finding = self.look(&check, begun_at).await;
            judge.hear(finding, &check);
            let now = work_of(&judge.finding, &self.wished.borrow());
            work.send_if_modified(|work| std::mem::replace(work, now) != now);
            self.tell(offer, &judge.finding).await;
        }
    }

    async fn look(&self, check: &Check, begun: Instant) -> Finding {
        let Kind::Ttl(Span(ttl)) = check.kind else { return check.look(&self.places).await };
        let report = self.wished.borrow().report.clone();
        let (at, finding) = match report {
            Some((at, finding)) => (at, finding),
            None => (begun, unreported()),
        };
        if at.elapsed() <= ttl {
            return finding;
        }
        let reason = format!("no report for {}", Span(ttl));
        Finding { health: Health::Failing, reason, is_certain: true }
    }

    /// The state for others: a drained service says so as long as it works.
    fn outcome(&self, finding: &Finding) -> (Health, String) {
        if self.wished.borrow().is_drained && finding.health.is_usable() {
            return (Health::Draining, String::new());
        }
        (finding.health, finding.reason.clone())
    }

    async fn tell(&self, offer: &Offer, finding: &Finding) {
        let (health, reason) = self.outcome(finding);
        if let Err(error) = offer.report(health, &reason).await {
            tracing::warn!("others are not told how the service {} does: {error}", self.name);
        }
        self.told.send_if_modified(|state| {
            let is_new = state.health != health || state.reason != reason;
            *state = State { health, reason };
            is_new
        });
    }
}

fn unreported() -> Finding {
    Finding { health: Health::Failing, reason: "no report yet".into(), is_certain: true }
}

/// Decides when a service's state changes.
struct Judge {
    finding: Finding,
    /// Looks in a row that found another state.
    others: u8,
}

impl Judge {
    const fn new(finding: Finding) -> Self {
        Self { finding, others: 0 }
    }

    fn hear(&mut self, finding: Finding, check: &Check) {
        if finding.health == self.finding.health {
            self.others = 0;
            return;
        }
        self.others = self.others.saturating_add(1);
        if finding.is_certain || self.others >= check.needed(finding.health) {
            *self = Self::new(finding);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_bad_look_is_no_failure() {
        let check = Check { fall: Some(3), ..Check::new(Kind::Tcp) };
        let look = |health, is_certain| Finding { health, reason: String::new(), is_certain };
        let (good, bad) = (look(Health::Passing, false), look(Health::Failing, false));
        let mut judge = Judge::new(good.clone());
        let mut hear = |finding: &Finding| {
            judge.hear(finding.clone(), &check);
            judge.finding.health
        };
        let looks = [&bad, &bad, &good, &bad, &bad, &bad, &good, &bad, &good, &good];
        let seen: String = looks.iter().map(|it| hear(it).word().chars().next().unwrap()).collect();
        assert_eq!(seen, "pppppffffp");
        assert_eq!(hear(&look(Health::Failing, true)), Health::Failing);
    }
}
