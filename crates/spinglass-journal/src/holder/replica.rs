//! A holder's copy of one journal, as its tasks use it.

use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use spinglass_node::env::Instant;
use tokio::sync::{Notify, watch};

use super::alarms::{Trouble, Troubles};
use super::peers::Peers;
use super::placement::Survey;
use crate::descriptor::Descriptor;
use crate::link::{Link, lock, on_disk};
use crate::log::{Append, Completeness, Files, Hole, Log, Shape};
use crate::wire::{Appended, CopyCall, Request};

/// A journal leaves this much of its disk to the store and the history, or its own size if that
/// is less.
const RESERVE_BYTES: u64 = 256 << 20;

/// The parts of a holder that all of its journals share.
#[derive(Debug)]
pub(super) struct Host {
    pub(super) link: Arc<Link>,
    /// Differs after each restart.
    pub(super) run: u64,
    pub(super) peers: Peers,
    pub(super) survey: Survey,
    pub(super) troubles: Troubles,
    /// Asks for a comparison of all copies with the store.
    pub(super) reconcile: Notify,
}

/// The state of a copy after its last change, which can be read without waiting for the disk.
#[derive(Debug, Clone)]
pub(super) struct View {
    pub(super) descriptor: Descriptor,
    pub(super) completeness: Completeness,
    pub(super) shape: Shape,
    pub(super) holes: Vec<Hole>,
    pub(super) bytes: u64,
}

impl View {
    fn of(log: &Log) -> Self {
        let (descriptor, completeness) = (log.descriptor().clone(), log.completeness());
        Self {
            descriptor,
            completeness,
            shape: log.shape(),
            holes: log.holes().into(),
            bytes: log.bytes(),
        }
    }
}

#[derive(Debug)]
pub(super) struct Replica {
    host: Arc<Host>,
    id: u64,
    level: String,
    files: Files,
    log: Arc<tokio::sync::Mutex<Log>>,
    /// Receivers are woken only when the descriptor or the completeness changes.
    view: watch::Sender<View>,
    last_append: Mutex<LastAppend>,
}

#[derive(Debug, Clone, Copy)]
struct LastAppend {
    at: Instant,
    had_room: bool,
}

impl Replica {
    pub(super) fn new(host: Arc<Host>, log: Log) -> Arc<Self> {
        Arc::new(Self {
            host,
            id: log.descriptor().id,
            level: log.descriptor().level.clone(),
            files: log.files().clone(),
            view: watch::Sender::new(View::of(&log)),
            log: Arc::new(tokio::sync::Mutex::new(log)),
            last_append: Mutex::new(LastAppend { at: Instant::now(), had_room: true }),
        })
    }

    pub(super) fn host(&self) -> &Host {
        &self.host
    }

    pub(super) fn link(&self) -> &Arc<Link> {
        &self.host.link
    }

    pub(super) const fn id(&self) -> u64 {
        self.id
    }

    pub(super) fn level(&self) -> &str {
        &self.level
    }

    pub(super) const fn files(&self) -> &Files {
        &self.files
    }

    pub(super) fn view(&self) -> View {
        self.view.borrow().clone()
    }

    pub(super) fn watch(&self) -> watch::Receiver<View> {
        self.view.subscribe()
    }

    /// The time since a leader has last written here, or since this copy was opened.
    pub(super) fn idle_time(&self) -> Duration {
        lock(&self.last_append).at.elapsed()
    }

    pub(super) fn had_room(&self) -> bool {
        lock(&self.last_append).had_room
    }

    /// The request for a call to another copy of this journal.
    pub(super) fn request(&self, call: CopyCall) -> Request {
        Request::Copy { level: self.level.clone(), id: self.id, call }
    }

    pub(super) fn set_trouble(&self, trouble: Trouble, says: Option<String>) {
        self.host.troubles.set(trouble, self.id, says);
    }

    /// Works on the log, after all earlier work. It goes on if its caller is cancelled.
    pub(super) async fn change<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Log) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let (mut log, view) = (Arc::clone(&self.log).lock_owned().await, self.view.clone());
        let result = on_disk(move || {
            let result = work(&mut log);
            view.send_if_modified(|view| {
                let old = std::mem::replace(view, View::of(&log));
                old.descriptor != view.descriptor || old.completeness != view.completeness
            });
            result
        })
        .await;
        if let Err(error) = &result {
            self.set_trouble(Trouble::Disk, Some(format!("{:?}: {error}", self.level)));
        }
        result
    }

    /// Saves a descriptor of this journal, unless a later one is known.
    pub(super) async fn adopt(&self, descriptor: &Descriptor) -> io::Result<()> {
        let descriptor = descriptor.clone();
        self.change(move |log| log.adopt(&descriptor)).await
    }

    pub(super) async fn append(&self, append: Append, frames: Bytes) -> io::Result<Appended> {
        let appended = self.change(move |log| {
            let is_taken = log.append(&append, &frames)?;
            let has_room = log.files().free_bytes()? >= RESERVE_BYTES.min(log.bytes());
            Ok(Appended { is_taken, has_room })
        });
        let appended = appended.await?;
        if appended.is_taken {
            *lock(&self.last_append) =
                LastAppend { at: Instant::now(), had_room: appended.has_room };
            self.set_trouble(Trouble::Disk, None);
            let says = || {
                let level = &self.level;
                format!("the disk is nearly full, so this copy of the journal {level:?} waits")
            };
            self.set_trouble(Trouble::Full, (!appended.has_room).then(says));
        }
        Ok(appended)
    }
}
