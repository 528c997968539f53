//! Copies a leader's log to one holder, with one call at a time. Each call carries all that has
//! been appended meanwhile, so that one sync covers it.

use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use spinglass_node::env;
use tokio::sync::watch;

use super::Leader;
use crate::entry::Id;
use crate::holder::peers::Peer;
use crate::link::DISK_PATIENCE;
use crate::log::{Append, Hole, Lsn};
use crate::wire::{Appended, CopyCall, Failure, Standing};

const APPEND_BYTES: usize = 4 << 20;
const RETRY_PAUSE: Duration = Duration::from_millis(100);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(5);
/// A holder that is short of space is asked again after this time.
const ROOM_CHECK: Duration = Duration::from_secs(1);
/// A member that is no holder yet drops a copy to which nothing is appended.
const LEARNER_HEARTBEAT: Duration = Duration::from_secs(10);

/// The state of the replication to one holder.
#[derive(Debug)]
struct Follower {
    id: Id,
    /// Where the next append begins; `None` if its copy begins anew.
    next: Option<Lsn>,
    /// Whether it has refused the last append.
    has_refused: bool,
    pause: Duration,
}

impl Leader {
    /// For the leader's own copy, this ends at the first failure. For others it never does.
    pub(super) async fn replicate_to(&self, id: Id) {
        let mut follower = Follower { id, next: None, has_refused: false, pause: RETRY_PAUSE };
        if id == self.link().own() {
            let _ = self.replicate(&mut follower).await;
            return;
        }
        let mut peer = self.replica.host().peers.watch(id);
        loop {
            let run = until_answering(&mut peer, || self.on_failure(id)).await;
            let is_gone = |it: &Peer| !matches!(it, Peer::Answering(pong) if pong.run == run);
            tokio::select! {
                biased;
                _ = self.replicate(&mut follower) => (),
                _ = peer.wait_for(is_gone) => (),
            }
            self.on_failure(id);
            env::sleep(follower.pause).await;
            follower.pause = (follower.pause * 2).min(RETRY_PAUSE_MAX);
        }
    }

    fn on_failure(&self, id: Id) {
        self.tail().on_failure(id);
        self.confirmed.send_replace(());
    }

    /// Ends at the first failure.
    async fn replicate(&self, follower: &mut Follower) -> Result<(), Failure> {
        let mut appended = self.appended.subscribe();
        let mut fenced = self.tail().descriptor().version;
        let standing = self.fence(follower.id).await?;
        follower.next = self.tail().shape().common_end(&standing.shape);
        if follower.has_refused && !standing.may_vote() {
            follower.next = None;
        }
        for hole in standing.holes {
            self.fill(follower, hole).await?;
        }
        loop {
            appended.mark_unchanged();
            let (append, frames) = self.next_append(follower).await?;
            let (end, is_empty) = (append.lsn + frames.len() as u64, frames.is_empty());
            let Appended { is_taken, has_room } = self.send(follower.id, append, frames).await?;
            follower.has_refused = !is_taken;
            if !is_taken {
                return Err(Failure::Unavailable);
            }
            (follower.next, follower.pause) = (Some(end), RETRY_PAUSE);
            self.tail().on_synced(follower.id, end, append.is_complete, has_room);
            self.confirmed.send_replace(());
            if append.is_complete || is_empty {
                self.await_work(follower.id, has_room, &mut appended).await;
            }
            let version = self.tail().descriptor().version;
            if std::mem::replace(&mut fenced, version) != version {
                self.fence(follower.id).await?;
            }
        }
    }

    /// Repairs a part of a copy, unless the next append drops it. Only then does that copy count.
    async fn fill(&self, follower: &Follower, hole: Hole) -> Result<(), Failure> {
        let (mut lsn, end) = (hole.start, hole.end.min(follower.next.unwrap_or(0)));
        while lsn < end {
            let Some((segment, _)) = self.tail().segment_at(lsn) else { break };
            let frames =
                self.read_frames(lsn, end, APPEND_BYTES).await.ok_or(Failure::Unavailable)?;
            let request = self.replica.request(CopyCall::Repair { segment, lsn });
            lsn += frames.len() as u64;
            self.link().exchange::<()>(follower.id, &request, frames, DISK_PATIENCE).await?;
        }
        Ok(())
    }

    async fn await_work(&self, id: Id, has_room: bool, appended: &mut watch::Receiver<()>) {
        if self.tail().spares(id) {
            env::sleep(ROOM_CHECK).await;
        } else if !has_room {
            env::timeout(ROOM_CHECK, appended.changed()).await;
        } else if !self.tail().descriptor().holders.contains(&id) {
            env::timeout(LEARNER_HEARTBEAT, appended.changed()).await;
        } else {
            // This leader has the sender.
            let _ = appended.changed().await;
        }
    }

    /// Shows a holder this leader's descriptor. A later one in the answer ends this epoch.
    async fn fence(&self, id: Id) -> Result<Standing, Failure> {
        let (descriptor, run) = (self.tail().descriptor().clone(), self.replica.host().run);
        let request = self.replica.request(CopyCall::Fence { descriptor, run, is_founding: false });
        let standing: Standing = self.link().call(id, &request, DISK_PATIENCE).await?;
        if standing.descriptor.version.epoch != self.epoch {
            // A failure raises an alarm.
            let _ = self.replica.adopt(&standing.descriptor).await;
            return Err(Failure::Unavailable);
        }
        Ok(standing)
    }

    async fn next_append(&self, follower: &Follower) -> Result<(Append, Bytes), Failure> {
        let (mut append, end, is_spared) = {
            let tail = self.tail();
            let start = tail.oldest().start;
            // A copy that ends before the first segment has nothing worth keeping.
            let previous = follower.next.and_then(|next| tail.segment_at(next.checked_sub(1)?));
            let lsn = previous.and(follower.next).unwrap_or(start);
            let is_spared = tail.spares(follower.id) && previous.is_some();
            let previous = previous.map(|(segment, _)| segment);
            let own = tail.segment_at(lsn).filter(|_| !is_spared).map(|(segment, _)| segment);
            let segment = own.or(previous).ok_or(Failure::Unavailable)?;
            let append = Append {
                epoch: self.epoch,
                number: self.appends.fetch_add(1, Ordering::Relaxed),
                lsn,
                previous_epoch: previous.map(|segment| segment.epoch),
                segment,
                start,
                is_complete: false,
            };
            (append, tail.end(), is_spared)
        };
        let mut frames = Bytes::new();
        if append.lsn < end && !is_spared {
            let read = self.read_frames(append.lsn, end, APPEND_BYTES).await;
            frames = read.ok_or(Failure::Unavailable)?;
        }
        append.is_complete = append.lsn + frames.len() as u64 == end;
        Ok((append, frames))
    }

    async fn send(&self, id: Id, append: Append, frames: Bytes) -> Result<Appended, Failure> {
        if id == self.link().own() {
            let appended = env::timeout(DISK_PATIENCE, self.replica.append(append, frames)).await;
            return appended.and_then(Result::ok).ok_or(Failure::Unavailable);
        }
        let request = self.replica.request(CopyCall::Append(append));
        Ok(self.link().exchange(id, &request, frames, DISK_PATIENCE).await?.0)
    }
}

/// Waits until a peer answers, and returns its run.
async fn until_answering(peer: &mut watch::Receiver<Peer>, on_silence: impl Fn()) -> u64 {
    loop {
        let state = peer.borrow_and_update().clone();
        match state {
            Peer::Answering(pong) => return pong.run,
            Peer::Silent => on_silence(),
            Peer::Unknown => (),
        }
        if peer.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}
