//! The network of a benchmark: loopback, or a namespace for each member on a bridge.

use std::net::{IpAddr, Ipv4Addr};

use anyhow::{Context as _, Result};
use clap::ValueEnum;
use serde::Serialize;

use crate::fabric::Fabric;
use crate::network::{Mode, Spread};
use crate::processes::{Launcher, Program};

/// The network on which benchmark members run: loopback, or bridged network namespaces.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Network {
    /// Loopback, which carries datagrams of 60,000 bytes
    Loopback,
    /// As deployed: a network namespace for each member, on a bridge with an MTU of 1,500, and
    /// `--mode auto` is unicast. Needs root and iproute2
    Bridge,
}

impl Network {
    /// Chooses between IP multicast and unicast trees for this network, according to `mode`.
    ///
    /// # Errors
    /// IP multicast was asked for and does not work.
    pub(crate) fn spread(self, mode: Mode) -> Result<Spread> {
        match (self, mode) {
            (Self::Loopback, _) => Spread::choose(mode),
            (Self::Bridge, Mode::Multicast) => Ok(Spread::by_group(Fabric::multicast())),
            (Self::Bridge, Mode::Auto | Mode::Trees) => Spread::choose(Mode::Trees),
        }
    }

    /// Returns a phrase for reports that names the network on which members run.
    pub(crate) const fn description(self) -> &'static str {
        match self {
            Self::Loopback => "on loopback",
            Self::Bridge => "in network namespaces on a bridge with an MTU of 1,500",
        }
    }
}

/// The network for a benchmark with a fixed number of members: loopback, or bridged namespaces that
/// are deleted on drop.
#[derive(Debug)]
pub(crate) struct Testbed {
    members: usize,
    fabric: Option<Fabric>,
}

impl Testbed {
    /// Sets up the benchmark network for `members` processes, creating a namespace for each if
    /// `network` is the bridge.
    ///
    /// # Errors
    /// The namespaces can't be created.
    pub(crate) fn build(network: Network, members: usize) -> Result<Self> {
        let fabric = (network == Network::Bridge).then(|| Fabric::build(members)).transpose()?;
        Ok(Self { members, fabric })
    }

    /// Limits the rate at which each member can send, if a rate is given.
    ///
    /// # Errors
    /// The network has no links, or they can't be limited.
    pub(crate) fn limited(self, megabits_per_second: Option<u32>) -> Result<Self> {
        if let Some(rate) = megabits_per_second {
            self.fabric.as_ref().context("--link needs --network bridge")?.limit(rate)?;
        }
        Ok(self)
    }

    /// Bytes that each member has sent on its link so far. Empty on loopback.
    ///
    /// # Errors
    /// The links' counters can't be read.
    pub(crate) fn bytes_sent(&self) -> Result<Vec<u64>> {
        self.fabric.as_ref().map_or(Ok(Vec::new()), Fabric::bytes_sent)
    }

    pub(crate) const fn members(&self) -> usize {
        self.members
    }

    /// Returns a launcher that starts members from `program` in this testbed's network.
    pub(crate) fn launcher(&self, program: Program) -> Launcher {
        Launcher { program, places: self.fabric.as_ref().map(Fabric::places).unwrap_or_default() }
    }

    /// Returns the members' IP addresses: one per namespace, or only the loopback address.
    pub(crate) fn addresses(&self) -> Vec<IpAddr> {
        match &self.fabric {
            Some(fabric) => fabric.places().iter().map(|(_, address)| address.ip()).collect(),
            None => vec![Ipv4Addr::LOCALHOST.into()],
        }
    }
}
