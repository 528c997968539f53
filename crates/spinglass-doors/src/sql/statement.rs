//! Parses statements: most are for SQLite, some for the session, and a few change something.

use std::sync::{Arc, OnceLock};

use pgwire::api::Type;

use super::error::PgError;
use super::keys::Keys;
use super::lexer::{Kind, Token};
use super::translate::{with_colons, without_database};
use super::{PARAMETERS_MAX, infer, keys};

/// A parsed SQL statement, with its result columns once they have been described to the client.
#[derive(Debug, Clone)]
pub(super) struct Parsed {
    pub(super) verb: Verb,
    /// The columns that were described to the client; rows are sent with these.
    pub(super) described: Arc<OnceLock<Vec<(String, Type)>>>,
}

/// The kind of a SQL statement, with its arguments.
#[derive(Debug, Clone)]
pub(super) enum Verb {
    /// A statement that SQLite runs to return rows, such as `SELECT` or `VALUES`.
    Query(Arc<Vec<Token>>),
    /// `UPDATE self`: the attributes' names, and the query for their values.
    Update {
        names: Vec<String>,
        values: Arc<Vec<Token>>,
    },
    /// An `INSERT`, `UPDATE` or `DELETE` on `kv`, the table of the fleet's key-value store.
    Keys(Keys),
    Begin(Modes),
    /// `SET TRANSACTION`: sets the read-only mode and isolation level of the current transaction,
    /// or the session's defaults if `is_session`.
    SetModes {
        modes: Modes,
        is_session: bool,
    },
    /// A `COMMIT` statement. With `chains` (`AND CHAIN`), a new transaction begins at once.
    Commit {
        chains: bool,
    },
    Rollback {
        chains: bool,
    },
    Savepoint(String),
    Release(String),
    RollbackTo(String),
    /// A statement that is accepted but has no effect, with the command tag to reply with.
    Nothing(&'static str),
    Set {
        name: String,
        value: String,
        /// Whether the setting only applies to the rest of the transaction.
        is_local: bool,
    },
    Show(String),
    Listen(String),
    /// An `UNLISTEN` statement for one topic, or for all of the session's topics if `None`.
    Unlisten(Option<String>),
    /// A `NOTIFY` statement. No payload means an empty one.
    Notify {
        topic: String,
        payload: Option<Token>,
    },
    Declare {
        name: String,
        query: Arc<Vec<Token>>,
        is_held: bool,
    },
    /// A `FETCH` statement. Without a count it fetches all remaining rows.
    Fetch {
        name: String,
        count: Option<usize>,
        moves: bool,
    },
    /// A `CLOSE` statement for the named cursor, or for all cursors if `None`.
    Close(Option<String>),
    Copy {
        query: Arc<Vec<Token>>,
        form: Form,
    },
    /// A `PREPARE` statement. `declared` holds the parameter types, with `None` for those to infer
    /// from the statement.
    Prepare {
        name: String,
        parsed: Box<Parsed>,
        declared: Vec<Option<Type>>,
    },
    /// An `EXECUTE` statement. `arguments` is a `SELECT` that computes the parameter values, or
    /// empty if there are none.
    Execute {
        name: String,
        arguments: Arc<Vec<Token>>,
    },
    /// Removes a prepared statement, or all if there is no name.
    Deallocate(Option<String>),
    /// Resets the session.
    DiscardAll,
}

/// The modes of a transaction. `None` stands for the session's default.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Modes {
    pub(super) reads_only: Option<bool>,
    /// The isolation level. It is only reported by `SHOW`.
    pub(super) level: Option<&'static str>,
}

/// The output options of `COPY .. TO STDOUT`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Form {
    pub(super) csv: bool,
    pub(super) header: bool,
    pub(super) delimiter: char,
    pub(super) null: String,
}

impl Parsed {
    pub(super) fn new(verb: Verb) -> Self {
        Self { verb, described: Arc::default() }
    }

    /// Parses one statement.
    pub(super) fn read(tokens: Vec<Token>) -> Result<Self, PgError> {
        check_parameters(&tokens)?;
        verb(with_colons(without_database(tokens))).map(Self::new)
    }

    /// Returns the query that SQLite must run to execute this statement, if any.
    pub(super) const fn query(&self) -> Option<&Arc<Vec<Token>>> {
        match &self.verb {
            Verb::Query(query)
            | Verb::Update { values: query, .. }
            | Verb::Keys(Keys { rows: query, .. })
            | Verb::Execute { arguments: query, .. } => Some(query),
            _ => None,
        }
    }
}

/// The first keywords of data and schema changes that are rejected as unsupported, unless they
/// write to `kv`.
const CHANGES: [&str; 13] = [
    "alter", "analyze", "call", "comment", "create", "delete", "drop", "grant", "insert", "lock",
    "merge", "revoke", "truncate",
];
/// The first words of statements that can be prepared.
const PREPARED: [&str; 8] =
    ["select", "with", "values", "table", "update", "insert", "delete", "("];
/// The words that set the modes of a transaction.
const MODES: [(&str, Modes); 8] = [
    ("read only", Modes { reads_only: Some(true), level: None }),
    ("read write", Modes { reads_only: Some(false), level: None }),
    ("isolation level serializable", Modes { reads_only: None, level: Some("serializable") }),
    ("isolation level repeatable read", Modes { reads_only: None, level: Some("repeatable read") }),
    ("isolation level read committed", Modes { reads_only: None, level: Some("read committed") }),
    (
        "isolation level read uncommitted",
        Modes { reads_only: None, level: Some("read uncommitted") },
    ),
    ("deferrable", Modes { reads_only: None, level: None }),
    ("not deferrable", Modes { reads_only: None, level: None }),
];

/// Checks that every `$n` placeholder has a number from 1 to `PARAMETERS_MAX`.
fn check_parameters(tokens: &[Token]) -> Result<(), PgError> {
    for token in tokens.iter().filter(|token| token.kind == Kind::Parameter) {
        let digits = token.text.trim_start_matches('$');
        let digits = digits.split_once("::").map_or(digits, |(digits, _)| digits);
        match digits.parse::<usize>() {
            Ok(0) => return Err(no_parameter(0)),
            Ok(1..=PARAMETERS_MAX) => {}
            _ => {
                let text = format!("a statement has {PARAMETERS_MAX} parameters at most");
                return Err(PgError::new("54000", &text));
            }
        }
    }
    Ok(())
}

/// The error for a parameter that has no value.
pub(super) fn no_parameter(number: usize) -> PgError {
    PgError::new("42P02", &format!("there is no parameter ${number}"))
}

fn verb(tokens: Vec<Token>) -> Result<Verb, PgError> {
    if let Some(keys) = keys::read(&tokens) {
        return keys.map(Verb::Keys);
    }
    let word = |at: usize| tokens.get(at).map(Token::bare).unwrap_or_default();
    let name = |at: usize| tokens.get(at).map(Token::bare).ok_or_else(unfinished);
    Ok(match word(0).as_str() {
        "begin" | "start" => {
            let is_noise = word(1) == "transaction" || word(0) == "begin" && word(1) == "work";
            Verb::Begin(modes(tokens.get(1 + usize::from(is_noise)..).unwrap_or(&[]))?)
        }
        "commit" | "end" | "rollback" | "abort" => end(&tokens)?,
        "savepoint" => Verb::Savepoint(name(1)?),
        "release" => Verb::Release(name(if word(1) == "savepoint" { 2 } else { 1 })?),
        "set" => set(&tokens)?,
        "reset" => {
            let name = if word(1) == "time" { "timezone".into() } else { name(1)? };
            Verb::Set { name, value: "default".into(), is_local: false }
        }
        "show" => Verb::Show(
            tokens
                .get(1..)
                .unwrap_or(&[])
                .iter()
                .map(Token::bare)
                .collect::<Vec<_>>()
                .join("_")
                .replace("_._", "."),
        ),
        "listen" | "unlisten" if tokens.len() > 2 => {
            let hint = "a topic with signs stands in double quotes: LISTEN \"grid/1/hz\"";
            return Err(unexpected(&word(2)).with_hint(hint));
        }
        "listen" => Verb::Listen(name(1)?),
        "unlisten" => Verb::Unlisten(Some(name(1)?).filter(|name| name != "*")),
        "notify" => {
            let payload = match tokens.get(2..).unwrap_or(&[]) {
                [] => None,
                [comma, text] if comma.kind == Kind::Comma && text.kind == Kind::Text => {
                    Some(text.clone())
                }
                [.., wrong] => return Err(unexpected(&wrong.text)),
            };
            Verb::Notify { topic: name(1)?, payload }
        }
        "declare" => declare(tokens)?,
        "fetch" | "move" => fetch(&tokens)?,
        "close" => Verb::Close(Some(name(1)?).filter(|name| name != "all")),
        "copy" => copy(tokens)?,
        "prepare" => prepare(tokens)?,
        "execute" => execute(tokens)?,
        "deallocate" => {
            let is_named = word(1) == "prepare" && tokens.len() > 2;
            let at = if is_named { 2 } else { 1 };
            let is_all = tokens.get(at).is_some_and(|it| it.is("all"));
            Verb::Deallocate((!is_all).then_some(name(at)?))
        }
        "discard" => match name(1)?.as_str() {
            "all" => Verb::DiscardAll,
            "plans" => Verb::Nothing("DISCARD PLANS"),
            "sequences" => Verb::Nothing("DISCARD SEQUENCES"),
            "temp" | "temporary" => Verb::Nothing("DISCARD TEMP"),
            other => return Err(unexpected(other)),
        },
        "update" => update(&tokens)?,
        "table" => {
            let rest = tokens.into_iter().skip(1);
            Verb::Query(Arc::new(words("SELECT * FROM").chain(rest).collect()))
        }
        "explain" => {
            let is_query =
                |token: &Token| ["select", "with", "values"].iter().any(|it| token.is(it));
            let from = tokens.iter().position(is_query).ok_or_else(unfinished)?;
            let query = tokens.into_iter().skip(from);
            Verb::Query(Arc::new(words("EXPLAIN QUERY PLAN").chain(query).collect()))
        }
        "select" | "with" | "values" | "(" => Verb::Query(Arc::new(tokens)),
        other if CHANGES.contains(&other) => {
            let text = format!("{} is not for these tables", other.to_uppercase());
            return Err(PgError::new("0A000", &text).with_hint(
                "what can be changed is: UPDATE self SET name = value, and the table kv",
            ));
        }
        other => return Err(unexpected(other)),
    })
}

fn unexpected(word: &str) -> PgError {
    PgError::new("42601", &format!("syntax error at or near \"{word}\""))
}

/// Parses `{COMMIT | ROLLBACK} [WORK | TRANSACTION] [AND [NO] CHAIN]`, or `ROLLBACK .. TO
/// [SAVEPOINT] name`.
fn end(tokens: &[Token]) -> Result<Verb, PgError> {
    let commits = tokens.first().is_some_and(|it| it.is("commit") || it.is("end"));
    let is_noise = |it: &&Token| it.is("work") || it.is("transaction");
    let noise = usize::from(tokens.get(1).as_ref().is_some_and(is_noise));
    let rest = tokens.get(1 + noise..).unwrap_or(&[]);
    let words: Vec<String> = rest.iter().map(Token::bare).collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let chains = match words[..] {
        [] | ["and", "no", "chain"] => false,
        ["and", "chain"] => true,
        ["to", "savepoint", name] | ["to", name] if !commits => {
            return Ok(Verb::RollbackTo(name.into()));
        }
        ["prepared", ..] => {
            return Err(PgError::new("0A000", "transactions are not prepared here: COMMIT them"));
        }
        [word, ..] => return Err(unexpected(word)),
    };
    Ok(if commits { Verb::Commit { chains } } else { Verb::Rollback { chains } })
}

fn words(text: &str) -> impl Iterator<Item = Token> {
    text.split(' ').map(|word| match word {
        "*" => Token::new(Kind::Operator, word),
        _ => Token::word(word),
    })
}

fn unfinished() -> PgError {
    PgError::new("42601", "the statement ends too soon")
}

/// Parses `SET [SESSION | LOCAL] name {= | TO} value`, and special forms such as `SET TIME ZONE`
/// and `SET TRANSACTION`.
fn set(tokens: &[Token]) -> Result<Verb, PgError> {
    let is_local = tokens.get(1).is_some_and(|it| it.is("local"));
    let from = 1 + usize::from(is_local || tokens.get(1).is_some_and(|it| it.is("session")));
    let rest = tokens.get(from..).unwrap_or(&[]);
    let after = |count: usize| rest.get(count..).unwrap_or(&[]);
    let set = |name: &str, value: &[Token]| {
        if value.is_empty() {
            return Err(unfinished());
        }
        Ok(Verb::Set { name: name.into(), value: value_of(value), is_local })
    };
    let words: Vec<String> = rest.iter().take(3).map(Token::bare).collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    match words[..] {
        [name, "=" | "to", ..] => set(name, after(2)),
        // A name with points is one of a program's own.
        [_, ".", _] => {
            let sign = rest.iter().position(|it| it.is("to") || it.is_operator("="));
            let (name, value) = rest.split_at(sign.ok_or_else(unfinished)?);
            let name: String = name.iter().map(Token::bare).collect();
            set(&name, value.get(1..).unwrap_or(&[]))
        }
        ["time", "zone", ..] => set("timezone", after(2)),
        ["names"] => set("client_encoding", &[Token::word("default")]),
        ["names", ..] => set("client_encoding", after(1)),
        ["schema", ..] => set("search_path", after(1)),
        ["characteristics", "as", "transaction"] => {
            Ok(Verb::SetModes { modes: modes(after(3))?, is_session: true })
        }
        ["transaction", "snapshot", ..] => {
            Err(PgError::new("0A000", "no statement exports a snapshot here"))
        }
        ["transaction", _, ..] => Ok(Verb::SetModes { modes: modes(after(1))?, is_session: false }),
        ["role" | "authorization", "none" | "default"] | ["xml", "option", _] => {
            Ok(Verb::Nothing("SET"))
        }
        ["role" | "authorization", _] => Err(PgError::new("0A000", "a session keeps its user")
            .with_hint("log in as the user whose rights it should have")),
        ["constraints", _, _] => Ok(Verb::Nothing("SET CONSTRAINTS")),
        [.., word] => Err(unexpected(word)),
        [] => Err(unfinished()),
    }
}

/// Joins the tokens of a `SET` value into one string, such as `a, b` or `-1`.
fn value_of(tokens: &[Token]) -> String {
    let mut value = String::new();
    for (at, token) in tokens.iter().enumerate() {
        let is_signed = at.checked_sub(1).and_then(|at| tokens.get(at));
        let is_signed = is_signed.is_some_and(|it| it.is_operator("-") || it.is_operator("+"));
        if at > 0 && token.kind != Kind::Comma && !is_signed {
            value.push(' ');
        }
        value += &token.bare();
    }
    value
}

/// Parses a list of transaction modes, such as `ISOLATION LEVEL SERIALIZABLE, READ ONLY`.
fn modes(tokens: &[Token]) -> Result<Modes, PgError> {
    let words = tokens.iter().filter(|it| it.kind != Kind::Comma).map(Token::bare);
    let text = words.collect::<Vec<_>>().join(" ");
    let (mut rest, mut modes) = (text.as_str(), Modes::default());
    while !rest.is_empty() {
        let found = MODES.iter().find_map(|(words, mode)| {
            let after = rest.strip_prefix(words)?;
            (after.is_empty() || after.starts_with(' ')).then(|| (mode, after.trim_start()))
        });
        let Some((mode, after)) = found else {
            return Err(unexpected(rest.split(' ').next().unwrap_or(rest)));
        };
        modes.reads_only = mode.reads_only.or(modes.reads_only);
        modes.level = mode.level.or(modes.level);
        rest = after;
    }
    Ok(modes)
}

/// Parses `PREPARE name [(type, ..)] AS statement`.
fn prepare(mut tokens: Vec<Token>) -> Result<Verb, PgError> {
    let named = tokens.get(1).ok_or_else(unfinished)?;
    let name = named.bare();
    let start = tokens.iter().position(|token| token.is("as"));
    if named.is("transaction") && start.is_none() {
        return Err(PgError::new("0A000", "transactions are not prepared here: COMMIT them"));
    }
    let mut statement = tokens.split_off(start.ok_or_else(unfinished)?);
    statement.remove(0);
    let declared = match tokens.get(2..).unwrap_or(&[]) {
        [] => Vec::new(),
        [open, types @ .., close] if open.text == "(" && close.text == ")" => {
            let mut depth = 0_usize;
            let types = types.split(|it| {
                depth += usize::from(it.kind == Kind::Open);
                depth = depth.saturating_sub(usize::from(it.kind == Kind::Close));
                depth == 0 && it.kind == Kind::Comma
            });
            types.map(infer::named).collect()
        }
        [wrong, ..] => return Err(unexpected(&wrong.text)),
    };
    let first = statement.first().map(Token::bare).ok_or_else(unfinished)?;
    if !PREPARED.contains(&first.as_str()) {
        return Err(unexpected(&first));
    }
    infer::note_types(&mut statement, &declared);
    Ok(Verb::Prepare { name, parsed: Box::new(Parsed::read(statement)?), declared })
}

/// Parses `EXECUTE name [(value, ..)]`.
fn execute(mut tokens: Vec<Token>) -> Result<Verb, PgError> {
    let name = tokens.get(1).map(Token::bare).ok_or_else(unfinished)?;
    let arguments = match tokens.get(2..).unwrap_or(&[]) {
        [] => Vec::new(),
        [open, _, .., close] if open.text == "(" && close.text == ")" => {
            tokens.pop();
            words("SELECT").chain(tokens.into_iter().skip(3)).collect()
        }
        [wrong, ..] => return Err(unexpected(&wrong.text)),
    };
    Ok(Verb::Execute { name, arguments: Arc::new(arguments) })
}

/// Parses `DECLARE name .. CURSOR [WITH HOLD] FOR query`.
fn declare(tokens: Vec<Token>) -> Result<Verb, PgError> {
    let name = tokens.get(1).map(Token::bare).ok_or_else(unfinished)?;
    let from = tokens.iter().position(|token| token.is("for")).ok_or_else(unfinished)?;
    let is_held = tokens
        .windows(2)
        .take(from)
        .any(|pair| matches!(pair, [with, hold] if with.is("with") && hold.is("hold")));
    let query = Arc::new(tokens.into_iter().skip(from + 1).collect());
    Ok(Verb::Declare { name, query, is_held })
}

/// Parses `FETCH [NEXT | FORWARD] [count | ALL] [FROM | IN] name`, or the equivalent `MOVE`.
fn fetch(tokens: &[Token]) -> Result<Verb, PgError> {
    let moves = tokens.first().is_some_and(|it| it.is("move"));
    let name =
        tokens.last().filter(|_| tokens.len() > 1).map(Token::bare).ok_or_else(unfinished)?;
    let middle = tokens.get(1..tokens.len() - 1).unwrap_or(&[]);
    let backward = ["prior", "backward", "first", "last", "absolute", "relative"];
    if middle.iter().any(|it| it.is_operator("-") || backward.iter().any(|word| it.is(word))) {
        return Err(PgError::new("55000", "cursors go forward only"));
    }
    let number = middle.iter().find(|it| it.kind == Kind::Number);
    let count = match number.map(|it| it.text.parse::<usize>()) {
        Some(Ok(count)) => Some(count),
        Some(Err(_)) => return Err(PgError::new("42601", "how many rows?")),
        None if middle.iter().any(|it| it.is("all")) => None,
        None => Some(1),
    };
    Ok(Verb::Fetch { name, count, moves })
}

/// Parses `UPDATE self SET name = value, .. [WHERE condition]` into the query `SELECT value AS
/// name, .. FROM self WHERE condition`.
fn update(tokens: &[Token]) -> Result<Verb, PgError> {
    let refused = |text: &str| {
        Err(PgError::new("0A000", text).with_hint("UPDATE self SET name = value, .. [WHERE ..]"))
    };
    let own = tokens.iter().position(|token| token.bare() == "self");
    let set = tokens.iter().position(|token| token.is("set"));
    let (Some(own @ 1..=3), Some(set)) = (own, set) else {
        return refused("an agent changes its own row alone");
    };
    if set != own + 1 {
        return refused("self can't have an alias here");
    }
    let (mut names, mut query) = (Vec::new(), vec![Token::word("SELECT")]);
    let mut rest = tokens.get(set + 1..).unwrap_or(&[]);
    while let [name, equals, more @ ..] = rest {
        if !name.is_name() || !equals.is_operator("=") {
            return refused("SET needs a name and a value");
        }
        let mut depth = 0_usize;
        let end = more.iter().position(|token| {
            match token.kind {
                Kind::Open => depth += 1,
                Kind::Close => depth = depth.saturating_sub(1),
                _ => {}
            }
            let ends = token.kind == Kind::Comma || token.is("where") || token.is("returning");
            depth == 0 && ends
        });
        let end = end.unwrap_or(more.len());
        if !names.is_empty() {
            query.push(Token::new(Kind::Comma, ","));
        }
        query.extend(more.get(..end).unwrap_or(&[]).iter().cloned());
        query.extend([
            Token::word("AS"),
            Token::new(Kind::Quoted, super::lexer::quoted_name(&name.bare())),
        ]);
        names.push(name.bare());
        rest = more.get(end..).unwrap_or(&[]);
        match rest.split_first() {
            Some((comma, more)) if comma.kind == Kind::Comma => rest = more,
            _ => break,
        }
    }
    if names.is_empty() || rest.iter().any(|token| token.is("returning")) {
        return refused("this table does not support RETURNING");
    }
    query.extend(words("FROM self"));
    query.extend(rest.iter().cloned());
    Ok(Verb::Update { names, values: Arc::new(query) })
}

/// Parses `COPY table [(columns)] TO STDOUT options`, or the same with a query in parentheses.
fn copy(tokens: Vec<Token>) -> Result<Verb, PgError> {
    let to = tokens.iter().position(|token| token.is("to"));
    let Some(to) = to.filter(|to| tokens.get(to + 1).is_some_and(|it| it.is("stdout"))) else {
        return Err(PgError::new("0A000", "COPY goes TO STDOUT; nothing is copied in"));
    };
    let what = tokens.get(1..to).unwrap_or(&[]);
    let query: Vec<Token> = match what {
        [open, query @ .., _] if open.text == "(" => query.to_vec(),
        _ => {
            let open = what.iter().position(|token| token.text == "(").unwrap_or(what.len());
            let (table, columns) = what.split_at(open);
            let columns = columns.get(1..columns.len().saturating_sub(1)).unwrap_or(&[]);
            let all = words("*").filter(|_| columns.is_empty());
            let list = words("SELECT").chain(columns.iter().cloned()).chain(all);
            list.chain(words("FROM")).chain(table.iter().cloned()).collect()
        }
    };
    Ok(Verb::Copy { query: Arc::new(query), form: form(tokens.get(to + 2..).unwrap_or(&[]))? })
}

fn form(options: &[Token]) -> Result<Form, PgError> {
    let has = |word: &str| options.iter().any(|token| token.bare() == word);
    if has("binary") {
        return Err(PgError::new("0A000", "COPY writes text or csv"));
    }
    let after = |word: &str| {
        let at = options.iter().position(|token| token.is(word))?;
        options.iter().skip(at + 1).find(|token| token.kind == Kind::Text).map(Token::bare)
    };
    let is_off = |word: &str| {
        let at = options.iter().position(|token| token.is(word));
        at.and_then(|at| options.get(at + 1)).is_some_and(|it| it.is("false") || it.is("off"))
    };
    let csv = has("csv");
    let usual = if csv { ',' } else { '\t' };
    let delimiter = after("delimiter").and_then(|text| text.chars().next()).unwrap_or(usual);
    let null = after("null").unwrap_or_else(|| if csv { String::new() } else { "\\N".into() });
    Ok(Form { csv, header: has("header") && !is_off("header"), delimiter, null })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::lexer::{joined, tokens};
    use super::*;

    fn read(sql: &str) -> Result<Verb, PgError> {
        verb(tokens(sql))
    }

    #[test]
    fn a_sql_update_of_the_self_table_parses_into_column_names_and_a_value_query() {
        let sql = "UPDATE self SET role = 'db', \"n\" = (SELECT max(a, b)) WHERE up";
        let Ok(Verb::Update { names, values }) = read(sql) else { panic!("{sql}") };
        assert_eq!(names, ["role", "n"]);
        let query = "SELECT 'db' AS \"role\", (SELECT max (a, b)) AS \"n\" FROM self WHERE up";
        assert_eq!(joined(&values), query);
        for wrong in
            ["UPDATE hosts SET a = 1", "UPDATE self SET a", "UPDATE self SET a = 1 RETURNING a"]
        {
            assert!(read(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn copy_to_stdout_parses_into_a_query_and_format_options() {
        let Ok(Verb::Copy { query, form }) = read("COPY hosts (id, load) TO STDOUT CSV HEADER")
        else {
            panic!("it is a copy")
        };
        assert_eq!(joined(&query), "SELECT id, load FROM hosts");
        assert_eq!(form, Form { csv: true, header: true, delimiter: ',', null: String::new() });
        let sql = "copy (select 1) to stdout with (format csv, header false, delimiter ';')";
        let Ok(Verb::Copy { query, form }) = read(sql) else { panic!("{sql}") };
        assert_eq!(joined(&query), "select 1");
        assert!(form.csv && !form.header && form.delimiter == ';');
        assert!(read("COPY hosts FROM STDIN").is_err());
    }

    #[test]
    fn every_syntax_for_ending_a_transaction_parses() {
        for sql in ["COMMIT", "end work", "commit transaction and no chain"] {
            assert!(matches!(read(sql), Ok(Verb::Commit { chains: false })), "{sql}");
        }
        assert!(matches!(read("ABORT AND CHAIN"), Ok(Verb::Rollback { chains: true })));
        for sql in ["ROLLBACK TO a", "rollback work to savepoint a", "ROLLBACK TO SAVEPOINT \"a\""]
        {
            assert!(matches!(read(sql), Ok(Verb::RollbackTo(name)) if name == "a"), "{sql}");
        }
        for sql in ["RELEASE a", "RELEASE SAVEPOINT a"] {
            assert!(matches!(read(sql), Ok(Verb::Release(name)) if name == "a"), "{sql}");
        }
        for sql in ["COMMIT PREPARED 'x'", "COMMIT TO a", "ROLLBACK now", "SAVEPOINT", "RELEASE"] {
            assert!(read(sql).is_err(), "{sql}");
        }
    }

    #[test]
    fn prepared_statements_are_deallocated_by_name_or_all_at_once() {
        for sql in ["DEALLOCATE _pg3_0", "DEALLOCATE PREPARE _pg3_0"] {
            assert!(matches!(read(sql), Ok(Verb::Deallocate(Some(name))) if name == "_pg3_0"));
        }
        assert!(matches!(read("DEALLOCATE PREPARE ALL"), Ok(Verb::Deallocate(None))));
        assert!(matches!(read("DEALLOCATE \"all\""), Ok(Verb::Deallocate(Some(_)))));
        assert!(matches!(read("DISCARD ALL"), Ok(Verb::DiscardAll)));
        assert!(matches!(read("DISCARD PLANS"), Ok(Verb::Nothing("DISCARD PLANS"))));
        assert!(read("DISCARD everything").is_err() && read("DEALLOCATE").is_err());
    }

    #[test]
    fn every_form_of_the_sql_set_statement_parses() {
        for (sql, expected, of) in [
            ("SET jit = off", "jit", "off"),
            ("SET LOCAL search_path TO a, \"B\"", "search_path", "a, B"),
            ("SET SESSION extra_float_digits = -1", "extra_float_digits", "-1"),
            ("SET my.own TO 'x y'", "my.own", "x y"),
            ("SET TIME ZONE 'UTC'", "timezone", "UTC"),
            ("SET NAMES 'LATIN1'", "client_encoding", "LATIN1"),
            ("SET SCHEMA 'public'", "search_path", "public"),
        ] {
            let Ok(Verb::Set { name, value, .. }) = read(sql) else { panic!("{sql}") };
            assert_eq!((name.as_str(), value.as_str()), (expected, of), "{sql}");
        }
        assert!(matches!(read("SHOW my.own"), Ok(Verb::Show(name)) if name == "my.own"));
        let modes = |reads_only, level| Modes { reads_only, level };
        for (sql, is_session, expected) in [
            ("SET TRANSACTION READ ONLY", false, modes(Some(true), None)),
            (
                "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SERIALIZABLE, \
                 READ WRITE",
                true,
                modes(Some(false), Some("serializable")),
            ),
        ] {
            let Ok(Verb::SetModes { modes, is_session: session }) = read(sql) else {
                panic!("{sql}")
            };
            assert_eq!((session, modes), (is_session, expected), "{sql}");
        }
        for sql in ["BEGIN READ ONLY", "start transaction not deferrable read only", "BEGIN WORK"] {
            let reads_only = (!sql.ends_with("WORK")).then_some(true);
            assert!(matches!(read(sql), Ok(Verb::Begin(it)) if it == modes(reads_only, None)));
        }
        for sql in ["SET", "SET x", "SET x =", "SET ROLE admin", "SET TRANSACTION x", "BEGIN x"] {
            assert!(read(sql).is_err(), "{sql}");
        }
        assert!(matches!(read("SET SESSION AUTHORIZATION DEFAULT"), Ok(Verb::Nothing("SET"))));
    }

    #[test]
    fn prepare_and_execute_parse_and_malformed_forms_are_rejected() {
        let sql = "PREPARE p (int, text) AS SELECT $1, $2";
        let Ok(Verb::Prepare { name, parsed, declared }) = read(sql) else { panic!("{sql}") };
        assert_eq!((name.as_str(), declared), ("p", vec![Some(Type::INT4), Some(Type::TEXT)]));
        assert_eq!(joined(parsed.query().unwrap()), "SELECT $1::int4, $2::text");
        let Ok(Verb::Execute { name, arguments }) = read("EXECUTE p (1, f('a'))") else {
            panic!("it executes")
        };
        assert_eq!((name.as_str(), &*joined(&arguments)), ("p", "SELECT 1, f ('a')"));
        assert!(
            matches!(read("EXECUTE p"), Ok(Verb::Execute { arguments, .. }) if arguments.is_empty())
        );
        let nested = "PREPARE p AS ".repeat(4000) + "SELECT 1";
        for (sql, code) in [
            ("PREPARE TRANSACTION 'x'", "0A000"),
            ("PREPARE p AS LISTEN x", "42601"),
            ("PREPARE p SELECT 1", "42601"),
            ("EXECUTE p 1", "42601"),
            ("EXECUTE p ()", "42601"),
            (nested.as_str(), "42601"),
        ] {
            assert_eq!(read(sql).unwrap_err().code, code, "{sql}");
        }
    }

    #[test]
    fn out_of_range_parameter_numbers_and_malformed_listen_or_notify_are_rejected() {
        let code = |sql: &str| Parsed::read(tokens(sql)).map_err(|fault| fault.code).err();
        assert_eq!(code("SELECT $1, $1000"), None);
        assert_eq!(code("SELECT $0"), Some("42P02"));
        assert_eq!(code("SELECT $1001"), Some("54000"));
        assert_eq!(code("SELECT $99999999999999999999999"), Some("54000"));
        for sql in ["NOTIFY a, $1", "NOTIFY a/b, 'x'", "LISTEN a/b"] {
            assert_eq!(code(sql), Some("42601"), "{sql}");
        }
        assert_eq!(code("LISTEN \"a/b\""), None);
    }

    #[test]
    fn sql_fetch_accepts_only_forward_cursor_directions() {
        let Ok(Verb::Fetch { name, count, .. }) = read("FETCH FORWARD 5 FROM \"a b\"") else {
            panic!("it fetches")
        };
        assert_eq!((name.as_str(), count), ("a b", Some(5)));
        assert!(matches!(read("FETCH ALL IN c"), Ok(Verb::Fetch { count: None, .. })));
        assert!(read("FETCH PRIOR FROM c").is_err() && read("FETCH").is_err());
    }

    proptest! {
        #[test]
        fn parsing_arbitrary_statements_does_not_panic(
            sql in "(update|self|set|copy|to|stdout|fetch|declare|for|prepare|as|execute|select|\
                    transaction|=|,|\\.|\\(|\\)|a|1|'b'| ){0,24}"
        ) {
            let _ = read(&sql);
        }
    }
}
