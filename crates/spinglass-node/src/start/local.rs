//! Members that join the group of this machine's agent, and members that meet on loopback.
//!
//! A program that sets no region, no key, and no seeds on other machines joins the agent's group:
//! it takes the agent's region, and joins by the agent's address. Without an agent, the first
//! program that has the usual port among its seeds borrows that port.

use std::net::{IpAddr, SocketAddr};

use super::Settings;
use super::agent::{self, Agent};
use crate::account::key::UserKey;
use crate::account::meeting_point;
use crate::agent_mark::AgentMark;
use crate::agent_socket::AgentSocket;
use crate::alarms::Alarm;
use crate::defaults::PORT;
use crate::env;
use crate::error::StartError;
use crate::monitors::borrowed_port::{self, Bound};
use crate::net::seed::Seed;
use crate::net::socket::route_to;

/// The alarm kind raised when the local agent uses a group key that this member lacks.
pub const AGENT_KEY: &str = "agent_key";

/// The agent of a program's machine.
#[derive(Debug)]
pub(super) struct LocalAgent {
    pub(super) socket: AgentSocket,
    pub(super) mark: AgentMark,
}

impl Settings {
    /// Replaces the usual port on loopback by this account's own, if another account has it. A
    /// member without a group key could not talk to that account's members.
    pub(super) fn avoid_other_accounts(&mut self) {
        if self.group_key.is_some() || self.credentials.is_certified() {
            return;
        }
        for seed in &mut self.seeds {
            if let Seed::Address(address) = seed
                && address.ip().is_loopback()
                && address.port() == PORT
            {
                *address = meeting_point(address.ip());
                self.usual_port = address.port();
            }
        }
    }

    /// Adopts the region and address of this machine's agent, unless the settings select another
    /// fleet or region. Returns an alarm if joining the agent needs a group key.
    pub(super) async fn join_agent(&mut self) -> Option<Alarm> {
        if !self.is_of_this_machine() {
            return None;
        }
        let Agent { region, address, development, user_key, socket } = agent::find().await?;
        if !development {
            let says = format!("the agent at {socket} has a group key, and this member has not");
            let advice = "give this member the same key (`group_key_file`, or --group-key)";
            return Some(Alarm::new(AGENT_KEY, says, advice));
        }
        tracing::info!(region, socket, "joining through this machine's agent");
        self.region = region;
        self.user_key = user_key.map(UserKey::of_agent);
        if !self.seeds.contains(&Seed::Address(address)) {
            self.seeds.insert(0, Seed::Address(address));
        }
        None
    }

    /// Returns the agent through which this program joins, whether that runs or is away. A program
    /// without a region takes the agent's, in which they can meet when it is back.
    pub(super) fn follow_local_agent(&mut self) -> Option<LocalAgent> {
        env::if_simulated!(None);
        if self.is_agent {
            return None;
        }
        let has_key = self.group_key.is_some() || self.credentials.is_certified();
        let is_joined = |mark: &AgentMark| {
            let is_seed = self.loopback_seeds().iter().any(|seed| seed.port() == mark.port);
            mark.has_key == has_key && (is_seed || self.is_of_this_machine())
        };
        let found = agent::sockets().into_iter().find_map(|socket| {
            let mark = AgentMark::read(&socket).filter(is_joined)?;
            Some(LocalAgent { socket, mark })
        })?;
        if self.region.is_empty() && !self.credentials.is_certified() {
            self.region.clone_from(&found.mark.region);
        }
        Some(found)
    }

    /// Whether the settings are purely local: only loopback addresses, and no region, key,
    /// certificate, relay or multicast.
    fn is_of_this_machine(&self) -> bool {
        let is_here = |seed: &Seed| match seed {
            Seed::Address(address) => address.ip().is_loopback(),
            Seed::Name(name) => name.host() == "localhost",
        };
        self.region.is_empty()
            && self.group_key.is_none()
            && !self.credentials.is_certified()
            && !self.relay.is_some()
            && self.advertise.is_none()
            && self.bind.ip().is_loopback()
            && self.multicast.is_none()
            && self.seeds.iter().all(is_here)
    }

    /// Binds the member's socket to the configured address. If none is set and the default loopback
    /// port is a seed and free, binds that port until another member claims it, so that later
    /// members find this one.
    pub(super) async fn open_socket(&self) -> Result<Bound, StartError> {
        self.check_seeds()?;
        let can_move = !self.relay.is_some() && self.advertise.is_none_or(|it| it.port() == 0);
        let borrow = |address: SocketAddr| {
            let mut bound = borrowed_port::borrow(address, self.multicast)?;
            bound.loan.take_if(|_| !can_move || address.ip().is_unspecified());
            Ok(bound)
        };
        let usual = SocketAddr::new(self.bind.ip(), self.usual_port);
        let is_met_there = !self.is_bound && self.seeds.contains(&Seed::Address(usual));
        match is_met_there.then(|| borrow(usual)) {
            Some(Ok(borrowed)) => Ok(borrowed),
            _ if self.is_borrowed => borrow(self.bind),
            _ => borrowed_port::claim(self.bind, self.multicast).await,
        }
    }

    /// Fails if the member is bound to loopback and all seeds are on other machines. Warns if only
    /// some are.
    fn check_seeds(&self) -> Result<(), StartError> {
        if !self.bind.ip().is_loopback() || self.relay.is_some() {
            return Ok(());
        }
        let is_remote = |seed: &Seed| match seed {
            Seed::Address(address) => !is_of_this_machine(*address),
            Seed::Name(_) => false,
        };
        let Some(seed) = self.seeds.iter().find(|seed| is_remote(seed)) else { return Ok(()) };
        let (bind, seed) = (self.bind, seed.to_string());
        if self.seeds.iter().all(is_remote) {
            return Err(StartError::SeedsBeyondLoopback { bind, seed });
        }
        tracing::warn!(seed, "a seed can't be reached by a member bound to {bind}");
        Ok(())
    }
}

/// Whether `address` belongs to this machine: it is loopback, or the route to it has the same
/// source IP.
pub(super) fn is_of_this_machine(address: SocketAddr) -> bool {
    let ip: IpAddr = address.ip();
    ip.is_loopback() || route_to(address).is_ok_and(|route| route.ip() == ip)
}
