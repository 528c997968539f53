//! One client's connection: its login, its end, and the notifications in between.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{SinkExt as _, StreamExt as _};
use pgwire::api::auth::StartupHandler as _;
use pgwire::api::{ClientInfo, ConnectionHandle, PgWireConnectionState as At};
use pgwire::error::{ErrorInfo, PgWireError};
use pgwire::messages::{PgWireBackendMessage, PgWireFrontendMessage as Message};
use pgwire::tokio::server::negotiate_tls;
use spinglass_agent::Caller;
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_util::codec::{Framed, FramedParts};

use super::bounded::Bounded;
use super::conversation::{Conversation, Socket};
use super::error::PgError;
use super::hangup::Hangup;
use super::listen::WAITING_MAX;
use super::login::{self, Login};
use super::session::{Client, Session};
use super::settings::Settings;
use super::{Access, Server};
use crate::account::{Account, Ends, WHO_IS_ADMITTED};
use crate::listener::{Admission, Full};

/// How long a client may take to log in.
const LOGIN_WITHIN: Duration = Duration::from_secs(10);

/// Logs a SQL client in, and serves it until it disconnects.
///
/// # Errors
/// The connection broke.
pub(super) async fn serve_connection(
    stream: TcpStream,
    admission: Admission,
    server: Arc<Server>,
) -> io::Result<()> {
    // A session has state, so it keeps its place however long it is idle.
    let place = match admission {
        Admission::Admitted(activity) => Ok(activity.busy()),
        Admission::Refused(full) => Err(full),
    };
    let (mailbox, mut notices) = mpsc::channel(WAITING_MAX);
    let Ok(client) = timeout(LOGIN_WITHIN, come_in(stream, place.as_ref().err(), &server)).await
    else {
        return Ok(());
    };
    let Some((socket, client)) = client? else { return Ok(()) };
    let mut conversation = Conversation::new(socket, Session::new(server, client, mailbox));
    loop {
        conversation.free_buffers();
        let message = tokio::select! {
            message = conversation.socket.next() => message,
            Some(notice) = notices.recv(), if conversation.may_notify() => {
                conversation.notify(notice).await?;
                continue;
            }
        };
        match message {
            Some(Ok(Message::Terminate(_))) | None => return Ok(()),
            Some(Ok(message)) => conversation.answer(message).await?,
            Some(Err(error)) => {
                // A message can't be read, so neither can those that follow.
                let fault = PgError::new("08P01", &error.to_string());
                return turn_away(&mut conversation.socket, fault.into()).await;
            }
        }
    }
}

/// Negotiates TLS, sets limits and authenticates. `None` if the connection is already over.
async fn come_in(
    stream: TcpStream,
    full: Option<&Full>,
    server: &Arc<Server>,
) -> io::Result<Option<(Socket, Client)>> {
    let is_afar = !stream.peer_addr()?.ip().is_loopback();
    let hangup = Hangup::of(&stream)?;
    let Access { users, tls } = server.access.borrow().clone();
    // With a file of users, the login alone decides.
    let account = match users {
        Some(_) => None,
        None => Some(Ends::of(&stream)?.account().await),
    };
    let Some(socket) = negotiate_tls::<()>(stream, tls).await? else { return Ok(None) };
    let certificate = socket.client_certificates().and_then(<[_]>::first);
    let certificate = certificate.map(AsRef::as_ref);
    let login = Login::new(users.as_ref(), certificate, &server.sessions);
    let in_the_clear = is_afar && !socket.is_secure();
    let parts = socket.into_parts();
    let inner = Bounded::new(parts.io, &parts.read_buf, server.agent.budget())?;
    let mut bounded = FramedParts::new::<PgWireBackendMessage>(inner, parts.codec);
    bounded.write_buf = parts.write_buf;
    let mut socket = Framed::from_parts(bounded);
    while !matches!(socket.state(), At::ReadyForQuery) {
        let Some(Ok(message)) = socket.next().await else { return Ok(None) };
        if let Message::CancelRequest(cancel) = &message {
            // A request to cancel needs no TLS, even from another machine: many clients never use
            // TLS for it. It contains only the secret, which allows nothing else.
            server.sessions.connections.cancel(cancel.pid, &cancel.secret_key).await;
            return Ok(None);
        }
        let refused = match &message {
            Message::Startup(startup) => Settings::at_login(&startup.parameters).err(),
            _ => None,
        };
        let done = if let Some(full) = full {
            Err(PgError::new("53300", &full.to_string()).into())
        } else if in_the_clear {
            Err(PgError::new("28000", "from another machine this server speaks TLS only").into())
        } else if account == Some(Account::Other) {
            let text = format!("{WHO_IS_ADMITTED}: join that group, or start it with --sql-users");
            Err(PgError::new("28000", &text).into())
        } else if let Some(fault) = refused {
            Err(fault.into())
        } else {
            login.on_startup(&mut socket, message).await
        };
        if let Err(error) = done {
            turn_away(&mut socket, error).await?;
            return Ok(None);
        }
    }
    let may_change = match users {
        Some(users) => users.may_change(login::name(&socket)),
        None => server.is_open && account == Some(Account::Owner),
    };
    let caller = Caller::client(login::name(&socket), may_change);
    let (pid, _) = socket.pid_and_secret_key();
    let cancels = socket.session_extensions().get::<Arc<ConnectionHandle>>();
    let cancels = cancels.map(Arc::unwrap_or_clone).unwrap_or_default();
    let (settings, faults) = Settings::of(socket.metadata());
    Ok(Some((socket, Client { pid, cancels, hangup, caller, settings, faults })))
}

/// Sends the reason why the connection ends, and closes it.
async fn turn_away(socket: &mut Socket, error: PgWireError) -> io::Result<()> {
    let mut info = ErrorInfo::from(error);
    info.severity = "FATAL".into();
    socket.send(PgWireBackendMessage::ErrorResponse(info.into())).await?;
    socket.close().await
}
