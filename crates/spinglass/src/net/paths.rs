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
use spinglass_core::{Node as CoreNode, Prng};

use crate::env::{self, Instant, sleep};
use crate::node::Shared;
use crate::runtime::inbox::Command;

/// Members that are asked at each attempt: each may be behind something itself.
const ASKED_MAX: usize = 3;
/// The number of times that each gets a question, since datagrams may be lost.
const TIMES: usize = 2;
/// Time limit for an answer: some round trips of a bad network.
const ANSWER_TIME: Duration = Duration::from_millis(700);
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
    let mut again = AGAIN_MIN;
    loop {
        sleep(again).await;
        let Some(found) = attempt(&shared, &mut rng).await else { return };
        // Even if the relay is in use already: the member may have started without its address.
        if found.is_none() && shared.inbox.command(Command::UsePath(None)).is_err() {
            return;
        }
        if let Some(address) = found {
            tracing::info!(%address, "reachable directly: no longer using the relay");
            if shared.inbox.command(Command::UsePath(Some(address))).is_err() {
                return;
            }
            if monitor_direct_path(&shared, address, &mut rng).await.is_none() {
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
async fn monitor_direct_path(shared: &Shared, address: SocketAddr, rng: &mut Prng) -> Option<()> {
    let (mut datagrams, mut since) = (received(shared).await?, Instant::now());
    loop {
        sleep(QUIET_TIME / 4).await;
        let datagrams_now = received(shared).await?;
        if datagrams_now != datagrams {
            (datagrams, since) = (datagrams_now, Instant::now());
        } else if since.elapsed() >= QUIET_TIME {
            if attempt(shared, rng).await? != Some(address) {
                return Some(());
            }
            since = Instant::now();
        }
    }
}

/// The number of datagrams that arrived by the member's own socket. `None` if the node is gone.
pub(crate) async fn received(shared: &Shared) -> Option<u64> {
    shared.inspect_task(|task| task.stats().runtime.datagrams_direct).await
}

/// The address at which unsolicited datagrams reach this member, if any. The outer `None`: the node
/// is gone.
async fn attempt(shared: &Shared, rng: &mut Prng) -> Option<Option<SocketAddr>> {
    let mut others = shared
        .inspect(|node| {
            let own = node.id();
            let others = node.members().filter(|member| member.id != own);
            others.map(|member| member.address).chain(node.acquaintances()).collect::<Vec<_>>()
        })
        .await?;
    others.sort_unstable();
    others.dedup();
    for _ in 0..ASKED_MAX {
        if others.is_empty() {
            break;
        }
        let whom = others.swap_remove(rng.index(others.len()));
        let Some(seen) = ask(shared, whom, Task::Look, rng).await? else { continue };
        let tried = ask(shared, whom, Task::Try, rng).await?;
        if tried.is_some_and(|tried| tried.address == seen.address) {
            return Some(Some(seen.address));
        }
    }
    Some(None)
}

/// Asks another member a question. Returns the answer, if it comes. The outer `None`: the node is
/// gone.
pub(crate) async fn ask(
    shared: &Shared,
    whom: SocketAddr,
    task: Task,
    rng: &mut Prng,
) -> Option<Option<PathAnswer>> {
    let _turn = shared.path_question.lock().await;
    for _ in 0..TIMES {
        let question = PathQuestion { number: rng.next_u64(), task };
        shared.act(move |driver, now| driver.ask_path(now, whom, question)).await?;
        let until = Instant::now() + ANSWER_TIME;
        while Instant::now() < until {
            sleep(CHECK_INTERVAL).await;
            let answer = shared.inspect(CoreNode::path_answer).await?;
            if let Some(answer) = answer.filter(|answer| answer.number == question.number) {
                return Some(Some(answer));
            }
        }
    }
    Some(None)
}
