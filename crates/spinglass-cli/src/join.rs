//! The options for taking part in a group, and the node that they start.

pub(crate) mod forms;
mod how;
mod identity;

use std::fs;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use clap::{Args, ValueEnum};
use forms::Seeds;
use spinglass::{
    Builder, MULTICAST_GROUP, Node, PORT, PathChoice, RelayUrl, ReplyPorts, Seed, StartError,
};
use spinglass_crypto::beside;
use spinglass_relay::proxy_for;

/// Options for taking part in a group.
#[derive(Debug, Args)]
pub(crate) struct Join {
    /// The address, or the name of the interface, to receive on; the port defaults to 7710
    /// [default: the --interface, or else 127.0.0.1, at port 7710, or at any port if that is taken]
    #[arg(long, value_name = "ADDRESS[:PORT]", value_parser = forms::bind)]
    bind: Option<SocketAddr>,
    /// The address at which others reach this member, if not the one it is bound to; the port
    /// defaults to the one it is bound to
    #[arg(long, value_name = "ADDRESS[:PORT]", value_parser = forms::advertise)]
    advertise: Option<SocketAddr>,
    /// Members to join by: addresses or names of hosts; the port defaults to 7710 [default: members
    /// that --state remembers, with --interface those on the network, and without --bind the one at
    /// port 7710 of this machine]
    #[arg(long, value_name = "HOST[:PORT],...")]
    seeds: Vec<Seeds>,
    /// The file with the group's key [default: with a certificate, the key that another member
    /// gives; without, the public development key, on loopback only]
    #[arg(long, value_name = "FILE")]
    group_key: Option<PathBuf>,
    /// The file with this member's identity key [default: a new identity at every start]
    #[arg(long, value_name = "FILE")]
    identity: Option<PathBuf>,
    /// The file or folder that remembers this member's last run and the members it knew; made if it
    /// does not exist. An agent also keeps its identity and the store's log beside it
    #[arg(long, value_name = "FILE")]
    state: Option<PathBuf>,
    /// Without --identity: make a key at the first start, and keep it beside --state, so that the
    /// member stays the same one after a restart [default: agents with --state do]
    #[arg(long, requires = "state")]
    keep_identity: bool,
    /// Like `keep_identity`, but an unusable key file does not prevent the start.
    #[arg(skip)]
    keeps_identity_if_possible: bool,
    /// This member's certificates, as `spinglass ca issue` writes them; the member then ignores
    /// others without certificates
    #[arg(long, value_name = "FILE", requires_all = ["trust", "identity"])]
    certificate: Option<PathBuf>,
    /// Root certificates that check other members' certificates; may be given again
    #[arg(long, value_name = "FILE", requires = "certificate")]
    trust: Vec<PathBuf>,
    /// A list of revoked certificates; may be given again
    #[arg(long, value_name = "FILE", requires = "certificate")]
    revoked: Vec<PathBuf>,
    /// The file of rules for members, see `spinglass policy` [default: certified ones may do all]
    #[arg(long, value_name = "FILE", requires = "certificate")]
    policy: Option<PathBuf>,
    /// Give the group a new link key when the current one is this old, such as 12h or 1d, if the
    /// rules let this member [default: never]
    #[arg(long, value_name = "TIME", requires = "certificate",
          value_parser = crate::duration::parse_rotation)]
    rotate_every: Option<Duration>,
    /// The region, such as /usa/ithaca; members of a region are near each other [default: the
    /// certificate's, or /]
    #[arg(long, default_value = "", hide_default_value = true, value_name = "PATH")]
    region: String,
    /// This member's name in the table [default: the name in its certificate, or the beginning of
    /// its id]
    #[arg(long, default_value = "", hide_default_value = true)]
    name: String,
    /// Use IP multicast on the interface with this address or name; members on its network find
    /// each other by it
    #[arg(long, value_name = "ADDRESS", value_parser = forms::interface)]
    interface: Option<Ipv4Addr>,
    /// The IP multicast group [default: 239.192.77.10:7711]
    #[arg(long, value_name = "ADDRESS[:PORT]", requires = "interface", value_parser = forms::group)]
    multicast: Option<SocketAddrV4>,
    /// Be reached through this relay, over TLS on TCP, if the firewall lets out nothing else
    #[arg(long, value_name = "wss://HOST[:PORT]")]
    relay: Option<String>,
    /// How others reach this member: always `direct`, always by the `relay`, or `auto`: by a relay
    /// until others get through without it, perhaps through NAT
    #[arg(long, value_enum, default_value_t, requires = "relay", value_name = "WAY")]
    path: Way,
    /// Root certificates that check the relay's TLS certificate; may be given again [default: the
    /// system's]
    #[arg(long, value_name = "FILE", requires = "relay")]
    relay_trust: Vec<PathBuf>,
    /// The HTTP proxy on the way to the relay, such as http://USER:PASSWORD@HOST:PORT
    /// [default: $https_proxy or $HTTPS_PROXY, unless $no_proxy or $NO_PROXY names the relay]
    #[arg(long, value_name = "http://HOST:PORT", requires = "relay")]
    relay_proxy: Option<String>,
    /// The largest datagram to make, in bytes [default: 1200, more on loopback]
    #[arg(long, value_name = "BYTES", value_parser = forms::length)]
    datagram: Option<usize>,
    /// Publish at most this many bytes per second, such as 500k or 64M
    #[arg(long, value_name = "BYTES", value_parser = forms::size)]
    pace: Option<u64>,
    /// Receive at most this many bytes per second; messages above that become gaps
    #[arg(long, value_name = "BYTES", value_parser = forms::size)]
    receive_max: Option<u64>,
    /// Members are tens of milliseconds apart, instead of one
    #[arg(long)]
    wan: bool,
    /// A member misses a message with a probability of 10 to the minus this
    #[arg(long, value_name = "NINES", value_parser = clap::value_parser!(u8).range(1..=15))]
    nines: Option<u8>,
    /// When to receive answers at extra ports, which change every few seconds; a firewall must then
    /// let UDP in to any port of this member
    #[arg(long, value_enum, value_name = "WHEN", default_value_t = When::Flooded)]
    reply_ports: When,
    /// Record everything this member does, messages in the clear, for `spinglass replay`
    #[arg(long, value_name = "FILE")]
    record: Option<PathBuf>,
}

/// The path by which others reach a member that has a relay.
#[derive(Debug, Clone, Copy, Default, ValueEnum)]
enum Way {
    #[default]
    Auto,
    Direct,
    Relay,
}

/// When to receive answers at extra ports.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum When {
    /// Never
    Never,
    /// While datagrams that no member sent flood the member
    Flooded,
    /// Always
    Always,
}

impl From<When> for ReplyPorts {
    fn from(when: When) -> Self {
        match when {
            When::Never => Self::Never,
            When::Flooded => Self::WhenFlooded,
            When::Always => Self::Always,
        }
    }
}

/// Bursts may last 1 / `BURST_PER_SECOND` of a second, much longer than a tick of the clock.
const BURST_PER_SECOND: u64 = 50;
/// Minimum burst: the largest datagram.
const BURST_MIN: u64 = 65_536;

impl Join {
    /// A file beside the one of `--state`, with this after its name.
    pub(crate) fn state_sibling(&self, suffix: &str) -> Option<PathBuf> {
        let state = self.state.as_deref()?;
        Some(beside(&identity::file_of(state), suffix))
    }

    /// Starts the node.
    ///
    /// # Errors
    /// An option is invalid, or the machine lacks what it needs.
    pub(crate) async fn start(&self) -> Result<Node> {
        crate::logs::show_warnings();
        if let Some(state) = &self.state {
            make_folder(state);
        }
        let kept = match (&self.identity, &self.state) {
            (None, Some(state)) if self.keep_identity => identity::kept_beside(state)?,
            (None, Some(state)) if self.keeps_identity_if_possible => identity::kept_beside(state)
                .unwrap_or_else(|error| {
                    tracing::warn!("the store is kept in memory only: {error:#}");
                    None
                }),
            _ => None,
        };
        let identity = self.identity.as_deref().or(kept.as_deref());
        let ip = self.interface.unwrap_or(Ipv4Addr::LOCALHOST);
        let usual = SocketAddr::from((ip, PORT));
        let seeds: Vec<Seed> = self.seeds.iter().flat_map(|seeds| seeds.0.clone()).collect();
        let node = match self.start_on(self.bind.unwrap_or(usual), &seeds, identity).await {
            Err(StartError::AddressInUse(_)) if self.bind.is_none() => {
                let seeds = if seeds.is_empty() { vec![Seed::Address(usual)] } else { seeds };
                self.start_on((ip, 0).into(), &seeds, identity).await
            }
            other => other,
        };
        let node = node.context("cannot take part in the group")?;
        if node.is_development() {
            tracing::warn!(
                "no --group-key: loopback only, under a key that everybody knows \
                 (make one with `spinglass keygen --group FILE`)"
            );
        }
        Ok(node)
    }

    /// Whether the options name seeds.
    pub(crate) fn has_seeds(&self) -> bool {
        self.seeds.iter().any(|seeds| !seeds.0.is_empty())
    }

    /// Checks the values that need neither files nor sockets.
    ///
    /// # Errors
    /// A node would not start with them.
    pub(crate) fn check(&self) -> Result<(), StartError> {
        let seeds: Vec<Seed> = self.seeds.iter().flat_map(|seeds| seeds.0.clone()).collect();
        let usual = SocketAddr::from((Ipv4Addr::LOCALHOST, PORT));
        self.builder(self.bind.unwrap_or(usual), &seeds, None).check()
    }

    async fn start_on(
        &self,
        bind: SocketAddr,
        seeds: &[Seed],
        identity: Option<&Path>,
    ) -> Result<Node, StartError> {
        self.builder(bind, seeds, identity).start().await
    }

    fn builder(&self, bind: SocketAddr, seeds: &[Seed], identity: Option<&Path>) -> Builder {
        let mut builder = Node::builder()
            .bind(bind)
            .seeds(seeds.iter().cloned())
            .region(self.region.as_str())
            .name(self.name.as_str())
            .reply_ports(self.reply_ports.into());
        if self.wan {
            builder = builder.wan();
        }
        if let Some(address) = self.advertise {
            builder = builder.advertise(address);
        }
        if let Some(path) = &self.group_key {
            builder = builder.group_key_file(path);
        }
        if let Some(path) = identity {
            builder = builder.signing_key_file(path);
        }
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
        if let Some(path) = &self.state {
            builder = builder.state_file(path);
        }
        if let Some(interface) = self.interface {
            builder = builder.multicast(self.multicast.unwrap_or(MULTICAST_GROUP), interface);
        }
        if let Some(url) = &self.relay {
            builder = builder.path(match self.path {
                Way::Auto => PathChoice::Auto,
                Way::Direct => PathChoice::Direct,
                Way::Relay => PathChoice::Relay,
            });
            builder = self.relay_trust.iter().fold(builder.relay(url), Builder::relay_trust_file);
            let url: Option<RelayUrl> = url.parse().ok();
            let usual = || proxy_for(&url?, |name| std::env::var(name).ok());
            let told = self.relay_proxy.clone().filter(|proxy| !proxy.trim().is_empty());
            if let Some(proxy) = told.or_else(usual) {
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
        if let Some(nines) = self.nines {
            builder = builder.reliability(nines);
        }
        if let Some(path) = &self.record {
            builder = builder.record(path);
        }
        builder
    }
}

/// Makes the folder for a file, as for the agent's socket. If that fails, writing the file tells
/// why.
fn make_folder(file: &Path) {
    let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty());
    if let Some(folder) = folder.filter(|folder| !folder.exists()) {
        let _ = fs::create_dir(folder);
    }
    // Such a path names a folder itself.
    if file.as_os_str().as_encoded_bytes().ends_with(b"/") {
        let _ = fs::create_dir(file);
    }
}

/// Checks that no region keeps this member alone. Members never hear each other if one's region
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

/// Waits until the node knows this many members, for at most `patience`: the group may have no
/// others.
pub(crate) async fn meet(node: &Node, members: usize, patience: Duration) -> bool {
    matches!(tokio::time::timeout(patience, node.wait_for_members(members)).await, Ok(Ok(())))
}

/// Waits until a new member knows the subscribers of its region. A representative that has just
/// died can delay that, so the wait is bounded.
pub(crate) async fn synchronize(node: &Node) {
    let _ = tokio::time::timeout(Duration::from_secs(3), node.wait_until_synchronized()).await;
}
