//! Joins an ordered group as a member, a learner or a witness.

use std::path::PathBuf;
use std::sync::Arc;

use spinglass_core::TopicId;
use spinglass_order::message::Join;
use spinglass_order::{Incarnation, KEEPERS_MAX, MemberIncarnation, Settings};
use tokio::sync::{mpsc, watch};

use super::application::Application;
use super::commands::Commands;
use super::engine::Engine;
use super::fleet::Fleet;
use super::gate::Gate;
use super::registry::Counters;
use super::task::{Channels, JoinOptions, Task, Topics};
use super::wal_format::Content;
use super::wal_writer::{Owner, WalWriter};
use super::witness::{self, Witness};
use super::{Founders, Ordered, OrderedError, OrderedStatus, Registry, rights};
use spinglass_node::delivery::options::Wanted;
use spinglass_node::env;
use spinglass_node::pubsub::topic::TopicHandle;

/// Prefix of the topics for the log and for control messages. Patterns like `#` leave it out.
pub(crate) const LOG: &str = "&order/";
/// The capacity of each command queue from an ordered group's handles to its task.
const CALLS_MAX: usize = 64;
/// The factor by which a busy sender enlarges its bursts of ordered messages, which must wait to
/// commit anyway. At this value, 32 processes on two cores see up to 0.2 s of delay in the
/// `order.rate` benchmark.
const STRETCH: usize = 3;

/// The role in which a node joins an ordered group: full member, read-only learner or voting
/// witness.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum JoinAs {
    Member,
    Learner,
    Witness,
}

/// Configures how a node joins or creates an ordered group, whose members deliver messages in one
/// total order.
#[derive(Debug)]
pub struct OrderedBuilder {
    pub(crate) group: TopicHandle,
    registry: Registry,
    founders: Founders,
    settings: Settings,
    file: Option<PathBuf>,
    gate: Option<Arc<dyn Gate>>,
    founds_now: bool,
}

impl Registry {
    /// Returns a builder for joining a topic of this registry's node as an ordered group.
    pub fn builder(&self, topic: &TopicHandle, founders: Founders) -> OrderedBuilder {
        OrderedBuilder {
            group: topic.clone(),
            registry: self.clone(),
            founders,
            settings: Settings::lan(),
            file: None,
            gate: None,
            founds_now: false,
        }
    }
}

impl OrderedBuilder {
    /// Selects timeouts for members on several continents, with round trips of about 300 ms.
    #[must_use]
    pub fn wide(self) -> Self {
        Self { settings: Settings { keepers: self.settings.keepers, ..Settings::wan() }, ..self }
    }

    /// Sets the number of voting replicas (keepers) of the group's log, at most 7. Default: 5,
    /// which tolerates two simultaneous failures; smaller groups have fewer.
    #[must_use]
    pub fn keepers(mut self, keepers: usize) -> Self {
        self.settings.keepers = keepers;
        self
    }

    /// Keeps the group's log and state in a file, so that the group survives the loss of all its
    /// members at once. A change returns once it is on disk at a quorum.
    ///
    /// All members should do so, each with a key of its own
    /// that stays the same. A member that is dropped does not leave the group, but goes on from its
    /// file at its next start. A group with a [`Replicated`](crate::ordered::Replicated) state must
    /// have it from the beginning.
    #[must_use]
    pub fn on_disk(mut self, file: impl Into<PathBuf>) -> Self {
        self.file = Some(file.into());
        self
    }

    /// Joins the ordered group, or creates it with the other founding members. Waits until a group
    /// admits this member.
    ///
    /// # Errors
    /// See [`OrderedError`].
    pub async fn join(self) -> Result<Ordered, OrderedError> {
        self.enter(JoinAs::Member).await
    }

    /// Joins as a learner, which receives the state and all ordered messages without being a
    /// member. A group has at most 256 members but unlimited learners. Waits until the group
    /// exists.
    ///
    /// A learner founds no group, and has no file. If it publishes, it becomes a member first.
    ///
    /// # Errors
    /// See [`OrderedError`].
    pub async fn follow(self) -> Result<Ordered, OrderedError> {
        self.enter(JoinAs::Learner).await
    }

    /// Joins as a witness, which replicates the group's log without being a member, so that a group
    /// of two survives the loss of one. Waits until the group exists. The node stops being a
    /// witness if it joins as a member or learner.
    /// `Node::serve_as_witness` does this for any group that asks.
    ///
    /// # Errors
    /// See [`OrderedError`].
    pub async fn witness(self) -> Result<Witness, OrderedError> {
        self.enter(JoinAs::Witness).await.map(Witness)
    }

    /// Installs an admission policy (`Gate`) that decides which nodes take part. A group with one
    /// does not recruit a witness.
    pub(crate) fn gate(self, gate: Arc<dyn Gate>) -> Self {
        Self { gate: Some(gate), ..self }
    }

    /// Makes a sole founding member create the group immediately, without first looking for an
    /// existing one.
    pub(crate) fn found_now(self) -> Self {
        Self { founds_now: true, ..self }
    }

    /// Starts a member with its application, and returns before it has joined.
    pub(super) async fn start_member(
        self,
        application: Box<dyn Application>,
    ) -> Result<Ordered, OrderedError> {
        self.start(JoinAs::Member, Some(application)).await
    }

    /// Returns the group's log topic, after checking that the access rules let this node publish
    /// and subscribe on it and on the group's topic.
    pub(crate) fn topics(&self) -> Result<TopicHandle, OrderedError> {
        let log = self.group.named(&format!("{LOG}{}", self.group.name()));
        for topic in [&self.group, &log] {
            let may = topic.may_publish().and_then(|()| topic.may_subscribe());
            let denied = |denied| OrderedError::Denied { topic: topic.name().into(), denied };
            may.map_err(denied)?;
        }
        Ok(log)
    }

    /// Checks that the builder's options are valid for `role`, and that the access rules let a
    /// founder or witness vote.
    fn check(&self, role: JoinAs) -> Result<(), OrderedError> {
        let Founders(founders) = self.founders;
        if usize::from(founders) > KEEPERS_MAX {
            return Err(OrderedError::BadFounders(founders));
        }
        if role != JoinAs::Member && (founders > 0 || self.file.is_some()) {
            return Err(OrderedError::NoMember);
        }
        if founders > 0 || role == JoinAs::Witness { rights::may_keep(&self.group) } else { Ok(()) }
    }

    async fn enter(self, role: JoinAs) -> Result<Ordered, OrderedError> {
        let Founders(ours) = self.founders;
        let ordered = self.start(role, None).await?;
        let mut status = ordered.watch_status();
        let is_known = |status: &OrderedStatus| status.is_member || status.other_founders.is_some();
        let known = status.wait_for(is_known).await.map_err(|_| OrderedError::Closed)?;
        let theirs = known.other_founders.filter(|_| !known.is_member);
        theirs.map_or(Ok(ordered), |theirs| Err(OrderedError::OtherFounders { ours, theirs }))
    }

    async fn start(
        self,
        role: JoinAs,
        application: Option<Box<dyn Application>>,
    ) -> Result<Ordered, OrderedError> {
        let log = self.topics()?;
        self.check(role)?;
        let Self {
            group,
            registry,
            founders: Founders(founders),
            settings,
            file,
            gate,
            founds_now,
        } = self;
        let shared = group.shared();
        let fleet = Fleet::of(shared).await.ok_or(OrderedError::Closed)?;
        let (id, incarnation) = (shared.id(), fleet.incarnation);
        let topic = group.topic();
        // The store's clients wait for each write, so a longer delay only lowers their rate.
        let stretch = if gate.is_some() { 1 } else { STRETCH };
        // Control messages are repeated. Waiting for those that an outage has cost would delay the
        // later ones for so long that the group seems to be abandoned.
        let controls = [log.topic(), log.for_member(id).topic()];
        shared
            .act(move |driver, now| {
                driver.stretch(now, topic, stretch);
                for control in controls {
                    driver.skip_stale(now, control);
                }
            })
            .await;
        let is_witness = role == JoinAs::Witness;
        if !is_witness {
            registry.stop_witnessing(group.topic()).await;
        }
        let (status, watched) =
            watch::channel(OrderedStatus { is_lent: is_witness, ..Default::default() });
        let (calls, commands) = mpsc::channel(CALLS_MAX);
        let (urgent_calls, urgent) = mpsc::channel(CALLS_MAX);
        // The store, which has a gate, decides by itself when it leaves.
        let in_memory = (file.is_none() && gate.is_none()).then(|| calls.downgrade());
        let before =
            registry.enter(&group, &watched, in_memory, is_witness).ok_or(OrderedError::Joined)?;
        // The caller may be cancelled while the file is opened.
        let guard = RegistryGuard(Some((registry.clone(), group.topic(), before)));
        // A witness has no disk. A group with a gate finds keepers of its own.
        if !is_witness && file.is_none() && settings.keepers >= 3 && gate.is_none() {
            let region = fleet.region.clone();
            env::spawn(witness::recruit(
                group.clone(),
                id,
                region,
                settings.clone(),
                watched.clone(),
            ));
        }
        let opened = match file {
            Some(path) => {
                let (alarms, _state_lock) =
                    (Arc::clone(&shared.alarms), shared.state_lock.upgrade());
                open(path, Owner { id, alarms, gate: gate.clone(), _state_lock }).await.map(Some)
            }
            None => Ok(None),
        };
        let (disk, content) = opened?.unzip();
        let own = MemberIncarnation {
            member: spinglass_order::MemberId(id.0),
            incarnation: Incarnation(incarnation.0),
        };
        let seed = env::random();
        let signer = Arc::clone(&shared.signer);
        let mut engine = Engine::new(own, group.topic().0, settings, signer, seed, before, content);
        status
            .send_modify(|status| status.is_returning = engine.member().protocol().is_returning());
        if let Some(gate) = gate {
            engine.set_gate(gate);
        }
        let place = fleet.failure_domain();
        let join = Join { founders, place, is_lent: is_witness, ..Join::default() };
        let options = JoinOptions { join, is_learner: role == JoinAs::Learner, founds_now };
        let payload = group.subscribe_to(Wanted::live().without_history());
        let subscriptions = [payload, log.subscribe(), log.for_member(id).subscribe()];
        let topics = Topics { group, log, subscriptions };
        let channels = Channels { commands: Commands::new(commands, urgent), status };
        let task = Task::new(engine, options, topics, channels, application, registry, disk);
        guard.disarm();
        env::spawn(task.run());
        Ok(Ordered { calls, urgent: urgent_calls, status: watched })
    }
}

/// Removes the node's registry entry for an ordered group on drop, unless the group's task was
/// started.
struct RegistryGuard(Option<(Registry, TopicId, Counters)>);

impl RegistryGuard {
    fn disarm(mut self) {
        self.0 = None;
    }
}

impl Drop for RegistryGuard {
    fn drop(&mut self) {
        if let Some((registry, topic, before)) = self.0.take() {
            registry.leave(topic, before);
        }
    }
}

/// Whether `settings` has WAN timeouts, judged by a silence timeout above the LAN default.
pub(super) fn is_wide(settings: &Settings) -> bool {
    settings.silence > Settings::lan().silence
}

/// Opens and reads a member's write-ahead log file on another thread.
async fn open(path: PathBuf, owner: Owner) -> Result<(WalWriter, Content), OrderedError> {
    let name = path.display().to_string();
    let opened = spinglass_node::storage::Disk::new(&owner.alarms)
        .run(move || WalWriter::open(&path, &owner))
        .await;
    let failed =
        |error: std::io::Error| OrderedError::File { path: name, cause: error.to_string() };
    opened.map_err(|_| OrderedError::Closed)?.map_err(failed)
}
