//! A holder's answers to calls.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::rules::Action;
use spinglass_node::connection::{Incoming, Listener, Priority, UNRESTRICTED};
use spinglass_node::delivery::event::Event;
use spinglass_node::delivery::options::Wanted;
use spinglass_node::delivery::topics::id_of;
use spinglass_node::env::{self, Instant};
use spinglass_store::store::{VotingRole, store_details};
use tokio::sync::{Semaphore, mpsc};

use super::Holder;
use crate::descriptor::{Descriptor, level_of};
use crate::entry::Id;
use crate::link::{FOUND, Link, LocalCall, SERVICE, SOUGHT, lock, priority_of};
use crate::log::Completeness;
use crate::wire::{self, CopyCall, Failure, Founding, Pong, Profile, Request};

/// Further calls of clients are refused, and made again. Those between holders are few.
const CALLS_MAX: usize = 32_768;
const FETCH_BYTES: usize = 1 << 20;
/// Many members may seek a holder at once, and one answer serves them all.
const FOUND_PAUSE: Duration = Duration::from_millis(250);

pub(super) fn listen(link: &Link) -> Listener {
    link.shared().connections.listen(id_of(SERVICE), UNRESTRICTED)
}

impl Holder {
    pub(super) async fn serve(
        self: &Arc<Self>,
        mut listener: Listener,
        mut local: mpsc::Receiver<LocalCall>,
    ) {
        let (link, permits) = (&self.host.link, Arc::new(Semaphore::new(CALLS_MAX)));
        link.spawn(Arc::clone(self).answer_seekers());
        loop {
            let holder = Arc::clone(self);
            tokio::select! {
                biased;
                Some(Incoming { caller, request, responder }) = listener.recv() => {
                    let (request, rest) = match wire::parse::<Request>(&request) {
                        Ok(parsed) => parsed,
                        Err(malformed) => {
                            responder.respond(Priority::High, wire::refusal(&malformed.into()));
                            continue;
                        }
                    };
                    let permit = Arc::clone(&permits).try_acquire_owned();
                    if permit.is_err() && matches!(request, Request::Leader { .. }) {
                        continue;
                    }
                    link.spawn(async move {
                        let priority = priority_of(&request);
                        responder.respond(priority, holder.answer(caller.0, request, rest).await);
                        drop(permit);
                    });
                }
                Some((request, rest, answer)) = local.recv() => link.spawn(async move {
                    // The caller may have given up.
                    let _ = answer.send(holder.answer(holder.host.link.own(), request, rest).await);
                }),
                else => return,
            }
        }
    }

    /// Lets members of other regions learn this one's address. Only a member that may be asked to
    /// hold a journal subscribes.
    async fn answer_seekers(self: Arc<Self>) {
        let (link, mut answered) = (&self.host.link, None::<Instant>);
        while lock(&self.copies).is_empty() {
            env::sleep(Duration::from_secs(1)).await;
        }
        let mut questions =
            link.node().topic(SOUGHT).subscribe_to(Wanted::live().without_history());
        let found = link.node().topic(FOUND);
        while let Some(event) = questions.next().await {
            let is_sought = matches!(event, Event::Message(it) if it.payload[..] == link.own());
            if is_sought && !env::is_within(answered, FOUND_PAUSE) {
                answered = Some(Instant::now());
                // The question is repeated.
                let _ = found.try_publish(Bytes::new());
            }
        }
    }

    async fn answer(&self, caller: Id, request: Request, rest: Bytes) -> Bytes {
        self.handle(caller, request, rest).await.unwrap_or_else(|failure| wire::refusal(&failure))
    }

    async fn handle(&self, caller: Id, request: Request, rest: Bytes) -> Result<Bytes, Failure> {
        let link = &self.host.link;
        match request {
            Request::Ping => {
                let mut unled = self.all();
                unled.retain(|duties| duties.is_unled());
                let unled = unled.iter().map(|duties| duties.replica().id()).collect();
                Ok(wire::answer(&Pong { run: self.host.run, unled }, &[]))
            }
            Request::Profile => Ok(wire::answer(&self.profile().await, &rest)),
            Request::Found { topic, is_forced, is_import } => {
                let (level, rights) = (level_of(&topic)?, link.rights_of(caller).await?);
                if !rights.allow(&Action::Subscribe(&topic))
                    && rights.check_operator(level).is_err()
                {
                    rights.check(&Action::Publish(&topic))?;
                }
                if self.profile().await.is_none() {
                    return Ok(wire::answer(&Founding::Ineligible, &[]));
                }
                Ok(wire::answer(&self.found(level, is_forced, is_import).await?, &[]))
            }
            Request::Reconcile => {
                self.host.reconcile.notify_one();
                Ok(wire::answer(&(), &[]))
            }
            Request::Copy { level, id, call } => {
                self.handle_copy(caller, &level, id, call, rest).await
            }
            Request::Leader { level, id, call } => {
                let leader = self.find(&level, id).and_then(|duties| duties.leader());
                let leader = leader.ok_or(Failure::Unavailable)?;
                leader.handle(caller, &link.rights_of(caller).await?, call, rest).await
            }
        }
    }

    async fn handle_copy(
        &self,
        caller: Id,
        level: &str,
        id: u64,
        call: CopyCall,
        rest: Bytes,
    ) -> Result<Bytes, Failure> {
        let link = &self.host.link;
        let find = || self.find(level, id).ok_or(Failure::Unavailable);
        match call {
            CopyCall::Standing => Ok(wire::answer(&find()?.standing(), &[])),
            CopyCall::Fence { descriptor, run, is_founding } => {
                link.rights_of(caller).await?.check_holder(level)?;
                let Descriptor { level: own_level, id: own_id, leader, .. } = &descriptor;
                if (own_level.as_str(), *own_id, *leader) != (level, id, caller) {
                    return Err(Failure::Unavailable);
                }
                let duties = if is_founding {
                    let duties = self.find_or_create(&descriptor, Completeness::Founded).await;
                    duties.map_err(|_| Failure::Unavailable)?
                } else {
                    self.join(level, id).await?
                };
                duties.fence(&descriptor, run).await?;
                Ok(wire::answer(&duties.standing(), &[]))
            }
            CopyCall::Append(append) => {
                link.rights_of(caller).await?.check_holder(level)?;
                let appended = find()?.replica().append(append, rest).await;
                Ok(wire::answer(&appended.map_err(|_| Failure::Unavailable)?, &[]))
            }
            CopyCall::Fetch { segment, lsn } => {
                link.rights_of(caller).await?.check_holder(level)?;
                let duties = find()?;
                let frames =
                    duties.replica().change(move |log| log.read(&segment, lsn, FETCH_BYTES));
                Ok(wire::answer(&(), &frames.await.map_err(|_| Failure::Unavailable)?))
            }
            CopyCall::Repair { segment, lsn } => {
                link.rights_of(caller).await?.check_holder(level)?;
                let duties = find()?;
                let repaired = duties.replica().change(move |log| log.repair(&segment, lsn, &rest));
                repaired.await.map_err(|_| Failure::Unavailable)?;
                Ok(wire::answer(&(), &[]))
            }
            CopyCall::Recover => {
                link.rights_of(caller).await?.check_operator(level)?;
                self.recover(&*find()?).await?;
                Ok(wire::answer(&(), &[]))
            }
        }
    }

    /// `None` if this member is to hold no journal.
    async fn profile(&self) -> Option<Profile> {
        let link = &self.host.link;
        let details = store_details(link.directory().store());
        if details.role == VotingRole::Client || self.is_leaving.load(Ordering::Relaxed) {
            return None;
        }
        let region = link.shared().inspect(|node| node.table().region().to_string()).await?;
        let copies = self.all();
        Some(Profile {
            is_server: details.role == VotingRole::Server,
            machine: details.machine,
            region,
            journals: copies.len() as u64,
            led: copies.iter().filter(|duties| duties.leader().is_some()).count() as u64,
        })
    }
}
