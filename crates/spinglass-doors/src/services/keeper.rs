//! Keeps the list of the services that an agent offers, with a task for each.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use futures_util::future::join_all;
use spinglass::{
    Health, Instance, Node, PartitionError, Partitions, ServiceError, Services, Store,
};
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout};

use super::check::{Finding, Kind};
use super::declared::Declaration;
use super::saved::{self, Saved};
use super::tended::{State, Tended, Wish};
use super::told::OwnTold;

/// The longest wait for a service's first check and its place in the row.
const BEGIN_WITHIN: Duration = Duration::from_secs(8);

/// The longest wait for a primary that is demoted.
const END_WITHIN: Duration = Duration::from_secs(6);
/// The longest wait for the agent's own row. It takes some 50 ms.
const SHOWN_WITHIN: Duration = Duration::from_secs(2);

/// The services of one agent: cheap to clone.
#[derive(Debug, Clone)]
pub struct Keeper(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    node: Weak<Node>,
    services: Services,
    /// It elects the primaries of packs.
    store: Store,
    partitions: Partitions,
    /// Where the services are kept that commands have declared.
    file: Option<PathBuf>,
    kept: Mutex<BTreeMap<Key, Kept>>,
    /// Held by whoever changes what is kept.
    changing: tokio::sync::Mutex<()>,
}

/// A service's name and port.
type Key = (String, u16);

/// The place where a service is declared.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Origin {
    /// A command or a request.
    Command,
    /// A file.
    File(PathBuf),
}

#[derive(Debug)]
struct Kept {
    declaration: Declaration,
    origin: Origin,
    wish: watch::Sender<Wish>,
    state: watch::Receiver<State>,
    task: JoinHandle<()>,
}

/// The reason why an agent does not offer a service, or does not change it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum NotKept {
    /// The declaration is malformed.
    #[error("{0}")]
    Mistake(String),
    /// A file declares it.
    #[error("{} declares it: change it there", .0.display())]
    Declared(PathBuf),
    /// There is no such service here.
    #[error(
        "this machine offers no service {0:?}: `spinglass service list --own` shows what it does"
    )]
    Nothing(String),
    /// Its check expects no reports.
    #[error("{0} reports nothing itself: declare it with the check ttl:30s for that")]
    Reports(String),
    /// The first check takes too long.
    #[error("its first check does not end")]
    Late,
    /// The node refuses it.
    #[error(transparent)]
    Refused(#[from] ServiceError),
    /// The file of services can't be written.
    #[error("{0}")]
    File(String),
}

impl Keeper {
    /// The services of this node. Those that commands declare are kept in `file`, if there is one,
    /// and offered again after a restart: see [`restore`](Self::restore).
    #[must_use]
    pub fn new(node: &Arc<Node>, store: Store, file: Option<PathBuf>) -> Self {
        let partitions = Partitions::new(node, &store);
        let (services, node) = (node.services(), Arc::downgrade(node));
        let (kept, changing) = (Mutex::default(), tokio::sync::Mutex::default());
        Self(Arc::new(Shared { node, services, store, partitions, file, kept, changing }))
    }

    /// The services of the whole fleet.
    #[must_use]
    pub fn services(&self) -> &Services {
        &self.0.services
    }

    /// The partitions of the fleet's services.
    #[must_use]
    pub fn partitions(&self) -> &Partitions {
        &self.0.partitions
    }

    /// The agent's node, if it still runs.
    pub(super) fn node(&self) -> Option<Arc<Node>> {
        self.0.node.upgrade()
    }

    /// Offers again what commands had declared before a restart.
    ///
    /// # Errors
    /// The file can't be read. It is left as it is, and nothing will be written there.
    pub async fn restore(&self) -> Result<(), NotKept> {
        let Some(file) = &self.0.file else { return Ok(()) };
        let _changing = self.0.changing.lock().await;
        for Saved { name, drained, declaration } in saved::read(file).map_err(NotKept::File)? {
            let begun = self.begin(&name, declaration, Origin::Command, drained).await;
            if let Err(error) = begun {
                tracing::warn!("the service {name} is not offered: {error}");
            }
        }
        Ok(())
    }

    /// Offers a service, in the place of one with the same name and port.
    ///
    /// # Errors
    /// The declaration is malformed, another origin declares this service, or others can't be told
    /// of it.
    pub async fn add(
        &self,
        name: &str,
        declaration: Declaration,
        origin: Origin,
    ) -> Result<OwnTold, NotKept> {
        declaration.mistakes(name).map_err(NotKept::Mistake)?;
        let agent = self.node().map(|node| node.local_addr().ip());
        let is_here = declaration.address.is_some_and(|address| address.is_loopback());
        if is_here && agent.is_some_and(|agent| !agent.is_loopback()) {
            let mistake = "other machines can't reach an address of loopback: leave it out";
            return Err(NotKept::Mistake(mistake.into()));
        }
        let _changing = self.0.changing.lock().await;
        let key = (name.to_owned(), declaration.port);
        let old = self.kept().get(&key).map(|kept| {
            let is_drained = kept.wish.borrow().is_drained;
            (kept.origin.clone(), kept.declaration == declaration, is_drained)
        });
        match old {
            Some((Origin::File(file), ..)) if origin != Origin::File(file.clone()) => {
                return Err(NotKept::Declared(file));
            }
            Some((_, true, _)) => return self.told(&key),
            _ => (),
        }
        let is_drained = old.is_some_and(|(.., is_drained)| is_drained);
        self.end(&key).await;
        let is_awaited = origin == Origin::Command;
        self.begin(name, declaration, origin, is_drained).await?;
        self.save()?;
        // The services of a file go into the row together.
        if is_awaited {
            self.wait_until_shown(&key, |_| true).await;
        }
        self.told(&key)
    }

    /// Withdraws a service: all its instances here, or the one at a port.
    ///
    /// # Errors
    /// There is none, or a file declares it.
    pub async fn remove(&self, name: &str, port: Option<u16>) -> Result<(), NotKept> {
        let _changing = self.0.changing.lock().await;
        let keys = self.keys(name, port)?;
        for key in &keys {
            if let Some(Kept { origin: Origin::File(file), .. }) = self.kept().get(key) {
                return Err(NotKept::Declared(file.clone()));
            }
        }
        for key in &keys {
            self.end(key).await;
        }
        self.save()
    }

    /// Withdraws a service that a file has declared.
    pub(super) async fn forget(&self, key: &(String, u16)) {
        let _changing = self.0.changing.lock().await;
        self.end(key).await;
    }

    /// Sends new clients elsewhere, or lets them come again. Returns the time after which all
    /// clients have heard of it.
    ///
    /// # Errors
    /// There is no such service here.
    pub async fn drain(
        &self,
        name: &str,
        port: Option<u16>,
        is_drained: bool,
    ) -> Result<Duration, NotKept> {
        let _changing = self.0.changing.lock().await;
        let keys = self.keys(name, port)?;
        let mut longest = Duration::ZERO;
        for key in &keys {
            let kept = self.kept();
            let Some(kept) = kept.get(key) else { continue };
            kept.wish.send_modify(|wish| wish.is_drained = is_drained);
            longest = longest.max(kept.declaration.drain());
        }
        self.save()?;
        let is_new = |it: Health| if is_drained { !it.is_usable() } else { it != Health::Draining };
        for key in &keys {
            self.wait_until_shown(key, is_new).await;
        }
        Ok(longest)
    }

    /// The number of partitions that a service's instances on this machine may be serving.
    ///
    /// # Errors
    /// The store does not answer.
    pub async fn owned(&self, name: &str, port: Option<u16>) -> Result<usize, PartitionError> {
        let (own, near) = (self.node().map(|node| node.id()), self.0.services.near().await);
        let all = near.or(Err(ServiceError::Closed))?.get(name);
        let here = all.iter().filter(|it| it.member == own && it.service.partitions.is_some());
        let here = here.filter(|it| port.is_none_or(|port| port == it.service.port));
        let names: Vec<String> = here.map(|it| it.name()).collect();
        if names.is_empty() {
            return Ok(0);
        }
        let plan = self.0.partitions.assignment(name).await?;
        let roles = (0..plan.layout().partitions).flat_map(|partition| plan.roles(partition));
        Ok(roles.filter(|(server, role)| role.may_serve() && names.contains(&server.name)).count())
    }

    /// Takes a service's own report.
    ///
    /// # Errors
    /// There is no such service here, or it has another check.
    pub fn report(
        &self,
        name: &str,
        port: Option<u16>,
        health: Health,
        reason: &str,
    ) -> Result<(), NotKept> {
        let keys = self.keys(name, port)?;
        let kept = self.kept();
        let reporting = keys.iter().filter_map(|key| kept.get(key));
        let mut reporting =
            reporting.filter(|it| matches!(it.declaration.check().kind, Kind::Ttl(_))).peekable();
        if reporting.peek().is_none() {
            return Err(NotKept::Reports(name.into()));
        }
        for kept in reporting {
            let finding = Finding { health, reason: reason.into(), is_certain: true };
            kept.wish.send_modify(|wish| wish.report = Some((Instant::now(), finding)));
        }
        Ok(())
    }

    /// The services of this agent.
    #[must_use]
    pub fn own(&self) -> Vec<OwnTold> {
        self.kept().iter().map(|(key, kept)| told(key, kept)).collect()
    }

    fn told(&self, key: &Key) -> Result<OwnTold, NotKept> {
        let kept = self.kept();
        kept.get(key).map(|it| told(key, it)).ok_or_else(|| NotKept::Nothing(key.0.clone()))
    }

    fn kept(&self) -> MutexGuard<'_, BTreeMap<Key, Kept>> {
        self.0.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn keys(&self, name: &str, port: Option<u16>) -> Result<Vec<Key>, NotKept> {
        let kept = self.kept();
        let is_it = |key: &&Key| key.0 == name && port.is_none_or(|port| port == key.1);
        let keys: Vec<Key> = kept.keys().filter(is_it).cloned().collect();
        if keys.is_empty() { Err(NotKept::Nothing(name.into())) } else { Ok(keys) }
    }

    /// Waits until the agent's own row tells a service, so that the next look shows it.
    async fn wait_until_shown(&self, (name, port): &Key, is_new: impl Fn(Health) -> bool) {
        let Some(own) = self.node().map(|node| node.id()) else { return };
        let is_own = |it: &Arc<Instance>| {
            it.member == Some(own) && it.service.port == *port && is_new(it.service.health)
        };
        let mut seen = self.0.services.watch();
        let shown = seen.wait_for(|seen| seen.get(name).iter().any(is_own));
        // An agent that is that slow has the service all the same.
        let _ = timeout(SHOWN_WITHIN, shown).await;
    }

    async fn begin(
        &self,
        name: &str,
        declaration: Declaration,
        origin: Origin,
        is_drained: bool,
    ) -> Result<(), NotKept> {
        let node = self.node().ok_or(ServiceError::Closed)?;
        let (begun, has_begun) = oneshot::channel();
        let (wish, wished) = watch::channel(Wish { is_drained, ..Wish::default() });
        let first = State { health: Health::Failing, reason: "not checked yet".into() };
        let (told, state) = watch::channel(first);
        let own = node.table().own().await.map_err(|_| ServiceError::Closed)?;
        let tended = Tended {
            node: Weak::clone(&self.0.node),
            services: self.0.services.clone(),
            store: self.0.store.clone(),
            partitions: self.0.partitions.clone(),
            agent: own.get("id").and_then(|id| id.as_text()).unwrap_or_default().to_owned(),
            places: places(&declaration, node.local_addr().ip()),
            name: name.into(),
            declaration: declaration.clone(),
            wished,
            told,
        };
        let task = tokio::spawn(tended.run(begun));
        let result = timeout(BEGIN_WITHIN, has_begun).await;
        if let Ok(Ok(Ok(()))) = result {
            let key = (name.to_owned(), declaration.port);
            self.kept().insert(key, Kept { declaration, origin, wish, state, task });
            return Ok(());
        }
        task.abort();
        match result {
            Ok(Ok(Err(error))) => Err(error.into()),
            _ => Err(NotKept::Late),
        }
    }

    /// Ends a service's task, and waits until it has withdrawn its offer.
    async fn end(&self, key: &Key) {
        let kept = self.kept().remove(key);
        if let Some(mut kept) = kept {
            if kept.declaration.has_hooks() {
                kept.wish.send_modify(|wish| wish.is_ending = true);
                let _ = timeout(END_WITHIN, &mut kept.task).await;
            }
            kept.task.abort();
            if !kept.task.is_finished() {
                let _ = kept.task.await;
            }
        }
    }

    /// Demotes primaries and releases partitions before the agent ends, for others to take. The
    /// services are kept for the next start.
    pub async fn close(&self) {
        let _changing = self.0.changing.lock().await;
        let packs = |(key, kept): (&Key, &Kept)| kept.declaration.has_hooks().then(|| key.clone());
        let packs: Vec<Key> = self.kept().iter().filter_map(packs).collect();
        join_all(packs.iter().map(|key| self.end(key))).await;
    }

    fn save(&self) -> Result<(), NotKept> {
        let Some(file) = &self.0.file else { return Ok(()) };
        let kept = self.kept();
        let ours = kept.iter().filter(|(_, kept)| kept.origin == Origin::Command);
        let saved = ours.map(|((name, _), kept)| Saved {
            name: name.clone(),
            drained: kept.wish.borrow().is_drained,
            declaration: kept.declaration.clone(),
        });
        saved::write(file, &saved.collect::<Vec<_>>()).map_err(NotKept::File)
    }
}

/// The tasks hold offers, and these hold the node's handles: they end with the keeper.
impl Drop for Shared {
    fn drop(&mut self) {
        let kept = self.kept.get_mut().unwrap_or_else(PoisonError::into_inner);
        kept.values().for_each(|kept| kept.task.abort());
    }
}

fn told((name, port): &Key, kept: &Kept) -> OwnTold {
    let state = kept.state.borrow().clone();
    OwnTold {
        name: name.clone(),
        port: *port,
        state: state.health.word().into(),
        reason: state.reason,
        check: kept.declaration.check().to_string(),
        declared: match &kept.origin {
            Origin::Command => None,
            Origin::File(file) => Some(file.display().to_string()),
        },
    }
}

/// The addresses at which a service may listen on this machine.
fn places(declaration: &Declaration, agent: IpAddr) -> Vec<SocketAddr> {
    let addresses = match declaration.address {
        Some(address) => vec![address],
        None if agent.is_loopback() => vec![agent],
        None => vec![Ipv4Addr::LOCALHOST.into(), agent],
    };
    addresses.into_iter().map(|address| SocketAddr::new(address, declaration.port)).collect()
}
