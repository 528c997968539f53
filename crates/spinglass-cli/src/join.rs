//! The options for joining a group, and the node that they start.

mod directory;
pub(crate) mod forms;
mod identity;
mod own_member;

use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, UdpSocket};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use clap::{Args, ValueEnum};
use spinglass::internal::{
    as_agent, check_files, meeting_point, with_attributes, with_unsaved_key,
};
use spinglass::{
    Builder, MULTICAST_GROUP, Node, PORT, PathChoice, RelayUrl, ReplyPorts, Seed, StartError, Value,
};
use spinglass_crypto::{SigningKey, beside};
use spinglass_relay::proxy_for;

use self::forms::Seeds;
use self::identity::Identity;
use crate::error::Code;
use crate::help::heading;

/// Options for joining a group.
#[derive(Debug, Clone, Args)]
pub(crate) struct Join {
    /// The address or interface name to listen on for UDP; the port defaults to 7710 [default: the
    /// --interface, or else 127.0.0.1, on port 7710, or on a free port if that is in use]
    #[arg(long, value_name = "ADDRESS[:PORT]", value_parser = forms::bind)]
    #[arg(help_heading = heading::MEMBERSHIP)]
    bind: Option<SocketAddr>,
    /// The address at which other members reach this one, if it differs from --bind; the port
    /// defaults to the bound port
    #[arg(long, value_name = "ADDRESS[:PORT]", value_parser = forms::advertise)]
    #[arg(help_heading = heading::MEMBERSHIP)]
    advertise: Option<SocketAddr>,
    /// Existing members to join, as addresses or host names; the port defaults to 7710 [default:
    /// members saved in the state, members found on the --interface, and, without --bind, port 7710
    /// of this machine]
    #[arg(long, value_name = "HOST[:PORT],...", visible_alias = "join")]
    #[arg(help_heading = heading::MEMBERSHIP)]
    seeds: Vec<Seeds>,
    /// The file with the shared key that encrypts traffic [default: with a certificate, the key is
    /// received from another member; otherwise this user's private key, on loopback only]
    #[arg(long, value_name = "FILE", help_heading = heading::SECURITY)]
    group_key: Option<PathBuf>,
    /// The file with this member's identity key [default: the key saved with the state, or else a
    /// new identity at every start]
    #[arg(long, value_name = "FILE", help_heading = heading::SECURITY)]
    identity: Option<PathBuf>,
    /// The file, or existing directory, in which this member saves its state and the members it
    /// knows; an agent keeps its identity, its services and the store's log next to it
    #[arg(long, value_name = "FILE", help_heading = heading::STORAGE)]
    state: Option<PathBuf>,
    /// The directory for all persistent state, created if it is missing; an alternative to --state
    /// [default: for an agent, one in $STATE_DIRECTORY or ~/.local/state/spinglass]
    #[arg(long, value_name = "DIR", conflicts_with = "state")]
    #[arg(help_heading = heading::STORAGE)]
    data_dir: Option<PathBuf>,
    /// Keep no state on disk: an agent is then a new member at each start, and a restart of all
    /// agents loses the store
    #[arg(long, conflicts_with_all = ["state", "data_dir"], help_heading = heading::STORAGE)]
    in_memory: bool,
    /// Without --identity, generate a key at the first start and save it with the state, so that
    /// the member keeps its id across restarts [default: on for agents]
    #[arg(long, help_heading = heading::STORAGE)]
    keep_identity: bool,
    /// Whether the member runs as an agent (daemon), which keeps its identity.
    #[arg(skip)]
    is_agent: bool,
    /// An agent's attributes from its settings.
    #[arg(skip)]
    attributes: Vec<(String, Value)>,
    /// This member's certificate chain, from `spinglass ca issue`; members without a certificate
    /// are then ignored
    #[arg(long, value_name = "FILE", requires_all = ["trust", "identity"])]
    #[arg(help_heading = heading::SECURITY)]
    certificate: Option<PathBuf>,
    /// Root certificates against which other members are verified; may be repeated
    #[arg(long, value_name = "FILE", requires = "certificate")]
    #[arg(help_heading = heading::SECURITY)]
    trust: Vec<PathBuf>,
    /// A certificate revocation list; may be repeated
    #[arg(long, value_name = "FILE", requires = "certificate")]
    #[arg(help_heading = heading::SECURITY)]
    revoked: Vec<PathBuf>,
    /// The file of access rules, see `spinglass policy` [default: members with a valid certificate
    /// may do everything but replace the rules]
    #[arg(long, value_name = "FILE", requires = "certificate")]
    #[arg(help_heading = heading::SECURITY)]
    policy: Option<PathBuf>,
    /// Rotate the link key when it reaches this age, such as 12h or 1d, if the access rules allow
    /// this member to [default: never]
    #[arg(long, value_name = "TIME", requires = "certificate",
          value_parser = crate::duration::parse_rotation)]
    #[arg(help_heading = heading::SECURITY)]
    rotate_every: Option<Duration>,
    /// This member's region, such as /usa/ithaca; members of one region should be close to each
    /// other on the network [default: the region in the certificate, or /]
    #[arg(long, default_value = "", hide_default_value = true, value_name = "PATH")]
    #[arg(help_heading = heading::MEMBERSHIP)]
    region: String,
    /// This member's name in the table [default: the name in its certificate, or a prefix of its
    /// id]
    #[arg(long, default_value = "", hide_default_value = true)]
    #[arg(help_heading = heading::MEMBERSHIP)]
    name: String,
    /// Use IP multicast on the interface with this address or name; members on that network
    /// discover each other without seeds
    #[arg(long, value_name = "ADDRESS", value_parser = forms::interface)]
    #[arg(help_heading = heading::MEMBERSHIP)]
    interface: Option<Ipv4Addr>,
    /// The IP multicast group [default: 239.192.77.10:7711]
    #[arg(long, value_name = "ADDRESS[:PORT]", requires = "interface", value_parser = forms::group)]
    #[arg(help_heading = heading::MEMBERSHIP)]
    multicast: Option<SocketAddrV4>,
    /// Connect through this relay, over TLS, for networks whose firewall blocks UDP
    #[arg(long, value_name = "wss://HOST[:PORT]")]
    #[arg(help_heading = heading::RELAY)]
    relay: Option<String>,
    /// How other members reach this one
    #[arg(long, value_enum, default_value_t, requires = "relay", value_name = "WAY")]
    #[arg(help_heading = heading::RELAY)]
    path: PathMode,
    /// Root certificates against which the relay's TLS certificate is verified; may be repeated
    /// [default: the system's]
    #[arg(long, value_name = "FILE", requires = "relay")]
    #[arg(help_heading = heading::RELAY)]
    relay_trust: Vec<PathBuf>,
    /// The HTTP proxy on the way to the relay, such as http://USER:PASSWORD@HOST:PORT
    /// [default: $https_proxy or $HTTPS_PROXY, unless $no_proxy or $NO_PROXY names the relay]
    #[arg(long, value_name = "http://HOST:PORT", requires = "relay")]
    #[arg(help_heading = heading::RELAY)]
    relay_proxy: Option<String>,
    /// The maximum size of a datagram, in bytes [default: 1200, more on loopback]
    #[arg(long, value_name = "BYTES", value_parser = forms::length)]
    #[arg(help_heading = heading::TUNING)]
    pub(crate) datagram: Option<usize>,
    /// Publish at most this many bytes per second, such as 500k or 64M
    #[arg(long, value_name = "BYTES", value_parser = forms::size)]
    #[arg(help_heading = heading::TUNING)]
    pace: Option<u64>,
    /// Receive at most this many bytes per second; messages above the limit are reported as gaps
    #[arg(long, value_name = "BYTES", value_parser = forms::size)]
    #[arg(help_heading = heading::TUNING)]
    receive_max: Option<u64>,
    /// Track this many streams in full, one for each sender and topic in use [default: 65536]
    #[arg(long, value_name = "STREAMS", help_heading = heading::TUNING)]
    streams_max: Option<usize>,
    /// Admit this many members to a region, and zones to a zone [default: 4096]
    #[arg(long, value_name = "MEMBERS", help_heading = heading::TUNING)]
    region_max: Option<usize>,
    /// Keep the records of this many members: the region's, and all senders [default: 32768]
    #[arg(long, value_name = "MEMBERS", help_heading = heading::TUNING)]
    members_max: Option<usize>,
    /// Hold this many bytes for repair, half of them for retained messages [default: 32M]
    #[arg(long, value_name = "BYTES", value_parser = forms::length)]
    #[arg(help_heading = heading::TUNING)]
    buffer_max: Option<usize>,
    /// Keep this many bytes of published messages on disk, for subscribers that are behind
    /// [default: 4G, or a tenth of the free space]
    #[arg(long, value_name = "BYTES", value_parser = forms::length)]
    #[arg(help_heading = heading::TUNING)]
    history_max: Option<usize>,
    /// Keep a published message for this long at most [default: 24h]
    #[arg(long, value_name = "TIME", value_parser = crate::duration::parse)]
    #[arg(help_heading = heading::TUNING)]
    history_age: Option<Duration>,
    /// Send packets to other regions twice if links have room, and wait longer before a repair
    #[arg(long, help_heading = heading::TUNING)]
    wan: bool,
    /// The reliability target: 6 means that a member misses a message with a probability of 10^-6
    #[arg(long, value_name = "NINES", value_parser = clap::value_parser!(u8).range(1..=15))]
    #[arg(help_heading = heading::TUNING)]
    nines: Option<u8>,
    /// When to receive replies on extra ports that change every few seconds, as a defence against
    /// floods; the firewall must then allow incoming UDP on the ephemeral ports
    #[arg(long, value_enum, value_name = "WHEN", default_value_t = ReplyPortsMode::Flooded)]
    #[arg(help_heading = heading::TUNING)]
    reply_ports: ReplyPortsMode,
    /// Record this member's inputs and outputs for `spinglass replay`; the file contains
    /// unencrypted messages
    #[arg(long, value_name = "FILE", help_heading = heading::OBSERVABILITY)]
    record: Option<PathBuf>,
}

/// Selects whether peers reach this member directly or through its relay.
#[derive(Debug, Clone, Copy, Default, ValueEnum)]
enum PathMode {
    /// Through the relay until a direct path is found, perhaps through NAT
    #[default]
    Auto,
    /// Always directly
    Direct,
    /// Always through the relay
    Relay,
}

/// Selects when to open extra ports for replies, which protect them from a flood on the main port.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum ReplyPortsMode {
    /// Never
    Never,
    /// While datagrams that no member sent flood the member
    Flooded,
    /// Always
    Always,
}

impl From<ReplyPortsMode> for ReplyPorts {
    fn from(when: ReplyPortsMode) -> Self {
        match when {
            ReplyPortsMode::Never => Self::Never,
            ReplyPortsMode::Flooded => Self::WhenFlooded,
            ReplyPortsMode::Always => Self::Always,
        }
    }
}

/// The divisor that derives the burst size from the send rate limit (`--pace`). The resulting burst
/// is much more than one clock tick's data.
const BURST_PER_SECOND: u64 = 50;
/// The minimum burst size of the send rate limit in bytes, enough for the largest datagram.
const BURST_MIN: u64 = 65_536;

impl Join {
    /// Returns the state file's path with `suffix` appended, or `None` if no state is kept.
    pub(crate) fn state_sibling(&self, suffix: &str) -> Option<PathBuf> {
        Some(beside(&self.state_path()?, suffix))
    }

    /// The state file, from `--state` or `--data-dir`.
    fn state_path(&self) -> Option<PathBuf> {
        let is_directory =
            |path: &PathBuf| path.is_dir() || path.as_os_str().as_encoded_bytes().ends_with(b"/");
        match (&self.data_dir, &self.state) {
            (Some(directory), _) => Some(directory.join(directory::STATE_FILE)),
            (None, Some(state)) if is_directory(state) => Some(state.join(directory::STATE_FILE)),
            (None, state) => state.clone(),
        }
    }

    /// Creates any missing state directory, and starts a node that joins the fleet with these
    /// options.
    ///
    /// # Errors
    /// An option is invalid, or the machine lacks what it needs.
    pub(crate) async fn start(&self) -> Result<Node> {
        crate::logs::show_warnings();
        self.create_directory()?;
        let identity = &self.choose_identity()?;
        let (default, seeds) = (self.address(), self.seeds());
        let builder = self.builder(Some(default), &seeds, identity);
        let started = match self.bind {
            Some(_) => builder.start().await,
            None if !self.is_agent => builder.borrow(default).start().await,
            // An agent that may use any port leaves the usual one to the scripts that meet there.
            None if UdpSocket::bind(default).is_err_and(|it| it.kind() == ErrorKind::AddrInUse) => {
                Err(StartError::AddressInUse(default))
            }
            None => builder.start().await,
        };
        let node = match started {
            Err(StartError::AddressInUse(_)) if self.bind.is_none() => {
                let seeds = if seeds.is_empty() { vec![Seed::Address(default)] } else { seeds };
                // Without an address, the member follows its seeds from loopback to their network.
                let bind = self.interface.map(|ip| (ip, 0).into());
                self.builder(bind, &seeds, identity).start().await
            }
            other => other,
        };
        node.context("cannot join the group")
    }

    fn choose_identity(&self) -> Result<Identity> {
        if let Some(file) = &self.identity {
            return Ok(Identity::File(file.clone()));
        }
        match self.state_path() {
            Some(state) if self.keep_identity || self.is_agent => identity::kept_beside(&state),
            None if self.keep_identity && !self.is_agent => {
                bail!(Code::Usage.with("--keep-identity needs --state or --data-dir"))
            }
            _ => Ok(Identity::New),
        }
    }

    /// Whether `--seeds` lists at least one member to join through.
    pub(crate) fn has_seeds(&self) -> bool {
        self.seeds.iter().any(|seeds| !seeds.0.is_empty())
    }

    /// Validates the join options, without reading files or opening sockets.
    ///
    /// # Errors
    /// A node would not start with them.
    pub(crate) fn check(&self) -> Result<(), StartError> {
        self.builder(Some(self.address()), &self.seeds(), &Identity::New).check()
    }

    /// The files of keys, certificates and rules.
    pub(crate) fn files(&self) -> impl Iterator<Item = &PathBuf> {
        let single = [&self.group_key, &self.identity, &self.certificate, &self.policy];
        single.into_iter().flatten().chain(&self.trust).chain(&self.revoked)
    }

    /// Loads the [`files`](Self::files).
    pub(crate) fn check_files(&self) -> Result<(), StartError> {
        let identity = self.identity.clone().map_or(Identity::New, Identity::File);
        check_files(self.builder(Some(self.address()), &[], &identity))
    }

    fn address(&self) -> SocketAddr {
        let ip = self.interface.unwrap_or(Ipv4Addr::LOCALHOST).into();
        match self.bind {
            Some(address) => address,
            None if self.has_key() => SocketAddr::new(ip, PORT),
            None => meeting_point(ip),
        }
    }

    /// Whether the options give a group key, or a certificate that brings one.
    const fn has_key(&self) -> bool {
        self.group_key.is_some() || self.certificate.is_some()
    }

    fn seeds(&self) -> Vec<Seed> {
        self.seeds.iter().flat_map(|seeds| seeds.0.clone()).collect()
    }

    fn builder(&self, bind: Option<SocketAddr>, seeds: &[Seed], identity: &Identity) -> Builder {
        let mut builder = Node::builder()
            .seeds(seeds.iter().cloned())
            .region(self.region.as_str())
            .name(self.name.as_str())
            .reply_ports(self.reply_ports.into());
        if let Some(address) = bind {
            builder = builder.bind(address);
        }
        if self.is_agent {
            builder = with_attributes(as_agent(builder), &self.attributes);
        }
        if self.wan {
            builder = builder.wan();
        }
        if let Some(address) = self.advertise {
            builder = builder.advertise(address);
        }
        if let Some(path) = &self.group_key {
            builder = builder.group_key_file(path);
        }
        builder = match identity {
            Identity::New => builder,
            Identity::File(path) => builder.signing_key_file(path),
            Identity::Unsaved(key) => with_unsaved_key(builder, SigningKey::clone(key)),
        };
        if let Some(path) = &self.certificate {
            builder = builder.certificate_file(path);
        }
        builder = self.trust.iter().fold(builder, Builder::trust_file);
        builder = self.revoked.iter().fold(builder, Builder::revocations_file);
        if let Some(path) = &self.policy {
            builder = builder.policy_file(path);
        }
        if let Some(time) = self.rotate_every {
            builder = builder.rotate_every(time);
        }
        if let Some(path) = self.state_path() {
            builder = builder.state_file(path);
        }
        if let Some(interface) = self.interface {
            builder = builder.multicast(self.multicast.unwrap_or(MULTICAST_GROUP), interface);
        }
        if let Some(url) = &self.relay {
            builder = builder.path(match self.path {
                PathMode::Auto => PathChoice::Auto,
                PathMode::Direct => PathChoice::Direct,
                PathMode::Relay => PathChoice::Relay,
            });
            builder = self.relay_trust.iter().fold(builder.relay(url), Builder::relay_trust_file);
            let url: Option<RelayUrl> = url.parse().ok();
            let default = || proxy_for(&url?, |name| std::env::var(name).ok());
            let given = self.relay_proxy.clone().filter(|proxy| !proxy.trim().is_empty());
            if let Some(proxy) = given.or_else(default) {
                builder = builder.relay_proxy(proxy);
            }
        }
        if let Some(bytes) = self.datagram {
            builder = builder.datagram_bytes(bytes);
        }
        if let Some(bytes) = self.pace {
            let burst = (bytes / BURST_PER_SECOND).max(BURST_MIN);
            builder = builder.pace(bytes, usize::try_from(burst).unwrap_or(usize::MAX));
        }
        if let Some(bytes) = self.receive_max {
            builder = builder.receive_rate_max(bytes);
        }
        builder = self.streams_max.into_iter().fold(builder, Builder::streams_max);
        builder = self.region_max.into_iter().fold(builder, Builder::region_max);
        builder = self.members_max.into_iter().fold(builder, Builder::members_max);
        builder = self.buffer_max.into_iter().fold(builder, Builder::buffer_bytes_max);
        builder = self.history_max.into_iter().fold(builder, Builder::history_bytes_max);
        builder = self.history_age.into_iter().fold(builder, Builder::history_age_max);
        if let Some(nines) = self.nines {
            builder = builder.reliability(nines);
        }
        if let Some(path) = &self.record {
            builder = builder.record(path);
        }
        builder
    }
}

/// Checks that no region conflict isolates this member. Members cannot communicate if one's region
/// lies within the other's.
///
/// # Errors
/// Another member has answered, but its region contains this member's, or lies within it.
pub(crate) async fn check_region_conflict(node: &Node) -> Result<()> {
    let region = node.region_in_the_way().await;
    match region.filter(|_| node.member_count() == 1) {
        Some(region) => bail!(
            "another member is in the region {region}, which contains this one's or lies in it: \
             give --region {region}, or --socket to go through an agent"
        ),
        None => Ok(()),
    }
}

/// Waits until the node knows `members` members, and returns whether it did within `timeout`; the
/// fleet may have no others.
pub(crate) async fn meet(node: &Node, members: usize, timeout: Duration) -> bool {
    matches!(tokio::time::timeout(timeout, node.wait_for_members(members)).await, Ok(Ok(())))
}

/// Waits up to three seconds until a new member knows its region's subscribers. The wait is bounded
/// because a failed zone representative can delay it.
pub(crate) async fn synchronize(node: &Node) {
    let _ = tokio::time::timeout(Duration::from_secs(3), node.wait_until_synchronized()).await;
}
