//! Keeps a fleet together whose seeds are short-lived programs.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::path::{PathQuestion, Task};
use spinglass_core::{Node as CoreNode, Prng};
use tokio::time::{sleep, timeout};

use super::{Node, Shared};
use crate::error::Closed;

const PROBE_INTERVAL: Duration = Duration::from_millis(200);
/// Members that probe in each interval, on average, and the seeds that each probes.
const PROBERS: usize = 3;
const SEEDS_MAX: usize = 4;
/// How long a new seed listens for probes, and then waits for their sender's row.
const LISTEN_TIME: Duration = Duration::from_millis(700);
const JOIN_TIME: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

impl Node {
    /// For programs that take turns at a seed's address. Call it once in each, after the start.
    ///
    /// A new seed knows nobody, and others take seconds to find it. With this, they probe their
    /// seeds a few times a second, and a node that is alone waits 0.7 s for such a probe.
    ///
    /// # Errors
    /// The node is gone.
    pub async fn rendezvous(&self) -> Result<(), Closed> {
        let listen = async {
            while self.member_count() == 1 {
                if let Some(prober) = self.shared.inspect(CoreNode::path_asker).await? {
                    return Some(prober);
                }
                sleep(POLL_INTERVAL).await;
            }
            None
        };
        let prober = timeout(LISTEN_TIME, listen).await.ok().flatten();
        self.shared.act(move |it, now| it.add_seeds(now, prober.as_slice())).await.ok_or(Closed)?;
        if prober.is_some() {
            // It may have left meanwhile.
            let _ = self.wait_for_members_within(2, JOIN_TIME).await;
        }
        tokio::spawn(probe_seeds(Arc::clone(&self.shared), prober));
        Ok(())
    }
}

/// Ends with the node. A seed that is listed as a member may have been killed and replaced.
async fn probe_seeds(shared: Arc<Shared>, except: Option<SocketAddr>) -> Option<()> {
    let mut rng = Prng::new(crate::env::random());
    loop {
        let number = rng.next_u64();
        let turn = shared.path_question.lock().await;
        let probe = shared.act(move |driver, now| {
            let (node, question) = (driver.node(), PathQuestion { number, task: Task::Look });
            if number as usize % node.member_count().max(1) < PROBERS {
                let skipped = [Some(node.address()), except];
                let seeds = node.seeds().into_iter().filter(|it| !skipped.contains(&Some(*it)));
                seeds.take(SEEDS_MAX).for_each(|seed| driver.ask_path(now, seed, question));
            }
        });
        probe.await?;
        drop(turn);
        sleep(PROBE_INTERVAL).await;
    }
}
