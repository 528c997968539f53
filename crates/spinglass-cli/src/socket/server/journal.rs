//! The agent's side of the [requests about journals](crate::socket::journal).

use std::time::Duration;

use anyhow::{Context as _, Result};
use futures_util::FutureExt as _;
use spinglass::{
    Acknowledger, Draft, Filter, Journal, JournalError, JournalEvent, JournalReader, JournalStart,
    Receipt, Row,
};
use spinglass_agent::budget::Budget;
use spinglass_agent::journals::{Replay, within_limit};
use spinglass_agent::{Agent, Caller, Error, ErrorKind};
use tokio::io::{
    AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, BufReader,
    BufWriter,
};
use tokio::net::UnixStream;
use tokio::sync::mpsc;

use super::charged::read_message;
use super::store::until_closed;
use super::streams::{BATCH_BYTES, Publication};
use crate::error::Failure;
use crate::socket::delivery::{Delivery, DeliveryKind, JournalNames};
use crate::socket::delivery_codec;
use crate::socket::endpoint::write_line;
use crate::socket::journal::{JournalAnswer, JournalRequest, Opened, Reading, Receipts};
use crate::socket::protocol::Answer;

/// How often a stream that waits checks that its client is still there.
const PROBE_EVERY: Duration = Duration::from_secs(5);

type Client = BufReader<UnixStream>;

pub(super) async fn serve(
    agent: &Agent,
    request: JournalRequest,
    mut client: Client,
) -> Result<()> {
    let answer = match request {
        JournalRequest::Publish { publication } => publish(agent, &publication, &mut client).await,
        JournalRequest::Read(reading) => match read(agent, &reading, &mut client).await.transpose()
        {
            Some(answer) => answer,
            None => return Ok(()),
        },
        JournalRequest::Export { level } => export(agent, &level, &mut client).await,
        JournalRequest::Import => import(agent, &mut client).await,
        request => manage(agent, request).await,
    };
    match answer {
        Ok(answer) => reply(&mut client, answer).await,
        // The client notices the agent's end, and waits for its return.
        Err(error)
            if error.downcast_ref::<Error>().is_some_and(|it| it.kind() == ErrorKind::Closed) =>
        {
            Ok(())
        }
        Err(error) => write_line(&mut client, &Answer::Failure(Failure::of(&error))).await,
    }
}

async fn reply(out: &mut (impl AsyncWrite + Unpin), answer: JournalAnswer) -> Result<()> {
    write_line(out, &Answer::Journal(answer)).await
}

async fn manage(agent: &Agent, request: JournalRequest) -> Result<JournalAnswer> {
    let owner = &Caller::owner();
    match request {
        JournalRequest::List => return Ok(JournalAnswer::Journals(agent.list_journals().await?)),
        JournalRequest::Set { level, bytes, age } => {
            let journal = agent.set_journal_limits(owner, &level, bytes, age).await?;
            return Ok(JournalAnswer::Journals(vec![journal]));
        }
        JournalRequest::Recover { level } => {
            return Ok(JournalAnswer::Recovered(agent.recover_journal(owner, &level).await?));
        }
        JournalRequest::Ack { level, name, offset } => {
            agent.ack_journal(owner, &level, &name, offset).await?;
        }
        JournalRequest::Forget { level, name } => agent.forget_reader(owner, &level, &name).await?,
        JournalRequest::Delete { level } => agent.delete_journal(owner, &level).await?,
        _ => (),
    }
    Ok(JournalAnswer::Done)
}

fn notice_of(journal: &Journal) -> Option<String> {
    let (level, holders) = (journal.level(), journal.holders().join(", "));
    journal.is_new().then(|| format!("created the journal {level:?}, held by {holders}"))
}

async fn publish(
    agent: &Agent,
    publication: &Publication,
    client: &mut Client,
) -> Result<JournalAnswer> {
    let (topic, headers) = (&publication.topic, publication.headers()?);
    let journal = agent.journal_publisher(&Caller::owner(), topic).await?;
    reply(
        client,
        JournalAnswer::Opened(Opened { notice: notice_of(&journal), ..Opened::default() }),
    )
    .await?;
    // The client has waited for this answer, so nothing is buffered. It also bounds its messages in
    // flight, as the journal does.
    let (input, output) = client.get_mut().split();
    let (receipts, awaited) = mpsc::unbounded_channel();
    let input = BufReader::with_capacity(BATCH_BYTES, input);
    let taken = take_messages(&journal, topic, &headers, input, agent.budget(), receipts);
    // The messages before a refused one still get their receipts.
    let (taken, ()) = tokio::try_join!(taken.map(Ok), send_receipts(awaited, output))?;
    agent.confirm_jobs().await?;
    taken.map(|()| JournalAnswer::Done)
}

async fn take_messages(
    journal: &Journal,
    topic: &str,
    headers: &Row,
    mut input: BufReader<impl AsyncRead + Unpin>,
    budget: &Budget,
    receipts: mpsc::UnboundedSender<Receipt>,
) -> Result<()> {
    // The read fails after the last message.
    while let Ok(id_bytes) = input.read_u8().await {
        let mut id = vec![0; id_bytes.into()];
        input.read_exact(&mut id).await?;
        let length = input.read_u32().await? as usize;
        let (payload, _charge) = read_message(&mut input, length, budget).await?;
        let draft = Draft { headers: headers.clone(), payload };
        let receipt = match str::from_utf8(&id)? {
            "" => journal.publish(topic, draft).await,
            id => journal.publish_with_id(topic, id, draft).await,
        };
        receipts.send(receipt.map_err(Error::from)?)?;
    }
    Ok(())
}

/// Reports the receipts in order, all that have arrived in one answer.
async fn send_receipts(
    mut awaited: mpsc::UnboundedReceiver<Receipt>,
    mut output: impl AsyncWrite + Unpin,
) -> Result<()> {
    let mut arrived = Receipts::default();
    loop {
        let Some(mut receipt) = or_report(awaited.recv(), &mut arrived, &mut output).await? else {
            break;
        };
        let receipt = or_report(&mut receipt, &mut arrived, &mut output).await?;
        let receipt = match receipt {
            Ok(receipt) => receipt,
            Err(error) => {
                reply(&mut output, JournalAnswer::Receipts(arrived)).await?;
                return Err(Error::from(error).into());
            }
        };
        arrived.count += 1;
        arrived.repeats += u64::from(receipt.is_repeat);
        arrived.last_offset = receipt.offset;
    }
    reply(&mut output, JournalAnswer::Receipts(arrived)).await
}

/// Awaits a future. If that takes any time, first reports the receipts that have arrived.
async fn or_report<T>(
    future: impl Future<Output = T>,
    arrived: &mut Receipts,
    output: &mut (impl AsyncWrite + Unpin),
) -> Result<T> {
    let mut future = std::pin::pin!(future);
    if let Some(ready) = tokio::task::unconstrained(&mut future).now_or_never() {
        return Ok(ready);
    }
    if arrived.count > 0 {
        reply(output, JournalAnswer::Receipts(std::mem::take(arrived))).await?;
    }
    loop {
        // A client that is gone must not keep its place for as long as an outage takes.
        match tokio::time::timeout(PROBE_EVERY, &mut future).await {
            Ok(ready) => return Ok(ready),
            Err(_) => reply(output, JournalAnswer::Receipts(Receipts::default())).await?,
        }
    }
}

/// Streams a journal's events. Returns an answer only if it has not begun to.
async fn read(
    agent: &Agent,
    reading: &Reading,
    client: &mut Client,
) -> Result<Option<JournalAnswer>> {
    let only = reading.only.as_deref().map(Filter::parse).transpose()?;
    let (mut reader, notice) = tokio::select! {
        biased;
        () = until_closed(client) => return Ok(None),
        opened = open_reader(agent, reading) => match opened? {
            (Replay::Journal(reader), notice) => (reader, notice),
            (Replay::Histories, _) => return Ok(Some(JournalAnswer::NoJournal)),
            (Replay::Unanswered, _) => return Ok(Some(JournalAnswer::Unanswered)),
        },
    };
    reply(
        client,
        JournalAnswer::Opened(Opened {
            notice,
            first_offset: reader.first_offset(),
            token: reader.token(),
        }),
    )
    .await?;
    let (acknowledger, (input, output)) = (reader.acknowledger(), client.get_mut().split());
    let mut acks = std::pin::pin!(take_acks(&acknowledger, BufReader::new(input)));
    tokio::select! {
        biased;
        () = &mut acks => (),
        _ = send_events(agent, &reading.filter, only, &mut reader, output) => {
            // A client that has gone may have left acknowledgements in the socket.
            let _ = tokio::time::timeout(PROBE_EVERY, acks).await;
        }
    }
    // The name's next reader may begin at once. After a failure, it gets some messages again.
    let _ = tokio::time::timeout(PROBE_EVERY, acknowledger.commit()).await;
    Ok(None)
}

/// Also returns the notice of a journal's creation.
async fn open_reader(agent: &Agent, reading: &Reading) -> Result<(Replay, Option<String>), Error> {
    let Reading { filter, durable, from, since, printed, .. } = reading;
    let start = match (printed.map(|last| last.saturating_add(1)).or(*from), since) {
        (Some(offset), _) => JournalStart::Offset(offset),
        (None, Some(age)) if durable.is_none() => {
            return Ok((agent.replay(filter, *age).await?, None));
        }
        (None, Some(age)) => JournalStart::Since(*age),
        (None, None) => JournalStart::Oldest,
    };
    let journal = match durable {
        Some(_) if printed.is_none() => agent.open_journal(&Caller::owner(), filter).await?,
        _ => agent.find_journal(filter).await?,
    };
    let reader = match (durable, printed) {
        (Some(name), Some(printed)) => {
            journal.resume_durable(name, filter, reading.token, *printed).await?
        }
        (Some(name), None) => journal.read_durable(name, filter, start).await?,
        (None, _) => journal.read(filter, start).await?,
    };
    Ok((Replay::Journal(Box::new(reader)), notice_of(&journal)))
}

async fn take_acks(acknowledger: &Acknowledger, mut input: impl AsyncRead + Unpin) {
    while let Ok(offset) = input.read_u64().await {
        acknowledger.ack(offset);
    }
}

async fn send_events(
    agent: &Agent,
    filter: &str,
    only: Option<Filter>,
    reader: &mut JournalReader,
    output: impl AsyncWrite + Unpin,
) -> Result<()> {
    let (mut output, mut previous) = (BufWriter::new(output), None);
    loop {
        let (mut events, mut bytes) = (Vec::new(), Vec::new());
        let result = reader.next_batch(&mut events).await;
        if let Some(only) = &only {
            events.retain(
                |it| !matches!(it, JournalEvent::Message(it) if !only.matches(&it.headers)),
            );
        }
        {
            let node = agent.node()?;
            let mut names = JournalNames::new(filter, &node);
            for delivery in events.into_iter().filter_map(|it| Delivery::of_journal(it, &mut names))
            {
                delivery_codec::encode(&delivery, previous.as_ref(), &mut bytes)?;
                bytes.extend_from_slice(&delivery.payload);
                previous = Some(delivery);
            }
        }
        if let Some(error) = result.as_ref().err().filter(|error| **error != JournalError::Closed) {
            let what = DeliveryKind::Ended { reason: error.to_string() };
            let ended = Delivery { what, incarnation: 0, payload: bytes::Bytes::new() };
            delivery_codec::encode(&ended, None, &mut bytes)?;
        }
        output.write_all(&bytes).await?;
        output.flush().await?;
        if let Some(previous) = &mut previous {
            // Until here its payload has kept the page's charge, which covers the copy.
            previous.payload = bytes::Bytes::new();
        }
        if result.is_err() {
            return Ok(output.shutdown().await?);
        }
    }
}

async fn export(agent: &Agent, level: &str, client: &mut Client) -> Result<JournalAnswer> {
    let mut export = agent.export_journal(level).await?;
    reply(client, JournalAnswer::Done).await?;
    loop {
        let part = export.next().await.map_err(Error::from);
        let bytes = part.as_ref().ok().and_then(Option::as_deref).unwrap_or_default();
        client.write_u32(bytes.len().try_into()?).await?;
        client.write_all(bytes).await?;
        if part?.is_none() {
            return Ok(JournalAnswer::Done);
        }
    }
}

async fn import(agent: &Agent, client: &mut Client) -> Result<JournalAnswer> {
    let mut import = agent.import_journal(&Caller::owner())?;
    let mut input = BufReader::with_capacity(BATCH_BYTES, client);
    loop {
        let part = input.fill_buf().await.context("the command has gone")?;
        if part.is_empty() {
            let journal = within_limit(import.finish()).await?;
            return Ok(JournalAnswer::Journals(vec![journal.status().await.into()]));
        }
        let length = part.len();
        import.write(part).await.map_err(Error::from)?;
        input.consume(length);
    }
}
