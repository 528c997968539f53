//! The source of `recv`'s events: this machine's agent or, where no agent has run, a member in
//! the command.
//!
//! When an agent starts, the command switches to it. For some seconds it listens to both, since
//! senders need as long to switch. Until then, its member stays the source for each sender that it
//! has already received from. After the loss of its agent, it reads from the senders' histories
//! what it has missed.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use spinglass::Node;
use spinglass_agent::Agent;
use tokio::sync::mpsc::{self, Receiver};
use tokio::time::{Instant, sleep_until};

use super::dedup::{Dedup, Positions};
use crate::join::{Join, check_region_conflict};
use crate::output::note;
use crate::socket::client::{Client, Connected, Subscription};
use crate::socket::delivery::Delivery;
use crate::socket::progress::Progress;
use crate::socket::reconnect::{Outage, RECONNECT_INTERVAL};
use crate::socket::subscription::{Deliveries, SubscribeOptions};

/// How long the command's embedded node keeps receiving after an agent has started. Senders switch
/// to the agent after half of this time.
pub(super) const OVERLAP: Duration = Duration::from_secs(4);
/// How long the command's embedded node may find no peers before the command checks for a region
/// conflict.
const ALONE: Duration = Duration::from_secs(3);
/// The maximum number of event batches from the agent that `recv` buffers before printing them.
const BATCHES_MAX: usize = 4;
/// The maximum number of events that `recv` reads from the agent in one batch. Further events queue
/// up in the socket, and then in the agent.
const BATCH_EVENTS_MAX: usize = 256;
/// The maximum number of the agent's events that are buffered while the command's embedded node is
/// still delivering the same streams.
const HELD_MAX: usize = 1 << 14;

/// The deduplicated events that `recv` prints, read from the local agent or, if none runs, from a
/// node embedded in the command.
pub(super) struct Feed<'a> {
    options: SubscribeOptions,
    join: &'a Join,
    client: &'a Client,
    /// Whether to use a local agent when one is available. False if command-line options configure
    /// an embedded node.
    seeks_agent: bool,
    own: Option<Own>,
    agent: Option<Source>,
    held: Vec<Delivery>,
    dedup: Dedup,
    began: Instant,
    /// Whether the command has lost an agent, and so may have missed messages.
    resumes: bool,
    poll_at: Instant,
    outage: Outage,
}

/// A channel of event batches from the agent or the embedded node, and the position that it has
/// reached in each stream.
struct Source {
    batches: Receiver<Vec<Delivery>>,
    positions: Positions,
    progress: Progress,
}

/// The node that `recv` runs in its own process when it uses no agent, with that node's events.
struct Own {
    node: Arc<Node>,
    source: Source,
    /// When to stop the embedded node. Set once an agent is available to take over.
    until: Option<Instant>,
    /// When to diagnose why the command's embedded node has not discovered any peers.
    checks_at: Option<Instant>,
}

impl Source {
    fn new(deliveries: Deliveries) -> Self {
        let Deliveries { batches, progress } = deliveries;
        Self { batches, positions: Positions::default(), progress }
    }

    /// Reads an agent's events, in a task that ends when the receiver is dropped.
    fn of_agent(mut subscription: Subscription) -> Result<Self> {
        let progress = subscription.progress()?;
        let (sender, batches) = mpsc::channel(BATCHES_MAX);
        tokio::spawn(async move {
            let read = async {
                while let Some(first) = subscription.next().await {
                    let mut batch = vec![first];
                    let more = std::iter::from_fn(|| subscription.try_next());
                    batch.extend(more.take(BATCH_EVENTS_MAX - 1));
                    if sender.send(batch).await.is_err() {
                        return;
                    }
                }
            };
            tokio::select! {
                () = read => (),
                () = sender.closed() => (),
            }
        });
        Ok(Self::new(Deliveries { batches, progress }))
    }
}

impl<'a> Feed<'a> {
    /// Subscribes through the local agent, or waits for it if it is away. Where none has run,
    /// starts a node in this process.
    ///
    /// # Errors
    /// The agent refuses, or its socket can't be opened; or the member does not start.
    pub(super) async fn begin(
        options: SubscribeOptions,
        join: &'a Join,
        client: &'a Client,
    ) -> Result<Self> {
        options.check()?;
        let mut feed = Self {
            options,
            join,
            client,
            seeks_agent: !join.configures_member(),
            own: None,
            agent: None,
            held: Vec::new(),
            dedup: Dedup::default(),
            began: Instant::now(),
            resumes: false,
            poll_at: Instant::now(),
            outage: Outage::default(),
        };
        if feed.seeks_agent {
            feed.find_agent().await?;
        }
        if feed.agent.is_some() {
            return Ok(feed);
        }
        if feed.seeks_agent && client.used_socket().is_some() {
            feed.lose_agent();
        } else {
            feed.start_own().await?;
        }
        Ok(feed)
    }

    /// Waits for the next non-empty batch of deduplicated events, switching between the agent and
    /// the embedded node as needed.
    pub(super) async fn next(&mut self) -> Result<Vec<Delivery>> {
        loop {
            let ends_at = self.own.as_ref().and_then(|own| own.until);
            let checks_at = self.own.as_ref().and_then(|own| own.checks_at);
            let has_capacity = self.held.len() < HELD_MAX;
            let polls = self.seeks_agent && self.agent.is_none();
            let delivery = tokio::select! {
                batch = next_of(self.own.as_mut().map(|own| &mut own.source)) => {
                    self.of_own(batch.context("the node has stopped")?)
                }
                batch = next_of(self.agent.as_mut()), if has_capacity => match batch {
                    Some(batch) => self.of_agent(batch),
                    None => self.lose_agent(),
                },
                () = sleep_until(ends_at.unwrap_or(self.poll_at)), if ends_at.is_some() => {
                    self.end_own().await
                }
                () = sleep_until(checks_at.unwrap_or(self.poll_at)), if checks_at.is_some() => {
                    self.check_alone().await?;
                    Vec::new()
                }
                () = sleep_until(self.poll_at), if polls => {
                    match self.find_agent().await {
                        // The command's member works without an agent.
                        Err(error) if self.own.is_some() => {
                            note(format_args!("spinglass: {error:#}"));
                            self.seeks_agent = false;
                        }
                        result => result?,
                    }
                    Vec::new()
                }
            };
            if !delivery.is_empty() {
                return Ok(delivery);
            }
        }
    }

    /// Reports to the publishers that the command's output is being read.
    pub(super) fn report_progress(&mut self) {
        if let Some(own) = &mut self.own {
            own.source.progress.report();
        }
        if let Some(agent) = &mut self.agent {
            agent.progress.report();
        }
    }

    /// Shuts down the feed's embedded node, if it has one.
    pub(super) async fn close(mut self) {
        self.end_own().await;
    }

    /// The options for a new source.
    fn options(&self) -> SubscribeOptions {
        let mut options = self.options.clone();
        if self.resumes || options.since.is_some() {
            let since = self.began.elapsed().saturating_add(options.since.unwrap_or_default());
            options.since = Some(self.dedup.forgotten().map_or(since, |at| at.elapsed()));
        }
        if self.resumes || self.own.is_some() && options.since.is_some() {
            options.positions = Some(self.dedup.resume_points());
        }
        options
    }

    /// Looks for an agent, and subscribes through it.
    async fn find_agent(&mut self) -> Result<()> {
        self.poll_at = Instant::now() + RECONNECT_INTERVAL;
        let connected = self.client.subscribe(&self.options()).await?;
        let Connected::Agent(subscription) = connected else { return Ok(()) };
        let path = subscription.path().display();
        if self.outage.end() {
            note(format_args!("spinglass: the agent at {path} is back"));
        } else if self.own.is_some() {
            note(format_args!("spinglass: an agent listens at {path}: continuing through it"));
        }
        if let Some(own) = &mut self.own {
            own.until = Some(Instant::now() + OVERLAP);
            own.checks_at = None;
        }
        self.agent = Some(Source::of_agent(subscription)?);
        Ok(())
    }

    /// Starts a node embedded in this process and subscribes through it, for use without an agent.
    async fn start_own(&mut self) -> Result<()> {
        let node = Arc::new(self.join.start().await?);
        let source = Source::new(self.options().subscribe(&Agent::new(Arc::downgrade(&node)))?);
        let checks_at = Some(Instant::now() + ALONE);
        self.own = Some(Own { node, source, until: None, checks_at });
        Ok(())
    }

    fn of_own(&mut self, batch: Vec<Delivery>) -> Vec<Delivery> {
        let Self { own: Some(Own { source, .. }), dedup, .. } = self else { return batch };
        batch.into_iter().filter(|delivery| dedup.is_new(delivery, &mut source.positions)).collect()
    }

    /// Removes duplicates from a batch of the agent's events, and holds back those of streams that
    /// the embedded node is still delivering.
    fn of_agent(&mut self, mut batch: Vec<Delivery>) -> Vec<Delivery> {
        let Self { own, agent: Some(agent), dedup, held, .. } = self else { return batch };
        let is_from_own_member = |delivery: &Delivery| {
            own.as_ref().is_some_and(|own| own.source.positions.has_stream_of(delivery))
        };
        held.extend(batch.extract_if(.., |delivery| is_from_own_member(delivery)));
        batch.retain(|delivery| dedup.is_new(delivery, &mut agent.positions));
        batch
    }

    /// Records that the connection to the agent was lost, and schedules polling for its return.
    /// Returns no events.
    fn lose_agent(&mut self) -> Vec<Delivery> {
        self.agent = None;
        self.poll_at = Instant::now() + RECONNECT_INTERVAL;
        self.outage.begin();
        self.resumes = true;
        note("spinglass: the agent is gone: waiting for it to come back");
        // If the command's member still runs, it goes on, and brings the events that were held
        // back.
        if let Some(own) = &mut self.own {
            own.until = None;
        }
        self.held.clear();
        Vec::new()
    }

    /// Stops the embedded node. Returns its remaining events, followed by the agent's events that
    /// were held back meanwhile.
    async fn end_own(&mut self) -> Vec<Delivery> {
        let Some(Own { node, mut source, .. }) = self.own.take() else { return Vec::new() };
        // A receiver has nothing that waits to be sent.
        if let Some(node) = Arc::into_inner(node) {
            let _ = node.close().await;
        }
        let mut last = Vec::new();
        while let Some(batch) = source.batches.recv().await {
            last.extend(batch);
        }
        last.retain(|delivery| self.dedup.is_new(delivery, &mut source.positions));
        if let Some(agent) = &mut self.agent {
            let held = std::mem::take(&mut self.held).into_iter();
            last.extend(held.filter(|delivery| self.dedup.is_new(delivery, &mut agent.positions)));
        }
        last
    }

    /// Checks whether a region conflict keeps the embedded node from finding other members, and
    /// reports it.
    async fn check_alone(&mut self) -> Result<()> {
        let Some(own) = &mut self.own else { return Ok(()) };
        own.checks_at = None;
        match check_region_conflict(&own.node).await {
            Err(error) if self.seeks_agent => {
                note(format_args!("spinglass: {error:#}; waiting for an agent of its own"));
                Ok(())
            }
            outcome => outcome,
        }
    }
}

/// Waits for the next batch of events from `source`. Never completes if `source` is `None`.
async fn next_of(source: Option<&mut Source>) -> Option<Vec<Delivery>> {
    match source {
        Some(source) => source.batches.recv().await,
        None => std::future::pending().await,
    }
}
