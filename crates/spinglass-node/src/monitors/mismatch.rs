//! Alarms about members that this one can't talk to: members with another key, whose datagrams it
//! can't open, members that are too old, and seeds, if none of them ever answers.
//!
//! A member never answers a datagram that it can't open. So of two members with different keys,
//! only the receiver knows the reason for certain. The sender receives nothing, and its alarm lists
//! the possible reasons.

use std::io::ErrorKind;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::Node as CoreNode;
use spinglass_core::link::Stranger;
use tokio::net::{UdpSocket, lookup_host};

use crate::alarms::Alarm;
use crate::env::{sleep, timeout};
use crate::net::seed::Seed;
use crate::shared::Shared;

/// The interval between checks for key mismatches and unresponsive seeds.
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// How long a member waits for any seed to answer before raising the `alone` alarm. Gossip tries a
/// seed every second.
const PATIENCE: Duration = Duration::from_secs(10);
/// While no seed answers, the seeds' ports are probed from a separate socket once per this many
/// alarm checks.
const CHECKS_PER_PROBE: u32 = 60;
/// Maximum number of seeds that are probed, and named in the alarm.
const NAMED_MAX: usize = 4;
/// How long a machine may take to report that nothing listens at a port.
const REFUSAL_TIME: Duration = Duration::from_millis(500);

/// The alarm kind for peers that use another fleet's group key.
const KEY: &str = "key";
/// The alarm kind for peers in this fleet that use an older or newer generation (epoch) of the
/// group key.
const EPOCH: &str = "key_epoch";
/// The alarm kind for members that are older than 0.1.4.
const OUTDATED: &str = "outdated";
/// The alarm kind raised when none of the seed nodes answers.
const ALONE: &str = "alone";

/// A snapshot for alarm checks: peers whose datagrams fail to decrypt, the local key epoch, and
/// whether anything has been received from a peer.
struct Seen {
    strangers: Vec<Stranger>,
    /// The addresses of members that are too old, and the zones that have such members.
    outdated: Vec<String>,
    epoch: u32,
    has_received: bool,
}

impl Seen {
    fn of(node: &CoreNode) -> Self {
        let stats = node.stats();
        let refused: u64 = stats.rejected.iter().sum();
        let has_received = stats.datagrams_received > refused || node.member_count() > 1;
        let members = node.outdated_members().map(|(_, address)| address.to_string());
        let zones = node.outdated_zones().into_iter().map(|zone| format!("zone {zone}"));
        let outdated = members.chain(zones).collect();
        Self { strangers: node.strangers().collect(), outdated, epoch: node.epoch(), has_received }
    }
}

/// Raises alarms when peers' datagrams cannot be decrypted or no seed answers. Runs until the node
/// stops.
pub(crate) async fn watch(own: SocketAddr, seeds: Vec<Seed>, shared: Arc<Shared>) {
    let patience = u32::try_from(PATIENCE.as_secs()).unwrap_or(u32::MAX);
    let (mut checks, mut has_received) = (0_u32, seeds.is_empty());
    loop {
        sleep(CHECK_EVERY).await;
        let Some(seen) = shared.inspect(Seen::of).await else { return };
        set_alarm(&shared, KEY, of_another_group(&seen));
        set_alarm(&shared, EPOCH, of_another_epoch(&seen));
        set_alarm(&shared, OUTDATED, of_outdated(&seen));
        checks = checks.saturating_add(1);
        if has_received {
            continue;
        }
        has_received = seen.has_received;
        if has_received {
            shared.alarms.clear(ALONE);
        } else if checks >= patience && (checks - patience).is_multiple_of(CHECKS_PER_PROBE) {
            let mut others = seeds.clone();
            others.retain(|seed| !shared.seeds.is_itself(seed));
            let alarm = if others.is_empty() { None } else { Some(unanswered(own, &others).await) };
            set_alarm(&shared, ALONE, alarm);
        }
    }
}

fn set_alarm(shared: &Shared, kind: &str, alarm: Option<Alarm>) {
    match alarm {
        Some(alarm) => shared.alarms.raise(alarm),
        None => shared.alarms.clear(kind),
    }
}

/// Formats the first few addresses and a count of the rest for an alarm message; `None` if there
/// are none.
fn named(addresses: impl Iterator<Item = String>) -> Option<String> {
    let mut addresses: Vec<String> = addresses.collect();
    addresses.sort();
    addresses.dedup();
    let more = addresses.len().saturating_sub(NAMED_MAX);
    addresses.truncate(NAMED_MAX);
    let named = addresses.join(", ");
    let more = if more > 0 { format!(" and {more} more") } else { String::new() };
    (!named.is_empty()).then(|| named + &more)
}

fn of_outdated(seen: &Seen) -> Option<Alarm> {
    let outdated = named(seen.outdated.iter().cloned())?;
    Some(Alarm::new(
        OUTDATED,
        format!("members older than 0.1.4 are refused in their region: {outdated}"),
        "upgrade them. A running fleet of that age must be upgraded to 0.1.4 first; or stop all \
         its agents, and start this version on their files",
    ))
}

fn of_another_group(seen: &Seen) -> Option<Alarm> {
    let others = seen.strangers.iter().filter(|stranger| stranger.is_of_another_group);
    let others = named(others.map(|stranger| stranger.address.to_string()))?;
    Some(Alarm::new(
        KEY,
        format!("another group's key is in use at {others}: the members cannot communicate"),
        "if they belong together, one has the wrong key file: give both the same --group-key; if \
         not, take the one out of the other's --seeds, or give it another port",
    ))
}

fn of_another_epoch(seen: &Seen) -> Option<Alarm> {
    let others = || seen.strangers.iter().filter(|stranger| !stranger.is_of_another_group);
    let epoch = others().map(|stranger| stranger.epoch).next()?;
    let same = others().filter(|stranger| stranger.epoch == epoch);
    let addresses = named(same.map(|stranger| stranger.address.to_string()))?;
    let [own, ..] = seen.epoch.to_le_bytes();
    let (age, advice) = if epoch.is_after(spinglass_core::crypto::Epoch(own)) {
        ("newer", "give this agent the key file that they have, and restart it")
    } else {
        ("older", "give them the key file that this agent has, and restart them")
    };
    let epoch = epoch.0;
    Some(Alarm::new(
        EPOCH,
        format!("the {age} key of epoch {epoch}, which is not held here, is in use at {addresses}"),
        format!("a change of keys is under way, or was not finished: {advice}"),
    ))
}

/// Probes the unresponsive seeds, and builds an alarm that says whether anything listens at their
/// ports.
async fn unanswered(own: SocketAddr, seeds: &[Seed]) -> Alarm {
    let (mut silent, mut deserted) = (Vec::new(), Vec::new());
    for seed in seeds.iter().take(NAMED_MAX) {
        let list = if is_deserted(own, seed).await { &mut deserted } else { &mut silent };
        list.push(seed.to_string());
    }
    let is_foreign =
        |seed: &&Seed| matches!(seed, Seed::Address(to) if to.is_ipv4() != own.is_ipv4());
    if let Some(seed) = seeds.iter().find(is_foreign)
        && seeds.iter().all(|seed| is_foreign(&seed))
    {
        let (theirs, ours) = if own.is_ipv4() { ("IPv6", "IPv4") } else { ("IPv4", "IPv6") };
        return Alarm::new(
            ALONE,
            format!("the seed {seed} has an {theirs} address, and this agent an {ours} one"),
            format!("give seeds by {ours} addresses, or bind this agent to an {theirs} address"),
        );
    }
    let others = seeds.len().saturating_sub(NAMED_MAX);
    let others = if others > 0 { format!(" (of {} seeds)", seeds.len()) } else { String::new() };
    if silent.is_empty() {
        return Alarm::new(
            ALONE,
            format!("nobody listens at {}{others}: this agent is alone", deserted.join(", ")),
            "start an agent there, or correct --seeds",
        );
    }
    Alarm::new(
        ALONE,
        format!("nobody answers at {}{others}: this agent is alone", silent.join(", ")),
        "another group's key (one side has the wrong key file), a firewall that drops UDP, or no \
         agent there; the agent there, if there is one, names the cause in `spinglass doctor`",
    )
}

/// Whether the seed's machine reports that nothing listens at the port. The probe is an empty
/// datagram, which an agent does not answer.
async fn is_deserted(own: SocketAddr, seed: &Seed) -> bool {
    // The simulated network has no ICMP.
    crate::env::if_simulated!(false);
    let address = match seed {
        Seed::Address(address) => Some(*address),
        Seed::Name(name) => {
            let found = timeout(REFUSAL_TIME, lookup_host((name.host(), name.port()))).await;
            let found = found.and_then(Result::ok);
            found.and_then(|mut found| found.find(|found| found.is_ipv4() == own.is_ipv4()))
        }
    };
    let Some(address) = address else { return false };
    let asked = async {
        let socket = UdpSocket::bind(SocketAddr::new(own.ip(), 0)).await?;
        socket.connect(address).await?;
        socket.send(&[]).await?;
        socket.recv(&mut [0]).await
    };
    let asked = timeout(REFUSAL_TIME, asked).await;
    matches!(asked, Some(Err(error)) if error.kind() == ErrorKind::ConnectionRefused)
}
