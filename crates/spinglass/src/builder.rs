//! The builder that configures and starts a member.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::path::PathBuf;
use std::time::Duration;

use spinglass_core::{Config, Dissemination, MulticastConfig, Reliability};
use spinglass_crypto::{GroupKeys, SigningKey};

use crate::node::Node;
use spinglass_node::delivery::subscription::Limits;
use spinglass_node::error::StartError;
use spinglass_node::net::relay::PathChoice;
use spinglass_node::net::reply_ports::ReplyPorts;
use spinglass_node::net::seed::Seed;
use spinglass_node::net::socket::MulticastPath;
use spinglass_node::start::{Settings, Source};
use spinglass_store::store::check_store_owner;

/// Configures and starts a member of the fleet. Created by [`Node::builder`].
#[derive(Debug, Default)]
#[must_use = "nothing happens until it is started"]
pub struct Builder {
    pub(crate) settings: Settings,
}

impl Node {
    /// Returns a builder with default settings, for configuring and starting a node.
    pub fn builder() -> Builder {
        Builder::default()
    }
}

impl Builder {
    // --- address

    /// Sets the UDP address to bind. Default: 127.0.0.1 at any port, or at
    /// [`PORT`](spinglass_node::defaults::PORT) if that is a [seed](Self::seeds) and free, held
    /// temporarily as with [`borrow`](Self::borrow). A member with a key leaves that default for
    /// the network if its fleet has other machines.
    pub const fn bind(mut self, address: SocketAddr) -> Self {
        self.settings.bind = address;
        (self.settings.is_bound, self.settings.is_borrowed) = (true, false);
        self
    }

    /// Binds a seed's address temporarily: when another member on this machine [binds](Self::bind)
    /// it, this one moves to a free port. A program can thus act as a seed without keeping the
    /// machine's agent from starting. The move happens only on Linux, and not if the member has a
    /// relay or a port to [advertise](Self::advertise).
    pub const fn borrow(mut self, address: SocketAddr) -> Self {
        self.settings.bind = address;
        (self.settings.is_bound, self.settings.is_borrowed) = (true, true);
        self
    }

    /// The address at which others reach this member, if it is not the one that the member is bound
    /// to. With port 0, the port is the one that the member is bound to.
    pub const fn advertise(mut self, address: SocketAddr) -> Self {
        self.settings.advertise = Some(address);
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
        self.settings.seeds.extend(seeds.into_iter().map(Into::into));
        self
    }

    /// Adds seeds given as strings, such as `agents.example.org:7710`. Starting fails if one is
    /// neither an address nor a host name.
    pub fn seed_names<'a>(mut self, seeds: impl IntoIterator<Item = &'a str>) -> Self {
        for seed in seeds {
            match seed.parse() {
                Ok(seed) => self.settings.seeds.push(seed),
                Err(error) => self.settings.bad_seed = Some(error),
            }
        }
        self
    }

    /// Sets the member's human-readable name, shown as `id` in its membership table row. Default:
    /// the first eight digits of its [`id`](Node::id). With a
    /// [`certificate_file`](Self::certificate_file), the certificate's name is the default and the
    /// only one allowed.
    pub fn name(mut self, name: impl Into<String>) -> Self {
        self.settings.name = name.into();
        self
    }

    /// Sets the region, such as `/usa/ithaca`: nearby members that hold each other's table rows.
    /// Default: `/`, one region for all. With a certificate, only the region that it names is used.
    ///
    /// A member without a region, a key, or a seed on another machine joins the group of this
    /// machine's agent, if there is one: it takes the agent's region, and joins by the agent's
    /// address. To keep a member by itself, set `/`.
    pub fn region(mut self, region: impl Into<String>) -> Self {
        self.settings.region = region.into();
        self
    }

    // --- identity

    /// Sets the shared secret keys that encrypt the fleet's traffic. Default: on loopback, a
    /// private key that this user's programs share, which is made at first use in
    /// `$XDG_STATE_HOME/spinglass`; elsewhere none.
    pub fn group_key(mut self, keys: GroupKeys) -> Self {
        self.settings.group_key = Some(Source::Value(keys));
        self
    }

    /// Sets the file from which to load the shared secret keys that encrypt the fleet's traffic.
    pub fn group_key_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.settings.group_key = Some(Source::File(path.into()));
        self
    }

    /// Sets this member's private identity key. By default each start generates a new key, and thus
    /// a new member id.
    pub fn signing_key(mut self, key: SigningKey) -> Self {
        self.settings.signing_key = Some(Source::Value(key));
        self
    }

    /// The file that holds this member's private key. It is locked while the member runs, so that
    /// no second one starts with the same identity.
    pub fn signing_key_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.settings.signing_key = Some(Source::File(path.into()));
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
        self.settings.credentials.certificate = Some(path.into());
        self
    }

    /// Adds a PEM file of root certificates that this member trusts. May be called more than once.
    pub fn trust_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.settings.credentials.trust.push(path.into());
        self
    }

    /// Adds a certificate revocation list (an X.509 CRL in PEM), which is read at startup. May be
    /// called more than once.
    pub fn revocations_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.settings.credentials.revoked.push(path.into());
        self
    }

    /// Sets the file of access rules for members with certificates; see
    /// [`PolicyFile`](crate::PolicyFile). Default: everything is allowed.
    pub fn policy_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.settings.credentials.policy = Some(path.into());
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
        self.settings.state = Some(if path.is_dir() { path.join("state") } else { path });
        self
    }

    // --- protocol

    /// Selects the multicast settings for a LAN, with about a millisecond between members. This is
    /// the default.
    pub const fn lan(mut self) -> Self {
        self.settings.config.multicast = MulticastConfig::lan();
        self
    }

    /// Selects the multicast settings for a WAN, with tens of milliseconds between members.
    pub const fn wan(mut self) -> Self {
        self.settings.config.multicast = MulticastConfig::wan();
        self
    }

    /// Replaces the entire protocol configuration. The datagram size and dissemination mode still
    /// come from this builder's own settings and defaults.
    pub fn config(mut self, config: Config) -> Self {
        self.settings.config = config;
        self
    }

    /// The largest datagram this member makes. Default:
    /// [`DATAGRAM_BYTES_LOOPBACK`](crate::DATAGRAM_BYTES_LOOPBACK) if it is bound to loopback and
    /// there is no relay, else [`DATAGRAM_BYTES_PATH`](crate::DATAGRAM_BYTES_PATH). Unless this is
    /// set, fast streams also use jumbo frames on hops where probes of that size get through.
    pub const fn datagram_bytes(mut self, bytes: usize) -> Self {
        self.settings.datagram_bytes = Some(bytes);
        self
    }

    /// Sets how new packets are spread to members. Default: IP multicast if
    /// [`multicast`](Self::multicast) is set, else forwarding trees.
    pub const fn dissemination(mut self, dissemination: Dissemination) -> Self {
        self.settings.dissemination = Some(dissemination);
        self
    }

    /// The IP multicast group, usually [`MULTICAST_GROUP`](crate::MULTICAST_GROUP), and the address
    /// of the interface that sends and receives it. Members on one network find each other by it,
    /// without seeds.
    pub const fn multicast(mut self, group: SocketAddrV4, interface: Ipv4Addr) -> Self {
        self.settings.multicast = Some(MulticastPath { group, interface });
        self
    }

    /// Sets the maximum publish rate, and the burst size after an idle period. Default: 1 GiB/s, 1
    /// MiB. Below the maximum, flow control finds the rate that most receivers sustain; without
    /// their feedback, the default is 64 MiB/s. The burst should cover 2 ms at that rate, or timer
    /// resolution limits the rate.
    pub const fn pace(mut self, bytes_per_second: u64, burst_bytes: usize) -> Self {
        self.settings.config.multicast.send_rate = bytes_per_second;
        self.settings.config.multicast.send_burst_bytes = burst_bytes;
        self
    }

    /// Disables flow control and publishes at the rate set by [`pace`](Self::pace). For
    /// experiments, and for applications that throttle themselves on their receivers' replies.
    pub const fn fixed_pace(mut self) -> Self {
        self.settings.config.fixed_pace = true;
        self
    }

    /// Limits the total bytes per second that other members may send to this one. Default: 0, which
    /// means no limit. Above the limit, the busier streams skip packets evenly, and those are
    /// reported as gaps. Allow several times the usual traffic, to leave room for retransmissions.
    pub const fn receive_rate_max(mut self, bytes_per_second: u64) -> Self {
        self.settings.config.multicast.receive_rate_max = bytes_per_second;
        self
    }

    /// Sets how many incoming streams (one per sender and topic) are fully tracked. Default:
    /// 65,536. Beyond that, lost packets of the quietest streams are reported as gaps.
    pub const fn streams_max(mut self, streams: usize) -> Self {
        self.settings.config.multicast.streams_max = streams;
        self
    }

    /// Sets the maximum number of members in a region, and of child zones in a zone. Default:
    /// 4,096. Further ones are refused.
    pub const fn region_max(mut self, members: usize) -> Self {
        self.settings.config.table.rows_max = members;
        self
    }

    /// Sets how many signed member records (of region peers and all senders) are cached. Default:
    /// 32,768. Beyond that, the oldest are evicted and fetched again when needed.
    pub const fn members_max(mut self, members: usize) -> Self {
        self.settings.config.members.records_max = members;
        self
    }

    /// Sets the size of the buffer that holds packets for retransmission. Retained messages may use
    /// half of it. Default: 32 MiB.
    pub const fn buffer_bytes_max(mut self, bytes: usize) -> Self {
        self.settings.config.multicast.buffer_bytes_max = bytes;
        self
    }

    /// Sets the size of the history, in which this node keeps the messages that it has published,
    /// for subscribers that are slow or were cut off. It lies beside the state file, or else in a
    /// temporary file, and takes at most half of the free space. With 0 it keeps none.
    ///
    /// Default: 4 GiB, or a tenth of the free space.
    pub const fn history_bytes_max(mut self, bytes: usize) -> Self {
        self.settings.history.chosen_bytes = Some(bytes as u64);
        self
    }

    /// Sets for how long a message stays in this node's history, and for how long this node's
    /// subscriptions wait for a silent publisher. Default: 24 hours.
    pub const fn history_age_max(mut self, age: Duration) -> Self {
        self.settings.history.age = age;
        self
    }

    /// Sets the target probability that a given member misses a given message to `10^-nines`.
    pub const fn reliability(mut self, nines: u8) -> Self {
        self.settings.config.multicast.reliability = Reliability { nines };
        self
    }

    /// The most events and bytes that may wait for each subscriber. Further ones are dropped and
    /// reported as [`Event::Lagged`](crate::Event::Lagged). Default: 131,072 events, 64 MiB of
    /// messages.
    pub const fn subscription_limits(mut self, events: usize, bytes: usize) -> Self {
        self.settings.limits = Limits { events, bytes };
        self
    }

    /// Lowers the limit on cached unused topic names, so that a small simulation can reach it.
    #[cfg(feature = "simulation")]
    #[doc(hidden)]
    pub const fn topic_names_max(mut self, names: usize) -> Self {
        self.settings.topic_names_max = Some(names);
        self
    }

    /// Records everything that the member does to a file, for a replay. The file holds messages in
    /// the clear, and no keys.
    pub fn record(mut self, path: impl Into<PathBuf>) -> Self {
        self.settings.record = Some(path.into());
        self
    }

    /// Rotates the fleet's shared encryption key once it is `time` old (at least 10 s). Requires
    /// certificates, and access rules that let this member rotate. Default: never.
    pub const fn rotate_every(mut self, time: Duration) -> Self {
        self.settings.config.link.rotate_every = time;
        self
    }

    /// Drops received datagrams on purpose, each with this probability: for demonstrations. See
    /// [`Node::drop_packets`], which changes it.
    pub const fn drop_probability(mut self, probability: f64, seed: u64) -> Self {
        self.settings.drops = Some((probability, seed));
        self
    }

    /// Sets when this member receives replies on separate ephemeral ports, which change every few
    /// seconds. Default: while it is flooded with traffic. Other members must be able to reach
    /// these ports as they reach the main one. If a firewall blocks them, the member detects that
    /// and uses them only every other time. They are not used behind a relay, or if the member
    /// binds one address and [advertises](Self::advertise) another.
    pub const fn reply_ports(mut self, reply_ports: ReplyPorts) -> Self {
        self.settings.reply_ports = reply_ports;
        self
    }

    // --- relay

    /// Sets the relay server through which others reach this member, such as
    /// `wss://relay.example.org`, for networks that allow only outgoing TCP. The member advertises
    /// the address that the relay assigns, unless [`path`](Self::path) selects or finds a direct
    /// one.
    pub fn relay(mut self, url: impl Into<String>) -> Self {
        self.settings.relay.url = Some(url.into());
        self
    }

    /// Adds a PEM file of root certificates for verifying the relay. May be called more than once.
    /// Default: the system's trust store.
    pub fn relay_trust_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.settings.relay.trust.push(path.into());
        self
    }

    /// The HTTP proxy for the connection to the relay, such as `http://proxy.example.org:3128`.
    pub fn relay_proxy(mut self, proxy: impl Into<String>) -> Self {
        self.settings.relay.proxy = Some(proxy.into());
        self
    }

    /// Sets whether a member with a relay is reached through it, directly, or whichever works.
    /// Default: [`PathChoice::Auto`].
    pub const fn path(mut self, path: PathChoice) -> Self {
        self.settings.relay.path = path;
        self
    }

    /// Checks the values that need neither files nor sockets, without starting the member.
    ///
    /// # Errors
    /// [`start`](Self::start) would refuse them.
    pub fn check(self) -> Result<(), StartError> {
        self.settings.check()
    }

    /// Starts the member, on the tokio runtime that this is called in.
    ///
    /// # Errors
    /// A setting or the machine makes it impossible: see [`StartError`].
    pub async fn start(self) -> Result<Node, StartError> {
        Node::run(self.settings.start(check_store_owner).await?)
    }
}
