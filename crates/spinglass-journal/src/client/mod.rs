//! The part of a member that uses journals.
//!
//! ```text
//!  remote                       finds a journal's leader, and repeats calls until it answers
//!  receipts, events, reader     publishing and reading
//!  journal, transfer            the handle of one journal; its export and import
//!  known, founding, this file   finding and creating journals
//! ```

mod allowance;
mod events;
mod founding;
mod journal;
mod known;
mod reader;
mod receipts;
mod remote;
mod transfer;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use futures_util::StreamExt as _;
use spinglass_node::env;
use spinglass_node::handle::NodeHandle;
use spinglass_node::pubsub::topic::Dispatch;
use spinglass_store::store::{Availability, Store};
use tokio::sync::mpsc;

pub(crate) use self::events::parse_page;
pub use self::events::{JournalEvent, JournalGap, JournalMessage};
use self::founding::Wish;
pub use self::journal::Journal;
use self::known::Known;
pub use self::reader::{Acknowledger, JournalReader, JournalStart};
pub use self::receipts::{Receipt, Receipted};
use self::remote::Remote;
pub(crate) use self::transfer::parse_export;
pub use self::transfer::{JournalExport, JournalImport};
use crate::descriptor::{Descriptor, Directory, Stored, level_of};
use crate::error::JournalError;
use crate::holder::Holder;
use crate::link::{Link, LocalCall, PATIENCE, lock};
use crate::status::JournalStatus;
use crate::wire::LeaderCall;

/// The calls of a member to itself that may wait for its holder.
const LOCAL_CALLS_MAX: usize = 1024;
const STORE_RETRY: Duration = Duration::from_millis(200);
/// The leaders that are called at once, for a list or a handover.
const CALLS_MAX: usize = 64;
const LEAVE_TIME: Duration = Duration::from_secs(10);

/// The fleet's journals. A journal holds all messages of one first topic level, such as `sales/#`,
/// in one order, on the disks of three agents.
///
/// Calls wait while the store or the journal has no quorum, so give them a timeout where that
/// matters.
#[derive(Clone)]
pub struct Journals(Arc<Inner>);

struct Inner {
    link: Arc<Link>,
    known: Known,
    /// Passes published messages to queue groups too.
    dispatch: Arc<dyn Dispatch>,
    local: Mutex<Option<mpsc::Receiver<LocalCall>>>,
    holder: OnceLock<Arc<Holder>>,
}

impl Journals {
    #[doc(hidden)]
    #[must_use]
    pub fn new(node: NodeHandle, store: Store, dispatch: Arc<dyn Dispatch>) -> Self {
        let (calls, local) = mpsc::channel(LOCAL_CALLS_MAX);
        let link = Arc::new(Link::new(node, Directory::new(store), calls));
        let (known, local) = (Known::new(Arc::clone(&link)), Mutex::new(Some(local)));
        Self(Arc::new(Inner { link, known, dispatch, local, holder: OnceLock::new() }))
    }

    /// Lets this member store journals, as every agent does. Without a state file it has no effect.
    pub fn hold(&self) {
        let link = &self.0.link;
        if let Some((folder, local)) = link.folder().zip(lock(&self.0.local).take()) {
            self.0.holder.get_or_init(|| Holder::start(link, folder, local));
            link.accept_local_calls();
        }
    }

    /// Hands this member's journals to their other holders, before it leaves the fleet for good.
    /// One that it alone holds stays on its disk.
    ///
    /// # Errors
    /// A journal has no quorum without this member, or none at all.
    pub async fn leave(&self) -> Result<(), JournalError> {
        let Some(holder) = self.0.holder.get() else { return Ok(()) };
        let leave = |descriptor: Descriptor| {
            let remote = Remote::new(Arc::clone(&self.0.link), descriptor);
            async move {
                match remote.call(LeaderCall::Leave).await {
                    Err(JournalError::NotFound(_)) => Ok(()),
                    result => result,
                }
            }
        };
        let calls = futures_util::stream::iter(holder.begin_leaving()).map(leave);
        let results =
            env::timeout(LEAVE_TIME, calls.buffer_unordered(CALLS_MAX).collect::<Vec<_>>());
        let late =
            "a journal could not be handed over in time, and still counts this agent as a holder";
        results.await.ok_or_else(|| JournalError::Conflict(late.into()))?.into_iter().collect()
    }

    /// Ends all tasks and calls.
    #[doc(hidden)]
    pub fn close(&self) {
        self.0.link.close();
    }

    /// Opens the journal of the first level of a topic or a pattern, and creates it if there is
    /// none. A member that has used a journal before can open it while it is cut off.
    ///
    /// # Errors
    /// The name has no plain first level, no agent can hold the journal, or the rules deny it.
    pub async fn open(&self, topic: &str) -> Result<Journal, JournalError> {
        self.open_for(topic, false).await
    }

    /// A journal that is created for an import gets its offsets from that.
    async fn open_for(&self, topic: &str, is_import: bool) -> Result<Journal, JournalError> {
        if let Some(journal) = self.find(topic).await? {
            return Ok(journal);
        }
        let link = &self.0.link;
        let founded = link.while_open(founding::found(link, Wish { topic, is_import })).await??;
        Ok(self.handle(founded.descriptor).await.marked_new(founded.is_new))
    }

    /// Like [`open`](Self::open), for a caller that opens the journal for each message. It does not
    /// ask the store again for some seconds, and so may return a journal that was just deleted.
    #[doc(hidden)]
    pub async fn open_cached(&self, topic: &str) -> Result<Journal, JournalError> {
        match self.0.known.get(level_of(topic)?).await.filter(|known| known.is_fresh()) {
            Some(known) => Ok(self.wrap(known)),
            None => self.open(topic).await,
        }
    }

    /// Opens the journal of the first level of a topic or a pattern, if there is one.
    ///
    /// # Errors
    /// The name has no plain first level.
    pub async fn find(&self, topic: &str) -> Result<Option<Journal>, JournalError> {
        self.0.link.while_open(self.look_up(level_of(topic)?)).await
    }

    /// Waits until another caller has created the journal of a topic's first level.
    #[doc(hidden)]
    pub async fn wait_for(&self, topic: &str) -> Result<Journal, JournalError> {
        let (link, level) = (&self.0.link, level_of(topic)?);
        let wait = async {
            loop {
                if link.directory().until_live(level).await.is_ok()
                    && let Some(journal) = self.look_up(level).await
                {
                    return journal;
                }
                env::sleep(STORE_RETRY).await;
            }
        };
        link.while_open(wait).await
    }

    /// Whether the fleet has a store. If not, it has no journal, and looking for one would create
    /// a store.
    #[must_use]
    pub fn may_exist(&self) -> bool {
        self.0.link.directory().store().report().availability != Availability::Unused
    }

    async fn look_up(&self, level: &str) -> Option<Journal> {
        let (known, directory) = (&self.0.known, self.0.link.directory());
        let stored = match known.get(level).await {
            Some(remote) => match env::timeout(PATIENCE, directory.get(level)).await {
                // Its holders restore a key that is merely missing.
                Some(Ok(stored)) if stored.descriptor.is_some() => stored,
                _ => {
                    remote.note_checked();
                    return Some(self.wrap(remote));
                }
            },
            None => loop {
                match directory.get(level).await {
                    Ok(stored) => break stored,
                    Err(_) => env::sleep(STORE_RETRY).await,
                }
            },
        };
        match stored.live() {
            Some(descriptor) => Some(self.handle(descriptor.clone()).await),
            None => {
                known.remove(level).await;
                None
            }
        }
    }

    async fn handle(&self, descriptor: Descriptor) -> Journal {
        self.wrap(self.0.known.insert(descriptor).await)
    }

    fn wrap(&self, remote: Arc<known::Entry>) -> Journal {
        Journal::new(remote, Arc::clone(&self.0.dispatch))
    }

    /// The condition of all journals, by their levels.
    ///
    /// # Errors
    /// The node was closed.
    pub async fn list(&self) -> Result<Vec<JournalStatus>, JournalError> {
        let link = &self.0.link;
        let list = async {
            let levels = loop {
                if !self.may_exist() {
                    return Vec::new();
                }
                match link.directory().list().await {
                    Ok(levels) => break levels,
                    Err(_) => env::sleep(STORE_RETRY).await,
                }
            };
            let live: Vec<_> = levels.values().filter_map(Stored::live).cloned().collect();
            let deadline = remote::status_deadline(link).await;
            let remotes = live.into_iter().map(|it| Remote::new(Arc::clone(link), it));
            let calls = remotes.map(|remote| async move { remote.status(deadline).await });
            futures_util::stream::iter(calls).buffered(CALLS_MAX).collect().await
        };
        link.while_open(list).await
    }

    /// The condition of the journals that this member leads. It needs no call.
    #[must_use]
    pub fn led(&self) -> Vec<JournalStatus> {
        self.0.holder.get().map(|holder| holder.led()).unwrap_or_default()
    }

    /// The size of each journal that this member holds, by its level.
    #[must_use]
    pub fn held_bytes(&self) -> BTreeMap<String, u64> {
        self.0.holder.get().map(|holder| holder.sizes()).unwrap_or_default()
    }

    /// Begins to read an export into a level that has no journal, or an empty one.
    #[must_use]
    pub fn import(&self) -> JournalImport {
        JournalImport::new(self.clone())
    }
}

impl fmt::Debug for Journals {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Journals").finish_non_exhaustive()
    }
}
