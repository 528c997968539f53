//! The settings of a member, and its start.

mod agent;
mod local;
mod local_seeds;
mod running;

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::crypto::{Crypto, Epoch, Salt};
use spinglass_core::table::{Name, Value, ZonePath};
use spinglass_core::{Config, Dissemination, Driver, Identity, Node as CoreNode};
use spinglass_crypto::internal::{Mirror, Saved};
use spinglass_crypto::{GroupKeys, KeyError, RealCrypto, SigningKey};

pub use self::local::AGENT_KEY;
use self::running::NodeInfo;
pub use self::running::{Running, Starting};
use crate::account::key::UserKey;
use crate::alarms::{Alarm, Alarms};
use crate::connection::{ConnectionLayer, Connections};
use crate::defaults::{DATAGRAM_BYTES_LOOPBACK, DATAGRAM_BYTES_PATH, MULTICAST_GROUP};
use crate::delivery::causes::Causes;
use crate::delivery::names::Names;
use crate::delivery::queue::{Limits, Link};
use crate::delivery::temporary::TemporaryStreams;
use crate::env::{self, Scoped};
use crate::error::{SeedError, StartError};
use crate::history;
use crate::history_log::{self, History};
use crate::member_names::NamesFile;
use crate::monitors::address_monitor::{self, AddressMonitor};
use crate::monitors::borrowed_port::Bound;
use crate::monitors::{self, Reachability};
use crate::net::interfaces::loopback_mtu;
use crate::net::relay::{RelayPlan, RelayStart};
use crate::net::reply_ports::{ReplyPorts, ReplySockets};
use crate::net::seed::{HostPort, Seed};
use crate::net::socket::{BatchedSocket, MulticastPath};
use crate::runtime::clock::{self, Clock};
use crate::runtime::directive_file::Found;
use crate::runtime::exchange::Exchange;
use crate::runtime::faults::Dropper;
use crate::runtime::files::Files;
use crate::runtime::function_file::FunctionFile;
use crate::runtime::host::RuntimeHost;
use crate::runtime::hub::Hub;
use crate::runtime::identity_lock::{self, IdentityLock};
use crate::runtime::incarnation::{self, Chosen};
use crate::runtime::key_file;
use crate::runtime::probing::{Addressing, Prober};
use crate::runtime::record::{Log, RecordingCrypto};
use crate::runtime::state_file::StateFile;
use crate::runtime::state_lock;
use crate::runtime::task::Task;
use crate::security::{CredentialFiles, Loaded, Rulebook, SecurityError};
use crate::shared::Shared;
use crate::shared::seeds::Seeds;
use crate::storage::{Disk, loss_file};
use spinglass_core::MemberId;

/// The length of a time slot in which members may announce themselves by IP multicast. About one
/// announcement is sent every 10 s [van Renesse et al. 1998, section 6].
const ANNOUNCE_TURN: Duration = Duration::from_secs(1);
/// The default limit on events queued for a subscriber: a third of a second at 400,000 events per
/// second.
const SUBSCRIPTION_EVENTS_MAX: usize = 1 << 17;
/// The default limit on the bytes of messages queued for a subscriber.
const SUBSCRIPTION_BYTES_MAX: usize = 64 << 20;

/// Checks that the files beside a state file belong to this identity.
type CheckOwner = fn(&Path, Option<MemberId>) -> Result<(), StartError>;

/// A key, or the file to read it from.
#[derive(Debug)]
pub enum Source<K> {
    Value(K),
    File(PathBuf),
}

/// The settings of a member. `spinglass::Builder` sets them, and documents each.
#[derive(Debug)]
#[must_use = "nothing happens until it is started"]
pub struct Settings {
    pub bind: SocketAddr,
    /// Whether `bind` was called.
    pub is_bound: bool,
    /// Whether the bind address is held only until another member on this machine claims it.
    pub is_borrowed: bool,
    /// The port on loopback at which members without an agent meet.
    usual_port: u16,
    pub advertise: Option<SocketAddr>,
    pub seeds: Vec<Seed>,
    pub bad_seed: Option<SeedError>,
    pub region: String,
    pub name: String,
    pub group_key: Option<Source<GroupKeys>>,
    /// The key that stands in for a group key. It is set during the start.
    user_key: Option<UserKey>,
    pub signing_key: Option<Source<SigningKey>>,
    /// Whether the signing key has yet to be written beside the state file.
    pub is_key_unsaved: bool,
    pub is_agent: bool,
    /// The attributes of the member's first row, with which others learn that it has joined.
    pub attributes: Vec<(Name, Value)>,
    pub state: Option<PathBuf>,
    pub config: Config,
    pub datagram_bytes: Option<usize>,
    pub dissemination: Option<Dissemination>,
    pub multicast: Option<MulticastPath>,
    pub limits: Limits,
    pub history: history_log::Limits,
    pub topic_names_max: Option<usize>,
    pub record: Option<PathBuf>,
    pub drops: Option<(f64, u64)>,
    pub reply_ports: ReplyPorts,
    pub credentials: CredentialFiles,
    pub relay: RelayPlan,
}

impl Default for Settings {
    fn default() -> Self {
        let limits = Limits { events: SUBSCRIPTION_EVENTS_MAX, bytes: SUBSCRIPTION_BYTES_MAX };
        Self {
            bind: (Ipv4Addr::LOCALHOST, 0).into(),
            is_bound: false,
            is_borrowed: false,
            usual_port: crate::defaults::PORT,
            advertise: None,
            seeds: Vec::new(),
            bad_seed: None,
            region: String::new(),
            name: String::new(),
            group_key: None,
            user_key: None,
            signing_key: None,
            is_key_unsaved: false,
            is_agent: false,
            attributes: Vec::new(),
            state: None,
            config: Config::default(),
            datagram_bytes: None,
            dissemination: None,
            multicast: None,
            limits,
            history: history_log::Limits::default(),
            topic_names_max: None,
            record: None,
            drops: None,
            reply_ports: ReplyPorts::default(),
            credentials: CredentialFiles::default(),
            relay: RelayPlan::default(),
        }
    }
}

impl Settings {
    /// Checks the values that need neither files nor sockets.
    pub fn check(mut self) -> Result<(), StartError> {
        if let Some(error) = self.bad_seed.take() {
            return Err(error.into());
        }
        self.dropper()?;
        self.choose_path()?;
        self.config.check()?;
        ZonePath::parse(&self.region)?;
        Ok(())
    }

    pub fn check_files(mut self, check_owner: CheckOwner) -> Result<(), StartError> {
        self.load_signing_key(check_owner)?;
        self.load_credentials()?;
        self.load_group_keys()?;
        Ok(())
    }

    /// Prepares the member's start. `check_owner` may refuse an identity for a state file, before
    /// anything is written there.
    pub async fn start(mut self, check_owner: CheckOwner) -> Result<Starting, StartError> {
        if let Some(error) = self.bad_seed.take() {
            return Err(error.into());
        }
        self.avoid_other_accounts();
        let agent_alarm = self.join_agent().await;
        let local_agent = self.follow_local_agent();
        let development = self.group_key.is_none() && !self.credentials.is_certified();
        let is_ephemeral = self.signing_key.is_none();
        let is_forgetful = self.signing_key.is_some() && self.state.is_none();
        let durable_state = self.state.clone().filter(|_| self.signing_key.is_some());
        let fleet_name = self.fleet_name();
        let loopback = self.resolve_local_seeds().await;
        let dropper = self.dropper()?;
        self.choose_path()?;
        if development && self.user_key.is_none() {
            self.user_key = Some(UserKey::load()?);
        }
        let signing_key = self.load_signing_key(check_owner)?;
        let state_lock = match &self.state {
            Some(state) => state_lock::acquire(state).await?,
            None => None,
        };
        let identity_lock = self.lock_identity().await?;
        let loaded = self.load_credentials()?;
        let watched = loaded.as_ref().map(|loaded| (loaded.marks.clone(), loaded.validity.clone()));
        let rules = Rulebook::new(loaded.as_ref().and_then(Loaded::rules));
        let group_keys = self.load_group_keys()?;
        self.choose_epoch(&group_keys);
        let mut found = self.read_directives(&group_keys, loaded.as_ref())?;
        let link_keys = found.as_mut().and_then(Found::take_key);
        if let Some(keys) = &link_keys {
            self.choose_epoch(keys);
        }
        let config = std::mem::take(&mut self.config).check()?;
        let way = self.relay.way(config.get(), &signing_key, &group_keys)?;
        let Bound { socket: own, loan, had_borrower } = self.open_socket().await?;
        let relay = match way {
            Some(way) => Some(RelayStart::new(way, self.relay.is_auto()).await?),
            None => None,
        };
        let relays = relay.as_ref().and_then(RelayStart::address);
        let address = self.choose_address(relays, &own).await?;
        let join = |path| Ok::<_, StartError>((BatchedSocket::join(path)?, path.group.into()));
        let multicast = self.multicast.map(join).transpose()?;
        let alarms = Arc::new(Alarms::default());
        let Chosen { incarnation, unwritten } = self.choose_incarnation()?;
        if is_forgetful || unwritten.is_some() {
            incarnation::next_second().await;
        }
        let verifier = loaded.map(|loaded| loaded.verifier);
        let signer = Arc::new(signing_key.clone());
        let mut crypto = RealCrypto::new(signing_key, link_keys.unwrap_or(group_keys));
        if let Some(verifier) = verifier {
            crypto = crypto.trusting(verifier);
        }
        let found = found.map(|found| (found, Mirror::attach(&mut crypto)));
        let (crypto, log) = self.recorded(crypto, &alarms)?;
        let salt = Salt(env::crypto::random_bytes());
        let region = ZonePath::parse(&self.region)?;
        let name = std::mem::take(&mut self.name);
        let identity = Identity { incarnation, salt, address, region, name };
        let (seed, clock) = (env::random(), Clock::start());
        let remember = |path: &Path| {
            StateFile::open(path, incarnation, unwritten.as_ref(), &alarms, clock.monotonic())
        };
        let (state_file, remembered) = self.state.as_deref().map(remember).unzip();
        let (mut seeds, names) = self.split_seeds();
        let bound = own.local_addr().unwrap_or(self.bind);
        // This member is the seed of the address's borrower, which may have a store.
        let all_seeds = [&seeds[..], had_borrower.then_some(bound).as_slice()].concat();
        let remembered = remembered.unwrap_or_default();
        let other_seeds =
            Seeds::new([address, bound], &all_seeds, &names).remembering(&remembered, &seeds);
        let known_before = remembered.len();
        seeds.extend(remembered);
        seeds.retain(|seed| *seed != address);
        let core = CoreNode::new(config, identity, crypto, seed, seeds, clock.now())?;
        let known = NodeInfo { id: core.id(), development, is_ephemeral };
        let mut driver = match log {
            Some(log) => Driver::recorded(core, Box::new(log)),
            None => Driver::new(core),
        };
        if self.may_use_jumbo() && !own.may_fragment() {
            driver.allow_jumbo_datagrams(clock.now());
        }
        let history = Arc::new(self.open_history(durable_state.as_deref(), known.id, &alarms));
        let history_bytes = usize::try_from(self.history.bytes()).unwrap_or(usize::MAX);
        driver.keep_history(clock.now(), history_bytes, self.history.age);
        if history.is_durable() {
            driver.restore_history(clock.now(), history.has_records());
        }
        if let Some(limit) = self.topic_names_max {
            driver.limit_topic_names(clock.now(), limit);
        }
        let (directive_file, directives_saved) = found
            .map(|(found, mirror)| found.restore(&mut driver, clock.now(), mirror, &alarms))
            .unzip();
        if !self.attributes.is_empty() {
            // The agent sets them again once it runs, and reports a refusal then.
            let _ = driver.set_attributes(clock.now(), &self.attributes);
        }
        let function_file = self
            .state
            .as_deref()
            .map(|state| FunctionFile::restore(state, &mut driver, clock.now(), &alarms));
        if let Some(state) = &self.state {
            loss_file::open(state, &alarms);
        }
        let exchange = Arc::new(Exchange::new(rules, Names::new(self.topic_names_max), alarms));
        let shared = Shared {
            exchange: Arc::clone(&exchange),
            limits: self.limits,
            history: Arc::clone(&history),
            signer,
            causes: Causes::default(),
            durable_state,
            fleet_name,
            has_agent_with_store: local_agent.as_ref().is_some_and(|it| it.mark.may_have_store()),
            directives_saved,
            functions_saved: function_file.as_ref().map(FunctionFile::progress),
            user_key: self.user_key.as_ref().map(|key| key.keys().clone()),
            remembered: known_before,
            seeds: other_seeds,
            rejoin_users: Arc::default(),
            path_question: Default::default(),
            connections: Connections::new(clock, env::random()),
            budget: std::sync::OnceLock::new(),
            state_lock: state_lock.as_ref().map(Arc::downgrade).unwrap_or_default(),
        };
        let shared = Arc::new(shared);
        if let Some(alarm) = agent_alarm {
            shared.alarms.raise(alarm);
        }
        let mut host = RuntimeHost::new(own, multicast, self.replies(address));
        let (reads, wanted_reads) = tokio::sync::mpsc::unbounded_channel();
        let open = |state: &Path| TemporaryStreams::open(state, Disk::new(&shared.alarms));
        let temporary = self.state.as_deref().map(open).unwrap_or_default();
        let link = Link::new(reads, Arc::clone(&exchange.living_gateways));
        host.hub = Hub::new(exchange.names.clone()).with_histories(link, temporary);
        let (alarms, publishers) = (Arc::clone(&shared.alarms), Arc::clone(&exchange));
        let wake_publishers = move || publishers.inbox.wake_publishers();
        let mut background = vec![
            Scoped::spawn(history::run(Arc::clone(&shared), wanted_reads)),
            Scoped::spawn(history_log::writer::run(Arc::clone(&history), alarms, wake_publishers)),
        ];
        host.by_relay = relays.is_some();
        host.tunnel = relay.map(|relay| relay.keep(&mut background));
        host.wants_relay = host.tunnel.is_some();
        let prober = Prober::new(driver.node(), self.addressing(), seed);
        let (mut task, node_status) =
            Task::new(driver, host, clock, exchange, history, dropper, prober);
        task.add_layer(ConnectionLayer::new(&shared.connections, &shared.signer));
        monitors::spawn(
            address,
            self.reached(bound),
            self.seeds.clone(),
            names,
            &shared,
            &mut background,
        );
        background
            .push(Scoped::spawn(clock::watch(node_status.clone(), Arc::clone(&shared.alarms))));
        let names_file =
            self.state.as_ref().and_then(|it| NamesFile::open(it, &shared.member_names));
        background.extend(names_file.map(|file| Scoped::spawn(file.keep_saved())));
        if let Some((marks, validity)) = watched {
            let credentials = self.credentials.clone();
            background.push(Scoped::spawn(monitors::credentials::watch(
                credentials,
                marks,
                validity,
                Arc::clone(&shared),
            )));
        }
        if let Some(state) = self.state.as_deref().filter(|_| self.is_key_unsaved) {
            let (key, disk) = (Arc::clone(&shared.signer), Disk::new(&shared.alarms));
            background.push(Scoped::spawn(key_file::save(state.into(), key, disk)));
        }
        if let Some(key) = self.user_key.take() {
            background.push(Scoped::spawn(key.keep_trying(Arc::clone(&shared.alarms))));
        }
        if let Some(agent) = local_agent {
            let losses = shared.alarms.follow_losses();
            background.push(Scoped::spawn(agent::report_losses(agent.socket, losses)));
        }
        let loan = loan.map(|loan| Scoped::spawn(loan.serve(self.multicast, Arc::clone(&shared))));
        background.push(Scoped::spawn(loopback.run(loan, Arc::clone(&shared))));
        let files =
            Files::new(state_file, directive_file, function_file, state_lock, identity_lock);
        let task = task.with(files, background);
        Ok(Starting { task, shared, status: node_status, info: known, clock, state: self.state })
    }

    // --- steps of a start

    /// Opens the history beside the state file. A member without one, or without a lasting
    /// identity, has a history that ends with it.
    fn open_history(&self, state: Option<&Path>, id: MemberId, alarms: &Alarms) -> History {
        let Some(state) = state.filter(|_| self.history.bytes() > 0) else {
            return History::temporary(self.history);
        };
        let folder = env::fs::beside(state, ".history");
        let (history, error) = History::open(self.history, folder.clone(), id);
        if let Some(error) = error {
            let says = format!(
                "a part of the history in {} can't be read, so subscribers that lack earlier \
                 messages get a gap: {error}",
                folder.display()
            );
            let advice = "check the disk, and the permissions of the folder and its files";
            alarms.raise(Alarm::new("history_unreadable", says, advice).loss());
        }
        history
    }

    /// Names the fleet by the place of its key where there is one, since keys are rotated.
    fn fleet_name(&self) -> Option<Vec<u8>> {
        env::if_simulated!(None);
        if crate::account::is_in_memory() {
            return None;
        }
        let of_file = |path: &Path| {
            let path = std::path::absolute(path).unwrap_or_else(|_| path.into());
            path.into_os_string().into_encoded_bytes()
        };
        Some(match (self.credentials.trust.first(), &self.group_key) {
            (Some(file), _) | (None, Some(Source::File(file))) => of_file(file),
            (None, Some(Source::Value(keys))) => keys.text().as_bytes().into(),
            (None, None) => Vec::new(),
        })
    }

    async fn lock_identity(&self) -> Result<Option<IdentityLock>, StartError> {
        let Some(Source::File(key)) = &self.signing_key else { return Ok(None) };
        let group_key = match &self.group_key {
            Some(Source::File(path)) => Some(path.as_path()),
            _ => None,
        };
        identity_lock::acquire(key, self.credentials.certificate.as_deref().or(group_key)).await
    }

    fn addressing(&self) -> Addressing {
        match self.advertise {
            _ if self.relay.is_forced() => Addressing::Relay,
            _ if self.relay.is_some() => Addressing::RelayOrDirect,
            Some(_) => Addressing::Given,
            None => Addressing::Automatic,
        }
    }

    fn reached(&self, bound: SocketAddr) -> Reachability {
        let (is_given, multicast) = (self.advertise.is_some(), self.multicast);
        match (self.relay.is_some(), self.relay.is_auto()) {
            (false, _) => Reachability::Direct(AddressMonitor { bound, is_given, multicast }),
            (true, true) => Reachability::Either,
            (true, false) => Reachability::ByRelay,
        }
    }

    /// Creates the manager of the ephemeral sockets for replies. They are disabled if the
    /// advertised `address` has a different IP from the bound one.
    fn replies(&self, address: SocketAddr) -> ReplySockets {
        let bound = self.bind.ip();
        let is_translated = !bound.is_unspecified() && bound != address.ip();
        let mode = if is_translated { ReplyPorts::Never } else { self.reply_ports };
        ReplySockets::new(mode, bound)
    }

    fn dropper(&self) -> Result<Option<Dropper>, StartError> {
        let Some((probability, seed)) = self.drops else { return Ok(None) };
        Dropper::new(probability, seed).map(Some)
    }

    /// Chooses the dissemination mode and datagram size. Fails if other machines could reach the
    /// member and it has no group key or certificate.
    fn choose_path(&mut self) -> Result<(), StartError> {
        let by_default = match self.multicast {
            Some(_) => Dissemination::Multicast,
            None => Dissemination::Trees,
        };
        let dissemination = self.dissemination.unwrap_or(by_default);
        match (dissemination, self.multicast, self.bind.ip()) {
            // With trees, too, the multicast group serves to find others.
            (_, Some(_), _) | (Dissemination::Trees, ..) => (),
            (_, None, std::net::IpAddr::V4(interface)) if !interface.is_unspecified() => {
                self.multicast = Some(MulticastPath { group: MULTICAST_GROUP, interface });
            }
            (_, None, _) => return Err(StartError::NoMulticastInterface),
        }
        let loopback = self.bind.ip().is_loopback();
        let multicast_loopback =
            self.multicast.is_none_or(|multicast| multicast.interface.is_loopback());
        if self.group_key.is_none() && !self.credentials.is_certified() {
            if !loopback || !multicast_loopback {
                return Err(StartError::NoGroupKey(self.bind));
            }
            if !self.relay.is_local() {
                return Err(StartError::NoGroupKeyForRelay);
            }
        }
        self.config.link.datagram_bytes = self.datagram_size();
        self.config.multicast.dissemination = dissemination;
        if self.multicast.is_some() && self.config.discovery.turn.is_zero() {
            self.config.discovery.turn = ANNOUNCE_TURN;
        }
        Ok(())
    }

    /// Whether jumbo datagrams are allowed: no datagram size was set, and the member uses neither
    /// loopback nor a relay.
    fn may_use_jumbo(&self) -> bool {
        self.datagram_bytes.is_none() && !self.bind.ip().is_loopback() && !self.relay.is_some()
    }

    /// The size of the largest datagram: the one that was set, or else the default for the address.
    fn datagram_size(&self) -> usize {
        let is_local = self.bind.ip().is_loopback()
            && !self.relay.is_some()
            && loopback_mtu().is_none_or(|mtu| mtu > DATAGRAM_BYTES_LOOPBACK + 48);
        let by_default = if is_local { DATAGRAM_BYTES_LOOPBACK } else { DATAGRAM_BYTES_PATH };
        self.datagram_bytes.unwrap_or(by_default)
    }

    /// Loads any certificates, trust roots and access rules. Uses the certificate's region if none
    /// is set.
    fn load_credentials(&mut self) -> Result<Option<Loaded>, SecurityError> {
        let loaded = self.credentials.load(self.signing_key.is_some())?;
        let Some(loaded) = loaded else { return Ok(None) };
        if self.region.is_empty() {
            self.region = loaded.name.zone().as_str().into();
        }
        self.config.security = Some(Box::new(loaded.security.clone()));
        // Without a key, the member gets the group's by its certificate.
        self.config.link.keyless = self.group_key.is_none();
        Ok(Some(loaded))
    }

    fn load_group_keys(&mut self) -> Result<GroupKeys, KeyError> {
        Ok(match self.group_key.take() {
            Some(Source::Value(keys)) => keys,
            Some(Source::File(path)) => GroupKeys::load(&path)?,
            // With a certificate, the member receives the group's key from another one.
            None => self.user_key.as_ref().map_or_else(GroupKeys::generate, |it| it.keys().clone()),
        })
    }

    /// Loads the member's identity, and checks that the store's log is not another's. It must run
    /// before anything is written to the state directory.
    fn load_signing_key(&self, check_owner: CheckOwner) -> Result<SigningKey, StartError> {
        let key = match &self.signing_key {
            Some(Source::Value(key)) => key.clone(),
            Some(Source::File(path)) => SigningKey::load(path)?,
            None => return Ok(env::crypto::generate_key()),
        };
        if let Some(state) = &self.state {
            check_owner(state, Some(key.member_id()))?;
        }
        Ok(key)
    }

    /// Selects the key generation (epoch) to encrypt with: the configured one if `keys` has it,
    /// otherwise the oldest.
    fn choose_epoch(&mut self, keys: &GroupKeys) {
        let (epochs, epoch) = (keys.epochs(), &mut self.config.link.epoch);
        let is_named = *epoch != Epoch::default() && epochs.contains(epoch);
        if let Some(oldest) = epochs.first().filter(|_| !is_named) {
            *epoch = *oldest;
        }
    }

    /// Reads the saved directives of a certified member with a state file.
    fn read_directives(
        &self,
        keys: &GroupKeys,
        loaded: Option<&Loaded>,
    ) -> Result<Option<Found>, StartError> {
        let (Some(state), Some(loaded)) = (&self.state, loaded) else { return Ok(None) };
        let link = &self.config.link;
        let configured = Saved::hash_of(keys, link.epoch).filter(|_| !link.keyless);
        Found::read(state, configured, &loaded.verifier).map(Some)
    }

    /// Splits the seeds into socket addresses and host names that need DNS resolution.
    fn split_seeds(&self) -> (Vec<SocketAddr>, Vec<HostPort>) {
        let (mut addresses, mut names) = (Vec::new(), Vec::new());
        for seed in &self.seeds {
            match seed {
                Seed::Address(address) => addresses.push(*address),
                Seed::Name(name) => names.push(name.clone()),
            }
        }
        (addresses, names)
    }

    /// The address that the member advertises at the start.
    async fn choose_address(
        &self,
        relays: Option<SocketAddr>,
        own: &BatchedSocket,
    ) -> Result<SocketAddr, StartError> {
        if let Some(address) = relays {
            return Ok(address);
        }
        let io = |source| StartError::Socket { address: self.bind, source };
        let bound = own.local_addr().map_err(io)?;
        match self.advertise {
            Some(address) if address.port() == 0 => {
                return Ok(SocketAddr::new(address.ip(), bound.port()));
            }
            Some(address) => return Ok(address),
            None if !bound.ip().is_unspecified() => return Ok(bound),
            None => (),
        }
        if self.multicast.is_none() && self.seeds.is_empty() {
            return Err(StartError::NothingToAdvertise(bound));
        }
        let (addresses, names) = self.split_seeds();
        Ok(address_monitor::choose(bound, self.multicast, &addresses, names.first()).await)
    }

    fn choose_incarnation(&self) -> Result<Chosen, StartError> {
        let path = self.state.as_deref();
        let state = |source| StartError::State {
            path: path.unwrap_or_else(|| Path::new("")).into(),
            source,
        };
        incarnation::next(path).map_err(state)
    }

    fn recorded(
        &self,
        crypto: RealCrypto,
        alarms: &Arc<Alarms>,
    ) -> Result<(Box<dyn Crypto>, Option<Log>), StartError> {
        let Some(path) = &self.record else { return Ok((env::crypto::for_core(crypto), None)) };
        let log = Log::create(path, alarms)
            .map_err(|source| StartError::Record { path: path.clone(), source })?;
        Ok((Box::new(RecordingCrypto::new(crypto, log.clone())), Some(log)))
    }
}
