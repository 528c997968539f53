//! The state that a node's handles and the layers above it share.

pub mod seeds;

use std::fs::File;
use std::ops::Deref;
use std::panic::AssertUnwindSafe;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use spinglass_core::{Driver, MemberId, Node as CoreNode, Now};
use spinglass_crypto::SigningKey;
use tokio::sync::oneshot;

use self::seeds::Seeds;
use crate::budget::Budget;
use crate::connection::Connections;
use crate::delivery::causes::Causes;
use crate::delivery::subscription::Limits;
use crate::env;
use crate::error::Closed;
use crate::history_log::History;
use crate::runtime::exchange::Exchange;
use crate::runtime::inbox::{Act, Command, Inspect};
use crate::runtime::task::Task;
use crate::storage::SaveProgress;

/// The state shared by a node's handles and protocol layers. It dereferences to the `Exchange`,
/// which the event loop also uses.
#[derive(Debug)]
pub struct Shared {
    pub exchange: Arc<Exchange>,
    pub limits: Limits,
    pub history: Arc<History>,
    /// This member's private key.
    pub signer: Arc<SigningKey>,
    /// Messages that this node has published in causal order.
    pub causes: Causes,
    /// The state file, if this node also has a persistent identity. Only then can it resume from a
    /// log.
    pub durable_state: Option<PathBuf>,
    /// A name by which this user's programs know the fleet from start to start; `None` if they are
    /// to keep no store on disk.
    pub fleet_name: Option<Vec<u8>>,
    /// Whether this is a program whose machine's agent knows a store, also while it is away.
    pub has_agent_with_store: bool,
    /// The result of the last write of the directives, if this member saves them.
    pub directives_saved: Option<SaveProgress>,
    pub functions_saved: Option<SaveProgress>,
    /// The account's key, if the member was given no group key.
    pub user_key: Option<spinglass_crypto::GroupKeys>,
    /// How many members this node knew before its start.
    pub remembered: usize,
    /// Tracks whether any configured seed is a member other than this node.
    pub seeds: Seeds,
    /// A weak reference to the lock on the state file. The node's task owns the lock.
    pub state_lock: Weak<File>,
    /// The number of components that have enabled fast rejoin after a network partition on this
    /// node.
    pub rejoin_users: Arc<AtomicUsize>,
    /// Serializes reachability probes between tasks, because the protocol core tracks only one at a
    /// time.
    pub path_question: AssertUnwindSafe<tokio::sync::Mutex<()>>,
    /// Reliable connections to other members.
    pub connections: Arc<Connections>,
    /// The memory for the clients of an agent. A program's own node has no such limit.
    pub budget: OnceLock<Budget>,
}

impl Deref for Shared {
    type Target = Exchange;

    fn deref(&self) -> &Exchange {
        &self.exchange
    }
}

impl Shared {
    /// Whether this is an agent whose process has reached its watermark of memory.
    pub fn is_memory_short(&self) -> bool {
        self.budget.get().is_some_and(Budget::is_memory_short)
    }

    /// This member's id: the hash of its public signing key.
    pub fn id(&self) -> MemberId {
        let key = self.signer.public_key();
        MemberId(spinglass_crypto::hash(spinglass_core::crypto::Domain::Member, &key.0).0)
    }

    /// Returns the RTT-based response timeout for `member`, or zero if unknown. Also starts a path
    /// measurement for later calls.
    pub async fn timeout_of(&self, member: MemberId) -> Duration {
        let measure = move |driver: &mut Driver, now| {
            driver.measure_path(now, member);
            driver.node().rtt(member).map(|rtt| rtt.timeout())
        };
        self.act(measure).await.flatten().unwrap_or_default()
    }

    /// A timeout for responses from members not yet known: `least` plus `round_trips` times the
    /// longest RTT in use.
    pub async fn fleet_timeout(&self, least: Duration, round_trips: u32) -> Duration {
        least + self.inspect(CoreNode::longest_rtt).await.unwrap_or_default() * round_trips
    }

    /// Registers or unregisters a user of fast rejoin after a network partition, which stays
    /// enabled while it has any users.
    pub async fn want_fast_rejoin(&self, is_wanted: bool) {
        self.act(self.fast_rejoin_change(is_wanted)).await;
    }

    /// Updates the count of users of fast rejoin after a partition, and returns a closure that
    /// applies the setting on the node's task.
    pub fn fast_rejoin_change(&self, is_wanted: bool) -> impl FnOnce(&mut Driver, Now) + use<> {
        match is_wanted {
            true => self.rejoin_users.fetch_add(1, Ordering::Relaxed),
            false => self.rejoin_users.fetch_sub(1, Ordering::Relaxed),
        };
        let users = Arc::clone(&self.rejoin_users);
        move |it, now| it.set_fast_rejoin(now, users.load(Ordering::Relaxed) > 0)
    }

    /// Runs `inspect` on the protocol state within the node's task, and returns its result; `None`
    /// if the node has stopped.
    pub async fn inspect<T: Send + 'static>(
        &self,
        inspect: impl FnOnce(&CoreNode) -> T + Send + 'static,
    ) -> Option<T> {
        self.inspect_task(|task| inspect(task.node())).await
    }

    /// Runs `inspect` on the node's task state, which includes socket counters as well as the
    /// protocol state. `None` if the node has stopped.
    pub async fn inspect_task<T: Send + 'static>(
        &self,
        inspect: impl FnOnce(&Task) -> T + Send + 'static,
    ) -> Option<T> {
        let (answer, seen) = oneshot::channel();
        // The caller may be gone.
        let inspect = Inspect(Box::new(|task| drop(answer.send(inspect(task)))));
        self.inbox.command(Command::Inspect(inspect)).ok()?;
        seen.await.ok()
    }

    /// Runs `act` with mutable access to the protocol driver within the node's task, and returns
    /// its result; `None` if the node has stopped.
    pub async fn act<T: Send + 'static>(
        &self,
        act: impl FnOnce(&mut Driver, Now) -> T + Send + 'static,
    ) -> Option<T> {
        let (answer, outcome) = oneshot::channel();
        // The caller may be gone.
        let act = Act(Box::new(|driver, now| drop(answer.send(act(driver, now)))));
        self.inbox.command(Command::Act(act)).ok()?;
        outcome.await.ok()
    }

    /// Runs `act` like [`act`](Self::act), without waiting for it.
    pub fn act_detached(&self, act: impl FnOnce(&mut Driver, Now) + Send + 'static) {
        // A node that has stopped needs to know nothing.
        let _ = self.inbox.command(Command::Act(Act(Box::new(act))));
    }

    /// Brings the names of this region's members up to date. `None` if the node has stopped.
    pub async fn refresh_member_names(&self) -> Option<()> {
        let names = Arc::clone(&self.member_names);
        self.inspect(move |node| names.read_table(node)).await
    }

    /// Waits until a new member knows its region's subscribers. See
    /// `Node::wait_until_synchronized`.
    pub async fn wait_until_synchronized(&self) -> Result<(), Closed> {
        const POLL_INTERVAL: Duration = Duration::from_millis(5);
        while self.inspect(crate::runtime::linger::is_synchronizing).await.ok_or(Closed)? {
            env::sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }
}
