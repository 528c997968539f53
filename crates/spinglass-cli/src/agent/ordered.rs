//! Ordered topics, by this machine's agent: `send --ordered` and `recv --ordered` go through it.

use std::collections::VecDeque;

use anyhow::{Result, bail, ensure};
use spinglass::{MESSAGE_BYTES_MAX, Sent, Store};
use spinglass_doors::ordered::{GroupTold, OrderedTold, told};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::UnixStream;

use super::control::unexpected;
use super::protocol::{Answer, Request};
use super::store::next;
use super::streams::say;
use super::{Ask, At};
use crate::output::{Format, Verdict};

/// Messages of a command that may have no place yet.
const UNPLACED_MAX: usize = 256;

// --- the agent's side

/// Tells a client the events of an ordered topic.
pub(super) async fn tell(
    store: &Store,
    topic: &str,
    mut client: BufReader<UnixStream>,
) -> Result<()> {
    let group = match store.ordered(topic).await {
        Ok(group) => group,
        Err(error) => return say(&mut client, &Answer::Error(error.to_string())).await,
    };
    let mut events = group.subscribe().await?;
    say(&mut client, &Answer::Begun).await?;
    loop {
        let event = tokio::select! {
            event = events.next() => event,
            _ = client.read_u8() => None,
        };
        let Some(event) = event else { return Ok(()) };
        if let Some(told) = told(event) {
            say(&mut client, &Answer::Ordered(told)).await?;
        }
    }
}

/// Publishes a client's messages on an ordered topic.
pub(super) async fn publish(
    store: &Store,
    topic: &str,
    mut client: BufReader<UnixStream>,
) -> Result<()> {
    let answer = match publish_from(store, topic, &mut client).await {
        Ok(position) => Answer::Revision(position),
        Err(error) => Answer::Error(format!("{error:#}")),
    };
    say(&mut client, &answer).await
}

async fn publish_from(
    store: &Store,
    topic: &str,
    client: &mut BufReader<UnixStream>,
) -> Result<u64> {
    let group = store.ordered(topic).await?;
    say(client, &Answer::Begun).await?;
    let (mut unplaced, mut last) = (VecDeque::<Sent>::new(), 0);
    // The read fails after the last message.
    while let Ok(length) = client.read_u32().await {
        ensure!(
            length as usize <= MESSAGE_BYTES_MAX,
            "a message has at most {MESSAGE_BYTES_MAX} bytes"
        );
        let mut message = vec![0; length as usize];
        client.read_exact(&mut message).await?;
        unplaced.push_back(group.send(message).await?);
        if unplaced.len() >= UNPLACED_MAX
            && let Some(sent) = unplaced.pop_front()
        {
            last = sent.place().await?.0;
        }
    }
    for sent in unplaced {
        last = sent.place().await?.0;
    }
    Ok(last)
}

// --- the commands' side

/// Lists the ordered groups that an agent is in.
///
/// # Errors
/// No agent runs, or it does not answer.
pub(crate) async fn groups(options: &Ask, format: Format) -> Result<Verdict> {
    let Answer::Groups(groups) = options.at.ask(&Request::Groups).await? else {
        return Err(unexpected());
    };
    let name = options.at.names(&groups.iter().map(|it| &*it.sequencer).collect::<Vec<_>>()).await;
    format.print(&groups, |groups| {
        let row = |it: &GroupTold| {
            let counts = [it.members.len(), it.keepers.len(), it.lag].map(|it| it.to_string());
            let [members, keepers, lag] = counts;
            let state = if it.paused { "paused" } else { "runs" };
            let first = it.sequencer.clone();
            vec![
                it.topic.clone(),
                state.into(),
                members,
                keepers,
                it.position.to_string(),
                lag,
                first,
                it.part.name().into(),
                name(&it.sequencer),
            ]
        };
        let rows: Vec<Vec<String>> = groups.iter().map(row).collect();
        let names = [
            "topic",
            "state",
            "members",
            "keepers",
            "position",
            "lag",
            "sequencer",
            "part",
            "leader",
        ];
        crate::output::table(&names, &rows)
    })?;
    Ok(Verdict::from(groups.iter().all(|group| !group.paused)))
}

/// The events of an ordered topic, by an agent.
#[derive(Debug)]
pub(crate) struct Events(BufReader<UnixStream>);

impl Events {
    /// The next event.
    ///
    /// # Errors
    /// The agent has ended.
    pub(crate) async fn next(&mut self) -> Result<OrderedTold> {
        match next(&mut self.0).await? {
            Some(Answer::Ordered(told)) => Ok(told),
            Some(_) => Err(unexpected()),
            None => bail!("the agent has ended"),
        }
    }
}

/// Begins to read an ordered topic.
///
/// # Errors
/// No agent runs, or it refuses.
pub(crate) async fn read_ordered(topic: &str, at: &At) -> Result<Events> {
    begun(at, &Request::Read { ordered: topic.into() }).await.map(Events)
}

/// Begins to publish on an ordered topic.
///
/// # Errors
/// No agent runs, or it refuses.
pub(crate) async fn write_ordered(topic: &str, at: &At) -> Result<Writer> {
    begun(at, &Request::Write { ordered: topic.into() }).await.map(Writer)
}

/// Messages for an ordered topic, by an agent.
#[derive(Debug)]
pub(crate) struct Writer(BufReader<UnixStream>);

impl Writer {
    /// Publishes a message.
    ///
    /// # Errors
    /// The agent has ended.
    pub(crate) async fn send(&mut self, message: &[u8]) -> Result<()> {
        self.0.get_mut().write_u32(u32::try_from(message.len())?).await?;
        Ok(self.0.get_mut().write_all(message).await?)
    }

    /// Waits until all messages have their place. Returns that of the last one.
    ///
    /// # Errors
    /// The agent refuses a message, or has ended.
    pub(crate) async fn finish(mut self) -> Result<u64> {
        self.0.get_mut().shutdown().await?;
        match next(&mut self.0).await? {
            Some(Answer::Revision(position)) => Ok(position),
            Some(Answer::Error(error)) => bail!(error),
            Some(_) => Err(unexpected()),
            None => bail!("the agent has ended: some messages may have no place"),
        }
    }
}

async fn begun(at: &At, request: &Request) -> Result<BufReader<UnixStream>> {
    let mut agent = at.connected(request).await?;
    match next(&mut agent).await? {
        Some(Answer::Begun) => Ok(agent),
        Some(Answer::Error(error)) => bail!(error),
        Some(_) => Err(unexpected()),
        None => bail!("the agent has ended"),
    }
}
