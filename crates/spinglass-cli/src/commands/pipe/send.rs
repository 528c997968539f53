//! `spinglass send`: sends standard input to a topic, through this machine's agent or, where no
//! agent has run, as a member itself.

use std::ffi::OsString;
use std::ops::Range;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use bytes::Bytes;
use clap::{Args, ValueEnum};
use serde::Serialize;
use spinglass::{Draft, Keep, Pattern, Row, Value};
use tokio::time::{Instant, sleep, sleep_until};

use super::feed::OVERLAP;
use super::input::Input;
use super::subject::hint_if_nats_subject;
use super::{NEEDS_AGENT, jobs, ordered, quorum, separator};
use crate::error::Code;
use crate::help::heading;
use crate::join::{Join, check_region_conflict, meet};
use crate::output::{Format, Verdict};
use crate::socket::client::{Ack, Client, Connected, Publisher};
use crate::socket::protocol::AgentInfo;
use crate::socket::reconnect::{Outage, RECONNECT_INTERVAL, WHILE_AWAY};
use crate::socket::requests::Jobs;
use crate::socket::server::streams::{Kept, Publication};
use crate::values::assignment;

/// Command-line options of `spinglass send`, which publishes messages on a topic.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass send news hello
  tail -f log | spinglass send logs
  spinglass send --whole reports < report.pdf
  spinglass send --keep 1 --whole prices < prices.json     later subscribers get it, too
  spinglass send --keep-latest = settings < file           the last `name=` of each name is kept
  spinglass send --for-all readings < alarms               also to those with `recv --rating 0.1`
  spinglass send --ack quorum sales/new < file             synced on two of three machines
  spinglass send --ack quorum --id receipt-17 sales/new 9.90     a repeat enters the journal once
  spinglass send --ordered trades < trades                 one order for all, also among senders
  spinglass send --header symbol=IBM --header price=12.5 trades < trade
  spinglass send --group-key g.key --bind 10.0.0.5:7710 --seeds 10.0.0.9:7710 logs < lines

Messages are published through this machine's agent. If that is away, the command waits 10 s
and fails. Where no agent has run, or with an option from Membership onwards, it joins as a member
itself; without --group-key it then reaches only this user's members on this machine.")]
pub(crate) struct Send {
    /// The topic, such as logs or orders/new
    topic: String,
    /// The message [default: each line of standard input]
    message: Option<OsString>,
    /// Send all of standard input as one message, instead of one per line
    #[arg(long, help_heading = heading::MESSAGES)]
    whole: bool,
    /// Deliver to every subscriber, even those that sample the topic with `recv --rating`
    #[arg(long, help_heading = heading::DELIVERY)]
    for_all: bool,
    /// Exit with 0 only once the messages are this safe; quorum creates the level's journal
    #[arg(long, value_name = "SAFETY", value_enum, help_heading = heading::DELIVERY)]
    #[arg(conflicts_with_all = ["ordered", "lossy"])]
    ack: Option<Safety>,
    /// With --ack quorum, let the journal leave out a repeat of this id; further lines get ID#2,
    /// ID#3 and so on
    #[arg(long, requires = "ack", value_parser = quorum::id, help_heading = heading::DELIVERY)]
    id: Option<String>,
    /// Never wait for slow subscribers or the disk; they get gaps once the history is full
    #[arg(long, conflicts_with = "ordered", help_heading = heading::DELIVERY)]
    lossy: bool,
    /// Add this header to each message, for `recv --where`; the value is a boolean, a number or
    /// text; may be repeated
    #[arg(long, value_name = "NAME=VALUE", value_parser = assignment)]
    #[arg(help_heading = heading::MESSAGES)]
    header: Vec<(String, Value)>,
    /// Retain this many of the latest messages for later subscribers that use `recv --buffered`;
    /// 0 ends that [default: the topic's last setting at this agent, or 0]
    #[arg(long, value_name = "MESSAGES", conflicts_with = "keep_latest")]
    #[arg(help_heading = heading::MESSAGES)]
    keep: Option<usize>,
    /// Retain the latest message of each key; the key is the text before this character
    #[arg(long, value_name = "CHARACTER", value_parser = separator)]
    #[arg(help_heading = heading::MESSAGES)]
    keep_latest: Option<u8>,
    /// Publish in total order: every `recv --ordered` gets the same messages in the same order,
    /// across all senders. They are kept in the journal of the topic's first level
    #[arg(long, conflicts_with_all = ["for_all", "header", "keep", "keep_latest"])]
    #[arg(help_heading = heading::DELIVERY)]
    ordered: bool,
    /// Wait until queue groups have finished the messages; exit with 1 if any has failed or is lost
    #[arg(long, conflicts_with = "ordered", help_heading = heading::DELIVERY)]
    wait: bool,
    /// Wait for this many members, this one included, before sending; commands that go through the
    /// same agent count as members
    #[arg(long, default_value_t = 2, help_heading = heading::DELIVERY)]
    members: usize,
    /// How long to wait for --members before sending anyway; without an agent, the command fails if
    /// it reaches nobody
    #[arg(long, value_name = "SECONDS", default_value_t = 5)]
    #[arg(help_heading = heading::DELIVERY)]
    patience: u64,
    #[command(flatten)]
    client: Client,
    #[command(flatten)]
    join: Join,
}

/// How safe messages must be before `send` succeeds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Safety {
    /// Synced to the disk of this machine's agent
    Disk,
    /// Synced at a majority of the journal's holders
    Quorum,
}

/// The output of `send --json`: how many messages and bytes were sent, and how many members were
/// known.
#[derive(Debug, Default, Serialize)]
struct Sent {
    messages: u64,
    bytes: u64,
    members: usize,
}

/// Why `send` stopped publishing through its current route, which is the agent or an embedded node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum End {
    /// The input is exhausted, and all of its messages have been sent.
    InputEnded,
    /// A local agent has started, or the one in use has stopped, so `send` must choose its route
    /// again and continue.
    AgentChanged,
}

/// How often `send` polls for a local agent, and for the number of members that the agent knows.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// How long the command waits for an agent that is away.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// How long the command's embedded node may take to learn the members of its region before sending.
const LEARN_TIMEOUT: Duration = Duration::from_secs(15);
/// How long the embedded node waits at exit to flush its last messages over a slow link that is
/// still making progress.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(60);

/// Runs `spinglass send`: publishes the given message or standard input on a topic, through the
/// local agent or an embedded node.
///
/// # Errors
/// The agent refuses, or its socket can't be opened; the node does not start; or a message is too
/// large.
pub(crate) async fn send(options: &Send, format: Format) -> Result<Verdict> {
    ensure!(
        !Pattern::has_wildcards(&options.topic),
        Code::Invalid.with(format!("{:?} is a pattern: send to a topic", options.topic))
    );
    options.check_ack()?;
    hint_if_nats_subject(&options.topic);
    let input = match &options.message {
        Some(message) => Input::single(message.clone().into_encoded_bytes().into()),
        None => Input::new(options.whole),
    };
    let headers = options.headers()?;
    let publication = options.publication(&headers);
    if options.ordered || options.ack == Some(Safety::Quorum) {
        let id = options.id.as_deref();
        let sent = quorum::send(publication, id, input, &options.client, format).await?;
        match options.ordered {
            true => format.print(&ordered::Sent::of(&sent), |_| String::new())?,
            false => format.print(&sent, |_| String::new())?,
        }
        return Ok(Verdict::Good);
    }
    let mut sending = Sending {
        options,
        format,
        sent: Sent::default(),
        jobs: Jobs::default(),
        input,
        agent: None,
        has_unconfirmed: false,
        sent_without_agent: 0..0,
    };
    let seeks_agent = !options.join.configures_member();
    let mut outage = Outage::default();
    loop {
        let reached = if seeks_agent {
            options.client.publish(&publication).await?
        } else {
            Connected::NoAgent
        };
        let end = match reached {
            Connected::Agent(agent) => {
                outage.end();
                if sending.agent.is_some() {
                    // Subscribers and workers on this machine have lost the agent too. They would
                    // miss what is sent before they have reconnected.
                    sleep(2 * RECONNECT_INTERVAL).await;
                }
                sending.via_agent_and_wait(agent).await?
            }
            Connected::NoAgent if seeks_agent && sending.awaits_agent(&mut outage)? => {
                sleep(RECONNECT_INTERVAL).await;
                End::AgentChanged
            }
            Connected::NoAgent if options.ack.is_some() => bail!(Code::NoAgent.with(NEEDS_AGENT)),
            Connected::NoAgent => sending.via_own_member(&headers, seeks_agent).await?,
        };
        if end == End::InputEnded {
            break;
        }
    }
    ensure!(
        !sending.has_unconfirmed,
        "the unconfirmed messages may be lost: send them again if they matter"
    );
    if options.wait {
        sending.jobs.check(sending.sent.messages)?;
    }
    format.print(&sending.sent, |_| String::new())?;
    Ok(Verdict::Good)
}

impl Send {
    fn check_ack(&self) -> Result<()> {
        let is_special = self.for_all || self.wait || self.retains();
        let refusal = match self.ack {
            Some(_) if self.join.configures_member() => NEEDS_AGENT,
            Some(Safety::Disk) if self.id.is_some() => "--id needs --ack quorum",
            Some(Safety::Quorum) if is_special => {
                "--ack quorum does not go with --for-all, --wait, --keep or --keep-latest"
            }
            _ => return Ok(()),
        };
        bail!(Code::Invalid.with(refusal))
    }

    /// The headers that each message gets.
    fn headers(&self) -> Result<Row> {
        let with =
            |draft: Draft, (name, value): &(String, Value)| draft.header(name, value.clone());
        let draft = self.header.iter().try_fold(Draft::default(), with)?;
        draft.check()?;
        Ok(draft.headers)
    }

    fn retains(&self) -> bool {
        self.keep.is_some_and(|messages| messages > 0) || self.keep_latest.is_some()
    }

    /// Builds the request that opens the topic for publishing at the agent, with these headers and
    /// the retention options.
    fn publication(&self, headers: &Row) -> Publication {
        let keep = self.keep_latest.map(Kept::Latest).or_else(|| self.keep.map(Kept::Last));
        Publication::new(&self.topic, self.for_all, headers, keep)
            .with_confirmations()
            .with_outcomes(self.wait)
            .with_lossy(self.lossy)
            .with_disk(self.ack == Some(Safety::Disk))
    }
}

/// Waits until a node that has found peers has learned its region's full membership, and fails
/// otherwise, since it could miss subscribers.
async fn check_members_known(node: &spinglass::Node) -> Result<()> {
    if node.member_count() > 1 {
        // The member gives up before this.
        let _ = tokio::time::timeout(LEARN_TIMEOUT, node.wait_until_synchronized()).await;
    }
    ensure!(
        node.member_count() == 1 || node.knows_members().await,
        Code::Unavailable.with(
            "nothing was sent, since this command could not learn the members of its region: \
             the network drops their answers, they have just failed, or the region is full. \
             `spinglass doctor` at an agent shows which"
        )
    );
    Ok(())
}

/// The state of a running `spinglass send`: its remaining input, its counters, and the agent in
/// use.
struct Sending<'a> {
    options: &'a Send,
    format: Format,
    sent: Sent,
    /// With `--wait`, the numbers of sent messages that queue groups have finished, failed or lost.
    jobs: Jobs,
    input: Input,
    /// The local agent through which `send` most recently published, if any.
    agent: Option<AgentInfo>,
    /// Whether messages may have been lost, because an agent accepted them but exited before
    /// confirming that they were sent.
    has_unconfirmed: bool,
    /// The index range of the messages that the embedded node sent before an agent started.
    sent_without_agent: Range<u64>,
}

impl Sending<'_> {
    /// Sends the input through the agent and, with `--wait`, waits until queue groups have
    /// processed the messages.
    async fn via_agent_and_wait(&mut self, agent: Publisher) -> Result<End> {
        let Send { client, topic, wait, .. } = self.options;
        let before = if *wait { Some(jobs::count(client, topic, false).await?) } else { None };
        let Some(mut agent) = self.via_agent(agent).await? else { return Ok(End::AgentChanged) };
        if let Some(before) = before {
            match agent.outcomes().await? {
                Some(own) => self.jobs.add_difference(Jobs::default(), own),
                None => self.jobs.add_difference(before, jobs::count(client, topic, true).await?),
            }
        }
        Ok(End::InputEnded)
    }

    /// Sends through the agent, until the input ends or the agent is gone. Returns the stream
    /// unless the agent is gone.
    async fn via_agent(&mut self, mut agent: Publisher) -> Result<Option<Publisher>> {
        self.wait_for_members().await?;
        let unkeyed = std::mem::take(&mut self.sent_without_agent);
        if !unkeyed.is_empty() && self.agent.as_ref().is_some_and(|agent| !agent.development) {
            let (first, last) = (unkeyed.start + 1, unkeyed.end);
            eprintln!("spinglass: messages {first} to {last} did not reach the agent's fleet");
            self.has_unconfirmed = true;
        }
        let mut has_ended = false;
        loop {
            let can_send = agent.has_capacity() && !has_ended;
            tokio::select! {
                message = self.input.next(), if can_send => match message? {
                    Some(message) => self.send_batch(message, &mut agent).await?,
                    None => {
                        has_ended = true;
                        agent.finish().await;
                    }
                },
                ack = agent.listen() => match ack? {
                    Ack::Accepted => (),
                    Ack::Done => return Ok(Some(agent)),
                    Ack::Gone => {
                        self.put_back(agent);
                        return Ok(None);
                    }
                },
            }
        }
    }

    /// Writes the message `first` to the agent, batched with further input messages that are
    /// already buffered.
    async fn send_batch(&mut self, first: Bytes, agent: &mut Publisher) -> Result<()> {
        let mut next = Some(first);
        while let Some(message) = next {
            self.count(message.len());
            agent.feed(message).await?;
            next = if agent.has_capacity() { self.input.try_next() } else { None };
        }
        agent.flush().await;
        Ok(())
    }

    /// Requeues the messages that a disconnected agent had not acknowledged, so that they are sent
    /// again.
    fn put_back(&mut self, agent: Publisher) {
        let unconfirmed = agent.unconfirmed();
        let unacknowledged = agent.into_unacknowledged();
        self.sent.messages -= unacknowledged.len() as u64;
        self.sent.bytes -= unacknowledged.iter().map(|message| message.len() as u64).sum::<u64>();
        self.input.put_back(unacknowledged);
        if unconfirmed > 0 {
            // Most of them were sent, so sending them again would duplicate them.
            let (first, last) = (self.sent.messages + 1 - unconfirmed, self.sent.messages);
            eprintln!("spinglass: the agent ended before it confirmed messages {first} to {last}");
            self.has_unconfirmed = true;
        }
    }

    /// Whether to keep waiting for an agent that is missing, instead of sending without it.
    ///
    /// # Errors
    /// It has not come back, and a member of this command might not reach its fleet.
    fn awaits_agent(&self, outage: &mut Outage) -> Result<bool> {
        if self.options.client.used_socket().is_none() && self.agent.is_none() {
            return Ok(false);
        }
        if outage.begin() {
            eprintln!("spinglass: the agent is gone: waiting for it to come back");
        }
        ensure!(
            outage.is_shorter_than(RECONNECT_TIMEOUT),
            Code::Unavailable.with(format!(
                "the agent has stopped or crashed ({} messages were sent): {WHILE_AWAY}",
                self.sent.messages
            ))
        );
        Ok(true)
    }

    /// Waits until the agent knows the number of members given by `--members`, or until the timeout
    /// passes.
    async fn wait_for_members(&mut self) -> Result<()> {
        let (since, patience) = (Instant::now(), Duration::from_secs(self.options.patience));
        loop {
            let info = self.options.client.agent_info().await?;
            let members = info.as_ref().map_or(0, |info| info.members + info.streams);
            self.agent = info.or_else(|| self.agent.take());
            self.sent.members = members;
            if members >= self.options.members {
                return Ok(());
            }
            if since.elapsed() >= patience {
                self.format.say(&format!("spinglass: {members} members known; sending anyway"));
                return Ok(());
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Sends the input through a node started in this process, until the input ends or, with
    /// `seeks_agent`, a local agent appears.
    async fn via_own_member(&mut self, headers: &Row, seeks_agent: bool) -> Result<End> {
        let Send { topic, for_all, keep, keep_latest, members, patience, client, join, .. } =
            self.options;
        let node = join.start().await?;
        let named = node.group(topic);
        let group = if *for_all { named.for_all() } else { named };
        group.may_publish().with_context(|| format!("cannot send to {topic:?}"))?;
        group.set_lossy(self.options.lossy);
        group.keep(keep_latest.map_or_else(|| Keep::Last(keep.unwrap_or(0)), Keep::Latest));
        let (since, patience) = (Instant::now(), Duration::from_secs(*patience));
        // The only member that it has met may leave again.
        while meet(&node, *members, patience.saturating_sub(since.elapsed())).await {
            check_members_known(&node).await?;
            if node.member_count() >= *members {
                break;
            }
        }
        if node.member_count() < *members {
            check_region_conflict(&node).await?;
            let known = node.member_count();
            self.format.say(&format!("spinglass: {known} members known; sending anyway"));
            check_members_known(&node).await?;
        }
        let mut has_met = node.member_count() > 1;
        self.sent.members = node.member_count();
        // Receivers without an agent switch to a new one as soon as they find it.
        let mut agent_since = None;
        let mut poll_at = Instant::now();
        let first = self.sent.messages;
        let end = loop {
            tokio::select! {
                message = self.input.next() => {
                    let Some(payload) = message? else { break End::InputEnded };
                    self.count(payload.len());
                    group.publish(Draft { headers: headers.clone(), payload }).await?;
                    has_met |= node.member_count() > 1;
                }
                () = sleep_until(poll_at), if seeks_agent => {
                    poll_at = Instant::now() + POLL_INTERVAL;
                    let is_there = client.agent_info().await.is_ok_and(|info| info.is_some());
                    let since = agent_since.unwrap_or(poll_at);
                    agent_since = is_there.then_some(since);
                }
            }
            if agent_since.is_some_and(|since| since.elapsed() >= OVERLAP / 2) {
                break End::AgentChanged;
            }
        };
        self.sent_without_agent = first..self.sent.messages;
        if self.options.retains() && self.sent.messages > 0 && !group.has_subscribers().await {
            eprintln!(
                "spinglass: {topic:?} has no subscriber, so nobody keeps its messages when this \
                 command ends: start an agent (`spinglass agent`), which keeps what goes through it"
            );
        }
        has_met |= node.member_count() > 1 || *members <= 1 || self.sent_without_agent.is_empty();
        if self.options.wait {
            self.jobs.add_difference(Jobs::default(), group.wait_for_jobs().await?.into());
        }
        node.leave_after_readers(CLOSE_TIMEOUT).await?;
        let remedy = match seeks_agent {
            true => "no agent runs on this machine, and no other member was found: start the agent",
            false => "no other member has answered: check the seeds, the key and the network",
        };
        ensure!(
            has_met || end == End::AgentChanged,
            Code::Unavailable.with(format!(
                "the messages have reached nobody, since {remedy}, or accept that with --members 1"
            ))
        );
        Ok(end)
    }

    const fn count(&mut self, bytes: usize) {
        self.sent.messages += 1;
        self.sent.bytes += bytes as u64;
    }
}
