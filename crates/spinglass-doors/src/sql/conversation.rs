//! The messages of a client after its login, and the answers: PostgreSQL's protocol 3, as the
//! chapter "Message Flow" of its manual describes it. This module handles simple queries, and
//! `extended` handles those in steps (`Parse`, `Bind`, `Execute`).

use std::io;

use bytes::BytesMut;
use futures_util::{SinkExt as _, stream};
use pgwire::api::copy::send_copy_out_response;
use pgwire::api::portal::Format;
use pgwire::api::results::{CopyResponse, FieldInfo, Tag};
use pgwire::error::{ErrorInfo, PgWireError, PgWireResult};
use pgwire::messages::data::RowDescription;
use pgwire::messages::response::{EmptyQueryResponse, NotificationResponse, ReadyForQuery};
use pgwire::messages::startup::ParameterStatus;
use pgwire::messages::{PgWireBackendMessage as Reply, PgWireFrontendMessage as Message};
use pgwire::tokio::server::{MaybeTls, PgWireMessageServerCodec};
use rusqlite::types::Value as Cell;
use spinglass_agent::budget::SMALL_BYTES;
use spinglass_agent::budget::check_room_to_encode;
use tokio_util::codec::Framed;

use super::bounded::Bounded;
use super::copy;
use super::error::{PgError, Remark};
use super::lexer::{statements, tokens};
use super::listen::{self, Notice};
use super::portals::Rows;
use super::session::{Answer, Session, Taken};
use super::settings::Settings;
use super::statement::Parsed;
use super::types::{self, fields};

/// The most bytes in a statement's text.
const STATEMENT_BYTES_MAX: usize = 64 << 10;

/// The session settings whose changes are reported to the SQL client. Some clients need them to
/// parse timestamps.
const REPORTED: [&str; 6] = [
    "application_name",
    "client_encoding",
    "DateStyle",
    "default_transaction_read_only",
    "search_path",
    "TimeZone",
];

/// A client's socket.
pub(super) type Socket = Framed<Bounded<MaybeTls>, PgWireMessageServerCodec<()>>;

/// The PostgreSQL protocol state of an authenticated client: its socket, its session and its place
/// in the message flow.
pub(super) struct Conversation {
    pub(super) socket: Socket,
    pub(super) session: Session,
    /// Whether an error has occurred: all messages up to the next `Sync` are then skipped.
    skips: bool,
    /// Whether messages have arrived since the last `Sync`.
    pub(super) is_between: bool,
    /// The settings that were last reported to the client.
    reported: Settings,
}

impl Conversation {
    pub(super) fn new(socket: Socket, session: Session) -> Self {
        let reported = session.settings().clone();
        Self { socket, session, skips: false, is_between: false, reported }
    }

    /// Frees the buffers that a long message has left behind.
    pub(super) fn free_buffers(&mut self) {
        let free = |buffer: &mut BytesMut| {
            if buffer.is_empty() && buffer.try_reclaim(SMALL_BYTES) {
                *buffer = BytesMut::new();
            }
        };
        free(self.socket.read_buffer_mut());
        free(self.socket.write_buffer_mut());
    }

    /// Whether the client may receive a notification now.
    pub(super) fn may_notify(&self) -> bool {
        !self.is_between && self.session.is_between()
    }

    /// Executes one protocol message from the client, and sends the reply or an error response.
    ///
    /// # Errors
    /// The connection broke.
    pub(super) async fn answer(&mut self, message: Message) -> io::Result<()> {
        if self.skips && !matches!(message, Message::Sync(_)) {
            return Ok(());
        }
        self.is_between = message.is_extended_query();
        let done = match message {
            Message::Query(query) => self.query(&query.query).await,
            Message::Parse(parse) => self.parse(parse).await,
            Message::Bind(bind) => self.bind(bind).await,
            Message::Describe(describe) => self.describe(describe).await,
            Message::Execute(execute) => self.execute(execute).await,
            Message::Close(close) => self.close(close).await,
            Message::Flush(_) => self.socket.flush().await.map_err(Into::into),
            Message::Sync(_) => {
                (self.skips, self.is_between) = (false, false);
                self.sync().await
            }
            // The rest of a COPY that was refused.
            _ => Ok(()),
        };
        match done {
            Ok(()) => Ok(()),
            Err(PgWireError::IoError(error)) => Err(error),
            Err(error) => self.refuse(error).await,
        }
    }

    /// Reports an error to the client.
    async fn refuse(&mut self, error: PgWireError) -> io::Result<()> {
        self.session.fail();
        self.session.remarks.clear();
        self.socket.feed(Reply::ErrorResponse(ErrorInfo::from(error).into())).await?;
        if self.is_between {
            self.skips = true;
            return self.socket.flush().await;
        }
        self.be_ready().await
    }

    async fn be_ready(&mut self) -> io::Result<()> {
        if *self.session.settings() != self.reported {
            let before = std::mem::replace(&mut self.reported, self.session.settings().clone());
            for name in REPORTED {
                let now = self.reported.shown(name).unwrap_or_default();
                if before.shown(name).as_ref() != Some(&now) {
                    let status = ParameterStatus::new(name.into(), now);
                    self.socket.feed(Reply::ParameterStatus(status)).await?;
                }
            }
        }
        let ready = ReadyForQuery::new(self.session.status);
        self.socket.send(Reply::ReadyForQuery(ready)).await
    }

    /// Processes `Sync`: commits the pending changes unless a transaction block is open, then sends
    /// `ReadyForQuery`.
    async fn sync(&mut self) -> PgWireResult<()> {
        self.session.settle().await?;
        self.session.end_message();
        Ok(self.be_ready().await?)
    }

    /// Runs all statements of a simple query. If one fails outside a transaction block, none takes
    /// effect.
    async fn query(&mut self, sql: &str) -> PgWireResult<()> {
        check_length(sql)?;
        let statements = statements(tokens(sql)).into_iter().map(Parsed::read);
        let statements = statements.collect::<Result<Vec<_>, PgError>>()?;
        self.session.portals.close("");
        if statements.is_empty() {
            self.socket.feed(Reply::EmptyQueryResponse(EmptyQueryResponse::new())).await?;
        }
        for (at, parsed) in (1..).zip(&statements) {
            let answer = self.session.perform(&parsed.verb, Vec::new(), Taken::AtOnce).await?;
            if at == statements.len() {
                // The last answer must say whether the commit succeeds.
                self.session.settle().await?;
            }
            self.remark().await?;
            match answer {
                Answer::Rows(rows) => {
                    let fields = fields(&rows.columns, &Format::UnifiedText);
                    self.describe_rows(&fields).await?;
                    self.send_rows(rows, &fields).await?;
                }
                other => self.send(other).await?,
            }
        }
        self.session.end_message();
        Ok(self.be_ready().await?)
    }

    /// Sends the session's pending warnings and notices to the SQL client.
    pub(super) async fn remark(&mut self) -> io::Result<()> {
        for remark in self.session.remarks.drain(..) {
            self.socket.feed(remark.into()).await?;
        }
        Ok(())
    }

    pub(super) async fn describe_rows(&mut self, fields: &[FieldInfo]) -> io::Result<()> {
        let row = RowDescription::new(fields.iter().map(Into::into).collect());
        self.socket.feed(Reply::RowDescription(row)).await
    }

    async fn send_rows(&mut self, mut rows: Rows, fields: &[FieldInfo]) -> io::Result<()> {
        let mut count = 0;
        while let Some(row) = rows.next() {
            self.send_row(&row, fields).await?;
            count += 1;
        }
        self.complete(Tag::new(rows.tag).with_rows(count)).await
    }

    pub(super) async fn send_row(&mut self, row: &[Cell], fields: &[FieldInfo]) -> io::Result<()> {
        self.socket.feed(Reply::DataRow(types::row(row, fields))).await
    }

    pub(super) async fn complete(&mut self, tag: Tag) -> io::Result<()> {
        self.socket.feed(Reply::CommandComplete(tag.into())).await
    }

    /// Sends a command's completion tag, or the output of `COPY`. Does nothing for ordinary result
    /// rows.
    pub(super) async fn send(&mut self, answer: Answer) -> PgWireResult<()> {
        match answer {
            Answer::Copy(outcome, form) => {
                let columns = outcome.columns.len();
                let lines = copy::lines(outcome, &form).map(Ok);
                let response = CopyResponse::new(0, columns, stream::iter(lines));
                send_copy_out_response(&mut self.socket, response).await
            }
            Answer::Done(tag) => Ok(self.complete(tag).await?),
            Answer::Rows(_) => Ok(()),
        }
    }

    /// Sends a notification, or a warning about missed ones.
    pub(super) async fn notify(&mut self, notice: Notice) -> io::Result<()> {
        let mut charge = self.session.budget().account();
        let message = match notice {
            Notice::Message { topic, payload } => {
                let topic = topic.replace('\0', "");
                let text = check_room_to_encode(self.session.budget(), &payload).and_then(|()| {
                    let text = listen::text(&payload);
                    // The connection's buffer gets a copy.
                    charge.resize_buffer(2 * text.len()).map(|()| text)
                });
                match text {
                    Ok(text) => {
                        let pid = self.session.pid();
                        Reply::NotificationResponse(NotificationResponse::new(pid, topic, text))
                    }
                    Err(refusal) => {
                        Remark::Warning(format!("a message of {topic} is left out: {refusal}"))
                            .into()
                    }
                }
            }
            Notice::Missed { topic, what, publisher } => {
                Remark::Warning(format!("{what} of {topic} did not get here from {publisher}"))
                    .into()
            }
        };
        // A slow listener holds no rows in memory: its backlog is in the publishers' histories.
        self.socket.get_mut().set_write_timeout(false);
        let sent = self.socket.send(message).await;
        self.socket.get_mut().set_write_timeout(true);
        sent
    }
}

pub(super) fn check_length(sql: &str) -> Result<(), PgError> {
    if sql.len() <= STATEMENT_BYTES_MAX {
        return Ok(());
    }
    let text = format!("a statement has {} KiB at most", STATEMENT_BYTES_MAX >> 10);
    Err(PgError::new("54000", &text))
}
