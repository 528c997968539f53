//! Answers commands at an ad hoc node's socket, in the protocol of agents.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use bytes::Bytes;
use serde_json::Map;
use spinglass::adhoc::{AdHoc, Event, Gap, Message, Source, Subscription, check_topic};
use spinglass_agent::budget::Budget;
use spinglass_doors::clients_max;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::streams::{accept_messages, reply, send_deliveries};
use crate::socket::delivery::{Delivery, DeliveryKind};
use crate::socket::progress::Progress;
use crate::socket::protocol::{Answer, Request};
use crate::socket::subscription::Deliveries;

const REQUEST_BYTES_MAX: u64 = 4096;
const REQUEST_WITHIN: Duration = Duration::from_secs(5);
/// The delay before accepting again after `accept` failed or the connection limit was reached.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(100);

pub(crate) async fn run(node: AdHoc, listener: UnixListener) {
    let mut served = JoinSet::new();
    loop {
        let accepted = listener.accept().await;
        while served.try_join_next().is_some() {}
        match accepted {
            Ok((stream, _)) if served.len() < 2 * clients_max() => {
                served.spawn(serve(
                    node.clone(),
                    BufReader::new(stream),
                    served.len() < clients_max(),
                ));
            }
            _ => sleep(ACCEPT_BACKOFF).await,
        }
    }
}

async fn serve(
    node: AdHoc,
    mut connection: BufReader<UnixStream>,
    has_capacity: bool,
) -> Result<()> {
    let mut subscription = match answer(&node, &mut connection, has_capacity).await {
        Ok(Some(subscription)) => subscription,
        Ok(None) => return Ok(()),
        Err(error) => return reply(&mut connection, &Answer::Error(format!("{error:#}"))).await,
    };
    let (sender, batches) = mpsc::channel(16);
    let read = async {
        while let Some(event) = subscription.next().await {
            sender.send(vec![delivery(event)]).await?;
        }
        Ok(())
    };
    let deliveries = Deliveries { batches, progress: Progress::Own(Vec::new()) };
    tokio::select! {
        sent = send_deliveries(connection.into_inner(), deliveries, false) => sent,
        read = read => read,
    }
}

/// Reads and answers one request on an ad hoc node's socket. For a subscribe request, returns the
/// subscription to stream from.
async fn answer(
    node: &AdHoc,
    connection: &mut BufReader<UnixStream>,
    has_capacity: bool,
) -> Result<Option<Subscription>> {
    let (mut line, mut subscription) = (String::new(), None);
    timeout(REQUEST_WITHIN, connection.take(REQUEST_BYTES_MAX).read_line(&mut line)).await??;
    ensure!(has_capacity, "{} commands go through this node: end some", clients_max());
    let answer =
        match serde_json::from_str(&line).context("the request is malformed, or too long")? {
            Request::Counters => Answer::Counters(
                node.figures().iter().map(|it| (it.name.into(), it.value)).collect(),
            ),
            Request::Alarms => Answer::Alarms(node.alarms().into_iter().map(Into::into).collect()),
            Request::Subscribe(options) => {
                let topic = options.topics.first().context("a topic is missing")?;
                subscription = Some(if options.buffered {
                    node.subscribe(topic)
                } else {
                    node.subscribe_to_new(topic)
                }?);
                Answer::Begun
            }
            Request::Publish(publication) => {
                let topic = publication.topic.as_str();
                check_topic(topic)?;
                reply(connection, &Answer::Begun).await?;
                accept_messages(connection, None, &Budget::default(), |payload| async move {
                    Ok(node.publish(topic, payload).await?)
                })
                .await?;
                Answer::Done
            }
            _ => bail!("this is an ad hoc node, and no agent: see `spinglass adhoc --help`"),
        };
    reply(connection, &answer).await?;
    Ok(subscription)
}

fn delivery(event: Event) -> Delivery {
    let (Event::Message(Message { source, .. }) | Event::Gap(Gap { source, .. })) = &event;
    let Source { origin, topic, stream: incarnation, bridged } = Source::clone(source);
    let (topic, from, for_all) = (topic.into(), origin.to_string().into(), false);
    match event {
        Event::Message(Message { sequence, age, payload, .. }) => {
            let mut headers = Map::from_iter([("age_ms".into(), (age.as_millis() as u64).into())]);
            headers
                .extend(bridged.map(|sender| ("fleet_origin".into(), sender.to_string().into())));
            let what = DeliveryKind::Message {
                offset: None,
                topic,
                from,
                first: sequence.into(),
                for_all,
                time: None,
                bytes: payload.len(),
                headers,
            };
            Delivery { what, incarnation, payload }
        }
        Event::Gap(Gap { packets, .. }) => {
            let (first, packets) = (packets.start.into(), packets.len() as u64);
            Delivery {
                what: DeliveryKind::Gap {
                    offset: None,
                    topic,
                    from,
                    first,
                    for_all,
                    packets,
                    messages: None,
                    name: None,
                },
                incarnation,
                payload: Bytes::new(),
            }
        }
    }
}
