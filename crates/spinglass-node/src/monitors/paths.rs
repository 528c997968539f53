//! Chooses the path to a member that has a relay: direct, or through NAT, if other members get
//! through to it; else the relay.
//!
//! The member starts with the relay, at which others reach it for certain. Beside its loop, it asks
//! another member by its own socket: *look*, which address do my datagrams come from; then *try*,
//! have a member to which I never sent send to that address. If that datagram comes, the member
//! advertises the address. It tries the address again after a silence, and returns to the relay if
//! that fails. From the relay it tries again at growing intervals.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::path::{PathAnswer, PathQuestion, Task};
use spinglass_core::{Driver, Node as CoreNode, Prng};

use crate::env::{self, Instant, sleep};
use crate::runtime::host::RuntimeHost;
use crate::runtime::inbox::Command;
use crate::shared::Shared;

/// The maximum number of members probed per attempt to find a direct path, since each may itself be
/// behind a NAT or firewall.
const ASKED_MAX: usize = 3;
/// The maximum number of times that a reachability probe is sent to one member, since datagrams may
/// be lost.
const TIMES: usize = 2;
/// The minimum timeout for a reachability probe. The timeout after its retransmission is twice as
/// long.
const ANSWER_TIME_MIN: Duration = Duration::from_millis(500);
/// The maximum number of times that failures double the probe timeout. The waits for a probe and
/// its retry then cover an RTT of 6 s.
const DOUBLINGS_MAX: u32 = 2;
/// The polling interval while waiting for the reply to a reachability probe.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);
/// A direct path is retested after this long without an incoming datagram. Table gossip normally
/// arrives every second.
const QUIET_TIME: Duration = Duration::from_secs(5);
/// The initial delay before a member that uses a relay probes for a direct path. It needs that time
/// to find a peer to probe.
const AGAIN_MIN: Duration = Duration::from_millis(500);
/// The cap on the doubling delay between attempts to find a direct path. At the cap, a firewalled
/// member sends a dozen datagrams every five minutes.
const AGAIN_MAX: Duration = Duration::from_secs(300);

/// Switches between the relay and a direct path according to repeated reachability probes, until
/// the node stops.
pub(crate) async fn choose(shared: Arc<Shared>) {
    // The core's recording holds the questions that follow from these random numbers.
    let mut rng = Prng::new(env::random());
    let (mut again, mut backoff) = (AGAIN_MIN, Backoff::default());
    loop {
        sleep(again).await;
        let Some(found) = attempt(&shared, &mut backoff, &mut rng).await else { return };
        // Even if the relay is in use already: the member may have started without its address.
        if found.is_none() && shared.inbox.command(Command::UsePath(None)).is_err() {
            return;
        }
        if let Some(address) = found {
            tracing::info!(%address, "reachable directly: no longer using the relay");
            if shared.inbox.command(Command::UsePath(Some(address))).is_err() {
                return;
            }
            if monitor_direct_path(&shared, address, &mut backoff, &mut rng).await.is_none() {
                return;
            }
            tracing::info!(%address, "no longer reachable directly: falling back to the relay");
            if shared.inbox.command(Command::UsePath(None)).is_err() {
                return;
            }
            again = AGAIN_MIN;
        }
        again = AGAIN_MAX.min(again * 2);
    }
}

/// Returns when the direct path no longer works. `None` if the node is gone.
async fn monitor_direct_path(
    shared: &Shared,
    address: SocketAddr,
    backoff: &mut Backoff,
    rng: &mut Prng,
) -> Option<()> {
    let (mut datagrams, mut since) = (received(shared).await?, Instant::now());
    loop {
        sleep(QUIET_TIME / 4).await;
        let datagrams_now = received(shared).await?;
        if datagrams_now != datagrams {
            (datagrams, since) = (datagrams_now, Instant::now());
        } else if since.elapsed() >= QUIET_TIME {
            if attempt(shared, backoff, rng).await? != Some(address) {
                return Some(());
            }
            since = Instant::now();
        }
    }
}

/// Counts the datagrams received directly on the member's socket, except those from local
/// neighbours, which do not prove that the advertised address works. `None` if the node has
/// stopped.
pub(crate) async fn received(shared: &Shared) -> Option<u64> {
    let count = |host: &RuntimeHost| host.stats.datagrams_direct - host.local_datagrams;
    shared.inspect_task(move |task| count(task.host())).await
}

/// Probes through other members for an address at which unsolicited datagrams reach this one. The
/// outer `None` means that the node has stopped.
async fn attempt(
    shared: &Shared,
    backoff: &mut Backoff,
    rng: &mut Prng,
) -> Option<Option<SocketAddr>> {
    let mut others = shared
        .inspect(|node| {
            let own = node.id();
            let others = node.members().filter(|member| member.id != own);
            others.map(|member| member.address).chain(node.acquaintances()).collect::<Vec<_>>()
        })
        .await?;
    others.sort_unstable();
    others.dedup();
    let mut is_silent = !others.is_empty();
    for _ in 0..ASKED_MAX {
        if others.is_empty() {
            break;
        }
        let whom = others.swap_remove(rng.index(others.len()));
        let Some(seen) = ask(shared, whom, Task::Look, *backoff, rng).await? else { continue };
        is_silent = false;
        let tried = ask(shared, whom, Task::Try, *backoff, rng).await?;
        if tried.is_some_and(|tried| tried.address == seen.address) {
            return Some(Some(seen.address));
        }
    }
    if is_silent {
        *backoff = Backoff::after(backoff.0 + 1);
    }
    Some(None)
}

/// The number of doublings of the minimum probe timeout. An unreachable member has no RTT
/// measurement, so it waits longer after each failure.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Backoff(u32);

impl Backoff {
    pub(crate) fn after(failures: u32) -> Self {
        Self(failures.min(DOUBLINGS_MAX))
    }
}

/// The RTT-based timeout for the first reachability probe sent to `whom`.
fn answer_timeout(node: &CoreNode, whom: SocketAddr, task: Task) -> Duration {
    let member = node.members().find(|member| member.address == whom);
    let rtt = member.and_then(|member| node.rtt(member.id));
    let timeout = rtt.map_or_else(|| node.longest_rtt() * 2, |rtt| rtt.timeout());
    // A third member answers a `Try`, over paths that may be longer.
    if task == Task::Look { timeout } else { timeout + node.longest_rtt() * 2 }
}

/// Sends a reachability probe to `whom`, retrying once, and returns the reply if one arrives. The
/// outer `None` means that the node has stopped.
pub(crate) async fn ask(
    shared: &Shared,
    whom: SocketAddr,
    task: Task,
    backoff: Backoff,
    rng: &mut Prng,
) -> Option<Option<PathAnswer>> {
    let _turn = shared.path_question.lock().await;
    let timeout = shared.inspect(move |node| answer_timeout(node, whom, task)).await?;
    let timeout = timeout.max(ANSWER_TIME_MIN * (1 << backoff.0));
    // Each copy has the same number, so a late answer to the first one counts.
    let question = PathQuestion { number: rng.next_u64(), task };
    let answer_of =
        move |node: &CoreNode| node.path_answer().filter(|answer| answer.number == question.number);
    for copy in 0..TIMES {
        let ask_unless_answered = move |driver: &mut Driver, now| {
            if answer_of(driver.node()).is_none() {
                driver.ask_path(now, whom, question);
            }
        };
        shared.act(ask_unless_answered).await?;
        let until = Instant::now() + timeout * (1 << copy);
        while Instant::now() < until {
            sleep(CHECK_INTERVAL).await;
            if let Some(answer) = shared.inspect(answer_of).await? {
                return Some(Some(answer));
            }
        }
    }
    Some(None)
}
