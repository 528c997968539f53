//! A network of namespaces: one for each member, and one with a bridge between them. The bridge
//! can drop packets of each link independently, and the members' sending rate can be limited.
//!
//! The namespaces' names hold this process's id, and the namespaces are deleted on drop.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use anyhow::{Context as _, Result, bail};

use crate::tool::output;

/// The first two octets of the members' /16 subnet, from the private addresses of RFC 1918.
const NETWORK: [u8; 2] = [10, 77];
/// The port at which each member receives.
const PORT: u16 = 7000;
/// The members' multicast group, from the addresses for an organisation's own use (RFC 2365).
const MULTICAST: ([u8; 4], u16) = ([239, 192, 77, 1], 7001);
/// The maximum number of members, each of which takes one port of the bridge.
pub(crate) const MEMBERS_MAX: usize = 256;
/// The MTU of the virtual links in bytes, the same as standard Ethernet.
const MTU: usize = 1500;
/// The largest UDP payload of a frame: the MTU less the headers of IPv4 and UDP.
pub(crate) const DATAGRAM_BYTES_MAX: usize = MTU - 28;
/// A shell script that stops `br_netfilter` from passing bridged frames through the IP firewall in
/// the current network namespace. That filtering would count towards the sender's CPU time.
const PLAIN_SWITCH: &str =
    "f=/proc/sys/net/bridge/bridge-nf-call-iptables; if [ -w $f ]; then echo 0 > $f; fi";
/// The factor that converts a loss fraction to the thousandths that the nftables rule uses.
const THOUSAND: f64 = 1000.0;
/// The queue of a limited link. Its burst admits one offloaded send, which is at most 64 KiB.
const LINK_QUEUE: &str = "burst 96k latency 50ms";

/// A bridged network with one namespace per member.
#[derive(Debug)]
pub(crate) struct Fabric {
    bridge: String,
    members: Vec<String>,
}

impl Fabric {
    /// Creates a network for this many members.
    ///
    /// # Errors
    /// `ip` is missing or fails: it needs root.
    pub(crate) fn build(members: usize) -> Result<Self> {
        if members > MEMBERS_MAX {
            bail!("at most {MEMBERS_MAX} members fit on the bridge");
        }
        let own = std::process::id();
        let name = |member| format!("spinglass-{own}-{member}");
        let members: Vec<String> = (0..members).map(name).collect();
        // From here on, dropping the fabric cleans up if anything fails.
        let fabric = Self { bridge: format!("spinglass-{own}-bridge"), members };
        fabric.create().context(
            "cannot make network namespaces: run as root, or in a container that may \
             (CAP_NET_ADMIN, CAP_SYS_ADMIN), with the package iproute2",
        )?;
        Ok(fabric)
    }

    fn create(&self) -> Result<()> {
        let all = || std::iter::once(&self.bridge).chain(&self.members);
        ip(&[], &lines(all().map(|name| format!("netns add {name}"))))?;
        let cables = self.members.iter().enumerate().map(|(at, member)| {
            let (bridge, mac) = (&self.bridge, mac(at));
            format!(
                "link add v{at} mtu {MTU} netns {bridge} type veth \
                 peer name eth0 address {mac} mtu {MTU} netns {member}"
            )
        });
        ip(&[], &lines(cables))?;
        let ports = (0..self.members.len())
            .flat_map(|at| [format!("link set v{at} master br0"), format!("link set v{at} up")]);
        let bridge = ["link add br0 type bridge mcast_snooping 0", "link set br0 up"];
        let bridge = bridge.map(str::to_owned).into_iter().chain(ports);
        ip(&["-n", &self.bridge], &lines(bridge))?;
        for (at, member) in self.members.iter().enumerate() {
            let address = self.address(at).ip();
            let own = [
                "link set lo up".to_owned(),
                format!("addr add {address}/16 dev eth0"),
                "link set eth0 up".into(),
                "route add 239.192.0.0/14 dev eth0".into(),
            ];
            // All namespaces share one limit of learnt neighbours, by default 1,024, which 33
            // members exceed. Permanent entries do not count.
            let others = (0..self.members.len()).filter(|other| *other != at);
            let neighbours = others.map(|other| {
                let (address, mac) = (self.address(other).ip(), mac(other));
                format!("neigh add {address} lladdr {mac} dev eth0 nud permanent")
            });
            ip(&["-n", member], &lines(own.into_iter().chain(neighbours)))?;
        }
        output("ip", &["netns", "exec", &self.bridge, "sh", "-c", PLAIN_SWITCH], "").map(drop)
    }

    /// The members' namespaces and addresses.
    pub(crate) fn places(&self) -> Vec<(String, SocketAddr)> {
        let all = self.members.iter().enumerate();
        all.map(|(at, name)| (name.clone(), self.address(at))).collect()
    }

    /// The address of the members' multicast group.
    pub(crate) const fn multicast() -> SocketAddr {
        let ([a, b, c, d], port) = MULTICAST;
        SocketAddr::new(IpAddr::V4(Ipv4Addr::new(a, b, c, d)), port)
    }

    fn address(&self, member: usize) -> SocketAddr {
        let [high, low] = u16::try_from(member + 1).unwrap_or(u16::MAX).to_be_bytes();
        let [a, b] = NETWORK;
        SocketAddr::from(([a, b, high, low], PORT))
    }

    /// Makes every link drop this share of its packets, independently in each direction.
    ///
    /// # Errors
    /// `nft` fails.
    pub(crate) fn lose(&self, share: f64) -> Result<()> {
        let members = 0..self.members.len();
        let pairs = members.clone().flat_map(|from| members.clone().map(move |to| (from, to)));
        let links = pairs.filter(|(from, to)| from != to && share > 0.0);
        let links: Vec<String> =
            links.map(|(from, to)| format!("\"v{from}\" . \"v{to}\" : jump lossy")).collect();
        let elements = match links.is_empty() {
            true => String::new(),
            false => format!("elements = {{ {} }}", links.join(", ")),
        };
        let thousandths = (share * THOUSAND).round();
        self.filter(&format!(
            "table bridge spinglass {{}}\n\
             delete table bridge spinglass\n\
             table bridge spinglass {{\n\
             chain lossy {{ numgen random mod 1000 < {thousandths} drop; }}\n\
             map links {{ type ifname . ifname : verdict; {elements}; }}\n\
             chain forward {{\n\
             type filter hook forward priority 0; iifname . oifname vmap @links;\n\
             }}\n\
             }}\n"
        ))
    }

    /// Limits the rate at which each member can send.
    ///
    /// # Errors
    /// `tc` fails.
    pub(crate) fn limit(&self, megabits_per_second: u32) -> Result<()> {
        let limit =
            format!("qdisc add dev eth0 root tbf rate {megabits_per_second}mbit {LINK_QUEUE}\n");
        for member in &self.members {
            output("tc", &["-n", member, "-batch", "-"], &limit)
                .context("cannot limit the links, which needs the kernel module sch_tbf")?;
        }
        Ok(())
    }

    /// Bytes that each member has handed to the network since it was created.
    ///
    /// # Errors
    /// `ip` fails.
    pub(crate) fn bytes_sent(&self) -> Result<Vec<u64>> {
        let json = output("ip", &["-n", &self.bridge, "-s", "-j", "link", "show"], "")?;
        let links: serde_json::Value = serde_json::from_str(&json)?;
        let is_port = |link: &&serde_json::Value| {
            link["ifname"].as_str().is_some_and(|name| name.starts_with('v'))
        };
        let ports = links.as_array().into_iter().flatten().filter(is_port);
        Ok(ports.filter_map(|link| link["stats64"]["rx"]["bytes"].as_u64()).collect())
    }

    fn filter(&self, rules: &str) -> Result<()> {
        output("ip", &["netns", "exec", &self.bridge, "nft", "-f", "-"], rules)
            .map(drop)
            .context("cannot set the links' loss, which needs the package nftables")
    }
}

impl Drop for Fabric {
    fn drop(&mut self) {
        let all = self.members.iter().chain([&self.bridge]);
        // A namespace may not exist; `-force` goes on to the next.
        let _ = ip(&["-force"], &lines(all.map(|name| format!("netns del {name}"))));
    }
}

/// A member's Ethernet address, a locally administered one.
fn mac(member: usize) -> String {
    format!("02:00:00:00:{:02x}:{:02x}", member >> 8, member & 0xff)
}

fn lines(all: impl IntoIterator<Item = String>) -> String {
    all.into_iter().map(|line| line + "\n").collect()
}

/// Runs commands of `ip`, one per line.
fn ip(arguments: &[&str], commands: &str) -> Result<()> {
    output("ip", &[arguments, &["-batch", "-"]].concat(), commands).map(drop)
}
