//! A topic, or a pattern of topics.

use std::sync::{Arc, Weak};

use pyo3::prelude::*;
use spinglass::internal::has_durable_history;
use spinglass::{
    Durability, Groups, JournalStart, Journals, Keep, Node, Pattern, Rating, TopicHandle, Wanted,
};

use crate::call::Call;
use crate::error::{Denied, Failure, Result};
use crate::journal::JournalSubscription;
use crate::rpc::{Worker, replies_fields, reply_fields};
use crate::runtime::{Runtime, Tied};
use crate::store::LazyStore;
use crate::subscription::Subscription;
use crate::value::{Content, Seconds, filter};

enum Target {
    Single(TopicHandle),
    Pattern(Groups),
}

#[pyclass(frozen, module = "spinglass._native")]
pub(crate) struct Topic {
    target: Tied<Target>,
    node: Weak<Node>,
    store: Arc<LazyStore>,
}

impl Topic {
    pub(crate) fn new(
        runtime: &Arc<Runtime>,
        node: &Arc<Node>,
        store: &Arc<LazyStore>,
        name: &str,
    ) -> Result<Self> {
        let target = if Pattern::has_wildcards(name) {
            let invalid = |error| Failure::invalid(format!("invalid pattern {name:?}: {error}"));
            Target::Pattern(node.groups(name).map_err(invalid)?)
        } else {
            Target::Single(node.topic(name))
        };
        Ok(Self {
            target: runtime.tie(target),
            node: Arc::downgrade(node),
            store: Arc::clone(store),
        })
    }

    /// The node's journals, and this topic's name or pattern.
    fn journals(&self) -> Result<(Journals, String)> {
        self.target.with(|target| {
            let name = match target {
                Target::Single(topic) => topic.name(),
                Target::Pattern(topics) => topics.pattern().as_str(),
            };
            let node = self.node.upgrade().ok_or(spinglass::Closed)?;
            Ok((self.store.journals(&node), name.into()))
        })?
    }

    fn single(&self) -> Result<TopicHandle> {
        self.target.with(|target| match target {
            Target::Single(topic) => Ok(topic.clone()),
            Target::Pattern(topics) => Err(Failure::invalid(format!(
                "{:?} is a pattern: name a single topic",
                topics.pattern().as_str()
            ))),
        })?
    }
}

#[pymethods]
impl Topic {
    fn publish(&self, content: Content, for_all: bool) -> Result<Call> {
        let topic = if for_all { self.single()?.for_all() } else { self.single()? };
        Ok(self.target.runtime.call(async move { Ok(topic.publish(content.0).await?) }))
    }

    fn publish_to_disk(&self, content: Content, for_all: bool) -> Result<Call> {
        let topic = if for_all { self.single()?.for_all() } else { self.single()? };
        if !self.node.upgrade().is_some_and(|node| has_durable_history(&node)) {
            return Err(Failure::invalid(
                "this node keeps no messages on disk: open it with `state`",
            ));
        }
        Ok(self.target.runtime.call(async move {
            topic.publish(content.0).await?;
            Ok(topic.confirm(Durability::Synced).await?)
        }))
    }

    fn publish_to_quorum(&self, content: Content, id: Option<String>) -> Result<Call> {
        self.single()?;
        let (journals, topic) = self.journals()?;
        Ok(self.target.runtime.call(async move {
            let journal = journals.open_cached(&topic).await?;
            let receipt = match id {
                Some(id) => journal.publish_with_id(&topic, &id, content.0).await?.await?,
                None => journal.publish(&topic, content.0).await?.await?,
            };
            Ok((receipt.offset, receipt.is_repeat))
        }))
    }

    fn read_journal(
        &self,
        name: Option<String>,
        offset: Option<u64>,
        since: Option<Seconds>,
    ) -> Result<Call> {
        let ((journals, filter), runtime) = (self.journals()?, Arc::clone(&self.target.runtime));
        let start = match (offset, since) {
            (Some(offset), _) => JournalStart::Offset(offset),
            (None, Some(age)) => JournalStart::Since(age.0),
            (None, None) => JournalStart::Oldest,
        };
        Ok(self.target.runtime.call(async move {
            let reader = match name {
                Some(name) => {
                    journals.open(&filter).await?.read_durable(&name, &filter, start).await?
                }
                None => {
                    let missing =
                        || Failure::invalid(format!("the level of {filter:?} has no journal"));
                    journals.find(&filter).await?.ok_or_else(missing)?.read(&filter, start).await?
                }
            };
            Ok(JournalSubscription::new(&runtime, reader, filter))
        }))
    }

    fn request(&self, content: Content, timeout: Option<Seconds>, retry: bool) -> Result<Call> {
        let request = self.single()?.request(content.0);
        let request = timeout.into_iter().fold(request, |request, it| request.timeout(it.0));
        let request = if retry { request.retry() } else { request };
        Ok(self.target.runtime.call(async { Ok(reply_fields(request.await?)) }))
    }

    fn request_all(&self, content: Content, timeout: Option<Seconds>) -> Result<Call> {
        let request = self.single()?.request_all(content.0);
        let request = timeout.into_iter().fold(request, |request, it| request.timeout(it.0));
        Ok(self.target.runtime.call(async { Ok(replies_fields(request.await?)) }))
    }

    /// Starts a worker on this topic. It consumes messages in the queue group `group` if one is
    /// given, and serves requests otherwise.
    fn worker(
        &self,
        group: Option<&str>,
        capacity: usize,
        repeats: Option<u32>,
        retries: u32,
        deadline: Option<Seconds>,
        is_durable: bool,
    ) -> Result<Call> {
        let topic = self.target.with(|target| match target {
            Target::Single(topic) => Some(topic.clone()),
            Target::Pattern(topics) => Some(self.node.upgrade()?.topic(topics.pattern().as_str())),
        });
        let topic = topic?.ok_or(spinglass::Closed)?;
        let (node, group) = (Weak::clone(&self.node), group.map(String::from));
        let journals = is_durable.then(|| self.journals()).transpose()?;
        let runtime = Arc::clone(&self.target.runtime);
        Ok(self.target.runtime.call(async move {
            let mut builder = match (group, journals) {
                (None, _) => topic.serve(),
                (Some(group), None) => topic.subscribe_queue(&group),
                (Some(group), Some(_)) => node
                    .upgrade()
                    .ok_or(spinglass::Closed)?
                    .subscribe_durable_queue(topic.name(), &group),
            };
            builder = builder.capacity(capacity).retries(retries);
            if let Some(repeats) = repeats {
                builder = builder.repeats(repeats);
            }
            if let Some(deadline) = deadline {
                builder = builder.deadline(deadline.0);
            }
            Ok(Worker::new(&runtime, builder.await?))
        }))
    }

    fn flush(&self) -> Result<Call> {
        let topic = self.single()?;
        Ok(self.target.runtime.call(async move {
            topic.flush().await?;
            Ok(topic.flush_queues().await?)
        }))
    }

    fn wait_for_jobs(&self) -> Result<Call> {
        let topic = self.single()?;
        Ok(self.target.runtime.call(async move {
            let counts = topic.wait_for_jobs().await?;
            Ok((counts.done, counts.failed, counts.lost))
        }))
    }

    fn has_subscribers(&self) -> Result<Call> {
        let topic = self.single()?;
        Ok(self.target.runtime.call(async move { Ok(topic.has_subscribers().await) }))
    }

    fn set_lossy(&self, is_lossy: bool) -> Result<()> {
        self.single().map(|topic| topic.set_lossy(is_lossy))
    }

    fn keep(&self, last: usize) -> Result<()> {
        self.single().map(|topic| topic.keep(Keep::Last(last)))
    }

    fn subscribe(
        &self,
        condition: Option<&str>,
        share: f64,
        replay: bool,
        own: bool,
        since: Option<Seconds>,
        max_age: Option<Seconds>,
    ) -> Result<Subscription> {
        let mut wanted = if replay { Wanted::buffered() } else { Wanted::live() };
        wanted = wanted.share(Rating::new(share).map_err(Failure::invalid)?);
        wanted = since.into_iter().fold(wanted, |wanted, it| wanted.since(it.0));
        wanted = max_age.into_iter().fold(wanted, |wanted, it| wanted.max_age(it.0));
        if own {
            wanted = wanted.with_own();
        }
        if let Some(filter) = filter(condition)? {
            wanted = wanted.only(filter);
        }
        self.target.with(|target| {
            let (events, name) = match target {
                Target::Single(topic) => {
                    topic.may_subscribe().map_err(Failure::new::<Denied>)?;
                    (topic.subscribe_to(wanted), Some(topic.name().to_owned()))
                }
                Target::Pattern(topics) => (topics.subscribe_to(wanted), None),
            };
            Ok(Subscription::new(&self.target.runtime, events, self.node.clone(), name))
        })?
    }
}
