//! The agent's side of its socket.

pub(crate) mod adhoc;
mod directives;
mod lock;
mod members;
mod object;
mod ordered;
mod policy;
mod proxy_alarm;
mod service;
mod store;
pub(crate) mod streams;

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use rustix::io::Errno;
use spinglass::{Alarm, NewFunction, Node, Store};
use spinglass_doors::http::counters;
use spinglass_doors::ordered::groups;
use spinglass_doors::recorder::Recorder;
use spinglass_doors::services::Keeper;
use spinglass_doors::told;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::JoinSet;
use tokio::time::Instant;

use self::proxy_alarm::ProxyAlarm;
use self::store::Session;
use self::streams::{Stream, Streams, say};
use super::endpoint::LINE_BYTES_MAX;
use super::protocol::{Answer, Request};
use crate::daemon::events::Happenings;
use crate::daemon::facts::Claimed;
use crate::join::synchronize;
use crate::values::object_name;

/// Maximum number of commands that are served at a time; further ones wait.
const CONNECTIONS_MAX: usize = 64;

/// The pause after a connection could not be accepted.
const ACCEPT_AGAIN: Duration = Duration::from_millis(100);
/// Errors of `accept` if the process or the system has no free file descriptor.
const SHORTAGES: [Option<Errno>; 2] = [Some(Errno::MFILE), Some(Errno::NFILE)];
/// The kind of the alarm about missing file descriptors.
const SHORTAGE: &str = "files";
/// Minimum duration of the alarm: commands that ask for alarms had to wait for a descriptor, too.
const SHORTAGE_TOLD: Duration = Duration::from_secs(60);

fn shortage() -> Alarm {
    Alarm::new(
        SHORTAGE,
        "the agent has no free file descriptor: commands and clients wait until others end",
        "allow it more: LimitNOFILE= in its unit, or `ulimit -n`; see who holds connections open",
    )
}

/// An agent and its socket.
#[derive(Debug)]
pub(crate) struct Server {
    node: Arc<Node>,
    claimed: Arc<Claimed>,
    recorder: Recorder,
    store: Store,
    keeper: Keeper,
    listener: UnixListener,
}

impl Server {
    pub(crate) fn new(
        node: Arc<Node>,
        (claimed, recorder, store, keeper): (Arc<Claimed>, Recorder, Store, Keeper),
        listener: UnixListener,
    ) -> Self {
        Self { node, claimed, recorder, store, keeper, listener }
    }

    /// Answers commands until one asks the agent to leave.
    pub(crate) async fn run(&self) -> Result<()> {
        let room = Arc::new(Semaphore::new(CONNECTIONS_MAX));
        let streams = Streams::default();
        let (leave, mut asked_to_leave) = mpsc::channel(1);
        let (mut is_short, mut told_until) = (false, Instant::now());
        // These tasks hold the node, and end when this function returns.
        let mut answered = JoinSet::new();
        loop {
            let accepted = tokio::select! {
                accepted = self.listener.accept() => accepted,
                _ = asked_to_leave.recv() => break,
                () = tokio::time::sleep_until(told_until), if is_short => {
                    self.node.clear_alarm(SHORTAGE);
                    is_short = false;
                    continue;
                }
            };
            let stream = match accepted {
                Ok((stream, _)) => stream,
                // A client that gave up while it waited is no reason to stop. Without a free file
                // descriptor, clients stay in the queue, and the pause keeps this loop from
                // spinning.
                Err(error) => {
                    if SHORTAGES.contains(&Errno::from_io_error(&error)) {
                        (is_short, told_until) = (true, Instant::now() + SHORTAGE_TOLD);
                        self.node.raise_alarm(shortage());
                    }
                    tokio::time::sleep(ACCEPT_AGAIN).await;
                    continue;
                }
            };
            let permit = Arc::clone(&room).acquire_owned().await?;
            let (node, leave) = (Arc::clone(&self.node), leave.clone());
            let (claimed, streams) = (Arc::clone(&self.claimed), streams.clone());
            let (recorder, store) = (self.recorder.clone(), self.store.clone());
            let keeper = self.keeper.clone();
            while answered.try_join_next().is_some() {}
            answered.spawn(async move {
                let parts = (&*node, &streams, &recorder, &store, &keeper);
                let after = serve(stream, &node, parts, &claimed).await;
                // A stream lasts long: it takes no permit from commands, and holds no node.
                drop((permit, node));
                match after {
                    After::Nothing => (),
                    After::Leave => drop(leave.send(()).await),
                    // A client that is gone needs no answer.
                    After::Stream(stream, connection) => {
                        drop(tokio::spawn(async move { drop(stream.run(*connection).await) }));
                    }
                    After::Told(happenings, room, connection) => {
                        drop(tokio::spawn(async move {
                            drop(tell(happenings, *connection).await);
                            drop(room);
                        }));
                    }
                    After::Alarm(alarm, mut connection) => {
                        drop(tokio::spawn(
                            async move { drop((connection.read_u8().await, alarm)) },
                        ));
                    }
                    After::Session(session, connection) => {
                        drop(tokio::spawn(async move { drop(session.run(*connection).await) }));
                    }
                }
            });
        }
        Ok(())
    }

    /// Removes the socket's file.
    pub(crate) fn unlink(&self) {
        if let Ok(address) = self.listener.local_addr() {
            let _ = address.as_pathname().map(std::fs::remove_file);
        }
    }

    /// Closes every new connection, for ever. `spinglass leave` takes a socket that accepts
    /// connections to mean that the agent is still stopping.
    pub(crate) async fn refuse(&self) -> Infallible {
        loop {
            if self.listener.accept().await.is_err() {
                tokio::time::sleep(ACCEPT_AGAIN).await;
            }
        }
    }
}

/// The parts of the agent that answer requests.
type Parts<'a> = (&'a Node, &'a Streams, &'a Recorder, &'a Store, &'a Keeper);

/// The next step after an answer.
enum After {
    Alarm(ProxyAlarm, Box<BufReader<UnixStream>>),
    Nothing,
    Leave,
    Stream(Stream, Box<BufReader<UnixStream>>),
    Session(Session, Box<BufReader<UnixStream>>),
    Told(Happenings, OwnedSemaphorePermit, Box<BufReader<UnixStream>>),
}

/// Answers one connection's requests, a line each.
async fn serve(stream: UnixStream, node: &Arc<Node>, parts: Parts<'_>, claimed: &Claimed) -> After {
    let (_, streams, _, store, _) = parts;
    let mut stream = BufReader::new(stream);
    loop {
        let mut line = String::new();
        let read = (&mut stream).take(LINE_BYTES_MAX).read_line(&mut line).await;
        if !matches!(read, Ok(bytes) if bytes > 0) {
            return After::Nothing;
        }
        let request = serde_json::from_str::<Request>(&line);
        if let Ok(Request::Publish(_)) = request {
            synchronize(node).await;
        }
        if let Ok(request @ (Request::Subscribe(_) | Request::Publish(_))) = &request {
            return After::Stream(streams.begin(request, node), Box::new(stream));
        }
        if let Ok(
            request @ (Request::Lock(_)
            | Request::Watch { .. }
            | Request::WatchFrom(_)
            | Request::Snapshot { .. }
            | Request::Read { .. }
            | Request::Write { .. }),
        ) = request
        {
            return After::Session(Session::new(request, store, streams), Box::new(stream));
        }
        if let Ok(Request::ProxyAlarm { text }) = request {
            let alarm = streams.room().map(|room| ProxyAlarm::raise(node, text, room));
            return alarm.map_or(After::Nothing, |alarm| After::Alarm(alarm, Box::new(stream)));
        }
        if let Ok(Request::Happenings { occasions }) = request {
            return match (streams.room(), Happenings::new(node, occasions, false).await) {
                (Some(room), Ok(happenings)) => After::Told(happenings, room, Box::new(stream)),
                _ => After::Nothing,
            };
        }
        let leaves = matches!(request, Ok(Request::Leave));
        if let Ok(Request::Set { name, .. } | Request::PutObject { name, .. }) = &request {
            claimed.add(name);
        }
        let answer = match request {
            Ok(request) => {
                answer(request, parts).await.unwrap_or_else(|error| Answer::failure(&error, &line))
            }
            Err(error) => Answer::Error(format!("this is no request: {error}")),
        };
        let Ok(text) = serde_json::to_string(&answer) else { return After::Nothing };
        let written = stream.get_mut().write_all((text + "\n").as_bytes()).await;
        if leaves {
            // It closes with the process, so `leave` returns only when ports and files are free.
            std::mem::forget(stream);
            return After::Leave;
        }
        if written.is_err() {
            return After::Nothing;
        }
    }
}

/// Tells a client of events until it is gone.
async fn tell(mut happenings: Happenings, mut client: BufReader<UnixStream>) -> Result<()> {
    loop {
        say(&mut client, &Answer::Machine(happenings.own())).await?;
        let happened = tokio::select! {
            happened = happenings.next() => happened,
            _ = client.read_u8() => None,
        };
        let Some(happened) = happened else { return Ok(()) };
        say(&mut client, &Answer::Happened(happened)).await?;
    }
}

async fn answer(
    request: Request,
    (node, streams, recorder, store, keeper): Parts<'_>,
) -> Result<Answer> {
    let table = node.table();
    Ok(match request {
        Request::Zones { zone } => Answer::Zones(told::zones(node, zone.as_deref()).await?),
        Request::Set { name, value } => {
            table.set(&name, value.value()?).await?;
            Answer::Done
        }
        Request::PutObject { name, bytes } => {
            Answer::Put(table.put_object(&name, bytes.bytes()?).await?.to_string())
        }
        Request::FetchObject { object } => {
            let object = object_name(&object)?;
            table.fetch_object(&object).await?;
            object::tell(&table, &object).await?
        }
        Request::ObjectState { object } => object::tell(&table, &object_name(&object)?).await?,
        Request::Directive(directive) => {
            directives::give_at(node, directive).await?;
            Answer::Done
        }
        Request::Directives => Answer::Directives(directives::tell(node).await?),
        Request::Epoch => Answer::Epoch(node.directives().epoch().await?),
        Request::Summaries { zone } => {
            Answer::Summaries(told::summaries(node, zone.as_deref()).await?)
        }
        Request::Install { zone, name, sql, lasts_ms } => {
            let function = NewFunction { sql: &sql, lasts: lasts_ms.map(Duration::from_millis) };
            told::install(node, &zone, &name, function).await?;
            Answer::Done
        }
        Request::Remove { zone, name } => {
            told::remove(node, &zone, &name).await?;
            Answer::Done
        }
        Request::Explain { zone, sql } => {
            Answer::Explained(told::explain(node, &zone, &sql).await?)
        }
        Request::Query { sql, zone, within_ms } => {
            let within = Duration::from_millis(within_ms);
            Answer::Hosts(told::hosts(node, &zone, &sql, within).await?)
        }
        Request::Members => Answer::Members(told::members(node).await),
        Request::Machines { within_ms } => members::answer(&table, recorder, within_ms).await,
        Request::Counters => Answer::Counters(counters(&node.stats().await)),
        Request::Alarms => Answer::Alarms(told::alarms(node)),
        Request::Lost => Answer::Lost(recorder.lost()),
        Request::Place => Answer::Place(streams.place(node).await?),
        Request::Store(asked) => store::answer(store, asked).await?,
        Request::Groups => Answer::Groups(groups(node)),
        Request::Services(about) => service::answer(keeper, about).await?,
        // `serve` has begun the streams already.
        Request::Subscribe(_)
        | Request::Publish(_)
        | Request::Lock(_)
        | Request::Watch { .. }
        | Request::WatchFrom(_)
        | Request::Snapshot { .. }
        | Request::Read { .. }
        | Request::Write { .. }
        | Request::Happenings { .. }
        | Request::ProxyAlarm { .. }
        | Request::Leave => Answer::Done,
    })
}
