//! Starts a node, and joins its fleet.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use pyo3::prelude::*;
use spinglass::{Builder, PORT, Seed, StartError, StoreOptions, VotingRole};

use crate::call::Call;
use crate::error::{Error, Failure, NotJoined, Result};
use crate::node::Node;
use crate::runtime::Runtime;
use crate::value::Seconds;

/// The default seed address, on loopback, through which programs that name no seeds find each
/// other.
const LOCAL_SEED: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), PORT);
/// How long a starting node waits to find peers before it assumes that it is the fleet's first
/// node.
const FIRST_NODE_WAIT: Duration = Duration::from_secs(1);

/// Returns a call that starts a node and joins its fleet. The arguments are those of
/// `spinglass.open` in Python.
#[pyfunction]
pub(crate) fn open(
    seeds: Option<Vec<String>>,
    bind: Option<&str>,
    advertise: Option<&str>,
    name: Option<String>,
    region: Option<String>,
    group_key: Option<PathBuf>,
    signing_key: Option<PathBuf>,
    certificate: Option<PathBuf>,
    trust: Option<PathBuf>,
    revocations: Option<PathBuf>,
    policy: Option<PathBuf>,
    state: Option<PathBuf>,
    timeout: Seconds,
    store_role: &str,
    machine: Option<&str>,
    history_max: Option<usize>,
    history_age: Option<Seconds>,
) -> Result<Call> {
    let role: VotingRole = store_role.parse().map_err(Failure::invalid)?;
    let store = match machine {
        Some("") => return Err(Failure::invalid("machine must not be empty")),
        Some(name) => StoreOptions::default().role(role).machine(name),
        None => StoreOptions::default().role(role),
    };
    let bind = bind.map(|text| address(text, PORT)).transpose()?;
    let advertise = advertise.map(|text| address(text, 0)).transpose()?;
    let has_seeds = seeds.as_ref().is_some_and(|seeds| !seeds.is_empty());
    let seeds: Vec<Seed> = match seeds {
        None if bind.is_none() => vec![LOCAL_SEED.into()],
        seeds => {
            let parsed = seeds.iter().flatten().map(|seed| seed.parse().map_err(Failure::invalid));
            parsed.collect::<Result<_>>()?
        }
    };
    let (all_seeds, history_age) = (seeds.clone(), history_age.map(|age| age.0));
    let builder = move || {
        let mut builder = spinglass::Node::builder().seeds(all_seeds.clone());
        builder = set(builder, &bind, Builder::bind);
        builder = set(builder, &advertise, Builder::advertise);
        builder = set(builder, &name, Builder::name);
        builder = set(builder, &region, Builder::region);
        builder = set(builder, &group_key, Builder::group_key_file);
        builder = set(builder, &signing_key, Builder::signing_key_file);
        builder = set(builder, &certificate, Builder::certificate_file);
        builder = set(builder, &trust, Builder::trust_file);
        builder = set(builder, &revocations, Builder::revocations_file);
        builder = set(builder, &policy, Builder::policy_file);
        builder = set(builder, &history_max, Builder::history_bytes_max);
        builder = set(builder, &history_age, Builder::history_age_max);
        set(builder, &state, Builder::state_file)
    };
    let runtime = Runtime::start().map_err(Failure::new::<Error>)?;
    Ok(Arc::clone(&runtime).call(async move {
        let mut borrowed = default_bind(&seeds).filter(|_| bind.is_none());
        if role == VotingRole::Client {
            // A client needs other members. As their seed it would start a fleet without them.
            if let Some(address) = &mut borrowed {
                address.set_port(0);
            }
        }
        let node = match set(builder(), &borrowed, Builder::borrow).start().await {
            Err(StartError::AddressInUse(taken)) if bind.is_none() => {
                builder().bind(SocketAddr::new(taken.ip(), 0)).start().await?
            }
            started => started?,
        };
        let is_seed = node.is_its_only_seed() || seeds.contains(&node.local_addr().into());
        if has_seeds && !is_seed {
            let joined = node.wait_for_members_within(2, timeout.0).await;
            // A seed's name may have turned out to be this node's own.
            if !node.is_its_only_seed() {
                joined.map_err(Failure::new::<NotJoined>)?;
            }
        } else if !seeds.is_empty() && !node.is_its_only_seed() {
            let _ = node.wait_for_members_within(2, timeout.0.min(FIRST_NODE_WAIT)).await;
        }
        if !seeds.is_empty() {
            node.rendezvous().await?;
        }
        node.wait_until_synchronized().await?;
        Ok(Node::new(&runtime, node, store, role == VotingRole::Server))
    }))
}

fn set<T: Clone>(builder: Builder, value: &Option<T>, with: fn(Builder, T) -> Builder) -> Builder {
    value.iter().cloned().fold(builder, with)
}

fn address(text: &str, default_port: u16) -> Result<SocketAddr> {
    let parsed = text.parse().or_else(|_| text.parse().map(|ip| SocketAddr::new(ip, default_port)));
    let advice = "use an IP address with an optional port, such as 10.0.0.1:7710";
    parsed.map_err(|_| Failure::invalid(format!("invalid address {text:?}: {advice}")))
}

/// Chooses the bind address: that of a seed on this machine, or else the wildcard address. Returns
/// `None`, for the library's default, if all seeds are on loopback.
fn default_bind(seeds: &[Seed]) -> Option<SocketAddr> {
    let mut bind = None;
    for seed in seeds {
        match seed {
            Seed::Address(address) if address.ip().is_loopback() => (),
            Seed::Address(address) if is_this_machine(*address) => return Some(*address),
            Seed::Address(address) => bind = Some(wildcard(*address)),
            Seed::Name(name) if name.host() == "localhost" => (),
            Seed::Name(_) => _ = bind.get_or_insert_with(|| wildcard(LOCAL_SEED)),
        }
    }
    bind
}

fn wildcard(family: SocketAddr) -> SocketAddr {
    match family {
        SocketAddr::V4(_) => (Ipv4Addr::UNSPECIFIED, 0).into(),
        SocketAddr::V6(_) => (Ipv6Addr::UNSPECIFIED, 0).into(),
    }
}

/// Whether an address belongs to this machine, judged by the source address of the route to it.
/// This sends nothing.
fn is_this_machine(address: SocketAddr) -> bool {
    let source = UdpSocket::bind(wildcard(address)).and_then(|socket| {
        socket.connect(address)?;
        socket.local_addr()
    });
    source.is_ok_and(|source| source.ip() == address.ip())
}
