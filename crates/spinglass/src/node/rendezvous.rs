//! Keeps a fleet together whose seeds are short-lived programs.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::path::{PathQuestion, Task};
use spinglass_core::{MemberId, Node as CoreNode, Prng};

use super::Node;
use spinglass_node::env::{self, Instant, sleep, timeout};
use spinglass_node::error::Closed;
use spinglass_node::shared::Shared;

const PROBE_INTERVAL: Duration = Duration::from_millis(200);
/// The average number of members that probe the seeds per interval. Each probes at most `SEEDS_MAX`
/// seeds.
const PROBERS: usize = 3;
const SEEDS_MAX: usize = 4;
/// How long a node that starts alone listens for a probe from an existing fleet. It then waits up
/// to `JOIN_TIME` to join.
const LISTEN_TIME: Duration = Duration::from_millis(700);
const JOIN_TIME: Duration = Duration::from_secs(5);
/// How long an agent keeps probing a seed address after the member there has left.
const ABSENCE_MAX: Duration = Duration::from_secs(3_600);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The members of a region, with their addresses.
type Members = [(MemberId, SocketAddr)];

impl Node {
    /// Helps short-lived programs that successively bind the same seed address to join one fleet.
    /// Call it once after startup.
    ///
    /// A new seed knows nobody, and others take seconds to find it. With this, they probe their
    /// seeds a few times a second, and a node that is alone waits 0.7 s for such a probe.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn rendezvous(&self) -> Result<(), Closed> {
        let listen = async {
            while self.member_count() == 1 {
                if let Some(prober) = self.shared().inspect(CoreNode::path_asker).await? {
                    return Some(prober);
                }
                sleep(POLL_INTERVAL).await;
            }
            None
        };
        let prober = timeout(LISTEN_TIME, listen).await.flatten();
        self.shared()
            .act(move |it, now| it.add_seeds(now, prober.as_slice()))
            .await
            .ok_or(Closed)?;
        if prober.is_some() {
            // It may have left meanwhile.
            let _ = self.wait_for_members_within(2, JOIN_TIME).await;
        }
        // A seed that is listed as a member may have been killed and replaced.
        let all = move |_: &Members, seed| Some(seed) != prober;
        drop(env::spawn_with_result(probe_seeds(Arc::clone(self.shared()), all)));
        Ok(())
    }

    /// Starts probing seeds that have left this node's region, so that a program that takes over a
    /// stopped agent's address [finds](Self::rendezvous) this fleet instead of forming its own.
    #[doc(hidden)]
    pub fn probe_absent_seeds(&self) {
        let mut seen_at = BTreeMap::new();
        // A member may move to another address. Probes would then use up its answers.
        let is_absent = move |members: &Members, seed| {
            if let Some((id, _)) = members.iter().find(|(_, address)| *address == seed) {
                seen_at.insert(seed, (*id, Instant::now()));
            }
            seen_at.get(&seed).is_some_and(|(id, at)| {
                members.iter().all(|(member, _)| member != id) && at.elapsed() < ABSENCE_MAX
            })
        };
        drop(env::spawn_with_result(probe_seeds(Arc::clone(self.shared()), is_absent)));
    }
}

/// Periodically probes the seeds that `is_chosen` accepts, given the region's members. Runs until
/// the node stops.
async fn probe_seeds(
    shared: Arc<Shared>,
    mut is_chosen: impl FnMut(&Members, SocketAddr) -> bool,
) -> Option<()> {
    let mut rng = Prng::new(env::random());
    loop {
        let number = rng.next_u64();
        let look = move |node: &CoreNode| {
            if number as usize % node.member_count().max(1) >= PROBERS {
                return Default::default();
            }
            let others = node.seeds().into_iter().filter(|seed| *seed != node.address());
            let members: Vec<_> = node.members().map(|it| (it.id, it.address)).collect();
            (others.collect::<Vec<_>>(), members)
        };
        let (mut seeds, members) = shared.inspect(look).await?;
        seeds.retain(|seed| shared.seeds.is_meeting_point(*seed) && is_chosen(&members, *seed));
        seeds.truncate(SEEDS_MAX);
        if !seeds.is_empty() {
            let _turn = shared.path_question.lock().await;
            let question = PathQuestion { number, task: Task::Look };
            let probe = shared.act(move |driver, now| {
                for seed in seeds {
                    driver.ask_path(now, seed, question);
                }
            });
            probe.await?;
        }
        sleep(PROBE_INTERVAL).await;
    }
}
