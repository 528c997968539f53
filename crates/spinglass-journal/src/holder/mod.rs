//! The part of an agent that stores journals.
//!
//! ```text
//!  alarms, peers, placement    what all of its journals share
//!  replica                     its copy of one journal
//!  leader                      its work while it leads one
//!  election                    the task that decides when it does
//!  this file, directory        the set of its copies, and its agreement with the store
//!  service                     the answers to calls
//! ```

mod alarms;
mod directory;
mod election;
mod leader;
mod peers;
mod placement;
mod replica;
mod service;

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use spinglass_node::env::{self, Scoped};
use tokio::sync::{Notify, mpsc};

use self::alarms::{Trouble, Troubles};
use self::election::Duties;
use self::leader::Leader;
use self::peers::Peers;
use self::placement::Survey;
use self::replica::{Host, Replica};
use crate::descriptor::Descriptor;
use crate::link::{Link, LocalCall, lock, on_disk};
use crate::log::{Completeness, Log, files};
use crate::status::JournalStatus;

const LOAD_RETRY: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(crate) struct Holder {
    host: Arc<Host>,
    folder: PathBuf,
    /// By the journals' ids.
    copies: Mutex<BTreeMap<u64, Held>>,
    /// Lets one task at a time add or remove a copy.
    changing: tokio::sync::Mutex<()>,
    /// Lets one task at a time create a journal.
    founding: tokio::sync::Mutex<()>,
    /// Whether this member leaves the fleet, and so takes no further journal.
    is_leaving: AtomicBool,
}

#[derive(Debug)]
struct Held {
    duties: Arc<Duties>,
    _task: Scoped,
}

impl Holder {
    pub(crate) fn start(
        link: &Arc<Link>,
        folder: PathBuf,
        local: mpsc::Receiver<LocalCall>,
    ) -> Arc<Self> {
        let host = Arc::new(Host {
            link: Arc::clone(link),
            run: env::random(),
            peers: Peers::new(Arc::clone(link)),
            survey: Survey::new(Arc::clone(link)),
            troubles: Troubles::new(Arc::clone(&link.shared().alarms)),
            reconcile: Notify::new(),
        });
        let (changing, founding) = (tokio::sync::Mutex::new(()), tokio::sync::Mutex::new(()));
        let (copies, is_leaving) = (Mutex::default(), AtomicBool::new(false));
        let holder = Arc::new(Self { host, folder, copies, changing, founding, is_leaving });
        link.spawn(Arc::clone(&holder).run(local));
        holder
    }

    async fn run(self: Arc<Self>, local: mpsc::Receiver<LocalCall>) {
        let listener = service::listen(&self.host.link);
        let has_files = loop {
            match self.load().await {
                Ok(has_files) => break has_files,
                Err(error) => self.host.troubles.raise(Trouble::Disk, 0, error.to_string()),
            }
            env::sleep(LOAD_RETRY).await;
        };
        self.host.troubles.clear(Trouble::Disk, 0);
        tokio::join!(self.serve(listener, local), self.keep_reconciled(has_files));
    }

    /// Opens the copies on disk. Returns whether there are any files of journals.
    async fn load(&self) -> io::Result<bool> {
        let folder = self.folder.clone();
        let (has_files, logs) = on_disk(move || {
            let found = files::list(&folder)?;
            let (has_files, mut logs) = (!found.is_empty(), Vec::new());
            for (id, found) in found {
                logs.extend(Log::open(&folder, id, found)?);
            }
            Ok((has_files, logs))
        })
        .await?;
        for log in logs {
            self.insert(log);
        }
        Ok(has_files)
    }

    fn insert(&self, log: Log) -> Arc<Duties> {
        let duties = Arc::new(Duties::new(Replica::new(Arc::clone(&self.host), log)));
        let (link, running) = (Arc::clone(&self.host.link), Arc::clone(&duties));
        let task = Scoped::spawn(async move { drop(link.while_open(running.run()).await) });
        let held = Held { duties: Arc::clone(&duties), _task: task };
        lock(&self.copies).insert(duties.replica().id(), held);
        duties
    }

    fn find(&self, level: &str, id: u64) -> Option<Arc<Duties>> {
        let duties = Arc::clone(&lock(&self.copies).get(&id)?.duties);
        (duties.replica().level() == level).then_some(duties)
    }

    fn all(&self) -> Vec<Arc<Duties>> {
        lock(&self.copies).values().map(|held| Arc::clone(&held.duties)).collect()
    }

    /// Returns the copy of a journal, and begins one if there is none.
    async fn find_or_create(
        &self,
        descriptor: &Descriptor,
        completeness: Completeness,
    ) -> io::Result<Arc<Duties>> {
        let _changing = self.changing.lock().await;
        if let Some(duties) = self.find(&descriptor.level, descriptor.id) {
            return Ok(duties);
        }
        if lock(&self.copies).contains_key(&descriptor.id) {
            return Err(io::Error::other("another level's journal has this id"));
        }
        let (folder, descriptor) = (self.folder.clone(), descriptor.clone());
        let log = on_disk(move || Log::create(&folder, descriptor, completeness)).await?;
        Ok(self.insert(log))
    }

    async fn remove(&self, replica: &Replica) {
        let _changing = self.changing.lock().await;
        // After a failure, the next comparison with the store tries again.
        if replica.change(Log::remove).await.is_ok() {
            tracing::info!(journal = replica.level(), "removed this agent's copy of a journal");
            lock(&self.copies).remove(&replica.id());
            self.host.troubles.clear_all(replica.id());
        }
    }

    /// Stops taking journals. Returns those that this member holds together with others.
    pub(crate) fn begin_leaving(&self) -> Vec<Descriptor> {
        self.is_leaving.store(true, Ordering::Relaxed);
        let own = self.host.link.own();
        let descriptors = self.all().into_iter().map(|duties| duties.replica().view().descriptor);
        descriptors.filter(|it| it.holders.len() > 1 && it.holders.contains(&own)).collect()
    }

    /// The condition of the journals that this member leads.
    pub(crate) fn led(&self) -> Vec<JournalStatus> {
        let leaders = self.all().into_iter().filter_map(|duties| duties.leader());
        leaders.map(|leader| Leader::status(&leader)).collect()
    }

    /// The size of each copy, by its level.
    pub(crate) fn sizes(&self) -> BTreeMap<String, u64> {
        let size = |it: &Replica| (it.level().to_owned(), it.view().bytes);
        self.all().iter().map(|duties| size(duties.replica())).collect()
    }
}
