//! The server of the agent's socket: decodes each request and calls the [`Agent`]. Only the agent's
//! user can open the socket, so every client is [`Caller::owner`].

pub(crate) mod adhoc;
mod charged;
mod directives;
mod guard;
mod items;
mod journal;
mod lock;
mod object;
mod ordered;
mod proxy_alarm;
mod requests;
mod service;
mod store;
pub(crate) mod streams;

use std::convert::Infallible;
use std::io::Write as _;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use rustix::io::Errno;
use spinglass::internal::member_names;
use spinglass::{Alarm, NewFunction, Node};
use spinglass_agent::budget::Charge;
use spinglass_agent::internal::names_of;
use spinglass_agent::{Agent, Caller};
use spinglass_doors::clients_max;
use spinglass_doors::http::counters;
use spinglass_mqtt::Broker;
use tokio::io::{AsyncReadExt as _, BufReader};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::JoinSet;
use tokio::time::Instant;

use self::proxy_alarm::ProxyAlarm;
use self::store::Session;
use self::streams::{Stream, Streams, reply};
use super::journal::JournalRequest;
use super::protocol::UNKNOWN_REQUEST;
use super::protocol::{Answer, Request};
use crate::daemon::events::EventSource;
use crate::join::synchronize;
use crate::values::object_name;

/// The pause after a connection could not be accepted.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(100);
/// Errors of `accept` if the process or the system has no free file descriptor.
const SHORTAGES: [Option<Errno>; 2] = [Some(Errno::MFILE), Some(Errno::NFILE)];
/// The name of the alarm raised when the agent runs out of file descriptors.
const SHORTAGE: &str = "files";
/// How long the alarm stays raised after file descriptors ran out, so that clients that had to wait
/// for one can still see it.
const SHORTAGE_ALARM_MIN: Duration = Duration::from_secs(60);

fn shortage() -> Alarm {
    Alarm::new(
        SHORTAGE,
        "the agent has no free file descriptor: commands and clients wait until others end",
        "allow it more: LimitNOFILE= in its unit, or `ulimit -n`; see who holds connections open",
    )
}

/// The server that answers CLI requests on the agent's Unix socket.
#[derive(Debug)]
pub(crate) struct Server {
    node: Arc<Node>,
    agent: Agent,
    listener: UnixListener,
    /// The agent's maximum datagram size in bytes (`--datagram`), if it is set; reported to
    /// clients.
    datagram: Option<usize>,
    /// The connection of `spinglass leave`. It closes with the process, so that the command returns
    /// only when ports and files are free.
    leaver: Mutex<Option<BufReader<UnixStream>>>,
}

impl Server {
    pub(crate) fn new(
        node: Arc<Node>,
        agent: Agent,
        listener: UnixListener,
        datagram: Option<usize>,
    ) -> Self {
        Self { node, agent, listener, datagram, leaver: Mutex::default() }
    }

    /// Serves CLI requests on the agent's socket until a client asks the agent to leave the fleet.
    pub(crate) async fn run(&self) -> Result<()> {
        let permits = Arc::new(Semaphore::new(clients_max()));
        let streams = Streams::default();
        let (leave, mut asked_to_leave) = mpsc::channel(1);
        let (mut is_short, mut alarm_until) = (false, Instant::now());
        // These tasks hold the node, and end when this function returns.
        let mut answered = JoinSet::new();
        loop {
            let accepted = tokio::select! {
                accepted = self.listener.accept() => accepted,
                leaver = asked_to_leave.recv() => {
                    *self.leaver.lock().await = leaver;
                    break;
                }
                () = tokio::time::sleep_until(alarm_until), if is_short => {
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
                        (is_short, alarm_until) = (true, Instant::now() + SHORTAGE_ALARM_MIN);
                        self.node.raise_alarm(shortage());
                    }
                    tokio::time::sleep(ACCEPT_BACKOFF).await;
                    continue;
                }
            };
            let Ok(permit) = Arc::clone(&permits).try_acquire_owned() else {
                refuse_at_once(stream);
                continue;
            };
            let (node, leave) = (Arc::clone(&self.node), leave.clone());
            let (agent, streams, datagram) = (self.agent.clone(), streams.clone(), self.datagram);
            while answered.try_join_next().is_some() {}
            answered.spawn(async move {
                let after = serve(stream, &node, &agent, &streams, datagram).await;
                // A stream is long-lived: it takes no permit from commands, and holds no node.
                drop((permit, node));
                match after {
                    After::Nothing => (),
                    After::Leave(connection) => drop(leave.send(*connection).await),
                    // A client that is gone needs no answer.
                    After::Stream(stream, connection) => {
                        drop(tokio::spawn(async move { drop(stream.run(*connection).await) }));
                    }
                    After::Events(source, permit, connection) => {
                        drop(tokio::spawn(async move {
                            drop(send_events(source, *connection).await);
                            drop(permit);
                        }));
                    }
                    After::Alarm(alarm, mut connection) => {
                        drop(tokio::spawn(
                            async move { drop((connection.read_u8().await, alarm)) },
                        ));
                    }
                    After::Session(session, charge, connection) => {
                        drop(tokio::spawn(async move {
                            drop(session.run(*connection).await);
                            drop(charge);
                        }));
                    }
                }
            });
        }
        Ok(())
    }

    /// Reports a failed stop to `spinglass leave`, if that has stopped the agent.
    pub(crate) async fn report_failed_stop(&self, error: &anyhow::Error) {
        if let Some(leaver) = self.leaver.lock().await.as_mut() {
            // The command may have been interrupted.
            drop(reply(leaver, &Answer::Error(format!("{error:#}"))).await);
        }
    }

    /// Removes the socket's file.
    pub(crate) fn unlink(&self) {
        if let Ok(address) = self.listener.local_addr() {
            let _ = address.as_pathname().map(std::fs::remove_file);
        }
    }

    /// Accepts and immediately closes connections during shutdown, and never returns. `spinglass
    /// leave` waits for as long as connections are accepted.
    pub(crate) async fn refuse(&self) -> Infallible {
        loop {
            if self.listener.accept().await.is_err() {
                tokio::time::sleep(ACCEPT_BACKOFF).await;
            }
        }
    }
}

/// Tells a client past the limit why. A new socket's buffer has room for that.
fn refuse_at_once(stream: UnixStream) {
    let line =
        serde_json::to_string(&Answer::Error(streams::too_many())).unwrap_or_default() + "\n";
    let _gone = stream.into_std().and_then(|mut it| it.write_all(line.as_bytes()));
}

/// Serves one [`Session`] over an in-process socket pair, for a command that runs its own node.
/// Returns the client's end.
pub(crate) fn serve_in_process(agent: &Agent, request: Request) -> Result<BufReader<UnixStream>> {
    let (client, server) = UnixStream::pair()?;
    tokio::spawn(Session::new(request, agent, &Streams::default()).run(BufReader::new(server)));
    Ok(BufReader::new(client))
}

/// The action to take when a connection's request loop ends: nothing, stopping the agent, or
/// handing the connection to a long-lived task.
enum After {
    Alarm(ProxyAlarm, Box<BufReader<UnixStream>>),
    Nothing,
    Leave(Box<BufReader<UnixStream>>),
    Stream(Stream, Box<BufReader<UnixStream>>),
    /// The charge is that of its request.
    Session(Session, Charge, Box<BufReader<UnixStream>>),
    Events(EventSource, OwnedSemaphorePermit, Box<BufReader<UnixStream>>),
}

/// Answers one connection's requests, a line each.
async fn serve(
    stream: UnixStream,
    node: &Arc<Node>,
    agent: &Agent,
    streams: &Streams,
    datagram: Option<usize>,
) -> After {
    let mut stream = BufReader::new(stream);
    loop {
        let mut charge = agent.budget().account();
        let request = match charged::read_line(&mut stream, &mut charge).await {
            Ok(line) if line.is_empty() => return After::Nothing,
            Ok(line) => serde_json::from_slice::<Request>(&line),
            Err(error) => {
                let _gone = reply(&mut stream, &Answer::Error(error.to_string())).await;
                return After::Nothing;
            }
        };
        if let Ok(Request::Publish(_) | Request::Journal(JournalRequest::Publish { .. })) = request
        {
            synchronize(node).await;
        }
        if let Ok(
            request @ (Request::Subscribe(_) | Request::SubscribeFrom(_) | Request::Publish(_)),
        ) = &request
        {
            return match streams.begin(request, agent) {
                Ok(begun) => After::Stream(begun, Box::new(stream)),
                Err(error) => {
                    let _gone =
                        reply(&mut stream, &Answer::failure(&error, member_names(node))).await;
                    After::Nothing
                }
            };
        }
        if let Ok(
            request @ (Request::Lock(_)
            | Request::Journal(_)
            | Request::Call(_)
            | Request::Serve(_)
            | Request::Jobs { .. }
            | Request::WatchFrom(_)
            | Request::Snapshot { .. }
            | Request::QueryItems { .. }
            | Request::WatchItems { .. }
            | Request::Read { .. }),
        ) = request
        {
            return After::Session(Session::new(request, agent, streams), charge, Box::new(stream));
        }
        if let Ok(Request::Guard) = request {
            drop(tokio::spawn(guard::serve(agent.clone(), stream)));
            return After::Nothing;
        }
        if let Ok(Request::ProxyAlarm { text }) = request {
            let alarm = streams.permit().map(|permit| ProxyAlarm::raise(node, text, permit));
            return alarm.map_or(After::Nothing, |alarm| After::Alarm(alarm, Box::new(stream)));
        }
        if let Ok(Request::Events { kinds }) = request {
            return match (streams.permit(), EventSource::new(node, kinds, false, |_| None).await) {
                (Some(permit), Ok(source)) => After::Events(source, permit, Box::new(stream)),
                _ => After::Nothing,
            };
        }
        let leaves = matches!(request, Ok(Request::Leave));
        let is_write = matches!(&request, Ok(Request::Store(request)) if request.is_write());
        let answer = match request {
            Ok(request) => tokio::select! {
                biased;
                () = store::until_closed(&mut stream), if is_write => return After::Nothing,
                answer = answer(request, agent, streams, datagram) => {
                    let names = member_names(node);
                    answer.unwrap_or_else(|error| Answer::failure(&error, names))
                }
            },
            Err(error) => Answer::Error(format!("{UNKNOWN_REQUEST}: {error}")),
        };
        drop(charge);
        let written = charged::write_answer(&mut stream, answer, agent.budget()).await;
        if leaves {
            return After::Leave(Box::new(stream));
        }
        if written.is_err() {
            return After::Nothing;
        }
    }
}

/// The size of the socket's send buffer for `spinglass on`.
const EVENTS_BUFFER_BYTES: usize = 8 << 10;

/// Streams handler events from `source` to `client`, each preceded by the local machine's
/// description, until either ends.
async fn send_events(mut source: EventSource, mut client: BufReader<UnixStream>) -> Result<()> {
    // A blocked write goes on only when most of the buffer is read. With the default size, a slow
    // program would look paused to publishers for that long.
    rustix::net::sockopt::set_socket_send_buffer_size(client.get_ref(), EVENTS_BUFFER_BYTES)?;
    loop {
        reply(&mut client, &Answer::Machine(source.own())).await?;
        let event = tokio::select! {
            event = source.next(true) => event,
            _ = client.read_u8() => None,
        };
        let Some(event) = event else { return Ok(()) };
        reply(&mut client, &Answer::Event(event)).await?;
    }
}

async fn answer(
    request: Request,
    agent: &Agent,
    streams: &Streams,
    datagram: Option<usize>,
) -> Result<Answer> {
    let (node, owner) = (&agent.node()?, &Caller::owner());
    let table = node.table();
    Ok(match request {
        Request::Zones { zone } => Answer::Zones(agent.zones(zone.as_deref()).await?),
        Request::Set { name, value } => {
            agent.set_attributes(owner, vec![(&name, value.value()?)]).await?;
            Answer::Done
        }
        Request::PutObject { name, bytes } => {
            Answer::Put(agent.put_object(owner, &name, bytes.bytes()?.into()).await?.to_string())
        }
        Request::FetchObject { object } => {
            let object = object_name(&object)?;
            table.fetch_object(&object).await?;
            object::state(&table, &object).await?
        }
        Request::ObjectState { object } => object::state(&table, &object_name(&object)?).await?,
        Request::Directive(directive) => {
            directives::issue(node, directive).await?;
            Answer::Done
        }
        Request::Directives => Answer::Directives(directives::list(node).await?),
        Request::UnsavedDirectives => directives::unsaved(node).await,
        Request::Epoch => Answer::Epoch(node.directives().epoch().await?),
        Request::Summaries { zone } => Answer::Summaries(agent.summaries(zone.as_deref()).await?),
        Request::Install { zone, name, sql, lasts_ms: ttl_ms } => {
            let function = NewFunction { sql: &sql, lasts: ttl_ms.map(Duration::from_millis) };
            agent.install_summary(owner, &zone, &name, function).await?;
            Answer::Done
        }
        Request::Remove { zone, name } => {
            agent.remove_summary(owner, &zone, &name).await?;
            Answer::Done
        }
        Request::Explain { zone, sql } => {
            Answer::Explained(agent.explain_summary(&zone, &sql).await?)
        }
        Request::Query { sql, zone, within_ms } => {
            let within = Duration::from_millis(within_ms);
            Answer::Hosts(agent.query_hosts(&zone, &sql, within).await?)
        }
        Request::Members => Answer::Members(agent.members().await?),
        Request::Machines { within_ms } => {
            let timeout = within_ms.map(|ms| Duration::from_millis(ms.into()));
            let (machines, is_complete) = agent.machines(timeout).await?;
            Answer::Machines { machines, is_complete }
        }
        Request::MemberNames { ids } => Answer::MemberNames(names_of(node, &ids).await),
        Request::Counters => {
            let mut all = counters(&node.stats().await);
            let lost = agent.topics(false).await?.iter().map(|it| it.packets_lost).sum();
            all.insert(super::protocol::TOPIC_PACKETS_LOST.into(), lost);
            Answer::Counters(all)
        }
        Request::Alarms => Answer::Alarms(agent.alarms()?),
        Request::DismissLosses => agent.dismiss_losses(owner).map(|_| Answer::Done)?,
        Request::ReportLoss { says, advice } => {
            agent.report_loss(owner, &says, &advice).map(|()| Answer::Done)?
        }
        Request::UserKey => {
            Answer::UserKey(spinglass::internal::user_key(node).map(|keys| keys.text().to_string()))
        }
        Request::Paths => Answer::Paths(agent.paths(Duration::from_secs(2)).await?),
        Request::Mqtt => Answer::Mqtt(agent.broker().map(Broker::stats)),
        Request::Bans => Answer::Bans(agent.guard_counters().map(|_| agent.bans()).transpose()?),
        Request::Lost => Answer::Lost(agent.history().lost()),
        Request::LostWarning { zone } => Answer::Warning(agent.lost_warning(&zone).await?),
        Request::ForgetZone { zone } => {
            agent.forget_zone(owner, &zone).await.map(|()| Answer::Done)?
        }
        Request::Place => Answer::Place(streams.agent_info(node, datagram).await?),
        Request::Store(request) => store::answer(agent, request).await?,
        Request::WriteItems { writes } => items::write(agent, writes).await?,
        Request::Lag => Answer::Lag(agent.lag().await?),
        Request::Queues => Answer::Queues(agent.queues().await?),
        Request::FailedJobs { group, id, limit } => {
            Answer::FailedJobs(agent.failed_jobs(group, id, limit).await?)
        }
        Request::RemedyJobs { remedy, group, id } => {
            Answer::Affected(agent.remedy_jobs(&Caller::owner(), remedy, &group, id).await?)
        }
        Request::RemoveQueue { group } => {
            agent.remove_queue_group(&Caller::owner(), &group).await?;
            Answer::Done
        }
        Request::Groups => Answer::Groups(agent.ordered_groups()?),
        Request::Services(request) => service::answer(agent, request).await?,
        // `serve` has begun the streams already.
        Request::Subscribe(_)
        | Request::SubscribeFrom(_)
        | Request::Publish(_)
        | Request::Journal(_)
        | Request::Lock(_)
        | Request::Call(_)
        | Request::Serve(_)
        | Request::Jobs { .. }
        | Request::WatchFrom(_)
        | Request::Snapshot { .. }
        | Request::QueryItems { .. }
        | Request::WatchItems { .. }
        | Request::Read { .. }
        | Request::Events { .. }
        | Request::ProxyAlarm { .. }
        | Request::Guard
        | Request::Leave => Answer::Done,
    })
}
