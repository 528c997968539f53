//! The builder that configures and starts a member.

mod agent;
mod local;
mod local_seeds;
pub(crate) mod store_owner;

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::crypto::{Crypto, Epoch, Salt};
use spinglass_core::table::ZonePath;
use spinglass_core::{
    Config, Dissemination, Driver, Identity, MulticastConfig, Node as CoreNode, Reliability,
};
use spinglass_crypto::internal::{Mirror, Saved};
use spinglass_crypto::{GroupKeys, KeyError, RealCrypto, SigningKey};

pub(crate) use self::local::AGENT_KEY;
use crate::account::key::UserKey;
use crate::alarms::Alarms;
use crate::connection::{ConnectionLayer, Connections};
use crate::delivery::names::Names;
use crate::delivery::subscription::Limits;
use crate::env::{self, Scoped};
use crate::error::{SeedError, StartError};
use crate::history;
use crate::member_names::NamesFile;
use crate::monitors::address_monitor::{self, AddressMonitor};
use crate::monitors::borrowed_port::Bound;
use crate::monitors::{self, Reachability};
use crate::net::interfaces::loopback_mtu;
use crate::net::relay::{RelayPlan, RelayStart};
use crate::net::reply_ports::{ReplyPorts, ReplySockets};
use crate::net::seed::{HostPort, Seed};
use crate::net::socket::{BatchedSocket, MulticastPath};
use crate::node::fleet::Seeds;
use crate::node::{Node, NodeInfo, Shared};
use crate::ordered::Registry;
use crate::pubsub::causal::Causes;
use crate::runtime::clock::{self, Clock};
use crate::runtime::directive_file::Found;
use crate::runtime::exchange::Exchange;
use crate::runtime::faults::Dropper;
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
use crate::security::{self, CredentialFiles, Loaded, Rulebook, SecurityError};
use crate::{rpc, services};

/// The default IP multicast group, from the addresses for an organisation's own use (RFC 2365).
pub const MULTICAST_GROUP: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::new(239, 192, 77, 10), 7711);
/// The default maximum datagram size in bytes, small enough for any network path.
pub const DATAGRAM_BYTES_PATH: usize = 1200;
/// The default maximum datagram size on loopback, whose packets may have 64 KiB: fewer, larger
/// datagrams cost less per byte.
pub const DATAGRAM_BYTES_LOOPBACK: usize = 60_000;

/// The length of a time slot in which members may announce themselves by IP multicast. About one
/// announcement is sent every 10 s [van Renesse et al. 1998, section 6].
const ANNOUNCE_TURN: Duration = Duration::from_secs(1);
/// The default limit on events queued for a subscriber: a third of a second at 400,000 events per
/// second.
const SUBSCRIPTION_EVENTS_MAX: usize = 1 << 17;
/// The default limit on the bytes of messages queued for a subscriber.
const SUBSCRIPTION_BYTES_MAX: usize = 64 << 20;
/// The default limits of a publisher's history.
const HISTORY_BYTES: usize = 32 << 20;
const HISTORY_AGE: Duration = Duration::from_secs(15 * 60);

/// A key, or the file to read it from.
#[derive(Debug)]
enum Source<K> {
    Value(K),
    File(PathBuf),
}

/// Configures and starts a member of the fleet. Created by [`Node::builder`].
#[derive(Debug)]
#[must_use = "nothing happens until it is started"]
pub struct Builder {
    bind: SocketAddr,
    /// Whether `bind` was called.
    is_bound: bool,
    /// Whether the bind address is held only until another member on this machine claims it.
    is_borrowed: bool,
    /// The port on loopback at which members without an agent meet.
    usual_port: u16,
    advertise: Option<SocketAddr>,
    seeds: Vec<Seed>,
    bad_seed: Option<SeedError>,
    region: String,
    name: String,
    group_key: Option<Source<GroupKeys>>,
    /// The key that stands in for a group key. It is set during the start.
    user_key: Option<UserKey>,
    signing_key: Option<Source<SigningKey>>,
    /// Whether the signing key has yet to be written beside the state file.
    is_key_unsaved: bool,
    is_agent: bool,
    state: Option<PathBuf>,
    config: Config,
    datagram_bytes: Option<usize>,
    dissemination: Option<Dissemination>,
    multicast: Option<MulticastPath>,
    limits: Limits,
    history: (usize, Duration),
    topic_names_max: Option<usize>,
    record: Option<PathBuf>,
    drops: Option<(f64, u64)>,
    reply_ports: ReplyPorts,
    credentials: CredentialFiles,
    pub(crate) relay: RelayPlan,
}

impl Default for Builder {
    fn default() -> Self {
        let limits = Limits { events: SUBSCRIPTION_EVENTS_MAX, bytes: SUBSCRIPTION_BYTES_MAX };
        Self {
            bind: (Ipv4Addr::LOCALHOST, 0).into(),
            is_bound: false,
            is_borrowed: false,
            usual_port: crate::PORT,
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
            state: None,
            config: Config::default(),
            datagram_bytes: None,
            dissemination: None,
            multicast: None,
            limits,
            history: (HISTORY_BYTES, HISTORY_AGE),
            topic_names_max: None,
            record: None,
            drops: None,
            reply_ports: ReplyPorts::default(),
            credentials: CredentialFiles::default(),
            relay: RelayPlan::default(),
        }
    }
}

impl Builder {
    // --- address

    /// Sets the UDP address to bind. Default: 127.0.0.1 at any port, or at [`PORT`](crate::PORT) if
    /// that is a [seed](Self::seeds) and free, held temporarily as with [`borrow`](Self::borrow).
    /// A member with a key leaves that default for the network if its fleet has other machines.
    pub const fn bind(mut self, address: SocketAddr) -> Self {
        self.bind = address;
        (self.is_bound, self.is_borrowed) = (true, false);
        self
    }

    /// Binds a seed's address temporarily: when another member on this machine [binds](Self::bind)
    /// it, this one moves to a free port. A program can thus act as a seed without keeping the
    /// machine's agent from starting. The move happens only on Linux, and not if the member has a
    /// relay or a port to [advertise](Self::advertise).
    pub const fn borrow(mut self, address: SocketAddr) -> Self {
        self.bind = address;
        (self.is_bound, self.is_borrowed) = (true, true);
        self
    }

    /// The address at which others reach this member, if it is not the one that the member is bound
    /// to. With port 0, the port is the one that the member is bound to.
    pub const fn advertise(mut self, address: SocketAddr) -> Self {
        self.advertise = Some(address);
        self
    }

    /// Adds existing members to join the fleet through; one that answers is enough. Default: none,
    /// which suits the first member, and one that remembers its peers
    /// ([`state_file`](Self::state_file)) or discovers them on its network
    /// ([`multicast`](Self::multicast)).
    ///
    /// A name is looked up once the node runs, and again while no member answers at its addresses.
    /// For a member with a key, a seed on loopback stands for the agent that has this port on this
    /// machine, at whichever address. If that agent is on a network, the member takes its region
    /// unless it sets one.
    pub fn seeds<S: Into<Seed>>(mut self, seeds: impl IntoIterator<Item = S>) -> Self {
        self.seeds.extend(seeds.into_iter().map(Into::into));
        self
    }

    /// Adds seeds given as strings, such as `agents.example.org:7710`. Starting fails if one is
    /// neither an address nor a host name.
    pub fn seed_names<'a>(mut self, seeds: impl IntoIterator<Item = &'a str>) -> Self {
        for seed in seeds {
            match seed.parse() {
                Ok(seed) => self.seeds.push(seed),
                Err(error) => self.bad_seed = Some(error),
            }
        }
        self
    }

    /// Sets the member's human-readable name, shown as `id` in its membership table row. Default:
    /// the first eight digits of its [`id`](Node::id). With a
    /// [`certificate_file`](Self::certificate_file), the certificate's name is the default and the
    /// only one allowed.
    pub fn name(mut self, name: impl Into<String>) -> Self {
        self.name = name.into();
        self
    }

    /// Sets the region, such as `/usa/ithaca`: nearby members that hold each other's table rows.
    /// Default: `/`, one region for all. With a certificate, only the region that it names is used.
    ///
    /// A member without a region, a key, or a seed on another machine joins the group of this
    /// machine's agent, if there is one: it takes the agent's region, and joins by the agent's
    /// address. To keep a member by itself, set `/`.
    pub fn region(mut self, region: impl Into<String>) -> Self {
        self.region = region.into();
        self
    }

    // --- identity

    /// Sets the shared secret keys that encrypt the fleet's traffic. Default: on loopback, a
    /// private key that this user's programs share, which is made at first use in
    /// `$XDG_STATE_HOME/spinglass`; elsewhere none.
    pub fn group_key(mut self, keys: GroupKeys) -> Self {
        self.group_key = Some(Source::Value(keys));
        self
    }

    /// Sets the file from which to load the shared secret keys that encrypt the fleet's traffic.
    pub fn group_key_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.group_key = Some(Source::File(path.into()));
        self
    }

    /// Sets this member's private identity key. By default each start generates a new key, and thus
    /// a new member id.
    pub fn signing_key(mut self, key: SigningKey) -> Self {
        self.signing_key = Some(Source::Value(key));
        self
    }

    /// The file that holds this member's private key. It is locked while the member runs, so that
    /// no second one starts with the same identity.
    pub fn signing_key_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.signing_key = Some(Source::File(path.into()));
        self
    }

    /// The file with this member's certificates, in PEM: its own first, then the certifiers between
    /// it and a root. It requires the certificate's key
    /// ([`signing_key_file`](Self::signing_key_file)) and roots to check other members
    /// ([`trust_file`](Self::trust_file)).
    ///
    /// The member is then in *certified mode*: it accepts only members with valid certificates, and
    /// does not start without one. Default: none; every member with the group's key is accepted.
    pub fn certificate_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.credentials.certificate = Some(path.into());
        self
    }

    /// Adds a PEM file of root certificates that this member trusts. May be called more than once.
    pub fn trust_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.credentials.trust.push(path.into());
        self
    }

    /// Adds a certificate revocation list (an X.509 CRL in PEM), which is read at startup. May be
    /// called more than once.
    pub fn revocations_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.credentials.revoked.push(path.into());
        self
    }

    /// Sets the file of access rules for members with certificates; see
    /// [`PolicyFile`](crate::PolicyFile). Default: everything is allowed.
    pub fn policy_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.credentials.policy = Some(path.into());
        self
    }

    /// The file that stores this member's last incarnation. It is made if it is missing; for a
    /// folder, it is the file `state` in it. If it can't be written, the member runs all the same,
    /// raises an alarm, and tries again.
    ///
    /// A second file, with `.peers` after its name, stores the members that this one knew: agents
    /// of its region and representatives of other zones, at most 576 addresses. They serve as
    /// seeds, so that a system that was down as a whole forms again by itself.
    ///
    /// The files with `.functions` and `.losses` keep summary functions, and alarms about losses.
    ///
    /// With a [certificate](Self::certificate_file), the file with `.directives` has the
    /// [directives](crate::Directives) in force and the current link key, which apply from the
    /// start. The member does not start if that file is damaged.
    ///
    /// With a [signing key](Self::signing_key_file) that stays the same, files with `.store` after
    /// its name have the fleet's [`Store`](crate::Store). A lock on the file with `.lock` keeps a
    /// second member from starting with the same state. A member with another key than the one that
    /// wrote the store's log [does not start](StartError::ForeignLog).
    ///
    /// Without it, a member with its own key waits at its start until the next second of the wall
    /// clock begins, so that each start has another incarnation.
    pub fn state_file(mut self, path: impl Into<PathBuf>) -> Self {
        let path = path.into();
        self.state = Some(if path.is_dir() { path.join("state") } else { path });
        self
    }

    // --- protocol

    /// Selects the multicast settings for a LAN, with about a millisecond between members. This is
    /// the default.
    pub const fn lan(mut self) -> Self {
        self.config.multicast = MulticastConfig::lan();
        self
    }

    /// Selects the multicast settings for a WAN, with tens of milliseconds between members.
    pub const fn wan(mut self) -> Self {
        self.config.multicast = MulticastConfig::wan();
        self
    }

    /// Replaces the entire protocol configuration. The datagram size and dissemination mode still
    /// come from this builder's own settings and defaults.
    pub fn config(mut self, config: Config) -> Self {
        self.config = config;
        self
    }

    /// The largest datagram this member makes. Default: [`DATAGRAM_BYTES_LOOPBACK`] if it is bound
    /// to loopback and there is no relay, else [`DATAGRAM_BYTES_PATH`]. Unless this is set, fast
    /// streams also use jumbo frames on hops where probes of that size get through.
    pub const fn datagram_bytes(mut self, bytes: usize) -> Self {
        self.datagram_bytes = Some(bytes);
        self
    }

    /// Sets how new packets are spread to members. Default: IP multicast if
    /// [`multicast`](Self::multicast) is set, else forwarding trees.
    pub const fn dissemination(mut self, dissemination: Dissemination) -> Self {
        self.dissemination = Some(dissemination);
        self
    }

    /// The IP multicast group, usually [`MULTICAST_GROUP`], and the address of the interface that
    /// sends and receives it. Members on one network find each other by it, without seeds.
    pub const fn multicast(mut self, group: SocketAddrV4, interface: Ipv4Addr) -> Self {
        self.multicast = Some(MulticastPath { group, interface });
        self
    }

    /// Sets the maximum publish rate, and the burst size after an idle period. Default: 1 GiB/s, 1
    /// MiB. Below the maximum, flow control finds the rate that most receivers sustain; without
    /// their feedback, the default is 64 MiB/s. The burst should cover 2 ms at that rate, or timer
    /// resolution limits the rate.
    pub const fn pace(mut self, bytes_per_second: u64, burst_bytes: usize) -> Self {
        self.config.multicast.send_rate = bytes_per_second;
        self.config.multicast.send_burst_bytes = burst_bytes;
        self
    }

    /// Disables flow control and publishes at the rate set by [`pace`](Self::pace). For
    /// experiments, and for applications that throttle themselves on their receivers' replies.
    pub const fn fixed_pace(mut self) -> Self {
        self.config.fixed_pace = true;
        self
    }

    /// Limits the total bytes per second that other members may send to this one. Default: 0, which
    /// means no limit. Above the limit, the busier streams skip packets evenly, and those are
    /// reported as gaps. Allow several times the usual traffic, to leave room for retransmissions.
    pub const fn receive_rate_max(mut self, bytes_per_second: u64) -> Self {
        self.config.multicast.receive_rate_max = bytes_per_second;
        self
    }

    /// Sets how many incoming streams (one per sender and topic) are fully tracked. Default:
    /// 65,536. Beyond that, lost packets of the quietest streams are reported as gaps.
    pub const fn streams_max(mut self, streams: usize) -> Self {
        self.config.multicast.streams_max = streams;
        self
    }

    /// Sets the maximum number of members in a region, and of child zones in a zone. Default:
    /// 4,096. Further ones are refused.
    pub const fn region_max(mut self, members: usize) -> Self {
        self.config.table.rows_max = members;
        self
    }

    /// Sets how many signed member records (of region peers and all senders) are cached. Default:
    /// 32,768. Beyond that, the oldest are evicted and fetched again when needed.
    pub const fn members_max(mut self, members: usize) -> Self {
        self.config.members.records_max = members;
        self
    }

    /// Sets the size of the buffer that holds packets for retransmission. Retained messages may use
    /// half of it. Default: 32 MiB.
    pub const fn buffer_bytes_max(mut self, bytes: usize) -> Self {
        self.config.multicast.buffer_bytes_max = bytes;
        self
    }

    /// Sets the memory in which this node keeps the messages that it has published, for subscribers
    /// that have missed them in an outage. With 0 it keeps none. Default: 32 MiB.
    pub const fn history_bytes_max(mut self, bytes: usize) -> Self {
        self.history.0 = bytes;
        self
    }

    /// Sets for how long a message stays in this node's history at most. Default: 15 minutes.
    pub const fn history_age_max(mut self, age: Duration) -> Self {
        self.history.1 = age;
        self
    }

    /// Sets the target probability that a given member misses a given message to `10^-nines`.
    pub const fn reliability(mut self, nines: u8) -> Self {
        self.config.multicast.reliability = Reliability { nines };
        self
    }

    /// The most events and bytes that may wait for each subscriber. Further ones are dropped and
    /// reported as [`Event::Lagged`](crate::Event::Lagged). Default: 131,072 events, 64 MiB of
    /// messages.
    pub const fn subscription_limits(mut self, events: usize, bytes: usize) -> Self {
        self.limits = Limits { events, bytes };
        self
    }

    /// Lowers the limit on cached unused topic names, so that a small simulation can reach it.
    #[cfg(feature = "simulation")]
    #[doc(hidden)]
    pub const fn topic_names_max(mut self, names: usize) -> Self {
        self.topic_names_max = Some(names);
        self
    }

    /// Records everything that the member does to a file, for a replay. The file holds messages in
    /// the clear, and no keys.
    pub fn record(mut self, path: impl Into<PathBuf>) -> Self {
        self.record = Some(path.into());
        self
    }

    /// Rotates the fleet's shared encryption key once it is `time` old (at least 10 s). Requires
    /// certificates, and access rules that let this member rotate. Default: never.
    pub const fn rotate_every(mut self, time: Duration) -> Self {
        self.config.link.rotate_every = time;
        self
    }

    /// Drops received datagrams on purpose, each with this probability: for demonstrations. See
    /// [`Node::drop_packets`], which changes it.
    pub const fn drop_probability(mut self, probability: f64, seed: u64) -> Self {
        self.drops = Some((probability, seed));
        self
    }

    /// Sets when this member receives replies on separate ephemeral ports, which change every few
    /// seconds. Default: while it is flooded with traffic. Other members must be able to reach
    /// these ports as they reach the main one. If a firewall blocks them, the member detects that
    /// and uses them only every other time. They are not used behind a relay, or if the member
    /// binds one address and [advertises](Self::advertise) another.
    pub const fn reply_ports(mut self, reply_ports: ReplyPorts) -> Self {
        self.reply_ports = reply_ports;
        self
    }

    /// Checks the values that need neither files nor sockets, without starting the member.
    ///
    /// # Errors
    /// [`start`](Self::start) would refuse them.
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

    pub(crate) fn with_unsaved_key(mut self, key: SigningKey) -> Self {
        self.is_key_unsaved = true;
        self.signing_key(key)
    }

    pub(crate) const fn for_agent(mut self) -> Self {
        self.is_agent = true;
        self
    }

    pub(crate) fn check_files(mut self) -> Result<(), StartError> {
        self.load_signing_key()?;
        self.load_credentials()?;
        self.load_group_keys()?;
        Ok(())
    }

    /// Starts the member, on the tokio runtime that this is called in.
    ///
    /// # Errors
    /// A setting or the machine makes it impossible: see [`StartError`].
    pub async fn start(mut self) -> Result<Node, StartError> {
        if let Some(error) = self.bad_seed.take() {
            return Err(error.into());
        }
        self.avoid_other_accounts();
        let agent_alarm = self.join_agent().await;
        let local_agent = self.follow_local_agent();
        let development = self.group_key.is_none() && !self.credentials.is_certified();
        let is_ephemeral = self.signing_key.is_none();
        let is_forgetful = self.signing_key.is_some() && self.state.is_none();
        // A node whose identity changes at each start cannot resume from its stored log.
        let store_file = self.state.as_deref().filter(|_| self.signing_key.is_some());
        let store_file = store_file.map(store_owner::log_beside);
        let fleet_name = self.fleet_name();
        let loopback = self.resolve_local_seeds().await;
        let dropper = self.dropper()?;
        self.choose_path()?;
        if development && self.user_key.is_none() {
            self.user_key = Some(UserKey::load()?);
        }
        let signing_key = self.load_signing_key()?;
        let state_lock = match &self.state {
            Some(state) => state_lock::acquire(state).await?,
            None => None,
        };
        let identity_lock = self.lock_identity().await?;
        let loaded = self.load_credentials()?;
        let watched = loaded.as_ref().map(|loaded| (loaded.marks.clone(), loaded.holds));
        let rules = Rulebook::new(loaded.as_ref().and_then(Loaded::rules));
        let group_keys = self.load_group_keys()?;
        self.choose_epoch(&group_keys);
        let mut found = self.read_directives(&group_keys, loaded.as_ref())?;
        let link_keys = found.as_mut().and_then(Found::take_key);
        link_keys.iter().for_each(|keys| self.choose_epoch(keys));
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
            StateFile::open(path, incarnation, unwritten.as_ref(), (&alarms, clock.monotonic()))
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
        driver.keep_history(clock.now(), self.history.0, self.history.1);
        if let Some(limit) = self.topic_names_max {
            driver.limit_topic_names(clock.now(), limit);
        }
        let (directive_file, directives_saved) = found
            .map(|(found, mirror)| found.restore((&mut driver, clock.now()), mirror, &alarms))
            .unzip();
        let function_file = self
            .state
            .as_deref()
            .map(|state| FunctionFile::restore(state, &mut driver, clock.now(), &alarms));
        if let Some(state) = &self.state {
            alarms.save_losses(state);
        }
        let exchange = Arc::new(Exchange::new(rules, Names::new(self.topic_names_max), alarms));
        let shared = Shared {
            exchange: Arc::clone(&exchange),
            limits: self.limits,
            signer,
            registry: Registry::default(),
            causes: Causes::default(),
            services: services::Shared::default(),
            store_file,
            fleet_name,
            has_agent_with_store: local_agent.as_ref().is_some_and(|it| it.mark.may_have_store()),
            directives_saved,
            functions_saved: function_file.as_ref().map(FunctionFile::progress),
            user_key: self.user_key.as_ref().map(|key| key.keys().clone()),
            remembered: known_before,
            seeds: other_seeds,
            rejoin_users: Arc::default(),
            path_question: Default::default(),
            rpc: rpc::Service::new(
                clock,
                env::random(),
                self.state.as_deref().map(rpc::saved::SavedJobs::beside),
            ),
            connections: Connections::new(clock, env::random()),
            state_lock: state_lock.as_ref().map(Arc::downgrade).unwrap_or_default(),
        };
        let shared = Arc::new(shared);
        agent_alarm.into_iter().for_each(|alarm| shared.alarms.raise(alarm));
        let mut host = RuntimeHost::new(own, multicast, self.replies(address));
        let (reads, wanted_reads) = tokio::sync::mpsc::unbounded_channel();
        host.hub = Hub::new(exchange.names.clone()).with_history(reads, &exchange);
        let mut background = vec![Scoped::spawn(history::run(Arc::clone(&shared), wanted_reads))];
        background.push(Scoped::spawn(rpc::saved::resume(Arc::clone(&shared))));
        background.push(Scoped::spawn(rpc::overview::answer_calls(Arc::clone(&shared))));
        host.by_relay = relays.is_some();
        host.tunnel = relay.map(|relay| relay.keep(&mut background));
        host.wants_relay = host.tunnel.is_some();
        let prober = Prober::new(driver.node(), self.addressing(), seed);
        let (task, node_status) = Task::new(driver, host, clock, exchange, dropper, prober);
        let task = task.with_directive_file(directive_file).with_function_file(function_file);
        let task = task.with_layer(ConnectionLayer::new(&shared.connections, &shared.signer));
        let task = task.with_layer(rpc::RpcLayer(Arc::clone(&shared)));
        let seeds = (self.seeds.clone(), names);
        monitors::spawn(address, self.reached(bound), seeds, (&shared, &mut background));
        background
            .push(Scoped::spawn(clock::watch(node_status.clone(), Arc::clone(&shared.alarms))));
        let names_file =
            self.state.as_ref().and_then(|it| NamesFile::open(it, &shared.member_names));
        background.extend(names_file.map(|file| Scoped::spawn(file.keep_saved())));
        if let Some((marks, holds)) = watched {
            let credentials = self.credentials.clone();
            background.push(Scoped::spawn(security::watch(
                credentials,
                marks,
                holds,
                Arc::clone(&shared),
            )));
        }
        if let Some(state) = self.state.as_deref().filter(|_| self.is_key_unsaved) {
            let (key, disk) =
                (Arc::clone(&shared.signer), crate::storage::Disk::new(&shared.alarms));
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
        env::spawn(task.with(state_file, (state_lock, identity_lock), background).run());
        Ok(Node::new(shared, node_status, known))
    }

    // --- steps of a start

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
    fn load_signing_key(&self) -> Result<SigningKey, StartError> {
        let key = match &self.signing_key {
            Some(Source::Value(key)) => key.clone(),
            Some(Source::File(path)) => SigningKey::load(path)?,
            None => return Ok(env::crypto::generate_key()),
        };
        if let Some(state) = &self.state {
            store_owner::check_store_owner(state, Some(key.member_id()))?;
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
        Ok(address_monitor::choose(bound, self.multicast, (&addresses, names.first())).await)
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
