//! The journals that this member has used. They are saved, so that it can publish to them after a
//! restart while it is cut off.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use spinglass_node::env::{self, Instant};
use tokio::sync::OnceCell;

use super::receipts::Session;
use super::remote::Remote;
use crate::descriptor::Descriptor;
use crate::link::{Link, PATIENCE, lock, on_disk};
use crate::log::files::{self, KNOWN};

/// A journal is opened without asking the store for this time.
const FRESH_FOR: Duration = Duration::from_secs(5);

/// The state that all handles of one journal share.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) remote: Arc<Remote>,
    pub(super) session: Arc<Session>,
    checked: Mutex<Option<Instant>>,
}

impl Entry {
    fn new(link: &Arc<Link>, descriptor: Descriptor) -> Arc<Self> {
        let remote = Arc::new(Remote::new(Arc::clone(link), descriptor));
        let session = Session::new(Arc::clone(&remote));
        Arc::new(Self { remote, session, checked: Mutex::default() })
    }

    pub(super) fn is_fresh(&self) -> bool {
        env::is_within(*lock(&self.checked), FRESH_FOR)
    }

    pub(super) fn note_checked(&self) {
        *lock(&self.checked) = Some(Instant::now());
    }
}

type Entries = Mutex<BTreeMap<String, Arc<Entry>>>;

#[derive(Debug)]
pub(super) struct Known {
    link: Arc<Link>,
    entries: OnceCell<Entries>,
    saving: tokio::sync::Mutex<()>,
}

impl Known {
    pub(super) fn new(link: Arc<Link>) -> Self {
        Self { link, entries: OnceCell::new(), saving: tokio::sync::Mutex::new(()) }
    }

    async fn entries(&self) -> &Entries {
        let load = async {
            let Some(folder) = self.link.folder() else { return Entries::default() };
            // The store has all that the file does.
            let saved = on_disk(move || files::load::<Vec<Descriptor>>(&folder.join(KNOWN))).await;
            let saved = saved.ok().flatten().unwrap_or_default().into_iter();
            Mutex::new(saved.map(|it| (it.level.clone(), Entry::new(&self.link, it))).collect())
        };
        self.entries.get_or_init(|| load).await
    }

    pub(super) async fn get(&self, level: &str) -> Option<Arc<Entry>> {
        lock(self.entries().await).get(level).filter(|it| !it.remote.is_deleted()).cloned()
    }

    /// Notes a descriptor that the store has just had.
    pub(super) async fn insert(&self, descriptor: Descriptor) -> Arc<Entry> {
        let entries = self.entries().await;
        let entry = {
            let mut entries = lock(entries);
            if let Some(known) = entries.get(&descriptor.level) {
                known.remote.learn(&descriptor);
                if !known.remote.is_deleted() {
                    known.note_checked();
                    return Arc::clone(known);
                }
            }
            let entry = Entry::new(&self.link, descriptor);
            entry.note_checked();
            entries.insert(entry.remote.level().into(), Arc::clone(&entry));
            entry
        };
        self.save().await;
        entry
    }

    /// Notes that a level has no journal.
    pub(super) async fn remove(&self, level: &str) {
        let removed = lock(self.entries().await).remove(level);
        if let Some(entry) = removed {
            entry.remote.learn(&entry.remote.descriptor().deleted());
            self.save().await;
        }
    }

    async fn save(&self) {
        let Some(folder) = self.link.folder() else { return };
        let (_saving, entries) = (self.saving.lock().await, self.entries().await);
        let mut descriptors: Vec<_> =
            lock(entries).values().map(|it| it.remote.descriptor()).collect();
        descriptors.retain(|descriptor| !descriptor.is_deleted());
        let saved = on_disk(move || files::save(&folder.join(KNOWN), &descriptors));
        // A slow or full disk has alarms of its own, and only the first use after a restart waits.
        if let Some(Err(error)) = env::timeout(PATIENCE, saved).await {
            tracing::warn!(%error, "cannot save the list of journals");
        }
    }
}
