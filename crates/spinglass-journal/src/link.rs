//! A member's calls to others and to itself, and the access rules that apply to them.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use spinglass_core::rules::Action;
use spinglass_core::{MESSAGE_BYTES_MAX, MemberId, Pattern};
use spinglass_node::budget::Budget;
use spinglass_node::connection::{self, Priority, UNRESTRICTED};
use spinglass_node::delivery::topics::id_of;
use spinglass_node::env::{self, Instant};
use spinglass_node::handle::NodeHandle;
use spinglass_node::shared::Shared;
use spinglass_store::store::store_details;
use tokio::sync::{mpsc, oneshot, watch};

use crate::descriptor::Directory;
use crate::entry::Id;
use crate::error::JournalError;
use crate::limits::millis;
use crate::wire::{self, CopyCall, Failure, LeaderCall, Request};

pub(crate) const SERVICE: &str = "&journals";
/// A member learns the address of one in another region from that one's packets. So it asks on the
/// first of these topics, and the holder publishes on the second. The store's rights cover both.
pub(crate) const SOUGHT: &str = "&store/journals/sought";
pub(crate) const FOUND: &str = "&store/journals/found";
const SEEK_EVERY: Duration = Duration::from_secs(10);
/// The question is repeated, since the subscription to its answer takes a moment to be known.
const SEEK_PAUSES: [Duration; 4] = [
    Duration::from_millis(300),
    Duration::from_millis(700),
    Duration::from_secs(2),
    Duration::from_secs(4),
];
/// The members of its region that a member considers as holders, besides the store's keepers.
const NEIGHBOURS_MAX: usize = 16;
/// The time that a call may take beyond its round trips, unless it waits for something.
pub(crate) const PATIENCE: Duration = Duration::from_secs(1);
/// The same for a call that waits for a disk or the store.
pub(crate) const DISK_PATIENCE: Duration = Duration::from_secs(10);

/// A call of a member to itself.
pub(crate) type LocalCall = (Request, Bytes, oneshot::Sender<Bytes>);

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs file operations off the runtime's threads.
pub(crate) async fn on_disk<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    env::blocking(work).await.map_err(io::Error::other)?
}

#[derive(Debug)]
pub(crate) struct Link {
    node: NodeHandle,
    own: Id,
    directory: Directory,
    local: mpsc::Sender<LocalCall>,
    /// Whether this member has a holder, which answers its own calls.
    is_holder: AtomicBool,
    closed: watch::Sender<bool>,
    sought: Mutex<BTreeMap<Id, Instant>>,
}

impl Link {
    pub(crate) fn new(
        node: NodeHandle,
        directory: Directory,
        local: mpsc::Sender<LocalCall>,
    ) -> Self {
        let (own, closed) = (node.shared().id().0, watch::Sender::new(false));
        let (is_holder, sought) = (AtomicBool::new(false), Mutex::default());
        Self { node, own, directory, local, is_holder, closed, sought }
    }

    /// The budget for the pages of this member's readers, if it is an agent.
    pub(crate) fn budget(&self) -> Option<&Budget> {
        self.node.shared().budget.get()
    }

    pub(crate) fn accept_local_calls(&self) {
        self.is_holder.store(true, Ordering::Relaxed);
    }

    pub(crate) const fn node(&self) -> &NodeHandle {
        &self.node
    }

    pub(crate) const fn shared(&self) -> &Arc<Shared> {
        self.node.shared()
    }

    pub(crate) const fn own(&self) -> Id {
        self.own
    }

    pub(crate) const fn directory(&self) -> &Directory {
        &self.directory
    }

    /// The folder of this member's journals; `None` if it has no state file.
    pub(crate) fn folder(&self) -> Option<PathBuf> {
        self.shared().durable_state.as_ref().map(|state| env::fs::beside(state, ".journals"))
    }

    pub(crate) fn name_of(&self, member: Id) -> String {
        let member = MemberId(member);
        self.shared().member_names.get(member).unwrap_or_else(|| member.to_string())
    }

    /// The date in Unix milliseconds, by the clock that also stamps this member's messages.
    pub(crate) async fn date_ms(&self) -> u64 {
        let date = self.shared().act(|driver, now| driver.node().date(now).wall_ms).await;
        date.unwrap_or_else(|| millis(env::unix_time()))
    }

    /// The members that may be able to hold a journal, the store's keepers first.
    pub(crate) async fn candidates(&self) -> Vec<Id> {
        let keepers = store_details(self.directory.store()).keepers;
        let mut members: Vec<Id> = keepers.into_iter().map(|(keeper, _)| keeper.0).collect();
        let near = self.shared().inspect(|node| {
            let near = node.members().filter(|member| node.is_near(member.id));
            near.take(NEIGHBOURS_MAX).map(|member| member.id.0).collect::<Vec<_>>()
        });
        for member in [self.own].into_iter().chain(near.await.unwrap_or_default()) {
            if !members.contains(&member) {
                members.push(member);
            }
        }
        members
    }

    pub(crate) fn close(&self) {
        self.closed.send_replace(true);
    }

    /// Awaits some work, unless the member closes first.
    pub(crate) async fn while_open<T>(
        &self,
        work: impl Future<Output = T>,
    ) -> Result<T, JournalError> {
        let mut closed = self.closed.subscribe();
        tokio::select! {
            biased;
            _ = closed.wait_for(|is_closed| *is_closed) => Err(JournalError::Closed),
            result = work => Ok(result),
        }
    }

    /// Runs a task until it ends or the member closes.
    pub(crate) fn spawn(self: &Arc<Self>, task: impl Future<Output = ()> + Send + 'static) {
        let link = Arc::clone(self);
        env::spawn(async move {
            let _ = link.while_open(task).await;
        });
    }

    pub(crate) async fn call<T: DeserializeOwned>(
        self: &Arc<Self>,
        to: Id,
        request: &Request,
        patience: Duration,
    ) -> Result<T, Failure> {
        Ok(self.exchange(to, request, Bytes::new(), patience).await?.0)
    }

    /// Makes a call that carries bytes, or whose answer does.
    pub(crate) async fn exchange<T: DeserializeOwned>(
        self: &Arc<Self>,
        to: Id,
        request: &Request,
        rest: Bytes,
        patience: Duration,
    ) -> Result<(T, Bytes), Failure> {
        let answer = if to == self.own {
            if !self.is_holder.load(Ordering::Relaxed) {
                return Err(Failure::Unavailable);
            }
            let (answer, answered) = oneshot::channel();
            let sent = self.local.send((request.clone(), rest, answer)).await;
            sent.map_err(|_| Failure::Unavailable)?;
            env::timeout(patience, answered).await.and_then(Result::ok)
        } else {
            self.call_other(to, request, &rest, patience).await
        };
        let (result, rest) =
            wire::parse::<Result<T, Failure>>(&answer.ok_or(Failure::Unavailable)?)?;
        Ok((result?, rest))
    }

    async fn call_other(
        self: &Arc<Self>,
        to: Id,
        request: &Request,
        rest: &[u8],
        patience: Duration,
    ) -> Option<Bytes> {
        let request = connection::Request {
            to: MemberId(to),
            service: id_of(SERVICE),
            answer_topic: UNRESTRICTED.into(),
            priority: priority_of(request),
            body: wire::encode(request, rest),
            answer_bytes_max: MESSAGE_BYTES_MAX + (2 << 20),
        };
        // Any call may be repeated, and the first one after a restart finds a dead connection.
        let answer = Arc::clone(&self.shared().connections).fetch(request, patience).await;
        if answer.is_err() {
            self.seek(to);
        }
        answer.ok()
    }

    /// Asks a holder in another region to show its present address.
    fn seek(self: &Arc<Self>, member: Id) {
        let mut sought = lock(&self.sought);
        sought.retain(|_, began| began.elapsed() < SEEK_EVERY);
        if sought.contains_key(&member) {
            return;
        }
        sought.insert(member, Instant::now());
        let node = self.node.clone();
        self.spawn(async move {
            let is_near = node.shared().inspect(move |core| core.is_near(MemberId(member)));
            if is_near.await != Some(false) {
                return;
            }
            let (question, _answers) = (node.topic(SOUGHT), node.topic(FOUND).subscribe());
            for pause in SEEK_PAUSES {
                // The calls fail meanwhile, whatever the reason.
                let _ = question.try_publish(member.to_vec());
                env::sleep(pause).await;
            }
        });
    }

    /// The rights of a member, which may be this one.
    pub(crate) async fn rights_of(&self, member: Id) -> Result<Rights, Failure> {
        let shared = Arc::clone(self.shared());
        if shared.rules.revision() == 0 {
            return Ok(Rights(None));
        }
        if member == self.own {
            return Ok(self.own_rights());
        }
        let name = shared.act(move |driver, now| {
            let certificate = driver.node().certificate_of(MemberId(member), now).ok()?;
            Some(certificate.map(|(name, _)| name.clone()))
        });
        // The certificate may be on its way.
        let name = name.await.flatten().ok_or(Failure::Unavailable)?;
        Ok(Rights(Some(Box::new(move |action| shared.rules.allows(name.as_ref(), action)))))
    }

    pub(crate) fn own_rights(&self) -> Rights {
        let shared = Arc::clone(self.shared());
        Rights(Some(Box::new(move |action| shared.rules.check(action).is_ok())))
    }
}

/// Heartbeats and receipts must not wait behind the messages that they are about.
pub(crate) const fn priority_of(request: &Request) -> Priority {
    match request {
        Request::Profile
        | Request::Copy {
            call: CopyCall::Append(_) | CopyCall::Fetch { .. } | CopyCall::Repair { .. },
            ..
        }
        | Request::Leader { call: LeaderCall::Read { .. } | LeaderCall::Import { .. }, .. } => {
            Priority::Normal
        }
        _ => Priority::High,
    }
}

type Allows = dyn Fn(&Action<'_>) -> bool + Send + Sync;

/// The actions that the access rules allow one member; `None` in a fleet without rules.
pub(crate) struct Rights(Option<Box<Allows>>);

impl Rights {
    pub(crate) fn allow(&self, action: &Action<'_>) -> bool {
        self.0.as_ref().is_none_or(|allows| allows(action))
    }

    pub(crate) fn check(&self, action: &Action<'_>) -> Result<(), JournalError> {
        if self.allow(action) { Ok(()) } else { Err(JournalError::Denied(format!("`{action}`"))) }
    }

    /// A reader gets every message of its topic or pattern, and so needs the right to all.
    pub(crate) fn check_reader(&self, filter: &str) -> Result<(), JournalError> {
        match Pattern::has_wildcards(filter) {
            true => self.check(&Action::SubscribeAll(filter)),
            false => self.check(&Action::Subscribe(filter)),
        }
    }

    /// Holders get all messages of the level, and decide their order.
    pub(crate) fn check_holder(&self, level: &str) -> Result<(), JournalError> {
        self.check(&Action::Keep(level))?;
        self.check(&Action::SubscribeAll(&format!("{level}/#")))
    }

    pub(crate) fn check_operator(&self, level: &str) -> Result<(), JournalError> {
        self.check(&Action::Recover(level))
    }
}
