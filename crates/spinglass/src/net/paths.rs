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
use crate::node::Shared;
use crate::runtime::host::RuntimeHost;
use crate::runtime::inbox::Command;

/// Members that are asked at each attempt: each may be behind something itself.
const ASKED_MAX: usize = 3;
/// The number of times that each gets a question, since datagrams may be lost.
const TIMES: usize = 2;
/// The shortest wait for an answer. The wait after the second copy of a question is twice as long.
const ANSWER_TIME_MIN: Duration = Duration::from_millis(500);
/// How often failures double that: then both waits together cover a round trip of 6 s.
const DOUBLINGS_MAX: u32 = 2;
/// The interval between two checks for an answer.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);
/// A direct path is tried again after this time without a datagram. Members receive something every
/// round of the table, which is 1 s.
const QUIET_TIME: Duration = Duration::from_secs(5);
/// The first delay before a direct path is tried: the member must meet another one first.
const AGAIN_MIN: Duration = Duration::from_millis(500);
/// The longest delay; it doubles each time. For this, a member behind a firewall sends a dozen
/// datagrams every five minutes.
const AGAIN_MAX: Duration = Duration::from_secs(300);

/// The path by which others reach a member that has a relay.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum PathChoice {
    /// Direct, or through NAT, while other members get through; else through the relay.
    #[default]
    Auto,
    /// Direct: the relay is not used.
    Direct,
    /// Through the relay, always.
    Relay,
}

/// Chooses the path again and again, until the node is gone.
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

/// The number of datagrams that arrived by the member's own socket. Those from neighbours do not
/// count: they do not show that the advertised address works. `None` if the node is gone.
pub(crate) async fn received(shared: &Shared) -> Option<u64> {
    let count = |host: &RuntimeHost| host.stats.datagrams_direct - host.local_datagrams;
    shared.inspect_task(move |task| count(task.host())).await
}

/// The address at which unsolicited datagrams reach this member, if any. The outer `None`: the node
/// is gone.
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
        let Some(seen) = ask(shared, (whom, Task::Look), *backoff, rng).await? else { continue };
        is_silent = false;
        let tried = ask(shared, (whom, Task::Try), *backoff, rng).await?;
        if tried.is_some_and(|tried| tried.address == seen.address) {
            return Some(Some(seen.address));
        }
    }
    if is_silent {
        *backoff = Backoff::after(backoff.0 + 1);
    }
    Some(None)
}

/// How long a caller waits for answers, beyond what the measured round trip demands. A member that
/// others cannot reach has measured nothing, so callers wait longer after each failure.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Backoff(u32);

impl Backoff {
    pub(crate) fn after(failures: u32) -> Self {
        Self(failures.min(DOUBLINGS_MAX))
    }
}

/// The time after which the first answer from `whom` is overdue.
fn answer_timeout(node: &CoreNode, whom: SocketAddr, task: Task) -> Duration {
    let member = node.members().find(|member| member.address == whom);
    let rtt = member.and_then(|member| node.rtt(member.id));
    let timeout = rtt.map_or_else(|| node.longest_rtt() * 2, |rtt| rtt.timeout());
    // A third member answers a `Try`, over paths that may be longer.
    if task == Task::Look { timeout } else { timeout + node.longest_rtt() * 2 }
}

/// Asks another member a question. Returns the answer, if it comes. The outer `None`: the node is
/// gone.
pub(crate) async fn ask(
    shared: &Shared,
    (whom, task): (SocketAddr, Task),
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
