//! A topic by WebSocket: one frame per message, in both directions.
//!
//! ```text
//!   agent                                        client
//!     | --- text or binary: a message ---------->  |
//!     | --- notice of a gap, in its place ------>  |   a ping, or an object with json=true
//!     | --- ping, every 20 s ------------------->  |
//!     | <-- pong, or a message to publish -------  |   nothing for 65 s: closed
//! ```
//!
//! Without `json=true` every data frame is a message. A gap is therefore reported in a ping, which
//! no program takes for a message. A client receives the messages of all others, but not its own.

use std::pin::pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{Path, Query, Request, State};
use axum::http::{HeaderName, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use futures_util::stream::{self, BoxStream, SplitSink, SplitStream};
use futures_util::{FutureExt as _, SinkExt as _, StreamExt as _};
use hyper_util::rt::TokioIo;
use serde_json::json;
use spinglass::Event;
use spinglass_agent::ErrorKind;
use spinglass_agent::budget::{Budget, OverBudget, SMALL_BYTES, check_room_to_encode};
use spinglass_agent::json::encode_between;
use spinglass_agent::topics::{self, Publisher};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::{MissedTickBehavior, interval, timeout};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::error::Error;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;
use tokio_tungstenite::tungstenite::protocol::frame::Frame;
use tokio_tungstenite::tungstenite::protocol::frame::coding::{CloseCode, Data, OpCode};
use tokio_tungstenite::tungstenite::protocol::{CloseFrame, Role, WebSocketConfig};
use tokio_tungstenite::tungstenite::{Bytes, Message, Utf8Bytes};

use super::auth::{Authenticated, Identified};
use super::streams::{Missed, SubscribeOptions, TopicReader, as_json};
use super::web_socket_input::Metered;
use super::{Api, Problem};
use crate::listener::UNSENT_BYTES_MAX;

/// The most bytes in a message that a client publishes.
const MESSAGE_BYTES_MAX: usize = 1 << 20;
/// The most bytes in the reason for closing a connection: a control frame's 125, less 2 for the
/// code.
const REASON_BYTES_MAX: usize = 123;

/// If more bytes than this were sent since a WebSocket client last responded, a missing pong is
/// tolerated, since the ping may be queued behind them.
const BACKLOG_BYTES: usize = 64 << 10;

/// The ping interval and inactivity timeout of a WebSocket connection.
#[derive(Debug, Clone, Copy)]
struct Timeouts {
    /// The time between two pings. Proxies close quiet connections: nginx after 60 s.
    ping_every: Duration,
    /// The time after which a client that sends or reads nothing counts as gone: three pings.
    silence_max: Duration,
}

const TIMEOUTS: Timeouts =
    Timeouts { ping_every: Duration::from_secs(20), silence_max: Duration::from_secs(65) };

/// Sends a topic's messages by WebSocket, and publishes the messages that the client sends.
pub(super) async fn web_socket(
    State(api): State<Api>,
    client: Result<Authenticated, Problem>,
    identified: Result<Identified, Problem>,
    topic: Result<Path<String>, PathRejection>,
    options: Result<Query<SubscribeOptions>, QueryRejection>,
    mut request: Request,
) -> Result<Response, Problem> {
    let key = request.headers().get(header::SEC_WEBSOCKET_KEY).cloned();
    let key = key.ok_or_else(|| {
        Problem::new(StatusCode::BAD_REQUEST, "this is for WebSockets; a GET of the topic streams")
    })?;
    let (Path(topic), Query(options)) = (topic?, options?);
    topics::check_name(&topic)?;
    let mut reader = TopicReader::begin(&api, &topic, &options, None, identified.ok())?;
    let mut publisher =
        client.and_then(|Authenticated(caller)| Ok(api.agent.publisher(&caller, &topic)?));
    if let Ok(publisher) = &mut publisher {
        reader.subscription.suppress_echo(publisher);
    }
    let permit = api.place()?;
    let form = if options.json { Form::Json(topic) } else { Form::Plain };
    // For a client that loses the connection before its first message.
    let start = reader.id();
    let budget = api.agent.budget().clone();
    // A client that may not publish is refused at its first message.
    let message_bytes_max = if publisher.is_ok() { MESSAGE_BYTES_MAX } else { SMALL_BYTES };
    let upgrade = hyper::upgrade::on(&mut request);
    let task = async move {
        let Ok(upgraded) = upgrade.await else { return };
        let config = WebSocketConfig::default()
            .write_buffer_size(UNSENT_BYTES_MAX)
            .read_buffer_size(UNSENT_BYTES_MAX)
            .max_message_size(Some(message_bytes_max))
            .max_frame_size(Some(message_bytes_max));
        let io = Metered::new(TokioIo::new(upgraded), message_bytes_max, budget.account());
        let socket = WebSocketStream::from_raw_socket(io, Role::Server, Some(config)).await;
        let first = reader.is_inexact.then(|| Update::Missed(Missed::unknown()));
        let events = stream::unfold(reader, async |mut reader| {
            let update = match reader.next().await? {
                Event::Message(message) => Some(Update::Message { message, id: reader.id() }),
                event => Missed::of(&event, &reader.subscription).map(Update::Missed),
            };
            Some((stream::iter(update), reader))
        });
        let events = stream::iter(first).chain(events.flatten());
        let shared = Shared::new(TIMEOUTS, budget);
        serve_connection(socket, events.boxed(), form, publisher, &shared).await;
        drop(permit);
    };
    tokio::spawn(api.until_closed(task));
    let headers = [
        (header::CONNECTION, "Upgrade".to_owned()),
        (header::UPGRADE, "websocket".to_owned()),
        (header::SEC_WEBSOCKET_ACCEPT, derive_accept_key(key.as_bytes())),
        (HeaderName::from_static("last-event-id"), start),
    ];
    Ok((StatusCode::SWITCHING_PROTOCOLS, headers).into_response())
}

/// The content of a frame for the client.
enum Update {
    /// The client can resume after `id`.
    Message {
        message: spinglass::Message,
        id: String,
    },
    Missed(Missed),
}

/// The format in which a topic's messages are sent to a WebSocket client.
#[derive(Debug)]
enum Form {
    /// Each WebSocket frame contains only the message's payload.
    Plain,
    /// Each WebSocket frame is a JSON object with the message's payload, sender and headers, and
    /// the given topic.
    Json(String),
}

impl Form {
    fn encode(&self, update: Update) -> Message {
        match (self, update) {
            (Self::Plain, Update::Missed(missed)) => {
                Message::Ping(Bytes::from(format!("missed {}", missed.amount)))
            }
            // The object has the fields that all messages have, for programs that rely on them.
            (Self::Json(topic), Update::Missed(Missed { amount, details })) => Message::text(
                json!({
                    "topic": topic, "from": "", "for_all": false, "headers": {},
                    "missed": amount, "loss": details,
                })
                .to_string(),
            ),
            (Self::Json(topic), Update::Message { message, id }) => {
                let mut object = as_json(&message, Some(topic));
                object["id"] = id.into();
                Message::text(encode_between("", &object, "").expect("it is JSON already"))
            }
            (Self::Plain, Update::Message { message, .. }) => {
                match std::str::from_utf8(&message.payload) {
                    Ok(text) => Message::text(text),
                    Err(_) => Message::binary(message.payload),
                }
            }
        }
    }
}

/// State that the reading and the writing half of a connection share.
#[derive(Debug)]
struct Shared {
    timeouts: Timeouts,
    budget: Budget,
    /// Bytes written since the client last sent something.
    unanswered_bytes: AtomicUsize,
}

impl Shared {
    const fn new(timeouts: Timeouts, budget: Budget) -> Self {
        Self { timeouts, budget, unanswered_bytes: AtomicUsize::new(0) }
    }
}

/// The status code and reason of a WebSocket close frame.
#[derive(Debug)]
struct Closing(CloseCode, String);

/// Sends a subscription's events to a WebSocket client, and publishes the client's messages, until
/// either side closes the connection.
async fn serve_connection<S>(
    socket: WebSocketStream<S>,
    events: BoxStream<'_, Update>,
    form: Form,
    publisher: Result<Publisher, Problem>,
    shared: &Shared,
) where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let (mut sink, stream) = socket.split();
    let closing = tokio::select! {
        closing = write_frames(&mut sink, events, form, shared) => closing,
        closing = read_frames(stream, publisher, shared) => closing,
    };
    let frame = closing.map(|Closing(code, mut reason)| {
        let end = (0..=REASON_BYTES_MAX).rev().find(|at| reason.is_char_boundary(*at));
        reason.truncate(end.unwrap_or(0));
        CloseFrame { code, reason: Utf8Bytes::from(reason) }
    });
    // A client that is gone does not read the last frame, so errors are ignored.
    let good_bye = async {
        let _gone = sink.send(Message::Close(frame)).await;
        let _gone = sink.close().await;
    };
    let _late = timeout(Duration::from_secs(1), good_bye).await;
}

/// Writes a subscription's messages and periodic pings to a WebSocket, until nothing more can be
/// written.
async fn write_frames<S>(
    sink: &mut SplitSink<WebSocketStream<S>, Message>,
    events: BoxStream<'_, Update>,
    form: Form,
    shared: &Shared,
) -> Option<Closing>
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let mut pings = interval(shared.timeouts.ping_every);
    pings.set_missed_tick_behavior(MissedTickBehavior::Delay);
    pings.reset();
    let mut events = pin!(events.peekable());
    loop {
        let frame = tokio::select! {
            event = events.next() => match event {
                Some(update) => {
                    if let Update::Message { message, .. } = &update
                        && let Err(refusal) = check_room_to_encode(&shared.budget, &message.payload)
                    {
                        return Some(Closing(CloseCode::Again, refusal.to_string()));
                    }
                    form.encode(update)
                }
                None => return Some(Closing(CloseCode::Away, "the agent leaves".into())),
            },
            _ = pings.tick() => Message::Ping(Bytes::new()),
        };
        let _charge = match shared.budget.charge_buffer(frame.len()) {
            Ok(charge) => charge,
            Err(refusal) => return Some(Closing(CloseCode::Again, refusal.to_string())),
        };
        // Frames that wait share a write. The sink writes by itself when its buffer is full.
        let has_more = events.as_mut().peek().now_or_never().flatten().is_some();
        let write = async {
            shared.unanswered_bytes.fetch_add(frame.len(), Ordering::Relaxed);
            feed_in_parts(sink, frame).await?;
            if has_more { Ok(()) } else { sink.flush().await }
        };
        match timeout(shared.timeouts.silence_max, write).await {
            Ok(Ok(())) => (),
            Ok(Err(_)) => return None,
            Err(_) => return Some(Closing(CloseCode::Away, "nothing was read for long".into())),
        }
    }
}

/// Feeds a large message as fragments, since the sink's buffer would keep the size of the largest.
async fn feed_in_parts<S>(
    sink: &mut SplitSink<WebSocketStream<S>, Message>,
    message: Message,
) -> Result<(), Error>
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    if message.len() <= SMALL_BYTES {
        return sink.feed(message).await;
    }
    let mut kind = if message.is_text() { Data::Text } else { Data::Binary };
    let mut rest = message.into_data();
    while !rest.is_empty() {
        let part = rest.split_to(rest.len().min(SMALL_BYTES));
        sink.feed(Message::Frame(Frame::message(part, OpCode::Data(kind), rest.is_empty())))
            .await?;
        kind = Data::Continue;
    }
    Ok(())
}

/// Maps an error in the client's WebSocket frames to a close code and reason [RFC 6455, section
/// 7.4.1]. Returns `None` if the client is gone.
fn broken(error: &Error) -> Option<Closing> {
    match error {
        Error::Utf8(_) => Some(Closing(CloseCode::Invalid, "a text is not valid UTF-8".into())),
        Error::Protocol(error) => Some(Closing(CloseCode::Protocol, error.to_string())),
        Error::Io(error) => {
            let refusal = error.get_ref()?.downcast_ref::<OverBudget>()?;
            Some(Closing(CloseCode::Again, refusal.to_string()))
        }
        _ => None,
    }
}

/// Publishes the client's messages. Ends when the client leaves or falls silent, or when a message
/// can't be published.
async fn read_frames<S>(
    mut stream: SplitStream<WebSocketStream<S>>,
    publisher: Result<Publisher, Problem>,
    shared: &Shared,
) -> Option<Closing>
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    loop {
        let received = timeout(shared.timeouts.silence_max, stream.next()).await;
        let unanswered = shared.unanswered_bytes.swap(0, Ordering::Relaxed);
        let payload = match received {
            Ok(Some(Ok(Message::Text(text)))) => Bytes::from(text),
            Ok(Some(Ok(Message::Binary(bytes)))) => bytes,
            Ok(Some(Ok(Message::Close(_))) | None) => return None,
            Ok(Some(Ok(_))) => continue,
            // The refusal below gives the reason.
            Ok(Some(Err(Error::Capacity(_)))) if publisher.is_err() => Bytes::new(),
            Ok(Some(Err(Error::Capacity(_)))) => {
                let limit = format!("a message has {MESSAGE_BYTES_MAX} bytes at most");
                return Some(Closing(CloseCode::Size, limit));
            }
            Ok(Some(Err(error))) => return broken(&error),
            // The client's answers may wait behind data that it has not read yet.
            Err(_) if unanswered > BACKLOG_BYTES => continue,
            Err(_) => return Some(Closing(CloseCode::Away, "no ping was answered".into())),
        };
        let publisher = match &publisher {
            Ok(publisher) => publisher,
            Err(problem) => return Some(Closing(CloseCode::Policy, problem.detail().to_owned())),
        };
        if let Err(error) = publisher.publish(payload).await {
            let is_closed = error.kind() == ErrorKind::Closed;
            let code = if is_closed { CloseCode::Away } else { CloseCode::Policy };
            return Some(Closing(code, error.to_string()));
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, duplex};

    use super::*;

    #[tokio::test]
    async fn an_invalid_websocket_frame_gets_a_close_frame_with_the_matching_code_and_reason() {
        for (sent, code, reason) in [
            // Frames with a text of one byte: without a mask, and with one.
            (&[0x81, 1, b'a'][..], 1002_u16, "unmasked"),
            (&[0x81, 0x81, 0, 0, 0, 0, 0xff], 1007, "UTF-8"),
            (&[0x83, 0x80, 0, 0, 0, 0], 1002, "opcode"),
        ] {
            let (ours, mut theirs) = duplex(1 << 10);
            let socket = WebSocketStream::from_raw_socket(ours, Role::Server, None).await;
            let shared = Shared::new(TIMEOUTS, Budget::default());
            let publisher = Err(Problem::new(StatusCode::FORBIDDEN, "nothing is changed here"));
            theirs.write_all(sent).await.unwrap();
            let mut output = Vec::new();
            serve_connection(socket, stream::pending().boxed(), Form::Plain, publisher, &shared)
                .await;
            theirs.read_to_end(&mut output).await.unwrap();
            assert_eq!((output[0], &output[2..4]), (0x88, &code.to_be_bytes()[..]), "{output:?}");
            let text = String::from_utf8_lossy(&output[4..]);
            assert!(text.contains(reason), "{text}");
        }
    }

    /// Simulates a WebSocket client that never answers a ping, as if its machine had vanished.
    #[tokio::test]
    async fn idle_websocket_clients_are_pinged_and_dead_ones_are_disconnected() {
        let (ours, mut theirs) = duplex(1 << 10);
        let socket = WebSocketStream::from_raw_socket(ours, Role::Server, None).await;
        let ms = Duration::from_millis;
        let timeouts = Timeouts { ping_every: ms(20), silence_max: ms(200) };
        let shared = Shared::new(timeouts, Budget::default());
        let publisher = Err(Problem::new(StatusCode::FORBIDDEN, "nothing is changed here"));
        let mut output = Vec::new();
        let read = theirs.read_to_end(&mut output);
        let (_, read) = tokio::join!(
            serve_connection(socket, stream::pending().boxed(), Form::Plain, publisher, &shared),
            read
        );
        read.unwrap();
        assert!(output.starts_with(&[0x89, 0]), "a ping, without a word: {output:?}");
        let closing = b"no ping was answered";
        assert!(output.windows(closing.len()).any(|bytes| bytes == closing), "{output:?}");
    }
}
