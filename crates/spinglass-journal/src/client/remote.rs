//! A client's calls to a journal's leader, whichever member that is.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use serde::de::DeserializeOwned;
use spinglass_node::env::{self, Instant};
use tokio::sync::watch;

use crate::descriptor::Descriptor;
use crate::entry::Id;
use crate::error::JournalError;
use crate::limits::{READ_HOLD, RECEIPTS_HOLD, majority};
use crate::link::{DISK_PATIENCE, Link, PATIENCE, lock};
use crate::status::{HolderState, HolderStatus, JournalStatus};
use crate::wire::{CopyCall, Failure, LeaderCall, Request, Standing};

/// The pause between two searches for a leader grows by this step, up to the maximum.
const PAUSE_STEP: Duration = Duration::from_millis(25);
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// A call that takes this much longer than the leader may hold it starts a search for another.
const SUSPECT_AFTER: Duration = Duration::from_millis(500);
/// The holders usually know the leader. The store also knows of new holders, and of a deletion.
const STORE_EVERY: Duration = Duration::from_secs(1);
/// A status covers an election, and a new connection.
const STATUS_PATIENCE: Duration = Duration::from_secs(3);
const STATUS_ROUND_TRIPS: u32 = 4;

#[derive(Debug)]
pub(super) struct Remote {
    link: Arc<Link>,
    level: String,
    id: u64,
    /// The latest known. It is that of a deletion once the journal is gone.
    descriptor: watch::Sender<Descriptor>,
    /// When the store was last asked. All calls share that.
    asked_store: Mutex<Option<Instant>>,
}

impl Remote {
    pub(super) fn new(link: Arc<Link>, descriptor: Descriptor) -> Self {
        let (level, id) = (descriptor.level.clone(), descriptor.id);
        let descriptor = watch::Sender::new(descriptor);
        Self { link, level, id, descriptor, asked_store: Mutex::default() }
    }

    pub(super) const fn link(&self) -> &Arc<Link> {
        &self.link
    }

    pub(super) fn level(&self) -> &str {
        &self.level
    }

    pub(super) const fn id(&self) -> u64 {
        self.id
    }

    pub(super) fn descriptor(&self) -> Descriptor {
        self.descriptor.borrow().clone()
    }

    pub(super) fn is_deleted(&self) -> bool {
        self.descriptor.borrow().is_deleted()
    }

    pub(super) fn learn(&self, new: &Descriptor) {
        self.descriptor.send_if_modified(|known| update(known, new));
    }

    pub(super) fn request(&self, call: CopyCall) -> Request {
        Request::Copy { level: self.level.clone(), id: self.id, call }
    }

    pub(super) async fn call<T: DeserializeOwned>(
        &self,
        call: LeaderCall,
    ) -> Result<T, JournalError> {
        Ok(self.exchange(call, Bytes::new()).await?.0)
    }

    /// Repeats a call until a leader answers it.
    pub(super) async fn exchange<T: DeserializeOwned>(
        &self,
        call: LeaderCall,
        rest: Bytes,
    ) -> Result<(T, Bytes), JournalError> {
        let hold = match call {
            LeaderCall::Receipts { .. } => RECEIPTS_HOLD,
            LeaderCall::Read { .. } => READ_HOLD,
            _ => Duration::ZERO,
        };
        let request = Request::Leader { level: self.level.clone(), id: self.id, call };
        let repeat = async {
            let mut pause = Duration::ZERO;
            loop {
                let descriptor = self.descriptor();
                if descriptor.is_deleted() {
                    return Err(JournalError::NotFound(self.level.clone()));
                }
                let (leader, rest) = (descriptor.leader, rest.clone());
                let answer = tokio::select! {
                    biased;
                    answer = self.link.exchange(leader, &request, rest, DISK_PATIENCE) => answer,
                    () = self.until_replaced(&descriptor, hold + SUSPECT_AFTER) => continue,
                };
                match answer {
                    Ok(answer) => return Ok(answer),
                    Err(Failure::Error(error)) => return Err(error),
                    Err(Failure::Unavailable) => pause = (pause + PAUSE_STEP).min(PAUSE_MAX),
                }
                tokio::join!(self.search(), env::sleep(pause));
            }
        };
        self.link.while_open(repeat).await?
    }

    /// The journal's condition. If no leader answers in time, only its holders are known.
    pub(super) async fn status(&self, deadline: Instant) -> JournalStatus {
        // Earlier journals of a list may have used up the time.
        let deadline = deadline.max(Instant::now() + SUSPECT_AFTER);
        if let Some(Ok(status)) = env::timeout_at(deadline, self.call(LeaderCall::Status)).await {
            return status;
        }
        let unknown = |id: Id| HolderStatus {
            id,
            name: self.link.name_of(id),
            state: HolderState::Unknown,
            lag_bytes: 0,
        };
        let holders = self.descriptor().holders.into_iter().map(unknown).collect();
        JournalStatus { level: self.level.clone(), holders, ..JournalStatus::default() }
    }

    /// Returns once a descriptor of a later epoch is known. It looks for one after some time.
    async fn until_replaced(&self, old: &Descriptor, patience: Duration) {
        let mut known = self.descriptor.subscribe();
        let is_later = |it: &Descriptor| it.is_deleted() || it.version.epoch != old.version.epoch;
        let search = async {
            env::sleep(patience).await;
            let mut pause = Duration::ZERO;
            loop {
                self.search().await;
                pause = (pause + PAUSE_STEP).min(PAUSE_MAX);
                env::sleep(pause).await;
            }
        };
        tokio::select! {
            biased;
            _ = known.wait_for(is_later) => (),
            () = search => (),
        }
    }

    /// Asks the holders for their descriptors until most have answered, and at times the store.
    async fn search(&self) {
        let (descriptor, request) = (self.descriptor(), self.request(CopyCall::Standing));
        self.ask_store();
        let ask = |holder: &Id| self.link.call::<Standing>(*holder, &request, PATIENCE);
        let mut answers: FuturesUnordered<_> = descriptor.holders.iter().map(ask).collect();
        let mut answered = 0;
        while let Some(answer) = answers.next().await {
            let Ok(standing) = answer else { continue };
            self.learn(&standing.descriptor);
            answered += 1;
            if answered >= majority(descriptor.holders.len()) {
                return;
            }
        }
    }

    fn ask_store(&self) {
        let mut asked = lock(&self.asked_store);
        if env::is_within(*asked, STORE_EVERY) {
            return;
        }
        *asked = Some(Instant::now());
        let (link, level) = (Arc::clone(&self.link), self.level.clone());
        let descriptor = self.descriptor.clone();
        self.link.spawn(async move {
            if let Ok(Some(new)) = link.directory().get(&level).await.map(|it| it.descriptor) {
                descriptor.send_if_modified(|known| update(known, &new));
            }
        });
    }
}

/// Applies a descriptor of the same level, unless the journal's holders would overwrite it.
fn update(known: &mut Descriptor, new: &Descriptor) -> bool {
    let is_rival = !new.is_deleted() && !known.supersedes(new);
    if known.is_deleted() {
        return false;
    } else if new.id == known.id && new.version > known.version {
        *known = new.clone();
    } else if new.id != known.id && (is_rival || new.supersedes(known)) {
        *known = known.deleted();
    } else {
        return false;
    }
    true
}

/// The time until which leaders are awaited for a status.
pub(super) async fn status_deadline(link: &Link) -> Instant {
    Instant::now() + link.shared().fleet_timeout(STATUS_PATIENCE, STATUS_ROUND_TRIPS).await
}
