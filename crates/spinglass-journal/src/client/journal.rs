//! The handle of one journal.

use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::join_all;
use spinglass_core::{Draft, Pattern};
use spinglass_node::env;
use spinglass_node::pubsub::topic::{Dispatch, TopicHandle};

use super::known::Entry;
use super::reader::{JournalReader, JournalStart};
use super::receipts::Receipt;
use super::remote::{self, Remote};
use super::transfer::JournalExport;
use crate::descriptor::{Descriptor, level_of};
use crate::entry::{Id, Offset};
use crate::error::JournalError;
use crate::limits::{election_quorum, majority};
use crate::link::{DISK_PATIENCE, PATIENCE, lock};
use crate::status::JournalStatus;
use crate::wire::{CopyCall, Failure, LeaderCall, Reader, Request, Standing};

const SEAL_PATIENCE: Duration = Duration::from_secs(4);
const RETRY_PAUSE: Duration = Duration::from_millis(200);

/// One journal, from [`Journals::open`](crate::Journals::open).
pub struct Journal {
    entry: Arc<Entry>,
    dispatch: Arc<dyn Dispatch>,
    is_new: bool,
    allows_reserved_names: bool,
    /// The topic of the last message.
    topic: Mutex<Option<Arc<TopicHandle>>>,
}

impl Journal {
    pub(super) fn new(entry: Arc<Entry>, dispatch: Arc<dyn Dispatch>) -> Self {
        Self {
            entry,
            dispatch,
            is_new: false,
            allows_reserved_names: false,
            topic: Mutex::default(),
        }
    }

    pub(super) fn marked_new(self, is_new: bool) -> Self {
        Self { is_new, ..self }
    }

    /// Returns a handle that may use the readers of durable queue groups.
    #[doc(hidden)]
    #[must_use]
    pub fn with_reserved_names(self) -> Self {
        Self { allows_reserved_names: true, ..self }
    }

    /// Moving or removing a queue group's reader would drop its jobs.
    fn check_name(&self, name: &str) -> Result<(), JournalError> {
        if name.starts_with('&') && !self.allows_reserved_names {
            return Err(JournalError::invalid(
                "names that begin with & belong to durable queue groups: choose another name, or \
                 end the group with `spinglass queues remove`",
            ));
        }
        Ok(())
    }

    pub(super) fn remote(&self) -> &Arc<Remote> {
        &self.entry.remote
    }

    /// The first level of its topics.
    #[must_use]
    pub fn level(&self) -> &str {
        self.remote().level()
    }

    /// Whether the call that has returned this handle has created the journal.
    #[must_use]
    pub const fn is_new(&self) -> bool {
        self.is_new
    }

    /// The names of the agents that hold it, as last known.
    #[must_use]
    pub fn holders(&self) -> Vec<String> {
        let (link, holders) = (self.remote().link(), self.remote().descriptor().holders);
        holders.into_iter().map(|holder| link.name_of(holder)).collect()
    }

    /// Publishes a message to the topic's subscribers and to the journal. This waits only for room
    /// in the queue, so that many messages can be in flight. Await the receipt to know that the
    /// message is safe. A member that is cut off keeps its messages in its history, from which the
    /// journal reads them later.
    ///
    /// # Errors
    /// The topic is not of this level, the message is too large, or the rules deny it.
    pub async fn publish(
        &self,
        topic: &str,
        message: impl Into<Draft>,
    ) -> Result<Receipt, JournalError> {
        self.entry.session.publish(&*self.topic(topic)?, message.into(), None).await
    }

    /// Publishes like [`publish`](Self::publish). If one of the journal's last million messages
    /// with ids, in the last 24 hours, has this id, the message does not enter it again. Ordinary
    /// subscribers get it all the same.
    ///
    /// # Errors
    /// As there, or the id is empty or has more than 250 bytes.
    pub async fn publish_with_id(
        &self,
        topic: &str,
        id: &str,
        message: impl Into<Draft>,
    ) -> Result<Receipt, JournalError> {
        self.entry.session.publish(&*self.topic(topic)?, message.into(), Some(id)).await
    }

    fn topic(&self, name: &str) -> Result<Arc<TopicHandle>, JournalError> {
        let mut last = lock(&self.topic);
        if let Some(topic) = last.as_ref().filter(|topic| topic.name() == name) {
            return Ok(Arc::clone(topic));
        }
        self.check_filter(name)?;
        if Pattern::has_wildcards(name) {
            return Err(JournalError::Invalid(format!(
                "{name:?} is a pattern: name a single topic"
            )));
        }
        let topic =
            self.remote().link().node().topic(name).with_dispatch(Arc::clone(&self.dispatch));
        Ok(Arc::clone(last.insert(Arc::new(topic))))
    }

    /// The leader subscribes by a pattern, so topics have the limits of patterns.
    fn check_filter(&self, filter: &str) -> Result<(), JournalError> {
        if level_of(filter)? != self.level() {
            let level = self.level();
            return Err(JournalError::Invalid(format!(
                "{filter:?} is not of the journal {level:?}"
            )));
        }
        match Pattern::new(filter) {
            Ok(_) => Ok(()),
            Err(error) => Err(JournalError::Invalid(format!(
                "a journal's topics must be valid as patterns, and {filter:?} is not: {error}"
            ))),
        }
    }

    /// Reads the messages of a topic or a pattern, and then follows the journal.
    ///
    /// # Errors
    /// The topic is not of this level, the offset lies beyond the end, or the rules deny it.
    pub async fn read(
        &self,
        filter: &str,
        start: JournalStart,
    ) -> Result<JournalReader, JournalError> {
        self.check_filter(filter)?;
        self.remote().link().own_rights().check_reader(filter)?;
        Ok(JournalReader::start(self.remote(), filter, start.locate(self.remote()).await?, None))
    }

    /// Reads under a name, from the first event that was not [acknowledged](JournalReader::ack)
    /// under it, on whichever member. `start` applies only if the name is new. An earlier reader of
    /// the name gets an error. While this one makes progress, the journal keeps what it needs.
    ///
    /// # Errors
    /// As [`read`](Self::read), or the name is in use with another topic or pattern.
    pub async fn read_durable(
        &self,
        name: &str,
        filter: &str,
        start: JournalStart,
    ) -> Result<JournalReader, JournalError> {
        self.check_filter(filter)?;
        self.check_name(name)?;
        let (remote, reader) = (self.remote(), Reader { name: name.into(), token: env::random() });
        let from = start.locate(remote).await?;
        let from =
            remote.call(LeaderCall::Open { reader: reader.clone(), filter: filter.into(), from });
        Ok(JournalReader::start(remote, filter, from.await?, Some(reader)))
    }

    /// Continues a named reader whose connection to this member has ended, unless another has taken
    /// over since. All events up to `offset` count as acknowledged.
    #[doc(hidden)]
    pub async fn resume_durable(
        &self,
        name: &str,
        filter: &str,
        token: u64,
        offset: u64,
    ) -> Result<JournalReader, JournalError> {
        let (remote, next) = (self.remote(), offset.saturating_add(1));
        self.ack_as(name, token, offset).await?;
        Ok(JournalReader::start(remote, filter, next, Some(Reader { name: name.into(), token })))
    }

    /// Acknowledges like [`ack`](Self::ack), unless another reader has taken over from `token`.
    #[doc(hidden)]
    pub async fn ack_as(&self, name: &str, token: u64, offset: u64) -> Result<(), JournalError> {
        self.check_name(name)?;
        let next = offset.saturating_add(1);
        self.remote().call(LeaderCall::Ack { name: name.into(), token: Some(token), next }).await
    }

    /// Acknowledges all events up to an offset for whichever reader has a name, and waits for the
    /// commit.
    ///
    /// # Errors
    /// The journal has no such name or offset, or the rules deny it.
    pub async fn ack(&self, name: &str, offset: u64) -> Result<(), JournalError> {
        self.check_name(name)?;
        let next = offset.saturating_add(1);
        self.remote().call(LeaderCall::Ack { name: name.into(), token: None, next }).await
    }

    /// Its condition. This does not wait for a quorum.
    pub async fn status(&self) -> JournalStatus {
        let (link, remote) = (self.remote().link(), self.remote());
        if let Some(Ok(stored)) = env::timeout(PATIENCE, link.directory().get(self.level())).await
            && let Some(descriptor) = &stored.descriptor
        {
            remote.learn(descriptor);
        }
        remote.status(remote::status_deadline(link).await).await
    }

    /// Sets its size at each holder, or the age of its messages, or both.
    ///
    /// # Errors
    /// A limit is below 1 MiB or 10 s, or the rules deny it.
    pub async fn set_limits(
        &self,
        bytes: Option<u64>,
        age: Option<Duration>,
    ) -> Result<(), JournalError> {
        self.remote().call(LeaderCall::SetLimits { bytes, age }).await
    }

    /// Removes a reader's name. Returns whether the journal had it.
    ///
    /// # Errors
    /// The rules deny it.
    pub async fn forget(&self, name: &str) -> Result<bool, JournalError> {
        self.check_name(name)?;
        self.remote().call(LeaderCall::Forget { name: name.into() }).await
    }

    /// Begins an export of its present messages, its limits and its readers' places.
    ///
    /// # Errors
    /// The rules deny reading the whole level.
    pub async fn export(&self) -> Result<JournalExport, JournalError> {
        JournalExport::start(Arc::clone(self.remote())).await
    }

    /// Deletes it, with all its messages and names. That needs a quorum of the store only. Holders
    /// that are away drop their copies when they return. The level's next journal continues its
    /// offsets.
    ///
    /// # Errors
    /// The rules deny it.
    pub async fn delete(&self) -> Result<(), JournalError> {
        let (link, remote) = (self.remote().link(), self.remote());
        link.own_rights().check_operator(self.level())?;
        let delete = async {
            let mut holders = remote.descriptor().holders;
            while self.try_delete(&mut holders).await != Ok(true) {
                env::sleep(RETRY_PAUSE).await;
            }
            join_all(holders.iter().map(|it| link.call::<()>(*it, &Request::Reconcile, PATIENCE)))
                .await;
        };
        link.while_open(delete).await
    }

    async fn try_delete(&self, holders: &mut Vec<Id>) -> Result<bool, Failure> {
        let (remote, directory) = (self.remote(), self.remote().link().directory());
        let stored = directory.get(self.level()).await?;
        if let Some(descriptor) = &stored.descriptor {
            remote.learn(descriptor);
        }
        let descriptor = remote.descriptor();
        if descriptor.is_deleted() {
            return Ok(true);
        }
        holders.clone_from(&descriptor.holders);
        // The level's next journal continues the offsets, so that no reader takes one for read.
        let sealed =
            env::timeout(SEAL_PATIENCE, remote.call::<(u64, Offset)>(LeaderCall::Seal)).await;
        let deleted = match sealed {
            Some(Ok((epoch, floor))) if epoch == descriptor.version.epoch => {
                Descriptor { floor, ..descriptor.deleted() }
            }
            Some(Ok(_)) => return Ok(false),
            _ => descriptor.deleted().leaping_from(0),
        };
        let is_deleted = directory.swap(&stored, &deleted).await?;
        if is_deleted {
            remote.learn(&deleted);
        }
        Ok(is_deleted)
    }

    /// Continues a journal whose quorum is lost for good, from the longest copy within reach.
    /// Returns the name of its holder. Messages that only the lost holders had are read again from
    /// their publishers' histories, as far as those reach. Readers get a gap, and later offsets
    /// begin far above the earlier ones.
    ///
    /// # Errors
    /// The journal has a quorum, no holder answers, or the rules deny it.
    pub async fn recover(&self) -> Result<String, JournalError> {
        let (link, remote) = (self.remote().link(), self.remote());
        link.own_rights().check_operator(self.level())?;
        let is_available = self.status().await.is_available;
        let (holders, request) = (remote.descriptor().holders, remote.request(CopyCall::Standing));
        let calls =
            holders.iter().map(|holder| link.call::<Standing>(*holder, &request, 3 * PATIENCE));
        let answers = holders.iter().zip(join_all(calls).await);
        let standings: Vec<_> =
            answers.filter_map(|(holder, it)| Some((*holder, it.ok()?))).collect();
        let voters = standings.iter().filter(|(_, standing)| standing.may_vote()).count();
        let is_whole =
            voters >= election_quorum(holders.len()) && standings.len() >= majority(holders.len());
        if is_available || is_whole {
            let text =
                format!("the journal {:?} has a quorum, and needs no recovery", self.level());
            return Err(JournalError::Conflict(text));
        }
        let Some((best, _)) =
            standings.iter().max_by_key(|(_, it)| (it.shape.rank(), it.may_vote()))
        else {
            return Err(JournalError::Conflict(format!(
                "no holder of {:?} answers: start one, or delete the journal and import an export",
                self.level()
            )));
        };
        match link.call(*best, &remote.request(CopyCall::Recover), 3 * DISK_PATIENCE).await {
            Ok(()) => Ok(link.name_of(*best)),
            Err(Failure::Error(error)) => Err(error),
            Err(Failure::Unavailable) => Err(JournalError::Conflict(
                "the holder or the store has not answered: try again".into(),
            )),
        }
    }
}

impl fmt::Debug for Journal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Journal").field("level", &self.level()).finish_non_exhaustive()
    }
}
