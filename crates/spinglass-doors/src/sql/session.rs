//! A client's session: its statements, the changes of its transaction, and its subscriptions.
//!
//! A statement outside `BEGIN .. COMMIT` has a transaction, too. It ends with the statement's
//! message, or with the next `Sync`.

mod keys;
mod prepared;
mod transaction;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use pgwire::api::results::Tag;
use pgwire::api::{ConnectionHandle, Type};
use pgwire::messages::response::TransactionStatus as Status;
use rusqlite::types::Value as Cell;
use spinglass::{Name, TableError};
use spinglass_agent::budget::Budget;
use spinglass_agent::{Caller, Permission};
use tokio::task::AbortHandle;

use super::changes::{Change, Changes};
use super::engine::{Columns, Configured, Job, Outcome};
use super::error::{PgError, Remark};
use super::hangup::Hangup;
use super::lexer::Token;
use super::listen::{self};
use super::live::ROW_COLUMNS;
use super::portals::{Portal, Portals, Prepared, Rows};
use super::quota::ClientQuota;
use super::settings::{Scoped, Settings};
use super::statement::{Parsed, Verb};
use super::{Server, catalogue, infer, types};
pub(super) use prepared::no_statement;

/// The state of a client's connection, except for its socket.
pub(super) struct Session {
    server: Arc<Server>,
    /// The session's process ID, as the client knows it.
    pid: i32,
    /// Receives requests to cancel the running statement.
    cancels: Arc<ConnectionHandle>,
    hangup: Hangup,
    caller: Caller,
    mailbox: listen::Mailbox,
    pub(super) status: Status,
    settings: Scoped,
    changes: Changes,
    listens: HashMap<String, AbortHandle>,
    pub(super) share: ClientQuota,
    pub(super) prepared: BTreeMap<String, Prepared>,
    pub(super) portals: Portals,
    /// Warnings and notices to send before the next answer.
    pub(super) remarks: Vec<Remark>,
}

/// The identity and initial settings of an authenticated client, from which its session is created.
pub(super) struct Client {
    pub(super) pid: i32,
    pub(super) cancels: Arc<ConnectionHandle>,
    pub(super) hangup: Hangup,
    pub(super) caller: Caller,
    pub(super) settings: Settings,
    /// Errors in the settings that the client asked for.
    pub(super) faults: Vec<PgError>,
}

/// The result of a statement: rows, only a command tag, or `COPY` output.
pub(super) enum Answer {
    Rows(Rows),
    Done(Tag),
    Copy(Outcome, super::statement::Form),
}

/// Whether a client fetches a result all at once, or in batches through a portal or cursor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Taken {
    AtOnce,
    /// The client fetches the rows in batches, so the server keeps the rest in the meantime.
    InParts,
}

impl Session {
    pub(super) fn budget(&self) -> &Budget {
        self.server.agent.budget()
    }

    pub(super) fn new(server: Arc<Server>, client: Client, mailbox: listen::Mailbox) -> Self {
        let Client { pid, cancels, hangup, caller, settings, faults } = client;
        Self {
            share: ClientQuota::of(server.agent.budget()),
            server,
            pid,
            cancels,
            hangup,
            caller,
            mailbox,
            status: Status::Idle,
            settings: Scoped::new(settings),
            changes: Changes::default(),
            listens: HashMap::new(),
            prepared: BTreeMap::new(),
            portals: Portals::default(),
            remarks: faults.into_iter().map(|it| Remark::Warning(it.message)).collect(),
        }
    }

    /// The session's process ID, as the client knows it.
    pub(super) const fn pid(&self) -> i32 {
        self.pid
    }

    /// The session's settings that are in effect now, including those local to the transaction.
    pub(super) const fn settings(&self) -> &Settings {
        &self.settings.now
    }

    /// Whether the client receives notifications now: PostgreSQL sends them between transactions.
    pub(super) fn is_between(&self) -> bool {
        self.status == Status::Idle
    }

    fn show(&self, name: &str) -> Result<Outcome, PgError> {
        let text = |name: &str| (name.to_owned(), Type::TEXT);
        if name == "all" {
            let row = |(name, _): (&str, &str)| {
                let value = self.settings().shown(name).unwrap_or_default();
                [name.to_owned(), value, String::new()].map(Cell::Text).into()
            };
            return Ok(Outcome {
                columns: ["name", "setting", "description"].map(text).into(),
                rows: catalogue::settings().map(row).collect(),
                ..Outcome::default()
            });
        }
        let name = match name {
            "transaction_isolation_level" => "transaction_isolation",
            "time_zone" => "timezone",
            name => name,
        };
        let value = self.settings().shown(name).ok_or_else(|| {
            PgError::new("42704", &format!("unrecognized configuration parameter \"{name}\""))
        })?;
        let rows = vec![vec![Cell::Text(value)]];
        Ok(Outcome { columns: vec![text(name)], rows, ..Outcome::default() })
    }

    // --- queries

    /// Runs a query, unless the client cancels it.
    async fn run(
        &mut self,
        query: &Arc<Vec<Token>>,
        parameters: Vec<Cell>,
        taken: Taken,
    ) -> Result<Outcome, PgError> {
        let job = Job { parameters, ..self.job(query) };
        let engine = &self.server.engine;
        let cancelled = self.cancels.start_query().await;
        let run = async {
            match taken {
                Taken::AtOnce => engine.run(job).await,
                Taken::InParts => engine.run_to_keep(job).await,
            }
        };
        let mut outcome = tokio::select! {
            outcome = run => outcome?,
            _ = cancelled => return Err(PgError::cancelled()),
        };
        self.settings.run();
        self.remarks.append(&mut outcome.remarks);
        for Configured { name, value, is_local } in std::mem::take(&mut outcome.configured) {
            self.settings.set(&name, &value, is_local)?;
        }
        self.change(std::mem::take(&mut outcome.changes))?;
        Ok(outcome)
    }

    fn job(&self, query: &Arc<Vec<Token>>) -> Job {
        Job {
            statement: Arc::clone(query),
            parameters: Vec::new(),
            may_change: self.caller.has(Permission::Write),
            describes: false,
            rows_max: usize::MAX,
            own: self.changes.own(),
            reads: self.changes.reads.clone(),
            pid: self.pid,
            settings: self.settings.now.clone(),
        }
    }

    /// Returns the names and types of a statement's result columns. They are cached, so later calls
    /// return the same ones.
    pub(super) async fn columns(
        &mut self,
        parsed: &Parsed,
    ) -> Result<Vec<(String, Type)>, PgError> {
        if let Some(columns) = parsed.described.get() {
            return Ok(columns.clone());
        }
        let query = match &parsed.verb {
            Verb::Query(query) => Some(Arc::clone(query)),
            Verb::Execute { name, .. } => self.prepared_query(name)?,
            _ => None,
        };
        let columns = match (&parsed.verb, query) {
            (_, Some(query)) => {
                let job = Job { describes: true, ..self.job(&query) };
                self.server.engine.run(job).await?.columns
            }
            (Verb::Fetch { name, moves: false, .. }, _) => {
                let rows = self.portals.get(name)?.rows.as_ref();
                rows.map(|rows| rows.columns.clone()).unwrap_or_default()
            }
            (Verb::Show(name), _) => self.show(name)?.columns,
            _ => Vec::new(),
        };
        Ok(parsed.described.get_or_init(|| columns).clone())
    }

    /// The columns of the tables and subqueries that `statement` reads, with their types.
    pub(super) fn columns_of(&self, statement: &[Token]) -> Columns {
        self.server.engine.columns_of(statement)
    }

    // --- verbs

    /// Executes a SQL statement. Its writes are deferred until the transaction commits.
    pub(super) async fn perform(
        &mut self,
        verb: &Verb,
        parameters: Vec<Cell>,
        taken: Taken,
    ) -> Result<Answer, PgError> {
        self.check_block(verb)?;
        let done = |tag: &str| Ok(Answer::Done(Tag::new(tag)));
        match verb {
            Verb::Query(query) => {
                let outcome = self.run(query, parameters, taken).await?;
                Ok(Answer::Rows(Rows::new(outcome, "SELECT")))
            }
            Verb::Copy { query, form } => {
                let outcome = self.run(query, parameters, Taken::AtOnce).await?;
                Ok(Answer::Copy(outcome, form.clone()))
            }
            Verb::Update { names, values } => self.update(names, values, parameters).await,
            Verb::Keys(keys) => self.change_keys(keys, parameters).await,
            Verb::Begin(modes) => {
                self.begin(modes)?;
                done("BEGIN")
            }
            Verb::SetModes { modes, is_session } => {
                self.set_modes(modes, *is_session)?;
                done("SET")
            }
            Verb::Commit { chains } => done(self.end_block(true, *chains).await?),
            Verb::Rollback { chains } => done(self.end_block(false, *chains).await?),
            Verb::Savepoint(name) => {
                self.changes.save(name, self.portals.next_number())?;
                done("SAVEPOINT")
            }
            Verb::Release(name) => {
                self.changes.release(name)?;
                done("RELEASE")
            }
            Verb::RollbackTo(name) => {
                self.go_back(name)?;
                done("ROLLBACK")
            }
            Verb::Nothing(tag) => done(tag),
            Verb::Set { name, value, is_local } => {
                self.settings.set(name, value, *is_local)?;
                done("SET")
            }
            Verb::Show(name) => Ok(Answer::Rows(Rows::new(self.show(name)?, "SHOW"))),
            Verb::Listen(topic) => {
                self.listen(topic)?;
                done("LISTEN")
            }
            Verb::Unlisten(topic) => {
                self.change(vec![Change::Unlisten(topic.clone())])?;
                done("UNLISTEN")
            }
            Verb::Notify { topic, payload } => {
                self.notify(topic, payload.as_ref())?;
                done("NOTIFY")
            }
            Verb::Declare { name, query, is_held } => {
                self.declare(name, query, parameters, *is_held).await
            }
            Verb::Fetch { name, count, moves } => self.fetch(name, *count, *moves),
            Verb::Close(name) => {
                self.close(name.as_deref())?;
                done("CLOSE CURSOR")
            }
            Verb::Prepare { name, parsed, declared } => {
                self.prepare(name, parsed, declared)?;
                done("PREPARE")
            }
            Verb::Execute { name, arguments } => {
                self.execute(name, arguments, parameters, taken).await
            }
            Verb::Deallocate(name) => done(self.deallocate(name.as_deref())?),
            Verb::DiscardAll => {
                self.discard()?;
                done("DISCARD ALL")
            }
        }
    }

    fn warn(&mut self, text: &str) {
        self.remarks.push(Remark::Warning(text.into()));
    }

    fn listen(&mut self, topic: &str) -> Result<(), PgError> {
        self.server.agent.check_subscribe(topic)?;
        if self.listens.len() + self.changes.listens() >= listen::TOPICS_MAX {
            return Err(PgError::new("54000", "a session listens to 64 topics at most"));
        }
        self.change(vec![Change::Listen(topic.to_owned())])
    }

    fn notify(&mut self, topic: &str, payload: Option<&Token>) -> Result<(), PgError> {
        self.check_changes("NOTIFY")?;
        self.server.agent.check_publish(topic)?;
        let payload = payload.map(Token::bare).unwrap_or_default();
        self.change(vec![Change::Notify { topic: topic.to_owned(), payload }])
    }

    /// Closes a cursor, or all cursors if there is no name.
    fn close(&mut self, name: Option<&str>) -> Result<(), PgError> {
        match name {
            Some(name) if !self.portals.close(name) => self.portals.get(name).map(drop),
            Some(_) => Ok(()),
            None => {
                self.portals.close_all();
                Ok(())
            }
        }
    }

    /// Resets the session to its state after the login.
    fn discard(&mut self) -> Result<(), PgError> {
        if self.status != Status::Idle {
            return Err(PgError::new("25001", "DISCARD ALL cannot run inside a transaction block"));
        }
        self.portals.close_all();
        self.prepared.clear();
        self.settings.set("all", "default", false)?;
        self.change(vec![Change::Unlisten(None)])
    }

    async fn update(
        &mut self,
        names: &[String],
        values: &Arc<Vec<Token>>,
        parameters: Vec<Cell>,
    ) -> Result<Answer, PgError> {
        self.check_changes("UPDATE")?;
        let known = |name: &String| {
            let refused = || PgError::new("22023", &TableError::BadName(name.clone()).to_string());
            Name::new(name).map(|name| name.as_str().to_owned()).ok_or_else(refused)
        };
        let names = names.iter().map(known).collect::<Result<Vec<String>, PgError>>()?;
        if let Some(name) = names.iter().find(|name| ROW_COLUMNS.contains(&name.as_str())) {
            let text = format!("{name} is filled in by the agent itself");
            return Err(PgError::new("22023", &text)
                .with_hint("zone, name, own and age describe the row: choose another name"));
        }
        let columns = self.columns_of(values);
        let values = Arc::new(infer::with_assigned_texts(values, &|name| columns.get(name)));
        let outcome = self.run(&values, parameters, Taken::AtOnce).await?;
        let set = |row: &Vec<Cell>| {
            let cells = names.iter().zip(row).zip(&outcome.columns);
            let values =
                cells.map(|((name, cell), (_, of))| (name.clone(), types::value(cell, of)));
            Change::Set(values.collect())
        };
        self.change(outcome.rows.iter().map(set).collect())?;
        Ok(Answer::Done(Tag::new("UPDATE").with_rows(outcome.rows.len())))
    }

    async fn declare(
        &mut self,
        name: &str,
        query: &Arc<Vec<Token>>,
        parameters: Vec<Cell>,
        is_held: bool,
    ) -> Result<Answer, PgError> {
        let held = self.share.hold(name.len())?;
        let outcome = self.run(query, parameters, Taken::InParts).await?;
        self.portals.add(
            name,
            Portal {
                parsed: None,
                parameters: None,
                format: pgwire::api::portal::Format::UnifiedText,
                rows: Some(Rows::new(outcome, "FETCH")),
                is_held,
                held: Some(held),
            },
        )?;
        Ok(Answer::Done(Tag::new("DECLARE CURSOR")))
    }

    fn fetch(&mut self, name: &str, count: Option<usize>, moves: bool) -> Result<Answer, PgError> {
        let Some(cursor) = &mut self.portals.get(name)?.rows else {
            return Err(PgError::new("55000", &format!("portal \"{name}\" has not run yet")));
        };
        let next = std::iter::from_fn(|| cursor.next());
        let rows: Vec<_> = next.take(count.unwrap_or(usize::MAX)).collect();
        if moves {
            return Ok(Answer::Done(Tag::new("MOVE").with_rows(rows.len())));
        }
        let columns = cursor.columns.clone();
        Ok(Answer::Rows(Rows::new(Outcome { columns, rows, ..Outcome::default() }, "FETCH")))
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.unlisten(None);
    }
}
